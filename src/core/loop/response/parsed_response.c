/*
 * core/loop/response/parsed_response.c - passes a response to the parser for its kind of call.
 */
#include "core/loop/parsed_response.h"

#include "base/text/text.h"
#include "core/job/given.h"
#include "core/job/kept.h"
#include "core/loop/cap.h"
#include "core/loop/compare.h"
#include "core/loop/prompt.h"
#include "core/loop/reading/reading.h"
#include "core/loop/refine/repair.h"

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

/* ---- rejections ---- */

static struct rejection with_detail(struct arena *a, struct str code, struct str detail)
{
	struct rejection rejection = rejection_of_code(a, code);

	if (detail.n)
		rejection.reason =
			arena_printf(a, "%.*s: %.*s", STR_ARG(rejection.reason), STR_ARG(detail));
	return rejection;
}

/* If a parser got no text, the worker or the API adapter may know why. */
static struct rejection unparsable(const struct response *response, struct str reason,
				   bool breaks_schema)
{
	if (response->is_for_another_call)
		reason = STR_OF("nonce is not the nonce of this call; a cache or gateway may have "
				"returned another job's text, so it is not stored");
	else if (response->detail.n)
		reason = response->detail;
	return (struct rejection){STR("format"), reason, breaks_schema};
}

/* Explains out->defects, so that the repeated call and the audit trail get the same reason. */
static void reject_text(struct arena *a, const struct response *response, struct str code,
			bool breaks_schema, struct parsed_response *out)
{
	struct str *detail = out->defects.detail;

	if (detail[DEFECT_FORMAT].p) {
		out->rejection = unparsable(response, detail[DEFECT_FORMAT], breaks_schema);
		out->rejection.code = code;
		detail[DEFECT_FORMAT] = out->rejection.reason;
	} else {
		out->rejection = with_detail(a, code,
					     detail[DEFECT_CHECK].p ? detail[DEFECT_CHECK]
								    : detail[DEFECT_FORMULA]);
	}
}

/* The words of a refusal or of a filter's error are a raw response, so they are left out. */
static struct rejection incomplete(struct arena *a, const struct response *response)
{
	const bool is_raw = response->class == RESPONSE_refused ||
			    (response->class == RESPONSE_blocked && !response->finish_reason.p);
	const struct str code = str_c(response_class_names[response->class]);

	if (response->is_oversized)
		return (struct rejection){.code = code, .reason = response->detail};
	return with_detail(a, code, is_raw ? response->refusal_category : response->detail);
}

/* ---- the parsers ---- */

/* A text that has broken off twice may be whole after all, so a reviewer gets it, unless the job
 * can go on with another candidate. */
static bool is_for_review(const struct history *history, const struct call *call,
			  const struct answer *cut)
{
	return call->defects.kinds & DEFECT(DEFECT_CUT).kinds &&
	       history->profile->candidates == 1 && !history_find_defects(history, cut).kinds;
}

static void read_draft(const struct history *history, const struct call *call,
		       const struct response *response, struct parsed_response *out)
{
	struct answer answer;
	struct rejection why;

	if (!answer_read(history, call, response->text, &answer, &why)) {
		out->defects = FORMAT_DEFECT(why.reason);
		reject_text(history->arena, response, why.code, why.breaks_schema, out);
		if (str_is(why.code, CUT_STRING) && is_for_review(history, call, &answer))
			out->draft = first_draft(history, &answer, ORIGIN_generated);
		return;
	}
	out->defects = history_find_defects(history, &answer);
	if (out->defects.kinds)
		reject_text(history->arena, response, STR_OF("format"), false, out);
	else
		out->draft = first_draft(history, &answer, ORIGIN_generated);
}

static void read_edits(const struct history *history, const struct call *call,
		       const struct response *response, struct parsed_response *out)
{
	const struct str text = response->text;
	struct refinement *refinement = history->refinement;
	struct refinement_result *result = arena_alloc(history->arena, sizeof(*result));

	out->defects = call->is_repair ? repair_apply(history, refinement, call, text, result)
				       : refinement_apply(history, refinement, call, text, result);
	if (result->rejected.p)
		reject_text(history->arena, response, result->rejected, result->breaks_schema, out);
	out->refinement = result;
	out->draft = refinement->result;
	if (!call->is_repair || !out->defects.kinds) /* a discarded repair keeps none */
		out->edit = refinement_edits(history->arena, refinement, &out->n_edit);
}

static void read_critique(const struct history *history, const struct call *call,
			  const struct response *response, struct parsed_response *out)
{
	struct critique *critique = arena_alloc(history->arena, sizeof(*critique));

	critique_read(history->arena, history->profile, history->job, &call->nonce, response->text,
		      &history->draft[call->draft_no], critique);
	if (!critique->valid) {
		out->rejection =
			unparsable(response, critique->invalid_reason, critique->breaks_schema);
		critique->invalid_reason = out->rejection.reason;
	}
	critique->draft_no = call->draft_no;
	out->critique = critique;
}

static void read_findings(const struct history *history, const struct call *call,
			  const struct response *response, struct parsed_response *out)
{
	struct critique *findings = arena_alloc(history->arena, sizeof(*findings));

	tool_read_response(history->arena, tool_of(call->model), response,
			   history->draft[call->draft_no].text, findings);
	if (response->class == RESPONSE_complete && !findings->valid)
		out->rejection = unparsable(response, findings->invalid_reason, false);
	findings->draft_no = call->draft_no;
	out->critique = findings;
}

static void read_comparison(const struct history *history, const struct call *call,
			    const struct response *response, struct parsed_response *out)
{
	struct comparison *comparison = arena_alloc(history->arena, sizeof(*comparison));

	comparison->first_no = call->draft_no;
	if (!compare_read(history->arena, response->text, &call->nonce, comparison)) {
		out->rejection =
			unparsable(response, comparison->invalid_reason, comparison->breaks_schema);
		comparison->invalid_reason = out->rejection.reason;
	}
	out->comparison = comparison;
}

static void read_passages(const struct history *history, const struct call *call,
			  const struct response *response, struct parsed_response *out)
{
	struct rejection why;

	if (reading_parse(history, call, response->text, out, &why))
		return;
	out->defects = FORMAT_DEFECT(why.reason);
	reject_text(history->arena, response, why.code, why.breaks_schema, out);
}

static void read_response(const struct history *history, const struct call *call,
			  const struct response *response, struct parsed_response *out)
{
	out->reasoning_tokens = cap_reasoning_tokens(history, call, response);
	out->was_prompt_truncated = prompt_was_truncated(history, call, response);
	out->is_prompt_suspect =
		!out->was_prompt_truncated && prompt_is_suspect(history, call, response);
	out->is_mishap = (response->class == RESPONSE_unfinished && !response->is_oversized) ||
			 (response->class == RESPONSE_truncated &&
			  (call->capped_by != CAPPED_BY_MODEL ||
			   out->reasoning_tokens > call->max_output_tokens / 2));
	if (out->was_prompt_truncated)
		out->rejection = rejection_of_code(history->arena, STR_OF("prompt_truncated"));
	else if (out->is_prompt_suspect)
		out->rejection = rejection_of_code(history->arena, STR_OF("prompt_suspect"));
	else if (response->class != RESPONSE_complete)
		out->rejection = incomplete(history->arena, response);
	if (out->rejection.code.p)
		return;
	if (call->role == ROLE_GENERATOR)
		out->referral = answer_read_referral(history, call, response->text);
	if (call->role == ROLE_REFINER || call->is_repair)
		read_edits(history, call, response, out);
	else if (call->role == ROLE_GENERATOR)
		read_draft(history, call, response, out);
	else if (call->role == ROLE_READER)
		read_passages(history, call, response, out);
	else if (call->want == WANT_COMPARISON)
		read_comparison(history, call, response, out);
	else
		read_critique(history, call, response, out);
	if (str_is(out->rejection.code, CUT_STRING))
		out->defects.kinds |= DEFECT(DEFECT_CUT).kinds;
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
