/*
 * mailing/submit/look_alikes.c - handles new ids that are only another spelling of a known one,
 * such as 42 for 00042. sql/routines/batches/look_alikes.sql finds them.
 *
 * Such a row is set aside until the input has been read, because the other spelling may still come.
 *
 *	The input also has the other spelling   the same values: a repeated row
 *	                                        other values: a job of its own, in doubt
 *	It has not                              the row stands for the known id, whose job it
 *	                                        replaces, cancels or finds settled
 */
#include "look_alikes.h"

#include "base/core/memory.h"
#include "list.h"

#include <search.h>

struct look_alike {
	struct item *item;
	struct str source, other_id;
	struct str message;  /* absent unless the row is valid */
	struct str unmarked; /* as in struct jobfile_line */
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
	return item->person && item->job_state == JOB_none && !item->is_id_made &&
	       !item->is_spelling_checked && !item->asks_again &&
	       (item->kind == KIND_valid ? item->action == ACTION_write
					 : item->kind != KIND_ignored && item->id);
}

static void put_row(struct json_out *o, int at, const struct item *item, struct str source,
		    struct str id)
{
	json_open(o, NULL, '{');
	json_put_int(o, "item", at);
	json_put_str(o, "source", item->is_sourceless ? STR_OF("") : source);
	json_put_str(o, "id", id);
	json_put_str(o, "person", str_c(item->person));
	json_close(o, '}');
}

static void set_aside(struct look_alikes *all, struct item *item, struct str source,
		      struct str other_id, struct str message, struct str unmarked)
{
	struct look_alike *found = arena_alloc(all->run->arena, sizeof(*found));

	*found = (struct look_alike){item, arena_str(all->run->arena, source),
				     arena_str(all->run->arena, other_id),
				     .message = arena_str(all->run->arena, message),
				     .unmarked = arena_str(all->run->arena, unmarked)};
	*all->end = found;
	all->end = &found->next;
	item->action = ACTION_none;
}

/* Returns the spelling that an earlier new row of the input has, or absent if this is the first. */
static struct str earlier_spelling(struct look_alikes *all, struct str hex_key, struct str id)
{
	struct spelling *own = arena_alloc(all->run->arena, sizeof(*own));

	if (!hex_read(hex_key, own->key, UUID_BYTES))
		return str_c(NULL);
	struct spelling **first = mem_must(tsearch(own, all->spellings, items_compare_keys));

	if (*first != own)
		return (*first)->id;
	own->id = arena_str(all->run->arena, id);
	return str_c(NULL);
}

void look_alikes_add(struct look_alikes *all, const struct chunk *chunk)
{
	struct json_out *o = list_new(all->run, '[');

	for (int i = 0; i < chunk->n; i++)
		if (may_look_alike(chunk->item[i]) && chunk->item[i]->kind == KIND_valid)
			put_row(o, i, chunk->item[i], chunk->line[i].job.source,
				chunk->line[i].job.id);
	const struct pg_rows *found = list_query(all->run, o, SQL(submit_look_alikes));

	for (int i = 0; i < pg_n(found); i++) {
		const int64_t at = pg_int(found, i, POSITION);
		const struct job_line *line = &chunk->line[at];
		struct str other_id = pg_text(found, i, OTHER_ID);

		if (!other_id.p)
			other_id = earlier_spelling(all, pg_text(found, i, SPELLING_KEY),
						    line->job.id);
		if (!other_id.p || str_eq(other_id, line->job.id))
			continue;
		chunk->item[at]->id = arena_str(all->run->arena, line->job.id).p;
		set_aside(all, chunk->item[at], line->job.source, other_id, line->value,
			  chunk->unmarked[at]);
	}
}

/* A filtered or invalid row must cancel the job of its other spelling too. */
static void add_unwanted(struct look_alikes *all, struct item *const *item, int n)
{
	struct json_out *o = list_new(all->run, '[');

	for (int i = 0; i < n; i++)
		put_row(o, i, item[i], str_c(item[i]->source), str_c(item[i]->id));
	const struct pg_rows *found = list_query(all->run, o, SQL(submit_look_alikes));

	for (int i = 0; i < pg_n(found); i++) {
		struct item *own = item[pg_int(found, i, POSITION)];

		if (pg_text(found, i, OTHER_ID).p)
			set_aside(all, own, str_c(own->source), pg_text(found, i, OTHER_ID),
				  str_c(NULL), str_c(NULL));
	}
}

void look_alikes_end_input(struct look_alikes *all)
{
	struct item *chunk[CHUNK_JOBS];
	int n = 0;

	if (!pg_bool(context_rows(all->run->ctx, SQL(submit_has_pending)), 0, 0))
		return;
	for (struct item *item = all->items->first; item; item = item->next) {
		if (item->kind != KIND_valid && may_look_alike(item))
			chunk[n++] = item;
		if (n == CHUNK_JOBS || (n && !item->next)) {
			add_unwanted(all, chunk, n);
			n = 0;
		}
	}
}

/* ---- after the input has been read ---- */

/* @message may be absent, and then stays so. */
static struct str with_id(struct arena *a, struct str message, struct str id)
{
	const struct str value = json_quote(a, id);

	if (!message.p)
		return message;
	return message_with_members(a, message, (const char *const[]){"id", NULL}, &value);
}

static void read_again(struct run *run, struct chunk *chunk, struct item *item, struct str message,
		       struct str unmarked)
{
	struct context *ctx = run->ctx;
	struct job_line line = {0};

	if (job_line_read(chunk->arena, ctx->profiles, &run->defaults, message, &line, &ctx->err) !=
	    DEAD_NONE)
		context_fail_with(ctx, EXIT_DATA, &ctx->err);
	memcpy(item->sha, line.sha, SHA_BYTES);
	item->is_spelling_checked = true;
	chunk_add(chunk, item, &line, unmarked);
}

static void resolve(struct look_alikes *all, struct chunk *chunk, const struct look_alike *found)
{
	struct item *item = found->item, alias = *item;

	item_identify(&alias, found->source, found->other_id);
	const struct item *other = items_find(all->items, alias.first_key);

	if (!other) {
		item->kind = KIND_ignored;
		alias.own_id = item->id;
		alias.id = found->other_id.p;
		item = items_add(all->items, &alias);
	}
	if (!found->message.p)
		return;
	if (!other) {
		read_again(all->run, chunk, item,
			   with_id(chunk->arena, found->message, found->other_id),
			   with_id(chunk->arena, found->unmarked, found->other_id));
	} else if (other->kind == KIND_valid && memcmp(other->sha, item->sha, SHA_BYTES) == 0) {
		counts_add(all->counts, TALLY_repeated, item);
		item->kind = KIND_ignored;
	} else {
		doubts_add_pair(all->doubts, item, "look_alike", item_key(other));
		read_again(all->run, chunk, item, found->message, found->unmarked);
	}
}

static bool is_unwanted_alias(const struct item *item)
{
	return item->own_id && item->kind != KIND_valid;
}

bool look_alikes_fill(struct look_alikes *all, struct chunk *chunk)
{
	for (; all->first && !(chunk->n && chunk_is_full(chunk)); all->first = all->first->next)
		if (all->first->item->kind != KIND_ignored)
			resolve(all, chunk, all->first);
	if (!chunk->n)
		rows_plan_list(all->items, all->items->first, is_unwanted_alias, false);
	return chunk->n > 0;
}
