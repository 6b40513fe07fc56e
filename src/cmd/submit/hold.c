/*
 * cmd/submit/hold.c - puts batches on hold before any of their jobs is sent.
 *
 * Each message of such a batch carries the hold too, so that a worker that has not heard of it yet
 * need not read the message twice. That changes neither its content hash nor a generated id.
 */
#include "submit.h"

#include "base/core/memory.h"
#include "db/query.h"

#include <search.h>

enum { LIST_BYTES_MAX = 512 << 20 };

/* Why a batch should be on hold, from the weakest reason to the strongest. See submit_hold. */
enum request { REQUEST_NONE, REQUEST_PROFILE, REQUEST_EXPLICIT };

struct target {
	struct str batch; /* first, for str_order() */
	enum request request;
	bool is_held;
	struct target *next;
};

static struct target *find_target(const struct submit *s, struct str batch)
{
	struct target *const *found =
		batch.p ? tfind(&(struct target){.batch = batch}, &s->by_batch, str_order) : NULL;

	return found ? *found : NULL;
}

void hold_add(struct submit *s, const struct item *item, const struct job_line *line)
{
	const enum request request = line->job.is_held	   ? REQUEST_EXPLICIT
				     : line->profile->hold ? REQUEST_PROFILE
							   : REQUEST_NONE;

	/* A row that was submitted before changes nothing, but --hold must not be ignored. */
	if (!item->batch.p || (item->state != ITEM_READ && !s->config->holds))
		return;

	struct target *target = find_target(s, item->batch);

	if (!target) {
		target = arena_alloc(s->arena, sizeof(*target));
		*target = (struct target){.batch = item->batch, .next = s->targets};
		s->targets = target;
		mem_must(tsearch(target, &s->by_batch, str_order));
	}
	if (request > target->request)
		target->request = request;
}

static const struct pg_rows *query_holds(struct submit *s)
{
	static const char *const names[] = {"none", "profile", "explicit"};
	struct buf text = BUF(LIST_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	for (const struct target *target = s->targets; target; target = target->next)
		json_put_pair(&o, target->batch, str_c(names[target->request]));
	json_close(&o, '}');
	return command_rows(s->cmd, SQL(submit_hold), arena_take(s->arena, &text).p,
			    command_user_name());
}

void hold_batches(struct submit *s)
{
	const struct pg_rows *rows = s->targets ? query_holds(s) : NULL;

	for (int i = 0; i < pg_n(rows); i++)
		find_target(s, pg_text(rows, i, 0))->is_held = true;
	s->counts->forecast.is_held = pg_n(rows) > 0;
	if (pg_n(rows) == 1)
		s->counts->held_batch = pg_text(rows, 0, 0);
}

struct str hold_message(const struct submit *s, struct arena *a, const struct item *item,
			struct str message)
{
	const struct target *target = find_target(s, item->batch);

	if (!target || !target->is_held)
		return message;
	return message_with_members(a, message, (const char *const[]){"hold", NULL},
				    (const struct str[]){STR_OF("true")});
}

static void keep_target(void *target)
{
	/* The targets belong to the run's arena, not to the tree. */
}

void hold_forget(struct submit *s)
{
	tdestroy(s->by_batch, keep_target);
}
