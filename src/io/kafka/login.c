/*
 * io/kafka/login.c - runs kafka.token_command, and shares its SASL/OAUTHBEARER token among all
 * clients of the process.
 *
 * librdkafka asks each client for a token when it starts, and after four fifths of the token's
 * remaining lifetime. on_refresh() answers on the client's background thread, so renewal neither
 * blocks the event loop nor depends on a client being polled. The first client that asks runs the
 * command, and the others get its result.
 *
 * If the command fails, clients keep the old token, and librdkafka asks again after ten seconds.
 */
#include "login.h"

#include "base/format/token.h"
#include "base/os/child.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "client.h"

#include <ctype.h>
#include <pthread.h>
#include <stdatomic.h>

enum {
	COMMAND_MS = 10000,
	FAILURE_SHARED_MS = 5000, /* must be less than librdkafka's ten seconds */
	CLOSING_CHECK_MS = 50,
	SECRET_BYTES_MIN = 32,
};

struct login {
	struct arena *arena; /* owns the strings; NULL before the first token */
	const char *token;
	const char **extension; /* key, value, key, ... (RFC 7628, section 3.1) */
	size_t n_extension;	/* keys and values */
	int64_t expires_ms;	/* Unix time */
};

static const char *const *command;
static atomic_int n_closing; /* clients that are being destroyed */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards the next three */
static struct login current;
static struct err failure;  /* of the last run; empty if it succeeded */
static int64_t next_run_ms; /* Unix time, like librdkafka's schedule */

void kafka_token_command(const char *const *argv)
{
	command = argv;
}

bool login_has_command(void)
{
	return command != nullptr;
}

/* ---- the command's output ---- */

static bool is_one_word(struct str text)
{
	for (size_t i = 0; i < text.n; i++)
		if (!isgraph((unsigned char)text.p[i]))
			return false;
	return text.n > 0;
}

static bool read_extensions(const struct json *object, struct login *out)
{
	const struct json *value;
	struct str key;

	out->extension = arena_array(out->arena, const char *, 2 * json_size(object));
	if (json_kind(object) != JSON_OBJECT)
		return !object;
	for (size_t i = 0; json_member(object, i, &key, &value); i++) {
		if (json_kind(value) != JSON_STRING)
			return false;
		out->extension[out->n_extension++] = arena_str(out->arena, key).p;
		out->extension[out->n_extension++] = arena_str(out->arena, json_str(value)).p;
	}
	return true;
}

static enum status read_login(const struct token *token, struct login *out, struct err *err)
{
	const char *why = nullptr;

	if (!is_one_word(token->text))
		why = "printed no token, or more than a token; send other text to standard error";
	else if (!token->expires_ms)
		why = "printed a token without an expiry; print a JWT, or "
		      "{\"token\": TEXT, \"expires_at\": UNIX_TIME}";
	else if (!read_extensions(json_get(token->doc, "extensions"), out))
		why = "printed \"extensions\" that are not an object of strings; fix it";
	if (why)
		return err_set(err, ST_INVALID, "the command %s %s", command[0], why);
	out->token = arena_str(out->arena, token->text).p;
	out->expires_ms = token->expires_ms;
	return ST_OK;
}

/* Replaces the current token, or sets the failure. */
static void take_output(struct str output)
{
	struct login new = {.arena = arena_new()};
	struct token token;

	if (token_read(output, command[0], clock_unix_ms(), &token, &failure) == ST_OK &&
	    read_login(&token, &new, &failure) == ST_OK) {
		arena_free(current.arena);
		current = new;
	} else {
		arena_free(new.arena);
	}
	json_free(token.doc);
}

/* A failure quotes standard error, where a script under `set -x` may have printed its token. */
static void mask_long_words(char *text)
{
	while (*text) {
		size_t n = 0;

		while (isalnum((unsigned char)text[n]) || (text[n] && strchr("-_.+=%", text[n])))
			n++;
		if (n >= SECRET_BYTES_MIN) {
			memmove(text + 3, text + n, strlen(text + n) + 1);
			memset(text, '*', n = 3);
		}
		text += n ? n : 1;
	}
}

/* ---- running the command ---- */

struct run {
	struct reactor *reactor;
	struct child *child; /* NULL once it has ended */
};

static void on_output(void *owner, enum status status, struct str output, const struct err *why)
{
	struct run *run = owner;

	run->child = nullptr;
	if (status == ST_OK) {
		take_output(output);
	} else {
		failure = *why;
		mask_long_words(failure.text);
	}
	reactor_stop(run->reactor);
}

/* Destroying a client joins its background thread, which may be here or waiting for the lock. */
static void stop_if_closing(void *owner)
{
	struct run *run = owner;

	if (n_closing)
		reactor_stop(run->reactor);
}

/* The caller holds the lock. */
static void run_command(void)
{
	const struct child_options how = {.argv = command, .limit_ms = COMMAND_MS};
	struct run run = {.reactor = reactor_new()};
	struct timer *check = timer_new(run.reactor, stop_if_closing, &run);

	*failure.text = '\0';
	run.child = child_start(run.reactor, &how, on_output, &run);
	timer_start(check, CLOSING_CHECK_MS, CLOSING_CHECK_MS);
	reactor_run(run.reactor);
	if (run.child)
		(void)err_set(&failure, ST_DOWN, "the command %s was interrupted", command[0]);
	child_cancel(run.child);
	timer_close(check);
	reactor_free(run.reactor);

	/* A token is shared for half its lifetime, so that each client has time to renew it. */
	const int64_t now_ms = clock_unix_ms();
	next_run_ms =
		now_ms + (*failure.text ? FAILURE_SHARED_MS : (current.expires_ms - now_ms) / 2);
	if (*failure.text)
		err_at(&failure, "kafka.token_command: ");
}

enum status login_first_token(struct err *err)
{
	enum status status = ST_OK;

	pthread_mutex_lock(&lock);
	if (command && !current.token) {
		run_command();
		if (!current.token)
			status = err_set(err, ST_DOWN, "%s", failure.text);
	}
	pthread_mutex_unlock(&lock);
	return status;
}

/* ---- clients ---- */

/* A failure reaches the client's error callback, and schedules the next attempt. */
static void on_refresh(rd_kafka_t *rk, const char *config, void *owner)
{
	char unsafe[KAFKA_ERROR_BYTES]; /* librdkafka's reason may quote the token */

	pthread_mutex_lock(&lock);
	if (clock_unix_ms() >= next_run_ms) {
		run_command();
		if (*failure.text && !n_closing)
			log_error("kafka_token_failed", L_STR("reason", failure.text));
	}
	const bool is_set = current.token &&
			    !rd_kafka_oauthbearer_set_token(
				    rk, current.token, current.expires_ms, "draftmill",
				    current.extension, current.n_extension, unsafe, sizeof(unsafe));
	if (*failure.text)
		rd_kafka_oauthbearer_set_token_failure(rk, failure.text);
	else if (!is_set)
		rd_kafka_oauthbearer_set_token_failure(
			rk,
			"kafka.token_command: the token has expired, or the name of an extension "
			"has other characters than letters");
	pthread_mutex_unlock(&lock);
}

rd_kafka_t *login_client_new(rd_kafka_type_t type, rd_kafka_conf_t *conf, struct err *err)
{
	char why[KAFKA_ERROR_BYTES];

	if (command) {
		rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf, on_refresh);
		rd_kafka_conf_enable_sasl_queue(conf, true);
	}
	rd_kafka_t *rk = rd_kafka_new(type, conf, why, sizeof(why));
	if (!rk) {
		rd_kafka_conf_destroy(conf);
		return ERR_SET(err, nullptr, "kafka.options: %s%s", why,
			       strstr(why, "location failed")
				       ? "; the file must exist and be in PEM format"
				       : "");
	}
	rd_kafka_error_t *error = command ? rd_kafka_sasl_background_callbacks_enable(rk) : nullptr;
	if (!error)
		return rk;
	rd_kafka_error_destroy(error);
	login_client_free(rk);
	return ERR_SET(err, nullptr,
		       "kafka.options: kafka.token_command needs sasl.mechanism OAUTHBEARER, and "
		       "security.protocol sasl_ssl or sasl_plaintext; leave both out");
}

void login_client_free(rd_kafka_t *rk)
{
	if (!rk)
		return;
	n_closing++;
	rd_kafka_destroy_flags(rk, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
	n_closing--;
}
