/*
 * core/check/text/cited.c - decides which of a text's citations a figure belongs to.
 *
 * A citation usually follows its claim, as in "It cost $5 [S1]." or "It cost $5. [S1]". It leads
 * its claim in "[S1] says $5, but [S2] says $6."
 */
#include "core/check/citations.h"

#include "base/core/array.h"
#include "base/text/text.h"

enum { NEIGHBORS_MAX = 32, SENTENCE_BYTES_MAX = 2000 };
enum { ROW_GAP_BYTES_MAX = 4 }; /* between the ids of "[S1], [S2]" */

static bool has_word(struct str text)
{
	for (size_t at = 0; at < text.n;)
		if (text_is_word(text_next(text, &at)))
			return true;
	return false;
}

/* Whether the stop at @at is in the middle of a sentence: after an abbreviation or a day of the
 * month, or at the end of a quotation that the sentence goes on from. */
static bool is_inner_stop(struct str text, size_t at)
{
	static const char *const abbreviations[] = {
		"vs", "v",  "g",   "e",	  "cf",	 "Sec", "sec", "para", "Para", "Art",  "art",
		"cl", "No", "Fig", "gem", "bzw", "vgl", "ca",  "Abs",  "Nr",   "Ziff", nullptr};
	static const char *const months[] = {"Januar ",	  "Februar ", "März",	  "April",
					     "Mai ",	  "Juni",     "Juli",	  "August",
					     "September", "Oktober",  "November", "Dezember"};
	size_t from = at, next = at + 1;

	while (from > 0 && at - from <= strlen("para") &&
	       text_is_spaced(text_ending_at(text, from)))
		text_before(text, &from);
	const struct str word = str_sub(text, from, at - from);
	const bool is_day = word.n > 0 && word.n <= strlen("31") && str_only(word, "0123456789");

	if (text_is_among(text_next(text, &next), "\"”“’»"))
		return text_at(text, next) == ' ' && text_is_lower(text_at(text, next + 1));
	for (size_t i = 0; is_day && i < ARRAY_LEN(months); i++)
		if (str_starts(str_sub(text, next, text.n), months[i]))
			return true;
	return text.p[at] == '.' && str_among(word, abbreviations) >= 0;
}

void citations_place(struct arena *a, struct str text, struct citation *citation, int n)
{
	/* As blanks, the brackets after a period stay with the sentence before them. */
	const struct str prose = arena_str(a, text);

	for (int i = 0; i < n; i++)
		memset((char *)prose.p + citation[i].bracket.at, ' ',
		       (size_t)citation[i].bracket.n);
	for (size_t at = 0; at < text.n; at++)
		if (text_is_among(prose.p[at], ".?!") && is_inner_stop(prose, at))
			((char *)prose.p)[at] = ',';
	for (int64_t at = 0, end, i = 0; i < n; at = end) {
		const struct str window = str_cut(prose, (size_t)at + SENTENCE_BYTES_MAX);
		const int64_t first = i;

		end = (int64_t)text_sentence_end(window, (size_t)at);
		if (end <= at)
			end = (int64_t)window.n;
		while (i < n && citation[i].bracket.at < end)
			i++;
		if (i == first)
			continue;
		const struct str head =
			span_text(prose, span_between(at, citation[first].bracket.at));
		const struct str tail =
			span_text(prose, span_between(citation[i - 1].bracket.at, end));
		const bool is_leading = !str_has_any(head, "0123456789") && has_word(tail);

		for (int64_t k = first; k < i; k++) {
			citation[k].sentence = span_between(at, end);
			citation[k].is_leading = is_leading;
		}
	}
}

static size_t skip_bytes(struct str text, size_t at, const char *bytes)
{
	while (at < text.n && text.p[at] && strchr(bytes, text.p[at]))
		at++;
	return at;
}

size_t list_marker_length(struct str line)
{
	const size_t at = skip_bytes(line, 0, " \t"), sign = skip_bytes(line, at, "0123456789");

	if (sign - at > strlen("99") || text_at(line, sign + 1) != ' ' ||
	    !text_is_among(text_at(line, sign), sign > at ? ".)" : "-*+"))
		return 0;
	return skip_bytes(line, sign + 1, " ");
}

size_t cited_paragraph_end(struct str text, size_t at)
{
	for (int64_t end; (end = str_find(text, STR_OF("\n"), at)) >= 0; at = (size_t)end + 1) {
		const struct str next = str_sub(text, (size_t)end + 1, text.n);

		if (text_is_among(text_at(next, skip_bytes(next, 0, " \t\r")), "\n|#") ||
		    list_marker_length(next))
			return (size_t)end;
	}
	return text.n;
}

/* Returns the text between two spans, whichever comes first. */
static struct str gap(const struct citations *all, struct span x, struct span y)
{
	if (span_overlap(x, y).n)
		return STR_OF("");
	return span_text(all->text, x.at < y.at ? span_between(span_end(x), y.at)
						: span_between(span_end(y), x.at));
}

static bool are_adjacent(const struct citations *all, struct span x, struct span y)
{
	const struct str between = gap(all, x, y);

	return between.n <= ROW_GAP_BYTES_MAX && str_only(between, " ,;");
}

/* Returns the index of the first citation after @claim. */
static int first_after(const struct citations *all, struct span claim)
{
	int low = 0, high = all->n;

	while (low < high) {
		const int middle = low + (high - low) / 2;

		if (all->item[middle].span.at < claim.at)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Returns how closely citation @i is tied to @claim. */
static enum citation_reach reach_of(const struct citations *all, int i, struct span claim)
{
	const struct str between = gap(all, all->item[i].span, claim);

	if (span_overlap(all->item[i].sentence, claim).n)
		return REACH_SENTENCE;
	return between.n <= SENTENCE_BYTES_MAX && !str_has(between, "\n") ? REACH_LINE : REACH_TEXT;
}

/* Whether @claim belongs to the citation @before it rather than to the one @after it. */
static bool looks_back(const struct citations *all, struct span claim, int before, int after)
{
	if (before < 0 || after == all->n)
		return before >= 0;
	const struct citation *earlier = &all->item[before], *later = &all->item[after];
	const enum citation_reach reach = reach_of(all, before, claim);

	if (reach != reach_of(all, after, claim))
		return reach < reach_of(all, after, claim);
	if (reach == REACH_SENTENCE)
		return earlier->is_leading && gap(all, claim, later->bracket).n > strlen(" ");
	if (reach == REACH_LINE)
		return false;
	/* A colon introduces a list or a table. */
	return str_ends(str_trim(span_text(all->text, earlier->sentence)), STR_OF(":")) ||
	       gap(all, earlier->span, claim).n < gap(all, claim, later->span).n;
}

source_set citations_of_claim(const struct citations *all, struct span claim)
{
	const int after = first_after(all, claim);
	const int step = looks_back(all, claim, after - 1, after) ? -1 : 1;
	source_set cited = 0;

	for (int i = step < 0 ? after - 1 : after; i >= 0 && i < all->n; i += step) {
		if (reach_of(all, i, claim) != REACH_SENTENCE ||
		    (cited &&
		     !are_adjacent(all, all->item[i - step].bracket, all->item[i].bracket)))
			break;
		cited |= all->item[i].sources;
	}
	return cited;
}

int citations_choose(const struct citations *all, struct span claim, source_set among,
		     enum citation_reach reach)
{
	int after = first_after(all, claim), before = after - 1;
	source_set found = citations_of_claim(all, claim) & among;

	for (int n = 0; among && !found && n < all->n && n < NEIGHBORS_MAX; n++) {
		const int i = looks_back(all, claim, before, after) ? before-- : after++;

		if (reach_of(all, i, claim) > reach)
			break;
		found = all->item[i].sources & among;
	}
	for (int source = 0; found; source++, found >>= 1)
		if (found & 1)
			return source;
	return -1;
}
