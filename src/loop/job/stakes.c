#include "loop/stakes.h"

#include "base/text.h"
#include "config/member.h"

enum { VALUE_BYTES_MAX = 200, VALUES_MAX = 100 };

/* clang-format off */
static const struct member rule_fields[] = {
	STRING(stakes_rule, variable),
	ENUM(stakes_rule, stakes, stakes_names),
	ALONE("one_of"),
	{.key = NULL},
};
/* clang-format on */

/* ---- rules of a profile ---- */

static bool read_values(const struct reader *r, const struct json *value, struct stakes_rule *out)
{
	const int n = (int)json_size(value);
	struct str *text = arena_array(r->a, struct str, n);

	if (json_kind(value) != JSON_ARRAY || n < 1 || n > VALUES_MAX)
		return false;
	for (int i = 0; i < n; i++) {
		const struct json *item = json_item(value, (size_t)i);
		if (json_kind(item) != JSON_STRING || json_str(item).n > VALUE_BYTES_MAX)
			return false;
		text[i] = text_fold(r->a, text_trim(json_str(item)));
		if (text[i].n == 0)
			return false;
	}
	out->value = text;
	out->n_value = n;
	return true;
}

/* @r: of the list. */
static void read_rule(const struct reader *r, const struct json *o, int no, struct stakes_rule *out)
{
	const struct reader part = PART(r, "stakes_rules[%d].", no);

	if (json_kind(o) != JSON_OBJECT) {
		REFUSE(r, "stakes_rules[%d]: give keys, as variable and stakes", no);
		return;
	}
	members_read(&part, o, rule_fields, out);
	if (out->variable.n > VALUE_BYTES_MAX) /* it is told in every event */
		REFUSE(&part, "variable: a name of %d bytes at most", VALUE_BYTES_MAX);
	if (!read_values(&part, json_get(o, "one_of"), out))
		REFUSE(&part,
		       "one_of: give a list of 1 to %d texts, each of 1 to %d bytes, in quotes where it looks like a number",
		       VALUES_MAX, VALUE_BYTES_MAX);
	out->by = arena_printf(r->a, "stakes_rules[%d] %.*s", no, STR_ARG(out->variable));
	out->by_doubt = arena_printf(r->a, "%.*s, not judged", STR_ARG(out->by));
}

const struct stakes_rule *stakes_rules_read(struct arena *a, const struct json *array, int *n,
					    struct faults *faults)
{
	const struct reader r = {a, faults, ""};
	struct stakes_rule *rule = arena_array(a, struct stakes_rule, json_size(array));

	*n = 0;
	if (array && (json_kind(array) != JSON_ARRAY || json_size(array) > STAKES_RULES_MAX))
		REFUSE(&r, "stakes_rules: give a list of at most %d", STAKES_RULES_MAX);
	else
		for (; *n < (int)json_size(array); ++*n)
			read_rule(&r, json_item(array, (size_t)*n), *n, &rule[*n]);
	return rule;
}

/* ---- a job under them ---- */

static void raise_to(struct job *job, enum stakes stakes, struct str by)
{
	if (stakes <= job->stakes)
		return;
	job->stakes = stakes;
	job->stakes_by = by;
}

static void apply(struct arena *scratch, const struct stakes_rule *rule, struct job *job)
{
	/* A word such as "NA" is no value for the writer, but a rule may list it. */
	const struct variable *null = str_row(rule->variable, job->null, job->n_null);
	const struct str value =
		text_trim(null ? null->value : brief_variable(&job->brief, rule->variable));

	if (value.n > STAKES_VALUE_BYTES_MAX)
		raise_to(job, rule->stakes, rule->by_doubt);
	else if (value.n && str_row(text_fold(scratch, value), rule->value, rule->n_value))
		raise_to(job, rule->stakes, rule->by);
}

void stakes_settle(struct job *job, const struct profile *p)
{
	struct arena *scratch = arena_new();
	const bool by_job = job->has_stakes && job->stakes >= p->stakes;

	job->stakes_by = by_job ? STR_OF("job") : STR_OF("profile");
	if (!by_job)
		job->stakes = p->stakes;
	for (int i = 0; i < p->n_stakes_rule; i++)
		apply(scratch, &p->stakes_rule[i], job);
	arena_free(scratch);
}

void stakes_stored(struct arena *a, struct job *job, const struct job_row *row)
{
	const int stakes = str_among(row->stakes, stakes_names);

	job->stakes = stakes < 0 ? STAKES_HIGH : (enum stakes)stakes;
	job->stakes_by = arena_str(a, row->stakes_by);
}
