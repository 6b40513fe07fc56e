/*
 * worker/watch/metrics.h - a worker's Prometheus metrics, counted since startup.
 *
 * A new metric is one row of METRICS. /metrics is generated from that table, and
 * scripts/checks/metrics checks the manual against it. Use the functions only on the event loop.
 *
 * Label values come only from fixed lists and from the settings, so cardinality is bounded and
 * labels never contain job content.
 */
#ifndef WORKER_WATCH_METRICS_H
#define WORKER_WATCH_METRICS_H

#include "io/config/settings.h"

/* clang-format off */
/* The stages whose durations stage_seconds records. */
#define STAGES(X) \
	X(slot)      /* a call waits for its slot */ \
	X(generator) /* an attempt's request and response, by role */ \
	X(critic) \
	X(refiner) \
	X(reader) \
	X(tool)      /* one run of a tool */ \
	X(commit)    /* from sending a batch of writes to its commit */ \
	X(publish)   /* from an event's commit to its delivery */ \
	X(job)       /* all active time of a job, at its end */

#define READY_PARTS(X) X(database) X(broker) X(months) X(worker)

/* Columns: name, type, scale, labels, help text. Values are integers that are divided by the scale
 * when they are shown. So the scale 1000 turns milliseconds into seconds. */
#define METRICS(X) \
	X(build_info, gauge, 1, (VERSION), \
	  "always 1; the label has the program's version") \
	X(ready, gauge, 1, (PART), \
	  "1 for each component that is ready: database, broker, months, worker") \
	X(messages_total, counter, 1, (RESULT), \
	  "job and decision messages consumed and committed to the database") \
	X(mapped_events_total, counter, 1, (MAPPED_TOPIC_AND_MAPPING, RESULT), \
	  "events consumed by each mapping; they count as messages too") \
	X(jobs_ended_total, counter, 1, (OUTCOME_AND_STOP_REASON), \
	  "jobs whose outcome this worker has committed, except kept and standard texts") \
	X(standard_jobs_ended_total, counter, 1, (NONE), \
	  "finished jobs that have their profile's standard text") \
	X(kept_jobs_ended_total, counter, 1, (NONE), \
	  "finished jobs that began with the text of an earlier revision") \
	X(first_drafts_failed_checks_total, counter, 1, (NONE), \
	  "finished jobs whose first draft failed a check, excluding one-shot jobs") \
	X(final_drafts_failed_checks_total, counter, 1, (NONE), \
	  "finished jobs whose final draft fails a check, excluding one-shot jobs") \
	X(first_critiques_total, counter, 1, (NONE), \
	  "jobs that received their first valid critique") \
	X(first_critiques_passed_total, counter, 1, (NONE), \
	  "first critiques that raised no serious issue") \
	X(critiques_total, counter, 1, (NONE), \
	  "critiques with a known input token count") \
	X(critic_tokens_total, counter, 1, (NONE), \
	  "input tokens of the critiques in critiques_total") \
	X(issues_total, counter, 1, (SEVERITY), \
	  "issues whose severity the critic chose") \
	X(jobs_in_flight, gauge, 1, (NONE), \
	  "jobs and messages in memory") \
	X(jobs_unfinished, gauge, 1, (NONE), \
	  "jobs that are running or need only a worker; estimated if many") \
	X(oldest_job_age_seconds, gauge, 1000, (NONE), \
	  "age of the oldest of those jobs") \
	X(jobs_parked, gauge, 1, (NONE), \
	  "parked jobs, except routine waits for capacity or a batch API; estimated above 10,000") \
	X(reviews_open, gauge, 1, (NONE), \
	  "reviews that wait for a decision; estimated above 10,000") \
	X(oldest_review_age_seconds, gauge, 1000, (NONE), \
	  "how long the oldest review has waited, including the reviews that its job replaced") \
	X(reviews_ended_total, counter, 1, (REASON), \
	  "reviews that this worker has ended, by verdict or close reason") \
	X(emails_queued, gauge, 1, (NONE), \
	  "emails that wait for a sender, except in paused batches; estimated above 10,000") \
	X(emails_stalled_seconds, gauge, 1000, (NONE), \
	  "how long no email has been sent, although some are due or keep being deferred") \
	X(senders_running, gauge, 1, (NONE), \
	  "live processes of `draftmill send`, including paused ones") \
	X(senders_paused, gauge, 1, (NONE), \
	  "senders that are paused because the relay is unreachable or refuses them") \
	X(calls_total, counter, 1, (MODEL, ROLE, CLASS), \
	  "completed call attempts, including retries, by response class") \
	X(calls_in_flight, gauge, 1, (MODEL), \
	  "calls that are in flight or about to be sent") \
	X(model_unavailable, gauge, 1, (MODEL), \
	  "1 while the model is unavailable and this worker parks its jobs") \
	X(model_retirement_seconds, gauge, 1000, (MODEL), \
	  "Unix time at which the provider retires the model; 0 if no date is set") \
	X(profile_errors, gauge, 1, (NONE), \
	  "errors that keep changed profile files from taking effect") \
	X(probe_cost_usd_total, counter, 1000000, (MODEL), \
	  "dollars spent on probes, which are not charged to any job") \
	X(tokens_total, counter, 1, (MODEL, KIND), \
	  "tokens reported by the provider; cached tokens also count as input") \
	X(cost_usd_total, counter, 1000000, (MODEL), \
	  "dollars charged to jobs; the model is empty for attempts lost to a crash or stop") \
	X(kept_cost_usd_total, counter, 1000000, (NONE), \
	  "the part of cost_usd_total that was charged to jobs with a kept or standard text") \
	X(caps_reached, gauge, 1, (CAP), \
	  "batch budgets or daily caps that are causing this worker to park jobs") \
	X(stage_seconds, histogram, 1000, (STAGE), \
	  "latency of a slot wait, an attempt, a commit, a delivery, or all calls of a job") \
	X(events_unpublished, gauge, 1, (NONE), \
	  "events committed but not yet delivered to Kafka") \
	X(oldest_unpublished_event_age_seconds, gauge, 1000, (NONE), \
	  "how long this worker has been trying to deliver the oldest of those events") \
	X(spans_dropped_total, counter, 1, (NONE), \
	  "spans dropped because the queue was full or the receiver did not accept them") \
	X(consumer_lag_records, gauge, 1, (TOPIC), \
	  "unread records in the assigned partitions; not updated while the worker is full") \
	X(offsets_lost_total, counter, 1, (TOPIC, PARTITION), \
	  "offsets that the broker deleted before a worker read them")
/* clang-format on */

#define X(name, ...) METRIC_##name,
enum metric { METRICS(X) N_METRICS };
#undef X
#define X(name) STAGE_##name,
enum stage { STAGES(X) };
#undef X
#define X(name) READY_##name,
enum ready_part { READY_PARTS(X) N_READY_PARTS };
#undef X
enum token_kind { TOKENS_INPUT, TOKENS_CACHED, TOKENS_OUTPUT, N_TOKEN_KINDS };

enum { METRIC_LABELS = 3 };
enum { METRIC_PARTITIONS = 1024 }; /* the last one also counts for all higher ones */

struct metrics;

struct metrics *metrics_new(const struct settings *); /* borrows the settings */
void metrics_free(struct metrics *);

/* Returns the index of the model's name among the label values. NULL and all models after the 200th
 * share the index of "". */
int metrics_model(struct metrics *, const struct model *);

/* The last arguments are the indexes of the label values, or 0 for a metric without labels. @m may
 * be NULL, except for metrics_set(). */
#define metrics_add(m, name, n, ...)                                                               \
	metrics_add_at(m, METRIC_##name, n, (int[METRIC_LABELS]){__VA_ARGS__})
#define metrics_set(m, name, n, ...)                                                               \
	metrics_set_at(m, METRIC_##name, n, (int[METRIC_LABELS]){__VA_ARGS__})
#define metrics_observe(m, name, n, ...)                                                           \
	metrics_observe_at(m, METRIC_##name, n, (int[METRIC_LABELS]){__VA_ARGS__})
void metrics_add_at(struct metrics *m, enum metric, int64_t n, const int *label);
void metrics_set_at(struct metrics *m, enum metric, int64_t n, const int *label);
void metrics_observe_at(struct metrics *m, enum metric, int64_t n, const int *label);

/* Writes all metrics in Prometheus' text format 0.0.4. Zeros are omitted where a metric has several
 * labels. See https://prometheus.io/docs/instrumenting/exposition_formats/ */
void metrics_render(const struct metrics *, struct buf *out);

#endif
