/*
 * batch/submit/read.c - checks each row of the files, makes its item, and fills chunks with them.
 *
 * Of the valid rows with one id, the first with the highest revision counts. A row that is filtered
 * out or invalid counts only if its id has no valid row, and a hidden one only if it has no other.
 */
#include "read.h"

#include "base/core/array.h"
#include "base/os/clock.h"
#include "base/time/duration.h"
#include "base/time/timestamp.h"
#include "base/time/zone.h"
#include "batch_api.h"
#include "core/job/content.h"
#include "core/job/meaning.h"
#include "core/job/value_doubts.h"
#include "core/job/variables.h"
#include "lookup.h"
#include "mapping/filter.h"
#include "mapping/opt_out.h"

#include <sys/stat.h>
#include <unistd.h>

/* A date that is further ahead, such as 9999-12-31, stands for "never". */
enum { EXPIRY_DAYS_MAX = 3650 };

struct reader {
	struct run *run;
	struct items *items;
	struct counts *counts;
	struct doubts *doubts;
	struct invalid_rows *invalid_rows;
	struct notices *notices;
	struct jobfile *files; /* NULL after their end */
	int64_t all_bytes;
	bool *is_again_id_found;
	struct chunk *chunk;		 /* the current one */
	const struct jobfile_line *line; /* likewise */
};

/* ---- one line ---- */

static struct item item_of(struct reader *r, const struct job_line *line, enum row_kind kind)
{
	struct item item = {.row.profile = line->profile ? line->profile : r->run->profile,
			    .row.source = items_name(r->items, line->job.source),
			    .row.is_consent_blank = r->line->findings.is_consent_blank,
			    .row.is_id_made = line->is_id_made,
			    .row.unformatted_id =
				    arena_str(r->run->arena, r->line->unformatted_id).p,
			    .row.given_batch = items_name(r->items, line->job.batch),
			    .row.row_no = r->line->row_no,
			    .row.file = r->line->file,
			    .row.kind = kind};

	item_identify(&item, line->job.source, line->job.id);
	return item;
}

/* The values of a row that is not valid may still contradict the output of its id. */
static void compare_with_output(struct reader *r, struct item *item)
{
	const struct str message = r->line->content.p ? r->line->content : r->line->text;

	if (item_follows_changes(item) && item->row.kind != KIND_hidden)
		chunk_add_dropped(r->chunk, item,
				  (struct newer_row){item->row.profile, .message = message});
}

/* An invalid row stops an unsent email, as it cancels a pending job. Only a value below its `min`
 * is compared with the email first, because it may be a count of days that has run down. */
static void judge_invalid(struct reader *r, struct item *item)
{
	const struct jobfile_line *line = r->line;

	if (item->row.kind != KIND_invalid || !item->row.profile->send)
		return;
	if (line->job && strcmp(line->why.code, "below_min") == 0)
		chunk_add_dropped(r->chunk, item,
				  (struct newer_row){item->row.profile, line->text, r->run->day,
						     .is_invalid = true});
	else
		item->row.email_effect = STOPS_EMAIL;
}

/* A made id is the hash of the row's values, so a row that is no job can still name one. */
static bool needs_made_id(const struct reader *r, enum row_kind kind)
{
	return kind == KIND_hidden || (kind == KIND_filtered && r->run->profile->send);
}

/* Notes that the id of @line needs no output, and returns its item. NULL: it has no id. */
static struct item *add_unwanted(struct reader *r, const struct job_line *line, enum row_kind kind)
{
	if (!line->job.id.p || !line->job.source.p ||
	    (line->is_id_made && !needs_made_id(r, kind) && !r->line->findings.opt_out) ||
	    settings_reserve(&r->run->ctx->settings, &line->job, nullptr))
		return nullptr;
	struct item item = item_of(r, line, kind);
	struct item *known = items_find(r->items, item.row.first_key);

	if (known && known->row.kind == KIND_hidden && kind != KIND_hidden)
		known = nullptr;
	struct item *found = known ? known : items_add(r->items, &item);

	if (!known) {
		compare_with_output(r, found);
		judge_invalid(r, found);
	}
	found->row.has_filtered_row |= kind == KIND_filtered;
	if (!r->line->is_id_doubtful) /* or it may be the value of another column */
		found->row.id = arena_str(r->run->arena, line->job.id).p;
	return found;
}

/* Whether a condition has dropped the row that is neither an opt-out nor a mark of sending. */
static bool is_deselected(const struct input *input, const struct filter_findings *findings)
{
	bool is_dropped = false;

	for (int i = 0; i < input->n_filter; i++) {
		if (!(findings->failed & 1U << i))
			continue;
		if (input->filter[i].role == FILTER_OPTS_OUT)
			return false;
		is_dropped |= input->filter[i].role == FILTER_SELECTS;
	}
	return is_dropped && !findings->is_opt_out_unreadable;
}

/* Notes what a row that is not valid means for an unsent email of its @item. */
static void judge_unwanted(struct reader *r, struct item *item)
{
	struct chunk *chunk = r->chunk;
	const struct jobfile_line *line = r->line;
	const bool is_first = item->row.row_no == line->row_no && item->row.file == line->file;

	if (item->row.kind == KIND_valid || !item->row.profile->send)
		return;
	item->row.is_grouped = line->n_rows > 1;
	if (is_first && line->unmarked.p) {
		chunk_add_dropped(chunk, item,
				  (struct newer_row){item->row.profile, line->unmarked, r->run->day,
						     .is_unmarked = true});
	} else if (unsent_is_forbidden(chunk->arena, chunk->input, &line->findings)) {
		const bool only_deselects =
			(is_first || item->row.email_effect == DESELECTS_EMAIL) &&
			is_deselected(chunk->input, &line->findings);

		item->row.email_effect = only_deselects ? DESELECTS_EMAIL : STOPS_EMAIL;
		item->plan.is_known = false;
	} else if (is_first && line->findings.failed && line->content.p) {
		chunk_add_dropped(chunk, item,
				  (struct newer_row){item->row.profile, line->content, r->run->day,
						     chunk->input,
						     .failed = line->findings.failed});
	}
}

/* Like add_unwanted(), for a row that has not become a message. */
static struct item *add_unwanted_row(struct reader *r, enum row_kind kind)
{
	const bool opts_out = r->line->findings.opt_out && r->line->content.p;
	struct item *first = nullptr;

	for (size_t i = 0; i < ARRAY_LEN(r->line->identity); i++) {
		const bool is_refusal = opts_out && i == 0;
		struct str identity = r->line->identity[i];
		struct job_line line = {0};
		struct err unused;

		if (!identity.p && (is_refusal || (i == 0 && needs_made_id(r, kind))))
			identity = r->line->content;
		if (!identity.p)
			continue;
		const enum dead_reason reason =
			job_line_read(r->chunk->arena, r->run->ctx->profiles, &r->run->defaults,
				      identity, &line, &unused);
		struct item *item = add_unwanted(r, &line, kind);

		if (item && line.is_id_made && reason == DEAD_NONE && item->row.kind != KIND_valid)
			meaning_of_job(r->chunk->arena, &line.job, item->row.meaning_sha);
		if (is_refusal)
			doubts_add_refusal(r->doubts, r->chunk->arena, r->line, &line.job);
		if (item && !first && kind != KIND_hidden)
			judge_unwanted(r, item);
		first = first ? first : item;
	}
	return first;
}

/* Returns a number other than 0. */
static uint32_t hash_of_values(struct str message)
{
	return (uint32_t)str_hash(message) | 1;
}

static void add_filtered(struct reader *r)
{
	const struct jobfile_line *line = r->line;
	const uint32_t filtered_by = filter_without_date_bounds(line->input, line->findings.failed);
	struct item *item = add_unwanted_row(r, KIND_filtered);

	invalid_add(r->invalid_rows, r->chunk->arena, line, item, "filtered", &line->why);
	/* A row that is only not due yet may still get a job, so its values matter. */
	if (item && item->row.kind == KIND_filtered)
		item->row.drop_hash |= filtered_by ? filtered_by : hash_of_values(line->content);
	if (item && filtered_by)
		doubts_add_filtered(r->doubts, r->chunk->arena, item, line);
}

/* @same_id_row_no is as for preview_invalid(). */
static void reject(struct reader *r, struct item *id, const char *reason, const struct err *why,
		   int64_t same_id_row_no)
{
	const struct str message = r->line->content.p ? r->line->content : r->line->text;

	if (id && id->row.kind == KIND_invalid && strcmp(why->code, "below_min") == 0) {
		id->row.is_below_min = true;
		id->row.drop_hash = hash_of_values(message);
	}
	invalid_add(r->invalid_rows, r->chunk->arena, r->line, id, reason, why);
	run_log_row(r->run, r->line->file, r->line->row_no, reason, why->text);
	if (r->counts->preview)
		preview_invalid(r->counts->preview, why, same_id_row_no);
}

/* Counts an item whose identity came earlier in the input, as @first. */
static void count_repeat(struct reader *r, struct item *first, const struct item *item,
			 const struct job_line *line)
{
	const bool is_same = memcmp(first->row.sha, item->row.sha, SHA_BYTES) == 0 ||
			     memcmp(first->row.meaning_sha, item->row.meaning_sha, SHA_BYTES) == 0;
	struct err why;

	(void)ERR_CODE(&why, false, "same_id", "%s:%lld %s", run_file_name(r->run, first->row.file),
		       (long long)first->row.row_no,
		       is_same ? "is the same" : "has the same id but different content");
	if (!is_same) {
		doubts_add_same_id(r->doubts, first, item, line);
		reject(r, add_unwanted(r, line, KIND_invalid), dead_names[DEAD_conflict], &why,
		       first->row.row_no);
		return;
	}
	counts_add(r->counts, TALLY_repeated, item);
	/* Identical rows without an id may be meant for two recipients, so warn. */
	if (line->is_id_made)
		run_log_row(r->run, item->row.file, item->row.row_no, "duplicate", why.text);
}

/* Applies --hold and the hold of late emails, and requires a batch for any hold. Afterward,
 * job.is_held means that one of those or the line asked for it, which is stricter than a profile's
 * hold; see submit_hold. */
static enum dead_reason check_hold(const struct reader *r, struct job_line *line, struct err *err)
{
	const bool is_late_email = r->run->is_late && line->profile->send;

	line->job.is_held |= r->run->options->holds || is_late_email;

	struct job settled = line->job;

	if (job_settle_hold(&settled, line->profile, err) == DEAD_NONE)
		return DEAD_NONE;
	return ERR_IN(err, DEAD_missing_field, "batch", "missing; %s needs one, so %s",
		      r->run->options->holds ? "--hold"
		      : is_late_email	     ? "the hold for a day before yesterday"
		      : line->job.is_held    ? "`hold`"
					     : "the profile's `hold`",
		      r->run->defaults.batch.p ? "add it to the event's data" : "add --batch NAME");
}

/* Rejects a job whose text would have another day than the filter. */
static enum dead_reason check_day(const struct reader *r, const struct job_line *line,
				  struct err *err)
{
	if (line->named_day.p && !str_eq(line->named_day, r->run->day))
		return ERR_IN(err, DEAD_conflict, "submission_day",
			      "is another day; submit this line with --today %s",
			      line->named_day.p);
	if (r->run->defaults.today.p && !line->job.today_variable)
		return ERR_IN(err, DEAD_conflict, "variables." TODAY_VARIABLE,
			      "would override --today; remove or rename this variable");
	return DEAD_NONE;
}

/* Rejects a valid job that does not fit the command's options. */
static enum dead_reason check_options(struct reader *r, struct job_line *line, struct err *err)
{
	if (settings_reserve(&r->run->ctx->settings, &line->job, err))
		return DEAD_out_of_range;
	enum dead_reason reason = check_day(r, line, err);

	if (reason == DEAD_NONE)
		reason = check_hold(r, line, err);
	/* --batch overrides the batch of every job except a CloudEvent. */
	if (reason == DEAD_NONE &&
	    (r->run->options->has_budget || r->run->options->waits || r->run->options->again ||
	     r->run->options->n_again_id) &&
	    !str_eq(line->job.batch, r->run->defaults.batch))
		reason = ERR_SET(err, DEAD_conflict,
				 "%s would not cover this event; set its batch to match --batch",
				 r->run->options->has_budget ? "--budget"
				 : r->run->options->waits    ? "--wait"
							     : "--again");
	return reason;
}

/* Whether --again-id names this id. Notes the options that do. */
static bool asks_again(struct reader *r, struct str id)
{
	bool is_named = false;

	for (int i = 0; i < r->run->options->n_again_id; i++)
		if (str_is(id, r->run->options->again_id[i]))
			is_named = r->is_again_id_found[i] = true;
	return is_named;
}

/* An email about an appointment that passed `at_least: today` expires when that day ends. */
static void set_expiry(const struct reader *r, struct job_line *line)
{
	const struct run *run = r->run;
	struct buf text = BUF(SIZE_MAX / 2);
	int64_t wall_s;

	if (!r->line->input || !line->profile->send || line->job.not_after_ms ||
	    run->options->today ||
	    !timestamp_read_day(filter_last_day(r->chunk->input, &line->job), &wall_s))
		return;
	/* The offset at the end of the day is looked up by way of a first guess at that moment. */
	const struct zone *zone = zone_find(str_c(run->ctx->settings.time_zone));
	const int64_t last_wall_s = wall_s + DAY_S - 1;
	const int64_t guess_s = last_wall_s - zone_offset(zone, last_wall_s);
	const int64_t last_s = last_wall_s - zone_offset(zone, guess_s);

	if (last_s > clock_unix_ms() / 1000 + EXPIRY_DAYS_MAX * (int64_t)DAY_S)
		return;
	line->job.not_after_ms = 1000 * last_s;
	timestamp_write(&text, line->job.not_after_ms);
	const struct str value = json_quote(r->chunk->arena, arena_take(r->chunk->arena, &text));

	line->value = message_with_members(r->chunk->arena, line->value,
					   (const char *const[]){"not_after", nullptr}, &value);
}

static void add_valid(struct reader *r, struct job_line *line)
{
	set_expiry(r, line);
	if (r->run->options->batch_api)
		batch_api_apply(r->chunk->arena, line);
	struct item item = item_of(r, line, KIND_valid);

	item.row.named_revision = line->job.revision;
	item.row.has_revision = line->has_revision;
	item.row.has_time = !line->job.not_after_ms || line->job.not_after_ms > clock_unix_ms();
	item.row.asks_for_hold = line->job.is_held;
	item.row.is_grouped = r->line->n_rows > 1;
	item.row.recipients = addresses_of_job(r->run->arena, item.row.profile, &line->job);
	item.row.person = item.row.recipients ? item.row.recipients
					      : arena_str(r->run->arena, line->job.data_subject).p;
	item.row.email_effect = item.row.profile->send ? STOPS_EMAIL : LEAVES_EMAIL;
	/* An earlier day's data cannot end an opt-out. */
	if (opt_out_is_tested(item.row.profile) && !r->run->is_past)
		item.row.campaign =
			items_name(r->items, opt_out_campaign(item.row.profile, line->job.source));
	memcpy(item.row.sha, line->sha, SHA_BYTES);
	meaning_of_job(r->chunk->arena, &line->job, item.row.meaning_sha);
	item.row.asks_again = asks_again(r, line->job.id);
	struct item *known = items_find(r->items, item.row.first_key);

	item.row.has_filtered_row = known && known->row.has_filtered_row;
	if (item.row.asks_again || item.row.has_filtered_row || r->counts->preview)
		item.row.id = arena_str(r->run->arena, line->job.id).p;
	if (r->counts->preview)
		item.row.name =
			lookup_variable(r->run->arena, item.row.profile, &line->job, VARIABLE_NAME)
				.p;
	notices_add_valid(r->notices, &item, &line->job);
	r->items->n_without_id += line->is_id_made;
	if (known && known->row.kind == KIND_valid) {
		if (known->row.named_revision == item.row.named_revision) {
			count_repeat(r, known, &item, line);
			return;
		}
		counts_add(r->counts, TALLY_repeated, &item); /* whichever has the lower revision */
		if (known->row.named_revision > item.row.named_revision)
			return;
	}
	if (r->counts->preview)
		preview_valid(r->counts->preview, line);
	value_doubts_count_past(r->run->arena, &r->items->past_dates, item.row.file, &line->job,
				line->profile);
	chunk_add(r->chunk, items_add(r->items, &item), line, r->line->unmarked);
}

static void process_job(struct reader *r)
{
	struct job_line *line = r->line->job;
	struct err err = r->line->why;
	enum dead_reason reason = r->line->reason;
	/* A forgotten option must not cancel the jobs of rows that have nothing wrong with them. */
	const enum row_kind if_rejected =
		reason == DEAD_NONE || r->line->bypasses_filter ? KIND_ignored : KIND_invalid;

	notices_add_ignored(r->notices, &line->job);
	if (reason == DEAD_NONE)
		reason = check_options(r, line, &err);
	if (reason == DEAD_NONE)
		add_valid(r, line);
	else
		reject(r, add_unwanted(r, line, if_rejected), dead_names[reason], &err, 0);
}

/* ---- marks of sending ---- */

/* The mark on a row is about an email that never left, if that is outdated now or was stopped. */
static bool has_void_mark(const struct item *item)
{
	return item->row.kind == KIND_filtered &&
	       (item->plan.email_state == EMAIL_stopped ||
		(item->plan.action == ACTION_stop && item->plan.email_state != EMAIL_in_flight));
}

/* Lets a row that was counted as filtered take its job after all, unless it is invalid. */
static void ignore_mark(struct reader *r, struct item *filtered, struct str message)
{
	const struct jobfile_line row = {.file = filtered->row.file,
					 .row_no = filtered->row.row_no,
					 .n_rows = 1 + filtered->row.is_grouped,
					 .text = message,
					 .findings.is_consent_blank =
						 filtered->row.is_consent_blank,
					 .input = r->chunk->input};
	struct job_line line = {0};
	struct err unused;

	r->line = &row;
	if (job_line_read(r->chunk->arena, r->run->ctx->profiles, &r->run->defaults, message, &line,
			  &unused) == DEAD_NONE &&
	    (!line.profile->input || !line.profile->input->n_filter ||
	     str_eq(line.profile->name, r->run->profile->name)) &&
	    check_options(r, &line, &unused) == DEAD_NONE) {
		r->counts->n[TALLY_filtered]--;
		filtered->row.has_filtered_row = false;
		add_valid(r, &line);
	}
	r->line = nullptr;
}

void read_void_marks(struct reader *r)
{
	struct chunk *chunk = r->chunk;

	for (int i = 0; i < chunk->n_dropped; i++)
		if (chunk->dropped_row[i].is_unmarked && has_void_mark(chunk->dropped[i]))
			ignore_mark(r, chunk->dropped[i], chunk->dropped_row[i].message);
}

/* ---- IDs of other profiles ---- */

void read_reject_foreign_ids(struct reader *r)
{
	const struct chunk *chunk = r->chunk;
	struct err why;

	(void)ERR_CODE(&why, false, "other_profile",
		       "another profile has used this id for someone else; give each profile a "
		       "`campaign` of its own, or submit with --source NAME");
	for (int i = 0; i < chunk->n; i++) {
		struct item *item = chunk->item[i];

		if (item->plan.action != ACTION_foreign)
			continue;
		const struct jobfile_line row = {.file = item->row.file,
						 .row_no = item->row.row_no,
						 .text = chunk->line[i].value};

		item->row.kind = KIND_ignored;
		item->row.id = arena_str(r->run->arena, chunk->line[i].job.id).p;
		item->plan.action = ACTION_none;
		r->line = &row;
		if (r->counts->preview)
			preview_line(r->counts->preview, JOBFILE_BAD_JOB, &row);
		reject(r, item, dead_names[DEAD_conflict], &why, 0);
		r->line = nullptr;
	}
}

/* ---- the files ---- */

static void take_line(struct reader *r, enum jobfile_result got, const struct jobfile_line *line)
{
	r->line = line;
	if (r->counts->preview)
		preview_line(r->counts->preview, got, line);
	r->counts->n_rows += line->n_rows;
	r->counts->n_read +=
		got != JOBFILE_NOTE && got != JOBFILE_IO_ERROR && got != JOBFILE_HIDDEN;
	r->counts->n_hidden += line->n_hidden;
	r->counts->n_unread += got == JOBFILE_IO_ERROR;
	r->counts->n[TALLY_filtered_in_groups] += line->n_filtered;
	if (line->job)
		process_job(r);
	else if (got == JOBFILE_FILTERED)
		add_filtered(r);
	else if (got == JOBFILE_HIDDEN)
		invalid_note_hidden(r->run, r->chunk->arena, line,
				    add_unwanted_row(r, KIND_hidden));
	else if (got == JOBFILE_NOTE)
		run_log(r->run, run_file_name(r->run, line->file), line->why.text);
	else if (got == JOBFILE_IO_ERROR)
		run_log_row(r->run, line->file, line->row_no, "cannot read the rest of the file",
			    line->why.text);
	else
		reject(r, add_unwanted_row(r, KIND_invalid), line->error, &line->why, 0);
}

/* Returns 0 if any size is unknown, as for a pipe. */
static int64_t size_of_all(const struct submit_options *options)
{
	int64_t all_bytes = 0;
	struct stat st;

	for (int i = 0; i < options->n_file; i++) {
		bool is_stdin = strcmp(options->file[i], "-") == 0;
		if ((is_stdin ? fstat(STDIN_FILENO, &st) : stat(options->file[i], &st)) != 0 ||
		    !S_ISREG(st.st_mode))
			return 0;
		all_bytes += st.st_size;
	}
	return all_bytes;
}

static void close_files(void *reader)
{
	struct reader *r = reader;

	if (r->files)
		jobfile_close(r->files);
	r->files = nullptr;
}

struct reader *read_open(struct items *items, struct counts *counts, struct doubts *doubts,
			 struct invalid_rows *invalid_rows, struct notices *notices)
{
	struct run *run = items->run;
	const struct submit_options *options = run->options;
	struct reader *r = arena_alloc(run->arena, sizeof(*r));

	*r = (struct reader){run,
			     items,
			     counts,
			     doubts,
			     invalid_rows,
			     notices,
			     .all_bytes = size_of_all(options)};
	r->is_again_id_found = arena_array(run->arena, bool, options->n_again_id);
	r->files = jobfile_open(&(struct jobfile_options){.path = options->file,
							  .n_path = options->n_file,
							  .format = options->format,
							  .answers = options->answers,
							  .profile = run->profile,
							  .profiles = run->ctx->profiles,
							  .defaults = run->defaults,
							  .day = run->day});
	run_own(run, r, close_files);
	return r;
}

bool read_chunk(struct reader *r, struct chunk *chunk)
{
	struct context *ctx = r->run->ctx;
	struct jobfile_line line;
	enum jobfile_result got;

	if (!r->files)
		return false;
	r->chunk = chunk;
	while ((got = jobfile_next(r->files, chunk->arena, &line)) != JOBFILE_END) {
		take_line(r, got, &line);
		r->line = nullptr;
		progress_show(&ctx->progress, jobfile_bytes(r->files), r->all_bytes, "%lld read",
			      (long long)r->counts->n_read);
		if (chunk_is_full(chunk))
			return true;
	}
	if (jobfile_check_formats(r->files, &ctx->err) != ST_OK)
		context_fail_with(ctx, EXIT_DATA, &ctx->err);
	r->items->is_whole = jobfile_is_whole(r->files);
	r->counts->filtered_by = jobfile_filtered_by(r->files, r->run->arena);
	jobfile_sha(r->files, r->items->sha);
	close_files(r);
	return true;
}

void read_check_again_ids(const struct reader *r)
{
	struct context *ctx = r->run->ctx;

	for (int i = 0; i < r->run->options->n_again_id; i++) {
		if (r->is_again_id_found[i])
			continue;
		(void)ERR_CODE(&ctx->err, false, "unknown_again_id",
			       "cannot write \"%s\" again: no valid row has this id",
			       r->run->options->again_id[i]);
		context_fail_with(ctx, EXIT_DATA, &ctx->err);
	}
}
