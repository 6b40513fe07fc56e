/* tests/lib/replay.h - replays a step from the rows that the live step produced. */
#ifndef TESTS_REPLAY_H
#define TESTS_REPLAY_H

#include "core/record/replay.h"
#include "core/record/step_rows.h"

/* The response is left out, because a replay must not need it. */
static inline enum status replay_rows(struct loop *loop, const struct step_rows *rows,
				      struct err *err)
{
	const struct step_children children = {.draft = rows->draft,
					       .n_draft = rows->draft != NULL,
					       .critique = rows->critique,
					       .n_critique = rows->critique != NULL,
					       .issue = rows->issue,
					       .n_issue = rows->n_issue};
	struct step_row row = rows->step;

	row.response = row.headers = str_c(NULL);
	return replay_step(loop, &row, &children, NULL, &(struct loop_output){0}, err);
}

/* A hash of what the loop would send next: the prompt, the schema and the output cap. */
static inline void hash_open_call(const struct loop *loop, uint8_t sha[SHA_BYTES])
{
	struct digest *digest = digest_begin("request");
	struct prompt prompt = PROMPT;

	loop_prompt(loop, loop_open(loop), &prompt);
	digest_bytes(digest, buf_view(&prompt.system));
	digest_bytes(digest, buf_view(&prompt.user));
	digest_bytes(digest, buf_view(&prompt.schema));
	digest_int(digest, loop_open(loop)->max_output_tokens);
	digest_end(digest, sha);
	prompt_release(&prompt);
}

#endif
