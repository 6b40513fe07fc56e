/*
 * loop/stuck.c - detects a loop that is not making progress: an earlier draft reappears, or the
 * critic repeats itself, contradicts itself or keeps finding new minor issues.
 */
#include "stuck.h"

#include "base/text.h"
#include "check/text/similarity.h"
#include "job/anchor.h"

#include <sys/param.h>

enum {
	SUGGESTION_BYTES_MAX = 1 << 10, /* longer ones are not searched */
	ADJACENT_BYTES = 2,		/* a quote this close to a deletion refers to it */
	REPEATS_OVER_PERMILLE = 900,
	/* Only a prefix is compared, because each is compared with all earlier ones. */
	COMPARED_BYTES_MAX = 8 << 10,
	ISSUE_BYTES_MAX = 500,
};

bool stuck_draft(const struct history *history, const struct draft *refined)
{
	for (int i = 0; i < refined->from; i++)
		if (memcmp(history->draft[i].normalized_sha, refined->normalized_sha, SHA_BYTES) ==
		    0)
			return true;
	return false;
}

/* ---- the same wording ---- */

/* Joins the snippets and suggestions of issues, up to @max bytes. */
static struct str issue_text(struct arena *scratch, const struct issue *issue, int n_issue,
			     size_t max)
{
	size_t n = 0;

	for (int i = 0; i < n_issue; i++)
		n += issue[i].snippet.n + issue[i].suggestion.n + strlen("\n\n");
	struct buf all = BUF(n + 1);
	for (int i = 0; i < n_issue; i++) {
		buf_str(&all, issue[i].snippet);
		buf_putc(&all, '\n');
		buf_str(&all, issue[i].suggestion);
		buf_putc(&all, '\n');
	}
	return str_cut(arena_take(scratch, &all), max);
}

static bool is_similar(struct arena *a, struct str before, struct str now)
{
	const int64_t permille =
		similarity_permille(text_fold_compact(a, before), text_fold_compact(a, now));

	return permille > REPEATS_OVER_PERMILLE && text_words(before) > 1 && text_words(now) > 1;
}

bool critique_repeats(struct arena *a, const struct critique *before, const struct critique *now)
{
	return is_similar(a, issue_text(a, before->issue, before->n_issue, COMPARED_BYTES_MAX),
			  issue_text(a, now->issue, now->n_issue, COMPARED_BYTES_MAX));
}

bool issue_repeats(struct arena *a, const struct issue *before, const struct issue *now)
{
	return is_similar(a, issue_text(a, before, 1, ISSUE_BYTES_MAX),
			  issue_text(a, now, 1, ISSUE_BYTES_MAX));
}

/* ---- the same span ---- */

/* Maps a span from the previous draft into @draft, extending it over any edit that it overlaps. */
static struct span map_span(const struct draft *draft, struct span span)
{
	int64_t from = span.at, to = span_end(span);

	for (const struct change *c = draft->change; c < draft->change + draft->n_change; c++) {
		const int64_t end = span_end(c->before), shift = span_end(c->after) - end;

		if (span.at >= c->before.at)
			from = span.at < end ? c->after.at : span.at + shift;
		if (span_end(span) > c->before.at)
			to = (span_end(span) < end ? end : span_end(span)) + shift;
	}
	return span_between(from, to);
}

/* Returns the words of @text between its first and last difference from @other. A single character
 * is extended by a neighbor, so that the 月 in 月曜日 does not match 来月. */
static struct str differing_words(struct str text, struct str other)
{
	size_t from = str_common_head(text, other);
	size_t to = text.n -
		    str_common_tail(str_sub(text, from, text.n), str_sub(other, from, other.n));

	if (text.n > SUGGESTION_BYTES_MAX)
		return STR_OF("");
	while (from > 0 && text_in_word(text, from))
		text_before(text, &from);
	while (to < text.n && text_in_word(text, to))
		text_next(text, &to);
	if (text_code_points(str_sub(text, from, to - from)) == 1 && text_next(text, &to) < 0)
		text_before(text, &from);
	return str_sub(text, from, to - from);
}

static bool suggests(struct arena *a, const struct issue *issue, struct str words)
{
	return issue->suggestion.n <= SUGGESTION_BYTES_MAX &&
	       anchor_has_words(text_fold(a, issue->suggestion), text_trim(text_fold(a, words)));
}

/* Issues about figures are left to critique_repeats(). A derivation names old and new values alike,
 * which would look like a contradiction, and one edit may span several unrelated figures. */
static bool has_span(const struct history *history, int draft_no, const struct issue *issue)
{
	return !issue->is_about_figure && issue->severity >= history->profile->severity_threshold &&
	       issue->at >= 0 && issue->n < (int64_t)history->draft[draft_no].text.n;
}

/* Compares the issue @earlier, which led to the draft @refined, with an issue of the latest
 * draft. */
static enum stop_reason compare_at_span(const struct history *history, const struct draft *refined,
					const struct issue *earlier, const struct issue *current)
{
	const struct draft *last = &history->draft[history->n_draft - 1];
	const struct span quote = {earlier->at, earlier->n};
	struct span span = quote;

	if (!has_span(history, refined->from, earlier) || !has_span(history, last->no, current))
		return STOP_NONE;
	for (const struct draft *draft = refined; draft <= last; draft++) {
		if (draft->rewritten)
			return STOP_NONE;
		span = map_span(draft, span);
	}
	const bool deleted = span.n == 0;

	if (deleted)
		span = span_between(span.at - ADJACENT_BYTES, span.at + ADJACENT_BYTES);
	if (span_overlap(span, (struct span){current->at, current->n}).n == 0)
		return STOP_NONE;

	const struct str old = span_text(history->draft[refined->from].text, quote);
	const struct str new = span_text(refined->text, map_span(refined, quote));
	const struct str removed = differing_words(old, new);
	/* Saying "Not Monday" twice mentions the old words, but does not ask to restore them. */
	if (suggests(history->arena, current, removed) &&
	    !str_eq(earlier->suggestion, current->suggestion) &&
	    (suggests(history->arena, earlier, differing_words(new, old)) ||
	     !suggests(history->arena, earlier, removed)))
		return STOP_contradiction;
	if (refined == last && !deleted && str_eq(earlier->category, current->category))
		return STOP_repeated_critique;
	return STOP_NONE;
}

/* ---- the whole critique ---- */

/* Counts a draft's blocking issues if all of them are new, from the critic, and exactly at the
 * threshold. Otherwise returns 0. */
static int count_small_and_new(const struct history *history, int draft_no)
{
	const int64_t threshold = history->profile->severity_threshold;
	const int from = history->draft[draft_no].from;
	int n_blocking, n = 0;

	if (history->draft[draft_no].origin != ORIGIN_refined)
		return 0;
	const struct critique *before = history_critique_of(history, from);
	const struct critique *c = history_critique_of(history, draft_no);
	for (int i = 0; i < c->n_issue; i++) {
		if (c->issue[i].severity < threshold)
			continue;
		if (c->issue[i].severity > threshold || c->issue[i].is_about_figure)
			return 0;
		for (int k = 0; k < before->n_issue; k++)
			if (issue_repeats(history->arena, &before->issue[k], &c->issue[i]))
				return 0;
		n++;
	}
	history_actionable(history, draft_no, &n_blocking);
	return n == n_blocking ? n : 0;
}

static bool is_not_converging(const struct history *history, int draft_no)
{
	const int n_now = count_small_and_new(history, draft_no);
	const int n_before =
		n_now ? count_small_and_new(history, history->draft[draft_no].from) : 0;

	return n_before > 0 && n_now >= n_before;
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

/* Returns the reason that comes first in STOP_REASONS. STOP_NONE sorts last. */
static enum stop_reason higher_priority(enum stop_reason a, enum stop_reason b)
{
	return MIN(a, b);
}

/* Compares @now with the critique that led to the draft @refined: as a whole, and by issue. */
static enum stop_reason compare_with_earlier(const struct history *history,
					     const struct draft *refined,
					     const struct critique *now)
{
	const struct critique *before = history_critique_of(history, refined->from);
	enum stop_reason reason = STOP_NONE;

	if (critique_repeats(history->arena, before, now) && !has_fewer_matches(before, now))
		reason = STOP_repeated_critique;
	for (int i = 0; i < before->n_issue; i++) {
		const struct issue *earlier = &before->issue[i];

		for (int k = 0; k < now->n_issue; k++)
			reason = higher_priority(
				reason, compare_at_span(history, refined, earlier, &now->issue[k]));
	}
	return reason;
}

enum stop_reason stuck_critique(const struct history *history, const struct critique *now)
{
	enum stop_reason reason = STOP_NONE;

	for (const struct draft *draft = &history->draft[now->draft_no]; draft->from >= 0;
	     draft = &history->draft[draft->from])
		reason = higher_priority(reason, compare_with_earlier(history, draft, now));
	if (reason == STOP_NONE && is_not_converging(history, now->draft_no))
		return STOP_not_converging;
	return reason;
}
