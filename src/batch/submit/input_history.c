/*
 * batch/submit/input_history.c - remembers the inputs of a campaign that sends emails.
 *
 * A file does not say when it was exported, so the last one submitted normally wins. But a file
 * that has been submitted before is known to be older than those that came after it. Repeating it
 * is refused if it would act on a row that one of those has changed or filtered.
 * sql/routines/batches/inputs.sql has the tables' side.
 */
#include "input_history.h"

#include "list.h"
#include "mapping/opt_out.h"

enum { CHANGES_AT_ONCE = 5000 };

static const char *campaign_of(const struct run *run)
{
	return opt_out_campaign(run->profile, run->defaults.source).p;
}

static const char *hash_of(const struct items *items)
{
	return arena_hex(items->run->arena, items->sha, SHA_BYTES).p;
}

/* Whether the item creates, replaces or cancels a job, or may end an opt-out. */
static bool changes_state(const struct item *item)
{
	return item_cancels(item) || item->plan.action == ACTION_write ||
	       item->plan.action == ACTION_replace ||
	       (item->row.kind == KIND_valid && item->row.campaign && !item->row.is_consent_blank &&
		item->plan.doubt != DOUBT_NONE);
}

bool history_undoes_later_input(const struct whole_input *in, struct accident *out)
{
	struct run *run = in->items->run;

	if (!run->profile->send)
		return false;
	const struct str number = pg_text(context_rows(run->ctx, SQL(submit_older_input),
						       campaign_of(run), hash_of(in->items)),
					  0, 0);

	if (!number.p)
		return false;
	struct json_out *keys = list_new(run, '{');

	in->history->is_old_repeat = true;
	for (const struct item *item = in->items->first; item; item = item->next)
		if (changes_state(item))
			list_put_key(keys, NULL, item->row.campaign_key);
	out->n_rows = pg_int(
		context_rows(run->ctx, SQL(submit_changed_since), list_end(keys), number.p), 0, 0);
	return ERR_CODE(&out->why, out->n_rows > 0, "older_input",
			"this input was submitted before, and repeating it would undo what a later "
			"one says about %lld row%s; submit the newest export instead, or add "
			"--restore if this one is right",
			(long long)out->n_rows, plural(out->n_rows));
}

/* Under `once_per: batch`, a first job in a new batch says nothing new about its row. A row without
 * an ID or a job is not remembered, because its key is a hash of data that no erasure would
 * find. */
static bool is_remembered(const struct item *item)
{
	const bool has_history = item->plan.revision > 0 || item->plan.job_state != JOB_none;

	if (item->row.kind == KIND_filtered && item->row.filtered_by)
		return has_history || !item->row.is_id_made;
	return changes_state(item) && (has_history || item->plan.doubt != DOUBT_NONE ||
				       item->row.profile->once_per != ONCE_PER_BATCH);
}

void history_record(const struct input_history *history, const char *number)
{
	const struct items *items = history->items;
	struct run *run = items->run;

	if (!run->profile->send || history->is_old_repeat)
		return;
	context_execute(run->ctx, SQL(submit_input), campaign_of(run), hash_of(items), number);
	for (const struct item *item = items->first; item;) {
		struct json_out *o = list_new(run, '[');

		for (int n = 0; item && n < CHANGES_AT_ONCE; item = item->next) {
			if (!is_remembered(item))
				continue;
			json_open(o, NULL, '{');
			list_put_key(o, "campaign_key", item->row.campaign_key);
			json_put_int(o, "filtered_by", item->row.filtered_by);
			if (changes_state(item))
				json_put_str(o, "input_no", str_c(number));
			json_close(o, '}');
			n++;
		}
		list_query(run, o, SQL(submit_row_changes), number);
	}
}
