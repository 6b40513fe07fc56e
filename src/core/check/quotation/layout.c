/*
 * core/check/quotation/layout.c - finds line numbers, page numbers, footnotes, headers and footers.
 *
 * A quotation may leave these out, so body text must never be taken for one of them. Each needs
 * evidence: line numbers are consecutive, a header recurs on a nearby page, and a footnote has a
 * reference or interrupts a sentence. A margin ends at the first line that has no such evidence.
 */
#include "layout.h"

#include "core/check/types.h"
#include "token.h"

#include "base/text/text.h"

#include <ctype.h>
#include <sys/param.h>

enum { LINE_NUMBERS_MIN = 3, NUMBER_DIGITS_MAX = 5, NO_NUMBER = -1 };
enum { MARGIN_LINES_MAX = 8, MARGIN_LINE_BYTES_MAX = 300 };
enum { MARGIN_SHIFT_MAX = 2 }; /* how many more lines the margin of another page may have */
enum { NEARBY_PAGES = 2 };     /* left and right pages may have different headers */
enum { FOOTNOTE_LINES_MAX = 12, FOOTNOTES_MAX = 30, FOOTNOTE_DIGITS_MAX = 3 };
enum { LIST_BYTES_MAX = 12 }; /* of the references in one place */

struct layout {
	struct quotation_key *key;
	struct key_line *line;
	const uint32_t *first_line;
	struct buf *skips;
	bool numbers_are_last; /* line numbers are sought at the ends of the lines */
};

static void add_skip(struct layout *l, size_t at, size_t end)
{
	buf_put(l->skips, &(struct skip){(uint32_t)at, (uint32_t)end}, sizeof(struct skip));
	l->key->joint[at] |= JOINT_END;
}

static struct str key_of(const struct layout *l, const struct key_line *line)
{
	return str_sub(l->key->text, line->at, line[1].at - line->at);
}

static struct str source_of(const struct layout *l, const struct key_line *line)
{
	return text_trim(str_sub(l->key->source, line->source_at, line->source_n));
}

static struct str digits_of(struct str text)
{
	size_t n = 0;

	while (isdigit(byte_at(text, n)))
		n++;
	return str_sub(text, 0, n);
}

static int64_t value_of(struct str digits)
{
	int64_t value = 0;

	for (size_t i = 0; i < digits.n && i < NUMBER_DIGITS_MAX; i++)
		value = 10 * value + digits.p[i] - '0';
	return digits.n > 0 && digits.n <= NUMBER_DIGITS_MAX ? value : NO_NUMBER;
}

static bool is_year(int64_t number)
{
	return number >= 1900 && number < 2100;
}

/* ---- line numbers ---- */

/* Returns the digits that stand alone at the start of a line, or at its end. */
static struct str line_digits(const struct layout *l, const struct key_line *line)
{
	const struct str text = source_of(l, line);
	size_t at = l->numbers_are_last ? text.n : 0;

	while (at > 0 && isdigit(byte_at(text, at - 1)))
		at--;

	const struct str digits = digits_of(str_sub(text, at, text.n));
	const int32_t beside = at > 0 ? text_ending_at(text, at) : text_at(text, digits.n);

	return beside < 0 || text_is_space(beside) ? digits : STR_OF("");
}

static int64_t line_number(const struct layout *l, const struct key_line *line)
{
	return value_of(line_digits(l, line));
}

/* Returns the line with the next number, or NULL. A number may stand above the text of its line. */
static struct key_line *next_numbered(const struct layout *l, struct key_line *line,
				      const struct key_line *end)
{
	const int64_t number = line_number(l, line);

	if (number == NO_NUMBER)
		return nullptr;
	const bool stands_alone = str_only(key_of(l, line), "0123456789");

	for (struct key_line *next = line + 1; next < end && next <= line + 1 + stands_alone;
	     next++)
		if (line_number(l, next) == number + 1)
			return next;
	return nullptr;
}

static void find_line_numbers(struct layout *l, const struct key_line *end)
{
	for (struct key_line *line = l->line; line < end; line++) {
		int n = 0;

		if (line->is_numbered || is_year(line_number(l, line)))
			continue;
		for (struct key_line *next = line; next && n < LINE_NUMBERS_MIN; n++)
			next = next_numbered(l, next, end);
		for (struct key_line *next = line; next && n == LINE_NUMBERS_MIN;
		     next = next_numbered(l, next, end)) {
			const size_t n_digit = line_digits(l, next).n;
			const size_t at = l->numbers_are_last ? next[1].at - n_digit : next->at;

			add_skip(l, at, at + n_digit);
			l->key->joint[at + n_digit] |= JOINT_EDGE | JOINT_SPACE;
			next->is_numbered = true;
		}
	}
}

/* ---- footnotes ---- */

/* How a number is set in a text. The later ones are more certain to refer to a footnote. */
enum reference { REFERENCE_NONE, REFERENCE_SPACED, REFERENCE_AFTER_MARK, REFERENCE_ATTACHED };

/* Whether a list of references, such as "3,4" or "5-7", goes on at @at. */
static bool continues_list(const struct quotation_key *key, size_t at)
{
	const uint8_t joint = key->joint[at];

	return at > 0 && at < key->text.n && !(joint & (JOINT_EDGE | JOINT_SPACE)) &&
	       str_only(str_sub(key->text, at - 1, 2), "0123456789-");
}

/* Judges the numbers from *at to @end. In "in 2019.3", it moves *at back to the period. */
static enum reference reference_at(const struct layout *l, size_t *at, size_t end)
{
	const struct quotation_key *key = l->key;
	const uint8_t joint = key->joint[*at];
	const bool has_point = byte_at(key->text, *at - 1) == '.';
	const struct str word = key_word_before(key, *at - has_point);
	const bool is_list = key_digits_at(key, *at).n < end - *at;

	if (!(key->joint[end] & JOINT_END) ||
	    (joint & JOINT_SPACE &&
	     (is_list || token_starts_unit(str_sub(key->text, end, key->text.n)))))
		return REFERENCE_NONE;
	if (has_point || isdigit(byte_at(key->text, *at - 1))) {
		*at -= has_point;
		return is_year(value_of(word)) && !(joint & (JOINT_SOLID | JOINT_SPACE))
			       ? REFERENCE_ATTACHED
			       : REFERENCE_NONE;
	}
	if (!text_is_word(text_ending_at(key->text, *at)) && !str_is(word, "%"))
		return REFERENCE_NONE;
	if (joint & JOINT_SPACE)
		return joint & JOINT_PAUSE ? REFERENCE_AFTER_MARK : REFERENCE_SPACED;
	if (joint & JOINT_PAUSE || str_is(word, "%"))
		return REFERENCE_ATTACHED;
	if (joint & JOINT_START && joint & JOINT_SOLID) /* as in "送り1、", but not in "最大3日" */
		return key->joint[end] & JOINT_PAUSE ? REFERENCE_ATTACHED : REFERENCE_NONE;
	/* A short word with a digit is a name or a unit, such as "Q3" or "km2". So is
	 * "COVID-19". */
	return joint == JOINT_SOLID && word.n > 1 && word.n + end - *at > strlen("km2")
		       ? REFERENCE_ATTACHED
		       : REFERENCE_NONE;
}

/* Looks for the references to a footnote's @number in the @body of its page, and returns the most
 * certain kind. Adds a skip for those of the kind @to_skip. A number between words that occurs
 * twice is no reference. */
static enum reference find_references(struct layout *l, struct span body, struct str number,
				      enum reference to_skip)
{
	const struct str text = str_sub(l->key->text, 0, (size_t)span_end(body));
	enum reference best = REFERENCE_NONE;
	int n_spaced = 0;

	for (int64_t found = body.at; (found = str_find(text, number, (size_t)found + 1)) >= 0;) {
		size_t at = (size_t)found, end = at + number.n;

		if (key_digits_at(l->key, at).n != number.n ||
		    (continues_list(l->key, at) && l->key->joint[at] & JOINT_SOLID))
			continue; /* it is a part of a longer number */
		while (end - at < LIST_BYTES_MAX && continues_list(l->key, end))
			end++;
		while (end - at < LIST_BYTES_MAX && continues_list(l->key, at) &&
		       !is_year(value_of(key_word_before(l->key, at))))
			at--;

		const enum reference kind = at > 0 ? reference_at(l, &at, end) : REFERENCE_NONE;

		best = MAX(best, kind);
		n_spaced += kind == REFERENCE_SPACED;
		if (kind != REFERENCE_NONE && kind == to_skip)
			add_skip(l, at, end);
	}
	return best == REFERENCE_SPACED && n_spaced > 1 ? REFERENCE_NONE : best;
}

static bool ends_sentence(const struct layout *l, const struct key_line *line)
{
	const struct str text = source_of(l, line);

	return l->key->joint[line[1].at] & JOINT_STOP || text_ending_at(text, text.n) == ':';
}

/* A page, while its lines are searched for footnotes. */
struct page {
	const struct key_line *first, *end;
	int n_searched;
	int64_t item; /* the number of the latest item of a list, such as "2.", or NO_NUMBER */
};

/* Whether a footnote begins at @line, which is not the first of its page. If it has a number, the
 * references to that become skips. */
static bool starts_footnote(struct layout *l, const struct key_line *line, struct page *page)
{
	const struct key_line *const first = page->first, *const end = page->end;
	const struct str text = source_of(l, line), number = digits_of(text);
	const bool has_period = text_is_among(text_at(text, number.n), ".)");
	const bool stands_alone = number.n == text.n && line + 1 < end;
	const struct str words = stands_alone
					 ? source_of(l, line + 1)
					 : text_trim(str_sub(text, number.n + has_period, text.n));
	const int32_t initial = text_at(words, 0);
	const bool is_sentence = ends_sentence(l, line) &&
				 !token_starts_unit(str_sub(key_of(l, line), number.n, text.n));
	const bool interrupts = (line->follows_blank || is_sentence) &&
				!ends_sentence(l, line - 1) && end - line <= MARGIN_LINES_MAX &&
				end - line <= 3 * (line - first);

	if (number.n == 0)
		return text_is_among(initial, "⁰¹²³⁴⁵⁶⁷⁸⁹†‡※") || (initial == '*' && interrupts);
	if (number.n > FOOTNOTE_DIGITS_MAX || (words.n == 0 && !line[-1].is_footnote) ||
	    (has_period && value_of(number) == page->item + 1) ||
	    ++page->n_searched > FOOTNOTES_MAX)
		return false;

	const struct span body = span_between(first->at, line->at);
	const enum reference kind = find_references(l, body, number, REFERENCE_NONE);
	/* Body text may begin a line with a number too, and a contract numbers its clauses. */
	const bool looks_like_one = !has_period && (line->follows_blank || !line->is_numbered) &&
				    (text_is_upper(initial) || text_is_wide(initial));

	if (kind != REFERENCE_ATTACHED && !looks_like_one)
		return false;
	find_references(l, body, number, kind);
	return kind == REFERENCE_ATTACHED ||
	       (!stands_alone && (interrupts || line[-1].is_footnote ||
				  (kind == REFERENCE_AFTER_MARK && line->follows_blank)));
}

static void find_footnotes(struct layout *l, struct key_line *first, struct key_line *end)
{
	struct page page = {first, end, .item = NO_NUMBER};
	int n_left = 0;

	for (struct key_line *line = first; line < end; line++) {
		const struct str text = source_of(l, line), number = digits_of(text);

		if (line > first && starts_footnote(l, line, &page))
			n_left = FOOTNOTE_LINES_MAX;
		else if (n_left > 0 && line->follows_blank &&
			 !str_only(source_of(l, line - 1), "0123456789"))
			n_left = 0;
		line->is_footnote = n_left > 0;
		n_left -= n_left > 0;
		if (!line->is_footnote && number.n && text_is_among(text_at(text, number.n), ".)"))
			page.item = value_of(number);
	}
}

/* ---- margins ---- */

/* Returns the number of a line such as "12", "- 12 -", "Page 12 of 40" or "xii", or else an absent
 * string. Sets *is_bare if the line has nothing else. */
static struct str page_number_of(const struct layout *l, const struct key_line *line, bool *is_bare)
{
	static const char *const before[] = {"",      "-",	"page", "p",
					     "seite", "página", "第",	nullptr};
	static const char *const after[] = {"", "-", "page", "ページ", "頁", "页", nullptr};
	static const char *const of[] = {"/", "of", "von", "sur", "de", nullptr};
	const struct str key = key_of(l, line), text = source_of(l, line);
	size_t at = 0;

	while (at < key.n && !isdigit(byte_at(key, at)))
		at++;
	const struct str number = digits_of(str_sub(key, at, key.n));
	struct str rest = str_sub(key, at + number.n, key.n);

	*is_bare = str_among(str_sub(key, 0, at), before + 2) < 0 &&
		   !text_is_among(text_ending_at(text, text.n), "-–—eジ頁页");
	if (number.n == 0)
		return text.n <= strlen("xxviii") && str_only(text, "ivx") ? text : str_c(nullptr);
	while (rest.n > 0 && isdigit(byte_at(rest, rest.n - 1)))
		rest.n--;
	return str_among(str_sub(key, 0, at), before) >= 0 && number.n < NUMBER_DIGITS_MAX &&
			       (str_among(rest, after) >= 0 || str_among(rest, of) >= 0) &&
			       !str_has_any(text, ",;")
		       ? number
		       : str_c(nullptr);
}

/* Whether two lines are the same, but for a page number at their start or their end, which is
 * @distance higher in @other. */
static bool are_alike(const struct layout *l, const struct key_line *line,
		      const struct key_line *other, int64_t distance)
{
	const struct str x = key_of(l, line), y = key_of(l, other);
	size_t at = 0;

	if (str_eq(x, y))
		return true;
	while (at < x.n && at < y.n && x.p[at] == y.p[at])
		at++;
	while (at > 0 && isdigit(byte_at(x, at - 1)) && at < x.n &&
	       (l->key->joint[line->at + at] & (JOINT_SOLID | JOINT_SPACE)) == JOINT_SOLID)
		at--;

	const struct str x_number = key_digits_at(l->key, line->at + at);
	const struct str y_number = key_digits_at(l->key, other->at + at);
	const struct str rest = str_sub(x, at + x_number.n, x.n);

	return x_number.n && y_number.n && value_of(y_number) - value_of(x_number) == distance &&
	       (at <= strlen("seite") || rest.n <= strlen("von1000")) &&
	       str_eq(rest, str_sub(y, at + y_number.n, y.n));
}

/* Whether a line is also among the @depth first or last lines of a nearby page. */
static bool recurs(const struct layout *l, const struct key_line *line, int64_t page, int depth)
{
	for (int64_t other = MAX(0, page - NEARBY_PAGES);
	     other <= page + NEARBY_PAGES && other < l->key->n_page; other++) {
		const int64_t first = l->first_line[other], end = l->first_line[other + 1];

		for (int64_t i = first; other != page && i < end; i++) {
			if (i == first + depth)
				i = MAX(i, end - depth);
			if (are_alike(l, line, &l->line[i], other - page))
				return true;
		}
	}
	return false;
}

/* A margin of a page, while its lines are read from the edge inward. */
struct margin {
	int64_t page;
	int step; /* 1 for the top margin, and -1 for the bottom one */
	int n_line;
	bool has_number;
};

/* Whether a line is a page number or recurs. A margin has only one page number. */
static bool is_running(const struct layout *l, const struct key_line *line, struct margin *m)
{
	const bool is_set_apart = line[m->step > 0].follows_blank;
	bool is_bare = false;

	if (++m->n_line > MARGIN_LINES_MAX || key_of(l, line).n > MARGIN_LINE_BYTES_MAX)
		return false;

	const struct str number = page_number_of(l, line, &is_bare);
	const bool is_page_number =
		number.p && !m->has_number &&
		(!is_bare || is_set_apart || value_of(digits_of(number)) == m->page + 1);

	m->has_number |= number.p != nullptr;
	return is_page_number || recurs(l, line, m->page, m->n_line + MARGIN_SHIFT_MAX);
}

static void find_margin(struct layout *l, struct margin m)
{
	const int64_t first = l->first_line[m.page], end = l->first_line[m.page + 1];

	for (int64_t i = m.step > 0 ? first : end - 1; i >= first && i < end; i += m.step) {
		const struct key_line *line = &l->line[i], *top = line;

		if (line->is_numbered && str_only(key_of(l, line), "0123456789"))
			continue;
		const bool ends_margin = !is_running(l, line, &m);

		if (ends_margin && (m.step > 0 || !line->is_footnote))
			return;
		while (ends_margin && top[-1].is_footnote) /* the footnotes are skipped together */
			top--;
		add_skip(l, top->at, line[1].at);
		l->key->joint[line[1].at] |= JOINT_START;
		if (ends_margin)
			return;
	}
}

void layout_find_skips(struct quotation_key *key, struct key_line *line, const uint32_t *first_line,
		       struct buf *skips)
{
	struct layout l = {key, line, first_line, .skips = skips};

	find_line_numbers(&l, line + first_line[key->n_page]);
	l.numbers_are_last = true;
	find_line_numbers(&l, line + first_line[key->n_page]);
	for (int64_t page = 0; page < key->n_page; page++) {
		find_footnotes(&l, line + first_line[page], line + first_line[page + 1]);
		if (page > 0)
			find_margin(&l, (struct margin){page, .step = 1});
		if (page + 1 < key->n_page)
			find_margin(&l, (struct margin){page, .step = -1});
	}
}
