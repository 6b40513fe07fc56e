/*
 * core/loop/window.h - whether a job fits the context windows of its models, and how much of its
 * sources does.
 *
 * We have no model's tokenizer. So a job is said not to fit only by a low estimate, and parts and
 * excerpts are sized by a high one. The server has the last word; see window_learn().
 */
#ifndef LOOP_WINDOW_H
#define LOOP_WINDOW_H

#include "core/loop/history.h"

enum token_estimate { TOKENS_AT_LEAST, TOKENS_USUAL };

struct misfit {
	const struct model *model; /* NULL if the job fits, or no model has a known window */
	enum role role;
	int64_t tokens; /* of that role's prompt, with the draft, the response and the reasoning */
};

/* Returns the first role whose call would exceed its model's `context_tokens`. */
struct misfit window_misfit(const struct history *, enum token_estimate);

/* What the loop will first do with a job's sources. The sizes are by the usual estimate. */
struct reading_forecast {
	struct misfit misfit; /* with the whole sources */
	int64_t n_parts;      /* of the first pass; 0 if the job is not read in parts */
	int64_t room;	      /* then, the most bytes of excerpts */
	bool may_be_read;     /* even without parts, if a server refuses the whole sources */
};
struct reading_forecast reading_forecast(const struct job *, const struct profile *);

/* The bytes of sources that fit into a prompt of this role, which may be the reader. This can be
 * negative. It is large if the window is unknown. */
int64_t window_room(const struct history *, enum role);

/* Notes that a server has refused or cut @call, which had @source_bytes of the sources. */
void window_learn(struct history *, const struct call *, int64_t source_bytes);
/* The bytes of sources that such servers still leave to a role. */
int64_t window_learned_room(const struct history *, enum role);

#endif
