#include "check/parts.h"
#include "check/schema/schema.h"

#include "base/text.h"

enum { DETAIL_BYTES_MAX = 4 << 10 };

/* NULL: it is none; *out says so. */
static struct json *value_of(struct arena *a, struct checked *checked, struct check_result *out)
{
	struct json *value = NULL;
	struct err err = {""};

	out->ok = json_read_exact(str_trim(checked->text), &value, &err) == JSON_FINE;
	if (!out->ok)
		out->detail = arena_printf(a, "not one JSON value: %s", err.text);
	return value;
}

static void run_json(struct arena *a, const void *args, const struct brief *brief,
		     struct checked *checked, struct check_result *out)
{
	json_free(value_of(a, checked, out));
}

#define ONE_VALUE                                                                                  \
	"The whole text must be one valid JSON value, without a code fence or other words around " \
	"it."
#define ONE_VALUE_JA "全文が一つの正しいJSON値であること(コードフェンスや前置きは不可)。"

struct shape {
	struct str text; /* of the schema, for prompts */
	const struct schema *schema;
};

static void settle_shape(struct field_reader *r, const struct node *spec, void *args)
{
	struct shape *shape = args;
	struct err err;

	shape->text = str_trim(shape->text);
	if (schema_read(r->a, shape->text, &shape->schema, &err) != ST_OK)
		field_refuse(r, spec, "schema", "%s", err.text);
}

static void run_shape(struct arena *a, const void *args, const struct brief *brief,
		      struct checked *checked, struct check_result *out)
{
	const struct shape *shape = args;
	struct json *value = value_of(a, checked, out);
	struct buf told = BUF(DETAIL_BYTES_MAX);

	if (out->ok)
		out->ok = schema_check_all(shape->schema, value, &checked->work,
					   check_work_max(checked), &told) == SCHEMA_FITS;
	if (told.n > 0)
		out->detail = arena_str(a, buf_view(&told));
	buf_release(&told);
	json_free(value);
}

static void phrase_shape(const void *args, const struct brief *brief, bool japanese,
			 struct buf *out)
{
	const struct shape *shape = args;

	buf_puts(out, japanese ? ONE_VALUE_JA "次のJSON Schemaに適合すること: "
			       : ONE_VALUE " It must fit this JSON Schema: ");
	buf_str(out, shape->text);
}

/* ---- IFEval's: what Python's reader takes, in a code fence or not ---- */

enum { DEPTH_MAX = 900, INTEGER_DIGITS_MAX = 4300 };

struct reader {
	struct str text;
	size_t at;
};

static bool take(struct reader *r, const char *what)
{
	if (!str_starts(str_sub(r->text, r->at, r->text.n), what))
		return false;
	r->at += strlen(what);
	return true;
}

/* As many of @set as come, @max of them at most. */
static size_t take_all(struct reader *r, const char *set, size_t max)
{
	size_t from = r->at;

	while (r->at < r->text.n && r->at - from < max && r->text.p[r->at] &&
	       strchr(set, r->text.p[r->at]))
		r->at++;
	return r->at - from;
}

static void skip_space(struct reader *r)
{
	take_all(r, " \t\n\r", SIZE_MAX);
}

static bool take_string(struct reader *r)
{
	if (!take(r, "\""))
		return false;
	while (r->at < r->text.n && (unsigned char)r->text.p[r->at] >= ' ') {
		if (take(r, "\""))
			return true;
		if (take(r, "\\u")) {
			if (take_all(r, "0123456789abcdefABCDEF", 4) < 4)
				return false;
		} else if (take(r, "\\")) {
			if (take_all(r, "\"\\/bfnrt", 1) == 0)
				return false;
		} else {
			r->at++;
		}
	}
	return false;
}

static bool take_number(struct reader *r)
{
	static const char digits[] = "0123456789";
	size_t n;

	(void)take(r, "-");
	n = take(r, "0") ? 1 : take_all(r, digits, SIZE_MAX);
	if (n == 0)
		return false;
	const size_t end = r->at;
	if (take(r, ".") && take_all(r, digits, SIZE_MAX) == 0)
		return false;
	if (take_all(r, "eE", 1)) {
		take_all(r, "+-", 1);
		if (take_all(r, digits, SIZE_MAX) == 0)
			return false;
	}
	return r->at > end || n <= INTEGER_DIGITS_MAX;
}

static bool take_scalar(struct reader *r)
{
	return take(r, "null") || take(r, "true") || take(r, "false") || take(r, "NaN") ||
	       take(r, "Infinity") || take(r, "-Infinity") || take_string(r) || take_number(r);
}

static bool take_value(struct reader *, int depth);

/* What is between brackets; in an object, each value has a key. */
static bool take_items(struct reader *r, const char *close, int depth)
{
	skip_space(r);
	if (take(r, close))
		return true;
	do {
		skip_space(r);
		if (*close == '}' && !(take_string(r) && (skip_space(r), take(r, ":"))))
			return false;
		if (!take_value(r, depth))
			return false;
	} while (take(r, ","));
	return take(r, close);
}

/* With the white space around it. False: r->at is where it cannot go on. */
static bool take_value(struct reader *r, int depth)
{
	bool fine;

	skip_space(r);
	if (depth < DEPTH_MAX && take(r, "["))
		fine = take_items(r, "]", depth + 1);
	else if (depth < DEPTH_MAX && take(r, "{"))
		fine = take_items(r, "}", depth + 1);
	else
		fine = take_scalar(r);
	if (fine)
		skip_space(r);
	return fine;
}

static struct str unfenced(struct str s)
{
	static const char *const fences[] = {"```json", "```Json", "```JSON", "```", NULL};

	s = text_trim(s);
	for (const char *const *fence = fences; *fence; fence++) {
		if (str_starts(s, *fence))
			s = str_sub(s, strlen(*fence), s.n);
	}
	if (str_ends(s, STR_OF("```")))
		s = str_sub(s, 0, s.n - 3);
	return text_trim(s);
}

static void run_json_format(struct arena *a, const void *args, const struct brief *brief,
			    struct checked *checked, struct check_result *out)
{
	struct reader r = {.text = unfenced(checked->text)};

	out->ok = take_value(&r, 0) && r.at == r.text.n;
	if (out->ok)
		return;
	out->detail = STR_OF("not JSON");
	if (r.at < r.text.n) {
		out->at = r.text.p + r.at - checked->text.p;
		out->n = 1;
	}
}

const struct check_type check_json_types[] = {
	{"json", 8, run_json, .says = {ONE_VALUE, ONE_VALUE_JA},
	 .about = "The whole text is one JSON value."},
	{"json_schema", 8, run_shape, phrase_shape,
	 ARGS({"schema", &as_text, "The schema as JSON text. In YAML, write `schema: |`.",
	       MEMBER(struct shape, text), .max = SCHEMA_BYTES_MAX, .required = true}),
	 .settle = settle_shape, DEFAULTS(struct shape, .schema = NULL),
	 .fault = {"The data do not have the required structure",
		   "データが決められた形式になっていません"},
	 .about = "The text is JSON that fits the schema. It names up to five faults."},
	{"detectable_format:json_format", 8, run_json_format,
	 .says = {"The whole text must be JSON; a ```json fence around it may stay.",
		  "全文をJSONにすること(```json のコードフェンスは可)。"},
	 .about = "The text is JSON, with or without a code fence."},
	{0},
};
