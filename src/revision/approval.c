/*
 * revision/approval.c - lists what a later revision has that its approver did not see.
 */
#include "private.h"

#include "base/text/text.h"
#include "db/query.h"
#include "job/email.h"
#include "job/output.h"
#include "job/variables.h"

static void add_gap(struct buf *gaps, struct approval_gap gap)
{
	buf_put(gaps, &gap, sizeof(gap));
}

/* ---- the recipient ---- */

/* The first two lines of a job's contacts are its first name and its first email address. */
static struct str main_contact(struct str contacts)
{
	const int64_t first = str_find(contacts, STR_OF("\n"), 0);
	const int64_t second = str_find(contacts, STR_OF("\n"), (size_t)(first + 1));

	return second < 0 ? contacts : str_sub(contacts, 0, (size_t)second);
}

/* Without a data subject, any name or address may be that of the recipient. */
static bool has_same_recipient(struct arena *a, const struct job *before, const struct job *job)
{
	const struct str old = variables_contacts(a, before), new = variables_contacts(a, job);

	if (!before->data_subject.p || !job->data_subject.p)
		return str_eq(old, new);
	return str_eq(before->data_subject, job->data_subject) &&
	       str_eq(main_contact(old), main_contact(new));
}

/* Without `send`, the review page shows the first email address as the recipient. */
static struct str addresses_shown(struct arena *a, struct revision revision)
{
	struct str contact = main_contact(variables_contacts(a, revision.job)), name;

	if (revision.profile->send)
		return email_recipients(a, revision.profile, revision.job);
	str_part(&contact, "\n", &name);
	return contact;
}

/* An email can go to another variable than the data subject. */
static bool goes_elsewhere(struct arena *a, struct revision approved, struct revision later)
{
	return later.profile->send &&
	       !str_eq(addresses_shown(a, approved), addresses_shown(a, later));
}

/* ---- printed values ---- */

/* Whether a template, `send` or the layout of @later has a place for the value @v of @owner. Such a
 * value also counts while its line is left out, because it may be the reason for that. */
static bool has_place_for(struct revision later, const struct job *owner,
			  const struct job_variable *v)
{
	const struct profile *profile = later.profile;

	for (int i = 0; i < profile->n_template; i++)
		if (template_prints(output_template(profile, later.job, profile->template[i].field),
				    owner, v))
			return true;
	/* An exported file lists the titles of sources, without the masks that models see. */
	for (int i = 0; i < later.job->spec.n_source; i++)
		if (variable_is_private(v) &&
		    str_has(later.job->spec.sources[i].title, PRIVACY_MASK))
			return true;
	return email_uses(profile, v->typed.name);
}

static const struct job_variable *counterpart(const struct job *job, const struct job_variable *v)
{
	return str_row(v->typed.name, job->variable, job->n_variable);
}

/* A link has the exact value, which formatting may hide. */
static bool is_same_value(const struct job_variable *v, const struct job_variable *other)
{
	if (!other)
		return v->typed.value.n == 0;
	return str_eq(v->typed.value, other->typed.value) &&
	       (!v->typed.exact.p || str_eq(v->typed.exact, other->typed.exact));
}

/* The email may repeat what the approved output had, but not the reverse. */
static bool is_newly_printed(struct revision approved, const struct job_variable *old,
			     struct revision later, const struct job_variable *new)
{
	if (output_prints(approved.profile, approved.job, old))
		return false;
	return output_prints(later.profile, later.job, new) ||
	       (email_prints(later.profile, later.job, new) &&
		!email_prints(approved.profile, approved.job, old));
}

/* Whether @text has @value as whole words, however short it is. */
static bool has_words(struct arena *a, struct str text, struct str value)
{
	value = text_trim(text_fold(a, value));
	for (int64_t at = 0; value.n && (at = str_find(text, value, (size_t)at)) >= 0; at++)
		if (!text_is_word(text_ending_at(text, (size_t)at)) &&
		    !text_is_word(text_at(text, (size_t)at + value.n)))
			return true;
	return false;
}

/* A person may have typed a private value into the text, where no template follows the row. */
static void compare_typed_values(struct arena *a, struct revision approved, struct revision later,
				 struct str text, struct buf *gaps)
{
	text = text_fold(a, text);
	for (int i = 0; i < approved.job->n_variable; i++) {
		const struct job_variable *old = &approved.job->variable[i];

		if (variable_is_private(old) && !is_same_value(old, counterpart(later.job, old)) &&
		    (has_words(a, text, old->typed.value) || has_words(a, text, old->original)))
			add_gap(gaps, (struct approval_gap){GAP_PRINTED_VALUE,
							    .variable = old->typed.name});
	}
}

static void compare_printed_values(struct revision approved, struct revision later,
				   struct buf *gaps)
{
	for (int i = 0; i < later.job->n_variable; i++) {
		const struct job_variable *new = &later.job->variable[i];
		const struct job_variable *old = counterpart(approved.job, new);

		if (!has_place_for(later, later.job, new))
			continue;
		if (!is_same_value(new, old))
			add_gap(gaps, (struct approval_gap){GAP_PRINTED_VALUE,
							    .variable = new->typed.name});
		else if (old && is_newly_printed(approved, old, later, new))
			add_gap(gaps, (struct approval_gap){GAP_NEWLY_PRINTED,
							    .variable = new->typed.name});
	}
	for (int i = 0; i < approved.job->n_variable; i++) {
		const struct job_variable *old = &approved.job->variable[i];

		if (old->typed.value.n && !counterpart(later.job, old) &&
		    has_place_for(later, approved.job, old))
			add_gap(gaps, (struct approval_gap){GAP_PRINTED_VALUE,
							    .variable = old->typed.name});
	}
}

/* ---- stakes ---- */

/* A rule is known by what it says, because its place in the profile may change. */
static struct str cause_identity(struct arena *a, const struct profile *profile,
				 struct stakes_cause cause)
{
	struct buf text = BUF(SIZE_MAX / 2);

	buf_printf(&text, "%d %.*s", cause.code, STR_ARG(cause.name));
	if (cause.code >= STAKES_BY_rule && cause.code <= STAKES_BY_not_a_number) {
		const struct predicate *test = &profile->stakes_rule[cause.rule_no].test;

		buf_str(&text, predicate_text(a, test)); /* which shortens a list */
		for (int i = 0; i < test->n_value; i++)
			buf_printf(&text, "\n%.*s", STR_ARG(test->value[i]));
	}
	return arena_take(a, &text);
}

static void compare_stakes(struct arena *a, struct revision approved, struct revision later,
			   const struct answer *text, struct buf *gaps)
{
	int n_old, n_new, n_known = 0;
	const struct stakes_cause *new =
		stakes_high_causes(a, later.job, later.profile, text, &n_new);
	const struct stakes_cause *old =
		stakes_high_causes(a, approved.job, approved.profile, text, &n_old);
	struct str *known = arena_array(a, struct str, n_old + n_new);

	for (int i = 0; i < n_old; i++)
		known[n_known++] = cause_identity(a, approved.profile, old[i]);
	for (int i = 0; i < n_new; i++) {
		const struct str identity = cause_identity(a, later.profile, new[i]);

		if (str_row(identity, known, n_known))
			continue;
		known[n_known++] = identity;
		add_gap(gaps, (struct approval_gap){GAP_STAKES, .cause = new[i]});
	}
}

/* ---- the rule ---- */

struct approval_gaps approval_find_gaps(struct arena *a, struct revision approved,
					struct revision later, const struct answer *text,
					bool is_edited)
{
	static const struct approval_gap unknown = {.kind = GAP_UNKNOWN};
	struct buf gaps = BUF(SIZE_MAX / 2);

	if (!approved.job || !later.job)
		return (struct approval_gaps){&unknown, 1};
	if (!has_same_visible_values(a, approved, later))
		add_gap(&gaps, (struct approval_gap){.kind = GAP_VISIBLE_VALUE});
	if (!has_same_recipient(a, approved.job, later.job) || goes_elsewhere(a, approved, later))
		add_gap(&gaps, (struct approval_gap){.kind = GAP_RECIPIENT});
	compare_printed_values(approved, later, &gaps);
	if (is_edited)
		compare_typed_values(a, approved, later, text->text, &gaps);
	compare_stakes(a, approved, later, text, &gaps);

	const int n = (int)(gaps.n / sizeof(struct approval_gap));

	return (struct approval_gaps){(const void *)arena_take(a, &gaps).p, n};
}

static struct str describe(struct arena *a, const struct approval_gap *gap)
{
	switch (gap->kind) {
	case GAP_UNKNOWN:
		break;
	case GAP_VISIBLE_VALUE:
		return STR_OF("the values that a model sees have changed");
	case GAP_RECIPIENT:
		return STR_OF("the recipient has changed");
	case GAP_PRINTED_VALUE:
		return arena_printf(a, "%.*s has changed", STR_ARG(gap->variable));
	case GAP_NEWLY_PRINTED:
		return arena_printf(a, "%.*s is newly printed", STR_ARG(gap->variable));
	case GAP_STAKES:
		return arena_printf(a, "high stakes have a new cause: %s",
				    stakes_cause_text(a, gap->cause).p);
	}
	return STR_OF("one of the two jobs cannot be read");
}

const char *approval_verify(struct arena *a, struct str json)
{
	struct json *row = json_or_null(json);
	const struct answer text =
		decision_stored_text(a, member_str(row, "body"), member_str(row, "fields"));
	const struct approval_gaps gaps = approval_find_gaps(
		a, revision_read(a, NULL, json_get(row, "approved_job")),
		revision_read(a, NULL, json_get(row, "job")), &text, member_bool(row, "is_edited"));
	const char *error = NULL;

	if (gaps.n)
		error = arena_printf(a, "the approval of job %s does not cover it, because %s",
				     member_str(row, "approval_no").p, describe(a, gaps.gap).p)
				.p;
	json_free(row);
	return error;
}
