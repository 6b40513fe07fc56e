/*
 * worker/process/drain.c - reads the partitions' end offsets for `worker --drain`, and resets the
 * intake offsets of recreated topics.
 */
#include "drain.h"

#include "base/os/log.h"
#include "io/db/startup.h"
#include "io/kafka/topics.h"

/* Whether the intake offset belongs to a deleted topic of the same name. Not every librdkafka
 * version exposes topic ids, so use two other signs: the offset is past the end although it was
 * read before the end was, or the group has no committed offset (the broker deletes those with the
 * topic). */
static bool is_stale(const struct partition_end *e, int64_t intake_offset)
{
	return intake_offset > e->low && (intake_offset > e->end || e->committed < 0);
}

static enum status lower_if_stale(struct pg *pg, const struct intake_offset *offset,
				  const struct partition_end *end, int n, struct err *err)
{
	for (const struct partition_end *e = end; e < end + n; e++) {
		if (!str_eq(offset->topic, e->topic) || offset->partition != e->partition ||
		    !is_stale(e, offset->next_offset))
			continue;
		log_info("intake_offset_lowered", L_STRN("topic", e->topic),
			 L_INT("partition", e->partition),
			 L_INT("intake_offset", offset->next_offset), L_INT("end", e->end),
			 L_INT("committed", e->committed));
		return startup_lower_offset(pg, offset, e->low, err);
	}
	return ST_OK;
}

enum status drain_start(const struct settings *s, struct cluster *cluster, struct arena *a,
			struct partition_end **end, int *n, struct err *err)
{
	int n_topic, n_offset = 0;
	const char *id, *const *topic = topics_read(settings_topics(s), &n_topic);
	struct pg *pg = NULL;
	struct intake_offset *offset = NULL;
	enum status status = cluster_id(cluster, &id, err);

	if (status == ST_OK)
		status = pg_connect(s->database_conninfo, "draftmill-drain", &pg, err);
	if (status == ST_OK)
		status = startup_read_offsets(pg, id, a, &offset, &n_offset, err);
	if (status == ST_OK)
		status = cluster_ends(cluster, topic, n_topic, a, end, n, err);
	if (status == ST_OK)
		status = cluster_committed(cluster, s->kafka_group, *end, *n, err);
	for (int i = 0; i < n_offset && status == ST_OK; i++)
		status = lower_if_stale(pg, &offset[i], *end, *n, err);
	pg_free(pg);
	return status;
}
