/*
 * loop/form.h - the agreement with the models: the form that each response must have.
 *
 * Every call has a key. Nobody who writes a job, a source or a draft can know it. The key stands in
 * the fences around foreign text in a prompt, in the marks around a text, and in each verdict.
 *
 *	want         the model's row has a schema mode          schema_mode: none
 *	draft        {"text": ".."}, or a member for each field <text-KEY>..</text-KEY>
 *	edits        {"edits": [{"place": 1, "text": ".."}]}    <1-KEY>..</1-KEY>
 *	critique     {"key", "marks", "issues", "reasons", "score", "verdict"}
 *	comparison   {"key", "reasons", "better"}
 *
 * This file states the form to the model. answer.h, critique.h and compare.h read the response.
 */
#ifndef LOOP_FORM_H
#define LOOP_FORM_H

#include "loop/job.h"

enum { FORM_ISSUES_MAX = 5, FORM_KEY_DIGITS = 12 };
enum { SCORE_SCALE = 100 }; /* scores and pass_score are kept as 0..100, whatever the critic uses */

#define FORM_PLACEHOLDER "..." /* stands for the text where a prompt shows the form */

struct call_key {
	char text[FORM_KEY_DIGITS + 1]; /* lower-case hexadecimal digits; the first is a letter */
};

/* Derives the key from the job's random salt, so a replay gives the same key. */
struct call_key form_key(const struct job *, int call_no);

/* Whether the member "key" of @object is @key. If not, *err says so. */
bool form_has_key(const struct json *object, const struct call_key *key, struct err *err);

/* The role's usual response. A refiner also gives WANT_EDITS, and a critic WANT_COMPARISON. */
enum want form_want(enum role);

/* Whether this model gives this response between marks, not as JSON. */
bool form_uses_marks(enum want, const struct model *);

/* The names of the parts of a draft: the profile's fields, or "text". Borrowed. */
const struct str *form_parts(const struct profile *, int *n);

/* Whether the role's draft has one more part, "confidence". */
bool form_has_confidence(const struct profile *, enum role);

/* Writes the response's JSON Schema, or nothing if the model has no schema mode. The schema is the
 * same for all jobs. It has no bounds on lengths or numbers, because some servers refuse them. */
void form_schema(const struct profile *, enum role, enum want, const struct model *,
		 struct buf *out);

/* Explains the form to the model. The text is the same for all jobs. */
void form_words(const struct profile *, enum role, enum want, const struct model *, enum language,
		struct buf *out);

#endif
