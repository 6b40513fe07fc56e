/*
 * tools/eval/file/rows.c - reads the file once to keep its rows and draw the sample, and then once
 * for each profile, which may make other jobs of the same rows. Row numbers pair those jobs.
 */
#include "eval.h"

#include "batch/files/jobfile.h"
#include "core/job/value_doubts.h"

#include <endian.h>
#include <stdlib.h>

enum { INVALID_PRINTED_MAX = 20, ROWS_AT_FIRST = 1024 };

struct reader {
	struct eval *e;
	struct eval_row **by_no; /* NULL where the file has no row */
	int64_t n_numbers;
	struct jobfile *file;
	bool is_survey; /* the first pass */
	int profile;	/* of this pass, as an index */
	struct past_dates *past_dates;
	int64_t n_invalid;
};

static struct eval_row *row_numbered(struct reader *r, int64_t no)
{
	struct arena *a = r->e->ctx->a;

	if (no >= r->n_numbers) {
		const int64_t n = 2 * no + ROWS_AT_FIRST;
		struct eval_row **more = arena_array(a, struct eval_row *, n);

		for (int64_t i = 0; i < r->n_numbers; i++)
			more[i] = r->by_no[i];
		r->by_no = more;
		r->n_numbers = n;
	}
	if (!r->by_no[no]) {
		r->by_no[no] = arena_alloc(a, sizeof(struct eval_row));
		r->by_no[no]->no = no;
	}
	return r->by_no[no];
}

/* ---- one pass ---- */

static bool hides(void *reader, struct str column)
{
	return labels_have_column(((struct reader *)reader)->e, column);
}

static uint64_t hash_of(struct str text)
{
	uint8_t sha[SHA_BYTES];
	uint64_t hash;

	sha256(text, sha);
	memcpy(&hash, sha, sizeof(hash));
	return le64toh(hash);
}

/* A line that is no object becomes no job, and its reader explains why. */
static struct str remove_labels(void *reader, struct arena *a, const struct file_row *read)
{
	struct reader *r = reader;
	struct json *object = nullptr;
	const bool is_object = json_read_exact(read->text, &object, nullptr) == JSON_OK &&
			       json_kind(object) == JSON_OBJECT;
	const struct str rest = is_object ? labels_remove(r->e, a, object) : read->text;

	if (r->is_survey && is_object) {
		struct eval_row *row = row_numbered(r, read->no);

		row->text = line_file_put(&r->e->spool, read->text);
		row->hash = hash_of(rest);
		labels_survey(r->e, object);
	}
	json_free(object);
	return rest;
}

static struct job_defaults defaults_of(const struct reader *r)
{
	return (struct job_defaults){.profile = r->e->profile[r->profile]->name,
				     .today = r->e->options->today};
}

static int read_lines(struct context *ctx, void *reader);

/* Hands each row or group to take_line(). */
static void read_file(struct reader *r)
{
	struct eval *e = r->e;
	const struct withholding labels = {.hides = hides, .edit = remove_labels, .owner = r};

	r->file = jobfile_open(&(struct jobfile_options){.path = &e->input_path,
							 .n_path = 1,
							 .format = e->options->format,
							 .profile = e->profile[r->profile],
							 .profiles = e->ctx->profiles,
							 .defaults = defaults_of(r),
							 .is_unbound = true,
							 .withholding = &labels});

	const int status = context_try(e->ctx, read_lines, r);

	jobfile_close(r->file);
	if (status != EXIT_DONE)
		context_raise(e->ctx, e->ctx->failure);
}

/* ---- the first pass ---- */

static void add_to_evaluation(struct eval *e, struct eval_row *row)
{
	if (!row->job)
		row->job = arena_array(e->ctx->a, struct row_job, e->options->n_profile);
}

/* A row without a hash cannot be read, but it too may be drawn. */
static void survey_line(struct reader *r, enum jobfile_result got, const struct jobfile_line *line)
{
	struct eval_row *row = row_numbered(r, line->row_no);

	if (!row->hash)
		row->hash = hash_of(arena_int(r->e->ctx->a, row->no));
	if (got != JOBFILE_FILTERED)
		add_to_evaluation(r->e, row);
}

static int by_hash(const void *a, const void *b)
{
	const struct eval_row *one = *(struct eval_row *const *)a;
	const struct eval_row *other = *(struct eval_row *const *)b;

	if (one->hash != other->hash)
		return one->hash < other->hash ? -1 : 1;
	return one->no < other->no ? -1 : 1;
}

struct eval_row **rows_shuffled(const struct eval *e)
{
	struct eval_row **row = arena_array(e->ctx->a, struct eval_row *, e->n_row);

	memcpy(row, e->row, (size_t)e->n_row * sizeof(*row));
	qsort(row, (size_t)e->n_row, sizeof(*row), by_hash);
	return row;
}

static void list_rows(struct reader *r)
{
	struct eval *e = r->e;

	e->row = arena_array(e->ctx->a, struct eval_row *, r->n_numbers);
	e->n_row = 0;
	for (int64_t no = 0; no < r->n_numbers; no++)
		if (r->by_no[no] && r->by_no[no]->job)
			e->row[e->n_row++] = r->by_no[no];
}

static void draw_sample(struct reader *r)
{
	list_rows(r);

	struct eval_row **row = rows_shuffled(r->e);

	for (int64_t i = r->e->options->n_sample; i < r->e->n_row; i++)
		row[i]->job = nullptr;
}

/* ---- the pass of a profile ---- */

/* A row that is invalid under several profiles is reported for the first. */
static void reject(struct reader *r, struct eval_row *row, const char *error, const struct err *why)
{
	struct eval *e = r->e;
	const struct str name = e->profile[r->profile]->name;

	row->job[r->profile].state = JOB_INVALID;
	row->job[r->profile].message = line_file_put(&e->spool, str_c(why->text));
	for (int i = 0; i < r->profile; i++)
		if (row->job[i].state == JOB_INVALID)
			return;
	progress_clear(&e->ctx->progress);
	if (r->n_invalid < INVALID_PRINTED_MAX)
		terminal_error(e->input_name, row->no,
			       r->profile ? arena_printf(e->ctx->a, "%s for %s", error, name.p).p
					  : error,
			       why->text);
	else if (r->n_invalid == INVALID_PRINTED_MAX)
		terminal_error(
			nullptr, 0, e->input_name,
			"more rows are invalid; `draftmill try --dry-run --verbose` lists them");
	r->n_invalid++;
}

/* The evaluated profile replaces the row's own. A deadline is dropped, because labelled rows are
 * usually old, and nothing is delivered. */
static struct str for_profile(struct arena *a, struct str message, const struct profile *profile)
{
	static const char *const keys[] = {"profile", "profile_version", "profile_arm", "not_after",
					   nullptr};

	if (!str_has(message, "\"profile") && !str_has(message, "\"not_after\"") &&
	    !str_has(message, "\"specversion\""))
		return message;
	return message_with_members(a, message, keys,
				    (const struct str[4]){json_quote(a, profile->name)});
}

static void add_job(struct reader *r, struct eval_row *row, struct str message)
{
	struct eval *e = r->e;
	struct arena *a = arena_new();
	const struct job_defaults defaults = defaults_of(r);
	struct job_line line = {0};
	struct err why;
	const enum dead_reason reason =
		job_line_read(a, e->ctx->profiles, &defaults,
			      for_profile(a, message, e->profile[r->profile]), &line, &why);

	if (reason == DEAD_NONE && !row->text.n) { /* it may still have its labels */
		(void)err_set(&why, ST_INVALID, "expected a plain JSON object");
		reject(r, row, "unreadable", &why);
	} else if (reason == DEAD_NONE) {
		row->job[r->profile] =
			(struct row_job){.state = JOB_VALID,
					 .message = line_file_put(&e->spool, line.value),
					 .profile = line.profile};
		value_doubts_count_past(e->ctx->a, &r->past_dates, 0, &line.job, line.profile);
	} else {
		reject(r, row, dead_names[reason], &why);
	}
	arena_free(a);
}

static void take_line(struct reader *r, enum jobfile_result got, const struct jobfile_line *line)
{
	struct eval_row *row = row_numbered(r, line->row_no), *last = row;

	if (!r->e->options->n_sample)
		add_to_evaluation(r->e, row);
	if (!row->job || got == JOBFILE_FILTERED)
		return;
	for (int i = 0; i < line->n_group; i++)
		if (line->group_no[i] > last->no)
			last = last->next_in_group = row_numbered(r, line->group_no[i]);
	if (got == JOBFILE_JOB)
		add_job(r, row, line->text);
	else
		reject(r, row, line->error, &line->why);
}

/* As in `submit`, a date that is past in nearly all rows is no deadline, and needs no review. */
static void mark_history(struct reader *r)
{
	struct eval *e = r->e;

	for (int64_t no = 0; r->past_dates && no < r->n_numbers; no++) {
		struct row_job *job = r->by_no[no] && r->by_no[no]->job
					      ? &r->by_no[no]->job[r->profile]
					      : nullptr;

		if (!job || job->state != JOB_VALID)
			continue;

		struct arena *a = arena_new();
		const struct str message = line_file_read(e->ctx, &e->spool, a, job->message);

		job->message =
			line_file_put(&e->spool, value_doubts_mark_history(a, r->past_dates, 0,
									   job->profile, message));
		arena_free(a);
	}
}

static int read_lines(struct context *ctx, void *reader)
{
	struct reader *r = reader;
	const char *name = r->e->input_name;
	struct jobfile_line line;
	enum jobfile_result got;
	struct err why;

	while ((got = jobfile_next(r->file, nullptr, &line)) != JOBFILE_END) {
		if (got == JOBFILE_REFUSED || got == JOBFILE_IO_ERROR)
			context_fail(ctx, got == JOBFILE_REFUSED ? EXIT_DATA : EXIT_IO,
				     "%s%s%s: %s", name, line.row_no ? ":" : "",
				     line.row_no ? arena_int(ctx->a, line.row_no).p : "",
				     line.why.text);
		if (got == JOBFILE_NOTE && r->is_survey) {
			progress_clear(&ctx->progress);
			terminal_error(nullptr, 0, name, line.why.text);
		}
		if (got == JOBFILE_NOTE || got == JOBFILE_HIDDEN)
			continue;
		(r->is_survey ? survey_line : take_line)(r, got, &line);
		progress_show(&ctx->progress, 0, 0, "Reading row %lld", (long long)line.row_no);
	}
	progress_clear(&ctx->progress);
	if (jobfile_check_formats(r->file, &why) != ST_OK)
		context_fail_with(ctx, EXIT_DATA, &why);
	line_file_check(ctx, &r->e->spool);
	return EXIT_DONE;
}

void rows_read(struct eval *e)
{
	struct reader r = {.e = e, .is_survey = true};

	read_file(&r);
	if (e->options->n_sample)
		draw_sample(&r);
	r.is_survey = false;
	for (; r.profile < e->options->n_profile; r.profile++) {
		r.past_dates = nullptr;
		read_file(&r);
		mark_history(&r);
	}
	list_rows(&r);
	if (!e->n_row)
		context_fail(e->ctx, EXIT_DATA, "%s has no rows to evaluate", e->input_name);
}
