/*
 * batch/submit/compare.c - compares the rows of the input with the jobs in the database, one
 * chunk at a time. This takes no locks, so record.c repeats it for the rows that change anything.
 */
#include "compare.h"

#include "core/job/content.h"
#include "core/job/meaning.h"
#include "core/job/variables.h"
#include "io/db/profile_store.h"
#include "list.h"

/* A worker must find the version that a job names, so it is stored before the job is sent. */
static void store_versions(const struct run *run, const struct chunk *chunk)
{
	struct context *ctx = run->ctx;

	for (int i = 0; i < chunk->n; i++) {
		const struct profile *profile = chunk->line[i].profile;

		if (!chunk_begins_profile(chunk, i))
			continue;
		const enum status status =
			run->options->is_dry_run
				? profile_require_active(ctx->pg, profile, &ctx->err)
				: profile_store(ctx->pg, profile, ctx->actor, &ctx->err);

		if (status == ST_INVALID)
			context_fail_with(ctx, EXIT_DATA, &ctx->err);
		context_check(ctx, status);
	}
}

static struct str under_profile(struct arena *a, struct str message, struct str profile)
{
	const struct str name = json_quote(a, profile);

	return message_with_members(a, message, (const char *const[]){"profile", nullptr}, &name);
}

/* The name of the profile is part of a job's content, but a row has not changed just because its
 * profile was copied or renamed. Returns whether any row must be planned again for that reason. */
static bool compare_under_owners(struct run *run, struct chunk *chunk, const struct str *owner)
{
	bool has_any = false;

	for (int i = 0; i < chunk->n; i++) {
		if (!chunk->item[i]->plan.is_foreign)
			continue;
		const struct job_line *line = &chunk->line[i];
		const struct str message = under_profile(chunk->arena, line->value, owner[i]);
		uint8_t *sha = arena_alloc(run->arena, 2 * SHA_BYTES);

		content_sha(message, sha);
		meaning_sha(message, variables_formatted_json(chunk->arena, &line->job),
			    sha + SHA_BYTES);
		chunk->item[i]->plan.compared_sha = sha;
		chunk->item[i]->plan.compared_meaning = sha + SHA_BYTES;
		has_any = true;
	}
	return has_any;
}

/* ---- grouped rows in another order ---- */

static bool had_plain_text(const struct run *run, struct arena *a, const struct job_line *line,
			   struct str sha)
{
	uint8_t plain[SHA_BYTES];

	content_sha(chunk_plain_message(a, line), plain);
	return memcmp(plain, sha.p, SHA_BYTES) == 0 && chunk_reads_plainly(run, a, line);
}

/* Finds the rows whose hash differs from their job's although their values do not:
 *  - A group has the same rows in another order.
 *  - A source has page breaks, which an earlier release left out of the hash.
 *  - An earlier release pruned the job, and kept only the hash of `84.5` where the row has `84.50`.
 * Such a row is compared by the job's hash instead. Returns whether any must be planned again. */
static bool compare_in_any_order(struct run *run, struct chunk *chunk)
{
	enum { POSITION, SHA, PROFILE, PAYLOAD, FORMATTED_VALUES, HAS_ONLY_TEXT };
	struct json_out *o = list_new(run, '[');
	bool has_reordered = false;

	for (int i = 0; i < chunk->n; i++) {
		const struct item *item = chunk->item[i];

		if (!item->plan.is_changed)
			continue;
		json_open(o, nullptr, '{');
		json_put_int(o, "n", i);
		list_put_key(o, "first_key", item_key(item));
		json_put_bool(o, "is_grouped", item->row.is_grouped);
		if (item->row.has_revision)
			json_put_int(o, "revision", item->row.named_revision);
		json_close(o, '}');
	}
	const struct pg_rows *jobs = list_query(run, o, SQL(submit_compared_jobs));

	for (int i = 0; i < pg_n(jobs); i++) {
		const int64_t at = pg_int(jobs, i, POSITION);
		const struct str sha = pg_bytes(jobs, chunk->arena, i, SHA);
		const struct str owner = pg_text(jobs, i, PROFILE);
		const struct str payload = pg_text(jobs, i, PAYLOAD);
		struct str message = chunk->line[at].value;

		if (owner.p && chunk->item[at]->plan.is_foreign)
			message = under_profile(chunk->arena, message, owner);
		const bool has_same_rows =
			chunk->item[at]->row.is_grouped &&
			(chunk_has_same_rows(chunk, message, sha, payload) ||
			 chunk_has_same_meanings(chunk, (int)at, message, payload,
						 pg_text(jobs, i, FORMATTED_VALUES)));

		if (!has_same_rows && !content_had_sha(message, (const uint8_t *)sha.p) &&
		    !(pg_bool(jobs, i, HAS_ONLY_TEXT) &&
		      had_plain_text(run, chunk->arena, &chunk->line[at], sha)))
			continue;
		chunk->item[at]->plan.compared_sha = (const uint8_t *)arena_str(run->arena, sha).p;
		has_reordered = true;
	}
	return has_reordered;
}

/* A job that no worker has stored is sent again as the same revision. If it was recognized by its
 * sorted items, any other order would conflict with its first message. */
static void sort_repeated_messages(struct chunk *chunk)
{
	for (int i = 0; i < chunk->n; i++) {
		struct item *item = chunk->item[i];
		struct job_line *line = &chunk->line[i];
		const bool is_sent_again =
			item->plan.action == ACTION_repeat || item->plan.action == ACTION_resend;

		if (!is_sent_again || !item->row.is_grouped || !item->plan.compared_sha ||
		    item->plan.is_foreign || item->plan.is_changed)
			continue;
		line->value = input_sort_items(chunk->arena, chunk->input, line->value);
		content_sha(line->value, item->row.sha);
	}
}

/* ---- unsent emails ---- */

static bool needs_comparison(const struct item *item)
{
	if (!item_has_unsent_email(item))
		return false;
	if (item->row.kind == KIND_valid)
		return item->plan.is_changed && item->row.email_effect == STOPS_EMAIL;
	return item->row.kind <= KIND_invalid && item->row.email_effect == LEAVES_EMAIL;
}

static enum email_effect effect_of(const struct item *item, enum unsent_verdict verdict)
{
	if (verdict == UNSENT_STILL_RIGHT)
		return LEAVES_EMAIL;
	return verdict == UNSENT_NOT_STANDARD && item->row.kind == KIND_valid ? QUESTIONS_EMAIL
									      : OUTDATES_EMAIL;
}

/* Sets `email_effect` of the planned items that have an unsent email and may have changed, and
 * plans them again. revision/unsent.h has the rule. */
static void compare_emails(struct items *items, struct arena *a, struct item *const *item,
			   const struct newer_row *row, int n)
{
	struct run *run = items->run;
	struct json_out *numbers = list_new(run, '{');
	struct item *compared[CHUNK_JOBS];
	int place[CHUNK_JOBS], n_compared = 0;

	for (int i = 0; i < n; i++) {
		if (!needs_comparison(item[i]))
			continue;
		json_put_int(numbers, nullptr, item[i]->plan.job_no);
		compared[n_compared] = item[i];
		place[n_compared++] = i;
	}
	const struct pg_rows *jobs = list_query(run, numbers, SQL(submit_emailed_jobs),
						arena_hex(a, run->profile->sha, SHA_BYTES).p);

	for (int i = 0; i < n_compared; i++)
		compared[i]->row.email_effect =
			effect_of(compared[i], unsent_compare(run->ctx->profiles,
							      pg_text(jobs, i, 0), &row[place[i]]));
	rows_plan(items, a, compared, n_compared);
}

/* ---- the whole chunk ---- */

static void compare_texts(struct items *items, struct outputs *outputs, struct chunk *chunk)
{
	struct newer_row *row = arena_array(chunk->arena, struct newer_row, chunk->n);

	for (int i = 0; i < chunk->n; i++) {
		const struct str unmarked = chunk->unmarked[i];

		row[i] = (struct newer_row){chunk->line[i].profile,
					    unmarked.p ? unmarked : chunk->line[i].value,
					    items->run->day, .is_unmarked = unmarked.p != nullptr};
	}
	compare_emails(items, chunk->arena, chunk->item, row, chunk->n);
	outputs_compare(outputs, chunk->item, row, chunk->n);
}

void compare_valid(struct items *items, struct outputs *outputs, struct chunk *chunk)
{
	struct run *run = items->run;

	store_versions(run, chunk);
	if (compare_under_owners(run, chunk, rows_plan(items, chunk->arena, chunk->item, chunk->n)))
		rows_plan(items, chunk->arena, chunk->item, chunk->n);
	for (int i = 0; i < chunk->n; i++)
		if (chunk->item[i]->plan.id_source == SOURCE_EMPTY)
			chunk->line[i].job.source = STR_OF("");
	if (compare_in_any_order(run, chunk)) {
		rows_plan(items, chunk->arena, chunk->item, chunk->n);
		sort_repeated_messages(chunk);
	}
	compare_texts(items, outputs, chunk);
}

void compare_dropped(struct items *items, struct outputs *outputs, struct chunk *chunk)
{
	rows_plan(items, chunk->arena, chunk->dropped, chunk->n_dropped);
	compare_emails(items, chunk->arena, chunk->dropped, chunk->dropped_row, chunk->n_dropped);
	outputs_compare(outputs, chunk->dropped, chunk->dropped_row, chunk->n_dropped);
}
