/*
 * worker/process/recovery.c - gathers the evidence about lost commits that is outside the database.
 *
 * A failover or a restore fences all workers, so each of them passes through recovery_start()
 * before it works again. The first to do so after a loss pauses the batches. It finds their names
 * on the job topics too, because the database may have lost every trace of a batch.
 */
#include "recovery.h"

#include "base/core/memory.h"
#include "base/os/log.h"
#include "core/job/content.h"
#include "core/job/job.h"
#include "io/db/epoch.h"
#include "io/db/query.h"
#include "io/db/startup.h"
#include "lease_guard.h"

#include <search.h>
#include <signal.h>
#include <sys/param.h>
#include <unistd.h>

enum { NAMES_BYTES_MAX = 256 << 20, REPORT_TIMEOUT_S = 5, POLL_US = 100000 };
enum { NAME_BYTES_MAX = 4 * JOB_LABEL_CHARACTERS_MAX };

/* ---- the batches on the job topics ---- */

struct batch_names {
	void *seen; /* a tsearch() tree of strings from malloc */
	struct json_out array;
};

static int by_name(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void add_name(struct batch_names *names, struct str name)
{
	if (!name.n || name.n > NAME_BYTES_MAX || strlen(name.p) != name.n ||
	    tfind(name.p, &names->seen, by_name))
		return;
	mem_must(tsearch(mem_must(strdup(name.p)), &names->seen, by_name));
	json_put_str(&names->array, nullptr, name);
}

static void take_record(void *owner, const struct record *record)
{
	struct arena *a = arena_new();
	struct message message;
	struct err unused;

	if (message_read(a, record, &message, &unused) == DEAD_NONE)
		add_name(owner, content_clean_batch(a, member_str(message.body, "batch")));
	json_free(message.doc);
	arena_free(a);
}

/* ---- startup ---- */

struct recovery {
	const struct settings *settings;
	struct cluster *cluster;
	const char *cluster_id;
	struct pg *pg;
	struct arena *arena;
};

/* The records of some topics that the database has not stored: [low, end) of each partition. */
struct unread {
	struct partition_end *partition;
	int n;
	bool is_behind_kafka; /* some of them are below the group's committed offset */
};

/* Offsets are committed to Kafka only after the database has stored them. So Kafka, which is asked
 * first, can be ahead only if commits were lost. */
static enum status find_unread(const struct recovery *r, const char *const *topic, int n_topic,
			       struct unread *out, struct err *err)
{
	const struct settings *s = r->settings;
	struct intake_offset *stored = nullptr;
	int n_stored = 0;
	enum status status =
		cluster_ends(r->cluster, topic, n_topic, r->arena, &out->partition, &out->n, err);

	if (status == ST_OK)
		status = cluster_committed(r->cluster, s->kafka_group, out->partition, out->n, err);
	if (status == ST_OK)
		status = startup_read_offsets(r->pg, r->cluster_id, r->arena, &stored, &n_stored,
					      err);
	for (int i = 0; status == ST_OK && i < out->n; i++) {
		struct partition_end *p = &out->partition[i];
		int64_t next_offset = 0;

		for (int k = 0; k < n_stored; k++)
			if (stored[k].partition == p->partition &&
			    str_eq(stored[k].topic, p->topic))
				next_offset = stored[k].next_offset;
		out->is_behind_kafka |= next_offset < p->committed;
		p->low = MAX(p->low, MIN(next_offset, p->committed));
	}
	return status;
}

/* A mapped topic that is missing or unreadable must not keep the worker from starting. */
static enum status find_loss(const struct recovery *r, struct unread *out, struct err *err)
{
	const struct settings *s = r->settings;

	for (int i = 0; i < s->n_mapped_topic; i++) {
		struct topic topic;

		if (cluster_topic(r->cluster, s->mapped_topic[i], &topic, err) != ST_OK ||
		    (topic.state == TOPIC_EXISTS &&
		     find_unread(r, &s->mapped_topic[i], 1, out, err) != ST_OK))
			return ST_DOWN;
	}
	return find_unread(r, s->job_topic, s->n_job_topic, out, err);
}

/* The events of a mapped topic that are read again join today's batch. */
static enum status add_daily_batches(const struct recovery *r, struct batch_names *names,
				     struct err *err)
{
	for (int i = 0; i < r->settings->n_mapping; i++) {
		const struct mapping *mapping = &r->settings->mapping[i];
		struct str name;

		if (startup_daily_batch(r->pg, mapping->name.p, mapping->hold, r->arena, &name,
					err) != ST_OK)
			return ST_DOWN;
		add_name(names, name);
	}
	return ST_OK;
}

static const char *topic_ends(const struct recovery *r, const struct unread *unread)
{
	struct buf json = BUF(NAMES_BYTES_MAX);
	struct json_out o = {.buf = &json};

	json_open(&o, nullptr, '[');
	for (int i = 0; i < unread->n; i++) {
		json_open(&o, nullptr, '{');
		json_put_str(&o, "topic", unread->partition[i].topic);
		json_put_int(&o, "partition", unread->partition[i].partition);
		json_put_int(&o, "end", unread->partition[i].end);
		json_close(&o, '}');
	}
	json_close(&o, ']');
	return arena_take(r->arena, &json).p;
}

static enum status pause_batches(const struct recovery *r, const struct epoch *epoch,
				 struct err *err)
{
	const struct settings *s = r->settings;
	struct buf json = BUF(NAMES_BYTES_MAX);
	struct batch_names names = {.array = {.buf = &json}};
	struct unread unread = {0};
	enum status status = find_unread(r, s->job_topic, s->n_job_topic, &unread, err);

	log_error("commits_lost", L_STRN("reason", epoch->loss),
		  L_STR("hint", "running batches pause, because jobs may be paid for again; "
				"`draftmill verify --results` lists the affected jobs"));
	json_open(&names.array, nullptr, '[');
	if (status == ST_OK)
		status = cluster_read(r->cluster, unread.partition, unread.n, take_record, &names,
				      err);
	if (status == ST_OK)
		status = add_daily_batches(r, &names, err);
	json_close(&names.array, ']');
	if (status == ST_OK)
		status = epoch_pause(r->pg, epoch, json.p, topic_ends(r, &unread), err);
	tdestroy(names.seen, free);
	buf_release(&json);
	return status;
}

static enum status recover(const struct recovery *r, struct err *err)
{
	struct unread unread = {0};
	struct epoch epoch;
	enum status status = epoch_read(r->pg, r->arena, &epoch, err);

	if (status == ST_OK && epoch.is_new_server)
		status = find_loss(r, &unread, err);
	if (status == ST_OK)
		status = epoch_check(r->pg, unread.is_behind_kafka, err);
	if (status == ST_OK)
		status = epoch_read(r->pg, r->arena, &epoch, err);
	while (status == ST_OK && epoch.awaits_workers) {
		usleep(POLL_US);
		status = epoch_read(r->pg, r->arena, &epoch, err);
	}
	if (status == ST_OK && epoch.needs_pause)
		status = pause_batches(r, &epoch, err);
	return status;
}

enum status recovery_start(const struct settings *s, struct cluster *cluster,
			   const char *cluster_id, struct err *err)
{
	struct recovery r = {s, cluster, cluster_id, .arena = arena_new()};
	enum status status = pg_connect(s->database_conninfo, "draftmill-start", &r.pg, err);

	if (status == ST_OK)
		status = recover(&r, err);
	if (status != ST_OK)
		err_at(err, "cannot check for lost commits: ");
	pg_free(r.pg);
	arena_free(r.arena);
	return status == ST_OK ? ST_OK : ST_DOWN;
}

/* ---- after fencing ---- */

static void exit_now(int signal_no)
{
	lease_guard_exit();
}

void recovery_exit(const struct settings *s, const struct commit_counts *counts)
{
	struct pg *pg;
	struct err err;

	/* No server-side timeout ends a commit's wait for a synchronous standby. */
	signal(SIGALRM, exit_now);
	alarm(REPORT_TIMEOUT_S);
	if (counts->worker_id &&
	    (pg_connect(s->database_conninfo, "draftmill-fenced", &pg, &err) != ST_OK ||
	     epoch_report_commits(pg, counts, &err) != ST_OK))
		log_warn("commits_unchecked", L_STR("reason", err.text));
	alarm(0);
	lease_guard_exit();
}
