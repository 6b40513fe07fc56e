/*
 * tools/show/page.h - the parts of the text that `draftmill show` prints.
 *
 * The templates are those of terminal_fill(), and their slots name members of the query
 * history_read.
 */
#ifndef TOOLS_SHOW_PAGE_H
#define TOOLS_SHOW_PAGE_H

#include "base/json/tree.h"
#include "base/os/terminal.h"
#include "io/db/query.h"
#include "tools/history/job_history.h"

#define KAFKA_POSITION "{topic} partition {partition} offset {offset}"
#define ERASURE                                                                                    \
	"[Its content was erased by {erased_by} at {erased_at@}.\n]"                               \
	"[Its {erased_for} had ended.\n]"

struct page {
	struct terminal *term;
	const struct job_history *history;
	const struct json *record; /* of that */
	bool is_full;
	struct arena *a;
};

/* The parts, from top to bottom. One that has nothing to say prints nothing. */
void show_status(const struct page *);
/* Prints the output, or else the draft that is closest to becoming one. */
void show_output(const struct page *);
/* Prints the open disputes and questions of a draft that waits for its review. */
void show_open_issues(const struct page *);
void show_figures(const struct page *);
void show_history(const struct page *);
void show_job(const struct page *);
void show_details(const struct page *);
void show_bodies(const struct page *);

/* Prints the record as JSON, instead of those parts. */
void show_json(const struct page *);
/* Lists the jobs and dead letters of history_matches, instead of those parts. */
void show_matches(const struct page *);

/* ---- what they share ---- */

/* Returns the name of the `shown_state` of @job, as a template. */
const char *show_state_words(const struct json *job);
bool show_has_ended(const struct page *);
/* Whether show_status() prints the outcome, because it explains the job's state. */
bool show_status_has_outcome(const struct page *);
void show_outcome(const struct page *, const char *prefix);
/* Prints the cause in the member @key of history->all, with a rule numbered as in the web UI. If
 * that is no rule, prints the text @stored. */
void show_stakes_cause(const struct page *, const char *key, struct str stored);
/* Prints the relay's reply and the refused recipients of `email` or of one of `email_events`. */
void show_reply(const struct page *, const struct json *attempt, const char *indent);

/* Returns the draft whose number is in the member @key of @row, or NULL. */
const struct json *show_draft_of(const struct page *, const struct json *row, const char *key);
/* Returns the value of a draft, an edit or an output, or NULL unless it is typed. */
const struct json_node *show_value_of(const struct page *, const struct json *version);
/* Returns the member @key of @place as a quote from @draft; see json_readable_quote(). */
struct str show_quote(const struct page *, const struct json *draft, const struct json *place,
		      const char *key);
/* Prints a draft or a reviewer's edit, compared with @earlier unless that is NULL. */
void show_version(const struct page *, const struct json *earlier, const struct json *version);
/* Prints a draft among the fields that templates fix, which only an output stores. */
void show_draft_with_fixed_fields(const struct page *, const struct json *draft);

#endif
