/*
 * base/json/outline.c - lays out a JSON text for people.
 */
#include "base/json/outline.h"

#include "base/json/json.h"

enum { INDENT = 2, INLINE_BYTES_MAX = 64 };

#define PLAIN_KEY_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_$"

struct outline {
	struct arena *a;
	struct outline_line **end; /* where the next line is linked */
	bool is_in_string;	   /* JSON inside it stays a string, which bounds the depth */
};

static void add_children(struct outline *, int indent, const struct json *);

static void add_line(struct outline *o, int indent, struct str label, struct str block)
{
	struct outline_line *line = arena_alloc(o->a, sizeof(*line));

	*line = (struct outline_line){
		.indent = indent, .label = label, .block = block, .is_in_string = o->is_in_string};
	*o->end = line;
	o->end = &line->next;
}

/* Returns NULL unless @text is an object or an array that is not empty. */
static struct json *read_container(struct str text)
{
	struct json *value;
	struct err unused;

	if (json_read_untrusted(text, &value, &unused) != JSON_OK)
		return nullptr;
	if (json_size(value) > 0)
		return value;
	json_free(value);
	return nullptr;
}

/* Returns @value as JSON if that is short and needs no escapes, and otherwise the absent string. */
static struct str inline_form(struct arena *a, const struct json *value)
{
	if (json_kind(value) == JSON_DOUBLE) /* it has no other form, however long it is */
		return json_number(value, (char[JSON_INT_BYTES]){0});

	struct buf text = BUF(INLINE_BYTES_MAX);

	json_print(value, &text);
	if (!text.full && !strchr(text.p, '\\'))
		return arena_take(a, &text);
	buf_release(&text);
	return str_c(nullptr);
}

static void add_string(struct outline *o, int indent, struct str label, struct str text)
{
	struct json *inner = o->is_in_string ? nullptr : read_container(text);

	if (!inner) {
		add_line(o, indent, label, arena_str(o->a, text));
		return;
	}
	add_line(o, indent, arena_printf(o->a, "%s (JSON)", label.p), str_c(nullptr));
	o->is_in_string = true;
	add_children(o, indent + INDENT, inner);
	o->is_in_string = false;
	json_free(inner);
}

/* An object in an array begins on the line of its dash. */
static void add_listed_object(struct outline *o, int indent, const struct json *object)
{
	struct outline_line **first = o->end;

	add_children(o, indent + INDENT, object);
	(*first)->indent = indent;
	(*first)->label = arena_printf(o->a, "- %s", (*first)->label.p);
}

/* @label is a key with its colon, or the dash of an item. */
static void add_value(struct outline *o, int indent, struct str label, const struct json *value)
{
	const struct str brief = inline_form(o->a, value);

	if (brief.p) {
		label = arena_printf(o->a, "%s %.*s", label.p, STR_ARG(brief));
		add_line(o, indent, label, str_c(nullptr));
	} else if (json_kind(value) == JSON_STRING) {
		add_string(o, indent, label, json_str(value));
	} else if (json_kind(value) == JSON_OBJECT && str_is(label, "-")) {
		add_listed_object(o, indent, value);
	} else {
		add_line(o, indent, label, str_c(nullptr));
		add_children(o, indent + INDENT, value);
	}
}

static void add_children(struct outline *o, int indent, const struct json *parent)
{
	const struct json *value;
	struct str key;

	if (json_kind(parent) == JSON_ARRAY) {
		for (size_t i = 0; i < json_size(parent); i++)
			add_value(o, indent, STR_OF("-"), json_item(parent, i));
		return;
	}
	for (size_t i = 0; json_member(parent, i, &key, &value); i++) {
		if (key.n == 0 || !str_only(key, PLAIN_KEY_BYTES))
			key = json_quote(o->a, key);
		add_value(o, indent, arena_printf(o->a, "%.*s:", STR_ARG(key)), value);
	}
}

const struct outline_line *json_outline(struct arena *a, struct str text)
{
	struct outline_line *first = nullptr;
	struct outline o = {.a = a, .end = &first};
	struct json *root = read_container(text);

	if (root)
		add_children(&o, 0, root);
	else
		add_line(&o, 0, str_c(nullptr), text);
	json_free(root);
	return first;
}
