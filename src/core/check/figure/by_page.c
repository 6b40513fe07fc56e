/*
 * core/check/figure/by_page.c - indexes a source's amounts, percentages and dates by their pages.
 *
 * A figure is misplaced only if that is certain, so the two questions differ. The cited pages may
 * have it in any form: in words, or as a number without its currency or its "million". Another page
 * must have it as a figure of the same kind.
 *
 * A source is indexed when a figure is not plainly on its page. If the job's sources have more than
 * ENTRIES_MAX figures, those that do not fit are left to the critic.
 */
#include "by_page.h"

#include "base/text/text.h"
#include "computed.h"
#include "core/check/text/pages.h"
#include "core/check/types.h"
#include "known.h"

#include <stdlib.h>

enum { ENTRIES_MAX = 1000000 };
enum { COPIES_MAX = 8 };    /* of a figure that are tried on a page before the index is asked */
enum { LOOKUP_BYTES = 64 }; /* what each lookup is charged; see limit_allows_search() */
enum { CELL_AMOUNT_BYTES_MIN = 4 }; /* a shorter number in a table may be anything */
enum { OTHER_TEXTS = SOURCES_MAX }; /* the index of the variables, the task and the like */

struct entry {
	struct str key;
	enum interpretation_kind kind; /* INTERPRETATION_NUMBER if it may be of any kind */
	int page;
};

struct page_figures {
	struct index {
		const struct entry *entry; /* sorted */
		size_t n;
		bool is_built, is_incomplete;
	} of[OTHER_TEXTS + 1];
	size_t n_entry;
};

static struct str date_key(struct arena *a, int year, int month, int day)
{
	return arena_printf(a, "%d-%d-%d", year, month, day);
}

static struct str key_of(struct arena *a, const struct interpretation *r)
{
	if (r->kind == INTERPRETATION_DATE)
		return date_key(a, r->date.year, r->date.month, r->date.day);
	return arena_str(a, interpretation_magnitude(r));
}

static int entry_order(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;

	if (!str_eq(x->key, y->key))
		return str_cmp(x->key, y->key);
	return x->kind != y->kind ? (int)x->kind - (int)y->kind : x->page - y->page;
}

/* ---- building the index ---- */

/* Whether a number is a cell of a table, which a PDF's text sets off by spaces or line breaks. */
static bool stands_alone(struct str text, struct span span)
{
	const size_t at = (size_t)span.at, end = (size_t)span_end(span);

	if (str_has(str_sub(text, end, strlen("\n\n\f")), "\f")) /* a page's printed number */
		return false;
	return (strchr("\n\f" CELL_DELIMITERS, at ? text.p[at - 1] : '\n') ||
		(text.p[at - 1] == ' ' && strchr(" " CELL_DELIMITERS, byte_at(text, at - 2)))) &&
	       (strchr("\r\n\f" CELL_DELIMITERS, byte_at(text, end)) ||
		(byte_at(text, end) == ' ' && strchr(" " CELL_DELIMITERS, byte_at(text, end + 1))));
}

static void put(struct buf *all, struct str key, enum interpretation_kind kind, int page)
{
	buf_put(all, &(struct entry){key, kind, page}, sizeof(struct entry));
}

static void put_interpretation(struct arena *a, struct buf *all, const struct interpretation *r,
			       bool is_cell, int page)
{
	int64_t unused;

	/* Every page has small integers, such as its own number. */
	if (r->kind > INTERPRETATION_DATE ||
	    (interpretation_is_small(r) && (!is_cell || str_to_int(r->value, page, page, &unused))))
		return;

	const struct str key = key_of(a, r);

	put(all, key, r->is_guess ? INTERPRETATION_NUMBER : r->kind, page);
	if (r->kind == INTERPRETATION_NUMBER && is_cell && key.n >= CELL_AMOUNT_BYTES_MIN)
		put(all, key, INTERPRETATION_MONEY, page);
	if (r->kind == INTERPRETATION_DATE && r->order_is_assumed)
		put(all, date_key(a, r->date.year, r->date.day, r->date.month),
		    INTERPRETATION_NUMBER, page);
}

/* Returns @text with digits for its numbers in words, and without what hides a figure from the
 * scanner in a contract: "the 5th day of May", "two (2) percent", and the spaces of a layout. */
static struct str simplified(struct arena *a, const struct vocabulary *vocabulary, struct str text)
{
	struct buf out = BUF(INT32_MAX); /* the size of a job is the real limit */

	for (size_t at = 0; at < text.n; at++) {
		const char c = strchr("\t\r\n)", text.p[at]) ? ' ' : text.p[at];

		if (c != ' ' || !str_ends(buf_view(&out), STR_OF(" ")))
			buf_putc(&out, c);
		if (str_ends(buf_view(&out), STR_OF(" day of ")))
			buf_truncate(&out, out.n - strlen("day of "));
	}
	return words_to_digits(a, vocabulary, arena_take(a, &out));
}

/* Reads @text as it is, and again in its simplified form. */
static void put_text(struct evidence *e, struct buf *all, struct str text, int first_page)
{
	for (int pass = 0; pass < 2 && !all->full; pass++) {
		struct arena *scratch = arena_new();
		const struct vocabulary *vocabulary = evidence_vocabulary(e);
		const struct str form = pass ? simplified(scratch, vocabulary, text)
					     : cells_separated(scratch, text);
		struct scanner s = scanner_of(scratch, vocabulary, form);
		int64_t counted = 0;
		int page = first_page;

		s.is_foreign = true;
		for (struct scanned f; !all->full && scan_next(&s, &f);) {
			for (; counted < f.span.at; counted++)
				page += form.p[counted] == '\f';
			for (int i = 0; i < f.n_interpretation; i++)
				put_interpretation(e->arena, all, &f.interpretation[i],
						   !pass && i == 0 && stands_alone(form, f.span),
						   page);
		}
		arena_free(scratch);
	}
}

/* A submitted draft is what is being checked, so it supports nothing. */
static bool is_other_text(const struct evidence *e, const struct evidence_text *t)
{
	return !t->is_from_draft && !str_is(t->source, "draft") &&
	       !(t->source_no && t->text.p == e->spec->sources[t->source_no - 1].text.p);
}

static const struct index *index_of(struct evidence *e, int i)
{
	if (!e->page_figures)
		e->page_figures = arena_array(e->arena, struct page_figures, 1);

	struct index *index = &e->page_figures->of[i];
	struct buf all = BUF((ENTRIES_MAX + 1 - e->page_figures->n_entry) * sizeof(struct entry));

	if (index->is_built)
		return index;
	index->is_built = true;
	if (i != OTHER_TEXTS)
		put_text(e, &all, e->spec->sources[i].text,
			 (int)source_first_page(&e->spec->sources[i]));
	for (const struct evidence_text *t = e->first; t && i == OTHER_TEXTS; t = t->next)
		if (is_other_text(e, t))
			put_text(e, &all, t->text, 0);
	index->is_incomplete = all.full;
	index->n = all.full ? 0 : all.n / sizeof(struct entry);
	buf_truncate(&all, index->n * sizeof(struct entry));
	index->entry = (const void *)arena_take(e->arena, &all).p;
	qsort((void *)index->entry, index->n, sizeof(struct entry), entry_order);
	e->page_figures->n_entry += index->n;
	return index;
}

/* ---- looking up ---- */

/* Returns the first page from wanted.page on that has the figure, or else INT64_MAX. */
static int64_t find(const struct index *index, struct entry wanted)
{
	size_t low = 0, high = index->n;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (entry_order(&index->entry[middle], &wanted) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	if (low == index->n || index->entry[low].kind != wanted.kind ||
	    !str_eq(index->entry[low].key, wanted.key))
		return INT64_MAX;
	return index->entry[low].page;
}

/* The ways in which a page may write a figure of the text. The first is the certain one. */
struct forms {
	struct entry form[4 * INTERPRETATIONS_MAX];
	int n;
};

static struct forms forms_of(struct arena *a, const struct scanned *f)
{
	struct forms all = {.n = 0};

	for (const struct interpretation *r = f->interpretation;
	     r < f->interpretation + f->n_interpretation; r++) {
		if (r->kind != f->interpretation[0].kind)
			continue;
		const struct str key[] = {key_of(a, r),
					  r->kind == INTERPRETATION_DATE
						  ? date_key(a, 0, r->date.month, r->date.day)
						  : interpretation_mantissa(a, r)};

		for (int i = 0; i < 4; i++)
			all.form[all.n++] = (struct entry){
				key[i / 2], .kind = i % 2 ? INTERPRETATION_NUMBER : r->kind};
	}
	return all;
}

static bool may_have(const struct index *index, const struct forms *forms, int64_t first,
		     int64_t last)
{
	for (int i = 0; i < forms->n; i++)
		if (find(index, (struct entry){forms->form[i].key, forms->form[i].kind,
					       (int)first}) <= last)
			return true;
	return index->is_incomplete;
}

/* The pages of a range such as [S1-S3, p. 4] belong to its last source. */
static bool supports(struct evidence *e, const struct citation *c, const struct forms *forms)
{
	for (int i = 0; i <= c->source; i++) {
		if (!(c->sources >> i & 1))
			continue;
		const bool is_paged = i == c->source && c->pages.n && evidence_last_page(e, i);

		if (may_have(index_of(e, i), forms, is_paged ? c->first_page : 0,
			     is_paged ? c->last_page : INT32_MAX))
			return true;
	}
	return false;
}

/* Returns the citation whose source has the figure on other pages, or NULL if there is none or the
 * figure has support. @cited are the citations of its paragraph. */
static const struct citation *find_wrong(struct evidence *e, struct citations cited,
					 struct span figure, const struct forms *forms)
{
	const struct citation *wrong = nullptr, *const end = cited.item + cited.n;

	for (const struct citation *c = cited.item; c < end; c++)
		if (c->pages.n && (!wrong || wrong->bracket.at < figure.at) &&
		    find(index_of(e, c->source), forms->form[0]) != INT64_MAX)
			wrong = c;
	for (const struct citation *c = cited.item; wrong && c < end; c++)
		if (supports(e, c, forms))
			return nullptr;
	return wrong && !may_have(index_of(e, OTHER_TEXTS), forms, 0, INT32_MAX) ? wrong : nullptr;
}

int64_t misplaced_page(struct evidence *e, const struct misplaced *m)
{
	const int source = m->citation->source;
	int64_t page = 0;

	do
		page = find(index_of(e, source), (struct entry){m->key, m->kind, (int)page + 1});
	while (page != INT64_MAX && !page_is_seen(e, source, page));
	return page == INT64_MAX ? 0 : page;
}

/* ---- reading a text ---- */

static bool needs_page(const struct checked *checked, const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];

	return (r->kind == INTERPRETATION_MONEY || r->kind == INTERPRETATION_PERCENT ||
		(r->kind == INTERPRETATION_DATE && r->date.year && r->date.day)) &&
	       !r->is_guess &&
	       !str_row(span_text(checked->text, f->span), checked->confirmed.text,
			checked->confirmed.n);
}

/* Whether no digit and no "million" beside a span makes it a part of another figure. */
static bool is_whole(struct str text, struct span span)
{
	const size_t at = (size_t)span.at, end = (size_t)span_end(span);
	const bool has_mark = text_is_among(text_at(text, end), ".,");

	return !text_is_word(text_ending_at(text, at)) &&
	       !text_is_among(text_ending_at(text, at), ".,") &&
	       !text_is_word(text_at(text, end + has_mark)) &&
	       !str_has(str_sub(text, end, strlen(" trillion")), "illi");
}

/* Whether a cited page has a figure just as it is written. That is usual, and needs no index. */
static bool is_copied(struct checked *checked, struct citations cited, struct str figure)
{
	for (const struct citation *c = cited.item; c < cited.item + cited.n; c++) {
		const struct source *source = &checked->evidence->spec->sources[c->source];

		if (!c->pages.n || !limit_allows_page_search(checked, figure.n, source->text.n))
			continue;
		const struct span span = source_pages(source, c->first_page, c->last_page);
		const struct str pages = span.n ? span_text(source->text, span) : STR_OF("");
		int64_t at = -1;

		for (int n = 0;
		     n < COPIES_MAX && (at = str_find(pages, figure, (size_t)(at + 1))) >= 0; n++)
			if (is_whole(pages, (struct span){at, (int64_t)figure.n}))
				return true;
	}
	return false;
}

struct paragraph {
	int64_t end;
	struct citations cited;
};

/* Moves on to the paragraph that has byte @at. */
static void advance(struct paragraph *p, const struct citations *all, int64_t at)
{
	while (p->end <= at) {
		p->end = (int64_t)cited_paragraph_end(all->text, (size_t)p->end) + 1;
		p->cited = (struct citations){all->text, p->cited.item + p->cited.n, .n = 0};
		while (p->cited.item + p->cited.n < all->item + all->n &&
		       p->cited.item[p->cited.n].bracket.at < p->end)
			p->cited.n++;
	}
}

struct misplaced_figures figures_misplaced(struct arena *a, struct checked *checked,
					   const struct citations *all, const bool *is_settled)
{
	struct evidence *e = checked->evidence;

	if (all->n == 0 || !job_spec_has_pages(e->spec))
		return (struct misplaced_figures){0};

	struct scanner s = scanner_of(a, evidence_vocabulary(e), checked->text);
	struct link_finder finder = {.arena = a, .text = checked->text};
	struct paragraph paragraph = {.cited.item = all->item};
	/* The size of the text is the real limit. */
	struct buf figures = BUF(INT32_MAX), places = BUF(INT32_MAX), claims = BUF(INT32_MAX);
	int n = 0, n_kept = 0;

	for (struct link link; link_next(&finder, &link);)
		scanner_hide(&s, link.span);
	for (const struct citation *c = all->item; c < all->item + all->n; c++)
		scanner_hide(&s, c->bracket);
	for (struct scanned f; scan_next(&s, &f);) {
		advance(&paragraph, all, f.span.at);
		if (is_settled[f.span.at] || !needs_page(checked, &f) ||
		    !limit_allows_search(checked, LOOKUP_BYTES * (size_t)paragraph.cited.n) ||
		    is_copied(checked, paragraph.cited, span_text(checked->text, f.span)))
			continue;
		const struct forms forms = forms_of(a, &f);
		const struct misplaced place = {find_wrong(e, paragraph.cited, f.span, &forms),
						forms.form[0].kind, forms.form[0].key};

		if (!place.citation)
			continue;
		buf_put(&places, &place, sizeof(place));
		buf_put(&figures, &(struct figure){f.span, .value = scanned_value(&s, &f)},
			sizeof(struct figure));
		buf_put(&claims, (struct claim[]){claim_of(&s, &f, true)}, sizeof(struct claim));
		n++;
	}
	struct figure *figure = (void *)arena_take(a, &figures).p;
	struct misplaced *place = (void *)arena_take(a, &places).p;
	struct claim *claim = (void *)arena_take(a, &claims).p;

	if (n > 0)
		claims_prove(a, checked, claim, n, true, nullptr);
	for (int i = 0; i < n; i++) {
		/* A formula that only repeats the figure says nothing about its page. */
		if (claim[i].proof == PROOF_COMPUTED && !claim[i].evaluation->is_one_operand)
			continue;
		figure[n_kept] = figure[i];
		place[n_kept++] = place[i];
	}
	return (struct misplaced_figures){{figure, n_kept}, place};
}
