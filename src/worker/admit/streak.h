/*
 * worker/admit/streak.h - counts the jobs that have failed in a row, for one model in one role.
 *
 * Each batch has its own streak, so its bad jobs hold up no other batch. One more streak counts the
 * batches that have failed in a row. A streak of ten is long: it keeps its jobs parked, except for
 * an occasional trial, until a real call succeeds. Jobs without a batch count as one batch.
 *
 * Timeouts arrive last, so a batch's few slow jobs fail in a row although the model is healthy. A
 * timeout therefore does not count if a later call of its batch was answered.
 *
 * Another streak counts the jobs that a filter has blocked in a row, in all batches together,
 * because each of them goes to review. It also ends when a probe gets past the filter.
 */
#ifndef WORKER_ADMIT_STREAK_H
#define WORKER_ADMIT_STREAK_H

#include "worker/admit/request.h"

#include <sys/queue.h>

/* A trial is the one request that a half-open circuit breaker lets through. An untried job makes
 * a better one, because a job that has failed may itself be the cause. A blocked call is never
 * repeated, so in that streak a repeat is another job of a batch that was blocked. */
enum trial_kind { TRIAL_UNTRIED, TRIAL_REPEAT, N_TRIAL_KINDS };

struct streak {
	LIST_ENTRY(streak) link;
	struct str batch; /* empty for the jobs without one; absent if it spans all batches */
	int n_in_flight;
	int64_t answered_ms, used_ms; /* Unix time of the last real response, and of any use */
	int64_t answered_no;	      /* the highest sent_no that has had a real response */

	struct failures { /* since that response */
		int n;
		int64_t long_since_ms;	   /* Unix time; 0: the streak is not long */
		enum response_class class; /* of the last one */
		int http_status;
		int n_trials[N_TRIAL_KINDS], n_failed_trials;
		bool has_timed_out; /* its last trial */
		int n_timeouts;	    /* of trials, since an untried job last asked for one */
		bool awaits_probe;  /* none has been answered since the last failed trial */
		int64_t trial_mono_ms[N_TRIAL_KINDS]; /* when the next one is due */
		int64_t first_blocked_no; /* the sent_no that began a streak of blocks */
		int n_probes;		  /* that were blocked too */
		int64_t probe_mono_ms;	  /* when the next one is due */
	} failures;
	int64_t joined_ms; /* when its batch last joined the streak of batches */
	bool is_blocked;   /* its batch has a job in the streak of blocked jobs */
};

struct streaks {
	struct streak of_batches, blocked;
	LIST_HEAD(, streak) all; /* of_batches, and the streak of each batch with recent calls */
	void *by_batch;		 /* the batches' streaks, in a tsearch() tree */
	int64_t n_sent;
	int64_t dismissed_ms; /* Unix time; a job that had failed by then joins no streak */
	bool has_guardrail;   /* the last probe outside a long streak was blocked */
};

void streaks_init(struct streaks *); /* it must not move afterward */
/* Frees the streaks that have been idle, or with @is_final all of them. */
void streaks_sweep(struct streaks *, bool is_final);

void streaks_sent(struct streaks *, struct request *);
void streaks_ended(struct streaks *, const struct request *); /* with or without a response */
void streaks_answered(struct streaks *, const struct request *);
/* Counts a job whose answer was a safety stop. Returns whether the streak has just become long. */
bool streaks_count_block(struct streaks *, struct request *, const struct response *,
			 int http_status);
/* Ends that streak, because a call got past the filter, unless it was sent before the streak.
 * Returns whether the filter has blocked a probe during the streak. */
bool streaks_passed_filter(struct streaks *, const struct request *);
void streaks_probe_answered(struct streaks *, bool is_blocked);
/* Whether the streak of blocked jobs is long. */
bool streaks_are_blocked(const struct streaks *);
/* Counts a failure that the request may have caused. */
void streaks_failed(struct streaks *, struct request *, const struct response *, int http_status);
/* Forgets the failures of one batch. */
void streaks_forget(struct streaks *, struct str batch);
/* Ends a long streak, so that each of its jobs uses up its attempts and ends on its own. */
void streaks_dismiss(struct streaks *, struct streak *);

/* Returns the long streak that holds the batch's jobs, or NULL. */
struct streak *streaks_holding(struct streaks *, struct str batch);
/* Whether the streak is long, and the model has answered no batch since then. */
bool streak_suspects_model(const struct streaks *, const struct streak *);

/* The kind of trial that the request would be for the streak that holds it. */
enum trial_kind streak_trial_kind(struct streaks *, const struct streak *, const struct request *);
bool streak_trial_is_due(const struct streak *, enum trial_kind);
void streak_schedule_trial(const struct streaks *, struct streak *, enum trial_kind);

#endif
