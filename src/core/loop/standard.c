/*
 * core/loop/standard.c - runs the checks on a job's standard text.
 *
 * This happens before the loop starts, so a text that fails is never one of the job's drafts, and
 * the job then runs like any other.
 */
#include "core/loop/standard.h"

#include "core/job/value_doubts.h"
#include "core/loop/history.h"

/* No critic reads the text, so a figure that would be left to one fails too. */
static bool objects(const struct check_result *result)
{
	for (int i = 0; i < result->figures.n; i++)
		if (!result->figures.figure[i].source.p)
			return true;
	return result->status == CHECK_FAILED;
}

static void run_checks(struct arena *a, struct job *job, const struct profile *profile)
{
	const struct history history = {.arena = arena_new(), .profile = profile, .job = job};
	struct draft draft = draft_of_answer(job->standard_text);

	history_check_draft(&history, &draft);
	for (int i = 0; i < draft.n_result && standard_is_used(job); i++)
		if (objects(&draft.result[i]))
			job->standard =
				arena_printf(a, "check:%.*s", STR_ARG(draft.result[i].check->name));
	arena_free(history.arena);
}

void standard_choose(struct arena *a, struct job *job, const struct profile *profile)
{
	if (!profile->standard || job->n_draft_part)
		return;
	job->standard = standard_fill(a, job, profile);
	if (standard_is_used(job))
		run_checks(a, job, profile);
	value_doubts_raise_stakes(a, job, profile);
}
