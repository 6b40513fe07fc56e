/*
 * cmd/topics.c - `draftmill topics --create` creates the missing Kafka topics.
 */
#include "cmd/shared/command.h"

#include "kafka/topics.h"

#include <stdio.h>

enum { BROKER_TIMEOUT_MS = 5000 };

static enum status create_if_missing(struct cluster *cluster, const struct topic_need *need,
				     struct topic *topic, struct err *err)
{
	enum status status = cluster_topic(cluster, need->name, topic, err);

	if (status != ST_OK)
		return status;
	if (topic->state == TOPIC_EXISTS)
		printf("%s already exists.\n", need->name);
	if (topic->state != TOPIC_MISSING || need->is_mapped)
		return ST_OK;

	*topic = need->recommended;
	status = cluster_create(cluster, need->name, topic, err);
	if (status == ST_OK)
		printf("%s was created; partitions: %d, replicas: %d.\n", need->name,
		       topic->n_partitions, topic->n_replicas);
	else
		err_at(err, "topic %s cannot be created: ", need->name);
	return status;
}

static int run(struct invocation *cmd)
{
	const struct settings *settings = &cmd->settings;
	struct cluster *cluster = NULL;
	int exit_status = EXIT_DONE;
	struct err err;
	int n_topics;

	if (!command_value(cmd, "create"))
		return command_fail(
			cmd, EXIT_USAGE,
			"--create is required; `draftmill check config` lists missing topics");

	const struct topic_need *need = topics_needed(settings_topics(settings), &n_topics);
	enum status status =
		cluster_open(settings->kafka_brokers, settings->kafka_option,
			     settings->n_kafka_option, BROKER_TIMEOUT_MS, &cluster, &err);

	for (int i = 0; i < n_topics && status == ST_OK; i++) {
		struct topic topic;

		status = create_if_missing(cluster, &need[i], &topic, &err);
		if (status == ST_OK &&
		    topics_error(settings_topics(settings), &need[i], topic.state, &err))
			exit_status = command_fail(cmd, EXIT_NO, err.text);
	}
	cluster_close(cluster);
	if (status != ST_OK)
		return command_fail(cmd, status == ST_DOWN ? EXIT_UNAVAILABLE : EXIT_CONFIG,
				    err.text);
	return exit_status;
}

static const struct option options[] = {
	{"create", NULL, "create the missing topics"},
	{.name = NULL},
};

const struct command topics_command = {
	.name = "topics",
	.usage = "--create",
	.summary = "Create the Kafka topics",
	.option = options,
	.run = run,
	.notes = "New topics get three replicas, or one per broker on a smaller cluster.\n"
		 "Use kafka-topics.sh to list topics or to change their partitions.",
};
