/*
 * loop/job/stakes.c - determines a job's stakes from the job, its profile and the stakes rules.
 */
#include "loop/stakes.h"

#include "base/text.h"
#include "loop/variables.h"

static void raise_to(struct job *job, enum stakes stakes, struct str by)
{
	if (stakes <= job->stakes)
		return;
	job->stakes = stakes;
	job->stakes_source = by;
}

static void match(struct arena *scratch, const struct stakes_rule *rule, struct str original,
		  struct job *job)
{
	const struct str value = text_trim(original);

	if (value.n > STAKES_VALUE_BYTES_MAX)
		raise_to(job, rule->stakes, rule->by_doubt);
	else if (value.n && str_row(text_fold(scratch, value), rule->value, rule->n_value))
		raise_to(job, rule->stakes, rule->by);
}

static void apply(struct arena *scratch, const struct stakes_rule *rule, struct job *job)
{
	for (int i = 0; i < job->n_variable; i++)
		if (variable_is_named(job->variable[i].typed.name, rule->variable))
			match(scratch, rule, job->variable[i].original, job);
	/* A word such as "NA" counts as a missing value, but a rule may list it. */
	for (int i = 0; i < job->n_null; i++)
		if (variable_is_named(job->null[i].name, rule->variable))
			match(scratch, rule, job->null[i].value, job);
}

void stakes_settle(struct job *job, const struct profile *profile)
{
	struct arena *scratch = arena_new();
	const bool by_job = job->has_stakes && job->stakes >= profile->stakes;

	job->stakes_source = by_job ? STR_OF("job") : STR_OF("profile");
	if (!by_job)
		job->stakes = profile->stakes;
	for (int i = 0; i < profile->n_stakes_rule; i++)
		apply(scratch, &profile->stakes_rule[i], job);
	arena_free(scratch);
}

void stakes_stored(struct arena *a, struct job *job, const struct job_row *row)
{
	const int stakes = str_among(row->stakes, stakes_names);

	job->stakes = stakes < 0 ? STAKES_HIGH : (enum stakes)stakes;
	job->stakes_source = arena_str(a, row->stakes_source);
}
