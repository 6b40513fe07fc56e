/*
 * core/loop/disputed.c - finds the issue behind a dispute, and whether the rulings have cleared it.
 */
#include "core/loop/disputed.h"

const struct issue *objection_issue(const struct history *history,
				    const struct objection *objection)
{
	for (int no = history->n_critique - 1; no >= 0; no--) {
		const struct critique *critique = &history->critique[no];

		for (int i = 0; i < critique->n_issue; i++)
			if (objection_has_issue(history, objection, critique,
						&critique->issue[i]) &&
			    !issue_is_ruling(history, &critique->issue[i]))
				return &critique->issue[i];
	}
	return nullptr;
}

static bool has_cleared_dispute(const struct history *history, const struct critique *critique,
				struct span place)
{
	for (int i = 0; i < history->n_objection; i++) {
		const struct objection *objection = &history->objection[i];

		if (objection->critique != critique || !span_overlap(objection->span, place).n)
			continue;

		const struct ruling *ruling = objection_ruling(history, objection);

		return ruling && ruling->kind == RULING_cleared;
	}
	return false;
}

/* A quote that runs from one field into the next has a span in each. */
static bool is_quote_cleared(const struct history *history, const struct critique *critique,
			     struct span quote)
{
	const struct draft *draft = &history->draft[critique->draft_no];

	for (int i = 0; i < draft_parts(draft); i++) {
		const struct span place = span_overlap(quote, draft_part(draft, i));

		if (place.n > 0 && !has_cleared_dispute(history, critique, place))
			return false;
	}
	return has_cleared_dispute(history, critique, quote);
}

bool issue_is_cleared(const struct history *history, const struct critique *critique,
		      const struct issue *issue)
{
	if (issue->severity < history->profile->severity_threshold)
		return false;
	if (issue->at >= 0)
		return is_quote_cleared(history, critique, (struct span){issue->at, issue->n});
	for (int i = 0; i < issue->n_match; i++)
		if (!is_quote_cleared(history, critique, issue->match[i]))
			return false;
	return issue->n_match > 0;
}

/* The category alone does not tell, because a critic can write any. */
bool issue_is_ruling(const struct history *history, const struct issue *issue)
{
	if (!str_is(issue->category, RULING_CATEGORY))
		return false;
	for (int i = 0; i < history->n_objection; i++) {
		const struct ruling *ruling = objection_ruling(history, &history->objection[i]);

		if (ruling && str_eq(ruling->reason, issue->suggestion))
			return true;
	}
	return false;
}
