/*
 * core/record/replay.c - rebuilds the input of a stored step and its parsed response; the reverse
 * of step_rows.c. Rows are validated like any input, because their spans index the draft.
 */
#include "core/record/replay.h"

#include "core/job/given.h"
#include "core/loop/refinement.h"
#include "core/record/decision.h"
#include "journal.h"
#include "objections.h"

#include <sys/param.h>

/* The step that is being replayed. */
struct replay {
	const struct history *history;
	struct arena *a;
	const struct call *open; /* NULL before the first step */
	const struct step_row *row;
	const struct step_children *children;
	struct journal *journal;
};

static int64_t or_else(int64_t n, int64_t if_null)
{
	return n == ROW_NULL ? if_null : n;
}

static bool is_inside(struct span span, struct str text)
{
	return span.at >= 0 && span.n >= 0 && span.n <= (int64_t)text.n - span.at;
}

/* ---- the draft ---- */

static void restore_result(struct arena *a, const struct journal_draft *stored,
			   struct check_result *out)
{
	const struct journal_check *found =
		str_row(out->check->name, stored->check, stored->n_check);
	struct check *check = arena_alloc(a, sizeof(*check));

	if (!found) {
		out->status = CHECK_SKIPPED;
		out->detail = STR_OF("the draft was checked by a version without this check");
		return;
	}
	*check = *out->check;
	if (found->result.status == CHECK_FAILED) {
		check->severity = found->severity;
		check->hard = found->hard;
	}
	*out = found->result;
	out->check = check;
}

static void restore_findings(const struct replay *r, struct draft *draft)
{
	const struct journal_draft *stored = &r->journal->draft;
	struct check_result *result = history_new_results(r->history, &draft->n_result);

	for (int i = 0; i < draft->n_result; i++)
		restore_result(r->a, stored, &result[i]);
	draft->result = result;
	draft->figures = (struct draft_figures){stored->figure, .n = stored->n_figure};
	for (int i = 0; i < stored->n_figure; i++)
		draft->figures.n_derived = MAX(draft->figures.n_derived, (int)stored->figure[i].no);
	draft->lost = stored->lost;
	draft->n_lost = stored->n_lost;
	draft_summarize(draft);
}

/* Returns NULL if the row is damaged. */
static const struct draft *restore_draft(const struct replay *r, const struct draft_row *row)
{
	const struct answer text =
		decision_stored_text(r->a, arena_str(r->a, row->body), row->fields);
	const struct journal_draft *stored = &r->journal->draft;
	const struct profile *profile = r->history->profile;
	const int origin = str_among(row->origin, origin_names);
	struct draft *draft = arena_alloc(r->a, sizeof(*draft));

	if (!row->body.p || origin < 0 ||
	    (profile->schema ? !fields_root(text.field, text.n_field)
			     : text.n_field != profile->n_field))
		return nullptr;
	for (int i = 0; i < text.n_field; i++)
		if (!is_inside((struct span){text.field[i].at, text.field[i].n}, text.text))
			return nullptr;
	*draft = draft_of_answer(&text);
	draft->calculations = r->journal->step.parsed.calculations;
	draft->calculations.proofs = calculations_of_draft(r->a, row->checks, row->figures).proofs;
	draft->origin = (enum origin)origin;
	draft->confidence_permille = or_else(row->confidence_permille, -1);
	if (stored->bytes == (int64_t)text.text.n &&
	    str_eq(stored->sha, journal_sha(r->a, answer_body(&text))))
		restore_findings(r, draft);
	else /* 0.1.0 kept no results here if it had accepted the edits in an earlier step */
		history_check_draft(r->history, draft);
	return draft;
}

/* Why a step that asked for a text did not get all of it. */
static struct defects restore_defects(const struct replay *r)
{
	const struct str rejected = r->row->rejected;
	struct defects defects = DEFECT(DEFECT_FORMAT);

	if (str_is(rejected, "formula"))
		defects = DEFECT(DEFECT_FORMULA);
	else if (r->journal->defect.p || str_starts(rejected, "check:"))
		defects = DEFECT(DEFECT_CHECK);
	else if (str_is(rejected, "unchanged") || str_is(rejected, "quote"))
		defects = DEFECT(DEFECT_UNCHANGED);
	else if (str_is(rejected, "shortened"))
		defects = DEFECT(DEFECT_SHORTENED);
	else if (str_is(rejected, "no_closer"))
		defects = DEFECT(DEFECT_NO_CLOSER);
	else if (str_is(rejected, CUT_STRING))
		defects.kinds |= DEFECT(DEFECT_CUT).kinds;
	if (r->journal->is_incomplete)
		defects.kinds |= DEFECT(DEFECT_UNCHANGED).kinds;
	defects.detail[DEFECT_CHECK] = defects.detail[DEFECT_FORMULA] = r->journal->defect;
	defects.detail[DEFECT_FORMAT] = arena_str(r->a, r->row->rejected_reason);
	if (!r->row->rejected_reason.p) /* 0.4.0 stored at most the code */
		defects.detail[DEFECT_FORMAT] = rejection_of_code(r->a, rejected).reason;
	return defects;
}

/* Returns NULL if the objections are damaged or missing. */
static const struct refinement_result *restore_refinement(const struct replay *r)
{
	struct refinement_result *result = arena_alloc(r->a, sizeof(*result));

	*result = (struct refinement_result){.n_spans = (int)or_else(r->row->n_spans, 0),
					     .n_edits = (int)or_else(r->row->n_edits, 0),
					     .rejected = arena_str(r->a, r->row->rejected)};
	if (!objections_restore(r->history, r->history->refinement->draft, r->row->objections,
				result) ||
	    result->n_objection != or_else(r->row->n_disputes, 0) + or_else(r->row->n_questions, 0))
		return nullptr;
	return result;
}

/* ---- the critique ---- */

static bool restore_issue(struct arena *a, const struct issue_row *row, struct str draft,
			  struct issue *out)
{
	*out = (struct issue){.category = arena_str(a, row->category),
			      .snippet = arena_str(a, row->snippet),
			      .suggestion = arena_str(a, row->suggestion),
			      .severity = row->severity,
			      .at = or_else(row->at, -1),
			      .n = or_else(row->length, 0),
			      .source = arena_str(a, row->source),
			      .invalid_citation = arena_str(a, row->invalid_citation)};
	if (row->is_ambiguous) /* its matches are not stored */
		anchor_issues(a, draft, out, 1);
	return row->severity >= ISSUE_SEVERITY_MIN && row->severity <= ISSUE_SEVERITY_MAX &&
	       (out->at == -1 || is_inside((struct span){out->at, out->n}, draft));
}

/* Returns false if a row is damaged or missing. */
static bool restore_issues(const struct replay *r, const struct draft *draft, struct critique *out)
{
	const struct step_children *all = r->children;
	struct issue *issue = arena_array(r->a, struct issue, all->n_issue);

	for (const struct issue_row *row = all->issue; row < all->issue + all->n_issue; row++)
		if (row->step_no == r->row->step_no &&
		    !restore_issue(r->a, row, draft->text, &issue[out->n_issue++]))
			return false;
	out->issue = issue;
	accounts_mark_issues(draft, out, issue);
	return true;
}

/* Returns NULL if a row is damaged or missing. */
static const struct critique *restore_critique(const struct replay *r,
					       const struct critique_row *row)
{
	const bool is_tool = r->open->role == ROLE_TOOL;
	const struct draft *draft = &r->history->draft[r->open->draft_no];
	const int shape = str_among(row->shape, shape_names);
	struct critique *out = arena_alloc(r->a, sizeof(*out));

	*out = (struct critique){.valid = row->valid,
				 .invalid_reason = arena_str(r->a, row->invalid_reason),
				 .tool = is_tool ? tool_of(r->open->model)->name : str_c(nullptr),
				 .draft_no = draft->no,
				 .pass = str_is(row->verdict, "pass"),
				 .score = or_else(row->score, -1),
				 .reasons = arena_str(r->a, row->reasons),
				 .shape = shape < 0 ? N_SHAPES : (enum shape)shape,
				 .is_rulings_only = row->is_rulings_only,
				 .is_list_full = row->is_list_full,
				 .n_cut = (int)row->n_cut,
				 .n_unlisted = (int)row->n_unlisted};
	if (row->valid && !is_tool &&
	    (!accounts_restore(r->a, draft, row->figures, out) ||
	     !rulings_restore(r->history, draft, row->rulings, out)))
		return nullptr;
	return restore_issues(r, draft, out) && out->n_issue == row->n_issue ? out : nullptr;
}

static const struct comparison *restore_comparison(const struct replay *r)
{
	const int better = str_among(r->row->better, better_names);
	struct comparison *out = arena_alloc(r->a, sizeof(*out));

	out->first_no = r->open->draft_no;
	out->better = better < 0 ? BETTER_invalid : (enum better)better;
	*(out->better == BETTER_invalid ? &out->invalid_reason : &out->reasons) =
		arena_str(r->a, r->row->better_reasons);
	return out;
}

/* ---- the step ---- */

/* Completes the journal's parsed response with the step's rows. Returns false if one of them is
 * damaged or missing. */
static bool restore_parsed_response(const struct replay *r, const struct loop_input *input,
				    struct parsed_response *out)
{
	const struct step_children *all = r->children;

	for (int i = 0; i < all->n_draft; i++)
		if (all->draft[i].step_no == r->row->step_no)
			out->draft = restore_draft(r, &all->draft[i]);
	if ((out->draft != nullptr) != (r->row->draft_sha.p != nullptr))
		return false;
	if (input->type == INPUT_started)
		return (out->draft != nullptr) == given_has_draft(r->history->job);
	if (input->type != INPUT_responded || input->response.class != RESPONSE_complete ||
	    out->was_prompt_truncated || out->is_prompt_suspect)
		return true;
	if (r->open->role == ROLE_GENERATOR || r->open->role == ROLE_REFINER) {
		const bool has_disputes = r->open->want == WANT_EDITS && !r->open->is_repair &&
					  r->row->n_disputes > 0;

		if ((!out->draft && !has_disputes) || r->row->rejected.p)
			out->defects = restore_defects(r);
		if (r->open->role == ROLE_GENERATOR && !r->open->is_repair)
			return true;
		out->refinement = restore_refinement(r);
		return out->refinement != nullptr;
	}
	if (r->open->role == ROLE_READER) {
		if (r->row->rejected.p)
			out->defects = restore_defects(r);
		return true;
	}
	if (r->open->want == WANT_COMPARISON) {
		out->comparison = restore_comparison(r);
		return true;
	}
	for (int i = 0; i < all->n_critique; i++)
		if (all->critique[i].step_no == r->row->step_no)
			out->critique = restore_critique(r, &all->critique[i]);
	return out->critique != nullptr;
}

/* The response has no text, because the parsed response stands for it. */
static struct response response_of(struct arena *a, const struct step_row *row)
{
	const int64_t in = or_else(row->input_tokens, -1);

	return (struct response){.class = response_class_read(row->class),
				 .model = arena_str(a, row->model),
				 .usage = {.in = in,
					   .cached = MAX(MIN(row->cached_tokens, in), 0),
					   .out = or_else(row->output_tokens, -1)}};
}

static enum status diverged(const struct step_row *row, const char *why, struct err *err)
{
	return err_set(err, ST_DIVERGED, "step %d: %s", (int)row->step_no, why);
}

enum status replay_step(struct loop *loop, const struct step_row *row,
			const struct step_children *children, const struct model *models,
			struct loop_output *out, struct err *err)
{
	const struct history *history = loop_history(loop);
	struct journal journal;
	const struct replay r = {history, history->arena, loop_open(loop), row, children, &journal};
	const struct loop_input input = {.type = input_read(row->input),
					 .at_ms = row->at_ms,
					 .active_ms = row->active_ms,
					 .call_no = (int)or_else(row->call_no, -1),
					 .response = response_of(r.a, row),
					 .n_maybe_billed = (int)row->n_maybe_billed,
					 .n_lost = (int)or_else(row->lost, 0),
					 .stop = stop_reason_read(row->stop),
					 .models = models,
					 .stored = &journal.step};

	if (input.type == N_INPUT_TYPES ||
	    (input.call_no >= 0 && input.response.class == N_RESPONSE_CLASSES))
		return diverged(row, "unknown input or response class", err);
	if (!loop_accepts(loop, &input))
		return diverged(row, "it matches no open call", err);
	if (!journal_read(r.a, row->journal, &journal))
		return diverged(row, "its journal cannot be read", err);
	if (!restore_parsed_response(&r, &input, &journal.step.parsed))
		return diverged(row, "its draft or critique is damaged or missing", err);
	journal.step.cost_micro_usd = row->cost_micro_usd;
	if (loop_step(loop, &input, out) != ST_OK || !str_eq(out->action, row->action))
		return err_set(err, ST_DIVERGED, "step %d: stored \"%.*s\", replayed \"%.*s\"",
			       (int)row->step_no, STR_ARG(row->action), STR_ARG(out->action));
	if ((out->draft != nullptr) != (row->draft_sha.p != nullptr) ||
	    (out->choice ? out->choice->draft_no : ROW_NULL) != row->chosen_draft_no)
		return diverged(row, "the loop now continues with another draft", err);
	return ST_OK;
}
