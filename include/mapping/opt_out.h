/*
 * mapping/opt_out.h - whose opt-out a row records, and in which campaign. An opt-out belongs to the
 * address, and sql/routines/core/doubts.sql applies it to that address's other jobs.
 */
#ifndef MAPPING_OPT_OUT_H
#define MAPPING_OPT_OUT_H

#include "core/job/job.h"
#include "mapping/input.h"

/* Whether the profile's filter has an opt-out, so that a row which it keeps has consented. */
bool opt_out_is_tested(const struct profile *);

/* These stand for opt_out.cell in SQL if the row has passed the opt-out. */
enum { CONSENT_STATED = 0, CONSENT_BLANK = -1 };

/* Returns opt_out.cell in SQL for a row that has opted out. It is positive. */
static inline int64_t opt_out_cell(const struct filter_findings *findings)
{
	return (int64_t)(findings->opt_out >> 1) | 1;
}

/* Returns the campaign of the profile's jobs in @source. It must match campaign_of() in SQL. */
struct str opt_out_campaign(const struct profile *, struct str source);

/* Returns the recipients of a @message that need not be valid otherwise, one per line, in @a. It is
 * absent if there are none, or if all of the profile's emails go to one fixed address. */
struct str opt_out_addresses(struct arena *a, const struct profile *, struct str message);
/* The same, but it also leaves in *job as much of the message as can be read. */
struct str opt_out_recipients(struct arena *a, const struct profile *, struct str message,
			      struct job *job);

#endif
