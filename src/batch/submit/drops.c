/*
 * batch/submit/drops.c - keeps a faulty export from canceling many jobs or emails at once.
 *
 * If nearly all of a batch's released rows are dropped, either their event was canceled, or the
 * export omits what has been released. Nothing in the input tells which, so those emails wait for a
 * person.
 *
 * An export that has failed often leaves only its header, and a spreadsheet may spoil a column in
 * every row, so such an input is refused. But the rows may also be gone for good, so their jobs
 * wait until that is known. If some rows are still usable, those act, and only the jobs of the
 * spoiled ones wait.
 */
#include "drops.h"

#include "absent.h"
#include "base/core/memory.h"
#include "list.h"

#include <search.h>

/* Emails that wait, or were confirmed, are not canceled just because a few rows return. */
enum { DROPPED_PERCENT_MIN = 90, STILL_DROPPED_PERCENT_MIN = 50 };
enum { CANCELED_MAX = 5 }; /* Even an empty or spoiled input may cancel this many jobs. */

/* ---- dropped rows ---- */

/* What the input does to the released rows of one batch. */
struct drop {
	const char *batch; /* first, for items_compare_batches(); NULL: the jobs without one */
	int64_t n_dropped, n_kept;
	bool stops_queued_email, was_mass, is_judged, is_mass;
};

static struct drop *drop_of(struct run *run, void **tree, const struct item *item)
{
	struct drop **found = tfind(&item->plan.job_batch, tree, items_compare_batches);

	if (found)
		return *found;
	struct drop *added = arena_alloc(run->arena, sizeof(*added));

	*added = (struct drop){.batch = item->plan.job_batch};
	return *(struct drop **)mem_must(tsearch(added, tree, items_compare_batches));
}

static bool is_stopped_by_drop(const struct item *item)
{
	return item->plan.action == ACTION_stop && item->row.email_effect == DESELECTS_EMAIL;
}

/* A sent email whose row is absent is no item, so only the database can count those. */
static bool is_mass(struct run *run, struct drop *drop)
{
	if (drop->is_judged || !drop->stops_queued_email)
		return drop->is_mass;
	const int percent_min = drop->was_mass ? STILL_DROPPED_PERCENT_MIN : DROPPED_PERCENT_MIN;
	int64_t n_released = drop->n_dropped + drop->n_kept, n_dropped = drop->n_dropped;

	if (drop->batch) {
		n_released =
			pg_int(context_rows(run->ctx, SQL(submit_released), drop->batch), 0, 0);
		n_dropped = absent_covers(run, drop->batch) ? n_released - drop->n_kept : n_dropped;
	}
	drop->is_judged = true;
	drop->is_mass = n_dropped > 1 && 100 * n_dropped >= percent_min * n_released;
	return drop->is_mass;
}

bool drops_suspend_mass_drops(const struct whole_input *in, struct accident *)
{
	struct items *items = in->items;
	struct run *run = items->run;
	void **tree = run_tree(run);

	for (const struct item *item = items->first; item; item = item->next) {
		if (item->plan.job_state != JOB_released || item->row.kind == KIND_ignored ||
		    item->plan.email_state == EMAIL_refused)
			continue;
		struct drop *drop = drop_of(run, tree, item);

		drop->n_dropped += item->row.email_effect == DESELECTS_EMAIL;
		drop->n_kept += item->row.email_effect != DESELECTS_EMAIL;
		drop->was_mass |= is_stopped_by_drop(item) && item->plan.doubt >= DOUBT_MISSING;
		drop->stops_queued_email |=
			is_stopped_by_drop(item) && item->plan.email_state != EMAIL_failed;
	}
	for (struct item *item = items->first; item; item = item->next)
		if (is_stopped_by_drop(item) && is_mass(run, drop_of(run, tree, item)))
			doubts_add_missing(in->doubts, item);
	return false;
}

/* ---- no usable rows ---- */

/* Unlike a row's job, a message's job does not come back with the next file. */
static bool cancels_message(struct items *items)
{
	struct json_out *numbers = list_new(items->run, '{');

	for (const struct item *item = items->first; item; item = item->next)
		if (item_cancels(item) && item->plan.job_no != ROW_NULL)
			json_put_int(numbers, nullptr, item->plan.job_no);
	return pg_n(list_query(items->run, numbers, SQL(submit_message_job))) > 0;
}

bool drops_no_usable_rows(const struct whole_input *in, struct accident *accident)
{
	struct items *items = in->items;
	int64_t n_canceled = 0, n_missing = 0;

	if (!drops_lacks_usable_rows(in->counts))
		return false;
	for (const struct item *item = items->first; item; item = item->next) {
		n_canceled += item_cancels(item);
		n_missing += item->plan.new_doubt == RAISES_MISSING;
	}
	if (!n_canceled || (n_canceled + n_missing <= CANCELED_MAX && !cancels_message(items)))
		return false;
	*accident = (struct accident){.n_rows = n_canceled + n_missing};
	(void)ERR_CODE(&accident->why, false, "no_usable_rows",
		       "the input has no valid or filtered row, but would cancel %lld job%s; %s "
		       "until you submit a file that has them, confirm them with `draftmill batch "
		       "resume`, or cancel them with --allow-empty",
		       (long long)accident->n_rows, plural(accident->n_rows),
		       items->run->options->is_dry_run ? "they would not be released"
						       : "they are not released");
	for (struct item *item = items->first; item; item = item->next)
		if (item_cancels(item))
			doubts_add_missing(in->doubts, item);
	return true;
}

/* ---- unreadable cells ---- */

static bool cancels_for_unreadable_cell(const struct item *item)
{
	return item->row.kind == KIND_invalid && !item->row.is_below_min && item_cancels(item);
}

static bool names_pending_job(const struct item *item)
{
	return item->row.kind <= KIND_invalid &&
	       (item->plan.job_state == JOB_pending || item_has_unsent_email(item));
}

bool drops_suspend_unreadable_rows(const struct whole_input *in, struct accident *)
{
	int64_t n_pending = 0, n_unreadable = 0;

	for (const struct item *item = in->items->first; item; item = item->next) {
		n_unreadable += cancels_for_unreadable_cell(item);
		n_pending += names_pending_job(item);
	}
	if (n_unreadable <= CANCELED_MAX || 2 * n_unreadable <= n_pending)
		return false;
	for (struct item *item = in->items->first; item; item = item->next) {
		if (!cancels_for_unreadable_cell(item))
			continue;
		doubts_add_missing(in->doubts, item);
		if (!in->counts->n[TALLY_unreadable]++)
			in->counts->first_unreadable = str_c(item->row.detail);
	}
	return false;
}
