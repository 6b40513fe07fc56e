/*
 * cmd/shared/terminal.h - text for a person, made whole in memory and then printed. What comes from a job may hold any character, so it
 * goes through terminal_line(), terminal_say(), terminal_text() or terminal_fill(): nothing in it can steer a terminal or look like a line of ours.
 */
#ifndef CMD_SHARED_TERMINAL_H
#define CMD_SHARED_TERMINAL_H

#include "base/json.h"

enum ink { INK_PLAIN, INK_BOLD, INK_RED, INK_GREEN };

struct terminal {
	struct buf text;
	bool colour; /* else ink leaves no mark */
	bool inside; /* terminal_text() stands inside a line */
};

enum { TERMINAL_BYTES_MAX = 1 << 28 };
#define TERMINAL(with_colour)                                                                      \
	{                                                                                          \
		BUF(TERMINAL_BYTES_MAX), (with_colour), false                                      \
	}

void terminal_printf(struct terminal *, const char *format, ...)
	PRINTF_LIKE(2, 3);					     /* our own words */
void terminal_count(struct terminal *, int64_t n, const char *word); /* "1 call", "2 calls" */
void terminal_ink(struct terminal *, enum ink);

/* On one line: all control characters, and those that turn the direction of writing, as \uXXXX. Absent: "-". */
void terminal_line(struct terminal *, struct str);
/* terminal_say(p, "{}: {}\n", name, why): our own words, and for each {} a text as terminal_line() puts it. */
#define terminal_say(term, form, ...)                                                              \
	terminal_put(term, form, (const struct str[]){__VA_ARGS__},                                \
		     sizeof((const struct str[]){__VA_ARGS__}) / sizeof(struct str))
void terminal_put(struct terminal *, const char *form, const struct str *text, size_t n);
/* On stderr "FILE:LINE: WHAT: WHY"; without @file "WHAT: WHY". */
void terminal_complain(const char *file, int64_t line_no, const char *what, const char *why);
/* A text in its own lines, each after a bar; tabs stay too. May come in pieces; terminal_text_end() closes the last line. */
void terminal_text(struct terminal *, struct str);
void terminal_text_end(struct terminal *);

/*
 * @form is a picture of the text, in which members of @object are put:
 *	{key}       a text as terminal_line() puts it, or an integer; {} is @object itself
 *	{key|none}  "none" where it is null or not there, else "-"
 *	{key:12}    in 12 columns at their right, {key:-12} at their left
 *	{key.12}    of a text its first 12 bytes
 *	{key/6}     an integer as one with 6 decimals: micro-USD as USD
 *	{key#call}  "1 call", "2 calls"
 *	{key@}      a time of PostgreSQL, spelled as ours
 *	[...]       left out if a member in it is null, 0, "" or not there
 *	*...*       bold
 */
void terminal_fill(struct terminal *, const struct json *object, const char *form);
void terminal_fill_each(struct terminal *, const struct json *list, const char *form);

void terminal_json(const struct json *, struct terminal *); /* one line; JSON has its own escapes */

/* A terminal that shows colours, and nobody said NO_COLOR (no-color.org). */
bool terminal_wants_colour(int fd);

/* To stdout, and empties it. Whether it arrived, stdout says at the end; false: it was over TERMINAL_BYTES_MAX. */
bool terminal_print(struct terminal *);

#endif
