/*
 * ui/stakes.c - turns the stored cause of a job's stakes into sentences.
 */
#include "stakes.h"

#include "core/job/selection.h"
#include "core/job/variables.h"

enum { VALUE_BYTES_MAX = 100 };

struct values {
	const struct str *value;
	int n;
};

/* Quotes each value once. */
static const char *quoted_list(struct ui_request *req, struct values values, const char *separator)
{
	struct buf list = BUF(PAGE_BYTES_MAX);

	for (int i = 0; i < values.n; i++) {
		const struct str value = values.value[i], head = str_cut(value, VALUE_BYTES_MAX);

		if (str_row(value, values.value, i))
			continue;

		const char *text =
			arena_printf(req->a, "%.*s%s", STR_ARG(head), head.n < value.n ? "…" : "")
				.p;

		buf_printf(&list, "%s%s", i ? separator : "",
			   tr(req, "“{value}”", "value", text, nullptr));
	}
	return arena_take(req->a, &list).p;
}

/* A member of a list has a value for each item. */
static struct values values_of(struct ui_request *req, const struct job_view *view, struct str name,
			       bool is_field)
{
	const struct field *field = str_row(name, view->draft.field, view->draft.n_field);
	const struct job *job = &view->job;
	const struct json_node *root = fields_root(view->draft.field, view->draft.n_field);
	struct str *value = arena_array(req->a, struct str,
					view->draft.n_field + job->n_variable + job->n_null);
	int n = 0, n_scalar = 0;
	const struct json_node *const *scalar =
		is_field && root ? path_scalars(req->a, root, name, &n_scalar) : nullptr;

	for (int i = 0; i < n_scalar; i++)
		if (scalar[i])
			value[n++] = scalar[i]->text;
	if (is_field && field && !root)
		value[n++] = field_text(field, view->draft.text);
	for (int i = 0; !is_field && i < job->n_variable; i++)
		if (variable_is_named(job->variable[i].typed.name, name))
			value[n++] = job->variable[i].original;
	for (int i = 0; !is_field && i < job->n_null; i++)
		if (variable_is_named(job->null[i].name, name))
			value[n++] = job->null[i].value;
	return (struct values){value, n};
}

static bool are_all(struct values values, struct str wanted)
{
	for (int i = 0; i < values.n; i++)
		if (!str_eq(values.value[i], wanted))
			return false;
	return values.n > 0;
}

static const char *state_values(struct ui_request *req, struct str name, struct values values)
{
	return values.n ? tr(req, "Here, {name} is {values}.", "name", name.p, "values",
			     quoted_list(req, values, ", "), nullptr)
			: tr(req, "Here, {name} has no value.", "name", name.p, nullptr);
}

/* Returns NULL if the profile has no such rule. */
static const char *state_rule(struct ui_request *req, const struct job_view *view,
			      struct stakes_cause cause)
{
	if (cause.rule_no >= view->profile->n_stakes_rule)
		return nullptr;

	const struct stakes_rule *rule = &view->profile->stakes_rule[cause.rule_no];
	const struct predicate *test = &rule->test;
	const bool is_field = rule->field.p != nullptr;
	const struct str name = job_view_variable_label(req, view, rule->cause.name);
	const struct values found = values_of(req, view, rule->cause.name, is_field);
	const char *key = format_count(req, cause.rule_no + 1);
	const char *separator = arena_printf(req->a, " %s ", tr(req, "or", nullptr)).p;
	const struct values given = {test->n_none_of ? test->none_of : test->one_of, test->n_value};
	const char *listed = quoted_list(req, given, separator);
	const char *text;

	if (!str_eq(rule->cause.name, cause.name))
		return nullptr;
	if (cause.code == STAKES_BY_overlong_value)
		text = tr(req, "Stakes rule {rule} cannot judge so long a value of {name}.", "rule",
			  key, "name", name.p, nullptr);
	else if (cause.code == STAKES_BY_not_a_number)
		text = tr(req,
			  "Stakes rule {rule} applies because {name} cannot be read as a number.",
			  "rule", key, "name", name.p, nullptr);
	else if (test->empty == EMPTY_REQUIRED)
		text = tr(req, "Stakes rule {rule} applies if a value of {name} is missing.",
			  "rule", key, "name", name.p, nullptr);
	else if (test->empty)
		text = tr(req, "Stakes rule {rule} applies if {name} has a value.", "rule", key,
			  "name", name.p, nullptr);
	else if (test->at_least.p && test->at_most.p)
		text = tr(req, "Stakes rule {rule} applies if {name} is from {least} to {most}.",
			  "rule", key, "name", name.p, "least", test->at_least.p, "most",
			  test->at_most.p, nullptr);
	else if (test->at_least.p)
		text = tr(req, "Stakes rule {rule} applies if {name} is at least {least}.", "rule",
			  key, "name", name.p, "least", test->at_least.p, nullptr);
	else if (test->at_most.p)
		text = tr(req, "Stakes rule {rule} applies if {name} is at most {most}.", "rule",
			  key, "name", name.p, "most", test->at_most.p, nullptr);
	else if (test->n_none_of)
		text = tr(req, "Stakes rule {rule} applies unless {name} is {values}.", "rule", key,
			  "name", name.p, "values", listed, nullptr);
	else if (given.n == 1 && are_all(found, given.value[0]))
		return tr(req, "Stakes rule {rule} applies because {name} is {values}.", "rule",
			  key, "name", name.p, "values", listed, nullptr);
	else
		text = tr(req, "Stakes rule {rule} applies if {name} is {values}.", "rule", key,
			  "name", name.p, "values", listed, nullptr);
	if (is_field && member_str(view->row, "edited_body").p)
		return text; /* the view has the reviewer's value, which the rule never saw */
	return join_sentences(req, text, state_values(req, name, found));
}

const char *stakes_state_cause(struct ui_request *req, const struct job_view *view,
			       struct stakes_cause cause)
{
	const char *doubt = nullptr;

	switch (cause.code) {
	case STAKES_BY_NOTHING:
		return nullptr;
	case STAKES_BY_job:
		return tr(req, "The job was submitted with high stakes.", nullptr);
	case STAKES_BY_profile:
		return tr(req, "The profile gives all its jobs high stakes.", nullptr);
	case STAKES_BY_rule:
	case STAKES_BY_overlong_value:
	case STAKES_BY_not_a_number:
		return state_rule(req, view, cause);
	case STAKES_BY_domain:
	case STAKES_BY_copied_domain:
		doubt = tr(req, "A value contains a domain, which may become a link.", nullptr);
		break;
	case STAKES_BY_quoted_link:
		doubt = tr(req,
			   "A link comes from inside a value that a customer may have written.",
			   nullptr);
		break;
	case STAKES_BY_long_number:
		doubt = tr(req, "A name may contain a phone or account number.", nullptr);
		break;
	case STAKES_BY_markup:
		doubt = tr(req, "A value may contain a placeholder or markup.", nullptr);
		break;
	case STAKES_BY_misleading_line:
		doubt = tr(req, "A value looks like a line of the template.", nullptr);
		break;
	case STAKES_BY_placeholder_date:
		doubt = tr(req, "A date may be a placeholder for a missing one.", nullptr);
		break;
	case STAKES_BY_two_digit_year:
		doubt = tr(req, "A two-digit year was read as more than 20 years ahead.", nullptr);
		break;
	case STAKES_BY_passed_deadline:
		doubt = tr(req, "A deadline had already passed when the job was submitted.",
			   nullptr);
		break;
	}
	if (!cause.name.p)
		return doubt;
	return join_sentences(req, doubt,
			      state_values(req, job_view_variable_label(req, view, cause.name),
					   values_of(req, view, cause.name, false)));
}

const char *stakes_cause(struct ui_request *req, const struct job_view *view)
{
	if (!member_str(view->row, "stakes_source").p)
		return nullptr;
	return stakes_state_cause(req, view,
				  stakes_cause_read(json_get(view->row, "stakes_cause")));
}
