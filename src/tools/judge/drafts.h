/*
 * tools/judge/drafts.h - loads the job and the drafts that the judge is asked about.
 */
#ifndef TOOLS_JUDGE_DRAFTS_H
#define TOOLS_JUDGE_DRAFTS_H

#include "core/loop/history.h"
#include "io/config/profiles.h"
#include "io/db/pg/pg.h"

struct judge_prompts {
	struct str compare[N_LANGUAGES], strict[N_LANGUAGES]; /* templates */
};

/* Fills the job, profile and drafts of @history, in its arena, from the rows of judge_drafts. The
 * profile has the judge's prompts. ST_INVALID: a job or its profile version cannot be read. */
enum status drafts_load(const struct pg_rows *, struct profiles *, const struct judge_prompts *,
			struct history *history, struct err *err);

#endif
