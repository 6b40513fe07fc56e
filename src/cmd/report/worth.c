/*
 * cmd/report/worth.c - prints where the money went, and answers "Is the loop worth it?" with what
 * checking cost and caught. The SQL function loop_worth() computes those numbers.
 */
#include "report.h"

#include "base/core/array.h"

#include <math.h>

void report_spending(struct terminal *term, const struct json *spending)
{
	/* The purposes of sql/routines/reports/spending.sql. */
	static const char *const labels[][2] = {
		{"first_drafts", "First drafts"},
		{"checking", "Checking"},
		{"fixes", "Fixes to existing drafts"},
		{"replaced", "Replaced or canceled jobs"},
		{"unfinished", "Unfinished jobs"},
		{"evaluations", "Evaluations"},
		{"judge", "The judge"},
		{"probes", "Probes after errors"},
		{"interrupted", "Interrupted calls, at most"},
	};
	const struct json *purposes = json_get(spending, "purposes");

	if (json_size(purposes) > 0)
		report_heading(term, "Spending");
	for (size_t i = 0; i < json_size(purposes); i++) {
		const struct json *row = json_item(purposes, i);

		for (size_t k = 0; k < ARRAY_LEN(labels); k++)
			if (str_is(member_str(row, "purpose"), labels[k][0]))
				terminal_printf(term, "  %-28s", labels[k][1]);
		terminal_fill(term, row, "{usd$:12}\n");
	}
}

void report_worth(struct terminal *term, struct arena *a, const struct json *report)
{
	const struct json *worth = json_get(report, "worth");

	/* Without n_first, the summary has already said how to recount. */
	if (json_kind(worth) != JSON_OBJECT || isnan(member_double(worth, "n_first")))
		return;
	report_heading(term, terminal_filled(a, worth, "Is the loop worth it?[ (since {since})]"));
	terminal_fill_each(term, json_get(report, "worse"),
			   "  No. Refinement makes the drafts of {profile} worse:\n  {finding}.\n");
	terminal_fill(term, worth,
		      "  Checking changed or stopped {n_caught,} of {n_ended,#first draft}.\n");
	if (member_double(worth, "checking_usd") > 0)
		terminal_fill(term, worth,
			      "  It added {checking_usd$} to the cost"
			      "[, or {each_usd$} for each of them].\n");
	terminal_fill(term, worth, "  Passed on the first draft   {n_first,:12}");
	terminal_printf(term, "  (%.1f%%)\n", 100 * member_double(worth, "first_rate"));
	terminal_fill(term, worth,
		      "[  Changed, and then passed    {n_changed,:12}\n]"
		      "[  Stopped, and sent to review {n_stopped,:12}\n]"
		      "[  Did not pass, other reasons {n_other,:12}\n]");
}

void report_advice(struct terminal *term, const struct json *advice)
{
	terminal_fill_each(term, advice,
			   "\n*Advice* for profile {profile}: {n_passed,} of {n,} first critiques "
			   "passed.\n  To see whether the critic misses issues, run:\n"
			   "  draftmill judge --passed 50[ --batch {batch}]\n");
}
