/*
 * ui/runs.c - splits a field into paragraphs, and these into plain, flagged and linked runs.
 * Flags can overlap each other and the figures, and can extend from one field into the next.
 * rendering.c splits a Markdown field instead. Departures from a known text are marked on top of
 * all that, with a run for each omission.
 */
#include "layout.h"

#include "base/text/text.h"
#include "core/job/output.h"

#include <stdlib.h>

enum { LINE_BYTES_MAX = 60, ROW_BYTES = 70, ROWS_MIN = 3, ROWS_MAX = 60 };
enum { SELECTION_BYTES_MAX = 4000 };

/* ---- figures ---- */

static struct str without_prefix(struct str s, const char *prefix)
{
	return str_starts(s, prefix) ? str_sub(s, strlen(prefix), s.n) : (struct str){nullptr, 0};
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
									  : nullptr;
	if (figure->source.p || !text.p)
		return nullptr;
	return json_get(json_get(l->view->row, "accounts"), arena_str(l->req->a, text).p);
}

static const char *origin_of(const struct layout *l, int i)
{
	const struct json *found = account_of(l, i);
	const struct account account = {.supported = member_bool(found, "supported")};

	if (l->view->figure_row)
		return member_str(l->view->figure_row[i], "origin").p;
	return figure_origin(&l->figures, i, found ? &account : nullptr);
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

static void put_figure(struct layout *l, struct template_data *out, const char *key, int i)
{
	const struct draft_figure *figure = &l->figures.figure[i];
	const struct str place = is_copied(figure) ? source_of(l, i) : str_c(nullptr);
	const struct str variable = without_prefix(place, "variables.");
	const struct str source = without_prefix(place, "sources.");
	struct template_data *item = template_add_object(out, key);

	template_add_int(item, "row", first_figure(l, i) + 1);
	template_add_text(item, "text", span_text(l->view->text.text, figure->span));
	template_add_chars(item, "origin", origin_of(l, i));
	template_add_text(item, "formula", figure->formula);
	template_add_text(item, "variable_label",
			  job_view_variable_label(l->req, l->view, variable));
	template_add_text(item, "source", source);
	template_add_text(item, "place", variable.p || source.p ? str_c(nullptr) : place);
	template_add_bool(item, "is_derived", !place.p);
	template_add_json(item, "account", account_of(l, i));
}

void runs_put_figures(struct layout *l, struct template_data *out)
{
	struct template_data *figures = template_add_list(out, "figures");

	for (int i = 0; i < l->figures.n; i++)
		if (!is_copied(&l->figures.figure[i]) && first_figure(l, i) == i)
			put_figure(l, figures, nullptr, i);
}

/* ---- links to the job's data ---- */

void runs_find_passages(struct layout *l, const struct json *findings)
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
static void put_selection(struct layout *l, struct template_data *pin, struct span flag)
{
	const struct span span = span_overlap(flag, l->part);
	const struct str text = l->view->text.text;

	template_add_int(pin, "selection_at", offset_in_editor(l, span.at));
	template_add_text(pin, "selection", str_cut(span_text(text, span), SELECTION_BYTES_MAX));
}

void runs_put_pins(struct layout *l, struct template_data *out, int64_t at)
{
	for (; l->next_flag < l->n_flag && l->flag[l->next_flag].span.at <= at; l->next_flag++) {
		const struct flag *flag = &l->flag[l->next_flag];
		struct template_data *pin = template_add_item(out, "pins");

		template_add_int(pin, "no", flag->remark->no);
		template_add_bool(pin, "is_first", flag->span.at == flag->remark->span.at);
		template_add_chars(pin, "tone", remark_tone(flag->remark));
		if (flag->span.at == flag->remark->span.at)
			put_selection(l, pin, flag->span);
	}
}

void runs_put_omissions(struct layout *l, struct template_data *runs, int64_t at)
{
	struct placed_changes *rest = &l->changes;

	for (; rest->n && span_end(rest->change->span) <= at; rest->n--, rest->change++)
		if (rest->change->deleted.p)
			template_add_text(template_add_object(runs, nullptr), "omitted",
					  rest->change->deleted);
}

/* Adds the first run of @span, and returns its end: the next edge of a change, flag, citation
 * or figure. If there is a text to be @shown in place of the source, it is all one run. */
static int64_t put_run(struct layout *l, struct template_data *runs, struct span span,
		       struct str shown)
{
	const struct draft_figure *figure = l->figures.figure;
	const struct remark *worst = nullptr;
	const struct citation *citation = l->citations.item;
	int passage_no = 0;

	if (shown.p && span.n > 0) /* its last byte decides how it is marked */
		span = (struct span){span_end(span) - 1, 1};
	runs_put_omissions(l, runs, span.at);

	struct template_data *run = template_add_object(runs, nullptr);
	struct template_data *flagged_by = template_add_list(run, "flagged_by");

	template_add_bool(run, "is_added",
			  l->changes.n && split_run(&span, l->changes.change->span));
	for (const struct flag *flag = l->flag; flag < l->flag + l->n_flag; flag++) {
		if (!split_run(&span, flag->span))
			continue;
		template_add_int(flagged_by, nullptr, flag->remark->no);
		if (!worst || flag->remark->is_serious)
			worst = flag->remark;
	}
	while (l->next_citation < l->citations.n &&
	       span_end(citation[l->next_citation].span) <= span.at)
		l->next_citation++;
	if (l->next_citation < l->citations.n &&
	    split_run(&span, citation[l->next_citation].span)) {
		passage_no = l->citation_passage[l->next_citation];
		if (!passage_no)
			template_add_int(run, "lookup_cursor", span_end(span) - l->part.at);
	}
	while (l->next_figure < l->figures.n && span_end(figure[l->next_figure].span) <= span.at)
		l->next_figure++;
	if (!passage_no && l->next_figure < l->figures.n &&
	    (!worst || l->figure_passage[l->next_figure]) &&
	    split_run(&span, figure[l->next_figure].span)) {
		put_figure(l, run, "figure", l->next_figure);
		passage_no = l->figure_passage[l->next_figure];
	} else {
		template_add_json(run, "figure", nullptr);
	}
	template_add_int(run, "passage_no", passage_no);
	runs_put_pins(l, run, span.at);
	template_add_chars(run, "tone", worst ? remark_tone(worst) : nullptr);
	template_add_text(run, "run", shown.p ? shown : span_text(l->view->text.text, span));
	return span_end(span);
}

static void put_runs_of(void *layout, struct template_data *runs, struct span span,
			struct str shown)
{
	if (shown.p)
		put_run(layout, runs, span, shown);
	for (int64_t at = span.at; !shown.p && at < span_end(span);)
		at = put_run(layout, runs, span_between(at, span_end(span)), shown);
	runs_put_omissions(layout, runs, span_end(span));
}

void runs_put(struct layout *l, struct template_data *out, struct span span)
{
	put_runs_of(l, template_add_list(out, "runs"), span, str_c(nullptr));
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

bool runs_put_markdown(struct layout *l, struct template_data *out, struct frame frame)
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
	return rendering_put(out, &(struct rendering){.req = l->req,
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

	*out = (struct str){nullptr, 0};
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
	return out->p != nullptr;
}

/* In plain text, Markdown is shown as written, because the recipient gets it that way. */
static const char *style_of(struct str paragraph)
{
	if (str_starts(paragraph, "```") || str_starts(paragraph, "|"))
		return "code";
	return is_heading(paragraph) ? "heading" : nullptr;
}

static void put_paragraphs(struct layout *l, struct template_data *out, struct span part)
{
	struct str rest = span_text(l->view->text.text, part), paragraph;

	while (take_paragraph(&rest, &paragraph)) {
		struct template_data *item = template_add_item(out, "paragraphs");

		template_add_chars(item, "style", style_of(paragraph));
		runs_put(l, item, span_of(l->view->text.text, paragraph));
	}
	if (l->changes.n) /* the field is empty, or an omission follows its last paragraph */
		runs_put(l, template_add_item(out, "paragraphs"),
			 (struct span){.at = span_end(part)});
}

static void put_template(struct template_data *out, const char *key, struct str text)
{
	struct str paragraph;

	if (!str_trim(text).n) {
		template_add_json(out, key, nullptr);
		return;
	}

	struct template_data *template = template_add_object(out, key);
	struct template_data *paragraphs = template_add_list(template, "paragraphs");

	template_add_text(template, "inline", text);
	while (take_paragraph(&text, &paragraph))
		template_add_text(paragraphs, nullptr, str_trim(paragraph));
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

void runs_begin_part(struct layout *l, int i)
{
	l->part = job_view_part(&l->view->text, i);
	l->n_counted = l->n_units = 0;
	l->changes = l->departures.part ? l->departures.part[i] : (struct placed_changes){.n = 0};
}

bool runs_put_part(struct layout *l, struct template_data *parts, int i, const struct answer *typed)
{
	static const char *const bodies[] = {"body", "text", nullptr};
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
	struct template_data *part = template_add_object(parts, nullptr);

	runs_begin_part(l, i);
	template_add_text(part, "field", name);
	template_add_chars(part, "label", job_view_label(l->req, view, name));
	template_add_bool(part, "is_line", is_line);
	template_add_bool(part, "is_fixed", false);
	template_add_bool(part, "is_body", is_body);
	put_template(part, "before", frame.before);
	put_template(part, "after", frame.after);
	template_add_text(part, "value", value);
	template_add_int(part, "rows", count_rows(value));
	if (is_line)
		runs_put(l, part, span);
	else if (!is_markdown || !runs_put_markdown(l, part, frame))
		put_paragraphs(l, part, span);
	return is_line;
}

bool runs_put_fixed_part(struct layout *l, struct template_data *parts, struct str name)
{
	const struct frame frame = output_frame(l->req->a, l->view->profile, &l->view->job, name);
	const bool is_line = job_view_is_subject(name) && !str_has(frame.after, "\n");
	struct template_data *part = template_add_object(parts, nullptr);

	template_add_chars(part, "label", job_view_label(l->req, l->view, name));
	template_add_bool(part, "is_fixed", true);
	template_add_bool(part, "is_line", is_line);
	put_template(part, "before", frame.before);
	put_template(part, "after", frame.after);
	if (!is_line && profile_is_markdown(l->view->profile, name)) /* it is all in the tail */
		rendering_put(part, &(struct rendering){.req = l->req,
							.text = STR(""),
							.frame = frame,
							.put_runs = put_runs_of,
							.context = l});
	return is_line;
}
