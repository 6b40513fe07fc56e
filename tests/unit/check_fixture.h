/*
 * tests/unit/check_fixture.h - the shared setup for the check tests: an arena, a job, and
 * assertions on verdicts and spans.
 */
#ifndef CHECK_FIXTURE_H
#define CHECK_FIXTURE_H

#include "core/check/check.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

extern struct arena *arena; /* of the current test */
/* Reset for each test. Its variables: name 山田花子, plan Gold, number 00042, empty */
extern struct job_spec job_spec;

#define T(name) cmocka_unit_test_setup_teardown(name, new_arena, free_arena)
int new_arena(void **state);
int free_arena(void **state);

enum status read_spec(const char *spec, struct check *out, struct err *err);
/* @spec is the JSON of a whole check. The error must be about @key, unless that is NULL. */
void assert_refused(const char *spec, const char *key);

/* @arguments is the check's JSON members, except its name. */
struct check check_of(const char *arguments);
struct check_result result_of(const char *arguments, const char *text);
void assert_check_passes(const char *arguments, const char *text);
/* Asserts that message, and the first @span in @text. NULL means the whole text. */
void assert_check_fails(const char *arguments, const char *text, enum message_id, const char *span);

/* Returns as many copies of @unit as fit into @bytes. */
struct str repeated(const char *unit, size_t bytes);

#endif
