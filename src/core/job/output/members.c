/*
 * core/job/output/members.c - presents the values of a typed draft to templates as variables.
 */
#include "members.h"

const struct members *members_of(struct arena *a, const struct profile *profile,
				 const struct answer *draft)
{
	if (!profile->schema)
		return nullptr;
	struct members *members = arena_alloc(a, sizeof(*members));

	members->a = a;
	members->profile = profile;
	members->root = draft ? fields_root(draft->field, draft->n_field) : nullptr;
	if (members->root)
		members->described = schema_describe(a, profile->schema, members->root);
	return members;
}

/* Follows a placeholder's path through @item of its list. If that is -1, it ends at the list. */
static const struct json_node *follow(const struct members *members, struct str name, int item)
{
	const struct json_node *node = members->root;
	struct json_path path;

	if (!node || !json_path_read(members->a, str_sub(name, 1, name.n), &path))
		return nullptr;
	for (const struct json_step *step = path.step; node && step < path.step + path.n; step++) {
		if (step->key.p || step->index != JSON_PATH_EACH) {
			node = json_node_step(node, *step);
			continue;
		}
		if (item < 0)
			return node;
		if (item >= node->n_child)
			return nullptr;
		for (node++; node->index < item;)
			node += node->size;
	}
	return node;
}

int members_last_item(const struct members *members, struct str name)
{
	const struct json_node *list = follow(members, name, -1);

	return list ? list->n_child - 1 : -1;
}

/* Only a string keeps its Markdown, so a quotation is printed like a name. */
static enum variable_type type_of(const struct members *members, const struct json_node *node)
{
	const struct value_schema *value = &members->described[node - members->root];
	const struct str format = value->fitting ? value->fitting->format : str_c(nullptr);
	const bool is_literal = members->profile->format == OUTPUT_MARKDOWN &&
				profile_is_quotation(members->profile, node->path);

	if (value->role == VALUE_PROSE && !is_literal)
		return VARIABLE_STRING;
	if (str_is(format, "email"))
		return VARIABLE_EMAIL;
	return str_is(format, "uri") ? VARIABLE_URL : VARIABLE_NAME;
}

const struct job_variable *members_find(const struct members *members, const struct job *job,
					struct str name, int item)
{
	static const struct job_variable any = {.typed = {.value = STR(ANY_DRAFT)}, .item = -1};

	if (!is_member(members, name))
		return variables_find(job, name, item);
	if (!members->root)
		return &any;
	const struct json_node *node = follow(members, name, item);

	if (!node || node->kind == JSON_NULL || json_node_is_container(node))
		return nullptr;
	struct job_variable *found = arena_alloc(members->a, sizeof(*found));

	found->typed.name = name;
	found->typed.value = node->text;
	found->typed.type = type_of(members, node);
	found->item = item;
	return found;
}
