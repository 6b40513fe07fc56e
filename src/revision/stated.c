/*
 * revision/stated.c - what unsent.c and outdated.c share to compare a text with a newer row.
 */
#include "private.h"

#include "base/text/text.h"
#include "core/job/email.h"
#include "core/job/output.h"
#include "core/job/standard.h"
#include "core/job/variables.h"
#include "core/loop/standard.h"

const struct job *revision_bind(struct arena *a, const struct profile *profile, struct str message,
				struct str today)
{
	struct job *job = arena_alloc(a, sizeof(*job));
	struct err unused;

	if (job_read(a, &(struct record){.value = message}, job, &unused) != DEAD_NONE)
		return NULL;
	job->today = today;
	if (job_bind(a, job, profile, &unused) != DEAD_NONE)
		return NULL;
	standard_choose(a, job, profile);
	return job;
}

struct str revision_prose(struct arena *a, const struct job *job, bool is_draft)
{
	struct buf text = BUF(SIZE_MAX / 2);

	for (int i = 0; is_draft && i < job->n_draft_part; i++)
		buf_printf(&text, "%.*s\n", STR_ARG(job->draft[i].value));
	for (int i = 0; !is_draft && i < job->spec.n_source; i++)
		buf_printf(&text, "%.*s\n", STR_ARG(job->spec.sources[i].text));
	if (!is_draft)
		buf_str(&text, job->spec.task);
	return arena_take(a, &text);
}

bool is_in_fixed_text(const struct profile *profile, const struct job *job,
		      const struct job_variable *v)
{
	int n_part;
	const struct str *part = profile_parts(profile, &n_part);

	if (!v->typed.value.n)
		return false;
	for (int i = 0; i < n_part && standard_is_used(job); i++)
		if (template_prints(standard_template(profile, job, part[i]), job, v))
			return true;
	return output_prints(profile, job, v) || email_prints(profile, job, v);
}

int count_phrase(struct str text, struct str phrase)
{
	int n = 0;

	for (int64_t at = 0; phrase.n && (at = str_find(text, phrase, (size_t)at)) >= 0; at++)
		n += !text_in_word(text, (size_t)at) && !text_in_word(text, (size_t)at + phrase.n);
	return n;
}
