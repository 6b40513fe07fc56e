/*
 * worker/process/preflight.c - checks the database, the broker and the tools, at worker startup and
 * for `draftmill check config`.
 */
#include "worker/process/preflight.h"

#include "base/os/log.h"
#include "io/db/epoch.h"
#include "io/db/migrate.h"
#include "io/db/startup.h"
#include "io/kafka/producer.h"
#include "io/kafka/topics.h"
#include "worker/sandbox/sandbox.h"

enum { BROKER_TIMEOUT_MS = 5000 };

/* ---- the database ---- */

bool preflight_database(const struct settings *settings, struct diagnostics *errors)
{
	const char *conninfo = settings->database_conninfo;
	struct pg *pg = nullptr;
	struct err err;

	/* In a local project, commands connect as the owner, but the worker does not. */
	if (settings->servers == SERVERS_LOCAL)
		conninfo = arena_printf(settings->arena, "%s user=draftmill_worker", conninfo).p;
	const enum status status = pg_connect(conninfo, "draftmill-check", &pg, &err);

	if (status == ST_DOWN && settings->servers == SERVERS_LOCAL)
		diagnostics_add(errors, nullptr,
				"this project's servers are not running; start them with "
				"`draftmill local` in another terminal");
	else if (status == ST_DOWN && settings->servers == SERVERS_DEFAULT)
		diagnostics_add(errors, nullptr,
				"no servers are set, and none is running; run `draftmill local` in "
				"another terminal, or set database.conninfo and kafka.brokers");
	else if (status != ST_OK)
		diagnostics_add(errors, "database", "%s; fix database.conninfo", err.text);
	else if (pg_refuse_shared_sessions(pg, conninfo, &err) != ST_OK)
		diagnostics_add(errors, "database.conninfo", "%s", err.text);
	else if (migrate_check(pg, &program_schema, &err) != ST_OK ||
		 startup_check_privileges(pg, &err) != ST_OK ||
		 startup_check_simulation(pg, settings->simulator_url, &err) != ST_OK)
		diagnostics_add(errors, "database", "%s", err.text);
	const bool is_reachable = pg != nullptr;
	pg_free(pg);
	return is_reachable;
}

void preflight_durability(const struct settings *settings, struct diagnostics *notes)
{
	struct pg *pg = nullptr;
	struct err err;

	if (pg_connect(settings->database_conninfo, "draftmill-check", &pg, &err) != ST_OK ||
	    epoch_warn(pg, notes, &err) != ST_OK)
		diagnostics_add(notes, "database", "replication was not checked: %s", err.text);
	pg_free(pg);
}

static enum status check_database(const struct settings *s, struct err *err)
{
	struct pg *pg = nullptr;
	enum status status = pg_connect(s->database_conninfo, "draftmill-start", &pg, err);

	if (status == ST_OK)
		status = pg_refuse_shared_sessions(pg, s->database_conninfo, err);
	if (status != ST_OK)
		err_at(err, "database.conninfo: ");
	else
		status = migrate_check(pg, &program_schema, err);
	if (status == ST_OK)
		status = startup_check_simulation(pg, s->simulator_url, err);
	pg_free(pg);
	return status;
}

/* ---- the broker ---- */

void preflight_options(const struct settings *s, struct diagnostics *notes)
{
	struct err err;

	for (int i = 0; i < s->n_kafka_option; i++)
		if (kafka_option_bug(&s->kafka_option[i], &err))
			diagnostics_add(notes, nullptr, "%s", err.text);
}

static void log_note(void *owner, const struct err *note)
{
	log_warn("kafka_known_bug", L_STR("message", note->text));
}

/* A mapped topic may have months of history, and each of those events could become an email. */
static void warn_of_history(const struct settings *s, struct cluster *cluster,
			    const struct mapping *mapping)
{
	const char *const *topic = &mapping->topic;
	struct partition_end *end;
	int64_t n_events = 0;
	struct err unused;
	int n;

	if (mapping->since_ms ||
	    cluster_ends(cluster, topic, 1, s->arena, &end, &n, &unused) != ST_OK ||
	    cluster_committed(cluster, s->kafka_group, end, n, &unused) != ST_OK)
		return;
	for (int i = 0; i < n; i++)
		n_events += end[i].committed < 0 ? end[i].end - end[i].low : 0;
	if (n_events)
		log_warn("mapped_topic_backlog", L_STR("topic", *topic),
			 L_STRN("mapping", mapping->name), L_INT("n_events", n_events),
			 L_STR("hint", "the topic is read from its beginning; set `since` in its "
				       "mapping to skip old events"));
}

void preflight_log(const struct settings *s, struct cluster *cluster)
{
	int n;
	const struct topic_need *need = topics_needed(settings_topics(s), &n);
	struct topic topic;
	struct err err;

	preflight_options(s, &(struct diagnostics){.report = log_note});
	for (int i = 0; i < n; i++)
		if (cluster_topic(cluster, need[i].name, &topic, &err) != ST_OK ||
		    topics_error(settings_topics(s), &need[i], topic.state, &err))
			log_error("topic_missing", L_STR("topic", need[i].name),
				  L_STR("reason", err.text));
	for (int i = 0; i < s->n_mapping; i++)
		warn_of_history(s, cluster, &s->mapping[i]);
}

static enum status check_cluster(const struct settings *s, struct cluster *cluster,
				 struct diagnostics *errors, const struct topic **topics,
				 struct err *err)
{
	int n;
	const struct topic_need *need = topics_needed(settings_topics(s), &n);
	struct topic *topic = arena_array(s->arena, struct topic, n);

	*topics = topic;
	for (int i = 0; i < n; i++) {
		enum status status = cluster_topic(cluster, need[i].name, &topic[i], err);
		if (status != ST_OK)
			return status;
		if (topics_error(settings_topics(s), &need[i], topic[i].state, err))
			diagnostics_add(errors, "broker", "%s", err->text);
	}
	enum status status = cluster_committed(cluster, s->kafka_group, nullptr, 0, err);
	if (status == ST_INVALID)
		topics_group_error(settings_topics(s), err);
	return status;
}

/* The cluster's client is a consumer, and only a producer detects conflicting producer options. */
static enum status check_producer(const struct settings *s, struct err *err)
{
	struct reactor *reactor = reactor_new();
	struct producer *producer = nullptr;
	enum status status = producer_open(reactor, s->kafka_brokers, s->kafka_option,
					   s->n_kafka_option, nullptr, nullptr, &producer, err);

	producer_free(producer);
	reactor_free(reactor);
	return status;
}

const struct topic *preflight_broker(const struct settings *s, struct diagnostics *errors)
{
	const struct topic *topics = nullptr;
	struct cluster *cluster = nullptr;
	const char *id;
	struct err err;

	if (cluster_open(s->kafka_brokers, s->kafka_option, s->n_kafka_option, BROKER_TIMEOUT_MS,
			 &cluster, &err) != ST_OK ||
	    check_producer(s, &err) != ST_OK || cluster_id(cluster, &id, &err) != ST_OK ||
	    check_cluster(s, cluster, errors, &topics, &err) != ST_OK)
		diagnostics_add(errors, "broker", "%s", err.text);
	cluster_close(cluster);
	return topics;
}

/* The metadata does not have min.insync.replicas, so writes may or may not be failing. */
void preflight_replicas(const struct settings *s, const struct topic *topics,
			struct diagnostics *notes)
{
	int n;
	const struct topic_need *need = topics_needed(settings_topics(s), &n);

	for (int i = 0; i < n; i++) {
		const struct topic *t = &topics[i];

		if (t->least_in_sync.n_in_sync < t->least_in_sync.n_replicas)
			diagnostics_add(
				notes, "broker",
				"topic %s has %d of %d replicas in sync on partition %d, and "
				"writes fail if that is below its min.insync.replicas; "
				"restore the brokers that are down or behind",
				need[i].name, t->least_in_sync.n_in_sync,
				t->least_in_sync.n_replicas, t->least_in_sync.partition);
	}
}

/* ---- tools ---- */

void preflight_tools(const struct settings *s, const struct profiles *profiles,
		     struct diagnostics *errors)
{
	const struct profile *p;
	struct err err;

	for (int i = 0; (p = profiles_at(profiles, i)); i++)
		for (int k = 0; k < p->n_tool; k++)
			if (sandbox_self_test(s, &p->tool[k], &err) != ST_OK)
				diagnostics_add(errors, p->tool[k].location, "%s: %s",
						profiles_name_at(profiles, i).p, err.text);
}

enum status preflight_start(const struct settings *s, const struct profiles *profiles,
			    struct err *err)
{
	struct diagnostics errors = {.report = nullptr};

	profiles_check_mappings(profiles, &errors);
	preflight_tools(s, profiles, &errors);
	if (errors.n)
		*err = errors.first;
	return errors.n ? ST_INVALID : check_database(s, err);
}
