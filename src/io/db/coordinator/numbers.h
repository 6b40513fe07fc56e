/*
 * io/db/coordinator/numbers.h - job numbers and future partitions.
 */
#ifndef DB_COORDINATOR_NUMBERS_H
#define DB_COORDINATOR_NUMBERS_H

#include "state.h"

void coordinator_allocate_numbers(struct coordinator *);  /* up to two blocks */
void coordinator_create_partitions(struct coordinator *); /* once a day */

#endif
