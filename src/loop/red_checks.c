/*
 * Runs the loop's checks on a text that a person reads or writes.
 * Turns each red result into places and a sentence for readers.
 */
#include "loop/red_checks.h"

#include "loop/history.h"

static void find_places(struct arena *a, const struct job *job, const struct draft *d,
			const struct check_result *r, int64_t *work, struct red_check *out)
{
	const struct field *f = str_row(r->check->field, d->field, d->n_field);
	const struct span part = f ? (struct span){f->at, f->n} : span_of(d->text, d->text);
	struct span *place = arena_array(a, struct span, CHECK_PLACES_MAX);

	out->place = place;
	if (r->local)
		out->n_place = check_places(r, &job->brief, d->text, part, work, place);
	if (out->n_place == 0 && r->at >= 0 && r->n > 0 && r->n < part.n)
		place[out->n_place++] = (struct span){r->at, r->n};
}

struct red_checks red_checks_of(struct arena *a, const struct profile *profile,
				const struct job *job, const struct answer *text)
{
	const struct history h = {.arena = a, .profile = profile, .job = job};
	struct draft d = {.text = text->text, .field = text->field, .n_field = text->n_field};
	int64_t work = 0;

	history_check_draft(&h, &d);
	struct red_check *red = arena_array(a, struct red_check, d.n_failed);
	const struct red_checks all = {.red = red, .n = d.n_failed, .n_hard = d.n_hard_failed};
	for (const struct check_result *r = d.result; r < d.result + d.n_result; r++) {
		if (r->ok)
			continue;
		*red = (struct red_check){.check = r->check, .hard = check_is_hard(r)};
		find_places(a, job, &d, r, &work, red);
		for (int language = 0; language < N_LANGUAGES; language++)
			red->sentence[language] =
				check_sentence(a, r, &job->brief, d.text, red->place, red->n_place,
					       language == LANG_JA);
		red++;
	}
	return all;
}
