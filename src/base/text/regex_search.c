/*
 * base/text/regex_search.c - searches for a user's pattern. A callout at each step counts the work
 * and stops a search that costs too much. A search that is slow begins again with a memo of the
 * attempts that have failed; see regex_memo.c.
 */
#include "base/core/memory.h"
#include "regex_memo.h"
#include "regex_pcre2.h"

#include <sys/param.h>

enum { HEAP_LIMIT_KIB = 64 << 10, AUTOMATIC_CALLOUT = 255 };
enum { STEP_WORK = 64, CALL_WORK = 400 };	      /* for each item tried, and for each search */
enum { BYTE_WORK = 4 };				      /* for each byte that is passed or compared */
enum { QUICK_WORK = 100000, QUICK_BYTE_WORK = 1000 }; /* for the search without a memo */

int64_t regex_work_for(size_t n_bytes)
{
	enum { SHORT_STEPS = 250000, SHORT_BYTE_STEPS = 320 };
	enum { LONG_STEPS = 8000000, LONG_BYTE_STEPS = 16 };

	return STEP_WORK * MIN(SHORT_STEPS + SHORT_BYTE_STEPS * (int64_t)n_bytes,
			       LONG_STEPS + LONG_BYTE_STEPS * (int64_t)n_bytes);
}

struct walk {
	int64_t work_left;
	size_t at;	/* the position in the text at the last step */
	uint8_t *tried; /* a bit for each position and marked loop; NULL without a memo */
	int n_loop;
	const char *pattern;
};

/* A backreference may compare a whole capture, and then fail without having moved. */
static int64_t comparison_work(const pcre2_callout_block *step, const char *item)
{
	size_t longest = 0;

	if (!(item[0] == '\\' && strchr("123456789gk", item[1])) && strncmp(item, "(?P=", 4) != 0)
		return 0;
	for (size_t i = 1; i < step->capture_top; i++)
		longest = MAX(longest, step->offset_vector[2 * i + 1] - step->offset_vector[2 * i]);
	return BYTE_WORK * (int64_t)longest;
}

/* PCRE2 calls this before each item of the pattern. A negative result ends the search, and a
 * positive one makes it backtrack. */
static int on_step(pcre2_callout_block *step, void *data)
{
	struct walk *walk = data;
	const size_t at = step->current_position;

	walk->work_left -= STEP_WORK + BYTE_WORK * llabs((int64_t)at - (int64_t)walk->at);
	if (step->capture_top > 1)
		walk->work_left -= comparison_work(step, walk->pattern + step->pattern_position);
	walk->at = at;
	if (walk->work_left < 0)
		return PCRE2_ERROR_MATCHLIMIT;
	if (!walk->tried || step->callout_number == AUTOMATIC_CALLOUT)
		return 0;
	const size_t bit = at * (size_t)walk->n_loop + step->callout_number - 1;
	const uint8_t mask = 1U << bit % CHAR_BIT;
	const bool was_tried = walk->tried[bit / CHAR_BIT] & mask;

	walk->tried[bit / CHAR_BIT] |= mask;
	return was_tried;
}

/* Searches from walk->at on. */
static enum regex_result search(const struct regex *regex, struct str text, struct walk *walk,
				struct span *match, struct err *why)
{
	pcre2_match_context *limits = mem_must(pcre2_match_context_create(nullptr));
	pcre2_match_data *found = mem_must(pcre2_match_data_create(1, nullptr));

	walk->pattern = regex->pattern.p;
	walk->work_left -= CALL_WORK;
	pcre2_set_heap_limit(limits, HEAP_LIMIT_KIB);
	pcre2_set_callout(limits, on_step, walk);
	int rc = pcre2_match(regex->code, (PCRE2_SPTR)text.p, text.n, walk->at, PCRE2_NO_UTF_CHECK,
			     found, limits);
	const size_t *end = pcre2_get_ovector_pointer(found);

	if (rc >= 0)
		*match = (struct span){(int64_t)end[0], (int64_t)(end[1] - end[0])};
	else
		pcre2_get_error_message(rc, (PCRE2_UCHAR *)why->text, sizeof(why->text));
	pcre2_match_data_free(found);
	pcre2_match_context_free(limits);
	if (rc >= 0)
		return REGEX_FOUND;
	return rc == PCRE2_ERROR_NOMATCH ? REGEX_NOT_FOUND : REGEX_UNDECIDED;
}

/* The same with a memo, if the pattern allows one. */
static enum regex_result search_with_memo(const struct regex *regex, struct str text,
					  struct walk *walk, struct span *match, struct err *why)
{
	struct arena *a = arena_new();
	const struct str pattern = regex_mark_loops(a, regex->pattern, &walk->n_loop);
	struct regex marked;

	if (walk->n_loop && regex_compile_like(a, regex, pattern, &marked, why) == ST_OK) {
		walk->tried = mem_must(calloc(text.n / CHAR_BIT + 1, (size_t)walk->n_loop));
		regex = &marked;
	}
	const enum regex_result result = search(regex, text, walk, match, why);

	free(walk->tried);
	arena_free(a);
	return result;
}

enum regex_result regex_find(const struct regex *regex, struct str text, size_t from,
			     int64_t *work_left, struct span *match, struct err *why)
{
	const int64_t granted = MIN(*work_left, QUICK_WORK + QUICK_BYTE_WORK * (int64_t)text.n);
	struct walk walk = {granted, .at = from};
	enum regex_result result = search(regex, text, &walk, match, why);

	*work_left -= granted - walk.work_left;
	if (result != REGEX_UNDECIDED || *work_left <= 0)
		return result;
	walk = (struct walk){*work_left, .at = from};
	result = search_with_memo(regex, text, &walk, match, why);
	*work_left = walk.work_left;
	return result;
}
