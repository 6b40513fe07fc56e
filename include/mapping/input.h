/*
 * mapping/input.h - turns the rows of an export into a job message.
 *
 * A row is a JSON object. An input binds the job's members and variables to the columns of a row.
 * It comes from a profile's `input` and `from`, from the names in a CSV header, or from the mapping
 * of a topic (mapping/mapping.h). config/manual/input.md is the manual.
 *
 * A column is named by its key, by a path such as "company.contacts.0.name", or by a JSON Pointer.
 * A path continues into a string that holds JSON. Unless it is a pointer, a key that differs only
 * in ASCII case matches if none matches exactly. In a file, so does the only key that is alike.
 */
#ifndef MAPPING_INPUT_H
#define MAPPING_INPUT_H

#include "core/job/message.h"
#include "core/job/predicate.h"
#include "core/job/profile.h"

#define DRAFT_FIELD_PREFIX "draft."

enum binding_kind {
	BINDING_MEMBER, /* of the job. "id" and "sources" may have several bindings. */
	BINDING_VARIABLE,
	BINDING_ITEM, /* a member of a list that has one item for each row of a group */
};

struct binding {
	struct str name; /* such as "language", "draft.subject", "balance" or "items.price" */
	struct str from; /* the column */
	enum binding_kind kind;
	const struct declaration *declaration; /* NULL: the value is copied as it is */
	const struct declaration *list;	       /* of a BINDING_ITEM */
};

enum { FILTER_CONDITIONS_MAX = 20 };

/* What it means that a row fails a condition. */
enum filter_role {
	FILTER_SELECTS,	   /* the row needs no output, as with a paid invoice */
	FILTER_OPTS_OUT,   /* its recipient refuses the campaign's emails */
	FILTER_MARKS_SENT, /* the user's system has recorded that its email was released */
};

/* What the filter has found in a row, or in any row of a group. Zero it first. For a job that it
 * keeps, `opt_out` and `is_opt_out_unreadable` are never set. */
struct filter_findings {
	uint32_t failed;	    /* a bit for each condition that is not met */
	uint32_t aged;		    /* those of them whose bound a count of days has run past */
	uint64_t opt_out;	    /* a hash of the cells that refuse the email; 0: none does */
	bool is_opt_out_unreadable; /* the row is invalid, unless another condition drops it */

	/* An opt-out's cell is blank or #N/A. That passes the filter, but a broken lookup looks the
	 * same, so it does not end an opt-out that is on record. */
	bool is_consent_blank;
};

enum yes_no { ANSWER_NONE, ANSWER_NO, ANSWER_YES };
/* "Days Overdue" rises as time passes, and "Days Left" falls. */
enum day_count { DAYS_NONE, DAYS_RISING, DAYS_FALLING };

/* See mapping/filter.h. */
struct filter_condition {
	struct str column;
	struct predicate test;
	enum yes_no opt_out, marks_sent; /* the profile's keys */
	enum filter_role role;
	enum yes_no drops;   /* in any spelling, if the predicate is `none_of` */
	bool is_strict;	     /* an opt-out of yes or no words, which drops unclear cells too */
	bool keeps_yes;	     /* in any spelling, because `one_of` lists it */
	enum day_count days; /* according to the heading */
	const struct binding *reader; /* of that column, or NULL; input_with_variables() sets it */
};

enum hidden_rows { HIDDEN_ROWS_UNSTATED, HIDDEN_ROWS_READ, HIDDEN_ROWS_SKIP };
extern const char *const hidden_rows_names[]; /* from HIDDEN_ROWS_READ on; NULL-terminated */
/* Any other word is HIDDEN_ROWS_UNSTATED. */
enum hidden_rows hidden_rows_named(struct str word);

/* A workbook's reader puts these in place of a value. A row is invalid if one of them is read. */
#define CELL_WITHOUT_RESULT "#NO_RESULT!"
#define CELL_MERGED_AMOUNT "#MERGED_AMOUNT!"

/* All strings are NUL-terminated. A profile's own input has only the bindings of members. */
struct input {
	const struct binding *binding;
	int n_binding;
	bool has_id_key; /* the profile has `id`, even if it names no column */
	bool group_rows;
	bool continuation_rows; /* a row without an id may add an item to the group above */
	bool unique_items;	/* of the rows that have the same item, only one adds it */
	struct str encoding;	/* of CSV files that are not Unicode; may be absent */
	struct str sheet;	/* of workbooks; may be absent */
	enum hidden_rows hidden_rows;
	const struct str *literal; /* NAME=VALUE, see struct job */
	int n_literal;
	const struct filter_condition *filter;
	int n_filter;
};

/* Whether the profile has `input` or a `from`, so that any JSON object can be a row. */
bool profile_describes_input(const struct profile *);

/* Returns @members in @a, with a binding for each variable of the profile. */
struct input input_with_variables(struct arena *a, const struct input *members,
				  const struct profile *);

bool binding_is_source(const struct binding *);

/* Returns the first binding of the member @name, or NULL. */
const struct binding *input_member(const struct input *, const char *name);

/* Whether @column is the top-level @key of a row, or a part of its value. */
bool column_is_in(struct str column, struct str key);
/* Whether the two differ only in ASCII case, and in white space or underscores between words. */
bool column_is_alike(struct str column, struct str key);
/* Whether a binding or the filter reads such a column. */
bool input_reads(const struct input *, struct str key);

/* Whether @object is a job message and not a row. It is a row if the input reads a key of it that
 * no message has. Otherwise it is a message if it has `variables`, or only a message's keys, of
 * which none is read as a variable. */
bool input_is_message(const struct input *, const struct json *object);

/* Returns the id of a row in @a, or absent if it has no valid one. *continues says whether it
 * has no id and all its values are in lists, so that it may belong to the row above. */
struct str input_row_id(struct arena *a, const struct input *, const struct json *row,
			bool *continues);

struct input_row {
	const struct json *object;
	int64_t no;	 /* for errors */
	bool is_dropped; /* it adds no item, and other values only where no other row has them */
	bool is_marked;	 /* it is dropped only by conditions that record the sending */
	bool is_hidden;	 /* in a workbook, and so dropped whatever the filter says */
	const char *why_dropped;  /* by its own cells; or NULL */
	struct texts date_orders; /* of its file; see job/value_doubts.h */
};

/*
 * Writes the job of one row, or of several with the same id, to *message in @a. An empty cell
 * agrees with any value. The items that come from the rows keep their order.
 *
 * job_read() may still reject the message. The place of an error here is a column:
 *
 *	DEAD_missing_field  the id has no value
 *	DEAD_wrong_type     a member is a list or an object
 *	DEAD_conflict       the rows disagree about a value outside the lists
 *	DEAD_too_large      the message is over MESSAGE_BYTES_MAX
 */
[[nodiscard]] enum dead_reason input_job(struct arena *a, const struct input *,
					 const struct input_row *, int n_row, struct str *message,
					 struct err *err);

/* Returns @message in @a with the items that came from grouped rows sorted, for comparing two jobs.
 * Releases before 0.5.0 submitted this form, so the sort order must never change. */
struct str input_sort_items(struct arena *a, const struct input *, struct str message);

/* Returns a message in @a with only the id of such rows, and the first source, profile and batch
 * that they have. It is absent if they have no valid id. */
struct str input_identity(struct arena *a, const struct input *, const struct input_row *,
			  int n_row);

/* Returns a note if a list of sources in @row has members that no model will see, such as the
 * speakers of a transcript. Otherwise it returns the absent string. */
struct str input_sources_note(struct arena *, const struct input *, const struct json *row);

#endif
