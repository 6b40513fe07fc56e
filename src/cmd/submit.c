/* `draftmill submit`: job messages from JSON lines or CSV. */
#include "cmd/shared/job_form.h"

#include "base/decimal.h"
#include "cmd/submit/submit.h"

#include <limits.h>

enum { WAIT_SECONDS_MAX = 30 * 24 * 3600 };

static void put_text(const struct json *n, struct terminal *term)
{
	terminal_fill(term, n,
		      "read {read}, sent {sent}, duplicates {duplicates}, invalid {invalid}"
		      "[, changed and skipped {changed}][, new revisions {revised}]"
		      "[, NOT DELIVERED {undelivered}]\n");
	if (!json_get(n, "ended"))
		return;
	terminal_fill(
		term, json_get(n, "ended"),
		"ended: passed {passed}, direct {direct}, escalated {escalated}, failed {failed}, dead letters {dead_letters}");
	terminal_fill(term, n, "; still open {open}\ntexts that may be sent: {ready}\n");
}

static void put_forecast(struct json_out *o, const struct forecast *f)
{
	json_open(o, "forecast", '{');
	json_put_int(o, "jobs", f->n_jobs);
	json_put_int(o, "most_micro_usd", f->most_micro_usd);
	if (f->n_seen)
		json_put_int(o, "probable_micro_usd", f->probable_micro_usd);
	if (f->budget_micro_usd != ROW_NULL)
		json_put_int(o, "budget_micro_usd", f->budget_micro_usd);
	json_close(o, '}');
}

static struct json *as_json(const struct submit_counts *n, const struct submit_config *c)
{
	struct buf text = BUF(4096);
	struct json_out o = {.buf = &text};
	struct json *counts;
	struct err err;

	json_open(&o, NULL, '{');
	json_put_int(&o, "read", n->n_read);
	json_put_int(&o, "sent", n->n_sent);
	json_put_int(&o, "duplicates", n->n_duplicate);
	json_put_int(&o, "invalid", n->n_invalid);
	json_put_int(&o, "changed", n->n_changed);
	json_put_int(&o, "revised", n->n_revised);
	json_put_int(&o, "undelivered", n->n_undelivered);
	if (c->is_dry_run) {
		put_forecast(&o, &n->forecast);
	} else if (c->wait) {
		json_open(&o, "ended", '{');
		for (int i = 0; i < N_OUTCOMES; i++)
			json_put_int(&o, outcome_names[i], n->n_outcome[i]);
		json_put_int(&o, "dead_letters", n->n_dead);
		json_close(&o, '}');
		json_put_int(&o, "open", n->n_open);
		json_put_int(&o, "ready",
			     n->n_outcome[OUTCOME_passed] + n->n_outcome[OUTCOME_direct] +
				     n->n_approved);
	}
	json_close(&o, '}');
	if (json_read(buf_view(&text), &counts, &err) != JSON_FINE)
		BUG("counts: %s", err.text);
	buf_release(&text);
	return counts;
}

/* What is still to be done by whoever called comes before what he did wrong. */
static int exit_of(const struct submit_counts *n)
{
	if (n->n_undelivered || n->n_unread)
		return EXIT_TEMPORARY;
	if (n->n_open)
		return n->is_paused ? EXIT_PAUSED : EXIT_TEMPORARY;
	return n->n_invalid || n->n_dead || n->n_cancelled ? EXIT_DATA : 0;
}

static int submit(const struct command *self, const struct command_line *line,
		  struct submit_config *c)
{
	struct submit_counts counts;
	struct err err;

	c->profiles = command_profiles(line, c->defaults.profile.p);
	if (!c->profiles)
		return EXIT_CONFIG;
	enum status status = submit_check(c, &err);
	int invalid = EXIT_USAGE;
	if (status == ST_OK) {
		status = submit_run(c, &counts, &err);
		invalid = EXIT_CONFIG;
	}
	profiles_free(c->profiles);
	if (status != ST_OK)
		return command_fail(self, status == ST_INVALID ? invalid : EXIT_TEMPORARY,
				    err.text);
	struct json *told = as_json(&counts, c);
	if (c->is_dry_run && !command_value(line, "json"))
		forecast_print(&counts.forecast, stdout);
	else
		(void)command_print(self, line, told, put_text);
	json_free(told);
	return exit_of(&counts);
}

/* NULL, or what is wrong with the line. */
static const char *read_line(const struct command_line *line, struct submit_config *c)
{
	const char *timeout = command_value(line, "timeout");
	const char *changed = command_value(line, "changed");
	const char *budget = command_value(line, "budget");
	int64_t seconds = 0;

	c->settings = &line->settings;
	c->defaults = (struct job_defaults){str_c(command_value(line, "profile")),
					    str_c(command_value(line, "batch")),
					    str_c(command_value(line, "source"))};
	c->topic = str_c(command_value(line, "topic"));
	c->form = job_form(line);
	c->wait = command_value(line, "wait");
	c->file = (const char *const *)line->operand;
	c->n_file = line->n_operand;
	if (!c->defaults.profile.p)
		return "--profile is missing: for jobs that name none";
	c->rewrites = changed && strcmp(changed, "rewrite") == 0;
	if (changed && !c->rewrites && strcmp(changed, "skip") != 0)
		return "--changed: takes skip or rewrite";
	c->is_dry_run = command_value(line, "dry-run");
	c->has_budget = budget != NULL;
	if (budget && !c->defaults.batch.n)
		return "--budget goes with --batch";
	if (budget && !usd_read(str_c(budget), &c->budget_micro_usd))
		return "--budget: takes US dollars, as 120 or 0.50";
	if (timeout && !c->wait)
		return "--timeout goes with --wait";
	if (timeout && !str_to_int(str_c(timeout), 1, WAIT_SECONDS_MAX, &seconds))
		return "--timeout: takes seconds, 1 to 2592000";
	c->timeout_ms = seconds * 1000;
	return NULL;
}

static int run(const struct command *self, const struct command_line *line)
{
	struct submit_config c = {.wait = false};
	const char *fault = read_line(line, &c);

	return fault ? command_fail(self, EXIT_USAGE, fault) : submit(self, line, &c);
}

static const struct option options[] = {
	{"profile", "PROFILE", "of jobs that name none"},
	{"batch", "BATCH", "of all jobs; it wins over a row's own"},
	{"budget", "USD", "most that the whole batch may cost; it pauses there"},
	{"dry-run", NULL, "say what the new jobs would cost, and send nothing"},
	{"source", "SOURCE", "whose ids these are; keep it the same from run to run"},
	{"changed", "skip|rewrite",
	 "skip a known row whose content has changed (default), or write a second text"},
	{"topic", "TOPIC", "whole name; else the last of kafka.job_topics"},
	{"format", "csv|jsonl",
	 "of the files; else csv for names in .csv and .tsv, jsonl for all others"},
	JOB_FORM_OPTIONS,
	{"wait", NULL, "until each has its outcome or is a dead letter, or its batch is paused"},
	{"timeout", "SECONDS", "end the waiting then, with status 75"},
	{"json", NULL, "the counts as one JSON object"},
	{.name = NULL},
};

const struct command submit_command = {
	.name = "submit",
	.usage =
		"--profile PROFILE [--batch B [--budget USD]] [--source S] [--topic T] " JOB_FORM_USAGE
		" [--changed skip|rewrite] [--dry-run]"
		" [--wait [--timeout SECONDS]] [--json] FILE...",
	.summary =
		"Sends jobs from JSON lines or CSV (- is standard input) to the job topic; tells what is invalid or known already",
	.option = options,
	.operands_min = 1,
	.operands_max = INT_MAX,
	.operands = "it takes files of JSON lines or CSV, or - for standard input",
	.run = run,
	.notes = JOB_FORM_NOTES,
};
