/*
 * batch/submit/submit.c - takes the rows of an input through the steps of a submission.
 *
 * 1. read_input(): each row becomes an item, which is its id without its payload. In chunks, the
 *    database says what the rows would do: write a job, replace or cancel one, or nothing. The
 *    message of each new job goes to a temporary file, and into the forecast.
 * 2. judge_input(): some things show only in the whole input, such as a budget that is too small,
 *    the pending jobs that have no row, or the mistakes in guards.c. A dry run then only counts.
 * 3. record.c commits the cancellations, the holds and the expected jobs in one transaction.
 * 4. send.c sends the messages to Kafka, and await.c may wait for the workers.
 *
 * No job changes before all input is read. A step that cannot go on calls context_fail(), and
 * submit() then frees what the run owns. Sending does not fail in that way: each job that Kafka has
 * not confirmed counts as not submitted. sql/routines/batches/row_rules.sql decides what a row
 * does, and config/manual/ids.md explains it.
 */
#include "batch/submit/submit.h"

#include "absent.h"
#include "accidents.h"
#include "await.h"
#include "compare.h"
#include "earlier_reviews.h"
#include "forecast.h"
#include "input_history.h"
#include "io/db/meanings.h"
#include "list.h"
#include "look_alikes.h"
#include "read.h"
#include "send.h"
#include "standard_flips.h"
#include "tally.h"

#include <errno.h>
#include <unistd.h>

/* The state of each step. Only this file sees all of them. */
struct submission {
	struct run run;
	struct items *items;
	struct counts *counts;
	struct doubts *doubts;
	struct invalid_rows *invalid_rows;
	struct notices *notices;
	struct outputs *outputs;
	struct look_alikes *look_alikes;
	struct standard_flips *flips;
	struct accidents *accidents;
	struct input_history history;
	struct kinds kinds; /* of the rows that become jobs */
	struct forecast *forecast;
	struct spool *spool;
	struct recorder recorder;
	struct deliveries deliveries;
	struct submit_result *result;
};

static void begin(struct submission *s)
{
	struct run *run = &s->run;
	struct context *ctx = run->ctx;
	const char *const *file = run->options->file;

	run_open(run);
	absent_check_options(run);
	for (int i = 0; i < run->options->n_file; i++)
		if (strcmp(file[i], "-") != 0 && access(file[i], R_OK) != 0)
			context_fail(ctx, EXIT_USAGE, "%s: %s", file[i], strerror(errno));
	ctx->activity = ACTIVITY_REPEATABLE;
	ctx->consequence = "nothing was submitted";
	if ((run->options->batch_api || run->profile->batch_api) &&
	    !profile_offers_batch_api(run->profile, &ctx->err))
		context_fail_with(ctx, EXIT_CONFIG, &ctx->err);
	context_check(ctx, meanings_complete(context_connect(ctx), &ctx->progress, &ctx->err));

	s->items = items_new(run);
	s->counts = counts_new(run);
	s->doubts = doubts_new(s->items);
	s->invalid_rows = invalid_new(s->items, s->counts);
	s->notices = notices_new(s->items);
	s->outputs = outputs_new(run);
	s->look_alikes = look_alikes_new(s->items, s->counts, s->doubts);
	s->flips = flips_new(s->items);
	s->accidents = accidents_new(s->items);
	s->history = (struct input_history){.items = s->items};
	s->kinds = (struct kinds){.arena = run->arena};
	s->forecast = forecast_new(run);
	s->spool = spool_new(s->items);
	s->recorder = (struct recorder){.items = s->items,
					.counts = s->counts,
					.spool = s->spool,
					.doubts = s->doubts,
					.outputs = s->outputs,
					.history = &s->history,
					.invalid_rows = s->invalid_rows};
	record_begin(&s->recorder);
}

/* ---- 1. each row ---- */

/* Keeps what the later steps need of a valid row whose action is known. */
static void take_row(struct submission *s, struct item *item, const struct job_line *line)
{
	if (!item->row.id && (item->plan.is_changed || item->plan.was_declined))
		item->row.id = arena_str(s->run.arena, line->job.id).p;
	doubts_add_consent(s->doubts, item, line);
	if (item->plan.action >= ACTION_repeat)
		spool_add(s->spool, item, line);
	if (!item_is_new_job(item))
		return;
	if (!item->row.id && item->row.profile->send) /* The history of inputs needs it. */
		item->row.id = arena_str(s->run.arena, line->job.id).p;
	notices_add_new(s->notices, line);
	forecast_add_job(s->forecast, line, item->row.row_no);
	kinds_add(&s->kinds, line, item->row.row_no);
	if (s->counts->preview && s->kinds.has_standard)
		preview_kind(s->counts->preview, &s->kinds, item, line);
}

static void take_chunk(struct submission *s, struct reader *reader, struct chunk *chunk)
{
	compare_dropped(s->items, s->outputs, chunk);
	read_void_marks(reader);
	compare_valid(s->items, s->outputs, chunk);
	read_reject_foreign_ids(reader);
	look_alikes_add(s->look_alikes, chunk);
	flips_add(s->flips, chunk);
	accidents_add(s->accidents, chunk);
	notices_add_changes(s->notices, chunk);
	for (int i = 0; i < chunk->n; i++)
		take_row(s, chunk->item[i], &chunk->line[i]);
	chunk_clear(chunk);
}

/* Such a row counts only if its id has no valid row, so it is planned last. */
static bool is_unwanted(const struct item *item)
{
	return (item->row.kind == KIND_filtered || item->row.kind == KIND_invalid ||
		item->row.kind == KIND_hidden) &&
	       !item->plan.is_known;
}

static void read_input(struct submission *s)
{
	struct chunk *chunk = chunk_new(&s->run);
	struct reader *reader =
		read_open(s->items, s->counts, s->doubts, s->invalid_rows, s->notices);

	while (read_chunk(reader, chunk))
		take_chunk(s, reader, chunk);
	read_check_again_ids(reader);
	absent_check_input(s->items, s->counts);
	rows_plan_list(s->items, s->items->first, is_unwanted, false);
	look_alikes_end_input(s->look_alikes);
	while (look_alikes_fill(s->look_alikes, chunk))
		take_chunk(s, reader, chunk);
	rows_plan_list(s->items, s->items->first, is_unwanted, false);
	while (flips_fill(s->flips, s->doubts, chunk))
		take_chunk(s, reader, chunk);
	doubts_end_input(s->doubts);
}

/* ---- 2. the whole input ---- */

static void apply_guards(struct submission *s, enum guard_stage stage)
{
	const struct whole_input input = {s->items, s->counts, s->doubts, s->accidents,
					  &s->history};
	const enum guard_verdict verdict = guards_check(&input, stage);

	if (verdict == GUARD_REFUSES_WITH_DOUBTS && !s->run.options->is_dry_run)
		record_only_doubts(&s->recorder);
	if (verdict != GUARD_ACCEPTS && !s->run.options->has_preview)
		context_fail_with(s->run.ctx, EXIT_DATA, &s->counts->accident.why);
}

static void judge_input(struct submission *s)
{
	const struct submit_options *options = s->run.options;

	accidents_end_input(s->accidents, s->counts);
	apply_guards(s, AFTER_READING);
	kinds_warn(&s->kinds, s->run.ctx);
	notices_report(s->notices);
	s->counts->changed_column = notices_changed_column(s->notices);
	spool_finish(s->spool);
	forecast_finish(s->forecast);
	if (!options->is_dry_run) {
		if (forecast_n_jobs(s->forecast))
			send_check_topic(&s->run);
		record_unchanged_rows(s->items);
	}
	absent_find_other_versions(s->items, s->doubts);
	doubts_find_emailed_addresses(s->doubts);
	absent_add(s->items, s->counts);
	apply_guards(s, AFTER_ABSENT_ROWS);
	earlier_reviews_plan(s->items);
}

/* ---- 3. and 4. the submission and its result ---- */

static void put_counts(const struct submission *s, struct json_out *o)
{
	json_put_int(o, "read", s->counts->n_read);
	if (s->counts->n_rows > s->counts->n_read)
		json_put_int(o, "grouped_rows", s->counts->n_rows);
	if (s->counts->n_hidden)
		json_put_int(o, "hidden_rows", s->counts->n_hidden);
	json_put_int(o, "sent", s->deliveries.n_sent);
	counts_put(s->counts, o);
	json_put_int(o, "undelivered", s->deliveries.n_undelivered);
	if (s->deliveries.n_undelivered)
		json_put_str(o, "delivery_error", str_c(s->deliveries.first_error.text));
	if (s->kinds.has_standard)
		json_put_raw(o, "kinds", kinds_json(&s->kinds));
	if (s->recorder.holds.has_any) {
		json_put_bool(o, "hold", true);
		json_put_str(o, "held_batch", s->recorder.holds.held_batch);
	}
}

static void rehearse(struct submission *s, struct json_out *o)
{
	record_rehearse(&s->recorder);
	tally_items(s->items, s->counts);
	put_counts(s, o);
	forecast_put(s->forecast, o);
	s->result->forecast = forecast_describe(s->forecast);
	json_open(o, "addresses", '{');
	addresses_finish(&s->counts->addresses, o);
	json_close(o, '}');
	if (!s->counts->preview)
		return;
	json_put_bool(o, "can_complete", s->counts->can_complete);
	json_put_bool(o, "affects_doubts", doubts_have_effect(s->doubts));
	preview_put(s->counts->preview, o);
	s->result->rows = preview_rows(s->counts->preview);
}

static void record_and_send(struct submission *s, struct json_out *o)
{
	const int64_t n_jobs = forecast_n_jobs(s->forecast);

	s->recorder.sets_budget = forecast_sets_budget(s->forecast);
	record_submission(&s->recorder);
	tally_items(s->items, s->counts);
	if (n_jobs || s->run.options->has_budget)
		context_note(s->run.ctx, "%s", forecast_describe(s->forecast).p);
	s->deliveries = send_jobs(&s->recorder, n_jobs);
	put_counts(s, o);
}

/* A temporary failure takes precedence over invalid input, so that a scheduler retries. */
static int exit_status_of(const struct submission *s, int of_wait)
{
	if (s->deliveries.n_undelivered || s->counts->n_unread || of_wait == EXIT_TEMPORARY)
		return EXIT_TEMPORARY;
	if (s->counts->has_paused_emails || of_wait == EXIT_PAUSED)
		return EXIT_PAUSED;
	return s->counts->n[TALLY_invalid] ? EXIT_DATA : of_wait;
}

static int run_steps(struct context *ctx, void *state)
{
	struct submission *s = state;
	const struct submit_options *options = s->run.options;
	int of_wait = EXIT_DONE;

	begin(s);
	read_input(s);
	judge_input(s);
	struct json_out *counts = list_new(&s->run, '{');

	if (options->is_dry_run)
		rehearse(s, counts);
	else
		record_and_send(s, counts);
	if (options->waits && !options->is_dry_run) {
		ctx->consequence = "the jobs were submitted, but their progress is unknown";
		of_wait = await_jobs(&s->run, s->recorder.number, s->recorder.holds.other, counts);
	}
	ctx->consequence = nullptr;
	s->result->counts = context_keep(ctx, json_or_null(str_c(list_end(counts))));
	if (!s->result->counts)
		BUG("submit produced invalid JSON");
	return exit_status_of(s, of_wait);
}

bool submit(struct context *ctx, const struct submit_options *options, struct submit_result *result)
{
	struct submission s = {.run = {.ctx = ctx, .options = options}, .result = result};

	*result = (struct submit_result){0};
	result->status = context_try(ctx, run_steps, &s);
	progress_clear(&ctx->progress);
	run_close(&s.run);
	if (!ctx->failure.status)
		return true;
	pg_free(ctx->pg); /* which ends any transaction */
	ctx->pg = nullptr;
	return false;
}
