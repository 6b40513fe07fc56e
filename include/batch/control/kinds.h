/*
 * batch/control/kinds.h - counts the rows that get the standard text and those that a model writes,
 * and finds what is wrong with that division, for `try` and `submit`.
 */
#ifndef BATCH_CONTROL_KINDS_H
#define BATCH_CONTROL_KINDS_H

#include "base/os/terminal.h"
#include "io/config/job_line.h"
#include "io/context.h"

/* Set `arena`, and zero the rest. */
struct kinds {
	struct arena *arena;
	int64_t n_standard, n_model;
	bool has_standard; /* some row's profile has a standard text */
	struct finding *findings;
};

/* Counts a valid row. */
void kinds_add(struct kinds *, const struct job_line *, int64_t row_no);

/*
 * Returns the result as JSON in the arena, or the absent string unless has_standard:
 *
 *	standard, model  the counts
 *	warnings         [{code, name, rows, row, detail}]; `row` and `detail` are of an example
 *	unused           the values that the text ignores, but that do not set any row apart
 *
 * The codes are those of job/standard.h, and two for ignored values:
 * `ignored`, and `unusual` if most rows have the same one, which is in the member `usual`.
 */
struct str kinds_json(const struct kinds *);

/* These write the same for people: the counts on one line, and the warnings as a note. */
void kinds_put_counts(int64_t n_standard, int64_t n_model, struct terminal *);
void kinds_warn(const struct kinds *, struct context *);

/* Explains a value of job.standard in words that follow "Written", in @a. */
struct str kinds_explain(struct arena *a, struct str standard);

#endif
