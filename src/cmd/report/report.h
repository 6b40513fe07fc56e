/*
 * cmd/report/report.h - what became of a batch, or of all jobs, and which alarms are on.
 *
 * One query makes a report, so all its figures are of one moment. sql/report.sql is that query,
 * and sql/README.md says what is counted.
 */
#ifndef CMD_REPORT_REPORT_H
#define CMD_REPORT_REPORT_H

#include "base/json.h"
#include "cmd/shared/terminal.h"
#include "config/settings.h"
#include "trail/pg/pg.h"

/* @batch NULL: all jobs. The caller frees *out with json_free(). */
enum status report_load(struct pg *, const char *batch, struct json **out,
			struct err *err) MUST_CHECK;
void report_text(const struct json *, struct terminal *);

/* The list "alarms" in *out holds those that are on. The settings tell the sunsets of the models.
 * The caller frees *out with json_free(). */
enum status report_load_alarms(struct pg *, const struct settings *, struct json **out,
			       struct err *err) MUST_CHECK;
void report_alarms_text(const struct json *, struct terminal *);

/* Whether so many jobs are not in the sums by day that a report will be slow. */
bool report_will_be_slow(struct pg *);

#endif
