/*
 * core/job/job.c - binds a job to its profile, and derives its key, its tags and the data that its
 * checks rely on.
 */
#include "bind.h"
#include "core/job/selection.h"

#include "base/locale/locale.h"
#include "base/number/decimal.h"
#include "base/text/text.h"
#include "base/time/duration.h"
#include "base/time/zone.h"
#include "core/check/grounding.h"
#include "core/job/email.h"
#include "core/job/excerpts.h"
#include "core/job/given.h"
#include "core/job/kept.h"
#include "core/job/output.h"
#include "core/job/stakes.h"
#include "core/job/standard.h"
#include "core/job/value_doubts.h"

#include <inttypes.h>

enum { TAGS_JSON_BYTES_MAX = 64 << 10 };
enum { FLEX_WAIT_MS = HOUR_MS, BATCH_WAIT_MS = 26 * HOUR_MS };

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

static bool bind_limits(struct limits *own, const struct limits *allowed, struct err *err)
{
	return bind_limit("max_repairs", &own->max_repairs, allowed->max_repairs, COUNT_UNSET, 1,
			  err) &&
	       bind_limit("max_refinements", &own->max_refinements, allowed->max_refinements,
			  COUNT_UNSET, 1, err) &&
	       bind_limit("max_total_tokens", &own->max_total_tokens, allowed->max_total_tokens, 0,
			  1, err) &&
	       bind_limit("max_cost_usd", &own->max_cost_micro_usd, allowed->max_cost_micro_usd, 0,
			  ONE_USD, err) &&
	       bind_limit("max_active_ms", &own->max_active_ms, allowed->max_active_ms, 0, 1, err);
}

static bool is_own_check_valid(const struct check *check, const struct profile *profile,
			       struct err *err)
{
	const struct check *namesake = str_row(check->name, profile->check, profile->n_check);
	const char *key;
	struct str name;

	if (namesake && !namesake->is_default)
		return ERR_SET(err, false,
			       "name: the profile has a check with this name; choose another");
	if (!check_fits_schema(check, profile->schema, &key, err)) {
		err_at(err, "%s: ", key);
		return false;
	}
	if (check->field.p && !profile->schema && profile_fixes(profile, check->field))
		return ERR_SET(err, false,
			       "field: the profile's template fixes this field, so no draft has "
			       "it; remove the check");
	if (check->field.p && !profile->schema &&
	    !str_row(check->field, profile->field, profile->n_field))
		return ERR_SET(err, false,
			       "field: the profile has no such field; name one of its fields");
	for (int i = 0; (name = check_variable(check, i)).p; i++)
		if (!declarations_allow(profile, name, USE_IN_CHECK, err)) {
			err_at(err, "variables: ");
			return false;
		}
	return true;
}

/* Unpacking a list from its JSON text can take a message beyond the limits of job_restore(). */
static enum dead_reason validate_payload(const struct job *job, struct err *err)
{
	struct arena *scratch = arena_new();
	struct message message;
	const enum dead_reason reason =
		message_read(scratch, &(struct record){.value = job->payload}, &message, err);

	if (reason != DEAD_NONE)
		err_at(err, "variables: with its lists unpacked, the job is not valid: ");
	json_free(message.doc);
	arena_free(scratch);
	return reason;
}

static enum dead_reason validate_members(const struct job *job, const struct profile *profile,
					 struct err *err)
{
	for (int i = 0; i < job->spec.n_check; i++)
		if (!is_own_check_valid(&job->spec.check[i], profile, err)) {
			err_at(err, "checks[%d].", i);
			return DEAD_out_of_range;
		}
	if (text_code_points(job->data_subject) > JOB_LABEL_CHARACTERS_MAX)
		return ERR_IN_VARIABLE(err, DEAD_out_of_range, profile->data_subject,
				       "is too long for a data subject; the maximum is %d "
				       "characters",
				       JOB_LABEL_CHARACTERS_MAX);
	if (!job->spec.task.p && !profile->task.p && !job->n_draft_part) {
		(void)err_set(err, ST_INVALID,
			      "has no value; set a task in the job or in its profile, or "
			      "supply a draft");
		err_in(err, "task");
		err_set_code(err, "no_value");
		return DEAD_missing_field;
	}
	return job->is_payload_rewritten ? validate_payload(job, err) : DEAD_NONE;
}

/* The steps before the variables are read, which new and stored jobs share. */
static bool begin_binding(struct arena *a, struct job *job, const struct profile *profile,
			  struct err *err)
{
	variables_select(a, job, profile);
	if (!job->spec.language_code.p)
		job_set_locale(job, &profile->locale);
	if (profile->has_formulas)
		checks_prefer_copying(job->spec.check, job->spec.n_check);
	if (job->round || job->is_evaluation) /* a person is waiting for it */
		job->batch_api = false;
	else if (!job->has_batch_api)
		job->batch_api = profile->batch_api;
	return bind_limits(&job->limits, &profile->limits, err);
}

struct str job_day(struct arena *a, int64_t at_ms, const char *zone)
{
	const int64_t unix_s = at_ms / 1000;
	const struct civil_time t =
		civil_of_wall(unix_s + zone_offset(zone_find(str_c(zone)), unix_s));

	return arena_printf(a, "%04d-%02d-%02d", t.year, t.month, t.day);
}

/* It follows the job's own variables in the spec, so that those come first as a figure's source. */
static void add_today(struct arena *a, struct job *job, const struct profile *profile,
		      struct str today)
{
	const struct str name = STR(TODAY_VARIABLE);
	struct job_variable *own = arena_alloc(a, sizeof(*own));
	struct err unused;

	job->spec.n_variable -= job->today_variable != nullptr;
	job->today_variable = nullptr;
	job->today = today;
	if (!today.p || variables_find(job, name, -1) ||
	    str_row(name, profile->variable, profile->n_variable) ||
	    !value_read(a, &(struct value_spec){.type = VARIABLE_DATE}, today,
			&(struct value_context){.locale = job->spec.locale}, &own->typed, &unused))
		return;

	struct variable *visible = arena_array(a, struct variable, job->spec.n_variable + 1);

	*own = (struct job_variable){.typed = own->typed, .original = today, .item = -1};
	own->typed.name = name;
	memcpy(visible, job->spec.variable, (size_t)job->spec.n_variable * sizeof(*visible));
	visible[job->spec.n_variable++] = own->typed;
	job->spec.variable = visible;
	job->today_variable = own;
}

/* The profile's task is the same for all jobs, so nothing in it is masked. */
static void end_binding(struct arena *a, struct job *job, const struct profile *profile)
{
	privacy_apply(a, job);
	add_today(a, job, profile, job->today);
	if (!job->spec.task.p)
		job->spec.task = profile->task;
}

/* The steps of job_bind() that depend on the job's values, and so perhaps on its day. */
static enum dead_reason bind_values(struct arena *a, struct job *job, const struct profile *profile,
				    struct err *err)
{
	enum dead_reason reason = variables_parse(a, job, profile, err);

	if (reason == DEAD_NONE)
		reason = privacy_validate(job, err);
	if (reason != DEAD_NONE)
		return reason;
	end_binding(a, job, profile);
	if (job->is_test_case) /* it has no stakes and no output */
		return given_bind(job, profile, err);
	stakes_settle(a, job, profile);
	struct doubt doubt = {0};

	stakes_doubt_names(job, &doubt);
	reason = output_validate_job(profile, job, &doubt, err);
	if (reason == DEAD_NONE)
		reason = email_validate_job(profile, job, &doubt, err);
	stakes_raise_for(a, job, doubt);
	value_doubts_raise_stakes(a, job, profile);
	if (reason == DEAD_NONE)
		reason = feasible_validate(job, profile, err);
	return reason == DEAD_NONE ? given_bind(job, profile, err) : reason;
}

enum dead_reason job_bind(struct arena *a, struct job *job, const struct profile *profile,
			  struct err *err)
{
	const enum dead_reason draft_error = given_select(a, job, profile, err);

	if (draft_error != DEAD_NONE)
		return draft_error;
	if (!begin_binding(a, job, profile, err))
		return DEAD_limits_loosened;
	if (job->spec.locale.p && str_eq(job->spec.locale, job->spec.language_code))
		job->spec.locale = locale_in_region_of(a, job->spec.locale, profile->locale.tag);
	if (profile->has_formulas)
		job->unbound = memcpy(arena_alloc(a, sizeof(*job)), job, sizeof(*job));

	const enum dead_reason reason = validate_members(job, profile, err);

	return reason == DEAD_NONE ? bind_values(a, job, profile, err) : reason;
}

void job_set_today(struct arena *a, struct job *job, const struct profile *profile,
		   struct str today)
{
	const struct job *unbound = job->unbound;
	struct job moved = *job;
	struct err unused;

	if (!unbound) {
		add_today(a, job, profile, today);
		return;
	}
	/* These are the members that bind_values() both reads and changes. */
	moved.spec = unbound->spec;
	moved.issue = unbound->issue;
	moved.null = unbound->null;
	moved.n_null = unbound->n_null;
	moved.stakes = unbound->stakes;
	moved.today_variable = nullptr;
	moved.today = today;
	if (bind_values(a, &moved, profile, &unused) == DEAD_NONE)
		*job = moved;
}

enum dead_reason job_settle_hold(struct job *job, const struct profile *profile, struct err *err)
{
	job->is_held |= profile->hold;
	if (job->is_held && !job->batch.p)
		return ERR_IN(err, DEAD_missing_field, "batch",
			      "missing; %s holds the output until its batch is released, so "
			      "name a batch",
			      profile->hold ? "the profile" : "the job");
	return DEAD_NONE;
}

int64_t job_waits_until_ms(const struct job *job, enum discount discount)
{
	return job->not_after_ms - (discount == DISCOUNT_BATCH ? BATCH_WAIT_MS : FLEX_WAIT_MS);
}

bool job_can_wait(const struct job *job, enum discount discount, int64_t now_ms)
{
	return !job->not_after_ms || now_ms < job_waits_until_ms(job, discount);
}

bool job_restore(struct arena *a, const struct stored_job *stored, const struct profile *profile,
		 struct job *out, struct err *err)
{
	if (job_read_stored(a, stored, out, err) != DEAD_NONE ||
	    given_select(a, out, profile, err) != DEAD_NONE ||
	    !begin_binding(a, out, profile, err) ||
	    variables_restore(a, out, profile, stored->formatted_values, err) != DEAD_NONE)
		return false;
	end_binding(a, out, profile);
	if (out->kept)
		excerpts_restore(a, &out->spec, out->kept->excerpts);
	excerpts_restore(a, &out->spec, out->excerpts);
	if (out->standard.p && profile->standard)
		(void)standard_fill(a, out, profile);
	stakes_stored(a, out, stored->stakes, stored->stakes_source);
	out->payload = str_c(nullptr); /* the job may outlive the row */
	return true;
}

struct str job_tags_json(struct arena *a, const struct job *job)
{
	struct buf text = BUF(TAGS_JSON_BYTES_MAX);
	struct json_out o = {.buf = &text};

	if (!job->n_tag)
		return str_c(nullptr);
	json_put_strs(&o, nullptr, job->tag, job->n_tag);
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
