/*
 * loop/content.h - what a job says, apart from how an export spells it.
 *
 * The database keeps hashes of content. If you change a rule here, known rows look changed, and
 * rows without an id look new.
 */
#ifndef LOOP_CONTENT_H
#define LOOP_CONTENT_H

#include "base/digest.h"
#include "base/json.h"

/* Returns a string, number or boolean as text in @a, digit for digit. Anything else is absent. */
struct str content_text(struct arena *a, const struct json *value);

/* Whether @text is blank, or what exports write for a missing value: nan, NULL, #N/A and others.
 * Case counts, so Nan and Null are names. */
bool content_is_null(struct str text);

/* Returns @id in NFC, without invisible characters and outer blanks. It may borrow from @id. */
struct str content_clean_id(struct arena *a, struct str id);

/* Hashes the content of a job @message; submit, the worker and verify all use it. Content is
 * profile, task, language, variables, constraints, checks, sources, draft, issues, stakes, tenant
 * and data_subject.
 *
 * The order of members, missing values, runs of blanks and the case of a variable's name do not
 * count. A message that is not a JSON object gets the hash of its bytes. */
void content_sha(struct str message, uint8_t out[SHA_BYTES]);

#endif
