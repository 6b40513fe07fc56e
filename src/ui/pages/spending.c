/*
 * ui/pages/spending.c - what the models cost in a period, by day, batch, model and purpose.
 */
#include "base/core/array.h"
#include "ui/download.h"
#include "ui/pages.h"

/* Returns the JSON object that the queries take, or NULL after responding with an error. */
static const char *read_filter(struct ui_request *req, const char **query)
{
	const char *from = request_date(req, "from"), *to = request_date(req, "to");
	const char *const members[][2] = {{"from", from},
					  {"to", to},
					  {"period", request_field(req, "period")},
					  {"batch", request_batch(req, "batch")},
					  {"model", request_field(req, "model")}};
	struct buf json = BUF(PAGE_BYTES_MAX);
	struct json_out o = {.buf = &json};

	if ((!from && request_field(req, "from")) || (!to && request_field(req, "to"))) {
		request_error_page(req, HTTP_BAD_REQUEST,
				   tr(req, "Give each date in the form 2026-12-31.", NULL));
		return NULL;
	}
	if (from && to && strcmp(from, to) > 0) {
		request_error_page(req, HTTP_BAD_REQUEST,
				   tr(req, "The start date is after the end date.", NULL));
		return NULL;
	}
	*query = "";
	json_open(&o, NULL, '{');
	for (size_t i = 0; i < ARRAY_LEN(members); i++) {
		if (members[i][1])
			json_put_str(&o, members[i][0], str_c(members[i][1]));
		*query = request_link(req, *query, members[i][0], members[i][1]);
	}
	json_close(&o, '}');
	return arena_take(req->a, &json).p;
}

static void spending_get(struct ui_request *req)
{
	const char *query, *filter = read_filter(req, &query);

	if (!filter)
		return;
	request_put_json(req, "filter", request_parse(req, str_c(filter)));
	request_put(req, "query", *query ? query : NULL);
	request_put_json(req, "costs", request_query(req, SQL(ui_spending), filter));
	request_page(req, HTTP_OK, "spending", tr(req, "Spending", NULL));
}

static void download(struct ui_request *req)
{
	const char *query, *filter = read_filter(req, &query);

	if (filter)
		download_csv(req, "spending.csv", NULL, SQL(ui_spending_columns),
			     SQL(ui_spending_rows), filter);
}

const struct page spending_page = {
	.title = "Spending",
	.route = {{"GET", "/spending", spending_get, FOR_OPERATORS},
		  {"GET", "/spending.csv", download, FOR_OPERATORS}},
};
