/*
 * core/check/raw_html.h - the check that every Markdown draft gets, although no profile lists it.
 */
#ifndef CHECK_RAW_HTML_H
#define CHECK_RAW_HTML_H

#include "core/check/check.h"

/* It is hard, and no reviewer can override it. */
extern const struct check raw_html_check;

/* Whether @markdown fails the check. It is false for a text that markdown_walk() cannot read. */
bool raw_html_occurs_in(struct arena *scratch, struct str markdown);

#endif
