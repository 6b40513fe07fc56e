/*
 * cmd/judge/judge.h - `draftmill judge`: an independent model looks at a sample of finished jobs.
 * It sees the job and the texts, but no score, critique or check result. The tables and the
 * formulas are in the judge's file in sql/.
 */
#ifndef CMD_JUDGE_JUDGE_H
#define CMD_JUDGE_JUDGE_H

#include "cmd/shared/terminal.h"
#include "config/profiles.h"
#include "trail/pg/pg.h"

struct judge_order {
	struct pg *pg;
	struct profiles *profiles;
	const char *batch;	  /* NULL: today and the seven days before */
	int64_t n_pairs;	  /* for each of the two comparisons; may be 0 */
	int64_t n_passed;	  /* texts for the stricter critic; may be 0 */
	int64_t budget_micro_usd; /* for the whole sample, with what earlier runs paid for it */
};

/* Asks for each verdict that the sample lacks. *summary is NULL or must be freed; after a fault it
 * tells what was done before. ST_INVALID: a setting is wrong. ST_DOWN: the database or the model
 * fails, or another judge is running. */
enum status judge_run(const struct judge_order *, struct json **summary,
		      struct err *err) MUST_CHECK;

void judge_text(const struct json *summary, struct terminal *);

#endif
