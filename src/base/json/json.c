/*
 * base/json/json.c - wraps json-c's values, so that no other module sees that library. json_scan.c
 * guards its parser, json_print.c prints values, and json_write.c writes JSON without them.
 */
#include "base/json/json.h"
#include "base/core/memory.h"
#include "json_scan.h"

#include <inttypes.h>
#include <stdio.h>

/* Objects with more members than this are indexed on first iteration. */
enum { MAX_WALK = 32 };

const char *const json_kind_names[] = {"null",	 "boolean", "integer", "number",
				       "string", "array",   "object",  nullptr};

/* json-c uses NULL for a JSON null, but for us NULL means "absent". So our null is the address of
 * this object. Every other struct json is a struct json_object of json-c. */
static const char null_value;

static const struct json *wrap(const struct json_object *o)
{
	return o ? (const struct json *)o : (const struct json *)&null_value;
}

static struct json_object *unwrap(const struct json *j)
{
	return (const char *)j == &null_value ? nullptr : (struct json_object *)j;
}

static struct json_object *unwrap_as(const struct json *j, enum json_kind kind)
{
	if (json_kind(j) != kind)
		BUG("JSON %s accessed as %s", json_kind_names[json_kind(j)], json_kind_names[kind]);
	return unwrap(j);
}

static enum json_error read_upto(struct str text, int max_values, bool any_number,
				 struct json **out, size_t *n, struct err *err)
{
	struct json_object *o;

	if (text.n > INT32_MAX)
		return ERR_SET(err, JSON_TOO_LARGE, "longer than %d bytes", INT32_MAX);
	enum json_error error = json_scan(text, max_values, any_number, &o, n, err);
	if (error == JSON_OK)
		*out = (struct json *)wrap(o);
	return error;
}

enum json_error json_read(struct str text, struct json **out, struct err *err)
{
	return read_upto(text, INT32_MAX, false, out, nullptr, err);
}

enum json_error json_read_stored(struct str text, struct json **out, struct err *err)
{
	return read_upto(text, INT32_MAX, true, out, nullptr, err);
}

struct json *json_or_null(struct str text)
{
	struct json *doc;
	struct err unused;

	return text.p && json_read(text, &doc, &unused) == JSON_OK ? doc : nullptr;
}

enum json_error json_read_untrusted(struct str text, struct json **out, struct err *err)
{
	return read_upto(text, JSON_VALUES_MAX, false, out, nullptr, err);
}

enum json_error json_read_first(struct str text, struct json **out, size_t *n, struct err *err)
{
	return read_upto(text, JSON_VALUES_MAX, false, out, n, err);
}

enum json_error json_read_exact(struct str text, struct json **out, struct err *err)
{
	return read_upto(text, JSON_VALUES_MAX, true, out, nullptr, err);
}

enum json_error json_read_first_exact(struct str text, struct json **out, size_t *n,
				      struct err *err)
{
	return read_upto(text, JSON_VALUES_MAX, true, out, n, err);
}

void json_free(struct json *root)
{
	json_object_put(unwrap(root));
}

enum json_kind json_kind(const struct json *j)
{
	switch (json_object_get_type(unwrap(j))) {
	case json_type_null:
		return JSON_NULL;
	case json_type_boolean:
		return JSON_BOOL;
	case json_type_int:
		return JSON_INT;
	case json_type_double:
		return JSON_DOUBLE;
	case json_type_string:
		return JSON_STRING;
	case json_type_array:
		return JSON_ARRAY;
	case json_type_object:
		return JSON_OBJECT;
	}
	BUG("unknown json-c type");
}

bool json_bool(const struct json *j)
{
	return json_object_get_boolean(unwrap_as(j, JSON_BOOL));
}

int64_t json_int(const struct json *j)
{
	return json_object_get_int64(unwrap_as(j, JSON_INT));
}

double json_double(const struct json *j)
{
	if (json_kind(j) == JSON_INT)
		return (double)json_int(j);
	return json_object_get_double(unwrap_as(j, JSON_DOUBLE));
}

struct str json_number(const struct json *j, char digits[static JSON_INT_BYTES])
{
	if (json_kind(j) == JSON_DOUBLE)
		return str_c(json_object_get_userdata(unwrap(j)));
	int n = snprintf(digits, JSON_INT_BYTES, "%" PRId64, json_int(j));
	return (struct str){digits, (size_t)n};
}

struct str json_str(const struct json *j)
{
	struct json_object *o = unwrap_as(j, JSON_STRING);

	return (struct str){json_object_get_string(o), (size_t)json_object_get_string_len(o)};
}

size_t json_size(const struct json *j)
{
	switch (json_kind(j)) {
	case JSON_ARRAY:
		return json_object_array_length(unwrap(j));
	case JSON_OBJECT:
		return (size_t)json_object_object_length(unwrap(j));
	default:
		return 0;
	}
}

const struct json *json_item(const struct json *array, size_t i)
{
	if (i >= json_object_array_length(unwrap_as(array, JSON_ARRAY)))
		BUG("JSON array index %zu is out of range", i);
	return wrap(json_object_array_get_idx(unwrap(array), i));
}

static void free_index(struct json_object *unused, void *index)
{
	free(index);
}

/* json-c keeps members in a linked list, so a loop over a long object would take quadratic time.
 * Such an object is given an index array on the first call. */
static const struct lh_entry *member_at(struct json_object *o, size_t i)
{
	const struct lh_entry *entry = json_object_get_object(o)->head;
	size_t n = (size_t)json_object_object_length(o);

	if (n <= MAX_WALK) {
		while (i-- > 0)
			entry = entry->next;
		return entry;
	}
	const struct lh_entry **index = json_object_get_userdata(o);
	if (!index) {
		index = mem_must(calloc(n, sizeof(*index)));
		for (size_t k = 0; k < n; k++, entry = entry->next)
			index[k] = entry;
		json_object_set_userdata(o, index, free_index);
	}
	return index[i];
}

bool json_member(const struct json *object, size_t i, struct str *key, const struct json **value)
{
	struct json_object *o = unwrap_as(object, JSON_OBJECT);

	if (i >= (size_t)json_object_object_length(o))
		return false;
	const struct lh_entry *entry = member_at(o, i);
	*key = str_c(lh_entry_k(entry));
	*value = wrap(lh_entry_v(entry));
	return true;
}

const struct json *json_get(const struct json *object, const char *key)
{
	struct json_object *value;

	if (json_kind(object) != JSON_OBJECT ||
	    !json_object_object_get_ex(unwrap(object), key, &value))
		return nullptr;
	return wrap(value);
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

void json_library(struct buf *out)
{
	buf_printf(out, "json-c %s", json_c_version());
}
