/*
 * cmd/try.c - `draftmill try` runs jobs against the real models, without Kafka or a database.
 *
 * It reads the first jobs of a file, or events that a mapping turns into jobs, runs them
 * concurrently, and prints them in their order. An invalid row is reported and skipped. A dry run
 * validates every row, and prints the first jobs as they are read. With a standard text, later rows
 * may take the place of some of the first, so that both kinds are tried.
 */
#include "tools/try/try.h"

#include "base/number/decimal.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "base/text/suggest.h"
#include "base/time/timestamp.h"
#include "cmd/input_options.h"
#include "core/job/cost.h"
#include "core/job/standard.h"
#include "core/job/value_doubts.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

enum { JOBS_DEFAULT = 10, DRY_RUN_JOBS_DEFAULT = 3, JOBS_MAX = 1000 };
enum { NON_JOBS_PRINTED_MAX = 20 }; /* invalid rows, and skipped events, without --verbose */

/* ---- the input ---- */

static bool is_stdin(const struct trial *trial)
{
	return strcmp(trial->path, "-") == 0;
}

static const char *input_name(const struct trial *trial)
{
	return is_stdin(trial) ? "stdin" : trial->path;
}

static void reject(struct trial *trial, int64_t row_no, const char *error, const struct err *why)
{
	if (trial->n_invalid < NON_JOBS_PRINTED_MAX || trial->is_verbose)
		terminal_error(input_name(trial), row_no, error, why->text);
	else if (trial->n_invalid == NON_JOBS_PRINTED_MAX)
		terminal_error(NULL, 0, input_name(trial),
			       "more rows are invalid; --verbose lists them all");
	trial->n_invalid++;
}

static void name_ignored(struct trial *trial, const struct job *job)
{
	struct buf names = BUF(MESSAGE_BYTES_MAX);

	for (int i = 0; i < job->n_ignored; i++)
		buf_printf(&names, "%s%.*s", i ? ", " : "", STR_ARG(job->ignored[i]));
	buf_puts(&names, " (not declared in the profile)");
	terminal_error(NULL, 0, "ignored columns", names.p);
	buf_release(&names);
	trial->has_named_ignored = true;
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
static void name_dropped(struct trial *trial, struct arena *a, const struct job *job,
			 int64_t row_no)
{
	for (int i = 0; i < job->n_null && trial->n_dropped < TRIAL_DROPPED_MAX; i++) {
		const struct variable *null = &job->null[i];
		const struct str pair = literal_for(a, null);

		if (str_row(pair, trial->dropped, trial->n_dropped))
			continue;
		trial->dropped[trial->n_dropped++] = arena_str(trial->ctx->a, pair);
		const struct str note = arena_printf(
			a,
			"%.*s is \"%.*s\" and is treated as empty; to keep it, "
			"add \"%s\" to the job's `literal` or the profile's input.literal",
			STR_ARG(null->name), STR_ARG(null->value), pair.p);

		terminal_error(input_name(trial), row_no, "no value", note.p);
	}
}

/* If all variables are optional, the rows of any file are valid. */
static void warn_if_empty(struct trial *trial, const struct job_line *line, int64_t row_no)
{
	const struct job *job = &line->job;

	if (trial->has_named_empty_job || job->n_variable || job->spec.n_source ||
	    job->n_draft_part || !str_eq(job->spec.task, line->profile->task))
		return;
	terminal_error(input_name(trial), row_no, "warning",
		       "the profile reads no variable and no source from this row; "
		       "to create a profile for the file, run `draftmill init`");
	trial->has_named_empty_job = true;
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

static struct size_group *add_to_estimate(struct trial *trial, const struct job_line *line)
{
	return standard_is_used(&line->job) ? NULL
					    : estimate_add(trial->ctx->a, &trial->groups, line);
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
static void refuse_unknown_arm(const struct trial *trial)
{
	if (trial->arm_error.p)
		context_fail(trial->ctx, EXIT_USAGE, "--arm: %s", trial->arm_error.p);
}

static struct job_defaults defaults_of(const struct trial *trial)
{
	return (struct job_defaults){.profile = trial->profile_name, .today = trial->today};
}

/* @why and @err are the result of job_line_read() for @line. */
static void add_job(struct trial *trial, struct arena *a, const struct jobfile_line *row,
		    struct job_line *line, enum dead_reason why, const struct err *err)
{
	const int64_t row_no = row->row_no;
	struct context *ctx = trial->ctx;

	if (why == DEAD_unknown_profile)
		context_refuse_invalid_profile(ctx, line->job.profile_name);
	if (why == DEAD_NONE)
		refuse_unknown_arm(trial);
	if (line->job.n_ignored && !trial->has_named_ignored)
		name_ignored(trial, &line->job);
	if (why == DEAD_missing_field && trial->n_job == 0 && str_is(err_place(err), "profile"))
		context_fail(ctx, EXIT_DATA,
			     "%s names no profile; add --profile NAME, or create a "
			     "profile for it with `draftmill init`",
			     input_name(trial));
	if (why != DEAD_NONE) {
		reject(trial, row_no, dead_names[why], err);
		return;
	}
	name_dropped(trial, a, &line->job, row_no);
	if (row->input)
		warn_if_empty(trial, line, row_no);
	kinds_add(&trial->kinds, line, row_no);
	if (!trial->mapping)
		value_doubts_count_past(ctx->a, &trial->past_dates, 0, &line->job, line->profile);
	struct size_group *group = add_to_estimate(trial, line);

	if (trial->is_dry_run)
		try_dry_run(trial, a, title_of(a, line, row_no), line);
	else
		trial->job[trial->n_job] = job_of_line(ctx->a, line, row_no, group);
	trial->n_job++;
}

/* Shows what the mapping makes of an event, and adds that job. */
static void add_event(struct trial *trial, struct arena *a, const struct jobfile_line *row)
{
	const int64_t row_no = row->row_no;
	const struct mapping_input event = {.value = row->text, .profile = trial->profile};
	struct terminal term = TERMINAL(false);
	struct mapping_result mapped;
	struct err err;
	const enum mapping_verdict verdict =
		mapping_apply(a, trial->mapping, &event, &mapped, &err);
	const bool is_job = verdict == MAPPING_JOB && mapped.start != START_NO;

	if (verdict == MAPPING_INVALID && mapped.start != START_NO) {
		reject(trial, row_no, dead_names[mapped.reason], &err);
		return;
	}
	terminal_printf(&term, "row %lld  ", (long long)row_no);
	if (mapped.start == START_NO)
		terminal_say(&term, "skipped: {}\n  If its row has started, ", mapped.why_no_start);
	if (verdict == MAPPING_SKIP)
		terminal_say(&term, "skipped: {}\n\n", str_c(err.text));
	else if (is_job)
		terminal_say(&term, "job: {}\n\n", mapped.message);
	else if (verdict == MAPPING_JOB)
		terminal_say(&term, "the job becomes: {}\n\n", mapped.message);
	else
		terminal_say(&term, "a pending job is canceled: {}\n\n", str_c(err.text));
	if (is_job ? trial->n_job < trial->n_first
		   : trial->n_skipped < NON_JOBS_PRINTED_MAX || trial->is_verbose)
		terminal_print(&term);
	buf_release(&term.text);
	if (!is_job) {
		trial->n_skipped++;
		return;
	}
	const struct job_defaults defaults = defaults_of(trial);
	struct job_line line = {0};
	const enum dead_reason why =
		job_line_read(a, trial->ctx->profiles, &defaults, mapped.message, &line, &err);

	add_job(trial, a, row, &line, why, &err);
}

static void add_row(struct trial *trial, const struct jobfile_line *row)
{
	struct arena *a = arena_new();

	if (trial->mapping)
		add_event(trial, a, row);
	else
		add_job(trial, a, row, row->job, row->reason, &row->why);
	arena_free(a);
}

/* Anything else, such as a pipe, may never end. */
static bool is_file(const struct trial *trial)
{
	struct stat file;

	return stat(trial->path, &file) == 0 && S_ISREG(file.st_mode);
}

/* A later row replaces the last job of the other kind, until its own kind has half of the jobs. */
static void offer_job(struct trial *trial, const struct job_line *line, int64_t row_no,
		      struct size_group *group)
{
	int64_t n_alike = 0, last_other = 0;

	for (int64_t i = 0; i < trial->n_job; i++) {
		if (trial->job[i].is_standard == standard_is_used(&line->job))
			n_alike++;
		else
			last_other = i;
	}
	if (n_alike >= trial->n_job / 2)
		return;
	memmove(&trial->job[last_other], &trial->job[last_other + 1],
		(size_t)(trial->n_job - last_other - 1) * sizeof(*trial->job));
	trial->job[trial->n_job - 1] = job_of_line(trial->ctx->a, line, row_no, group);
}

static void count_untried(struct trial *trial, const struct job_line *line, int64_t row_no)
{
	struct size_group *group = add_to_estimate(trial, line);

	value_doubts_count_past(trial->ctx->a, &trial->past_dates, 0, &line->job, line->profile);
	if (trial->kinds.has_standard) {
		kinds_add(&trial->kinds, line, row_no);
		offer_job(trial, line, row_no, group);
	}
}

/* Unless it has taken all rows, `try` does not speak for the file. */
static void check_formats(struct trial *trial, const struct jobfile *file, bool has_all_rows)
{
	struct err why;

	if (jobfile_check_formats(file, &why) == ST_OK)
		return;
	if (has_all_rows)
		context_fail_with(trial->ctx, EXIT_DATA, &why);
	terminal_error(NULL, 0, "warning", why.text);
}

/* Adds the first jobs, and counts the others. A dry run adds them all. */
static void read_input(struct trial *trial)
{
	const char *name = input_name(trial);
	const bool adds_all = trial->is_dry_run && (is_file(trial) || !trial->has_first);
	const bool counts_rest = is_file(trial) && !trial->mapping; /* an event may not be a job */
	struct jobfile *file = jobfile_open(
		&(struct jobfile_options){.path = &trial->path,
					  .n_path = 1,
					  .format = trial->format,
					  .profile = trial->mapping ? NULL : trial->profile,
					  .profiles = trial->ctx->profiles,
					  .defaults = defaults_of(trial),
					  .is_unbound = trial->mapping != NULL,
					  .is_endless = !adds_all});
	struct jobfile_line line;
	enum jobfile_result got = JOBFILE_JOB;

	for (;;) {
		const bool is_full = !adds_all && trial->n_job >= trial->n_first;

		if ((is_full && !counts_rest) ||
		    (got = jobfile_next(file, NULL, &line)) == JOBFILE_END)
			break;
		if (got == JOBFILE_FILTERED) {
			if (trial->is_verbose)
				terminal_error(name, line.row_no, line.error, line.why.text);
		} else if (is_full) {
			trial->n_untried += line.job != NULL;
			if (got == JOBFILE_JOB)
				count_untried(trial, line.job, line.row_no);
		} else if (got == JOBFILE_JOB || got == JOBFILE_BAD_JOB) {
			add_row(trial, &line);
		} else if (got == JOBFILE_NOTE) {
			terminal_error(NULL, 0, name, line.why.text);
		} else if (got == JOBFILE_IO_ERROR) {
			context_fail(trial->ctx, EXIT_CONFIG, "%s: %s", name, line.why.text);
		} else {
			reject(trial, line.row_no, line.error, &line.why);
		}
	}
	trial->n_filtered = jobfile_n_filtered(file);
	for (int64_t i = 0; i < trial->n_job && !trial->is_dry_run; i++)
		trial->job[i].message =
			value_doubts_mark_history(trial->ctx->a, trial->past_dates, 0,
						  trial->job[i].profile, trial->job[i].message);
	check_formats(trial, file, got == JOBFILE_END && !trial->n_untried);
	jobfile_close(file);
	refuse_unknown_arm(trial);
}

/* ---- the summary ---- */

static void put_count(struct terminal *term, int64_t n, const char *what)
{
	if (n == 0)
		return;
	terminal_printf(term, ", ");
	buf_number(&term->text, n);
	terminal_printf(term, " %s", what);
}

static void put_estimate(struct terminal *term, const struct trial *trial)
{
	const int64_t n_paid =
		trial->kinds.has_standard ? trial->kinds.n_model : trial->n_job + trial->n_untried;
	const int64_t n_all = n_paid + trial->kinds.n_standard;
	const int64_t n_seen = trial->n_ended - trial->n_standard_ended;

	if (n_paid && !n_seen)
		return;
	const int64_t micro_usd =
		trial->ended_micro_usd + estimate_total(trial->groups, &trial->past, false);

	terminal_printf(term, " All ");
	buf_number(&term->text, n_all);
	terminal_printf(term, " jobs would cost about %s.", usd_format(micro_usd).text);
}

static void put_dry_run_notes(struct terminal *term, const struct trial *trial)
{
	const int64_t micro_usd = estimate_total(trial->groups, NULL, false);

	if (trial->n_printed < trial->n_job)
		terminal_printf(term, "Jobs shown: %lld. To see more, use --first N.\n",
				(long long)trial->n_printed);
	if (micro_usd)
		terminal_printf(term, "Cost: probably %s\n  Estimated " ESTIMATE_BASIS ".\n",
				usd_format(micro_usd).text,
				(long long)estimate_assumed_tokens(trial->groups, NULL),
				ESTIMATE_FIXED_ONE_IN);
}

bool try_uses_model(const struct trial *trial, const struct model *model)
{
	for (int i = 0; i < trial->n_job; i++)
		if (profile_uses(trial->job[i].profile, model->name))
			return true;
	return false;
}

static void put_price(struct terminal *term, int64_t micro_usd, const char *what)
{
	if (micro_usd == usd_ceil_to_cent(micro_usd))
		terminal_printf(term, "%s %s, ", usd_format(micro_usd).text, what);
	else /* usd_format() would round it */
		terminal_printf(term, "$%s %s, ", decimal_format(micro_usd, ONE_USD).text, what);
}

/* Only the reader can tell that a price is outdated, or belongs to another model. */
static void put_prices(struct terminal *term, const struct trial *trial)
{
	const struct settings *settings = &trial->ctx->settings;

	terminal_printf(term, "Prices per million tokens, from your settings:\n");
	for (int i = 0; i < settings->n_model; i++) {
		const struct model *model = &settings->model[i];
		const struct price *price = price_at(model, 0, clock_unix_ms());

		if (!try_uses_model(trial, model))
			continue;
		terminal_say(term, "  {}: ", model->id);
		put_price(term, price->in, "input");
		put_price(term, price->out, "output");
		terminal_printf(term, "valid from ");
		const size_t date_end = term->text.n + strlen("YYYY-MM-DD");

		timestamp_write(&term->text, price->valid_from_ms);
		buf_truncate(&term->text, date_end);
		terminal_printf(term, "\n");
	}
}

static void print_summary(const struct trial *trial)
{
	const struct settings *settings = &trial->ctx->settings;
	struct terminal term = TERMINAL(false);

	kinds_warn(&trial->kinds);
	if (trial->n_ended > trial->n_standard_ended)
		put_prices(&term, trial);
	for (int i = 0; trial->tier_warning && i < settings->n_model; i++)
		if (trial->tier_warning[i].p)
			terminal_say(&term, "Warning: {}.\n", trial->tier_warning[i]);
	if (trial->n_ended)
		try_put_weak_critics(&term, trial);
	if (trial->fails_for_brackets)
		terminal_printf(
			&term, "Hint: if the square brackets are correct, list fixed words such as "
			       "\"[Save]\" under `allow` in the no_placeholders check. Put a tag "
			       "with a value, such as \"[Ticket #4521]\", in the profile's "
			       "`template`.\n");
	if (trial->is_self_critiqued)
		terminal_printf(&term, "Note: " SELF_CRITIQUED ".\n");
	if (trial->is_dry_run)
		put_dry_run_notes(&term, trial);
	if (trial->kinds.has_standard)
		kinds_put_counts(trial->kinds.n_standard, trial->kinds.n_model, &term);
	if (trial->is_dry_run || trial->n_job == 0) {
		buf_number(&term.text, trial->n_job);
		terminal_printf(&term, " valid job%s", plural(trial->n_job));
		put_count(&term, trial->n_stopped, "of which would end before any call");
	} else {
		terminal_printf(&term, "%lld of %lld passed (%s)",
				(long long)trial->n_passed + trial->n_high_stakes,
				(long long)trial->n_job, usd_format(trial->spent_micro_usd).text);
		put_count(&term, trial->n_high_stakes, "to be reviewed for high stakes");
		put_count(&term, trial->n_job - trial->n_ended, "unfinished");
	}
	put_count(&term, trial->n_invalid, "invalid");
	put_count(&term, trial->n_skipped, "skipped");
	put_count(&term, trial->n_filtered,
		  trial->n_filtered == 1 ? "row filtered out" : "rows filtered out");
	terminal_printf(&term, ".");
	if (trial->n_untried && trial->n_ended)
		put_estimate(&term, trial);
	if (trial->n_passed && settings->is_project && settings->servers == SERVERS_DEFAULT) {
		terminal_printf(&term, " Next:");
		terminal_shell_word(&term, program_invocation_name);
		terminal_printf(&term, " local");
	}
	terminal_printf(&term, "\n");
	terminal_print(&term);
}

/* ---- the command ---- */

static bool is_same_file(const char *path, const char *other_path)
{
	struct stat one, other;

	return stat(path, &one) == 0 && stat(other_path, &other) == 0 &&
	       one.st_dev == other.st_dev && one.st_ino == other.st_ino;
}

static void read_options(struct context *ctx, struct trial *trial)
{
	const char *first = command_value(ctx->args, "first"),
		   *out = command_value(ctx->args, "out");

	*trial = (struct trial){.ctx = ctx,
				.profile_name = str_c(command_profile_name(ctx, ctx->args)),
				.path = ctx->args->n_operand ? ctx->args->operand[0] : "-",
				.format = input_options_format(ctx),
				.today = input_options_today(ctx),
				.is_verbose = command_value(ctx->args, "verbose") != NULL,
				.has_first = first != NULL,
				.is_dry_run = command_value(ctx->args, "dry-run") != NULL,
				.send_to = str_c(command_value(ctx->args, "send-to")),
				.kinds.arena = ctx->a,
				.first_prompt = TERMINAL(false)};
	trial->n_first = JOBS_DEFAULT;
	if (trial->is_dry_run)
		trial->n_first = trial->is_verbose ? INT64_MAX : DRY_RUN_JOBS_DEFAULT;
	if (trial->format == FORMAT_DETECTED && is_stdin(trial))
		trial->format = FORMAT_ONE_OBJECT;
	if (first && (trial->format == FORMAT_ONE_OBJECT ||
		      !str_to_int(str_c(first), 1, JOBS_MAX, &trial->n_first)))
		context_fail(ctx, EXIT_USAGE,
			     "--first: expected 1 to %d, with CSV or JSON lines input", JOBS_MAX);
	if (trial->send_to.p && trial->is_dry_run)
		context_fail(ctx, EXIT_USAGE, "--send-to: a dry run writes no email; remove one");
	if (out && is_same_file(out, trial->path))
		context_fail(ctx, EXIT_USAGE, "--out: this is the input file; choose another");
}

static void choose_mapping(struct context *ctx, struct trial *trial, const char *name)
{
	const struct settings *s = &ctx->settings;
	struct suggest meant = {.wanted = str_c(name)};

	if (!name)
		return;
	if (command_value(ctx->args, "profile"))
		context_fail(ctx, EXIT_USAGE, "--profile: the mapping names it; leave it out");
	trial->mapping = str_row(meant.wanted, s->mapping, s->n_mapping);
	if (trial->mapping) {
		trial->profile_name = trial->mapping->profile;
		return;
	}
	for (int i = 0; i < s->n_mapping; i++)
		suggest_offer(&meant, s->mapping[i].name);
	context_fail(ctx, EXIT_USAGE, "--mapping: there is no mapping \"%s\"; %s%.*s", name,
		     meant.best.p ? "did you mean " : "add it to kafka.mappings in the settings",
		     STR_ARG(meant.best));
}

static void choose_profile(struct context *ctx, struct trial *trial, const char *arm)
{
	struct err err;

	/* The errors in any other profile matter only once a job names it. */
	context_profiles(ctx, trial->profile_name.p ? trial->profile_name.p : "");
	if (trial->profile_name.p) {
		trial->profile = profiles_named(ctx->profiles, trial->profile_name, &err);
		if (!trial->profile)
			context_fail(ctx, EXIT_USAGE, "%s: %s",
				     trial->mapping ? "--mapping" : "--profile", err.text);
	}
	if (arm && profiles_select_arm(ctx->profiles, str_c(arm), &err) != ST_OK)
		trial->arm_error = arena_str(ctx->a, str_c(err.text));
}

static int dry_run(struct trial *trial)
{
	read_input(trial);
	terminal_print(&trial->first_prompt);
	print_summary(trial);
	return trial->n_invalid ? EXIT_DATA : EXIT_DONE;
}

static void open_calls(struct trial *trial, const char *out_path)
{
	struct context *ctx = trial->ctx;
	const char *path = command_value(ctx->args, "calls");

	if (!path)
		return;
	if (is_same_file(path, trial->path) || (out_path && is_same_file(path, out_path)))
		context_fail(ctx, EXIT_USAGE,
			     "--calls: this is the input or --out; choose another");
	trial->calls = fopen(path, "we");
	if (!trial->calls)
		context_fail(ctx, EXIT_IO, "%s: %s", path, strerror(errno));
}

static int real_run(struct trial *trial, const char *out_path)
{
	struct context *ctx = trial->ctx;

	/* The log's lines about probes would repeat each error. */
	if (!trial->is_verbose && strcmp(ctx->settings.log_level, "info") == 0)
		log_set_level(LOG_WARN);
	if (out_path && !results_open(&trial->results, out_path))
		context_fail(ctx, EXIT_IO, "%s: %s", out_path, strerror(errno));
	trial->job = arena_array(ctx->a, struct trial_job, trial->n_first);
	read_input(trial);
	if (trial->send_to.p)
		try_check_copies(trial);
	open_calls(trial, out_path);

	const int exit_status = try_run_jobs(trial);
	const int copies_status =
		trial->send_to.p && exit_status == EXIT_DONE ? try_send_copies(trial) : EXIT_DONE;

	if (exit_status == EXIT_DONE || trial->n_ended || trial->spent_micro_usd)
		print_summary(trial);
	if (out_path && !results_close(&trial->results) && exit_status != EXIT_IO)
		context_fail(ctx, EXIT_IO, "%s: %s", out_path, strerror(errno));
	if (!calls_close(trial))
		return EXIT_IO;
	if (exit_status != EXIT_DONE)
		return exit_status;
	if (copies_status != EXIT_DONE)
		return copies_status;
	if (trial->n_invalid)
		return EXIT_DATA;
	return trial->n_passed < trial->n_job ? EXIT_NO : EXIT_DONE;
}

static int run(struct context *ctx, const struct arguments *args)
{
	struct trial trial;

	read_options(ctx, &trial);
	choose_mapping(ctx, &trial, command_value(ctx->args, "mapping"));
	choose_profile(ctx, &trial, command_value(ctx->args, "arm"));
	if (!is_stdin(&trial) && access(trial.path, R_OK) != 0)
		context_fail(ctx, EXIT_DATA, "%s: %s", trial.path, strerror(errno));
	return trial.is_dry_run ? dry_run(&trial)
				: real_run(&trial, command_value(ctx->args, "out"));
}

static const struct option options[] = {
	{"profile", "NAME", "profile for jobs that do not specify one"},
	{"mapping", "NAME", "read events, and show the jobs that this mapping makes"},
	{"first", "N", "the first N valid jobs (default: 10; 3 in a dry run)"},
	{"dry-run", NULL, "validate all rows; print a few, a prompt and the cost"},
	{"verbose", NULL, "also print each call, check and critique"},
	{"out", "FILE", "save the results: CSV for *.csv, otherwise JSON lines"},
	{"calls", "FILE", "save each request and response as a line of JSON"},
	{"send-to", "ADDRESS", "send test copies of up to 10 emails to this address"},
	{"arm", "NAME", "run all jobs with this A/B arm of their profile"},
	INPUT_OPTIONS,
	{.name = NULL},
};

const struct command try_command = {
	.name = "try",
	.usage = "[OPTION...] [FILE]",
	.summary = "Run a few jobs locally, without Kafka or a database",
	.option = options,
	.operands_max = 1,
	.operands = "expected at most one file",
	.run = run,
	.notes = "FILE has CSV, JSON lines or one job as JSON. With no FILE, read one job from\n"
		 "standard input, or several if --format is given. With --mapping, the input has\n"
		 "events as they are on the mapped topic.\n"
		 "\n"
		 "The jobs run concurrently, and the providers bill their calls. --dry-run makes\n"
		 "no call, needs no API key and writes no file; with --verbose, it prints every\n"
		 "job, and with --first, it stops reading a pipe. If the profile has a standard\n"
		 "text, later rows of a file replace some of the first, to show both kinds.\n"
		 "\n"
		 "No email goes to its real recipient. --send-to needs a profile with `send`, and\n"
		 "a relay in the settings.\n"
		 "\n" INPUT_NOTES,
};
