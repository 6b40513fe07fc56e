/*
 * batch/rerun/background.c - does the chunks of the reruns that no command is advancing.
 */
#include "batch/rerun/background.h"

#include "base/os/log.h"
#include "batch/rerun/advance.h"
#include "io/db/query.h"

/* Sets *rerun_no to 0 if no rerun is due. */
static enum status claim(struct pg *pg, int64_t *rerun_no, struct err *err)
{
	struct pg_rows *rows;
	const enum status status = pg_query(pg, SQL(rerun_claim), nullptr, 0, &rows, err);

	*rerun_no = pg_n(rows) && pg_text(rows, 0, 0).p ? pg_int(rows, 0, 0) : 0;
	pg_rows_free(rows);
	return status;
}

static bool is_overdue(void *owner, int64_t waited_ms)
{
	return waited_ms >= PG_SILENCE_MS;
}

void rerun_advance_due(const struct settings *settings, const char *session,
		       const _Atomic bool *must_stop)
{
	static struct log_history warnings; /* only one such thread runs at a time */
	struct rerun_client client = {.settings = settings};
	int64_t rerun_no = 0;
	struct err err;
	enum status status =
		pg_connect_service(settings->database_conninfo, session, &client.pg, &err);

	if (status == ST_OK) {
		pg_omit_error_details(client.pg);
		pg_limit_waits(client.pg, is_overdue, nullptr);
		status = pg_script(client.pg, SQL(rerun_worker_session), &err);
	}
	while (status == ST_OK && !*must_stop) {
		struct rerun_status rerun;

		status = claim(client.pg, &rerun_no, &err);
		if (!rerun_no)
			break;
		struct profiles *versions = profiles_new(settings);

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
}
