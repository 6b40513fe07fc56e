/*
 * cmd/report.c - `draftmill report` tells what became of a batch, whether the loop pays, and which
 * alerts are on.
 *
 * One query, sql/report.sql, gives all figures as JSON, so they are of one moment. sql/README.md
 * says what is counted. This file only lays them out.
 */
#include "report.h"

#include "base/embed.h"
#include "db/ask.h"
#include "db/panels.h"

#include <ctype.h>

enum { LINE_COLUMNS = 96, NAME_COLUMNS = 22, CELL_COLUMNS = 12 };
enum { WEEKS_SHOWN = 4 };
enum { EDITS_PERMILLE_MAX = 100 }; /* over it, early drafts mislead their readers */
enum { RETIREMENTS_BYTES_MAX = 1 << 20 };

EMBED(report_sql, "sql/report.sql");

/* Whether so many jobs are missing from the daily rollups that the query will be slow. */
static bool will_be_slow(struct pg *pg)
{
	struct json *answer;
	struct err err;

	if (ask(pg, "select to_json(count(*) > 20000) from draftmill.rollup_queue, unnest(jobs)",
		NULL, 0, &answer, &err) != ST_OK)
		return false; /* the report itself will tell the error */

	const bool is_behind = json_bool(answer);

	json_free(answer);
	return is_behind;
}

enum status report_load(struct pg *pg, const char *batch, struct json **out, struct err *err)
{
	return ask(pg, report_sql, &batch, 1, out, err);
}

/* ---- the tables: a name takes 36 columns, and each figure 12 ---- */

static void put_share(struct terminal *term, int64_t n, int64_t of)
{
	int64_t permille = of > 0 ? (n * 1000 + of / 2) / of : 0;

	terminal_printf(term, "%12lld%8lld.%lld %%\n", (long long)n, (long long)permille / 10,
			(long long)permille % 10);
}

static void put_people(struct terminal *term, const struct json *report)
{
	const struct json *reviews = json_get(report, "reviews"),
			  *sample = json_get(report, "sample");

	if (json_size(reviews) || ask_number(report, "n_reviews_waiting") > 0) {
		terminal_fill(term, report,
			      "\n*REVIEWS                               *       reviews\n"
			      "  waiting                           {n_reviews_waiting:12}\n");
		terminal_fill_each(term, reviews, "  {state:-17}{reason:-17}{n:12}\n");
	}
	if (ask_number(sample, "n_scores") > 0)
		terminal_fill(
			term, sample,
			"\n*SAMPLE of passed texts              *      scores"
			"        mean     under 3\n"
			"  scored by people, 1 to 5          {n_scores:12}{mean_hundredths/2:12}"
			"{under_3_permille/1:10} %\n");
}

static void put_jobs(struct terminal *term, const struct json *report, bool of_all)
{
	const struct json *outcomes = json_get(report, "outcomes");
	const struct json *dead_letters = json_get(report, "dead_letters");
	int64_t n_job = ask_number(report, "n_jobs");

	terminal_fill(term, report,
		      "\n*JOBS                                *        jobs       share\n");
	for (size_t i = 0; i < json_size(outcomes); i++) {
		const struct json *o = json_item(outcomes, i);
		terminal_fill(term, o, "  {outcome:-9} {stop_reason:-24}");
		put_share(term, ask_number(o, "n"), n_job);
	}
	terminal_printf(term, "  still running                     ");
	put_share(term, ask_number(report, "n_open"), n_job);
	terminal_fill(term, report,
		      "  all                               {n_jobs:12}\n"
		      "[  passed by their own writer alone  {n_reflect:11}  (mode reflect)\n]");
	terminal_printf(term, "  texts that may be sent            ");
	put_share(term, ask_number(report, "n_released"), n_job);
	put_people(term, report);
	terminal_fill(term, report,
		      of_all ? "\n*DEAD LETTERS                        *    messages\n"
			     : "\n*DEAD LETTERS of all batches         *    messages\n");
	if (!json_size(dead_letters))
		terminal_printf(term, "  none\n");
	terminal_fill_each(term, dead_letters, "  {reason:-34}{n:12}\n");
}

static void put_texts(struct terminal *term, const struct json *texts)
{
	int64_t of = ask_number(texts, "n_jobs");

	terminal_fill(term, texts,
		      "\n*TEXTS WITH A FAILED CHECK, of {n_jobs:-9}*        jobs       share\n"
		      "  before: the first draft           ");
	put_share(term, ask_number(texts, "n_before"), of);
	terminal_printf(term, "  after: the draft named at the end ");
	put_share(term, ask_number(texts, "n_after"), of);
}

static const char profile_form[] =
	"  {profile:-34}{n_jobs:12}{n_outputs:12}{n_before:12}{n_after:12}{tokens_per_job:12}"
	"{cost_micro_usd_per_job/6:12}{p95_ms:12}  {mode}\n";

static void put_profiles(struct terminal *term, const struct json *profiles)
{
	if (json_size(profiles) < 2)
		return;
	terminal_fill(term, profiles,
		      "\n*PROFILES side by side               *        jobs       texts  red before"
		      "   red after  tokens/job     USD/job  p95 ms/job\n");
	terminal_fill_each(term, profiles, profile_form);
}

static const char critiques_form[] =
	"\n*CRITIQUES                           *   critiques  mean score\n"
	"  valid                             {n_valid:12}{score_mean_tenths/1:12}\n"
	"  invalid, left out of the mean     {n_invalid:12}\n"
	"[  repaired: taken out of a fence    {n_fence:11}\n]"
	"[  repaired: taken out of prose      {n_prose:11}\n]"
	"[  repaired: behind a thinking block {n_thinking:11}\n]"
	"[  cut to five issues                {n_cut:11}\n]"
	"[  a rating without its issue          {n_unlisted:11}\n]"
	"[  issues that quote what is nowhere {n_unanchored:12}\n]"
	"[  issues that cite what is nowhere  {n_invalid_citations:12}\n]";
static const char refinements_form[] =
	"\n*FIXES                               *   asked for       taken\n"
	"  edits of a span                   {n_spans:12}{n_edits:12}\n"
	"  rewrites of the whole text        {n_rewrites:12}{n_rewrites_taken:12}\n";
static const char spent_form[] =
	"\n*SPENT by jobs that have ended       *      tokens\n"
	"  in                                {input_tokens:12}\n"
	"  of these cached                   {cached_tokens:12}\n"
	"  out                               {output_tokens:12}\n"
	"\n*                                    *         USD\n"
	"  in all                            {cost_micro_usd/6:12}\n"
	"  a job                             {cost_micro_usd_per_job/6:12}\n"
	"  a text that may be sent           {cost_micro_usd_per_sendable/6:12}\n";
static const char call_form[] =
	"  {role:-34}{n:12}{n_failed:12}{p50_ms:12}{p95_ms:12}{cost_micro_usd:12}\n";

/* This includes the failed attempts of calls that were answered in the end. */
static void put_failures(struct terminal *term, const struct json *failures)
{
	terminal_fill(term, failures,
		      "\n*ATTEMPTS THAT FAILED, by model      *   attempts  class\n");
	if (!json_size(failures))
		terminal_printf(term, "  none\n");
	terminal_fill_each(term, failures, "  {model:-34}{n:12}  {class}\n");
}

/* Writes two tables: how each arm's jobs ended, and what they cost. */
static void put_arms(struct terminal *term, const struct json *arms)
{
	if (!json_size(arms))
		return;
	terminal_fill(term, arms,
		      "\n*ARMS                                *        jobs delivered %        95 %"
		      "   red first    red last        95 %\n");
	terminal_fill_each(
		term, arms,
		"  {profile:-18} {arm:-8} {version.6}"
		"{n_jobs:12}{delivered_permille/1:12}{delivered_low/1:6}-{delivered_high/1:5}"
		"{n_failed_before:12}{n_failed_after:12}{failed_after_low/1:6}-{failed_after_high/1:5}\n");
	terminal_fill(term, arms,
		      "\n*                                    *   tokens in         out   micro-USD"
		      "   ... a job      p95 ms\n");
	terminal_fill_each(term, arms,
			   "  {profile:-18} {arm:-8} {version.6}"
			   "{input_tokens:12}{output_tokens:12}{cost_micro_usd:12}"
			   "{cost_micro_usd_per_job:12}{p95_ms:12}\n");
}

static void put_critic_input(struct terminal *term, const struct json *versions)
{
	if (!json_size(versions))
		return;
	terminal_fill(term, versions,
		      "\n*CRITIC'S INPUT, tokens a call       *       calls    baseline       first"
		      "       later    last day   of base %\n");
	terminal_fill_each(
		term, versions,
		"  {profile:-18} {arm:-8} {version.6}"
		"{n_calls:12}{baseline:12}{first_mean:12}{later_mean:12}{last_day_mean:12}"
		"{growth_permille/1:12}\n");
}

static void put_early_drafts(struct terminal *term, const struct json *profiles)
{
	if (!json_size(profiles))
		return;
	terminal_fill(term, profiles,
		      "\n*EARLY DRAFTS: text that edits change*        jobs       share\n");
	for (size_t i = 0; i < json_size(profiles); i++) {
		const struct json *profile = json_item(profiles, i);

		terminal_fill(term, profile, "  {profile:-34}{n_jobs:12}{changed_permille/1:10} %");
		if (ask_number(profile, "changed_permille") > EDITS_PERMILLE_MAX)
			terminal_printf(term, "  over 10 %%: do not show them early");
		terminal_printf(term, "\n");
	}
}

static void put_judge(struct terminal *term, const struct json *questions)
{
	if (!json_size(questions))
		return;
	terminal_fill(term, questions,
		      "\n*JUDGE, all weeks        *        wins        ties      losses  win rate %"
		      "        95 %  more pairs\n");
	terminal_fill_each(
		term, questions,
		"  {kind:-22}{n_win:12}{n_tie:12}{n_loss:12}{rate/1:12}{low/1:6}-{high/1:5}"
		"{n_more:12}\n");
}

/* ---- the panels ---- */

/* Breaks the text at blanks, but not between a number and the word after it. */
static void put_paragraph(struct terminal *term, const char *text)
{
	while (strlen(text) > LINE_COLUMNS) {
		int n = LINE_COLUMNS;

		while (n > 1 && (text[n] != ' ' || isdigit((unsigned char)text[n - 1])))
			n--;
		terminal_printf(term, "  %.*s\n", n, text);
		text += n + 1;
	}
	terminal_printf(term, "  %s\n", text);
}

static void put_heading(struct terminal *term, const char *heading)
{
	terminal_printf(term, "\n");
	terminal_ink(term, INK_BOLD);
	for (; *heading; heading++)
		terminal_printf(term, "%c", toupper((unsigned char)*heading));
	terminal_ink(term, INK_PLAIN);
	terminal_printf(term, "\n");
}

static void put_cell(struct terminal *term, const char *text)
{
	/* The cent sign takes two bytes and one column. */
	terminal_printf(term, "%*s", CELL_COLUMNS + (strstr(text, "¢") ? 1 : 0), text);
}

static void put_panel(struct terminal *term, const struct wording *w, const struct panel *panel,
		      int n_shown)
{
	put_heading(term, panel->heading);
	put_paragraph(term, panel->sentence);
	if (panel->n_row == 0)
		return;
	terminal_printf(term, "  %-*s", NAME_COLUMNS, "");
	for (int c = 0; c < panel->n_column; c++)
		put_cell(term, panel->column[c].head);
	for (int r = panel->n_row > n_shown ? panel->n_row - n_shown : 0; r < panel->n_row; r++) {
		terminal_printf(term, "\n  %-*s", NAME_COLUMNS, panel->row[r].name);
		for (int c = 0; c < panel->n_column; c++)
			put_cell(term,
				 panel_value(w, panel->column[c].unit, panel->row[r].value[c]));
	}
	terminal_printf(term, "\n");
}

static void put_panels(struct terminal *term, const struct json *figures)
{
	const struct wording english = {.a = arena_new(), .gap = " "};

	for (enum panel_kind kind = 0; kind < N_PANELS; kind++)
		put_panel(term, &english, panel_make(&english, figures, kind),
			  kind == PANEL_ENDS ? PANEL_ROWS : WEEKS_SHOWN);
	put_heading(term, "Is it worth it here?");
	put_paragraph(term, panels_worth(&english, figures));
	arena_free(english.a);
}

void report_text(const struct json *report, struct terminal *term)
{
	bool of_all = json_kind(json_get(report, "batch")) != JSON_STRING;

	terminal_fill(term, report,
		      of_all ? "*REPORT of all batches*\n" : "*REPORT of batch {batch}*\n");
	put_jobs(term, report, of_all);
	put_texts(term, json_get(report, "violations"));
	put_profiles(term, json_get(report, "profiles"));
	terminal_fill(term, json_get(report, "critiques"), critiques_form);
	terminal_fill(term, json_get(report, "refinements"), refinements_form);
	put_early_drafts(term, json_get(report, "early_drafts"));
	terminal_fill(term, json_get(report, "spent"), spent_form);
	terminal_fill(term, report,
		      "\n*CALLS by role                       *"
		      "       calls      failed      p50 ms      p95 ms   micro-USD\n");
	terminal_fill_each(term, json_get(report, "calls"), call_form);
	put_critic_input(term, json_get(report, "critic_input"));
	put_failures(term, json_get(report, "failures"));
	put_arms(term, json_get(report, "arms"));
	terminal_fill(
		term, json_get(report, "elapsed"),
		"\n*TIME OF A JOB, intake to outcome    *        jobs      p50 ms      p95 ms\n"
		"  in all                            {n:12}{p50_ms:12}{p95_ms:12}\n");
	terminal_fill(term, json_get(report, "own"),
		      "  without its model calls           {n:12}{p50_ms:12}{p95_ms:12}\n");
	put_judge(term, json_get(report, "judge"));
	put_panels(term, json_get(report, "panels"));
}

/* ---- alerts ---- */

/* $1 maps the names of models to their retirements, in Unix milliseconds. */
static const char alerts_sql[] =
	"select json_build_object("
	" 'profiles', array(select to_json(p) from draftmill.v_quality_alert_period p order by profile),"
	" 'alerts', array(select to_json(x) from ("
	"  select alert, profile, finding, meaning, fix,"
	"   replace(command, 'PROFILE', coalesce(profile, '')) as command"
	"  from (select * from draftmill.v_quality_alert"
	"   union all"
	"   select alert, null, format('the retirement date of model %s is on %s', key, retirement_date::date)"
	"   from json_each_text($1), to_timestamp(value::bigint / 1000) as retirement,"
	"    draftmill.quality_alert_rule"
	"   where alert = 'model_retiring' and retirement < now() + threshold * interval '1 day') found"
	"  join draftmill.quality_alert_rule using (alert) order by profile, alert, finding) x))";

static enum status load_alerts(struct pg *pg, const struct settings *settings, struct json **out,
			       struct err *err)
{
	struct buf retirements = BUF(RETIREMENTS_BYTES_MAX);
	struct json_out o = {.buf = &retirements};

	json_open(&o, NULL, '{');
	for (int i = 0; i < settings->n_model; i++)
		if (settings->model[i].retirement_ms)
			json_put_int(&o, settings->model[i].name.p,
				     settings->model[i].retirement_ms);
	json_close(&o, '}');

	const enum status status =
		ask(pg, alerts_sql, (const char *[]){retirements.p}, 1, out, err);

	buf_release(&retirements);
	return status;
}

static void put_alerts(const struct json *answer, struct terminal *term)
{
	const struct json *alerts = json_get(answer, "alerts");
	const struct json *profiles = json_get(answer, "profiles");

	terminal_fill_each(term, alerts,
			   "*ALERT {alert}*[, profile {profile}]\n"
			   "  found  {finding}\n"
			   "  means  {meaning}\n"
			   "  first  {command}\n"
			   "  fix    {fix}\n\n");
	for (size_t i = 0; i < json_size(profiles); i++) {
		const struct json *profile = json_item(profiles, i);

		terminal_fill(term, profile, "Profile {profile} has {n_jobs#job} since {since}");
		terminal_printf(term, "%s.\n",
				ask_true(profile, "has_enough") ? "" : ": too few to judge");
	}
	if (!json_size(profiles))
		terminal_printf(term, "No job has ended in the last 7 days.\n");
	terminal_count(term, (int64_t)json_size(alerts), "alert");
	terminal_printf(term, ".\n");
}

/* ---- the command ---- */

static int run(const struct command *self, const struct command_line *line)
{
	const char *batch = command_value(line, "batch");
	const bool wants_alerts = command_value(line, "alerts");
	struct json *answer;
	struct err err;
	int exit_status;

	if (batch && wants_alerts)
		return command_fail(self, EXIT_USAGE,
				    "--alerts judges the newest jobs of all batches; drop --batch");

	struct pg *pg = command_connect(self, line);

	if (!pg)
		return EXIT_UNAVAILABLE;
	if (will_be_slow(pg))
		terminal_complain(NULL, 0, "draftmill report",
				  "this is slow until a worker has summed the newest jobs; "
				  "`call draftmill.drain_rollup_queue()` in psql does that too");

	const enum status status = wants_alerts ? load_alerts(pg, &line->settings, &answer, &err)
						: report_load(pg, batch, &answer, &err);

	pg_free(pg);
	if (status != ST_OK)
		return command_fail(self, EXIT_UNAVAILABLE, err.text);
	if (batch && ask_number(answer, "n_jobs") == 0)
		exit_status =
			command_fail(self, EXIT_DATA, "--batch: no job of this batch is known");
	else
		exit_status =
			command_print(self, line, answer, wants_alerts ? put_alerts : report_text);
	if (exit_status == EXIT_DONE && json_size(json_get(answer, "alerts")))
		exit_status = EXIT_NO;
	json_free(answer);
	return exit_status;
}

static const struct option options[] = {
	{"batch", "BATCH", "report only on this batch"},
	{"alerts", NULL, "print only the alerts; exit with 1 if one is on"},
	{"json", NULL, "print the answer as JSON"},
	{.name = NULL},
};

const struct command report_command = {
	.name = "report",
	.usage = "[--batch BATCH | --alerts] [--json]",
	.summary = "Tells how texts end, what they cost, and whether it pays",
	.option = options,
	.run = run,
};
