/*
 * loop/refine/mention.h - finds where a text mentions an entity or the value of a variable.
 * Everything lives in the arena that finder_new() was given.
 */
#ifndef LOOP_REFINE_MENTION_H
#define LOOP_REFINE_MENTION_H

#include "check/entity/read.h"
#include "loop/job.h"

struct mention {
	uint64_t key;	       /* equal for all spellings */
	uint64_t figure;       /* the key of an amount's number without its unit; else `key` */
	uint32_t at, end;      /* bytes of the text */
	enum entity_kind kind; /* ENTITY_word: the value of a variable */
	enum entity_claim claim;
};

struct mentions {
	struct mention *item; /* ordered by `at` */
	size_t n, capacity;
};

struct finder;

/* Prepares the search for those variables of the job that can stand in a text of @text_bytes. */
struct finder *finder_new(struct arena *, const struct job *, size_t text_bytes);
/* The bytes of the longest value that the finder looks for. */
size_t finder_longest(const struct finder *);
struct mentions finder_read(struct finder *, struct str text);

#endif
