/*
 * io/db/coordinator/load.h - loads the jobs and events of a list of queue rows.
 */
#ifndef DB_COORDINATOR_LOAD_H
#define DB_COORDINATOR_LOAD_H

#include "state.h"

void queue_list_init(struct queue_list *, int n_max); /* frees what it had */
/* Adds row @i of a result with the columns job_no, kind and is_in_lane. */
void queue_list_add(struct queue_list *, const struct pg_rows *, int i);
void queue_list_release(struct queue_list *);
/* Requests as many rows of loader.list as may load now. After the last, the loader is not busy. */
void load_next(struct coordinator *);

#endif
