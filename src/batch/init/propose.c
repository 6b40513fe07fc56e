/*
 * batch/init/propose.c - proposes a type for each chosen column, and asks what its cells leave
 * open: amounts, currencies, formats and time zones.
 *
 * No check can notice a misread cell, so an answer beats a guess, or a warning says why not.
 */
#include "propose.h"

#include "base/os/clock.h"
#include "base/text/text.h"
#include "base/time/zone.h"
#include "cells.h"
#include "core/job/job.h"
#include "guess.h"
#include "plan.h"
#include "show.h"

#include <stdlib.h>
#include <sys/param.h>

enum { YEARS_AHEAD_MAX = 10 };

/* Unless @cell is absent, adds a warning that quotes it, and goes on with @effect and @end. */
static void warn(struct arena *a, struct column *c, struct str cell, const char *effect,
		 const char *end)
{
	if (cell.p)
		c->warnings =
			arena_printf(a, "%.*sWarning: %s has \"%s\", %s%s.\n", STR_ARG(c->warnings),
				     c->label, printable(a, cell), effect, end);
}

/* Like cell_value(), for a cell of a column that has its type and its currency. */
static struct str reading_of(struct arena *a, const struct column *c, struct str cell)
{
	struct value_spec spec = c->spec;

	spec.currency = c->reference ? c->reference->cell[0] : spec.currency;
	return cell_value(a, spec, cell, c->has_json_numbers);
}

static struct format_column format_column_of(const struct column *c)
{
	return (struct format_column){
		.type = c->spec.type,
		.format = {c->format[0], c->format[1]},
		.cell = c->cell,
		.n_cell = c->n_cell,
		.has_json_numbers = c->has_json_numbers,
		.currency = c->reference ? c->reference->cell : &c->spec.currency,
		.n_currency = c->reference ? c->reference->n_cell : 1,
	};
}

/* Gives each column with @trait one of its two formats, by the user's answer if there is one. */
static void settle_formats(struct dialogue *d, enum trait trait, struct question question,
			   const char *first, const char *second)
{
	bool is_open = column_with(d->table, trait) && is_answered(d, &question);
	struct arena *a = d->a;
	struct format_column *const sample =
		arena_array(a, struct format_column, d->table->n_column);
	const struct format_column *next = sample;
	int n = 0;

	for_columns(c, d->table, trait)
		sample[n++] = format_column_of(c);
	conventions_infer(sample, n);
	for_columns(c, d->table, trait) {
		const struct format_column *found = next++;

		if (found->chosen >= 0)
			c->spec.format = c->format[found->chosen];
		if (!found->doubtful.p || is_open)
			continue;
		is_open = true;
		question.text =
			arena_printf(a, "%s has %s. %s, %s or %s?", c->label,
				     printable(a, found->doubtful), question.text, first, second)
				.p;
	}
	if (!is_open)
		return;
	const int answer = ask_either(d, &question, first, second);

	conventions_follow(sample, n, answer);
	next = sample;
	for_columns(c, d->table, trait) {
		const struct format_column *found = next++;
		const struct str meaning =
			arena_printf(a, trait == EITHER_MARK ? "a decimal %s" : "the %s first",
				     found->chosen ? second : first);

		c->spec.format = c->format[found->chosen];
		warn(a, c, found->support[!answer].only,
		     found->chosen == answer ? "which must be corrected, because you chose "
					     : "so despite your answer, it is read with ",
		     meaning.p);
	}
}

/* Takes the only column that has such values, unless the option says otherwise. Returns the value
 * for all rows, or the absent string if the column with @trait has it. */
static struct str find_or_ask(struct dialogue *d, struct question question, enum trait trait,
			      bool (*is_match)(struct str), const char *expected)
{
	const int n = find_candidates(d->table, is_match);

	if (n == 1 && !last_option(d, question.option)) {
		column_with(d->table, CANDIDATE)->traits |= trait;
		return str_c(nullptr);
	}
	if (n > 1)
		question.text = arena_printf(d->a, "%s The file has %s.", question.text,
					     columns_named(d->table, CANDIDATE))
					.p;
	return ask_value_or_column(d, &question, trait, is_match, expected);
}

/* ---- numbers ---- */

static bool is_currency(struct str text)
{
	const char *key;

	return value_spec_validate(&(struct value_spec){.type = VARIABLE_MONEY, .currency = text},
				   &key, nullptr);
}

/* Returns a number in either format without its sign, or the absent string. */
static struct str magnitude_of(struct arena *a, struct str text)
{
	struct str number = {0};

	for (int k = 0; k < 2 && !number.p; k++)
		number = cell_value(a,
				    (struct value_spec){VARIABLE_NUMBER,
							.format = convention_number_formats[k]},
				    text, false);
	return str_sub(number, str_starts(number, "-"), number.n);
}

static bool may_be_fractions(struct arena *a, const struct column *c)
{
	const bool is_plain_number = (c->traits & (NUMERIC | RETYPED)) == NUMERIC;
	int n = 0;

	if (!is_called_percent(c) || !(is_plain_number || c->spec.type == VARIABLE_PERCENT))
		return false;
	for (int i = 0; i < c->n_cell; i++) {
		const struct str number = magnitude_of(a, c->cell[i]);

		if (number.p && value_is_less(STR_OF("1"), number))
			return false;
		n += number.p != nullptr;
	}
	return 2 * n > c->n_cell;
}

/* A spreadsheet stores 15% as 0.15, but a fee may well be 0.15%. */
static void ask_fractions(struct dialogue *d)
{
	columns_clear(d->table, CANDIDATE);
	for_columns(c, d->table, VISIBLE)
		c->traits |= may_be_fractions(d->a, c) ? CANDIDATE : 0;
	if (!column_with(d->table, CANDIDATE))
		return;
	const struct str text =
		arena_printf(d->a, "In which does 0.2 mean 20%% instead of 0.2%%: %s, or none?",
			     columns_named(d->table, CANDIDATE));

	ask_columns(d, &(struct question){"fractions", .text = text.p}, FRACTION, VISIBLE);
	for_columns(c, d->table, CANDIDATE) {
		c->traits &= ~NUMERIC;
		c->spec = (struct value_spec){
			VARIABLE_PERCENT,
			.format = str_c(c->traits & FRACTION ? "fraction" : "percent")};
	}
}

static void ask_currency(struct dialogue *d)
{
	for_columns(c, d->table, MONEY) {
		c->spec.type = VARIABLE_MONEY;
		c->traits |= c->spec.currency.p ? 0 : NEEDS_CURRENCY;
	}
	const struct str text = arena_printf(d->a, "What is the currency of %s?",
					     columns_named(d->table, NEEDS_CURRENCY));
	const struct question question = {"currency", .text = text.p};

	for (const struct column *misfit = column_with(d->table, NEEDS_CURRENCY); misfit;) {
		const struct str code =
			find_or_ask(d, question, CURRENCY, is_currency, "a code such as USD");

		misfit = nullptr;
		for_columns(c, d->table, NEEDS_CURRENCY) {
			c->spec.currency = code;
			c->reference = column_with(d->table, CURRENCY);
			misfit = code.p && !count_either(c, c->spec) ? c : misfit;
		}
		if (misfit)
			ask_reject(d, &question, "%s has the sign of another currency, as in %s",
				   misfit->label, misfit->cell[0].p);
	}
}

/* True for 4900.0, 4,900 and $49, but neither for 4900 nor for "tbd". */
static bool is_formatted(struct str text)
{
	return has_digit(text) && !str_only(text, "+-0123456789 ");
}

/* True for 49.50 and $49, but not for 4900.00 or 4,900. */
static bool has_fraction_or_sign(struct str text)
{
	const char *mark = strpbrk(text.p + text.n - MIN(text.n, strlen(".50")), ".,");

	return (mark && strpbrk(mark, "123456789")) ||
	       (has_digit(text) && !str_only(text, "+-.,0123456789 "));
}

/* Reads a column in cents, or says why not. 4900.0 counts as an integer only under a heading that
 * says so, or if the column @is_alone, because otherwise the answer may be meant for another. */
static void use_minor_units(struct dialogue *d, struct column *c, bool is_alone)
{
	const bool is_named = column_is_called(c, "cents"), is_sure = is_named || is_alone;
	struct column minor = *c;

	minor.spec.is_minor_units = true;
	for (const struct str *cell = c->cell; cell < c->cell + c->n_cell; cell++) {
		if (!is_formatted(*cell) || !reading_of(d->a, c, *cell).p ||
		    (is_sure && reading_of(d->a, &minor, *cell).p))
			continue;
		if (is_named ? !column_holds(c, has_fraction_or_sign)
			     : is_alone && !column_has_any(c, has_fraction_or_sign))
			context_fail(d->ctx, EXIT_USAGE,
				     "%s has \"%s\", which cannot be read as cents; "
				     "export 4900 for 49.00, or use --type %d=string",
				     c->label, printable(d->a, *cell), column_number(d->table, c));
		warn(d->a, c, *cell, "so it is read in whole units, not in cents", "");
		return;
	}
	*c = minor;
}

static bool has_minor_unit(struct arena *a, struct value_spec money)
{
	money.is_minor_units = true;
	return !str_is(cell_value(a, money, STR_OF("1"), false), "1");
}

/* One amount with decimals or a sign shows that the file does not count in cents. */
static void ask_minor_units(struct dialogue *d)
{
	struct question question = {.option = "minor-units"};
	bool has_major_units = false;
	int n_amount = 0;

	for_columns(c, d->table, MONEY) {
		n_amount++;
		has_major_units |= column_has_any(c, is_formatted);
		if (!question.text && !column_is_called(c, "cents") &&
		    has_minor_unit(d->a, c->spec))
			question.text =
				arena_printf(d->a,
					     "%s has %s. Are amounts in cents, "
					     "so that 4900 means 49.00, yes or no?",
					     c->label,
					     printable(d->a, column_first_match(c, has_digit)))
					.p;
	}
	const bool is_yes = question.text && (!has_major_units || is_answered(d, &question)) &&
			    ask_either(d, &question, "no", "yes");

	for_columns(c, d->table, MONEY)
		if (column_is_called(c, "cents") || (is_yes && has_minor_unit(d->a, c->spec)))
			use_minor_units(d, c, n_amount == 1);
}

/* ---- dates and times ---- */

/* This accepts only a time that has an offset. */
static const struct value_spec instant = {VARIABLE_DATETIME, .zone = STR("UTC")};

static bool is_zone(struct str text)
{
	return zone_find(text);
}

static bool is_past_midnight(struct str text)
{
	return !str_has(text, "T00:00") && !str_has(text, " 00:00");
}

/* The date of an instant depends on the zone, unless the cell has its local offset. */
static bool date_needs_zone(const struct column *column)
{
	const struct str format = column->spec.format;

	return count_valid(column, (struct value_spec){.type = VARIABLE_DATE}, format) <
	       count_valid(column, instant, format);
}

/* Midnight is how systems without a date type write a date. */
static bool has_any_time(struct arena *a, const struct column *column)
{
	struct value_spec spec = any_time;

	spec.format = column->spec.format;
	for (int i = 0; i < column->n_cell; i++) {
		const struct str time = cell_value(a, spec, column->cell[i], false);

		if (time.p && !str_has(time, "T00:00:00"))
			return true;
	}
	return false;
}

/* Either format will do, because the user's answer may have overruled several cells. */
static bool has_time_of_day(struct arena *a, const struct column *column)
{
	if (count_valid(column, instant, column->spec.format))
		return date_needs_zone(column) || column_has_any(column, is_past_midnight);
	return has_any_time(a, column) && count_either(column, any_time);
}

static bool is_input_zone(struct str text)
{
	return is_zone(text) || str_is(text, "local");
}

static void ask_zones(struct dialogue *d)
{
	struct question input = {"input-zone",
				 .text = "In which time zone are the file's times, such as "
					 "UTC, or local for each reader's own?"};
	struct question shown = {
		"zone", .text = "In which time zone are the readers, such as America/New_York?"};
	const bool has_option = last_option(d, shown.option);
	struct str input_zone = STR("local");
	bool has_local_times = false;

	for_columns(c, d->table, HAS_CLOCK) {
		const bool is_instant = count_valid(c, instant, c->spec.format);

		if (c->traits & SHOWS_CLOCK)
			c->spec.type = VARIABLE_DATETIME;
		else if (!date_needs_zone(c))
			c->traits &= ~HAS_CLOCK;
		if (is_instant || !(c->traits & SHOWS_CLOCK))
			continue;
		if (column_is_called(c, "utc gmt"))
			c->spec.input_zone = STR_OF("UTC");
		else
			has_local_times = true;
	}
	if (!column_with(d->table, HAS_CLOCK) && !has_option)
		return;
	if (has_local_times && !last_option(d, input.option)) {
		shown.text = "In which time zone are the file's times?";
		d->plan->has_zone_of_file = true;
	}
	const struct str zone =
		find_or_ask(d, shown, ZONE, is_zone, "a name such as America/New_York or UTC");

	if (zone.p && (has_option || !d->plan->has_zone_of_file))
		d->plan->zone = zone.p;
	if (!column_with(d->table, HAS_CLOCK)) /* then the profile reads no column of zones */
		columns_clear(d->table, ZONE);
	if (has_local_times && (!zone.p || last_option(d, input.option)))
		while (!is_input_zone(input_zone = ask(d, &input)))
			ask_reject(d, &input, "expected local, or a name such as UTC");
	for_columns(c, d->table, HAS_CLOCK) {
		c->spec.zone = zone;
		c->reference = column_with(d->table, ZONE);
		if (!c->spec.input_zone.p && !count_valid(c, instant, c->spec.format))
			c->spec.input_zone = input_zone;
	}
}

/* Says if a `date` loses times that the user may want, or if its century may be wrong. */
static void warn_of_dates(struct dialogue *d, struct column *c, bool wants_times)
{
	struct arena *a = d->a;
	const long this_year = strtol(job_day(a, clock_unix_ms(), "UTC").p, nullptr, 10);
	const struct str advice = arena_printf(a,
					       ".\nTo keep the cells as written, make it a "
					       "string (--type %d=string)",
					       column_number(d->table, c));
	struct str timeless = {0}, distant = {0};

	for (int i = c->n_cell - 1; i >= 0; i--) {
		const struct str day = reading_of(a, c, c->cell[i]);

		if (day.p && !str_has(c->cell[i], ":"))
			timeless = c->cell[i];
		if (day.p && !str_only(c->cell[i], "0123456789.,") &&
		    strtol(day.p, nullptr, 10) > this_year + YEARS_AHEAD_MAX &&
		    str_find(c->cell[i], str_cut(day, strlen("2055")), 0) < 0)
			distant = c->cell[i];
	}
	if (wants_times && has_any_time(a, c))
		warn(a, c, timeless, "which has no time, so the other times are dropped", advice.p);
	warn(a, c, distant, "which is read as a future date, so its job goes to review",
	     ".\nIf such years are in the past, add `century: 1930` to the variable");
}

static void ask_times(struct dialogue *d)
{
	columns_clear(d->table, CANDIDATE);
	for_columns(c, d->table, VISIBLE)
		if (c->spec.type == VARIABLE_DATE && has_time_of_day(d->a, c))
			c->traits |= HAS_CLOCK | (c->traits & RETYPED ? 0 : CANDIDATE);
	const struct str text = arena_printf(d->a, "Which need their time of day: %s, or none?",
					     columns_named(d->table, CANDIDATE));
	const struct question question = {"times", text.p, columns_numbered(d->table, CANDIDATE),
					  .is_assumed = true};
	const struct str given = str_c(last_option(d, question.option));

	if (column_with(d->table, CANDIDATE))
		ask_columns(d, &question, SHOWS_CLOCK, VISIBLE);
	for_columns(c, d->table, VISIBLE)
		if (c->spec.type == VARIABLE_DATE)
			warn_of_dates(d, c,
				      !(c->traits & (HAS_CLOCK | RETYPED)) &&
					      !str_is(given, "none"));
	for_columns(c, d->table, RETYPED) {
		c->traits &= ~SHOWS_CLOCK;
		if (c->chosen_type == VARIABLE_DATETIME)
			c->traits |= HAS_CLOCK | SHOWS_CLOCK;
	}
	ask_zones(d);
}

/* ---- the proposal ---- */

/* Keeps an answer such as "2 4 name" for propose_types(). Returns false if it is rejected. */
static bool accept_type(struct dialogue *d, const struct question *question, struct str answer)
{
	size_t at = answer.n;

	while (at && !strchr(" =", answer.p[at - 1]))
		at--;
	const int type = str_among(str_sub(answer, at, answer.n), variable_type_names);

	if (!at || type < 0) {
		ask_reject(d, question,
			   "expected columns and then a type: string, name, number, percent, "
			   "money, date, datetime, email, url or boolean");
		return false;
	}
	if (columns_accept(d, question, text_trim(str_sub(answer, 0, at - 1)), CANDIDATE, VISIBLE) <
	    0)
		return false;
	for_columns(c, d->table, CANDIDATE) {
		struct column copy = without_type(*c);

		if (c->traits & RETYPED && last_option(d, question->option))
			ask_reject(d, question, "given twice for %s; give one type", c->label);
		if (!impose_type(d->a, &copy, (enum variable_type)type)) {
			ask_reject(d, question, "the values of %s do not have the type %s",
				   c->label, variable_type_names[type]);
			return false;
		}
	}
	for_columns(c, d->table, CANDIDATE) {
		c->traits |= RETYPED;
		c->chosen_type = (enum variable_type)type;
	}
	return true;
}

/* The user may name a column that has too many bad cells to be taken for numbers. */
static bool accept_amounts(struct dialogue *d, const struct question *question)
{
	for_columns(c, d->table, CANDIDATE) {
		if (c->traits & (NUMERIC | MONEY | RETYPED) || !c->n_cell)
			continue;
		struct column copy = without_type(*c);

		copy.best_fit = arena_alloc(d->a, sizeof(*copy.best_fit));
		copy.best_fit->misfit = c->cell[0];
		if (!impose_type(d->a, &copy, VARIABLE_MONEY)) {
			ask_reject(d, question, "%s has \"%s\", which is not an amount", c->label,
				   copy.best_fit->misfit.p);
			return false;
		}
		*c = copy;
	}
	return true;
}

/* A currency column does not make a number an amount: it may as well be 30 days. */
static void ask_which_are_money(struct dialogue *d)
{
	bool is_open = last_option(d, "money");

	columns_clear(d->table, CANDIDATE);
	for_columns(c, d->table, NUMERIC) {
		if (column_is_called(c, count_words) || is_called_percent(c)) {
			is_open |= column_is_called(c, amount_words);
			continue;
		}
		if (column_is_called(c, "cents") ||
		    (column_is_called(c, amount_words) && !has_integers(c)))
			c->traits |= CANDIDATE;
		else
			is_open = true;
	}
	if (is_open) {
		const struct str text = arena_printf(d->a, "Which are amounts of money: %s?",
						     columns_named(d->table, NUMERIC));
		const struct question question = {"money", .text = text.p};

		do
			ask_columns(d, &question, CANDIDATE, VISIBLE);
		while (!accept_amounts(d, &question));
	}
	for_columns(c, d->table, CANDIDATE)
		c->traits |= c->traits & NUMERIC ? MONEY : 0;
}

static void propose_types(struct dialogue *d)
{
	for_columns(c, d->table, ANY)
		*c = c->traits & VISIBLE ? column_guessed(d->a, c) : without_type(*c);
	/* In the data of documents, a mere "Name" is usually that of a product or a place. */
	for_columns(c, d->table, d->plan->is_email ? 0 : VISIBLE)
		if (c->spec.type == VARIABLE_NAME && !(c->traits & RETYPED) &&
		    str_is(text_snake_case(d->a, c->path), "name"))
			c->spec.type = VARIABLE_STRING;
	ask_fractions(d);
	ask_which_are_money(d);
	ask_currency(d);
	for_columns(c, d->table, VISIBLE)
		if (c->spec.type >= VARIABLE_NUMBER && c->spec.type <= VARIABLE_MONEY &&
		    !c->spec.format.p)
			c->traits |= EITHER_MARK;
	settle_formats(d, EITHER_MARK,
		       (struct question){"decimal", .text = "What is the decimal mark"}, "point",
		       "comma");
	ask_minor_units(d);
	settle_formats(d, EITHER_ORDER, (struct question){"date-order", .text = "What comes first"},
		       "day", "month");
	ask_times(d);
}

void ask_types(struct dialogue *d)
{
	const struct str mark = str_c(last_option(d, "decimal"));
	const struct str order = str_c(last_option(d, "date-order"));
	const char *given;

	for_columns(c, d->table, VISIBLE) {
		if (mark.p)
			c->is_given[answer_is(mark, "comma") ? DECIMAL_COMMA : DECIMAL_POINT] =
				true;
		if (order.p)
			c->is_given[answer_is(order, "month") ? MONTH_FIRST : DAY_FIRST] = true;
	}
	for (int at = 0; (given = next_option(d, "type", &at));)
		accept_type(d, &(struct question){.option = "type"}, str_c(given));
	propose_types(d);
}

bool correct_type(struct dialogue *d, const struct question *question, struct str answer)
{
	if (!accept_type(d, question, answer))
		return false;
	d->reuses_answers = true;
	propose_types(d);
	d->reuses_answers = false;
	return true;
}
