/*
 * loop/job/job.c - binds a job to its profile, and derives its key, its tags and the data that its
 * checks rely on.
 */
#include "loop/job.h"

#include "base/decimal.h"
#include "base/suggest.h"
#include "check/entity/facts.h"
#include "loop/job/given.h"
#include "loop/stakes.h"

#include <inttypes.h>

enum { TAGS_JSON_BYTES_MAX = 64 << 10 };

/* A job may lower a limit but not raise it. The stored value is multiplied by @scale, and is @unset
 * if the job uses the profile's limit. */
static bool bind_limit(const char *name, int64_t *own, int64_t allowed, int64_t unset,
		       int64_t scale, struct err *err)
{
	if (*own > allowed)
		return ERR_SET(err, false, "limits.%s: is %s, the profile allows at most %s", name,
			       decimal_format(*own, scale).text,
			       decimal_format(allowed, scale).text);
	if (*own == unset)
		*own = allowed;
	return true;
}

/* Reports that the variable @name has no value, with a hint about the likely cause. */
static enum dead_reason explain_missing(const struct job *job, const struct check *check,
					struct str name, struct err *err)
{
	const struct variable *null = str_row(name, job->null, job->n_null);
	struct suggest near = {.wanted = name};
	struct err hint = {""};

	for (int i = 0; i < job->spec.n_variable; i++)
		suggest_offer(&near, job->spec.variable[i].name);
	if (null)
		(void)err_set(&hint, ST_INVALID, "; \"%.*s\" is treated as a missing value",
			      STR_ARG(null->value));
	else if (near.best.p && near.distance < name.n && !str_eq(near.best, name))
		(void)err_set(&hint, ST_INVALID,
			      "; if you meant \"%.*s\", rename it (CSV: --map '%.*s=%.*s')",
			      STR_ARG(near.best), STR_ARG(name), STR_ARG(near.best));
	return ERR_SET(err, DEAD_missing_field,
		       "variables.%.*s: has no value, but the profile's check \"%.*s\" "
		       "requires it%s",
		       STR_ARG(name), STR_ARG(check->name), hint.text);
}

/* A hard check whose variable is missing can never pass, so reject the job before paying for
 * calls. */
static enum dead_reason check_variables(const struct job *job, const struct profile *profile,
					struct err *err)
{
	for (int i = 0; i < profile->n_check; i++) {
		const struct check *check = &profile->check[i];
		const struct str name = check->hard ? check_lacks(check, &job->spec) : str_c(NULL);
		if (name.p)
			return explain_missing(job, check, name, err);
	}
	return DEAD_NONE;
}

enum dead_reason job_bind(struct job *job, const struct profile *profile, struct err *err)
{
	struct limits *own = &job->limits;
	const struct limits *allowed = &profile->limits;

	for (int i = 0; i < job->spec.n_check; i++)
		if (str_row(job->spec.check[i].name, profile->check, profile->n_check))
			return ERR_SET(err, DEAD_out_of_range,
				       "checks[%d].name: the profile has a check with this name; "
				       "choose another",
				       i);
	for (int i = 0; i < job->spec.n_check; i++)
		if (job->spec.check[i].field.p &&
		    !str_row(job->spec.check[i].field, profile->field, profile->n_field))
			return ERR_SET(err, DEAD_out_of_range,
				       "checks[%d].field: the profile has no such field", i);
	if (!bind_limit("max_refinements", &own->max_refinements, allowed->max_refinements,
			REFINEMENTS_UNSET, 1, err) ||
	    !bind_limit("max_total_tokens", &own->max_total_tokens, allowed->max_total_tokens, 0, 1,
			err) ||
	    !bind_limit("max_cost_usd", &own->max_cost_micro_usd, allowed->max_cost_micro_usd, 0,
			ONE_USD, err) ||
	    !bind_limit("max_active_ms", &own->max_active_ms, allowed->max_active_ms, 0, 1, err))
		return DEAD_limits_loosened;
	stakes_settle(job, profile);
	const enum dead_reason reason = check_variables(job, profile, err);
	return reason == DEAD_NONE ? given_bind(job, profile, err) : reason;
}

struct evidence *job_evidence(struct arena *a, const struct job *job, const struct profile *profile)
{
	struct evidence *e = evidence_new(a, &job->spec);
	const int n_note = job->round > 0 ? job->n_issue : 0;
	struct str *note = arena_array(a, struct str, n_note);
	const struct more_facts more = {
		.note = note,
		.n_note = n_note,
		.constraint = profile->constraint,
		.n_constraint = profile->n_constraint,
		.check = profile->check,
		.n_check = profile->n_check,
	};

	for (int i = 0; i < n_note; i++) {
		note[i] = job->issue[i].suggestion;
		evidence_add(e, note[i], STR_OF("issues"), UNTRUSTED);
	}
	for (int i = 0; i < profile->n_constraint; i++)
		evidence_add(e, profile->constraint[i], STR_OF("profile"), TRUSTED);
	evidence_add_checks(e, profile->check, profile->n_check, STR_OF("profile"), TRUSTED);
	e->facts = facts_new(a, &job->spec, &more);
	return e;
}

struct str job_tags_json(struct arena *a, const struct job *job)
{
	struct buf text = BUF(TAGS_JSON_BYTES_MAX);
	struct json_out o = {.buf = &text};

	if (!job->n_tag)
		return str_c(NULL);
	json_put_strs(&o, NULL, job->tag, job->n_tag);
	return arena_take(a, &text);
}

void job_key(const struct job *job, uint8_t out[UUID_BYTES])
{
	struct digest *d = digest_begin("draftmill/job_key/1");
	uint8_t sha[SHA_BYTES];

	digest_bytes(d, job->source);
	digest_bytes(d, job->id);
	digest_int(d, job->revision);
	if (job->round)
		digest_int(d, job->round);
	digest_end(d, sha);
	memcpy(out, sha, UUID_BYTES);
}
