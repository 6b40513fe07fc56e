/*
 * send/connection.c - the threads that talk to the relay. They never use the database.
 */
#include "connection.h"

#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "core/record/decision.h"
#include "io/db/query.h"
#include "remaining.h"

#include <signal.h>

enum { IDLE_MS = 5000 };    /* before an unused connection is closed */
enum { INTENT_MS = 20000 }; /* before a message is given up, because the database is stalled */

bool switchboard_wait(struct switchboard *board, pthread_cond_t *signal, int64_t mono_ms)
{
	const int64_t left_ms = mono_ms - clock_mono_ms();
	struct timespec until;

	if (left_ms <= 0)
		return false;
	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_nsec += left_ms % 1000 * 1000000;
	until.tv_sec += left_ms / 1000 + until.tv_nsec / 1000000000;
	until.tv_nsec %= 1000000000;
	pthread_cond_clockwait(signal, &board->lock, CLOCK_MONOTONIC, &until);
	return true;
}

void connection_set(struct connection *c, enum connection_state state)
{
	c->state = state;
	if (state == CONNECTION_ASKING || state == CONNECTION_ANSWERED) {
		c->board->has_work = true;
		pthread_cond_signal(&c->board->work_ready);
	} else {
		pthread_cond_signal(&c->changed);
	}
}

static bool may_finish(void *connection)
{
	struct connection *c = connection;
	const int64_t until_ms = clock_mono_ms() + INTENT_MS;

	failpoint("intent", member_str(c->claim, "id"));
	pthread_mutex_lock(&c->board->lock);
	connection_set(c, CONNECTION_ASKING);
	while (c->state == CONNECTION_ASKING)
		if (!switchboard_wait(c->board, &c->changed, until_ms))
			c->state = CONNECTION_DENIED;
	const bool is_granted = c->state == CONNECTION_GRANTED;
	pthread_mutex_unlock(&c->board->lock);
	failpoint("dot", member_str(c->claim, "id"));
	return is_granted;
}

static bool build(const struct connection *c, const struct json *remaining, struct mail *mail,
		  struct err *err)
{
	const struct answer output = decision_stored_text(c->a, member_str(c->claim, "body"),
							  member_str(c->claim, "fields"));
	struct email email;
	struct job job;

	if (!c->profile || !query_load_job(c->a, c->claim, c->profile, &job, err))
		return ERR_SET(err, false, JOB_UNREADABLE);
	if (!email_compose(c->a, c->profile, &job, &output, &email, err) ||
	    !message_write(c->a, &email, member_str(c->claim, "key"), mail, err))
		return false;
	if (json_kind(remaining) == JSON_ARRAY)
		remaining_narrow(c->a, remaining, mail);
	return mail->n_to > 0 || ERR_SET(err, false, "no recipient is left");
}

static void send_claim(struct connection *c)
{
	const struct json *remaining = json_get(c->claim, "remaining");
	struct mail mail = {0};
	struct err err;

	c->is_invalid = !build(c, remaining, &mail, &err);
	c->message_id = mail.message_id;
	if (c->is_invalid)
		c->result = (struct smtp_result){.outcome = SMTP_WITHHELD,
						 .reply = arena_str(c->a, str_c(err.text))};
	else
		c->result = smtp_send(c->smtp, c->a, &mail, may_finish, c);
	if (json_kind(remaining) == JSON_ARRAY)
		c->result.refused = remaining_after(c->a, remaining, &mail, &c->result);
	c->is_partly_sent = c->result.outcome == SMTP_ACCEPTED &&
			    remaining_has_temporary(c->a, c->result.refused);
}

static void *run(void *connection)
{
	struct connection *c = connection;
	pthread_mutex_t *lock = &c->board->lock;
	int64_t close_at_ms = 0;

	pthread_mutex_lock(lock);
	while (c->state != CONNECTION_CLOSING) {
		if (c->state == CONNECTION_SENDING) {
			pthread_mutex_unlock(lock);
			send_claim(c);
			close_at_ms = clock_mono_ms() + IDLE_MS;
			pthread_mutex_lock(lock);
			c->is_open = c->result.outcome == SMTP_ACCEPTED;
			connection_set(c, CONNECTION_ANSWERED);
		} else if (!close_at_ms) {
			pthread_cond_wait(&c->changed, lock);
		} else if (!switchboard_wait(c->board, &c->changed, close_at_ms)) {
			c->is_open = false;
			close_at_ms = 0;
			pthread_mutex_unlock(lock);
			smtp_close(c->smtp);
			pthread_mutex_lock(lock);
		}
	}
	pthread_mutex_unlock(lock);
	return nullptr;
}

void connection_start(struct connection *c, struct switchboard *board,
		      const struct smtp_settings *settings)
{
	sigset_t all, before;

	*c = (struct connection){
		.board = board, .smtp = smtp_new(settings), .changed = PTHREAD_COND_INITIALIZER};
	smtp_be_patient(c->smtp, &board->is_stopping);
	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &before);
	if (pthread_create(&c->thread, nullptr, run, c) != 0)
		BUG("cannot start a thread");
	pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

void connection_stop(struct connection *c)
{
	pthread_mutex_lock(&c->board->lock);
	connection_set(c, CONNECTION_CLOSING);
	pthread_mutex_unlock(&c->board->lock);
	pthread_join(c->thread, nullptr);
	smtp_free(c->smtp);
}
