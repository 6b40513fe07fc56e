/*
 * loop/reasoning.h - what a model thought aloud before it answered. It is no part of its reply: what stands in it is not looked at.
 *
 * A model marks its thinking, `<think>` to `</think>` or the like (thought.c has the marks), and its server should take it away. Many do not,
 * and some chat templates put the first mark into the prompt: then the reply begins amid a thought, and only the last mark tells.
 */
#ifndef LOOP_REASONING_H
#define LOOP_REASONING_H

#include "base/str.h"

/* Moves *at behind the block that begins there. False: none does. One without an end leaves *at over the end of @s. */
bool reasoning_skip(struct str s, size_t *at);

/* Bytes of @reply up to the end of a thought that began before it; 0: it began with none. */
size_t reasoning_open(struct str reply);

/* @text without the blocks that it begins with, and without white space at its ends. */
struct str reasoning_skip_leading(struct str text);

/* What @reply says behind the thinking that it begins with; empty: nothing. */
struct str reasoning_cut(struct str reply);

#endif
