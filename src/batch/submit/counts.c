/*
 * batch/submit/counts.c - keeps the counts, in all and for each batch, and writes them as JSON.
 */
#include "counts.h"

#include <sys/param.h>

#define X(name) #name,
static const char *const tally_names[] = {TALLIES(X)};
#undef X

struct batch_effect {
	const char *batch;
	bool is_own;
	int64_t n[N_EFFECTS];
	struct batch_effect *next;
};

static const char *const effect_names[] = {"replaced", "canceled", "absent", "waiting"};

static void release_addresses(void *addresses)
{
	addresses_finish(addresses, nullptr);
}

struct counts *counts_new(struct run *run)
{
	struct counts *counts = arena_alloc(run->arena, sizeof(*counts));

	counts->run = run;
	counts->preview = run->options->has_preview ? preview_new(run) : nullptr;
	counts->addresses = ADDRESSES(run->arena);
	run_own(run, &counts->addresses, release_addresses);
	return counts;
}

void counts_add(struct counts *counts, enum tally tally, const struct item *item)
{
	counts->n[tally]++;
	if (counts->preview)
		preview_list(counts->preview, tally_names[tally], counts->n[tally], item);
}

void counts_add_effect(struct counts *counts, const struct item *item, enum effect effect)
{
	struct batch_effect **at = &counts->batches;

	if (!item->plan.job_batch)
		return;
	while (*at && (*at)->batch != item->plan.job_batch) /* each name has one copy */
		at = &(*at)->next;
	if (!*at) {
		*at = arena_alloc(counts->run->arena, sizeof(**at));
		**at = (struct batch_effect){
			item->plan.job_batch,
			.is_own = run_is_own_batch(counts->run, item->plan.job_batch)};
	}
	(*at)->n[effect]++;
}

static void put_batches(const struct counts *counts, struct json_out *o)
{
	json_open(o, "batches", '[');
	for (const struct batch_effect *e = counts->batches; e; e = e->next) {
		json_open(o, nullptr, '{');
		json_put_str(o, "batch", str_c(e->batch));
		json_put_bool(o, "is_own", e->is_own);
		for (int i = 0; i < N_EFFECTS; i++)
			json_put_int(o, effect_names[i], e->n[i]);
		json_close(o, '}');
	}
	json_close(o, ']');
}

void counts_put(const struct counts *counts, struct json_out *o)
{
	const int64_t *n = counts->n;
	int64_t n_known = 0;

	for (int i = 0; i < N_TALLIES; i++) {
		json_put_int(o, tally_names[i], n[i]);
		n_known += i >= TALLY_unchanged && i <= TALLY_repeated ? n[i] : 0;
	}
	json_put_int(o, "duplicates", n_known - n[TALLY_changed]);
	json_put_int(o, "canceled",
		     n[TALLY_canceled_filtered] + n[TALLY_canceled_invalid] +
			     n[TALLY_canceled_absent] + n[TALLY_canceled_earlier]);
	json_put_optional(o, "other_profile", counts->other_profile);
	json_put_optional(o, "changed_column", counts->changed_column);
	json_put_optional(o, "replacement_batch", counts->replacement_batch);
	json_put_optional(o, "first_unreadable", counts->first_unreadable);
	put_batches(counts, o);
	if (counts->filtered_by.p)
		json_put_raw(o, "filtered_by", counts->filtered_by);
	if (n[TALLY_declined_last_time])
		json_put_strs(o, "declined_ids", counts->declined_id,
			      (int)MIN(n[TALLY_declined_last_time], DECLINED_NAMED_MAX));
	if (n[TALLY_declined_last_time] > DECLINED_NAMED_MAX)
		json_put_int(o, "declined_unnamed",
			     n[TALLY_declined_last_time] - DECLINED_NAMED_MAX);
	if (!counts->accident.n_rows)
		return;
	json_open(o, "accident", '{');
	json_put_str(o, "code", str_c(counts->accident.why.code));
	json_put_int(o, "rows", counts->accident.n_rows);
	json_put_optional(o, "batch", counts->accident.batch);
	json_close(o, '}');
}
