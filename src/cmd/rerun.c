/*
 * cmd/rerun.c - `draftmill rerun` runs a batch's unreleased jobs with the current profile.
 *
 * The command only produces messages: the next revision of each job, naming the job it replaces. A
 * worker ends the old job and stores the new one in a single transaction. A crash or a concurrent
 * review decision therefore leaves exactly one job per recipient, and running it twice is safe.
 *
 * It waits for the workers twice: first to see all jobs of the batch, then to count the
 * replacements. It fails if no worker is consuming the job topics.
 */
#include "cmd/shared/command.h"

#include "base/os/clock.h"
#include "base/os/speedup.h"
#include "config/job_line.h"
#include "db/profile_store.h"
#include "kafka/cluster.h"
#include "kafka/producer.h"
#include "loop/stop_reason.h"

#include <poll.h>
#include <stdio.h>

enum { POLL_MS = 250, BROKER_MS = 30000, STALL_MS = 30000, LIST_BYTES_MAX = 512 << 20 };
enum { JOBS_AT_ONCE = 500, COUNTS_BYTES_MAX = 4096 };

/* The columns of rerun_load. */
/* clang-format off */
enum {
	REPLACES_JSON, REVISION_JSON, ID_JSON, SOURCE_JSON, PAYLOAD, PROFILE_SHA, ATTRIBUTES,
	TRACEPARENT, TOPIC, HAS_ENDED, IS_BUSY, HAS_RESPONSE, JOB_NO, ID, FORMATTED_VALUES,
	PROFILE_JSON, IS_FIRST_REVIEW, HOLD_JSON
};
/* clang-format on */

struct rerun {
	const char *batch;
	const char *reason;    /* only reviews with this stop reason; NULL: all */
	bool includes_started; /* also parked jobs that have a response */

	const struct settings *settings;
	struct profiles *profiles;
	struct arena *arena;
	struct pg *pg;
	struct cluster *cluster;
	struct producer *producer;
	const struct profile *stored; /* the version that was stored last */
	struct buf sent;	      /* the old job numbers, comma-separated */
	int64_t n_sent;
	struct err undelivered; /* empty: no delivery has failed */

	int64_t n_held, n_reviews, n_waiting; /* successfully replaced */
	int64_t n_overtaken;		      /* a reviewer or a worker got there first */
	int64_t n_invalid;		      /* rejected by the current profile */
	int64_t n_started;		      /* keep their older profile version */
	bool is_paused, is_on_hold;
};

static void put_number(struct buf *list, struct str number)
{
	buf_printf(list, "%s%.*s", list->n ? "," : "", STR_ARG(number));
}

/* ---- waiting for intake ---- */

static int64_t n_unread(const struct partition_end *end, const struct pg_rows *offsets)
{
	int64_t next = end->low;

	for (int i = 0; i < pg_n(offsets); i++)
		if (str_eq(pg_text(offsets, i, 0), end->topic) &&
		    pg_int(offsets, i, 1) == end->partition && pg_int(offsets, i, 2) > next)
			next = pg_int(offsets, i, 2);
	return end->end > next ? end->end - next : 0;
}

/* Waits until the workers have consumed the current backlog. Fails if they stall. */
static enum status await_intake(struct rerun *rerun, struct err *err)
{
	const struct settings *settings = rerun->settings;
	int64_t n_before = INT64_MAX, moved_mono_ms = 0;
	struct partition_end *end;
	struct pg_rows *offsets;
	const char *cluster;
	int n_end;

	if (cluster_id(rerun->cluster, &cluster, err) != ST_OK ||
	    cluster_ends(rerun->cluster, settings->job_topic, settings->n_job_topic, rerun->arena,
			 &end, &n_end, err) != ST_OK)
		return ST_DOWN;
	for (bool has_logged = false;; has_logged = true) {
		int64_t n = 0;

		if (pg_query(rerun->pg, SQL(rerun_intake_offsets), &cluster, 1, &offsets, err) !=
		    ST_OK)
			return ST_DOWN;
		for (int i = 0; i < n_end; i++)
			n += n_unread(&end[i], offsets);
		pg_rows_free(offsets);
		if (n == 0)
			return ST_OK;
		if (!has_logged)
			fprintf(stderr, "waiting for workers to read %lld messages\n",
				(long long)n);
		if (n < n_before)
			moved_mono_ms = clock_mono_ms();
		n_before = n;
		if (clock_mono_ms() - moved_mono_ms > speedup_ms(STALL_MS))
			return err_set(
				err, ST_DOWN,
				"no worker is consuming the job topics; start one, and run this "
				"command again before you resume the batch");
		poll(NULL, 0, POLL_MS);
	}
}

/* ---- sending ---- */

static void on_delivery(void *owner, void *cookie, enum status status, const char *why,
			int32_t partition, int64_t offset)
{
	struct rerun *rerun = owner;

	if (status != ST_OK)
		(void)err_set(&rerun->undelivered, status, "%s", why);
}

/* The old record's headers may have carried trace and CloudEvents attributes. */
static struct header *headers_of(struct arena *a, const struct pg_rows *rows, int row, int *n)
{
	struct json *attributes;
	const struct json *value;
	struct err unused;
	struct str key;

	if (json_read(pg_text(rows, row, ATTRIBUTES), &attributes, &unused) != JSON_OK)
		attributes = NULL;
	struct header *header = arena_array(a, struct header, json_size(attributes) + 1);
	for (*n = 0; attributes && json_member(attributes, (size_t)*n, &key, &value); ++*n)
		header[*n] = (struct header){.key = arena_printf(a, "ce_%.*s", STR_ARG(key)),
					     .value = arena_str(a, json_str(value))};
	json_free(attributes);
	if (pg_text(rows, row, TRACEPARENT).p)
		header[(*n)++] = (struct header){.key = STR_OF("traceparent"),
						 .value = pg_text(rows, row, TRACEPARENT)};
	return header;
}

static enum status send_line(struct rerun *rerun, struct arena *a, const struct job_line *line,
			     const struct pg_rows *rows, int row, struct err *err)
{
	const struct settings *settings = rerun->settings;
	const char *topic =
		settings->job_topic[settings_topic_rank(settings, pg_text(rows, row, TOPIC))];
	const int64_t until_mono_ms = clock_mono_ms() + BROKER_MS;
	int n_header;
	const struct header *header = headers_of(a, rows, row, &n_header);
	enum status status;

	if (line->profile != rerun->stored &&
	    (status = profile_store(rerun->pg, line->profile, command_user_name(), err)) != ST_OK)
		return status;
	rerun->stored = line->profile;
	while ((status = producer_send(rerun->producer, str_c(topic), line->job.id, line->value,
				       header, n_header, NULL, err)) == ST_AGAIN) {
		if (clock_mono_ms() > until_mono_ms ||
		    producer_flush(rerun->producer, BROKER_MS) != ST_OK)
			return ST_DOWN;
		poll(NULL, 0, POLL_MS);
	}
	put_number(&rerun->sent, pg_text(rows, row, JOB_NO));
	rerun->n_sent++;
	return status;
}

static enum status replace(struct rerun *rerun, struct arena *a, const struct pg_rows *rows,
			   int row, struct err *err)
{
	static const char *const keys[] = {"replaces", "revision", "id", "source", "hold", NULL};
	const struct str values[] = {pg_text(rows, row, REPLACES_JSON),
				     pg_text(rows, row, REVISION_JSON), pg_text(rows, row, ID_JSON),
				     pg_text(rows, row, SOURCE_JSON),
				     pg_text(rows, row, HOLD_JSON)};
	struct job_row stored = {.id = pg_text(rows, row, ID),
				 .payload = pg_bytes(rows, a, row, PAYLOAD),
				 .formatted_values = pg_text(rows, row, FORMATTED_VALUES)};
	struct job_line line;
	struct err why;

	memcpy(stored.profile_sha, pg_bytes(rows, a, row, PROFILE_SHA).p, SHA_BYTES);
	if (!job_line_reread(a, rerun->profiles, &stored, pg_text(rows, row, PROFILE_JSON),
			     message_with_members(a, stored.payload, keys, values), &line, &why)) {
		terminal_error(NULL, 0, pg_text(rows, row, ID).p, why.text);
		rerun->n_invalid++;
		return ST_OK;
	}
	if (pg_bool(rows, row, IS_FIRST_REVIEW))
		return send_line(rerun, a, &line, rows, row, err);
	if (memcmp(stored.profile_sha, line.profile->sha, SHA_BYTES) == 0)
		return ST_OK; /* already on the current version */
	if (!pg_bool(rows, row, HAS_ENDED) &&
	    (pg_bool(rows, row, IS_BUSY) ||
	     (pg_bool(rows, row, HAS_RESPONSE) && !rerun->includes_started))) {
		rerun->n_started++;
		return ST_OK;
	}
	return send_line(rerun, a, &line, rows, row, err);
}

/* Replaces up to JOBS_AT_ONCE rows of @found, and waits for the delivery reports. */
static enum status replace_some(struct rerun *rerun, const struct pg_rows *found, int from,
				struct err *err)
{
	struct buf numbers = BUF(LIST_BYTES_MAX);
	struct pg_rows *rows = NULL;

	for (int i = from; i < pg_n(found) && i < from + JOBS_AT_ONCE; i++)
		put_number(&numbers, pg_text(found, i, 0));
	enum status status = pg_query(rerun->pg, SQL(rerun_load), (const char *const[]){numbers.p},
				      1, &rows, err);
	buf_release(&numbers);
	for (int i = 0; i < pg_n(rows) && status == ST_OK; i++) {
		struct arena *a = arena_new();

		status = replace(rerun, a, rows, i, err);
		arena_free(a);
	}
	pg_rows_free(rows);
	if (status == ST_OK && producer_flush(rerun->producer, BROKER_MS) != ST_OK)
		return err_set(err, ST_DOWN, "the broker is not responding");
	if (status == ST_OK && rerun->undelivered.text[0])
		return err_set(err, ST_DOWN, "not delivered: %s", rerun->undelivered.text);
	return status;
}

/* ---- the batch ---- */

static enum status check_batch(struct rerun *rerun, struct err *err)
{
	struct pg_rows *state = NULL, *jobs = NULL;
	enum status status =
		pg_query(rerun->pg, SQL(rerun_batch_state), &rerun->batch, 1, &state, err);
	const struct str name = pg_n(state) ? pg_text(state, 0, 0) : STR_OF("running");

	rerun->is_paused = str_is(name, "paused");
	if (status == ST_OK)
		status = pg_query(rerun->pg, SQL(rerun_has_jobs), &rerun->batch, 1, &jobs, err);
	if (status == ST_OK && pg_n(jobs) == 0)
		status = err_set(err, ST_INVALID, "--batch: no jobs found in this batch");
	rerun->is_on_hold = pg_n(jobs) && str_is(pg_text(jobs, 0, 0), "held");
	if (str_is(name, "canceled"))
		status = err_set(err, ST_INVALID,
				 "--batch: this batch is canceled; submit its rows under another "
				 "batch name");
	pg_rows_free(state);
	pg_rows_free(jobs);
	return status;
}

static enum status replace_all(struct rerun *rerun, struct err *err)
{
	const char *const param[] = {rerun->batch, rerun->reason};
	struct pg_rows *rows = NULL;
	enum status status = pg_query(rerun->pg, SQL(rerun_find), param, 2, &rows, err);

	for (int from = 0; from < pg_n(rows) && status == ST_OK; from += JOBS_AT_ONCE)
		status = replace_some(rerun, rows, from, err);
	pg_rows_free(rows);
	if (status != ST_OK || rerun->n_sent == 0)
		return status;
	if (await_intake(rerun, err) != ST_OK ||
	    pg_query(rerun->pg, SQL(rerun_count_replaced), (const char *const[]){rerun->sent.p}, 1,
		     &rows, err) != ST_OK)
		return ST_DOWN;
	rerun->n_reviews = pg_int(rows, 0, 1);
	rerun->n_held = pg_int(rows, 0, 2);
	rerun->n_waiting = pg_int(rows, 0, 0) - rerun->n_reviews - rerun->n_held;
	rerun->n_overtaken = rerun->n_sent - pg_int(rows, 0, 0);
	pg_rows_free(rows);
	return ST_OK;
}

/* ST_INVALID: the batch is unknown or canceled, or a server rejected a request. ST_DOWN: temporary
 * failure. */
static enum status replace_batch(struct rerun *rerun, struct err *err)
{
	const struct settings *settings = rerun->settings;
	struct reactor *reactor = reactor_new();
	enum status status =
		cluster_open(settings->kafka_brokers, settings->kafka_option,
			     settings->n_kafka_option, BROKER_MS, &rerun->cluster, err);

	if (status == ST_OK)
		status = await_intake(rerun, err);
	if (status == ST_OK)
		status = check_batch(rerun, err);
	if (status == ST_OK)
		status = producer_open(reactor, settings->kafka_brokers, settings->kafka_option,
				       settings->n_kafka_option, on_delivery, rerun,
				       &rerun->producer, err);
	if (status == ST_OK)
		status = replace_all(rerun, err);
	producer_free(rerun->producer);
	cluster_close(rerun->cluster);
	reactor_free(reactor);
	buf_release(&rerun->sent);
	return status;
}

/* ---- the command ---- */

static void put_text(const struct json *counts, struct terminal *term)
{
	terminal_printf(term, "Requeued with the current profile: ");
	terminal_fill(
		term, counts,
		member_int(counts, "held")
			? "{held#held output}[, {reviews#open review}][, {waiting#waiting job}]. "
			  "The new outputs will be on hold too.\n"
			: "{reviews#open review}, {waiting#waiting job}.\n");
	terminal_fill(
		term, counts,
		"[Skipped because a reviewer or a worker got there first: {overtaken}.\n]"
		"[Skipped because the current profile rejects them: {invalid}.\n]"
		"[Already started with an older profile: {started}. To restart them too, pause the "
		"batch and add --started.\n]");
	if (member_int(counts, "started") && member_bool(counts, "on_hold"))
		terminal_printf(term, "Or run this command again when they have finished.\n");
	if (member_bool(counts, "paused"))
		terminal_fill(term, counts,
			      "The batch is still paused. To continue: draftmill batch resume "
			      "'{batch}'\n");
}

static struct str counts_json(const struct rerun *rerun)
{
	struct buf text = BUF(COUNTS_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	json_put_str(&o, "batch", str_c(rerun->batch));
	json_put_bool(&o, "paused", rerun->is_paused);
	if (rerun->is_on_hold)
		json_put_bool(&o, "on_hold", true);
	json_put_int(&o, "held", rerun->n_held);
	json_put_int(&o, "reviews", rerun->n_reviews);
	json_put_int(&o, "waiting", rerun->n_waiting);
	json_put_int(&o, "overtaken", rerun->n_overtaken);
	json_put_int(&o, "invalid", rerun->n_invalid);
	json_put_int(&o, "started", rerun->n_started);
	json_close(&o, '}');
	return arena_take(rerun->arena, &text);
}

static bool opens_review(const char *name)
{
	const enum stop_reason reason = stop_reason_read(str_c(name));

	return reason != STOP_NONE && stop_reason_outcome(reason) == OUTCOME_escalated;
}

static int run(struct invocation *cmd)
{
	struct rerun rerun = {.batch = command_value(cmd, "batch"),
			      .reason = command_value(cmd, "reason"),
			      .includes_started = command_value(cmd, "started") != NULL,
			      .settings = &cmd->settings,
			      .arena = cmd->a,
			      .sent = BUF(LIST_BYTES_MAX)};
	struct err err;

	if (!rerun.batch)
		return command_fail(cmd, EXIT_USAGE, "--batch is required");
	if (command_refuses_evaluation(cmd, rerun.batch))
		return EXIT_DATA;
	if (rerun.reason && !opens_review(rerun.reason))
		return command_fail(
			cmd, EXIT_USAGE,
			"--reason: expected the stop reason of a review, such as "
			"max_iterations; `draftmill report --full` lists those of a batch");
	if (!command_profiles(cmd, NULL) || !command_connect(cmd))
		return cmd->failure;
	rerun.profiles = cmd->profiles;
	rerun.pg = cmd->pg;

	const enum status status = replace_batch(&rerun, &err);
	if (status != ST_OK)
		return command_fail(cmd, status == ST_INVALID ? EXIT_DATA : EXIT_TEMPORARY,
				    err.text);

	const int exit_status = command_print_json(cmd, counts_json(&rerun), put_text);

	return rerun.n_invalid ? EXIT_DATA : exit_status;
}

static const struct option options[] = {
	{"batch", "BATCH", "the batch to rerun"},
	{"reason", "REASON", "rerun only the open reviews with this stop reason"},
	{"started", NULL, "also restart parked jobs that already have a draft"},
	{"json", NULL, "print the counts as JSON"},
	{.name = NULL},
};

const struct command rerun_command = {
	.name = "rerun",
	.usage = "--batch BATCH [--reason REASON] [--started] [--json]",
	.summary = "Rerun a batch's unreleased jobs with the current profile",
	.option = options,
	.run = run,
	.notes = "Reruns the jobs that need review or have not started. In a batch that is on\n"
		 "hold, it also rewrites the outputs of an older profile version, even those that\n"
		 "a reviewer approved or edited. Released, withdrawn and rejected jobs are left\n"
		 "alone, so no job produces a second output. A worker must be running. A paused\n"
		 "batch stays paused.",
};
