/*
 * ui/long_sources.c - lists the excerpts of long sources, and splits a source at its pages.
 */
#include "long_sources.h"

#include "core/job/excerpts.h"

#include <sys/param.h>

enum { SHOWN_BYTES_MAX = 300000, WORD_BYTES_MAX = 40 };

bool sources_are_long(const struct job_spec *spec)
{
	return spec->excerpts || sources_bytes(spec) > SHOWN_BYTES_MAX;
}

int64_t page_mark_at(struct page_marks *m, int64_t at)
{
	if (m->pages == PAGES_UNKNOWN)
		m->pages = source_has_pages(m->source) ? PAGES_SOME : PAGES_NONE;
	if (m->pages == PAGES_NONE || at < m->counted)
		return 0;
	m->n_before +=
		(int64_t)str_count(span_text(m->source->text, span_between(m->counted, at)), '\f');
	m->counted = at;

	const int64_t page = source_first_page(m->source) + m->n_before, shown = m->shown;

	m->shown = page;
	return page == shown ? 0 : page;
}

int64_t long_sources_cut(struct str text, int64_t at)
{
	if (at <= 0 || at >= (int64_t)text.n)
		return at <= 0 ? 0 : (int64_t)text.n;
	for (int64_t before = at; before > MAX(at - WORD_BYTES_MAX, 0); before--)
		if (strchr(" \n\f", text.p[before - 1]))
			return before;
	return (int64_t)str_cut(text, (size_t)at).n;
}

bool long_sources_split_run(struct span *run, const struct source *source, int64_t offset)
{
	bool is_kept = false;

	for (int i = 0; i < source->n_excerpt; i++)
		is_kept |= split_run(
			run, (struct span){offset + source->excerpt[i].at, source->excerpt[i].n});
	return is_kept;
}

static void put_pages(struct template_data *out, struct page_marks *m, struct span span,
		      bool is_kept)
{
	struct str rest = span_text(m->source->text, span), text;

	while (rest.n > 0 && str_part(&rest, "\f", &text)) {
		if (text.n == 0)
			continue;

		struct template_data *piece = template_add_item(out, "pieces");

		template_add_int(piece, "page_no",
				 page_mark_at(m, span_of(m->source->text, text).at));
		template_add_text(piece, "piece", text);
		template_add_bool(piece, "is_kept", is_kept);
	}
}

void long_sources_put_pieces(struct template_data *out, struct page_marks *m, struct span span)
{
	for (int64_t at = span.at; at < span_end(span);) {
		struct span run = span_between(at, span_end(span));
		const bool is_kept = long_sources_split_run(&run, m->source, 0);

		put_pages(out, m, run, is_kept);
		at = span_end(run);
	}
}

/* Lists as many excerpts as there is @room for, and reduces that. */
static void put_excerpts(struct template_data *out, const struct source *source, int64_t *room)
{
	struct page_marks marks = {.source = source};
	const struct span *e = source->excerpt, *end = e + source->n_excerpt;
	struct template_data *listed = template_add_list(out, "listed");

	for (; e < end && e->n <= *room; e++) {
		struct template_data *item = template_add_object(listed, nullptr);

		*room -= e->n;
		template_add_int(item, "at", e->at);
		long_sources_put_pieces(item, &marks, *e);
	}
	template_add_int(out, "n_unlisted", end - e);
	template_add_int(out, "unlisted_at", e < end ? e->at : 0);
}

void long_sources_put(struct ui_request *req, const struct job_view *view)
{
	const struct job_spec *spec = &view->job.spec;
	int64_t room = SHOWN_BYTES_MAX;

	if (spec->excerpts) {
		struct template_data *summary = template_add_object(req->data, "kept_excerpts");

		template_add_int(summary, "kept_bytes", sources_shown_bytes(spec));
		template_add_int(summary, "source_bytes", sources_bytes(spec));
		template_add_bool(summary, "has_dropped", spec->excerpts->has_dropped);
	}
	for (int i = 0; i < spec->n_source; i++) {
		struct template_data *item = template_add_item(req->data, "long_sources");

		template_add_text(item, "id", spec->sources[i].id);
		template_add_text(item, "title", spec->sources[i].title);
		template_add_chars(
			item, "source_link",
			arena_printf(req->a, "/source?job=%s&no=%d", view->job_no, i + 1).p);
		template_add_int(item, "n_excerpts", spec->sources[i].n_excerpt);
		put_excerpts(item, &spec->sources[i], &room);
	}
}
