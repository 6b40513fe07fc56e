/*
 * tools/eval/file/jobs.c - runs the jobs that the cache lacks, and stores each one's record.
 *
 * The profiles take turns on each row, so that a run which ends early still has pairs to compare.
 * Jobs with the same key run once.
 */
#include "eval.h"

#include "base/os/clock.h"
#include "base/os/file.h"
#include "base/text/text.h"
#include "stages.h"
#include "tools/driver.h"

#include <ctype.h>
#include <signal.h>
#include <sys/stat.h>

enum { UNFINISHED_PRINTED_MAX = 5 };

struct pending {
	const struct eval_row *row;
	struct row_job *job;
	struct stages stages;
	struct str failure; /* of its latest attempt; may be absent */
	bool has_ended;
};

struct runner {
	struct eval *e;
	struct pending *pending;
	int64_t n_pending, n_unfinished;
};

/* ---- the key ---- */

static bool is_name_byte(char c)
{
	return isalnum((unsigned char)c) || c == '_';
}

/* A formula, a template, a check or the task may name it. */
static bool names_today(const struct profile *profile)
{
	const struct str json = profile->json, name = STR(TODAY_VARIABLE);

	for (int64_t at = 0; (at = str_find(json, name, (size_t)at + 1)) > 0;) {
		const bool follows_escape = at > 1 && json.p[at - 2] == '\\';

		if ((follows_escape || !is_name_byte(json.p[at - 1])) &&
		    !is_name_byte(json.p[(size_t)at + name.n]))
			return true;
	}
	return false;
}

static void add_file(struct digest *key, const char *path)
{
	struct stat status;
	char block[BUFSIZ];
	size_t n;
	FILE *file =
		stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "re") : nullptr;

	while (file && (n = fread(block, 1, sizeof(block), file)) > 0)
		digest_bytes(key, (struct str){block, n});
	if (file)
		fclose(file);
}

/* A tool may read any file in the tools directory, such as a list of terms beside its script. */
static void add_tools(struct context *ctx, struct digest *key, const struct profile *profile)
{
	const char *directory = settings_own_or_shipped(ctx->a, &ctx->settings, "tools");
	const char *const *name;
	struct err err;
	int n;

	if (!profile->n_tool || file_list(ctx->a, directory, "", &name, &n, &err) != ST_OK)
		n = 0;
	for (int i = 0; i < n; i++) {
		digest_bytes(key, str_c(name[i]));
		add_file(key, file_path(ctx->a, directory, name[i]));
	}
	for (const struct tool *t = profile->tool; t < profile->tool + profile->n_tool; t++) {
		for (const struct str *word = t->command; word < t->command + t->n_command; word++)
			if (str_starts(*word, TOOLS_DIR))
				add_file(key, arena_printf(ctx->a, "%s%s", directory,
							   word->p + strlen(TOOLS_DIR))
						      .p);
			else if (str_starts(*word, "/"))
				add_file(key, word->p);
	}
}

/* All that the jobs of one profile version depend on, apart from their messages. */
struct version {
	const struct profile *profile;
	uint8_t sha[SHA_BYTES];
	struct version *next;
};

static const struct version *version_of(const struct eval *e, struct version **known,
					const struct profile *profile)
{
	for (const struct version *version = *known; version; version = version->next)
		if (version->profile == profile)
			return version;

	struct context *ctx = e->ctx;
	struct version *version = arena_alloc(ctx->a, sizeof(*version));
	struct digest *key = cache_key("draftmill/eval/version/1");

	digest_bytes(key, profile->json); /* it includes the models and their prices */
	for (int role = 0; role < N_ROLES; role++)
		if (profile_has_role(profile, role))
			cache_key_add_server(key, &ctx->settings, &profile->model[role]);
	add_tools(ctx, key, profile);
	if (names_today(profile) && !e->options->today.p) /* a message has the day of --today */
		digest_bytes(key, job_day(ctx->a, clock_unix_ms(), ctx->settings.time_zone));
	*version = (struct version){.profile = profile, .next = *known};
	digest_end(key, version->sha);
	return *known = version;
}

static void find_record(struct eval *e, struct version **known, struct row_job *job)
{
	struct arena *a = arena_new();
	const struct version *version = version_of(e, known, job->profile);
	const struct str message = line_file_read(e->ctx, &e->spool, a, job->message);
	struct digest *key = digest_begin("draftmill/eval/job/1");
	struct job_record unused;

	digest_bytes(key, (struct str){(const char *)version->sha, SHA_BYTES});
	digest_bytes(key, message);
	job->record = cache_find(&e->cache, key);
	arena_free(a);

	struct json *doc = cache_get(&e->cache, job->record);

	if (!stages_read(json_get(doc, "value"), &unused))
		job->record->line = (struct span){0};
	json_free(doc);
}

static void plan(struct runner *r)
{
	struct eval *e = r->e;
	struct eval_row **row = rows_shuffled(e);
	struct version *known = nullptr;

	r->pending = arena_array(e->ctx->a, struct pending, e->n_row * e->options->n_profile);
	for (int64_t i = 0; i < e->n_row; i++) {
		for (int k = 0; k < e->options->n_profile; k++) {
			struct row_job *job = &row[i]->job[k];

			if (job->state != JOB_VALID)
				continue;
			if (!job->record)
				find_record(e, &known, job);
			if (job->record->line.n || job->record->is_claimed)
				continue;
			job->record->is_claimed = true;
			r->pending[r->n_pending++] = (struct pending){.row = row[i], .job = job};
		}
	}
}

/* ---- the hooks ---- */

static bool uses(void *owner, const struct model *model)
{
	const struct runner *r = owner;

	for (int64_t i = 0; i < r->n_pending; i++)
		if (profile_uses(r->pending[i].job->profile, model->name))
			return true;
	return false;
}

static struct str start(void *owner, int64_t i, struct arena *a)
{
	struct runner *r = owner;

	return line_file_get(&r->e->spool, a, r->pending[i].job->message);
}

static void attempt_failed(void *owner, int64_t i, struct call_failure failure)
{
	((struct runner *)owner)->pending[i].failure = failure.cause;
}

/* Such a job says nothing about its profile's quality, and may well finish the next time. */
static bool is_unfinished(enum stop_reason reason)
{
	return reason == STOP_request_failed || reason == STOP_timeout ||
	       stop_reason_is_external(reason);
}

static void report_unfinished(struct runner *r, struct arena *a, const struct pending *p,
			      const struct finish *finish)
{
	const struct str why =
		stop_reason_explain(a, finish->reason, str_c(nullptr), finish->cap, false);

	if (r->n_unfinished++ >= UNFINISHED_PRINTED_MAX)
		return;
	progress_clear(&r->e->ctx->progress);
	terminal_error(r->e->input_name, p->row->no,
		       arena_printf(a, "%s for %s", stop_reason_names[finish->reason],
				    p->job->profile->name.p)
			       .p,
		       p->failure.p && finish->reason == STOP_request_failed ? p->failure.p
									     : why.p);
}

static void stepped(void *owner, int64_t i, const struct step_rows *rows,
		    const struct loop_output *out, const struct history *h)
{
	struct runner *r = owner;
	struct pending *p = &r->pending[i];

	if (h)
		stages_note(&p->stages, out, h);
	if (!out->finished)
		return;

	struct arena *a = arena_new();

	if (is_unfinished(out->finish.reason))
		report_unfinished(r, a, p, &out->finish);
	else
		cache_put(&r->e->cache, p->job->record, stages_record(a, &p->stages, out, h));
	p->has_ended = true;
	r->e->n_ended++;
	arena_free(a);
}

static int turn(void *owner)
{
	const struct eval *e = ((struct runner *)owner)->e;

	return e->spool.error || e->cache.spool.error ? EXIT_IO : EXIT_DONE;
}

int jobs_run(struct eval *e)
{
	static const struct driver_hooks hooks = {.uses = uses,
						  .start = start,
						  .stepped = stepped,
						  .turn = turn,
						  .attempt_failed = attempt_failed};
	struct runner r = {.e = e};

	plan(&r);
	if (!r.n_pending)
		return EXIT_DONE;
	criteria_check_judge(e);

	const struct driver_result result =
		driver_run(e->ctx, &(struct driver_options){.n_job = r.n_pending,
							    .hooks = &hooks,
							    .owner = &r,
							    .budget = &e->budget,
							    .logs_progress = true});

	if (result.signal_no) /* so that the shell sees why the command ended */
		raise(result.signal_no);
	line_file_check(e->ctx, &e->spool);
	line_file_check(e->ctx, &e->cache.spool);
	for (int64_t i = 0; i < r.n_pending; i++) /* only what has not ended may start again */
		r.pending[i].job->record->is_claimed = r.pending[i].has_ended;
	for (int i = 0; result.tier_warning && i < e->ctx->settings.n_model; i++)
		if (result.tier_warning[i].p)
			terminal_error(nullptr, 0, "warning", result.tier_warning[i].p);
	return result.exit_status;
}
