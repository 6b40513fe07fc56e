/* batch/submit/absent.h - the pending jobs whose rows are not in the input. */
#ifndef BATCH_SUBMIT_ABSENT_H
#define BATCH_SUBMIT_ABSENT_H

#include "counts.h"
#include "doubts.h"

/* These fail if --complete is given but is not possible: before the input is read, and after. */
void absent_check_options(const struct run *);
void absent_check_input(const struct items *, const struct counts *);
/* Finds the pending jobs that the input lacks. With --complete, they become items. */
void absent_add(struct items *, struct counts *);
/* Whether the input cancels the jobs of this batch whose rows it lacks. */
bool absent_covers(const struct run *, const char *batch);
/* Finds the rows without an id that may correct a pending one which the input lacks. */
void absent_find_other_versions(struct items *, struct doubts *);

#endif
