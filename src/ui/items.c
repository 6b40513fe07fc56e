/*
 * ui/items.c - finds the items of a typed text that have evidence members, and their passages.
 *
 * A search of a long source is costly, so a page only links to pages/lookup.c, which looks up one
 * item at a time.
 */
#include "items.h"

#include "core/check/text/quotation.h"

#include <sys/param.h>

/* An object can have several quotations, each with its own check. */
struct item items_at(const struct job_view *view, const struct json_node *node)
{
	const struct job_spec *spec = &view->job.spec;
	const int n_own = view->profile->n_check;
	struct item found = {0};

	for (const struct json_node *object = node; object && !found.names;
	     object = object->parent) {
		for (int i = 0; spec->n_source && i < n_own + spec->n_check; i++) {
			const struct check *check =
				i < n_own ? &view->profile->check[i] : &spec->check[i - n_own];
			const struct evidence_members *names = evidence_members_of(check);
			struct evidence_item it = {0};

			if (!names || !json_path_selects(names->items, object) ||
			    !check_applies(check, spec) || !evidence_item_next(names, object, &it))
				continue;
			if (it.quote && it.quote->kind == JSON_STRING &&
			    (!found.names || node == it.quote || node == it.page))
				found = (struct item){names, it};
		}
	}
	return found;
}

/* ---- an item's passage ---- */

struct search {
	struct ui_request *req;
	const struct job_view *view;
	struct evidence *evidence;
	struct str quote;
};

/* Page 0 stands for any. A title is on no page, and so it does not count. */
static struct quotation_place find(const struct search *s, source_set among, int64_t page)
{
	const struct quotation_place found = quotation_find_literal(
		s->req->a, s->evidence, s->quote, among, page, page ? page : ANY_PAGE);

	return found.span.n ? found : (struct quotation_place){0};
}

/* Returns @fault, which may be NULL, and then a sentence that says where the words were @found. */
static const char *with_place(const struct search *s, const char *fault,
			      struct quotation_place found)
{
	struct ui_request *req = s->req;
	const char *place = tr(req, "No source has the quoted words.", nullptr);

	if (found.source) {
		const char *id = arena_str(req->a, found.source->id).p;
		const char *page = arena_int(req->a, found.first_page).p;

		place = found.first_page
				? tr(req, "The quoted words are on page {page} of {id}.", "page",
				     page, "id", id, nullptr)
				: tr(req, "The quoted words are in {id}.", "id", id, nullptr);
		template_add_text(req->data, "found_link",
				  arena_printf(req->a, "/source?job=%s&no=%d&page=%s&at=%lld",
					       s->view->job_no,
					       (int)(found.source - s->view->job.spec.sources) + 1,
					       page, (long long)found.span.at));
	}
	return fault ? join_sentences(req, fault, place) : place;
}

/* Shows the place that an item names in source @no, although its words are not there. */
static void show_without_words(const struct search *s, struct sources *sources, int no,
			       int64_t page, struct quotation_place found)
{
	const struct source *source = &s->view->job.spec.sources[no];
	const struct span span = source_pages(source, page, page);
	const char *fault = page > 0 ? sources_page_fault(s->req, source, page) : nullptr;

	if (page > 0 && !fault)
		fault = tr(s->req, "The quoted words are not on page {page}.", "page",
			   arena_int(s->req->a, page).p, nullptr);
	if (span.n > 0)
		sources_show_span(sources, no, span, false, with_place(s, fault, found));
	else
		sources_show_note(sources, no, with_place(s, fault, found));
}

void items_show(struct ui_request *req, const struct job_view *view, struct sources *sources,
		const struct item *item)
{
	const struct job_spec *spec = &view->job.spec;
	const struct search s = {req, view, evidence_new(req->a, spec), item->nodes.quote->text};
	const int64_t page = evidence_item_page(&item->nodes);
	const struct source *named = item->nodes.source ? str_row(item->nodes.source->text,
								  spec->sources, spec->n_source)
							: nullptr;
	const source_set among = named ? (source_set)1 << (named - spec->sources) : ALL_SOURCES;
	struct quotation_place found = find(&s, among, MAX(page, 0));

	if (item->names->source.p && !named) {
		sources_show_note(sources, -1,
				  with_place(&s, tr(req, "The job has no such source.", nullptr),
					     find(&s, ALL_SOURCES, 0)));
	} else if (found.source) {
		const char *fault =
			page > 0 ? sources_page_fault(req, found.source, page) : nullptr;

		if (item->names->page.p && (page < 0 || (!page && found.first_page)))
			fault = tr(req, "The item names no valid page.", nullptr);
		sources_show_span(sources, (int)(found.source - spec->sources), found.span, true,
				  fault);
	} else {
		found = find(&s, among, 0);
		if (!found.source)
			found = find(&s, ~among, 0);
		if (!named)
			named = found.source ? found.source : spec->sources;
		show_without_words(&s, sources, (int)(named - spec->sources), page, found);
	}
}
