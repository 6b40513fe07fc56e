/*
 * batch/submit/input_history.c - remembers the inputs of a campaign that sends emails.
 *
 * A file does not say when it was exported, so the last one submitted normally wins. But a file
 * that has been submitted before is known to be older than those that came after it. Repeating it
 * is refused if it would act on a row that one of those has changed or filtered.
 * An ID also counts as changed if a later input has a new spelling in its place.
 * sql/routines/batches/inputs.sql has the tables' side.
 */
#include "input_history.h"

#include "base/core/memory.h"
#include "list.h"
#include "mapping/opt_out.h"

#include <search.h>

enum { CHANGES_AT_ONCE = 5000 };

static const char *campaign_of(const struct run *run)
{
	return opt_out_campaign(run->profile, run->defaults.source).p;
}

/* Under `once_per: batch`, the same rows in another batch are a new mailing, not a repeat. */
static const char *hash_of(const struct items *items)
{
	const struct run *run = items->run;
	struct digest *digest = digest_begin("draftmill/input/1");
	uint8_t sha[SHA_BYTES];

	digest_bytes(digest, (struct str){(const char *)items->sha, SHA_BYTES});
	if (run->profile->once_per == ONCE_PER_BATCH && run->defaults.batch.p)
		digest_bytes(digest, job_line_corrected_batch(run->defaults.batch));
	digest_end(digest, sha);
	return arena_hex(run->arena, sha, SHA_BYTES).p;
}

/* Whether the item creates, replaces or cancels a job, or may end an opt-out. */
static bool changes_state(const struct item *item)
{
	return item_cancels(item) || item->plan.action == ACTION_write ||
	       item->plan.action == ACTION_replace ||
	       (item->row.kind == KIND_valid && item->row.campaign && !item->row.is_consent_blank &&
		item->plan.doubt != DOUBT_NONE);
}

static bool has_had_job(const struct item *item)
{
	return item->plan.revision > 0 || item->plan.job_state != JOB_none;
}

/* Of the filtered rows, only an opt-out stops an email without a comparison or a count. */
static bool opts_out(const struct item *item)
{
	return item->row.kind == KIND_filtered && item->row.email_effect == STOPS_EMAIL;
}

static void count_undone(struct run *run, const struct item *item, struct accident *out)
{
	if (!out->n_rows++)
		out->example =
			item->row.row_no
				? arena_printf(run->arena, "row %lld", (long long)item->row.row_no)
				: arena_printf(run->arena, "the missing id %s", item->row.id);
}

/* Counts the items that would undo what an input after @number says. A row that has become due only
 * now leaves no trace in a later input that lacks it. So if one of those was complete, such a row
 * counts too. */
static void find_undone(struct items *items, const char *number, bool has_complete,
			struct accident *out)
{
	struct run *run = items->run;
	struct item **asked = arena_array(run->arena, struct item *, CHANGES_AT_ONCE);

	for (struct item *item = items->first; item;) {
		struct json_out *keys = list_new(run, '{'), *refuses = list_new(run, '{');

		for (int n = 0; item && n < CHANGES_AT_ONCE; item = item->next) {
			if (has_complete && item->plan.action == ACTION_write &&
			    !has_had_job(item)) {
				count_undone(run, item, out);
			} else if (changes_state(item) || opts_out(item)) {
				asked[n++] = item;
				list_put_key(keys, nullptr, item->row.campaign_key);
				json_put_bool(refuses, nullptr, !changes_state(item));
			}
		}
		const struct pg_rows *found =
			list_query(run, keys, SQL(submit_changed_since), list_end(refuses), number);

		for (int i = 0; i < pg_n(found); i++)
			count_undone(run, asked[pg_int(found, i, 0)], out);
	}
}

bool history_undoes_later_input(const struct whole_input *in, struct accident *out)
{
	enum { INPUT_NO, HAS_COMPLETE };
	struct run *run = in->items->run;

	if (!run->profile->send)
		return false;
	const struct pg_rows *older = context_rows(run->ctx, SQL(submit_older_input),
						   campaign_of(run), hash_of(in->items));

	if (!pg_n(older))
		return false;
	in->history->is_old_repeat = true;
	find_undone(in->items, pg_text(older, 0, INPUT_NO).p, pg_bool(older, 0, HAS_COMPLETE), out);
	if (!out->n_rows)
		return false;
	return ERR_CODE(&out->why, true, "older_input",
			"this input was submitted before, and repeating it would undo what a later "
			"one says about %lld row%s, such as %s; submit the newest export instead, "
			"or add --restore if this one is right",
			(long long)out->n_rows, plural(out->n_rows), out->example.p);
}

/* An unreadable row says nothing about the data, and neither does a first job in a new batch under
 * `once_per: batch`. A row without an ID or a job is not remembered, because its key is a hash of
 * data that no erasure would find. */
static bool is_remembered(const struct item *item)
{
	if (item->row.kind == KIND_invalid && !item->row.is_below_min)
		return false;
	if (item->row.kind <= KIND_invalid && item->row.drop_hash)
		return has_had_job(item) || !item->row.is_id_made;
	return changes_state(item) && (has_had_job(item) || item->plan.doubt != DOUBT_NONE ||
				       item->row.profile->once_per != ONCE_PER_BATCH);
}

static void put_change(struct json_out *o, const struct item *item)
{
	json_open(o, nullptr, '{');
	list_put_key(o, "key", item->row.campaign_key);
	json_put_int(o, "drop_hash", item->row.drop_hash);
	json_put_bool(o, "has_acted", changes_state(item));
	if (item->row.kind != KIND_absent && !item->row.is_id_made) {
		json_put_str(o, "campaign",
			     opt_out_campaign(item->row.profile, str_c(item->row.source)));
		json_put_optional(o, "id", str_c(item->row.id));
	}
	json_close(o, '}');
}

/* Records the @keys of other spellings as changed, unless the input has those IDs too, because two
 * spellings that stand side by side are different rows. */
static void record_respelled(const struct items *items, const struct buf *keys, const char *number)
{
	struct run *run = items->run;
	struct json_out *lacking = list_new(run, '{');
	void **present = run_tree(run);

	for (const struct item *item = items->first; item && keys->n; item = item->next)
		mem_must(tsearch(item->row.campaign_key, present, items_compare_keys));
	for (size_t at = 0; at < keys->n; at += UUID_BYTES)
		if (!tfind(keys->p + at, present, items_compare_keys))
			list_put_key(lacking, nullptr, (const uint8_t *)keys->p + at);
	list_query(run, lacking, SQL(submit_respelled_ids), number);
}

void history_record(const struct input_history *history, const char *number)
{
	const struct items *items = history->items;
	struct run *run = items->run;
	const bool is_complete = run->options->absence == ABSENCE_CANCELS_ALL &&
				 run->profile->once_per != ONCE_PER_BATCH;
	struct buf *other_spellings = run_buf(run);
	uint8_t key[UUID_BYTES];

	if (!run->profile->send || history->is_old_repeat)
		return;
	context_execute(run->ctx, SQL(submit_input), campaign_of(run), hash_of(items), number,
			is_complete ? "true" : "false");
	for (const struct item *item = items->first; item;) {
		struct json_out *o = list_new(run, '[');

		for (int n = 0; item && n < CHANGES_AT_ONCE; item = item->next) {
			if (!is_remembered(item))
				continue;
			put_change(o, item);
			n++;
		}
		const struct pg_rows *found = list_query(run, o, SQL(submit_row_changes), number);

		for (int i = 0; i < pg_n(found); i++)
			if (hex_read(pg_text(found, i, 0), key, UUID_BYTES))
				buf_put(other_spellings, key, UUID_BYTES);
	}
	record_respelled(items, other_spellings, number);
}
