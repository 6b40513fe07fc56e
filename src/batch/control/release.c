/*
 * batch/control/release.c - the steps of a release, for the command and for the web UI.
 *
 * Workers must first have read the topic that the batch follows, and stored all submitted jobs, so
 * that no correction is overtaken. A person then sees the outlook. release_batch() in SQL has the
 * last word, and refuses if the batch is no longer what that person saw.
 */
#include "batch/control/release.h"

#include "batch/control/wait.h"
#include "catch_up.h"

#include <unistd.h>

enum { OUTLOOK_BYTES_MAX = 16 << 20 };

struct release {
	struct release_options options; /* confirm() adds to what is agreed */
	struct release_result *result;
	struct str outlook, ages; /* those members of the result, as text */
};

/* ---- the outlook ---- */

static bool has_changed(struct arena *a, const struct json *version,
			const struct settings *settings, const struct profiles *profiles)
{
	const struct str name = member_str(version, "profile");
	const struct profile *current;

	for (int i = 0; profiles && (current = profiles_at(profiles, i)); i++) /* in any arm */
		if (str_eq(arena_hex(a, current->sha, SHA_BYTES),
			   member_str(version, "profile_sha")))
			return false;
	const char *path = arena_printf(a, "%s.yaml", settings_profile_path(a, settings, name)).p;

	return access(path, F_OK) == 0 || member_bool(version, "has_newer");
}

int64_t release_count_changed(const struct json *versions, const struct settings *settings)
{
	struct profiles *profiles = profiles_open(settings, "", &(struct diagnostics){.n = 0});
	struct arena *a = arena_new();
	int64_t n = 0;

	for (size_t i = 0; i < json_size(versions); i++) {
		const struct json *version = json_item(versions, i);

		if (has_changed(a, version, settings, profiles))
			n += member_int(version, "n") + member_int(version, "n_later");
	}
	arena_free(a);
	profiles_free(profiles);
	return n;
}

static void await_intake(struct context *ctx, const char *batch)
{
	if (wait_for_intake(ctx, batch).n_left)
		context_fail(ctx, EXIT_TEMPORARY,
			     "nothing was released, because submitted jobs have not arrived; to "
			     "release the batch without them, add --as-is");
}

static void look_ahead(struct context *ctx, struct release *r)
{
	const struct release_options *o = &r->options;
	const struct json *outlook = context_query(ctx, SQL(release_outlook), o->batch);
	struct buf text = BUF(OUTLOOK_BYTES_MAX);
	struct json_out out = {.buf = &text};

	if (o->mode == RELEASE_AND_WAIT && !o->is_as_is && member_bool(outlook, "is_held") &&
	    member_bool(outlook, "is_incomplete")) {
		await_intake(ctx, o->batch);
		outlook = context_query(ctx, SQL(release_outlook), o->batch);
	}
	json_open(&out, nullptr, '{');
	json_put_members(&out, outlook, (const char *const[]){"versions", nullptr});
	json_put_int(&out, "n_changed",
		     release_count_changed(json_get(outlook, "versions"), &ctx->settings));
	json_close(&out, '}');
	r->outlook = arena_take(ctx->a, &text);
	r->result->outlook = context_keep(ctx, json_or_null(r->outlook));
	r->ages = pg_text(context_rows(ctx, SQL(release_text_ages), o->batch), 0, 0);
	r->result->ages = context_keep(ctx, json_or_null(r->ages));
	if (o->mode == RELEASE_PREVIEW ||
	    (o->is_attended && !o->past_dates_until && member_bool(outlook, "is_held")))
		r->result->past_dates = context_query(ctx, SQL(release_past_dates), o->batch);
}

/* What a person agrees to covers only the jobs and the dates that were shown. */
static void confirm(struct context *ctx, struct release *r)
{
	struct release_options *o = &r->options;

	/* The rerun may end before the release, which would follow warnings about older texts. */
	if (pg_n(context_rows(ctx, SQL(rerun_unfinished), o->batch))) {
		const struct str why = arena_printf(
			ctx->a, "batch %s is being rerun; `draftmill batch` shows the progress",
			o->batch);

		context_refuse(ctx, EXIT_TEMPORARY, "rerun_unfinished", why.p);
	}
	look_ahead(ctx, r);
	if (!member_bool(r->result->outlook, "is_held") || !o->confirm(ctx, o->batch, r->result))
		return;
	o->n_revisions = member_str(r->result->outlook, "n_revisions").p;
	if (!o->past_dates_until)
		o->past_dates_until = member_str(r->result->past_dates, "last_day").p;
}

/* ---- the release ---- */

static void require_spot_check(struct context *ctx, const char *batch)
{
	/* An empty spot check passes at once, and stops the release if another output arrives. */
	context_execute(ctx, SQL(release_pass_approved), batch, ctx->actor);
	/* A correction that was read meanwhile may have outdated the spot check. */
	if (pg_n(context_rows(ctx, SQL(release_lacks_spot_check), batch)))
		context_refuse(ctx, EXIT_DATA, "no_spot_check",
			       "no spot check has met its target, so releasing needs an override");
}

static void require_current_profile(struct context *ctx, const char *batch)
{
	if (release_count_changed(context_query(ctx, SQL(release_versions), batch), &ctx->settings))
		context_refuse(ctx, EXIT_TEMPORARY, "profile_changed",
			       "nothing was released, because the profile has just changed");
}

static void check_release(struct context *ctx, enum status status)
{
	const struct str code = str_c(status == ST_OK ? "" : ctx->err.code);

	if (str_is(code, "rerun_unfinished") || str_is(code, "batch_changed"))
		context_fail_with(ctx, EXIT_TEMPORARY, &ctx->err);
	context_check(ctx, status);
}

static void end_hold(struct context *ctx, const struct release_options *o)
{
	const char *const param[] = {o->batch, ctx->actor, o->overrides ? "true" : "false",
				     o->n_revisions, o->past_dates_until};
	const bool may_wait = o->mode == RELEASE_AND_WAIT && !o->is_as_is;
	enum status status;

	while ((status = pg_query(ctx->pg, SQL(release_batch), param, 5, nullptr, &ctx->err)) !=
		       ST_OK &&
	       may_wait && !strcmp(ctx->err.code, "jobs_not_stored"))
		await_intake(ctx, o->batch);
	check_release(ctx, status);
}

/* Returns the number of submitted jobs that it has stopped waiting for. A batch without a hold has
 * nothing to release, but it can be incomplete. */
static int64_t end_hold_as_is(struct context *ctx, struct release_options *o)
{
	enum { N_ABANDONED, HOLD };

	context_script(ctx, SQL(begin));
	/* Abandoning jobs changes the number of revisions, so compare it first. */
	check_release(ctx, pg_query(ctx->pg, SQL(release_lock),
				    QUERY_PARAMS(o->batch, o->n_revisions), nullptr, &ctx->err));
	o->n_revisions = nullptr;
	const struct pg_rows *rows = context_rows(ctx, SQL(release_abandon), o->batch, ctx->actor);

	if (pg_text(rows, 0, HOLD).p || pg_int(rows, 0, N_ABANDONED) == 0)
		end_hold(ctx, o);
	context_script(ctx, SQL(commit));
	return pg_int(rows, 0, N_ABANDONED);
}

static int await_workers(struct context *ctx, struct release *r, int64_t n_abandoned)
{
	static const char *const obstacles[] = {"no_worker", "paused", nullptr};
	struct wait wait = {
		.batch = r->options.batch, .goal = UNTIL_RELEASED, .obstacles = obstacles};

	ctx->activity = ACTIVITY_READ;
	ctx->consequence = "the batch is released, but its progress is unknown";
	wait_for_batch(ctx, &wait);
	const struct json *done =
		context_query(ctx, SQL(release_summary), wait.batch,
			      arena_int(ctx->a, n_abandoned).p, r->outlook.p, r->ages.p);

	r->result->done = done;
	return member_bool(done, "lost_commits") && member_int(done, "queued") ? EXIT_PAUSED
									       : EXIT_DONE;
}

static int run(struct context *ctx, void *state)
{
	struct release *r = state;
	struct release_options *o = &r->options;
	int64_t n_abandoned = 0;

	if (o->mode == RELEASE_PREVIEW) {
		look_ahead(ctx, r);
		return EXIT_DONE;
	}
	if (!o->is_as_is)
		catch_up(ctx, o->batch, o->topic_timeout_ms);
	if (o->mode == RELEASE_AND_WAIT)
		confirm(ctx, r);
	if (o->needs_spot_check && !o->overrides)
		require_spot_check(ctx, o->batch);
	if (o->needs_current_profile)
		require_current_profile(ctx, o->batch);
	if (o->is_as_is)
		n_abandoned = end_hold_as_is(ctx, o);
	else
		end_hold(ctx, o);
	return o->mode == RELEASE_AND_WAIT ? await_workers(ctx, r, n_abandoned) : EXIT_DONE;
}

int release_run(struct context *ctx, const struct release_options *options,
		struct release_result *out)
{
	*out = (struct release_result){.outlook = nullptr};
	return context_try(ctx, run, &(struct release){.options = *options, .result = out});
}
