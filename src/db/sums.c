/*
 * db/sums.c - calls add_to_sums() in the background for as long as sums_are_due() says so.
 */
#include "sums.h"

#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "db/pg/pg.h"

enum { PAUSE_AFTER_FAILURE_MS = 60000 };

struct sums {
	struct reactor *reactor;
	char *conninfo;
	struct pg *pg;
	bool is_busy;
	bool has_added; /* the last call found jobs */
	int64_t paused_until_mono_ms;
};

static void on_up(void *owner)
{
	sums_catch_up(owner);
}

/* The worker's other connections report an outage. */
static void on_down(void *owner, const char *why)
{
	struct sums *s = owner;

	s->is_busy = false;
}

static void on_answer(void *owner, struct pg_rows *rows)
{
	struct sums *s = owner;

	s->has_added = pg_n(rows) > 0 && pg_int(rows, 0, 0) > 0;
	pg_rows_free(rows);
}

static void on_synced(void *owner, const struct pg_error *error)
{
	struct sums *s = owner;

	s->is_busy = false;
	if (error) {
		log_warn("sums_failed", L_STR("reason", error->text));
		s->paused_until_mono_ms = clock_mono_ms() + PAUSE_AFTER_FAILURE_MS;
	} else if (s->has_added) {
		sums_catch_up(s);
	}
}

void sums_catch_up(struct sums *s)
{
	static const struct pg_events events = {
		.up = on_up, .down = on_down, .answer = on_answer, .synced = on_synced};

	if (!s->pg)
		s->pg = pg_open(s->reactor, s->conninfo, "draftmill-sums", &events, s);
	if (s->is_busy || !pg_is_up(s->pg) || clock_mono_ms() < s->paused_until_mono_ms)
		return;
	s->is_busy = true;
	pg_send(s->pg, NULL, "select draftmill.add_to_sums() where draftmill.sums_are_due()", NULL,
		0);
	pg_sync(s->pg);
}

struct sums *sums_new(struct reactor *reactor, const char *conninfo)
{
	struct sums *s = mem_new(struct sums);

	s->reactor = reactor;
	s->conninfo = mem_must(strdup(conninfo));
	return s;
}

void sums_free(struct sums *s)
{
	if (!s)
		return;
	pg_free(s->pg);
	free(s->conninfo);
	free(s);
}
