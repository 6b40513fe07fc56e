/*
 * core/job/bind.h - the steps of job_bind() and job_restore(). Errors are as for those functions.
 */
#ifndef JOB_BIND_H
#define JOB_BIND_H

#include "base/locale/locale.h"
#include "core/job/variables.h"

/* Like ERR_SET(), for an error whose place is the variable @name, a struct str. */
#define ERR_IN_VARIABLE(err, result, name, ...)                                                    \
	(ERR_SET((err), (void)0, __VA_ARGS__), err_in((err), "variables.%.*s", STR_ARG(name)),     \
	 (result))

/* Other values are an address, or are written by this program. */
static inline bool is_free_text(const struct variable *variable)
{
	return variable->type == VARIABLE_STRING || variable->type == VARIABLE_NAME;
}

static inline bool is_address(const struct variable *variable)
{
	return variable->type == VARIABLE_EMAIL || variable->type == VARIABLE_URL;
}

/* ---- read.c ---- */

/* Like job_read(), with the identity, the salt and the values of Kafka headers as stored. */
[[nodiscard]] enum dead_reason job_read_stored(struct arena *a, const struct stored_job *,
					       struct job *out, struct err *err);

void job_set_locale(struct job *, const struct locale *);

/* ---- kept.c ---- */

/* Puts the requests of job->kept before the job's issues. Like earlier issues, they are closed. */
void kept_add_requests(struct arena *a, struct job *);

/* ---- variables.c: the first two set job->variable, after variables_select() ---- */

/* Parses and formats the values of a new job. */
[[nodiscard]] enum dead_reason variables_parse(struct arena *a, struct job *,
					       const struct profile *, struct err *err);

/* Takes the values of a stored job from @formatted, see variables_formatted_json(). */
[[nodiscard]] enum dead_reason variables_restore(struct arena *a, struct job *,
						 const struct profile *, struct str formatted,
						 struct err *err);

/* Whether the names and addresses of a stored job would be accepted today. If not, sets *err. */
[[nodiscard]] bool variables_recheck(const struct job *, struct err *err);

/* Reports that @name has no value, although @who requires it, with a hint at the likely cause. */
[[nodiscard]] enum dead_reason variables_missing(const struct job *, struct str name,
						 const char *who, struct err *err);

/* ---- computed.c ---- */

/* Sets *exact to the result of spec->formula, and completes @spec so that value_read() can format
 * that. @currency is the declared one, if any. *has_passed says whether it counts back into the
 * past from a date that has not passed. Returns false if the job has no such result. */
[[nodiscard]] bool computed_evaluate(struct arena *a, const struct job *, const struct profile *,
				     struct value_spec *spec, struct str currency,
				     struct str *exact, bool *has_passed, struct err *err);

/* Adds the periods in the formulas of the job's public dates, so that a draft may state them. */
void computed_add_evidence(struct evidence *, const struct job *, const struct profile *);

/* ---- privacy.c ---- */

/* Rejects a job that repeats a private value in a place where it cannot be masked. */
[[nodiscard]] enum dead_reason privacy_validate(const struct job *, struct err *err);

/* Fills job->spec.variable, and masks the private values in the job's text for the models. */
void privacy_apply(struct arena *a, struct job *);

/* ---- feasible.c ---- */

/* Rejects a job if a value that its output must include is missing or fails a hard check, or if its
 * sources and variables do not fit its limits. */
[[nodiscard]] enum dead_reason feasible_validate(const struct job *, const struct profile *,
						 struct err *err);

#endif
