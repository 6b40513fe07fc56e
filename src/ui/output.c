/*
 * ui/output.c - lays out an output: its fields inside their templates, split into paragraphs, and
 * these into runs of plain, flagged and linked text. Flags can overlap each other and the figures,
 * and can extend from one field into the next. rendering.c splits a Markdown field instead.
 * Departures from a known text are marked on top of all that, with a run for each omission.
 */
#include "job_view.h"

#include "base/text/text.h"
#include "core/job/anchor.h"
#include "core/job/email.h"
#include "core/job/kept.h"
#include "core/job/output.h"
#include "core/loop/format.h"
#include "departures.h"
#include "form.h"
#include "rendering.h"
#include "sources.h"

#include <stdlib.h>
#include <sys/param.h>

enum { LINE_BYTES_MAX = 60, LONG_BYTES = 2500, LONG_LINES = 20, QUOTE_BYTES_MAX = 300 };
enum { LONG_VALUES = 40, ROW_BYTES = 70, ROWS_MIN = 3, ROWS_MAX = 60 };
enum { REMARK_LINKS_MAX = 8, SELECTION_BYTES_MAX = 4000 };

/* A failed check, or an issue that the critic or a tool raised. */
struct remark {
	const struct failed_check *failed;
	const struct json *issue;
	bool is_serious;
	int no;		  /* from 1, in reading order; those without a span come last */
	struct span span; /* of its first flag; empty if it has none */
	struct str quote; /* absent unless it is in Markdown */
};

struct flag {
	struct span span;
	struct remark *remark;
};

struct layout {
	struct ui_request *req;
	const struct job_view *view;
	struct remark *remark;
	struct flag *flag; /* sorted by where they begin */
	int n_remark, n_flag, next_flag;
	struct draft_figures figures;
	int next_figure;
	struct citations citations;
	int next_citation;
	struct sources *sources;
	int *figure_passage, *citation_passage; /* where each of them leads; see sources.h */
	int64_t n_counted, n_units; /* the bytes of the part that offset_in_editor() has read */
	struct value_tree tree;	    /* its root is NULL unless the text is typed */
	struct departures departures;
	struct span part;	       /* the field that is being laid out */
	struct placed_changes changes; /* its departures that are still to come */
};

/* ---- remarks ---- */

static void add_flag(struct layout *l, struct span span)
{
	span = span_overlap(span, (struct span){.n = (int64_t)l->view->text.text.n});
	if (span.n > 0)
		l->flag[l->n_flag++] = (struct flag){span, &l->remark[l->n_remark - 1]};
}

static struct span place_of(const struct json *quote)
{
	if (member_int(quote, "length") <= 0)
		return (struct span){0, 0};
	return (struct span){member_int(quote, "at"), member_int(quote, "length")};
}

/* An objection may be about more words than its issue. An issue whose snippet occurs more than once
 * has no place, but its objections do. */
static void flag_issue(struct layout *l, const struct json *issue)
{
	const struct json *objections = json_get(issue, "objections");
	struct span own = place_of(issue);

	for (size_t i = 0; i < json_size(objections); i++) {
		const struct span place = place_of(json_item(objections, i));

		if (span_overlap(own, place).n > 0)
			own = span_between(MIN(own.at, place.at),
					   MAX(span_end(own), span_end(place)));
		else
			add_flag(l, place);
	}
	add_flag(l, own);
}

static int by_start(const void *left, const void *right)
{
	const struct flag *x = left, *y = right;

	if (x->span.at != y->span.at)
		return x->span.at < y->span.at ? -1 : 1;
	return (int)(x->remark - y->remark);
}

static void find_remarks(struct layout *l, struct failed_checks checks, const struct json *issues)
{
	const size_t n = (size_t)checks.n + json_size(issues);
	size_t n_flags = (size_t)checks.n * CHECK_SPANS_MAX;
	const struct json_node *root = values_root(&l->view->text);
	int no = 0;

	for (size_t i = 0; i < json_size(issues); i++)
		n_flags += 1 + json_size(json_get(json_item(issues, i), "objections"));
	l->remark = arena_array(l->req->a, struct remark, n);
	l->flag = arena_array(l->req->a, struct flag, n_flags);
	for (int i = 0; i < checks.n; i++) {
		l->remark[l->n_remark++] =
			(struct remark){.failed = &checks.failed[i], .is_serious = true};
		for (int k = 0; k < checks.failed[i].n_span; k++)
			add_flag(l, checks.failed[i].span[k]);
		if (root && !checks.failed[i].n_span && checks.failed[i].check->field.p)
			add_flag(l,
				 job_view_failed_value(l->req->a, root, &checks.failed[i])->span);
	}
	for (size_t i = 0; i < json_size(issues); i++) {
		const struct json *issue = json_item(issues, i);

		l->remark[l->n_remark++] = (struct remark){
			.issue = issue, .is_serious = job_view_is_serious(l->view, issue)};
		flag_issue(l, issue);
	}
	qsort(l->flag, (size_t)l->n_flag, sizeof(*l->flag), by_start);
	for (const struct flag *flag = l->flag; flag < l->flag + l->n_flag; flag++) {
		if (flag->remark->no)
			continue;
		flag->remark->no = ++no;
		flag->remark->span = flag->span;
	}
	for (int i = 0; i < l->n_remark; i++)
		if (!l->remark[i].no)
			l->remark[i].no = ++no;
}

static const char *tone_of(const struct remark *remark)
{
	return remark->is_serious ? "bad" : "warn";
}

/* Offers to delete the sentences around a span, unless nothing would be left of the field. */
static void put_deletion(struct layout *l, struct span span)
{
	struct json_out *out = &l->req->data;
	int n_part;
	const struct str *name = profile_parts(l->view->profile, &n_part);
	const struct answer *text = &l->view->text;
	const struct span sentence = anchor_sentence(text->text, span);

	for (int i = 0; i < (l->tree.root ? text->n_field : n_part); i++) {
		const struct span part = job_view_part(text, i);

		if (span_overlap(sentence, part).n != sentence.n || sentence.n == part.n ||
		    (l->tree.root && l->tree.described[i].role != VALUE_PROSE))
			continue;
		json_open(out, "deletion", '{');
		json_put_str(out, "field", l->tree.root ? text->field[i].name : name[i]);
		json_put_str(out, "sentence", span_text(l->view->text.text, sentence));
		json_put_int(out, "at", span.at);
		json_put_int(out, "length", span.n);
		json_close(out, '}');
		return;
	}
}

static void put_link(struct layout *l, struct str text, int passage_no)
{
	json_open(&l->req->data, NULL, '{');
	json_put_str(&l->req->data, "text", text);
	json_put_int(&l->req->data, "passage_no", passage_no);
	json_close(&l->req->data, '}');
}

/* Repeats the links of a flagged claim, because an editor has none. The claim may also rest on a
 * citation elsewhere in its paragraph, and the critic may name yet another source. */
static void put_links(struct layout *l, const struct remark *remark)
{
	const struct job_spec *spec = &l->view->job.spec;
	const struct str text = l->view->text.text, named = member_str(remark->issue, "source");
	const int nearest = citations_choose(&l->citations, remark->span, ALL_SOURCES, REACH_LINE);
	source_set linked = 0;

	json_open(&l->req->data, "source_links", '[');
	for (int i = 0, n = 0; i < l->citations.n && n < REMARK_LINKS_MAX; i++) {
		const struct citation *citation = &l->citations.item[i];

		if (!span_overlap(citation->sentence, remark->span).n)
			continue;
		put_link(l, spec->sources[citation->source].id, l->citation_passage[i]);
		linked |= (source_set)1 << citation->source;
		n++;
	}
	for (int i = 0; i < spec->n_source; i++)
		if (!(linked >> i & 1) &&
		    (i == nearest || spec->n_source == 1 || str_eq(named, spec->sources[i].id)))
			put_link(l, spec->sources[i].id,
				 sources_find_claim(l->sources, i,
						    anchor_sentence(text, remark->span)));
	for (int i = 0, n = 0; i < l->figures.n && n < REMARK_LINKS_MAX; i++) {
		const struct span figure = l->figures.figure[i].span;

		if (!l->figure_passage[i] || !span_overlap(figure, remark->span).n)
			continue;
		put_link(l, span_text(text, figure), l->figure_passage[i]);
		n++;
	}
	json_close(&l->req->data, ']');
}

static void put_remark(struct layout *l, const struct remark *remark)
{
	struct json_out *out = &l->req->data;
	const struct json_node *node =
		l->tree.root && remark->span.n ? json_node_at(l->tree.root, remark->span.at) : NULL;
	const struct span quoted =
		node ? span_overlap(remark->span,
				    (struct span){node->span.at, (int64_t)node->text.n})
		     : remark->span;
	const struct str quote =
		remark->quote.p ? remark->quote : span_text(l->view->text.text, quoted);

	json_open(out, NULL, '{');
	json_put_int(out, "no", remark->no);
	request_put(l->req, "key", remark->no < 10 ? format_count(l->req, remark->no) : NULL);
	request_put(l->req, "tone", tone_of(remark));
	json_put_bool(out, "is_serious", remark->is_serious);
	json_put_bool(out, "is_flagged", node || quote.n);
	if (node && node->parent)
		json_put_str(out, "value_label", values_place(&l->tree, node));
	json_put_str(out, "quote", str_cut(quote, QUOTE_BYTES_MAX));
	request_put_json(l->req, "issue", remark->issue);
	if (remark->failed) {
		json_put_str(out, "check", remark->failed->check->name);
		request_put(
			l->req, "message",
			job_view_check_message(l->req, l->view, &l->view->text, remark->failed));
	}
	if (quote.n)
		put_deletion(l, remark->span);
	if (quote.n && l->view->job.spec.n_source)
		put_links(l, remark);
	json_close(out, '}');
}

static void put_remarks(struct layout *l)
{
	json_open(&l->req->data, "remarks", '[');
	for (int no = 1; no <= l->n_remark; no++)
		for (int i = 0; i < l->n_remark; i++)
			if (l->remark[i].no == no)
				put_remark(l, &l->remark[i]);
	json_close(&l->req->data, ']');
}

/* ---- issues that an edit leaves ---- */

/* Both texts are in the form of text_normalize(), so a passage may be moved or wrapped anew. */
struct comparison {
	struct str draft, edit;
	const struct answer *edited;
};

static bool keeps_passage(struct arena *a, struct comparison texts, struct str passage)
{
	const struct str words = text_normalize(a, passage);

	if (words.n && anchor_has_words(texts.draft, words)) /* "15 days" does not keep "5 days" */
		return anchor_has_words(texts.edit, words);
	return words.n && str_find(texts.edit, words, 0) >= 0;
}

/* Any of the snippet's matches may be the wrong one. */
static bool keeps_any_match(const struct layout *l, struct comparison texts, struct str snippet)
{
	const struct str text = l->view->text.text;
	struct issue issue = {.snippet = snippet};

	anchor_issues(l->req->a, text, &issue, 1);
	for (int i = 0; i < issue.n_match; i++)
		if (keeps_passage(l->req->a, texts, span_text(text, issue.match[i])))
			return true;
	return keeps_passage(l->req->a, texts, snippet); /* there may be too many to list */
}

/* In a typed text, the same words in another value do not count. */
static bool keeps_flag(const struct layout *l, struct comparison texts, struct span flag)
{
	const struct json_node *root = values_root(&l->view->text);
	struct arena *a = l->req->a;

	if (!root)
		return keeps_passage(a, texts, span_text(l->view->text.text, flag));

	const struct json_node *old = json_node_at(root, flag.at);
	const struct json_node *new = values_counterpart(old, values_root(texts.edited));

	if (!new || old->kind != JSON_STRING || !old->text.n)
		return new != NULL &&str_eq(old->json, new->json);
	texts.draft = text_normalize(a, old->text);
	texts.edit = text_normalize(a, new->text);
	return keeps_passage(a, texts,
			     span_text(l->view->text.text, span_overlap(flag, old->span)));
}

static bool is_unchanged(const struct layout *l, struct comparison texts,
			 const struct remark *remark)
{
	for (const struct flag *flag = l->flag; flag < l->flag + l->n_flag; flag++)
		if (flag->remark == remark && keeps_flag(l, texts, flag->span))
			return true;
	if (!remark->span.n && member_bool(remark->issue, "is_ambiguous"))
		return keeps_any_match(l, texts, member_str(remark->issue, "snippet"));
	if (l->view->profile->schema)
		return str_eq(answer_body(&l->view->text), answer_body(texts.edited));
	return str_eq(texts.draft, texts.edit); /* an issue without a passage is about all of it */
}

struct issue_numbers job_view_unchanged_issues(struct ui_request *req, const struct job_view *view,
					       const struct json *issues, const struct answer *edit)
{
	if (!json_size(issues) || !view->text.text.p)
		return (struct issue_numbers){.n = 0};

	const struct comparison texts = {text_normalize(req->a, view->text.text),
					 text_normalize(req->a, edit->text), edit};
	struct layout l = {.req = req, .view = view};
	struct issue_numbers unchanged = {.no = arena_array(req->a, int, json_size(issues))};

	find_remarks(&l, job_view_check(req, view), issues);
	for (int no = 1; no <= l.n_remark; no++)
		for (const struct remark *r = l.remark; r < l.remark + l.n_remark; r++)
			if (r->no == no && r->issue && r->is_serious && is_unchanged(&l, texts, r))
				unchanged.no[unchanged.n++] = no;
	return unchanged;
}

/* ---- figures ---- */

static struct str without_prefix(struct str s, const char *prefix)
{
	return str_starts(s, prefix) ? str_sub(s, strlen(prefix), s.n) : (struct str){NULL, 0};
}

/* Returns the index of the first figure with the same text and source. */
static int first_figure(const struct layout *l, int i)
{
	const struct draft_figure *figure = l->figures.figure;
	const struct str text = l->view->text.text;

	for (int k = 0; k < i && k < DERIVED_FIGURES_MAX; k++)
		if (str_eq(span_text(text, figure[k].span), span_text(text, figure[i].span)) &&
		    str_eq(figure[k].source, figure[i].source) &&
		    figure[k].has_failed == figure[i].has_failed)
			return k;
	return i;
}

/* Returns an object with the critic's `derivation` and `supported` for figure @i, or NULL. */
static const struct json *account_of(const struct layout *l, int i)
{
	const struct draft_figure *figure = &l->figures.figure[i];
	const struct str text = l->figures.is_edit ? figure->draft_text
						   : span_text(l->view->text.text, figure->span);

	if (l->view->figure_row)
		return member_str(l->view->figure_row[i], "derivation").p ? l->view->figure_row[i]
									  : NULL;
	if (figure->source.p || !text.p)
		return NULL;
	return json_get(json_get(l->view->row, "accounts"), arena_str(l->req->a, text).p);
}

static const char *origin_of(const struct layout *l, int i)
{
	const struct json *found = account_of(l, i);
	const struct account account = {.supported = member_bool(found, "supported")};

	if (l->view->figure_row)
		return member_str(l->view->figure_row[i], "origin").p;
	return figure_origin(&l->figures, i, found ? &account : NULL);
}

/* A page does not list the built-in `today` among the variables, so it is a place of its own. */
static struct str source_of(const struct layout *l, int i)
{
	const struct str source = l->figures.figure[i].source;

	return l->view->job.today_variable && str_is(source, "variables." TODAY_VARIABLE)
		       ? STR_OF(TODAY_VARIABLE)
		       : source;
}

static bool is_copied(const struct draft_figure *figure)
{
	return figure->source.p && !figure->has_failed && !str_is(figure->source, CONFIRMED_SOURCE);
}

static void put_figure(struct layout *l, const char *key, int i)
{
	struct json_out *out = &l->req->data;
	const struct draft_figure *figure = &l->figures.figure[i];
	const struct str place = is_copied(figure) ? source_of(l, i) : str_c(NULL);
	const struct str variable = without_prefix(place, "variables.");
	const struct str source = without_prefix(place, "sources.");

	json_open(out, key, '{');
	json_put_int(out, "row", first_figure(l, i) + 1);
	json_put_str(out, "text", span_text(l->view->text.text, figure->span));
	request_put(l->req, "origin", origin_of(l, i));
	json_put_str(out, "formula", figure->formula);
	json_put_str(out, "variable_label", job_view_variable_label(l->req, l->view, variable));
	json_put_str(out, "source", source);
	json_put_str(out, "place", variable.p || source.p ? str_c(NULL) : place);
	json_put_bool(out, "is_derived", !place.p);
	request_put_json(l->req, "account", account_of(l, i));
	json_close(out, '}');
}

/* A copied figure needs no row, because it links to its passage. */
static void put_figures(struct layout *l)
{
	json_open(&l->req->data, "figures", '[');
	for (int i = 0; i < l->figures.n; i++)
		if (!is_copied(&l->figures.figure[i]) && first_figure(l, i) == i)
			put_figure(l, NULL, i);
	json_close(&l->req->data, ']');
}

/* ---- links to the job's data ---- */

static void find_passages(struct layout *l, const struct json *findings)
{
	l->citations = citations_list(l->req->a, l->view->text.text, &l->view->job.spec);
	l->sources = sources_new(l->req, l->view, &l->citations);
	l->citation_passage = arena_array(l->req->a, int, l->citations.n);
	l->figure_passage = arena_array(l->req->a, int, l->figures.n);
	sources_find_quotes(l->sources, findings);
	for (int i = 0; i < l->citations.n; i++)
		l->citation_passage[i] = sources_find_citation(l->sources, &l->citations.item[i]);
	for (int i = 0; i < l->figures.n; i++)
		l->figure_passage[i] = sources_find_figure(l->sources, &l->figures.figure[i]);
}

/* ---- text ---- */

/* Whether @span covers byte @at. Moves *end back to the next edge of the span. */
static bool covers(struct span span, int64_t at, int64_t *end)
{
	const int64_t edge = span.at <= at ? span_end(span) : span.at;

	if (edge > at && edge < *end)
		*end = edge;
	return span.at <= at && edge > at;
}

/* Returns the offset of byte @at in the current part, in the UTF-16 units of JavaScript. */
static int64_t offset_in_editor(struct layout *l, int64_t at)
{
	if (at < l->part.at + l->n_counted)
		l->n_counted = l->n_units = 0;
	for (; l->part.at + l->n_counted < at; l->n_counted++) {
		const uint8_t byte = (uint8_t)l->view->text.text.p[l->part.at + l->n_counted];

		l->n_units += ((byte & 0xC0) != 0x80) + (byte >= 0xF0);
	}
	return l->n_units;
}

/* Adds what the editor selects for a flag: its source and its offset. */
static void put_selection(struct layout *l, struct span flag)
{
	const struct span span = span_overlap(flag, l->part);
	const struct str text = l->view->text.text;

	json_put_int(&l->req->data, "selection_at", offset_in_editor(l, span.at));
	json_put_str(&l->req->data, "selection",
		     str_cut(span_text(text, span), SELECTION_BYTES_MAX));
}

static void put_pins(struct layout *l, int64_t at)
{
	json_open(&l->req->data, "pins", '[');
	for (; l->next_flag < l->n_flag && l->flag[l->next_flag].span.at <= at; l->next_flag++) {
		const struct flag *flag = &l->flag[l->next_flag];

		json_open(&l->req->data, NULL, '{');
		json_put_int(&l->req->data, "no", flag->remark->no);
		json_put_bool(&l->req->data, "is_first", flag->span.at == flag->remark->span.at);
		request_put(l->req, "tone", tone_of(flag->remark));
		if (flag->span.at == flag->remark->span.at)
			put_selection(l, flag->span);
		json_close(&l->req->data, '}');
	}
	json_close(&l->req->data, ']');
}

/* Moves past the changes that end by byte @at, and adds a run for each omission among them. */
static void put_omissions(struct layout *l, int64_t at)
{
	struct placed_changes *rest = &l->changes;

	for (; rest->n && span_end(rest->change->span) <= at; rest->n--, rest->change++) {
		if (!rest->change->deleted.p)
			continue;
		json_open(&l->req->data, NULL, '{');
		json_put_str(&l->req->data, "omitted", rest->change->deleted);
		json_close(&l->req->data, '}');
	}
}

/* Adds the run that begins at @at, and returns its end: the next edge of a change, flag, citation
 * or figure. If there is a text to be @shown in place of the source, the run ends at @end. */
static int64_t put_run(struct layout *l, int64_t at, int64_t end, struct str shown)
{
	const struct draft_figure *figure = l->figures.figure;
	const struct remark *worst = NULL;
	const struct citation *citation = l->citations.item;
	int passage_no = 0;

	if (shown.p && end > at)
		at = end - 1;
	put_omissions(l, at);
	json_open(&l->req->data, NULL, '{');
	json_put_bool(&l->req->data, "is_added",
		      l->changes.n && covers(l->changes.change->span, at, &end));
	json_open(&l->req->data, "flagged_by", '[');
	for (const struct flag *flag = l->flag; flag < l->flag + l->n_flag; flag++) {
		if (!covers(flag->span, at, &end))
			continue;
		json_put_int(&l->req->data, NULL, flag->remark->no);
		if (!worst || flag->remark->is_serious)
			worst = flag->remark;
	}
	json_close(&l->req->data, ']');
	while (l->next_citation < l->citations.n && span_end(citation[l->next_citation].span) <= at)
		l->next_citation++;
	if (l->next_citation < l->citations.n && covers(citation[l->next_citation].span, at, &end))
		passage_no = l->citation_passage[l->next_citation];
	while (l->next_figure < l->figures.n && span_end(figure[l->next_figure].span) <= at)
		l->next_figure++;
	if (!passage_no && l->next_figure < l->figures.n &&
	    (!worst || l->figure_passage[l->next_figure]) &&
	    covers(figure[l->next_figure].span, at, &end)) {
		put_figure(l, "figure", l->next_figure);
		passage_no = l->figure_passage[l->next_figure];
	} else {
		json_put_null(&l->req->data, "figure");
	}
	json_put_int(&l->req->data, "passage_no", passage_no);
	put_pins(l, at);
	if (passage_no)
		json_put_int(&l->req->data, "link_end", offset_in_editor(l, end));
	request_put(l->req, "tone", worst ? tone_of(worst) : NULL);
	json_put_str(&l->req->data, "run",
		     shown.p ? shown : span_text(l->view->text.text, span_between(at, end)));
	json_close(&l->req->data, '}');
	return end;
}

static void put_runs_of(void *layout, struct span span, struct str shown)
{
	if (shown.p)
		put_run(layout, span.at, span_end(span), shown);
	for (int64_t at = span.at; !shown.p && at < span_end(span);)
		at = put_run(layout, at, span_end(span), shown);
	put_omissions(layout, span_end(span));
}

static void put_runs(struct layout *l, struct span span)
{
	json_open(&l->req->data, "runs", '[');
	put_runs_of(l, span, str_c(NULL));
	json_close(&l->req->data, ']');
}

static void quote_markdown(struct layout *l)
{
	const struct str source = span_text(l->view->text.text, l->part);
	struct markdown_pieces rest = markdown_walk(l->req->a, source);

	for (const struct flag *flag = l->flag; flag < l->flag + l->n_flag; flag++) {
		struct span span = span_overlap(flag->remark->span, l->part);

		span.at -= l->part.at;
		if (span.n && flag->span.at == l->part.at + span.at)
			flag->remark->quote = rendering_quote(l->req->a, &rest, source, span);
	}
}

static int by_place(const void *left, const void *right)
{
	const struct span *x = left, *y = right;

	return (int)(x->at != y->at ? x->at - y->at : x->n - y->n);
}

static bool put_markdown(struct layout *l, struct frame frame)
{
	const int n_mark = l->n_flag + l->changes.n;
	struct span *mark = arena_array(l->req->a, struct span, n_mark);

	for (int i = 0; i < l->n_flag; i++)
		mark[i] = l->flag[i].span;
	for (int i = 0; i < l->changes.n; i++)
		mark[l->n_flag + i] = l->changes.change[i].span;
	qsort(mark, (size_t)n_mark, sizeof(*mark), by_place);
	if (l->n_flag)
		quote_markdown(l);
	return rendering_put(&(struct rendering){.req = l->req,
						 .text = l->view->text.text,
						 .field = l->part,
						 .frame = frame,
						 .mark = mark,
						 .n_mark = n_mark,
						 .put_runs = put_runs_of,
						 .context = l});
}

static bool is_heading(struct str line)
{
	struct str hashes;

	return str_part(&line, " ", &hashes) && line.n && hashes.n && str_only(hashes, "#");
}

/* Takes the next paragraph from *rest. It ends at a blank line, except in a Markdown code block,
 * and a Markdown heading is a paragraph of its own. */
static bool take_paragraph(struct str *rest, struct str *out)
{
	bool is_in_code = false;
	struct str line;

	*out = (struct str){NULL, 0};
	while (str_part(rest, "\n", &line)) {
		if (!str_trim(line).n && !is_in_code) {
			if (out->p)
				break;
			continue;
		}
		if (!out->p)
			out->p = line.p;
		out->n = (size_t)(line.p + line.n - out->p);
		is_in_code ^= str_starts(line, "```");
		if (is_heading(line) && out->p == line.p)
			break;
	}
	return out->p != NULL;
}

/* In plain text, Markdown is shown as written, because the recipient gets it that way. */
static const char *style_of(struct str paragraph)
{
	if (str_starts(paragraph, "```") || str_starts(paragraph, "|"))
		return "code";
	return is_heading(paragraph) ? "heading" : NULL;
}

static void put_paragraphs(struct layout *l, struct span part)
{
	struct str rest = span_text(l->view->text.text, part), paragraph;

	json_open(&l->req->data, "paragraphs", '[');
	while (take_paragraph(&rest, &paragraph)) {
		json_open(&l->req->data, NULL, '{');
		request_put(l->req, "style", style_of(paragraph));
		put_runs(l, span_of(l->view->text.text, paragraph));
		json_close(&l->req->data, '}');
	}
	if (l->changes.n) { /* the field is empty, or an omission follows its last paragraph */
		json_open(&l->req->data, NULL, '{');
		put_runs(l, (struct span){.at = span_end(part)});
		json_close(&l->req->data, '}');
	}
	json_close(&l->req->data, ']');
}

static void put_template(struct json_out *out, const char *key, struct str text)
{
	struct str paragraph;

	if (!str_trim(text).n) {
		json_put_null(out, key);
		return;
	}
	json_open(out, key, '{');
	json_put_str(out, "inline", text);
	json_open(out, "paragraphs", '[');
	while (take_paragraph(&text, &paragraph))
		json_put_str(out, NULL, str_trim(paragraph));
	json_close(out, ']');
	json_close(out, '}');
}

/* Estimates the editor's height, for browsers that cannot size it to its content. */
static int64_t count_rows(struct str text)
{
	struct str line;
	size_t n = ROWS_MIN;

	while (n < ROWS_MAX && str_part(&text, "\n", &line))
		n += 1 + line.n / ROW_BYTES;
	return n < ROWS_MAX ? (int64_t)n : ROWS_MAX;
}

static void begin_part(struct layout *l, int i)
{
	l->part = job_view_part(&l->view->text, i);
	l->n_counted = l->n_units = 0;
	l->changes = l->departures.part ? l->departures.part[i] : (struct placed_changes){.n = 0};
}

/* A subject, or a short field such as a verdict, is a line in the header. Returns whether it is. */
static bool put_part(struct layout *l, int i, const struct answer *typed)
{
	static const char *const bodies[] = {"body", "text", NULL};
	struct json_out *out = &l->req->data;
	const struct job_view *view = l->view;
	int n_part;
	const struct str name = profile_parts(view->profile, &n_part)[i];
	const struct span span = job_view_part(&view->text, i);
	const struct str value = span_text(typed->text, job_view_part(typed, i));
	const struct frame frame =
		output_frame_around(l->req->a, view->profile, &view->job, name, value);
	const bool is_body = str_among(name, bodies) >= 0;
	const bool is_short = !is_body && i < n_part - 1 && span.n > 0 && span.n <= LINE_BYTES_MAX;
	const bool is_markdown = view->text.text.p && profile_is_markdown(view->profile, name);
	const bool has_markup = is_markdown && (frame.before.n || frame.after.n ||
						str_has_any(value, "#&*<[\\_`~"));
	const bool is_line =
		(job_view_is_subject(name) || is_short) && !str_has(value, "\n") && !has_markup;

	begin_part(l, i);
	json_open(out, NULL, '{');
	json_put_str(out, "field", name);
	request_put(l->req, "label", job_view_label(l->req, view, name));
	json_put_bool(out, "is_line", is_line);
	json_put_bool(out, "is_fixed", false);
	json_put_bool(out, "is_body", is_body);
	put_template(out, "before", frame.before);
	put_template(out, "after", frame.after);
	json_put_str(out, "value", value);
	json_put_int(out, "rows", count_rows(value));
	if (is_line)
		put_runs(l, span);
	else if (!is_markdown || !put_markdown(l, frame))
		put_paragraphs(l, span);
	json_close(out, '}');
	return is_line;
}

/* Like put_part(), for a field that the template fixes. */
static bool put_fixed_part(struct layout *l, struct str name)
{
	struct json_out *out = &l->req->data;
	const struct frame frame = output_frame(l->req->a, l->view->profile, &l->view->job, name);
	const bool is_line = job_view_is_subject(name) && !str_has(frame.after, "\n");

	json_open(out, NULL, '{');
	request_put(l->req, "label", job_view_label(l->req, l->view, name));
	json_put_bool(out, "is_fixed", true);
	json_put_bool(out, "is_line", is_line);
	put_template(out, "before", frame.before);
	put_template(out, "after", frame.after);
	if (!is_line && profile_is_markdown(l->view->profile, name)) /* it is all in the tail */
		rendering_put(&(struct rendering){.req = l->req,
						  .text = STR(""),
						  .frame = frame,
						  .put_runs = put_runs_of,
						  .context = l});
	json_close(out, '}');
	return is_line;
}

/* ---- typed texts ---- */

/* Adds a note, unless the last one says the same there. */
static void add_note(struct notes *all, struct note note)
{
	const struct note last = all->n ? all->note[all->n - 1] : (struct note){0};

	if (note.node &&
	    !(last.node == note.node && last.no == note.no && str_eq(last.message, note.message)))
		all->note[all->n++] = note;
}

/* Returns a note for each remark. If @text is in a form, the failures and unconfirmed figures in
 * its @checks take the place of the draft's. */
static struct notes find_notes(const struct layout *l, const struct answer *text,
			       const struct failed_checks *checks)
{
	const struct json_node *root = values_root(text), *own = values_root(&l->view->text);
	const int n_failed = checks ? checks->n : 0, n_figure = checks ? checks->figures.n : 0;
	struct notes all = {arena_array(l->req->a, struct note,
					l->n_flag + n_failed * CHECK_SPANS_MAX + n_figure),
			    0};

	for (const struct flag *flag = l->flag; flag < l->flag + l->n_flag; flag++) {
		const struct remark *r = flag->remark;
		const struct json_node *node = json_node_at(own, flag->span.at);

		if (r->issue || !checks)
			add_note(&all,
				 (struct note){root == own ? node : values_counterpart(node, root),
					       r->no, tone_of(r),
					       r->failed ? r->failed->sentence[l->req->language]
							 : str_c(NULL),
					       r->issue});
	}
	for (int i = 0; i < n_failed; i++) {
		const struct failed_check *failed = &checks->failed[i];
		struct note note = {job_view_failed_value(l->req->a, root, failed), .tone = "bad",
				    .message = failed->sentence[l->req->language]};

		add_note(&all, note);
		for (int k = 1; k < failed->n_span; k++) {
			note.node = json_node_at(root, failed->span[k].at);
			add_note(&all, note);
		}
	}
	for (int i = 0; i < n_figure; i++) {
		const struct draft_figure *figure = &checks->figures.figure[i];
		const char *words = arena_str(l->req->a, span_text(text->text, figure->span)).p;

		if (figure->needs_confirmation)
			add_note(
				&all,
				(struct note){
					json_node_at(root, figure->span.at), .tone = "warn",
					.message = str_c(tr(
						l->req,
						"Confirm {figure}, which is not in the job’s data.",
						"figure", words, NULL))});
	}
	return all;
}

void job_view_put_form(struct ui_request *req, const struct job_view *view,
		       const struct json *issues, const struct answer *text,
		       struct failed_checks checks)
{
	struct layout l = {.req = req, .view = view};

	if (json_size(issues))
		find_remarks(&l, job_view_check(req, view), issues);
	form_put(req, view->profile, text, find_notes(&l, text, &checks));
}

/* The part of a container or an empty string is never shown, but its pins and omissions are. */
static void put_pins_only(struct layout *l)
{
	json_open(&l->req->data, "runs", '[');
	json_open(&l->req->data, NULL, '{');
	put_pins(l, span_end(l->part) - 1);
	json_close(&l->req->data, '}');
	put_omissions(l, span_end(l->part));
	json_close(&l->req->data, ']');
}

static void put_value(struct layout *l, struct notes notes, const struct json_node *node)
{
	struct json_out *out = &l->req->data;
	const int i = (int)(node - l->tree.root);
	const bool is_markdown = l->view->profile->format == OUTPUT_MARKDOWN &&
				 l->tree.described[i].role == VALUE_PROSE;

	begin_part(l, i);
	json_open(out, NULL, '{');
	json_put_str(out, "field", node->path);
	json_put_str(out, "label", values_label(&l->tree, node));
	json_put_bool(out, "is_root", !node->parent);
	json_put_bool(out, "is_item", node->parent && !node->key.p);
	json_put_bool(out, "is_group", node->n_child > 0);
	values_put_notes(l->req, notes, node, 1);
	if (!node->n_child && (!node->text.n || node->kind == JSON_NULL))
		request_put(l->req, "placeholder",
			    node->kind == JSON_NULL ? tr(l->req, "No value", NULL)
						    : tr(l->req, "Empty", NULL));
	if (!node->text.n || node->kind == JSON_NULL)
		put_pins_only(l);
	else if (!is_markdown || !put_markdown(l, (struct frame){.before.n = 0}))
		put_runs(l, node->span);
	json_close(out, '}');
	JSON_FOR_CHILDREN(child, node)
		put_value(l, notes, child);
	if (node->n_child)
		json_put_raw(out, NULL, STR_OF("{\"is_end\":true}"));
}

/* A template can print any value, so the members that have one are shown again, as released. */
static void put_templated(const struct layout *l)
{
	const struct profile *profile = l->view->profile;
	struct ui_request *req = l->req;
	const struct answer output = output_render(req->a, profile, &l->view->job, &l->view->text);

	json_open(&req->data, "templated", '[');
	for (int i = 0; i < profile->n_template; i++) {
		const struct str key = profile->template[i].field;
		const struct json_node *member = json_node_get(values_root(&output), key);

		if (!member)
			continue;
		json_open(&req->data, NULL, '{');
		request_put(req, "label", job_view_label(req, l->view, key));
		json_put_str(&req->data, "rendered", member->text);
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

/* Adds `values`, and `form` unless proposal_put_verdict() has added that of an edit. */
static void put_values(struct layout *l, struct failed_checks checks, bool has_form)
{
	const struct job_view *view = l->view;
	const struct answer text = l->tree.root ? view->text : form_blank(l->req, view->profile);

	json_open(&l->req->data, "values", '[');
	if (l->tree.root)
		put_value(l, find_notes(l, &text, NULL), l->tree.root);
	json_close(&l->req->data, ']');
	if (l->tree.root && view->profile->n_template)
		put_templated(l);
	if (!has_form)
		form_put(l->req, view->profile, &text, find_notes(l, &text, &checks));
}

/* ---- the whole output ---- */

/* Whether the text is likely to be higher than a screen. Markdown has many short lines. */
static bool is_long(const struct job_view *view)
{
	return view->text.text.n > LONG_BYTES || view->text.n_field > LONG_VALUES ||
	       (view->profile->format == OUTPUT_MARKDOWN &&
		str_count(view->text.text, '\n') > LONG_LINES);
}

/* Returns whether there is one. With `send`, the email may go to others than the job's customer. */
static bool put_recipient(struct ui_request *req, const struct job_view *view)
{
	if (format_is_document(view->profile))
		return false;

	const struct str own = job_view_variable(view, VARIABLE_EMAIL);
	const struct str to =
		view->profile->send ? email_recipients(req->a, view->profile, &view->job) : own;
	const struct str name =
		!to.p || str_eq(to, own) ? job_view_variable(view, VARIABLE_NAME) : str_c(NULL);

	json_put_str(&req->data, "to_name", name);
	json_put_str(&req->data, "to_email", to);
	json_put_bool(&req->data, "has_recipient", to.p || name.p);
	return to.p || name.p;
}

static void put_departures(struct layout *l, const struct answer *known)
{
	struct json_out *out = &l->req->data;

	l->departures = departures_find(l->req->a, l->view, &l->figures, known);
	json_open(out, "departures", '{');
	json_put_bool(out, "is_from_standard", known == l->view->job.standard_text);
	json_put_bool(out, "is_rewritten", l->departures.is_rewritten);
	json_put_int(out, "n_marked", l->departures.n);
	json_close(out, '}');
}

void job_view_put_output(struct ui_request *req, const struct job_view *view,
			 struct failed_checks checks, const struct json *findings,
			 const struct answer *known, const struct answer *typed)
{
	struct layout l = {.req = req, .view = view, .figures = checks.figures};
	int n_part;
	const struct str *name = profile_output_parts(view->profile, &n_part);

	if (view->profile->schema && view->text.text.p)
		l.tree = values_describe(req, view->profile, values_root(&view->text));
	find_remarks(&l, checks, json_get(findings, "open"));
	find_passages(&l, findings);
	json_open(&req->data, "output", '{');
	if (known && known->text.p && view->text.text.p)
		put_departures(&l, known);
	json_put_bool(&req->data, "is_standard",
		      str_is(member_str(json_get(view->row, "written"), "code"), "used"));
	bool has_header = put_recipient(req, view);

	json_put_bool(&req->data, "has_text", view->text.text.p != NULL);
	json_put_bool(&req->data, "is_edited",
		      job_view_is_edited(view) || (view->job.kept && view->job.kept->edit_no));
	json_put_bool(&req->data, "is_long", is_long(view));
	json_open(&req->data, "parts", '[');
	for (int i = 0, written = 0; !view->profile->schema && i < n_part; i++)
		has_header |= profile_fixes(view->profile, name[i])
				      ? put_fixed_part(&l, name[i])
				      : put_part(&l, written++, typed ? typed : &view->text);
	json_close(&req->data, ']');
	if (view->profile->schema)
		put_values(&l, checks, typed != NULL);
	json_put_bool(&req->data, "has_header", has_header);
	json_put_bool(&req->data, "has_remarks", l.n_remark > 0);
	json_put_int(&req->data, "n_remarks", l.n_remark);
	json_put_bool(&req->data, "has_several_remarks", l.n_remark > 1);
	put_remarks(&l);
	sources_put(l.sources);
	put_figures(&l);
	json_close(&req->data, '}');
}
