/*
 * batch/submit/rows.c - asks the database what the items do. The answers come from
 * plan_rows() and apply_rows() in sql/routines/batches/rows.sql.
 */
#include "rows.h"

#include "list.h"

/* The columns of row_plan. */
enum {
	N,
	VERB,
	REVISION,
	BATCH,
	IS_HELD,
	JOB_STATE,
	IS_CHANGED,
	JOB_NO,
	JOB_BATCH,
	JOB_PROFILE,
	NEEDS_AGAIN,
	EMAIL_STATE,
	DOUBT
};

/* In the order of their enums. */
static const char *const kind_names[] = {"valid",  "filtered", "invalid",
					 "absent", "ignored",  "ignored"};
static const char *const action_names[] = {"none",    "keep",	"skip",	  "later_day",
					   "cancel",  "stop",	"repeat", "write",
					   "replace", "resend", "retry",  NULL};
static const char *const state_names[] = {"",	    "pending", "released", "rejected", "withdrawn",
					  "failed", "expired", "erased",   NULL};

static const char *const email_names[] = {"",	    "canceled",	 "stopped", "queued",
					  "failed", "in_flight", NULL};
static const char *const doubt_names[] = {"", "open", "missing", "confirmed", NULL};

/* ---- the question ---- */

/* Finds the items whose id keeps the empty source. A worker does the same for their messages. */
static void find_sources(struct run *run, struct item *const *item, int n)
{
	struct json_out *o = list_new(run, '[');

	for (int i = 0; i < n; i++) {
		if (item[i]->is_source_known)
			continue;
		item[i]->is_source_known = true;
		json_open(o, NULL, '{');
		json_put_int(o, "job_no", i);
		list_put_key(o, "first_key", item[i]->first_key);
		list_put_key(o, "sourceless_key", item[i]->sourceless_key);
		if (item[i]->profile->once_per != ONCE_PER_BATCH) /* or equal rows are new */
			list_put_sha(o, "sha", item[i]->sha);
		json_close(o, '}');
	}
	const struct pg_rows *found = list_query(run, o, SQL(submit_sourceless));

	for (int i = 0; i < pg_n(found); i++)
		item[pg_int(found, i, 0)]->is_sourceless = true;
}

void rows_put(const struct run *run, struct json_out *o, const struct item *item)
{
	json_open(o, NULL, '{');
	list_put_key(o, "first_key", item_key(item));
	json_put_str(o, "kind", str_c(kind_names[item->kind]));
	if (!item->profile->campaign.p)
		json_put_str(o, "profile", item->profile->name);
	if (item->kind == KIND_valid) {
		list_put_sha(o, "sha", item->compared_sha ? item->compared_sha : item->sha);
		list_put_sha(o, "meaning_sha",
			     item->compared_meaning ? item->compared_meaning : item->meaning_sha);
		json_put_optional(o, "batch", str_c(item->given_batch));
		json_put_bool(o, "is_held", item->asks_for_hold || item->profile->hold);
		json_put_bool(o, "has_budget", run->options->has_budget);
		json_put_bool(o, "has_time", item->has_time);
		if (item->asks_again)
			json_put_bool(o, "asks_again", true);
		if (item_follows_changes(item))
			json_put_bool(o, "follows_changes", true);
		if (item->campaign) {
			json_put_str(o, "campaign", str_c(item->campaign));
			json_put_optional(o, "recipients", str_c(item->recipients));
		}
	}
	if (item->stops_email)
		json_put_bool(o, "stops_email", true);
	if (item->has_revision)
		json_put_int(o, "revision", item->named_revision);
	json_close(o, '}');
}

/* ---- the answer ---- */

[[noreturn]] static void refuse(struct items *items, const struct pg_rows *plan, int i)
{
	struct err err;

	if (str_is(pg_text(plan, i, VERB), "batch_canceled"))
		(void)ERR_CODE(&err, false, "batch_canceled",
			       "batch %s is canceled; choose another name",
			       pg_text(plan, i, BATCH).p);
	else
		(void)ERR_CODE(&err, false, "escapes_budget",
			       "some rows replace jobs of batch %s, which has a budget; give this "
			       "batch one too, with --budget",
			       pg_text(plan, i, JOB_BATCH).p);
	context_fail_with(items->run->ctx, EXIT_DATA, &err);
}

/* Whether another run has changed the id's job since the row was read, so that it may have had
 * newer data. */
static bool is_overtaken(const struct items *items, const struct item *before,
			 const struct item *now)
{
	return now->delivery == DELIVERY_NONE ||
	       (items->has_rival &&
		(now->revision != before->revision ||
		 (now->job_state == JOB_none && before->job_state != JOB_none)));
}

/* Null is the first of @names. */
static int name_index(struct str name, const char *const *names)
{
	return name.p ? str_among(name, names) : 0;
}

static void read_plan(struct items *items, const struct pg_rows *plan, int i, struct item *item)
{
	const int action = str_among(pg_text(plan, i, VERB), action_names);
	const struct str owner = pg_text(plan, i, JOB_PROFILE);
	const struct item before = *item;

	if (item->kind == KIND_ignored || item->is_missing)
		return;
	if (action < 0)
		refuse(items, plan, i);
	item->action = item->kind == KIND_hidden ? ACTION_none : (enum row_action)action;
	if (items->are_locked && action == ACTION_retry && !item_is_new_job(&before))
		item->action = ACTION_keep; /* its job has failed since the row was read */
	item->job_state = (enum job_state)name_index(pg_text(plan, i, JOB_STATE), state_names);
	item->is_changed = pg_bool(plan, i, IS_CHANGED);
	item->needs_again = pg_bool(plan, i, NEEDS_AGAIN);
	item->is_planned = true;
	item->email_state =
		(enum email_state)name_index(pg_text(plan, i, EMAIL_STATE), email_names);
	item->doubt = (enum row_doubt)name_index(pg_text(plan, i, DOUBT), doubt_names);
	item->takes_over_hold = item->email_state != EMAIL_none && pg_bool(plan, i, IS_HELD);
	item->is_foreign = owner.p && !str_eq(owner, item->profile->name);
	if (item->is_foreign && item->action == ACTION_repeat) /* this message is not that job's */
		item->action = ACTION_keep;
	item->is_in_given_batch =
		item->given_batch && str_is(pg_text(plan, i, JOB_BATCH), item->given_batch);
	item->job_no = pg_int(plan, i, JOB_NO);
	item->job_batch = items_name(items, pg_text(plan, i, JOB_BATCH));
	item->revision = pg_int(plan, i, REVISION);
	item->batch = items_name(items, pg_text(plan, i, BATCH));
	if (item->is_foreign && item->kind == KIND_valid && !item_is_new_job(item) &&
	    !items->other_profile.p)
		items->other_profile = arena_str(items->run->arena, owner);
	if (items->are_locked && item_is_new_job(item) && is_overtaken(items, &before, item))
		context_fail(items->run->ctx, EXIT_TEMPORARY,
			     "another command has submitted some of these rows meanwhile; run this "
			     "command again if its input is the newer one");
	if (item_is_new_job(item) && item->revision > JOB_REVISION_MAX)
		context_fail(items->run->ctx, EXIT_DATA,
			     "%s:%lld: this id has the highest possible revision; use another id",
			     run_file_name(items->run, item->file), (long long)item->row_no);
}

static const struct pg_rows *ask(struct items *items, struct item *const *item, int n, bool applies)
{
	struct run *run = items->run;
	const char *again = run->options->again ? "true" : "false";
	const char *past_day = str_cmp(run->day, run_today(run)) < 0 ? run->day.p : NULL;
	struct json_out *rows = list_new(run, '[');

	find_sources(run, item, n);
	for (int i = 0; i < n; i++)
		rows_put(run, rows, item[i]);
	const struct pg_rows *plan =
		applies ? list_query(run, rows, SQL(submit_apply), again, past_day, run->ctx->actor)
			: list_query(run, rows, SQL(submit_plan), again, past_day);

	for (int i = 0; i < n; i++)
		read_plan(items, plan, i, item[i]);
	return plan;
}

const struct str *rows_plan(struct items *items, struct arena *a, struct item *const *item, int n)
{
	const struct pg_rows *plan = ask(items, item, n, false);
	struct str *owner = arena_array(a, struct str, n);

	for (int i = 0; i < n; i++)
		owner[i] = arena_str(a, pg_text(plan, i, JOB_PROFILE));
	return owner;
}

void rows_plan_list(struct items *items, struct item *first, bool (*wants)(const struct item *),
		    bool applies)
{
	struct item *chunk[ROWS_AT_ONCE];
	int n = 0;

	for (struct item *item = first; item; item = item->next) {
		if (wants(item))
			chunk[n++] = item;
		if (n == ROWS_AT_ONCE || (n && !item->next)) {
			ask(items, chunk, n, applies);
			n = 0;
		}
	}
}
