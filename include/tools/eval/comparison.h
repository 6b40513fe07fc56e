/*
 * tools/eval/comparison.h - the paired comparison of an evaluation with its baseline.
 */
#ifndef TOOLS_EVAL_COMPARISON_H
#define TOOLS_EVAL_COMPARISON_H

#include "base/os/terminal.h"

/* Formats the result of the query comparison_result in 100 columns. */
void comparison_text(const struct json *comparison, struct terminal *);

/* Says which variables past jobs lack, and what to do, for the rows of missing_variables(). */
void comparison_put_missing(const struct json *missing, struct terminal *);

#endif
