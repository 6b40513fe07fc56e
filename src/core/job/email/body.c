/*
 * core/job/email/body.c - turns plain text or Markdown into the text part and the HTML part of an
 * email.
 */
#include "body.h"

#include "base/format/markdown.h"
#include "base/format/template.h"
#include "base/text/text.h"
#include "core/check/link.h"
#include "core/job/email.h"
#include "core/job/output/printed.h"
#include "core/job/variables.h"

#include <ctype.h>

#define BLOCK "margin:0 0 16px"
#define RULE "1px solid #b8bcc2" /* visible on white and on black */
#define CELL "padding:6px 8px;vertical-align:top;border:" RULE
#define HEADING(size) "margin:24px 0 12px;line-height:1.3;font-size:" size

/* Some clients drop a <style> element. */
static const struct style {
	struct str tag;
	const char *css;
} styles[] = {
	{STR("p"), BLOCK},
	{STR("ul"), "margin-top:0;margin-bottom:16px"},
	{STR("ol"), "margin-top:0;margin-bottom:16px"},
	{STR("h1"), HEADING("22px")},
	{STR("h2"), HEADING("19px")},
	{STR("h3"), HEADING("17px")},
	{STR("table"),
	 BLOCK ";border-collapse:collapse;font-size:14px;line-height:1.4;color:inherit"},
	{STR("th"), CELL},
	{STR("td"), CELL},
	{STR("pre"), BLOCK ";white-space:pre-wrap"},
	{STR("hr"), "margin:24px 0;border:0;border-top:" RULE},
	{STR("a"), "word-break:break-word"},
};

/* Makes every line break \n, and drops the other control characters except tabs. */
static struct str cleaned(struct arena *a, struct str text)
{
	struct buf out = BUF(text.n + 1);
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;) {
		if (c == '\r' && text_at(text, at) == '\n')
			continue;
		if (is_line_break(c))
			buf_putc(&out, '\n');
		else if (c == '\t' || !text_is_control(c))
			text_put(&out, c);
	}
	return arena_take(a, &out);
}

/* ---- the text part ---- */

/* Makes the text end with @n line breaks, unless it is empty. */
static void end_lines(struct buf *out, size_t n)
{
	while (out->n && !str_ends(buf_view(out), (struct str){"\n\n", n}))
		buf_putc(out, '\n');
}

static bool is_one_of(const struct markdown_piece *p, const char *const *tags)
{
	return str_among(str_c(p->tag), tags) >= 0;
}

#define IS(p, ...) is_one_of((p), (const char *const[]){__VA_ARGS__, nullptr})

static void put_start(struct buf *out, const struct markdown_piece *p, int n_list)
{
	if (IS(p, "li")) {
		end_lines(out, 1);
		buf_printf(out, "%*s", 2 * (n_list - 1), "");
		if (p->item_number < 0)
			buf_puts(out, "- ");
		else
			buf_printf(out, "%d. ", p->item_number);
	} else if (IS(p, "th", "td") && !IS(p - 1, "tr")) {
		buf_puts(out, " | ");
	} else if (IS(p, "small")) {
		buf_printf(out, " (%.*s)", STR_ARG(p->link->url));
	} else if (IS(p, "hr")) {
		buf_puts(out, "----------");
	}
}

static void put_end(struct buf *out, const struct markdown_piece *p, int n_list)
{
	if (IS(p, "br", "tr"))
		end_lines(out, 1);
	else if (IS(p, "p", "ul", "ol", "table", "pre") || p->tag[0] == 'h')
		end_lines(out, n_list ? 1 : 2);
}

struct str body_text(struct arena *a, struct str text, bool is_markdown)
{
	struct buf out = BUF(SIZE_MAX / 2);
	int n_list = 0;

	if (!is_markdown)
		return cleaned(a, text);
	const struct markdown_pieces all = markdown_walk(a, text);

	if (!all.piece)
		return cleaned(a, text);
	for (const struct markdown_piece *p = all.piece; p < all.piece + all.n; p++) {
		if (p->kind == MARKDOWN_TEXT) {
			if (p == all.piece || p[-1].kind != MARKDOWN_START || !IS(p - 1, "small"))
				buf_str(&out, p->text);
			continue;
		}
		if (IS(p, "s")) /* without these signs, it would say the opposite */
			buf_puts(&out, "~~");
		if (IS(p, "ul", "ol"))
			n_list += p->kind == MARKDOWN_START ? 1 : -1;
		(p->kind == MARKDOWN_START ? put_start : put_end)(&out, p, n_list);
	}
	return cleaned(a, str_trim(arena_take(a, &out)));
}

/* ---- the HTML part ---- */

void body_put_lines(struct buf *out, struct str text)
{
	for (size_t i = 0; i < text.n; i++) {
		const struct str done = buf_view(out);

		if (text.p[i] == '\n')
			buf_puts(out, "<br>\n");
		else if (text.p[i] == ' ' && (str_ends(done, STR_OF("<p>")) ||
					      text_is_among(text_ending_at(done, done.n), " \n")))
			buf_puts(out, "&nbsp;");
		else
			template_escape(out, str_sub(text, i, 1));
	}
}

/* Returns the URL that begins with @link, or an empty string if its end is in doubt. The finder
 * stops at an apostrophe or at another URL in the query, but a variable's end is known. */
static struct str whole_url(const struct job *job, struct str text, const struct link *link)
{
	const struct str rest = str_sub(text, (size_t)link->span.at, text.n);
	const struct str found = span_text(text, link->span);
	struct str url = STR("");

	if (link->kind != LINK_URL ||
	    !(str_starts(rest, "https://") || str_starts(rest, "http://")))
		return url;
	for (int i = 0; job && i < job->n_variable; i++) {
		const struct variable *v = &job->variable[i].typed;

		if (v->type == VARIABLE_URL && v->value.n > url.n && v->value.n >= found.n &&
		    str_eq(str_sub(rest, 0, v->value.n), v->value))
			url = v->value;
	}
	for (size_t at = found.n; !url.n && at < rest.n && isgraph((unsigned char)rest.p[at]); at++)
		if (isalnum((unsigned char)rest.p[at]))
			return url;
	return url.n ? url : found;
}

/* Outlook does not make a link of a URL in HTML. */
static void put_paragraph(struct arena *a, const struct job *job, struct buf *out, struct str text)
{
	struct link_finder finder = {.arena = a, .text = text};
	int64_t done = 0;

	buf_puts(out, "<p>");
	for (struct link link; link_next(&finder, &link);) {
		const struct str url = whole_url(job, text, &link);

		if (!url.n || link.span.at < done)
			continue;
		body_put_lines(out, span_text(text, span_between(done, link.span.at)));
		buf_puts(out, "<a href=\"");
		template_escape(out, url);
		buf_puts(out, "\">");
		template_escape(out, url);
		buf_puts(out, "</a>");
		done = link.span.at + (int64_t)url.n;
	}
	body_put_lines(out, str_sub(text, (size_t)done, text.n));
	buf_puts(out, "</p>\n");
}

struct str email_plain_to_html(struct arena *a, const struct job *job, struct str text)
{
	struct buf out = BUF(SIZE_MAX / 2);

	text = cleaned(a, text);
	for (struct str paragraph; str_part(&text, "\n\n", &paragraph);)
		if (str_trim(paragraph).n)
			put_paragraph(a, job, &out, paragraph);
	return arena_take(a, &out);
}

static bool has_right_to_left(struct str text)
{
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		if (text_is_right_to_left(c))
			return true;
	return false;
}

/* Right-to-left text would show +972 3 555 as 555 3 972+. A number that continues a Latin word, as
 * in an IBAN, takes that word's direction by itself. */
static void put_isolating_numbers(struct buf *out, struct str html)
{
	enum { PHONE_DIGITS_MIN = 7 };

	for (size_t at = 0, end; at < html.n; at = end) {
		const size_t gap = at > 0 && html.p[at - 1] == ' ';
		const int last = at > gap ? (unsigned char)html.p[at - gap - 1] : ' ';
		int n_digit = 0;

		end = at + 1;
		for (size_t i = at;
		     i < html.n && strchr(i > at ? "0123456789 -()" : "0123456789+", html.p[i]);
		     i++)
			if (isdigit((unsigned char)html.p[i])) {
				n_digit++;
				end = i + 1;
			}
		const struct str run = str_sub(html, at, end - at);

		if (n_digit >= PHONE_DIGITS_MIN && !isalpha(last) && last != '-' &&
		    str_count(run, '(') == str_count(run, ')'))
			buf_printf(out, "<span dir=\"ltr\">%.*s</span>", STR_ARG(run));
		else
			buf_str(out, run);
	}
}

/* @tag is what stands between < and >, and @text follows it. */
static void put_tag(struct buf *out, struct str tag, struct str text, bool is_rtl)
{
	const struct str name = str_sub(tag, 0, strcspn(tag.p, " >"));
	const struct style *style = str_row(name, styles, sizeof(styles) / sizeof(*styles));
	const char *side = is_rtl ? "right" : "left";

	if (str_is(tag, "table")) /* a wide one scrolls on a phone */
		buf_puts(out, "<div style=\"overflow-x:auto\">");
	buf_printf(out, "<%.*s", STR_ARG(name));
	if (style)
		buf_printf(out, " style=\"%s\"", style->css);
	if (str_is(tag, "blockquote"))
		buf_printf(out, " style=\"" BLOCK ";padding:0 16px;border-%s:" RULE "\"", side);
	if (str_is(tag, "th")) /* it would be centered */
		buf_printf(out, " align=\"%s\"", side);
	if (is_rtl && str_is(name, "a") && text.n && !has_right_to_left(text))
		buf_puts(out, " dir=\"ltr\"");
	buf_printf(out, "%.*s>", STR_ARG(str_sub(tag, name.n, tag.n)));
	if (str_is(tag, "/table"))
		buf_puts(out, "</div>");
}

struct str body_html(struct arena *a, const struct job *job, struct str text, bool is_markdown,
		     bool is_rtl)
{
	struct str html = is_markdown ? markdown_to_html(a, cleaned(a, text))
				      : email_plain_to_html(a, job, text);
	struct buf out = BUF(SIZE_MAX / 2);

	/* It begins with a tag, and all text is escaped, so each < begins one of our own tags. */
	html = str_sub(html, 1, html.n);
	for (struct str part, tag; html.n && str_part(&html, "<", &part);) {
		str_part(&part, ">", &tag);
		put_tag(&out, tag, part, is_rtl);
		(is_rtl ? put_isolating_numbers : buf_str)(&out, part);
	}
	return arena_take(a, &out);
}
