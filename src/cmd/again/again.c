/*
 * cmd/again/again.c - sends the next revision of a batch's open cases and waiting jobs.
 * It waits for intake twice: first to see all jobs of the batch, then to count what was replaced.
 */
#include "again.h"

#include "base/os/clock.h"
#include "base/os/speedup.h"
#include "cmd/shared/terminal.h"
#include "cmd/submit/submit.h"
#include "kafka/cluster.h"
#include "kafka/producer.h"
#include "trail/profile_store.h"

#include <poll.h>

enum { POLL_MS = 250, BROKER_MS = 30000, STALL_MS = 30000, LIST_BYTES_MAX = 512 << 20 };
enum { JOBS_AT_ONCE = 500 };

/* Workers need up to 2 seconds to park the jobs of a batch that was paused. */
static const char state_sql[] = "select state, pg_sleep_until(changed_at + '2 seconds')"
				" from draftmill.batch where batch = $1";
static const char has_jobs_sql[] = "select from draftmill.job where batch = $1 limit 1";
static const char offsets_sql[] =
	"select topic, part, next_offset from draftmill.intake_offset where cluster = $1";

/* $1 batch, $2 stop reason or null. A round that a person has asked for is left alone. */
static const char find_sql[] =
	"select job_no from draftmill.job where batch = $1 and round = 0 and job_no in ("
	" select job_no from draftmill.v_case"
	"  where batch = $1 and ($2::text is null or stop_reason = $2)"
	" union select job_no from draftmill.todo where what = 'run'"
	" except select job_no from draftmill.replacement) order by job_no";

/* $1 job numbers. An erased job has no payload. */
static const char load_sql[] =
	"select to_json(j.job_no::text), revision + 1, to_json(id), to_json(source), payload,"
	" profile_sha, attributes, traceparent, topic, t.job_no is null, t.worker_id is not null,"
	" (select count(*) > 0 from draftmill.step s"
	"  where s.job_no = j.job_no and fact = 'replied'), j.job_no, id"
	" from draftmill.job j left join draftmill.todo t on t.job_no = j.job_no and what = 'run'"
	" where j.job_no = any(string_to_array($1, ',')::bigint[]) and payload is not null"
	" order by j.job_no";
/* clang-format off */
enum {
	REPLACES_JSON, REVISION_JSON, ID_JSON, SOURCE_JSON, PAYLOAD, PROFILE_SHA, ATTRIBUTES,
	TRACEPARENT, TOPIC, HAS_ENDED, IS_AT_WORKER, HAS_REPLY, JOB_NO, ID
};
/* clang-format on */

static const char replaced_sql[] = "select count(*), count(e.job_no) from draftmill.replacement"
				   " left join draftmill.case_end e using (job_no)"
				   " where job_no in (select string_to_table($1, ',')::bigint)";

struct again {
	const struct again_config *c;
	struct again_counts *counts;
	struct arena *arena;
	struct cluster *cluster;
	struct producer *producer;
	const struct profile *stored; /* the version that was stored last */
	struct buf sent;	      /* the old jobs' numbers, with commas between them */
	int64_t n_sent;
	struct err undelivered; /* empty: all was delivered so far */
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

/* Waits until workers have read all that is on the job topics now, as long as they get on. */
static enum status await_intake(struct again *g, struct err *err)
{
	const struct settings *s = g->c->settings;
	int64_t n_before = INT64_MAX, moved_mono_ms = 0;
	struct partition_end *end;
	struct pg_rows *offsets;
	const char *cluster;
	int n_end;

	if (cluster_id(g->cluster, &cluster, err) != ST_OK ||
	    cluster_ends(g->cluster, s->job_topic, s->n_job_topic, g->arena, &end, &n_end, err) !=
		    ST_OK)
		return ST_DOWN;
	for (bool has_told = false;; has_told = true) {
		int64_t n = 0;

		if (pg_query(g->c->pg, offsets_sql, &cluster, 1, &offsets, err) != ST_OK)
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
			return err_set(err, ST_DOWN,
				       "no worker reads the job topics; start one, and run this "
				       "command again before you resume the batch");
		poll(NULL, 0, POLL_MS);
	}
}

/* ---- sending ---- */

static void on_delivery(void *owner, void *cookie, enum status status, const char *why,
			int32_t partition, int64_t offset)
{
	struct again *g = owner;

	if (status != ST_OK)
		(void)err_set(&g->undelivered, status, "%s", why);
}

/* The old record may have had its trace and its CloudEvents attributes in headers. */
static struct header *headers_of(struct arena *a, const struct pg_rows *rows, int row, int *n)
{
	struct json *attributes;
	const struct json *value;
	struct err unused;
	struct str key;

	if (json_read(pg_text(rows, row, ATTRIBUTES), &attributes, &unused) != JSON_FINE)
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

static enum status send_line(struct again *g, struct arena *a, const struct job_line *line,
			     const struct pg_rows *rows, int row, struct err *err)
{
	const struct settings *s = g->c->settings;
	const char *topic = s->job_topic[settings_topic_rank(s, pg_text(rows, row, TOPIC))];
	const int64_t until_mono_ms = clock_mono_ms() + BROKER_MS;
	int n_header;
	const struct header *header = headers_of(a, rows, row, &n_header);
	enum status status;

	if (line->profile != g->stored && profile_store(g->c->pg, line->profile, err) != ST_OK)
		return ST_DOWN;
	g->stored = line->profile;
	while ((status = producer_send(g->producer, str_c(topic), line->job.id, line->value, header,
				       n_header, NULL, err)) == ST_AGAIN) {
		if (clock_mono_ms() > until_mono_ms ||
		    producer_flush(g->producer, BROKER_MS) != ST_OK)
			return ST_DOWN;
		poll(NULL, 0, POLL_MS);
	}
	put_number(&g->sent, pg_text(rows, row, JOB_NO));
	g->n_sent++;
	return status;
}

static enum status replace(struct again *g, struct arena *a, const struct pg_rows *rows, int row,
			   struct err *err)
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

	if (job_line_read(a, g->c->profiles, &none, message, &line, &why) != DEAD_NONE) {
		terminal_complain(NULL, 0, pg_text(rows, row, ID).p, why.text);
		g->counts->n_invalid++;
		return ST_OK;
	}
	if (is_true(rows, row, HAS_ENDED))
		return send_line(g, a, &line, rows, row, err);
	if (memcmp(pg_bytes(rows, a, row, PROFILE_SHA).p, line.profile->sha, SHA_BYTES) == 0)
		return ST_OK; /* it runs under today's version already */
	if (is_true(rows, row, IS_AT_WORKER) ||
	    (is_true(rows, row, HAS_REPLY) && !g->c->takes_begun)) {
		g->counts->n_begun++;
		return ST_OK;
	}
	return send_line(g, a, &line, rows, row, err);
}

/* Takes up to JOBS_AT_ONCE rows of @found, and waits for the broker's reports. */
static enum status replace_some(struct again *g, const struct pg_rows *found, int from,
				struct err *err)
{
	struct buf numbers = BUF(LIST_BYTES_MAX);
	struct pg_rows *rows = NULL;

	for (int i = from; i < pg_n(found) && i < from + JOBS_AT_ONCE; i++)
		put_number(&numbers, pg_text(found, i, 0));
	enum status status =
		pg_query(g->c->pg, load_sql, (const char *const[]){numbers.p}, 1, &rows, err);
	buf_release(&numbers);
	for (int i = 0; i < pg_n(rows) && status == ST_OK; i++) {
		struct arena *a = arena_new();

		status = replace(g, a, rows, i, err);
		arena_free(a);
	}
	pg_rows_free(rows);
	if (status == ST_OK && producer_flush(g->producer, BROKER_MS) != ST_OK)
		return err_set(err, ST_DOWN, "the broker does not answer");
	if (status == ST_OK && g->undelivered.text[0])
		return err_set(err, ST_DOWN, "not delivered: %s", g->undelivered.text);
	return status;
}

/* ---- the run ---- */

static enum status check_batch(struct again *g, struct err *err)
{
	struct pg_rows *state = NULL, *jobs = NULL;
	enum status status = pg_query(g->c->pg, state_sql, &g->c->batch, 1, &state, err);
	const struct str name = pg_n(state) ? pg_text(state, 0, 0) : STR_OF("running");

	g->counts->is_paused = str_is(name, "paused");
	if (status == ST_OK)
		status = pg_query(g->c->pg, has_jobs_sql, &g->c->batch, 1, &jobs, err);
	if (status == ST_OK && pg_n(jobs) == 0)
		status = err_set(err, ST_INVALID, "--batch: no job of this batch is known");
	if (str_is(name, "cancelled"))
		status = err_set(
			err, ST_INVALID,
			"--batch: it is cancelled; submit its rows under another batch name");
	pg_rows_free(state);
	pg_rows_free(jobs);
	return status;
}

static enum status replace_all(struct again *g, struct err *err)
{
	const char *const param[] = {g->c->batch, g->c->reason};
	struct pg_rows *rows = NULL;
	enum status status = pg_query(g->c->pg, find_sql, param, 2, &rows, err);

	for (int from = 0; from < pg_n(rows) && status == ST_OK; from += JOBS_AT_ONCE)
		status = replace_some(g, rows, from, err);
	pg_rows_free(rows);
	if (status != ST_OK || g->n_sent == 0)
		return status;
	if (await_intake(g, err) != ST_OK ||
	    pg_query(g->c->pg, replaced_sql, (const char *const[]){g->sent.p}, 1, &rows, err) !=
		    ST_OK)
		return ST_DOWN;
	g->counts->n_cases = pg_int(rows, 0, 1);
	g->counts->n_waiting = pg_int(rows, 0, 0) - g->counts->n_cases;
	g->counts->n_overtaken = g->n_sent - pg_int(rows, 0, 0);
	pg_rows_free(rows);
	return ST_OK;
}

enum status again_run(const struct again_config *c, struct again_counts *counts, struct err *err)
{
	const struct settings *s = c->settings;
	struct again g = {
		.c = c, .counts = counts, .arena = arena_new(), .sent = BUF(LIST_BYTES_MAX)};
	struct reactor *reactor = reactor_new();
	enum status status = cluster_open(s->kafka_brokers, s->kafka_option, s->n_kafka_option,
					  BROKER_MS, &g.cluster, err);

	*counts = (struct again_counts){.is_paused = false};
	if (status == ST_OK)
		status = await_intake(&g, err);
	if (status == ST_OK)
		status = check_batch(&g, err);
	if (status == ST_OK)
		status = producer_open(reactor, s->kafka_brokers, s->kafka_option,
				       s->n_kafka_option, on_delivery, &g, &g.producer, err);
	if (status == ST_OK)
		status = replace_all(&g, err);
	producer_free(g.producer);
	cluster_close(g.cluster);
	reactor_free(reactor);
	buf_release(&g.sent);
	arena_free(g.arena);
	return status;
}
