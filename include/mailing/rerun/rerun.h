/*
 * mailing/rerun/rerun.h - replaces a batch's unreleased jobs with revisions under other profile
 * versions. Under `once_per: change`, it can instead repair the released outputs of a source.
 *
 * rerun_record() commits the request. The command and the workers then call rerun_advance() until
 * the rerun has ended. It needs nothing but the database, so any of them can be killed at any time.
 * sql/routines/batches/reruns.sql has the rules for a batch whose rerun is unfinished.
 *
 * The functions block, and fail like pg_query(). After a failure, close the connection.
 */
#ifndef RERUN_RERUN_H
#define RERUN_RERUN_H

#include "core/record/row.h"
#include "io/config/profiles.h"
#include "io/db/pg/pg.h"

struct rerun_request {
	const char *batch;     /* NULL: the reviews with `reason`, with or without a batch */
	const char *reason;    /* only the reviews with this stop reason; NULL: all */
	bool includes_started; /* also the unfinished jobs that have a response */
	bool from_scratch;
	const char *actor; /* may be NULL */

	const char *source; /* instead of all those: its released outputs; may be NULL */
	const char *budget; /* of their new batch, in millionths of a dollar; may be NULL */
};

/* What a rerun counts, by the names that the database and `rerun --json` use. */
/* clang-format off */
#define RERUN_COUNTS(X) \
	/* The jobs that are replaced. */ \
	X(held) X(reviews) X(waiting) X(released) \
	/* The others: just decided, rejected by the profile, or begun earlier. */ \
	X(overtaken) X(invalid) X(started) \
	/* Released outputs that stay: they pass, or have a newer row or job. */ \
	X(passed) X(outdated) \
	/* Each text of a replaced job is in one of these. */ \
	X(unchanged) X(standard_text) X(repaired) X(critiqued) X(rewritten) \
	X(edits_kept)           /* among the unchanged ones */ \
	X(edits_discarded)      /* among those that are filled in or rewritten */ \
	X(to_review)            /* outputs that need a person's decision afterward */ \
	X(to_review_if_changed) /* approved outputs that need one if the critic objects */ \
	X(approved_changed)     /* outputs that keep their approval with other fixed text */ \
	X(cost_micro_usd)       /* of the calls that the texts will probably need */
/* clang-format on */
#define X(name) COUNT_##name,
enum rerun_count { RERUN_COUNTS(X) N_RERUN_COUNTS };
#undef X
extern const char *const rerun_count_names[];

/* From RERUN_FINISHED on, it has ended. */
enum rerun_state {
	RERUN_ADVANCING,
	RERUN_WAITING, /* only for decisions that can still be undone */
	RERUN_BLOCKED, /* no worker settles those, or the batch is paused after lost commits */
	RERUN_FINISHED,
	RERUN_SUPERSEDED, /* a later rerun has taken over */
	RERUN_CANCELED,	  /* with its batch */
};

struct rerun_status {
	enum rerun_state state;
	int64_t n_examined, n_jobs; /* of the pending jobs */
	int64_t count[N_RERUN_COUNTS];
};

/* Who calls the functions below. */
struct rerun_client {
	struct pg *pg;
	const struct settings *settings;
	/* Gets each job that the profile rejects, and a message that may quote it. May be NULL. */
	void (*rejected)(struct str id, const char *why);
	bool goes_on; /* with the next chunk, so that workers need not */
};

/* Says what the request would do with the current @profiles, and changes nothing. If n_examined is
 * less than n_jobs, the counts are extrapolated from a sample. */
enum status rerun_forecast(const struct rerun_client *, struct profiles *,
			   const struct rerun_request *, struct rerun_status *out,
			   struct err *err) MUST_CHECK;

/* Commits the current versions of the jobs' profiles and the request, and sets *rerun_no. For a
 * source, it sets the request's batch to a new one, in @a. */
enum status rerun_record(struct arena *a, const struct rerun_client *, const struct profiles *,
			 struct rerun_request *, int64_t *rerun_no, struct err *err) MUST_CHECK;

/* Does the next chunk of a rerun in one transaction, if there is one. It waits for the lock of the
 * batch, and leaves that free for a moment afterward. *out has the counts of all chunks.
 * @versions comes from profiles_new(), and caches the parsed profiles of this rerun alone. */
enum status rerun_advance(const struct rerun_client *, struct profiles *versions, int64_t rerun_no,
			  struct rerun_status *out, struct err *err) MUST_CHECK;

/* Adds an item to the array that the query rerun_jobs takes. The sealed @row, whose message has the
 * content_sha() @sha, replaces job @old_no, in a lane of this @rank (settings_topic_rank()). */
void rerun_put_revision(struct arena *scratch, struct json_out *, int64_t old_no,
			const struct job_row *row, const uint8_t sha[SHA_BYTES], int rank);

#endif
