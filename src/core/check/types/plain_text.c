/*
 * core/check/types/plain_text.c - the `plain_text` check: ensures that an email client displays the
 * text as intended, and that codes can be copied and pasted.
 *
 * It finds Markdown, HTML, escapes, line breaks and encoded words in the subject, invisible
 * characters and look-alikes.
 */
#include "core/check/types.h"

#include "base/core/array.h"
#include "base/text/text.h"

#include <ctype.h>

enum { MARKUP_BYTES_MAX = 300 };

enum flaw { MARKDOWN, ESCAPE, HTML, LINE_BREAK, ENCODED_WORD, HIDDEN, LOOK_ALIKE, N_FLAWS };

static const enum message_id flaw_messages[N_FLAWS] = {
	[MARKDOWN] = MSG_visible_markdown,
	[ESCAPE] = MSG_visible_escape,
	[HTML] = MSG_visible_html,
	[LINE_BREAK] = MSG_subject_line_break,
	[ENCODED_WORD] = MSG_encoded_subject,
	[HIDDEN] = MSG_invisible_character,
	[LOOK_ALIKE] = MSG_look_alike,
};

/* ---- markup ---- */

/* A run of exactly @n delimiters, some text, and a matching closing run. */
#define EMPHASIS(sign, n)                                                                          \
	"(?<!" sign ")" sign "{" #n "}(?!" sign "|[ @.,)-]|$)"                                     \
	"(?>.*?" sign "{" #n "})(?<! " sign "{" #n "})"
#define WORD_START "(?<![[:alnum:]/=])"
#define WORD_END "(?![[:alnum:]])"
#define HEX "[[:xdigit:]]"

/* A pattern sees the rest of the line, up to MARKUP_BYTES_MAX. The first that matches wins. */
static const struct markup {
	enum flaw flaw;
	enum { ANYWHERE, LINE_START } where;
	const char *first; /* possible first characters */
	const char *pattern;
} markups[] = {
	/* Headings, code fences, block quotes and table rules. Lists count as plain text. */
	{MARKDOWN, LINE_START, "#", "#{1,6}+(?= )|#{2,6}+(?=[^#\\d])"},
	{MARKDOWN, LINE_START, "`>", "(?=```|> )[`>]+"},
	{MARKDOWN, LINE_START, "|:-", "(?=[|: \\r-]++$)(?=.*\\|).*--.*"},

	/* Bold type and code. A single * or _ has too many other uses, such as for a footnote. */
	{MARKDOWN, ANYWHERE, "*", EMPHASIS("\\*", 2)},
	{MARKDOWN, ANYWHERE, "*", WORD_START EMPHASIS("\\*", 3)},
	{MARKDOWN, ANYWHERE, "_", EMPHASIS("_", 2) WORD_END},
	{MARKDOWN, ANYWHERE, "`", WORD_START EMPHASIS("`", 1) WORD_END},
	{MARKDOWN, ANYWHERE, "~", EMPHASIS("~", 2)},
	/* A link */
	{MARKDOWN, ANYWHERE, "[", "\\[[^][]*+\\]\\((?=[!-~])(?:[^)]*+\\))?"},
	/* A line break that was escaped twice */
	{MARKDOWN, ANYWHERE, "\\", "\\\\n(?![a-z])"},
	/* Likewise, characters by their code points, and the start of a quotation */
	{ESCAPE, ANYWHERE, "\\", "(?:\\\\(?:u" HEX "{4}|U00" HEX "{6}|u\\{" HEX "{2,6}\\}))++"},
	{ESCAPE, ANYWHERE, "\\", WORD_START "\\\\\"(?=[^ \"][^\"]*\\\\\")"},

	/* A comment or a tag, but not an address in angle brackets. */
	{HTML, ANYWHERE, "<", "<!--|<[/#!]?[A-Za-z][[:alnum:]]*+(?=[ />]|$)(?:[^>]*+>|(?=.*=))"},
	/* A character reference */
	{HTML, ANYWHERE, "&", "&(?!.[A-Z])[/#!]?[[:alnum:]]{2,};"},
};
enum { N_MARKUPS = ARRAY_LEN(markups) };

struct plain {
	const struct regex *markup[N_MARKUPS];
	bool may_begin[0x80]; /* lets other ASCII characters skip the table */
};

static void prepare_plain_text(struct field_reader *r, const struct node *spec, void *args)
{
	struct plain *plain = args;

	for (int i = 0; i < N_MARKUPS; i++) {
		plain->markup[i] = regex_builtin(r->a, markups[i].pattern);
		for (const char *sign = markups[i].first; *sign; sign++)
			plain->may_begin[(int)*sign] = true;
	}
}

/* Returns the markup that begins at byte @at and sets *end, or returns NULL. */
static const struct markup *markup_at(const struct plain *plain, struct str text, size_t at,
				      bool begins_line, size_t *end)
{
	for (int i = 0; i < N_MARKUPS; i++) {
		struct str rest, line;

		if (!strchr(markups[i].first, text.p[at]) ||
		    (markups[i].where == LINE_START && !begins_line))
			continue;
		rest = str_cut(str_sub(text, at, text.n), MARKUP_BYTES_MAX);
		str_part(&rest, "\n", &line);

		const int64_t n = regex_match(plain->markup[i], str_sub(text, 0, at + line.n), at);

		if (n > 0) {
			*end = at + (size_t)n;
			return &markups[i];
		}
	}
	return nullptr;
}

/* ---- characters ---- */

static bool is_blank(int32_t c)
{
	return c != '\t' && c != '\n' && text_is_unprintable(c);
}

static bool is_direction_mark(int32_t c)
{
	return text_is_among(c, "\u200E\u200F\u061C");
}

/* Whether direction marks occur, and right-to-left letters justify them. */
static bool needs_direction_marks(struct str text)
{
	if (str_find(text, STR_OF("\u200E"), 0) < 0 && str_find(text, STR_OF("\u200F"), 0) < 0 &&
	    str_find(text, STR_OF("\u061C"), 0) < 0)
		return false;
	for (size_t at = 0; at < text.n;)
		if (text_is_right_to_left(text_next(text, &at)))
			return true;
	return false;
}

/* Whether the blank character @c at [at, end) is needed by a script, an emoji or a line break. */
static bool is_needed(struct str text, size_t at, size_t end, int32_t c, bool allows_marks)
{
	const int32_t before = text_ending_at(text, at), next = text_at(text, end);

	if (c == '\r')
		return next == '\n';
	if (text_is_selector(c))
		return (before >= 0x80 || next == U'\u20E3' /* keycap */) &&
		       !text_is_selector(before);
	/* ICU writes up to two in a row into amounts and dates, but none between two digits. */
	if (is_direction_mark(c))
		return allows_marks && !(is_blank(before) && is_blank(next)) &&
		       !(text_is_word(before) && text_is_word(next) &&
			 text_is_digit(before) == text_is_digit(next) &&
			 text_is_right_to_left(before) == text_is_right_to_left(next));
	if (c == U'\u200D' && before >= 0x80 && text_is_emoji(next))
		return true;
	/* Persian, Thai and the Indic scripts are written with zero-width spaces and joiners. */
	return text_is_among(c, "\u200B\u200C\u200D") &&
	       (text_script(before) | text_script(next)) & SCRIPT_OTHER;
}

/* A full-width letter or digit. */
static bool is_full_width(int32_t c)
{
	return c >= 0x80 && text_is_wide(c) && (text_is_digit(c) || text_script(c) == SCRIPT_LATIN);
}

/* Whether a Greek or Cyrillic letter looks Latin. Small Greek letters are at home next to Latin
 * ones (TNFα, 5σ), and only omicron is indistinguishable. */
static bool looks_latin(int32_t c)
{
	const int32_t shape = text_appearance(c).own;

	return shape < 0x80 && isalpha(shape) &&
	       (text_script(c) == SCRIPT_CYRILLIC || text_is_upper(c) || c == U'ο');
}

/* Character statistics for a run of letters, digits and hyphens. */
struct token {
	size_t end;
	int capitals, small, digits, wide_letters;
	/* The last unusual character of each kind, or 0. A homoglyph is Greek or Cyrillic. */
	int32_t wide, homoglyph, styled;
	bool is_foreign; /* has a Greek or Cyrillic letter with no Latin look-alike */
};

static struct token token_at(struct str text, size_t at)
{
	struct token t = {.end = at};

	for (size_t next = at;; t.end = next) {
		const int32_t c = text_next(text, &next);

		if (c >= 0 && c < 0x80 && isalnum(c)) {
			t.capitals += isupper(c) != 0;
			t.small += islower(c) != 0;
			t.digits += isdigit(c) != 0;
		} else if (is_full_width(c)) {
			t.wide = c;
			t.digits += text_is_digit(c);
			t.wide_letters += !text_is_digit(c);
		} else if (c > 0xFFFF && text_is_styled(c)) { /* 𝐛, but not a symbol such as ℓ */
			t.styled = c;
		} else if (text_script(c) & (SCRIPT_GREEK | SCRIPT_CYRILLIC)) {
			t.homoglyph = c;
			t.is_foreign = t.is_foreign || !looks_latin(c);
		} else if (t.end == at || c == ' ' || !text_is_among(c, "-‐‑‒−－ーｰ﹣") ||
			   (!isalnum(byte_at(text, next)) && !is_full_width(text_at(text, next)))) {
			return t;
		}
	}
}

/* Returns the character that would break a pasted code or address, or 0. */
static int32_t look_alike_in(const struct token *t, struct str word)
{
	enum { CODE_SIGNS_MIN = 5 };
	const int letters = t->capitals + t->wide_letters;
	const bool begins_with_digit = text_is_digit(text_at(word, 0));
	const bool is_code =
		!t->small && letters && t->digits && letters + t->digits >= CODE_SIGNS_MIN;

	if (t->styled)
		return t->styled;
	if (t->homoglyph && !t->is_foreign &&
	    (t->capitals + t->small > 0 || (t->digits > 1 && !begins_with_digit)))
		return t->homoglyph;
	return is_code && !begins_with_digit ? t->wide : 0; /* １００ＧＢ is not a code */
}

/* ---- the check ---- */

struct scan {
	struct arena *scratch;
	const struct plain *plain;
	const struct job_spec *spec;
	struct checked *checked;
	struct span subject;
	bool allows_marks;

	struct check_result *out;
	struct quotes found[N_FLAWS];
};

/* @odd is the offending character, or -1. */
static void report(struct scan *s, enum flaw flaw, size_t from, size_t to, int32_t odd)
{
	const struct str passage = str_sub(s->checked->text, from, to - from);

	result_add_span(s->scratch, s->out, span_of(s->checked->text, passage));
	if (odd < 0)
		quotes_add_passage(&s->found[flaw], passage);
	else
		quotes_add_character(s->scratch, &s->found[flaw], passage, odd);
}

/* A code is accepted if a variable contains exactly the same spelling. */
static bool is_given(const struct scan *s, struct str word)
{
	for (int i = 0; i < s->spec->n_variable; i++) {
		const struct str value = s->spec->variable[i].value;

		if (limit_allows_search(s->checked, value.n) && str_find(value, word, 0) >= 0)
			return true;
	}
	return false;
}

/* An escape is intended in code, and if the job has it too, as in the user name CORP\u1234. */
static bool is_intended(const struct scan *s, struct str escape)
{
	return check_is_code(s->checked, escape) || check_is_in_data(s->checked, s->spec, escape);
}

/* Reports the flaw that begins at byte @at, if there is one. The character there is @c, and ends
 * at @end. Returns where the scan continues. */
static size_t scan_at(struct scan *s, size_t at, size_t end, int32_t c, bool begins_line)
{
	const struct str text = s->checked->text;
	const struct token token = token_at(text, at);
	const bool in_subject = (int64_t)at >= s->subject.at && (int64_t)at < span_end(s->subject);

	if (token.end > at) {
		const struct str word = str_sub(text, at, token.end - at);
		const int32_t odd = look_alike_in(&token, word);

		if (odd && !is_given(s, word))
			report(s, LOOK_ALIKE, at, token.end, odd);
		return token.end;
	}
	if ((c == '\n' || c == '\r') && in_subject) {
		end = (size_t)span_end(s->subject);
		report(s, LINE_BREAK, (size_t)s->subject.at, end, -1);
	} else if (is_blank(c) && !is_needed(text, at, end, c, s->allows_marks)) {
		/* Include the preceding character so that the span is visible. */
		if (!begins_line)
			text_before(text, &at);
		report(s, HIDDEN, at, end, c);
	} else if (c < 0x80 && s->plain->may_begin[c]) {
		const struct markup *markup = markup_at(s->plain, text, at, begins_line, &end);

		if (markup &&
		    !(markup->flaw == ESCAPE && is_intended(s, str_sub(text, at, end - at))))
			report(s, markup->flaw, at, end, -1);
	}
	return end;
}

static void run_plain_text(struct arena *scratch, const void *args, const struct job_spec *spec,
			   struct checked *checked, struct check_result *out)
{
	const struct str text = checked->text;
	const struct span subject = check_subject(checked, out->check);
	struct scan s = {scratch,   args, spec, checked, subject, needs_direction_marks(text),
			 .out = out};
	const struct span encoded = text_encoded_word(span_text(text, subject));
	bool begins_line = true;

	if (encoded.n > 0)
		report(&s, ENCODED_WORD, (size_t)(subject.at + encoded.at),
		       (size_t)(subject.at + span_end(encoded)), -1);
	for (size_t at = 0, end = 0; at < text.n && out->n_span < CHECK_SPANS_MAX; at = end) {
		const int32_t c = text_next(text, &end);

		/* No flaw begins with a space, a kanji or a kana. */
		if (c < 0x80 ? c != ' ' : !(text_script(c) & (SCRIPT_HAN | SCRIPT_KANA)))
			end = scan_at(&s, at, end, c, begins_line);
		begins_line = c == '\n' || (begins_line && c == ' ');
	}
	for (int flaw = 0; flaw < N_FLAWS; flaw++)
		result_fail_quoting(scratch, out, flaw_messages[flaw], &s.found[flaw]);
}

const struct check_type check_type_plain_text = {
	.name = "plain_text",
	.about = "Rejects Markdown, HTML, invisible characters, look-alike letters, "
		 "and line breaks or encoded words (RFC 2047) in the `subject` field. "
		 "It also rejects an escape such as `\\u2019`, unless the job's data has it too.",
	DEFAULTS(struct plain, .markup = {nullptr}),
	.prepare = prepare_plain_text,
	.run = run_plain_text,
	.view = VIEW_MARKUP,
	.plain_rule = MSG_rule_plain_text,
	.prohibits = "markup, an HTML entity or a hidden character",
};
