/*
 * core/loop/prompt/sources.c - shows a job's sources: whole, as excerpts, or one part of them with
 * numbered passages. Each page begins with its number.
 */
#include "rendering.h"

#include "core/check/citations.h"
#include "core/loop/reading/chunks.h"

/* One source, as far as it has been shown. */
struct shown_source {
	const struct source *source;
	struct template_data *pieces;
	bool has_pages;
	int64_t end, page; /* of the last piece; the page is 0 before the first */
};

static struct shown_source add_source(struct template_data *list, const struct source *source,
				      bool has_pages)
{
	struct template_data *item = template_add_object(list, nullptr);

	template_add_str(item, "id", source->id);
	if (source->title.n)
		template_add_str(item, "title", source->title);
	return (struct shown_source){.source = source,
				     .pieces = template_add_list(item, "pieces"),
				     .has_pages = has_pages};
}

static void add_gap(struct shown_source *s, int64_t until)
{
	const struct str between = span_text(s->source->text, span_between(s->end, until));

	if (!str_only(between, " \t\r\n\f"))
		template_add_bool(template_add_object(s->pieces, nullptr), "is_gap", true);
}

/* Adds a span that begins on @page, as one piece for each page. @no is its number, or 0. */
static void add_pieces(struct shown_source *s, struct span span, int64_t page, int no)
{
	struct str rest = span_text(s->source->text, span), text;
	const bool is_verbatim = !s->has_pages && rest.n == s->source->text.n;

	add_gap(s, span.at);
	s->end = span_end(span);
	for (; str_part(&rest, "\f", &text); page++) {
		if (!is_verbatim && (text = str_trim(text)).n == 0)
			continue;

		struct template_data *piece = template_add_object(s->pieces, nullptr);

		template_add_int(piece, "page", s->has_pages && page != s->page ? page : 0);
		template_add_int(piece, "no", no);
		template_add_str(piece, "text", text);
		s->page = page;
		no = 0;
	}
}

static void add_excerpts(struct shown_source *s)
{
	const struct source *source = s->source;
	int64_t page = source_first_page(source), counted = 0;

	for (const struct span *e = source->excerpt; e < source->excerpt + source->n_excerpt; e++) {
		page += (int64_t)str_count(span_text(source->text, span_between(counted, e->at)),
					   '\f');
		counted = e->at;
		add_pieces(s, *e, page, 0);
	}
	add_gap(s, (int64_t)source->text.n);
}

/* A reader cites nothing, so it sees no pages. */
static void add_part(const struct rendering *r, struct template_data *list)
{
	struct shown_source s = {0};
	int no = 0;

	for (const struct chunk *c = nullptr;
	     (c = reading_next_chunk(r->history->reading, r->call->part, c));) {
		const struct source *source = &r->job->spec.sources[c->source];
		const struct span heading = {c->heading.at - c->source_at, c->heading.n};

		if (source != s.source)
			s = add_source(list, source, false);
		if (heading.n > 0 && heading.at >= s.end)
			add_pieces(&s, heading, 0, 0);
		add_pieces(&s, (struct span){c->span.at - c->source_at, c->span.n}, 0, ++no);
	}
}

void add_sources(const struct rendering *r, struct template_data *data)
{
	struct template_data *list = template_add_list(data, "sources");
	const struct job_spec *spec = &r->job->spec;

	if (r->call->role == ROLE_READER) {
		if (r->call->part.span.n > 0)
			add_part(r, list);
		return;
	}
	for (int i = 0; !r->is_brief && i < spec->n_source; i++) {
		const struct source *source = &spec->sources[i];

		if (spec->excerpts && source->n_excerpt == 0)
			continue;

		struct shown_source s = add_source(list, source, source_has_pages(source));

		if (spec->excerpts)
			add_excerpts(&s);
		else
			add_pieces(&s, (struct span){0, (int64_t)source->text.n},
				   source_first_page(source), 0);
	}
}

void add_source_notes(const struct rendering *r, struct template_data *data)
{
	const struct job_spec *spec = &r->job->spec;

	template_add_bool(data, "has_pages", job_spec_has_pages(spec) && !r->is_brief);
	template_add_bool(data, "has_excerpts", spec->excerpts && !r->is_brief);
}
