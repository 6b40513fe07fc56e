/*
 * batch/init/show.c - prints questions and columns so that they fit the screen.
 */
#include "show.h"

#include "base/os/terminal.h"
#include "base/text/text.h"

#include <limits.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

enum { LABEL_WIDTH_MAX = 56, SAMPLE_WIDTH_MAX = 24, SCREEN_WIDTH = 80 };

const char *printable(struct arena *a, struct str text)
{
	struct terminal term = TERMINAL(false);

	terminal_line(&term, text);
	return arena_take(a, &term.text).p;
}

const char *counted(struct arena *a, int64_t n, const char *noun)
{
	struct buf out = BUF(TERMINAL_BYTES_MAX);

	buf_number(&out, n);
	buf_printf(&out, " %s%s", noun, plural(n));
	return arena_take(a, &out).p;
}

/* Returns @fallback if the width is not known. */
static int screen_width(int fallback)
{
	struct winsize screen = {0};

	(void)ioctl(STDOUT_FILENO, TIOCGWINSZ, &screen);
	return screen.ws_col ? screen.ws_col : fallback;
}

void print_prompt(struct arena *a, struct str text)
{
	const int width = screen_width(INT_MAX);

	for (struct str line; str_part(&text, "\n", &line);) {
		int used = 0;

		for (struct str word; str_part(&line, " ", &word);) {
			const int own = display_width(arena_str(a, word).p) + 1;

			if (used && used + own >= width)
				used = printf("\n  ") - 1;
			printf("%.*s%s", STR_ARG(word), line.p || !text.p ? " " : "\n");
			used += own;
		}
	}
}

/* ---- the table of columns ---- */

/* Returns the width of the longest start of *text that fits in @max columns, and cuts it there. */
static int cut_to_width(struct str *text, int max)
{
	int width = 0;

	for (size_t at = 0; at < text->n; at = text_grapheme_end(*text, at)) {
		const int32_t c = text_at(*text, at);
		const int own = text_is_wide(c) ? 2 : !text_is_invisible(c);

		if (width + own > max) {
			text->n = at;
			break;
		}
		width += own;
	}
	return width;
}

int display_width(const char *text)
{
	return cut_to_width(&(struct str){text, strlen(text)}, INT_MAX);
}

/* Returns how many of the @width columns are left. */
static int print_within(const char *text, int width)
{
	struct str shown = str_c(text);
	const bool is_cut = display_width(text) > width;
	const int used = cut_to_width(&shown, width - is_cut) + is_cut;

	printf("%.*s%s", STR_ARG(shown), is_cut ? "…" : "");
	return width - used;
}

void show_line(const struct table *table, const struct column *column, const char *label, int width,
	       const char *text)
{
	width = MIN(width, LABEL_WIDTH_MAX);
	printf("%4d  ", column_number(table, column));
	printf("%*s", print_within(label, width) + 2, "");
	print_within(text, MAX(screen_width(SCREEN_WIDTH) - width - (int)strlen("   1    "),
			       SAMPLE_WIDTH_MAX));
	putchar('\n');
}

static const char *sample_of(struct arena *a, const struct column *column)
{
	return column->n_cell ? printable(a, text_normalize(a, column->cell[0])) : "(empty)";
}

void show_columns(const struct table *table)
{
	int label_width = 0, sample_width = 0;

	for_columns(c, table, ANY) {
		label_width = MAX(label_width, display_width(c->label));
		sample_width = MAX(sample_width, display_width(sample_of(table->a, c)));
	}
	label_width = MIN(label_width, LABEL_WIDTH_MAX);
	sample_width = MIN(sample_width, SAMPLE_WIDTH_MAX);
	const int width = (int)strlen("   1    ") + label_width + sample_width;
	const bool has_two_halves = 2 * width <= screen_width(SCREEN_WIDTH);
	const int n_line = has_two_halves ? (table->n_column + 1) / 2 : table->n_column;

	for (int line = 0; line < n_line; line++) {
		for (int i = line, padding = 0; i < table->n_column; i += n_line) {
			printf("%*d  ", padding + 4, i + 1);
			printf("%*s", print_within(table->column[i].label, label_width) + 2, "");
			padding =
				print_within(sample_of(table->a, &table->column[i]), sample_width);
		}
		putchar('\n');
	}
}
