/*
 * tests/unit/batch/submit/test_submit.c - `draftmill submit`: how a line becomes a job, and what
 * a run sends, skips and reports.
 */
#include "batch/submit/submit.h"
#include "golden.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include <fcntl.h>
#include <unistd.h>

#include "base/os/clock.h"
#include "core/job/content.h"
#include "core/job/job.h"
#include "database.h"
#include "fake_clock.h"
#include "fake_producer.h"
#include "io/config/job_line.h"

#define BOM "\xEF\xBB\xBF"
#define TOPIC "draftmill.jobs"

static struct arena *a;
static struct settings settings;
static struct profiles *profiles;
static char directory[] = "/tmp/submit-XXXXXX"; /* of those profiles */

/* ---- one line as a job ---- */

static enum dead_reason read_line(const char *text, struct job_line *out)
{
	static const struct job_defaults defaults = {STR("customer-letter"), STR("b1"), STR("crm"),
						     .is_submitted = true};
	struct err err = {0};

	return job_line_read(a, profiles, &defaults, str_c(text), out, &err);
}

/* Returns @message with the profile's version as the first member of its job. */
static const char *pinned(const char *message)
{
	const struct profile *profile = profiles_named(profiles, STR_OF("customer-letter"), NULL);
	const char *data = strstr(message, "\"data\":");
	const char *members = strchr(data ? data : message, '{') + 1;

	return arena_printf(a, "%.*s\"profile_version\":\"%s\",%s", (int)(members - message),
			    message, arena_hex(a, profile->sha, SHA_BYTES).p, members)
		.p;
}

static void assert_sent_as(const char *text, const char *want)
{
	struct job_line line;

	assert_int_equal(read_line(text, &line), DEAD_NONE);
	assert_string_equal(line.value.p, pinned(want));
}

static void defaults_are_put_in_front_of_a_line(void **state)
{
	assert_sent_as(
		"{ \"id\":\"1\" , \"task\":\"{x}\"}",
		"{\"profile\":\"customer-letter\",\"batch\":\"b1\",\"source\":\"crm\",\"id\":\"1\",\"task\":\"{x}\"}");
	assert_sent_as(
		"{\"id\":\"1\",\"batch\":\"own\",\"profile\":\"customer-letter\"}",
		"{\"batch\":\"b1\",\"source\":\"crm\",\"id\":\"1\",\"profile\":\"customer-letter\"}");
}

/* Otherwise the worker would reject what `submit` has accepted. */
static void a_line_must_leave_space_for_its_profile_version(void **state)
{
	struct job_line line;
	struct err err;
	const struct str text =
		arena_printf(a, "{\"id\":1,\"profile\":\"customer-letter\",\"task\":\"%0*d\"}",
			     MESSAGE_BYTES_MAX - 60, 0);

	assert_int_equal(job_line_read(a, profiles, &(struct job_defaults){0}, text, &line, &err),
			 DEAD_too_large);
	golden_add(__func__, err.text);
}

static void a_cloudevent_gets_only_its_profile_version(void **state)
{
	static const char event[] =
		"{\"specversion\":\"1.0\",\"id\":\"1\",\"source\":\"crm\",\"type\":\"t\","
		"\"data\":{\"profile\":\"customer-letter\"}}";

	assert_sent_as(event, event);
	assert_true(str_ends(
		message_with_revision(a, str_c(event), 2),
		STR_OF("\"t\",\"data\":{\"revision\":2,\"profile\":\"customer-letter\"}}")));
}

/* Another program computed this ID. If it changes, rows without an ID become duplicate jobs. */
static void a_line_without_id_gets_one_from_its_content(void **state)
{
	struct job_line line, other;

	assert_sent_as(
		"{\"task\":\"t\"}",
		"{\"profile\":\"customer-letter\",\"batch\":\"b1\",\"source\":\"crm\",\"id\":\"content-c68676298155fcf8e0f53a005517e30f\",\"task\":\"t\"}");
	assert_int_equal(read_line("{\"task\":\"t\"}", &line), DEAD_NONE);
	assert_true(line.is_id_made);
	assert_int_equal(read_line("{\"task\":\"u\"}", &other), DEAD_NONE);
	assert_false(str_eq(line.job.id, other.job.id));
	assert_int_equal(read_line("{\"id\":\"content-c68676298155fcf8e0f53a005517e30f\"}", &other),
			 DEAD_NONE);
	assert_false(other.is_id_made);
	assert_int_equal(read_line("{\"id\":\"\"}", &line), DEAD_missing_field);
	assert_int_equal(read_line("{\"id\":null}", &line), DEAD_missing_field);
}

static void an_unknown_profile_in_a_line_is_rejected(void **state)
{
	struct job_line line;

	assert_int_equal(read_line("{\"id\":\"1\",\"profile\":\"nope\"}", &line),
			 DEAD_unknown_profile);
}

static void a_line_is_validated_like_in_the_worker(void **state)
{
	struct job_line line;

	assert_int_equal(read_line("{", &line), DEAD_not_json);
	assert_int_equal(read_line("[]", &line), DEAD_wrong_type);
	assert_int_equal(read_line("{\"sources\":[{\"id\":\"1\"}]}", &line), DEAD_missing_field);
	assert_int_equal(read_line("{\"id\":\"1\",\"id\":\"2\"}", &line), DEAD_duplicate_key);
	assert_int_equal(read_line("{\"id\":\"1\",\"x\":1}", &line), DEAD_unknown_field);
	assert_int_equal(
		read_line("{\"id\":\"1\",\"limits\":{\"max_total_tokens\":9000000}}", &line),
		DEAD_limits_loosened);
	assert_int_equal(read_line("{\"id\":\"\xff\"}", &line), DEAD_not_utf8);
}

/* ---- whole runs, with a real database and a fake producer ---- */

struct run;
void __wrap_send_check_topic(const struct run *run);
void __wrap_send_check_topic(const struct run *run)
{
}

struct run_result {
	const struct json *counts; /* valid until the next run */
	struct failure failure;
	int status;
	char log[4096]; /* on stderr */
};

static struct context last_context;

static void print_line(struct context *ctx, const char *line)
{
	fprintf(stderr, "%s\n", line);
}

static void run_with(const char *text, struct submit_options options, const char *conninfo,
		     struct run_result *out)
{
	char path[] = "/tmp/submit-XXXXXX", errors[] = "/tmp/submit-XXXXXX";
	int fd = mkstemp(path), err_fd = mkstemp(errors), stderr_fd = dup(2);
	const char *file[] = {path};
	struct context *ctx = &last_context;
	struct submit_result result;

	options.file = file;
	options.n_file = 1;
	options.profile = "customer-letter";
	context_release(ctx);
	*ctx = (struct context){
		.name = "submit", .report = print_line, .a = arena_new(), .settings = settings};
	ctx->settings.directory = directory;
	ctx->settings.database_conninfo = conninfo;
	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	close(fd);
	golden_mask(path, "FILE");
	database_run("delete from draftmill.expected_job");
	fake_broker.n = fake_broker.n_reported = 0;
	dup2(err_fd, 2);
	const bool has_result = submit(ctx, &options, &result);

	dup2(stderr_fd, 2);
	close(stderr_fd);
	*out = (struct run_result){result.counts, ctx->failure, .status = result.status};
	assert_int_equal(has_result, result.counts != NULL);
	assert_true(pread(err_fd, out->log, sizeof(out->log) - 1, 0) >= 0);
	close(err_fd);
	unlink(path);
	unlink(errors);
}

static void run(const char *text, bool waits, const char *conninfo, struct run_result *out)
{
	run_with(text,
		 (struct submit_options){
			 .batch = waits ? "w" : NULL, .waits = waits, .timeout_ms = 1200},
		 conninfo, out);
}

static void assert_counts(const struct run_result *r, int n_read, int n_sent, int n_duplicate,
			  int n_invalid)
{
	assert_int_equal(member_int(r->counts, "read"), n_read);
	assert_int_equal(member_int(r->counts, "sent"), n_sent);
	assert_int_equal(member_int(r->counts, "duplicates") + member_int(r->counts, "changed"),
			 n_duplicate);
	assert_int_equal(member_int(r->counts, "invalid"), n_invalid);
}

/*
 * Stores the job @id as a worker would for the message @value. @outcome is NULL if the job is
 * unfinished.
 */
static void store_job(int job_no, const char *id, const char *value, int offset,
		      const char *outcome)
{
	struct job job = {.source = STR_OF(""), .id = str_c(id)};
	uint8_t key[UUID_BYTES], sha[SHA_BYTES];
	char uuid[UUID_TEXT + 1], hex[2 * SHA_BYTES + 1], sql[2000];

	job_key(&job, key);
	uuid_text(key, uuid);
	content_sha(str_c(value), sha);
	hex_text(sha, SHA_BYTES, hex);
	snprintf(sql, sizeof(sql),
		 "insert into draftmill.job_key (key, first_key, sha, job_no)"
		 " values ('%s', '%s', '\\x%s', %d);"
		 "insert into draftmill.job (job_no, source, id, revision, profile, profile_sha, "
		 "stakes, cluster, topic, partition, \"offset\","
		 " worker_id, at, seal) values (%d, '', '%s', 0, 'customer-letter', '', "
		 "'normal', 'c', '" TOPIC "', 3, %d, 1, now(), '')",
		 uuid, uuid, hex, job_no, job_no, id, offset);
	database_run(sql);
	if (!outcome)
		return;
	snprintf(sql, sizeof(sql),
		 "insert into draftmill.outcome values (%d, '%s', 'x', null, null, 0, 0, 0, 0, 0, "
		 "0, 0, 1, now(), '')",
		 job_no, outcome);
	database_run(sql);
}

#define VALUE(id) "{\"profile\":\"customer-letter\",\"id\":\"" id "\"}"

static void valid_lines_are_sent_and_invalid_ones_reported(void **state)
{
	struct run_result r;

	run(BOM "{\"id\":\"1\"}\r\n\n{\"id\":[]}\n{\"id\":\"1\"}\n{\"id\":\"1\",\"task\":\"t\"}\n"
		"{\"id\":\"3\"}",
	    false, database_conninfo(), &r);
	assert_counts(&r, 5, 2, 1, 2);
	assert_int_equal(fake_broker.n, 2);
	assert_string_equal(fake_broker.record[0].topic, TOPIC);
	assert_string_equal(fake_broker.record[0].key, "1");
	assert_string_equal(fake_broker.record[0].value, pinned(VALUE("1")));
	assert_string_equal(fake_broker.record[1].value, pinned(VALUE("3")));
	assert_non_null(strstr(r.log, ":3: wrong_type: id"));
	assert_non_null(strstr(r.log, ":5: conflict: "));
	golden_add_str(STR_OF("a changed row"), golden_line(str_c(r.log), ":5: "));
}

static void a_byte_order_mark_changes_no_message(void **state)
{
	struct run_result r;

	store_job(1, "r02-a", VALUE("r02-a"), 0, NULL);
	store_job(2, "r02-b", VALUE("r02-b"), 1, NULL);
	run(BOM "{\"id\":\"r02-a\"}\r\n{\"id\":\"r02-b\"}\r\n", false, database_conninfo(), &r);
	assert_counts(&r, 2, 0, 2, 0);
	assert_int_equal(fake_broker.n, 0);
}

static void a_duplicate_line_without_id_is_reported(void **state)
{
	struct run_result r;

	run("{\"task\":\"t\"}\n{\"task\":\"t\"}\n{\"id\":\"1\"}\n{\"id\":\"1\"}\n", false,
	    database_conninfo(), &r);
	assert_counts(&r, 4, 2, 2, 0);
	assert_non_null(strstr(r.log, ":2: duplicate: "));
	assert_null(strstr(r.log, ":4: "));
	golden_add_str(STR_OF("the same row twice"), golden_line(str_c(r.log), ":2: "));
}

static void a_canceled_row_is_the_next_revision(void **state)
{
	struct run_result r;

	store_job(3, "canceled", VALUE("canceled"), 2, "failed");
	store_job(4, "poison", VALUE("poison"), 3, "failed");
	store_job(5, "erased", VALUE("erased"), 4, "failed");
	database_run("update draftmill.outcome set stop_reason = 'canceled' where job_no in (3, 5);"
		     "update draftmill.job_key set sha = null where job_no = 5");
	run(VALUE("canceled") "\n" VALUE("poison") "\n" VALUE("erased"), false, database_conninfo(),
	    &r);
	assert_counts(&r, 3, 1, 2, 0);
	assert_string_equal(fake_broker.record[0].key, "canceled");
	assert_non_null(strstr(fake_broker.record[0].value, "\"revision\":1,"));
}

static void a_canceled_rewrite_keeps_the_first_output(void **state)
{
	struct run_result r;

	store_job(6, "mailed", VALUE("mailed"), 5, "passed");
	store_job(7, "its rewrite", "{}", 6, "failed");
	database_run("update draftmill.outcome set stop_reason = 'canceled' where job_no = 7;"
		     "update draftmill.job_key set revision = 1, first_key ="
		     " (select key from draftmill.job_key where job_no = 6) where job_no = 7");
	run(VALUE("mailed"), false, database_conninfo(), &r);
	assert_counts(&r, 1, 0, 1, 0);
}

static void a_rejected_record_is_reported_with_its_line(void **state)
{
	struct run_result r;

	fake_broker.refuse_offset = 1;
	run("{\"id\":\"1\"}\n{\"id\":\"2\"}\n", false, database_conninfo(), &r);
	fake_broker.refuse_offset = -1;
	assert_counts(&r, 2, 1, 0, 0);
	assert_int_equal(member_int(r.counts, "undelivered"), 1);
	assert_non_null(strstr(r.log, member_str(r.counts, "delivery_error").p));
	golden_add_str(STR_OF("a rejected record"), golden_line(str_c(r.log), ":2: "));
}

static int count_open_files(void)
{
	int n = 0;

	for (int fd = 0; fd < 1000; fd++)
		n += fcntl(fd, F_GETFD) >= 0;
	return n;
}

static void a_failure_is_returned_and_closes_all_files(void **state)
{
	const struct submit_options options = {
		.batch = "b", .again_id = (const char *[]){"2"}, .n_again_id = 1};
	struct run_result r;

	context_release(&last_context);
	last_context = (struct context){0};
	const int n_before = count_open_files();

	run_with("{\"id\":\"1\"}\n", options, database_conninfo(), &r);
	assert_int_equal(r.status, EXIT_DATA);
	assert_string_equal(r.failure.code, "unknown_again_id");
	assert_int_equal(fake_broker.n, 0);
	assert_int_equal(count_open_files(), n_before);
}

static void skip_a_minute(void)
{
	fake_clock_skip(60000);
}

static void an_unconfirmed_record_is_reported_with_its_possible_causes(void **state)
{
	struct run_result r;

	fake_broker.is_silent = true;
	fake_broker.reported = skip_a_minute;
	run("{\"id\":\"unconfirmed\"}\n", false, database_conninfo(), &r);
	fake_broker.is_silent = false;
	fake_broker.reported = NULL;
	assert_int_equal(member_int(r.counts, "undelivered"), 1);
	golden_add_str(STR_OF("no report"), golden_line(str_c(r.log), "min.insync.replicas"));
}

/* Of three jobs, one passes, one becomes a dead letter, and one is never read. */
static void workers_answer(void)
{
	fake_broker.reported = NULL;
	store_job(11, "w-new", VALUE("w-new"), 0, "passed");
	database_run("update draftmill.job set batch = 'w' where job_no = 11");
	database_run(
		arena_printf(a,
			     "insert into draftmill.dead_letter (dead_letter_no, cluster, topic,"
			     " partition, \"offset\", value_sha, reason, detail, worker_id, at)"
			     " values (12, 'c', 't', 3, 1, sha256('%s'), 'poison', 'x', 1, now())",
			     fake_broker.record[1].value)
			.p);
}

static void waiting_counts_the_jobs_of_the_batch(void **state)
{
	struct run_result r;
	int64_t start_ms = clock_mono_ms();

	fake_broker.reported = workers_answer;
	run("{\"id\":\"w-new\"}\n{\"id\":\"w-dead\"}\n{\"id\":\"w-open\"}\n", true,
	    database_conninfo_worker(), &r);
	assert_counts(&r, 3, 3, 0, 0);
	assert_int_equal(member_int(json_get(r.counts, "ended"), "passed"), 1);
	assert_int_equal(member_int(json_get(r.counts, "ended"), "dead_letters"), 1);
	golden_add_str(STR_OF("a dead letter"), golden_line(str_c(r.log), "poison"));
	assert_int_equal(member_int(r.counts, "open"), 1);
	assert_int_equal(r.status, EXIT_TEMPORARY);
	assert_true(clock_mono_ms() - start_ms >= 1200); /* its timeout */
}

/*
 * Opens a temporary copy of the shipped profile. It requires no variables, so that the test's lines
 * can be short.
 */
static void open_profiles(void)
{
	char command[300];

	assert_non_null(mkdtemp(directory));
	snprintf(command, sizeof(command),
		 "cp -r config/prompts config/profiles %s && "
		 "sed -i -e '/^variables:/,/^data_subject:/d' "
		 "-e '/^    variables:/a\\    hard: false' %s/profiles/customer-letter.yaml",
		 directory, directory);
	assert_int_equal(system(command), 0);
	settings.directory = directory;
	profiles = profiles_open(&settings, NULL, &(struct diagnostics){.report = NULL});
	assert_non_null(profiles);
	settings.directory = "config";
}

static int start_all(void **state)
{
	a = arena_new();
	fake_broker.refuse_offset = -1;
	assert_true(settings_read(a, "config/draftmill.yaml", NULL, 0, &settings,
				  &(struct diagnostics){.report = NULL}));
	open_profiles();
	if (database_start(state))
		return 1;
	database_run("create table draftmill.months partition of draftmill.job default;"
		     "create table draftmill.months_r partition of draftmill.release default;"
		     "create table draftmill.months_o partition of draftmill.outcome default");
	return 0;
}

static int stop_all(void **state)
{
	context_release(&last_context);
	assert_int_equal(system(arena_printf(a, "rm -r %s", directory).p), 0);
	profiles_free(profiles);
	arena_free(a);
	return database_stop(state);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(defaults_are_put_in_front_of_a_line),
		cmocka_unit_test(a_line_without_id_gets_one_from_its_content),
		cmocka_unit_test(a_line_must_leave_space_for_its_profile_version),
		cmocka_unit_test(a_cloudevent_gets_only_its_profile_version),
		cmocka_unit_test(an_unknown_profile_in_a_line_is_rejected),
		cmocka_unit_test(a_line_is_validated_like_in_the_worker),
		cmocka_unit_test(valid_lines_are_sent_and_invalid_ones_reported),
		cmocka_unit_test(a_byte_order_mark_changes_no_message),
		cmocka_unit_test(a_duplicate_line_without_id_is_reported),
		cmocka_unit_test(a_canceled_row_is_the_next_revision),
		cmocka_unit_test(a_canceled_rewrite_keeps_the_first_output),
		cmocka_unit_test(a_rejected_record_is_reported_with_its_line),
		cmocka_unit_test(a_failure_is_returned_and_closes_all_files),
		cmocka_unit_test(an_unconfirmed_record_is_reported_with_its_possible_causes),
		cmocka_unit_test(waiting_counts_the_jobs_of_the_batch),
	};
	return cmocka_run_group_tests(tests, start_all, stop_all);
}
