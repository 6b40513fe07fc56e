/*
 * check/types/markdown.c - the `markdown` check: rejects CommonMark that would render incorrectly.
 *
 * Any text is valid CommonMark, so the parser (cmark) reports no errors. Instead, the check walks
 * the tree and reports what is certainly broken: unclosed code blocks, empty link targets, skipped
 * heading levels and uneven table rows. A stray * or ` may be meant, so it is left to the critic.
 */
#include "check/types.h"

#include <cmark-gfm.h>

enum {
	HEADING_LEVELS = 6,
	INDENT_MAX = 40 /* columns; it bounds the depth of lists */,
	TAB_COLUMNS = 4
};

struct document {
	struct arena *scratch;
	struct str text;
	struct str parsed; /* what cmark reads; it has the same size */
	/* The offset of each line, from line[1] on. One more entry follows the last line. */
	const size_t *line;
	int n_line;
	int level; /* of the last heading; 0 before the first */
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
 * blocks and code spans matter here, so it gets a copy with colons in place of the rest.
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
			p[i] = ':';
			in_markers = false;
		} else if (c == '[' || (c == '<' && !may_open_block) ||
			   (!in_markers && (c == '*' || c == '_'))) {
			p[i] = ':';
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

/* Reports a problem in line @no. The first one sets the range: the first occurrence of @signs in
 * that line, or else the whole line. */
static void report(struct document *d, enum message_id id, int no, const char *signs)
{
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
		report(d, MSG_empty_link, cmark_node_get_start_line(node), "]()");
}

/* Returns the number of cells in a table row, or 0 if the line is not a row. Sets *is_rule for the
 * delimiter row, the dashes below the header. */
static int cells_of(struct str row, bool *is_rule)
{
	int n = 1;

	*is_rule = str_only(row, "|-: ") && memchr(row.p, '-', row.n);
	if (!memchr(row.p, '|', row.n))
		return 0;
	for (size_t i = 1; i + 1 < row.n; i++)
		n += row.p[i] == '|' && row.p[i - 1] != '\\';
	return n;
}

/* Tables are a GitHub extension to CommonMark. A delimiter row with a different cell count than the
 * header breaks the table, and excess cells in other rows are dropped. */
static void read_paragraph(struct document *d, cmark_node *node)
{
	int first = cmark_node_get_start_line(node), last = cmark_node_get_end_line(node);
	int before = 0; /* cells in the previous line */
	int head = 0;	/* cells in the header row; 0 until a table starts */

	for (int no = first; no <= last && no <= d->n_line; no++) {
		struct str line = line_of(d, no);
		bool is_rule;
		int n_cell = cells_of(line, &is_rule);
		if (is_rule && before > 0 && head == 0) {
			head = before;
			if (n_cell != head)
				report(d, MSG_uneven_table, no, "");
		} else if (head > 0 && n_cell > head) {
			report(d, MSG_long_table_row, no, "");
		}
		before = n_cell;
		size_t n_hash = 0;
		while (byte_at(line, n_hash) == '#')
			n_hash++;
		if (n_hash >= 2 && n_hash <= HEADING_LEVELS && byte_at(line, n_hash) != ' ')
			report(d, MSG_unspaced_heading, no, "##");
	}
}

static void read_node(struct document *d, cmark_node *node)
{
	switch (cmark_node_get_type(node)) {
	case CMARK_NODE_HEADING:
		read_heading(d, node);
		break;
	case CMARK_NODE_CODE_BLOCK:
		read_code(d, node);
		break;
	case CMARK_NODE_PARAGRAPH:
		read_paragraph(d, node);
		break;
	case CMARK_NODE_TEXT:
		read_words(d, node);
		break;
	default:
		break;
	}
}

static void read_document(struct document *d)
{
	cmark_node *root = cmark_parse_document(d->parsed.p, d->parsed.n, CMARK_OPT_DEFAULT);
	cmark_iter *iter = cmark_iter_new(root);
	cmark_event_type event;

	while ((event = cmark_iter_next(iter)) != CMARK_EVENT_DONE) {
		if (event == CMARK_EVENT_ENTER)
			read_node(d, cmark_iter_get_node(iter));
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
	read_document(&d);
}

const struct check_type check_type_markdown = {
	.name = "markdown",
	.about = "Rejects broken Markdown: unclosed code blocks, links without a target, "
		 "skipped heading levels, and table rows that do not match the header.",
	.run = run_markdown,
	.plain_rule = MSG_rule_markdown,
};

void markdown_library(struct buf *out)
{
	buf_printf(out, "cmark %s", cmark_version_string());
}
