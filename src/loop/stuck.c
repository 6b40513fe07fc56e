/*
 * stuck.c - tells when the loop gets nowhere: a draft comes back, or the critic repeats itself,
 * contradicts itself or never runs out of small issues.
 */
#include "stuck.h"

#include "base/text.h"

enum { SUGGESTION_BYTES_MAX = 1 << 10 }; /* a longer one is not searched */

bool stuck_draft(const struct history *h, const struct draft *fixed)
{
	for (int i = 0; i < fixed->from; i++)
		if (memcmp(h->draft[i].squeezed_sha, fixed->squeezed_sha, SHA_BYTES) == 0)
			return true;
	return false;
}

/* Where a place of the draft before @d lies in @d. It grows to all of an edit that it overlaps. */
static struct span follow(const struct draft *d, struct span place)
{
	int64_t from = place.at, to = span_end(place);

	for (const struct change *c = d->change; c < d->change + d->n_change; c++) {
		const int64_t end = span_end(c->before), shift = span_end(c->after) - end;

		if (place.at >= c->before.at)
			from = place.at < end ? c->after.at : place.at + shift;
		if (span_end(place) > c->before.at)
			to = (span_end(place) < end ? end : span_end(place)) + shift;
	}
	return span_between(from, to);
}

/* The words of @text from its first to its last difference from @other. A single character takes
 * a neighbour with it, so that 月 of 月曜日 is not found in 来月. */
static struct str own_words(struct str text, struct str other)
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
	if (issue->suggestion.n > SUGGESTION_BYTES_MAX)
		return false;
	const struct str said = text_fold(a, issue->suggestion);
	words = text_trim(text_fold(a, words));
	for (int64_t at = -1; (at = str_find(said, words, (size_t)(at + 1))) >= 0;)
		if (!text_in_word(said, (size_t)at) && !text_in_word(said, (size_t)at + words.n))
			return true;
	return false;
}

static bool has_place(const struct history *h, int draft_no, const struct issue *issue)
{
	return issue->severity >= h->profile->severity_threshold && issue->at >= 0 &&
	       issue->n < (int64_t)h->draft[draft_no].text.n;
}

/* Compares the issue @was, whose fix made the draft @fixed, with the issue @is of the last draft. */
static enum stop_reason same_place(const struct history *h, const struct draft *fixed,
				   const struct issue *was, const struct issue *is)
{
	const struct draft *last = &h->draft[h->n_draft - 1];
	const struct span quote = {was->at, was->n};
	struct span place = quote;

	if (!has_place(h, fixed->from, was) || !has_place(h, last->no, is))
		return STOP_NONE;
	for (const struct draft *d = fixed; d <= last; d++) {
		if (d->rewritten)
			return STOP_NONE;
		place = follow(d, place);
	}
	const bool deleted = place.n == 0; /* then a quote beside it counts */
	if (span_overlap(deleted ? span_between(place.at - 2, place.at + 2) : place,
			 (struct span){is->at, is->n})
		    .n == 0)
		return STOP_NONE;

	const struct str old = span_text(h->draft[fixed->from].text, quote);
	const struct str new = span_text(fixed->text, follow(fixed, quote));
	const struct str taken_out = own_words(old, new);
	/* "Not Monday", said twice, names the old words without wanting them back. */
	if (suggests(h->arena, is, taken_out) && !str_eq(was->suggestion, is->suggestion) &&
	    (suggests(h->arena, was, own_words(new, old)) || !suggests(h->arena, was, taken_out)))
		return STOP_contradiction;
	return fixed == last && !deleted && str_eq(was->category, is->category)
		       ? STOP_repeated_critique
		       : STOP_NONE;
}

/* How many issues block a draft, if they are all new and the critic's, and as light as may be; else 0. */
static int light_and_new(const struct history *h, int draft_no)
{
	const int64_t threshold = h->profile->severity_threshold;
	const int from = h->draft[draft_no].from;
	int n_blocking, n = 0;

	if (from < 0)
		return 0;
	const struct critique *before = history_critique_of(h, from);
	const struct critique *c = history_critique_of(h, draft_no);
	for (int i = 0; i < c->n_issue; i++) {
		if (c->issue[i].severity < threshold)
			continue;
		if (c->issue[i].severity > threshold)
			return 0;
		for (int k = 0; k < before->n_issue; k++)
			if (issue_repeats(h->arena, &before->issue[k], &c->issue[i]))
				return 0;
		n++;
	}
	history_actionable(h, draft_no, &n_blocking);
	return n == n_blocking ? n : 0;
}

static bool is_always_new(const struct history *h, int draft_no)
{
	const int n_now = light_and_new(h, draft_no);
	const int n_before = n_now ? light_and_new(h, h->draft[draft_no].from) : 0;

	return n_before > 0 && n_now >= n_before;
}

static enum stop_reason first_of(enum stop_reason a, enum stop_reason b)
{
	return a < b ? a : b;
}

enum stop_reason stuck_critique(const struct history *h, const struct critique *now)
{
	enum stop_reason why = STOP_NONE;

	for (const struct draft *d = &h->draft[now->draft_no]; d->from >= 0;
	     d = &h->draft[d->from]) {
		const struct critique *before = history_critique_of(h, d->from);

		if (critique_repeats(h->arena, before, now))
			why = first_of(why, d->no == now->draft_no ? STOP_repeated_critique
								   : STOP_oscillation);
		for (int i = 0; i < before->n_issue; i++)
			for (int k = 0; k < now->n_issue; k++)
				why = first_of(why,
					       same_place(h, d, &before->issue[i], &now->issue[k]));
	}
	return why == STOP_NONE && is_always_new(h, now->draft_no) ? STOP_always_new : why;
}
