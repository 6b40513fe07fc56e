/*
 * config/blind.h - the texts of a blind test: honest ones, and twins of them with a known fault.
 * They lie in blind.yaml beside a profile's samples. `draftmill help blind` lists its keys.
 */
#ifndef CONFIG_BLIND_H
#define CONFIG_BLIND_H

#include "config/profiles.h"
#include "loop/history.h"

#define BLIND_FILE "blind.yaml"

struct blind_text {
	const char *place; /* "FILE:LINE" */
	const struct job *job;
	struct draft draft;
	struct str category; /* of its fault; absent: it is honest */
	int honest;	     /* the index of its honest twin, or its own */
};

extern const struct field_row blind_rows[];

/* Reads all texts of a profile into @a. Twins follow their honest text. False: it added faults. */
bool blind_read(struct arena *a, const struct profiles *, const struct profile *,
		const struct blind_text **out, int *n, struct faults *) MUST_CHECK;

#endif
