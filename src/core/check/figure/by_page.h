/*
 * core/check/figure/by_page.h - finds the figures of a text that are not on the pages it cites.
 */
#ifndef CHECK_FIGURE_BY_PAGE_H
#define CHECK_FIGURE_BY_PAGE_H

#include "core/check/check.h"
#include "core/check/citations.h"
#include "interpretation.h"

struct misplaced_figures {
	struct figures figures;
	const struct misplaced {
		const struct citation *citation; /* the nearest of a source that has the figure */
		enum interpretation_kind kind;
		struct str key;
	} *place; /* for each figure */
};

/* Returns, in @a, the amounts, percentages and full dates that a cited source has only on pages
 * that their paragraph does not cite, unless a formula, a person or another text of the job
 * supports them. It skips a figure that begins at a byte that @is_settled. */
struct misplaced_figures figures_misplaced(struct arena *a, struct checked *,
					   const struct citations *, const bool *is_settled);

/* Returns the first page that has the figure and that the models have seen, or 0. */
int64_t misplaced_page(struct evidence *, const struct misplaced *);

#endif
