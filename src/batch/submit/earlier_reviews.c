/*
 * batch/submit/earlier_reviews.c - finds the open reviews in the campaign's earlier batches.
 *
 * Under `once_per: batch`, this month's rows do not correct last month's jobs, so an approval could
 * email someone who has paid or opted out since. Each such review becomes an item of a separate
 * list. If the input filters its id out, the item is planned like any filtered row, which cancels
 * its job. The others remain, because last month's statement may still be owed.
 */
#include "earlier_reviews.h"

#include "base/core/memory.h"
#include "core/job/content.h"
#include "rows.h"

#include <search.h>

enum { SOURCE, ID, BATCH }; /* the columns of submit_earlier_reviews */

struct finder {
	struct items *items;
	void **batches; /* those of the input that were examined, as a tree */
	void **reviews; /* the items as a tree, because several batches may find one */
	struct item **end;
};

static struct item *add_review(struct finder *f, const struct pg_rows *found, int i)
{
	struct item *review = arena_alloc(f->items->run->arena, sizeof(*review));

	*review = (struct item){.row.kind = KIND_ignored,
				.row.profile = f->items->run->profile,
				.row.id = pg_text(found, i, ID).p,
				.row.detail = pg_text(found, i, BATCH).p};
	item_identify(review, pg_text(found, i, SOURCE), pg_text(found, i, ID));
	struct item **node = mem_must(tsearch(review, f->reviews, items_compare_keys));

	if (*node == review) {
		*f->end = review;
		f->end = &review->next;
	}
	return *node;
}

static void match_row(const struct items *items, struct str source, struct item *review)
{
	uint8_t key[UUID_BYTES];

	job_key(&(struct job){.source = source, .id = str_c(review->row.id)}, key);
	const struct item *row = items_find(items, key);

	if (!row)
		return;
	review->row.row_no = row->row.row_no;
	review->row.name = row->row.name;
	if (row->row.kind == KIND_filtered && row->row.profile->send &&
	    row->plan.action != ACTION_later_day)
		review->row.kind = KIND_filtered;
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void examine_batch(struct finder *f, const char *batch)
{
	struct run *run = f->items->run;
	const struct profile *profile = run->profile;

	if (!batch || tfind(batch, f->batches, compare_names))
		return;
	mem_must(tsearch(batch, f->batches, compare_names));
	const struct str given =
		job_line_source(run->arena, profile, run->defaults.source, str_c(batch));
	const struct str source = arena_str(run->arena, content_clean_id(run->arena, given));

	if (f->items->are_locked)
		context_execute(run->ctx, SQL(submit_campaign_batch), source.p, batch,
				profile->name.p, run->day.p);
	const struct pg_rows *found =
		context_rows(run->ctx, SQL(submit_earlier_reviews), source.p, batch,
			     profile->campaign.p ? nullptr : profile->name.p, run->day.p);

	for (int i = 0; i < pg_n(found); i++)
		match_row(f->items, source, add_review(f, found, i));
}

static bool is_filtered(const struct item *item)
{
	return item->row.kind == KIND_filtered;
}

void earlier_reviews_plan(struct items *items)
{
	struct run *run = items->run;
	struct finder f = {items, run_tree(run), run_tree(run), &items->earlier_reviews};

	if (run->profile->once_per != ONCE_PER_BATCH)
		return;
	items->earlier_reviews = nullptr;
	if (items->is_whole) /* it may have no rows, because everybody has paid */
		examine_batch(&f, run->defaults.batch.p);
	for (const struct item *item = items->first; item; item = item->next)
		if (item->row.profile == run->profile)
			examine_batch(&f, item->row.given_batch);
	rows_plan_list(items, items->earlier_reviews, is_filtered, items->are_locked);
}
