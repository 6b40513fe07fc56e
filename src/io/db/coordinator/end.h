/*
 * io/db/coordinator/end.h - removes the workers whose lease has expired.
 */
#ifndef DB_COORDINATOR_END_H
#define DB_COORDINATOR_END_H

#include "state.h"

/* Ends the workers whose lease ended at or before @expired_by, a timestamptz as text. */
void coordinator_reap(struct coordinator *, struct str expired_by);

#endif
