/*
 * tests/unit/settings_fixture.h - the shared setup for the settings tests: a temporary directory
 * for the file, and an environment without draftmill's variables.
 */
#ifndef SETTINGS_FIXTURE_H
#define SETTINGS_FIXTURE_H

#include "io/config/settings.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

extern char folder[64], path[96]; /* per test; contains the file s.yaml */
extern struct arena *a;
extern struct settings settings; /* last loaded */
extern char errors[4096];	 /* of the last load, one per line */
extern const char a_model[];	 /* a settings file with one model */

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
int set_up(void **state);
int tear_down(void **state);

void keep_error(void *owner, const struct err *);
void write_file(const char *name, const char *text); /* in that directory */
/* Reads @text as the settings file. Returns the number of errors. */
int read_text(const char *text);
int read_text_with(const char *text, const struct flag *, int n_flag);
/* Asserts that @text has @n errors, and adds them to the golden file. */
void assert_errors(const char *text, int n);
/* The same for a single error, which must name @line and, unless it is NULL, @key. */
void assert_error(const char *text, int line, const char *key);

#endif
