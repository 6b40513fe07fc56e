/* batch/submit/preview.h - describes the columns, and lists the rows of each count. */
#ifndef BATCH_SUBMIT_PREVIEW_H
#define BATCH_SUBMIT_PREVIEW_H

#include "batch/control/kinds.h"
#include "batch/files/jobfile.h"
#include "items.h"

enum { PREVIEW_LISTED_MAX = 50 };

struct preview *preview_new(struct run *);
/* Call this for each line, and then one of the next two, while the line is valid. */
void preview_line(struct preview *, enum jobfile_result, const struct jobfile_line *);
void preview_valid(struct preview *, const struct job_line *);
/* @same_id_row_no is 0, or the earlier row that makes this one invalid. */
void preview_invalid(struct preview *, const struct err *why, int64_t same_id_row_no);
/* Lists a new job by who writes it. The first with the standard text also shows its email. */
void preview_kind(struct preview *, const struct kinds *, const struct item *,
		  const struct job_line *);
/* Lists the row that has brought a count to @n. */
void preview_list(struct preview *, const char *count, int64_t n, const struct item *);
void preview_put(const struct preview *, struct json_out *);
/* With the option lists_rows, returns CSV with every listed row. Otherwise it is absent. */
struct str preview_rows(const struct preview *);

#endif
