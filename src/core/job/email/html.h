/*
 * core/job/email/html.h - splits HTML into the places that a browser's tokenizer tells apart.
 *
 *	struct html_scanner scanner = {.rest = html};
 *	for (struct html_part part; html_next(&scanner, &part);)
 *		...
 *
 * The parts cover the whole text.
 */
#ifndef JOB_EMAIL_HTML_H
#define JOB_EMAIL_HTML_H

#include "base/core/str.h"

enum html_place {
	HTML_TEXT,
	HTML_LABEL,	/* text without markup: a <title>, or an attribute such as alt */
	HTML_URL,	/* the href of an <a>, or the src of an <img> */
	HTML_ATTRIBUTE, /* the quoted value of any other attribute */
	HTML_RAW,	/* the content of an element that is not ordinary HTML, such as <style> */
	HTML_COMMENT,
	HTML_TAG, /* the rest of a tag, including unquoted values */
};

struct html_part {
	enum html_place place;
	struct str text;
};

struct html_scanner {
	struct str rest;

	enum { HTML_BETWEEN_TAGS, HTML_IN_TAG, HTML_IN_VALUE, HTML_AT_QUOTE, HTML_IN_RAW } state;
	struct str tag, attribute; /* the latest names; that of an end tag begins with a slash */
	char quote;
};

bool html_next(struct html_scanner *, struct html_part *out);

/* Whether ordinary text could follow @html, because it ends in no tag, comment or raw content. */
bool html_ends_in_text(struct str html);

#endif
