/*
 * ui/pages/dashboard.c - an operator's first page: what needs a person, how far the batches have
 * come, what they cost, and how well the critic did.
 */
#include "ui/pages.h"

static void dashboard_get(struct ui_request *req)
{
	const char *period = request_field(req, "period");

	request_put_json(req, "dashboard", request_query(req, SQL(ui_dashboard), period));
	request_page(req, HTTP_OK, "dashboard", tr(req, "Dashboard", nullptr));
}

static void home_get(struct ui_request *req)
{
	request_redirect(req, req->is_operator ? "/dashboard" : "/review");
}

const struct page dashboard_page = {
	.title = "Dashboard",
	.route = {{"GET", "/dashboard", dashboard_get, FOR_OPERATORS},
		  {"GET", "/", home_get, FOR_EVERYONE}},
};
