/*
 * ui/sources.c - finds passages in a job's data, and splits its texts into runs at their edges.
 *
 * A text is indexed when it is first searched, and is on the page once, however many links lead to
 * it. If a page has used up its steps, further citations are left to pages/lookup.c, and other
 * links open their text at the top. Of long sources, only the passages and their surroundings are
 * on the page.
 */
#include "sources.h"

#include "base/text/text.h"
#include "core/check/link.h"
#include "core/check/occurrences.h"
#include "core/check/text/quotation.h"
#include "core/job/anchor.h"
#include "long_sources.h"
#include "ranking.h"

#include <sys/param.h>

enum { PASSAGES_MAX = 3000, STEPS_MAX = 50000000, FOCUS_BYTES = 50 };
enum { CONTEXT_BYTES = 1000, PASSAGE_BYTES_MAX = 8000 }; /* in a long source */
enum {
	LOOSE_SEARCH_STEPS = 4 /* per byte */,
	SCORE_STEPS = 20,
	PAGE_SEARCH_BYTES = 64 /* per step */
};
enum { SAME_KIND_SCORE = 1000 }; /* "$5" is a better match for $5 than any "5" */
enum { TASK, VARIABLES, CONSTRAINTS, N_OTHER_TEXTS }; /* these follow the job's sources */

/* An absent passage is where the wanted words should be and are not, so it is not highlighted. */
enum match { MATCH_NONE, MATCH_CLOSEST, MATCH_EXACT, MATCH_ABSENT };
static const char *const match_names[] = {"none", "closest", "exact", "absent"};

struct passage {
	int no;
	struct span span;
	struct span context; /* what is shown with it */
	enum match match;
	struct str quote; /* absent unless a dispute quotes it */
	const char *note; /* what is wrong with the place that was cited, or NULL */
	struct passage *next;
};

struct panel {
	struct str name;  /* as in figure.source */
	struct str id;	  /* absent unless it is a source */
	struct str whole; /* begins with the title, which can have figures too */
	struct str text;  /* what is searched: the same, or the title and the excerpts */
	int64_t title_end;
	int64_t source_at;	 /* where the source's own text begins, in both */
	struct page_marks marks; /* its `source` is NULL unless it is one */
	bool is_long;
	struct passage *passages;

	/* Made on demand. */
	struct ranking *paragraphs, *sentences;
	struct occurrences figures;
};

struct sources {
	struct ui_request *req;
	const char *job_no;
	const struct job_spec *spec;
	const struct citations *citations;
	struct str draft;
	struct occurrences figures; /* of the draft; made on demand */
	struct panel *panel, *other;
	struct panel
		*blank;	    /* after `panel`, with only notes: for each source, and then for none */
	struct span *value; /* of each variable, in its panel */
	int n_panel, n_passage;
	int64_t n_step;
};

/* ---- the texts ---- */

static struct str titled_text(struct arena *a, const struct source *source)
{
	if (str_common_head(source->text, source->title) == source->title.n)
		return source->text;
	return arena_printf(a, "%.*s\n\n%.*s", STR_ARG(source->title), STR_ARG(source->text));
}

/* What the models saw is what their figures and claims come from. */
static struct str excerpts_text(struct arena *a, const struct panel *panel)
{
	const struct source *source = panel->marks.source;
	struct buf text = BUF(PAGE_BYTES_MAX);

	buf_str(&text, str_sub(panel->whole, 0, (size_t)panel->source_at));
	for (int i = 0; i < source->n_excerpt; i++)
		buf_printf(&text, "%.*s\n\n", STR_ARG(span_text(source->text, source->excerpt[i])));
	return arena_take(a, &text);
}

/* Converts an offset in a panel's `text` to one in its `whole`. */
static int64_t whole_offset(const struct panel *panel, int64_t at)
{
	const struct source *source = panel->marks.source;
	int64_t rest = at - panel->source_at;

	for (int i = 0; source && rest >= 0 && i < source->n_excerpt; i++) {
		const struct span excerpt = source->excerpt[i];

		if (rest < excerpt.n + 2 || i == source->n_excerpt - 1)
			return panel->source_at + excerpt.at + MIN(rest, excerpt.n);
		rest -= excerpt.n + 2;
	}
	return at;
}

static struct str variables_text(struct sources *s, const struct job_view *view)
{
	struct buf text = BUF(PAGE_BYTES_MAX);

	s->value = arena_array(s->req->a, struct span, s->spec->n_variable);
	for (int i = 0; i < s->spec->n_variable; i++) {
		const struct variable *v = &s->spec->variable[i];
		const struct str label = job_view_variable_label(s->req, view, v->name);

		buf_printf(&text, "%.*s: ", STR_ARG(label));
		s->value[i] = (struct span){(int64_t)text.n, (int64_t)v->value.n};
		buf_printf(&text, "%.*s\n", STR_ARG(v->value));
	}
	return arena_take(s->req->a, &text);
}

static struct str constraints_text(struct sources *s, const struct profile *profile)
{
	struct buf text = BUF(PAGE_BYTES_MAX);

	for (int i = 0; i < profile->n_constraint; i++) {
		const struct str one = localized_text(&profile->constraint[i], s->spec->locale);

		buf_printf(&text, "%.*s\n\n", STR_ARG(one));
	}
	for (int i = 0; i < s->spec->n_constraint; i++)
		buf_printf(&text, "%.*s\n\n", STR_ARG(s->spec->constraint[i]));
	return arena_take(s->req->a, &text);
}

struct sources *sources_new(struct ui_request *req, const struct job_view *view,
			    const struct citations *citations)
{
	struct sources *s = arena_array(req->a, struct sources, 1);
	const struct job_spec *spec = &view->job.spec;

	*s = (struct sources){
		req,	   view->job_no,    spec,
		citations, view->text.text, .n_panel = spec->n_source + N_OTHER_TEXTS};
	s->panel = arena_array(req->a, struct panel, s->n_panel + spec->n_source + 1);
	s->blank = s->panel + s->n_panel;
	s->blank[spec->n_source] = (struct panel){STR("source"), .whole = STR("")};
	for (int i = 0; i < spec->n_source; i++) {
		const struct source *source = &spec->sources[i];
		const struct str whole = titled_text(req->a, source);

		s->panel[i] = (struct panel){
			.name = arena_printf(req->a, "sources.%.*s", STR_ARG(source->id)),
			.id = source->id,
			.whole = whole,
			.title_end = (int64_t)source->title.n,
			.source_at = (int64_t)(whole.n - source->text.n),
			.marks.source = source,
			.is_long = sources_are_long(spec)};
		s->panel[i].text = spec->excerpts ? excerpts_text(req->a, &s->panel[i]) : whole;
		s->blank[i] = (struct panel){.id = source->id, .whole = STR("")};
	}
	s->other = s->panel + spec->n_source;
	s->other[TASK] =
		(struct panel){STR("task"), .text = spec->task.p ? spec->task : STR_OF("")};
	s->other[VARIABLES] = (struct panel){STR("variables"), .text = variables_text(s, view)};
	s->other[CONSTRAINTS] =
		(struct panel){STR("constraints"), .text = constraints_text(s, view->profile)};
	for (int i = 0; i < N_OTHER_TEXTS; i++)
		s->other[i].whole = s->other[i].text;
	return s;
}

/* @wanted is in the panel's `whole`. */
static int add_to_whole(struct sources *s, struct panel *panel, struct passage wanted)
{
	if (!wanted.span.n || s->n_passage >= PASSAGES_MAX)
		wanted = (struct passage){.match = wanted.note ? MATCH_ABSENT : MATCH_NONE,
					  .quote = wanted.quote,
					  .note = wanted.note};
	wanted.context = (struct span){0, (int64_t)panel->whole.n};
	if (panel->is_long) {
		const int64_t at = wanted.span.at;

		if (wanted.span.n > PASSAGE_BYTES_MAX)
			wanted.span.n = long_sources_cut(panel->whole, at + PASSAGE_BYTES_MAX) - at;
		wanted.context = span_between(
			long_sources_cut(panel->whole, at - CONTEXT_BYTES),
			long_sources_cut(panel->whole, span_end(wanted.span) + CONTEXT_BYTES));
	}
	for (const struct passage *p = panel->passages; p; p = p->next)
		if (p->span.at == wanted.span.at && p->span.n == wanted.span.n &&
		    p->match == wanted.match && str_eq(p->quote, wanted.quote) &&
		    str_eq(str_c(p->note), str_c(wanted.note)))
			return p->no;
	wanted.no = ++s->n_passage;
	wanted.next = panel->passages;
	panel->passages = arena_array(s->req->a, struct passage, 1);
	*panel->passages = wanted;
	return wanted.no;
}

static int add_passage(struct sources *s, struct panel *panel, struct passage wanted)
{
	wanted.span = span_between(whole_offset(panel, wanted.span.at),
				   whole_offset(panel, span_end(wanted.span)));
	return add_to_whole(s, panel, wanted);
}

/* ---- known places ---- */

int sources_show_note(struct sources *s, int source, const char *note)
{
	return add_to_whole(s, &s->blank[source < 0 ? s->spec->n_source : source],
			    (struct passage){.note = note});
}

int sources_show_span(struct sources *s, int source, struct span span, bool has_words,
		      const char *note)
{
	span.at += s->panel[source].source_at;
	return add_to_whole(s, &s->panel[source],
			    (struct passage){.span = span,
					     .match = has_words ? MATCH_EXACT : MATCH_ABSENT,
					     .note = note});
}

const char *sources_page_fault(struct ui_request *req, const struct source *source, int64_t page)
{
	if (!source_has_pages(source))
		return tr(req, "This source has no pages.", nullptr);
	if (source_pages(source, page, page).at >= 0)
		return nullptr;
	return tr(req, "This source has no page {page}.", "page", arena_int(req->a, page).p,
		  nullptr);
}

/* ---- claims ---- */

/* Scores the panel's text for a claim, and returns its best paragraph. */
static struct passage rank(struct sources *s, struct panel *panel, struct str claim,
			   struct str focus)
{
	if (s->n_step > STEPS_MAX)
		return (struct passage){0};
	if (!panel->paragraphs) {
		panel->paragraphs = ranking_new(s->req->a, panel->text, RANK_PARAGRAPHS);
		panel->sentences = ranking_new(s->req->a, panel->text, RANK_SENTENCES);
	}
	s->n_step += ranking_score(panel->paragraphs, claim, focus);
	s->n_step += ranking_score(panel->sentences, claim, focus);
	return (struct passage){.span = ranking_best(panel->paragraphs), .match = MATCH_CLOSEST};
}

/* A sentence can make several claims, so the words just before a @link count most. */
static struct passage rank_link(struct sources *s, struct panel *panel, struct span sentence,
				struct span link)
{
	const struct str line = span_text(s->draft, anchor_context(s->draft, link));
	const size_t from = str_cut(s->draft, (size_t)MAX(sentence.at, link.at - FOCUS_BYTES)).n;

	return rank(s, panel, str_starts(line, "|") ? line : span_text(s->draft, sentence),
		    span_text(s->draft, span_between(MIN((int64_t)from, link.at), link.at)));
}

int sources_find_claim(struct sources *s, int source, struct span claim)
{
	struct panel *panel = &s->panel[source];

	return add_passage(s, panel, rank(s, panel, span_text(s->draft, claim), STR_OF("")));
}

/* ---- figures ---- */

/* Returns where @text first has these words, apart from spacing, or an empty span. */
static struct span find_words(struct sources *s, struct str text, struct str words)
{
	struct issue search = {.snippet = words};

	s->n_step += (int64_t)text.n * LOOSE_SEARCH_STEPS;
	if (s->n_step > STEPS_MAX)
		return (struct span){0, 0};
	anchor_issues(s->req->a, text, &search, 1);
	if (search.n_match)
		return search.match[0];
	return search.at < 0 ? (struct span){0, 0} : (struct span){search.at, search.n};
}

/* Of the places @within a ranked panel that have the figure's value, returns the best. */
static struct span find_value(struct sources *s, struct panel *panel, struct span within,
			      struct span figure)
{
	struct span best = {0, 0};
	double best_score = -1;

	if (!s->figures.item)
		s->figures = occurrences_find(s->req->a, s->spec->locale, s->draft, false);
	if (!panel->figures.item)
		panel->figures = occurrences_find(s->req->a, s->spec->locale, panel->text, true);
	for (int i = 0; i < s->figures.n && s->n_step++ <= STEPS_MAX; i++) {
		const struct occurrence *wanted = &s->figures.item[i];

		if (!span_overlap(wanted->span, figure).n)
			continue;
		s->n_step += panel->figures.n;
		for (int k = 0; k < panel->figures.n; k++) {
			const struct occurrence *found = &panel->figures.item[k];

			if (!str_eq(found->key, wanted->key) ||
			    !span_overlap(found->span, within).n ||
			    (found->year && wanted->year && found->year != wanted->year))
				continue;
			const double score = SAME_KIND_SCORE * (found->kind == wanted->kind) +
					     ranking_at(panel->paragraphs, found->span.at) +
					     ranking_at(panel->sentences, found->span.at);

			s->n_step += SCORE_STEPS;
			if (score > best_score) {
				best = found->span;
				best_score = score;
			}
		}
	}
	return best;
}

/* Returns the figure @within a panel, or else the paragraph that is closest to its sentence. */
static struct passage find_figure(struct sources *s, struct panel *panel, struct span within,
				  struct span figure)
{
	const struct passage closest =
		rank_link(s, panel, anchor_sentence(s->draft, figure), figure);
	const struct str written = span_text(s->draft, figure);
	struct link_finder finder = {.arena = s->req->a, .text = written};
	const struct span found =
		link_next(&finder, &(struct link){0})
			? span_overlap(within, find_words(s, panel->text, written))
			: find_value(s, panel, within, figure);

	return found.n ? (struct passage){.span = found, .match = MATCH_EXACT} : closest;
}

static int find_in_variable(struct sources *s, struct str name, struct span figure)
{
	const struct variable *v = str_row(name, s->spec->variable, s->spec->n_variable);
	struct panel *panel = &s->other[VARIABLES];

	if (!v)
		return 0;
	const struct passage whole = {.span = s->value[v - s->spec->variable],
				      .match = MATCH_EXACT};
	const struct passage part =
		v->type == VARIABLE_STRING ? find_figure(s, panel, whole.span, figure) : whole;

	return add_passage(s, panel, part.match == MATCH_EXACT ? part : whole);
}

int sources_find_figure(struct sources *s, const struct draft_figure *figure)
{
	const struct span anywhere = {.n = PAGE_BYTES_MAX};
	struct str name = figure->source, kind;
	struct panel *panel = str_row(name, s->panel, s->n_panel);

	if (figure->formula.p)
		return 0;
	if (panel)
		return add_passage(s, panel, find_figure(s, panel, anywhere, figure->span));
	if (str_part(&name, ".", &kind))
		return str_is(kind, "variables") ? find_in_variable(s, name, figure->span) : 0;

	const source_set cited = citations_of_claim(s->citations, figure->span);
	struct passage closest = {0};

	for (int i = 0; i < s->spec->n_source; i++) {
		if (s->spec->n_source > 1 && !(cited >> i & 1))
			continue;
		const struct passage found = find_figure(s, &s->panel[i], anywhere, figure->span);

		if (found.match == MATCH_EXACT)
			return add_passage(s, &s->panel[i], found);
		if (!closest.span.n) {
			closest = found;
			panel = &s->panel[i];
		}
	}
	return panel && cited ? add_passage(s, panel, closest) : 0;
}

/* ---- citations ---- */

/* Returns the last words in quotation marks that the sentence has before the citation. If it names
 * its source first, they may follow. */
static struct str quotation_of(const struct sources *s, const struct citation *citation)
{
	const struct str text = span_text(s->draft, citation->sentence);
	const char *closers = nullptr;
	struct str best = {0};
	int32_t c;

	for (size_t at = 0, from = 0, end = 0; (c = text_next(text, &end)) >= 0; at = end) {
		if (!closers) {
			closers = quotation_closers(text, at);
			from = end;
		} else if (text_is_among(c, closers)) {
			closers = nullptr;
			if (citation->sentence.at + (int64_t)from < citation->bracket.at ||
			    (!best.p && citation->is_leading))
				best = str_sub(text, from, at - from);
		}
	}
	while (best.n > 0 && strchr(".,", best.p[best.n - 1]))
		best.n--;
	return best;
}

/* Finds the quoted words, or else the closest paragraph. */
static struct passage find_cited(struct sources *s, struct panel *panel,
				 const struct citation *citation)
{
	const struct str words = quotation_of(s, citation);
	const struct span quoted = words.n ? find_words(s, panel->text, words) : (struct span){0};

	return quoted.n ? (struct passage){.span = quoted, .match = MATCH_EXACT}
			: rank_link(s, panel, citation->sentence, citation->bracket);
}

int sources_find_citation(struct sources *s, const struct citation *citation)
{
	struct panel *panel = &s->panel[citation->source];
	const struct source *source = panel->marks.source;
	const int64_t first = citation->first_page, last = MAX(first, citation->last_page);
	const char *fault = nullptr;

	if (s->n_step > STEPS_MAX || s->n_passage >= PASSAGES_MAX)
		return 0;
	if (citation->pages.n) {
		fault = sources_page_fault(s->req, source, first);
		s->n_step += (int64_t)source->text.n / PAGE_SEARCH_BYTES;
	}
	if (!citation->pages.n || !source_has_pages(source)) {
		struct passage found = find_cited(s, panel, citation);

		found.note = fault;
		return add_passage(s, panel, found);
	}
	if (fault)
		return sources_show_note(s, citation->source, fault);

	const struct span pages = source_pages(source, first, last);
	struct panel cited = {.text = span_text(source->text, pages)};

	if (!str_trim(cited.text).n)
		return sources_show_note(s, citation->source,
					 tr(s->req, "Page {page} is empty.", "page",
					    arena_int(s->req->a, first).p, nullptr));

	struct passage found = find_cited(s, &cited, citation);

	s->n_step += pages.n * LOOSE_SEARCH_STEPS;
	if (found.span.n == 0)
		found = (struct passage){.span.n = pages.n, .match = MATCH_EXACT};
	found.span.at += panel->source_at + pages.at;
	found.note = last > first ? sources_page_fault(s->req, source, last) : nullptr;
	return add_to_whole(s, panel, found);
}

/* ---- quotes ---- */

static bool has_quote(const struct sources *s, struct str quote)
{
	for (int i = 0; i < s->n_panel; i++)
		for (const struct passage *p = s->panel[i].passages; p; p = p->next)
			if (str_eq(p->quote, quote))
				return true;
	return false;
}

/* The search begins at the source that is cited for the @disputed words. It can fail, because a
 * model sees the variables in another layout, and a later revision may have other data. */
static void find_quote(struct sources *s, struct str quote, struct str disputed)
{
	const struct span claim = {str_find(s->draft, disputed, 0), (int64_t)disputed.n};
	const int cited =
		claim.at < 0 ? -1 : citations_choose(s->citations, claim, ALL_SOURCES, REACH_LINE);
	struct panel *best_panel = s->panel;
	struct passage best = {0};
	double best_score = 0;

	for (int i = 0; i < s->n_panel && !best.span.n; i++) {
		best_panel = &s->panel[(MAX(cited, 0) + i) % s->n_panel];
		best.span = find_words(s, best_panel->text, quote);
		best.match = best.span.n ? MATCH_EXACT : MATCH_NONE;
	}
	for (int i = 0; i < s->n_panel && best.match != MATCH_EXACT; i++) {
		struct panel *panel = &s->panel[i];
		const struct passage found = rank(s, panel, quote, STR_OF(""));
		const double score =
			found.span.n ? ranking_at(panel->paragraphs, found.span.at) : 0;

		if (i == 0 || score > best_score) {
			best_panel = panel;
			best = found;
			best_score = score;
		}
	}
	best.quote = quote;
	add_passage(s, best_panel, best);
}

void sources_find_quotes(struct sources *s, const struct json *findings)
{
	const struct json *quotes = json_get(findings, "quotes"), *member;
	struct str key;

	for (size_t i = 0; json_kind(quotes) == JSON_ARRAY && i < json_size(quotes); i++) {
		const struct json *quote = json_item(quotes, i);

		if (json_kind(quote) == JSON_STRING && !has_quote(s, json_str(quote)))
			find_quote(s, json_str(quote), member_str(findings, "text"));
	}
	for (size_t i = 0; i < json_size(findings); i++) {
		if (json_kind(findings) == JSON_ARRAY)
			sources_find_quotes(s, json_item(findings, i));
		else if (json_member(findings, i, &key, &member))
			sources_find_quotes(s, member);
	}
}

/* ---- the panels ---- */

/* Returns the first part of the panel from @at on that is shown. It is empty if there is none. */
static struct span next_shown(const struct panel *panel, int64_t at)
{
	struct span first = {(int64_t)panel->whole.n, 0};

	if (at < panel->title_end)
		return span_between(at, panel->title_end);
	for (const struct passage *p = panel->passages; p; p = p->next)
		if (span_end(p->context) > at && MAX(p->context.at, at) < first.at)
			first = span_between(MAX(p->context.at, at), span_end(p->context));
	return first;
}

/* Adds the first run from @from on, and returns its end: the next edge of a passage, an excerpt or
 * a page. */
static int64_t put_run(struct sources *s, struct template_data *out, struct panel *panel,
		       int64_t from)
{
	struct span span = next_shown(panel, from);
	const int64_t at = span.at;
	const bool is_in_source = panel->marks.source && at >= panel->source_at && span.n > 0;
	const bool is_unseen =
		is_in_source && s->spec->excerpts &&
		!long_sources_split_run(&span, panel->marks.source, panel->source_at);
	struct template_data *item = template_add_item(out, "runs");
	struct template_data *within = template_add_list(item, "within");

	template_add_text(item, "gap_link",
			  at == from ? str_c(nullptr)
				     : arena_printf(s->req->a, "/source?job=%s&no=%d&at=%lld",
						    s->job_no, (int)(panel - s->panel) + 1,
						    (long long)MAX(from - panel->source_at, 0)));
	template_add_int(item, "page_no",
			 is_in_source ? page_mark_at(&panel->marks, at - panel->source_at) : 0);
	for (const struct passage *p = panel->passages; p; p = p->next) {
		if (split_run(&span, p->span) && p->match != MATCH_ABSENT)
			template_add_int(within, nullptr, p->no);
		if (p->span.at != at)
			continue;

		struct template_data *start = template_add_item(item, "starts");

		template_add_int(start, "no", p->no);
		template_add_text(start, "quote", p->quote);
		template_add_chars(start, "match", match_names[p->match]);
	}
	template_add_bool(item, "is_title", at < panel->title_end);

	const struct str run = span_text(panel->whole, span);
	const int64_t form_feed = str_find(run, STR_OF("\f"), 0);

	template_add_bool(item, "is_unseen", is_unseen && str_trim(run).n);
	template_add_text(item, "run", form_feed < 0 ? run : str_sub(run, 0, (size_t)form_feed));
	return form_feed < 0 ? span_end(span) : at + form_feed + 1;
}

static void put_notes(struct template_data *out, const struct panel *panel)
{
	for (const struct passage *p = panel->passages; p; p = p->next) {
		if (!p->note)
			continue;

		struct template_data *fault = template_add_item(out, "faults");

		template_add_int(fault, "no", p->no);
		template_add_chars(fault, "fault", p->note);
	}
}

int sources_put(struct sources *s, struct template_data *out)
{
	template_add_bool(out, "has_sources", s->spec->n_source > 0);
	for (struct panel *panel = s->panel; panel <= s->blank + s->spec->n_source; panel++) {
		int64_t at = 0;

		if (!panel->passages)
			continue;

		struct template_data *item = template_add_item(out, "panels");

		template_add_int(item, "no", panel - s->panel + 1);
		template_add_text(item, "name", panel->name);
		template_add_text(item, "id", panel->id);
		template_add_text(item, "title",
				  str_sub(panel->whole, 0, (size_t)panel->title_end));
		template_add_bool(item, "has_unseen", panel->marks.source && s->spec->excerpts);
		template_add_int(item, "blank_no",
				 panel >= s->blank && panel->id.p ? panel - s->blank + 1 : 0);
		put_notes(item, panel);
		do
			at = put_run(s, item, panel, at);
		while (at < (int64_t)panel->whole.n);
	}
	return s->n_passage;
}
