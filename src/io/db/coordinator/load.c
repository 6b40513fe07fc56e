/*
 * io/db/coordinator/load.c - loads the jobs and events of a list of queue rows that this worker
 * owns, and hands them to the worker. The list comes from adopt.c or lost_rows.c.
 *
 * Rows are loaded one at a time, and the next one waits until the worker has freed the last, which
 * bounds memory use. A row that is no longer ours is skipped.
 *
 * Jobs from lanes are loaded a group at a time instead, as long as they are small. Most of them
 * have no step yet, and so nothing to load but their own row. One statement loads all of those, and
 * each of the group's other jobs then gets its own operation.
 */
#include "load.h"

/* A whole backlog may come back from its lanes, and such jobs have short trails. Large jobs still
 * load one at a time, because the batch states wait behind them on this connection. Jobs that need
 * no model end in one commit for each group, so a larger group also means fewer commits. */
enum { LANE_LOADS_MAX = 128, SMALL_JOB_BYTES = 32 << 10 };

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

/* The statements of load_job, and the columns of JOB that follow those of the table. */
enum {
	JOB,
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
	PROFILE_JSON,
	PROFILE_STORED,
	INHERITED_ISSUES,
	N_CRASHES,
	PARKED_RANK,
	N_REPLACEMENTS,
	BATCH_CHANGED,
	N_ERASURES,
	N_CANCELLATIONS,
	PREVIOUS_REVISION,
	IS_PAUSED
};

/* The result of statement @i, or NULL if the operation has left that out. */
static const struct pg_rows *answer(const struct op *op, int i)
{
	return i < op->n_answer ? op->rows[i] : nullptr;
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
		return nullptr;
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

/* Reads row @i of the statement JOB. */
static struct orphan_job *read_job(struct coordinator *f, const struct op *op, int i)
{
	struct arena *a = arena_new();
	struct orphan_job *o = arena_alloc(a, sizeof(*o));
	struct job_row *job = arena_alloc(a, sizeof(*job));
	const struct pg_rows *rows = op->rows[JOB];
	const int extra = job_table.n_column;
	const int64_t parked_rank = pg_int(rows, i, extra + PARKED_RANK);

	row_read(&job_table, rows, i, a, job);
	*o = (struct orphan_job){
		.coordinator = f,
		.arena = a,
		.job = job,
		.profile_json = arena_str(a, pg_text(rows, i, extra + PROFILE_JSON)),
		.profile_stored_ms = pg_int(rows, i, extra + PROFILE_STORED),
		.inherited_issues = arena_str(a, pg_text(rows, i, extra + INHERITED_ISSUES)),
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
		.n_crash = (int)pg_int(rows, i, extra + N_CRASHES),
		.batch_changed_ms = pg_int(rows, i, extra + BATCH_CHANGED),
		.previous_revision = pg_int(rows, i, extra + PREVIOUS_REVISION),
		.was_parked = parked_rank != ROW_NULL,
		.was_in_lane = parked_rank >= 0,
		.is_paused = pg_bool(rows, i, extra + IS_PAUSED),
		.is_canceled = pg_int(rows, i, extra + N_CANCELLATIONS) > 0,
		.is_replaced = pg_int(rows, i, extra + N_REPLACEMENTS) > 0,
		.is_erased = pg_int(rows, i, extra + N_ERASURES) > 0,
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
	f->loader.n_asked--;
	send_early(f, op, JOB_EARLY_EVENTS);
	if (pg_n(op->rows[JOB]) && !f->leaving)
		f->events.job(f->owner, read_job(f, op, 0));
	else
		end_load(f);
}

/* load_job and load_event take $1: this worker; $2: the job; $3: `kind` of its queue row. If that
 * row is no longer ours, the first statement returns nothing. */
#define IS_OURS                                                                                    \
	"exists (select from draftmill.queue t"                                                    \
	"        where t.job_no = $2 and t.kind = $3 and t.worker_id = $1)"

#define SELECT_JOBS                                                                                \
	"select @,"                                                                                \
	"    (select p.body from draftmill.profile p where p.profile_sha = j.profile_sha),"        \
	"    (select (extract(epoch from p.at) * 1000)::bigint from draftmill.profile p"           \
	"     where p.profile_sha = j.profile_sha),"                                               \
	"    case when (j.kept is not null or j.round > 0)"                                        \
	"              and exists (select from draftmill.may_have_issues(j.job_no))"               \
	"         then draftmill.inherited_issues(j.job_no)::text end,"                            \
	"    (select count(*) from draftmill.crash where target = j.job_no::text),"                \
	"    (select max(parked_rank) from draftmill.queue where job_no = j.job_no),"              \
	"    (select count(*) from draftmill.replacement where job_no = j.job_no)"                 \
	"    + (select count(*) from draftmill.job_key own,"                                       \
	"       draftmill.revision_after(first_key, own.revision) where own.job_no = j.job_no),"   \
	"    coalesce((select (extract(epoch from b.changed_at) * 1000)::bigint"                   \
	"              from draftmill.batch b where b.batch = j.batch), 0),"                       \
	"    (select count(*) from draftmill.erasure_request where job_no = j.job_no)"             \
	"    + (select count(*) from draftmill.erasure where job_no = j.job_no),"                  \
	"    (select count(*) from draftmill.cancellation where job_no = j.job_no),"               \
	"    coalesce((select earlier.revision from draftmill.job_key own,"                        \
	"              draftmill.revision_up_to(first_key, own.revision - 1) earlier"              \
	"              where own.job_no = j.job_no and j.revision > 0), -1),"                      \
	"    exists (select from draftmill.paused_batches(array[j.batch]))"                        \
	" from draftmill.job j"

static const char job_sql[] = SELECT_JOBS " where j.job_no = $2 and " IS_OURS;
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
			[JOB_STEPS] = {"coordinator_steps", steps_sql, &step_table},
			[JOB_REQUESTS] = {"coordinator_requests", requests_sql, &request_table},
			[JOB_ATTEMPTS] = {"coordinator_attempts", attempts_sql, &attempt_table},
			[JOB_DRAFTS] = {"coordinator_drafts", drafts_sql, &draft_table},
			[JOB_CRITIQUES] = {"coordinator_critiques", critiques_sql, &critique_table},
			[JOB_ISSUES] = {"coordinator_issues", issues_sql, &issue_table},
			[JOB_EARLY_EVENTS] = {"coordinator_early", early_sql, &outbox_table},
			[JOB_BATCH_CALL] = {"coordinator_batch_call", batch_call_sql, nullptr},
		},
	.finish = job_finish,
};

static void load_row(struct coordinator *f, const struct op_kind *kind, const struct queue_ref *row)
{
	struct op *op = op_new(kind, f->worker_id, row->job_no);

	op_text(op, row->kind);
	coordinator_queue(f, op);
}

/* ---- a group of jobs from lanes ---- */

static void group_finish(struct coordinator *f, struct op *op)
{
	struct loader *l = &f->loader;
	const struct pg_rows *rows = op->rows[JOB];
	/* Handing over the last job may begin the next group, which changes these fields. */
	const int first = l->next - l->n_loading, end = l->next;
	int n_read = 0;

	for (int i = first; i < end; i++) {
		const struct queue_ref *row = &l->list.row[i];

		if (f->leaving) {
			l->n_asked--;
			end_load(f);
		} else if (n_read < pg_n(rows) && pg_int(rows, n_read, 0) == row->job_no) {
			l->n_asked--;
			f->events.job(f->owner, read_job(f, op, n_read++));
		} else {
			load_row(f, &load_job, row);
		}
	}
}

/* $1: this worker; $2: the size of a small job; $3: the jobs. Scalar subqueries keep the planner
 * from joining whole tables. */
static const char unstarted_sql[] =
	SELECT_JOBS " where j.job_no = any($3) and octet_length(j.payload) <= $2"
		    "   and (select count(*) from draftmill.step where job_no = j.job_no) = 0"
		    "   and (select worker_id from draftmill.queue"
		    "        where job_no = j.job_no and kind = 'run') = $1"
		    " order by array_position($3, j.job_no)";

static const struct op_kind load_unstarted = {
	.name = "load_unstarted_jobs",
	.statement = {[JOB] = {"coordinator_unstarted_jobs", unstarted_sql, &job_table}},
	.finish = group_finish,
};

static const struct table number_table = TABLE("queue", COLUMN(BIGINT, struct queue_ref, job_no));

static void load_group(struct coordinator *f, const struct queue_ref *first, int n)
{
	struct op *op = op_new(&load_unstarted, f->worker_id, SMALL_JOB_BYTES);

	op_rows(op, &number_table, first, n);
	coordinator_queue(f, op);
}

/* Returns how many of the next rows form a group, or 0 if the next one must be loaded alone. */
static int group_size(const struct loader *l)
{
	int n = 0;

	if (!l->last_was_small)
		return 0;
	while (n < LANE_LOADS_MAX && l->next + n < l->list.n && l->list.row[l->next + n].is_in_lane)
		n++;
	return n;
}

/* ---- an event ---- */

/* The statements of load_event. */
enum { EVENT, EVENT_DEAD_LETTER, EVENT_EARLY_EVENTS };

static void event_finish(struct coordinator *f, struct op *op)
{
	struct outbox_row *event = read_rows(op->arena, op, EVENT, &outbox_table, sizeof *event);
	struct dead_letter_row *dead_letter = nullptr;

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

	if (l->n_loading > 0)
		return;
	if (l->next == l->list.n || f->leaving) {
		l->is_busy = l->waits_for_memory = false;
		l->next = 0;
		queue_list_release(&l->list);
		return;
	}
	l->waits_for_memory = f->events.is_full && f->events.is_full(f->owner);
	if (l->waits_for_memory)
		return;

	const struct queue_ref *row = &l->list.row[l->next];
	const bool is_job = str_is(row->kind, "run");
	const int n_grouped = group_size(l);

	l->n_loading = n_grouped ? n_grouped : 1;
	l->n_asked = is_job ? l->n_loading : 0;
	l->next += l->n_loading;
	if (n_grouped)
		load_group(f, row, n_grouped);
	else
		load_row(f, is_job ? &load_job : &load_event, row);
}
