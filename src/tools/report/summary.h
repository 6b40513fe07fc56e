/*
 * tools/report/summary.h - prints a whole report.
 */
#ifndef TOOLS_REPORT_SUMMARY_H
#define TOOLS_REPORT_SUMMARY_H

#include "base/os/terminal.h"

/* Prints the summary, which takes at most 24 lines of 80 columns, then the top issues, the review
 * decisions, spending, the critic's figures, the judge's answer, and the comparison of A/B arms. */
void report_text(const struct json *report, struct terminal *);
/* Prints the shorter report on a period. */
void report_period_text(const struct json *report, struct terminal *);
/* Prints the result of the query report_alerts. */
void report_alerts_text(const struct json *report, struct terminal *);

#endif
