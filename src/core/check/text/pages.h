/*
 * core/check/text/pages.h - reads the pages that a citation names, in many languages.
 */
#ifndef CHECK_TEXT_PAGES_H
#define CHECK_TEXT_PAGES_H

#include "core/check/job_spec.h"

enum { PAGE_RANGES_MAX = 32 };

struct page_list {
	struct str text; /* as it is written */
	struct page_range {
		int64_t first, last;
		bool is_open; /* the following pages are meant too, as in "p. 4 ff." */
	} range[PAGE_RANGES_MAX];
	int n;
};

/* Returns whether @text begins with pages, such as "p. 4", "pp. 4-6, 9" or "4ページ". */
bool page_list_read(struct str text, bool is_english, struct page_list *out);

/* For a source that has pages. Blank text after its last form feed is no page. */
int64_t source_last_page(const struct source *);

#endif
