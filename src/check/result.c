/*
 * check/result.c - records the detail and the spans of a failed check.
 */
#include "types.h"

#include "base/text.h"

#include <sys/param.h>

/* Mapping a span back scans the text from the start. This limits the total scanned per text. */
enum { WALKED_BYTES_MAX = 64 << 10 };

void result_fail(struct check_result *out, const char *detail)
{
	out->status = CHECK_FAILED;
	out->detail = str_c(detail);
}

void result_skip(struct check_result *out, const char *reason)
{
	out->status = CHECK_SKIPPED;
	out->detail = str_c(reason);
}

void result_take_detail(struct arena *scratch, struct buf *detail, struct check_result *out)
{
	if (detail->n) {
		out->status = CHECK_FAILED;
		out->detail = arena_str(scratch, buf_view(detail));
	}
	buf_release(detail);
}

void result_for_reader(struct check_result *out, const char *english, const char *japanese)
{
	out->for_reader[LANG_EN] = str_c(english);
	out->for_reader[LANG_JA] = str_c(japanese);
}

void result_instruct(struct arena *scratch, struct check_result *out, const struct job_spec *spec,
		     const char *english, const char *japanese, const char *subject)
{
	out->instruction =
		arena_printf(scratch, spec->language == LANG_JA ? japanese : english, subject);
}

void result_set_span(struct check_result *out, struct span span)
{
	out->at = span.at;
	out->n = span.n;
	out->local = true;
}

void result_add_span(struct arena *scratch, struct check_result *out, struct span span)
{
	int first = 0, end;

	if (!out->span)
		out->span = arena_array(scratch, struct span, CHECK_SPANS_MAX);
	if (out->n_span == CHECK_SPANS_MAX)
		return;
	while (first < out->n_span && span_end(out->span[first]) <= span.at)
		first++;
	/* The spans from `first` to `end` overlap the new one, which replaces them. */
	for (end = first; end < out->n_span && out->span[end].at < span_end(span); end++)
		span = span_between(MIN(span.at, out->span[end].at),
				    MAX(span_end(span), span_end(out->span[end])));
	memmove(out->span + first + 1, out->span + end, (size_t)(out->n_span - end) * sizeof(span));
	out->span[first] = span;
	out->n_span += 1 - (end - first);
	result_set_span(out, out->span[0]);
}

bool result_unfold(struct checked *checked, struct span *span)
{
	const int64_t left = WALKED_BYTES_MAX - checked->n_walked;

	if (left <= 0 ||
	    !text_unfold(checked->text, checked->folded, text_fold, (size_t)left, span, 1)) {
		checked->n_walked = WALKED_BYTES_MAX;
		return false;
	}
	checked->n_walked += span_end(*span);
	return true;
}
