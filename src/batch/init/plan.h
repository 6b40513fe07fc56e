/*
 * batch/init/plan.h - the answers that concern the whole profile.
 */
#ifndef BATCH_INIT_PLAN_H
#define BATCH_INIT_PLAN_H

#include "column.h"
#include "core/job/profile.h"

struct plan {
	struct context *ctx;
	struct arena *a;
	struct table *table; /* has the answers about each column */
	const char *name;    /* of the profile */
	bool is_email, groups_rows, has_unique_items;
	enum once_per once_per;
	struct str task, language;
	bool requires_name;    /* of the recipient, if a column has it */
	struct str signature;  /* may be absent; its lines are separated by \n */
	struct str send_from;  /* absent if draftmill does not send the emails */
	const char *zone;      /* the readers', or else in a new project the machine's; or NULL */
	bool has_zone_of_file; /* the user was asked for that, which says nothing about `today` */
};

static inline const char *kind_of(const struct plan *plan)
{
	return plan->is_email ? "email" : "document";
}

#endif
