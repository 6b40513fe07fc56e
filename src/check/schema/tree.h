/*
 * check/schema/tree.h - the compiled form of a schema. read.c and link.c build it; schema.c and
 * value.c check values against it.
 */
#ifndef CHECK_SCHEMA_TREE_H
#define CHECK_SCHEMA_TREE_H

#include "base/decimal.h"
#include "base/regex.h"
#include "check/schema/schema.h"

enum { NORMAL_BYTES_MAX = 8 << 20 }; /* far more than json_normal() makes of a job or a draft */

struct names {
	const struct str *name; /* NUL-terminated */
	size_t n;
};

/* One entry of a keyword whose value is an array or an object. */
struct part {
	struct str name;      /* the key, NUL-terminated; absent in an array */
	struct regex pattern; /* in patternProperties: the compiled key */
	struct schema *schema;
	struct names required; /* in dependentRequired, instead of a schema */
};

struct parts {
	struct part *part;
	size_t n;
};

struct bound {
	struct str text; /* absent if the schema has no such bound */
	struct decimal value;
};

/* The values of `enum`, or the one value of `const`. */
struct choice {
	const struct str *normal; /* json_normal() of each, sorted by str_order() */
	size_t n;		  /* 0 allows any value */
	struct str shown;	  /* the list for messages; it may be cut */
};

/* Most members carry the name of their keyword. A NULL schema allows any value. */
struct schema {
	bool refuses_all;		/* the schema is `false` */
	unsigned types;			/* a bit for each json_kind; "number" also sets JSON_INT */
	struct choice choice, constant; /* enum, const */

	struct bound minimum, maximum, exclusive_minimum, exclusive_maximum, multiple_of;

	int64_t min_length, max_length;
	struct regex pattern; /* its code is NULL if there is none */

	struct parts prefix_items;
	struct schema *items, *contains;
	int64_t min_items, max_items, min_contains, max_contains;
	bool unique;

	struct parts properties, pattern_properties, dependent_required;
	struct schema *additional_properties, *property_names;
	struct names required;
	int64_t min_properties, max_properties;

	/* These apply to the same value again. */
	struct schema *ref, *negated;
	struct schema *condition, *consequence, *alternative; /* if, then, else */
	struct parts all_of, any_of, one_of, dependent_schemas;
	int height; /* the longest chain of them from here; link.c computes it */
};

/* A JSON pointer (RFC 6901), as a list on the stack from the innermost step outwards. */
struct pointer {
	const struct pointer *up; /* NULL for the whole document */
	struct str key;		  /* absent for item @i of an array */
	size_t i;
};

/* Puts @root and the pointer before the text of @err: "#/tags/3: ". */
void schema_name_pointer(const struct pointer *, const char *root, struct err *err);

/* ---- compiling ---- */

/* Ties a compiled schema to the JSON that it came from, so that a $ref can find it. */
struct schema_node {
	const struct json *json;
	struct schema *schema;
	struct schema_node *next;
};

/* A $ref that is not resolved yet. */
struct schema_ref {
	struct str target; /* borrowed from the JSON */
	struct schema **to;
	struct str place; /* the pointer to the keyword, for messages */
	struct schema_ref *next;
};

/* Resolves each $ref. ST_INVALID: one leads nowhere, or a check could go round in a circle. */
enum status schema_link(struct arena *a, const struct json *doc, const struct schema_node *node,
			const struct schema_ref *ref, struct err *err) MUST_CHECK;

/* ---- checking ---- */

/* What all checkers of one document share. */
struct schema_run {
	int64_t work, work_max; /* in the units of check/check.h */
	struct err undecided;	/* why the run gave up; empty while it goes on */
};

/* Collects faults. A trial, such as one branch of anyOf, gets a checker of its own. */
struct checker {
	struct schema_run *run;
	const char *given;	 /* see schema_check() */
	const char *root;	 /* the prefix of pointers in messages */
	int n_left;		 /* how many more faults to report */
	enum schema_fault fault; /* the first one */
	struct buf *told;	 /* gets the messages, unless it is NULL */
};

/* Reports a fault at a place. */
void schema_tell(struct checker *, const struct pointer *, enum schema_fault, const char *format,
		 ...) PRINTF_LIKE(4, 5);

static inline bool schema_done(const struct checker *c)
{
	return c->n_left <= 0 || c->run->undecided.text[0];
}

/* Pays for @work. It returns false if the checker is done, or if too little work is left. In the
 * second case the run becomes undecided. */
bool schema_afford(struct checker *, int64_t work) MUST_CHECK;

/* A search that meets a limit returns false and makes the run undecided. */
bool schema_matches(struct checker *, const struct regex *, struct str text);

/* Appends json_normal() of @value to @out, and pays for it as schema_afford() does. */
bool schema_normal(struct checker *, const struct json *value, struct buf *out) MUST_CHECK;

/* Checks the keywords that need no other schema. It returns false if `type`, `enum` or `const`
 * fails, because further faults would then only be noise. */
bool schema_check_alone(struct checker *, const struct pointer *, const struct schema *,
			const struct json *value);

#endif
