/*
 * loop/job/stakes.c - determines a job's stakes from the job, its profile and the stakes rules.
 */
#include "loop/stakes.h"

#include "base/text.h"

static void raise_to(struct job *job, enum stakes stakes, struct str by)
{
	if (stakes <= job->stakes)
		return;
	job->stakes = stakes;
	job->stakes_source = by;
}

static void apply(struct arena *scratch, const struct stakes_rule *rule, struct job *job)
{
	/* A word such as "NA" counts as a missing value, but a rule may list it. */
	const struct variable *null = str_row(rule->variable, job->null, job->n_null);
	const struct str value =
		text_trim(null ? null->value : job_spec_variable(&job->spec, rule->variable));

	if (value.n > STAKES_VALUE_BYTES_MAX)
		raise_to(job, rule->stakes, rule->by_doubt);
	else if (value.n && str_row(text_fold(scratch, value), rule->value, rule->n_value))
		raise_to(job, rule->stakes, rule->by);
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
