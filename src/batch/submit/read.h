/* batch/submit/read.h - turns the rows of the files into items. */
#ifndef BATCH_SUBMIT_READ_H
#define BATCH_SUBMIT_READ_H

#include "chunk.h"
#include "doubts.h"
#include "invalid.h"
#include "notices.h"

struct reader *read_open(struct items *, struct counts *, struct doubts *, struct invalid_rows *,
			 struct notices *);
/* Fills the empty chunk with the next rows. Returns false after the last chunk. */
bool read_chunk(struct reader *, struct chunk *);
/* Call this once the chunk's dropped rows are planned. A row that only a mark of sending has
 * dropped becomes a valid one if its email never left. */
void read_void_marks(struct reader *);
/* Call this once the chunk's valid rows are planned. It rejects those with ACTION_foreign. */
void read_reject_foreign_ids(struct reader *);
/* Call this after the last chunk. It fails if --again-id names an id without a valid row. */
void read_check_again_ids(const struct reader *);

#endif
