/*
 * check/result.c - records what a check type has found: the detail, and the places in the text.
 */
#include "types.h"

#include "base/text.h"

#include <sys/param.h>

/* Mapping a place back walks the text from its start. This bounds all such walks in one text. */
enum { WALKED_BYTES_MAX = 64 << 10 };

void result_fail(struct check_result *out, const char *detail)
{
	out->ok = false;
	out->detail = str_c(detail);
}

void result_take_detail(struct arena *scratch, struct buf *detail, struct check_result *out)
{
	if (detail->n)
		out->detail = arena_str(scratch, buf_view(detail));
	out->ok = out->ok && detail->n == 0;
	buf_release(detail);
}

void result_for_reader(struct check_result *out, const char *english, const char *japanese)
{
	out->for_reader[LANG_EN] = str_c(english);
	out->for_reader[LANG_JA] = str_c(japanese);
}

void result_set_place(struct check_result *out, struct span place)
{
	out->at = place.at;
	out->n = place.n;
	out->local = true;
}

void result_add_place(struct arena *scratch, struct check_result *out, struct span place)
{
	int first = 0, end;

	if (!out->place)
		out->place = arena_array(scratch, struct span, CHECK_PLACES_MAX);
	if (out->n_place == CHECK_PLACES_MAX)
		return;
	while (first < out->n_place && span_end(out->place[first]) <= place.at)
		first++;
	/* The places from `first` to `end` overlap the new one, which replaces them. */
	for (end = first; end < out->n_place && out->place[end].at < span_end(place); end++)
		place = span_between(MIN(place.at, out->place[end].at),
				     MAX(span_end(place), span_end(out->place[end])));
	memmove(out->place + first + 1, out->place + end,
		(size_t)(out->n_place - end) * sizeof(place));
	out->place[first] = place;
	out->n_place += 1 - (end - first);
	result_set_place(out, out->place[0]);
}

bool result_unfold(struct checked *checked, struct span *place)
{
	const int64_t left = WALKED_BYTES_MAX - checked->n_walked;

	if (left <= 0 ||
	    !text_unfold(checked->text, checked->folded, text_fold, (size_t)left, place, 1)) {
		checked->n_walked = WALKED_BYTES_MAX;
		return false;
	}
	checked->n_walked += span_end(*place);
	return true;
}
