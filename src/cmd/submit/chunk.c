/*
 * cmd/submit/chunk.c - compares the valid rows of the input with the jobs in the database, one
 * chunk at a time. This takes no locks, so record.c repeats it for the rows that change anything.
 */
#include "submit.h"

#include "db/profile_store.h"
#include "job/content.h"

/* A worker must find the version that a job names, so it is stored before the job is sent. */
static void store_versions(struct submit *s, const struct chunk *chunk)
{
	struct invocation *cmd = s->cmd;

	for (int i = 0; i < chunk->n; i++) {
		const struct profile *profile = chunk->line[i].profile;
		int first = 0;

		while (chunk->line[first].profile != profile)
			first++;
		if (first < i)
			continue;
		const enum status status =
			s->config->is_dry_run
				? profile_require_active(cmd->pg, profile, &cmd->err)
				: profile_store(cmd->pg, profile, command_user_name(), &cmd->err);

		if (status == ST_INVALID)
			command_die_with(cmd, EXIT_DATA, &cmd->err);
		command_check(cmd, status);
	}
}

/* The name of the profile is part of a job's content, but a row has not changed just because its
 * profile was copied or renamed. Returns whether any row must be planned again for that reason. */
static bool compare_under_owners(struct chunk *chunk, const struct str *owner)
{
	bool has_any = false;

	for (int i = 0; i < chunk->n; i++) {
		if (!chunk->item[i]->is_foreign)
			continue;
		const struct str name = json_quote(chunk->arena, owner[i]);
		uint8_t *sha = arena_alloc(chunk->submit->arena, SHA_BYTES);

		content_sha(message_with_members(chunk->arena, chunk->line[i].value,
						 (const char *const[]){"profile", NULL}, &name),
			    sha);
		chunk->item[i]->compared_sha = sha;
		has_any = true;
	}
	return has_any;
}

void chunk_end(struct chunk *chunk)
{
	struct submit *s = chunk->submit;

	if (chunk->n) {
		store_versions(s, chunk);
		if (compare_under_owners(chunk, rows_plan(s, chunk->arena, chunk->item, chunk->n)))
			rows_plan(s, chunk->arena, chunk->item, chunk->n);
		for (int i = 0; i < chunk->n; i++)
			if (chunk->item[i]->is_sourceless)
				chunk->line[i].job.source = STR_OF("");
		accidents_add(s, chunk);
		notices_add_changes(s, chunk);
	}
	for (int i = 0; i < chunk->n; i++) {
		struct item *item = chunk->item[i];

		if (item->is_changed || item->was_declined)
			item->id = arena_str(s->arena, chunk->line[i].job.id).p;
		if (item->action >= ACTION_repeat)
			plan_add(s, item, &chunk->line[i]);
	}
	arena_free(chunk->arena);
	chunk->arena = arena_new();
	chunk->n = 0;
}
