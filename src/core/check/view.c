/*
 * core/check/view.c - writes the pieces of a parsed Markdown document as a text for checks.
 */
#include "core/check/view.h"

#include "base/core/array.h"
#include "base/format/markdown.h"
#include "base/text/text.h"
#include "types.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

struct view_run {
	struct span text, source;
	bool is_verbatim; /* so the bytes correspond one to one */
	bool is_code, is_program;
};

struct writer {
	struct arena *a;
	struct str source;
	enum view_kind kind;
	struct buf text, runs, targets;
	int64_t part_at; /* the spans of pieces are relative to it */
	bool is_in_code, is_in_program;
};

static void put(struct writer *w, struct str text, struct span source)
{
	source.at += w->part_at;

	const struct view_run run = {{(int64_t)w->text.n, (int64_t)text.n},
				     source,
				     str_eq(text, span_text(w->source, source)),
				     w->is_in_code,
				     w->is_in_program};

	if (text.n > 0)
		buf_put(&w->runs, &run, sizeof(run));
	buf_str(&w->text, text);
}

static bool is_start_of(const struct markdown_piece *p, const char *tag)
{
	return p->kind == MARKDOWN_START && strcmp(p->tag, tag) == 0;
}

/* Models also put prose into fenced blocks, under any name from `text` to `email`, so a name that
 * is not listed here counts as no programming language. */
static bool is_programming_language(struct str name)
{
	static const char known[] =
		" abap ada apache apex applescript asm assembly awk bash bat batch bibtex bicep"
		" c c# c++ clojure cmake cmd cobol console cpp cs csharp css cuda cypher cython"
		" dart dax diff docker dockerfile elixir elm erlang excel f# fish fortran fsharp"
		" gdscript glsl go golang gradle graphql groovy handlebars haskell hcl html http"
		" ini java javascript jinja jinja2 js json jsonc jsx julia kotlin kql kt latex"
		" lean less liquid lisp lua make makefile matlab mermaid mysql nasm nginx nim"
		" nix objc objective-c ocaml pascal perl php plpgsql plsql postgresql powershell"
		" prolog promql proto protobuf ps1 pwsh py python python3 r racket rb regex rs"
		" ruby rust sas sass scala scheme scss sh shell solidity sql svelte swift tcl"
		" terraform tex tf toml ts tsql tsx typescript vb vba vbnet verilog vhdl vim vue"
		" xml yaml yml zig zsh ";
	char word[sizeof(" objective-c ") + 8] = " ";
	size_t n = 1;

	/* Options may follow, as in `python:main.py` and `js{2}`. */
	for (size_t i = 0; i < name.n && !strchr(":,{", name.p[i]) && n < sizeof(word) - 2; i++)
		word[n++] = (char)tolower((unsigned char)name.p[i]);
	word[n] = ' ';
	return strstr(known, word) != nullptr;
}

/* Call it for each piece before writing that. A block of raw HTML is a "pre" too, but no code. */
static void track_code(struct writer *w, const struct markdown_piece *p)
{
	if (p->kind == MARKDOWN_TEXT)
		return;
	w->is_in_code = is_start_of(p, "code") || (is_start_of(p, "pre") && !p[1].is_html);
	if (strcmp(p->tag, "pre") == 0)
		w->is_in_program = w->is_in_code && is_programming_language(p->language);
}

/* Narrows @span to @text, if the source has that verbatim. */
static struct span narrowed(struct str source, struct span span, struct str text)
{
	const int64_t at = str_find(span_text(source, span), text, 0);

	return at < 0 ? span : (struct span){span.at + at, (int64_t)text.n};
}

/* ---- without markup ---- */

/* Encodes the characters at which a link in prose would end, as a renderer does. */
static void put_target(struct writer *w, struct str part, const struct markdown_link *link)
{
	const struct str url = link->url;
	const struct span source = narrowed(part, link->span, url);
	struct buf encoded = BUF(SIZE_MAX / 2);

	for (size_t i = 0; i < url.n; i++)
		if ((unsigned char)url.p[i] <= ' ' || strchr("\"<>\\`|", url.p[i]))
			buf_printf(&encoded, "%%%02X", (unsigned)url.p[i]);
		else
			buf_putc(&encoded, url.p[i]);
	put(w, str_c(link->is_autolink ? "<" : "("), (struct span){source.at, 0});
	buf_put(&w->targets, &(struct span){(int64_t)w->text.n, (int64_t)encoded.n},
		sizeof(struct span));
	put(w, buf_view(&encoded), source);
	put(w, str_c(link->is_autolink ? ">" : ")"), (struct span){span_end(source), 0});
	buf_release(&encoded);
}

/* Returns what stands for the start or the end of an element. */
static const char *sign_of(const struct writer *w, const struct markdown_piece *p)
{
	static const struct sign {
		struct str tag;
		const char *start, *end;
	} signs[] = {
		{STR("p"), "", "\n\n"},
		{STR("br"), "", "\n"},
		{STR("h1"), "# ", "\n\n"},
		{STR("h2"), "## ", "\n\n"},
		{STR("h3"), "### ", "\n\n"},
		{STR("h4"), "#### ", "\n\n"},
		{STR("h5"), "##### ", "\n\n"},
		{STR("h6"), "###### ", "\n\n"},
		{STR("li"), "- ", ""},
		{STR("blockquote"), "> ", ""},
		{STR("table"), "", "\n"},
		{STR("tr"), "|", "\n"},
		{STR("th"), " ", " |"},
		{STR("td"), " ", " |"},
		{STR("pre"), "```\n", "```\n\n"},
	};
	const struct sign *sign = str_row(str_c(p->tag), signs, (int)ARRAY_LEN(signs));

	if (is_start_of(p, "li") && p->item_number >= 0)
		return arena_printf(w->a, "%d. ", p->item_number).p;
	if (w->kind == VIEW_CODE && is_start_of(p, "pre"))
		return arena_printf(w->a, "```%.*s\n", STR_ARG(p->language)).p;
	if (w->kind == VIEW_CODE && strcmp(p->tag, "code") == 0)
		return "`";
	return !sign ? "" : p->kind == MARKDOWN_START ? sign->start : sign->end;
}

static void put_targets(struct writer *w, struct str source, struct markdown_pieces all)
{
	for (const struct markdown_piece *p = all.piece; p < all.piece + all.n; p++) {
		const struct markdown_link *link = p->link;

		if (!is_start_of(p, "small") || (link->is_image && w->kind == VIEW_VISIBLE))
			continue;
		const struct span end = {span_end(link->span), 0};

		put(w, STR_OF("\n\n"), end);
		put_target(w, source, link);
		if (w->kind != VIEW_VISIBLE && link->title.n > 0) {
			put(w, STR_OF(" "), end);
			put(w, link->title, narrowed(source, link->span, link->title));
		}
	}
}

static void put_text(struct writer *w, struct str source, struct markdown_pieces all)
{
	const struct markdown_piece *const end = all.piece + all.n;
	bool is_in_block = false;

	for (const struct markdown_piece *p = all.piece; p < end; p++) {
		track_code(w, p);
		if (p->kind != MARKDOWN_TEXT)
			is_in_block =
				is_start_of(p, "pre") || (is_in_block && is_start_of(p, "code"));
		if (p->link && p->link->is_autolink) {
			put_target(w, source, p->link);
			while (p->kind != MARKDOWN_END)
				p++;
		} else if (is_start_of(p, "small")) {
			p++;
		} else if (p->kind == MARKDOWN_TEXT) {
			/* A soft line break is displayed as a space. */
			put(w, !is_in_block && str_is(p->text, "\n") ? STR_OF(" ") : p->text,
			    p->span);
		} else {
			const struct str sign = str_c(sign_of(w, p));

			put(w, p + 1 == end ? str_trim(sign) : sign, p->span);
		}
	}
}

/* ---- with markup ---- */

/* Writes the source between two pieces. Words in it are not displayed, so they are left out. */
static void put_markup(struct writer *w, struct str source, struct span gap, bool keeps_digits)
{
	for (int64_t at = gap.at; at < span_end(gap); at++) {
		const int c = (unsigned char)source.p[at];

		if (c < 0x80 && !isalpha(c) && (keeps_digits || !isdigit(c)))
			put(w, str_sub(source, (size_t)at, 1), (struct span){at, 1});
	}
}

static void put_with_markup(struct writer *w, struct str source, struct markdown_pieces all)
{
	int64_t at = 0;

	for (const struct markdown_piece *p = all.piece; p < all.piece + all.n; p++) {
		const struct markdown_piece *before = p > all.piece ? p - 1 : p;
		const struct span gap = span_between(at, MAX(at, p->span.at));

		track_code(w, p);
		if (before->language.n > 0 && before != p) {
			const struct span word = narrowed(source, gap, before->language);

			put_markup(w, source, span_between(at, word.at), false);
			put(w, before->language, word);
			put_markup(w, source, span_between(span_end(word), span_end(gap)), false);
		} else {
			put_markup(w, source, gap, is_start_of(before, "li"));
		}
		if (is_start_of(before, "small"))
			put(w, arena_printf(w->a, "(%.*s)", STR_ARG(before->link->url)), p->span);
		else if (p->kind == MARKDOWN_TEXT && p->span.n > 0)
			put(w, p->text, p->span);
		at = MAX(at, span_end(p->span));
	}
	put_markup(w, source, span_between(at, (int64_t)source.n), false);
}

/* ---- views ---- */

static void put_plain(struct writer *w, struct str source, struct span span)
{
	w->part_at = 0;
	put(w, span_text(source, span), span);
}

struct view view_of(struct arena *a, struct str source, struct markdown_parts parts,
		    enum view_kind kind)
{
	struct writer w = {arena_new(),
			   source,
			   kind,
			   BUF(SIZE_MAX / 2),
			   BUF(SIZE_MAX / 2),
			   .targets = BUF(SIZE_MAX / 2)};
	int64_t at = 0;

	for (int i = 0; i < parts.n && kind != VIEW_SOURCE; i++) {
		const struct str part = span_text(source, parts.span[i]);
		const struct markdown_pieces pieces = markdown_walk(w.a, part);

		if (!pieces.piece)
			continue;
		put_plain(&w, source, span_between(at, parts.span[i].at));
		w.part_at = parts.span[i].at;
		if (kind == VIEW_MARKUP) {
			put_with_markup(&w, part, pieces);
		} else {
			put_text(&w, part, pieces);
			put_targets(&w, part, pieces);
		}
		at = span_end(parts.span[i]);
	}
	put_plain(&w, source, span_between(at, (int64_t)source.n));
	arena_free(w.a);

	struct view view = {.source = source,
			    .n_target = (int)(w.targets.n / sizeof(*view.target)),
			    .n_run = w.runs.n / sizeof(*view.run)};

	view.text = arena_take(a, &w.text);
	view.target = (const void *)arena_take(a, &w.targets).p;
	view.run = (const void *)arena_take(a, &w.runs).p;
	return view;
}

static int run_order(const void *offset, const void *run)
{
	const int64_t at = *(const int64_t *)offset;
	const struct span span = ((const struct view_run *)run)->text;

	return (at >= span_end(span)) - (at < span.at);
}

static struct span source_of_byte(const struct view *view, int64_t at)
{
	const struct view_run *run = bsearch(&at, view->run, view->n_run, sizeof(*run), run_order);

	if (!run)
		return (struct span){view->n_run ? span_end(view->run[view->n_run - 1].source) : 0,
				     0};
	return run->is_verbatim ? (struct span){run->source.at + at - run->text.at, 1}
				: run->source;
}

struct span view_source_span(const struct view *view, struct span span)
{
	const struct span first = source_of_byte(view, span.at);

	if (span.n == 0)
		return (struct span){first.at, 0};
	const struct span last = source_of_byte(view, span_end(span) - 1);

	return span_between(MIN(first.at, last.at), MAX(span_end(first), span_end(last)));
}

struct json_numbers view_numbers(struct arena *a, const struct view *view, struct json_numbers all)
{
	struct json_number *number = arena_array(a, struct json_number, all.n);
	const struct view_run *run = view->run;

	/* A number is no Markdown, so it lies within one verbatim run. */
	for (int i = 0; i < all.n; i++) {
		number[i] = all.item[i];
		while (span_overlap(run->source, number[i].span).n < number[i].span.n)
			run++;
		number[i].span.at += run->text.at - run->source.at;
	}
	return (struct json_numbers){number, all.n};
}

bool view_is_code(const struct view *view, struct span span)
{
	const struct view_run *run =
		bsearch(&span.at, view->run, view->n_run, sizeof(*run), run_order);

	while (run->is_code && span_end(run->text) < span_end(span))
		run++;
	return run->is_code;
}

bool view_is_program(const struct view *view, int64_t at)
{
	const struct view_run *run = bsearch(&at, view->run, view->n_run, sizeof(*run), run_order);

	return run->is_program;
}

static int source_order(const void *a, const void *b)
{
	const struct figure *x = a, *y = b;

	return x->span.at == y->span.at ? str_order(&x->value, &y->value)
					: (x->span.at > y->span.at ? 1 : -1);
}

struct figures view_source_figures(struct arena *a, const struct view *view, struct figures all)
{
	struct figure *figure = arena_array(a, struct figure, all.n);

	for (int i = 0; i < all.n; i++) {
		figure[i] = all.figure[i];
		figure[i].span = view_source_span(view, figure[i].span);
	}
	qsort(figure, (size_t)all.n, sizeof(*figure), source_order);
	return (struct figures){figure, all.n};
}

struct str check_folded(struct checked *checked)
{
	if (!checked->folded.p)
		checked->folded = text_fold(checked->scratch, checked->text);
	return checked->folded;
}
