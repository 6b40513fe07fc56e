#include "private.h"

#include <poll.h>

#include "base/os/clock.h"
#include "base/os/speedup.h"

enum { POLL_MS = 500, STALL_MS = 10000, N_ARRAYS = 5 };

/* $1 keys, $2 hashes of the messages, $3 partitions, $4 offsets, $5 topic, $6 hashes of content.
 * Returns a row for each job that has ended and for each dead letter.
 * Arrays are compared with `any`, so that an index serves however the role's plans are set. */
/* clang-format off */
static const char ended_sql[] =
	"with w as (select * "
	"    from unnest($1::uuid[], $2::text[], $3::int[], $4::bigint[], $6::text[]) "
	"    with ordinality w(key, sha, part, \"offset\", content, n)), "
	"  k as materialized (select key, encode(sha, 'hex') as sha, job_no, first_key, revision "
	"    from draftmill.job_key where key = any($1::uuid[])), "
	"  o as materialized (select job_no, outcome, stop_reason from draftmill.outcome "
	"    where job_no = any(array(select job_no from k))), "
	"  j as materialized (select job_no, batch, cluster, topic, part, \"offset\" "
	"    from draftmill.job where job_no = any(array(select job_no from k))) "
	"select w.n, o.outcome, (j.topic, j.part, j.\"offset\") = ($5, w.part, w.\"offset\"), "
	"  null, case when stop_reason = 'cancelled' and k.sha is not null then j.batch end, "
	"  case when stop_reason in ('cancelled', 'superseded') then ("
	"    select replace(h.key::text, '-', '') from draftmill.job_key h "
	"    where h.first_key = k.first_key and h.revision > 0 and h.revision > k.revision "
	"      and round = 0 and encode(h.sha, 'hex') = content order by h.revision limit 1) end, "
	"  stop_reason = 'cancelled' and w.\"offset\" >= coalesce((select next_offset "
	"    from draftmill.intake_offset m "
	"    where (m.cluster, m.topic, m.part) = (j.cluster, $5, w.part)), 0) "
	"from w join k using (key) join o using (job_no) join j using (job_no) "
	"where k.sha = w.content or stop_reason = 'cancelled' or k.sha is null " /* erased */
	"union all "
	"select w.n, 'dead', true, concat_ws(': ', l.reason, l.detail), null, null, false "
	"from w join draftmill.dead_letter l on encode(l.value_sha, 'hex') = w.sha "
	"  and (l.topic, l.part, l.\"offset\") = ($5, w.part, w.\"offset\")";
/* clang-format on */
enum {
	PLACE,	/* in the arrays, from 1 */
	HOW,	/* the outcome, or `dead` */
	IS_OWN, /* the job came from the record that this run has sent */
	WHY_DEAD,
	CANCELLED_IN, /* a batch */
	HEIR_KEY,     /* of a later revision that writes the same row in the job's place */
	IS_UNREAD,    /* the job was cancelled, and this run's record may still become its heir */
};

static void put_arrays(struct buf array[N_ARRAYS], struct item *const *item, int n)
{
	put_keys(&array[0], item, n);
	for (int k = 1; k < N_ARRAYS; k++)
		buf_putc(&array[k], '{');
	for (int i = 0; i < n; i++) {
		const char *comma = i ? "," : "";
		buf_puts(&array[1], comma);
		buf_hex(&array[1], item[i]->value_sha, SHA_BYTES);
		buf_printf(&array[2], "%s%lld", comma, (long long)item[i]->part);
		buf_printf(&array[3], "%s%lld", comma, (long long)item[i]->offset);
		buf_puts(&array[4], comma);
		buf_hex(&array[4], item[i]->sha, SHA_BYTES);
	}
	for (int k = 1; k < N_ARRAYS; k++)
		buf_putc(&array[k], '}');
}

static enum status ask_ended(struct submit *s, struct item *const *item, int n,
			     struct pg_rows **rows, struct err *err)
{
	struct buf array[N_ARRAYS], topic = BUF(1024);

	for (int k = 0; k < N_ARRAYS; k++)
		buf_init(&array[k], 1 << 20);
	put_arrays(array, item, n);
	buf_str(&topic, s->topic);
	const char *param[] = {array[0].p, array[1].p, array[2].p, array[3].p, topic.p, array[4].p};
	enum status status = pg_query(s->pg, ended_sql, param, N_ARRAYS + 1, rows, err);
	for (int k = 0; k < N_ARRAYS; k++)
		buf_release(&array[k]);
	buf_release(&topic);
	return status;
}

static bool is_awaited(const struct item *item)
{
	return item->state == ITEM_KNOWN || item->state == ITEM_DELIVERED;
}

/* The row's id was still on the topic, with other content, when submit looked it up. */
static void count_late_change(struct submit *s, const struct item *item)
{
	s->counts->n_sent--;
	if (s->c->rewrites) {
		s->counts->n_undelivered++;
		submit_say(s, item, "changed",
			   "an earlier version was still unread; submit it again");
	} else {
		s->counts->n_changed++;
		submit_say(s, item, "changed", "skipped: its id came before with other content");
	}
}

static void count_cancelled_elsewhere(struct submit *s, struct item *item)
{
	s->counts->n_sent -= item->state == ITEM_DELIVERED;
	s->counts->n_duplicate -= item->state == ITEM_KNOWN;
	s->counts->n_undelivered++;
	item->state = ITEM_OVER;
	submit_say(s, item, "no text yet",
		   "another batch had it and was cancelled; submit it again");
}

static void count_end(struct submit *s, struct item *item, const struct pg_rows *rows, int row)
{
	const struct str how = pg_text(rows, row, HOW), why_dead = pg_text(rows, row, WHY_DEAD);
	const struct str cancelled_in = pg_text(rows, row, CANCELLED_IN);
	const bool is_cancelled = cancelled_in.p && str_eq(cancelled_in, item->batch);

	if (!is_awaited(item))
		return;
	item->has_made_job |= str_is(pg_text(rows, row, IS_OWN), "t");
	if (!is_cancelled && hex_read(pg_text(rows, row, HEIR_KEY), item->key, UUID_BYTES))
		return; /* from now on it waits for the heir */
	if (!is_cancelled && str_is(pg_text(rows, row, IS_UNREAD), "t"))
		return;
	s->counts->n_open--;
	if (cancelled_in.p && !is_cancelled) {
		count_cancelled_elsewhere(s, item);
		return;
	}
	if (is_cancelled && s->counts->n_cancelled++ == 0)
		submit_say(s, NULL, cancelled_in.p, "this batch was cancelled");
	if (str_starts(why_dead, dead_names[DEAD_conflict])) {
		count_late_change(s, item);
	} else if (str_is(how, "dead")) {
		s->counts->n_dead++;
		submit_say(s, item, "dead letter", why_dead.p);
	}
	for (int i = 0; i < N_OUTCOMES; i++)
		s->counts->n_outcome[i] += str_is(how, outcome_names[i]);
	item->is_escalated = str_is(how, outcome_names[OUTCOME_escalated]);
	if (item->state == ITEM_DELIVERED && !item->has_made_job) { /* a worker knew it before */
		s->counts->n_sent--;
		s->counts->n_duplicate++;
	}
	item->state = ITEM_OVER;
}

int submit_next_awaited(struct item **from, struct item *out[ASKED_AT_ONCE])
{
	int n = 0;

	for (; *from && n < ASKED_AT_ONCE; *from = (*from)->next)
		if (is_awaited(*from))
			out[n++] = *from;
	return n;
}

/* Up to ASKED_AT_ONCE open items from *from on, which moves behind them. */
static enum status look(struct submit *s, struct item **from)
{
	struct item *asked[ASKED_AT_ONCE];
	struct pg_rows *rows;
	struct err err;
	const int n = submit_next_awaited(from, asked);

	if (n == 0)
		return ST_OK;
	enum status status = ask_ended(s, asked, n, &rows, &err);
	if (status != ST_OK) {
		submit_say(s, NULL, "waiting", err.text);
		pg_free(s->pg);
		s->pg = NULL;
		return status;
	}
	for (int i = 0; i < pg_n(rows); i++)
		count_end(s, asked[pg_int(rows, i, PLACE) - 1], rows, i);
	pg_rows_free(rows);
	return ST_OK;
}

/* $1 keys. Counts the jobs whose text was released in any round. */
static const char approved_sql[] =
	"with recursive rounds (numbers) as ("
	"  select array(select job_no from draftmill.job_key where key = any($1::uuid[]))"
	"  union all select array(select job_no from draftmill.job where parent_no = any(numbers))"
	"  from rounds where numbers <> '{}') "
	"select count(*) from draftmill.release"
	"  where job_no = any(array(select unnest(numbers) from rounds))";

/* People decide while the wait goes on, so this is asked at its end. */
static void count_approved(struct submit *s)
{
	for (struct item *item = s->first; item;) {
		struct item *asked[ASKED_AT_ONCE];
		struct buf keys = BUF(1 << 20);
		struct pg_rows *rows = NULL;
		struct err err;
		int n = 0;

		for (; item && n < ASKED_AT_ONCE; item = item->next)
			if (item->is_escalated)
				asked[n++] = item;
		if (n == 0)
			return;
		put_keys(&keys, asked, n);
		const char *param = keys.p;
		const bool is_answered =
			submit_database(s, &err) &&
			pg_query(s->pg, approved_sql, &param, 1, &rows, &err) == ST_OK;
		buf_release(&keys);
		if (!is_answered) {
			submit_say(s, NULL, "decided texts are not counted", err.text);
			return;
		}
		s->counts->n_approved += pg_int(rows, 0, 0);
		pg_rows_free(rows);
	}
}

void submit_wait(struct submit *s)
{
	int64_t until = s->c->timeout_ms ? clock_mono_ms() + s->c->timeout_ms : INT64_MAX;
	int64_t all = 0;
	int64_t quiet_since = clock_mono_ms();
	struct err err;

	for (const struct item *item = s->first; item; item = item->next)
		all += is_awaited(item);
	s->counts->n_open = all;
	for (bool last = false; !last; poll(NULL, 0, last ? 0 : POLL_MS)) {
		const int64_t n_open_before = s->counts->n_open;
		const bool is_stalled = clock_mono_ms() - quiet_since >= speedup_ms(STALL_MS);
		enum status status = submit_database(s, &err) ? ST_OK : ST_DOWN;

		if (status != ST_OK && is_stalled)
			submit_say(s, NULL, "waiting for the database", err.text);
		for (struct item *from = s->first; status == ST_OK && from;)
			status = look(s, &from);
		const bool has_moved = s->counts->n_open < n_open_before;
		if (status == ST_OK && !has_moved)
			s->counts->is_paused = submit_is_paused(s, is_stalled);
		if (has_moved || is_stalled)
			quiet_since = clock_mono_ms();
		last = s->counts->n_open == 0 || s->counts->is_paused || status == ST_INVALID ||
		       clock_mono_ms() >= until;
		int64_t n_ended = all - s->counts->n_open;
		submit_progress(s, n_ended, all, "%lld of %lld ended", (long long)n_ended,
				(long long)all);
	}
	count_approved(s);
}
