/*
 * loop/prompt/issues.c - tells a model what is wrong with a draft. The critic is shown what checks
 * and tools found. The refiner is shown the issues to fix, grouped by span if it returns edits:
 *
 *	span 1 is wrong: "30 days"
 *	- fact (severity 4): The source says 14 days.
 */
#include "rendering.h"

#include "job/anchor.h"

#include <inttypes.h>

static void put_suggestion(struct rendering *r, const struct issue *issue)
{
	if (r->call->is_repair) { /* every failed check must be fixed, whatever its severity */
		buf_str(r->out, issue->suggestion);
		return;
	}
	buf_str(r->out, issue->category);
	buf_printf(r->out, " (severity %" PRId64, issue->severity);
	if (issue->source.p)
		buf_printf(r->out, ", source %.*s", STR_ARG(issue->source));
	buf_puts(r->out, "): ");
	if (issue->is_about_figure)
		buf_printf(
			r->out,
			r->japanese
				? "「%.*s」の数値には根拠がありません。正しい値に直し、正しい値がなければ主張を削除してください。"
				: "Unsupported figure in \"%.*s\". Correct it, "
				  "or remove the claim if no value is right. ",
			STR_ARG(issue->snippet));
	buf_str(r->out, issue->suggestion);
}

static void put_issue(struct rendering *r, const struct issue *issue)
{
	begin_item(r);
	put_suggestion(r, issue);
	if (issue->snippet.n && (!issue->failed || issue->failed->local))
		buf_printf(r->out, "\n  snippet: %.*s", STR_ARG(issue->snippet));
}

/* ---- for the critic ---- */

static void put_failed_checks(struct rendering *r)
{
	const struct draft *draft = r->draft;

	for (int i = 0; draft && i < draft->n_result; i++) {
		const struct check_result *result = &draft->result[i];
		if (result->status != CHECK_FAILED)
			continue;
		begin_item(r);
		buf_printf(r->out, "%.*s (%sseverity %" PRId64 "): ", STR_ARG(result->check->name),
			   check_is_hard(result) ? "hard, " : "", result->check->severity);
		buf_str(r->out, result->detail);
	}
}

void render_checks(struct rendering *r)
{
	int n_run, n_quiet = 0;
	const struct critique *run = history_tool_results(r->history, r->call->draft_no, &n_run);
	const size_t start = r->out->n;

	open_fence(r);
	put_failed_checks(r);
	for (int i = 0; i < n_run; i++)
		for (int k = 0; k < run[i].n_issue; k++)
			put_issue(r, &run[i].issue[k]);
	close_list(r, start);
	for (int i = 0; i < n_run; i++) {
		if (run[i].n_issue)
			continue;
		if (n_quiet++ == 0) {
			buf_puts(r->out, r->out->n > start ? "\n" : "");
			say(r, "Tools that found no issues: ", "指摘のなかったツール: ");
		} else {
			buf_puts(r->out, ", ");
		}
		buf_str(r->out, run[i].tool);
	}
}

/* ---- for the refiner ---- */

/* Lists span @i with its issues, unless it is only a match of ambiguous snippets. */
static void put_wrong_span(struct rendering *r, const struct refinement *refinement, int i)
{
	const struct edit_span *span = &refinement->span[i];
	const struct str text = refinement->draft->text;
	const struct issue *last = NULL;

	for (const struct flagged *flag = span->flag; flag < span->flag + span->n_flag; flag++) {
		if (flag->issue == last || flag->issue->n_match > 0)
			continue;
		if (!last)
			buf_printf(r->out,
				   r->japanese ? "%s箇所 %d が誤り:「%.*s」"
					       : "%sspan %d is wrong: \"%.*s\"",
				   r->n_item++ ? "\n" : "", i + 1,
				   STR_ARG(span_text(text, span->range)));
		last = flag->issue;
		begin_item(r);
		put_suggestion(r, flag->issue);
		/* Without this hint the model drops the other words of the span. */
		if (flag->span.n < span->range.n)
			buf_printf(r->out,
				   r->japanese ? "\n  対象の語句: %.*s"
					       : "\n  applies only to: %.*s",
				   STR_ARG(span_text(text, flag->span)));
	}
}

/* Lists the open spans that match the ambiguous snippet of @issue, and then its issues. */
static void put_optional_spans(struct rendering *r, const struct refinement *refinement,
			       const struct issue *issue)
{
	const struct str text = refinement->draft->text;
	int n = 0;

	for (int i = 0; i < refinement->n_span; i++) {
		const struct edit_span *span = &refinement->span[i];

		if (!span->is_open || !edit_span_has_issue(span, issue))
			continue;
		if (n++ == 0)
			buf_printf(r->out,
				   r->japanese
					   ? "%s「%.*s」は次の箇所のうち一つ以上で誤り:"
					   : "%s\"%.*s\" is wrong in one or more of these spans:",
				   r->n_item++ ? "\n" : "", STR_ARG(issue->snippet));
		buf_printf(r->out, r->japanese ? "\n  箇所 %d: %.*s" : "\n  span %d, in: %.*s",
			   i + 1, STR_ARG(span_text(text, anchor_context(text, span->range))));
	}
	for (int i = 0; n > 0 && i < refinement->n_issue; i++) {
		if (refinement_shares_spans(issue, &refinement->issue[i])) {
			begin_item(r);
			put_suggestion(r, &refinement->issue[i]);
		}
	}
}

void render_issues(struct rendering *r)
{
	const struct refinement *refinement = r->history->refinement;

	if (r->call->role != ROLE_REFINER)
		return;
	open_fence(r);
	for (int i = 0; !refinement->whole && i < refinement->n_span; i++)
		if (refinement->span[i].is_open)
			put_wrong_span(r, refinement, i);
	for (int i = 0; i < refinement->n_issue; i++) {
		if (refinement->whole)
			put_issue(r, &refinement->issue[i]);
		else if (refinement->issue[i].n_match > 0)
			put_optional_spans(r, refinement, &refinement->issue[i]);
	}
	close_fence(r);
}
