/*
 * core/loop/prompt/figure_lists.c - gathers a draft's derived, copied and lost figures for the
 * critic.
 *
 * A figure's context is an exact quote, without markers or ellipses, because critics copy their
 * snippets from it. The size of each list is bounded, whatever the draft.
 */
#include "rendering.h"

#include "base/text/text.h"
#include "core/check/evidence.h"

#include <ctype.h>
#include <sys/param.h>

enum {
	CONTEXTS_MAX = 3,   /* per figure */
	CONTEXT_BYTES = 60, /* on each side of it */
	QUOTE_BYTES_MAX = 300,
	LOST_MAX = 100,
	COPIED_MAX = 40,
	NAMES_MAX = 3, /* per copied figure */
};

static bool is_line_break(int32_t c)
{
	return c == '\n' || c == '\r';
}

/* Quotes on one line, so that the draft cannot forge an item. */
static struct str quote_of(struct arena *a, struct str text)
{
	text = str_cut(text, QUOTE_BYTES_MAX);

	char *quote = arena_alloc(a, text.n);

	for (size_t i = 0; i < text.n; i++)
		quote[i] = is_line_break(text.p[i]) ? ' ' : text.p[i];
	return (struct str){quote, text.n};
}

/* Widens @span within its line, by whole words. */
static struct str context_of(struct str text, struct span span)
{
	const size_t at = (size_t)span.at, end = (size_t)span_end(span);
	size_t from = at, to = end;

	while (from > 0 && at - from < CONTEXT_BYTES && !is_line_break(text.p[from - 1]))
		text_before(text, &from);
	while (from < at && text_in_word(text, from))
		text_next(text, &from);
	while (to < text.n && to - end < CONTEXT_BYTES && !is_line_break(text.p[to]))
		text_next(text, &to);
	while (to > end && text_in_word(text, to))
		text_before(text, &to);
	return text_trim(str_sub(text, from, to - from));
}

/* @first is the figure's first occurrence. Returns whether any of them is proposed. */
static bool add_figure(const struct rendering *r, struct template_data *list,
		       const struct draft_figure *first)
{
	const struct draft *draft = r->draft;
	const struct draft_figure *end = draft->figures.figure + draft->figures.n;
	struct template_data *item = template_add_object(list, nullptr);
	struct template_data *contexts = template_add_list(item, "contexts");
	struct str shown[CONTEXTS_MAX];
	int n_shown = 0, n_omitted = 0;
	bool is_proposed = false;

	template_add_int(item, "no", first->no);
	template_add_str(item, "text", quote_of(r->a, span_text(draft->text, first->span)));
	template_add_str(item, "formula", first->formula);
	template_add_str(item, "exact", first->exact);
	for (const struct draft_figure *figure = first; figure < end; figure++) {
		if (figure->no != first->no)
			continue;
		is_proposed |= figure->is_proposed;
		if (n_shown == CONTEXTS_MAX) {
			n_omitted++;
			continue;
		}

		const struct str context = prompt_with_path(r->a, draft, figure->span.at,
							    context_of(draft->text, figure->span));

		if (str_row(context, shown, n_shown))
			continue;
		shown[n_shown++] = context;
		template_add_str(contexts, nullptr, quote_of(r->a, context));
	}
	template_add_int(item, "more", n_omitted);
	template_add_bool(item, "proposed", is_proposed);
	return is_proposed;
}

static void add_unstated_results(const struct rendering *r, struct template_data *data)
{
	struct template_data *list = template_add_list(data, "unstated_results");
	const struct calculations *all = &r->draft->calculations;

	for (const struct calculation *c = all->item; c < all->item + all->n; c++)
		if (c->is_unstated)
			template_add_str(list, nullptr,
					 quote_of(r->a, arena_printf(r->a, "%s = %s", c->figure.p,
								     c->formula.p)));
}

void add_derived_figures(const struct rendering *r, struct template_data *data)
{
	struct template_data *list = template_add_list(data, "derived_figures");
	const struct draft_figures *all = &r->draft->figures;
	bool has_formula = false, has_exact = false, has_proposal = false;
	int next_no = 1; /* numbers first appear in ascending order */

	for (const struct draft_figure *f = all->figure; f < all->figure + all->n; f++) {
		if (f->no != next_no || !figure_is_asked(all, next_no++))
			continue;
		has_proposal |= add_figure(r, list, f);
		has_formula |= f->formula.p != nullptr;
		has_exact |= f->exact.p != nullptr;
	}
	template_add_bool(data, "has_formula", has_formula);
	template_add_bool(data, "has_exact", has_exact);
	template_add_bool(data, "has_proposal", has_proposal);
	template_add_bool(data, "has_sources", r->job->spec.n_source > 0);
	add_unstated_results(r, data);
}

/* Returns the variable that a number, an amount or a date was copied from, or NULL. In a string, a
 * word with letters is a code or a link, which nobody mistakes for another. */
static const struct variable *variable_of(const struct job_spec *spec, struct str source,
					  struct str text)
{
	if (!str_starts(source, "variables."))
		return nullptr;

	const struct str name = str_sub(source, strlen("variables."), source.n);
	const struct variable *v = str_row(name, spec->variable, spec->n_variable);
	bool has_letter = false;

	for (size_t i = 0; i < text.n; i++)
		has_letter |= isalpha((unsigned char)text.p[i]) != 0;
	return v && (v->exact.p || !has_letter || str_has(text, " ")) ? v : nullptr;
}

/* The job's evidence keeps only the first variable with a figure, so each gets its own. */
static struct evidence **evidence_of_each(struct arena *a, const struct job_spec *spec)
{
	struct evidence **each = arena_array(a, struct evidence *, spec->n_variable);
	struct job_spec *one = arena_array(a, struct job_spec, spec->n_variable);

	for (int i = 0; i < spec->n_variable; i++) {
		one[i] = (struct job_spec){
			.locale = spec->locale, .variable = &spec->variable[i], .n_variable = 1};
		each[i] = evidence_new(a, &one[i]);
	}
	return each;
}

/* The check names only the variable @v, and the writer may have meant another with that figure. */
static struct str names_of(struct arena *a, const struct job_spec *spec, struct evidence **each,
			   const struct variable *v, struct str figure)
{
	struct str names = quote_of(a, variable_label(v));

	for (int i = 0, n = 1; i < spec->n_variable; i++) {
		const struct variable *other = &spec->variable[i];

		if (other == v ||
		    (!str_eq(other->value, v->value) && !figure_is_copied(a, each[i], figure)))
			continue;
		if (n++ == NAMES_MAX)
			return arena_printf(a, "%.*s, …", STR_ARG(names));
		names = arena_printf(a, "%.*s, %.*s", STR_ARG(names),
				     STR_ARG(quote_of(a, variable_label(other))));
	}
	return names;
}

void add_copied_figures(const struct rendering *r, struct template_data *data)
{
	struct template_data *list = template_add_list(data, "copied_figures");
	const struct draft_figures *all = &r->draft->figures;
	struct evidence **each = evidence_of_each(r->a, &r->job->spec);
	struct str shown[COPIED_MAX];
	int n = 0;

	for (const struct draft_figure *f = all->figure; f < all->figure + all->n; f++) {
		const struct str text = span_text(r->draft->text, f->span);
		const struct variable *v = str_row(text, shown, n)
						   ? nullptr
						   : variable_of(&r->job->spec, f->source, text);

		if (!v)
			continue;
		if (n == COPIED_MAX) {
			template_add_bool(data, "more_copied", true);
			return;
		}
		struct template_data *item = template_add_object(list, nullptr);

		shown[n++] = text;
		template_add_str(item, "text", quote_of(r->a, text));
		template_add_str(item, "names", names_of(r->a, &r->job->spec, each, v, text));
	}
}

void add_lost_figures(const struct rendering *r, struct template_data *data)
{
	struct template_data *list = template_add_list(data, "lost_figures");
	const int n_shown = MIN(r->draft->n_lost, LOST_MAX);

	for (int i = 0; i < n_shown; i++)
		template_add_str(list, nullptr, quote_of(r->a, r->draft->lost[i]));
	template_add_int(data, "more_lost", r->draft->n_lost - n_shown);
}
