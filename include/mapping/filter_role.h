/*
 * mapping/filter_role.h - tells what a condition of the filter means, from its keys or its heading.
 *
 * The role is derived whenever a profile is read, and is never stored, so it applies to every
 * version without changing its hash.
 */
#ifndef MAPPING_FILTER_ROLE_H
#define MAPPING_FILTER_ROLE_H

#include "mapping/input.h"

/* What a yes in a column says. */
enum heading { HEADING_OTHER, HEADING_REFUSAL, HEADING_CONSENT, HEADING_SENT };

/* @column is a heading or a path, in English, German, French, Spanish or Japanese. */
enum heading filter_heading(struct arena *scratch, struct str column);

/* Reads the words of a boolean. If @refusal is the answer that refuses an email, it also reads
 * words such as "granted" and "unsubscribed". */
enum yes_no filter_answer(struct arena *scratch, struct str text, enum yes_no refusal);

/* Sets the members from `role` to `days` of a condition whose predicate is complete. */
void filter_derive_role(struct arena *scratch, struct filter_condition *);

#endif
