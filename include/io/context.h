/*
 * io/context.h - what an operation works with: memory, settings, profiles and a database.
 *
 * Operations such as `submit` and `export` block, and need no event loop. Whatever a function of
 * this header returns belongs to the context, and is freed by context_release().
 *
 * An operation that cannot go on calls context_fail(), and so does every function here that fails.
 * Control then returns to the innermost context_try(), as with PostgreSQL's ereport(). The steps of
 * an operation therefore need no error handling, and its caller still gets the error as a value.
 */
#ifndef IO_CONTEXT_H
#define IO_CONTEXT_H

#include "base/os/progress.h"
#include "io/config/profiles.h"
#include "io/db/query.h"

#include <setjmp.h>

/* How an operation ended. 64 and above follow <sysexits.h>, and the man page describes each. */
enum {
	EXIT_DONE = 0,
	EXIT_NO = 1,	 /* a negative result */
	EXIT_PAUSED = 3, /* the batch is paused, or a spending cap was reached */
	EXIT_USAGE = 64,
	EXIT_DATA = 65,
	EXIT_UNAVAILABLE = 69,
	EXIT_SOFTWARE = 70,
	EXIT_IO = 74,
	EXIT_TEMPORARY = 75,
	EXIT_CONFIG = 78,
};

/* What an operation is doing. The table in context.c has the statuses of its failed queries. */
enum activity {
	ACTIVITY_REQUEST,    /* passing on the user's request, which a routine may refuse */
	ACTIVITY_READ,	     /* reading, so a refusal is never the user's mistake */
	ACTIVITY_ERASE,	     /* erasing, which needs a login of its own */
	ACTIVITY_REPEATABLE, /* work that a scheduler should start again */
	ACTIVITY_JUDGE,	     /* the same, but only a lost connection is temporary */
};

struct failure {
	int status;	     /* an EXIT_ value; EXIT_DONE if nothing has failed */
	const char *code;    /* as in struct err; may be NULL */
	const char *message; /* NULL if the causes went to the reporter */
};

struct context {
	/* The caller sets these. */
	const char *name; /* of the operation, such as "batch release" */
	struct arena *a;
	struct settings settings;
	const char *settings_path; /* the file that the user has named, or NULL */
	const char *actor; /* who asks; several people may share a database login; may be NULL */
	struct progress progress;
	bool is_served; /* by the web UI, which lends `pg`; stdin and stderr are not the user's */
	/* Takes each line for a person that is no part of the result, such as a warning. */
	void (*report)(struct context *, const char *line);

	/* An operation sets these as it goes, for the case that it fails. */
	enum activity activity;	 /* at first ACTIVITY_REQUEST */
	const char *consequence; /* precedes the error, as in "nothing was sent"; may be NULL */
	struct err err;		 /* for the calls whose status goes to context_check() */

	struct pg *pg;		   /* NULL before context_connect() */
	struct profiles *profiles; /* NULL before context_profiles() */
	struct failure failure;

	/* These are private to context.c. */
	jmp_buf *handler;
	struct pg *watcher;	   /* asks what `pg` is waiting for; NULL until that is slow */
	struct str awaited;	   /* its last answer */
	struct result *results;	   /* of queries */
	struct pg_rows *loop_rows; /* the last result of context_loop_rows() */
};

/* Frees all that the context owns, including its arena. An open transaction is rolled back. */
void context_release(struct context *);

/* ---- errors ---- */

/* Returns the result of @work or, if that calls context_fail(), ctx->failure.status. Resources that
 * must not outlive a failure belong in @state, where the caller can free them. */
int context_try(struct context *, int (*work)(struct context *, void *state), void *state);

/* Sets ctx->failure, and leaves the innermost context_try(). Do not call it from a library's
 * callback, or while a producer has messages queued or a model call is in flight. */
[[noreturn]] void context_fail(struct context *, int status, const char *format, ...)
	PRINTF_LIKE(3, 4);
/* The same with the text and the code of @err. */
[[noreturn]] void context_fail_with(struct context *, int status, const struct err *);
/* The same with a text and a code, for which the web UI has a sentence of its own. */
#define context_refuse(ctx, status, code, text)                                                    \
	context_raise((ctx), (struct failure){(status), (code), (text)})
/* The same with a failure that an inner context_try() has caught, or that has no message. */
[[noreturn]] void context_raise(struct context *, struct failure);

/* Fails with ctx->err unless @status, the result of work on ctx->pg, is ST_OK. */
void context_check(struct context *, enum status status);

/* Passes a line to the reporter. */
void context_note(struct context *, const char *format, ...) PRINTF_LIKE(2, 3);
/* Reports an error as "draftmill NAME: consequence: text", for an operation that goes on. */
void context_error(struct context *, const char *text);
/* Returns a collector that passes each error in a file to the reporter. */
struct diagnostics context_diagnostics(struct context *);

/* Lets a person at a terminal decline, after the caller has reported a warning. It then fails with
 * @consequence, such as "nothing was released". Elsewhere it does nothing. Returns whether a person
 * has agreed. */
bool context_confirm(struct context *, const char *consequence);

/* Fails if @batch, which may be NULL, names an evaluation. */
void context_refuse_evaluation(struct context *, const char *batch);

/* ---- settings and profiles ---- */

/* Sets ctx->settings, and applies those that concern the whole process, such as the log level. The
 * parameters are as in settings_read(). */
void context_read_settings(struct context *, const char *path, const struct flag *, int n_flag);

/* Sets ctx->profiles. If @only names a profile, errors in the others are ignored. With "", the
 * errors in all profiles are ignored. */
void context_profiles(struct context *, const char *only);
/* The same, but returns false after reporting the errors. */
[[nodiscard]] bool context_try_profiles(struct context *, const char *only);
/* If errors in the profile @name were ignored in that way, reports them and fails. */
void context_refuse_invalid_profile(struct context *, struct str name);

/* ---- the database ---- */

/* Returns ctx->pg, after connecting if necessary. */
struct pg *context_connect(struct context *);

/* These connect if necessary, and run a query with the given parameters, of which NULL is SQL's
 * NULL. They return its one JSON value, or its rows. Results accumulate, except that each call of
 * context_loop_rows() frees the result of the previous one, and context_execute() keeps none. */
#define context_query(ctx, sql, ...) context_query_params((ctx), (sql), QUERY_PARAMS(__VA_ARGS__))
#define context_rows(ctx, sql, ...) context_rows_params((ctx), (sql), QUERY_PARAMS(__VA_ARGS__))
#define context_loop_rows(ctx, sql, ...)                                                           \
	context_loop_params((ctx), (sql), QUERY_PARAMS(__VA_ARGS__))
#define context_execute(ctx, sql, ...)                                                             \
	context_execute_params((ctx), (sql), QUERY_PARAMS(__VA_ARGS__))
const struct json *context_query_params(struct context *, const char *sql, const char *const *param,
					int n);
const struct pg_rows *context_rows_params(struct context *, const char *sql,
					  const char *const *param, int n);
const struct pg_rows *context_loop_params(struct context *, const char *sql,
					  const char *const *param, int n);
void context_execute_params(struct context *, const char *sql, const char *const *param, int n);
/* Runs statements without parameters or results, such as SQL(begin). */
void context_script(struct context *, const char *sql);

/* Takes ownership of a JSON document, and returns it. */
const struct json *context_keep(struct context *, struct json *);

#endif
