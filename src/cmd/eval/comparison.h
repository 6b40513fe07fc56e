/*
 * cmd/eval/comparison.h - the paired comparison of an evaluation with its baseline.
 */
#ifndef CMD_EVAL_COMPARISON_H
#define CMD_EVAL_COMPARISON_H

#include "cmd/shared/command.h"

/* Loads the comparison of the evaluation @batch, as --json prints it. *out is JSON null if the
 * batch is not an evaluation. The caller frees it with json_free(). Fails like pg_query(). */
enum status comparison_load(struct pg *, const char *batch, struct json **out,
			    struct err *err) MUST_CHECK;

/* Formats a comparison in 100 columns, for command_print(). */
void comparison_text(const struct json *comparison, struct terminal *);

#endif
