/*
 * core/loop/response/unwrap.c - finds the single JSON object in a response, among prose, fences and
 * reasoning. Most responses are just the object, and take the fast path in unwrap_object().
 */
#include "core/loop/unwrap.h"

#include "base/text/text.h"
#include "core/loop/rejection.h"
#include "core/loop/response/reasoning.h"

#include <strings.h>

enum { EXAMPLE_BYTES_MAX = 60 }; /* how far before an object to look for "example" */
enum { FENCE_MARKS_MIN = 3 };

/* In OpenAI's harmony format, this ends the reasoning and begins the answer. */
#define FINAL_CHANNEL "<|start|>assistant<|channel|>final<|message|>"

#define X(name) #name,
const char *const shape_names[] = {SHAPES(X) nullptr};
#undef X

/* Whether the surrounding text places the object inside an array, quotes or another object. */
static bool is_nested(struct str before, struct str after)
{
	before = text_trim(before);

	size_t at = 0, end = before.n;
	const int32_t last = text_before(before, &end);
	const int32_t next = text_next(text_trim(after), &at);
	const bool follows_key = last == ':' && text_is_among(text_before(before, &end), "\"'”’");

	return follows_key || text_is_among(last, "[\"'“‘「『") ||
	       text_is_among(next, "],\"'”’」』");
}

static enum shape shape_of(struct str before, struct str after, bool has_reasoning)
{
	if (has_reasoning)
		return SHAPE_thinking;
	if (str_has(before, "```") || str_has(before, "~~~"))
		return SHAPE_fence;
	if (str_starts(before, UTF8_BOM))
		before = str_sub(before, strlen(UTF8_BOM), before.n);
	return str_trim(before).n || str_trim(after).n ? SHAPE_prose : SHAPE_whole;
}

/* Returns the offset after any reasoning that was opened in the prompt. An end tag inside a JSON
 * object is ignored, because a critic may write "Leave out </think>." */
static size_t start_of(struct str response)
{
	const size_t start = reasoning_open(response);
	struct json *object;
	struct err err;
	size_t n;

	for (size_t at = 0; at < start; at += n) {
		n = 1;
		if (response.p[at] != '{')
			continue;
		if (json_read_first_exact(str_sub(response, at, response.n), &object, &n, &err) !=
		    JSON_OK)
			return start;
		json_free(object);
		if (at + n >= start)
			return 0;
	}
	return start;
}

/* Parses the first object, and verifies that there is no second one. */
static bool find_object(struct str response, bool is_exact, struct json **object, struct str *text,
			bool *has_reasoning, struct err *err)
{
	size_t at = start_of(response);

	*has_reasoning = at > 0;
	while (at < response.n) {
		if (reasoning_skip(response, &at)) {
			*has_reasoning = true;
			continue;
		}
		if (response.p[at] == '}' || (response.p[at] == '{' && *object))
			return ERR_SET(err, false,
				       "not exactly one JSON object: another brace at byte %zu",
				       at);
		if (response.p[at] != '{') {
			at++;
			continue;
		}
		struct str rest = str_sub(response, at, response.n);
		if ((is_exact ? json_read_first_exact : json_read_first)(rest, object, &text->n,
									 err) != JSON_OK) {
			*object = nullptr;
			err_at(err, "not a valid JSON object, from byte %zu on: ", at);
			return false;
		}
		text->p = rest.p;
		at += text->n;
	}
	if (at > response.n)
		return ERR_SET(err, false, "a block of reasoning does not end");
	return *object ? true : ERR_SET(err, false, "no JSON object in the response");
}

bool unwrap_is_text(struct str response, struct err *err)
{
	return (text_is_utf8(response) && str_find(response, (struct str){"", 1}, 0) < 0) ||
	       ERR_SET(err, false, "the response is not UTF-8 text");
}

bool unwrap_has_answer(struct str response, struct err *err)
{
	if (text_trim(response).n == 0)
		return ERR_SET(err, false, "the response is empty");
	return text_trim(reasoning_cut(response)).n > 0 ||
	       ERR_SET(err, false, "the response has only reasoning, and no answer after it");
}

static bool unwrap(struct str response, bool is_exact, struct json **object, struct str *text,
		   enum shape *shape, struct err *err)
{
	bool has_reasoning;

	*object = nullptr;
	if (!unwrap_is_text(response, err))
		return false;
	*text = str_trim(response);
	*shape = SHAPE_whole;
	if (str_starts(*text, "{") && json_read_untrusted(*text, object, err) == JSON_OK)
		return true;
	*object = nullptr;
	if (!find_object(response, is_exact, object, text, &has_reasoning, err)) {
		json_free(*object);
		if (str_starts(str_trim(response), "\"{"))
			(void)err_set(err, ST_INVALID,
				      "the JSON object is encoded twice, as a string");
		if (unwrap_has_answer(response, err))
			err_set_code(err, BREAKS_SCHEMA);
		return false;
	}

	const struct str before = {response.p, (size_t)(text->p - response.p)};
	const struct str after = {text->p + text->n, response.n - before.n - text->n};

	*text = str_trim(*text);
	*shape = shape_of(before, after, has_reasoning);
	if (is_nested(before, after)) {
		json_free(*object);
		return ERR_CODE(err, false, BREAKS_SCHEMA,
				"the JSON object stands in an array or in quotes");
	}
	return true;
}

bool unwrap_object(struct str response, struct json **object, struct str *text, enum shape *shape,
		   struct err *err)
{
	return unwrap(response, false, object, text, shape, err);
}

bool unwrap_exact_object(struct str response, struct json **object, struct str *text,
			 enum shape *shape, struct err *err)
{
	return unwrap(response, true, object, text, shape, err);
}

/* ---- verdicts ---- */

/* Also removes what shows nothing, such as a byte order mark. */
static struct str trim_start(struct str text)
{
	size_t at = 0, next = 0;

	for (int32_t c; text_is_space(c = text_next(text, &next)) || text_is_invisible(c);)
		at = next;
	return str_sub(text, at, text.n);
}

/* Any other word after the opening marks could be a verdict. */
static struct str without_fence(struct str text)
{
	static const char *const labels[] = {"jsonc", "json5", "json", "plaintext",
					     "text",  "txt",   nullptr};
	size_t at = 0, end = text.n;

	while (at < end && text_is_among(text.p[at], "`~"))
		at++;
	if (at < FENCE_MARKS_MIN)
		at = 0;
	while (at > 0 && at < end && text.p[at] == ' ')
		at++;
	for (const char *const *label = labels; at > 0 && *label; label++)
		if (end - at >= strlen(*label) &&
		    strncasecmp(text.p + at, *label, strlen(*label)) == 0) {
			at += strlen(*label);
			break;
		}
	while (end > at && text_is_among(text.p[end - 1], "`~"))
		end--;
	if (text.n - end < FENCE_MARKS_MIN)
		end = text.n;
	return text_trim(str_sub(text, at, end - at));
}

struct str unwrap_bare(struct str response)
{
	struct str text = str_sub(response, start_of(response), response.n);

	text = reasoning_skip_leading(trim_start(text));
	if (str_starts(text, FINAL_CHANNEL))
		text = str_sub(text, strlen(FINAL_CHANNEL), text.n);
	return without_fence(text_trim(trim_start(text)));
}

/* Whether the last sentence before an object calls it an example. */
static bool is_example(struct str before)
{
	size_t from = before.n;

	while (from > 0 && before.n - from < EXAMPLE_BYTES_MAX && !strchr(".>", before.p[from - 1]))
		from--;
	before = str_sub(before, from, before.n);
	return str_has(before, "xample") || str_has(before, "例:") || str_has(before, "例：");
}

static bool only_closes(struct str after)
{
	after = text_trim(after);
	if (str_ends(after, STR_OF("</answer>")))
		after.n -= strlen("</answer>");
	return after.n == 0 || str_only(after, "`~; \t\r\n");
}

bool unwrap_verdict(struct str response, struct json **object, struct surroundings *around,
		    enum shape *shape, struct err *err)
{
	struct str text;

	if (!unwrap_object(response, object, &text, shape, err))
		return false;

	const size_t at = (size_t)(text.p - response.p);
	const struct str after = str_sub(response, at + text.n, response.n);

	around->is_bare = str_eq(unwrap_bare(response), text);
	around->after = only_closes(after) ? STR_OF("") : after;
	if (!is_example(text_trim(reasoning_cut(str_sub(response, 0, at)))))
		return true;
	(void)err_set(err, ST_INVALID, "the JSON object is an example");
	json_free(*object);
	return false;
}
