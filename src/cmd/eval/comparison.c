/*
 * cmd/eval/comparison.c - prints the paired comparison of an evaluation with its baseline.
 *
 * The statistics come from sql/routines/comparison.sql. This file only formats them.
 */
#include "comparison.h"

#include "db/query.h"

#include <math.h>

enum { SCREEN_COLUMNS = 100, CHANGES_SHOWN = 8, CHANGE_BYTES = 4 * SCREEN_COLUMNS };
enum { SENTENCE_BYTES_MAX = 512, COST_DIGITS = 3, BASELINE_END = 42 };

/* In the order of compare_evaluation(). */
enum { FIRST_DRAFT, COST, NEEDS_REVIEW, JUDGE, N_METRICS };

static const struct metric {
	const char *name, *counts;  /* the two lines of its heading; the second is a template */
	const char *better, *worse; /* what the candidate does */
} metrics[N_METRICS] = {
	[FIRST_DRAFT] = {"First-draft pass rate", "  {n_baseline,} and {n_candidate,} jobs",
			 "passes more first drafts", "passes fewer first drafts"},
	[COST] = {"Cost per released output", "  {n_baseline,} and {n_candidate,} outputs",
		  "costs less", "costs more"},
	[NEEDS_REVIEW] = {"Needs-review rate", "  {n_baseline,} and {n_candidate,} jobs",
			  "needs fewer reviews", "needs more reviews"},
	[JUDGE] = {"Judge win rate", "  {n_baseline,} and {n_candidate,} wins",
		   "is preferred by the judge", "loses with the judge"},
};

static const struct json *metric_row(const struct json *comparison, int metric)
{
	return json_item(json_get(comparison, "metrics"), (size_t)metric);
}

static bool has_result(const struct json *row, const char *result)
{
	return str_eq(member_str(row, "result"), str_c(result));
}

/* ---- the conclusion ---- */

/* Writes "A, B and C" for the metrics with this result, after @lead. Returns their number. */
static int list_findings(struct buf *out, const struct json *comparison, bool is_better,
			 const char *lead)
{
	const char *finding[N_METRICS];
	int n = 0;

	for (int m = 0; m < N_METRICS; m++)
		if (has_result(metric_row(comparison, m), is_better ? "better" : "worse"))
			finding[n++] = is_better ? metrics[m].better : metrics[m].worse;
	for (int i = 0; i < n; i++)
		buf_printf(out, "%s%s", i == 0 ? lead : i == n - 1 ? " and " : ", ", finding[i]);
	return n;
}

static void put_conclusion(struct terminal *term, const struct json *comparison)
{
	struct buf text = BUF(SENTENCE_BYTES_MAX);
	int n_undecided = 0;

	for (int m = 0; m < N_METRICS; m++) {
		const struct json *row = metric_row(comparison, m);

		n_undecided += has_result(row, "not_significant") &&
			       fabs(member_double(row, "difference")) > 0;
	}
	const int n_better = list_findings(&text, comparison, true, "The candidate ");
	const int n_worse =
		list_findings(&text, comparison, false, n_better ? ", but it " : "The candidate ");

	if (member_int(comparison, "n_pairs") == 0)
		buf_puts(&text, "There are no finished pairs to compare.");
	else if (n_better + n_worse == 0)
		buf_puts(&text, "The candidate does not differ significantly from the baseline.");
	else if (n_undecided == 0)
		buf_puts(&text, ".");
	else
		buf_printf(&text, ". The other difference%s could be chance.",
			   n_undecided > 1 ? "s" : "");
	terminal_style(term, TERMINAL_BOLD);
	terminal_wrap(term, 0, SCREEN_COLUMNS, text.p);
	terminal_style(term, TERMINAL_PLAIN);
	buf_release(&text);
}

static void put_sample(struct terminal *term, const struct json *comparison)
{
	terminal_fill(term, comparison,
		      "Evaluation {evaluation}: {n_pairs,#pair} with batch {baseline_batch}. "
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

/* usd_format() has two significant digits, which can hide a significant difference. */
static struct cell cost_cell(struct arena *a, double usd, double low, double high)
{
	const int n = usd > 0 && usd < 1 ? COST_DIGITS - 1 - (int)floor(log10(usd)) : 2;

	return (struct cell){arena_printf(a, "$%.*f", n, usd).p,
			     arena_printf(a, "$%.*f to %.*f", n, low, n, high).p};
}

/* Formats the members @key, @key_low and @key_high of a metric's row. */
static struct cell cell_of(struct arena *a, const struct json *row, int metric, const char *key)
{
	const double value = member_double(row, key);
	const double low = member_double(row, arena_printf(a, "%s_low", key).p);
	const double high = member_double(row, arena_printf(a, "%s_high", key).p);
	struct cell cell;

	if (isnan(value))
		return (struct cell){"-", ""};
	if (strcmp(key, "difference") == 0)
		cell = (struct cell){
			arena_printf(a, "%+.1f%s", 100 * value, metric == COST ? "%" : " pts").p,
			arena_printf(a, "%+.1f to %+.1f", 100 * low, 100 * high).p};
	else if (metric == COST)
		cell = cost_cell(a, value, low, high);
	else
		cell = (struct cell){arena_printf(a, "%.1f%%", 100 * value).p,
				     arena_printf(a, "%.1f to %.1f%%", 100 * low, 100 * high).p};
	if (isnan(low))
		cell.interval = "too few outputs";
	return cell;
}

/* The heading and the baseline share their columns, because they are never both long. */
static void put_row(struct terminal *term, const char *heading, const char *baseline,
		    const char *candidate, const char *difference)
{
	terminal_printf(term, "\n%s%*s %19s %15s", heading, BASELINE_END - (int)strlen(heading),
			baseline, candidate, difference);
}

static void put_metric(struct terminal *term, struct arena *a, const struct json *row, int metric)
{
	const struct cell baseline = cell_of(a, row, metric, "baseline");
	const struct cell candidate = cell_of(a, row, metric, "candidate");
	const struct cell difference = cell_of(a, row, metric, "difference");
	const bool is_better = has_result(row, "better"), is_worse = has_result(row, "worse");

	put_row(term, metrics[metric].name, baseline.value, candidate.value, difference.value);
	terminal_style(term, is_better ? TERMINAL_GREEN : is_worse ? TERMINAL_RED : TERMINAL_PLAIN);
	if (is_better || is_worse)
		terminal_printf(term, "  Significantly %s", is_better ? "better" : "worse");
	else if (*difference.interval)
		terminal_printf(term, "  Not significant");
	terminal_style(term, TERMINAL_PLAIN);
	put_row(term, terminal_filled(a, row, metrics[metric].counts), baseline.interval,
		candidate.interval, difference.interval);
}

static void put_table(struct terminal *term, struct arena *a, const struct json *comparison)
{
	const int64_t n_judged = member_int(comparison, "n_judged");
	const struct json *high_stakes = json_get(comparison, "high_stakes");

	terminal_style(term, TERMINAL_BOLD);
	put_row(term, "Metric", "Baseline", "Candidate", "Difference");
	terminal_printf(term, "  Result");
	terminal_style(term, TERMINAL_PLAIN);
	for (int m = 0; m < N_METRICS; m++)
		if (member_int(metric_row(comparison, m), "n") > 0)
			put_metric(term, a, metric_row(comparison, m), m);
	terminal_printf(term, "\n\nRanges are 95%% confidence intervals. "
			      "A difference is significant when its interval excludes zero.\n");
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
	put_conclusion(term, comparison);
	put_sample(term, comparison);
	if (member_int(comparison, "n_pairs") == 0)
		return;

	struct arena *a = arena_new();

	put_changes(term, a, comparison);
	put_table(term, a, comparison);
	put_new_reviews(term, comparison);
	arena_free(a);
}
