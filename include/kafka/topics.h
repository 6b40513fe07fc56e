/*
 * kafka/topics.h - the topics that the settings name: which there must be, what is recommended for them, and making them.
 */
#ifndef KAFKA_TOPICS_H
#define KAFKA_TOPICS_H

#include "config/settings.h"
#include "kafka/cluster.h"

struct topic_need {
	const char *name;	  /* full */
	const char *operation;	  /* the right that a worker needs on it: "Read" or "Write" */
	struct topic recommended; /* partitions and retention */
};

/* Of jobs, of events, of dead letters; in the settings' arena. */
const struct topic_need *topics_needed(const struct settings *, int *n);
/* What a worker reads: first the decisions, then the job topics. It lives with the settings. */
const char *const *topics_read(const struct settings *, int *n);

/* What is wrong with the topic, and the fix: a command. False: nothing. */
bool topic_fault(const struct settings *, const struct topic_need *, enum topic_state,
		 struct err *out);
/* The same of the group, if the user may not join it. */
void topics_group_fault(const struct settings *, struct err *out);

#endif
