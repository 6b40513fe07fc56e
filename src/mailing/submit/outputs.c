/*
 * mailing/submit/outputs.c - finds the released outputs that the input makes out of date, under
 * `once_per: change`; see sql/routines/batches/outdated_outputs.sql.
 */
#include "submit.h"

#include "revision/outdated.h"

enum { RESULTS_AT_ONCE = 2000 };

struct output_comparison {
	const struct item *item;
	int64_t job_no;
	enum staleness staleness;
	struct output_comparison *next;
};

/* Without a campaign, another profile's output has nothing to do with the row. */
static bool may_have_output(const struct item *item)
{
	return item_follows_changes(item) && item->kind != KIND_ignored &&
	       (item->revision > 0 || item->job_state != JOB_none) &&
	       (!item->is_foreign || item->profile->campaign.p);
}

void outputs_compare(struct submit *s, struct arena *a, struct item *const *item,
		     const struct newer_row *row, int n)
{
	enum { POSITION, JOB_NO, STORED_JOB };
	struct buf list = BUF(CHUNK_BYTES);
	struct json_out o = {.buf = &list};
	int *place = arena_array(a, int, n), n_asked = 0;

	json_open(&o, NULL, '[');
	for (int i = 0; i < n; i++) {
		if (!may_have_output(item[i]))
			continue;
		rows_put(s, &o, item[i]);
		place[n_asked++] = i;
	}
	json_close(&o, ']');
	const char *asked = arena_take(a, &list).p;
	const struct pg_rows *found =
		n_asked ? context_loop_rows(s->ctx, SQL(submit_outputs), asked,
					    arena_hex(a, s->config->profile->sha, SHA_BYTES).p)
			: NULL;

	for (int i = 0; i < pg_n(found); i++) {
		const int at = place[pg_int(found, i, POSITION)];
		const struct str stored = pg_text(found, i, STORED_JOB);
		struct output_comparison *added = arena_alloc(s->arena, sizeof(*added));

		*added = (struct output_comparison){item[at], pg_int(found, i, JOB_NO), ROW_SAME,
						    s->comparisons};
		if (stored.p)
			added->staleness = outdated_compare(s->config->profiles, stored,
							    item[at]->profile, row[at].message);
		s->comparisons = added;
	}
}

static void put_result(struct json_out *o, const struct output_comparison *c)
{
	json_open(o, NULL, '{');
	rows_put_key(o, "first_key", item_key(c->item));
	json_put_int(o, "job_no", c->job_no);
	json_put_str(o, "row_state",
		     str_c(outdated_row_state(c->item->kind == KIND_invalid, c->staleness)));
	if (c->staleness != ROW_UNREADABLE)
		json_put_bool(o, "states_old_value", c->staleness == ROW_CONTRADICTS_TEXT);
	json_close(o, '}');
}

void outputs_record(struct submit *s)
{
	for (const struct output_comparison *c = s->comparisons; c;) {
		struct buf list = BUF(CHUNK_BYTES);
		struct json_out o = {.buf = &list};

		json_open(&o, NULL, '[');
		for (int n = 0; c && n < RESULTS_AT_ONCE; n++, c = c->next)
			if (c->item->kind != KIND_ignored) /* a later row speaks for its id */
				put_result(&o, c);
		json_close(&o, ']');
		context_execute(s->ctx, SQL(submit_comparisons), list.p, s->day.p);
		buf_release(&list);
	}
}
