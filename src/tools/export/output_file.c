/*
 * tools/export/output_file.c - names an output's file, and writes its content.
 *
 * A name is ID[~KEY].EXTENSION. The key is needed if the id had to be changed, or if
 * the name is taken, as by that id in another campaign. An unchanged id has no "~".
 */
#include "tools/export/output_file.h"

#include "base/format/markdown.h"
#include "base/locale/locale.h"
#include "base/text/text.h"
#include "core/check/catalog.h"
#include "core/check/citations.h"
#include "core/job/email.h"
#include "io/db/query.h"

#define DIGITS "0123456789"
#define PORTABLE DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_.-"

enum { STEM_BYTES_MAX = 100, KEY_DIGITS = 16 };

static const char output_page_css[] = {
#embed "src/tools/export/output_page.css" suffix(, 0)
};

/* ---- the name ---- */

/* Windows reserves these names with any extension. */
static bool is_device(struct arena *a, struct str id)
{
	static const char *const names[] = {"con", "prn", "aux", "nul", nullptr};
	struct str rest = text_lower(a, id), first;

	str_part(&rest, ".", &first);
	return str_among(first, names) >= 0 ||
	       (first.n == strlen("com1") && text_is_digit(text_ending_at(first, first.n)) &&
		(str_starts(first, "com") || str_starts(first, "lpt")));
}

static bool is_portable(struct arena *a, struct str id)
{
	return id.n > 0 && id.n <= STEM_BYTES_MAX && str_only(id, PORTABLE) && id.p[0] != '.' &&
	       id.p[0] != '-' && !is_device(a, id);
}

/* Returns the words of @id, in any script, joined by hyphens. */
static struct str words_of(struct arena *a, struct str id)
{
	struct buf out = BUF(2 * STEM_BYTES_MAX);
	bool has_gap = false;
	int32_t c;

	id = str_cut(id, STEM_BYTES_MAX);
	for (size_t at = 0; (c = text_next(id, &at)) >= 0;) {
		const bool is_kept =
			(text_is_word(c) || (out.n && text_is_mark(c))) && !text_is_invisible(c);

		if (is_kept && has_gap && out.n)
			buf_putc(&out, '-');
		if (is_kept)
			text_put(&out, c);
		has_gap = !is_kept;
	}
	buf_puts(&out, out.n ? "" : "output");
	return arena_take(a, &out);
}

static void set_names(struct arena *a, const struct json *output, const char *extension,
		      struct output_file *file)
{
	const struct str id = member_str(output, "id"), key = member_str(output, "first_key");
	const bool keeps_id = is_portable(a, id);
	const struct str stem = keeps_id ? arena_str(a, id) : words_of(a, id);
	char digits[KEY_DIGITS + 1] = {0};

	for (size_t i = 0, n = 0; i < key.n && n < KEY_DIGITS; i++)
		if (key.p[i] != '-')
			digits[n++] = key.p[i];
	file->unique_name = arena_printf(a, "%s~%s.%s", stem.p, digits, extension).p;
	file->name = keeps_id ? arena_printf(a, "%s.%s", stem.p, extension).p : file->unique_name;
}

/* ---- sources ---- */

/* Returns a line such as "[S1] Title" for each source that the output cites. The list gets a rule
 * instead of a heading, which would have to be in the output's language. */
static struct texts cited_sources(struct arena *a, const struct json *output)
{
	const struct json *all = json_get(output, "sources");
	const int n = (int)json_size(all);
	struct source *source = arena_array(a, struct source, n);
	struct str *line = arena_array(a, struct str, n), rest = member_str(output, "text");
	struct buf unescaped = BUF(rest.n + 1);
	int n_cited = 0;

	for (int i = 0; i < n; i++)
		source[i].id = member_str(json_item(all, (size_t)i), "id");
	for (struct str part; n && str_part(&rest, "\\", &part);) /* Markdown may have \[S1\] */
		buf_str(&unescaped, part);

	const source_set cited = citations_find(arena_take(a, &unescaped), source, n, false);

	for (int i = 0; i < n; i++) {
		const struct str title = member_str(json_item(all, (size_t)i), "title");

		if (cited >> i & 1)
			line[n_cited++] = text_normalize(
				a, arena_printf(a, "[%.*s] %.*s", STR_ARG(source[i].id),
						STR_ARG(title.n ? title : source[i].id)));
	}
	return (struct texts){line, n_cited};
}

static void put_source_list(struct buf *out, struct texts cited, bool is_markdown)
{
	buf_puts(out, cited.n ? "\n\n---\n" : "");
	for (int i = 0; i < cited.n; i++) {
		buf_puts(out, is_markdown ? "\n- " : "\n");
		if (is_markdown)
			markdown_escape(out, cited.text[i], false,
					(struct markdown_place){STR("- "), STR(""), false});
		else
			buf_str(out, cited.text[i]);
	}
}

/* ---- Markdown ---- */

/* A subject is plain text, so it is escaped. It becomes the heading. */
static void put_markdown(struct buf *out, const struct json *output)
{
	const struct json *fields = json_get(output, "fields"), *value;
	const struct str subject = member_str(fields, "subject");
	struct str name;

	if (!subject.n) {
		buf_str(out, member_str(output, "text"));
		return;
	}
	buf_puts(out, "# ");
	markdown_escape(out, subject, false, (struct markdown_place){STR("# "), STR(""), false});
	for (size_t i = 0; i < json_size(fields) && json_member(fields, i, &name, &value); i++) {
		if (!str_is(name, "subject")) {
			buf_puts(out, "\n\n");
			buf_str(out, json_str(value));
		}
	}
}

/* ---- HTML ---- */

static void put_element(struct buf *out, const char *open, struct str text, const char *close)
{
	buf_puts(out, open);
	for (size_t i = 0; i < text.n; i++) {
		if (text.p[i] == '<' || text.p[i] == '&')
			buf_puts(out, text.p[i] == '<' ? "&lt;" : "&amp;");
		else
			buf_putc(out, text.p[i]);
	}
	buf_puts(out, close);
}

static void put_part(struct arena *a, struct buf *out, struct str text, bool is_markdown)
{
	buf_str(out,
		is_markdown ? markdown_to_html(a, text) : email_plain_to_html(a, nullptr, text));
}

/* Lists the values of a typed output under their paths. */
static void put_values(struct arena *a, struct buf *out, struct str json, bool is_markdown)
{
	const struct answer text = answer_of_json(a, nullptr, json);

	buf_puts(out, "<dl>\n");
	for (const struct field *f = text.field; f < text.field + text.n_field; f++) {
		if (json_node_is_container(f->node))
			continue;
		put_element(out, "<dt>", f->name, "</dt>\n<dd>");
		put_part(a, out, f->node->text, is_markdown);
		buf_puts(out, "</dd>\n");
	}
	buf_puts(out, "</dl>\n");
}

static bool is_typed(const struct json *output)
{
	bool is = false;

	return json_get_bool(output, "is_typed", &is) && is;
}

static struct str body_of(struct arena *a, const struct json *output, bool is_markdown)
{
	const struct json *fields = json_get(output, "fields"), *value;
	struct buf out = BUF(SIZE_MAX / 2);
	struct str name;

	if (is_typed(output)) {
		put_values(a, &out, member_str(output, "text"), is_markdown);
		return arena_take(a, &out);
	}
	if (member_str(fields, "subject").n)
		put_element(&out, "<h1>", member_str(fields, "subject"), "</h1>\n");
	if (!json_size(fields))
		put_part(a, &out, member_str(output, "text"), is_markdown);
	for (size_t i = 0; i < json_size(fields) && json_member(fields, i, &name, &value); i++)
		if (!str_is(name, "subject"))
			put_part(a, &out, json_str(value), is_markdown);
	return arena_take(a, &out);
}

/* The title is the text of the main heading, or else the job's id. */
static void put_title(struct buf *out, struct str body, struct str id)
{
	const int64_t end = str_starts(body, "<h1>") ? str_find(body, STR_OF("</h1>"), 0) : -1;
	bool in_tag = false;

	buf_puts(out, "<title>");
	for (int64_t i = 0; i < end; i++) {
		if (!in_tag && body.p[i] != '<')
			buf_putc(out, body.p[i]);
		else
			in_tag = body.p[i] != '>';
	}
	put_element(out, "", end > (int64_t)strlen("<h1>") ? STR_OF("") : id, "</title>\n");
}

/* dir="auto" would go by the first letter, which is often that of a name in another script. */
static bool is_mostly_right_to_left(struct str text)
{
	int64_t balance = 0;
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		if (text_is_word(c) && !text_is_digit(c))
			balance +=
				text_is_right_to_left(c) ? 2 : -1; /* links are Latin, and long */
	return balance > 0;
}

static void put_page(struct arena *a, struct buf *out, const struct json *output, bool is_markdown)
{
	const struct str body = body_of(a, output, is_markdown);
	const struct texts cited = cited_sources(a, output);
	const struct str language = str_trim(member_str(output, "language"));
	struct locale locale;

	buf_puts(out, "<!doctype html>\n<html");
	if (language.n && locale_read(a, language, &locale))
		buf_printf(out, " lang=\"%.*s\"", STR_ARG(locale.tag));
	buf_printf(out,
		   " dir=\"%s\">\n<head>\n<meta charset=\"utf-8\">\n"
		   "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; "
		   "style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'\">\n"
		   "<meta name=\"referrer\" content=\"no-referrer\">\n"
		   "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n",
		   is_mostly_right_to_left(member_str(output, "text")) ? "rtl" : "ltr");
	put_title(out, body, member_str(output, "id"));
	buf_printf(out, "<style>\n%s</style>\n</head>\n<body>\n<main>\n", output_page_css);
	buf_str(out, body);
	for (int i = 0; i < cited.n; i++)
		put_element(out, i ? "<li>" : "<ul class=\"sources\">\n<li>", cited.text[i],
			    i < cited.n - 1 ? "</li>\n" : "</li>\n</ul>\n");
	buf_puts(out, "</main>\n</body>\n</html>");
}

struct output_file output_file_of(struct arena *a, const struct json *output, bool as_html)
{
	const bool is_markdown = str_is(member_str(output, "format"), "markdown");
	struct buf content = BUF(SIZE_MAX / 2);
	struct output_file file;

	if (as_html) {
		set_names(a, output, "html", &file);
		file.media_type = "text/html; charset=utf-8";
		put_page(a, &content, output, is_markdown);
	} else if (is_typed(output)) {
		set_names(a, output, "json", &file);
		file.media_type = "application/json";
		buf_str(&content, member_str(output, "text"));
	} else if (is_markdown) {
		set_names(a, output, "md", &file);
		file.media_type = "text/markdown; charset=utf-8";
		put_markdown(&content, output);
	} else {
		set_names(a, output, "txt", &file);
		file.media_type = "text/plain; charset=utf-8";
		buf_str(&content, member_str(output, "text"));
	}
	if (!as_html && !is_typed(output))
		put_source_list(&content, cited_sources(a, output), is_markdown);
	buf_putc(&content, '\n');
	file.content = arena_take(a, &content);
	return file;
}
