/* batch/submit/invalid.h - the invalid and filtered rows, which their batch remembers. */
#ifndef BATCH_SUBMIT_INVALID_H
#define BATCH_SUBMIT_INVALID_H

#include "counts.h"

struct invalid_rows *invalid_new(struct items *, struct counts *);
/* Counts an invalid or filtered row, and notes it for its batch. @id is NULL unless the row's id
 * could be read. @a is scratch. */
void invalid_add(struct invalid_rows *, struct arena *a, const struct jobfile_line *,
		 struct item *id, const char *reason, const struct err *why);
/* Notes only whom a hidden row is about, for look_alikes.c. @id may be NULL. */
void invalid_note_hidden(struct run *, struct arena *a, const struct jobfile_line *,
			 struct item *id);
/* Replaces what the batch remembers of such rows, in the open transaction. */
void invalid_store(const struct invalid_rows *);

#endif
