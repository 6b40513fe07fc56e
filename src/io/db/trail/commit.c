/*
 * io/db/trail/commit.c - adds the rows of each kind of write to a commit, and reads its result.
 *
 * Whether a job or a dead letter is new is decided inside the transaction. All its rows are sent,
 * the statements skip those of a duplicate, and a lookup tells which case it was.
 */
#include "commit.h"

#include "base/core/digest.h"
#include "base/core/memory.h"
#include "core/job/content.h"
#include "core/job/profile.h"

/* ---- versions ---- */

static bool versions_have(const struct versions *versions, const uint8_t sha[SHA_BYTES])
{
	for (int i = 0; i < versions->n; i++)
		if (memcmp(versions->sha[i], sha, SHA_BYTES) == 0)
			return true;
	return false;
}

static void versions_add(struct versions *versions, const uint8_t sha[SHA_BYTES])
{
	mem_grow(versions->sha, versions->n, versions->cap);
	memcpy(versions->sha[versions->n++], sha, SHA_BYTES);
}

void commit_profile_locked(struct commit *c, const char *version)
{
	char sha[2 * SHA_BYTES + 1];

	for (int i = 0; i < c->n_intake; i++) {
		hex_text(c->intake[i]->intake.profile->sha, SHA_BYTES, sha);
		c->intake[i]->is_locked_out |= strcmp(sha, version) == 0;
	}
}

void commit_profile_retired(struct commit *c, const char *version)
{
	uint8_t sha[SHA_BYTES];

	if (!hex_read(str_c(version), sha, SHA_BYTES))
		BUG("not a profile version: %s", version);
	versions_add(&c->retired, sha);
}

/* ---- rows ---- */

/* Notes that the commit stores a profile version or a shared row. Returns false if this worker has
 * stored it before. */
static bool note_as_stored(struct commit *c, const uint8_t sha[SHA_BYTES])
{
	if (versions_have(&c->stored, sha))
		return false;
	versions_add(&c->stored, sha);
	c->n_new++;
	return true;
}

static void add_model_set(struct commit *c, const struct step_rows *rows)
{
	if (rows->model_set && note_as_stored(c, rows->model_set->sha))
		statements_add(c->sql, MODEL_SET, rows->model_set);
}

static void add_request(struct commit *c, enum statement which, const struct request_rows *request)
{
	if (!request)
		return;
	if (note_as_stored(c, request->template.sha))
		statements_add(c->sql, TEMPLATE, &request->template);
	statements_add(c->sql, which, &request->row);
}

static void add_profile(struct commit *c, const struct profile *p)
{
	if (!note_as_stored(c, p->sha))
		return;

	struct profile_row *row = arena_array(c->arena, struct profile_row, 1);
	memcpy(row->profile_sha, p->sha, SHA_BYTES);
	row->name = p->name;
	row->body = p->json;
	statements_add(c->sql, PROFILE, row);
}

static void add_profile_sha(struct commit *c, enum statement which, const uint8_t sha[SHA_BYTES])
{
	struct profile_row *row = arena_array(c->arena, struct profile_row, 1);

	memcpy(row->profile_sha, sha, SHA_BYTES);
	statements_add(c->sql, which, row);
}

static void add_daily_batch(struct commit *c, const struct daily_batch *daily)
{
	for (int i = 0; i < c->n_daily; i++) {
		if (str_eq(c->daily[i]->mapping, daily->mapping))
			return;
	}
	c->daily[c->n_daily++] = daily;
	statements_add(c->sql, DAILY_BATCH, daily);
}

static void add_queue_row(struct commit *c, enum statement which, int64_t job_no, struct str kind)
{
	struct queue_row *row = arena_array(c->arena, struct queue_row, 1);

	*row = (struct queue_row){job_no, kind, c->worker_id};
	statements_add(c->sql, which, row);
}

static void add_events(struct commit *c, const struct outbox_row *event, int n,
		       enum statement outbox, enum statement queue)
{
	for (int i = 0; i < n; i++) {
		statements_add(c->sql, outbox, &event[i]);
		add_queue_row(c, queue, event[i].job_no, event[i].kind);
	}
}

/* Returns the words of a message that may contain an email address, also as ann%40example.com or
 * ann\u0040example.com. Only these are sent to the database, which looks for erased people. */
static struct str address_words(struct arena *a, struct str message)
{
	struct buf words = BUF(message.n + 1);
	size_t begin = 0;
	bool has_at = false;

	for (size_t i = 0; i <= message.n; i++) {
		const char c = i < message.n ? message.p[i] : ' ';

		if (c == ' ' || c == '"') {
			if (has_at) {
				buf_str(&words, str_sub(message, begin, i - begin));
				buf_putc(&words, ' ');
			}
			begin = i + 1;
			has_at = false;
		} else if (c == '@') {
			has_at = true;
		} else if (c == '%' || c == '\\') {
			const struct str rest = str_sub(message, i, message.n);

			has_at |= str_starts(rest, "%40") || str_starts(rest, "\\u0040");
		}
	}
	return words.n ? arena_take(a, &words) : str_c(nullptr);
}

static void add_key(struct commit *c, const struct write *w)
{
	struct new_key_row *row = arena_array(c->arena, struct new_key_row, 1);

	*row = (struct new_key_row){.job_no = w->key.job_no,
				    .revision = w->key.revision,
				    .batch = w->intake.job->batch,
				    .held = w->intake.job->held,
				    .is_stopped = w->intake.is_stopped,
				    .starts = w->intake.first && !w->intake.is_stopped,
				    .kept_from = w->intake.kept_from,
				    .data_subject = w->key.data_subject,
				    .is_content_id = w->key.is_content_id,
				    .profile = w->intake.job->profile,
				    .placement = w->intake.placement};
	row->address_words = address_words(c->arena, w->intake.job->payload);
	memcpy(row->key, w->key.key, UUID_BYTES);
	memcpy(row->sha, w->key.sha, SHA_BYTES);
	memcpy(row->meaning_sha, w->key.meaning_sha, SHA_BYTES);
	memcpy(row->first_key, w->key.first_key, UUID_BYTES);
	memcpy(row->sourceless_key, w->key.first_key, UUID_BYTES);
	if (row->placement.has_profile_source) {
		row->is_of_campaign = w->intake.profile->campaign.p != nullptr;
		job_key(&(struct job){.source = STR(""), .id = w->intake.job->id},
			row->sourceless_key);
	}
	statements_add(c->sql, KEY, row);
}

static void add_outcome(struct commit *c, enum statement which, const struct step_rows *rows)
{
	struct ending_row *ending = arena_array(c->arena, struct ending_row, 1);
	const int64_t job_no = rows->outcome->job_no;

	*ending = (struct ending_row){job_no,
				      rows->output && !rows->outcome->withheld ? job_no : ROW_NULL};
	statements_add(c->sql, OBSTACLES, ending);
	statements_add(c->sql, which, rows->outcome);
}

static void add_first_step(struct commit *c, const struct step_rows *first)
{
	if (first->critique || first->n_issue)
		BUG("a first step that makes a critique");
	add_model_set(c, first);
	statements_add(c->sql, NEW_STEP, &first->step);
	add_request(c, NEW_REQUEST, first->request);
	if (first->draft)
		statements_add(c->sql, NEW_DRAFT, first->draft);
	if (first->output)
		statements_add(c->sql, NEW_OUTPUT, &first->output->row);
	if (first->outcome)
		add_outcome(c, NEW_OUTCOME, first);
	add_events(c, first->event, first->n_event, NEW_OUTBOX, NEW_QUEUE);
}

static void add_intake(struct commit *c, struct write *w)
{
	const struct job_row *job = w->intake.job;
	const struct step_rows *first = w->intake.first;

	w->key = key_row_of(job, w->intake.key);
	statements_add(c->sql, KEY_FOUND, &w->key);
	c->intake[c->n_intake++] = w;
	/* The key is still looked up, because a job that was accepted earlier is a duplicate. */
	if (versions_have(&c->retired, job->profile_sha)) {
		w->stored = STORED_RETIRED;
		return;
	}
	w->stored = STORED_DUPLICATE; /* until KEY or KEY_FOUND says otherwise */
	add_profile_sha(c, RETIRED, job->profile_sha);
	add_key(c, w);
	add_profile(c, w->intake.profile);
	statements_add(c->sql, NEW_JOB, job);
	if (!first || !first->outcome)
		add_queue_row(c, NEW_QUEUE, job->job_no, STR_OF("run"));
	if (first)
		add_first_step(c, first);
}

static void add_step(struct commit *c, const struct step_rows *rows)
{
	add_model_set(c, rows);
	statements_add(c->sql, STEP, &rows->step);
	statements_add(c->sql, STEP_DIFFERS, &rows->step);
	add_request(c, REQUEST, rows->request);
	if (rows->ends_batch_call)
		statements_add(c->sql, BATCH_CALL_GONE, &rows->step);
	if (rows->draft)
		statements_add(c->sql, DRAFT, rows->draft);
	if (rows->critique)
		statements_add(c->sql, CRITIQUE, rows->critique);
	for (int i = 0; i < rows->n_issue; i++)
		statements_add(c->sql, ISSUE, &rows->issue[i]);
	if (rows->output)
		statements_add(c->sql, OUTPUT, &rows->output->row);
	if (rows->outcome) {
		add_outcome(c, OUTCOME, rows);
		statements_add(c->sql, RUN_DEQUEUE, rows->outcome);
	}
	add_events(c, rows->event, rows->n_event, OUTBOX, EVENT_QUEUE);
}

static void add_dead_letter(struct commit *c, struct write *w)
{
	w->stored = STORED_DUPLICATE; /* until DEAD_LETTER_REFUSED or _FOUND says otherwise */
	statements_add(c->sql, DEAD_LETTER_REFUSED, w->dead_letter);
	statements_add(c->sql, DEAD_LETTER, &w->dead_letter->row);
	statements_add(c->sql, DEAD_LETTER_FOUND, &w->dead_letter->row);
	c->dead_letter[c->n_dead_letter++] = w;
	add_events(c, &w->dead_letter->event, 1, DEAD_LETTER_OUTBOX, DEAD_LETTER_QUEUE);
}

static void add_row_event(struct commit *c, struct write *w)
{
	struct row_event *event = arena_alloc(c->arena, sizeof(*event));

	*event = *w->row_event;
	event->starts |= w->is_after_start;
	statements_add(c->sql, FOLLOW, event);
	c->follow[c->n_follow++] = w;
}

static void add_write(struct commit *c, struct write *w)
{
	/* The lock may have belonged to our own earlier attempt, on a connection that broke. */
	c->is_retry |= w->was_postponed;
	w->is_locked_out = false;
	w->obstacle = OBSTACLE_NONE;
	w->stored = w->is_blocked ? STORED_BLOCKED : STORED;
	w->why = (struct stored_detail){.first_job_no = ROW_NULL};
	if (w->is_blocked)
		return;
	switch (w->kind) {
	case WRITE_INTAKE:
		add_intake(c, w);
		break;
	case WRITE_STEP:
		add_step(c, w->step);
		break;
	case WRITE_ATTEMPT:
		statements_add(c->sql, ATTEMPT, w->attempt);
		add_request(c, REQUEST, w->request);
		break;
	case WRITE_PARK:
		statements_add(c->sql, PARK, &w->parking);
		if (str_is(w->parking.reason, park_reason_names[PARK_batch_api]))
			statements_add(c->sql, BATCH_CALL, &w->parking);
		add_request(c, REQUEST, w->parking.call.rows);
		break;
	case WRITE_DEAD_LETTER:
		add_dead_letter(c, w);
		break;
	case WRITE_FIND_PROFILE:
		add_profile_sha(c, PROFILE_FOUND, w->profile_sha);
		break;
	case WRITE_OPEN_BATCH:
		add_daily_batch(c, &w->daily);
		break;
	case WRITE_FOLLOW:
		add_row_event(c, w);
		break;
	case WRITE_RESEND:
		add_queue_row(c, RESEND, w->job_no, str_c(nullptr));
		break;
	case WRITE_SENT:
		statements_add(c->sql, SENT, &w->sent);
		statements_add(c->sql, SENT_GONE, &w->sent);
		break;
	case WRITE_OFFSET:
		statements_add(c->sql, INTAKE_OFFSET, &w->offset);
	}
}

void commit_build(struct commit *c)
{
	arena_free(c->arena);
	c->arena = arena_new();
	statements_clear(c->sql);
	c->n_intake = c->n_dead_letter = c->n_follow = c->n_daily = c->n_grant = 0;
	c->stored.n -= c->n_new; /* those of an attempt that did not succeed */
	c->n_new = 0;
	c->step_differs = false;
	if (c->n_write && c->write[0]->is_suspect)
		statements_add(c->sql, HURRY, c);
	for (int i = 0; i < c->n_write; i++)
		add_write(c, c->write[i]);
}

void commit_add_grant(struct commit *c, struct grant_row *row)
{
	mem_grow(c->grant, c->n_grant, c->cap_grant);
	c->grant[c->n_grant++] = row;
	statements_add(c->sql, GRANT, row);
}

void commit_send(struct commit *c, struct pg *pg, int64_t n_commits)
{
	statements_send(c->sql, pg, c->worker_id, n_commits, c->is_retry);
}

/* ---- results ---- */

static void read_placement(struct commit *c, const struct pg_rows *rows, int i)
{
	enum { JOB_NO, VERDICT, HOME, IS_HELD, KEPT, PREDECESSOR };
	static const char *const refusals[] = {
		"reserved",	  "erased",    "other_profile",	 "batch_canceled", "escapes_hold",
		"escapes_budget", "later_day", "invalid_source", "erased_subject", nullptr};
	const struct str verdict = pg_text(rows, i, VERDICT);
	const int refusal = str_among(verdict, refusals);
	struct write **found = c->intake;

	while ((*found)->job_no != pg_int(rows, i, JOB_NO))
		found++;
	struct write *w = *found;

	w->is_locked_out = str_is(verdict, "later");
	w->why.batch = arena_str(c->arena, pg_text(rows, i, HOME));
	w->why.is_batch_held = pg_bool(rows, i, IS_HELD);
	w->why.current_text = arena_str(c->arena, pg_text(rows, i, KEPT));
	w->why.is_rejection = str_is(verdict, "follows_rejection");
	w->why.previous_revision = pg_int(rows, i, PREDECESSOR);
	if (str_is(verdict, "sourceless"))
		w->stored = STORED_SOURCELESS;
	else if (str_is(verdict, "follows"))
		w->stored = STORED_FOLLOWS;
	else if (str_is(verdict, "moved"))
		w->stored = STORED_MOVED;
	else if (str_is(verdict, "keeps") || w->why.is_rejection)
		w->stored = STORED_KEEPS;
	else if (str_is(verdict, "superseded"))
		w->stored = STORED_SUPERSEDED;
	else if (str_is(verdict, "canceled"))
		w->stored = STORED_CANCELED;
	else if (str_is(verdict, "paused"))
		w->stored = STORED_PAUSED;
	if (refusal >= 0) {
		w->stored = STORED_REFUSED;
		w->why.refusal = (enum refusal)refusal;
	}
}

static void read_obstacle(struct commit *c, const struct pg_rows *rows, int i)
{
	enum { JOB_NO, IS_LOCKED };

	for (int k = 0; k < c->n_write; k++) {
		struct write *w = c->write[k];

		if ((w->kind == WRITE_INTAKE || w->kind == WRITE_STEP) &&
		    w->job_no == pg_int(rows, i, JOB_NO))
			w->obstacle =
				pg_bool(rows, i, IS_LOCKED) ? OBSTACLE_LOCK : OBSTACLE_BLOCKER;
	}
}

void commit_endings_refused(struct commit *c)
{
	for (int i = 0; i < c->n_write; i++) {
		struct write *w = c->write[i];

		w->is_locked_out = w->obstacle == OBSTACLE_LOCK;
		w->is_blocked |= w->obstacle == OBSTACLE_BLOCKER;
	}
	c->is_retry = true;
}

/* Reads which job has the key: this one, or an earlier one. */
static void read_key(struct commit *c, const struct pg_rows *rows, int i)
{
	enum { POSITION, JOB_NO, SHA, MEANING_SHA };
	struct write *w = c->intake[pg_int(rows, i, POSITION) - 1];
	const int64_t first_job_no = pg_int(rows, i, JOB_NO);

	if (first_job_no == w->job_no) {
		w->stored = STORED;
		return;
	}
	if (w->stored == STORED_SOURCELESS) /* it will come back with another key */
		return;
	const struct str sha = pg_bytes(rows, c->arena, i, SHA);
	w->why.first_job_no = first_job_no;
	w->stored = STORED_DUPLICATE;
	/* An erased job has no hash. Reporting a conflict would store the erased data again. */
	if (sha.n == SHA_BYTES && memcmp(sha.p, w->key.sha, SHA_BYTES) != 0 &&
	    !str_eq(pg_bytes(rows, c->arena, i, MEANING_SHA),
		    (struct str){(const char *)w->key.meaning_sha, SHA_BYTES}) &&
	    !content_had_sha(w->intake.job->payload, (const uint8_t *)sha.p)) {
		w->stored = STORED_CONFLICT;
		memcpy(w->why.first_sha, sha.p, SHA_BYTES);
	}
}

static void postpone_resend(struct commit *c, int64_t job_no)
{
	for (int i = 0; i < c->n_write; i++) {
		struct write *w = c->write[i];

		w->is_locked_out |= w->kind == WRITE_RESEND && w->job_no == job_no;
	}
}

static void read_profile(struct commit *c, const struct pg_rows *rows, int i)
{
	enum { SHA, BODY, STORED_MS };
	const struct str sha = pg_bytes(rows, c->arena, i, SHA);

	for (int k = 0; k < c->n_write; k++) {
		struct write *w = c->write[k];

		if (w->kind != WRITE_FIND_PROFILE || memcmp(w->profile_sha, sha.p, SHA_BYTES) != 0)
			continue;
		w->why.profile_json = arena_str(c->arena, pg_text(rows, i, BODY));
		w->why.profile_stored_ms = pg_int(rows, i, STORED_MS);
	}
}

static void read_daily_batch(struct commit *c, const struct pg_rows *rows, int i)
{
	enum { POSITION, NAME, IS_HELD };
	const struct str mapping = c->daily[pg_int(rows, i, POSITION) - 1]->mapping;
	const struct str name = arena_str(c->arena, pg_text(rows, i, NAME));

	for (int k = 0; k < c->n_write; k++) {
		struct write *w = c->write[k];

		if (w->kind != WRITE_OPEN_BATCH || !str_eq(w->daily.mapping, mapping))
			continue;
		w->why.batch = name;
		w->why.is_batch_held = name.p && pg_bool(rows, i, IS_HELD);
		w->is_locked_out = !name.p;
	}
}

static void read_followed(struct commit *c, const struct pg_rows *rows, int i)
{
	enum { POSITION, ACTION, REVISION, BATCH, IS_HELD, JOB_NO, JOB };
	static const char *const actions[] = {"ignored", "unchanged", "canceled",	"store",
					      "compare", "stopped",   "compare_output", nullptr};
	struct write *w = c->follow[pg_int(rows, i, POSITION) - 1];
	const int action = str_among(pg_text(rows, i, ACTION), actions);

	w->is_locked_out = action < 0;
	w->why.followed = action < 0 ? FOLLOWED_IGNORED : (enum followed)action;
	w->why.revision = pg_int(rows, i, REVISION);
	w->why.batch = arena_str(c->arena, pg_text(rows, i, BATCH));
	w->why.is_batch_held = pg_bool(rows, i, IS_HELD);
	w->why.compared_no = pg_int(rows, i, JOB_NO);
	w->why.compared_job = arena_str(c->arena, pg_text(rows, i, JOB));
}

static void read_grant(struct commit *c, const struct pg_rows *rows, int i)
{
	enum { POSITION, GRANTED, WAS_RESIZED, CAP, CEILING, UNSPENT, IS_CANCELED };
	struct grant_row *row = c->grant[pg_int(rows, i, POSITION) - 1];

	row->granted = pg_int(rows, i, GRANTED);
	row->was_resized = pg_bool(rows, i, WAS_RESIZED);
	row->cap_state = (struct cap_state){.cap = pg_int(rows, i, CAP),
					    .ceiling = pg_int(rows, i, CEILING),
					    .unspent = pg_int(rows, i, UNSPENT),
					    .is_canceled = pg_bool(rows, i, IS_CANCELED)};
}

void commit_read_result(struct commit *c, const struct pg_rows *rows)
{
	const enum statement which = statements_answered(c->sql);

	for (int i = 0; i < pg_n(rows); i++) {
		if (which == KEY)
			read_placement(c, rows, i);
		else if (which == OBSTACLES)
			read_obstacle(c, rows, i);
		else if (which == KEY_FOUND)
			read_key(c, rows, i);
		else if (which == PROFILE_FOUND)
			read_profile(c, rows, i);
		else if (which == DEAD_LETTER_REFUSED && pg_text(rows, i, 0).p)
			c->dead_letter[pg_int(rows, i, 0) - 1]->stored = STORED_REFUSED;
		else if (which == DEAD_LETTER_FOUND)
			c->dead_letter[pg_int(rows, i, 0) - 1]->stored = STORED;
		else if (which == GRANT)
			read_grant(c, rows, i);
		else if (which == DAILY_BATCH)
			read_daily_batch(c, rows, i);
		else if (which == FOLLOW)
			read_followed(c, rows, i);
		else if (which == RESEND)
			postpone_resend(c, pg_int(rows, i, 0));
		else if (which == STEP_DIFFERS)
			c->step_differs = true;
	}
}

void commit_succeeded(struct commit *c)
{
	c->n_new = 0;
}

/* ---- lifecycle ---- */

void commit_init(struct commit *c)
{
	c->sql = statements_new();
}

void commit_release(struct commit *c)
{
	for (int i = 0; i < c->n_write; i++)
		free(c->write[i]);
	statements_free(c->sql);
	arena_free(c->arena);
	free(c->stored.sha);
	free(c->retired.sha);
	free(c->grant);
}
