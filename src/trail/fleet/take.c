/*
 * From the database into memory: orphans, and rows that are ours but that memory does not know, because the answer to their
 * commit was lost. First the list, then each is loaded whole. Orphans load one at a time, so that
 * memory holds one trail more, not all. Jobs from lanes load several at a time.
 */
#include "op.h"

#include "base/os/clock.h"
#include "base/os/log.h"
#include "trail/trail.h"

/* A row may be unknown because the answer to its commit is still under way; so it is lost only when two looks, this far apart,
 * find it unknown. */
enum { LOOK_AGAIN_MS = 5000, LOOK_MS = 30000 };
enum { EVENTS_MAX = 256, COUNT_PARKED_MS = 5000, HELD_BYTES_MAX = 1 << 20 };
/* A whole backlog may come back from its lanes, and such jobs have short trails. Large jobs still
 * load one at a time, because the heartbeat waits behind them on this connection. */
enum { LANE_LOADS_MAX = 32, SMALL_JOB_BYTES = 32 << 10 };

static void load_next(struct fleet *f);

static void end_load(struct fleet *f)
{
	f->take.n_loading--;
	load_next(f);
}

/* ---- lists ---- */

static void list_init(struct todo_list *l, int n_max)
{
	arena_free(l->arena);
	l->arena = arena_new();
	l->row = arena_array(l->arena, struct todo_ref, n_max);
	l->n = 0;
}

static void list_add(struct todo_list *l, const struct pg_rows *rows, int i)
{
	l->row[l->n++] = (struct todo_ref){.job_no = pg_int(rows, i, 0),
					   .what = arena_str(l->arena, pg_text(rows, i, 1)),
					   .is_in_lane = str_starts(pg_text(rows, i, 2), LANE_KEY)};
}

static bool list_has(const struct todo_list *l, int64_t job_no, struct str what)
{
	for (int i = 0; i < l->n; i++) {
		if (l->row[i].job_no == job_no && str_eq(l->row[i].what, what))
			return true;
	}
	return false;
}

static void list_release(struct todo_list *l)
{
	arena_free(l->arena);
	*l = (struct todo_list){0};
}

void take_release(struct take *t)
{
	list_release(&t->list);
	list_release(&t->suspect);
}

/* ---- loading one ---- */

/* All rows of the @i-th answer, in @a. */
static void *read_rows(struct arena *a, const struct op *op, int i, const struct table *table,
		       size_t size)
{
	int n = pg_n(op->rows[i]);
	char *all = arena_alloc(a, (size_t)n * size);
	for (int k = 0; k < n; k++)
		row_read(table, op->rows[i], k, a, all + (size_t)k * size);
	return all;
}

static struct orphan_job *read_job(struct fleet *f, const struct op *op)
{
	struct arena *a = arena_new();
	struct orphan_job *o = arena_alloc(a, sizeof(*o));

	*o = (struct orphan_job){
		.fleet = f,
		.arena = a,
		.job = read_rows(a, op, 0, &job_table, sizeof(struct job_row)),
		.profile_json = arena_str(a, pg_text(op->rows[0], 0, job_table.n_column)),
		.profile_stored_ms = pg_int(op->rows[0], 0, job_table.n_column + 1),
		.step = read_rows(a, op, 1, &step_table, sizeof(struct step_row)),
		.n_step = pg_n(op->rows[1]),
		.attempt = read_rows(a, op, 2, &attempt_table, sizeof(struct attempt_row)),
		.n_attempt = pg_n(op->rows[2]),
		.draft = read_rows(a, op, 3, &draft_table, sizeof(struct draft_row)),
		.n_draft = pg_n(op->rows[3]),
		.n_crash = (int)pg_int(op->rows[4], 0, 0),
		.was_parked = pg_text(op->rows[4], 0, 1).p != NULL,
		.was_in_lane = str_starts(pg_text(op->rows[4], 0, 1), LANE_KEY),
		.is_replaced = pg_int(op->rows[4], 0, 2) > 0,
	};
	f->take.last_was_small = o->job->payload.n <= SMALL_JOB_BYTES;
	return o;
}

void orphan_free(struct orphan_job *o)
{
	struct fleet *f = o->fleet;

	arena_free(o->arena);
	end_load(f);
}

/* The job's early events that are not sent yet, whoever has them (loop/event.h). This worker sends
 * them too, before anything later. So the first copies are in order on the topic. */
static const char early_sql[] =
	"select @ from draftmill.outbox where job_no = $2 and kind < $3 and kind = any(array("
	"select what from draftmill.todo where job_no = $2"
	" and (what = 'draft' or what like 'edits.%'))) order by kind";

static void send_early(struct fleet *f, struct op *op, int answer)
{
	struct outbox_row *event = read_rows(op->arena, op, answer, &outbox_table, sizeof *event);

	for (int i = 0; i < pg_n(op->rows[answer]) && !f->leaving; i++)
		f->events.event(f->owner, &(struct orphan_event){.event = &event[i]});
}

static void job_finish(struct fleet *f, struct op *op)
{
	f->take.n_asked--;
	send_early(f, op, 5);
	if (pg_n(op->rows[0]) && !f->leaving)
		f->events.job(f->owner, read_job(f, op));
	else
		end_load(f);
}

/* $1 worker, $2 job, $3 what. No rows: it is not ours any more, so it was not lost after all. */
#define IS_OURS                                                                                    \
	" and exists (select from draftmill.todo t"                                                \
	" where t.job_no = $2 and t.what = $3 and t.worker_id = $1)"

static const struct op_kind load_job = {
	.name = "load_job",
	.statement =
		{{"fleet_job",
		  "select @, (select p.body from draftmill.profile p where p.profile_sha = j.profile_sha),"
		  " (select (extract(epoch from p.at) * 1000)::bigint from draftmill.profile p"
		  " where p.profile_sha = j.profile_sha)"
		  " from draftmill.job j where j.job_no = $2" IS_OURS,
		  &job_table},
		 {"fleet_steps", "select @ from draftmill.step where job_no = $2 order by step_no",
		  &step_table},
		 {"fleet_attempts",
		  "select @ from draftmill.attempt where job_no = $2 order by call_no, attempt_no",
		  &attempt_table},
		 {"fleet_drafts",
		  "select @ from draftmill.draft where job_no = $2 order by draft_no",
		  &draft_table},
		 {"fleet_job_crashes",
		  "select count(*), (select max(parked_on) from draftmill.todo where job_no = $2),"
		  " (select count(*) from draftmill.replacement where job_no = $2)"
		  " + num_nonnulls(draftmill.next_revision($2))"
		  " from draftmill.crash where what = $2::text",
		  NULL},
		 {"fleet_early", early_sql, &outbox_table}},
	.finish = job_finish,
};

static void event_finish(struct fleet *f, struct op *op)
{
	struct outbox_row *event = read_rows(op->arena, op, 0, &outbox_table, sizeof *event);
	struct dead_letter_row *dead_letter =
		read_rows(op->arena, op, 1, &dead_letter_table, sizeof *dead_letter);
	if (!pg_n(op->rows[1]))
		dead_letter = NULL;
	else
		event->payload = dead_letter->value;
	send_early(f, op, 2);
	if (pg_n(op->rows[0]) && !f->leaving)
		f->events.event(f->owner, &(struct orphan_event){event, dead_letter});
	end_load(f);
}

static const struct op_kind load_event = {
	.name = "load_event",
	.statement = {{"fleet_event",
		       "select @ from draftmill.outbox where job_no = $2 and kind = $3" IS_OURS,
		       &outbox_table},
		      {"fleet_letter",
		       "select @ from draftmill.dead_letter where dead_letter_no = $2",
		       &dead_letter_table},
		      {"fleet_early", early_sql, &outbox_table}},
	.finish = event_finish,
};

static void load_next(struct fleet *f)
{
	struct take *t = &f->take;

	while (t->next < t->list.n && !f->leaving) {
		const struct todo_ref *row = &t->list.row[t->next];
		const bool is_job = str_is(row->what, "run");

		if (t->n_loading >= (row->is_in_lane && t->last_was_small ? LANE_LOADS_MAX : 1))
			return;
		t->waits_for_room = f->events.is_full && f->events.is_full(f->owner);
		if (t->waits_for_room)
			return;
		struct op *op = op_new(is_job ? &load_job : &load_event, f->worker_id, row->job_no);
		op_text(op, row->what);
		t->next++;
		t->n_loading++;
		t->n_asked += is_job;
		fleet_queue(f, op);
	}
	if (t->n_loading > 0)
		return;
	t->busy = t->waits_for_room = false;
	t->next = 0;
	list_release(&t->list);
}

/* ---- parked jobs ---- */

struct op *op_with_held(struct fleet *f, struct op *op)
{
	struct buf keys = BUF(HELD_BYTES_MAX);

	if (f->events.held)
		f->events.held(f->owner, &keys);
	op_text(op, buf_view(&keys));
	buf_release(&keys);
	return op;
}

static void count_finish(struct fleet *f, struct op *op)
{
	f->take.n_parked = pg_int(op->rows[0], 0, 0);
	f->take.count_mono_ms = clock_mono_ms() + COUNT_PARKED_MS;
	if (str_is(pg_text(op->rows[0], 0, 1), "t"))
		sums_catch_up(f->sums);
}

static const struct op_kind count_parked = {
	.name = "count_parked",
	.statement = {{"fleet_parked",
		       "select count(*), draftmill.sums_are_due()"
		       " from draftmill.todo where parked_for <> '" PARKED_FOR_TURN "'",
		       NULL}},
	.finish = count_finish,
};

void fleet_count_parked(struct fleet *f)
{
	if (clock_mono_ms() < f->take.count_mono_ms)
		return;
	f->take.count_mono_ms = INT64_MAX; /* until it is answered */
	fleet_queue(f, op_new(&count_parked));
}

int64_t fleet_n_parked(const struct fleet *f)
{
	return f->take.n_parked;
}

/* ---- orphans ---- */

static void adopt_finish(struct fleet *f, struct op *op)
{
	const struct pg_rows *rows = op->rows[1]; /* behind the fence's */
	struct todo_list *l = &f->take.list;
	list_init(l, pg_n(rows));
	for (int i = 0; i < pg_n(rows); i++)
		list_add(l, rows, i);
	int n_orphans = 0;
	for (int i = 0; i < l->n; i++) {
		f->n_orphans -= f->n_orphans && str_is(l->row[i].what, "run");
		n_orphans += !l->row[i].is_in_lane;
	}
	if (l->n == 0) { /* the next heartbeat says when there are more */
		f->orphan_events = false;
		if (f->take.has_room)
			f->n_orphans = 0;
	}
	if (n_orphans)
		log_info("orphans_taken", L_INT("n", n_orphans));
	load_next(f);
}

/* By the rows' addresses: they are locked, so nobody moves them; and two kinds of limit go into one statement.
 * Parked jobs load in random order. The first may be a model's trial, and bad jobs come in runs. */
static const struct op_kind adopt = {
	.name = "adopt",
	.statement =
		{{"fleet_fence", "select draftmill.fence($1)", NULL},
		 {"fleet_adopt",
		  "with job as (select ctid from draftmill.todo"
		  " where worker_id is null and parked_for is null and what = 'run'"
		  " order by job_no limit $2 for update skip locked),"
		  " parked as (select ctid from draftmill.todo where job_no = any(array("
		  "select unnest(draftmill.lock_due_jobs($4, $2 - (select count(*) from job)))))"
		  " and what = 'run' and worker_id is null for update skip locked),"
		  " event as (select ctid from draftmill.todo"
		  " where worker_id is null and parked_for is null and what <> 'run'"
		  " order by job_no limit $3 for update skip locked),"
		  " mine as (update draftmill.todo"
		  " set worker_id = $1, parked_for = null, not_after = null"
		  " where ctid = any(array(table job) || array(table parked) || array(table event))"
		  " returning job_no, what, parked_on, parked_until)"
		  " select job_no, what, parked_on from mine"
		  " order by case when parked_until is null then 0 else random() end, job_no, what",
		  NULL}},
	.finish = adopt_finish,
};

void fleet_adopt(struct fleet *f, int n_jobs)
{
	if (f->take.waits_for_room)
		load_next(f);
	bool any = (n_jobs > 0 && f->n_orphans) || f->orphan_events;
	if (!any || !f->ready || f->take.busy || f->fenced || f->leaving)
		return;
	f->take.busy = true;
	f->take.has_room = n_jobs > 0;
	fleet_queue(f, op_with_held(f, op_new(&adopt, f->worker_id, n_jobs, EVENTS_MAX)));
}

/* ---- lost ones ---- */

void fleet_knows(struct fleet *f, fleet_known_fn *knows, void *owner)
{
	f->take.knows = knows;
	f->take.knows_owner = owner;
}

static void look_finish(struct fleet *f, struct op *op)
{
	struct take *t = &f->take;
	const struct pg_rows *rows = op->rows[0];
	struct todo_list unknown = {0};
	list_init(&t->list, pg_n(rows));
	list_init(&unknown, pg_n(rows));
	for (int i = 0; i < pg_n(rows); i++) {
		int64_t job_no = pg_int(rows, i, 0);
		struct str what = pg_text(rows, i, 1);
		if (t->knows(t->knows_owner, job_no, what))
			continue;
		list_add(list_has(&t->suspect, job_no, what) ? &t->list : &unknown, rows, i);
	}
	list_release(&t->suspect);
	t->suspect = unknown;
	t->looked_mono_ms = clock_mono_ms();
	t->look_mono_ms = t->looked_mono_ms + (t->suspect.n ? LOOK_AGAIN_MS : LOOK_MS);
	if (t->list.n)
		log_info("lost_answers_found", L_INT("n", t->list.n));
	load_next(f);
}

static const struct op_kind look = {
	.name = "look",
	.statement = {{"fleet_mine",
		       "select job_no, what, parked_on from draftmill.todo"
		       " where worker_id = $1 order by 1, 2",
		       NULL}},
	.finish = look_finish,
};

void fleet_look(struct fleet *f)
{
	struct take *t = &f->take;
	if (!t->knows || !f->ready || t->busy || clock_mono_ms() < t->look_mono_ms)
		return;
	t->busy = true;
	fleet_queue(f, op_new(&look, f->worker_id));
}

void fleet_look_again(struct fleet *f)
{
	f->take.look_mono_ms = f->take.looked_mono_ms + LOOK_AGAIN_MS;
}
