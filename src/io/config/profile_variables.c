/*
 * io/config/profile_variables.c - reads, validates and stores the `variables` of a profile.
 *
 * Users write a map from names to declarations. The stored form is a list, because canonical JSON
 * sorts the keys of a map and the order of variables is the order in the prompts.
 */
#include "io/config/profile_keys.h"

#include "base/core/array.h"
#include "core/job/stakes.h"
#include "core/loop/format.h"
#include "mapping/filter.h"

#include <ctype.h>

enum { NAME_BYTES_MAX = 100, FORMAT_BYTES_MAX = 100, DEFAULT_BYTES_MAX = 4096 };
enum { FORMULA_BYTES_MAX = 300 };

/* A CSV column with one of these names cannot become a variable. */
static const char *const job_members[] = {"id",		  "profile",   "task",	"language",
					  "stakes",	  "not_after", "batch", "tenant",
					  "data_subject", "draft",     nullptr};

/* The variable types in the order of their enum, and then the list. */
enum { TYPE_LIST = N_VARIABLE_TYPES };
static const char *const type_names[] = {"string", "name",    "number",	  "percent",
					 "money",  "date",    "datetime", "email",
					 "url",	   "boolean", "list",	  nullptr};
static_assert(ARRAY_LEN(type_names) == TYPE_LIST + 2, "a type has no name");

static const struct field_type as_items;

/* clang-format off */
#define VALUE(member) MEMBER(struct declaration, value.member)

const struct field_row declaration_rows[] = {
	{"name", &as_text, MEMBER(struct declaration, name), .may_be_empty = true,
	 .required = true, .form = FIELD_STORED},
	{"type", &as_choice, "Determines how the value is parsed, formatted and checked.",
	 VALUE(type), .choices = type_names, .required = true},
	{"from", &as_text,
	 "Column of an export that holds the value, or a path such as company.name for JSON. "
	 "Defaults to the variable's name.",
	 MEMBER(struct declaration, from), .max = COLUMN_BYTES_MAX},
	{"formula", &as_text,
	 "For a number, money, a percent or a date: computes the value from other variables and "
	 "`today`, as in `seats * price`.", VALUE(formula), .max = FORMULA_BYTES_MAX},
	{"history", &as_flag,
	 "For a date that a formula counts back: whether it is meant to be in the past, and so is "
	 "no deadline.", VALUE(is_history), .fallback = "false"},
	{"optional", &as_bool, "Whether a job may lack the value.",
	 VALUE(is_optional), .fallback = "false"},
	{"default", &as_text,
	 "The value for a job that has none, written as a cell would have it. It may be \"\" for a "
	 "string or a name.", VALUE(default_value), .max = DEFAULT_BYTES_MAX, .may_be_empty = true},
	{"min", &as_text,
	 "For a number, money or a percent: the lowest valid value. Money is in major units.",
	 VALUE(min), .max = FORMAT_BYTES_MAX},
	{"private", &as_bool,
	 "Whether the value is kept from the models. Templates, events and exports still have it.",
	 VALUE(is_private), .fallback = "false"},
	{"currency", &as_text, "For money: an ISO 4217 code, such as EUR.",
	 VALUE(currency), .max = NAME_BYTES_MAX},
	{"currency_from", &as_text, "For money: the variable or column that holds the currency.",
	 VALUE(currency_from), .max = NAME_BYTES_MAX},
	{"minor_units", &as_bool, "For money: whether 4900 means 49.00.",
	 VALUE(is_minor_units), .fallback = "false"},
	{"zone", &as_text, "For a date or datetime: the reader's time zone, such as Europe/Berlin.",
	 VALUE(zone), .max = NAME_BYTES_MAX},
	{"zone_from", &as_text,
	 "For a date or datetime: the variable or column that holds the reader's time zone.",
	 VALUE(zone_from), .max = NAME_BYTES_MAX},
	{"input_zone", &as_text,
	 "Time zone of timestamps that have no offset. `local` means the reader's zone.",
	 VALUE(input_zone), .max = NAME_BYTES_MAX},
	{"format", &as_text,
	 "Format of the input: an ICU date pattern such as dd/MM/yyyy, a sample number such as "
	 "1.234,56, or `fraction` for a percentage.",
	 VALUE(format), .max = FORMAT_BYTES_MAX},
	{"century", &as_integer,
	 "For a date or datetime: the first of the hundred years that a two-digit year can mean, "
	 "such as 1900 or 1930.", VALUE(century), RANGE(1800, 2900)},
	{"items", &as_items,
	 "For a list: a declaration for each member of an item, or one declaration if the items "
	 "are single values.", .form = FIELD_GIVEN},
	{"items", &as_declaration, LIST(struct declaration, member, n_member),
	 .max_items = LIST_MEMBERS_MAX, .form = FIELD_STORED},
	{"implied", &as_bool, MEMBER(struct declaration, is_implied), .form = FIELD_STORED},
	{0},
};

static const struct field_row members_row = {
	"items", &as_declaration, LIST(struct declaration, member, n_member), .is_named = true,
	/* Each member may imply one more. */
	.min_items = 1, .max_items = LIST_MEMBERS_MAX / 2};
/* clang-format on */

/* ---- one declaration ---- */

/* Templates and the names of list items give brackets and braces a meaning. */
static bool is_valid_name(struct str name)
{
	for (size_t i = 0; i < name.n; i++)
		if (iscntrl((unsigned char)name.p[i]) || strchr("[]{}", name.p[i]))
			return false;
	return name.n > 0 && name.n <= NAME_BYTES_MAX && str_trim(name).n == name.n;
}

static bool validate_list(struct field_reader *r, const struct node *node,
			  const struct declaration *list)
{
	static const char *const keys[] = {"type", "from", "optional", "private", "items", nullptr};

	for (const struct node *key = node->child; key && !r->is_stored; key = key->next)
		if (str_among(key->key, keys) < 0)
			return field_reject(r, key, nullptr,
					    "does not apply to a list; move it into `items`");
	if (!list->n_member)
		return field_reject(r, node, "items",
				    "missing; expected the members of an item, such as "
				    "{name: {type: string}, quantity: {type: number}}");
	for (int i = 0; i < list->n_member; i++) {
		if (list->member[i].n_member)
			return field_reject(r, node, "items",
					    "lists cannot be nested; flatten the inner list");
		if (list->member[i].value.formula.p)
			return field_reject(r, node, "items",
					    "an item cannot have a formula; export its value");
	}
	return true;
}

static bool read_declaration(struct field_reader *r, const struct field_row *row,
			     const struct node *node, void *member)
{
	struct declaration *declaration = member;
	const char *key;
	struct err err;

	declaration->name = arena_str(r->a, node->key);
	if (node->kind != NODE_MAP)
		return field_reject(r, node, nullptr, "expected a map, such as {type: %s}",
				    str_among(node->text, type_names) < 0 ? "string"
									  : node->text.p);
	if (!field_read(r, declaration_rows, node, declaration))
		return false;
	if (node->key.p && !is_valid_name(node->key))
		return field_reject(
			r, node, nullptr,
			"a name has 1 to %d bytes, and no brackets or braces; rename it, "
			"and name its column with `from`",
			NAME_BYTES_MAX);
	if ((int)declaration->value.type == TYPE_LIST) {
		declaration->value.type = VARIABLE_STRING;
		return validate_list(r, node, declaration);
	}
	if (declaration->n_member)
		return field_reject(r, node, "items", "applies only to a list; set type: list");
	if (declaration->value.formula.p && declaration->from.p)
		return field_reject(r, node, "from", "conflicts with formula; remove one of them");
	declaration->value.is_optional |= declaration->value.default_value.p != nullptr;
	return value_spec_validate(&declaration->value, &key, &err) ||
	       field_reject(r, node, key, "%s", err.text);
}

/* {type: money} declares single values, but {type: {type: string}} a member called "type". */
static bool read_items(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *member)
{
	const struct node *type = node_get(node, STR_OF("type"));
	struct declaration *list = member;

	if (!type || type->kind == NODE_MAP)
		return field_read_value(r, &members_row, node, list);
	struct declaration *item = arena_array(r->a, struct declaration, 1);
	const bool is_valid = read_declaration(r, row, node, item);

	item->name = STR_OF("");
	list->member = item;
	list->n_member = 1;
	return is_valid;
}

static struct node *write_declaration(struct arena *a, const struct field_row *row,
				      const void *member)
{
	struct declaration declaration = *(const struct declaration *)member;
	struct node *map = node_new(a, NODE_MAP, str_c(nullptr));

	if (declaration.n_member)
		declaration.value.type = (enum variable_type)TYPE_LIST;
	return field_write(a, declaration_rows, &declaration, map) ? map : nullptr;
}

const struct field_type as_declaration = {"declaration", NODE_MAP | NODE_WORD, read_declaration,
					  write_declaration, nullptr};
static const struct field_type as_items = {"map", NODE_MAP, read_items, nullptr, nullptr};

/* ---- what the declarations imply ---- */

/* The declarations of one level, with space for those that they imply. */
struct level {
	struct declaration *declaration;
	int n;
};

static struct level level_copy(struct arena *a, const struct declaration *from, int n, int n_more)
{
	struct level level = {arena_array(a, struct declaration, n + n_more), n};

	memcpy(level.declaration, from, (size_t)n * sizeof(*from));
	return level;
}

static struct str reference_of(const struct declaration *declaration)
{
	const struct value_spec *value = &declaration->value;

	return value->currency_from.p ? value->currency_from : value->zone_from;
}

/* It is optional, because a job needs it only if the variable that names it has a value. */
static void imply(struct level *level, struct str name)
{
	if (name.p && !str_row(name, level->declaration, level->n))
		level->declaration[level->n++] = (struct declaration){
			name, {.is_optional = true, .is_private = true}, .is_implied = true};
}

/* An undeclared currency or zone may be in each item, or once in the job. */
static void complete_list(struct arena *a, struct declaration *list, struct level *top)
{
	struct level members = level_copy(a, list->member, list->n_member, list->n_member);

	for (int i = 0; i < list->n_member; i++) {
		const struct str name = reference_of(&list->member[i]);
		const struct declaration *outer = str_row(name, top->declaration, top->n);

		members.declaration[i].value.is_private |= list->value.is_private;
		if (!name.p || str_row(name, list->member, list->n_member) ||
		    (outer && !outer->is_implied))
			continue;
		imply(top, name);
		if (list->member[i].name.n)
			imply(&members, name);
	}
	list->member = members.declaration;
	list->n_member = members.n;
}

void profile_complete_variables(struct arena *a, struct profile *p)
{
	if (!p->n_variable)
		return;
	struct level top =
		level_copy(a, p->variable, p->n_variable, p->n_variable * LIST_MEMBERS_MAX / 2);

	for (int i = 0; i < p->n_variable; i++)
		if (top.declaration[i].n_member)
			complete_list(a, &top.declaration[i], &top);
		else
			imply(&top, reference_of(&top.declaration[i]));
	p->variable = top.declaration;
	p->n_variable = top.n;
}

/* ---- rules across keys ---- */

static const char *key_of(struct field_reader *r, const char *path, struct str name)
{
	return arena_printf(r->a, "%s.%.*s", path, STR_ARG(name)).p;
}

/* Whether a message could not tell the two apart: "Amount" and "amount", or "a" and "a.b". */
static bool names_overlap(struct str a, struct str b)
{
	const struct str shorter = a.n < b.n ? a : b, longer = a.n < b.n ? b : a;

	return variable_is_named(str_sub(longer, 0, shorter.n), shorter) &&
	       (a.n == b.n || longer.p[shorter.n] == '.');
}

/* Validates the names and references of the variables, or of the members of one list. */
static void check_level(struct field_reader *r, const struct node *root, const struct profile *p,
			const char *path, const struct declaration *level, int n)
{
	for (const struct declaration *d = level; d && d < level + n; d++) {
		const char *key = d->name.n ? key_of(r, path, d->name) : path;
		const struct str reference = reference_of(d);
		const struct declaration *source = str_row(reference, level, n);

		for (const struct declaration *other = level; other < d; other++)
			if (names_overlap(d->name, other->name))
				field_reject(r, root, key,
					     "conflicts with \"%s\"; rename one of them",
					     other->name.p);
		if (!source)
			source = str_row(reference, p->variable, p->n_variable);
		if (reference.p &&
		    (!source || source->n_member || source->value.type != VARIABLE_STRING))
			field_reject(r, root, key,
				     "its %s comes from \"%s\", which is not a string; name the "
				     "column that holds it",
				     d->value.currency_from.p ? "currency" : "zone", reference.p);
		if (d->n_member)
			check_level(r, root, p, key_of(r, key, STR_OF("items")), d->member,
				    d->n_member);
	}
}

void profile_complete_formulas(struct field_reader *r, const struct node *root, struct profile *p)
{
	const struct node *all = node_get(root, STR_OF("variables"));
	struct level top = level_copy(r->a, p->variable, p->n_variable, 0);
	struct err err;

	p->variable = top.declaration;
	for (struct declaration *d = top.declaration; d < top.declaration + top.n; d++) {
		p->has_formulas |= d->value.formula.p != nullptr;
		if (d->value.formula.p && !computed_declare(r->a, p, d, &err))
			field_reject(r, r->is_stored ? all : node_get(all, d->name), "formula",
				     "%s", err.text);
	}
	if (p->has_formulas)
		checks_prefer_copying(p->check, p->n_check);
}

static void check_reserved_names(struct field_reader *r, const struct node *root,
				 const struct profile *p)
{
	int n_part;
	const struct str *part = profile_output_parts(p, &n_part);

	for (const struct declaration *d = p->variable; d && d < p->variable + p->n_variable; d++) {
		const bool is_member = str_among(d->name, job_members) >= 0;

		if (is_member || (!p->schema && str_row(d->name, part, n_part)))
			field_reject(r, root, key_of(r, "variables", d->name),
				     "\"%s\" is the name of a %s; choose another, and "
				     "add `from: %s`",
				     d->name.p, is_member ? "job member" : "field of the draft",
				     d->name.p);
	}
}

/* A rule sees a boolean as true or false, so one that lists "yes" would never match. */
static bool can_match(const struct profile *p, struct str name, const struct predicate *test,
		      struct err *err)
{
	const struct declaration *list, *found = declarations_find(p, name, &list);

	const enum variable_type type = found ? found->value.type : VARIABLE_STRING;

	if (type == VARIABLE_BOOLEAN && test->n_value && !predicate_lists_booleans(test))
		return ERR_SET(err, false, "\"%s\" is a boolean; compare it with true or false",
			       name.p);
	if (predicate_has_bounds(test) && !filter_counts_days(test) && type != VARIABLE_STRING &&
	    (type < VARIABLE_NUMBER || type > VARIABLE_MONEY))
		return ERR_SET(err, false,
			       "\"%s\" has the type %s, but at_least and at_most compare numbers",
			       name.p, variable_type_names[type]);
	return true;
}

static void reject_days(struct field_reader *r, const struct node *node,
			const struct predicate *test)
{
	if (filter_counts_days(test))
		field_reject(
			r, node, nullptr,
			"only input.filter can compare with `today`; export the number of days "
			"as a column, and test that");
}

void profile_check_condition(struct field_reader *r, const struct node *node,
			     const struct profile *p, struct str name, const struct predicate *test)
{
	struct err err;

	reject_days(r, node, test);
	if (!declarations_allow(p, name, USE_IN_CONDITION, &err) || !can_match(p, name, test, &err))
		field_reject(r, node, "variable", "%s", err.text);
}

static void check_references(struct field_reader *r, const struct node *root,
			     const struct profile *p)
{
	struct str name;
	struct err err;

	for (int i = 0; i < p->n_check; i++)
		for (int k = 0; (name = check_variable(&p->check[i], k)).p; k++)
			if (!declarations_allow(p, name, USE_IN_CHECK, &err))
				field_reject(r, node_item(node_get(root, STR_OF("checks")), i),
					     "variables", "%s", err.text);
	for (int i = 0; i < p->n_stakes_rule; i++)
		if (p->stakes_rule[i].variable.p)
			profile_check_condition(
				r, node_item(node_get(root, STR_OF("stakes_rules")), i), p,
				p->stakes_rule[i].variable, &p->stakes_rule[i].test);
		else
			reject_days(r, node_item(node_get(root, STR_OF("stakes_rules")), i),
				    &p->stakes_rule[i].test);
	if (p->data_subject.p && !declarations_allow(p, p->data_subject, USE_AS_DATA_SUBJECT, &err))
		field_reject(r, root, "data_subject", "%s", err.text);
}

/* Only a variable says how the dates in a column are written. */
static void check_filter(struct field_reader *r, const struct node *root, const struct profile *p)
{
	const struct input input = input_with_variables(r->a, p->input, p);
	const struct node *filter = node_get(node_get(root, STR_OF("input")), STR_OF("filter"));

	for (int i = 0; i < input.n_filter; i++) {
		const struct filter_condition *c = &input.filter[i];
		const struct declaration *d = c->reader ? c->reader->declaration : nullptr;

		if (filter_counts_days(&c->test) &&
		    !(d && (d->value.type == VARIABLE_DATE || d->value.type == VARIABLE_DATETIME)))
			field_reject(
				r, node_item(filter, i), "column",
				"only a date can be compared with `today`; read this column with "
				"a variable such as {type: date, from: %s}",
				c->column.p);
	}
}

void profile_check_variables(struct field_reader *r, const struct node *root,
			     const struct profile *p)
{
	if (p->n_variable > DECLARATIONS_MAX)
		field_reject(r, root, "variables",
			     "there are %d with the currency and zone columns; the maximum is %d",
			     p->n_variable, DECLARATIONS_MAX);
	check_level(r, root, p, "variables", p->variable, p->n_variable);
	check_reserved_names(r, root, p);
	check_references(r, root, p);
	if (p->holidays.n && !p->has_formulas)
		field_reject(r, root, "holidays",
			     "only a variable's formula skips them; declare the date, as in "
			     "pay_by: {type: date, formula: today + 5 business days}");
	if (p->input)
		check_filter(r, root, p);
}
