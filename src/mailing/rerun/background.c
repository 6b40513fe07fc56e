/*
 * worker/process/reruns.c - does the chunks of the reruns that no command is advancing.
 *
 * A chunk blocks on the database and runs the checks of hundreds of texts, so it cannot be on the
 * event loop. A thread with its own connection is started when a rerun is due, takes turns among
 * the reruns, and ends when none is due or something fails. It shares only the settings with the
 * rest of the worker. A chunk is one transaction, so the thread needs no fence, and the process can
 * end in the middle of it.
 */
#include "private.h"

#include "base/os/log.h"
#include "io/db/query.h"
#include "mailing/rerun/advance.h"

#include <signal.h>
#include <stdio.h>

/* Sets *rerun_no to 0 if no rerun is due. */
static enum status claim(struct pg *pg, int64_t *rerun_no, struct err *err)
{
	struct pg_rows *rows;
	const enum status status = pg_query(pg, SQL(rerun_claim), NULL, 0, &rows, err);

	*rerun_no = pg_n(rows) && pg_text(rows, 0, 0).p ? pg_int(rows, 0, 0) : 0;
	pg_rows_free(rows);
	return status;
}

static bool is_overdue(void *owner, int64_t waited_ms)
{
	return waited_ms >= PG_SILENCE_MS;
}

static void *advance_reruns(void *owner)
{
	static struct log_history warnings; /* only one such thread runs at a time */
	struct rerun_thread *t = owner;
	struct rerun_client client = {.settings = t->settings};
	int64_t rerun_no = 0;
	struct err err;
	enum status status =
		pg_connect_service(t->settings->database_conninfo, t->name, &client.pg, &err);

	if (status == ST_OK) {
		pg_omit_error_details(client.pg);
		pg_limit_waits(client.pg, is_overdue, NULL);
		status = pg_script(client.pg, SQL(rerun_worker_session), &err);
	}
	while (status == ST_OK && !t->must_stop) {
		struct rerun_status rerun;

		status = claim(client.pg, &rerun_no, &err);
		if (!rerun_no)
			break;
		struct profiles *versions = profiles_new(t->settings);

		status = rerun_advance(&client, versions, rerun_no, &rerun, &err);
		profiles_free(versions);
		if (status == ST_OK && rerun.state >= RERUN_FINISHED)
			log_info("rerun_ended", L_INT("rerun_no", rerun_no),
				 L_INT("n_invalid", rerun.count[COUNT_invalid]));
	}
	if (status != ST_OK)
		log_warn_if_new(&warnings, "rerun_failed", L_INT("rerun_no", rerun_no),
				L_STR("reason", err.text));
	pg_free(client.pg);
	return NULL;
}

bool reruns_are_busy(struct worker *w)
{
	struct rerun_thread *t = &w->reruns;

	if (t->is_started && pthread_tryjoin_np(t->thread, NULL) == 0)
		t->is_started = false;
	return t->is_started;
}

void reruns_tick(struct worker *w)
{
	struct rerun_thread *t = &w->reruns;
	sigset_t all, previous;

	if (reruns_are_busy(w) || t->must_stop || !coordinator_take_due_rerun(w->coordinator))
		return;
	t->settings = w->settings;
	/* Other workers use this name to terminate the session if the lease expires. */
	snprintf(t->name, sizeof(t->name), "draftmill-rerun/%lld",
		 (long long)coordinator_worker_id(w->coordinator));
	/* The thread inherits a full mask, so signals go to the event loop. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &previous);
	const int error_no = pthread_create(&t->thread, NULL, advance_reruns, t);

	pthread_sigmask(SIG_SETMASK, &previous, NULL);
	t->is_started = error_no == 0;
	if (error_no)
		log_warn("rerun_failed", L_STR("reason", strerror(error_no)));
}
