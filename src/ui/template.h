/*
 * ui/template.h - renders HTML from a template and JSON data. Every value is escaped.
 *
 *	{{name}}                 a string or a number
 *	{{_Words}}               this text, translated
 *	{{#name}}..{{/name}}     for each item of an array, or once for another value
 *	{{^name}}..{{/name}}     if the value is absent, null, false, 0, "" or []
 *	{{>file}}                partials/FILE.html, without its last line break
 *
 * Names are looked up in the current item, then in the enclosing scopes. A null ends the search.
 */
#ifndef UI_TEMPLATE_H
#define UI_TEMPLATE_H

#include "base/json.h"

/* @translations maps English strings to the reviewer's language, and may be NULL. Templates are
 * compiled into the program, so a malformed one is a BUG. */
void template_render(struct str template, const struct json *data, const struct json *translations,
		     struct buf *out);

#endif
