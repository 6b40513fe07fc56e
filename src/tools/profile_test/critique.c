/*
 * tools/profile_test/critique.c - has the critic read each case, and decides whether it has found
 * the defect or only failed the text.
 *
 * An original and its copies get the same prompt, apart from the edit, and come in random order.
 */
#include "critique.h"

#include "core/check/text/excerpt.h"
#include "core/loop/refinement.h"

#include <stdlib.h>
#include <sys/param.h>

enum {
	MENTION_BYTES = 12, /* two or three words, or four Japanese characters */
	WORD_BYTES_MIN = 5,
	MARGIN_BYTES = 2, /* a quote may end at the space or the blank line before a change */
};

struct reading {
	struct arena *a;
	const struct profile *profile;
	const struct critic_test_case *text;
	struct finding *finding; /* of each text */
	int *order;		 /* in which the critic reads them */
};

/* ---- whether an issue points at the defect ---- */

/* Whether @remark has these words or, if they are many, a few of them in a row. A word as short as
 * "not" occurs in any remark, so it counts only with a neighbor, which @passage adds. */
static bool mentions(struct str remark, struct str words, struct str passage)
{
	words = str_trim(words);
	if (words.n < WORD_BYTES_MIN && !str_has_any(words, "0123456789"))
		words = passage;
	else if (words.n <= MENTION_BYTES)
		return anchor_has_words(remark, words);
	for (size_t at = 0; at + MENTION_BYTES <= words.n; at++)
		if (str_find(remark, str_sub(words, at, MENTION_BYTES), 0) >= 0)
			return true;
	return false;
}

static struct span widen(struct str text, struct span span, int64_t n)
{
	return span_between(MAX(span.at - n, 0), MIN(span_end(span) + n, (int64_t)text.n));
}

/*
 * An issue points at a change by quoting it, or for an omission by quoting a sentence next to it.
 * To quote most of the text is to point at nothing. Such an issue has to mention the changed
 * @words, like one in plain sentences, unless a person wrote the case and asks only that it fails.
 */
static bool points_at_change(const struct issue *issue, const struct critic_test_case *copy,
			     struct span place, struct str words, bool is_omitted)
{
	const struct str text = copy->draft.text;
	const struct str passage =
		span_text(text, widen(text, place, MAX(MENTION_BYTES - place.n, 0)));
	const struct span near = widen(text, place, MARGIN_BYTES);
	const struct span sentences = anchor_sentence(text, near);
	const bool has_quote = (issue->at >= 0 || issue->n_match) &&
			       issue->n <= MAX(sentences.n, (int64_t)text.n / 2);

	if (has_quote ? issue_quotes(issue, is_omitted ? sentences : near) : !copy->is_generated)
		return true;
	if (issue_is_unanchored(issue) && mentions(issue->snippet, words, passage))
		return true;
	return (!has_quote || is_omitted) && mentions(issue->suggestion, words, passage);
}

/* The @n runs are the diff from the original to the copy. */
static bool points_at(const struct issue *issue, const struct critic_test_case *copy,
		      const struct diff *run, int n)
{
	struct span place = {0};

	for (int i = 0; i < n; i++) {
		const bool is_deleted = run[i].kind == DIFF_DELETED;
		const bool is_omitted = is_deleted && (i + 1 == n || run[i + 1].kind == DIFF_KEPT);

		place = (struct span){span_end(place), is_deleted ? 0 : (int64_t)run[i].text.n};
		if (run[i].kind != DIFF_KEPT &&
		    points_at_change(issue, copy, place, run[i].text, is_omitted))
			return true;
	}
	return false;
}

static struct finding finding_of(const struct reading *r, const struct question *q,
				 const struct critic_test_case *text)
{
	const struct critique *critique = &q->critique;
	struct finding finding = {.verdict = CRITIC_PASSED};
	int n_run;
	const struct diff *run = diff_phrases(q->history.arena, r->text[text->clean].draft.text,
					      text->draft.text, &n_run);

	if (q->state != QUESTION_ANSWERED)
		return (struct finding){q->state == QUESTION_FAILED ? CRITIC_SILENT
								    : CRITIC_UNREADABLE,
					.remark = critique->invalid_reason};
	if (!critique_passes(r->profile, critique))
		finding = (struct finding){CRITIC_FAILED, .remark = critique->reasons};
	for (int i = critique->n_issue - 1; i >= 0; i--) { /* the most severe is the first */
		const struct issue *issue = &critique->issue[i];

		if (issue->severity < r->profile->severity_threshold)
			continue;
		if (points_at(issue, text, run, n_run))
			return (struct finding){.verdict = CRITIC_CAUGHT};

		const struct json_node *root = issue->at < 0 ? nullptr : draft_root(&text->draft);
		const struct json_node *node = root ? json_node_at(root, issue->at) : nullptr;

		finding = (struct finding){CRITIC_FAILED,
					   node && !node->text.n ? node->path : issue->snippet,
					   issue->suggestion};
	}
	return finding;
}

/* ---- the stage ---- */

static enum status prepare(void *owner, struct question *q, struct err *err)
{
	const struct reading *r = owner;

	q->ticket = r->order[q->no];
	q->history.profile = r->profile;
	q->history.job = r->text[q->ticket].job;
	history_add_draft(&q->history, &r->text[q->ticket].draft);
	return ST_OK;
}

static enum status end(void *owner, const struct question *q, struct err *err)
{
	struct reading *r = owner;
	struct finding *finding = &r->finding[q->ticket];

	*finding = finding_of(r, q, &r->text[q->ticket]);
	finding->quote = arena_str(r->a, finding->quote);
	finding->remark = arena_str(r->a, finding->remark);
	return ST_OK;
}

struct finding *test_critique(struct test_budget *budget, const struct test_cases *cases)
{
	static const struct grader_hooks hooks = {.prepare = prepare, .end = end};
	struct arena *a = budget->ctx->a;
	struct reading r = {a, budget->profile, cases->text,
			    .finding = arena_array(a, struct finding, cases->n_text),
			    .order = arena_array(a, int, cases->n_text)};
	int n = 0;

	for (int i = 0; i < cases->n_text; i++) { /* Fisher and Yates */
		if (!test_asks_about(&cases->text[i]))
			continue;

		const uint32_t other = arc4random_uniform((uint32_t)n + 1);

		r.order[n++] = r.order[other];
		r.order[other] = i;
	}
	test_run_stage(budget, STAGE_CRITIQUE, n, &hooks, &r);
	return r.finding;
}
