/*
 * core/job/draft_checks.h - runs a check on the fields or the values that it names.
 */
#ifndef JOB_DRAFT_CHECKS_H
#define JOB_DRAFT_CHECKS_H

#include "core/job/selection.h"

/*
 * Sets @n results, whose `check` is given, in @a. @shared has what does not depend on the text,
 * such as the evidence and the scratch arena. Spans refer to the whole draft.
 *
 * In a typed draft, no span crosses a value. A value that fails as a whole is a local span. If
 * several fail together, the result is not local, and its range is the part of their container.
 */
void draft_checks_run(struct arena *a, const struct profile *, const struct job_spec *,
		      const struct answer *draft, const struct checked *shared,
		      struct check_result *result, int n);

#endif
