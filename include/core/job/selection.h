/*
 * core/job/selection.h - the part of a draft that a check or a stakes rule reads.
 *
 * That is all of a plain draft, one field, or some values of a typed draft with a blank line
 * between them. Keys and punctuation are never read.
 */
#ifndef JOB_SELECTION_H
#define JOB_SELECTION_H

#include "core/check/evidence_members.h"
#include "core/check/schema.h"
#include "core/job/fields.h"
#include "core/job/job.h"

/* ---- paths ---- */

/* Whether an output of the schema can have a value at @path. If not, *err says what it has. */
[[nodiscard]] bool path_is_in_schema(const struct schema *, struct str path, struct err *err);

/* The same for all paths and members that a check names. On failure, *key is the wrong one. */
[[nodiscard]] bool check_fits_schema(const struct check *, const struct schema *schema_or_null,
				     const char **key, struct err *err);

/* Whether the schema lets each item leave out its page, or set it to null. */
bool evidence_page_may_be_null(const struct evidence_members *, const struct schema *);

struct path_match {
	const struct json_node *node;
	struct json_path missing; /* the steps that lead from `node` to an absent value, if any */
};

struct path_matches {
	const struct path_match *item;
	int n;
};

/* Follows a path, which may be absent for the root. A list that is absent or null has no items. */
struct path_matches path_matches_of(struct arena *a, const struct json_node *root, struct str path);

/* Returns the scalars at or below @path, in @a. NULL stands for an absent value, a null or an empty
 * container. */
const struct json_node *const *path_scalars(struct arena *a, const struct json_node *root,
					    struct str path, int *n);

/* ---- selections ---- */

/* What a value is to the checks that declare evidence members. A place is a page or a source. */
enum evidence_role { EVIDENCE_NONE, EVIDENCE_QUOTE, EVIDENCE_PLACE };

/* A draft, and what its profile says about its values. */
struct draft_values {
	struct arena *arena; /* for all selections */
	const struct profile *profile;
	const struct answer *draft;
	struct markdown_parts markdown;
	const struct json_node *root;	      /* NULL unless it is typed; so are the next three */
	const struct value_schema *described; /* for each node */
	const bool *is_markdown;	      /* likewise */
	const enum evidence_role *evidence;   /* likewise */
};

struct draft_values draft_values_of(struct arena *a, const struct profile *,
				    const struct job_spec *, const struct answer *draft);

struct selection_piece {
	int64_t at;	    /* in the selection */
	struct span source; /* in the draft */
};

struct selection {
	struct figure_text figures; /* its text and its JSON numbers */
	struct markdown_parts markdown;
	struct span subject, body;
	const struct selection_piece *piece;
	int n_piece;
};

/* Returns a field of a draft that is not typed, or all of it if @field is NULL. */
struct selection selection_of_field(const struct draft_values *, const struct field *field);

/* Whether a check reads the `quote` of evidence members without naming it. Only those that limit
 * what an output contains do. The others would fail a source's figures, placeholders or style. */
bool check_reads_quotations(const struct check *);

/* Returns what a check reads at these places of a typed draft. */
struct selection selection_of_matches(const struct draft_values *, const struct check *,
				      struct path_matches);

/* Returns the part of any draft whose figures matter, so without what `grounding` exempts. */
struct selection selection_of_figures(struct arena *a, const struct profile *, const struct job *,
				      const struct answer *draft);

/* Returns the figures of a selection, which are in order, with their spans in the draft. */
struct figures selection_source_figures(struct arena *a, const struct selection *, struct figures);

#endif
