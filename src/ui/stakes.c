/*
 * ui/stakes.c - turns a job's stakes_source, as job/stakes.c has recorded it, into sentences.
 */
#include "stakes.h"

#include "base/core/array.h"
#include "job/stakes.h"
#include "job/variables.h"

enum { VALUE_BYTES_MAX = 100 };

/* Appends @value to a list of quoted values, unless it is there already. */
static void add_value(struct ui_request *req, struct buf *list, const char *separator,
		      struct str value)
{
	const struct str head = str_cut(value, VALUE_BYTES_MAX);
	const char *text =
		arena_printf(req->a, "%.*s%s", STR_ARG(head), head.n < value.n ? "…" : "").p;
	const char *quoted = tr(req, "“{value}”", "value", text, NULL);

	if (!list->n || !strstr(list->p, quoted))
		buf_printf(list, "%s%s", list->n ? separator : "", quoted);
}

/* A member of a list has a value for each item. */
static struct str values_of(struct ui_request *req, const struct job_view *view, struct str name,
			    bool is_field)
{
	const struct field *field = str_row(name, view->draft.field, view->draft.n_field);
	const struct job *job = &view->job;
	struct buf list = BUF(PAGE_BYTES_MAX);

	if (is_field && field)
		add_value(req, &list, ", ", field_text(field, view->draft.text));
	for (int i = 0; !is_field && i < job->n_variable; i++)
		if (variable_is_named(job->variable[i].typed.name, name))
			add_value(req, &list, ", ", job->variable[i].original);
	for (int i = 0; !is_field && i < job->n_null; i++)
		if (variable_is_named(job->null[i].name, name))
			add_value(req, &list, ", ", job->null[i].value);
	return arena_take(req->a, &list);
}

static const char *state_values(struct ui_request *req, struct str name, struct str values)
{
	return values.n ? tr(req, "Here, {name} is {values}.", "name", name.p, "values", values.p,
			     NULL)
			: tr(req, "Here, {name} has no value.", "name", name.p, NULL);
}

static const char *state_rule(struct ui_request *req, const struct job_view *view,
			      const struct stakes_rule *rule, bool is_in_doubt)
{
	const bool is_field = rule->field.p != NULL;
	const struct str name = is_field ? rule->field : rule->variable;
	const struct str found = values_of(req, view, name, is_field);
	const char *key = arena_str(req->a, str_cut(rule->by, strcspn(rule->by.p, " "))).p;
	const char *separator = arena_printf(req->a, " %s ", tr(req, "or", NULL)).p;
	struct buf list = BUF(PAGE_BYTES_MAX);
	const char *text;

	for (int i = 0; i < rule->n_one_of; i++)
		add_value(req, &list, separator, rule->one_of[i]);
	for (int i = 0; i < rule->n_none_of; i++)
		add_value(req, &list, separator, rule->none_of[i]);
	const char *listed = arena_take(req->a, &list).p;

	if (is_in_doubt)
		text = tr(req, "The rule {rule} cannot judge so long a value of {name}.", "rule",
			  key, "name", name.p, NULL);
	else if (rule->n_none_of)
		text = tr(req, "The rule {rule} applies unless {name} is {values}.", "rule", key,
			  "name", name.p, "values", listed, NULL);
	else if (str_is(found, listed))
		return tr(req, "The rule {rule} applies because {name} is {values}.", "rule", key,
			  "name", name.p, "values", listed, NULL);
	else
		text = tr(req, "The rule {rule} applies if {name} is {values}.", "rule", key,
			  "name", name.p, "values", listed, NULL);
	if (is_field && member_str(view->row, "edited_body").p)
		return text; /* the view has the reviewer's value, which the rule never saw */
	return join_sentences(req, text, state_values(req, name, found));
}

const char *stakes_cause(struct ui_request *req, const struct job_view *view)
{
	const struct str source = member_str(view->row, "stakes_source");

	if (!source.p)
		return NULL;
	if (str_is(source, "job"))
		return tr(req, "The job was submitted with high stakes.", NULL);
	if (str_is(source, "profile"))
		return tr(req, "The profile gives all its jobs high stakes.", NULL);
	if (str_is(source, DOUBT_COPIED_DOMAIN))
		return tr(req, "A value contains a domain, which may become a link.", NULL);
	const struct {
		const char *code, *text;
	} doubts[] = {
		{DOUBT_DOMAIN,
		 tr(req, "A value contains a domain, which may become a link.", NULL)},
		{DOUBT_NUMBER, tr(req, "A name may contain a phone or account number.", NULL)},
		{DOUBT_WORDING, tr(req, "A value may contain a placeholder or markup.", NULL)},
		{DOUBT_LINE, tr(req, "A value looks like a line of the template.", NULL)},
	};

	for (size_t i = 0; i < ARRAY_LEN(doubts); i++) {
		if (!str_starts(source, doubts[i].code))
			continue;
		const struct str name = str_c(source.p + strlen(doubts[i].code));

		return join_sentences(req, doubts[i].text,
				      state_values(req, name, values_of(req, view, name, false)));
	}
	for (int i = 0; i < view->profile->n_stakes_rule; i++) {
		const struct stakes_rule *rule = &view->profile->stakes_rule[i];
		const bool is_in_doubt = str_is(source, rule->by_doubt.p);

		if (is_in_doubt || str_is(source, rule->by.p))
			return state_rule(req, view, rule, is_in_doubt);
	}
	return NULL;
}
