/*
 * tools/show/job_record.h - finds and prints the record of a job; see tools/history/job_record.h.
 *
 * If a name does not match exactly one job, the object lists the matches: {"jobs", "dead_letters"}.
 */
#ifndef TOOLS_SHOW_JOB_RECORD_H
#define TOOLS_SHOW_JOB_RECORD_H

#include "base/os/terminal.h"
#include "tools/history/job_record.h"

enum job_record { JOB_RECORD_JOB, JOB_RECORD_DEAD_LETTER, JOB_RECORD_NONE, JOB_RECORD_SEVERAL };

/* @name is the number or the id of a job or a dead letter. @source may be NULL. The caller frees
 * *out with json_free(). Errors are those of pg_query(). */
enum status job_record_load(struct pg *, const char *name, const char *source,
			    enum job_record_extent, struct json **out, struct err *err) MUST_CHECK;
/* The same, but always lists the matches. */
enum status job_record_find(struct pg *, const char *name, const char *source, struct json **out,
			    struct err *err) MUST_CHECK;

enum job_record job_record_kind(const struct json *record);

/* Prints the status, the output and a compact history. */
void job_record_text(const struct json *record, struct terminal *);
/* Also prints each draft in full, the task, the calls with their bodies, and the events. */
void job_record_full_text(const struct json *record, struct terminal *);

#endif
