/*
 * admin/send_outlook.h - finds the pending jobs of a batch whose profile's `send` has changed.
 *
 * A job is emailed as its own profile version says, so a change needs `rerun` before the release.
 */
#ifndef ADMIN_SEND_OUTLOOK_H
#define ADMIN_SEND_OUTLOOK_H

#include "base/json/json.h"
#include "config/profiles.h"

/* Counts the jobs of @outlook, a result of release_outlook() in sql/routines/emails.sql, whose
 * profile has gained, lost or changed `send` or its layout. They are held, in review or running.
 * If @profiles is NULL or lacks a profile, its newest stored version counts as the current one. */
int64_t send_outlook_count_changed(const struct json *outlook, const struct profiles *profiles);

#endif
