/*
 * loop/job/job.c - reads a message into a job, and joins the job with its profile.
 *
 * `submit` and the worker both use it, so they refuse the same jobs. The job schema has checked the
 * types before read_body() runs. This file checks what a schema cannot express.
 */
#include "loop/job.h"

#include "base/suggest.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "check/entity/facts.h"
#include "check/text/locale.h"
#include "loop/content.h"
#include "loop/job/given.h"
#include "loop/stakes.h"

#include <inttypes.h>

enum { TAGS_JSON_BYTES_MAX = 64 << 10 };

static enum dead_reason out_of_range(const char *field, const char *fits, struct err *err)
{
	return ERR_SET(err, DEAD_out_of_range, "#/%s: must be %s", field, fits);
}

/* A string member in the arena; absent if there is none. */
static struct str text_of(struct arena *a, const struct json *object, const char *key)
{
	struct str s = {0};

	(void)json_get_str(object, key, &s);
	return arena_str(a, s);
}

/* An integer member, or 0 if there is none. The schema accepts 2.0 as an integer. Its bounds keep
 * the number within what a double holds exactly. */
static int64_t integer_of(const struct json *object, const char *key)
{
	const struct json *value = json_get(object, key);

	if (json_kind(value) == JSON_DOUBLE)
		return (int64_t)json_double(value);
	return value ? json_int(value) : 0;
}

/* Whether @value means "no value". The member "literal" lists exceptions as NAME=VALUE. */
static bool is_null(const struct json *body, struct str name, struct str value)
{
	const struct json *literal = json_get(body, "literal");

	if (!content_is_null(value))
		return false;
	for (size_t i = 0; value.n && i < json_size(literal); i++) {
		struct str rest = json_str(json_item(literal, i)), left;

		if (str_part(&rest, "=", &left) && str_eq(left, name) && str_eq(rest, value))
			return false;
	}
	return true;
}

static const struct str *texts_of(struct arena *a, const struct json *array, int *n)
{
	struct str *text = arena_array(a, struct str, json_size(array));

	*n = (int)json_size(array);
	for (int i = 0; i < *n; i++)
		text[i] = arena_str(a, json_str(json_item(array, (size_t)i)));
	return text;
}

/* Returns the text of @json, or absent. Adds a word such as NULL to the list @null. */
static struct str value_of(struct arena *a, const struct json *body, struct str name,
			   const struct json *json, struct variable *null, int *n_null)
{
	const struct str text = content_text(a, json);

	if (!is_null(body, name, text))
		return text;
	if (text.n && text_trim(text).n)
		null[(*n_null)++] = (struct variable){arena_str(a, name), text};
	return str_c(NULL);
}

static enum dead_reason read_language(struct arena *a, struct str text, struct job *job,
				      struct err *err)
{
	struct locale locale = {0};

	if (text.p && !locale_read(a, text, &locale))
		return ERR_SET(err, DEAD_out_of_range,
			       "#/language: \"%.*s\" is not a known language; write it like de, "
			       "pt-BR or Korean. If this column is a variable, rename it",
			       STR_ARG(text));
	job->spec.language_code = locale.code;
	job->spec.language_name = locale.name;
	job->spec.language = str_is(locale.code, "ja") ? LANG_JA : LANG_EN;
	return DEAD_NONE;
}

/* Reads variables, task and language. */
static enum dead_reason read_values(struct arena *a, const struct json *body, struct job *job,
				    struct err *err)
{
	const struct json *object = json_get(body, "variables"), *json;
	const size_t n = json_size(object);
	struct variable *variable = arena_array(a, struct variable, n);
	struct variable *null = arena_array(a, struct variable, n + json_size(body));
	struct str name;

	job->spec.variable = variable;
	job->null = null;
	for (size_t i = 0; i < n && json_member(object, i, &name, &json); i++) {
		const struct str value = value_of(a, body, name, json, null, &job->n_null);

		if (value.p)
			variable[job->spec.n_variable++] =
				(struct variable){arena_str(a, name), value};
	}
	if (job->spec.n_variable > JOB_VARIABLES_MAX)
		return ERR_SET(err, DEAD_out_of_range,
			       "#/variables: %d have a value; send at most %d",
			       job->spec.n_variable, JOB_VARIABLES_MAX);
	job->spec.task =
		value_of(a, body, STR_OF("task"), json_get(body, "task"), null, &job->n_null);
	const struct str language = value_of(a, body, STR_OF("language"),
					     json_get(body, "language"), null, &job->n_null);

	return read_language(a, language, job, err);
}

/* A critic cites a source by its id, so the ids must differ in more than white space. */
static enum dead_reason read_sources(struct arena *a, const struct json *array, struct job *job,
				     struct err *err)
{
	size_t n = json_size(array);
	struct source *source = arena_array(a, struct source, n);

	for (size_t i = 0; i < n; i++) {
		source[i].id = text_of(a, json_item(array, i), "id");
		source[i].text = text_of(a, json_item(array, i), "text");
		for (size_t k = 0; k < i; k++)
			if (str_eq(str_trim(source[k].id), str_trim(source[i].id)))
				return ERR_SET(
					err, DEAD_out_of_range,
					"#/sources/%zu/id: source %zu has the same id; give each "
					"source its own",
					i, k);
	}
	job->spec.sources = source;
	job->spec.n_source = (int)n;
	return DEAD_NONE;
}

static enum dead_reason read_checks(struct arena *a, const struct json *array, struct job *job,
				    struct err *err)
{
	size_t schema_bytes = 0;
	struct str schema;

	for (size_t i = 0; i < json_size(array); i++) {
		if (json_get_str(json_item(array, i), "schema", &schema))
			schema_bytes += schema.n;
		if (schema_bytes > JOB_SCHEMA_BYTES_MAX)
			return ERR_SET(err, DEAD_out_of_range,
				       "#/checks/%d/schema: the job's schemas exceed %d bytes; "
				       "put them into the profile",
				       (int)i, JOB_SCHEMA_BYTES_MAX);
	}
	if (check_read_list(a, array, &job->spec.check, &job->spec.n_check, err) == ST_OK)
		return DEAD_NONE;
	err_at(err, "#/checks");
	return DEAD_out_of_range;
}

static void read_limits(const struct json *limits, struct limits *out)
{
	out->iterations = integer_of(limits, "iterations");
	out->tokens = integer_of(limits, "tokens");
	out->micro_usd = integer_of(limits, "micro_usd");
	out->active_ms = integer_of(limits, "active_ms");
}

static void read_stakes(const struct json *body, struct job *job)
{
	struct str name;

	job->has_stakes = json_get_str(body, "stakes", &name);
	if (job->has_stakes) /* the schema allows only known names */
		job->stakes = (enum stakes)str_among(name, stakes_names);
}

static void read_labels(struct arena *a, const struct json *body, struct job *job)
{
	const struct json *tags = json_get(body, "tags");

	job->batch = text_of(a, body, "batch");
	job->tenant = content_text(a, json_get(body, "tenant"));
	for (size_t i = 0; i < json_size(tags) && i < JOB_TAGS_MAX; i++)
		job->tag[job->n_tag++] = arena_str(a, json_str(json_item(tags, i)));
}

/* Takes source and id from the body, or else from the envelope. It also runs on a body that the
 * schema has refused, because a dead letter should be found by its id. */
static enum dead_reason read_identity(struct arena *a, const struct message *message,
				      struct job *job, struct err *err)
{
	struct str source = message->source.p ? message->source : STR_OF(""), id = message->id;

	(void)json_get_str(message->body, "source", &source);
	if (json_kind(json_get(message->body, "id")) ==
	    JSON_DOUBLE) /* 7.0 would be a second job for 7 */
		return out_of_range("id", "a string, or an integer without a point", err);
	if (json_get(message->body, "id"))
		id = content_text(a, json_get(message->body, "id"));
	id = content_clean_id(a, id);
	source = content_clean_id(a, source);
	if (id.n < 1 || id.n > JOB_ID_BYTES_MAX)
		return out_of_range("id", "1 to 512 bytes", err);
	if (source.n > JOB_ID_BYTES_MAX)
		return out_of_range("source", "at most 512 bytes", err);
	job->source = arena_str(a, source);
	job->id = arena_str(a, id);
	return DEAD_NONE;
}

static enum dead_reason read_not_after(const struct json *body, struct job *job, struct err *err)
{
	struct str time;

	if (json_get_str(body, "not_after", &time) && !timestamp_read(time, &job->not_after_ms))
		return out_of_range("not_after", "a time like 2026-11-30T12:00:00Z (RFC 3339)",
				    err);
	return DEAD_NONE;
}

static enum dead_reason read_profile_version(struct arena *a, const struct json *body,
					     struct job *job, struct err *err)
{
	struct str hex;

	if (!json_get_str(body, "profile_version", &hex))
		return DEAD_NONE;
	uint8_t *sha = arena_alloc(a, SHA_BYTES);
	if (!hex_read(hex, sha, SHA_BYTES))
		return out_of_range("profile_version", "64 hexadecimal digits", err);
	job->profile_version = sha;
	job->profile_arm = text_of(a, body, "profile_arm");
	return DEAD_NONE;
}

static enum dead_reason read_body(struct arena *a, const struct message *message, struct job *job,
				  struct err *err)
{
	enum dead_reason reason = read_not_after(message->body, job, err);

	if (is_null(message->body, STR_OF("id"), job->id))
		return ERR_SET(err, DEAD_missing_field,
			       "#/id: \"%.*s\" means no value; give the row its id",
			       STR_ARG(job->id));
	if (reason == DEAD_NONE)
		reason = read_profile_version(a, message->body, job, err);
	if (reason == DEAD_NONE)
		reason = read_values(a, message->body, job, err);
	if (reason == DEAD_NONE)
		reason = read_checks(a, json_get(message->body, "checks"), job, err);
	if (reason == DEAD_NONE)
		reason = read_sources(a, json_get(message->body, "sources"), job, err);
	if (reason == DEAD_NONE)
		reason = given_read(a, message->body, job, err);
	if (reason != DEAD_NONE)
		return reason;
	const struct str replaces = text_of(a, message->body, "replaces");
	if (replaces.p && !str_to_int(replaces, 1, INT64_MAX, &job->replaces))
		return out_of_range("replaces", "the number of a job", err);
	job->revision = integer_of(message->body, "revision");
	job->profile_name = text_of(a, message->body, "profile");
	job->spec.constraint =
		texts_of(a, json_get(message->body, "constraints"), &job->spec.n_constraint);
	read_limits(json_get(message->body, "limits"), &job->limits);
	read_stakes(message->body, job);
	read_labels(a, message->body, job);
	job->attributes = arena_str(a, message->attributes);
	job->traceparent = arena_str(a, message->traceparent);
	return DEAD_NONE;
}

const enum dead_reason dead_of_schema_fault[] = {
	[SCHEMA_FITS] = DEAD_NONE,
	[SCHEMA_TYPE] = DEAD_wrong_type,
	[SCHEMA_MISSING] = DEAD_missing_field,
	[SCHEMA_UNKNOWN] = DEAD_unknown_field,
	[SCHEMA_RANGE] = DEAD_out_of_range,
	[SCHEMA_UNDECIDED] = DEAD_out_of_range,
};

static enum dead_reason read_message(struct arena *a, const struct message *message,
				     const struct schema *job_schema, struct job *job,
				     struct err *err)
{
	/* The body needs no id if the envelope has one. */
	const char *optional = message->id.p ? "id" : NULL;
	const enum schema_fault fault = schema_check(job_schema, message->body, optional, err);

	const enum dead_reason reason =
		read_identity(a, message, job, fault == SCHEMA_FITS ? err : NULL);

	/* It is read before any failure, so that erasing a subject finds its dead letters too. */
	job->subject = content_text(a, json_get(message->body, "subject"));
	if (fault != SCHEMA_FITS)
		return dead_of_schema_fault[fault];
	return reason == DEAD_NONE ? read_body(a, message, job, err) : reason;
}

/* @row is the job's stored row, or NULL if the record is new. */
static enum dead_reason read_record(struct arena *a, const struct record *record,
				    const struct job_row *row, const struct schema *job_schema,
				    struct job *out, struct err *err)
{
	struct message message;
	enum dead_reason reason = message_read(a, record, &message, err);

	*out = (struct job){.round = row ? (int)row->round : 0};
	if (reason != DEAD_NONE)
		return reason;
	if (row) {
		message.id = row->id;
		message.attributes = row->attributes;
		message.traceparent = row->traceparent;
	}
	reason = read_message(a, &message, job_schema, out, err);
	json_free(message.doc);
	return reason;
}

enum dead_reason job_read(struct arena *a, const struct record *record,
			  const struct schema *job_schema, struct job *out, struct err *err)
{
	return read_record(a, record, NULL, job_schema, out, err);
}

enum dead_reason job_read_stored(struct arena *a, const struct job_row *row,
				 const struct schema *job_schema, struct job *out, struct err *err)
{
	const struct record record = {.value = row->payload};
	enum dead_reason reason = read_record(a, &record, row, job_schema, out, err);

	out->source = arena_str(a, row->source);
	out->id = arena_str(a, row->id);
	out->revision = row->revision;
	memcpy(out->salt, row->salt, SALT_BYTES);
	return reason;
}

/* A job may lower a limit but not raise it. 0 stands for the profile's limit. */
static bool bind_limit(const char *name, int64_t *own, int64_t allowed, struct err *err)
{
	if (*own > allowed)
		return ERR_SET(err, false,
			       "#/limits/%s: is %" PRId64 ", the profile allows at most %" PRId64,
			       name, *own, allowed);
	if (*own == 0)
		*own = allowed;
	return true;
}

/* Says why the variable @name has no value, and what may be meant. */
static enum dead_reason explain_missing(const struct job *job, const struct check *check,
					struct str name, struct err *err)
{
	const struct variable *null = str_row(name, job->null, job->n_null);
	struct suggest near = {.wanted = name};
	struct err hint = {""};

	for (int i = 0; i < job->spec.n_variable; i++)
		suggest_offer(&near, job->spec.variable[i].name);
	if (null)
		(void)err_set(&hint, ST_INVALID,
			      "; exports write \"%.*s\" for a missing value, so fill it in",
			      STR_ARG(null->value));
	else if (near.best.p && near.distance < name.n && !str_eq(near.best, name))
		(void)err_set(&hint, ST_INVALID,
			      "; if \"%.*s\" is meant, rename it (CSV: --map '%.*s=%.*s')",
			      STR_ARG(near.best), STR_ARG(name), STR_ARG(near.best));
	return ERR_SET(err, DEAD_missing_field,
		       "#/variables/%.*s: has no value, but the profile's check \"%.*s\" "
		       "wants it in the text%s",
		       STR_ARG(name), STR_ARG(check->name), hint.text);
}

/* A hard check that lacks its variable can never be met, so no call should be paid for. */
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
				       "#/checks/%d/name: the profile has a check of this name; "
				       "choose another",
				       i);
	for (int i = 0; i < job->spec.n_check; i++)
		if (job->spec.check[i].field.p &&
		    !str_row(job->spec.check[i].field, profile->field, profile->n_field))
			return ERR_SET(err, DEAD_out_of_range,
				       "#/checks/%d/field: the profile has no such field", i);
	if (!bind_limit("iterations", &own->iterations, allowed->iterations, err) ||
	    !bind_limit("tokens", &own->tokens, allowed->tokens, err) ||
	    !bind_limit("micro_usd", &own->micro_usd, allowed->micro_usd, err) ||
	    !bind_limit("active_ms", &own->active_ms, allowed->active_ms, err))
		return DEAD_limits_loosened;
	stakes_settle(job, profile);
	const enum dead_reason reason = check_variables(job, profile, err);
	return reason == DEAD_NONE ? given_bind(job, profile, err) : reason;
}

struct facts *job_facts(struct arena *a, const struct job *job, const struct profile *profile)
{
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

	for (int i = 0; i < n_note; i++)
		note[i] = job->issue[i].suggestion;
	return facts_new(a, &job->spec, &more);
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
