/* ui/profile_files.h - lets an operator's request use the profile files. */
#ifndef UI_PROFILE_FILES_H
#define UI_PROFILE_FILES_H

#include "io/config/profiles.h"
#include "request.h"

/* Reads the profile files afresh. Returns NULL, with a sentence in *error, if they cannot be read
 * or if @name is not NULL and names no valid profile. The caller calls profiles_free(). */
struct profiles *request_profiles(struct ui_request *, const char *name, const char **error);

/* Adds `profiles`, the valid ones as [{name, version, task, mean_usd, limit_usd, is_first,
 * is_chosen}]. `is_chosen` marks the one named @chosen, or the only one if that is NULL.
 * @costs maps names to `mean_usd`, and may be NULL. */
void request_put_profiles(struct ui_request *, const char *chosen, const struct json *costs);

#endif
