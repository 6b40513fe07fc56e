/*
 * io/llm/window.h - the tokens of the calls that began in the last five minutes, for limit.c.
 */
#ifndef LLM_WINDOW_H
#define LLM_WINDOW_H

#include <stdint.h>

enum { WINDOW_PERIODS = 61 }; /* of five seconds each, including the current one */

struct window { /* empty if it is zeroed */
	struct window_period {
		int64_t no; /* counts from the start of the monotonic clock */
		int64_t tokens;
		int64_t per_minute; /* this worker's rate at that time; 0 if it was not noted */
	} period[WINDOW_PERIODS];
};

void window_note_rate(struct window *, int64_t per_minute, int64_t now);
/* Counts a call that began at that time, or corrects its count. */
void window_add(struct window *, int64_t tokens, int64_t began_mono_ms);
/* Returns 0 if a call of @tokens fits, or else the time after which to ask again. Any call fits
 * into an empty window. @per_minute is this worker's current rate. */
int64_t window_wait_ms(const struct window *, int64_t tokens, int64_t per_minute, int64_t now);

#endif
