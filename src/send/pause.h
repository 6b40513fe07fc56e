/*
 * send/pause.h - decides from the results of a sender's emails whether it pauses, and how
 * many it may have in flight. It does no I/O. Times are in milliseconds, on a monotonic clock.
 *
 *	a connection or a login fails  -->  paused, until a probe gets past the login
 *	PAUSE_RUN emails in a row are refused without blame, or get no reply
 *	                               -->  paused, until a probe is accepted
 *
 * A probe is an ordinary email. The time between probes doubles from a second to a minute.
 */
#ifndef SEND_PAUSE_H
#define SEND_PAUSE_H

#include "send/smtp.h"

enum { CONNECTIONS_MAX = 10, PAUSE_RUN = 5 };

enum pause_cause { PAUSE_NONE, PAUSE_CONNECTION, PAUSE_LOGIN, PAUSE_REFUSALS };
extern const char *const pause_cause_names[]; /* as in the table `sender` */

/* All zeros is a sender that has just started. */
struct pause {
	enum pause_cause cause;
	int64_t since_ms, probe_at_ms;
	int n_probes;

	int64_t run[PAUSE_RUN]; /* the jobs of the current run, each once */
	int n_run;
	int64_t refused_job, refused_at_ms; /* the last one of a run that has paused the sender */

	/* A relay that accepts emails, but no further connection, only limits their number. */
	int64_t accepted_at_ms, spared_at_ms;
	int n_spared; /* connections that stay unused */
};

/* Takes the result of an email that was started at @started_ms. */
void pause_on_result(struct pause *, int64_t job_no, const struct smtp_result *, int64_t started_ms,
		     int64_t now_ms);

/* Pauses for a cause that others have seen. */
void pause_begin(struct pause *, enum pause_cause, int64_t now_ms);

/* Whether refused_job is so recent that other batches should go first. The relay may refuse only
 * that job's batch, for example because of its From address. */
bool pause_refused_job(const struct pause *, int64_t now_ms);

/* How many emails may be started now, if @n_busy connections are in use. */
int pause_allows(const struct pause *, int n_busy, int64_t now_ms);

/* Records that an email was started. */
void pause_on_start(struct pause *, int64_t now_ms);

#endif
