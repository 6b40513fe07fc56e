/*
 * mailing/batch/release_outlook.h - finds the pending jobs of a batch whose profile has changed.
 *
 * A job keeps its own profile version, so a change needs `rerun` before the release.
 */
#ifndef MAILING_BATCH_RELEASE_OUTLOOK_H
#define MAILING_BATCH_RELEASE_OUTLOOK_H

#include "base/json/json.h"
#include "io/config/settings.h"

/* Counts the jobs of @outlook whose version is not that of the profile's file. They are held, in
 * review or running. It reads only the member `versions`; see release_outlook() in SQL.
 * It cannot fail: a file with errors counts as changed, and without a file, the newest stored
 * version counts as the current one. */
int64_t release_outlook_count_changed(const struct json *outlook, const struct settings *);

#endif
