/*
 * batch/init/letter.h - the parts of a starter profile that make it a letter.
 */
#ifndef BATCH_INIT_LETTER_H
#define BATCH_INIT_LETTER_H

#include "plan.h"

/* Marks the columns with the recipient's name as ADDRESSEE. Types need not be proposed yet. */
void letter_find_name(struct plan *);
/* These append to a profile whose variables have been named. */
void letter_put_rules(const struct plan *, struct buf *out);
void letter_put_standard_text(const struct plan *, struct buf *out);

#endif
