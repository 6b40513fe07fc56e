/*
 * cmd/init/propose_number.c - proposes the types number, percent and money.
 */
#include "cmd/init/init.h"

#include "base/text.h"

#include <stdlib.h>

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

/* Gives @spec a format if some cells need one and the others decide which. Returns false if the
 * cells are not of this type. Otherwise, it sets the column's declaration or its note. */
static bool propose_separators(struct arena *a, struct column *column, struct value_spec spec)
{
	struct value_spec point = spec, comma = spec;

	point.format = STR_OF("1,234.56");
	comma.format = STR_OF("1.234,56");
	const int n_plain = column_count_valid(column, spec);
	const int n_point = column_count_valid(column, point);
	const int n_comma = column_count_valid(column, comma);

	if (n_point == n_comma && n_point > n_plain)
		column->todo = todo_with(a, "Is the decimal separator a point or a comma?", &spec,
					 "format: \"1,234.56\" or \"1.234,56\"");
	else if (n_comma > n_point && n_comma >= n_plain)
		column->spec = comma;
	else if (n_point > n_plain)
		column->spec = point;
	else if (n_plain)
		column->spec = spec;
	return n_plain || n_point || n_comma;
}

/* Returns the currency that the column's name states, as in "total_usd", or the only one that its
 * signs allow: "€" decides, and "$" does not. */
static struct str fixed_currency(struct arena *a, const struct column *column)
{
	struct str found = {0};
	int n_found = 0;

	for (struct str rest = STR(common_currencies), code; str_part(&rest, " ", &code);) {
		struct column trial = *column;

		if (column_is_called(column, arena_str(a, text_lower(a, code)).p))
			return code;
		trial.n_cell = 1;
		if (propose_separators(
			    a, &trial,
			    (struct value_spec){.type = VARIABLE_MONEY, .currency = code})) {
			found = code;
			n_found++;
		}
	}
	return n_found == 1 ? found : str_c(NULL);
}

static bool propose_money(struct table *table, struct column *column)
{
	struct column *currency = table_find(table, column, is_currency);
	const bool is_integer = all_cells(column, "-0123456789", SIZE_MAX);
	struct value_spec spec = {.type = VARIABLE_MONEY,
				  .currency = fixed_currency(table->a, column),
				  .is_minor_units = column_is_called(column, "cents minor")};
	const bool is_amount = column_is_called(column, money_words) &&
			       !column_is_called(column, count_words) &&
			       !column_is_called(column, "rate");
	/* In any language, decimals next to a currency are an amount. */
	const bool is_adjacent = !is_integer && currency && labs(currency - column) == 1;

	if (!spec.currency.p && !is_amount && !is_adjacent)
		return false;
	if (!spec.currency.p && currency)
		spec.currency_from = currency->name;
	if (!propose_separators(table->a, column, spec))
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

static bool propose_percent(struct arena *a, struct column *column)
{
	const struct value_spec plain = {.type = VARIABLE_PERCENT};
	const struct value_spec stated = {.type = VARIABLE_PERCENT, .format = STR("percent")};
	const int n_valid = column_count_valid(column, stated);

	if (!n_valid || (!str_has(column->cell[0].text, "%") && !str_has(column->name, "%") &&
			 !column_is_called(column, "percent* pct")))
		return false;
	if (column_count_valid(column, plain) == n_valid)
		column->spec = plain;
	else
		column->todo = todo_with(a, "Does 0.2 mean 20% or 0.2%?", &plain,
					 "format: fraction or percent");
	return true;
}

bool propose_numeric(struct table *table, struct column *column)
{
	if (column_is_called(column, id_words) || has_leading_zero(column))
		return false;
	if (propose_percent(table->a, column) || propose_money(table, column))
		return true;
	/* Long integers are usually identifiers, which must not get thousands separators. */
	if (all_cells(column, "0123456789 ", SIZE_MAX) &&
	    !all_cells(column, "0123456789", UNGROUPED_DIGITS_MAX) &&
	    !column_is_called(column, count_words))
		return false;
	return propose_separators(table->a, column, (struct value_spec){.type = VARIABLE_NUMBER});
}
