/*
 * base/json/readable.c - lists the values of a tree, and finds those in which two trees differ.
 */
#include "base/json/readable.h"

static const char NO_ITEMS[] = "(none)", NO_TEXT[] = "(empty)";

/* A string's own quotation marks do not count, or "null" with them would look like null in ours. */
bool json_needs_quotes(struct arena *a, const struct json_node *node)
{
	struct str inner = node->text;
	struct json_tree other;

	if (node->kind != JSON_STRING || !inner.n)
		return false;
	while (inner.n > 1 && inner.p[0] == '"' && inner.p[inner.n - 1] == '"')
		inner = str_sub(inner, 1, inner.n - 2);
	inner = str_trim(inner);
	return !inner.n || str_is(inner, NO_ITEMS) || str_is(inner, NO_TEXT) ||
	       json_tree_read(a, inner, &other, &(struct err){0});
}

struct str json_readable_scalar(struct arena *a, const struct json_node *node)
{
	return json_needs_quotes(a, node) ? arena_printf(a, "\"%.*s\"", STR_ARG(node->text))
					  : node->text;
}

/* Sets @start[i], unless that is NULL, to where the text of each node begins. */
static struct str list(struct arena *a, const struct json_node *top, int64_t *start)
{
	struct buf out = BUF(SIZE_MAX / 2);

	for (const struct json_node *node = top; node < top + top->size; node++) {
		const char *empty = json_node_is_container(node) ? NO_ITEMS : NO_TEXT;
		const struct str scalar = json_readable_scalar(a, node);
		struct str rest = scalar.n ? scalar : str_c(empty), line;

		if (node > top && !node[-1].n_child)
			buf_puts(&out, "\n");
		if (node->parent && !node->n_child)
			buf_printf(&out, "%s: ", node->path.p);
		if (start)
			start[node - top] = (int64_t)out.n + (scalar.n > node->text.n);
		while (!node->n_child && str_part(&rest, "\n", &line))
			buf_printf(&out, "%.*s%s", STR_ARG(line), rest.p ? "\n  " : "");
	}
	return arena_take(a, &out);
}

struct str json_readable(struct arena *a, const struct json_node *top)
{
	return list(a, top, nullptr);
}

static int64_t offset_in_list(const struct json_node *root, const int64_t *start, int64_t at)
{
	const struct json_node *node = json_node_at(root, at);
	const struct str before = str_cut(node->text, (size_t)(at - node->span.at));

	return start[node - root] + (int64_t)(before.n + 2 * str_count(before, '\n'));
}

struct str json_readable_marked(struct arena *a, const struct json_node *root, struct span *mark,
				int n_mark)
{
	int64_t *start = arena_array(a, int64_t, root->size);
	const struct str text = list(a, root, start);

	for (int i = 0; i < n_mark; i++)
		mark[i] = span_between(offset_in_list(root, start, mark[i].at),
				       offset_in_list(root, start, span_end(mark[i])));
	return text;
}

static const char *name_of(const struct json_node *node)
{
	return node->parent ? node->path.p : "the output";
}

struct str json_readable_quote(struct arena *a, const struct json_node *root, int64_t at,
			       struct str words)
{
	const struct json_node *node = root && at >= 0 ? json_node_at(root, at) : nullptr;

	if (node && (!node->text.n || !words.n))
		return str_c(name_of(node));
	if (node && node->kind != JSON_STRING)
		return arena_printf(a, "%s: %.*s", name_of(node), STR_ARG(node->json));
	if (node && node->parent)
		return arena_printf(a, "%s: \"%.*s\"", node->path.p, STR_ARG(words));
	return words.n ? arena_printf(a, "\"%.*s\"", STR_ARG(words)) : words;
}

/* ---- changes ---- */

static void compare(struct buf *changes, struct json_change);

static void compare_members(struct buf *changes, const struct json_node *before,
			    const struct json_node *after)
{
	JSON_FOR_CHILDREN(new, after)
		compare(changes, (struct json_change){json_node_get(before, new->key), new, after,
						      new->index});
	JSON_FOR_CHILDREN(old, before)
		if (!json_node_get(after, old->key))
			compare(changes, (struct json_change){old, nullptr, after, after->n_child});
}

/* Whether one of the items from @item to @end is @wanted. */
static bool has_item(const struct json_node *item, const struct json_node *end,
		     const struct json_node *wanted)
{
	while (item < end && !str_eq(item->json, wanted->json))
		item += item->size;
	return item < end;
}

/* An item that has only moved up or down, because of another one, has not changed. */
static void compare_items(struct buf *changes, const struct json_node *before,
			  const struct json_node *after)
{
	const struct json_node *old = before + 1, *old_end = before + before->size;
	const struct json_node *new = after + 1, *new_end = after + after->size;

	while (old < old_end || new < new_end) {
		struct json_change change = {old < old_end ? old : nullptr,
					     new < new_end ? new : nullptr, after,
					     new < new_end ? new->index : after->n_child};

		if (change.before && change.after && !str_eq(old->json, new->json)) {
			const int n_surplus =
				before->n_child - old->index - (after->n_child - new->index);

			if (n_surplus < 0 && has_item(new, new_end, old))
				change.before = nullptr;
			else if (n_surplus > 0 && has_item(old, old_end, new))
				change.after = nullptr;
		}
		compare(changes, change);
		old += change.before ? old->size : 0;
		new += change.after ? new->size : 0;
	}
}

static void compare(struct buf *changes, struct json_change change)
{
	const struct json_node *old = change.before, *new = change.after;
	const enum json_kind kind = old && new && old->kind == new->kind ? old->kind : JSON_NULL;

	if (kind == JSON_OBJECT)
		compare_members(changes, old, new);
	else if (kind == JSON_ARRAY)
		compare_items(changes, old, new);
	else if (!old || !new || !str_eq(old->json, new->json))
		buf_put(changes, &change, sizeof(change));
}

const struct json_change *json_changes(struct arena *a, const struct json_node *before,
				       const struct json_node *after, int *n)
{
	struct buf changes = BUF(SIZE_MAX / 2);

	compare(&changes, (struct json_change){.before = before, .after = after});
	*n = (int)(changes.n / sizeof(struct json_change));
	return (const void *)arena_take(a, &changes).p;
}

struct str json_readable_change(struct arena *a, const struct json_change *change)
{
	const struct json_node *old = change->before, *new = change->after;

	if (!old)
		return arena_printf(a, "%s added: %.*s", name_of(new), STR_ARG(new->json));
	if (!new)
		return arena_printf(a, "%s removed: %.*s", name_of(old), STR_ARG(old->json));
	return arena_printf(a, "%s: %.*s → %.*s", name_of(new), STR_ARG(old->json),
			    STR_ARG(new->json));
}
