/*
 * tools/judge/summary.h - prints the result of the query judge_summary.
 */
#ifndef TOOLS_JUDGE_SUMMARY_H
#define TOOLS_JUDGE_SUMMARY_H

#include "base/os/terminal.h"

void summary_text(const struct json *summary, struct terminal *);
/* Also says how to get the verdicts that are missing. */
void summary_text_with_advice(const struct json *summary, struct terminal *);

#endif
