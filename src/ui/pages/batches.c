/*
 * ui/pages/batches.c - the batches page, which shows the progress and cost of each batch. With the
 * operator login, it can also pause, resume and cancel batches.
 */
#include "ui/pages.h"

#include "base/decimal.h"

static const char *format_dollars(struct ui_request *req, int64_t micro_usd)
{
	return arena_printf(req->a, "%s", usd_format(micro_usd).text).p;
}

static const char *out_of(struct ui_request *req, const char *part, const char *whole)
{
	return arena_printf(req->a, "%s / %s", part, whole).p;
}

static void put_batch(struct ui_request *req, const struct json *row)
{
	const char *name = member_str(row, "batch").p;
	const struct str state = member_str(row, "shown_state");
	const int64_t n_jobs = member_int(row, "n_jobs"), n_done = member_int(row, "n_done");
	const int64_t spent = member_int(row, "spent"), budget = member_int(row, "budget");
	const bool has_budget = budget != ROW_NULL, is_paused = str_is(state, "paused");

	json_open(&req->data, NULL, '{');
	request_put(req, "batch", name);
	request_put(req, "link", request_link(req, "/dashboard", "batch", name));
	request_put(req, "reviews_link", request_link(req, "/", "batch", name));
	request_put(req, "state", state.p);
	request_put(req, "state_text", translate_name(req, "states", state.p));
	if (is_paused && member_str(row, "reason").p)
		request_put(req, "reason",
			    translate_name(req, "pauses", member_str(row, "reason").p));
	request_put(req, "progress",
		    out_of(req, format_count(req, n_done), format_count(req, n_jobs)));
	json_put_int(&req->data, "n_done", n_done);
	json_put_int(&req->data, "n_jobs", n_jobs);
	json_put_int(&req->data, "percent", member_int(row, "percent"));
	request_put(req, "spent",
		    has_budget
			    ? out_of(req, format_dollars(req, spent), format_dollars(req, budget))
			    : format_dollars(req, spent));
	json_put_int(&req->data, "n_spent", spent);
	json_put_int(&req->data, "n_budget", has_budget ? budget : 0);
	json_put_bool(&req->data, "live", is_paused || str_is(state, "running"));
	json_put_bool(&req->data, "paused", is_paused);
	request_put(
		req, "loses",
		tr(req,
		   "{n} texts will not be written, and open cases close. This cannot be undone.",
		   "n", format_count(req, n_jobs - n_done), NULL));
	request_put(req, "confirm", tr(req, "Cancel {batch}", "batch", name, NULL));
	json_close(&req->data, '}');
}

static void show(struct ui_request *req, int status, const char *notice)
{
	const struct json *rows = request_query_params(req, SQL(ui_batches), NULL, 0);
	const size_t n = json_size(rows);

	request_put(req, "notice", notice);
	json_put_bool(&req->data, "may_change_batches", req->is_operator);
	json_put_bool(&req->data, "has_batches", n > 0);
	json_put_bool(&req->data, "has_more",
		      n > 0 && member_int(json_item(rows, 0), "n_batches") > (int64_t)n);
	json_open(&req->data, "batches", '[');
	for (size_t i = 0; i < n; i++)
		put_batch(req, json_item(rows, i));
	json_close(&req->data, ']');
	request_page(req, status, "batches", tr(req, "Batches", NULL));
}

static void batches_get(struct ui_request *req)
{
	show(req, HTTP_OK, NULL);
}

static void batch_post(struct ui_request *req)
{
	static const char *const actions[] = {"pause", "resume", "cancel", NULL};
	static const char *const states[] = {"paused", "running", "canceled"};
	const int action = str_among(str_c(request_field(req, "do")), actions);
	const struct json *state = NULL;

	if (!req->is_operator) {
		show(req, HTTP_FORBIDDEN,
		     tr(req, "Only an operator's desk can change a batch.", NULL));
		return;
	}
	if (action >= 0)
		state = request_query(req, SQL(ui_change_batch), request_field(req, "batch"),
				      states[action], req->reviewer);
	if (!state)
		request_bad_form(req);
	else if (!str_is(json_str(state), states[action]))
		show(req, HTTP_CONFLICT,
		     tr(req, "The batch was not changed. Here is its state.", NULL));
	else
		request_redirect(req, "/batches");
}

const struct page batches_page = {
	.title = "Batches",
	.route[0] = {.method = "GET", .path = "/batches", .handle = batches_get},
	.route[1] = {.method = "POST", .path = "/batch", .handle = batch_post},
};
