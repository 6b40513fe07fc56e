/*
 * mapping/filter.c - applies a profile's filter to a row, to the rows of a group, or to an event.
 */
#include "mapping/filter.h"

#include "base/text/text.h"
#include "base/time/duration.h"
#include "base/time/timestamp.h"
#include "base/time/zone.h"
#include "core/job/content.h"
#include "core/job/variables.h"
#include "mapper.h"
#include "mapping/filter_role.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* ---- bounds that are days ---- */

bool filter_bound_is_day(struct str bound, int *days)
{
	enum { DIGITS_MAX = 4 };
	int n = 0;

	if (!str_starts(bound, TODAY_VARIABLE))
		return false;
	const struct str rest = str_trim(str_sub(bound, strlen(TODAY_VARIABLE), bound.n));
	const struct str digits = rest.n ? str_trim(str_sub(rest, 1, rest.n)) : rest;

	if (rest.n &&
	    ((rest.p[0] != '+' && rest.p[0] != '-') || !digits.n || digits.n > DIGITS_MAX))
		return false;
	for (size_t i = 0; i < digits.n; i++) {
		if (!text_is_digit(digits.p[i]))
			return false;
		n = 10 * n + digits.p[i] - '0';
	}
	if (days)
		*days = str_starts(rest, "-") ? -n : n;
	return true;
}

bool filter_counts_days(const struct predicate *p)
{
	return filter_bound_is_day(p->at_least, nullptr) ||
	       filter_bound_is_day(p->at_most, nullptr);
}

static struct str bound_on_day(struct arena *a, struct str bound, struct str today)
{
	int64_t wall_s;
	int days;

	if (!filter_bound_is_day(bound, &days) || !timestamp_read_day(today, &wall_s))
		return bound;
	const struct civil_time t = civil_of_wall(wall_s + (int64_t)days * DAY_S);

	return arena_printf(a, "%04d-%02d-%02d", t.year, t.month, t.day);
}

const struct input *filter_on_day(struct arena *a, const struct input *input, struct str today)
{
	struct filter_condition *filter = arena_array(a, struct filter_condition, input->n_filter);
	struct input *copy = arena_alloc(a, sizeof(*copy));

	for (int i = 0; i < input->n_filter; i++) {
		filter[i] = input->filter[i];
		filter[i].test.at_least = bound_on_day(a, filter[i].test.at_least, today);
		filter[i].test.at_most = bound_on_day(a, filter[i].test.at_most, today);
	}
	*copy = *input;
	copy->filter = filter;
	return copy;
}

static bool bounds_date(const struct predicate *p)
{
	return predicate_has_bounds(p) && !value_is_exact(p->at_least.p ? p->at_least : p->at_most);
}

uint32_t filter_without_date_bounds(const struct input *input, uint32_t failed)
{
	for (int i = 0; input && i < input->n_filter; i++)
		if (bounds_date(&input->filter[i].test))
			failed &= ~(UINT32_C(1) << i);
	return failed;
}

struct str filter_last_day(const struct input *input, const struct job *job)
{
	struct str last = STR("");
	int days;

	for (const struct filter_condition *c = input->filter; c < input->filter + input->n_filter;
	     c++) {
		if (!c->reader || !filter_bound_is_day(c->test.at_least, &days) || days < 0)
			continue;
		for (int i = 0; i < job->n_variable; i++) {
			const struct job_variable *v = &job->variable[i];
			const struct str day = str_cut(v->typed.exact, strlen("2027-03-04"));

			if (v->declaration && c->reader->declaration &&
			    str_eq(v->declaration->name, c->reader->declaration->name) && day.p &&
			    str_cmp(day, last) > 0)
				last = day;
		}
	}
	return last;
}

/* ---- one cell ---- */

struct cell {
	const struct json *value;
	struct operand operand;
};

static struct cell cell_at(struct mapper *m, const struct filter_condition *c,
			   const struct input_row *row)
{
	const struct json *value = mapper_value_at(m, row, c->column);
	const struct binding *b = c->reader ? c->reader : &(struct binding){.name = c->column};

	return (struct cell){
		value, {content_text(m->a, value), .is_empty = !mapper_content(m, b, value).p}};
}

/* Returns a number other than 0. */
static uint64_t hash_of_cell(struct cell cell)
{
	uint8_t sha[SHA_BYTES];
	uint64_t hash;

	sha256(cell.operand.text.p ? cell.operand.text : STR_OF(""), sha);
	memcpy(&hash, sha, sizeof(hash));
	return hash | 1;
}

static struct value_context context_of(struct mapper *m, const struct value_spec *spec,
				       const struct input_row *row, struct cell cell)
{
	return (struct value_context){
		.currency = mapper_reference(m, spec ? spec->currency_from : str_c(nullptr), row),
		.zone = mapper_reference(m, spec ? spec->zone_from : str_c(nullptr), row),
		.is_json_number =
			json_kind(cell.value) == JSON_INT || json_kind(cell.value) == JSON_DOUBLE};
}

/* A time counts as its day in the reader's zone, which is the day that a text shows. */
static enum truth test_day(struct mapper *m, const struct filter_condition *c,
			   const struct input_row *row, struct cell cell, struct err *why)
{
	const struct predicate *p = &c->test;
	struct variable date = {0};

	/* Only an event gets here without filter_on_day(), if its mapping's profile has changed. */
	if (filter_counts_days(p) || !c->reader || !c->reader->declaration)
		return ERR_SET(why, TRUTH_UNKNOWN,
			       "can be compared with `today` only in a file; change input.filter");
	const struct value_spec *spec = &c->reader->declaration->value;
	struct value_context context = context_of(m, spec, row, cell);

	if (row)
		context.date_order = variables_date_order(row->date_orders, c->reader->name);
	if (!value_read(m->a, spec, cell.operand.text, &context, &date, why))
		return TRUTH_UNKNOWN;
	const struct str day = str_cut(date.exact, strlen("2027-03-04"));

	return (p->at_least.p && str_cmp(day, p->at_least) < 0) ||
			       (p->at_most.p && str_cmp(day, p->at_most) > 0)
		       ? TRUTH_FALSE
		       : TRUTH_TRUE;
}

static struct str number_in(struct mapper *m, const struct filter_condition *c,
			    const struct input_row *row, struct cell cell, struct err *why)
{
	const struct value_spec *spec =
		c->reader && c->reader->declaration ? &c->reader->declaration->value : nullptr;
	const struct value_context context = context_of(m, spec, row, cell);
	const struct str number = value_read_number(m->a, spec, cell.operand.text, &context, why);

	if (!number.p && !spec && why && strcmp(why->code, "ambiguous_number") == 0)
		return ERR_CODE(why, number, "ambiguous_number",
				"is ambiguous, because its separator may mark either thousands or "
				"decimals; declare this column as a variable with a `format`");
	return number;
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
	const struct str number = number_in(m, c, row, *cell, nullptr);

	cell->operand.text = number.p ? number : cell->operand.text;
	return true;
}

/* Next to "ja", "si" is the code of another language. */
static bool spells_yes(struct mapper *m, const struct filter_condition *c, struct str text)
{
	return filter_answer(m->a, text, ANSWER_NONE) == ANSWER_YES &&
	       !(str_is(text, "si") && predicate_lists(m->a, &c->test, STR_OF("ja")));
}

static enum truth test_predicate(struct mapper *m, const struct filter_condition *c,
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
		if (bounds_date(&c->test))
			return test_day(m, c, row, cell, why);
		cell.operand.number = number_in(m, c, row, cell, why);
	} else if (c->keeps_yes && spells_yes(m, c, cell.operand.text)) {
		return TRUTH_TRUE;
	} else if (!predicate_lists(m->a, &c->test, cell.operand.text) &&
		   !respell(m, c, row, &cell, why)) {
		return TRUTH_UNKNOWN;
	}
	return predicate_test(m->a, &c->test, cell.operand);
}

/* Whether an opt-out's cell has the answer that does not refuse. */
static bool clearly_allows(struct mapper *m, const struct filter_condition *c, struct str text)
{
	const enum yes_no answer = c->drops ? filter_answer(m->a, text, c->drops) : ANSWER_NONE;

	return answer && answer != c->drops;
}

/* Whether `none_of` drops a cell that it does not list. */
static bool is_implied(struct mapper *m, const struct filter_condition *c, struct str text)
{
	if (c->is_strict)
		return !clearly_allows(m, c, text);
	if (c->role == FILTER_OPTS_OUT)
		return filter_answer(m->a, text, c->drops) == c->drops;
	return spells_yes(m, c, text);
}

/* Sets *why if the result is TRUTH_UNKNOWN. */
static enum truth test(struct mapper *m, const struct filter_condition *c,
		       const struct input_row *row, struct cell cell, struct err *why)
{
	const enum truth truth = test_predicate(m, c, row, cell, why);

	if (!c->drops || cell.operand.is_empty || !cell.operand.text.p)
		return truth;
	if (truth == TRUTH_UNKNOWN && c->is_strict)
		return TRUTH_FALSE;
	if (truth == TRUTH_TRUE && c->test.n_none_of && is_implied(m, c, cell.operand.text))
		return TRUTH_FALSE;
	return truth;
}

/* Whether an opt-out has a spreadsheet's error, such as #REF! or Err:502. #N/A is none, because a
 * lookup in a list of opt-outs gives it for everyone else. */
static bool is_broken_opt_out(const struct filter_condition *c, struct cell cell)
{
	if (c->role != FILTER_OPTS_OUT || !cell.operand.text.n)
		return false;
	const struct str text = text_trim(cell.operand.text);

	return str_starts(text, "Err:") ||
	       (str_starts(text, "#") && strchr("!?", text.p[text.n - 1]));
}

static enum truth reject_opt_out(struct err *why)
{
	return ERR_CODE(why, TRUTH_UNKNOWN, "unreadable_opt_out",
			"has a spreadsheet error, so it is unknown whether the recipient has opted "
			"out; correct the formula");
}

/* ---- empty cells in a group ---- */

/* Returns a bit for each value of the whole job, such as the customer's name, that @row has. A row
 * that lacks one of another row is said to continue it. */
static uint64_t job_values(struct mapper *m, const struct input_row *row)
{
	enum { BITS = 64 };
	uint64_t filled = 0;

	for (int i = 0; i < m->input->n_binding; i++) {
		const struct binding *b = &m->input->binding[i];

		if (b->kind != BINDING_ITEM &&
		    mapper_content(m, b, mapper_value_at(m, row, b->from)).p)
			filled |= UINT64_C(1) << i % BITS;
	}
	return filled;
}

void filter_survey_add(struct filter_survey *survey, const struct input *input,
		       const struct json *object, bool is_first, uint64_t *first)
{
	const struct input_row row = {.object = object};
	struct mapper m = {arena_new(), input, &row, 1, .reason = DEAD_NONE};
	const uint64_t filled = job_values(&m, &row);

	first[input->n_filter] = is_first ? filled : first[input->n_filter];
	for (int i = 0; i < input->n_filter; i++) {
		const struct filter_condition *c = &input->filter[i];
		struct column_survey *column = &survey->column[i];
		const struct cell cell = cell_at(&m, c, &row);

		if (cell.operand.is_empty)
			continue;
		const uint64_t hash = hash_of_cell(cell); /* 0 stands for an empty cell */

		first[i] = is_first ? hash : first[i];
		column->varies |= hash != first[i];
		column->is_in_continuation |= (first[input->n_filter] & ~filled) != 0;
		column->starts_empty |= !first[i];
		if (column->has_match || test_predicate(&m, c, &row, cell, nullptr) != TRUTH_TRUE)
			continue;
		column->has_match = test(&m, c, &row, cell, nullptr) == TRUTH_TRUE;
		column->has_synonym |= !column->has_match;
	}
	mapper_release(&m);
	arena_free(m.a);
}

/* What the other rows of a group say about one condition. */
struct context {
	bool has_other;
	const struct input_row *other; /* whose value an empty cell may stand for */
	enum truth above;	       /* of the row above; TRUTH_UNKNOWN in the first */
	bool refuses, is_broken;       /* an opt-out does so in some row */
};

/* Tests a row of a group whose cell is empty, whereas another row has a value. */
static enum truth test_empty(struct mapper *m, const struct filter_condition *c,
			     const struct column_survey *column, const struct input_row *row,
			     struct context context, struct err *why)
{
	const struct input_row *other = context.other;
	const enum truth own = test(m, c, row, cell_at(m, c, row), why);

	if (c->reader && c->reader->kind == BINDING_ITEM)
		return own;
	const enum truth inherited = test(m, c, other, cell_at(m, c, other), why);

	if (own == inherited || c->reader)
		return inherited;
	if (!column->is_in_continuation && (job_values(m, other) & ~job_values(m, row)))
		return context.above == TRUTH_UNKNOWN ? inherited : context.above;
	/* Any value in such a column drops a row: it is a payment date, or else an opt-out. */
	const bool is_mark = own == TRUTH_TRUE && !column->has_match;

	/* Two spellings of yes in one group do not show that each row has its own value. */
	if (is_mark && column->varies && (column->starts_empty || !column->has_synonym))
		return own;
	if (!is_mark && !column->starts_empty)
		return inherited;
	return ERR_CODE(why, TRUTH_UNKNOWN, "unclear_scope",
			"is empty, and the filter cannot tell whether the value in row %lld "
			"applies; declare this column as a private variable if it does, or as a "
			"private member of the list if it does not",
			(long long)other->no);
}

/* ---- what was dropped ---- */

static bool may_name_values(const struct filter_condition *c)
{
	const struct binding *b = c->reader;

	if (b && ((b->declaration && b->declaration->value.is_private) ||
		  (b->list && b->list->value.is_private) || str_is(b->name, "data_subject")))
		return false;
	return c->test.n_value > 0;
}

static struct column_drops *drops_of(struct filter_drops *drops, const struct input *input,
				     const struct filter_condition *c)
{
	int first = 0;

	while (!str_eq(input->filter[first].column, c->column))
		first++;
	return &drops->column[first];
}

static void count_drop(struct filter_drops *drops, const struct input *input,
		       const struct filter_condition *c, struct operand cell)
{
	const struct str text =
		cell.is_empty ? STR_OF("") : str_cut(text_trim(cell.text), DROPPED_VALUE_BYTES);
	struct column_drops *column = drops_of(drops, input, c);
	int i = 0;

	column->n_rows++;
	if (!may_name_values(c) || column->n_value > DROPPED_VALUES_MAX)
		return;
	while (i < column->n_value && !str_is(text, column->value[i].text))
		i++;
	if (i == column->n_value && column->n_value++ == DROPPED_VALUES_MAX)
		return;
	if (!column->value[i].n_rows++)
		snprintf(column->value[i].text, sizeof(column->value[i].text), "%.*s",
			 STR_ARG(text));
}

static int most_rows_first(const void *a, const void *b)
{
	const struct dropped_value *x = a, *y = b;

	return x->n_rows != y->n_rows ? (x->n_rows < y->n_rows ? 1 : -1) : strcmp(x->text, y->text);
}

struct str filter_drops_json(struct arena *a, const struct input *input, struct filter_drops *drops)
{
	enum { NAMED_MAX = 10 };
	struct buf text = BUF(MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	for (int i = 0; i < input->n_filter; i++) {
		struct column_drops *column = &drops->column[i];
		const int n = column->n_value > DROPPED_VALUES_MAX ? 0 : column->n_value;
		int64_t n_others = column->n_rows;

		if (!column->n_rows)
			continue;
		if (!text.n)
			json_open(&o, nullptr, '[');
		json_open(&o, nullptr, '{');
		json_put_str(&o, "column", input->filter[i].column);
		json_put_int(&o, "rows", column->n_rows);
		qsort(column->value, (size_t)n, sizeof(*column->value), most_rows_first);
		json_open(&o, "values", '[');
		for (int k = 0; k < n && k < NAMED_MAX; k++) {
			const struct dropped_value *value = &column->value[k];

			json_open(&o, nullptr, '{');
			json_put_str(&o, "value", str_c(*value->text ? value->text : nullptr));
			json_put_int(&o, "rows", value->n_rows);
			json_close(&o, '}');
			n_others -= value->n_rows;
		}
		json_close(&o, ']');
		json_put_int(&o, "others", n_others);
		json_close(&o, '}');
	}
	if (!text.n)
		return str_c(nullptr);
	json_close(&o, ']');
	return arena_take(a, &text);
}

/* ---- rows ---- */

/* A cell may fail an opt-out without refusing, as FALSE does under `one_of: [no]`. A blank refuses
 * only where consent is needed, and no other row of its group has an answer. */
static bool refuses(struct mapper *m, const struct filter_condition *c, struct cell cell,
		    const struct context *context)
{
	if (cell.operand.is_empty)
		return c->drops != ANSWER_YES && !context->has_other;
	return !cell.operand.text.p || !clearly_allows(m, c, cell.operand.text);
}

/* Whether the cell is a count of days beyond the bound toward which time moves it. "Days Overdue"
 * passes `at_most` by itself, but falls below `at_least` only if the invoice has changed. */
static bool has_aged(struct mapper *m, const struct filter_condition *c,
		     const struct input_row *row, struct cell cell)
{
	struct filter_condition ahead = *c;

	if (c->days == DAYS_RISING)
		ahead.test.at_least = str_c(nullptr);
	else
		ahead.test.at_most = str_c(nullptr);
	return c->days && predicate_has_bounds(&ahead.test) &&
	       test_predicate(m, &ahead, row, cell, nullptr) == TRUTH_FALSE;
}

static void add_finding(struct mapper *m, int i, struct cell cell, enum truth truth,
			struct context *context)
{
	const struct filter_condition *c = &m->input->filter[i];
	struct filter_findings *found = &m->findings;

	if (truth == TRUTH_FALSE)
		found->failed |= UINT32_C(1) << i;
	if (c->role != FILTER_OPTS_OUT)
		return;
	found->is_opt_out_unreadable |= truth == TRUTH_UNKNOWN;
	found->is_consent_blank |=
		cell.operand.is_empty ||
		(cell.operand.text.p && str_is(text_trim(cell.operand.text), "#N/A"));
	context->is_broken |= is_broken_opt_out(c, cell);
	if (truth != TRUTH_FALSE || !refuses(m, c, cell, context))
		return;
	context->refuses = true;
	/* The order of a group's rows must not matter. */
	found->opt_out = MAX(found->opt_out, hash_of_cell(cell));
}

static void explain_drop(struct mapper *m, const struct filter_condition *c, struct err *why)
{
	(void)err_set(why, ST_INVALID, "does not meet the filter's %s",
		      predicate_text(m->a, &c->test).p);
}

/* @row and @drops are NULL for an event. */
static enum filter_verdict filter_row(struct mapper *m, const struct filter_survey *survey,
				      const struct input_row *row, struct context *context,
				      struct filter_drops *drops, struct err *why)
{
	enum truth worst = TRUTH_TRUE;

	for (int i = 0; i < m->input->n_filter; i++) {
		const struct filter_condition *c = &m->input->filter[i];
		const struct cell cell = cell_at(m, c, row);
		struct err problem;
		enum truth truth;

		if (m->find_in_event && !cell.value) /* no other row can vouch for the name */
			truth = ERR_SET(&problem, TRUTH_UNKNOWN,
					"the event has no such member for input.filter");
		else if (mapper_is_unreadable(cell.value, &problem))
			truth = TRUTH_UNKNOWN;
		else if (is_broken_opt_out(c, cell))
			truth = reject_opt_out(&problem);
		else if (cell.operand.is_empty && context[i].has_other)
			truth = test_empty(m, c, &survey->column[i], row, context[i], &problem);
		else
			truth = test(m, c, row, cell, &problem);
		if (!cell.operand.is_empty) {
			context[i].has_other = true;
			context[i].other = row;
		}
		context[i].above = truth;
		add_finding(m, i, cell, truth, &context[i]);
		if (truth == TRUTH_FALSE && has_aged(m, c, row, cell))
			m->findings.aged |= UINT32_C(1) << i;
		if (truth >= worst)
			continue;
		worst = truth;
		if (truth == TRUTH_FALSE)
			explain_drop(m, c, &problem);
		if (truth == TRUTH_FALSE && drops) {
			const bool inherits = cell.operand.is_empty && context[i].has_other &&
					      !(c->reader && c->reader->kind == BINDING_ITEM);

			count_drop(drops, m->input, c,
				   (inherits ? cell_at(m, c, context[i].other) : cell).operand);
		}
		(void)err_copy(why, ST_INVALID, &problem);
		err_in(why, "%s", c->column.p);
	}
	return worst == TRUTH_TRUE    ? FILTER_KEEP
	       : worst == TRUTH_FALSE ? FILTER_DROP
				      : FILTER_INVALID;
}

/* A hidden row can fail only by opting out, but the empty cells below it may stand for its own. */
static void filter_hidden_row(struct mapper *m, const struct filter_survey *survey,
			      struct input_row *row, struct context *context)
{
	uint32_t failed = m->findings.failed;

	filter_row(m, survey, row, context, nullptr, &(struct err){0});
	for (int k = 0; k < m->input->n_filter; k++)
		failed |= (uint32_t)context[k].refuses << k;
	m->findings.failed = failed;
	row->is_dropped = true;
}

/* An opt-out concerns the whole email, also if it stands in a row that another condition drops. */
static enum filter_verdict spread_opt_out(struct mapper *m, const struct context *context,
					  struct input_row *row, enum filter_verdict verdict,
					  struct filter_drops *drops, struct err *why)
{
	for (int k = 0; k < m->input->n_filter && verdict != FILTER_DROP; k++) {
		const struct filter_condition *c = &m->input->filter[k];

		if (context[k].refuses) {
			for (int i = 0; i < m->n_row; i++) {
				if (drops && (!row[i].is_dropped || verdict == FILTER_HIDDEN))
					drops_of(drops, m->input, c)->n_rows++;
				row[i].is_dropped = true;
			}
			explain_drop(m, c, why);
			verdict = FILTER_DROP;
		} else if (context[k].is_broken && verdict == FILTER_KEEP) {
			reject_opt_out(why);
			verdict = FILTER_INVALID;
		} else {
			continue;
		}
		err_in(why, "%s", c->column.p);
	}
	return verdict;
}

bool filter_is_only_marked(const struct input *input, const struct filter_findings *findings)
{
	for (int i = 0; i < input->n_filter; i++)
		if ((findings->failed & 1U << i) && input->filter[i].role != FILTER_MARKS_SENT)
			return false;
	return findings->failed && !findings->is_opt_out_unreadable;
}

enum filter_verdict filter_rows(struct arena *scratch, const struct input *input,
				const struct filter_survey *survey, struct input_row *row,
				int n_row, struct filter_drops *drops,
				struct filter_findings *findings, struct err *why)
{
	struct mapper m = {scratch, input, row, n_row, .reason = DEAD_NONE, .findings = *findings};
	struct context context[FILTER_CONDITIONS_MAX];
	enum filter_verdict verdict = FILTER_HIDDEN;

	/* An empty cell looks to the nearest value above it, or else to the first one below. */
	for (int k = 0; k < input->n_filter; k++) {
		context[k] = (struct context){.above = TRUTH_UNKNOWN};
		for (int i = 1; i < n_row && !context[k].has_other; i++)
			if (!cell_at(&m, &input->filter[k], &row[i]).operand.is_empty)
				context[k] =
					(struct context){true, &row[i], .above = TRUTH_UNKNOWN};
	}
	for (int i = 0; i < n_row; i++) {
		const uint32_t failed_above = m.findings.failed;
		const bool is_first = verdict == FILTER_HIDDEN;
		struct err problem;

		if (row[i].is_hidden) {
			filter_hidden_row(&m, survey, &row[i], context);
			continue;
		}
		m.findings.failed = 0;
		const enum filter_verdict own =
			filter_row(&m, survey, &row[i], context, drops, &problem);

		row[i].is_dropped = own == FILTER_DROP;
		row[i].why_dropped =
			row[i].is_dropped ? arena_str(scratch, str_c(problem.text)).p : nullptr;
		row[i].is_marked = filter_is_only_marked(input, &m.findings);
		m.findings.failed |= failed_above;
		if (verdict == FILTER_INVALID) /* the other rows are read only for an opt-out */
			continue;
		verdict = own == FILTER_DROP && !is_first ? verdict : own;
		if (own == FILTER_INVALID || (own == FILTER_DROP && is_first))
			(void)err_copy(why, ST_INVALID, &problem);
		if (own == FILTER_INVALID && i > 0)
			err_at(why, "row %lld: ", (long long)row[i].no);
	}
	verdict = spread_opt_out(&m, context, row, verdict, drops, why);
	m.findings.is_opt_out_unreadable &= verdict != FILTER_KEEP && verdict != FILTER_HIDDEN;
	*findings = m.findings;
	mapper_release(&m);
	return verdict;
}

bool filter_finds_column(const struct filter_condition *c, const struct json *object)
{
	struct mapper m = {.a = arena_new()};
	const bool is_found = mapper_value_at(&m, &(struct input_row){.object = object}, c->column);

	mapper_release(&m);
	arena_free(m.a);
	return is_found;
}

/* ---- events ---- */

bool mapper_filter(struct mapper *m)
{
	struct context none[FILTER_CONDITIONS_MAX] = {0};
	struct err why;
	const enum filter_verdict verdict = filter_row(m, nullptr, nullptr, none, nullptr, &why);

	if (verdict == FILTER_DROP || (verdict == FILTER_INVALID && m->reason == DEAD_NONE))
		(void)err_copy(m->err, ST_INVALID, &why);
	if (verdict == FILTER_INVALID && m->reason == DEAD_NONE)
		m->reason = DEAD_out_of_range;
	return verdict != FILTER_DROP;
}
