/*
 * base/json.c - JSON documents and access to their values. json_scan.c parses them, json_print.c
 * prints them, and json_write.c writes JSON without them.
 */
#include "base/json.h"
#include "json_scan.h"

#include <stdlib.h>

const char *const json_kind_names[] = {"null",	 "boolean", "integer", "number",
				       "string", "array",   "object",  NULL};

/* ---- documents ---- */

struct document {
	struct json root;    /* first, so that json_free() can cast it to its document */
	struct arena *arena; /* holds everything, including this struct */
};

static enum json_error read_document(struct str text, size_t max_values, bool any_number,
				     struct json **out, size_t *n, struct err *err)
{
	struct arena *a = arena_new();
	struct document *doc = arena_array(a, struct document, 1);
	const enum json_error error =
		json_scan(a, text, max_values, any_number, &doc->root, n, err);

	doc->arena = a;
	if (error == JSON_OK)
		*out = &doc->root;
	else
		arena_free(a);
	return error;
}

enum json_error json_read(struct str text, struct json **out, struct err *err)
{
	return read_document(text, SIZE_MAX, false, out, NULL, err);
}

enum json_error json_read_untrusted(struct str text, struct json **out, struct err *err)
{
	return read_document(text, JSON_VALUES_MAX, false, out, NULL, err);
}

enum json_error json_read_first(struct str text, struct json **out, size_t *n, struct err *err)
{
	return read_document(text, JSON_VALUES_MAX, false, out, n, err);
}

enum json_error json_read_exact(struct str text, struct json **out, struct err *err)
{
	return read_document(text, JSON_VALUES_MAX, true, out, NULL, err);
}

void json_free(struct json *root)
{
	if (root)
		arena_free(((struct document *)root)->arena);
}

/* ---- values ---- */

enum json_kind json_kind(const struct json *j)
{
	return j ? j->kind : JSON_NULL;
}

static void expect(const struct json *j, enum json_kind kind)
{
	if (json_kind(j) != kind)
		BUG("JSON %s accessed as %s", json_kind_names[json_kind(j)], json_kind_names[kind]);
}

bool json_bool(const struct json *j)
{
	expect(j, JSON_BOOL);
	return str_is(j->text, "true");
}

int64_t json_int(const struct json *j)
{
	expect(j, JSON_INT);
	return strtoll(j->text.p, NULL, 10);
}

struct str json_number(const struct json *j)
{
	if (json_kind(j) != JSON_INT)
		expect(j, JSON_DOUBLE);
	return j->text;
}

double json_double(const struct json *j)
{
	return strtod(json_number(j).p, NULL);
}

struct str json_str(const struct json *j)
{
	expect(j, JSON_STRING);
	return j->text;
}

size_t json_size(const struct json *j)
{
	return j ? j->n_children : 0;
}

const struct json *json_item(const struct json *array, size_t i)
{
	expect(array, JSON_ARRAY);
	if (i >= array->n_children)
		BUG("JSON array index %zu is out of range", i);
	return &array->child[i].value;
}

bool json_member(const struct json *object, size_t i, struct str *key, const struct json **value)
{
	expect(object, JSON_OBJECT);
	if (i >= object->n_children)
		return false;
	*key = object->child[i].key;
	*value = &object->child[i].value;
	return true;
}

static int compare_key(const void *key, const void *member)
{
	return strcmp(key, (*(const struct json_child *const *)member)->key.p);
}

const struct json *json_get(const struct json *object, const char *key)
{
	if (json_kind(object) != JSON_OBJECT)
		return NULL;
	const struct json_child *const *found = bsearch(key, object->by_key, object->n_children,
							sizeof(*object->by_key), compare_key);

	return found ? &(*found)->value : NULL;
}

bool json_get_str(const struct json *object, const char *key, struct str *out)
{
	const struct json *value = json_get(object, key);

	if (json_kind(value) != JSON_STRING)
		return false;
	*out = json_str(value);
	return true;
}

bool json_get_int(const struct json *object, const char *key, int64_t min, int64_t max,
		  int64_t *out)
{
	const struct json *value = json_get(object, key);

	if (json_kind(value) != JSON_INT || json_int(value) < min || json_int(value) > max)
		return false;
	*out = json_int(value);
	return true;
}

bool json_get_bool(const struct json *object, const char *key, bool *out)
{
	const struct json *value = json_get(object, key);

	if (json_kind(value) != JSON_BOOL)
		return false;
	*out = json_bool(value);
	return true;
}
