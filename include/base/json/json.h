/*
 * base/json/json.h - strict reading and writing of JSON (RFC 8259).
 *
 * json-c parses the text and holds the values. Even in its strict mode, json-c accepts duplicate
 * keys, NaN, single quotes, trailing bytes, NUL bytes and overlong UTF-8. A guard rejects all of
 * these, and also \u0000, lone surrogates and more than 64 levels of nesting. A byte order mark at
 * the start is skipped (RFC 8259, section 8.1).
 *
 * The root owns all values and strings of a document, which remain valid until json_free().
 */
#ifndef BASE_JSON_H
#define BASE_JSON_H

#include "base/core/arena.h"
#include "base/core/buf.h"
#include "base/core/err.h"

struct json;

enum json_error {
	JSON_OK,
	JSON_EMPTY, /* the input is empty or only whitespace */
	JSON_NOT_UTF8,
	JSON_NOT_JSON,
	JSON_DUPLICATE_KEY,
	JSON_TOO_LARGE /* it may be valid, but has too many levels or values */
};

enum json_kind {
	JSON_NULL,
	JSON_BOOL,
	JSON_INT, /* fits in 64 bits, and is written without a point or an exponent */
	JSON_DOUBLE,
	JSON_STRING,
	JSON_ARRAY,
	JSON_OBJECT
};

/* ---- reading ---- */

/* Parses exactly one value, optionally surrounded by whitespace. Integers must fit in 64 bits, and
 * other numbers in a double. On error, @err includes the byte offset. */
[[nodiscard]] enum json_error json_read(struct str text, struct json **out, struct err *err);
/* The same for a stored column. Returns NULL if that is absent or invalid. */
struct json *json_or_null(struct str text);
/* For our own JSON that may hold a typed text, whose numbers can be too large for json_read(). */
[[nodiscard]] enum json_error json_read_stored(struct str text, struct json **out, struct err *err);

/* The next four functions are for untrusted input, and limit the number of values, including
 * arrays and objects. Without the limit, a megabyte of "{}," would stall all other jobs. */
enum { JSON_VALUES_MAX = 10000 };

/* Like json_read(), with the limit. */
[[nodiscard]] enum json_error json_read_untrusted(struct str text, struct json **out,
						  struct err *err);
/* Reads the value at the start of @text. *n is its length, including surrounding whitespace. */
[[nodiscard]] enum json_error json_read_first(struct str text, struct json **out, size_t *n,
					      struct err *err);
/* Also accepts numbers that are too large, as JSON_DOUBLE. Read them with json_number() only. */
[[nodiscard]] enum json_error json_read_exact(struct str text, struct json **out, struct err *err);
[[nodiscard]] enum json_error json_read_first_exact(struct str text, struct json **out, size_t *n,
						    struct err *err);

void json_free(struct json *root); /* accepts NULL */

/* ---- values ---- */

/* A NULL pointer means "absent". A null in the text is a real value. Both are JSON_NULL. */
enum json_kind json_kind(const struct json *);
/* The JSON Schema type name of each kind, NULL-terminated. */
extern const char *const json_kind_names[];

/* The next five functions abort on a value of another kind. */
bool json_bool(const struct json *);
int64_t json_int(const struct json *);
double json_double(const struct json *); /* also accepts JSON_INT */
struct str json_str(const struct json *);
/* Returns the text of a number, for decimal_read(). A JSON_INT is written into @digits. */
enum { JSON_INT_BYTES = 21 };
struct str json_number(const struct json *, char digits[static JSON_INT_BYTES]);

/* Counts the items of an array or the members of an object. Other kinds have 0. */
size_t json_size(const struct json *);
/* @i must be less than json_size(). */
const struct json *json_item(const struct json *array, size_t i);
/* Gets member @i, in document order. Returns false if @i is past the end. */
bool json_member(const struct json *object, size_t i, struct str *key, const struct json **value);
/* Returns NULL if there is no such member, or if @object is not an object. */
const struct json *json_get(const struct json *object, const char *key);

/* These return false and leave *out unchanged if the member is absent, mistyped or out of range. */
bool json_get_str(const struct json *object, const char *key, struct str *out);
bool json_get_int(const struct json *object, const char *key, int64_t min, int64_t max,
		  int64_t *out);
bool json_get_bool(const struct json *object, const char *key, bool *out);

/* ---- printing a value, without whitespace ---- */

/* Keeps the order of members, and prints doubles as they were written. */
void json_print(const struct json *, struct buf *out);
/* The same as a string in @a. */
struct str json_text(struct arena *a, const struct json *);
/* Prints the form that we hash: keys are sorted by bytes. ST_INVALID: the value has a double. */
enum status json_canonical(const struct json *, struct buf *out);
/* Prints a form for comparison: the output for two values is identical if and only if they are
 * equal. Keys are sorted, and numbers go through decimal_put(), so that 1 equals 1.0. */
void json_normal(const struct json *, struct buf *out);

/* ---- writing ---- */

/*
 * The writer adds commas and quotes. The caller keeps the brackets balanced:
 *
 *	struct json_out o = {.buf = &buf};
 *	json_open(&o, NULL, '{');
 *	json_put_int(&o, "n", 3);
 *	json_close(&o, '}');
 *
 * @key is NULL inside an array and for the outermost value. A byte that is not valid UTF-8 becomes
 * U+FFFD. Only '"', '\\' and bytes under 0x20 are escaped: as \b \t \n \f \r where possible, else
 * as \u00xx in lower case.
 */
struct json_out {
	struct buf *buf;
	bool comma; /* the next value needs a comma before it */
};

void json_open(struct json_out *, const char *key, char bracket); /* '{' or '[' */
void json_close(struct json_out *, char bracket);		  /* '}' or ']' */
/* Writes the absent string as null. */
void json_put_str(struct json_out *, const char *key, struct str);
/* Omits the member if the string is absent. */
void json_put_optional(struct json_out *, const char *key, struct str);
/* Like json_put_str(), for a key that is not a C string. */
void json_put_pair(struct json_out *, struct str key, struct str value);
/* Writes an array of @n strings. */
void json_put_strs(struct json_out *, const char *key, const struct str *, int n);
void json_put_int(struct json_out *, const char *key, int64_t);
/* Writes an amount as an exact number of dollars, such as 0.004271. */
void json_put_usd(struct json_out *, const char *key, int64_t micro_usd);
void json_put_bool(struct json_out *, const char *key, bool);
void json_put_null(struct json_out *, const char *key);
/* Writes the members of @object, except those named in @left_out, a NULL-terminated list. */
void json_put_members(struct json_out *, const struct json *object, const char *const *left_out);
/* Copies @json, which must be one valid JSON value. */
void json_put_raw(struct json_out *, const char *key, struct str json);

/* Returns @text as a JSON string in @a, or null if it is absent. */
struct str json_quote(struct arena *a, struct str text);

/* Writes json-c's name and version, for `draftmill --version`. */
void json_library(struct buf *out);

#endif
