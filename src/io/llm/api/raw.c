/*
 * io/llm/api/raw.c - finds the end of a JSON value by counting brackets outside of strings.
 */
#include "raw.h"

#include "base/json/json.h"

static const int64_t COUNT_MAX = INT64_C(1) << 40;

static bool is_separator(char c)
{
	return c == ',' || c == ':' || c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

/* Returns the length of the value at the start of @s, or SIZE_MAX if it does not end. */
static size_t value_length(struct str s)
{
	size_t depth = 0;

	for (size_t i = 0; i < s.n; i++) {
		const char c = s.p[i];

		if (c == '"') {
			for (i++; i < s.n && s.p[i] != '"'; i++)
				i += s.p[i] == '\\';
			if (i < s.n && depth == 0)
				return i + 1;
		} else if (c == '{' || c == '[') {
			depth++;
		} else if (c == '}' || c == ']') {
			if (depth <= 1)
				return i + depth;
			depth--;
		} else if (depth == 0 && is_separator(c)) {
			return i;
		}
	}
	return SIZE_MAX;
}

struct str raw_open(struct str value, const char *bracket)
{
	value = str_trim(value);
	return str_starts(value, bracket) ? str_sub(value, 1, value.n) : str_c(nullptr);
}

bool raw_next(struct str *rest, struct str *value)
{
	while (rest->n > 0 && is_separator(*rest->p))
		*rest = str_sub(*rest, 1, rest->n);
	*value = str_sub(*rest, 0, value_length(*rest));
	*rest = str_sub(*rest, value->n, rest->n);
	return value->n > 0;
}

struct str raw_get(struct str object, const char *key)
{
	struct str rest = raw_open(object, "{"), name, value;

	while (raw_next(&rest, &name) && raw_next(&rest, &value)) {
		if (name.n >= 2 && str_is(str_sub(name, 1, name.n - 2), key))
			return str_is(value, "null") ? str_c(nullptr) : value;
	}
	return str_c(nullptr);
}

bool raw_is_object(struct str text)
{
	text = str_trim(text);
	return str_starts(text, "{") && value_length(text) == text.n;
}

struct str raw_string(struct arena *a, struct str value)
{
	struct json *string;
	struct str text = {nullptr, 0};

	if (!str_starts(value, "\"") || json_read(value, &string, nullptr) != JSON_OK)
		return text;
	if (json_str(string).n > 0)
		text = arena_str(a, json_str(string));
	json_free(string);
	return text;
}

int64_t raw_count(struct str object, const char *key)
{
	int64_t n;

	return str_to_int(raw_get(object, key), 0, COUNT_MAX, &n) ? n : -1;
}
