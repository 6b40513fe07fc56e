/*
 * job/mapping.c - turns an event into a job message.
 *
 * The event is unwrapped and filtered, and then each pointer is followed. Only the values that a
 * pointer reaches are decoded, so the event's other members cannot make it invalid. After an error
 * the remaining members are still mapped, so that the dead letter can be found and erased.
 */
#include "job/mapping.h"

#include "job/content.h"
#include "job/variables.h"
#include "kafka_connect.h"

enum { RECORD_BYTES_MAX = 8 * MESSAGE_BYTES_MAX }; /* it may hold a row twice, and a schema */

/* Debezium's stand-in for a large PostgreSQL value that an update did not change. */
#define UNAVAILABLE "__debezium_unavailable_value"

struct mapper {
	struct arena *a;
	const struct mapping *mapping;
	const struct profile *profile;
	struct typed_json event;
	struct json_out job;
	enum dead_reason reason; /* of the first error */
	struct err *err;
};

/* What a pointer reaches, decoded. */
struct member {
	struct str json; /* absent: the event has no such member */
	struct str text; /* absent unless it is a string, a number or a boolean */
	enum json_kind kind;
	bool has_schema;
};

/* ---- pointers ---- */

bool mapping_is_pointer(struct str text)
{
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] == '~' && (i + 1 == text.n || !strchr("01", text.p[i + 1])))
			return false;
	return str_starts(text, "/");
}

/* Removes the first reference token from *pointer, and returns it unescaped. */
static const char *next_token(struct arena *a, struct str *pointer)
{
	char *token = arena_alloc(a, pointer->n);
	size_t i = 1;

	for (size_t n = 0; i < pointer->n && pointer->p[i] != '/'; i++, n++) {
		token[n] = pointer->p[i];
		if (token[n] == '~' && pointer->p[++i] == '1')
			token[n] = '/';
	}
	*pointer = str_sub(*pointer, i, pointer->n);
	return token;
}

static bool decode(struct arena *a, struct typed_json typed, struct member *out, struct err *err)
{
	struct buf text = BUF(MESSAGE_BYTES_MAX);
	struct json *decoded = NULL;
	const bool is_decoded = connect_put(&(struct json_out){.buf = &text}, NULL, typed, err);
	const bool is_full = text.full;
	const struct str json = arena_take(a, &text);

	if (!is_decoded)
		return false;
	if (is_full || json_read_exact(json, &decoded, NULL) != JSON_OK)
		return ERR_SET(err, false, "the value is too large for a job");
	*out = (struct member){json, content_text(a, decoded), json_kind(decoded),
			       json_kind(typed.schema) != JSON_NULL};
	json_free(decoded);
	return true;
}

/* A pointer continues into a string that holds JSON, which is how a JSON column arrives. */
static bool follow(struct arena *a, struct typed_json at, struct str pointer, struct member *out,
		   struct err *err)
{
	struct json *inner = NULL;

	*out = (struct member){0};
	while (at.value && pointer.n && json_kind(at.value) != JSON_STRING)
		at = connect_child(at, next_token(a, &pointer));
	if (!at.value)
		return true;
	if (json_kind(at.value) == JSON_STRING && str_is(json_str(at.value), UNAVAILABLE))
		return ERR_SET(err, false,
			       "Debezium left out this value because it did not change; run "
			       "ALTER TABLE ... REPLICA IDENTITY FULL");
	if (!pointer.n)
		return decode(a, at, out, err);

	const bool ok = json_read_exact(json_str(at.value), &inner, NULL) != JSON_OK ||
			follow(a, (struct typed_json){inner, NULL}, pointer, out, err);
	json_free(inner);
	return ok;
}

static void reject(struct mapper *m, enum dead_reason reason, const char *key, struct str pointer,
		   const char *why)
{
	if (m->reason == DEAD_NONE)
		m->reason = ERR_SET(m->err, reason, "%s (%s): %s", key, pointer.p, why);
}

/* @key is the mapping's key, for errors. */
static struct member find(struct mapper *m, const char *key, struct str pointer)
{
	struct member member;
	struct err why;

	if (!follow(m->a, m->event, pointer, &member, &why))
		reject(m, DEAD_out_of_range, key, pointer, why.text);
	return member;
}

/* ---- skipping ---- */

/* Debezium's delete, truncate and message events have no row in `after`. */
static bool is_row_gone(const struct mapper *m)
{
	static const char *const operations[] = {"d", "t", "m", NULL};
	struct str op;

	return str_starts(m->mapping->id[0], "/after/") &&
	       json_kind(json_get(m->event.value, "after")) == JSON_NULL &&
	       json_get_str(m->event.value, "op", &op) && str_among(op, operations) >= 0;
}

/* A condition that cannot be decided makes the event invalid, unless another one fails. */
static bool is_wanted(struct mapper *m)
{
	if (is_row_gone(m))
		return ERR_SET(m->err, false, "the row was deleted, so /after is null");
	for (int i = 0; i < m->mapping->n_filter; i++) {
		const struct condition *c = &m->mapping->filter[i];
		struct member member;
		struct err why;

		if (!follow(m->a, m->event, c->pointer, &member, &why))
			reject(m, DEAD_out_of_range, "filter", c->pointer, why.text);
		else if (!member.json.p)
			return ERR_SET(m->err, false, "filter: the event has no %s", c->pointer.p);
		else if (c->value.p ? !member.text.p || !str_eq(member.text, c->value)
				    : member.kind != JSON_NULL)
			return ERR_SET(m->err, false, "filter: %s is not %s", c->pointer.p,
				       c->value.p ? arena_printf(m->a, "\"%s\"", c->value.p).p
						  : "null");
	}
	return true;
}

/* ---- the job's members ---- */

/* Returns the text of a single value, or absent if it has none. */
static struct str find_text(struct mapper *m, const char *key, struct str pointer, bool is_required)
{
	const struct member member = find(m, key, pointer);

	if (member.kind == JSON_ARRAY || member.kind == JSON_OBJECT)
		reject(m, DEAD_wrong_type, key, pointer, "is not a string or a number");
	else if (member.text.p && !content_is_null(member.text))
		return member.text;
	else if (is_required)
		reject(m, DEAD_missing_field, key, pointer,
		       member.json.p ? "has no value" : "the event has no such member");
	return str_c(NULL);
}

/* Several values are joined by ':'. Escaping keeps ("a:b", "c") apart from ("a", "b:c"). */
static void put_id(struct mapper *m)
{
	struct buf id = BUF(2 * MESSAGE_BYTES_MAX);
	bool is_complete = true;

	for (int i = 0; i < m->mapping->n_id; i++) {
		const struct str part = find_text(m, "id", m->mapping->id[i], true);

		if (!part.p) {
			is_complete = false;
			continue;
		}
		if (i > 0)
			buf_putc(&id, ':');
		for (size_t k = 0; k < part.n; k++) {
			if (m->mapping->n_id > 1 && strchr(":\\", part.p[k]))
				buf_putc(&id, '\\');
			buf_putc(&id, part.p[k]);
		}
	}
	if (is_complete)
		json_put_str(&m->job, "id", buf_view(&id));
	buf_release(&id);
}

static void put_text(struct mapper *m, const char *key, struct str pointer, bool is_required)
{
	const struct str text = pointer.p ? find_text(m, key, pointer, is_required) : str_c(NULL);

	if (text.p)
		json_put_str(&m->job, key, text);
}

/* Dates as days and timestamps as microseconds fail the checks of check/value.h anyway, but without
 * this advice. Debezium's milliseconds would pass as UTC, although their column has no zone. */
static bool is_encoded_time(const struct mapper *m, const struct member *member)
{
	enum { DAYS_DIGITS_MAX = 7, MILLISECONDS_DIGITS = 13 };
	const bool is_change = json_get(m->event.value, "op") && json_get(m->event.value, "after");

	return member->kind == JSON_INT && !member->has_schema &&
	       (is_change || member->text.n <= DAYS_DIGITS_MAX ||
		member->text.n > MILLISECONDS_DIGITS);
}

static bool is_encoded_decimal(const struct member *member)
{
	const bool is_base64 = member->kind == JSON_STRING && member->text.n % 4 == 0 &&
			       str_only(member->text, BASE64_ALPHABET "=") &&
			       !str_only(member->text, "0123456789+") &&
			       !content_is_null(member->text);

	return !member->has_schema && (is_base64 || member->kind == JSON_OBJECT);
}

/* Without a schema, only the profile's declaration can reveal that Debezium encoded a value.
 * Returns the error, or NULL. */
static const char *encoding_error(const struct mapper *m, const struct value_spec *declared,
				  const struct member *member)
{
	const enum variable_type type = declared->type;

	if ((type == VARIABLE_DATE || type == VARIABLE_DATETIME) && !declared->format.p &&
	    is_encoded_time(m, member))
		return "is a number of unknown unit, not a date; in Debezium, set "
		       "value.converter.schemas.enable=true or time.precision.mode=isostring";
	if ((type == VARIABLE_NUMBER || type == VARIABLE_MONEY || type == VARIABLE_PERCENT) &&
	    is_encoded_decimal(member))
		return "is not a number; in Debezium, set value.converter.schemas.enable=true or "
		       "decimal.handling.mode=string";
	return NULL;
}

static void put_variable(struct mapper *m, const struct mapped_variable *variable)
{
	const char *key = arena_printf(m->a, "variables.%s", variable->name.p).p;
	const struct member member = find(m, key, variable->pointer);
	const struct declaration *list,
		*declared =
			m->profile ? declarations_find(m->profile, variable->name, &list) : NULL;
	const char *why = declared ? encoding_error(m, &declared->value, &member) : NULL;

	if (why)
		reject(m, DEAD_wrong_type, key, variable->pointer, why);
	else if (member.kind != JSON_NULL)
		json_put_raw(&m->job, variable->name.p, member.json);
	else if (!member.json.p && declared && !declared->value.is_optional &&
		 !declared->is_implied)
		reject(m, DEAD_missing_field, key, variable->pointer,
		       "the event has no such member");
}

static struct str write_job(struct mapper *m, struct str batch)
{
	const struct mapping *mapping = m->mapping;
	struct buf text = BUF(MESSAGE_BYTES_MAX);

	m->job = (struct json_out){.buf = &text};
	json_open(&m->job, NULL, '{');
	put_id(m);
	json_put_str(&m->job, "source", mapping->source);
	json_put_str(&m->job, "profile", mapping->profile);
	if (batch.p)
		json_put_str(&m->job, "batch", batch);
	if (batch.p && mapping->hold)
		json_put_bool(&m->job, "hold", true);
	put_text(m, "language", mapping->language, false);
	put_text(m, "data_subject", mapping->data_subject, true); /* or it could not be erased */
	json_open(&m->job, "variables", '{');
	for (int i = 0; i < mapping->n_variable; i++)
		put_variable(m, &mapping->variable[i]);
	json_close(&m->job, '}');
	json_close(&m->job, '}');
	if (!text.full)
		return arena_take(m->a, &text);
	buf_release(&text);
	m->reason = ERR_SET(m->err, DEAD_too_large, "the mapped members exceed %d bytes",
			    MESSAGE_BYTES_MAX);
	return str_c(NULL);
}

enum mapping_verdict mapping_apply(struct arena *a, const struct mapping *mapping,
				   const struct mapping_input *in, struct mapping_result *out,
				   struct err *err)
{
	struct mapper m = {.a = a, .mapping = mapping, .profile = in->profile, .err = err};
	struct unwrapped event;
	bool is_skipped = false;

	*out = (struct mapping_result){.reason = DEAD_NONE};
	if (in->timestamp_ms > 0 && in->timestamp_ms < mapping->since_ms)
		return ERR_SET(err, MAPPING_SKIP, "the event is older than `since`");

	m.reason = connect_unwrap(in->value, RECORD_BYTES_MAX, &event, err);
	m.event = event.payload;
	if (m.reason == DEAD_duplicate_key)
		m.reason = ERR_SET(err, m.reason, "an object of the event has a key twice");
	else if (m.reason != DEAD_NONE)
		is_skipped = m.reason == DEAD_null;
	else if (json_kind(m.event.value) != JSON_OBJECT)
		m.reason = ERR_SET(err, DEAD_wrong_type, "the event is %s, must be an object",
				   json_kind_names[json_kind(m.event.value)]);
	else if (!is_wanted(&m))
		is_skipped = true;
	else
		out->message = write_job(&m, in->batch);
	json_free(event.doc);
	if (is_skipped)
		return MAPPING_SKIP;
	out->reason = m.reason;
	return m.reason == DEAD_NONE ? MAPPING_JOB : MAPPING_INVALID;
}
