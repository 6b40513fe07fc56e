/*
 * loop/history.c - stores the drafts, tool findings and critiques of a job. It also runs the checks
 * on each draft, picks the best draft, and collects the issues that must be fixed.
 */
#include "loop/history.h"

#include "base/text.h"
#include "loop/anchor.h"
#include "loop/job/given.h"
#include "loop/record/journal.h"

/* The work that soft checks may spend on finding further spans. */
enum { SOFT_SPANS_WORK_MAX = CHECK_WORK_MAX / 4 };

/* ---- drafts ---- */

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

void history_note_model(struct history *history, const struct call *call,
			const struct response *response)
{
	const struct model answered = {.id = response->model.n ? response->model : call->model->id};

	if (call->role == ROLE_TOOL || response->class != RESPONSE_complete)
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

bool history_is_replaying(const struct history *history)
{
	return history->journal && history->journal->is_replay;
}

static struct str find_defect(const struct history *history, const struct answer *text)
{
	const struct draft_defect found =
		output_find_defect(history->arena, history->profile, history->job, text);

	return found.field.p ? found.sentence[history->job->spec.language] : str_c(NULL);
}

struct defects history_find_defects(const struct history *history, const struct answer *text)
{
	const struct str defect = history_is_replaying(history) ? history->journal->defect
								: find_defect(history, text);
	struct defects defects = DEFECT(DEFECT_CHECK);

	if (history->journal)
		history->journal->defect = defect;
	defects.detail[DEFECT_CHECK] = defect;
	return defect.p ? defects : (struct defects){0};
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

/* Makes the spans of a field's result relative to the whole draft. */
static void shift_result(struct arena *a, const struct field *field, struct check_result *result)
{
	struct figure *figure = arena_array(a, struct figure, result->figures.n);

	for (int i = 0; i < result->figures.n; i++) {
		figure[i] = result->figures.figure[i];
		figure[i].span.at += field->at;
	}
	result->figures.figure = figure;
	if (result->status != CHECK_FAILED)
		return;
	if (result->at < 0) { /* the whole field fails */
		result->at = 0;
		result->n = field->n;
	}
	result->at += field->at;
	for (int i = 0; i < result->n_span; i++)
		result->span[i].at += field->at;
}

/*
 * Runs a check on the whole draft, or on the field that it names. Spans in the result are relative
 * to the whole draft. All checks of a draft share the work budget in @whole.
 */
static void run_check(const struct history *history, const struct check *check,
		      const struct draft *draft, struct checked *whole, struct checked *fields,
		      struct check_result *out)
{
	const struct field *field = str_row(check->field, draft->field, draft->n_field);

	if (!field) {
		check_run(history->arena, check, &history->job->spec, whole, out);
		return;
	}

	struct checked *part = &fields[field - draft->field];

	part->work = whole->work;
	check_run(history->arena, check, &history->job->spec, part, out);
	whole->work = part->work;
	shift_result(history->arena, field, out);
}

/* Completes the spans of a local failure whose type reports only the first, part by part. */
static void find_spans(const struct history *history, const struct draft *draft, int64_t *work,
		       struct check_result *failed)
{
	const struct field *field = str_row(failed->check->field, draft->field, draft->n_field);
	struct span *span =
		arena_array(history->arena, struct span, draft_parts(draft) * CHECK_SPANS_MAX);

	for (int i = 0; i < draft_parts(draft); i++)
		if (!field || field == &draft->field[i])
			failed->n_span +=
				check_find_spans(failed->check, &history->job->spec, draft->text,
						 draft_part(draft, i), work, &span[failed->n_span]);
	failed->span = span;
}

struct check_result *history_new_results(const struct history *history, int *n)
{
	const struct profile *profile = history->profile;
	const struct job_spec *spec = &history->job->spec;
	const int n_check = profile->n_check + spec->n_check;
	struct check_result *result = arena_array(history->arena, struct check_result, n_check);

	*n = 0;
	for (int i = 0; i < n_check; i++) {
		const struct check *check = i < profile->n_check
						    ? &profile->check[i]
						    : &spec->check[i - profile->n_check];

		if (check_applies(check, spec))
			result[(*n)++] = (struct check_result){.check = check, .at = -1};
	}
	return result;
}

static void run_checks(const struct history *history, struct arena *scratch, struct draft *draft)
{
	const struct profile *profile = history->profile;
	struct check_result *result = history_new_results(history, &draft->n_result);
	struct checked whole = {.scratch = scratch, .text = draft->text};
	struct checked fields[FIELDS_MAX];
	int64_t hard_work = 0, soft_work = CHECK_WORK_MAX - SOFT_SPANS_WORK_MAX;

	whole.evidence = history->evidence ? history->evidence
					   : job_evidence(scratch, history->job, profile);
	whole.derived = draft->is_edit ? DERIVED_RECORDED : profile_derived_policy(profile);
	whole.subject = subject_of(draft->field, draft->n_field);
	for (int i = 0; i < draft->n_field; i++)
		fields[i] = (struct checked){.scratch = scratch,
					     .evidence = whole.evidence,
					     .derived = whole.derived,
					     .text = field_text(&draft->field[i], draft->text)};
	for (struct check_result *r = result; r < result + draft->n_result; r++) {
		run_check(history, r->check, draft, &whole, fields, r);
		if (r->status != CHECK_FAILED)
			continue;
		if (r->local && r->n_span == 0)
			find_spans(history, draft, check_is_hard(r) ? &hard_work : &soft_work, r);
		r->distance = check_distance(r);
	}
	draft->result = result;
	draft->figures = figures_gather(history->arena, result, draft->n_result);
}

void history_check_draft(const struct history *history, struct draft *draft)
{
	struct arena *scratch = arena_new();

	if (!history_is_replaying(history) ||
	    !journal_recall_draft(history->journal, scratch, draft))
		run_checks(history, scratch, draft);
	if (history->journal)
		history->journal->checked = draft;
	for (int i = 0; i < draft->n_result; i++) {
		if (draft->result[i].status == CHECK_FAILED) {
			draft->n_failed++;
			draft->n_hard_failed += check_is_hard(&draft->result[i]);
		}
	}
	sha256(text_normalize(scratch, draft->text), draft->squeezed_sha);
	arena_free(scratch);
}

const struct draft *history_add_draft(struct history *history, const struct draft *checked)
{
	if (history->n_draft == LOOP_DRAFTS)
		BUG("more drafts than the iterations allow");
	struct draft *draft = &history->draft[history->n_draft];
	*draft = *checked;
	draft->no = history->n_draft++;
	draft->score = -1;
	return draft;
}

/* Returns the latest valid critique of a draft, or NULL. */
static const struct critique *find_critique(const struct history *history, int draft_no)
{
	for (int i = history->n_critique - 1; i >= 0; i--)
		if (history->critique[i].draft_no == draft_no && history->critique[i].valid)
			return &history->critique[i];
	return NULL;
}

/* A critic may give a high score to a draft even though it rejects one of its figures. */
static int64_t ranking_score(const struct history *history, const struct draft *draft)
{
	const struct critique *critique = find_critique(history, draft->no);

	return critique && critique->n_unsupported > 0 ? 0 : draft->score;
}

int history_best_draft(const struct history *history)
{
	const struct draft *best = NULL;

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

/* ---- tool findings ---- */

const struct critique *history_add_tool_result(struct history *history, const struct call *call,
					       const struct response *response)
{
	const struct tool *tool = tool_of(call->model);

	if (!history->tool_result)
		history->tool_result =
			arena_array(history->arena, struct critique, LOOP_TOOL_RESULTS);
	if (history->n_tool_result == LOOP_TOOL_RESULTS)
		BUG("more tool results than drafts and tools allow");

	struct critique *found = &history->tool_result[history->n_tool_result++];

	if (response->class == RESPONSE_complete)
		tool_read_findings(history->arena, tool, response->text,
				   history->draft[call->draft_no].text, found);
	else
		*found = (struct critique){
			.invalid_reason = STR_OF("the command failed or could not be started"),
			.reasons = text_to_utf8(history->arena, response->text),
			.tool = tool->name,
			.score = -1};
	found->draft_no = call->draft_no;
	return found;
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
	return *n > 0 ? &history->tool_result[first] : NULL;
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

/* ---- critiques ---- */

struct critique *history_add_critique(struct history *history)
{
	if (history->n_critique == LOOP_CRITIQUES)
		BUG("more critiques than the iterations allow");
	return &history->critique[history->n_critique++];
}

bool history_has_given_issues(const struct history *history, int draft_no)
{
	return draft_no == 0 && history->job->n_draft_part && history->job->n_issue;
}

const struct critique *history_critique_of(const struct history *history, int draft_no)
{
	static const struct critique empty = {.valid = true, .score = -1};
	const struct critique *critique = find_critique(history, draft_no);

	return critique ? critique : &empty;
}

int history_figures_asked(const struct history *history, const struct call *call)
{
	if (call->want != WANT_CRITIQUE || call->draft_no < 0)
		return 0;
	return history->draft[call->draft_no].figures.n_derived;
}

bool history_is_accounted(const struct history *history, const struct draft *draft)
{
	const struct critique *critique = find_critique(history, draft->no);

	for (int i = 0; i < draft->figures.n; i++) {
		const struct draft_figure *figure = &draft->figures.figure[i];

		if (!figure->source.p &&
		    !(figure->no && critique && critique->account[figure->no - 1].supported))
			return false;
	}
	return true;
}

const struct issue *history_actionable(const struct history *history, int draft_no, int *n)
{
	const int64_t threshold = history->profile->severity_threshold;
	const struct draft *draft = &history->draft[draft_no];
	const struct critique *critique = history_critique_of(history, draft_no);
	const int n_found = history_findings(history, draft_no, threshold, NULL);
	struct issue *all =
		arena_array(history->arena, struct issue,
			    history->job->n_issue + draft->n_result + n_found + critique->n_issue);

	*n = history_has_given_issues(history, draft_no)
		     ? given_issues(history->arena, history->job, draft->text, all)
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
	for (int i = 0; i < critique->n_issue; i++)
		if (critique->issue[i].severity >= threshold &&
		    !issue_is_unanchored(&critique->issue[i]))
			all[(*n)++] = critique->issue[i];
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
}
