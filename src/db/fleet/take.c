/*
 * db/fleet/take.c - brings jobs and events from the database into memory.
 *
 * There are two sources. Orphans and due parked jobs have no owner, and are adopted. Lost rows
 * already belong to this worker, but the acknowledgment of their commit never arrived.
 *
 * One operation lists the queue rows. Each row is then loaded by a separate operation, one at a
 * time, to bound memory use. Small jobs from lanes are loaded several at a time.
 */
#include "op.h"

#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"

/* The acknowledgment of a row's commit may still be in flight, so a row counts as lost only when
 * two scans, LOOK_AGAIN_MS apart, do not find it in memory. */
enum { LOOK_AGAIN_MS = 5000, LOOK_MS = 30000 };
enum { EVENTS_MAX = 256, COUNT_PARKED_MS = 5000 };
/* A whole backlog may come back from its lanes, and such jobs have short trails. Large jobs still
 * load one at a time, because the batch states wait behind them on this connection. */
enum { LANE_LOADS_MAX = 32, SMALL_JOB_BYTES = 32 << 10 };

static void load_next(struct fleet *f);

static void end_load(struct fleet *f)
{
	f->take.n_loading--;
	load_next(f);
}

/* ---- lists ---- */

static void list_init(struct queue_list *l, int n_max)
{
	arena_free(l->arena);
	l->arena = arena_new();
	l->row = arena_array(l->arena, struct queue_ref, n_max);
	l->n = 0;
}

static void list_add(struct queue_list *l, const struct pg_rows *rows, int i)
{
	l->row[l->n++] = (struct queue_ref){.job_no = pg_int(rows, i, 0),
					    .kind = arena_str(l->arena, pg_text(rows, i, 1)),
					    .is_in_lane = pg_bool(rows, i, 2)};
}

static bool list_has(const struct queue_list *l, int64_t job_no, struct str kind)
{
	for (int i = 0; i < l->n; i++) {
		if (l->row[i].job_no == job_no && str_eq(l->row[i].kind, kind))
			return true;
	}
	return false;
}

static void list_release(struct queue_list *l)
{
	arena_free(l->arena);
	*l = (struct queue_list){0};
}

void take_release(struct take *t)
{
	list_release(&t->list);
	list_release(&t->suspect);
}

/* ---- loading one ---- */

/* The statements of load_job, and the columns of its JOB_STATE. */
enum { JOB, JOB_STEPS, JOB_ATTEMPTS, JOB_DRAFTS, JOB_STATE, JOB_EARLY_EVENTS, JOB_BATCH_CALL };
enum { N_CRASHES, PARKED_RANK, N_REPLACEMENTS, BATCH_CHANGED, N_ERASURES };
/* The statements of load_event. */
enum { EVENT, EVENT_DEAD_LETTER, EVENT_EARLY_EVENTS };

/* Reads all rows of statement @i into an array in @a. */
static void *read_rows(struct arena *a, const struct op *op, int i, const struct table *table,
		       size_t size)
{
	int n = pg_n(op->rows[i]);
	char *all = arena_alloc(a, (size_t)n * size);
	for (int k = 0; k < n; k++)
		row_read(table, op->rows[i], k, a, all + (size_t)k * size);
	return all;
}

static const struct batch_call *read_batch_call(struct arena *a, const struct pg_rows *rows)
{
	enum {
		STEP,
		ATTEMPT,
		RESULT,
		PROVIDER_BATCH,
		DETAIL,
		STATUS,
		HEADERS,
		BODY,
		WHOLE,
		WAITED
	};

	if (!pg_n(rows))
		return NULL;
	struct batch_call *call = arena_alloc(a, sizeof(*call));
	*call = (struct batch_call){.step_no = pg_int(rows, 0, STEP),
				    .attempt_no = pg_int(rows, 0, ATTEMPT),
				    .result = arena_str(a, pg_text(rows, 0, RESULT)),
				    .provider_batch =
					    arena_str(a, pg_text(rows, 0, PROVIDER_BATCH)),
				    .detail = arena_str(a, pg_text(rows, 0, DETAIL)),
				    .http = {.status = (int)pg_int(rows, 0, STATUS),
					     .headers = arena_str(a, pg_text(rows, 0, HEADERS)),
					     .body = pg_bytes(rows, a, 0, BODY),
					     .whole = pg_bool(rows, 0, WHOLE)},
				    .waited_ms = pg_int(rows, 0, WAITED)};
	return call;
}

static struct orphan_job *read_job(struct fleet *f, const struct op *op)
{
	struct arena *a = arena_new();
	struct orphan_job *o = arena_alloc(a, sizeof(*o));

	const int64_t parked_rank = pg_int(op->rows[JOB_STATE], 0, PARKED_RANK);

	*o = (struct orphan_job){
		.fleet = f,
		.arena = a,
		.job = read_rows(a, op, JOB, &job_table, sizeof(struct job_row)),
		.profile_json = arena_str(a, pg_text(op->rows[JOB], 0, job_table.n_column)),
		.profile_stored_ms = pg_int(op->rows[JOB], 0, job_table.n_column + 1),
		.step = read_rows(a, op, JOB_STEPS, &step_table, sizeof(struct step_row)),
		.n_step = pg_n(op->rows[JOB_STEPS]),
		.attempt =
			read_rows(a, op, JOB_ATTEMPTS, &attempt_table, sizeof(struct attempt_row)),
		.n_attempt = pg_n(op->rows[JOB_ATTEMPTS]),
		.draft = read_rows(a, op, JOB_DRAFTS, &draft_table, sizeof(struct draft_row)),
		.n_draft = pg_n(op->rows[JOB_DRAFTS]),
		.batch_call = read_batch_call(a, op->rows[JOB_BATCH_CALL]),
		.n_crash = (int)pg_int(op->rows[JOB_STATE], 0, N_CRASHES),
		.batch_changed_ms = pg_int(op->rows[JOB_STATE], 0, BATCH_CHANGED),
		.was_parked = parked_rank != ROW_NULL,
		.was_in_lane = parked_rank >= 0,
		.is_replaced = pg_int(op->rows[JOB_STATE], 0, N_REPLACEMENTS) > 0,
		.is_erased = pg_int(op->rows[JOB_STATE], 0, N_ERASURES) > 0,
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

/* The job's unsent early events, whichever worker owns them. This worker also sends them before any
 * later event, so the first copies reach the topic in order. */
static const char early_sql[] =
	"select @ from draftmill.outbox"
	" where job_no = $2 and kind < $3"
	"   and kind = any(array(select kind from draftmill.queue"
	"                        where job_no = $2 and (kind = 'draft' or kind like 'edits.%')))"
	" order by kind";

static void send_early(struct fleet *f, struct op *op, int answer)
{
	struct outbox_row *event = read_rows(op->arena, op, answer, &outbox_table, sizeof *event);

	for (int i = 0; i < pg_n(op->rows[answer]) && !f->leaving; i++)
		f->events.event(f->owner, &(struct orphan_event){.event = &event[i]});
}

static void job_finish(struct fleet *f, struct op *op)
{
	f->take.n_asked--;
	send_early(f, op, JOB_EARLY_EVENTS);
	if (pg_n(op->rows[JOB]) && !f->leaving)
		f->events.job(f->owner, read_job(f, op));
	else
		end_load(f);
}

/* Both loads take $1: this worker; $2: the job; $3: `kind` of its queue row. If that row is no
 * longer ours, the first statement returns nothing. */
#define IS_OURS                                                                                    \
	"exists (select from draftmill.queue t"                                                    \
	"        where t.job_no = $2 and t.kind = $3 and t.worker_id = $1)"

static const char job_sql[] =
	"select @,"
	"       (select p.body from draftmill.profile p where p.profile_sha = j.profile_sha),"
	"       (select (extract(epoch from p.at) * 1000)::bigint from draftmill.profile p"
	"        where p.profile_sha = j.profile_sha)"
	" from draftmill.job j where j.job_no = $2 and " IS_OURS;
static const char steps_sql[] = "select @ from draftmill.step where job_no = $2 order by step_no";
static const char attempts_sql[] =
	"select @ from draftmill.attempt where job_no = $2 order by call_no, attempt_no";
static const char drafts_sql[] =
	"select @ from draftmill.draft where job_no = $2 order by draft_no";
static const char state_sql[] =
	"select (select count(*) from draftmill.crash where target = $2::text),"
	"       (select max(parked_rank) from draftmill.queue where job_no = $2),"
	"       (select count(*) from draftmill.replacement where job_no = $2)"
	"       + num_nonnulls(draftmill.next_revision($2)),"
	"       coalesce((select (extract(epoch from b.changed_at) * 1000)::bigint"
	"                 from draftmill.batch b where b.batch ="
	"                     (select batch from draftmill.job where job_no = $2)), 0),"
	"       (select count(*) from draftmill.erasure_request where job_no = $2)"
	"       + (select count(*) from draftmill.erasure where job_no = $2)";
static const char batch_call_sql[] =
	"select step_no, attempt_no, result, provider_batch, detail, coalesce(http_status, 0),"
	"       headers, response, whole,"
	"       least(extract(epoch from ended_at - queued_at) * 1000, 2e9)::bigint"
	" from draftmill.take_batch_call($1, $2)";

static const struct op_kind load_job = {
	.name = "load_job",
	.statement =
		{
			[JOB] = {"fleet_job", job_sql, &job_table},
			[JOB_STEPS] = {"fleet_steps", steps_sql, &step_table},
			[JOB_ATTEMPTS] = {"fleet_attempts", attempts_sql, &attempt_table},
			[JOB_DRAFTS] = {"fleet_drafts", drafts_sql, &draft_table},
			[JOB_STATE] = {"fleet_job_state", state_sql, NULL},
			[JOB_EARLY_EVENTS] = {"fleet_early", early_sql, &outbox_table},
			[JOB_BATCH_CALL] = {"fleet_batch_call", batch_call_sql, NULL},
		},
	.finish = job_finish,
};

static void event_finish(struct fleet *f, struct op *op)
{
	struct outbox_row *event = read_rows(op->arena, op, EVENT, &outbox_table, sizeof *event);
	struct dead_letter_row *dead_letter = NULL;

	send_early(f, op, EVENT_EARLY_EVENTS);
	if (pg_n(op->rows[EVENT]) && !f->leaving) {
		if (pg_n(op->rows[EVENT_DEAD_LETTER])) {
			dead_letter = read_rows(op->arena, op, EVENT_DEAD_LETTER,
						&dead_letter_table, sizeof *dead_letter);
			event->payload = dead_letter->value;
		}
		f->events.event(f->owner, &(struct orphan_event){event, dead_letter});
	}
	end_load(f);
}

static const char event_sql[] =
	"select @ from draftmill.outbox where job_no = $2 and kind = $3 and " IS_OURS;
static const char dead_letter_sql[] =
	"select @ from draftmill.dead_letter where dead_letter_no = $2";

static const struct op_kind load_event = {
	.name = "load_event",
	.statement =
		{
			[EVENT] = {"fleet_event", event_sql, &outbox_table},
			[EVENT_DEAD_LETTER] = {"fleet_dead_letter", dead_letter_sql,
					       &dead_letter_table},
			[EVENT_EARLY_EVENTS] = {"fleet_early", early_sql, &outbox_table},
		},
	.finish = event_finish,
};

static void load_next(struct fleet *f)
{
	struct take *t = &f->take;

	while (t->next < t->list.n && !f->leaving) {
		const struct queue_ref *row = &t->list.row[t->next];
		const bool is_job = str_is(row->kind, "run");

		if (t->n_loading >= (row->is_in_lane && t->last_was_small ? LANE_LOADS_MAX : 1))
			return;
		t->waits_for_memory = f->events.is_full && f->events.is_full(f->owner);
		if (t->waits_for_memory)
			return;
		struct op *op = op_new(is_job ? &load_job : &load_event, f->worker_id, row->job_no);
		op_text(op, row->kind);
		t->next++;
		t->n_loading++;
		t->n_asked += is_job;
		fleet_queue(f, op);
	}
	if (t->n_loading > 0)
		return;
	t->busy = t->waits_for_memory = false;
	t->next = 0;
	list_release(&t->list);
}

/* ---- parked jobs ---- */

/* clang-format off */
static const struct table blocked_table = TABLE("blocked",
	COLUMN(TEXT, struct park_row, reason), COLUMN(TEXT, struct park_row, batch),
	COLUMN(TEXT, struct park_row, name), COLUMN(BIGINT, struct park_row, variant));
/* clang-format on */

struct op *op_with_blocked_keys(struct fleet *f, struct op *op)
{
	struct park_keys keys = {.arena = op->arena};

	if (f->events.blocked_keys)
		f->events.blocked_keys(f->owner, &keys);
	for (int i = 0; i < blocked_table.n_column; i++)
		op_array(op, &blocked_table.column[i], keys.row, keys.n);
	free(keys.row);
	return op;
}

static void count_finish(struct fleet *f, struct op *op)
{
	f->take.n_parked = pg_int(op->rows[0], 0, 0);
	f->take.count_mono_ms = clock_mono_ms() + COUNT_PARKED_MS;
	if (pg_bool(op->rows[0], 0, 1))
		fleet_update_rollups(f);
}

/* rollup_is_due() is included because it is needed at the same interval. */
static const char count_sql[] =
	"select draftmill.count_parked_jobs() + draftmill.count_blocked_batch_calls(),"
	"    draftmill.rollup_is_due()";

static const struct op_kind count_parked = {
	.name = "count_parked",
	.statement = {{.name = "fleet_parked", .sql = count_sql}},
	.finish = count_finish,
};

void fleet_count_parked(struct fleet *f)
{
	if (clock_mono_ms() < f->take.count_mono_ms)
		return;
	f->take.count_mono_ms = INT64_MAX; /* until it completes */
	fleet_queue(f, op_new(&count_parked));
}

int64_t fleet_n_parked(const struct fleet *f)
{
	return f->take.n_parked;
}

/* ---- orphans ---- */

static void adopt_finish(struct fleet *f, struct op *op)
{
	const struct pg_rows *rows = op->rows[1]; /* Result 0 is from the fence. */
	struct queue_list *l = &f->take.list;
	list_init(l, pg_n(rows));
	for (int i = 0; i < pg_n(rows); i++)
		list_add(l, rows, i);
	int n_orphans = 0;
	for (int i = 0; i < l->n; i++) {
		if (f->n_orphans > 0 && str_is(l->row[i].kind, "run"))
			f->n_orphans--;
		if (!l->row[i].is_in_lane)
			n_orphans++;
	}
	if (l->n == 0) { /* a later count will report any new ones */
		f->orphan_events = false;
		if (f->take.wants_jobs)
			f->n_orphans = 0;
	}
	if (n_orphans)
		log_info("orphans_adopted", L_INT("n", n_orphans));
	load_next(f);
}

/*
 * $1: this worker; $2: the job limit; $3: the event limit; $4 to $7: blocked keys.
 * The selected rows are locked, so their ctids are stable until the update. Parked jobs load in
 * random order, because the first may be used to test a model and bad jobs tend to be adjacent.
 */
static const char adopt_sql[] =
	"with job as (select unnest(draftmill.lock_orphans(true, $2))),"
	" parked as ("
	"    select ctid from draftmill.queue"
	"    where job_no = any(array(select unnest("
	"              draftmill.lock_due_jobs($4, $5, $6, $7, $2 - (select count(*) from job)))))"
	"      and kind = 'run' and worker_id is null"
	"    for update skip locked),"
	" event as (select unnest(draftmill.lock_orphans(false, $3))),"
	" mine as ("
	"    update draftmill.queue"
	"    set worker_id = $1, parked_for = null, not_after = null, job_batch = null"
	"    where ctid = any(array(table job) || array(table parked) || array(table event))"
	"    returning job_no, kind, parked_rank, parked_until)"
	" select job_no, kind, parked_rank >= 0 from mine"
	" order by case when parked_until is null then 0 else random() end, job_no, kind";

static const struct op_kind adopt = {
	.name = "adopt",
	.statement = {{.name = "fleet_fence", .sql = "select draftmill.fence($1)"},
		      {.name = "fleet_adopt", .sql = adopt_sql}},
	.finish = adopt_finish,
};

void fleet_adopt(struct fleet *f, int n_jobs)
{
	if (f->take.waits_for_memory)
		load_next(f);
	bool any = (n_jobs > 0 && f->n_orphans) || f->orphan_events;
	if (!any || !f->ready || f->take.busy || f->fenced || f->leaving)
		return;
	f->take.busy = true;
	f->take.wants_jobs = n_jobs > 0;
	fleet_queue(f, op_with_blocked_keys(f, op_new(&adopt, f->worker_id, n_jobs, EVENTS_MAX)));
}

static const char release_sql[] = "update draftmill.queue set worker_id = null"
				  " where worker_id = $1 and job_no = $2 and kind = $3";

static const struct op_kind release = {
	.name = "release_event",
	.statement = {{.name = "fleet_release_event", .sql = release_sql}},
};

void fleet_release_event(struct fleet *f, int64_t job_no, struct str kind)
{
	struct op *op = op_new(&release, f->worker_id, job_no);

	op_text(op, kind);
	fleet_queue(f, op);
}

/* ---- lost rows ---- */

void fleet_set_known_fn(struct fleet *f, fleet_known_fn *knows, void *owner)
{
	f->take.knows = knows;
	f->take.knows_owner = owner;
}

static void look_finish(struct fleet *f, struct op *op)
{
	struct take *t = &f->take;
	const struct pg_rows *rows = op->rows[0];
	struct queue_list unknown = {0};
	list_init(&t->list, pg_n(rows));
	list_init(&unknown, pg_n(rows));
	for (int i = 0; i < pg_n(rows); i++) {
		int64_t job_no = pg_int(rows, i, 0);
		struct str kind = pg_text(rows, i, 1);
		if (t->knows(t->knows_owner, job_no, kind))
			continue;
		list_add(list_has(&t->suspect, job_no, kind) ? &t->list : &unknown, rows, i);
	}
	list_release(&t->suspect);
	t->suspect = unknown;
	t->last_scan_mono_ms = clock_mono_ms();
	t->next_scan_mono_ms = t->last_scan_mono_ms + (t->suspect.n ? LOOK_AGAIN_MS : LOOK_MS);
	if (t->list.n)
		log_info("lost_rows_recovered", L_INT("n", t->list.n));
	load_next(f);
}

static const char mine_sql[] = "select job_no, kind, parked_rank >= 0 from draftmill.queue"
			       " where worker_id = $1 and parked_for is null"
			       " order by kind = 'run', job_no, kind";

static const struct op_kind look = {
	.name = "look",
	.statement = {{.name = "fleet_mine", .sql = mine_sql}},
	.finish = look_finish,
};

void fleet_find_lost_rows(struct fleet *f)
{
	struct take *t = &f->take;
	if (!t->knows || !f->ready || t->busy || clock_mono_ms() < t->next_scan_mono_ms)
		return;
	t->busy = true;
	fleet_queue(f, op_new(&look, f->worker_id));
}

void fleet_find_lost_rows_soon(struct fleet *f)
{
	f->take.next_scan_mono_ms = f->take.last_scan_mono_ms + LOOK_AGAIN_MS;
}
