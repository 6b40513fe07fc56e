/*
 * core/loop/response/reasoning.c - recognizes and skips the reasoning blocks in a model's response.
 */
#include "core/loop/response/reasoning.h"

#include "base/core/array.h"
#include "base/core/vector.h"

#include <string.h>
#include <strings.h>

/* Tags are case-insensitive. Blocks do not nest, so a block ends at the first end tag. */
static const struct block {
	struct str begin, end;
	bool opens_in_prompt; /* with some chat templates */
} blocks[] = {
	{STR("<think>"), STR("</think>"), true},
	{STR("<mm:think>"), STR("</mm:think>"), true},
	{STR("<seed:think>"), STR("</seed:think>"), true},
	{STR("<longcat_think>"), STR("</longcat_think>"), true},
	{STR("<thinking>"), STR("</thinking>"), false},
	{STR("<thought>"), STR("</thought>"), false},
	{STR("<reasoning>"), STR("</reasoning>"), false},
	{STR("<analysis>"), STR("</analysis>"), false},
	{STR("<scratchpad>"), STR("</scratchpad>"), false},
	{STR("[THINK]"), STR("[/THINK]"), false},
	{STR("◁think▷"), STR("◁/think▷"), false},
	{STR("<|START_THINKING|>"), STR("<|END_THINKING|>"), false},
	{STR("<|inner_prefix|>"), STR("<|inner_suffix|>"), false},
	{STR("<|channel>thought"), STR("<channel|>"), false},
	{STR("<|channel|>analysis<|message|>"), STR("<|end|>"), false},
};

/* The last of those, from a server that drops the brackets. Its tags are words, so it counts only
 * at the start of a response. */
static const struct block bare_channel = {STR("analysis"), STR("assistantfinal"), false};

enum { N_BLOCKS = ARRAY_LEN(blocks) };

static bool has_tag_at(struct str s, size_t at, struct str tag)
{
	return s.n - at >= tag.n && strncasecmp(s.p + at, tag.p, tag.n) == 0;
}

/* Tests a byte, or a vector of them. Extend it when adding a tag that starts differently. */
#define MAY_BEGIN(c) (((c) == '<') | ((c) == '[') | ((c) == (signed char)"◁"[0]))

/* Returns the first position from @at on where a tag may begin, or s.n. */
static size_t next_candidate(struct str s, size_t at)
{
	while (s.n - at >= VECTOR_BYTES &&
	       vector_first(MAY_BEGIN(vector_at(s.p + at))) == VECTOR_BYTES)
		at += VECTOR_BYTES;
	while (at < s.n && !MAY_BEGIN((signed char)s.p[at]))
		at++;
	return at;
}

/* Returns the block whose opening tag is at @at, or NULL. */
static const struct block *block_at(struct str s, size_t at)
{
	if (!MAY_BEGIN((signed char)s.p[at]))
		return nullptr;
	for (int i = 0; i < N_BLOCKS; i++)
		if (has_tag_at(s, at, blocks[i].begin))
			return &blocks[i];
	return nullptr;
}

bool reasoning_skip(struct str s, size_t *at)
{
	const struct block *block = block_at(s, *at);

	if (!block)
		return false;
	for (*at += block->begin.n; *at < s.n; ++*at) {
		if (has_tag_at(s, *at, block->end)) {
			*at += block->end.n;
			return true;
		}
	}
	*at = s.n + 1;
	return true;
}

size_t reasoning_open(struct str response)
{
	if (has_tag_at(str_trim(response), 0, bare_channel.begin)) {
		const int64_t end = str_find(response, bare_channel.end, 0);

		if (end >= 0)
			return (size_t)end + bare_channel.end.n;
	}
	for (size_t at = 0; (at = next_candidate(response, at)) < response.n; at++) {
		if (block_at(response, at))
			break;
		for (int i = 0; i < N_BLOCKS; i++)
			if (blocks[i].opens_in_prompt && has_tag_at(response, at, blocks[i].end))
				return at + blocks[i].end.n;
	}
	return 0;
}

struct str reasoning_skip_leading(struct str text)
{
	for (;;) {
		size_t end = 0;

		text = str_trim(text);
		if (text.n == 0 || !reasoning_skip(text, &end))
			return text;
		text = str_sub(text, end, text.n);
	}
}

struct str reasoning_cut(struct str response)
{
	return reasoning_skip_leading(str_sub(response, reasoning_open(response), response.n));
}
