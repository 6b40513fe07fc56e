/*
 * tests/unit/tools/test_job_record.c - the record of a job that `draftmill show` loads and prints.
 * tests/data/job_record/NAME.json must print as NAME.txt, and with --full as NAME.full.txt.
 * Those are golden files.
 */
#include "tools/show/show.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/os/file.h"
#include "core/record/row.h"
#include "database.h"
#include "golden.h"
#include "io/db/query.h"

static struct arena *a;

static int new_arena(void **state)
{
	a = arena_new();
	return 0;
}

static int free_arena(void **state)
{
	arena_free(a);
	return 0;
}

/* ---- as text ---- */

static struct json *record_of(const char *name)
{
	struct str text;
	struct json *record;
	struct err err = {0};

	assert_int_equal(
		file_read(a, arena_printf(a, "tests/data/job_record/%s.json", name).p, &text, &err),
		ST_OK);
	assert_int_equal(json_read(text, &record, &err), JSON_OK);
	return record;
}

/* @found is a job's record with its `timeline` added, or else the matches of a name. */
static void print(struct json *found, enum show_format format, struct terminal *term)
{
	const struct job_history history = {.record = json_get(found, "job") ? found : NULL,
					    .timeline = json_get(found, "timeline"),
					    .matches = found};

	show_print(&history, format, term);
}

static void assert_golden(const char *name, const char *suffix, enum show_format format)
{
	const char *path = arena_printf(a, "tests/data/job_record/%s%s", name, suffix).p;
	struct terminal term = TERMINAL(false);
	struct json *record = record_of(name);

	print(record, format, &term);
	assert_golden_file(path, buf_view(&term.text));
	buf_release(&term.text);
	json_free(record);
}

static void assert_matches_golden(const char *name)
{
	assert_golden(name, ".txt", SHOW_BRIEF);
	assert_golden(name, ".full.txt", SHOW_FULL);
}

static void an_ended_job_is_shown_from_task_to_events(void **state)
{
	assert_matches_golden("ended");
}

static void a_running_job_shows_what_it_is_waiting_for(void **state)
{
	assert_matches_golden("running");
}

static void a_dead_letter_shows_its_reason(void **state)
{
	assert_matches_golden("dead_letter");
}

static void several_jobs_with_one_id_are_listed(void **state)
{
	assert_matches_golden("several");
}

static void fields_of_a_draft_are_shown_separately(void **state)
{
	assert_matches_golden("parts");
}

static void a_job_cannot_control_the_terminal(void **state)
{
	struct json *record = record_of("ended");
	struct terminal term = TERMINAL(false);

	print(record, SHOW_FULL, &term);
	for (size_t i = 0; i < term.text.n; i++) {
		unsigned char c = (unsigned char)term.text.p[i];
		assert_true(c == '\n' || c == '\t' || (c >= 0x20 && c != 0x7F));
	}
	assert_null(strstr(term.text.p, "\nCHECKS")); /* a variable tries to forge this line */
	buf_release(&term.text);
	json_free(record);
}

static void with_colors_changes_are_red_and_green_without_brackets(void **state)
{
	struct json *record = record_of("ended");
	struct terminal term = TERMINAL(true);

	print(record, SHOW_BRIEF, &term);
	assert_non_null(strstr(term.text.p, "costs 5 \033[31mUSD\033[0m\033[32mEUR\033[0m."));
	assert_null(strstr(term.text.p, "[-"));
	assert_null(strstr(term.text.p, "{+"));
	buf_release(&term.text);
	json_free(record);
}

static void changes_that_only_spaces_separate_are_joined(void **state)
{
	static const char json[] =
		"{\"job\":{},\"status\":{\"shown_state\":\"running\"},\"drafts\":["
		"{\"text\":\"We guarantee it. Pay 5 now.\"},"
		"{\"text\":\"Nothing else changes. Pay 6 now.\",\"from_draft_no\":0}],"
		"\"timeline\":[{\"kind\":\"draft\",\"draft_no\":1}]}";
	struct terminal term = TERMINAL(false);
	struct json *record;
	struct err err;

	assert_int_equal(json_read(str_c(json), &record, &err), JSON_OK);
	print(record, SHOW_BRIEF, &term);
	assert_non_null(
		strstr(term.text.p,
		       "| [-We guarantee it-]{+Nothing else changes+}. Pay [-5-]{+6+} now.\n"));
	buf_release(&term.text);
	json_free(record);
}

static void distant_changes_are_on_separate_lines(void **state)
{
	const char *between =
		"\\nThis paragraph does not change, and it is long enough for the diff to "
		"leave it out, even with the context of both changes.\\n";
	const struct str json =
		arena_printf(a,
			     "{\"job\":{},\"status\":{\"shown_state\":\"running\"},\"drafts\":["
			     "{\"text\":\"Dear Bob,%s%sPay 5 now.\"},"
			     "{\"text\":\"Dear Ann,%s%sPay 6 now.\",\"from_draft_no\":0}],"
			     "\"timeline\":[{\"kind\":\"draft\",\"draft_no\":1}]}",
			     between, between, between, between);
	struct terminal term = TERMINAL(false);
	struct json *record;
	struct err err;

	assert_int_equal(json_read(json, &record, &err), JSON_OK);
	print(record, SHOW_BRIEF, &term);
	assert_non_null(strstr(term.text.p, "| Dear [-Bob-]{+Ann+},\n"));
	assert_non_null(strstr(term.text.p, "| Pay [-5-]{+6+} now.\n"));
	buf_release(&term.text);
	json_free(record);
}

/* ---- from the database ---- */

static int start_with_rows(void **state)
{
	struct arena *scratch = arena_new();
	struct str rows;
	struct err err = {0};
	const bool has_failed =
		file_read(scratch, "tests/data/job_record/rows.sql", &rows, &err) != ST_OK ||
		database_start(state);

	if (!has_failed)
		database_run(rows.p);
	arena_free(scratch);
	return has_failed;
}

/* Returns the record, or else the matches. It uses the reader's role, which may not see salts. */
static struct json *load(const char *name, const char *source)
{
	const struct job_history_options options = {name, source, .has_bodies = true};
	struct pg *pg;
	struct job_history history = {0};
	struct err err = {0};
	const char *conninfo = arena_printf(a, "%s user=draftmill_reader", database_conninfo()).p;

	if (pg_connect(conninfo, "test", &pg, &err) != ST_OK ||
	    job_history_read(a, pg, &options, &history, &err) != ST_OK)
		fail_msg("%s", err.text);
	pg_free(pg);

	struct buf text = BUF(SIZE_MAX / 2);

	json_print(history.record ? history.record : history.matches, &text);
	job_history_release(&history);
	return json_or_null(arena_take(a, &text));
}

static size_t n_matches(const struct json *matches)
{
	return json_size(json_get(matches, "jobs")) + json_size(json_get(matches, "dead_letters"));
}

static void assert_text(const struct json *object, const char *key, const char *want)
{
	struct str got = member_str(object, key);

	if (!str_is(got, want))
		fail_msg("%s is '%.*s', not '%s'", key, STR_ARG(got), want);
}

static const struct json *item(const struct json *record, const char *list, size_t i)
{
	const struct json *items = json_get(record, list);

	assert_true(i < json_size(items));
	return json_item(items, i);
}

static void a_job_is_found_by_its_number(void **state)
{
	struct json *record = load("5", NULL);
	const struct json *outcome = json_get(record, "outcome");

	assert_text(json_get(record, "job"), "id", "a");
	assert_text(json_get(record, "job"), "at", "2026-11-30T12:00:00.123+00:00");
	assert_text(json_get(record, "request"), "task", "Write.");
	assert_text(item(record, "drafts", 0), "text", "Text");
	assert_text(json_item(json_get(item(record, "drafts", 0), "checks"), 0), "name", "length");
	assert_text(json_item(json_get(item(record, "critiques", 0), "issues"), 0), "suggestion",
		    "Better");
	assert_text(outcome, "reason", "the next call could exceed the job's token or cost limit");
	assert_text(outcome, "chain_head", "abcd");
	assert_true(json_double(json_get(outcome, "cost_usd")) == 0.000016);
	assert_text(json_get(record, "status"), "state", "needs_review");
	assert_text(item(record, "events", 0), "kind", "opened");
	assert_int_equal(member_int(item(record, "events", 0), "offset"), ROW_NULL);
	assert_int_equal(member_int(item(record, "events", 1), "offset"), 2);
	assert_text(item(record, "conflicts", 0), "dead_letter_no", "11");
	json_free(record);
}

static void calls_count_every_intent(void **state)
{
	struct json *record = load("5", NULL);

	assert_int_equal(json_size(json_get(record, "calls")), 3);
	assert_int_equal(member_int(item(record, "calls", 0), "n_attempts"), 1);
	assert_int_equal(member_int(item(record, "calls", 0), "latency_ms"), 40);
	assert_int_equal(member_int(item(record, "calls", 1), "n_attempts"),
			 2); /* step 1 and its attempt row */
	assert_int_equal(member_int(item(record, "calls", 2), "n_attempts"), 1); /* step 2 */
	assert_text(item(record, "calls", 2), "role", "refiner");
	assert_text(json_item(json_get(item(record, "calls", 1), "attempts"), 0), "reason",
		    "intent");
	assert_int_equal(member_int(item(record, "takeovers", 0), "n_lost"), 2);
	json_free(record);
}

static void a_running_job_has_its_worker(void **state)
{
	struct json *record = load("b", NULL);

	assert_int_equal(json_kind(json_get(record, "outcome")), JSON_NULL);
	assert_text(json_get(record, "status"), "state", "running");
	assert_text(json_get(record, "waits"), "host", "host-a");
	assert_true(member_bool(json_get(record, "waits"), "alive"));
	assert_int_equal(member_int(item(record, "calls", 0), "n_attempts"), 0);
	assert_text(json_get(record, "request"), "task", "Inner.");
	json_free(record);
}

static void an_erased_job_is_shown_without_its_texts(void **state)
{
	struct json *record = load("7", NULL);

	assert_int_equal(json_kind(json_get(record, "request")), JSON_NULL);
	assert_int_equal(json_kind(json_get(record, "waits")), JSON_NULL);
	json_free(record);
}

static void an_id_of_two_sources_gives_both(void **state)
{
	struct json *record = load("a", NULL);

	assert_int_equal(n_matches(record), 2);
	assert_text(item(record, "jobs", 0), "outcome", "escalated");
	assert_text(item(record, "jobs", 1), "source", "web");
	json_free(record);
	record = load("a", "crm");
	assert_text(json_get(record, "job"), "job_no", "5");
	json_free(record);
}

static void a_dead_letter_is_found_by_number_id_or_key(void **state)
{
	const char *const name[] = {"11", "c", "12", "by-key"}, *const want[] = {"11", "11", "12",
										 "12"};

	for (int i = 0; i < 4; i++) {
		struct json *record = load(name[i], NULL);
		assert_int_equal(n_matches(record), 1);
		assert_text(item(record, "dead_letters", 0), "dead_letter_no", want[i]);
		json_free(record);
	}
}

static void an_unknown_name_gives_nothing(void **state)
{
	struct json *record = load("99999999999999999999", NULL); /* over 64 bits: an ID */

	assert_int_equal(n_matches(record), 0);
	json_free(record);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, new_arena, free_arena)

int main(void)
{
	const struct CMUnitTest texts[] = {
		TEST(an_ended_job_is_shown_from_task_to_events),
		TEST(a_running_job_shows_what_it_is_waiting_for),
		TEST(a_dead_letter_shows_its_reason),
		TEST(several_jobs_with_one_id_are_listed),
		TEST(fields_of_a_draft_are_shown_separately),
		TEST(changes_that_only_spaces_separate_are_joined),
		TEST(distant_changes_are_on_separate_lines),
		TEST(a_job_cannot_control_the_terminal),
		TEST(with_colors_changes_are_red_and_green_without_brackets),
	};
	const struct CMUnitTest loads[] = {
		TEST(a_job_is_found_by_its_number),
		TEST(calls_count_every_intent),
		TEST(a_running_job_has_its_worker),
		TEST(an_erased_job_is_shown_without_its_texts),
		TEST(an_id_of_two_sources_gives_both),
		TEST(a_dead_letter_is_found_by_number_id_or_key),
		TEST(an_unknown_name_gives_nothing),
	};
	int n_failed = cmocka_run_group_tests(texts, NULL, NULL);

	return n_failed + cmocka_run_group_tests(loads, start_with_rows, database_stop);
}
