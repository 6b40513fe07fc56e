/*
 * cmd/try.c - `draftmill try` runs jobs against the real models, without Kafka or a database.
 *
 * It uses the worker's driver and loop, with an audit trail that acknowledges each step without
 * storing it. Jobs run sequentially, and each step is printed as it happens. Where a worker would
 * park a job, such as for an invalid API key or an outage, `try` stops.
 */
#include "cmd/shared/command.h"

#include "base/decimal.h"
#include "base/suggest.h"
#include "cmd/shared/jobfile.h"
#include "config/job_line.h"
#include "loop/compare.h"
#include "loop/refinement.h"
#include "ui/export.h"
#include "worker/run/run.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

enum { JOBS_DEFAULT = 10, JOBS_MAX = 1000, ROW_BYTES_MAX = 64 << 20 };

struct tryout {
	const struct settings *settings;
	struct profiles *profiles;
	struct str profile_name;       /* default profile; may be absent */
	const struct mapping *mapping; /* NULL: the input has jobs, not events */
	const char *file_name;
	struct jobfile_options input;
	int64_t n_jobs_max;
	FILE *out;	       /* the --out file, or NULL */
	struct export *export; /* its rows if it is CSV; otherwise NULL */
	struct terminal term;
	int64_t last_job_no;
	bool has_named_ignored;
	int n_skipped; /* events */

	/* These belong to the job that is running. */
	struct reactor *reactor;
	int job_status; /* an exit status */
};

/* ---- terminal output ---- */

static void print_checks(struct terminal *term, const struct draft *d)
{
	terminal_printf(term, "  draft %d, %s: %d of %d checks failed\n", d->no,
			origin_names[d->origin], d->n_failed, d->n_result);
	for (int i = 0; i < d->n_result; i++) {
		const struct check_result *r = &d->result[i];

		if (r->status == CHECK_SKIPPED)
			terminal_say(term, "    skipped {}: {}\n", r->check->name, r->detail);
		if (r->status == CHECK_FAILED)
			terminal_say(term,
				     check_is_hard(r) ? "    hard {}: {}\n" : "    soft {}: {}\n",
				     r->check->name, r->detail);
	}
}

static void print_refinement(struct terminal *term, const struct refinement_result *r)
{
	if (r->n_spans)
		terminal_printf(term, "  %d of %d spans edited\n", r->n_edits, r->n_spans);
	if (r->rejected.p)
		terminal_printf(term, "  rejected (%.*s): %s\n", STR_ARG(r->rejected),
				refinement_explain(r->rejected));
}

static void print_issue(struct terminal *term, const struct issue *i)
{
	terminal_printf(term, "    %lld ", (long long)i->severity);
	terminal_line(term, i->category);
	if (i->source.p)
		terminal_say(term, ", source {}", i->source);
	else if (i->invalid_citation.p)
		terminal_say(term, ", cites unknown source {}", i->invalid_citation);
	terminal_say(term, ": \"{}\" -> {}\n", i->snippet, i->suggestion);
}

static void print_critique(struct terminal *term, const struct critique *c)
{
	if (!c->valid) {
		terminal_say(term, c->tool.p ? "  tool failed: {}" : "  invalid critique: {}",
			     c->invalid_reason);
		if (c->reasons.p)
			terminal_say(term, "; {}", c->reasons);
		terminal_printf(term, "\n");
		return;
	}
	if (c->tool.p)
		terminal_printf(term, "  %.*s: %d found\n", STR_ARG(c->tool), c->n_issue);
	else if (c->score < 0)
		terminal_printf(term, "  critique: %s\n", c->pass ? "pass" : "fail");
	else
		terminal_printf(term, "  critique: %s, score %lld\n", c->pass ? "pass" : "fail",
				(long long)c->score);
	for (int i = 0; i < c->n_issue; i++)
		print_issue(term, &c->issue[i]);
}

static void print_comparison(struct terminal *term, const struct loop_output *out)
{
	const struct comparison *c = out->comparison;

	if (c && c->better != BETTER_invalid)
		terminal_printf(term, "  comparison, draft %d first: %s\n", c->first_no,
				better_names[c->better]);
	if (c && c->better == BETTER_invalid)
		terminal_say(term, "  invalid comparison: {}\n", c->invalid_reason);
	if (out->choice)
		terminal_printf(term, "  chosen: draft %d (%s)\n", out->choice->draft_no,
				compare_explain(out->choice->reason));
}

static void print_response(struct terminal *term, const struct step_row *s)
{
	terminal_printf(term, "%.*s %.*s call %lld: %.*s", STR_ARG(s->input), STR_ARG(s->role),
			(long long)s->call_no, STR_ARG(s->class));
	if (s->input_tokens != ROW_NULL && s->output_tokens != ROW_NULL)
		terminal_printf(term, ", %lld tokens in, %lld out", (long long)s->input_tokens,
				(long long)s->output_tokens);
	terminal_printf(term, ", %s, %lld ms\n", usd_format(s->cost_micro_usd).text,
			(long long)s->latency_ms);
}

/* Ends with the output, or with what a reviewer's approval would release. */
static void print_end(struct terminal *term, const struct outcome_row *o, const struct history *h)
{
	terminal_printf(
		term, "\n%.*s: %.*s (%s)\n", STR_ARG(o->outcome), STR_ARG(o->stop_reason),
		stop_reason_explain(h->arena, stop_reason_read(o->stop_reason), o->cap, false).p);
	if (o->self_critiqued)
		terminal_printf(term, "Note: " SELF_CRITIQUED "\n");
	terminal_count(term, o->n_calls, "call");
	terminal_printf(term, ", ");
	terminal_count(term, o->input_tokens, "token");
	terminal_printf(term, " in, %lld out, %s, %lld ms in model calls\n\n",
			(long long)o->output_tokens, usd_format(o->cost_micro_usd).text,
			(long long)o->active_ms);
	if (o->draft_no == ROW_NULL)
		return;
	const struct answer draft = answer_of_draft(&h->draft[o->draft_no]);

	terminal_block(term, output_render(h->arena, h->profile, h->job, &draft).text);
}

/* ---- the results ---- */

/* The file is truncated at the first result, so a run that fails early leaves it intact. */
static void write_event(FILE *results, struct str event)
{
	if (ftello(results) == 0)
		(void)!ftruncate(fileno(results), 0);
	fprintf(results, "%.*s\n", STR_ARG(event));
}

/* As in `export`, a row has text only if the output is released. */
static void add_row(struct export *export, const struct step_rows *rows, const struct history *h)
{
	const struct answer *output = rows->output ? &rows->output->text : &(struct answer){0};
	struct buf row = BUF(ROW_BYTES_MAX);
	struct json_out o = {.buf = &row};

	json_open(&o, NULL, '{');
	json_put_str(&o, "id", h->job->id);
	json_put_str(&o, "text", output->text);
	json_open(&o, "fields", '{');
	for (int i = 0; i < h->profile->n_field; i++)
		json_put_pair(&o, h->profile->field[i], answer_part(output, h->profile->field[i]));
	json_close(&o, '}');
	event_put_variables(&o, h->job->originals);
	json_put_str(&o, "outcome", rows->outcome->outcome);
	json_put_str(&o, "stop_reason", rows->outcome->stop_reason);
	json_close(&o, '}');
	export_add(export, buf_view(&row));
	buf_release(&row);
}

/* Rewrites the file after each job, because a row may add a column and Ctrl-C must not lose
 * rows. */
static bool write_csv(const struct tryout *tryout)
{
	struct err err;

	rewind(tryout->out);
	(void)!ftruncate(fileno(tryout->out), 0);
	if (export_write(tryout->export, tryout->out, &err) == ST_OK)
		return true;
	terminal_error(NULL, 0, "--out", err.text);
	return false;
}

static void end_job(struct tryout *tryout, const struct step_rows *rows, const struct history *h)
{
	print_end(&tryout->term, rows->outcome, h);
	tryout->job_status = rows->output ? EXIT_DONE : EXIT_NO;
	if (tryout->export) {
		add_row(tryout->export, rows, h);
		if (!write_csv(tryout))
			tryout->job_status = EXIT_IO;
	} else if (tryout->out) {
		for (int i = 0; i < rows->n_event; i++)
			if (str_is(rows->event[i].kind, "outcome"))
				write_event(tryout->out, rows->event[i].payload);
	}
}

/* ---- the hooks of worker/run ---- */

static void stepped(void *owner, const struct step_rows *rows, const struct loop_output *out,
		    const struct history *h)
{
	struct tryout *tryout = owner;

	if (rows->step.call_no != ROW_NULL)
		print_response(&tryout->term, &rows->step);
	if (out->refinement)
		print_refinement(&tryout->term, out->refinement);
	if (out->draft)
		print_checks(&tryout->term, out->draft);
	print_comparison(&tryout->term, out);
	if (out->critique)
		print_critique(&tryout->term, out->critique);
	terminal_printf(&tryout->term, "=> %.*s\n", STR_ARG(out->action));
	if (rows->outcome)
		end_job(tryout, rows, h);
	terminal_print(&tryout->term);
}

static void attempt_failed(void *owner, const struct model *m, const struct response *response,
			   int http_status)
{
	struct tryout *tryout = owner;

	terminal_printf(&tryout->term, "  attempt failed: %s, HTTP status %d: ",
			response_class_names[response->class], http_status);
	terminal_say(&tryout->term, "{}\n", response->detail);
	terminal_print(&tryout->term);
}

/* An interactive run fails rather than wait for a corrected API key or the end of an outage. */
static void model_unavailable(void *owner, const struct model *m, enum response_class class,
			      struct str setting)
{
	struct tryout *tryout = owner;

	terminal_say(&tryout->term, "the model {} of provider {} also failed a probe; check {}\n",
		     m->id, m->provider, setting);
	terminal_print(&tryout->term);
	tryout->job_status = class == RESPONSE_credentials || class == RESPONSE_rejected ||
					     class == RESPONSE_too_large
				     ? EXIT_CONFIG
				     : EXIT_TEMPORARY;
}

static void parked(void *owner, const struct parking *parking)
{
	struct tryout *tryout = owner;

	terminal_printf(&tryout->term, "a worker would park this job and resume it later\n");
	terminal_print(&tryout->term);
	if (tryout->job_status != EXIT_CONFIG)
		tryout->job_status = EXIT_TEMPORARY;
	reactor_stop(tryout->reactor);
}

/* The other hooks exist for Kafka and the database, so they do little or nothing here. */

static int64_t number(void *owner)
{
	return ++((struct tryout *)owner)->last_job_no;
}

static bool may_act(void *owner)
{
	return true;
}

static void processing(void *owner, const struct record *m, int64_t job_no)
{
}

static void settled(void *owner, const struct record *m, enum settled how)
{
}

static void ended(void *owner, const struct step_rows *last)
{
	reactor_stop(((struct tryout *)owner)->reactor);
}

static void bad_message(void *owner, const struct bad_message *bad)
{
	BUG("%.*s: job_line_read() has accepted this job", STR_ARG(bad->reason));
}

static void fenced(void *owner, const char *why)
{
	BUG("fenced without a database");
}

static void offset_stored(void *owner, struct str topic, int32_t partition, int64_t next_offset)
{
}

static const struct run_hooks hooks = {
	.number = number,
	.may_act = may_act,
	.processing = processing,
	.settled = settled,
	.ended = ended,
	.bad_message = bad_message,
	.stepped = stepped,
	.attempt_failed = attempt_failed,
	.model_unavailable = model_unavailable,
	.parked = parked,
};
static const struct trail_events trail_events = {.fenced = fenced, .offset_stored = offset_stored};

/* ---- the jobs ---- */

/* Runs a job to completion and returns an exit status. */
static int try_job(struct tryout *tryout, const struct job_line *job)
{
	tryout->reactor = reactor_new();
	tryout->job_status = EXIT_SOFTWARE; /* until a hook sets it */

	struct runs_config config = {.reactor = tryout->reactor,
				     .settings = tryout->settings,
				     .profiles = tryout->profiles,
				     .only = job->profile,
				     .cluster = "",
				     .is_trial = true,
				     .hooks = &hooks,
				     .owner = tryout};
	const struct record record = {.topic = STR_OF("try"), .value = job->value};
	struct err err;

	config.trail = trail_open(tryout->reactor, NULL, &trail_events, tryout);
	trail_start(config.trail, 1);
	struct runs *runs;
	enum status status = runs_new(&config, &runs, &err);
	if (status == ST_OK) {
		runs_message(runs, &record, 0);
		reactor_run(tryout->reactor);
	} else {
		fprintf(stderr, "draftmill try: %s\n", err.text);
		tryout->job_status = status == ST_DOWN ? EXIT_TEMPORARY : EXIT_CONFIG;
	}
	trail_free(config.trail);
	runs_free(runs);
	reactor_free(tryout->reactor);
	return tryout->job_status;
}

static void name_ignored(struct tryout *tryout, const struct job *job)
{
	struct buf names = BUF(MESSAGE_BYTES_MAX);

	for (int i = 0; i < job->n_ignored; i++)
		buf_printf(&names, "%s%.*s", i ? ", " : "", STR_ARG(job->ignored[i]));
	buf_puts(&names, " (not declared in the profile)");
	terminal_error(NULL, 0, "ignored columns", names.p);
	buf_release(&names);
	tryout->has_named_ignored = true;
}

/* Adds a missing profile or id as `submit` would, and runs the job. Returns an exit status. */
static int try_line(struct tryout *tryout, const struct jobfile_line *from)
{
	const struct job_defaults defaults = {.profile = tryout->profile_name};
	struct arena *a = arena_new();
	struct job_line line = {0};
	struct err err;
	int exit_status = EXIT_DATA;
	enum dead_reason why =
		job_line_read(a, tryout->profiles, &defaults, from->text, &line, &err);

	if (line.job.n_ignored && !tryout->has_named_ignored)
		name_ignored(tryout, &line.job);
	if (why != DEAD_NONE) {
		terminal_error(tryout->file_name, from->line_no, dead_names[why], err.text);
	} else {
		if (!tryout->input.is_one_job && !tryout->mapping)
			printf("\n--- line %lld\n", (long long)from->line_no);
		if (line.arm.p)
			printf("using arm %.*s\n", STR_ARG(line.arm));
		exit_status = try_job(tryout, &line);
	}
	arena_free(a);
	return exit_status;
}

/* Shows what the mapping makes of an event, and runs that job. Returns an exit status. */
static int try_event(struct tryout *tryout, const struct jobfile_line *from)
{
	const struct mapping_input event = {
		.value = from->text,
		.profile =
			profiles_named(tryout->profiles, tryout->profile_name, &(struct err){""}),
	};
	struct arena *a = arena_new();
	struct mapping_result mapped;
	struct err err;
	int exit_status = EXIT_DATA;
	const enum mapping_verdict verdict =
		mapping_apply(a, tryout->mapping, &event, &mapped, &err);

	if (!tryout->input.is_one_job)
		terminal_printf(&tryout->term, "\n--- line %lld\n", (long long)from->line_no);
	if (verdict == MAPPING_SKIP)
		terminal_say(&tryout->term, "skipped: {}\n", str_c(err.text));
	else if (verdict == MAPPING_JOB)
		terminal_say(&tryout->term, "job: {}\n\n", mapped.message);
	terminal_print(&tryout->term);

	if (verdict == MAPPING_JOB) {
		exit_status = try_line(tryout, &(struct jobfile_line){.text = mapped.message,
								      .line_no = from->line_no});
	} else if (verdict == MAPPING_SKIP) {
		tryout->n_skipped++;
		exit_status = EXIT_DONE;
	} else {
		terminal_error(tryout->file_name, from->line_no, dead_names[mapped.reason],
			       err.text);
	}
	arena_free(a);
	return exit_status;
}

/* Whether the next job would fail in the same way, as with an invalid API key. */
static bool is_fatal(int exit_status)
{
	return exit_status != EXIT_DONE && exit_status != EXIT_NO && exit_status != EXIT_DATA;
}

/* Reads the jobs from stdin, and returns an exit status. */
static int try_jobs(struct tryout *tryout)
{
	struct jobfile *jobs = jobfile_open(stdin, tryout->file_name, &tryout->input);
	int n_passed = 0, n_not_passed = 0, n_invalid = 0, status = EXIT_DONE;

	if (jobfile_columns(jobs).n)
		terminal_error(NULL, 0, tryout->file_name, jobfile_columns(jobs).p);
	for (int i = 0; i < tryout->n_jobs_max && !is_fatal(status); i++) {
		struct jobfile_line line;
		const enum jobfile_result got = jobfile_next(jobs, &line);

		if (got == JOBFILE_END)
			break;
		if (got == JOBFILE_JOB) {
			status = tryout->mapping ? try_event(tryout, &line)
						 : try_line(tryout, &line);
		} else {
			terminal_error(tryout->file_name, line.line_no,
				       line.error ? line.error : "unread", line.why.text);
			status = got == JOBFILE_IO_ERROR ? EXIT_CONFIG : EXIT_DATA;
		}
		if (status == EXIT_DONE)
			n_passed++;
		else if (status == EXIT_DATA)
			n_invalid++;
		else
			n_not_passed++;
	}
	jobfile_close(jobs);

	n_passed -= tryout->n_skipped;
	printf("\n%d tried: %d passed, %d did not pass; %d invalid", n_passed + n_not_passed,
	       n_passed, n_not_passed, n_invalid);
	if (tryout->n_skipped)
		printf(", %d skipped", tryout->n_skipped);
	printf("\n");
	if (!tryout->out && n_passed + n_not_passed > 0)
		printf("Nothing was saved. Add --out FILE to save the outputs.\n");
	if (is_fatal(status))
		return status;
	if (n_invalid)
		return EXIT_DATA;
	return n_not_passed ? EXIT_NO : EXIT_DONE;
}

/* ---- the command ---- */

static bool is_same_file(const char *path, const char *other_path)
{
	struct stat one, other;

	return stat(path, &one) == 0 && stat(other_path, &other) == 0 &&
	       one.st_dev == other.st_dev && one.st_ino == other.st_ino;
}

static enum status read_options(const struct invocation *cmd, struct tryout *tryout,
				struct err *err)
{
	const char *first = command_value(cmd, "first"), *out = command_value(cmd, "out");

	*tryout = (struct tryout){.settings = &cmd->settings,
				  .profile_name = str_c(command_value(cmd, "profile")),
				  .file_name = cmd->n_operand ? cmd->operand[0] : "-",
				  .input = jobfile_options_of(cmd),
				  .n_jobs_max = JOBS_DEFAULT,
				  .term = TERMINAL(false)};
	tryout->input.is_one_job = !jobfile_has_format(&tryout->input, tryout->file_name);
	if (first && (tryout->input.is_one_job ||
		      !str_to_int(str_c(first), 1, JOBS_MAX, &tryout->n_jobs_max)))
		return err_set(err, ST_INVALID,
			       "--first: expected 1 to %d, with CSV or JSON lines input", JOBS_MAX);
	if (out && is_same_file(out, tryout->file_name))
		return err_set(err, ST_INVALID, "--out: this is the input file; choose another");
	return tryout->input.is_one_job ? ST_OK
					: jobfile_check(&tryout->input, &tryout->file_name, 1, err);
}

static enum status choose_mapping(struct tryout *tryout, const char *name, struct err *err)
{
	const struct settings *s = tryout->settings;
	struct suggest meant = {.wanted = str_c(name)};

	if (!name)
		return ST_OK;
	if (tryout->profile_name.p)
		return err_set(err, ST_INVALID, "--profile: the mapping names it; leave it out");
	tryout->mapping = str_row(meant.wanted, s->mapping, s->n_mapping);
	if (tryout->mapping) {
		tryout->profile_name = tryout->mapping->profile;
		return ST_OK;
	}
	for (int i = 0; i < s->n_mapping; i++)
		suggest_offer(&meant, s->mapping[i].name);
	return err_set(err, ST_INVALID, "--mapping: there is no mapping \"%s\"; %s%.*s", name,
		       meant.best.p ? "did you mean " : "add it to kafka.mappings in the settings",
		       STR_ARG(meant.best));
}

static enum status choose_profile(struct tryout *tryout, const char *arm, struct err *err)
{
	if (tryout->profile_name.p) {
		const struct profile *profile =
			profiles_named(tryout->profiles, tryout->profile_name, err);

		if (!profile) {
			err_at(err, "%s: ", tryout->mapping ? "--mapping" : "--profile");
			return ST_INVALID;
		}
		tryout->input.has_declarations = profile->n_variable > 0;
	}
	if (arm && profiles_select_arm(tryout->profiles, str_c(arm), err) != ST_OK) {
		err_at(err, "--arm: ");
		return ST_INVALID;
	}
	return ST_OK;
}

/* Opens the --out file without truncating it yet. Sets errno on failure. */
static bool open_out(struct tryout *tryout, const char *path)
{
	const char *suffix = strrchr(path, '.');

	tryout->out = fopen(path, "r+e");
	if (!tryout->out)
		tryout->out = fopen(path, "we");
	if (tryout->out && suffix && strcasecmp(suffix, ".csv") == 0)
		tryout->export = export_new(EXPORT_CSV);
	return tryout->out != NULL;
}

static int open_and_try(struct invocation *cmd, struct tryout *tryout, const char *out_path)
{
	if (strcmp(tryout->file_name, "-") == 0) {
		tryout->file_name = "stdin";
	} else if (!freopen(tryout->file_name, "r", stdin)) {
		terminal_error(NULL, 0, tryout->file_name, strerror(errno));
		return EXIT_DATA;
	}
	if (!out_path)
		return try_jobs(tryout);
	if (!open_out(tryout, out_path)) {
		terminal_error(NULL, 0, out_path, strerror(errno));
		return EXIT_IO;
	}

	const int exit_status = try_jobs(tryout);
	const bool has_failed = ferror(tryout->out);

	export_free(tryout->export);
	if (fclose(tryout->out) != 0 || has_failed)
		return command_fail(cmd, EXIT_IO, "--out: could not write the whole file");
	return exit_status;
}

static int run(struct invocation *cmd)
{
	struct tryout tryout;
	struct err err;

	if (read_options(cmd, &tryout, &err) != ST_OK ||
	    choose_mapping(&tryout, command_value(cmd, "mapping"), &err) != ST_OK)
		return command_fail(cmd, EXIT_USAGE, err.text);
	if (!command_profiles(cmd, tryout.profile_name.p))
		return cmd->failure;
	tryout.profiles = cmd->profiles;
	if (choose_profile(&tryout, command_value(cmd, "arm"), &err) != ST_OK)
		return command_fail(cmd, EXIT_USAGE, err.text);
	return open_and_try(cmd, &tryout, command_value(cmd, "out"));
}

static const struct option options[] = {
	{"profile", "NAME", "profile for jobs that do not specify one"},
	{"mapping", "NAME", "read events, and show the jobs that this mapping makes"},
	{"first", "N", "run only the first N jobs (default: 10)"},
	{"out", "FILE", "save the results: CSV for *.csv, otherwise JSON lines"},
	{"arm", "NAME", "run all jobs with this A/B arm of their profile"},
	JOBFILE_OPTIONS,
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
	.notes =
		"FILE is read as CSV or JSON lines if it ends in .csv, .tsv or .jsonl, or if\n"
		"--format is given. Otherwise it must contain a single job as JSON. With no\n"
		"FILE, read standard input. With --mapping, it contains events as they are on the\n"
		"mapped topic. Each job is shown before it runs, also without an API key.\n"
		"\n" JOBFILE_NOTES,
};
