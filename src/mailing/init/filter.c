/*
 * mailing/init/filter.c - asks which rows to keep.
 *
 * The user always names what is kept, and never what is dropped. If a later export has a new value,
 * such as "Disputed", its rows are then skipped and reported instead of being written to.
 * An opt-out is never left to a default: its condition is written, or else it must be answered.
 */
#include "mailing/init/init.h"

#include "base/os/clock.h"
#include "base/os/file.h"
#include "base/text/text.h"
#include "core/job/job.h"
#include "mapping/filter_role.h"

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

static void divide(struct init *init, struct column *c, enum division division)
{
	static const char *const signs[N_SIGNS] = {"positive", "zero", "negative"};
	const int n = division == BY_VALUE ? c->n_distinct : division == BY_SIGN ? N_SIGNS : 1;
	const struct tally *counts = division == BY_VALUE  ? c->value
				     : division == BY_SIGN ? c->sign
							   : &c->filled;

	c->division = division;
	c->n_choice = n + 1;
	c->choice = arena_array(init->a, struct tally, c->n_choice);
	for (int i = 0; i < n; i++) {
		c->choice[i] = counts[i];
		if (division != BY_VALUE)
			c->choice[i].text = str_c(division == BY_SIGN ? signs[i] : "filled");
	}
	if (division == BY_VALUE)
		qsort(c->choice, (size_t)n, sizeof(*c->choice), most_frequent_first);
	c->choice[n] =
		(struct tally){STR("empty"), c->n_row_gap, .n_id = init->n_id - c->filled.n_id};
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
static bool is_likely(const struct init *init, const struct column *c, enum variable_type type)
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
	       n_kind < (c->traits & VARIES ? init->n_job_row : init->n_id);
}

/* Every column that a filter can read gets its choices, and the likely ones become CANDIDATE. */
static void find_likely(struct init *init)
{
	columns_clear(init, CANDIDATE);
	for_columns(c, init, ANY) {
		if (c->list)
			continue;
		const struct column guess = typed(init->a, c);

		divide(init, c, division_of(&guess));
		c->traits |= is_likely(init, c, guess.spec.type) ? CANDIDATE : 0;
	}
}

/* Marks the amounts of a whole email as AMOUNT, and returns whether there are several. Only the
 * user then knows which is due: a filter on "Paid" would drop everyone who has paid nothing. */
static bool has_several_amounts(struct init *init)
{
	columns_clear(init, AMOUNT);
	for_columns(c, init, init->is_email ? ANY : 0)
		if (!c->list && !(c->traits & LISTED) && column_may_be_amount(init->a, c))
			c->traits |= AMOUNT;
	struct column *first = column_with(init, AMOUNT);

	return first && column_from(init, first + 1, AMOUNT);
}

static void show_likely(struct init *init)
{
	bool has_amount = false;
	int width = 0;

	if (!column_with(init, CANDIDATE))
		return;
	for_columns(c, init, CANDIDATE)
		width = MAX(width, display_width(c->label));
	printf("\nThese columns may show that a row needs no %s:\n\n", kind_of(init));
	for_columns(c, init, CANDIDATE) {
		show_line(init, c, c->label, width, choices_of(init->a, c));
		has_amount |= column_may_be_amount(init->a, c);
	}
	putchar('\n');
	if (has_amount && has_several_amounts(init))
		printf("Of %s, filter only on the amount that is due.\n",
		       columns_named(init, AMOUNT));
}

/* ---- answers ---- */

/* Values may have commas and spaces, so the longest one that *rest begins with is cut off. */
static struct tally *next_choice(struct column *c, struct str *rest)
{
	struct tally *found = NULL;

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
static bool accept_choices(struct init *init, const struct question *question, struct column *c,
			   struct str answer)
{
	const bool is_value = str_row(answer, c->value, MIN(c->n_distinct, VALUES_MAX));

	c->traits &= ~(FILTERS | KEEPS_ALL);
	c->traits |= str_is(answer, "all") && !is_value ? KEEPS_ALL : FILTERS;
	if (c->traits & KEEPS_ALL)
		return true;
	if (str_is(answer, "filled") && !is_value)
		divide(init, c, BY_PRESENCE);
	for (int i = 0; i < c->n_choice; i++)
		c->choice[i].is_kept = false;
	do {
		struct tally *choice = next_choice(c, &answer);

		if (!choice) {
			ask_reject(init, question, "\"%s\" is not among %s", answer.p,
				   choices_of(init->a, c));
			return false;
		}
		choice->is_kept = true;
	} while (answer.n);
	const struct tally *choice = c->choice;

	if (c->division == BY_SIGN &&
	    choice[POSITIVE].is_kept + choice[NEGATIVE].is_kept > !choice[N_SIGNS].is_kept) {
		ask_reject(init, question, "only zero can be kept together with another kind");
		return false;
	}
	if (c->division == BY_PRESENCE && choice[0].is_kept == choice[1].is_kept) {
		ask_reject(init, question, "expected either filled or empty");
		return false;
	}
	return true;
}

static bool can_filter(struct init *init, const struct question *question, enum trait trait)
{
	for_columns(c, init, trait)
		if (c->list) {
			ask_reject(init, question, "%s is in a list, which a filter cannot read",
				   c->label);
			return false;
		}
	return true;
}

static void read_options(struct init *init)
{
	const char *given;
	bool has_condition = false;
	int n_all = 0;

	for (int at = 0; (given = next_option(init, keep_option.option, &at));) {
		struct str values = str_c(given), name;

		n_all += str_is(values, "all");
		if (str_is(values, "all"))
			continue;
		if (!str_part(&values, "=", &name) || !values.p ||
		    columns_accept(init, &keep_option, name, CANDIDATE, ANY) != 1)
			ask_reject(init, &keep_option,
				   "expected all, or one column and its values, "
				   "as in Status=Open,Overdue");
		can_filter(init, &keep_option, CANDIDATE);
		struct column *c = column_with(init, CANDIDATE);

		if (c->kept)
			ask_reject(init, &keep_option,
				   "given twice for %s; for both, write --keep \"%.*s=%s,%s\"",
				   c->label, STR_ARG(name), c->kept, values.p);
		accept_choices(init, &keep_option, c, values);
		c->kept = values.p;
		has_condition |= c->traits & FILTERS && !is_about_consent(init->a, c->path);
	}
	if (n_all + has_condition > 1)
		ask_reject(init, &keep_option, "given twice; give either all or conditions");
}

static void ask_choices(struct init *init, struct column *c)
{
	const struct str text =
		arena_printf(init->a, "%s: %s\n  Keep which?", c->label, choices_of(init->a, c));
	const struct question question = {keep_option.option, text.p,
					  .proposal = c->division == BY_SIGN ? "positive" : NULL};

	while (!accept_choices(init, &question, c, ask(init, &question)))
		continue;
}

/* ---- opt-outs ---- */

bool is_about_consent(struct arena *a, struct str path)
{
	const enum heading heading = filter_heading(a, path);

	return heading == HEADING_REFUSAL || heading == HEADING_CONSENT;
}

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

static void settle_opt_outs(struct init *init)
{
	for_columns(c, init, init->is_email ? ANY : 0) {
		if (c->list || c->traits & (FILTERS | KEEPS_ALL | ID | RECIPIENT) ||
		    !is_about_consent(init->a, c->path) || column_holds(c, is_link))
			continue;
		if (is_plain_opt_out(init->a, c)) {
			c->traits |= FILTERS | OPTS_OUT;
			printf("%s is an opt-out, so only rows where it is no or empty are kept.\n",
			       c->label);
		} else if (init->is_interactive &&
			   !command_value(init->ctx->args, keep_option.option)) {
			printf("%s may forbid an email. If it does not, keep all.\n", c->label);
			ask_choices(init, c);
		} else {
			ask_reject(init, &keep_option,
				   "missing for %s, which may forbid an email; it is %s, so add "
				   "--keep %d=VALUES, or --keep %d=all",
				   c->label, choices_of(init->a, c), column_number(init, c),
				   column_number(init, c));
		}
	}
}

/* ---- the dialogue ---- */

/* A demand for $0.00 is never harmless, so a script must say that it wants those rows. */
static void assume_all(struct init *init)
{
	const bool are_several = has_several_amounts(init);

	for_columns(c, init, AMOUNT) {
		if (!(c->traits & MONEY) || !has_nothing_due(c))
			continue;
		if (are_several)
			ask_reject(init, &keep_option,
				   "missing; of the amounts %s, some are zero or negative, so "
				   "filter on the one that is due with --keep COLUMN=positive, or "
				   "add --keep all",
				   columns_named(init, AMOUNT));
		ask_reject(init, &keep_option,
			   "missing; %s is %s, so add --keep %d=positive or --keep all", c->label,
			   choices_of(init->a, c), column_number(init, c));
	}
	show_likely(init);
	settle_opt_outs(init);
	printf("Which rows are kept? Assumed all%s; see --keep.\n",
	       column_with(init, FILTERS) ? " others" : "");
}

/* Enter keeps every row only if no column suggests otherwise. */
static void ask_conditions(struct init *init)
{
	const struct str text = arena_printf(init->a, "Which columns decide whether a row gets %s?",
					     init->is_email ? "an email" : "a document");
	const struct question question = {keep_option.option, text.p,
					  .proposal = column_with(init, CANDIDATE) ? NULL : "none"};

	columns_clear(init, KEEPS_ALL | OPTS_OUT);
	do
		ask_columns(init, &question, FILTERS, ANY);
	while (!can_filter(init, &question, FILTERS));
	for_columns(c, init, FILTERS)
		ask_choices(init, c);
	settle_opt_outs(init);
}

/* Returns how many rows the filter keeps, after saying so. */
static int64_t report_kept(struct init *init)
{
	if (!column_with(init, FILTERS))
		return init->n_row;
	const struct census census = preview_count(init);
	const int64_t n_kept = init->n_row - census.n_filtered;
	struct buf number = BUF(FILE_BYTES_MAX);

	buf_number(&number, n_kept);
	printf("That keeps %s of %s", arena_take(init->a, &number).p,
	       counted(init->a, init->n_row, "row"));
	printf(init->groups_rows ? ", for %s.\n" : ".\n",
	       counted(init->a, census.n_job, kind_of(init)));
	return n_kept;
}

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

static void warn_of_dates(const struct init *init, struct terminal *term)
{
	for_columns(c, init, VISIBLE)
		if (!c->list &&
		    (c->spec.type == VARIABLE_DATE || c->spec.type == VARIABLE_DATETIME) &&
		    has_past_and_future(init->a, c, init->ctx->settings.time_zone))
			terminal_say(term,
				     "{} has future dates too. To keep only past ones, "
				     "add to input.filter: {}\n",
				     str_c(c->label),
				     arena_printf(init->a, "{column: %s, at_most: today - 1}",
						  scalar(init->a, c->path)));
}

void filter_warn(struct init *init, struct terminal *term)
{
	const bool are_several = has_several_amounts(init);
	const struct column *shown = NULL;
	bool tests_amount = false, tests_sign = false, has_warned = false;

	warn_of_dates(init, term);
	for_columns(c, init, FILTERS) {
		const bool is_unknown = !(c->traits & VISIBLE) && !column_is_called(c, count_words);

		tests_sign |= c->division == BY_SIGN;
		tests_amount |=
			c->division == BY_SIGN && (is_unknown || column_may_be_amount(init->a, c));
	}
	for_columns(c, init, AMOUNT) {
		if (!(c->traits & MONEY) || c->traits & FILTERS)
			continue;
		shown = c;
		if (!has_nothing_due(c))
			continue;
		terminal_printf(
			term,
			"Warning: %s is zero or negative in %s, and the filter does not test it.\n",
			c->label,
			counted(init->a, c->sign[ZERO].n_row + c->sign[NEGATIVE].n_row, "row"));
		has_warned = true;
	}
	if (!shown || tests_amount || (tests_sign && !has_warned))
		return;
	if (are_several) {
		terminal_printf(
			term,
			"The amounts are %s.\nTo skip rows where nothing is due, add the amount "
			"that is due to input.filter: {column: NAME, at_least: 0.01}\n",
			columns_named(init, AMOUNT));
		return;
	}
	if (!has_warned)
		terminal_printf(
			term, "If a later file has a row whose %s is zero, it gets an email too.\n",
			shown->label);
	terminal_say(term, "To skip such rows, add to input.filter: {}\n",
		     arena_printf(init->a, "{column: %s, at_least: 0.01}",
				  scalar(init->a, shown->path)));
}

void ask_filter(struct init *init)
{
	find_likely(init);
	if (command_value(init->ctx->args, keep_option.option)) {
		read_options(init);
		settle_opt_outs(init);
		report_kept(init);
	} else if (init->is_interactive) {
		show_likely(init);
		do
			ask_conditions(init);
		while (!report_kept(init));
	} else {
		assume_all(init);
		report_kept(init);
	}
}
