/*
 * core/loop/rejection.h - why a response was rejected, wholly or in part.
 *
 * The code is stored in step.rejected and is never erased, so it has nothing of the response. The
 * reason is stored in step.rejected_reason, which is personal data. Reviewers can read it, so it
 * quotes at most a name from the response, or the words that a check objects to.
 */
#ifndef LOOP_REJECTION_H
#define LOOP_REJECTION_H

#include "base/core/arena.h"
#include "base/core/err.h"

/* The code of a parser's error that a server would have prevented by enforcing the schema. */
#define BREAKS_SCHEMA "breaks_schema"

/* The code of a draft with a string that breaks off; see response/cut_string.h. */
#define CUT_STRING "cut_string"

struct rejection {
	struct str code; /* see the table in rejection.c; absent if the response was accepted */
	struct str reason;
	bool breaks_schema;
};

/* These allocate in @a. The first gives the code's general reason, which is absent if the code is
 * absent or unknown. The second has the code "format". */
struct rejection rejection_of_code(struct arena *a, struct str code);
struct rejection rejection_of_error(struct arena *a, const struct err *);

#endif
