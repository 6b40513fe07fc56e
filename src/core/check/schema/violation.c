/*
 * core/check/schema/violation.c - turns the rules that a value breaks into messages, and is the
 * built-in `schema` check.
 */
#include "validate.h"

#include "core/check/types.h"

enum { ALTERNATIVES_MAX = 100, ALTERNATIVES_BYTES_MAX = 10000 };
/* The distance of the part of a value that a walk has not reached. */
enum { UNFINISHED = 1000000000 };

/* What a schema allows. An item's kind is `choice` with its JSON, or the name of a type. */
struct alternatives {
	struct texts list;
	struct str text[ALTERNATIVES_MAX + 1];
	const char *kind[ALTERNATIVES_MAX + 1];
	size_t n_bytes;
	bool has_type, is_cut;
};

static void add_alternative(struct alternatives *all, const char *kind, struct str text)
{
	const int n = all->list.n;

	if (all->is_cut || str_row(text, all->text, n))
		return;
	all->n_bytes += text.n;
	all->is_cut = n == ALTERNATIVES_MAX || all->n_bytes > ALTERNATIVES_BYTES_MAX;
	all->text[n] = all->is_cut ? STR_OF("...") : text;
	all->kind[n] = all->is_cut ? "choice" : kind;
	all->list = (struct texts){all->text, n + 1};
}

static void list_alternatives(const struct schema *s, struct alternatives *all)
{
	for (int i = 0; i < s->n_branch; i++)
		list_alternatives(s->branch[i], all);
	for (int i = 0; i < s->n_choice; i++)
		add_alternative(all, "choice", s->choice[i]->json);
	if (s->n_branch || s->n_choice)
		return;
	for (int i = SCHEMA_N_TYPES - 1; i >= 0; i--) {
		if (!(s->types & 1U << i))
			continue;
		add_alternative(all, schema_type_names[i], str_c(schema_type_names[i]));
		all->has_type = true;
	}
}

/* The entries for prompts use only @public, because no fence surrounds them. */
static struct check_message message_of(struct arena *a, const struct breach *b, struct str path,
				       struct str public)
{
	const struct string_format *format = string_format_named(b->schema->format);
	const struct json_node *container = b->id == MSG_surplus_value ? b->node->parent : b->node;
	struct alternatives expected = {0};

	if (b->id == MSG_wrong_value || b->id == MSG_missing_member)
		list_alternatives(b->schema, &expected);
	return CHECK_MESSAGE(
		a, b->id, {"path", .text = path.n ? path : str_c(nullptr)},
		{"public", .text = public.n ? public : str_c(nullptr)},
		{"is_key", .number = b->is_key},
		{"is_object", .number = container->kind == JSON_OBJECT}, {"n", .number = b->n},
		{"limit", .number = b->limit},
		{"change", .number = b->limit > b->n ? b->limit - b->n : b->n - b->limit},
		{"target", .number = b->limit - b->limit / 10},
		{"keyword", .text = str_c(b->keyword)}, {"bound", .text = b->text},
		{"pattern", .text = b->schema->pattern_text}, {"format", .text = b->schema->format},
		{"example", .text = str_c(format ? format->example : nullptr)},
		{"expected", .list = &expected.list, .kinds = expected.kind},
		{"is_menu", .number = expected.list.n > 1 && !expected.has_type});
}

static struct schema_violation violation_of(struct arena *a, const struct value_schema *described,
					    const struct breach *b)
{
	const bool is_lack = b->id == MSG_missing_member || b->id == MSG_too_few_values;
	struct str path = b->node->path, public = schema_public_path(a, described, b->node);

	if (b->id == MSG_missing_member) {
		path = json_path_member(a, path, b->text);
		public = json_path_member(a, public, b->text);
	}
	return (struct schema_violation){.node = b->node,
					 .path = path,
					 .span = is_lack ? json_node_end(b->node) : b->node->span,
					 .message = message_of(a, b, path, public),
					 .public_message = message_of(a, b, public, public)};
}

struct schema_violations schema_violations_of(struct arena *a, const struct schema *schema,
					      const struct json_node *root)
{
	if (schema_accepts(schema, root))
		return (struct schema_violations){0};

	struct work left = schema_work_for(root);
	struct validation v = {&left,
			       .breach = arena_array(a, struct breach, SCHEMA_VIOLATIONS_MAX)};

	schema_validate(&v, schema, root);
	if (left.steps < 0 || v.distance == 0)
		v.distance += UNFINISHED;

	const struct value_schema *described =
		v.n_breach ? schema_describe(a, schema, root) : nullptr;

	if (v.n_breach == 0) /* the steps ran out, or the first walk could not decide a pattern */
		v.breach[v.n_breach++] = (struct breach){.id = MSG_costly_value, root, schema};

	struct schema_violation *all = arena_array(a, struct schema_violation, v.n_breach);

	for (int i = 0; i < v.n_breach; i++)
		all[i] = violation_of(a, described, &v.breach[i]);
	return (struct schema_violations){all, v.n_breach, v.distance};
}

static void run_schema(struct arena *a, const void *args, const struct job_spec *spec,
		       struct checked *checked, struct check_result *out)
{
	const struct schema_violations all =
		schema_violations_of(a, checked->schema, checked->root);

	for (int i = 0; i < all.n; i++)
		result_fail_at(a, out, all.violation[i].span, all.violation[i].message);
	out->distance = all.distance;
}

const struct check schema_check = {
	.name = STR("schema"),
	.type = &(const struct check_type){.name = "schema", .run = run_schema, .needs_data = true},
	.severity = 5,
	.hard = true,
};
