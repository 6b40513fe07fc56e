/*
 * loop/history.h - what the loop has made of a job so far: drafts, critiques, and what was spent.
 *
 * Prompts, events and the rows of the trail are written from it. Only the loop changes it. All of
 * it lives in the job's arena.
 */
#ifndef LOOP_HISTORY_H
#define LOOP_HISTORY_H

#include "loop/step.h"
#include "loop/tool.h"

/* The most that one job can have. */
enum {
	LOOP_DRAFTS = CANDIDATES_MAX + REFINEMENTS_MAX,
	LOOP_CRITIQUES = 2 * ITERATIONS_MAX, /* each may be asked for again */
	LOOP_TOOL_RESULTS = TOOLS_MAX * LOOP_DRAFTS,
	LOOP_COMPARISONS = 2, /* one in each order */
};

struct history {
	struct arena *arena;
	const struct job *job;
	const struct profile *profile;
	struct facts *facts; /* what job and profile state; NULL: read them anew for each draft */

	struct draft draft[LOOP_DRAFTS];
	int n_draft;
	struct critique critique[LOOP_CRITIQUES];
	int n_critique;
	/* A tool result is one run of one tool over one draft. NULL until the first has ended. */
	struct critique *tool_result;
	int n_tool_result;
	struct comparison comparison[LOOP_COMPARISONS];
	int n_comparison;
	const struct choice *choice;   /* between two candidates; NULL: none was made */
	struct refinement *refinement; /* the latest refinement (loop/refinement.h), or NULL */
	struct str rejected[LOOP_CRITIQUES]; /* each refinement.rejected so far */
	int n_rejected;

	int n_iterations; /* critiques that counted: valid, and final for their draft */
	int n_calls;	  /* including repeats */
	/* As billed. An attempt that may have been billed adds its whole reserve to
	 * input_tokens. */
	int64_t input_tokens, cached_tokens, output_tokens;
	int64_t cost_micro_usd;
	int64_t active_ms;
	int64_t reasoning_tokens[N_ROLES]; /* the most that each role's model was seen to need */
};

/* Puts these models in force. A role whose row has no name keeps its model. The profile keeps its
 * hash, and earlier calls keep their models. What the rows point to must outlive the job. */
void history_use_models(struct history *, const struct model model[N_ROLES]);

/* Runs all checks of the profile and the job on a draft that has its text and fields. */
void history_check_draft(const struct history *, struct draft *);

/* Adds a copy of a checked draft, and numbers it. */
const struct draft *history_add_draft(struct history *, const struct draft *);

/*
 * The number of the draft that a person gets if none passes; -1: there is none. The best draft has
 * the fewest failed hard checks, then the highest score, and then it is the latest. A candidate
 * that lost its comparison is never the best.
 */
int history_best_draft(const struct history *);

/* Adds a tool's answer. A run that failed becomes an invalid critique, whose `reasons` are the
 * command's output. */
const struct critique *history_add_tool_result(struct history *, const struct call *,
					       const struct response *);

/* The tool results of a draft, by the first *n tools of the profile. NULL if there are none. */
const struct critique *history_tool_results(const struct history *, int draft_no, int *n);

/* Counts the tools' findings in a draft that reach @severity. Copies them to @issue unless NULL. */
int history_findings(const struct history *, int draft_no, int64_t severity, struct issue *issue);

/* Adds an empty critique for the caller to fill. */
struct critique *history_add_critique(struct history *);

/* Whether the draft came with the job and had issues. Then no critic has judged it. */
bool history_has_given_issues(const struct history *, int draft_no);

/* The latest valid critique of a draft that was judged; an empty one if its issues were given. */
const struct critique *history_critique_of(const struct history *, int draft_no);

/*
 * The *n issues that the refiner must fix in a draft that was judged: those that came with the job,
 * then the failed checks, the tools' findings and the critic's issues that reach the threshold.
 * Each blocks a pass. So do the critic's unanchored issues (loop/anchor.h), which are left out
 * here.
 */
const struct issue *history_actionable(const struct history *, int draft_no, int *n);

#endif
