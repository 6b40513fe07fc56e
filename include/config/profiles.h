/*
 * config/profiles.h - the profile versions that a process knows.
 *
 * Some come from the files in profiles/ and prompts/ beside the settings. Others come from the
 * database, because jobs are pinned to them. A version never changes. All that these functions
 * return lives until profiles_free().
 */
#ifndef CONFIG_PROFILES_H
#define CONFIG_PROFILES_H

#include "config/settings.h"

struct profiles;

/* Reads all profile files. It borrows the settings. NULL: it has added errors. If @only names a
 * profile, the errors of the others are kept back until somebody asks for one of those. */
struct profiles *profiles_open(const struct settings *, const char *only,
			       struct diagnostics *) MUST_CHECK;
void profiles_free(struct profiles *); /* accepts NULL */

/* Looks at the files; call it once a second. It reads them again when they have changed and then
 * stood still since the last call, and returns true. It takes all of them or, with errors, none. */
bool profiles_refresh(struct profiles *, struct diagnostics *);

/* ---- the versions of the files ---- */

/* Returns a profile without its arms. NULL: it is unknown or invalid, and *err says which. */
const struct profile *profiles_named(const struct profiles *, struct str name, struct err *err);

/* The same, but of a profile with arms it returns the arm of this job (loop/arm.h). *arm is the
 * arm's name, or absent. */
const struct profile *profiles_of_job(const struct profiles *, struct str name, struct str job_id,
				      struct str *arm, struct err *err);

/* Lists what new jobs can run under: each profile, or its arms in its place. NULL: past the end. */
const struct profile *profiles_at(const struct profiles *, int i);
/* Returns the name of that entry: "customer-letter", or "customer-letter/strict" for an arm. */
struct str profiles_name_at(const struct profiles *, int i);

/* Gives all jobs the arm of this name, in each profile that has it. ST_INVALID: none has it. */
enum status profiles_select_arm(struct profiles *, struct str arm, struct err *err) MUST_CHECK;

/* Whether an entry of profiles_at() may call this model of the settings. */
bool profiles_use(const struct profiles *, const struct model *);
/* Adds to *err, an error of this model's provider, the first profile that needs the model. */
void profiles_annotate_error(const struct profiles *, const struct model *, struct err *err);

/* Whether a profile file has had a tool with this very command since profiles_open(). */
bool profiles_allow_tool(const struct profiles *, const struct tool *);

/* ---- versions by their hash ---- */

/* Returns NULL if this version is not in memory. */
const struct profile *profiles_version(const struct profiles *, const uint8_t sha[SHA_BYTES]);

/* The same, but it reads a new version from its stored text and keeps it.
 * ST_INVALID: @json is absent, invalid, or has another hash. */
enum status profiles_pinned(struct profiles *, const uint8_t sha[SHA_BYTES], struct str json,
			    const struct profile **out, struct err *err) MUST_CHECK;

/* ---- what comes with them ---- */

const struct settings *profiles_settings(const struct profiles *);

#endif
