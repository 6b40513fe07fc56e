/*
 * batch/submit/send.c - sends the planned jobs to Kafka, and waits for the delivery reports.
 * If the broker stops confirming them, all remaining jobs count as not submitted.
 */
#include "send.h"

#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "io/kafka/cluster.h"
#include "io/kafka/producer.h"

#include <poll.h>

enum { QUEUED_MAX = 10000, SILENCE_MAX_MS = 30000, TICK_MS = 100 };

enum { QUEUED_BYTES_MAX = 64 << 20 };

#define SILENCE_ERROR "the broker is not confirming any jobs"
#define SILENCE_FIX KAFKA_UNCONFIRMED_HINT ", then submit it again"

struct sender {
	struct run *run;
	struct recorder *recorder;
	struct deliveries counts;
	int64_t n_jobs;
	struct producer *producer;
	int64_t last_report_mono_ms; /* the time of the last delivery report */
	size_t n_bytes;		     /* sent since the producer's queue was last empty */
	bool has_given_up;
};

static const char *topic_of(const struct run *run)
{
	const struct settings *settings = &run->ctx->settings;

	return run->options->topic ? run->options->topic
				   : settings->job_topic[settings->n_job_topic - 1];
}

/* @fix may be empty. */
static void mark_undelivered(struct sender *sender, struct item *item, const char *why,
			     const char *fix)
{
	struct err err;

	item->progress.delivery = DELIVERY_ENDED;
	(void)err_set(&err, ST_DOWN, "%s%s%s", why, *fix ? "; " : "", fix);
	if (sender->counts.n_undelivered++ == 0)
		sender->counts.first_error = err;
	run_log_row(sender->run, item->row.file, item->row.row_no, "not submitted", err.text);
}

static void on_delivery(void *owner, void *cookie, enum status status, const char *why,
			int32_t partition, int64_t offset)
{
	struct sender *sender = owner;
	struct item *item = cookie;

	sender->last_report_mono_ms = clock_mono_ms();
	if (status != ST_OK) {
		const char *fix = kafka_error_hint(why);

		mark_undelivered(sender, item, why, *fix ? fix : "submit it again");
		return;
	}
	item->progress.delivery = DELIVERY_ENDED;
	sender->counts.n_sent += item_is_new_job(item);
}

/* Runs the producer for one tick, and gives up if the broker has not responded for too long. */
static void wait_for_broker(struct sender *sender)
{
	const struct deliveries *counts = &sender->counts;

	record_sending(sender->recorder);
	if (!producer_queued(sender->producer))
		poll(nullptr, 0, TICK_MS);
	else if (producer_flush(sender->producer, TICK_MS) == ST_OK)
		return;
	progress_show(&sender->run->ctx->progress, counts->n_sent, sender->n_jobs,
		      "%lld submitted, %lld in flight", (long long)counts->n_sent,
		      (long long)producer_queued(sender->producer));
	sender->has_given_up = clock_mono_ms() - sender->last_report_mono_ms > SILENCE_MAX_MS;
}

static void send_message(struct sender *sender, const struct spooled_job *job)
{
	struct item *item = job->item;
	enum status status = ST_AGAIN;
	struct err err = {.text = SILENCE_ERROR};

	/* The timeout runs only while a delivery report is pending. */
	if (!producer_queued(sender->producer))
		sender->last_report_mono_ms = clock_mono_ms();
	while (producer_queued(sender->producer) >
		       (sender->n_bytes > QUEUED_BYTES_MAX ? 0 : QUEUED_MAX) &&
	       !sender->has_given_up)
		wait_for_broker(sender);
	sender->n_bytes =
		job->message.n + (producer_queued(sender->producer) ? sender->n_bytes : 0);

	failpoint("send", job->id);
	record_sending(sender->recorder);
	item->progress.delivery = DELIVERY_PENDING;
	while (status == ST_AGAIN && !sender->has_given_up) {
		status = producer_send(sender->producer, str_c(topic_of(sender->run)), job->id,
				       job->message, nullptr, 0, item, &err);
		if (status == ST_AGAIN)
			wait_for_broker(sender);
	}
	if (status != ST_OK)
		mark_undelivered(sender, item, err.text, status == ST_AGAIN ? SILENCE_FIX : "");
}

static void await_reports(struct sender *sender)
{
	while (producer_queued(sender->producer) && !sender->has_given_up)
		wait_for_broker(sender);
	for (struct item *item = sender->recorder->items->first; item; item = item->next) {
		if (item->progress.delivery == DELIVERY_PENDING)
			mark_undelivered(sender, item, SILENCE_ERROR, SILENCE_FIX);
		else if (item->progress.delivery == DELIVERY_SPOOLED &&
			 item->plan.action >= ACTION_repeat)
			mark_undelivered(sender, item, "cannot read the temporary file in /tmp",
					 "submit it again");
	}
}

static void check_broker(struct context *ctx, enum status status)
{
	if (status != ST_OK)
		context_fail(ctx, status == ST_INVALID ? EXIT_CONFIG : EXIT_TEMPORARY, "%s",
			     ctx->err.text);
}

void send_check_topic(const struct run *run)
{
	struct context *ctx = run->ctx;
	const struct settings *settings = &run->ctx->settings;
	struct cluster *cluster;
	struct topic topic;

	check_broker(ctx,
		     cluster_open(settings->kafka_brokers, settings->kafka_option,
				  settings->n_kafka_option, SILENCE_MAX_MS, &cluster, &ctx->err));
	const enum status status = cluster_topic(cluster, topic_of(run), &topic, &ctx->err);

	cluster_close(cluster);
	check_broker(ctx, status);
	if (topic.state != TOPIC_EXISTS)
		context_fail(ctx, EXIT_TEMPORARY, "topic %s %s", topic_of(run),
			     topic.state == TOPIC_MISSING
				     ? "does not exist; create it with `draftmill topics --create`"
				     : "is denied; grant this user access to it with kafka-acls");
}

struct deliveries send_jobs(struct recorder *recorder, int64_t n_jobs)
{
	struct run *run = recorder->items->run;
	const struct settings *settings = &run->ctx->settings;
	struct reactor *reactor = reactor_new();
	struct sender sender = {.run = run, .recorder = recorder, .n_jobs = n_jobs};
	const enum status status = producer_open(
		reactor, settings->kafka_brokers, settings->kafka_option, settings->n_kafka_option,
		on_delivery, &sender, &sender.producer, &run->ctx->err);
	struct spooled_job job;

	if (status == ST_OK) {
		spool_begin_reading(recorder->spool);
		while (spool_next(recorder->spool, &job))
			send_message(&sender, &job);
		await_reports(&sender);
		record_end(recorder, !sender.counts.n_undelivered);
		producer_free(sender.producer);
	}
	reactor_free(reactor);
	check_broker(run->ctx, status);
	return sender.counts;
}
