/*
 * mailing/submit/batches.c - counts what the input does to the earlier jobs of each batch, because
 * a file for one batch also reaches the others of its campaign.
 */
#include "submit.h"

struct batch_effect {
	const char *batch;
	bool is_own;
	int64_t n[N_EFFECTS];
	struct batch_effect *next;
};

static const char *const effect_names[] = {"replaced", "canceled", "absent", "waiting"};

bool batches_is_own(const struct submit *s, const char *batch)
{
	const struct str given = s->config->defaults.batch;

	return batch && given.p &&
	       str_eq(job_line_corrected_batch(str_c(batch)), job_line_corrected_batch(given));
}

void batches_count(struct submit *s, const struct item *item, enum effect effect)
{
	struct batch_effect **at = &s->counts->batches;

	if (!item->job_batch)
		return;
	while (*at && (*at)->batch != item->job_batch) /* each name has one copy */
		at = &(*at)->next;
	if (!*at) {
		*at = arena_alloc(s->arena, sizeof(**at));
		**at = (struct batch_effect){item->job_batch,
					     .is_own = batches_is_own(s, item->job_batch)};
	}
	(*at)->n[effect]++;
}

void batches_put(const struct submit_counts *counts, struct json_out *o)
{
	json_open(o, "batches", '[');
	for (const struct batch_effect *e = counts->batches; e; e = e->next) {
		json_open(o, NULL, '{');
		json_put_str(o, "batch", str_c(e->batch));
		json_put_bool(o, "is_own", e->is_own);
		for (int i = 0; i < N_EFFECTS; i++)
			json_put_int(o, effect_names[i], e->n[i]);
		json_close(o, '}');
	}
	json_close(o, ']');
}
