/*
 * loop/prompt/rendering.h - the message that is being rendered, and the functions that add to it.
 */
#ifndef LOOP_PROMPT_RENDERING_H
#define LOOP_PROMPT_RENDERING_H

#include "loop/prompt.h"
#include "loop/refinement.h"

struct rendering {
	const struct history *history;
	const struct profile *profile;
	const struct job *job;
	const struct call *call;
	const struct draft *draft; /* the call's draft, or NULL */
	bool japanese;
	bool is_brief; /* a repair that adds no content needs neither sources nor general rules */
	int n_item;    /* of the list that is being written */
	struct buf *out;
};

static inline void say(struct rendering *r, const char *english, const char *japanese)
{
	buf_puts(r->out, r->japanese ? japanese : english);
}

static inline void open_fence(struct rendering *r)
{
	buf_puts(r->out, "<<<");
	buf_puts(r->out, r->call->nonce.text);
	buf_putc(r->out, '\n');
	r->n_item = 0;
}

static inline void close_fence(struct rendering *r)
{
	buf_putc(r->out, '\n');
	buf_puts(r->out, r->call->nonce.text);
	buf_puts(r->out, ">>>");
}

/* Closes a fence around a list. If the list is empty, drops all that was written from @start on. */
static inline void close_list(struct rendering *r, size_t start)
{
	if (r->n_item > 0)
		close_fence(r);
	else
		buf_truncate(r->out, start);
}

static inline void put_fenced(struct rendering *r, struct str text)
{
	if (!text.p)
		return;
	open_fence(r);
	buf_str(r->out, text);
	close_fence(r);
}

static inline void begin_item(struct rendering *r)
{
	buf_puts(r->out, r->n_item++ ? "\n- " : "- ");
}

/* ---- template.c ---- */

/* Splits a template at its line "--- user ---". Returns false if it has none. */
bool template_split(struct str text, struct str *system, struct str *user);

/* Writes one part of a valid template, with its variables filled in. */
void render_template(struct rendering *, struct str part);

/* ---- variables.c ---- */

struct prompt_variable {
	const char *placeholder; /* "{{task}}" */
	bool per_job;		 /* it belongs in the user message, not in the system message */
	void (*put)(struct rendering *);
};

enum { N_PROMPT_VARIABLES = 14 };
extern const struct prompt_variable prompt_variables[N_PROMPT_VARIABLES];

/* The profile's constraints and checks. They are trusted, so they need no fence. */
void render_rules(struct rendering *);

/* Encloses @text in the delimiters of the span with index @i. */
void render_span(struct rendering *, int i, struct str text);

/* ---- issues.c ---- */

/* {{checks}}, the critic's evidence: what checks and tools found, and which tools found nothing. */
void render_checks(struct rendering *);

/* {{issues}}: for a rewrite, all issues; for edits, each open span with its issues. */
void render_issues(struct rendering *);

/* ---- figure_lists.c ---- */

/* Lists each derived figure once, with its number and the words around its first occurrences. */
void render_derived_figures(struct rendering *);

/* Lists the figures and values that the rewrite which produced the draft has dropped. */
void render_lost_figures(struct rendering *);

#endif
