/*
 * core/loop/one_shot.c - applies the rules of one-shot mode to a first draft that was made in any
 * mode.
 */
#include "core/loop/one_shot.h"

#include "core/job/stakes.h"
#include "core/loop/compare.h"

void one_shot_end(struct history *history, const struct draft *draft)
{
	if (history->one_shot.has_ended)
		return;
	history->one_shot.has_ended = true;
	history->one_shot.draft = draft;
}

/* What the loop leaves to its critic is a failed check without one; see DERIVED_FAILS. */
static bool passes_checks(const struct draft *draft)
{
	for (int i = 0; i < draft->n_result; i++)
		if (draft->result[i].status == CHECK_FAILED &&
		    check_is_hard_without_critic(&draft->result[i]))
			return false;
	for (int i = 0; i < draft->figures.n; i++)
		if (!draft->figures.figure[i].source.p)
			return false;
	return true;
}

static bool passes_tools(const struct history *history, const struct draft *draft)
{
	const struct profile *profile = history->profile;
	int n;
	const struct critique *result = history_tool_results(history, draft->no, &n);

	/* No tool sees a candidate that lost. The doubt goes against the loop. */
	if (history->choice && history->choice->draft_no != draft->no)
		return true;
	return n == profile->n_tool && (n == 0 || result[n - 1].valid) &&
	       history_findings(history, draft->no, profile->severity_threshold, nullptr) == 0;
}

bool one_shot_accepts(const struct history *history, const struct draft *draft)
{
	return passes_checks(draft) && passes_tools(history, draft);
}

bool one_shot_passes(const struct history *history)
{
	const struct draft *draft = history->one_shot.draft;

	if (!draft || history->job->round || !one_shot_accepts(history, draft))
		return false;

	const struct answer answer = answer_of_draft(draft);

	return stakes_of_draft(history->job, history->profile, &answer) != STAKES_HIGH;
}
