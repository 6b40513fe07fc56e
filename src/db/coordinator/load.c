/*
 * db/coordinator/load.c - loads the jobs and events of a list of queue rows that this worker owns,
 * and hands them to the worker. The list comes from adopt.c or lost_rows.c.
 *
 * Each row is loaded by a separate operation, and the next one waits until the worker has freed the
 * last, which bounds memory use. Small jobs from lanes are loaded several at a time. A row that is
 * no longer ours is skipped.
 *
 * A rerun fills a lane with jobs that have no step yet, and so nothing else to load. After one of
 * those, the lane's next job is taken for another, and is loaded again in full if it is not.
 */
#include "private.h"

/* A whole backlog may come back from its lanes, and such jobs have short trails. Large jobs still
 * load one at a time, because the batch states wait behind them on this connection. */
enum { LANE_LOADS_MAX = 32, SMALL_JOB_BYTES = 32 << 10 };

void queue_list_init(struct queue_list *list, int n_max)
{
	arena_free(list->arena);
	list->arena = arena_new();
	list->row = arena_array(list->arena, struct queue_ref, n_max);
	list->n = 0;
}

void queue_list_add(struct queue_list *list, const struct pg_rows *rows, int i)
{
	list->row[list->n++] =
		(struct queue_ref){.job_no = pg_int(rows, i, 0),
				   .kind = arena_str(list->arena, pg_text(rows, i, 1)),
				   .is_in_lane = pg_bool(rows, i, 2)};
}

void queue_list_release(struct queue_list *list)
{
	arena_free(list->arena);
	*list = (struct queue_list){0};
}

static void end_load(struct coordinator *f)
{
	f->loader.n_loading--;
	load_next(f);
}

/* ---- a job ---- */

/* The statements of load_job, and the columns of its JOB_STATE. */
enum {
	JOB,
	JOB_STATE,
	JOB_STEPS,
	JOB_REQUESTS,
	JOB_ATTEMPTS,
	JOB_DRAFTS,
	JOB_CRITIQUES,
	JOB_ISSUES,
	JOB_EARLY_EVENTS,
	JOB_BATCH_CALL
};
enum {
	N_CRASHES,
	PARKED_RANK,
	N_REPLACEMENTS,
	BATCH_CHANGED,
	N_ERASURES,
	N_CANCELLATIONS,
	N_STEPS,
	PREVIOUS_REVISION,
	IS_PAUSED
};

static const struct op_kind load_job, load_new_job;

/* The result of statement @i, or NULL if the operation has left that out. */
static const struct pg_rows *answer(const struct op *op, int i)
{
	return i < op->n_answer ? op->rows[i] : NULL;
}

/* Reads all rows of statement @i into an array in @a. */
static void *read_rows(struct arena *a, const struct op *op, int i, const struct table *table,
		       size_t size)
{
	int n = pg_n(answer(op, i));
	char *all = arena_alloc(a, (size_t)n * size);
	for (int k = 0; k < n; k++)
		row_read(table, op->rows[i], k, a, all + (size_t)k * size);
	return all;
}

static const struct step_row *read_steps(struct arena *a, const struct op *op)
{
	struct step_row *step = read_rows(a, op, JOB_STEPS, &step_table, sizeof(*step));

	for (int i = 0; i < pg_n(answer(op, JOB_STEPS)); i++)
		step[i].models = arena_str(a, pg_text(op->rows[JOB_STEPS], i, step_table.n_column));
	return step;
}

static struct step_children read_children(struct arena *a, const struct op *op)
{
	return (struct step_children){
		.draft = read_rows(a, op, JOB_DRAFTS, &draft_table, sizeof(struct draft_row)),
		.n_draft = pg_n(answer(op, JOB_DRAFTS)),
		.critique = read_rows(a, op, JOB_CRITIQUES, &critique_table,
				      sizeof(struct critique_row)),
		.n_critique = pg_n(answer(op, JOB_CRITIQUES)),
		.issue = read_rows(a, op, JOB_ISSUES, &issue_table, sizeof(struct issue_row)),
		.n_issue = pg_n(answer(op, JOB_ISSUES))};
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

static struct orphan_job *read_job(struct coordinator *f, const struct op *op)
{
	struct arena *a = arena_new();
	struct orphan_job *o = arena_alloc(a, sizeof(*o));
	const int64_t parked_rank = pg_int(op->rows[JOB_STATE], 0, PARKED_RANK);

	*o = (struct orphan_job){
		.coordinator = f,
		.arena = a,
		.job = read_rows(a, op, JOB, &job_table, sizeof(struct job_row)),
		.profile_json = arena_str(a, pg_text(op->rows[JOB], 0, job_table.n_column)),
		.profile_stored_ms = pg_int(op->rows[JOB], 0, job_table.n_column + 1),
		.inherited_issues = arena_str(a, pg_text(op->rows[JOB], 0, job_table.n_column + 2)),
		.step = read_steps(a, op),
		.n_step = pg_n(answer(op, JOB_STEPS)),
		.request =
			read_rows(a, op, JOB_REQUESTS, &request_table, sizeof(struct request_row)),
		.n_request = pg_n(answer(op, JOB_REQUESTS)),
		.attempt =
			read_rows(a, op, JOB_ATTEMPTS, &attempt_table, sizeof(struct attempt_row)),
		.n_attempt = pg_n(answer(op, JOB_ATTEMPTS)),
		.children = read_children(a, op),
		.batch_call = read_batch_call(a, answer(op, JOB_BATCH_CALL)),
		.n_crash = (int)pg_int(op->rows[JOB_STATE], 0, N_CRASHES),
		.batch_changed_ms = pg_int(op->rows[JOB_STATE], 0, BATCH_CHANGED),
		.previous_revision = pg_int(op->rows[JOB_STATE], 0, PREVIOUS_REVISION),
		.was_parked = parked_rank != ROW_NULL,
		.was_in_lane = parked_rank >= 0,
		.is_paused = pg_bool(op->rows[JOB_STATE], 0, IS_PAUSED),
		.is_canceled = pg_int(op->rows[JOB_STATE], 0, N_CANCELLATIONS) > 0,
		.is_replaced = pg_int(op->rows[JOB_STATE], 0, N_REPLACEMENTS) > 0,
		.is_erased = pg_int(op->rows[JOB_STATE], 0, N_ERASURES) > 0,
	};
	f->loader.last_was_small = o->job->payload.n <= SMALL_JOB_BYTES;
	return o;
}

void orphan_free(struct orphan_job *o)
{
	struct coordinator *f = o->coordinator;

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

static void send_early(struct coordinator *f, struct op *op, int statement)
{
	struct outbox_row *event =
		read_rows(op->arena, op, statement, &outbox_table, sizeof *event);

	for (int i = 0; i < pg_n(answer(op, statement)) && !f->leaving; i++)
		f->events.event(f->owner, &(struct orphan_event){.event = &event[i]});
}

static void job_finish(struct coordinator *f, struct op *op)
{
	f->loader.last_was_new = pg_int(op->rows[JOB_STATE], 0, N_STEPS) == 0;
	if (op->kind == &load_new_job && !f->loader.last_was_new && pg_n(op->rows[JOB])) {
		struct op *full = op_new(&load_job, f->worker_id, pg_int(op->rows[JOB], 0, 0));

		op_text(full, STR_OF("run"));
		coordinator_queue(f, full);
		return;
	}
	f->loader.n_asked--;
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
	"        where p.profile_sha = j.profile_sha),"
	"       case when j.kept is not null or j.round > 0"
	"            then draftmill.inherited_issues(j.job_no)::text end"
	" from draftmill.job j where j.job_no = $2 and " IS_OURS;
static const char steps_sql[] =
	"select @, coalesce(models, (select body from draftmill.model_set where sha = model_set))"
	" from draftmill.step where job_no = $2 order by step_no";
static const char requests_sql[] =
	"select @ from draftmill.request where job_no = $2 order by request_no";
static const char attempts_sql[] =
	"select @ from draftmill.attempt where job_no = $2 order by call_no, attempt_no";
static const char drafts_sql[] =
	"select @ from draftmill.draft where job_no = $2 order by draft_no";
static const char critiques_sql[] =
	"select @ from draftmill.critique where job_no = $2 order by step_no";
static const char issues_sql[] =
	"select @ from draftmill.issue where job_no = $2 order by step_no, n";
static const char state_sql[] =
	"select (select count(*) from draftmill.crash where target = $2::text),"
	"       (select max(parked_rank) from draftmill.queue where job_no = $2),"
	"       (select count(*) from draftmill.replacement where job_no = $2)"
	"       + num_nonnulls(draftmill.next_revision($2)),"
	"       coalesce((select (extract(epoch from b.changed_at) * 1000)::bigint"
	"                 from draftmill.batch b where b.batch ="
	"                     (select batch from draftmill.job where job_no = $2)), 0),"
	"       (select count(*) from draftmill.erasure_request where job_no = $2)"
	"       + (select count(*) from draftmill.erasure where job_no = $2),"
	"       (select count(*) from draftmill.cancellation where job_no = $2),"
	"       (select count(*) from draftmill.step where job_no = $2),"
	"       (select draftmill.previous_revision(first_key, revision)"
	"        from draftmill.job_key where job_no = $2),"
	"       (select exists (select from draftmill.paused_batches(array[batch]))"
	"        from draftmill.job where job_no = $2)";
static const char batch_call_sql[] =
	"select step_no, attempt_no, result, provider_batch, detail, coalesce(http_status, 0),"
	"       headers, response, whole,"
	"       least(extract(epoch from ended_at - queued_at) * 1000, 2e9)::bigint"
	" from draftmill.take_batch_call($1, $2)";

static const struct op_kind load_job = {
	.name = "load_job",
	.statement =
		{
			[JOB] = {"coordinator_job", job_sql, &job_table},
			[JOB_STATE] = {"coordinator_job_state", state_sql, NULL},
			[JOB_STEPS] = {"coordinator_steps", steps_sql, &step_table},
			[JOB_REQUESTS] = {"coordinator_requests", requests_sql, &request_table},
			[JOB_ATTEMPTS] = {"coordinator_attempts", attempts_sql, &attempt_table},
			[JOB_DRAFTS] = {"coordinator_drafts", drafts_sql, &draft_table},
			[JOB_CRITIQUES] = {"coordinator_critiques", critiques_sql, &critique_table},
			[JOB_ISSUES] = {"coordinator_issues", issues_sql, &issue_table},
			[JOB_EARLY_EVENTS] = {"coordinator_early", early_sql, &outbox_table},
			[JOB_BATCH_CALL] = {"coordinator_batch_call", batch_call_sql, NULL},
		},
	.finish = job_finish,
};

static const struct op_kind load_new_job = {
	.name = "load_new_job",
	.statement = {[JOB] = {"coordinator_job", job_sql, &job_table},
		      [JOB_STATE] = {"coordinator_job_state", state_sql, NULL}},
	.finish = job_finish,
};

/* ---- an event ---- */

/* The statements of load_event. */
enum { EVENT, EVENT_DEAD_LETTER, EVENT_EARLY_EVENTS };

static void event_finish(struct coordinator *f, struct op *op)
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
			[EVENT] = {"coordinator_event", event_sql, &outbox_table},
			[EVENT_DEAD_LETTER] = {"coordinator_dead_letter", dead_letter_sql,
					       &dead_letter_table},
			[EVENT_EARLY_EVENTS] = {"coordinator_early", early_sql, &outbox_table},
		},
	.finish = event_finish,
};

/* ---- the list ---- */

void load_next(struct coordinator *f)
{
	struct loader *l = &f->loader;

	while (l->next < l->list.n && !f->leaving) {
		const struct queue_ref *row = &l->list.row[l->next];
		const bool is_job = str_is(row->kind, "run");

		if (l->n_loading >= (row->is_in_lane && l->last_was_small ? LANE_LOADS_MAX : 1))
			return;
		l->waits_for_memory = f->events.is_full && f->events.is_full(f->owner);
		if (l->waits_for_memory)
			return;
		const struct op_kind *of_job =
			row->is_in_lane && l->last_was_new ? &load_new_job : &load_job;
		struct op *op = op_new(is_job ? of_job : &load_event, f->worker_id, row->job_no);
		op_text(op, row->kind);
		l->next++;
		l->n_loading++;
		l->n_asked += is_job;
		coordinator_queue(f, op);
	}
	if (l->n_loading > 0)
		return;
	l->is_busy = l->waits_for_memory = false;
	l->next = 0;
	queue_list_release(&l->list);
}
