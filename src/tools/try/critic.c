/*
 * tools/try/critic.c - warns when a critic fails nearly every draft, which would fill the review
 * queue. It only reports: no verdict changes because a critic seems confused.
 */
#include "critic.h"

#include <errno.h>

/* One hard job alone yields several failed drafts. A critic that fails each first draft and passes
 * its refinement is at 50%. */
enum { JOBS_MIN = 3, REJECTED_PERCENT_MIN = 85 };

/* A failed check or a tool's finding is not the critic's doing, so neither counts. */
static bool is_rejection(const struct profile *profile, const struct critique *critique)
{
	for (int i = 0; i < critique->n_issue; i++)
		if (critique->issue[i].severity >= profile->severity_threshold)
			return true;
	return !critique_passes(profile, critique);
}

/* The verdict on a draft is its last valid critique, so a draft may have none. */
void try_count_verdicts(struct trial_job *job, const struct history *h)
{
	const struct critique *end = h->critique + h->n_critique;

	for (const struct critique *c = h->critique; c < end; c++) {
		if (c != history_critique_of(h, c->draft_no))
			continue;
		job->n_judged++;
		job->n_rejected += is_rejection(h->profile, c);
	}
}

static void put_if_weak(struct terminal *term, const struct context *ctx,
			const struct trial_job *jobs, int64_t n, const char *path,
			const struct profile *p)
{
	int n_job = 0, n_judged = 0, n_rejected = 0;

	for (const struct trial_job *job = jobs; job < jobs + n; job++) {
		if (job->profile != p)
			continue;
		n_job += job->n_judged > 0;
		n_judged += job->n_judged;
		n_rejected += job->n_rejected;
	}
	if (n_job < JOBS_MIN || 100 * n_rejected < REJECTED_PERCENT_MIN * n_judged)
		return;
	terminal_say(term, "\nWarning: the critic, {}, ", p->model[ROLE_CRITIC].id);
	terminal_printf(term,
			"failed %d of the %d drafts that it judged.\n"
			"If they look right to you, it is too weak, and will fill your review "
			"queue. You can:\n"
			"  - Test it:",
			n_rejected, n_judged);
	terminal_shell_word(term, program_invocation_name);
	terminal_say(term, " profile test {} --from", p->name);
	terminal_shell_word(term, strcmp(path, "-") == 0 ? "FILE" : path);
	terminal_printf(term, "\n");
	terminal_say(term, "  - Use another model: change the id and prices of models.{} in {}\n",
		     p->model[ROLE_CRITIC].name, str_c(ctx->settings.path));
	terminal_say(term, "  - Rely on the checks alone: set `mode: repair` in {}.yaml\n",
		     str_c(settings_profile_path(ctx->a, &ctx->settings, p->name)));
	terminal_printf(term, "    A draft may then only copy figures, not calculate them.\n\n");
}

void try_put_weak_critics(struct terminal *term, const struct context *ctx,
			  const struct trial_job *jobs, int64_t n, const char *path)
{
	for (int i = 0; i < n; i++) {
		int first = 0;

		while (jobs[first].profile != jobs[i].profile)
			first++;
		if (first == i)
			put_if_weak(term, ctx, jobs, n, path, jobs[i].profile);
	}
}
