/*
 * loop/history.h - what the loop has made of a job so far: drafts with their checks, critiques, and what was spent. For decisions, events,
 * case files and prompts. Only the loop changes it; all of it lives in the job's arena.
 */
#ifndef LOOP_HISTORY_H
#define LOOP_HISTORY_H

#include "loop/step.h"
#include "loop/tool.h"

/* Drafts: the first, a second candidate, and a refinement for each further iteration. Critiques: each once more. Examinations: each tool, each
 * draft. */
enum {
	LOOP_DRAFTS = ITERATIONS_MAX + CANDIDATES_MAX - 1,
	LOOP_CRITIQUES = 2 * ITERATIONS_MAX,
	LOOP_EXAMINATIONS = TOOLS_MAX * LOOP_DRAFTS,
	LOOP_COMPARISONS = 2
};

struct history {
	struct arena *arena; /* the job's */
	const struct job *job;
	const struct profile *profile;
	struct facts *facts; /* of job and profile, read once; NULL: once for each draft */
	struct draft draft[LOOP_DRAFTS];
	int n_draft;
	struct critique critique[LOOP_CRITIQUES];
	int n_critique;
	struct critique
		*examination; /* by tools, see loop/ground.h; made when the first has ended */
	int n_examination;
	struct comparison comparison[LOOP_COMPARISONS];
	int n_comparison;
	struct str rejected[LOOP_CRITIQUES]; /* see struct refinement */
	int n_rejected;
	struct fix *fix; /* the latest round of fixing (loop/edit.h), or NULL */
	const struct choice
		*choice;  /* among the candidates; NULL: not made, or there is one alone */
	int n_iterations; /* critiques that counted: valid and final for their draft */
	int n_calls;	  /* opened, asked-again ones included */
	int64_t tokens_in, tokens_cached,
		tokens_out; /* as billed; maybe-billed attempts at their reserve, in tokens_in */
	int64_t cost_micro_usd;
	int64_t active_ms;
	int64_t reasoning_tokens[N_ROLES]; /* the most that each role's model was seen to need */
};

/* Puts these rows in force. A role whose row has no name keeps its own. The profile keeps its hash,
 * and earlier calls keep their rows. What the rows point to must outlive the job. */
void history_use_models(struct history *, const struct model model[N_ROLES]);

/* Runs all checks of profile and job on a draft that has its text and fields. */
void history_check_draft(const struct history *, struct draft *);

/* Adds a copy of a checked draft, and numbers it. */
const struct draft *history_add_draft(struct history *, const struct draft *);

/* One more, to be filled. */
struct critique *history_add_critique(struct history *);

/* Whether the draft came with the job and had issues. Then no critic has judged it. */
bool history_has_given_issues(const struct history *, int draft_no);

/* The latest valid critique of a draft that was judged; an empty one if its issues were given. */
const struct critique *history_critique_of(const struct history *, int draft_no);

/* The best draft's number, which every exit names that did not pass one: fewest failed hard checks, then score, then latest; not a candidate
 * that another was chosen over. -1: none. */
int history_best_draft(const struct history *);

/* The issues of a draft that was judged, as the refiner is told them: at or over the threshold, red checks first, then what tools found. They block a pass, and so
 * do such as are left out here: unanchored ones of the critic, see loop/anchor.h. */
const struct issue *history_actionable(const struct history *, int draft_no, int *n);

#endif
