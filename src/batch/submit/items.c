/*
 * batch/submit/items.c - keeps the items of the input in order, and finds them by key.
 */
#include "items.h"

#include "base/core/memory.h"
#include "mapping/opt_out.h"

#include <search.h>

struct items *items_new(struct run *run)
{
	struct items *items = arena_alloc(run->arena, sizeof(*items));

	*items = (struct items){
		.run = run, .end = &items->first, .by_key = run_tree(run), .names = run_tree(run)};
	return items;
}

int items_compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, UUID_BYTES);
}

int items_compare_batches(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(const char *));
}

void item_identify(struct item *item, struct str source, struct str id)
{
	job_key(&(struct job){.source = source, .id = id}, item->row.first_key);
	if (item->row.profile->send && item->row.profile->once_per == ONCE_PER_BATCH &&
	    !item->row.is_id_made)
		job_key(&(struct job){.source = opt_out_campaign(item->row.profile, source),
				      .id = id},
			item->row.campaign_key);
	else
		memcpy(item->row.campaign_key, item->row.first_key, UUID_BYTES);
	item->plan.id_source = job_line_owns_ids(item->row.profile) ? SOURCE_UNCHECKED : SOURCE_OWN;
	if (item->plan.id_source == SOURCE_UNCHECKED)
		job_key(&(struct job){.source = STR(""), .id = id}, item->row.sourceless_key);
}

struct item *items_add(struct items *items, const struct item *item)
{
	struct item *added = arena_alloc(items->run->arena, sizeof(*added));

	*added = *item;
	added->next = nullptr;
	*items->end = added;
	items->end = &added->next;
	struct item **node = mem_must(tsearch(added, items->by_key, items_compare_keys));

	if (*node != added) {
		(*node)->row.kind = KIND_ignored;
		(*node)->plan.action = ACTION_none;
		*node = added;
	}
	return added;
}

struct item *items_find(const struct items *items, const uint8_t first_key[UUID_BYTES])
{
	struct item *const *found = tfind(first_key, items->by_key, items_compare_keys);

	return found ? *found : nullptr;
}

const char *items_name(struct items *items, struct str name)
{
	if (!name.p)
		return nullptr;
	struct str *const *found = tfind(&name, items->names, str_order);

	if (found)
		return (*found)->p;
	struct str *added = arena_alloc(items->run->arena, sizeof(*added));

	*added = arena_str(items->run->arena, name);
	mem_must(tsearch(added, items->names, str_order));
	return added->p;
}

bool items_need_batch(const struct items *items)
{
	const struct run *run = items->run;

	if (!run->options->omits_empty_batch)
		return run->defaults.batch.p &&
		       (items->is_whole || items->first || run->options->has_budget);
	for (const struct item *item = items->first; item; item = item->next)
		if (item_is_new_job(item) && str_eq(str_c(item->plan.batch), run->defaults.batch))
			return true;
	return false;
}
