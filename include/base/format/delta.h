/*
 * base/format/delta.h - delta encoding: describes bytes by what they repeat of other bytes.
 *
 * A delta has `additions`, the bytes that no source has, and `ranges`, a JSON array of
 * [offset, length] in bytes. To decode it, concatenate all sources and then the additions, and copy
 * each range from the result. With the source "Dear Ann, " and the additions "hello", the ranges
 * [[0,10],[10,5]] give "Dear Ann, hello".
 *
 * These are the ADD and COPY instructions of VCDIFF (RFC 3284). The format is our own, because
 * PostgreSQL must decode it without an extension.
 */
#ifndef BASE_DELTA_H
#define BASE_DELTA_H

#include "base/core/arena.h"

/* Indexes @bytes in @a, so that a large source need not be indexed again for each target. */
const struct delta_index *delta_index_new(struct arena *a, struct str bytes);

struct delta_source {
	struct str bytes;
	size_t min_match;		 /* shorter matches are not copied from it */
	const struct delta_index *index; /* may be NULL; at most one source has one */
	bool is_skipped;		 /* nothing is copied from it */
};

struct delta {
	struct str additions, ranges; /* never absent */
};

/* Encodes @target in @a, in linear time. The same arguments always give the same delta. It finds
 * most repeats of a hundred bytes, but after a long stretch of new text, only those of a thousand.
 * A range may split a character. */
struct delta delta_encode(struct arena *a, const struct delta_source *, int n_sources,
			  struct str target);

#endif
