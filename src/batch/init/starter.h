/*
 * batch/init/starter.h - formats the files that `init` writes.
 */
#ifndef BATCH_INIT_STARTER_H
#define BATCH_INIT_STARTER_H

#include "io/config/settings.h"
#include "plan.h"

/* Names the variables, and returns a profile that uses the models with these names. */
struct str starter_profile(struct plan *, struct str generator, struct str critic);
/* Returns settings with these two models and their providers, as the tree @shipped has them. */
struct str starter_settings(const struct plan *, const struct node *shipped,
			    const struct model *generator, const struct model *critic);

#endif
