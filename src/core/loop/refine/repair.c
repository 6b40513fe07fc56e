/*
 * core/loop/refine/repair.c - plans the repair of failed hard checks, and decides whether to keep
 * it.
 */
#include "core/loop/refine/repair.h"

#include "core/job/given.h"

static bool fails_hard(const struct check_result *result)
{
	return result->status == CHECK_FAILED && check_is_hard(result);
}

int64_t repair_distance(const struct draft *draft)
{
	int64_t distance = 0;

	for (int i = 0; i < draft->n_result; i++)
		if (fails_hard(&draft->result[i]))
			distance += draft->result[i].distance;
	return distance;
}

/* A fresh draft would lose whatever a person supplied, or the critic or a tool has accepted. */
static bool may_start_over(const struct history *history)
{
	return history->n_critique == 0 && history->n_tool_result == 0 &&
	       !given_has_draft(history->job) && history->job->round == 0;
}

/* Whether the latest discarded repair of the current draft changed only formulas. */
static bool was_about_formula(const struct history *history)
{
	return history->refinement &&
	       history->refinement->defects.kinds & DEFECT(DEFECT_FORMULA).kinds;
}

/* A fresh draft does not see the discarded text, so only a wrong format concerns it. The reason
 * would mislead if it is about edits. */
static struct defects defects_for_fresh_draft(const struct refinement *discarded)
{
	if (!(discarded->defects.kinds & DEFECT(DEFECT_FORMAT).kinds))
		return (struct defects){0};
	return discarded->whole ? discarded->defects : DEFECT(DEFECT_FORMAT);
}

struct refinement *repair_plan(const struct history *history, const struct draft *draft)
{
	const bool was_discarded = history->refinement && history->refinement->draft == draft;
	const bool is_fresh =
		was_discarded && may_start_over(history) && !was_about_formula(history);
	struct issue *issue = arena_array(history->arena, struct issue, draft->n_hard_failed);
	int n = 0;

	if (is_fresh)
		issue[n++] = (struct issue){.at = -1}; /* flags every field */
	for (int i = 0; !is_fresh && i < draft->n_result; i++)
		if (fails_hard(&draft->result[i]))
			issue[n++] = issue_of_check(history->arena, &draft->result[i], draft->text,
						    history->profile->severity_threshold);

	struct refinement *repair = refinement_plan(history, draft->no, issue, n);

	repair->origin = is_fresh ? ORIGIN_regenerated : ORIGIN_repaired;
	if (is_fresh)
		repair->defects = defects_for_fresh_draft(history->refinement);
	else if (was_discarded)
		repair->defects = history->refinement->defects;
	repair->may_break_checks = true;
	return repair;
}

bool repair_is_promising(const struct history *history)
{
	const struct draft *draft = &history->draft[history->n_draft - 1];

	if (draft->origin != ORIGIN_repaired && draft->origin != ORIGIN_regenerated)
		return false;
	return draft->n_hard_failed > 0 && !was_about_formula(history) &&
	       !refinement_loses_edit(history, repair_plan(history, draft));
}

struct call repair_call(const struct refinement *repair)
{
	if (repair->origin == ORIGIN_regenerated)
		return (struct call){.role = ROLE_GENERATOR,
				     .draft_no = -1,
				     .is_repair = true,
				     .defects = repair->defects};
	return (struct call){.role = ROLE_REFINER,
			     .want = repair->whole ? WANT_DRAFT : WANT_EDITS,
			     .draft_no = repair->draft->no,
			     .is_repair = true,
			     .defects = repair->defects};
}

/* A check reports only so many spans, so the distance does not show that a full set was fixed. */
static bool is_closer(const struct refinement *repair, int n_edits)
{
	const int64_t gain = repair_distance(repair->draft) - repair_distance(repair->result);

	return gain > 0 || (gain == 0 && n_edits >= CHECK_SPANS_MAX);
}

/* Whether a repair has changed the text, and is no worse except that its dates cannot be proved.
 * They may still be right, as when they skip a holiday, so a reviewer should get them. */
static bool lacks_only_proof(const struct draft *before, const struct draft *after)
{
	bool has_date = false;

	for (int i = 0; i < after->n_result; i++) {
		const struct check_result *old = &before->result[i], *now = &after->result[i];

		if (!fails_hard(now))
			continue;
		if (!fails_hard(old) || (now->only_unproven_dates ? now->n_span > old->n_span
								  : now->distance > old->distance))
			return false;
		has_date |= now->only_unproven_dates;
	}
	return has_date && !str_eq(draft_body(before), draft_body(after));
}

struct defects repair_apply(const struct history *history, struct refinement *repair,
			    const struct call *call, struct str response,
			    struct refinement_result *out)
{
	struct defects defects = refinement_apply(history, repair, call, response, out);

	if (!repair->result)
		return defects;
	/* Spans that stay open need no repeated call, because the checks find them again. */
	if (is_closer(repair, out->n_edits) || lacks_only_proof(repair->draft, repair->result)) {
		out->rejected = str_c(nullptr);
		return (struct defects){0};
	}

	const struct check_result *refused = draft_failed_formulas(repair->result);

	/* It has changed only formulas, and the check still fails on them. */
	if (refused && fails_hard(refused) &&
	    str_eq(draft_body(repair->result), draft_body(repair->draft))) {
		defects = DEFECT(DEFECT_FORMULA);
		defects.detail[DEFECT_FORMULA] = refused->instruction;
		out->rejected = STR_OF("formula");
		return defects;
	}

	const struct check_result *broken = refinement_broken_check(repair->draft, repair->result);

	defects = DEFECT(broken ? DEFECT_CHECK : DEFECT_NO_CLOSER);
	if (broken)
		defects.detail[DEFECT_CHECK] = broken->instruction;
	out->rejected = STR_OF("no_closer");
	out->n_edits = 0;
	return defects;
}
