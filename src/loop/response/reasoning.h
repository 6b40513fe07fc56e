/*
 * loop/response/reasoning.h - skips the reasoning that a model wrote before its answer.
 *
 * A model puts its reasoning between tags such as <think> and </think>. Its server should remove
 * that block, but many do not. Some chat templates put the opening tag into the prompt. Then the
 * response begins within the block, and only the end tag shows it.
 */
#ifndef LOOP_RESPONSE_REASONING_H
#define LOOP_RESPONSE_REASONING_H

#include "base/str.h"

/* Moves *at past the block that begins there. False: none does. If the block does not end, *at
 * becomes s.n + 1. */
bool reasoning_skip(struct str s, size_t *at);

/* The offset after a block that began in the prompt; 0 if there is none. */
size_t reasoning_open(struct str response);

/* @text without the blocks that it begins with, and without white space at its ends. */
struct str reasoning_skip_leading(struct str text);

/* What @response says after all reasoning at its start, also such as began in the prompt. */
struct str reasoning_cut(struct str response);

#endif
