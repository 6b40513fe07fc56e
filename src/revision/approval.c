/*
 * revision/approval.c - lists what a later revision has that its approver did not see.
 */
#include "private.h"

#include "core/job/email.h"
#include "core/job/output.h"
#include "core/job/variables.h"
#include "io/db/query.h"

static void add_gap(struct buf *gaps, struct approval_gap gap)
{
	buf_put(gaps, &gap, sizeof(gap));
}

/* ---- variables ---- */

/* A variable that the job lacks is like an empty one. */
static const struct job_variable *variable_of(struct revision revision, struct str name)
{
	static const struct job_variable none = {.typed.value = STR(""), .original = STR("")};
	const struct job_variable *found =
		str_row(name, revision.job->variable, revision.job->n_variable);

	return found ? found : &none;
}

/* An event has the value as it was submitted, unless it is computed. */
static struct str submitted_value(const struct job_variable *v)
{
	return variable_formula(v).p ? str_c(nullptr) : v->original;
}

/* Formatting may hide a difference that a link or an event shows. */
static bool is_same_value(const struct job_variable *old, const struct job_variable *new)
{
	return str_eq(old->typed.value, new->typed.value) &&
	       str_eq(old->typed.exact, new->typed.exact) &&
	       str_eq(submitted_value(old), submitted_value(new));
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

/* Every variable counts, because an event has them all, and its consumer may use any. */
static void compare_variables(struct revision approved, struct revision later, struct buf *gaps)
{
	for (int i = 0; i < later.job->n_variable; i++) {
		const struct job_variable *new = &later.job->variable[i];
		const struct job_variable *old = variable_of(approved, new->typed.name);

		if (!is_same_value(old, new))
			add_gap(gaps, (struct approval_gap){GAP_VARIABLE, .name = new->typed.name});
		else if (new->typed.value.n && is_newly_printed(approved, old, later, new))
			add_gap(gaps,
				(struct approval_gap){GAP_NEWLY_PRINTED, .name = new->typed.name});
	}
	for (int i = 0; i < approved.job->n_variable; i++) {
		const struct variable *old = &approved.job->variable[i].typed;

		if (old->value.n && !str_row(old->name, later.job->variable, later.job->n_variable))
			add_gap(gaps, (struct approval_gap){GAP_VARIABLE, .name = old->name});
	}
}

/* ---- addresses and fields ---- */

static void compare_addresses(struct arena *a, struct revision approved, struct revision later,
			      struct buf *gaps)
{
	const struct email_addresses old = email_addresses(a, approved.profile, approved.job);
	const struct email_addresses new = email_addresses(a, later.profile, later.job);

	if (!str_eq(old.from, new.from))
		add_gap(gaps, (struct approval_gap){GAP_ADDRESS, .name = STR("from")});
	if (!str_eq(old.to, new.to))
		add_gap(gaps, (struct approval_gap){GAP_ADDRESS, .name = STR("to")});
	if (!str_eq(old.reply_to, new.reply_to))
		add_gap(gaps, (struct approval_gap){GAP_ADDRESS, .name = STR("reply_to")});
	if (!str_eq(old.unsubscribe, new.unsubscribe))
		add_gap(gaps, (struct approval_gap){GAP_ADDRESS, .name = STR("unsubscribe")});
}

/* Returns the name of a field of @output, other than its body, that @other lacks or has with
 * another text. It is absent if there is none. */
static struct str unmatched_field(const struct answer *output, const struct answer *other)
{
	const char *body =
		str_row(STR_OF("body"), output->field, output->n_field) ? "body" : "text";

	for (int i = 0; i < output->n_field; i++) {
		const struct str name = output->field[i].name;

		if (str_is(name, body))
			continue;
		if (!str_row(name, other->field, other->n_field) ||
		    !str_eq(answer_part(output, name), answer_part(other, name)))
			return name;
	}
	return str_c(nullptr);
}

/* An approval of a typed text is for its JSON, byte for byte. */
static bool is_other_value(const struct answer *old, const struct answer *new)
{
	const struct json_node *before = fields_root(old->field, old->n_field);
	const struct json_node *after = fields_root(new->field, new->n_field);

	return before && after ? !str_eq(before->json, after->json) : before != after;
}

static void compare_fields(struct arena *a, struct revision approved, struct revision later,
			   struct buf *gaps)
{
	const struct answer old = output_render(a, approved.profile, approved.job, &approved.text);
	const struct answer new = output_render(a, later.profile, later.job, &later.text);
	struct str name = str_c(nullptr);

	if (is_other_value(&approved.text, &later.text) || is_other_value(&old, &new)) {
		name = STR_OF("text");
	} else if (!fields_root(new.field, new.n_field)) {
		name = unmatched_field(&new, &old);
		name = name.p ? name : unmatched_field(&old, &new);
	}
	if (approved.profile->format != later.profile->format) /* the same body reads differently */
		name = STR_OF("format");
	if (name.p)
		add_gap(gaps, (struct approval_gap){GAP_FIELD, .name = name});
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
			   struct buf *gaps)
{
	int n_old, n_new, n_known = 0;
	const struct stakes_cause *new =
		stakes_high_causes(a, later.job, later.profile, &later.text, &n_new);
	const struct stakes_cause *old =
		stakes_high_causes(a, approved.job, approved.profile, &later.text, &n_old);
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
					struct revision later)
{
	static const struct approval_gap unknown = {.kind = GAP_UNKNOWN};
	struct buf gaps = BUF(SIZE_MAX / 2);

	if (!approved.job || !approved.text.text.p || !later.job)
		return (struct approval_gaps){&unknown, 1};
	if (!has_same_visible_values(a, approved, later))
		add_gap(&gaps, (struct approval_gap){.kind = GAP_VISIBLE_VALUE});
	compare_variables(approved, later, &gaps);
	if (!str_eq(approved.job->data_subject, later.job->data_subject) ||
	    !str_eq(variables_contacts(a, approved.job), variables_contacts(a, later.job)))
		add_gap(&gaps, (struct approval_gap){.kind = GAP_RECIPIENT});
	compare_addresses(a, approved, later, &gaps);
	compare_fields(a, approved, later, &gaps);
	compare_stakes(a, approved, later, &gaps);

	const int n = (int)(gaps.n / sizeof(struct approval_gap));

	return (struct approval_gaps){(const void *)arena_take(a, &gaps).p, n};
}

/* ---- verify ---- */

static struct str describe(struct arena *a, const struct approval_gap *gap)
{
	switch (gap->kind) {
	case GAP_UNKNOWN:
		break;
	case GAP_VISIBLE_VALUE:
		return STR_OF("the values that a model sees have changed");
	case GAP_RECIPIENT:
		return STR_OF("the recipient has changed");
	case GAP_VARIABLE:
	case GAP_FIELD:
		return arena_printf(a, "%.*s has changed", STR_ARG(gap->name));
	case GAP_ADDRESS:
		return arena_printf(a, "send.%.*s has changed", STR_ARG(gap->name));
	case GAP_NEWLY_PRINTED:
		return arena_printf(a, "%.*s is newly printed", STR_ARG(gap->name));
	case GAP_STAKES:
		return arena_printf(a, "high stakes have a new cause: %s",
				    stakes_cause_text(a, gap->cause).p);
	}
	return STR_OF("one of the two jobs cannot be read");
}

/* Whether this gap has ended an approval in 0.4.0 too. sql/invariants.sql checks the recipient. */
static bool counted_in_0_4_0(const struct approval_gap *gap, struct revision approved,
			     struct revision later)
{
	if (gap->kind == GAP_VARIABLE) {
		const struct job_variable *new = variable_of(later, gap->name);

		return !str_eq(variable_of(approved, gap->name)->typed.value, new->typed.value) &&
		       (output_prints(later.profile, later.job, new) ||
			email_uses(later.profile, gap->name));
	}
	return gap->kind != GAP_RECIPIENT && gap->kind != GAP_ADDRESS && gap->kind != GAP_FIELD;
}

const char *approval_verify(struct arena *a, struct str json)
{
	struct json *row = json_or_null(json);
	const struct revision approved = revision_read(a, nullptr, json_get(row, "approved_job"));
	const struct revision later = revision_read(a, nullptr, json_get(row, "job"));
	const struct approval_gaps gaps = approval_find_gaps(a, approved, later);
	const char *error = nullptr;

	for (int i = 0; i < gaps.n && !error; i++) {
		if (member_bool(row, "is_of_0_4_0") &&
		    !counted_in_0_4_0(&gaps.gap[i], approved, later))
			continue;
		error = arena_printf(a, "the approval of job %s does not cover it, because %s",
				     member_str(row, "approval_no").p, describe(a, &gaps.gap[i]).p)
				.p;
	}
	json_free(row);
	return error;
}
