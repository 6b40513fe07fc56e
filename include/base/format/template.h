/*
 * base/format/template.h - renders the templates of web pages and prompts. The syntax is close to
 * Mustache's:
 *
 *	{{name}}                 a string or a number
 *	{{name|format}}          the same in one of the renderer's formats, such as {{cost|usd}}
 *	{{_Words {name|format}}} this text, translated, with its placeholders filled in
 *	{{#name}}..{{/name}}     for each item of a list, or once for another true value
 *	{{?name}}..{{/name}}     once if the value is true, as a list with items is
 *	{{^name}}..{{/name}}     if the value is not true: absent, null, false, 0, "" or []
 *	{{#name=text}}..{{/name=text}}, {{^name=text}}..{{/name=text}}
 *	                         if the value is this string, or if it is not
 *	{{>name}}                another template, called a partial
 *	{{!comment}}             nothing
 *
 * Names are looked up in the current item, then in the enclosing scopes. A null ends the search.
 * `a.b` is the member b of a, `.` is the current item, and `@last` is true in a list's last item.
 * Values are never searched for tags.
 *
 * In plain text, a line that has only a section tag, a partial or a comment adds no line itself.
 */
#ifndef BASE_TEMPLATE_H
#define BASE_TEMPLATE_H

#include "base/json/json.h"

/* ---- data ---- */

/* A tree of values in an arena. It borrows its names and strings, so a large text costs nothing. */
struct template_data;

/* Returns an empty object. */
struct template_data *template_data_new(struct arena *);
const struct template_data *template_data_of_json(struct arena *, const struct json *);

/* What a bounded tree may still take. */
struct template_room {
	size_t n_bytes, n_values;
	bool is_exceeded; /* The tree must then not be rendered. */
};

/* Returns the root of a tree for untrusted data, which uses up @room. It borrows only the names
 * that its caller passes. In its copies of strings, NUL and invalid UTF-8 become U+FFFD. */
struct template_data *template_data_new_bounded(struct arena *, struct template_room *room);

/* These append a member to an object or, if @name is NULL, an item to a list. */
struct template_data *template_add_object(struct template_data *, const char *name);
struct template_data *template_add_list(struct template_data *, const char *name);
/* Appends an object to the member @list, and adds that list if it is missing. Use
 * template_add_list() first if an empty list must hide a value of an enclosing scope. */
struct template_data *template_add_item(struct template_data *, const char *list);
/* The absent string is null. Any other is true, even if it is empty. */
void template_add_str(struct template_data *, const char *name, struct str);
/* For these two, the empty string is false, as it is in JSON data. */
void template_add_text(struct template_data *, const char *name, struct str);
void template_add_chars(struct template_data *, const char *name, const char *);
void template_add_int(struct template_data *, const char *name, int64_t);
void template_add_usd(struct template_data *, const char *name, int64_t micro_usd);
void template_add_bool(struct template_data *, const char *name, bool);
void template_add_json(struct template_data *, const char *name, const struct json *or_null);
/* Appends the members of @object, except those named in @left_out, a NULL-terminated list. */
void template_add_members(struct template_data *, const struct json *object,
			  const char *const *left_out);

/* ---- rendering ---- */

/* Each function receives @context, and may be NULL if no template has a tag that needs it. Their
 * results are borrowed. */
struct renderer {
	bool is_html; /* every value and translation is escaped */
	void *context;
	/* It gets the text that {{name}} would show. */
	struct str (*format)(void *context, const char *format, struct str text, bool is_number);
	struct str (*translate)(void *context, const char *english);
	struct str (*partial)(void *context, const char *name);
	/* If set, it writes each {{name}} in place of the data. If it writes nothing for a tag that
	 * fills a line, that line is omitted, together with a heading such as "Sources:" above it
	 * and the blank line that ends such a paragraph. */
	void (*expand)(void *context, struct str name, struct buf *out);
};

/* Appends the result to @out. A malformed template is a BUG, so validate one that a user wrote. */
void template_render(const struct renderer *, struct str template, const struct template_data *,
		     struct buf *out);

/* Appends @text as HTML, for the content of an element or a quoted attribute. */
void template_escape(struct buf *out, struct str text);

#endif
