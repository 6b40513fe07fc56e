/*
 * loop/failed_checks.c - runs the loop's checks on text that a reviewer views or edits, and
 * converts each failure to spans and an explanation.
 */
#include "loop/failed_checks.h"

#include "loop/history.h"

static void find_spans(struct arena *a, const struct job *job, const struct draft *draft,
		       const struct check_result *result, int64_t *work, struct failed_check *out)
{
	const struct field *field = str_row(result->check->field, draft->field, draft->n_field);
	const struct span part =
		field ? (struct span){field->at, field->n} : span_of(draft->text, draft->text);
	struct span *span = arena_array(a, struct span, CHECK_SPANS_MAX);

	out->span = span;
	if (result->local)
		out->n_span = check_spans(result, &job->spec, draft->text, part, work, span);
	if (out->n_span == 0 && result->at >= 0 && result->n > 0 && result->n < part.n)
		span[out->n_span++] = (struct span){result->at, result->n};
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
	int64_t work = 0;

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
		find_spans(a, job, &draft, result, &work, failed);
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
