/*
 * cmd/topics.c - `draftmill topics --create` creates the missing Kafka topics.
 */
#include "cmd/shared/command.h"

#include "kafka/topics.h"

#include <stdio.h>

enum { BROKER_TIMEOUT_MS = 5000 };

static void check_broker(struct invocation *cmd, enum status status)
{
	if (status != ST_OK)
		command_die(cmd, status == ST_DOWN ? EXIT_UNAVAILABLE : EXIT_CONFIG, "%s",
			    cmd->err.text);
}

static struct topic create_if_missing(struct invocation *cmd, struct cluster *cluster,
				      const struct topic_need *need)
{
	struct topic topic;

	check_broker(cmd, cluster_topic(cluster, need->name, &topic, &cmd->err));
	if (topic.state == TOPIC_EXISTS)
		printf("%s already exists.\n", need->name);
	if (topic.state != TOPIC_MISSING || need->is_mapped)
		return topic;

	topic = need->recommended;
	cmd->consequence = arena_printf(cmd->a, "topic %s cannot be created", need->name).p;
	check_broker(cmd, cluster_create(cluster, need->name, &topic, &cmd->err));
	cmd->consequence = NULL;
	printf("%s was created; partitions: %d, replicas: %d.\n", need->name, topic.n_partitions,
	       topic.n_replicas);
	return topic;
}

static int run(struct invocation *cmd)
{
	const struct settings *settings = &cmd->settings;
	struct cluster *cluster = NULL;
	int exit_status = EXIT_DONE;
	struct err err;
	int n_topics;

	if (!command_value(cmd, "create"))
		command_die(cmd, EXIT_USAGE,
			    "--create is required; `draftmill check config` lists missing topics");

	const struct topic_need *need = topics_needed(settings_topics(settings), &n_topics);

	check_broker(cmd, cluster_open(settings->kafka_brokers, settings->kafka_option,
				       settings->n_kafka_option, BROKER_TIMEOUT_MS, &cluster,
				       &cmd->err));
	for (int i = 0; i < n_topics; i++) {
		const struct topic topic = create_if_missing(cmd, cluster, &need[i]);

		if (topics_error(settings_topics(settings), &need[i], topic.state, &err)) {
			command_error(cmd, err.text);
			exit_status = EXIT_NO;
		}
	}
	cluster_close(cluster);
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
