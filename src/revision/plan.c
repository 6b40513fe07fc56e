/*
 * revision/plan.c - the rules for what a rerun or a corrected row keeps.
 *
 * A new revision begins with everything that stands for the current text, and with the least work,
 * which is to check that text again. Each rule in the table below that applies takes something
 * away, or asks for more. Of two plans, `write` wins over `review`, and that over `critique`.
 *
 * Two things are never taken away by a change of the data or the profile: a person's edit, and the
 * need for a person's decision. So a text that loses its approval returns to review.
 */
#include "private.h"

#include "base/core/array.h"
#include "core/job/values.h"
#include "core/job/variables.h"
#include "core/loop/standard.h"
#include "core/loop/stop_reason.h"
#include "io/config/job_line.h"

#include <sys/param.h>

/* What a rule is tested on. */
struct change {
	struct arena *scratch;
	const struct current_text *current; /* with the fields of the later profile */
	struct revision before, later;
	struct str row_day;	 /* that of the new revision, unless it keeps the text */
	const struct kept *kept; /* what the rules so far have left */
};

/* ---- the conditions ---- */

static bool is_from_scratch(const struct change *c)
{
	return c->kept->cause == KEPT_BY_from_scratch;
}

static bool has_no_text(const struct change *c)
{
	return !c->current->text.text.p;
}

/* Only a response shows where it breaks off, so the loop might release the text if it were kept. */
static bool text_breaks_off(const struct change *c)
{
	return c->current->is_cut;
}

static bool has_same_standard_text(const struct change *c)
{
	const struct answer *old = c->before.job->standard_text, *new = c->later.job->standard_text;

	return str_eq(old ? answer_body(old) : STR_OF(""), new ? answer_body(new) : STR_OF(""));
}

/* The standard text newly applies, no longer applies, or has other words. A text on which a person
 * has worked is kept anyway, because their work would be lost. */
static bool standard_text_changed(const struct change *c)
{
	const struct job *before = c->before.job;
	const bool did_apply =
		standard_is_used(before) || str_is(before->standard, STANDARD_REVISED);

	if (c->kept->edit_no || c->kept->change_requests.n)
		return false;
	if (!standard_is_used(c->later.job))
		return c->current->is_standard;
	return !did_apply || !has_same_standard_text(c);
}

/* The text was written from other values. That includes a private one which a person has typed. */
static bool is_outdated(const struct change *c)
{
	const struct answer *text = &c->current->text;
	const struct str words = answer_words(c->scratch, c->later.profile, text);

	return !has_same_visible_values(c->scratch, c->before, c->later) ||
	       !str_eq(variables_mask(c->scratch, c->before.job, words),
		       variables_mask(c->scratch, c->later.job, words)) ||
	       output_find_defect(c->scratch, c->later.profile, c->later.job, text).field.p;
}

static bool model_text_outdated(const struct change *c)
{
	return !c->kept->edit_no && is_outdated(c);
}

/* A new reading could keep more, or other passages. */
static bool reading_changed(const struct change *c)
{
	const struct profile *before = c->before.profile, *later = c->later.profile;
	const struct limits *old = &c->before.job->limits, *new = &c->later.job->limits;
	bool has_more_room = new->max_total_tokens > old->max_total_tokens ||
			     new->max_cost_micro_usd > old->max_cost_micro_usd;

	for (enum role role = 0; role < N_ROLES; role++)
		has_more_room |= profile_model(later, role)->context_tokens >
				 profile_model(before, role)->context_tokens;
	return !str_eq(c->before.job->spec.task, c->later.job->spec.task) ||
	       (has_more_room && c->before.job->spec.excerpts->has_dropped);
}

/* A text on which a person has worked keeps its excerpts, and needs a person anyway. */
static bool excerpts_outdated(const struct change *c)
{
	return c->before.job->spec.excerpts && !c->kept->last_decision_no &&
	       !c->kept->change_requests.n && reading_changed(c);
}

static bool edit_outdated(const struct change *c)
{
	return c->kept->edit_no && is_outdated(c);
}

static bool edit_still_outdated(const struct change *c)
{
	return c->kept->is_edit_outdated;
}

static bool approval_has_gap(const struct change *c)
{
	return c->kept->approval.job_no &&
	       approval_find_gaps(c->scratch, c->current->approved, c->later).n;
}

/* A message can name any profile version, so only a rerun carries an approval to another one. Up to
 * 0.4.0 a message did too, so the version that it was carried to then proves nothing. */
static bool row_has_other_version(const struct change *c)
{
	const struct approval *approval = &c->kept->approval;

	if (!approval->job_no || c->kept->cause != KEPT_BY_row)
		return false;
	return !is_same_version(c->before.profile, c->later.profile) ||
	       (!approval->is_compared &&
		!is_same_version(c->current->approved.profile, c->later.profile));
}

/* Whoever approved the text could not know that an earlier output would be withdrawn. */
static bool predates_withdrawal(const struct change *c)
{
	return c->current->predates_withdrawal;
}

/* Without its override, the text would fail a check, and a model would repair it. */
static bool override_is_lost(const struct change *c)
{
	return c->current->standing.approval.override.n && !c->kept->approval.job_no;
}

/* The standard text shows the models which voice to keep. */
static bool loop_rules_changed(const struct change *c)
{
	return !has_same_critique_rules(c->before.profile, c->later.profile) ||
	       (!c->current->is_standard && !has_same_standard_text(c));
}

/* Only the generator can apply the new rules then. */
static bool new_rules_lack_critic(const struct change *c)
{
	return !profile_has_role(c->later.profile, ROLE_CRITIC) && !c->kept->last_decision_no &&
	       loop_rules_changed(c);
}

static bool row_is_in_review(const struct change *c)
{
	const enum stop_reason reason = stop_reason_read(c->kept->review_reason);

	if (c->current->is_retry && reason == STOP_request_failed)
		return false;
	/* The database sends the new revision to review too, if the doubt still holds. */
	if (reason == STOP_opted_out || reason == STOP_conflicting_rows ||
	    reason == STOP_row_missing || reason == STOP_filter_mismatch)
		return false;
	return c->kept->cause == KEPT_BY_row && reason != STOP_NONE &&
	       !stop_reason_is_external(reason);
}

/* A new loop would know nothing of it, and its critic may miss the passage as the first one did. */
static bool has_open_objection(const struct change *c)
{
	return c->kept->has_open_objection;
}

/* The objection is from a revision that was cut short, so there is no review to return to. */
static bool objection_is_unseen(const struct change *c)
{
	return has_open_objection(c) && !c->kept->review_reason.p && !reason_for_person(c->kept).p;
}

/* A kept text keeps its day, so a row that returns after a cancellation could send an old one. */
static bool is_late_without_hold(const struct change *c)
{
	return c->kept->cause == KEPT_BY_row && c->later.profile->send && !c->later.job->is_held &&
	       job_line_is_late(c->later.job->today, c->row_day);
}

static bool is_late_and_unseen(const struct change *c)
{
	return is_late_without_hold(c) && !row_is_in_review(c) && !reason_for_person(c->kept).p;
}

/* The switch has no default, so that the compiler reports a new stop reason. */
static bool loop_gave_up(const struct change *c)
{
	switch (stop_reason_read(c->kept->review_reason)) {
	case STOP_NONE: /* the text is not in review */
	/* The text only awaits a decision. */
	case STOP_changes_requested:
	case STOP_referred:
	case STOP_spot_check_failed:
	case STOP_opted_out:
	case STOP_conflicting_rows:
	case STOP_row_missing:
	case STOP_filter_mismatch:
	case STOP_sent_to_review:
	case STOP_needs_approval:
	case STOP_high_stakes:
		return false;
	case STOP_checks_failed:
	case STOP_critique_invalid:
	case STOP_unactionable:
	case STOP_contradiction:
	case STOP_repeated_critique:
	case STOP_not_converging:
	case STOP_no_progress:
	case STOP_loop_detected:
	case STOP_max_iterations:
	case STOP_passages_dropped:
	case STOP_nothing_chosen:
	case STOP_request_too_large:
	case STOP_budget:
	case STOP_timeout:
	case STOP_truncated:
	case STOP_model_refusal:
	case STOP_content_filter:
	case STOP_response_invalid:
	case STOP_request_failed:
	case STOP_expired:
	case STOP_diverged:
	/* These never open a review. */
	case STOP_no_issues:
	case STOP_confidence_gate:
	case STOP_oneshot:
	case STOP_checks_passed:
	case STOP_standard_text:
	case STOP_kept:
	case STOP_canceled:
	case STOP_superseded:
	case STOP_poison:
		break;
	}
	return true;
}

/* Neither has the critic passed the text, nor will a person decide. */
static bool nobody_vouches(const struct change *c)
{
	return !c->kept->verdict_no && !reason_for_person(c->kept).p;
}

/* ---- the rules ---- */

enum loss {
	NOTHING = 0,
	VERDICT = 1 << 0,
	APPROVAL = 1 << 1, /* with its overrides */
	/* What was established against the old values: the text's figures and reviewers' requests.
	 * The edit is then outdated until a person decides again. */
	FINDINGS = 1 << 2,
};

/* They are tested in this order, until one says to write the text again. */
/* clang-format off */
static const struct rule {
	bool (*applies)(const struct change *);
	enum kept_plan plan;
	enum loss loses;
} rules[] = {
	/* If                   the plan is at least, and the text loses */
	{is_from_scratch,       PLAN_write,           NOTHING},
	{has_no_text,           PLAN_write,           NOTHING},
	{text_breaks_off,       PLAN_write,           NOTHING},
	{standard_text_changed, PLAN_write,           NOTHING},
	{model_text_outdated,   PLAN_write,           NOTHING},
	{excerpts_outdated,     PLAN_write,           NOTHING},
	{new_rules_lack_critic, PLAN_write,           NOTHING},
	{is_late_and_unseen,    PLAN_write,           NOTHING},
	{objection_is_unseen,   PLAN_write,           NOTHING},
	{is_late_without_hold,  PLAN_check,           APPROVAL},
	{edit_outdated,         PLAN_review,          VERDICT | APPROVAL | FINDINGS},
	{edit_still_outdated,   PLAN_review,          NOTHING},
	{approval_has_gap,      PLAN_check,           APPROVAL},
	{row_has_other_version, PLAN_check,           APPROVAL},
	{predates_withdrawal,   PLAN_check,           APPROVAL},
	{override_is_lost,      PLAN_review,          NOTHING},
	{row_is_in_review,      PLAN_review,          NOTHING},
	{has_open_objection,    PLAN_review,          VERDICT | APPROVAL},
	{loop_rules_changed,    PLAN_critique,        VERDICT},
	{loop_gave_up,          PLAN_critique,        NOTHING},
	{nobody_vouches,        PLAN_critique,        NOTHING},
};
/* clang-format on */

static void apply_rules(const struct change *change, struct kept *kept)
{
	kept->plan = PLAN_check;
	for (size_t i = 0; i < ARRAY_LEN(rules) && kept->plan != PLAN_write; i++) {
		if (!rules[i].applies(change))
			continue;
		kept->plan = MIN(kept->plan, rules[i].plan);
		if (rules[i].loses & VERDICT)
			kept->verdict_no = 0;
		if (rules[i].loses & APPROVAL)
			kept->approval = (struct approval){0};
		if (rules[i].loses & FINDINGS) {
			kept->derived_figures.n = kept->confirmed_figures.n = 0;
			kept->change_requests.n = 0;
			kept->is_edit_outdated = true;
		}
	}
	kept->approval.is_compared = kept->approval.job_no != 0;
}

/* ---- the new revision ---- */

struct str reason_for_person(const struct kept *kept)
{
	const enum stop_reason so_far = stop_reason_read(kept->review_reason);
	const bool says_why = so_far == STOP_changes_requested || so_far == STOP_spot_check_failed;

	if (kept->referral.p)
		return REASON(referred);
	if (kept->sent_to_review_by.p)
		return says_why && kept->plan != PLAN_write ? kept->review_reason
							    : REASON(sent_to_review);
	return kept->last_decision_no ? REASON(needs_approval) : str_c(nullptr);
}

/* Excerpts were chosen for the job's values, and are offsets in its sources. */
static bool has_same_sources(const struct change *c)
{
	return c->before.job->spec.excerpts &&
	       has_same_visible_values(c->scratch, c->before, c->later);
}

/* Whether a text that is written again can do without another reading. */
static bool may_skip_reading(const struct change *c)
{
	return !is_from_scratch(c) && c->later.profile->long_sources == LONG_SOURCES_EXCERPT &&
	       has_same_sources(c) && !reading_changed(c);
}

/* Adds what the loop needs to know about a text that is kept. */
static void keep_text(struct arena *a, const struct change *c, struct kept *kept)
{
	struct str *request = arena_array(a, struct str, kept->change_requests.n);
	const struct str for_person = reason_for_person(kept);

	for (int i = 0; i < kept->change_requests.n; i++) {
		request[i] = variables_mask(a, c->before.job, kept->change_requests.text[i]);
		request[i] = variables_mask(a, c->later.job, request[i]);
	}
	kept->change_requests.text = request;
	kept->changed_checks = changed_checks(a, c->before, c->later);
	if (!has_same_sources(c))
		kept->excerpts = str_c(nullptr);
	if (for_person.p || kept->plan != PLAN_review)
		kept->review_reason = for_person;
}

/* Records that this rerun has changed the fixed text around an approved body. */
static void add_rerun(struct arena *a, struct approval *approval, int64_t rerun_no)
{
	const int n = approval->reruns.n;
	struct str *number = arena_array(a, struct str, n + 1);

	for (int i = 0; i < n; i++)
		number[i] = approval->reruns.text[i];
	number[n] = arena_int(a, rerun_no);
	approval->reruns = (struct texts){number, n + 1};
}

/* Keeps only whether a person must decide. */
static struct kept written_again(const struct kept *kept, bool stays_referred)
{
	struct kept anew = {.cause = kept->cause,
			    .plan = PLAN_write,
			    .from_no = kept->from_no,
			    .sent_to_review_by = kept->sent_to_review_by,
			    .review_note = kept->review_note};

	if (kept->cause != KEPT_BY_from_scratch)
		anew.last_decision_no = kept->last_decision_no;
	if (stays_referred)
		anew.referral = kept->referral;
	anew.review_reason = reason_for_person(&anew);
	return anew;
}

static void set_today(struct arena *a, struct job *job, const struct profile *profile,
		      struct str today)
{
	if (str_eq(job->today, today))
		return;
	job_set_today(a, job, profile, today);
	standard_choose(a, job, profile);
}

bool revision_keep_unchanged(struct arena *a, const struct current_text *before,
			     const struct profile *profile, struct job *job)
{
	struct kept *kept = arena_alloc(a, sizeof(*kept));
	const struct current_text current = with_fields_of(a, before, profile);
	const struct change change = {.scratch = a,
				      .current = &current,
				      .before = {current.profile, &current.job, before->text},
				      .later = {profile, job, current.text},
				      .kept = kept};

	if (has_no_text(&change))
		return false;
	set_today(a, job, profile, current.job.today);
	*kept = current.standing;
	kept->plan = PLAN_check;
	keep_text(a, &change, kept);
	return !(current.is_standard && standard_text_changed(&change)) &&
	       has_same_output(a, change.before, change.later) && kept_attach(a, job, kept);
}

void revision_plan(struct arena *a, const struct current_text *before, enum kept_cause cause,
		   int64_t rerun_no, const struct profile *profile, struct job *job)
{
	/* Without a campaign, unrelated profiles share their ids. */
	if (before->profile && !profile->campaign.p &&
	    !str_eq(before->profile->name, profile->name))
		return;

	struct kept *kept = arena_alloc(a, sizeof(*kept));
	const struct current_text current = with_fields_of(a, before, profile);
	const struct change change = {.scratch = arena_new(),
				      .current = &current,
				      .before = {current.profile, &current.job, before->text},
				      .later = {profile, job, current.text},
				      .row_day = job->today,
				      .kept = kept};

	if (current.profile) /* a kept text keeps its day */
		set_today(a, job, profile, current.job.today);
	*kept = current.standing;
	kept->cause = cause;
	kept->actor = kept->login = str_c(nullptr);
	apply_rules(&change, kept);
	if (kept->plan != PLAN_write)
		keep_text(a, &change, kept);
	if (kept->plan != PLAN_write && kept->approval.job_no && cause == KEPT_BY_rerun &&
	    !has_same_output(change.scratch, change.before, change.later))
		add_rerun(a, &kept->approval, rerun_no);

	const bool is_same_case =
		kept->referral.p && current.profile &&
		has_same_visible_values(change.scratch, change.before, change.later);
	const struct str excerpts = may_skip_reading(&change) ? kept->excerpts : str_c(nullptr);

	arena_free(change.scratch);
	if (kept->plan != PLAN_write && kept_attach(a, job, kept)) {
		if (standard_is_used(job) && !current.is_standard)
			job->standard = STR_OF(STANDARD_REVISED);
		return;
	}
	set_today(a, job, profile, change.row_day);
	/* With the standard text, no model could ask for a person again. */
	*kept = written_again(kept, is_same_case && standard_is_used(job));
	kept->excerpts = excerpts;
	if (!kept_attach(a, job, kept)) /* the job leaves no room at all */
		job->stakes = kept->review_reason.p ? STAKES_HIGH : job->stakes;
}
