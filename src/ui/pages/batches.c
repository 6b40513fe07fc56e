/*
 * ui/pages/batches.c - the list of batches, which is an operator's home page.
 */
#include "ui/pages.h"

static void batches_get(struct ui_request *req)
{
	const char *tab = request_field(req, "show");

	request_put_json(
		req, "list",
		request_query(req, SQL(ui_batches), tab ? tab : "all", request_field(req, "from")));
	request_page(req, HTTP_OK, "batches", tr(req, "Batches", NULL));
}

static void home_get(struct ui_request *req)
{
	request_redirect(req, req->is_operator ? "/batches" : "/review");
}

const struct page batches_page = {
	.title = "Batches",
	.route = {{"GET", "/batches", batches_get, FOR_OPERATORS},
		  {"GET", "/", home_get, FOR_EVERYONE}},
};
