/*
 * work/offsets.h - how far intake has come, by partition: all records under a mark are settled (a job, a duplicate or a dead letter
 * in PostgreSQL). Records settle in any order; a mark is raised over the settled ones at its front only.
 */
#ifndef WORK_OFFSETS_H
#define WORK_OFFSETS_H

#include "base/str.h"

struct offsets;

typedef void offsets_raised_fn(void *owner, struct str topic, int32_t partition,
			       int64_t next_offset);

struct offsets *offsets_new(offsets_raised_fn *, void *owner);
void offsets_free(struct offsets *);

/* A record was given to intake; offsets of a partition rise. */
void offsets_begin(struct offsets *, struct str topic, int32_t partition, int64_t offset);
/* Its row is committed. One that is not known (its partition went away meanwhile) is ignored. */
void offsets_settle(struct offsets *, struct str topic, int32_t partition, int64_t offset);
/* The consumer has passed everything under @next_offset, also offsets without a record; there is nothing over it. */
void offsets_pass(struct offsets *, struct str topic, int32_t partition, int64_t next_offset);
/* Each mark once more, for whoever did not heed or keep it. */
void offsets_report_again(struct offsets *);
/* The partition went away: what is still open will be given again, to whoever has it then. */
void offsets_drop(struct offsets *, struct str topic, int32_t partition);

#endif
