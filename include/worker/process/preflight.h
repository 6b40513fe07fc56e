/*
 * worker/process/preflight.h - checks that the database, the broker and the tools are usable with
 * these settings. The checks change nothing and call no model. Every function blocks.
 */
#ifndef WORKER_PROCESS_PREFLIGHT_H
#define WORKER_PROCESS_PREFLIGHT_H

#include "io/config/profiles.h"

struct cluster;
struct topic;

/* ---- at worker startup ---- */

/* Checks the tools and the database, so that a worker does not look healthy while it cannot finish
 * any job. Returns ST_DOWN if it cannot connect to the database, and ST_INVALID if the schema is
 * wrong or a tool fails its self-test. */
enum status preflight_start(const struct settings *, const struct profiles *, struct err *err);

/* Logs the warnings of preflight_options(), and each topic that is missing or not authorized.
 * Neither stops the worker, because an operator can fix them while it runs. */
void preflight_log(const struct settings *, struct cluster *);

/* ---- for `draftmill check config` ---- */

/* Checks the login, the schema, and that this user can append to the audit trail but not modify
 * it. Returns whether it could connect. */
bool preflight_database(const struct settings *, struct diagnostics *);

/* Reports asynchronous standbys, and settings that let the database lose commits. */
void preflight_durability(const struct settings *, struct diagnostics *notes);

/* Checks the login, that all topics exist, and access to the topics and the consumer group.
 * Returns what it found for each of topics_needed(), or NULL if it could not connect. */
const struct topic *preflight_broker(const struct settings *, struct diagnostics *);

/* Reports each of those @topics that has fewer in-sync replicas than replicas. */
void preflight_replicas(const struct settings *, const struct topic *topics,
			struct diagnostics *notes);

/* Reports options that trigger a known bug in this librdkafka version with some brokers. */
void preflight_options(const struct settings *, struct diagnostics *notes);

/* Runs each tool of each profile in its sandbox on empty input, and validates its output. */
void preflight_tools(const struct settings *, const struct profiles *, struct diagnostics *);

#endif
