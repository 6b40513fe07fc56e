/* batch/submit/chunk.h - the rows that travel through the steps together. */
#ifndef BATCH_SUBMIT_CHUNK_H
#define BATCH_SUBMIT_CHUNK_H

#include "revision/unsent.h"
#include "rows.h"

enum { CHUNK_JOBS = ROWS_AT_ONCE };

/* Rows that have been read, with their payloads, which are dropped after the last step. */
struct chunk {
	struct arena *arena;	   /* for the lines */
	const struct input *input; /* the columns that the profile reads */

	/* The valid rows. */
	struct item *item[CHUNK_JOBS];
	struct job_line line[CHUNK_JOBS];
	struct str unmarked[CHUNK_JOBS]; /* as in struct jobfile_line */
	int n;

	/* The dropped rows whose values must be compared with an email or an output. */
	struct item *dropped[CHUNK_JOBS + 1]; /* the last row may have two possible ids */
	struct newer_row dropped_row[CHUNK_JOBS + 1];
	int n_dropped;
};

struct chunk *chunk_new(struct run *);
void chunk_add(struct chunk *, struct item *, const struct job_line *, struct str unmarked);
/* Adds a valid row that was set aside, from its message. */
void chunk_read_again(struct run *, struct chunk *, struct item *, struct str message,
		      struct str unmarked);
void chunk_add_dropped(struct chunk *, struct item *, struct newer_row);
bool chunk_is_full(const struct chunk *);
void chunk_clear(struct chunk *);
/* Whether valid row @i is the first with its profile. */
bool chunk_begins_profile(const struct chunk *, int i);

/* Like content_sha(), but after input_sort_items(). */
void chunk_sorted_sha(const struct chunk *, struct str message, uint8_t out[SHA_BYTES]);
/* Whether a job with the hash @sha has the rows of @message, in any order. Without its @payload,
 * which may be absent, a job is recognized only if its items are sorted. */
bool chunk_has_same_rows(const struct chunk *, struct str message, struct str sha,
			 struct str payload);
/* The same by meaning, for the @message of valid row @i. @formatted is as in core/job/meaning.h. */
bool chunk_has_same_meanings(const struct chunk *, int i, struct str message, struct str payload,
			     struct str formatted);

/* An earlier release has left only the hash of its text for a pruned job. That may be the hash of
 * meaning_plain_message(), which counts if the profile reads it like the row itself. */
struct str chunk_plain_message(struct arena *, const struct job_line *);
bool chunk_reads_plainly(const struct run *, struct arena *, const struct job_line *);

#endif
