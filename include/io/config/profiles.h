/*
 * io/config/profiles.h - the profile versions loaded by a process.
 *
 * Versions come from profiles/ and prompts/ next to the settings file, from the user's own profiles
 * (config/settings.h), or from the database when a job is pinned to one. Versions are immutable.
 * Everything returned by these functions is valid until profiles_free().
 */
#ifndef CONFIG_PROFILES_H
#define CONFIG_PROFILES_H

#include "io/config/settings.h"

enum { PROFILE_NAME_BYTES_MAX = 64 };

struct profiles;

/* Loads all profile files, borrowing the settings. Returns NULL after reporting errors. If @only
 * names a profile, errors in any other profile are deferred until it is looked up. With "", the
 * errors in all profiles are deferred. */
[[nodiscard]] struct profiles *profiles_open(const struct settings *, const char *only,
					     struct diagnostics *);
/* Loads only the profile @name, from the text of a file that is not written yet. All arguments are
 * borrowed. Returns NULL if it has errors. */
[[nodiscard]] struct profiles *profiles_of_text(const struct settings *, struct str name,
						struct str yaml);
/* Returns a set without profiles, which borrows the settings. profiles_add() gives it the stored
 * version @json, as if a file had that: the whole profile or, if @arm is present, its next arm.
 * That returns ST_INVALID if the version cannot be read. */
struct profiles *profiles_new(const struct settings *);
enum status profiles_add(struct profiles *, struct str json, struct str arm, int64_t share,
			 struct err *err);
void profiles_free(struct profiles *); /* accepts NULL */

/* Returns the name of the only profile file, valid or not, or NULL if there are several or none. */
const char *profiles_sole_name(struct arena *a, const struct settings *);

/* Polls the files; call it once a second. If they have changed but have been stable since the last
 * call, reloads them and returns true. The reload is atomic: on error, nothing changes. */
bool profiles_refresh(struct profiles *, struct diagnostics *);

/* ---- versions loaded from files ---- */

/* Returns a profile without its arms. If it is unknown or invalid, sets *err and returns NULL. */
const struct profile *profiles_named(const struct profiles *, struct str name, struct err *err);

/* Reports each error that profiles_open() has deferred for @name. An unknown name has none. */
void profiles_report_deferred(const struct profiles *, struct str name, struct diagnostics *);

/* Like profiles_named(), but returns the job's arm if the profile has arms (job/arm.h). *arm is
 * set to the arm's name, or to the absent string. */
const struct profile *profiles_of_job(const struct profiles *, struct str name, struct str job_id,
				      struct str *arm, struct err *err);

/* Iterates over the profiles available to new jobs, with arms expanded. NULL past the end. */
const struct profile *profiles_at(const struct profiles *, int i);
/* Returns the name of that entry: "customer-letter", or "customer-letter/strict" for an arm. */
struct str profiles_name_at(const struct profiles *, int i);
/* Returns the share of that entry and sets *arm to its arm's name, or to the absent string. */
int64_t profiles_share_at(const struct profiles *, int i, struct str *arm);

/* Assigns all jobs to @arm in every profile that has it. Returns ST_INVALID if none does. */
enum status profiles_select_arm(struct profiles *, struct str arm, struct err *err);

/* Whether an entry of profiles_at() may call this model of the settings. */
bool profiles_use(const struct profiles *, const struct model *);
/* Appends the name of the first profile that uses the model to the provider error in *err. */
void profiles_annotate_error(const struct profiles *, const struct model *, struct err *err);

/* Checks that each mapping's profile exists, and that its variables match the declared ones. */
void profiles_check_mappings(const struct profiles *, struct diagnostics *);

/* Whether any profile file loaded since profiles_open() defined this exact tool command. */
bool profiles_allow_tool(const struct profiles *, const struct tool *);

/* ---- lookup by hash ---- */

/* Returns NULL if this version is not in memory. */
const struct profile *profiles_version(const struct profiles *, const uint8_t sha[SHA_BYTES]);

/* Like profiles_version(), but loads and caches an unknown version from its stored @json.
 * Returns ST_INVALID if @json is absent, invalid, or does not match the hash. */
enum status profiles_pinned(struct profiles *, const uint8_t sha[SHA_BYTES], struct str json,
			    const struct profile **out, struct err *err);

/* ---- accessors ---- */

const struct settings *profiles_settings(const struct profiles *);

#endif
