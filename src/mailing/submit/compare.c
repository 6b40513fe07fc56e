/*
 * mailing/submit/chunk.c - compares the valid rows of the input with the jobs in the database, one
 * chunk at a time. This takes no locks, so record.c repeats it for the rows that change anything.
 */
#include "submit.h"

#include "core/job/content.h"
#include "io/db/profile_store.h"

/* A worker must find the version that a job names, so it is stored before the job is sent. */
static void store_versions(struct submit *s, const struct chunk *chunk)
{
	struct context *ctx = s->ctx;

	for (int i = 0; i < chunk->n; i++) {
		const struct profile *profile = chunk->line[i].profile;
		int first = 0;

		while (chunk->line[first].profile != profile)
			first++;
		if (first < i)
			continue;
		const enum status status =
			s->config->is_dry_run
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

	return message_with_members(a, message, (const char *const[]){"profile", NULL}, &name);
}

/* The name of the profile is part of a job's content, but a row has not changed just because its
 * profile was copied or renamed. Returns whether any row must be planned again for that reason. */
static bool compare_under_owners(struct chunk *chunk, const struct str *owner)
{
	bool has_any = false;

	for (int i = 0; i < chunk->n; i++) {
		if (!chunk->item[i]->is_foreign)
			continue;
		uint8_t *sha = arena_alloc(chunk->submit->arena, SHA_BYTES);

		content_sha(under_profile(chunk->arena, chunk->line[i].value, owner[i]), sha);
		chunk->item[i]->compared_sha = sha;
		has_any = true;
	}
	return has_any;
}

/* ---- grouped rows in another order ---- */

void chunk_sorted_sha(const struct chunk *chunk, struct str message, uint8_t out[SHA_BYTES])
{
	struct arena *a = arena_new();

	content_sha(input_sort_items(a, chunk->input, message), out);
	arena_free(a);
}

bool chunk_has_same_rows(const struct chunk *chunk, struct str message, struct str sha,
			 struct str payload)
{
	uint8_t of_message[SHA_BYTES], of_job[SHA_BYTES];

	chunk_sorted_sha(chunk, message, of_message);
	if (memcmp(of_message, sha.p, SHA_BYTES) == 0)
		return true;
	if (!payload.p)
		return false;
	chunk_sorted_sha(chunk, payload, of_job);
	return memcmp(of_message, of_job, SHA_BYTES) == 0;
}

/* A group has not changed just because its rows come in another order, so it is compared by the
 * hash of the job that has the same rows. Returns whether any must be planned again. */
static bool compare_in_any_order(struct chunk *chunk)
{
	enum { POSITION, SHA, PROFILE, PAYLOAD };
	struct submit *s = chunk->submit;
	struct buf list = BUF(CHUNK_BYTES);
	struct json_out o = {.buf = &list};
	bool has_changed = false, has_reordered = false;

	json_open(&o, NULL, '[');
	for (int i = 0; i < chunk->n; i++) {
		const struct item *item = chunk->item[i];

		if (!item->is_grouped || !item->is_changed)
			continue;
		json_open(&o, NULL, '{');
		json_put_int(&o, "n", i);
		rows_put_key(&o, "first_key", item_key(item));
		if (item->has_revision)
			json_put_int(&o, "revision", item->named_revision);
		json_close(&o, '}');
		has_changed = true;
	}
	json_close(&o, ']');
	const char *changed = arena_take(chunk->arena, &list).p;
	const struct pg_rows *jobs =
		has_changed ? context_loop_rows(s->ctx, SQL(submit_compared_jobs), changed) : NULL;

	for (int i = 0; i < pg_n(jobs); i++) {
		const int64_t at = pg_int(jobs, i, POSITION);
		const struct str sha = pg_bytes(jobs, chunk->arena, i, SHA);
		const struct str owner = pg_text(jobs, i, PROFILE);
		struct str message = chunk->line[at].value;

		if (owner.p && chunk->item[at]->is_foreign)
			message = under_profile(chunk->arena, message, owner);
		if (!chunk_has_same_rows(chunk, message, sha, pg_text(jobs, i, PAYLOAD)))
			continue;
		chunk->item[at]->compared_sha = (const uint8_t *)arena_str(s->arena, sha).p;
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
			item->action == ACTION_repeat || item->action == ACTION_resend;

		if (!is_sent_again || !item->compared_sha || item->is_foreign || item->is_changed)
			continue;
		line->value = input_sort_items(chunk->arena, chunk->input, line->value);
		content_sha(line->value, item->sha);
	}
}

/* ---- the whole chunk ---- */

static void compare_texts(struct chunk *chunk)
{
	struct newer_row *row = arena_array(chunk->arena, struct newer_row, chunk->n);

	for (int i = 0; i < chunk->n; i++) {
		const struct str unmarked = chunk->unmarked[i];

		row[i] = (struct newer_row){chunk->line[i].profile,
					    unmarked.p ? unmarked : chunk->line[i].value,
					    chunk->submit->day, .is_unmarked = unmarked.p != NULL};
	}
	emails_compare(chunk->submit, chunk->arena, chunk->item, row, chunk->n);
	outputs_compare(chunk->submit, chunk->arena, chunk->item, row, chunk->n);
}

void chunk_end(struct chunk *chunk)
{
	struct submit *s = chunk->submit;

	if (chunk->n) {
		store_versions(s, chunk);
		if (compare_under_owners(chunk, rows_plan(s, chunk->arena, chunk->item, chunk->n)))
			rows_plan(s, chunk->arena, chunk->item, chunk->n);
		for (int i = 0; i < chunk->n; i++)
			if (chunk->item[i]->is_sourceless)
				chunk->line[i].job.source = STR_OF("");
		if (compare_in_any_order(chunk)) {
			rows_plan(s, chunk->arena, chunk->item, chunk->n);
			sort_repeated_messages(chunk);
		}
		compare_texts(chunk);
		look_alikes_add(s, chunk);
		accidents_add(s, chunk);
		notices_add_changes(s, chunk);
	}
	for (int i = 0; i < chunk->n; i++) {
		struct item *item = chunk->item[i];

		if (item->is_changed || item->was_declined)
			item->id = arena_str(s->arena, chunk->line[i].job.id).p;
		doubts_add_consent(s, item, &chunk->line[i]);
		if (item->action >= ACTION_repeat)
			plan_add(s, item, &chunk->line[i]);
	}
	arena_free(chunk->arena);
	chunk->arena = arena_new();
	chunk->n = chunk->n_dropped = 0;
}
