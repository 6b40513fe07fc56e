/*
 * core/loop/loop.c - the critic-refiner loop:
 *
 *	if the sources do not fit: choose excerpts          on_passages()
 *	draft = generate(job)                               on_started(), on_draft()
 *	if the generator asks for a person: escalate        on_referral()
 *	loop:                                               assess_draft()
 *	    while a hard check fails:
 *	        if no repair is left: escalate the draft
 *	        draft = repair(draft)                       repair(), on_repair()
 *	    findings = run_tools(draft)                     on_findings()
 *	    critique = criticize(draft, findings, passages) criticize(), on_critique()
 *	    if the critique passes: release the draft
 *	    if it repeats itself or no refinement is left: escalate the best draft
 *	    draft, passages = refine(draft, issues)         refine(), on_refinement()
 *	    if edits lead to an earlier draft: escalate the best draft
 *
 * The critic can be wrong too. So the refiner may dispute a flagged passage instead of editing it,
 * or question one that was not flagged. The next critique rules on these passages without hearing
 * either side, and one that it finds wrong remains an issue until it changes. If the refiner has
 * disputed everything, the critic only rules, because a full critique brings new false alarms.
 * The edit that such a ruling calls for is an extra turn of the same refinement. There is no second
 * one, because the next critique is always a full one; see is_exhaustive().
 *
 * Each call of a model or a tool ends a step, and its response begins the next one in an on_...()
 * function. The variations, the failures and loop_step() itself follow below. Two modes cut the
 * loop short: `repair` has no critic, and `oneshot` has no repairs either.
 */
#include "action.h"

#include "base/number/decimal.h"
#include "charge.h"
#include "core/job/kept.h"
#include "core/job/stakes.h"
#include "core/job/standard.h"
#include "core/job/values.h"
#include "core/loop/cap.h"
#include "core/loop/compare.h"
#include "core/loop/one_shot.h"
#include "core/loop/refine/repair.h"
#include "reading/reading.h"
#include "stuck.h"

#include <sys/param.h>

static void assess_draft(struct loop *, const struct draft *);
static void repair(struct loop *, const struct draft *);
static void criticize(struct loop *, int draft_no);
static void refine_if_allowed(struct loop *, const struct draft *);
static void refine(struct loop *, const struct draft *);
static void end_refinement(struct loop *);
static void add_refined_draft(struct loop *);
static void start_with_supplied_draft(struct loop *);
static void end_with_kept_text(struct loop *, const struct draft *);
static bool is_sound_standard_text(const struct history *, const struct draft *);
static bool passes_gate(const struct loop *, const struct draft *);
static void next_candidate(struct loop *, const struct call *, enum stop_reason);
static void repeat_call(struct loop *, const struct call *, struct defects, enum stop_reason);
static void repeat_unactionable(struct loop *, const struct call *, const struct critique *);
static void skip_or_give_up(struct loop *, const struct call *, enum stop_reason);

/* ---- the loop ---- */

static void on_started(struct loop *loop)
{
	if (loop->parsed.draft)
		start_with_supplied_draft(loop);
	else
		loop_call(loop, (struct call){.role = ROLE_GENERATOR, .draft_no = -1});
}

static void on_draft(struct loop *loop, const struct call *call)
{
	if (!loop->parsed.draft) {
		repeat_call(loop, call, loop->parsed.defects, STOP_response_invalid);
		return;
	}
	loop->out->draft = history_add_draft(&loop->history, loop->parsed.draft);
	if (loop->parsed.defects.kinds) /* it has broken off twice, so a person decides */
		loop_finish(loop, STOP_response_invalid, loop->out->draft->no);
	else if (loop->history.profile->candidates > 1)
		next_candidate(loop, call, STOP_NONE);
	else
		assess_draft(loop, loop->out->draft);
}

/* Nothing more is paid for, not even a usable draft, because the text is unlikely to go out. */
static void on_referral(struct loop *loop)
{
	loop->history.referral = loop->parsed.referral;
	if (loop->parsed.defects.kinds) {
		loop_give_up(loop, STOP_referred);
		return;
	}
	loop->out->draft = history_add_draft(&loop->history, loop->parsed.draft);
	loop_finish(loop, STOP_referred, loop->out->draft->no);
}

/* Takes the draft to its next stage: repairs, then each tool, then the critic. Oneshot and repair
 * mode have no critic. */
static void assess_draft(struct loop *loop, const struct draft *draft)
{
	const struct history *history = &loop->history;
	const struct profile *profile = history->profile;
	int n_done;

	one_shot_end(&loop->history, draft);
	history_tool_results(history, draft->no, &n_done);

	const bool has_findings =
		history_findings(history, draft->no, profile->severity_threshold, nullptr) > 0;

	if (draft->n_hard_failed > 0 && profile->mode != MODE_ONESHOT) {
		repair(loop, draft);
	} else if (n_done < profile->n_tool) {
		loop_call(loop, (struct call){.role = ROLE_TOOL,
					      .model = &profile->tool[n_done].model,
					      .draft_no = draft->no});
	} else if (is_sound_standard_text(history, draft)) {
		loop_accept(loop, STOP_standard_text, draft);
	} else if (profile->mode == MODE_ONESHOT) {
		if (draft->n_hard_failed > 0 || has_findings)
			loop_give_up(loop, STOP_checks_failed);
		else
			loop_accept(loop, STOP_oneshot, draft);
	} else if (profile->mode == MODE_REPAIR) {
		if (has_findings)
			refine_if_allowed(loop, draft);
		else
			loop_accept(loop, STOP_checks_passed, draft);
	} else if (passes_gate(loop, draft)) {
		loop_accept(loop, STOP_confidence_gate, draft);
	} else {
		criticize(loop, draft->no);
	}
}

static bool may_repair(const struct history *history)
{
	return history->profile->mode != MODE_ONESHOT &&
	       history->n_repairs < history->job->limits.max_repairs;
}

/* A step that is replayed did not end the job. */
static bool would_lose_edit(const struct loop *loop, const struct refinement *plan)
{
	return refinement_loses_edit(&loop->history, plan) && !loop->input->stored;
}

/* A repair is kept only if it is no worse, so @draft is the best one so far. It is escalated even
 * if an earlier draft passed its checks, because only @draft has the critic's issues fixed. */
static void repair(struct loop *loop, const struct draft *draft)
{
	struct history *history = &loop->history;
	struct refinement *plan = may_repair(history) ? repair_plan(history, draft) : nullptr;

	if (!plan || would_lose_edit(loop, plan)) {
		loop_finish(loop, STOP_checks_failed, draft->no);
		return;
	}
	history->n_repairs++;
	history->refinement = plan;
	loop_call(loop, repair_call(history->refinement));
}

static void on_repair(struct loop *loop)
{
	struct history *history = &loop->history;

	if (!loop->parsed.defects.kinds) {
		add_refined_draft(loop);
		return;
	}
	history->rejected[history->n_rejected++] = loop->parsed.refinement->rejected;
	history->refinement->defects = loop->parsed.defects;
	repair(loop, history->refinement->draft);
}

/* Invalid tool output is not retried, because the tool would print the same thing again. */
static void on_findings(struct loop *loop, const struct call *call)
{
	loop->out->critique = history_add_tool_result(&loop->history, loop->parsed.critique);
	if (!loop->out->critique->valid)
		loop_give_up(loop, STOP_request_failed);
	else if (loop->kept_goes == KEPT_TO_LOOP)
		assess_draft(loop, &loop->history.draft[call->draft_no]);
	else
		end_with_kept_text(loop, &loop->history.draft[call->draft_no]);
}

static void criticize(struct loop *loop, int draft_no)
{
	loop->history.draft[draft_no].passages = passages_to_rule_on(&loop->history, draft_no);
	loop_call(loop,
		  (struct call){.role = ROLE_CRITIC, .want = WANT_CRITIQUE, .draft_no = draft_no});
}

static void on_critique(struct loop *loop, const struct call *call)
{
	struct history *history = &loop->history;
	const struct profile *profile = history->profile;
	struct draft *draft = &history->draft[call->draft_no];
	const struct critique *critique = history_add_critique(history, loop->parsed.critique);

	loop->out->critique = critique;
	if (!critique->valid) {
		repeat_call(loop, call, FORMAT_DEFECT(critique->invalid_reason),
			    STOP_critique_invalid);
		return;
	}
	draft->score = critique->score;

	/* These issues include the failed soft checks and the tools' findings. */
	int n_issue;

	history_actionable(history, draft->no, &n_issue);

	const bool passes = n_issue == 0 && critique_passes(profile, critique) &&
			    critique_unanchored(critique, profile->severity_threshold) == 0;

	if (!passes && n_issue == 0) {
		/* A rejection with nothing to fix. Only the repeat counts as an iteration. */
		if (call->is_repeat)
			history->n_iterations++;
		draft->is_rulings_only = false; /* so that the critic can say what is wrong */
		repeat_unactionable(loop, call, critique);
		return;
	}
	if (passes || !critique->is_rulings_only) /* otherwise, the extra turn's critique counts */
		history->n_iterations++;
	if (passes) {
		loop_accept(loop, STOP_no_issues, draft);
		return;
	}

	/* Similarity is an estimate that may change, so a replay keeps the stored decision to
	 * refine. */
	if (!loop->input->stored && stuck_critique(history, critique))
		loop_give_up(loop, STOP_repeated_critique);
	else if (critique->is_rulings_only)
		refine(loop, draft);
	else
		refine_if_allowed(loop, draft);
}

/* For the issues of the critic or a tool. Those that come with the job are not counted. */
static void refine_if_allowed(struct loop *loop, const struct draft *draft)
{
	if (loop->history.n_refinements == loop->history.job->limits.max_refinements) {
		loop_give_up(loop, STOP_max_iterations);
		return;
	}
	loop->history.n_refinements++;
	refine(loop, draft);
}

static void refine(struct loop *loop, const struct draft *draft)
{
	int n;
	const struct issue *issue = history_actionable(&loop->history, draft->no, &n);
	struct refinement *refinement = refinement_plan(&loop->history, draft->no, issue, n);

	if (would_lose_edit(loop, refinement)) {
		loop_return_to_review(loop, draft->no);
		return;
	}
	loop->history.refinement = refinement;
	loop_call(loop, (struct call){.role = ROLE_REFINER,
				      .want = refinement->whole ? WANT_DRAFT : WANT_EDITS,
				      .draft_no = draft->no});
}

static void on_refinement(struct loop *loop, const struct call *call)
{
	struct history *history = &loop->history;
	const struct refinement_result *result = loop->parsed.refinement;
	const struct defects defects = loop->parsed.defects;
	const bool is_unreadable = defects.kinds & DEFECT(DEFECT_FORMAT).kinds;

	objections_add(history, result->objection, result->n_objection);
	if (!defects.kinds) {
		end_refinement(loop);
		return;
	}
	history->rejected[history->n_rejected++] = result->rejected;
	/* The refiner first gets a chance to keep the checks within the flagged spans. If its
	 * second response breaks one too, a repair can still save the edits. */
	history->refinement->may_break_checks = may_repair(history);
	repeat_call(loop, call, defects, is_unreadable ? STOP_response_invalid : STOP_no_progress);
}

/* Whether the critic has read the whole draft, and its anchored issues are all that it found. */
static bool is_exhaustive(const struct profile *profile, const struct critique *critique)
{
	return !critique->is_rulings_only && !critique->is_list_full && critique->n_unlisted == 0 &&
	       critique_unanchored(critique, profile->severity_threshold) == 0;
}

/* A refinement with disputes but no edits makes no new draft. The same one returns to the critic,
 * with the results of its checks and tools, and with the accounts of its figures. */
static void end_refinement(struct loop *loop)
{
	struct history *history = &loop->history;
	const struct refinement *refinement = history->refinement;

	if (refinement->result) {
		add_refined_draft(loop);
		return;
	}

	struct draft *draft = &history->draft[refinement->draft->no];
	const struct critique *disputed = history_critique_of(history, draft->no);

	draft->figures.carried = disputed->account;
	draft->is_rulings_only =
		refinement_disputes_all(refinement) && is_exhaustive(history->profile, disputed);
	criticize(loop, draft->no);
}

/* Adds the draft with all accepted edits, which may come from two responses, and starts the next
 * iteration. */
static void add_refined_draft(struct loop *loop)
{
	const struct draft *draft =
		history_add_draft(&loop->history, loop->history.refinement->result);

	loop->out->draft = draft;
	if (stuck_draft(&loop->history, draft))
		loop_give_up(loop, STOP_loop_detected);
	else
		assess_draft(loop, draft);
}

/* ---- variations: a supplied, kept or standard text, the gate, and two candidates ---- */

/* The user's own words need no critic, unless a tool objects or a reviewer has changed them. */
static bool is_sound_standard_text(const struct history *history, const struct draft *draft)
{
	const struct job *job = history->job;
	int n_issue;

	if (!standard_is_used(job) || draft->from >= 0 ||
	    (draft->origin == ORIGIN_kept && job->kept->edit_no))
		return false;
	history_actionable(history, draft->no, &n_issue);
	return draft->n_hard_failed == 0 && n_issue == 0 && history_is_accounted(history, draft);
}

static bool has_private_value(const struct loop *loop, const struct draft *draft)
{
	const struct answer answer = answer_of_draft(draft);

	return kept_is_private(loop->history.job,
			       answer_words(loop->history.arena, loop->history.profile, &answer));
}

/* A person's edit first goes through the tools, unless it has passed the loop since or someone has
 * overridden them. A finding returns it to a person, so that no model rewrites it. */
static void end_with_kept_text(struct loop *loop, const struct draft *draft)
{
	const struct history *history = &loop->history;
	const struct profile *profile = history->profile;
	const struct kept *kept = history->job->kept;
	const bool needs_tools = kept->edit_no && !kept->verdict_no &&
				 !tools_are_overridden(kept->approval.override);
	int n_done;

	history_tool_results(history, draft->no, &n_done);
	if (needs_tools && n_done < profile->n_tool)
		loop_call(loop, (struct call){.role = ROLE_TOOL,
					      .model = &profile->tool[n_done].model,
					      .draft_no = draft->no});
	else if (loop->kept_goes == KEPT_TO_REVIEW)
		loop_return_to_review(loop, draft->no);
	else if (history_findings(history, draft->no, profile->severity_threshold, nullptr) > 0)
		loop_finish(loop, STOP_checks_failed, draft->no);
	else
		loop_accept(loop, STOP_kept, draft);
}

static void start_with_kept_text(struct loop *loop, const struct draft *draft)
{
	const struct history *history = &loop->history;
	const struct job *job = history->job;
	int n_issue;

	history_actionable(history, draft->no, &n_issue);
	if (job->kept->plan == PLAN_check && draft->n_hard_failed == 0 && n_issue == 0 &&
	    history_is_accounted(history, draft))
		loop->kept_goes = KEPT_TO_RELEASE;
	else if (job->kept->plan == PLAN_review || has_private_value(loop, draft) ||
		 history_needs_person(history, draft))
		loop->kept_goes = KEPT_TO_REVIEW;

	if (loop->kept_goes == KEPT_TO_LOOP)
		assess_draft(loop, draft);
	else
		end_with_kept_text(loop, draft);
}

static void start_with_supplied_draft(struct loop *loop)
{
	const struct draft *draft = history_add_draft(&loop->history, loop->parsed.draft);

	loop->out->draft = draft;
	if (loop->history.job->returned_for.p)
		loop_finish(loop, stop_reason_read(loop->history.job->returned_for), draft->no);
	else if (loop->history.job->failed_spot_check)
		loop_finish(loop, STOP_spot_check_failed, draft->no);
	else if (draft->origin == ORIGIN_kept)
		start_with_kept_text(loop, draft);
	else if (!loop->input->stored && has_private_value(loop, draft))
		loop_finish(loop, STOP_sent_to_review, draft->no); /* in a later round */
	else if (history_has_given_issues(&loop->history, draft->no))
		refine(loop, draft);
	else
		assess_draft(loop, draft);
}

/* A low-stakes first draft skips the critic if the generator is confident, nothing is flagged,
 * no figure is derived or only loosely copied, and no calculated result is missing. Only steps that
 * did not end the job are replayed, so theirs did not skip it. */
static bool passes_gate(const struct loop *loop, const struct draft *draft)
{
	const struct history *history = &loop->history;
	const struct profile *profile = history->profile;
	const struct answer answer = answer_of_draft(draft);

	for (int i = 0; i < draft->figures.n; i++)
		if (draft->figures.figure[i].is_loose)
			return false;
	for (int i = 0; i < draft->calculations.n; i++)
		if (draft->calculations.item[i].is_unstated)
			return false;
	return profile->gate && !loop->input->stored && draft->from < 0 &&
	       stakes_of_draft(history->job, profile, &answer) == STAKES_LOW &&
	       draft->confidence_permille >= profile->gate_permille && draft->n_failed == 0 &&
	       draft->figures.n_derived == 0 &&
	       history_findings(history, draft->no, ISSUE_SEVERITY_MIN, nullptr) == 0;
}

/* Continues with the better candidate, or calls the critic to compare them. */
static void choose_candidate(struct loop *loop)
{
	struct history *history = &loop->history;
	struct choice *choice = arena_alloc(history->arena, sizeof(*choice));

	if (!compare_choose(history, true, choice)) {
		/* Each candidate is shown first once. */
		const struct call comparison = {.role = ROLE_CRITIC,
						.want = WANT_COMPARISON,
						.draft_no = history->n_comparison};

		if (loop_try_call(loop, comparison) == STOP_NONE)
			return;
		(void)compare_choose(history, false, choice);
	}
	history->choice = choice;
	loop->out->choice = choice;
	assess_draft(loop, &history->draft[choice->draft_no]);
}

/* Continues after a candidate's call, which either produced a draft or failed with @reason. */
static void next_candidate(struct loop *loop, const struct call *call, enum stop_reason reason)
{
	if (call->candidate == 0) {
		const struct call first = loop->last;
		const struct call second = {.role = ROLE_GENERATOR, .draft_no = -1, .candidate = 1};
		const enum stop_reason denied = loop_try_call(loop, second);

		one_shot_end(&loop->history, loop->out->draft);
		if (denied == STOP_NONE)
			return;
		loop->last = first; /* with no draft, report the first call's limit */
		if (reason == STOP_NONE)
			reason = denied;
	}
	if (loop->history.n_draft > 0)
		choose_candidate(loop);
	else
		loop_give_up(loop, reason);
}

static void on_comparison(struct loop *loop, const struct call *call)
{
	const struct comparison *comparison = loop->parsed.comparison;

	loop->out->comparison = comparison;
	if (comparison->better == BETTER_invalid) {
		repeat_call(loop, call, FORMAT_DEFECT(comparison->invalid_reason),
			    STOP_critique_invalid);
		return;
	}
	loop->history.comparison[loop->history.n_comparison++] = *comparison;
	choose_candidate(loop);
}

/* ---- long sources ---- */

/* Reads the next part, or else makes the call that has waited for the excerpts. */
static void continue_reading(struct loop *loop)
{
	const struct stored_step *stored = loop->input->stored;
	const struct call reader = loop_reader_call(loop);

	if (reader.part.span.n > 0) {
		loop_call(loop, reader);
		return;
	}

	const struct excerpts excerpts =
		stored ? stored->excerpts : reading_excerpts(&loop->history);

	if (excerpts.n == 0 || !history_use_excerpts(&loop->history, excerpts)) {
		loop_give_up(loop, STOP_nothing_chosen);
		return;
	}
	loop->out->excerpts = loop->history.job->spec.excerpts;
	loop->waiting.model = nullptr; /* it may have changed since */

	const enum stop_reason reason = loop_try_call(loop, loop->waiting);

	if (reason != STOP_NONE)
		skip_or_give_up(loop, &loop->waiting, reason);
}

static void on_passages(struct loop *loop, const struct call *call)
{
	if (loop->parsed.defects.kinds) {
		repeat_call(loop, call, loop->parsed.defects, STOP_response_invalid);
		return;
	}
	reading_note(&loop->history, call->part, loop->parsed.chosen, loop->parsed.n_chosen);
	continue_reading(loop);
}

/* The server has refused or cut the prompt. The same request is never sent again. */
static void on_too_long(struct loop *loop, const struct call *call, enum stop_reason reason)
{
	if (loop->history.profile->long_sources != LONG_SOURCES_EXCERPT) {
		skip_or_give_up(loop, call, reason);
	} else if (!reading_shrink(&loop->history, call) && !loop->input->stored) {
		loop_give_up(loop, reason);
	} else {
		if (call->role != ROLE_READER)
			loop->waiting = *call;
		continue_reading(loop);
	}
}

/*
 * ---- failures ----
 *
 *   - A call would exceed the job's token, cost or time limit. loop_call() gives up.
 *   - A response has a defect, such as the wrong format. repeat_call() tries once more, and
 *     explains the defect in the prompt.
 *   - A response is cut off or unfinished. repeat_mishap() tries once more too.
 *   - A string of a draft breaks off at a quotation mark. on_cut_string() asks again once.
 *   - A prompt is too long. on_too_long() sends less of the sources, if the profile allows it.
 *   - A prompt may have been cut. on_doubtful_prompt() finds out with a longer one.
 *   - The repeat fails too. skip_or_give_up() continues only if the call was optional.
 *   - The worker dies. Another replays the stored steps, and on_resumed() resends the open call.
 */

/* Handles a call that produced nothing usable: ends the job, unless the call was optional. */
static void skip_or_give_up(struct loop *loop, const struct call *call, enum stop_reason reason)
{
	struct history *history = &loop->history;

	if (call->want == WANT_COMPARISON) {
		history->comparison[history->n_comparison++].first_no = call->draft_no;
		choose_candidate(loop);
	} else if (call->role == ROLE_GENERATOR && !call->is_repair &&
		   history->profile->candidates > 1) {
		next_candidate(loop, call, reason);
	} else if (call->role == ROLE_REFINER &&
		   (history->refinement->result || history->refinement->n_disputes > 0)) {
		end_refinement(loop); /* with the edits and disputes that were accepted */
	} else {
		loop_give_up(loop, reason);
	}
}

/* Repeats a call whose response had defects. If it was already a repeat, fails with @reason. */
static void repeat_call(struct loop *loop, const struct call *call, struct defects defects,
			enum stop_reason reason)
{
	if (!call->is_repeat) {
		struct call again = *call;

		again.is_repeat = true;
		again.defects = defects;
		reason = loop_try_call(loop, again);
	}
	if (reason != STOP_NONE)
		skip_or_give_up(loop, call, reason);
}

/* The general reason would puzzle anyone who sees the verdict "pass" from a critic that scores on
 * another scale. */
static void repeat_unactionable(struct loop *loop, const struct call *call,
				const struct critique *critique)
{
	const struct profile *profile = loop->history.profile;
	struct arena *a = loop->history.arena;
	struct rejection *why = &loop->parsed.rejection;
	struct defects defects = DEFECT(DEFECT_UNACTIONABLE);

	*why = rejection_of_code(a, STR_OF("unactionable"));
	if (critique->pass && critique->score >= 0 && critique->score < profile->pass_score) {
		why->reason = arena_printf(
			a,
			"the verdict is \"pass\", but the score is %s of %lld, "
			"and passing takes %s",
			decimal_format(critique->score * profile->score_max, SCORE_SCALE).text,
			(long long)profile->score_max,
			decimal_format(profile->pass_score * profile->score_max, SCORE_SCALE).text);
		defects.detail[DEFECT_UNACTIONABLE] = why->reason;
	}
	repeat_call(loop, call, defects, STOP_unactionable);
}

/* A job's first mishap gets an extra call, so that a defect before or after it can still be
 * corrected. Later ones count as defects. */
static void repeat_mishap(struct loop *loop, const struct call *call, enum stop_reason reason)
{
	if (!loop->extra_call_no) {
		reason = loop_try_call(loop, *call);
		if (reason == STOP_NONE)
			loop->extra_call_no = loop->open.no;
		else
			skip_or_give_up(loop, call, reason);
	} else if (call->no == loop->extra_call_no) { /* it persists */
		skip_or_give_up(loop, call, reason);
	} else {
		repeat_call(loop, call, call->defects, reason);
	}
}

/* A repeat needs a higher output cap, or the response would be truncated again. But reasoning
 * varies, so if it crowded out the text, even the same cap is worth another call. */
static void on_truncated(struct loop *loop, const struct call *call)
{
	struct call longer = *call;
	const bool is_wider = cap_widen(&loop->history, loop->parsed.reasoning_tokens, &longer);

	longer.defects.kinds |= DEFECT(DEFECT_TRUNCATED).kinds;
	if (loop->parsed.is_mishap)
		repeat_mishap(loop, &longer, STOP_truncated);
	else if (is_wider) /* in a step of 0.5.0 or earlier */
		repeat_call(loop, &longer, DEFECT(DEFECT_TRUNCATED), STOP_truncated);
	else
		skip_or_give_up(loop, call, STOP_truncated);
}

/* Like a mishap, this gets its repeat even after another defect, and counts as no refinement. */
static void on_cut_string(struct loop *loop, const struct call *call)
{
	struct call first = *call;
	struct defects defects = call->defects;

	loop->out->refinement = nullptr;
	first.is_repeat = false;
	defects.kinds |= loop->parsed.defects.kinds;
	defects.detail[DEFECT_FORMAT] = loop->parsed.defects.detail[DEFECT_FORMAT];
	repeat_call(loop, &first, defects, STOP_response_invalid);
}

/*
 * The server has refused or cut the prompt, or its count is suspect. A suspect call is sent again
 * with padding, and unless that ends up here too, its response is used like any other. If it does,
 * the same count proves that the prompt was cut. Anything else shows that only the padding did not
 * fit, so the call is sent once more without it.
 */
static void on_doubtful_prompt(struct loop *loop, const struct call *call, enum stop_reason reason)
{
	const int64_t n_read = loop->input->response.usage.in, suspect = loop->open.suspect_tokens;
	struct call again = *call;

	if (suspect && n_read != suspect) {
		again.is_whole = true;
	} else if (loop->parsed.is_prompt_suspect) {
		again.suspect_tokens = n_read;
	} else {
		on_too_long(loop, call, reason);
		return;
	}
	reason = loop_try_call(loop, again);
	if (reason != STOP_NONE)
		skip_or_give_up(loop, call, reason);
}

static struct call without_test(struct call call)
{
	call.suspect_tokens = 0;
	call.is_whole = false;
	return call;
}

/* The worker gave up, because a limit prevents another attempt or the request keeps failing. It
 * gives up on a rate-limited request only if the model serves smaller ones. */
static enum stop_reason failure_reason(const struct loop *loop)
{
	const enum response_class class = loop->input->response.class;
	const enum stop_reason limit = loop_may_retry(loop, 0, loop->history.active_ms);

	if (class == RESPONSE_too_large)
		return STOP_request_too_large;
	if (loop->history.active_ms >= loop->open.end_ms)
		return STOP_timeout;
	/* Repeated failures use up the budget, but a larger one would not cure them. */
	if (limit != STOP_NONE && loop->n_earlier_failures + loop->input->n_maybe_billed <= 1)
		return limit;
	return class == RESPONSE_rate_limited ? STOP_request_too_large : STOP_request_failed;
}

static void on_call_failed(struct loop *loop, const struct call *call)
{
	const enum stop_reason reason = failure_reason(loop);

	if (loop->parsed.critique) /* what a failed tool has printed */
		loop->out->critique =
			history_add_tool_result(&loop->history, loop->parsed.critique);
	if (loop->input->response.class == RESPONSE_too_large)
		on_doubtful_prompt(loop, call, reason);
	else
		skip_or_give_up(loop, call, reason);
}

/* Another worker took over the job. Reopens the call, with that worker's current model. */
static void on_resumed(struct loop *loop)
{
	struct history *history = &loop->history;
	struct call call = loop->open;

	charge_reserve(history, &call, loop->input->n_lost);
	loop->n_earlier_failures = loop->input->n_maybe_billed;
	if (call.role != ROLE_TOOL)
		call.model = profile_model(history->profile, call.role);
	if (loop->input->models) /* the suspect count may have come from another server */
		call = without_test(call);

	enum stop_reason reason = loop_open_call(loop, call);

	if (reason == STOP_budget && loop->n_earlier_failures > 1) /* as in failure_reason() */
		reason = STOP_request_failed;
	if (reason != STOP_NONE)
		skip_or_give_up(loop, &call, reason);
}

static void on_stopped(struct loop *loop)
{
	const struct loop_input *input = loop->input;

	charge_reserve(&loop->history, &loop->open, input->n_lost);
	if (input->stop == STOP_poison)
		loop_finish(loop, STOP_poison, -1);
	else
		loop_give_up(loop, input->stop);
}

/* ---- one step ---- */

/* Charges the open call, and dispatches its response to the matching handler. */
static void on_call_ended(struct loop *loop)
{
	const struct loop_input *input = loop->input;
	/* Copied, because the next call overwrites it. A repeat's prompt needs its own test. */
	const struct call call = without_test(loop->open);

	loop->out->role = call.role;
	loop->out->model = call.model;
	charge_reserve(&loop->history, &call, input->n_maybe_billed);
	if (input->type == INPUT_call_failed) {
		on_call_failed(loop, &call);
		return;
	}
	charge_response(&loop->history, input, &call);
	cap_learn(&loop->history, &call, loop->parsed.reasoning_tokens);
	history_note_model(&loop->history, &call, &input->response);
	prompt_learn_count(&loop->history, &loop->open, input->response.usage.in);

	if (loop->parsed.was_prompt_truncated || loop->parsed.is_prompt_suspect)
		on_doubtful_prompt(loop, &call, STOP_truncated);
	else if (input->response.class == RESPONSE_truncated)
		on_truncated(loop, &call);
	else if (input->response.class == RESPONSE_refused)
		skip_or_give_up(loop, &call, STOP_model_refusal);
	else if (input->response.class == RESPONSE_blocked)
		skip_or_give_up(loop, &call, STOP_content_filter);
	else if (loop->parsed.is_mishap)
		repeat_mishap(loop, &call, STOP_response_invalid);
	else if (input->response.class != RESPONSE_complete)
		skip_or_give_up(loop, &call, STOP_response_invalid);
	else if (loop->parsed.referral.p)
		on_referral(loop);
	else if (loop->parsed.defects.kinds & ~call.defects.kinds & DEFECT(DEFECT_CUT).kinds)
		on_cut_string(loop, &call);
	else if (call.role == ROLE_READER)
		on_passages(loop, &call);
	else if (call.is_repair)
		on_repair(loop);
	else if (call.role == ROLE_GENERATOR)
		on_draft(loop, &call);
	else if (call.role == ROLE_TOOL)
		on_findings(loop, &call);
	else if (call.role == ROLE_REFINER)
		on_refinement(loop, &call);
	else if (call.want == WANT_COMPARISON)
		on_comparison(loop, &call);
	else
		on_critique(loop, &call);
}

bool loop_accepts(const struct loop *loop, const struct loop_input *input)
{
	switch (input->type) {
	case INPUT_started:
		return loop->n_step == 0;
	case INPUT_responded:
	case INPUT_call_failed:
		return loop->is_open && input->call_no == loop->open.no;
	case INPUT_resumed:
		return loop->is_open;
	case INPUT_stopped:
		return loop->is_open && stop_reason_is_external(input->stop);
	default:
		return false;
	}
}

/* Parses and checks a live input. A replay takes the stored result instead. */
static void read_input(struct loop *loop)
{
	const struct stored_step *stored = loop->input->stored;
	const struct call *open = loop_open(loop);

	loop->parsed =
		stored ? stored->parsed : parsed_response_of(&loop->history, open, loop->input);
	if (stored && open && (open->role == ROLE_REFINER || open->is_repair))
		refinement_restore(&loop->history, loop->history.refinement, &loop->parsed);
	loop->out->parsed = &loop->parsed;
	loop->out->refinement = loop->parsed.refinement;
}

enum status loop_step(struct loop *loop, const struct loop_input *input, struct loop_output *out)
{
	struct history *history = &loop->history;
	const int64_t spent_before = history->cost_micro_usd;
	const bool is_extra = history->one_shot.has_ended;

	*out = (struct loop_output){.step_no = loop->n_step, .role = ROLE_NONE};
	if (!loop_accepts(loop, input))
		return ST_DIVERGED;
	loop->input = input;
	loop->out = out;
	history->active_ms = MAX(history->active_ms, input->active_ms);
	if (input->models)
		history_use_models(history, input->models);
	read_input(loop);

	if (input->type == INPUT_started)
		on_started(loop);
	else if (input->type == INPUT_resumed)
		on_resumed(loop);
	else if (input->type == INPUT_stopped)
		on_stopped(loop);
	else
		on_call_ended(loop);

	history->rejection = loop->parsed.rejection;
	history->rejected_role = out->role;
	if (input->stored) /* at the prices of that time */
		history->cost_micro_usd = spent_before + input->stored->cost_micro_usd;
	out->cost_micro_usd = history->cost_micro_usd - spent_before;
	if (is_extra)
		history->one_shot.extra_micro_usd += out->cost_micro_usd;
	out->action = step_action(history->arena, out);
	loop->n_step++;
	return ST_OK;
}

struct loop *loop_new(struct arena *arena, const struct job *job, const struct profile *profile)
{
	struct loop *loop = arena_alloc(arena, sizeof(*loop));

	loop->history = (struct history){
		.arena = arena,
		.job = job,
		.profile = profile,
		.evidence = job_evidence(arena, job, profile),
	};
	return loop;
}

void loop_use_memo(struct loop *loop, struct memo *memo)
{
	loop->history.memo = memo;
}

const struct call *loop_open(const struct loop *loop)
{
	return loop->is_open ? &loop->open : nullptr;
}

bool loop_is_for_another_call(const struct loop *loop, const struct response *response)
{
	if (!loop->is_open || format_has_trace_of(response->text, &loop->open.nonce))
		return false;
	const struct nonce other = format_first_nonce(response->text);
	struct prompt prompt = PROMPT;

	if (!*other.text)
		return false;
	prompt_write(&loop->history, &loop->open, &prompt);
	const bool is_planted = str_has(buf_view(&prompt.user), other.text);
	prompt_release(&prompt);
	return !is_planted;
}

void loop_prompt(const struct loop *loop, const struct call *call, struct prompt *out)
{
	prompt_write(&loop->history, call, out);
}

const struct history *loop_history(const struct loop *loop)
{
	return &loop->history;
}
