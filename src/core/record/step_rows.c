/*
 * core/record/step_rows.c - converts a step to audit trail rows.
 *
 * A step's row has digests of the draft, critique and issues that the step produced, which puts
 * them into the hash chain.
 */
#include "core/record/step_rows.h"

#include "base/json/json.h"
#include "core/job/cost.h"
#include "core/job/excerpts.h"
#include "core/job/stakes.h"
#include "core/loop/loop.h"
#include "core/loop/one_shot.h"
#include "journal.h"
#include "objections.h"

#include <sys/param.h>

/* ---- drafts, critiques and issues ---- */

enum {
	ESCAPE_BYTES = 6,	  /* JSON may write one byte as \u00xx */
	RESULT_FRAME_BYTES = 300, /* a check's result without its detail */
	RESULT_BYTES_MAX = ESCAPE_BYTES * CHECK_DETAIL_BYTES_MAX + RESULT_FRAME_BYTES,
	CHECKS_JSON_BYTES_MAX = 4 << 20,
};
static_assert(2 * CHECKS_MAX * RESULT_BYTES_MAX + 2 * ESCAPE_BYTES * CALCULATIONS_BYTES_MAX <
		      CHECKS_JSON_BYTES_MAX,
	      "the checks of a profile and of a job must fit");

static struct str checks_json(struct arena *a, const struct draft *draft)
{
	struct buf text = BUF(CHECKS_JSON_BYTES_MAX);
	struct json_out o = {.buf = &text};
	bool has_calculations = false;

	json_open(&o, nullptr, '[');
	for (int i = 0; i < draft->n_result; i++) {
		const struct check_result *result = &draft->result[i];

		json_open(&o, nullptr, '{');
		check_put(result, true, &o);
		if (result->status == CHECK_FAILED) {
			json_put_int(&o, "at", result->at);
			json_put_int(&o, "n", result->n);
		}
		if (result->check->type->takes_formulas && !has_calculations) {
			calculations_put(&o, &draft->calculations);
			has_calculations = true;
		}
		json_close(&o, '}');
	}
	json_close(&o, ']');
	if (text.full)
		BUG("%d check results over %d bytes", draft->n_result, CHECKS_JSON_BYTES_MAX);
	return arena_take(a, &text);
}

static int64_t or_null(int64_t n)
{
	return n < 0 ? ROW_NULL : n;
}

/* Each edit counts from its first to its last difference, on the longer side. */
static int64_t changed_bytes(const struct history *history, const struct draft *draft)
{
	size_t n = 0;

	for (int i = 0; i < draft->n_change; i++) {
		const struct str old =
			span_text(history->draft[draft->from].text, draft->change[i].before);
		const struct str new = span_text(draft->text, draft->change[i].after);
		const size_t head = str_common_head(old, new);
		const size_t tail =
			str_common_tail(str_sub(old, head, old.n), str_sub(new, head, new.n));

		n += MAX(old.n, new.n) - head - tail;
	}
	return (int64_t)n;
}

static const struct draft_row *make_draft_row(const struct history *history, int64_t job_no,
					      const struct loop_output *out)
{
	const struct draft *draft = out->draft;
	struct draft_row *row = arena_alloc(history->arena, sizeof(*row));

	*row = (struct draft_row){
		.job_no = job_no,
		.draft_no = draft->no,
		.step_no = out->step_no,
		.from_draft_no = or_null(draft->from),
		.origin = str_c(origin_names[draft->origin]),
		.body = draft_body(draft),
		.n_bytes = (int64_t)draft_body(draft).n,
		.n_changed = changed_bytes(history, draft),
		.fields = answer_spans_json(history->arena, draft->field, draft->n_field),
		.checks = checks_json(history->arena, draft),
		.figures = figures_json(history->arena, &draft->figures, draft->text,
					draft_root(draft)),
		.n_hard_failed = draft->n_hard_failed,
		.n_failed = draft->n_failed,
		.confidence_permille = or_null(draft->confidence_permille)};
	row_seal(&draft_table, row, history->job->salt, row->seal);
	return row;
}

static const struct critique_row *make_critique_row(const struct history *history, int64_t job_no,
						    const struct loop_output *out)
{
	const struct critique *critique = out->critique;
	struct critique_row *row = arena_alloc(history->arena, sizeof(*row));

	*row = (struct critique_row){
		.job_no = job_no,
		.step_no = out->step_no,
		.draft_no = critique->draft_no,
		.valid = critique->valid,
		.invalid_reason = critique->invalid_reason,
		.score = or_null(critique->score),
		.reasons = critique->reasons,
		.figures = accounts_json(history->arena, critique->account, critique->n_account),
		.n_issue = critique->n_issue,
		.shape = str_c(critique->valid ? shape_names[critique->shape] : nullptr),
		.n_cut = critique->n_cut,
		.n_unlisted = critique->n_unlisted,
		.is_list_full = critique->is_list_full,
		.is_rulings_only = critique->is_rulings_only,
		.n_rulings = critique->n_ruling ? critique->n_ruling : ROW_NULL,
		.n_cleared = critique->n_ruling ? critique->n_cleared : ROW_NULL,
		.rulings = rulings_json(history, critique)};
	if (critique->valid && !critique->tool.p)
		row->verdict = str_c(critique->pass ? "pass" : "fail");
	row_seal(&critique_table, row, history->job->salt, row->seal);
	return row;
}

static const struct issue_row *make_issue_rows(const struct history *history, int64_t job_no,
					       const struct loop_output *out)
{
	const struct critique *critique = out->critique;
	struct issue_row *row = arena_array(history->arena, struct issue_row, critique->n_issue);

	for (int n = 0; n < critique->n_issue; n++) {
		const struct issue *issue = &critique->issue[n];

		row[n] = (struct issue_row){.job_no = job_no,
					    .step_no = out->step_no,
					    .n = n,
					    .category = issue->category,
					    .severity = issue->severity,
					    .at = or_null(issue->at),
					    .length = issue->at < 0 ? ROW_NULL : issue->n,
					    .snippet = issue->snippet,
					    .suggestion = issue->suggestion,
					    .source = issue->source,
					    .invalid_citation = issue->invalid_citation,
					    .is_ambiguous = issue->is_ambiguous};
		row_seal(&issue_table, &row[n], history->job->salt, row[n].seal);
	}
	return row;
}

/* Builds the step's child rows, and their digests in its own row. */
static struct step_rows make_rows(const struct history *history, int64_t job_no,
				  const struct loop_output *out)
{
	struct step_rows rows = {0};
	struct fold drafts = {0}, critiques = {0}, issues = {0};

	if (out->draft) {
		rows.draft = make_draft_row(history, job_no, out);
		fold_add(&drafts, &draft_table, rows.draft);
	}
	if (out->critique) {
		rows.critique = make_critique_row(history, job_no, out);
		fold_add(&critiques, &critique_table, rows.critique);
		rows.issue = make_issue_rows(history, job_no, out);
		rows.n_issue = out->critique->n_issue;
	}
	for (int i = 0; i < rows.n_issue; i++)
		fold_add(&issues, &issue_table, &rows.issue[i]);
	rows.step.draft_sha = arena_str(history->arena, fold_view(&drafts));
	rows.step.critique_sha = arena_str(history->arena, fold_view(&critiques));
	rows.step.issue_sha = arena_str(history->arena, fold_view(&issues));
	return rows;
}

/* ---- rows ---- */

static struct str better_of(const struct loop_output *out)
{
	return str_c(out->comparison ? better_names[out->comparison->better] : nullptr);
}

static int64_t chosen_draft_no(const struct loop_output *out)
{
	return out->choice ? out->choice->draft_no : ROW_NULL;
}

static void fill_input(const struct loop_input *input, struct step_row *row)
{
	row->input = str_c(input_names[input->type]);
	row->at_ms = input->at_ms;
	row->active_ms = input->active_ms;
	row->stop = input->type == INPUT_stopped ? str_c(stop_reason_names[input->stop])
						 : str_c(nullptr);
	row->lost = ROW_NULL;
	if (input->type == INPUT_resumed || input->type == INPUT_stopped)
		row->lost = input->n_lost;
}

static int64_t saved_micro_usd(const struct history *history, const struct loop_input *input,
			       const struct loop_output *out)
{
	if (input->type != INPUT_responded)
		return ROW_NULL;
	const int64_t saved =
		cost_saved_micro_usd(history->profile, out->model, &input->response, input->at_ms);
	return saved > 0 ? saved : ROW_NULL;
}

static void fill_response(const struct loop_input *input, const struct loop_output *out,
			  struct step_row *row)
{
	const bool about_call = input->type == INPUT_responded || input->type == INPUT_call_failed;
	const bool has_http = about_call && (input->http.status > 0 || input->http.body.p);

	row->call_no = about_call ? input->call_no : ROW_NULL;
	row->n_maybe_billed = about_call ? input->n_maybe_billed : 0;
	row->latency_ms = about_call ? input->latency_ms : ROW_NULL;
	row->http_status = about_call && input->http.status > 0 ? input->http.status : ROW_NULL;
	row->input_tokens = row->cached_tokens = row->output_tokens = ROW_NULL;
	if (about_call) {
		row->role = str_c(role_names[out->role]);
		row->requested_model = out->model->id;
		row->class = str_c(response_class_names[input->response.class]);
	}
	if (has_http) {
		row->headers = input->http.headers;
		row->whole = input->http.whole;
		row->response = input->http.body;
		row->model = input->response.model;
		row->request_id = input->response.request_id;
		row->provider_batch = input->response.provider_batch;
		row->finish_reason = input->response.finish_reason;
		row->input_tokens = or_null(input->response.usage.in);
		row->cached_tokens = or_null(input->response.usage.cached);
		row->output_tokens = or_null(input->response.usage.out);
	}
	row->cost_micro_usd = out->cost_micro_usd;
	row->n_spans = out->refinement ? out->refinement->n_spans : ROW_NULL;
	row->n_edits = out->refinement ? out->refinement->n_edits : ROW_NULL;
	if (out->parsed) {
		row->rejected = out->parsed->rejection.code;
		row->rejected_reason = out->parsed->rejection.reason;
	}
	row->better = better_of(out);
	if (out->comparison)
		row->better_reasons = out->comparison->invalid_reason.p
					      ? out->comparison->invalid_reason
					      : out->comparison->reasons;
	row->chosen_draft_no = chosen_draft_no(out);
	row->chosen_by = out->choice ? out->choice->reason : str_c(nullptr);
}

static void fill_objections(const struct history *history, const struct refinement_result *result,
			    struct step_row *row)
{
	row->n_disputes = row->n_questions = ROW_NULL;
	if (!result || result->n_objection == 0)
		return;
	row->n_disputes = 0;
	for (int i = 0; i < result->n_objection; i++)
		row->n_disputes += result->objection[i].kind == OBJECTION_dispute;
	row->n_questions = result->n_objection - row->n_disputes;
	row->objections = objections_json(history, result);
}

/* Returns NULL unless the job ends with a draft that needs no review. */
static const struct output *make_output(const struct history *history, const struct finish *finish,
					const struct step_row *last)
{
	const enum outcome outcome = stop_reason_outcome(finish->reason);

	if (outcome != OUTCOME_passed && outcome != OUTCOME_direct)
		return nullptr;
	const struct output_source source = {
		.job_no = last->job_no,
		.draft = answer_of_draft(&history->draft[finish->draft_no]),
		.previous = last->hash};

	return output_new(history->arena, history->profile, history->job, &source);
}

/* Names the rule by which a field of the draft escalated the job, if one did. */
static struct stakes_cause escalating_rule(const struct history *history,
					   const struct finish *finish)
{
	if (finish->reason != STOP_high_stakes)
		return (struct stakes_cause){0};

	const struct answer draft = answer_of_draft(&history->draft[finish->draft_no]);
	const struct stakes_rule *rule = stakes_raised_by(history->job, history->profile, &draft);

	return rule ? rule->cause : (struct stakes_cause){0};
}

static const struct outcome_row *make_outcome_row(const struct history *history,
						  const struct loop_output *out,
						  const struct step_rows *rows)
{
	struct outcome_row *row = arena_alloc(history->arena, sizeof(*row));
	const struct step_row *last = &rows->step;
	const int no = out->finish.draft_no;
	const bool has_draft = no >= 0 && no < history->n_draft;
	const struct stakes_cause rule = escalating_rule(history, &out->finish);

	*row = (struct outcome_row){
		.job_no = last->job_no,
		.outcome = str_c(outcome_names[stop_reason_outcome(out->finish.reason)]),
		.stop_reason = str_c(stop_reason_names[out->finish.reason]),
		.cap = out->finish.cap,
		.stakes_rule = stakes_cause_text(history->arena, rule),
		.stakes_cause = stakes_cause_json(history->arena, rule),
		.self_critiqued = history->is_self_critiqued,
		.one_shot_passes = one_shot_passes(history),
		.one_shot_micro_usd = history->cost_micro_usd - history->one_shot.extra_micro_usd,
		.draft_no = or_null(no),
		.open_objections = has_draft ? open_objections_json(history, no) : str_c(nullptr),
		.excerpts = excerpts_json(history->arena, &history->job->spec),
		.score = has_draft ? or_null(history->draft[no].score) : ROW_NULL,
		.n_iterations = history->n_iterations,
		.n_calls = history->n_calls,
		.input_tokens = history->input_tokens,
		.cached_tokens = history->cached_tokens,
		.output_tokens = history->output_tokens,
		.cost_micro_usd = history->cost_micro_usd,
		.active_ms = history->active_ms,
		.worker_id = last->worker_id,
		.at_ms = last->at_ms};
	row_digest(&outcome_table, row, rows->output ? rows->output->row.hash : last->hash,
		   row->head);
	return row;
}

struct chain chain_from(const uint8_t hash[SHA_BYTES])
{
	struct chain chain = {0};

	memcpy(chain.hash, hash, SHA_BYTES);
	return chain;
}

void step_rows(const struct history *history, const struct loop_input *input,
	       const struct loop_output *out, int64_t job_no, int64_t worker_id, bool intent,
	       const struct chain *chain, struct step_rows *rows)
{
	struct step_row *row = &rows->step;

	*rows = make_rows(history, job_no, out);
	row->job_no = job_no;
	row->step_no = out->step_no;
	memcpy(row->profile_sha, history->profile->sha, SHA_BYTES);
	row->worker_id = worker_id;
	row->intents = intent;
	row->action = out->action;
	fill_input(input, row);
	fill_response(input, out, row);
	fill_objections(history, out->refinement, row);
	row->saved_micro_usd = saved_micro_usd(history, input, out);
	row->next_role = str_c(out->call ? role_names[out->call->role] : nullptr);
	row->next_call_no = out->call ? out->call->no : ROW_NULL;
	if (input->models) {
		struct shared_row *set = arena_alloc(history->arena, sizeof(*set));

		set->body = input->models_json;
		sha256(set->body, set->sha);
		rows->model_set = set;
		row->model_set = (struct str){(const char *)set->sha, SHA_BYTES};
	}
	if (input->models && out->call && out->call->role != ROLE_TOOL)
		row->requested_model = out->call->model->id;
	if (out->call)
		row->journal = journal_write(history->arena, out);
	if (out->finished)
		row->referral = history_referral(history);
	row->attempt_sha = arena_str(history->arena, fold_view(&chain->attempts));
	row->request_sha = arena_str(history->arena, fold_view(&chain->requests));
	row_seal(&step_table, row, history->job->salt, row->seal);
	row_digest(&step_table, row, chain->hash, row->hash);
	if (!out->finished)
		return;
	rows->output = make_output(history, &out->finish, row);
	rows->outcome = make_outcome_row(history, out, rows);
}
