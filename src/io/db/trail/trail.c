/*
 * io/db/trail/trail.c - queues a worker's writes, and commits them in groups.
 *
 * The happy path: at the end of a turn of the event loop, the waiting writes become one transaction
 * (commit.h). Their callbacks run when it is acknowledged, and the next commit follows within
 * 100 ms. Sent events and offsets are deferred: nothing waits for them, so they trigger a commit
 * only after 100 ms.
 *
 * A commit can fail in five ways:
 *
 *   The connection breaks, or the server reports a transient error. The commit may have succeeded,
 *   so it is retried with statements that skip existing rows.
 *   The server rejects the data. Each write is resent on its own, and only the bad one fails.
 *   It times out. Its halves are sent separately and with a shorter timeout, until the slow write
 *   is alone. That one is retried with the full timeout until it is stored. It rests in between,
 *   and for longer each time if the others get through.
 *   A job that it ends is locked, or must no longer be released. A retry finds out which jobs, and
 *   the commit is sent again without them.
 *   The fence finds that the worker was declared dead, or that there was a failover or a restore.
 *   Nothing more is written.
 *
 * A commit never waits for a person's open transaction. A write that needs one of its rows is
 * postponed and sent again later, while the others are stored. Any other delay is reported by
 * coordinator/stall.c.
 */
#include "io/db/trail.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "commit.h"

#include <stdio.h>
#include <sys/param.h>

enum { COMMIT_BYTES = 16 << 20 };
/* A commit costs the server as much as dozens of writes, so writes gather until one of these limits
 * is reached. A job that waits keeps another one out of the worker, so the share bounds the
 * throughput that gathering costs. See also gathering_ms(). */
enum { GATHER_WRITES = 256, GATHER_MS_MAX = 100, GATHER_ONE_JOB_IN = 8 };
/* While the worker has other work, waiting costs no throughput. Writes then gather for longer, so
 * that the server stores one half of the jobs while the worker advances the other half. */
enum { GATHER_ONE_JOB_IN_IF_BUSY = 2 };
enum { RETRY_MIN_MS = 50, RETRY_MAX_MS = 2000, FLUSH_MS = 100, POSTPONE_MS = 250 };
enum { REST_DOUBLINGS = 4 };  /* a slow write rests for up to 16 times as long as it has taken */
enum { SLOW_MS_MAX = 30000 }; /* statement_timeout; more than that is due to a stalled server */
enum { STALL_MS = 3000 };     /* less than lock_timeout, so that the first wait can be observed */
enum { WRITE_BYTES = 1000 };  /* approximate size of a write without its strings */

/* Writes are committed in order, so each step of a running job waits for all the messages ahead of
 * it. Their limit is low, which leaves a backlog of large jobs in Kafka. */
enum { WAITING_BYTES_MAX = 64 << 20, WAITING_MESSAGE_BYTES_MAX = 4 << 20 };

STAILQ_HEAD(queue, write);

struct trail {
	struct reactor *reactor;
	char *conninfo; /* NULL: nothing is kept */
	struct trail_events events;
	void *owner;
	struct pg *pg;	   /* NULL until trail_start() */
	int64_t n_commits; /* acknowledged */
	bool fenced;
	struct log_history warnings; /* since it last connected or committed */

	/* A write is in one of these queues, or in the commit. */
	struct queue waiting, deferred;
	struct queue parts;	/* of failed commits; each part becomes a commit of its own */
	struct queue slow;	/* each has timed out alone; they rest until is_slow_due */
	struct queue postponed; /* they return to `waiting` after POSTPONE_MS */
	size_t waiting_bytes, waiting_message_bytes;
	int n_waiting, n_to_gather, n_to_gather_if_busy;
	struct timer *flush_timer, *pause_timer, *postpone_timer, *slow_timer;
	bool flush_due; /* commit even if no write is waiting */
	bool paused;	/* before a retry, or to let writes gather */
	int64_t retry_ms;
	bool was_part; /* the last commit; parts take turns with the waiting writes */
	bool is_slow_due;
	int64_t slow_ms; /* how long a slow write has just taken; 0 once its rest is set */
	int n_rests;	 /* since `slow` was empty */

	reactor_fn *add_grants, *grants_stored; /* may be NULL */
	void *grants_owner;

	struct commit commit;
	bool is_in_flight;
	int64_t sent_mono_ms;
	int64_t pending_mono_ms; /* when it was first sent; 0: it has ended */
};

/* ---- queueing ---- */

static struct write *queue_take(struct queue *q)
{
	struct write *w = STAILQ_FIRST(q);

	STAILQ_REMOVE_HEAD(q, link);
	return w;
}

static size_t message_bytes(const struct write *w)
{
	return w->kind == WRITE_INTAKE || w->kind == WRITE_DEAD_LETTER ? w->bytes : 0;
}

static void add_waiting(struct trail *t, struct write *w)
{
	w->is_suspect = false;
	t->waiting_bytes += w->bytes;
	t->waiting_message_bytes += message_bytes(w);
	t->n_waiting++;
	STAILQ_INSERT_TAIL(&t->waiting, w, link);
	reactor_wake(t->reactor);
}

void trail_queue(struct trail *t, const struct write *given, stored_fn *fn, void *owner)
{
	struct write *w = mem_must(malloc(sizeof *w));

	*w = *given;
	w->fn = fn;
	w->owner = owner;
	w->bytes += WRITE_BYTES;
	add_waiting(t, w);
}

/* Queues a deferred write, followed by @text_bytes of space for its strings. */
static struct write *queue_deferred(struct trail *t, enum write_kind kind, int64_t job_no,
				    size_t text_bytes)
{
	struct write *w = mem_must(calloc(1, sizeof *w + text_bytes));

	w->kind = kind;
	w->job_no = job_no;
	if (STAILQ_EMPTY(&t->deferred))
		timer_start(t->flush_timer, FLUSH_MS, 0);
	STAILQ_INSERT_TAIL(&t->deferred, w, link);
	return w;
}

void trail_sent(struct trail *t, const struct sent_row *row)
{
	struct write *w = queue_deferred(t, WRITE_SENT, row->job_no, row->kind.n);

	w->sent = *row;
	w->sent.kind.p = memcpy(w->text, row->kind.p, row->kind.n);
}

/* Keeps only a partition's latest offset, because one statement cannot update a row twice. */
void trail_offset(struct trail *t, const char *cluster, struct str topic, int32_t partition,
		  int64_t next_offset, const struct bookmark *bookmark)
{
	const size_t n = strlen(cluster);
	struct write *w;

	STAILQ_FOREACH(w, &t->deferred, link) {
		if (w->kind == WRITE_OFFSET && w->offset.partition == partition &&
		    str_eq(w->offset.topic, topic) && str_is(w->offset.cluster, cluster))
			break;
	}
	if (!w) {
		w = queue_deferred(t, WRITE_OFFSET, INT64_MAX, n + topic.n);
		w->offset.cluster = (struct str){memcpy(w->text, cluster, n), n};
		w->offset.topic = (struct str){memcpy(w->text + n, topic.p, topic.n), topic.n};
		w->offset.partition = partition;
	}
	w->offset.next_offset = next_offset;
	w->offset.bookmark = *bookmark;
}

static void on_flush_due(void *owner)
{
	struct trail *t = owner;

	t->flush_due = true;
}

/* ---- postponing ---- */

/* Takes the writes that met another transaction's lock out of the current commit. */
static void postpone_locked_out(struct trail *t)
{
	struct commit *c = &t->commit;
	int n_kept = 0;

	for (int i = 0; i < c->n_write; i++) {
		struct write *w = c->write[i];

		if (!w->is_locked_out) {
			c->write[n_kept++] = w;
			continue;
		}
		if (!w->was_postponed && w->kind != WRITE_STEP && w->kind != WRITE_RESEND)
			log_info("intake_postponed", L_INT("job_no", w->job_no),
				 L_STR("reason",
				       "it waits for its previous revision, or an open transaction "
				       "has locked its profile version, its batch or its id"));
		w->was_postponed = true;
		if (STAILQ_EMPTY(&t->postponed))
			timer_start(t->postpone_timer, POSTPONE_MS, 0);
		STAILQ_INSERT_TAIL(&t->postponed, w, link);
	}
	c->n_write = n_kept;
}

static void on_postponed_due(void *owner)
{
	struct trail *t = owner;

	while (!STAILQ_EMPTY(&t->postponed))
		add_waiting(t, queue_take(&t->postponed));
}

/* ---- splitting ---- */

/* Takes the writes out of a commit that was rolled back, in parts of up to @n_max. */
static void split_commit(struct trail *t, struct queue *q, int n_max, bool is_suspect)
{
	struct commit *c = &t->commit;

	for (int i = 0; i < c->n_write; i++) {
		struct write *w = c->write[i];

		w->n_part = MIN(n_max, c->n_write - i / n_max * n_max);
		w->is_suspect = is_suspect;
		w->was_postponed |= c->is_retry; /* so that it is still sent as a retry */
		STAILQ_INSERT_TAIL(q, w, link);
	}
	c->n_write = 0;
	c->is_retry = false;
}

/* Whether @q has an earlier event that starts the row of @w. */
static bool has_start_of(const struct queue *q, const struct write *w)
{
	for (const struct write *other = STAILQ_FIRST(q); other; other = STAILQ_NEXT(other, link))
		if (other->kind == WRITE_FOLLOW && other->row_event->starts &&
		    other->row_event->offset < w->row_event->offset &&
		    memcmp(other->row_event->row_key, w->row_event->row_key, UUID_BYTES) == 0)
			return true;
	return false;
}

/* The event of a followed row may overtake one that was split off. Only the newest one counts, so
 * it must start the row in place of the other. */
static void note_overtaken_starts(struct trail *t)
{
	for (int i = 0; i < t->commit.n_write; i++) {
		struct write *w = t->commit.write[i];

		if (w->kind == WRITE_FOLLOW)
			w->is_after_start |=
				has_start_of(&t->parts, w) || has_start_of(&t->slow, w);
	}
}

static void on_slow_due(void *owner)
{
	struct trail *t = owner;

	t->is_slow_due = true;
}

static void rest_slow_writes(struct trail *t, int64_t ms)
{
	t->is_slow_due = false;
	timer_start(t->slow_timer, ms, 0);
}

static bool has_due_part(const struct trail *t)
{
	return !STAILQ_EMPTY(&t->parts) || (t->is_slow_due && !STAILQ_EMPTY(&t->slow));
}

/* ---- grants ---- */

void trail_carry_grants(struct trail *t, reactor_fn *add, reactor_fn *stored, void *owner)
{
	t->add_grants = add;
	t->grants_stored = stored;
	t->grants_owner = owner;
}

void trail_grant(struct trail *t, struct grant_row *row)
{
	commit_add_grant(&t->commit, row);
}

void trail_commit_soon(struct trail *t)
{
	t->flush_due = true;
	reactor_wake(t->reactor);
}

/* ---- sending a commit ---- */

static int by_job(const void *a, const void *b)
{
	const struct write *x = *(struct write *const *)a, *y = *(struct write *const *)b;

	if (x->job_no != y->job_no)
		return x->job_no < y->job_no ? -1 : 1;
	return (x->call_no > y->call_no) - (x->call_no < y->call_no);
}

static void fill_from(struct trail *t, struct queue *q)
{
	struct commit *c = &t->commit;
	size_t bytes = 0;

	while (!STAILQ_EMPTY(q) && c->n_write < COMMIT_WRITES && bytes < COMMIT_BYTES) {
		struct write *w = c->write[c->n_write++] = queue_take(q);

		bytes += w->bytes;
		t->waiting_bytes -= w->bytes;
		t->waiting_message_bytes -= message_bytes(w);
		if (q == &t->waiting)
			t->n_waiting--;
	}
}

static void fill(struct trail *t)
{
	struct commit *c = &t->commit;

	t->was_part = has_due_part(t) && (!t->was_part || STAILQ_EMPTY(&t->waiting));
	if (t->was_part) {
		struct queue *q = STAILQ_EMPTY(&t->parts) ? &t->slow : &t->parts;

		for (int n = STAILQ_FIRST(q)->n_part; n > 0; n--)
			c->write[c->n_write++] = queue_take(q);
		t->slow_ms = 0;
		return;
	}
	fill_from(t, &t->deferred);
	fill_from(t, &t->waiting);
	qsort(c->write, (size_t)c->n_write, sizeof(*c->write), by_job);
	t->flush_due = !STAILQ_EMPTY(&t->deferred);
	if (!t->flush_due)
		timer_stop(t->flush_timer);
}

static bool has_work(const struct trail *t)
{
	return t->commit.n_write || t->flush_due || has_due_part(t) || !STAILQ_EMPTY(&t->waiting);
}

static void pause_for(struct trail *t, int64_t ms)
{
	t->paused = true;
	timer_start(t->pause_timer, ms, 0);
}

static void send_commit(struct trail *t)
{
	if (!t->commit.n_write)
		fill(t);
	note_overtaken_starts(t);
	commit_build(&t->commit);
	if (t->add_grants)
		t->add_grants(t->grants_owner);
	t->is_in_flight = true;
	t->sent_mono_ms = clock_mono_ms();
	if (!t->pending_mono_ms)
		t->pending_mono_ms = t->sent_mono_ms;
	commit_send(&t->commit, t->pg, t->n_commits);
}

/* ---- commit results ---- */

static void end_write(struct trail *t, struct write *w)
{
	if (w->fn)
		w->fn(w->owner, w->stored, &w->why);
	else if (w->stored == STORED_REJECTED)
		log_error("trail_deferred_write_dropped",
			  L_INT("job_no", w->kind == WRITE_SENT ? w->job_no : 0));
	else if (w->kind == WRITE_OFFSET)
		t->events.offset_stored(t->owner, w->offset.topic, (int32_t)w->offset.partition,
					w->offset.next_offset);
	free(w);
}

/* The callbacks may call any function of this file, so the commit is cleared before they run. */
static void end_commit(struct trail *t)
{
	struct commit *c = &t->commit;
	struct write *ended[COMMIT_WRITES];
	const int n = c->n_write;

	memcpy(ended, c->write, (size_t)n * sizeof(*ended));
	c->n_write = 0;
	c->is_retry = false;
	for (int i = 0; i < n; i++)
		end_write(t, ended[i]);
}

/* Returns how long the next commit waits after @c, which had @n_awaited writes with a callback.
 * That is a millisecond for each of them, or longer if the models are slow. A fiftieth of a call's
 * time delays the average step by 1%. */
static int64_t gathering_ms(const struct commit *c, int n_awaited)
{
	enum { FOR_WRITES_MS_MAX = 15, PARTS_OF_A_CALL = 50 };
	const int64_t for_writes_ms = n_awaited > 1 ? MIN(n_awaited, FOR_WRITES_MS_MAX) : 0;
	int64_t calls_ms = 0, n_calls = 0;

	for (int i = 0; i < c->n_write; i++) {
		const struct write *w = c->write[i];

		if (w->kind == WRITE_STEP && w->step->step.latency_ms > 0) {
			calls_ms += w->step->step.latency_ms;
			n_calls++;
		}
	}
	const int64_t for_calls_ms = calls_ms / MAX(n_calls, 1) / PARTS_OF_A_CALL;

	return MIN(MAX(for_writes_ms, for_calls_ms), GATHER_MS_MAX);
}

static void on_committed(struct trail *t)
{
	int n_awaited = 0;

	t->n_commits++;
	t->warnings = (struct log_history){0};
	t->pending_mono_ms = 0;
	postpone_locked_out(t);
	for (int i = 0; i < t->commit.n_write; i++)
		n_awaited += t->commit.write[i]->fn != nullptr;
	const int64_t pause_ms = gathering_ms(&t->commit, n_awaited);

	if (t->pg && pause_ms > 0 && !has_due_part(t))
		pause_for(t, pause_ms);
	/* The server works, so the write that has timed out alone is itself to blame. */
	if (t->slow_ms && n_awaited) {
		t->n_rests++;
		rest_slow_writes(t, t->slow_ms << MIN(t->n_rests, REST_DOUBLINGS));
		t->slow_ms = 0;
	} else if (STAILQ_EMPTY(&t->slow)) {
		t->n_rests = 0;
	}
	t->retry_ms = RETRY_MIN_MS;
	commit_succeeded(&t->commit);
	if (t->events.committed)
		t->events.committed(t->owner, clock_mono_ms() - t->sent_mono_ms);
	if (t->grants_stored)
		t->grants_stored(t->grants_owner);
	end_commit(t);
}

static void fence(struct trail *t, const char *why)
{
	log_error("trail_fenced", L_INT("worker_id", t->commit.worker_id), L_STR("reason", why));
	t->fenced = true;
	t->events.fenced(t->owner, why);
}

static void on_data_error(struct trail *t, const struct pg_error *error)
{
	struct commit *c = &t->commit;

	t->pending_mono_ms = 0;
	log_warn("trail_data_error", L_STR("sqlstate", error->sqlstate),
		 L_STR("message", error->text), L_INT("n_writes", c->n_write));
	if (c->n_write == 1) {
		c->write[0]->stored = STORED_REJECTED;
		c->write[0]->why.sqlstate = error->sqlstate;
		c->write[0]->why.text = error->text;
		end_commit(t);
		return;
	}
	split_commit(t, &t->parts, 1, false);
}

static void on_timeout(struct trail *t, const struct pg_error *error)
{
	const struct commit *c = &t->commit;

	log_warn("trail_timeout", L_STR("sqlstate", error->sqlstate), L_STR("message", error->text),
		 L_INT("n_writes", c->n_write), L_INT("first_job_no", c->write[0]->job_no));
	if (c->n_write > 1) {
		split_commit(t, &t->parts, howmany(c->n_write, 2), true);
		return;
	}
	split_commit(t, &t->slow, 1, false);
	t->slow_ms = MIN(clock_mono_ms() - t->sent_mono_ms, SLOW_MS_MAX);
	rest_slow_writes(t, POSTPONE_MS);
}

/* The commit was rolled back. Its other writes are sent again immediately. */
static void on_profile_locked(struct trail *t, const char *version)
{
	t->pending_mono_ms = 0;
	commit_profile_locked(&t->commit, version);
	postpone_locked_out(t);
}

/* The commit was rolled back. It is sent again immediately, without the jobs of that version. */
static void on_profile_retired(struct trail *t, const char *version)
{
	t->pending_mono_ms = 0;
	commit_profile_retired(&t->commit, version);
}

static void on_endings_refused(struct trail *t)
{
	t->pending_mono_ms = 0;
	commit_endings_refused(&t->commit);
	postpone_locked_out(t);
}

static void on_transient_error(struct trail *t, const struct pg_error *error)
{
	log_warn_if_new(&t->warnings, "trail_error", L_STR("sqlstate", error->sqlstate),
			L_STR("message", error->text));
	t->commit.is_retry = true;
	pause_for(t, t->retry_ms);
	t->retry_ms = MIN(2 * t->retry_ms, RETRY_MAX_MS);
}

static void on_pause_over(void *owner)
{
	struct trail *t = owner;

	t->paused = false;
}

/* The classes are data exception (22), constraint violation (23) and limit exceeded (54). The trail
 * has no check constraints, so 23514 means that a month's partition is missing. */
static bool is_data_error(const char *sqlstate)
{
	return strcmp(sqlstate, "23514") != 0 &&
	       (strncmp(sqlstate, "22", 2) == 0 || strncmp(sqlstate, "23", 2) == 0 ||
		strncmp(sqlstate, "54", 2) == 0);
}

/* These are statement_timeout and lock_timeout. */
static bool is_timeout(const char *sqlstate)
{
	return strcmp(sqlstate, "57014") == 0 || strcmp(sqlstate, "55P03") == 0;
}

static void on_synced(void *owner, const struct pg_error *error)
{
	struct trail *t = owner;

	t->is_in_flight = false;
	if (!error && t->commit.step_differs)
		fence(t, "a step is stored with another hash");
	else if (!error)
		on_committed(t);
	else if (strcmp(error->sqlstate, PG_FENCED) == 0)
		fence(t, error->text);
	else if (strcmp(error->sqlstate, PG_PROFILE_LOCKED) == 0)
		on_profile_locked(t, error->text);
	else if (strcmp(error->sqlstate, PG_PROFILE_RETIRED) == 0)
		on_profile_retired(t, error->text);
	else if (strcmp(error->sqlstate, PG_ENDING_LOCKED) == 0 ||
		 strcmp(error->sqlstate, PG_ENDING_BLOCKED) == 0)
		on_endings_refused(t);
	else if (is_data_error(error->sqlstate))
		on_data_error(t, error);
	else if (is_timeout(error->sqlstate) && t->commit.n_write)
		on_timeout(t, error);
	else
		on_transient_error(t, error);
}

static void on_answer(void *owner, struct pg_rows *rows)
{
	struct trail *t = owner;

	commit_read_result(&t->commit, rows);
	pg_rows_free(rows);
}

static void on_up(void *owner)
{
	struct trail *t = owner;

	t->warnings = (struct log_history){0};
	log_info("trail_up", L_INT("worker_id", t->commit.worker_id));
}

static void on_down(void *owner, const char *why)
{
	struct trail *t = owner;

	log_warn_if_new(&t->warnings, "trail_down", L_STR("reason", why));
	if (t->is_in_flight)
		t->commit.is_retry = true; /* It may have been committed. */
	t->is_in_flight = false;
}

/* ---- the trail ---- */

/* Without a database, the waiting writes are acknowledged without being stored. */
static void acknowledge(struct trail *t)
{
	fill(t);
	for (int i = 0; i < t->commit.n_write; i++)
		t->commit.write[i]->stored = STORED;
	on_committed(t);
	if (!STAILQ_EMPTY(&t->waiting))
		reactor_wake(t->reactor);
}

static bool gathers_while_busy(const struct trail *t)
{
	return reactor_had_io(t->reactor) && !t->commit.n_write && !has_due_part(t) &&
	       t->n_waiting < t->n_to_gather_if_busy &&
	       clock_mono_ms() < t->sent_mono_ms + GATHER_MS_MAX && !trail_is_backed_up(t);
}

static void on_turn(void *owner)
{
	struct trail *t = owner;
	const bool has_gathered = !t->commit.is_retry && t->n_waiting >= t->n_to_gather;

	if (!has_work(t) || t->fenced)
		return;
	if (!t->conninfo) {
		acknowledge(t);
		return;
	}
	if (!trail_is_up(t) || t->is_in_flight || (t->paused && !has_gathered))
		return;
	if (gathers_while_busy(t))
		reactor_wake(t->reactor); /* A turn without I/O ends the wait. */
	else
		send_commit(t);
}

struct trail *trail_open(struct reactor *reactor, const char *conninfo,
			 const struct trail_events *events, void *owner)
{
	struct trail *t = mem_new(struct trail);

	t->reactor = reactor;
	t->conninfo = conninfo ? mem_must(strdup(conninfo)) : nullptr;
	t->events = *events;
	t->owner = owner;
	commit_init(&t->commit);
	STAILQ_INIT(&t->waiting);
	STAILQ_INIT(&t->deferred);
	STAILQ_INIT(&t->parts);
	STAILQ_INIT(&t->slow);
	t->slow_timer = timer_new(reactor, on_slow_due, t);
	STAILQ_INIT(&t->postponed);
	t->postpone_timer = timer_new(reactor, on_postponed_due, t);
	t->n_to_gather = GATHER_WRITES;
	t->retry_ms = RETRY_MIN_MS;
	t->flush_timer = timer_new(reactor, on_flush_due, t);
	t->pause_timer = timer_new(reactor, on_pause_over, t);
	reactor_turn(reactor, on_turn, t);
	return t;
}

void trail_set_capacity(struct trail *t, int64_t n_jobs)
{
	t->n_to_gather = (int)MIN(howmany(n_jobs, GATHER_ONE_JOB_IN), GATHER_WRITES);
	t->n_to_gather_if_busy = (int)MIN(n_jobs / GATHER_ONE_JOB_IN_IF_BUSY, COMMIT_WRITES);
}

void trail_start(struct trail *t, int64_t worker_id)
{
	static const struct pg_events events = {on_up, on_down, on_answer, on_synced};
	char name[64];

	t->commit.worker_id = worker_id;
	/* Other workers use this name to terminate the session if the lease expires. */
	snprintf(name, sizeof name, "draftmill-trail/%lld", (long long)worker_id);
	if (t->conninfo)
		t->pg = pg_open(t->reactor, t->conninfo, name, &events, t);
}

int64_t trail_worker_id(const struct trail *t)
{
	return t->commit.worker_id;
}

int64_t trail_n_commits(const struct trail *t)
{
	return t->n_commits;
}

bool trail_is_up(const struct trail *t)
{
	return !t->fenced && (!t->conninfo || (t->pg && pg_is_up(t->pg)));
}

void trail_reconnect(struct trail *t, const char *why)
{
	pg_reconnect(t->pg, why);
}

int64_t trail_stalled_ms(const struct trail *t)
{
	const int64_t ms = t->pending_mono_ms ? clock_mono_ms() - t->pending_mono_ms : 0;

	return ms >= STALL_MS ? ms : 0;
}

bool trail_is_idle(const struct trail *t)
{
	return !has_work(t) && !t->is_in_flight && STAILQ_EMPTY(&t->deferred) &&
	       STAILQ_EMPTY(&t->postponed) && STAILQ_EMPTY(&t->slow);
}

bool trail_is_backed_up(const struct trail *t)
{
	return t->waiting_bytes > WAITING_BYTES_MAX ||
	       t->waiting_message_bytes > WAITING_MESSAGE_BYTES_MAX;
}

static void free_writes(struct queue *q)
{
	while (!STAILQ_EMPTY(q))
		free(queue_take(q));
}

void trail_free(struct trail *t)
{
	if (!t)
		return;
	reactor_turn_end(t->reactor, t);
	pg_free(t->pg);
	timer_close(t->flush_timer);
	timer_close(t->pause_timer);
	timer_close(t->postpone_timer);
	timer_close(t->slow_timer);
	commit_release(&t->commit);
	free_writes(&t->waiting);
	free_writes(&t->deferred);
	free_writes(&t->parts);
	free_writes(&t->slow);
	free_writes(&t->postponed);
	free(t->conninfo);
	free(t);
}
