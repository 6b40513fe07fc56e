/*
 * base/template.c - renders templates. This is the only place where untrusted text is escaped.
 */
#include "base/template.h"

#include "base/err.h"

#include <stdio.h>

enum { NAME_BYTES_MAX = 500 };

struct scope {
	const struct json *item;
	const struct scope *outer;
};

struct tag {
	struct str before; /* the literal text before the tag */
	char kind;	   /* one of #^/>_ or 0 for a value */
	char name[NAME_BYTES_MAX];
};

/* Consumes the next tag from *rest. Returns false if there is none. */
static bool take_tag(struct str *rest, struct tag *tag)
{
	struct str inside;

	if (!str_has(*rest, "{{"))
		return false;
	str_part(rest, "{{", &tag->before);
	str_part(rest, "}}", &inside);
	if (str_starts(*rest, "}") && str_has(inside, "{")) { /* it ends with a placeholder */
		inside.n++;
		*rest = str_sub(*rest, 1, rest->n);
	}
	if (!rest->p || inside.n == 0 || inside.n >= NAME_BYTES_MAX)
		BUG("a template has a malformed tag: %.*s", STR_ARG(inside));
	tag->kind = strchr("#^/>_", *inside.p) ? *inside.p : 0;
	inside = str_sub(inside, tag->kind != 0, inside.n);
	memcpy(tag->name, inside.p, inside.n);
	tag->name[inside.n] = '\0';
	return true;
}

/* Consumes a section's body and closing tag from *rest, and returns the body. */
static struct str take_section(struct str *rest, const char *name)
{
	const char *begin = rest->p;
	struct tag tag;

	for (int depth = 1; depth > 0 && take_tag(rest, &tag);) {
		if (tag.kind == '#' || tag.kind == '^')
			depth++;
		else if (tag.kind == '/' && --depth == 0 && strcmp(tag.name, name) == 0)
			return (struct str){begin, (size_t)(tag.before.p + tag.before.n - begin)};
	}
	BUG("a template does not close the section %s", name);
}

static const struct json *member_named(const struct json *object, struct str name)
{
	char key[NAME_BYTES_MAX];

	snprintf(key, sizeof(key), "%.*s", STR_ARG(name));
	return json_get(object, key);
}

static const struct json *look_up(const struct scope *scope, struct str path)
{
	const struct json *value = NULL;
	struct str name;

	if (str_is(path, "."))
		return scope->item;
	str_part(&path, ".", &name);
	for (; scope && !value; scope = scope->outer)
		value = member_named(scope->item, name);
	while (str_part(&path, ".", &name))
		value = member_named(value, name);
	return value;
}

/* Returns the number of times that a section is rendered for this value. */
static size_t count_items(const struct json *value)
{
	switch (json_kind(value)) {
	case JSON_NULL:
		return 0;
	case JSON_BOOL:
		return json_bool(value);
	case JSON_INT:
	case JSON_DOUBLE:
		return json_double(value) != 0;
	case JSON_STRING:
		return json_str(value).n > 0;
	case JSON_ARRAY:
		return json_size(value);
	default:
		return 1;
	}
}

static void put_text(const struct renderer *renderer, struct str text, struct buf *out)
{
	static const char *const entity[UINT8_MAX + 1] = {
		['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;", ['"'] = "&quot;", ['\''] = "&#39;",
	};
	size_t done = 0;

	for (size_t i = 0; renderer->is_html && i < text.n; i++) {
		if (!entity[(uint8_t)text.p[i]])
			continue;
		buf_put(out, text.p + done, i - done);
		buf_puts(out, entity[(uint8_t)text.p[i]]);
		done = i + 1;
	}
	buf_str(out, str_sub(text, done, text.n));
}

/* Empty unless @value is a string or a number. It may point into @digits. */
static struct str text_of(const struct json *value, char digits[JSON_INT_BYTES])
{
	if (json_kind(value) == JSON_INT || json_kind(value) == JSON_DOUBLE)
		return json_number(value, digits);
	return json_kind(value) == JSON_STRING ? json_str(value) : STR_OF("");
}

/* @expression is NAME or NAME|FORMAT. */
static void put_value(const struct renderer *renderer, struct str expression,
		      const struct scope *scope, struct buf *out)
{
	char digits[JSON_INT_BYTES], format[NAME_BYTES_MAX];
	struct str name;

	str_part(&expression, "|", &name);
	const struct json *value = look_up(scope, name);

	if (!expression.p) {
		put_text(renderer, text_of(value, digits), out);
		return;
	}
	snprintf(format, sizeof(format), "%.*s", STR_ARG(expression));
	put_text(renderer, renderer->format(renderer->context, format, value), out);
}

static void put_translated(const struct renderer *renderer, const char *english,
			   const struct scope *scope, struct buf *out)
{
	struct str rest = renderer->translate(renderer->context, english), text;

	while (str_part(&rest, "{", &text)) {
		put_text(renderer, text, out);
		if (str_part(&rest, "}", &text))
			put_value(renderer, text, scope, out);
	}
}

static void render(const struct renderer *, struct str, const struct scope *, struct buf *out);

static void put_section(const struct renderer *renderer, const struct tag *tag, struct str body,
			const struct scope *scope, struct buf *out)
{
	struct str wanted = str_c(tag->name), name;
	char digits[JSON_INT_BYTES];

	str_part(&wanted, "=", &name);
	const struct json *value = look_up(scope, name);
	const size_t n = wanted.p ? str_eq(text_of(value, digits), wanted) : count_items(value);

	if (tag->kind == '^' || wanted.p) {
		if ((n > 0) == (tag->kind == '#'))
			render(renderer, body, scope, out);
		return;
	}
	for (size_t i = 0; i < n; i++) {
		const struct json *item =
			json_kind(value) == JSON_ARRAY ? json_item(value, i) : value;

		render(renderer, body, &(struct scope){.item = item, .outer = scope}, out);
	}
}

static void render(const struct renderer *renderer, struct str rest, const struct scope *scope,
		   struct buf *out)
{
	struct tag tag;

	while (take_tag(&rest, &tag)) {
		buf_str(out, tag.before);
		switch (tag.kind) {
		case '_':
			put_translated(renderer, tag.name, scope, out);
			break;
		case '>':
			render(renderer, renderer->partial(renderer->context, tag.name), scope,
			       out);
			break;
		case '#':
		case '^':
			put_section(renderer, &tag, take_section(&rest, tag.name), scope, out);
			break;
		case '/':
			BUG("a template closes the section %s, which is not open", tag.name);
		default:
			put_value(renderer, str_c(tag.name), scope, out);
		}
	}
	buf_str(out, rest);
}

void template_render(const struct renderer *renderer, struct str template, const struct json *data,
		     struct buf *out)
{
	render(renderer, template, &(struct scope){.item = data}, out);
}
