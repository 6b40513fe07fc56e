/*
 * batch/submit/run.c - loads the profile of a run, reports its notes, and releases its resources.
 */
#include "run.h"

#include "base/os/clock.h"
#include "base/os/terminal.h"

#include <search.h>

struct cleanup {
	void *resource;
	void (*release)(void *);
	struct cleanup *next;
};

static void check_profile(struct context *ctx, const struct profile *profile,
			  const struct job_defaults *defaults)
{
	if (profile->campaign.p && defaults->source.p)
		context_fail(ctx, EXIT_USAGE,
			     "--source: the profile's campaign, %s, is already the source of its "
			     "jobs; omit the option",
			     profile->campaign.p);
	if (profile->once_per == ONCE_PER_BATCH && !defaults->batch.n && profile->input &&
	    !input_member(profile->input, "batch"))
		context_fail(ctx, EXIT_USAGE, "the profile's `once_per: batch` requires --batch");
}

void run_open(struct run *run)
{
	struct context *ctx = run->ctx;
	const struct submit_options *options = run->options;

	run->arena = ctx->a;
	run->defaults = (struct job_defaults){.profile = str_c(options->profile),
					      .batch = str_c(options->batch),
					      .source = str_c(options->source),
					      .today = str_c(options->today),
					      .is_submitted = true};
	context_refuse_evaluation(ctx, options->batch);
	context_profiles(ctx, options->profile);
	run->profile = profiles_named(ctx->profiles, run->defaults.profile, &ctx->err);
	if (!run->profile)
		context_fail(ctx, EXIT_USAGE, "--profile: %s", ctx->err.text);
	check_profile(ctx, run->profile, &run->defaults);
	run->day = options->today ? run->defaults.today : run_today(run);
	run->is_past = str_cmp(run->day, run_today(run)) < 0;
	run->is_late = job_line_is_late(run->day, run_today(run));
}

struct str run_today(const struct run *run)
{
	return job_day(run->arena, clock_unix_ms(), run->ctx->settings.time_zone);
}

bool run_is_own_batch(const struct run *run, const char *batch)
{
	const struct str given = run->defaults.batch;

	return batch && given.p &&
	       str_eq(job_line_corrected_batch(str_c(batch)), job_line_corrected_batch(given));
}

/* ---- resources ---- */

void run_own(struct run *run, void *resource, void (*release)(void *))
{
	struct cleanup *added = arena_alloc(run->arena, sizeof(*added));

	*added = (struct cleanup){resource, release, run->cleanups};
	run->cleanups = added;
}

void run_close(struct run *run)
{
	for (; run->cleanups; run->cleanups = run->cleanups->next)
		run->cleanups->release(run->cleanups->resource);
}

static void release_buf(void *buf)
{
	buf_release(buf);
}

struct buf *run_buf(struct run *run)
{
	struct buf *buf = arena_alloc(run->arena, sizeof(*buf));

	buf_init(buf, SIZE_MAX / 2);
	run_own(run, buf, release_buf);
	return buf;
}

static void keep_node(void *node)
{
	/* It belongs to the run's arena, not to the tree. */
}

static void release_tree(void *root)
{
	tdestroy(*(void **)root, keep_node);
}

void **run_tree(struct run *run)
{
	void **root = arena_alloc(run->arena, sizeof(*root));

	run_own(run, (void *)root, release_tree);
	return root;
}

/* ---- notes ---- */

const char *run_file_name(const struct run *run, int file)
{
	return strcmp(run->options->file[file], "-") == 0 ? "stdin" : run->options->file[file];
}

static void report(struct run *run, const char *file, int64_t row_no, const char *what,
		   const char *why)
{
	struct terminal term = TERMINAL(false);

	terminal_put_error(&term, file, row_no, what, why);
	run->ctx->report(run->ctx, term.text.p);
	buf_release(&term.text);
}

void run_log(struct run *run, const char *what, const char *why)
{
	report(run, nullptr, 0, what, why);
}

void run_log_row(struct run *run, int file, int64_t row_no, const char *what, const char *why)
{
	report(run, run_file_name(run, file), row_no, what, why);
}
