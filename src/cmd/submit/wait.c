/*
 * cmd/submit/wait.c - `submit --wait` polls the database until the jobs have ended.
 *
 * Each poll queries the outcomes and dead letters of all open items. If `rerun` has replaced a job,
 * the item follows the new revision. After ten seconds without progress, the reasons are printed. A
 * lost connection is reopened. The wait ends early when all open jobs are paused, or at the
 * timeout.
 */
#include "submit.h"

#include "base/os/clock.h"
#include "base/os/speedup.h"
#include "cmd/shared/provider_wait.h"

#include <poll.h>

enum { POLL_MS = 500, STALL_MS = 10000, LONG_STALL_MS = 60000 };

static bool is_awaited(const struct item *item)
{
	return item->state == ITEM_KNOWN || item->state == ITEM_DELIVERED;
}

int wait_next_items(struct item **from, struct item *out[QUERY_ITEMS])
{
	int n = 0;

	for (; *from && n < QUERY_ITEMS; *from = (*from)->next)
		if (is_awaited(*from))
			out[n++] = *from;
	return n;
}

/* ---- which jobs have ended ---- */

/* The parameters of submit_ended, from $1 on. All but the topic are arrays, one entry per item. */
enum { KEYS, VALUE_SHAS, PARTITIONS, OFFSETS, TOPIC, CONTENT_SHAS, N_PARAMS };

/* Its columns. */
enum {
	POSITION, /* in the arrays, from 1 */
	OUTCOME,  /* the outcome, `dead`, or `dropped` with its month */
	IS_OWN,	  /* the job came from the record that this run sent */
	DEAD_REASON,
	CANCELED_IN,   /* the name of the batch */
	SUCCESSOR_KEY, /* the key of a later revision with the same content */
	IS_UNREAD,     /* canceled, but this run's record may replace it */
};

static enum status query_ended(struct submit *s, struct item *const *item, int n,
			       struct pg_rows **rows, struct err *err)
{
	struct buf text[N_PARAMS];
	const char *param[N_PARAMS];

	for (int k = 0; k < N_PARAMS; k++)
		buf_init(&text[k], PARAM_BYTES_MAX);
	submit_put_keys(&text[KEYS], item, n);
	buf_str(&text[TOPIC], s->topic);
	for (int i = 0; i < n; i++) {
		const char *before = i ? "," : "{", *after = i == n - 1 ? "}" : "";

		buf_puts(&text[VALUE_SHAS], before);
		buf_hex(&text[VALUE_SHAS], item[i]->value_sha, SHA_BYTES);
		buf_puts(&text[VALUE_SHAS], after);
		buf_puts(&text[CONTENT_SHAS], before);
		buf_hex(&text[CONTENT_SHAS], item[i]->sha, SHA_BYTES);
		buf_puts(&text[CONTENT_SHAS], after);
		buf_printf(&text[PARTITIONS], "%s%lld%s", before, (long long)item[i]->partition,
			   after);
		buf_printf(&text[OFFSETS], "%s%lld%s", before, (long long)item[i]->offset, after);
	}
	for (int k = 0; k < N_PARAMS; k++)
		param[k] = text[k].p;

	const enum status status = pg_query(s->pg, SQL(submit_ended), param, N_PARAMS, rows, err);

	for (int k = 0; k < N_PARAMS; k++)
		buf_release(&text[k]);
	return status;
}

/* At lookup time, a job with this id but different content was still on the topic. */
static void count_late_change(struct submit *s, const struct item *item)
{
	s->counts->n_sent--;
	if (s->config->rewrites) {
		s->counts->n_undelivered++;
		submit_log(s, item, "changed",
			   "an earlier version was still unread; submit it again");
	} else {
		s->counts->n_changed++;
		submit_log(s, item, "changed",
			   "skipped: its id was already submitted with different content");
	}
}

static void count_canceled_elsewhere(struct submit *s, struct item *item)
{
	s->counts->n_sent -= item->state == ITEM_DELIVERED;
	s->counts->n_duplicate -= item->state == ITEM_KNOWN;
	s->counts->n_undelivered++;
	item->state = ITEM_DONE;
	submit_log(s, item, "no output yet",
		   "it belonged to another batch, which was canceled; submit it again");
}

static void count_end(struct submit *s, struct item *item, const struct pg_rows *rows, int row)
{
	const struct str outcome = pg_text(rows, row, OUTCOME),
			 dead_reason = pg_text(rows, row, DEAD_REASON);
	const struct str canceled_in = pg_text(rows, row, CANCELED_IN);
	const bool is_canceled = canceled_in.p && str_eq(canceled_in, item->batch);

	if (!is_awaited(item))
		return;
	item->has_made_job |= pg_bool(rows, row, IS_OWN);
	if (!is_canceled && hex_read(pg_text(rows, row, SUCCESSOR_KEY), item->key, UUID_BYTES))
		return; /* wait for the successor instead */
	if (!is_canceled && pg_bool(rows, row, IS_UNREAD))
		return;
	s->counts->n_open--;
	if (canceled_in.p && !is_canceled) {
		count_canceled_elsewhere(s, item);
		return;
	}
	if (is_canceled && s->counts->n_canceled++ == 0)
		submit_log(s, NULL, canceled_in.p, "this batch was canceled");
	if (str_starts(dead_reason, dead_names[DEAD_conflict])) {
		count_late_change(s, item);
	} else if (str_is(outcome, "dead")) {
		s->counts->n_dead++;
		submit_log(s, item, "dead letter", dead_reason.p);
	}
	for (int i = 0; i < N_OUTCOMES; i++)
		s->counts->n_outcome[i] += str_is(outcome, outcome_names[i]);
	item->has_outcome = !str_is(outcome, "dead") && !str_is(outcome, "dropped");
	if (item->state == ITEM_DELIVERED && !item->has_made_job) { /* already submitted */
		s->counts->n_sent--;
		s->counts->n_duplicate++;
	}
	item->state = ITEM_DONE;
}

/* Counts the finished jobs among the next awaited items, and moves *from past them. */
static enum status count_ends(struct submit *s, struct item **from)
{
	struct item *chunk[QUERY_ITEMS];
	struct pg_rows *rows;
	struct err err;
	const int n = wait_next_items(from, chunk);

	if (n == 0)
		return ST_OK;
	enum status status = query_ended(s, chunk, n, &rows, &err);
	if (status != ST_OK) {
		submit_log(s, NULL, "waiting", err.text);
		pg_free(s->pg);
		s->pg = NULL;
		return status;
	}
	for (int i = 0; i < pg_n(rows); i++)
		count_end(s, chunk[pg_int(rows, i, POSITION) - 1], rows, i);
	pg_rows_free(rows);
	return ST_OK;
}

/* Reviews and releases continue during the wait, so outputs are counted at its end. */
static void count_outputs(struct submit *s)
{
	for (struct item *item = s->first; item;) {
		struct item *chunk[QUERY_ITEMS];
		struct buf keys = BUF(PARAM_BYTES_MAX);
		struct pg_rows *rows = NULL;
		struct err err;
		int n = 0;

		for (; item && n < QUERY_ITEMS; item = item->next)
			if (item->has_outcome)
				chunk[n++] = item;
		if (n == 0)
			return;
		submit_put_keys(&keys, chunk, n);
		const char *param = keys.p;
		const bool is_answered =
			submit_connect(s, &err) &&
			pg_query(s->pg, SQL(submit_count_outputs), &param, 1, &rows, &err) == ST_OK;
		buf_release(&keys);
		if (!is_answered) {
			s->counts->is_uncounted = true;
			submit_log(s, NULL, "cannot count the outputs; run this command again",
				   err.text);
			return;
		}
		s->counts->n_released += pg_int(rows, 0, 0);
		s->counts->n_held += pg_int(rows, 0, 1);
		pg_rows_free(rows);
	}
}

/* ---- the wait ---- */

static void show_progress(struct submit *s, const struct json *waits, int64_t n_ended,
			  int64_t n_awaited)
{
	if (json_size(waits))
		progress_show(&s->progress, n_ended, n_awaited, "%lld of %lld, waiting for %s",
			      (long long)n_ended, (long long)n_awaited,
			      provider_wait_cause(json_item(waits, 0)));
	else
		progress_show_jobs(&s->progress, n_ended, n_awaited);
}

void submit_wait(struct submit *s)
{
	const int64_t timeout_ms = s->config->timeout_ms;
	const int64_t until_mono_ms = timeout_ms ? clock_mono_ms() + timeout_ms : INT64_MAX;
	struct submit_counts *counts = s->counts;
	int64_t quiet_since_mono_ms = clock_mono_ms(), stall_ms = STALL_MS, n_awaited = 0;
	struct provider_watch watch = {.waits = NULL};
	struct err err;

	for (const struct item *item = s->first; item; item = item->next)
		n_awaited += is_awaited(item);
	counts->n_open = n_awaited;

	for (;;) {
		const int64_t n_open_before = counts->n_open;
		const bool is_stalled =
			clock_mono_ms() - quiet_since_mono_ms >= speedup_ms(stall_ms);
		enum status status = submit_connect(s, &err) ? ST_OK : ST_DOWN;

		if (status != ST_OK && is_stalled)
			submit_log(s, NULL, "waiting for the database", err.text);
		for (struct item *from = s->first; from && status == ST_OK;)
			status = count_ends(s, &from);

		const bool has_moved = counts->n_open < n_open_before;
		const int64_t n_ended = n_awaited - counts->n_open;

		if (status == ST_OK && !has_moved)
			counts->is_paused = wait_is_all_paused(s, &watch, is_stalled);
		if (has_moved || is_stalled)
			quiet_since_mono_ms = clock_mono_ms();
		if (has_moved)
			stall_ms = STALL_MS;
		else if (is_stalled && stall_ms < LONG_STALL_MS)
			stall_ms *= 2; /* so that a long wait does not flood the log */
		show_progress(s, has_moved ? NULL : watch.waits, n_ended, n_awaited);
		if (counts->n_open == 0 || counts->is_paused || status == ST_INVALID ||
		    clock_mono_ms() >= until_mono_ms)
			break;
		poll(NULL, 0, POLL_MS);
	}
	json_free(watch.waits);
	count_outputs(s);
}
