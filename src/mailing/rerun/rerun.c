/*
 * mailing/rerun/rerun.c - the transactions of a rerun: its request, each of its chunks, and its
 * forecast.
 *
 * The request names the profile versions, and those are loaded from the database. A worker
 * therefore applies what the person has asked for, whatever its own files say by then. A chunk
 * commits its new jobs together with the rerun's position and counts, so none is done twice.
 */
#include "private.h"

#include "io/db/profile_store.h"
#include "io/db/query.h"

#include <math.h>
#include <poll.h>

enum { JSON_BYTES_MAX = 512 << 20 };
/* Workers never wait for a batch's lock, so they need gaps in which they can take it. */
enum { GAP_MS = 25 };
#define SAMPLE_JOBS_MAX "1000"

#define X(name) #name,
const char *const rerun_count_names[] = {RERUN_COUNTS(X) NULL};
#undef X

/* ---- the request ---- */

/* Returns its row of the table `rerun` as JSON. @versions may be absent. */
static const char *request_json(struct arena *a, const struct rerun_request *request,
				struct str versions)
{
	struct buf text = BUF(JSON_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	json_put_str(&o, "batch", str_c(request->batch ? request->batch : ""));
	json_put_str(&o, "cause", str_c(request->from_scratch ? "from_scratch" : "rerun"));
	json_put_str(&o, "reason", str_c(request->reason));
	json_put_bool(&o, "includes_started", request->includes_started);
	json_put_str(&o, "versions", versions);
	json_put_str(&o, "actor", str_c(request->actor));
	json_put_str(&o, "source", str_c(request->source));
	json_close(&o, '}');
	return arena_take(a, &text).p;
}

/* Stores the versions of the profile @name, if it has a file, and lists them in @versions. */
static enum status store_versions(struct arena *a, struct pg *pg, const struct profiles *profiles,
				  struct str name, const char *actor, struct json_out *versions,
				  struct err *err)
{
	const struct profile *profile;
	enum status status = ST_OK;

	for (int i = 0; status == ST_OK && (profile = profiles_at(profiles, i)); i++) {
		struct str arm;
		const int64_t share = profiles_share_at(profiles, i, &arm);

		if (!str_eq(profile->name, name))
			continue;
		json_open(versions, NULL, '{');
		json_put_str(versions, "sha", arena_hex(a, profile->sha, SHA_BYTES));
		json_put_optional(versions, "arm", arm);
		json_put_int(versions, "share", share);
		json_close(versions, '}');
		status = profile_store(pg, profile, actor, err);
	}
	return status;
}

/* Whether the new outputs of a source must wait for a release, as its first ones did. */
static bool needs_hold(const struct settings *settings, const struct profiles *profiles,
		       const struct pg_rows *used, const char *source)
{
	bool holds = false;

	for (int i = 0; i < settings->n_mapping; i++)
		holds |= settings->mapping[i].hold && str_is(settings->mapping[i].source, source);
	for (int i = 0; i < pg_n(used); i++) {
		const struct profile *profile =
			profiles_named(profiles, pg_text(used, i, 0), &(struct err){0});

		holds |= profile && profile->hold;
	}
	return holds;
}

static enum status open_batch(struct arena *a, struct pg *pg, struct rerun_request *request,
			      bool holds, struct err *err)
{
	struct pg_rows *rows;
	const enum status status = pg_query(pg, SQL(rerun_open_batch),
					    QUERY_PARAMS(request->source, holds ? "true" : "false",
							 request->budget, request->actor),
					    &rows, err);

	if (status == ST_OK)
		request->batch = arena_str(a, pg_text(rows, 0, 0)).p;
	pg_rows_free(rows);
	return status;
}

enum status rerun_record(struct arena *a, const struct rerun_client *client,
			 const struct profiles *profiles, struct rerun_request *request,
			 int64_t *rerun_no, struct err *err)
{
	struct pg *pg = client->pg;
	struct buf text = BUF(JSON_BYTES_MAX);
	struct json_out versions = {.buf = &text};
	struct pg_rows *used, *recorded = NULL;
	int64_t n_jobs = 0;
	enum status status = pg_query(
		pg, SQL(rerun_profiles),
		QUERY_PARAMS(request->batch, request->reason, request->source), &used, err);

	/* Each version is committed at once, because workers postpone its jobs until then. */
	json_open(&versions, NULL, '[');
	for (int i = 0; i < pg_n(used) && status == ST_OK; i++) {
		status = store_versions(a, pg, profiles, pg_text(used, i, 0), request->actor,
					&versions, err);
		n_jobs += pg_int(used, i, 1);
	}
	json_close(&versions, ']');
	if (status == ST_OK)
		status = pg_script(pg, SQL(begin), err);
	if (status == ST_OK && request->source)
		status = open_batch(a, pg, request,
				    needs_hold(client->settings, profiles, used, request->source),
				    err);

	const char *json = request_json(a, request, arena_take(a, &text));

	if (status == ST_OK)
		status = pg_query(pg, SQL(rerun_request),
				  QUERY_PARAMS(json, arena_int(a, n_jobs).p), &recorded, err);
	if (status == ST_OK) {
		*rerun_no = pg_int(recorded, 0, 0);
		status = pg_script(pg, SQL(commit), err);
	}
	pg_rows_free(used);
	pg_rows_free(recorded);
	return status;
}

/* ---- a chunk ---- */

/* Sets *out, and the members of @c that come from the request. */
static enum status read_rerun(struct arena *a, struct chunk *c, const char *no,
			      struct rerun_status *out, struct err *err)
{
	static const char *const states[] = {"advancing",  "waiting",  "blocked", "finished",
					     "superseded", "canceled", NULL};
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

	json_open(&o, NULL, '{');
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
	json_open(&c->revisions, NULL, '[');
	json_open(&c->deferred, NULL, '[');
	const bool has_versions = profiles_at(c->profiles, 0); /* from an earlier chunk */
	enum status status = has_versions ? ST_OK : load_versions(c, no, err);

	if (status == ST_OK)
		status = chunk_plan(c, pg_text(locked, 0, NUMBERS).p, err);
	json_close(&c->revisions, ']');
	json_close(&c->deferred, ']');
	if (status == ST_OK)
		status = pg_query(pg, c->names_source ? SQL(rerun_outputs) : SQL(rerun_jobs),
				  QUERY_PARAMS(buf_view(&revisions).p), NULL, err);
	if (status == ST_OK)
		status = pg_query(pg, SQL(rerun_end_chunk),
				  QUERY_PARAMS(no, pg_text(locked, 0, IS_LAST).p,
					       buf_view(&deferred).p,
					       counts_json(a, c->forecast.count),
					       c->client->goes_on ? "true" : "false"),
				  NULL, err);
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
	struct pg_rows *locked = NULL;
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
		poll(NULL, 0, GAP_MS);
	return status;
}

/* ---- the forecast ---- */

/* It rounds the running sums of the jobs and of their texts, so that the parts still add up. */
static void extrapolate(int64_t *count, double factor)
{
	int64_t sum = 0, scaled_sum = 0;

	for (int i = 0; i < N_RERUN_COUNTS; i++) {
		if (i == COUNT_unchanged || i >= COUNT_edits_kept)
			sum = scaled_sum = 0;
		sum += count[i];
		count[i] = llround((double)sum * factor) - scaled_sum;
		scaled_sum += count[i];
	}
}

enum status rerun_forecast(const struct rerun_client *client, struct profiles *profiles,
			   const struct rerun_request *request, struct rerun_status *out,
			   struct err *err)
{
	enum { NUMBERS, N_SAMPLED, N_JOBS, USUAL_CALLS, HOLD };
	struct arena *a = arena_new();
	struct chunk chunk = {.client = client,
			      .profiles = profiles,
			      .request = request_json(a, request, str_c(NULL)),
			      .names_batch = request->batch,
			      .names_source = request->source,
			      .batch = STR("forecast"),
			      .cause =
				      request->from_scratch ? KEPT_BY_from_scratch : KEPT_BY_rerun};
	struct pg_rows *parts;
	enum status status = pg_query(
		client->pg, SQL(rerun_sample),
		QUERY_PARAMS(request->batch, request->reason, request->source, SAMPLE_JOBS_MAX),
		&parts, err);

	*out = (struct rerun_status){.state = RERUN_FINISHED};
	if (pg_n(parts)) {
		out->n_examined = pg_int(parts, 0, N_SAMPLED);
		out->n_jobs = pg_int(parts, 0, N_JOBS);
		chunk.is_on_hold = str_is(pg_text(parts, 0, HOLD), "held");
		chunk.is_released = str_is(pg_text(parts, 0, HOLD), "released");
		chunk.forecast = forecast_begin(pg_text(parts, 0, USUAL_CALLS), out->count);
	}
	for (int i = 0; i < pg_n(parts) && status == ST_OK; i++)
		status = chunk_plan(&chunk, pg_text(parts, i, NUMBERS).p, err);
	if (out->n_examined < out->n_jobs)
		extrapolate(out->count, (double)out->n_jobs / (double)out->n_examined);
	pg_rows_free(parts);
	arena_free(a);
	return status;
}
