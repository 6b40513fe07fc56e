/*
 * ui/sources.c - finds passages in a job's data, and splits its texts into runs at their edges.
 *
 * A text is indexed when it is first searched, and is on the page once, however many links lead to
 * it. If a page has used up its steps, further links open their text at the top.
 */
#include "sources.h"

#include "base/text/text.h"
#include "core/check/link.h"
#include "core/check/occurrences.h"
#include "core/job/anchor.h"
#include "ranking.h"

#include <sys/param.h>

enum { PASSAGES_MAX = 3000, STEPS_MAX = 50000000, FOCUS_BYTES = 50 };
enum { LOOSE_SEARCH_STEPS = 4 /* per byte */, SCORE_STEPS = 20 };
enum { SAME_KIND_SCORE = 1000 }; /* "$5" is a better match for $5 than any "5" */
enum { TASK, VARIABLES, CONSTRAINTS, N_OTHER_TEXTS }; /* these follow the job's sources */

enum match { MATCH_NONE, MATCH_CLOSEST, MATCH_EXACT };
static const char *const match_names[] = {"none", "closest", "exact"};

struct passage {
	int no;
	struct span span;
	enum match match;
	struct str quote; /* absent unless a dispute quotes it */
	struct passage *next;
};

struct panel {
	struct str name; /* as in figure.source */
	struct str id;	 /* absent unless it is a source */
	struct str text; /* begins with the title, which can have figures too */
	int64_t title_end;
	struct passage *passages;

	/* Made on demand. */
	struct ranking *paragraphs, *sentences;
	struct occurrences figures;
};

struct sources {
	struct ui_request *req;
	const struct job_spec *spec;
	const struct citations *citations;
	struct str draft;
	struct occurrences figures; /* of the draft; made on demand */
	struct panel *panel, *other;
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

	*s = (struct sources){req, spec, citations, view->text.text,
			      .n_panel = spec->n_source + N_OTHER_TEXTS};
	s->panel = arena_array(req->a, struct panel, s->n_panel);
	for (int i = 0; i < spec->n_source; i++) {
		const struct source *source = &spec->sources[i];

		s->panel[i] = (struct panel){
			.name = arena_printf(req->a, "sources.%.*s", STR_ARG(source->id)),
			.id = source->id,
			.text = titled_text(req->a, source),
			.title_end = (int64_t)source->title.n};
	}
	s->other = s->panel + spec->n_source;
	s->other[TASK] =
		(struct panel){STR("task"), .text = spec->task.p ? spec->task : STR_OF("")};
	s->other[VARIABLES] = (struct panel){STR("variables"), .text = variables_text(s, view)};
	s->other[CONSTRAINTS] =
		(struct panel){STR("constraints"), .text = constraints_text(s, view->profile)};
	return s;
}

static int add_passage(struct sources *s, struct panel *panel, struct passage wanted)
{
	if (!wanted.span.n || s->n_passage >= PASSAGES_MAX)
		wanted = (struct passage){.quote = wanted.quote};
	for (const struct passage *p = panel->passages; p; p = p->next)
		if (p->span.at == wanted.span.at && p->span.n == wanted.span.n &&
		    p->match == wanted.match && str_eq(p->quote, wanted.quote))
			return p->no;
	wanted.no = ++s->n_passage;
	wanted.next = panel->passages;
	panel->passages = arena_array(s->req->a, struct passage, 1);
	*panel->passages = wanted;
	return wanted.no;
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

int sources_find_citation(struct sources *s, const struct citation *citation)
{
	struct panel *panel = &s->panel[citation->source];

	return add_passage(s, panel, rank_link(s, panel, citation->sentence, citation->bracket));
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

/* Adds the run that begins at @at, and returns its end, which is the next edge of a passage. */
static int64_t put_run(struct ui_request *req, const struct panel *panel, int64_t at)
{
	struct json_out *out = &req->data;
	int64_t end = at < panel->title_end ? panel->title_end : (int64_t)panel->text.n;

	json_open(out, NULL, '{');
	json_open(out, "starts", '[');
	for (const struct passage *p = panel->passages; p; p = p->next) {
		if (p->span.at != at)
			continue;
		json_open(out, NULL, '{');
		json_put_int(out, "no", p->no);
		json_put_str(out, "quote", p->quote);
		request_put(req, "match", match_names[p->match]);
		json_close(out, '}');
	}
	json_close(out, ']');
	json_open(out, "within", '[');
	for (const struct passage *p = panel->passages; p; p = p->next) {
		if (p->span.at > at) {
			end = MIN(end, p->span.at);
		} else if (span_end(p->span) > at) {
			end = MIN(end, span_end(p->span));
			json_put_int(out, NULL, p->no);
		}
	}
	json_close(out, ']');
	json_put_bool(out, "is_title", at < panel->title_end);
	json_put_str(out, "run", span_text(panel->text, span_between(at, end)));
	json_close(out, '}');
	return end;
}

void sources_put(struct sources *s)
{
	struct json_out *out = &s->req->data;

	json_put_bool(out, "has_sources", s->spec->n_source > 0);
	json_open(out, "panels", '[');
	for (const struct panel *panel = s->panel; panel < s->panel + s->n_panel; panel++) {
		int64_t at = 0;

		if (!panel->passages)
			continue;
		json_open(out, NULL, '{');
		json_put_int(out, "no", panel - s->panel + 1);
		json_put_str(out, "name", panel->name);
		json_put_str(out, "id", panel->id);
		json_put_str(out, "title", str_sub(panel->text, 0, (size_t)panel->title_end));
		json_open(out, "runs", '[');
		do
			at = put_run(s->req, panel, at);
		while (at < (int64_t)panel->text.n);
		json_close(out, ']');
		json_close(out, '}');
	}
	json_close(out, ']');
}
