/*
 * core/loop/response/cut_string.h - detects a string of a draft that breaks off.
 *
 * If a model forgets to escape a quotation mark, a server that enforces JSON takes the mark for the
 * end of the string, and the response looks complete. The only trace is the space before the mark:
 *
 *	{"text": "We renamed the plan to "}
 */
#ifndef LOOP_RESPONSE_CUT_STRING_H
#define LOOP_RESPONSE_CUT_STRING_H

#include "core/loop/history.h"

/* Whether a string of the response to this call, before any trimming, ends with a letter or a colon
 * and then a space. It does not count if the job has that text, or if it is as short as a label and
 * the call has already asked about such an ending. */
bool string_is_cut(const struct history *, const struct call *, struct str);

#endif
