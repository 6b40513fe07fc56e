/*
 * core/check/types/markdown.c - the `markdown` check: rejects CommonMark that would render
 * incorrectly.
 *
 * Any text is valid CommonMark, so cmark-gfm reports no errors. Instead, the check walks
 * the tree and reports what is certainly broken: unclosed code blocks, empty link targets, skipped
 * heading levels and uneven table rows. A stray * or ` may be meant, so it is left to the critic.
 *
 * cmark-gfm silently drops the excess cells of a row. The check therefore marks the end of each
 * row and parses the text again: a row has excess cells if its mark is missing from the tree.
 */
#include "core/check/types.h"

#include "base/format/markdown.h"

#include <cmark-gfm.h>
#include <sys/param.h>

enum {
	HEADING_LEVELS = 6,
	INDENT_MAX = 40 /* columns; it bounds the depth of lists */,
	TAB_COLUMNS = 4,
	ROW_END = '\1',
	FILLER = ','
};

/* The work on tables is counted in cells. A text may take one for each byte, and these. */
enum { SPARE_CELLS = 100000, BYTES_PER_CELL = 16, LIST_STEPS_PER_CELL = 128 };

struct document {
	struct arena *scratch;
	struct str text;
	struct str parsed; /* what cmark reads; it has the same size */
	/* The offset of each line, from line[1] on. One more entry follows the last line. */
	const size_t *line;
	int n_line;
	int level;	/* of the last heading; 0 before the first */
	int line_shift; /* corrects the line numbers of text in and above a table's header */
	bool has_row_end;
	struct check_result *out;
};

static void read_lines(struct document *d)
{
	int n = 1;

	for (size_t i = 0; i < d->text.n; i++)
		n += d->text.p[i] == '\n';
	size_t *line = arena_array(d->scratch, size_t, n + 2);
	d->n_line = n;
	n = 1;
	for (size_t i = 0; i < d->text.n; i++) {
		if (d->text.p[i] == '\n')
			line[++n] = i + 1;
	}
	line[n + 1] = d->text.n + 1;
	d->line = line;
}

/*
 * cmark takes quadratic time on unclosed links, tags and emphasis, and on deeply nested lists. Only
 * blocks and code spans matter here, so it gets a copy with commas in place of the rest.
 */
static struct str without_inline_markup(struct arena *a, struct str text)
{
	char *p = memcpy(arena_alloc(a, text.n + 1), text.p ? text.p : "", text.n);
	bool in_markers = true; /* of lists and block quotes, at the start of a line */

	for (size_t i = 0, indent = 0; i < text.n; i++) {
		const char c = p[i];
		const bool may_open_block = in_markers;

		in_markers = c == '\n' || (in_markers && strchr(" \t>-+*_0123456789.)", c));
		indent = c == '\n' ? 0 : indent + (c == '\t' ? TAB_COLUMNS : c == ' ' || c == '>');
		if (in_markers && indent > INDENT_MAX) {
			p[i] = FILLER;
			in_markers = false;
		} else if (c == '[' || c == '&' || c == ROW_END || (c == '<' && !may_open_block) ||
			   (c == '~' && !may_open_block && p[i - 1] != '~') ||
			   (!in_markers && (c == '*' || c == '_'))) {
			p[i] = FILLER;
		} else if (c == '\r' && p[i + 1] != '\n') {
			p[i] = ' '; /* so that cmark counts lines as we do */
		}
	}
	return (struct str){p, text.n};
}

/* Returns line @no, trimmed and without the ">" of block quotes. */
static struct str line_of(const struct document *d, int no)
{
	if (no < 1 || no > d->n_line)
		return STR_OF("");
	struct str s = str_trim(str_sub(d->text, d->line[no], d->line[no + 1] - 1 - d->line[no]));
	while (str_starts(s, ">"))
		s = str_trim(str_sub(s, 1, s.n));
	return s;
}

static bool is_like_delimiter_row(struct str line)
{
	return str_only(line, "|-: \t\v\f\r") && str_has(line, "-") && str_has_any(line, "|:");
}

/*
 * Whether cmark-gfm would take too long on the tables. It fills short rows with
 * empty cells, takes quadratic time on the cells of a row, and reads a paragraph again for each
 * line that may be a delimiter row.
 */
static bool has_slow_tables(const struct document *d)
{
	size_t work = 0, block_work = 0, n_column = 0;

	for (int no = 1; no <= d->n_line; no++) {
		const struct str line = line_of(d, no);
		const size_t n_cell = str_count(line, '|') + 1;
		const size_t row_work = n_cell + n_cell * n_cell / LIST_STEPS_PER_CELL;

		if (!str_trim(str_sub(d->text, d->line[no], d->line[no + 1] - 1 - d->line[no])).n) {
			block_work = n_column = 0;
			continue;
		}
		block_work += row_work + line.n / BYTES_PER_CELL;
		if (is_like_delimiter_row(line)) {
			work += block_work;
			n_column = MAX(n_column, n_cell);
		}
		work += n_column ? MAX(n_column, row_work) : 0;
		if (work > d->text.n + SPARE_CELLS)
			return true;
	}
	return false;
}

/* Reports a problem in line @no. The first one sets the range: the first occurrence of @signs in
 * that line, or else the whole line. */
static void report(struct document *d, enum message_id id, int no, const char *signs)
{
	no = MAX(1, MIN(no, d->n_line));
	const size_t begin = d->line[no], end = d->line[no + 1] - 1;

	if (d->out->n_message == 0) {
		const int64_t at = str_find(str_sub(d->text, 0, end), str_c(signs), begin);

		d->out->at = at < 0 ? (int64_t)begin : at;
		d->out->n = at < 0 ? (int64_t)(end - begin) : (int64_t)strlen(signs);
	}
	if (d->out->n_message < CHECK_MESSAGES_MAX)
		result_fail(d->out, CHECK_MESSAGE(d->scratch, id, {"line", .number = no}));
}

static void read_heading(struct document *d, cmark_node *node)
{
	int level = cmark_node_get_heading_level(node);

	if (d->level > 0 && level > d->level + 1)
		report(d, MSG_skipped_heading, cmark_node_get_start_line(node), "");
	d->level = level;
}

/* cmark implicitly closes an open fence at the end of the text or of the enclosing block. */
static void read_code(struct document *d, cmark_node *node)
{
	int first = cmark_node_get_start_line(node), last = cmark_node_get_end_line(node);
	size_t column = (size_t)cmark_node_get_start_column(node) - 1, n = 0;
	struct str open = str_sub(d->parsed, d->line[first] + column,
				  d->line[first + 1] - 1 - d->line[first] - column);
	struct str close = line_of(d, last);
	const char *sign = str_starts(open, "```") ? "```" : "~~~";
	bool fenced = str_starts(open, sign) && !str_starts(str_c(cmark_node_get_literal(node)),
							    arena_str(d->scratch, open).p);

	while (n < open.n && open.p[n] == sign[0])
		n++;
	if (fenced && (first == last || close.n < n || !str_only(close, sign)))
		report(d, MSG_unclosed_code, first, sign);
}

static void read_words(struct document *d, cmark_node *node)
{
	if (strstr(cmark_node_get_literal(node), "]()"))
		report(d, MSG_empty_link, d->line_shift + cmark_node_get_start_line(node), "]()");
}

/* Reads lines that cmark-gfm took for prose. If one looks like a delimiter row, it was rejected. */
static void read_prose(struct document *d, int first, int last)
{
	for (int no = first; no <= last && no <= d->n_line; no++) {
		const struct str line = line_of(d, no);
		size_t n_hash = 0;

		if (no > first && is_like_delimiter_row(line) && str_has(line, "|") &&
		    str_has(line_of(d, no - 1), "|")) {
			report(d, MSG_uneven_table, no, "");
			return;
		}
		while (byte_at(line, n_hash) == '#')
			n_hash++;
		if (n_hash >= 2 && n_hash <= HEADING_LEVELS && byte_at(line, n_hash) != ' ')
			report(d, MSG_unspaced_heading, no, "##");
	}
}

/* A paragraph directly above a table has no position, and the table's includes it. */
static void read_paragraph(struct document *d, cmark_node *node)
{
	const int first = cmark_node_get_start_line(node);

	d->line_shift = first ? 0 : cmark_node_get_start_line(cmark_node_next(node));
	if (first)
		read_prose(d, first, cmark_node_get_end_line(node));
}

static bool is_a(cmark_node *node, const char *type)
{
	return strcmp(cmark_node_get_type_string(node), type) == 0;
}

static void read_table(struct document *d, cmark_node *node)
{
	cmark_node *head = cmark_node_first_child(node), *row = cmark_node_next(head);
	const int header_no =
		row ? cmark_node_get_start_line(row) - 2 : cmark_node_get_end_line(node) - 1;

	read_prose(d, cmark_node_get_start_line(node), header_no);
	d->line_shift = header_no - cmark_node_get_start_line(head);
}

static void read_node(struct document *d, cmark_node *node)
{
	const cmark_node_type type = cmark_node_get_type(node);

	if (type == CMARK_NODE_TEXT || type == CMARK_NODE_CODE || type == CMARK_NODE_HTML_INLINE) {
		d->has_row_end |= strchr(cmark_node_get_literal(node), ROW_END) != nullptr;
		if (type == CMARK_NODE_TEXT)
			read_words(d, node);
	} else if (type == CMARK_NODE_HEADING) {
		read_heading(d, node);
	} else if (type == CMARK_NODE_CODE_BLOCK) {
		read_code(d, node);
	} else if (type == CMARK_NODE_PARAGRAPH) {
		read_paragraph(d, node);
	} else if (is_a(node, "table")) {
		read_table(d, node);
	} else if (is_a(node, "table_row")) {
		d->line_shift = 0;
		d->has_row_end = false;
		read_prose(d, cmark_node_get_start_line(node), cmark_node_get_start_line(node));
	}
}

/* The caller frees the tree. */
static cmark_node *parse(struct str text)
{
	cmark_parser *parser = markdown_parser_new();

	cmark_parser_feed(parser, text.p, text.n);
	cmark_node *root = cmark_parser_finish(parser);

	cmark_parser_free(parser);
	return root;
}

/* Returns d->parsed with ROW_END at the end of the last cell of each row below a header. */
static struct str with_row_ends(const struct document *d)
{
	struct buf out = BUF(d->parsed.n + (size_t)d->n_line);
	cmark_node *root = parse(d->parsed);
	cmark_iter *iter = cmark_iter_new(root);
	size_t at = 0;

	for (cmark_event_type event; (event = cmark_iter_next(iter)) != CMARK_EVENT_DONE;) {
		cmark_node *node = cmark_iter_get_node(iter);

		if (event != CMARK_EVENT_ENTER || !is_a(node, "table_row"))
			continue;
		const struct str row = line_of(d, cmark_node_get_start_line(node));
		const size_t end =
			(size_t)span_end(span_of(d->text, row)) - str_ends(row, STR_OF("|"));

		buf_str(&out, str_sub(d->parsed, at, end - at));
		buf_putc(&out, ROW_END);
		at = end;
	}
	buf_str(&out, str_sub(d->parsed, at, d->parsed.n));
	cmark_iter_free(iter);
	cmark_node_free(root);
	return arena_take(d->scratch, &out);
}

static void read_document(struct document *d)
{
	cmark_node *root = parse(with_row_ends(d));
	cmark_iter *iter = cmark_iter_new(root);

	for (cmark_event_type event; (event = cmark_iter_next(iter)) != CMARK_EVENT_DONE;) {
		cmark_node *node = cmark_iter_get_node(iter);

		if (event == CMARK_EVENT_ENTER)
			read_node(d, node);
		else if (is_a(node, "table_row") && !d->has_row_end)
			report(d, MSG_long_table_row, cmark_node_get_start_line(node), "");
		else if (is_a(node, "table"))
			d->line_shift = 0;
	}
	cmark_iter_free(iter);
	cmark_node_free(root);
}

static void run_markdown(struct arena *scratch, const void *args, const struct job_spec *spec,
			 struct checked *checked, struct check_result *out)
{
	struct document d = {.scratch = scratch,
			     .text = checked->text,
			     .parsed = without_inline_markup(scratch, checked->text),
			     .out = out};

	read_lines(&d);
	if (has_slow_tables(&d))
		result_fail(out, (struct check_message){.id = MSG_too_many_checks});
	else
		read_document(&d);
}

const struct check_type check_type_markdown = {
	.name = "markdown",
	.about = "Rejects broken Markdown: unclosed code blocks, links without a target, "
		 "skipped heading levels, and table rows that do not match the header.",
	.run = run_markdown,
	.view = VIEW_SOURCE,
	.plain_rule = MSG_rule_markdown,
};

void markdown_library(struct buf *out)
{
	buf_printf(out, "cmark-gfm %s", cmark_version_string());
}
