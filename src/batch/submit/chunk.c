/*
 * batch/submit/chunk.c - holds the payloads of some rows, and hashes grouped ones.
 */
#include "chunk.h"

#include "core/job/content.h"
#include "core/job/meaning.h"
#include "core/job/variables.h"

enum { CHUNK_BYTES = 8 << 20 };

static void release(void *chunk)
{
	arena_free(((struct chunk *)chunk)->arena);
}

struct chunk *chunk_new(struct run *run)
{
	const struct profile *profile = run->profile;
	struct chunk *chunk = arena_alloc(run->arena, sizeof(*chunk));
	struct input *input = arena_alloc(run->arena, sizeof(*input));

	*input = input_with_variables(run->arena, profile->input ? profile->input : input, profile);
	chunk->input = input;
	chunk->arena = arena_new();
	run_own(run, chunk, release);
	return chunk;
}

void chunk_add(struct chunk *chunk, struct item *item, const struct job_line *line,
	       struct str unmarked)
{
	chunk->item[chunk->n] = item;
	chunk->line[chunk->n] = *line;
	chunk->unmarked[chunk->n++] = arena_str(chunk->arena, unmarked);
}

void chunk_read_again(struct run *run, struct chunk *chunk, struct item *item, struct str message,
		      struct str unmarked)
{
	struct context *ctx = run->ctx;
	struct job_line line = {0};

	if (job_line_read(chunk->arena, ctx->profiles, &run->defaults, message, &line, &ctx->err) !=
	    DEAD_NONE)
		context_fail_with(ctx, EXIT_DATA, &ctx->err);
	memcpy(item->row.sha, line.sha, SHA_BYTES);
	chunk_add(chunk, item, &line, unmarked);
}

void chunk_add_dropped(struct chunk *chunk, struct item *item, struct newer_row row)
{
	row.message = arena_str(chunk->arena, row.message);
	chunk->dropped[chunk->n_dropped] = item;
	chunk->dropped_row[chunk->n_dropped++] = row;
}

bool chunk_is_full(const struct chunk *chunk)
{
	return chunk->n + chunk->n_dropped >= CHUNK_JOBS || arena_bytes(chunk->arena) > CHUNK_BYTES;
}

void chunk_clear(struct chunk *chunk)
{
	arena_free(chunk->arena);
	chunk->arena = arena_new();
	chunk->n = chunk->n_dropped = 0;
}

bool chunk_begins_profile(const struct chunk *chunk, int i)
{
	int first = 0;

	while (chunk->line[first].profile != chunk->line[i].profile)
		first++;
	return first == i;
}

void chunk_sorted_sha(const struct chunk *chunk, struct str message, uint8_t out[SHA_BYTES])
{
	struct arena *a = arena_new();

	content_sha(input_sort_items(a, chunk->input, message), out);
	arena_free(a);
}

bool chunk_has_same_rows(const struct chunk *chunk, struct str message, struct str sha,
			 struct str payload)
{
	uint8_t of_message[SHA_BYTES], of_job[SHA_BYTES];

	chunk_sorted_sha(chunk, message, of_message);
	if (memcmp(of_message, sha.p, SHA_BYTES) == 0)
		return true;
	if (!payload.p)
		return false;
	chunk_sorted_sha(chunk, payload, of_job);
	return memcmp(of_message, of_job, SHA_BYTES) == 0;
}

bool chunk_has_same_meanings(const struct chunk *chunk, int i, struct str message,
			     struct str payload, struct str formatted)
{
	struct arena *a = chunk->arena;
	uint8_t of_message[SHA_BYTES], of_job[SHA_BYTES];

	if (!payload.p)
		return false;
	chunk_sorted_sha(
		chunk,
		meaning_message(a, message, variables_formatted_json(a, &chunk->line[i].job)),
		of_message);
	chunk_sorted_sha(chunk, meaning_message(a, payload, formatted), of_job);
	return memcmp(of_message, of_job, SHA_BYTES) == 0;
}

struct str chunk_plain_message(struct arena *a, const struct job_line *line)
{
	return meaning_plain_message(a, line->value, variables_formatted_json(a, &line->job));
}

bool chunk_reads_plainly(const struct run *run, struct arena *a, const struct job_line *line)
{
	struct job_line plain = {0};
	struct err unused;

	return job_line_read(a, run->ctx->profiles, &run->defaults, chunk_plain_message(a, line),
			     &plain, &unused) == DEAD_NONE &&
	       str_eq(variables_formatted_json(a, &plain.job),
		      variables_formatted_json(a, &line->job));
}
