/*
 * batch/submit/rows.c - asks the database what the items do. The answers come from
 * plan_rows() in sql/routines/batches/row_rules.sql.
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
static const char *const action_names[] = {
	"none",	     "keep",	 "skip",   "later_day", "cancel",  "stop",   "foreign", "rename",
	"duplicate", "conflict", "repeat", "write",	"replace", "resend", "retry",	nullptr};
static const char *const state_names[] = {"",	    "pending", "released", "rejected", "withdrawn",
					  "failed", "expired", "erased",   nullptr};

static const char *const email_names[] = {"",	    "canceled", "stopped",   "refused",
					  "queued", "failed",	"in_flight", nullptr};
static const char *const doubt_names[] = {"", "open", "missing", "confirmed", nullptr};

/* ---- the question ---- */

/* Finds the items whose id keeps the empty source. A worker does the same for their messages. */
static void find_sources(struct run *run, struct item *const *item, int n)
{
	struct json_out *o = list_new(run, '[');

	for (int i = 0; i < n; i++) {
		if (item[i]->plan.id_source != SOURCE_UNCHECKED)
			continue;
		item[i]->plan.id_source = SOURCE_OWN;
		json_open(o, nullptr, '{');
		json_put_int(o, "job_no", i);
		list_put_key(o, "first_key", item[i]->row.first_key);
		list_put_key(o, "sourceless_key", item[i]->row.sourceless_key);
		if (item[i]->row.profile->once_per != ONCE_PER_BATCH) /* or equal rows are new */
			list_put_sha(o, "sha", item[i]->row.sha);
		json_close(o, '}');
	}
	const struct pg_rows *found = list_query(run, o, SQL(submit_sourceless));

	for (int i = 0; i < pg_n(found); i++)
		item[pg_int(found, i, 0)]->plan.id_source = SOURCE_EMPTY;
}

void rows_put(const struct run *run, struct json_out *o, const struct item *item)
{
	json_open(o, nullptr, '{');
	list_put_key(o, "first_key", item_key(item));
	json_put_str(o, "kind", str_c(kind_names[item->row.kind]));
	if (!item->row.profile->campaign.p)
		json_put_str(o, "profile", item->row.profile->name);
	if (item->row.kind == KIND_valid) {
		list_put_sha(o, "sha",
			     item->plan.compared_sha ? item->plan.compared_sha : item->row.sha);
		list_put_sha(o, "meaning_sha",
			     item->plan.compared_meaning ? item->plan.compared_meaning
							 : item->row.meaning_sha);
		json_put_optional(o, "batch", str_c(item->row.given_batch));
		json_put_bool(o, "is_held", item->row.asks_for_hold || item->row.profile->hold);
		json_put_bool(o, "has_budget", run->options->has_budget);
		json_put_bool(o, "has_time", item->row.has_time);
		if (item->row.asks_again)
			json_put_bool(o, "asks_again", true);
		if (item_follows_changes(item))
			json_put_bool(o, "follows_changes", true);
		json_put_optional(o, "campaign", str_c(item->row.campaign));
		json_put_optional(o, "recipients", str_c(item->row.person));
	}
	if (item->row.email_effect >= STOPS_EMAIL)
		json_put_bool(o, "stops_email", true);
	if (item->row.twin != TWIN_NONE) {
		json_put_bool(o, "twin_is_present", item->row.twin != TWIN_ABSENT);
		json_put_bool(o, "equals_twin", item->row.twin == TWIN_EQUAL);
	}
	if (item->row.has_revision)
		json_put_int(o, "revision", item->row.named_revision);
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
	return now->progress.delivery == DELIVERY_NONE ||
	       (items->has_rival &&
		(now->plan.revision != before->plan.revision ||
		 (now->plan.job_state == JOB_none && before->plan.job_state != JOB_none)));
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

	if (item->row.kind == KIND_ignored || item->plan.new_doubt == RAISES_MISSING)
		return;
	if (action < 0)
		refuse(items, plan, i);
	item->plan.action = item->row.kind == KIND_hidden && action != ACTION_rename
				    ? ACTION_none
				    : (enum row_action)action;
	if (items->are_locked && action == ACTION_retry && !item_is_new_job(&before))
		item->plan.action = ACTION_keep; /* its job has failed since the row was read */
	item->plan.job_state = (enum job_state)name_index(pg_text(plan, i, JOB_STATE), state_names);
	item->plan.is_changed = pg_bool(plan, i, IS_CHANGED);
	item->plan.needs_again = pg_bool(plan, i, NEEDS_AGAIN);
	item->plan.is_known = true;
	item->plan.email_state =
		(enum email_state)name_index(pg_text(plan, i, EMAIL_STATE), email_names);
	item->plan.doubt = (enum row_doubt)name_index(pg_text(plan, i, DOUBT), doubt_names);
	item->plan.takes_over_hold =
		item->plan.email_state != EMAIL_none && pg_bool(plan, i, IS_HELD);
	item->plan.is_foreign = owner.p && !str_eq(owner, item->row.profile->name);
	if (item->plan.is_foreign &&
	    item->plan.action == ACTION_repeat) /* this message is not that job's */
		item->plan.action = ACTION_keep;
	item->plan.job_no = pg_int(plan, i, JOB_NO);
	item->plan.job_batch = items_name(items, pg_text(plan, i, JOB_BATCH));
	item->plan.revision = pg_int(plan, i, REVISION);
	item->plan.batch = items_name(items, pg_text(plan, i, BATCH));
	if (item->plan.is_foreign && item->row.kind == KIND_valid && !item_is_new_job(item) &&
	    action != ACTION_foreign && !items->other_profile.p)
		items->other_profile = arena_str(items->run->arena, owner);
	if (items->are_locked && item_is_new_job(item) && is_overtaken(items, &before, item))
		context_fail(items->run->ctx, EXIT_TEMPORARY,
			     "another command has submitted some of these rows meanwhile; run this "
			     "command again if its input is the newer one");
	if (item_is_new_job(item) && item->plan.revision > JOB_REVISION_MAX)
		context_fail(items->run->ctx, EXIT_DATA,
			     "%s:%lld: this id has the highest possible revision; use another id",
			     run_file_name(items->run, item->row.file),
			     (long long)item->row.row_no);
}

static const struct pg_rows *ask(struct items *items, struct item *const *item, int n, bool applies)
{
	struct run *run = items->run;
	const char *again = run->options->again ? "true" : "false";
	const char *past_day = str_cmp(run->day, run_today(run)) < 0 ? run->day.p : nullptr;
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
