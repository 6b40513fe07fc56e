/*
 * core/job/screening.c - runs the hard checks that prohibit something on one value of a job.
 */
#include "screening.h"

/* The word on each side keeps "1. FC Köln" from looking like the start of a list. */
#define BEFORE_VALUE "x "
#define AFTER_VALUE " x"

struct screening screening_new(const struct job *job, const struct profile *profile,
			       struct err *err)
{
	struct screening s = {arena_new(), job, profile, .err = err};

	/* Unlike in a draft, a private address or text vouches for itself as a public one does. */
	s.evidence = job_evidence(s.scratch, job, profile);
	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable;
	     v++) {
		if (!variable_is_private(v) || !(is_address(&v->typed) || is_free_text(&v->typed)))
			continue;
		evidence_add(s.evidence, v->typed.value, v->typed.name,
			     v->typed.type == VARIABLE_URL ? TRUSTED : UNTRUSTED);
		s.evidence->last->variable = &v->typed;
	}
	return s;
}

const struct check *screening_check(const struct screening *s, int i)
{
	const int own = i - s->profile->n_check;

	if (own < 0)
		return &s->profile->check[i];
	return own < s->job->spec.n_check ? &s->job->spec.check[own] : nullptr;
}

/* Whether @field is @outer, or a path below it. */
static bool is_within(struct str field, struct str outer)
{
	return field.p && str_starts(field, outer.p) &&
	       (field.n == outer.n || strchr(".[", field.p[outer.n]));
}

/* An absent @field means anywhere in the draft, so a check of one field can be avoided. */
static bool prohibits_in(const struct screening *s, const struct check *check, struct str field)
{
	return check->hard && check->type->prohibits && check_applies(check, &s->job->spec) &&
	       (!check->field.p || is_within(field, check->field) ||
		(!field.p && s->profile->n_field == 1));
}

/* Nobody chooses the words and signs in an address, so only its host is judged. */
static bool can_judge(const struct check *check, const struct variable *variable)
{
	return is_free_text(variable) ||
	       (is_address(variable) && strcmp(check->type->name, "urls") == 0);
}

static enum screened run_check(struct screening *s, const struct check *check,
			       const struct variable *variable, struct checked *checked)
{
	struct check_result result;

	if (!checked->text.p)
		checked->text = arena_printf(s->scratch, BEFORE_VALUE "%.*s" AFTER_VALUE,
					     STR_ARG(variable->value));
	check_run(s->scratch, check, &s->job->spec, checked, &result);
	/* The brackets of a value are meant, even if the evidence has only its masked form. */
	if (result.status != CHECK_FAILED || !check_is_hard(&result) || result.only_presumed)
		return SCREENED_PASSED;
	return result.message[0].id == MSG_too_many_checks ? SCREENED_UNDECIDED : SCREENED_FAILED;
}

void screening_doubt(struct screening *s, enum stakes_code why, struct str variable)
{
	if (s->doubt)
		doubt_add(s->doubt, why, variable);
}

/* These checks go by appearance, and "XXX-Large" only looks like a placeholder. The others enforce
 * a list that the profile gives. Markup in a value that a draft must copy is not worth a repair. */
static bool leaves_doubt(const struct screening *s, const struct check *check)
{
	return check->overridable && (strcmp(check->type->name, "no_placeholders") == 0 ||
				      (s->doubt && strcmp(check->type->name, "plain_text") == 0));
}

enum screened screening_run(struct screening *s, const struct variable *variable, struct str field)
{
	struct checked checked = {
		.scratch = s->scratch, .evidence = s->evidence, .shared_usage = &s->usage};
	const struct check *check;

	for (int i = 0; (check = screening_check(s, i)); i++) {
		if (!prohibits_in(s, check, field) || !can_judge(check, variable))
			continue;

		const enum screened result = run_check(s, check, variable, &checked);

		if (result == SCREENED_FAILED && leaves_doubt(s, check))
			screening_doubt(s, STAKES_BY_markup, variable->name);
		else if (result == SCREENED_FAILED)
			return ERR_IN_VARIABLE(
				s->err, result, variable->name,
				"contains %s, which fails the check \"%s\"; "
				"correct the value, because the output must include it",
				check->type->prohibits, check->name.p);
		if (result == SCREENED_UNDECIDED)
			return ERR_IN_VARIABLE(s->err, result, variable->name,
					       "the values are too long for the check "
					       "\"%s\"; shorten them",
					       check->name.p);
	}
	return SCREENED_PASSED;
}
