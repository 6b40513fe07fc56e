/*
 * base/json/tree.h - a JSON value as an array of nodes, each with a path and a span in a flat text.
 *
 * The nodes are in document order, so a container comes right before its descendants. The flat text
 * has one part for each node, with a blank line between parts:
 *
 *	{"title":"A \"B\"","tags":["x",""],"price":1.50}
 *
 *	path   (empty)   title   tags   tags[0]   tags[1]   price
 *	part   {}        A "B"   []     x         ""        1.50
 *
 * No part is empty, so a span can address any value. Spans in the flat text are stored, so its form
 * must never change. It does not identify the value: only the JSON does.
 *
 * Paths are written as in jq, without the first dot. A key that is not a plain word is quoted, as
 * in size["a.b"]. In a path that selects nodes, [] or [*] stands for each item or member.
 */
#ifndef BASE_JSON_TREE_H
#define BASE_JSON_TREE_H

#include "base/json/json.h"

enum { JSON_TREE_DEPTH_MAX = 32, JSON_TREE_KEY_BYTES_MAX = 500 };

struct json_node {
	struct str path;
	enum json_kind kind;
	struct str key;	 /* absent unless the parent is an object */
	struct str text; /* a decoded string, or else the JSON of a scalar; empty for a container */
	struct str json; /* without white space; not NUL-terminated, except for the root */
	struct span span; /* its part of the flat text */
	const struct json_node *parent;
	int index, n_child;
	int size; /* this node and its descendants */
};

struct json_tree {
	const struct json_node *root; /* the first of root->size nodes */
	struct str text;
};

/* Copies @value into @a. Numbers keep their digits. Returns false if it exceeds a limit above. */
[[nodiscard]] bool json_tree_of(struct arena *a, const struct json *value, struct json_tree *out,
				struct err *err);
/* The same for untrusted text, which is read with json_read_exact(). */
[[nodiscard]] bool json_tree_read(struct arena *a, struct str json, struct json_tree *out,
				  struct err *err);
/* The same with another limit, for a schema, which is deeper than its values. */
[[nodiscard]] bool json_tree_read_deep(struct arena *a, struct str json, int depth_max,
				       struct json_tree *out, struct err *err);

static inline bool json_node_is_container(const struct json_node *node)
{
	return node->kind == JSON_ARRAY || node->kind == JSON_OBJECT;
}

#define JSON_FOR_CHILDREN(child, node)                                                             \
	for (const struct json_node *child = (node) + 1; child < (node) + (node)->size;            \
	     child += child->size)

/* Returns NULL if @object is no object, or has no such member. */
const struct json_node *json_node_get(const struct json_node *object, struct str key);

/* Returns the last node whose part begins at or before byte @at of the flat text. */
const struct json_node *json_node_at(const struct json_node *root, int64_t at);

/* The parts of a node and of all its descendants. */
static inline struct span json_node_extent(const struct json_node *node)
{
	return span_between(node->span.at, span_end(node[node->size - 1].span));
}

/* A container's part stands for all of it. The last byte alone stands for what it lacks. */
static inline struct span json_node_end(const struct json_node *container)
{
	return (struct span){span_end(container->span) - 1, 1};
}

/* What becomes of a node. An absent member changes nothing. */
struct json_edit {
	struct str key;
	struct str json;  /* its replacement; empty to remove it */
	struct str added; /* the JSON of new items or members, without brackets */
};

/* Returns the JSON of @root in @a, with @edit[i] applied to its i-th node. */
struct str json_tree_edit(struct arena *a, const struct json_node *root,
			  const struct json_edit *edit);

/* ---- paths ---- */

enum { JSON_PATH_EACH = -1 };

struct json_step {
	struct str key; /* absent if the step is an index */
	int64_t index;	/* or JSON_PATH_EACH */
};

struct json_path {
	const struct json_step *step;
	int n;
};

/* Parses a path into @a. The empty path is the root. Returns false if @text is no path. */
[[nodiscard]] bool json_path_read(struct arena *a, struct str text, struct json_path *out);

/* Returns the path of the member @key of the object at @path, in @a. */
struct str json_path_member(struct arena *a, struct str path, struct str key);

/* Returns the child that @step leads to, or NULL. It is NULL for JSON_PATH_EACH. */
const struct json_node *json_node_step(const struct json_node *, struct json_step step);

/* Whether @path selects this node. */
bool json_path_selects(struct json_path, const struct json_node *);

#endif
