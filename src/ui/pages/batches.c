/*
 * ui/pages/batches.c - the list of batches.
 */
#include "ui/pages.h"

static void batches_get(struct ui_request *req)
{
	const char *tab = request_field(req, "show");

	request_put_json(
		req, "list",
		request_query(req, SQL(ui_batches), tab ? tab : "all", request_field(req, "from")));
	request_page(req, HTTP_OK, "batches", tr(req, "Batches", nullptr));
}

const struct page batches_page = {
	.title = "Batches",
	.route = {{"GET", "/batches", batches_get, FOR_OPERATORS}},
};
