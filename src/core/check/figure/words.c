/*
 * core/check/figure/words.c - finds the digits and the words of the vocabulary around a position.
 */
#include "scan.h"

#include "base/text/text.h"

enum { SKIPPED_MAX = 4, LETTER_BYTES_MAX = 48, DIGITS_READ = 9 };
enum { ENDING_LETTERS_MAX = 3, SHORT_LETTERS_MAX = 3 };

struct digits digits_at(const struct scanner *s, size_t at)
{
	struct digits d = {.end = at};

	for (; digit_at(s, d.end); d.end++)
		if (d.n++ < DIGITS_READ)
			d.value = 10 * d.value + peek(s, d.end) - '0';
	return d;
}

size_t skip_over(const struct scanner *s, size_t at, const char *bytes)
{
	for (int i = 0; i < SKIPPED_MAX && among_at(s, at, bytes); i++)
		at++;
	return at;
}

size_t skip_back(const struct scanner *s, size_t at, const char *bytes)
{
	for (int i = 0; i < SKIPPED_MAX && at > s->floor && among_at(s, at - 1, bytes); i++)
		at--;
	return at;
}

size_t letters_end(const struct scanner *s, size_t at)
{
	size_t end = at;

	for (size_t next = at;
	     end - at < LETTER_BYTES_MAX && locale_is_spaced_letter(text_next(s->plain, &next));)
		end = next;
	return end;
}

size_t letters_start(const struct scanner *s, size_t end)
{
	size_t at = end;

	for (size_t next = end; at > s->floor && end - at < LETTER_BYTES_MAX &&
				locale_is_spaced_letter(text_before(s->plain, &next));)
		at = next;
	return at;
}

int count_capitals(const struct scanner *s, size_t at, size_t end)
{
	int n = 0;

	for (; at < end && at < s->plain.n; text_next(s->plain, &at))
		n += text_is_upper(text_at(s->text, s->origin[at]));
	return n;
}

struct str plain_between(const struct scanner *s, size_t at, size_t end)
{
	return str_sub(s->plain, at, end - at);
}

struct span original_span(const struct scanner *s, size_t at, size_t end)
{
	return span_between(s->origin[at], s->origin[end]);
}

bool is_inside_word(const struct scanner *s, size_t at)
{
	return locale_is_spaced_letter(text_at(s->plain, at)) &&
	       locale_is_spaced_letter(text_ending_at(s->plain, at));
}

/* Returns the end of a date literal at @at that follows the pattern's @field, or @at. Some are
 * attached to the month: Basque "martxoaren", Hebrew "במרץ". */
static size_t affix_end(const struct scanner *s, size_t at, int field)
{
	struct word_match match[WORD_MATCHES_MAX];

	for (int n = locale_words_at(s->vocabulary, WORD_DATE_LITERAL, s->plain, at, match);
	     n-- > 0;)
		if (match[n].word->value == field &&
		    is_inside_word(s, field == 'M' ? at : match[n].end))
			return match[n].end;
	return at;
}

/* Whether the match is a whole word of the text. Extends a stem over its ending. */
static bool accept(const struct scanner *s, enum word_kind kind, struct word_match *m)
{
	const struct word *w = m->word;

	if (w->form == FORM_STEM) {
		const size_t end = letters_end(s, m->end);
		const int64_t n_ending = text_code_points(plain_between(s, m->end, end));

		m->end = end;
		return n_ending > 0 && n_ending <= ENDING_LETTERS_MAX;
	}
	if (kind == WORD_MONTH && w->form == FORM_FULL)
		m->end = affix_end(s, m->end, 'M');
	/* Only their capitals tell "May", "ALL" and "M" from ordinary words and units. */
	const bool needs_capitals = w->n_letter <= SHORT_LETTERS_MAX && kind != WORD_DAY_PERIOD;

	return !is_inside_word(s, m->end) &&
	       !(needs_capitals && count_capitals(s, m->at, m->end) < w->n_capital);
}

/* An English billion is a thousandth of a German or French one. In the job's data, which may be in
 * English, such a word is the locale's only after a decimal comma, or in "1 Billion". */
static bool is_english_multiplier(const struct scanner *s, struct word_match m)
{
	const size_t end = skip_back(s, m.at, BLANKS), start = skip_back(s, end, "0123456789");
	const bool is_german_one = str_is(plain_between(s, start, end), "1") &&
				   peek(s, start - 1) != '.' && count_capitals(s, m.at, m.end);

	return s->is_foreign && m.word->n_letter > 1 && peek(s, start - 1) != ',' && !is_german_one;
}

/* Weekdays and numerals are not looked up in English, where they would be taken for other words. */
static struct word_match word_at(const struct scanner *s, enum word_kind kind, size_t at)
{
	const bool is_local = kind == WORD_WEEKDAY || kind == WORD_NUMERAL;
	struct word_match best = {nullptr, at, at}, match[WORD_MATCHES_MAX];

	for (const struct vocabulary *v = s->vocabulary; v; v = is_local ? nullptr : v->english) {
		for (int n = locale_words_at(v, kind, s->plain, at, match); n-- > 0;)
			if (accept(s, kind, &match[n]) &&
			    (match[n].end > best.end ||
			     (match[n].end == best.end && kind == WORD_MULTIPLIER &&
			      v != s->vocabulary && is_english_multiplier(s, match[n]))))
				best = match[n];
	}
	if (!best.word && kind == WORD_MONTH && affix_end(s, at, 'd') > at)
		for (int n = locale_words_at(s->vocabulary, kind, s->plain, affix_end(s, at, 'd'),
					     match);
		     n-- > 0 && !best.word;)
			if (match[n].word->form == FORM_FULL && accept(s, kind, &match[n]))
				best = (struct word_match){match[n].word, at, match[n].end};
	if (best.word && is_inside_word(s, at))
		best.word = nullptr;
	return best;
}

struct word_match word_after(const struct scanner *s, enum word_kind kind, size_t at)
{
	const struct word_match m = word_at(s, kind, skip_over(s, at, BLANKS));

	return m.word ? m : (struct word_match){nullptr, at, at};
}

struct word_match word_before(const struct scanner *s, enum word_kind kind, size_t end)
{
	const size_t last = skip_back(s, end, BLANKS);
	struct word_match best = {nullptr, end, end};
	int n_space = 0;

	for (size_t at = last; at > s->floor && last - at < LETTER_BYTES_MAX && n_space < 2;) {
		const int32_t c = text_before(s->plain, &at);

		n_space += c == ' ';
		if (c == '\n' || (c >= '0' && c <= '9'))
			break;
		if (c == ' ' ||
		    (c >= 'a' && c <= 'z' && peek(s, at - 1) >= 'a' && peek(s, at - 1) <= 'z'))
			continue;
		const struct word_match m = word_at(s, kind, at);

		if (m.word &&
		    (m.end == last || (m.end + 1 == last && peek(s, m.end) == '.' &&
				       m.word->form == FORM_ABBREVIATED && m.word->n_letter)))
			best = m;
	}
	return best;
}
