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

#include "config/settings.h"

/* clang-format off */
/* The stages whose durations stage_seconds records. */
#define STAGES(X) \
	X(slot)      /* a call waits for its slot */ \
	X(generator) /* an attempt's request and response, by role */ \
	X(critic) \
	X(refiner) \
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
	X(start_time_seconds, gauge, 1000, (NONE), \
	  "Unix time of the worker's start") \
	X(cpu_seconds_total, counter, 1000000, (NONE), \
	  "processor time of the process, all threads") \
	X(ready, gauge, 1, (PART), \
	  "1 for each part that is ready: database, broker, months, worker") \
	X(messages_total, counter, 1, (RESULT), \
	  "job and decision messages whose row is committed") \
	X(jobs_taken_over_total, counter, 1, (NONE), \
	  "jobs resumed after another worker left them or after they were parked") \
	X(jobs_ended_total, counter, 1, (OUTCOME_AND_STOP_REASON), \
	  "jobs whose outcome this worker has committed") \
	X(first_drafts_failed_checks_total, counter, 1, (NONE), \
	  "ended jobs with a loop whose first draft failed a check") \
	X(final_texts_failed_checks_total, counter, 1, (NONE), \
	  "ended jobs with a loop whose final text fails a check") \
	X(critiques_total, counter, 1, (NONE), \
	  "critiques whose input tokens are known") \
	X(critic_tokens_total, counter, 1, (NONE), \
	  "input tokens of those critiques") \
	X(issues_total, counter, 1, (SEVERITY), \
	  "issues that the critic has named") \
	X(jobs_in_flight, gauge, 1, (NONE), \
	  "jobs and messages in memory") \
	X(jobs_waiting, gauge, 1, (NONE), \
	  "jobs in memory that wait for a slot, a retry or a probe") \
	X(jobs_parked, gauge, 1, (NONE), \
	  "parked jobs of the whole fleet, except those that only wait for their turn") \
	X(reviews_ended_total, counter, 1, (REASON), \
	  "reviews that this worker has ended, by verdict or by what closed them") \
	X(calls_total, counter, 1, (MODEL, ROLE, CLASS), \
	  "attempts that have ended, including retries, by the class of the response") \
	X(calls_in_flight, gauge, 1, (MODEL), \
	  "calls that hold a slot: they are sent or about to be sent") \
	X(model_unavailable, gauge, 1, (MODEL), \
	  "1 while the model is unavailable and this worker parks its jobs") \
	X(model_retirement_seconds, gauge, 1000, (MODEL), \
	  "Unix time at which the provider retires the model; 0 if its row names none") \
	X(profile_errors, gauge, 1, (NONE), \
	  "errors that keep changed profile files from taking effect") \
	X(probes_total, counter, 1, (MODEL, CLASS), \
	  "probes that have ended") \
	X(probe_cost_usd_total, counter, 1000000, (MODEL), \
	  "money spent on probes; no job is charged") \
	X(tokens_total, counter, 1, (MODEL, KIND), \
	  "tokens as the responses report them; cached tokens also count as input") \
	X(cost_usd_total, counter, 1000000, (MODEL), \
	  "money charged to jobs; the empty model has attempts that a crash or a stop cut off") \
	X(caps_reached, gauge, 1, (CAP), \
	  "batch budgets or daily caps for which this worker parks jobs") \
	X(stage_seconds, histogram, 1000, (STAGE), \
	  "duration of a wait for a slot, an attempt, a commit, a delivery, or a job's calls") \
	X(commit_writes, histogram, 1, (NONE), \
	  "writes in one commit of the trail") \
	X(db_pending_bytes, gauge, 1, (NONE), \
	  "approximate size of the writes that wait for PostgreSQL") \
	X(events_unpublished, gauge, 1, (NONE), \
	  "events that are committed but not on their topic yet") \
	X(partitions_assigned, gauge, 1, (TOPIC), \
	  "partitions that this worker reads") \
	X(consumer_lag_records, gauge, 1, (TOPIC), \
	  "unread records of those partitions; not updated while the worker is full") \
	X(offsets_lost_total, counter, 1, (TOPIC, PARTITION), \
	  "offsets that the broker deleted before a worker read them") \
	X(workers_alive, gauge, 1, (NONE), \
	  "workers with a lease, as of the last heartbeat") \
	X(jobs_orphaned, gauge, 1, (NONE), \
	  "jobs that wait for a worker to take them over") \
	X(fences_total, counter, 1, (NONE), \
	  "workers that this one ended because their lease had run out")
/* clang-format on */

#define X(name, ...) METRIC_##name,
enum metric { METRICS(X) N_METRICS };
#undef X
#define X(name) STAGE_##name,
enum stage { STAGES(X) N_STAGES };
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
