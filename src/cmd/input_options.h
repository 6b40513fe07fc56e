/*
 * cmd/input_options.h - the options and the help that `submit` and `try` share, because
 * both read exports.
 */
#ifndef CMD_INPUT_OPTIONS_H
#define CMD_INPUT_OPTIONS_H

#include "batch/files/rowfile.h"
#include "command.h"

/* clang-format off */
#define INPUT_OPTIONS \
	{"format", "csv|jsonl", "input format (default: detected, but jsonl for stdin)"}, \
	{"today", "DATE", "filter and write as of this day, or a timestamp's day"}

#define INPUT_NOTES \
	"The profile's `input` and `variables` say which columns are read. Without\n" \
	"`input`, columns such as id, task and language set those job members, and all\n" \
	"others are variables. See config/manual/input.md for details."
/* clang-format on */

/* Reads --format, and fails if it is wrong. */
enum row_format input_options_format(struct context *, const struct arguments *);

/* Returns the day of --today as job_day() would, or else the absent string. Fails if it is wrong,
 * or in the future. */
struct str input_options_today(struct context *, const struct arguments *);

#endif
