/*
 * The check `plain`: a mail program shows the text as it is meant, and its codes can be pasted.
 * It finds Markdown, HTML, line breaks in the subject, hidden characters and look-alikes.
 */
#include "check/parts.h"

#include "base/range.h"
#include "base/text.h"

#include <ctype.h>

enum { BYTE_WORK = 24, SIGN_WORK = 200, MARKUP_BYTES_MAX = 300, HEADING_LEVELS = 6 };
enum { ZERO_WIDTH_SPACE = 0x200B, JOINER = 0x200D, RIGHT_TO_LEFT_MARK = 0x200F };

enum flaw { MARKDOWN, HTML, LINE_BREAK, HIDDEN, LOOK_ALIKE, N_FLAWS };

static const char *const flaw_names[N_FLAWS][N_LANGUAGES] = {
	[MARKDOWN] = {"Formatting signs would show in the mail",
		      "書式の記号がそのまま表示されます"},
	[HTML] = {"HTML would show in the mail", "HTMLがそのまま表示されます"},
	[LINE_BREAK] = {"The subject has a line break", "件名に改行があります"},
	[HIDDEN] = {"There is an invisible character", "見えない文字があります"},
	[LOOK_ALIKE] = {"A character only looks like the usual one",
			"見た目が似た別の文字があります"},
};

/* ---- markup: each function returns its bytes at the front of @s, or 0 ---- */

static size_t run_of(struct str s, size_t at, const char *set)
{
	size_t end = at;

	while (end < s.n && s.p[end] && strchr(set, s.p[end]))
		end++;
	return end - at;
}

/* A heading, a code fence, a quotation or the rule of a table. Lists and lines are plain text. */
static size_t block_bytes(struct str s)
{
	const size_t hashes = run_of(s, 0, "#");

	if (hashes > 0 && hashes <= HEADING_LEVELS && hashes < s.n)
		return s.p[hashes] == ' ' || (hashes > 1 && !isdigit(sign_at(s, hashes))) ? hashes
											  : 0;
	if (str_starts(s, "```") || str_starts(s, "> "))
		return run_of(s, 0, "`>");
	return run_of(s, 0, "|-: \r") == s.n && str_has(s, "|") && str_has(s, "--") ? s.n : 0;
}

/* **bold**, _italic_, `code`, ~~gone~~. Not a footnote's star, a masked card, or snake_case. */
static size_t emphasis_bytes(struct str s, int before)
{
	const char sign[] = {s.p[0], '\0'};
	const size_t n = run_of(s, 0, sign);

	if (before == *sign || n > strlen("***") || strchr(" -@.,)", sign_at(s, n)) ||
	    (*sign == '~' && n != 2) ||
	    ((isalnum(before) || before == '/' || before == '=') && n != 2))
		return 0;
	const int64_t close = str_find(s, str_sub(s, 0, n), n);
	if (close < 0)
		return *sign == '*' && n == 2 && !isalnum(before) && !isdigit(sign_at(s, n)) ? n
											     : 0;
	const size_t end = (size_t)close + n;
	return s.p[close - 1] == ' ' || (isalnum(sign_at(s, end)) && (n == 1 || *sign == '_'))
		       ? 0
		       : end;
}

static size_t link_bytes(struct str s)
{
	const int64_t close = str_find(s, STR_OF("]"), 0);

	if (close < 0 || sign_at(s, (size_t)close + 1) != '(' ||
	    !isgraph(sign_at(s, (size_t)close + 2)))
		return 0;
	const int64_t end = str_find(s, STR_OF(")"), (size_t)close);
	return end < 0 ? (size_t)close + strlen("](") : (size_t)end + 1;
}

/* A tag, a comment or a character reference. An address in angle brackets is none. */
static size_t html_bytes(struct str s)
{
	size_t at = 1 + (strchr("/#!", sign_at(s, 1)) != NULL);
	const size_t name = at;

	if (str_starts(s, "<!--"))
		return strlen("<!--");
	while (isalnum(sign_at(s, at)))
		at++;
	if (s.p[0] == '&')
		return at - name >= 2 && sign_at(s, at) == ';' && !isupper(sign_at(s, 2)) ? at + 1
											  : 0;
	if (!isalpha(sign_at(s, name)) || !strchr(" />", sign_at(s, at)))
		return 0;
	const int64_t close = str_find(s, STR_OF(">"), at);
	return close >= 0 ? (size_t)close + 1 : str_has(s, "=") ? at : 0;
}

static size_t markup_bytes(struct str s, int before, bool begins_line, enum flaw *flaw)
{
	struct str rest = str_cut(s, MARKUP_BYTES_MAX), line;

	str_part(&rest, "\n", &line);
	*flaw = MARKDOWN;
	if (begins_line && block_bytes(line))
		return block_bytes(line);
	if (strchr("*_`~", *s.p))
		return emphasis_bytes(line, before);
	if (*s.p == '[')
		return link_bytes(line);
	if (str_starts(s, "\\n") && !islower(sign_at(s, 2))) /* a line break, escaped twice */
		return strlen("\\n");
	*flaw = HTML;
	return *s.p == '<' || *s.p == '&' ? html_bytes(line) : 0;
}

/* ---- characters ---- */

/* Whether the character at [at, end) cannot be seen and serves no script or emoji. */
static bool is_hidden(struct str text, size_t at, size_t end, int32_t c)
{
	/* Controls, line separators and Default_Ignorable_Code_Point (Unicode 15). */
	static const struct range hidden[] = {
		{0, 0x8},	   {0xB, 0x1F},	     {0x7F, 0x9F},	 {0xAD, 0xAD},
		{0x34F, 0x34F},	   {0x61C, 0x61C},   {0x115F, 0x1160},	 {0x17B4, 0x17B5},
		{0x180E, 0x180E},  {0x200B, 0x200F}, {0x2028, 0x202E},	 {0x2060, 0x206F},
		{0x2800, 0x2800},  {0x3164, 0x3164}, {0xFE00, 0xFE0F},	 {0xFEFF, 0xFEFF},
		{0xFFA0, 0xFFA0},  {0xFFF0, 0xFFFC}, {0x1BCA0, 0x1BCA3}, {0x1D173, 0x1D17A},
		{0xE0000, 0xE0FFF}};
	static const struct range selectors[] = {{0xFE00, 0xFE0F}, {0xE0100, 0xE01EF}};
	/* Hebrew to Myanmar, and Khmer: these are written with joiners and direction marks. */
	static const struct range joining[] = {{0x590, 0x109F}, {0x1780, 0x17FF}};
	static const struct range emoji[] = {{0x2190, 0x2BFF}, {0x1F000, 0x1FAFF}};
	enum { KEYCAP = 0x20E3 };

	if (!IS_IN(c, hidden))
		return false;
	const int32_t before = text_ending_at(text, at), next = text_at(text, end);
	if (c == '\r')
		return next != '\n';
	if (IS_IN(c, selectors))
		return (before < 0x80 && next != KEYCAP) || IS_IN(before, selectors);
	if (c == JOINER && before >= 0x80 && IS_IN(next, emoji))
		return false;
	return c < ZERO_WIDTH_SPACE || c > RIGHT_TO_LEFT_MARK ||
	       !(IS_IN(before, joining) || IS_IN(next, joining));
}

/* What a run of letters, digits and hyphens is made of. */
struct token {
	size_t end;
	int capitals, small, digits, dashes, wide_letters;
	int32_t hyphen, dash, wide, twin, styled; /* a character of each odd kind, or 0 */
	bool is_foreign; /* it has a Greek or Cyrillic letter that looks like no Latin one */
};

static struct token token_at(struct str text, size_t at)
{
	static const char twins[] = "АВЕКМНОРСТХУІЈЅаеорсухіјѕΑΒΕΖΗΙΚΜΝΟΡΤΥΧο";
	static const struct range wide[] = {{U'０', U'９'}, {U'Ａ', U'Ｚ'}, {U'ａ', U'ｚ'}};
	static const struct range greek_or_cyrillic[] = {{0x370, 0x52F}};
	static const struct range styled[] = {{0x1D400, 0x1D7FF}};
	struct token t = {.end = at};

	for (size_t next = at;; t.end = next) {
		const int32_t c = text_next(text, &next);

		if (c >= 0 && c < 0x80 && isalnum(c)) {
			t.capitals += isupper(c) != 0;
			t.small += islower(c) != 0;
			t.digits += isdigit(c) != 0;
		} else if (IS_IN(c, wide)) {
			t.wide = c;
			t.digits += c <= (int32_t)U'９';
			t.wide_letters += c > (int32_t)U'９';
		} else if (IS_IN(c, styled)) {
			t.styled = c;
		} else if (IS_IN(c, greek_or_cyrillic)) {
			t.twin = c;
			t.is_foreign |= !text_is_among(c, twins);
		} else if (t.end == at || c == ' ' ||
			   (!isalnum(sign_at(text, next)) && !IS_IN(text_at(text, next), wide))) {
			return t;
		} else if (text_is_among(c, "-‐‑‒−－ーｰ﹣")) {
			t.dashes++;
			t.hyphen = c == '-' ? t.hyphen : c;
		} else if (text_is_among(c, "–—―") && !islower(sign_at(text, next)) &&
			   sign_at(text, next + 1) != ' ') {
			t.dashes++;
			t.dash = c;
		} else {
			return t;
		}
	}
}

/* The character that keeps a code or phone number from being pasted; 0: none. */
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
	if (t->twin && !t->is_foreign &&
	    (t->capitals + t->small > 0 || (t->digits > 1 && !begins_with_digit)))
		return t->twin;
	if (t->wide && is_code && !begins_with_digit) /* １００ＧＢ is no code */
		return t->wide;
	if (t->hyphen && (is_code || (is_phone && !t->wide)))
		return t->hyphen;
	/* A dash is right in a range: 9AM–5PM, A10–A12, 2026–2027. */
	const size_t prefix = run_of(word, 0, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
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

/* @odd is the character at fault, or -1. */
static void report(struct findings *f, enum flaw flaw, size_t from, size_t to, int32_t odd)
{
	const struct span place = span_between((int64_t)from, (int64_t)to);

	add_place(f->scratch, f->out, place);
	for (int language = 0; language < N_LANGUAGES && flaw != LINE_BREAK; language++) {
		struct buf *out = &f->items[flaw][language];

		if (!f->has[flaw])
			buf_init(out, CHECK_PLACES_MAX * MARKUP_BYTES_MAX);
		buf_puts(out, !f->has[flaw] ? ": " : language == LANG_JA ? "、" : ", ");
		if (flaw != HIDDEN)
			put_places(out, f->text, &place, 1, language == LANG_JA);
		if (odd >= 0)
			buf_printf(out, flaw == HIDDEN ? "U+%04X" : " (U+%04X)", (unsigned)odd);
	}
	f->has[flaw] = true;
}

static const char *sentences(struct findings *f, enum language language)
{
	struct buf out = BUF(N_FLAWS * CHECK_PLACES_MAX * MARKUP_BYTES_MAX);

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

/* A code that a variable spells in this very way is right. */
static bool is_given(const struct brief *brief, struct str word, struct checked *checked,
		     struct check_result *out)
{
	for (int i = 0; i < brief->n_variable; i++)
		if (check_afford(checked, (int64_t)brief->variable[i].value.n, out) &&
		    str_find(brief->variable[i].value, word, 0) >= 0)
			return true;
	return false;
}

static void run_plain(struct arena *scratch, const void *args, const struct brief *brief,
		      struct checked *checked, struct check_result *out)
{
	const struct str text = checked->text;
	const struct span subject =
		str_is(out->check->field, "subject") ? span_of(text, text) : checked->subject;
	struct findings f = {.scratch = scratch, .text = text, .out = out};
	bool begins_line = true;

	for (size_t at = 0, end = 0; at < text.n && out->ok && out->n_place < CHECK_PLACES_MAX;
	     at = end) {
		const int32_t c = text_next(text, &end);
		const struct token token = token_at(text, at);
		enum flaw flaw;

		if (token.end > at) {
			const struct str word = str_sub(text, at, token.end - at);
			const int32_t odd = look_alike_in(&token, word);

			end = token.end;
			if (odd && !is_given(brief, word, checked, out))
				report(&f, LOOK_ALIKE, at, end, odd);
		} else if ((c == '\n' || c == '\r') && (int64_t)at >= subject.at &&
			   (int64_t)at < span_end(subject)) {
			end = (size_t)span_end(subject);
			report(&f, LINE_BREAK, (size_t)subject.at, end, -1);
		} else if (is_hidden(text, at, end, c)) {
			/* The place takes in the character before it, so that it can be seen. */
			size_t from = at;

			if (!begins_line)
				text_before(text, &from);
			report(&f, HIDDEN, from, end, c);
		} else if (c < 0x80 && ispunct(c) && check_afford(checked, SIGN_WORK, out)) {
			const size_t n =
				markup_bytes(str_sub(text, at, text.n),
					     at ? sign_at(text, at - 1) : ' ', begins_line, &flaw);

			if (n > 0) {
				end = at + n;
				report(&f, flaw, at, end, -1);
			}
		}
		begins_line = c == '\n' || (begins_line && c == ' ');
	}
	if (out->n_place == 0)
		return;
	set_for_reader(out, sentences(&f, LANG_EN), sentences(&f, LANG_JA));
	check_fail(out, out->for_reader[LANG_EN].p);
}

const struct check_type check_plain_types[] = {
	{.name = "plain",
	 .byte_work = BYTE_WORK,
	 .run = run_plain,
	 .says = {"Plain text without Markdown or HTML. A subject is one line. Copy codes exactly.",
		  "MarkdownやHTMLを使わず、件名は一行にし、コードはそのまま写すこと。"},
	 .about = "There is no Markdown, HTML, invisible character or look-alike in a code. The "
		  "field `subject` has no line break."},
	{0},
};
