/*
 * base/schema/field.h - a table-driven parser and validator for configuration and messages.
 *
 * Each row defines a key's name, type, description, struct member, default, range and unit:
 *
 *	{"lease_timeout_ms", &as_integer, "How long a worker may miss its heartbeats.",
 *	 MEMBER(struct settings, lease_timeout_ms), .fallback = "10000",
 *	 RANGE(1000, 600000), .unit = "ms"},
 *
 * A table ends with {0}. The same rows are used to read a tree (base/schema/node.h) into the
 * struct, to write the struct back as a tree, and to print the manuals (cmd/help.c). Errors have
 * the form "FILE:LINE: path.of.key: problem; fix". The reader does no I/O.
 *
 * A table describes two forms. Users write the given form. The program writes the stored form,
 * whose hash identifies a profile version and in which decimals and dates are integers.
 *
 * A message (a job or a decision) is untrusted input. With `is_message`, the reader rejects regular
 * expressions, keeps invalid values out of its errors because they may be personal data, and
 * abandons a list or map at its first error, so that rejecting a message costs no more than
 * accepting it. An optional member that is null or empty counts as omitted.
 */
#ifndef BASE_FIELD_H
#define BASE_FIELD_H

#include "base/schema/diagnostics.h"
#include "base/schema/node.h"

enum field_form { FIELD_BOTH_FORMS, FIELD_GIVEN, FIELD_STORED };

struct field_row {
	const char *key;
	const struct field_type *type; /* of the value, or of each item of a list */
	const char *about;	       /* description for the manuals, in full sentences */
	size_t offset;		       /* see MEMBER() */

	/* The default, as a user would write it. Without a default, a missing optional key leaves
	 * the member unchanged. */
	const char *fallback;
	bool required;

	int64_t min, max; /* range of the stored number, or of a string's bytes (max 0: no limit) */
	int64_t scale;	  /* a decimal is stored multiplied by this power of ten */
	const char *unit;
	const char *const *choices;   /* the allowed values, NULL-terminated */
	bool may_be_empty;	      /* "" is a value; otherwise it unsets an optional key */
	bool counts_characters;	      /* max counts code points, as JSON Schema does, not bytes */
	const struct field_row *rows; /* the keys of a map */

	/* For lists; see LIST(). The array is terminated by a zeroed item. */
	size_t item_bytes, count_offset;
	int min_items, max_items; /* max_items 0: no limit */
	bool is_unique;		  /* each item begins with a struct str that must be unique */
	bool has_commas;	  /* also accepts a comma-separated string, as used in flags */
	bool is_named;		  /* written as a map whose keys are the names of the items */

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
	struct arena *a; /* owns the values read, so that they outlive the tree */
	struct diagnostics *errors;
	bool is_stored;	     /* the tree is in stored form */
	const char *context; /* prefix for the key in each error, such as "arm b"; or NULL */

	bool is_message;	      /* the tree is untrusted; see above */
	enum field_error first_error; /* set by the reader: the kind of the first error, if any */
};

/* Converts between a node and a struct member. Modules may define additional types. */
struct field_type {
	const char *name; /* a singular noun, for help and errors: "integer" */
	unsigned kinds;	  /* mask of the node kinds that read() accepts */
	/* Returns false if the value is invalid. The reader then reports what was expected, unless
	 * this function has already added a more specific error. */
	bool (*read)(struct field_reader *, const struct field_row *, const struct node *,
		     void *member);
	/* Returns NULL if the member has no value. Required only for types that are stored. */
	struct node *(*write)(struct arena *, const struct field_row *, const void *member);
	const char *syntax; /* shown after the name: "YYYY-MM-DD"; may be NULL */
};

enum { FIELD_TEXT_KINDS = NODE_WORD | NODE_STRING };

extern const struct field_type as_integer; /* int64_t; out of range means unset */
extern const struct field_type as_decimal; /* int64_t, times `scale` */
extern const struct field_type as_date;	   /* int64_t: midnight UTC, in Unix milliseconds */
extern const struct field_type as_bool;	   /* bool */
extern const struct field_type as_flag;	   /* bool; false is not written */
extern const struct field_type as_choice;  /* enum: the index among `choices` */
extern const struct field_type as_text;	   /* struct str */
extern const struct field_type as_line;	   /* struct str without control characters */
extern const struct field_type as_string;  /* the same as a const char * */
extern const struct field_type as_name;	   /* struct str of a-z 0-9 - _ */
extern const struct field_type as_map;	   /* a struct with `rows`; defaults if omitted */
extern const struct field_type as_node; /* const struct node *, borrowed, for the caller to parse */
/* struct regex (base/text/regex.h). A message cannot contain one. */
extern const struct field_type as_pattern;

/* Reads the keys of @map into the struct at @base, and rejects all other keys. Returns false if it
 * has added an error. */
bool field_read(struct field_reader *, const struct field_row *rows, const struct node *map,
		void *base);

/* The two halves of field_read(), for a map whose keys are in two tables. @more may be NULL. */
bool field_read_known(struct field_reader *, const struct field_row *rows, const struct node *map,
		      void *base);
void field_reject_unknown(struct field_reader *, const struct field_row *rows,
			  const struct field_row *more, const struct node *map);

/* Reads the value of one row into the struct at @base. Returns false if it has added an error. */
bool field_read_value(struct field_reader *, const struct field_row *, const struct node *,
		      void *base);

/* Adds an error at @node, or at the key path @below it, such as "models.critic". The error has the
 * line number of the deepest of these keys that exists. Always returns false, for use in read(). */
bool field_reject(struct field_reader *, const struct node *, const char *below, const char *format,
		  ...) PRINTF_LIKE(4, 5);

/* For a type's read(): marks a node as having the wrong type, when `kinds` cannot detect that, as
 * with 1.5 for an integer. Returns false. */
bool field_wrong_type(struct field_reader *);

/* Whether the node is a JSON number with an integer value, such as 2 or 2.0. */
bool field_is_json_integer(const struct node *);

/* Whether the node's text is longer than the row's `max`. */
bool field_is_too_long(const struct field_row *, const struct node *);

/* Adds the stored form of the struct at @base to @map. Unset members and empty lists are omitted.
 * Returns false if a required key is omitted. */
bool field_write(struct arena *, const struct field_row *rows, const void *base, struct node *map);

/* These two write() functions are exported for types defined in other modules. */
struct node *field_write_text(struct arena *, const struct field_row *, const void *member);
struct node *field_write_map(struct arena *, const struct field_row *, const void *member);

/* Writes the type of a row and its constraints: "integer (1 to 8000 jobs)". */
void field_describe(const struct field_row *, struct buf *out);

/* Visits each row of the given form, followed by its nested rows. @key is @prefix plus the full key
 * path, such as "models.NAME.prices[].valid_from". */
typedef void field_visit(void *owner, const char *key, const struct field_row *);
void field_walk(const struct field_row *rows, const char *prefix, field_visit *, void *owner);

#endif
