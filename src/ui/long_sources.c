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

static void put_pages(struct json_out *out, struct page_marks *m, struct span span, bool is_kept)
{
	struct str rest = span_text(m->source->text, span), text;

	while (rest.n > 0 && str_part(&rest, "\f", &text)) {
		if (text.n == 0)
			continue;
		json_open(out, nullptr, '{');
		json_put_int(out, "page_no", page_mark_at(m, span_of(m->source->text, text).at));
		json_put_str(out, "piece", text);
		json_put_bool(out, "is_kept", is_kept);
		json_close(out, '}');
	}
}

void long_sources_put_pieces(struct ui_request *req, struct page_marks *m, struct span span)
{
	int64_t at = span.at;

	json_open(&req->data, "pieces", '[');
	for (int i = 0; i < m->source->n_excerpt; i++) {
		const struct span kept = span_overlap(m->source->excerpt[i], span);

		if (kept.n <= 0)
			continue;
		put_pages(&req->data, m, span_between(at, kept.at), false);
		put_pages(&req->data, m, kept, true);
		at = span_end(kept);
	}
	put_pages(&req->data, m, span_between(at, span_end(span)), false);
	json_close(&req->data, ']');
}

/* Lists as many excerpts as there is @room for, and reduces that. */
static void put_excerpts(struct ui_request *req, const struct source *source, int64_t *room)
{
	struct page_marks marks = {.source = source};
	const struct span *e = source->excerpt, *end = e + source->n_excerpt;

	json_open(&req->data, "listed", '[');
	for (; e < end && e->n <= *room; e++) {
		*room -= e->n;
		json_open(&req->data, nullptr, '{');
		json_put_int(&req->data, "at", e->at);
		long_sources_put_pieces(req, &marks, *e);
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
	json_put_int(&req->data, "n_unlisted", end - e);
	json_put_int(&req->data, "unlisted_at", e < end ? e->at : 0);
}

void long_sources_put(struct ui_request *req, const struct job_view *view)
{
	const struct job_spec *spec = &view->job.spec;
	struct json_out *out = &req->data;
	int64_t room = SHOWN_BYTES_MAX;

	if (spec->excerpts) {
		json_open(out, "kept_excerpts", '{');
		excerpts_put_summary(out, spec);
		json_close(out, '}');
	}
	json_open(out, "long_sources", '[');
	for (int i = 0; i < spec->n_source; i++) {
		json_open(out, nullptr, '{');
		json_put_str(out, "id", spec->sources[i].id);
		json_put_str(out, "title", spec->sources[i].title);
		request_put(req, "source_link",
			    arena_printf(req->a, "/source?job=%s&no=%d", view->job_no, i + 1).p);
		json_put_int(out, "n_excerpts", spec->sources[i].n_excerpt);
		put_excerpts(req, &spec->sources[i], &room);
		json_close(out, '}');
	}
	json_close(out, ']');
}
