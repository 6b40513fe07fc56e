/*
 * tests/unit/io/llm/test_credential.c - an API key comes from the environment, a file or a command.
 * It is renewed when its file changes, before a token expires, and once after it is rejected.
 */
#include "golden.h"
#include "io/llm/credential.h"

#include "base/os/clock.h"
#include "base/os/log.h"
#include "fake_clock.h"
#include "patience.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static char folder[64], file[96], script[96];
static struct reactor *reactor;
static struct provider provider;
/* The three sources of a key. */
static const struct key_source by_env = {(const char *const[]){"TEST_KEY", NULL}, 1, KEY_ENV};
static const struct key_source by_file = {(const char *const[]){file, NULL}, 1, KEY_FILE};
static const struct key_source by_command = {(const char *const[]){"sh", script, NULL}, 2,
					     KEY_COMMAND};
static struct credential *c;
static struct endpoint e;
static struct err err;

/* Replaces the file, because two writes in quick succession can have the same modification time. */
static void write_to(const char *path, const char *text)
{
	char draft[128];

	snprintf(draft, sizeof(draft), "%s.new", path);
	FILE *f = fopen(draft, "w");
	assert_non_null(f);
	assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
	assert_int_equal(rename(draft, path), 0);
}

static int set_up(void **state)
{
	strcpy(folder, "/tmp/credential-XXXXXX");
	assert_non_null(mkdtemp(folder));
	golden_mask(folder, "DIR");
	snprintf(file, sizeof(file), "%s/key", folder);
	snprintf(script, sizeof(script), "%s/script", folder);
	unsetenv("TEST_KEY");
	reactor = reactor_new();
	provider = (struct provider){.name = STR_OF("p")};
	c = NULL;
	return 0;
}

static int tear_down(void **state)
{
	credential_close(c);
	reactor_free(reactor);
	unlink(file);
	unlink(script);
	return rmdir(folder);
}

static void open_fine(void)
{
	enum status status = credential_open(reactor, &provider, true, &c, &err);

	if (status != ST_OK)
		fail_msg("%s", err.text);
}

/* Opening must fail with @status. The message must not contain "secret". */
static void open_gives(enum status status, const char *input)
{
	assert_int_equal(credential_open(reactor, &provider, true, &c, &err), status);
	assert_null(c);
	assert_null(strstr(err.text, "secret"));
	golden_add(input, err.text);
}

static void open_fails(const char *input)
{
	open_gives(ST_INVALID, input);
}

/* Asserts that the current key is @want, and returns its number. */
static int expect_key(const char *want)
{
	int no = credential_apply(c, &e);

	assert_true(str_is(e.key, want));
	return no;
}

static void turn_off(void *owner)
{
	reactor_stop(reactor);
}

static void let_pass(int64_t ms)
{
	struct timer *t = timer_new(reactor, turn_off, NULL);

	timer_start(t, ms, 0);
	reactor_run(reactor);
	timer_close(t);
}

/* Waits until the key is @want. */
static int wait_key(const char *want)
{
	const int64_t end = clock_mono_ms() + PATIENCE_MS;
	int no;

	while (no = credential_apply(c, &e), !str_is(e.key, want)) {
		assert_true(clock_mono_ms() < end);
		let_pass(20);
	}
	return no;
}

static void command(const char *text)
{
	write_to(script, text);
	provider.key = by_command;
}

/* --- sources --- */

static void a_provider_may_need_no_key(void **state)
{
	open_fine();
	assert_int_equal(credential_apply(c, &e), 0);
	assert_null(e.key.p);
	assert_null(e.proxy_login.p);
	assert_true(credential_ready(c));
	assert_false(credential_rejected(c, 0));
}

static void a_key_comes_from_the_environment_a_file_or_a_command(void **state)
{
	provider.key = by_env;
	open_fails("an unset variable");
	setenv("TEST_KEY", "k-env", 1);
	open_fine();
	assert_false(credential_rejected(c, expect_key("k-env")));
	credential_close(c);
	write_to(file, "k-file\r\n");
	provider.key = by_file;
	open_fine();
	expect_key("k-file");
	credential_close(c);
	command("echo k-command\n");
	open_fine();
	expect_key("k-command");
}

static void a_malformed_key_is_refused_and_not_shown(void **state)
{
	static char long_key[20000];

	memset(long_key, 'k', sizeof(long_key) - 1);
	provider.key = by_file;
	open_fails("a missing file");
	write_to(file, "secret\nX-Other: secret\n");
	open_fails("a file of two lines");
	write_to(file, "\n");
	open_fails("an empty file");
	write_to(file, long_key);
	open_fails("a file of 20 kB");
}

static void a_proxys_login_is_user_and_password(void **state)
{
	provider.proxy_key = by_env;
	setenv("TEST_KEY", "secret", 1);
	open_fails("a login without a colon");
	setenv("TEST_KEY", ":secret", 1);
	open_fails("a login without a user");
	setenv("TEST_KEY", "me:a b:c", 1);
	open_fine();
	credential_apply(c, &e);
	assert_true(str_is(e.proxy_login, "me:a b:c"));
	assert_null(e.key.p);
}

/* --- a file --- */

static void a_file_that_changes_is_read_again(void **state)
{
	provider.key = by_file;
	write_to(file, "k-1\n");
	open_fine();
	int first = expect_key("k-1");
	assert_false(credential_rejected(c, first));
	write_to(file, "k-2\n");
	assert_true(credential_rejected(c, first)); /* immediately, not at the next poll */
	int second = expect_key("k-2");
	assert_int_not_equal(second, first);
	assert_false(credential_rejected(c, second));
	write_to(file, "k-3\n");
	fake_clock_skip(1000);
	expect_key("k-3");
	write_to(file, "");
	fake_clock_skip(1000);
	expect_key("k-3"); /* a half-written file leaves the old key */
	unlink(file);
	fake_clock_skip(1000);
	expect_key("k-3");
	write_to(file, "k-4");
	fake_clock_skip(1000);
	expect_key("k-4");
}

/* --- a command --- */

static void each_form_of_a_token_is_read(void **state)
{
	static const char *const forms[] = {
		"echo k",
		"printf k",
		"printf '  k \\r\\n'",
		"echo '{\"token\": \"k\"}'",
		"echo '{\"token\": \"k\", \"expires_in\": 3600, \"type\": \"Bearer\"}'",
		"echo '{\"expires_at\": 4102444800, \"token\": \"k\"}'",
		"echo '{\"token\": \"k\", \"expires_at\": \"2099-12-31T23:59:59+09:00\"}'",
	};

	for (size_t i = 0; i < sizeof(forms) / sizeof(*forms); i++) {
		command(forms[i]);
		open_fine();
		expect_key("k");
		credential_close(c);
	}
	c = NULL;
}

/* A vault outage may be brief, so the failure is temporary and the worker should be restarted. */
static void a_malformed_token_is_a_failure_and_not_shown(void **state)
{
	static const char *const cases[] = {
		"echo secret; exit 3",
		"",
		"echo secret; echo secret",
		"echo '{\"token\": \"secret'",
		"echo '{\"access\": \"secret\"}'",
		"echo '{\"token\": \"secret\", \"expires_at\": \"tomorrow\"}'",
		"echo '{\"token\": \"secret\", \"expires_in\": -1}'",
		"echo '{\"token\": \"secret\", \"expires_at\": true}'",
		"echo '{\"token\": \"secret\", \"expires_at\": 1e300}'",
		"echo '{\"token\": \"secret\", \"expires_at\": 1700000000}'",
		"echo '{\"token\": \"secret\", \"expires_at\": 1700000000000}'",
		"echo '{\"token\": \"secret\", \"expires_in\": 0}'",
		"echo secret.eyJleHAiOjE3MDAwMDAwMDB9.", /* {"exp":1700000000} */
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		command(cases[i]);
		open_gives(ST_DOWN, cases[i]);
	}
	provider.key.word = (const char *const[]){"/no/such/program", NULL};
	provider.key.n_word = 1;
	open_gives(ST_DOWN, "/no/such/program");
}

static void a_token_is_renewed_before_it_expires(void **state)
{
	command("echo '{\"token\": \"k-1\", \"expires_in\": 10000}'\n");
	open_fine();
	write_to(script, "echo k-2\n");
	fake_clock_skip(7000 * 1000);
	let_pass(100);
	expect_key("k-1");
	fake_clock_skip(1000 * 1000); /* four fifths of its lifetime are over */
	wait_key("k-2");
}

static void a_refused_token_is_renewed_once(void **state)
{
	command("echo k-1\n");
	open_fine();
	int first = expect_key("k-1");
	write_to(script, "sleep 0.1; echo k-2\n");
	assert_true(credential_rejected(c, first));
	assert_false(credential_ready(c));
	assert_true(credential_rejected(c, first)); /* a request that was already in flight */
	int second = wait_key("k-2");
	assert_true(credential_ready(c));
	assert_true(credential_rejected(c, first)); /* a late rejection of the old token */
	assert_true(credential_ready(c));
	write_to(script, "echo k-3\n");
	assert_false(credential_rejected(c, second)); /* at most one renewal per minute */
	let_pass(100);
	expect_key("k-2");
}

static void the_old_token_stays_when_none_is_printed(void **state)
{
	command("echo k-1\n");
	open_fine();
	int first = expect_key("k-1");
	write_to(script, "echo secret; exit 1\n");
	assert_true(credential_rejected(c, first));
	while (!credential_ready(c))
		let_pass(10);
	assert_int_equal(expect_key("k-1"), first);
	assert_false(credential_rejected(c, first));
}

static void a_quoted_key_is_recognized(void **state)
{
	provider.key = by_file;
	write_to(file, "key-one-");
	open_fine();
	assert_false(credential_is_quoted(c, STR_OF("Incorrect key: key-one")));
	assert_true(credential_is_quoted(c, STR_OF("Incorrect key: key-one-.")));
	write_to(file, "key-two-");
	assert_true(credential_rejected(c, expect_key("key-one-")));
	assert_true(
		/* A late response may quote the old key. */
		credential_is_quoted(c, STR_OF("Incorrect key: key-one-.")));
	assert_true(credential_is_quoted(c, STR_OF("key-two-")));
	assert_false(credential_is_quoted(c, str_c(NULL)));
	credential_close(c);
	write_to(file, "none");
	open_fine();
	assert_false(credential_is_quoted(c, STR_OF("none of it")));
}

static void calls_wait_for_a_command_that_runs_on_the_loop(void **state)
{
	command("echo '{\"token\": \"k-1\", \"expires_in\": 3600}'\n");
	assert_int_equal(credential_open(reactor, &provider, false, &c, &err), ST_OK);
	assert_false(credential_ready(c));
	wait_key("k-1");
	assert_true(credential_ready(c));
	credential_close(c);
	write_to(script, "exit 1\n");
	assert_int_equal(credential_open(reactor, &provider, false, &c, &err), ST_OK);
	let_pass(100);
	assert_false(credential_ready(c)); /* nothing is sent without a key */
}

static void a_credential_lives_while_it_is_held(void **state)
{
	command("echo k-1\n");
	open_fine();
	credential_close(credential_ref(c));
	expect_key("k-1");
}

static void a_credential_can_be_closed_while_its_command_runs(void **state)
{
	command("echo k-1\n");
	open_fine();
	write_to(script, "sleep 60\n");
	assert_true(credential_rejected(c, expect_key("k-1")));
}

static void without_an_event_loop_nothing_is_renewed(void **state)
{
	command("echo '{\"token\": \"k-1\", \"expires_in\": 1}'\n");
	assert_int_equal(credential_open(NULL, &provider, true, &c, &err), ST_OK);
	assert_false(credential_rejected(c, expect_key("k-1")));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_provider_may_need_no_key),
		TEST(a_key_comes_from_the_environment_a_file_or_a_command),
		TEST(a_malformed_key_is_refused_and_not_shown),
		TEST(a_proxys_login_is_user_and_password),
		TEST(a_file_that_changes_is_read_again),
		TEST(each_form_of_a_token_is_read),
		TEST(a_malformed_token_is_a_failure_and_not_shown),
		TEST(a_token_is_renewed_before_it_expires),
		TEST(a_refused_token_is_renewed_once),
		TEST(the_old_token_stays_when_none_is_printed),
		TEST(a_quoted_key_is_recognized),
		TEST(calls_wait_for_a_command_that_runs_on_the_loop),
		TEST(a_credential_lives_while_it_is_held),
		TEST(a_credential_can_be_closed_while_its_command_runs),
		TEST(without_an_event_loop_nothing_is_renewed),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
