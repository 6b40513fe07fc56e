/*
 * mailing/submit/emails.c - decides which unsent emails the input stops or replaces.
 *
 * revision/unsent.h judges a single row. But if nearly all of a batch's released rows are dropped,
 * either their event was canceled, or the export omits what has been released. Nothing in the input
 * tells which, so those emails wait for a person.
 */
#include "submit.h"

#include "base/core/memory.h"

#include <search.h>

/* Emails that wait, or were confirmed, are not canceled just because a few rows return. */
enum { DROPPED_PERCENT_MIN = 90, STILL_DROPPED_PERCENT_MIN = 50 };

/* ---- changed rows ---- */

static bool needs_comparison(const struct item *item)
{
	return item_has_unsent_email(item) &&
	       (item->kind == KIND_valid ? item->is_changed
					 : item->kind == KIND_filtered && !item->stops_email);
}

void emails_compare(struct submit *s, struct arena *a, struct item *const *item,
		    const struct newer_row *row, int n)
{
	struct buf numbers = BUF(CHUNK_BYTES);
	struct item *compared[CHUNK_JOBS];
	int place[CHUNK_JOBS], n_compared = 0;

	for (int i = 0; i < n; i++) {
		if (!needs_comparison(item[i]))
			continue;
		buf_printf(&numbers, "%c%lld", n_compared ? ',' : '{', (long long)item[i]->job_no);
		compared[n_compared] = item[i];
		place[n_compared++] = i;
	}
	buf_putc(&numbers, '}');
	const char *list = arena_take(a, &numbers).p;

	if (!n_compared)
		return;
	const struct pg_rows *jobs =
		context_loop_rows(s->ctx, SQL(submit_emailed_jobs), list,
				  arena_hex(a, s->config->profile->sha, SHA_BYTES).p);

	for (int i = 0; i < n_compared; i++)
		compared[i]->stops_email = unsent_is_outdated(s->config->profiles,
							      pg_text(jobs, i, 0), &row[place[i]]);
	rows_plan(s, a, compared, n_compared);
}

/* ---- dropped rows ---- */

/* What the input does to the released rows of one batch. */
struct drop {
	const char *batch; /* first, for rows_compare_batches(); NULL: the jobs without one */
	int64_t n_dropped, n_kept;
	bool stops_queued_email, was_mass, is_judged, is_mass;
};

static struct drop *drop_of(struct submit *s, void **tree, const struct item *item)
{
	struct drop **found = tfind(&item->job_batch, tree, rows_compare_batches);

	if (found)
		return *found;
	struct drop *added = arena_alloc(s->arena, sizeof(*added));

	*added = (struct drop){.batch = item->job_batch};
	return *(struct drop **)mem_must(tsearch(added, tree, rows_compare_batches));
}

static bool is_stopped_by_drop(const struct item *item)
{
	return item->action == ACTION_stop && item->is_deselected;
}

/* A sent email whose row is absent is no item, so only the database can count those. */
static bool is_mass(struct submit *s, struct drop *drop)
{
	if (drop->is_judged || !drop->stops_queued_email)
		return drop->is_mass;
	const int percent_min = drop->was_mass ? STILL_DROPPED_PERCENT_MIN : DROPPED_PERCENT_MIN;
	int64_t n_released = drop->n_dropped + drop->n_kept, n_dropped = drop->n_dropped;

	if (drop->batch) {
		n_released = pg_int(context_rows(s->ctx, SQL(submit_released), drop->batch), 0, 0);
		n_dropped = absent_covers(s, drop->batch) ? n_released - drop->n_kept : n_dropped;
	}
	drop->is_judged = true;
	drop->is_mass = n_dropped > 1 && 100 * n_dropped >= percent_min * n_released;
	return drop->is_mass;
}

void emails_suspend_mass_drops(struct submit *s)
{
	void *tree = NULL;

	for (const struct item *item = s->first; item; item = item->next) {
		if (item->job_state != JOB_released || item->kind == KIND_ignored)
			continue;
		struct drop *drop = drop_of(s, &tree, item);

		drop->n_dropped += item->is_deselected;
		drop->n_kept += !item->is_deselected;
		drop->was_mass |= is_stopped_by_drop(item) && item->doubt >= DOUBT_MISSING;
		drop->stops_queued_email |=
			is_stopped_by_drop(item) && item->email_state != EMAIL_failed;
	}
	for (struct item *item = s->first; item; item = item->next)
		if (is_stopped_by_drop(item) && is_mass(s, drop_of(s, &tree, item)))
			doubts_add_missing(s, item);
	rows_forget_tree(tree);
}
