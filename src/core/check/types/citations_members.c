/*
 * core/check/types/citations_members.c - verifies the quotation, the page and the source of each
 * item in a typed draft.
 *
 * A quotation is first sought only where its item says, which is cheap even in a long source. If it
 * is elsewhere, only the wrong page or source is flagged, so a repair cannot touch the quotation.
 */
#include "citations_members.h"

#include "core/check/text/pages.h"
#include "core/check/text/quotation.h"
#include "core/check/types.h"

#include <sys/param.h>

enum { NEARBY_PAGES = 2 };	  /* words may recur, and a wrong page is usually almost right */
enum { SEARCH_BYTES_MIN = 1000 }; /* even a search of an empty page takes time */

struct pages {
	int64_t first, last; /* both 0 if the source has no pages */
	int64_t *start;	     /* where each page begins in the text, and then where the last ends */
};

struct search {
	struct arena *scratch;
	const struct evidence_members *members;
	const struct job_spec *spec;
	struct checked *checked;
	struct pages *pages; /* of each source */
	bool has_excerpts;   /* and the draft may cite only their pages */
	struct check_result *out;

	struct evidence_item item;
	int64_t page;	  /* see evidence_item_page() */
	source_set named; /* the sources that the item may quote */

	bool is_limited;      /* a search was refused */
	bool has_wrong_words; /* so more than pages is wrong */
};

/* Where a quotation is. The page is 0 if the source has none. */
struct place {
	const struct source *source; /* NULL if it was not found */
	int64_t page;
};

/* ---- items ---- */

static const struct json_node *member_of(const struct json_node *object, struct str name)
{
	return name.p ? json_node_get(object, name) : nullptr;
}

bool evidence_item_next(const struct evidence_members *members, const struct json_node *root,
			struct evidence_item *item)
{
	for (const struct json_node *node = item->object ? item->object + item->object->size : root;
	     node < root + root->size; node++) {
		if (node->kind != JSON_OBJECT || !json_path_selects(members->items, node))
			continue;
		*item = (struct evidence_item){node, member_of(node, members->quote),
					       member_of(node, members->page),
					       member_of(node, members->source)};
		return true;
	}
	return false;
}

static bool has_value(const struct json_node *member)
{
	return member && member->kind != JSON_NULL;
}

int64_t evidence_item_page(const struct evidence_item *item)
{
	struct str fraction, whole;
	int64_t page;

	if (!has_value(item->page))
		return 0;
	fraction = item->page->json; /* JSON Schema takes 4.0 for an integer */
	return str_part(&fraction, ".", &whole) && (!fraction.n || str_only(fraction, "0")) &&
			       str_to_int(whole, 1, ANY_PAGE, &page)
		       ? page
		       : -1;
}

/* ---- searching ---- */

static struct pages pages_of(const struct search *s, int index)
{
	const struct source *source = &s->spec->sources[index];
	struct pages p = {.last = evidence_last_page(check_evidence(s->checked, s->spec), index)};
	struct str rest = source->text, text;

	if (p.last == 0)
		return p;
	p.first = source_first_page(source);
	p.start = arena_array(s->scratch, int64_t, p.last - p.first + 2);
	for (int64_t i = 0; i <= p.last - p.first && str_part(&rest, "\f", &text); i++)
		p.start[i + 1] = span_end(span_of(source->text, text));
	return p;
}

/* Searches the pages @first to @last of source @i, which has them all, or all of a source without
 * pages. A source's title is on no page. */
static struct place find_on(struct search *s, int i, int64_t first, int64_t last)
{
	const struct source *source = &s->spec->sources[i];
	const struct pages *p = &s->pages[i];
	const struct str quotation = s->item.quote->text;
	const size_t n_bytes =
		p->first ? (size_t)(p->start[last + 1 - p->first] - p->start[first - p->first])
			 : source->text.n;

	if (!limit_allows_page_search(s->checked, SEARCH_BYTES_MIN + quotation.n, n_bytes)) {
		s->is_limited = true;
		return (struct place){0};
	}
	struct arena *scratch = arena_new();
	const struct quotation_place found =
		quotation_find_literal(scratch, check_evidence(s->checked, s->spec), quotation,
				       (source_set)1 << i, first, p->first ? last : ANY_PAGE);

	arena_free(scratch);
	if (!found.source || (p->first && !found.first_page))
		return (struct place){0};
	return (struct place){source, MAX(found.first_page, first)};
}

/* Like find_on(), for those of the pages that exist and that the models have seen, or have not. */
static struct place find_in_source(struct search *s, int i, int64_t first, int64_t last, bool seen)
{
	const struct pages *p = &s->pages[i];
	struct place found = {0};

	first = MAX(first, p->first);
	last = MIN(last, p->last);
	if (!s->has_excerpts || !p->first)
		return seen && first <= last ? find_on(s, i, first, last) : found;
	for (int64_t end; first <= last && !found.source && !s->is_limited; first = end + 1) {
		for (end = first;
		     end <= last && page_is_seen(s->checked->evidence, i, end) == seen;)
			end++;
		if (end > first)
			found = find_on(s, i, first, end - 1);
	}
	return found;
}

/* Page 0 stands for the whole of each source without pages. */
static struct place find(struct search *s, source_set among, int64_t first, int64_t last, bool seen)
{
	struct place found = {0};

	for (int i = 0; i < s->spec->n_source && !found.source && !s->is_limited; i++)
		if (among >> i & 1)
			found = find_in_source(s, i, first, last, seen);
	return found;
}

static bool is_right(struct search *s)
{
	return s->members->page.p ? find(s, s->named, s->page, s->page, true).source
				  : find(s, s->named, 0, ANY_PAGE, true).source;
}

/* Returns the place of a quotation that is not where its item says. It prefers a place that needs
 * only one member to change. */
static struct place find_elsewhere(struct search *s)
{
	struct place found = {0};

	if (s->page > 0)
		found = find(s, s->named, MAX(1, s->page - NEARBY_PAGES), s->page + NEARBY_PAGES,
			     true);
	if (!found.source && s->members->page.p)
		found = find(s, s->named, 0, ANY_PAGE, true);
	if (!found.source && s->members->page.p)
		found = find(s, ~s->named, s->page, s->page, true);
	return found.source ? found : find(s, ~s->named, 0, ANY_PAGE, true);
}

/* ---- findings ---- */

/* @member is NULL if the item lacks it, and a repair can then add it. */
static void flag(struct search *s, const struct json_node *member, struct str name,
		 enum message_id id, struct place place)
{
	const struct json_node *object = s->item.object;
	const struct str quotation = str_cut(s->item.quote->text, PASSAGE_BYTES_MAX);

	result_fail_at(
		s->scratch, s->out, member ? member->span : json_node_end(object),
		CHECK_MESSAGE(s->scratch, id,
			      {"path", .text = json_path_member(s->scratch, object->path, name)},
			      {"member", .text = name}, {"is_missing", .number = !member},
			      {"quotation", .text = quotation},
			      {"source", .text = place.source ? place.source->id : STR_OF("")},
			      {"page", .number = place.page}));
	s->out->distance += member == s->item.quote ? PASSAGE_CHARACTERS : WORD_CHARACTERS;
}

/* Whether the item's page is in none of the sources that it may quote. */
static bool has_unknown_page(const struct search *s)
{
	for (int i = 0; i < s->spec->n_source; i++)
		if (s->named >> i & 1 && s->page >= s->pages[i].first &&
		    s->page <= s->pages[i].last)
			return false;
	return has_value(s->item.page) && s->named;
}

/* A repair needs the sources only to copy a quotation, because it is told each right place. */
static void flag_quotation(struct search *s)
{
	const struct place unseen = find(s, ALL_SOURCES, 1, ANY_PAGE, false);

	if (s->is_limited)
		return;
	flag(s, s->item.quote, s->members->quote,
	     unseen.source ? MSG_unseen_quote_member : MSG_wrong_quote_member, unseen);
	if (has_unknown_page(s))
		flag(s, s->item.page, s->members->page, MSG_unknown_page_member, (struct place){0});
	s->out->needs_data = true;
	s->has_wrong_words |= !unseen.source;
}

static void explain(struct search *s)
{
	const struct place found = find_elsewhere(s);

	if (!found.source) {
		flag_quotation(s);
		return;
	}
	if (s->members->page.p && found.page != s->page)
		flag(s, s->item.page, s->members->page, MSG_wrong_page_member, found);
	if (!(s->named >> (found.source - s->spec->sources) & 1)) {
		flag(s, s->item.source, s->members->source, MSG_wrong_source_member, found);
		s->has_wrong_words = true;
	}
}

/* ---- the check ---- */

static source_set named_sources(const struct search *s)
{
	const struct job_spec *spec = s->spec;
	const struct source *source =
		has_value(s->item.source)
			? str_row(s->item.source->text, spec->sources, spec->n_source)
			: nullptr;

	if (!s->members->source.p)
		return ALL_SOURCES;
	return source ? (source_set)1 << (source - spec->sources) : 0;
}

/* Once there is no room for more spans, a failure is only counted, at the most that an item can
 * weigh, so that the distance still shows the progress of a repair. */
static void check_item(struct search *s)
{
	s->page = evidence_item_page(&s->item);
	s->named = named_sources(s);
	if (is_right(s))
		return;
	if (s->out->n_span < CHECK_SPANS_MAX) {
		explain(s);
	} else {
		s->out->distance += PASSAGE_CHARACTERS + WORD_CHARACTERS;
		s->has_wrong_words = true;
	}
}

void citations_check_members(struct arena *scratch, const struct evidence_members *members,
			     const struct job_spec *spec, struct checked *checked,
			     struct check_result *out)
{
	struct search s = {scratch, members, spec, checked, .out = out};
	bool has_quotation = false;

	s.has_excerpts = spec->excerpts && members->page.p && !checked->is_from_person &&
			 !checked->is_approved;
	s.pages = arena_array(scratch, struct pages, spec->n_source);
	for (int i = 0; i < spec->n_source; i++)
		s.pages[i] = pages_of(&s, i);
	out->needs_data = false;
	while (checked->root && !s.is_limited &&
	       evidence_item_next(members, checked->root, &s.item)) {
		if (!has_value(s.item.quote))
			continue;
		has_quotation = true;
		check_item(&s);
	}
	if (s.is_limited) {
		*out = (struct check_result){.check = out->check, .at = -1, .needs_data = true};
		result_fail(out, (struct check_message){.id = MSG_too_many_quotations});
	} else if (!has_quotation) {
		result_skip(out, MSG_no_quotation);
	} else {
		/* A person may count pages as they are printed. */
		out->only_presumed = out->status == CHECK_FAILED && !s.has_wrong_words;
	}
}
