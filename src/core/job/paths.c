/*
 * core/job/paths.c - validates and follows the paths with which checks and stakes rules name the
 * values of a typed draft.
 */
#include "core/job/selection.h"

#include "base/text/suggest.h"
#include "core/check/grounding.h"

/* ---- in a schema ---- */

static void offer_members(const struct schema *schema, struct suggest *meant)
{
	for (int i = 0; i < schema->n_member; i++)
		suggest_offer(meant, schema->member[i].name);
	for (int i = 0; i < schema->n_branch; i++)
		if (!schema->branch[i]->n_branch)
			offer_members(schema->branch[i], meant);
}

static bool reject_step(const struct schema *parent, struct json_step step, struct err *err)
{
	struct suggest meant = {.wanted = step.key};

	if (!step.key.p)
		return ERR_SET(err, false, "output_schema has no such item; name a list before []");
	if (parent->types & SCHEMA_ARRAY)
		return ERR_SET(err, false, "a list has no member \"%s\"; write [] after its name",
			       step.key.p);
	offer_members(parent, &meant);
	return ERR_SET(err, false, "output_schema has no member \"%s\" there; %s%s", step.key.p,
		       meant.best.p ? "did you mean " : "name one of its properties",
		       meant.best.p ? meant.best.p : "");
}

bool path_is_in_schema(const struct schema *schema, struct str text, struct err *err)
{
	struct arena *a = arena_new();
	struct json_path path;
	bool is_valid = json_path_read(a, text, &path) ||
			ERR_SET(err, false, "expected a path such as size.width or specs[].name");

	for (int n = 1; is_valid && n <= path.n; n++)
		if (!schema_at(schema, (struct json_path){path.step, n}))
			is_valid =
				reject_step(schema_at(schema, (struct json_path){path.step, n - 1}),
					    path.step[n - 1], err);
	arena_free(a);
	return is_valid;
}

/* Returns the schema of an item's member, or NULL if no branch of the item declares it. */
static const struct schema *member_schema(const struct schema *item, struct str name)
{
	return schema_at(item, (struct json_path){&(struct json_step){.key = name}, 1});
}

static bool has_member(const struct schema *item, struct str name, unsigned types, struct err *err)
{
	const struct schema *member = name.p ? member_schema(item, name) : nullptr;

	if (name.p && !member)
		return reject_step(item, (struct json_step){.key = name}, err);
	return !member || member->types & types ||
	       ERR_SET(err, false, "in output_schema, \"%s\" must be %s", name.p,
		       types == SCHEMA_STRING ? "a string" : "an integer");
}

static bool members_fit_schema(const struct check *check, const struct schema *schema,
			       const char **key, struct err *err)
{
	const struct evidence_members *members = evidence_members_of(check);

	*key = "quote";
	if (!schema)
		return ERR_SET(err, false, "needs a profile with output_schema; remove this key");
	if (check->is_narrow)
		return ERR_SET(err, false, "set this key or narrow, not both");

	const struct schema *item = schema_at(schema, members->items);

	if (!item || !(item->types & SCHEMA_OBJECT))
		return ERR_SET(err, false,
			       "names a member, so `field` must select objects, as in items[]");
	if (!has_member(item, members->quote, SCHEMA_STRING, err))
		return false;
	*key = "page";
	if (!has_member(item, members->page, SCHEMA_INTEGER | SCHEMA_NUMBER, err))
		return false;
	*key = "source";
	return has_member(item, members->source, SCHEMA_STRING, err);
}

static bool allows_null_member(const struct schema *item, struct str name)
{
	const struct schema_member *member = str_row(name, item->member, item->n_member);

	for (int i = 0; i < item->n_branch; i++)
		if (!allows_null_member(item->branch[i], name))
			return false;
	return !member || !member->is_required ||
	       schema_accepts(member->schema, &(struct json_node){.kind = JSON_NULL,
								  .text = STR("null"),
								  .json = STR("null"),
								  .size = 1});
}

bool evidence_page_may_be_null(const struct evidence_members *members, const struct schema *schema)
{
	return !members->page.p ||
	       allows_null_member(schema_at(schema, members->items), members->page);
}

bool check_fits_schema(const struct check *check, const struct schema *schema, const char **key,
		       struct err *err)
{
	const struct texts exempt = grounding_exempt_fields(check);

	*key = "except_fields";
	if (exempt.n > 0 && !schema)
		return ERR_SET(err, false,
			       "needs a profile with output_schema; use `field` instead");
	for (int i = 0; i < exempt.n; i++)
		if (!path_is_in_schema(schema, exempt.text[i], err))
			return false;
	*key = "type";
	if (schema && !check->field.p && strcmp(check->type->name, "json") == 0)
		return ERR_SET(err, false, "a typed output is always JSON; remove this check");
	*key = "field";
	if (schema && check->field.p && !path_is_in_schema(schema, check->field, err))
		return false;
	return !evidence_members_of(check) || members_fit_schema(check, schema, key, err);
}

/* ---- in a draft ---- */

static bool has_each(struct json_path path)
{
	for (int i = 0; i < path.n; i++)
		if (!path.step[i].key.p && path.step[i].index == JSON_PATH_EACH)
			return true;
	return false;
}

static void follow(const struct json_node *node, struct json_path path, struct buf *matches)
{
	const struct json_node *next = path.n > 0 ? json_node_step(node, path.step[0]) : nullptr;

	if (next) {
		follow(next, (struct json_path){path.step + 1, path.n - 1}, matches);
	} else if (!has_each(path)) {
		buf_put(matches, &(struct path_match){node, path}, sizeof(struct path_match));
	} else if (has_each((struct json_path){path.step, 1})) {
		JSON_FOR_CHILDREN(child, node)
			follow(child, (struct json_path){path.step + 1, path.n - 1}, matches);
	}
}

struct path_matches path_matches_of(struct arena *a, const struct json_node *root, struct str text)
{
	struct buf all = BUF(SIZE_MAX / 2);
	struct json_path path = {0};

	if (!text.p || json_path_read(a, text, &path))
		follow(root, path, &all);

	const int n = (int)(all.n / sizeof(struct path_match));

	return (struct path_matches){(const void *)arena_take(a, &all).p, n};
}

const struct json_node *const *path_scalars(struct arena *a, const struct json_node *root,
					    struct str path, int *n)
{
	const struct path_matches all = path_matches_of(a, root, path);
	const struct json_node **scalar = arena_array(a, const struct json_node *, root->size);

	*n = 0;
	for (const struct path_match *m = all.item; m < all.item + all.n; m++) {
		const struct json_node *end = m->node + (m->missing.n ? 0 : m->node->size);
		const int first = *n;

		for (const struct json_node *node = m->node; node < end; node++)
			if (!json_node_is_container(node) && node->kind != JSON_NULL)
				scalar[(*n)++] = node;
		if (*n == first)
			scalar[(*n)++] = nullptr;
	}
	return scalar;
}
