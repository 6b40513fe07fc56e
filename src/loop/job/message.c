#include "loop/message.h"

#include "base/text.h"

#include <stdlib.h>

#define HEX_DIGITS "0123456789abcdef"

#define X(name) #name,
const char *const dead_names[] = {DEAD_REASONS(X) NULL};
#undef X

struct attribute {
	struct str key, value;
};

struct envelope {
	struct arena *a;
	struct message *m;
	struct attribute attribute[ATTRIBUTES_MAX];
	int n_attribute;
	struct err *err;
};

static bool is_trace_id(struct str s)
{
	return str_only(s, HEX_DIGITS) && !str_only(s, "0");
}

struct str traceparent_read(struct str s)
{
	const struct str trace = str_sub(s, 3, 32), parent = str_sub(s, 36, 16);
	const struct str flags = str_sub(s, 53, 2);

	if (s.n == 55 && str_starts(s, "00-") && s.p[35] == '-' && s.p[52] == '-' &&
	    is_trace_id(trace) && is_trace_id(parent) && str_only(flags, HEX_DIGITS))
		return s;
	return (struct str){0};
}

/* A header sent twice counts as it was sent last. */
static enum dead_reason keep_attribute(struct envelope *e, struct str key, struct str value)
{
	int i = 0;

	while (i < e->n_attribute && !str_eq(e->attribute[i].key, key))
		i++;
	if (i == ATTRIBUTES_MAX)
		return ERR_SET(e->err, DEAD_out_of_range, "more than %d CloudEvents attributes",
			       ATTRIBUTES_MAX);
	if (i == e->n_attribute)
		e->n_attribute++;
	e->attribute[i] = (struct attribute){key, value};
	return DEAD_NONE;
}

static enum dead_reason read_attribute(struct envelope *e, struct str key, struct str value)
{
	if (str_is(key, "specversion") && !str_is(value, "1.0"))
		return ERR_SET(e->err, DEAD_out_of_range,
			       "CloudEvents specversion: must be \"1.0\"");
	if (str_is(key, "id"))
		e->m->id = value;
	else if (str_is(key, "source"))
		e->m->source = value;
	else if (!str_is(key, "traceparent"))
		return keep_attribute(e, key, value);
	else if (!e->m->traceparent.p)
		e->m->traceparent = traceparent_read(value);
	return DEAD_NONE;
}

static enum dead_reason read_headers(struct envelope *e, const struct record *record)
{
	enum dead_reason reason = DEAD_NONE;

	for (int i = 0; i < record->n_header && reason == DEAD_NONE; i++) {
		const struct header *h = &record->header[i];
		if (!str_starts(h->key, "ce_") || !h->value.p)
			continue;
		struct str key = text_to_utf8(e->a, str_sub(h->key, 3, h->key.n));
		if (h->value.n > 0 && memchr(h->value.p, 0, h->value.n))
			return ERR_SET(e->err, DEAD_out_of_range, "a NUL byte in header ce_%.*s",
				       STR_ARG(key));
		reason = read_attribute(e, key, text_to_utf8(e->a, h->value));
	}
	return reason;
}

static enum dead_reason read_member(struct envelope *e, struct str key, const struct json *value)
{
	enum json_kind kind = json_kind(value);
	bool text_only = str_is(key, "id") || str_is(key, "source") || str_is(key, "type");
	bool printable = kind == JSON_BOOL || kind == JSON_INT || kind == JSON_DOUBLE;

	if (kind == JSON_NULL) /* says that there is none */
		return DEAD_NONE;
	if (kind == JSON_STRING)
		return read_attribute(e, key, json_str(value));
	if (text_only || !printable)
		return ERR_SET(e->err, DEAD_wrong_type,
			       "is %s, must be string: CloudEvents attribute %.*s",
			       json_kind_names[kind], STR_ARG(key));
	struct buf text = BUF(64);
	json_print(value, &text);
	return read_attribute(e, key, arena_take(e->a, &text));
}

/* All members of a structured event but the body are attributes. */
static enum dead_reason read_structured(struct envelope *e, const struct json *event)
{
	enum dead_reason reason = DEAD_NONE;
	const struct json *value;
	struct str key;

	if (json_kind(json_get(event, "specversion")) != JSON_STRING)
		return ERR_SET(e->err, DEAD_wrong_type,
			       "#/specversion: must be the string \"1.0\"");
	for (size_t i = 0; json_member(event, i, &key, &value) && reason == DEAD_NONE; i++)
		if (str_is(key, "data_base64"))
			reason = ERR_SET(
				e->err, DEAD_unknown_field,
				"#/data_base64: is not read; give the job as an object in \"data\"");
		else if (!str_is(key, "data"))
			reason = read_member(e, key, value);
	if (reason != DEAD_NONE)
		return reason;
	e->m->body = json_get(event, "data");
	return e->m->body ? DEAD_NONE : ERR_SET(e->err, DEAD_missing_field, "#/data: is missing");
}

static int by_key(const void *a, const void *b)
{
	return str_cmp(((const struct attribute *)a)->key, ((const struct attribute *)b)->key);
}

static enum dead_reason write_attributes(struct envelope *e)
{
	struct buf text = BUF(ATTRIBUTES_BYTES_MAX);
	struct json_out out = {.buf = &text};

	if (e->n_attribute == 0)
		return DEAD_NONE;
	qsort(e->attribute, (size_t)e->n_attribute, sizeof(*e->attribute), by_key);
	json_open(&out, NULL, '{');
	for (int i = 0; i < e->n_attribute; i++)
		json_put_pair(&out, e->attribute[i].key, e->attribute[i].value);
	json_close(&out, '}');
	const bool full = text.full;
	e->m->attributes = arena_take(e->a, &text);
	if (full)
		return ERR_SET(e->err, DEAD_out_of_range,
			       "CloudEvents attributes of more than %d bytes",
			       ATTRIBUTES_BYTES_MAX);
	return DEAD_NONE;
}

static enum dead_reason read_envelope(struct arena *a, const struct record *record,
				      struct message *m, struct err *err)
{
	struct envelope e = {.a = a, .m = m, .err = err};
	enum dead_reason reason;

	for (int i = 0; i < record->n_header && !m->traceparent.p; i++)
		if (str_is(record->header[i].key, "traceparent"))
			m->traceparent = traceparent_read(record->header[i].value);
	m->body = m->doc;
	reason = json_get(m->doc, "specversion") ? read_structured(&e, m->doc)
						 : read_headers(&e, record);
	if (reason == DEAD_NONE)
		reason = write_attributes(&e);
	if (reason != DEAD_NONE || json_kind(m->body) == JSON_OBJECT)
		return reason;
	return ERR_SET(err, DEAD_wrong_type, "%s is %s, must be an object",
		       m->body == m->doc ? "the message" : "#/data",
		       json_kind_names[json_kind(m->body)]);
}

/* The views read a payload as jsonb, and fail at a number that PostgreSQL cannot hold. */
static bool has_huge_number(const struct json *json)
{
	enum { NUMBER_BYTES_MAX = 255, EXPONENT_MAX = 324 /* of a double */ };
	const enum json_kind kind = json_kind(json);
	const struct json *member;
	char room[JSON_INT_BYTES];
	struct str key;

	for (size_t i = 0; kind == JSON_ARRAY && i < json_size(json); i++)
		if (has_huge_number(json_item(json, i)))
			return true;
	for (size_t i = 0; kind == JSON_OBJECT && json_member(json, i, &key, &member); i++)
		if (has_huge_number(member))
			return true;
	if (kind != JSON_DOUBLE)
		return false;
	const struct str number = json_number(json, room);
	const char *e = strpbrk(number.p, "eE");
	const double exponent = e ? strtod(e + 1, NULL) : 0;
	return number.n > NUMBER_BYTES_MAX || exponent > EXPONENT_MAX || exponent < -EXPONENT_MAX;
}

/* The record's value as JSON, in the order of the reasons. */
static enum dead_reason read_value(struct str value, struct json **doc, struct err *err)
{
	static const enum dead_reason reasons[] = {
		[JSON_FINE] = DEAD_NONE,
		[JSON_EMPTY] = DEAD_empty,
		[JSON_NOT_UTF8] = DEAD_not_utf8,
		[JSON_NOT_JSON] = DEAD_not_json,
		[JSON_DUPLICATE_KEY] = DEAD_duplicate_key,
	};

	if (!value.p)
		return ERR_SET(err, DEAD_null, "no value: a tombstone");
	if (str_trim(value).n == 0)
		return ERR_SET(err, DEAD_empty, "nothing but white space");
	if (value.n > MESSAGE_BYTES_MAX)
		return ERR_SET(err, DEAD_too_large, "%zu bytes, at most %d", value.n,
			       MESSAGE_BYTES_MAX);
	const enum json_fault fault = json_read_exact(value, doc, err);
	if (fault == JSON_FINE && has_huge_number(*doc))
		return ERR_SET(err, DEAD_not_json, "number out of range; send it as a string");
	return reasons[fault];
}

enum dead_reason message_read(struct arena *a, const struct record *record, struct message *out,
			      struct err *err)
{
	enum dead_reason reason;

	*out = (struct message){0};
	reason = read_value(record->value, &out->doc, err);
	if (reason == DEAD_NONE)
		reason = read_envelope(a, record, out, err);
	if (reason == DEAD_NONE)
		return reason;
	json_free(out->doc);
	*out = (struct message){0};
	return reason;
}

const struct record *record_copy(struct arena *a, const struct record *m)
{
	struct record *own = arena_alloc(a, sizeof(*own));
	struct header *h = arena_array(a, struct header, m->n_header);

	for (int i = 0; i < m->n_header; i++)
		h[i] = (struct header){arena_str(a, m->header[i].key),
				       arena_str(a, m->header[i].value)};
	*own = *m;
	own->topic = arena_str(a, m->topic);
	own->key = arena_str(a, m->key);
	own->value = arena_str(a, m->value);
	own->header = h;
	return own;
}

struct str message_with_members(struct arena *a, struct str message, const char *const *keys,
				const struct str *json_values)
{
	struct buf text = BUF(2 * MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};
	struct message m;
	struct err err;

	if (message_read(a, &(struct record){.value = message}, &m, &err) != DEAD_NONE)
		return message;
	const bool is_event = m.body != m.doc;
	json_open(&o, NULL, '{');
	if (is_event) {
		json_put_members(&o, m.doc, (const char *const[]){"data", NULL});
		json_open(&o, "data", '{');
	}
	for (int i = 0; keys[i]; i++)
		if (json_values[i].p)
			json_put_raw(&o, keys[i], json_values[i]);
	json_put_members(&o, m.body, keys);
	if (is_event)
		json_close(&o, '}');
	json_close(&o, '}');
	json_free(m.doc);
	return arena_take(a, &text);
}

struct str message_with_revision(struct arena *a, struct str message, int64_t revision)
{
	const struct str value = arena_printf(a, "%lld", (long long)revision);

	return message_with_members(a, message, (const char *const[]){"revision", NULL}, &value);
}
