/*
 * ui/values.c - labels, finds and lists the values of a typed text.
 */
#include "values.h"

#include "format.h"

#include <sys/param.h>

/* ---- labels ---- */

struct value_tree values_describe(struct ui_request *req, const struct profile *profile,
				  const struct json_node *root)
{
	return (struct value_tree){req, profile, root,
				   schema_describe(req->a, profile->schema, root)};
}

static bool selects_member(struct json_path path, const struct json_node *object, struct str key)
{
	return path.n > 0 && path.step[path.n - 1].key.p &&
	       str_eq(path.step[path.n - 1].key, key) &&
	       json_path_selects((struct json_path){path.step, path.n - 1}, object);
}

/* Pydantic gives an object or an enum the name of its class, which several members may share. */
static bool is_class_name(const struct schema *schema)
{
	return (schema->n_member || schema->n_choice) &&
	       str_only(schema->title, "abcdefghijklmnopqrstuvwxyz0123456789_[]"
				       "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
}

struct str values_member_label(const struct value_tree *tree, const struct json_node *object,
			       struct str key, const struct schema *schema)
{
	struct ui_request *req = tree->req;

	for (int i = 0; i < tree->profile->n_label; i++) {
		const struct name_label *label = &tree->profile->label[i];
		struct json_path path;

		if (label->text[req->language].p && json_path_read(req->a, label->name, &path) &&
		    selects_member(path, object, key))
			return label->text[req->language];
	}
	if (schema && schema->title.n && !is_class_name(schema))
		return schema->title;
	return format_words(req, key);
}

struct str values_label(const struct value_tree *tree, const struct json_node *node)
{
	const struct value_schema *described = &tree->described[node - tree->root];

	if (!node->parent)
		return str_c(tr(tree->req, "Output", NULL));
	if (!node->key.p)
		return arena_printf(tree->req->a, "#%d", node->index + 1);
	if (!described->has_declared_key)
		return node->key.n ? node->key : STR_OF("“”");
	return values_member_label(tree, node->parent, node->key, described->declared);
}

struct str values_place(const struct value_tree *tree, const struct json_node *node)
{
	if (!node->parent || !node->parent->parent)
		return values_label(tree, node);

	const struct str outer = values_place(tree, node->parent), own = values_label(tree, node);

	return arena_printf(tree->req->a, "%.*s%s%.*s", STR_ARG(outer), node->key.p ? " › " : " ",
			    STR_ARG(own));
}

/* ---- finding and replacing ---- */

const struct json_node *values_find(struct arena *a, const struct json_node *root, struct str path)
{
	struct json_path steps;

	if (!path.p || !json_path_read(a, path, &steps))
		return NULL;
	for (const struct json_node *node = root; node < root + root->size; node++)
		if (json_path_selects(steps, node))
			return node;
	return NULL;
}

static const struct json_node *equal_item(const struct json_node *list,
					  const struct json_node *wanted)
{
	const struct json_node *found = NULL;

	JSON_FOR_CHILDREN(item, list)
		if (str_eq(item->json, wanted->json) && (!found || item->index == wanted->index))
			found = item;
	return found;
}

/* An item may have moved. If it has changed, it is the one at its index, unless that one has moved
 * there. */
const struct json_node *values_counterpart(const struct json_node *node,
					   const struct json_node *root)
{
	if (!node->parent || !root)
		return root;

	const struct json_node *parent = values_counterpart(node->parent, root);

	if (!parent || parent->kind != node->parent->kind)
		return NULL;
	if (node->key.p)
		return json_node_get(parent, node->key);

	const struct json_node *item = equal_item(parent, node);

	if (item)
		return item;
	item = json_node_step(parent, (struct json_step){.index = node->index});
	return item && !equal_item(node->parent, item) ? item : NULL;
}

static void put_replaced(struct json_out *out, const struct json_node *node, const struct str *text)
{
	if (text->p) {
		json_put_str(out, node->key.p, *text);
	} else if (!node->n_child) {
		json_put_raw(out, node->key.p, node->json);
	} else {
		json_open(out, node->key.p, node->json.p[0]);
		JSON_FOR_CHILDREN(child, node)
			put_replaced(out, child, text + (child - node));
		json_close(out, node->json.p[node->json.n - 1]);
	}
}

struct str values_replace(struct arena *a, const struct json_node *root, const struct str *text)
{
	struct buf json = BUF(PAGE_BYTES_MAX);

	put_replaced(&(struct json_out){.buf = &json}, root, text);
	return arena_take(a, &json);
}

/* ---- notes ---- */

void values_put_notes(struct ui_request *req, struct notes notes, const struct json_node *first,
		      int n_node)
{
	json_open(&req->data, "notes", '[');
	for (const struct note *note = notes.note; note < notes.note + notes.n; note++) {
		if (note->node < first || note->node >= first + n_node)
			continue;
		json_open(&req->data, NULL, '{');
		json_put_int(&req->data, "no", note->no);
		request_put(req, "tone", note->tone);
		json_put_str(&req->data, "message", note->message);
		request_put_json(req, "issue", note->issue);
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

/* ---- listings ---- */

static void list_value(struct listing *listing, struct buf *out, const struct json_node *node,
		       int depth)
{
	struct span *span = &listing->span[node - listing->root];
	const bool continues_line = depth == 0 ? out->n == 0 : !node->index && !node->parent->key.p;

	if (!continues_line)
		buf_printf(out, "\n%*s", 2 * depth, "");
	span->at = (int64_t)out->n;
	if (node->key.p)
		buf_printf(out, "%s:%s", node->key.p, node->n_child ? "" : " ");
	else if (node->parent)
		buf_puts(out, "• ");
	if (!node->n_child) {
		span->at = (int64_t)out->n;
		buf_str(out,
			node->text.n ? node->text : str_c(node->kind == JSON_STRING ? "“”" : "—"));
	}
	span->n = (int64_t)out->n - span->at;
	JSON_FOR_CHILDREN(child, node)
		list_value(listing, out, child, depth + (node->parent != NULL));
}

struct listing values_list(struct arena *a, const struct json_node *root)
{
	struct listing listing = {.root = root, .span = arena_array(a, struct span, root->size)};
	struct buf text = BUF(PAGE_BYTES_MAX);

	list_value(&listing, &text, root, 0);
	listing.text = arena_take(a, &text);
	return listing;
}

/* A value without a text is marked only as a whole. */
struct span values_span_in(const struct listing *listing, struct span span)
{
	const struct json_node *first = json_node_at(listing->root, span.at);
	const struct json_node *last = json_node_at(listing->root, span_end(span) - 1);
	const struct span from = listing->span[first - listing->root];
	const struct span to = listing->span[last - listing->root];
	const int64_t at = from.at + (first->text.n ? MIN(span.at - first->span.at, from.n) : 0);
	const int64_t end =
		to.at + (last->text.n ? MIN(span_end(span) - last->span.at, to.n) : to.n);

	return span_between(at, MAX(at, end));
}
