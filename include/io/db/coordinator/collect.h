/*
 * io/db/coordinator/collect.h - the database's side of a provider batch: claiming one, reading its
 * requests, storing its rows and reporting what the provider said.
 * sql/routines/core/provider_batches.sql has the states and makes all decisions.
 *
 * One operation runs at a time, and exactly one callback follows, unless the worker is fenced.
 */
#ifndef DB_COORDINATOR_COLLECT_H
#define DB_COORDINATOR_COLLECT_H

#include "io/db/coordinator/coordinator.h"

enum provider_batch_state {
	PROVIDER_BATCH_gathered,
	PROVIDER_BATCH_creating,
	PROVIDER_BATCH_running,
	PROVIDER_BATCH_collected,
};

/* A provider batch that this worker has claimed. */
struct provider_batch {
	int64_t no, claim_no;
	enum provider_batch_state state;
	struct str name;  /* our label; it begins the ids of its rows */
	struct str batch; /* absent: its jobs have none */
	struct str model; /* JSON; see role_models_read() */
	struct str id;	  /* the provider's; absent until it is known */
	struct str files; /* as last reported; may be absent */
	int64_t n_rows;
	int64_t sent_ms;      /* Unix time of the request that created it, or ROW_NULL */
	struct str other_ids; /* that a search must skip, separated by spaces */
	bool must_cancel;
	bool has_failed; /* it, or the one before it, did not run */
};

/* A row of the results. */
struct batch_result {
	int64_t job_no;
	int64_t status; /* HTTP; 0: it was not run */
	struct str headers, body;
	bool whole;
	int64_t cost_micro_usd; /* ROW_NULL: unknown */
};

/* What the collector has seen. */
struct provider_batch_report {
	/*
	 *	sending     May its `count` rows be sent now? If so, the claim goes on.
	 *	created     The provider has it as `id`.
	 *	guessed     The provider has a batch `id` of the same size and time.
	 *	outdated    Its requests were written for other settings than this worker has.
	 *	rejected    No row will run. `count` is the first invalid row, from 0, or -1.
	 *	queue_full  The same, because it is too large for the provider's queue.
	 *	failed      It has ended with `count` errors, and nothing was billed.
	 *	pending     It has not ended. `count` is 1 if it has passed validation.
	 *	missing     The provider does not know it, or its results; see `ended` for `count`.
	 *	ended       All its results are stored. The provider has billed `count` rows.
	 *	foreign     The same, but all rows of the results have other ids.
	 *	deleted     The provider's copies are gone.
	 *	error       The action failed without any effect, and is to be repeated.
	 */
	const char *event;
	int64_t count;
	int64_t cost_micro_usd; /* of all rows, if it has ended and that is known; or ROW_NULL */
	struct str id;
	struct str files;  /* absent: unchanged */
	struct str detail; /* for operators; never the provider's own words */
};

struct collect_events {
	/* The strings are borrowed. */
	void (*claimed)(void *owner, const struct provider_batch *);
	/* Receives each request of a page. @request is borrowed. */
	void (*request)(void *owner, int64_t job_no, struct str request);
	/* The operation has succeeded and the claim goes on. @n is the number of requests read. */
	void (*proceed)(void *owner, int n);
	/* There is no claim anymore: nothing was due, it has ended, or an operation has failed. */
	void (*released)(void *owner, bool may_be_more);
};

void coordinator_watch_provider_batches(struct coordinator *, const struct collect_events *,
					void *owner);

/* Claims a provider batch of one of @providers, which has one name on each line. If none is due, it
 * may gather a new one of at most @max_rows rows and @max_bytes bytes. */
void coordinator_claim_provider_batch(struct coordinator *, struct str providers, int64_t max_rows,
				      int64_t max_bytes);
/* Reads the next page of requests that have no result, in the order of their jobs. A probe has the
 * job number -no, and comes with the request that it is to imitate. */
void coordinator_read_batch_requests(struct coordinator *, const struct provider_batch *,
				     int64_t after_job_no);
/* These two copy their arguments. */
void coordinator_store_batch_results(struct coordinator *, const struct provider_batch *,
				     const struct batch_result *, int n);
void coordinator_report_provider_batch(struct coordinator *, const struct provider_batch *,
				       const struct provider_batch_report *);

#endif
