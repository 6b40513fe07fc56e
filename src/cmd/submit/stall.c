/*
 * submit_stall.c - finds out what the open jobs of `submit --wait` are waiting for.
 * It says so in one line for each reason, with the way out.
 */
#include "private.h"

#include "trail/trail.h"

enum { ASKED_BYTES_MAX = 8 << 20 };

/* $1: a JSON object of keys and batches. A job that is still on the topic has only these.
 * Returns one row for each reason: a word, and for a paused batch its name and a detail. */
/* clang-format off */
static const char jobs_sql[] =
	"with w as (select key::uuid, value as batch from json_each_text($1::json)), "
	"  k as materialized (select key, job_no from draftmill.job_key "
	"    where key = any(array(select key from w))), "
	"  j as materialized (select job_no, batch from draftmill.job "
	"    where job_no = any(array(select job_no from k))), "
	"  t as materialized (select job_no, parked_for from draftmill.todo "
	"    where job_no = any(array(select job_no from k)) and what = 'run') "
	"select distinct case when k.job_no is not null and t.job_no is null then 'running' "
	"    when b.batch is not null then 'paused ' || b.why when k.job_no is null then 'unread' "
	"    else coalesce(t.parked_for, 'running') end, b.batch, b.detail "
	"from w left join k using (key) left join j using (job_no) left join t using (job_no) "
	"left join draftmill.batch b on b.state = 'paused' "
	"  and b.batch = case when k.job_no is null then w.batch else j.batch end "
	"order by 1, 2";

/* No row: no worker is alive. Null: a worker has no alarm. */
static const char alarms_sql[] =
	"select distinct line from draftmill.v_worker "
	"left join string_to_table(rtrim(alarms, E'\\n'), E'\\n') as line on true order by 1";

static const struct reason {
	const char *word, *what, *why;
} reasons[] = {
	{"paused person", "paused", "a person paused it; to go on: draftmill batch resume"},
	{"paused budget", "paused",
	 "it has reached its budget; to raise it: draftmill batch budget"},
	{"paused escalations", "paused",
	 "too many texts need a person; fix the profile, then: draftmill again --batch"},
	{PARKED_FOR_BUDGET, "waiting", "cap: the batch has reached its budget"},
	{PARKED_FOR_DAY, "waiting",
	 "cap: spend.day_usd is reached; jobs go on at 00:00 UTC, or when all workers have more"},
	{PARKED_FOR_FLEX, "waiting", "the flex tier has no room; jobs ask again later"},
	{PARKED_FOR_MODEL, "waiting", "jobs are parked until their model answers a probe"},
	{PARKED_FOR_RETRY, "waiting", "calls have failed; jobs try again later"},
	{PARKED_FOR_SETTINGS, "waiting",
	 "the workers lack a model or a tool; see profile_cannot_run in their log"},
	{"unread", "waiting", "jobs are still on the topic; the workers are busy, or read another"},
	{"running", "waiting", "jobs wait for a model's answer or its rate limit"},
	{NULL, "waiting", "jobs wait for their turn"},
};
/* clang-format on */

static enum status ask_jobs(struct submit *s, struct item *const *item, int n,
			    struct pg_rows **rows, struct err *err)
{
	struct buf text = BUF(ASKED_BYTES_MAX);
	struct json_out o = {.buf = &text};
	char key[UUID_TEXT + 1];

	json_open(&o, NULL, '{');
	for (int i = 0; i < n; i++) {
		uuid_text(item[i]->key, key);
		json_put_str(&o, key, item[i]->batch);
	}
	json_close(&o, '}');
	const enum status status =
		pg_query(s->pg, jobs_sql, (const char *[]){text.p}, 1, rows, err);
	buf_release(&text);
	return status;
}

static bool are_all_paused(const struct pg_rows *jobs)
{
	for (int i = 0; i < pg_n(jobs); i++)
		if (!str_starts(pg_text(jobs, i, 0), "paused "))
			return false;
	return true;
}

static void say_reason(struct submit *s, const struct pg_rows *jobs, int row)
{
	const struct str word = pg_text(jobs, row, 0), batch = pg_text(jobs, row, 1),
			 detail = pg_text(jobs, row, 2);
	const struct reason *reason = reasons;
	struct terminal term = TERMINAL(false);

	while (reason->word && !str_is(word, reason->word))
		reason++;
	if (!str_starts(word, "paused ")) {
		submit_say(s, NULL, reason->what, reason->why);
		return;
	}
	terminal_say(&term, detail.p ? "batch {} (mostly {})" : "batch {}", batch, detail);
	terminal_say(&term, ": {} {}{}", str_c(reason->why), batch,
		     str_c(str_is(word, "paused budget") ? " USD" : ""));
	submit_say(s, NULL, reason->what, term.text.p);
	buf_release(&term.text);
}

static void say_reasons(struct submit *s, const struct pg_rows *jobs)
{
	struct pg_rows *alarms;
	struct err err;

	if (pg_query(s->pg, alarms_sql, NULL, 0, &alarms, &err) != ST_OK) {
		submit_say(s, NULL, "waiting", err.text);
		return;
	}
	if (!pg_n(alarms))
		submit_say(s, NULL, "waiting", "no worker is alive; start one: draftmill work");
	for (int i = 0; pg_n(alarms) && i < pg_n(jobs); i++) {
		if (!str_is(pg_text(jobs, i, 0), PARKED_FOR_MODEL) || !pg_text(alarms, 0, 0).p) {
			say_reason(s, jobs, i);
			continue;
		}
		for (int k = 0; k < pg_n(alarms) && pg_text(alarms, k, 0).p; k++)
			submit_say(s, NULL, "waiting", pg_text(alarms, k, 0).p);
	}
	pg_rows_free(alarms);
}

/* The first jobs that are not paused stand for all, so that a large batch costs one query. */
bool submit_is_paused(struct submit *s, bool says_why)
{
	struct item *asked[ASKED_AT_ONCE], *from = s->first;
	struct pg_rows *jobs = NULL;
	struct err err;
	int n;

	while (are_all_paused(jobs) && (n = submit_next_awaited(&from, asked))) {
		pg_rows_free(jobs);
		if (ask_jobs(s, asked, n, &jobs, &err) != ST_OK) {
			submit_say(s, NULL, "waiting", err.text);
			return false;
		}
	}
	const bool is_paused = jobs && are_all_paused(jobs);
	for (int i = 0; is_paused && i < pg_n(jobs); i++)
		say_reason(s, jobs, i);
	if (!is_paused && says_why)
		say_reasons(s, jobs);
	pg_rows_free(jobs);
	return is_paused;
}
