/*
 * io/db/coordinator/lost_rows.h - finds the rows whose commit acknowledgment was lost.
 */
#ifndef DB_COORDINATOR_LOST_ROWS_H
#define DB_COORDINATOR_LOST_ROWS_H

#include "state.h"

void coordinator_find_lost_rows(struct coordinator *); /* only when due */
/* Moves the next scan forward, because acknowledgments may have been lost. */
void coordinator_find_lost_rows_soon(struct coordinator *);

#endif
