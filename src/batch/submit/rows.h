/* batch/submit/rows.h - asks the database what each item does. */
#ifndef BATCH_SUBMIT_ROWS_H
#define BATCH_SUBMIT_ROWS_H

#include "items.h"

enum { ROWS_AT_ONCE = 500 };

/* Adds the item to a JSON list, as an input_row. */
void rows_put(const struct run *, struct json_out *, const struct item *);

/* Sets what up to ROWS_AT_ONCE items would do, and fails if one of them cannot be submitted.
 * Returns the profile of each one's job, in @a; that is absent if it has no job. */
const struct str *rows_plan(struct items *, struct arena *a, struct item *const *, int n);
/* The same for the items from @first on that @wants, without returning anything. With @applies, the
 * result holds until the open transaction ends, and jobs are canceled in it. */
void rows_plan_list(struct items *, struct item *first, bool (*wants)(const struct item *),
		    bool applies);

#endif
