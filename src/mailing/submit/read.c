/*
 * mailing/submit/read.c - reads the input files, and collects their jobs in chunks.
 *
 * Of the valid rows with one id, the first with the highest revision counts. A row that is filtered
 * out or invalid counts only if its id has no valid row, so those are planned at the end.
 */
#include "submit.h"

#include "base/core/array.h"
#include "base/core/memory.h"
#include "base/os/clock.h"
#include "core/job/content.h"
#include "core/job/value_doubts.h"
#include "core/job/variables.h"
#include "mapping/opt_out.h"

#include <sys/stat.h>
#include <unistd.h>

struct reader {
	struct submit *submit;
	struct chunk chunk;
	const struct jobfile_line *line; /* the current one */
	bool *is_option_found;		 /* for each option of the command; see asks_again() */
};

/* ---- one line ---- */

static struct item item_of(struct reader *r, const struct job_line *line, enum row_kind kind)
{
	struct item item = {.profile = line->profile ? line->profile : r->submit->config->profile,
			    .source = rows_batch_name(r->submit, line->job.source),
			    .is_id_made = line->is_id_made,
			    .given_batch = rows_batch_name(r->submit, line->job.batch),
			    .row_no = r->line->row_no,
			    .file = r->line->file,
			    .kind = kind};

	rows_identify(&item, line->job.source, line->job.id);
	return item;
}

/* The values of a row that is not valid may still contradict the output of its id. */
static void compare_with_output(struct reader *r, struct item *item)
{
	struct chunk *chunk = &r->chunk;
	const struct str message = r->line->content.p ? r->line->content : r->line->text;

	if (!item_follows_changes(item))
		return;
	chunk->dropped[chunk->n_dropped] = item;
	chunk->dropped_row[chunk->n_dropped++] =
		(struct newer_row){item->profile, .message = arena_str(chunk->arena, message)};
}

/* Notes that the id of @line needs no output, and returns its item. NULL: it has no id. */
static struct item *add_unwanted(struct reader *r, const struct job_line *line, enum row_kind kind)
{
	/* A made id is the hash of the row's values, so a filtered row can name an email. */
	const bool names_email = kind == KIND_filtered && r->submit->config->profile->send;

	if (!line->job.id.p || !line->job.source.p ||
	    (line->is_id_made && !names_email && !r->line->findings.opt_out) ||
	    settings_reserve(r->submit->config->settings, &line->job, NULL))
		return NULL;
	struct item item = item_of(r, line, kind);
	struct item *known = rows_find(r->submit, item.first_key);
	struct item *found = known ? known : rows_add(r->submit, &item);

	if (!known)
		compare_with_output(r, found);
	found->has_filtered_row |= kind == KIND_filtered;
	if (!r->line->is_id_doubtful) /* or it may be the value of another column */
		found->id = arena_str(r->submit->arena, line->job.id).p;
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
	struct chunk *chunk = &r->chunk;
	const struct jobfile_line *line = r->line;
	const bool is_first = item->row_no == line->row_no && item->file == line->file;

	if (item->kind == KIND_valid || !item->profile->send)
		return;
	item->is_grouped = line->n_rows > 1;
	if (is_first && line->unmarked.p) {
		chunk->dropped[chunk->n_dropped] = item;
		chunk->dropped_row[chunk->n_dropped++] =
			(struct newer_row){item->profile, arena_str(chunk->arena, line->unmarked),
					   r->submit->day, .is_unmarked = true};
	} else if (unsent_is_forbidden(chunk->arena, chunk->input, &line->findings)) {
		item->is_deselected = (is_first || item->is_deselected) &&
				      is_deselected(chunk->input, &line->findings);
		item->stops_email = true;
		item->is_planned = false;
	} else if (is_first && line->findings.failed && line->content.p) {
		chunk->dropped[chunk->n_dropped] = item;
		chunk->dropped_row[chunk->n_dropped++] = (struct newer_row){
			item->profile, arena_str(chunk->arena, line->content), r->submit->day,
			chunk->input, .failed = line->findings.failed};
	}
}

/* Like add_unwanted(), for a row that has not become a message. */
static struct item *add_unwanted_row(struct reader *r, enum row_kind kind)
{
	const struct submit_config *config = r->submit->config;
	const bool opts_out = r->line->findings.opt_out && r->line->content.p;
	struct item *first = NULL;

	for (size_t i = 0; i < ARRAY_LEN(r->line->identity); i++) {
		const bool is_refusal = opts_out && i == 0;
		struct str identity = r->line->identity[i];
		struct job_line line = {0};
		struct err unused;

		if (!identity.p &&
		    (is_refusal || (i == 0 && kind == KIND_filtered && config->profile->send)))
			identity = r->line->content;
		if (!identity.p)
			continue;
		const enum dead_reason ignored =
			job_line_read(r->chunk.arena, config->profiles, &config->defaults, identity,
				      &line, &unused);
		struct item *item = add_unwanted(r, &line, kind);

		(void)ignored;
		if (is_refusal)
			doubts_add_refusal(r->submit, r->chunk.arena, r->line, &line.job);
		if (item && !first)
			judge_unwanted(r, item);
		first = first ? first : item;
	}
	return first;
}

/* @same_id_row_no is as for preview_invalid(). */
static void reject(struct reader *r, struct item *id, const char *reason, const struct err *why,
		   int64_t same_id_row_no)
{
	struct submit *s = r->submit;

	invalid_add(s, r->chunk.arena, r->line, id, reason, why);
	submit_log(s, &(struct item){.file = r->line->file, .row_no = r->line->row_no}, reason,
		   why->text);
	if (s->config->preview)
		preview_invalid(s->config->preview, why, same_id_row_no);
}

/* Rows with 540 and 540.00 ask for the same output. */
static uint64_t typed_hash(struct arena *a, const struct job_line *line)
{
	struct digest *digest = digest_begin("draftmill/typed/1");
	uint8_t sha[SHA_BYTES];
	uint64_t hash;

	content_sha(message_with_members(a, line->value, (const char *const[]){"variables", NULL},
					 &STR_OF("{}")),
		    sha);
	digest_bytes(digest, (struct str){(const char *)sha, SHA_BYTES});
	for (int i = 0; i < line->job.n_variable; i++) {
		const struct variable *v = &line->job.variable[i].typed;

		digest_bytes(digest, v->name);
		digest_bytes(digest, v->exact.p ? v->exact : v->value);
		digest_bytes(digest, v->currency);
	}
	digest_end(digest, sha);
	memcpy(&hash, sha, sizeof(hash));
	return hash;
}

/* Counts an item whose identity came earlier in the input, as @first. */
static void count_repeat(struct reader *r, struct item *first, const struct item *item,
			 const struct job_line *line)
{
	struct submit *s = r->submit;
	const bool is_same = memcmp(first->sha, item->sha, SHA_BYTES) == 0 ||
			     first->typed_hash == item->typed_hash;
	struct err why;

	(void)ERR_CODE(&why, false, "same_id", "%s:%lld %s", submit_file_name(s, first->file),
		       (long long)first->row_no,
		       is_same ? "is the same" : "has the same id but different content");
	if (!is_same) {
		doubts_add_same_id(s, first, item, line);
		reject(r, add_unwanted(r, line, KIND_invalid), dead_names[DEAD_conflict], &why,
		       first->row_no);
		return;
	}
	tally_add(s, TALLY_repeated, item);
	/* Identical rows without an id may be meant for two recipients, so warn. */
	if (line->is_id_made)
		submit_log(s, item, "duplicate", why.text);
}

/* Applies --hold and the hold of late emails, and requires a batch for any hold. Afterward,
 * job.is_held means that one of those or the line asked for it, which is stricter than a profile's
 * hold; see submit_hold. */
static enum dead_reason check_hold(const struct submit *s, struct job_line *line, struct err *err)
{
	const struct submit_config *config = s->config;
	const bool is_late_email = s->is_late && line->profile->send;

	line->job.is_held |= config->holds || is_late_email;

	struct job settled = line->job;

	if (job_settle_hold(&settled, line->profile, err) == DEAD_NONE)
		return DEAD_NONE;
	return ERR_IN(err, DEAD_missing_field, "batch", "missing; %s needs one, so %s",
		      config->holds	  ? "--hold"
		      : is_late_email	  ? "the hold for a day before yesterday"
		      : line->job.is_held ? "`hold`"
					  : "the profile's `hold`",
		      config->defaults.batch.p ? "add it to the event's data" : "add --batch NAME");
}

/* Rejects a job whose text would have another day than the filter. */
static enum dead_reason check_day(const struct submit *s, const struct job_line *line,
				  struct err *err)
{
	if (line->named_day.p && !str_eq(line->named_day, s->day))
		return ERR_IN(err, DEAD_conflict, "submission_day",
			      "is another day; submit this line with --today %s",
			      line->named_day.p);
	if (s->config->defaults.today.p && !line->job.today_variable)
		return ERR_IN(err, DEAD_conflict, "variables." TODAY_VARIABLE,
			      "would override --today; remove or rename this variable");
	return DEAD_NONE;
}

/* Rejects a valid job that does not fit the command's options. */
static enum dead_reason check_options(struct reader *r, struct job_line *line, struct err *err)
{
	const struct submit_config *config = r->submit->config;

	if (settings_reserve(config->settings, &line->job, err))
		return DEAD_out_of_range;
	enum dead_reason reason = check_day(r->submit, line, err);

	if (reason == DEAD_NONE)
		reason = check_hold(r->submit, line, err);
	/* --batch overrides the batch of every job except a CloudEvent. */
	if (reason == DEAD_NONE &&
	    (config->has_budget || config->wait || config->again || config->has_again_ids) &&
	    !str_eq(line->job.batch, config->defaults.batch))
		reason = ERR_SET(err, DEAD_conflict,
				 "%s would not cover this event; set its batch to match --batch",
				 config->has_budget ? "--budget"
				 : config->wait	    ? "--wait"
						    : "--again");
	return reason;
}

/* Whether --again-id names this id. Notes the options that do. */
static bool asks_again(struct reader *r, struct str id)
{
	const struct context *ctx = r->submit->ctx;
	bool is_named = false;

	for (int i = 0; i < ctx->args->n_option; i++)
		if (strcmp(ctx->args->option[i].key, "again-id") == 0 &&
		    str_is(id, ctx->args->option[i].value))
			is_named = r->is_option_found[i] = true;
	return is_named;
}

static void add_valid(struct reader *r, struct job_line *line)
{
	struct submit *s = r->submit;

	if (s->config->batch_api)
		batch_api_apply(r->chunk.arena, line);
	struct item item = item_of(r, line, KIND_valid);

	item.named_revision = line->job.revision;
	item.has_revision = line->has_revision;
	item.has_time = !line->job.not_after_ms || line->job.not_after_ms > clock_unix_ms();
	item.asks_for_hold = line->job.is_held;
	item.is_grouped = r->line->n_rows > 1;
	item.recipients = addresses_of_job(s->arena, item.profile, &line->job);
	item.person =
		item.recipients ? item.recipients : arena_str(s->arena, line->job.data_subject).p;
	item.stops_email = item.profile->send != NULL;
	/* An earlier day's data cannot end an opt-out. */
	if (opt_out_is_tested(item.profile) && !s->is_past)
		item.campaign =
			rows_batch_name(s, opt_out_campaign(item.profile, line->job.source));
	memcpy(item.sha, line->sha, SHA_BYTES);
	item.typed_hash = typed_hash(r->chunk.arena, line);
	item.asks_again = asks_again(r, line->job.id);
	struct item *known = rows_find(s, item.first_key);

	item.has_filtered_row = known && known->has_filtered_row;
	if (item.asks_again || item.has_filtered_row || s->config->preview)
		item.id = arena_str(s->arena, line->job.id).p;
	if (s->config->preview)
		item.name = submit_variable(s, item.profile, &line->job, VARIABLE_NAME).p;
	notices_add_valid(s, &item, line);
	if (known && known->kind == KIND_valid) {
		if (known->named_revision == item.named_revision) {
			count_repeat(r, known, &item, line);
			return;
		}
		tally_add(s, TALLY_repeated, &item); /* whichever has the lower revision */
		if (known->named_revision > item.named_revision)
			return;
	}
	if (s->config->preview)
		preview_valid(s->config->preview, line);
	value_doubts_count_past(s->arena, &s->past_dates, item.file, &line->job, line->profile);
	r->chunk.unmarked[r->chunk.n] = arena_str(r->chunk.arena, r->line->unmarked);
	r->chunk.item[r->chunk.n] = rows_add(s, &item);
	r->chunk.line[r->chunk.n++] = *line;
}

static void process_job(struct reader *r)
{
	struct job_line *line = r->line->job;
	struct err err = r->line->why;
	enum dead_reason reason = r->line->reason;
	/* A forgotten option must not cancel the jobs of rows that have nothing wrong with them. */
	const enum row_kind if_rejected =
		reason == DEAD_NONE || r->line->bypasses_filter ? KIND_ignored : KIND_invalid;

	notices_add_ignored(r->submit, &line->job);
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
	return item->kind == KIND_filtered &&
	       (item->email_state == EMAIL_stopped ||
		(item->action == ACTION_stop && item->email_state != EMAIL_in_flight));
}

/* Lets a row that was counted as filtered take its job after all, unless it is invalid. */
static void ignore_mark(struct reader *r, struct item *filtered, struct str message)
{
	const struct submit_config *config = r->submit->config;
	const struct jobfile_line row = {.file = filtered->file,
					 .row_no = filtered->row_no,
					 .n_rows = 1 + filtered->is_grouped,
					 .text = message,
					 .input = r->chunk.input};
	struct job_line line = {0};
	struct err unused;

	r->line = &row;
	if (job_line_read(r->chunk.arena, config->profiles, &config->defaults, message, &line,
			  &unused) == DEAD_NONE &&
	    (!line.profile->input || !line.profile->input->n_filter ||
	     str_eq(line.profile->name, config->profile->name)) &&
	    check_options(r, &line, &unused) == DEAD_NONE) {
		r->submit->counts->n[TALLY_filtered]--;
		filtered->has_filtered_row = false;
		add_valid(r, &line);
	}
	r->line = NULL;
}

static void end_chunk(struct reader *r)
{
	struct chunk *chunk = &r->chunk;

	if (chunk->n_dropped) {
		rows_plan(r->submit, chunk->arena, chunk->dropped, chunk->n_dropped);
		emails_compare(r->submit, chunk->arena, chunk->dropped, chunk->dropped_row,
			       chunk->n_dropped);
		outputs_compare(r->submit, chunk->arena, chunk->dropped, chunk->dropped_row,
				chunk->n_dropped);
	}
	for (int i = 0; i < chunk->n_dropped; i++)
		if (chunk->dropped_row[i].is_unmarked && has_void_mark(chunk->dropped[i]))
			ignore_mark(r, chunk->dropped[i], chunk->dropped_row[i].message);
	chunk_end(chunk);
}

/* ---- the files ---- */

static void take_line(struct reader *r, enum jobfile_result got, const struct jobfile_line *line)
{
	struct submit *s = r->submit;

	r->line = line;
	if (s->config->preview)
		preview_line(s->config->preview, got, line);
	s->counts->n_rows += line->n_rows;
	s->counts->n_read += got != JOBFILE_NOTE && got != JOBFILE_IO_ERROR;
	s->counts->n_unread += got == JOBFILE_IO_ERROR;
	s->counts->n[TALLY_filtered_in_groups] += line->n_filtered;
	if (line->job)
		process_job(r);
	else if (got == JOBFILE_FILTERED)
		invalid_add(s, r->chunk.arena, line, add_unwanted_row(r, KIND_filtered), "filtered",
			    &line->why);
	else if (got == JOBFILE_NOTE)
		submit_log(s, NULL, submit_file_name(s, line->file), line->why.text);
	else if (got == JOBFILE_IO_ERROR)
		submit_log(s, &(struct item){.file = line->file, .row_no = line->row_no},
			   "cannot read the rest of the file", line->why.text);
	else
		reject(r, add_unwanted_row(r, KIND_invalid), line->error, &line->why, 0);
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

static bool is_unwanted(const struct item *item)
{
	return (item->kind == KIND_filtered || item->kind == KIND_invalid) && !item->is_planned;
}

void submit_read(struct submit *s)
{
	const struct submit_config *config = s->config;
	const int64_t all_bytes = size_of_all(config);
	struct jobfile *jobs = jobfile_open(&(struct jobfile_options){.path = config->file,
								      .n_path = config->n_file,
								      .format = config->format,
								      .profile = config->profile,
								      .profiles = config->profiles,
								      .defaults = config->defaults,
								      .day = s->day});
	const struct input columns = input_with_variables(
		s->arena, config->profile->input ? config->profile->input : &(struct input){0},
		config->profile);
	struct reader *r = mem_new(struct reader);
	struct jobfile_line line;
	enum jobfile_result got;

	r->submit = s;
	r->is_option_found = arena_array(s->arena, bool, s->ctx->args->n_option);
	r->chunk.submit = s;
	r->chunk.input = &columns;
	r->chunk.arena = arena_new();
	while ((got = jobfile_next(jobs, r->chunk.arena, &line)) != JOBFILE_END) {
		take_line(r, got, &line);
		if (chunk_is_full(&r->chunk))
			end_chunk(r);
		progress_show(&s->ctx->progress, jobfile_bytes(jobs), all_bytes, "%lld read",
			      (long long)s->counts->n_read);
	}
	if (jobfile_check_formats(jobs, &s->ctx->err) != ST_OK)
		context_fail_with(s->ctx, EXIT_DATA, &s->ctx->err);
	s->is_whole = jobfile_is_whole(jobs);
	s->counts->filtered_by = jobfile_filtered_by(jobs, s->arena);
	jobfile_close(jobs);
	end_chunk(r);
	for (int i = 0; i < s->ctx->args->n_option; i++)
		if (strcmp(s->ctx->args->option[i].key, "again-id") == 0 &&
		    !r->is_option_found[i]) {
			(void)ERR_CODE(&s->ctx->err, false, "unknown_again_id",
				       "cannot write \"%s\" again: no valid row has this id",
				       s->ctx->args->option[i].value);
			context_fail_with(s->ctx, EXIT_DATA, &s->ctx->err);
		}
	if (config->is_complete)
		absent_check_input(s);
	rows_plan_all(s, is_unwanted, false);
	look_alikes_resolve(s, &r->chunk);
	doubts_add_same_ids(s);
	arena_free(r->chunk.arena);
	free(r);
}
