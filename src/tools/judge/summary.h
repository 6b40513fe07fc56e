/*
 * cmd/judge/summary.h - prints the result of the query judge_summary.
 */
#ifndef CMD_JUDGE_SUMMARY_H
#define CMD_JUDGE_SUMMARY_H

#include "cmd/shared/terminal.h"

void summary_text(const struct json *summary, struct terminal *);
/* Also says how to get the verdicts that are missing. */
void summary_text_with_advice(const struct json *summary, struct terminal *);

#endif
