/*
 * cmd/report.c - `draftmill report` shows outcomes, cost and quality metrics, or the drift alerts.
 *
 * One query, report_metrics, returns all metrics as JSON from a single snapshot, and sql/README.md
 * defines them. This file only formats them. The summary fits in 24 lines of 80 columns.
 */
#include "report.h"
#include "report_panels.h"

#include "cmd/eval/comparison.h"
#include "db/query.h"

#include <ctype.h>
#include <stdio.h>

enum { SCREEN_COLUMNS = 80, BATCH_NAME_BYTES = 48, TOP_REASONS = 3 };
enum { TOP_ISSUES = 5, EXAMPLE_INDENT = 4 };
enum { TABLE_COLUMNS = 1 + PANEL_COLUMNS };
enum { EDITS_PERMILLE_MAX = 100 }; /* above this, early drafts mislead their readers */
enum { RETIREMENTS_BYTES_MAX = 1 << 20 };

enum status report_load(struct pg *pg, const char *batch, int64_t review_cost_micro_usd,
			struct json **out, struct err *err)
{
	char price[24];

	snprintf(price, sizeof(price), "%lld", (long long)review_cost_micro_usd);
	return query_json(pg, SQL(report_metrics), (const char *[]){batch, price}, 2, out, err);
}

/* ---- layout ---- */

static void put_note(struct terminal *term, const char *text)
{
	terminal_printf(term, "  ");
	terminal_wrap(term, 2, SCREEN_COLUMNS, text);
}

struct table_row {
	const char *cell[TABLE_COLUMNS];
};

/* Prints a table whose first row is the header. The first column is aligned left and the others
 * right. A column without any values is omitted. */
static void put_grid(struct terminal *term, const struct table_row *row, size_t n_row)
{
	int width[TABLE_COLUMNS] = {0};

	for (int c = 0; c < TABLE_COLUMNS && row[0].cell[c]; c++) {
		bool has_value = false;

		for (size_t r = 0; r < n_row; r++) {
			const int n = (int)strlen(row[r].cell[c]);

			width[c] = n > width[c] ? n : width[c];
			has_value |= r > 0 && n > 0 && strcmp(row[r].cell[c], "-") != 0;
		}
		if (!has_value)
			width[c] = 0;
	}
	for (size_t r = 0; r < n_row; r++) {
		for (int c = 0; c < TABLE_COLUMNS; c++)
			if (width[c])
				buf_printf(&term->text, "  %*s", c ? width[c] : -width[c],
					   *row[r].cell[c] || r == 0 ? row[r].cell[c] : "-");
		terminal_printf(term, "\n");
	}
}

static void put_heading(struct terminal *term, const char *heading)
{
	terminal_printf(term, "\n");
	terminal_ink(term, INK_BOLD);
	terminal_printf(term, "%s", heading);
	terminal_ink(term, INK_PLAIN);
	terminal_printf(term, "\n");
}

/* ---- the summary ---- */

static void put_jobs(struct terminal *term, struct arena *a, const struct json *report)
{
	const struct str batch = str_c(terminal_filled(a, report, "[Batch {batch}]"));
	const struct str name = batch.n ? str_cut(batch, BATCH_NAME_BYTES) : str_c("All batches");

	terminal_ink(term, INK_BOLD);
	terminal_say(term, "{}{}: ", name, str_c(name.n < batch.n ? "..." : ""));
	terminal_ink(term, INK_PLAIN);
	terminal_fill(term, report,
		      "*{n_jobs,#job}*\n"
		      "[  Released      {n_released,:11}]");
	if (member_int(report, "n_released") > 0)
		terminal_fill(term, report, "[  ({n_reflect,} by self-review, mode reflect)]\n");
	terminal_fill(
		term, report,
		"[  On hold       {n_held,:11}\n]"
		"[  Needs review  {n_needs_review,:11}\n]"
		"[  Rejected      {n_rejected,:11}\n]"
		"[  Withdrawn     {n_withdrawn,:11}  (taken back, canceled, expired or replaced)\n]"
		"[  Failed        {n_failed,:11}\n]"
		"[  Running       {n_running,:11}\n]");
}

static void put_review_reasons(struct terminal *term, struct arena *a, const struct json *outcomes)
{
	for (size_t i = 0, n_shown = 0; i < json_size(outcomes) && n_shown < TOP_REASONS; i++) {
		const struct json *row = json_item(outcomes, i);
		const enum stop_reason reason = stop_reason_read(member_str(row, "stop_reason"));

		if (reason == STOP_NONE || stop_reason_outcome(reason) != OUTCOME_escalated)
			continue;
		if (n_shown++ == 0)
			put_heading(term, "Top reasons for review");

		const char *count = terminal_filled(a, row, "  {n,:5}  ");

		terminal_printf(term, "%s", count);
		terminal_wrap(term, (int)strlen(count), SCREEN_COLUMNS,
			      arena_printf(a, "%s (%s)", stop_reason_sentence(reason, false),
					   stop_reason_names[reason])
				      .p);
	}
}

static void put_totals(struct terminal *term, const struct json *report)
{
	const struct json *checks = json_get(report, "violations");

	if (member_int(json_get(report, "spent"), "n_jobs") > 0) {
		terminal_fill(
			term, json_get(report, "spent"),
			"\n*Cost*           {cost_usd$}"
			"[, or {cost_usd_per_output$} per output]\n"
			"[*Saved*          {saved_usd$} by provider batches or the flex tier\n]");
		terminal_fill(
			term, json_get(report, "elapsed"),
			"*Latency*        p50 {p50_ms~}, p95 {p95_ms~}, from intake to outcome\n");
	}
	terminal_fill(term, checks, "[*Refined*        {n_refined,} of {n_jobs,#first draft}\n]");
	if (member_int(checks, "n_before") > 0 || member_int(checks, "n_after") > 0)
		terminal_fill(term, checks,
			      "*Failed checks*  {n_before,#draft} before the loop, "
			      "{n_after,} after it\n");
	terminal_fill(term, report, "[*Dead letters*   {n_dead_letters,} across all batches\n]");
}

/* ---- after the summary ---- */

/* Prints the flagged passage, or else the note, on one line. No character is wider than it is long
 * in UTF-8, so a limit in bytes is also one in columns. */
static void put_example(struct terminal *term, struct arena *a, const struct json *issue)
{
	const char *quote = member_str(issue, "passage").n ? "\"" : "";
	const struct str text = str_c(terminal_filled(a, issue, *quote ? "{passage}" : "[{note}]"));
	const struct str shown = str_cut(text, SCREEN_COLUMNS - EXAMPLE_INDENT - strlen("\"...\""));

	if (text.n)
		terminal_printf(term, "%*s%s%.*s%s%s\n", EXAMPLE_INDENT, "", quote, STR_ARG(shown),
				shown.n < text.n ? "..." : "", quote);
}

static void put_top_issues(struct terminal *term, struct arena *a, const struct json *issues,
			   size_t n_max)
{
	if (!json_size(issues))
		return;
	terminal_fill(term, issues, "\n*Top issues* (in any draft)");
	terminal_printf(term, "%36s  %14s\n", "Jobs", "Sent to review");
	for (size_t i = 0; i < json_size(issues) && i < n_max; i++) {
		const struct json *issue = json_item(issues, i);

		terminal_fill(term, issue,
			      "  {source:-6}  {name.40:-40}{n_jobs,:11}{n_reviews,:16}\n");
		put_example(term, a, issue);
	}
}

static void put_worth(struct terminal *term, const struct worth *worth)
{
	struct table_row row[WORTH_ROWS] = {0};

	if (!worth)
		return;
	for (int r = 0; r < WORTH_ROWS; r++)
		memcpy(row[r].cell, worth->cell[r], sizeof(worth->cell[r]));
	put_heading(term, worth->heading);
	put_note(term, worth->verdict);
	put_grid(term, row, WORTH_ROWS);
}

static void put_overview(struct terminal *term, struct arena *a, const struct json *report,
			 size_t n_issues_max)
{
	put_jobs(term, a, report);
	put_review_reasons(term, a, json_get(report, "outcomes"));
	put_totals(term, report);
	put_top_issues(term, a, json_get(report, "top_issues"), n_issues_max);
	put_worth(term, panels_worth(a, json_get(report, "panels")));
}

void report_text(const struct json *report, struct terminal *term)
{
	struct arena *a = arena_new();

	put_overview(term, a, report, TOP_ISSUES);
	if (json_size(json_get(report, "outcomes")))
		terminal_printf(term, "\nAdd --full for details and weekly trends.\n");
	arena_free(a);
}

/* ---- --full ---- */

#define VERSION "{profile}[ {arm}] {version.6}"

/* Each table has one row for each item of a list in the report. The cells are templates. */
static const struct table {
	const char *heading, *list;
	size_t min_rows;
	struct {
		const char *head, *template;
	} column[TABLE_COLUMNS];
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
	struct table_row *row = arena_alloc(a, (1 + n) * sizeof(*row));

	if (n < table->min_rows)
		return;
	for (int c = 0; c < TABLE_COLUMNS && table->column[c].head; c++) {
		row[0].cell[c] = table->column[c].head;
		for (size_t i = 0; i < n; i++)
			row[1 + i].cell[c] =
				terminal_filled(a, json_item(list, i), table->column[c].template);
	}
	put_heading(term, table->heading);
	put_grid(term, row, 1 + n);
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
	put_heading(term, heading);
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

/* Prints a panel, and whether the latest week is a significant change. */
static void put_panel(struct terminal *term, struct arena *a, const struct panel *panel)
{
	struct table_row row[1 + PANEL_ROWS] = {{{panel->row_head}}};
	size_t n = 1;

	if (panel->n_row == 0)
		return;
	for (int c = 0; c < panel->n_column; c++)
		row[0].cell[1 + c] = arena_printf(a, "%c%s", toupper(panel->column[c].head[0]),
						  panel->column[c].head + 1)
					     .p;
	for (int r = 0; r < panel->n_row; r++) {
		row[n].cell[0] = panel->row[r].name;
		for (int c = 0; c < panel->n_column; c++)
			row[n].cell[1 + c] =
				panel_value(a, panel->column[c].unit, panel->row[r].value[c]);
		n++;
	}
	put_heading(term, panel->heading);
	put_grid(term, row, n);
	if (panel->trend)
		put_note(term, panel->trend);
}

void report_full_text(const struct json *report, struct terminal *term)
{
	struct arena *a = arena_new();
	const struct json *panels = json_get(report, "panels");

	put_overview(term, a, report, SIZE_MAX);
	for (size_t i = 0; i < sizeof(tables) / sizeof(*tables); i++)
		put_table(term, a, report, &tables[i]);
	put_early_draft_warnings(term, json_get(report, "early_drafts"));
	put_counters(term, a, report);
	for (enum panel_kind kind = 0; kind < N_PANELS; kind++)
		put_panel(term, a, panel_make(a, panels, kind));
	arena_free(a);
}

/* ---- alerts ---- */

static void put_alerts(const struct json *answer, struct terminal *term)
{
	const struct json *alerts = json_get(answer, "alerts");
	const struct json *profiles = json_get(answer, "profiles");

	if (!json_size(alerts))
		terminal_printf(term, "No alerts.\n");
	terminal_fill_each(term, alerts,
			   "*Alert {alert}*[ for profile {profile}]: {meaning}\n"
			   "  Evidence  {finding}\n"
			   "  Run       {command}\n"
			   "  Fix       {fix}\n\n");
	for (size_t i = 0; i < json_size(profiles); i++)
		if (!member_bool(json_item(profiles, i), "has_enough"))
			terminal_fill(term, json_item(profiles, i),
				      "Profile {profile} has too few jobs to evaluate "
				      "({n_jobs,} since {since}).\n");
	if (!json_size(profiles))
		terminal_printf(term, "No job has finished in the last 7 days.\n");
}

/* ---- the command ---- */

static void warn_if_slow(struct pg *pg)
{
	struct json *is_behind = NULL;
	struct err unused; /* the main query will report it */

	if (query_json(pg, SQL(report_is_slow), NULL, 0, &is_behind, &unused) == ST_OK &&
	    json_bool(is_behind))
		terminal_error(NULL, 0, "draftmill report",
			       "this will be slow because the rollups are behind; start a worker, "
			       "or run `call draftmill.drain_rollup_queue()` in psql");
	json_free(is_behind);
}

static int report_alerts(struct invocation *cmd)
{
	const struct settings *settings = &cmd->settings;
	struct buf retirements = BUF(RETIREMENTS_BYTES_MAX);
	struct json_out o = {.buf = &retirements};

	json_open(&o, NULL, '{');
	for (int i = 0; i < settings->n_model; i++)
		if (settings->model[i].retirement_ms)
			json_put_int(&o, settings->model[i].name.p,
				     settings->model[i].retirement_ms);
	json_close(&o, '}');
	warn_if_slow(cmd->pg);

	const struct json *answer =
		command_query(cmd, SQL(report_alerts), arena_take(cmd->a, &retirements).p);
	if (!answer || command_print(cmd, answer, put_alerts) != EXIT_DONE)
		return cmd->failure;
	return json_size(json_get(answer, "alerts")) ? EXIT_NO : EXIT_DONE;
}

static int report_metrics(struct invocation *cmd, const char *batch)
{
	struct json *report;
	struct err err;

	warn_if_slow(cmd->pg);
	if (report_load(cmd->pg, batch, cmd->settings.review_cost_micro_usd, &report, &err) !=
	    ST_OK)
		return command_fail(cmd, EXIT_UNAVAILABLE, err.text);
	command_keep(cmd, report);
	if (batch && member_int(report, "n_jobs") == 0)
		return command_fail(cmd, EXIT_DATA, "--batch: no jobs found in this batch");
	return command_print(cmd, report,
			     command_value(cmd, "full") ? report_full_text : report_text);
}

static int run(struct invocation *cmd)
{
	const char *batch = command_value(cmd, "batch");
	const bool wants_alerts = command_value(cmd, "alerts");

	if (batch && wants_alerts)
		return command_fail(cmd, EXIT_USAGE, "--alerts covers all batches; remove --batch");
	if (!command_connect(cmd))
		return cmd->failure;
	if (!batch)
		return wants_alerts ? report_alerts(cmd) : report_metrics(cmd, NULL);

	/* An evaluation is not in the rollups. Its report compares it with its baseline. */
	const struct json *comparison = command_query(cmd, SQL(comparison_result), batch);
	if (!comparison)
		return cmd->failure;
	if (json_kind(comparison) == JSON_OBJECT)
		return command_print(cmd, comparison, comparison_text);
	return report_metrics(cmd, batch);
}

static const struct option options[] = {
	{"batch", "BATCH", "report only on this batch or evaluation"},
	{"full", NULL, "add detailed tables and weekly trends"},
	{"alerts", NULL, "print only drift alerts; exit with 1 if any fires"},
	{"json", NULL, "print the result as JSON"},
	{.name = NULL},
};

const struct command report_command = {
	.name = "report",
	.usage = "[--batch BATCH | --alerts] [--full] [--json]",
	.summary = "Show outcomes, cost and quality metrics",
	.option = options,
	.run = run,
};
