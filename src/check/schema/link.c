/*
 * check/schema/link.c - resolves the $ref keywords of a compiled schema, and refuses a schema whose
 * check would never end.
 */
#include "tree.h"

#include <stdlib.h>

/* The longest chain of schemas that may apply to one value. A circle counts as too long. */
enum { HEIGHT_MAX = 32, TOO_HIGH };

/* ---- where a $ref points ---- */

/* All nodes, sorted by the address of their JSON. */
struct nodes {
	struct schema_node *node;
	size_t n;
};

static int by_json(const void *a, const void *b)
{
	const struct schema_node *x = a, *y = b;

	return (x->json > y->json) - (x->json < y->json);
}

static struct nodes sorted(struct arena *a, const struct schema_node *first)
{
	struct nodes out = {NULL, 0};

	for (const struct schema_node *n = first; n; n = n->next)
		out.n++;
	out.node = arena_array(a, struct schema_node, out.n);
	for (size_t i = 0; i < out.n; i++, first = first->next)
		out.node[i] = *first;
	qsort(out.node, out.n, sizeof(*out.node), by_json);
	return out;
}

/* Undoes the escapes in one step of a pointer: first %XX, then ~0 and ~1. A malformed escape gives
 * the absent string. */
static struct str unescape(struct arena *a, struct str step)
{
	static const struct str none = {NULL, 0};
	char *p = arena_alloc(a, step.n + 1), *end = p;
	bool tilde = false;

	for (size_t i = 0; i < step.n; i++) {
		uint8_t byte = (uint8_t)step.p[i];
		if (byte == '%') {
			if (!hex_read(str_sub(step, i + 1, 2), &byte, 1) || byte == 0)
				return none;
			i += 2;
		}
		if (tilde && byte != '0' && byte != '1')
			return none;
		if (tilde)
			*end++ = byte == '0' ? '~' : '/';
		else if (byte != '~')
			*end++ = (char)byte;
		tilde = !tilde && byte == '~';
	}
	return tilde ? none : (struct str){p, (size_t)(end - p)};
}

static const struct json *step_into(struct arena *a, const struct json *json, struct str step)
{
	struct str name = unescape(a, step);
	int64_t i;

	if (!name.p)
		return NULL;
	if (json_kind(json) == JSON_OBJECT)
		return json_get(json, name.p);
	if (json_kind(json) == JSON_ARRAY && str_to_int(name, 0, (int64_t)json_size(json) - 1, &i))
		return json_item(json, (size_t)i);
	return NULL;
}

/* Follows a pointer such as "#" or "#/a/b". Returns NULL if it leads nowhere. */
static const struct json *find(struct arena *a, const struct json *doc, struct str target)
{
	const struct json *json = doc;
	struct str step;

	(void)str_part(&target, "/", &step);
	if (!str_is(step, "#"))
		return NULL;
	while (json && str_part(&target, "/", &step))
		json = step_into(a, json, step);
	return json;
}

static bool link_ref(struct arena *a, const struct json *doc, const struct nodes *nodes,
		     const struct schema_ref *ref)
{
	const struct schema_node key = {.json = find(a, doc, ref->target)};
	const struct schema_node *found =
		bsearch(&key, nodes->node, nodes->n, sizeof(key), by_json);

	if (found)
		*ref->to = found->schema;
	return found;
}

/* ---- circles ---- */

static int height_of(struct schema *);

static int highest(const struct parts *inner)
{
	int most = 0;

	for (size_t i = 0; i < inner->n; i++) {
		int height = inner->part[i].schema ? height_of(inner->part[i].schema) : 0;
		most = height > most ? height : most;
	}
	return most;
}

/* Returns the length of the longest chain from @s, or TOO_HIGH. Keywords such as `items` do not
 * count: they go into the value, which is finite. */
static int height_of(struct schema *s)
{
	struct part alone[] = {{.schema = s->ref},
			       {.schema = s->negated},
			       {.schema = s->condition},
			       {.schema = s->consequence},
			       {.schema = s->alternative}};
	const struct parts inner[] = {{alone, sizeof(alone) / sizeof(alone[0])},
				      s->all_of,
				      s->any_of,
				      s->one_of,
				      s->dependent_schemas};

	if (s->height == 0) {
		s->height = TOO_HIGH; /* a circle comes back here and sees this */
		int most = 0;
		for (size_t i = 0; i < sizeof(inner) / sizeof(inner[0]); i++) {
			int height = highest(&inner[i]);
			most = height > most ? height : most;
		}
		s->height = most < TOO_HIGH ? most + 1 : TOO_HIGH;
	}
	return s->height;
}

enum status schema_link(struct arena *a, const struct json *doc, const struct schema_node *node,
			const struct schema_ref *ref, struct err *err)
{
	struct nodes nodes = sorted(a, node);
	bool fine = true;

	for (; ref; ref = ref->next) {
		if (!link_ref(a, doc, &nodes, ref))
			return err_set(err, ST_INVALID,
				       "%.*smust lead to a schema of this one, as \"#/$defs/NAME\"",
				       STR_ARG(ref->place));
	}
	for (size_t i = 0; i < nodes.n && fine; i++)
		fine = height_of(nodes.node[i].schema) < TOO_HIGH;
	return fine ? ST_OK
		    : err_set(err, ST_INVALID,
			      "#: must be free of a $ref that leads back to itself, "
			      "and of more than "
			      "%d schemas of one value in one another",
			      HEIGHT_MAX);
}
