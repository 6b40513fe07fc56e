/*
 * ui/pages/spending.c - what the models cost in a period, by day, batch, model and purpose.
 */
#include "tools/report/spending.h"

#include "ui/download.h"
#include "ui/pages.h"

/* Returns false after responding with an error. */
static bool read_filter(struct ui_request *req, struct spending_filter *filter)
{
	const char *from = request_date(req, "from"), *to = request_date(req, "to");

	if ((!from && request_field(req, "from")) || (!to && request_field(req, "to"))) {
		request_error_page(req, HTTP_BAD_REQUEST,
				   tr(req, "Give each date in the form 2026-12-31.", nullptr));
		return false;
	}
	if (from && to && strcmp(from, to) > 0) {
		request_error_page(req, HTTP_BAD_REQUEST,
				   tr(req, "The start date is after the end date.", nullptr));
		return false;
	}
	*filter = (struct spending_filter){.from = from,
					   .to = to,
					   .period = request_field(req, "period"),
					   .batch = request_batch(req, "batch"),
					   .model = request_field(req, "model")};
	return true;
}

static void spending_get(struct ui_request *req)
{
	struct spending_filter filter;
	struct json *costs;
	struct err err;

	if (!read_filter(req, &filter))
		return;
	if (spending_read(req->a, req->pg, &filter, &costs, &err) != ST_OK) {
		request_fail(req, &err);
		return;
	}
	const char *query = request_link(req, "", "from", filter.from);
	struct template_data *chosen = template_add_object(req->data, "filter");

	query = request_link(req, query, "to", filter.to);
	query = request_link(req, query, "period", filter.period);
	query = request_link(req, query, "batch", filter.batch);
	query = request_link(req, query, "model", filter.model);
	template_add_chars(chosen, "batch", filter.batch);
	template_add_chars(chosen, "model", filter.model);
	request_put(req, "query", *query ? query : nullptr);
	request_put_json(req, "costs", costs);
	json_free(costs);
	request_page(req, HTTP_OK, "spending", tr(req, "Spending", nullptr));
}

static void download(struct ui_request *req)
{
	struct spending_filter filter;

	if (read_filter(req, &filter))
		download_csv(req, "spending.csv", nullptr, SQL(ui_spending_columns),
			     SQL(ui_spending_rows), spending_filter_json(req->a, &filter).p);
}

const struct page spending_page = {
	.title = "Spending",
	.route = {{"GET", "/spending", spending_get, FOR_OPERATORS},
		  {"GET", "/spending.csv", download, FOR_OPERATORS}},
};
