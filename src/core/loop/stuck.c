/*
 * core/loop/stuck.c - detects a loop that is not making progress: an earlier draft reappears, or
 * the critic repeats itself.
 */
#include "stuck.h"

#include "base/text/text.h"
#include "core/check/text/similarity.h"
#include "core/job/anchor.h"

enum {
	REPEATS_OVER_PERMILLE = 900,
	/* Only a prefix is compared, because each is compared with all earlier ones. */
	COMPARED_BYTES_MAX = 8 << 10,
};

bool stuck_draft(const struct history *history, const struct draft *refined)
{
	if (str_eq(draft_body(&history->draft[refined->from]), draft_body(refined)))
		return false; /* a repair has corrected a formula */
	if (refined->origin != ORIGIN_refined && refined->n_hard_failed > 0)
		return false; /* a repair may return to a date, and the reviewer is to get it */
	for (int i = 0; i < refined->from; i++)
		if (draft_repeats(refined, &history->draft[i]))
			return true;
	return false;
}

/* ---- the same wording ---- */

/* Joins the snippets and suggestions of a critique, up to COMPARED_BYTES_MAX. */
static struct str issue_text(struct arena *a, const struct critique *critique)
{
	struct buf all = BUF(SIZE_MAX / 2);

	for (int i = 0; i < critique->n_issue; i++) {
		buf_str(&all, critique->issue[i].snippet);
		buf_putc(&all, '\n');
		buf_str(&all, critique->issue[i].suggestion);
		buf_putc(&all, '\n');
	}
	return str_cut(arena_take(a, &all), COMPARED_BYTES_MAX);
}

bool critique_repeats(struct arena *a, const struct critique *before, const struct critique *now)
{
	const struct str old = issue_text(a, before), new = issue_text(a, now);
	const int64_t permille =
		similarity_permille(text_fold_compact(a, old), text_fold_compact(a, new));

	return permille > REPEATS_OVER_PERMILLE && text_words(old) > 1 && text_words(new) > 1;
}

/* Whether @now quotes an ambiguous snippet of @before again, but it occurs less often. The critic's
 * words may be the same, yet they are about the matches that the refiner has not edited. */
static bool has_fewer_matches(const struct critique *before, const struct critique *now)
{
	for (const struct issue *a = before->issue; a < before->issue + before->n_issue; a++)
		for (const struct issue *b = now->issue; b < now->issue + now->n_issue; b++)
			if (b->n_match < a->n_match && !issue_is_unanchored(b) &&
			    str_find(b->snippet, a->snippet, 0) >= 0)
				return true;
	return false;
}

/* ---- the same span ---- */

/* Issues about figures are left to critique_repeats(), because one edit may span several unrelated
 * figures. */
static bool has_span(const struct history *history, int draft_no, const struct issue *issue)
{
	return !issue->figure_no && issue->severity >= history->profile->severity_threshold &&
	       issue->at >= 0 && issue->n < (int64_t)history->draft[draft_no].text.n;
}

/* Whether @now flags an edit of its draft in the category for which that edit was made. */
static bool flags_edit_again(const struct history *history, const struct critique *now)
{
	const struct draft *draft = &history->draft[now->draft_no];

	if (draft->from < 0 || draft->rewritten)
		return false;

	const struct critique *before = history_critique_of(history, draft->from);

	for (const struct issue *a = before->issue; a < before->issue + before->n_issue; a++) {
		if (!has_span(history, draft->from, a))
			continue;

		const struct span edited = draft_map_span(draft, (struct span){a->at, a->n});

		for (const struct issue *b = now->issue; b < now->issue + now->n_issue; b++)
			if (has_span(history, draft->no, b) && str_eq(a->category, b->category) &&
			    span_overlap(edited, (struct span){b->at, b->n}).n > 0)
				return true;
	}
	return false;
}

/* The refiner has left the passage of an objection as it was, so the critic may well flag it. */
static struct critique without_objections(const struct history *history,
					  const struct critique *critique)
{
	struct issue *issue = arena_array(history->arena, struct issue, critique->n_issue);
	struct critique rest = {.draft_no = critique->draft_no, .issue = issue};

	for (int i = 0; i < critique->n_issue; i++)
		if (!objections_concern(history, critique->draft_no, &critique->issue[i]))
			issue[rest.n_issue++] = critique->issue[i];
	return rest;
}

bool stuck_critique(const struct history *history, const struct critique *latest)
{
	const struct critique rest = without_objections(history, latest), *now = &rest;

	for (int no = history->draft[now->draft_no].from; no >= 0; no = history->draft[no].from) {
		const struct critique *before = history_critique_of(history, no);

		if (critique_repeats(history->arena, before, now) &&
		    !has_fewer_matches(before, now))
			return true;
	}
	return flags_edit_again(history, now);
}
