/* batch/submit/notices.h - points out what may surprise the sender. */
#ifndef BATCH_SUBMIT_NOTICES_H
#define BATCH_SUBMIT_NOTICES_H

#include "chunk.h"

struct notices *notices_new(struct items *);
/* Call these for each line, each valid line, and each job that will be sent. */
void notices_add_ignored(struct notices *, const struct job *);
void notices_add_valid(struct notices *, const struct item *, const struct job *);
void notices_add_new(struct notices *, const struct job_line *);
/* Call this for each chunk once it is planned. It compares the changed rows with their jobs. */
void notices_add_changes(struct notices *, const struct chunk *);

/* Call these at the end of the input. The column is the one that most paid changes are in. */
void notices_report(struct notices *);
struct str notices_changed_column(const struct notices *);

#endif
