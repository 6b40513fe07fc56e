/*
 * core/loop/reading/chunks.h - the passages of long sources, among which a reader chooses.
 */
#ifndef LOOP_READING_CHUNKS_H
#define LOOP_READING_CHUNKS_H

#include "core/loop/step.h"

/* Spans count as in job/excerpts.h. */
struct chunk {
	struct span span;
	struct span heading; /* of its section, or its table's header; n is 0 if there is none */
	int64_t source_at;   /* where its source begins */
	int64_t frame_bytes; /* what a prompt needs for that source's fence, id and title */
	int source;
	int n_chosen; /* how many passes have chosen it */
};

/* Splits all sources into *n chunks in @a, in linear time. None has more than @max_bytes, and only
 * a source's last one has less than a third of that. They leave out only white space. */
struct chunk *chunks_split(struct arena *a, const struct job_spec *, size_t max_bytes, int *n);

struct reading {
	struct chunk *chunk;
	int n_chunk;
	int64_t chunk_bytes_max;
	int64_t pass, at; /* the current pass has read everything before this */
};

/* Returns the first chunk that ends after @at, which may be the end of the array. */
struct chunk *reading_chunk_after(const struct reading *, int64_t at);

/* Returns the chunk of @part after @previous, or NULL. Start with NULL. */
const struct chunk *reading_next_chunk(const struct reading *, struct part part,
				       const struct chunk *previous);

#endif
