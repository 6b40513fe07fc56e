/* batch/submit/known_ids.h - finds the job that a row with a new id has under another one. */
#ifndef BATCH_SUBMIT_KNOWN_IDS_H
#define BATCH_SUBMIT_KNOWN_IDS_H

#include "chunk.h"

struct known_id {
	bool is_found;
	struct str id; /* absent if it was made from the content, and has been pruned with that */
	uint8_t first_key[UUID_BYTES]; /* only then */
};

/* Whether a planned item may have such an id. */
bool known_id_is_possible(const struct item *);
/* Returns one result for each item, in @a. @line has the rows of valid items, or is NULL. */
const struct known_id *known_ids_find(struct items *, struct arena *a, struct item *const *item,
				      const struct job_line *line, int n);

#endif
