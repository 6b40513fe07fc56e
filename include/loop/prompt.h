/*
 * loop/prompt.h - writes the two messages of a call. They are not stored: a replay gives the same
 * bytes again.
 *
 * A template (config/prompts/LANGUAGE/ROLE.txt) has two parts, with a line "--- user ---" between
 * them. What replaces a variable is never read as a template.
 *
 *	system   {{rubric}} {{categories}} {{pass_score}} {{score_max}} {{severity_threshold}}
 *	         The program adds the profile's rules and the response format (loop/format.h).
 *	user     {{task}} {{variables}} {{constraints}} {{sources}} {{draft}} {{other}} {{checks}}
 *	         {{issues}} {{approach}}
 *	         The program adds what was wrong with the last response, and the nonce or delimiters.
 *
 * The system message is the same for all jobs of a profile and language, so providers can cache it.
 * All that a job, a source or a model wrote stands between the fence lines "<<<NONCE" and
 * "NONCE>>>". No text can close its fence, because its author could not know the nonce.
 */
#ifndef LOOP_PROMPT_H
#define LOOP_PROMPT_H

#include "loop/history.h"

enum { PROMPT_BYTES_MAX = 8 << 20, ANSWER_SCHEMA_BYTES_MAX = 1 << 20 };
/* A request's body, if each byte of both messages is written as \u00xx. */
enum { REQUEST_BYTES_MAX = 2 * 6 * PROMPT_BYTES_MAX + 2 * ANSWER_SCHEMA_BYTES_MAX };

/* An empty prompt. */
#define PROMPT                                                                                     \
	((struct prompt){BUF(PROMPT_BYTES_MAX), BUF(PROMPT_BYTES_MAX), WANT_DRAFT,                 \
			 BUF(ANSWER_SCHEMA_BYTES_MAX)})
void prompt_release(struct prompt *);

/* Fills *out, a PROMPT, for the job's next or open call. A tool has no prompt. A message that is
 * left `full` is incomplete and must not be sent. */
void prompt_write(const struct history *, const struct call *, struct prompt *out);

/* The size of both messages and the schema. INT64_MAX: one is too large, which no cap allows. */
int64_t prompt_bytes(const struct history *, const struct call *);

/* Whether the user message shows @fenced, a text with its fence, as anything but the draft. */
bool prompt_has_input(const struct history *, const struct call *, struct str fenced);

/* Checks a template. ST_INVALID: *err names the variable and its line. */
enum status prompt_check(struct str template_text, struct err *err) MUST_CHECK;

/* Checks prompts/LANGUAGE/rubric.txt. It has five lines, "5: .." to "1: ..". Each has an example
 * after "Example: " or "例: ". ST_INVALID: *err names the line. */
enum status prompt_check_rubric(struct str rubric, enum language language,
				struct err *err) MUST_CHECK;

#endif
