/*
 * cmd/submit.c - `draftmill submit` sends jobs from CSV or JSON lines to the job topic.
 * submit_run() runs the steps in submit/, which submit/submit.h lists.
 */
#include "mailing/submit/submit.h"

#include "base/number/decimal.h"
#include "base/os/clock.h"
#include "base/time/duration.h"
#include "cmd/input_options.h"
#include "core/job/variables.h"
#include "mailing/batch/wait.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

enum { WAIT_SECONDS_MAX = 30 * DAY_S, COUNTS_BYTES_MAX = 128 << 20 };

/* ---- what the steps share ---- */

const char *submit_file_name(const struct submit *s, int file)
{
	return strcmp(s->config->file[file], "-") == 0 ? "stdin" : s->config->file[file];
}

void submit_log(struct submit *s, const struct item *item, const char *what, const char *why)
{
	progress_clear(&s->ctx->progress);
	terminal_error(item ? submit_file_name(s, item->file) : NULL, item ? item->row_no : 0, what,
		       why);
}

struct str submit_today(const struct submit *s)
{
	return job_day(s->arena, clock_unix_ms(), s->config->settings->time_zone);
}

struct str submit_place(const struct err *why, bool *is_variable)
{
	static const char variables[] = "variables.";

	*is_variable = str_starts(err_place(why), variables);
	return str_sub(err_place(why), *is_variable ? strlen(variables) : 0, SIZE_MAX);
}

const struct binding *submit_binding(const struct input *input, struct str place, bool is_variable)
{
	for (int i = 0; input && i < input->n_binding; i++)
		if ((input->binding[i].kind != BINDING_MEMBER) == is_variable &&
		    variable_is_under(place, input->binding[i].name))
			return &input->binding[i];
	return NULL;
}

struct str submit_variable(struct submit *s, const struct profile *profile, const struct job *job,
			   enum variable_type type)
{
	struct json *variables = NULL;
	struct str text = {0};

	if (job->originals.p && json_read_exact(job->originals, &variables, NULL) == JSON_OK)
		for (int i = 0; i < profile->n_variable && !text.n; i++)
			if (profile->variable[i].value.type == type)
				text = member_str(variables, profile->variable[i].name.p);
	text = arena_str(s->arena, text.n ? str_trim(text) : str_c(NULL));
	json_free(variables);
	return text;
}

/* ---- the run ---- */

static void read_and_send(struct submit *s)
{
	const struct submit_config *config = s->config;

	record_begin(s);
	submit_read(s);
	accidents_check(s);
	notices_print(s);
	plan_finish(s);
	if (!config->is_dry_run && s->counts->forecast.n_jobs)
		submit_check_topic(s);
	record_submission(s);
	tally_items(s);
	if (config->is_dry_run) {
		s->counts->affects_doubts = doubts_have_effect(s);
		return;
	}
	progress_clear(&s->ctx->progress);
	if (s->counts->forecast.n_jobs || config->has_budget)
		plan_print_forecast(&s->counts->forecast, stderr);
	submit_send(s);
}

static void count_ends(struct submit *s, const char *batch)
{
	struct submit_counts *counts = s->counts;
	const struct profile *profile = s->config->profile;
	const char *backfill = profile->once_per == ONCE_PER_CHANGE ? profile->name.p : NULL;
	const struct json *result =
		context_query(s->ctx, SQL(submit_result), batch, s->number, backfill);

	for (int i = 0; i < N_OUTCOMES; i++)
		counts->n_outcome[i] =
			MAX(0, member_int(json_get(result, "ended"), outcome_names[i]));
	counts->n_standard = member_int(result, "standard");
	counts->n_failed_requests = MAX(0, member_int(result, "failed_requests"));
	counts->n_earlier_failed_requests = member_int(result, "earlier_failed_requests");
	counts->n_released = member_int(result, "released");
	counts->n_held = member_int(result, "held");
	counts->is_canceled = member_bool(result, "is_canceled");
	if (counts->is_canceled)
		submit_log(s, NULL, batch, "this batch was canceled");
	else if ((counts->n_open = member_int(result, "abandoned")) > 0)
		submit_log(s, NULL, batch, "this batch was released before these jobs arrived");
}

static void await_batch(struct submit *s)
{
	static const char *const obstacles[] = {"paused", "interrupted", "dead_letter", NULL};
	struct submit_counts *counts = s->counts;
	struct wait wait = {.batch = s->config->defaults.batch.p,
			    .goal = UNTIL_FINISHED,
			    .obstacles = obstacles,
			    .timeout_ms = s->config->timeout_ms};
	const int64_t deadline_mono_ms = clock_mono_ms() + wait.timeout_ms;
	int64_t n_paused = 0;

	progress_clear(&s->ctx->progress);
	s->ctx->consequence = "the jobs were submitted, but their progress is unknown";
	/* Replacements may have stayed in the batches of their jobs. */
	for (const char *const *other = hold_other_batches(s); wait.batch; wait.batch = *other++) {
		wait_for_batch(s->ctx, &wait);
		if (wait.batch == s->config->defaults.batch.p)
			count_ends(s, wait.batch);
		wait_explain(&wait);
		counts->n_dead += wait_count(&wait, "dead_letter");
		counts->n_open += wait.n_left - wait_count(&wait, "dead_letter");
		n_paused += wait_count(&wait, "paused");
		if (wait.timeout_ms)
			wait.timeout_ms = MAX(1, deadline_mono_ms - clock_mono_ms());
	}
	counts->is_paused = counts->n_open == n_paused;
}

void submit_run(struct context *ctx, const struct submit_config *config,
		struct submit_counts *counts)
{
	const struct settings *settings = config->settings;
	const struct profile *profile = config->profile;
	struct submit s = {.ctx = ctx,
			   .config = config,
			   .counts = counts,
			   .arena = ctx->a,
			   .topic = config->topic,
			   .end = &s.first,
			   .look_alikes_end = &s.look_alikes,
			   .began_mono_ms = clock_mono_ms()};

	*counts = (struct submit_counts){.kinds.arena = ctx->a, .addresses = ADDRESSES(ctx->a)};
	if (!s.topic.p)
		s.topic = str_c(settings->job_topic[settings->n_job_topic - 1]);
	s.day = config->defaults.today.p ? config->defaults.today : submit_today(&s);
	s.is_past = str_cmp(s.day, submit_today(&s)) < 0;
	s.is_late = job_line_is_late(s.day, submit_today(&s));
	ctx->activity = ACTIVITY_REPEATABLE;
	ctx->consequence = "nothing was submitted";
	if ((config->batch_api || profile->batch_api) &&
	    !profile_offers_batch_api(profile, &ctx->err))
		context_fail_with(ctx, EXIT_CONFIG, &ctx->err);
	context_connect(ctx);
	plan_open(&s);
	doubts_open(&s);
	read_and_send(&s);
	doubts_close(&s);
	(void)fclose(s.spool);
	if (config->wait && !config->is_dry_run)
		await_batch(&s);
	ctx->consequence = NULL;
	progress_clear(&ctx->progress);
	rows_forget(&s);
}

/* ---- the result ---- */

static void put_next_steps(const struct json *counts, struct terminal *term)
{
	terminal_printf(term,
			json_get(counts, "ended")
				? "To inspect and release them:\n"
				: "The outputs will be on hold. When the jobs have finished:\n");
	terminal_fill(term, counts,
		      member_str(counts, "held_batch").p
			      ? "  draftmill batch spot-check '{held_batch}'\n"
				"  draftmill batch release '{held_batch}'\n"
			      : "  draftmill batch    # lists the batches that are on hold\n");
}

static void put_text(const struct json *counts, struct terminal *term)
{
	tally_put_text(counts, false, term);
	terminal_fill(term, counts, "[NOT SUBMITTED: {undelivered#job}\n]");
	if (!json_get(counts, "ended")) {
		if (member_bool(counts, "hold"))
			put_next_steps(counts, term);
		return;
	}
	const struct json *ended = json_get(counts, "ended");
	const long long n_passed = member_int(ended, "passed") + member_int(ended, "direct");
	const long long n_other_reviews =
		member_int(ended, "escalated") - MAX(0, member_int(counts, "failed_requests"));

	terminal_printf(term, "%s: %lld passed", member_int(counts, "open") ? "so far" : "finished",
			n_passed);
	terminal_fill(term, counts, "[ ({passed_standard} with the standard text)]");
	if (n_other_reviews > 0)
		terminal_printf(term, ", %lld escalated for review", n_other_reviews);
	terminal_fill(term, counts, "[, {failed_requests} escalated after a failed request]");
	terminal_fill(term, ended, "[, {failed} failed][, {dead_letters#dead letter}]");
	terminal_fill(term, counts, "[; {open} still open]\n");
	terminal_fill(
		term, counts,
		"[failed requests still in review in other batches: {earlier_failed_requests}\n]");
	if (member_int(counts, "ready") || !json_get(counts, "held"))
		terminal_fill(term, counts, "released outputs: {ready}\n");
	if (json_get(counts, "held")) {
		terminal_fill(term, counts, "outputs on hold: {held}\n");
		put_next_steps(counts, term);
	}
}

static void put_forecast(struct json_out *o, const struct forecast *forecast)
{
	json_open(o, "forecast", '{');
	json_put_int(o, "jobs", forecast->n_jobs);
	if (forecast->n_standard)
		json_put_int(o, "standard_jobs", forecast->n_standard);
	json_put_usd(o, "max_usd", forecast->most_micro_usd);
	json_put_usd(o, "expected_usd", forecast->probable_micro_usd);
	json_put_usd(o, "max_first_drafts_usd", forecast->worst_drafts_micro_usd);
	if (forecast->draft_tokens) {
		json_open(o, "assumed", '{');
		json_put_int(o, "draft_tokens", forecast->draft_tokens);
		json_put_int(o, "fixed_one_in", ESTIMATE_FIXED_ONE_IN);
		json_close(o, '}');
	}
	budget_put(forecast, o);
	batch_api_put(forecast, o);
	json_close(o, '}');
}

static struct str counts_json(struct arena *a, const struct submit_config *config,
			      struct submit_counts *counts)
{
	struct buf text = BUF(COUNTS_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	json_put_int(&o, "read", counts->n_read);
	if (counts->n_rows > counts->n_read)
		json_put_int(&o, "grouped_rows", counts->n_rows);
	json_put_int(&o, "sent", counts->n_sent);
	tally_put(counts, &o);
	json_put_int(&o, "undelivered", counts->n_undelivered);
	if (counts->kinds.has_standard)
		json_put_raw(&o, "kinds", kinds_json(&counts->kinds));
	if (counts->forecast.is_held) {
		json_put_bool(&o, "hold", true);
		json_put_str(&o, "held_batch", counts->held_batch);
	}
	if (config->is_dry_run) {
		put_forecast(&o, &counts->forecast);
		json_open(&o, "addresses", '{');
		addresses_finish(&counts->addresses, &o);
		json_close(&o, '}');
		if (config->preview) {
			json_put_bool(&o, "can_complete", counts->can_complete);
			json_put_bool(&o, "affects_doubts", counts->affects_doubts);
			preview_put(config->preview, &o);
		}
	} else if (config->wait) {
		json_open(&o, "ended", '{');
		for (int i = 0; i < N_OUTCOMES; i++)
			json_put_int(&o, outcome_names[i], counts->n_outcome[i]);
		json_put_int(&o, "dead_letters", counts->n_dead);
		json_close(&o, '}');
		if (counts->n_standard)
			json_put_int(&o, "passed_standard", counts->n_standard);
		if (counts->n_failed_requests)
			json_put_int(&o, "failed_requests", counts->n_failed_requests);
		if (counts->n_earlier_failed_requests)
			json_put_int(&o, "earlier_failed_requests",
				     counts->n_earlier_failed_requests);
		json_put_int(&o, "open", counts->n_open);
		json_put_int(&o, "ready", counts->n_released);
		if (counts->n_held)
			json_put_int(&o, "held", counts->n_held);
	}
	json_close(&o, '}');
	return arena_take(a, &text);
}

/* A temporary failure takes precedence over invalid input, so that a scheduler retries. */
static int exit_status_of(const struct submit_counts *counts)
{
	if (counts->n_undelivered || counts->n_unread)
		return EXIT_TEMPORARY;
	if (counts->n_open)
		return counts->is_paused ? EXIT_PAUSED : EXIT_TEMPORARY;
	if (counts->has_paused_emails)
		return EXIT_PAUSED;
	return counts->n[TALLY_invalid] || counts->n_dead || counts->is_canceled ? EXIT_DATA
										 : EXIT_DONE;
}

/* ---- the command ---- */

static void read_options(struct context *ctx, struct submit_config *config)
{
	const char *timeout = command_value(ctx->args, "timeout");
	const char *budget = command_value(ctx->args, "budget");
	int64_t seconds = 0;

	*config = (struct submit_config){
		.settings = &ctx->settings,
		.defaults = {.profile = str_c(command_profile_name(ctx, ctx->args)),
			     .batch = str_c(command_value(ctx->args, "batch")),
			     .source = str_c(command_value(ctx->args, "source")),
			     .today = input_options_today(ctx),
			     .is_submitted = true},
		.topic = str_c(command_value(ctx->args, "topic")),
		.format = input_options_format(ctx),
		.file = (const char *const *)ctx->args->operand,
		.n_file = ctx->args->n_operand,
		.again = command_value(ctx->args, "again") != NULL,
		.has_again_ids = command_value(ctx->args, "again-id") != NULL,
		.is_complete = command_value(ctx->args, "complete") ||
			       command_value(ctx->args, "complete-batch"),
		.is_for_own_batch = !command_value(ctx->args, "complete"),
		.allows_empty = command_value(ctx->args, "allow-empty") != NULL,
		.omits_empty_batch = command_value(ctx->args, "no-empty-batch") != NULL,
		.counts_absent = command_value(ctx->args, "count-absent") ||
				 command_value(ctx->args, "preview"),
		.holds = command_value(ctx->args, "hold") != NULL,
		.batch_api = command_value(ctx->args, "batch-api") != NULL,
		.wait = command_value(ctx->args, "wait") != NULL,
		.is_dry_run = command_value(ctx->args, "dry-run") != NULL,
		.has_budget = budget != NULL,
	};
	if (command_value(ctx->args, "changed"))
		context_fail(
			ctx, EXIT_USAGE,
			"--changed was removed. A changed row now replaces its job until that is "
			"released, so omit the option. To write it again after that, use "
			"--again with a new --batch");
	if (!config->defaults.profile.p)
		context_fail(
			ctx, EXIT_USAGE,
			"--profile is required unless there is just one profile; it applies to "
			"jobs that do not specify one");
	if ((config->again || config->has_again_ids) && !config->defaults.batch.n)
		context_fail(ctx, EXIT_USAGE, "writing again requires --batch");
	if (command_value(ctx->args, "complete-batch") && !config->defaults.batch.n)
		context_fail(ctx, EXIT_USAGE, "--complete-batch requires --batch");
	if (budget && !config->defaults.batch.n)
		context_fail(ctx, EXIT_USAGE, "--budget requires --batch");
	if (budget && !usd_read(str_c(budget), &config->budget_micro_usd))
		context_fail(ctx, EXIT_USAGE, "--budget: expected US dollars, such as 120 or 0.50");
	if (config->wait && !config->defaults.batch.n)
		context_fail(ctx, EXIT_USAGE, "--wait requires --batch");
	if (timeout && !config->wait)
		context_fail(ctx, EXIT_USAGE, "--timeout requires --wait");
	if (timeout && !str_to_int(str_c(timeout), 1, WAIT_SECONDS_MAX, &seconds))
		context_fail(ctx, EXIT_USAGE, "--timeout: expected seconds, from 1 to 2592000");
	config->timeout_ms = seconds * 1000;
	if (command_value(ctx->args, "preview") && (!config->is_dry_run || config->n_file != 1))
		context_fail(ctx, EXIT_USAGE, "--preview requires --dry-run and exactly one file");
}

static void check_arguments(struct context *ctx, const struct submit_config *config)
{
	const struct profile *profile = config->profile;

	if (profile->campaign.p && config->defaults.source.p)
		context_fail(ctx, EXIT_USAGE,
			     "--source: the profile's campaign, %s, is already the source of its "
			     "jobs; omit the option",
			     profile->campaign.p);
	if (profile->once_per == ONCE_PER_BATCH && !config->defaults.batch.n && profile->input &&
	    !input_member(profile->input, "batch"))
		context_fail(ctx, EXIT_USAGE, "the profile's `once_per: batch` requires --batch");
	if (config->is_complete)
		absent_check_options(ctx, config);
	for (int i = 0; i < config->n_file; i++)
		if (strcmp(config->file[i], "-") != 0 && access(config->file[i], R_OK) != 0)
			context_fail(ctx, EXIT_USAGE, "%s: %s", config->file[i], strerror(errno));
}

static void put_forecast_text(const struct json *counts, struct terminal *term)
{
	const struct json *addresses = json_get(counts, "addresses");

	tally_put_text(counts, true, term);
	terminal_fill(term, addresses, "[" ADDRESSES_COUNTS "\n]");
	addresses_put_several(addresses, "pending with no row in the input", term);
}

static void print_estimate(struct context *ctx, const struct buf *csv,
			   const struct submit_counts *counts, struct str json)
{
	if (exit_status_of(counts) == EXIT_TEMPORARY)
		context_fail(ctx, EXIT_TEMPORARY,
			     "no estimate, because some rows could not be checked; "
			     "run this command again");
	if (command_value(ctx->args, "preview")) {
		printf("count,row,id,name,detail%s\r\n", buf_view(csv).p);
		return;
	}
	command_print_json(ctx, ctx->args, json, put_forecast_text);
	plan_print_forecast(&counts->forecast, stdout);
	if (counts->forecast.is_held)
		puts("hold: outputs would be held until `draftmill batch release`");
}

static int run(struct context *ctx, const struct arguments *args)
{
	struct submit_config config;
	struct submit_counts counts;
	struct buf csv = BUF(SIZE_MAX / 2);

	read_options(ctx, &config);
	context_refuse_evaluation(ctx, config.defaults.batch.p);
	context_profiles(ctx, config.defaults.profile.p);
	config.profiles = ctx->profiles;
	config.profile = profiles_named(config.profiles, config.defaults.profile, &ctx->err);
	if (!config.profile)
		context_fail(ctx, EXIT_USAGE, "--profile: %s", ctx->err.text);
	check_arguments(ctx, &config);
	if (command_value(ctx->args, "preview"))
		config.preview = preview_new(ctx->a, config.profile,
					     command_value(ctx->args, "json") ? NULL : &csv);

	submit_run(ctx, &config, &counts);
	const struct str json = counts_json(ctx->a, &config, &counts);

	if (config.is_dry_run && !command_value(ctx->args, "json"))
		print_estimate(ctx, &csv, &counts, json);
	else
		command_print_json(ctx, ctx->args, json, put_text);
	if (config.preview)
		preview_release(config.preview);
	buf_release(&csv);
	return exit_status_of(&counts);
}

static const struct option options[] = {
	{"profile", "PROFILE", "profile for jobs that do not specify one"},
	{"batch", "BATCH", "add all jobs to this batch, overriding any batch column"},
	{"budget", "DOLLARS", "pause the batch before it costs more than this"},
	{"hold", NULL, "hold the batch's outputs until `batch release`"},
	{"batch-api", NULL, "use the provider's batch API: half price, but slow"},
	{"dry-run", NULL, "estimate the cost without submitting anything"},
	{"wait", NULL, "wait until the batch has finished or is paused"},
	{"timeout", "SECONDS", "stop waiting after this time, with exit status 75"},
	{"complete", NULL, "cancel the pending jobs whose rows are not in the input"},
	{"complete-batch", NULL, "the same, but only for the jobs of this batch"},
	{"allow-empty", NULL, "let an input without usable rows cancel many jobs"},
	{"again", NULL, "also write rows that got an output in another batch"},
	{"again-id", "ID", "the same for only this row; may be repeated"},
	{"source", "SOURCE", "namespace of the ids, for a profile without a campaign"},
	{"topic", "TOPIC", "full topic name (default: last of kafka.job_topics)"},
	{"json", NULL, "print the counts as JSON"},
	{"preview", NULL, "with --dry-run, list the rows of each count as CSV"},
	INPUT_OPTIONS,
	{"changed", "MODE", NULL},
	{"no-empty-batch", NULL, NULL}, /* for the web UI */
	{"count-absent", NULL, NULL},	/* likewise */
	{.name = NULL},
};

const struct command submit_command = {
	.name = "submit",
	.usage = "[--profile PROFILE] [OPTION...] FILE...",
	.summary = "Submit jobs from CSV or JSON lines files",
	.option = options,
	.operands_min = 1,
	.operands_max = INT_MAX,
	.operands = "expected CSV or JSON lines files, or - for standard input",
	.reports_codes = true,
	.run = run,
	.notes = "When FILE is -, read standard input. Submitting is idempotent. Until an output\n"
		 "is released and its email sent, a changed row replaces it, and a row that is\n"
		 "filtered out cancels it. After that, the row is skipped unless you add --again.\n"
		 "\n" INPUT_NOTES,
};
