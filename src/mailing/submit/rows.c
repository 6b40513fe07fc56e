/*
 * mailing/submit/rows.c - keeps the items of the input, and asks the database what they do. The
 * answers come from plan_rows() and apply_rows() in sql/routines/batches/rows.sql.
 */
#include "submit.h"

#include "base/core/memory.h"

#include <search.h>

enum { LIST_BYTES_MAX = 8 << 20 };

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
static const char *const kind_names[] = {"valid", "filtered", "invalid", "absent", "ignored"};
static const char *const action_names[] = {"none",    "keep",	"skip",	  "later_day",
					   "cancel",  "stop",	"repeat", "write",
					   "replace", "resend", "retry",  NULL};
static const char *const state_names[] = {"",	    "pending", "released", "rejected", "withdrawn",
					  "failed", "expired", "erased",   NULL};

static const char *const email_names[] = {"",	    "canceled",	 "stopped", "queued",
					  "failed", "in_flight", NULL};
static const char *const doubt_names[] = {"", "open", "missing", "confirmed", NULL};

/* ---- the items ---- */

int rows_compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, UUID_BYTES);
}

int rows_compare_batches(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(const char *));
}

void rows_identify(struct item *item, struct str source, struct str id)
{
	job_key(&(struct job){.source = source, .id = id}, item->first_key);
	item->is_sourceless = false;
	item->is_source_known = !job_line_owns_ids(item->profile);
	if (!item->is_source_known)
		job_key(&(struct job){.source = STR(""), .id = id}, item->sourceless_key);
}

struct item *rows_add(struct submit *s, const struct item *item)
{
	struct item *added = arena_alloc(s->arena, sizeof(*added));

	*added = *item;
	added->next = NULL;
	*s->end = added;
	s->end = &added->next;
	struct item **node = mem_must(tsearch(added, &s->by_key, rows_compare_keys));

	if (*node != added) {
		(*node)->kind = KIND_ignored;
		(*node)->action = ACTION_none;
		*node = added;
	}
	return added;
}

struct item *rows_find(const struct submit *s, const uint8_t first_key[UUID_BYTES])
{
	struct item *const *found = tfind(first_key, &s->by_key, rows_compare_keys);

	return found ? *found : NULL;
}

const char *rows_batch_name(struct submit *s, struct str name)
{
	if (!name.p)
		return NULL;
	struct str *const *found = tfind(&name, &s->names, str_order);

	if (found)
		return (*found)->p;
	struct str *added = arena_alloc(s->arena, sizeof(*added));

	*added = arena_str(s->arena, name);
	mem_must(tsearch(added, &s->names, str_order));
	return added->p;
}

static void keep_node(void *node)
{
	/* It belongs to the run's arena, not to the tree. */
}

void rows_forget_tree(void *tree)
{
	tdestroy(tree, keep_node);
}

void rows_forget(struct submit *s)
{
	rows_forget_tree(s->by_key);
	rows_forget_tree(s->names);
	rows_forget_tree(s->by_batch);
	rows_forget_tree(s->spellings);
}

/* ---- the question ---- */

static void put_hex(struct json_out *o, const char *name, const char *prefix, const uint8_t *bytes,
		    size_t n)
{
	char text[sizeof("\\x") + 2 * SHA_BYTES];

	hex_text(bytes, n, stpcpy(text, prefix));
	json_put_str(o, name, str_c(text));
}

void rows_put_key(struct json_out *o, const char *name, const uint8_t key[UUID_BYTES])
{
	put_hex(o, name, "", key, UUID_BYTES);
}

void rows_put_sha(struct json_out *o, const char *name, const uint8_t sha[SHA_BYTES])
{
	put_hex(o, name, "\\x", sha, SHA_BYTES);
}

/* Finds the items whose id keeps the empty source. A worker does the same for their messages. */
static void find_sources(struct submit *s, struct arena *a, struct item *const *item, int n)
{
	struct buf list = BUF(LIST_BYTES_MAX);
	struct json_out o = {.buf = &list};
	int n_asked = 0;

	json_open(&o, NULL, '[');
	for (int i = 0; i < n; i++) {
		if (item[i]->is_source_known)
			continue;
		item[i]->is_source_known = true;
		n_asked++;
		json_open(&o, NULL, '{');
		json_put_int(&o, "job_no", i);
		rows_put_key(&o, "first_key", item[i]->first_key);
		rows_put_key(&o, "sourceless_key", item[i]->sourceless_key);
		if (item[i]->profile->once_per != ONCE_PER_BATCH) /* or equal rows are new */
			rows_put_sha(&o, "sha", item[i]->sha);
		json_close(&o, '}');
	}
	json_close(&o, ']');
	const char *asked = arena_take(a, &list).p;
	const struct pg_rows *found =
		n_asked ? context_loop_rows(s->ctx, SQL(submit_sourceless), asked) : NULL;

	for (int i = 0; i < pg_n(found); i++)
		item[pg_int(found, i, 0)]->is_sourceless = true;
}

void rows_put(const struct submit *s, struct json_out *o, const struct item *item)
{
	json_open(o, NULL, '{');
	rows_put_key(o, "first_key", item_key(item));
	json_put_str(o, "kind", str_c(kind_names[item->kind]));
	if (!item->profile->campaign.p)
		json_put_str(o, "profile", item->profile->name);
	if (item->kind == KIND_valid) {
		rows_put_sha(o, "sha", item->compared_sha ? item->compared_sha : item->sha);
		json_put_optional(o, "batch", str_c(item->given_batch));
		json_put_bool(o, "is_held", item->asks_for_hold || item->profile->hold);
		json_put_bool(o, "has_budget", s->config->has_budget);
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

static _Noreturn void refuse(struct submit *s, const struct pg_rows *plan, int i)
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
	context_fail_with(s->ctx, EXIT_DATA, &err);
}

/* Whether another run has changed the id's job since the row was read, so that it may have had
 * newer data. */
static bool is_overtaken(const struct submit *s, const struct item *before, const struct item *now)
{
	return now->delivery == DELIVERY_NONE ||
	       (s->has_rival && (now->revision != before->revision ||
				 (now->job_state == JOB_none && before->job_state != JOB_none)));
}

/* Null is the first of @names. */
static int name_index(struct str name, const char *const *names)
{
	return name.p ? str_among(name, names) : 0;
}

static void read_plan(struct submit *s, const struct pg_rows *plan, int i, struct item *item)
{
	const int action = str_among(pg_text(plan, i, VERB), action_names);
	const struct str owner = pg_text(plan, i, JOB_PROFILE);
	const struct item before = *item;

	if (item->kind == KIND_ignored || item->is_missing)
		return;
	if (action < 0)
		refuse(s, plan, i);
	item->action = (enum row_action)action;
	if (s->number && action == ACTION_retry && !item_is_new_job(&before))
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
	item->job_batch = rows_batch_name(s, pg_text(plan, i, JOB_BATCH));
	item->revision = pg_int(plan, i, REVISION);
	item->batch = rows_batch_name(s, pg_text(plan, i, BATCH));
	if (item->is_foreign && item->kind == KIND_valid && !item_is_new_job(item) &&
	    !s->counts->other_profile.p)
		s->counts->other_profile = arena_str(s->arena, owner);
	if (s->number && item_is_new_job(item) && is_overtaken(s, &before, item))
		context_fail(s->ctx, EXIT_TEMPORARY,
			     "another command has submitted some of these rows meanwhile; run this "
			     "command again if its input is the newer one");
	if (item_is_new_job(item) && item->revision > JOB_REVISION_MAX)
		context_fail(s->ctx, EXIT_DATA,
			     "%s:%lld: this id has the highest possible revision; use another id",
			     submit_file_name(s, item->file), (long long)item->row_no);
}

static const struct pg_rows *ask(struct submit *s, struct item *const *item, int n, bool applies)
{
	const char *again = s->config->again ? "true" : "false";
	const char *past_day = str_cmp(s->day, submit_today(s)) < 0 ? s->day.p : NULL;
	struct buf list = BUF(LIST_BYTES_MAX);
	struct json_out o = {.buf = &list};
	struct arena *a = arena_new();

	find_sources(s, a, item, n);
	json_open(&o, NULL, '[');
	for (int i = 0; i < n; i++)
		rows_put(s, &o, item[i]);
	json_close(&o, ']');
	const char *rows = arena_take(a, &list).p;
	const struct pg_rows *plan =
		applies ? context_loop_rows(s->ctx, SQL(submit_apply), rows, again, past_day,
					    s->ctx->actor)
			: context_loop_rows(s->ctx, SQL(submit_plan), rows, again, past_day);

	arena_free(a);
	for (int i = 0; i < n; i++)
		read_plan(s, plan, i, item[i]);
	return plan;
}

const struct str *rows_plan(struct submit *s, struct arena *a, struct item *const *item, int n)
{
	const struct pg_rows *plan = ask(s, item, n, false);
	struct str *owner = arena_array(a, struct str, n);

	for (int i = 0; i < n; i++)
		owner[i] = arena_str(a, pg_text(plan, i, JOB_PROFILE));
	return owner;
}

void rows_plan_list(struct submit *s, struct item *first, bool (*wants)(const struct item *),
		    bool applies)
{
	struct item *chunk[CHUNK_JOBS];
	int n = 0;

	for (struct item *item = first; item; item = item->next) {
		if (wants(item))
			chunk[n++] = item;
		if (n == CHUNK_JOBS || (n && !item->next)) {
			ask(s, chunk, n, applies);
			n = 0;
		}
	}
}

void rows_plan_all(struct submit *s, bool (*wants)(const struct item *), bool applies)
{
	rows_plan_list(s, s->first, wants, applies);
}
