/*
 * ui/form.c - lays out the form of a typed text. It is a flat list of rows, in which a list or an
 * object has a row that begins it and one that ends it.
 *
 * A row shows parts of the schema: a description, choices, and buttons for other shapes or more
 * members. A list repeats those for each item, so each row has little room for them, and all rows
 * share some more. A row that needs still more is folded, and has a button that asks for a form in
 * which that row is whole. The choices of folded rows are in the page once, as a menu from which
 * the script fills the control that is in use.
 */
#include "form.h"

#include "base/json/readable.h"
#include "controls.h"
#include "items.h"

enum { LINE_CHARACTERS_MAX = 120 };

/* Room in the page. Besides its text, an option or a button takes about MARKUP_BYTES. */
enum { ROW_BYTES = 1500, SHARED_BYTES = 200000, MENUS_BYTES = 2000000, MARKUP_BYTES = 50 };

struct form {
	struct ui_request *req;
	struct value_tree tree;
	struct notes notes;
	const struct job_view *view;
	struct template_data *data;
	struct str unfolded;		  /* the path of the row whose button was pressed, if any */
	size_t shared_bytes, menus_bytes; /* that are used */
	struct shapes menu[FORM_NODES_MAX];
	int n_menu;
};

struct row {
	struct form *form;
	const struct json_node *node;
	struct template_data *data;
	struct str place;
	size_t bytes; /* that are used of its own room */
	bool is_folded;
};

static bool take_room(struct row *row, size_t n_bytes)
{
	struct form *f = row->form;

	if (row->bytes + n_bytes <= ROW_BYTES)
		row->bytes += n_bytes;
	else if (f->shared_bytes + n_bytes <= SHARED_BYTES)
		f->shared_bytes += n_bytes;
	else
		return f->unfolded.p && str_eq(f->unfolded, row->node->path);
	return true;
}

/* Adds a button, or else folds the row; see form_change(). */
static void put_button(struct row *row, const char *list, const char *verb, int argument,
		       struct str caption)
{
	struct ui_request *req = row->form->req;
	const struct str path = row->node->path;

	row->is_folded |= !take_room(row, MARKUP_BYTES + path.n + row->place.n + 2 * caption.n);
	if (row->is_folded)
		return;

	struct template_data *button = template_add_item(row->data, list);

	template_add_text(button, "change",
			  arena_printf(req->a, "%s %d %s", verb, argument, path.p));
	template_add_text(button, "caption", caption);
}

static struct str shown_choice(const struct form *f, const struct json_node *choice)
{
	return choice->text.n ? json_readable_scalar(f->req->a, choice) : choice->json;
}

static struct str name_of_shape(const struct form *f, struct shape shape)
{
	const struct schema *schema = shape.schema;
	const char *type = schema->n_choice		   ? "choice"
			   : shape.types == SCHEMA_STRING  ? "string"
			   : shape.types == SCHEMA_BOOLEAN ? "boolean"
			   : shape.types == SCHEMA_ARRAY   ? "array"
			   : shape.types == SCHEMA_OBJECT  ? "object"
			   : shape.types == SCHEMA_NULL	   ? "null"
							   : "number";

	if (schema->n_choice == 1)
		return shown_choice(f, schema->choice[0]);
	for (int i = 0; shape.types == SCHEMA_OBJECT && i < schema->n_member; i++)
		if (schema->member[i].schema->n_choice == 1)
			return shown_choice(f, schema->member[i].schema->choice[0]);
	if (shape.types == SCHEMA_OBJECT && schema->n_member)
		return schema->title.n
			       ? schema->title
			       : arena_printf(f->req->a, "%.*s%s", STR_ARG(schema->member->name),
					      schema->n_member > 1 ? ", …" : "");
	return str_c(translate_name(f->req, "value_types", type));
}

/* No other type helps a member that its parent does not allow. */
static void put_other_shapes(struct row *row, const struct place *place,
			     const struct schema *parent)
{
	const struct form *f = row->form;
	const struct json_node *node = row->node;
	const bool is_surplus = node->key.p && !parent->other_member &&
				!str_row(node->key, parent->member, parent->n_member) &&
				parent->n_member;

	for (int i = 0; !is_surplus && !place->has_only_choices && i < place->shapes.n; i++) {
		const struct shape *shape = &place->shapes.shape[i];

		if (!row->is_folded && shape != place->shape &&
		    (i > 0 || place->shape || place->control == CONTROL_JSON))
			put_button(row, "shapes", "shape", i,
				   values_abridge(f->req, name_of_shape(f, *shape)));
	}
}

/* Returns whether it is the one that is selected. */
static bool put_option(struct template_data *out, struct str selected, struct str json,
		       struct str caption)
{
	struct template_data *option = template_add_item(out, "options");

	template_add_text(option, "json", json);
	template_add_text(option, "caption", caption);
	template_add_bool(option, "is_selected", str_eq(json, selected));
	return str_eq(json, selected);
}

/* Adds all options, or only the one whose JSON is @selected. Returns whether there is that one. */
static bool put_options(const struct form *f, struct template_data *out, struct shapes offered,
			struct str selected, bool puts_all)
{
	bool is_listed = false;

	for (int i = 0; i < offered.n; i++) {
		const struct schema *schema = offered.shape[i].schema;

		for (int k = 0; k < schema->n_choice; k++)
			if (puts_all || (!is_listed && str_eq(schema->choice[k]->json, selected)))
				is_listed |= put_option(out, selected, schema->choice[k]->json,
							shown_choice(f, schema->choice[k]));
		if (!schema->n_choice && (puts_all || (!is_listed && str_is(selected, "null"))))
			is_listed |= put_option(out, selected, STR_OF("null"),
						name_of_shape(f, offered.shape[i]));
	}
	return is_listed;
}

static size_t bytes_of_options(struct shapes offered)
{
	size_t n_bytes = 0;

	for (int i = 0; i < offered.n; i++) {
		const struct schema *schema = offered.shape[i].schema;

		n_bytes += schema->n_choice ? 0 : MARKUP_BYTES;
		for (int k = 0; k < schema->n_choice; k++)
			n_bytes += MARKUP_BYTES + 2 * schema->choice[k]->json.n;
	}
	return n_bytes;
}

/* Each reference to a definition has its own schema, but they all have the same nodes. */
static bool has_same_options(struct shapes a, struct shapes b)
{
	for (int i = 0; a.n == b.n && i < a.n; i++) {
		const struct schema *x = a.shape[i].schema, *y = b.shape[i].schema;

		if (x->n_choice != y->n_choice)
			return false;
		for (int k = 0; k < x->n_choice; k++)
			if (x->choice[k] != y->choice[k])
				return false;
	}
	return a.n == b.n;
}

/* Returns the number of the menu with these options, or 0 if there is no room for it. */
static int menu_for(struct form *f, struct shapes offered, size_t n_bytes)
{
	for (int i = 0; i < f->n_menu; i++)
		if (has_same_options(f->menu[i], offered))
			return i + 1;
	if (f->menus_bytes > MENUS_BYTES)
		return 0;
	f->menus_bytes += n_bytes;
	f->menu[f->n_menu++] = offered;
	return f->n_menu;
}

/* A value that is not among the choices is an option too, so that the form shows the truth. */
static void put_choice(struct row *row, const struct place *place)
{
	struct form *f = row->form;
	const struct str json = row->node->json;
	const struct shapes offered =
		place->has_only_choices ? place->shapes : (struct shapes){place->shape, 1};
	const size_t n_bytes = bytes_of_options(offered);
	const bool has_room = take_room(row, n_bytes);
	const int menu_no = has_room ? 0 : menu_for(f, offered, n_bytes);

	row->is_folded |= !has_room && !menu_no;
	template_add_int(row->data, "menu_no", menu_no);
	if (!put_options(f, row->data, offered, json, has_room))
		put_option(row->data, json, json, place->text);
}

static void put_hint(struct row *row, const struct schema *declared)
{
	const struct str whole = declared ? declared->description : str_c(nullptr);
	const struct str shown =
		take_room(row, whole.n) ? whole : values_abridge(row->form->req, whole);

	row->is_folded |= !str_eq(shown, whole);
	template_add_text(row->data, "hint", shown);
}

static void put_box(const struct row *row, const struct place *place)
{
	const struct schema *schema =
		place->control == CONTROL_TEXT ? place->shape->schema : nullptr;
	const bool is_short = schema ? schema->format.p || schema->pattern ||
					       schema->max_length <= LINE_CHARACTERS_MAX
				     : place->control == CONTROL_NUMBER;
	int64_t n_characters = 0;

	template_add_bool(row->data, "has_box", true);
	template_add_text(row->data, "entered", place->text);
	template_add_bool(row->data, "is_line", is_short && !str_has_any(place->text, "\r\n"));
	if (!schema || schema->max_length == INT64_MAX)
		return;
	for (size_t i = 0; i < place->text.n; i++)
		n_characters += (place->text.p[i] & 0xC0) != 0x80;
	template_add_text(row->data, "counter",
			  arena_printf(row->form->req->a, "%lld/%lld", (long long)n_characters,
				       (long long)schema->max_length));
}

/* The items of a tuple keep their places, and a required member stays. */
static bool is_removable(const struct json_node *node, const struct schema *parent)
{
	if (!parent)
		return false;
	if (!node->key.p)
		return node->index >= parent->n_prefix_item ||
		       (node->index >= parent->min_items &&
			node->index == node->parent->n_child - 1);

	const struct schema_member *member = str_row(node->key, parent->member, parent->n_member);

	return !member || !member->is_required;
}

static void put_additions(struct row *row, const struct schema *schema)
{
	const struct form *f = row->form;
	const struct json_node *node = row->node;
	const struct schema *item = controls_item(schema, node->n_child);

	if (node->kind == JSON_ARRAY && node->n_child < schema->max_items && (!item || item->types))
		put_button(row, "additions", "add", 0, str_c(tr(f->req, "Item", nullptr)));
	for (int i = 0; node->kind == JSON_OBJECT && i < schema->n_member && !row->is_folded; i++) {
		const struct schema_member *member = &schema->member[i];

		if (!json_node_get(node, member->name) && member->schema->types)
			put_button(
				row, "additions", "add", i,
				values_member_label(&f->tree, node, member->name, member->schema));
	}
	if (node->kind == JSON_OBJECT && schema->other_member && schema->other_member->types &&
	    node->n_child < schema->max_members)
		put_button(row, "additions", "add", schema->n_member,
			   str_c(tr(f->req, "Key", nullptr)));
}

static struct row add_row(struct form *f, const struct json_node *node)
{
	const struct row row = {f, node, template_add_item(f->data, "controls"),
				.place = values_place(&f->tree, node)};

	template_add_text(row.data, "path", node->path);
	template_add_text(row.data, "place", row.place);
	template_add_bool(row.data, "is_root", !node->parent);
	return row;
}

static void put_rows(struct form *f, const struct json_node *node, const struct schema *parent)
{
	static const char *const controls[] = {"group",	   "text", "number", "choice",
					       "checkbox", "null", "json"};
	const struct value_schema *described = &f->tree.described[node - f->tree.root];
	const struct place place = controls_place(&f->tree, node);
	const bool is_group = place.control == CONTROL_GROUP;
	struct row row = add_row(f, node);

	template_add_int(row.data, "node_no", node - f->tree.root + 1);
	template_add_chars(row.data, "control", controls[place.control]);
	template_add_text(row.data, "label", values_label(&f->tree, node));
	template_add_bool(row.data, "is_item", node->parent && !node->key.p);
	template_add_bool(row.data, "has_own_key", node->key.p && !described->has_declared_key);
	template_add_text(row.data, "own_key", node->key);
	template_add_bool(row.data, "is_removable", is_removable(node, parent));
	template_add_bool(row.data, "is_checked", str_is(node->json, "true"));
	template_add_bool(row.data, "has_passage", items_at(f->view, node).nodes.quote == node);
	put_other_shapes(&row, &place, parent);
	put_hint(&row, described->declared);
	values_put_notes(row.data, f->notes, node, is_group ? 1 : node->size);
	if (place.control == CONTROL_CHOICE)
		put_choice(&row, &place);
	else if (!is_group && place.control != CONTROL_CHECKBOX && place.control != CONTROL_NULL)
		put_box(&row, &place);
	template_add_bool(row.data, "is_folded", row.is_folded);
	if (!is_group)
		return;
	JSON_FOR_CHILDREN(child, node)
		put_rows(f, child, place.shape->schema);
	row = add_row(f, node);
	template_add_bool(row.data, "is_end", true);
	put_additions(&row, place.shape->schema);
	template_add_bool(row.data, "is_folded", row.is_folded);
}

static void put_menus(const struct form *f)
{
	for (int i = 0; i < f->n_menu; i++) {
		struct template_data *menu = template_add_item(f->data, "menus");

		template_add_int(menu, "menu_no", i + 1);
		put_options(f, menu, f->menu[i], str_c(nullptr), true);
	}
}

void form_put(struct ui_request *req, struct template_data *out, const struct job_view *view,
	      const struct answer *text, struct notes notes)
{
	struct form f = {req,
			 values_describe(req, view->profile, values_root(text)),
			 notes,
			 view,
			 .data = template_add_object(out, "form"),
			 .unfolded = form_change(req).path};

	template_add_text(f.data, "json", f.tree.root->json);
	put_rows(&f, f.tree.root, nullptr);
	put_menus(&f);
}
