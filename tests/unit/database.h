/*
 * tests/unit/database.h - a fresh database with draftmill's schema. Under tests/run it is a copy of
 * the template on the shared server. Otherwise it is on a private server that ends with the
 * process.
 */
#ifndef TESTS_DATABASE_H
#define TESTS_DATABASE_H

#include <stdint.h>

/* cmocka group fixtures. */
int database_start(void **state);
int database_start_private(void **state); /* for tests that alter roles or end sessions by name */
int database_stop(void **state);

const char *database_conninfo(void);	    /* as superuser */
const char *database_conninfo_worker(void); /* as draftmill_worker */

/* Runs @sql as superuser, on a separate connection. An error fails the test. */
void database_run(const char *sql);
int64_t database_int(const char *sql); /* the query's single value; INT64_MIN for NULL */

#endif
