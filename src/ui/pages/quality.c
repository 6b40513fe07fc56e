/*
 * ui/pages/quality.c - the alerts, the critic's figures and five panels, for a period.
 *
 * The SQL function ui_quality() computes every number. A chart is an SVG element whose viewBox is
 * in the units of its data, so the template can draw the values as they are.
 */
#include "io/config/settings.h"
#include "ui/pages.h"

static void quality_get(struct ui_request *req)
{
	const char *profile = request_field(req, "profile"), *period = request_field(req, "period");
	const char *price = arena_int(req->a, req->ui->setup.settings->review_cost_micro_usd).p;

	request_put(req, "profile", profile);
	request_put_json(req, "quality",
			 request_query(req, SQL(ui_quality), profile, price, period));
	request_page(req, HTTP_OK, "quality", tr(req, "Quality", nullptr));
}

const struct page quality_page = {
	.title = "Quality",
	.route = {{"GET", "/quality", quality_get, FOR_EVERYONE}},
};
