/*
 * tools/topics.c - creates the missing Kafka topics, and removes records that are stored.
 */
#include "tools/topics.h"

#include "base/time/duration.h"
#include "io/db/startup.h"
#include "io/kafka/segments.h"
#include "io/kafka/topics.h"

#include <stdio.h>
#include <sys/param.h>

enum { BROKER_TIMEOUT_MS = 5000 };

static void check_broker(struct context *ctx, enum status status)
{
	if (status != ST_OK)
		context_fail(ctx, status == ST_DOWN ? EXIT_UNAVAILABLE : EXIT_CONFIG, "%s",
			     ctx->err.text);
}

static struct topic create_if_missing(struct context *ctx, struct cluster *cluster,
				      const struct topic_need *need)
{
	struct topic topic;

	check_broker(ctx, cluster_topic(cluster, need->name, &topic, &ctx->err));
	if (topic.state == TOPIC_EXISTS)
		printf("%s already exists.\n", need->name);
	/* A mapped topic is another system's, but `draftmill local` has a broker of its own. */
	if (topic.state != TOPIC_MISSING ||
	    (need->is_mapped && ctx->settings.servers != SERVERS_LOCAL))
		return topic;

	topic = need->is_mapped ? (struct topic){.n_partitions = 1, .retention_ms = -1}
				: need->recommended;
	ctx->consequence = arena_printf(ctx->a, "topic %s cannot be created", need->name).p;
	check_broker(ctx, cluster_create(cluster, need->name, &topic, &ctx->err));
	ctx->consequence = nullptr;
	printf("%s was created; partitions: %d, replicas: %d.\n", need->name, topic.n_partitions,
	       topic.n_replicas);
	return topic;
}

/* Returns the partitions that have stored records, with `end` lowered to the offset at which a new
 * worker would start to read. */
static struct partition_end *find_stored(struct context *ctx, struct cluster *cluster,
					 const char *const *topic, int n_topics, int *n)
{
	struct partition_end *end = nullptr;
	struct intake_offset *stored = nullptr;
	int n_ends = 0, n_stored = 0;
	const char *id = nullptr;

	check_broker(ctx, cluster_id(cluster, &id, &ctx->err));
	context_check(ctx, startup_read_offsets(context_connect(ctx), id, ctx->a, &stored,
						&n_stored, &ctx->err));
	check_broker(ctx, cluster_ends(cluster, topic, n_topics, ctx->a, &end, &n_ends, &ctx->err));
	check_broker(ctx, cluster_committed(cluster, settings_topics(&ctx->settings)->group, end,
					    n_ends, &ctx->err));
	*n = 0;
	for (int i = 0; i < n_ends; i++) {
		end[i].end = 0;
		for (int j = 0; j < n_stored; j++)
			if (str_eq(stored[j].topic, end[i].topic) &&
			    stored[j].partition == end[i].partition)
				end[i].end = MIN(stored[j].next_offset, end[i].committed);
		if (end[i].end > end[i].low)
			end[(*n)++] = end[i];
	}
	return end;
}

static void note_record(void *has_records, const struct record *record)
{
	*(bool *)has_records = true;
}

/* Events expire as in production. Jobs and decisions never do, because a project may be stopped for
 * any length of time, so they are deleted once they are stored. A mapped topic is the user's. */
static void trim(struct context *ctx, struct cluster *cluster, const struct topic_need *need,
		 int n_needs)
{
	const char **input = arena_array(ctx->a, const char *, n_needs);
	bool has_records = false;
	int n_inputs = 0, n;

	for (int i = 0; i < n_needs; i++) {
		const bool is_input = strcmp(need[i].operation, "Read") == 0;

		if (need[i].is_mapped)
			continue;
		if (is_input)
			input[n_inputs++] = need[i].name;
		check_broker(ctx, cluster_set_retention(
					  cluster, need[i].name,
					  is_input ? -1 : need[i].recommended.retention_ms,
					  is_input ? SEGMENT_ROLL_MS : DAY_MS,
					  need[i].recommended.message_bytes_max, &ctx->err));
	}
	const struct partition_end *stored = find_stored(ctx, cluster, input, n_inputs, &n);

	if (!n)
		return;
	/* The last roll has used offsets too, which are no reason to roll again. Deleting comes
	 * last, so that the next run repeats an interrupted roll. */
	check_broker(ctx, cluster_read(cluster, stored, n, note_record, &has_records, &ctx->err));
	if (has_records)
		check_broker(ctx, segments_roll(settings_topics(&ctx->settings), stored, n,
						BROKER_TIMEOUT_MS, &ctx->err));
	check_broker(ctx, cluster_delete(cluster, stored, n, &ctx->err));
}

int topics_maintain(struct context *ctx, bool should_create, bool should_trim)
{
	const struct settings *settings = &ctx->settings;
	struct cluster *cluster = nullptr;
	int exit_status = EXIT_DONE;
	struct err err;
	int n_topics;

	const struct topic_need *need = topics_needed(settings_topics(settings), &n_topics);

	check_broker(ctx, cluster_open(settings->kafka_brokers, settings->kafka_option,
				       settings->n_kafka_option, BROKER_TIMEOUT_MS, &cluster,
				       &ctx->err));
	for (int i = 0; should_create && i < n_topics; i++) {
		const struct topic topic = create_if_missing(ctx, cluster, &need[i]);

		if (topics_error(settings_topics(settings), &need[i], topic.state, &err)) {
			context_error(ctx, err.text);
			exit_status = EXIT_NO;
		}
	}
	if (should_trim)
		trim(ctx, cluster, need, n_topics);
	cluster_close(cluster);
	return exit_status;
}
