/*
 * tests/lib/mock_broker.c - runs librdkafka's mock cluster as a separate process.
 *
 *   mock_broker TOPIC:PARTITIONS ...
 *
 * It prints the bootstrap servers on one line. It serves until SIGTERM, SIGINT or the death of its
 * parent. It differs from a real broker:
 * - A partition keeps only its newest 5 MiB or 100,000 batches, and silently drops the rest.
 * - A record over 5 MiB vanishes, although its delivery report shows success.
 * - An unknown topic is created on demand, with 4 partitions.
 * - Consumer groups need a session timeout of at least 3 s.
 */
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

static void die(const char *what, const char *why)
{
	fprintf(stderr, "mock_broker: %s: %s\n", what, why);
	exit(1);
}

static void make_topic(rd_kafka_mock_cluster_t *cluster, char *spec)
{
	char *colon = strrchr(spec, ':');
	int n_partitions = colon ? atoi(colon + 1) : 0;
	rd_kafka_resp_err_t error;

	if (n_partitions < 1)
		die(spec, "expected TOPIC:PARTITIONS");
	*colon = '\0';
	error = rd_kafka_mock_topic_create(cluster, spec, n_partitions, 1);
	if (error)
		die(spec, rd_kafka_err2str(error));
}

int main(int argc, char **argv)
{
	pid_t parent = getppid();
	int number;
	char error[512];
	sigset_t ends;

	prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() != parent)
		return 0;
	/* Block the signals before librdkafka starts its threads, which inherit the mask. */
	sigemptyset(&ends);
	sigaddset(&ends, SIGTERM);
	sigaddset(&ends, SIGINT);
	sigprocmask(SIG_BLOCK, &ends, NULL);
	rd_kafka_t *handle =
		rd_kafka_new(RD_KAFKA_PRODUCER, rd_kafka_conf_new(), error, sizeof error);
	if (!handle)
		die("librdkafka", error);
	rd_kafka_mock_cluster_t *cluster = rd_kafka_mock_cluster_new(handle, 1);
	if (!cluster)
		die("mock cluster", "cannot be created");
	for (int i = 1; i < argc; i++)
		make_topic(cluster, argv[i]);
	puts(rd_kafka_mock_cluster_bootstraps(cluster));
	fflush(stdout);
	sigwait(&ends, &number);
	rd_kafka_mock_cluster_destroy(cluster);
	rd_kafka_destroy(handle);
	return 0;
}
