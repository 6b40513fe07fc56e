/*
 * tests/lib/edit_rules.h - invariants of a refinement by edits, for any response of the refiner.
 * The oracle works on a byte map of the draft, and shares no code with loop/refine.
 */
#ifndef TESTS_LIB_EDIT_RULES_H
#define TESTS_LIB_EDIT_RULES_H

#include "core/loop/refinement.h"

#include "agreed.h"
#include "fuzz.h"

enum { EDIT_FIELDS = 3 };

/* A job without checks, its first draft, and a call for edits. */
struct edit_case {
	struct profile profile;
	struct job job;
	struct model model;
	struct call call;
	struct history history;
	const struct draft *draft;
};

/* Picks a random number of fields and a random format. No @part may be blank. */
static inline struct edit_case *edit_case_new(struct fuzz *f, const struct str part[EDIT_FIELDS])
{
	static const struct str names[EDIT_FIELDS] = {STR("start"), STR("body"), STR("end")};
	struct edit_case *e = arena_alloc(f->a, sizeof(*e));
	struct answer answer;

	e->profile = (struct profile){.field = names, .n_field = fuzz_draw(f, EDIT_FIELDS + 1)};
	e->profile.prompt[LANG_EN][ROLE_REFINER] =
		STR_OF("Fix.\n--- user ---\n{{draft}}{{issues}}");
	e->model.schema_mode = fuzz_chance(f, 50) ? SCHEMA_MODE_NONE : SCHEMA_MODE_JSON_SCHEMA;
	e->call = (struct call){.role = ROLE_REFINER,
				.want = WANT_EDITS,
				.nonce = format_nonce(&e->job, 0),
				.model = &e->model};
	e->history = (struct history){.arena = f->a, .job = &e->job, .profile = &e->profile};
	answer_join(f->a, &e->profile, part, &answer);
	struct draft first = {
		.from = -1, .text = answer.text, .field = answer.field, .n_field = answer.n_field};
	history_check_draft(&e->history, &first);
	e->draft = history_add_draft(&e->history, &first);
	f->input = first.text;
	return e;
}

/* Spans cover exactly the quoted bytes. Overlapping quotes form one span, adjacent quotes form two,
 * and no span crosses a field boundary. Quotes beyond FLAGS_MAX wait for the next refinement. */
static inline void edit_check_spans(struct fuzz *f, const struct refinement *refinement)
{
	enum { UNQUOTED, FIRST_BYTE, LATER_BYTE };
	const struct draft *d = refinement->draft;
	char *expected = arena_alloc(f->a, d->text.n), *found = arena_alloc(f->a, d->text.n);
	int n_quote = 0;

	for (const struct issue *issue = refinement->issue;
	     issue < refinement->issue + refinement->n_issue; issue++) {
		const struct span only = {issue->at, issue->n};
		const struct span *match = issue->n_match ? issue->match : &only;
		const int n = (issue->n_match ? issue->n_match : 1) * draft_parts(d);

		for (int i = 0; i < n && n_quote < FLAGS_MAX; i++) {
			const struct span in_part = span_overlap(match[i / draft_parts(d)],
								 draft_part(d, i % draft_parts(d)));
			const struct span quote =
				span_of(d->text, str_trim(span_text(d->text, in_part)));

			if (quote.n == 0)
				continue;
			n_quote++;
			if (expected[quote.at] == UNQUOTED)
				expected[quote.at] = FIRST_BYTE;
			memset(expected + quote.at + 1, LATER_BYTE, (size_t)quote.n - 1);
		}
	}
	FUZZ_TRUE(f, !refinement->whole);
	for (int i = 0; i < refinement->n_span; i++) {
		const struct span span = refinement->span[i].range;

		FUZZ_TRUE(f, i == 0 || span.at >= span_end(refinement->span[i - 1].range));
		memset(found + span.at, LATER_BYTE, (size_t)span.n);
		found[span.at] = FIRST_BYTE;
	}
	FUZZ_TRUE(f, memcmp(expected, found, d->text.n) == 0);
}

/* Returns true if a deletion may also remove @text: only whitespace and bullets qualify. */
static inline bool edit_is_layout(struct str text)
{
	for (size_t at = 0; at < text.n;)
		if (!text_is_among(text_next(text, &at), " \t\r\n\v\f-*+•・"))
			return false;
	return true;
}

/* A change is one edited span, or deleted spans with their layout. Returns the span count. */
static inline int edit_check_change(struct fuzz *f, const struct refinement *refinement,
				    struct change change)
{
	const struct str old = refinement->draft->text,
			 put = span_text(refinement->result->text, change.after);
	int64_t done = change.before.at;
	int n = 0;

	for (const struct edit_span *p = refinement->span;
	     p < refinement->span + refinement->n_span; p++) {
		if (!p->edit.p || span_overlap(p->range, change.before).n < p->range.n)
			continue;
		FUZZ_TRUE(f, str_eq(put, p->edit));
		FUZZ_TRUE(f, put.n == 0 || change.before.n == p->range.n);
		FUZZ_TRUE(f, edit_is_layout(span_text(old, span_between(done, p->range.at))));
		done = span_end(p->range);
		n++;
	}
	FUZZ_TRUE(f, n > 0);
	FUZZ_TRUE(f, edit_is_layout(span_text(old, span_between(done, span_end(change.before)))));
	return n;
}

/* Each field of the result is the old field plus its changes, which include every accepted edit. */
static inline void edit_check_result(struct fuzz *f, const struct refinement *refinement)
{
	const struct draft *old = refinement->draft, *new = refinement->result;
	const struct change *change = new->change, *end = change + new->n_change;
	struct buf expected = BUF(FUZZ_BYTES_MAX);
	int n_accepted = 0, n_put = 0;

	FUZZ_TRUE(f, text_is_utf8(new->text) && new->n_field == old->n_field);
	for (int i = 0; i < draft_parts(old); i++) {
		const struct span part = draft_part(old, i);
		int64_t done = part.at;

		buf_puts(&expected, i ? "\n\n" : "");
		FUZZ_TRUE(f, draft_part(new, i).at == (int64_t)expected.n);
		for (; change < end && span_end(change->before) <= span_end(part); change++) {
			FUZZ_TRUE(f, change->before.at >= done);
			n_put += edit_check_change(f, refinement, *change);
			buf_str(&expected,
				span_text(old->text, span_between(done, change->before.at)));
			FUZZ_TRUE(f, change->after.at == (int64_t)expected.n);
			buf_str(&expected, span_text(new->text, change->after));
			done = span_end(change->before);
		}
		buf_str(&expected, span_text(old->text, span_between(done, span_end(part))));
		FUZZ_TRUE(f, span_end(draft_part(new, i)) == (int64_t)expected.n);
		FUZZ_TRUE(f, text_trim(span_text(new->text, draft_part(new, i))).n > 0);
	}
	FUZZ_TRUE(f, change == end && str_eq(fuzz_text_of(f, &expected), new->text));
	for (int i = 0; i < refinement->n_span; i++)
		n_accepted += refinement->span[i].edit.p != NULL;
	FUZZ_TRUE(f, n_put == n_accepted);
}

#endif
