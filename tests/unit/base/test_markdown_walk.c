/*
 * tests/unit/base/test_markdown_walk.c - where rendered Markdown is in its source, and the texts
 * that are too slow to parse.
 */
#include "base/core/array.h"
#include "base/format/markdown.h"
#include "common.h"
#include "core/check/view.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

/* Returns the source with "." for each byte that is not rendered. */
static const char *rendered_bytes(struct arena *a, const char *source)
{
	const struct markdown_pieces pieces = markdown_walk(a, str_c(source));
	char *out = memset(arena_alloc(a, strlen(source) + 1), '.', strlen(source));

	assert_non_null(pieces.piece);
	for (int i = 0; i < pieces.n; i++)
		memcpy(out + pieces.piece[i].span.at, source + pieces.piece[i].span.at,
		       (size_t)pieces.piece[i].span.n);
	return out;
}

static void test_each_run_has_its_source(void **state)
{
	static const char *const example[][2] = {
		{"## a **b** *c* ~~d~~ ##", "...a ..b.. .c. ..d....."},
		{"1. 1 a\n2. 2 b", "...1 a....2 b"},
		{"\\*a\\\\ &amp; &copy;b &no; c", "\\*a\\\\ &amp; &copy;b &no; c"},
		{"> a\n> b\r\n> c", "..a\n..b\r...c"},
		{"|a|b|\n|-|-|\n|-|x\\|y|c|\n|c|`d`|", ".a.b.........-.x\\|y.....c..d.."},
		{"a\nb | c\n--|--\nb | c", "a.b...c.......b...c"},
		{"[a](b \"c)\") b", ".a.(b \"c)\") b"},
		{"![a](b) <xy:z> b", "..a.(b) .xy:z. b"},
		{"[a][b] b\n\n[b]: a\nb", ".a.... b.........b"},
		{"```c\nc\n```\n`` ` `` a", ".....c\n.......`... a"},
		{"<b>a</b>\n\n<div>\n*a*", "<b>a</b>..<div>\n*a*"},
		{"a  \nb\\\nc", "a...b..c"},
	};
	struct arena *a = arena_new();

	for (size_t i = 0; i < ARRAY_LEN(example); i++)
		assert_string_equal(rendered_bytes(a, example[i][0]), example[i][1]);
	arena_free(a);
}

/* Returns the text of @html without white space. */
static const char *letters_of_html(struct arena *a, struct str html)
{
	static const char *const entity[][2] = {
		{"&amp;", "&"}, {"&lt;", "<"}, {"&gt;", ">"}, {"&quot;", "\""}};
	struct buf out = BUF(html.n + 1);

	for (const char *p = html.p; *p; p++) {
		if (*p == '<') {
			p = strchr(p, '>');
		} else if (*p == '&') {
			for (size_t i = 0; i < ARRAY_LEN(entity); i++)
				if (str_starts(str_c(p), entity[i][0]))
					buf_puts(&out, entity[i][1]);
			p = strchr(p, ';');
		} else if (!strchr(" \t\n", *p)) {
			buf_putc(&out, *p);
		}
	}
	return arena_take(a, &out).p;
}

/* The same for @pieces, without the destinations of links. */
static const char *letters_of(struct arena *a, struct markdown_pieces pieces)
{
	struct buf out = BUF(1 << 16);

	for (int i = 0; i < pieces.n; i++) {
		const struct markdown_piece *piece = &pieces.piece[i];

		if (piece->kind == MARKDOWN_START && strcmp(piece->tag, "small") == 0)
			i++;
		for (size_t k = 0; k < piece->text.n; k++)
			if (!strchr(" \t\n", piece->text.p[k]))
				buf_putc(&out, piece->text.p[k]);
	}
	return arena_take(a, &out).p;
}

static void assert_view_maps_to_source(struct arena *a, struct str source, enum view_kind kind)
{
	const struct span whole = span_of(source, source);
	const struct view view = view_of(a, source, (struct markdown_parts){&whole, 1}, kind);

	for (int64_t at = 0; at < (int64_t)view.text.n; at++) {
		const struct span span = view_source_span(&view, (struct span){at, 1});

		assert_true(span.at >= 0 && span.n >= 0 && span_end(span) <= whole.n);
	}
}

static void test_random_markup_gives_balanced_pieces_in_order(void **state)
{
	static const char *const token[] = {
		"a",	  "é",	 " ",	     "\n",    "\n\n",	 "\r\n", "\t",	"*",  "**",
		"_",	  "~~",	 "`",	     "```",   "[",	 "]",	 "(",	")",  "![",
		"<",	  ">",	 "\\",	     "&amp;", "|",	 "- ",	 "1. ", "# ", "<xy:z>",
		"[a](b)", "<b>", "[a]: b\n", "&#35;", "\n-|-\n", "---",	 "    "};
	enum { N_TEXTS = 20000, N_TOKENS = 14 };
	unsigned seed = 1;
	int n_lost = 0;

	for (int n = 0; n < N_TEXTS; n++) {
		struct arena *a = arena_new();
		struct buf text = BUF(1000);
		int64_t at = 0;
		int depth = 0;

		for (int i = 0; i < N_TOKENS; i++)
			buf_puts(&text, token[(size_t)rand_r(&seed) % ARRAY_LEN(token)]);
		const struct str source = arena_take(a, &text);

		assert_view_maps_to_source(a, source, n % VIEW_SOURCE);

		const struct markdown_pieces pieces = markdown_walk(a, source);

		n_lost += !pieces.piece;
		for (int i = 0; pieces.piece && i < pieces.n; i++) {
			assert_in_range(pieces.piece[i].span.at, at, source.n);
			at = span_end(pieces.piece[i].span);
			depth -= pieces.piece[i].kind == MARKDOWN_END;
			assert_int_equal(pieces.piece[i].depth, depth);
			depth += pieces.piece[i].kind == MARKDOWN_START;
		}
		/* A reviewer reads what the recipient of the HTML will read. */
		if (pieces.piece)
			assert_string_equal(letters_of(a, pieces),
					    letters_of_html(a, markdown_to_html(a, source)));
		assert_int_equal(depth, 0);
		assert_in_range(at, 0, source.n);
		arena_free(a);
	}
	print_message("%d of %d texts fall back to plain text\n", n_lost, N_TEXTS);
	assert_in_range(n_lost, 0, N_TEXTS / 100);
}

static struct str repeated(struct arena *a, const char *part, int n)
{
	struct buf text = BUF(1 << 20);

	while (n--)
		buf_puts(&text, part);
	return arena_take(a, &text);
}

static void test_a_slow_text_is_not_parsed(void **state)
{
	static const char *const hostile[] = {"[a](", "![[]()", "a<!--",	  "*_", "> ", "- ",
					      "|a",   "-|-\n",	"[a]: b\n[a]\n\n"};
	struct arena *a = arena_new();

	for (size_t i = 0; i < ARRAY_LEN(hostile); i++) {
		const struct str text = repeated(a, hostile[i], 15000);

		assert_null(markdown_walk(a, text).piece);
		assert_true(str_starts(markdown_to_html(a, text), "<pre><code>"));
	}
	assert_non_null(markdown_walk(a, repeated(a, "A **long** report [S1].\n\n", 9000)).piece);
	assert_non_null(markdown_walk(a, arena_printf(a, "a|b\n-|-\n%s",
						      repeated(a, "**1,200** | a [S1]\n", 500).p))
				.piece);
	arena_free(a);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_run_has_its_source),
		cmocka_unit_test(test_random_markup_gives_balanced_pieces_in_order),
		cmocka_unit_test(test_a_slow_text_is_not_parsed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
