/*
 * ui/template.c - renders templates. This is the only place where untrusted text is escaped.
 */
#include "template.h"

#include "files.h"

#include <stdio.h>

enum { NAME_BYTES_MAX = 200 };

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

static const struct json *look_up(const struct scope *scope, const char *name)
{
	const struct json *value = NULL;

	for (; scope && !value; scope = scope->outer)
		value = json_get(scope->item, name);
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
		return json_int(value) != 0;
	case JSON_STRING:
		return json_str(value).n > 0;
	case JSON_ARRAY:
		return json_size(value);
	default:
		return 1;
	}
}

static void put_escaped(struct str text, struct buf *out)
{
	static const char *const entity[UINT8_MAX + 1] = {
		['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;", ['"'] = "&quot;", ['\''] = "&#39;",
	};
	size_t done = 0;

	for (size_t i = 0; i < text.n; i++) {
		if (!entity[(uint8_t)text.p[i]])
			continue;
		buf_put(out, text.p + done, i - done);
		buf_puts(out, entity[(uint8_t)text.p[i]]);
		done = i + 1;
	}
	buf_str(out, str_sub(text, done, text.n));
}

static void put_value(const struct json *value, struct buf *out)
{
	char digits[JSON_INT_BYTES];

	if (json_kind(value) == JSON_STRING)
		put_escaped(json_str(value), out);
	else if (json_kind(value) == JSON_INT || json_kind(value) == JSON_DOUBLE)
		buf_str(out, json_number(value, digits));
}

static struct str included(const char *name)
{
	char file[NAME_BYTES_MAX + sizeof(".html")];

	snprintf(file, sizeof(file), "%s.html", name);
	return str_trim(ui_file(file));
}

static void render(struct str rest, const struct scope *scope, const struct json *translations,
		   struct buf *out)
{
	struct tag tag;

	while (take_tag(&rest, &tag)) {
		const struct json *value = look_up(scope, tag.name);
		struct str text;

		buf_str(out, tag.before);
		switch (tag.kind) {
		case '_':
			text = str_c(tag.name);
			json_get_str(translations, tag.name, &text);
			put_escaped(text, out);
			break;
		case '>':
			render(included(tag.name), scope, translations, out);
			break;
		case '#':
			text = take_section(&rest, tag.name);
			for (size_t i = 0; i < count_items(value); i++) {
				struct scope inner = {.item = value, .outer = scope};

				if (json_kind(value) == JSON_ARRAY)
					inner.item = json_item(value, i);
				render(text, &inner, translations, out);
			}
			break;
		case '^':
			text = take_section(&rest, tag.name);
			if (count_items(value) == 0)
				render(text, scope, translations, out);
			break;
		case '/':
			BUG("a template closes the section %s, which is not open", tag.name);
		default:
			put_value(value, out);
		}
	}
	buf_str(out, rest);
}

void template_render(struct str template, const struct json *data, const struct json *translations,
		     struct buf *out)
{
	render(template, &(struct scope){.item = data}, translations, out);
}
