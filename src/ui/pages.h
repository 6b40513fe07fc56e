/*
 * ui/pages.h - the list of the web UI's pages.
 *
 * A page is pages/NAME.c, which defines NAME_page, and its template pages/NAME.html.
 */
#ifndef UI_PAGES_H
#define UI_PAGES_H

#include "request.h"

/* One row for each page, in the order of the navigation. */
/* clang-format off */
#define PAGES(X) \
	X(review) \
	X(sample) \
	X(dashboard) \
	X(batches)
/* clang-format on */

enum { PAGE_ROUTES_MAX = 8 };

struct route {
	const char *method, *path;
	void (*handle)(struct ui_request *);
	bool is_prefix; /* it also takes every path that begins with `path` */
};

struct page {
	const char *name;  /* NAME */
	const char *title; /* in English, for the navigation */
	/* If set, it gives the number that the navigation shows beside the title. */
	int64_t (*count_waiting)(struct ui_request *);
	/* The navigation links to the first one. */
	struct route route[PAGE_ROUTES_MAX];
};

#define X(name) extern const struct page name##_page;
PAGES(X)
#undef X

extern const struct page *const ui_pages[]; /* ends with NULL */

/* The Sample page shares the route /undo with the Reviews page. This takes back the reviewer's score.
 * It returns false if the text is in no sample. */
bool sample_undo(struct ui_request *, const char *job_no);

#endif
