/*
 * core/loop/objection.c - keeps a job's objections, and finds those that are still open in a draft.
 * refine/dispute.c reads the objections, and response/rulings.c the rulings.
 */
#include "core/loop/objection.h"

#include "core/loop/refinement.h"
#include "place.h"

#include <stdlib.h>

const char *const objection_kind_names[] = {"dispute", "question", nullptr};
const char *const ruling_kind_names[] = {"cleared", "wrong", "outweighed", nullptr};

/* ---- places ---- */

/* Any earlier draft may be the one that is escalated. */
static void place_in_earlier_drafts(const struct history *history, struct objection *objection)
{
	objection->place = arena_array(history->arena, struct place, LOOP_DRAFTS);
	objection->place[objection->draft_no].span = objection->span;
	for (const struct draft *d = &history->draft[objection->draft_no]; d->from >= 0;
	     d = &history->draft[d->from])
		objection->place[d->from] = place_follow(history, objection, d->no, d->from);
}

void objections_add(struct history *history, const struct objection *objection, int n)
{
	if (n == 0)
		return;

	const int n_old = history->n_objection;
	struct objection *all = arena_array(history->arena, struct objection, n_old + n);

	for (int i = 0; i < n_old; i++)
		all[i] = history->objection[i];
	for (int i = 0; i < n; i++) {
		all[n_old + i] = objection[i];
		place_in_earlier_drafts(history, &all[n_old + i]);
	}
	history->objection = all;
	history->n_objection += n;
}

void objections_follow(struct history *history, const struct draft *draft)
{
	for (int i = 0; draft->from >= 0 && i < history->n_objection; i++)
		history->objection[i].place[draft->no] =
			place_follow(history, &history->objection[i], draft->from, draft->no);
}

struct span objection_place(const struct objection *objection, int draft_no)
{
	return objection->place[draft_no].span;
}

/* ---- rulings ---- */

/* Returns the critique's ruling on an objection, or NULL. */
static const struct ruling *find_ruling(const struct critique *critique,
					const struct objection *objection)
{
	for (int i = 0; i < critique->n_ruling; i++)
		if (critique->ruling[i].passage.objection->no == objection->no)
			return &critique->ruling[i];
	return nullptr;
}

const struct ruling *objection_ruling(const struct history *history,
				      const struct objection *objection)
{
	const struct ruling *decisive = nullptr;

	for (int i = 0; i < history->n_critique; i++) {
		const struct ruling *ruling = find_ruling(&history->critique[i], objection);

		if (ruling &&
		    (!decisive || decisive->kind != RULING_wrong || ruling->kind == RULING_wrong))
			decisive = ruling;
	}
	return decisive;
}

/* Returns the latest ruling that holds for the passage as this draft words it, or NULL. A clearing
 * also holds for later wordings, which get a full critique like any other edit. */
static const struct ruling *ruling_for(const struct history *history,
				       const struct objection *objection, int draft_no)
{
	for (int i = history->n_critique - 1; i >= 0; i--) {
		const struct ruling *ruling = find_ruling(&history->critique[i], objection);
		const int n_since = objection->place[draft_no].n_rewordings -
				    objection->place[history->critique[i].draft_no].n_rewordings;

		if (ruling && (n_since == 0 || (n_since > 0 && ruling->kind == RULING_cleared)))
			return ruling;
	}
	return nullptr;
}

/* ---- open objections ---- */

/* Reading order hides which passages were disputed and which were questioned. */
static int passage_order(const void *a, const void *b)
{
	const struct passage *x = a, *y = b;

	if (x->span.at != y->span.at)
		return x->span.at < y->span.at ? -1 : 1;
	return (int)(x->objection->no - y->objection->no);
}

static struct passage_list select_passages(const struct history *history, int draft_no,
					   bool (*is_wanted)(const struct ruling *))
{
	if (history->n_objection == 0)
		return (struct passage_list){0};

	struct passage *item = arena_array(history->arena, struct passage, history->n_objection);
	int n = 0;

	for (int i = 0; i < history->n_objection; i++) {
		const struct objection *objection = &history->objection[i];
		const struct span place = objection_place(objection, draft_no);

		if (place.n > 0 && is_wanted(ruling_for(history, objection, draft_no)))
			item[n++] = (struct passage){objection, place};
	}
	qsort(item, (size_t)n, sizeof(*item), passage_order);
	return (struct passage_list){item, n};
}

static bool is_open(const struct ruling *ruling)
{
	return !ruling || ruling->kind != RULING_cleared;
}

static bool is_wrong(const struct ruling *ruling)
{
	return ruling && ruling->kind == RULING_wrong;
}

static bool is_undecided(const struct ruling *ruling)
{
	return is_open(ruling) && !is_wrong(ruling);
}

struct passage_list passages_open(const struct history *history, int draft_no)
{
	return select_passages(history, draft_no, is_open);
}

struct passage_list passages_ruled_wrong(const struct history *history, int draft_no)
{
	return select_passages(history, draft_no, is_wrong);
}

struct passage_list passages_to_rule_on(const struct history *history, int draft_no)
{
	return select_passages(history, draft_no, is_undecided);
}

/* ---- objections and issues ---- */

bool objection_has_issue(const struct history *history, const struct objection *objection,
			 const struct critique *critique, const struct issue *issue)
{
	const struct ruling *ruling = find_ruling(critique, objection);

	if (issue->severity < history->profile->severity_threshold)
		return false;
	if (critique == objection->critique)
		return issue_quotes(issue, objection->span);
	return ruling && is_open(ruling) && issue_quotes(issue, ruling->passage.span);
}

bool objections_concern(const struct history *history, int draft_no, const struct issue *issue)
{
	for (int i = 0; i < history->n_objection; i++) {
		const struct objection *objection = &history->objection[i];

		if (issue_quotes(issue, objection_place(objection, draft_no)) &&
		    (objection->kind == OBJECTION_dispute ||
		     is_open(ruling_for(history, objection, draft_no))))
			return true;
	}
	return false;
}

bool issue_is_factual(const struct issue *issue)
{
	return str_is(issue->category, "fact") || str_is(issue->category, "source");
}

int passage_raise_issue(const struct passage *passage, const struct draft *draft, struct str reason,
			int64_t threshold, struct issue *issue, int n)
{
	for (const struct issue *listed = issue; listed < issue + n; listed++)
		if ((issue_is_factual(listed) || str_is(listed->category, RULING_CATEGORY)) &&
		    listed->severity >= threshold && listed->at == passage->span.at &&
		    listed->n == passage->span.n)
			return n;
	issue[n] = (struct issue){.category = STR(RULING_CATEGORY),
				  .snippet = span_text(draft->text, passage->span),
				  .suggestion = reason,
				  .severity = ISSUE_SEVERITY_MAX,
				  .at = passage->span.at,
				  .n = passage->span.n};
	return n + 1;
}
