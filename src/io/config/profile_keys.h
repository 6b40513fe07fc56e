/*
 * io/config/profile_keys.h - the struct filled by profile_rows, and the steps that build a profile.
 */
#ifndef CONFIG_PROFILE_KEYS_H
#define CONFIG_PROFILE_KEYS_H

#include "core/job/predicate.h"
#include "core/job/variables.h"
#include "io/config/profile.h"
#include "io/config/profile_file.h"

/* A profile, and the keys that matter only while it is read. */
struct profile_keys {
	struct profile profile;
	int64_t version; /* of the stored form */

	/* Set only from a file. A file also sets only the `name` of each model in `profile`. */
	struct str prompt_file[N_ROLES], repair_file, approach_file[CANDIDATES_MAX], compare_file;
	struct texts disabled_checks;
	struct profile_arm *arm;
	int n_arm;
};

/* Reads a file or stored tree into a new struct. May report errors. */
struct profile_keys *profile_read_keys(struct field_reader *, const struct node *root);

/* Validates constraints across keys. Returns false on error. */
bool profile_check_rules(struct field_reader *, const struct node *root, const struct profile *);

/* Writes the stored JSON and its hash into the profile. Returns false on error. */
bool profile_write_version(struct field_reader *, const struct node *root, struct profile_keys *);

/* ---- profile_defaults.c ---- */

extern const char *const default_check_names[]; /* NULL at the end */

/* Only for a profile from a file, once it has its prompts. May report errors. */
void profile_add_default_checks(struct field_reader *, const struct node *root,
				struct profile_keys *);

/* ---- profile_input.c ---- */

enum { COLUMN_BYTES_MAX = 1000 }; /* of a column's name or path */

extern const struct field_type as_input; /* const struct input *, or NULL */
extern const struct field_row input_rows[];

/* ---- profile_predicate.c ---- */

enum { RULE_BYTES_MAX = 200, LISTED_MAX = 100 };

extern const struct field_type as_bound, as_emptiness;

/* clang-format off */
/* The rows of the struct predicate that @type has as its member `test`. */
#define PREDICATE_ROWS(type) \
	{"one_of", &as_text, "Values that match, ignoring case and character width.", \
	 LIST(type, test.one_of, test.n_one_of), .max = RULE_BYTES_MAX, .may_be_empty = true, \
	 .min_items = 1, .max_items = LISTED_MAX}, \
	{"none_of", &as_text, \
	 "Instead of `one_of`: the only values that do not match. A missing value matches.", \
	 LIST(type, test.none_of, test.n_none_of), .max = RULE_BYTES_MAX, .may_be_empty = true, \
	 .min_items = 1, .max_items = LISTED_MAX}, \
	{"at_least", &as_bound, "Instead of a list: the lowest number that matches.", \
	 MEMBER(type, test.at_least)}, \
	{"at_most", &as_bound, "Instead of a list: the highest number that matches.", \
	 MEMBER(type, test.at_most)}, \
	{"empty", &as_emptiness, \
	 "Instead of a list or bounds: whether the value must be missing, or must be present.", \
	 MEMBER(type, test.empty)}
/* clang-format on */

/* Validates the predicate that those rows have read from @node, and folds its list. */
bool profile_complete_predicate(struct field_reader *, const struct node *node, struct predicate *);

/* ---- profile_variables.c ---- */

extern const struct field_type as_declaration; /* struct declaration */
extern const struct field_row declaration_rows[];

/* Adds the columns that currency_from and zone_from imply, and makes the members of a private list
 * private. The stored form already has both. */
void profile_complete_variables(struct arena *a, struct profile *);

/* Validates the formulas of the variables, and sets what follows from them, in either form. */
void profile_complete_formulas(struct field_reader *, const struct node *root, struct profile *);

/* Validates the names of the variables, and every key that refers to one. */
void profile_check_variables(struct field_reader *, const struct node *root,
			     const struct profile *);

/* Validates the condition @node about the variable @name. */
void profile_check_condition(struct field_reader *, const struct node *node, const struct profile *,
			     struct str name, const struct predicate *);

/* ---- profile_template.c ---- */

/* Read and write a map of texts by field. */
bool profile_read_field_texts(struct field_reader *, const struct node *,
			      const struct field_template **out, int *n);
struct node *profile_write_field_texts(struct arena *a, const struct field_template *, int n);

/* Validates the placeholders in the @text for @field, and adds those of the field to *n_field. */
[[nodiscard]] bool profile_check_template_lines(const struct profile *, struct str field,
						struct str text, int *n_field, struct err *err);

extern const struct field_type as_templates; /* the member is the whole struct profile */

/* Takes the fields that a template fixes out of `field`. The stored form already has both lists. */
void profile_find_fixed_fields(struct arena *a, struct profile *);

/* Validates each template against the profile's fields and variables. */
void profile_check_templates(struct field_reader *, const struct node *root,
			     const struct profile *);

/* ---- profile_schema.c ---- */

extern const struct field_type as_schema; /* the member is the whole struct profile */

/* If `output_schema` names a file, replaces that name in the tree with the file's content. Returns
 * false on error. */
bool profile_insert_schema(struct field_reader *, const struct node *root, const struct settings *);

/* ---- profile_members.c ---- */

/* A value of a typed draft that a template prints. */
struct printed_member {
	struct str path; /* with the [] that the template may leave out */
	struct str list; /* the path of the list that it is in, or absent */
	bool is_optional;
};

/* Finds the value at the path @name, and allocates the result in @a. */
[[nodiscard]] bool profile_find_member(struct arena *a, const struct profile *, struct str name,
				       struct printed_member *out, struct err *err);

/* Sets the `text` of a typed profile's templates; see struct field_template. */
void profile_resolve_templates(struct field_reader *, const struct node *root, struct profile *);

/* Whether a typed profile's outputs satisfy its schema with a template for @field. */
[[nodiscard]] bool profile_allows_template(const struct profile *, struct str field,
					   struct err *err);

/* ---- profile_standard.c ---- */

extern const struct field_type as_standard; /* const struct standard_text *, or NULL */
extern const struct field_row standard_rows[];

/* Only for a profile that has `standard_text`. */
void profile_check_standard(struct field_reader *, const struct node *root, const struct profile *);

/* ---- profile_send.c: the functions are only for a profile that has `send` ---- */

extern const struct field_type as_send; /* const struct send_rules *, or NULL */
extern const struct field_row send_rows[];

/* Reads the layout that a profile file names, or takes the default one. */
void profile_read_layout(struct field_reader *, const struct node *root, const struct settings *,
			 struct profile *);

void profile_check_send(struct field_reader *, const struct node *root, const struct profile *);

#endif
