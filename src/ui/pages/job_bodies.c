/*
 * ui/pages/job_bodies.c - the requests and responses of a job's calls, for its timeline.
 */
#include "job.h"

#include "base/json/outline.h"

/* A body that would exceed this total is only in the download, so that the page still loads. */
enum { SHOWN_BYTES_MAX = PAGE_BYTES_MAX / 2 };
enum { LINE_MARKUP_BYTES = 101 };

struct job_bodies job_bodies_begin(struct ui_request *req, const struct json *calls)
{
	bool is_erased = false;

	for (size_t i = 0; i < json_size(calls); i++)
		is_erased |= str_is(member_str(json_item(calls, i), "request_status"), "erased");
	template_add_bool(req->data, "has_erased_bodies", is_erased);
	return (struct job_bodies){calls, .is_shown = arena_array(req->a, bool, json_size(calls))};
}

/* Estimates the size of the lines in HTML. Quoting the strings first leaves a margin. */
static size_t html_bytes(const struct outline_line *line)
{
	struct buf quoted = BUF(SHOWN_BYTES_MAX), escaped = BUF(SHOWN_BYTES_MAX);
	struct json_out strings = {.buf = &quoted};
	size_t n_bytes = 0;

	for (; line; line = line->next) {
		json_put_str(&strings, nullptr, line->label);
		json_put_str(&strings, nullptr, line->block);
		n_bytes += LINE_MARKUP_BYTES + (size_t)line->indent;
	}
	template_escape(&escaped, buf_view(&quoted));
	n_bytes = quoted.full || escaped.full ? SIZE_MAX : n_bytes + escaped.n;
	buf_release(&quoted);
	buf_release(&escaped);
	return n_bytes;
}

/* Adds the member @key of @row, unless it is null. */
static void put_body(struct template_data *out, struct job_bodies *bodies, const struct json *row,
		     const char *key)
{
	const struct str text = member_str(row, key);

	if (!text.p)
		return;

	struct arena *a = arena_new();
	const struct outline_line *line = json_outline(a, text);
	const size_t n_bytes = html_bytes(line);
	const bool fits = n_bytes <= SHOWN_BYTES_MAX - bodies->n_bytes;
	struct template_data *body = template_add_item(out, "bodies");

	template_add_chars(body, "part", key);
	template_add_text(body, "earlier_at", member_str(row, "at"));
	template_add_bool(body, "is_empty", text.n == 0);
	for (; fits && line; line = line->next) {
		struct template_data *item = template_add_item(body, "lines");

		template_add_text(item, "indent", arena_printf(a, "%*s", line->indent, ""));
		template_add_text(item, "label", line->label);
		template_add_text(item, "block", line->block);
		template_add_bool(item, "is_in_string", line->is_in_string);
	}
	if (fits)
		bodies->n_bytes += n_bytes;
	arena_free(a);
}

static void put_call(struct template_data *out, struct job_bodies *bodies, const struct json *call)
{
	const struct json *earlier = json_get(call, "earlier_requests");

	template_add_bool(out, "is_unrecorded",
			  str_is(member_str(call, "request_status"), "not recorded"));
	for (size_t i = 0; i < json_size(earlier); i++)
		put_body(out, bodies, json_item(earlier, i), "request");
	put_body(out, bodies, call, "request");
	put_body(out, bodies, call, "response");
}

void job_bodies_put(struct template_data *out, struct job_bodies *bodies, const struct json *entry)
{
	/* An open call has no step yet, so its entry has no `call`. */
	const int64_t call_no =
		member_int(json_get(entry, "call_no") ? entry : json_get(entry, "call"), "call_no");

	for (size_t i = 0; i < json_size(bodies->calls); i++) {
		const struct json *call = json_item(bodies->calls, i);

		if (member_int(call, "call_no") == call_no && !bodies->is_shown[i]) {
			bodies->is_shown[i] = true;
			put_call(out, bodies, call);
		}
	}
}
