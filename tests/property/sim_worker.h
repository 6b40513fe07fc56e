/*
 * tests/property/sim_worker.h - a worker around the real runs and budgets, and the topic and the
 * batches that it sees. It can be replaced at any time, as if it had crashed.
 */
#ifndef TESTS_PROPERTY_SIM_WORKER_H
#define TESTS_PROPERTY_SIM_WORKER_H

#include "base/time/timestamp.h"
#include "sim_database.h"
#include "sim_provider.h"

enum { MESSAGES_MAX = 32 };

static struct settings settings;
static struct profiles *profiles;
/* What a job can pin: a version in the files, one that is only in the database, and one with a
 * model that the worker lacks. */
static const struct profile *versions[4];

struct delivery {
	struct record record;
	enum { UNREAD, READ, SETTLED } state;
};

/* Everything around the worker. */
static struct world {
	struct delivery message[MESSAGES_MAX];
	int n_messages;
	int64_t n_numbers;
	enum batch_state batch[N_BATCHES + 1]; /* the last is for jobs without a batch */
	const struct failure *outage;	       /* NULL: there is none */
	bool outage_spares_probes;
} world;

static struct worker_sim {
	struct runs *runs;
	struct spend *spend;
	bool lacks_lease, is_stopping, is_full;
	size_t other_bytes; /* memory pressure */
} worker;

/* The test defines it. It runs when the worker's runs are freed, but its budgets are not yet. */
static void check_exit(void);

/* Whether, under any seed, a worker has exited while a request waited for budget. */
static bool has_left_budget_queue;

static void load_configuration(struct arena *a)
{
	struct diagnostics errors = {.report = NULL};

	unsetenv("TEST_SPEEDUP");
	setenv("TEST_KEY", "key", true);
	if (!settings_read(a, "tests/data/run/draftmill.yaml", NULL, 0, &settings, &errors) ||
	    !(profiles = profiles_open(&settings, NULL, &errors)))
		case_die("%s", errors.first.text);
	settings.modified_ms = 0; /* older than any stored version */

	versions[0] = profiles_named(profiles, STR_OF("plain"), NULL);
	versions[1] =
		case_profile(a, case_patch(a, versions[0]->json, STR_OF("{\"pass_score\":70}")));
	versions[2] =
		case_profile(a, case_patch(a, versions[0]->json,
					   STR_OF("{\"models\":{\"critic\":{\"name\":\"new\"}}}")));
}

/* ---- the worker ---- */

static struct capacity capacity(void *owner)
{
	return (struct capacity){.n_free = worker.is_full ? 0 : 1};
}

static int64_t number(void *owner)
{
	return ++world.n_numbers;
}

static bool may_act(void *owner)
{
	return !worker.lacks_lease;
}

/* Work takes time, so a turn may end while jobs are still due. */
static void processing(void *owner, const struct record *message, int64_t job_no)
{
	process.mono_ms += chance(30);
}

static void settled(void *owner, const struct record *message, enum settled how)
{
	REQUIRE(world.message[message->offset].state == READ);
	world.message[message->offset].state = SETTLED;
}

static void bad_message(void *owner, const struct bad_message *bad)
{
	note("  dead letter: %.*s", STR_ARG(bad->detail));
	settled(owner, bad->message, SETTLED_DEAD);
}

static void ended(void *owner, const struct step_rows *last, bool may_be_outage)
{
	REQUIRE(stored_job(last->step.job_no)->has_ended);
}

static void announce_batches(void)
{
	struct watched_batch watched[N_BATCHES];
	int n = 0;

	for (int i = 0; i < N_BATCHES; i++)
		if (world.batch[i] != BATCH_RUNNING)
			watched[n++] = (struct watched_batch){.name = str_c(batch_names[i]),
							      .state = world.batch[i]};
	runs_set_batches(worker.runs, watched, n);
}

static void worker_begin(void)
{
	static const struct run_hooks hooks = {.capacity = capacity,
					       .number = number,
					       .may_act = may_act,
					       .processing = processing,
					       .settled = settled,
					       .ended = ended,
					       .bad_message = bad_message};
	struct err err;

	connection = (struct connection){.worker_id = number(NULL)};
	worker = (struct worker_sim){.spend = spend_new(NULL, NULL, NULL)};
	const struct runs_config config = {.settings = &settings,
					   .profiles = profiles,
					   .spend = worker.spend,
					   .cluster = "simulated",
					   .hooks = &hooks};
	if (runs_new(&config, &worker.runs, &err) != ST_OK)
		BUG("%s", err.text);
	announce_batches();
}

/* LeakSanitizer finds whatever else is left. */
static void worker_end(void)
{
	has_left_budget_queue |= worker.spend->day->n_waiting > 0;
	runs_free(worker.runs);
	check_exit();
	spend_free(worker.spend);
	REQUIRE(!provider.n_transfers && !process.turn && TAILQ_EMPTY(&process.timers));
	for (int i = 0; i < world.n_messages; i++)
		if (world.message[i].state == READ)
			world.message[i].state = UNREAD;
}

/* ---- messages ---- */

static void put_profile(struct json_out *o)
{
	static const char *const names[] = {"plain", "plain", "plain", "tool", "tool", "flex"};
	static const uint8_t unknown[SHA_BYTES];
	const bool is_pinned = chance(50);

	json_put_str(o, "profile", str_c(is_pinned ? "plain" : chance(5) ? "lost" : PICK(names)));
	if (!is_pinned)
		return;
	const struct profile *version = versions[chance(80) ? draw(2) : draw(COUNT(versions))];
	json_put_str(o, "profile_version",
		     arena_hex(process.arena, version ? version->sha : unknown, SHA_BYTES));
}

static struct str new_job(void)
{
	struct buf text = BUF(CASE_BYTES_MAX), deadline = BUF(CASE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	json_put_str(&o, "id", arena_printf(process.arena, "job-%d", world.n_messages));
	put_profile(&o);
	if (chance(80))
		json_put_str(&o, "batch", str_c(PICK(batch_names)));
	if (chance(50))
		json_put_str(&o, "tenant", str_c(chance(50) ? "x" : "y"));
	if (chance(25))
		json_put_raw(&o, "batch_api", STR_OF("true"));
	if (chance(15))
		json_put_str(&o, "draft", STR_OF("Thank you for writing."));
	if (chance(8)) /* too few for any call */
		json_put_raw(&o, "limits", STR_OF("{\"max_total_tokens\":100}"));
	if (chance(20)) {
		timestamp_write(&deadline, clock_unix_ms() + draw(20000));
		json_put_str(&o, "not_after", arena_take(process.arena, &deadline));
	}
	json_close(&o, '}');
	return arena_take(process.arena, &text);
}

/* An earlier message again: as it was, with other content, or in another batch. */
static struct str repeated_job(void)
{
	static const char *const changes[] = {"{}", "{\"task\":\"Apologize.\"}",
					      "{\"batch\":\"a\"}"};
	const struct str earlier = world.message[draw(world.n_messages)].record.value;

	return case_patch(process.arena, earlier, str_c(PICK(changes)));
}

static void produce(struct str value)
{
	const struct record record = {.topic =
					      str_c(settings.job_topic[draw(settings.n_job_topic)]),
				      .offset = world.n_messages,
				      .value = value};

	world.message[world.n_messages++].record = record;
}

#endif
