/*
 * cmd/judge.c - `draftmill judge` uses an independent model to measure whether the loop helps,
 * or whether the drafts of an evaluation are better than those of its baseline.
 *
 * It samples finished jobs and requests the verdicts that are not stored yet. The model sees the
 * job and the drafts, but no scores, critiques or check results. Each request is recorded at its
 * worst-case cost before it is sent, so a crash cannot exceed the budget and a second run resumes
 * where the first stopped. The rules are in sql/routines/reports/judge.sql.
 *
 * The judge must not be from the generator's model family, and only one judge can run at a time.
 */
#include "cmd/command.h"

#include "base/number/decimal.h"
#include "core/job/anchor.h"
#include "core/record/row.h"
#include "io/config/profile_file.h"
#include "tools/grader.h"
#include "tools/judge/drafts.h"
#include "tools/judge/summary.h"

#include <inttypes.h>

enum { PAIRS_DEFAULT = -1, SAMPLE_MAX = 100000, BUDGET_DEFAULT_MICRO_USD = 5000000 };

struct judge {
	const char *batch;	  /* NULL: today and the seven days before */
	int64_t n_pairs;	  /* for each comparison; may be 0, or PAIRS_DEFAULT */
	int64_t n_passed;	  /* outputs for the stricter critic; may be 0 */
	int64_t budget_micro_usd; /* for the whole sample, including earlier runs */

	struct pg *pg;
	struct profiles *profiles;
	const struct settings *settings;
	const struct model *model;
	struct arena *arena;
	struct judge_prompts prompts;
	const char *sample;	       /* judge_sample rows, as an array literal */
	const struct pg_rows *missing; /* the result of judge_missing */
	int64_t spent_micro_usd;       /* on the sample; calls in flight count at worst case */
};

/* The columns of judge_missing. */
enum { MISSING_JOB_NO, MISSING_FIRST_NO, MISSING_SECOND_NO, MISSING_SPENT };

static const char *digits(struct arena *a, int64_t n)
{
	return arena_printf(a, "%" PRId64, n).p;
}

/* ---- choosing the judge ---- */

static void find_model(struct context *ctx, struct judge *judge)
{
	judge->model = settings_model(judge->settings, judge->settings->judge_model);
	if (!judge->model)
		context_fail(
			ctx, EXIT_CONFIG,
			"judge.model: \"%.*s\" is not defined in `models`; choose a model from a "
			"different family than the generator",
			STR_ARG(judge->settings->judge_model));
	if (!judge->model->family.n)
		context_fail(ctx, EXIT_CONFIG,
			     "models.%.*s.family: required for the judge; add it, as in "
			     "`family: claude`",
			     STR_ARG(judge->model->name));
}

/* Models favor text from their own family, so an unknown family is rejected too. */
static void check_generator(struct context *ctx, const struct judge *judge, struct str id)
{
	const struct model writer = {.id = id};
	bool is_known = false;

	for (int i = 0; i < judge->settings->n_model; i++) {
		const struct model *row = &judge->settings->model[i];

		if (!model_same(row, &writer) || !row->family.n)
			continue;
		is_known = true;
		if (row->family.n == judge->model->family.n &&
		    strncasecmp(row->family.p, judge->model->family.p, row->family.n) == 0)
			context_fail(
				ctx, EXIT_CONFIG,
				"the judge %.*s and the generator %.*s both belong to the family "
				"\"%.*s\"; choose a model from another family with "
				"--judge.model NAME",
				STR_ARG(judge->model->id), STR_ARG(id), STR_ARG(row->family));
	}
	if (!is_known)
		context_fail(
			ctx, EXIT_CONFIG,
			"%.*s wrote some of these drafts, but its family is unknown; add it to "
			"`models` with this id and a `family`",
			STR_ARG(id));
}

static void check_generators(struct context *ctx, const struct judge *judge)
{
	const struct pg_rows *rows = context_rows(ctx, SQL(judge_generators), judge->sample);

	for (int i = 0; i < pg_n(rows); i++)
		check_generator(ctx, judge, pg_text(rows, i, 0));
}

/* The judge's provider is often one that no profile uses, so the error says why it is needed. */
static void explain_provider_error(const struct judge *judge, struct err *err)
{
	const struct err cause = *err;

	err_set(err, ST_INVALID,
		"%s. This is the provider of judge.model (%.*s). To use another model, pass "
		"--judge.model NAME; its family must differ from that of the models that wrote the "
		"drafts",
		cause.text, STR_ARG(judge->model->name));
}

/* ---- one question; these hooks must not die, because other calls are in flight ---- */

static enum status prepare(void *owner, struct question *q, struct err *err)
{
	const struct judge *judge = owner;
	const char *param[] = {pg_text(judge->missing, q->no, MISSING_JOB_NO).p,
			       pg_text(judge->missing, q->no, MISSING_FIRST_NO).p,
			       pg_text(judge->missing, q->no, MISSING_SECOND_NO).p};
	struct pg_rows *rows = NULL;
	enum status status = pg_query(judge->pg, SQL(judge_drafts), param, 3, &rows, err);

	if (status == ST_OK && pg_n(rows) > 0) /* otherwise it was just erased */
		status = drafts_load(rows, judge->profiles, &judge->prompts, &q->history, err);
	if (status != ST_OK)
		err_at(err, "job %s: ", param[0]);
	pg_rows_free(rows);
	return status;
}

static enum status begin(void *owner, struct question *q, bool *fits, struct err *err)
{
	struct judge *judge = owner;
	struct arena *a = q->history.arena;
	struct pg_rows *rows;

	*fits = judge->spent_micro_usd + q->worst_micro_usd <= judge->budget_micro_usd;
	if (!*fits)
		return ST_OK;
	const char *daily_cap = digits(a, judge->settings->daily_cap_micro_usd);
	const char *param[] = {pg_text(judge->missing, q->no, MISSING_JOB_NO).p,
			       pg_text(judge->missing, q->no, MISSING_FIRST_NO).p,
			       pg_text(judge->missing, q->no, MISSING_SECOND_NO).p,
			       arena_str(a, judge->model->id).p,
			       digits(a, q->worst_micro_usd),
			       daily_cap};
	enum status status = pg_query(judge->pg, SQL(judge_begin), param, 6, &rows, err);
	if (status != ST_OK)
		return status;
	q->ticket = pg_int(rows, 0, 0);
	pg_rows_free(rows);
	*fits = q->ticket != ROW_NULL;
	if (*fits) {
		const char *confirm[] = {digits(a, q->ticket), daily_cap};

		status = pg_query(judge->pg, SQL(judge_confirm), confirm, 2, &rows, err);
		if (status != ST_OK)
			return status;
		*fits = pg_bool(rows, 0, 0);
		pg_rows_free(rows);
	}
	judge->spent_micro_usd += *fits ? q->worst_micro_usd : 0;
	return ST_OK;
}

/* A real issue is a serious one whose quote appears in the draft. */
static const char *verdict_of(const struct question *q)
{
	if (q->state != QUESTION_ANSWERED)
		return q->state == QUESTION_FAILED ? "failed" : "unreadable";
	if (q->history.n_draft > 1)
		return better_names[q->comparison.better];
	const int n_misquoted =
		critique_unanchored(&q->critique, q->history.profile->severity_threshold);
	return grader_serious_issues(q) > n_misquoted ? "flawed" : "acceptable";
}

static enum status end(void *owner, const struct question *q, struct err *err)
{
	struct judge *judge = owner;
	struct arena *a = q->history.arena;
	const char *param[] = {digits(a, q->ticket), verdict_of(q), digits(a, q->cost_micro_usd)};

	judge->spent_micro_usd += q->cost_micro_usd - q->worst_micro_usd;
	return pg_query(judge->pg, SQL(judge_end), param, 3, NULL, err);
}

/* ---- the sample ---- */

static void die_of_error(void *ctx, const struct err *error)
{
	context_fail(ctx, EXIT_CONFIG, "%s", error->text);
}

static void read_templates(struct context *ctx, struct judge *judge)
{
	struct diagnostics errors = {.report = die_of_error, .owner = ctx};

	for (enum language l = 0; l < N_LANGUAGES; l++) {
		judge->prompts.compare[l] =
			template_read(judge->arena, judge->settings, l, "compare", &errors);
		judge->prompts.strict[l] =
			template_read(judge->arena, judge->settings, l, "critic-strict", &errors);
	}
}

/* Draws the sample and takes the single-judge advisory lock, which is held until disconnect. */
static void draw_sample(struct context *ctx, struct judge *judge)
{
	const char *n_pairs =
		judge->n_pairs == PAIRS_DEFAULT ? NULL : digits(ctx->a, judge->n_pairs);
	const struct pg_rows *rows = context_rows(ctx, SQL(judge_draw), judge->batch, n_pairs,
						  digits(ctx->a, judge->n_passed));

	judge->sample = pg_n(rows) ? pg_text(rows, 0, 0).p : NULL;
	if (!judge->sample)
		context_fail(ctx, EXIT_TEMPORARY,
			     "another judge is running; wait for it to finish");
	judge->missing = context_rows(ctx, SQL(judge_missing), judge->sample);
}

static enum status request_verdicts(struct judge *judge, struct json **summary, struct err *err)
{
	static const struct grader_hooks hooks = {.prepare = prepare, .begin = begin, .end = end};
	struct grader grader = {.settings = judge->settings,
				.model = judge->model,
				.hooks = &hooks,
				.owner = judge};
	enum status status = ST_OK;
	struct err later;

	if (pg_n(judge->missing) > 0) {
		judge->spent_micro_usd = pg_int(judge->missing, 0, MISSING_SPENT);
		status = grader_run(&grader, pg_n(judge->missing), err);
	}
	if (grader.is_misconfigured)
		explain_provider_error(judge, err);
	const char *param[] = {judge->sample, grader.is_out_of_money ? "true" : "false",
			       judge->batch};
	const enum status summed = query_json(judge->pg, SQL(judge_summary), param, 3, summary,
					      status == ST_OK ? err : &later);
	return status == ST_OK ? summed : status;
}

/* ---- the command ---- */

static void read_options(struct context *ctx, struct judge *judge)
{
	const char *sample = command_value(ctx->args, "sample"),
		   *passed = command_value(ctx->args, "passed");
	const char *budget = command_value(ctx->args, "budget");

	*judge = (struct judge){.settings = &ctx->settings,
				.arena = ctx->a,
				.batch = command_value(ctx->args, "batch"),
				.n_pairs = passed ? 0 : PAIRS_DEFAULT,
				.budget_micro_usd = BUDGET_DEFAULT_MICRO_USD};
	if (sample && !str_to_int(str_c(sample), 1, SAMPLE_MAX, &judge->n_pairs))
		context_fail(ctx, EXIT_USAGE, "--sample: expected an integer from 1 to 100000");
	if (passed && !str_to_int(str_c(passed), 1, SAMPLE_MAX, &judge->n_passed))
		context_fail(ctx, EXIT_USAGE, "--passed: expected an integer from 1 to 100000");
	if (budget && !usd_read(str_c(budget), &judge->budget_micro_usd))
		context_fail(ctx, EXIT_USAGE, "--budget: expected US dollars, such as 2.50");
}

static int exit_status_of(const struct json *summary)
{
	if (member_bool(json_get(summary, "loop"), "warns") ||
	    member_bool(json_get(summary, "last_round"), "warns") ||
	    member_bool(json_get(summary, "passed"), "warns"))
		return EXIT_NO;
	if (member_bool(summary, "is_out_of_money"))
		return EXIT_PAUSED;
	return member_int(summary, "n_missing") > 0 ? EXIT_TEMPORARY : EXIT_DONE;
}

static int run(struct context *ctx, const struct arguments *args)
{
	struct judge judge;
	struct json *summary = NULL;
	struct err err;

	read_options(ctx, &judge);
	context_profiles(ctx, NULL);
	judge.profiles = ctx->profiles;
	judge.pg = context_connect(ctx);
	ctx->activity = ACTIVITY_JUDGE;
	find_model(ctx, &judge);
	read_templates(ctx, &judge);
	draw_sample(ctx, &judge);
	check_generators(ctx, &judge);

	const enum status status = request_verdicts(&judge, &summary, &err);

	/* After a failure, the summary still covers the verdicts so far. After a configuration
	 * error it does not suggest a second run, which would fail too. */
	if (member_bool(context_keep(ctx, summary), "is_batch_known"))
		command_print(ctx, ctx->args, summary,
			      status == ST_INVALID ? summary_text : summary_text_with_advice);
	else if (status == ST_OK)
		context_fail(ctx, EXIT_DATA,
			     "--batch: no batch has this name; see `draftmill batch`");
	if (status != ST_OK)
		context_fail(ctx, status == ST_DOWN ? EXIT_TEMPORARY : EXIT_CONFIG, "%s", err.text);
	return exit_status_of(summary);
}

static const struct option options[] = {
	{"batch", "BATCH", "sample from this batch (default: the last 8 days)"},
	{"sample", "N", "number of draft pairs per comparison (default: 100)"},
	{"passed", "N", "recheck N passed outputs with a stricter critic"},
	{"budget", "DOLLARS", "maximum cost of the sample (default: 5)"},
	{"json", NULL, "print the result as JSON"},
	{.name = NULL},
};

const struct command judge_command = {
	.name = "judge",
	.usage = "[OPTION...]",
	.summary = "Measure whether the loop helps, using an independent model",
	.option = options,
	.run = run,
	.notes = "The setting judge.model selects the model. --passed without --sample skips the\n"
		 "comparisons. Verdicts are stored, so a second run requests only the missing\n"
		 "ones, and the budget covers both runs. If BATCH is an evaluation, the judge\n"
		 "compares each job's final draft with its baseline's, by default for all pairs.",
};
