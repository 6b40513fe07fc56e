/*
 * ui/pages/job_bodies.c - the requests and responses of a job's calls, for its timeline.
 */
#include "job.h"

#include "base/format/template.h"
#include "base/json/outline.h"

/* A body that would exceed this total is only in the download, so that the page still loads. */
enum { SHOWN_BYTES_MAX = PAGE_BYTES_MAX / 2 };

struct job_bodies job_bodies_begin(struct ui_request *req, const struct json *calls)
{
	bool is_erased = false;

	for (size_t i = 0; i < json_size(calls); i++)
		is_erased |= str_is(member_str(json_item(calls, i), "request_status"), "erased");
	json_put_bool(&req->data, "has_erased_bodies", is_erased);
	return (struct job_bodies){calls, .is_shown = arena_array(req->a, bool, json_size(calls))};
}

static void write_lines(struct buf *out, struct str body)
{
	struct arena *a = arena_new();
	struct json_out o = {.buf = out};

	json_open(&o, nullptr, '[');
	for (const struct outline_line *line = json_outline(a, body); line; line = line->next) {
		json_open(&o, nullptr, '{');
		json_put_str(&o, "indent", arena_printf(a, "%*s", line->indent, ""));
		json_put_str(&o, "label", line->label);
		json_put_str(&o, "block", line->block);
		json_put_bool(&o, "is_in_string", line->is_in_string);
		json_close(&o, '}');
	}
	json_close(&o, ']');
	arena_free(a);
}

/* Adds the member @key of @row, unless it is null. */
static void put_body(struct ui_request *req, struct job_bodies *bodies, const struct json *row,
		     const char *key)
{
	const struct str body = member_str(row, key);
	struct buf lines = BUF(SHOWN_BYTES_MAX), escaped = BUF(SHOWN_BYTES_MAX);

	if (!body.p)
		return;
	write_lines(&lines, body);
	template_escape(&escaped, buf_view(&lines)); /* which is about as long as their HTML */

	const bool fits =
		!lines.full && !escaped.full && bodies->n_bytes + escaped.n <= SHOWN_BYTES_MAX;

	json_open(&req->data, nullptr, '{');
	request_put(req, "part", key);
	json_put_str(&req->data, "earlier_at", member_str(row, "at"));
	json_put_bool(&req->data, "is_empty", body.n == 0);
	json_put_raw(&req->data, "lines", fits ? buf_view(&lines) : STR_OF("null"));
	json_close(&req->data, '}');
	if (fits)
		bodies->n_bytes += escaped.n;
	buf_release(&lines);
	buf_release(&escaped);
}

static void put_call(struct ui_request *req, struct job_bodies *bodies, const struct json *call)
{
	const struct json *earlier = json_get(call, "earlier_requests");

	json_put_bool(&req->data, "is_unrecorded",
		      str_is(member_str(call, "request_status"), "not recorded"));
	json_open(&req->data, "bodies", '[');
	for (size_t i = 0; i < json_size(earlier); i++)
		put_body(req, bodies, json_item(earlier, i), "request");
	put_body(req, bodies, call, "request");
	put_body(req, bodies, call, "response");
	json_close(&req->data, ']');
}

void job_bodies_put(struct ui_request *req, struct job_bodies *bodies, const struct json *entry)
{
	/* An open call has no step yet, so its entry has no `call`. */
	const int64_t call_no =
		member_int(json_get(entry, "call_no") ? entry : json_get(entry, "call"), "call_no");

	for (size_t i = 0; i < json_size(bodies->calls); i++) {
		const struct json *call = json_item(bodies->calls, i);

		if (member_int(call, "call_no") == call_no && !bodies->is_shown[i]) {
			bodies->is_shown[i] = true;
			put_call(req, bodies, call);
		}
	}
}
