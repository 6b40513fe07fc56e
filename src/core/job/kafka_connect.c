/*
 * core/job/kafka_connect.c - removes Schema Registry's framing and Kafka Connect's envelope, and
 * decodes the logical types of Connect and Debezium.
 *
 * The encodings are those of Connect's JsonConverter, and of "Data type mappings" in the manuals of
 * Debezium's connectors.
 */
#include "core/job/kafka_connect.h"

#include "base/core/array.h"
#include "base/time/duration.h"
#include "base/time/zone.h"

#include <inttypes.h>

enum { FRAME_BYTES = 5 };
enum { DECIMAL_DIGITS_MAX = 100, TIME_BYTES_MAX = 64 };
enum { FIRST_DAY = -719162 /* 0001-01-01 */, LAST_DAY = 2932896 /* 9999-12-31 */ };

/* ---- unwrapping ---- */

static enum dead_reason parse(struct str text, struct json **doc, struct err *err)
{
	static const enum dead_reason reasons[] = {
		[JSON_OK] = DEAD_NONE,
		[JSON_EMPTY] = DEAD_empty,
		[JSON_NOT_UTF8] = DEAD_not_utf8,
		[JSON_NOT_JSON] = DEAD_not_json,
		[JSON_DUPLICATE_KEY] = DEAD_duplicate_key,
		[JSON_TOO_LARGE] = DEAD_too_large,
	};

	return reasons[json_read_exact(text, doc, err)];
}

/* The frame does not name the format. Protobuf continues with the index of its message type, which
 * is a zero byte for the first type, but an Avro record may begin with that byte too. */
static enum dead_reason refuse_binary(struct str value, struct err *err)
{
	const bool is_first_type = value.n > FRAME_BYTES && value.p[FRAME_BYTES] == 0;
	uint32_t schema_id = 0;

	for (int i = 1; i < FRAME_BYTES; i++)
		schema_id = schema_id << 8 | (uint8_t)value.p[i];
	return ERR_SET(
		err, DEAD_not_json,
		"the message is %s (Schema Registry id %" PRIu32 "), and only JSON can be "
		"read; produce it with the JSON Schema serializer or Connect's JsonConverter, "
		"or copy the topic as JSON with ksqlDB or Flink",
		is_first_type ? "Protobuf or Avro" : "Avro or Protobuf", schema_id);
}

/* An outbox event may have a `payload` of its own, but then it has other members too. */
static bool is_envelope(const struct json *doc)
{
	const struct json *schema = json_get(doc, "schema");

	return json_size(doc) == 2 && json_get(doc, "payload") && schema &&
	       (json_kind(schema) == JSON_NULL || json_get(schema, "type"));
}

static enum dead_reason open_envelope(struct unwrapped *out, struct err *err)
{
	const struct json *payload = json_get(out->doc, "payload");
	struct json *inner = nullptr;

	out->text = str_c(nullptr);
	out->payload = (struct typed_json){payload, json_get(out->doc, "schema")};
	if (json_kind(payload) == JSON_NULL)
		return ERR_SET(err, DEAD_null, "the message's payload is null (a tombstone)");
	if (json_kind(payload) != JSON_STRING)
		return DEAD_NONE;

	/* Debezium's outbox router sends the JSON of a column as a string. */
	const enum dead_reason reason = parse(json_str(payload), &inner, err);
	json_free(out->doc);
	*out = (struct unwrapped){.doc = inner, .payload.value = inner};
	if (reason != DEAD_NONE)
		err_at(err, "payload: ");
	return reason;
}

enum dead_reason connect_unwrap(struct str value, size_t max_bytes, struct unwrapped *out,
				struct err *err)
{
	const bool is_framed = value.n >= FRAME_BYTES && value.p[0] == 0;

	*out = (struct unwrapped){.text = str_sub(value, is_framed ? FRAME_BYTES : 0, value.n)};
	if (!value.p)
		return ERR_SET(err, DEAD_null, "the message has no value (a tombstone)");
	if (str_trim(value).n == 0)
		return ERR_SET(err, DEAD_empty, "the message is blank");
	if (value.n > max_bytes)
		return ERR_SET(err, DEAD_too_large, "the message has %zu bytes; the maximum is %zu",
			       value.n, max_bytes);

	const enum dead_reason reason = parse(out->text, &out->doc, err);
	/* Avro may begin with a digit or a brace, but not with a brace and a quote. */
	if (is_framed && json_kind(out->doc) != JSON_OBJECT && !str_starts(out->text, "{\""))
		return refuse_binary(value, err);
	out->payload.value = out->doc;
	return reason == DEAD_NONE && is_envelope(out->doc) ? open_envelope(out, err) : reason;
}

/* ---- schemas ---- */

static struct str text_member(const struct json *object, const char *key)
{
	struct str text = {0};

	(void)json_get_str(object, key, &text);
	return text;
}

static const struct json *member_schema(const struct json *schema, const char *name)
{
	const struct json *fields = json_get(schema, "fields");

	for (size_t i = 0; json_kind(fields) == JSON_ARRAY && i < json_size(fields); i++)
		if (str_is(text_member(json_item(fields, i), "field"), name))
			return json_item(fields, i);
	return json_get(schema, "values"); /* of a map */
}

struct typed_json connect_child(struct typed_json parent, const char *name)
{
	int64_t i;

	if (json_kind(parent.value) != JSON_ARRAY)
		return (struct typed_json){json_get(parent.value, name),
					   member_schema(parent.schema, name)};
	if (!str_to_int(str_c(name), 0, (int64_t)json_size(parent.value) - 1, &i))
		return (struct typed_json){0};
	return (struct typed_json){json_item(parent.value, (size_t)i),
				   json_get(parent.schema, "items")};
}

/* ---- dates and times ---- */

/* An integer that counts from 1970-01-01T00:00:00, or from midnight. */
struct temporal_type {
	struct str name;
	int64_t per_day;
	bool has_date;
	const char *offset;
};

#define MILLIS DAY_MS
#define MICROS (MILLIS * 1000)
#define NANOS (MICROS * 1000)

/* Debezium's timestamps come from columns without a time zone, so they get no offset. */
static const struct temporal_type temporal_types[] = {
	{STR("io.debezium.time.Date"), 1, true, ""},
	{STR("io.debezium.time.Time"), MILLIS, false, ""},
	{STR("io.debezium.time.MicroTime"), MICROS, false, ""},
	{STR("io.debezium.time.NanoTime"), NANOS, false, ""},
	{STR("io.debezium.time.Timestamp"), MILLIS, true, ""},
	{STR("io.debezium.time.MicroTimestamp"), MICROS, true, ""},
	{STR("io.debezium.time.NanoTimestamp"), NANOS, true, ""},
	{STR("org.apache.kafka.connect.data.Date"), 1, true, ""},
	{STR("org.apache.kafka.connect.data.Time"), MILLIS, false, ""},
	{STR("org.apache.kafka.connect.data.Timestamp"), MILLIS, true, "Z"},
};

/* Fractions of a second are dropped. */
static bool put_temporal(struct json_out *o, const char *key, const struct temporal_type *type,
			 const struct json *value, struct err *err)
{
	struct buf text = BUF(TIME_BYTES_MAX);

	if (json_kind(value) != JSON_INT)
		return ERR_SET(err, false, "a value of type %s is not an integer", type->name.p);
	const int64_t rest = json_int(value) % type->per_day;
	const int64_t days = json_int(value) / type->per_day - (rest < 0);
	if (type->has_date ? days < FIRST_DAY || days > LAST_DAY : days != 0)
		return ERR_SET(err, false, "a value of type %s is out of range", type->name.p);

	const int64_t of_day = rest < 0 ? rest + type->per_day : rest;
	const bool has_time = type->per_day > 1;
	const struct civil_time t =
		civil_of_wall(days * DAY_S + (has_time ? of_day / (type->per_day / DAY_S) : 0));

	if (type->has_date)
		buf_printf(&text, "%04d-%02d-%02d%s", t.year, t.month, t.day, has_time ? "T" : "");
	if (has_time)
		buf_printf(&text, "%02d:%02d:%02d%s", t.hour, t.minute, t.second, type->offset);
	json_put_str(o, key, buf_view(&text));
	buf_release(&text);
	return true;
}

/* ---- decimals ---- */

/* The digits of an integer, least significant first. */
struct digits {
	uint8_t digit[DECIMAL_DIGITS_MAX];
	int n;
	bool is_negative;
};

/* Sets d to d * factor + carry. Fails if that has too many digits. */
static bool multiply_add(struct digits *d, int factor, int carry)
{
	for (int i = 0; i < d->n || carry; i++) {
		if (i == DECIMAL_DIGITS_MAX)
			return false;
		carry += d->digit[i] * factor;
		d->digit[i] = (uint8_t)(carry % 10);
		carry /= 10;
		if (i == d->n)
			d->n++;
	}
	return true;
}

/* Reads the base64 of a big-endian integer in two's complement. */
static bool read_unscaled(struct str base64, struct digits *out)
{
	static const char alphabet[] = BASE64_ALPHABET;
	unsigned bits = 0, n_bit = 0, n_byte = 0;

	*out = (struct digits){0};
	while (str_ends(base64, STR_OF("=")))
		base64.n--;
	if (!str_only(base64, alphabet))
		return false;
	for (size_t i = 0; i < base64.n; i++) {
		bits = (bits & 0xff) << 6 | (unsigned)(strchr(alphabet, base64.p[i]) - alphabet);
		n_bit += 6;
		if (n_bit < 8)
			continue;
		n_bit -= 8;
		const int byte = (int)(bits >> n_bit & 0xff);
		if (n_byte++ == 0)
			out->is_negative = byte >= 0x80;
		if (!multiply_add(out, 256, out->is_negative ? 0xff - byte : byte))
			return false;
	}
	return n_byte > 0 && multiply_add(out, 1, out->is_negative);
}

static bool put_decimal(struct json_out *o, const char *key, struct str base64, int64_t scale,
			struct err *err)
{
	struct buf text = BUF(4 * DECIMAL_DIGITS_MAX);
	struct digits d;

	if (scale <= -DECIMAL_DIGITS_MAX || scale >= DECIMAL_DIGITS_MAX ||
	    !read_unscaled(base64, &d))
		return ERR_SET(err, false,
			       "a decimal cannot be decoded; set decimal.handling.mode=string in "
			       "the connector");
	if (d.is_negative)
		buf_putc(&text, '-');
	for (int64_t i = d.n > scale ? d.n - 1 : scale; i >= 0; i--) {
		buf_putc(&text, (char)('0' + d.digit[i]));
		if (i == scale && i > 0)
			buf_putc(&text, '.');
	}
	for (int64_t i = scale; i < 0; i++)
		if (d.n || !text.n)
			buf_putc(&text, '0');
	json_put_raw(o, key, buf_view(&text));
	buf_release(&text);
	return true;
}

/* ---- values ---- */

static bool put_children(struct json_out *o, const char *key, struct typed_json parent,
			 struct err *err)
{
	const bool is_array = json_kind(parent.value) == JSON_ARRAY;
	bool ok = true;

	json_open(o, key, is_array ? '[' : '{');
	for (size_t i = 0; ok && i < json_size(parent.value); i++) {
		struct typed_json child = {.schema = json_get(parent.schema, "items")};
		struct str name = {0};

		if (is_array)
			child.value = json_item(parent.value, i);
		else if (json_member(parent.value, i, &name, &child.value))
			child.schema = member_schema(parent.schema, name.p);
		ok = connect_put(o, name.p, child, err);
	}
	json_close(o, is_array ? ']' : '}');
	return ok;
}

bool connect_put(struct json_out *o, const char *key, struct typed_json typed, struct err *err)
{
	const enum json_kind kind = json_kind(typed.value);
	const struct str name =
		kind == JSON_NULL ? str_c(nullptr) : text_member(typed.schema, "name");
	const struct temporal_type *temporal =
		str_row(name, temporal_types, ARRAY_LEN(temporal_types));
	int64_t scale = INT64_MAX;

	if (temporal)
		return put_temporal(o, key, temporal, typed.value, err);
	/* With decimal.format=NUMERIC it is a plain number. */
	if (str_is(name, "org.apache.kafka.connect.data.Decimal") && kind == JSON_STRING) {
		(void)str_to_int(text_member(json_get(typed.schema, "parameters"), "scale"),
				 INT32_MIN, INT32_MAX, &scale);
		return put_decimal(o, key, json_str(typed.value), scale, err);
	}
	if (str_is(name, "io.debezium.data.VariableScaleDecimal")) {
		(void)json_get_int(typed.value, "scale", INT32_MIN, INT32_MAX, &scale);
		return put_decimal(o, key, text_member(typed.value, "value"), scale, err);
	}
	if (str_starts(name, "io.debezium.time.") && str_ends(name, STR_OF("Duration")))
		return ERR_SET(err, false,
			       "an interval is encoded as a number; set "
			       "interval.handling.mode=string in the connector");
	if (kind == JSON_STRING && str_is(text_member(typed.schema, "type"), "bytes"))
		return ERR_SET(err, false,
			       "a value is binary; set binary.handling.mode=hex in the connector");
	if (kind == JSON_ARRAY || kind == JSON_OBJECT)
		return put_children(o, key, typed, err);

	json_put_raw(o, key, STR_OF("")); /* the comma and the key */
	json_print(typed.value, o->buf);
	return true;
}
