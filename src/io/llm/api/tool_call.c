/*
 * io/llm/api/tool_call.c - takes the JSON of a response from a tool call.
 *
 * No request has tools. But some servers implement structured output with one, or mistake a model's
 * JSON for a call, and return the response as its arguments.
 */
#include "parts.h"

#include "core/loop/unwrap.h"

void tool_calls_add(struct tool_calls *calls, const struct json *call, const char *key)
{
	if (json_kind(call) != JSON_OBJECT)
		return;
	calls->n++;
	calls->arguments = json_get(call, key);
}

/* Returns a form for comparison, or absent unless @json is an object with a nonce. */
static struct str normal_response(struct arena *a, struct str json)
{
	struct buf normal = BUF(INT32_MAX); /* the size of the body bounds it */
	struct json *object;
	struct err err;

	if (json_read_exact(json, &object, &err) != JSON_OK)
		return str_c(nullptr);
	if (json_get(object, "nonce"))
		json_normal(object, &normal);
	json_free(object);
	return normal.n ? arena_take(a, &normal) : str_c(nullptr);
}

struct str tool_call_text(struct arena *a, const struct json *arguments)
{
	struct buf text = BUF(INT32_MAX);

	if (json_kind(arguments) == JSON_STRING)
		return json_str(arguments);
	if (json_size(arguments) > 0)
		json_print(arguments, &text);
	return arena_take(a, &text);
}

void response_end_with_calls(struct arena *a, const char *const *normal, struct str text,
			     struct tool_calls calls, struct response *out)
{
	static const char *const after_call[] = {"tool_calls", "function_call", "tool_use",
						 nullptr};
	struct err err;

	if (calls.n == 1) {
		const struct str json = tool_call_text(a, calls.arguments);
		const struct str given = normal_response(a, json);

		if (given.p &&
		    (!unwrap_has_answer(text, &err) || str_eq(given, normal_response(a, text)))) {
			text = json;
			normal = str_among(out->finish_reason, after_call) >= 0 ? after_call
										: normal;
		}
	}
	response_end(a, normal, text, out);
}
