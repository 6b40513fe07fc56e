/*
 * core/job/message.c - parses a record's JSON and unwraps its CloudEvents envelope. It also
 * rewrites messages with modified members.
 */
#include "core/job/message.h"

#include "base/text/text.h"
#include "core/job/kafka_connect.h"

#include <stdlib.h>

#define HEX_DIGITS "0123456789abcdef"
#define HEADER_PREFIX "ce_"

enum { TRACE_ID_DIGITS = 32, PARENT_ID_DIGITS = 16, TRACE_FLAGS_DIGITS = 2 };
enum { SCALAR_BYTES_MAX = 64 }; /* of an attribute that is a number or a boolean */
enum { JOB_NO_DIGITS_MAX = 19 };
enum { PINNED_BYTES = 64 << 10 }; /* for the members that `submit` adds to a job */

#define X(name) #name,
const char *const dead_names[] = {DEAD_REASONS(X) nullptr};
#undef X

struct attribute {
	struct str key, value;
};

struct envelope {
	struct arena *a;
	struct message *message;
	struct attribute attribute[ATTRIBUTES_MAX];
	int n_attribute;
	struct err *err;
};

/* An id of only zeros is invalid. */
static bool is_trace_id(struct str id, size_t n_digits)
{
	return id.n == n_digits && str_only(id, HEX_DIGITS) && !str_only(id, "0");
}

struct str traceparent_read(struct str s)
{
	struct str rest = s, version, trace, parent;

	if (str_part(&rest, "-", &version) && str_is(version, "00") &&
	    str_part(&rest, "-", &trace) && is_trace_id(trace, TRACE_ID_DIGITS) &&
	    str_part(&rest, "-", &parent) && is_trace_id(parent, PARENT_ID_DIGITS) &&
	    rest.n == TRACE_FLAGS_DIGITS && str_only(rest, HEX_DIGITS))
		return s;
	return (struct str){0};
}

/* If a header is repeated, the last value wins. */
static enum dead_reason keep_attribute(struct envelope *envelope, struct str key, struct str value)
{
	int i = 0;

	while (i < envelope->n_attribute && !str_eq(envelope->attribute[i].key, key))
		i++;
	if (i == ATTRIBUTES_MAX)
		return ERR_SET(envelope->err, DEAD_out_of_range,
			       "more than %d CloudEvents attributes", ATTRIBUTES_MAX);
	if (i == envelope->n_attribute)
		envelope->n_attribute++;
	envelope->attribute[i] = (struct attribute){key, value};
	return DEAD_NONE;
}

static enum dead_reason read_attribute(struct envelope *envelope, struct str key, struct str value)
{
	if (str_is(key, "specversion") && !str_is(value, "1.0"))
		return ERR_SET(envelope->err, DEAD_out_of_range,
			       "CloudEvents specversion: must be \"1.0\"");
	if (str_is(key, "id"))
		envelope->message->id = value;
	else if (str_is(key, "source"))
		envelope->message->source = value;
	else if (!str_is(key, "traceparent"))
		return keep_attribute(envelope, key, value);
	else if (!envelope->message->traceparent.p)
		envelope->message->traceparent = traceparent_read(value);
	return DEAD_NONE;
}

static enum dead_reason read_headers(struct envelope *envelope, const struct record *record)
{
	enum dead_reason reason = DEAD_NONE;

	for (int i = 0; i < record->n_header && reason == DEAD_NONE; i++) {
		const struct header *header = &record->header[i];
		if (!str_starts(header->key, HEADER_PREFIX) || !header->value.p)
			continue;
		struct str key = text_to_utf8(
			envelope->a, str_sub(header->key, strlen(HEADER_PREFIX), header->key.n));
		if (header->value.n > 0 && memchr(header->value.p, 0, header->value.n))
			return ERR_SET(envelope->err, DEAD_out_of_range,
				       "header ce_%.*s contains a NUL byte", STR_ARG(key));
		reason = read_attribute(envelope, key, text_to_utf8(envelope->a, header->value));
	}
	return reason;
}

static enum dead_reason read_member(struct envelope *envelope, struct str key,
				    const struct json *value)
{
	enum json_kind kind = json_kind(value);
	bool text_only = str_is(key, "id") || str_is(key, "source") || str_is(key, "type");
	bool printable = kind == JSON_BOOL || kind == JSON_INT || kind == JSON_DOUBLE;

	if (kind == JSON_NULL) /* the attribute is not set */
		return DEAD_NONE;
	if (kind == JSON_STRING)
		return read_attribute(envelope, key, json_str(value));
	if (text_only || !printable)
		return ERR_SET(envelope->err, DEAD_wrong_type,
			       "is %s, must be string: CloudEvents attribute %.*s",
			       json_kind_names[kind], STR_ARG(key));
	struct buf text = BUF(SCALAR_BYTES_MAX);
	json_print(value, &text);
	return read_attribute(envelope, key, arena_take(envelope->a, &text));
}

/* In structured mode, every member except `data` is an attribute. */
static enum dead_reason read_structured(struct envelope *envelope, const struct json *event)
{
	enum dead_reason reason = DEAD_NONE;
	const struct json *value;
	struct str key;

	if (json_kind(json_get(event, "specversion")) != JSON_STRING)
		return ERR_SET(envelope->err, DEAD_wrong_type,
			       "specversion: must be the string \"1.0\"");
	for (size_t i = 0; json_member(event, i, &key, &value) && reason == DEAD_NONE; i++)
		if (str_is(key, "data_base64"))
			reason = ERR_SET(envelope->err, DEAD_unknown_field,
					 "data_base64: is not supported; send the job as an object "
					 "in \"data\"");
		else if (!str_is(key, "data"))
			reason = read_member(envelope, key, value);
	if (reason != DEAD_NONE)
		return reason;
	envelope->message->body = json_get(event, "data");
	return envelope->message->body
		       ? DEAD_NONE
		       : ERR_SET(envelope->err, DEAD_missing_field, "data: is missing");
}

static enum dead_reason write_attributes(struct envelope *envelope)
{
	struct buf text = BUF(ATTRIBUTES_BYTES_MAX);
	struct json_out out = {.buf = &text};

	if (envelope->n_attribute == 0)
		return DEAD_NONE;
	qsort(envelope->attribute, (size_t)envelope->n_attribute, sizeof(*envelope->attribute),
	      str_order);
	json_open(&out, nullptr, '{');
	for (int i = 0; i < envelope->n_attribute; i++)
		json_put_pair(&out, envelope->attribute[i].key, envelope->attribute[i].value);
	json_close(&out, '}');
	const bool full = text.full;
	envelope->message->attributes = arena_take(envelope->a, &text);
	if (full)
		return ERR_SET(envelope->err, DEAD_out_of_range,
			       "CloudEvents attributes exceed %d bytes", ATTRIBUTES_BYTES_MAX);
	return DEAD_NONE;
}

const struct header *record_traceparent(const struct record *record)
{
	for (int i = 0; i < record->n_header; i++)
		if (str_is(record->header[i].key, "traceparent") &&
		    traceparent_read(record->header[i].value).p)
			return &record->header[i];
	return nullptr;
}

static enum dead_reason read_envelope(struct arena *a, const struct record *record,
				      struct message *m, struct err *err)
{
	struct envelope envelope = {.a = a, .message = m, .err = err};
	const struct header *traceparent = record_traceparent(record);
	enum dead_reason reason;

	if (traceparent)
		m->traceparent = traceparent->value;
	m->body = m->doc;
	reason = json_get(m->doc, "specversion") ? read_structured(&envelope, m->doc)
						 : read_headers(&envelope, record);
	if (reason == DEAD_NONE)
		reason = write_attributes(&envelope);
	if (reason != DEAD_NONE || json_kind(m->body) == JSON_OBJECT)
		return reason;
	return ERR_SET(err, DEAD_wrong_type, "%s is %s, must be an object",
		       m->body == m->doc ? "the message" : "data",
		       json_kind_names[json_kind(m->body)]);
}

/* The views cast the payload to jsonb, which fails on numbers that PostgreSQL cannot represent. */
static bool has_huge_number(const struct json *json)
{
	enum { NUMBER_BYTES_MAX = 255, EXPONENT_MAX = 324 /* of a double */ };
	const enum json_kind kind = json_kind(json);
	const struct json *member;
	char digits[JSON_INT_BYTES];
	struct str key;

	for (size_t i = 0; kind == JSON_ARRAY && i < json_size(json); i++)
		if (has_huge_number(json_item(json, i)))
			return true;
	for (size_t i = 0; kind == JSON_OBJECT && json_member(json, i, &key, &member); i++)
		if (has_huge_number(member))
			return true;
	if (kind != JSON_DOUBLE)
		return false;
	const struct str number = json_number(json, digits);
	const char *letter_e = strpbrk(number.p, "eE");
	const double exponent = letter_e ? strtod(letter_e + 1, nullptr) : 0;
	return number.n > NUMBER_BYTES_MAX || exponent > EXPONENT_MAX || exponent < -EXPONENT_MAX;
}

/* Replaces a Connect envelope by its decoded payload, which is what the audit trail stores. */
static enum dead_reason decode_payload(struct arena *a, struct unwrapped *value, struct err *err)
{
	struct buf text = BUF(JOB_BYTES_MAX);
	const bool ok = connect_put(&(struct json_out){.buf = &text}, nullptr, value->payload, err);
	const bool is_full = text.full;

	value->text = arena_take(a, &text);
	if (!ok)
		return DEAD_out_of_range;
	json_free(value->doc);
	value->doc = nullptr;
	if (is_full || json_read_exact(value->text, &value->doc, nullptr) != JSON_OK)
		return ERR_SET(err, DEAD_too_large, "the decoded payload exceeds %d bytes",
			       JOB_BYTES_MAX);
	return DEAD_NONE;
}

enum dead_reason message_check_size(size_t n_bytes, bool is_pinned, struct err *err)
{
	if (n_bytes <= JOB_BYTES_MAX + (is_pinned ? PINNED_BYTES : 0))
		return DEAD_NONE;
	return ERR_SET(err, DEAD_too_large,
		       "the job has %zu bytes; the maximum is %d (%d MiB), so split its sources",
		       n_bytes, JOB_BYTES_MAX, JOB_BYTES_MAX >> 20);
}

/* Only sources can be read in parts. All else is in every prompt, and in events. */
static enum dead_reason check_rest(const struct message *m, struct err *err)
{
	struct buf rest = BUF(MESSAGE_BYTES_MAX);

	if (m->value.n > MESSAGE_BYTES_MAX)
		json_put_members(&(struct json_out){.buf = &rest}, m->body,
				 (const char *const[]){"sources", nullptr});
	const bool is_full = rest.full;

	buf_release(&rest);
	if (is_full)
		return ERR_SET(err, DEAD_too_large,
			       "the job has over %d MiB besides its sources; "
			       "send long texts as `sources`",
			       MESSAGE_BYTES_MAX >> 20);
	return DEAD_NONE;
}

/* Sets out->doc, also after a failure, and out->value. */
static enum dead_reason read_value(struct arena *a, struct str bytes, struct message *out,
				   struct err *err)
{
	struct unwrapped value;
	enum dead_reason reason = connect_unwrap(bytes, PAYLOAD_BYTES_MAX, &value, err);

	if (reason == DEAD_NONE && !value.text.p)
		reason = decode_payload(a, &value, err);
	out->doc = value.doc;
	out->value = value.text;
	if (reason == DEAD_NONE && has_huge_number(out->doc))
		return ERR_SET(err, DEAD_out_of_range, "number out of range; send it as a string");
	return reason;
}

/* Whether @value could be the first line of an object that has several. */
static bool is_first_line(struct str value)
{
	value = str_trim(value);
	return str_starts(value, "{") && !str_has(value, "\n") &&
	       strchr(",{[", value.p[value.n - 1]);
}

enum dead_reason message_read(struct arena *a, const struct record *record, struct message *out,
			      struct err *err)
{
	enum dead_reason reason;

	*out = (struct message){0};
	if (record->value.n > PAYLOAD_BYTES_MAX)
		return message_check_size(record->value.n, false, err);
	reason = read_value(a, record->value, out, err);
	if (reason == DEAD_not_json && record->topic.p && is_first_line(record->value))
		reason = ERR_SET(
			err, reason,
			"the JSON is incomplete; put it on one line, because producers such as "
			"kcat send each line as a message");
	if (reason == DEAD_NONE)
		reason = read_envelope(a, record, out, err);
	if (reason == DEAD_NONE)
		reason = check_rest(out, err);
	if (reason == DEAD_NONE)
		return reason;
	json_free(out->doc);
	*out = (struct message){0};
	return reason;
}

bool message_has(const struct json *body, const char *key)
{
	const struct json *value = json_get(body, key);

	switch (json_kind(value)) {
	case JSON_NULL:
		return false;
	case JSON_STRING:
		return json_str(value).n > 0;
	case JSON_ARRAY:
	case JSON_OBJECT:
		return json_size(value) > 0;
	default:
		return true;
	}
}

enum dead_reason message_read_members(struct arena *a, const struct field_row *rows,
				      const struct node *body, void *base, struct err *err)
{
	static const enum dead_reason reasons[] = {
		[FIELD_BAD_VALUE] = DEAD_out_of_range,
		[FIELD_WRONG_TYPE] = DEAD_wrong_type,
		[FIELD_MISSING_KEY] = DEAD_missing_field,
		[FIELD_UNKNOWN_KEY] = DEAD_unknown_field,
	};
	struct diagnostics errors = {0};
	struct field_reader r = {.a = a, .errors = &errors, .is_message = true};

	if (field_read(&r, rows, body, base))
		return DEAD_NONE;
	(void)err_copy(err, ST_INVALID, &errors.first);
	return reasons[r.first_error];
}

static bool read_job_no(struct field_reader *r, const struct field_row *row,
			const struct node *node, void *member)
{
	return node->text.n <= JOB_NO_DIGITS_MAX && str_only(node->text, "0123456789") &&
	       !str_starts(node->text, "0") && as_text.read(r, row, node, member);
}

const struct field_type as_job_no = {"string", NODE_STRING, .read = read_job_no,
				     .syntax = "a job number, such as \"42\""};

const struct record *record_copy(struct arena *a, const struct record *record)
{
	struct record *copy = arena_alloc(a, sizeof(*copy));
	struct header *header = arena_array(a, struct header, record->n_header);

	for (int i = 0; i < record->n_header; i++)
		header[i] = (struct header){arena_str(a, record->header[i].key),
					    arena_str(a, record->header[i].value)};
	*copy = *record;
	copy->topic = arena_str(a, record->topic);
	copy->key = arena_str(a, record->key);
	copy->value = arena_str(a, record->value);
	copy->header = header;
	return copy;
}

struct str message_with_members(struct arena *a, struct str message, const char *const *keys,
				const struct str *json_values)
{
	struct buf text = BUF(2 * PAYLOAD_BYTES_MAX);
	struct json_out o = {.buf = &text};
	struct message m;
	struct err err;

	if (message_read(a, &(struct record){.value = message}, &m, &err) != DEAD_NONE)
		return message;
	const bool is_event = m.body != m.doc;
	json_open(&o, nullptr, '{');
	if (is_event) {
		json_put_members(&o, m.doc, (const char *const[]){"data", nullptr});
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
	const struct str value = arena_int(a, revision);

	return message_with_members(a, message, (const char *const[]){"revision", nullptr}, &value);
}
