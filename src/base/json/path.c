/*
 * base/json/path.c - reads and writes the paths of base/json/tree.h, and matches them with nodes.
 */
#include "base/json/tree.h"

static bool is_plain_byte(char c)
{
	return (unsigned char)c >= ' ' && !strchr(".[]\"", c);
}

static bool is_plain_key(struct str key)
{
	for (size_t i = 0; i < key.n; i++)
		if (!is_plain_byte(key.p[i]))
			return false;
	return key.n > 0 && str_trim(key).n == key.n;
}

struct str json_path_member(struct arena *a, struct str path, struct str key)
{
	if (!is_plain_key(key))
		return arena_printf(a, "%.*s[%s]", STR_ARG(path), json_quote(a, key).p);
	return path.n ? arena_printf(a, "%.*s.%.*s", STR_ARG(path), STR_ARG(key))
		      : arena_str(a, key);
}

/* Consumes what stands between the brackets of a step, and the closing one. */
static bool read_bracketed(struct arena *a, struct str *rest, struct json_step *step)
{
	size_t n = 0;

	if (str_starts(*rest, "\"")) {
		struct json *key;
		struct err err;

		if (json_read_first(*rest, &key, &n, &err) != JSON_OK)
			return false;
		step->key = arena_str(a, json_str(key));
		json_free(key);
	} else {
		while (n < rest->n && rest->p[n] != ']')
			n++;

		const struct str index = str_sub(*rest, 0, n);

		step->index = JSON_PATH_EACH;
		if (n > 0 && !str_is(index, "*") && !str_to_int(index, 0, INT32_MAX, &step->index))
			return false;
	}
	if (n == rest->n || rest->p[n] != ']')
		return false;
	*rest = str_sub(*rest, n + 1, rest->n);
	return true;
}

static bool read_step(struct arena *a, struct str *rest, bool is_first, struct json_step *step)
{
	const char first = rest->p[0];
	size_t n = 0;

	if (first == '[' || first == '.')
		*rest = str_sub(*rest, 1, rest->n);
	else if (!is_first)
		return false;
	if (first == '[')
		return read_bracketed(a, rest, step);
	while (n < rest->n && is_plain_byte(rest->p[n]))
		n++;
	step->key = arena_str(a, str_sub(*rest, 0, n));
	*rest = str_sub(*rest, n, rest->n);
	return n > 0;
}

bool json_path_read(struct arena *a, struct str text, struct json_path *out)
{
	struct json_step step[JSON_TREE_DEPTH_MAX] = {0};
	int n = 0;

	for (; text.n > 0; n++)
		if (n == JSON_TREE_DEPTH_MAX || !read_step(a, &text, n == 0, &step[n]))
			return false;

	struct json_step *copy = arena_array(a, struct json_step, n);

	for (int i = 0; i < n; i++)
		copy[i] = step[i];
	*out = (struct json_path){copy, n};
	return true;
}

static bool leads_to(struct json_step step, const struct json_node *child)
{
	if (step.key.p)
		return child->key.p && str_eq(step.key, child->key);
	return step.index == JSON_PATH_EACH || (!child->key.p && step.index == child->index);
}

const struct json_node *json_node_step(const struct json_node *node, struct json_step step)
{
	if (!step.key.p && step.index == JSON_PATH_EACH)
		return nullptr;
	JSON_FOR_CHILDREN(child, node)
		if (leads_to(step, child))
			return child;
	return nullptr;
}

bool json_path_selects(struct json_path path, const struct json_node *node)
{
	for (int i = path.n - 1; i >= 0; i--, node = node->parent)
		if (!node->parent || !leads_to(path.step[i], node))
			return false;
	return !node->parent;
}
