/*
 * cmd/report/details.c - the tables and counters that `report --full` adds.
 */
#include "report.h"

#include "base/array.h"

enum { EDITS_PERMILLE_MAX = 100 }; /* above this, early drafts mislead their readers */

#define VERSION "{profile}[ {arm}] {version.6}"

/* Each table has one row for each item of a list in the report. The cells are templates. */
static const struct table {
	const char *heading, *list;
	size_t min_rows;
	struct {
		const char *head, *template;
	} column[GRID_COLUMNS];
} tables[] = {
	/* clang-format off */
	{"Jobs by outcome", "outcomes", 1,
	 {{"Outcome", "{outcome:-9}  {stop_reason}"}, {"Jobs", "{n,}"}}},
	{"Finished reviews", "reviews", 1, {{"Result", "{state}: {reason}"}, {"Reviews", "{n,}"}}},
	{"Dead letters by reason", "dead_letters", 1,
	 {{"Reason", "{reason}"}, {"Messages", "{n,}"}}},
	{"Quality by profile", "profiles", 2,
	 {{"Profile", "{profile} ({mode})"}, {"Jobs", "{n_jobs,}"},
	  {"Failed checks before", "{n_before,}"}, {"After", "{n_after,}"}}},
	{"Cost by profile", "profiles", 2,
	 {{"Profile", "{profile} ({mode})"}, {"Tokens/job", "{tokens_per_job,}"},
	  {"Cost/job", "{cost_usd_per_job$}"}, {"p95", "{p95_ms~}"}}},
	{"Outcomes by A/B arm", "arms", 1,
	 {{"Arm", VERSION}, {"Jobs", "{n_jobs,}"}, {"No review", "{delivered_permille%}"},
	  {"95% CI", "{delivered_low/1|}[-{delivered_high%}]"}}},
	{"Failed checks by A/B arm", "arms", 1,
	 {{"Arm", VERSION}, {"Drafts before", "{n_failed_before,}"},
	  {"After", "{n_failed_after,}"},
	  {"95% CI after", "{failed_after_low/1|}[-{failed_after_high%}]"}}},
	{"Cost by A/B arm", "arms", 1,
	 {{"Arm", VERSION}, {"Tokens in", "{input_tokens,}"}, {"Out", "{output_tokens,}"},
	  {"Cost/job", "{cost_usd_per_job$}"}, {"p95", "{p95_ms~}"}}},
	{"Model calls", "calls", 1,
	 {{"Role", "{role}"}, {"Calls", "{n,}"}, {"Failed", "[{n_failed,}]"}, {"p50", "{p50_ms~}"},
	  {"p95", "{p95_ms~}"}, {"Cost", "{cost_usd$}"}}},
	{"Failed attempts", "failures", 1, {{"Model", "{model}: {class}"}, {"Attempts", "{n,}"}}},
	{"Critic input tokens per call", "critic_input", 1,
	 {{"Version", VERSION}, {"Baseline", "{baseline,}"}, {"First critique", "{first_mean,}"},
	  {"Later", "{later_mean,}"}, {"Last day", "{last_day_mean,}"}}},
	{"Judge, all weeks", "judge", 1,
	 {{"Comparison", "{kind}"}, {"Wins", "{n_win,}"}, {"Ties", "{n_tie,}"},
	  {"Losses", "{n_loss,}"}, {"Win rate", "{rate%}"}, {"95% CI", "{low/1|}[-{high%}]"},
	  {"More pairs needed", "[{n_more,}]"}}},
	{"Text changed after the first draft", "early_drafts", 1,
	 {{"Profile", "{profile}"}, {"Changed", "{changed_permille%}"}}},
	/* clang-format on */
};

static void put_table(struct terminal *term, struct arena *a, const struct json *report,
		      const struct table *table)
{
	const struct json *list = json_get(report, table->list);
	const size_t n = json_size(list);
	struct grid_row *row = arena_alloc(a, (1 + n) * sizeof(*row));

	if (n < table->min_rows)
		return;
	for (int c = 0; c < GRID_COLUMNS && table->column[c].head; c++) {
		row[0].cell[c] = table->column[c].head;
		for (size_t i = 0; i < n; i++)
			row[1 + i].cell[c] =
				terminal_filled(a, json_item(list, i), table->column[c].template);
	}
	report_heading(term, table->heading);
	report_grid(term, row, 1 + n);
}

static void put_early_draft_warnings(struct terminal *term, const struct json *profiles)
{
	for (size_t i = 0; i < json_size(profiles); i++)
		if (member_int(json_item(profiles, i), "changed_permille") > EDITS_PERMILLE_MAX)
			terminal_fill(term, json_item(profiles, i),
				      "  Over 10%: do not show early drafts of {profile}.\n");
}

/* Prints the lines of @template that apply under @heading, or nothing if none does. */
static void put_section(struct terminal *term, struct arena *a, const char *heading,
			const struct json *object, const char *template)
{
	if (!*terminal_filled(a, object, template))
		return;
	report_heading(term, heading);
	terminal_fill(term, object, template);
}

static void put_counters(struct terminal *term, struct arena *a, const struct json *report)
{
	put_section(term, a, "Critiques", json_get(report, "critiques"),
		    "[  Valid                              {n_valid,:13}\n]"
		    "[  Mean score                         {score_mean_tenths/1:13}\n]"
		    "[  Invalid                            {n_invalid,:13}\n]"
		    "[  Extracted from a code fence        {n_fence,:13}\n]"
		    "[  Extracted from prose               {n_prose,:13}\n]"
		    "[  Extracted after a thinking block   {n_thinking,:13}\n]"
		    "[  Truncated to five issues           {n_cut,:13}\n]"
		    "[  With a rating but no matching issue{n_unlisted,:13}\n]"
		    "[  Issues that misquote the draft     {n_unanchored,:13}\n]"
		    "[  Issues that cite an unknown source {n_invalid_citations,:13}\n]");
	put_section(term, a, "Repairs and refinements", json_get(report, "refinements"),
		    "[  Spans flagged                      {n_spans,:13}\n]"
		    "[  Edits accepted                     {n_edits,:13}\n]"
		    "[  Full rewrites requested            {n_rewrites,:13}\n]"
		    "[  Full rewrites accepted             {n_rewrites_taken,:13}\n]");
	put_section(term, a, "Tokens", json_get(report, "spent"),
		    "[  Input                              {input_tokens,:13}\n]"
		    "[    of which cached                  {cached_tokens,:13}\n]"
		    "[  Output                             {output_tokens,:13}\n]");
	put_section(term, a, "Latency outside model calls", json_get(report, "own"),
		    "[  p50                                {p50_ms~:13}\n]"
		    "[  p95                                {p95_ms~:13}\n]");
	put_section(term, a, "Human sample of passed outputs", json_get(report, "sample"),
		    "[  Scores                             {n_scores,:13}\n]"
		    "[  Mean score (1 to 5)                {mean_hundredths/2:13}\n]"
		    "[  Scored below 3                     {under_3_permille%:13}\n]");
}

void report_full_text(const struct json *report, struct terminal *term)
{
	struct arena *a = arena_new();

	report_overview(term, a, report, SIZE_MAX);
	for (size_t i = 0; i < ARRAY_LEN(tables); i++)
		put_table(term, a, report, &tables[i]);
	put_early_draft_warnings(term, json_get(report, "early_drafts"));
	put_counters(term, a, report);
	report_trends(term, a, json_get(report, "panels"));
	arena_free(a);
}
