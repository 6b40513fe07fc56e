/*
 * base/format/markdown_escape.c - escapes a value for its place in Markdown text.
 *
 * People also read the source, so a sign is escaped only where it could be markup. A backslash is
 * no escape in code or in an autolink, so values stay as they are there, unless they could end it.
 */
#include "base/format/markdown.h"

#include "base/text/text.h"

#define DIGITS "0123456789"
#define ALPHANUMERIC DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

enum { ENTITY_BYTES_MAX = 40 };

enum context { PROSE, CODE, AUTOLINK, TARGET /* of a link */, TITLE /* after a target */ };

static size_t run_of(struct str s, size_t at, const char *set)
{
	size_t end = at;

	while (end < s.n && s.p[end] && strchr(set, s.p[end]))
		end++;
	return end - at;
}

/* Returns the context at the end of @line. */
static enum context context_after(struct str line)
{
	enum context context = PROSE;
	size_t n_open = 0; /* backticks */

	for (size_t i = 0; i < line.n; i++) {
		const char c = line.p[i];
		const size_t n_tick = run_of(line, i, "`");

		if (n_tick) {
			n_open = !n_open ? n_tick : n_open == n_tick ? 0 : n_open;
			i += n_tick - 1;
		} else if (n_open) {
			continue;
		} else if (c == '\\') {
			i++;
		} else if (context == PROSE) {
			if (c == '<')
				context = AUTOLINK;
			else if (c == '(' && text_ending_at(line, i) == ']')
				context = TARGET;
		} else if (context == AUTOLINK ? c == '>' || c == ' ' : c == ')') {
			context = PROSE;
		} else if (c == ' ' && line.p[i - 1] != '(') {
			context = TITLE;
		}
	}
	return n_open ? CODE : context;
}

/* Whether the last line of @text has only indentation and the markers of lists and quotes. */
static bool may_open_block(struct str text)
{
	while (text.n && text_is_among(text.p[text.n - 1], " \t>-+*.)" DIGITS))
		text.n--;
	return !text.n || text.p[text.n - 1] == '\n';
}

/* Returns the offset of the sign that would make @line a heading, a list or the like, or -1. */
static int64_t block_marker(struct str line)
{
	const size_t n_digit = run_of(line, 0, DIGITS);
	const int32_t c = text_at(line, n_digit), next = text_at(line, n_digit + 1);

	if (n_digit)
		return text_is_among(c, ".)") && (next < 0 || text_is_space(next))
			       ? (int64_t)n_digit
			       : -1;
	return text_is_among(c, "#>=:") || (text_is_among(c, "+-") && !text_is_digit(next)) ? 0
											    : -1;
}

/* Whether the "&" at @at may begin a character reference, such as &copy;. */
static bool may_be_entity(struct str s, size_t at, struct str after)
{
	const size_t end = at + 1 + run_of(str_sub(s, at, ENTITY_BYTES_MAX), 1, "#" ALPHANUMERIC);

	return end < s.n ? s.p[end] == ';' : text_at(after, run_of(after, 0, ALPHANUMERIC)) == ';';
}

static bool is_alphanumeric(int32_t c)
{
	return c != '_' && text_is_word(c);
}

static bool is_markup(struct str line, size_t at, enum context context, struct markdown_place place)
{
	const int32_t before = text_ending_at(line, at), next = text_at(line, at + 1);
	const bool follows_label =
		!at && text_is_among(text_ending_at(place.before, place.before.n), "]}");

	switch (line.p[at]) {
	case '_':
		return !is_alphanumeric(before) || !is_alphanumeric(next);
	case '&':
		return may_be_entity(line, at, place.after);
	case '#': /* it may close a heading */
		return (before < 0 || text_is_space(before)) && !is_alphanumeric(next);
	case '!':
		return next < 0 && text_is_among(text_at(place.after, 0), "[{");
	case ':':
		return follows_label;
	case '(':
		return follows_label || context != PROSE;
	case ')':
	case '>':
	case '"':
	case '\'':
		return context != PROSE;
	default:
		return text_is_among(line.p[at], "\\`*[]|~");
	}
}

static void put_escaped(struct buf *out, struct str value, enum context context,
			struct markdown_place place)
{
	for (size_t at = 0; at < value.n;) {
		const bool opens_block = may_open_block(buf_view(out));
		struct str line =
			str_sub(value, opens_block ? at + run_of(value, at, " \t") : at, value.n);
		size_t n = 0;

		while (n < line.n && line.p[n] != '\n' && line.p[n] != '\r')
			n++;
		line.n = n;
		const int64_t marker = opens_block ? block_marker(line) : -1;

		for (size_t i = 0; i < line.n; i++) {
			if ((int64_t)i == marker || is_markup(line, i, context, place))
				buf_putc(out, '\\');
			if (context == TARGET && line.p[i] == ' ')
				buf_puts(out, "%20");
			else if (line.p[i] == '<') /* Python-Markdown reads a tag even after "\" */
				buf_puts(out, "&lt;");
			else
				buf_putc(out, line.p[i]);
		}
		at = (size_t)span_end(span_of(value, line));
		if (at < value.n)
			buf_puts(out, "  \n"); /* a hard line break */
		at += run_of(value, at, "\r\n");
	}
}

static void put_in_autolink(struct buf *out, struct str value)
{
	for (size_t i = 0; i < value.n; i++) {
		if (text_is_among(value.p[i], " \t\r\n<>|`"))
			buf_printf(out, "%%%02X", (unsigned)value.p[i]);
		else
			buf_putc(out, value.p[i]);
	}
}

/* Even in code, a pipe ends a table cell. */
static void put_in_code(struct buf *out, struct str value, bool in_table)
{
	for (size_t i = 0; i < value.n; i++) {
		if (in_table && value.p[i] == '|')
			buf_putc(out, '\\');
		buf_putc(out, value.p[i]);
	}
}

/* Whether the text around a link leaves it whole, and is not the text of another link. */
static bool stands_alone(struct markdown_place place)
{
	const int32_t before = text_ending_at(place.before, place.before.n);
	const int32_t next = text_at(place.after, run_of(place.after, 0, ".,;:!?)*|"));

	return (before < 0 || before > '~' || text_is_among(before, " \t(*|")) &&
	       (next < 0 || next > '~' || text_is_space(next)) &&
	       str_count(place.before, '[') <= str_count(place.before, ']');
}

/* Parsers disagree on character references in an autolink, and accept only ASCII addresses. */
static bool fits_autolink(struct str link)
{
	for (size_t i = 0; i < link.n; i++)
		if (link.p[i] == '&' && may_be_entity(link, i, STR_OF("")))
			return false;
	return str_has(link, "://") ||
	       (str_count(link, '@') == 1 && str_only(link, "@.+_'-" ALPHANUMERIC));
}

void markdown_escape(struct buf *out, struct str value, bool is_link, struct markdown_place place)
{
	const enum context context = place.in_code_block ? CODE : context_after(place.before);
	const bool may_end_code = place.in_code_block
					  ? str_has(value, "```") || str_has(value, "~~~")
					  : str_has_any(value, "`\r\n");

	if (context == CODE && !may_end_code) {
		put_in_code(out, value,
			    !place.in_code_block &&
				    (str_has(place.before, "|") || str_has(place.after, "|")));
	} else if (context == AUTOLINK && str_has(place.after, ">") &&
		   (is_link || str_has(place.before, "://"))) {
		put_in_autolink(out, value);
	} else if (context == PROSE && is_link && stands_alone(place) && fits_autolink(value)) {
		buf_putc(out, '<');
		put_in_autolink(out, value);
		buf_putc(out, '>');
	} else {
		put_escaped(out, value, context, place);
	}
}

struct str markdown_restore_less_than(struct arena *a, struct str text)
{
	if (!str_has(text, "&lt;"))
		return text;
	struct buf out = BUF(SIZE_MAX / 2);

	for (struct str part; str_part(&text, "&lt;", &part);) {
		buf_str(&out, part);
		if (text.p)
			buf_putc(&out, '<');
	}
	return arena_take(a, &out);
}
