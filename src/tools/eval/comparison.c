/*
 * tools/eval/comparison.c - prints the paired comparison of an evaluation with its baseline.
 *
 * The statistics come from sql/routines/reports/comparison.sql. This file only formats them. It
 * says what differs and by how much, and leaves it to the reader whether that matters.
 */
#include "tools/eval/comparison.h"

#include "base/core/array.h"
#include "io/db/query.h"

#include "base/number/decimal.h"

#include <math.h>

enum { SCREEN_COLUMNS = 100, CHANGES_SHOWN = 8, CHANGE_BYTES = 4 * SCREEN_COLUMNS };
enum { BASELINE_END = 42, NAMES_BYTES_MAX = 64 << 10 };

#define UNTESTED "These optional variables are not tested, because no past job has them: "
#define COST "cost_per_1000_jobs"

static const struct metric {
	struct str name;
	const char *heading, *counts;	/* the two lines of its row; the second is a template */
	const char *more, *less, *same; /* templates for what the candidate does */
} metrics[] = {
	{STR("first_draft_pass_rate"), "First-draft pass rate",
	 "  {n_baseline,} and {n_candidate,} jobs",
	 "passes {size,} more first drafts per 1,000 jobs",
	 "passes {size,} fewer first drafts per 1,000 jobs", "passes as many first drafts"},
	{STR("needs_review_rate"), "Needs-review rate", "  {n_baseline,} and {n_candidate,} jobs",
	 "sends {size,} more of 1,000 jobs to review",
	 "sends {size,} fewer of 1,000 jobs to review", "sends as many jobs to review"},
	{STR("judge_win_rate"), "Judge win rate", "  {n_baseline,} and {n_candidate,} wins",
	 "wins {n_candidate,} and loses {n_baseline,} of the judge's comparisons",
	 "wins {n_candidate,} and loses {n_baseline,} of the judge's comparisons",
	 "wins as many of the judge's comparisons as it loses"},
	{STR(COST), "Cost per 1,000 jobs", "", "costs {size$} more per 1,000 jobs",
	 "costs {size$} less per 1,000 jobs", "costs the same"},
};

static const struct metric *metric_of(const struct json *finding)
{
	return str_row(member_str(finding, "metric"), metrics, ARRAY_LEN(metrics));
}

/* ---- what differs ---- */

static void put_findings(struct terminal *term, const struct json *findings)
{
	terminal_fill(term, NULL,
		      json_size(findings) ? "*Compared with the baseline, the candidate*\n"
					  : "*There are no finished pairs to compare.*\n");
	for (size_t i = 0; i < json_size(findings); i++) {
		const struct json *finding = json_item(findings, i);
		const struct metric *metric = metric_of(finding);
		const struct str direction = member_str(finding, "direction");

		terminal_printf(term, "  ");
		terminal_fill(term, finding,
			      str_is(direction, "more")	  ? metric->more
			      : str_is(direction, "less") ? metric->less
							  : metric->same);
		terminal_printf(term, member_bool(finding, "could_be_chance")
					      ? ", which could be chance\n"
					      : "\n");
	}
}

void comparison_put_missing(const struct json *missing, struct terminal *term)
{
	struct buf optional = BUF(NAMES_BYTES_MAX);
	bool has_required = false;

	for (size_t i = 0; i < json_size(missing); i++) {
		const struct json *one = json_item(missing, i);

		if (!member_bool(one, "is_required")) {
			buf_printf(&optional, "%s%s", optional.n ? ", " : UNTESTED,
				   member_str(one, "name").p);
			continue;
		}
		has_required = true;
		terminal_fill(term, one,
			      "*The candidate requires \"{name}\", which is missing "
			      "from {n_missing,} of {n_jobs,#past job}.*\n");
	}
	if (has_required)
		terminal_printf(term, "To evaluate those jobs anyway, give the variable "
				      "`optional: true` or a `default`.\n");
	if (optional.n)
		terminal_wrap(term, 0, SCREEN_COLUMNS, optional.p);
	buf_release(&optional);
	if (json_size(missing))
		terminal_printf(term, "To test a variable, run `draftmill try` on an export "
				      "that has it.\n");
}

static void put_sample(struct terminal *term, const struct json *comparison)
{
	terminal_fill(term, comparison,
		      "\nEvaluation {evaluation}: {n_pairs,#pair} with batch {baseline_batch}. "
		      "Its outputs are never released.\n");
	terminal_fill(term, json_get(comparison, "left_out"),
		      "[  Left out: {n_running,#job} not finished yet\n]"
		      "[  Left out: {n_stopped,#job} canceled, expired, replaced or failed\n]"
		      "[  Left out: {n_standard,#job} that the candidate gives its standard text\n]"
		      "[  Left out: {n_rejected,#job} not valid under the candidate profile\n]"
		      "[  Left out: {n_dropped,#job} whose baseline is no longer stored\n]");
}

/* ---- what changed ---- */

/* Prints the first lines that @side of a change has. *n_lines counts all of them. */
static void put_change(struct terminal *term, struct arena *a, const struct json *change,
		       const char *side, int *n_lines)
{
	const struct json *lines = json_get(change, side);
	const bool is_added = strcmp(side, "added") == 0;

	for (size_t i = 0; i < json_size(lines); i++) {
		if (++*n_lines > CHANGES_SHOWN)
			continue;
		const struct str line = json_str(json_item(lines, i));
		const struct str shown = str_cut(line, CHANGE_BYTES);

		terminal_style(term, is_added ? TERMINAL_GREEN : TERMINAL_RED);
		terminal_printf(term, is_added ? "  + " : "  - ");
		terminal_wrap(term, 4, SCREEN_COLUMNS,
			      arena_printf(a, "%.*s: %.*s%s", STR_ARG(member_str(change, "key")),
					   STR_ARG(shown), shown.n < line.n ? "..." : "")
				      .p);
		terminal_style(term, TERMINAL_PLAIN);
	}
}

static void put_changes(struct terminal *term, struct arena *a, const struct json *comparison)
{
	static const char version[] = "{profile} {version.6}"
				      "[ (and {n_other_versions#other version})]";
	const struct json *changes = json_get(comparison, "changes");
	int n_lines = 0;

	terminal_printf(term, "\nBaseline ");
	terminal_fill(term, json_get(comparison, "baseline"), version);
	terminal_printf(term, ", candidate ");
	terminal_fill(term, json_get(comparison, "candidate"), version);
	terminal_printf(term, json_size(changes) ? ":\n" : ": the settings are the same.\n");
	for (size_t i = 0; i < json_size(changes); i++) {
		put_change(term, a, json_item(changes, i), "removed", &n_lines);
		put_change(term, a, json_item(changes, i), "added", &n_lines);
	}
	if (n_lines > CHANGES_SHOWN)
		terminal_printf(term, "  and %d more; --json lists them all\n",
				n_lines - CHANGES_SHOWN);
}

/* ---- the table ---- */

struct cell {
	const char *value, *interval;
};

static const char *signed_usd(struct arena *a, double usd)
{
	return arena_printf(a, "%s%s", usd < 0 ? "" : "+", usd_format(llround(usd * ONE_USD)).text)
		.p;
}

/* Formats the members @key, @key_low and @key_high of a finding. */
static struct cell cell_of(struct arena *a, const struct json *row, const char *key)
{
	const double value = member_double(row, key);
	const double low = member_double(row, arena_printf(a, "%s_low", key).p);
	const double high = member_double(row, arena_printf(a, "%s_high", key).p);
	const bool is_cost = str_is(member_str(row, "metric"), COST);
	const bool is_difference = strcmp(key, "difference") == 0;

	if (is_cost && !is_difference)
		return (struct cell){
			arena_printf(a, "%s", usd_format(llround(value * ONE_USD)).text).p, ""};
	if (is_cost)
		return (struct cell){signed_usd(a, value),
				     isnan(low) ? "too few pairs"
						: arena_printf(a, "%s to %s", signed_usd(a, low),
							       signed_usd(a, high))
							  .p};
	if (is_difference)
		return (struct cell){arena_printf(a, "%+.1f pts", 100 * value).p,
				     arena_printf(a, "%+.1f to %+.1f", 100 * low, 100 * high).p};
	return (struct cell){arena_printf(a, "%.1f%%", 100 * value).p,
			     arena_printf(a, "%.1f to %.1f%%", 100 * low, 100 * high).p};
}

/* The heading and the baseline share their columns, because they are never both long. */
static void put_row(struct terminal *term, const char *heading, const char *baseline,
		    const char *candidate, const char *difference)
{
	terminal_printf(term, "\n%s%*s %19s %19s", heading, BASELINE_END - (int)strlen(heading),
			baseline, candidate, difference);
}

static void put_metric(struct terminal *term, struct arena *a, const struct json *row)
{
	const struct cell baseline = cell_of(a, row, "baseline");
	const struct cell candidate = cell_of(a, row, "candidate");
	const struct cell difference = cell_of(a, row, "difference");

	put_row(term, metric_of(row)->heading, baseline.value, candidate.value, difference.value);
	put_row(term, terminal_filled(a, row, metric_of(row)->counts), baseline.interval,
		candidate.interval, difference.interval);
}

static void put_table(struct terminal *term, struct arena *a, const struct json *comparison)
{
	const int64_t n_judged = member_int(comparison, "n_judged");
	const struct json *findings = json_get(comparison, "findings");
	const struct json *high_stakes = json_get(comparison, "high_stakes");

	terminal_style(term, TERMINAL_BOLD);
	put_row(term, "Metric", "Baseline", "Candidate", "Difference");
	terminal_style(term, TERMINAL_PLAIN);
	for (size_t i = 0; i < json_size(findings); i++)
		put_metric(term, a, json_item(findings, i));
	terminal_printf(term, "\n\nRanges are 95%% confidence intervals. "
			      "A difference could be chance if its range includes zero.\n");
	if (json_kind(high_stakes) == JSON_OBJECT)
		terminal_fill(term, high_stakes,
			      "Reviews for high stakes alone count as passed: "
			      "{n_baseline,} in the baseline, {n_candidate,} in the candidate.\n");
	if (n_judged == 0)
		terminal_fill(
			term, comparison,
			"To compare the writing, run: draftmill judge --batch {evaluation}\n");
	else if (n_judged == member_int(comparison, "n_ties"))
		terminal_fill(term, comparison,
			      "The judge compared {n_judged,#pair} and preferred neither side.\n");
	else
		terminal_fill(term, comparison,
			      "The judge compared {n_judged,#pair}"
			      "[; its win rate leaves out {n_ties,#tie}].\n");
}

static void put_new_reviews(struct terminal *term, const struct json *comparison)
{
	const struct json *examples = json_get(comparison, "newly_needs_review");

	terminal_fill(term, comparison, "[\n*Newly needs review: {n_newly_needs_review,#job}*\n]");
	terminal_fill_each(term, examples,
			   "  draftmill show {job_no}  {stop_reason:-17}[  {id.40}]\n");
}

void comparison_text(const struct json *comparison, struct terminal *term)
{
	const struct json *missing = json_get(comparison, "missing_variables");

	put_findings(term, json_get(comparison, "findings"));
	if (json_size(missing))
		terminal_printf(term, "\n");
	comparison_put_missing(missing, term);
	put_sample(term, comparison);
	if (member_int(comparison, "n_pairs") == 0)
		return;

	struct arena *a = arena_new();

	put_changes(term, a, comparison);
	put_table(term, a, comparison);
	put_new_reviews(term, comparison);
	arena_free(a);
}
