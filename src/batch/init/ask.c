/*
 * batch/init/ask.c - takes each answer from its option or from the terminal.
 */
#include "ask.h"

#include "base/text/text.h"
#include "cells.h"
#include "core/job/recipes.h"
#include "show.h"

#include <stdio.h>
#include <strings.h>

enum { ANSWER_BYTES_MAX = 1 << 16 };

/* ---- answers ---- */

const char *next_option(const struct dialogue *d, const char *option, int *at)
{
	while (*at < d->n_option)
		if (strcmp(d->option[(*at)++].key, option) == 0)
			return d->option[*at - 1].value;
	return nullptr;
}

const char *last_option(const struct dialogue *d, const char *option)
{
	const char *last = nullptr, *next;

	for (int at = 0; (next = next_option(d, option, &at));)
		last = next;
	return last;
}

static struct flag *last_answer(struct dialogue *d, const struct question *question)
{
	struct flag *answer = d->answer;

	while (answer->key && strcmp(answer->key, question->option) != 0)
		answer++;
	answer->key = question->option;
	return answer;
}

static struct str read_answer(struct dialogue *d, const struct question *question)
{
	struct buf line = BUF(ANSWER_BYTES_MAX);
	int c;

	print_prompt(d->a, arena_printf(d->a, question->proposal ? "%s [%s]" : "%s", question->text,
					question->proposal));
	fflush(stdout);
	while ((c = getchar()) != EOF && c != '\n')
		buf_putc(&line, (char)c);
	if (c == EOF) {
		putchar('\n');
		context_fail(d->ctx, EXIT_USAGE, "no answer, so nothing was written");
	}
	return arena_take(d->a, &line);
}

/* Also names the missing options that every file needs. The rest depend on their answers. */
[[noreturn]] static void die_unanswered(const struct dialogue *d, const struct question *question)
{
	const char *kind = last_option(d, "kind");
	const bool is_email = !kind || answer_is(str_c(kind), "emails");
	const char *const needed[] = {"task",	 "id",	     is_email ? "to" : "sources",
				      "columns", "language", nullptr};
	struct buf others = BUF(ANSWER_BYTES_MAX);

	for (const char *const *option = needed; *option; option++)
		if (!last_option(d, *option) && strcmp(*option, question->option) != 0)
			buf_printf(&others, "%s--%s", others.n ? ", " : " Also missing: ", *option);
	context_fail(d->ctx, EXIT_USAGE, "--%s: missing; it answers: %s%s", question->option,
		     question->text, arena_take(d->a, &others).p);
}

static struct str new_answer(struct dialogue *d, const struct question *question)
{
	const char *given = last_option(d, question->option);

	if (!given && !d->is_interactive && !question->is_assumed)
		die_unanswered(d, question);
	if (!given && !d->is_interactive)
		printf("%s Assumed %s; see --%s.\n", question->text, question->proposal,
		       question->option);
	for (;;) {
		const struct str answer = given		      ? str_c(given)
					  : d->is_interactive ? read_answer(d, question)
							      : STR_OF("");

		if (!text_is_utf8(answer))
			ask_reject(d, question, "expected text in UTF-8");
		else if (text_trim(answer).n)
			return arena_str(d->a, text_trim(answer));
		else if (question->proposal && !given)
			return str_c(question->proposal);
		else
			ask_reject(d, question, "expected an answer");
	}
}

struct str ask(struct dialogue *d, const struct question *question)
{
	struct flag *last = last_answer(d, question);

	if (!last->value || !d->reuses_answers)
		last->value = new_answer(d, question).p;
	return str_c(last->value);
}

bool is_answered(struct dialogue *d, const struct question *question)
{
	return last_option(d, question->option) || last_answer(d, question)->value;
}

bool means_none(struct str answer)
{
	return strcasecmp(answer.p, "none") == 0 || strcasecmp(answer.p, "no") == 0;
}

struct str ask_lines(struct dialogue *d, const struct question *question)
{
	struct str text = ask(d, question);
	const struct question more = {.text = "  Another line? If not, press Enter."};

	if (!d->is_interactive || last_option(d, question->option) || means_none(text))
		return text;
	for (struct str line; (line = str_trim(read_answer(d, &more))).n;)
		text = arena_printf(d->a, "%s\n%.*s", text.p, STR_ARG(line));
	return text;
}

void ask_reject(struct dialogue *d, const struct question *question, const char *format, ...)
{
	struct err problem;
	va_list args;

	va_start(args, format);
	err_setv(&problem, format, args);
	va_end(args);
	const char *text = printable(d->a, str_c(problem.text));

	if (!d->is_interactive || last_option(d, question->option))
		context_fail(d->ctx, EXIT_USAGE, "--%s: %s", question->option, text);
	last_answer(d, question)->value = nullptr;
	printf("  Try again: %s.\n", text);
}

bool answer_is(struct str answer, const char *word)
{
	return strncasecmp(answer.p, word, answer.n) == 0;
}

int ask_either(struct dialogue *d, const struct question *question, const char *first,
	       const char *second)
{
	for (;;) {
		const struct str answer = ask(d, question);

		if (answer_is(answer, first) || answer_is(answer, second))
			return answer_is(answer, second);
		ask_reject(d, question, "expected %s or %s", first, second);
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
static bool choose_sources(struct table *table, struct str heading)
{
	bool is_found = false;

	for_columns(c, table, ANY) {
		if (c->heading.n != heading.n ||
		    strncasecmp(c->heading.p, heading.p, heading.n) != 0)
			continue;
		c->traits |= SOURCE;
		is_found = true;
	}
	return is_found;
}

/* @term is a number, a range such as "4-7", or a name, whose case matters only among namesakes. */
static bool choose_term(struct table *table, struct str term, enum trait trait)
{
	struct str to = term, from;
	struct column *found = nullptr;
	int64_t first, last;

	str_part(&to, "-", &from);
	if (str_to_int(from, 1, table->n_column, &first) &&
	    str_to_int(to.p ? to : from, first, table->n_column, &last)) {
		for (int64_t i = first; i <= last; i++)
			table->column[i - 1].traits |= trait;
		return true;
	}
	for_columns(c, table, ANY)
		if (str_is(term, c->label) || (!found && is_named(c, term)))
			found = c;
	/* Options are written before it is known whether "lines" has the rows, so "price" and
	 * "lines[].price" name the same column. */
	to = term;
	if (table->n_row_key && str_has(term, "[]."))
		str_part(&to, "[].", &from);
	for_columns(c, table, ANY)
		if (!found && str_eq(c->path, to))
			found = c;
	if (!found)
		return trait == SOURCE && choose_sources(table, term);
	found->traits |= trait;
	return true;
}

/* Names may contain commas and spaces, so each separator is tried only if the whole is no name. */
static bool choose_all(struct table *table, struct str text, const char *separators,
		       enum trait trait, struct str *unknown)
{
	const char separator[] = {*separators, '\0'};

	if (!text.n || choose_term(table, text, trait))
		return true;
	*unknown = text;
	if (!*separator)
		return false;
	for (struct str part; str_part(&text, separator, &part);) {
		if (choose_all(table, str_trim(part), separators + 1, trait, unknown))
			continue;
		if (!text_is_digit(text_at(str_trim(part), 0))) /* It is meant as one name. */
			*unknown = str_trim(part);
		return false;
	}
	return true;
}

/* Gives @trait to the columns that @answer names, and takes it from the others. Returns how many
 * they are, or -1 after setting *unknown to a part that names no column. */
static int columns_choose(struct table *table, struct str answer, enum trait trait,
			  struct str *unknown)
{
	int n = 0;

	columns_clear(table, trait);
	if (!str_is(answer, "none") && !choose_all(table, answer, ", ", trait, unknown))
		return -1;
	for_columns(c, table, trait)
		n++;
	return n;
}

/* Returns the first column within the object or list @name, or NULL. */
static const struct column *column_within(const struct table *table, struct str name)
{
	for_columns(c, table, ANY)
		if (strncasecmp(c->label, name.p, name.n) == 0 &&
		    (c->label[name.n] == '.' || c->label[name.n] == '['))
			return c;
	return nullptr;
}

static void reject_source(struct dialogue *d, const struct question *question, struct str name)
{
	ask_reject(
		d, question,
		"%.*s is not a single text; to join its parts into one source, " SEE_CONVERSATIONS,
		STR_ARG(name));
}

static void reject_unknown(struct dialogue *d, const struct question *question, struct str name,
			   enum trait trait)
{
	const struct column *part = column_within(d->table, name);

	if (trait == SOURCE && (part || str_row(name, d->table->list, d->table->n_list))) {
		reject_source(d, question, name);
		return;
	}
	if (!d->is_interactive) /* a terminal already shows them */
		show_columns(d->table);
	fflush(stdout);
	if (part)
		ask_reject(d, question,
			   "%.*s has several parts; name those that you need, such as %s",
			   STR_ARG(name), part->label);
	else
		ask_reject(d, question,
			   "\"%.*s\" names no column; expected numbers from 1 to %d, names "
			   "separated by commas, or none",
			   STR_ARG(name), d->table->n_column);
}

int columns_accept(struct dialogue *d, const struct question *question, struct str answer,
		   enum trait trait, enum trait among)
{
	struct str unknown;
	const int n = columns_choose(d->table, answer, trait, &unknown);

	if (n < 0) {
		reject_unknown(d, question, unknown, trait);
		return -1;
	}
	for_columns(c, d->table, trait) {
		if (c->traits & among)
			continue;
		if (trait == SOURCE && c->list)
			reject_source(d, question, str_c(c->label));
		else if (!column_with(d->table, among))
			ask_reject(d, question, "neither %s nor any other column fits here",
				   c->label);
		else
			ask_reject(d, question, "%s is not among %s", c->label,
				   columns_named(d->table, among));
		return -1;
	}
	return n;
}

int ask_columns(struct dialogue *d, const struct question *question, enum trait trait,
		enum trait among)
{
	int n;

	do
		n = columns_accept(d, question, ask(d, question), trait, among);
	while (n < 0);
	return n;
}

struct str ask_value_or_column(struct dialogue *d, const struct question *question,
			       enum trait trait, bool (*is_valid)(struct str), const char *expected)
{
	for (;;) {
		const struct str answer = ask(d, question);
		struct str unknown;

		if (columns_choose(d->table, answer, trait, &unknown) == 1 &&
		    column_holds(column_with(d->table, trait), is_valid))
			return str_c(nullptr);
		columns_clear(d->table, trait);
		if (is_valid(answer))
			return answer;
		ask_reject(d, question, "expected %s, or a column that has one", expected);
	}
}
