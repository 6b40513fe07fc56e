/*
 * ui/visit.h - one request of a known reviewer, as the code of a page sees it.
 *
 * A page queries the database, adds its data, and ends with visit_page() or visit_go(). It need not
 * test for database errors: after one, every later query gives NULL, and the reviewer gets an error
 * page. Visits run in threads. All that these functions return lives until the visit ends.
 */
#ifndef UI_VISIT_H
#define UI_VISIT_H

#include "base/http_status.h"
#include "base/server/site.h"
#include "db/ask.h"
#include "loop/job.h"
#include "ui/ui.h"

enum { PAGE_BYTES_MAX = 64 << 20, VERSION_BYTES = 6 };

/* What visits share. It is constant; the pool and the tallies have their own locks. */
struct desk {
	struct ui_setup setup;
	struct arena *a;
	struct site *site;
	struct pool *pool;
	struct tallies *tallies;
	struct json *words; /* static/words.json */
	struct str version; /* a hash of the style sheet and the script */
	struct str key;	    /* the secret from which form tokens are made */
	bool may_steer;	    /* the login may change batches */
};

struct visit {
	const struct desk *desk;
	struct exchange *exchange;
	struct arena *a;
	struct pg *pg;
	const char *reviewer;
	enum language language; /* of the page */
	const char *reads;	/* the browser's languages as an SQL array; NULL means all */
	struct json_out data;	/* writes the members of the object that the template gets */
	bool failed;
	struct document *documents; /* the query results, which visit.c frees */
	const struct json *tally;   /* queue.c keeps the sizes of the queue here */
};

/* Returns a field of the form or the query, or NULL if it is missing or empty. */
const char *visit_field(const struct visit *, const char *name);
/* The same, but they also return NULL unless it is a number from 0 to @max, or a UUID. */
const char *visit_number(const struct visit *, const char *name, int64_t max);
const char *visit_uuid(const struct visit *, const char *name);

/* Runs a query that gives one JSON value. Returns NULL for no row, for SQL's null, and on error. */
#define visit_ask(visit, sql, ...)                                                                 \
	visit_query((visit), (sql), (const char *[]){__VA_ARGS__},                                 \
		    sizeof((const char *[]){__VA_ARGS__}) / sizeof(const char *))
const struct json *visit_query(struct visit *, const char *sql, const char *const *param, int n);
/* Parses JSON that we or the database made. Returns NULL if @text is absent, and on error. */
const struct json *visit_parse(struct visit *, struct str text);
/* Logs the error. The reviewer will get the error page. */
void visit_fail(struct visit *, const struct err *);

/* Adds a string to the data. NULL becomes null. */
void visit_put(struct visit *, const char *name, const char *text);
/* Adds a new `decision_id`, by which the database knows a form that is sent twice. */
void visit_put_form_id(struct visit *);
/* Adds the help on keys: pairs of a key and English words. NULL ends them. */
void visit_put_keys(struct visit *, const char *const *pairs);
/* Adds what the reviewer wrote in the form, for a page that does not show that form again. */
void visit_put_written(struct visit *);

/* These answer with TEMPLATE.html: as a fragment, or as a whole page with its navigation. */
void visit_piece(struct visit *, int status, const char *template);
void visit_page(struct visit *, int status, const char *template, const char *title);
/* Answers with a page of one sentence. It drops the data that was added before. */
void visit_trouble(struct visit *, int status, const char *sentence);
void visit_bad_form(struct visit *);
void visit_go(struct visit *, const char *location);
/* Returns @link with one more query argument, or as it is if @value is NULL. */
const char *visit_link(struct visit *, const char *link, const char *name, const char *value);

/* Calls @handle with a new visit and a database connection. A POST must have the right token. */
void visit_run(const struct desk *, struct exchange *, void (*handle)(struct visit *));

/* ---- words.c ---- */

/* Sets `language` and `reads` by Accept-Language. */
void words_choose(struct visit *);
/* Returns the translation of @english, or @english itself. */
const char *words_find(const struct json *words, enum language, const char *english);
/* Returns the entry for @name in a table of words.json such as "reasons", or @name itself. */
const char *words_entry(const struct visit *, const char *table, const char *name);
/* Why a case was escalated: the entry in "reasons", or else the stop reason's own sentence. */
const char *words_reason(const struct visit *, struct str name);
/* Translates, and fills the holes: say(v, "{n} of {total}", "n", "1", "total", "9", NULL). */
const char *say(struct visit *, const char *english, ...) __attribute__((sentinel));
const char *say_number(struct visit *, int64_t); /* 1,234 */
const char *say_both(struct visit *, const char *first_sentence, const char *second_sentence);

#endif
