/*
 * base/os/terminal.c - escapes text for a terminal, and fills templates from JSON objects.
 */
#include "base/os/terminal.h"

#include "base/core/memory.h"
#include "base/number/decimal.h"
#include "base/text/text.h"
#include "base/time/timestamp.h"

#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { KEY_BYTES_MAX = 64, REPLACEMENT_CHARACTER = 0xFFFD };

#define SLOT_SIGNS "|:./#@$,%~+}" /* each ends the key or an option of a slot */

void terminal_printf(struct terminal *term, const char *format, ...)
{
	char *line;
	va_list args;

	va_start(args, format);
	const int n = vasprintf(&line, format, args);
	va_end(args);
	buf_put(&term->text, mem_must(n < 0 ? nullptr : line), (size_t)n);
	free(line);
}

static void put_word(struct buf *out, int64_t n, struct str word)
{
	buf_printf(out, " %.*s%s", STR_ARG(word),
		   n != 1 && str_ends(word, STR_OF("s")) ? "es" : plural(n));
}

void terminal_count(struct terminal *term, int64_t n, const char *word)
{
	buf_printf(&term->text, "%" PRId64, n);
	put_word(&term->text, n, str_c(word));
}

void terminal_style(struct terminal *term, enum terminal_style style)
{
	static const char *const code[] = {
		[TERMINAL_PLAIN] = "\033[0m",
		[TERMINAL_BOLD] = "\033[1m",
		[TERMINAL_RED] = "\033[31m",
		[TERMINAL_GREEN] = "\033[32m",
	};

	if (term->color)
		buf_puts(&term->text, code[style]);
}

static bool needs_escape(int32_t c)
{
	const bool is_control = c < 0x20 || (c >= 0x7F && c < 0xA0);
	const bool is_separator = c == 0x2028 || c == 0x2029; /* of lines and paragraphs */
	const bool sets_direction = c == 0x061C || c == 0x200E || c == 0x200F ||
				    (c >= 0x202A && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);

	return is_control || is_separator || sets_direction;
}

static void put_code_point(struct terminal *term, struct str bytes, int32_t c)
{
	if (needs_escape(c))
		buf_printf(&term->text, "\\u%04x", (unsigned)c);
	else if (c == REPLACEMENT_CHARACTER)
		buf_puts(&term->text, "\xEF\xBF\xBD"); /* @bytes may be ill-formed */
	else
		buf_str(&term->text, bytes);
}

/* Escapes line breaks and tabs too, for a value that the reader has to find or to copy. */
static void put_exactly(struct terminal *term, struct str s)
{
	size_t at = 0, from = 0;
	int32_t c;

	for (; (c = text_next(s, &at)) >= 0; from = at)
		put_code_point(term, str_sub(s, from, at - from), c);
}

/* Like text_next(), but reads CRLF as one line feed. */
static int32_t next_character(struct str s, size_t *at)
{
	const int32_t c = text_next(s, at);

	return c == '\r' && text_at(s, *at) == '\n' ? text_next(s, at) : c;
}

void terminal_line(struct terminal *term, struct str s)
{
	size_t at = 0, from = 0;
	bool follows_gap = false;
	int32_t c;

	if (!s.p)
		buf_putc(&term->text, '-');
	for (; (c = next_character(s, &at)) >= 0; from = at) {
		const bool is_gap = c == '\n' || c == '\t';

		if (!is_gap)
			put_code_point(term, str_sub(s, from, at - from), c);
		else if (!follows_gap)
			buf_putc(&term->text, ' ');
		follows_gap = is_gap;
	}
}

/* Writes @text for a shell to read between single quotes. */
static void put_within_quotes(struct terminal *term, struct str text)
{
	struct str part;

	while (str_part(&text, "'", &part)) {
		put_exactly(term, part);
		if (text.p)
			terminal_printf(term, "'\\''");
	}
}

void terminal_shell_word(struct terminal *term, const char *word)
{
	static const char safe[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=,./:@";
	const char *quote = *word && str_only(str_c(word), safe) ? "" : "'";

	terminal_printf(term, " %s", quote);
	put_within_quotes(term, str_c(word));
	terminal_printf(term, "%s", quote);
}

void terminal_put(struct terminal *term, const char *template, const struct str *text, size_t n)
{
	for (const char *slot; (slot = strstr(template, "{}")); template = slot + 2) {
		if (n-- == 0)
			BUG("terminal_say: missing argument for a {} in '%s'", template);
		buf_put(&term->text, template, (size_t)(slot - template));
		terminal_line(term, *text++);
	}
	buf_puts(&term->text, template);
}

void terminal_wrap(struct terminal *term, int indent, int n_columns, const char *text)
{
	const size_t width = (size_t)(n_columns - indent);

	while (strlen(text) > width) {
		const char *space = memrchr(text, ' ', width + 1);
		const struct str line = space ? (struct str){text, (size_t)(space - text)}
					      : str_cut(str_c(text), width);

		terminal_line(term, line);
		terminal_printf(term, "\n%*s", indent, "");
		text += line.n + (space != nullptr);
	}
	terminal_say(term, "{}\n", str_c(text));
}

void terminal_text(struct terminal *term, struct str s)
{
	size_t at = 0, from = 0;
	int32_t c;

	for (; (c = next_character(s, &at)) >= 0; from = at) {
		if (!term->is_in_line)
			buf_printf(&term->text, "  %*s| ", term->indent, "");
		term->is_in_line = c != '\n';
		if (c == '\n' || c == '\t')
			buf_putc(&term->text, (char)c);
		else
			put_code_point(term, str_sub(s, from, at - from), c);
	}
}

void terminal_text_end(struct terminal *term)
{
	if (term->is_in_line)
		buf_putc(&term->text, '\n');
	term->is_in_line = false;
}

void terminal_block(struct terminal *term, struct str s)
{
	terminal_text(term, s);
	terminal_text_end(term);
}

void terminal_block_at(struct terminal *term, int indent, struct str s)
{
	const int usual_indent = term->indent;

	buf_puts(&term->text, "| ");
	term->is_in_line = true;
	term->indent = indent;
	terminal_block(term, s);
	term->indent = usual_indent;
}

/* ---- templates ---- */

struct slot {
	const char *end; /* just past the closing } */
	const struct json *value;
	char format; /* one of "@$,%~+", or 0 */
	int width, max_bytes, n_decimals;
	struct str word;    /* what the integer counts */
	struct str instead; /* printed for a missing value */
};

/* @at points to the slot's {. */
static struct slot read_slot(const struct json *object, const char *at)
{
	struct slot slot = {.value = object, .instead = STR_OF("-")};
	const size_t key_bytes = strcspn(++at, SLOT_SIGNS);
	char key[KEY_BYTES_MAX];

	snprintf(key, sizeof(key), "%.*s", (int)key_bytes, at);
	if (key_bytes)
		slot.value = json_get(object, key);
	at += key_bytes;
	while (*at != '}') {
		if (!*at)
			BUG("a template ends inside {%s", key);

		const char sign = *at++;
		const struct str text = {at, strcspn(at, SLOT_SIGNS)};
		const int number = (int)strtol(at, nullptr, 10);

		if (strchr("@$,%~+", sign))
			slot.format = sign;
		else if (sign == '#')
			slot.word = text;
		else if (sign == '|')
			slot.instead = text;
		else if (sign == ':')
			slot.width = number;
		else if (sign == '.')
			slot.max_bytes = number;
		else
			slot.n_decimals = number;
		at += text.n;
	}
	slot.end = at + 1;
	return slot;
}

static bool is_empty(const struct json *value)
{
	if (json_kind(value) == JSON_STRING)
		return json_str(value).n == 0;
	return json_kind(value) == JSON_NULL ||
	       (json_kind(value) == JSON_INT && json_int(value) == 0);
}

static void put_integer(struct buf *out, int64_t n, const struct slot *slot)
{
	int64_t unit = 1;

	for (int i = 0; i < slot->n_decimals; i++)
		unit *= 10;
	if (slot->format == ',')
		buf_number(out, n / unit);
	else
		buf_printf(out, "%" PRId64, n / unit);
	if (slot->n_decimals)
		buf_printf(out, ".%0*" PRId64, slot->n_decimals, n % unit);
	if (slot->word.p)
		put_word(out, n, slot->word);
}

static void put_time(struct buf *out, int64_t unix_ms)
{
	struct tm utc;
	char text[32];

	strftime(text, sizeof(text), "%F %T UTC", gmtime_r(&(time_t){unix_ms / 1000}, &utc));
	buf_puts(out, text);
}

static void put_slot(struct terminal *term, const struct slot *slot)
{
	const enum json_kind kind = json_kind(slot->value);
	const bool is_number = kind == JSON_INT || kind == JSON_DOUBLE;
	const double number = is_number ? json_double(slot->value) : 0;
	struct terminal cell = TERMINAL(false);
	int64_t unix_ms;

	if (is_number && slot->format == '$')
		buf_puts(&cell.text, usd_format(llround(number * 1e6)).text);
	else if (is_number && slot->format == '%')
		buf_printf(&cell.text, "%.1f%%", number / 10);
	else if (is_number && slot->format == '~')
		buf_printf(&cell.text, "%.*f s", number < 10000 ? 2 : 1, number / 1000);
	else if (kind == JSON_INT)
		put_integer(&cell.text, json_int(slot->value) + (slot->format == '+'), slot);
	else if (kind != JSON_STRING)
		buf_str(&cell.text, slot->instead);
	else if (slot->format == '@' && timestamp_read(json_str(slot->value), &unix_ms))
		put_time(&cell.text, unix_ms);
	else
		terminal_line(&cell, slot->max_bytes ? str_cut(json_str(slot->value),
							       (size_t)slot->max_bytes)
						     : json_str(slot->value));
	buf_printf(&term->text, "%*s", slot->width, buf_view(&cell.text).p);
	buf_release(&cell.text);
}

/* Whether a slot between the [ at @at and its ] has no value. */
static bool lacks_value(const struct json *object, const char *at)
{
	for (; *at != ']'; at++) {
		if (*at == '{' && is_empty(read_slot(object, at).value))
			return true;
	}
	return false;
}

void terminal_fill(struct terminal *term, const struct json *object, const char *template)
{
	bool is_bold = false;

	for (const char *at = template; *at; at++) {
		if (*at == '{') {
			struct slot slot = read_slot(object, at);
			const bool is_quoted = at > template && at[-1] == '\'' && *slot.end == '\'';

			if (is_quoted && json_kind(slot.value) == JSON_STRING)
				put_within_quotes(term, json_str(slot.value));
			else
				put_slot(term, &slot);
			at = slot.end - 1;
		} else if (*at == '*') {
			is_bold = !is_bold;
			terminal_style(term, is_bold ? TERMINAL_BOLD : TERMINAL_PLAIN);
		} else if (*at == '[' && lacks_value(object, at)) {
			at = strchr(at, ']');
		} else if (*at != '[' && *at != ']') {
			buf_putc(&term->text, *at);
		}
	}
}

void terminal_fill_each(struct terminal *term, const struct json *list, const char *template)
{
	for (size_t i = 0; i < json_size(list); i++)
		terminal_fill(term, json_item(list, i), template);
}

const char *terminal_filled(struct arena *a, const struct json *object, const char *template)
{
	struct terminal term = TERMINAL(false);

	terminal_fill(&term, object, template);
	return arena_take(a, &term.text).p;
}

bool terminal_wants_color(int fd)
{
	const char *off = getenv("NO_COLOR"), *term = getenv("TERM");

	return isatty(fd) && !(off && *off) && !(term && strcmp(term, "dumb") == 0);
}

bool terminal_print(struct terminal *term)
{
	bool fine = !term->text.full;

	fwrite(buf_view(&term->text).p, 1, term->text.n, stdout);
	fflush(stdout);
	buf_release(&term->text);
	return fine;
}

void terminal_put_error(struct terminal *term, const char *file, int64_t row_no, const char *what,
			const char *why)
{
	if (file) {
		put_exactly(term, str_c(file));
		if (row_no)
			terminal_printf(term, ":%lld", (long long)row_no);
		terminal_printf(term, ": ");
	}
	put_exactly(term, str_c(what));
	terminal_printf(term, ": ");
	put_exactly(term, str_c(why));
}

void terminal_error(const char *file, int64_t row_no, const char *what, const char *why)
{
	struct terminal term = TERMINAL(false);

	terminal_put_error(&term, file, row_no, what, why);
	terminal_printf(&term, "\n");
	fputs(term.text.p, stderr);
	buf_release(&term.text);
}
