/*
 * io/db/epoch.c - calls the functions of sql/routines/core/epochs.sql.
 */
#include "io/db/epoch.h"

#include "base/os/log.h"

#include <stdio.h>

enum { NUMBER_BYTES = 24 };

enum status epoch_read(struct pg *pg, struct arena *a, struct epoch *out, struct err *err)
{
	static const char sql[] =
		"select e.epoch_no, (e.kafka_checked_for <> pg_postmaster_start_time()) is true,"
		"    e.needs_pause, l.loss, coalesce(draftmill.job_no_at(l.began_at), 0),"
		"    e.unconfirmed is not null and e.began_at > now() - interval '15 s'"
		" from draftmill.epoch e left join draftmill.epoch l on l.loss is not null"
		" order by e.epoch_no desc, l.epoch_no desc limit 1";
	enum { NUMBER, IS_NEW_SERVER, NEEDS_PAUSE, LOSS, LOSS_JOB_NO, AWAITS_WORKERS };
	struct pg_rows *rows;
	const enum status status = pg_query(pg, sql, nullptr, 0, &rows, err);

	if (status != ST_OK)
		return status;
	*out = (struct epoch){.number = pg_int(rows, 0, NUMBER),
			      .is_new_server = pg_bool(rows, 0, IS_NEW_SERVER),
			      .needs_pause = pg_bool(rows, 0, NEEDS_PAUSE),
			      .awaits_workers = pg_bool(rows, 0, AWAITS_WORKERS),
			      .loss = arena_str(a, pg_text(rows, 0, LOSS)),
			      .loss_job_no = pg_int(rows, 0, LOSS_JOB_NO)};
	pg_rows_free(rows);
	return ST_OK;
}

enum status epoch_check(struct pg *pg, bool is_behind_kafka, struct err *err)
{
	const char *param = is_behind_kafka ? "true" : "false";

	return pg_query(pg, "select draftmill.check_epoch(null, null, 0, $1)", &param, 1, nullptr,
			err);
}

enum status epoch_report_commits(struct pg *pg, const struct commit_counts *t, struct err *err)
{
	char id[NUMBER_BYTES], n_commits[NUMBER_BYTES], n_heartbeats[NUMBER_BYTES];

	snprintf(id, sizeof id, "%lld", (long long)t->worker_id);
	snprintf(n_commits, sizeof n_commits, "%lld", (long long)t->n_commits);
	snprintf(n_heartbeats, sizeof n_heartbeats, "%lld", (long long)t->n_heartbeats);
	return pg_query(pg, "select draftmill.check_epoch($1, $2, $3)",
			(const char *const[]){id, n_commits, n_heartbeats}, 3, nullptr, err);
}

enum status epoch_pause(struct pg *pg, const struct epoch *epoch, const char *unread,
			const char *ends, struct err *err)
{
	char number[NUMBER_BYTES];
	struct pg_rows *rows;

	snprintf(number, sizeof number, "%lld", (long long)epoch->number);
	const enum status status =
		pg_query(pg, "select draftmill.pause_after_loss($1, $2, $3)",
			 (const char *const[]){number, unread, ends}, 3, &rows, err);
	if (status != ST_OK)
		return status;
	for (int i = 0; i < pg_n(rows); i++)
		log_warn("batch_auto_paused", L_STRN("batch", pg_text(rows, i, 0)),
			 L_STR("reason", "lost_commits"),
			 L_STR("hint", "check its budget, then: draftmill batch resume NAME"));
	pg_rows_free(rows);
	return ST_OK;
}

enum status epoch_warn(struct pg *pg, struct diagnostics *notes, struct err *err)
{
	struct pg_rows *rows;
	/* Our sessions turn this on, but those of people who call our functions do not. */
	enum status status = pg_script(pg, "reset synchronous_commit", err);

	if (status == ST_OK)
		status = pg_query(pg, "select draftmill.durability_warnings()", nullptr, 0, &rows,
				  err);
	if (status != ST_OK)
		return status;
	for (int i = 0; i < pg_n(rows); i++)
		diagnostics_add(notes, "database", "%s", pg_text(rows, i, 0).p);
	pg_rows_free(rows);
	return ST_OK;
}
