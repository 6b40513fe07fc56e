/*
 * history.c - keeps the drafts and critiques of a job, runs the checks on each draft, and tells
 * which draft is the best and which issues are to be fixed.
 */
#include "loop/history.h"

#include "check/entity/facts.h"
#include "ground.h"

#include "base/text.h"
#include "loop/anchor.h"
#include "loop/job/given.h"

/* ---- drafts ---- */

struct draft draft_of_answer(const struct answer *answer)
{
	return (struct draft){.from = -1,
			      .text = answer->text,
			      .field = answer->field,
			      .n_field = answer->n_field,
			      .confidence_permille = answer->confidence_permille};
}

int draft_parts(const struct draft *d)
{
	return d->n_field ? d->n_field : 1;
}

struct span draft_part(const struct draft *d, int i)
{
	return d->n_field ? (struct span){d->field[i].at, d->field[i].n}
			  : span_of(d->text, d->text);
}

/* Runs a check on the field that it is about; places are told as places of the draft. All share one measure of work. */
static void examine_part(struct arena *a, const struct check *c, const struct job *job,
			 const struct draft *d, struct checked *whole, struct checked *part,
			 struct check_result *out)
{
	const struct field *f = str_row(c->field, d->field, d->n_field);

	if (!f) {
		check_run(a, c, &job->brief, whole, out);
		return;
	}
	part += f - d->field;
	part->work = whole->work;
	check_run(a, c, &job->brief, part, out);
	whole->work = part->work;
	if (out->ok)
		return;
	out->n = out->at < 0 ? f->n : out->n;
	out->at = f->at + (out->at < 0 ? 0 : out->at);
	for (int i = 0; i < out->n_place; i++)
		out->place[i].at += f->at;
}

void history_check_draft(const struct history *h, struct draft *d)
{
	const struct profile *p = h->profile;
	const struct job *job = h->job;
	struct checked whole = {.scratch = arena_new(), .text = d->text}, part[FIELDS_MAX];
	struct check_result *r;

	whole.facts = h->facts ? h->facts : job_facts(whole.scratch, job, p);
	whole.subject = subject_of(d->field, d->n_field);
	for (int i = 0; i < d->n_field; i++)
		part[i] = (struct checked){.scratch = whole.scratch,
					   .facts = whole.facts,
					   .text = field_text(&d->field[i], d->text)};
	d->n_result = p->n_check + job->brief.n_check;
	d->result = r = arena_array(h->arena, struct check_result, d->n_result);
	for (int i = 0; i < d->n_result; i++, r++) {
		const struct check *c =
			i < p->n_check ? &p->check[i] : &job->brief.check[i - p->n_check];
		examine_part(h->arena, c, job, d, &whole, part, r);
		d->n_failed += !r->ok;
		d->n_hard_failed += !r->ok && check_is_hard(r);
	}
	sha256(text_squeeze(whole.scratch, d->text), d->squeezed_sha);
	arena_free(whole.scratch);
}

const struct draft *history_add_draft(struct history *h, const struct draft *checked)
{
	if (h->n_draft == LOOP_DRAFTS)
		BUG("a draft more than the iterations allow");
	struct draft *d = &h->draft[h->n_draft];
	*d = *checked;
	d->no = h->n_draft++;
	d->score = -1;
	return d;
}

int history_best_draft(const struct history *h)
{
	const struct draft *best = NULL;

	for (int i = 0; i < h->n_draft; i++) {
		const struct draft *d = &h->draft[i];
		if (h->choice && d->from < 0 && d->no != h->choice->draft_no)
			continue;
		if (!best || d->n_hard_failed < best->n_hard_failed ||
		    (d->n_hard_failed == best->n_hard_failed && d->score >= best->score))
			best = d;
	}
	return best ? best->no : -1;
}

/* ---- critiques ---- */

struct critique *history_add_critique(struct history *h)
{
	if (h->n_critique == LOOP_CRITIQUES)
		BUG("a critique more than the iterations allow");
	return &h->critique[h->n_critique++];
}

bool history_has_given_issues(const struct history *h, int draft_no)
{
	return draft_no == 0 && h->job->n_draft_part && h->job->n_issue;
}

const struct critique *history_critique_of(const struct history *h, int draft_no)
{
	static const struct critique empty = {.valid = true, .score = -1};

	if (history_has_given_issues(h, draft_no))
		return &empty;
	for (int i = h->n_critique - 1; i >= 0; i--)
		if (h->critique[i].draft_no == draft_no && h->critique[i].valid)
			return &h->critique[i];
	BUG("draft %d has not been judged", draft_no);
}

const struct issue *history_actionable(const struct history *h, int draft_no, int *n)
{
	const int64_t threshold = h->profile->severity_threshold;
	const struct draft *d = &h->draft[draft_no];
	const struct critique *c = history_critique_of(h, draft_no);
	const int n_found = ground_findings(h, draft_no, threshold, NULL);
	struct issue *all = arena_array(h->arena, struct issue,
					h->job->n_issue + d->n_result + n_found + c->n_issue);

	*n = history_has_given_issues(h, draft_no) ? given_issues(h->job, d->text, all) : 0;
	for (int i = 0; i < d->n_result; i++) {
		if (d->result[i].ok)
			continue;
		all[*n] = issue_of_check(h->arena, &d->result[i], d->text, threshold);
		*n += all[*n].severity >= threshold;
	}
	*n += ground_findings(h, draft_no, threshold, &all[*n]);
	for (int i = 0; i < c->n_issue; i++)
		if (c->issue[i].severity >= threshold && !issue_is_unanchored(&c->issue[i]))
			all[(*n)++] = c->issue[i];
	return all;
}

/* ---- models ---- */

void history_use_models(struct history *h, const struct model model[N_ROLES])
{
	struct profile *today = arena_alloc(h->arena, sizeof(*today));

	*today = *h->profile;
	for (int role = 0; role < N_ROLES; role++)
		if (model[role].name.p)
			today->model[role] = model[role];
	h->profile = today;
}
