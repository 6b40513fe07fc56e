/*
 * tests/unit/core/job/test_job_hostile.c - no job can stall a worker, whatever its checks contain.
 *
 * Each job here is close to the limits of a message (1 MiB and 10,000 values). Its CPU time is
 * compared with that of an ordinary job, which has one check and a draft of the same size.
 */
#include "core/job/job.h"

#include "check_fixture.h"

#include "cpu_time.h"

#include <time.h>

/* The costliest job, with the most `grounding` checks, takes about 60 times as long. */
enum { TIMES_ORDINARY_MAX = 250 };
enum { DRAFT_BYTES = 256 << 10, VALUES = JSON_VALUES_MAX - 600 };

static const char *repeat(const char *unit, size_t n)
{
	struct buf text = BUF(MESSAGE_BYTES_MAX);

	while (n-- > 0)
		buf_puts(&text, unit);
	return arena_take(arena, &text).p;
}

/* Returns @n comma-separated items. Each is @before, its number and @after. */
static const char *numbered(const char *before, const char *after, int n)
{
	struct buf text = BUF(MESSAGE_BYTES_MAX);

	for (int i = 0; i < n; i++)
		buf_printf(&text, "%s%s%d%s", i ? "," : "", before, i, after);
	return arena_take(arena, &text).p;
}

/* Parses a job and, if it is valid, runs its checks on @draft and writes their rules. */
static enum dead_reason run_job(struct str members, const char *draft, struct err *err)
{
	const struct record record = {
		.value = arena_printf(arena, "{\"id\":\"a\",\"profile\":\"p\",%s}", members.p)};
	struct checked checked = {.scratch = arena, .text = str_c(draft)};
	struct buf rules = BUF(MESSAGE_BYTES_MAX);
	struct check_result result;
	struct job job;
	enum dead_reason reason = job_read(arena, &record, &job, err);

	if (reason == DEAD_NONE)
		reason = job_bind(arena, &job, &(struct profile){.task = STR("t")}, err);
	if (reason == DEAD_missing_field) /* with `hard: false`, such a check would still run */
		reason = DEAD_NONE;
	for (int i = 0; reason == DEAD_NONE && i < job.spec.n_check; i++) {
		check_run(arena, &job.spec.check[i], &job.spec, &checked, &result);
		check_describe(&job.spec.check[i], &job.spec, &rules);
	}
	buf_release(&rules);
	return reason;
}

static void run_ordinary_job(const void *sentence, size_t bytes)
{
	const struct str members = STR("\"checks\":[{\"type\":\"urls\"}]");
	struct err err;

	assert_int_equal(run_job(members, repeated(sentence, bytes).p, &err), DEAD_NONE);
}

/* Like run_job(), but the test fails if the job is far costlier than an ordinary one. */
static enum dead_reason process(struct str members, const char *draft, struct err *err)
{
	static double ordinary_seconds;

	if (ordinary_seconds == 0)
		ordinary_seconds =
			cpu_time_of(run_ordinary_job, "See a.com on 1 May. ", DRAFT_BYTES);

	const clock_t begin = clock();
	const enum dead_reason reason = run_job(members, draft, err);
	const double ratio = (double)(clock() - begin) / CLOCKS_PER_SEC / ordinary_seconds;

	if (ratio > TIMES_ORDINARY_MAX)
		fail_msg("%.0f times as long as an ordinary job: %.100s", ratio, members.p);
	return reason;
}

static void a_job_cannot_allow_proposals(void **state)
{
	const struct str members = STR("\"checks\":[{\"type\":\"grounding\",\"proposals\":true}]");
	struct err err;

	assert_int_equal(process(members, "Hi.", &err), DEAD_out_of_range);
	assert_true(str_starts(str_c(err.text), "checks[0].proposals: "));
}

/* This job of 14 KB once took 23 s of CPU time on every worker in turn. */
static void a_regular_expression_is_rejected_before_it_is_compiled(void **state)
{
	const char *letters = repeat("a", 4999);
	const struct str members = arena_printf(
		arena,
		"\"checks\":[{\"name\":\"slow\",\"type\":\"regex\",\"pattern\":\"[%s\\\\p{Ll}]{5000}\"}],"
		"\"draft\":\"%s %s\"",
		repeat("\\\\p{Han}", 500), letters, letters);
	struct err err;

	assert_int_equal(process(members, arena_printf(arena, "%s %s", letters, letters).p, &err),
			 DEAD_out_of_range);
	assert_true(str_starts(str_c(err.text), "checks[0].pattern: "));
}

static void process_checks(int n, struct str arguments, const char *variables, const char *draft)
{
	const char *checks =
		numbered("{\"name\":\"c", arena_printf(arena, "\",%s}", arguments.p).p, n);
	struct err err;

	if (process(arena_printf(arena, "\"checks\":[%s],\"variables\":{%s}", checks, variables),
		    draft, &err) != DEAD_NONE)
		fail_msg("%.100s: %s", arguments.p, err.text);
}

/* Most types compile their built-in patterns when a check is read. */
static void the_most_checks_of_any_type_are_cheap(void **state)
{
	const char *draft = repeat("See {{a}} on 1 May, a.com. ", DRAFT_BYTES / 27);
	const struct check_type *type;

	for (size_t i = 0; (type = check_type_at(i)); i++) {
		const char *key = type->arg ? type->arg->key : "";
		const bool has_variables = !strcmp(key, "values") || !strcmp(key, "terms");

		if (!strcmp(key, "pattern"))
			continue;
		process_checks(CHECKS_MAX,
			       arena_printf(arena, "\"type\":\"%s\"%s", type->name,
					    !strcmp(key, "min") ? ",\"min\":1"
					    : has_variables	? ",\"variables\":[\"v\"]"
								: ""),
			       "\"v\":\"new\"", draft);
	}
}

/* Tries the longest list that @n_check checks can have in the argument @row. */
static void process_list(const struct check_type *type, const struct field_row *row, int n_check)
{
	const int most = VALUES / n_check;
	const int n = row->max_items && row->max_items < most ? row->max_items : most;
	const char *head = arena_printf(arena, "\"type\":\"%s\",\"%s\":", type->name, row->key).p;
	const char *near_miss = arena_printf(arena, "\"%s", repeat("a", 60)).p;

	/* Every value nearly matches at every position. */
	process_checks(n_check,
		       arena_printf(arena, "%s[%s]", head, numbered(near_miss, ".com\"", n)), "",
		       repeat("a", DRAFT_BYTES));
	/* One huge variable is referenced many times. */
	process_checks(n_check,
		       arena_printf(arena, "%s[%s\"v\"]", head, repeat("\"v\",", (size_t)n - 1)),
		       arena_printf(arena, "\"v\":\"%sx\"", repeat(" ", 500000)).p,
		       repeat("v 1 ", DRAFT_BYTES / 4));
	/* The draft has many placeholders, and only the last value allows them. */
	if (strcmp(row->key, "allow") == 0)
		process_checks(
			n_check, arena_printf(arena, "%s[%s]", head, numbered("\"{{n", "}}\"", n)),
			"", repeat(arena_printf(arena, "{{n%d}} ", n - 1).p, DRAFT_BYTES / 10));
}

static void the_longest_lists_of_values_are_cheap(void **state)
{
	const struct check_type *type;

	for (size_t i = 0; (type = check_type_at(i)); i++)
		for (const struct field_row *row = type->arg; row && row->key; row++)
			/* This profile has no schema, so it refuses paths. */
			if (row->item_bytes && strcmp(row->key, "except_fields") != 0) {
				process_list(type, row, 1);
				process_list(type, row, CHECKS_MAX);
			}
}

static void many_errors_are_cheap(void **state)
{
	struct err err;

	assert_int_equal(process(str_c(numbered("\"profile_versio", "\":0", VALUES)), "", &err),
			 DEAD_unknown_field);
	assert_int_equal(
		process(arena_printf(arena, "\"issues\":[%s]", numbered("", "", VALUES)), "", &err),
		DEAD_wrong_type);
	assert_int_equal(process(arena_printf(arena, "\"variables\":{%s}",
					      numbered("\"v", "\":\"x\"", VALUES)),
				 "", &err),
			 DEAD_out_of_range);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_regular_expression_is_rejected_before_it_is_compiled),
		T(a_job_cannot_allow_proposals),
		T(the_most_checks_of_any_type_are_cheap),
		T(the_longest_lists_of_values_are_cheap),
		T(many_errors_are_cheap),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
