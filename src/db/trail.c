/*
 * db/trail.c - queues a worker's writes, and commits them in groups.
 *
 * At the end of an event loop iteration, the waiting writes become one transaction (statements.h).
 * Their callbacks run when it is acknowledged, and the next commit follows within 15 ms. Sent
 * events and offsets are deferred: nothing waits for them, so they trigger a commit only after 100
 * ms.
 *
 * A commit can fail in three ways:
 *
 *   The connection breaks, or the server reports a transient error. The commit may have succeeded,
 *   so it is retried with statements that skip existing rows.
 *   The server rejects the data. Each write is resent on its own, and only the bad one fails.
 *   The fence finds that the worker was declared dead, or that there was a failover or a restore.
 *   Nothing more is written.
 *
 * A commit never waits for a person's open transaction. A write that needs one of its rows is
 * postponed and sent again later, while the others are stored. Any other delay is reported by
 * fleet/stall.c.
 */
#include "db/trail.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "base/arena.h"
#include "base/digest.h"
#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "loop/profile.h"
#include "statements.h"

enum { COMMIT_WRITES = 1024, COMMIT_BYTES = 16 << 20 };
enum { GATHER_WRITES = 256, GATHER_MS_MAX = 15 }; /* wait until either limit */
enum { RETRY_MIN_MS = 50, RETRY_MAX_MS = 2000, FLUSH_MS = 100, POSTPONE_MS = 250 };
enum { STALL_MS = 3000 };    /* less than lock_timeout, so that the first wait can be observed */
enum { WRITE_BYTES = 1000 }; /* approximate size of a write without its strings */

enum write_kind {
	WRITE_INTAKE,
	WRITE_STEP,
	WRITE_ATTEMPT,
	WRITE_PARK,
	WRITE_DEAD_LETTER,
	WRITE_FIND_PROFILE,
	WRITE_OPEN_BATCH,
	WRITE_SENT, /* the last two are deferred */
	WRITE_OFFSET,
};

struct write {
	STAILQ_ENTRY(write) link;
	enum write_kind kind;
	int64_t job_no, call_no; /* they order the rows of a commit */
	size_t bytes;
	union {
		struct {
			struct intake intake;
			struct key_row key;
		};
		const struct step_rows *step;
		const struct attempt_row *attempt;
		struct park_row parking;
		struct {
			const struct dead_letter_row *dead_letter;
			const struct outbox_row *event;
		};
		const uint8_t *profile_sha;
		struct daily_batch daily;
		struct sent_row sent;
		struct offset_row offset;
	};
	stored_fn *fn; /* NULL: the write is deferred */
	void *owner;
	enum stored stored;
	struct stored_detail why;
	bool is_locked_out; /* of the current commit */
	bool was_postponed;
	char text[]; /* the strings of `sent` or `offset` */
};

STAILQ_HEAD(queue, write);

struct trail {
	struct reactor *reactor;
	char *conninfo; /* NULL: nothing is kept */
	struct trail_events events;
	void *owner;
	int64_t worker_id;
	struct pg *pg; /* NULL until trail_start() */
	struct statements *sql;
	int64_t n_commits; /* acknowledged */
	bool fenced;

	struct queue waiting, deferred;
	struct queue alone;	/* writes of a rejected commit, to be resent one by one */
	struct queue postponed; /* they return to `waiting` after POSTPONE_MS */
	size_t waiting_bytes;
	int n_waiting;
	struct timer *flush_timer, *pause_timer, *postpone_timer;
	bool flush_due;
	bool paused; /* before a retry, or to let writes gather */
	int64_t retry_ms;

	reactor_fn *add_grants, *grants_stored; /* may be NULL */
	void *grants_owner;

	/* Profile versions already stored. The last n_new_profile are in this commit. */
	uint8_t (*profile)[SHA_BYTES];
	int n_profile, n_new_profile, cap_profile;
	/* Retired versions that have failed a commit. Retirement is final. */
	uint8_t (*retired)[SHA_BYTES];
	int n_retired, cap_retired;

	/* The rest belongs to the current commit. */
	struct write *write[COMMIT_WRITES];
	int n_write;
	bool is_unanswered, is_retry, step_differs;
	int64_t sent_mono_ms;
	int64_t pending_mono_ms; /* when it was first sent; 0: it has ended */
	struct arena *arena;	 /* for rows built in this file */
	/* Results refer to a row by its position in one of these lists. */
	struct write *intake[COMMIT_WRITES], *dead_letter[COMMIT_WRITES];
	const struct daily_batch *daily[COMMIT_WRITES]; /* one for each mapping */
	struct grant_row **grant;
	int n_intake, n_dead_letter, n_daily, n_grant, cap_grant;
};

/* ---- queueing ---- */

static struct write *queue_take(struct queue *q)
{
	struct write *w = STAILQ_FIRST(q);
	STAILQ_REMOVE_HEAD(q, link);
	return w;
}

/* A critique and its issues are left out, because they are parts of the response. */
static size_t step_bytes(const struct step_rows *rows)
{
	size_t n = rows->step.response.n;
	if (rows->draft)
		n += rows->draft->body.n + rows->draft->checks.n + rows->draft->figures.n;
	for (int i = 0; i < rows->n_event; i++)
		n += rows->event[i].payload.n;
	return n;
}

static void add_waiting(struct trail *t, struct write *w)
{
	t->waiting_bytes += w->bytes;
	t->n_waiting++;
	STAILQ_INSERT_TAIL(&t->waiting, w, link);
	reactor_wake(t->reactor);
}

static void queue_write(struct trail *t, const struct write *given, stored_fn *fn, void *owner)
{
	struct write *w = mem_must(malloc(sizeof *w));

	*w = *given;
	w->fn = fn;
	w->owner = owner;
	w->bytes += WRITE_BYTES;
	add_waiting(t, w);
}

void trail_intake(struct trail *t, const struct intake *intake, stored_fn *fn, void *owner)
{
	const struct write w = {.kind = WRITE_INTAKE,
				.job_no = intake->job->job_no,
				.bytes = intake->job->payload.n + step_bytes(intake->first),
				.intake = *intake};
	queue_write(t, &w, fn, owner);
}

void trail_find_profile(struct trail *t, const uint8_t sha[SHA_BYTES], stored_fn *fn, void *owner)
{
	const struct write w = {.kind = WRITE_FIND_PROFILE, .profile_sha = sha};
	queue_write(t, &w, fn, owner);
}

void trail_open_batch(struct trail *t, const struct daily_batch *daily, int64_t offset,
		      stored_fn *fn, void *owner)
{
	const struct write w = {.kind = WRITE_OPEN_BATCH, .call_no = offset, .daily = *daily};
	queue_write(t, &w, fn, owner);
}

void trail_step(struct trail *t, const struct step_rows *rows, stored_fn *fn, void *owner)
{
	const struct write w = {.kind = WRITE_STEP,
				.job_no = rows->step.job_no,
				.bytes = step_bytes(rows),
				.step = rows};
	queue_write(t, &w, fn, owner);
}

void trail_attempt(struct trail *t, const struct attempt_row *row, stored_fn *fn, void *owner)
{
	const struct write w = {.kind = WRITE_ATTEMPT,
				.job_no = row->job_no,
				.call_no = row->call_no,
				.attempt = row};
	queue_write(t, &w, fn, owner);
}

void trail_park(struct trail *t, const struct parking *parking, stored_fn *fn, void *owner)
{
	const struct write w = {.kind = WRITE_PARK,
				.job_no = parking->job_no,
				.bytes = parking->call.body.n + parking->call.model.n,
				.parking = park_row_of(parking)};
	queue_write(t, &w, fn, owner);
}

void trail_dead_letter(struct trail *t, const struct dead_letter_row *row,
		       const struct outbox_row *event, stored_fn *fn, void *owner)
{
	const struct write w = {.kind = WRITE_DEAD_LETTER,
				.job_no = row->dead_letter_no,
				.bytes = row->key.n + row->value.n + row->headers.n + event->key.n,
				.dead_letter = row,
				.event = event};
	queue_write(t, &w, fn, owner);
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
		  int64_t next_offset)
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
	int n_kept = 0;

	for (int i = 0; i < t->n_write; i++) {
		struct write *w = t->write[i];

		if (!w->is_locked_out) {
			t->write[n_kept++] = w;
			continue;
		}
		if (!w->was_postponed)
			log_info("intake_postponed", L_INT("job_no", w->job_no),
				 L_STR("reason",
				       "an open transaction has locked the job that it "
				       "replaces, its profile version or its daily batch"));
		w->was_postponed = true;
		if (STAILQ_EMPTY(&t->postponed))
			timer_start(t->postpone_timer, POSTPONE_MS, 0);
		STAILQ_INSERT_TAIL(&t->postponed, w, link);
	}
	t->n_write = n_kept;
}

static void on_postponed_due(void *owner)
{
	struct trail *t = owner;

	while (!STAILQ_EMPTY(&t->postponed))
		add_waiting(t, queue_take(&t->postponed));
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
	mem_grow(t->grant, t->n_grant, t->cap_grant);
	t->grant[t->n_grant++] = row;
	statements_add(t->sql, GRANT, row);
}

void trail_commit_soon(struct trail *t)
{
	t->flush_due = true;
	reactor_wake(t->reactor);
}

static void read_grant(struct trail *t, const struct pg_rows *rows, int i)
{
	enum { POSITION, GRANTED, HAS_DRAWN, CAP, CEILING, UNSPENT, IS_CANCELED };
	struct grant_row *row = t->grant[pg_int(rows, i, POSITION) - 1];

	row->granted = pg_int(rows, i, GRANTED);
	row->has_drawn = pg_bool(rows, i, HAS_DRAWN);
	row->draw = (struct draw){.cap = pg_int(rows, i, CAP),
				  .ceiling = pg_int(rows, i, CEILING),
				  .unspent = pg_int(rows, i, UNSPENT),
				  .is_canceled = pg_bool(rows, i, IS_CANCELED)};
}

/* ---- the rows of a commit ---- */

static bool is_among(const uint8_t sha[SHA_BYTES], uint8_t (*list)[SHA_BYTES], int n)
{
	for (int i = 0; i < n; i++) {
		if (memcmp(list[i], sha, SHA_BYTES) == 0)
			return true;
	}
	return false;
}

static void add_profile(struct trail *t, const struct profile *p)
{
	if (is_among(p->sha, t->profile, t->n_profile))
		return;
	mem_grow(t->profile, t->n_profile, t->cap_profile);
	memcpy(t->profile[t->n_profile++], p->sha, SHA_BYTES);
	t->n_new_profile++;
	struct profile_row *row = arena_array(t->arena, struct profile_row, 1);
	memcpy(row->profile_sha, p->sha, SHA_BYTES);
	row->name = p->name;
	row->body = p->json;
	statements_add(t->sql, PROFILE, row);
}

static void add_version(struct trail *t, enum statement which, const uint8_t sha[SHA_BYTES])
{
	struct profile_row *row = arena_array(t->arena, struct profile_row, 1);
	memcpy(row->profile_sha, sha, SHA_BYTES);
	statements_add(t->sql, which, row);
}

static void add_daily_batch(struct trail *t, const struct daily_batch *daily)
{
	for (int i = 0; i < t->n_daily; i++) {
		if (str_eq(t->daily[i]->mapping, daily->mapping))
			return;
	}
	t->daily[t->n_daily++] = daily;
	statements_add(t->sql, DAILY_BATCH, daily);
}

static void enqueue(struct trail *t, enum statement which, int64_t job_no, struct str kind)
{
	struct queue_row *row = arena_array(t->arena, struct queue_row, 1);
	*row = (struct queue_row){job_no, kind, t->worker_id};
	statements_add(t->sql, which, row);
}

static void add_events(struct trail *t, const struct outbox_row *event, int n,
		       enum statement outbox, enum statement queue)
{
	for (int i = 0; i < n; i++) {
		statements_add(t->sql, outbox, &event[i]);
		enqueue(t, queue, event[i].job_no, event[i].kind);
	}
}

static void add_revision(struct trail *t, const struct write *w)
{
	struct revision_row *row = arena_array(t->arena, struct revision_row, 1);
	row->job_no = w->job_no;
	row->revision = w->key.revision;
	row->replaces = w->intake.replaces ? w->intake.replaces : ROW_NULL;
	memcpy(row->first_key, w->key.first_key, UUID_BYTES);
	statements_add(t->sql, REPLACE, row);
}

static void add_intake(struct trail *t, struct write *w)
{
	const struct job_row *job = w->intake.job;
	const struct step_rows *first = w->intake.first;

	if (first->critique || first->n_issue)
		BUG("a first step that makes a critique");
	w->key = key_row_of(job, w->intake.key);
	statements_add(t->sql, KEY_FOUND, &w->key);
	t->intake[t->n_intake++] = w;
	/* The key is still looked up, because a job that was accepted earlier is a duplicate. */
	if (is_among(job->profile_sha, t->retired, t->n_retired)) {
		w->stored = STORED_RETIRED;
		return;
	}
	w->stored = STORED_DUPLICATE; /* until KEY_FOUND says otherwise */
	add_version(t, RETIRED, job->profile_sha);
	if (job->revision > 0)
		add_revision(t, w);
	statements_add(t->sql, w->intake.replaces ? KEY_REPLACING : KEY, &w->key);
	add_profile(t, w->intake.profile);
	statements_add(t->sql, NEW_JOB, job);
	statements_add(t->sql, NEW_STEP, &first->step);
	if (first->draft)
		statements_add(t->sql, NEW_DRAFT, first->draft);
	if (first->output)
		statements_add(t->sql, NEW_OUTPUT, &first->output->row);
	if (first->outcome)
		statements_add(t->sql, NEW_OUTCOME, first->outcome);
	else
		enqueue(t, NEW_QUEUE, job->job_no, STR_OF("run"));
	add_events(t, first->event, first->n_event, NEW_OUTBOX, NEW_QUEUE);
}

static void add_step(struct trail *t, const struct step_rows *rows)
{
	statements_add(t->sql, STEP, &rows->step);
	statements_add(t->sql, STEP_DIFFERS, &rows->step);
	if (rows->ends_batch_call)
		statements_add(t->sql, BATCH_CALL_GONE, &rows->step);
	if (rows->draft)
		statements_add(t->sql, DRAFT, rows->draft);
	if (rows->critique)
		statements_add(t->sql, CRITIQUE, rows->critique);
	for (int i = 0; i < rows->n_issue; i++)
		statements_add(t->sql, ISSUE, &rows->issue[i]);
	if (rows->output)
		statements_add(t->sql, OUTPUT, &rows->output->row);
	if (rows->outcome) {
		statements_add(t->sql, OUTCOME, rows->outcome);
		statements_add(t->sql, RUN_GONE, rows->outcome);
	}
	add_events(t, rows->event, rows->n_event, OUTBOX, EVENT_QUEUE);
}

static void add_dead_letter(struct trail *t, struct write *w)
{
	w->stored = STORED_DUPLICATE; /* until DEAD_LETTER_FOUND says otherwise */
	statements_add(t->sql, DEAD_LETTER, w->dead_letter);
	statements_add(t->sql, DEAD_LETTER_FOUND, w->dead_letter);
	t->dead_letter[t->n_dead_letter++] = w;
	add_events(t, w->event, 1, DEAD_LETTER_OUTBOX, DEAD_LETTER_QUEUE);
}

static void add_write(struct trail *t, struct write *w)
{
	/* The lock may have belonged to our own earlier attempt, on a connection that broke. */
	t->is_retry |= w->was_postponed;
	w->is_locked_out = false;
	w->stored = STORED;
	w->why = (struct stored_detail){.first_job_no = ROW_NULL};
	switch (w->kind) {
	case WRITE_INTAKE:
		add_intake(t, w);
		break;
	case WRITE_STEP:
		add_step(t, w->step);
		break;
	case WRITE_ATTEMPT:
		statements_add(t->sql, ATTEMPT, w->attempt);
		break;
	case WRITE_PARK:
		statements_add(t->sql, PARK, &w->parking);
		if (str_is(w->parking.reason, park_reason_names[PARK_batch_api]))
			statements_add(t->sql, BATCH_CALL, &w->parking);
		break;
	case WRITE_DEAD_LETTER:
		add_dead_letter(t, w);
		break;
	case WRITE_FIND_PROFILE:
		add_version(t, PROFILE_FOUND, w->profile_sha);
		break;
	case WRITE_OPEN_BATCH:
		add_daily_batch(t, &w->daily);
		break;
	case WRITE_SENT:
		statements_add(t->sql, SENT, &w->sent);
		statements_add(t->sql, SENT_GONE, &w->sent);
		break;
	case WRITE_OFFSET:
		statements_add(t->sql, INTAKE_OFFSET, &w->offset);
	}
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
	size_t bytes = 0;
	while (!STAILQ_EMPTY(q) && t->n_write < COMMIT_WRITES && bytes < COMMIT_BYTES) {
		struct write *w = t->write[t->n_write++] = queue_take(q);
		bytes += w->bytes;
		t->waiting_bytes -= w->bytes;
		if (q == &t->waiting)
			t->n_waiting--;
	}
}

static void fill(struct trail *t)
{
	if (!STAILQ_EMPTY(&t->alone)) {
		t->write[t->n_write++] = queue_take(&t->alone);
		return;
	}
	fill_from(t, &t->deferred);
	fill_from(t, &t->waiting);
	qsort(t->write, (size_t)t->n_write, sizeof(*t->write), by_job);
	t->flush_due = !STAILQ_EMPTY(&t->deferred);
	if (!t->flush_due)
		timer_stop(t->flush_timer);
}

static bool has_work(const struct trail *t)
{
	return t->n_write || t->flush_due || !STAILQ_EMPTY(&t->alone) || !STAILQ_EMPTY(&t->waiting);
}

static void pause_for(struct trail *t, int64_t ms)
{
	t->paused = true;
	timer_start(t->pause_timer, ms, 0);
}

static void send_commit(struct trail *t)
{
	if (!t->n_write)
		fill(t);
	arena_free(t->arena);
	t->arena = arena_new();
	statements_clear(t->sql);
	t->n_intake = t->n_dead_letter = t->n_daily = 0;
	t->n_profile -= t->n_new_profile;
	t->n_new_profile = 0;
	t->step_differs = false;
	for (int i = 0; i < t->n_write; i++)
		add_write(t, t->write[i]);
	t->n_grant = 0;
	if (t->add_grants)
		t->add_grants(t->grants_owner);
	t->is_unanswered = true;
	t->sent_mono_ms = clock_mono_ms();
	if (!t->pending_mono_ms)
		t->pending_mono_ms = t->sent_mono_ms;
	statements_send(t->sql, t->pg, t->worker_id, t->n_commits, t->is_retry);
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
	struct write *ended[COMMIT_WRITES];
	int n = t->n_write;
	memcpy(ended, t->write, (size_t)n * sizeof(*ended));
	t->n_write = 0;
	t->is_retry = false;
	for (int i = 0; i < n; i++)
		end_write(t, ended[i]);
}

static void on_committed(struct trail *t)
{
	int n_awaited = 0;

	t->n_commits++;
	t->pending_mono_ms = 0;
	postpone_locked_out(t);
	for (int i = 0; i < t->n_write; i++)
		n_awaited += t->write[i]->fn != NULL;
	/* A commit costs the server as much as dozens of writes, so a busy worker delays the next
	 * one by a millisecond for each write in this one. A single job never waits. */
	if (t->pg && n_awaited > 1)
		pause_for(t, n_awaited < GATHER_MS_MAX ? n_awaited : GATHER_MS_MAX);
	t->retry_ms = RETRY_MIN_MS;
	t->n_new_profile = 0;
	if (t->events.committed)
		t->events.committed(t->owner, clock_mono_ms() - t->sent_mono_ms);
	if (t->grants_stored)
		t->grants_stored(t->grants_owner);
	end_commit(t);
}

static void fence(struct trail *t, const char *why)
{
	log_error("trail_fenced", L_INT("worker_id", t->worker_id), L_STR("reason", why));
	t->fenced = true;
	t->events.fenced(t->owner, why);
}

static void on_data_error(struct trail *t, const struct pg_error *error)
{
	t->pending_mono_ms = 0;
	log_warn("trail_data_error", L_STR("sqlstate", error->sqlstate),
		 L_STR("message", error->text), L_INT("n_writes", t->n_write));
	if (t->n_write == 1) {
		t->write[0]->stored = STORED_REJECTED;
		t->write[0]->why.sqlstate = error->sqlstate;
		t->write[0]->why.text = error->text;
		end_commit(t);
		return;
	}
	for (int i = 0; i < t->n_write; i++)
		STAILQ_INSERT_TAIL(&t->alone, t->write[i], link);
	t->n_write = 0;
	t->is_retry = false;
}

/* The commit was rolled back. Its other writes are sent again immediately. */
static void on_profile_locked(struct trail *t, const char *locked_sha)
{
	char sha[2 * SHA_BYTES + 1];

	t->pending_mono_ms = 0;
	for (int i = 0; i < t->n_intake; i++) {
		hex_text(t->intake[i]->intake.profile->sha, SHA_BYTES, sha);
		t->intake[i]->is_locked_out |= strcmp(sha, locked_sha) == 0;
	}
	postpone_locked_out(t);
}

/* The commit was rolled back. It is sent again immediately, without the jobs of that version. */
static void on_profile_retired(struct trail *t, const char *sha)
{
	t->pending_mono_ms = 0;
	mem_grow(t->retired, t->n_retired, t->cap_retired);
	if (!hex_read(str_c(sha), t->retired[t->n_retired++], SHA_BYTES))
		BUG("not a profile version: %s", sha);
}

static void on_transient_error(struct trail *t, const struct pg_error *error)
{
	log_warn("trail_error", L_STR("sqlstate", error->sqlstate), L_STR("message", error->text),
		 L_INT("retry_in_ms", t->retry_ms));
	t->is_retry = true;
	pause_for(t, t->retry_ms);
	t->retry_ms = t->retry_ms * 2 > RETRY_MAX_MS ? RETRY_MAX_MS : t->retry_ms * 2;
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

static void on_synced(void *owner, const struct pg_error *error)
{
	struct trail *t = owner;
	t->is_unanswered = false;
	if (!error && t->step_differs)
		fence(t, "a step is stored with another hash");
	else if (!error)
		on_committed(t);
	else if (strcmp(error->sqlstate, PG_FENCED) == 0)
		fence(t, error->text);
	else if (strcmp(error->sqlstate, PG_PROFILE_LOCKED) == 0)
		on_profile_locked(t, error->text);
	else if (strcmp(error->sqlstate, PG_PROFILE_RETIRED) == 0)
		on_profile_retired(t, error->text);
	else if (is_data_error(error->sqlstate))
		on_data_error(t, error);
	else
		on_transient_error(t, error);
}

static void read_replace(struct trail *t, const struct pg_rows *rows, int i)
{
	enum { JOB_NO, IS_DONE };

	if (pg_bool(rows, i, IS_DONE))
		return;
	const int64_t job_no = pg_int(rows, i, JOB_NO);
	for (int k = 0; k < t->n_intake; k++)
		t->intake[k]->is_locked_out |= t->intake[k]->job_no == job_no;
}

/* Reads which job has the key: this one, or an earlier one. */
static void read_key(struct trail *t, const struct pg_rows *rows, int i)
{
	enum { POSITION, JOB_NO, SHA, CANCELED_IN };
	struct write *w = t->intake[pg_int(rows, i, POSITION) - 1];
	const int64_t first_job_no = pg_int(rows, i, JOB_NO);

	if (first_job_no == w->job_no) {
		w->stored = STORED;
		return;
	}
	const struct str sha = pg_bytes(rows, t->arena, i, SHA);
	w->why.first_job_no = first_job_no;
	w->stored = STORED_DUPLICATE;
	w->why.canceled_in = arena_str(t->arena, pg_text(rows, i, CANCELED_IN));
	/* An erased job has no hash. Reporting a conflict would store the erased data again. */
	if (!w->intake.replaces && sha.n == SHA_BYTES &&
	    memcmp(sha.p, w->key.sha, SHA_BYTES) != 0) {
		w->stored = STORED_CONFLICT;
		memcpy(w->why.first_sha, sha.p, SHA_BYTES);
	}
}

static void read_profile(struct trail *t, const struct pg_rows *rows, int i)
{
	enum { SHA, BODY, STORED_MS };
	const struct str sha = pg_bytes(rows, t->arena, i, SHA);

	for (int k = 0; k < t->n_write; k++) {
		struct write *w = t->write[k];

		if (w->kind != WRITE_FIND_PROFILE || memcmp(w->profile_sha, sha.p, SHA_BYTES) != 0)
			continue;
		w->why.profile_json = arena_str(t->arena, pg_text(rows, i, BODY));
		w->why.profile_stored_ms = pg_int(rows, i, STORED_MS);
	}
}

static void read_daily_batch(struct trail *t, const struct pg_rows *rows, int i)
{
	enum { POSITION, NAME, IS_HELD };
	const struct str mapping = t->daily[pg_int(rows, i, POSITION) - 1]->mapping;
	const struct str name = arena_str(t->arena, pg_text(rows, i, NAME));

	for (int k = 0; k < t->n_write; k++) {
		struct write *w = t->write[k];

		if (w->kind != WRITE_OPEN_BATCH || !str_eq(w->daily.mapping, mapping))
			continue;
		w->why.batch = name;
		w->why.is_batch_held = name.p && pg_bool(rows, i, IS_HELD);
		w->is_locked_out = !name.p;
	}
}

static void on_answer(void *owner, struct pg_rows *rows)
{
	struct trail *t = owner;
	enum statement which = statements_answered(t->sql);
	for (int i = 0; i < pg_n(rows); i++) {
		if (which == REPLACE)
			read_replace(t, rows, i);
		else if (which == KEY_FOUND)
			read_key(t, rows, i);
		else if (which == PROFILE_FOUND)
			read_profile(t, rows, i);
		else if (which == DEAD_LETTER_FOUND)
			t->dead_letter[pg_int(rows, i, 0) - 1]->stored = STORED;
		else if (which == GRANT)
			read_grant(t, rows, i);
		else if (which == DAILY_BATCH)
			read_daily_batch(t, rows, i);
		else if (which == STEP_DIFFERS)
			t->step_differs = true;
	}
	pg_rows_free(rows);
}

static void on_up(void *owner)
{
	struct trail *t = owner;
	log_info("trail_up", L_INT("worker_id", t->worker_id));
}

static void on_down(void *owner, const char *why)
{
	struct trail *t = owner;
	log_warn("trail_down", L_STR("reason", why));
	if (t->is_unanswered)
		t->is_retry = true; /* It may have been committed. */
	t->is_unanswered = false;
}

/* ---- the trail ---- */

/* Without a database, the waiting writes are acknowledged without being stored. */
static void acknowledge(struct trail *t)
{
	fill(t);
	for (int i = 0; i < t->n_write; i++)
		t->write[i]->stored = STORED;
	on_committed(t);
	if (!STAILQ_EMPTY(&t->waiting))
		reactor_wake(t->reactor);
}

static void on_turn(void *owner)
{
	struct trail *t = owner;
	const bool has_gathered = !t->is_retry && t->n_waiting >= GATHER_WRITES;

	if (!has_work(t) || t->fenced)
		return;
	if (!t->conninfo)
		acknowledge(t);
	else if (trail_is_up(t) && !t->is_unanswered && (!t->paused || has_gathered))
		send_commit(t);
}

struct trail *trail_open(struct reactor *reactor, const char *conninfo,
			 const struct trail_events *events, void *owner)
{
	struct trail *t = mem_new(struct trail);
	t->reactor = reactor;
	t->conninfo = conninfo ? mem_must(strdup(conninfo)) : NULL;
	t->events = *events;
	t->owner = owner;
	t->sql = statements_new();
	STAILQ_INIT(&t->waiting);
	STAILQ_INIT(&t->deferred);
	STAILQ_INIT(&t->alone);
	STAILQ_INIT(&t->postponed);
	t->postpone_timer = timer_new(reactor, on_postponed_due, t);
	t->retry_ms = RETRY_MIN_MS;
	t->flush_timer = timer_new(reactor, on_flush_due, t);
	t->pause_timer = timer_new(reactor, on_pause_over, t);
	reactor_turn(reactor, on_turn, t);
	return t;
}

void trail_start(struct trail *t, int64_t worker_id)
{
	static const struct pg_events events = {on_up, on_down, on_answer, on_synced};
	char name[64];
	t->worker_id = worker_id;
	/* Other workers use this name to terminate the session if the lease expires. */
	snprintf(name, sizeof name, "draftmill-trail/%lld", (long long)worker_id);
	if (t->conninfo)
		t->pg = pg_open(t->reactor, t->conninfo, name, &events, t);
}

int64_t trail_worker_id(const struct trail *t)
{
	return t->worker_id;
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
	return !has_work(t) && !t->is_unanswered && STAILQ_EMPTY(&t->deferred) &&
	       STAILQ_EMPTY(&t->postponed);
}

size_t trail_bytes(const struct trail *t)
{
	return t->waiting_bytes;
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
	statements_free(t->sql);
	free_writes(&t->waiting);
	free_writes(&t->deferred);
	free_writes(&t->alone);
	free_writes(&t->postponed);
	for (int i = 0; i < t->n_write; i++)
		free(t->write[i]);
	arena_free(t->arena);
	free(t->profile);
	free(t->retired);
	free(t->grant);
	free(t->conninfo);
	free(t);
}
