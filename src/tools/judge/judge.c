/*
 * tools/judge/judge.c - draws a sample, and has the grader request its verdicts.
 *
 * The model sees the job and the drafts, but no scores, critiques or check results. Each request is
 * recorded at its worst-case cost before it is sent, so a crash cannot exceed the budget and a
 * second run resumes where the first stopped. The rules are in sql/routines/reports/judge.sql.
 *
 * A stored verdict is reused only if it answers today's prompt, and if it is from the model that
 * judge.model names, where that is set. Only one judge can run at a time.
 */
#include "tools/judge/judge.h"

#include "base/core/digest.h"
#include "core/job/anchor.h"
#include "core/record/row.h"
#include "io/config/profile_file.h"
#include "tools/grader.h"
#include "tools/judge/choice.h"
#include "tools/judge/drafts.h"

struct judge {
	const struct judge_options *options;
	struct pg *pg;
	struct profiles *profiles;
	const struct settings *settings;
	const struct model *model;
	const char *named_id; /* of the model that judge.model names, or NULL */
	struct judge_prompts prompts;
	const char *compare_sha, *strict_sha; /* of those prompts, as bytea literals */
	const char *sample;		      /* judge_sample rows, as an array literal */
	const struct pg_rows *missing;	      /* the result of judge_missing */
};

/* The parameters of the fragment with_sample. */
#define SAMPLE_PARAMS(j) (j)->sample, (j)->compare_sha, (j)->strict_sha, (j)->named_id

/* The columns of judge_missing. */
enum { MISSING_JOB_NO, MISSING_FIRST_NO, MISSING_SECOND_NO, MISSING_SPENT };

/* ---- choosing the judge ---- */

static void choose_model(struct context *ctx, struct judge *judge)
{
	const struct judged_jobs jobs = {
		.writers = context_rows(ctx, SQL(judge_generators), SAMPLE_PARAMS(judge)),
		.providers = context_rows(ctx, SQL(judge_providers), SAMPLE_PARAMS(judge))};

	judge->model = judge_choose(ctx, judge->model, jobs);
}

/* The judge's provider is often one that no profile uses, so the error says why it is needed. */
static void explain_provider_error(const struct judge *judge, struct err *err)
{
	const struct err cause = *err;

	(void)err_set(
		err, ST_INVALID,
		"%s. This is the provider of the judge (%.*s). To use another model, pass "
		"--judge.model NAME; its family must differ from that of the models that wrote the "
		"drafts",
		cause.text, STR_ARG(judge->model->name));
}

/* ---- one question; these hooks must not fail the context, as other calls are in flight ---- */

static enum status prepare(void *owner, struct question *q, struct err *err)
{
	const struct judge *judge = owner;
	const char *param[] = {pg_text(judge->missing, q->no, MISSING_JOB_NO).p,
			       pg_text(judge->missing, q->no, MISSING_FIRST_NO).p,
			       pg_text(judge->missing, q->no, MISSING_SECOND_NO).p};
	struct pg_rows *rows = nullptr;
	enum status status = pg_query(judge->pg, SQL(judge_drafts), param, 3, &rows, err);

	if (status == ST_OK && pg_n(rows) > 0) /* otherwise it was just erased */
		status = drafts_load(rows, judge->profiles, &judge->prompts, &q->history, err);
	if (status != ST_OK)
		err_at(err, "job %s: ", param[0]);
	pg_rows_free(rows);
	return status;
}

/* Records the request, unless it would exceed the daily cap. */
static enum status begin(void *owner, struct question *q, bool *fits, struct err *err)
{
	const struct judge *judge = owner;
	struct arena *a = q->history.arena;
	const char *daily_cap = arena_int(a, judge->settings->daily_cap_micro_usd).p;
	const char *param[] = {pg_text(judge->missing, q->no, MISSING_JOB_NO).p,
			       pg_text(judge->missing, q->no, MISSING_FIRST_NO).p,
			       pg_text(judge->missing, q->no, MISSING_SECOND_NO).p,
			       arena_str(a, judge->model->id).p,
			       arena_int(a, q->worst_micro_usd).p,
			       daily_cap,
			       q->history.n_draft > 1 ? judge->compare_sha : judge->strict_sha};
	struct pg_rows *rows;
	enum status status = pg_query(judge->pg, SQL(judge_begin), param, 7, &rows, err);
	if (status != ST_OK)
		return status;
	q->ticket = pg_int(rows, 0, 0);
	pg_rows_free(rows);
	*fits = q->ticket != ROW_NULL;
	if (!*fits)
		return ST_OK;
	status = pg_query(judge->pg, SQL(judge_confirm),
			  QUERY_PARAMS(arena_int(a, q->ticket).p, daily_cap), &rows, err);
	if (status != ST_OK)
		return status;
	*fits = pg_bool(rows, 0, 0);
	pg_rows_free(rows);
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
	const struct judge *judge = owner;
	struct arena *a = q->history.arena;
	const char *param[] = {arena_int(a, q->ticket).p, verdict_of(q),
			       arena_int(a, q->cost_micro_usd).p};

	return pg_query(judge->pg, SQL(judge_end), param, 3, nullptr, err);
}

/* ---- the sample ---- */

static void die_of_error(void *ctx, const struct err *error)
{
	context_fail(ctx, EXIT_CONFIG, "%s", error->text);
}

static const char *hash_templates(struct arena *a, const struct str template[N_LANGUAGES])
{
	uint8_t each[N_LANGUAGES][SHA_BYTES], all[SHA_BYTES];

	for (enum language l = 0; l < N_LANGUAGES; l++)
		sha256(template[l], each[l]);
	sha256((struct str){(const char *)each, sizeof(each)}, all);
	return arena_printf(a, "\\x%s", arena_hex(a, all, SHA_BYTES).p).p;
}

static void read_templates(struct context *ctx, struct judge *judge)
{
	struct diagnostics errors = {.report = die_of_error, .owner = ctx};

	for (enum language l = 0; l < N_LANGUAGES; l++) {
		judge->prompts.compare[l] =
			template_read(ctx->a, judge->settings, l, "compare", &errors);
		judge->prompts.strict[l] =
			template_read(ctx->a, judge->settings, l, "critic-strict", &errors);
	}
	judge->compare_sha = hash_templates(ctx->a, judge->prompts.compare);
	judge->strict_sha = hash_templates(ctx->a, judge->prompts.strict);
}

/* Draws the sample and takes the single-judge advisory lock, which is held until disconnect. */
static void draw_sample(struct context *ctx, struct judge *judge)
{
	const char *n_pairs = judge->options->n_pairs == JUDGE_PAIRS_DEFAULT
				      ? nullptr
				      : arena_int(ctx->a, judge->options->n_pairs).p;
	const struct pg_rows *rows =
		context_rows(ctx, SQL(judge_draw), judge->options->batch, n_pairs,
			     arena_int(ctx->a, judge->options->n_passed).p);

	judge->sample = pg_n(rows) ? pg_text(rows, 0, 0).p : nullptr;
	if (!judge->sample)
		context_fail(ctx, EXIT_TEMPORARY,
			     "another judge is running; wait for it to finish");
	judge->missing = context_rows(ctx, SQL(judge_missing), SAMPLE_PARAMS(judge));
}

static enum status request_verdicts(struct judge *judge, struct json **summary, struct err *err)
{
	static const struct grader_hooks hooks = {.prepare = prepare, .begin = begin, .end = end};
	struct grader grader = {.settings = judge->settings,
				.model = judge->model,
				.hooks = &hooks,
				.owner = judge,
				.budget_micro_usd = judge->options->budget_micro_usd};
	enum status status = ST_OK;
	struct err later;

	if (pg_n(judge->missing) > 0) {
		grader.spent_micro_usd = pg_int(judge->missing, 0, MISSING_SPENT);
		status = grader_run(&grader, pg_n(judge->missing), err);
	}
	if (grader.is_misconfigured)
		explain_provider_error(judge, err);
	const char *param[] = {SAMPLE_PARAMS(judge), grader.is_out_of_money ? "true" : "false",
			       judge->options->batch};
	const enum status summed = query_json(judge->pg, SQL(judge_summary), param, 6, summary,
					      status == ST_OK ? err : &later);
	return status == ST_OK ? summed : status;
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

struct judge_result judge_run(struct context *ctx, const struct judge_options *options)
{
	struct judge judge = {.options = options, .settings = &ctx->settings};
	struct json *summary = nullptr;
	struct err err;

	context_profiles(ctx, nullptr);
	judge.profiles = ctx->profiles;
	judge.pg = context_connect(ctx);
	ctx->activity = ACTIVITY_JUDGE;
	judge.model = judge_named_model(ctx);
	judge.named_id = judge.model ? arena_str(ctx->a, judge.model->id).p : nullptr;
	read_templates(ctx, &judge);
	draw_sample(ctx, &judge);
	if (pg_n(judge.missing) > 0)
		choose_model(ctx, &judge);

	const enum status status = request_verdicts(&judge, &summary, &err);
	const bool is_known = member_bool(context_keep(ctx, summary), "is_batch_known");

	if (status != ST_OK)
		return (struct judge_result){.summary = is_known ? summary : nullptr,
					     .error = arena_str(ctx->a, str_c(err.text)).p,
					     .exit_status = status == ST_DOWN ? EXIT_TEMPORARY
									      : EXIT_CONFIG};
	if (!is_known)
		context_fail(ctx, EXIT_DATA,
			     "--batch: no batch has this name; see `draftmill batch`");
	return (struct judge_result){.summary = summary, .exit_status = exit_status_of(summary)};
}
