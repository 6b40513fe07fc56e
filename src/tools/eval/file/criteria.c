/*
 * tools/eval/file/criteria.c - has the judge answer the criteria for each first and final draft.
 *
 * The judge sees a job as the models of its profile saw it, but nothing else of that profile. So
 * all profiles face one standard. A verdict's key is a hash of the prompt, and a draft that several
 * profiles or stages share is judged once.
 */
#include "eval.h"

#include "core/job/excerpts.h"
#include "core/loop/cap.h"
#include "core/loop/prompt.h"
#include "core/loop/unwrap.h"
#include "io/config/job_line.h"
#include "stages.h"
#include "tools/grader.h"
#include "worker/run/run.h"

#include <strings.h>
#include <sys/param.h>

enum { CRITERION_TOKENS = 150, OTHER_TOKENS = 100 }; /* of a response */

struct open_question {
	struct row_job *job;
	int which; /* FIRST_DRAFT or FINAL_DRAFT */
};

struct judging {
	struct eval *e;
	struct profile blank; /* it has no rules, templates or schema */
	struct open_question *question;
	int n_question;
};

void criteria_choose_judge(struct eval *e)
{
	const struct str name = e->ctx->settings.judge_model;

	if (!name.n)
		context_fail(
			e->ctx, EXIT_CONFIG,
			"--criterion needs a judge, which sees the jobs' data; choose one of "
			"your `models` with judge.model in the settings, or with --judge.model");
	e->judge = settings_model(&e->ctx->settings, name);
	if (!e->judge)
		context_fail(e->ctx, EXIT_CONFIG,
			     "judge.model: \"%.*s\" is not defined in `models`", STR_ARG(name));
}

void criteria_check_judge(struct eval *e)
{
	struct grader grader = {.settings = &e->ctx->settings, .model = e->judge};
	struct err err;

	if (e->judge && grader_run(&grader, 0, &err) != ST_OK)
		context_fail(e->ctx, grader.is_misconfigured ? EXIT_CONFIG : EXIT_TEMPORARY,
			     "judge.model: %s", err.text);
}

/* ---- verdicts ---- */

/* Reads the member "criteria" of a response into @a. Returns NULL unless each has its answer. */
static const struct criterion_verdict *read_verdicts(struct arena *a, const struct criteria *asked,
						     const struct json *given, struct err *err)
{
	struct criterion_verdict *verdict = arena_array(a, struct criterion_verdict, asked->n);

	for (int i = 0; i < asked->n; i++) {
		const char *name = asked->item[i].name.p;
		struct str answer, reason;

		if (!json_get_str(json_get(given, name), "answer", &answer) ||
		    !json_get_str(json_get(given, name), "reason", &reason))
			return ERR_SET(err, nullptr, "criteria.%s needs a reason and an answer",
				       name);
		verdict[i] = (struct criterion_verdict){strcasecmp(answer.p, "yes") == 0,
							arena_str(a, reason)};
		if (!verdict[i].is_met && strcasecmp(answer.p, "no") != 0)
			return ERR_SET(err, nullptr, "criteria.%s.answer must be yes or no", name);
	}
	return verdict;
}

const struct criterion_verdict *criteria_verdicts(struct eval *e, struct arena *a,
						  const struct cache_entry *entry)
{
	struct json *doc = cache_get(&e->cache, entry);
	struct err unused;
	const struct criterion_verdict *verdict =
		doc ? read_verdicts(a, &e->options->criteria, json_get(doc, "value"), &unused)
		    : nullptr;

	json_free(doc);
	return verdict;
}

/* ---- one question ---- */

/* Binds the job again, as of the day on which it ran. Sets no call if there is no such draft. */
static enum status fill_question(struct judging *j, struct open_question open,
				 const struct json *value, struct question *q, struct err *err)
{
	struct eval *e = j->e;
	struct arena *a = q->history.arena;
	const struct str message = line_file_get(&e->spool, a, open.job->message);
	struct job_line *line = arena_alloc(a, sizeof(*line));
	struct job_record record;

	if (!message.p || !stages_read(value, &record))
		return ST_OK;

	const int no = record.stage[open.which == FIRST_DRAFT ? 0 : N_STAGES - 1].draft_no;

	if (no < 0)
		return ST_OK;
	if (job_line_read(a, e->ctx->profiles, &(struct job_defaults){.today = record.day}, message,
			  line, err) != DEAD_NONE)
		return ST_INVALID;
	excerpts_restore(a, &line->job.spec, record.excerpts);
	line->job.standard_text = nullptr;

	const struct answer answer = stages_answer(a, open.job->profile, record.draft[no]);

	q->history.job = &line->job;
	q->history.profile = &j->blank;
	q->history.draft[q->history.n_draft++] = draft_of_answer(&answer);
	q->call = (struct call){.role = ROLE_CRITIC,
				.want = WANT_CRITERIA,
				.model = e->judge,
				.criteria = &e->options->criteria,
				.max_output_tokens = cap_first(&j->blank, ROLE_CRITIC, e->judge)};
	return ST_OK;
}

/* This hook and the next must not fail the context, because other calls are in flight. */
static enum status prepare(void *owner, struct question *q, struct err *err)
{
	struct judging *j = owner;
	const struct open_question open = j->question[q->no];
	struct json *doc = cache_get(&j->e->cache, open.job->record);
	const enum status status = fill_question(j, open, json_get(doc, "value"), q, err);

	json_free(doc);
	q->call.nonce = grader_nonce();
	return j->e->cache.spool.error ? err_set(err, ST_DOWN, "a verdict cannot be stored")
				       : status;
}

static bool store_verdicts(struct judging *j, struct question *q, const struct json *object,
			   struct err *err)
{
	const struct open_question open = j->question[q->no];
	const struct json *given = json_get(object, "criteria");

	if (!format_has_nonce(object, &q->call.nonce, err) ||
	    !read_verdicts(q->history.arena, q->call.criteria, given, err))
		return false;
	cache_put(&j->e->cache, open.job->verdict[open.which], json_text(q->history.arena, given));
	return true;
}

static enum question_state read_answer(void *owner, struct question *q,
				       const struct response *response)
{
	struct surroundings around;
	struct json *object = nullptr;
	enum shape shape;
	struct err err;
	bool is_valid = false;

	if (response->class != RESPONSE_complete)
		(void)err_set(&err, ST_INVALID, "%s", response_class_names[response->class]);
	else if (prompt_was_truncated(&q->history, &q->call, response))
		(void)err_set(&err, ST_INVALID,
			      "the server cut the prompt; raise its context window");
	else if (unwrap_verdict(response->text, &object, &around, &shape, &err))
		is_valid = around.after.n ? ERR_SET(&err, false, UNWRAP_TEXT_FOLLOWS)
					  : store_verdicts(owner, q, object, &err);
	json_free(object);
	q->why_unreadable =
		is_valid ? str_c(nullptr) : arena_str(q->history.arena, str_c(err.text));
	return is_valid ? QUESTION_ANSWERED : QUESTION_UNREADABLE;
}

/* ---- all questions ---- */

static struct cache_entry *find_verdict(struct eval *e, struct question *q)
{
	struct digest *key = cache_key("draftmill/eval/verdict/1");
	struct buf request = BUF(REQUEST_BYTES_MAX);
	struct prompt prompt = PROMPT;

	prompt_write(&q->history, &q->call, &prompt);
	e->judge->api->request(e->judge, &prompt, q->call.max_output_tokens, &request);
	digest_bytes(key, buf_view(&request));
	digest_bytes(key, e->judge->id);
	cache_key_add_server(key, &e->ctx->settings, e->judge);
	buf_release(&request);
	prompt_release(&prompt);
	return cache_find(&e->cache, key);
}

static void plan_question(struct judging *j, struct open_question open, const struct json *value)
{
	struct question q = {.history.arena = arena_new()};
	struct cache_entry **verdict = &open.job->verdict[open.which];
	struct err unused;

	if (!*verdict && fill_question(j, open, value, &q, &unused) == ST_OK && q.call.model)
		*verdict = find_verdict(j->e, &q);
	if (*verdict && !(*verdict)->is_claimed &&
	    !criteria_verdicts(j->e, q.history.arena, *verdict)) {
		(*verdict)->is_claimed = true;
		j->question[j->n_question++] = open;
	}
	arena_free(q.history.arena);
}

static void plan(struct judging *j)
{
	struct eval *e = j->e;
	struct eval_row **row = rows_shuffled(e);

	j->question = arena_array(e->ctx->a, struct open_question,
				  e->n_row * e->options->n_profile * N_JUDGED_DRAFTS);
	for (int64_t i = 0; i < e->n_row; i++) {
		for (int k = 0; k < e->options->n_profile; k++) {
			struct row_job *job = &row[i]->job[k];
			struct json *doc = cache_get(&e->cache, job->record);

			for (int which = 0; doc && which < N_JUDGED_DRAFTS; which++)
				plan_question(j, (struct open_question){job, which},
					      json_get(doc, "value"));
			json_free(doc);
		}
	}
}

int criteria_judge(struct eval *e)
{
	static const struct grader_hooks hooks = {.prepare = prepare, .read = read_answer};
	struct judging j = {e, .blank.max_output_tokens[ROLE_CRITIC] =
				       OTHER_TOKENS + CRITERION_TOKENS * e->options->criteria.n};
	struct grader grader = {.settings = &e->ctx->settings,
				.model = e->judge,
				.n_slots = TRIAL_JOBS_MAX,
				.hooks = &hooks,
				.owner = &j,
				.progress = &e->ctx->progress,
				.unit = "drafts judged",
				.budget_micro_usd = e->budget.micro_usd,
				.spent_micro_usd = e->budget.spent_micro_usd};
	struct err err;

	plan(&j);

	const enum status status = j.n_question ? grader_run(&grader, j.n_question, &err) : ST_OK;

	progress_clear(&e->ctx->progress);
	e->budget.spent_micro_usd = grader.spent_micro_usd;
	line_file_check(e->ctx, &e->spool);
	line_file_check(e->ctx, &e->cache.spool);
	if (status == ST_OK)
		return grader.is_out_of_money ? EXIT_PAUSED : EXIT_DONE;
	context_error(e->ctx, arena_printf(e->ctx->a, "judge.model: %s", err.text).p);
	return status == ST_DOWN ? EXIT_TEMPORARY : EXIT_CONFIG;
}
