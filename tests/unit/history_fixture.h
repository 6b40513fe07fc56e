/*
 * tests/unit/history_fixture.h - one job with drafts, critiques and a refinement, built by hand
 * instead of by the loop. JSON is written with ' for ". All strings live in `arena` until the last
 * test ends.
 */
#ifndef HISTORY_FIXTURE_H
#define HISTORY_FIXTURE_H

#include "core/loop/history.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof(*(array)))

/* Test tables omit the members that have defaults. */
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"

#define NONCE "c0ffee123abc" /* of every call */
#define FENCED(text) "<<<" NONCE "\n" text "\n" NONCE ">>>"
#define OPEN(name) "<" name "-" NONCE ">"
#define CLOSE(name) "</" name "-" NONCE ">"
#define MARKED(name, text) OPEN(name) text CLOSE(name)

extern struct arena *arena;
extern struct profile profile;
extern struct job job;
extern struct history history;

/* Group setup and teardown. */
int fixture_start(void **state);
int fixture_stop(void **state);

/* Turns each ' into ". */
struct str double_quoted(const char *text);

/* Starts an empty history. The patches change tests/data/profile.json and a job without a task. */
void start_job(const char *profile_patch, const char *job_patch);

/* Adds a first draft. A bar separates its fields. */
void add_draft(const char *text);

/* Joins a text's fields with bars. */
const char *with_bars(struct str text, const struct field *, int n_field);

enum { REMARKS_MAX = 3 };
struct remark {
	const char *quote;	/* NULL ends the list */
	const char *suggestion; /* NULL: "Fix it." */
	const char *category;	/* NULL: "fact" */
	int severity;		/* 0: over the threshold */
};

/* Adds a critique of the last draft. */
const struct critique *add_critique(const struct remark remark[REMARKS_MAX]);

/* Sets history.refinement for the critique and the failed checks of the last draft. */
void plan_refinement(void);

/* Answers history.refinement. Bars separate the edits, or a rewrite's fields. "?" means no edit. */
struct defects answer_refinement(const char *edits, struct refinement_result *out);

/* A call about the last draft, if there is one. */
struct call call_of(enum role, enum want, enum schema_mode);

struct messages {
	struct str system, user, schema;
};
struct messages messages_of(struct call);

#endif
