/*
 * core/loop/prompt/issues.c - gathers what is wrong with a draft. The critic is shown what checks
 * and tools found (checks.txt). The refiner is shown the issues to fix (issues.txt), grouped by
 * span if it returns edits.
 */
#include "rendering.h"

#include "core/job/anchor.h"

/* Returns the words of a span, or the JSON of the container that it stands for. */
static struct str quote_of(const struct draft *draft, struct span span)
{
	const struct json_node *node =
		draft_root(draft) ? json_node_at(draft_root(draft), span.at) : nullptr;

	return node && json_node_is_container(node) ? node->json : span_text(draft->text, span);
}

/* Adds an item for issue.txt to @list, and returns it. */
static struct template_data *add_issue(const struct rendering *r, struct template_data *list,
				       const struct issue *issue)
{
	struct template_data *item = template_add_object(list, nullptr);

	template_add_bool(item, "is_repair", r->call->is_repair);
	template_add_str(item, "category", issue->category);
	template_add_int(item, "severity", issue->severity);
	template_add_str(item, "source", issue->source);
	template_add_str(item, "suggestion", issue->suggestion);
	if (issue->figure_no)
		template_add_str(item, "unsupported", issue->snippet);
	return item;
}

static void add_issue_with_snippet(const struct rendering *r, struct template_data *list,
				   const struct issue *issue)
{
	struct template_data *item = add_issue(r, list, issue);

	if (r->draft && draft_root(r->draft) && issue->at >= 0)
		template_add_str(
			item, "snippet",
			prompt_with_path(r->a, r->draft, issue->at,
					 quote_of(r->draft, (struct span){issue->at, issue->n})));
	else if (issue->snippet.n && (!issue->failed || issue->failed->local))
		template_add_str(item, "snippet", issue->snippet);
}

/* ---- for the critic ---- */

static void add_failed_check(struct template_data *list, const struct check_result *result)
{
	struct template_data *item = template_add_object(list, nullptr);

	template_add_str(item, "name", result->check->name);
	template_add_bool(item, "is_hard", check_is_hard(result));
	template_add_int(item, "severity", result->check->severity);
	template_add_str(item, "detail", result->detail);
	template_add_str(item, "instruction", result->instruction);
}

void add_checks(const struct rendering *r, struct template_data *data)
{
	struct template_data *failed_checks = template_add_list(data, "failed_checks");
	struct template_data *issues = template_add_list(data, "issues");
	struct template_data *quiet_tools = template_add_list(data, "quiet_tools");
	int n_run, n_findings = 0;
	const struct critique *run = history_tool_results(r->history, r->call->draft_no, &n_run);

	for (int i = 0; r->draft && i < r->draft->n_result; i++) {
		if (r->draft->result[i].status != CHECK_FAILED)
			continue;
		add_failed_check(failed_checks, &r->draft->result[i]);
		n_findings++;
	}
	for (int i = 0; i < n_run; i++) {
		for (int k = 0; k < run[i].n_issue; k++)
			add_issue_with_snippet(r, issues, &run[i].issue[k]);
		if (run[i].n_issue == 0)
			template_add_str(quiet_tools, nullptr, run[i].tool);
		n_findings += run[i].n_issue;
	}
	template_add_bool(data, "has_findings", n_findings > 0);
}

void add_passages(const struct rendering *r, struct template_data *data)
{
	struct template_data *list = template_add_list(data, "passages");
	const struct str text = r->draft->text;

	for (int i = 0; i < r->draft->passages.n; i++) {
		const struct passage *passage = &r->draft->passages.item[i];
		const struct span context = anchor_sentence(text, passage->span);
		struct template_data *item = template_add_object(list, nullptr);
		int rank;
		const int n = passage_occurrences(passage, r->draft, &rank);

		template_add_int(item, "no", i + 1);
		template_add_str(item, "text", quote_of(r->draft, passage->span));
		if (context.n > passage->span.n || draft_root(r->draft))
			template_add_str(item, "context",
					 prompt_with_path(r->a, r->draft, context.at,
							  quote_of(r->draft, context)));
		if (n > 1 && !draft_root(r->draft)) {
			template_add_int(item, "occurrence", rank);
			template_add_int(item, "n_occurrences", n);
		}
	}
}

/* ---- for the refiner ---- */

/* Of a failed check's findings, a flag gets only those about its own words. */
static struct str suggestion_for(const struct flagged *flag)
{
	const struct check_result *failed = flag->issue->failed;

	for (int i = 0; failed && i < failed->n_span && i < failed->span_instructions.n; i++)
		if (span_overlap(failed->span[i], flag->quote).n > 0 &&
		    failed->span_instructions.text[i].n > 0)
			return failed->span_instructions.text[i];
	return flag->issue->suggestion;
}

/* Lists span @i with its issues, unless it is only a match of ambiguous snippets. */
static void add_wrong_span(const struct rendering *r, struct template_data *list, int i)
{
	const struct refinement *refinement = r->history->refinement;
	const struct edit_span *span = &refinement->span[i];
	const struct str text = refinement->draft->text;
	const struct issue *last = nullptr;
	struct issue own = {0};
	struct template_data *issues = nullptr;

	for (const struct flagged *flag = span->flag; flag < span->flag + span->n_flag; flag++) {
		if (flag->issue->n_match > 0 || flag->is_offered ||
		    (flag->issue == last && str_eq(suggestion_for(flag), own.suggestion)))
			continue;
		if (!issues) {
			struct template_data *item = template_add_object(list, nullptr);

			template_add_int(item, "no", i + 1);
			template_add_str(item, "text", quote_of(refinement->draft, span->range));
			template_add_bool(item, "adds", edit_span_adds(refinement, span));
			if (refinement->schema)
				template_add_str(item, "path",
						 prompt_path(edit_span_node(refinement, span)));
			template_add_bool(item, "may_be_right",
					  edit_span_is_optional(refinement, span) ||
						  edit_span_is_disputable(refinement, span));
			issues = template_add_list(item, "issues");
		}
		last = flag->issue;
		own = *last;
		own.suggestion = suggestion_for(flag);

		struct template_data *issue = add_issue(r, issues, &own);

		if (flag->span.n < span->range.n)
			template_add_str(issue, "part_of_span", span_text(text, flag->span));
	}
}

/* Lists the open spans that match the ambiguous snippet of @issue, and then its issues. */
static void add_ambiguous_snippet(const struct rendering *r, struct template_data *list,
				  const struct issue *issue)
{
	const struct refinement *refinement = r->history->refinement;
	const struct str text = refinement->draft->text;
	struct template_data *spans = nullptr, *issues = nullptr;

	for (int i = 0; i < refinement->n_span; i++) {
		const struct edit_span *span = &refinement->span[i];

		if (!span->is_open || !edit_span_has_issue(span, issue))
			continue;
		if (!spans) {
			struct template_data *item = template_add_object(list, nullptr);

			template_add_str(item, "text", issue->snippet);
			template_add_bool(item, "may_be_right",
					  edit_span_is_disputable(refinement, span));
			spans = template_add_list(item, "spans");
			issues = template_add_list(item, "issues");
		}

		struct template_data *match = template_add_object(spans, nullptr);

		template_add_int(match, "no", i + 1);
		template_add_str(
			match, "context",
			prompt_with_path(r->a, refinement->draft, span->range.at,
					 span_text(text, anchor_context(text, span->range))));
	}
	for (int i = 0; issues && i < refinement->n_issue; i++)
		if (refinement_shares_spans(issue, &refinement->issue[i]))
			add_issue(r, issues, &refinement->issue[i]);
}

/* Lists the open spans that are offered for an issue about a container, and then that issue. */
static void add_offer(const struct rendering *r, struct template_data *list,
		      const struct issue *issue)
{
	const struct refinement *refinement = r->history->refinement;
	struct template_data *spans = nullptr;

	for (int i = 0; i < refinement->n_span; i++) {
		const struct edit_span *span = &refinement->span[i];

		for (const struct flagged *f = span->flag; f < span->flag + span->n_flag; f++) {
			if (!span->is_open || !f->is_offered || f->issue != issue)
				continue;
			if (!spans) {
				struct template_data *item = template_add_object(list, nullptr);

				spans = template_add_list(item, "spans");
				add_issue(r, template_add_list(item, "issues"), issue);
			}
			template_add_int(spans, nullptr, i + 1);
		}
	}
}

void add_issues(const struct rendering *r, struct template_data *data)
{
	const struct refinement *refinement = r->history->refinement;

	if (r->call->role != ROLE_REFINER)
		return;

	struct template_data *plan = template_add_object(data, "refinement");
	struct template_data *wrong_spans = template_add_list(plan, "wrong_spans");
	struct template_data *ambiguous = template_add_list(plan, "ambiguous_snippets");
	struct template_data *offers = template_add_list(plan, "offers");
	struct template_data *issues = template_add_list(plan, "issues");

	for (int i = 0; !refinement->whole && i < refinement->n_span; i++)
		if (refinement->span[i].is_open)
			add_wrong_span(r, wrong_spans, i);
	for (int i = 0; i < refinement->n_issue; i++) {
		if (refinement->whole)
			add_issue_with_snippet(r, issues, &refinement->issue[i]);
		else if (refinement->issue[i].n_match > 0)
			add_ambiguous_snippet(r, ambiguous, &refinement->issue[i]);
		else if (refinement->schema)
			add_offer(r, offers, &refinement->issue[i]);
	}
}
