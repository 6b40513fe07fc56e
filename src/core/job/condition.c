/*
 * core/job/condition.c - finds the values of a variable, and tests each with a predicate.
 */
#include "condition.h"

#include "base/text/text.h"
#include "core/job/variables.h"

static struct operand operand_of(struct str text)
{
	return (struct operand){text, .is_empty = !text_trim(text).n};
}

static struct operand operand_of_variable(const struct job_variable *v)
{
	const enum variable_type type = v->typed.type;
	struct operand operand =
		operand_of(type == VARIABLE_BOOLEAN ? v->typed.value : v->original);

	if (type >= VARIABLE_NUMBER && type <= VARIABLE_MONEY)
		operand.number = v->typed.exact;
	return operand;
}

static enum match match(const struct predicate *test, struct operand v)
{
	static const enum match matches[] = {[TRUTH_FALSE] = MATCH_NO,
					     [TRUTH_UNKNOWN] = MATCH_NOT_A_NUMBER,
					     [TRUTH_TRUE] = MATCH_YES};

	if (!v.is_empty && !test->empty && text_trim(v.text).n > CONDITION_VALUE_BYTES_MAX)
		return MATCH_OVERLONG;

	struct arena *scratch = arena_new();

	if (!v.is_empty && !v.number.p && predicate_has_bounds(test))
		v.number = value_read_number(scratch, nullptr, v.text, &(struct value_context){0},
					     nullptr);

	const enum truth truth = predicate_test(scratch, test, v);

	arena_free(scratch);
	return matches[truth];
}

enum match condition_test_text(const struct predicate *test, struct str text)
{
	return match(test, operand_of(text));
}

enum match condition_test_number(struct arena *scratch, const struct predicate *test,
				 struct str json)
{
	struct operand v = operand_of(json);

	v.number = value_read_number(scratch, nullptr, json,
				     &(struct value_context){.is_json_number = true}, nullptr);
	if (v.number.p && !predicate_lists(scratch, test, json))
		v.text = v.number;
	return match(test, v);
}

static bool is_in_item(struct str name, struct str item, struct str wanted)
{
	return str_common_head(name, item) == item.n && variable_is_named(name, wanted);
}

/* Whether @item, such as "items[1]", has a value or a null marker for @wanted. */
static bool item_has(const struct job *job, struct str item, struct str wanted)
{
	for (int i = 0; i < job->n_variable; i++)
		if (is_in_item(job->variable[i].typed.name, item, wanted))
			return true;
	for (int i = 0; i < job->n_null; i++)
		if (is_in_item(job->null[i].name, item, wanted))
			return true;
	return false;
}

/* Whether an item of a list lacks the member @wanted, such as "items.kind". */
static bool is_missing_from_an_item(const struct job *job, struct str wanted)
{
	for (int i = 0; i < job->n_variable; i++) {
		const struct str name = job->variable[i].typed.name; /* "items[1].price" */
		const struct str list = str_sub(name, 0, strcspn(name.p, "["));
		const struct str item = str_sub(name, 0, strcspn(name.p, "]") + 1);
		const bool is_about_list = list.n < name.n &&
					   variable_is_named(list, str_sub(wanted, 0, list.n)) &&
					   str_starts(str_sub(wanted, list.n, wanted.n), ".");

		if (is_about_list && !item_has(job, item, wanted))
			return true;
	}
	return false;
}

static void add_match(struct matches *matches, enum match one)
{
	matches->first = matches->first ? matches->first : one;
	matches->all &= one == MATCH_YES;
}

struct matches condition_test(const struct job *job, struct str variable,
			      const struct predicate *test)
{
	struct matches matches = {.all = true};
	bool is_present = false;

	for (int i = 0; i < job->n_variable; i++)
		if (variable_is_named(job->variable[i].typed.name, variable)) {
			add_match(&matches, match(test, operand_of_variable(&job->variable[i])));
			is_present = true;
		}
	/* A word such as "NA" counts as a missing value, but a predicate may list it. */
	for (int i = 0; i < job->n_null; i++)
		if (variable_is_named(job->null[i].name, variable)) {
			add_match(&matches, match(test, (struct operand){job->null[i].value,
									 .is_empty = true}));
			is_present = true;
		}
	if (!is_present || is_missing_from_an_item(job, variable))
		add_match(&matches, match(test, (struct operand){.is_empty = true}));
	return matches;
}
