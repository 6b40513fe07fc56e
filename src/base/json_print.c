/*
 * base/json_print.c - prints a parsed value as JSON text: as it was read, or in a normal form for
 * hashing or comparison.
 */
#include "base/decimal.h"
#include "json_scan.h"

enum style {
	AS_READ,
	SORTED_KEYS,
	NORMAL, /* sorted keys, and numbers in normal form */
};

/* @key is NULL in an array and for the outermost value. */
static void put_value(struct json_out *o, const char *key, const struct json *j, enum style style)
{
	const enum json_kind kind = json_kind(j);
	const bool is_object = kind == JSON_OBJECT;
	struct decimal number;

	if (is_object || kind == JSON_ARRAY) {
		json_open(o, key, is_object ? '{' : '[');
		for (size_t i = 0; i < j->n_children; i++) {
			const struct json_child *child =
				is_object && style != AS_READ ? j->by_key[i] : &j->child[i];

			put_value(o, child->key.p, &child->value, style);
		}
		json_close(o, is_object ? '}' : ']');
	} else if (kind == JSON_NULL) {
		json_put_null(o, key);
	} else if (kind == JSON_STRING) {
		json_put_str(o, key, j->text);
	} else if (kind != JSON_BOOL && style == NORMAL && decimal_read(j->text, &number)) {
		json_put_raw(o, key, STR_OF(""));
		decimal_put(&number, o->buf);
	} else {
		json_put_raw(o, key, j->text);
	}
}

static bool has_double(const struct json *j)
{
	for (size_t i = 0; i < json_size(j); i++)
		if (has_double(&j->child[i].value))
			return true;
	return json_kind(j) == JSON_DOUBLE;
}

enum status json_canonical(const struct json *j, struct buf *out)
{
	put_value(&(struct json_out){.buf = out}, NULL, j, SORTED_KEYS);
	return has_double(j) ? ST_INVALID : ST_OK;
}

void json_print(const struct json *j, struct buf *out)
{
	put_value(&(struct json_out){.buf = out}, NULL, j, AS_READ);
}

void json_normal(const struct json *j, struct buf *out)
{
	put_value(&(struct json_out){.buf = out}, NULL, j, NORMAL);
}

void json_put_members(struct json_out *o, const struct json *object, const char *const *left_out)
{
	const struct json *value;
	struct str key;

	for (size_t i = 0; json_member(object, i, &key, &value); i++)
		if (str_among(key, left_out) < 0)
			put_value(o, key.p, value, AS_READ);
}
