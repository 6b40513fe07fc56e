/*
 * check/quote.c - quotes terms and spans, with English or Japanese punctuation.
 */
#include "types.h"

#include "base/text.h"

enum { QUOTED_BYTES_MAX = 200 };

void quote_term(struct buf *out, struct str term, const char *before)
{
	buf_puts(out, before);
	buf_putc(out, '"');
	buf_str(out, term);
	buf_putc(out, '"');
}

void quote_item(struct buf *out, struct str item, bool japanese, bool first)
{
	if (!first)
		buf_puts(out, japanese ? "、" : ", ");
	buf_puts(out, japanese ? "「" : "\"");
	buf_str(out, item);
	buf_puts(out, japanese ? "」" : "\"");
}

void quote_list(struct buf *out, const struct texts *list, bool japanese)
{
	for (int i = 0; i < list->n; i++)
		quote_item(out, list->text[i], japanese, i == 0);
}

void quote_spans(struct buf *out, struct str text, const struct span *span, int n, bool japanese)
{
	for (int i = 0; i < n; i++) {
		const struct str words = span_text(text, span[i]);
		int first = 0;

		while (!str_eq(span_text(text, span[first]), words))
			first++;
		if (first == i)
			quote_item(out, str_cut(words, QUOTED_BYTES_MAX), japanese, i == 0);
	}
}

void position_advance(struct position *position, struct str text, size_t at)
{
	while (position->at < at) {
		if (text_next(text, &position->at) == '\n') {
			position->line++;
			position->character = 1;
		} else {
			position->character++;
		}
	}
}
