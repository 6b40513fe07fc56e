/*
 * tools/topics.h - `draftmill topics`: the Kafka topics that a worker needs.
 */
#ifndef TOOLS_TOPICS_H
#define TOOLS_TOPICS_H

#include "io/context.h"

/* Creates the missing topics, and prints a line for each. Trimming deletes the jobs and decisions
 * that the database has, as `draftmill local` needs. Returns the exit status. */
int topics_maintain(struct context *, bool should_create, bool should_trim);

#endif
