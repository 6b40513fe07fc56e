/*
 * core/loop/draft.c - converts between a draft and its bare text, summarizes it and lists its
 * parts.
 */
#include "core/loop/step.h"

#include "base/text/text.h"

struct draft draft_of_answer(const struct answer *answer)
{
	return (struct draft){.from = -1,
			      .text = answer->text,
			      .field = answer->field,
			      .n_field = answer->n_field,
			      .calculations = answer->calculations,
			      .confidence_permille = answer->confidence_permille};
}

struct answer answer_of_draft(const struct draft *draft)
{
	return (struct answer){.text = draft->text,
			       .field = draft->field,
			       .n_field = draft->n_field,
			       .calculations = draft->calculations,
			       .confidence_permille = draft->confidence_permille};
}

const struct json_node *draft_root(const struct draft *draft)
{
	return fields_root(draft->field, draft->n_field);
}

struct str draft_body(const struct draft *draft)
{
	return draft_root(draft) ? draft_root(draft)->json : draft->text;
}

void draft_summarize(struct draft *draft)
{
	for (int i = 0; i < draft->n_result; i++) {
		if (draft->result[i].status == CHECK_FAILED) {
			draft->n_failed++;
			draft->n_hard_failed += check_is_hard(&draft->result[i]);
		}
	}
}

bool draft_repeats(const struct draft *draft, const struct draft *other)
{
	struct arena *scratch = arena_new();
	const bool is_equal = str_eq(text_normalize(scratch, draft_body(draft)),
				     text_normalize(scratch, draft_body(other)));

	arena_free(scratch);
	return is_equal;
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

struct span draft_map_span(const struct draft *draft, struct span span)
{
	int64_t from = span.at, to = span_end(span);

	for (const struct change *c = draft->change; c < draft->change + draft->n_change; c++) {
		const int64_t end = span_end(c->before), shift = span_end(c->after) - end;

		if (span.at >= c->before.at)
			from = span.at < end ? c->after.at : span.at + shift;
		if (span_end(span) > c->before.at)
			to = (span_end(span) < end ? end : span_end(span)) + shift;
	}
	return span_between(from, to);
}

const struct check_result *draft_failed_formulas(const struct draft *draft)
{
	for (const struct check_result *r = draft->result; r < draft->result + draft->n_result; r++)
		if (r->status == CHECK_FAILED && r->check->type->takes_formulas)
			return r;
	return nullptr;
}
