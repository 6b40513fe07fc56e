/*
 * loop/format.h - the agreement with the models: the format that each response must have.
 *
 * Every call has a nonce. Nobody who writes a job, a source or a draft can know it. The nonce
 * stands in the fences around foreign text in a prompt, in the delimiters around a text, and in
 * each verdict.
 *
 *	want         the model's settings has a schema mode          schema_mode: none
 *	draft        {"text": ".."}, or a member for each field <text-NONCE>..</text-NONCE>
 *	edits        {"edits": [{"span": 1, "text": ".."}]}    <1-NONCE>..</1-NONCE>
 *	critique     {"nonce", "ratings", "issues", "reasons", "score", "verdict"}
 *	comparison   {"nonce", "reasons", "better"}
 *
 * This file states the format to the model. answer.h, critique.h and compare.h read the response.
 */
#ifndef LOOP_FORMAT_H
#define LOOP_FORMAT_H

#include "loop/job.h"

enum { FORMAT_ISSUES_MAX = 5, NONCE_DIGITS = 12 };
enum { SCORE_SCALE = 100 }; /* scores and pass_score are kept as 0..100, whatever the critic uses */

#define FORMAT_PLACEHOLDER "..." /* stands for the text where a prompt shows the format */

struct nonce {
	char text[NONCE_DIGITS + 1]; /* lower-case hexadecimal digits; the first is a letter */
};

/* Derives the nonce from the job's random salt, so a replay gives the same nonce. */
struct nonce format_nonce(const struct job *, int call_no);

/* Whether the member "nonce" of @object is @nonce. If not, *err says so. */
bool format_has_nonce(const struct json *object, const struct nonce *nonce, struct err *err);

/* The role's usual response. A refiner also gives WANT_EDITS, and a critic WANT_COMPARISON. */
enum want format_want(enum role);

/* Whether this model gives this response between delimiters, not as JSON. */
bool format_uses_delimiters(enum want, const struct model *);

/* The names of the parts of a draft: the profile's fields, or "text". Borrowed. */
const struct str *format_parts(const struct profile *, int *n);

/* Whether the role's draft has one more part, "confidence". */
bool format_has_confidence(const struct profile *, enum role);

/* Writes the response's JSON Schema, or nothing if the model has no schema mode. The schema is the
 * same for all jobs. It has no bounds on lengths or numbers, because some servers refuse them. */
void format_schema(const struct profile *, enum role, enum want, const struct model *,
		   struct buf *out);

/* Explains the format to the model. The text is the same for all jobs. */
void format_instructions(const struct profile *, enum role, enum want, const struct model *,
			 enum language, struct buf *out);

#endif
