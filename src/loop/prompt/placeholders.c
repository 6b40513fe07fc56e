/*
 * loop/prompt/placeholders.c - writes the value of each variable that a prompt template may use. The
 * table at the end lists them. Whatever comes from a job or a model is written inside a fence.
 */
#include "rendering.h"

#include <inttypes.h>

/* ---- the system message ---- */

static void put_rubric(struct rendering *r)
{
	buf_str(r->out, str_trim(r->profile->rubric[r->job->spec.language]));
}

static void put_categories(struct rendering *r)
{
	for (int i = 0; i < r->profile->n_category; i++) {
		buf_puts(r->out, i ? ", " : "");
		buf_str(r->out, r->profile->category[i]);
	}
}

/* 85 of 100 is 8.5 of 10. */
static void put_pass_score(struct rendering *r)
{
	buf_decimal(r->out, r->profile->pass_score * r->profile->score_max, SCORE_SCALE);
}

static void put_score_max(struct rendering *r)
{
	buf_printf(r->out, "%" PRId64, r->profile->score_max);
}

static void put_severity_threshold(struct rendering *r)
{
	buf_printf(r->out, "%" PRId64, r->profile->severity_threshold);
}

/* ---- rules, which both messages have ---- */

static void put_constraint(struct rendering *r, struct str text)
{
	if (!text.p)
		return;
	begin_item(r);
	buf_str(r->out, text);
}

static void put_check(struct rendering *r, const struct check *check)
{
	const struct rule_context context = {
		&r->job->spec, profile_derived_policy(r->profile), r->call->role == ROLE_CRITIC,
		.for_repair = r->call->is_repair && r->call->role == ROLE_REFINER};
	const size_t start = r->out->n;

	begin_item(r);
	buf_str(r->out, check->field);
	buf_puts(r->out, check->field.p ? ": " : "");

	const size_t rule = r->out->n;

	check_rule(check, &context, r->out);
	if (r->out->n == rule) {
		buf_truncate(r->out, start);
		r->n_item--;
	}
}

void render_rules(struct rendering *r)
{
	const struct profile *p = r->profile;
	const size_t start = r->out->n;

	say(r, "General constraints\n", "すべての文章に共通の条件\n");
	r->n_item = 0;
	for (int i = 0; i < p->n_constraint; i++)
		put_constraint(r, localized_text(&p->constraint[i], r->job->spec.locale));
	for (int i = 0; i < p->n_check; i++)
		if (!p->check[i].type->quotes_job)
			put_check(r, &p->check[i]);
	buf_puts(r->out, "\n\n");
	if (r->n_item == 0)
		buf_truncate(r->out, start);
}

static void put_given_issue(struct rendering *r, const struct given_issue *issue)
{
	begin_item(r);
	say(r, "An editor requested this change", "編集者からの修正依頼");
	if (issue->snippet.n) {
		say(r, " to the words ", " 対象 ");
		buf_printf(r->out, "\"%.*s\"", STR_ARG(issue->snippet));
	}
	buf_printf(r->out, ": %.*s", STR_ARG(issue->suggestion));
}

/* The rules that differ from job to job. render_rules() writes the others. */
static void put_constraints(struct rendering *r)
{
	const struct profile *p = r->profile;
	const struct job *job = r->job;
	const size_t start = r->out->n;

	open_fence(r);
	for (int i = 0; i < job->spec.n_constraint; i++)
		put_constraint(r, job->spec.constraint[i]);
	for (int i = 0; i < p->n_check; i++)
		if (p->check[i].type->quotes_job)
			put_check(r, &p->check[i]);
	for (int i = 0; i < job->spec.n_check; i++)
		put_check(r, &job->spec.check[i]);
	for (int i = 0; i < job->n_issue; i++)
		put_given_issue(r, &job->issue[i]);
	close_list(r, start);
}

/* ---- the user message ---- */

static void put_task(struct rendering *r)
{
	put_fenced(r, r->job->spec.task);
}

static void put_variables(struct rendering *r)
{
	const struct variable *v = r->job->spec.variable;

	if (r->job->spec.n_variable == 0)
		return;
	open_fence(r);
	for (int i = 0; i < r->job->spec.n_variable; i++) {
		buf_puts(r->out, i ? "\n" : "");
		buf_str(r->out, v[i].name);
		buf_puts(r->out, ": ");
		buf_str(r->out, v[i].value);
	}
	close_fence(r);
}

static void put_sources(struct rendering *r)
{
	if (r->is_brief)
		return;
	for (int i = 0; i < r->job->spec.n_source; i++) {
		buf_puts(r->out, i ? "\n" : "");
		open_fence(r);
		buf_puts(r->out, "id: ");
		buf_str(r->out, r->job->spec.sources[i].id);
		buf_puts(r->out, "\n\n");
		buf_str(r->out, r->job->spec.sources[i].text);
		close_fence(r);
	}
}

void render_span(struct rendering *r, int i, struct str text)
{
	const char *nonce = r->call->nonce.text;

	buf_printf(r->out, "<%d-%s>%.*s</%d-%s>", i + 1, nonce, STR_ARG(text), i + 1, nonce);
}

/* Writes each part in a fence. With a @refinement, delimits open spans and applies accepted
 * edits. */
static void put_parts(struct rendering *r, const struct draft *draft,
		      const struct refinement *refinement)
{
	for (int part = 0; draft && part < draft_parts(draft); part++) {
		const struct span all = draft_part(draft, part);
		int64_t done = all.at;

		if (draft->n_field)
			buf_printf(r->out, "%s%s:\n", part ? "\n" : "", draft->field[part].name.p);
		open_fence(r);
		for (int i = 0; refinement && i < refinement->n_span; i++) {
			const struct edit_span *span = &refinement->span[i];

			if (span->flag->part != part)
				continue;
			buf_str(r->out, span_text(draft->text, span_between(done, span->range.at)));
			if (span->is_open)
				render_span(r, i, span_text(draft->text, span->range));
			else
				buf_str(r->out, span->edit.p ? span->edit
							     : span_text(draft->text, span->range));
			done = span_end(span->range);
		}
		buf_str(r->out, span_text(draft->text, span_between(done, span_end(all))));
		close_fence(r);
	}
}

static void put_draft(struct rendering *r)
{
	put_parts(r, r->draft, r->call->want == WANT_EDITS ? r->history->refinement : NULL);
}

/* The second of two drafts that are compared. */
static void put_other(struct rendering *r)
{
	const bool compares = r->call->want == WANT_COMPARISON;

	put_parts(r, compares ? &r->history->draft[1 - r->call->draft_no] : NULL, NULL);
}

/* The writing instructions for this candidate. */
static void put_approach(struct rendering *r)
{
	const struct candidate_texts *texts = &r->profile->candidate[r->job->spec.language];

	if (r->call->role == ROLE_GENERATOR && r->profile->candidates > 1)
		buf_str(r->out, str_trim(texts->approach[r->call->candidate]));
}

const struct prompt_variable prompt_variables[] = {
	{"{{rubric}}", false, put_rubric},
	{"{{categories}}", false, put_categories},
	{"{{pass_score}}", false, put_pass_score},
	{"{{score_max}}", false, put_score_max},
	{"{{severity_threshold}}", false, put_severity_threshold},
	{"{{task}}", true, put_task},
	{"{{variables}}", true, put_variables},
	{"{{constraints}}", true, put_constraints},
	{"{{sources}}", true, put_sources},
	{"{{draft}}", true, put_draft},
	{"{{other}}", true, put_other},
	{"{{approach}}", true, put_approach},
	{"{{checks}}", true, render_checks},
	{"{{issues}}", true, render_issues},
};
