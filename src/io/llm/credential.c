/*
 * io/llm/credential.c - reads a provider's secrets from a variable, a file or a command, and renews
 * them while the worker runs.
 *
 * A failed renewal is logged, and calls continue with the old key. A value is wiped from memory
 * when it is no longer needed.
 */
#include "io/llm/credential.h"

#include "base/core/memory.h"
#include "base/format/token.h"
#include "base/os/child.h"
#include "base/os/clock.h"
#include "base/os/file.h"
#include "base/os/log.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum {
	COMMAND_MS = 30000,
	COMMAND_RETRY_MS = 10000,  /* delay before retrying a failed command */
	RERUN_INTERVAL_MS = 60000, /* minimum interval between runs caused by a rejected key */
	FILE_CHECK_MS = 1000,	   /* minimum interval between routine checks of a file */
	VALUE_BYTES_MAX = 16 << 10,
	SECRET_BYTES_MIN = 8,
	SECRET_PIECE_BYTES = 20, /* longer than the public prefixes of keys */
};

struct secret {
	struct key_source from;
	bool is_login;	   /* USER:PASSWORD, which may contain spaces */
	bool is_password;  /* so may this */
	struct buf value;  /* empty if there is none */
	struct buf before; /* the previous value */
	int no;		   /* incremented with each new value */
	struct stat seen;  /* the file as it was when last read */
	int64_t checked_mono_ms;
	bool is_failure_logged;
};

struct credential {
	int n_references;
	struct str name; /* of the provider */
	struct reactor *reactor;
	struct secret key, proxy;
	struct child *child; /* the command, while it runs */
	struct timer *timer; /* starts its next run */
	bool is_awaited;     /* calls wait for the command: no key yet, or it was rejected */
	int64_t refused_mono_ms;
};

/* ---- values, variables and files ---- */

static void wipe(struct buf *b)
{
	if (b->p)
		explicit_bzero(b->p, b->n);
	buf_clear(b);
}

static void secret_release(struct secret *s)
{
	wipe(&s->value);
	wipe(&s->before);
	buf_release(&s->value);
	buf_release(&s->before);
}

/* Validates @text and stores it as the secret's value. @from names the source in error messages. */
static enum status set_value(struct secret *s, struct str text, const char *from, struct err *err)
{
	const char *colon = memchr(text.p, ':', text.n);

	if (text.n > 0 && text.p[text.n - 1] == '\n')
		text.n--;
	if (text.n > 0 && text.p[text.n - 1] == '\r')
		text.n--;
	for (size_t i = 0; i < text.n; i++) {
		if (iscntrl((unsigned char)text.p[i]) ||
		    (text.p[i] == ' ' && !s->is_login && !s->is_password))
			return err_set(err, ST_INVALID,
				       "the credential contains white space or a control "
				       "character; fix %s",
				       from);
	}
	if (text.n == 0)
		return err_set(err, ST_INVALID, "%s is empty; put the credential there", from);
	if (text.n > VALUE_BYTES_MAX)
		return err_set(err, ST_INVALID, "%s is longer than %d bytes; fix it", from,
			       VALUE_BYTES_MAX);
	if (s->is_login && (!colon || colon == text.p))
		return err_set(err, ST_INVALID,
			       "%s holds no USER:PASSWORD; put the proxy's login there", from);
	if (s->value.n && str_eq(buf_view(&s->value), text))
		return ST_OK;
	wipe(&s->before);
	buf_str(&s->before, buf_view(&s->value));
	wipe(&s->value);
	buf_str(&s->value, text);
	s->no++;
	return ST_OK;
}

static enum status read_file(struct secret *s, struct err *err)
{
	struct arena *a = arena_new();
	struct str text;
	const char *path = s->from.word[0];
	enum status status = ST_INVALID;

	if (stat(path, &s->seen) != 0)
		memset(&s->seen, 0, sizeof(s->seen));
	if (file_read(a, path, &text, err) == ST_OK) {
		status = set_value(s, text, path, err);
		explicit_bzero((char *)text.p, text.n);
	}
	arena_free(a);
	s->checked_mono_ms = clock_mono_ms();
	return status;
}

/* Reads a variable or a file. A command is left to start_command(). */
static enum status read_first(struct secret *s, struct err *err)
{
	buf_init(&s->value, VALUE_BYTES_MAX);
	buf_init(&s->before, VALUE_BYTES_MAX);
	if (s->from.kind == KEY_FILE)
		return read_file(s, err);
	if (s->from.kind != KEY_ENV)
		return ST_OK;
	const char *name = s->from.word[0], *value = getenv(name);
	if (value && *value)
		return set_value(s, str_c(value), name, err);
	return err_set(err, ST_INVALID,
		       "the environment variable %s is not set; put the credential there", name);
}

/* If the file cannot be read, the old value is kept, because the file may be half written. */
static void reread_if_changed(struct credential *credential, struct secret *s)
{
	struct stat now;
	struct err err;

	s->checked_mono_ms = clock_mono_ms();
	if (stat(s->from.word[0], &now) == 0 && now.st_ino == s->seen.st_ino &&
	    now.st_size == s->seen.st_size && now.st_mtim.tv_sec == s->seen.st_mtim.tv_sec &&
	    now.st_mtim.tv_nsec == s->seen.st_mtim.tv_nsec)
		return;
	const int no = s->no;
	const bool failed = read_file(s, &err) != ST_OK;
	if (failed)
		memset(&s->seen, 0, sizeof(s->seen)); /* so that the next check reads it again */
	if (failed && !s->is_failure_logged)
		log_error("credential_failed", L_STRN("provider", credential->name),
			  L_STR("reason", err.text));
	if (s->no != no)
		log_info("credential_renewed", L_STRN("provider", credential->name));
	s->is_failure_logged = failed;
}

/* ---- the command ---- */

/* Sets *expires_ms to Unix time, or to 0 if there is no expiry. */
static enum status read_token(struct credential *credential, struct str output, int64_t *expires_ms,
			      struct err *err)
{
	const char *command = credential->key.from.word[0];
	struct token token;
	enum status status = token_read(output, command, clock_unix_ms(), &token, err);

	if (status == ST_OK)
		status = set_value(&credential->key, token.text, command, err);
	*expires_ms = token.expires_ms;
	json_free(token.doc);
	return status;
}

/* Schedules a renewal after four fifths of the token's remaining lifetime. */
static void schedule_renewal(struct credential *credential, int64_t expires_ms)
{
	if (expires_ms && credential->timer)
		timer_start(credential->timer, (expires_ms - clock_unix_ms()) / 5 * 4, 0);
}

static void on_output(void *owner, enum status status, struct str output, const struct err *why)
{
	struct credential *credential = owner;
	struct err err;
	int64_t expires_ms = 0;

	credential->child = nullptr;
	if (status == ST_OK && read_token(credential, output, &expires_ms, &err) == ST_OK) {
		log_info("credential_renewed", L_STRN("provider", credential->name));
		credential->is_awaited = false;
		schedule_renewal(credential, expires_ms);
		return;
	}
	log_error("credential_failed", L_STRN("provider", credential->name),
		  L_STR("reason", status == ST_OK ? err.text : why->text));
	/* Calls continue with the old key, if there is one. */
	credential->is_awaited = !credential->key.value.n;
	timer_start(credential->timer, COMMAND_RETRY_MS, 0);
}

static struct child_options command_of(const struct credential *credential)
{
	return (struct child_options){.argv = credential->key.from.word, .limit_ms = COMMAND_MS};
}

static void run_command(void *owner)
{
	struct credential *credential = owner;
	const struct child_options how = command_of(credential);

	if (!credential->child)
		credential->child = child_start(credential->reactor, &how, on_output, credential);
}

static enum status run_first(struct credential *credential, struct err *err)
{
	const struct child_options how = command_of(credential);
	struct buf output = BUF(CHILD_OUTPUT_MAX);
	int64_t expires_ms = 0;
	enum status status = child_run(&how, &output, err);

	if (status == ST_OK)
		status = read_token(credential, buf_view(&output), &expires_ms, err);
	wipe(&output);
	buf_release(&output);
	if (status != ST_OK) {
		err_at(err, "key: ");
		return ST_DOWN; /* not ST_INVALID: the next run may succeed */
	}
	schedule_renewal(credential, expires_ms);
	return ST_OK;
}

/* ---- the credential ---- */

static enum status start_command(struct credential *credential, bool waits, struct err *err)
{
	if (credential->reactor)
		credential->timer = timer_new(credential->reactor, run_command, credential);
	if (waits)
		return run_first(credential, err);
	credential->is_awaited = true;
	run_command(credential);
	return ST_OK;
}

/* Reads the secrets that come from variables and files. */
static enum status read_all(struct credential *credential, const struct provider *p,
			    struct err *err)
{
	credential->key = (struct secret){.from = p->key};
	credential->proxy = (struct secret){.from = p->proxy_key, .is_login = true};
	enum status status = read_first(&credential->proxy, err);
	return status == ST_OK ? read_first(&credential->key, err) : status;
}

enum status credential_check(const struct provider *p, struct err *err)
{
	struct credential credential = {0};
	enum status status = read_all(&credential, p, err);

	secret_release(&credential.key);
	secret_release(&credential.proxy);
	return status;
}

enum status credential_open(struct reactor *reactor, const struct provider *p, bool waits,
			    struct credential **out, struct err *err)
{
	struct credential *credential = mem_new(struct credential);

	*credential = (struct credential){.n_references = 1, .name = p->name, .reactor = reactor};
	enum status status = read_all(credential, p, err);
	if (status == ST_OK && p->key.kind == KEY_COMMAND)
		status = start_command(credential, waits, err);
	if (status != ST_OK) {
		credential_close(credential);
		credential = nullptr;
	}
	*out = credential;
	return status;
}

enum status credential_read_password(const struct key_source *from, struct buf *out,
				     struct err *err)
{
	struct credential credential = {.key = {.from = *from, .is_password = true}};
	enum status status = read_first(&credential.key, err);

	if (status == ST_OK && from->kind == KEY_COMMAND)
		status = run_first(&credential, err);
	buf_str(out, buf_view(&credential.key.value));
	secret_release(&credential.key);
	return status;
}

struct credential *credential_ref(struct credential *credential)
{
	credential->n_references++;
	return credential;
}

void credential_close(struct credential *credential)
{
	if (!credential || --credential->n_references > 0)
		return;
	child_cancel(credential->child);
	timer_close(credential->timer);
	secret_release(&credential->key);
	secret_release(&credential->proxy);
	free(credential);
}

bool credential_ready(const struct credential *credential)
{
	return !credential->is_awaited;
}

static struct str value_of(struct credential *credential, struct secret *s)
{
	if (s->from.kind == KEY_FILE && clock_mono_ms() - s->checked_mono_ms >= FILE_CHECK_MS)
		reread_if_changed(credential, s);
	return s->value.n ? buf_view(&s->value) : str_c(nullptr);
}

int credential_apply(struct credential *credential, struct endpoint *e)
{
	e->key = value_of(credential, &credential->key);
	e->proxy_login = value_of(credential, &credential->proxy);
	return credential->key.no;
}

bool credential_rejected(struct credential *credential, int key_no)
{
	const int64_t now = clock_mono_ms();

	if (credential->key.from.kind == KEY_FILE)
		reread_if_changed(credential, &credential->key);
	if (credential->key.no != key_no || credential->is_awaited)
		return true;
	if (!credential->timer ||
	    (credential->refused_mono_ms && now - credential->refused_mono_ms < RERUN_INTERVAL_MS))
		return false;
	credential->refused_mono_ms = now;
	credential->is_awaited = true;
	run_command(credential);
	return true;
}

/* One piece is enough, because a server may shorten the key or escape some of its characters. */
static bool quotes(struct str text, const struct buf *key)
{
	const size_t n = key->n < SECRET_PIECE_BYTES ? key->n : SECRET_PIECE_BYTES;

	for (size_t at = 0; n >= SECRET_BYTES_MIN && at + n <= key->n; at += n / 2)
		if (str_find(text, str_sub(buf_view(key), at, n), 0) >= 0)
			return true;
	return false;
}

bool credential_is_quoted(const struct credential *credential, struct str text)
{
	return quotes(text, &credential->key.value) || quotes(text, &credential->key.before);
}

/* Overwrites in @masked each part of @text that is a piece of the key. */
static void mask_pieces(struct str text, const struct buf *key, char *masked)
{
	for (size_t i = 0; i + SECRET_BYTES_MIN <= key->n; i++) {
		const struct str piece = str_sub(buf_view(key), i, SECRET_BYTES_MIN);

		for (int64_t at = 0; (at = str_find(text, piece, (size_t)at)) >= 0; at++)
			memset(masked + at, '*', piece.n);
	}
}

static bool is_plain_word(struct str key)
{
	return key.n < SECRET_PIECE_BYTES && str_only(key, "abcdefghijklmnopqrstuvwxyz");
}

void credential_put_masked(const struct credential *credential, struct str text, bool is_answer,
			   struct buf *out)
{
	buf_str(out, text);
	if (out->full || !credential || !credential_is_quoted(credential, text))
		return;
	if (is_answer && is_plain_word(buf_view(&credential->key.value)))
		return;
	mask_pieces(text, &credential->key.value, out->p + out->n - text.n);
	mask_pieces(text, &credential->key.before, out->p + out->n - text.n);
}
