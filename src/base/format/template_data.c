/*
 * base/format/template_data.c - builds the data of a template, value by value or from JSON.
 */
#include "template_data.h"

#include "base/text/text.h"

struct template_data *template_data_new(struct arena *a)
{
	return template_data_new_bounded(a, nullptr);
}

struct template_data *template_data_new_bounded(struct arena *a, struct template_room *room)
{
	struct template_data *object = arena_alloc(a, sizeof(*object));

	*object = (struct template_data){.is_true = true, .arena = a, .room = room};
	return object;
}

static bool take_room(struct template_room *room, size_t n_bytes, size_t n_values)
{
	if (!room)
		return true;
	room->is_exceeded |= n_bytes > room->n_bytes || n_values > room->n_values;
	room->n_bytes -= n_bytes;
	room->n_values -= n_values;
	return !room->is_exceeded;
}

/* Returns a copy of @text with U+FFFD for each NUL and each byte of invalid UTF-8. */
static struct str repaired(struct arena *a, struct str text)
{
	enum { REPLACEMENT_CHARACTER = 0xFFFD };
	struct buf valid = BUF(3 * text.n); /* U+FFFD has three bytes */

	for (size_t at = 0; at < text.n;) {
		const int32_t c = text_next(text, &at);

		text_put(&valid, c ? c : REPLACEMENT_CHARACTER);
	}
	return arena_take(a, &valid);
}

/* Returns the string that the tree of @value stores for @text. */
static struct str keep(struct template_data *value, struct str text)
{
	if (!value->room || !text.p)
		return text;
	if (!take_room(value->room, text.n, 0))
		return str_c(nullptr);
	if (!text_is_utf8(text) || memchr(text.p, '\0', text.n))
		return repaired(value->arena, text);
	return arena_str(value->arena, text);
}

/* Without room, this returns @parent, so that the caller's writes need no more memory. */
static struct template_data *append(struct template_data *parent, struct str name)
{
	if (!take_room(parent->room, 0, 1))
		return parent;

	struct template_data *value = template_data_new_bounded(parent->arena, parent->room);

	value->name = name;
	if (parent->last_child)
		parent->last_child->next = value;
	else
		parent->child = value;
	parent->last_child = value;
	parent->is_true = true;
	return value;
}

struct template_data *template_add_object(struct template_data *parent, const char *name)
{
	return append(parent, str_c(name));
}

struct template_data *template_add_list(struct template_data *parent, const char *name)
{
	struct template_data *list = append(parent, str_c(name));

	list->is_list = true;
	list->is_true = false;
	return list;
}

struct template_data *template_add_item(struct template_data *parent, const char *name)
{
	struct template_data *list = parent->is_list ? nullptr : parent->child;

	while (list && !str_is(list->name, name))
		list = list->next;
	return template_add_object(list ? list : template_add_list(parent, name), nullptr);
}

void template_add_str(struct template_data *parent, const char *name, struct str text)
{
	struct template_data *value = append(parent, str_c(name));

	value->text = keep(value, text);
	value->is_true = text.p;
}

void template_add_text(struct template_data *parent, const char *name, struct str text)
{
	struct template_data *value = append(parent, str_c(name));

	value->text = keep(value, text);
	value->is_true = text.n > 0;
}

void template_add_chars(struct template_data *parent, const char *name, const char *text)
{
	template_add_text(parent, name, str_c(text));
}

static void set_number(struct template_data *value, struct str digits, bool is_zero)
{
	if (take_room(value->room, digits.n, 0))
		value->text = arena_str(value->arena, digits);
	value->is_number = true;
	value->is_true = !is_zero;
}

void template_add_int(struct template_data *parent, const char *name, int64_t n)
{
	char bytes[JSON_INT_BYTES];
	struct buf digits = {.p = bytes, .cap = sizeof(bytes), .max = sizeof(bytes) - 1};

	buf_int(&digits, n);
	set_number(append(parent, str_c(name)), buf_view(&digits), n == 0);
}

void template_add_usd(struct template_data *parent, const char *name, int64_t micro_usd)
{
	struct buf digits = BUF(2 * JSON_INT_BYTES);

	json_put_usd(&(struct json_out){.buf = &digits}, nullptr, micro_usd);
	set_number(append(parent, str_c(name)), buf_view(&digits), micro_usd == 0);
	buf_release(&digits);
}

void template_add_bool(struct template_data *parent, const char *name, bool is_true)
{
	append(parent, str_c(name))->is_true = is_true;
}

static void fill_from_json(struct template_data *value, const struct json *json)
{
	char digits[JSON_INT_BYTES];

	switch (json_kind(json)) {
	case JSON_NULL:
		value->is_true = false;
		break;
	case JSON_BOOL:
		value->is_true = json_bool(json);
		break;
	case JSON_INT:
	case JSON_DOUBLE:
		set_number(value, json_number(json, digits), json_double(json) == 0);
		break;
	case JSON_STRING:
		value->text = keep(value, json_str(json));
		value->is_true = value->text.n > 0;
		break;
	case JSON_ARRAY:
		value->is_list = true;
		value->is_true = false;
		for (size_t i = 0; i < json_size(json); i++)
			fill_from_json(append(value, str_c(nullptr)), json_item(json, i));
		break;
	case JSON_OBJECT:
		template_add_members(value, json, (const char *const[]){nullptr});
		break;
	}
}

void template_add_json(struct template_data *parent, const char *name, const struct json *json)
{
	fill_from_json(append(parent, str_c(name)), json);
}

void template_add_members(struct template_data *parent, const struct json *object,
			  const char *const *left_out)
{
	const struct json *member;
	struct str key;

	for (size_t i = 0; json_member(object, i, &key, &member); i++)
		if (str_among(key, left_out) < 0)
			fill_from_json(append(parent, keep(parent, key)), member);
}

const struct template_data *template_data_of_json(struct arena *a, const struct json *json)
{
	struct template_data *root = template_data_new(a);

	fill_from_json(root, json);
	return root;
}
