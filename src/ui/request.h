/*
 * ui/request.h - one request of a known reviewer, as the code of a page sees it.
 *
 * A page queries the database, adds its data, and ends with request_page() or request_redirect(). It need not
 * test for database errors: after one, every later query gives NULL, and the reviewer gets an error
 * page. Requests run in threads. All that these functions return lives until the request ends.
 */
#ifndef UI_REQUEST_H
#define UI_REQUEST_H

#include "base/http_status.h"
#include "base/server/site.h"
#include "db/query.h"
#include "loop/job.h"
#include "ui/ui.h"

enum { PAGE_BYTES_MAX = 64 << 20, VERSION_BYTES = 6 };

/* What requests share. It is constant; the pool and the tallies have their own locks. */
struct ui {
	struct ui_setup setup;
	struct arena *a;
	struct site *site;
	struct pool *pool;
	struct count_cache *count_cache;
	struct json *translations; /* static/translations.json */
	struct str version;	   /* a hash of the style sheet and the script */
	struct str key;		   /* the secret from which form tokens are made */
	bool may_change_batches;   /* the login may change batches */
};

struct ui_request {
	const struct ui *ui;
	struct exchange *exchange;
	struct arena *a;
	struct pg *pg;
	const char *reviewer;
	enum language language; /* of the page */
	const char *reads;	/* the browser's languages as an SQL array; NULL means all */
	struct json_out data;	/* writes the members of the object that the template gets */
	bool failed;
	struct document *documents; /* the query results, which request.c frees */
	const struct json *counts;  /* queue.c keeps the sizes of the queue here */
};

/* Returns a field of the form or the query, or NULL if it is missing or empty. */
const char *request_field(const struct ui_request *, const char *name);
/* The same, but they also return NULL unless it is a number from 0 to @max, or a UUID. */
const char *request_number(const struct ui_request *, const char *name, int64_t max);
const char *request_uuid(const struct ui_request *, const char *name);

/* Runs a query that gives one JSON value. Returns NULL for no row, for SQL's null, and on error. */
#define request_query(request, sql, ...)                                                           \
	request_query_params((request), (sql), (const char *[]){__VA_ARGS__},                      \
			     sizeof((const char *[]){__VA_ARGS__}) / sizeof(const char *))
const struct json *request_query_params(struct ui_request *, const char *sql,
					const char *const *param, int n);
/* Parses JSON that we or the database made. Returns NULL if @text is absent, and on error. */
const struct json *request_parse(struct ui_request *, struct str text);
/* Logs the error. The reviewer will get the error page. */
void request_fail(struct ui_request *, const struct err *);

/* Adds a string to the data. NULL becomes null. */
void request_put(struct ui_request *, const char *name, const char *text);
/* Adds a new `decision_id`, by which the database knows a form that is sent twice. */
void request_put_form_id(struct ui_request *);
/* Adds the help on keys: pairs of a key and English words. NULL ends them. */
void request_put_keys(struct ui_request *, const char *const *pairs);
/* Adds what the reviewer wrote in the form, for a page that does not show that form again. */
void request_put_typed(struct ui_request *);

/* These answer with TEMPLATE.html: as a fragment, or as a whole page with its navigation. */
void request_fragment(struct ui_request *, int status, const char *template);
void request_page(struct ui_request *, int status, const char *template, const char *title);
/* Answers with a page of one sentence. It drops the data that was added before. */
void request_error_page(struct ui_request *, int status, const char *sentence);
void request_bad_form(struct ui_request *);
void request_redirect(struct ui_request *, const char *location);
/* Returns @link with one more query argument, or as it is if @value is NULL. */
const char *request_link(struct ui_request *, const char *link, const char *name,
			 const char *value);

/* Calls @handle with a new request and a database connection. A POST must have the right token. */
void request_run(const struct ui *, struct exchange *, void (*handle)(struct ui_request *));

/* ---- translations.c ---- */

/* Sets `language` and `reads` by Accept-Language. */
void choose_language(struct ui_request *);
/* Returns the translation of @english, or @english itself. */
const char *find_translation(const struct json *translations, enum language, const char *english);
/* Returns the entry for @name in a table of translations.json such as "reasons", or @name itself. */
const char *translate_name(const struct ui_request *, const char *table, const char *name);
/* Why a review was escalated: the entry in "reasons", or else the stop reason's own sentence. */
const char *translate_stop_reason(const struct ui_request *, struct str name);
/* Translates, and fills the holes: tr(req, "{n} of {total}", "n", "1", "total", "9", NULL). */
const char *tr(struct ui_request *, const char *english, ...) __attribute__((sentinel));
const char *format_count(struct ui_request *, int64_t); /* 1,234 */
const char *join_sentences(struct ui_request *, const char *first_sentence,
			   const char *second_sentence);

#endif
