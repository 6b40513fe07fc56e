/*
 * send/sender.c - the sender's main thread, which commits the work of all connections in
 * groups.
 *
 * Each step stores the results that have arrived, commits the intents of the messages that lack
 * only their final dot, and claims emails for the free connections. Only after the commit does it
 * let the connections act. A step that fails may have committed, so its messages are aborted
 * without their dot, and its results are stored again. See sql/routines/email/sending.sql.
 * A step also fails if the database stays silent. It may then still run after later steps, which is
 * safe because each result and intent names its attempt, and renew_sender() notices the delay.
 *
 * A step costs the database more than an email does, so a result or an intent waits up to 20 ms,
 * and several share one commit. Results are committed before intents. Once an intent is committed,
 * its dot is sent without delay.
 */
#include "send/sender.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "base/os/speedup.h"
#include "connection.h"
#include "io/config/profile.h"
#include "io/db/migrate.h"
#include "io/db/query.h"
#include "pause.h"

#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

enum { POLL_MS = 250, RECONNECT_MS = 500 };
enum { BURST_MS = 50 };	   /* how much of its rate an idle sender saves up */
enum { GATHER_MS = 20 };   /* how long a result or an intent waits to share a commit */
enum { SLOW_MS = 250 };	   /* commits do not wait for an email that has taken this long */
enum { SWEEP_RATE = 200 }; /* the index entries that sweeps may read per millisecond */
enum { STOPPING_SILENCE_MS = 5000 };
enum { REQUEST_BYTES_MAX = 64 << 20 };

struct version {
	struct str sha; /* in hex */
	const struct profile *profile;
	struct version *next;
};

struct sender {
	const struct settings *settings;
	struct pg *pg; /* NULL: not connected */
	bool is_outage_logged;
	char host[HOST_NAME_MAX + 1];
	int64_t id, n_commits;
	int64_t n_senders;  /* 0 before the first step */
	int64_t give_up_ms; /* the end of the drain; INT64_MAX before a stop signal */

	struct switchboard board;
	struct connection connection[CONNECTIONS_MAX];
	struct pause pause;
	struct err pause_detail;
	double next_start_ms; /* for the rate */
	bool is_queue_empty, has_more;
	struct json *answer; /* of the last step, for its bookmark; NULL if that failed */
	int64_t sweep_at_ms;

	struct arena *arena; /* for the profile versions, until no email is in flight */
	struct version *versions;
};

/* What one step has asked the database. */
struct step {
	bool has_result[CONNECTIONS_MAX], has_intent[CONNECTIONS_MAX];
	int n_wanted;
	bool is_sweep;
};

static volatile sig_atomic_t is_stopping;

/* ---- results ---- */

/* The members of email_result that say what becomes of an email. */
struct verdict {
	const char *state, *reason; /* NULL: the email is given back untried */
	bool is_doubted;
};

/* Whether the refusal is permanent, but may have a cause other than this email. */
static bool is_doubted(const struct connection *c)
{
	return c->result.is_permanent && c->result.blame == BLAME_UNCLEAR;
}

static struct verdict verdict_of(const struct sender *s, const struct connection *c)
{
	switch (c->result.outcome) {
	case SMTP_ACCEPTED:
		return (struct verdict){"sent", c->is_partly_sent ? "partly_sent" : nullptr, false};
	case SMTP_NO_REPLY:
		return (struct verdict){"unknown", "no_reply", false};
	case SMTP_REFUSED:
		if (c->result.blame != BLAME_EMAIL && s->pause.cause == PAUSE_REFUSALS)
			return (struct verdict){"queued", "relay_refusing", is_doubted(c)};
		if (!c->result.is_permanent)
			return (struct verdict){"queued", "deferred", false};
		return (struct verdict){"failed", "refused", is_doubted(c)};
	case SMTP_INTERRUPTED:
		return (struct verdict){"queued", "interrupted", false};
	case SMTP_NEEDS_UTF8:
		return (struct verdict){"failed", "needs_smtputf8", false};
	default:
		return c->is_invalid ? (struct verdict){"failed", "invalid", false}
				     : (struct verdict){0};
	}
}

static void log_pause(const struct sender *s, enum pause_cause before)
{
	if (s->pause.cause && s->pause.cause != before)
		log_error("sending_paused", L_STR("cause", pause_cause_names[s->pause.cause]),
			  L_STR("reason", s->pause_detail.text));
	else if (before && !s->pause.cause)
		log_info("sending_resumed");
}

/* A reply to an email may quote its address, so only its codes are logged or kept with a pause. */
static void take_result(struct sender *s, struct connection *c)
{
	const struct smtp_result *result = &c->result;
	const enum pause_cause before = s->pause.cause;

	/* Otherwise a few emails that are always refused would pause the sender again and again. */
	if (!c->is_invalid && !(is_doubted(c) && member_bool(c->claim, "is_suspect")))
		pause_on_result(&s->pause, c->job_no, result, c->started_ms, clock_mono_ms());
	if (result->outcome == SMTP_NO_CONNECTION || result->outcome == SMTP_NO_LOGIN)
		(void)smtp_explain(&s->settings->smtp, result, &s->pause_detail);
	else if (result->outcome == SMTP_REFUSED && result->blame != BLAME_EMAIL)
		(void)ERR_SET(&s->pause_detail, false,
			      "the relay refuses every email, with %d%s%.*s", result->code,
			      result->status.n ? " " : "", STR_ARG(result->status));
	else if (result->outcome == SMTP_NO_REPLY || result->outcome == SMTP_INTERRUPTED)
		(void)ERR_SET(&s->pause_detail, false, "the relay does not reply to any email");

	log_pause(s, before);

	const struct verdict verdict = verdict_of(s, c);

	if (c->is_partly_sent)
		log_info("email_partly_sent", L_INT("job_no", c->job_no));
	else if (verdict.reason)
		LOG_AT(strcmp(verdict.state, "queued") ? LOG_WARN : LOG_INFO, "email_not_sent",
		       L_INT("job_no", c->job_no), L_STR("state", verdict.state),
		       L_STR("reason", verdict.reason), L_INT("reply_code", result->code));
	else if (verdict.state)
		log_debug("email_sent", L_INT("job_no", c->job_no));
	connection_set(c, CONNECTION_STORING);
}

/* ---- the request ---- */

static void put_attempt(struct json_out *o, const struct connection *c)
{
	json_put_int(o, "job_no", c->job_no);
	json_put_int(o, "attempt_no", c->attempt_no);
}

static void put_result(struct json_out *o, const struct sender *s, const struct connection *c)
{
	const struct verdict verdict = verdict_of(s, c);

	json_open(o, nullptr, '{');
	put_attempt(o, c);
	if (verdict.state) {
		json_put_str(o, "state", str_c(verdict.state));
		json_put_optional(o, "reason", str_c(verdict.reason));
		json_put_bool(o, "is_doubted", verdict.is_doubted);
		json_put_optional(o, "message_id", c->message_id);
		json_put_optional(o, "reply", c->result.reply);
		json_put_optional(o, "refused", c->result.refused);
	}
	if (verdict.state && c->result.code)
		json_put_int(o, "reply_code", c->result.code);
	json_close(o, '}');
}

/* The time between two emails of this sender, or 0 if there is no limit. */
static double interval_ms(const struct sender *s)
{
	const int64_t rate = s->settings->smtp.max_per_second;

	return rate ? 1e6 * (double)MAX(s->n_senders, 1) / (double)rate : 0;
}

static int n_allowed(const struct sender *s, int n_busy, int64_t now_ms)
{
	const double saved_ms = MIN((double)now_ms - s->next_start_ms, BURST_MS);
	const int n = is_stopping || !s->n_senders ? 0 : pause_allows(&s->pause, n_busy, now_ms);

	if (interval_ms(s) == 0)
		return n;
	return saved_ms < 0 ? 0 : (int)MIN(n, 1 + saved_ms / interval_ms(s));
}

/* Whether any connection is in this state, ignoring slow ones. The caller holds the lock. */
static bool is_any(const struct sender *s, enum connection_state state)
{
	for (const struct connection *c = s->connection; c < s->connection + CONNECTIONS_MAX; c++)
		if (c->state == state && clock_mono_ms() - c->started_ms < SLOW_MS)
			return true;
	return false;
}

/* The caller holds the lock. */
static struct step write_request(struct sender *s, int64_t lease_ms, struct json_out *o)
{
	const struct str bookmark = member_str(s->answer, "bookmark");
	const int64_t now_ms = clock_mono_ms();
	const bool has_answer = is_any(s, CONNECTION_ANSWERED);
	struct step step = {.is_sweep = !bookmark.n || !lease_ms || now_ms >= s->sweep_at_ms};
	int n_busy = 0;

	for (int i = 0; i < CONNECTIONS_MAX; i++) {
		struct connection *c = &s->connection[i];

		/* A new result frees its connection in this step, unless its email is locked. */
		n_busy += c->state != CONNECTION_IDLE && c->state != CONNECTION_ANSWERED;
		if (c->state == CONNECTION_ANSWERED)
			take_result(s, c);
		step.has_result[i] = c->state == CONNECTION_STORING;
		if (c->state == CONNECTION_ASKING && has_answer && now_ms - c->started_ms < SLOW_MS)
			s->board.has_work = true; /* for the next step */
		else
			step.has_intent[i] = c->state == CONNECTION_ASKING;
	}
	step.n_wanted = n_allowed(s, n_busy, now_ms);

	json_open(o, nullptr, '{');
	json_put_int(o, "schema_version", program_schema.version);
	json_put_str(o, "host", str_c(s->host));
	json_put_int(o, "pid", getpid());
	json_put_int(o, "n_commits", s->n_commits);
	json_put_int(o, "lease_ms", lease_ms);
	json_put_int(o, "n_wanted", step.n_wanted);
	if (!step.is_sweep)
		json_put_str(o, "bookmark", bookmark);
	json_put_bool(o, "is_last_first", s->pause.cause && s->pause.n_probes % 2);
	if (pause_refused_job(&s->pause, now_ms))
		json_put_int(o, "refused", s->pause.refused_job);
	if (s->pause.cause) {
		json_open(o, "pause", '{');
		json_put_str(o, "cause", str_c(pause_cause_names[s->pause.cause]));
		json_put_str(o, "detail", str_c(s->pause_detail.text));
		json_close(o, '}');
	}
	json_open(o, "results", '[');
	for (int i = 0; i < CONNECTIONS_MAX; i++)
		if (step.has_result[i])
			put_result(o, s, &s->connection[i]);
	json_close(o, ']');
	json_open(o, "intents", '[');
	for (int i = 0; i < CONNECTIONS_MAX; i++) {
		if (!step.has_intent[i])
			continue;
		json_open(o, nullptr, '{');
		put_attempt(o, &s->connection[i]);
		json_close(o, '}');
	}
	json_close(o, ']');
	json_open(o, "in_hand", '[');
	for (int i = 0; i < CONNECTIONS_MAX; i++)
		if (s->connection[i].state != CONNECTION_IDLE)
			json_put_int(o, nullptr, s->connection[i].job_no);
	json_close(o, ']');
	json_close(o, '}');
	return step;
}

/* ---- the answer ---- */

static bool has_index(const struct json *indexes, int wanted)
{
	for (size_t i = 0; i < json_size(indexes); i++)
		if (json_int(json_item(indexes, i)) == wanted)
			return true;
	return false;
}

/* Acts on the results and intents of a step. @answer is NULL if that failed. */
static void settle(struct sender *s, const struct step *step, const struct json *answer)
{
	int result_no = 0, intent_no = 0;

	pthread_mutex_lock(&s->board.lock);
	for (int i = 0; i < CONNECTIONS_MAX; i++) {
		struct connection *c = &s->connection[i];

		if (step->has_result[i] && has_index(json_get(answer, "stored"), ++result_no)) {
			arena_free(c->a);
			json_free(c->claim);
			connection_set(c, CONNECTION_IDLE);
		} else if (step->has_intent[i]) {
			const bool is_granted = has_index(json_get(answer, "granted"), ++intent_no);

			if (c->state == CONNECTION_ASKING)
				connection_set(c,
					       is_granted ? CONNECTION_GRANTED : CONNECTION_DENIED);
		}
	}
	pthread_mutex_unlock(&s->board.lock);
}

/* Acts on what a sweep has found. The more it had to read, the later the next sweep runs. */
static void take_sweep(struct sender *s)
{
	const int64_t cost_ms = member_int(s->answer, "n_read") / SWEEP_RATE;

	s->sweep_at_ms = clock_mono_ms();
	if (!s->has_more || cost_ms > POLL_MS)
		s->sweep_at_ms += MAX(cost_ms, POLL_MS);
	s->n_senders = MAX(member_int(s->answer, "n_senders"), 1);
	if (!s->pause.cause && member_int(s->answer, "n_doubted") >= PAUSE_RUN) {
		pause_begin(&s->pause, PAUSE_REFUSALS, clock_mono_ms());
		(void)ERR_SET(&s->pause_detail, false, "the relay refuses every email");
		log_pause(s, PAUSE_NONE);
	}
}

/* *out is NULL if the version cannot be read, or does not match its hash. */
static enum status load_profile(struct sender *s, struct str sha, const struct profile **out,
				struct err *err)
{
	struct version *version = s->versions;
	struct pg_rows *rows;

	while (version && !str_eq(version->sha, sha))
		version = version->next;
	if (!version) {
		const enum status status =
			pg_query(s->pg, SQL(send_profile), QUERY_PARAMS(sha.p), &rows, err);

		if (status != ST_OK)
			return status;
		const struct str json = arena_str(s->arena, pg_text(rows, 0, 0));

		pg_rows_free(rows);
		version = arena_alloc(s->arena, sizeof(*version));
		*version = (struct version){
			arena_str(s->arena, sha),
			json.p ? profile_read(s->arena, json, &(struct diagnostics){.n = 0})
			       : nullptr,
			s->versions};
		s->versions = version;
	}
	*out = version->profile;
	return ST_OK;
}

/* Prefers a connection that is open. If none is idle, the next step gives the claim back. */
static void start_email(struct sender *s, const struct json *claim, const struct profile *profile)
{
	const int64_t now_ms = clock_mono_ms();
	struct buf text = BUF(SIZE_MAX / 2);
	struct connection *c = nullptr;
	struct err unused;

	json_print(claim, &text);
	pthread_mutex_lock(&s->board.lock);
	for (struct connection *other = s->connection; other < s->connection + CONNECTIONS_MAX;
	     other++)
		if (other->state == CONNECTION_IDLE && (!c || other->is_open > c->is_open))
			c = other;
	if (c && json_read(buf_view(&text), &c->claim, &unused) == JSON_OK) {
		c->a = arena_new();
		c->profile = profile;
		c->job_no = member_int(claim, "job_no");
		c->attempt_no = member_int(claim, "attempt_no");
		c->started_ms = now_ms;
		connection_set(c, CONNECTION_SENDING);
		pause_on_start(&s->pause, now_ms);
		s->next_start_ms =
			MAX(s->next_start_ms, (double)(now_ms - BURST_MS)) + interval_ms(s);
	}
	pthread_mutex_unlock(&s->board.lock);
	buf_release(&text);
}

/* ---- steps ---- */

static void notice_stop_signal(struct sender *s)
{
	if (!is_stopping)
		return;
	s->give_up_ms = MIN(s->give_up_ms, clock_mono_ms() + s->settings->drain_timeout_ms);
	s->board.is_stopping = true;
}

/* A stopping sender gives up sooner, so that a new connection can still store its results. */
static bool is_overdue(void *sender, int64_t waited_ms)
{
	notice_stop_signal(sender);
	return waited_ms >= (is_stopping ? STOPPING_SILENCE_MS : speedup_ms(PG_SILENCE_MS));
}

#define CANNOT_CONNECT_NOW "57P03"

static enum status register_sender(struct sender *s, struct err *err)
{
	struct pg_rows *rows;
	char version[24];
	enum status status = migrate_check(s->pg, &program_schema, err);

	snprintf(version, sizeof(version), "%d", program_schema.version);
	if (status == ST_OK)
		status = pg_query(s->pg, SQL(send_register), QUERY_PARAMS(version), &rows, err);
	if (pg_failed_with(s->pg, PG_INSUFFICIENT_PRIVILEGE))
		return err_set(err, ST_INVALID,
			       "this database login may not send; set user=draftmill_sender in "
			       "database.conninfo. If that role is new, run `draftmill migrate`");
	if (status != ST_OK) /* For this code, see require_checked_restart() in SQL. */
		return pg_failed_with(s->pg, CANNOT_CONNECT_NOW) ? ST_DOWN : status;
	s->id = pg_int(rows, 0, 0);
	pg_rows_free(rows);
	log_info("sender_started", L_INT("sender_id", s->id),
		 L_STR("relay", s->settings->smtp.url));
	return ST_OK;
}

static enum status connect_database(struct sender *s, struct err *err)
{
	enum status status =
		pg_connect_service(s->settings->database_conninfo, "draftmill-send", &s->pg, err);

	if (status != ST_OK)
		return status;
	pg_omit_error_details(s->pg);
	pg_limit_waits(s->pg, is_overdue, s);
	if (!s->id)
		status = register_sender(s, err);
	return status == ST_OK ? pg_script(s->pg, SQL(send_session), err) : status;
}

static enum status run_step(struct sender *s, int64_t lease_ms, struct err *err)
{
	struct buf request = BUF(REQUEST_BYTES_MAX);
	struct pg_rows *rows = nullptr;
	char id[24];
	enum status status = s->pg ? ST_OK : connect_database(s, err);

	pthread_mutex_lock(&s->board.lock);
	s->board.has_work = false;
	const struct step step = write_request(s, lease_ms, &(struct json_out){.buf = &request});
	pthread_mutex_unlock(&s->board.lock);

	json_free(s->answer);
	s->answer = nullptr;
	snprintf(id, sizeof(id), "%lld", (long long)s->id);
	if (status == ST_OK)
		status = pg_query(s->pg, SQL(send_step), QUERY_PARAMS(id, request.p), &rows, err);
	if (status == ST_OK && json_read(pg_text(rows, 0, 0), &s->answer, err) != JSON_OK)
		status = ST_INVALID;
	pg_rows_free(rows);
	buf_release(&request);
	settle(s, &step, status == ST_OK ? s->answer : nullptr);
	if (status != ST_OK)
		return status;

	const struct json *claimed = json_get(s->answer, "claimed");

	s->n_commits++;
	s->has_more = member_bool(s->answer, "has_more");
	if (step.is_sweep)
		take_sweep(s);
	if (step.n_wanted)
		s->is_queue_empty = (int)json_size(claimed) < step.n_wanted;
	for (size_t i = 0; status == ST_OK && i < json_size(claimed); i++) {
		const struct json *claim = json_item(claimed, i);
		const struct profile *profile;

		status = load_profile(s, member_str(claim, "profile_sha"), &profile, err);
		if (status == ST_OK)
			start_email(s, claim, profile);
	}
	return status;
}

/* Waits until there is work for another step. Returns the number of emails in flight. */
static int await_work(struct sender *s)
{
	const int64_t now_ms = clock_mono_ms();
	int64_t until_ms = now_ms + (!s->pg ? RECONNECT_MS : s->has_more ? 0 : POLL_MS);
	int n_in_flight = 0;

	if (s->pg && !s->is_queue_empty && s->next_start_ms > (double)now_ms)
		until_ms = MIN(until_ms, (int64_t)s->next_start_ms + 1);
	pthread_mutex_lock(&s->board.lock);
	while (!s->board.has_work && switchboard_wait(&s->board, &s->board.work_ready, until_ms))
		;
	until_ms = clock_mono_ms() + (s->board.has_work ? GATHER_MS : 0);
	/* A result waits only for other results, because a crash would lose it. */
	while ((is_any(s, CONNECTION_GRANTED) ||
		(is_any(s, CONNECTION_SENDING) && !is_any(s, CONNECTION_ANSWERED))) &&
	       switchboard_wait(&s->board, &s->board.work_ready, until_ms))
		;
	for (int i = 0; i < CONNECTIONS_MAX; i++)
		n_in_flight += s->connection[i].state != CONNECTION_IDLE;
	pthread_mutex_unlock(&s->board.lock);
	return n_in_flight;
}

static void on_stop_signal(int number)
{
	is_stopping = true;
}

enum status sender_run(const struct settings *settings, struct err *err)
{
	/* The threads of unfinished connections use it until the process exits. */
	static struct sender sender;
	struct sender *s = &sender;
	const struct sigaction stop = {.sa_handler = on_stop_signal, .sa_flags = SA_RESETHAND};
	enum status status = ST_OK;
	int n_in_flight = 0;

	*s = (struct sender){.settings = settings,
			     .give_up_ms = INT64_MAX,
			     .board = {.lock = PTHREAD_MUTEX_INITIALIZER,
				       .work_ready = PTHREAD_COND_INITIALIZER},
			     .arena = arena_new()};
	gethostname(s->host, sizeof(s->host) - 1);
	signal(SIGPIPE, SIG_IGN);
	sigaction(SIGINT, &stop, nullptr);
	sigaction(SIGTERM, &stop, nullptr);
	if (signal(SIGHUP, SIG_IGN) != SIG_IGN) /* unless it runs under nohup */
		sigaction(SIGHUP, &stop, nullptr);
	for (int i = 0; i < CONNECTIONS_MAX; i++)
		connection_start(&s->connection[i], &s->board, &settings->smtp);

	while (!is_stopping || (n_in_flight && clock_mono_ms() < s->give_up_ms)) {
		status = run_step(s, settings->lease_timeout_ms, err);
		if (status == ST_INVALID && !s->id)
			break;
		if (status == ST_INVALID && s->pg && pg_failed_with(s->pg, PG_FENCED))
			return ST_DOWN; /* It was suspended while the schema changed. */
		if (status != ST_OK) {
			if (!s->is_outage_logged)
				log_error("database_unavailable", L_STR("reason", err->text));
			pg_free(s->pg);
			s->pg = nullptr;
		} else if (s->is_outage_logged) {
			log_info("database_available");
		}
		s->is_outage_logged = status != ST_OK;
		n_in_flight = await_work(s);
		notice_stop_signal(s);
		if (!n_in_flight && s->is_queue_empty && s->versions) {
			arena_free(s->arena);
			s->arena = arena_new();
			s->versions = nullptr;
		}
	}
	if (n_in_flight)
		return err_set(err, ST_DOWN,
			       "stopped before the results of all emails were stored; %d may "
			       "become unknown",
			       n_in_flight);

	if (s->id && s->pg && run_step(s, 0, err) == ST_OK)
		log_info("sender_stopped");
	for (int i = 0; i < CONNECTIONS_MAX; i++)
		connection_stop(&s->connection[i]);
	pg_free(s->pg);
	json_free(s->answer);
	arena_free(s->arena);
	return status == ST_INVALID && !s->id ? ST_INVALID : ST_OK;
}
