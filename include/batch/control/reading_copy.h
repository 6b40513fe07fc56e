/*
 * batch/control/reading_copy.h - a text for someone else to read, with nothing that a sender could
 * use.
 *
 * It is the draft, because a template prints private values. A draft can still have them, as when a
 * reviewer has typed one, so these are masked: the job's private values, its links, and any email
 * address. The job's number stands for its id, which may be an address or a phone number.
 */
#ifndef BATCH_CONTROL_READING_COPY_H
#define BATCH_CONTROL_READING_COPY_H

#include "revision/revision.h"

/* Turns a result of current_text() into a row for tools/export/export.h, in @a. The row has no text
 * if the job cannot be read. @profiles, which may be NULL, caches the profile versions. */
struct str reading_copy(struct arena *a, struct profiles *profiles, struct str json);

#endif
