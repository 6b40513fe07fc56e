/*
 * ui/format.h - formats a value for the reader's language. Templates name these formats:
 *
 *	count      1234                     1,234
 *	usd        dollars, as in commands  $1,200.00, $0.03, $0.011
 *	percent    a fraction               71.3%
 *	points     a change in a fraction   +12.5
 *	duration   seconds                  3.1 s, 19 h
 *	date       RFC 3339, or YYYY-MM-DD  Dec 14, with the year unless it is the current one
 *	time       RFC 3339                 Dec 14, 15:02; all times are UTC
 *	clock      RFC 3339                 15:02:41
 *	language   an ISO 639 code          German
 *	url        a string                 percent-encoded, for a query parameter
 *	login      a database login         " (ana)", or nothing for one of draftmill's own roles
 *	words      a name such as pay_by    pay by
 *	quote      part of the job's draft  without its Markdown
 *	row_error  variables.due: is empty  due: is empty
 *	job/jobs   a number                 the first word for 1, else the second
 *
 * Any other name is a table in translations/, such as `batch_states`. A value that the table lacks
 * is shown as `words`.
 */
#ifndef UI_FORMAT_H
#define UI_FORMAT_H

#include "request.h"

/* Returns plain text, which is empty if the value has the wrong type. @text ends with a NUL. */
struct str format_value(struct ui_request *, const char *format, struct str text, bool is_number);
struct str format_url(struct ui_request *, struct str);
struct str format_words(struct ui_request *, struct str name);

#endif
