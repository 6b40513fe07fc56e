/*
 * send/smtp.c - speaks SMTP through one easy handle of libcurl.
 *
 * libcurl's result does not say which command failed, and its response code can be that of an
 * earlier email. So the outcome is read from the dialog, which the debug callback follows. The size
 * of the message is not announced, so libcurl sends the final dot only after the read callback has
 * reported the end, and withholds it if that aborts.
 */
#include "send/smtp.h"

#include "base/core/array.h"
#include "base/core/memory.h"
#include "base/json/json.h"
#include "base/os/clock.h"
#include "base/os/speedup.h"
#include "base/text/text.h"
#include "helo.h"
#include "io/llm/credential.h"
#include "reply.h"

#include <ctype.h>
#include <curl/curl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sys/param.h>
#include <sys/socket.h>

/* How long the relay may take for one step. The reply to the final dot may take twice as long. */
enum { PATIENT_MS = 5 * 60 * 1000, IMPATIENT_MS = 30 * 1000, STOPPING_MS = 5000 };
enum { SYN_RETRIES = 4 }; /* gives up on an unreachable address after about 30 s */
enum { REPLY_BYTES_MAX = 500, PASSWORD_BYTES_MAX = 16 << 10, REFUSED_BYTES_MAX = 1 << 20 };

#define UTF8_MARK "§"

struct smtp {
	const struct smtp_settings *settings;
	const atomic_bool *is_stopping; /* NULL: a person waits */
	CURL *easy;			/* NULL: closed */
	char error[CURL_ERROR_SIZE];
	bool is_logged_in, has_utf8, has_oauth;
};

/* One call of curl_easy_perform(). */
struct dialog {
	struct smtp *smtp;
	struct arena *a;
	const struct mail *mail; /* NULL: it only logs in */
	bool (*may_finish)(void *owner);
	void *owner;

	enum smtp_step step;   /* of the last command before QUIT */
	int64_t step_began_ms; /* or when the relay last took a part of the message */
	int64_t timeout_ms;    /* that it has exceeded; 0: none */
	char *utf8_mark;       /* see declare_utf8(); NULL: none */
	bool has_quit;
	struct buf lines; /* of a reply that is not complete */
	struct str reply; /* to that command; absent: none yet */
	int code;
	size_t n_read; /* bytes of the message */
	bool is_withheld, is_finished;

	int n_answered, n_accepted; /* recipients */
	struct smtp_result refusal; /* of one of them; a temporary one, if there is any */
	struct buf refused_text;
	struct json_out refused;
};

/* ---- following the dialog ---- */

static void on_command(struct dialog *d, struct str line)
{
	static const char *const verbs[] = {
		[STEP_EHLO] = "EHLO ",	    [STEP_AUTH] = "AUTH ",    [STEP_NOOP] = "NOOP\r",
		[STEP_MAIL] = "MAIL FROM:", [STEP_RCPT] = "RCPT TO:", [STEP_DATA] = "DATA\r"};

	d->has_quit = str_starts(line, "QUIT\r");
	if (!d->has_quit)
		d->step_began_ms = clock_mono_ms();
	for (size_t step = 0; step < ARRAY_LEN(verbs) && !d->is_finished; step++) {
		if (!verbs[step] || !str_starts(line, verbs[step]))
			continue;
		d->step = (enum smtp_step)step;
		d->reply = str_c(nullptr);
		d->code = 0;
		if (d->utf8_mark)
			*d->utf8_mark = step < STEP_MAIL ? *UTF8_MARK : '\0';
		if (step == STEP_EHLO)
			d->smtp->is_logged_in = d->smtp->has_utf8 = d->smtp->has_oauth = false;
	}
}

static void on_recipient(struct dialog *d)
{
	const struct str address = d->mail->to[d->n_answered++];

	if (d->code < 400) {
		d->n_accepted += d->code / 100 == 2;
		return;
	}
	if (!d->refusal.code)
		json_open(&d->refused, nullptr, '[');
	json_open(&d->refused, nullptr, '{');
	json_put_str(&d->refused, "address", address);
	json_put_str(&d->refused, "reply", d->reply);
	json_close(&d->refused, '}');
	if (!d->refusal.code || d->refusal.is_permanent)
		d->refusal = reply_refusal(d->a, STEP_RCPT, d->reply);
}

/* Returns the lines of a reply as valid text, without control characters. */
static struct str take_lines(struct dialog *d)
{
	for (size_t i = 0; i < d->lines.n; i++)
		if (iscntrl((unsigned char)d->lines.p[i]))
			d->lines.p[i] = ' ';
	const struct str text = arena_str(d->a, text_to_utf8(d->a, buf_view(&d->lines)));

	buf_clear(&d->lines);
	return text;
}

static void on_reply_line(struct dialog *d, struct str line)
{
	int64_t code;

	/* An indented line is no reply, so it must not turn an unknown outcome into a retry. */
	if (!line.n || !isdigit((unsigned char)line.p[0]))
		return;
	line = str_trim(line);
	if (d->has_quit || line.n < 3 || !str_to_int(str_sub(line, 0, 3), 200, 599, &code) ||
	    (line.n > 3 && line.p[3] != ' ' && line.p[3] != '-'))
		return;

	const struct str text = str_sub(line, MIN(line.n, 4), line.n);

	if (d->step == STEP_EHLO && text.n == 8 && !strncasecmp(text.p, "SMTPUTF8", 8))
		d->smtp->has_utf8 = true;
	if (d->step == STEP_EHLO && str_starts(text, "AUTH") && str_has(text, "OAUTH"))
		d->smtp->has_oauth = true;
	if (!d->lines.n)
		buf_int(&d->lines, code);
	if (text.n && d->lines.n < REPLY_BYTES_MAX) {
		buf_putc(&d->lines, ' ');
		buf_str(&d->lines, str_cut(text, REPLY_BYTES_MAX - d->lines.n));
	}
	if (line.n > 3 && line.p[3] == '-')
		return;

	memcpy(d->lines.p, line.p, 3); /* the last line's code counts */
	d->reply = take_lines(d);
	d->code = (int)code;
	if (d->step == STEP_AUTH && code == 235)
		d->smtp->is_logged_in = true;
	if (d->step == STEP_RCPT && d->n_answered < d->mail->n_to)
		on_recipient(d);
	if (d->step == STEP_DATA && code == 354) {
		d->step = STEP_BODY;
		d->reply = str_c(nullptr);
		d->code = 0;
	}
}

static int on_debug(CURL *easy, curl_infotype type, char *data, size_t n, void *dialog)
{
	if (dialog && type == CURLINFO_HEADER_OUT)
		on_command(dialog, (struct str){data, n});
	else if (dialog && type == CURLINFO_HEADER_IN)
		on_reply_line(dialog, (struct str){data, n});
	return 0;
}

/* libcurl skips the login if the relay does not offer one. */
static bool lacks_login(const struct smtp *s)
{
	return s->settings->user && !s->is_logged_in;
}

static size_t on_read(char *out, size_t size, size_t n_items, void *dialog)
{
	struct dialog *d = dialog;
	const size_t n = MIN(size * n_items, d->mail->text.n - d->n_read);

	if (d->is_finished || d->is_withheld || d->step != STEP_BODY || lacks_login(d->smtp))
		return CURL_READFUNC_ABORT;
	if (n == 0) {
		d->is_finished = !d->may_finish || d->may_finish(d->owner);
		d->is_withheld = !d->is_finished;
	}
	memcpy(out, d->mail->text.p + d->n_read, n);
	d->n_read += n;
	d->step_began_ms = clock_mono_ms();
	return d->is_withheld ? CURL_READFUNC_ABORT : n;
}

static int64_t step_ms(const struct smtp *s)
{
	return speedup_ms(s->is_stopping ? PATIENT_MS : IMPATIENT_MS);
}

/* Runs about once a second, and aborts a step that takes too long. libcurl's own timeouts are the
 * same for all replies, and do not limit a stalled upload without limiting the whole email. */
static int on_progress(void *dialog, curl_off_t, curl_off_t, curl_off_t, curl_off_t)
{
	struct dialog *d = dialog;
	const int64_t waited_ms = clock_mono_ms() - d->step_began_ms;
	const int64_t limit_ms = step_ms(d->smtp) * (d->is_finished ? 2 : 1);

	if (waited_ms >= limit_ms)
		d->timeout_ms = limit_ms;
	else if (d->smtp->is_stopping && *d->smtp->is_stopping && waited_ms >= STOPPING_MS &&
		 !d->is_finished && !d->has_quit)
		d->is_withheld = true;
	return d->timeout_ms || d->is_withheld;
}

static int on_socket(void *unused, curl_socket_t fd, curlsocktype purpose)
{
	setsockopt(fd, IPPROTO_TCP, TCP_SYNCNT, &(int){SYN_RETRIES}, sizeof(int));
	return CURL_SOCKOPT_OK;
}

static size_t on_write(char *data, size_t size, size_t n_items, void *unused)
{
	return size * n_items;
}

/* ---- the connection ---- */

static void start_libcurl(void)
{
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		BUG("libcurl cannot start");
}

struct smtp *smtp_new(const struct smtp_settings *settings)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct smtp *s = mem_new(struct smtp);

	pthread_once(&once, start_libcurl);
	s->settings = settings;
	return s;
}

void smtp_be_patient(struct smtp *s, const atomic_bool *is_stopping)
{
	s->is_stopping = is_stopping;
}

void smtp_close(struct smtp *s)
{
	curl_socket_t fd;

	if (!s->easy)
		return;
	/* libcurl still says QUIT, but cannot wait for the reply. */
	if (curl_easy_getinfo(s->easy, CURLINFO_ACTIVESOCKET, &fd) == CURLE_OK &&
	    fd != CURL_SOCKET_BAD)
		shutdown(fd, SHUT_RD);
	curl_easy_cleanup(s->easy);
	*s = (struct smtp){.settings = s->settings, .is_stopping = s->is_stopping};
}

void smtp_free(struct smtp *s)
{
	if (s)
		smtp_close(s);
	free(s);
}

static enum status open_handle(struct smtp *s, struct arena *a, struct err *err)
{
	const struct smtp_settings *settings = s->settings;
	const long backstop_s = 4 * MAX(step_ms(s) / 1000, 1); /* on_progress() acts first */
	struct buf password = BUF(PASSWORD_BYTES_MAX);

	if (settings->user &&
	    credential_read_password(&settings->password, &password, err) != ST_OK) {
		buf_release(&password);
		err_at(err, "smtp.password: ");
		return ST_INVALID;
	}
	s->easy = mem_must(curl_easy_init());
	curl_easy_setopt(s->easy, CURLOPT_URL, helo_url(a, settings));
	curl_easy_setopt(s->easy, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
	curl_easy_setopt(s->easy, CURLOPT_PROXY, "");
	curl_easy_setopt(s->easy, CURLOPT_USE_SSL,
			 (long)(settings->tls ? CURLUSESSL_ALL : CURLUSESSL_NONE));
	if (settings->ca_file) {
		curl_easy_setopt(s->easy, CURLOPT_CAINFO, settings->ca_file);
		curl_easy_setopt(s->easy, CURLOPT_CAPATH, (char *)nullptr);
	}
	if (settings->user) {
		curl_easy_setopt(s->easy, CURLOPT_USERNAME, settings->user);
		curl_easy_setopt(s->easy, CURLOPT_PASSWORD, password.p);
		curl_easy_setopt(s->easy, CURLOPT_LOGIN_OPTIONS, "AUTH=PLAIN;AUTH=LOGIN");
		explicit_bzero(password.p, password.n);
	}
	buf_release(&password);
	curl_easy_setopt(s->easy, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(s->easy, CURLOPT_CONNECTTIMEOUT, backstop_s);
	curl_easy_setopt(s->easy, CURLOPT_SERVER_RESPONSE_TIMEOUT, backstop_s);
	curl_easy_setopt(s->easy, CURLOPT_XFERINFOFUNCTION, on_progress);
	curl_easy_setopt(s->easy, CURLOPT_SOCKOPTFUNCTION, on_socket);
	curl_easy_setopt(s->easy, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
	curl_easy_setopt(s->easy, CURLOPT_ERRORBUFFER, s->error);
	curl_easy_setopt(s->easy, CURLOPT_VERBOSE, 1L);
	curl_easy_setopt(s->easy, CURLOPT_DEBUGFUNCTION, on_debug);
	curl_easy_setopt(s->easy, CURLOPT_READFUNCTION, on_read);
	curl_easy_setopt(s->easy, CURLOPT_WRITEFUNCTION, on_write);
	return ST_OK;
}

/* ---- one dialog ---- */

static struct smtp_result failure(enum smtp_outcome outcome, const struct dialog *d,
				  const char *why)
{
	return d->code >= 400 ? (struct smtp_result){.outcome = outcome,
						     .code = d->code,
						     .reply = d->reply}
			      : (struct smtp_result){.outcome = outcome,
						     .reply = arena_str(d->a, str_c(why))};
}

static struct smtp_result outcome_of(const struct dialog *d, CURLcode code)
{
	const char *why = *d->smtp->error ? d->smtp->error : curl_easy_strerror(code);

	if (d->timeout_ms)
		why = arena_printf(d->a, "the relay did not respond within %d s",
				   (int)(d->timeout_ms / 1000))
			      .p;
	if (d->is_withheld)
		return (struct smtp_result){.outcome = SMTP_WITHHELD};
	if (d->is_finished && d->code / 100 == 2)
		return (struct smtp_result){
			.outcome = SMTP_ACCEPTED, .code = d->code, .reply = d->reply};
	if (d->is_finished && d->code < 400)
		return failure(SMTP_NO_REPLY, d, why);
	if (d->step == STEP_AUTH && d->code >= 500 && d->code < 510) /* it may quote the password */
		return (struct smtp_result){.outcome = SMTP_NO_LOGIN,
					    .code = d->code,
					    .reply = arena_printf(d->a, "%d", d->code)};
	if (code == CURLE_LOGIN_DENIED && d->step <= STEP_AUTH)
		return failure(SMTP_NO_LOGIN, d,
			       d->smtp->has_oauth ? "the relay offers only OAuth"
						  : "the relay offers neither PLAIN nor LOGIN");
	if (d->step <= STEP_AUTH)
		return failure(SMTP_NO_CONNECTION, d, why);
	if (lacks_login(d->smtp))
		return (struct smtp_result){.outcome = SMTP_NO_LOGIN,
					    .reply = STR_OF("the relay offers no login")};
	if (d->step == STEP_NOOP)
		return d->code && d->code != 421 ? (struct smtp_result){.outcome = SMTP_ACCEPTED}
						 : failure(SMTP_NO_CONNECTION, d, why);
	if (d->step == STEP_RCPT && d->refusal.code && !d->n_accepted &&
	    d->n_answered == d->mail->n_to)
		return d->refusal;
	if (d->step != STEP_RCPT && d->code >= 400)
		return reply_refusal(d->a, d->step, d->reply);
	return failure(SMTP_INTERRUPTED, d, why);
}

/* RFC 6531, section 3.4, wants the parameter SMTPUTF8 for a header beyond ASCII too, but libcurl
 * adds it only for such an envelope. Since 8.16, it passes on a parameter that follows the sender,
 * which this returns. Older versions read our list of @recipients in place, so the first one gets a
 * mark that is not ASCII, which on_command() removes before that recipient is sent. */
static const char *declare_utf8(struct dialog *d, struct curl_slist *recipients)
{
	bool is_needed = !text_is_ascii(d->mail->text) && text_is_ascii(d->mail->from);

	for (int i = 0; i < d->mail->n_to; i++)
		is_needed &= text_is_ascii(d->mail->to[i]);
	if (!is_needed)
		return "";
	if (curl_version_info(CURLVERSION_NOW)->version_num >= CURL_VERSION_BITS(8, 16, 0))
		return " SMTPUTF8";

	const size_t n = strlen(recipients->data);

	recipients->data = mem_must(realloc(recipients->data, n + sizeof(UTF8_MARK)));
	d->utf8_mark = memcpy(recipients->data + n, UTF8_MARK, sizeof(UTF8_MARK));
	return "";
}

/* Sends the dialog's mail or, without one, a NOOP. */
static struct smtp_result perform(struct dialog *d)
{
	struct smtp *s = d->smtp;
	struct curl_slist *recipients = nullptr;
	struct err err;

	if (!s->easy && open_handle(s, d->a, &err) != ST_OK)
		return (struct smtp_result){.outcome = SMTP_NO_LOGIN,
					    .reply = arena_str(d->a, str_c(err.text))};
	for (int i = 0; d->mail && i < d->mail->n_to; i++)
		recipients = mem_must(curl_slist_append(
			recipients, arena_printf(d->a, "<%.*s>", STR_ARG(d->mail->to[i])).p));
	if (d->mail)
		curl_easy_setopt(s->easy, CURLOPT_MAIL_FROM,
				 arena_printf(d->a, "<%.*s>%s", STR_ARG(d->mail->from),
					      declare_utf8(d, recipients))
					 .p);
	curl_easy_setopt(s->easy, CURLOPT_MAIL_RCPT, recipients);
	curl_easy_setopt(s->easy, CURLOPT_CUSTOMREQUEST, d->mail ? nullptr : "NOOP");
	curl_easy_setopt(s->easy, CURLOPT_UPLOAD, (long)(d->mail != nullptr));
	curl_easy_setopt(s->easy, CURLOPT_READDATA, d);
	curl_easy_setopt(s->easy, CURLOPT_DEBUGDATA, d);
	curl_easy_setopt(s->easy, CURLOPT_XFERINFODATA, d);
	curl_easy_setopt(s->easy, CURLOPT_NOPROGRESS, 0L);
	d->step_began_ms = clock_mono_ms();
	buf_init(&d->lines, 2 * (size_t)REPLY_BYTES_MAX);
	buf_init(&d->refused_text, REFUSED_BYTES_MAX);
	d->refused.buf = &d->refused_text;

	const CURLcode code = curl_easy_perform(s->easy);
	struct smtp_result result = outcome_of(d, code);

	curl_easy_setopt(s->easy, CURLOPT_DEBUGDATA, nullptr);
	curl_easy_setopt(s->easy, CURLOPT_NOPROGRESS, 1L);
	curl_easy_setopt(s->easy, CURLOPT_MAIL_RCPT, (struct curl_slist *)nullptr);
	curl_slist_free_all(recipients);
	if (d->refusal.code) {
		json_close(&d->refused, ']');
		result.refused = arena_take(d->a, &d->refused_text);
	}
	buf_release(&d->lines);
	if (code != CURLE_OK || result.outcome != SMTP_ACCEPTED)
		smtp_close(s);
	return result;
}

enum status smtp_check(struct smtp *s, struct err *err)
{
	struct arena *a = arena_new();
	const struct smtp_result result = perform(&(struct dialog){.smtp = s, .a = a});
	enum status status = ST_OK;

	if (result.outcome != SMTP_ACCEPTED)
		status = smtp_explain(s->settings, &result, err);
	arena_free(a);
	return status;
}

enum status smtp_explain(const struct smtp_settings *settings, const struct smtp_result *result,
			 struct err *err)
{
	if (result->outcome == SMTP_NO_LOGIN && reply_asks_for_oauth(result->reply))
		return err_set(
			err, ST_INVALID,
			"cannot log in to %s: this relay needs OAuth, which draftmill does "
			"not support; set smtp.url to a relay that accepts a password (%.*s)",
			settings->url, STR_ARG(result->reply));
	if (result->outcome == SMTP_NO_LOGIN)
		return err_set(err, ST_INVALID,
			       "cannot log in to %s: %.*s; check smtp.user and smtp.password",
			       settings->url, STR_ARG(result->reply));
	return err_set(err, ST_DOWN, "cannot connect to %s: %.*s; check smtp.url%s", settings->url,
		       STR_ARG(result->reply),
		       str_has(result->reply, "certificate") ? " and smtp.ca_file" : "");
}

struct smtp_result smtp_send(struct smtp *s, struct arena *a, const struct mail *mail,
			     bool (*may_finish)(void *owner), void *owner)
{
	const struct dialog fresh = {
		.smtp = s, .a = a, .mail = mail, .may_finish = may_finish, .owner = owner};

	if (!text_is_ascii(mail->text)) { /* libcurl would send the addresses anyway */
		const struct smtp_result login = perform(&(struct dialog){.smtp = s, .a = a});

		if (login.outcome != SMTP_ACCEPTED)
			return login;
		if (s->easy && !s->has_utf8)
			return (struct smtp_result){.outcome = SMTP_NEEDS_UTF8};
	}

	const bool is_reused = s->easy != nullptr;
	struct dialog d = fresh;
	const struct smtp_result result = perform(&d);

	/* A relay may end an idle connection at any time, or after so many emails. */
	if (!is_reused || d.is_withheld || d.step > STEP_MAIL || (d.code && d.code != 421))
		return result;
	d = fresh;
	return perform(&d);
}
