/*
 * core/loop/reading/chunks.h - the passages of long sources, among which a reader chooses.
 */
#ifndef LOOP_READING_CHUNKS_H
#define LOOP_READING_CHUNKS_H

#include "base/core/arena.h"
#include "core/check/job_spec.h"

/* Spans count as in job/excerpts.h. */
struct chunk {
	struct span span;
	struct span heading; /* the last one that begins before it; its n is 0 if there is none */
	int64_t page, heading_page;
	int64_t source_at; /* where its source begins */
	int source;
	int n_chosen; /* how many passes have chosen it */
};

/* Splits all sources into *n chunks in @a, in linear time. None has more than @max_bytes, and only
 * a source's last one has less than a third of that. They leave out only white space. */
struct chunk *chunks_split(struct arena *a, const struct job_spec *, size_t max_bytes, int *n);

#endif
