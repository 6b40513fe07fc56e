/*
 * base/os/progress.h - reports progress on stderr: a bar on a terminal, and lines elsewhere.
 */
#ifndef BASE_OS_PROGRESS_H
#define BASE_OS_PROGRESS_H

#include "base/core/buf.h"

enum { PROGRESS_BYTES_MAX = 80 };

struct progress {
	bool is_terminal; /* so the line is redrawn in place */
	bool has_line;
	int64_t shown_mono_ms, last_part;
	char last_text[PROGRESS_BYTES_MAX]; /* avoids logging the same line twice */
};

struct progress progress_start(void);

/* Shows the text, unless the last one is too recent. A terminal also gets a bar, unless @whole is
 * 0. */
void progress_show(struct progress *, int64_t part, int64_t whole, const char *format, ...)
	PRINTF_LIKE(4, 5);

/* Shows "PART of WHOLE WHAT". If any progress was shown, the final count stays visible. */
void progress_show_count(struct progress *, int64_t part, int64_t whole, const char *what);

/* Removes the bar. Call it before printing anything else. */
void progress_clear(struct progress *);

#endif
