/* batch/submit/list.h - builds the array with which one query handles many rows. */
#ifndef BATCH_SUBMIT_LIST_H
#define BATCH_SUBMIT_LIST_H

#include "core/job/job.h"
#include "run.h"

/* Begins a JSON array or object, or with '{' and values without keys, an SQL array. The run owns
 * it. */
struct json_out *list_new(struct run *, char bracket);
/* Ends the list, and returns its text. */
const char *list_end(struct json_out *);

/* Write a uuid and a bytea as PostgreSQL reads them from JSON. */
void list_put_key(struct json_out *, const char *name, const uint8_t key[UUID_BYTES]);
void list_put_sha(struct json_out *, const char *name, const uint8_t sha[SHA_BYTES]);

/* Like context_loop_rows(), with the list as the first parameter. It ends the list, and frees its
 * text. An empty list needs no query, and the result is then NULL, which has no rows. */
#define list_query(run, list, sql, ...)                                                            \
	list_query_params((run), (list), (sql), QUERY_PARAMS(list_end(list), ##__VA_ARGS__))
const struct pg_rows *list_query_params(struct run *, struct json_out *, const char *sql,
					const char *const *param, int n);

#endif
