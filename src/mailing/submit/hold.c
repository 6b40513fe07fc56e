/*
 * mailing/submit/hold.c - puts batches on hold before any of their jobs is sent.
 */
#include "submit.h"

#include "base/core/memory.h"
#include "io/db/query.h"

#include <search.h>

enum { LIST_BYTES_MAX = 512 << 20 };

/* Why a batch should be on hold, from the weakest reason to the strongest. See submit_hold. */
enum request { REQUEST_NONE, REQUEST_IF_POSSIBLE, REQUEST_REQUIRED };

struct target {
	struct str batch; /* first, for str_order() */
	enum request request;
	bool has_new_jobs, is_held;
	struct target *next;
};

static struct target *find_target(const struct submit *s, struct str batch)
{
	struct target *const *found =
		batch.p ? tfind(&(struct target){.batch = batch}, &s->by_batch, str_order) : NULL;

	return found ? *found : NULL;
}

static void add_target(struct submit *s, const char *batch, enum request request, bool has_new_jobs)
{
	struct target *target = find_target(s, str_c(batch));

	if (!target) {
		target = arena_alloc(s->arena, sizeof(*target));
		*target = (struct target){.batch = str_c(batch), .next = s->targets};
		s->targets = target;
		mem_must(tsearch(target, &s->by_batch, str_order));
	}
	if (request > target->request)
		target->request = request;
	target->has_new_jobs |= has_new_jobs;
}

static void find_targets(struct submit *s)
{
	const struct submit_config *config = s->config;
	const bool has_late_emails = s->is_late && config->profile->send && !config->profile->hold;

	if (has_late_emails) /* before any error that the hold causes */
		submit_log(s, NULL, "hold",
			   "the day is before yesterday, so the emails wait for a release");
	/* On a night without new rows, a script can then still release the batch. */
	if (config->defaults.batch.n && (s->is_whole || s->first) && record_stores_batch(s))
		add_target(s, config->defaults.batch.p,
			   config->holds			      ? REQUEST_REQUIRED
			   : config->profile->hold || has_late_emails ? REQUEST_IF_POSSIBLE
								      : REQUEST_NONE,
			   false);
	for (const struct item *item = s->first; item; item = item->next) {
		const bool is_new = item_is_new_job(item);
		const bool needs_hold =
			item->asks_for_hold || item->profile->hold || item->takes_over_hold;

		if (item->batch && item->action >= ACTION_repeat)
			add_target(s, item->batch,
				   is_new && needs_hold ? REQUEST_REQUIRED : REQUEST_NONE, is_new);
	}
}

static const struct pg_rows *query_holds(struct submit *s)
{
	static const char *const names[] = {"none", "if_possible", "required"};
	struct buf text = BUF(LIST_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	for (const struct target *target = s->targets; target; target = target->next)
		json_put_pair(&o, target->batch, str_c(names[target->request]));
	json_close(&o, '}');
	return context_rows(s->ctx, SQL(submit_hold), arena_take(s->arena, &text).p, s->ctx->actor);
}

void hold_batches(struct submit *s)
{
	int n_held = 0;

	find_targets(s);
	const struct pg_rows *rows = s->targets ? query_holds(s) : NULL;

	for (int i = 0; i < pg_n(rows); i++) {
		struct target *target = find_target(s, pg_text(rows, i, 0));

		target->is_held = true;
		if (target->has_new_jobs || (s->config->holds && pg_n(rows) == 1))
			s->counts->held_batch = n_held++ ? str_c(NULL) : target->batch;
	}
	s->counts->forecast.is_held = n_held > 0;
}

bool hold_covers(const struct submit *s, const char *batch)
{
	const struct target *target = find_target(s, str_c(batch));

	return target && target->is_held;
}

const char *const *hold_other_batches(const struct submit *s)
{
	int n = 0;

	for (const struct target *target = s->targets; target; target = target->next)
		n++;
	const char **batch = arena_array(s->arena, const char *, n + 1);

	n = 0;
	for (const struct target *target = s->targets; target; target = target->next)
		if (target->has_new_jobs && !str_eq(target->batch, s->config->defaults.batch))
			batch[n++] = target->batch.p;
	return batch;
}
