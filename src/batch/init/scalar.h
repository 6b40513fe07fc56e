/*
 * batch/init/scalar.h - quotes text for the YAML that `init` writes.
 */
#ifndef BATCH_INIT_SCALAR_H
#define BATCH_INIT_SCALAR_H

#include "base/core/arena.h"

/* Returns @text as a YAML scalar, quoted if necessary. */
const char *scalar(struct arena *, struct str text);

#endif
