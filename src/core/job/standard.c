/*
 * core/job/standard.c - fills in a profile's standard text, and tests the conditions for it.
 */
#include "core/job/standard.h"

#include "base/text/text.h"
#include "bind.h"
#include "condition.h"
#include "core/job/stakes.h"
#include "output/render.h"

/* ---- languages ---- */

/* Unlike a footer, a whole letter is of no use in another language, so `default` has only one. */
static bool has_language(const struct localized *texts, const struct job *job,
			 const struct profile *profile)
{
	const struct str own = profile->locale.code.p ? profile->locale.code : STR_OF("en");

	for (const struct translation *t = texts->translation; t < texts->translation + texts->n;
	     t++)
		if (str_is(t->tag, LOCALIZED_DEFAULT)
			    ? str_eq(own, job_spec_language_code(&job->spec))
			    : locale_match(t->tag, job->spec.locale) > 0)
			return true;
	return false;
}

/* ---- values ---- */

static struct str unprintable(struct arena *a, struct str variable)
{
	return arena_printf(a, "value:%.*s", STR_ARG(variable));
}

/* Applies the rule for the values that a template prints. What that leaves to a person is left to
 * the loop here. Returns the absent string if all values are safe. */
static struct str find_unsafe_value(struct arena *a, const struct job *job,
				    const struct profile *profile)
{
	const struct str prefix = STR("variables.");
	struct doubt doubt = {0};
	struct err err = {0};
	struct screening s = screening_new(job, profile, &err);
	enum dead_reason reason = DEAD_NONE;

	s.doubt = &doubt;
	for (int i = 0; i < profile->standard->n_draft && reason == DEAD_NONE; i++) {
		const struct str field = profile->standard->draft[i].field;

		reason = validate_template(&s, field, standard_template(profile, job, field),
					   STR_OF(""));
	}
	arena_free(s.scratch);
	if (reason != DEAD_NONE)
		return unprintable(a, str_sub(err_place(&err), prefix.n, sizeof(err.text)));
	return doubt.why ? unprintable(a, doubt.variable) : str_c(nullptr);
}

/* Returns a copy of @job whose values are masked as they are for models, which may see a draft. */
static struct job with_masks(struct arena *a, const struct job *job)
{
	struct job_variable *variable = arena_array(a, struct job_variable, job->n_variable);
	struct job masked = *job;

	for (int i = 0, n = 0; i < job->n_variable; i++) {
		variable[i] = job->variable[i];
		if (!variable_is_private(&variable[i]))
			variable[i].typed = job->spec.variable[n++];
	}
	masked.variable = variable;
	return masked;
}

/* Returns NULL if a part is too large. *is_whole says whether no part is left empty. */
static const struct answer *fill(struct arena *a, const struct job *job,
				 const struct profile *profile, bool *is_whole)
{
	const struct job masked = job->is_masked ? with_masks(a, job) : *job;
	struct answer *text = arena_alloc(a, sizeof(*text));
	struct str part[FIELDS_MAX];
	int n;
	const struct str *field = profile_parts(profile, &n);

	*is_whole = true;
	for (int i = 0; i < n; i++) {
		const struct str template = standard_template(profile, job, field[i]);

		part[i] = render_frame(a, profile, &masked, field[i], template).after;
		if (!part[i].p)
			return nullptr;
		part[i] = str_trim(part[i]);
		*is_whole &= text_trim(part[i]).n > 0;
	}
	answer_join(a, profile, part, text);
	return text;
}

/* ---- the rule ---- */

/* No condition can test these, and no fixed text can follow them. If the profile has no task, all
 * of its jobs bring one. */
static bool has_own_instructions(const struct job *job, const struct profile *profile)
{
	return job->spec.n_constraint > 0 ||
	       (profile->task.p && !str_eq(str_trim(job->spec.task), str_trim(profile->task)));
}

const struct standard_condition *standard_unmet_condition(const struct job *job,
							  const struct profile *profile)
{
	const struct standard_text *standard = profile->standard;

	for (int i = 0; standard && i < standard->n_when; i++)
		if (!condition_test(job, standard->when[i].variable, &standard->when[i].test).all)
			return &standard->when[i];
	return nullptr;
}

/* Returns the absent string if the rule chooses the job. */
static struct str find_exception(struct arena *a, const struct job *job,
				 const struct profile *profile)
{
	const struct standard_text *standard = profile->standard;
	const struct standard_condition *unmet = standard_unmet_condition(job, profile);

	if (unmet)
		return arena_printf(a, "condition:%.*s", STR_ARG(unmet->variable));
	if (has_own_instructions(job, profile))
		return STR_OF("instructions");
	for (int i = 0; i < standard->n_draft; i++)
		if (!has_language(&standard->draft[i].text, job, profile))
			return STR_OF("language");
	return str_c(nullptr);
}

struct str standard_fill(struct arena *a, struct job *job, const struct profile *profile)
{
	bool is_whole;

	job->is_standard_safe = false; /* so that it does not vouch for its own values */
	job->standard_text = fill(a, job, profile, &is_whole);

	const struct str exception = find_exception(a, job, profile);
	const struct str unsafe = find_unsafe_value(a, job, profile);

	job->is_standard_safe = job->standard_text && is_whole && !unsafe.p;
	if (exception.p || unsafe.p)
		return exception.p ? exception : unsafe;
	if (!job->is_standard_safe ||
	    output_find_defect(a, profile, job, job->standard_text).field.p)
		return unprintable(a, STR_OF(""));
	return STR_OF(STANDARD_USED);
}
