/*
 * core/record/event/review.c - the part of the event `opened` that a reviewer decides by: the
 * request, every draft, critique and objection, and the output that an approval would release.
 */
#include "private.h"

#include "core/check/text/similarity.h"
#include "core/job/variables.h"
#include "core/loop/disputed.h"
#include "core/record/objections.h"

static void put_optional_json(struct json_out *o, const char *key, struct str json)
{
	if (json.p)
		json_put_raw(o, key, json);
}

static void put_given_issues(struct json_out *o, const struct job *job)
{
	json_open(o, "issues", '[');
	for (int i = 0; i < job->n_issue; i++) {
		json_open(o, nullptr, '{');
		json_put_optional(o, "field", job->issue[i].field);
		json_put_str(o, "snippet", job->issue[i].snippet);
		json_put_str(o, "suggestion", job->issue[i].suggestion);
		json_close(o, '}');
	}
	json_close(o, ']');
}

static void put_sources(struct json_out *o, const struct job_spec *spec, bool omits_text)
{
	json_open(o, "sources", '[');
	for (int i = 0; i < spec->n_source; i++) {
		json_open(o, nullptr, '{');
		json_put_str(o, "id", spec->sources[i].id);
		json_put_optional(o, "title", spec->sources[i].title);
		json_put_str(o, "text", omits_text ? STR_OF("") : spec->sources[i].text);
		if (omits_text)
			json_put_bool(o, "text_omitted", true);
		json_close(o, '}');
	}
	json_close(o, ']');
}

static void put_request(struct json_out *o, const struct job *job, const struct profile *profile)
{
	json_put_optional(o, "task", job->spec.task);
	event_put_variables(o, job->originals);
	json_open(o, "formatted_variables", '{');
	for (int i = 0; i < job->n_variable; i++)
		if (!variable_is_implied(&job->variable[i]))
			json_put_pair(o, job->variable[i].typed.name, job->variable[i].typed.value);
	json_close(o, '}');

	json_open(o, "constraints", '[');
	for (int i = 0; i < profile->n_constraint; i++)
		json_put_optional(o, nullptr,
				  localized_text(&profile->constraint[i], job->spec.locale));
	for (int i = 0; i < job->spec.n_constraint; i++)
		json_put_str(o, nullptr, job->spec.constraint[i]);
	json_close(o, ']');

	if (job->n_issue)
		put_given_issues(o, job);
}

static void put_figures(struct json_out *o, const struct history *history, const struct draft *d)
{
	const struct critique *critique = history_critique_of(history, d->no);

	if (d->figures.n == 0)
		return;
	json_open(o, "figures", '[');
	for (int i = 0; i < d->figures.n; i++) {
		const int no = d->figures.figure[i].no;
		const struct account *account =
			no && no <= critique->n_account ? &critique->account[no - 1] : nullptr;
		struct draft_figure figure = d->figures.figure[i];
		const int64_t at = figure.span.at;

		json_open(o, nullptr, '{');
		figure.span = event_put_field(o, d, figure.span);
		figure_put(o, &figure, str_sub(d->text, (size_t)(at - figure.span.at), d->text.n));
		json_put_str(o, "origin", str_c(figure_origin(&d->figures, i, account)));
		json_close(o, '}');
	}
	json_close(o, ']');
}

/* Names the values of a typed draft that fail a check. A model may have written their keys. */
static void put_failed_paths(struct json_out *o, const struct draft *d,
			     const struct check_result *result)
{
	const struct span whole = {result->at, result->n};
	struct str last = {0};

	if (!draft_root(d) || result->status != CHECK_FAILED)
		return;
	json_open(o, "paths", '[');
	for (int i = 0; i == 0 || i < result->n_span; i++) {
		const struct str path =
			fields_place(draft_root(d), result->n_span ? result->span[i] : whole).field;

		if (path.p && !(last.p && str_eq(path, last)))
			json_put_str(o, nullptr, path);
		last = path;
	}
	json_close(o, ']');
}

static void put_drafts(struct json_out *o, const struct history *history, bool with_content)
{
	json_open(o, "drafts", '[');
	for (int i = 0; i < history->n_draft; i++) {
		const struct draft *d = &history->draft[i];

		json_open(o, nullptr, '{');
		json_put_int(o, "draft_no", d->no);
		json_put_str(o, "origin", str_c(origin_names[d->origin]));
		if (d->from >= 0)
			json_put_int(o, "from", d->from);
		if (with_content) {
			event_put_draft(o, "text", "fields", d);
			put_figures(o, history, d);
		}
		event_put_optional_int(o, "score", d->score);
		json_open(o, "checks", '[');
		for (int j = 0; j < d->n_result; j++) {
			json_open(o, nullptr, '{');
			check_put(&d->result[j], with_content, o);
			if (with_content)
				put_failed_paths(o, d, &d->result[j]);
			json_close(o, '}');
		}
		json_close(o, ']');
		json_close(o, '}');
	}
	json_close(o, ']');
}

/* Writes an objection with its ruling, and with its place in the draft @draft_no. */
static void put_objection(struct json_out *o, const struct history *history,
			  const struct objection *objection, int draft_no)
{
	const struct ruling *ruling = objection_ruling(history, objection);
	struct objection placed = *objection;

	placed.draft_no = draft_no;
	placed.span = objection_place(objection, draft_no);
	placed.text = span_text(history->draft[draft_no].text, placed.span);
	json_open(o, nullptr, '{');
	placed.span = event_put_field(o, &history->draft[draft_no], placed.span);
	objection_put(o, &placed);
	if (ruling) {
		json_put_str(o, "ruling", str_c(ruling_kind_names[ruling->kind]));
		json_put_str(o, "ruling_reason", ruling->reason);
	}
	json_close(o, '}');
}

static void put_objections(struct json_out *o, const struct history *history,
			   const struct inherited *inherited, const struct draft *best)
{
	const struct passage_list open = passages_open(history, best->no);

	json_open(o, "objections", '[');
	inherited_put_objections(o, inherited);
	for (int i = 0; i < history->n_objection; i++)
		put_objection(o, history, &history->objection[i],
			      (int)history->objection[i].draft_no);
	json_close(o, ']');
	json_open(o, "open_objections", '[');
	inherited_put_objections(o, inherited);
	for (int i = 0; i < open.n; i++)
		put_objection(o, history, open.item[i].objection, best->no);
	json_close(o, ']');
}

static void put_issue(struct json_out *o, const struct history *history, const struct critique *c,
		      const struct issue *issue)
{
	json_open(o, nullptr, '{');
	json_put_str(o, "category", issue->category);
	json_put_int(o, "severity", issue->severity);
	event_put_field(o, &history->draft[c->draft_no], (struct span){issue->at, issue->n});
	json_put_str(o, "snippet", issue->snippet.p ? issue->snippet : STR_OF(""));
	json_put_str(o, "suggestion", issue->suggestion);
	json_put_optional(o, "source", issue->source);
	json_put_optional(o, "invalid_citation", issue->invalid_citation);
	json_put_bool(o, "anchored", issue->at >= 0 || issue->is_ambiguous);
	if (history->n_objection > 0) {
		json_put_bool(o, "cleared", issue_is_cleared(history, c, issue));
		json_open(o, "objections", '[');
		for (int i = 0; i < history->n_objection; i++)
			if (objection_has_issue(history, &history->objection[i], c, issue))
				put_objection(o, history, &history->objection[i], c->draft_no);
		json_close(o, ']');
	}
	json_close(o, '}');
}

static void put_critique(struct json_out *o, const struct history *history,
			 const struct critique *c, bool with_content)
{
	json_open(o, nullptr, '{');
	json_put_optional(o, "tool", c->tool);
	json_put_int(o, "draft_no", c->draft_no);
	json_put_bool(o, "valid", c->valid);
	json_put_optional(o, "invalid_reason", c->invalid_reason);
	if (c->valid && !c->tool.p) {
		json_put_str(o, "verdict", str_c(c->pass ? "pass" : "fail"));
		event_put_optional_int(o, "score", c->score);
	}
	if (c->is_rulings_only)
		json_put_bool(o, "rulings_only", true);
	if (c->is_list_full)
		json_put_bool(o, "list_full", true);
	if (with_content) {
		json_put_optional(o, "reasons", c->reasons);
		put_optional_json(o, "figures",
				  accounts_json(history->arena, c->account, c->n_account));
	}
	json_open(o, "issues", '[');
	for (int i = 0; with_content && i < c->n_issue; i++)
		put_issue(o, history, c, &c->issue[i]);
	json_close(o, ']');
	json_close(o, '}');
}

static void put_critiques(struct json_out *o, const struct history *history,
			  const struct inherited *inherited, enum role reader, bool with_content)
{
	const bool is_tool = reader == ROLE_TOOL;
	const struct critique *c = is_tool ? history->tool_result : history->critique;
	const int n = is_tool ? history->n_tool_result : history->n_critique;

	json_open(o, is_tool ? "tools" : "critiques", '[');
	inherited_put_critiques(o, inherited, reader);
	for (int i = 0; i < n; i++)
		put_critique(o, history, &c[i], with_content);
	json_close(o, ']');
}

static void put_comparisons(struct json_out *o, const struct history *history, bool with_content)
{
	json_open(o, "candidates", '{');
	json_open(o, "comparisons", '[');
	for (int i = 0; i < history->n_comparison; i++) {
		const struct comparison *c = &history->comparison[i];

		json_open(o, nullptr, '{');
		json_put_int(o, "first_draft_no", c->first_no);
		json_put_str(o, "better", str_c(better_names[c->better]));
		json_put_optional(o, "invalid_reason", c->invalid_reason);
		if (with_content)
			json_put_optional(o, "reasons", c->reasons);
		json_close(o, '}');
	}
	json_close(o, ']');
	if (history->choice) {
		json_put_int(o, "chosen_draft_no", history->choice->draft_no);
		json_put_str(o, "chosen_by", history->choice->reason);
	}
	json_close(o, '}');
}

/* The changes from the first draft, or the chosen candidate, to @best. */
static void put_diff(struct json_out *o, const struct history *history, const struct draft *best)
{
	static const char *const op[] = {
		[DIFF_KEPT] = "equal", [DIFF_DELETED] = "delete", [DIFF_INSERTED] = "insert"};
	const struct draft *first =
		&history->draft[history->choice ? history->choice->draft_no : 0];
	int n;
	const struct diff *run =
		diff_words(history->arena, draft_body(first), draft_body(best), &n);

	json_open(o, "diff", '[');
	for (int i = 0; i < n; i++) {
		json_open(o, nullptr, '{');
		json_put_str(o, "op", str_c(op[run[i].kind]));
		json_put_str(o, "text", run[i].text);
		json_close(o, '}');
	}
	json_close(o, ']');
}

/* The output that an approval would release. */
static void put_preview(struct json_out *o, const struct history *history, const struct draft *best)
{
	const struct answer draft = answer_of_draft(best);
	const struct answer preview =
		output_render(history->arena, history->profile, history->job, &draft);

	answer_put(o, "preview", "preview_fields", &preview);
}

static void put_rejected_response(struct json_out *o, const struct history *history,
				  bool with_content)
{
	json_open(o, "rejected_response", '{');
	json_put_str(o, "role", str_c(role_names[history->rejected_role]));
	json_put_str(o, "code", history->rejection.code);
	if (with_content)
		json_put_str(o, "reason", history->rejection.reason);
	json_close(o, '}');
}

void event_put_review(struct json_out *o, const struct opened *opened, bool with_content)
{
	const struct ending *ending = opened->ending;
	const struct history *history = ending->history;
	const struct job *job = history->job;
	const struct draft *best = ending_draft(ending);
	const struct str rule = ending->outcome->stakes_rule;
	const struct inherited inherited =
		with_content ? inherited_read(ending) : (struct inherited){0};
	uint8_t sha[SHA_BYTES];

	json_put_str(o, "language", job->spec.locale.p ? job->spec.locale : STR_OF("en"));
	if (job->not_after_ms)
		event_put_time(o, "not_after", job->not_after_ms);
	json_put_str(o, "stakes", str_c(stakes_names[rule.p ? STAKES_HIGH : job->stakes]));
	json_put_optional(o, "stakes_source", rule.p ? rule : job->stakes_source);
	if (with_content) {
		json_put_optional(o, "referral", history_referral(history));
		put_request(o, job, history->profile);
		if (job->spec.n_source)
			put_sources(o, &job->spec, opened->omits_source_text);
	}

	put_drafts(o, history, with_content);
	if (history->profile->candidates > 1)
		put_comparisons(o, history, with_content);
	put_critiques(o, history, &inherited, ROLE_CRITIC, with_content);
	if (history->n_rejected)
		json_put_strs(o, "rejected_refinements", history->rejected, history->n_rejected);
	if (history->rejection.code.p)
		put_rejected_response(o, history, with_content);
	if (history->n_tool_result + inherited.n_tool_result > 0)
		put_critiques(o, history, &inherited, ROLE_TOOL, with_content);

	if (with_content && best && history->n_objection + inherited.n_objection > 0)
		put_objections(o, history, &inherited, best);
	json_free(inherited.json);
	if (with_content && best && best->from >= 0)
		put_diff(o, history, best);
	if (with_content && best)
		put_preview(o, history, best);
	event_put_optional_int(o, "best_draft_no", ending->outcome->draft_no);
	sha256(best ? draft_body(best) : STR_OF(""), sha);
	json_put_str(o, "draft_sha256", arena_hex(history->arena, sha, SHA_BYTES));
}
