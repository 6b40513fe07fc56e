/*
 * tools/judge/judge.h - has an independent model say whether the loop helps, or whether the drafts
 * of an evaluation are better than those of its baseline.
 */
#ifndef TOOLS_JUDGE_JUDGE_H
#define TOOLS_JUDGE_JUDGE_H

#include "base/os/terminal.h"
#include "io/context.h"

enum { JUDGE_PAIRS_DEFAULT = -1 };

struct judge_options {
	const char *batch;	  /* NULL: today and the seven days before */
	int64_t n_pairs;	  /* for each comparison; may be 0, or JUDGE_PAIRS_DEFAULT */
	int64_t n_passed;	  /* outputs for the stricter critic; may be 0 */
	int64_t budget_micro_usd; /* for the whole sample, including earlier runs */
};

struct judge_result {
	const struct json *summary; /* of the verdicts so far; may be NULL after an error */
	const char *error;	    /* why the requests stopped, or NULL */
	int exit_status;
};

/* Requests the verdicts that are not stored yet. Before any request, it may call context_fail(). */
struct judge_result judge_run(struct context *, const struct judge_options *);

/* These format a summary. The second also says how to get the verdicts that are missing. */
void judge_summary_text(const struct json *summary, struct terminal *);
void judge_summary_text_with_advice(const struct json *summary, struct terminal *);

#endif
