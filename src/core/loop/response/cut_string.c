/*
 * core/loop/response/cut_string.c - tells a string that breaks off from one that was copied.
 */
#include "core/loop/response/cut_string.h"

#include "base/text/text.h"

enum { LABEL_WORDS_MAX = 4 };

static bool has_cut_ending(struct str string)
{
	if (!str_ends(string, STR_OF(" ")))
		return false;

	const int32_t c = text_ending_at(string, string.n - 1);

	if (text_is_word(c))
		return !text_is_digit(c) && c != '_';
	/* Many scripts write a vowel as a combining mark. */
	return text_is_among(c, ":：") || (text_is_mark(c) && !text_is_selector(c));
}

/* A mark that closes a quotation, as in the JSON {"label": "Name: "}, has cut nothing. */
static bool opens_quotation(struct str text, size_t at)
{
	if (!text_is_among(text_next(text, &at), "\"“„«»「『'‘"))
		return false;

	const int32_t next = text_at(text, at);

	return next >= 0 && !text_is_space(next) && !text_is_among(next, ",;:)]}");
}

/* How the job's texts have some words. One occurrence before a quotation outweighs all others. */
enum occurrence { OCCURS_NOWHERE, OCCURS, OCCURS_BEFORE_QUOTE };

static void find_words(struct str text, struct str words, enum occurrence *found)
{
	for (int64_t at = 0; (at = str_find(text, words, (size_t)at)) >= 0;
	     at += (int64_t)words.n) {
		const size_t end = (size_t)at + words.n;
		const int32_t next = text_at(text, end);

		if (next == ' ' && opens_quotation(text, end + 1))
			*found = OCCURS_BEFORE_QUOTE;
		else if (*found == OCCURS_NOWHERE && (next < 0 || text_is_space(next)))
			*found = OCCURS;
	}
}

/* If the job's text goes on with a quotation mark, the model has broken off while copying it. */
static bool is_from_job(const struct job_spec *spec, struct str string)
{
	const struct str words = str_trim(string);
	enum occurrence found = OCCURS_NOWHERE;

	for (int i = 0; i < spec->n_variable; i++) {
		const struct str value = spec->variable[i].value;

		if (str_trim(value).n > 0 && str_ends(string, value)) /* the space is the value's */
			return true;
		find_words(value, words, &found);
	}
	find_words(spec->task, words, &found);
	for (int i = 0; i < spec->n_constraint; i++)
		find_words(spec->constraint[i], words, &found);
	for (int i = 0; i < spec->n_source; i++)
		find_words(spec->sources[i].text, words, &found);
	return found == OCCURS;
}

/* A rewrite repeats the fields and values that need no change. */
static bool is_part_of(const struct draft *draft, struct str string)
{
	for (int i = 0; i < draft_parts(draft); i++)
		if (str_eq(str_trim(span_text(draft->text, draft_part(draft, i))),
			   str_trim(string)))
			return true;
	return false;
}

bool string_is_cut(const struct history *history, const struct call *call, struct str string)
{
	if (!has_cut_ending(string))
		return false;
	if (call->defects.kinds & DEFECT(DEFECT_CUT).kinds && text_words(string) <= LABEL_WORDS_MAX)
		return false;
	if (call->role == ROLE_REFINER && is_part_of(&history->draft[call->draft_no], string))
		return false;
	return !is_from_job(&history->job->spec, string);
}
