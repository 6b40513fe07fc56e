/*
 * batch/init/guess.c - finds the type of a column from its heading and its cells.
 *
 * A column may have a few malformed cells, whose rows are then rejected. What fits no type stays a
 * string, which the model sees as it is. The lists of words only save questions: they never decide
 * who sees a column.
 */
#include "guess.h"

#include "base/text/text.h"
#include "cells.h"
#include "core/check/link.h"
#include "core/check/long_number.h"

#include <stdlib.h>
#include <sys/param.h>

enum { UNGROUPED_DIGITS_MAX = 4, SMALL_DIGITS_MAX = 2 };

const char amount_words[] = "amount total subtotal balance price cost fee";
const char count_words[] = "quantity qty count days hours weight rate";
static const char code_words[] = "id no nr num number code sku version zip phone";
/* Digits are a Unix time, and not an identifier, only under such a name. */
static const char time_words[] = "at date time timestamp due created updated start end expires";
static const char *const name_words[] = {
	"name",	   "customer", "client",   "recipient", "contact",   "company",
	"account", "billing",  "shipping", "display",	"member",    "patient",
	"guest",   "first",    "last",	   "full",	"firstname", "lastname",
	"surname", "vorname",  "nachname", "kunde",	"nombre",    "apellido",
	"cliente", "nom",      "prénom",   "氏名",	nullptr};
/* These are recognized in a column's name, or by their signs in its cells. */
static const char currencies[] = "USD EUR GBP JPY CNY CHF CAD AUD INR BRL PLN KRW SEK NOK DKK";

/* ---- addresses and names ---- */

/* One bad cell must not turn a column into a string, which would lift the rules from every row. */
static bool most_are(const struct column *column, enum variable_type type)
{
	int n = 0;

	for (int i = 0; 2 * MAX(n, i - n) <= column->n_cell && i < column->n_cell; i++)
		n += cell_is_valid((struct value_spec){.type = type}, column->cell[i], false);
	return 2 * n > column->n_cell;
}

struct str column_misfit(const struct column *column)
{
	const enum variable_type type = column->spec.type;

	if (type != VARIABLE_NAME && type != VARIABLE_EMAIL && type != VARIABLE_URL)
		return str_c(nullptr);
	for (const struct str *cell = column->cell; cell < column->cell + column->n_cell; cell++)
		if (!cell_is_valid(column->spec, *cell, false) ||
		    (type == VARIABLE_NAME &&
		     (long_number_in_name(*cell) || link_occurs_in(*cell))))
			return *cell;
	return str_c(nullptr);
}

bool holds_addresses(struct str text)
{
	const struct value_spec email = {.type = VARIABLE_EMAIL};

	for (struct str rest = text, address; value_next_address(&rest, &address);)
		if (!cell_is_valid(email, address, false))
			return false;
	return str_has(text, "@");
}

/* True for "Customer", "Name (billing)" and "Donor First Name", but not for "Item Name". */
static bool has_name_heading(struct arena *a, const struct column *column)
{
	const struct str heading = {column->path.p, strcspn(column->path.p, "(")};
	int n_word = 0, n_known = 0; /* at the end */

	for (struct str rest = text_snake_case(a, heading), word; str_part(&rest, "_", &word);
	     n_word++)
		n_known = str_among(word, name_words) < 0 ? 0 : n_known + 1;
	return n_known >= MIN(n_word, 2);
}

static bool is_capitalized(struct str text)
{
	return text_is_upper(text_at(text, 0));
}

/* True for "Baker, Ann" and "de la Cruz, Ana M.", but not for "Tea, green" or "Austin, TX". */
static bool is_inverted_name(struct str text)
{
	struct str family;

	return str_count(text, ',') == 1 && str_part(&text, ", ", &family) && text.n > 2 &&
	       is_capitalized(text);
}

/* The heading, the form of the cells or the recipient's address may show it. */
static bool names_a_person(struct arena *a, const struct column *column)
{
	if (column->list || column->traits & LISTED || column_holds(column, has_digit))
		return false;
	return has_name_heading(a, column) || column_holds(column, is_inverted_name) ||
	       (4 * column->n_in_address > column->n_compared &&
		column_has_any(column, is_capitalized));
}

/* ---- numbers ---- */

static bool all_consist_of(const struct column *column, const char *bytes, size_t n_max)
{
	for (int i = 0; i < column->n_cell; i++)
		if (column->cell[i].n > n_max || !str_only(column->cell[i], bytes))
			return false;
	return true;
}

bool has_integers(const struct column *column)
{
	return all_consist_of(column, "+-0123456789 ", SIZE_MAX);
}

/* Finds amounts by a code in their name or by their signs. "€" tells the currency, but "$" not. */
static void find_currency(struct arena *a, struct column *column, int n_number)
{
	int n_possible = 0;

	for (struct str rest = STR(currencies), code; str_part(&rest, " ", &code);) {
		const struct value_spec spec = {.type = VARIABLE_MONEY, .currency = code};
		const bool is_named = column_is_called(column, arena_str(a, text_lower(a, code)).p);

		if ((!is_named && n_number == column->n_cell) ||
		    count_either(column, spec) <= (is_named ? 0 : n_number))
			continue;
		column->traits |= MONEY;
		column->spec.currency = is_named || !n_possible++ ? code : str_c(nullptr);
		if (is_named)
			return;
	}
}

bool is_called_percent(const struct column *column)
{
	return strchr(column->label, '%') || column_is_called(column, "percent percentage pct");
}

static bool is_two_or_more(struct str text)
{
	return strtol(text.p, nullptr, 10) >= 2;
}

/* As a number, the PIN 0482 of a later file would lose its first zero, and 9.30 its last. */
static bool may_be_code(const struct column *column)
{
	bool ends_in_zero = false;

	if (has_integers(column))
		return !all_consist_of(column, "0123456789", SMALL_DIGITS_MAX);
	for (const struct str *cell = column->cell; cell < column->cell + column->n_cell; cell++) {
		if (cell->n < strlen("9.30") || !strchr(".,", cell->p[cell->n - strlen(".30")]))
			return false;
		ends_in_zero |= str_ends(*cell, STR_OF("0"));
	}
	return ends_in_zero;
}

/* A filter by sign needs the format of a number. */
struct value_spec column_spec(const struct column *c)
{
	if (!(c->traits & MAY_BE_CODE) || c->traits & MONEY ||
	    (c->traits & FILTERS && c->division == BY_SIGN))
		return c->spec;
	return (struct value_spec){.type = VARIABLE_STRING};
}

static void propose_numeric(struct arena *a, struct column *column)
{
	memcpy(column->format, convention_number_formats, sizeof(convention_number_formats));
	const int n_number = count_either(column, (struct value_spec){.type = VARIABLE_NUMBER});
	const bool may_be_percent = n_number < column->n_cell || is_called_percent(column);
	const int n_percent =
		may_be_percent ? count_either(column, (struct value_spec){.type = VARIABLE_PERCENT})
			       : 0;

	if (n_percent > n_number || (n_percent == column->n_cell && is_called_percent(column))) {
		column->spec.type = VARIABLE_PERCENT;
		return;
	}
	/* Next to 15, the otherwise ambiguous 0.5 is half a percent. */
	const struct value_spec percent = {VARIABLE_PERCENT, .format = STR("percent")};

	if (is_called_percent(column) && column_has_any(column, is_two_or_more) &&
	    count_valid(column, percent, percent.format)) {
		column->spec = percent;
		return;
	}
	find_currency(a, column, n_number);
	if (column->traits & MONEY || !n_number)
		return;
	column->traits |= NUMERIC;
	/* Long integers are usually identifiers, which must not get thousands separators. */
	if (n_number == column->n_cell &&
	    (!has_integers(column) || all_consist_of(column, "0123456789", UNGROUPED_DIGITS_MAX)))
		column->spec.type = VARIABLE_NUMBER;
	if (!column_is_called(column, count_words) && !is_called_percent(column) &&
	    may_be_code(column))
		column->traits |= MAY_BE_CODE;
}

/* ---- dates ---- */

/* 46450 is a date only if the user says so. */
static bool may_be_serial(struct str text)
{
	return strspn(text.p, "0123456789") == strlen("46450");
}

static bool is_plain_number(const struct column *column)
{
	if (column_holds(column, may_be_serial))
		return true;
	return all_consist_of(column, "0123456789.", SIZE_MAX) &&
	       str_count(column->cell[0], '.') < 2 &&
	       (!column_is_called(column, time_words) || column_is_called(column, amount_words));
}

static bool has_colon(struct str text)
{
	return str_has(text, ":");
}

static bool propose_date(struct arena *a, struct column *column)
{
	const bool may_have_clock = column_has_any(column, has_colon);
	struct column trial = *column;
	int n_best = count_either(column, any_date);

	for (int i = 0; n_best < column->n_cell && convention_date_formats(a, i, trial.format);
	     i++) {
		if (has_colon(trial.format[0]) && !may_have_clock)
			continue;
		const int n = count_either(&trial, any_date);

		if (n > n_best) {
			n_best = n;
			*column = trial;
		}
	}
	if (!n_best)
		return false;
	column->spec.type = VARIABLE_DATE;
	if (convention_of(column->format[0]) == DAY_FIRST)
		column->traits |= EITHER_ORDER;
	if (!column->format[1].p)
		column->spec.format = column->format[0];
	return true;
}

/* ---- any column ---- */

static bool has_leading_zero(struct str text)
{
	return text.p[0] == '0' && text_is_digit(text.p[1]);
}

static bool is_code(const struct column *column)
{
	return column->traits & ID || column_has_any(column, has_leading_zero) ||
	       (column_is_called(column, code_words) && !column_is_called(column, amount_words));
}

/* Every date and number has a digit, except for the dash that accountants write for zero. */
static bool has_figure(struct str text)
{
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		if (text_is_digit(c) || c == '-')
			return true;
	return false;
}

/* This spares a column of words the trials with each format and currency. */
static bool most_have_figures(const struct column *column)
{
	int n = 0;

	for (int i = 0; i < column->n_cell; i++)
		n += has_figure(column->cell[i]);
	return 2 * n > column->n_cell;
}

static void propose_type(struct arena *a, struct column *column)
{
	const bool has_figures = most_have_figures(column);

	if (!column->n_cell || (has_figures && !is_plain_number(column) && propose_date(a, column)))
		return;
	if (most_are(column, VARIABLE_EMAIL))
		column->spec.type = VARIABLE_EMAIL;
	else if (most_are(column, VARIABLE_URL))
		column->spec.type = VARIABLE_URL;
	else if (names_a_person(a, column) && most_are(column, VARIABLE_NAME))
		column->spec.type = VARIABLE_NAME;
	else if (has_figures && !is_code(column))
		propose_numeric(a, column);
}

bool impose_type(struct arena *a, struct column *column, enum variable_type type)
{
	const struct value_spec number = {.type = VARIABLE_NUMBER};

	if (type == VARIABLE_DATE || type == VARIABLE_DATETIME)
		return propose_date(a, column) &&
		       (type == VARIABLE_DATE || count_either(column, any_time));
	column->spec.type = type;
	if (type < VARIABLE_NUMBER || type > VARIABLE_MONEY)
		return type == VARIABLE_STRING || most_are(column, type);
	memcpy(column->format, convention_number_formats, sizeof(convention_number_formats));
	const int n_number = count_either(column, number);

	if (type == VARIABLE_MONEY) {
		find_currency(a, column, n_number);
		column->traits |= n_number ? MONEY : 0;
		return column->traits & MONEY;
	}
	if (count_either(column, column->spec) >= MAX(n_number, 1))
		return true;
	/* These are percentages without their sign, and the preview shows how 0.5 is read. */
	column->spec.format =
		str_c(column_has_any(column, is_two_or_more) ? "percent" : "fraction");
	return type == VARIABLE_PERCENT && count_valid(column, column->spec, column->spec.format);
}

struct column without_type(struct column column)
{
	column.traits &= ~(MONEY | NUMERIC | NEEDS_CURRENCY | CURRENCY | EITHER_MARK |
			   EITHER_ORDER | HAS_CLOCK | SHOWS_CLOCK | ZONE | MAY_BE_CODE);
	column.spec = (struct value_spec){0};
	column.format[0] = column.format[1] = column.warnings = str_c(nullptr);
	column.best_fit = nullptr;
	column.reference = nullptr;
	return column;
}

struct column column_guessed(struct arena *a, const struct column *column)
{
	struct column copy = without_type(*column);

	if (copy.traits & RETYPED)
		impose_type(a, &copy, copy.chosen_type);
	else
		propose_type(a, &copy);
	return copy;
}

/* The first test spares most columns the trials with each format. */
bool column_holds_names(struct arena *a, const struct column *column)
{
	return (column->traits & RETYPED || names_a_person(a, column)) &&
	       column_guessed(a, column).spec.type == VARIABLE_NAME;
}

static bool is_decimal(struct str text)
{
	struct arena *scratch = arena_new();
	const bool result =
		str_has_any(text, ".,") &&
		value_read_number(scratch, nullptr, text, &(struct value_context){0}, nullptr).p;

	arena_free(scratch);
	return result;
}

static bool is_date(struct arena *a, struct str text)
{
	return propose_date(a, &(struct column){.cell = &text, .n_cell = 1});
}

/* Integers prove nothing, because a report may have a column for each year. */
bool column_heading_is_value(struct arena *a, const struct column *column)
{
	struct value_spec date = any_date;

	if (!column->heading.n)
		return false;
	if (holds_addresses(column->heading))
		return true;
	if (!has_digit(column->heading) || str_only(column->heading, "0123456789"))
		return false;
	const struct column guess =
		is_date(a, column->heading) ? column_guessed(a, column) : (struct column){0};

	for (int k = 0; k < 2 && guess.spec.type == VARIABLE_DATE; k++) {
		date.format = guess.format[k];
		if (cell_is_valid(date, column->heading, false))
			return true;
	}
	return is_decimal(column->heading) && column_has_any(column, is_decimal);
}

struct str column_obstacle(struct arena *a, const struct column *column)
{
	struct column trial = without_type(*column);
	struct best_fit fit = {0};

	trial.best_fit = &fit;
	if (column->spec.type == VARIABLE_STRING && !(column->traits & RETYPED))
		propose_type(a, &trial);
	return 2 * fit.n_valid > column->n_cell ? fit.misfit : str_c(nullptr);
}

/* Nobody was asked about a column that the model does not see, or that is not taken for numbers. */
bool guess_may_be_amount(const struct column *column)
{
	const bool is_called_amount =
		column_is_called(column, amount_words) || column_is_called(column, "cents");

	if (column->traits & (MONEY | RETYPED) || column_is_called(column, count_words))
		return column->traits & MONEY;
	if (column->traits & NUMERIC)
		return !(column->traits & VISIBLE) && (is_called_amount || !has_integers(column));
	return column->spec.type == VARIABLE_STRING && is_called_amount &&
	       column_has_any(column, has_digit);
}

bool column_may_be_amount(const struct column *column)
{
	return column->traits & VISIBLE ? guess_may_be_amount(column)
					: column->traits & UNSEEN_AMOUNT;
}
