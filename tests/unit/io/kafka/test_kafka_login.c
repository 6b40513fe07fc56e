/*
 * tests/unit/io/kafka/test_kafka_login.c - the token command runs in the background of a client
 * that nobody polls. No broker is needed for that; tests/kafka/test_token.py logs in to one.
 */
#include "base/os/child.h"
#include "io/kafka/cluster.h"
#include "patience.h"

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

enum { TICK_MS = 20 };

/* The first two runs print a token, and the third hangs for longer than any stall. */
static const char script[] = "if [ -e second ]; then touch third; sleep 120; touch awaited; fi\n"
			     "if [ -e first ]; then touch second; fi\n"
			     "touch first\n"
			     "echo '{\"token\": \"t\", \"expires_in\": 1}'\n";

typeof(child_start) __real_child_start, __wrap_child_start;

/* Raises the command's time limit, so that only closing the client cuts the third run short. */
struct child *__wrap_child_start(struct reactor *reactor, const struct child_options *how,
				 child_fn *fn, void *owner)
{
	struct child_options patient = *how;

	patient.limit_ms = PATIENCE_MS;
	return __real_child_start(reactor, &patient, fn, owner);
}

static void an_idle_client_renews_and_closes_without_waiting_for_the_command(void **state)
{
	static const char *const command[] = {"sh", "-c", script, NULL};
	const struct kafka_option no_tls = {"security.protocol", "sasl_plaintext"};
	char folder[] = "/tmp/kafka-login-XXXXXX";
	struct cluster *cluster;
	struct err err;

	assert_non_null(mkdtemp(folder));
	assert_int_equal(chdir(folder), 0);
	kafka_token_command(command);
	assert_int_equal(cluster_open("127.0.0.1:1", &no_tls, 1, 1000, &cluster, &err), ST_OK);
	for (int ms = 0; ms < PATIENCE_MS && access("third", F_OK) != 0; ms += TICK_MS)
		poll(NULL, 0, TICK_MS);
	cluster_close(cluster);

	assert_int_equal(unlink("first") | unlink("second") | unlink("third"), 0);
	assert_int_not_equal(access("awaited", F_OK), 0);
	assert_int_equal(rmdir(folder), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_idle_client_renews_and_closes_without_waiting_for_the_command),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
