/*
 * worker/reviews.c - stores the decisions that arrive via Kafka, and settles reviews that are due.
 *
 * It runs two kinds of transaction, one at a time. Each begins with a fencing check:
 *
 *	a message      decide()           load the review     check an edit                commit
 *	due reviews    claim_reviews()    load the reviews    render, settle, add events   commit
 *
 * The first SQL function locks the jobs, so nothing changes between loading and the commit. Each
 * stage sends its statements and names the function that handles the results; see then().
 *
 * Failure modes:
 *
 *  - A message is invalid, or the database rejects the decision. It becomes a dead letter.
 *  - An edit fails a check, or the output cannot be rendered because the job or its profile version
 *    is unreadable. The decision is revoked, and the review stays open.
 *  - A statement fails, the connection breaks, or the worker dies. The whole transaction is
 *    retried. See roll_back() for how one bad review is kept from blocking the others.
 */
#include "reviews.h"

#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "base/os/log.h"
#include "db/pg/row.h"
#include "loop/decision.h"
#include "round.h"

#include <sys/queue.h>

enum {
	CLAIM_MAX = 16,
	UNPUBLISHED_MAX = 1024, /* claim no reviews while this many events are pending */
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

/* A review that the transaction has locked. */
struct claimed {
	struct job_row job;
	struct decision_row decision;
	struct review_ending ending;
	struct str profile_json;
	int64_t n_crash;
	int64_t round_no; /* the next round's job number; ROW_NULL unless `revise` */
	struct outbox_row event[REVIEW_EVENTS_MAX];
	int n_event;
};

typedef void stage_fn(struct reviews *);

struct reviews {
	struct reviews_config config;
	struct arena *name_arena; /* outlives the transactions */
	struct pg *pg;		  /* NULL before the first tick */
	STAILQ_HEAD(, waiting) waiting;
	int n_waiting;
	size_t waiting_bytes;
	bool should_poll, is_stopped;
	int n_single_claims; /* after a failure, this many transactions claim one review each */

	/* the transaction */
	stage_fn *next_stage; /* NULL: none is open */
	bool is_for_message;
	struct arena *arena;
	struct pg_rows **result; /* of the statements that were sent last */
	int n_result, cap_result;
	struct claimed claimed[CLAIM_MAX];
	int n_claimed;
	struct str reason, detail; /* why the message was rejected; absent if it was not */
	struct str redacted_value; /* replaces the message's value if its job is erased */
};

static void start_next(struct reviews *reviews);

/* ---- statements ---- */

/* Queues a statement with the parameters that follow. */
#define SEND(reviews, name, sql, ...)                                                              \
	pg_send((reviews)->pg, name, sql, (struct pg_param[]){__VA_ARGS__},                        \
		sizeof((struct pg_param[]){__VA_ARGS__}) / sizeof(struct pg_param))
#define NUMBER(value) pg_param_int8((uint8_t[8]){0}, value)

static void free_results(struct reviews *reviews)
{
	while (reviews->n_result)
		pg_rows_free(reviews->result[--reviews->n_result]);
}

/* Sends the statements that are queued. @next runs if all of them succeed. */
static void then(struct reviews *reviews, stage_fn *next)
{
	free_results(reviews);
	reviews->next_stage = next;
	pg_sync(reviews->pg);
}

static void begin(struct reviews *reviews)
{
	arena_free(reviews->arena);
	reviews->arena = arena_new();
	pg_send(reviews->pg, NULL, "begin isolation level read committed", NULL, 0);
	SEND(reviews, "fence", "select draftmill.fence($1)",
	     NUMBER(fleet_worker_id(reviews->config.fleet)));
}

static void commit(struct reviews *reviews, stage_fn *next)
{
	pg_send(reviews->pg, NULL, "commit", NULL, 0);
	then(reviews, next);
}

static const struct pg_rows *last_result(const struct reviews *reviews)
{
	return reviews->result[reviews->n_result - 1];
}

static void insert_row(struct reviews *reviews, const struct table *table, const void *row)
{
	struct pg_param *param = arena_array(reviews->arena, struct pg_param, table->n_column);
	struct buf sql = BUF(SQL_BYTES_MAX);

	for (int i = 0; i < table->n_column; i++) {
		struct buf array = BUF(SIZE_MAX / 2);

		row_array(&array, &table->column[i], &row, 1);
		param[i].value = arena_take(reviews->arena, &array);
	}
	row_insert(&sql, table);
	pg_send(reviews->pg, table->name, sql.p, param, table->n_column);
	buf_release(&sql);
}

/* ---- loading and checking a review ---- */

/* clang-format off */
/* Both statements continue a select list that has the columns of their table. */
static const char job_sql[] =
	", (select head from draftmill.outcome where job_no = $1),"
	" (select reason from draftmill.review_end where job_no = $1),"
	" (select count(*) from draftmill.crash where target = $1::text)"
	" from draftmill.job where job_no = $1";
enum { OUTCOME_HEAD, CLOSED_REASON, N_CRASH };

/* The decision that is pending, or that was pending when the review closed. */
#define OF_FINAL_DRAFT \
	" from draftmill.draft where job_no = $1" \
	" and draft_no = (select draft_no from draftmill.outcome where job_no = $1)"
static const char decision_sql[] =
	", (select body" OF_FINAL_DRAFT "), (select fields" OF_FINAL_DRAFT "),"
	" (select body from draftmill.profile"
	"   where profile_sha = (select profile_sha from draftmill.job where job_no = $1)),"
	" case verdict when 'revise' then draftmill.allocate_job_numbers() end"
	" from draftmill.decision where job_no = $1 and n not in ("
	"   select n from draftmill.revocation where job_no = $1"
	"   and reason not in (select reason from draftmill.review_end where job_no = $1))";
enum { DRAFT_BODY, DRAFT_FIELDS, PROFILE_JSON, ROUND_NO };
/* clang-format on */

static void select_row(struct reviews *reviews, const char *name, const struct table *table,
		       const char *rest, int64_t job_no)
{
	struct buf sql = BUF(SQL_BYTES_MAX);

	buf_puts(&sql, "select ");
	row_columns(&sql, table);
	buf_puts(&sql, rest);
	SEND(reviews, name, sql.p, NUMBER(job_no));
	buf_release(&sql);
}

static void load_review(struct reviews *reviews, int64_t job_no)
{
	reviews->claimed[reviews->n_claimed++] = (struct claimed){.job.job_no = job_no};
	select_row(reviews, "load_job", &job_table, job_sql, job_no);
	select_row(reviews, "load_decision", &decision_table, decision_sql, job_no);
}

/* Reads the results of the @i-th load_review(). */
static struct claimed *read_review(struct reviews *reviews, int i)
{
	const struct pg_rows *job = reviews->result[2 * i], *decision = reviews->result[2 * i + 1];
	const int after_job = job_table.n_column, after_decision = decision_table.n_column;
	struct arena *a = reviews->arena;
	struct claimed *t = &reviews->claimed[i];
	const struct str stored_head = pg_bytes(job, a, 0, after_job + OUTCOME_HEAD);

	row_read(&job_table, job, 0, a, &t->job);
	t->n_crash = pg_int(job, 0, after_job + N_CRASH);
	t->ending = (struct review_ending){
		.job = &t->job,
		.outcome_head = stored_head.n == SHA_BYTES ? (const uint8_t *)stored_head.p : NULL,
		.closed_reason = arena_str(a, pg_text(job, 0, after_job + CLOSED_REASON)),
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

/* Returns NULL and sets *refusal if the decision must not take effect. */
static const struct output *make_output(struct reviews *reviews, const struct claimed *t,
					struct decision_refusal *refusal)
{
	/* An approval runs no checks, so it is still possible after edits have caused crashes. */
	const int crashes_max = t->decision.body.p ? CRASHES_MAX : 2 * CRASHES_MAX;
	struct profiles *profiles = reviews->config.profiles;
	const struct profile *profile;
	struct job job;
	struct err err;

	*refusal = (struct decision_refusal){STR("unchecked"),
					     STR("the job has crashed workers too often")};
	if (t->n_crash >= crashes_max)
		return NULL;
	if (t->decision.body.p)
		failpoint("edit", t->decision.body);
	if (profiles_pinned(profiles, t->job.profile_sha, t->profile_json, &profile, &err) ==
		    ST_OK &&
	    job_load(reviews->arena, &t->job, profile, &job, &err))
		return decision_output(reviews->arena, profile, &job, &t->ending, refusal);
	refusal->detail = arena_str(reviews->arena, str_c(err.text));
	return NULL;
}

/* Sets the output of a pending approval or edit. If there can be none, revokes the decision, which
 * reopens the review, and returns false. */
static bool render_or_refuse(struct reviews *reviews, struct claimed *t)
{
	struct decision_refusal refusal;

	crash_note_set(reviews->config.crash_note, NULL, t->job.job_no);
	t->ending.output = make_output(reviews, t, &refusal);
	crash_note_set(reviews->config.crash_note, NULL, 0);
	if (t->ending.output)
		return true;
	log_warn("decision_refused", L_INT("job_no", t->job.job_no),
		 L_STRN("reason", refusal.reason), L_STRN("detail", refusal.detail));
	SEND(reviews, "refuse",
	     "select reason, detail from draftmill.refuse_decision($1, $2::int, $3, $4)",
	     NUMBER(t->job.job_no), NUMBER(t->decision.n), pg_param_text(refusal.reason),
	     pg_param_text(refusal.detail));
	return false;
}

/* ---- reviews that are due ---- */

/* The round is queued as an orphan, so any worker with free capacity begins it. */
static void add_round(struct reviews *reviews, const struct claimed *t)
{
	const struct round next = round_after(reviews->arena, &t->ending, t->round_no,
					      fleet_worker_id(reviews->config.fleet));

	insert_row(reviews, &key_table, &next.key);
	insert_row(reviews, &job_table, &next.job);
	SEND(reviews, "queue_round",
	     "insert into draftmill.queue (job_no, kind) values ($1, 'run')", NUMBER(t->round_no));
}

static void settle(struct reviews *reviews, struct claimed *t)
{
	if (!t->ending.closed_reason.p) {
		if (verdict_has_output(t->decision.verdict) && !render_or_refuse(reviews, t))
			return;
		if (t->ending.output)
			insert_row(reviews, &output_table, &t->ending.output->row);
		SEND(reviews, "settle", "select draftmill.settle_decision($1, $2::int)",
		     NUMBER(t->job.job_no), NUMBER(t->decision.n));
		if (str_is(t->decision.verdict, "revise"))
			add_round(reviews, t);
	}
	t->n_event = decision_events(reviews->arena, &t->ending,
				     str_c(reviews->config.settings->kafka_topic_prefix), t->event);
	for (const struct outbox_row *event = t->event; event < t->event + t->n_event; event++) {
		insert_row(reviews, &outbox_table, event);
		SEND(reviews, "queue",
		     "insert into draftmill.queue (job_no, kind, worker_id) values ($1, $2, $3)",
		     NUMBER(event->job_no), pg_param_text(event->kind),
		     NUMBER(fleet_worker_id(reviews->config.fleet)));
	}
}

/* If the commit's result is lost, the fleet finds the events in this worker's queue rows. */
static void on_settled(struct reviews *reviews)
{
	for (const struct claimed *t = reviews->claimed; t < reviews->claimed + reviews->n_claimed;
	     t++) {
		const struct str reason =
			t->ending.closed_reason.p ? t->ending.closed_reason : t->decision.verdict;

		if (!t->n_event)
			continue;
		log_info("review_ended", L_INT("job_no", t->job.job_no), L_STRN("reason", reason));
		for (int i = 0; i < N_REVIEW_ENDS; i++)
			metrics_add(reviews->config.metrics, reviews_ended_total,
				    str_is(reason, review_end_names[i]), i);
		for (int i = 0; i < t->n_event; i++)
			if (!publisher_has(reviews->config.publisher, t->job.job_no,
					   t->event[i].kind))
				publisher_add(reviews->config.publisher, &t->event[i], NULL);
	}
	reviews->n_single_claims -= reviews->n_single_claims > 0;
	start_next(reviews);
}

static void on_reviews_loaded(struct reviews *reviews)
{
	for (int i = 0; i < reviews->n_claimed; i++)
		settle(reviews, read_review(reviews, i));
	commit(reviews, on_settled);
}

static void on_claimed(struct reviews *reviews)
{
	const struct pg_rows *rows = last_result(reviews);

	for (int i = 0; i < pg_n(rows); i++)
		if (str_is(pg_text(rows, i, 1), "t"))
			load_review(reviews, pg_int(rows, i, 0));
	reviews->should_poll = pg_n(rows) > 0;
	then(reviews, on_reviews_loaded);
}

static void on_polled(struct reviews *reviews)
{
	if (!pg_n(last_result(reviews))) {
		start_next(reviews);
		return;
	}
	begin(reviews);
	SEND(reviews, "take", "select number, is_due from draftmill.claim_reviews($1::int)",
	     NUMBER(reviews->n_single_claims ? 1 : CLAIM_MAX));
	then(reviews, on_claimed);
}

/* ---- messages ---- */

/* clang-format off */
/* The dead letter of an erased job keeps only the ids, so that no personal data is stored again. */
static const char decide_sql[] =
	"select reason, detail, job_no, state = 'pending' and verdict = 'edit',"
	" json_build_object('decision_id', decision_id, 'job_no', job_no::text)"
	" from draftmill.decide_message($1::jsonb)";
static const char is_erased_sql[] =
	"select from draftmill.erasure where job_no = ($1::json ->> 'job_no')::bigint";
enum { REASON, DETAIL, JOB_NO, NEEDS_CHECK, IDS };
/* clang-format on */

static void drop_message(struct reviews *reviews)
{
	struct waiting *w = STAILQ_FIRST(&reviews->waiting);

	STAILQ_REMOVE_HEAD(&reviews->waiting, link);
	reviews->n_waiting--;
	reviews->waiting_bytes -= arena_bytes(w->arena);
	arena_free(w->arena);
}

/* Moves the longest-due message to the front. Returns false if none is due. */
static bool pick_message(struct reviews *reviews)
{
	struct waiting *next = STAILQ_FIRST(&reviews->waiting);

	for (struct waiting *w = next; w; w = STAILQ_NEXT(w, link))
		if (w->due_mono_ms < next->due_mono_ms)
			next = w;
	if (!next || next->due_mono_ms > clock_mono_ms())
		return false;
	STAILQ_REMOVE(&reviews->waiting, next, waiting, link);
	STAILQ_INSERT_HEAD(&reviews->waiting, next, link);
	return true;
}

/* The first message has failed. Delays all messages about its job; others overtake them. */
static void postpone_messages(struct reviews *reviews)
{
	struct waiting *failed = STAILQ_FIRST(&reviews->waiting);
	const int64_t due_mono_ms = clock_mono_ms() + MESSAGE_RETRY_MS;

	for (struct waiting *w = failed; w; w = STAILQ_NEXT(w, link))
		if (str_eq(w->job_no, failed->job_no))
			w->due_mono_ms = due_mono_ms;
}

static void read_rejection(struct reviews *reviews, const struct pg_rows *rows)
{
	reviews->reason = arena_str(reviews->arena, pg_text(rows, 0, REASON));
	reviews->detail = arena_str(reviews->arena, pg_text(rows, 0, DETAIL));
}

static void on_message_stored(struct reviews *reviews)
{
	struct record m = STAILQ_FIRST(&reviews->waiting)->record;

	if (reviews->redacted_value.p)
		m = (struct record){.topic = m.topic,
				    .partition = m.partition,
				    .offset = m.offset,
				    .value = reviews->redacted_value};
	metrics_add(reviews->config.metrics, messages_total, !reviews->reason.p, SETTLED_DECISION);
	if (reviews->reason.p)
		runs_dead_letter(reviews->config.runs, &m, reviews->reason, reviews->detail);
	else
		reviews->config.settled(reviews->config.owner, &m, SETTLED_DECISION);
	drop_message(reviews);
	start_next(reviews);
}

static void on_edit_rejected(struct reviews *reviews)
{
	read_rejection(reviews, reviews->result[0]);
	on_message_stored(reviews);
}

static void on_edit_loaded(struct reviews *reviews)
{
	commit(reviews, render_or_refuse(reviews, read_review(reviews, 0)) ? on_message_stored
									   : on_edit_rejected);
}

static void on_decided(struct reviews *reviews)
{
	const struct pg_rows *rows = reviews->result[reviews->n_result - 2];
	const bool is_erased = pg_n(last_result(reviews)) > 0;

	read_rejection(reviews, rows);
	if (is_erased)
		reviews->redacted_value = arena_str(reviews->arena, pg_text(rows, 0, IDS));
	if (str_is(pg_text(rows, 0, NEEDS_CHECK), "t")) {
		load_review(reviews, pg_int(rows, 0, JOB_NO));
		then(reviews, on_edit_loaded);
	} else {
		commit(reviews, on_message_stored);
	}
}

void reviews_message(struct reviews *reviews, const struct record *m)
{
	struct arena *a = arena_new();
	struct waiting *w = arena_alloc(a, sizeof(*w));
	struct err err = {""};

	crash_note_set(reviews->config.crash_note, m, 0);
	const enum dead_reason reason = decision_read(a, m, &w->json, &w->job_no, &err);
	crash_note_set(reviews->config.crash_note, NULL, 0);
	if (reason != DEAD_NONE) {
		runs_dead_letter(reviews->config.runs, m, str_c(dead_names[reason]),
				 str_c(err.text));
		arena_free(a);
		return;
	}
	w->arena = a;
	w->record = *record_copy(a, m);
	w->due_mono_ms = clock_mono_ms();
	for (struct waiting *old = STAILQ_FIRST(&reviews->waiting); old;
	     old = STAILQ_NEXT(old, link))
		if (old->due_mono_ms > w->due_mono_ms && str_eq(old->job_no, w->job_no))
			w->due_mono_ms = old->due_mono_ms;
	STAILQ_INSERT_TAIL(&reviews->waiting, w, link);
	reviews->n_waiting++;
	reviews->waiting_bytes += arena_bytes(a);
	start_next(reviews);
}

/* ---- the connection ---- */

/* Messages and due reviews take turns. */
static void start_next(struct reviews *reviews)
{
	if (reviews->next_stage || reviews->is_stopped || !reviews->pg || !pg_is_up(reviews->pg))
		return;
	const bool may_poll = reviews->should_poll &&
			      publisher_count(reviews->config.publisher) < UNPUBLISHED_MAX;

	reviews->n_claimed = 0;
	reviews->is_for_message = !(may_poll && reviews->is_for_message) && pick_message(reviews);
	if (reviews->is_for_message) {
		const struct pg_param json = pg_param_text(STAILQ_FIRST(&reviews->waiting)->json);

		begin(reviews);
		reviews->redacted_value = str_c(NULL);
		/* A reviewer's open transaction may lock the job for hours. */
		pg_send(reviews->pg, NULL, "set local lock_timeout = '250ms'", NULL, 0);
		SEND(reviews, "decide", decide_sql, json);
		SEND(reviews, "is_erased", is_erased_sql, json);
		then(reviews, on_decided);
	} else if (may_poll) {
		reviews->should_poll = false;
		pg_send(reviews->pg, "look", "select from draftmill.due_reviews(1)", NULL, 0);
		then(reviews, on_polled);
	}
}

/* A message whose data PostgreSQL rejects becomes a dead letter; any other failure is retried
 * later. Reviews are then claimed one at a time, and one that fails on its own is postponed. */
static void roll_back(struct reviews *reviews, const struct pg_error *error)
{
	const bool is_bad_data = strncmp(error->sqlstate, "22", 2) == 0;
	const bool has_lost_a_race = strncmp(error->sqlstate, "40", 2) == 0;

	log_warn("reviews_error", L_STR("sqlstate", error->sqlstate), L_STR("message", error->text),
		 L_INT("job_no", reviews->n_claimed == 1 ? reviews->claimed[0].job.job_no : 0));
	pg_send(reviews->pg, NULL, "rollback", NULL, 0);
	if (reviews->is_for_message && is_bad_data) {
		reviews->reason = str_c(dead_names[DEAD_poison]);
		reviews->detail =
			arena_printf(reviews->arena, "PostgreSQL rejected it: %s", error->text);
		then(reviews, on_message_stored);
		return;
	}
	if (reviews->is_for_message) {
		postpone_messages(reviews);
	} else if (!has_lost_a_race) {
		if (reviews->n_single_claims && reviews->n_claimed)
			SEND(reviews, "postpone", "select draftmill.postpone_review($1)",
			     NUMBER(reviews->claimed[0].job.job_no));
		reviews->n_single_claims = CLAIM_MAX;
	}
	reviews->n_claimed = 0;
	then(reviews, free_results);
}

static void on_up(void *owner)
{
	start_next(owner);
}

static void on_down(void *owner, const char *reason)
{
	struct reviews *reviews = owner;

	log_warn("reviews_down", L_STR("reason", reason));
	reviews->next_stage = NULL;
}

static void on_answer(void *owner, struct pg_rows *rows)
{
	struct reviews *reviews = owner;

	mem_grow(reviews->result, reviews->n_result, reviews->cap_result);
	reviews->result[reviews->n_result++] = rows;
}

static void on_synced(void *owner, const struct pg_error *error)
{
	struct reviews *reviews = owner;
	stage_fn *next = reviews->next_stage;

	reviews->next_stage = NULL;
	if (error)
		roll_back(reviews, error);
	else
		next(reviews);
}

struct reviews *reviews_new(const struct reviews_config *c)
{
	struct reviews *reviews = mem_new(struct reviews);

	reviews->config = *c;
	reviews->name_arena = arena_new();
	STAILQ_INIT(&reviews->waiting);
	return reviews;
}

void reviews_tick(struct reviews *reviews)
{
	static const struct pg_events events = {
		.up = on_up, .down = on_down, .answer = on_answer, .synced = on_synced};

	if (!reviews->pg) {
		/* The worker that fences this one finds the connection by this name. */
		const struct str name =
			arena_printf(reviews->name_arena, "draftmill-reviews/%lld",
				     (long long)fleet_worker_id(reviews->config.fleet));
		reviews->pg = pg_open(reviews->config.reactor,
				      reviews->config.settings->database_conninfo, name.p, &events,
				      reviews);
	}
	reviews->should_poll = true;
	start_next(reviews);
}

void reviews_stop(struct reviews *reviews)
{
	reviews->is_stopped = true;
}

bool reviews_busy(const struct reviews *reviews)
{
	return reviews->next_stage != NULL;
}

int reviews_n_waiting(const struct reviews *reviews)
{
	return reviews->n_waiting;
}

size_t reviews_bytes(const struct reviews *reviews)
{
	return reviews->waiting_bytes;
}

void reviews_free(struct reviews *reviews)
{
	if (!reviews)
		return;
	pg_free(reviews->pg);
	while (reviews->n_waiting)
		drop_message(reviews);
	free_results(reviews);
	free(reviews->result);
	arena_free(reviews->arena);
	arena_free(reviews->name_arena);
	free(reviews);
}
