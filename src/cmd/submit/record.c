/*
 * cmd/submit/record.c - records the submission in PostgreSQL before any of its jobs is sent.
 *
 * The holds, the budget and the expected jobs are committed together, so a run that is refused or
 * killed before that leaves nothing behind. sql/routines/submissions.sql has the rules.
 */
#include "submit.h"

#include "base/os/clock.h"
#include "db/query.h"

enum { JOBS_AT_ONCE = 2000, LIST_BYTES_MAX = 8 << 20 };
enum { RENEW_MS = 2000 }; /* the lease lasts for ten seconds */

struct recorder {
	struct submit *submit;
	struct buf list; /* a JSON array of rows of expected_job */
	struct json_out out;
	int n_listed;
};

static void put_hex(struct json_out *o, const char *key, const char *prefix, const uint8_t *bytes,
		    size_t n)
{
	char text[sizeof("\\x") + 2 * SHA_BYTES];

	hex_text(bytes, n, stpcpy(text, prefix));
	json_put_str(o, key, str_c(text));
}

static void store_listed(struct recorder *r)
{
	struct submit *s = r->submit;
	const struct str reading_ms =
		arena_printf(s->arena, "%lld", (long long)(s->recorded_mono_ms - s->began_mono_ms));

	json_close(&r->out, ']');
	command_execute(s->cmd, SQL(submit_expect), s->number, r->list.p, reading_ms.p,
			command_user_name());
	buf_clear(&r->list);
	r->n_listed = 0;
}

static void list_job(void *owner, struct item *item, struct str id, struct str message)
{
	struct recorder *r = owner;
	uint8_t message_sha[SHA_BYTES];

	if (item->is_repeat)
		return;
	if (r->n_listed++ == 0) {
		r->out = (struct json_out){.buf = &r->list};
		json_open(&r->out, NULL, '[');
	}
	sha256(message, message_sha);
	json_open(&r->out, NULL, '{');
	put_hex(&r->out, "key", "", item->key, UUID_BYTES);
	put_hex(&r->out, "first_key", "", item->first_key, UUID_BYTES);
	json_put_int(&r->out, "revision", item->revision);
	put_hex(&r->out, "sha", "\\x", item->sha, SHA_BYTES);
	put_hex(&r->out, "message_sha", "\\x", message_sha, SHA_BYTES);
	json_put_str(&r->out, "batch", item->batch.p ? item->batch : STR_OF(""));
	json_close(&r->out, '}');
	if (r->n_listed == JOBS_AT_ONCE)
		store_listed(r);
}

static void expect_jobs(struct submit *s)
{
	struct recorder r = {.submit = s, .list = BUF(LIST_BYTES_MAX)};

	plan_each(s, list_job, &r);
	if (r.n_listed)
		store_listed(&r);
	buf_release(&r.list);
	if (ferror(s->spool))
		command_die(s->cmd, EXIT_TEMPORARY, "cannot read the temporary file in /tmp");
	command_execute(s->cmd, SQL(submit_update), s->number, "sending");
}

/* Sets the budget. A batch without new rows is registered too, or the `export --batch` that follows
 * in a nightly script would reject its name. */
static void store_batch(struct submit *s)
{
	const struct submit_config *config = s->config;
	const bool has_nothing_new = !s->counts->forecast.n_jobs && !s->counts->n_invalid;
	const char *budget = arena_printf(s->arena, "%lld", (long long)config->budget_micro_usd).p;

	if (config->defaults.batch.n && (config->has_budget || has_nothing_new))
		command_execute(s->cmd, SQL(submit_store_batch), config->defaults.batch.p,
				config->has_budget ? budget : NULL, command_user_name());
}

void record_submission(struct submit *s)
{
	s->recorded_mono_ms = clock_mono_ms();
	command_script(s->cmd, SQL(begin));
	if (s->config->is_dry_run) {
		hold_batches(s); /* so that a dry run reports the same errors */
		command_script(s->cmd, SQL(rollback));
		return;
	}
	s->number = pg_text(command_rows(s->cmd, SQL(submit_begin)), 0, 0).p;
	hold_batches(s);
	store_batch(s);
	expect_jobs(s);
	command_script(s->cmd, SQL(commit));
}

/* It must not die, because messages may be queued. After a failure, the batch looks interrupted
 * until its jobs are stored, which does no harm. */
static bool report(struct submit *s, const char *state, struct err *err)
{
	struct pg **pg = &s->cmd->pg;

	s->recorded_mono_ms = clock_mono_ms();
	if ((*pg || pg_connect(s->config->settings->database_conninfo, "draftmill-submit", pg,
			       err) == ST_OK) &&
	    pg_query(*pg, SQL(submit_update), QUERY_PARAMS(s->number, state), NULL, err) == ST_OK)
		return true;
	pg_free(*pg);
	*pg = NULL;
	return false;
}

void record_sending(struct submit *s)
{
	struct err unused;

	if (s->cmd->pg && clock_mono_ms() - s->recorded_mono_ms >= RENEW_MS)
		report(s, "sending", &unused);
}

void record_end(struct submit *s)
{
	struct err err;

	if (!report(s, s->counts->n_undelivered ? "interrupted" : "sent", &err))
		submit_log(s, NULL, "cannot record that sending has ended", err.text);
}
