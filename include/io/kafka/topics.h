/*
 * io/kafka/topics.h - the topics that draftmill needs: their names, required ACLs, and recommended
 * partition counts and retention.
 */
#ifndef KAFKA_TOPICS_H
#define KAFKA_TOPICS_H

#include "io/kafka/cluster.h"

/* The topic-related settings. Everything is borrowed. */
struct topics {
	struct arena *arena; /* holds the results of the functions below */
	const char *prefix;
	const char *const *job_topic; /* full names, the most urgent first */
	int n_job_topic;
	const char *const *mapped_topic; /* they belong to other systems */
	int n_mapped_topic;

	/* These appear only in the commands that messages suggest. */
	const char *brokers, *group;
	const struct kafka_option *option;
	int n_option;
};

struct topic_need {
	const char *name;	  /* with the prefix */
	const char *operation;	  /* ACL operation that a worker needs: "Read" or "Write" */
	struct topic recommended; /* partitions and retention */
	bool is_mapped;		  /* then it is never created, and nothing is recommended */
};

/* Returns all topics in this order: jobs, mapped, events, dead letters, decisions. */
const struct topic_need *topics_needed(const struct topics *, int *n);
/* Returns the topics that a worker reads: the decisions, the job topics, the mapped topics. */
const char *const *topics_read(const struct topics *, int *n);

/* Returns false if the topic exists. Otherwise @out describes the problem and the command that
 * fixes it. */
bool topics_error(const struct topics *, const struct topic_need *, enum topic_state,
		  struct err *out);
/* Like topics_error(), for a consumer group that the user is not authorized to join. */
void topics_group_error(const struct topics *, struct err *out);

#endif
