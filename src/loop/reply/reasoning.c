#include "loop/reply/reasoning.h"

#include <string.h>
#include <strings.h>

/* In any case of their letters. A block ends at the first mark of its end. */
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
	/* The same channel where a server drops the signs and leaves the words: "analysis.. assistantfinal..". */
	{{NULL, 0}, STR("assistantfinal"), true},
};

enum { N_BLOCKS = sizeof(blocks) / sizeof(blocks[0]) };

/* Most bytes begin no mark, and a reply has many. */
static bool may_begin(struct str s, size_t at)
{
	return strchr("<[aA\xE2", s.p[at]) && s.p[at];
}

static bool begins(struct str s, size_t at, struct str mark)
{
	return mark.n && s.n - at >= mark.n && strncasecmp(s.p + at, mark.p, mark.n) == 0;
}

/* The block whose first mark stands at @at, or NULL. */
static const struct block *begun(struct str s, size_t at)
{
	for (int i = 0; i < N_BLOCKS && may_begin(s, at); i++)
		if (begins(s, at, blocks[i].begin))
			return &blocks[i];
	return NULL;
}

bool reasoning_skip(struct str s, size_t *at)
{
	const struct block *b = begun(s, *at);

	if (!b)
		return false;
	for (*at += b->begin.n; *at < s.n; ++*at) {
		if (begins(s, *at, b->end)) {
			*at += b->end.n;
			return true;
		}
	}
	*at = s.n + 1;
	return true;
}

size_t reasoning_open(struct str reply)
{
	for (size_t at = 0; at < reply.n && !begun(reply, at); at++)
		for (int i = 0; i < N_BLOCKS && may_begin(reply, at); i++)
			if (blocks[i].opens_in_prompt && begins(reply, at, blocks[i].end))
				return at + blocks[i].end.n;
	return 0;
}

struct str reasoning_skip_leading(struct str text)
{
	for (size_t at = 0; (text = str_trim(text)).n > 0 && reasoning_skip(text, &at); at = 0)
		text = str_sub(text, at, text.n);
	return text;
}

struct str reasoning_cut(struct str reply)
{
	return reasoning_skip_leading(str_sub(reply, reasoning_open(reply), reply.n));
}
