/*
 * ui/job_view.h - a finished job with its draft, task and variables, for the pages that show
 * one output.
 */
#ifndef UI_JOB_VIEW_H
#define UI_JOB_VIEW_H

#include "core/loop/failed_checks.h"
#include "passages.h"
#include "values.h"

struct job_view {
	const char *job_no;
	/* See the query ui_job for its members. NULL if there is no such finished job. */
	const struct json *row;
	const struct profile *profile; /* the version that the job ran with */
	struct job job;
	/* The reviewer's edit, if any, or else the draft. text.text is absent if neither exists. */
	struct answer text;
	struct answer draft; /* with its calculations */
	/* If the page shows stored figures, their rows of v_figure; otherwise NULL. */
	const struct json *const *figure_row;
};

/* Returns false if the job does not exist, was erased or is unreadable. @job_no may be NULL. */
bool job_view_load(struct ui_request *, const char *job_no, struct job_view *out);
/* The same for any job, with the text that a next revision would start from. If no worker has
 * finished the job, that is the text that it keeps, if any. Only `text` has the right fields. */
bool job_view_load_revision(struct ui_request *, const char *job_no, struct job_view *out);

/* Returns the byte range of part @i, in the order of profile_parts(). */
struct span job_view_part(const struct answer *, int i);
const char *job_view_label(struct ui_request *, const struct job_view *, struct str name);
/* Returns the message of a failed check, prefixed with the label of its field in @text. */
const char *job_view_check_message(struct ui_request *, const struct job_view *,
				   const struct answer *text, const struct failed_check *);
/* Returns the value of a typed text that a check has failed on. */
const struct json_node *job_view_failed_value(struct arena *, const struct json_node *root,
					      const struct failed_check *);
/* Returns @checks of @text with one failure for each violation of the schema. */
struct failed_checks job_view_list_violations(struct ui_request *, const struct job_view *,
					      const struct answer *text,
					      struct failed_checks checks);
/* Returns a short caption for a job: the customer, and the subject or first words of the draft. */
const char *job_view_caption(struct ui_request *, const char *job_no);
/* The format of a row of a list, which has the columns of shown_text(). */
enum text_form job_view_format_of(const struct json *row);
/* Adds `excerpt` for such a row, with the matches of its `pattern`. */
void job_view_put_matches(struct ui_request *, struct template_data *out, const struct json *row);
/* Adds `heading` and `beginning` for such a row, which also has `no` and `lacks_fixed_subject`. */
void job_view_put_heading(struct ui_request *, struct template_data *out, const struct json *row);

/* Returns the job's first value of this type, or the absent string. */
struct str job_view_variable(const struct job_view *, enum variable_type);
/* Returns "invoices #1, total" for the value "invoices[0].total", and any other name as it is. */
struct str job_view_variable_label(struct ui_request *, const struct job_view *, struct str name);
bool job_view_is_subject(struct str field);
bool job_view_is_edited(const struct job_view *);
/* Whether the severity of @issue reaches the profile's threshold, or it has an open objection. */
bool job_view_is_serious(const struct job_view *, const struct json *issue);
/* Runs the profile's checks on the text, which also finds its figures. */
struct failed_checks job_view_check(struct ui_request *, const struct job_view *);

/* Adds `job_no`, `job_id`, `task`, `text_lang`, `customer` and `subject`, a form ID, and the data
 * of variables.html and private_variables.html. */
void job_view_put_request(struct ui_request *, const struct job_view *);

/* Adds the rest of the data of context.html: the constraints and the sources. */
void job_view_put_context(struct ui_request *, const struct job_view *);

/* ---- output.c ---- */

/*
 * Adds `output`, the data of output.html and figures.html. @findings is the result of
 * standing_issues(), or a job's timeline. Its `open` issues and the failed checks become `remarks`,
 * which are flagged in the text, and the quotes of its disputes get passages to link to.
 * Departures from the text @known are marked, and an editor's fields are filled from @typed. All
 * three may be NULL.
 */
void job_view_put_output(struct ui_request *, const struct job_view *, struct failed_checks,
			 const struct json *findings, const struct answer *known,
			 const struct answer *typed);

/* ---- remarks.c ---- */

/* The numbers that the page gives to some of its issues, in ascending order. */
struct issue_numbers {
	int *no;
	int n;
};

/* Returns the serious ones among the open @issues that have a passage which @edit still has. */
struct issue_numbers job_view_unchanged_issues(struct ui_request *, const struct job_view *,
					       const struct json *issues,
					       const struct answer *edit);

/* ---- output_values.c ---- */

/* Adds the form of a typed text with its @checks, and the open @issues of the job's draft. */
void job_view_put_form(struct ui_request *, const struct job_view *, const struct json *issues,
		       const struct answer *text, struct failed_checks checks);

/* ---- job_view.c ---- */

struct shown_variable {
	struct str name, value;
	bool is_private;
	struct str formula; /* absent unless the profile computes it */
};

/* Adds the data of variables.html, with a table for each list. job_view_put_request() calls it.
 * The view is NULL for an unfinished job. */
void job_view_put_variables(struct ui_request *, const struct job_view *,
			    const struct shown_variable *, int n);

#endif
