/*
 * core/check/figure/lost.c - lists the links, figures and values that a new version of a text has
 * lost.
 */
#include "mention.h"

#include "core/check/figure.h"
#include "core/check/link.h"

struct losses {
	struct mentions before, after;
	struct str *lost;
	int n;
	size_t searches_left;
};

enum { LOSSES_MAX = 100 };
/* Each search reads the texts again. The list is only a hint, so long texts get part of it. */
enum { SEARCHED_BYTES_MAX = 16 << 20 };

static bool may_search(struct losses *l)
{
	if (l->searches_left == 0)
		return false;
	l->searches_left--;
	return true;
}

static void add_loss(struct losses *l, struct str written)
{
	if (l->n < LOSSES_MAX && !str_row(written, l->lost, l->n))
		l->lost[l->n++] = written;
}

/* Returns where the text has @value as it is, apart from case and accents, or an absent string. */
static struct str find_verbatim(struct mentions *m, struct str value)
{
	const struct scanner *s = &m->scanner;

	value = locale_plain(s->arena, value, nullptr);
	for (int64_t at = 0; (at = str_find(s->plain, value, (size_t)at)) >= 0;
	     at += (int64_t)value.n) {
		const size_t end = (size_t)at + value.n;

		if (!is_inside_word(s, (size_t)at) && !is_inside_word(s, end))
			return span_text(s->text, original_span(s, (size_t)at, end));
	}
	return str_c(nullptr);
}

static void find_lost_links(struct losses *l, struct arena *a)
{
	struct link_finder finder = {.arena = a, .text = l->before.scanner.text};

	for (struct link link; link_next(&finder, &link) && may_search(l);) {
		const struct str written = span_text(finder.text, link.span);

		scanner_hide(&l->before.scanner, link.span);
		if (!find_verbatim(&l->after, written).p)
			add_loss(l, written);
	}
}

static void find_lost_figures(struct losses *l)
{
	struct scanner *s = &l->before.scanner;

	for (struct scanned f; scan_next(s, &f) && may_search(l);) {
		bool is_kept = false;

		for (int i = 0; i < f.n_interpretation && !is_kept; i++)
			is_kept = (i == 0 || !f.interpretation[i].is_guess) &&
				  mentions_have(&l->after, &f.interpretation[i]);
		if (!is_kept)
			add_loss(l, span_text(s->text, f.span));
	}
}

/* Typed values are figures, and have been dealt with. */
static void find_lost_value(struct losses *l, const struct variable *v)
{
	if (v->exact.p || v->type == VARIABLE_BOOLEAN || v->value.n > MENTION_BYTES_MAX ||
	    !may_search(l))
		return;

	const struct str written = find_verbatim(&l->before, v->value);

	if ((written.p || mention_of(&l->before, v) == MENTIONED) &&
	    !find_verbatim(&l->after, v->value).p && mention_of(&l->after, v) != MENTIONED &&
	    (written.p || v->type == VARIABLE_NAME))
		add_loss(l, written.p ? written : v->value);
}

const struct str *figures_lost(struct arena *a, const struct job_spec *spec,
			       struct figure_text before, struct figure_text after, int *n)
{
	struct arena *scratch = arena_new();
	const struct vocabulary *vocabulary = locale_vocabulary(spec->locale);
	struct losses l = {mentions_of(scratch, vocabulary, before.text),
			   mentions_of(scratch, vocabulary, after.text),
			   .lost = arena_array(a, struct str, LOSSES_MAX),
			   .searches_left =
				   SEARCHED_BYTES_MAX / (before.text.n + after.text.n + 1)};

	l.before.scanner.numbers = before.numbers;
	l.after.scanner.numbers = after.numbers;
	find_lost_links(&l, scratch);
	scanner_hide_citations(&l.before.scanner, spec);
	find_lost_figures(&l);
	for (int i = 0; i < spec->n_variable; i++)
		find_lost_value(&l, &spec->variable[i]);
	arena_free(scratch);
	*n = l.n;
	return l.lost;
}
