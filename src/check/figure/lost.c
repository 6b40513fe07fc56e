/*
 * check/figure/lost.c - lists the links, figures and values that a new version of a text has lost.
 */
#include "mention.h"

#include "check/check.h"

struct losses {
	struct mentions before, after;
	struct str *lost;
	int n;
};

enum { LOSSES_MAX = 100 };

static void add_loss(struct losses *l, struct str written)
{
	if (l->n < LOSSES_MAX && l->after.work <= l->after.work_max &&
	    !str_row(written, l->lost, l->n))
		l->lost[l->n++] = written;
}

/* Returns where the text has @value as it is, apart from case and accents, or an absent string. */
static struct str find_verbatim(struct mentions *m, struct str value)
{
	const struct scanner *s = &m->scanner;

	if (!mentions_afford(m, (int64_t)s->plain.n + SCAN_BYTE_WORK * (int64_t)value.n))
		return str_c(NULL);
	value = locale_plain(s->arena, value, NULL);
	for (int64_t at = 0; (at = str_find(s->plain, value, (size_t)at)) >= 0;
	     at += (int64_t)value.n) {
		const size_t end = (size_t)at + value.n;

		if (!is_inside_word(s, (size_t)at) && !is_inside_word(s, end))
			return span_text(s->text, original_span(s, (size_t)at, end));
	}
	return str_c(NULL);
}

static void find_lost_links(struct losses *l, struct arena *a)
{
	struct link_finder finder = {a, l->before.scanner.text, .work_max = CHECK_WORK_MAX};

	for (struct link link; link_next(&finder, &link);) {
		const struct str written = span_text(finder.text, link.span);

		scanner_hide(&l->before.scanner, link.span);
		if (!find_verbatim(&l->after, written).p)
			add_loss(l, written);
	}
}

static void find_lost_figures(struct losses *l)
{
	struct scanner *s = &l->before.scanner;

	for (struct scanned f; mentions_afford(&l->before, FIGURE_WORK) && scan_next(s, &f);) {
		bool is_kept = false;

		for (int i = 0; i < f.n_reading && !is_kept; i++)
			is_kept = (i == 0 || !f.reading[i].is_guess) &&
				  mentions_have(&l->after, &f.reading[i]);
		if (!is_kept)
			add_loss(l, span_text(s->text, f.span));
	}
}

/* Typed values are figures, and have been dealt with. */
static void find_lost_value(struct losses *l, const struct variable *v)
{
	if (v->exact.p || v->value.n > MENTION_BYTES_MAX)
		return;

	const struct str written = find_verbatim(&l->before, v->value);

	if ((written.p || mention_of(&l->before, v) == MENTIONED) &&
	    !find_verbatim(&l->after, v->value).p && mention_of(&l->after, v) != MENTIONED &&
	    (written.p || v->type == VARIABLE_NAME))
		add_loss(l, written.p ? written : v->value);
}

const struct str *figures_lost(struct arena *a, const struct job_spec *spec, struct str before,
			       struct str after, int *n)
{
	struct arena *scratch = arena_new();
	const struct vocabulary *vocabulary = locale_vocabulary(spec->locale);
	struct losses l = {mentions_of(scratch, vocabulary, before, CHECK_WORK_MAX),
			   mentions_of(scratch, vocabulary, after, CHECK_WORK_MAX),
			   .lost = arena_array(a, struct str, LOSSES_MAX)};

	find_lost_links(&l, scratch);
	find_lost_figures(&l);
	for (int i = 0; i < spec->n_variable; i++)
		find_lost_value(&l, &spec->variable[i]);
	arena_free(scratch);
	*n = l.n;
	return l.lost;
}
