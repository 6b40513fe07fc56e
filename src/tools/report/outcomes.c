/*
 * tools/report/outcomes.c - reads what became of a batch's jobs.
 */
#include "tools/report/outcomes.h"

enum status outcomes_read(struct pg *pg, const char *batch, struct json **out, struct err *err)
{
	return query_json(pg, SQL(report_outcomes), QUERY_PARAMS(batch), out, err);
}
