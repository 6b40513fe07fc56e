/*
 * mailing/init/propose.c - finds the type of each chosen column, and asks what its cells leave
 * open.
 *
 * A type is tested with the parser that jobs will go through. A column may have a few
 * malformed cells, whose rows are then rejected. What fits no type stays a string, which the model
 * sees as it is. The lists of words only save questions: they never decide who sees a column.
 * No check can notice a misread cell, so an answer beats a guess, or a warning says why not.
 */
#include "mailing/init/init.h"

#include "base/locale/locale.h"
#include "base/os/clock.h"
#include "base/text/text.h"
#include "base/time/zone.h"
#include "core/check/link.h"
#include "core/check/long_number.h"
#include "core/job/job.h"

#include <stdlib.h>
#include <sys/param.h>

enum { TOLERANCE = 10, UNGROUPED_DIGITS_MAX = 4, SMALL_DIGITS_MAX = 2, YEARS_AHEAD_MAX = 10 };

static const char amount_words[] = "amount total subtotal balance price cost fee";
const char count_words[] = "quantity qty count days hours weight rate";
static const char code_words[] = "id no nr num number code sku version zip phone";
/* Digits are a Unix time, and not an identifier, only under such a name. */
static const char time_words[] = "at date time timestamp due created updated start end expires";
static const char *const name_words[] = {
	"name",	   "customer", "client",   "recipient", "contact",   "company",
	"account", "billing",  "shipping", "display",	"member",    "patient",
	"guest",   "first",    "last",	   "full",	"firstname", "lastname",
	"surname", "vorname",  "nachname", "kunde",	"nombre",    "apellido",
	"cliente", "nom",      "prénom",   "氏名",	NULL};
/* These are recognized in a column's name, or by their signs in its cells. */
static const char currencies[] = "USD EUR GBP JPY CNY CHF CAD AUD INR BRL PLN KRW SEK NOK DKK";

static const struct str number_formats[2] = {STR("1,234.56"), STR("1.234,56")};
/* Each has the day first, and then the month first if that is in use too. */
static const char *const date_patterns[][2] = {{"d/M/yyyy", "M/d/yyyy"},
					       {"d/M/yy", "M/d/yy"},
					       {"d-M-yyyy", "M-d-yyyy"},
					       {"d.M.yyyy"},
					       {"d.M.yy"},
					       {"d MMM yyyy"},
					       {"d-MMM-yyyy"},
					       {"d-MMM-yy"},
					       {"d MMMM yyyy"},
					       {"MMM d, yyyy"},
					       {"MMMM d, yyyy"},
					       {"yyyy年M月d日"},
					       {"yyyy-M-d"},
					       {NULL}};
static const char *const clock_patterns[] = {"",	 " H:mm",      " H:mm:ss",    " h:mm a",
					     ", h:mm a", " h:mm:ss a", ", h:mm:ss a", NULL};

/* ---- testing cells ---- */

/* Returns the value of a cell, as variable.exact if it has that. It is absent if invalid. */
static struct str value_of(struct arena *a, struct value_spec spec, struct str text,
			   bool is_json_number)
{
	/* This stands in for a currency that each row has. */
	const struct value_context context = {.currency = STR("USD"),
					      .is_json_number = is_json_number};
	struct variable v = {0};

	if (!value_read(a, &spec, text, &context, &v, NULL))
		return str_c(NULL);
	return v.exact.p ? v.exact : v.value;
}

static bool is_valid(struct value_spec spec, struct str text, bool is_json_number)
{
	struct arena *scratch = arena_new();
	const bool result = value_of(scratch, spec, text, is_json_number).p;

	arena_free(scratch);
	return result;
}

/* Unless @cell is absent, adds a warning that quotes it, and goes on with @effect and @end. */
static void warn(struct arena *a, struct column *c, struct str cell, const char *effect,
		 const char *end)
{
	if (cell.p)
		c->warnings =
			arena_printf(a, "%.*sWarning: %s has \"%s\", %s%s.\n", STR_ARG(c->warnings),
				     c->label, printable(a, cell), effect, end);
}

static bool is_nearly_all(const struct column *column, int n)
{
	return n > 0 && n >= column->n_cell - (column->n_cell + TOLERANCE / 2) / TOLERANCE;
}

bool column_holds(const struct column *column, bool (*is_match)(struct str))
{
	int n = column->n_cell;

	for (int i = 0; i < column->n_cell && is_nearly_all(column, n); i++)
		n -= !is_match(column->cell[i]);
	return is_nearly_all(column, n);
}

static struct str first_match(const struct column *column, bool (*is_match)(struct str))
{
	for (int i = 0; i < column->n_cell; i++)
		if (is_match(column->cell[i]))
			return column->cell[i];
	return str_c(NULL);
}

bool column_has_any(const struct column *column, bool (*is_match)(struct str))
{
	return first_match(column, is_match).p;
}

/* Returns how many cells are valid, or 0 unless most are. Updates the column's best fit. */
static int count_leniently(const struct column *column, struct value_spec spec)
{
	struct best_fit fit = {0};

	for (const struct str *cell = column->cell; cell < column->cell + column->n_cell; cell++)
		if (is_valid(spec, *cell, column->has_json_numbers))
			fit.n_valid++;
		else if (!fit.misfit.p)
			fit.misfit = *cell;
	if (fit.n_valid > column->best_fit->n_valid)
		*column->best_fit = fit;
	return 2 * fit.n_valid > column->n_cell ? fit.n_valid : 0;
}

/* Returns how many cells are valid in @format, or 0 unless nearly all are. */
static int count_valid(const struct column *column, struct value_spec spec, struct str format)
{
	int n = column->n_cell;

	spec.format = format;
	if (column->best_fit)
		return count_leniently(column, spec);
	for (int i = 0; i < column->n_cell && is_nearly_all(column, n); i++)
		n -= !is_valid(spec, column->cell[i], column->has_json_numbers);
	return is_nearly_all(column, n) ? n : 0;
}

/* Returns how many cells fit an option's answer or are typos in the other format. Returns 0 unless
 * nearly all do, if more contradict the answer than confirm it, or if it would shrink a 1,200. */
static int count_with_typos(const struct column *column, struct value_spec spec)
{
	const bool is_number = spec.type < VARIABLE_DATE;
	const struct str given = is_number ? column->decimal : column->date_order;
	int n = 0, lead = 0;

	if (!given.p || !column->format[1].p)
		return 0;
	const int answer = answer_is(given, "comma") || answer_is(given, "month");
	struct value_spec other = spec;

	spec.format = column->format[answer];
	other.format = column->format[!answer];
	for (int i = 0; i < column->n_cell; i++) {
		const bool fits = is_valid(spec, column->cell[i], column->has_json_numbers);
		const bool fits_other = is_valid(other, column->cell[i], column->has_json_numbers);

		if (is_number && fits && fits_other && str_has(column->cell[i], answer ? "," : "."))
			return 0;
		n += fits || fits_other;
		lead += fits - fits_other;
	}
	return lead >= 0 && is_nearly_all(column, n) ? n : 0;
}

/* Like count_valid(), in the better of the column's two formats. */
static int count_either(const struct column *column, struct value_spec spec)
{
	const int n_first = count_valid(column, spec, column->format[0]);
	const int n_second = column->format[1].p ? count_valid(column, spec, column->format[1]) : 0;
	const int n_with_typos = count_with_typos(column, spec);

	return MAX(n_with_typos, MAX(n_first, n_second));
}

/* One bad cell must not turn a column into a string, which would lift the rules from every row. */
static bool most_are(const struct column *column, enum variable_type type)
{
	int n = 0;

	for (int i = 0; i < column->n_cell; i++)
		n += is_valid((struct value_spec){.type = type}, column->cell[i], false);
	return 2 * n > column->n_cell;
}

struct str column_misfit(const struct column *column)
{
	const enum variable_type type = column->spec.type;

	if (type != VARIABLE_NAME && type != VARIABLE_EMAIL && type != VARIABLE_URL)
		return str_c(NULL);
	for (const struct str *cell = column->cell; cell < column->cell + column->n_cell; cell++)
		if (!is_valid(column->spec, *cell, false) ||
		    (type == VARIABLE_NAME &&
		     (long_number_in_name(*cell) || link_occurs_in(*cell))))
			return *cell;
	return str_c(NULL);
}

static bool all_consist_of(const struct column *column, const char *bytes, size_t n_max)
{
	for (int i = 0; i < column->n_cell; i++)
		if (column->cell[i].n > n_max || !str_only(column->cell[i], bytes))
			return false;
	return true;
}

static bool has_integers(const struct column *column)
{
	return all_consist_of(column, "+-0123456789 ", SIZE_MAX);
}

static bool has_leading_zero(struct str text)
{
	return text.p[0] == '0' && text_is_digit(text.p[1]);
}

/* The members of a list count only if the row itself has no such column. */
int find_candidates(struct init *init, bool (*is_match)(struct str))
{
	int n = 0;

	columns_clear(init, CANDIDATE);
	for (int in_list = 0; in_list <= 1 && !n; in_list++) {
		for_columns(c, init, ANY) {
			if ((c->list != NULL) == in_list && column_holds(c, is_match)) {
				c->traits |= CANDIDATE;
				n++;
			}
		}
	}
	return n;
}

/* ---- addresses and names ---- */

bool holds_addresses(struct str text)
{
	const struct value_spec email = {.type = VARIABLE_EMAIL};

	for (struct str rest = text, address; value_next_address(&rest, &address);)
		if (!is_valid(email, address, false))
			return false;
	return str_has(text, "@");
}

static bool has_digit(struct str text)
{
	return str_has_any(text, "0123456789");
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

/* ---- two readings ---- */

/* Like value_of(), for a cell of a column that has its type and its currency. */
static struct str reading_of(struct arena *a, const struct column *c, struct str format,
			     struct str cell)
{
	struct value_spec spec = c->spec;

	spec.format = format;
	spec.currency = c->reference ? c->reference->cell[0] : spec.currency;
	return value_of(a, spec, cell, c->has_json_numbers);
}

static struct support support_of(const struct column *c, int k)
{
	struct arena *a = arena_new();
	struct support s = {0};

	for (int i = c->n_cell - 1; i >= 0; i--) {
		const struct str own = reading_of(a, c, c->format[k], c->cell[i]);
		const struct str other = reading_of(a, c, c->format[!k], c->cell[i]);
		const struct str plain = reading_of(a, c, str_c(NULL), c->cell[i]);

		if (c->traits & EITHER_MARK ? str_eq(own, other) : plain.p != NULL)
			continue;
		s.n_cell++;
		if (own.p && !other.p) {
			s.n_only++;
			s.only = c->cell[i];
		} else if (own.p && c->traits & MONEY &&
			   value_is_less(own, other) != str_starts(own, "-")) {
			s.n_shrunk++;
			s.shrunk = c->cell[i];
		}
		if (own.p && !plain.p)
			s.unclear = c->cell[i];
	}
	arena_free(a);
	return s;
}

/* Returns the one of its two formats that fits more of the column's cells, or -1. */
static int own_format(const struct column *c)
{
	const int lead = c->support[1].n_only - c->support[0].n_only;

	return lead && c->format[1].p ? lead > 0 : -1;
}

/* Returns the format that the columns with @trait agree on, or -1. */
static int common_format(const struct init *init, enum trait trait)
{
	bool is_seen[2] = {false, false};

	for_columns(c, init, trait)
		if (own_format(c) >= 0)
			is_seen[own_format(c)] = true;
	return is_seen[0] == is_seen[1] ? -1 : is_seen[1];
}

/* Whether format @k could turn a later 1,200 into 1.20: a currency of the column uses the other
 * decimal mark, and neither this amount nor another one shows that the file differs. */
static bool could_shrink_later(struct init *init, const struct column *c, int k)
{
	if (!(c->traits & MONEY) || c->support[k].n_cell || common_format(init, MONEY) == k)
		return false;
	for (int i = 0; i < (c->reference ? c->reference->n_cell : 1); i++) {
		const struct str code = value_spec_currency(&(struct value_spec){
			.currency = c->reference ? c->reference->cell[i] : c->spec.currency});

		if (code.p && locale_currency_has_comma(init->a, code) != k)
			return true;
	}
	return false;
}

/* Gives a column its own format, or else that of the others. Returns any cell to ask about. */
static struct str guess_format(struct init *init, struct column *c, enum trait trait)
{
	const int k = own_format(c) >= 0 ? own_format(c) : common_format(init, trait);

	if (k < 0)
		return c->support[0].unclear;
	const struct support *s = &c->support[k];

	/* Without a format, a later 1,200 is read as thousands, or else rejected as ambiguous. */
	if ((c->has_json_numbers && !s->n_cell) || could_shrink_later(init, c, k))
		return str_c(NULL);
	c->spec.format = c->format[k];
	return 2 * s->n_shrunk >= s->n_cell ? s->shrunk : str_c(NULL);
}

/* Whether the column has the other format than @answer, and not just a few typos. */
static bool defies(const struct init *init, const struct column *c, enum trait trait, int answer)
{
	const struct support *s = &c->support[!answer];
	bool is_for_another = false;

	for_columns(other, init, trait)
		is_for_another |= other != c && other->support[answer].n_only;
	return 2 * s->n_only > s->n_cell || (is_for_another && own_format(c) == !answer &&
					     TOLERANCE * s->n_only > s->n_cell && !s->n_shrunk);
}

/* Gives each column with @trait one of its two formats, by the user's answer if there is one. */
static void settle_formats(struct init *init, enum trait trait, struct question question,
			   const char *first, const char *second)
{
	bool is_open = column_with(init, trait) && is_answered(init, &question);
	struct arena *a = init->a;

	for_columns(c, init, trait)
		for (int k = 0; k < 2; k++)
			c->support[k] = support_of(c, k);
	for_columns(c, init, trait) {
		const struct str cell = c->format[1].p ? guess_format(init, c, trait) : str_c(NULL);

		if (!cell.p || is_open)
			continue;
		is_open = true;
		question.text = arena_printf(a, "%s has %s. %s, %s or %s?", c->label,
					     printable(a, cell), question.text, first, second)
					.p;
	}
	if (!is_open)
		return;
	const int answer = ask_either(init, &question, first, second);

	for_columns(c, init, trait) {
		const int k = defies(init, c, trait, answer) ? !answer : answer;
		const struct str meaning =
			arena_printf(a, trait == EITHER_MARK ? "a decimal %s" : "the %s first",
				     k ? second : first);

		c->spec.format = c->format[k];
		warn(a, c, c->support[!answer].only,
		     k == answer ? "which must be corrected, because you chose "
				 : "so despite your answer, it is read with ",
		     meaning.p);
	}
}

/* Takes the only column that has such values, unless the option says otherwise. Returns the value
 * for all rows, or the absent string if the column with @trait has it. */
static struct str find_or_ask(struct init *init, struct question question, enum trait trait,
			      bool (*is_match)(struct str), const char *expected)
{
	const int n = find_candidates(init, is_match);

	if (n == 1 && !command_value(init->ctx->args, question.option)) {
		column_with(init, CANDIDATE)->traits |= trait;
		return str_c(NULL);
	}
	if (n > 1)
		question.text = arena_printf(init->a, "%s The file has %s.", question.text,
					     columns_named(init, CANDIDATE))
					.p;
	return ask_value_or_column(init, &question, trait, is_match, expected);
}

/* ---- numbers ---- */

static bool is_currency(struct str text)
{
	const char *key;

	return value_spec_validate(&(struct value_spec){.type = VARIABLE_MONEY, .currency = text},
				   &key, NULL);
}

/* Finds amounts by a code in their name or by their signs. "€" tells the currency, but "$" not. */
static void find_currency(struct arena *a, struct column *column, int n_number)
{
	int n_possible = 0;

	for (struct str rest = STR(currencies), code; str_part(&rest, " ", &code);) {
		const struct value_spec spec = {.type = VARIABLE_MONEY, .currency = code};
		const bool is_named = column_is_called(column, arena_str(a, text_lower(a, code)).p);

		if (count_either(column, spec) <= (is_named ? 0 : n_number))
			continue;
		column->traits |= MONEY;
		column->spec.currency = is_named || !n_possible++ ? code : str_c(NULL);
		if (is_named)
			return;
	}
}

static bool is_called_percent(const struct column *column)
{
	return strchr(column->label, '%') || column_is_called(column, "percent percentage pct");
}

static bool is_two_or_more(struct str text)
{
	return strtol(text.p, NULL, 10) >= 2;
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
	memcpy(column->format, number_formats, sizeof(number_formats));
	const int n_number = count_either(column, (struct value_spec){.type = VARIABLE_NUMBER});
	const int n_percent = count_either(column, (struct value_spec){.type = VARIABLE_PERCENT});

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

/* Returns a number in either format without its sign, or the absent string. */
static struct str magnitude_of(struct arena *a, struct str text)
{
	struct str number = {0};

	for (int k = 0; k < 2 && !number.p; k++)
		number = value_of(a,
				  (struct value_spec){VARIABLE_NUMBER, .format = number_formats[k]},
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
		n += number.p != NULL;
	}
	return 2 * n > c->n_cell;
}

/* A spreadsheet stores 15% as 0.15, but a fee may well be 0.15%. */
static void ask_fractions(struct init *init)
{
	columns_clear(init, CANDIDATE);
	for_columns(c, init, VISIBLE)
		c->traits |= may_be_fractions(init->a, c) ? CANDIDATE : 0;
	if (!column_with(init, CANDIDATE))
		return;
	const struct str text =
		arena_printf(init->a, "In which does 0.2 mean 20%% instead of 0.2%%: %s, or none?",
			     columns_named(init, CANDIDATE));

	ask_columns(init, &(struct question){"fractions", .text = text.p}, FRACTION, VISIBLE);
	for_columns(c, init, CANDIDATE) {
		c->traits &= ~NUMERIC;
		c->spec = (struct value_spec){
			VARIABLE_PERCENT,
			.format = str_c(c->traits & FRACTION ? "fraction" : "percent")};
	}
}

static void ask_currency(struct init *init)
{
	for_columns(c, init, MONEY) {
		c->spec.type = VARIABLE_MONEY;
		c->traits |= c->spec.currency.p ? 0 : NEEDS_CURRENCY;
	}
	const struct str text = arena_printf(init->a, "What is the currency of %s?",
					     columns_named(init, NEEDS_CURRENCY));
	const struct question question = {"currency", .text = text.p};

	for (const struct column *misfit = column_with(init, NEEDS_CURRENCY); misfit;) {
		const struct str code =
			find_or_ask(init, question, CURRENCY, is_currency, "a code such as USD");

		misfit = NULL;
		for_columns(c, init, NEEDS_CURRENCY) {
			c->spec.currency = code;
			c->reference = column_with(init, CURRENCY);
			misfit = code.p && !count_either(c, c->spec) ? c : misfit;
		}
		if (misfit)
			ask_reject(init, &question, "%s has the sign of another currency, as in %s",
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
static void use_minor_units(struct init *init, struct column *c, bool is_alone)
{
	const bool is_named = column_is_called(c, "cents"), is_sure = is_named || is_alone;
	struct column minor = *c;

	minor.spec.is_minor_units = true;
	for (const struct str *cell = c->cell; cell < c->cell + c->n_cell; cell++) {
		if (!is_formatted(*cell) || !reading_of(init->a, c, c->spec.format, *cell).p ||
		    (is_sure && reading_of(init->a, &minor, c->spec.format, *cell).p))
			continue;
		if (is_named ? !column_holds(c, has_fraction_or_sign)
			     : is_alone && !column_has_any(c, has_fraction_or_sign))
			context_fail(init->ctx, EXIT_USAGE,
				     "%s has \"%s\", which cannot be read as cents; "
				     "export 4900 for 49.00, or use --type %d=string",
				     c->label, printable(init->a, *cell), column_number(init, c));
		warn(init->a, c, *cell, "so it is read in whole units, not in cents", "");
		return;
	}
	*c = minor;
}

static bool has_minor_unit(struct arena *a, struct value_spec money)
{
	money.is_minor_units = true;
	return !str_is(value_of(a, money, STR_OF("1"), false), "1");
}

/* One amount with decimals or a sign shows that the file does not count in cents. */
static void ask_minor_units(struct init *init)
{
	struct question question = {.option = "minor-units"};
	bool has_major_units = false;
	int n_amount = 0;

	for_columns(c, init, MONEY) {
		n_amount++;
		has_major_units |= column_has_any(c, is_formatted);
		if (!question.text && !column_is_called(c, "cents") &&
		    has_minor_unit(init->a, c->spec))
			question.text = arena_printf(init->a,
						     "%s has %s. Are amounts in cents, "
						     "so that 4900 means 49.00, yes or no?",
						     c->label,
						     printable(init->a, first_match(c, has_digit)))
						.p;
	}
	const bool is_yes = question.text && (!has_major_units || is_answered(init, &question)) &&
			    ask_either(init, &question, "no", "yes");

	for_columns(c, init, MONEY)
		if (column_is_called(c, "cents") || (is_yes && has_minor_unit(init->a, c->spec)))
			use_minor_units(init, c, n_amount == 1);
}

/* ---- dates and times ---- */

/* These accept any date or time, any time, and only a time that has an offset. */
static const struct value_spec any_date = {VARIABLE_DATE, .zone = STR("UTC"),
					   .input_zone = STR("UTC")};
static const struct value_spec any_time = {VARIABLE_DATETIME, .zone = STR("UTC"),
					   .input_zone = STR("UTC")};
static const struct value_spec instant = {VARIABLE_DATETIME, .zone = STR("UTC")};

static bool is_zone(struct str text)
{
	return zone_find(text);
}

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

static bool propose_date(struct arena *a, struct column *column)
{
	struct column trial = *column;
	int n_best = count_either(column, any_date);

	for (int i = 0; date_patterns[i][0] && n_best < column->n_cell; i++) {
		for (const char *const *clock = clock_patterns; *clock; clock++) {
			for (int k = 0; k < 2; k++)
				trial.format[k] =
					date_patterns[i][k]
						? arena_printf(a, "%s%s", date_patterns[i][k],
							       *clock)
						: str_c(NULL);
			const int n = count_either(&trial, any_date);

			if (n > n_best) {
				n_best = n;
				*column = trial;
			}
		}
	}
	if (!n_best)
		return false;
	column->spec.type = VARIABLE_DATE;
	if (column->format[1].p || str_starts(column->format[0], "d.M"))
		column->traits |= EITHER_ORDER;
	if (!column->format[1].p)
		column->spec.format = column->format[0];
	return true;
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
		const struct str time = value_of(a, spec, column->cell[i], false);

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

static void ask_zones(struct init *init)
{
	struct question input = {"input-zone",
				 .text = "In which time zone are the file's times, such as "
					 "UTC, or local for each reader's own?"};
	struct question shown = {
		"zone", .text = "In which time zone are the readers, such as America/New_York?"};
	const bool has_option = command_value(init->ctx->args, shown.option);
	struct str input_zone = STR("local");
	bool has_local_times = false;

	for_columns(c, init, HAS_CLOCK) {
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
	if (!column_with(init, HAS_CLOCK) && !has_option)
		return;
	if (has_local_times && !command_value(init->ctx->args, input.option)) {
		shown.text = "In which time zone are the file's times?";
		init->has_zone_of_file = true;
	}
	const struct str zone =
		find_or_ask(init, shown, ZONE, is_zone, "a name such as America/New_York or UTC");

	if (zone.p && (has_option || !init->has_zone_of_file))
		project_set_zone(init, zone.p);
	if (!column_with(init, HAS_CLOCK)) /* then the profile reads no column of zones */
		columns_clear(init, ZONE);
	if (has_local_times && (!zone.p || command_value(init->ctx->args, input.option)))
		while (!is_input_zone(input_zone = ask(init, &input)))
			ask_reject(init, &input, "expected local, or a name such as UTC");
	for_columns(c, init, HAS_CLOCK) {
		c->spec.zone = zone;
		c->reference = column_with(init, ZONE);
		if (!c->spec.input_zone.p && !count_valid(c, instant, c->spec.format))
			c->spec.input_zone = input_zone;
	}
}

/* Says if a `date` loses times that the user may want, or if its century may be wrong. */
static void warn_of_dates(struct init *init, struct column *c, bool wants_times)
{
	struct arena *a = init->a;
	const long this_year = strtol(job_day(a, clock_unix_ms(), "UTC").p, NULL, 10);
	const struct str advice = arena_printf(a,
					       ".\nTo keep the cells as written, make it a "
					       "string (--type %d=string)",
					       column_number(init, c));
	struct str timeless = {0}, distant = {0};

	for (int i = c->n_cell - 1; i >= 0; i--) {
		const struct str day = reading_of(a, c, c->spec.format, c->cell[i]);

		if (day.p && !str_has(c->cell[i], ":"))
			timeless = c->cell[i];
		if (day.p && c->spec.format.p &&
		    strtol(day.p, NULL, 10) > this_year + YEARS_AHEAD_MAX &&
		    str_find(c->cell[i], str_cut(day, strlen("2055")), 0) < 0)
			distant = c->cell[i];
	}
	if (wants_times && has_any_time(a, c))
		warn(a, c, timeless, "which has no time, so the other times are dropped", advice.p);
	warn(a, c, distant, "which is read as a future date, so its job goes to review",
	     ".\nIf such years are in the past, add `century: 1930` to the variable");
}

static void ask_times(struct init *init)
{
	columns_clear(init, CANDIDATE);
	for_columns(c, init, VISIBLE)
		if (c->spec.type == VARIABLE_DATE && has_time_of_day(init->a, c))
			c->traits |= HAS_CLOCK | (c->traits & RETYPED ? 0 : CANDIDATE);
	const struct str text = arena_printf(init->a, "Which need their time of day: %s, or none?",
					     columns_named(init, CANDIDATE));
	const struct question question = {"times", text.p, columns_numbered(init, CANDIDATE),
					  .is_assumed = true};
	const struct str given = str_c(command_value(init->ctx->args, question.option));

	if (column_with(init, CANDIDATE))
		ask_columns(init, &question, SHOWS_CLOCK, VISIBLE);
	for_columns(c, init, VISIBLE)
		if (c->spec.type == VARIABLE_DATE)
			warn_of_dates(init, c,
				      !(c->traits & (HAS_CLOCK | RETYPED)) &&
					      !str_is(given, "none"));
	for_columns(c, init, RETYPED) {
		c->traits &= ~SHOWS_CLOCK;
		if (c->chosen_type == VARIABLE_DATETIME)
			c->traits |= HAS_CLOCK | SHOWS_CLOCK;
	}
	ask_zones(init);
}

/* ---- the proposal ---- */

static bool is_code(const struct column *column)
{
	return column->traits & ID || column_has_any(column, has_leading_zero) ||
	       (column_is_called(column, code_words) && !column_is_called(column, amount_words));
}

static void propose_type(struct arena *a, struct column *column)
{
	if (!column->n_cell || (!is_plain_number(column) && propose_date(a, column)))
		return;
	if (most_are(column, VARIABLE_EMAIL))
		column->spec.type = VARIABLE_EMAIL;
	else if (most_are(column, VARIABLE_URL))
		column->spec.type = VARIABLE_URL;
	else if (names_a_person(a, column) && most_are(column, VARIABLE_NAME))
		column->spec.type = VARIABLE_NAME;
	else if (!is_code(column))
		propose_numeric(a, column);
}

/* Returns false if the cells do not have that type. */
static bool impose_type(struct arena *a, struct column *column, enum variable_type type)
{
	const struct value_spec number = {.type = VARIABLE_NUMBER};

	if (type == VARIABLE_DATE || type == VARIABLE_DATETIME)
		return propose_date(a, column) &&
		       (type == VARIABLE_DATE || count_either(column, any_time));
	column->spec.type = type;
	if (type < VARIABLE_NUMBER || type > VARIABLE_MONEY)
		return type == VARIABLE_STRING || most_are(column, type);
	memcpy(column->format, number_formats, sizeof(number_formats));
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

static struct column without_type(struct column column)
{
	column.traits &= ~(MONEY | NUMERIC | NEEDS_CURRENCY | CURRENCY | EITHER_MARK |
			   EITHER_ORDER | HAS_CLOCK | SHOWS_CLOCK | ZONE | MAY_BE_CODE);
	column.spec = (struct value_spec){0};
	column.format[0] = column.format[1] = column.warnings = str_c(NULL);
	column.best_fit = NULL;
	column.reference = NULL;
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

static bool is_decimal(struct str text)
{
	struct arena *scratch = arena_new();
	const bool result =
		str_has_any(text, ".,") &&
		value_read_number(scratch, NULL, text, &(struct value_context){0}, NULL).p;

	arena_free(scratch);
	return result;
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
	const struct column guess = column_guessed(a, column);

	for (int k = 0; k < 2 && guess.spec.type == VARIABLE_DATE; k++) {
		date.format = guess.format[k];
		if (is_valid(date, column->heading, false))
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
	return 2 * fit.n_valid > column->n_cell ? fit.misfit : str_c(NULL);
}

/* Nobody was asked about a column that the model does not see, or that is not taken for numbers. */
bool column_may_be_amount(struct arena *a, const struct column *column)
{
	const struct column guess = column->traits & VISIBLE ? *column : column_guessed(a, column);
	const bool is_called_amount =
		column_is_called(column, amount_words) || column_is_called(column, "cents");

	if (guess.traits & (MONEY | RETYPED) || column_is_called(column, count_words))
		return guess.traits & MONEY;
	if (guess.traits & NUMERIC)
		return !(column->traits & VISIBLE) && (is_called_amount || !has_integers(column));
	return guess.spec.type == VARIABLE_STRING && is_called_amount &&
	       column_has_any(column, has_digit);
}

bool accept_type(struct init *init, const struct question *question, struct str answer)
{
	size_t at = answer.n;

	while (at && !strchr(" =", answer.p[at - 1]))
		at--;
	const int type = str_among(str_sub(answer, at, answer.n), variable_type_names);

	if (!at || type < 0) {
		ask_reject(init, question,
			   "expected columns and then a type: string, name, number, percent, "
			   "money, date, datetime, email, url or boolean");
		return false;
	}
	if (columns_accept(init, question, text_trim(str_sub(answer, 0, at - 1)), CANDIDATE,
			   VISIBLE) < 0)
		return false;
	for_columns(c, init, CANDIDATE) {
		struct column copy = without_type(*c);

		if (c->traits & RETYPED && command_value(init->ctx->args, question->option))
			ask_reject(init, question, "given twice for %s; give one type", c->label);
		if (!impose_type(init->a, &copy, (enum variable_type)type)) {
			ask_reject(init, question, "the values of %s do not have the type %s",
				   c->label, variable_type_names[type]);
			return false;
		}
	}
	for_columns(c, init, CANDIDATE) {
		c->traits |= RETYPED;
		c->chosen_type = (enum variable_type)type;
	}
	return true;
}

/* The user may name a column that has too many bad cells to be taken for numbers. */
static bool accept_amounts(struct init *init, const struct question *question)
{
	for_columns(c, init, CANDIDATE) {
		if (c->traits & (NUMERIC | MONEY | RETYPED) || !c->n_cell)
			continue;
		struct column copy = without_type(*c);

		copy.best_fit = arena_alloc(init->a, sizeof(*copy.best_fit));
		copy.best_fit->misfit = c->cell[0];
		if (!impose_type(init->a, &copy, VARIABLE_MONEY)) {
			ask_reject(init, question, "%s has \"%s\", which is not an amount",
				   c->label, copy.best_fit->misfit.p);
			return false;
		}
		*c = copy;
	}
	return true;
}

/* A currency column does not make a number an amount: it may as well be 30 days. */
static void ask_which_are_money(struct init *init)
{
	bool is_open = command_value(init->ctx->args, "money");

	columns_clear(init, CANDIDATE);
	for_columns(c, init, NUMERIC) {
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
		const struct str text = arena_printf(init->a, "Which are amounts of money: %s?",
						     columns_named(init, NUMERIC));
		const struct question question = {"money", .text = text.p};

		do
			ask_columns(init, &question, CANDIDATE, VISIBLE);
		while (!accept_amounts(init, &question));
	}
	for_columns(c, init, CANDIDATE)
		c->traits |= c->traits & NUMERIC ? MONEY : 0;
}

void propose_types(struct init *init)
{
	for_columns(c, init, ANY)
		*c = c->traits & VISIBLE ? column_guessed(init->a, c) : without_type(*c);
	/* In the data of documents, a mere "Name" is usually that of a product or a place. */
	for_columns(c, init, init->is_email ? 0 : VISIBLE)
		if (c->spec.type == VARIABLE_NAME && !(c->traits & RETYPED) &&
		    str_is(text_snake_case(init->a, c->path), "name"))
			c->spec.type = VARIABLE_STRING;
	ask_fractions(init);
	ask_which_are_money(init);
	ask_currency(init);
	for_columns(c, init, VISIBLE)
		if (c->spec.type >= VARIABLE_NUMBER && c->spec.type <= VARIABLE_MONEY &&
		    !c->spec.format.p)
			c->traits |= EITHER_MARK;
	settle_formats(init, EITHER_MARK,
		       (struct question){"decimal", .text = "What is the decimal mark"}, "point",
		       "comma");
	ask_minor_units(init);
	settle_formats(init, EITHER_ORDER,
		       (struct question){"date-order", .text = "What comes first"}, "day", "month");
	ask_times(init);
}
