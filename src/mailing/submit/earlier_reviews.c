/*
 * mailing/submit/earlier_reviews.c - finds the open reviews in the campaign's earlier batches.
 *
 * Under `once_per: batch`, this month's rows do not correct last month's jobs, so an approval could
 * email someone who has paid or opted out since. Each such review becomes an item of a separate
 * list. If the input filters its id out, the item is planned like any filtered row, which cancels
 * its job. The others remain, because last month's statement may still be owed.
 */
#include "submit.h"

#include "base/core/memory.h"
#include "core/job/content.h"

#include <search.h>

enum { SOURCE, ID, BATCH }; /* the columns of submit_earlier_reviews */

struct finder {
	struct submit *submit;
	void *batches; /* those of the input that were examined, as a tree */
	void *reviews; /* the items as a tree, because several batches may find one */
	struct item **end;
};

static struct item *add_review(struct finder *f, const struct pg_rows *found, int i)
{
	struct item *review = arena_alloc(f->submit->arena, sizeof(*review));

	*review = (struct item){.kind = KIND_ignored,
				.profile = f->submit->config->profile,
				.id = pg_text(found, i, ID).p,
				.detail = pg_text(found, i, BATCH).p};
	rows_identify(review, pg_text(found, i, SOURCE), pg_text(found, i, ID));
	struct item **node = mem_must(tsearch(review, &f->reviews, rows_compare_keys));

	if (*node == review) {
		*f->end = review;
		f->end = &review->next;
	}
	return *node;
}

static void match_row(const struct submit *s, struct str source, struct item *review)
{
	uint8_t key[UUID_BYTES];

	job_key(&(struct job){.source = source, .id = str_c(review->id)}, key);
	const struct item *row = rows_find(s, key);

	if (!row)
		return;
	review->row_no = row->row_no;
	review->name = row->name;
	if (row->kind == KIND_filtered && row->profile->send && row->action != ACTION_later_day)
		review->kind = KIND_filtered;
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void examine_batch(struct finder *f, const char *batch)
{
	struct submit *s = f->submit;
	const struct profile *profile = s->config->profile;

	if (!batch || tfind(batch, &f->batches, compare_names))
		return;
	mem_must(tsearch(batch, &f->batches, compare_names));
	const struct str given =
		job_line_source(s->arena, profile, s->config->defaults.source, str_c(batch));
	const struct str source = arena_str(s->arena, content_clean_id(s->arena, given));

	if (s->number)
		context_execute(s->ctx, SQL(submit_campaign_batch), source.p, batch,
				profile->name.p, s->day.p);
	const struct pg_rows *found =
		context_rows(s->ctx, SQL(submit_earlier_reviews), source.p, batch,
			     profile->campaign.p ? NULL : profile->name.p, s->day.p);

	for (int i = 0; i < pg_n(found); i++)
		match_row(s, source, add_review(f, found, i));
}

static bool is_filtered(const struct item *item)
{
	return item->kind == KIND_filtered;
}

void earlier_reviews_plan(struct submit *s)
{
	struct finder f = {.submit = s, .end = &s->earlier_reviews};

	if (s->config->profile->once_per != ONCE_PER_BATCH)
		return;
	s->earlier_reviews = NULL;
	if (s->is_whole) /* it may have no rows, because everybody has paid */
		examine_batch(&f, s->config->defaults.batch.p);
	for (const struct item *item = s->first; item; item = item->next)
		if (item->profile == s->config->profile)
			examine_batch(&f, item->given_batch);
	rows_forget_tree(f.batches);
	rows_forget_tree(f.reviews);
	rows_plan_list(s, s->earlier_reviews, is_filtered, s->number != NULL);
}
