/*
 * io/db/trail/commit.h - one group commit: turns its writes into the rows of statements, and the
 * statements' results into the result of each write. trail.c decides what is sent, and when.
 *
 *	commit_build() --> commit_send() --> commit_read_result() for each statement
 *
 * A commit that is sent again is also built again. The struct is reused for the next commit.
 */
#ifndef DB_TRAIL_COMMIT_H
#define DB_TRAIL_COMMIT_H

#include "statements.h"
#include "write.h"

enum { COMMIT_WRITES = 1024 };

struct versions { /* by their hashes */
	uint8_t (*sha)[SHA_BYTES];
	int n, cap;
};

struct commit {
	int64_t worker_id;
	struct write *write[COMMIT_WRITES];
	int n_write;
	bool is_retry;	   /* it may have been committed already */
	bool step_differs; /* the retry found one of its steps stored with another hash */

	/* Only commit.c uses the rest. */
	struct statements *sql;
	struct arena *arena; /* for rows and results; it lasts until the next commit_build() */
	/* Results refer to a row by its position in one of these lists. */
	struct write *intake[COMMIT_WRITES], *dead_letter[COMMIT_WRITES], *follow[COMMIT_WRITES];
	const struct daily_batch *daily[COMMIT_WRITES]; /* one for each mapping */
	struct grant_row **grant;
	int n_intake, n_dead_letter, n_follow, n_daily, n_grant, cap_grant;

	/* These outlast a commit. */
	struct versions
		stored; /* profiles and model sets; the last n_new are only in this commit */
	int n_new;
	struct versions retired; /* they have failed a commit; retirement is final */
};

void commit_init(struct commit *zeroed);
void commit_release(struct commit *); /* frees its writes too */

/* Collects the rows of all its writes. Grants may be added afterward. */
void commit_build(struct commit *);
void commit_add_grant(struct commit *, struct grant_row *);
/* For @n_commits, see statements_send(). */
void commit_send(struct commit *, struct pg *, int64_t n_commits);
/* Reads the result of the next statement. @rows is NULL if the transaction has failed. */
void commit_read_result(struct commit *, const struct pg_rows *rows);
void commit_succeeded(struct commit *);

/* These two take the version, in hex, for which the server has rolled the commit back. The first
 * marks its jobs as locked out, and the second leaves them out whenever a commit is built. */
void commit_profile_locked(struct commit *, const char *version);
void commit_profile_retired(struct commit *, const char *version);
/* The server has rolled the commit back for ending_obstacles(). This marks the writes that a retry
 * has found them for: a locked one as locked out, and a blocked one to be left out. */
void commit_endings_refused(struct commit *);

#endif
