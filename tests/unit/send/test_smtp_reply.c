/*
 * tests/unit/send/test_smtp_reply.c - what the refusals of relays are about, and when a
 * sender pauses.
 */
#include "send/pause.h"
#include "send/reply.h"

#include "base/core/array.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_refusal_blames_the_email_the_relay_or_neither(void **state)
{
	/* clang-format off */
	static const struct {
		enum smtp_step step;
		const char *reply;
		enum smtp_blame blame;
		bool is_permanent;
	} cases[] = {
		{STEP_RCPT, "550 5.1.1 <a@b.example>: Recipient address rejected", BLAME_EMAIL, true},
		{STEP_RCPT, "550 5.1.1 <quota@limited.example> does not exist", BLAME_EMAIL, true},
		{STEP_RCPT, "550 No such user here", BLAME_EMAIL, true},
		{STEP_RCPT, "550 <ceo@limited.example> unknown user", BLAME_EMAIL, true},
		{STEP_RCPT, "552 5.2.2 Mailbox is over quota", BLAME_EMAIL, true},
		{STEP_RCPT, "452 4.2.2 Mailbox is over quota", BLAME_EMAIL, false},
		{STEP_RCPT, "450 4.2.0 Greylisted, see the FAQ", BLAME_EMAIL, false},
		{STEP_RCPT, "451 Try again later", BLAME_EMAIL, false},
		{STEP_BODY, "451 4.7.1 Try again later", BLAME_EMAIL, false},
		{STEP_BODY, "552 5.3.4 Message size exceeds fixed limit", BLAME_EMAIL, true},
		{STEP_BODY, "552 Error: Too much mail data", BLAME_EMAIL, true},
		{STEP_BODY, "550 5.1.1 unknown", BLAME_EMAIL, true},

		{STEP_DATA, "550 5.4.5 Daily user sending quota exceeded.", BLAME_RELAY, false},
		{STEP_RCPT, "550 5.4.5", BLAME_RELAY, false},
		{STEP_RCPT, "550 User has exceeded the hourly limit", BLAME_RELAY, false},
		{STEP_BODY, "454 Throttling failure: Maximum sending rate exceeded", BLAME_RELAY, false},
		{STEP_BODY, "554 5.2.0 SubmissionQuotaExceededException", BLAME_RELAY, false},
		{STEP_BODY, "552 Daily sending limit exceeded", BLAME_RELAY, false},
		{STEP_BODY, "552 Monthly quota reached", BLAME_RELAY, false},
		{STEP_RCPT, "451 4.7.1 Ratelimit exceeded", BLAME_RELAY, false},
		{STEP_MAIL, "421 4.4.2 Timeout", BLAME_RELAY, false},
		{STEP_MAIL, "530 5.7.0 Authentication required", BLAME_RELAY, false},

		{STEP_MAIL, "550 5.1.1 unknown", BLAME_UNCLEAR, true},
		{STEP_RCPT, "550 5.1.0 <b@c.example>: Sender address rejected", BLAME_UNCLEAR, true},
		{STEP_RCPT, "554 5.7.1 <a@b.example>: Relay access denied", BLAME_UNCLEAR, true},
		{STEP_RCPT, "550 User not authenticated", BLAME_UNCLEAR, true},
		{STEP_RCPT, "550 relay not permitted", BLAME_UNCLEAR, true},
		{STEP_RCPT, "451 4.3.0 Temporary lookup failure", BLAME_UNCLEAR, false},
		{STEP_BODY, "554 Message rejected: address is not verified", BLAME_UNCLEAR, true},
		{STEP_BODY, "554", BLAME_UNCLEAR, true},
	};
	/* clang-format on */
	struct arena *a = arena_new();

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		const struct smtp_result r = reply_refusal(a, cases[i].step, str_c(cases[i].reply));

		if (r.blame != cases[i].blame || r.is_permanent != cases[i].is_permanent)
			fail_msg("%s: blame %d, permanent %d", cases[i].reply, r.blame,
				 r.is_permanent);
	}
	arena_free(a);
}

static const struct smtp_result accepted = {.outcome = SMTP_ACCEPTED},
				no_connection = {.outcome = SMTP_NO_CONNECTION},
				over_quota = {.outcome = SMTP_REFUSED, .blame = BLAME_RELAY},
				no_such_user = {.outcome = SMTP_REFUSED, .blame = BLAME_EMAIL};

static void only_a_run_of_different_emails_without_blame_pauses(void **state)
{
	struct pause p = {0};

	for (int job = 0; job < 100; job++) {
		pause_on_result(&p, job, &no_such_user, 1, 2);
		pause_on_result(&p, job % (PAUSE_RUN - 1), &over_quota, 1, 2);
	}
	pause_on_result(&p, 100, &accepted, 1, 2);
	for (int job = 101; job < 101 + PAUSE_RUN; job++) {
		assert_int_equal(p.cause, PAUSE_NONE);
		pause_on_result(&p, job, &over_quota, 1, 10);
	}
	assert_int_equal(p.cause, PAUSE_REFUSALS);

	pause_on_result(&p, 200, &accepted, 5, 20); /* it was in flight */
	pause_on_result(&p, 201, &no_such_user, 1010, 1020);
	assert_int_equal(p.cause, PAUSE_REFUSALS);
	pause_on_result(&p, 202, &accepted, 2010, 2020);
	assert_int_equal(pause_allows(&p, 0, 2020), CONNECTIONS_MAX);
}

static void a_day_without_a_relay_costs_one_probe_a_minute(void **state)
{
	struct pause p = {0};
	int n_probes = 0;

	pause_on_result(&p, 1, &no_connection, 1, 1);
	for (int64_t now_ms = 1; now_ms < INT64_C(86400000); now_ms += 250) {
		if (!pause_allows(&p, 0, now_ms))
			continue;
		assert_int_equal(pause_allows(&p, 0, now_ms), 1);
		pause_on_start(&p, now_ms);
		pause_on_result(&p, 1, &no_connection, now_ms, now_ms);
		n_probes++;
	}
	assert_in_range(n_probes, 1440, 1450);
	pause_on_result(&p, 1, &no_such_user, 86400000, 86400000);
	assert_int_equal(p.cause, PAUSE_NONE);
}

static void a_limit_on_connections_is_no_outage(void **state)
{
	struct pause p = {0};

	pause_on_result(&p, 1, &accepted, 1, 100);
	for (int i = 0; i < CONNECTIONS_MAX - 3; i++)
		pause_on_result(&p, 2 + i, &no_connection, 100, 200);
	assert_int_equal(pause_allows(&p, 0, 200), 3);
	assert_int_equal(pause_allows(&p, 0, 31000), 4);
	pause_on_result(&p, 20, &no_connection, 31000, 31000);
	assert_int_equal(p.cause, PAUSE_CONNECTION);
}

static void a_relay_that_takes_no_password_is_told_from_a_wrong_one(void **state)
{
	static const struct {
		const char *reply;
		bool needs_oauth;
	} cases[] = {
		{"535 5.7.139 Authentication unsuccessful, basic authentication is disabled", true},
		{"535 5.7.139 Authentication unsuccessful", true},
		{"550 5.7.30 Basic authentication is not supported for Client Submission", true},
		{"534 5.7.9 Please use XOAUTH2", true},
		{"the relay offers only OAuth", true},
		{"535 5.7.139 Authentication unsuccessful, the user credentials were incorrect",
		 false},
		{"535 5.7.8 Wrong password for oauth@acme.example", false},
		{"535", false},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		const struct smtp_result result = {SMTP_NO_LOGIN, .reply = str_c(cases[i].reply)};
		struct err err;

		(void)smtp_explain(&(struct smtp_settings){.url = "smtp://relay"}, &result, &err);
		if (str_has(str_c(err.text), "needs OAuth") != cases[i].needs_oauth ||
		    str_has(str_c(err.text), "smtp.password") == cases[i].needs_oauth)
			fail_msg("%s", err.text);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_refusal_blames_the_email_the_relay_or_neither),
		cmocka_unit_test(a_relay_that_takes_no_password_is_told_from_a_wrong_one),
		cmocka_unit_test(only_a_run_of_different_emails_without_blame_pauses),
		cmocka_unit_test(a_day_without_a_relay_costs_one_probe_a_minute),
		cmocka_unit_test(a_limit_on_connections_is_no_outage),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
