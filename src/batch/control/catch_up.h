/*
 * batch/control/catch_up.h - lets the workers catch up with a followed topic before a batch is
 * released.
 */
#ifndef BATCH_CONTROL_CATCH_UP_H
#define BATCH_CONTROL_CATCH_UP_H

#include "io/context.h"

/* If @batch is on hold and follows a topic, blocks until workers have stored all events that the
 * topic holds now. It fails with the code `no_worker` or `topic_unread` if they make no progress or
 * take longer than @timeout_ms (0: no limit), and with `topic_unreachable` if Kafka is down. */
void catch_up(struct context *, const char *batch, int64_t timeout_ms);

#endif
