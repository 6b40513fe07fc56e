/*
 * core/job/stakes.c - determines the stakes of a job and of its drafts.
 */
#include "core/job/stakes.h"

#include "base/core/array.h"
#include "bind.h"
#include "condition.h"
#include "core/job/email.h"
#include "core/job/output.h"
#include "core/job/selection.h"
#include "core/job/variables.h"

enum { CAUSE_BYTES_MAX = 1 << 16 };

/* ---- causes ---- */

#define X(code) #code,
static const char *const code_names[] = {"", STAKES_CODES(X) nullptr};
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
	case STAKES_BY_placeholder_date:
		return arena_printf(a, "a placeholder date in %.*s", STR_ARG(cause.name));
	case STAKES_BY_two_digit_year:
		return arena_printf(a, "a two-digit year far ahead in %.*s", STR_ARG(cause.name));
	case STAKES_BY_passed_deadline:
		return arena_printf(a, "a deadline that has passed in %.*s", STR_ARG(cause.name));
	case STAKES_BY_copied_domain:
		return STR_OF("a domain name from a variable");
	case STAKES_BY_quoted_link:
		return STR_OF("a link from inside a variable");
	}
	return str_c(nullptr);
}

struct str stakes_cause_json(struct arena *a, struct stakes_cause cause)
{
	if (!cause.code)
		return str_c(nullptr);

	struct buf text = BUF(CAUSE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, nullptr, '{');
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
	job->stakes_cause = stakes == STAKES_HIGH ? stakes_cause_json(a, cause) : str_c(nullptr);
}

/* ---- the stakes of a job ---- */

static void add_cause(struct buf *all, struct stakes_cause cause)
{
	buf_put(all, &cause, sizeof(cause));
}

void stakes_raise_for(struct arena *a, struct job *job, struct doubt doubt)
{
	if (doubt.why && job->stakes < STAKES_HIGH)
		set_stakes(a, job, STAKES_HIGH,
			   (struct stakes_cause){.code = doubt.why, .name = doubt.variable});
}

/* Tests a rule about a variable. The code is STAKES_BY_NOTHING unless it applies. */
static struct stakes_cause test_variable(const struct job *job, const struct stakes_rule *rule)
{
	static const enum stakes_code codes[] = {[MATCH_NO] = STAKES_BY_NOTHING,
						 [MATCH_YES] = STAKES_BY_rule,
						 [MATCH_OVERLONG] = STAKES_BY_overlong_value,
						 [MATCH_NOT_A_NUMBER] = STAKES_BY_not_a_number};
	struct stakes_cause cause = rule->cause;

	cause.code = codes[condition_test(job, rule->variable, &rule->test).first];
	return cause;
}

void stakes_settle(struct arena *a, struct job *job, const struct profile *profile)
{
	const bool by_job = job->has_stakes && job->stakes >= profile->stakes;
	struct stakes_cause cause = {.code = by_job ? STAKES_BY_job : STAKES_BY_profile};
	enum stakes stakes = by_job ? job->stakes : profile->stakes;

	for (int i = 0; i < profile->n_stakes_rule; i++) {
		const struct stakes_rule *rule = &profile->stakes_rule[i];

		if (!rule->variable.p || rule->stakes <= stakes)
			continue;

		const struct stakes_cause match = test_variable(job, rule);

		if (match.code) {
			stakes = rule->stakes;
			cause = match;
		}
	}
	set_stakes(a, job, stakes, cause);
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

/* A value that is absent or null is empty. Unlike a variable, it is within no bounds, because the
 * schema says that it may be left out. */
static bool matches_value(struct arena *a, const struct profile *profile, const struct job *job,
			  const struct answer *draft, const struct stakes_rule *rule)
{
	const struct draft_values v = draft_values_of(a, profile, &job->spec, draft);
	int n;
	const struct json_node *const *value = path_scalars(a, v.root, rule->field, &n);

	for (int i = 0; i < n; i++) {
		const struct str text = value[i] ? value[i]->text : STR_OF("");
		const struct span whole = span_of(text, text);
		const bool is_number =
			value[i] && (value[i]->kind == JSON_INT || value[i]->kind == JSON_DOUBLE);

		if (!value[i] && predicate_has_bounds(&rule->test))
			continue;
		if (is_number ? condition_test_number(a, &rule->test, text)
			      : condition_test_text(&rule->test, text))
			return true;
		if (value[i] && v.is_markdown[value[i] - v.root] &&
		    condition_test_text(
			    &rule->test,
			    view_of(a, text, (struct markdown_parts){&whole, 1}, VIEW_VISIBLE)
				    .text))
			return true;
	}
	return false;
}

/* Tests a rule about a field, as it is written and as it is displayed. */
static bool matches_field(struct arena *a, const struct profile *profile, const struct job *job,
			  const struct answer *draft, const struct stakes_rule *rule)
{
	const struct field *field = str_row(rule->field, draft->field, draft->n_field);

	if (fields_root(draft->field, draft->n_field))
		return matches_value(a, profile, job, draft, rule);
	return !field || condition_test_text(&rule->test, field_text(field, draft->text)) ||
	       condition_test_text(&rule->test, displayed(a, profile, draft, field));
}

static const struct stakes_rule link_rules[] = {
	{.stakes = STAKES_HIGH, .cause.code = STAKES_BY_quoted_link},
	{.stakes = STAKES_HIGH, .cause.code = STAKES_BY_copied_domain},
};

const struct stakes_rule *stakes_raised_by(const struct job *job, const struct profile *profile,
					   const struct answer *draft)
{
	struct arena *scratch = arena_new();
	const struct stakes_rule *highest = nullptr;

	for (int i = 0; i < profile->n_stakes_rule; i++) {
		const struct stakes_rule *rule = &profile->stakes_rule[i];

		if (rule->field.p && rule->stakes > (highest ? highest->stakes : job->stakes) &&
		    matches_field(scratch, profile, job, draft, rule))
			highest = rule;
	}
	for (size_t i = 0; i < ARRAY_LEN(link_rules); i++)
		if ((highest ? highest->stakes : job->stakes) < STAKES_HIGH &&
		    stakes_doubtful_links(scratch, job, profile, draft, link_rules[i].cause.code).n)
			highest = &link_rules[i];
	arena_free(scratch);
	return highest;
}

enum stakes stakes_of_draft(const struct job *job, const struct profile *profile,
			    const struct answer *draft)
{
	const struct stakes_rule *rule = stakes_raised_by(job, profile, draft);

	return rule ? rule->stakes : job->stakes;
}

/* ---- all causes ---- */

const struct stakes_cause *stakes_high_causes(struct arena *a, const struct job *job,
					      const struct profile *profile,
					      const struct answer *draft, int *n)
{
	struct buf all = BUF(SIZE_MAX / 2);
	struct doubt doubt = {.all = &all};
	struct err unused;

	if (job->asks_high_stakes)
		add_cause(&all, (struct stakes_cause){.code = STAKES_BY_job});
	if (profile->stakes == STAKES_HIGH)
		add_cause(&all, (struct stakes_cause){.code = STAKES_BY_profile});
	for (int i = 0; i < profile->n_stakes_rule; i++) {
		const struct stakes_rule *rule = &profile->stakes_rule[i];
		struct stakes_cause match = {0};

		if (rule->variable.p)
			match = test_variable(job, rule);
		else if (matches_field(a, profile, job, draft, rule))
			match = rule->cause;
		if (match.code && rule->stakes == STAKES_HIGH)
			add_cause(&all, match);
	}
	for (size_t i = 0; i < ARRAY_LEN(link_rules); i++)
		if (stakes_doubtful_links(a, job, profile, draft, link_rules[i].cause.code).n)
			add_cause(&all, link_rules[i].cause);
	stakes_doubt_names(job, &doubt);
	/* A job that fails these is never released, so its other doubts do not matter. */
	if (output_validate_job(profile, job, &doubt, &unused) == DEAD_NONE)
		(void)!email_validate_job(profile, job, &doubt, &unused);
	*n = (int)(all.n / sizeof(struct stakes_cause));
	return (const void *)arena_take(a, &all).p;
}
