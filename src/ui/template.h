/*
 * ui/template.h - makes HTML from a template and JSON. No tag puts in a value unescaped.
 *
 *	{{name}}                 a string or a number
 *	{{_Words}}               these words, or their translation
 *	{{#name}}..{{/name}}     for each item of an array, or once for another value
 *	{{^name}}..{{/name}}     if the value is absent, null, false, 0, "" or []
 *	{{>file}}                partials/FILE.html, without its last line break
 *
 * A name is looked up in the item, then further out. A null in the item hides what is further out.
 */
#ifndef UI_TEMPLATE_H
#define UI_TEMPLATE_H

#include "base/json.h"

/* @translations maps English words to the reader's, and may be NULL. Templates are part of the
 * program, so a malformed one is a BUG. */
void template_render(struct str template, const struct json *data, const struct json *translations,
		     struct buf *out);

#endif
