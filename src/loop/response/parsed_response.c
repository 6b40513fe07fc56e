/*
 * loop/response/parsed_response.c - passes a response to the parser for its kind of call.
 */
#include "loop/parsed_response.h"

#include "base/text/text.h"
#include "job/given.h"
#include "job/kept.h"
#include "loop/cap.h"
#include "loop/compare.h"
#include "loop/prompt.h"
#include "loop/refine/repair.h"

static const struct draft *first_draft(const struct history *history, const struct answer *answer,
				       enum origin origin)
{
	struct draft *draft = arena_alloc(history->arena, sizeof(*draft));

	*draft = draft_of_answer(answer);
	draft->origin = origin;
	history_check_draft(history, draft);
	return draft;
}

static void read_supplied_draft(const struct history *history, struct parsed_response *out)
{
	const struct job *job = history->job;
	struct answer given;

	if (kept_has_text(job)) {
		given = kept_text(history->arena, job->kept, history->profile);
		given.calculations.are_required = history_needs_formulas(history);
		out->draft = first_draft(history, &given, ORIGIN_kept);
	} else if (job->n_draft_part) {
		given = given_draft(history->arena, job, history->profile);
		out->draft = first_draft(history, &given, ORIGIN_supplied);
	} else {
		out->draft = first_draft(history, job->standard_text, ORIGIN_standard);
	}
}

/* Tells the repeated call, and the user, which member a response in the wrong format lacks. */
static void name_missing_member(const struct history *history, const struct call *call,
				struct str text, struct parsed_response *out)
{
	if (out->defects.kinds != DEFECT(DEFECT_FORMAT).kinds)
		return;
	out->missing = answer_find_missing(history, call, text);
	out->defects.detail[DEFECT_FORMAT] = answer_explain_missing(history->arena, out->missing);
}

static void read_draft(const struct history *history, const struct call *call, struct str text,
		       struct parsed_response *out)
{
	struct answer answer;

	out->defects = answer_read(history, call, text, &answer)
			       ? history_find_defects(history, &answer)
			       : DEFECT(DEFECT_FORMAT);
	if (!out->defects.kinds)
		out->draft = first_draft(history, &answer, ORIGIN_generated);
	name_missing_member(history, call, text, out);
}

static void read_edits(const struct history *history, const struct call *call, struct str text,
		       struct parsed_response *out)
{
	struct refinement *refinement = history->refinement;
	struct refinement_result *result = arena_alloc(history->arena, sizeof(*result));

	out->defects = call->is_repair ? repair_apply(history, refinement, call, text, result)
				       : refinement_apply(history, refinement, call, text, result);
	name_missing_member(history, call, text, out);
	if (out->missing.p)
		result->rejected = out->missing;
	out->refinement = result;
	out->draft = refinement->result;
	if (!call->is_repair || !out->defects.kinds) /* a discarded repair keeps none */
		out->edit = refinement_edits(history->arena, refinement, &out->n_edit);
}

static void read_critique(const struct history *history, const struct call *call, struct str text,
			  struct parsed_response *out)
{
	struct critique *critique = arena_alloc(history->arena, sizeof(*critique));

	critique_read(history->arena, history->profile, history->job, &call->nonce, text,
		      &history->draft[call->draft_no], critique);
	critique->draft_no = call->draft_no;
	out->critique = critique;
}

/* A failed run becomes an invalid critique, with the tool's output as its reasons. */
static void read_findings(const struct history *history, const struct call *call,
			  const struct response *response, struct parsed_response *out)
{
	const struct tool *tool = tool_of(call->model);
	struct critique *findings = arena_alloc(history->arena, sizeof(*findings));

	if (response->class == RESPONSE_complete)
		tool_read_findings(history->arena, tool, response->text,
				   history->draft[call->draft_no].text, findings);
	else
		*findings = (struct critique){
			.invalid_reason = STR_OF("the command failed or could not be started"),
			.reasons = text_to_utf8(history->arena, response->text),
			.tool = tool->name,
			.score = -1};
	findings->draft_no = call->draft_no;
	out->critique = findings;
}

static void read_comparison(const struct history *history, const struct call *call, struct str text,
			    struct parsed_response *out)
{
	struct comparison *comparison = arena_alloc(history->arena, sizeof(*comparison));

	comparison->first_no = call->draft_no;
	(void)compare_read(history->arena, text, &call->nonce, comparison);
	out->comparison = comparison;
}

static void read_response(const struct history *history, const struct call *call,
			  const struct response *response, struct parsed_response *out)
{
	out->reasoning_tokens = cap_reasoning_tokens(history, call, response);
	out->was_prompt_truncated = prompt_was_truncated(history, call, response);
	if (out->was_prompt_truncated || response->class != RESPONSE_complete)
		return;
	if (call->role == ROLE_GENERATOR)
		out->referral = answer_read_referral(history, call, response->text);
	if (call->role == ROLE_REFINER || call->is_repair)
		read_edits(history, call, response->text, out);
	else if (call->role == ROLE_GENERATOR)
		read_draft(history, call, response->text, out);
	else if (call->want == WANT_COMPARISON)
		read_comparison(history, call, response->text, out);
	else
		read_critique(history, call, response->text, out);
}

struct parsed_response parsed_response_of(struct history *history, const struct call *open,
					  const struct loop_input *input)
{
	const bool ends_call = input->type == INPUT_responded || input->type == INPUT_call_failed;
	struct parsed_response parsed = {0};

	if (input->type == INPUT_started && given_has_draft(history->job))
		read_supplied_draft(history, &parsed);
	else if (ends_call && open->role == ROLE_TOOL)
		read_findings(history, open, &input->response, &parsed);
	else if (input->type == INPUT_responded)
		read_response(history, open, &input->response, &parsed);
	return parsed;
}
