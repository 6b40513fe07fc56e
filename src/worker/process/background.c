/*
 * worker/process/background.c - runs the background task when the database has a rerun due.
 *
 * The task blocks on the database and checks hundreds of texts, so it cannot be on the event loop.
 * It gets a thread, and shares only the settings with the rest of the worker.
 */
#include "private.h"

#include "base/os/log.h"

#include <signal.h>
#include <stdio.h>

static void *run_task(void *owner)
{
	struct background *t = owner;

	t->task(t->settings, t->name, &t->must_stop);
	return nullptr;
}

bool background_is_busy(struct worker *w)
{
	struct background *t = &w->background;

	if (t->is_started && pthread_tryjoin_np(t->thread, nullptr) == 0)
		t->is_started = false;
	return t->is_started;
}

void background_tick(struct worker *w)
{
	struct background *t = &w->background;
	sigset_t all, previous;

	if (!t->task || background_is_busy(w) || t->must_stop ||
	    !coordinator_take_due_rerun(w->coordinator))
		return;
	t->settings = w->settings;
	/* Other workers use this name to terminate the session if the lease expires. */
	snprintf(t->name, sizeof(t->name), "draftmill-rerun/%lld",
		 (long long)coordinator_worker_id(w->coordinator));
	/* The thread inherits a full mask, so signals go to the event loop. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &previous);
	const int error_no = pthread_create(&t->thread, nullptr, run_task, t);

	pthread_sigmask(SIG_SETMASK, &previous, nullptr);
	t->is_started = error_no == 0;
	if (error_no)
		log_warn("rerun_failed", L_STR("reason", strerror(error_no)));
}
