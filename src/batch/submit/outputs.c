/*
 * batch/submit/outputs.c - finds the released outputs that the input makes out of date, under
 * `once_per: change`; see sql/routines/batches/outdated_outputs.sql.
 */
#include "outputs.h"

#include "list.h"
#include "revision/outdated.h"
#include "rows.h"

enum { RESULTS_AT_ONCE = 2000 };

struct output_comparison {
	const struct item *item;
	int64_t job_no;
	enum staleness staleness;
	struct output_comparison *next;
};

struct outputs {
	struct run *run;
	struct output_comparison *comparisons;
};

struct outputs *outputs_new(struct run *run)
{
	struct outputs *outputs = arena_alloc(run->arena, sizeof(*outputs));

	outputs->run = run;
	return outputs;
}

/* Without a campaign, another profile's output has nothing to do with the row. */
static bool may_have_output(const struct item *item)
{
	return item_follows_changes(item) && item->row.kind != KIND_ignored &&
	       (item->plan.revision > 0 || item->plan.job_state != JOB_none) &&
	       (!item->plan.is_foreign || item->row.profile->campaign.p);
}

void outputs_compare(struct outputs *outputs, struct item *const *item, const struct newer_row *row,
		     int n)
{
	enum { POSITION, JOB_NO, STORED_JOB };
	struct run *run = outputs->run;
	struct json_out *asked = list_new(run, '[');
	int place[ROWS_AT_ONCE + 1], n_asked = 0;

	for (int i = 0; i < n; i++) {
		if (!may_have_output(item[i]))
			continue;
		rows_put(run, asked, item[i]);
		place[n_asked++] = i;
	}
	const struct pg_rows *found =
		list_query(run, asked, SQL(submit_outputs),
			   arena_hex(run->arena, run->profile->sha, SHA_BYTES).p);

	for (int i = 0; i < pg_n(found); i++) {
		const int at = place[pg_int(found, i, POSITION)];
		const struct str stored = pg_text(found, i, STORED_JOB);
		struct output_comparison *added = arena_alloc(run->arena, sizeof(*added));

		*added = (struct output_comparison){item[at], pg_int(found, i, JOB_NO), ROW_SAME,
						    outputs->comparisons};
		if (stored.p)
			added->staleness = outdated_compare(run->ctx->profiles, stored,
							    item[at]->row.profile, row[at].message);
		outputs->comparisons = added;
	}
}

static void put_result(struct json_out *o, const struct output_comparison *c)
{
	json_open(o, nullptr, '{');
	list_put_key(o, "first_key", item_key(c->item));
	json_put_int(o, "job_no", c->job_no);
	json_put_str(o, "row_state",
		     str_c(outdated_row_state(c->item->row.kind == KIND_invalid, c->staleness)));
	if (c->staleness != ROW_UNREADABLE)
		json_put_bool(o, "states_old_value", c->staleness == ROW_CONTRADICTS_TEXT);
	json_close(o, '}');
}

void outputs_record(const struct outputs *outputs)
{
	for (const struct output_comparison *c = outputs->comparisons; c;) {
		struct json_out *results = list_new(outputs->run, '[');

		for (int n = 0; c && n < RESULTS_AT_ONCE; n++, c = c->next)
			if (c->item->row.kind != KIND_ignored) /* a later row speaks for its id */
				put_result(results, c);
		list_query(outputs->run, results, SQL(submit_comparisons), outputs->run->day.p);
	}
}
