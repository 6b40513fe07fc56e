/*
 * io/kafka/topics.c - lists the topics that draftmill needs, and explains how to fix one that is
 * missing or not authorized.
 */
#include "io/kafka/topics.h"

#include "base/core/array.h"
#include "base/time/duration.h"
#include "core/record/decision.h"
#include "core/record/event.h"

#define ANY_JOB_TOPIC ""

/*
 * A job topic can be shared by as many workers as it has partitions. Retention must outlast the
 * longest outage of the workers or of a consumer. For jobs it must also cover the age of a database
 * backup, because they are read again after a restore. Topics that humans read are kept for 30
 * days.
 */
static const struct {
	const char *suffix;
	int n_partitions, days;
	int message_bytes_max; /* 0: events and decisions fit the broker's default */
} recommended[] = {
	{ANY_JOB_TOPIC, 12, 14, PAYLOAD_BYTES_MAX}, /* also the default for unlisted suffixes */
	{RESULTS_TOPIC, 6, 14, 0},
	{REVIEW_TOPIC, 3, 30, 0},
	{DEAD_LETTER_TOPIC, 1, 30, PAYLOAD_BYTES_MAX},
	{DECISIONS_TOPIC, 1, 30, 0},
};

static struct topic_need need_of(const struct topics *topics, const char *suffix,
				 const char *operation)
{
	size_t i = ARRAY_LEN(recommended) - 1;

	while (i > 0 && strcmp(recommended[i].suffix, suffix) != 0)
		i--;
	return (struct topic_need){
		.name = arena_printf(topics->arena, "%s%s", topics->prefix, suffix).p,
		.operation = operation,
		.recommended = {.n_partitions = recommended[i].n_partitions,
				.retention_ms = recommended[i].days * DAY_MS,
				.message_bytes_max = recommended[i].message_bytes_max}};
}

const struct topic_need *topics_needed(const struct topics *topics, int *n)
{
	enum { N_OTHER_TOPICS = 4 }; /* results, reviews, dead letters and decisions */

	*n = topics->n_job_topic + topics->n_mapped_topic + N_OTHER_TOPICS;
	struct topic_need *const all = arena_array(topics->arena, struct topic_need, *n);
	struct topic_need *need = all;

	for (int i = 0; i < topics->n_job_topic; i++, need++) {
		*need = need_of(topics, ANY_JOB_TOPIC, "Read");
		need->name = topics->job_topic[i];
	}
	for (int i = 0; i < topics->n_mapped_topic; i++)
		*need++ = (struct topic_need){
			.name = topics->mapped_topic[i], .operation = "Read", .is_mapped = true};
	*need++ = need_of(topics, RESULTS_TOPIC, "Write");
	*need++ = need_of(topics, REVIEW_TOPIC, "Write");
	*need++ = need_of(topics, DEAD_LETTER_TOPIC, "Write");
	*need = need_of(topics, DECISIONS_TOPIC, "Read");
	return all;
}

const char *const *topics_read(const struct topics *topics, int *n)
{
	*n = 1 + topics->n_job_topic + topics->n_mapped_topic;
	const char **name = arena_array(topics->arena, const char *, *n);

	name[0] = need_of(topics, DECISIONS_TOPIC, "Read").name;
	for (int i = 0; i < topics->n_job_topic; i++)
		name[1 + i] = topics->job_topic[i];
	for (int i = 0; i < topics->n_mapped_topic; i++)
		name[1 + topics->n_job_topic + i] = topics->mapped_topic[i];
	return name;
}

/* @resource is "topic" or "group", which are also options of kafka-acls. */
static void explain_denial(const struct topics *topics, const char *resource, const char *name,
			   const char *operation, struct err *out)
{
	const char *user = "NAME";

	for (int i = 0; i < topics->n_option; i++)
		if (!strcmp(topics->option[i].key, "sasl.username"))
			user = topics->option[i].value;
	(void)err_set(
		out, ST_INVALID,
		"%s %s: this user is not authorized; run `kafka-acls --bootstrap-server %s --add "
		"--allow-principal User:%s --operation %s --%s %s` as an administrator",
		resource, name, topics->brokers, user, operation, resource, name);
}

bool topics_error(const struct topics *topics, const struct topic_need *need,
		  enum topic_state state, struct err *out)
{
	if (state == TOPIC_MISSING && need->is_mapped)
		(void)err_set(out, ST_INVALID,
			      "topic %s does not exist; check its name in kafka.mappings, because "
			      "draftmill never creates a mapped topic",
			      need->name);
	else if (state == TOPIC_MISSING)
		(void)err_set(out, ST_INVALID,
			      "topic %s does not exist; run `draftmill topics --create`",
			      need->name);
	else if (state == TOPIC_DENIED)
		explain_denial(topics, "topic", need->name, need->operation, out);
	return state != TOPIC_EXISTS;
}

void topics_group_error(const struct topics *topics, struct err *out)
{
	explain_denial(topics, "group", topics->group, "Read", out);
}
