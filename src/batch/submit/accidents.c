/*
 * batch/submit/accidents.c - finds the inputs whose rows are new to their source, but probably
 * write to people a second time by mistake.
 *
 *  - The profile has changed its campaign, and gets IDs that it has written before.
 *  - Under `once_per: batch`, a few rows come whose IDs are all held in another batch.
 *  - Under `once_per: batch`, most rows equal those of an earlier batch. A list of subscribers may
 *    well be the same every month, so a row without an amount or a date counts only if the profile
 *    has not changed either.
 *
 * It also marks the rows whose recipients have an output already, so that tally.c can count them.
 */
#include "accidents.h"

#include "base/core/array.h"
#include "core/job/variables.h"
#include "list.h"

/* What is known about the new rows of one profile. */
struct of_profile {
	struct str profile;
	const char *other_versions; /* an array for earlier_jobs(), or NULL if there are none */
	int64_t n_valid;
	struct earlier {
		struct str cause, batch;
		int64_t n_rows;
		struct earlier *next;
	} *earlier;
	struct of_profile *next;
};

struct accidents {
	struct run *run;
	struct items *items;
	struct of_profile *profiles;
	/* Each has the case with the most rows, or none. */
	struct accident changed_campaign, misplaced_correction, old_file;
};

struct accidents *accidents_new(struct items *items)
{
	struct accidents *all = arena_alloc(items->run->arena, sizeof(*all));

	*all = (struct accidents){.run = items->run, .items = items};
	return all;
}

static const char *once_per_batch(const struct profile *profile)
{
	return profile->once_per == ONCE_PER_BATCH ? "true" : "false";
}

static struct of_profile *of_profile(struct accidents *all, const struct profile *profile)
{
	struct of_profile *found = all->profiles;

	while (found && !str_eq(found->profile, profile->name))
		found = found->next;
	if (found)
		return found;
	const struct pg_rows *rows =
		context_rows(all->run->ctx, SQL(submit_other_versions), profile->name.p,
			     profile->campaign.p, once_per_batch(profile));

	found = arena_alloc(all->run->arena, sizeof(*found));
	*found = (struct of_profile){profile->name, pg_text(rows, 0, 0).p, .next = all->profiles};
	return all->profiles = found;
}

static void count_earlier(struct accidents *all, struct of_profile *of, struct str cause,
			  struct str batch)
{
	struct earlier *e = of->earlier;

	while (e && !(str_eq(e->cause, cause) && str_eq(e->batch, batch)))
		e = e->next;
	if (!e) {
		e = arena_alloc(all->run->arena, sizeof(*e));
		*e = (struct earlier){arena_str(all->run->arena, cause),
				      arena_str(all->run->arena, batch), 0, of->earlier};
		of->earlier = e;
	}
	e->n_rows++;
}

/* A changed row of a released job is skipped, but it too shows that the file is last month's. */
static bool may_reveal_accident(const struct item *item)
{
	return (item->plan.action == ACTION_write &&
		item->plan.revision == item->row.named_revision) ||
	       (item->row.profile->once_per == ONCE_PER_BATCH &&
		item->plan.job_state == JOB_released && item->plan.is_changed);
}

static void put_row(struct json_out *o, const struct chunk *chunk, int at, const uint8_t *sha)
{
	const struct job *job = &chunk->line[at].job;
	const struct str ids[] = {job->id, str_c(chunk->item[at]->row.unformatted_id)};

	for (size_t i = 0; i < ARRAY_LEN(ids) && ids[i].p; i++) {
		json_open(o, nullptr, '{');
		json_put_int(o, "item", at);
		json_put_str(o, "id", ids[i]);
		list_put_sha(o, "sha", sha);
		list_put_sha(o, "meaning_sha", chunk->item[at]->row.meaning_sha);
		json_put_str(o, "source", job->source);
		json_put_str(o, "batch", job->batch);
		json_close(o, '}');
	}
}

/* An earlier batch may have the same grouped rows in another order. So each group among @asked is
 * listed again as releases before 0.5.0 sorted it, and as its previous job has it. */
static void put_other_orders(struct run *run, struct json_out *o, const struct chunk *chunk,
			     const struct profile *profile, const int *asked, int n)
{
	enum { POSITION, SHA, PAYLOAD };
	struct json_out *groups = list_new(run, '[');
	uint8_t sorted[SHA_BYTES];

	for (int i = 0; i < n; i++) {
		if (!chunk->item[asked[i]]->row.is_grouped)
			continue;
		chunk_sorted_sha(chunk, chunk->line[asked[i]].value, sorted);
		put_row(o, chunk, asked[i], sorted);
		put_row(groups, chunk, asked[i], sorted);
	}
	const struct pg_rows *jobs =
		list_query(run, groups, SQL(submit_previous_jobs), profile->name.p);

	for (int i = 0; i < pg_n(jobs); i++) {
		const int at = (int)pg_int(jobs, i, POSITION);
		const struct str sha = pg_bytes(jobs, chunk->arena, i, SHA);

		if (chunk_has_same_rows(chunk, chunk->line[at].value, sha,
					pg_text(jobs, i, PAYLOAD)))
			put_row(o, chunk, at, (const uint8_t *)sha.p);
	}
}

static bool has_amount_or_date(const struct job *job)
{
	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable;
	     v++) {
		const enum variable_type type = v->typed.type;
		const bool is_of_row = v->declaration && !v->declaration->value.formula.p &&
				       !str_eq(v->original, v->declaration->value.default_value);

		if (is_of_row && v->typed.value.n &&
		    (type == VARIABLE_MONEY || type == VARIABLE_DATE || type == VARIABLE_DATETIME))
			return true;
	}
	return false;
}

/* Looks at the rows of the chunk that have this profile, from @first on. */
static void add_rows(struct accidents *all, const struct chunk *chunk, int first)
{
	enum { POSITION, CAUSE, BATCH, HAS_SAME_VERSION };
	const struct profile *profile = chunk->line[first].profile;
	struct of_profile *of = of_profile(all, profile);
	const bool is_possible = of->other_versions || profile->once_per == ONCE_PER_BATCH;
	struct json_out *o = list_new(all->run, '[');
	int asked[CHUNK_JOBS];
	int n_new = 0;

	for (int i = first; i < chunk->n; i++) {
		struct item *item = chunk->item[i];

		if (item->row.profile != profile)
			continue;
		of->n_valid++;
		if (!is_possible || (item->plan.action != ACTION_write && !item->plan.needs_again &&
				     !may_reveal_accident(item)))
			continue;
		asked[n_new++] = i;
		put_row(o, chunk, i, item->row.sha);
	}
	if (profile->once_per == ONCE_PER_BATCH)
		put_other_orders(all->run, o, chunk, profile, asked, n_new);
	const struct pg_rows *rows = list_query(all->run, o, SQL(submit_earlier_jobs),
						of->other_versions, once_per_batch(profile),
						arena_hex(chunk->arena, profile->sha, SHA_BYTES).p);

	for (int i = 0; i < pg_n(rows); i++) {
		const int64_t at = pg_int(rows, i, POSITION);
		struct item *item = chunk->item[at];
		const struct str cause = pg_text(rows, i, CAUSE);
		const bool is_plausible = str_is(cause, "batch") &&
					  !pg_bool(rows, i, HAS_SAME_VERSION) &&
					  !has_amount_or_date(&chunk->line[at].job);

		if (str_is(cause, "output"))
			item->plan.other_output = OTHER_OUTPUT_EXPECTED;
		else if (str_is(cause, "declined"))
			item->plan.was_declined = item->plan.job_state == JOB_none;
		else if (may_reveal_accident(item) && !is_plausible)
			count_earlier(all, of, cause, pg_text(rows, i, BATCH));
	}
}

/* A job that was rejected, say, may itself have been a second one. */
static void find_earlier_revisions(struct accidents *all, const struct chunk *chunk)
{
	struct json_out *keys = list_new(all->run, '{');
	struct item *asked[CHUNK_JOBS];
	int n = 0;

	for (int i = 0; i < chunk->n; i++) {
		struct item *item = chunk->item[i];

		if (item->plan.job_state <= JOB_pending || item_has_output(item) ||
		    (item->plan.action != ACTION_write && !item->plan.needs_again))
			continue;
		list_put_key(keys, nullptr, item_key(item));
		asked[n++] = item;
	}
	const struct pg_rows *rows = list_query(all->run, keys, SQL(submit_with_output));

	for (int i = 0; i < pg_n(rows); i++)
		asked[pg_int(rows, i, 0)]->plan.had_output = true;
}

void accidents_add(struct accidents *all, const struct chunk *chunk)
{
	find_earlier_revisions(all, chunk);
	for (int i = 0; i < chunk->n; i++)
		if (chunk_begins_profile(chunk, i))
			add_rows(all, chunk, i);
}

/* ---- the whole input ---- */

static void note_changed_campaign(struct accident *out, const struct of_profile *of,
				  const struct earlier *e)
{
	if (e->n_rows <= out->n_rows)
		return;
	*out = (struct accident){.n_rows = e->n_rows};
	(void)ERR_CODE(&out->why, false, "campaign_changed",
		       "the profile %s has already written %lld of these ids, before its "
		       "`campaign` or `once_per` was changed; undo that change, or add "
		       "--again to write them again",
		       of->profile.p, (long long)e->n_rows);
}

static int64_t size_of_batch(const struct run *run, struct str batch)
{
	const char *name = arena_str(run->arena, batch).p;

	return pg_int(context_rows(run->ctx, SQL(submit_batch_size), name), 0, 0);
}

/* A file with half of the held batch's rows or more is taken for the next month's. So is one that
 * adds to a batch which already has jobs, or corrects it. */
static void note_misplaced_correction(struct accidents *all, const struct of_profile *of,
				      const struct earlier *e, int64_t n_read)
{
	const struct str own = all->run->defaults.batch;
	struct accident *out = &all->misplaced_correction;

	if (e->n_rows < of->n_valid || 2 * n_read >= size_of_batch(all->run, e->batch) ||
	    (own.n && size_of_batch(all->run, job_line_corrected_batch(own))))
		return;
	*out = (struct accident){.n_rows = e->n_rows, .batch = e->batch};
	(void)ERR_CODE(&out->why, false, "held_in_other_batch",
		       "every id of the input has a pending output in batch %s, which is on hold, "
		       "so each would get two; to correct that batch, use --batch "
		       "%.*s" CORRECTIONS_SUFFIX "; to write them a second one, add --again",
		       e->batch.p, STR_ARG(job_line_corrected_batch(e->batch)));
}

static void note_old_file(struct accident *out, const struct of_profile *of,
			  const struct earlier *e)
{
	if (2 * e->n_rows <= of->n_valid || e->n_rows <= out->n_rows)
		return;
	*out = (struct accident){.n_rows = e->n_rows, .batch = e->batch};
	(void)ERR_CODE(&out->why, false, "same_as_earlier_batch",
		       "%lld of the %lld rows are the same as in batch %s, so this may be an "
		       "old file; if the file is current, add --again to write all of its rows; "
		       "to correct that batch instead, use --batch %.*s" CORRECTIONS_SUFFIX,
		       (long long)e->n_rows, (long long)of->n_valid, e->batch.p,
		       STR_ARG(job_line_corrected_batch(e->batch)));
}

void accidents_end_input(struct accidents *all, const struct counts *counts)
{
	for (const struct of_profile *of = all->profiles; of; of = of->next)
		for (const struct earlier *e = of->earlier; e; e = e->next)
			if (str_is(e->cause, "campaign"))
				note_changed_campaign(&all->changed_campaign, of, e);
			else if (str_is(e->cause, "held"))
				note_misplaced_correction(all, of, e, counts->n_read);
			else
				note_old_file(&all->old_file, of, e);
	if (!all->changed_campaign.n_rows && !all->misplaced_correction.n_rows &&
	    !all->old_file.n_rows)
		return;
	for (struct item *item = all->items->first; item; item = item->next)
		if (item->plan.other_output != OTHER_OUTPUT_NONE)
			item->plan.other_output = OTHER_OUTPUT_REPEATED;
}

bool accidents_changed_campaign(const struct whole_input *in, struct accident *out)
{
	*out = in->accidents->changed_campaign;
	return out->n_rows > 0;
}

bool accidents_misplaced_correction(const struct whole_input *in, struct accident *out)
{
	*out = in->accidents->misplaced_correction;
	return out->n_rows > 0;
}

bool accidents_old_file(const struct whole_input *in, struct accident *out)
{
	*out = in->accidents->old_file;
	return out->n_rows > 0;
}
