/*
 * core/loop/history.c - stores the drafts, tool findings and critiques of a job. It also picks the
 * best draft, and collects the issues that must be fixed.
 */
#include "core/loop/history.h"

#include "core/job/anchor.h"
#include "core/job/excerpts.h"
#include "core/job/given.h"
#include "core/job/kept.h"
#include "core/loop/refinement.h"

/* ---- drafts ---- */

struct defects history_find_defects(const struct history *history, const struct answer *text)
{
	const struct draft_defect found =
		output_find_defect(history->arena, history->profile, history->job, text);
	struct defects defects = DEFECT(DEFECT_CHECK);

	if (!found.field.p)
		return (struct defects){0};
	defects.detail[DEFECT_CHECK] =
		catalog_text(history->arena, history->job->spec.language, found.message);
	return defects;
}

static struct str sentence_of(const struct draft *draft, const struct draft_figure *figure)
{
	return span_text(draft->text, anchor_sentence(draft->text, figure->span));
}

/* Gives a draft the accounts of the supported figures whose sentences and formulas its edits have
 * not changed. A draft before it that went to a repair has no critique, but was given them too. */
static void carry_accounts(const struct history *history, struct draft *draft)
{
	const struct draft *from = &history->draft[draft->from];
	const struct critique *critique = history_critique_of(history, from->no);
	const struct account *known = critique->account ? critique->account : from->figures.carried;
	const struct draft_figure *old = from->figures.figure, *end = old + from->figures.n;
	struct draft_figures *all = &draft->figures;
	struct account *carried = arena_array(history->arena, struct account, all->n_derived);
	bool is_asked[DERIVED_FIGURES_MAX + 1] = {true}; /* by number */

	all->carried = carried;
	for (const struct draft_figure *f = all->figure; known && f < all->figure + all->n; f++) {
		if (is_asked[f->no])
			continue;
		while (old < end && draft_map_span(draft, old->span).at < f->span.at)
			old++;
		is_asked[f->no] = old == end || !old->no || !known[old->no - 1].supported ||
				  !str_eq(span_text(from->text, old->span),
					  span_text(draft->text, f->span)) ||
				  !str_eq(old->formula, f->formula) ||
				  old->is_proposed != f->is_proposed ||
				  !str_eq(sentence_of(from, old), sentence_of(draft, f));
		carried[f->no - 1] = is_asked[f->no] ? (struct account){0} : known[old->no - 1];
	}
}

const struct draft *history_add_draft(struct history *history, const struct draft *checked)
{
	if (history->n_draft == LOOP_DRAFTS)
		BUG("more drafts than the iterations allow");
	struct draft *draft = &history->draft[history->n_draft];
	*draft = *checked;
	draft->no = history->n_draft++;
	draft->score = -1;
	if (draft->origin == ORIGIN_generated || draft->origin == ORIGIN_regenerated ||
	    (draft->origin == ORIGIN_kept && history->job->spec.excerpts))
		draft->writers_job = history->job;
	else
		draft->writers_job =
			draft->from < 0 ? nullptr : history->draft[draft->from].writers_job;
	if (draft->from >= 0 && !draft->rewritten && draft->figures.n_derived > 0)
		carry_accounts(history, draft);
	objections_follow(history, draft);
	return draft;
}

/* Returns the latest valid critique of a draft, or NULL. */
static const struct critique *find_critique(const struct history *history, int draft_no)
{
	for (int i = history->n_critique - 1; i >= 0; i--)
		if (history->critique[i].draft_no == draft_no && history->critique[i].valid)
			return &history->critique[i];
	return nullptr;
}

/* A critic may give a high score to a draft even though it rejects a figure or a passage. */
static int64_t ranking_score(const struct history *history, const struct draft *draft)
{
	const struct critique *critique = find_critique(history, draft->no);

	if (critique &&
	    (critique->n_unsupported > 0 || passages_ruled_wrong(history, draft->no).n > 0))
		return 0;
	return draft->score;
}

int history_best_draft(const struct history *history)
{
	const struct draft *best = nullptr;

	for (int i = 0; i < history->n_draft; i++) {
		const struct draft *draft = &history->draft[i];
		if (history->choice && draft->from < 0 && draft->no != history->choice->draft_no)
			continue;
		const bool fails = draft->n_hard_failed > 0,
			   best_fails = best && best->n_hard_failed > 0;

		if (!best || fails < best_fails ||
		    (fails == best_fails &&
		     ranking_score(history, draft) >= ranking_score(history, best)))
			best = draft;
	}
	return best ? best->no : -1;
}

struct str history_referral(const struct history *history)
{
	const struct job *job = history->job;

	return history->referral.p || !job->kept || job->round ? history->referral
							       : job->kept->referral;
}

/* ---- tool findings ---- */

const struct critique *history_add_tool_result(struct history *history,
					       const struct critique *found)
{
	if (!history->tool_result)
		history->tool_result =
			arena_array(history->arena, struct critique, LOOP_TOOL_RESULTS);
	if (history->n_tool_result == LOOP_TOOL_RESULTS)
		BUG("more tool results than drafts and tools allow");
	history->tool_result[history->n_tool_result] = *found;
	return &history->tool_result[history->n_tool_result++];
}

const struct critique *history_tool_results(const struct history *history, int draft_no, int *n)
{
	int first = 0;

	while (first < history->n_tool_result && history->tool_result[first].draft_no != draft_no)
		first++;
	*n = 0;
	while (first + *n < history->n_tool_result &&
	       history->tool_result[first + *n].draft_no == draft_no)
		++*n;
	return *n > 0 ? &history->tool_result[first] : nullptr;
}

int history_findings(const struct history *history, int draft_no, int64_t severity,
		     struct issue *issue)
{
	int n_tool_result, n = 0;
	const struct critique *tool_result =
		history_tool_results(history, draft_no, &n_tool_result);

	for (int i = 0; i < n_tool_result; i++) {
		for (int k = 0; k < tool_result[i].n_issue; k++) {
			if (tool_result[i].issue[k].severity < severity)
				continue;
			if (issue)
				issue[n] = tool_result[i].issue[k];
			n++;
		}
	}
	return n;
}

static bool has_serious_finding(const struct profile *profile, const struct critique *tool_result)
{
	for (int i = 0; i < tool_result->n_issue; i++)
		if (tool_result->issue[i].severity >= profile->severity_threshold)
			return true;
	return false;
}

struct str history_failed_checks(const struct history *history, int draft_no, bool japanese)
{
	if (draft_no < 0)
		return STR_OF("");

	const struct profile *profile = history->profile;
	const struct draft *draft = &history->draft[draft_no];
	int n_tool_result;
	const struct critique *tool_result =
		history_tool_results(history, draft_no, &n_tool_result);
	struct buf names = BUF(SIZE_MAX / 2);

	for (const struct check_result *r = draft->result; r < draft->result + draft->n_result; r++)
		if (r->status == CHECK_FAILED && check_is_hard(r))
			stop_reason_add_check(&names, r->check->name, false, japanese);
	for (int i = 0; i < n_tool_result; i++)
		if (has_serious_finding(profile, &tool_result[i]))
			stop_reason_add_check(&names, profile->tool[i].name, true, japanese);
	return arena_take(history->arena, &names);
}

/* ---- critiques ---- */

struct critique *history_add_critique(struct history *history, const struct critique *critique)
{
	if (history->n_critique == LOOP_CRITIQUES)
		BUG("more critiques than the iterations allow");
	history->critique[history->n_critique] = *critique;
	return &history->critique[history->n_critique++];
}

bool history_has_given_issues(const struct history *history, int draft_no)
{
	const struct job *job = history->job;

	return draft_no == 0 && job->n_draft_part && job->n_issue && !kept_has_text(job);
}

const struct critique *history_critique_of(const struct history *history, int draft_no)
{
	static const struct critique empty = {.valid = true, .score = -1};
	const struct critique *critique = find_critique(history, draft_no);

	return critique ? critique : &empty;
}

int history_figures_asked(const struct history *history, const struct call *call)
{
	int n = 0;

	if (call->want != WANT_CRITIQUE || call->draft_no < 0)
		return 0;
	for (int no = 1; no <= history->draft[call->draft_no].figures.n_derived; no++)
		n += figure_is_asked(&history->draft[call->draft_no].figures, no);
	return n;
}

/* Whether an earlier revision has settled this figure of a text that needs no new critique. */
static bool was_accounted(const struct history *history, const struct draft *draft,
			  const struct draft_figure *figure)
{
	const struct kept *kept = history->job->kept;

	if (draft->origin != ORIGIN_kept)
		return false;
	if (figure->has_failed)
		return draft->n_hard_failed == 0; /* its check was overridden */
	return kept->plan == PLAN_check &&
	       str_row(span_text(draft->text, figure->span), kept->derived_figures.text,
		       kept->derived_figures.n);
}

bool history_is_accounted(const struct history *history, const struct draft *draft)
{
	const struct critique *critique = find_critique(history, draft->no);

	for (int i = 0; i < draft->figures.n; i++) {
		const struct draft_figure *figure = &draft->figures.figure[i];

		if (!figure->source.p && !was_accounted(history, draft, figure) &&
		    !(figure->no && critique && critique->account[figure->no - 1].supported))
			return false;
	}
	return true;
}

/* The job's data can settle only a matter of fact, and a passage can be disputed only once. An
 * unsupported figure cannot be, because the critic has already had to work it out. */
static bool is_disputable(const struct history *history, const struct critique *critique,
			  const struct issue *issue)
{
	const struct draft_figures *all = &history->draft[critique->draft_no].figures;

	for (const struct draft_figure *f = all->figure;
	     critique->n_unsupported > 0 && f < all->figure + all->n; f++)
		if (f->no && !critique->account[f->no - 1].supported &&
		    issue_quotes(issue, f->span))
			return false;
	return profile_allows_objections(history->profile) && issue_is_factual(issue) &&
	       !objections_concern(history, critique->draft_no, issue);
}

const struct issue *history_actionable(const struct history *history, int draft_no, int *n)
{
	const int64_t threshold = history->profile->severity_threshold;
	const struct draft *draft = &history->draft[draft_no];
	const struct critique *critique = history_critique_of(history, draft_no);
	const int n_found = history_findings(history, draft_no, threshold, nullptr);
	const struct passage_list wrong = passages_ruled_wrong(history, draft_no);
	struct issue *all = arena_array(history->arena, struct issue,
					history->job->n_issue + draft->n_result + n_found +
						critique->n_issue + wrong.n);

	*n = history_has_given_issues(history, draft_no)
		     ? given_issues(history->arena, history->job, draft->text, draft_root(draft),
				    all)
		     : 0;
	for (int i = 0; i < draft->n_result; i++) {
		if (draft->result[i].status != CHECK_FAILED)
			continue;
		const struct issue failed =
			issue_of_check(history->arena, &draft->result[i], draft->text, threshold);

		if (failed.severity >= threshold)
			all[(*n)++] = failed;
	}
	*n += history_findings(history, draft_no, threshold, &all[*n]);
	for (int i = 0; i < critique->n_issue; i++) {
		struct issue issue = critique->issue[i];

		if (issue.severity < threshold || issue_is_unanchored(&issue))
			continue;
		issue.is_disputable = is_disputable(history, critique, &issue);
		all[(*n)++] = issue;
	}
	for (int i = 0; i < wrong.n; i++) {
		const struct ruling *ruling = objection_ruling(history, wrong.item[i].objection);

		*n = passage_raise_issue(&wrong.item[i], draft, ruling->reason, threshold, all, *n);
	}
	return all;
}

/* ---- models ---- */

void history_use_models(struct history *history, const struct model model[N_ROLES])
{
	struct profile *current = arena_alloc(history->arena, sizeof(*current));

	*current = *history->profile;
	for (int role = 0; role < N_ROLES; role++)
		if (model[role].name.p)
			current->model[role] = model[role];
	history->profile = current;
	memset(history->counts, 0, sizeof(history->counts)); /* they were those of other servers */
}

bool history_use_excerpts(struct history *history, struct excerpts excerpts)
{
	struct job *job = arena_alloc(history->arena, sizeof(*job));

	*job = *history->job;
	if (!excerpts_apply(history->arena, &job->spec, excerpts))
		return false;
	history->job = job;
	history->evidence = job_evidence(history->arena, job, history->profile);
	/* These drafts were written or checked with the whole sources. */
	for (const struct draft *d = history->draft; d < history->draft + history->n_draft; d++)
		for (int i = 0; i < d->figures.n; i++)
			evidence_add_copied(history->evidence,
					    span_text(d->text, d->figures.figure[i].span),
					    d->figures.figure[i].source);
	return true;
}

void history_restore_sources(struct history *history, const struct draft *draft)
{
	const struct job *seen = draft->writers_job;

	if (!seen || seen == history->job)
		return;
	if (!seen->spec.excerpts) {
		history->job = seen;
		return;
	}

	struct excerpts excerpts = *seen->spec.excerpts;

	excerpts.has_dropped |= history->job->spec.excerpts->has_dropped;
	if (!history_use_excerpts(history, excerpts))
		BUG("the excerpts were valid before");
}

void history_note_model(struct history *history, const struct call *call,
			const struct response *response)
{
	const struct model answered = {.id = response->model.n ? response->model : call->model->id};

	if (call->role >= N_ROLES || response->class != RESPONSE_complete)
		return;
	if (call->role != ROLE_CRITIC) {
		struct writer *writer = arena_alloc(history->arena, sizeof(*writer));

		*writer = (struct writer){answered.id, history->writers};
		history->writers = writer;
		return;
	}
	for (const struct writer *writer = history->writers; writer; writer = writer->next)
		history->is_self_critiqued |=
			model_same(&answered, &(struct model){.id = writer->id});
}
