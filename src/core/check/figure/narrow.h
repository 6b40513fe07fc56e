/*
 * core/check/figure/narrow.h - which figures a narrow `grounding` check is concerned with.
 */
#ifndef CHECK_FIGURE_NARROW_H
#define CHECK_FIGURE_NARROW_H

#include "known.h"

struct narrowed {
	bool matters;
	/* For a number of a typed draft: the variable that it must equal, or NULL. */
	const struct variable *namesake;
	bool is_equal;
};

/* Whether the check judges any amounts of @text. */
bool narrow_judges_amounts(struct arena *a, struct evidence *, struct str text);

/* If so, tells whether the check judges a figure that the scanner has just read, and against
 * what. */
struct narrowed narrow_figure(struct evidence *, const struct scanner *, const struct scanned *);

/* Likewise, for a figure from spelled_amounts_lacking(). */
bool narrow_is_spelled_money(const struct scanner *, const struct figure *);

/* Whether an amount is one of the job's in round millions or the like, in a table that has its
 * "millions" in the heading, or if it is read by another locale's rules, as "1.200 $" must be in a
 * translation whose job names no language. */
bool narrow_may_be_given(struct arena *a, struct checked *, const struct scanned *);

/* Whether a link in @text is unmistakably one, unlike "setup.py", "ASP.NET" or
 * "http://localhost". */
bool narrow_is_link(struct str text, const struct link *);

/* Whether the job has an amount or a link, so that the links of its drafts need support. */
bool narrow_judges_links(struct arena *a, struct evidence *);

#endif
