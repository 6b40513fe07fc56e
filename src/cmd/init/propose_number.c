/*
 * cmd/init/propose_number.c - proposes the types number, percent and money.
 */
#include "cmd/init/init.h"

#include "base/text.h"

#include <stdlib.h>
#include <sys/param.h>

#define POINT_FORMAT "1,234.56"
#define COMMA_FORMAT "1.234,56"

enum { UNGROUPED_DIGITS_MAX = 4 };

static const char id_words[] = "id no nr num number code ref reference sku version";
static const char count_words[] = "quantity qty count points units items orders seats days";
static const char money_words[] = "amount* total* subtotal price* balance cost fee charge payment "
				  "refund tax paid due owed cents minor";
/* The currencies that are recognized in a column's name, or by their sign in its cells. */
static const char common_currencies[] =
	"USD EUR GBP JPY CNY CHF CAD AUD INR BRL PLN KRW SEK NOK DKK";

static bool is_currency(struct str text)
{
	const char *key;

	return value_spec_validate(&(struct value_spec){.type = VARIABLE_MONEY, .currency = text},
				   &key, NULL);
}

static bool all_cells(const struct column *column, const char *bytes, size_t n_max)
{
	for (int i = 0; i < column->n_cell; i++)
		if (column->cell[i].text.n > n_max || !str_only(column->cell[i].text, bytes))
			return false;
	return true;
}

static bool has_leading_zero(const struct column *column)
{
	for (int i = 0; i < column->n_cell; i++) {
		const char *cell = column->cell[i].text.p;

		if (cell[0] == '0' && cell[1] >= '0' && cell[1] <= '9')
			return true;
	}
	return false;
}

/* How many cells are valid without a format, with a decimal point, and with a decimal comma. */
struct readings {
	int n_plain, n_point, n_comma;
};

static struct value_spec with_format(struct value_spec spec, const char *format)
{
	spec.format = str_c(format);
	return spec;
}

static struct readings count_readings(const struct column *column, struct value_spec spec)
{
	return (struct readings){column_count_valid(column, spec),
				 column_count_valid(column, with_format(spec, POINT_FORMAT)),
				 column_count_valid(column, with_format(spec, COMMA_FORMAT))};
}

static int best_of(struct readings readings)
{
	return MAX(readings.n_plain, MAX(readings.n_point, readings.n_comma));
}

/* Declares a column in which some cells, such as 1.249, have two readings. @witness is the column
 * that shows which is meant, and may be the column itself. */
static void settle_separators(struct arena *a, struct column *column, struct value_spec spec,
			      bool is_comma, const struct column *witness)
{
	const struct str like =
		witness == column ? STR_OF("this column's other values")
				  : arena_printf(a, "the column %s", yaml_scalar(a, witness->name));

	column->spec = with_format(spec, is_comma ? COMMA_FORMAT : POINT_FORMAT);
	column->todo =
		arena_printf(a, "Going by %s, %s. If that is wrong, use format: \"%s\".", like.p,
			     is_comma ? "a point separates thousands, and a comma decimals"
				      : "a comma separates thousands, and a point decimals",
			     is_comma ? POINT_FORMAT : COMMA_FORMAT)
			.p;
}

/* The column's own cells do not decide, so the other columns do, if they agree. */
static void borrow_separators(struct table *table, struct column *column, struct value_spec spec)
{
	const struct column *point = table->point_column, *comma = table->comma_column;

	column->has_two_readings = true;
	if (!point != !comma) {
		settle_separators(table->a, column, spec, comma != NULL, comma ? comma : point);
		return;
	}
	column->spec = (struct value_spec){.type = VARIABLE_STRING};
	column->todo = todo_with(table->a, "Is the decimal separator a point or a comma?", &spec,
				 "format: \"" POINT_FORMAT "\" or \"" COMMA_FORMAT "\"");
}

/* Returns false if the cells are not of this type. Otherwise, it sets the column's declaration,
 * its note, or both. */
static bool propose_separators(struct table *table, struct column *column, struct value_spec spec)
{
	const struct readings r = count_readings(column, spec);
	const bool is_comma = r.n_comma > r.n_point;
	const struct column **first = is_comma ? &table->comma_column : &table->point_column;

	if (!best_of(r))
		return false;
	if (r.n_point != r.n_comma && !*first)
		*first = column;
	if (r.n_plain == best_of(r))
		column->spec =
			is_comma && r.n_comma == r.n_plain ? with_format(spec, COMMA_FORMAT) : spec;
	else if (r.n_point != r.n_comma)
		settle_separators(table->a, column, spec, is_comma, column);
	else
		borrow_separators(table, column, spec);
	return true;
}

/* Returns the currency that the column's name states, as in "total_usd", or the only one that its
 * signs allow: "€" decides, and "$" does not. Sets *has_sign if it has a currency's sign. */
static struct str fixed_currency(struct arena *a, const struct column *column, bool *has_sign)
{
	struct str found = {0};
	int n_found = 0, n_refused = 0;

	for (struct str rest = STR(common_currencies), code; str_part(&rest, " ", &code);) {
		const struct value_spec spec = {.type = VARIABLE_MONEY, .currency = code};
		struct column trial = *column;

		if (column_is_called(column, arena_str(a, text_lower(a, code)).p))
			return code;
		trial.n_cell = 1;
		if (best_of(count_readings(&trial, spec))) {
			found = code;
			n_found++;
		} else {
			n_refused++;
		}
	}
	*has_sign = n_found && n_refused;
	return n_found == 1 ? found : str_c(NULL);
}

static bool propose_money(struct table *table, struct column *column)
{
	struct column *currency = table_find(table, column, is_currency);
	const bool is_integer = all_cells(column, "-0123456789", SIZE_MAX);
	bool has_sign = false;
	struct value_spec spec = {.type = VARIABLE_MONEY,
				  .currency = fixed_currency(table->a, column, &has_sign),
				  .is_minor_units = column_is_called(column, "cents minor")};
	const bool is_amount = column_is_called(column, money_words) &&
			       !column_is_called(column, count_words) &&
			       !column_is_called(column, "rate");
	/* In any language, decimals next to a currency are an amount. */
	const bool is_adjacent = !is_integer && currency && labs(currency - column) == 1;

	if (!spec.currency.p && !has_sign && !is_amount && !is_adjacent)
		return false;
	if (!spec.currency.p && currency)
		spec.currency_from = currency->name;
	if (!propose_separators(table, column, spec))
		return false;
	if (!spec.currency.p && !currency) {
		spec.format = column->spec.format;
		column->spec = (struct value_spec){.type = VARIABLE_STRING};
		column->todo = todo_with(table->a, "Which currency?", &spec,
					 "a code, such as currency: USD");
	} else if (is_integer && !spec.is_minor_units) {
		column->todo =
			"No amount has decimals. If 4900 means 49.00, add minor_units: true.";
	}
	if (currency && column->spec.currency_from.p)
		currency->use = IMPLIED;
	return true;
}

static bool propose_percent(struct table *table, struct column *column)
{
	const struct value_spec plain = {.type = VARIABLE_PERCENT};

	if (!str_has(column->cell[0].text, "%") && !str_has(column->name, "%") &&
	    !column_is_called(column, "percent* pct"))
		return false;
	if (column_count_valid(column, with_format(plain, "percent")) <=
	    best_of(count_readings(column, plain)))
		return propose_separators(table, column, plain);
	column->todo = todo_with(table->a, "Does 0.2 mean 20% or 0.2%?", &plain,
				 "format: fraction or percent");
	return true;
}

bool propose_numeric(struct table *table, struct column *column)
{
	if (column_is_called(column, id_words) || has_leading_zero(column))
		return false;
	if (propose_percent(table, column) || propose_money(table, column))
		return true;
	/* Long integers are usually identifiers, which must not get thousands separators. */
	if (all_cells(column, "0123456789 ", SIZE_MAX) &&
	    !all_cells(column, "0123456789", UNGROUPED_DIGITS_MAX) &&
	    !column_is_called(column, count_words))
		return false;
	return propose_separators(table, column, (struct value_spec){.type = VARIABLE_NUMBER});
}
