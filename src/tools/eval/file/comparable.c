/*
 * tools/eval/file/comparable.c - reads labels and the values of outputs into the same form.
 */
#include "comparable.h"

#include "base/text/text.h"
#include "core/check/value.h"

#include <stdio.h>
#include <strings.h>

enum { FIGURE_BYTES_MAX = 100 }; /* a longer text is no number or date */

static struct str fold(struct arena *a, struct str text)
{
	return text_fold(a, text_normalize(a, text));
}

static bool may_be_figure(struct str text)
{
	if (text.n > FIGURE_BYTES_MAX)
		return false;
	for (size_t at = 0; at < text.n;)
		if (text_is_digit(text_next(text, &at)))
			return true;
	return false;
}

/* Writes 1/15/27 as 1/15/2027 into @out. Any other text is returned as it is. */
static struct str with_century(struct str text, char out[static sizeof("15/01/2027")])
{
	const size_t n = text.n - strlen("27");

	if (text.n < strlen("1/1/27") || text.n > strlen("15/01/27") ||
	    !str_only(text, "0123456789/.-") || !strchr("/.-", text.p[n - 1]) ||
	    str_count(text, text.p[n - 1]) != 2 || !str_has_any(str_sub(text, 0, 3), "/.-"))
		return text;
	snprintf(out, sizeof("15/01/2027"), "%.*s20%.2s", (int)n, text.p, text.p + n);
	return str_c(out);
}

void notation_learn(struct notation *notation, struct str cell)
{
	char longer[sizeof("15/01/2027")];

	if (!may_be_figure(cell))
		return;

	const char mark = value_decimal_mark(cell);
	const struct date_readings date =
		value_date_readings(with_century(text_trim(cell), longer));

	notation->has_point |= mark == '.';
	notation->has_comma |= mark == ',';
	notation->has_day_first |= date.is_day_first;
	notation->has_month_first |= date.is_month_first;
}

/* A lone separator before three digits is read as the other cells of its column suggest. */
static void read_number(struct arena *a, const struct notation *notation, struct comparable *c)
{
	const struct value_context context = {.is_json_number = c->kind != JSON_STRING};
	const bool has_comma = notation->has_comma && !notation->has_point;
	const struct value_spec stated = {.type = VARIABLE_MONEY,
					  .currency_from = STR("its sign"),
					  .format = str_c(has_comma ? "1.234,56" : "1,234.56")};
	struct str text = text_trim(c->text);
	struct err err = {0};

	if (str_ends(text, STR_OF("%"))) {
		c->unit = STR_OF("%");
		text.n--;
	} else {
		c->unit = value_currency_of(a, text);
	}
	c->number = value_read_number(a, nullptr, text, &context, &err);
	if (c->number.p || !str_is(str_c(err.code), "ambiguous_number"))
		return;
	c->number = value_read_number(a, &stated, text, &context, &err);
	c->is_ambiguous = notation->has_point == notation->has_comma;
}

static enum day_order order_of(const struct notation *notation, struct date_readings own)
{
	if (!own.is_ambiguous)
		return own.is_month_first ? ORDER_MONTH_FIRST : ORDER_DAY_FIRST;
	if (notation->has_day_first == notation->has_month_first)
		return ORDER_UNKNOWN;
	return notation->has_day_first ? ORDER_DAY_FIRST : ORDER_MONTH_FIRST;
}

/* The day is the one that is written, unless only the time's zone decides it. */
static void read_date(struct arena *a, const struct notation *notation, struct comparable *c)
{
	static const struct value_spec date = {.type = VARIABLE_DATE};
	static const struct value_spec time = {
		.type = VARIABLE_DATETIME, .zone = STR("UTC"), .input_zone = STR("UTC")};
	char longer[sizeof("15/01/2027")];
	const struct str text = with_century(text_trim(c->text), longer);
	const struct value_context context = {
		.date_order = order_of(notation, value_date_readings(text))};
	struct variable read = {0};
	struct err err;

	if (value_read(a, &time, text, &context, &read, &err))
		c->instant = read.exact;
	c->day = value_read(a, &date, text, &context, &read, &err)
			 ? read.exact
			 : str_sub(c->instant, 0, strlen("2027-01-15"));
	c->lacks_century = c->day.p && str_find(c->text, str_sub(c->day, 0, strlen("2027")), 0) < 0;
	c->is_ambiguous = context.date_order == ORDER_UNKNOWN;
}

/* A choice is a name even if it looks like a number, so "1.1" is not "1.10". */
static struct comparable comparable_of(struct arena *a, const struct json_node *node,
				       const struct value_schema *described,
				       const struct notation *notation)
{
	struct comparable c = {.kind = node->kind, .key = node->key, .text = node->text};

	if (json_node_is_container(node)) {
		c.text = node->json;
		c.child = arena_array(a, struct comparable, node->n_child);
		JSON_FOR_CHILDREN(child, node)
			c.child[c.n_child++] = comparable_of(
				a, child, described ? described + (child - node) : nullptr,
				notation);
		return c;
	}
	c.folded = fold(a, c.text);
	if (!may_be_figure(c.text) ||
	    (c.kind == JSON_STRING && described && described->role == VALUE_CHOICE))
		return c;
	read_number(a, notation, &c);
	if (!c.number.p && c.kind == JSON_STRING)
		read_date(a, notation, &c);
	return c;
}

const struct comparable *comparable_of_label(struct arena *a, const struct json *cell,
					     const struct notation *notation)
{
	const bool is_string = json_kind(cell) == JSON_STRING;
	const struct str text = is_string ? text_trim(json_str(cell)) : json_text(a, cell);
	const bool may_be_json = !is_string || str_starts(text, "[") || str_starts(text, "{");
	struct json_node scalar = {.kind = JSON_STRING, .text = arena_str(a, text), .size = 1};
	struct json_tree tree;
	struct err err;

	if (text.n == 0)
		return nullptr;
	if (strcasecmp(scalar.text.p, "null") == 0)
		scalar.kind = JSON_NULL;
	if (!may_be_json || !json_tree_read(a, text, &tree, &err))
		tree.root = &scalar;

	struct comparable *label = arena_alloc(a, sizeof(*label));

	*label = comparable_of(a, tree.root, nullptr, notation);
	label->text = scalar.text;
	label->folded = fold(a, text); /* the output may be a string that looks like JSON */
	return label;
}

bool path_selects_list(struct json_path path)
{
	for (int i = 0; i < path.n; i++)
		if (!path.step[i].key.p && path.step[i].index == JSON_PATH_EACH)
			return true;
	return false;
}

struct comparable comparable_at(struct arena *a, const struct json_node *root,
				const struct value_schema *described, struct json_path path)
{
	const struct notation of_models = {.has_point = true};
	struct comparable list = {.kind = JSON_ARRAY};
	struct buf text = BUF(SIZE_MAX / 2);
	int n = 0;

	for (int i = 0; i < root->size; i++)
		n += json_path_selects(path, &root[i]);
	list.child = arena_array(a, struct comparable, n);
	buf_putc(&text, '[');
	for (int i = 0; list.n_child < n; i++) {
		if (!json_path_selects(path, &root[i]))
			continue;
		buf_puts(&text, list.n_child ? "," : "");
		buf_str(&text, root[i].json);
		list.child[list.n_child++] =
			comparable_of(a, &root[i], described ? &described[i] : nullptr, &of_models);
	}
	buf_putc(&text, ']');
	list.text = arena_take(a, &text);
	if (path_selects_list(path))
		return list;
	return n ? list.child[0] : (struct comparable){.kind = JSON_NULL};
}
