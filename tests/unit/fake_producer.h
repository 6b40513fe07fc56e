/*
 * tests/unit/fake_producer.h - a Kafka producer without a broker. Records get the offsets 0, 1, 2,
 * ... of partition 3, and producer_flush() delivers their reports.
 */
#ifndef TESTS_FAKE_PRODUCER_H
#define TESTS_FAKE_PRODUCER_H

#include "io/kafka/producer.h"

struct fake_record {
	char topic[64], key[64], value[512];
	void *cookie;
};

struct fake_broker {
	struct fake_record record[16];
	int n, n_reported;
	int refuse_offset;	/* this one fails delivery; -1: none */
	bool is_silent;		/* a flush delivers no report */
	void (*reported)(void); /* after all reports of a flush; may be NULL */
};
extern struct fake_broker fake_broker;

#endif
