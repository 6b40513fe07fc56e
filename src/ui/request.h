/*
 * ui/request.h - the context of one authenticated request, as a page handler sees it.
 *
 * A handler queries the database, adds template data, and ends with request_page() or
 * request_redirect(). It does not need to check for database errors: after an error, every query
 * returns NULL and the reviewer gets an error page. Each request runs in its own thread. Everything
 * that these functions return lives until the request ends.
 */
#ifndef UI_REQUEST_H
#define UI_REQUEST_H

#include "base/format/http_status.h"
#include "base/format/template.h"
#include "base/server/http_server.h"
#include "core/job/job.h"
#include "io/db/query.h"
#include "ui/ui.h"

struct context;
struct page; /* these two are in pages.h */
struct route;

enum { PAGE_BYTES_MAX = 64 << 20, VERSION_BYTES = 6 };

/* State shared by all requests. It is read-only; the pool and the cache have their own locks. */
struct ui {
	struct ui_setup setup;
	struct arena *a;
	struct http_server *server;
	struct pool *reviewer_pool;
	struct pool *operator_pool; /* NULL: it serves reviewers only */
	struct count_cache *count_cache;
	struct uploads *uploads;
	struct json *translations; /* an array of the files in translations/ */
	struct str version;	   /* a hash of the style sheet and the script */
	struct str root;   /* precedes every path in a browser, and may be empty; see access.c */
	struct str key[2]; /* the secrets that CSRF tokens are derived from, by is_operator */
};

struct ui_request {
	const struct ui *ui;
	struct http_exchange *exchange;
	struct arena *a;
	struct pg *pg;
	const struct page *page;    /* NULL: the path is unknown */
	const char *reviewer;	    /* the user's name */
	bool is_operator;	    /* `pg` has the operator's login */
	enum language language;	    /* of the page */
	const char *reads;	    /* the browser's languages as an SQL array; NULL means all */
	struct template_data *data; /* the root of what the template sees; it copies its values */
	struct template_room room;  /* that is left for it */
	bool is_markdown;	    /* the format of the page's job */
	bool failed;
	bool is_too_large;	     /* that is why it has failed */
	struct document *documents;  /* the query results, which request.c frees */
	struct operation *operation; /* see request_context() */
	const struct json *counts;   /* the queue counts, cached by queue.c */
};

/* Returns a form field or query parameter, or NULL if it is missing or empty. */
const char *request_field(const struct ui_request *, const char *name);
/* Like request_field(), for the name of a batch; see content_clean_batch(). */
const char *request_batch(const struct ui_request *, const char *name);
/* Like request_field(), but the value must be an integer from 0 to @max, a UUID, or a date such as
 * 2026-12-31. */
const char *request_number(const struct ui_request *, const char *name, int64_t max);
const char *request_uuid(const struct ui_request *, const char *name);
const char *request_date(const struct ui_request *, const char *name);

/* Runs a query that returns one JSON value. Returns NULL for no rows, SQL NULL, or an error. */
#define request_query(request, sql, ...)                                                           \
	request_query_params((request), (sql), QUERY_PARAMS(__VA_ARGS__))
const struct json *request_query_params(struct ui_request *, const char *sql,
					const char *const *param, int n);
/* Like request_query(), for a routine that may refuse. A refusal is not an error: *refusal becomes
 * a sentence for a notice on the page, and later queries still run. Otherwise it becomes NULL. */
#define request_try(request, refusal, sql, ...)                                                    \
	request_try_params((request), (refusal), (sql), QUERY_PARAMS(__VA_ARGS__))
const struct json *request_try_params(struct ui_request *, const char **refusal, const char *sql,
				      const char *const *param, int n);
/* Parses trusted JSON. Returns NULL if @text is absent or invalid. */
const struct json *request_parse(struct ui_request *, struct str text);
struct str request_json_text(struct ui_request *, const struct json *);
/* Logs the error. The reviewer will get the error page. */
void request_fail(struct ui_request *, const struct err *);
/* The same for a response that is too large, which is no fault of the database. */
void request_fail_too_large(struct ui_request *, const char *reason);

/* Returns a new context for an operation that the command line shares. It has the request's
 * connection and user. This frees the previous one, with its results. */
struct context *request_context(struct ui_request *, const char *name);
/* Returns a sentence for a notice if that operation was refused, and otherwise NULL. Any other
 * failure goes to request_fail(). */
const char *request_refusal(struct ui_request *);

/* These are short for template_add_chars() and template_add_json() on the root of the data. */
void request_put(struct ui_request *, const char *name, const char *text);
void request_put_json(struct ui_request *, const char *name, const struct json *);
/* Adds a new `decision_id`, which makes submitting the form idempotent. */
void request_put_form_id(struct ui_request *);
/* Adds the text that the reviewer typed, for a page that does not show the form again. */
void request_put_typed(struct ui_request *);

/* Respond with TEMPLATE.html, either as a fragment or as a full page with navigation. */
void request_fragment(struct ui_request *, int status, const char *template);
void request_page(struct ui_request *, int status, const char *template, const char *title);
/* Responds with a one-sentence error page, discarding any data that was added before. */
void request_error_page(struct ui_request *, int status, const char *sentence);
void request_bad_form(struct ui_request *);
void request_redirect(struct ui_request *, const char *location);
/* Returns @link with a query parameter appended, or unchanged if @value is NULL. */
const char *request_link(struct ui_request *, const char *link, const char *name,
			 const char *value);

/* Calls the route's handler with a new request, and a database connection that has the user's role.
 * A POST needs a valid CSRF token. */
void request_run(const struct ui *, struct http_exchange *, const struct page *,
		 const struct route *);

/* ---- translations.c ---- */

/* Sets `language` and `reads` from the Accept-Language header. */
void choose_language(struct ui_request *);
/* Returns the translation of @english, or @english itself. */
const char *translate(const struct ui_request *, const char *english);
/* Returns the entry for @name in a table of translations/, such as "reasons", or else @name. */
const char *translate_name(const struct ui_request *, const char *table, const char *name);
/* The same for the code of an error, which may be NULL. Returns NULL if the table has no text for
 * it in the request's language. */
const char *translate_code(const struct ui_request *, const char *table, const char *code);
/* Turns an error into a sentence: the entry for @code in "errors", or else @message itself. */
const char *translate_error(struct ui_request *, const char *code, const char *message);
/* Explains an escalation: the entry in "reasons", or else the stop reason's description. */
const char *translate_stop_reason(const struct ui_request *, struct str name);
/* Translates and fills placeholders: tr(req, "{n} of {total}", "n", "1", "total", "9", NULL). */
const char *tr(struct ui_request *, const char *english, ...) __attribute__((sentinel));
const char *format_count(struct ui_request *, int64_t); /* 1,234 */
const char *join_sentences(struct ui_request *, const char *first_sentence,
			   const char *second_sentence);

#endif
