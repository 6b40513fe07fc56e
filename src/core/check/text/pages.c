/*
 * core/check/text/pages.c - finds the pages of a source.
 */
#include "core/check/citations.h"

struct span source_pages(const struct source *source, int64_t first, int64_t last)
{
	struct str rest = source_has_pages(source) ? source->text : STR_OF(""), text;
	struct span found = {-1, 0};

	for (int64_t page = source_first_page(source);
	     page <= last && rest.n > 0 && str_part(&rest, "\f", &text); page++) {
		const struct span span = span_of(source->text, text);

		if (page >= first)
			found = span_between(found.at < 0 ? span.at : found.at, span_end(span));
	}
	return found;
}
