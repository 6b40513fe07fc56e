/*
 * ui/pages/dashboard.c - quality, cost and the review queue over the last 30 days.
 *
 * The SQL function ui_dashboard() computes every number. A chart is an SVG element whose viewBox is
 * in the units of its data, so the template can draw the values as they are.
 */
#include "ui/pages.h"

#include "config/settings.h"

static void dashboard_get(struct ui_request *req)
{
	const char *profile = request_field(req, "profile");
	const long long micro_usd = req->ui->setup.settings->review_cost_micro_usd;
	const char *price = arena_printf(req->a, "%lld", micro_usd).p;

	request_put(req, "profile", profile);
	request_put_json(req, "dashboard", request_query(req, SQL(ui_dashboard), profile, price));
	request_page(req, HTTP_OK, "dashboard", tr(req, "Dashboard", NULL));
}

const struct page dashboard_page = {
	.title = "Dashboard",
	.route = {{"GET", "/dashboard", dashboard_get, FOR_EVERYONE}},
};
