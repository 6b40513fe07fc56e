/*
 * admin/revise.c - turns a person's change of a pending text into the next revision of its job.
 */
#include "admin/revise.h"

#include "base/core/array.h"
#include "base/os/clock.h"
#include "db/query.h"
#include "job/content.h"
#include "job/stakes.h"
#include "job/standard.h"
#include "loop/failed_checks.h"
#include "loop/stop_reason.h"

#include <stdlib.h>

/* The columns of rerun_pending_text. */
enum { FIRST_NO, IS_HELD, CURRENT_TEXT, LOGIN };

/* Stands for the number of the new revision, until that is stored. */
static const struct str itself = STR("itself");

static bool load_job(struct arena *a, const struct pending_text *pending, const struct kept *kept,
		     struct job_row *row, struct job *job)
{
	struct err unused;

	*row = pending->row;
	row->payload =
		kept_payload(a, message_with_revision(a, row->payload, ++row->revision), kept);
	return job_load(a, row, pending->profile, job, &unused);
}

enum status pending_text_read(struct arena *a, struct pg *pg, struct profiles *profiles,
			      const char *job_no, bool lock, struct pending_text *out,
			      struct err *err)
{
	struct pg_rows *rows = NULL;
	struct str version = {0};
	struct job_row next;
	enum status status = pg_query(pg, SQL(rerun_pending_text),
				      QUERY_PARAMS(job_no, lock ? "true" : "false"), &rows, err);

	*out = (struct pending_text){.profile = NULL};
	if (status == ST_OK && pg_n(rows))
		status = query_job(pg, pg_text(rows, 0, FIRST_NO).p, a, &out->row, &version, err);
	if (status == ST_OK && version.p) {
		const struct current_text current =
			current_text_read(a, profiles, pg_text(rows, 0, CURRENT_TEXT));

		out->profile = current.profile;
		out->text = current.text;
		out->is_held = pg_bool(rows, 0, IS_HELD);
		if (str_is(out->row.standard, STANDARD_USED) && !current.is_standard)
			out->row.standard = STR_OF(STANDARD_REVISED);
		out->standing = current.standing;
		out->standing.plan = PLAN_check;
		out->login = arena_str(a, pg_text(rows, 0, LOGIN));
		if (!out->profile || !out->text.text.p ||
		    !load_job(a, out, &out->standing, &next, &out->job))
			out->profile = NULL;
	}
	pg_rows_free(rows);
	return status;
}

/* ---- the change ---- */

/* Returns the name of a check that the edit fails and the text passed, or the absent string. */
static struct str newly_failed(struct arena *a, const struct pending_text *pending,
			       const struct answer *edit)
{
	const struct failed_checks before = failed_checks_of_edit(
		a, pending->profile, &pending->job, &pending->text, &pending->text);
	const struct failed_checks after =
		failed_checks_of_edit(a, pending->profile, &pending->job, &pending->text, edit);

	for (const struct failed_check *now = after.failed; now < after.failed + after.n; now++) {
		int i = 0;

		while (i < before.n && before.failed[i].check != now->check)
			i++;
		if (i == before.n)
			return now->check->name;
	}
	return str_c(NULL);
}

static struct texts parts_of(struct arena *a, const struct profile *profile,
			     const struct answer *text)
{
	int n;
	const struct str *name = profile_parts(profile, &n);
	struct str *part = arena_array(a, struct str, n);

	for (int i = 0; i < n; i++)
		part[i] = answer_part(text, name[i]);
	return (struct texts){part, n};
}

static bool apply_edit(struct arena *a, const struct pending_text *pending,
		       const struct text_change *change, struct kept *kept,
		       struct decision_refusal *refusal)
{
	const struct profile *profile = pending->profile;
	const bool was_read = change->cause == KEPT_BY_edit;
	const struct str override = was_read ? change->override : str_c(NULL);
	struct str figures;

	if (!decision_check_edit(a, profile, &pending->job, &pending->text, &change->text, override,
				 &figures, refusal))
		return false;
	*refusal = (struct decision_refusal){.reason = STR("failed_check")};
	if (!was_read && (refusal->detail = newly_failed(a, pending, &change->text)).p)
		return false;

	kept->parts = parts_of(a, profile, &change->text);
	kept->calculations = calculations_join(a, (struct calculations){0}, kept->calculations);
	kept->verdict_no = str_c(NULL);
	kept->edit_no = kept->seen_no = itself;
	kept->has_private &= !was_read;
	if (pending->is_held &&
	    (was_read || stakes_of_draft(&pending->job, profile, &change->text) != STAKES_HIGH)) {
		kept->plan = PLAN_check;
		kept->approval_no = itself;
		kept->is_unread = !was_read;
		kept->approved_by = kept->actor;
		kept->approved_login = kept->login;
		kept->override = decision_override_names(a, override);
		kept->review_reason = revision_review_reason(kept);
	} else if (pending->is_held) {
		kept->review_reason = str_c(stop_reason_names[STOP_high_stakes]);
	}
	revision_note_figures(a, figures, kept);
	return true;
}

struct kept *pending_text_change(struct arena *a, const struct pending_text *pending,
				 const struct text_change *change, struct decision_refusal *refusal)
{
	struct kept *kept = arena_alloc(a, sizeof(*kept));

	*kept = pending->standing;
	kept->cause = change->cause;
	kept->actor = change->actor;
	kept->login = pending->login;
	kept->plan = PLAN_review;
	revision_drop_approval(kept);
	if (change->cause != KEPT_BY_review)
		return apply_edit(a, pending, change, kept, refusal) ? kept : NULL;
	kept->sent_by = change->actor;
	kept->note = change->note;
	kept->review_reason = str_c(stop_reason_names[STOP_sent_to_review]);
	return kept;
}

/* ---- storing it ---- */

enum status pending_text_store(struct arena *a, struct pg *pg, const struct pending_text *pending,
			       struct kept *kept, int rank, int64_t *job_no, struct err *err)
{
	struct str *const own[] = {&kept->edit_no, &kept->seen_no, &kept->approval_no};
	struct pg_rows *rows = NULL;
	struct job_row row;
	struct job job;
	uint8_t sha[SHA_BYTES];
	enum status status = pg_query(pg, SQL(rerun_lock), &pending->row.batch.p, 1, &rows, err);

	*job_no = pg_n(rows) ? pg_int(rows, 0, 0) : 0;
	pg_rows_free(rows);
	if (status != ST_OK)
		return status;
	for (size_t i = 0; i < ARRAY_LEN(own); i++)
		if (own[i]->p == itself.p)
			*own[i] = arena_printf(a, "%lld", (long long)*job_no);
	if (!load_job(a, pending, kept, &row, &job))
		return ERR_CODE(err, ST_INVALID, "too_large", "the job would exceed %d bytes",
				MESSAGE_BYTES_MAX);
	row.job_no = *job_no;
	row.kept = kept_column(a, kept);
	row.has_initial_draft = true;
	row.worker_id = 0;
	row.at_ms = clock_unix_ms();
	arc4random_buf(row.salt, SALT_BYTES);
	job_row_seal(&row);
	content_sha(row.payload, sha);
	status = pg_query(pg, SQL(rerun_job),
			  QUERY_PARAMS(arena_int(a, pending->row.job_no).p, job_row_json(a, &row),
				       arena_hex(a, sha, SHA_BYTES).p,
				       arena_printf(a, "%d", rank).p),
			  &rows, err);
	if (status != ST_OK)
		return status;
	if (!pg_text(rows, 0, 0).p)
		status = err_set(err, ST_INVALID, "the job is no longer pending");
	pg_rows_free(rows);
	return status;
}
