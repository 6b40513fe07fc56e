/*
 * base/template.h - renders a template with JSON data. The syntax is close to Mustache's:
 *
 *	{{name}}                 a string or a number
 *	{{name|format}}          the same in one of the renderer's formats, such as {{cost|usd}}
 *	{{_Words {name|format}}} this text, translated, with its placeholders filled in
 *	{{#name}}..{{/name}}     for each item of an array, or once for another value
 *	{{^name}}..{{/name}}     if the value is absent, null, false, 0, "" or []
 *	{{#name=text}}..{{/name=text}}, {{^name=text}}..{{/name=text}}
 *	                         if the value is this string, or if it is not
 *	{{>name}}                another template, called a partial
 *
 * Names are looked up in the current item, then in the enclosing scopes. A null ends the search.
 * `a.b` is the member b of a, and `.` is the current item. Values are never searched for tags.
 */
#ifndef BASE_TEMPLATE_H
#define BASE_TEMPLATE_H

#include "base/json.h"

/* Each function receives @context, and may be NULL if no template has a tag that needs it. Their
 * results are borrowed. */
struct renderer {
	bool is_html; /* every value and translation is escaped */
	void *context;
	struct str (*format)(void *context, const char *format, const struct json *value);
	struct str (*translate)(void *context, const char *english);
	struct str (*partial)(void *context, const char *name);
};

/* Appends the result to @out. A malformed template is a BUG. */
void template_render(const struct renderer *, struct str template, const struct json *data,
		     struct buf *out);

#endif
