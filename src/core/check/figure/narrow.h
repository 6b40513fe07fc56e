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

/* Whether no critic reads the drafts of a job that has a source, an amount in its data, or a
 * variable that begins with a figure. The check then judges all their amounts, links, percentages
 * and dates. */
bool narrow_is_sole_judge(struct evidence *, enum derived_policy);

/* Whether a figure is a date, or a percentage other than the 100% of a slogan. */
bool narrow_is_date_or_percent(const struct scanned *);

/* Whether the check judges any amounts of @text. */
bool narrow_judges_amounts(struct arena *a, struct evidence *, struct str text);

/* If so, tells whether the check judges a figure that the scanner has just read, and against
 * what. */
struct narrowed narrow_figure(struct evidence *, const struct scanner *, const struct scanned *);

/* Likewise, for a figure from spelled_amounts_lacking(). */
bool narrow_judges_spelled(const struct scanner *, const struct figure *, bool is_sole_judge);

/* Whether an amount is one of the job's in round millions or the like, in a table that has its
 * "millions" or "%" in the heading, or if it is read by another locale's rules, as "1.200 $" must
 * be in a translation whose job names no language. A percentage counts as an amount here. */
bool narrow_may_be_given(struct arena *a, struct checked *, const struct scanned *);

/* Whether a link in @text is unmistakably one, unlike "setup.py", "ASP.NET" or
 * "http://localhost". */
bool narrow_is_link(struct str text, const struct link *);

/* Whether the job has an amount or a link, so that the links of its drafts need support. */
bool narrow_judges_links(struct arena *a, struct evidence *);

#endif
