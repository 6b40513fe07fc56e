/*
 * worker/admit/request.h - everything that the gates know about a call that wants to be sent.
 */
#ifndef WORKER_ADMIT_REQUEST_H
#define WORKER_ADMIT_REQUEST_H

#include "core/loop/step.h"

struct lane; /* lane.h */

/* What the circuit breaker knows about one call, through all its attempts. */
struct call_health {
	int n_suspect;		  /* failures that the request may have caused */
	int64_t suspect_since_ms; /* Unix time of the first one, or 0 */
	int n_rate_limits;
	int64_t sent_no;  /* of its last attempt, among those to its model in its role */
	bool needs_probe; /* do not send it until this worker has seen the model answer a probe */
	bool is_counted;  /* it has joined a streak, or need not */
	bool is_trial;	  /* its next attempt may go to a model that keeps failing */
};

/* It borrows everything that it points to. */
struct request {
	const struct call *call;
	struct str batch; /* whose budget pays; absent: only the daily cap applies */

	/* The rest is zero for a probe, the judge and the critic test. */
	struct lane *lane;
	bool is_admitted;   /* its lane had memory for it */
	size_t large_bytes; /* the size of its job if that is large (lane.h), otherwise 0 */
	const char *header; /* one more "Name: value" for its HTTP request, or NULL */
	const struct profile *profile;
	struct str blocked_version; /* that profile's, if this worker cannot run it */
	int64_t not_after_ms;	    /* Unix time; 0: no deadline */
	bool is_paused;		    /* its batch, although its lane may not know yet */
	bool is_canceled;	    /* on its own, and not with its batch */
	bool is_replaced;	    /* by a newer revision */
	bool is_erased;		    /* or about to be */
	int64_t batch_changed_ms; /* Unix time of its last pause or resume, if the job was parked */
	bool is_batched;  /* it goes through the provider's batch API, and needs no permit */
	bool was_blocked; /* by a filter. The job counts once, however many calls it makes. */
	bool was_blocked_in_streak; /* after ten other jobs, so the provider may be the cause */
	struct call_health health;
};

#endif
