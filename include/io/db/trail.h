/*
 * io/db/trail.h - a worker's writes to the audit trail. The same transactions maintain the work
 * queue, the intake offsets and the budget grants.
 *
 * Writes are queued and committed in groups, with one transaction in flight at a time. Each begins
 * with the fence. A write is retried until it is stored or rejected, so callers never see an
 * outage.
 *
 * Rows are borrowed until the write's callback runs, unless a function says otherwise. A job may
 * have only one write queued.
 */
#ifndef DB_TRAIL_H
#define DB_TRAIL_H

#include "base/core/err.h"
#include "base/os/reactor.h"
#include "core/record/step_rows.h"
#include "io/db/parking.h"
#include "io/kafka/bookmark.h"

struct trail;

enum stored {
	STORED,
	STORED_DUPLICATE,  /* the same job, or the same dead letter, is already stored */
	STORED_CONFLICT,   /* a job with this identity but different content exists */
	STORED_RETIRED,	   /* the job is new, but its profile version is retired */
	STORED_REFUSED,	   /* the job is new, but `submit` would not have accepted it */
	STORED_SOURCELESS, /* its id keeps the empty source, so it must be stored under that */
	STORED_FOLLOWS,	   /* the job is new, but must name another previous revision */
	STORED_MOVED,	   /* the job is new, but must be stored with another batch or hold */
	STORED_KEEPS,	   /* the job is new, but must start from another text, or from none */
	STORED_SUPERSEDED, /* the job is new, but must be stored as superseded by a newer one */
	STORED_CANCELED,   /* the job is new, but must be stored as canceled */
	STORED_PAUSED,	   /* the job is new, but must be stored without a step */
	STORED_BLOCKED,	   /* the step would release the job, so its outcome must be `withheld` */
	STORED_REJECTED,   /* PostgreSQL rejected the data; nothing was stored */
};

/* The verdicts of place_jobs() in SQL that refuse a job. */
enum refusal {
	REFUSED_reserved,
	REFUSED_erased,
	REFUSED_other_profile,
	REFUSED_batch_canceled,
	REFUSED_escapes_hold,
	REFUSED_escapes_budget,
	REFUSED_later_day,
	REFUSED_invalid_source,
	REFUSED_erased_subject,
};

/* The actions of follow_event() in SQL. */
enum followed {
	FOLLOWED_IGNORED,
	FOLLOWED_UNCHANGED,
	FOLLOWED_CANCELED,
	FOLLOWED_STORE,
	FOLLOWED_COMPARE,
	FOLLOWED_STOPPED,
	FOLLOWED_COMPARE_OUTPUT,
};

/* Details of a write's result, valid only during the callback. */
struct stored_detail {
	int64_t first_job_no;	      /* CONFLICT, DUPLICATE: the job that has the identity */
	uint8_t first_sha[SHA_BYTES]; /* CONFLICT: the hash of that job's content */
	const char *sqlstate, *text;  /* REJECTED: the server's error */
	struct str profile_json;      /* from trail_find_profile(); absent if not found */
	int64_t profile_stored_ms;    /* Unix time */
	enum refusal refusal;	      /* REFUSED */
	struct str batch;	      /* MOVED, or from trail_open_batch() unless rejected */
	bool is_batch_held;	      /* likewise */
	struct str current_text;      /* KEEPS: for current_text_read(), or absent */
	bool is_rejection;	      /* KEEPS: that is the rejection of an earlier revision */
	int64_t previous_revision;    /* FOLLOWS: as in struct placement */
	enum followed followed;	      /* from trail_follow(), unless rejected */
	int64_t revision;	      /* FOLLOWED_STORE, which also sets the batch and the hold */
	int64_t compared_no;	      /* the job with the unsent email or the output, */
	struct str compared_job;      /* and its text_to_load() in SQL */
};

/* Runs once for each write, from the event loop. It never runs inside the call that queued it. */
typedef void stored_fn(void *owner, enum stored, const struct stored_detail *why);

struct trail_events {
	/* The worker was declared dead. Nothing more will be stored. */
	void (*fenced)(void *owner, const char *why);
	/* An offset from trail_offset() was committed. */
	void (*offset_stored)(void *owner, struct str topic, int32_t partition,
			      int64_t next_offset);
	/* A commit has succeeded, @ms after it was sent. May be NULL. */
	void (*committed)(void *owner, int64_t ms);
};

/* With a NULL @conninfo, as in `draftmill try`, each write is acknowledged and nothing is kept. */
struct trail *trail_open(struct reactor *, const char *conninfo, const struct trail_events *,
			 void *owner);
/* Tells it how many jobs the worker can run, which limits how many of them wait for a commit. */
void trail_set_capacity(struct trail *, int64_t n_jobs);
/* Connects and begins to write. @worker_id comes from the coordinator. */
void trail_start(struct trail *, int64_t worker_id);
int64_t trail_worker_id(const struct trail *);
/* How many group commits the database has acknowledged. */
int64_t trail_n_commits(const struct trail *);
/* If false, do not start model calls, because their responses could not be stored. */
bool trail_is_up(const struct trail *);
/* Drops the connection and opens another. Every write is kept, and is retried. */
void trail_reconnect(struct trail *, const char *why);
/* How long the current commit has been pending, including retries; 0 until that is 3 s. */
int64_t trail_stalled_ms(const struct trail *);
bool trail_is_idle(const struct trail *);      /* nothing is queued or in flight */
bool trail_is_backed_up(const struct trail *); /* so much is queued that intake should pause */
/* Must not be called from a callback. Callbacks of queued writes never run. Accepts NULL. */
void trail_free(struct trail *);

/* What a worker knows or assumes about a new job, for place_jobs() in SQL. */
struct placement {
	bool needs_hold;	   /* its message, its profile or its day asks for one */
	bool has_profile_source;   /* the one that its profile gives to submitted rows */
	bool knows_rejection;	   /* it starts from the rejection of an earlier revision */
	struct str default_source; /* campaign, batch or invalid; absent: it needed no default */
	struct str past_day;	   /* that its message names; absent: none, or today */
	int64_t previous_revision; /* of its id; -1: none */
	int64_t sent_ms;	   /* the timestamp of its record */
};

struct intake {
	const struct job_row *job;
	struct placement placement;
	uint8_t key[UUID_BYTES];       /* job_key() */
	bool is_stopped;	       /* its first step ends it as superseded or canceled */
	int64_t kept_from;	       /* the job whose text it was planned from; 0: none */
	const struct step_rows *first; /* may end the job; NULL: its batch is paused */
	const struct profile *profile; /* stored if not yet in the database */
};
/* Stores the key, the job, its queue row and its first step. The struct itself is copied. */
void trail_intake(struct trail *, const struct intake *, stored_fn *, void *owner);

/* Queues the job's latest result event again, if it has one; see resend_result() in SQL. */
void trail_resend(struct trail *, int64_t job_no, stored_fn *, void *owner);

/* Reads a profile version in the next commit. */
void trail_find_profile(struct trail *, const uint8_t sha[SHA_BYTES], stored_fn *, void *owner);

/* The arguments of open_daily_batch() in sql/routines/batches/daily_batches.sql. */
struct daily_batch {
	struct str mapping;
	int64_t budget_micro_usd; /* ROW_NULL: none */
	bool hold;
};
/* Finds the batch that the mapping's next job joins, and commits its budget and hold. The struct
 * itself is copied. Callbacks of one commit run in the order of @offset. */
void trail_open_batch(struct trail *, const struct daily_batch *, int64_t offset, stored_fn *,
		      void *owner);

/* An event of a mapping that follows its rows; see sql/routines/batches/followed_rows.sql. */
struct row_event {
	uint8_t row_key[UUID_BYTES]; /* mapping_row_key() */
	struct str topic;
	int64_t partition, offset, timestamp_ms;
	int64_t lsn, changed_ms; /* as in struct mapping_result */
	struct str kind;	 /* valid, filtered, invalid or deleted */
	bool starts;		 /* it passes the mapping's filter */
	struct str mismatch;	 /* as in struct mapping_result */
	struct str source, old_id;
	/* Of its job, if it is valid. */
	struct str id;
	uint8_t sha[SHA_BYTES], profile_sha[SHA_BYTES];
	struct str earlier_shas; /* content_earlier_shas() */
	uint8_t meaning_sha[SHA_BYTES];
	bool has_time; /* its deadline, if any, has not passed */
	struct daily_batch daily;

	/* If it is valid or opts out. */
	struct str recipients; /* email_recipients() */
	struct str campaign;   /* opt_out_campaign() */
	int64_t opt_out;       /* opt_out_cell(), or else a CONSENT_ value */

	bool stops_email; /* as in input_row */
	/* The job whose email that is about. 0: none yet. ROW_NULL: it holds for any. */
	int64_t compared_no;

	/* As in the table row_comparison. 0: none yet. ROW_NULL: it is not `once_per: change`. */
	int64_t output_no;
	struct str row_state;
	int64_t states_old_value; /* 0, 1 or ROW_NULL */
};
/* Replaces or cancels the job of the event's row. A commit applies events in the order of their
 * offsets. */
void trail_follow(struct trail *, const struct row_event *, stored_fn *, void *owner);

/* Stores a step with its rows. If it ends the job, the job is dequeued and its events are
 * queued. */
void trail_step(struct trail *, const struct step_rows *, stored_fn *, void *owner);

/* Stores an intent that is not part of a step, or any intent's end. An intent comes with its
 * request, unless that is NULL. */
void trail_attempt(struct trail *, const struct attempt_row *, const struct request_rows *,
		   stored_fn *, void *owner);

/* Releases the job from this worker. The audit trail gets only the request of a batch call. */
void trail_park(struct trail *, const struct parking *, stored_fn *, void *owner);

/* The state of a cap when a worker acquired a grant, in micro-USD. */
struct cap_state {
	int64_t cap;	  /* ROW_NULL: no cap; the next two are undefined */
	int64_t ceiling;  /* the largest possible grant */
	int64_t unspent;  /* across all workers; ignores reservations */
	bool is_canceled; /* the batch */
};

/* A worker's totals under one cap, for acquire_budget_grant() in SQL. Micro-USD. */
struct grant_row {
	int64_t worker_id, grant_no, commit_no;
	struct str batch; /* absent: the daily cap */
	int64_t spent, reserved;
	int64_t sent;	  /* the part of `reserved` that is in flight */
	int64_t refused;  /* the cheapest call that was parked for this cap; 0: none */
	bool must_resize; /* even if the grant is large enough */
	bool prefetches;  /* acquire more than is needed now */

	/* The result, valid once the commit is acknowledged. */
	int64_t granted;
	bool was_resized;
	struct cap_state cap_state;
};
/* @add runs before each commit is sent or retried, and calls trail_grant(). @stored runs after
 * the commit, before the callbacks of its writes. */
void trail_carry_grants(struct trail *, reactor_fn *add, reactor_fn *stored, void *owner);
void trail_grant(struct trail *, struct grant_row *); /* borrowed until either runs again */
/* Triggers a commit even if no write is queued. */
void trail_commit_soon(struct trail *);

struct dead_letter {
	struct dead_letter_row row;
	struct outbox_row event;
	int64_t sent_ms;     /* the timestamp of its record */
	bool may_be_anyones; /* it may be about a person, but has no data subject */
};
/* Stores a message that is not a valid job, with its event. The result is STORED_REFUSED if an
 * erasure covers its content. */
void trail_dead_letter(struct trail *, const struct dead_letter *, stored_fn *, void *owner);

/* Records that an event was published, and dequeues it. The row is copied. The write is deferred to
 * the next commit, and triggers one itself only after 100 ms. */
void trail_sent(struct trail *, const struct sent_row *);

/* Records that all records of the partition below @next_offset are processed. It is deferred like
 * trail_sent(). The database keeps the highest offset, unless the bookmark has started over. */
void trail_offset(struct trail *, const char *cluster, struct str topic, int32_t partition,
		  int64_t next_offset, const struct bookmark *);

#endif
