/*
 * tools/report/worth.c - prints where the money went, what became of the critic's flags, and
 * how the judge rates the changes. sql/routines/reports/flags.sql defines the figures.
 */
#include "worth.h"

#include "base/core/array.h"
#include "io/db/query.h"
#include "layout.h"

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

static void put_figures(struct terminal *term, const struct json *critic)
{
	static const struct {
		const char *figure, *label;
		bool shows_zero;
	} rows[] = {
		{"flagged", "Drafts flagged by the critic", true},
		{"changed", "  Changed by the refiner", true},
		{"cleared", "  Cleared after a dispute", true},
		{"overruled", "  Approved unchanged", true},
		{"upheld", "  Changed or rejected in review", false},
		{"undecided", "  No decision", false},
		{"defective", "Defects in passed outputs read", true},
		{"corrected", "High stakes, changed or rejected", true},
		{"failed_check", "First drafts with a failed check", true},
	};

	terminal_fill(term, critic, "  Profile {profile}[, critic {critic}]\n");
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct json *figure = json_get(critic, rows[i].figure);

		if (member_int(figure, rows[i].shows_zero ? "total" : "n") <= 0)
			continue;
		terminal_printf(term, "    %-33s", rows[i].label);
		terminal_fill(term, figure, "{n,:11} of {total,:-11}");
		terminal_printf(term, "%6.1f%%\n", 100 * member_double(figure, "rate"));
	}
}

static void put_false_flags(struct terminal *term, struct arena *a, const struct json *report,
			    const struct json *critic)
{
	const struct json *flags = json_get(critic, "false_flags");

	if (json_kind(flags) != JSON_OBJECT)
		return;
	terminal_printf(term, "\n");
	report_note(term,
		    terminal_filled(a, flags,
				    "Most flags prove false: {n,} drafts were cleared or approved "
				    "unchanged, of {n_tested,} that a ruling or a person settled. "
				    "They cost {model_usd$} in extra model calls"
				    "[, and {n_reviews,#review}]"
				    "[ (about {review_usd$})]. Try another critic model, a clearer "
				    "prompt or a higher severity_threshold, and test it against "
				    "your reviewers' decisions:"));
	terminal_fill(term, critic, "    draftmill profile test {profile} --batch ");
	terminal_fill(term, report, member_str(report, "batch").n ? "'{batch}'\n" : "NAME\n");
}

void report_flags(struct terminal *term, struct arena *a, const struct json *report)
{
	const struct json *figures = json_get(report, "critic");
	const struct json *critics = json_get(figures, "critics");

	if (json_kind(figures) != JSON_OBJECT)
		return;
	report_heading(term, terminal_filled(a, figures, "Flags and defects[ (since {since})]"));
	if (member_bool(figures, "is_recounting"))
		report_note(term, "These figures will appear once the workers have counted the "
				  "jobs from before the upgrade.");
	for (size_t i = 0; i < json_size(critics); i++) {
		if (i > 0)
			terminal_printf(term, "\n");
		put_figures(term, json_item(critics, i));
		put_false_flags(term, a, report, json_item(critics, i));
	}
}

/* Returns the first item that has this profile, or NULL. */
static const struct json *find_profile(const struct json *list, struct str profile)
{
	for (size_t i = 0; i < json_size(list); i++)
		if (str_eq(member_str(json_item(list, i), "profile"), profile))
			return json_item(list, i);
	return nullptr;
}

static void put_judged(struct terminal *term, const struct json *judged)
{
	/* The comparisons of the SQL view v_judged. */
	static const char *const labels[][2] = {
		{"loop", "Refinements"},
		{"repairs", "Repairs alone, with no critic"},
	};

	terminal_fill(term, judged, "  Profile {profile}\n");
	for (size_t i = 0; i < ARRAY_LEN(labels); i++) {
		const struct json *pairs = json_get(json_get(judged, "pairs"), labels[i][0]);

		if (json_kind(pairs) != JSON_OBJECT)
			continue;
		terminal_printf(term, "    %-33s", labels[i][1]);
		terminal_fill(term, pairs, "{n_win,} better, {n_tie,} tied, {n_loss,} worse\n");
	}
}

/* Lists the profiles with flagged drafts but no judged refinement, or returns "". */
static const char *unmeasured_profiles(struct arena *a, const struct json *report)
{
	const struct json *critics = json_get(json_get(report, "critic"), "critics");
	const char *list = "";
	struct str last = {0};

	for (size_t i = 0; i < json_size(critics); i++) { /* sorted by profile */
		const struct json *critic = json_item(critics, i);
		const struct str profile = member_str(critic, "profile");
		const struct json *judged =
			find_profile(json_get(report, "judged_profiles"), profile);

		if (member_int(json_get(critic, "flagged"), "n") <= 0 || str_eq(profile, last) ||
		    json_get(json_get(judged, "pairs"), "loop"))
			continue;
		list = arena_printf(a, "%s%s%s", list, *list ? ", " : "",
				    terminal_filled(a, critic, "{profile}"))
			       .p;
		last = profile;
	}
	return list;
}

void report_judged(struct terminal *term, struct arena *a, const struct json *report)
{
	const struct json *judged = json_get(report, "judged_profiles");
	const char *unmeasured = unmeasured_profiles(a, report);

	if (!json_size(judged) && !json_size(json_get(report, "worse")) && !*unmeasured)
		return;
	report_heading(term, member_str(report, "batch").n
				     ? "Changes rated by the judge"
				     : "Changes rated by the judge (last 35 days)");
	for (size_t i = 0; i < json_size(judged); i++)
		put_judged(term, json_item(judged, i));
	terminal_fill_each(term, json_get(report, "worse"),
			   "  Refinement makes the drafts of {profile} worse:\n  {finding}.\n");
	if (*unmeasured) {
		report_note(term,
			    arena_printf(a,
					 "To have another model rate the refinements of %s, run:",
					 unmeasured)
				    .p);
		terminal_fill(term, report, "    draftmill judge[ --batch '{batch}']\n");
	}
	report_note(term, "To see whether the critic is worth its cost, test it on labelled rows:");
	terminal_printf(term, "    draftmill eval FILE --expect PATH=COLUMN\n");
}

void report_advice(struct terminal *term, const struct json *advice)
{
	for (size_t i = 0; i < json_size(advice); i++) {
		const struct json *one = json_item(advice, i);

		terminal_fill(term, one, "\n*Advice* for profile {profile}: ");
		if (member_bool(one, "is_strict"))
			terminal_fill(term, one,
				      "only {n_passed,} of {n,} first critiques passed.\n"
				      "  To see whether the critic flags correct drafts, and "
				      "whether edits help, run:\n"
				      "  draftmill profile test {profile}\n"
				      "  draftmill judge[ --batch '{batch}']\n");
		else
			terminal_fill(term, one,
				      "{n_passed,} of {n,} first critiques passed.\n"
				      "  To see whether the critic misses issues, run:\n"
				      "  draftmill judge --passed 50[ --batch {batch}]\n");
	}
}
