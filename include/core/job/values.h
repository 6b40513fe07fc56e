/*
 * core/job/values.h - reads and changes a text part by part, whether it is plain, has fields or is
 * typed. All results are in @a, or borrow from the text.
 */
#ifndef JOB_VALUES_H
#define JOB_VALUES_H

#include "core/check/catalog.h"
#include "core/job/fields.h"

/* The reverse of answer_join(). */
struct texts answer_split(struct arena *a, const struct profile *, const struct answer *);

/* Returns the text for people to read: see base/json/readable.h if it is typed. */
struct str answer_readable(struct arena *a, const struct answer *);

/* Returns all that the writer has written: the text, and then the keys that the profile's schema
 * does not declare. */
struct str answer_words(struct arena *a, const struct profile *, const struct answer *);

/* Returns the new text of field number @no, or of a key if that is -1. */
typedef struct str part_editor(struct arena *a, const void *owner, struct str text, int no);

/* Returns a copy in which @edit has seen each field, or each key and scalar. A number, boolean or
 * null becomes a string if its new text is no JSON. The result is not validated. */
struct answer answer_edit_parts(struct arena *a, const struct answer *, part_editor *edit,
				const void *owner);

#endif
