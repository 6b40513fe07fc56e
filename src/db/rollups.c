/*
 * db/rollups.c - calls process_rollup_queue() in the background while rollup_is_due() is true.
 */
#include "rollups.h"

#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "db/pg/pg.h"

enum { PAUSE_AFTER_FAILURE_MS = 60000 };

struct rollups {
	struct reactor *reactor;
	char *conninfo;
	struct pg *pg;
	bool is_busy;
	bool has_added; /* the last call found jobs */
	int64_t paused_until_mono_ms;
};

static void on_up(void *owner)
{
	rollups_catch_up(owner);
}

/* The worker's other connections report an outage. */
static void on_down(void *owner, const char *why)
{
	struct rollups *s = owner;

	s->is_busy = false;
}

static void on_answer(void *owner, struct pg_rows *rows)
{
	struct rollups *s = owner;

	s->has_added = pg_n(rows) > 0 && pg_int(rows, 0, 0) > 0;
	pg_rows_free(rows);
}

static void on_synced(void *owner, const struct pg_error *error)
{
	struct rollups *s = owner;

	s->is_busy = false;
	if (error) {
		log_warn("rollups_failed", L_STR("reason", error->text));
		s->paused_until_mono_ms = clock_mono_ms() + PAUSE_AFTER_FAILURE_MS;
	} else if (s->has_added) {
		rollups_catch_up(s);
	}
}

void rollups_catch_up(struct rollups *s)
{
	static const struct pg_events events = {
		.up = on_up, .down = on_down, .answer = on_answer, .synced = on_synced};

	if (!s->pg)
		s->pg = pg_open(s->reactor, s->conninfo, "draftmill-rollups", &events, s);
	if (s->is_busy || !pg_is_up(s->pg) || clock_mono_ms() < s->paused_until_mono_ms)
		return;
	s->is_busy = true;
	pg_send(s->pg, NULL,
		"select draftmill.process_rollup_queue() where draftmill.rollup_is_due()", NULL, 0);
	pg_sync(s->pg);
}

struct rollups *rollups_new(struct reactor *reactor, const char *conninfo)
{
	struct rollups *s = mem_new(struct rollups);

	s->reactor = reactor;
	s->conninfo = mem_must(strdup(conninfo));
	return s;
}

void rollups_free(struct rollups *s)
{
	if (!s)
		return;
	pg_free(s->pg);
	free(s->conninfo);
	free(s);
}
