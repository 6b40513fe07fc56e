/*
 * tools/eval/file/sheet.h - the CSV file of --out, with a row for each input.
 */
#ifndef TOOLS_EVAL_FILE_SHEET_H
#define TOOLS_EVAL_FILE_SHEET_H

#include "score.h"

struct sheet;

/* Fails unless the file can be written, but leaves its content for now. */
struct sheet *sheet_new(struct eval *);
/* Call this for each row in order, so that the sheet learns its columns and its place. */
void sheet_note(struct sheet *, const struct eval_row *, const struct scored_row *);
/* Returns false after printing an error. */
[[nodiscard]] bool sheet_write(struct sheet *);

#endif
