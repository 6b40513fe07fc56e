/*
 * tools/check_config/check_config.h - `draftmill check config`: validates the configuration.
 */
#ifndef TOOLS_CHECK_CONFIG_CHECK_CONFIG_H
#define TOOLS_CHECK_CONFIG_CHECK_CONFIG_H

#include "io/context.h"

struct check_config_options {
	const struct flag *flag; /* that override settings */
	int n_flag;
	bool is_offline, as_json;
};

/* Reads the settings itself, and prints each problem as it is found, as "location: problem; fix".
 * Returns the exit status. */
int check_config(struct context *, const struct check_config_options *);

#endif
