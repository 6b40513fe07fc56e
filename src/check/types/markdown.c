/*
 * check/types/markdown.c - the `markdown` check: rejects CommonMark that would render incorrectly.
 *
 * Any text is valid CommonMark, so the parser (cmark) reports no errors. Instead, the check walks
 * the tree looking for characters that were meant as markup but were parsed as text. It also
 * detects unclosed code blocks, empty link targets, skipped heading levels and uneven table rows.
 */
#include "check/types.h"

#include <cmark.h>
#include <ctype.h>

/* cmark's cost depends on lines and markup characters, and is quadratic in the bracket count. */
enum { BYTE_WORK = 40, LINE_WORK = 2000, SIGN_WORK = 3000, BRACKETS_WORK = 8 };
enum { NAMED_MAX = 5, LABEL_BYTES_MAX = 200 };
enum { HEADING_LEVELS = 6, EMPHASIS_SIGNS_MAX = 3 };

struct document {
	struct arena *scratch;
	struct str text;
	/* The text with each escape replaced by "..", so any remaining symbol is markup. */
	struct str plain;
	/* The offset of each line, from line[1] on. One more entry follows the last line. */
	const size_t *line;
	int n_line;
	int level; /* of the last heading; 0 before the first */
	struct check_result *out;
	struct buf detail;
	int n_found;
};

/* The work beyond BYTE_WORK, which has already paid for this pass. */
static int64_t markup_work(struct str s)
{
	int64_t work = 0, n_bracket = 0;

	for (size_t i = 0; i < s.n; i++) {
		n_bracket += s.p[i] == '[';
		if (s.p[i] == '\n')
			work += LINE_WORK;
		else if (s.p[i] && strchr("*_[]!<>&\\`+-", s.p[i]))
			work += SIGN_WORK;
	}
	return work + BRACKETS_WORK * n_bracket * n_bracket;
}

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

/* An escaped backtick stays, because a backslash escapes nothing within code. */
static void hide_escapes(struct document *d)
{
	const struct str s = d->text;
	char *p = memcpy(arena_alloc(d->scratch, s.n + 1), s.p ? s.p : "", s.n);

	for (size_t i = 0; i + 1 < s.n; i++) {
		if (p[i] != '\\' || !ispunct((unsigned char)p[i + 1]))
			continue;
		if (strchr("*_[]", p[i + 1]))
			p[i] = p[i + 1] = '.';
		i++;
	}
	d->plain = (struct str){p, s.n};
}

/* Returns line @no, trimmed and without the ">" of block quotes. */
static struct str line_of(const struct document *d, int no)
{
	if (no < 1 || no > d->n_line)
		return STR_OF("");
	struct str s = str_trim(str_sub(d->plain, d->line[no], d->line[no + 1] - 1 - d->line[no]));
	while (str_starts(s, ">"))
		s = str_trim(str_sub(s, 1, s.n));
	return s;
}

/* Reports a problem in line @no. The span is the first occurrence of @signs at or after byte @from
 * of that line, or the whole line if @signs is empty. */
static void report(struct document *d, int no, size_t from, const char *signs, const char *why)
{
	size_t begin = d->line[no], end = d->line[no + 1] - 1;

	if (d->n_found++ >= NAMED_MAX)
		return;
	if (d->n_found == 1) {
		int64_t at = str_find(str_sub(d->plain, 0, end), str_c(signs), begin + from);
		d->out->at = at < 0 ? (int64_t)begin : at;
		d->out->n = at < 0 ? (int64_t)(end - begin) : (int64_t)strlen(signs);
	}
	buf_puts(&d->detail, d->n_found > 1 ? "; " : "");
	buf_printf(&d->detail, *signs ? "line %d: \"%s\" %s" : "line %d: %s%s", no, signs, why);
}

static void read_heading(struct document *d, cmark_node *node)
{
	int level = cmark_node_get_heading_level(node);

	if (d->level > 0 && level > d->level + 1)
		report(d, cmark_node_get_start_line(node), 0, "",
		       arena_printf(d->scratch, "a heading of level %d below one of level %d",
				    level, d->level)
			       .p);
	d->level = level;
}

/* cmark implicitly closes an open fence at the end of the text or of the enclosing block. */
static void read_code(struct document *d, cmark_node *node)
{
	int first = cmark_node_get_start_line(node), last = cmark_node_get_end_line(node);
	size_t column = (size_t)cmark_node_get_start_column(node) - 1, n = 0;
	struct str open = str_sub(d->plain, d->line[first] + column,
				  d->line[first + 1] - 1 - d->line[first] - column);
	struct str close = line_of(d, last);
	const char *sign = str_starts(open, "```") ? "```" : "~~~";
	bool fenced = str_starts(open, sign) && !str_starts(str_c(cmark_node_get_literal(node)),
							    arena_str(d->scratch, open).p);

	while (n < open.n && open.p[n] == sign[0])
		n++;
	if (fenced && (first == last || close.n < n || !str_only(close, sign)))
		report(d, first, column, sign, "opens code that never ends");
}

static void read_target(struct document *d, cmark_node *node)
{
	const char *url = cmark_node_get_url(node);

	if (!url || !*url)
		report(d, cmark_node_get_start_line(node), 0, "]()", "is a link to nowhere");
}

/* Whether the ']' at @at ends what was meant as link text. Subscripts such as a[1][2] and f[0](x)
 * are not links, nor are citations such as [S1][S2]. */
static bool ends_label(struct str s, size_t at)
{
	size_t least = at > LABEL_BYTES_MAX ? at - LABEL_BYTES_MAX : 0, i = at;
	bool has_digit = false;

	for (; i > least && s.p[i - 1] != '['; i--)
		has_digit = has_digit || isdigit(byte_at(s, i - 1));
	if (has_digit && byte_at(s, at + 1) == '[' && !str_has(str_sub(s, i, at - i), " "))
		return false;
	return i == least || !isalnum(i > 1 ? byte_at(s, i - 2) : ' ');
}

/* Whether a run of @n delimiters was meant as emphasis, unlike 2 ** 3, snake__case or ____. */
static bool is_stray_emphasis(struct str s, size_t at, size_t n)
{
	int before = at > 0 ? byte_at(s, at - 1) : ' ', behind = byte_at(s, at + n);

	if (n < 2 || n > EMPHASIS_SIGNS_MAX || (isspace(before) && isspace(behind)))
		return false;
	return s.p[at] == '*' || !isalnum(before) || !isalnum(behind);
}

/* A text node is displayed literally, so any markup characters in it had no effect. */
static void read_words(struct document *d, cmark_node *node)
{
	struct str s = str_c(cmark_node_get_literal(node));
	int line = cmark_node_get_start_line(node);
	size_t from = (size_t)cmark_node_get_start_column(node) - 1;

	for (size_t at = 0, n; at < s.n; at += n) {
		n = 1;
		while (at + n < s.n && s.p[at + n] == s.p[at] && strchr("*_", s.p[at]))
			n++;
		if (s.p[at] == '*' && is_stray_emphasis(s, at, n))
			report(d, line, from, "**", "marks nothing");
		else if (s.p[at] == '_' && is_stray_emphasis(s, at, n))
			report(d, line, from, "__", "marks nothing");
		else if (s.p[at] == '`' && str_find(line_of(d, line), STR_OF("\\`"), 0) < 0)
			report(d, line, from, "`", "marks nothing");
		else if (s.p[at] == ']' && byte_at(s, at + 1) == '(' && ends_label(s, at))
			report(d, line, from, "](", "is a link that is broken");
		else if (s.p[at] == ']' && byte_at(s, at + 1) == '[' && ends_label(s, at))
			report(d, line, from, "][", "refers to nothing");
	}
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
				report(d, no, 0, "",
				       "the rule of a table with other cells than its head");
		} else if (head > 0 && n_cell > head) {
			report(d, no, 0, "", "a row of a table with more cells than its head");
		}
		before = n_cell;
		size_t n_hash = 0;
		while (byte_at(line, n_hash) == '#')
			n_hash++;
		if (n_hash >= 2 && n_hash <= HEADING_LEVELS && byte_at(line, n_hash) != ' ')
			report(d, no, 0, "##", "is no heading without a blank behind it");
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
	case CMARK_NODE_LINK:
	case CMARK_NODE_IMAGE:
		read_target(d, node);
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
	cmark_node *root = cmark_parse_document(d->plain.p, d->plain.n, CMARK_OPT_DEFAULT);
	cmark_iter *iter = cmark_iter_new(root);
	cmark_event_type event;

	cmark_consolidate_text_nodes(root);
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
			     .out = out,
			     .detail = BUF(4 * CHECK_DETAIL_BYTES_MAX)};

	if (!check_charge(checked, markup_work(d.text), out))
		return;
	read_lines(&d);
	hide_escapes(&d);
	read_document(&d);
	if (d.n_found > NAMED_MAX)
		buf_puts(&d.detail, "; and more");
	result_take_detail(scratch, &d.detail, out);
}

const struct check_type check_type_markdown = {
	.name = "markdown",
	.about = "Rejects broken Markdown: unclosed code or emphasis, incomplete links, "
		 "skipped heading levels, and table rows that do not match the header.",
	.byte_work = BYTE_WORK,
	.run = run_markdown,
	.sentence =
		{"Must be valid Markdown: close all code and emphasis markers, write complete "
		 "links, and do not skip heading levels.",
		 "正しいMarkdownであること(閉じていないコードや強調、壊れたリンク、見出しの段飛ばしは不可)。"},
	.remedy = {"Correct the Markdown.", "Markdownの誤りを直してください。"},
};

void markdown_library(struct buf *out)
{
	buf_printf(out, "cmark %s", cmark_version_string());
}
