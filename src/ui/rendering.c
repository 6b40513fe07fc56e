/*
 * ui/rendering.c - turns Markdown into a flat list of tags and runs of text. A mark is split at
 * each tag, so it can cross emphasis, cells and blocks. The page's template escapes all text.
 *
 * A field is parsed together with its template, as the recipient's program will parse it.
 */
#include "rendering.h"

struct writer {
	struct rendering *r;
	struct template_data *nodes;  /* the list that is being filled */
	struct markdown_piece *piece; /* with spans in r->text; the frame lies outside it */
	int n_piece;
	int *n_visible; /* for each offset in the field, the rendered bytes before it */
	int next_mark;
	int64_t done; /* the source before it has been shown */
};

static void put_tag(struct writer *w, const char *start_tag, const char *end_tag, const char *style,
		    int first_number)
{
	struct template_data *node = template_add_object(w->nodes, nullptr);

	template_add_chars(node, "start_tag", start_tag);
	template_add_chars(node, "end_tag", end_tag);
	template_add_chars(node, "style", style);
	template_add_int(node, "first_number", first_number);
}

/* The page has its own h1. */
static void put_element(struct writer *w, const struct markdown_piece *piece)
{
	const bool is_title = strcmp(piece->tag, "h1") == 0;
	const char *tag = is_title ? "h2" : piece->tag;

	if (piece->kind == MARKDOWN_START)
		put_tag(w, tag, nullptr, is_title ? "title" : piece->align, piece->first_number);
	else if (strcmp(tag, "br") != 0 && strcmp(tag, "hr") != 0)
		put_tag(w, nullptr, tag, nullptr, 0);
}

static void put_fixed(struct writer *w, struct str text)
{
	if (text.n)
		template_add_text(template_add_object(w->nodes, nullptr), "fixed_text", text);
}

static void put_written(struct writer *w, struct span span, struct str shown)
{
	struct template_data *node = template_add_object(w->nodes, nullptr);

	w->r->put_runs(w->r->context, template_add_list(node, "inlines"), span, shown);
	w->done = span_end(span);
}

/* Shows the source of the marks that begin before @end and have no rendered text. */
static void put_hidden_marks(struct writer *w, int64_t end)
{
	const struct rendering *r = w->r;

	for (; w->next_mark < r->n_mark && r->mark[w->next_mark].at < end; w->next_mark++) {
		const struct span mark = r->mark[w->next_mark];
		const struct span span =
			span_overlap(mark, span_between(w->done, span_end(r->field)));
		const struct span whole = span_overlap(mark, r->field);
		const int *n_visible = w->n_visible + (whole.n ? whole.at - r->field.at : 0);

		if (mark.n == 0 && mark.at >= w->done) {
			put_written(w, mark, str_c(nullptr));
		} else if (span.n > 0 && n_visible[whole.n] == n_visible[0]) {
			put_tag(w, "span", nullptr, "markup", 0);
			put_written(w, span, str_c(nullptr));
			put_tag(w, nullptr, "span", nullptr, 0);
		}
	}
}

/* Returns where the markup that follows piece @i on its line ends. */
static int64_t markup_end(const struct writer *w, int i)
{
	int64_t at = span_end(w->piece[i].span), end = span_end(w->r->field);

	while (++i < w->n_piece && w->piece[i].kind != MARKDOWN_TEXT)
		;
	if (i < w->n_piece && w->piece[i].span.at < end)
		end = w->piece[i].span.at;
	while (at < end && w->r->text.p[at] != '\n')
		at++;
	return at < end || at == span_end(w->r->field) ? at + 1 : at;
}

static void put_text(struct writer *w, int i)
{
	const struct markdown_piece *piece = &w->piece[i];
	const struct span field = w->r->field, own = span_overlap(piece->span, field);

	if (piece->span.at + (piece->span.n ? piece->span.n - 1 : 0) < field.at ||
	    piece->span.at >= span_end(field) + !piece->span.n) {
		put_fixed(w, piece->text);
		return;
	}
	put_hidden_marks(w, own.at);
	if (piece->text.n != (size_t)piece->span.n) {
		put_written(w, own, piece->text);
	} else {
		const size_t n_before = (size_t)(own.at - piece->span.at);
		const struct str shown = str_sub(piece->text, n_before, (size_t)own.n);

		put_fixed(w, str_sub(piece->text, 0, n_before));
		put_written(w, own,
			    str_eq(shown, span_text(w->r->text, own)) ? str_c(nullptr) : shown);
		put_fixed(w, str_sub(piece->text, n_before + shown.n, piece->text.n));
	}
	put_hidden_marks(w, markup_end(w, i));
}

/* Returns the index of the piece after the top-level block that begins with piece @i. */
static int block_end(const struct writer *w, int i)
{
	while (w->piece[++i].depth > 0)
		;
	return i + 1;
}

/* Deleted lines get a row, an item or a paragraph of their own before @piece. In front of a
 * paragraph they need none, and may be its first words. */
static void put_deleted_lines(struct writer *w, const struct markdown_piece *piece)
{
	const struct rendering *r = w->r;
	const struct span *mark = r->mark + w->next_mark;
	const bool is_start = piece->kind == MARKDOWN_START;
	const bool is_row = strcmp(piece->tag, is_start ? "tr" : "table") == 0;
	const bool is_item = is_start && strcmp(piece->tag, "li") == 0;
	const bool is_block = is_start && !piece->depth && strcmp(piece->tag, "p") != 0;
	const char *tag = is_row ? "td" : is_item ? "li" : "p";
	int64_t last = piece->span.at;

	if (w->next_mark == r->n_mark || mark->n || !(is_row || is_item || is_block))
		return;
	while (!is_start && last < span_end(r->field) && r->text.p[last++] != '\n')
		;
	if (mark->at < w->done || mark->at > last)
		return;
	if (is_row)
		put_tag(w, "tr", nullptr, nullptr, 0);
	put_tag(w, tag, nullptr, "deleted", 0);
	put_written(w, *mark, str_c(nullptr));
	put_tag(w, nullptr, tag, nullptr, 0);
	if (is_row)
		put_tag(w, nullptr, "tr", nullptr, 0);
	w->next_mark++;
}

static void put_pieces(struct writer *w, int from, int to)
{
	for (int i = from; i < to; i++) {
		if (w->piece[i].kind == MARKDOWN_TEXT) {
			put_text(w, i);
		} else {
			put_deleted_lines(w, &w->piece[i]);
			put_element(w, &w->piece[i]);
		}
	}
}

static void put_template(struct writer *w, struct template_data *out, const char *key, int from,
			 int to)
{
	if (from == to)
		return;
	w->nodes = template_add_list(template_add_object(out, key), "nodes");
	put_pieces(w, from, to);
}

/* A text without marks is abridged to its beginning. */
static bool is_wanted(const struct rendering *r, struct span block)
{
	enum { BEGINNING_BYTES = 120 };

	for (const struct span *mark = r->mark; r->may_abridge && mark < r->mark + r->n_mark;
	     mark++)
		if (mark->at < span_end(block) && mark->at + (mark->n ? mark->n : 1) > block.at)
			return true;
	return !r->may_abridge || (!r->n_mark && block.at < BEGINNING_BYTES);
}

static bool is_heading(const struct markdown_piece *piece)
{
	return piece->tag[0] == 'h' && piece->tag[1] != 'r';
}

/* Returns the source of the block at piece @i. A heading's reaches to the next heading, so that an
 * abridged text says which section a mark is in. */
static struct span reach_of(const struct writer *w, int i, int to)
{
	int end = block_end(w, i);

	while (is_heading(&w->piece[i]) && end < to && !is_heading(&w->piece[end]))
		end = block_end(w, end);
	return span_between(w->piece[i].span.at,
			    end < to ? w->piece[end].span.at : span_end(w->r->field) + 1);
}

static void put_field(struct writer *w, struct template_data *out, int from, int to)
{
	bool is_in_gap = false;

	w->nodes = template_add_list(out, "nodes");
	for (int i = from, end; i < to; i = end) {
		const bool is_shown = is_wanted(w->r, reach_of(w, i, to));

		end = block_end(w, i);
		if (is_shown) {
			put_pieces(w, i, end);
		} else if (!is_in_gap) {
			put_tag(w, "p", nullptr, "gap", 0);
			put_fixed(w, STR_OF("…"));
			put_tag(w, nullptr, "p", nullptr, 0);
			w->r->is_abridged = true;
		}
		is_in_gap = !is_shown;
	}
	put_hidden_marks(w, span_end(w->r->field) + 1);
}

static void count_visible(struct writer *w)
{
	const struct span field = w->r->field;

	w->n_visible = arena_array(w->r->req->a, int, field.n + 1);
	for (const struct markdown_piece *piece = w->piece; piece < w->piece + w->n_piece;
	     piece++) {
		const struct span own = span_overlap(piece->span, field);

		for (int64_t at = own.at; at < span_end(own); at++)
			w->n_visible[at - field.at + 1] = 1;
	}
	for (int64_t i = 0; i < field.n; i++)
		w->n_visible[i + 1] += w->n_visible[i];
}

bool rendering_put(struct template_data *out, struct rendering *r)
{
	struct arena *a = r->req->a;
	const struct markdown_pieces parsed = markdown_walk(
		a, arena_printf(a, "%.*s%.*s%.*s", STR_ARG(r->frame.before),
				STR_ARG(span_text(r->text, r->field)), STR_ARG(r->frame.after)));
	struct writer w = {.r = r, .n_piece = parsed.n, .done = r->field.at};
	int from = 0, to;

	if (!parsed.piece)
		return false;
	w.piece = arena_array(a, struct markdown_piece, parsed.n);
	for (int i = 0; i < parsed.n; i++) {
		w.piece[i] = parsed.piece[i];
		w.piece[i].span.at += r->field.at - (int64_t)r->frame.before.n;
	}
	count_visible(&w);
	while (from < w.n_piece && w.piece[from].span.at < r->field.at &&
	       w.piece[block_end(&w, from) - 1].span.at <= r->field.at)
		from = block_end(&w, from);
	for (to = from; to < w.n_piece && w.piece[to].span.at < span_end(r->field);)
		to = block_end(&w, to);

	struct template_data *markdown = template_add_object(out, "markdown");

	put_template(&w, markdown, "head", 0, from);
	put_field(&w, markdown, from, to);
	put_template(&w, markdown, "tail", to, w.n_piece);
	return true;
}

struct str rendering_quote(struct arena *a, struct markdown_pieces *rest, struct str source,
			   struct span span)
{
	struct buf text = BUF(PAGE_BYTES_MAX);
	int64_t done = span.at;

	for (; rest->n && span_end(rest->piece->span) <= span.at; rest->n--)
		rest->piece++;
	for (int i = 0; i < rest->n && rest->piece[i].span.at < span_end(span); i++) {
		const struct markdown_piece *piece = &rest->piece[i];
		const struct span own = span_overlap(piece->span, span);

		if (!own.n)
			continue;
		const struct str markup = span_text(source, span_between(done, own.at));

		if (text.n)
			buf_puts(&text, str_has(markup, "\n")	? "\n"
					: str_has(markup, "|")	? " · "
					: str_has(markup, "](") ? " "
								: "");
		buf_str(&text, piece->text.n == (size_t)piece->span.n
				       ? str_sub(piece->text, (size_t)(own.at - piece->span.at),
						 (size_t)own.n)
				       : piece->text);
		done = span_end(own);
	}
	if (text.n && str_has(span_text(source, span_between(done, span_end(span))), "\n"))
		buf_putc(&text, '\n');
	return text.n ? arena_take(a, &text) : span_text(source, span);
}

/* What separates the text of an element from the text before it. */
static const char *gap_before(struct str tag)
{
	static const char *const inline_tags[] = {"u", "em", "strong", "code", "s", nullptr};

	if (str_is(tag, "td") || str_is(tag, "th"))
		return " · ";
	return str_among(tag, inline_tags) >= 0 ? "" : "\n";
}

struct str rendering_plain(struct arena *a, struct str source)
{
	const struct markdown_pieces all = markdown_walk(a, source);
	struct buf text = BUF(PAGE_BYTES_MAX);
	const char *gap = "";
	bool is_destination = false;

	for (const struct markdown_piece *one = all.piece; one && one < all.piece + all.n; one++) {
		if (one->kind == MARKDOWN_TEXT) {
			if (is_destination)
				continue;
			buf_puts(&text, text.n ? gap : "");
			buf_str(&text, one->text);
			gap = "";
		} else if (str_is(str_c(one->tag), "small")) {
			is_destination = one->kind == MARKDOWN_START;
		} else if (one->kind == MARKDOWN_START && !*gap) {
			gap = gap_before(str_c(one->tag));
		}
	}
	return text.n ? arena_take(a, &text) : source;
}
