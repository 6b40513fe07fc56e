/*
 * base/markdown.c - parses Markdown with cmark-gfm, and removes what must never be rendered.
 */
#include "base/markdown.h"

#include <cmark-gfm-core-extensions.h>
#include <cmark-gfm.h>
#include <pthread.h>
#include <stdlib.h>

enum { OPTIONS = CMARK_OPT_VALIDATE_UTF8 | CMARK_OPT_STRIKETHROUGH_DOUBLE_TILDE };

static cmark_parser *parser_new(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	cmark_parser *parser = cmark_parser_new(OPTIONS);

	pthread_once(&once, cmark_gfm_core_extensions_ensure_registered);
	cmark_parser_attach_syntax_extension(parser, cmark_find_syntax_extension("table"));
	cmark_parser_attach_syntax_extension(parser, cmark_find_syntax_extension("strikethrough"));
	return parser;
}

/* Replaces raw HTML by its source, and an image by its description. */
static void disarm(cmark_node *node)
{
	const cmark_node_type type = cmark_node_get_type(node);

	if (type == CMARK_NODE_HTML_BLOCK || type == CMARK_NODE_HTML_INLINE) {
		cmark_node *text = cmark_node_new(
			type == CMARK_NODE_HTML_BLOCK ? CMARK_NODE_CODE_BLOCK : CMARK_NODE_TEXT);

		cmark_node_set_literal(text, cmark_node_get_literal(node));
		cmark_node_insert_before(node, text);
		cmark_node_free(node);
	} else if (type == CMARK_NODE_IMAGE) {
		while (cmark_node_first_child(node))
			if (!cmark_node_insert_before(node, cmark_node_first_child(node)))
				break;
		cmark_node_free(node);
	}
}

/* The caller frees the tree. */
static cmark_node *parse(cmark_parser *parser, struct str text)
{
	cmark_parser_feed(parser, text.p ? text.p : "", text.n);

	cmark_node *root = cmark_parser_finish(parser);
	cmark_iter *iter = cmark_iter_new(root);

	/* The iterator allows changes to a leaf, and to any other node as it is left. */
	for (cmark_event_type event; (event = cmark_iter_next(iter)) != CMARK_EVENT_DONE;)
		if (event == CMARK_EVENT_EXIT ||
		    cmark_node_get_type(cmark_iter_get_node(iter)) != CMARK_NODE_IMAGE)
			disarm(cmark_iter_get_node(iter));
	cmark_iter_free(iter);
	return root;
}

struct str markdown_to_html(struct arena *a, struct str text)
{
	cmark_parser *parser = parser_new();
	cmark_node *root = parse(parser, text);
	char *html = cmark_render_html(root, OPTIONS, cmark_parser_get_syntax_extensions(parser));
	const struct str copy = arena_str(a, str_c(html));

	free(html);
	cmark_node_free(root);
	cmark_parser_free(parser);
	return copy;
}

struct cmark_parser *markdown_parser_new(void)
{
	return parser_new();
}
