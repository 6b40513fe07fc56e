/* batch/submit/forecast.h - what the new jobs will cost. */
#ifndef BATCH_SUBMIT_FORECAST_H
#define BATCH_SUBMIT_FORECAST_H

#include "run.h"

struct forecast *forecast_new(struct run *);
void forecast_add_job(struct forecast *, const struct job_line *, int64_t row_no);
/* Call this after the last job. It fails if the batch's budget cannot be used. */
void forecast_finish(struct forecast *);

int64_t forecast_n_jobs(const struct forecast *);
/* Whether --budget applies. It does not if someone has raised that budget since. */
bool forecast_sets_budget(const struct forecast *);

/* Returns the forecast as lines for people, without the last line break. */
struct str forecast_describe(const struct forecast *);
void forecast_put(const struct forecast *, struct json_out *);

#endif
