/*
 * cmd/shared/input_options.c - reads the option that says how an export is formatted.
 */
#include "input_options.h"

enum row_format input_options_format(struct invocation *cmd)
{
	const struct str format = str_c(command_value(cmd, "format"));

	if (format.p && !str_is(format, "csv") && !str_is(format, "jsonl"))
		command_die(cmd, EXIT_USAGE, "--format: expected csv or jsonl");
	return !format.p ? FORMAT_DETECTED : str_is(format, "csv") ? FORMAT_CSV : FORMAT_JSON_LINES;
}
