/*
 * cmd/submit/private.h - what the parts of submit share.
 */
#ifndef CMD_SUBMIT_PRIVATE_H
#define CMD_SUBMIT_PRIVATE_H

#include "cmd/shared/terminal.h"
#include "cmd/submit/submit.h"
#include "kafka/producer.h"
#include "trail/pg/pg.h"

enum item_state {
	ITEM_READ,
	ITEM_KNOWN, /* to the database, before it was sent */
	ITEM_SENT,
	ITEM_DELIVERED,
	ITEM_OVER /* nothing more becomes of it: invalid, not delivered, or ended */
};

struct item {			      /* a job of the input */
	uint8_t line_key[UUID_BYTES]; /* of the line's identity; first, since it is found by it */
	uint8_t key[UUID_BYTES];      /* of the revision that is sent or awaited */
	uint8_t sha[SHA_BYTES];	      /* of the content */
	uint8_t value_sha[SHA_BYTES]; /* of the message that was sent */
	struct str batch;
	int file;
	int64_t line_no;
	enum item_state state;
	bool is_escalated, has_made_job; /* as --wait has seen */
	int64_t part, offset;		 /* ITEM_DELIVERED; else -1 */
	struct item *next;		 /* as they were read */
};

enum { CHUNK = 500, ASKED_AT_ONCE = 2000 };

struct chunk { /* jobs that are looked up and sent together */
	struct arena *a;
	struct item *item[CHUNK];
	struct job_line line[CHUNK];
	int n;
};

struct submit {
	const struct submit_config *c;
	struct submit_counts *counts;
	struct arena *a; /* of the items.. */
	struct item *first, **end;
	void *by_key;			   /* ..and a tree of them, see tsearch(3) */
	int64_t n_with_null, n_without_id; /* valid rows */
	int64_t ending_waited_ms;	   /* for jobs that were about to end */
	bool has_told_cancelled;
	struct str topic;
	struct str last_batch; /* items share one copy of the name */
	FILE *kept;	       /* see submit_plan.c */
	struct share *shares;
	struct pg *pg; /* NULL: not reachable */
	struct producer *producer;
	struct jobfile *reading;       /* NULL: none */
	int64_t done_bytes, all_bytes; /* of the files before it, and of all; 0: not known */
	int64_t reported_mono_ms;      /* the last delivery report */
	bool stalled;		       /* no report for too long: nothing more is tried */
	int64_t told_mono_ms;	       /* the last progress line */
	bool in_place;		       /* stderr is a terminal.. */
	bool is_line_open;	       /* ..and its last line a progress line */
};

/* One line on stderr: "FILE:LINE: what: why"; of the whole run if @item is NULL. */
void submit_say(struct submit *, const struct item *, const char *what, const char *why);
/* The text on stderr now and then: in place on a terminal and behind a bar (@whole 0: not known, no bar), else a line each 2 s. */
void submit_progress(struct submit *, int64_t part, int64_t whole, const char *format, ...)
	PRINTF_LIKE(4, 5);

/* Connects if there is no connection. */
bool submit_database(struct submit *, struct err *);

/* Counts the duplicates and the changed rows of the chunk. What is to be sent stays ITEM_READ,
 * perhaps with a new revision. After an error of the database the chunk is as it was. */
enum status submit_find_known(struct submit *, struct chunk *, struct err *) MUST_CHECK;

/* Fills in what ended. */
void submit_wait(struct submit *);
/* Collects the next open items and moves *from behind them. Returns their number. */
int submit_next_awaited(struct item **from, struct item *out[ASKED_AT_ONCE]);
/* Whether all open jobs are in paused batches. Then, or with @says_why, it says why they wait. */
bool submit_is_paused(struct submit *, bool says_why);

/* Opens submit.kept, which the caller closes. ST_DOWN: it cannot. */
enum status plan_open(struct submit *, struct err *) MUST_CHECK;
void plan_add(struct submit *, struct item *, const struct job_line *);
/* Completes the forecast and commits the budget. ST_DOWN: nothing may be sent. */
enum status plan_finish(struct submit *, struct err *) MUST_CHECK;
typedef void plan_send_fn(struct submit *, struct item *, struct str id, struct str value);
/* Passes each job on, in order. After an error of the file the rest stays ITEM_READ. */
void plan_send(struct submit *, plan_send_fn *);

/* {a,b,c} for an array parameter. */
void put_keys(struct buf *, struct item *const *, int n);

#endif
