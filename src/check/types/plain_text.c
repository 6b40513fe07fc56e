/*
 * check/types/plain_text.c - the `plain_text` check: ensures that an email client displays the text
 * as intended, and that codes can be copied and pasted.
 *
 * It finds Markdown, HTML, line breaks and encoded words in the subject, invisible characters and
 * look-alikes.
 */
#include "check/types.h"

#include "base/array.h"
#include "base/text.h"

#include <ctype.h>

enum { BYTE_WORK = 48, MARKUP_WORK = 12 /* per byte that a pattern may examine */ };
enum { MARKUP_BYTES_MAX = 300 };

enum flaw { MARKDOWN, HTML, LINE_BREAK, ENCODED_WORD, HIDDEN, LOOK_ALIKE, N_FLAWS };

static const char *const flaw_names[N_FLAWS][N_LANGUAGES] = {
	[MARKDOWN] = {"Markdown would be visible in the email", "書式の記号がそのまま表示されます"},
	[HTML] = {"HTML would be visible in the email", "HTMLがそのまま表示されます"},
	[LINE_BREAK] = {"The subject has a line break", "件名に改行があります"},
	[ENCODED_WORD] = {"The subject has encoded text that an email client would decode",
			  "件名にエンコードされた文字列があります"},
	[HIDDEN] = {"There is an invisible character", "見えない文字があります"},
	[LOOK_ALIKE] = {"A character only looks like the usual one",
			"見た目が似た別の文字があります"},
};

/* ---- markup ---- */

/* A run of exactly @n delimiters, some text, and a matching closing run. */
#define EMPHASIS(sign, n)                                                                          \
	"(?<!" sign ")" sign "{" #n "}(?!" sign "|[ @.,)-]|$)"                                     \
	"(?>.*?" sign "{" #n "})(?<! " sign "{" #n "})"
#define WORD_START "(?<![[:alnum:]/=])"
#define WORD_END "(?![[:alnum:]])"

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

	/* Not a footnote asterisk, a masked card number, or snake_case. */
	{MARKDOWN, ANYWHERE, "*", WORD_START EMPHASIS("\\*", 1) WORD_END},
	{MARKDOWN, ANYWHERE, "*", EMPHASIS("\\*", 2)},
	{MARKDOWN, ANYWHERE, "*", WORD_START EMPHASIS("\\*", 3)},
	{MARKDOWN, ANYWHERE, "_", WORD_START EMPHASIS("_", 1) WORD_END},
	{MARKDOWN, ANYWHERE, "_", EMPHASIS("_", 2) WORD_END},
	{MARKDOWN, ANYWHERE, "_", WORD_START EMPHASIS("_", 3) WORD_END},
	{MARKDOWN, ANYWHERE, "`", WORD_START EMPHASIS("`", 1) WORD_END},
	{MARKDOWN, ANYWHERE, "`", EMPHASIS("`", 2)},
	{MARKDOWN, ANYWHERE, "`", WORD_START EMPHASIS("`", 3)},
	{MARKDOWN, ANYWHERE, "~", EMPHASIS("~", 2)},
	/* Bold type that is never closed */
	{MARKDOWN, ANYWHERE, "*", "(?<![[:alnum:]*])\\*\\*(?![*\\d @.,)-]|$|.*\\*\\*)"},
	/* A link */
	{MARKDOWN, ANYWHERE, "[", "\\[[^]]*+\\]\\((?=[!-~])(?:[^)]*+\\))?"},
	/* A line break that was escaped twice */
	{MARKDOWN, ANYWHERE, "\\", "\\\\n(?![a-z])"},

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
static const struct markup *markup_at(const struct plain *plain, struct checked *checked, size_t at,
				      bool begins_line, size_t *end, struct check_result *out)
{
	const struct str text = checked->text;

	for (int i = 0; i < N_MARKUPS; i++) {
		struct str rest, line;

		if (!strchr(markups[i].first, text.p[at]) ||
		    (markups[i].where == LINE_START && !begins_line))
			continue;
		rest = str_cut(str_sub(text, at, text.n), MARKUP_BYTES_MAX);
		str_part(&rest, "\n", &line);
		if (!check_charge(checked, MARKUP_WORK * (int64_t)line.n, out))
			return NULL;

		const int64_t n = check_match(checked, plain->markup[i],
					      str_sub(text, 0, at + line.n), at, out);

		if (n > 0) {
			*end = at + (size_t)n;
			return &markups[i];
		}
	}
	return NULL;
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
	int capitals, small, digits, dashes, wide_letters;
	/* The last unusual character of each kind, or 0. A homoglyph is Greek or Cyrillic. */
	int32_t hyphen, dash, wide, homoglyph, styled;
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
		} else if (t.end == at || c == ' ' ||
			   (!isalnum(byte_at(text, next)) && !is_full_width(text_at(text, next)))) {
			return t;
		} else if (text_is_among(c, "-‐‑‒−－ーｰ﹣")) {
			t.dashes++;
			t.hyphen = c == '-' ? t.hyphen : c;
		} else if (text_is_among(c, "–—―") && !islower(byte_at(text, next)) &&
			   byte_at(text, next + 1) != ' ') {
			t.dashes++;
			t.dash = c;
		} else {
			return t;
		}
	}
}

/* Returns the character that would break a pasted code or phone number, or 0. */
static int32_t look_alike_in(const struct token *t, struct str word)
{
	enum { CODE_SIGNS_MIN = 5, PHONE_DIGITS_MIN = 7, PHONE_DASHES_MAX = 3 };
	const int letters = t->capitals + t->wide_letters;
	const bool begins_with_digit = text_is_digit(text_at(word, 0));
	const bool is_code =
		!t->small && letters && t->digits && letters + t->digits >= CODE_SIGNS_MIN;
	const bool is_phone = !t->small && !letters && t->digits >= PHONE_DIGITS_MIN;

	if (t->styled)
		return t->styled;
	if (t->homoglyph && !t->is_foreign &&
	    (t->capitals + t->small > 0 || (t->digits > 1 && !begins_with_digit)))
		return t->homoglyph;
	if (t->wide && is_code && !begins_with_digit) /* １００ＧＢ is not a code */
		return t->wide;
	if (t->hyphen && (is_code || (is_phone && !t->wide)))
		return t->hyphen;
	/* A dash is correct in a range: 9AM–5PM, A10–A12, 2026–2027. */
	size_t prefix = 0;

	while (isupper(byte_at(word, prefix)))
		prefix++;
	if (is_code && !begins_with_digit && (size_t)letters != 2 * prefix)
		return t->dash;
	return is_phone && t->dashes > 1 && t->dashes <= PHONE_DASHES_MAX ? t->dash : 0;
}

/* ---- the check ---- */

struct findings {
	struct arena *scratch;
	struct str text;
	struct check_result *out;
	struct buf items[N_FLAWS][N_LANGUAGES];
	bool has[N_FLAWS];
};

/* @odd is the offending character, or -1. */
static void report(struct findings *f, enum flaw flaw, size_t from, size_t to, int32_t odd)
{
	const struct span span = span_between((int64_t)from, (int64_t)to);

	result_add_span(f->scratch, f->out, span);
	for (int language = 0; language < N_LANGUAGES && flaw != LINE_BREAK; language++) {
		struct buf *out = &f->items[flaw][language];

		if (!f->has[flaw])
			buf_init(out, CHECK_SPANS_MAX * MARKUP_BYTES_MAX);
		if (f->has[flaw])
			buf_puts(out, language == LANG_JA ? "、" : ", ");
		else
			buf_puts(out, ": ");
		if (flaw != HIDDEN)
			quote_spans(out, f->text, &span, 1, language == LANG_JA);
		if (odd >= 0)
			buf_printf(out, flaw == HIDDEN ? "U+%04X" : " (U+%04X)", (unsigned)odd);
	}
	f->has[flaw] = true;
}

static const char *sentences(struct findings *f, enum language language)
{
	struct buf out = BUF(N_FLAWS * CHECK_SPANS_MAX * MARKUP_BYTES_MAX);

	for (int flaw = 0; flaw < N_FLAWS; flaw++) {
		if (!f->has[flaw])
			continue;
		buf_printf(&out, "%s%s%s%s", out.n && language == LANG_EN ? " " : "",
			   flaw_names[flaw][language], buf_view(&f->items[flaw][language]).p,
			   language == LANG_JA ? "。" : ".");
		buf_release(&f->items[flaw][language]);
	}
	return arena_take(f->scratch, &out).p;
}

/* A code is accepted if a variable contains exactly the same spelling. */
static bool is_given(const struct job_spec *spec, struct str word, struct checked *checked,
		     struct check_result *out)
{
	for (int i = 0; i < spec->n_variable; i++)
		if (check_charge(checked, (int64_t)spec->variable[i].value.n, out) &&
		    str_find(spec->variable[i].value, word, 0) >= 0)
			return true;
	return false;
}

/* What does not change while the text is scanned. */
struct scan {
	const struct plain *plain;
	const struct job_spec *spec;
	struct checked *checked;
	struct span subject;
	bool allows_marks;
};

/* Reports the flaw that begins at byte @at, if there is one. The character there is @c, and ends
 * at @end. Returns where the scan continues. */
static size_t scan_at(const struct scan *s, struct findings *f, size_t at, size_t end, int32_t c,
		      bool begins_line)
{
	const struct token token = token_at(f->text, at);
	const bool in_subject = (int64_t)at >= s->subject.at && (int64_t)at < span_end(s->subject);

	if (token.end > at) {
		const struct str word = str_sub(f->text, at, token.end - at);
		const int32_t odd = look_alike_in(&token, word);

		if (odd && !is_given(s->spec, word, s->checked, f->out))
			report(f, LOOK_ALIKE, at, token.end, odd);
		return token.end;
	}
	if ((c == '\n' || c == '\r') && in_subject) {
		end = (size_t)span_end(s->subject);
		report(f, LINE_BREAK, (size_t)s->subject.at, end, -1);
	} else if (is_blank(c) && !is_needed(f->text, at, end, c, s->allows_marks)) {
		/* Include the preceding character so that the span is visible. */
		if (!begins_line)
			text_before(f->text, &at);
		report(f, HIDDEN, at, end, c);
	} else if (c < 0x80 && s->plain->may_begin[c]) {
		const struct markup *markup =
			markup_at(s->plain, s->checked, at, begins_line, &end, f->out);

		if (markup)
			report(f, markup->flaw, at, end, -1);
	}
	return end;
}

static void run_plain_text(struct arena *scratch, const void *args, const struct job_spec *spec,
			   struct checked *checked, struct check_result *out)
{
	const struct str text = checked->text;
	const struct span subject =
		str_is(out->check->field, "subject") ? span_of(text, text) : checked->subject;
	const struct scan scan = {args, spec, checked, subject, needs_direction_marks(text)};
	const struct span encoded = text_encoded_word(span_text(text, subject));
	struct findings f = {.scratch = scratch, .text = text, .out = out};
	bool begins_line = true;

	if (encoded.n > 0)
		report(&f, ENCODED_WORD, (size_t)(subject.at + encoded.at),
		       (size_t)(subject.at + span_end(encoded)), -1);
	for (size_t at = 0, end = 0;
	     at < text.n && out->status != CHECK_FAILED && out->n_span < CHECK_SPANS_MAX;
	     at = end) {
		const int32_t c = text_next(text, &end);

		if (c < 0x80 || !(text_script(c) & (SCRIPT_HAN | SCRIPT_KANA))) /* a shortcut */
			end = scan_at(&scan, &f, at, end, c, begins_line);
		begins_line = c == '\n' || (begins_line && c == ' ');
	}
	if (out->n_span == 0)
		return;
	result_for_reader(out, sentences(&f, LANG_EN), sentences(&f, LANG_JA));
	result_fail(out, out->for_reader[LANG_EN].p);
}

const struct check_type check_type_plain_text = {
	.name = "plain_text",
	.about = "Rejects Markdown, HTML, invisible characters, look-alike characters in "
		 "codes, and line breaks or encoded words (RFC 2047) in the `subject` field.",
	DEFAULTS(struct plain, .markup = {NULL}),
	.prepare = prepare_plain_text,
	.byte_work = BYTE_WORK,
	.run = run_plain_text,
	.sentence = {"Write plain text, without Markdown or HTML.",
		     "MarkdownやHTMLを使わないこと。"},
	.remedy = {"Rewrite this as plain text.", "装飾や特殊な文字のない文章に直してください。"},
	.prohibits = "markup, an HTML entity or a hidden character",
};
