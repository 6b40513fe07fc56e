/*
 * core/check/types/raw_html.c - the built-in `raw_html` check: finds HTML tags and comments in
 * Markdown.
 */
#include "core/check/raw_html.h"

#include "base/format/markdown.h"
#include "base/text/text.h"
#include "core/check/types.h"

#include <ctype.h>
#include <sys/param.h>

static bool has_tag(struct str source)
{
	for (int64_t at = 0; (at = str_find(source, STR_OF("<"), (size_t)at) + 1) > 0;) {
		size_t end = (size_t)at;

		while (end < source.n && (isalnum((unsigned char)source.p[end]) ||
					  (source.p[end] == '-' && end > (size_t)at)))
			end++;
		if (text_is_among(text_at(source, end), end > (size_t)at ? " \t\r\n\f/>" : "!?"))
			return true;
	}
	return false;
}

/* The parser drops definitions, but an exported Markdown file has them. */
static void search_dropped(struct str text, struct span dropped, struct buf *found)
{
	if (has_tag(span_text(text, dropped)))
		buf_put(found, &dropped, sizeof(dropped));
}

/* Returns the *n spans of @text that have HTML, in @a. */
static const struct span *find_html(struct arena *a, struct str text, int *n)
{
	struct buf found = BUF(INT32_MAX); /* the size of the text is the real limit */
	struct markdown_pieces all = {0};
	int64_t at = 0;

	if (str_has_any(text, "<&")) /* a link's title is decoded */
		all = markdown_walk(a, text);
	for (int i = 0; i < all.n; i++) {
		const struct markdown_piece *p = &all.piece[i];

		if (p->link && has_tag(p->link->title))
			buf_put(&found, &p->link->span, sizeof(struct span));
		if (p->kind != MARKDOWN_TEXT)
			continue;
		if (p->span.at >= at) {
			search_dropped(text, span_between(at, p->span.at), &found);
			at = span_end(p->span);
		}
		if (p->is_html && p->span.n > 0)
			buf_put(&found, &p->span, sizeof(struct span));
	}
	if (all.piece)
		search_dropped(text, span_between(at, (int64_t)text.n), &found);
	*n = (int)(found.n / sizeof(struct span));
	return (const void *)arena_take(a, &found).p;
}

bool raw_html_occurs_in(struct arena *scratch, struct str markdown)
{
	int n;

	find_html(scratch, markdown, &n);
	return n > 0;
}

/* A table may have more tags than a result has spans. Neighbors then share a span, so that one
 * repair reaches all of them. */
static void flag_part(struct arena *a, struct str whole, struct span part, struct quotes *quotes,
		      struct check_result *out)
{
	const struct str text = span_text(whole, part);
	int n;
	const struct span *html = find_html(a, text, &n);
	const int per_span = howmany(n, CHECK_SPANS_MAX);

	for (int i = 0; i < n; i++) {
		const int64_t from = MIN(html[i].at, html[i - i % per_span].at);

		quotes_add_passage(quotes, str_trim(span_text(text, html[i])));
		if ((i + 1) % per_span == 0 || i + 1 == n)
			result_add_span(a, out,
					span_between(part.at + from, part.at + span_end(html[i])));
	}
	out->distance += (int64_t)n * PASSAGE_CHARACTERS;
}

static void run_raw_html(struct arena *a, const void *args, const struct job_spec *spec,
			 struct checked *checked, struct check_result *out)
{
	struct quotes quotes = {0};

	for (int i = 0; i < checked->markdown.n; i++)
		flag_part(a, checked->text, checked->markdown.span[i], &quotes, out);
	result_fail_quoting(a, out, MSG_raw_html, &quotes);
}

const struct check raw_html_check = {
	.name = STR("raw_html"),
	.type = &(const struct check_type){.name = "raw_html", .run = run_raw_html},
	.severity = 5,
	.hard = true,
};
