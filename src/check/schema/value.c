/*
 * check/schema/value.c - checks the keywords that look at one value alone, such as `type` and
 * `minimum`. It also words the faults and counts the work of a run.
 */
#include "tree.h"

#include "base/text.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

/* How much of a pointer, of each key in it, and of a bound or a pattern a message shows. */
enum { POINTER_BYTES = 200, KEY_BYTES = 64, QUOTED_BYTES = 100 };
enum { WHOLE_POINTER_BYTES_MAX = 16 << 10, TYPE_LIST_BYTES_MAX = 100 };
/* The work for each byte of a string, of a number, and of a normal form. */
enum { BYTE_WORK = 2, NUMBER_WORK = 10, NORMAL_WORK = 32 };
/* The work for one message, one search of a pattern, and one lookup in `enum`. */
enum { TELL_WORK = 2000, SEARCH_WORK = 1000, CHOICE_WORK = 400 };

/* How a number compares with a bound, as bits. */
enum { LESS = 1, EQUAL = 2, MORE = 4 };

static void put_pointer(const struct pointer *at, struct buf *out)
{
	if (!at->up)
		return;
	put_pointer(at->up, out);
	if (!at->key.p) {
		buf_printf(out, "/%zu", at->i);
		return;
	}
	struct str key = str_cut(at->key, KEY_BYTES);
	buf_putc(out, '/');
	for (size_t i = 0; i < key.n; i++)
		if (key.p[i] == '~' || key.p[i] == '/')
			buf_puts(out, key.p[i] == '~' ? "~0" : "~1");
		else
			buf_putc(out, key.p[i]);
	if (key.n < at->key.n)
		buf_puts(out, "..");
}

void schema_name_pointer(const struct pointer *at, const char *root, struct err *err)
{
	struct buf pointer = BUF(WHOLE_POINTER_BYTES_MAX);

	buf_puts(&pointer, root);
	put_pointer(at, &pointer);
	struct str shown = str_cut(buf_view(&pointer), POINTER_BYTES);
	if (shown.n > 0)
		err_at(err, "%.*s%s: ", STR_ARG(shown), shown.n < pointer.n ? ".." : "");
	buf_release(&pointer);
}

void schema_tell(struct checker *c, const struct pointer *at, enum schema_fault fault,
		 const char *format, ...)
{
	struct err err;
	va_list args;

	if (!schema_afford(c, c->told ? TELL_WORK : 0))
		return;
	if (c->fault == SCHEMA_FITS)
		c->fault = fault;
	c->n_left--;
	if (!c->told)
		return;
	va_start(args, format);
	err_setv(&err, format, args);
	va_end(args);
	schema_name_pointer(at, c->root, &err);
	buf_puts(c->told, c->told->n ? "; " : "");
	buf_puts(c->told, err.text);
}

bool schema_afford(struct checker *c, int64_t work)
{
	if (schema_done(c))
		return false;
	if (work <= c->run->work_max - c->run->work) {
		c->run->work += work;
		return true;
	}
	return ERR_SET(&c->run->undecided, false, "too much work for schema and text together");
}

bool schema_matches(struct checker *c, const struct regex *regex, struct str text)
{
	struct err why;

	if (!schema_afford(c, SEARCH_WORK + BYTE_WORK * (int64_t)text.n))
		return false;
	enum regex_result result =
		regex_find(regex, text, 0, &c->run->work, c->run->work_max, NULL, &why);
	if (result == REGEX_UNDECIDED)
		(void)err_set(&c->run->undecided, ST_INVALID, "the pattern /%.*s/: %s",
			      STR_ARG(str_cut(regex->pattern, QUOTED_BYTES)), why.text);
	return result == REGEX_FOUND;
}

bool schema_normal(struct checker *c, const struct json *value, struct buf *out)
{
	size_t before = out->n;

	json_normal(value, out);
	return schema_afford(c, NORMAL_WORK * (int64_t)(out->n - before));
}

static bool is_among(struct checker *c, const struct choice *choice, const struct json *value)
{
	struct buf normal = BUF(NORMAL_BYTES_MAX);
	bool paid = schema_normal(c, value, &normal) && schema_afford(c, CHOICE_WORK);
	const struct str key = buf_view(&normal);
	bool found = paid && bsearch(&key, choice->normal, choice->n, sizeof(key), str_order);

	buf_release(&normal);
	return found;
}

static bool check_choice(struct checker *c, const struct pointer *at, const struct choice *choice,
			 const struct json *value)
{
	if (choice->n == 0 || is_among(c, choice, value))
		return true;
	schema_tell(c, at, SCHEMA_RANGE, "must be %s%.*s", choice->n > 1 ? "one of " : "",
		    STR_ARG(choice->shown));
	return false;
}

/* Returns false if the work has run out. *out may point into @digits. */
static bool number_of(struct checker *c, const struct json *value,
		      char digits[static JSON_INT_BYTES], struct decimal *out)
{
	struct str text = json_number(value, digits);

	if (!schema_afford(c, NUMBER_WORK * (int64_t)text.n))
		return false;
	if (!decimal_read(text, out))
		BUG("a number was read that is out of range");
	return true;
}

static bool has_type(struct checker *c, unsigned types, const struct json *value)
{
	enum json_kind kind = json_kind(value);
	char digits[JSON_INT_BYTES];
	struct decimal number;

	if (types & 1U << kind)
		return true;
	return kind == JSON_DOUBLE && types & 1U << JSON_INT &&
	       number_of(c, value, digits, &number) && decimal_is_integer(&number);
}

static bool check_type(struct checker *c, const struct pointer *at, unsigned types,
		       const struct json *value)
{
	struct buf list = BUF(TYPE_LIST_BYTES_MAX);

	if (has_type(c, types, value))
		return true;
	for (enum json_kind kind = JSON_NULL; kind <= JSON_OBJECT; kind++) {
		bool in_number = kind == JSON_INT && types & 1U << JSON_DOUBLE;
		if (types & 1U << kind && !in_number)
			buf_printf(&list, "%s%s", list.n ? " or " : "", json_kind_names[kind]);
	}
	schema_tell(c, at, SCHEMA_TYPE, "is %s, must be %.*s", json_kind_names[json_kind(value)],
		    STR_ARG(buf_view(&list)));
	buf_release(&list);
	return false;
}

static void check_count(struct checker *c, const struct pointer *at, int64_t n, int64_t min,
			int64_t max, const char *what)
{
	if (n < min || n > max)
		schema_tell(c, at, SCHEMA_RANGE, "has %" PRId64 " %s, must have at %s %" PRId64, n,
			    what, n < min ? "least" : "most", n < min ? min : max);
}

static void check_bound(struct checker *c, const struct pointer *at, const struct bound *bound,
			const struct decimal *number, unsigned allowed, const char *relation)
{
	if (!bound->text.p)
		return;
	const int order = decimal_cmp(number, &bound->value);
	const unsigned found = order < 0 ? LESS : order > 0 ? MORE : EQUAL;
	if (!(found & allowed))
		schema_tell(c, at, SCHEMA_RANGE, "must be %s %.*s", relation,
			    STR_ARG(str_cut(bound->text, QUOTED_BYTES)));
}

static void check_number(struct checker *c, const struct pointer *at, const struct schema *schema,
			 const struct json *value)
{
	char digits[JSON_INT_BYTES];
	struct decimal number;

	if (!number_of(c, value, digits, &number))
		return;
	check_bound(c, at, &schema->minimum, &number, EQUAL | MORE, "at least");
	check_bound(c, at, &schema->maximum, &number, EQUAL | LESS, "at most");
	check_bound(c, at, &schema->exclusive_minimum, &number, MORE, "more than");
	check_bound(c, at, &schema->exclusive_maximum, &number, LESS, "less than");
	if (schema->multiple_of.text.p && !decimal_is_multiple(&number, &schema->multiple_of.value))
		schema_tell(c, at, SCHEMA_RANGE, "must be a multiple of %.*s",
			    STR_ARG(schema->multiple_of.text));
}

static void check_string(struct checker *c, const struct pointer *at, const struct schema *schema,
			 struct str text)
{
	if (!schema_afford(c, BYTE_WORK * (int64_t)text.n))
		return;
	check_count(c, at, text_code_points(text), schema->min_length, schema->max_length,
		    "characters");
	if (schema->pattern.code && !schema_matches(c, &schema->pattern, text))
		schema_tell(c, at, SCHEMA_RANGE, "must match the pattern /%.*s/",
			    STR_ARG(str_cut(schema->pattern.pattern, QUOTED_BYTES)));
}

bool schema_check_alone(struct checker *c, const struct pointer *at, const struct schema *schema,
			const struct json *value)
{
	if (!check_type(c, at, schema->types, value) ||
	    !check_choice(c, at, &schema->choice, value) ||
	    !check_choice(c, at, &schema->constant, value))
		return false;
	switch (json_kind(value)) {
	case JSON_STRING:
		check_string(c, at, schema, json_str(value));
		break;
	case JSON_INT:
	case JSON_DOUBLE:
		check_number(c, at, schema, value);
		break;
	case JSON_ARRAY:
		check_count(c, at, (int64_t)json_size(value), schema->min_items, schema->max_items,
			    "items");
		break;
	case JSON_OBJECT:
		check_count(c, at, (int64_t)json_size(value), schema->min_properties,
			    schema->max_properties, "members");
		break;
	default:
		break;
	}
	return true;
}
