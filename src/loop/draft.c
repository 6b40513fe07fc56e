/*
 * loop/draft.c - converts between a draft and its bare text, and lists its parts.
 */
#include "loop/step.h"

struct draft draft_of_answer(const struct answer *answer)
{
	return (struct draft){.from = -1,
			      .text = answer->text,
			      .field = answer->field,
			      .n_field = answer->n_field,
			      .confidence_permille = answer->confidence_permille};
}

struct answer answer_of_draft(const struct draft *draft)
{
	return (struct answer){.text = draft->text,
			       .field = draft->field,
			       .n_field = draft->n_field,
			       .confidence_permille = draft->confidence_permille};
}

int draft_parts(const struct draft *draft)
{
	return draft->n_field ? draft->n_field : 1;
}

struct span draft_part(const struct draft *draft, int i)
{
	return draft->n_field ? (struct span){draft->field[i].at, draft->field[i].n}
			      : span_of(draft->text, draft->text);
}
