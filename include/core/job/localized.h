/*
 * core/job/localized.h - a text of a profile that can differ by the job's language.
 *
 * Users write one string for all languages, or a map such as {pt-BR: .., pt: .., default: ..}.
 */
#ifndef JOB_LOCALIZED_H
#define JOB_LOCALIZED_H

#include "base/schema/field.h"

#define LOCALIZED_DEFAULT "default"

struct translation {
	struct str tag; /* a BCP 47 tag, or LOCALIZED_DEFAULT */
	struct str text;
};

struct localized {
	const struct translation *translation; /* sorted by tag */
	int n;
};

/* The field type of a struct localized. The row's `max` limits each text. */
extern const struct field_type as_localized;

/* Returns the text for job_spec.locale: for its region, its script, its language or the default, in
 * that order. A script may be implied, so zh-TW finds zh-Hant. Absent if none of them exists. */
struct str localized_text(const struct localized *, struct str locale);

/* For errors in a profile: returns the node of the text for @tag within the key's @node. */
const struct node *localized_node(const struct node *node, struct str tag);

#endif
