/*
 * mailing/init/ask.c - shows the columns, and takes each answer from its option or from the
 * terminal.
 */
#include "mailing/init/init.h"

#include "base/text/text.h"
#include "core/job/recipes.h"

#include <limits.h>
#include <strings.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

enum { ANSWER_BYTES_MAX = 1 << 16, LABEL_WIDTH_MAX = 56, SAMPLE_WIDTH_MAX = 24, SCREEN_WIDTH = 80 };

const char *printable(struct arena *a, struct str text)
{
	struct terminal term = TERMINAL(false);

	terminal_line(&term, text);
	return arena_take(a, &term.text).p;
}

const char *counted(struct arena *a, int64_t n, const char *noun)
{
	struct buf out = BUF(ANSWER_BYTES_MAX);

	buf_number(&out, n);
	buf_printf(&out, " %s%s", noun, plural(n));
	return arena_take(a, &out).p;
}

const char *kind_of(const struct init *init)
{
	return init->is_email ? "email" : "document";
}

/* Returns @fallback if the width is not known. */
static int screen_width(int fallback)
{
	struct winsize screen = {0};

	(void)ioctl(STDOUT_FILENO, TIOCGWINSZ, &screen);
	return screen.ws_col ? screen.ws_col : fallback;
}

/* Prints @text and a space, and breaks lines between words instead of within them. */
static void print_prompt(struct arena *a, struct str text)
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

/* ---- answers ---- */

const char *next_option(const struct init *init, const char *option, int *at)
{
	while (*at < init->ctx->args->n_option)
		if (strcmp(init->ctx->args->option[(*at)++].key, option) == 0)
			return init->ctx->args->option[*at - 1].value;
	return NULL;
}

static struct flag *last_answer(struct init *init, const struct question *question)
{
	struct flag *answer = init->answer;

	while (answer->key && strcmp(answer->key, question->option) != 0)
		answer++;
	answer->key = question->option;
	return answer;
}

static struct str read_answer(struct init *init, const struct question *question)
{
	struct buf line = BUF(ANSWER_BYTES_MAX);
	int c;

	print_prompt(init->a, arena_printf(init->a, question->proposal ? "%s [%s]" : "%s",
					   question->text, question->proposal));
	fflush(stdout);
	while ((c = getchar()) != EOF && c != '\n')
		buf_putc(&line, (char)c);
	if (c == EOF) {
		putchar('\n');
		context_fail(init->ctx, EXIT_USAGE, "no answer, so nothing was written");
	}
	return arena_take(init->a, &line);
}

/* Also names the missing options that every file needs. The rest depend on their answers. */
static _Noreturn void die_unanswered(const struct init *init, const struct question *question)
{
	const char *kind = command_value(init->ctx->args, "kind");
	const bool is_email = !kind || answer_is(str_c(kind), "emails");
	const char *const needed[] = {"task",	 "id",	     is_email ? "to" : "sources",
				      "columns", "language", NULL};
	struct buf others = BUF(ANSWER_BYTES_MAX);

	for (const char *const *option = needed; *option; option++)
		if (!command_value(init->ctx->args, *option) &&
		    strcmp(*option, question->option) != 0)
			buf_printf(&others, "%s--%s", others.n ? ", " : " Also missing: ", *option);
	context_fail(init->ctx, EXIT_USAGE, "--%s: missing; it answers: %s%s", question->option,
		     question->text, arena_take(init->a, &others).p);
}

static struct str new_answer(struct init *init, const struct question *question)
{
	const char *given = command_value(init->ctx->args, question->option);

	if (!given && !init->is_interactive && !question->is_assumed)
		die_unanswered(init, question);
	if (!given && !init->is_interactive)
		printf("%s Assumed %s; see --%s.\n", question->text, question->proposal,
		       question->option);
	for (;;) {
		const struct str answer = given			 ? str_c(given)
					  : init->is_interactive ? read_answer(init, question)
								 : STR_OF("");

		if (!text_is_utf8(answer))
			ask_reject(init, question, "expected text in UTF-8");
		else if (text_trim(answer).n)
			return arena_str(init->a, text_trim(answer));
		else if (question->proposal && !given)
			return str_c(question->proposal);
		else
			ask_reject(init, question, "expected an answer");
	}
}

struct str ask(struct init *init, const struct question *question)
{
	struct flag *last = last_answer(init, question);

	if (!last->value || !init->reuses_answers)
		last->value = new_answer(init, question).p;
	return str_c(last->value);
}

bool is_answered(struct init *init, const struct question *question)
{
	return command_value(init->ctx->args, question->option) ||
	       last_answer(init, question)->value;
}

bool means_none(struct str answer)
{
	return strcasecmp(answer.p, "none") == 0 || strcasecmp(answer.p, "no") == 0;
}

struct str ask_lines(struct init *init, const struct question *question)
{
	struct str text = ask(init, question);
	const struct question more = {.text = "  Another line? If not, press Enter."};

	if (!init->is_interactive || command_value(init->ctx->args, question->option) ||
	    means_none(text))
		return text;
	for (struct str line; (line = str_trim(read_answer(init, &more))).n;)
		text = arena_printf(init->a, "%s\n%.*s", text.p, STR_ARG(line));
	return text;
}

void ask_reject(struct init *init, const struct question *question, const char *format, ...)
{
	struct err problem;
	va_list args;

	va_start(args, format);
	err_setv(&problem, format, args);
	va_end(args);
	const char *text = printable(init->a, str_c(problem.text));

	if (!init->is_interactive || command_value(init->ctx->args, question->option))
		context_fail(init->ctx, EXIT_USAGE, "--%s: %s", question->option, text);
	last_answer(init, question)->value = NULL;
	printf("  Try again: %s.\n", text);
}

bool answer_is(struct str answer, const char *word)
{
	return strncasecmp(answer.p, word, answer.n) == 0;
}

int ask_either(struct init *init, const struct question *question, const char *first,
	       const char *second)
{
	for (;;) {
		const struct str answer = ask(init, question);

		if (answer_is(answer, first) || answer_is(answer, second))
			return answer_is(answer, second);
		ask_reject(init, question, "expected %s or %s", first, second);
	}
}

/* ---- answers that name columns ---- */

/* Ignores case, and the "[]" that marks a list. */
static bool is_named(const struct column *c, struct str name)
{
	return strncasecmp(c->label, name.p, name.n) == 0 &&
	       (!c->label[name.n] || strcmp(c->label + name.n, "[]") == 0);
}

/* A repeated heading stands for all its columns. */
static bool choose_sources(struct init *init, struct str heading)
{
	bool is_found = false;

	for_columns(c, init, ANY) {
		if (c->heading.n != heading.n ||
		    strncasecmp(c->heading.p, heading.p, heading.n) != 0)
			continue;
		c->traits |= SOURCE;
		is_found = true;
	}
	return is_found;
}

/* @term is a number, a range such as "4-7", or a name, whose case matters only among namesakes. */
static bool choose_term(struct init *init, struct str term, enum trait trait)
{
	struct str to = term, from;
	struct column *found = NULL;
	int64_t first, last;

	str_part(&to, "-", &from);
	if (str_to_int(from, 1, init->n_column, &first) &&
	    str_to_int(to.p ? to : from, first, init->n_column, &last)) {
		for (int64_t i = first; i <= last; i++)
			init->column[i - 1].traits |= trait;
		return true;
	}
	for_columns(c, init, ANY)
		if (str_is(term, c->label) || (!found && is_named(c, term)))
			found = c;
	/* Options are written before it is known whether "lines" has the rows, so "price" and
	 * "lines[].price" name the same column. */
	to = term;
	if (init->n_row_key && str_has(term, "[]."))
		str_part(&to, "[].", &from);
	for_columns(c, init, ANY)
		if (!found && str_eq(c->path, to))
			found = c;
	if (!found)
		return trait == SOURCE && choose_sources(init, term);
	found->traits |= trait;
	return true;
}

/* Names may contain commas and spaces, so each separator is tried only if the whole is no name. */
static bool choose_all(struct init *init, struct str text, const char *separators, enum trait trait,
		       struct str *unknown)
{
	const char separator[] = {*separators, '\0'};

	if (!text.n || choose_term(init, text, trait))
		return true;
	*unknown = text;
	if (!*separator)
		return false;
	for (struct str part; str_part(&text, separator, &part);) {
		if (choose_all(init, str_trim(part), separators + 1, trait, unknown))
			continue;
		if (!text_is_digit(text_at(str_trim(part), 0))) /* It is meant as one name. */
			*unknown = str_trim(part);
		return false;
	}
	return true;
}

int columns_choose(struct init *init, struct str answer, enum trait trait, struct str *unknown)
{
	int n = 0;

	columns_clear(init, trait);
	if (!str_is(answer, "none") && !choose_all(init, answer, ", ", trait, unknown))
		return -1;
	for_columns(c, init, trait)
		n++;
	return n;
}

/* Returns the first column within the object or list @name, or NULL. */
static const struct column *column_within(const struct init *init, struct str name)
{
	for_columns(c, init, ANY)
		if (strncasecmp(c->label, name.p, name.n) == 0 &&
		    (c->label[name.n] == '.' || c->label[name.n] == '['))
			return c;
	return NULL;
}

static void reject_source(struct init *init, const struct question *question, struct str name)
{
	ask_reject(
		init, question,
		"%.*s is not a single text; to join its parts into one source, " SEE_CONVERSATIONS,
		STR_ARG(name));
}

static void reject_unknown(struct init *init, const struct question *question, struct str name,
			   enum trait trait)
{
	const struct column *part = column_within(init, name);

	if (trait == SOURCE && (part || str_row(name, init->list, init->n_list))) {
		reject_source(init, question, name);
		return;
	}
	if (!init->is_interactive) /* a terminal already shows them */
		show_columns(init);
	fflush(stdout);
	if (part)
		ask_reject(init, question,
			   "%.*s has several parts; name those that you need, such as %s",
			   STR_ARG(name), part->label);
	else
		ask_reject(init, question,
			   "\"%.*s\" names no column; expected numbers from 1 to %d, names "
			   "separated by commas, or none",
			   STR_ARG(name), init->n_column);
}

int columns_accept(struct init *init, const struct question *question, struct str answer,
		   enum trait trait, enum trait among)
{
	struct str unknown;
	const int n = columns_choose(init, answer, trait, &unknown);

	if (n < 0) {
		reject_unknown(init, question, unknown, trait);
		return -1;
	}
	for_columns(c, init, trait) {
		if (c->traits & among)
			continue;
		if (trait == SOURCE && c->list)
			reject_source(init, question, str_c(c->label));
		else if (!column_with(init, among))
			ask_reject(init, question, "neither %s nor any other column fits here",
				   c->label);
		else
			ask_reject(init, question, "%s is not among %s", c->label,
				   columns_named(init, among));
		return -1;
	}
	return n;
}

int ask_columns(struct init *init, const struct question *question, enum trait trait,
		enum trait among)
{
	int n;

	do
		n = columns_accept(init, question, ask(init, question), trait, among);
	while (n < 0);
	return n;
}

struct str ask_value_or_column(struct init *init, const struct question *question, enum trait trait,
			       bool (*is_valid)(struct str), const char *expected)
{
	for (;;) {
		const struct str answer = ask(init, question);
		struct str unknown;

		if (columns_choose(init, answer, trait, &unknown) == 1 &&
		    column_holds(column_with(init, trait), is_valid))
			return str_c(NULL);
		columns_clear(init, trait);
		if (is_valid(answer))
			return answer;
		ask_reject(init, question, "expected %s, or a column that has one", expected);
	}
}

int column_number(const struct init *init, const struct column *column)
{
	return (int)(column - init->column) + 1;
}

const char *columns_numbered(const struct init *init, enum trait trait)
{
	struct buf out = BUF(ANSWER_BYTES_MAX);

	for_columns(c, init, trait)
		buf_printf(&out, "%s%d", out.n ? " " : "", column_number(init, c));
	return arena_take(init->a, &out).p;
}

const char *columns_named(const struct init *init, enum trait trait)
{
	struct buf out = BUF(ANSWER_BYTES_MAX);

	for_columns(c, init, trait) {
		if (out.n)
			buf_puts(&out, column_from(init, c + 1, trait) ? ", " : " and ");
		buf_printf(&out, "%s (%d)", c->label, column_number(init, c));
	}
	return arena_take(init->a, &out).p;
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

void show_line(const struct init *init, const struct column *column, const char *label, int width,
	       const char *text)
{
	width = MIN(width, LABEL_WIDTH_MAX);
	printf("%4d  ", column_number(init, column));
	printf("%*s", print_within(label, width) + 2, "");
	print_within(text, MAX(screen_width(SCREEN_WIDTH) - width - (int)strlen("   1    "),
			       SAMPLE_WIDTH_MAX));
	putchar('\n');
}

static const char *sample_of(struct arena *a, const struct column *column)
{
	return column->n_cell ? printable(a, text_normalize(a, column->cell[0])) : "(empty)";
}

void show_columns(const struct init *init)
{
	int label_width = 0, sample_width = 0;

	for_columns(c, init, ANY) {
		label_width = MAX(label_width, display_width(c->label));
		sample_width = MAX(sample_width, display_width(sample_of(init->a, c)));
	}
	label_width = MIN(label_width, LABEL_WIDTH_MAX);
	sample_width = MIN(sample_width, SAMPLE_WIDTH_MAX);
	const int width = (int)strlen("   1    ") + label_width + sample_width;
	const bool has_two_halves = 2 * width <= screen_width(SCREEN_WIDTH);
	const int n_line = has_two_halves ? (init->n_column + 1) / 2 : init->n_column;

	for (int line = 0; line < n_line; line++) {
		for (int i = line, padding = 0; i < init->n_column; i += n_line) {
			printf("%*d  ", padding + 4, i + 1);
			printf("%*s", print_within(init->column[i].label, label_width) + 2, "");
			padding = print_within(sample_of(init->a, &init->column[i]), sample_width);
		}
		putchar('\n');
	}
}
