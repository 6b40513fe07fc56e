/*
 * io/db/coordinator/heartbeat.h - renews this worker's lease.
 */
#ifndef DB_COORDINATOR_HEARTBEAT_H
#define DB_COORDINATOR_HEARTBEAT_H

#include "state.h"

void coordinator_send_heartbeat(struct coordinator *); /* unless one is in flight */
void coordinator_heartbeat_lost(struct coordinator *); /* its connection broke */

#endif
