/*
 * config/profile.h - the keys of a profile, and the text that is stored for a profile version.
 *
 * A file names its models and prompts. The stored text holds them in full, as canonical JSON, and
 * its SHA-256 names the version. So the `profile` table alone can run a job again.
 */
#ifndef CONFIG_PROFILE_H
#define CONFIG_PROFILE_H

#include "base/field.h"
#include "loop/profile.h"

extern const struct field_row profile_rows[];

/* Reads a stored text into @a, and checks it as a file is checked. NULL: it has added errors. */
const struct profile *profile_read(struct arena *a, struct str canonical_json,
				   struct diagnostics *) MUST_CHECK;

#endif
