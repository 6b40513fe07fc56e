/*
 * io/llm/spool.h - an unlinked temporary file for the requests or the results of a provider batch.
 *
 * The first error is kept, so the caller checks only once, with spool_flush().
 */
#ifndef LLM_SPOOL_H
#define LLM_SPOOL_H

#include "base/core/str.h"

#include <stdio.h>

struct spool {		/* a zeroed one is closed */
	FILE *file;	/* NULL if it is closed or could not be created */
	int error;	/* the first errno since it was opened */
	size_t n_bytes; /* written by spool_write() */
	char *line;	/* the last line that was read */
};

/* Starts an empty file in @directory, in place of the previous one. */
void spool_open(struct spool *, const char *directory);
void spool_close(struct spool *);

void spool_write(struct spool *, struct str bytes);
/* Returns false unless everything was written, also what went directly to `file`. */
bool spool_flush(struct spool *);

/* For a flushed file of JSON lines: adds the last line break, which some servers leave out. Returns
 * false if the last line is cut, which HTTP does not reveal if a body ends with the connection. */
bool spool_end_line(struct spool *);

void spool_rewind(struct spool *);
/* Reads the next complete line, which is valid until the next call. If it is too long, a part of
 * its middle is missing and *is_cut is set. Returns false after the last line. */
bool spool_read_line(struct spool *, struct str *line, bool *is_cut);

#endif
