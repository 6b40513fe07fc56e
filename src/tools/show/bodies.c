/*
 * tools/show/bodies.c - prints the request and the response of each call, for --full.
 */
#include "page.h"

#include "base/json/outline.h"

#include <sys/param.h>

enum { BLOCK_INDENT_MAX = 16 }; /* or deep nesting could multiply the size of a text */

static void put_body(struct terminal *term, struct str body)
{
	if (body.n == 0) {
		terminal_printf(term, "  The body is empty.\n");
		return;
	}
	struct arena *a = arena_new();

	for (const struct outline_line *line = json_outline(a, body); line; line = line->next) {
		if (line->label.p) {
			terminal_printf(term, "  %*s", line->indent, "");
			terminal_say(term, "{}\n", line->label);
			term->indent = MIN(line->indent + 2, BLOCK_INDENT_MAX);
		}
		terminal_block(term, line->block);
		term->indent = 0;
	}
	arena_free(a);
}

static void put_call(struct terminal *term, const struct json *call)
{
	const struct json *earlier = json_get(call, "earlier_requests");
	const struct str request = member_str(call, "request");
	const struct str response = member_str(call, "response");

	for (size_t i = 0; i < json_size(earlier); i++) {
		terminal_fill(term, call, "\n*REQUEST {call_no+}* to the {role}");
		terminal_fill(term, json_item(earlier, i), ", in an earlier attempt at {at@}\n");
		put_body(term, member_str(json_item(earlier, i), "request"));
	}
	if (request.p) {
		terminal_fill(term, call, "\n*REQUEST {call_no+}* to the {role}\n");
		put_body(term, request);
	} else if (str_is(member_str(call, "request_status"), "not recorded")) {
		terminal_fill(term, call,
			      "\n*REQUEST {call_no+}* to the {role}\n"
			      "  It was not recorded, because the call predates version 0.5.0.\n");
	}
	if (response.p) {
		terminal_fill(term, call, "\n*RESPONSE {call_no+}* from the {role}");
		terminal_fill(term, call,
			      str_is(member_str(call, "role"), "tool")
				      ? " {requested_model}\n"
				      : "[, HTTP {http_status}]\n");
		put_body(term, response);
	}
}

void show_bodies(const struct page *p)
{
	const struct json *calls = json_get(p->record, "calls");
	bool is_erased = false;

	for (size_t i = 0; i < json_size(calls); i++) {
		put_call(p->term, json_item(calls, i));
		is_erased |= str_is(member_str(json_item(calls, i), "request_status"), "erased");
	}
	if (is_erased)
		terminal_printf(p->term, "\nThe requests and responses were erased.\n");
}
