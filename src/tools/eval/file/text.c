/*
 * tools/eval/file/text.c - prints the report of figures.c: first what each profile has released and
 * how they differ, then the judge's opinion and the gate, and then each profile's steps.
 */
#include "tools/eval/file_eval.h"

#include "base/number/decimal.h"
#include "io/db/query.h"
#include "tools/eval/findings.h"

#include <ctype.h>
#include <math.h>
#include <sys/param.h>

enum { LABEL_COLUMNS_MIN = 14, PATHS_SHOWN = 5 };

#define VERSUS "  vs. "

static int label_width(const struct json *profiles)
{
	const size_t first = member_str(json_item(profiles, 0), "name").n;
	size_t width = MAX(LABEL_COLUMNS_MIN, json_size(profiles) > 1 ? strlen(VERSUS) + first : 0);

	for (size_t i = 0; i < json_size(profiles); i++)
		width = MAX(width, member_str(json_item(profiles, i), "name").n);
	return (int)width;
}

/* ---- the profiles side by side ---- */

static const struct json *metrics_of(const struct json *profile, bool is_judged)
{
	return json_get(is_judged ? json_get(profile, "judged") : profile, "metrics");
}

static void put_table(struct terminal *term, struct arena *a, const struct json *report,
		      bool is_judged)
{
	const struct json *profiles = json_get(report, "profiles");
	const struct json *comparisons = json_get(report, "comparisons");
	const char *findings = is_judged ? "judged_findings" : "findings";
	const int width = label_width(profiles);

	findings_put_heading(term, width, "Profile", metrics_of(json_item(profiles, 0), is_judged));
	for (size_t i = 0; i < json_size(profiles); i++) {
		const struct json *profile = json_item(profiles, i);
		const struct json *comparison = i ? json_item(comparisons, i - 1) : nullptr;

		findings_put_side(term, width, member_str(profile, "name"),
				  metrics_of(profile, is_judged), "value");
		if (comparison && member_int(comparison, "n_pairs") > 0)
			findings_put_side(
				term, width,
				str_c(terminal_filled(a, comparison, VERSUS "{baseline}")),
				json_get(comparison, findings), DIFFERENCE);
	}
	for (size_t i = 0; i < json_size(comparisons); i++) {
		const struct json *comparison = json_item(comparisons, i);

		if (member_int(comparison, "n_pairs") == 0)
			continue;
		terminal_fill(term, comparison,
			      "\n*Compared with {baseline} on {n_pairs,#row}, {candidate}*\n");
		findings_put_differences(term, json_get(comparison, findings));
	}
}

static void put_notes(struct terminal *term, const struct json *report)
{
	const struct json *profiles = json_get(report, "profiles");
	const int64_t n_labelled = member_int(report, "labelled");
	bool has_unlabelled = false;

	terminal_printf(term, "\n%s",
			json_size(profiles) > 1 ? FINDINGS_LEGEND
						: "Ranges are 95% confidence intervals.\n");
	for (size_t i = 0; i < json_size(profiles); i++)
		has_unlabelled |= member_int(json_item(profiles, i), "labelled") <
				  member_int(json_item(profiles, i), "rows");
	terminal_printf(term, "Costs are those of the model calls, without the reviews.\n");
	if (n_labelled && has_unlabelled)
		terminal_printf(term, "Right and wrong are shares of the labelled rows.\n");
	for (size_t i = 0; i < json_size(profiles); i++) {
		static const char *const notes[][2] = {
			{"high_stakes", "{name} passed {high_stakes,#row} with high stakes. Those "
					"count as released, but need a review too.\n"},
			{"invalid", "*The figures of {name} leave out {invalid,#invalid row}.*\n"},
			{"unfinished",
			 "*The figures of {name} leave out {unfinished,#unfinished row},* so they "
			 "may lack the harder ones.\n"},
			{nullptr}};

		for (size_t k = 0; notes[k][0]; k++)
			if (member_int(json_item(profiles, i), notes[k][0]) > 0)
				terminal_fill(term, json_item(profiles, i), notes[k][1]);
	}
}

static void put_criteria(struct terminal *term, struct arena *a, const struct json *report)
{
	const struct json *profiles = json_get(report, "profiles");

	terminal_fill(term, report, "\n*Criteria, in the opinion of the model {judge}*\n");
	terminal_printf(term,
			member_int(report, "labelled")
				? "Here a row is wrong if it fails a label or a criterion.\n\n"
				: "Here a row is wrong if it fails a criterion.\n\n");
	put_table(term, a, report, true);
	for (size_t i = 0; i < json_size(profiles); i++) {
		terminal_fill(term, json_item(profiles, i),
			      "\nDrafts of {name} that meet each criterion\n");
		terminal_fill_each(term, json_get(json_item(profiles, i), "criteria"),
				   "  {name}: {first,} first and {final,} final, of {judged,}"
				   "[; {failed_and_released,} released without it]\n");
		if (member_bool(json_get(json_item(profiles, i), "judged"), "omits_templates"))
			terminal_printf(term, "  The judge did not see what its templates add.\n");
	}
}

static void put_gate(struct terminal *term, const struct json *last, const struct json *gate)
{
	const bool is_wrong = str_is(member_str(gate, "metric"), "wrong_rate");
	const int64_t n = member_int(gate, "n"), k = member_int(gate, "n_value");
	const bool is_complete = !member_int(last, "invalid") && !member_int(last, "unfinished");

	terminal_style(term, member_bool(gate, "is_exceeded") ? TERMINAL_RED
			     : is_complete		      ? TERMINAL_GREEN
							      : TERMINAL_PLAIN);
	terminal_fill(term, last,
		      member_bool(gate, "is_exceeded") ? "{name} exceeds "
		      : is_complete		       ? "{name} is within "
						       : "{name} is so far within ");
	terminal_printf(term, "--max-%s %g%%", is_wrong ? "wrong" : "reviews",
			100 * member_double(gate, "limit"));
	terminal_style(term, TERMINAL_PLAIN);
	terminal_fill(term, gate, ", with {n_value,} of {n,#row}");
	terminal_printf(term, " (%.1f%%).\n", n ? 100.0 * (double)k / (double)n : 0);
}

/* ---- one profile ---- */

static void put_step(struct terminal *term, struct arena *a, const struct json *profile,
		     const struct json *step)
{
	const struct str name = member_str(step, "name");
	const bool has_labels = member_int(profile, "labelled") > 0;
	const double usd =
		member_double(step, "cost_usd") * 1000 / (double)member_int(profile, "rows");

	terminal_printf(term, "%-23s",
			arena_printf(a, "%c%s%s", toupper(name.p[0]), name.p + 1,
				     member_bool(step, "is_estimate") ? " (estimate)" : "")
				.p);
	if (has_labels)
		terminal_fill(term, step, "{right,:16}{wrong,:17}");
	terminal_fill(term, step, "{reviewed,:9}");
	terminal_printf(term, "%15s", usd_format(llround(usd * ONE_USD)).text);
	if (has_labels && !str_is(name, "first draft") && !str_is(name, "critique"))
		terminal_fill(term, step, "{fixed,:8}{broken,:8}");
	terminal_printf(term, "\n");
}

static void put_paths(struct terminal *term, const struct json *paths)
{
	for (size_t i = 0; i < MIN(json_size(paths), PATHS_SHOWN); i++) {
		terminal_printf(term, i ? "" : "\nMost often wrong in final drafts\n");
		terminal_fill(term, json_item(paths, i),
			      "  {path}: {wrong,#row}, {released,} released"
			      "[, {missing,#item} missing][, {extra,#extra item}]\n");
	}
}

static void put_review_reasons(struct terminal *term, const struct json *reasons)
{
	const struct json *n;
	struct str reason;

	for (size_t i = 0; json_member(reasons, i, &reason, &n); i++) {
		terminal_say(term, i ? "  {}: " : "\nWhy rows were sent to review\n  {}: ", reason);
		terminal_fill(term, n, "{,#row}\n");
	}
}

static void put_profile(struct terminal *term, struct arena *a, const struct json *profile)
{
	const struct json *steps = json_get(profile, "steps");
	const struct json *critique = json_get(profile, "critique_only");
	const bool has_labels = member_int(profile, "labelled") > 0;

	terminal_fill(term, profile, "\n*What each step of {name} bought*\n");
	terminal_printf(term, "%-23s%s  Reviews  Cost of 1,000%s\n", "If it stopped after",
			has_labels ? " Right, released  Wrong, released" : "",
			has_labels ? "   Fixed   Broke" : "");
	for (size_t i = 0; i < json_size(steps); i++) {
		put_step(term, a, profile, json_item(steps, i));
		if (critique && str_is(member_str(json_item(steps, i), "name"), "repairs"))
			put_step(term, a, profile, critique);
	}
	put_paths(term, json_get(profile, "paths"));
	put_review_reasons(term, json_get(profile, "review_reasons"));
	terminal_printf(term, "\n");
	terminal_wrap(term, 0, SCREEN_COLUMNS, member_str(profile, "advice").p);
}

static void put_count(struct terminal *term, int64_t n, const char *noun)
{
	buf_number(&term->text, n);
	terminal_printf(term, " %s%s", noun, plural(n));
}

void file_eval_text(const struct json *report, struct terminal *term)
{
	const struct json *profiles = json_get(report, "profiles"),
			  *gate = json_get(report, "gate");
	int64_t n_rows = 0, n_finished = 0, n_cached = 0;

	for (size_t i = 0; i < json_size(profiles); i++) {
		const struct json *p = json_item(profiles, i);

		n_rows = MAX(n_rows, member_int(p, "rows") + member_int(p, "invalid") +
					     member_int(p, "unfinished"));
		n_finished += member_int(p, "rows");
		n_cached += member_int(p, "cached");
	}
	put_count(term, n_rows, "row");
	terminal_fill(term, report, " of {input}[, {labelled,} with labels]. Spent {spent_usd$}");
	terminal_printf(term, member_bool(report, "is_simulated") ? " (simulated)" : "");
	if (n_cached) {
		terminal_printf(term, ", and took ");
		put_count(term, n_cached, "job");
		terminal_printf(term, " from the cache");
	}
	terminal_printf(term, n_finished ? ".\n\n" : ". No row has finished.\n");
	if (!n_finished)
		return;

	struct arena *a = arena_new();

	put_table(term, a, report, false);
	put_notes(term, report);
	if (json_get(report, "judge"))
		put_criteria(term, a, report);
	for (size_t i = 0; i < json_size(gate); i++) {
		terminal_printf(term, i ? "" : "\n");
		put_gate(term, json_item(profiles, json_size(profiles) - 1), json_item(gate, i));
	}
	for (size_t i = 0; i < json_size(profiles); i++)
		if (member_int(json_item(profiles, i), "rows") > 0)
			put_profile(term, a, json_item(profiles, i));
	arena_free(a);
}
