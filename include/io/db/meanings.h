/* io/db/meanings.h - gives the jobs of earlier releases their meaning_sha(). The call blocks. */
#ifndef DB_MEANINGS_H
#define DB_MEANINGS_H

#include "base/os/progress.h"
#include "io/db/pg/pg.h"

/* It commits as it goes, so it can be interrupted. Once all jobs have one, it costs one query. */
enum status meanings_complete(struct pg *, struct progress *, struct err *err);

#endif
