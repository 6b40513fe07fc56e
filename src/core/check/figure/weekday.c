/*
 * core/check/figure/weekday.c - finds the weekday that is written beside a date.
 *
 * A wrong weekday fails `grounding`, so a weekday is called certain only if it can be no other word
 * and can belong to no other date. The search looks before the date ("Monday, the 5th of May"), and
 * after it ("5月5日(月)") unless it has found a certain one.
 */
#include "scan.h"

#include "base/text/text.h"

#include <sys/param.h>

enum { ARTICLE_LETTERS = 3 };

/* Whether another weekday stands at most one word away, as in "Monday to Friday". */
static bool is_in_range(const struct scanner *s, struct word_match day)
{
	const char *const joints = BLANKS ".,-~/&";
	const size_t before = skip_back(s, day.at, joints), after = skip_over(s, day.end, joints);
	const size_t far = skip_back(s, letters_start(s, before), joints);

	return word_before(s, WORD_WEEKDAY, before).word ||
	       word_after(s, WORD_WEEKDAY, after).word ||
	       word_after(s, WORD_WEEKDAY, letters_end(s, after)).word ||
	       word_before(s, WORD_WEEKDAY, far).word;
}

/* An abbreviation may be a month ("mar"), a word (Czech "po") or a name ("The Sun"). */
static bool is_surely_weekday(const struct scanner *s, struct word_match day)
{
	const size_t gap = skip_back(s, day.at, " "), name = letters_start(s, gap);

	if (day.word->form != FORM_ABBREVIATED)
		return true;
	if (word_after(s, WORD_MONTH, day.at).end == day.end)
		return false;
	if (day.word->n_capital)
		return gap == day.at || count_capitals(s, name, gap) == 0;
	return among_at(s, day.end, ".,");
}

static void set_weekday(const struct scanner *s, struct scanned *f, struct word_match day,
			bool is_certain)
{
	struct scanner outside = *s; /* the 日 that ends a date is not Sunday */

	if (day.at >= f->end)
		outside.floor = f->end;
	if (is_in_range(&outside, day))
		return;
	f->weekdays = day.word->value;
	f->weekday_is_certain = is_certain;
	f->with_weekday = original_span(s, MIN(day.at, f->at), MAX(day.end, f->end));
}

/* Returns the end of a date with the mark of its day: "15.", "15 d." or "15(a)". */
static size_t marked_end(const struct scanner *s, size_t end)
{
	const struct word_match mark = word_after(s, WORD_DATE_LITERAL, end);

	if (s->vocabulary->weekday_follows && mark.word && mark.word->value == 'd' &&
	    !word_after(s, WORD_WEEKDAY, end + (peek(s, end) == '(')).word)
		end = mark.end;
	else if (str_starts(plain_between(s, end, s->plain.n), "(a),"))
		end += strlen("(a)"); /* Basque */
	/* Before a capital, the period ends a sentence. */
	const size_t next = skip_over(s, end + 1, BLANKS);

	return end + (peek(s, end) == '.' && !count_capitals(s, next, next + 1));
}

static void scan_weekday_after(const struct scanner *s, struct scanned *f)
{
	const size_t at = skip_over(s, marked_end(s, f->end), BLANKS ",'");
	const bool is_enclosed = peek(s, at) == '(';
	struct word_match day = word_after(s, WORD_WEEKDAY, at + is_enclosed);

	if (!day.word)
		return;
	const bool is_unspaced = !locale_is_spaced_letter(text_at(s->plain, day.at));
	const size_t close = skip_over(s, day.end, ".");
	const size_t note = close + strlen("・");
	const bool has_note = str_is(plain_between(s, close, note), "・") &&
			      !word_after(s, WORD_WEEKDAY, note).word; /* (火・祝) */

	if (is_enclosed && (peek(s, close) == ')' || has_note)) {
		day.end = close + !has_note;
		set_weekday(s, f, day, true);
	} else if (day.word->n_letter > 1 && (s->vocabulary->weekday_follows || is_unspaced)) {
		set_weekday(s, f, day, is_unspaced || is_surely_weekday(s, day));
	} else if (day.word->n_letter > 1 && among_at(s, day.end, ".)\n")) {
		set_weekday(s, f, day, false); /* otherwise it begins the next phrase */
	}
}

/* Whether the word that ends at @end is an article, as in "Montag, den 5." and "Monday the 5th".
 * It could also be "or" or "until", but those rarely have its length and occur in this position. */
static bool has_article(const struct scanner *s, struct word_match day, size_t end,
			const struct scanned *f)
{
	const struct digits d = digits_at(s, f->at);

	return text_code_points(plain_between(s, letters_start(s, end), end)) == ARTICLE_LETTERS &&
	       d.n > 0 &&
	       (peek(s, day.end) == ',' || letters_end(s, d.end) > d.end ||
		day.word->form == FORM_STEM);
}

/* Whether the weekday fits the date if its day and month are swapped. */
static bool fits_other_order(const struct scanned *f)
{
	const struct day d = f->interpretation[0].date;

	return f->interpretation[0].order_is_assumed && d.year &&
	       f->weekdays & day_weekday((struct day){d.year, d.day, d.month});
}

void scan_weekday(const struct scanner *s, struct scanned *f)
{
	const size_t joint =
		skip_back(s, word_before(s, WORD_DATE_LITERAL, f->at).at, BLANKS ",'(");
	const struct word_match next_to = word_before(s, WORD_WEEKDAY, joint);
	const struct word_match near =
		word_before(s, WORD_WEEKDAY, skip_back(s, letters_start(s, joint), BLANKS ","));

	if (next_to.word && next_to.word->n_letter > 1)
		set_weekday(s, f, next_to, is_surely_weekday(s, next_to));
	else if (near.word && near.word->n_letter > 1)
		set_weekday(s, f, near,
			    is_surely_weekday(s, near) && has_article(s, near, joint, f));
	if (!f->weekday_is_certain)
		scan_weekday_after(s, f);
	f->weekday_is_certain &= !fits_other_order(f);
}
