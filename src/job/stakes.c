/*
 * job/stakes.c - determines the stakes of a job and of its drafts.
 */
#include "job/stakes.h"

#include "base/text/text.h"
#include "bind.h"
#include "check/long_number.h"
#include "job/output.h"
#include "job/variables.h"

enum { CAUSE_BYTES_MAX = 1 << 16 };

/* ---- causes ---- */

#define X(code) #code,
static const char *const code_names[] = {"", STAKES_CODES(X) NULL};
#undef X

struct str stakes_cause_text(struct arena *a, struct stakes_cause cause)
{
	switch (cause.code) {
	case STAKES_BY_NOTHING:
		break;
	case STAKES_BY_job:
	case STAKES_BY_profile:
		return str_c(code_names[cause.code]);
	case STAKES_BY_rule:
		return arena_printf(a, "stakes_rules[%d] %.*s", cause.rule_no, STR_ARG(cause.name));
	case STAKES_BY_overlong_value:
	case STAKES_BY_not_a_number:
		return arena_printf(a, "stakes_rules[%d] %.*s, not judged", cause.rule_no,
				    STR_ARG(cause.name));
	case STAKES_BY_domain:
		return arena_printf(a, "a domain name in %.*s", STR_ARG(cause.name));
	case STAKES_BY_long_number:
		return arena_printf(a, "a long number in %.*s", STR_ARG(cause.name));
	case STAKES_BY_markup:
		return arena_printf(a, "a placeholder or markup in %.*s", STR_ARG(cause.name));
	case STAKES_BY_misleading_line:
		return arena_printf(a, "a misleading line in %.*s", STR_ARG(cause.name));
	case STAKES_BY_copied_domain:
		return STR_OF("a domain name from a variable");
	}
	return str_c(NULL);
}

struct str stakes_cause_json(struct arena *a, struct stakes_cause cause)
{
	if (!cause.code)
		return str_c(NULL);

	struct buf text = BUF(CAUSE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	json_put_str(&o, "code", str_c(code_names[cause.code]));
	if (cause.code >= STAKES_BY_rule && cause.code <= STAKES_BY_not_a_number)
		json_put_int(&o, "rule_no", cause.rule_no);
	json_put_optional(&o, "name", cause.name);
	json_close(&o, '}');
	return arena_take(a, &text);
}

struct stakes_cause stakes_cause_read(const struct json *stored)
{
	struct str code = STR(""), name = {0};
	int64_t rule_no = 0;

	(void)json_get_str(stored, "code", &code);
	(void)json_get_int(stored, "rule_no", 0, STAKES_RULES_MAX, &rule_no);
	(void)json_get_str(stored, "name", &name);

	const int found = str_among(code, code_names);

	return (struct stakes_cause){found < 0 ? STAKES_BY_NOTHING : (enum stakes_code)found,
				     (int)rule_no, name};
}

static void set_stakes(struct arena *a, struct job *job, enum stakes stakes,
		       struct stakes_cause cause)
{
	job->stakes = stakes;
	job->stakes_source = stakes_cause_text(a, cause);
	job->stakes_cause = stakes == STAKES_HIGH ? stakes_cause_json(a, cause) : str_c(NULL);
}

/* ---- the stakes of a job ---- */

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

/* Returns STAKES_BY_NOTHING unless the rule matches. */
static enum stakes_code match(struct arena *scratch, const struct stakes_rule *rule,
			      struct operand v)
{
	static const enum stakes_code codes[] = {[TRUTH_FALSE] = STAKES_BY_NOTHING,
						 [TRUTH_UNKNOWN] = STAKES_BY_not_a_number,
						 [TRUTH_TRUE] = STAKES_BY_rule};

	if (!v.is_empty && !rule->test.empty && text_trim(v.text).n > STAKES_VALUE_BYTES_MAX)
		return STAKES_BY_overlong_value;
	if (!v.is_empty && !v.number.p && predicate_has_bounds(&rule->test))
		v.number =
			value_read_number(scratch, NULL, v.text, &(struct value_context){0}, NULL);
	return codes[predicate_test(scratch, &rule->test, v)];
}

/* Applies the rule to one variable, and sets *code at the first match. Returns false if the rule is
 * about another. */
static bool apply_to(struct arena *scratch, const struct stakes_rule *rule, struct str name,
		     struct operand value, enum stakes_code *code)
{
	if (!variable_is_named(name, rule->variable))
		return false;
	*code = *code ? *code : match(scratch, rule, value);
	return true;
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

/* Returns STAKES_BY_NOTHING unless the rule matches. */
static enum stakes_code apply(struct arena *scratch, const struct stakes_rule *rule,
			      const struct job *job)
{
	enum stakes_code code = STAKES_BY_NOTHING;
	bool is_present = false;

	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable; v++)
		is_present |= apply_to(scratch, rule, v->typed.name, operand_of_variable(v), &code);
	/* A word such as "NA" counts as a missing value, but a rule may list it. */
	for (int i = 0; i < job->n_null; i++)
		is_present |=
			apply_to(scratch, rule, job->null[i].name,
				 (struct operand){job->null[i].value, .is_empty = true}, &code);
	if (!code && (!is_present || is_missing_from_an_item(job, rule->variable)))
		return match(scratch, rule, (struct operand){.is_empty = true});
	return code;
}

void stakes_raise_for(struct arena *a, struct job *job, struct doubt doubt)
{
	if (doubt.why && job->stakes < STAKES_HIGH)
		set_stakes(a, job, STAKES_HIGH,
			   (struct stakes_cause){.code = doubt.why, .name = doubt.variable});
}

/* Email clients turn "Shoply.com" into a link. Only a person can tell a company from a trick. */
struct doubt stakes_doubt_about_names(const struct job *job)
{
	for (int i = 0; i < job->n_variable; i++) {
		const struct variable *v = &job->variable[i].typed;

		if (v->type == VARIABLE_NAME && link_occurs_in(v->value))
			return (struct doubt){STAKES_BY_domain, v->name};
		if (v->type == VARIABLE_NAME && long_number_in_name(v->value))
			return (struct doubt){STAKES_BY_long_number, v->name};
	}
	return (struct doubt){0};
}

void stakes_settle(struct arena *a, struct job *job, const struct profile *profile)
{
	struct arena *scratch = arena_new();
	const bool by_job = job->has_stakes && job->stakes >= profile->stakes;
	struct stakes_cause cause = {.code = by_job ? STAKES_BY_job : STAKES_BY_profile};
	enum stakes stakes = by_job ? job->stakes : profile->stakes;

	for (int i = 0; i < profile->n_stakes_rule; i++) {
		const struct stakes_rule *rule = &profile->stakes_rule[i];

		if (!rule->variable.p || rule->stakes <= stakes)
			continue;

		const enum stakes_code code = apply(scratch, rule, job);

		if (code) {
			stakes = rule->stakes;
			cause = rule->cause;
			cause.code = code;
		}
	}
	set_stakes(a, job, stakes, cause);
	arena_free(scratch);
}

void stakes_stored(struct arena *a, struct job *job, struct str name, struct str source)
{
	const int stakes = str_among(name, stakes_names);

	job->stakes = stakes < 0 ? STAKES_HIGH : (enum stakes)stakes;
	job->stakes_source = arena_str(a, source);
}

/* ---- the stakes of a draft ---- */

static struct str displayed(struct arena *a, const struct profile *profile,
			    const struct answer *draft, const struct field *field)
{
	const struct markdown_parts parts = output_markdown_parts(a, profile, draft, field);

	return view_of(a, field_text(field, draft->text), parts, VIEW_VISIBLE).text;
}

static bool judges_links(const struct check *check, int n)
{
	for (int i = 0; i < n; i++)
		if (check[i].type->judges_links)
			return true;
	return false;
}

/* Whether @text has a domain that the checks accept only because a variable has it. */
static bool has_unvouched_domain(struct arena *a, const struct job *job,
				 const struct profile *profile, struct evidence **evidence,
				 struct str text)
{
	struct link_finder finder = {.arena = a, .text = text};

	for (struct link link; link_next(&finder, &link);) {
		if (!link_is_bare_domain(&link))
			continue;
		*evidence = *evidence ? *evidence : job_evidence(a, job, profile);
		if (evidence_name_source(*evidence, &link).p)
			return true;
	}
	return false;
}

static bool copies_domain(struct arena *a, const struct job *job, const struct profile *profile,
			  const struct answer *draft)
{
	struct evidence *evidence = NULL;
	bool is_offered = false;

	if (!judges_links(profile->check, profile->n_check) &&
	    !judges_links(job->spec.check, job->spec.n_check))
		return false;
	for (int i = 0; i < job->spec.n_variable && !is_offered; i++)
		is_offered = has_unvouched_domain(a, job, profile, &evidence,
						  job->spec.variable[i].value);
	if (!is_offered)
		return false;
	const struct markdown_parts parts = output_markdown_parts(a, profile, draft, NULL);
	const struct str parsed = view_of(a, draft->text, parts, VIEW_ALL).text;

	return has_unvouched_domain(a, job, profile, &evidence, draft->text) ||
	       has_unvouched_domain(a, job, profile, &evidence, parsed);
}

static const struct stakes_rule copied_domain = {.stakes = STAKES_HIGH,
						 .cause.code = STAKES_BY_copied_domain};

const struct stakes_rule *stakes_raised_by(const struct job *job, const struct profile *profile,
					   const struct answer *draft)
{
	struct arena *scratch = arena_new();
	const struct stakes_rule *highest = NULL;

	for (int i = 0; i < profile->n_stakes_rule; i++) {
		const struct stakes_rule *rule = &profile->stakes_rule[i];

		if (!rule->field.p || rule->stakes <= (highest ? highest->stakes : job->stakes))
			continue;

		const struct field *field = str_row(rule->field, draft->field, draft->n_field);

		if (!field || match(scratch, rule, operand_of(field_text(field, draft->text))) ||
		    match(scratch, rule, operand_of(displayed(scratch, profile, draft, field))))
			highest = rule;
	}
	if ((highest ? highest->stakes : job->stakes) < STAKES_HIGH &&
	    copies_domain(scratch, job, profile, draft))
		highest = &copied_domain;
	arena_free(scratch);
	return highest;
}

enum stakes stakes_of_draft(const struct job *job, const struct profile *profile,
			    const struct answer *draft)
{
	const struct stakes_rule *rule = stakes_raised_by(job, profile, draft);

	return rule ? rule->stakes : job->stakes;
}
