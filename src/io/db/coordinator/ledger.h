/*
 * io/db/coordinator/ledger.h - reads the intake offsets and the crash counts.
 */
#ifndef DB_COORDINATOR_LEDGER_H
#define DB_COORDINATOR_LEDGER_H

#include "state.h"

void coordinator_read_ledger(struct coordinator *);
void ledger_release(struct ledger *);

#endif
