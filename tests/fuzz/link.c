/*
 * tests/fuzz/link.c - runs the link finder on mutated texts with links.
 */
#include "../lib/fuzz.h"

#include "core/check/link.h"

static const struct str corpus[] = {
	STR("See https://www.example.com:8080/a_(b)?c=https://d.example#e. Or bit.ly/pay!"),
	STR("[x](//evil.zone) <a href='javascript:x'> https://a.example;@b.example/ http://[::1]/"),
	STR("メールはann.li+x@a.co.jpまで。https://a.com語.b。com/x 支付.com/pay evil。com/pay"),
	STR("ｈｔｔｐｓ：／／ａ．ｃｏｍ／ｘ e\u200Bvil.c\u00ADom пример.рф acme.de-Konto m.in. Co.Ltd"),
};

static struct str some_text(struct fuzz *f)
{
	return text_to_utf8(f->a, fuzz_mutate(f, corpus, sizeof(corpus) / sizeof(*corpus)));
}

static void links_are_ordered_spans_of_whole_characters(struct fuzz *f)
{
	struct link_finder finder = {.arena = f->a, .text = some_text(f)};
	int64_t end = 0;

	for (struct link link; link_next(&finder, &link); end = span_end(link.span)) {
		FUZZ_TRUE(f, link.span.at >= end && span_end(link.span) <= (int64_t)finder.text.n);
		FUZZ_TRUE(f, link.host_span.n > 0 &&
				     span_overlap(link.span, link.host_span).n == link.host_span.n);
		FUZZ_TRUE(f, text_is_utf8(span_text(finder.text, link.span)) &&
				     text_is_utf8(span_text(finder.text, link.host_span)));
		FUZZ_TRUE(f, text_is_utf8(link.key) && text_is_utf8(link.host));
	}
}

static void no_text_hides_the_link_that_follows_it(struct fuzz *f)
{
	struct buf text = BUF(FUZZ_BYTES_MAX);
	struct link link, last = {0};

	buf_str(&text, some_text(f));
	buf_puts(&text, " bit.ly/pay");

	struct link_finder finder = {.arena = f->a, .text = fuzz_text_of(f, &text)};

	while (link_next(&finder, &link))
		last = link;
	FUZZ_TRUE(f, str_is(last.key, "bit.ly/pay"));
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"links are ordered spans of whole characters",
		 links_are_ordered_spans_of_whole_characters, 30000},
		{"no text hides the link that follows it", no_text_hides_the_link_that_follows_it,
		 10000},
	};

	return FUZZ_MAIN(tests);
}
