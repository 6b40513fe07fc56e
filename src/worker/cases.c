/*
 * worker/cases.c - stores the decisions that come by Kafka, and settles the cases that are due.
 *
 * It runs two kinds of transaction, one at a time. Each begins with the fence:
 *
 *	a message    decide()        load the case     check an edit                    commit
 *	due cases    take_cases()    load the cases    check, settle, add the events    commit
 *
 * The first SQL function locks the jobs, so nothing changes between loading and the commit. Each
 * stage sends its statements and names the function that gets the answers; see then().
 *
 * The ways to fail:
 *
 *  - A message is invalid, or the database refuses the decision. It becomes a dead letter.
 *  - An edited text fails a check. The decision is revoked, and the case stays open.
 *  - A statement fails, the connection breaks, or the worker dies. The whole transaction is
 *    repeated. See roll_back() for how one bad case is kept from blocking the others.
 */
#include "cases.h"

#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "base/os/log.h"
#include "db/pg/row.h"
#include "loop/decision.h"
#include "round.h"

#include <sys/queue.h>

enum {
	CASES_AT_ONCE = 16,
	UNPUBLISHED_MAX = 1024, /* no case is taken while so many events wait */
	SQL_BYTES_MAX = 8 << 10,
	MESSAGE_RETRY_MS = 2000,
};

/* A message of the decisions topic. */
struct waiting {
	STAILQ_ENTRY(waiting) link;
	struct arena *arena; /* holds this struct and the record */
	struct record record;
	struct str json, job_no;
	int64_t due_mono_ms; /* never before that of an earlier message about the same job */
};

/* A case that the transaction has locked. */
struct taken {
	struct job_row job;
	struct decision_row decision;
	struct case_ending ending;
	struct str profile_json;
	int64_t n_crash;
	int64_t round_no; /* the number for the next round; ROW_NULL unless the verdict is back */
	struct outbox_row event[CASE_EVENTS_MAX];
	int n_event;
};

typedef void answered_fn(struct cases *);

struct cases {
	struct cases_config config;
	struct arena *lasting; /* outlives the transactions */
	struct pg *pg;	       /* NULL before the first tick */
	STAILQ_HEAD(, waiting) waiting;
	int n_waiting;
	size_t waiting_bytes;
	bool should_look, is_stopped;
	int n_singly; /* after a failure, so many transactions take one case each */

	/* the transaction */
	answered_fn *answered; /* NULL: none is open */
	bool is_for_message;
	struct arena *arena;
	struct pg_rows **answer; /* to the statements that were sent last */
	int n_answer, cap_answer;
	struct taken taken[CASES_AT_ONCE];
	int n_taken;
	struct str reason, detail; /* why the message is refused; absent: it is not */
	struct str stand_in;	   /* replaces its value if its job is erased */
};

static void go_on(struct cases *cases);

/* ---- statements ---- */

/* Queues a statement with the parameters that follow. */
#define SEND(cases, name, sql, ...)                                                                \
	pg_send((cases)->pg, name, sql, (struct pg_param[]){__VA_ARGS__},                          \
		sizeof((struct pg_param[]){__VA_ARGS__}) / sizeof(struct pg_param))
#define NUMBER(value) pg_param_int8((uint8_t[8]){0}, value)

static void drop_answers(struct cases *cases)
{
	while (cases->n_answer)
		pg_rows_free(cases->answer[--cases->n_answer]);
}

/* Sends the statements that are queued. @next runs if all of them succeed. */
static void then(struct cases *cases, answered_fn *next)
{
	drop_answers(cases);
	cases->answered = next;
	pg_sync(cases->pg);
}

static void begin(struct cases *cases)
{
	arena_free(cases->arena);
	cases->arena = arena_new();
	pg_send(cases->pg, NULL, "begin isolation level read committed", NULL, 0);
	SEND(cases, "fence", "select draftmill.fence($1)",
	     NUMBER(fleet_worker_id(cases->config.fleet)));
}

static void commit(struct cases *cases, answered_fn *next)
{
	pg_send(cases->pg, NULL, "commit", NULL, 0);
	then(cases, next);
}

static const struct pg_rows *last_answer(const struct cases *cases)
{
	return cases->answer[cases->n_answer - 1];
}

static void insert_row(struct cases *cases, const struct table *table, const void *row)
{
	struct pg_param *param = arena_array(cases->arena, struct pg_param, table->n_column);
	struct buf sql = BUF(SQL_BYTES_MAX);

	for (int i = 0; i < table->n_column; i++) {
		struct buf array = BUF(SIZE_MAX / 2);

		row_array(&array, &table->column[i], &row, 1);
		param[i].value = arena_take(cases->arena, &array);
	}
	row_insert(&sql, table);
	pg_send(cases->pg, table->name, sql.p, param, table->n_column);
	buf_release(&sql);
}

/* ---- loading and checking a case ---- */

/* clang-format off */
/* Both statements continue a select list that has the columns of their table. */
static const char job_sql[] =
	", (select head from draftmill.outcome where job_no = $1),"
	" (select why from draftmill.case_end where job_no = $1),"
	" (select count(*) from draftmill.crash where what = $1::text)"
	" from draftmill.job where job_no = $1";
enum { OUTCOME_HEAD, CLOSED_WHY, N_CRASH };

/* The decision that is pending, or that was pending when the case closed. */
#define OF_SHOWN_DRAFT \
	" from draftmill.draft where job_no = $1" \
	" and draft_no = (select draft_no from draftmill.outcome where job_no = $1)"
static const char decision_sql[] =
	", (select body" OF_SHOWN_DRAFT "), (select fields" OF_SHOWN_DRAFT "),"
	" (select body from draftmill.profile"
	"   where profile_sha = (select profile_sha from draftmill.job where job_no = $1)),"
	" case verdict when 'back' then draftmill.draw_block() end"
	" from draftmill.decision where job_no = $1 and n not in ("
	"   select n from draftmill.revocation where job_no = $1"
	"   and reason not in (select why from draftmill.case_end where job_no = $1))";
enum { DRAFT_BODY, DRAFT_FIELDS, PROFILE_JSON, ROUND_NO };
/* clang-format on */

static void select_row(struct cases *cases, const char *name, const struct table *table,
		       const char *rest, int64_t job_no)
{
	struct buf sql = BUF(SQL_BYTES_MAX);

	buf_puts(&sql, "select ");
	row_columns(&sql, table);
	buf_puts(&sql, rest);
	SEND(cases, name, sql.p, NUMBER(job_no));
	buf_release(&sql);
}

static void load_case(struct cases *cases, int64_t job_no)
{
	cases->taken[cases->n_taken++] = (struct taken){.job.job_no = job_no};
	select_row(cases, "load_job", &job_table, job_sql, job_no);
	select_row(cases, "load_decision", &decision_table, decision_sql, job_no);
}

/* Reads the answers to the @i-th load_case(). */
static struct taken *read_case(struct cases *cases, int i)
{
	const struct pg_rows *job = cases->answer[2 * i], *decision = cases->answer[2 * i + 1];
	const int after_job = job_table.n_column, after_decision = decision_table.n_column;
	struct arena *a = cases->arena;
	struct taken *t = &cases->taken[i];
	const struct str stored_head = pg_bytes(job, a, 0, after_job + OUTCOME_HEAD);

	row_read(&job_table, job, 0, a, &t->job);
	t->n_crash = pg_int(job, 0, after_job + N_CRASH);
	t->ending = (struct case_ending){
		.job = &t->job,
		.outcome_head = stored_head.n == SHA_BYTES ? (const uint8_t *)stored_head.p : NULL,
		.closed_why = arena_str(a, pg_text(job, 0, after_job + CLOSED_WHY)),
		.at_ms = clock_unix_ms()};
	if (!pg_n(decision))
		return t;
	row_read(&decision_table, decision, 0, a, &t->decision);
	t->ending.decision = &t->decision;
	t->round_no = pg_int(decision, 0, after_decision + ROUND_NO);
	t->profile_json = arena_str(a, pg_text(decision, 0, after_decision + PROFILE_JSON));
	if (t->decision.body.p)
		t->ending.text = decision_stored_text(a, t->decision.body, t->decision.fields);
	else
		t->ending.text = decision_stored_text(
			a, arena_str(a, pg_text(decision, 0, after_decision + DRAFT_BODY)),
			pg_text(decision, 0, after_decision + DRAFT_FIELDS));
	return t;
}

/* Returns the checks that the edit fails. If the result is absent, *err says why it cannot
 * check. */
static struct str check_edit(struct cases *cases, const struct taken *t, struct err *err)
{
	struct profiles *profiles = cases->config.profiles;
	const struct profile *profile;
	struct job job;

	if (t->n_crash >= CRASHES_MAX)
		return ERR_SET(err, str_c(NULL), "the job crashed a worker %d times", CRASHES_MAX);
	failpoint("edit", t->decision.body);
	if (profiles_pinned(profiles, t->job.profile_sha, t->profile_json, &profile, err) !=
		    ST_OK ||
	    job_read_stored(cases->arena, &t->job, &job, err) != DEAD_NONE)
		return str_c(NULL);
	return decision_failed_checks(cases->arena, profile, &job, &t->decision);
}

/* Revokes the pending decision if it is an edit that may not be sent. decide() itself has compared
 * an approval with the stored checks of its draft. */
static bool refuse_if_failed(struct cases *cases, const struct taken *t)
{
	struct err err = {""};

	if (!t->decision.body.p)
		return false;
	crash_note_set(cases->config.crash_note, NULL, t->job.job_no);
	const struct str failed = check_edit(cases, t, &err);
	crash_note_set(cases->config.crash_note, NULL, 0);
	if (failed.p && !failed.n)
		return false;
	log_warn("edit_refused", L_INT("job_no", t->job.job_no),
		 L_STR(failed.p ? "failed_checks" : "why", failed.p ? failed.p : err.text));
	SEND(cases, "refuse",
	     "select reason, detail from draftmill.refuse_decision($1, $2::int, $3)",
	     NUMBER(t->job.job_no), NUMBER(t->decision.n), pg_param_text(failed));
	return true;
}

/* ---- cases that are due ---- */

/* The round is queued as an orphan, so any worker with free capacity begins it. */
static void add_round(struct cases *cases, const struct taken *t)
{
	const struct round next = round_after(cases->arena, &t->ending, t->round_no,
					      fleet_worker_id(cases->config.fleet));

	insert_row(cases, &key_table, &next.key);
	insert_row(cases, &job_table, &next.job);
	SEND(cases, "queue_round", "insert into draftmill.todo (job_no, what) values ($1, 'run')",
	     NUMBER(t->round_no));
}

static void settle(struct cases *cases, struct taken *t)
{
	if (!t->ending.closed_why.p) {
		if (refuse_if_failed(cases, t))
			return;
		SEND(cases, "settle", "select draftmill.settle_decision($1, $2::int)",
		     NUMBER(t->job.job_no), NUMBER(t->decision.n));
		if (str_is(t->decision.verdict, "back"))
			add_round(cases, t);
	}
	t->n_event = decision_events(cases->arena, &t->ending,
				     str_c(cases->config.settings->kafka_topic_prefix), t->event);
	for (const struct outbox_row *event = t->event; event < t->event + t->n_event; event++) {
		insert_row(cases, &outbox_table, event);
		SEND(cases, "queue",
		     "insert into draftmill.todo (job_no, what, worker_id) values ($1, $2, $3)",
		     NUMBER(event->job_no), pg_param_text(event->kind),
		     NUMBER(fleet_worker_id(cases->config.fleet)));
	}
}

/* If this answer is lost, the fleet finds the events among this worker's rows of todo. */
static void on_settled(struct cases *cases)
{
	for (const struct taken *t = cases->taken; t < cases->taken + cases->n_taken; t++) {
		const struct str why =
			t->ending.closed_why.p ? t->ending.closed_why : t->decision.verdict;

		if (!t->n_event)
			continue;
		log_info("case_ended", L_INT("job_no", t->job.job_no), L_STRN("why", why));
		for (int i = 0; i < N_CASE_ENDS; i++)
			metrics_add(cases->config.metrics, cases_ended_total,
				    str_is(why, case_end_names[i]), i);
		for (int i = 0; i < t->n_event; i++)
			if (!publisher_has(cases->config.publisher, t->job.job_no,
					   t->event[i].kind))
				publisher_add(cases->config.publisher, &t->event[i], NULL);
	}
	cases->n_singly -= cases->n_singly > 0;
	go_on(cases);
}

static void on_cases_loaded(struct cases *cases)
{
	for (int i = 0; i < cases->n_taken; i++)
		settle(cases, read_case(cases, i));
	commit(cases, on_settled);
}

static void on_taken(struct cases *cases)
{
	const struct pg_rows *rows = last_answer(cases);

	for (int i = 0; i < pg_n(rows); i++)
		if (str_is(pg_text(rows, i, 1), "t"))
			load_case(cases, pg_int(rows, i, 0));
	cases->should_look = pg_n(rows) > 0;
	then(cases, on_cases_loaded);
}

static void on_looked(struct cases *cases)
{
	if (!pg_n(last_answer(cases))) {
		go_on(cases);
		return;
	}
	begin(cases);
	SEND(cases, "take", "select number, is_due from draftmill.take_cases($1::int)",
	     NUMBER(cases->n_singly ? 1 : CASES_AT_ONCE));
	then(cases, on_taken);
}

/* ---- messages ---- */

/* clang-format off */
/* The dead letter of an erased job keeps only the ids: the person's text must not return. */
static const char decide_sql[] =
	"select reason, detail, job_no, state = 'pending' and verdict = 'edit',"
	" json_build_object('decision_id', decision_id, 'job_no', job_no::text)"
	" from draftmill.decide_message($1::jsonb)";
static const char is_erased_sql[] =
	"select from draftmill.erasure where job_no = ($1::json ->> 'job_no')::bigint";
enum { REASON, DETAIL, JOB_NO, NEEDS_CHECK, IDS };
/* clang-format on */

static void drop_message(struct cases *cases)
{
	struct waiting *w = STAILQ_FIRST(&cases->waiting);

	STAILQ_REMOVE_HEAD(&cases->waiting, link);
	cases->n_waiting--;
	cases->waiting_bytes -= arena_bytes(w->arena);
	arena_free(w->arena);
}

/* Moves the message that has been due longest to the front. False: none is due. */
static bool pick_message(struct cases *cases)
{
	struct waiting *next = STAILQ_FIRST(&cases->waiting);

	for (struct waiting *w = next; w; w = STAILQ_NEXT(w, link))
		if (w->due_mono_ms < next->due_mono_ms)
			next = w;
	if (!next || next->due_mono_ms > clock_mono_ms())
		return false;
	STAILQ_REMOVE(&cases->waiting, next, waiting, link);
	STAILQ_INSERT_HEAD(&cases->waiting, next, link);
	return true;
}

/* The first message has failed. All messages about its job wait, and the others pass them. */
static void postpone_messages(struct cases *cases)
{
	struct waiting *failed = STAILQ_FIRST(&cases->waiting);
	const int64_t due_mono_ms = clock_mono_ms() + MESSAGE_RETRY_MS;

	for (struct waiting *w = failed; w; w = STAILQ_NEXT(w, link))
		if (str_eq(w->job_no, failed->job_no))
			w->due_mono_ms = due_mono_ms;
}

static void read_refusal(struct cases *cases, const struct pg_rows *rows)
{
	cases->reason = arena_str(cases->arena, pg_text(rows, 0, REASON));
	cases->detail = arena_str(cases->arena, pg_text(rows, 0, DETAIL));
}

static void on_message_stored(struct cases *cases)
{
	struct record m = STAILQ_FIRST(&cases->waiting)->record;

	if (cases->stand_in.p)
		m = (struct record){.topic = m.topic,
				    .partition = m.partition,
				    .offset = m.offset,
				    .value = cases->stand_in};
	metrics_add(cases->config.metrics, messages_total, !cases->reason.p, SETTLED_DECISION);
	if (cases->reason.p)
		runs_dead_letter(cases->config.runs, &m, cases->reason, cases->detail);
	else
		cases->config.settled(cases->config.owner, &m, SETTLED_DECISION);
	drop_message(cases);
	go_on(cases);
}

static void on_edit_refused(struct cases *cases)
{
	read_refusal(cases, cases->answer[0]);
	on_message_stored(cases);
}

static void on_edit_loaded(struct cases *cases)
{
	commit(cases,
	       refuse_if_failed(cases, read_case(cases, 0)) ? on_edit_refused : on_message_stored);
}

static void on_decided(struct cases *cases)
{
	const struct pg_rows *rows = cases->answer[cases->n_answer - 2];
	const bool is_erased = pg_n(last_answer(cases)) > 0;

	read_refusal(cases, rows);
	if (is_erased)
		cases->stand_in = arena_str(cases->arena, pg_text(rows, 0, IDS));
	if (str_is(pg_text(rows, 0, NEEDS_CHECK), "t")) {
		load_case(cases, pg_int(rows, 0, JOB_NO));
		then(cases, on_edit_loaded);
	} else {
		commit(cases, on_message_stored);
	}
}

void cases_message(struct cases *cases, const struct record *m)
{
	struct arena *a = arena_new();
	struct waiting *w = arena_alloc(a, sizeof(*w));
	struct err err = {""};

	crash_note_set(cases->config.crash_note, m, 0);
	const enum dead_reason reason = decision_read(a, m, &w->json, &w->job_no, &err);
	crash_note_set(cases->config.crash_note, NULL, 0);
	if (reason != DEAD_NONE) {
		runs_dead_letter(cases->config.runs, m, str_c(dead_names[reason]), str_c(err.text));
		arena_free(a);
		return;
	}
	w->arena = a;
	w->record = *record_copy(a, m);
	w->due_mono_ms = clock_mono_ms();
	for (struct waiting *old = STAILQ_FIRST(&cases->waiting); old; old = STAILQ_NEXT(old, link))
		if (old->due_mono_ms > w->due_mono_ms && str_eq(old->job_no, w->job_no))
			w->due_mono_ms = old->due_mono_ms;
	STAILQ_INSERT_TAIL(&cases->waiting, w, link);
	cases->n_waiting++;
	cases->waiting_bytes += arena_bytes(a);
	go_on(cases);
}

/* ---- the connection ---- */

/* Messages and due cases take turns. */
static void go_on(struct cases *cases)
{
	if (cases->answered || cases->is_stopped || !cases->pg || !pg_is_up(cases->pg))
		return;
	const bool may_look =
		cases->should_look && publisher_count(cases->config.publisher) < UNPUBLISHED_MAX;

	cases->n_taken = 0;
	cases->is_for_message = !(may_look && cases->is_for_message) && pick_message(cases);
	if (cases->is_for_message) {
		const struct pg_param json = pg_param_text(STAILQ_FIRST(&cases->waiting)->json);

		begin(cases);
		cases->stand_in = str_c(NULL);
		/* A reviewer's open transaction may hold the job for hours. */
		pg_send(cases->pg, NULL, "set local lock_timeout = '250ms'", NULL, 0);
		SEND(cases, "decide", decide_sql, json);
		SEND(cases, "is_erased", is_erased_sql, json);
		then(cases, on_decided);
	} else if (may_look) {
		cases->should_look = false;
		pg_send(cases->pg, "look", "select from draftmill.due_cases(1)", NULL, 0);
		then(cases, on_looked);
	}
}

/* A message that PostgreSQL cannot take becomes a dead letter. Anything else is tried again
 * later. Cases are then taken one by one, and one that fails alone is postponed. */
static void roll_back(struct cases *cases, const struct pg_error *error)
{
	const bool is_bad_data = strncmp(error->sqlstate, "22", 2) == 0;
	const bool has_lost_a_race = strncmp(error->sqlstate, "40", 2) == 0;

	log_warn("cases_trouble", L_STR("sqlstate", error->sqlstate), L_STR("text", error->text),
		 L_INT("job_no", cases->n_taken == 1 ? cases->taken[0].job.job_no : 0));
	pg_send(cases->pg, NULL, "rollback", NULL, 0);
	if (cases->is_for_message && is_bad_data) {
		cases->reason = str_c(dead_names[DEAD_poison]);
		cases->detail =
			arena_printf(cases->arena, "PostgreSQL refuses it: %s", error->text);
		then(cases, on_message_stored);
		return;
	}
	if (cases->is_for_message) {
		postpone_messages(cases);
	} else if (!has_lost_a_race) {
		if (cases->n_singly && cases->n_taken)
			SEND(cases, "postpone", "select draftmill.postpone_case($1)",
			     NUMBER(cases->taken[0].job.job_no));
		cases->n_singly = CASES_AT_ONCE;
	}
	cases->n_taken = 0;
	then(cases, drop_answers);
}

static void on_up(void *owner)
{
	go_on(owner);
}

static void on_down(void *owner, const char *why)
{
	struct cases *cases = owner;

	log_warn("cases_down", L_STR("why", why));
	cases->answered = NULL;
}

static void on_answer(void *owner, struct pg_rows *rows)
{
	struct cases *cases = owner;

	mem_grow(cases->answer, cases->n_answer, cases->cap_answer);
	cases->answer[cases->n_answer++] = rows;
}

static void on_synced(void *owner, const struct pg_error *error)
{
	struct cases *cases = owner;
	answered_fn *next = cases->answered;

	cases->answered = NULL;
	if (error)
		roll_back(cases, error);
	else
		next(cases);
}

struct cases *cases_new(const struct cases_config *c)
{
	struct cases *cases = mem_new(struct cases);

	cases->config = *c;
	cases->lasting = arena_new();
	STAILQ_INIT(&cases->waiting);
	return cases;
}

void cases_tick(struct cases *cases)
{
	static const struct pg_events events = {
		.up = on_up, .down = on_down, .answer = on_answer, .synced = on_synced};

	if (!cases->pg) {
		/* Whoever ends this worker finds the connection by its name. */
		const struct str name =
			arena_printf(cases->lasting, "draftmill-cases/%lld",
				     (long long)fleet_worker_id(cases->config.fleet));
		cases->pg =
			pg_open(cases->config.reactor, cases->config.settings->database_conninfo,
				name.p, &events, cases);
	}
	cases->should_look = true;
	go_on(cases);
}

void cases_stop(struct cases *cases)
{
	cases->is_stopped = true;
}

bool cases_busy(const struct cases *cases)
{
	return cases->answered != NULL;
}

int cases_n_waiting(const struct cases *cases)
{
	return cases->n_waiting;
}

size_t cases_bytes(const struct cases *cases)
{
	return cases->waiting_bytes;
}

void cases_free(struct cases *cases)
{
	if (!cases)
		return;
	pg_free(cases->pg);
	while (cases->n_waiting)
		drop_message(cases);
	drop_answers(cases);
	free(cases->answer);
	arena_free(cases->arena);
	arena_free(cases->lasting);
	free(cases);
}
