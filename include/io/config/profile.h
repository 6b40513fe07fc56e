/*
 * io/config/profile.h - profile keys, and the stored form of a profile version.
 *
 * A profile file refers to models and prompts by name. The stored form is canonical JSON that
 * embeds them, so the `profile` table is enough to rerun a job. Its SHA-256 identifies the version.
 */
#ifndef CONFIG_PROFILE_H
#define CONFIG_PROFILE_H

#include "base/schema/field.h"
#include "core/job/profile.h"

extern const struct field_row profile_rows[];

/* Parses stored JSON into @a and validates it like a file. Returns NULL after reporting errors. */
[[nodiscard]] const struct profile *profile_read(struct arena *a, struct str canonical_json,
						 struct diagnostics *);

#endif
