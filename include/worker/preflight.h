/*
 * worker/preflight.h - checks whether a worker with these settings finds what it needs. It changes
 * nothing and calls no model. Every function blocks.
 */
#ifndef WORKER_PREFLIGHT_H
#define WORKER_PREFLIGHT_H

#include "config/profiles.h"

struct cluster;

/* ---- for a worker that starts ---- */

/* Checks the tools and the database. Without this, a worker would look alive while it can finish no
 * job. Returns ST_DOWN if the database does not let it in, and ST_INVALID if the schema is wrong or
 * a tool does not answer. */
enum status preflight_start(const struct settings *, const struct profiles *,
			    struct err *err) MUST_CHECK;

/* Logs the notes of preflight_options(), and each topic that is missing or denied. That does not
 * stop the worker, because a person can fix it while the worker runs. */
void preflight_log(const struct settings *, struct cluster *);

/* ---- for `draftmill check config` ---- */

/* Checks the login, the schema, and that this user may add to the trail but not change it. */
void preflight_database(const struct settings *, struct diagnostics *);

/* Checks the login, that all topics are there, and the rights to them and to the group. */
void preflight_broker(const struct settings *, struct diagnostics *);

/* Notes the options that trigger a bug of this librdkafka with some brokers. */
void preflight_options(const struct settings *, struct diagnostics *notes);

/* Checks that each tool of a profile answers an empty text, in its sandbox. */
void preflight_tools(const struct settings *, const struct profiles *, struct diagnostics *);

#endif
