/*
 * cmd/rerun.c - `draftmill rerun` runs a batch's open reviews and waiting jobs under today's profile.
 *
 * It only sends messages: for each job the next revision, which names the job that it replaces.
 * A worker ends the old job and stores the new one in one commit, or does neither. So a crash or
 * a person's decision at any moment leaves each reader with one job, and a second run is safe.
 *
 * It waits for the workers twice: first to see all jobs of the batch, then to count what was
 * replaced. It fails if no worker is consuming the job topics.
 */
#include "cmd/shared/command.h"

#include "base/os/clock.h"
#include "base/os/speedup.h"
#include "config/job_line.h"
#include "db/profile_store.h"
#include "db/query.h"
#include "kafka/cluster.h"
#include "kafka/producer.h"
#include "loop/stop_reason.h"

#include <poll.h>
#include <stdio.h>

enum { POLL_MS = 250, BROKER_MS = 30000, STALL_MS = 30000, LIST_BYTES_MAX = 512 << 20 };
enum { JOBS_AT_ONCE = 500, COUNTS_BYTES_MAX = 4096 };

/* Workers need up to 2 seconds to park the jobs of a batch that was paused. */
static const char state_sql[] = "select state, pg_sleep_until(changed_at + '2 seconds')"
				" from draftmill.batch where batch = $1";
static const char has_jobs_sql[] = "select from draftmill.job where batch = $1 limit 1";
static const char offsets_sql[] =
	"select topic, partition, next_offset from draftmill.intake_offset where cluster = $1";

/* $1 is the batch, $2 a stop reason or null. A round that a person has asked for is left alone. */
static const char find_sql[] =
	"select job_no from draftmill.job where batch = $1 and round = 0 and job_no in ("
	" select job_no from draftmill.v_review"
	"  where batch = $1 and ($2::text is null or stop_reason = $2)"
	" union select job_no from draftmill.queue where kind = 'run'"
	" except select job_no from draftmill.replacement) order by job_no";

/* $1 has job numbers. An erased job has no payload. */
static const char load_sql[] =
	"select to_json(j.job_no::text), revision + 1, to_json(id), to_json(source), payload,"
	" profile_sha, attributes, traceparent, topic, t.job_no is null, t.worker_id is not null,"
	" (select count(*) > 0 from draftmill.step s"
	"  where s.job_no = j.job_no and input = 'responded'), j.job_no, id"
	" from draftmill.job j left join draftmill.queue t on t.job_no = j.job_no and kind = 'run'"
	" where j.job_no = any(string_to_array($1, ',')::bigint[]) and payload is not null"
	" order by j.job_no";
/* clang-format off */
enum {
	REPLACES_JSON, REVISION_JSON, ID_JSON, SOURCE_JSON, PAYLOAD, PROFILE_SHA, ATTRIBUTES,
	TRACEPARENT, TOPIC, HAS_ENDED, IS_AT_WORKER, HAS_RESPONSE, JOB_NO, ID
};
/* clang-format on */

static const char replaced_sql[] = "select count(*), count(e.job_no) from draftmill.replacement"
				   " left join draftmill.review_end e using (job_no)"
				   " where job_no in (select string_to_table($1, ',')::bigint)";

struct again {
	const char *batch;
	const char *reason; /* only reviews with this stop reason; NULL: all */
	bool takes_begun;   /* also parked jobs that have a response */

	const struct settings *settings;
	struct profiles *profiles;
	struct arena *arena;
	struct pg *pg;
	struct cluster *cluster;
	struct producer *producer;
	const struct profile *stored; /* the version that was stored last */
	struct buf sent;	      /* the old jobs' numbers, with commas between them */
	int64_t n_sent;
	struct err undelivered; /* empty: all was delivered so far */

	int64_t n_reviews, n_waiting; /* were replaced */
	int64_t n_overtaken;	      /* a person or a worker took them first */
	int64_t n_invalid;	      /* today's profile refuses them */
	int64_t n_begun;	      /* stay under an older profile version */
	bool is_paused;
};

static bool is_true(const struct pg_rows *rows, int row, int column)
{
	return str_is(pg_text(rows, row, column), "t");
}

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

/* Waits until workers have read all that is on the job topics now. Fails if they stall. */
static enum status await_intake(struct again *again, struct err *err)
{
	const struct settings *settings = again->settings;
	int64_t n_before = INT64_MAX, moved_mono_ms = 0;
	struct partition_end *end;
	struct pg_rows *offsets;
	const char *cluster;
	int n_end;

	if (cluster_id(again->cluster, &cluster, err) != ST_OK ||
	    cluster_ends(again->cluster, settings->job_topic, settings->n_job_topic, again->arena,
			 &end, &n_end, err) != ST_OK)
		return ST_DOWN;
	for (bool has_told = false;; has_told = true) {
		int64_t n = 0;

		if (pg_query(again->pg, offsets_sql, &cluster, 1, &offsets, err) != ST_OK)
			return ST_DOWN;
		for (int i = 0; i < n_end; i++)
			n += n_unread(&end[i], offsets);
		pg_rows_free(offsets);
		if (n == 0)
			return ST_OK;
		if (!has_told)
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
	struct again *again = owner;

	if (status != ST_OK)
		(void)err_set(&again->undelivered, status, "%s", why);
}

/* The old record may have had its trace and its CloudEvents attributes in headers. */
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

static enum status send_line(struct again *again, struct arena *a, const struct job_line *line,
			     const struct pg_rows *rows, int row, struct err *err)
{
	const struct settings *settings = again->settings;
	const char *topic =
		settings->job_topic[settings_topic_rank(settings, pg_text(rows, row, TOPIC))];
	const int64_t until_mono_ms = clock_mono_ms() + BROKER_MS;
	int n_header;
	const struct header *header = headers_of(a, rows, row, &n_header);
	enum status status;

	if (line->profile != again->stored && profile_store(again->pg, line->profile, err) != ST_OK)
		return ST_DOWN;
	again->stored = line->profile;
	while ((status = producer_send(again->producer, str_c(topic), line->job.id, line->value,
				       header, n_header, NULL, err)) == ST_AGAIN) {
		if (clock_mono_ms() > until_mono_ms ||
		    producer_flush(again->producer, BROKER_MS) != ST_OK)
			return ST_DOWN;
		poll(NULL, 0, POLL_MS);
	}
	put_number(&again->sent, pg_text(rows, row, JOB_NO));
	again->n_sent++;
	return status;
}

static enum status replace(struct again *again, struct arena *a, const struct pg_rows *rows,
			   int row, struct err *err)
{
	static const char *const keys[] = {"replaces", "revision", "id", "source", NULL};
	static const struct job_defaults none;
	const struct str values[] = {pg_text(rows, row, REPLACES_JSON),
				     pg_text(rows, row, REVISION_JSON), pg_text(rows, row, ID_JSON),
				     pg_text(rows, row, SOURCE_JSON)};
	const struct str message =
		message_with_members(a, pg_bytes(rows, a, row, PAYLOAD), keys, values);
	struct job_line line;
	struct err why;

	if (job_line_read(a, again->profiles, &none, message, &line, &why) != DEAD_NONE) {
		terminal_error(NULL, 0, pg_text(rows, row, ID).p, why.text);
		again->n_invalid++;
		return ST_OK;
	}
	if (is_true(rows, row, HAS_ENDED))
		return send_line(again, a, &line, rows, row, err);
	if (memcmp(pg_bytes(rows, a, row, PROFILE_SHA).p, line.profile->sha, SHA_BYTES) == 0)
		return ST_OK; /* it runs under today's version already */
	if (is_true(rows, row, IS_AT_WORKER) ||
	    (is_true(rows, row, HAS_RESPONSE) && !again->takes_begun)) {
		again->n_begun++;
		return ST_OK;
	}
	return send_line(again, a, &line, rows, row, err);
}

/* Takes up to JOBS_AT_ONCE rows of @found, and waits for the broker's reports. */
static enum status replace_some(struct again *again, const struct pg_rows *found, int from,
				struct err *err)
{
	struct buf numbers = BUF(LIST_BYTES_MAX);
	struct pg_rows *rows = NULL;

	for (int i = from; i < pg_n(found) && i < from + JOBS_AT_ONCE; i++)
		put_number(&numbers, pg_text(found, i, 0));
	enum status status =
		pg_query(again->pg, load_sql, (const char *const[]){numbers.p}, 1, &rows, err);
	buf_release(&numbers);
	for (int i = 0; i < pg_n(rows) && status == ST_OK; i++) {
		struct arena *a = arena_new();

		status = replace(again, a, rows, i, err);
		arena_free(a);
	}
	pg_rows_free(rows);
	if (status == ST_OK && producer_flush(again->producer, BROKER_MS) != ST_OK)
		return err_set(err, ST_DOWN, "the broker is not responding");
	if (status == ST_OK && again->undelivered.text[0])
		return err_set(err, ST_DOWN, "not delivered: %s", again->undelivered.text);
	return status;
}

/* ---- the batch ---- */

static enum status check_batch(struct again *again, struct err *err)
{
	struct pg_rows *state = NULL, *jobs = NULL;
	enum status status = pg_query(again->pg, state_sql, &again->batch, 1, &state, err);
	const struct str name = pg_n(state) ? pg_text(state, 0, 0) : STR_OF("running");

	again->is_paused = str_is(name, "paused");
	if (status == ST_OK)
		status = pg_query(again->pg, has_jobs_sql, &again->batch, 1, &jobs, err);
	if (status == ST_OK && pg_n(jobs) == 0)
		status = err_set(err, ST_INVALID, "--batch: no jobs found in this batch");
	if (str_is(name, "canceled"))
		status = err_set(err, ST_INVALID,
				 "--batch: this batch is canceled; submit its rows under another "
				 "batch name");
	pg_rows_free(state);
	pg_rows_free(jobs);
	return status;
}

static enum status replace_all(struct again *again, struct err *err)
{
	const char *const param[] = {again->batch, again->reason};
	struct pg_rows *rows = NULL;
	enum status status = pg_query(again->pg, find_sql, param, 2, &rows, err);

	for (int from = 0; from < pg_n(rows) && status == ST_OK; from += JOBS_AT_ONCE)
		status = replace_some(again, rows, from, err);
	pg_rows_free(rows);
	if (status != ST_OK || again->n_sent == 0)
		return status;
	if (await_intake(again, err) != ST_OK ||
	    pg_query(again->pg, replaced_sql, (const char *const[]){again->sent.p}, 1, &rows,
		     err) != ST_OK)
		return ST_DOWN;
	again->n_reviews = pg_int(rows, 0, 1);
	again->n_waiting = pg_int(rows, 0, 0) - again->n_reviews;
	again->n_overtaken = again->n_sent - pg_int(rows, 0, 0);
	pg_rows_free(rows);
	return ST_OK;
}

/* ST_INVALID: the batch is unknown or canceled, or a server refuses. ST_DOWN: run it again. */
static enum status replace_batch(struct again *again, struct err *err)
{
	const struct settings *settings = again->settings;
	struct reactor *reactor = reactor_new();
	enum status status =
		cluster_open(settings->kafka_brokers, settings->kafka_option,
			     settings->n_kafka_option, BROKER_MS, &again->cluster, err);

	if (status == ST_OK)
		status = await_intake(again, err);
	if (status == ST_OK)
		status = check_batch(again, err);
	if (status == ST_OK)
		status = producer_open(reactor, settings->kafka_brokers, settings->kafka_option,
				       settings->n_kafka_option, on_delivery, again,
				       &again->producer, err);
	if (status == ST_OK)
		status = replace_all(again, err);
	producer_free(again->producer);
	cluster_close(again->cluster);
	reactor_free(reactor);
	buf_release(&again->sent);
	return status;
}

/* ---- the command ---- */

static void put_text(const struct json *counts, struct terminal *term)
{
	terminal_fill(
		term, counts,
		"Requeued with the current profile: {reviews#open review}, {waiting#waiting job}.\n"
		"[Skipped because a reviewer or a worker got there first: {overtaken}.\n]"
		"[Skipped because the current profile rejects them: {invalid}.\n]"
		"[Already started with an older profile: {begun}. To restart them too, pause the "
		"batch and add --begun.\n]");
	if (member_bool(counts, "paused"))
		terminal_fill(term, counts,
			      "The batch is still paused. To continue: draftmill batch resume "
			      "'{batch}'\n");
}

static struct str counts_json(const struct again *again)
{
	struct buf text = BUF(COUNTS_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	json_put_str(&o, "batch", str_c(again->batch));
	json_put_bool(&o, "paused", again->is_paused);
	json_put_int(&o, "reviews", again->n_reviews);
	json_put_int(&o, "waiting", again->n_waiting);
	json_put_int(&o, "overtaken", again->n_overtaken);
	json_put_int(&o, "invalid", again->n_invalid);
	json_put_int(&o, "begun", again->n_begun);
	json_close(&o, '}');
	return arena_take(again->arena, &text);
}

static bool opens_review(const char *name)
{
	const enum stop_reason reason = stop_reason_read(str_c(name));

	return reason != STOP_NONE && stop_reason_outcome(reason) == OUTCOME_escalated;
}

static int run(const struct command *self, const struct command_line *line)
{
	struct again again = {.batch = command_value(line, "batch"),
			      .reason = command_value(line, "reason"),
			      .takes_begun = command_value(line, "begun") != NULL,
			      .settings = &line->settings,
			      .arena = line->a,
			      .sent = BUF(LIST_BYTES_MAX)};
	struct err err;

	if (!again.batch)
		return command_fail(self, EXIT_USAGE, "--batch is required");
	if (again.reason && !opens_review(again.reason))
		return command_fail(
			self, EXIT_USAGE,
			"--reason: expected the stop reason of a review, such as "
			"max_iterations; `draftmill report --full` lists those of a batch");
	again.profiles = command_profiles(line, NULL);
	if (!again.profiles)
		return EXIT_CONFIG;
	again.pg = command_connect(self, line);
	if (!again.pg) {
		profiles_free(again.profiles);
		return EXIT_UNAVAILABLE;
	}

	const enum status status = replace_batch(&again, &err);

	pg_free(again.pg);
	profiles_free(again.profiles);
	if (status != ST_OK)
		return command_fail(self, status == ST_INVALID ? EXIT_DATA : EXIT_TEMPORARY,
				    err.text);

	const int exit_status = command_print_json(self, line, counts_json(&again), put_text);

	return again.n_invalid ? EXIT_DATA : exit_status;
}

static const struct option options[] = {
	{"batch", "BATCH", "the batch to rerun"},
	{"reason", "REASON", "rerun only the open reviews with this stop reason"},
	{"begun", NULL, "also restart parked jobs that already have a draft"},
	{"json", NULL, "print the counts as JSON"},
	{.name = NULL},
};

const struct command rerun_command = {
	.name = "rerun",
	.usage = "--batch BATCH [--reason REASON] [--begun] [--json]",
	.summary = "Rerun a batch's unfinished jobs with the current profile",
	.option = options,
	.run = run,
	.notes = "Reruns the jobs that need review or have not started. A worker must be running.\n"
		 "Reviewers' decisions are kept, and no job produces a second output. A paused\n"
		 "batch stays paused.",
};
