/*
 * batch/init/filter.c - asks which rows to keep.
 *
 * The user always names what is kept, and never what is dropped. If a later export has a new value,
 * such as "Disputed", its rows are then skipped and reported instead of being written to.
 * An opt-out is never left to a default: its condition is written, or else it must be answered.
 */
#include "filter.h"

#include "base/os/clock.h"
#include "base/os/file.h"
#include "base/text/text.h"
#include "cells.h"
#include "core/job/job.h"
#include "guess.h"
#include "mapping/filter_role.h"
#include "preview.h"
#include "scalar.h"
#include "show.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/param.h>

enum { FEW_VALUES = 8, SHORT_VALUE_BYTES = 30 };

static const struct question keep_option = {.option = "keep"};

/* ---- the choices of a column ---- */

static int most_frequent_first(const void *a, const void *b)
{
	const struct tally *x = a, *y = b;

	return x->n_row != y->n_row ? (x->n_row < y->n_row ? 1 : -1) : str_cmp(x->text, y->text);
}

/* A column that the model does not see has no type yet. */
static struct column typed(struct arena *a, const struct column *c)
{
	return c->traits & VISIBLE ? *c : column_guessed(a, c);
}

static bool is_not_one_digit(struct str text)
{
	return text.n > 1;
}

/* Single digits are flags or codes, and dates differ in every export. */
static enum division division_of(const struct column *c)
{
	if (c->traits & MONEY || c->spec.type == VARIABLE_PERCENT ||
	    ((c->traits & NUMERIC || c->spec.type == VARIABLE_NUMBER) &&
	     column_has_any(c, is_not_one_digit)))
		return BY_SIGN;
	if (c->n_distinct > VALUES_MAX || c->spec.type == VARIABLE_DATE ||
	    c->spec.type == VARIABLE_DATETIME)
		return BY_PRESENCE;
	return BY_VALUE;
}

static void divide(struct dialogue *d, struct column *c, enum division division)
{
	static const char *const signs[N_SIGNS] = {"positive", "zero", "negative"};
	const int n = division == BY_VALUE ? c->n_distinct : division == BY_SIGN ? N_SIGNS : 1;
	const struct tally *counts = division == BY_VALUE  ? c->value
				     : division == BY_SIGN ? c->sign
							   : &c->filled;

	c->division = division;
	c->n_choice = n + 1;
	c->choice = arena_array(d->a, struct tally, c->n_choice);
	for (int i = 0; i < n; i++) {
		c->choice[i] = counts[i];
		if (division != BY_VALUE)
			c->choice[i].text = str_c(division == BY_SIGN ? signs[i] : "filled");
	}
	if (division == BY_VALUE)
		qsort(c->choice, (size_t)n, sizeof(*c->choice), most_frequent_first);
	c->choice[n] =
		(struct tally){STR("empty"), c->n_row_gap, .n_id = d->table->n_id - c->filled.n_id};
}

/* An order's status may stand only in its first row, so what the rows share is counted per id. */
static int64_t count_of(const struct column *c, const struct tally *choice)
{
	return c->traits & VARIES ? choice->n_row : choice->n_id;
}

/* Returns "Open (212), Paid (61), empty (3)". */
static const char *choices_of(struct arena *a, const struct column *c)
{
	struct buf out = BUF(FILE_BYTES_MAX);

	for (const struct tally *choice = c->choice; choice < c->choice + c->n_choice; choice++) {
		if (!count_of(c, choice))
			continue;
		buf_printf(&out, "%s%s (", out.n ? ", " : "", printable(a, choice->text));
		buf_number(&out, count_of(c, choice));
		buf_putc(&out, ')');
	}
	return arena_take(a, &out).p;
}

/* ---- suggestions ---- */

static bool is_long(struct str text)
{
	return text.n > SHORT_VALUE_BYTES;
}

static bool has_nothing_due(const struct column *c)
{
	return c->sign[ZERO].n_row || c->sign[NEGATIVE].n_row;
}

/* A status has a few values that repeat, and an opt-out has a mark or a date in some rows. */
static bool is_likely(const struct dialogue *d, const struct column *c, enum variable_type type)
{
	const int n_kind = c->n_distinct + (count_of(c, &c->choice[c->n_choice - 1]) > 0);

	if (c->traits & (ID | RECIPIENT | SOURCE | LANGUAGE | CURRENCY | ZONE) || !c->filled.n_row)
		return false;
	if (c->division == BY_SIGN)
		return has_nothing_due(c) && (c->sign[POSITIVE].n_row || c->traits & MONEY);
	if (c->division == BY_PRESENCE)
		return type != VARIABLE_STRING && type != VARIABLE_NAME && n_kind > c->n_distinct;
	if (c->traits & LISTED && type == VARIABLE_NUMBER) /* a quantity */
		return false;
	return (type == VARIABLE_STRING || type == VARIABLE_NUMBER || type == VARIABLE_BOOLEAN) &&
	       n_kind > 1 && n_kind <= FEW_VALUES && !column_has_any(c, is_long) &&
	       (c->n_distinct <= 2 || c->n_distinct < count_of(c, &c->filled)) &&
	       n_kind < (c->traits & VARIES ? d->table->n_job_row : d->table->n_id);
}

/* Every column that a filter can read gets its choices, and the likely ones become CANDIDATE. */
static void find_likely(struct dialogue *d)
{
	columns_clear(d->table, CANDIDATE);
	for_columns(c, d->table, ANY) {
		if (c->list)
			continue;
		const struct column guess = typed(d->a, c);

		divide(d, c, division_of(&guess));
		c->traits |= is_likely(d, c, guess.spec.type) ? CANDIDATE : 0;
		c->traits |= guess_may_be_amount(&guess) ? UNSEEN_AMOUNT : 0;
	}
}

/* Marks the amounts of a whole email as AMOUNT, and returns whether there are several. Only the
 * user then knows which is due: a filter on "Paid" would drop everyone who has paid nothing. */
static bool has_several_amounts(struct plan *plan)
{
	columns_clear(plan->table, AMOUNT);
	for_columns(c, plan->table, plan->is_email ? ANY : 0)
		if (!c->list && !(c->traits & LISTED) && column_may_be_amount(c))
			c->traits |= AMOUNT;
	struct column *first = column_with(plan->table, AMOUNT);

	return first && column_from(plan->table, first + 1, AMOUNT);
}

static void show_likely(struct dialogue *d)
{
	bool has_amount = false;
	int width = 0;

	if (!column_with(d->table, CANDIDATE))
		return;
	for_columns(c, d->table, CANDIDATE)
		width = MAX(width, display_width(c->label));
	printf("\nThese columns may show that a row needs no %s:\n\n", kind_of(d->plan));
	for_columns(c, d->table, CANDIDATE) {
		show_line(d->table, c, c->label, width, choices_of(d->a, c));
		has_amount |= column_may_be_amount(c);
	}
	putchar('\n');
	if (has_amount && has_several_amounts(d->plan))
		printf("Of %s, filter only on the amount that is due.\n",
		       columns_named(d->table, AMOUNT));
}

/* ---- answers ---- */

/* Values may have commas and spaces, so the longest one that *rest begins with is cut off. */
static struct tally *next_choice(struct column *c, struct str *rest)
{
	struct tally *found = nullptr;

	for (struct tally *choice = c->choice; choice < c->choice + c->n_choice; choice++) {
		const size_t n = choice->text.n;

		if (n <= rest->n && strncasecmp(choice->text.p, rest->p, n) == 0 &&
		    strchr(", ", rest->p[n]) && (!found || n > found->text.n))
			found = choice;
	}
	if (found)
		*rest = str_c(rest->p + found->text.n + strspn(rest->p + found->text.n, ", "));
	return found;
}

/* @answer is NUL-terminated. Returns false if it is rejected. */
static bool accept_choices(struct dialogue *d, const struct question *question, struct column *c,
			   struct str answer)
{
	const bool is_value = str_row(answer, c->value, MIN(c->n_distinct, VALUES_MAX));

	c->traits &= ~(FILTERS | KEEPS_ALL);
	c->traits |= str_is(answer, "all") && !is_value ? KEEPS_ALL : FILTERS;
	if (c->traits & KEEPS_ALL)
		return true;
	if (str_is(answer, "filled") && !is_value)
		divide(d, c, BY_PRESENCE);
	for (int i = 0; i < c->n_choice; i++)
		c->choice[i].is_kept = false;
	do {
		struct tally *choice = next_choice(c, &answer);

		if (!choice) {
			ask_reject(d, question, "\"%s\" is not among %s", answer.p,
				   choices_of(d->a, c));
			return false;
		}
		choice->is_kept = true;
	} while (answer.n);
	const struct tally *choice = c->choice;

	if (c->division == BY_SIGN &&
	    choice[POSITIVE].is_kept + choice[NEGATIVE].is_kept > !choice[N_SIGNS].is_kept) {
		ask_reject(d, question, "only zero can be kept together with another kind");
		return false;
	}
	if (c->division == BY_PRESENCE && choice[0].is_kept == choice[1].is_kept) {
		ask_reject(d, question, "expected either filled or empty");
		return false;
	}
	return true;
}

static bool can_filter(struct dialogue *d, const struct question *question, enum trait trait)
{
	for_columns(c, d->table, trait)
		if (c->list) {
			ask_reject(d, question, "%s is in a list, which a filter cannot read",
				   c->label);
			return false;
		}
	return true;
}

static void read_options(struct dialogue *d)
{
	const char *given;
	bool has_condition = false;
	int n_all = 0;

	for (int at = 0; (given = next_option(d, keep_option.option, &at));) {
		struct str values = str_c(given), name;

		n_all += str_is(values, "all");
		if (str_is(values, "all"))
			continue;
		if (!str_part(&values, "=", &name) || !values.p ||
		    columns_accept(d, &keep_option, name, CANDIDATE, ANY) != 1)
			ask_reject(d, &keep_option,
				   "expected all, or one column and its values, "
				   "as in Status=Open,Overdue");
		can_filter(d, &keep_option, CANDIDATE);
		struct column *c = column_with(d->table, CANDIDATE);

		if (c->kept)
			ask_reject(d, &keep_option,
				   "given twice for %s; for both, write --keep \"%.*s=%s,%s\"",
				   c->label, STR_ARG(name), c->kept, values.p);
		accept_choices(d, &keep_option, c, values);
		c->kept = values.p;
		has_condition |= c->traits & FILTERS && !is_about_consent(d->a, c->path);
	}
	if (n_all + has_condition > 1)
		ask_reject(d, &keep_option, "given twice; give either all or conditions");
}

static void ask_choices(struct dialogue *d, struct column *c)
{
	const struct str text =
		arena_printf(d->a, "%s: %s\n  Keep which?", c->label, choices_of(d->a, c));
	const struct question question = {keep_option.option, text.p,
					  .proposal =
						  c->division == BY_SIGN ? "positive" : nullptr};

	while (!accept_choices(d, &question, c, ask(d, &question)))
		continue;
}

/* ---- opt-outs ---- */

/* A link may lack its scheme, as in example.com/u/7, but a date has no such dot. */
static bool is_link(struct str text)
{
	const bool has_host = str_has(text, ".") && str_has(text, "/") && !str_has(text, " ") &&
			      !text_is_digit(text.p[0]);

	return has_host || str_has(text, "://") || str_starts(text, "mailto:");
}

/* The emails may be about the opt-outs if all rows have one, and need not heed that of another
 * channel or topic. Nor need they heed a consent: they may ask for it. */
static bool is_plain_opt_out(struct arena *a, const struct column *c)
{
	bool has_reader = c->n_row_gap > 0;

	for (int i = 0; i < c->n_cell && !has_reader; i++)
		has_reader = filter_answer(a, c->cell[i], ANSWER_YES) == ANSWER_NO;
	return has_reader && filter_heading(a, c->path) == HEADING_REFUSAL &&
	       !column_is_called(c, "sms text phone call calls fax post newsletter marketing");
}

static void settle_opt_outs(struct dialogue *d)
{
	for_columns(c, d->table, d->plan->is_email ? ANY : 0) {
		if (c->list || c->traits & (FILTERS | KEEPS_ALL | ID | RECIPIENT) ||
		    !is_about_consent(d->a, c->path) || column_holds(c, is_link))
			continue;
		if (is_plain_opt_out(d->a, c)) {
			c->traits |= FILTERS | OPTS_OUT;
			printf("%s is an opt-out, so only rows where it is no or empty are kept.\n",
			       c->label);
		} else if (d->is_interactive && !last_option(d, keep_option.option)) {
			printf("%s may forbid an email. If it does not, keep all.\n", c->label);
			ask_choices(d, c);
		} else {
			ask_reject(d, &keep_option,
				   "missing for %s, which may forbid an email; it is %s, so add "
				   "--keep %d=VALUES, or --keep %d=all",
				   c->label, choices_of(d->a, c), column_number(d->table, c),
				   column_number(d->table, c));
		}
	}
}

/* ---- the dialogue ---- */

/* A demand for $0.00 is never harmless, so a script must say that it wants those rows. */
static void assume_all(struct dialogue *d)
{
	const bool are_several = has_several_amounts(d->plan);

	for_columns(c, d->table, AMOUNT) {
		if (!(c->traits & MONEY) || !has_nothing_due(c))
			continue;
		if (are_several)
			ask_reject(d, &keep_option,
				   "missing; of the amounts %s, some are zero or negative, so "
				   "filter on the one that is due with --keep COLUMN=positive, or "
				   "add --keep all",
				   columns_named(d->table, AMOUNT));
		ask_reject(d, &keep_option,
			   "missing; %s is %s, so add --keep %d=positive or --keep all", c->label,
			   choices_of(d->a, c), column_number(d->table, c));
	}
	show_likely(d);
	settle_opt_outs(d);
	printf("Which rows are kept? Assumed all%s; see --keep.\n",
	       column_with(d->table, FILTERS) ? " others" : "");
}

/* Enter keeps every row only if no column suggests otherwise. */
static void ask_conditions(struct dialogue *d)
{
	const struct str text = arena_printf(d->a, "Which columns decide whether a row gets %s?",
					     d->plan->is_email ? "an email" : "a document");
	const struct question question = {keep_option.option, text.p,
					  .proposal = column_with(d->table, CANDIDATE) ? nullptr
										       : "none"};

	columns_clear(d->table, KEEPS_ALL | OPTS_OUT);
	do
		ask_columns(d, &question, FILTERS, ANY);
	while (!can_filter(d, &question, FILTERS));
	for_columns(c, d->table, FILTERS)
		ask_choices(d, c);
	settle_opt_outs(d);
}

/* Returns how many rows the filter keeps, after saying so. */
static int64_t report_kept(struct dialogue *d, struct project *project)
{
	if (!column_with(d->table, FILTERS))
		return d->table->n_row;
	const struct census census = preview_count(project);
	const int64_t n_kept = d->table->n_row - census.n_filtered;
	struct buf number = BUF(FILE_BYTES_MAX);

	buf_number(&number, n_kept);
	printf("That keeps %s of %s", arena_take(d->a, &number).p,
	       counted(d->a, d->table->n_row, "row"));
	printf(d->plan->groups_rows ? ", for %s.\n" : ".\n",
	       counted(d->a, census.n_job, kind_of(d->plan)));
	return n_kept;
}

void ask_filter(struct dialogue *d, struct project *project)
{
	find_likely(d);
	if (last_option(d, keep_option.option)) {
		read_options(d);
		settle_opt_outs(d);
		report_kept(d, project);
	} else if (d->is_interactive) {
		show_likely(d);
		do
			ask_conditions(d);
		while (!report_kept(d, project));
	} else {
		assume_all(d);
		report_kept(d, project);
	}
}

/* ---- advice ---- */

static bool has_past_and_future(struct arena *a, const struct column *c, const char *zone)
{
	const struct str today = job_day(a, clock_unix_ms(), zone);
	const struct value_context context = {.zone = str_c(zone),
					      .is_json_number = c->has_json_numbers};
	bool has_past = false, has_future = false;

	for (int i = 0; i < c->n_cell; i++) {
		struct variable date = {0};
		struct err unused;

		if (!value_read(a, &c->spec, c->cell[i], &context, &date, &unused))
			continue;
		const int order = str_cmp(str_cut(date.exact, today.n), today);

		has_past |= order < 0;
		has_future |= order > 0;
	}
	return has_past && has_future;
}

static void warn_of_dates(const struct plan *plan, struct terminal *term)
{
	for_columns(c, plan->table, VISIBLE)
		if (!c->list &&
		    (c->spec.type == VARIABLE_DATE || c->spec.type == VARIABLE_DATETIME) &&
		    has_past_and_future(plan->a, c, plan->ctx->settings.time_zone))
			terminal_say(term,
				     "{} has future dates too. To keep only past ones, "
				     "add to input.filter: {}\n",
				     str_c(c->label),
				     arena_printf(plan->a, "{column: %s, at_most: today - 1}",
						  scalar(plan->a, c->path)));
}

void filter_warn(struct plan *plan, struct terminal *term)
{
	const bool are_several = has_several_amounts(plan);
	const struct column *shown = nullptr;
	bool tests_amount = false, tests_sign = false, has_warned = false;

	warn_of_dates(plan, term);
	for_columns(c, plan->table, FILTERS) {
		const bool is_unknown = !(c->traits & VISIBLE) && !column_is_called(c, count_words);

		tests_sign |= c->division == BY_SIGN;
		tests_amount |= c->division == BY_SIGN && (is_unknown || column_may_be_amount(c));
	}
	for_columns(c, plan->table, AMOUNT) {
		if (!(c->traits & MONEY) || c->traits & FILTERS)
			continue;
		shown = c;
		if (!has_nothing_due(c))
			continue;
		terminal_printf(
			term,
			"Warning: %s is zero or negative in %s, and the filter does not test it.\n",
			c->label,
			counted(plan->a, c->sign[ZERO].n_row + c->sign[NEGATIVE].n_row, "row"));
		has_warned = true;
	}
	if (!shown || tests_amount || (tests_sign && !has_warned))
		return;
	if (are_several) {
		terminal_printf(
			term,
			"The amounts are %s.\nTo skip rows where nothing is due, add the amount "
			"that is due to input.filter: {column: NAME, at_least: 0.01}\n",
			columns_named(plan->table, AMOUNT));
		return;
	}
	if (!has_warned)
		terminal_printf(
			term, "If a later file has a row whose %s is zero, it gets an email too.\n",
			shown->label);
	terminal_say(term, "To skip such rows, add to input.filter: {}\n",
		     arena_printf(plan->a, "{column: %s, at_least: 0.01}",
				  scalar(plan->a, shown->path)));
}
