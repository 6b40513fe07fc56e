/*
 * batch/rerun/rerun.c - a rerun from its request to its result.
 *
 * It waits until the submitted jobs are stored, records the request with the current profile
 * versions, and then does its chunks. If it is interrupted, the workers do the rest, and running it
 * twice is safe. A dry run passes a sample through the same chunk_plan(), and stores nothing.
 */
#include "batch/rerun/rerun.h"

#include "advance.h"
#include "base/number/decimal.h"
#include "batch/control/wait.h"
#include "core/loop/stop_reason.h"
#include "io/db/migrate.h"
#include "io/db/profile_store.h"

#include <math.h>
#include <poll.h>

enum { JSON_BYTES_MAX = 64 << 20, POLL_MS = 500 };
#define SAMPLE_JOBS_MAX "1000"

/* A budget that is to be enough has this much room, as in budget_to_finish() in SQL. */
static const double BUDGET_MARGIN = 1.5;

/* The columns of rerun_batch_state. */
enum { HAS_JOBS, IS_PAUSED, HOLD };

struct rerun {
	struct rerun_options options; /* the rerun of a source gets a batch when it is recorded */
	struct rerun_client client;
	struct rerun_status status;
	int64_t budget_micro_usd; /* ROW_NULL: there is none */
	int64_t taken_micro_usd;  /* by the batch's own jobs; see rerun_budget */
	struct buf text;	  /* the JSON that is being written */
	const struct json *result;
};

/* ---- what can be rerun ---- */

static bool opens_review(const char *name)
{
	const enum stop_reason reason = stop_reason_read(str_c(name));

	return reason != STOP_NONE && stop_reason_outcome(reason) == OUTCOME_escalated;
}

static void check_options(struct context *ctx, const struct rerun_options *o)
{
	if (!o->batch && !o->reason && !o->source)
		context_fail(ctx, EXIT_USAGE, "--batch, --reason or --source is required");
	if (o->source && (o->batch || o->reason))
		context_fail(ctx, EXIT_USAGE, "--source: cannot be used with --batch or --reason");
	if (o->budget_micro_usd && !o->source)
		context_fail(ctx, EXIT_USAGE, "--budget needs --source");
	if (!o->batch && o->includes_started)
		context_fail(ctx, EXIT_USAGE, "--started needs --batch");
	/* A draft that is written again loses its referral, its objections and its edits. */
	if (!o->batch && o->from_scratch)
		context_fail(ctx, EXIT_USAGE, "--from-scratch needs --batch");
	if (!o->batch && stop_reason_read(str_c(o->reason)) == STOP_referred)
		context_fail(ctx, EXIT_USAGE, "--reason referred needs --batch");
	context_refuse_evaluation(ctx, o->batch);
	if (o->reason && !opens_review(o->reason))
		context_fail(ctx, EXIT_USAGE,
			     "--reason: expected the stop reason of a review, such as "
			     "max_iterations; `draftmill report --json` lists those of a batch");
}

/* A job that is still in Kafka names the old profile version, so it must be stored first. */
static void await_intake(struct context *ctx, const char *batch)
{
	const struct wait wait = wait_for_intake(ctx, batch);

	if (wait_count(&wait, "no_worker"))
		context_refuse(ctx, EXIT_TEMPORARY, "no_worker",
			       "nothing was rerun, because submitted jobs are still in Kafka");
}

static void require_jobs(struct context *ctx, const struct rerun_options *o)
{
	if (o->batch && !pg_bool(context_rows(ctx, SQL(rerun_batch_state), o->batch), 0, HAS_JOBS))
		context_refuse(ctx, EXIT_DATA, "batch_has_no_jobs",
			       "--batch: no jobs found in this batch");
	/* A source has none if its profile sends emails, which `once_per: change` excludes. */
	if (o->source && !pg_n(context_rows(ctx, SQL(rerun_has_outputs), o->source)))
		context_refuse(ctx, EXIT_DATA, "source_has_no_outputs",
			       "--source: it has no released outputs of a profile with "
			       "`once_per: change`");
}

/* Returns the request as a row of the table `rerun`, in JSON. @versions may be absent. */
static const char *request_json(struct context *ctx, struct rerun *r, struct str versions)
{
	const struct rerun_options *request = &r->options;
	struct json_out o = {.buf = &r->text};

	json_open(&o, nullptr, '{');
	json_put_str(&o, "batch", str_c(request->batch ? request->batch : ""));
	json_put_str(&o, "cause", str_c(request->from_scratch ? "from_scratch" : "rerun"));
	json_put_str(&o, "reason", str_c(request->reason));
	json_put_bool(&o, "includes_started", request->includes_started);
	json_put_str(&o, "versions", versions);
	json_put_str(&o, "actor", str_c(ctx->actor));
	json_put_str(&o, "source", str_c(request->source));
	json_close(&o, '}');
	return arena_take(ctx->a, &r->text).p;
}

/* ---- the forecast ---- */

/* It rounds the running sums of the jobs and of their texts, so that the parts still add up. */
static void extrapolate(int64_t *count, double factor)
{
	int64_t sum = 0, scaled_sum = 0;

	for (int i = 0; i <= COUNT_cost_micro_usd; i++) {
		if (i == COUNT_unchanged || i >= COUNT_edits_kept)
			sum = scaled_sum = 0;
		sum += count[i];
		count[i] = llround((double)sum * factor) - scaled_sum;
		scaled_sum += count[i];
	}
}

static void forecast(struct context *ctx, struct rerun *r)
{
	enum { NUMBERS, N_SAMPLED, N_JOBS, USUAL_CALLS, BATCH_HOLD };
	const struct rerun_options *o = &r->options;
	const struct pg_rows *parts = context_rows(ctx, SQL(rerun_sample), o->batch, o->reason,
						   o->source, SAMPLE_JOBS_MAX);
	struct rerun_status *out = &r->status;

	*out = (struct rerun_status){.state = RERUN_FINISHED};
	if (!pg_n(parts))
		return;
	struct chunk chunk = {.client = &r->client,
			      .profiles = ctx->profiles,
			      .request = request_json(ctx, r, str_c(nullptr)),
			      .names_batch = o->batch,
			      .names_source = o->source,
			      .batch = STR("forecast"),
			      .is_on_hold = str_is(pg_text(parts, 0, BATCH_HOLD), "held"),
			      .is_released = str_is(pg_text(parts, 0, BATCH_HOLD), "released"),
			      .cause = o->from_scratch ? KEPT_BY_from_scratch : KEPT_BY_rerun,
			      .forecast =
				      forecast_begin(pg_text(parts, 0, USUAL_CALLS), out->count)};

	out->n_examined = pg_int(parts, 0, N_SAMPLED);
	out->n_jobs = pg_int(parts, 0, N_JOBS);
	for (int i = 0; i < pg_n(parts); i++)
		context_check(ctx, chunk_plan(&chunk, pg_text(parts, i, NUMBERS).p, &ctx->err));
	if (out->n_examined < out->n_jobs)
		extrapolate(out->count, (double)out->n_jobs / (double)out->n_examined);
}

/* This must precede the rerun, whose own calls would otherwise count twice. */
static void read_budget(struct context *ctx, struct rerun *r)
{
	const struct pg_rows *rows = context_rows(ctx, SQL(rerun_budget), r->options.batch);

	if (pg_n(rows)) {
		r->budget_micro_usd = pg_int(rows, 0, 0);
		r->taken_micro_usd = pg_int(rows, 0, 1);
	} else if (!str_to_int(str_c(r->options.budget_micro_usd), 0, INT64_MAX,
			       &r->budget_micro_usd)) {
		r->budget_micro_usd = ROW_NULL;
	}
}

/* A call starts only if its worst case fits, so the budget must also cover one reserve. */
static void put_short_budget(const struct rerun *r, struct json_out *o)
{
	const int64_t *count = r->status.count;
	const int64_t needed = count[COUNT_cost_micro_usd] + count[COUNT_reserve_micro_usd];

	if (r->budget_micro_usd == ROW_NULL || !needed ||
	    r->taken_micro_usd + needed <= r->budget_micro_usd)
		return;
	json_put_usd(o, "budget_usd", r->budget_micro_usd);
	json_put_usd(o, "reserve_usd", count[COUNT_reserve_micro_usd]);
	json_put_usd(
		o, "enough_usd",
		usd_ceil_to_cent(r->taken_micro_usd + llround(BUDGET_MARGIN * (double)needed)));
}

/* Says how many edits --from-scratch discards, and lets a person at a terminal decline. */
static void warn_of_discarding(struct context *ctx, struct rerun *r)
{
	r->client.rejected = nullptr; /* the rerun itself will report them */
	forecast(ctx, r);
	r->client.rejected = r->options.rejected;

	const int64_t n = r->status.count[COUNT_edits_discarded];
	const bool is_estimate = r->status.n_examined < r->status.n_jobs;

	if (is_estimate && n == 0)
		context_note(ctx, "--from-scratch discards any edits by reviewers.");
	else
		context_note(ctx, "--from-scratch discards %s%lld edit%s by reviewers.",
			     is_estimate ? "about " : "", (long long)n, plural(n));
	if (n > 0 || is_estimate)
		context_confirm(ctx, "nothing was rerun");
}

/* ---- the rerun ---- */

/* Stores the versions of the profile @name, if it has a file, and lists them in @versions. */
static void store_versions(struct context *ctx, struct str name, struct json_out *versions)
{
	const struct profile *profile;

	for (int i = 0; (profile = profiles_at(ctx->profiles, i)); i++) {
		struct str arm;
		const int64_t share = profiles_share_at(ctx->profiles, i, &arm);

		if (!str_eq(profile->name, name))
			continue;
		json_open(versions, nullptr, '{');
		json_put_str(versions, "sha", arena_hex(ctx->a, profile->sha, SHA_BYTES));
		json_put_optional(versions, "arm", arm);
		json_put_int(versions, "share", share);
		json_close(versions, '}');
		context_check(ctx, profile_store(ctx->pg, profile, ctx->actor, &ctx->err));
	}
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

/* Commits the current versions of the jobs' profiles and the request, and returns its number. */
static int64_t record(struct context *ctx, struct rerun *r)
{
	struct rerun_options *o = &r->options;
	const struct pg_rows *used =
		context_rows(ctx, SQL(rerun_profiles), o->batch, o->reason, o->source);
	struct json_out versions = {.buf = &r->text};
	int64_t n_jobs = 0;

	/* Each version is committed at once, because workers postpone its jobs until then. */
	json_open(&versions, nullptr, '[');
	for (int i = 0; i < pg_n(used); i++) {
		store_versions(ctx, pg_text(used, i, 0), &versions);
		n_jobs += pg_int(used, i, 1);
	}
	json_close(&versions, ']');
	context_script(ctx, SQL(begin));
	if (o->source) {
		const bool holds = needs_hold(&ctx->settings, ctx->profiles, used, o->source);
		const struct pg_rows *opened =
			context_rows(ctx, SQL(rerun_open_batch), o->source,
				     holds ? "true" : "false", o->budget_micro_usd, ctx->actor);

		o->batch = pg_text(opened, 0, 0).p;
	}
	const char *request = request_json(ctx, r, arena_take(ctx->a, &r->text));
	const struct pg_rows *recorded =
		context_rows(ctx, SQL(rerun_request), request, arena_int(ctx->a, n_jobs).p,
			     arena_int(ctx->a, program_schema.version).p);

	context_script(ctx, SQL(commit));
	return pg_int(recorded, 0, 0);
}

/* Unless it waits, it does only the first chunk, which is all that a small batch needs. */
static void do_chunks(struct context *ctx, struct rerun *r, int64_t rerun_no)
{
	struct rerun_status *status = &r->status;

	ctx->consequence = "the rerun is recorded, and workers will go on with it";
	ctx->progress = progress_start();
	/* From here on, the recorded versions apply instead of the files. */
	profiles_free(ctx->profiles);
	ctx->profiles = profiles_new(&ctx->settings);
	for (;;) {
		context_check(
			ctx, rerun_advance(&r->client, ctx->profiles, rerun_no, status, &ctx->err));
		if (status->state >= RERUN_BLOCKED || !r->options.waits)
			break;
		if (status->state == RERUN_WAITING) {
			progress_show(&ctx->progress, 0, 0,
				      "waiting for decisions that can still be undone");
			poll(nullptr, 0, POLL_MS);
		} else if (status->n_examined < status->n_jobs) {
			progress_show_count(&ctx->progress, status->n_examined, status->n_jobs,
					    "jobs examined");
		}
	}
	if (status->state == RERUN_FINISHED && status->n_jobs > 0 && !ctx->is_served)
		progress_show_count(&ctx->progress, status->n_jobs, status->n_jobs,
				    "jobs examined");
	progress_clear(&ctx->progress);
	ctx->consequence = nullptr;
	if (status->state == RERUN_CANCELED)
		context_fail(ctx, EXIT_DATA, "the batch was canceled during the rerun");
}

/* ---- the result ---- */

static struct str result_json(struct context *ctx, struct rerun *r)
{
	const struct rerun_options *request = &r->options;
	const struct rerun_status *status = &r->status;
	struct json_out o = {.buf = &r->text};

	json_open(&o, nullptr, '{');
	json_put_optional(&o, "source", str_c(request->source));
	if (request->batch && !request->source) {
		const struct pg_rows *source =
			context_rows(ctx, SQL(rerun_source_of_batch), request->batch);

		if (pg_n(source))
			json_put_raw(&o, "batch_source", pg_text(source, 0, 0));
	}
	if (request->batch) {
		const struct pg_rows *state =
			context_rows(ctx, SQL(rerun_batch_state), request->batch);

		json_put_str(&o, "batch", str_c(request->batch));
		json_put_bool(&o, "paused", pg_bool(state, 0, IS_PAUSED));
		if (str_is(pg_text(state, 0, HOLD), "held"))
			json_put_bool(&o, "on_hold", true);
	} else if (request->reason) {
		const struct pg_rows *skipped =
			context_rows(ctx, SQL(rerun_skipped_batches), request->reason);

		json_put_raw(&o, "skipped_batches", pg_text(skipped, 0, 0));
	}
	if (request->is_dry_run)
		json_put_bool(&o, "dry_run", true);
	if (request->is_dry_run && status->n_examined < status->n_jobs)
		json_put_int(&o, "sampled", status->n_examined);
	if (status->state != RERUN_FINISHED)
		json_put_bool(&o, status->state < RERUN_FINISHED ? "unfinished" : "superseded",
			      true);
	for (int i = 0; i < COUNT_cost_micro_usd; i++)
		if (request->source ||
		    (i != COUNT_released && i != COUNT_passed && i != COUNT_outdated))
			json_put_int(&o, rerun_count_names[i], status->count[i]);
	json_put_usd(&o, "estimated_cost_usd", status->count[COUNT_cost_micro_usd]);
	put_short_budget(r, &o);
	json_close(&o, '}');
	return arena_take(ctx->a, &r->text);
}

static int run(struct context *ctx, void *state)
{
	struct rerun *r = state;
	const struct rerun_options *o = &r->options;

	check_options(ctx, o);
	context_profiles(ctx, nullptr);
	context_connect(ctx);
	ctx->activity = ACTIVITY_REPEATABLE;
	if (o->batch && !o->is_dry_run)
		await_intake(ctx, o->batch);
	require_jobs(ctx, o);
	read_budget(ctx, r);
	r->client = (struct rerun_client){ctx->pg, &ctx->settings, o->rejected, o->waits};
	if (o->is_dry_run) {
		forecast(ctx, r);
	} else {
		if (o->from_scratch && !o->is_confirmed)
			warn_of_discarding(ctx, r);
		do_chunks(ctx, r, record(ctx, r));
	}
	r->result = context_keep(ctx, json_or_null(result_json(ctx, r)));
	if (r->status.state == RERUN_BLOCKED && o->waits)
		return EXIT_TEMPORARY;
	return r->status.count[COUNT_invalid] ? EXIT_DATA : EXIT_DONE;
}

int rerun_run(struct context *ctx, const struct rerun_options *options, const struct json **result)
{
	struct rerun r = {.options = *options, .text = BUF(JSON_BYTES_MAX)};
	const int status = context_try(ctx, run, &r);

	buf_release(&r.text);
	*result = r.result;
	return status;
}
