/*
 * ui/template.h - renders HTML from a template and JSON data. Every value is escaped.
 *
 *	{{name}}                 a string or a number
 *	{{name|format}}          the same in a format of format.h, such as {{cost|usd}}
 *	{{_Words {name|format}}} this text, translated, with its placeholders filled in
 *	{{#name}}..{{/name}}     for each item of an array, or once for another value
 *	{{^name}}..{{/name}}     if the value is absent, null, false, 0, "" or []
 *	{{#name=text}}..{{/name=text}}, {{^name=text}}..{{/name=text}}
 *	                         if the value is this string, or if it is not
 *	{{>file}}                FILE.html, without its last line break
 *
 * Names are looked up in the current item, then in the enclosing scopes. A null ends the search.
 * `a.b` is the member b of a, and `.` is the current item.
 */
#ifndef UI_TEMPLATE_H
#define UI_TEMPLATE_H

#include "request.h"

/* Renders in the request's language. Templates are compiled into the program, so a malformed one is
 * a BUG. */
void template_render(struct ui_request *, struct str template, const struct json *data,
		     struct buf *out);

#endif
