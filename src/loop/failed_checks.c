/*
 * loop/failed_checks.c - runs the loop's checks on text that a reviewer views or edits, and
 * converts each failure to spans and an explanation.
 */
#include "loop/failed_checks.h"

#include "loop/history.h"

#include <sys/param.h>

static void set_spans(struct arena *a, const struct draft *draft, const struct check_result *result,
		      struct failed_check *out)
{
	const struct field *field = str_row(result->check->field, draft->field, draft->n_field);
	const int64_t part_bytes = field ? field->n : (int64_t)draft->text.n;

	if (result->local && result->n_span > 0) {
		out->span = result->span;
		out->n_span = MIN(result->n_span, CHECK_SPANS_MAX);
	} else if (result->at >= 0 && result->n > 0 && result->n < part_bytes) {
		struct span *span = arena_alloc(a, sizeof(*span));

		*span = (struct span){result->at, result->n};
		out->span = span;
		out->n_span = 1;
	}
}

static struct failed_checks run_checks(struct arena *a, const struct profile *profile,
				       const struct job *job, const struct answer *text,
				       bool is_edit)
{
	const struct history history = {.arena = a, .profile = profile, .job = job};
	struct draft draft = {.text = text->text,
			      .field = text->field,
			      .n_field = text->n_field,
			      .is_edit = is_edit};

	history_check_draft(&history, &draft);
	struct failed_check *failed = arena_array(a, struct failed_check, draft.n_failed);
	const struct failed_checks all = {
		.failed = failed,
		.n = draft.n_failed,
		.n_hard = draft.n_hard_failed,
		.figures = draft.figures,
		.skipped = check_skipped_names(a, draft.result, draft.n_result)};
	for (const struct check_result *result = draft.result;
	     result < draft.result + draft.n_result; result++) {
		if (result->status != CHECK_FAILED)
			continue;
		*failed = (struct failed_check){.check = result->check,
						.hard = check_is_hard(result)};
		set_spans(a, &draft, result, failed);
		for (int language = 0; language < N_LANGUAGES; language++)
			failed->sentence[language] =
				check_sentence(a, result, &job->spec, draft.text, failed->span,
					       failed->n_span, language == LANG_JA);
		failed++;
	}
	return all;
}

struct failed_checks failed_checks_of(struct arena *a, const struct profile *profile,
				      const struct job *job, const struct answer *text)
{
	return run_checks(a, profile, job, text, false);
}

struct failed_checks failed_checks_of_edit(struct arena *a, const struct profile *profile,
					   const struct job *job, const struct answer *text)
{
	return run_checks(a, profile, job, text, true);
}
