/*
 * check/ifeval/form.c - the IFEval checks of a text's form: its paragraphs, title, set answers
 * and commas. They follow the reference, odd cases included.
 */
#include "check/types.h"

#include "base/text.h"

/* ---- the first word of a paragraph ---- */

struct first_word {
	int64_t n_paragraph, nth; /* nth from 1 */
	struct str word, lower;
};

static void settle_first_word(struct field_reader *r, const struct node *spec, void *args)
{
	struct first_word *first = args;

	if (first->nth > first->n_paragraph)
		field_refuse(r, spec, "nth_paragraph", "it is over num_paragraphs; lower it");
	first->lower = text_lower(r->a, first->word);
}

/* Skips leading single quotes, then double quotes. The word ends at white space or punctuation. */
static struct str first_word_of(struct str s)
{
	size_t from = 0, to, at;

	s = text_trim(s);
	while (from < s.n && s.p[from] == '\'')
		from++;
	while (from < s.n && s.p[from] == '"')
		from++;
	for (to = at = from; at < s.n; to = at) {
		int32_t c = text_next(s, &at);
		if (text_is_space(c) || (c < 0x80 && strchr(".,?!'\"", c)))
			break;
	}
	return str_sub(s, from, to - from);
}

/* An empty line separates paragraphs. As in the reference, an empty paragraph counts when we look
 * for the nth one, but not in the total. */
static void run_first_word(struct arena *scratch, const void *args, const struct brief *brief,
			   struct checked *checked, struct check_result *out)
{
	const struct first_word *wanted = args;
	const struct str text = checked->text;
	struct str rest = text, part, nth = STR("");
	int64_t n = 0;

	for (int64_t i = 1; str_part(&rest, "\n\n", &part); i++) {
		n += text_trim(part).n > 0;
		if (i == wanted->nth)
			nth = part;
	}
	struct str word = first_word_of(nth);
	out->ok = n == wanted->n_paragraph && str_eq(text_lower(scratch, word), wanted->lower);
	if (n != wanted->n_paragraph) {
		out->detail = arena_printf(scratch, "%lld paragraphs, exactly %lld wanted",
					   (long long)n, (long long)wanted->n_paragraph);
	} else if (!out->ok) {
		out->detail = arena_printf(
			scratch, "paragraph %lld begins with \"%.*s\", not with \"%.*s\"",
			(long long)wanted->nth, STR_ARG(word), STR_ARG(wanted->word));
		out->at = word.p - text.p;
		out->n = (int64_t)word.n;
	}
}

static void phrase_first_word(const void *args, const struct brief *brief, bool japanese,
			      struct buf *out)
{
	const struct first_word *first = args;

	const char *const in_japanese =
		"空行で区切ったちょうど%lld個の段落にし、第%lld段落を「%.*s」で始めること。";
	const char *const in_english = "Exactly %lld paragraphs, parted by an empty line; "
				       "paragraph %lld begins with the word \"%.*s\".";

	buf_printf(out, japanese ? in_japanese : in_english, (long long)first->n_paragraph,
		   (long long)first->nth, STR_ARG(first->word));
}

/* ---- checks without arguments ---- */

static void run_constrained(struct arena *scratch, const void *args, const struct brief *brief,
			    struct checked *checked, struct check_result *out)
{
	if (!str_has(checked->text, "My answer is yes.") &&
	    !str_has(checked->text, "My answer is no.") &&
	    !str_has(checked->text, "My answer is maybe."))
		result_fail(
			out,
			"none of \"My answer is yes.\", \"My answer is no.\" and \"My answer is "
			"maybe.\" is in it");
}

/* A title reaches from the first << of a line to its last >>, and is not blank. */
static bool has_title(struct str line)
{
	int64_t from = str_find(line, STR_OF("<<"), 0);
	size_t to = line.n;

	while (to >= 2 && !(line.p[to - 1] == '>' && line.p[to - 2] == '>'))
		to--;
	if (from < 0 || (size_t)from + strlen("<<x>>") > to)
		return false;
	while ((size_t)from < to && line.p[from] == '<')
		from++;
	while (to > (size_t)from && line.p[to - 1] == '>')
		to--;
	return text_trim(str_sub(line, (size_t)from, to - (size_t)from)).n > 0;
}

static void run_title(struct arena *scratch, const void *args, const struct brief *brief,
		      struct checked *checked, struct check_result *out)
{
	struct str rest = checked->text, line;

	while (str_part(&rest, "\n", &line))
		if (has_title(line))
			return;
	result_fail(out, "has no title in double angle brackets, like <<title>>");
}

static void run_two_responses(struct arena *scratch, const void *args, const struct brief *brief,
			      struct checked *checked, struct check_result *out)
{
	struct str rest = checked->text, part, two[2] = {STR(""), STR("")};
	int64_t n = 0;

	for (bool first = true; str_part(&rest, "******", &part); first = false) {
		part = text_trim(part);
		if (part.n && n < 2)
			two[n] = part;
		else if (!part.n && !first && rest.p)
			result_fail(out, "an empty response stands between two ******");
		n += part.n > 0;
	}
	if (out->ok && n != 2) {
		out->ok = false;
		out->detail = arena_printf(
			scratch, "%lld responses parted by ******, exactly 2 wanted", (long long)n);
	} else if (out->ok && str_eq(two[0], two[1])) {
		result_fail(out, "the two responses are the same");
	}
}

static void run_no_comma(struct arena *scratch, const void *args, const struct brief *brief,
			 struct checked *checked, struct check_result *out)
{
	int64_t at = str_find(checked->text, STR_OF(","), 0);
	if (at < 0)
		return;
	result_fail(out, "has a comma");
	out->at = at;
	out->n = 1;
}

#define ANSWERS "\"My answer is yes.\", \"My answer is no.\", \"My answer is maybe.\""

static const struct field_row first_word_rows[] = {
	{"num_paragraphs", &as_integer, "How many paragraphs there are.",
	 MEMBER(struct first_word, n_paragraph), RANGE(1, COUNT_MAX), .required = true},
	{"nth_paragraph", &as_integer, "Which of them begins with the word.",
	 MEMBER(struct first_word, nth), RANGE(1, COUNT_MAX), .required = true},
	{"first_word", &as_phrase, "The word.", MEMBER(struct first_word, word), .required = true},
	{0},
};

const struct check_type check_form_types[] = {
	{"combination:two_responses", 16, run_two_responses,
	 .says = {"Exactly two different responses, parted by ****** and by nothing else.",
		  "異なる二つの回答を書き、その間だけを ****** で区切ること。"},
	 .about = "There are two different responses, with `******` between them."},
	{"detectable_format:constrained_response", 16, run_constrained,
	 .says = {"Answer with one of: " ANSWERS, "次のいずれかで答えること: " ANSWERS},
	 .about = "The text has `My answer is yes.`, `no.` or `maybe.`"},
	{"detectable_format:title", 16, run_title,
	 .says = {"It needs a title in double angle brackets, like <<title>>.",
		  "二重の山括弧で囲んだ題名(<<題名>>)を付けること。"},
	 .about = "The text has a `<<title>>`."},
	{"length_constraints:nth_paragraph_first_word", 16, run_first_word, phrase_first_word,
	 .arg = first_word_rows, DEFAULTS(struct first_word, .nth = 0), .settle = settle_first_word,
	 .about = "There are exactly so many paragraphs, with empty lines between them. One of "
		  "them begins with the word."},
	{"punctuation:no_comma", 16, run_no_comma,
	 .says = {"No commas.", "半角コンマ(,)を使わないこと。"}, .about = "There is no comma."},
	{0},
};
