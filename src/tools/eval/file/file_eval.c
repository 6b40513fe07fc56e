/*
 * tools/eval/file/file_eval.c - evaluates profiles on the rows of a file.
 *
 *  1. rows.c reads the rows and makes their jobs. labels.c keeps the labels out of those, and
 *     preflight.c finds the ones that no output can match. Nothing is paid for until here.
 *  2. jobs.c runs the jobs that cache.c lacks, and stages.c records how each would have ended with
 *     a shorter loop. criteria.c asks the judge.
 *  3. score.c compares the records with the labels through match.c, and totals.c adds them up.
 *  4. figures.c and advice.c write the report, text.c prints it, and sheet.c writes --out.
 *
 * Rows, messages and records wait in files, so memory grows by only a few hundred bytes for a job.
 */
#include "eval.h"

#include "base/number/decimal.h"
#include "base/os/file.h"
#include "base/os/log.h"
#include "sheet.h"
#include "totals.h"

#include <errno.h>
#include <strings.h>
#include <sys/stat.h>

struct session {
	struct eval e;
	struct line_file input_copy; /* of a pipe */
	struct str report;
};

/* ---- before any call ---- */

static void choose_profiles(struct eval *e)
{
	struct context *ctx = e->ctx;
	struct err err;

	context_profiles(ctx, ""); /* the errors in any other profile do not matter */
	for (int i = 0; i < e->options->n_profile; i++) {
		const struct str name = str_c(e->options->profile[i]);

		context_refuse_invalid_profile(ctx, name);
		e->profile[i] = profiles_named(ctx->profiles, name, &err);
		if (!e->profile[i])
			context_fail(ctx, EXIT_USAGE, "--profile: %s", err.text);
	}
}

/* The input is read once for each profile, so a pipe is copied first. */
static void open_input(struct session *s)
{
	struct eval *e = &s->e;
	const bool is_stdin = strcmp(e->options->path, "-") == 0;
	FILE *input = is_stdin ? stdin : fopen(e->options->path, "re");
	struct stat status;
	char block[BUFSIZ];
	size_t n;

	e->input_name = is_stdin ? "stdin" : e->options->path;
	e->input_path = e->options->path;
	if (!input)
		context_fail(e->ctx, EXIT_DATA, "%s: %s", e->input_name, strerror(errno));
	if (is_stdin || (fstat(fileno(input), &status) == 0 && S_ISFIFO(status.st_mode))) {
		s->input_copy = line_file_temporary(e->ctx);
		while ((n = fread(block, 1, sizeof(block), input)) > 0)
			if (fwrite(block, 1, n, s->input_copy.file) != n)
				break;
		if (!feof(input) || fflush(s->input_copy.file) != 0)
			s->input_copy.error = errno;
		e->input_path = arena_printf(e->ctx->a, "/dev/fd/%d", fileno(s->input_copy.file)).p;
	}
	if (!is_stdin)
		fclose(input);
	line_file_check(e->ctx, &s->input_copy);
}

static void check_paths(struct eval *e)
{
	const struct file_eval_options *o = e->options;
	const char *suffix = o->out_path ? strrchr(o->out_path, '.') : nullptr;

	if (!o->out_path)
		return;
	if (file_is_same(o->out_path, o->path) ||
	    (o->cache_path && file_is_same(o->out_path, o->cache_path)))
		context_fail(e->ctx, EXIT_USAGE,
			     "--out: this is the input or the cache; choose another file");
	if (suffix && (strcasecmp(suffix, ".xlsx") == 0 || strncasecmp(suffix, ".json", 5) == 0))
		context_fail(e->ctx, EXIT_USAGE, "--out: the sheet is CSV, so name it *.csv");
}

static void prepare(struct session *s)
{
	struct eval *e = &s->e;
	const struct file_eval_options *o = e->options;

	choose_profiles(e);
	preflight_profiles(e);
	if (o->criteria.n)
		criteria_choose_judge(e);
	open_input(s);
	if (o->cache_path && file_is_same(o->cache_path, o->path))
		context_fail(e->ctx, EXIT_USAGE, "--cache: this is the input; choose another file");
	cache_open(e->ctx, &e->cache, o->cache_path);
	check_paths(e);
	e->spool = line_file_temporary(e->ctx);
	rows_read(e);
	preflight_labels(e);
	if (o->max_wrong != NO_GATE && !e->n_labelled && !e->judge)
		context_fail(e->ctx, EXIT_USAGE,
			     "--max-wrong: no valid row has a label, so none could be wrong; add "
			     "--expect or --criterion");
}

/* ---- the calls ---- */

/* A row is unfinished without its verdicts, so drafts leave a third of the budget for the judge.
 * What the judge does not need goes to the next round. */
static int make_calls(struct eval *e)
{
	const int64_t whole = e->options->budget_micro_usd;

	for (;;) {
		const int64_t spent_before = e->budget.spent_micro_usd, n_before = e->n_ended;

		e->budget = (struct local_budget){
			.micro_usd = e->judge ? whole - (whole - spent_before) / 3 : whole,
			.spent_micro_usd = spent_before};

		const int of_jobs = jobs_run(e);

		if (!e->judge || (of_jobs != EXIT_DONE && of_jobs != EXIT_PAUSED))
			return of_jobs;
		e->budget.micro_usd = whole;

		const int of_judge = criteria_judge(e);

		if (of_judge != EXIT_DONE || of_jobs == EXIT_DONE)
			return of_judge;
		if (e->n_ended == n_before)
			return EXIT_PAUSED;
	}
}

/* ---- the results ---- */

static void explain_gaps(struct eval *e, int of_calls, int n_unfinished)
{
	const char *how = e->options->cache_path ? "run the command again to continue"
						 : "with --cache FILE, a second run continues";

	if (of_calls == EXIT_PAUSED)
		context_error(
			e->ctx,
			arena_printf(e->ctx->a,
				     "the next call could exceed the --budget of %s, of which "
				     "%s is spent; raise it, or %s",
				     usd_format(e->options->budget_micro_usd).text,
				     usd_format(e->budget.spent_micro_usd).text, how)
				.p);
	else if (of_calls == EXIT_DONE && n_unfinished)
		context_error(e->ctx, arena_printf(e->ctx->a, "%d job%s did not finish%s; %s",
						   n_unfinished, plural(n_unfinished),
						   e->judge ? " or lack a verdict" : "", how)
					      .p);
}

/* The gate decides only if the figures are complete. */
static int conclude(struct session *s, struct profile_totals *totals, int of_calls)
{
	struct eval *e = &s->e;
	const int n = e->options->n_profile;
	const struct profile_totals *last = &totals[n - 1];
	int n_finished = 0, n_unfinished = 0, n_invalid = 0;

	for (int i = 0; i < n; i++) {
		n_finished += totals[i].judged.n;
		n_unfinished += totals[i].n_unfinished;
		n_invalid += totals[i].n_invalid;
	}
	if (n_finished || of_calls != EXIT_CONFIG)
		s->report = totals_json(e, totals);
	explain_gaps(e, of_calls, n_unfinished);
	if (of_calls != EXIT_DONE)
		return of_calls;
	if (n_unfinished || n_invalid)
		return n_unfinished ? EXIT_TEMPORARY : EXIT_DATA;
	if (!last->judged.n || (e->options->max_wrong != NO_GATE && !last->judged.n_scored)) {
		context_error(e->ctx, "the last profile's filter leaves no row to judge it by");
		return EXIT_DATA;
	}

	const char *exceeded = totals_exceeded_option(e, last);

	if (!exceeded)
		return EXIT_DONE;
	context_error(
		e->ctx,
		arena_printf(e->ctx->a, "%s exceeds %s", e->profile[n - 1]->name.p, exceeded).p);
	return EXIT_NO;
}

static int evaluate(struct context *ctx, void *session)
{
	struct session *s = session;
	struct eval *e = &s->e;

	prepare(s);

	struct sheet *sheet = e->options->out_path ? sheet_new(e) : nullptr;
	struct profile_totals *totals =
		arena_array(ctx->a, struct profile_totals, e->options->n_profile);
	const int of_calls = make_calls(e);

	ctx->progress = progress_start(); /* so that quick scoring prints nothing */
	for (int64_t i = 0; i < e->n_row; i++) {
		struct arena *a = arena_new();
		const struct scored_row *scored = score_row(e, a, e->row[i]);

		totals_add_row(e, totals, e->row[i], scored);
		if (sheet)
			sheet_note(sheet, e->row[i], scored);
		arena_free(a);
		progress_show(&ctx->progress, i, e->n_row, "Scoring row %lld",
			      (long long)e->row[i]->no);
	}
	progress_clear(&ctx->progress);

	const int exit_status = conclude(s, totals, of_calls);

	return sheet && s->report.p && !sheet_write(sheet) ? EXIT_IO : exit_status;
}

struct file_eval_result file_eval_run(struct context *ctx, const struct file_eval_options *options)
{
	struct session *s = arena_alloc(ctx->a, sizeof(*s));

	s->e.ctx = ctx;
	s->e.options = options;
	if (strcmp(ctx->settings.log_level, "info") == 0)
		log_set_level(LOG_WARN); /* the log's lines about probes would repeat each error */

	const int exit_status = context_try(ctx, evaluate, s);

	cache_close(&s->e.cache);
	line_file_close(&s->e.spool);
	line_file_close(&s->input_copy);
	if (ctx->failure.status != EXIT_DONE)
		context_raise(ctx, ctx->failure);
	return (struct file_eval_result){s->report, exit_status};
}
