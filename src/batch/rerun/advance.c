/*
 * batch/rerun/advance.c - the transaction of one chunk of a rerun.
 *
 * The request names the profile versions, and those are loaded from the database. A worker
 * therefore applies what the person has asked for, whatever its own files say by then. A chunk
 * commits its new jobs together with the rerun's position and counts, so none is done twice.
 */
#include "advance.h"

#include "io/db/migrate.h"
#include "io/db/query.h"

#include <poll.h>

enum { JSON_BYTES_MAX = 512 << 20 };
/* Workers never wait for a batch's lock, so they need gaps in which they can take it. */
enum { GAP_MS = 25 };

/* Sets *out, and the members of @c that come from the request. */
static enum status read_rerun(struct arena *a, struct chunk *c, const char *no,
			      struct rerun_status *out, struct err *err)
{
	static const char *const states[] = {"advancing",  "waiting",  "blocked", "finished",
					     "superseded", "canceled", nullptr};
	struct json *row;
	const enum status status = query_json(c->client->pg, SQL(rerun_read), &no, 1, &row, err);

	if (status != ST_OK)
		return status;
	*out = (struct rerun_status){.state = str_among(member_str(row, "state"), states),
				     .n_examined = member_int(row, "n_examined"),
				     .n_jobs = member_int(row, "n_jobs")};
	for (int i = 0; i < N_RERUN_COUNTS; i++)
		(void)json_get_int(json_get(row, "counts"), rerun_count_names[i], 0, INT64_MAX,
				   &out->count[i]);
	c->request = arena_str(a, member_str(row, "request")).p;
	c->batch = arena_str(a, member_str(row, "batch"));
	c->names_batch = c->batch.n;
	c->names_source = member_bool(row, "names_source");
	c->cause = member_bool(row, "from_scratch") ? KEPT_BY_from_scratch : KEPT_BY_rerun;
	c->forecast = forecast_begin(member_str(row, "usual_calls"), out->count);
	json_free(row);
	return ST_OK;
}

static enum status load_versions(struct chunk *c, const char *no, struct err *err)
{
	enum { BODY, ARM, SHARE };
	struct pg_rows *rows;
	enum status status = pg_query(c->client->pg, SQL(rerun_versions), &no, 1, &rows, err);

	for (int i = 0; i < pg_n(rows) && status == ST_OK; i++)
		status = profiles_add(c->profiles, pg_text(rows, i, BODY), pg_text(rows, i, ARM),
				      pg_int(rows, i, SHARE), err);
	pg_rows_free(rows);
	return status;
}

static const char *counts_json(struct arena *a, const int64_t *count)
{
	struct buf text = BUF(JSON_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, nullptr, '{');
	for (int i = 0; i < N_RERUN_COUNTS; i++)
		json_put_int(&o, rerun_count_names[i], count[i]);
	json_close(&o, '}');
	return arena_take(a, &text).p;
}

/* Replaces the jobs that rerun_begin_chunk has @locked, and stores the progress. */
static enum status replace_jobs(struct arena *a, struct chunk *c, const char *no,
				const struct pg_rows *locked, struct err *err)
{
	enum { NUMBERS, IS_LAST, FIRST_NEW_NO, HOLD };
	struct pg *pg = c->client->pg;
	struct buf revisions = BUF(JSON_BYTES_MAX), deferred = BUF(JSON_BYTES_MAX);

	c->next_no = pg_int(locked, 0, FIRST_NEW_NO);
	c->is_on_hold = str_is(pg_text(locked, 0, HOLD), "held");
	c->is_released = str_is(pg_text(locked, 0, HOLD), "released");
	c->revisions = (struct json_out){.buf = &revisions};
	c->deferred = (struct json_out){.buf = &deferred};
	json_open(&c->revisions, nullptr, '[');
	json_open(&c->deferred, nullptr, '[');
	const bool has_versions = profiles_at(c->profiles, 0); /* from an earlier chunk */
	enum status status = has_versions ? ST_OK : load_versions(c, no, err);

	if (status == ST_OK)
		status = chunk_plan(c, pg_text(locked, 0, NUMBERS).p, err);
	json_close(&c->revisions, ']');
	json_close(&c->deferred, ']');
	if (status == ST_OK)
		status = pg_query(pg, c->names_source ? SQL(rerun_outputs) : SQL(rerun_jobs),
				  QUERY_PARAMS(buf_view(&revisions).p,
					       arena_int(a, program_schema.version).p),
				  nullptr, err);
	if (status == ST_OK)
		status = pg_query(pg, SQL(rerun_end_chunk),
				  QUERY_PARAMS(no, pg_text(locked, 0, IS_LAST).p,
					       buf_view(&deferred).p,
					       counts_json(a, c->forecast.count),
					       c->client->goes_on ? "true" : "false"),
				  nullptr, err);
	buf_release(&revisions);
	buf_release(&deferred);
	return status;
}

enum status rerun_advance(const struct rerun_client *client, struct profiles *versions,
			  int64_t rerun_no, struct rerun_status *out, struct err *err)
{
	struct arena *a = arena_new();
	const char *no = arena_int(a, rerun_no).p;
	struct chunk chunk = {.client = client, .profiles = versions, .rerun_no = rerun_no};
	struct pg_rows *locked = nullptr;
	enum status status = pg_script(client->pg, SQL(begin), err);

	if (status == ST_OK)
		status = pg_query(client->pg, SQL(rerun_begin_chunk), &no, 1, &locked, err);
	if (status == ST_OK && pg_n(locked))
		status = read_rerun(a, &chunk, no, out, err);
	if (status == ST_OK && pg_n(locked))
		status = replace_jobs(a, &chunk, no, locked, err);
	if (status == ST_OK)
		status = pg_script(client->pg, SQL(commit), err);
	if (status == ST_OK)
		status = read_rerun(a, &chunk, no, out, err);
	pg_rows_free(locked);
	arena_free(a);
	if (status == ST_OK && out->state == RERUN_ADVANCING)
		poll(nullptr, 0, GAP_MS);
	return status;
}
