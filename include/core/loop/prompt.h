/*
 * core/loop/prompt.h - renders the system and user messages of a call. The audit trail stores each
 * request as it was sent; see record/request.h.
 *
 * A role's template (config/prompts/LANGUAGE/ROLE.txt) has two parts, separated by the line
 * "--- user ---". Each message is its part, followed by a built-in template that no profile can
 * change. config/manual/loop.md lists the files and the placeholders.
 *
 * The system message is the same for all jobs of a profile, language and day, so providers can
 * cache it. The critic's has a second variant, for drafts with derived figures. It must never have
 * a job's data, and neither must the schema, because the audit trail stores both where nothing is
 * erased.
 *
 * Untrusted text from a job, source or model is enclosed in the fence lines "<<<NONCE" and
 * "NONCE>>>". It cannot break out of its fence, because its author cannot predict the nonce.
 *
 * A prompt has only its call's nonce, which also makes the response valid. Sharing another one
 * between calls would let providers cache the sources, but a model could respond with the wrong
 * one.
 */
#ifndef LOOP_PROMPT_H
#define LOOP_PROMPT_H

#include "core/loop/history.h"

enum { PROMPT_BYTES_MAX = 8 << 20, ANSWER_SCHEMA_BYTES_MAX = 1 << 20 };
/* The worst-case request body, with every byte of both messages escaped as \u00xx. */
enum { REQUEST_BYTES_MAX = 2 * 6 * PROMPT_BYTES_MAX + 2 * ANSWER_SCHEMA_BYTES_MAX };

/* An empty prompt. */
#define PROMPT                                                                                     \
	((struct prompt){BUF(PROMPT_BYTES_MAX), BUF(PROMPT_BYTES_MAX), WANT_DRAFT,                 \
			 BUF(ANSWER_SCHEMA_BYTES_MAX)})
void prompt_release(struct prompt *);

/* Renders the job's next or open call into *out, which must be initialized to PROMPT. Tools have no
 * prompt. If a buffer is `full` afterward, the prompt is incomplete and must not be sent. */
void prompt_write(const struct history *, const struct call *, struct prompt *out);

/* Returns a job's variables as the critic sees them, in @a. Without @delimits, a value of several
 * lines lacks the quotation marks around it, which a model may leave out when it quotes. */
struct str prompt_variables(struct arena *a, const struct job *, bool delimits);

/* Returns the sentences that the generator and the refiner get in place of the variable `today`, in
 * @a. The result is empty if they get none, as for a job with its own variable of that name. */
struct str prompt_day(struct arena *a, const struct job *);

/* Returns the fixed messages of a probe, which are static. The user message has the word JSON,
 * because some servers accept json_object mode only then. */
void prompt_of_probe(struct str *system, struct str *user);

/* Returns the size of both messages, the schema and extra_body, which a server may add to them, or
 * INT64_MAX if one is too large. The rendered prompt replaces *keep unless @keep is NULL. */
int64_t prompt_bytes(const struct history *, const struct call *, struct prompt *keep);

/* Whether the server counted too few input tokens to have read the whole prompt, whatever its
 * tokenizer. Needs call->prompt_bytes, and the history as it was when the call was sent. */
bool prompt_was_truncated(const struct history *, const struct call *, const struct response *);

/* Whether the count could be the server's context window, and nothing has ruled that out. The call
 * must then be sent again with `suspect_tokens`, which pads its prompt. */
bool prompt_is_suspect(const struct history *, const struct call *, const struct response *);

/* Notes a count of input tokens, so that the job's later calls to this model need fewer tests. */
void prompt_learn_count(struct history *, const struct call *, int64_t n_read);

/* Whether @fenced, including its fence lines, appears in the user message outside the draft. */
bool prompt_has_input(const struct history *, const struct call *, struct str fenced);

/* Validates a template. On ST_INVALID, *err names the variable and its line. */
enum status prompt_check(struct str template_text, struct err *err);

/* Validates prompts/LANGUAGE/rubric.txt, which must have five lines, "5: .." to "1: ..", each with
 * an example after "Example: " or "例: ". On ST_INVALID, *err names the line. */
enum status prompt_check_rubric(struct str rubric, enum language language, struct err *err);

#endif
