/*
 * io/db/coordinator/state.c - tells the worker when it is ready, and when it is fenced.
 */
#include "state.h"

#include "base/os/log.h"

void coordinator_get_ready(struct coordinator *f)
{
	const bool has_numbers = f->block[1].next < f->block[1].end;
	const bool has_all =
		has_numbers && f->last_month_ms && f->lease_until_mono_ms && f->ledger.arena;

	if (f->ready || f->leaving || !has_all)
		return;
	f->ready = true;
	log_info("worker_registered", L_INT("worker_id", f->worker_id));
	f->events.ready(f->owner, f->worker_id);
}

void coordinator_fence(struct coordinator *f, const char *why)
{
	if (f->fenced || f->leaving)
		return;
	f->fenced = true;
	log_error("worker_fenced", L_INT("worker_id", f->worker_id), L_STR("reason", why));
	f->events.fenced(f->owner, why);
}
