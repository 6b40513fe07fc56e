/*
 * worker/drain.c - reads the partitions' end offsets for `worker --drain`, and resets the intake
 * offsets of recreated topics.
 */
#include "drain.h"

#include "base/os/log.h"
#include "db/pg/pg.h"
#include "kafka/topics.h"

#include <stdio.h>

static const char offsets_sql[] =
	"select topic, partition, next_offset from draftmill.intake_offset where cluster = $1";

/* An offset that has changed in the meantime is kept: another worker is reading the partition. */
static const char lower_sql[] =
	"update draftmill.intake_offset set next_offset = $5"
	" where cluster = $1 and topic = $2 and partition = $3 and next_offset = $4";

/* Whether the intake offset belongs to a deleted topic of the same name. Not every librdkafka
 * version exposes topic ids, so use two other signs: the offset is past the end although it was
 * read before the end was, or the group has no committed offset (the broker deletes those with the
 * topic). */
static bool is_stale(const struct partition_end *e, int64_t intake_offset)
{
	return intake_offset > e->low && (intake_offset > e->end || e->committed < 0);
}

static enum status lower(struct pg *pg, const char *cluster, const struct partition_end *e,
			 int64_t intake_offset, struct err *err)
{
	struct pg_rows *rows = NULL;
	char partition[16], from[24], to[24];

	log_info("intake_offset_lowered", L_STRN("topic", e->topic),
		 L_INT("partition", e->partition), L_INT("intake_offset", intake_offset),
		 L_INT("end", e->end), L_INT("committed", e->committed));
	snprintf(partition, sizeof(partition), "%d", (int)e->partition);
	snprintf(from, sizeof(from), "%lld", (long long)intake_offset);
	snprintf(to, sizeof(to), "%lld", (long long)e->low);
	const char *const param[] = {cluster, e->topic.p, partition, from, to};
	enum status status =
		pg_query(pg, lower_sql, param, sizeof(param) / sizeof(*param), &rows, err);
	pg_rows_free(rows);
	return status;
}

static enum status lower_stale(struct pg *pg, const char *cluster, const struct pg_rows *offsets,
			       const struct partition_end *end, int n, struct err *err)
{
	enum status status = ST_OK;

	for (int i = 0; i < n; i++)
		for (int row = 0; row < pg_n(offsets) && status == ST_OK; row++)
			if (str_eq(pg_text(offsets, row, 0), end[i].topic) &&
			    pg_int(offsets, row, 1) == end[i].partition &&
			    is_stale(&end[i], pg_int(offsets, row, 2)))
				status = lower(pg, cluster, &end[i], pg_int(offsets, row, 2), err);
	return status;
}

enum status drain_start(const struct settings *s, struct cluster *cluster, struct arena *a,
			struct partition_end **end, int *n, struct err *err)
{
	int n_topic;
	const char *id, *const *topic = topics_read(settings_topics(s), &n_topic);
	struct pg *pg = NULL;
	struct pg_rows *offsets = NULL;
	enum status status = cluster_id(cluster, &id, err);

	if (status == ST_OK)
		status = pg_connect(s->database_conninfo, "draftmill-drain", &pg, err);
	if (status == ST_OK)
		status = pg_query(pg, offsets_sql, &id, 1, &offsets, err);
	if (status == ST_OK)
		status = cluster_ends(cluster, topic, n_topic, a, end, n, err);
	if (status == ST_OK)
		status = cluster_committed(cluster, s->kafka_group, *end, *n, err);
	if (status == ST_OK)
		status = lower_stale(pg, id, offsets, *end, *n, err);
	pg_rows_free(offsets);
	pg_free(pg);
	return status;
}
