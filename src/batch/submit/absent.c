/*
 * batch/submit/absent.c - finds the pending jobs whose rows are not in the input.
 *
 * --complete cancels them. Without it, they are only named, and only if the input corrects their
 * batch, because most inputs are meant to be partial. A row without an id gets a new one when it is
 * corrected, so an absent row and a new one for the same person put each other in doubt.
 *
 * Without a campaign or a source, a profile may serve unrelated inputs, so an input then stands
 * only for the batches that it corrects.
 */
#include "absent.h"

#include "base/core/memory.h"
#include "core/job/content.h"
#include "list.h"
#include "rows.h"

#include <search.h>

enum { ABSENT_NAMED_MAX = 10 };

static bool has_source(const struct run *run)
{
	return run->profile->campaign.p || run->defaults.source.p;
}

static bool is_possible(const struct run *run, struct err *why)
{
	const struct profile *profile = run->profile;

	if (!has_source(run) && !run->defaults.batch.n)
		return ERR_SET(why, false,
			       "--complete needs to know which jobs the input stands for; add "
			       "--batch, or give the profile a `campaign`");
	if (profile->once_per == ONCE_PER_BATCH && !run->defaults.batch.n)
		return ERR_SET(why, false, "--complete requires --batch under `once_per: batch`");
	if (profile->input && !input_member(profile->input, "id"))
		return ERR_SET(why, false,
			       "--complete needs an id column; name it in the profile's input.id");
	return true;
}

void absent_check_options(const struct run *run)
{
	if (run->options->absence != ABSENCE_KEEPS && !is_possible(run, &run->ctx->err))
		context_fail_with(run->ctx, EXIT_USAGE, &run->ctx->err);
}

static bool lacks_ids(const struct items *items, const struct counts *counts)
{
	return items->n_without_id || (counts->n_read && !items->first);
}

/* The jobs that an input lacks are looked for in one source only. */
static bool names_sources(const struct items *items)
{
	struct run *run = items->run;

	if (has_source(run) || run->profile->once_per == ONCE_PER_BATCH)
		return false;
	for (const struct item *item = items->first; item; item = item->next)
		if (str_c(item->row.source).n)
			return true;
	return false;
}

void absent_check_input(const struct items *items, const struct counts *counts)
{
	struct run *run = items->run;
	struct err *why = &run->ctx->err;

	if (run->options->absence == ABSENCE_KEEPS)
		return;
	if (!items->is_whole)
		(void)ERR_CODE(
			why, false, "input_not_whole",
			"--complete cancels nothing, because the input is empty or cannot be "
			"read to its end; an export without rows needs its header");
	else if (lacks_ids(items, counts))
		(void)ERR_CODE(why, false, "input_without_ids",
			       "--complete cancels nothing, because %s; check the id column",
			       items->first ? "some valid rows have no id" : "no row has an id");
	else if (names_sources(items))
		(void)ERR_SET(
			why, false,
			"--complete cancels nothing, because rows name their source; add --source");
	else
		return;
	context_fail_with(run->ctx, counts->n_unread ? EXIT_TEMPORARY : EXIT_DATA, why);
}

/* Whether the input has rows for pending jobs of the submitted batch. */
static bool corrects_batch(const struct items *items)
{
	for (const struct item *item = items->first; item; item = item->next)
		if (item_is_in_given_batch(item) && item->plan.job_state == JOB_pending)
			return true;
	return false;
}

static bool is_absent(const struct item *item)
{
	return item->row.kind == KIND_absent;
}

bool absent_covers(const struct run *run, const char *batch)
{
	return run->options->absence == ABSENCE_CANCELS_ALL ||
	       (run->options->absence == ABSENCE_CANCELS_OWN && run_is_own_batch(run, batch));
}

/* Counts and names the jobs whose rows are absent, and leaves alone those that are not covered. */
static void name_ids(struct run *run, struct counts *counts, struct item *first)
{
	struct buf *names = run_buf(run);
	long long n = 0;

	for (struct item *item = first; item; item = item->next) {
		if (!item_cancels(item))
			continue;
		if (n++ < ABSENT_NAMED_MAX)
			buf_printf(names, "%s%s", n > 1 ? ", " : "", item->row.id);
		const char *no = arena_int(run->arena, item->plan.job_no).p;

		if (run->options->has_preview && n <= PREVIEW_LISTED_MAX)
			item->row.name =
				pg_text(context_rows(run->ctx, SQL(submit_name), no), 0, 0).p;
		if (absent_covers(run, item->plan.job_batch))
			continue;
		counts_add(counts, TALLY_absent, item);
		counts->n[TALLY_absent_elsewhere] += !run_is_own_batch(run, item->plan.job_batch);
		counts_add_effect(counts, item, EFFECT_ABSENT);
	}
	if (n > ABSENT_NAMED_MAX)
		buf_printf(names, " and %lld more", n - ABSENT_NAMED_MAX);
	if (run->options->absence == ABSENCE_KEEPS)
		buf_printf(names, "; to cancel %s, %s", n == 1 ? "it" : "them",
			   is_possible(run, nullptr) ? "add --complete"
						     : "use `draftmill withdraw`");
	if (n)
		run_log(run, "pending, but not in the input", names->p);
}

/* If a correction has changed a row's id, its recipient gets both the old email and the new one. */
static void add_recipients(struct run *run, struct counts *counts, const struct item *first)
{
	struct json_out *numbers = list_new(run, '{');

	for (const struct item *item = first; item; item = item->next)
		if (item_cancels(item) && item->plan.job_no != ROW_NULL &&
		    !absent_covers(run, item->plan.job_batch))
			json_put_int(numbers, nullptr, item->plan.job_no);
	const struct pg_rows *found =
		context_rows(run->ctx, SQL(submit_recipients), list_end(numbers));

	for (int i = 0; i < pg_n(found); i++)
		addresses_add(&counts->addresses, pg_text(found, i, 0).p, true);
}

/* Returns a planned list of the ids that may be pending in @batch, or anywhere if that is NULL, and
 * that the input lacks. */
static struct item *find_absent(struct items *items, const char *batch)
{
	struct run *run = items->run;
	const struct profile *profile = run->profile;
	const struct str given =
		job_line_source(run->arena, profile, run->defaults.source, run->defaults.batch);
	const struct str source =
		arena_str(run->arena, content_clean_id(run->arena, given.p ? given : STR_OF("")));
	const struct pg_rows *ids =
		context_rows(run->ctx, SQL(submit_unsettled_ids), source.p, batch,
			     profile->campaign.p ? nullptr : profile->name.p);
	struct item *first = nullptr, **end = &first;

	for (int i = 0; i < pg_n(ids); i++) {
		struct item item = {.row.kind = KIND_absent,
				    .row.profile = profile,
				    .row.id = pg_text(ids, i, 0).p,
				    .row.email_effect = DESELECTS_EMAIL};

		item_identify(&item, source, pg_text(ids, i, 0));
		if (items_find(items, item.row.first_key))
			continue;
		*end = arena_alloc(run->arena, sizeof(item));
		**end = item;
		end = &(*end)->next;
	}
	rows_plan_list(items, first, is_absent, false);
	return first;
}

/* Returns those of the @absent items whose jobs are in a batch that the input corrects. */
static struct item *in_corrected_batches(struct items *items, struct item *absent)
{
	struct run *run = items->run;
	void **corrected = run_tree(run); /* the batches, as a tree */

	for (struct item *item = items->first; item; item = item->next)
		if (item->plan.job_batch &&
		    (item->plan.job_state == JOB_pending || item_has_unsent_email(item)))
			mem_must(tsearch(&item->plan.job_batch, corrected, items_compare_batches));
	for (struct item **at = &absent; *at;) {
		const char **batch = &(*at)->plan.job_batch;

		if (run_is_own_batch(run, *batch) ||
		    (*batch && tfind(batch, corrected, items_compare_batches)))
			at = &(*at)->next;
		else
			*at = (*at)->next;
	}
	return absent;
}

/* Moves the items of the submitted batch to the front, because only the first few are named. */
static struct item *own_batch_first(const struct run *run, struct item *absent)
{
	struct item *own = nullptr, **end = &own;

	for (struct item **at = &absent; *at;) {
		if (run_is_own_batch(run, (*at)->plan.job_batch)) {
			*end = *at;
			end = &(*at)->next;
			*at = *end;
		} else {
			at = &(*at)->next;
		}
	}
	*end = absent;
	return own;
}

void absent_add(struct items *items, struct counts *counts)
{
	struct run *run = items->run;

	counts->can_complete = items->is_whole && !lacks_ids(items, counts) &&
			       !names_sources(items) && is_possible(run, nullptr);
	/* A preview says what --complete would do, and the page of the result what was kept. */
	const bool is_wide = run->options->absence != ABSENCE_KEEPS ||
			     ((run->options->counts_absent || run->options->has_preview) &&
			      counts->can_complete);

	if (!is_wide && !corrects_batch(items))
		return;
	struct item *first = find_absent(items, is_wide ? nullptr : run->defaults.batch.p);

	if (!has_source(run))
		first = in_corrected_batches(items, first);
	first = own_batch_first(run, first);
	name_ids(run, counts, first);
	if (run->options->is_dry_run)
		add_recipients(run, counts, first);
	for (struct item *item = first; item; item = item->next)
		if (absent_covers(run, item->plan.job_batch))
			items_add(items, item);
}

/* ---- rows without an id ---- */

static bool repeats_pending_row(const struct item *item)
{
	return item->row.is_id_made && item->row.kind == KIND_valid && !item->plan.is_changed &&
	       (item->plan.job_state == JOB_pending || item_has_unsent_email(item));
}

static bool is_new_row(const struct item *item)
{
	return item->row.is_id_made && item->plan.action == ACTION_write && item->row.person;
}

/* Returns the items that @wants as a JSON array for submit_same_people. */
static const char *list_people(struct items *items, struct item *first,
			       bool (*wants)(const struct item *))
{
	struct json_out *o = list_new(items->run, '[');

	for (const struct item *item = first; item; item = item->next) {
		if (!wants(item))
			continue;
		json_open(o, nullptr, '{');
		list_put_key(o, "key", item->row.first_key);
		list_put_key(o, "first_key", item_key(item));
		json_put_optional(o, "person", str_c(item->row.person));
		json_close(o, '}');
	}
	return list_end(o);
}

static void find_other_versions(struct items *items, struct doubts *doubts, const char *batch,
				const char *new_rows)
{
	enum { NEW_KEY, OLD_KEY };
	const struct pg_rows *pairs =
		context_rows(items->run->ctx, SQL(submit_same_people), new_rows,
			     list_people(items, find_absent(items, batch), item_cancels));

	for (int i = 0; i < pg_n(pairs); i++) {
		struct item old = {0};
		uint8_t key[UUID_BYTES];

		if (!hex_read(pg_text(pairs, i, NEW_KEY), key, UUID_BYTES) ||
		    !hex_read(pg_text(pairs, i, OLD_KEY), old.row.first_key, UUID_BYTES))
			continue;
		struct item *new = items_find(items, key);

		doubts_add_pair(doubts, new, "other_version", old.row.first_key);
		doubts_add_pair(doubts, &old, "other_version", item_key(new));
	}
}

void absent_find_other_versions(struct items *items, struct doubts *doubts)
{
	void **examined = run_tree(items->run); /* the batches, as a tree */

	if (!items->n_without_id)
		return;
	const char *new_rows = list_people(items, items->first, is_new_row);

	for (struct item *item = items->first; item && strcmp(new_rows, "[]") != 0;
	     item = item->next)
		if (repeats_pending_row(item) &&
		    *(void **)mem_must(tsearch(&item->plan.job_batch, examined,
					       items_compare_batches)) == &item->plan.job_batch)
			find_other_versions(items, doubts, item->plan.job_batch, new_rows);
}
