/*
 * loop/loop.c - the critic-refiner loop. loop_step() takes one input for a job, and either opens
 * the job's next call or ends the job.
 *
 * The happy path has one step for each response:
 *
 *	on_started()   calls the generator for a draft.
 *	on_draft()     runs the checks on the draft, and then starts the first tool, if any.
 *	               While a hard check fails, it calls the refiner for a repair instead.
 *	on_repair()    keeps the repair if it is closer to passing, and continues in the same way.
 *	on_findings()  starts the next tool. After the last one, it calls the critic.
 *	on_critique()  accepts a draft that passes. Otherwise it calls the refiner with the issues.
 *	on_refinement()
 *	               applies the refiner's edits. The new draft goes back to the tools and critic.
 *
 * There are three variations. A job that supplies a draft skips the generator. A profile may
 * request two candidates for the first draft, which the critic compares. The critic is skipped in
 * oneshot and repair mode, and for drafts that pass the confidence gate.
 *
 * What can go wrong:
 *
 *   - A call would exceed the job's token, cost or time limit. check_limits() denies it.
 *   - A response has a defect, such as the wrong format. repeat_call() tries once more, and
 *     explains the defect in the prompt.
 *   - The repeat fails too. skip_or_give_up() continues only if the call was optional.
 *   - Refinement makes no progress (stuck.c), or max_repairs or max_refinements is reached.
 *   - The worker dies. Another replays the stored steps, and on_resumed() resends the open call.
 *     A replay takes check results and estimates from the step's journal (journal.h).
 *
 * A job that cannot continue usually ends in give_up(), which escalates its best draft for review.
 * Only accept_draft() can release an output, so an error is never mistaken for a pass.
 */
#include "loop/loop.h"

#include "charge.h"
#include "job/anchor.h"
#include "job/given.h"
#include "job/stakes.h"
#include "loop/cap.h"
#include "loop/compare.h"
#include "loop/journal.h"
#include "loop/one_shot.h"
#include "loop/prompt.h"
#include "loop/refine/repair.h"
#include "stuck.h"

#include <sys/param.h>

struct loop {
	struct history history;
	int n_step;
	bool is_open;	  /* false before the first step and after the last */
	struct call open; /* the call awaiting a response */
	struct call last; /* the latest call that was opened or denied by check_limits() */

	/* The step in progress. */
	const struct loop_input *input;
	struct loop_output *out;
	struct journal journal;
};

/* The loop is a cycle, so these are called before they are defined. */
static void assess_draft(struct loop *loop, const struct draft *draft);
static void refine(struct loop *loop, const struct draft *draft);
static void refine_if_allowed(struct loop *loop, const struct draft *draft);
static void add_refined_draft(struct loop *loop);
static void next_candidate(struct loop *loop, const struct call *call, enum stop_reason reason);
static void skip_or_give_up(struct loop *loop, const struct call *call, enum stop_reason reason);

/* ---- ending a job ---- */

static void finish(struct loop *loop, enum stop_reason reason, int draft_no)
{
	loop->is_open = false;
	loop->out->call = NULL;
	loop->out->finished = true;
	loop->out->finish = (struct finish){
		.reason = reason,
		.draft_no = draft_no,
		.cap = cap_name(&loop->history, reason, &loop->last, loop->input),
	};
}

static void give_up(struct loop *loop, enum stop_reason reason)
{
	finish(loop, reason, history_best_draft(&loop->history));
}

static enum stakes stakes_of(const struct history *history, const struct draft *draft)
{
	const struct answer answer = answer_of_draft(draft);

	return stakes_of_draft(history->job, history->profile, &answer);
}

/* Releases a good draft, unless it needs review because of a change request or high stakes. This is
 * the last guard against a figure that is neither copied nor supported, and against a value that
 * must not be printed, whatever the settings. */
static void accept_draft(struct loop *loop, enum stop_reason reason, const struct draft *draft)
{
	const struct job *job = loop->history.job;
	const struct answer answer = answer_of_draft(draft);
	struct err unused;

	if (!history_is_accounted(&loop->history, draft) ||
	    !output_may_release(loop->history.profile, job, &answer, &unused))
		reason = STOP_checks_failed;
	else if (job->round)
		reason = STOP_changes_requested;
	else if (stakes_of(&loop->history, draft) == STAKES_HIGH)
		reason = STOP_high_stakes;
	finish(loop, reason, draft->no);
}

/* ---- calls ---- */

/* Returns STOP_NONE if the job stays within its limits even if @n_attempts cost their reserve. */
static enum stop_reason check_limits(const struct loop *loop, const struct call *call,
				     int n_attempts, int64_t active_ms)
{
	const struct history *history = &loop->history;
	const struct limits *limits = &history->job->limits;
	const int64_t tokens = history->input_tokens + history->output_tokens +
			       n_attempts * call->reserve_tokens + call->ahead_tokens;
	const int64_t micro_usd = history->cost_micro_usd + n_attempts * call->reserve_micro_usd +
				  call->ahead_micro_usd;

	if (tokens > limits->max_total_tokens || micro_usd > limits->max_cost_micro_usd)
		return STOP_budget;
	if (active_ms >= call->end_ms)
		return STOP_timeout;
	return STOP_NONE;
}

/* Makes @call the output of this step. Returns STOP_NONE, or the limit that prevents it. */
static enum stop_reason open_call(struct loop *loop, struct call call)
{
	const int64_t active_ms = loop->history.active_ms;
	enum stop_reason reason;

	if (!call.model)
		call.model = profile_model(loop->history.profile, call.role);
	if (loop->journal.is_replay) { /* the job went on, so it does not matter which limit */
		reason = journal_recall_call(&loop->journal, &call) ? STOP_NONE : STOP_budget;
	} else {
		charge_ahead(&loop->history, loop->input->at_ms, &call, loop->input->prompt);
		reason = check_limits(loop, &call, 1, active_ms);
	}
	loop->last = call;
	if (reason != STOP_NONE) {
		loop->journal.n_denied++;
		return reason;
	}
	call.timeout_ms = MIN(call.model->timeout_ms, call.end_ms - active_ms);
	loop->open = call;
	loop->is_open = true;
	loop->out->call = &loop->open;
	return STOP_NONE;
}

/* Like open_call(), but first assigns a new call its number, nonce and deadline. */
static enum stop_reason try_call(struct loop *loop, struct call call)
{
	struct history *history = &loop->history;

	call.no = history->n_calls;
	call.nonce = format_nonce(history->job, call.no);
	call.end_ms = cap_end_ms(history, &call);

	const enum stop_reason reason = open_call(loop, call);

	if (reason == STOP_NONE)
		history->n_calls++;
	return reason;
}

/* Opens a required call, or ends the job if a limit prevents it. */
static void call_or_give_up(struct loop *loop, struct call call)
{
	const enum stop_reason reason = try_call(loop, call);

	if (reason != STOP_NONE)
		give_up(loop, reason);
}

/* Repeats a call whose response had defects. If it was already a repeat, fails with @reason. */
static void repeat_call(struct loop *loop, const struct call *call, struct defects defects,
			enum stop_reason reason)
{
	if (!call->is_repeat) {
		struct call again = *call;

		again.is_repeat = true;
		again.defects = defects;
		reason = try_call(loop, again);
	}
	if (reason != STOP_NONE)
		skip_or_give_up(loop, call, reason);
}

static void repeat_critic_call(struct loop *loop, const struct call *call,
			       struct str invalid_reason)
{
	struct defects defects = DEFECT(DEFECT_FORMAT);

	defects.detail[DEFECT_FORMAT] = invalid_reason;
	repeat_call(loop, call, defects, STOP_critique_invalid);
}

/* ---- the happy path, in order ---- */

static const struct draft *add_first_draft(struct loop *loop, const struct answer *answer,
					   enum origin origin)
{
	struct draft draft = draft_of_answer(answer);

	draft.origin = origin;
	history_check_draft(&loop->history, &draft);
	loop->out->draft = loop->journal.checked = history_add_draft(&loop->history, &draft);
	return loop->out->draft;
}

static void on_started(struct loop *loop)
{
	struct history *history = &loop->history;

	if (loop->input->models)
		history_use_models(history, loop->input->models);
	if (history->job->n_draft_part == 0) {
		call_or_give_up(loop, (struct call){.role = ROLE_GENERATOR, .draft_no = -1});
		return;
	}

	const struct answer given = given_draft(history->arena, history->job, history->profile);
	const struct draft *draft = add_first_draft(loop, &given, ORIGIN_supplied);

	if (history->job->failed_spot_check)
		finish(loop, STOP_spot_check_failed, draft->no);
	else if (history_has_given_issues(history, draft->no))
		refine(loop, draft);
	else
		assess_draft(loop, draft);
}

static void on_draft(struct loop *loop, const struct call *call)
{
	struct answer answer;

	if (!answer_read(&loop->history, call, loop->input->response.text, &answer)) {
		repeat_call(loop, call, DEFECT(DEFECT_FORMAT), STOP_model_refusal);
		return;
	}

	const struct defects defects = history_find_defects(&loop->history, &answer);

	if (defects.kinds) {
		repeat_call(loop, call, defects, STOP_model_refusal);
		return;
	}

	const struct draft *draft = add_first_draft(loop, &answer, ORIGIN_generated);

	if (loop->history.profile->candidates > 1)
		next_candidate(loop, call, STOP_NONE);
	else
		assess_draft(loop, draft);
}

static bool may_repair(const struct history *history)
{
	return history->profile->mode != MODE_ONESHOT &&
	       history->n_repairs < history->job->limits.max_repairs;
}

/* Each repair that is kept is closer to passing, so @draft is the closest one. It is escalated even
 * if an earlier draft passed its checks, because only @draft has the critic's issues fixed. */
static void repair(struct loop *loop, const struct draft *draft)
{
	struct history *history = &loop->history;

	if (!may_repair(history)) {
		finish(loop, STOP_checks_failed, draft->no);
		return;
	}
	history->n_repairs++;
	history->refinement = repair_plan(history, draft);
	call_or_give_up(loop, repair_call(history->refinement));
}

static void on_repair(struct loop *loop, const struct call *call)
{
	struct history *history = &loop->history;
	struct refinement_result *result = arena_alloc(history->arena, sizeof(*result));

	loop->out->refinement = result;
	if (repair_apply(history, history->refinement, call, loop->input->response.text, result)) {
		add_refined_draft(loop);
		return;
	}
	history->rejected[history->n_rejected++] = result->rejected;
	repair(loop, history->refinement->draft);
}

/* A low-stakes first draft skips the critic if the generator is confident, nothing is flagged,
 * and no figure is derived. A replayed step did not end the job, so its draft did not pass. */
static bool passes_gate(const struct history *history, const struct draft *draft)
{
	const struct profile *profile = history->profile;

	return profile->gate && !history_is_replaying(history) && draft->from < 0 &&
	       stakes_of(history, draft) == STAKES_LOW &&
	       draft->confidence_permille >= profile->gate_permille && draft->n_failed == 0 &&
	       draft->figures.n_derived == 0 &&
	       history_findings(history, draft->no, ISSUE_SEVERITY_MIN, NULL) == 0;
}

/* Takes the draft to its next stage: repairs, then each tool, then the critic if there is one. */
static void assess_draft(struct loop *loop, const struct draft *draft)
{
	const struct history *history = &loop->history;
	const struct profile *profile = history->profile;
	int n_done;

	one_shot_end(&loop->history, draft);
	history_tool_results(history, draft->no, &n_done);

	const bool has_findings =
		history_findings(history, draft->no, profile->severity_threshold, NULL) > 0;

	if (draft->n_hard_failed > 0 && profile->mode != MODE_ONESHOT) {
		repair(loop, draft);
	} else if (n_done < profile->n_tool) {
		call_or_give_up(loop, (struct call){.role = ROLE_TOOL,
						    .model = &profile->tool[n_done].model,
						    .draft_no = draft->no});
	} else if (profile->mode == MODE_ONESHOT) {
		if (draft->n_hard_failed > 0 || has_findings)
			give_up(loop, STOP_checks_failed);
		else
			accept_draft(loop, STOP_oneshot, draft);
	} else if (profile->mode == MODE_REPAIR) {
		if (has_findings)
			refine_if_allowed(loop, draft);
		else
			accept_draft(loop, STOP_checks_passed, draft);
	} else if (passes_gate(history, draft)) {
		accept_draft(loop, STOP_confidence_gate, draft);
	} else {
		call_or_give_up(loop, (struct call){.role = ROLE_CRITIC,
						    .want = WANT_CRITIQUE,
						    .draft_no = draft->no});
	}
}

/* Invalid tool output is not retried, because the tool would print the same thing again. */
static void on_findings(struct loop *loop, const struct call *call)
{
	loop->out->critique = history_add_tool_result(&loop->history, call, &loop->input->response);
	if (loop->out->critique->valid)
		assess_draft(loop, &loop->history.draft[call->draft_no]);
	else
		give_up(loop, STOP_request_failed);
}

static void on_critique(struct loop *loop, const struct call *call)
{
	struct history *history = &loop->history;
	const struct profile *profile = history->profile;
	struct draft *draft = &history->draft[call->draft_no];
	struct critique *critique = history_add_critique(history);
	const struct str response = loop->input->response.text;

	if (loop->journal.is_replay)
		critique_replay(history->arena, profile, history->job, &call->nonce, response,
				draft, !str_is(loop->journal.critique, JOURNAL_INVALID), critique);
	else
		critique_read(history->arena, profile, history->job, &call->nonce, response, draft,
			      critique);
	critique->draft_no = draft->no;
	loop->out->critique = critique;
	if (!critique->valid) {
		repeat_critic_call(loop, call, critique->invalid_reason);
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
		repeat_call(loop, call, DEFECT(DEFECT_UNACTIONABLE), STOP_unactionable);
		return;
	}
	history->n_iterations++;
	if (passes) {
		accept_draft(loop, STOP_no_issues, draft);
		return;
	}

	/* The similarity of two critiques is an estimate, and a replayed step went on. */
	if (!loop->journal.is_replay && stuck_critique(history, critique))
		give_up(loop, STOP_repeated_critique);
	else
		refine_if_allowed(loop, draft);
}

/* For the issues of the critic or a tool. Those that come with the job are not counted. */
static void refine_if_allowed(struct loop *loop, const struct draft *draft)
{
	if (loop->history.n_refinements == loop->history.job->limits.max_refinements) {
		give_up(loop, STOP_max_iterations);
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

	loop->history.refinement = refinement;
	call_or_give_up(loop, (struct call){.role = ROLE_REFINER,
					    .want = refinement->whole ? WANT_DRAFT : WANT_EDITS,
					    .draft_no = draft->no});
}

/* Adds the draft that results from the accepted edits, and starts the next iteration. */
static void add_refined_draft(struct loop *loop)
{
	const struct draft *draft =
		history_add_draft(&loop->history, loop->history.refinement->result);

	loop->out->draft = draft;
	if (stuck_draft(&loop->history, draft))
		give_up(loop, STOP_loop_detected);
	else
		assess_draft(loop, draft);
}

static void on_refinement(struct loop *loop, const struct call *call)
{
	struct history *history = &loop->history;
	struct refinement_result *result = arena_alloc(history->arena, sizeof(*result));
	const struct defects defects = refinement_apply(history, history->refinement, call,
							loop->input->response.text, result);
	const bool is_only_format = defects.kinds == DEFECT(DEFECT_FORMAT).kinds;

	loop->out->refinement = result;
	if (!defects.kinds) {
		add_refined_draft(loop);
		return;
	}
	history->rejected[history->n_rejected++] = result->rejected;
	/* The refiner first gets a chance to keep the checks within the flagged spans. If its
	 * second response breaks one too, a repair can still save the edits. */
	history->refinement->may_break_checks = may_repair(history);
	repeat_call(loop, call, defects, is_only_format ? STOP_model_refusal : STOP_no_progress);
}

/* ---- two candidates for the first draft ---- */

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

		if (try_call(loop, comparison) == STOP_NONE)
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
		const enum stop_reason denied = try_call(loop, second);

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
		give_up(loop, reason);
}

static void on_comparison(struct loop *loop, const struct call *call)
{
	struct history *history = &loop->history;
	struct comparison *comparison = &history->comparison[history->n_comparison];

	*comparison = (struct comparison){.first_no = call->draft_no};
	loop->out->comparison = comparison;
	if (!compare_read(history->arena, loop->input->response.text, &call->nonce, comparison)) {
		repeat_critic_call(loop, call, comparison->invalid_reason);
		return;
	}
	history->n_comparison++;
	choose_candidate(loop);
}

/* ---- failures ---- */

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
	} else if (call->role == ROLE_REFINER && history->refinement->result) {
		add_refined_draft(loop); /* some edits were accepted */
	} else {
		give_up(loop, reason);
	}
}

/* A repeat needs a higher output cap, or the response would be truncated again. */
static void on_truncated(struct loop *loop, const struct call *call)
{
	struct call longer = *call;

	if (cap_widen(&loop->history, &loop->input->response, &longer))
		repeat_call(loop, &longer, DEFECT(DEFECT_TRUNCATED), STOP_truncated);
	else
		skip_or_give_up(loop, call, STOP_truncated);
}

/* The worker gave up, because a limit prevents another attempt or the request keeps failing. It
 * gives up on a rate-limited request only if the model serves smaller ones. */
static enum stop_reason failure_reason(struct loop *loop, const struct call *call)
{
	const enum response_class class = loop->input->response.class;
	const enum stop_reason limit = check_limits(loop, call, 1, loop->history.active_ms);

	if (class == RESPONSE_too_large)
		return STOP_request_too_large;
	if (limit != STOP_NONE)
		return limit;
	return class == RESPONSE_rate_limited ? STOP_request_too_large : STOP_request_failed;
}

static void on_call_failed(struct loop *loop, const struct call *call)
{
	const enum stop_reason reason = failure_reason(loop, call);

	if (call->role == ROLE_TOOL)
		loop->out->critique =
			history_add_tool_result(&loop->history, call, &loop->input->response);
	skip_or_give_up(loop, call, reason);
}

/* Another worker took over the job. Reopens the call, with that worker's current model. */
static void on_resumed(struct loop *loop)
{
	struct history *history = &loop->history;
	struct call call = loop->open;

	charge_reserve(history, &call, loop->input->n_lost);
	if (loop->input->models)
		history_use_models(history, loop->input->models);
	if (call.role != ROLE_TOOL)
		call.model = profile_model(history->profile, call.role);

	const enum stop_reason reason = open_call(loop, call);

	if (reason != STOP_NONE)
		skip_or_give_up(loop, &call, reason);
}

static void on_stopped(struct loop *loop)
{
	const struct loop_input *input = loop->input;

	charge_reserve(&loop->history, &loop->open, input->n_lost);
	if (input->stop == STOP_poison)
		finish(loop, STOP_poison, -1);
	else
		give_up(loop, input->stop);
}

/* ---- one step ---- */

/* Charges the open call, and dispatches its response to the matching handler. */
static void on_call_ended(struct loop *loop)
{
	const struct loop_input *input = loop->input;
	const struct call call = loop->open; /* copied, because the next call overwrites it */

	loop->out->role = call.role;
	loop->out->model = call.model;
	charge_reserve(&loop->history, &call, input->n_maybe_billed);
	if (input->type == INPUT_call_failed) {
		on_call_failed(loop, &call);
		return;
	}
	charge_response(&loop->history, input, &call);
	cap_learn(&loop->history, &call, &input->response);
	history_note_model(&loop->history, &call, &input->response);
	if (!loop->journal.is_replay)
		loop->journal.was_prompt_truncated =
			prompt_was_truncated(&loop->history, &call, &input->response);

	if (loop->journal.was_prompt_truncated)
		skip_or_give_up(loop, &call, STOP_truncated);
	else if (input->response.class == RESPONSE_truncated)
		on_truncated(loop, &call);
	else if (input->response.class != RESPONSE_complete)
		skip_or_give_up(loop, &call, STOP_model_refusal);
	else if (call.is_repair)
		on_repair(loop, &call);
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

/* Whether the input is valid in this state. If not, there is a bug or the replay has diverged. */
static bool is_possible(const struct loop *loop, const struct loop_input *input)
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

enum status loop_step(struct loop *loop, const struct loop_input *input, struct loop_output *out)
{
	struct history *history = &loop->history;
	const int64_t spent_before = history->cost_micro_usd;
	const bool is_extra = history->one_shot.has_ended;

	*out = (struct loop_output){.step_no = loop->n_step, .role = ROLE_NONE};
	if (!is_possible(loop, input))
		return ST_DIVERGED;
	loop->journal = (struct journal){0};
	if (input->journal.p && !journal_read(history, input->journal, &loop->journal))
		return ST_DIVERGED;
	loop->input = input;
	loop->out = out;
	history->active_ms = MAX(history->active_ms, input->active_ms);

	if (input->type == INPUT_started)
		on_started(loop);
	else if (input->type == INPUT_resumed)
		on_resumed(loop);
	else if (input->type == INPUT_stopped)
		on_stopped(loop);
	else
		on_call_ended(loop);

	if (input->is_stored) /* at the prices of that time */
		history->cost_micro_usd = spent_before + input->stored_micro_usd;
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
		.journal = &loop->journal,
	};
	return loop;
}

const struct call *loop_open(const struct loop *loop)
{
	return loop->is_open ? &loop->open : NULL;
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

enum stop_reason loop_may_retry(const struct loop *loop, int n_maybe_billed, int64_t active_ms)
{
	return check_limits(loop, &loop->open, 1 + n_maybe_billed, active_ms);
}

void loop_prompt(const struct loop *loop, const struct call *call, struct prompt *out)
{
	prompt_write(&loop->history, call, out);
}

const struct history *loop_history(const struct loop *loop)
{
	return &loop->history;
}
