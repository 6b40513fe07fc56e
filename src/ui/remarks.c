/*
 * ui/remarks.c - numbers the failed checks and the issues of a text, finds the spans that they
 * flag, and tells which issues an edit leaves as they are.
 */
#include "layout.h"

#include "base/text/text.h"
#include "core/job/anchor.h"
#include "core/loop/format.h"
#include "items.h"

#include <stdlib.h>
#include <sys/param.h>

enum { QUOTE_BYTES_MAX = 300, REMARK_LINKS_MAX = 8 };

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

void remarks_find(struct layout *l, struct failed_checks checks, const struct json *issues)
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

const char *remark_tone(const struct remark *remark)
{
	return remark->is_serious ? "bad" : "warn";
}

/* Offers to delete the sentences around a span, unless nothing would be left of the field. */
static void put_deletion(struct layout *l, struct template_data *out, struct span span)
{
	int n_part;
	const struct str *name = profile_parts(l->view->profile, &n_part);
	const struct answer *text = &l->view->text;
	const struct span sentence = anchor_sentence(text->text, span);

	for (int i = 0; i < (l->tree.root ? text->n_field : n_part); i++) {
		const struct span part = job_view_part(text, i);

		if (span_overlap(sentence, part).n != sentence.n || sentence.n == part.n ||
		    (l->tree.root && l->tree.described[i].role != VALUE_PROSE))
			continue;

		struct template_data *deletion = template_add_object(out, "deletion");

		template_add_text(deletion, "field", l->tree.root ? text->field[i].name : name[i]);
		template_add_text(deletion, "sentence", span_text(l->view->text.text, sentence));
		template_add_int(deletion, "at", span.at);
		template_add_int(deletion, "length", span.n);
		return;
	}
}

static void put_link(struct template_data *out, struct str text, int passage_no)
{
	struct template_data *link = template_add_item(out, "source_links");

	template_add_text(link, "text", text);
	template_add_int(link, "passage_no", passage_no);
}

/* Repeats the links of a flagged claim, because an editor has none. The claim may also rest on a
 * citation elsewhere in its paragraph, and the critic may name yet another source. */
static void put_links(struct layout *l, struct template_data *out, const struct remark *remark)
{
	const struct job_spec *spec = &l->view->job.spec;
	const struct str text = l->view->text.text, named = member_str(remark->issue, "source");
	const int nearest = citations_choose(&l->citations, remark->span, ALL_SOURCES, REACH_LINE);
	source_set linked = 0;

	for (int i = 0, n = 0; i < l->citations.n && n < REMARK_LINKS_MAX; i++) {
		const struct citation *citation = &l->citations.item[i];

		if (!l->citation_passage[i] || !span_overlap(citation->sentence, remark->span).n)
			continue;
		/* The link keeps to the draft's pages during an edit, so it names them. */
		put_link(out,
			 str_trim(arena_printf(l->req->a, "%.*s %.*s",
					       STR_ARG(spec->sources[citation->source].id),
					       STR_ARG(span_text(text, citation->pages)))),
			 l->citation_passage[i]);
		linked |= (source_set)1 << citation->source;
		n++;
	}
	for (int i = 0; i < spec->n_source; i++)
		if (!(linked >> i & 1) &&
		    (i == nearest || spec->n_source == 1 || str_eq(named, spec->sources[i].id)))
			put_link(out, spec->sources[i].id,
				 sources_find_claim(l->sources, i,
						    anchor_sentence(text, remark->span)));
	for (int i = 0, n = 0; i < l->figures.n && n < REMARK_LINKS_MAX; i++) {
		const struct span figure = l->figures.figure[i].span;

		if (!l->figure_passage[i] || !span_overlap(figure, remark->span).n)
			continue;
		put_link(out, span_text(text, figure), l->figure_passage[i]);
		n++;
	}
}

static void put_remark(struct layout *l, struct template_data *out, const struct remark *remark)
{
	const struct json_node *node = l->tree.root && remark->span.n
					       ? json_node_at(l->tree.root, remark->span.at)
					       : nullptr;
	const struct span quoted =
		node ? span_overlap(remark->span,
				    (struct span){node->span.at, (int64_t)node->text.n})
		     : remark->span;
	const struct str quote =
		remark->quote.p ? remark->quote : span_text(l->view->text.text, quoted);
	struct template_data *item = template_add_item(out, "remarks");

	template_add_int(item, "no", remark->no);
	template_add_chars(item, "key",
			   remark->no < 10 ? format_count(l->req, remark->no) : nullptr);
	template_add_chars(item, "tone", remark_tone(remark));
	template_add_bool(item, "is_serious", remark->is_serious);
	template_add_bool(item, "is_flagged", node || quote.n);
	if (node && node->parent)
		template_add_text(item, "value_label", values_place(&l->tree, node));
	template_add_text(item, "quote", str_cut(quote, QUOTE_BYTES_MAX));
	template_add_json(item, "issue", remark->issue);
	if (remark->failed) {
		template_add_text(item, "check", remark->failed->check->name);
		template_add_chars(
			item, "message",
			job_view_check_message(l->req, l->view, &l->view->text, remark->failed));
	}
	if (quote.n)
		put_deletion(l, item, remark->span);
	if (node && items_at(l->view, node).names)
		template_add_text(item, "item_path", node->path);
	else if (quote.n && l->view->job.spec.n_source)
		put_links(l, item, remark);
}

void remarks_put(struct layout *l, struct template_data *out)
{
	for (int no = 1; no <= l->n_remark; no++)
		for (int i = 0; i < l->n_remark; i++)
			if (l->remark[i].no == no)
				put_remark(l, out, &l->remark[i]);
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
		return new != nullptr && str_eq(old->json, new->json);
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

	remarks_find(&l, job_view_check(req, view), issues);
	for (int no = 1; no <= l.n_remark; no++)
		for (const struct remark *r = l.remark; r < l.remark + l.n_remark; r++)
			if (r->no == no && r->issue && r->is_serious && is_unchanged(&l, texts, r))
				unchanged.no[unchanged.n++] = no;
	return unchanged;
}
