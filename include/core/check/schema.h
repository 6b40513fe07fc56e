/*
 * core/check/schema.h - the JSON Schema of a typed output, and the one validator.
 *
 * A subset of draft 2020-12 is supported. Every other keyword is refused, so no constraint is ever
 * ignored. Unlike in the standard, an object with `properties` has no other members unless
 * `additionalProperties` allows them, and a value that is a number or a string has the rules of
 * `is_decimal`.
 */
#ifndef CHECK_SCHEMA_H
#define CHECK_SCHEMA_H

#include "base/json/tree.h"
#include "base/text/regex.h"
#include "core/check/catalog.h"

enum {
	SCHEMA_BYTES_MAX = 1 << 20,  /* as it is written, and its texts with references expanded */
	SCHEMA_PARTS_MAX = 10000,    /* subschemas, with references expanded */
	SCHEMA_NESTING_MAX = 128,    /* of subschemas, with references expanded */
	SCHEMA_DIGITS_MAX = 400,     /* the length of any number, and the size of its exponent */
	SCHEMA_STEPS_MAX = 10000000, /* of one walk over a value, plus one for each of its bytes */
	SCHEMA_VIOLATIONS_MAX = 100  /* that are listed */
};

/* The types that a schema allows, as a mask. A number with an integer's value is both. */
enum schema_type {
	SCHEMA_NULL = 1 << 0,
	SCHEMA_BOOLEAN = 1 << 1,
	SCHEMA_INTEGER = 1 << 2,
	SCHEMA_NUMBER = 1 << 3,
	SCHEMA_STRING = 1 << 4,
	SCHEMA_ARRAY = 1 << 5,
	SCHEMA_OBJECT = 1 << 6,
	SCHEMA_ANY = (1 << 7) - 1,
};

enum { SCHEMA_N_TYPES = 7 };
extern const char *const schema_type_names[]; /* for each bit, and then NULL */

struct schema_member {
	struct str name;
	const struct schema *schema;
	bool is_required;
};

/*
 * A compiled schema. It is immutable, has no cycles, and lives in one arena. References are
 * expanded, and a union has no constraints: those beside it are in each branch. A keyword that is
 * not given is NULL or absent, 0 for a minimum count, and INT64_MAX for a maximum count.
 */
struct schema {
	struct str json; /* as the user wrote it, without white space; only at the root */
	/* What a value may be. Without `type`, it follows from the choices or the branches. It is 0
	 * for the schema `false`. */
	unsigned types;
	struct str title, description;
	const struct json_node *default_value;

	const struct json_node *const *choice; /* `enum`, or `const` as one choice */
	int n_choice;
	const struct choice_table *table; /* finds a choice, or the branches that have it */

	const struct schema *const *branch; /* `anyOf` or `oneOf` */
	int n_branch;
	bool is_one_of;
	struct str discriminator;  /* the member whose choices tell the branches apart */
	const struct schema *tags; /* a union of that member's schemas; NULL without one */
	/* It allows numbers, strings and perhaps null, as Pydantic's Decimal does. A string that is
	 * a plain number must then be valid as that number, and "$5" and "1,200" are invalid. */
	bool is_decimal;

	/* Numbers, as they are written. */
	struct str minimum, maximum, exclusive_minimum, exclusive_maximum, multiple_of;

	/* Strings. */
	int64_t min_length, max_length;
	const struct regex *pattern;
	struct str pattern_text; /* as it is written */
	struct str format;
	const struct regex *format_pattern; /* NULL if any string has the format */

	/* Arrays. */
	const struct schema *const *prefix_item; /* of a tuple */
	int n_prefix_item;
	const struct schema *item; /* of all other items; NULL if they may be anything */
	int64_t min_items, max_items;
	bool unique_items;

	/* Objects. */
	const struct schema_member *member; /* in the schema's order */
	int n_member;
	const struct schema *other_member; /* of undeclared members; NULL if there may be none */
	const struct schema *key;	   /* `propertyNames` */
	int64_t min_members, max_members;
};

/* The `other_member` of an open object that has no schema for them. It allows any value, although
 * its own `other_member` is NULL so that walks end. */
extern const struct schema schema_anything;

/* Compiles a schema into @a. Returns NULL if it is invalid or unsupported. *place is then the path
 * of the keyword within the schema (base/json/tree.h). */
[[nodiscard]] const struct schema *schema_compile(struct arena *a, struct str json,
						  struct str *place, struct err *err);

/* Whether a value satisfies the schema. It does not if finding out takes more than
 * SCHEMA_STEPS_MAX. schema_violations_of() says why it does not. */
bool schema_accepts(const struct schema *, const struct json_node *value);

/* Returns the JSON of @value in @a, with its members in the schema's order. A null member that is
 * optional and not nullable is left out. Nothing else changes, even if the value is invalid. */
struct str schema_arrange(struct arena *a, const struct schema *, const struct json_node *value);

/* What a value is to the checks and the refiner. */
enum value_role {
	VALUE_PROSE,	 /* a string that is edited word by word */
	VALUE_FORMATTED, /* a string with a `format`, such as a date or a URL */
	VALUE_NUMBER,	 /* also a string with a JSON number, if its schema `is_decimal` */
	VALUE_CHOICE,	 /* a value of an `enum` or a `const`, a boolean or null */
	VALUE_CONTAINER,
};

struct value_schema {
	/* What the value's place allows, or NULL if anything or nothing is allowed there. Within a
	 * union, the place is in the branch that fits the parent best. It is also NULL for a union
	 * that is beyond SCHEMA_STEPS_MAX, so the checks read all strings there as prose. */
	const struct schema *declared;
	const struct schema *fitting; /* the same, or its branch that fits this value best */
	enum value_role role;
	bool has_declared_key; /* so its key is the profile's text, and not a model's */
};

/* Returns an entry for each node of a tree, valid or not, in @a. */
const struct value_schema *schema_describe(struct arena *a, const struct schema *,
					   const struct json_node *root);

/* Returns the schema of the values that @path can select, or NULL if it can select none. Where
 * several branches have the path, it is that of the first. */
const struct schema *schema_at(const struct schema *, struct json_path);

/* Returns a node's path with [] for each key that the schema does not declare, in @a. Only this may
 * go into what erasure does not reach, such as a log or a refusal. */
struct str schema_public_path(struct arena *a, const struct value_schema *described,
			      const struct json_node *);

struct schema_violation {
	const struct json_node *node; /* the wrong value, or the container that lacks one */
	struct str path;	      /* of that node, or of the member that it lacks */
	struct span span;	      /* see schema_check */
	/* For catalog_text(). Both name the path and the rule, and neither quotes a value. The
	 * second has the path of schema_public_path(). */
	struct check_message message, public_message;
};

struct schema_violations {
	const struct schema_violation *violation; /* at most SCHEMA_VIOLATIONS_MAX */
	int n;
	int64_t distance; /* of all, listed or not; see check_distance() */
};

/* Says how a value breaks the schema, in @a. There are none exactly if schema_accepts() it. */
struct schema_violations schema_violations_of(struct arena *a, const struct schema *,
					      const struct json_node *root);

/*
 * The hard check that every typed draft gets, and that nobody can override. It reads `schema` and
 * `root` of struct checked. Each violation has a span and its own instruction. The span is the part
 * of the wrong value, or json_node_end() of a container that lacks items or members. Surplus items
 * and undeclared members have their own spans, so that an edit can remove them.
 */
struct check;
extern const struct check schema_check;

#endif
