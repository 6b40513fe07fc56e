/*
 * core/loop/reading/reading.h - chooses the excerpts of sources that do not fit a job's models.
 *
 * The sources are split into chunks. In the first pass, each call shows the reader a part of them,
 * and it returns the numbers of those that bear on the task. While they are too long, up to two
 * more passes choose among them. The reader gets no quota, so that what it leaves out is what the
 * text does not need. If they are still too long, the program drops some, and the job needs review.
 *
 * Steps store spans and not numbers, so a replay does not depend on how sources are split.
 */
#ifndef LOOP_READING_READING_H
#define LOOP_READING_READING_H

#include "chunks.h"
#include "core/loop/parsed_response.h"

/* Whether a job that may be read in parts cannot fit its models' windows, or its own limits. */
bool reading_is_needed(const struct history *);

/* Sets history->reading, unless it is set. A job that has excerpts continues with those. */
void reading_begin(struct history *);

/* Returns the next part to read. Its span is empty if the reading is over. */
struct part reading_next_part(const struct history *);

/* Parses a reader's response into out->chosen. Returns false, and sets *why, if it is invalid. */
bool reading_parse(const struct history *, const struct call *, struct str response,
		   struct parsed_response *out, struct rejection *why);

/* Records that @part has been read, and what was chosen in it. */
void reading_note(struct history *, struct part part, const struct span *chosen, int n);

/* Returns what has been chosen and fits, with its headings. It has no spans if nothing was. */
struct excerpts reading_excerpts(const struct history *);

/* Notes that @call was too long for its model. Returns false if less of the sources cannot help. */
bool reading_shrink(struct history *, const struct call *);

#endif
