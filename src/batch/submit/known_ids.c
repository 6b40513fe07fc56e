/*
 * batch/submit/known_ids.c - finds the known ID that certainly belongs to a row with a new one.
 *
 *  - Without an ID column, the ID is a hash of the row's text, so `84.5` and `84.50` give two IDs
 *    for one row. The hash of the row's meaning finds the other.
 *  - A workbook displays the number 42 as M-0042, but a converter to CSV may have dropped that
 *    format, so the row's job may have the ID 42. If the converter took the M for a month, that ID
 *    is day 42 of the spreadsheet's calendar, 1900-02-10.
 */
#include "known_ids.h"

#include "base/time/duration.h"
#include "base/time/zone.h"
#include "core/job/content.h"
#include "list.h"

bool known_id_is_possible(const struct item *item)
{
	return (item->row.is_id_made || item->row.unformatted_id) &&
	       item->plan.job_state == JOB_none && item->row.kind != KIND_ignored &&
	       !item->plan.is_spelling_checked;
}

/* Returns a stored number as the date that a spreadsheet means by it, or absent. */
static struct str date_of_serial(struct arena *a, struct str number)
{
	enum { DAY_1970 = 25569, DAY_MAX = 2958465 };
	int64_t day;

	if (!str_to_int(number, 0, DAY_MAX, &day))
		return str_c(nullptr);
	const struct civil_time t = civil_of_wall((day - DAY_1970) * DAY_S);

	return arena_printf(a, "%04d-%02d-%02d", t.year, t.month, t.day);
}

static void find_unformatted(struct items *items, struct arena *a, struct item *const *item, int n,
			     bool is_date, struct known_id *known)
{
	struct str *id = arena_array(a, struct str, n);
	struct item **probe = arena_array(a, struct item *, n);
	int place[CHUNK_JOBS], n_probe = 0;

	for (int i = 0; i < n; i++) {
		const struct str number = str_c(item[i]->row.unformatted_id);

		if (!number.p || known[i].is_found || !known_id_is_possible(item[i]))
			continue;
		id[i] = is_date ? date_of_serial(a, number) : number;
		if (!id[i].p)
			continue;
		probe[n_probe] = arena_alloc(a, sizeof(struct item));
		*probe[n_probe] = (struct item){.row.profile = item[i]->row.profile,
						.row.kind = KIND_filtered};
		item_identify(probe[n_probe], str_c(item[i]->row.source), id[i]);
		place[n_probe++] = i;
	}
	rows_plan(items, a, probe, n_probe);
	/* Without a campaign, another profile's job has nothing to do with the row. */
	for (int i = 0; i < n_probe; i++)
		if (probe[i]->plan.revision > 0 &&
		    (!probe[i]->plan.is_foreign || probe[i]->row.profile->campaign.p))
			known[place[i]] = (struct known_id){true, .id = id[place[i]]};
}

static void find_meanings(struct run *run, struct arena *a, struct item *const *item,
			  const struct job_line *line, int n, struct known_id *known)
{
	enum { POSITION, ID, FIRST_KEY, IS_PLAIN };
	struct json_out *o = list_new(run, '[');
	uint8_t plain[SHA_BYTES];

	for (int i = 0; i < n; i++) {
		if (!item[i]->row.is_id_made || !known_id_is_possible(item[i]))
			continue;
		json_open(o, nullptr, '{');
		json_put_int(o, "item", i);
		json_put_str(o, "source", str_c(item[i]->row.source));
		json_put_bool(o, "is_once_per_batch",
			      item[i]->row.profile->once_per == ONCE_PER_BATCH);
		list_put_sha(o, "meaning_sha", item[i]->row.meaning_sha);
		if (line) {
			content_sha(chunk_plain_message(a, &line[i]), plain);
			list_put_sha(o, "plain_sha", plain);
		}
		json_close(o, '}');
	}
	const struct pg_rows *found = list_query(run, o, SQL(submit_same_meanings));

	for (int i = 0; i < pg_n(found); i++) {
		const int64_t at = pg_int(found, i, POSITION);
		const struct str id = pg_text(found, i, ID);

		/* Without its id, a job cannot get another revision. */
		if (!id.p &&
		    (run->options->again || item[at]->row.asks_again || item[at]->row.has_revision))
			continue;
		if (line && pg_bool(found, i, IS_PLAIN) && !chunk_reads_plainly(run, a, &line[at]))
			continue;
		known[at].id = arena_str(a, id);
		/* A row whose job was canceled finds its own id, and is simply new. */
		known[at].is_found =
			hex_read(pg_text(found, i, FIRST_KEY), known[at].first_key, UUID_BYTES) &&
			memcmp(known[at].first_key, item_key(item[at]), UUID_BYTES) != 0;
	}
}

const struct known_id *known_ids_find(struct items *items, struct arena *a,
				      struct item *const *item, const struct job_line *line, int n)
{
	struct known_id *known = arena_array(a, struct known_id, n);

	find_unformatted(items, a, item, n, false, known);
	find_unformatted(items, a, item, n, true, known);
	find_meanings(items->run, a, item, line, n, known);
	return known;
}
