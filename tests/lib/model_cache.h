/*
 * tests/lib/model_cache.h - the vendors' published rules for prompt caching. Only model_sim.c
 * includes it. A prefix consists of the model, the response schema and the start of the messages.
 *
 *	OpenAI before gpt-5.6   reads the longest known prefix, in steps of 128 tokens, from 1,024
 *	                        tokens on. Writes are free, and cache options are rejected.
 *	Gemini                  the same, from 4,096 tokens on
 *	OpenAI from gpt-5.6     reads and writes only at breakpoints, from 1,024 tokens on, and
 *	                        bills writes. By default, the prompt's end is a breakpoint.
 *	Anthropic               like the explicit mode; Haiku 5.5 caches from 512 tokens on
 *
 * Entries do not expire.
 */
#ifndef MODEL_CACHE_H
#define MODEL_CACHE_H

#include "model_dialect.h"

struct cache_use {
	long read, written; /* tokens */
};

/* Whether the cache begins empty and keeps what is written. Otherwise it always has each system
 * message and nothing else, so that the cost of a call does not depend on the order of calls. */
static double cache_is_cold;

static bool bills_cache_writes(const char *model)
{
	return !strncmp(model, "gpt-5.6", 7) || !strncmp(model, "gpt-6", 5) ||
	       !strncmp(model, "gpt-7", 5);
}

struct prefix {
	char *text; /* both messages */
	size_t n, n_system;
	uint64_t hash; /* of the model, the schema and n bytes of the text */
};

/* Extends the prefix to @n bytes and writes it to the cache. Returns whether it was there. */
static bool cache_visit(struct prefix *p, size_t n)
{
	p->hash = fnv1a(p->text + p->n, n - p->n, p->hash) ^ fnv1a("", 0, 0);
	p->n = n;
	return cache_is_cold ? seen_row(mix(p->hash))->n_tries++ > 0 : n <= p->n_system;
}

static long tokens_before(const char *text, size_t n)
{
	char *start = strndup(text, n);
	const long tokens = count_tokens(start);

	free(start);
	return tokens;
}

static struct cache_use cache_automatically(struct prefix *p, long min_tokens)
{
	enum { STEP_BYTES = 64, STEP_TOKENS = 128 };
	const size_t end = strlen(p->text);
	size_t known = cache_is_cold ? 0 : p->n_system;

	for (size_t n = STEP_BYTES; cache_is_cold && n <= end; n += STEP_BYTES)
		if (cache_visit(p, n))
			known = n;
	const long tokens = tokens_before(p->text, known);

	return (struct cache_use){tokens < min_tokens ? 0 : tokens / STEP_TOKENS * STEP_TOKENS, 0};
}

static void cache_at_breakpoint(struct prefix *p, size_t n, long min_tokens, struct cache_use *use)
{
	const long tokens = tokens_before(p->text, n);

	if (n <= p->n || tokens < min_tokens)
		return;
	if (cache_visit(p, n))
		use->read = tokens;
	use->written = tokens - use->read;
}

static struct cache_use cache_use(enum dialect dialect, json_object *root,
				  const struct sim_request *q)
{
	const char *model = json_object_get_string(member(root, "model"));
	const char *mode =
		json_object_get_string(member(member(root, "prompt_cache_options"), "mode"));
	const long min_tokens = dialect == GEMINI		    ? 4096
				: strstr(model, "claude-haiku-5-5") ? 512
								    : 1024;
	char *head = format("%s %s", model, json_text(q->schema));
	struct prefix p = {format("%s%s", q->system, q->user), 0, strlen(q->system),
			   fnv1a(head, strlen(head), 0)};
	struct cache_use use = {0};

	if (dialect != ANTHROPIC && !bills_cache_writes(model)) {
		use = cache_automatically(&p, min_tokens);
	} else {
		cache_at_breakpoint(&p, q->system_breakpoint, min_tokens, &use);
		if (q->user_breakpoint)
			cache_at_breakpoint(&p, p.n_system + q->user_breakpoint, min_tokens, &use);
		if (dialect == CHAT && !(mode && !strcmp(mode, "explicit")))
			cache_at_breakpoint(&p, strlen(p.text), min_tokens, &use);
	}
	free(head);
	free(p.text);
	return use;
}

/* Replaces a message's list of text parts with their text. Returns the offset of the last
 * breakpoint, or 0. A list with any other part stays as it is, to be rejected. */
static size_t join_parts(enum dialect dialect, json_object *message)
{
	const char *key = dialect == ANTHROPIC ? "cache_control" : "prompt_cache_breakpoint";
	json_object *parts = member(message, "content"), *part;
	char *text = NULL;
	size_t breakpoint = 0;

	for (size_t i = 0; (part = item(parts, i)); i++) {
		const char *more = json_object_get_string(member(part, "text"));
		char *before = text;

		if (!more || !*more || json_object_object_length(part) != 2 + !!member(part, key)) {
			free(text);
			return 0;
		}
		text = format("%s%s", before ? before : "", more);
		free(before);
		if (member(part, key))
			breakpoint = strlen(text);
	}
	if (text)
		add_text(message, "content", text);
	free(text);
	return breakpoint;
}

#endif
