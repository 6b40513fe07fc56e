/*
 * base/format/markdown.c - parses Markdown with cmark-gfm, and removes what must never be rendered.
 */
#include "base/format/markdown.h"

#include <cmark-gfm-core-extensions.h>
#include <cmark-gfm.h>
#include <ctype.h>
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

static bool is_html(cmark_node *node)
{
	const cmark_node_type type = cmark_node_get_type(node);

	return type == CMARK_NODE_HTML_BLOCK || type == CMARK_NODE_HTML_INLINE;
}

/* Replaces raw HTML by its source, and an image by its description. */
static void disarm(cmark_node *node)
{
	const cmark_node_type type = cmark_node_get_type(node);

	if (is_html(node)) {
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

/* Takes the next line from *rest. Like cmark, it ends a line at \n, \r or \r\n. */
static struct str take_line(struct str *rest)
{
	size_t n = 0;

	while (n < rest->n && rest->p[n] != '\n' && rest->p[n] != '\r')
		n++;
	const struct str line = str_sub(*rest, 0, n);

	*rest = str_sub(*rest, n + 1 + str_starts(str_sub(*rest, n, 2), "\r\n"), rest->n);
	return line;
}

/* Returns an upper bound for how deeply @line is nested in lists and block quotes. */
static size_t nesting_of(struct str line)
{
	size_t n = 0;

	for (size_t i = 0; i < line.n && strchr(" \t>-+*0123456789.)", line.p[i]); i++)
		n += line.p[i] == '\t' ? 4 : line.p[i] == ' ' || line.p[i] == '>';
	return n;
}

/*
 * cmark-gfm can scan the rest of a paragraph for each sign of inline markup, and all of it for
 * each line that looks like a table's delimiter row. It also fills up short rows, and copies a link
 * definition for each use. This estimates that work for each run of lines that are not blank.
 */
static bool is_quick_to_parse(struct str text)
{
	enum { BYTES_MAX = 1 << 20, NESTING_MAX = 100, PIPES_MAX = 200, CELLS_MAX = 100000 };
	enum { WORK_MAX = 100000000, DELIMITER_ROW_WORK = 100, DEFINITION_WORK = 16 };
	uint64_t work = 0, n_cells = 0;

	if (text.n > BYTES_MAX)
		return false;
	const uint64_t n_brackets = str_count(text, '[');

	while (text.n) {
		uint64_t n_bytes = 0, n_lines = 0, n_pipes = 0, n_scans = 0;
		bool may_define = false;

		for (struct str line; !str_only(line = take_line(&text), " \t"); n_lines++) {
			const size_t n = str_count(line, '|');

			if (n > PIPES_MAX || nesting_of(line) > NESTING_MAX)
				return false;
			n_bytes += line.n + 1;
			n_pipes = n > n_pipes ? n : n_pipes;
			may_define |= str_has(line, "]:");
			n_scans += str_only(line, " \t\v\f>|:-") ? DELIMITER_ROW_WORK : 0;
			for (const char *sign = "[<*_~`"; *sign; sign++)
				n_scans += str_count(line, *sign);
		}
		work += n_bytes * (n_scans + (may_define ? n_brackets * DEFINITION_WORK : 0));
		n_cells += n_lines * n_pipes;
	}
	return work <= WORK_MAX && n_cells <= CELLS_MAX;
}

static cmark_node *code_block_new(struct arena *a, struct str text)
{
	cmark_node *block = cmark_node_new(CMARK_NODE_CODE_BLOCK);

	cmark_node_set_literal(block, arena_str(a, text).p);
	return block;
}

struct str markdown_to_html(struct arena *a, struct str text)
{
	cmark_parser *parser = parser_new();
	cmark_node *root = is_quick_to_parse(text) ? parse(parser, text) : code_block_new(a, text);
	char *html = cmark_render_html(root, OPTIONS | CMARK_OPT_HARDBREAKS,
				       cmark_parser_get_syntax_extensions(parser));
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

/* ---- the walk ---- */

/*
 * cmark-gfm's positions of inline nodes are wrong after escapes and in tables, so only those of
 * blocks are used. From there, a cursor finds each byte of the rendered text in the source.
 */
struct walk {
	struct arena *a;
	struct str source;
	size_t at;    /* the cursor */
	size_t *line; /* the offset of each line, from line[1] on */
	int n_line;
	struct buf pieces;
	int depth, column;
	bool is_in_autolink, is_in_html, is_lost;
};

static struct str rest_of(const struct walk *w)
{
	return str_sub(w->source, w->at, w->source.n);
}

/* Returns the byte at @offset from the cursor, or 0 at the end. */
static char peek(const struct walk *w, size_t offset)
{
	return w->at + offset < w->source.n ? w->source.p[w->at + offset] : '\0';
}

static void skip_over(struct walk *w, const char *set)
{
	while (peek(w, 0) && strchr(set, peek(w, 0)))
		w->at++;
}

static void skip_to(struct walk *w, const char *set)
{
	while (!strchr(set, peek(w, 0)))
		w->at++;
}

static void skip_line(struct walk *w)
{
	struct str rest = rest_of(w);

	take_line(&rest);
	w->at = w->source.n - rest.n;
}

static void add_element(struct walk *w, bool is_start, struct markdown_piece piece)
{
	piece.kind = is_start ? MARKDOWN_START : MARKDOWN_END;
	piece.depth = is_start ? w->depth++ : --w->depth;
	piece.span.at = (int64_t)w->at;
	buf_put(&w->pieces, &piece, sizeof(piece));
}

static void add_tag(struct walk *w, bool is_start, const char *tag)
{
	add_element(w, is_start, (struct markdown_piece){.tag = tag});
}

/* Adds @text for the @n bytes at the cursor, and moves past them. */
static void add_text(struct walk *w, struct str text, size_t n)
{
	const struct markdown_piece piece = {.kind = MARKDOWN_TEXT,
					     .depth = w->depth,
					     .text = arena_str(w->a, text),
					     .is_html = w->is_in_html,
					     .span = {(int64_t)w->at, (int64_t)n}};

	buf_put(&w->pieces, &piece, sizeof(piece));
	w->at += n;
}

/* If the escape or entity at the cursor stands for the start of @text, adds it and returns the
 * length of that start. Otherwise returns 0. */
static size_t add_encoded(struct walk *w, struct str text)
{
	enum { ENTITY_BYTES_MAX = 40 };
	size_t n = 1, n_decoded = 0;

	if (peek(w, 0) == '\\' && peek(w, 1) == text.p[0] && ispunct((unsigned char)text.p[0])) {
		add_text(w, str_sub(text, 0, 1), 2);
		return 1;
	}
	if (peek(w, 0) != '&')
		return 0;
	while (n < ENTITY_BYTES_MAX && (isalnum((unsigned char)peek(w, n)) || peek(w, n) == '#'))
		n++;
	if (peek(w, n++) != ';')
		return 0;
	cmark_node *root = cmark_parse_document(rest_of(w).p, n, OPTIONS);
	const char *decoded =
		cmark_node_get_literal(cmark_node_first_child(cmark_node_first_child(root)));

	if (decoded && *decoded && str_starts(text, decoded)) {
		n_decoded = strlen(decoded);
		add_text(w, str_c(decoded), n);
	}
	cmark_node_free(root);
	return n_decoded;
}

/* Adds a node's text, and skips the markup before and inside it. */
static void add_literal(struct walk *w, cmark_node *node, bool has_escapes)
{
	struct str text = str_c(cmark_node_get_literal(node));

	while (text.n && !w->is_lost) {
		size_t n = has_escapes ? add_encoded(w, text) : 0;

		if (n) {
			/* It has been added. */
		} else if (peek(w, 0) == text.p[0]) {
			for (n = 1; n < text.n && peek(w, n) == text.p[n]; n++)
				if (has_escapes && strchr("\\&", text.p[n]))
					break;
			add_text(w, str_sub(text, 0, n), n);
		} else if (strchr(" \n", text.p[0]) &&
			   !(has_escapes && peek(w, 0) && strchr("*_~", peek(w, 0)))) {
			/* It stands for a tab or a line break, or ends a block. */
			add_text(w, str_sub(text, 0, n = 1), 0);
		} else if (w->at < w->source.n) {
			w->at++;
		} else {
			w->is_lost = true;
		}
		text = str_sub(text, n, text.n);
	}
}

static void add_code(struct walk *w, cmark_node *node, const char *tag)
{
	add_tag(w, true, tag);
	add_literal(w, node, false);
	add_tag(w, false, tag);
}

/* Returns the length of the "(destination "title")" at the cursor, or 0. */
static size_t destination_bytes(const struct walk *w)
{
	enum { BYTES_MAX = 4096 };
	char closer = 0;
	int depth = 0;

	for (size_t n = 0; n < BYTES_MAX && peek(w, 0) == '(' && peek(w, n); n++) {
		const char c = peek(w, n);

		if (c == '\\')
			n++;
		else if (closer)
			closer = c == closer ? '\0' : closer;
		else if (c == '<' && n == 1)
			closer = '>';
		else if (strchr("\"'", c) && isspace((unsigned char)peek(w, n - 1)))
			closer = c;
		else if (c == '(')
			depth++;
		else if (c == ')' && --depth == 0)
			return n + 1;
	}
	return 0;
}

/* Skips the second brackets of "[text][label]", unless they are text or another link. */
static void skip_label(struct walk *w, cmark_node *link)
{
	cmark_node *next = cmark_node_next(link);

	if (peek(w, 0) != '[' || cmark_node_get_type(next) == CMARK_NODE_LINK ||
	    str_starts(str_c(cmark_node_get_literal(next)), "["))
		return;
	skip_to(w, "]");
	w->at += peek(w, 0) != 0;
}

/* Whether the link displays nothing but its own target. */
static bool shows_target(cmark_node *link)
{
	cmark_node *text = cmark_node_first_child(link);
	const char *shown = cmark_node_get_literal(text), *url = cmark_node_get_url(link);

	return cmark_node_get_type(text) == CMARK_NODE_TEXT && !cmark_node_next(text) &&
	       !*cmark_node_get_title(link) &&
	       (strcmp(url, shown) == 0 ||
		(str_starts(str_c(url), "mailto:") && strcmp(url + strlen("mailto:"), shown) == 0));
}

static void visit_link(struct walk *w, cmark_node *node, bool is_start)
{
	struct markdown_link *link = cmark_node_get_user_data(node);

	if (is_start) {
		skip_to(w, "<[");
		w->is_in_autolink = peek(w, 0) == '<' && shows_target(node);
		link = arena_alloc(w->a, sizeof(*link));
		*link = (struct markdown_link){
			.url = arena_str(w->a, str_c(cmark_node_get_url(node))),
			.title = arena_str(w->a, str_c(cmark_node_get_title(node))),
			.span.at = (int64_t)w->at,
			.is_image = cmark_node_get_type(node) == CMARK_NODE_IMAGE,
			.is_autolink = w->is_in_autolink};
		cmark_node_set_user_data(node, link);
		w->at += peek(w, 0) != 0;
		add_element(w, true, (struct markdown_piece){.tag = "u", .link = link});
		return;
	}
	skip_to(w, w->is_in_autolink ? ">" : "]");
	w->at += peek(w, 0) != 0;
	add_tag(w, false, "u");
	link->span.n = (int64_t)w->at - link->span.at;
	if (w->is_in_autolink) {
		w->is_in_autolink = false;
		return;
	}
	const size_t n = destination_bytes(w);

	add_element(w, true, (struct markdown_piece){.tag = "small", .link = link});
	if (n) {
		link->span = (struct span){(int64_t)w->at, (int64_t)n};
		add_text(w, str_sub(rest_of(w), 0, n), n);
	} else {
		add_text(w, arena_printf(w->a, "(%s)", cmark_node_get_url(node)), 0);
		skip_label(w, node);
		link->span.n = (int64_t)w->at - link->span.at;
	}
	add_tag(w, false, "small");
}

/* Moves the cursor forward to where a block begins. */
static void enter_block(struct walk *w, cmark_node *node)
{
	const int no = cmark_node_get_start_line(node), column = cmark_node_get_start_column(node);

	if (no < 1 || no > w->n_line || column < 1)
		return;
	const size_t at = w->line[no] + (size_t)column - 1;

	if (at > w->at && at <= w->source.n)
		w->at = at;
}

/* A paragraph's position includes the link definitions before it, which have no text. */
static void skip_definitions(struct walk *w, cmark_node *paragraph)
{
	const struct str first = str_c(cmark_node_get_literal(cmark_node_first_child(paragraph)));

	while (peek(w, 0) == '[' && first.n && first.p[0] != '[') {
		struct str rest = rest_of(w);

		if (!str_has(take_line(&rest), "]:"))
			return;
		skip_line(w);
	}
}

static void visit_table_part(struct walk *w, cmark_node *node, bool is_start)
{
	const struct str type = str_c(cmark_node_get_type_string(node));
	cmark_node *row = cmark_node_parent(node);

	if (str_is(type, "table")) {
		if (is_start)
			enter_block(w, node);
		add_tag(w, is_start, "table");
	} else if (str_is(type, "table_cell")) {
		const uint8_t align = cmark_gfm_extensions_get_table_alignments(
			cmark_node_parent(row))[w->column];

		if (is_start)
			skip_over(w, " \t|");
		add_element(w, is_start,
			    (struct markdown_piece){.tag = cmark_node_previous(row) ? "td" : "th",
						    .align = align == 'c'   ? "center"
							     : align == 'r' ? "right"
									    : nullptr});
		w->column += !is_start;
	} else {
		const int no = cmark_node_get_start_line(node);

		/* The header row has the position of the paragraph above it, if there is one. */
		if (is_start && no >= 1 && no <= w->n_line && w->line[no] > w->at)
			w->at = w->line[no];
		w->column = 0;
		add_tag(w, is_start, "tr");
	}
}

static void visit_inline(struct walk *w, cmark_node *node, bool is_start)
{
	switch (cmark_node_get_type(node)) {
	case CMARK_NODE_TEXT:
		add_literal(w, node, !w->is_in_autolink);
		break;
	case CMARK_NODE_HTML_INLINE:
		add_literal(w, node, false);
		break;
	case CMARK_NODE_CODE:
		skip_to(w, "`");
		skip_over(w, "`");
		add_code(w, node, "code");
		skip_to(w, "`");
		skip_over(w, "`");
		break;
	case CMARK_NODE_SOFTBREAK:
		skip_to(w, "\r\n");
		add_text(w, STR_OF("\n"), peek(w, 0) != 0);
		break;
	case CMARK_NODE_LINEBREAK:
		skip_to(w, "\r\n");
		add_tag(w, true, "br");
		add_tag(w, false, "br");
		w->at += peek(w, 0) != 0;
		break;
	case CMARK_NODE_EMPH:
		add_tag(w, is_start, "em");
		break;
	case CMARK_NODE_STRONG:
		add_tag(w, is_start, "strong");
		break;
	case CMARK_NODE_LINK:
	case CMARK_NODE_IMAGE:
		visit_link(w, node, is_start);
		break;
	default: /* strikethrough, whose type is not a constant */
		add_tag(w, is_start, "s");
	}
}

/* Returns the number that a list item displays, or -1. Call it once for each item, in order,
 * because it counts in the list's node. */
static int take_item_number(cmark_node *item)
{
	cmark_node *list = cmark_node_parent(item);
	const int number = cmark_node_get_list_start(list);

	cmark_node_set_list_start(list, number + 1);
	return cmark_node_get_list_type(list) == CMARK_ORDERED_LIST ? number : -1;
}

static struct str language_of(struct arena *a, cmark_node *block)
{
	const char *info = cmark_node_get_fence_info(block);

	return info ? arena_str(a, (struct str){info, strcspn(info, " \t")}) : STR_OF("");
}

static void visit(struct walk *w, cmark_node *node, bool is_start)
{
	static const char *const headings[] = {"h1", "h2", "h3", "h4", "h5", "h6"};
	const cmark_node_type type = cmark_node_get_type(node);
	int n_fence, fence_offset;
	char fence;

	w->is_in_html = is_html(node);
	if (str_starts(str_c(cmark_node_get_type_string(node)), "table")) {
		visit_table_part(w, node, is_start);
		return;
	}
	if (is_start && (type & CMARK_NODE_TYPE_MASK) == CMARK_NODE_TYPE_BLOCK)
		enter_block(w, node);
	switch (type) {
	case CMARK_NODE_DOCUMENT:
		break;
	case CMARK_NODE_BLOCK_QUOTE:
		add_tag(w, is_start, "blockquote");
		break;
	case CMARK_NODE_LIST:
		add_element(w, is_start,
			    (struct markdown_piece){
				    .tag = cmark_node_get_list_type(node) == CMARK_ORDERED_LIST
						   ? "ol"
						   : "ul",
				    .first_number = cmark_node_get_list_start(node)});
		break;
	case CMARK_NODE_ITEM:
		add_element(w, is_start,
			    (struct markdown_piece){.tag = "li",
						    .item_number = is_start ? take_item_number(node)
									    : -1});
		break;
	case CMARK_NODE_PARAGRAPH:
		add_tag(w, is_start, "p");
		if (is_start)
			skip_definitions(w, node);
		break;
	case CMARK_NODE_HEADING:
		add_tag(w, is_start, headings[cmark_node_get_heading_level(node) - 1]);
		break;
	case CMARK_NODE_CODE_BLOCK:
	case CMARK_NODE_HTML_BLOCK:
		add_element(
			w, true,
			(struct markdown_piece){.tag = "pre", .language = language_of(w->a, node)});
		if (cmark_node_get_fenced(node, &n_fence, &fence_offset, &fence))
			skip_line(w);
		add_literal(w, node, false);
		add_tag(w, false, "pre");
		break;
	case CMARK_NODE_THEMATIC_BREAK:
		add_tag(w, true, "hr");
		add_tag(w, false, "hr");
		break;
	default:
		visit_inline(w, node, is_start);
	}
}

struct markdown_pieces markdown_walk(struct arena *a, struct str text)
{
	enum { PIECES_MAX = 200000 };
	struct walk w = {
		.a = a, .source = text, .pieces = BUF(PIECES_MAX * sizeof(struct markdown_piece))};
	struct markdown_pieces out = {.n = 0};

	if (!is_quick_to_parse(text))
		return out;
	w.line = arena_array(a, size_t, str_count(text, '\n') + str_count(text, '\r') + 2);
	for (struct str rest = text; rest.n; take_line(&rest))
		w.line[++w.n_line] = text.n - rest.n;

	cmark_parser *parser = parser_new();

	cmark_parser_feed(parser, text.p ? text.p : "", text.n);

	cmark_node *root = cmark_parser_finish(parser);
	cmark_iter *iter = cmark_iter_new(root);

	for (cmark_event_type event; (event = cmark_iter_next(iter)) != CMARK_EVENT_DONE;)
		visit(&w, cmark_iter_get_node(iter), event == CMARK_EVENT_ENTER);
	if (!w.is_lost && !w.pieces.full) {
		out.piece = memcpy(arena_alloc(a, w.pieces.n), buf_view(&w.pieces).p, w.pieces.n);
		out.n = (int)(w.pieces.n / sizeof(*out.piece));
	}
	buf_release(&w.pieces);
	cmark_iter_free(iter);
	cmark_node_free(root);
	cmark_parser_free(parser);
	return out;
}

/* ---- a text inside another ---- */

/* What a document displays, apart from whitespace. It does not depend on source positions. */
struct display {
	struct str bytes;
	const uint64_t *style; /* for each byte, a hash of the elements around it */
};

static void put_styled(struct buf *bytes, struct buf *styles, const char *text, uint64_t style)
{
	for (; text && *text; text++)
		if (!strchr(" \t\n", *text)) {
			buf_putc(bytes, *text);
			buf_put(styles, &style, sizeof(style));
		}
}

/* The bytes are absent if the text could take long to parse. */
static struct display display_of(struct arena *a, struct str before, struct str text,
				 struct str after)
{
	enum { HASH_FACTOR = 1000003, HEADING_SHIFT = 16 };
	struct buf bytes = BUF(SIZE_MAX / 2), styles = BUF(SIZE_MAX / 2);

	text = arena_printf(a, "%.*s%.*s%.*s", STR_ARG(before), STR_ARG(text), STR_ARG(after));
	if (!is_quick_to_parse(text))
		return (struct display){0};
	cmark_parser *parser = parser_new();

	cmark_parser_feed(parser, text.p, text.n);

	cmark_node *root = cmark_parser_finish(parser);
	cmark_iter *iter = cmark_iter_new(root);

	for (cmark_event_type event; (event = cmark_iter_next(iter)) != CMARK_EVENT_DONE;) {
		if (event != CMARK_EVENT_ENTER)
			continue;
		cmark_node *node = cmark_iter_get_node(iter);
		const cmark_node_type type = cmark_node_get_type(node);
		const uint64_t *outer = cmark_node_get_user_data(cmark_node_parent(node));
		const int number = type == CMARK_NODE_ITEM ? take_item_number(node) : -1;
		uint64_t *style = arena_alloc(a, sizeof(*style));

		*style = (outer ? *outer * HASH_FACTOR : 0) + type +
			 ((uint64_t)cmark_node_get_heading_level(node) << HEADING_SHIFT);
		cmark_node_set_user_data(node, style);
		if (number >= 0)
			put_styled(&bytes, &styles, arena_printf(a, "%d.", number).p, *style);
		if (is_html(node) || cmark_node_get_url(node)) /* no text has this byte */
			put_styled(&bytes, &styles, "\xff", *style);
		put_styled(&bytes, &styles, cmark_node_get_url(node), *style);
		put_styled(&bytes, &styles, cmark_node_get_title(node), *style);
		put_styled(&bytes, &styles, cmark_node_get_literal(node), *style);
	}
	cmark_iter_free(iter);
	cmark_node_free(root);
	cmark_parser_free(parser);
	return (struct display){arena_take(a, &bytes), (const void *)arena_take(a, &styles).p};
}

static bool look_alike(struct display x, size_t x_at, struct display y, size_t y_at, size_t n)
{
	return str_eq(str_sub(x.bytes, x_at, n), str_sub(y.bytes, y_at, n)) &&
	       memcmp(x.style + x_at, y.style + y_at, n * sizeof(*x.style)) == 0;
}

bool markdown_is_contained(struct str before, struct str text, struct str after)
{
	if (before.n == 0 && after.n == 0)
		return true;
	struct arena *a = arena_new();
	const struct str alone = display_of(a, STR_OF(""), text, STR_OF("")).bytes;
	const struct display whole = display_of(a, before, text, after);
	/* The two differ only in the byte that stands for @text. */
	const struct display frame = display_of(a, before, STR_OF("x"), after);
	const struct str other = display_of(a, before, STR_OF("y"), after).bytes;
	size_t at = 0;

	while (at < frame.bytes.n && at < other.n && frame.bytes.p[at] == other.p[at])
		at++;
	const bool is_contained =
		alone.p && whole.bytes.p && at < frame.bytes.n &&
		whole.bytes.n == frame.bytes.n - 1 + alone.n &&
		look_alike(whole, 0, frame, 0, at) &&
		str_eq(str_sub(whole.bytes, at, alone.n), alone) &&
		look_alike(whole, at + alone.n, frame, at + 1, frame.bytes.n - at - 1);

	arena_free(a);
	return is_contained;
}
