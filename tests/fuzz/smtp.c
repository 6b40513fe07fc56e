/*
 * tests/fuzz/smtp.c - sends an email through libcurl to a relay that replies with arbitrary bytes.
 */
#include "../lib/fuzz.h"

#include "base/json/json.h"
#include "send/smtp.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>

enum { SILENCE_MS = 200 }; /* then the relay hangs up on a client that waits for more */

#define HELLO "220 relay\r\n250-relay\r\n250-SMTPUTF8\r\n250 AUTH PLAIN LOGIN\r\n"
#define UP_TO_DOT HELLO "250 ok\r\n250 ok\r\n250 ok\r\n354 go on\r\n"

/* The replies of a session, in order. The email has two recipients. */
static const struct str sessions[] = {
	STR(UP_TO_DOT "250 2.0.0 queued as 1\r\n221 bye\r\n"),
	STR(UP_TO_DOT "451-4.7.1 Greylisted,\r\n451 4.7.1 try again\r\n221 bye\r\n"),
	STR(UP_TO_DOT "552 5.3.4 too large\r\n"),
	STR(HELLO "250 ok\r\n550 5.1.1 <a@b.example> unknown\r\n250 ok\r\n354\r\n250 ok\r\n"),
	STR(HELLO "250 ok\r\n550 5.1.1 no such user\r\n452 4.2.2 over quota\r\n221 bye\r\n"),
	STR(HELLO "250 ok\r\n250 ok\r\n250 ok\r\n550 5.4.5 Daily quota exceeded\r\n"),
	STR(HELLO "421 4.4.2 closing\r\n"),
	STR(HELLO "235 welcome\r\n250 ok\r\n250 ok\r\n250 ok\r\n354 go on\r\n250 ok\r\n"),
	STR(HELLO "535 5.7.139 basic authentication is disabled\r\n"),
	STR("220 relay\r\n502 what?\r\n250 relay\r\n250 ok\r\n250 ok\r\n250 ok\r\n354 \r\n250 \r\n"),
	STR("554 no service\r\n"),
};

struct relay {
	int listener;
	struct str replies;
	bool has_message;      /* the final dot has arrived */
	struct str last_words; /* all that it has sent since */
};

/* RFC 5321, section 4.2, except that a bare line feed also ends a line. */
static bool ends_reply(struct str line)
{
	return line.n >= 4 && str_only(str_sub(line, 0, 3), "0123456789") &&
	       (line.p[3] == ' ' || (line.n == 4 && line.p[3] == '\r'));
}

/* Reads a command or a message. Returns false if the client is gone. */
static bool receive(struct relay *r, int fd)
{
	struct buf got = BUF(FUZZ_BYTES_MAX);
	bool is_whole = false;
	char byte;

	while (!is_whole && poll(&(struct pollfd){fd, POLLIN, 0}, 1, SILENCE_MS) == 1 &&
	       read(fd, &byte, 1) == 1) {
		buf_putc(&got, byte);
		const bool is_message = str_starts(buf_view(&got), "Subject:");

		is_whole = str_ends(buf_view(&got), str_c(is_message ? "\r\n.\r\n" : "\r\n"));
		if (is_whole && is_message) {
			r->has_message = true;
			r->last_words = (struct str){r->replies.p, 0};
		}
	}
	buf_release(&got);
	return is_whole;
}

static void *serve(void *relay)
{
	struct relay *r = relay;
	const int fd = accept(r->listener, NULL, NULL);

	close(r->listener);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	for (struct str line; str_part(&r->replies, "\n", &line) && r->replies.p;) {
		send(fd, line.p, line.n + 1, MSG_NOSIGNAL);
		r->last_words.n += r->has_message ? line.n + 1 : 0;
		if (ends_reply(line) && !receive(r, fd))
			break;
	}
	close(fd);
	return NULL;
}

/* Whether a line begins with a code of this class, such as '2'. */
static bool has_reply(struct str lines, char class)
{
	for (struct str line; str_part(&lines, "\n", &line);)
		if (line.n >= 3 && line.p[0] == class && isdigit((unsigned char)line.p[1]) &&
		    isdigit((unsigned char)line.p[2]))
			return true;
	return false;
}

struct intent {
	bool is_allowed;
	int n_asked;
};

static bool may_finish(void *owner)
{
	struct intent *intent = owner;

	intent->n_asked++;
	return intent->is_allowed;
}

static int listen_on_loopback(struct fuzz *f, const char **url)
{
	struct sockaddr_in address = {AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t n = sizeof(address);
	const int fd = socket(AF_INET, SOCK_STREAM, 0);

	FUZZ_TRUE(f, bind(fd, (struct sockaddr *)&address, n) == 0 && listen(fd, 1) == 0 &&
			     getsockname(fd, (struct sockaddr *)&address, &n) == 0);
	*url = arena_printf(f->a, "smtp://127.0.0.1:%d", ntohs(address.sin_port)).p;
	return fd;
}

static void check_texts(struct fuzz *f, const struct smtp_settings *settings,
			const struct smtp_result *result)
{
	struct json *refused = NULL;
	struct err err;

	FUZZ_TRUE(f, text_is_utf8(result->reply));
	for (size_t i = 0; i < result->reply.n; i++)
		FUZZ_TRUE(f, !iscntrl((unsigned char)result->reply.p[i]));
	FUZZ_TRUE(f, !result->refused.p || json_read(result->refused, &refused, &err) == JSON_OK);
	json_free(refused);
	if (result->outcome == SMTP_NO_CONNECTION || result->outcome == SMTP_NO_LOGIN)
		FUZZ_TRUE(f, smtp_explain(settings, result, &err) != ST_OK &&
				     text_is_utf8(str_c(err.text)));
}

static void send_email(struct fuzz *f)
{
	static const char *const password[] = {"RELAY_PASSWORD", NULL};
	static const struct str to[] = {STR("a@b.example"), STR("c@d.example")};
	static const struct mail mail = {STR("us@acme.example"), to, 2,
					 .text = STR("Subject: Hello\r\n\r\nHello\r\n")};
	struct relay relay = {
		.replies = fuzz_mutate(f, sessions, sizeof(sessions) / sizeof(*sessions))};
	struct intent intent = {.is_allowed = fuzz_chance(f, 90)};
	struct smtp_settings settings = {.user = str_has(relay.replies, "35 ") ? "us" : NULL,
					 .password = {password, 1, KEY_ENV}};
	pthread_t thread;

	relay.listener = listen_on_loopback(f, &settings.url);
	FUZZ_TRUE(f, pthread_create(&thread, NULL, serve, &relay) == 0);
	struct smtp *smtp = smtp_new(&settings);
	const struct smtp_result result = smtp_send(smtp, f->a, &mail, may_finish, &intent);

	smtp_free(smtp);
	pthread_join(thread, NULL);
	check_texts(f, &settings, &result);
	FUZZ_TRUE(f, intent.n_asked <= 1);
	FUZZ_TRUE(f, !relay.has_message || (intent.n_asked && intent.is_allowed));
	if (result.outcome == SMTP_ACCEPTED)
		FUZZ_TRUE(f, relay.has_message && has_reply(relay.last_words, '2'));
	else if (relay.has_message && result.outcome != SMTP_NO_REPLY) /* it may be sent again */
		FUZZ_TRUE(f, result.outcome == SMTP_REFUSED &&
				     has_reply(relay.last_words, (char)('0' + result.code / 100)));
	if (result.outcome == SMTP_REFUSED)
		FUZZ_TRUE(f, result.code >= 400 && result.code <= 599);
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {{"replies", send_email, 500}};

	signal(SIGPIPE, SIG_IGN);
	setenv("RELAY_PASSWORD", "secret", 1);
	return FUZZ_MAIN(tests);
}
