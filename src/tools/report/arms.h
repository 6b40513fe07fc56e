/*
 * tools/report/arms.h - prints the comparison of A/B arms.
 */
#ifndef TOOLS_REPORT_ARMS_H
#define TOOLS_REPORT_ARMS_H

#include "base/os/terminal.h"

/* Prints nothing if the list is empty. */
void report_arms(struct terminal *, struct arena *, const struct json *arms);

#endif
