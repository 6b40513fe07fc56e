/*
 * core/job/computed.c - the variables that a profile computes with a formula.
 *
 * When a profile is loaded, each formula is evaluated without values, which shows its errors and
 * its operands. At intake it is evaluated with those of the job. A formula can use only the
 * computed variables above it, so one pass in the order of the declarations is enough.
 */
#include "bind.h"

#include "core/check/variable_formula.h"

/* Has each declaration at its position, and then `today`. Without @job, none has a value. */
static struct formula_scope scope_of(struct arena *a, const struct profile *profile,
				     const struct job *job)
{
	struct variable *variable = arena_array(a, struct variable, profile->n_variable + 1);
	bool *varies = arena_array(a, bool, profile->n_variable + 1);

	for (int i = 0; i < profile->n_variable; i++) {
		const struct declaration *d = &profile->variable[i];
		const struct job_variable *own =
			job ? str_row(d->name, job->variable, job->n_variable) : nullptr;

		variable[i] = own ? own->typed : (struct variable){.name = d->name};
		variable[i].type = d->value.type;
		varies[i] = d->depends_on_today;
		if (!job)
			variable[i].currency = value_spec_currency(&d->value);
	}
	variable[profile->n_variable] =
		(struct variable){STR(TODAY_VARIABLE), .type = VARIABLE_DATE,
				  .exact = job ? job->today : str_c(nullptr)};
	varies[profile->n_variable] = true;
	return (struct formula_scope){variable, profile->n_variable + 1, varies, profile->holidays};
}

bool computed_declare(struct arena *a, const struct profile *profile, struct declaration *own,
		      struct err *err)
{
	const struct formula_scope scope = scope_of(a, profile, nullptr);
	struct formula_result result;

	if (!formula_compute(a, &scope, &own->value, own->value.currency, &result, err))
		return false;
	own->depends_on_today = result.is_used[profile->n_variable];
	own->is_deadline =
		own->value.type == VARIABLE_DATE && result.counts_back && !own->value.is_history;
	own->operand = result.is_used;
	for (int i = 0; i < profile->n_variable; i++) {
		const struct declaration *operand = &profile->variable[i];

		if (!result.is_used[i])
			continue;
		if (operand == own)
			return ERR_SET(err, false, "%s cannot be computed from itself",
				       own->name.p);
		if (operand > own && operand->value.formula.p)
			return ERR_SET(err, false, "%s is computed later; declare it above %s",
				       operand->name.p, own->name.p);
		own->value.is_private |= operand->value.is_private;
		own->depends_on_today |= operand->depends_on_today;
	}
	/* Otherwise a row would become invalid overnight, which cancels its job. */
	if (own->depends_on_today && own->value.min.p)
		return ERR_SET(err, false,
			       "it depends on `today`, so it can have no `min`; choose rows by "
			       "their dates with input.filter");
	return true;
}

bool computed_evaluate(struct arena *a, const struct job *job, const struct profile *profile,
		       struct value_spec *spec, struct str currency, struct str *exact,
		       bool *has_passed, struct err *err)
{
	const struct formula_scope scope = scope_of(a, profile, job);
	struct formula_result result;
	int missing = 0;

	if (!formula_compute(a, &scope, spec, currency, &result, err))
		return false;
	while (!result.exact.p && !(result.is_used[missing] && !scope.variable[missing].exact.p))
		missing++;
	if (!result.exact.p)
		return ERR_SET(err, false, "%s has no value", scope.variable[missing].name.p);
	*exact = result.exact;
	*has_passed = job->today.p && result.counted_from.p &&
		      str_cmp(result.exact, job->today) < 0 &&
		      str_cmp(result.counted_from, job->today) >= 0;
	if (spec->type == VARIABLE_MONEY && !currency.p)
		spec->currency = result.currency;
	if (spec->type == VARIABLE_PERCENT)
		spec->format = STR_OF("percent");
	return true;
}

void computed_add_evidence(struct evidence *e, const struct job *job, const struct profile *profile)
{
	for (int i = 0; i < job->n_variable; i++) {
		const struct declaration *d = job->variable[i].declaration;

		if (!d || !d->value.formula.p || d->value.is_private ||
		    d->value.type != VARIABLE_DATE)
			continue;

		struct arena *scratch = arena_new();
		const struct formula_scope scope = scope_of(scratch, profile, nullptr);
		struct formula_result result;
		struct err unused;

		if (formula_compute(scratch, &scope, &d->value, str_c(nullptr), &result, &unused) &&
		    result.periods.p)
			evidence_add(e, arena_str(e->arena, result.periods), STR_OF("profile"),
				     TRUSTED);
		arena_free(scratch);
	}
}
