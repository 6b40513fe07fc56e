/*
 * revision/edit.c - what the next revision keeps when a person changes one text, without a model.
 *
 * The person edits the text, replaces words in many texts at once, or sends the text to review.
 * A changed text is checked first. If it was held, the change approves it and it stays held,
 * unless words were replaced in a text that someone must read. Every other text goes to review.
 */
#include "private.h"

#include "core/job/values.h"
#include "core/loop/failed_checks.h"
#include "core/loop/stop_reason.h"

/* Returns the name of a check that the edit fails and the text passed, or the absent string. */
static struct str newly_failed(struct arena *a, const struct current_text *current,
			       const struct answer *edit)
{
	const struct failed_checks before = failed_checks_of_edit(
		a, current->profile, &current->job, &current->text, &current->text);
	const struct failed_checks after =
		failed_checks_of_edit(a, current->profile, &current->job, &current->text, edit);

	for (const struct failed_check *now = after.failed; now < after.failed + after.n; now++) {
		int i = 0;

		while (i < before.n && before.failed[i].check != now->check)
			i++;
		if (i == before.n)
			return now->check->name;
	}
	return str_c(nullptr);
}

/* Whether a held text may stay held after words are replaced in it. Nobody reads it, so that must
 * not take the place of a review, of the override of a tool's finding, or of an approval that 0.4.0
 * has carried too far. */
static bool needs_no_reader(struct arena *a, const struct current_text *before,
			    const struct answer *edit)
{
	const struct revision own = {before->profile, &before->job, before->text};
	const struct texts override = before->standing.approval.override;

	if (own.profile->n_tool > 0 && tools_are_overridden(override))
		return false;
	return stakes_of_draft(own.job, own.profile, edit) != STAKES_HIGH &&
	       !(before->standing.approval.job_no &&
		 approval_find_gaps(a, before->approved, own).n);
}

static bool apply_edit(struct arena *a, const struct current_text *before, bool is_held,
		       const struct text_change *change, struct kept *kept,
		       struct decision_refusal *refusal)
{
	const struct profile *profile = before->profile;
	const bool was_read = change->cause == KEPT_BY_edit;
	const struct str override = was_read ? change->override : str_c(nullptr);
	struct str figures;

	if (!decision_check_edit(a, profile, &before->job, &before->text, &change->text, override,
				 &figures, refusal))
		return false;
	*refusal = (struct decision_refusal){.reason = STR("failed_check")};
	if (!was_read && (refusal->detail = newly_failed(a, before, &change->text)).p)
		return false;

	kept->parts = answer_split(a, profile, &change->text);
	kept->calculations = calculations_join(a, (struct calculations){0}, kept->calculations);
	kept->verdict_no = 0;
	kept->edit_no = kept->last_decision_no = KEPT_THIS_JOB;
	kept->has_private_value = (kept->has_private_value && !was_read) ||
				  has_private_value(a, before, &change->text);
	if (is_held && (was_read || needs_no_reader(a, before, &change->text))) {
		kept->plan = PLAN_check;
		kept->approval = (struct approval){.job_no = KEPT_THIS_JOB,
						   .reviewer = kept->actor,
						   .login = kept->login,
						   .override = decision_override_names(a, override),
						   .is_replacement = !was_read};
		kept->review_reason = reason_for_person(kept);
		kept->review_note = change->note; /* standard_texts() tells replacements by it */
	} else if (is_held) {
		const bool is_high =
			stakes_of_draft(&before->job, profile, &change->text) == STAKES_HIGH;

		kept->review_reason = is_high ? REASON(high_stakes) : REASON(needs_approval);
	}
	sort_figures(a, figures, kept);
	return true;
}

struct kept *revision_plan_change(struct arena *a, const struct current_text *before, bool is_held,
				  const struct text_change *change, struct str login,
				  struct decision_refusal *refusal)
{
	struct kept *kept = arena_alloc(a, sizeof(*kept));

	*kept = before->standing;
	kept->cause = change->cause;
	kept->actor = change->actor;
	kept->login = login;
	kept->plan = PLAN_review;
	kept->approval = (struct approval){0};
	if (change->cause != KEPT_BY_review)
		return apply_edit(a, before, is_held, change, kept, refusal) ? kept : nullptr;
	kept->sent_to_review_by = change->actor;
	kept->review_note = change->note;
	kept->review_reason = REASON(sent_to_review);
	return kept;
}

void revision_set_number(struct kept *kept, int64_t job_no)
{
	if (kept->edit_no == KEPT_THIS_JOB)
		kept->edit_no = kept->last_decision_no = job_no;
	if (kept->approval.job_no == KEPT_THIS_JOB)
		kept->approval.job_no = job_no;
}
