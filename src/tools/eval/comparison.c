/*
 * tools/eval/comparison.c - prints the paired comparison of an evaluation with its baseline.
 *
 * The statistics come from sql/routines/reports/comparison.sql. This file only formats them.
 */
#include "tools/eval/comparison.h"

#include "findings.h"
#include "io/db/query.h"

enum { CHANGES_SHOWN = 8, CHANGE_BYTES = 4 * SCREEN_COLUMNS };
enum { LABEL_COLUMNS = 12, NAMES_BYTES_MAX = 64 << 10 };

#define UNTESTED "These optional variables are not tested, because no past job has them: "

/* ---- what differs ---- */

static void put_findings(struct terminal *term, const struct json *findings)
{
	terminal_fill(term, nullptr,
		      json_size(findings) ? "*Compared with the baseline, the candidate*\n"
					  : "*There are no finished pairs to compare.*\n");
	findings_put_differences(term, findings);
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

static void put_table(struct terminal *term, const struct json *comparison)
{
	const int64_t n_judged = member_int(comparison, "n_judged");
	const struct json *findings = json_get(comparison, "findings");
	const struct json *high_stakes = json_get(comparison, "high_stakes");

	terminal_printf(term, "\n");
	findings_put_heading(term, LABEL_COLUMNS, "", findings);
	findings_put_side(term, LABEL_COLUMNS, STR_OF("Baseline"), findings, "baseline");
	findings_put_side(term, LABEL_COLUMNS, STR_OF("Candidate"), findings, "candidate");
	findings_put_side(term, LABEL_COLUMNS, STR_OF("Difference"), findings, DIFFERENCE);
	terminal_printf(term, "\n%s", FINDINGS_LEGEND);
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
	put_table(term, comparison);
	put_new_reviews(term, comparison);
	arena_free(a);
}
