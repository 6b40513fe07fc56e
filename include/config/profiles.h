/*
 * config/profiles.h - the profile versions that a process knows. Some come from the files in profiles/
 * and prompts/ beside the settings. Others come from the database, because jobs are pinned to them.
 *
 * A version never changes, and it lives until profiles_free().
 */
#ifndef CONFIG_PROFILES_H
#define CONFIG_PROFILES_H

#include "check/schema/schema.h"
#include "config/settings.h"

struct profiles;

/* Loads every *.yaml there. NULL: there are faults. @only: those of this profile alone; what is wrong with another is told to who names it.
 * NULL: those of all. */
struct profiles *profiles_open(const struct settings *, const char *only,
			       struct faults *) MUST_CHECK;
void profiles_free(struct profiles *); /* NULL is fine */

/* Looks at the files; call it once a second. It reads them again when they have changed and then
 * stood still since the last call, and returns true. It takes all of them or, with faults, none.
 * The names of arms that were returned earlier become invalid. */
bool profiles_refresh(struct profiles *, struct faults *);

/* Without its arms. NULL: there is none, and *err says so, with a suggestion. */
const struct profile *profiles_named(const struct profiles *, struct str name, struct err *err);
/* The one that a job of this id runs under: of a profile with arms its arm by loop/arm.h, whose name goes to *arm; absent: it has none. */
const struct profile *profiles_of_job(const struct profiles *, struct str name, struct str job_id,
				      struct str *arm, struct err *err);
/* All that jobs may run under, one after the other: each profile, or in its place its arms. NULL past the end. */
const struct profile *profiles_at(const struct profiles *, int i);
/* Its name, "customer-letter", or with that of the arm, "customer-letter/strict". Lives as long as they do. */
struct str profiles_name_at(const struct profiles *, int i);
/* From now on all jobs run under the arm of this name, where their profile has it. ST_INVALID: none has. */
enum status profiles_take_arm(struct profiles *, struct str arm, struct err *err) MUST_CHECK;

/* NULL: this version is not in memory. */
const struct profile *profiles_version(const struct profiles *, const uint8_t sha[SHA_BYTES]);
/* The same, but a new version is read from its stored text and kept. ST_INVALID: that fails. */
enum status profiles_pinned(struct profiles *, const uint8_t sha[SHA_BYTES], struct str json,
			    const struct profile **out, struct err *err) MUST_CHECK;

/* Whether a profile file has had a tool with this very command since profiles_open(). */
bool profiles_allow_tool(const struct profiles *, const struct tool *);

/* Reads the stored text of version @sha into @a. NULL: @json is absent, invalid or another one. */
const struct profile *profile_read_stored(struct arena *a, const uint8_t sha[SHA_BYTES],
					  struct str json, struct err *err);

/* Whether any of them calls this model. */
bool profiles_use(const struct profiles *, const struct model *);

const struct schema *profiles_job_schema(const struct profiles *);
/* The same for a command that reads no profile files. It lives in @a. */
const struct schema *job_schema_read(struct arena *a);
const struct settings *profiles_settings(const struct profiles *); /* that they were made with */

#endif
