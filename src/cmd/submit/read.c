/*
 * cmd/submit/read.c - reads the input files, and collects their jobs in chunks.
 *
 * A line must be a valid job, and the first with its identity in the input. Any other line is
 * reported and skipped.
 */
#include "submit.h"

#include "base/core/memory.h"

#include <search.h>
#include <sys/stat.h>
#include <unistd.h>

struct reader {
	struct submit *submit;
	struct chunk chunk;
	struct item **end;     /* of the list of items */
	void *by_key;	       /* the items as a tree; see tsearch(3) */
	struct str last_batch; /* items share one copy of the name */
};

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

static void reject(struct submit *s, const struct item *item, const char *reason,
		   const struct err *why)
{
	s->counts->n_invalid++;
	submit_log(s, item, reason, why->text);
	if (s->config->preview)
		preview_invalid(s->config->preview, why, 0);
}

/* Counts an item whose identity came earlier in the input, as @first. */
static void count_repeat(struct submit *s, const struct item *first, const struct item *item,
			 bool is_id_made)
{
	const bool is_same = memcmp(first->sha, item->sha, SHA_BYTES) == 0;
	struct err why;

	(void)err_set(&why, ST_INVALID, "%s:%lld %s", submit_file_name(s, first->file),
		      (long long)first->row_no,
		      is_same ? "is the same"
			      : "has the same id but different content; only that row is used");
	if (!is_same) {
		s->counts->n_invalid++;
		submit_log(s, item, dead_names[DEAD_conflict], why.text);
		if (s->config->preview)
			preview_invalid(s->config->preview, &why, first->row_no);
		return;
	}
	s->counts->n_duplicate++;
	/* Identical rows without an id may be meant for two recipients, so warn. */
	if (is_id_made)
		submit_log(s, item, "duplicate", why.text);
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
	return ERR_IN(err, DEAD_missing_field, "batch", "missing; %s needs one, so %s",
		      config->holds	  ? "--hold"
		      : line->job.is_held ? "`hold`"
					  : "the profile's `hold`",
		      config->defaults.batch.p ? "add it to the event's data" : "add --batch NAME");
}

/* @item has the line's location. It is copied if the job enters the chunk. */
static void process_line(struct reader *r, struct item *item, struct str text)
{
	struct submit *s = r->submit;
	const struct submit_config *config = s->config;
	struct job_line line = {0};
	struct err err = {0};
	enum dead_reason reason = job_line_read(r->chunk.arena, config->profiles, &config->defaults,
						text, &line, &err);

	notices_add_ignored(s, &line.job);
	if (reason == DEAD_NONE && settings_reserve(config->settings, &line.job, &err))
		reason = DEAD_out_of_range;
	if (reason == DEAD_NONE)
		reason = check_hold(config, &line, &err);
	if (reason != DEAD_NONE) {
		reject(s, item, dead_names[reason], &err);
		return;
	}
	/* --batch overrides the batch of every job except a CloudEvent. */
	if ((config->has_budget || config->wait) &&
	    !str_eq(line.job.batch, config->defaults.batch)) {
		(void)err_set(&err, ST_INVALID,
			      "%s would not cover this event; set its batch to match --batch",
			      config->has_budget ? "--budget" : "--wait");
		reject(s, item, dead_names[DEAD_conflict], &err);
		return;
	}
	if (config->batch_api)
		batch_api_apply(r->chunk.arena, &line);
	notices_add_valid(s, item, &line);

	if (!str_eq(line.job.batch, r->last_batch))
		r->last_batch = arena_str(s->arena, line.job.batch);
	item->batch = r->last_batch;
	memcpy(item->line_key, line.key, UUID_BYTES);
	memcpy(item->key, line.key, UUID_BYTES);
	job_key(&(struct job){.source = line.job.source, .id = line.job.id}, item->first_key);
	item->revision = line.job.revision;
	memcpy(item->sha, line.sha, SHA_BYTES);

	struct item *const *first = tfind(item->line_key, &r->by_key, compare_keys);

	if (first) {
		count_repeat(s, *first, item, line.is_id_made);
		return;
	}
	if (config->preview)
		preview_valid(config->preview, &line);
	r->chunk.item[r->chunk.n] = add_item(r, item);
	r->chunk.line[r->chunk.n++] = line;
}

/* ---- the files ---- */

static void take_line(struct reader *r, enum jobfile_result got, const struct jobfile_line *line)
{
	struct submit *s = r->submit;
	struct item item = {.file = line->file, .row_no = line->row_no, .state = ITEM_READ};

	if (s->config->preview)
		preview_line(s->config->preview, got, line);
	s->counts->n_rows += line->n_rows;
	s->counts->n_read += got != JOBFILE_NOTE && got != JOBFILE_IO_ERROR;
	s->counts->n_unread += got == JOBFILE_IO_ERROR;
	if (got == JOBFILE_JOB)
		process_line(r, &item, line->text);
	else if (got == JOBFILE_NOTE)
		submit_log(s, NULL, submit_file_name(s, line->file), line->why.text);
	else if (got == JOBFILE_IO_ERROR)
		submit_log(s, &item, "cannot read the rest of the file", line->why.text);
	else if (got != JOBFILE_FILTERED)
		reject(s, &item, line->error, &line->why);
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

static void keep_item(void *item)
{
	/* The items belong to the run's arena, not to the tree. */
}

void submit_read(struct submit *s)
{
	const struct submit_config *config = s->config;
	const int64_t all_bytes = size_of_all(config);
	struct jobfile *jobs =
		jobfile_open(config->file, config->n_file, config->format,
			     profiles_named(config->profiles, config->defaults.profile, NULL));
	struct reader *r = mem_new(struct reader);
	struct jobfile_line line;
	enum jobfile_result got;

	r->submit = s;
	r->end = &s->first;
	r->chunk.submit = s;
	r->chunk.arena = arena_new();
	while ((got = jobfile_next(jobs, &line)) != JOBFILE_END) {
		take_line(r, got, &line);
		if (r->chunk.n == CHUNK_JOBS || arena_bytes(r->chunk.arena) > CHUNK_BYTES)
			chunk_end(&r->chunk);
		progress_show(&s->cmd->progress, jobfile_bytes(jobs), all_bytes, "%lld read",
			      (long long)s->counts->n_read);
	}
	jobfile_close(jobs);
	chunk_end(&r->chunk);
	tdestroy(r->by_key, keep_item);
	arena_free(r->chunk.arena);
	free(r);
}
