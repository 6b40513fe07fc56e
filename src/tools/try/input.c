/*
 * tools/try/input.c - reads the first jobs of a file, or events that a mapping turns into jobs.
 *
 * An invalid row is reported and skipped. A dry run validates every row, and prints the first jobs
 * as they are read. With a standard text, later rows may take the place of some of the first, so
 * that both kinds are tried.
 */
#include "input.h"

#include "batch/files/jobfile.h"
#include "core/job/standard.h"
#include "core/job/value_doubts.h"

#include <sys/stat.h>

enum { NON_JOBS_PRINTED_MAX = 20 }; /* invalid rows, and skipped events, without --verbose */
enum { DROPPED_MAX = 20 };

struct reader {
	struct context *ctx;
	const struct try_options *options;
	const struct trial_source *source;
	struct trial_input input;
	struct past_dates *past_dates; /* of the whole file */
	bool has_named_ignored, has_named_empty_job;
	struct str dropped[DROPPED_MAX]; /* null markers that were reported, as NAME=VALUE */
	int n_dropped;
};

static const char *input_name(const struct reader *r)
{
	return strcmp(r->options->path, "-") == 0 ? "stdin" : r->options->path;
}

static void reject(struct reader *r, int64_t row_no, const char *error, const struct err *why)
{
	if (r->input.n_invalid < NON_JOBS_PRINTED_MAX || r->options->is_verbose)
		terminal_error(input_name(r), row_no, error, why->text);
	else if (r->input.n_invalid == NON_JOBS_PRINTED_MAX)
		terminal_error(nullptr, 0, input_name(r),
			       "more rows are invalid; --verbose lists them all");
	r->input.n_invalid++;
}

static void name_ignored(struct reader *r, const struct job *job)
{
	struct buf names = BUF(MESSAGE_BYTES_MAX);

	for (int i = 0; i < job->n_ignored; i++)
		buf_printf(&names, "%s%.*s", i ? ", " : "", STR_ARG(job->ignored[i]));
	buf_puts(&names, " (not declared in the profile)");
	terminal_error(nullptr, 0, "ignored columns", names.p);
	buf_release(&names);
	r->has_named_ignored = true;
}

/* Returns the entry of `literal` that keeps a marker. Without an index, it covers a whole list. */
static struct str literal_for(struct arena *a, const struct variable *null)
{
	struct buf out = BUF(MESSAGE_BYTES_MAX);

	for (struct str rest = null->name, part; str_part(&rest, "[", &part);) {
		buf_str(&out, part);
		str_part(&rest, "]", &part);
	}
	buf_printf(&out, "=%.*s", STR_ARG(null->value));
	return arena_take(a, &out);
}

/* "None" may be a product's allergens, and "NA" its region. Each is reported for its first row. */
static void name_dropped(struct reader *r, struct arena *a, const struct job *job, int64_t row_no)
{
	for (int i = 0; i < job->n_null && r->n_dropped < DROPPED_MAX; i++) {
		const struct variable *null = &job->null[i];
		const struct str pair = literal_for(a, null);

		if (str_row(pair, r->dropped, r->n_dropped))
			continue;
		r->dropped[r->n_dropped++] = arena_str(r->ctx->a, pair);
		const struct str note = arena_printf(
			a,
			"%.*s is \"%.*s\" and is treated as empty; to keep it, "
			"add \"%s\" to the job's `literal` or the profile's input.literal",
			STR_ARG(null->name), STR_ARG(null->value), pair.p);

		terminal_error(input_name(r), row_no, "no value", note.p);
	}
}

/* If all variables are optional, the rows of any file are valid. */
static void warn_if_empty(struct reader *r, const struct job_line *line, int64_t row_no)
{
	const struct job *job = &line->job;

	if (r->has_named_empty_job || job->n_variable || job->spec.n_source || job->n_draft_part ||
	    !str_eq(job->spec.task, line->profile->task))
		return;
	terminal_error(input_name(r), row_no, "warning",
		       "the profile reads no variable and no source from this row; "
		       "to create a profile for the file, run `draftmill init`");
	r->has_named_empty_job = true;
}

/* An id that is derived from the content would mean nothing to the reader. */
static struct str title_of(struct arena *a, const struct job_line *line, int64_t row_no)
{
	const struct str name =
		line->is_id_made ? arena_printf(a, "row %lld", (long long)row_no) : line->job.id;

	if (!line->arm.p)
		return name;
	return arena_printf(a, "%.*s (arm %.*s)", STR_ARG(name), STR_ARG(line->arm));
}

static struct size_group *add_to_estimate(struct reader *r, const struct job_line *line)
{
	return standard_is_used(&line->job) ? nullptr
					    : estimate_add(r->ctx->a, &r->input.groups, line);
}

static struct trial_job job_of_line(struct arena *a, const struct job_line *line, int64_t row_no,
				    struct size_group *group)
{
	return (struct trial_job){.title = arena_str(a, title_of(a, line, row_no)),
				  .id = arena_str(a, line->job.id),
				  .message = arena_str(a, line->value),
				  .profile = line->profile,
				  .is_standard = standard_is_used(&line->job),
				  .group = group,
				  .text = TERMINAL(false),
				  .draft_text = TERMINAL(false)};
}

/* This waits for the first job, because its profile may have the arm but be invalid. */
static void refuse_unknown_arm(const struct reader *r)
{
	if (r->source->arm_error.p)
		context_fail(r->ctx, EXIT_USAGE, "--arm: %s", r->source->arm_error.p);
}

static struct job_defaults defaults_of(const struct reader *r)
{
	return (struct job_defaults){.profile = r->source->profile_name,
				     .today = r->options->today};
}

/* @why and @err are the result of job_line_read() for @line. */
static void add_job(struct reader *r, struct arena *a, const struct jobfile_line *row,
		    struct job_line *line, enum dead_reason why, const struct err *err)
{
	const int64_t row_no = row->row_no;
	struct context *ctx = r->ctx;

	if (why == DEAD_unknown_profile)
		context_refuse_invalid_profile(ctx, line->job.profile_name);
	if (why == DEAD_NONE)
		refuse_unknown_arm(r);
	if (line->job.n_ignored && !r->has_named_ignored)
		name_ignored(r, &line->job);
	if (why == DEAD_missing_field && r->input.n_job == 0 && str_is(err_place(err), "profile"))
		context_fail(ctx, EXIT_DATA,
			     "%s names no profile; add --profile NAME, or create a "
			     "profile for it with `draftmill init`",
			     input_name(r));
	if (why != DEAD_NONE) {
		reject(r, row_no, dead_names[why], err);
		return;
	}
	name_dropped(r, a, &line->job, row_no);
	if (row->input)
		warn_if_empty(r, line, row_no);
	kinds_add(&r->input.kinds, line, row_no);
	if (!r->source->mapping)
		value_doubts_count_past(ctx->a, &r->past_dates, 0, &line->job, line->profile);
	struct size_group *group = add_to_estimate(r, line);

	if (r->options->is_dry_run && group)
		fit_add(&r->input.fit, group, line, row_no);
	if (r->options->is_dry_run)
		try_dry_run(&r->input.dry_run, a, &r->input.kinds, title_of(a, line, row_no), line);
	else
		r->input.job[r->input.n_job] = job_of_line(ctx->a, line, row_no, group);
	r->input.n_job++;
}

/* Shows what the mapping makes of an event, and adds that job. */
static void add_event(struct reader *r, struct arena *a, const struct jobfile_line *row)
{
	const int64_t row_no = row->row_no;
	const struct mapping_input event = {.value = row->text, .profile = r->source->profile};
	struct terminal term = TERMINAL(false);
	struct mapping_result mapped;
	struct err err;
	const enum mapping_verdict verdict =
		mapping_apply(a, r->source->mapping, &event, &mapped, &err);
	const bool is_job = verdict == MAPPING_JOB && mapped.start != START_NO;

	if (verdict == MAPPING_INVALID && mapped.start != START_NO) {
		reject(r, row_no, dead_names[mapped.reason], &err);
		return;
	}
	terminal_printf(&term, "row %lld  ", (long long)row_no);
	if (mapped.start == START_NO)
		terminal_say(&term, "skipped: {}\n  If its row has started, ", mapped.why_no_start);
	if (verdict == MAPPING_SKIP)
		terminal_say(&term, "skipped: {}\n\n", str_c(err.text));
	else if (is_job)
		terminal_say(&term, "job: {}\n\n", mapped.message);
	else if (mapped.mismatch.p && verdict != MAPPING_FILTERED)
		terminal_printf(&term, "a pending email goes to review\n\n");
	else if (verdict == MAPPING_JOB)
		terminal_say(&term, "the job becomes: {}\n\n", mapped.message);
	else
		terminal_say(&term, "a pending job is canceled: {}\n\n", str_c(err.text));
	if (is_job ? r->input.n_job < r->options->n_first
		   : r->input.n_skipped < NON_JOBS_PRINTED_MAX || r->options->is_verbose)
		terminal_print(&term);
	buf_release(&term.text);
	if (!is_job) {
		r->input.n_skipped++;
		return;
	}
	const struct job_defaults defaults = defaults_of(r);
	struct job_line line = {0};
	const enum dead_reason why =
		job_line_read(a, r->ctx->profiles, &defaults, mapped.message, &line, &err);

	add_job(r, a, row, &line, why, &err);
}

static void add_row(struct reader *r, const struct jobfile_line *row)
{
	struct arena *a = arena_new();

	if (r->source->mapping)
		add_event(r, a, row);
	else
		add_job(r, a, row, row->job, row->reason, &row->why);
	arena_free(a);
}

/* Anything else, such as a pipe, may never end. */
static bool is_file(const struct reader *r)
{
	struct stat file;

	return stat(r->options->path, &file) == 0 && S_ISREG(file.st_mode);
}

/* A later row replaces the last job of the other kind, until its own kind has half of the jobs. */
static void offer_job(struct reader *r, const struct job_line *line, int64_t row_no,
		      struct size_group *group)
{
	int64_t n_alike = 0, last_other = 0;

	for (int64_t i = 0; i < r->input.n_job; i++) {
		if (r->input.job[i].is_standard == standard_is_used(&line->job))
			n_alike++;
		else
			last_other = i;
	}
	if (n_alike >= r->input.n_job / 2)
		return;
	memmove(&r->input.job[last_other], &r->input.job[last_other + 1],
		(size_t)(r->input.n_job - last_other - 1) * sizeof(*r->input.job));
	r->input.job[r->input.n_job - 1] = job_of_line(r->ctx->a, line, row_no, group);
}

static void count_untried(struct reader *r, const struct job_line *line, int64_t row_no)
{
	struct size_group *group = add_to_estimate(r, line);

	value_doubts_count_past(r->ctx->a, &r->past_dates, 0, &line->job, line->profile);
	if (r->input.kinds.has_standard) {
		kinds_add(&r->input.kinds, line, row_no);
		offer_job(r, line, row_no, group);
	}
}

/* Unless it has taken all rows, `try` does not speak for the file. */
static void check_formats(struct reader *r, const struct jobfile *file, bool has_all_rows)
{
	struct err why;

	if (jobfile_check_formats(file, &why) == ST_OK)
		return;
	if (has_all_rows)
		context_fail_with(r->ctx, EXIT_DATA, &why);
	terminal_error(nullptr, 0, "warning", why.text);
}

static void read_input(struct reader *r)
{
	const char *name = input_name(r);
	const bool adds_all = r->options->is_dry_run && (is_file(r) || !r->options->has_first);
	const bool counts_rest = is_file(r) && !r->source->mapping; /* an event may not be a job */
	struct jobfile *file = jobfile_open(&(struct jobfile_options){
		.path = &r->options->path,
		.n_path = 1,
		.format = r->options->format,
		.profile = r->source->mapping ? nullptr : r->source->profile,
		.profiles = r->ctx->profiles,
		.defaults = defaults_of(r),
		.is_unbound = r->source->mapping != nullptr,
		.is_endless = !adds_all});
	struct jobfile_line line;
	enum jobfile_result got = JOBFILE_JOB;

	for (;;) {
		const bool is_full = !adds_all && r->input.n_job >= r->options->n_first;

		if ((is_full && !counts_rest) ||
		    (got = jobfile_next(file, nullptr, &line)) == JOBFILE_END)
			break;
		if (got == JOBFILE_HIDDEN)
			continue;
		for (const struct dropped_row *row = line.dropped; row && r->options->is_verbose;
		     row = row->next)
			terminal_error(name, row->no, "filtered", row->why);
		if (got == JOBFILE_FILTERED) {
			if (r->options->is_verbose)
				terminal_error(name, line.row_no, line.error, line.why.text);
		} else if (is_full) {
			r->input.n_untried += got == JOBFILE_JOB || got == JOBFILE_BAD_JOB;
			if (got == JOBFILE_JOB)
				count_untried(r, line.job, line.row_no);
		} else if (got == JOBFILE_JOB || got == JOBFILE_BAD_JOB) {
			add_row(r, &line);
		} else if (got == JOBFILE_NOTE) {
			terminal_error(nullptr, 0, name, line.why.text);
		} else if (got == JOBFILE_IO_ERROR) {
			context_fail(r->ctx, EXIT_CONFIG, "%s: %s", name, line.why.text);
		} else {
			reject(r, line.row_no, line.error, &line.why);
		}
	}
	r->input.n_filtered = jobfile_n_filtered(file);
	for (int64_t i = 0; i < r->input.n_job && !r->options->is_dry_run; i++)
		r->input.job[i].message =
			value_doubts_mark_history(r->ctx->a, r->past_dates, 0,
						  r->input.job[i].profile, r->input.job[i].message);
	check_formats(r, file, got == JOBFILE_END && !r->input.n_untried);
	jobfile_close(file);
	refuse_unknown_arm(r);
}

struct trial_input try_read_input(struct context *ctx, const struct try_options *options,
				  const struct trial_source *source)
{
	struct reader r = {ctx, options, source, .input.kinds.arena = ctx->a};

	if (options->is_dry_run)
		r.input.dry_run = (struct dry_run){.n_first = options->n_first,
						   .memo = memo_new(ctx->a),
						   .shows_each_kind = !options->has_first,
						   .first_prompt = TERMINAL(false)};
	else
		r.input.job = arena_array(ctx->a, struct trial_job, options->n_first);
	read_input(&r);
	return r.input;
}
