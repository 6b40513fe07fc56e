/*
 * cmd/submit/read.c - reads the input and decides which jobs to send.
 *
 * A line must be a valid job, and the first with its identity in the input. Such jobs are collected
 * in chunks, and one query per chunk classifies each as new, duplicate, changed or the next
 * revision. Concurrent runs with the same input choose the same revision, so it is processed only
 * once.
 *
 * An invalid line is reported and skipped. If the database fails, all further jobs count as not
 * delivered.
 */
#include "submit.h"

#include "base/memory.h"
#include "base/os/clock.h"
#include "cmd/shared/command.h"
#include "db/profile_store.h"
#include "db/query.h"

#include <errno.h>
#include <poll.h>
#include <search.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CHUNK_JOBS = 500, CHUNK_BYTES = 8 << 20 }; /* either limit ends a chunk */
enum { NULL_ROWS_NAMED_MAX = 10, IGNORED_NAMED_MAX = 50 };
/* Total time that a run waits for the jobs of a just-canceled batch to end. */
enum { ENDING_WAIT_MS = 5000, ENDING_POLL_MS = 250 };

struct chunk {
	struct arena *arena;
	struct item *item[CHUNK_JOBS];
	struct job_line line[CHUNK_JOBS];
	int n;
};

struct reader {
	struct submit *submit;
	struct chunk chunk;
	struct item **end;     /* of the list of items */
	void *by_key;	       /* the items as a tree; see tsearch(3) */
	struct str last_batch; /* items share one copy of the name */
	int64_t done_bytes;    /* of the files read so far */
	int64_t all_bytes;     /* of all files; 0: unknown */
	int64_t n_with_null, n_without_id;
	struct jobfile_options input;
	struct str ignored[IGNORED_NAMED_MAX]; /* undeclared variables */
	int n_ignored;
	bool has_more_ignored;
	int64_t ending_waited_ms;
	bool has_logged_canceled;
};

/* ---- comparing a chunk with the database ---- */

/* The columns of submit_known. */
enum { POSITION, REVISION, SHA, JOB_NO, MISSING_OUTPUT_REASON };

static void set_key(struct item *item, const struct job *job, int64_t revision)
{
	job_key(&(struct job){.source = job->source, .id = job->id, .revision = revision},
		item->key);
}

/* An erased job has no hash. It matches every row, so that erased data is not regenerated. */
static bool is_erased(const struct pg_rows *rows, int row)
{
	return !pg_text(rows, row, SHA).p;
}

static bool matches(const struct item *item, const struct pg_rows *rows, int row)
{
	uint8_t sha[SHA_BYTES];

	return !hex_read(pg_text(rows, row, SHA), sha, SHA_BYTES) ||
	       memcmp(sha, item->sha, SHA_BYTES) == 0;
}

/* Whether a new revision may follow the known job. An expired job needs a new deadline for that. */
static bool is_replaceable(const struct job *job, const struct pg_rows *rows, int row)
{
	const struct str why = pg_text(rows, row, MISSING_OUTPUT_REASON);
	const bool has_time = !job->not_after_ms || job->not_after_ms > clock_unix_ms();

	return !is_erased(rows, row) &&
	       (str_is(why, "void") || (str_is(why, "expired") && has_time));
}

/* Whether a worker is about to end one of these jobs, because its batch was canceled. */
static bool has_ending(const struct pg_rows *rows, int from, int to)
{
	for (int row = from; row < to; row++)
		if (str_is(pg_text(rows, row, MISSING_OUTPUT_REASON), "ending"))
			return true;
	return false;
}

/* Classifies item @i, whose known revisions are the rows [@from, @to). */
static void decide(struct reader *r, int i, const struct pg_rows *rows, int from, int to)
{
	struct item *item = r->chunk.item[i];
	struct job_line *line = &r->chunk.line[i];
	const int64_t newest = pg_int(rows, from, REVISION);
	int current = -1; /* the job whose output counts */

	if (line->job.revision > newest) /* the sender asks for a new revision */
		return;
	if (has_ending(rows, from, to)) {
		item->state = ITEM_DONE;
		r->submit->counts->n_undelivered++;
		submit_log(r->submit, item, "not sent",
			   "its previous job is still being canceled; submit it again");
		return;
	}
	for (int row = from; row < to; row++) {
		const bool is_named =
			line->has_revision && pg_int(rows, row, REVISION) == line->job.revision;

		if (current < 0 && !is_replaceable(&line->job, rows, row))
			current = row;
		/* A line that specifies an older revision and matches it is a duplicate. */
		if (current >= 0 && is_named && matches(item, rows, row) &&
		    !matches(item, rows, current))
			current = row;
	}
	if (current >= 0 && matches(item, rows, current)) {
		set_key(item, &line->job, pg_int(rows, current, REVISION));
		item->state = ITEM_KNOWN;
		r->submit->counts->n_duplicate++;
	} else if (current >= 0 && !r->submit->config->rewrites) {
		item->state = ITEM_DONE;
		r->submit->counts->n_changed++;
		submit_log(r->submit, item, "changed",
			   arena_printf(r->chunk.arena,
					"skipped: %s was already submitted with different content, "
					"as job %s",
					line->job.id.p, pg_text(rows, current, JOB_NO).p)
				   .p);
	} else {
		set_key(item, &line->job, newest + 1);
		line->value = message_with_revision(r->chunk.arena, line->value, newest + 1);
		r->submit->counts->n_revised++;
	}
}

/* Rejects jobs of a canceled batch. Workers would cancel them, wasting a revision on each run. */
static void reject_canceled(struct reader *r, struct str batch)
{
	for (int i = 0; i < r->chunk.n; i++) {
		struct item *item = r->chunk.item[i];

		if (item->state != ITEM_READ || !str_eq(r->chunk.line[i].job.batch, batch))
			continue;
		item->state = ITEM_DONE;
		r->submit->counts->n_invalid++;
		r->submit->counts->n_revised -= memcmp(item->key, item->line_key, UUID_BYTES) != 0;
		if (!r->has_logged_canceled)
			submit_log(r->submit, NULL, batch.p,
				   "this batch is canceled; choose another --batch");
		r->has_logged_canceled = true;
	}
}

static enum status query_known(struct reader *r, const char *keys, struct pg_rows **rows,
			       struct err *err)
{
	enum status status;

	while ((status = pg_query(r->submit->pg, SQL(submit_known), &keys, 1, rows, err)) ==
		       ST_OK &&
	       has_ending(*rows, 0, pg_n(*rows)) && r->ending_waited_ms < ENDING_WAIT_MS) {
		pg_rows_free(*rows);
		*rows = NULL;
		poll(NULL, 0, ENDING_POLL_MS);
		r->ending_waited_ms += ENDING_POLL_MS;
	}
	return status;
}

/* Counts the duplicates and the changed rows of the chunk. A job to be sent stays
 * ITEM_READ, perhaps with a new revision. After a database error the chunk is unchanged. */
static enum status find_known(struct reader *r, struct err *err)
{
	struct buf keys = BUF(2 * CHUNK_JOBS * UUID_TEXT);
	struct pg_rows *rows = NULL, *canceled = NULL;

	/* The query needs the keys of revision 0. Set them in the items temporarily. */
	for (int i = 0; i < r->chunk.n; i++)
		set_key(r->chunk.item[i], &r->chunk.line[i].job, 0);
	submit_put_keys(&keys, r->chunk.item, r->chunk.n);
	for (int i = 0; i < r->chunk.n; i++)
		memcpy(r->chunk.item[i]->key, r->chunk.line[i].key, UUID_BYTES);
	enum status status =
		pg_query(r->submit->pg, SQL(submit_canceled_batches), NULL, 0, &canceled, err);
	if (status == ST_OK)
		status = query_known(r, keys.p, &rows, err);
	buf_release(&keys);
	for (int from = 0, to = 0; from < pg_n(rows); from = to) {
		const int64_t position = pg_int(rows, from, POSITION);

		while (to < pg_n(rows) && pg_int(rows, to, POSITION) == position)
			to++;
		decide(r, (int)position, rows, from, to);
	}
	for (int i = 0; i < pg_n(canceled) && status == ST_OK; i++)
		reject_canceled(r, pg_text(canceled, i, 0));
	pg_rows_free(canceled);
	pg_rows_free(rows);
	return status;
}

/* A worker must find the version that a job names, so it is stored before the job is sent. */
static enum status store_versions(struct submit *s, const struct chunk *chunk, struct err *err)
{
	enum status status = ST_OK;

	for (int i = 0; i < chunk->n && status == ST_OK; i++) {
		const struct profile *profile = chunk->line[i].profile;
		int first = 0;

		while (chunk->line[first].profile != profile)
			first++;
		if (first == i)
			status = s->config->is_dry_run
					 ? profile_require_active(s->pg, profile, err)
					 : profile_store(s->pg, profile, command_user_name(), err);
	}
	if (status != ST_INVALID)
		return status;
	s->refusal = *err;
	s->counts->is_refused = true;
	return ST_OK;
}

/* Adds the chunk's new jobs to the plan, and empties the chunk. */
static void end_chunk(struct reader *r)
{
	struct submit *s = r->submit;
	struct chunk *chunk = &r->chunk;
	struct err err;

	if (chunk->n && s->pg &&
	    (store_versions(s, chunk, &err) != ST_OK || find_known(r, &err) != ST_OK)) {
		submit_log(s, NULL, "cannot continue", err.text);
		pg_free(s->pg);
		s->pg = NULL;
	}
	for (int i = 0; i < chunk->n; i++) {
		if (!s->pg) {
			submit_mark_undelivered(s, chunk->item[i], "no database",
						"submit it again");
		} else if (chunk->item[i]->state == ITEM_READ) {
			s->counts->n_without_subject += !chunk->line[i].job.data_subject.p;
			plan_add(s, chunk->item[i], &chunk->line[i]);
		}
		hold_add(s, chunk->item[i], &chunk->line[i]);
	}
	arena_free(chunk->arena);
	*chunk = (struct chunk){.arena = arena_new()};
}

/* ---- one line ---- */

static int compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, UUID_BYTES);
}

static struct item *add_item(struct reader *r, const struct item *item)
{
	struct item *added = arena_alloc(r->submit->arena, sizeof(*added));

	*added = *item;
	*r->end = added;
	r->end = &added->next;
	mem_must(tsearch(added, &r->by_key, compare_keys));
	return added;
}

static void reject(struct submit *s, const struct item *item, const char *reason, const char *why)
{
	s->counts->n_invalid++;
	submit_log(s, item, reason, why);
	if (s->config->preview)
		preview_invalid(s->config->preview, item->line_no, why, 0);
}

/* Counts an item whose identity came earlier in the input, as @first. */
static void count_repeat(struct submit *s, const struct item *first, const struct item *item,
			 bool is_id_made)
{
	const bool is_same = memcmp(first->sha, item->sha, SHA_BYTES) == 0;
	struct err why;

	(void)err_set(&why, ST_INVALID, "%s:%lld %s", submit_file_name(s, first->file),
		      (long long)first->line_no,
		      is_same ? "is the same"
			      : "has the same id but different content; only that row is used");
	if (!is_same) {
		s->counts->n_invalid++;
		submit_log(s, item, dead_names[DEAD_conflict], why.text);
		if (s->config->preview)
			preview_invalid(s->config->preview, item->line_no, why.text,
					first->line_no);
		return;
	}
	s->counts->n_duplicate++;
	/* Identical rows without an id may be meant for two recipients, so warn. */
	if (is_id_made)
		submit_log(s, item, "duplicate", why.text);
}

/* Reports the first few rows that contain a null marker such as NULL. */
static void log_nulls(struct reader *r, const struct item *item, const struct job *job)
{
	struct err why;

	if (job->n_null == 0 || r->n_with_null++ >= NULL_ROWS_NAMED_MAX)
		return;
	(void)err_set(&why, ST_INVALID, "%.*s is \"%.*s\" and is treated as empty%s",
		      STR_ARG(job->null->name), STR_ARG(job->null->value),
		      job->n_null > 1 ? ", like others in this row" : "");
	submit_log(r->submit, item, "no value", why.text);
}

static void note_ignored(struct reader *r, const struct job *job)
{
	for (int i = 0; i < job->n_ignored; i++) {
		if (str_row(job->ignored[i], r->ignored, r->n_ignored))
			continue;
		if (r->n_ignored == IGNORED_NAMED_MAX)
			r->has_more_ignored = true;
		else
			r->ignored[r->n_ignored++] = arena_str(r->submit->arena, job->ignored[i]);
	}
}

/* Applies --hold, and requires a batch for any hold. Afterward, job.is_held means that the line or
 * the option asked for it, which is stricter than a profile's hold; see submit_hold. */
static enum dead_reason check_hold(const struct submit_config *config, struct job_line *line,
				   struct err *err)
{
	line->job.is_held |= config->holds;

	struct job settled = line->job;

	if (job_settle_hold(&settled, line->profile, err) == DEAD_NONE)
		return DEAD_NONE;
	return ERR_SET(err, DEAD_missing_field, "batch: missing; %s needs one, so %s",
		       config->holds	   ? "--hold"
		       : line->job.is_held ? "`hold`"
					   : "the profile's `hold`",
		       config->defaults.batch.p ? "add it to the event's data"
						: "add --batch NAME");
}

/* @item has the line's location. It is copied if the job enters the chunk. */
static void process_line(struct reader *r, struct item *item, struct str text)
{
	struct submit *s = r->submit;
	const struct submit_config *config = s->config;
	struct job_line line = {0};
	struct err err = {""};
	enum dead_reason reason = job_line_read(r->chunk.arena, config->profiles, &config->defaults,
						text, &line, &err);

	note_ignored(r, &line.job);
	if (reason == DEAD_NONE && settings_reserve(config->settings, &line.job, &err))
		reason = DEAD_out_of_range;
	if (reason == DEAD_NONE)
		reason = check_hold(config, &line, &err);
	if (reason != DEAD_NONE) {
		reject(s, item, dead_names[reason], err.text);
		return;
	}
	/* --batch overrides the batch of every job except a CloudEvent. */
	if (config->has_budget && !str_eq(line.job.batch, config->defaults.batch)) {
		reject(s, item, dead_names[DEAD_conflict],
		       "--budget would not cover this event; set its batch to match --batch");
		return;
	}
	if (config->batch_api)
		batch_api_apply(r->chunk.arena, &line);
	log_nulls(r, item, &line.job);
	r->n_without_id += line.is_id_made;

	if (!str_eq(line.job.batch, r->last_batch))
		r->last_batch = arena_str(s->arena, line.job.batch);
	item->batch = r->last_batch;
	memcpy(item->line_key, line.key, UUID_BYTES);
	memcpy(item->key, line.key, UUID_BYTES);
	memcpy(item->sha, line.sha, SHA_BYTES);

	struct item *const *first = tfind(item->line_key, &r->by_key, compare_keys);

	if (first) {
		count_repeat(s, *first, item, line.is_id_made);
		return;
	}
	if (config->preview)
		preview_valid(config->preview, item->line_no, &line);
	r->chunk.item[r->chunk.n] = add_item(r, item);
	r->chunk.line[r->chunk.n++] = line;
}

/* ---- the files ---- */

static void read_file(struct reader *r, int file_no, FILE *file)
{
	struct submit *s = r->submit;
	struct jobfile *jobs = jobfile_open(file, s->config->file[file_no], &r->input);
	struct item item = {.file = file_no, .state = ITEM_READ, .partition = -1, .offset = -1};
	struct jobfile_line line;
	enum jobfile_result got;

	if (s->config->preview)
		preview_header(
			s->config->preview, jobs,
			profiles_named(s->config->profiles, s->config->defaults.profile, NULL));
	if (jobfile_columns(jobs).n)
		submit_log(s, NULL, submit_file_name(s, file_no), jobfile_columns(jobs).p);
	while ((got = jobfile_next(jobs, &line)) == JOBFILE_JOB || got == JOBFILE_INVALID) {
		s->counts->n_read++;
		item.line_no = line.line_no;
		if (got == JOBFILE_JOB)
			process_line(r, &item, line.text);
		else
			reject(s, &item, line.error, line.why.text);
		if (r->chunk.n == CHUNK_JOBS || arena_bytes(r->chunk.arena) > CHUNK_BYTES)
			end_chunk(r);
		progress_show(&s->progress, r->done_bytes + jobfile_bytes(jobs), r->all_bytes,
			      "%lld read", (long long)s->counts->n_read);
	}
	if (got == JOBFILE_IO_ERROR) {
		s->counts->n_unread++;
		item.line_no = line.line_no;
		submit_log(s, &item, "cannot read the rest of the file", line.why.text);
	}
	r->done_bytes += jobfile_bytes(jobs);
	jobfile_close(jobs);
}

/* Returns 0 if any size is unknown, as for a pipe. */
static int64_t size_of_all(const struct submit_config *config)
{
	int64_t all_bytes = 0;
	struct stat st;

	for (int i = 0; i < config->n_file; i++) {
		bool is_stdin = strcmp(config->file[i], "-") == 0;
		if ((is_stdin ? fstat(STDIN_FILENO, &st) : stat(config->file[i], &st)) != 0 ||
		    !S_ISREG(st.st_mode))
			return 0;
		all_bytes += st.st_size;
	}
	return all_bytes;
}

static void log_ignored(struct reader *r)
{
	struct buf names = BUF(MESSAGE_BYTES_MAX);

	for (int i = 0; i < r->n_ignored; i++)
		buf_printf(&names, "%s%.*s", i ? ", " : "", STR_ARG(r->ignored[i]));
	buf_printf(&names, "%s (not declared in the profile, so neither sent nor stored)",
		   r->has_more_ignored ? " and others" : "");
	submit_log(r->submit, NULL, "ignored columns", names.p);
	buf_release(&names);
}

static void log_totals(struct reader *r)
{
	struct submit *s = r->submit;

	if (r->n_ignored)
		log_ignored(r);
	if (r->n_with_null)
		submit_log(s, NULL, "rows with null markers",
			   arena_printf(s->arena,
					"%lld; if one is a real value in a CSV file, use --literal "
					"NAME=VALUE",
					(long long)r->n_with_null)
				   .p);
	if (r->n_without_id)
		submit_log(s, NULL, "rows without id",
			   arena_printf(s->arena,
					"%lld; such a row becomes a new job if its cells or "
					"columns change",
					(long long)r->n_without_id)
				   .p);
}

static void keep_item(void *item)
{
	/* The items belong to the run's arena, not to the tree. */
}

void submit_read(struct submit *s)
{
	const struct profile *profile =
		profiles_named(s->config->profiles, s->config->defaults.profile, NULL);
	struct reader *r = mem_new(struct reader);

	r->submit = s;
	r->input = s->config->input;
	r->input.has_declarations = profile && profile->n_variable > 0;
	r->end = &s->first;
	r->chunk.arena = arena_new();
	r->all_bytes = size_of_all(s->config);
	for (int i = 0; i < s->config->n_file; i++) {
		const char *name = s->config->file[i];
		FILE *file = strcmp(name, "-") == 0 ? stdin : fopen(name, "re");

		if (!file) { /* removed since submit_check() */
			s->counts->n_unread++;
			submit_log(s, NULL, name, strerror(errno));
			continue;
		}
		read_file(r, i, file);
		if (file != stdin)
			(void)fclose(file);
	}
	end_chunk(r);
	log_totals(r);
	tdestroy(r->by_key, keep_item);
	arena_free(r->chunk.arena);
	free(r);
}
