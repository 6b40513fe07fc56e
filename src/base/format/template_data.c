/*
 * base/format/template_data.c - builds the data of a template, value by value or from JSON.
 */
#include "template_data.h"

struct template_data *template_data_new(struct arena *a)
{
	struct template_data *object = arena_alloc(a, sizeof(*object));

	object->arena = a;
	object->is_true = true;
	return object;
}

static struct template_data *append(struct template_data *parent, struct str name)
{
	struct template_data *value = template_data_new(parent->arena);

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

void template_add_str(struct template_data *parent, const char *name, struct str text)
{
	struct template_data *value = append(parent, str_c(name));

	value->text = text;
	value->is_true = text.p;
}

void template_add_int(struct template_data *parent, const char *name, int64_t n)
{
	struct template_data *value = append(parent, str_c(name));

	value->text = arena_int(value->arena, n);
	value->is_true = n != 0;
}

void template_add_bool(struct template_data *parent, const char *name, bool is_true)
{
	append(parent, str_c(name))->is_true = is_true;
}

static void fill_from_json(struct template_data *value, const struct json *json)
{
	char digits[JSON_INT_BYTES];
	const struct json *member;
	struct str key;

	value->json = json;
	switch (json_kind(json)) {
	case JSON_NULL:
		value->is_true = false;
		break;
	case JSON_BOOL:
		value->is_true = json_bool(json);
		break;
	case JSON_INT:
	case JSON_DOUBLE:
		value->text = arena_str(value->arena, json_number(json, digits));
		value->is_true = json_double(json) != 0;
		break;
	case JSON_STRING:
		value->text = json_str(json);
		value->is_true = value->text.n > 0;
		break;
	case JSON_ARRAY:
		value->is_list = true;
		value->is_true = false;
		for (size_t i = 0; i < json_size(json); i++)
			fill_from_json(append(value, str_c(nullptr)), json_item(json, i));
		break;
	case JSON_OBJECT:
		for (size_t i = 0; json_member(json, i, &key, &member); i++)
			fill_from_json(append(value, key), member);
		break;
	}
}

const struct template_data *template_data_of_json(struct arena *a, const struct json *json)
{
	struct template_data *root = template_data_new(a);

	fill_from_json(root, json);
	return root;
}
