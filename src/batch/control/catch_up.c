/*
 * batch/control/catch_up.c - compares a topic's end offsets with what the workers have stored.
 *
 * A partition is read up to the lower of two offsets, as for a new worker: the database's, which
 * outlives a recreated topic, and the consumer group's, which outlives a restored database. Workers
 * advance both past transaction markers when they reach the end of a partition.
 */
#include "catch_up.h"

#include "base/os/clock.h"
#include "io/db/startup.h"
#include "io/kafka/cluster.h"

#include <poll.h>
#include <sys/param.h>

enum { BROKER_TIMEOUT_MS = 5000, POLL_MS = 250, PATIENCE_MS = 5 * 60 * 1000 };

struct watch {
	struct context *ctx;
	const char *batch;
	int64_t timeout_ms;
	const char *topic; /* NULL: there is nothing to wait for */
	bool has_worker;
	struct cluster *cluster;
	const char *cluster_id;
	struct partition_end *end;
	int n_end;
	int64_t n_unread;
	bool is_known; /* a worker has read the topic on this cluster */
};

/* The settings also know the batches from before their mapping followed its rows. */
static const char *topic_in_settings(const struct settings *settings, const char *batch)
{
	const struct mapping *mapping = settings_batch_mapping(settings, str_c(batch));

	if (!mapping)
		return nullptr;
	struct profiles *profiles = profiles_open(settings, "", &(struct diagnostics){.n = 0});
	const struct profile *profile =
		profiles ? profiles_named(profiles, mapping->profile, &(struct err){0}) : nullptr;
	const bool may_follow = mapping_may_follow(mapping, profile);

	profiles_free(profiles);
	return may_follow ? mapping->topic : nullptr;
}

static enum status ask_database(struct watch *w, struct err *err)
{
	enum { TOPIC, HAS_WORKER };
	const char *const param[] = {
		w->batch, w->topic ? w->topic : topic_in_settings(&w->ctx->settings, w->batch)};
	struct pg_rows *rows;
	const enum status status =
		pg_query(w->ctx->pg, SQL(batch_followed_topic), param, 2, &rows, err);

	if (status != ST_OK)
		return status;
	if (!w->topic)
		w->topic = arena_str(w->ctx->a, pg_text(rows, 0, TOPIC)).p;
	w->has_worker = pg_bool(rows, 0, HAS_WORKER);
	pg_rows_free(rows);
	return ST_OK;
}

static enum status not_reachable(const struct watch *w, struct err *err)
{
	err_at(err, "cannot check topic %s for corrections: ", w->topic);
	err_set_code(err, "topic_unreachable");
	return ST_DOWN;
}

static enum status find_ends(struct watch *w, struct err *err)
{
	const struct settings *s = &w->ctx->settings;

	if (cluster_open(s->kafka_brokers, s->kafka_option, s->n_kafka_option, BROKER_TIMEOUT_MS,
			 &w->cluster, err) != ST_OK ||
	    cluster_ends(w->cluster, &w->topic, 1, w->ctx->a, &w->end, &w->n_end, err) != ST_OK ||
	    cluster_id(w->cluster, &w->cluster_id, err) != ST_OK)
		return not_reachable(w, err);
	return ST_OK;
}

static enum status count_unread(struct watch *w, struct err *err)
{
	if (cluster_committed(w->cluster, w->ctx->settings.kafka_group, w->end, w->n_end, err) !=
	    ST_OK)
		return not_reachable(w, err);

	struct arena *scratch = arena_new();
	struct intake_offset *stored;
	int n_stored;
	const enum status status =
		startup_read_offsets(w->ctx->pg, w->cluster_id, scratch, &stored, &n_stored, err);

	w->n_unread = 0;
	for (const struct partition_end *e = w->end; e < w->end + w->n_end; e++) {
		int64_t next_offset = 0;

		for (int i = 0; i < n_stored; i++) {
			if (!str_eq(stored[i].topic, e->topic) ||
			    stored[i].partition != e->partition)
				continue;
			next_offset = MIN(stored[i].next_offset, e->committed);
			w->is_known = true;
		}
		w->n_unread += MAX(e->end - MAX(next_offset, e->low), 0);
	}
	arena_free(scratch);
	return status;
}

static enum status give_up(const struct watch *w, struct err *err)
{
	if (!w->is_known)
		return ERR_CODE(err, ST_AGAIN, "topic_unread",
				"no worker has read topic %s at %s; check kafka.brokers", w->topic,
				w->ctx->settings.kafka_brokers);
	return ERR_CODE(
		err, ST_AGAIN, w->has_worker ? "topic_unread" : "no_worker",
		"topic %s has %lld unread event%s, which may correct this batch; %s", w->topic,
		(long long)w->n_unread, w->n_unread == 1 ? "" : "s",
		w->has_worker
			? "the workers are busy, or have another kafka.group or no mapping for it"
			: "start a worker with `draftmill worker`");
}

static enum status await(struct watch *w, struct err *err)
{
	const int64_t until_mono_ms = w->timeout_ms ? clock_mono_ms() + w->timeout_ms : INT64_MAX;
	int64_t moved_mono_ms = clock_mono_ms(), n_all = 0;

	for (;;) {
		const int64_t n_before = w->n_unread;
		enum status status = ask_database(w, err);

		if (status == ST_OK)
			status = count_unread(w, err);
		if (status != ST_OK)
			return status;
		n_all = MAX(n_all, w->n_unread);
		if (n_all > 0 && !w->ctx->is_served)
			progress_show_count(&w->ctx->progress, n_all - w->n_unread, n_all,
					    "events read");
		if (w->is_known && !w->n_unread)
			return ST_OK;
		if (w->n_unread != n_before)
			moved_mono_ms = clock_mono_ms();
		if (!w->has_worker ||
		    clock_mono_ms() >= MIN(until_mono_ms, moved_mono_ms + PATIENCE_MS))
			return give_up(w, err);
		poll(nullptr, 0, POLL_MS);
	}
}

void catch_up(struct context *ctx, const char *batch, int64_t timeout_ms)
{
	struct watch w = {.ctx = ctx, .batch = batch, .timeout_ms = timeout_ms};

	ctx->progress = progress_start();
	context_connect(ctx);
	context_check(ctx, ask_database(&w, &ctx->err));
	if (!w.topic)
		return;
	enum status status = find_ends(&w, &ctx->err);

	if (status == ST_OK)
		status = await(&w, &ctx->err);
	cluster_close(w.cluster);
	progress_clear(&ctx->progress);
	if (status == ST_AGAIN)
		context_fail_with(ctx, EXIT_TEMPORARY, &ctx->err);
	context_check(ctx, status);
}
