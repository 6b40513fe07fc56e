/*
 * job/filter.c - applies a profile's filter to a row, to the rows of a group, or to an event.
 */
#include "job/filter.h"

#include "base/text/text.h"
#include "job/content.h"
#include "job/variables.h"
#include "mapper.h"

/* ---- one cell ---- */

struct cell {
	const struct json *value;
	struct operand operand;
};

/* @row is NULL for an event. */
static const struct json *value_at(struct mapper *m, const struct input_row *row, struct str column)
{
	if (!row)
		return m->find_in_event(m, &(struct binding){column, .from = column});
	return path_follow(m, (struct typed_json){row->object, NULL}, column, NULL).value;
}

static struct cell cell_at(struct mapper *m, const struct filter_condition *c,
			   const struct input_row *row)
{
	const struct json *value = value_at(m, row, c->column);
	const struct binding *b = c->reader ? c->reader : &(struct binding){.name = c->column};

	return (struct cell){
		value, {content_text(m->a, value), .is_empty = !mapper_content(m, b, value).p}};
}

/* Returns the currency of an amount in @row, or absent. It may stand only in a row above. */
static struct str currency_at(struct mapper *m, const struct value_spec *spec,
			      const struct input_row *row)
{
	const struct binding *b =
		spec && spec->currency_from.p
			? str_row(spec->currency_from, m->input->binding, m->input->n_binding)
			: NULL;
	struct str code = {0};

	while (b && !(code = mapper_content(m, b, value_at(m, row, b->from))).p && row != m->row)
		row--;
	return code;
}

static struct str number_in(struct mapper *m, const struct filter_condition *c,
			    const struct input_row *row, struct cell cell, struct err *why)
{
	const struct value_spec *spec =
		c->reader && c->reader->declaration ? &c->reader->declaration->value : NULL;
	const struct value_context context = {.currency = currency_at(m, spec, row),
					      .is_json_number =
						      json_kind(cell.value) == JSON_INT ||
						      json_kind(cell.value) == JSON_DOUBLE};

	return value_read_number(m->a, spec, cell.operand.text, &context, why);
}

static bool has_leading_zero(struct str text)
{
	return text.n > 1 && text.p[0] == '0' && text_is_digit(text.p[1]);
}

/* Exports spell one value in many ways, and `none_of` must not miss any. So "true" also lists "t"
 * and "yes", and "0" lists "0.00". But "007" is a code. */
static bool respell(struct mapper *m, const struct filter_condition *c, const struct input_row *row,
		    struct cell *cell, struct err *why)
{
	struct variable boolean = {0};
	bool lists_number = false;

	if (predicate_lists_booleans(&c->test)) {
		if (!value_read(m->a, &(struct value_spec){.type = VARIABLE_BOOLEAN},
				cell->operand.text, &(struct value_context){0}, &boolean, why))
			return false;
		cell->operand.text = boolean.value;
	}
	for (int i = 0; i < c->test.n_value; i++)
		lists_number |= value_is_exact(c->test.value[i]);
	if (!lists_number || has_leading_zero(cell->operand.text))
		return true;
	const struct str number = number_in(m, c, row, *cell, NULL);

	cell->operand.text = number.p ? number : cell->operand.text;
	return true;
}

/* Sets *why if the result is TRUTH_UNKNOWN. */
static enum truth test(struct mapper *m, const struct filter_condition *c,
		       const struct input_row *row, struct cell cell, struct err *why)
{
	if (c->test.empty)
		return predicate_test(m->a, &c->test, cell.operand);
	if (cell.operand.is_empty) {
		if (predicate_has_bounds(&c->test))
			return ERR_CODE(why, TRUTH_UNKNOWN, "nothing_to_compare",
					"has no value for the filter to compare; fill it in, or "
					"drop such rows with the condition `empty: false`");
	} else if (!cell.operand.text.p) {
		return ERR_SET(why, TRUTH_UNKNOWN,
			       "is a list or an object, which the filter cannot compare; name a "
			       "single value in input.filter");
	} else if (predicate_has_bounds(&c->test)) {
		cell.operand.number = number_in(m, c, row, cell, why);
	} else if (!predicate_lists(m->a, &c->test, cell.operand.text) &&
		   !respell(m, c, row, &cell, why)) {
		return TRUTH_UNKNOWN;
	}
	return predicate_test(m->a, &c->test, cell.operand);
}

/* ---- empty cells in a group ---- */

void filter_survey_add(struct filter_survey *survey, const struct input *input,
		       const struct json *object, bool is_first, uint32_t *first)
{
	const struct input_row row = {.object = object};
	struct mapper m = {arena_new(), input, &row, 1, .reason = DEAD_NONE};

	for (int i = 0; i < input->n_filter; i++) {
		const struct filter_condition *c = &input->filter[i];
		struct column_survey *column = &survey->column[i];
		const struct cell cell = cell_at(&m, c, &row);
		uint8_t sha[SHA_BYTES];
		uint32_t hash;

		if (cell.operand.is_empty)
			continue;
		sha256(cell.operand.text.p ? cell.operand.text : STR_OF(""), sha);
		memcpy(&hash, sha, sizeof(hash));
		hash |= 1; /* 0 stands for an empty cell */
		first[i] = is_first ? hash : first[i];
		column->varies |= hash != first[i];
		column->starts_empty |= !first[i];
		column->has_match =
			column->has_match || test(&m, c, &row, cell, NULL) == TRUTH_TRUE;
	}
	mapper_release(&m);
	arena_free(m.a);
}

/* Whether @row leaves a value of the whole job, such as the customer's name, to @other. */
static bool continues(struct mapper *m, const struct input_row *row, const struct input_row *other)
{
	for (int i = 0; i < m->input->n_binding; i++) {
		const struct binding *b = &m->input->binding[i];

		if (b->kind != BINDING_ITEM && !mapper_content(m, b, value_at(m, row, b->from)).p &&
		    mapper_content(m, b, value_at(m, other, b->from)).p)
			return true;
	}
	return false;
}

/* Tests a row of a group whose cell is empty, whereas that of @other is not. */
static enum truth test_empty(struct mapper *m, const struct filter_condition *c,
			     const struct column_survey *column, const struct input_row *row,
			     const struct input_row *other, struct err *why)
{
	const enum truth own = test(m, c, row, cell_at(m, c, row), why);

	if (c->reader && c->reader->kind == BINDING_ITEM)
		return own;
	const enum truth inherited = test(m, c, other, cell_at(m, c, other), why);

	if (own == inherited || c->reader || continues(m, row, other))
		return inherited;
	/* Any value in such a column drops a row: it is a payment date, or else an opt-out. */
	const bool is_mark = own == TRUTH_TRUE && !column->has_match;

	if (is_mark && column->varies)
		return own;
	if (!is_mark && !column->starts_empty)
		return inherited;
	return ERR_CODE(why, TRUTH_UNKNOWN, "unclear_scope",
			"is empty, and the filter cannot tell whether the value in row %lld "
			"applies; declare this column as a private variable if it does, or as a "
			"private member of the list if it does not",
			(long long)other->no);
}

/* ---- rows ---- */

static enum filter_verdict drop(struct arena *a, const struct filter_condition *c, struct err *why)
{
	err_set(why, ST_INVALID, "does not meet the filter's %s", predicate_text(a, &c->test).p);
	err_in(why, "%s", c->column.p);
	err_set_code(why, "filtered");
	return FILTER_DROP;
}

/* @other has, for each condition, the row whose value an empty cell may stand for, or NULL. */
static enum filter_verdict filter_row(struct mapper *m, const struct filter_survey *survey,
				      const struct input_row *row,
				      const struct input_row *const *other, struct err *why)
{
	enum filter_verdict verdict = FILTER_KEEP;

	for (int i = 0; i < m->input->n_filter; i++) {
		const struct filter_condition *c = &m->input->filter[i];
		struct err problem;
		enum truth truth;

		if (other && other[i] && other[i] != row) {
			truth = test_empty(m, c, &survey->column[i], row, other[i], &problem);
		} else {
			const struct cell cell = cell_at(m, c, row);

			/* No other event can show that the name of the column is right. */
			truth = row || cell.value
					? test(m, c, row, cell, &problem)
					: ERR_SET(&problem, TRUTH_UNKNOWN,
						  "the event has no such member for input.filter");
		}
		if (truth == TRUTH_FALSE)
			return drop(m->a, c, why);
		if (truth == TRUTH_TRUE || verdict == FILTER_INVALID)
			continue;
		verdict = FILTER_INVALID;
		err_copy(why, ST_INVALID, &problem);
		err_in(why, "%s", c->column.p);
	}
	return verdict;
}

/* Makes @row the `other` of each condition for which it has a value. */
static void note_values(struct mapper *m, const struct input_row *row,
			const struct input_row **other)
{
	for (int i = 0; m->n_row > 1 && i < m->input->n_filter; i++)
		if (!cell_at(m, &m->input->filter[i], row).operand.is_empty)
			other[i] = row;
}

enum filter_verdict filter_rows(struct arena *scratch, const struct input *input,
				const struct filter_survey *survey, struct input_row *row,
				int n_row, struct err *why)
{
	struct mapper m = {scratch, input, row, n_row, .reason = DEAD_NONE};
	const struct input_row *other[FILTER_CONDITIONS_MAX] = {NULL};
	enum filter_verdict verdict = FILTER_DROP;

	/* An empty cell looks to the nearest value above it, or else to the first one below. */
	for (int i = n_row - 1; i >= 0; i--)
		note_values(&m, &row[i], other);
	for (int i = 0; i < n_row && verdict != FILTER_INVALID; i++) {
		struct err problem;

		note_values(&m, &row[i], other);
		const enum filter_verdict own = filter_row(&m, survey, &row[i], other, &problem);

		row[i].is_dropped = own == FILTER_DROP;
		verdict = own == FILTER_DROP ? verdict : own;
		if (own == FILTER_INVALID || (own == FILTER_DROP && i == 0))
			err_copy(why, ST_INVALID, &problem);
		if (own == FILTER_INVALID && i > 0)
			err_at(why, "row %lld: ", (long long)row[i].no);
	}
	mapper_release(&m);
	return verdict;
}

bool filter_finds_column(const struct filter_condition *c, const struct json *object)
{
	struct mapper m = {.a = arena_new()};
	const bool is_found = value_at(&m, &(struct input_row){.object = object}, c->column);

	mapper_release(&m);
	arena_free(m.a);
	return is_found;
}

/* ---- events ---- */

bool mapper_filter(struct mapper *m)
{
	struct err why;
	const enum filter_verdict verdict = filter_row(m, NULL, NULL, NULL, &why);

	if (verdict == FILTER_DROP || (verdict == FILTER_INVALID && m->reason == DEAD_NONE))
		err_copy(m->err, ST_INVALID, &why);
	if (verdict == FILTER_INVALID && m->reason == DEAD_NONE)
		m->reason = DEAD_out_of_range;
	return verdict != FILTER_DROP;
}
