/*
 * base/field.h - tables of keys, and the one reader of configuration and messages.
 *
 * A row gives a key its name, type, sentence, place in a struct, default, range and unit:
 *
 *	{"lease_timeout_ms", &as_integer, "A worker that is silent for so long counts as dead.",
 *	 MEMBER(struct settings, lease_timeout_ms), .fallback = "10000",
 *	 RANGE(1000, 600000), .unit = "ms"},
 *
 * A table ends with {0}. The same rows read a tree (base/node.h) into the struct, write the struct
 * back as a tree, and print the manuals (cmd/help.c). Each error reads
 * "FILE:LINE: path.of.key: what is wrong; the fix". The reader does no input or output.
 *
 * A table has two forms. People write the given format. The program writes the stored form, whose
 * hash names a profile version. In the stored form, decimals and dates are their integers.
 *
 * A message (a job or a decision) is untrusted input. With `is_message`, the reader rejects regular
 * expressions, keeps invalid values out of its errors because they may be personal data, and leaves
 * a list or a map at its first error, so that rejecting a message costs no more than accepting it.
 */
#ifndef BASE_FIELD_H
#define BASE_FIELD_H

#include "base/diagnostics.h"
#include "base/node.h"

enum field_form { FIELD_BOTH_FORMS, FIELD_GIVEN, FIELD_STORED };

struct field_row {
	const char *key;
	const struct field_type *type; /* of the value, or of each item of a list */
	const char *about;	       /* whole sentences, for the manuals */
	size_t offset;		       /* see MEMBER() */

	/* The default, as a person would write it. Without one, an absent key leaves the member
	 * as it is, unless the key is required. */
	const char *fallback;
	bool required;

	int64_t min, max; /* of a number as it is stored; of a text's bytes, where max 0 is any */
	int64_t scale;	  /* a decimal is stored times this power of ten */
	const char *unit;
	const char *const *choices;   /* the only words that fit; NULL at the end */
	bool may_be_empty;	      /* "" is a value; otherwise it leaves an optional key out */
	bool may_be_null;	      /* null is the same as leaving the key out */
	bool counts_characters;	      /* max counts code points, as JSON Schema does, not bytes */
	const struct field_row *rows; /* the keys of a map */

	/* A list; see LIST(). Its array ends with one item of zeros. */
	size_t item_bytes, count_offset;
	int min_items, max_items; /* max_items 0: any number */
	bool is_unique;		  /* each item begins with a struct str that no other one has */
	bool has_commas;	  /* it may be one text with commas, as a flag must give it */
	bool is_named;		  /* it is written as a map; each item finds its name in its key */

	enum field_form form;	/* the form that has this key */
	const char *stored_key; /* NULL: the same as @key */
};

/* clang-format off */
#define MEMBER(type, member) .offset = offsetof(type, member)
/* A pointer to the items, and an int that counts them. */
#define LIST(type, items, count) MEMBER(type, items), .count_offset = offsetof(type, count), \
	.item_bytes = sizeof(*((type *)0)->items)
#define RANGE(least, most) .min = (least), .max = (most)
#define CHARACTERS(most) .max = (most), .counts_characters = true
/* clang-format on */

enum field_error { FIELD_BAD_VALUE, FIELD_WRONG_TYPE, FIELD_MISSING_KEY, FIELD_UNKNOWN_KEY };

struct field_reader {
	struct arena *a; /* holds what is read, which outlives the tree */
	struct diagnostics *errors;
	bool is_stored;	     /* the tree has the stored form */
	const char *context; /* stands before the key of each error, as "arm b"; or NULL */

	bool is_message;	      /* the tree is untrusted; see above */
	enum field_error first_error; /* set by the reader: the kind of the first error, if any */
};

/* How a node becomes a member. A module may define types of its own. */
struct field_type {
	const char *name; /* a singular noun, for help and errors: "integer" */
	unsigned kinds;	  /* of the nodes that read() takes */
	/* Returns false if the node does not fit. The reader then says what to give, unless this
	 * function has added a better error. */
	bool (*read)(struct field_reader *, const struct field_row *, const struct node *,
		     void *member);
	/* Returns NULL if the member has no value. Only a type that is stored needs it. */
	struct node *(*write)(struct arena *, const struct field_row *, const void *member);
	const char *syntax; /* shown after the name: "YYYY-MM-DD"; may be NULL */
};

enum { FIELD_TEXT_KINDS = NODE_WORD | NODE_STRING };

extern const struct field_type as_integer; /* int64_t; one out of range has no value */
extern const struct field_type as_decimal; /* int64_t, times `scale` */
extern const struct field_type as_date;	   /* int64_t: midnight UTC, in Unix milliseconds */
extern const struct field_type as_bool;	   /* bool */
extern const struct field_type as_choice;  /* enum: the index among `choices` */
extern const struct field_type as_text;	   /* struct str */
extern const struct field_type as_line;	   /* struct str without control characters */
extern const struct field_type as_string;  /* the same as a const char * */
extern const struct field_type as_name;	   /* struct str of a-z 0-9 - _ */
extern const struct field_type as_map;	   /* a struct with `rows`; absent, it has defaults */
extern const struct field_type as_node; /* const struct node *, borrowed, for the owner to read */
/* struct regex (base/regex.h). A message cannot contain one. */
extern const struct field_type as_pattern;

/* Reads the keys of @map into the struct at @base, and refuses all other keys.
 * Returns false if it has added an error. */
bool field_read(struct field_reader *, const struct field_row *rows, const struct node *map,
		void *base);

/* The two halves of field_read(), for a map whose keys stand in two tables. @more may be NULL. */
bool field_read_known(struct field_reader *, const struct field_row *rows, const struct node *map,
		      void *base);
void field_refuse_unknown(struct field_reader *, const struct field_row *rows,
			  const struct field_row *more, const struct node *map);

/* Reads the value of one row into the struct at @base. Returns false if it has added an error. */
bool field_read_value(struct field_reader *, const struct field_row *, const struct node *,
		      void *base);

/* Adds an error at @node, or at the key @below it, such as "models.critic". It names the line of
 * the deepest of these keys that exists. It returns false, for a type's read() to return. */
bool field_refuse(struct field_reader *, const struct node *, const char *below, const char *format,
		  ...) PRINTF_LIKE(4, 5);

/* For a type's read(): marks a node as having the wrong type, where `kinds` is too coarse to tell,
 * as with 1.5 for an integer. Returns false. */
bool field_wrong_type(struct field_reader *);

/* Whether the node is a JSON number with an integer value, such as 2 or 2.0. */
bool field_is_json_integer(const struct node *);

/* Whether the node's text is longer than the row's `max`. */
bool field_is_too_long(const struct field_row *, const struct node *);

/* Adds the stored form of the struct at @base to @map. It leaves out members without a value and
 * empty lists. Returns false if it has left out a required key. */
bool field_write(struct arena *, const struct field_row *rows, const void *base, struct node *map);

/* These two write() functions serve the types of other modules. */
struct node *field_write_text(struct arena *, const struct field_row *, const void *member);
struct node *field_write_map(struct arena *, const struct field_row *, const void *member);

/* Writes the type of a row and its constraints: "integer (1 to 8000 jobs)". */
void field_describe(const struct field_row *, struct buf *out);

/* Visits each row of the given format, and then the rows below it. @key is the whole key behind
 * @prefix, such as "models.NAME.prices[].valid_from". */
typedef void field_visit(void *owner, const char *key, const struct field_row *);
void field_walk(const struct field_row *rows, const char *prefix, field_visit *, void *owner);

#endif
