/*
 * tools/try/steps.c - describes each step of a job, for --verbose.
 */
#include "steps.h"

#include "base/json/readable.h"
#include "base/number/decimal.h"
#include "core/loop/compare.h"
#include "core/loop/disputed.h"
#include "core/loop/refinement.h"

static void put_checks(struct terminal *term, const struct draft *d)
{
	terminal_printf(term, "  draft %d, %s: %d of %d checks failed\n", d->no + 1,
			origin_names[d->origin], d->n_failed, d->n_result);
	for (int i = 0; i < d->n_result; i++) {
		const struct check_result *r = &d->result[i];

		if (r->status == CHECK_SKIPPED)
			terminal_say(term, "    skipped {}: {}\n", r->check->name, r->detail);
		if (r->status == CHECK_FAILED)
			terminal_say(term,
				     check_is_hard(r) ? "    hard {}: {}\n" : "    soft {}: {}\n",
				     r->check->name, r->detail);
	}
}

static struct str quote_of(const struct history *h, int draft_no, int64_t at, struct str words)
{
	return json_readable_quote(h->arena, draft_root(&h->draft[draft_no]), at, words);
}

static void put_issue(struct terminal *term, const struct issue *i, struct str quote)
{
	terminal_printf(term, "    %lld ", (long long)i->severity);
	terminal_line(term, i->category);
	if (i->source.p)
		terminal_say(term, ", source {}", i->source);
	else if (i->invalid_citation.p)
		terminal_say(term, ", cites unknown source {}", i->invalid_citation);
	terminal_say(term, ": {} -> {}\n", quote.n ? quote : STR_OF("\"\""), i->suggestion);
}

static void put_objection(struct terminal *term, const struct history *h,
			  const struct objection *objection)
{
	const struct issue *issue = objection_issue(h, objection);

	terminal_say(term, "    {}: \"{}\"\n", str_c(objection_kind_names[objection->kind]),
		     objection->text);
	if (issue)
		terminal_say(term, "      issue: {}\n", issue->suggestion);
	terminal_say(term, "      reason: {}\n", objection->reason);
	for (int i = 0; i < objection->quotes.n; i++)
		terminal_say(term, "      quote: \"{}\"\n", objection->quotes.text[i]);
}

static void put_refinement(struct terminal *term, const struct history *h,
			   const struct refinement_result *result, int64_t n_disputes)
{
	terminal_printf(term, "  %d of %d spans edited", result->n_edits, result->n_spans);
	if (n_disputes > 0)
		terminal_printf(term, ", %lld disputed", (long long)n_disputes);
	terminal_printf(term, "\n");
	for (int i = 0; i < result->n_objection; i++)
		put_objection(term, h, &result->objection[i]);
}

static void put_critique(struct terminal *term, const struct history *h, const struct critique *c)
{
	if (!c->valid) {
		terminal_say(term, c->tool.p ? "  tool failed: {}" : "  invalid critique: {}",
			     c->invalid_reason);
		if (c->reasons.p)
			terminal_say(term, "; {}", c->reasons);
		terminal_printf(term, "\n");
		return;
	}
	if (c->tool.p)
		terminal_printf(term, "  %.*s: %d found\n", STR_ARG(c->tool), c->n_issue);
	else if (c->score < 0)
		terminal_printf(term, "  critique: %s\n", c->pass ? "pass" : "fail");
	else
		terminal_printf(term, "  %s: %s, score %lld\n",
				c->is_rulings_only ? "rulings only" : "critique",
				c->pass ? "pass" : "fail", (long long)c->score);
	for (const struct ruling *r = c->ruling; r < c->ruling + c->n_ruling; r++)
		terminal_say(term, "    {}: {} ({})\n", str_c(ruling_kind_names[r->kind]),
			     quote_of(h, c->draft_no, r->passage.span.at,
				      span_text(h->draft[c->draft_no].text, r->passage.span)),
			     r->reason);
	for (const struct issue *i = c->issue; i < c->issue + c->n_issue; i++)
		if (!issue_is_ruling(h, i))
			put_issue(term, i, quote_of(h, c->draft_no, i->at, i->snippet));
	if (c->is_list_full)
		terminal_printf(term, "    the list is full, so there may be more issues\n");
}

static void put_comparison(struct terminal *term, const struct loop_output *out)
{
	const struct comparison *c = out->comparison;

	if (c && c->better != BETTER_invalid)
		terminal_printf(term, "  comparison, draft %d first: %s\n", c->first_no + 1,
				better_names[c->better]);
	if (c && c->better == BETTER_invalid)
		terminal_say(term, "  invalid comparison: {}\n", c->invalid_reason);
	if (out->choice)
		terminal_printf(term, "  chosen: draft %d (%s)\n", out->choice->draft_no + 1,
				compare_explain(out->choice->reason));
}

static void put_response(struct terminal *term, const struct step_row *s)
{
	terminal_printf(term, "%.*s %.*s call %lld: %.*s", STR_ARG(s->input), STR_ARG(s->role),
			(long long)s->call_no, STR_ARG(s->class));
	if (s->input_tokens != ROW_NULL && s->output_tokens != ROW_NULL)
		terminal_printf(term, ", %lld tokens in, %lld out", (long long)s->input_tokens,
				(long long)s->output_tokens);
	terminal_printf(term, ", %s, %lld ms\n", usd_format(s->cost_micro_usd).text,
			(long long)s->latency_ms);
}

static void put_usage(struct terminal *term, const struct outcome_row *o)
{
	terminal_count(term, o->n_calls, "call");
	terminal_printf(term, ", ");
	terminal_count(term, o->input_tokens, "token");
	terminal_printf(term, " in, %lld out, %lld ms in model calls\n\n",
			(long long)o->output_tokens, (long long)o->active_ms);
}

void try_put_step(struct terminal *term, const struct step_rows *rows,
		  const struct loop_output *out, const struct history *h)
{
	if (rows->step.call_no != ROW_NULL)
		put_response(term, &rows->step);
	if (out->refinement && out->refinement->n_spans)
		put_refinement(term, h, out->refinement, rows->step.n_disputes);
	if (rows->step.rejected.p && !out->comparison && (!out->critique || out->critique->valid))
		terminal_say(term, "  rejected ({}): {}\n", rows->step.rejected,
			     rows->step.rejected_reason);
	if (out->draft)
		put_checks(term, out->draft);
	put_comparison(term, out);
	if (out->critique)
		put_critique(term, h, out->critique);
	terminal_printf(term, "=> %.*s\n", STR_ARG(out->action));
	if (rows->outcome)
		put_usage(term, rows->outcome);
}
