/*
 * io/otlp/protobuf.c - protobuf's wire format: https://protobuf.dev/programming-guides/encoding/
 *
 * Spans are written only as JSON, which is converted here by a table of OTLP's fields. The two
 * encodings therefore cannot disagree. The conversion is one pass over the text, because parsing it
 * into a tree would allocate memory for every value.
 */
#include "protobuf.h"

#include "base/core/array.h"
#include "base/json/json.h"

#include <endian.h>
#include <stdlib.h>
#include <sys/param.h>

/* A field begins with the varint `number << WIRE_BITS | type`. */
enum { WIRE_VARINT = 0, WIRE_I64 = 1, WIRE_LEN = 2, WIRE_I32 = 5, WIRE_BITS = 3 };
enum { VARINT_BITS = 7, VARINT_CONTINUES = 0x80, VARINT_BYTES_MAX = 10, DECIMAL = 10 };

/* ---- the fields that we write, from opentelemetry-proto ---- */

/* clang-format off */
enum type {
	INTEGER, FIXED64, DOUBLE, STRING, HEX,
	REQUEST, RESOURCE_SPANS, RESOURCE, SCOPE_SPANS, SCOPE, SPAN, STATUS,
	KEY_VALUE, ANY_VALUE, ARRAY_VALUE
};
/* clang-format on */

static const struct field {
	enum type message;
	struct str name;
	int number;
	enum type type;
} fields[] = {
	{KEY_VALUE, STR("key"), 1, STRING},
	{KEY_VALUE, STR("value"), 2, ANY_VALUE},
	{ANY_VALUE, STR("stringValue"), 1, STRING},
	{ANY_VALUE, STR("intValue"), 3, INTEGER},
	{ANY_VALUE, STR("doubleValue"), 4, DOUBLE},
	{ANY_VALUE, STR("arrayValue"), 5, ARRAY_VALUE},
	{ARRAY_VALUE, STR("values"), 1, ANY_VALUE},
	{SPAN, STR("traceId"), 1, HEX},
	{SPAN, STR("spanId"), 2, HEX},
	{SPAN, STR("parentSpanId"), 4, HEX},
	{SPAN, STR("name"), 5, STRING},
	{SPAN, STR("kind"), 6, INTEGER},
	{SPAN, STR("startTimeUnixNano"), 7, FIXED64},
	{SPAN, STR("endTimeUnixNano"), 8, FIXED64},
	{SPAN, STR("attributes"), 9, KEY_VALUE},
	{SPAN, STR("status"), 15, STATUS},
	{STATUS, STR("code"), 3, INTEGER},
	{SCOPE, STR("name"), 1, STRING},
	{SCOPE, STR("version"), 2, STRING},
	{SCOPE_SPANS, STR("scope"), 1, SCOPE},
	{SCOPE_SPANS, STR("spans"), 2, SPAN},
	{RESOURCE, STR("attributes"), 1, KEY_VALUE},
	{RESOURCE_SPANS, STR("resource"), 1, RESOURCE},
	{RESOURCE_SPANS, STR("scopeSpans"), 2, SCOPE_SPANS},
	{REQUEST, STR("resourceSpans"), 1, RESOURCE_SPANS},
};

static const struct field *field_of(enum type message, struct str name)
{
	for (size_t i = 0; i < ARRAY_LEN(fields); i++)
		if (fields[i].message == message && str_eq(fields[i].name, name))
			return &fields[i];
	BUG("the field %.*s has no number", STR_ARG(name));
}

/* ---- reading our own JSON ---- */

static bool skip(const char **at, char c)
{
	const bool is_next = **at == c;

	*at += is_next;
	return is_next;
}

/* Returns a number, or a string without its quotation marks but with its escapes. */
static struct str take_token(const char **at)
{
	const bool is_string = skip(at, '"');
	struct str token = {*at, is_string ? 0 : strcspn(*at, ",}")};

	while (is_string && token.p[token.n] != '"')
		token.n += token.p[token.n] == '\\' ? 2 : 1;
	*at += token.n + is_string;
	return token;
}

/* ---- writing ---- */

static void put_varint(struct buf *out, uint64_t n)
{
	for (; n >= VARINT_CONTINUES; n >>= VARINT_BITS)
		buf_putc(out, (char)(n | VARINT_CONTINUES));
	buf_putc(out, (char)n);
}

static void put_number(struct buf *out, const struct field *f, struct str token)
{
	union {
		uint64_t bits;
		double real;
	} value = {strtoull(token.p, nullptr, DECIMAL)};

	if (f->type == DOUBLE)
		value.real = strtod(token.p, nullptr);
	put_varint(out, f->number << WIRE_BITS | (f->type == INTEGER ? WIRE_VARINT : WIRE_I64));
	if (f->type == INTEGER)
		put_varint(out, value.bits);
	else
		buf_put(out, &(uint64_t){htole64(value.bits)}, sizeof(value));
}

static void put_bytes(struct buf *out, const struct field *f, struct str token)
{
	if (f->type == HEX) {
		for (uint8_t byte; hex_read(str_sub(token, 0, 2), &byte, 1);
		     token = str_sub(token, 2, token.n))
			buf_putc(out, (char)byte);
	} else if (memchr(token.p, '\\', token.n)) {
		struct json *string = json_or_null((struct str){token.p - 1, token.n + 2});

		buf_str(out, string ? json_str(string) : token);
		json_free(string);
	} else {
		buf_str(out, token);
	}
}

/* A length precedes its content but is known only afterward, so it is appended and then moved. */
static void insert_length(struct buf *out, size_t start)
{
	const size_t end = out->n;
	char length[VARINT_BYTES_MAX];

	put_varint(out, end - start);
	const size_t n = out->n - end;

	memcpy(length, out->p + end, n);
	memmove(out->p + start + n, out->p + start, end - start);
	memcpy(out->p + start, length, n);
}

static void put_message(struct buf *out, enum type message, const char **at);

static void put_field(struct buf *out, const struct field *f, const char **at)
{
	if (f->type == INTEGER || f->type == FIXED64 || f->type == DOUBLE) {
		put_number(out, f, take_token(at));
		return;
	}
	put_varint(out, f->number << WIRE_BITS | WIRE_LEN);
	const size_t start = out->n;

	if (f->type == STRING || f->type == HEX)
		put_bytes(out, f, take_token(at));
	else
		put_message(out, f->type, at);
	insert_length(out, start);
}

static void put_message(struct buf *out, enum type message, const char **at)
{
	for (skip(at, '{'); !skip(at, '}'); skip(at, ',')) {
		const struct field *f = field_of(message, take_token(at));

		skip(at, ':');
		if (skip(at, '['))
			for (; !skip(at, ']'); skip(at, ','))
				put_field(out, f, at);
		else
			put_field(out, f, at);
	}
}

void protobuf_from_json(struct buf *request)
{
	struct buf out = BUF(request->max); /* protobuf is always the shorter */
	const char *at = request->p;

	put_message(&out, REQUEST, &at);
	buf_release(request);
	*request = out;
}

/* ---- reading a response ---- */

static bool take_varint(struct str *rest, uint64_t *out)
{
	*out = 0;
	for (size_t i = 0; i < MIN(rest->n, VARINT_BYTES_MAX); i++) {
		const uint64_t byte = (uint8_t)rest->p[i];

		*out |= (byte % VARINT_CONTINUES) << (i * VARINT_BITS);
		if (byte < VARINT_CONTINUES) {
			*rest = str_sub(*rest, i + 1, rest->n);
			return true;
		}
	}
	return false;
}

struct protobuf_field protobuf_find(struct str message, uint64_t number)
{
	for (uint64_t tag, n; take_varint(&message, &tag);) {
		const uint64_t type = tag % (1 << WIRE_BITS);
		struct protobuf_field field = {};

		if (type == WIRE_I64 || type == WIRE_I32)
			n = type == WIRE_I64 ? sizeof(uint64_t) : sizeof(uint32_t);
		else if (type == WIRE_LEN && take_varint(&message, &n))
			field.content = str_sub(message, 0, n);
		else if (type == WIRE_VARINT && take_varint(&message, &field.integer))
			n = 0;
		else
			break;
		if (tag >> WIRE_BITS == number)
			return field;
		message = str_sub(message, n, message.n);
	}
	return (struct protobuf_field){};
}
