/*
 * cmd/check_config/check_config.h - what `draftmill check config` examines beyond a worker's own
 * checks in worker/preflight.h.
 */
#ifndef CMD_CHECK_CONFIG_CHECK_CONFIG_H
#define CMD_CHECK_CONFIG_CHECK_CONFIG_H

#include "config/profiles.h"

struct probe_bill {
	int n_probes;
	int64_t micro_usd;
};

/* Checks that each model of a profile has its key, and answers a probe for each kind of call that
 * the profiles make. Probes cost money. With @offline it only looks for the keys. */
struct probe_bill check_config_models(const struct settings *, const struct profiles *,
				      bool offline, struct diagnostics *);

/* Notes what is allowed in a profile but unwise: a model that judges its own work, or a rule of
 * stakes whose variable no sample job gives. It also notes a profile that is named NAME.yml. */
void check_config_advise(const struct settings *, const struct profiles *,
			 struct diagnostics *notes);

#endif
