/*
 * io/db/parking.c - converts the keys of parked jobs to columns.
 */
#include "io/db/parking.h"

#include "base/core/memory.h"

#define NAME(name) #name,
const char *const park_reason_names[] = {PARK_REASONS(NAME) nullptr};

struct park_row park_row_of(const struct parking *parking)
{
	const struct park_key *key = &parking->key;

	return (struct park_row){.job_no = parking->job_no,
				 .worker_id = parking->worker_id,
				 .reason = str_c(park_reason_names[key->reason]),
				 .batch = key->batch.p ? key->batch : STR_OF(""),
				 .name = key->name.p ? key->name : STR_OF(""),
				 .variant = key->variant,
				 .rank = key->rank,
				 .until_ms = parking->until_ms,
				 .not_after_ms = parking->not_after_ms,
				 .need = parking->need,
				 .call = parking->call};
}

void park_keys_add(struct park_keys *keys, struct park_key key)
{
	key.batch = arena_str(keys->arena, key.batch);
	key.name = arena_str(keys->arena, key.name);
	mem_grow(keys->row, keys->n, keys->cap);
	keys->row[keys->n++] = park_row_of(&(struct parking){.key = key});
}
