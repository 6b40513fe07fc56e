/*
 * batch/submit/look_alikes.c - finds the twin of a new ID, which is a known ID that is only spelled
 * differently, such as 00042 for 42.
 *
 * A row with a twin is set aside until the input has been read, because the twin's own row may
 * still come. This file then tells the database whether it came, and with which values.
 * plan_rows() in sql/routines/batches/row_rules.sql decides what follows from that.
 *
 * Twins come from sql/routines/batches/look_alikes.sql, from the input's earlier rows, and from
 * known_ids.c. The last kind is certain, so the user is not told about it.
 */
#include "look_alikes.h"

#include "base/core/memory.h"
#include "known_ids.h"
#include "list.h"

#include <search.h>

struct look_alike {
	struct item *item;
	struct str source, other_id;
	struct str message;    /* It is absent unless the row is valid. */
	struct str unmarked;   /* as in struct jobfile_line */
	struct known_id known; /* if that has found the other id */
	struct look_alike *next;
};

/* The first new id of the input with this likeness and this person. */
struct spelling {
	uint8_t key[UUID_BYTES]; /* first, for items_compare_keys() */
	struct str id;
};

struct look_alikes {
	struct run *run;
	struct items *items;
	struct counts *counts;
	struct doubts *doubts;
	struct look_alike *first, **end; /* those that are not resolved yet */
	void **spellings;		 /* a tree */
};

/* The columns of submit_look_alikes. */
enum { POSITION, SPELLING_KEY, OTHER_ID };

struct look_alikes *look_alikes_new(struct items *items, struct counts *counts,
				    struct doubts *doubts)
{
	struct run *run = items->run;
	struct look_alikes *all = arena_alloc(run->arena, sizeof(*all));

	*all = (struct look_alikes){
		run, items, counts, doubts, .end = &all->first, .spellings = run_tree(run)};
	return all;
}

static bool may_look_alike(const struct item *item)
{
	return item->row.person && item->plan.job_state == JOB_none && !item->row.is_id_made &&
	       !item->plan.is_spelling_checked && !item->row.asks_again &&
	       (item->row.kind == KIND_valid ? item->plan.action == ACTION_write
					     : item->row.kind != KIND_ignored && item->row.id);
}

static void put_row(struct json_out *o, int at, const struct item *item, struct str source,
		    struct str id)
{
	json_open(o, nullptr, '{');
	json_put_int(o, "item", at);
	json_put_str(o, "source", item->plan.id_source == SOURCE_EMPTY ? STR_OF("") : source);
	json_put_str(o, "id", id);
	json_put_str(o, "person", str_c(item->row.person));
	json_close(o, '}');
}

static struct look_alike *set_aside(struct look_alikes *all, struct item *item, struct str source,
				    struct str other_id, struct str message, struct str unmarked)
{
	struct look_alike *found = arena_alloc(all->run->arena, sizeof(*found));

	*found = (struct look_alike){item, arena_str(all->run->arena, source),
				     arena_str(all->run->arena, other_id),
				     .message = arena_str(all->run->arena, message),
				     .unmarked = arena_str(all->run->arena, unmarked)};
	*all->end = found;
	all->end = &found->next;
	item->plan.action = ACTION_none;
	item->plan.is_spelling_checked = true;
	return found;
}

/* Returns the spelling that an earlier new row of the input has, or absent if this is the first. */
static struct str earlier_spelling(struct look_alikes *all, const uint8_t key[UUID_BYTES],
				   struct str id)
{
	struct spelling *own = arena_alloc(all->run->arena, sizeof(*own));

	memcpy(own->key, key, UUID_BYTES);
	struct spelling **first = mem_must(tsearch(own, all->spellings, items_compare_keys));

	if (*first != own)
		return (*first)->id;
	own->id = arena_str(all->run->arena, id);
	return str_c(nullptr);
}

static void add_known(struct look_alikes *all, const struct chunk *chunk)
{
	const struct known_id *found =
		known_ids_find(all->items, chunk->arena, chunk->item, chunk->line, chunk->n);
	uint8_t key[UUID_BYTES];

	for (int i = 0; i < chunk->n; i++) {
		struct item *item = chunk->item[i];
		const struct job *job = &chunk->line[i].job;
		struct known_id known = found[i];

		if (!known.is_found && item->row.is_id_made && known_id_is_possible(item)) {
			job_key(&(struct job){.source = job->source,
					      .id = arena_hex(chunk->arena, item->row.meaning_sha,
							      SHA_BYTES)},
				key);
			known.id = earlier_spelling(all, key, job->id);
			known.is_found = known.id.p && !str_eq(known.id, job->id);
		}
		if (!known.is_found)
			continue;
		item->row.id = arena_str(all->run->arena, job->id).p;
		set_aside(all, item, job->source, known.id, chunk->line[i].value,
			  chunk->unmarked[i])
			->known = known;
	}
	for (int i = 0; i < chunk->n_dropped; i++) {
		const struct newer_row *dropped = &chunk->dropped_row[i];
		/* A row below its `min`, or marked as sent, may outdate its twin's email. */
		const bool may_have_twin = may_look_alike(chunk->dropped[i]) &&
					   (dropped->is_invalid || dropped->is_unmarked);

		if (!may_have_twin && !known_id_is_possible(chunk->dropped[i]))
			continue;
		struct newer_row *row = arena_alloc(all->run->arena, sizeof(*row));

		*row = *dropped;
		row->message = arena_str(all->run->arena, row->message);
		chunk->dropped[i]->row.dropped_row = row;
	}
}

void look_alikes_add(struct look_alikes *all, const struct chunk *chunk)
{
	struct json_out *o = list_new(all->run, '[');
	uint8_t key[UUID_BYTES];

	add_known(all, chunk);
	for (int i = 0; i < chunk->n; i++)
		if (may_look_alike(chunk->item[i]) && chunk->item[i]->row.kind == KIND_valid)
			put_row(o, i, chunk->item[i], chunk->line[i].job.source,
				chunk->line[i].job.id);
	const struct pg_rows *found = list_query(all->run, o, SQL(submit_look_alikes));

	for (int i = 0; i < pg_n(found); i++) {
		const int64_t at = pg_int(found, i, POSITION);
		const struct job_line *line = &chunk->line[at];
		struct str other_id = pg_text(found, i, OTHER_ID);

		if (!other_id.p && hex_read(pg_text(found, i, SPELLING_KEY), key, UUID_BYTES))
			other_id = earlier_spelling(all, key, line->job.id);
		if (!other_id.p || str_eq(other_id, line->job.id))
			continue;
		chunk->item[at]->row.id = arena_str(all->run->arena, line->job.id).p;
		set_aside(all, chunk->item[at], line->job.source, other_id, line->value,
			  chunk->unmarked[at]);
	}
}

/* Returns the spelling that a new, valid row of the input has, or the absent string. */
static struct str new_spelling(const struct look_alikes *all, struct str hex_key)
{
	uint8_t key[UUID_BYTES];
	struct spelling *const *found = hex_read(hex_key, key, UUID_BYTES)
						? tfind(key, all->spellings, items_compare_keys)
						: nullptr;

	return found ? (*found)->id : str_c(nullptr);
}

/* A filtered or invalid row must cancel the job of its other spelling too. */
static void add_unwanted(struct look_alikes *all, struct item *const *item, int n, bool has_pending)
{
	struct json_out *o = list_new(all->run, '[');
	struct arena *a = arena_new();
	const struct known_id *known = known_ids_find(all->items, a, item, nullptr, n);

	for (int i = 0; i < n; i++)
		if (known[i].is_found)
			set_aside(all, item[i], str_c(item[i]->row.source), known[i].id,
				  str_c(nullptr), str_c(nullptr))
				->known = known[i];
		else if (has_pending && may_look_alike(item[i]))
			put_row(o, i, item[i], str_c(item[i]->row.source), str_c(item[i]->row.id));
	arena_free(a);
	const struct pg_rows *found = list_query(all->run, o, SQL(submit_look_alikes));

	for (int i = 0; i < pg_n(found); i++) {
		struct item *own = item[pg_int(found, i, POSITION)];
		const struct str stored = pg_text(found, i, OTHER_ID);
		const struct str other_id =
			stored.p ? stored : new_spelling(all, pg_text(found, i, SPELLING_KEY));

		if (other_id.p)
			set_aside(all, own, str_c(own->row.source), other_id, str_c(nullptr),
				  str_c(nullptr));
	}
}

void look_alikes_end_input(struct look_alikes *all)
{
	struct item *chunk[CHUNK_JOBS];
	const bool has_pending =
		*all->spellings ||
		pg_bool(context_rows(all->run->ctx, SQL(submit_has_pending)), 0, 0);
	int n = 0;

	for (struct item *item = all->items->first; item; item = item->next) {
		if (item->row.kind != KIND_valid &&
		    (may_look_alike(item) || known_id_is_possible(item)))
			chunk[n++] = item;
		if (n == CHUNK_JOBS || (n && !item->next)) {
			add_unwanted(all, chunk, n, has_pending);
			n = 0;
		}
	}
}

/* ---- after the input has been read ---- */

/* If @message or @id is absent, the message stays as it is. */
static struct str with_id(struct arena *a, struct str message, struct str id)
{
	if (!message.p || !id.p)
		return message;
	const struct str value = json_quote(a, id);

	return message_with_members(a, message, (const char *const[]){"id", nullptr}, &value);
}

/* Returns the row as it would be with its twin's ID. */
static struct item renamed(const struct look_alike *found)
{
	struct item alias = *found->item;

	if (found->other_id.p) {
		item_identify(&alias, found->source, found->other_id);
	} else {
		memcpy(alias.row.first_key, found->known.first_key, UUID_BYTES);
		alias.plan.id_source = SOURCE_OWN;
	}
	alias.row.twin = TWIN_NONE;
	alias.plan.is_known = false;
	alias.plan.action = ACTION_none;
	alias.plan.own_id = found->known.is_found ? nullptr : found->item->row.id;
	if (!found->known.is_found || (!found->message.p && found->other_id.p))
		alias.row.id = found->other_id.p;
	return alias;
}

static enum twin compare_with_twin(const struct item *item, const struct item *twin)
{
	if (!twin)
		return TWIN_ABSENT;
	const bool is_equal = item->row.kind == KIND_valid && twin->row.kind == KIND_valid &&
			      memcmp(twin->row.meaning_sha, item->row.meaning_sha, SHA_BYTES) == 0;

	return is_equal ? TWIN_EQUAL : TWIN_DIFFERENT;
}

/* Replaces the row's item by one with its twin's ID, and puts that into the chunk. */
static void rename_row(struct look_alikes *all, struct chunk *chunk, const struct look_alike *found)
{
	const struct item alias = renamed(found);

	found->item->row.kind = KIND_ignored;
	struct item *item = items_add(all->items, &alias);

	if (item->row.dropped_row) {
		struct newer_row row = *item->row.dropped_row;

		row.message = with_id(chunk->arena, row.message, found->other_id);
		chunk_add_dropped(chunk, item, row);
	}
	if (found->message.p)
		chunk_read_again(all->run, chunk, item,
				 with_id(chunk->arena, found->message, found->other_id),
				 with_id(chunk->arena, found->unmarked, found->other_id));
}

static void carry_out(struct look_alikes *all, struct chunk *chunk, const struct look_alike *found)
{
	struct item *item = found->item;
	const enum row_action action = item->plan.action;

	item->row.twin = TWIN_NONE;
	item->plan.action = ACTION_none;
	if (action == ACTION_rename) {
		rename_row(all, chunk, found);
	} else if (action == ACTION_duplicate) {
		counts_add(all->counts, TALLY_repeated, item);
		if (item->row.is_id_made) /* The two rows may be meant for two recipients. */
			run_log_row(all->run, item->row.file, item->row.row_no, "duplicate",
				    "another row has the same values");
		item->row.kind = KIND_ignored;
	} else if (action == ACTION_conflict) {
		item->plan.rival = items_find(all->items, renamed(found).row.first_key);
		if (item->row.kind != KIND_valid) /* doubts.c compares it with the kept row. */
			return;
		doubts_add_pair(all->doubts, item, "look_alike", item_key(item->plan.rival));
		chunk_read_again(all->run, chunk, item, found->message, found->unmarked);
	}
}

/* Puts the next rows that were set aside into @found, and returns their number. They fill at most
 * half a chunk, because each may join it twice. A row whose twin an earlier one also names waits
 * for the next call, because the earlier row may take the twin's ID. */
static int take_rows(struct look_alikes *all, struct look_alike **found)
{
	uint8_t twin_key[CHUNK_JOBS][UUID_BYTES];
	int n = 0;

	for (; all->first && n < CHUNK_JOBS / 2; all->first = all->first->next) {
		struct item *item = all->first->item;

		if (item->row.kind == KIND_ignored)
			continue;
		memcpy(twin_key[n], renamed(all->first).row.first_key, UUID_BYTES);
		for (int i = 0; i < n; i++)
			if (memcmp(twin_key[i], twin_key[n], UUID_BYTES) == 0)
				return n;
		item->row.twin = compare_with_twin(item, items_find(all->items, twin_key[n]));
		found[n++] = all->first;
	}
	return n;
}

bool look_alikes_fill(struct look_alikes *all, struct chunk *chunk)
{
	struct look_alike *found[CHUNK_JOBS];
	struct item *item[CHUNK_JOBS] = {};
	const int n = take_rows(all, found);

	for (int i = 0; i < n; i++)
		item[i] = found[i]->item;
	rows_plan(all->items, chunk->arena, item, n);
	for (int i = 0; i < n; i++)
		carry_out(all, chunk, found[i]);
	return n > 0;
}
