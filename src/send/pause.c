/*
 * send/pause.c - pauses a sender whose relay does not work, and ends the pause.
 */
#include "pause.h"

#include "base/os/speedup.h"

#include <sys/param.h>

enum { PROBE_MS_MIN = 1000, PROBE_MS_MAX = 60000 };
enum { WORKING_MS = 2000 }; /* after an acceptance, the relay counts as working */
enum { SPARE_MS = 30000 };  /* after which one more connection is tried */

const char *const pause_cause_names[] = {nullptr, "connection", "login", "refusals"};

static int n_spared(const struct pause *p, int64_t now_ms)
{
	return (int)MAX(p->n_spared - (now_ms - p->spared_at_ms) / SPARE_MS, 0);
}

void pause_begin(struct pause *p, enum pause_cause cause, int64_t now_ms)
{
	if (!p->cause) {
		p->since_ms = now_ms;
		p->n_probes = 0;
		p->probe_at_ms = now_ms + speedup_ms(PROBE_MS_MIN);
	}
	p->cause = cause;
	p->n_spared = 0;
}

static void add_to_run(struct pause *p, int64_t job_no, int64_t now_ms)
{
	int i = 0;

	while (i < p->n_run && p->run[i] != job_no)
		i++;
	if (i == p->n_run && i < PAUSE_RUN)
		p->run[p->n_run++] = job_no;
	if (p->n_run < PAUSE_RUN)
		return;
	pause_begin(p, PAUSE_REFUSALS, now_ms);
	p->refused_job = job_no;
	p->refused_at_ms = now_ms;
}

bool pause_refused_job(const struct pause *p, int64_t now_ms)
{
	return p->refused_at_ms && now_ms - p->refused_at_ms < 2 * (int64_t)PROBE_MS_MAX;
}

void pause_on_result(struct pause *p, int64_t job_no, const struct smtp_result *result,
		     int64_t started_ms, int64_t now_ms)
{
	const bool is_probe = p->cause && started_ms > p->since_ms;

	switch (result->outcome) {
	case SMTP_NO_CONNECTION:
	case SMTP_NO_LOGIN:
		if (!p->cause && p->accepted_at_ms && now_ms - p->accepted_at_ms < WORKING_MS &&
		    n_spared(p, now_ms) < CONNECTIONS_MAX - 1) {
			p->n_spared = n_spared(p, now_ms) + 1;
			p->spared_at_ms = now_ms;
		} else {
			pause_begin(p,
				    result->outcome == SMTP_NO_LOGIN ? PAUSE_LOGIN
								     : PAUSE_CONNECTION,
				    now_ms);
		}
		return;
	case SMTP_ACCEPTED:
		p->accepted_at_ms = now_ms;
		if (p->cause == PAUSE_REFUSALS && !is_probe)
			return; /* it may have been the last one within a quota */
		p->cause = PAUSE_NONE;
		p->n_run = 0;
		return;
	case SMTP_REFUSED:
		if (result->blame == BLAME_EMAIL)
			break;
		/* fall through */
	case SMTP_NO_REPLY:
	case SMTP_INTERRUPTED:
		add_to_run(p, job_no, now_ms);
		if (p->cause == PAUSE_REFUSALS)
			return;
		break;
	case SMTP_WITHHELD:
	case SMTP_NEEDS_UTF8:
		break;
	}
	if (is_probe && p->cause != PAUSE_REFUSALS)
		p->cause = PAUSE_NONE;
	else if (is_probe) /* it has shown nothing, so another follows soon */
		p->probe_at_ms = MIN(p->probe_at_ms, now_ms + speedup_ms(PROBE_MS_MIN));
}

int pause_allows(const struct pause *p, int n_busy, int64_t now_ms)
{
	const int n_free = MAX(CONNECTIONS_MAX - n_spared(p, now_ms) - n_busy, 0);

	return p->cause ? MIN(n_free, now_ms >= p->probe_at_ms) : n_free;
}

void pause_on_start(struct pause *p, int64_t now_ms)
{
	if (!p->cause)
		return;
	p->n_probes++;
	p->probe_at_ms =
		now_ms + speedup_ms(MIN(PROBE_MS_MIN << MIN(p->n_probes, 6), PROBE_MS_MAX));
}
