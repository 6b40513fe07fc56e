/*
 * cmd/show/figures.h - prints where each figure of a text comes from.
 */
#ifndef CMD_SHOW_FIGURES_H
#define CMD_SHOW_FIGURES_H

#include "cmd/shared/terminal.h"

/* @figures is the member of a job record, which lists copied figures by source, and then the
 * others. Unless @is_full, a source shows only its first few. Prints nothing if there are none. */
void figures_print(struct terminal *, const struct json *figures, bool is_full);

#endif
