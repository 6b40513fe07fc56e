/*
 * core/loop/response/reasoning.h - skips the reasoning that a model wrote before its answer.
 *
 * A model puts its reasoning between tags such as <think> and </think>. The server should remove
 * that block, but many do not. Some chat templates put the opening tag into the prompt. In that
 * case the response starts inside the block, and has only the end tag.
 */
#ifndef LOOP_RESPONSE_REASONING_H
#define LOOP_RESPONSE_REASONING_H

#include "base/core/str.h"

/* Advances *at past the block that starts there, or returns false if none does. If the block is
 * unterminated, *at becomes s.n + 1. */
bool reasoning_skip(struct str s, size_t *at);

/* Returns the offset after a block that was opened in the prompt, or 0 if there is none. */
size_t reasoning_open(struct str response);

/* Returns @text trimmed and without its leading reasoning blocks. */
struct str reasoning_skip_leading(struct str text);

/* Like reasoning_skip_leading(), but also skips a block that was opened in the prompt. */
struct str reasoning_cut(struct str response);

#endif
