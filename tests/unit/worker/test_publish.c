/*
 * tests/unit/worker/test_publish.c - when the publisher sends an event again.
 */
#include "worker/message/publish.h"

#include "fake_producer.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { FAILURE_INTERVAL_MS = 300, FAILURES_MAX = 10 };

struct fixture {
	struct reactor *reactor;
	struct publisher *publisher;
	int64_t job_no;
	int n_failures;
	bool is_failing;
};

static bool may_send(void *owner)
{
	const struct fixture *f = owner;

	return !f->is_failing;
}

/* Adds an event whose first attempt fails, unless the test is over. */
static void fail_once_more(void *owner)
{
	struct fixture *f = owner;

	if (fake_broker.n > 0 || f->n_failures == FAILURES_MAX) {
		reactor_stop(f->reactor);
		return;
	}
	const struct outbox_row row = {.job_no = ++f->job_no, .kind = STR("result")};

	f->n_failures++;
	f->is_failing = true;
	publisher_add(f->publisher, &row, NULL);
	f->is_failing = false;
}

static void further_failures_do_not_postpone_a_resend(void **state)
{
	struct fixture f = {.reactor = reactor_new()};
	struct timer *timer = timer_new(f.reactor, fail_once_more, &f);
	struct err err;

	assert_int_equal(publisher_open(f.reactor, &(struct settings){0}, NULL, NULL, may_send, &f,
					&f.publisher, &err),
			 ST_OK);
	timer_start(timer, 0, FAILURE_INTERVAL_MS);
	for (int round = 0; round < 2; round++) {
		fake_broker.n = f.n_failures = 0;
		reactor_run(f.reactor);
		assert_int_equal(fake_broker.n, f.n_failures);
	}
	timer_close(timer);
	publisher_free(f.publisher);
	reactor_free(f.reactor);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(further_failures_do_not_postpone_a_resend),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
