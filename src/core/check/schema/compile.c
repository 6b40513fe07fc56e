/*
 * core/check/schema/compile.c - merges the layers of each value (keywords.h) into a struct schema.
 *
 * References are expanded, and the keywords beside a union go into each of its branches. So a
 * schema is either a union or a set of constraints, and its size bounds the time of any walk.
 */
#include "keywords.h"

#include <sys/param.h>

/* The layers of one value. */
struct place {
	struct layers layers;
	int first_own;	 /* earlier layers have given their annotations to a union */
	int first_union; /* and the unions of earlier ones are being compiled */
	int depth;	 /* of the value */
	struct str tag;	 /* the declared discriminator of a union around it */
};

#define FOR_LAYERS(l, place)                                                                       \
	for (const struct layer *const *l = (place)->layers.layer;                                 \
	     l < (place)->layers.layer + (place)->layers.n; l++)

static struct schema *compile(struct compiler *, const struct place *);

/* ---- numbers and strings ---- */

/* Keeps the greater limit if @side is 1, and the lesser if it is -1. */
static void merge_bound(struct str *bound, const struct json_node *value, int side)
{
	if (value && (!bound->p || side * value_compare_numbers(value->text, *bound) > 0))
		*bound = value->text;
}

static void merge_count(int64_t *bound, const struct json_node *value, int side)
{
	struct decimal d;
	int64_t n;

	if (!value)
		return;
	if (!decimal_read(value->text, &d) || !decimal_to_scaled(&d, 1, &n))
		n = INT64_MAX;
	*bound = side > 0 ? MAX(*bound, n) : MIN(*bound, n);
}

static void merge_text(struct compiler *c, struct str *text, const struct json_node *value)
{
	if (value && text->p && !str_eq(*text, value->text))
		compiler_refuse(c, value, "cannot be combined with another %s", value->key.p);
	if (value)
		*text = value->text;
}

static const struct regex *compile_pattern(struct compiler *c, const struct json_node *place,
					   struct str pattern)
{
	struct regex *regex = arena_array(c->a, struct regex, 1);
	struct err err;

	if (regex_compile_ecma(c->a, pattern, regex, &err) != ST_OK)
		compiler_refuse(c, place, "invalid pattern: %s", err.text);
	return regex;
}

static bool has_backreference(struct str pattern)
{
	for (size_t i = 0; i + 1 < pattern.n; i++)
		if (pattern.p[i] == '\\' && strchr("123456789", pattern.p[++i]))
			return true;
	return false;
}

/* Several patterns become one, in which each is a lookahead. */
static void merge_pattern(struct compiler *c, struct schema *s, const struct json_node *place,
			  struct str pattern)
{
	if (s->pattern && str_eq(s->pattern_text, pattern))
		return;
	if (s->pattern && has_backreference(pattern))
		compiler_refuse(c, place,
				"a backreference cannot be combined with another pattern");

	const struct regex *own = compile_pattern(c, place, pattern);

	s->pattern_text = !s->pattern
				  ? pattern
				  : arena_printf(c->a, "^(?=[\\s\\S]*?(?:%s))(?=[\\s\\S]*?(?:%s))",
						 s->pattern_text.p, pattern.p);
	s->pattern = !s->pattern ? own : compile_pattern(c, place, s->pattern_text);
}

static void compile_format(struct compiler *c, struct schema *s, const struct json_node *value)
{
	const struct string_format *format = string_format_named(value->text);

	if (!format && s->pattern && string_format_names_pattern(value->text))
		return;
	if (format && format->least) {
		merge_bound(&s->minimum, &(struct json_node){.text = str_c(format->least)}, 1);
		merge_bound(&s->maximum, &(struct json_node){.text = str_c(format->most)}, -1);
		return;
	}
	merge_text(c, &s->format, value);
	if (!format)
		compiler_refuse(c, value, "the format %s is not supported; use a pattern instead",
				json_quote(c->a, value->text).p);
	else if (format->pattern)
		s->format_pattern = compile_pattern(
			c, value, arena_printf(c->scratch, "^(?n)(%s)$", format->pattern));
}

static void merge_limits(struct compiler *c, struct schema *s, const struct layer *layer)
{
	const struct json_node *const *keyword = layer->keyword;

	merge_bound(&s->minimum, keyword[KEY_minimum], 1);
	merge_bound(&s->maximum, keyword[KEY_maximum], -1);
	merge_bound(&s->exclusive_minimum, keyword[KEY_exclusiveMinimum], 1);
	merge_bound(&s->exclusive_maximum, keyword[KEY_exclusiveMaximum], -1);
	merge_text(c, &s->multiple_of, keyword[KEY_multipleOf]);
	merge_bound(&s->minimum, keyword[KEY_ge], 1);
	merge_bound(&s->maximum, keyword[KEY_le], -1);
	merge_bound(&s->exclusive_minimum, keyword[KEY_gt], 1);
	merge_bound(&s->exclusive_maximum, keyword[KEY_lt], -1);
	merge_text(c, &s->multiple_of, keyword[KEY_multiple_of]);
	merge_count(&s->min_length, keyword[KEY_minLength], 1);
	merge_count(&s->max_length, keyword[KEY_maxLength], -1);
	merge_count(&s->min_items, keyword[KEY_minItems], 1);
	merge_count(&s->max_items, keyword[KEY_maxItems], -1);
	merge_count(&s->min_members, keyword[KEY_minProperties], 1);
	merge_count(&s->max_members, keyword[KEY_maxProperties], -1);
	if (keyword[KEY_uniqueItems])
		s->unique_items |= str_is(keyword[KEY_uniqueItems]->text, "true");
	if (keyword[KEY_pattern])
		merge_pattern(c, s, keyword[KEY_pattern], keyword[KEY_pattern]->text);
}

/* ---- containers ---- */

/* Draft 7 has a tuple's items in `items`. Returns NULL if the layer is no tuple. */
static const struct json_node *tuple_of(const struct layer *layer)
{
	const struct json_node *items = layer->keyword[KEY_items];

	if (layer->keyword[KEY_prefixItems])
		return layer->keyword[KEY_prefixItems];
	return items && items->kind == JSON_ARRAY ? items : nullptr;
}

static bool has_old_tuple(const struct layer *layer)
{
	return tuple_of(layer) && tuple_of(layer) == layer->keyword[KEY_items];
}

/* Returns the layer's schema for a child, or NULL. @step is JSON_PATH_EACH for any other child. */
static const struct json_node *child_of(const struct layer *layer, bool is_item,
					struct json_step step)
{
	const struct json_node *listed = is_item ? tuple_of(layer) : layer->keyword[KEY_properties];
	const struct json_node *own = listed ? json_node_step(listed, step) : nullptr;
	const struct json_node *by_pattern = layer->keyword[KEY_patternProperties];

	if (own)
		return own;
	if (is_item)
		return layer->keyword[has_old_tuple(layer) ? KEY_additionalItems : KEY_items];
	return by_pattern && by_pattern->n_child ? by_pattern + 1
						 : layer->keyword[KEY_additionalProperties];
}

/* Returns NULL if no layer has a schema for the child. */
static const struct schema *compile_child(struct compiler *c, const struct place *parent,
					  bool is_item, struct json_step step)
{
	struct place place = {.depth = parent->depth + 1};

	FOR_LAYERS(l, parent)
		layers_add(c, &place.layers, *l, child_of(*l, is_item, step));
	return place.layers.n ? compile(c, &place) : nullptr;
}

static void compile_items(struct compiler *c, const struct place *place, struct schema *s)
{
	FOR_LAYERS(l, place) {
		if (tuple_of(*l))
			s->n_prefix_item = MAX(s->n_prefix_item, tuple_of(*l)->n_child);
		if ((*l)->keyword[KEY_additionalItems] && !has_old_tuple(*l))
			compiler_refuse(c, (*l)->keyword[KEY_additionalItems],
					"this keyword needs a list in items");
	}

	const struct schema **prefix = arena_array(c->a, const struct schema *, s->n_prefix_item);

	for (int i = 0; i < s->n_prefix_item; i++)
		prefix[i] = compile_child(c, place, true, (struct json_step){.index = i});
	s->prefix_item = prefix;
	s->item = compile_child(c, place, true, (struct json_step){.index = JSON_PATH_EACH});
	if (s->item && !s->item->types)
		s->max_items = MIN(s->max_items, s->n_prefix_item);
}

/* Pydantic exports a map whose keys have a pattern as `patternProperties`. */
static void compile_key(struct compiler *c, const struct place *place, struct schema *s)
{
	struct place names = {.depth = place->depth};

	FOR_LAYERS(l, place)
		layers_add(c, &names.layers, *l, (*l)->keyword[KEY_propertyNames]);

	struct schema *key = names.layers.n ? compile(c, &names) : nullptr;

	FOR_LAYERS(l, place) {
		const struct json_node *map = (*l)->keyword[KEY_patternProperties];
		const struct json_node *other = (*l)->keyword[KEY_additionalProperties];

		if (!map)
			continue;
		key = key ? key : compile(c, &names);
		if (map->n_child != 1 || (*l)->keyword[KEY_properties] || key->n_branch ||
		    (other && !str_is(other->json, "false")))
			compiler_refuse(c, map,
					"this keyword is supported only for a map whose keys all "
					"match one pattern");
		else
			merge_pattern(c, key, map + 1, map[1].key);
	}
	if (key && (key->types & SCHEMA_STRING))
		key->types = SCHEMA_STRING;
	s->key = key;
}

/* @list is `properties` or `required`. Returns the number of members. */
static int add_members(struct compiler *c, const struct place *place, const struct schema *s,
		       const struct json_node *list, struct schema_member *member)
{
	int n = s->n_member;

	if (!list)
		return n;
	JSON_FOR_CHILDREN(entry, list) {
		const struct str name = entry->key.p ? entry->key : entry->text;
		struct schema_member *m = str_row(name, member, n);

		if (c->refused)
			break;
		if (!m) {
			const struct schema *own =
				compile_child(c, place, false, (struct json_step){.key = name});

			if (!entry->key.p && !s->other_member)
				compiler_refuse(c, entry, "%s is not among the properties", name.p);
			m = &member[n++];
			*m = (struct schema_member){name, .schema = own ? own : &schema_anything};
			c->n_schema += !own;
		}
		m->is_required |= !entry->key.p || (place->tag.p && str_eq(name, place->tag));
	}
	return n;
}

static void compile_members(struct compiler *c, const struct place *place, struct schema *s)
{
	bool is_closed = false;
	int room = 0;

	FOR_LAYERS(l, place) {
		const struct json_node *declared = (*l)->keyword[KEY_properties];
		const struct json_node *required = (*l)->keyword[KEY_required];

		is_closed |= declared != nullptr;
		room += (declared ? declared->n_child : 0) + (required ? required->n_child : 0);
	}

	struct schema_member *member = arena_array(c->a, struct schema_member, room);

	compile_key(c, place, s);
	s->other_member =
		compile_child(c, place, false, (struct json_step){.index = JSON_PATH_EACH});
	if (!s->other_member && !is_closed)
		s->other_member = &schema_anything;
	if (s->other_member && !s->other_member->types)
		s->other_member = nullptr;
	s->member = member;
	FOR_LAYERS(l, place)
		s->n_member = add_members(c, place, s, (*l)->keyword[KEY_properties], member);
	FOR_LAYERS(l, place)
		s->n_member = add_members(c, place, s, (*l)->keyword[KEY_required], member);
}

/* ---- choices ---- */

/* Returns the mask that allows the value and little else. */
static unsigned type_of_choice(const struct json_node *value)
{
	return value_types(value) & SCHEMA_INTEGER ? SCHEMA_INTEGER : value_types(value);
}

/* Keeps those of the values from @first to @end that the schema accepts so far. */
static void merge_choices(struct compiler *c, struct schema *s, const struct layer *layer,
			  const struct json_node *first, const struct json_node *end)
{
	const struct json_node **kept = arena_array(c->a, const struct json_node *, end - first);
	unsigned types = 0;
	int n = 0;

	for (const struct json_node *value = first; value < end && !c->refused;
	     value += value->size) {
		if (value->kind != JSON_NULL && layer->types &&
		    !(layer->types & type_of_choice(value)))
			compiler_refuse(c, value, "does not have the type that the schema gives%s",
					layer->types & SCHEMA_STRING ? "; put it in quotes" : "");
		if (schema_accepts(s, value)) {
			kept[n++] = value;
			c->bytes += value->json.n;
			types |= type_of_choice(value);
		}
	}
	s->choice = n ? kept : nullptr;
	s->n_choice = n;
	s->types = types;
	choices_index(c->a, s);
}

static void compile_constraints(struct compiler *c, const struct place *place, struct schema *s)
{
	FOR_LAYERS(l, place) {
		s->types &= (*l)->types;
		merge_limits(c, s, *l);
	}
	if (s->types != SCHEMA_ANY && (s->types & SCHEMA_NUMBER))
		s->types &= ~(unsigned)SCHEMA_INTEGER;
	FOR_LAYERS(l, place)
		if ((*l)->keyword[KEY_format])
			compile_format(c, s, (*l)->keyword[KEY_format]);
	compile_items(c, place, s);
	compile_members(c, place, s);
	FOR_LAYERS(l, place) {
		const struct json_node *list = (*l)->keyword[KEY_enum];
		const struct json_node *one = (*l)->keyword[KEY_const];

		if (list)
			merge_choices(c, s, *l, list + 1, list + list->size);
		if (one)
			merge_choices(c, s, *l, one, one + one->size);
	}
	if (!(s->types & SCHEMA_OBJECT))
		s->other_member = nullptr;
}

/* ---- unions ---- */

/* Appends the schema of the member @name of each object among the branches. Returns false unless
 * it always has choices. */
static bool list_tags(const struct schema *s, struct str name, struct buf *tags)
{
	const struct schema_member *member = str_row(name, s->member, s->n_member);

	for (int i = 0; i < s->n_branch; i++)
		if (!list_tags(s->branch[i], name, tags))
			return false;
	if (s->n_branch || !(s->types & SCHEMA_OBJECT))
		return true;
	if (member)
		buf_put(tags, &member->schema, sizeof(const struct schema *));
	return member && member->schema->n_choice > 0;
}

static bool are_disjoint(const struct schema *const *tag, int n)
{
	for (int i = 0; i < n; i++)
		for (int j = 0; j < i; j++)
			if (choices_find(tag[j], tag[i]->choice[0]) ||
			    choices_find(tag[i], tag[j]->choice[0]))
				return false;
	return true;
}

static void try_discriminator(struct compiler *c, struct schema *s, struct str name,
			      bool is_declared)
{
	struct buf found = BUF(SIZE_MAX / 2);
	const bool has_tags = list_tags(s, name, &found);
	const int n = (int)(found.n / sizeof(const struct schema *));
	const struct schema *const *tag = (const void *)arena_take(c->a, &found).p;

	if (!has_tags || n < 2 || !(is_declared || are_disjoint(tag, n)))
		return;

	struct schema *tags = arena_array(c->a, struct schema, 1);

	*tags = schema_anything;
	tags->types = 0;
	for (int i = 0; i < n; i++)
		tags->types |= tag[i]->types;
	tags->branch = tag;
	tags->n_branch = n;
	s->tags = tags;
	s->discriminator = name;
}

static void compile_union(struct compiler *c, const struct place *place, struct schema *s)
{
	const struct layer *layer = place->layers.layer[place->first_union];
	const struct json_node *one_of = layer->keyword[KEY_oneOf];
	const struct json_node *list = one_of ? one_of : layer->keyword[KEY_anyOf];
	const struct json_node *tag = layer->keyword[KEY_discriminator];
	const struct schema **branch = arena_array(c->a, const struct schema *, list->n_child);

	if (tag && tag->kind == JSON_OBJECT)
		tag = json_node_get(tag, STR_OF("propertyName"));
	s->types = 0;
	JSON_FOR_CHILDREN(node, list) {
		struct place own = {place->layers, place->layers.n, place->first_union + 1,
				    place->depth, tag ? tag->text : place->tag};

		layers_add(c, &own.layers, layer, node);
		branch[s->n_branch] = compile(c, &own);
		s->types |= branch[s->n_branch]->types;
		s->n_branch += branch[s->n_branch]->types != 0;
	}
	s->branch = branch;
	s->is_one_of = one_of != nullptr;
	if (tag && !c->refused)
		try_discriminator(c, s, tag->text, true);
	/* Zod does not say which member it is. */
	for (int i = 0; i < s->n_branch && !c->refused; i++) {
		for (int j = 0; j < branch[i]->n_member && !s->tags; j++)
			try_discriminator(c, s, branch[i]->member[j].name, false);
		if (branch[i]->n_member)
			break;
	}
	choices_index(c->a, s);
}

/* ---- any value ---- */

static void read_annotations(const struct layer *layer, struct schema *s)
{
	if (layer->keyword[KEY_title])
		s->title = layer->keyword[KEY_title]->text;
	if (layer->keyword[KEY_description])
		s->description = layer->keyword[KEY_description]->text;
	if (layer->keyword[KEY_default])
		s->default_value = layer->keyword[KEY_default];
}

/* Whether the schema allows more values of this @type than a list of choices. */
static bool is_open_to(const struct schema *s, enum schema_type type)
{
	for (int i = 0; i < s->n_branch; i++)
		if (is_open_to(s->branch[i], type))
			return true;
	return !s->n_branch && !s->n_choice && s->types & type;
}

static bool is_decimal(const struct schema *s)
{
	return !(s->types & (SCHEMA_BOOLEAN | SCHEMA_ARRAY | SCHEMA_OBJECT)) &&
	       is_open_to(s, SCHEMA_NUMBER) && is_open_to(s, SCHEMA_STRING);
}

static struct schema *compile(struct compiler *c, const struct place *place)
{
	struct schema *s = arena_array(c->a, struct schema, 1);
	struct place rest = *place;
	const struct layer *const *layer = place->layers.layer;

	*s = schema_anything;
	if (place->depth > JSON_TREE_DEPTH_MAX)
		compiler_refuse(c, layer[0]->node, "values may be nested at most %d levels deep",
				JSON_TREE_DEPTH_MAX);
	if (c->refused)
		return s;
	for (int i = place->layers.n - 1; i >= place->first_own; i--)
		read_annotations(layer[i], s);
	while (rest.first_union < rest.layers.n && !layer[rest.first_union]->keyword[KEY_anyOf] &&
	       !layer[rest.first_union]->keyword[KEY_oneOf])
		rest.first_union++;
	if (rest.first_union < rest.layers.n)
		compile_union(c, &rest, s);
	else
		compile_constraints(c, place, s);
	s->is_decimal = is_decimal(s);
	return s;
}

const struct schema *schema_compile(struct arena *a, struct str json, struct str *place,
				    struct err *err)
{
	struct json_tree tree;
	struct place top = {0};

	*place = STR_OF("");
	if (json.n > SCHEMA_BYTES_MAX)
		return ERR_SET(err, nullptr, "the schema has more than %d bytes", SCHEMA_BYTES_MAX);
	if (!json_tree_read_deep(a, json, SCHEMA_NESTING_MAX, &tree, err))
		return nullptr;

	struct compiler c = {a, arena_new(), tree.root, .err = err};

	layers_add(&c, &top.layers, nullptr, tree.root);

	struct schema *s = compile(&c, &top);

	arena_free(c.scratch);
	s->json = tree.root->json;
	if (!s->types)
		compiler_refuse(&c, tree.root, "no value can satisfy the schema");
	if (c.refused)
		*place = c.refused->path;
	return c.refused ? nullptr : s;
}
