/*
 * check/ifeval/json_format.c - IFEval's instruction `json_format`: the text is JSON, in a code
 * fence or not.
 *
 * It accepts what Python's json.loads() accepts, so NaN and Infinity too. base/json.h is stricter.
 */
#include "check/types.h"

#include "base/text.h"

enum { BYTE_WORK = 8 };
/* Python fails at its recursion limit, and on an integer with more digits than this. */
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

/* Takes up to @max bytes that are in @set, and returns their number. */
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

/* Takes the items of an array or the members of an object, and the closing bracket. */
static bool take_items(struct reader *r, const char *close, int depth)
{
	skip_space(r);
	if (take(r, close))
		return true;
	do {
		skip_space(r);
		if (*close == '}') {
			if (!take_string(r))
				return false;
			skip_space(r);
			if (!take(r, ":"))
				return false;
		}
		if (!take_value(r, depth))
			return false;
	} while (take(r, ","));
	return take(r, close);
}

/* Takes a value and the white space around it. After a failure, r->at is at the fault. */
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
		s = str_sub(s, 0, s.n - strlen("```"));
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

const struct check_type check_json_format_types[] = {
	{"detectable_format:json_format", BYTE_WORK, run_json_format,
	 .says = {"The whole text must be JSON; a ```json fence around it may stay.",
		  "全文をJSONにすること(```json のコードフェンスは可)。"},
	 .about = "The text is JSON, with or without a code fence."},
	{0},
};
