/*
 * tools/profile_test/critique.h - what the critic makes of each case.
 */
#ifndef TOOLS_PROFILE_TEST_CRITIQUE_H
#define TOOLS_PROFILE_TEST_CRITIQUE_H

#include "budget.h"

enum critic_verdict {
	CRITIC_SILENT,	   /* the request failed, or was never sent */
	CRITIC_UNREADABLE, /* a worker would escalate the job */
	CRITIC_PASSED,
	CRITIC_FAILED,
	CRITIC_CAUGHT, /* it failed a copy, with an issue that points at the defect */
};

struct finding {
	enum critic_verdict verdict;
	struct str quote, remark; /* of the first serious issue, or the error; may be absent */
};

/* Returns a finding for each case, in the context's arena. */
struct finding *test_critique(struct test_budget *, const struct test_cases *);

#endif
