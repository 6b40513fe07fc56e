/*
 * core/check/schema/validate.c - compares a value with a schema.
 *
 * One walk serves every purpose. It can stop at the first breach, add up a distance, or list the
 * breaches. A union that no branch satisfies has the breaches of the branch that fits best.
 *
 * Unions can make a walk compare each value with each part of the schema, so it counts its steps
 * and gives up when they run out. A choice or a discriminator leads straight to its branch.
 */
#include "validate.h"

#include "base/core/array.h"
#include "base/text/text.h"

#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

const struct schema schema_anything = {.types = SCHEMA_ANY,
				       .max_length = INT64_MAX,
				       .max_items = INT64_MAX,
				       .max_members = INT64_MAX};

/* Distances. A value that is missing or of the wrong kind outweighs the flaws of its successor. */
enum { FLAWED = 40, WRONG = 1000, EXCESS_MAX = 1000000 };
/* Work for patterns, in the units of base/text/regex.h, so that one string cannot use it all. */
enum { SPARE_WORK = 50000000 };

/* A step is one comparison of a value with a schema. Scanning PER_STEP bytes or names takes as
 * long, and a digit of a number counts as DIGIT_BYTES. */
enum { PER_STEP = 8, DIGIT_BYTES = 2 };
/* The steps of costlier work: a search for a pattern, and arithmetic with many digits. */
enum { MATCH_STEPS = 4, ARITHMETIC_STEPS = 40 };

struct work schema_work_for(const struct json_node *value)
{
	return (struct work){SCHEMA_STEPS_MAX + (int64_t)value->json.n,
			     SPARE_WORK + regex_work_for(value->json.n)};
}

/* Spends one step, and more for scanning @n bytes or names. */
static void spend(const struct validation *v, size_t n)
{
	v->left->steps -= 1 + (int64_t)(n / PER_STEP);
}

static void report(struct validation *v, int64_t distance, struct breach breach)
{
	spend(v, 0);
	v->distance += distance;
	if (v->breach && v->n_breach < SCHEMA_VIOLATIONS_MAX && v->left->steps >= 0)
		v->breach[v->n_breach++] = breach;
}

static bool is_over(const struct validation *v)
{
	return (v->stops_early && v->distance > 0) || v->left->steps < 0;
}

static const struct choice_slot *look_up(const struct validation *v, const struct schema *s,
					 const struct json_node *value)
{
	spend(v, MAX(value->json.n, value->text.n));
	return choices_find(s, value);
}

static struct validation try_branch(const struct validation *outer, const struct schema *branch,
				    const struct json_node *node, bool stops_early)
{
	struct validation v = {outer->left, stops_early, .drops_nulls = outer->drops_nulls};

	schema_validate(&v, branch, node);
	return v;
}

/* ---- strings and numbers ---- */

static void match(struct validation *v, const struct regex *pattern, struct breach breach)
{
	const struct str text = breach.node->text;
	const int64_t granted = MIN(v->left->patterns, regex_work_for(text.n));
	int64_t left = granted;
	struct span found;
	struct err why;
	const enum regex_result result = regex_find(pattern, text, 0, &left, &found, &why);

	v->left->patterns -= granted - left;
	v->left->steps -= MATCH_STEPS;
	v->is_undecided |= result == REGEX_UNDECIDED;
	if (result != REGEX_FOUND)
		report(v, FLAWED, breach);
}

static void validate_string(struct validation *v, const struct schema *s,
			    const struct json_node *node)
{
	const int64_t n = text_code_points(node->text);

	spend(v, node->text.n);
	if (n < s->min_length)
		report(v, FLAWED + MIN(s->min_length - n, EXCESS_MAX),
		       (struct breach){.id = MSG_short_string, node, s, n, s->min_length});
	if (n > s->max_length)
		report(v, FLAWED + n - s->max_length,
		       (struct breach){.id = MSG_long_string, node, s, n, s->max_length});
	if (s->format_pattern)
		match(v, s->format_pattern, (struct breach){.id = MSG_wrong_format, node, s});
	if (s->pattern)
		match(v, s->pattern, (struct breach){.id = MSG_unmatched_pattern, node, s});
}

/* Grows with the gap between two numbers, but stays below WRONG. */
static int64_t distance_between(struct str a, struct str b)
{
	const double gap = fabs(strtod(a.p, nullptr) - strtod(b.p, nullptr));

	return FLAWED + (int64_t)fmin(FLAWED * log1p(100 * gap), WRONG - 2 * FLAWED);
}

static void validate_number(struct validation *v, const struct schema *s,
			    const struct json_node *node)
{
	const struct {
		const char *keyword;
		struct str limit;
		int side, least; /* side * comparison must be at least this */
	} bounds[] = {{"minimum", s->minimum, 1, 0},
		      {"maximum", s->maximum, -1, 0},
		      {"exclusiveMinimum", s->exclusive_minimum, 1, 1},
		      {"exclusiveMaximum", s->exclusive_maximum, -1, 1}};

	for (size_t i = 0; i < ARRAY_LEN(bounds); i++) {
		const struct str limit = bounds[i].limit;

		if (!limit.p)
			continue;
		spend(v, DIGIT_BYTES * (node->text.n + limit.n));
		if (bounds[i].side * value_compare_numbers(node->text, limit) < bounds[i].least)
			report(v, distance_between(node->text, limit),
			       (struct breach){.id = MSG_wrong_number,
					       node,
					       s,
					       .keyword = bounds[i].keyword,
					       .text = limit});
	}
	v->left->steps -= s->multiple_of.p ? ARITHMETIC_STEPS : 0;
	if (s->multiple_of.p && !value_is_multiple(node->text, s->multiple_of))
		report(v, FLAWED,
		       (struct breach){.id = MSG_wrong_number,
				       node,
				       s,
				       .keyword = "multipleOf",
				       .text = s->multiple_of});
}

/* ---- containers ---- */

const struct schema *schema_of_child(const struct schema *s, const struct json_node *child,
				     const struct schema_member **member)
{
	const struct schema *found = s->item ? s->item : &schema_anything;

	*member = child->key.p ? str_row(child->key, s->member, s->n_member) : nullptr;
	if (s == &schema_anything)
		return s;
	if (child->key.p)
		found = *member ? (*member)->schema : s->other_member;
	else if (child->index < s->n_prefix_item)
		found = s->prefix_item[child->index];
	return found && found->types ? found : nullptr;
}

bool schema_is_absent(const struct schema_member *member, const struct json_node *node)
{
	return member && !member->is_required && node->kind == JSON_NULL &&
	       !(member->schema->types & SCHEMA_NULL);
}

/* Returns an earlier item that equals @item, or adds @item to the hash table. */
static const struct json_node *find_or_add(const struct validation *v,
					   const struct json_node **table, size_t size,
					   const struct json_node *item)
{
	size_t at = value_hash(item) % size;

	for (; table[at] && !value_equals(table[at], item); at = (at + 1) % size)
		spend(v, 0);
	if (table[at])
		return table[at];
	table[at] = item;
	return nullptr;
}

/* Duplicates and forbidden items have to go anyway, so they are the first to count as surplus. */
static void validate_array(struct validation *v, const struct schema *s,
			   const struct json_node *node)
{
	const size_t size = 2 * (size_t)node->n_child + 1;
	struct arena *scratch = s->unique_items ? arena_new() : nullptr;
	const struct json_node **seen =
		scratch ? arena_array(scratch, const struct json_node *, size) : nullptr;
	int64_t n_kept = 0;

	if (seen)
		v->left->steps -= node->size + (int64_t)node->json.n / PER_STEP;
	JSON_FOR_CHILDREN(item, node) {
		if (is_over(v))
			break;

		const struct schema_member *none;
		const struct schema *own = schema_of_child(s, item, &none);
		const struct json_node *same = seen ? find_or_add(v, seen, size, item) : nullptr;

		if (same)
			report(v, WRONG,
			       (struct breach){.id = MSG_duplicate_item, item, s, same->index});
		else if (!own || n_kept++ >= s->max_items)
			report(v, WRONG,
			       (struct breach){.id = MSG_surplus_value,
					       item,
					       s,
					       node->n_child,
					       own ? s->max_items : item->index});
		else
			schema_validate(v, own, item);
	}
	arena_free(scratch);
	if (node->n_child < s->min_items)
		report(v, (WRONG + FLAWED) * MIN(s->min_items - node->n_child, EXCESS_MAX),
		       (struct breach){
			       .id = MSG_too_few_values, node, s, node->n_child, s->min_items});
}

/* Validates a value that is in no tree, and reports its breaches at @place. That is the key of
 * @place if @kind is JSON_STRING, and otherwise the number in its string. */
static bool validate_part(struct validation *v, const struct schema *s,
			  const struct json_node *place, enum json_kind kind, struct str text)
{
	const struct json_node part = {.kind = kind, .text = text, .size = 1};
	const int64_t distance = v->distance;
	int i = v->n_breach;

	schema_validate(v, s, &part);
	for (; i < v->n_breach; i++) {
		v->breach[i].node = place;
		v->breach[i].is_key = kind == JSON_STRING;
	}
	return v->distance == distance;
}

/* @tags is what the discriminator of the union around this object allows, or NULL. */
static void validate_object(struct validation *v, const struct schema *s,
			    const struct json_node *node, const struct schema_member *tags)
{
	int64_t n = 0;

	JSON_FOR_CHILDREN(child, node) {
		if (is_over(v))
			break;

		const struct schema_member *member;
		const struct schema *own = schema_of_child(s, child, &member);

		spend(v, (size_t)(member ? member - s->member : s->n_member));
		if (v->drops_nulls && schema_is_absent(member, child))
			continue;
		if (tags && str_eq(child->key, tags->name))
			own = tags->schema;
		if (!own)
			report(v, WRONG, (struct breach){.id = MSG_undeclared_member, child, s});
		else if (s->key && !validate_part(v, s->key, child, JSON_STRING, child->key))
			continue;
		else if (n++ >= s->max_members) /* the order must not change the distance */
			report(v, WRONG + try_branch(v, own, child, false).distance,
			       (struct breach){.id = MSG_surplus_value,
					       child,
					       s,
					       node->n_child,
					       s->max_members});
		else
			schema_validate(v, own, child);
	}
	for (int i = 0; i < s->n_member && !is_over(v); i++) {
		const struct schema_member *m = &s->member[i];

		if (!m->is_required)
			continue;
		spend(v, (size_t)node->n_child);
		if (!json_node_get(node, m->name))
			report(v, WRONG + FLAWED,
			       (struct breach){.id = MSG_missing_member,
					       node,
					       tags && str_eq(m->name, tags->name) ? tags->schema
										   : m->schema,
					       .text = m->name});
	}
	spend(v, (size_t)s->n_member);
	if (!v->drops_nulls)
		n = node->n_child;
	if (n < s->min_members)
		report(v, (WRONG + FLAWED) * MIN(s->min_members - n, EXCESS_MAX),
		       (struct breach){.id = MSG_too_few_values, node, s, n, s->min_members});
}

/* ---- unions ---- */

/* Returns the value's discriminator, or NULL. */
static const struct json_node *discriminator_of(const struct validation *v, const struct schema *s,
						const struct json_node *node)
{
	if (!s->tags)
		return nullptr;
	spend(v, (size_t)node->n_child);
	return json_node_get(node, s->discriminator);
}

/* Returns the branches that the value or its discriminator selects, or else all of them. */
static struct branches candidates(const struct validation *v, const struct schema *s,
				  const struct json_node *node)
{
	const struct json_node *key = s->tags ? discriminator_of(v, s, node) : node;
	const bool is_listed = key && s->table && !(s->table->open_types & value_types(node));
	const struct choice_slot *slot = is_listed ? look_up(v, s, key) : nullptr;

	return slot ? slot->branches : (struct branches){0, s->n_branch};
}

/* Whether a branch allows the value @tag for the member of that name. */
static bool has_tag(const struct validation *v, const struct schema *s, const struct json_node *tag)
{
	const struct schema_member *member = str_row(tag->key, s->member, s->n_member);

	spend(v, (size_t)s->n_member);
	for (int i = 0; i < s->n_branch && v->left->steps >= 0; i++)
		if (has_tag(v, s->branch[i], tag))
			return true;
	return member && look_up(v, member->schema, tag);
}

/* Returns the value's discriminator, or NULL if it has none that selects a branch. */
static const struct json_node *tag_of(const struct validation *v, const struct schema *s,
				      const struct json_node *node)
{
	const struct json_node *tag = discriminator_of(v, s, node);

	if (!tag || look_up(v, s, tag))
		return tag;
	/* The table lacks the tags of nested unions. */
	return s->table->open_types & SCHEMA_OBJECT && has_tag(v, s, tag) ? tag : nullptr;
}

/* Prefers a branch of the value's type, then one that its discriminator selects, then the closest.
 * Returns NULL if no branch has the type. */
static const struct schema *best_branch(const struct validation *v, const struct schema *s,
					const struct json_node *node)
{
	const struct json_node *tag = tag_of(v, s, node);
	const struct branches tried = candidates(v, s, node);
	const unsigned types = value_types(node);
	const struct schema *best = nullptr;
	int64_t least = INT64_MAX;

	for (int i = tried.first; i < tried.end && least > 0 && v->left->steps >= 0; i++) {
		const struct schema *branch = s->branch[i];

		spend(v, 0);
		if (!(branch->types & types) || (tag && !has_tag(v, branch, tag)))
			continue;
		if (best && least == INT64_MAX) /* a lone candidate is never measured */
			least = try_branch(v, best, node, false).distance;

		const int64_t distance = best ? try_branch(v, branch, node, false).distance : least;

		if (!best || distance < least) {
			best = branch;
			least = distance;
		}
	}
	return best;
}

const struct schema *schema_fitting(const struct validation *v, const struct schema *s,
				    const struct json_node *node)
{
	const struct schema *best = s->n_branch ? best_branch(v, s, node) : nullptr;

	if (s->n_branch == 0)
		return s;
	if (v->left->steps < 0)
		return nullptr;
	return schema_fitting(v, best ? best : s->branch[0], node);
}

static void validate_as(struct validation *v, const struct schema *s, const struct json_node *node,
			const struct schema *whole, const struct schema_member *tags);

static void validate_union(struct validation *v, const struct schema *s,
			   const struct json_node *node, const struct schema *whole)
{
	const bool only_measures = !v->stops_early && !v->breach;
	const struct branches all = candidates(v, s, node);
	const int n_enough = s->is_one_of ? 2 : 1;
	int64_t least = INT64_MAX;
	int n_valid = 0;
	bool is_undecided = false;

	for (int i = all.first; i < all.end && n_valid < n_enough && !is_over(v); i++) {
		const struct validation tried = try_branch(v, s->branch[i], node, !only_measures);

		n_valid += tried.distance == 0;
		is_undecided |= tried.is_undecided;
		least = MIN(least, tried.distance);
	}
	if (is_over(v))
		return;
	v->is_undecided |= is_undecided;
	if (n_valid > 1 || (n_valid == 1 && s->is_one_of && is_undecided)) {
		report(v, FLAWED, (struct breach){.id = MSG_ambiguous_value, node, s});
	} else if (n_valid == 0 && !v->breach) {
		v->distance += least; /* another walk of a branch would take exponential time */
	} else if (n_valid == 0) {
		const struct schema_member tags = {s->discriminator, .schema = s->tags};
		const struct schema *best = best_branch(v, s, node);

		validate_as(v, best ? best : s->branch[0], node, whole,
			    s->tags && !tag_of(v, s, node) ? &tags : nullptr);
	}
}

/* ---- any value ---- */

/* @whole is @s or the outermost union around it, which says what else the value could be. */
static void validate_as(struct validation *v, const struct schema *s, const struct json_node *node,
			const struct schema *whole, const struct schema_member *tags)
{
	const unsigned types = value_types(node);

	spend(v, node->kind == JSON_DOUBLE ? DIGIT_BYTES * node->text.n : 0);
	if (types == 0)
		report(v, WRONG, (struct breach){.id = MSG_extreme_number, node, s});
	else if (!(s->types & types))
		report(v, WRONG, (struct breach){.id = MSG_wrong_value, node, whole});
	else if (s->n_branch)
		validate_union(v, s, node, whole);
	else if (s->n_choice && !look_up(v, s, node))
		report(v, WRONG - FLAWED, (struct breach){.id = MSG_wrong_value, node, whole});
	else if (types & SCHEMA_STRING)
		validate_string(v, s, node);
	else if (types & SCHEMA_NUMBER)
		validate_number(v, s, node);
	else if (types & SCHEMA_ARRAY)
		validate_array(v, s, node);
	else if (types & SCHEMA_OBJECT)
		validate_object(v, s, node, tags);
}

/* A pattern can ask for amounts. Pydantic's pattern for a Decimal only lets some of them slip. */
static bool may_ask_for_amounts(const struct schema *s)
{
	return s->format.p || (s->pattern && !str_starts(s->pattern_text, "^(?!^[-+.]*$)"));
}

/* Returns false if a string breaks the rules of schema.is_decimal. */
static bool validate_decimal(struct validation *v, const struct schema *s,
			     const struct json_node *node)
{
	static const struct schema any_number = {.types = SCHEMA_NUMBER};
	const struct schema *fitting = schema_fitting(v, s, node);

	if (!fitting || fitting->n_choice)
		return true;
	v->left->steps -= ARITHMETIC_STEPS + (int64_t)node->text.n / PER_STEP;

	struct arena *scratch = arena_new();
	const struct str number = decimal_text_number(scratch, node->text);
	const bool is_formatted = !number.p && !may_ask_for_amounts(fitting) &&
				  decimal_text_is_formatted(scratch, node->text);
	const bool is_valid =
		number.p ? validate_part(v, s, node, JSON_DOUBLE, number) : !is_formatted;

	if (is_formatted)
		report(v, WRONG, (struct breach){.id = MSG_wrong_value, node, &any_number});
	arena_free(scratch);
	return is_valid;
}

void schema_validate(struct validation *v, const struct schema *s, const struct json_node *value)
{
	if (!s->is_decimal || value->kind != JSON_STRING || validate_decimal(v, s, value))
		validate_as(v, s, value, s, nullptr);
}

bool schema_accepts(const struct schema *s, const struct json_node *value)
{
	struct work left = schema_work_for(value);
	struct validation v = {&left, .stops_early = true};

	schema_validate(&v, s, value);
	return v.distance == 0 && left.steps >= 0;
}
