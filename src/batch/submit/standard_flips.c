/*
 * batch/submit/standard_flips.c - decides whether a row replaces its queued standard text, when
 * all that matters is that the row no longer meets the conditions in `when`.
 *
 * One row with the new note "Account closed" needs another email. But the user's system may write
 * "Reminder sent" into the same column of every row that was released, which changes nothing. Only
 * a person can tell that from a note that makes every email wrong. So these rows wait for the end
 * of the input, and if nearly all of a batch have changed, that batch pauses.
 */
#include "standard_flips.h"

#include "base/core/memory.h"
#include "core/job/standard.h"
#include "list.h"

#include <search.h>

struct flip {
	struct item *item;
	struct str message, unmarked;
	struct flip *next;
};

struct standard_flips {
	struct items *items;
	struct flip *first, **end;
	struct json_out *flipped; /* It lists the released jobs whose changed rows fail `when`. */
	void **marked_batches;	  /* This tree is NULL until the input has ended. */
};

struct standard_flips *flips_new(struct items *items)
{
	struct standard_flips *all = arena_alloc(items->run->arena, sizeof(*all));

	*all = (struct standard_flips){items, .end = &all->first,
				       .flipped = list_new(items->run, '{')};
	return all;
}

void flips_add(struct standard_flips *all, const struct chunk *chunk)
{
	struct arena *a = all->items->run->arena;

	for (int i = 0; i < chunk->n && !all->marked_batches; i++) {
		struct item *item = chunk->item[i];
		const struct job_line *line = &chunk->line[i];

		if (line->profile->send && item->plan.job_state == JOB_released &&
		    item->plan.is_changed && item->plan.job_no != ROW_NULL &&
		    standard_unmet_condition(&line->job, line->profile))
			json_put_int(all->flipped, nullptr, item->plan.job_no);
		if (item->row.email_effect != QUESTIONS_EMAIL || item->plan.action != ACTION_skip)
			continue;
		*all->end = arena_alloc(a, sizeof(struct flip));
		**all->end = (struct flip){item, arena_str(a, line->value),
					   .unmarked = arena_str(a, chunk->unmarked[i])};
		all->end = &(*all->end)->next;
	}
}

/* A row that is not valid has been tested against `when` only if its email is still to be sent. */
static bool was_tested(const struct item *item)
{
	return item->row.kind == KIND_valid || (item->row.kind == KIND_filtered &&
						item_has_unsent_email(item) && !item_cancels(item));
}

static void find_marked_batches(struct standard_flips *all)
{
	struct run *run = all->items->run;
	struct json_out *known = list_new(run, '{'), *unknown = list_new(run, '{');

	all->marked_batches = run_tree(run);
	for (const struct item *item = all->items->first; item; item = item->next)
		if (item->row.kind != KIND_ignored && item->plan.job_state == JOB_released &&
		    item->plan.job_no != ROW_NULL)
			json_put_int(was_tested(item) ? known : unknown, nullptr,
				     item->plan.job_no);
	const struct pg_rows *rows = context_rows(
		run->ctx, SQL(submit_marked_batches), list_end(all->flipped), list_end(known),
		list_end(unknown), run->options->absence != ABSENCE_KEEPS ? "true" : "false");

	for (int i = 0; i < pg_n(rows); i++) {
		const char **batch = arena_alloc(run->arena, sizeof(*batch));

		*batch = items_name(all->items, pg_text(rows, i, 0));
		mem_must(tsearch(batch, all->marked_batches, items_compare_batches));
	}
}

bool flips_fill(struct standard_flips *all, struct doubts *doubts, struct chunk *chunk)
{
	if (all->first && !all->marked_batches)
		find_marked_batches(all);
	for (; all->first && !(chunk->n && chunk_is_full(chunk)); all->first = all->first->next) {
		struct item *item = all->first->item;

		if (item->row.kind != KIND_valid)
			continue;
		if (tfind(&item->plan.job_batch, all->marked_batches, items_compare_batches)) {
			if (item->plan.email_state != EMAIL_failed) /* Only a person retries it. */
				doubts_add_missing(doubts, item);
			continue;
		}
		item->row.email_effect = OUTDATES_EMAIL;
		chunk_read_again(all->items->run, chunk, item, all->first->message,
				 all->first->unmarked);
	}
	return chunk->n > 0;
}
