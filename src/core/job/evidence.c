/*
 * core/job/evidence.c - gathers the texts of a job and of its profile that a draft may copy from.
 */
#include "bind.h"

#include "base/format/markdown.h"
#include "core/check/grounding.h"
#include "core/check/schema.h"
#include "core/job/kept.h"
#include "core/job/output.h"
#include "core/job/standard.h"

/* A typed draft is submitted as JSON, where its values have escapes. */
static struct str submitted_part(struct arena *a, const struct job *job,
				 const struct profile *profile, int i)
{
	const struct str text = job->submitted_draft.text[i];

	return profile->schema ? answer_of_json(a, nullptr, text).text : text;
}

static struct texts wording_of(struct arena *a, const struct job *job,
			       const struct profile *profile)
{
	struct str *text = arena_array(a, struct str, job->submitted_draft.n + 1);
	int n = 0;

	for (; n < job->submitted_draft.n; n++)
		text[n] = submitted_part(a, job, profile, n);
	text[n++] = profile->prompt[job->spec.language][ROLE_GENERATOR];
	return (struct texts){text, n};
}

static bool has_figures(const struct job *job)
{
	const struct job_spec *spec = &job->spec;
	bool has = spec->n_source > 0;

	for (int i = 0; i < spec->n_variable - (job->today_variable != nullptr); i++)
		has |= str_has_any(spec->variable[i].value, "0123456789");
	return has;
}

/* Under a narrow check, a submitted draft may have amounts beside those of the job. If it has none
 * of those, one of its own probably contradicts them, which matters if no critic would notice. */
static bool keeps_amounts(struct arena *a, const struct job *job, const struct profile *profile,
			  const struct check *check)
{
	bool keeps = profile_derived_policy(profile) == DERIVED_TO_CRITIC;

	if (!check->is_narrow || !check_takes_formulas(check, &job->spec))
		return false;
	for (int i = 0; i < job->submitted_draft.n && !keeps; i++)
		keeps = grounding_repeats_amount(a, evidence_new(a, &job->spec),
						 submitted_part(a, job, profile, i));
	return keeps;
}

/* A lenient check must not repair away what a person has submitted for proofreading. So that draft
 * supports its links, and its figures too unless the job has some to compare them with. */
static void add_submitted_draft(struct evidence *e, const struct job *job,
				const struct profile *profile, const struct check *check)
{
	const bool keeps_figures =
		job->submitted_draft.n > 0 &&
		(!has_figures(job) || keeps_amounts(e->arena, job, profile, check));

	for (int i = 0; i < job->submitted_draft.n; i++) {
		const struct str text = submitted_part(e->arena, job, profile, i);
		struct link_finder finder = {e->arena, text, .with_phones = true};

		if (keeps_figures && check->is_narrow)
			grounding_add_amounts(e, text, STR_OF("draft"));
		else if (keeps_figures)
			evidence_add(e, text, STR_OF("draft"), UNTRUSTED);
		for (struct link link; link_next(&finder, &link);)
			evidence_add(e, span_text(text, link.span), STR_OF("draft"), UNTRUSTED);
	}
}

static void add_descriptions(struct evidence *e, const struct schema *s)
{
	if (!s)
		return;
	if (s->description.n > 0)
		evidence_add(e, s->description, STR_OF("profile"), TRUSTED);
	for (int i = 0; i < s->n_member; i++)
		add_descriptions(e, s->member[i].schema);
	for (int i = 0; i < s->n_branch; i++)
		add_descriptions(e, s->branch[i]);
	add_descriptions(e, s->item);
}

/* A narrow check accepts the amounts and links of all that the profile tells the generator. */
static void add_instructions(struct evidence *e, const struct job *job,
			     const struct profile *profile)
{
	for (const struct check *c = profile->check; c < profile->check + profile->n_check; c++) {
		if (!c->is_narrow || !check_takes_formulas(c, &job->spec))
			continue;
		evidence_add(e, profile->prompt[job->spec.language][ROLE_GENERATOR],
			     STR_OF("profile"), TRUSTED);
		add_descriptions(e, profile->schema);
		return;
	}
}

/* Only the user's words are trusted. A value may complete a URL, but cannot choose its host. */
static void add_standard_text(struct evidence *e, const struct job *job,
			      const struct profile *profile)
{
	const struct str source = STR("profile");

	if (!job->standard_text)
		return;
	for (int i = 0; i < profile->standard->n_draft; i++)
		evidence_add(e, standard_template(profile, job, profile->standard->draft[i].field),
			     source, TRUSTED);
	if (!job->is_standard_safe)
		return;

	struct link_finder finder = {e->arena, job->standard_text->text, .with_phones = true};

	if (profile->format == OUTPUT_MARKDOWN)
		finder.text = markdown_restore_less_than(e->arena, finder.text);
	evidence_add(e, finder.text, source, UNTRUSTED);
	for (struct link link; link_next(&finder, &link);)
		if (link.kind == LINK_PHONE ||
		    (link.kind == LINK_URL && !link_is_bare_domain(&link)))
			evidence_add(e, span_text(finder.text, link.span), source, TRUSTED);
}

static bool has_private_amount(const struct job *job)
{
	for (int i = 0; i < job->n_variable; i++)
		if (variable_is_private(&job->variable[i]) &&
		    job->variable[i].typed.type == VARIABLE_MONEY)
			return true;
	return false;
}

struct evidence *job_evidence(struct arena *a, const struct job *job, const struct profile *profile)
{
	struct evidence *e = evidence_new(a, &job->spec);

	/* The issues of a job's first round may quote the errors of its draft. Later ones are a
	 * reviewer's, as are those that it has kept. */
	const int n_kept = job->kept ? job->kept->change_requests.n : 0;

	for (int i = 0; i < (job->round > 0 ? job->n_issue : n_kept); i++)
		evidence_add(e, job->issue[i].suggestion, STR_OF("issues"), UNTRUSTED);
	for (int i = 0; i < profile->n_constraint; i++)
		evidence_add(e, localized_text(&profile->constraint[i], job->spec.locale),
			     STR_OF("profile"), TRUSTED);
	for (int i = 0; i < profile->n_template; i++) {
		evidence_add(e, output_template(profile, job, profile->template[i].field),
			     STR_OF("profile"), TRUSTED);
		e->last->needs_words = true;
	}
	add_instructions(e, job, profile);
	e->has_private_amount = has_private_amount(job);
	add_standard_text(e, job, profile);
	computed_add_evidence(e, job, profile);
	evidence_add_checks(e, profile->check, profile->n_check, STR_OF("profile"), TRUSTED);
	for (int i = 0; i < profile->n_check; i++)
		if (grounding_is_lenient(&profile->check[i]) &&
		    (!profile->check[i].is_narrow || check_applies(&profile->check[i], &job->spec)))
			add_submitted_draft(e, job, profile, &profile->check[i]);
	for (int i = 0; job->spec.excerpts && i < job->submitted_draft.n; i++)
		figures_keep_copied(e, submitted_part(a, job, profile, i));
	if (job->spec.excerpts && job->kept && job->kept->edit_no && kept_has_text(job))
		figures_keep_copied(e, kept_text(a, job->kept, profile).text);
	e->wording = wording_of(a, job, profile);
	return e;
}
