/*
 * io/context.c - an operation's errors, settings, profiles and queries.
 */
#include "io/context.h"

#include "base/os/file.h"
#include "base/os/log.h"
#include "core/job/job.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

struct result {
	struct pg_rows *rows;
	struct json *json;
	struct result *next;
};

void context_release(struct context *ctx)
{
	for (const struct result *result = ctx->results; result; result = result->next) {
		pg_rows_free(result->rows);
		json_free(result->json);
	}
	pg_rows_free(ctx->loop_rows);
	if (!ctx->is_served)
		pg_free(ctx->pg);
	pg_free(ctx->watcher);
	profiles_free(ctx->profiles);
	arena_free(ctx->a);
}

/* ---- errors ---- */

enum query_failure {
	QUERY_LOST,    /* there is no connection */
	QUERY_REFUSED, /* one of our routines has raised an exception */
	QUERY_IN_USE,  /* the same, for a reason that may not last */
	QUERY_DENIED,  /* the login lacks a privilege */
	QUERY_OTHER,   /* such as a missing schema or a statement timeout */
	N_QUERY_FAILURES
};

/* The exit status after a failed query. */
/* clang-format off */
static const int exit_statuses[][N_QUERY_FAILURES] = {
	/*                       lost  refused  in use  denied  other */
	[ACTIVITY_REQUEST]    = {69,   65,      65,     69,     69},
	[ACTIVITY_READ]       = {69,   69,      69,     69,     69},
	[ACTIVITY_ERASE]      = {69,   69,      69,     78,     69},
	[ACTIVITY_REPEATABLE] = {75,   65,      75,     75,     75},
	[ACTIVITY_JUDGE]      = {75,   78,      78,     78,     78},
};
/* clang-format on */

int context_try(struct context *ctx, int (*work)(struct context *, void *state), void *state)
{
	jmp_buf here, *const outer = ctx->handler;

	ctx->failure = (struct failure){0};
	ctx->handler = &here;
	if (setjmp(here)) {
		ctx->handler = outer;
		return ctx->failure.status;
	}
	const int status = work(ctx, state);

	ctx->handler = outer;
	return status;
}

void context_raise(struct context *ctx, struct failure failure)
{
	if (!ctx->handler)
		BUG("%s failed outside context_try()", ctx->name);
	ctx->failure = failure;
	longjmp(*ctx->handler, 1);
}

void context_fail(struct context *ctx, int status, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	const struct str message = arena_vprintf(ctx->a, format, args);
	va_end(args);
	context_raise(ctx, (struct failure){.status = status, .message = message.p});
}

void context_fail_with(struct context *ctx, int status, const struct err *err)
{
	const char *code = *err->code ? arena_str(ctx->a, str_c(err->code)).p : nullptr;

	context_raise(ctx, (struct failure){status, code, arena_str(ctx->a, str_c(err->text)).p});
}

static enum query_failure failure_of(const struct pg *pg, enum status status)
{
	if (!pg)
		return QUERY_LOST;
	if (pg_failed_with(pg, PG_OBJECT_IN_USE))
		return QUERY_IN_USE;
	if (pg_was_refused(pg))
		return QUERY_REFUSED;
	if (pg_failed_with(pg, PG_INSUFFICIENT_PRIVILEGE))
		return QUERY_DENIED;
	return status == ST_DOWN ? QUERY_LOST : QUERY_OTHER;
}

void context_check(struct context *ctx, enum status status)
{
	if (status == ST_OK)
		return;
	const enum query_failure failure = failure_of(ctx->pg, status);
	const int exit_status = exit_statuses[ctx->activity][failure];

	if (failure == QUERY_DENIED && ctx->activity == ACTIVITY_ERASE)
		context_fail(ctx, exit_status,
			     "this database login may not %s; set user=draftmill_privacy in "
			     "database.conninfo",
			     ctx->name);
	context_fail_with(ctx, exit_status, &ctx->err);
}

void context_note(struct context *ctx, const char *format, ...)
{
	struct arena *scratch = arena_new(); /* there may be a note for each of a million rows */
	va_list args;

	va_start(args, format);
	ctx->report(ctx, arena_vprintf(scratch, format, args).p);
	va_end(args);
	arena_free(scratch);
}

void context_error(struct context *ctx, const char *text)
{
	if (ctx->consequence)
		context_note(ctx, "draftmill %s: %s: %s", ctx->name, ctx->consequence, text);
	else
		context_note(ctx, "draftmill %s: %s", ctx->name, text);
}

static void report_diagnostic(void *owner, const struct err *err)
{
	context_note(owner, "%s", err->text);
}

struct diagnostics context_diagnostics(struct context *ctx)
{
	return (struct diagnostics){.report = report_diagnostic, .owner = ctx};
}

bool context_confirm(struct context *ctx, const char *consequence)
{
	char answer[8];

	if (ctx->is_served || !isatty(STDIN_FILENO))
		return false;
	fputs("Continue? [y/N] ", stderr);
	if (!fgets(answer, sizeof(answer), stdin) || (answer[0] != 'y' && answer[0] != 'Y'))
		context_fail(ctx, EXIT_NO, "%s", consequence);
	return true;
}

void context_refuse_evaluation(struct context *ctx, const char *batch)
{
	if (str_starts(str_c(batch), EVALUATION_PREFIX))
		context_fail(ctx, EXIT_DATA,
			     "names that begin with \"" EVALUATION_PREFIX
			     "\" belong to evaluations, whose "
			     "outputs are never released; for the result: "
			     "draftmill report --batch NAME");
}

/* ---- settings and profiles ---- */

void context_read_settings(struct context *ctx, const char *path, const struct flag *flag,
			   int n_flag)
{
	struct diagnostics errors = context_diagnostics(ctx);
	enum log_level level = LOG_INFO;

	if (!settings_read(ctx->a, path, flag, n_flag, &ctx->settings, &errors))
		context_raise(ctx, (struct failure){.status = EXIT_CONFIG});
	if (log_level_read(str_c(ctx->settings.log_level), &level))
		log_set_level(level);
	if (ctx->settings.simulator_url && level <= LOG_INFO)
		context_note(ctx, "note: the model is simulated, so nothing is billed or sent");
	pg_password_command(ctx->settings.password_command);
	kafka_token_command(ctx->settings.token_command);
}

/* Someone who writes a profile by hand may not know that a project also needs settings. */
static void warn_of_ignored_profiles(struct context *ctx)
{
	const bool is_chosen = ctx->settings_path || getenv("DRAFTMILL_CONFIG");

	if (is_chosen || access("profiles/", F_OK) != 0 || access(SETTINGS_PROJECT, F_OK) == 0)
		return;
	context_note(
		ctx,
		"warning: profiles/ is ignored, because this directory has no " SETTINGS_PROJECT
		"; to make it a project, copy %s here",
		file_path(ctx->a, settings_data_directory(ctx->a), SETTINGS_SHIPPED));
}

bool context_try_profiles(struct context *ctx, const char *only)
{
	struct diagnostics errors = context_diagnostics(ctx);

	warn_of_ignored_profiles(ctx);
	ctx->profiles = profiles_open(&ctx->settings, only, &errors);
	return ctx->profiles != nullptr;
}

void context_profiles(struct context *ctx, const char *only)
{
	if (!context_try_profiles(ctx, only))
		context_raise(ctx, (struct failure){.status = EXIT_CONFIG});
}

void context_refuse_invalid_profile(struct context *ctx, struct str name)
{
	struct diagnostics errors = context_diagnostics(ctx);

	profiles_report_deferred(ctx->profiles, name, &errors);
	if (errors.n > 0)
		context_raise(ctx, (struct failure){.status = EXIT_CONFIG});
}

/* ---- the database ---- */

/* Says what a slow statement is waiting for, if that is a lock, and again when it changes. The
 * operation's own connection is busy, so this has another. Its failures are of no consequence. */
static void explain_wait(void *owner, int pid)
{
	struct context *ctx = owner;
	struct pg_rows *rows;
	struct err unused;

	if (!ctx->watcher && pg_connect(ctx->settings.database_conninfo, "draftmill-watcher",
					&ctx->watcher, &unused) != ST_OK)
		return;
	if (pg_query(ctx->watcher, SQL(wait_for_lock), QUERY_PARAMS(arena_int(ctx->a, pid).p),
		     &rows, &unused) != ST_OK)
		return;
	const struct str cause = pg_text(rows, 0, 0);

	if (cause.p && !str_eq(cause, ctx->awaited)) {
		ctx->awaited = arena_str(ctx->a, cause);
		context_note(ctx, "waiting for %s", ctx->awaited.p);
	}
	pg_rows_free(rows);
}

struct pg *context_connect(struct context *ctx)
{
	if (!ctx->pg) {
		const char *name = arena_printf(ctx->a, "draftmill-%s", ctx->name).p;
		const enum status status =
			pg_connect(ctx->settings.database_conninfo, name, &ctx->pg, &ctx->err);

		if (status == ST_DOWN && ctx->settings.servers == SERVERS_LOCAL)
			(void)err_set(&ctx->err, status,
				      "this project's database is not running; start it with "
				      "`draftmill local` in another terminal");
		else if (status == ST_DOWN && ctx->settings.servers == SERVERS_DEFAULT)
			ctx->consequence = "run `draftmill local`, or set database.conninfo";
		context_check(ctx, status);
		pg_watch(ctx->pg, explain_wait, ctx);
	}
	return ctx->pg;
}

static struct result *add_result(struct context *ctx)
{
	struct result *result = arena_array(ctx->a, struct result, 1);

	result->next = ctx->results;
	ctx->results = result;
	return result;
}

const struct json *context_keep(struct context *ctx, struct json *json)
{
	add_result(ctx)->json = json;
	return json;
}

const struct json *context_query_params(struct context *ctx, const char *sql,
					const char *const *param, int n)
{
	struct result *result = add_result(ctx);

	context_check(ctx,
		      query_json(context_connect(ctx), sql, param, n, &result->json, &ctx->err));
	return result->json;
}

const struct pg_rows *context_rows_params(struct context *ctx, const char *sql,
					  const char *const *param, int n)
{
	struct result *result = add_result(ctx);

	context_check(ctx, pg_query(context_connect(ctx), sql, param, n, &result->rows, &ctx->err));
	return result->rows;
}

const struct pg_rows *context_loop_params(struct context *ctx, const char *sql,
					  const char *const *param, int n)
{
	struct pg_rows *previous = ctx->loop_rows; /* the parameters may point into it */

	context_check(ctx,
		      pg_query(context_connect(ctx), sql, param, n, &ctx->loop_rows, &ctx->err));
	pg_rows_free(previous);
	return ctx->loop_rows;
}

void context_execute_params(struct context *ctx, const char *sql, const char *const *param, int n)
{
	context_check(ctx, pg_query(context_connect(ctx), sql, param, n, nullptr, &ctx->err));
}

void context_script(struct context *ctx, const char *sql)
{
	context_check(ctx, pg_script(context_connect(ctx), sql, &ctx->err));
}
