/*
 * base/json/json_print.c - prints a parsed value as JSON text: as it was read, or in a normal form
 * for hashing or comparison.
 */
#include "base/core/memory.h"
#include "base/json/json.h"
#include "base/number/decimal.h"

/* The put functions return false for a double when the style is INTEGERS_ONLY. */
struct style {
	bool sort_keys;
	enum { INTEGERS_ONLY, AS_READ, NORMAL } numbers;
};

struct member {
	struct str key; /* NUL-terminated, as json-c keeps it */
	const struct json *value;
};

static bool put_value(struct json_out *o, const char *key, const struct json *j,
		      const struct style *style);

static bool put_object(struct json_out *o, const char *key, const struct json *j,
		       const struct style *style)
{
	size_t n = json_size(j);
	struct member *member = mem_must(calloc(n + 1, sizeof(*member)));
	bool ok = true;

	for (size_t i = 0; i < n; i++)
		json_member(j, i, &member[i].key, &member[i].value);
	if (style->sort_keys)
		qsort(member, n, sizeof(*member), str_order);
	json_open(o, key, '{');
	for (size_t i = 0; i < n && ok; i++)
		ok = put_value(o, member[i].key.p, member[i].value, style);
	json_close(o, '}');
	free(member);
	return ok;
}

static bool put_array(struct json_out *o, const char *key, const struct json *j,
		      const struct style *style)
{
	bool ok = true;

	json_open(o, key, '[');
	for (size_t i = 0; i < json_size(j) && ok; i++)
		ok = put_value(o, nullptr, json_item(j, i), style);
	json_close(o, ']');
	return ok;
}

static bool put_number(struct json_out *o, const char *key, const struct json *j,
		       const struct style *style)
{
	char digits[JSON_INT_BYTES];
	struct str text = json_number(j, digits);
	struct decimal decimal;

	if (style->numbers == NORMAL && decimal_read(text, &decimal)) {
		json_put_raw(o, key, STR_OF(""));
		decimal_put(&decimal, o->buf);
		return true;
	}
	json_put_raw(o, key, text);
	return style->numbers != INTEGERS_ONLY || json_kind(j) == JSON_INT;
}

static bool put_value(struct json_out *o, const char *key, const struct json *j,
		      const struct style *style)
{
	switch (json_kind(j)) {
	case JSON_NULL:
		json_put_null(o, key);
		return true;
	case JSON_BOOL:
		json_put_bool(o, key, json_bool(j));
		return true;
	case JSON_INT:
	case JSON_DOUBLE:
		return put_number(o, key, j, style);
	case JSON_STRING:
		json_put_str(o, key, json_str(j));
		return true;
	case JSON_ARRAY:
		return put_array(o, key, j, style);
	case JSON_OBJECT:
		return put_object(o, key, j, style);
	}
	BUG("unknown kind of JSON");
}

enum status json_canonical(const struct json *j, struct buf *out)
{
	static const struct style canonical = {.sort_keys = true, .numbers = INTEGERS_ONLY};
	struct json_out o = {.buf = out};

	return put_value(&o, nullptr, j, &canonical) ? ST_OK : ST_INVALID;
}

void json_print(const struct json *j, struct buf *out)
{
	static const struct style plain = {.sort_keys = false, .numbers = AS_READ};
	struct json_out o = {.buf = out};

	(void)put_value(&o, nullptr, j, &plain);
}

void json_normal(const struct json *j, struct buf *out)
{
	static const struct style normal = {.sort_keys = true, .numbers = NORMAL};
	struct json_out o = {.buf = out};

	(void)put_value(&o, nullptr, j, &normal);
}

void json_put_members(struct json_out *o, const struct json *object, const char *const *left_out)
{
	const struct json *value;
	struct str key;

	for (size_t i = 0; json_member(object, i, &key, &value); i++) {
		if (str_among(key, left_out) >= 0)
			continue;
		json_put_raw(o, key.p, STR_OF(""));
		json_print(value, o->buf);
	}
}

struct str json_text(struct arena *a, const struct json *value)
{
	struct buf json = BUF(SIZE_MAX / 2);

	json_print(value, &json);
	return arena_take(a, &json);
}
