/*
 * base/server/http_server.c - turns HTTP requests into exchanges, with libmicrohttpd. It bounds
 * connections and memory, and rejects malformed fields.
 *
 * A connection serves one request. If a proxy sees the end of a body elsewhere than we do, the rest
 * therefore cannot pass for a second request, under any name (RFC 9112, section 11.2).
 */
#include "base/server/http_server.h"

#include "base/core/memory.h"
#include "base/format/http_status.h"
#include "base/text/text.h"
#include "listener.h"
#include "multipart.h"

#include <microhttpd.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <strings.h>
#include <sys/queue.h>

enum {
	CLIENTS_MAX = 256,
	CLIENTS_SPARE = 256, /* slots for new clients while the oldest are being closed */
	IDLE_S = 30,
	ALL_FORMS_BYTES_MAX = 128 << 20,
	URL_BYTES_MAX = 200,
	CHUNK_BYTES = 32 << 10,
};

struct client {
	TAILQ_ENTRY(client) link;
	int fd;
	bool is_listed;
};

struct http_server {
	struct http_server_setup setup;
	struct MHD_Daemon *daemon;
	struct buf url;
	atomic_size_t form_bytes; /* total of all requests being read */
	pthread_mutex_t lock;	  /* protects the list */
	TAILQ_HEAD(, client) waiting;
	int n_waiting;
};

struct request {
	struct http_exchange exchange; /* first, so that an exchange can be cast to its request */
	struct MHD_Connection *connection;
	struct client *client;
	struct buf form;
	struct multipart *multipart; /* instead of the form, if a file is expected */
};

/* ---- connections ---- */

static void unlist(struct http_server *server, struct client *client)
{
	TAILQ_REMOVE(&server->waiting, client, link);
	client->is_listed = false;
	server->n_waiting--;
}

/* Only a client whose request we are waiting for can be evicted. */
static void set_waiting(struct http_server *server, struct client *client, bool is_waiting)
{
	pthread_mutex_lock(&server->lock);
	if (client->is_listed)
		unlist(server, client);
	if (is_waiting) {
		TAILQ_INSERT_TAIL(&server->waiting, client, link);
		client->is_listed = true;
		server->n_waiting++;
	}
	if (server->n_waiting > CLIENTS_MAX) {
		shutdown(TAILQ_FIRST(&server->waiting)->fd, SHUT_RDWR);
		unlist(server, TAILQ_FIRST(&server->waiting));
	}
	pthread_mutex_unlock(&server->lock);
}

static void on_connection(void *server, struct MHD_Connection *c, void **context,
			  enum MHD_ConnectionNotificationCode what)
{
	if (what == MHD_CONNECTION_NOTIFY_CLOSED) {
		set_waiting(server, *context, false);
		free(*context);
		return;
	}
	struct client *client = *context = mem_new(struct client);
	client->fd = MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
	set_waiting(server, client, true);
}

int64_t http_exchange_peer_user(struct http_exchange *x)
{
	return listener_peer_user(((struct request *)x)->client->fd);
}

int http_exchange_port(struct http_exchange *x)
{
	struct MHD_Connection *c = ((struct request *)x)->connection;
	struct MHD_Daemon *daemon = MHD_get_connection_info(c, MHD_CONNECTION_INFO_DAEMON)->daemon;

	return MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_BIND_PORT)->port;
}

/* ---- headers and fields ---- */

struct header_search {
	const char *name;
	struct str value;
	int n_found;
};

static enum MHD_Result on_header(void *owner, enum MHD_ValueKind kind, const char *name,
				 const char *value)
{
	struct header_search *search = owner;

	if (strcasecmp(name, search->name) == 0) {
		search->value = str_c(value);
		search->n_found++;
	}
	return MHD_YES;
}

struct str http_exchange_header(struct http_exchange *x, const char *name)
{
	struct header_search search = {.name = name};

	MHD_get_connection_values(((struct request *)x)->connection, MHD_HEADER_KIND, on_header,
				  &search);
	return search.n_found == 1 ? search.value : str_c(nullptr);
}

const char *http_exchange_cookie(struct http_exchange *x, const char *name)
{
	struct str rest = http_exchange_header(x, "Cookie"), cookie, key;

	while (str_part(&rest, ";", &cookie))
		if (str_part(&cookie, "=", &key) && str_is(str_trim(key), name))
			return arena_str(x->a, cookie).p;
	return nullptr;
}

const char *http_exchange_field(const struct http_exchange *x, const char *name)
{
	for (int i = 0; i < x->n_field; i++) {
		if (strcmp(x->field[i].name, name) == 0)
			return x->field[i].value;
	}
	return nullptr;
}

void http_exchange_reject(struct http_exchange *x, int status, const char *text)
{
	x->status = status;
	x->type = nullptr;
	x->body = arena_printf(x->a, "%s\n", text);
}

static bool is_text(struct str s)
{
	return strlen(s.p) == s.n && text_is_utf8(s);
}

static void add_field(struct http_exchange *x, struct str name, struct str value)
{
	if (!is_text(name) || !is_text(value))
		http_exchange_reject(x, MHD_HTTP_BAD_REQUEST, "A field is not UTF-8 text.");
	else if (x->n_field == HTTP_FIELDS_MAX || http_exchange_field(x, name.p))
		http_exchange_reject(x, MHD_HTTP_BAD_REQUEST,
				     "A field is repeated, or there are too many.");
	else
		x->field[x->n_field++] = (struct http_pair){.name = name.p, .value = value.p};
}

static enum MHD_Result on_argument(void *exchange, enum MHD_ValueKind kind, const char *name,
				   size_t n_name, const char *value, size_t n_value)
{
	if (name && value)
		add_field(exchange, (struct str){name, n_name}, (struct str){value, n_value});
	return MHD_YES;
}

/* Decodes URL encoding, and converts the CRLF that browsers send to LF. */
static struct str decode(struct arena *a, struct str encoded)
{
	char *text = arena_alloc(a, encoded.n + 1);
	size_t n = 0;

	for (size_t i = 0; i < encoded.n; i++) {
		uint8_t byte = encoded.p[i] == '+' ? ' ' : (uint8_t)encoded.p[i], escaped;

		if (byte == '%' && hex_read(str_sub(encoded, i + 1, 2), &escaped, 1)) {
			byte = escaped;
			i += 2;
		}
		if (byte == '\n' && n > 0 && text[n - 1] == '\r')
			n--;
		text[n++] = (char)byte;
	}
	return (struct str){text, n};
}

static void read_form(struct http_exchange *x, struct str form)
{
	struct str pair, name;

	while (!x->status && str_part(&form, "&", &pair)) {
		if (pair.n && str_part(&pair, "=", &name))
			add_field(x, decode(x->a, name), decode(x->a, pair));
	}
}

/* ---- requests ---- */

static ssize_t on_read(void *owner, uint64_t position, char *out, size_t max)
{
	const struct http_stream *stream = owner;
	const ssize_t n = stream->read(stream->owner, out, max);

	if (n < 0)
		return MHD_CONTENT_READER_END_WITH_ERROR;
	return n ? n : MHD_CONTENT_READER_END_OF_STREAM;
}

/* RFC 6266 */
static const char *disposition_of(const struct http_exchange *x)
{
	const struct str encoded = text_percent_encode(x->a, str_c(x->file_name), "");

	if (str_is(encoded, x->file_name))
		return arena_printf(x->a, "attachment; filename=\"%s\"", encoded.p).p;
	return arena_printf(x->a, "attachment; filename*=UTF-8''%s", encoded.p).p;
}

static enum MHD_Result send_response(const struct http_server *server, struct request *request)
{
	struct http_exchange *x = &request->exchange;
	struct MHD_Response *response = mem_must(
		x->stream.read ? MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, CHUNK_BYTES,
								   on_read, &x->stream, nullptr)
			       : MHD_create_response_from_buffer(x->body.n, (void *)x->body.p,
								 MHD_RESPMEM_MUST_COPY));

	MHD_add_response_header(response, "Connection", "close");
	MHD_add_response_header(response, "Content-Type",
				x->type ? x->type : "text/plain; charset=utf-8");
	MHD_add_response_header(response, "Cache-Control",
				x->immutable ? "max-age=31536000, immutable" : "no-store");
	if (x->cookie)
		MHD_add_response_header(response, "Set-Cookie", x->cookie);
	if (x->file_name)
		MHD_add_response_header(response, "Content-Disposition", disposition_of(x));
	if (x->location)
		MHD_add_response_header(response, "Location", x->location);
	for (const struct http_pair *header = x->headers; header && header->name; header++)
		MHD_add_response_header(response, header->name, header->value);
	for (const struct http_pair *header = server->setup.headers; header->name; header++)
		if (!MHD_get_response_header(response, header->name))
			MHD_add_response_header(response, header->name, header->value);
	const enum MHD_Result result =
		MHD_queue_response(request->connection, (unsigned int)x->status, response);
	MHD_destroy_response(response);
	return result;
}

static struct request *begin_request(struct http_server *server, struct MHD_Connection *c,
				     const char *method, const char *path)
{
	struct request *request = mem_new(struct request);
	struct http_exchange *x = &request->exchange;
	int64_t n;

	*x = (struct http_exchange){.a = arena_new(), .method = method, .path = path};
	request->connection = c;
	request->client =
		MHD_get_connection_info(c, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
	buf_init(&request->form, HTTP_FORM_BYTES_MAX);
	server->setup.admit(server->setup.owner, x);
	if (x->status)
		return request;

	const struct str length = http_exchange_header(x, "Content-Length");
	if (x->expects_file) /* uploads have their own limits */
		set_waiting(server, request->client, false);
	if (x->expects_file)
		request->multipart = multipart_begin(c, x);
	else if (length.p && !str_to_int(length, 0, HTTP_FORM_BYTES_MAX, &n))
		http_exchange_reject(x, HTTP_CONTENT_TOO_LARGE,
				     "The form is too large. Go back and shorten the text.");
	return request;
}

/* The library calls this after the headers, for each chunk of the body, and at the end. */
static enum MHD_Result on_request(void *owner, struct MHD_Connection *c, const char *path,
				  const char *method, const char *version, const char *upload,
				  size_t *n_upload, void **state)
{
	struct http_server *server = owner;
	struct request *request = *state;

	if (!request) {
		*state = request = begin_request(server, c, method, path);
		return request->exchange.status ? send_response(server, request) : MHD_YES;
	}
	if (*n_upload && request->multipart) {
		const struct str bytes = {upload, *n_upload};

		*n_upload = 0;
		return multipart_add(request->multipart, bytes) ? MHD_YES : MHD_NO;
	}
	if (*n_upload) {
		buf_put(&request->form, upload, *n_upload);
		if (request->form.full ||
		    atomic_fetch_add(&server->form_bytes, *n_upload) > ALL_FORMS_BYTES_MAX)
			return MHD_NO;
		*n_upload = 0;
		return MHD_YES;
	}

	struct http_exchange *x = &request->exchange;
	if (request->multipart)
		read_form(x, multipart_end(request->multipart, x));
	else if (strcmp(method, MHD_HTTP_METHOD_POST) == 0)
		read_form(x, buf_view(&request->form));
	else
		MHD_get_connection_values_n(c, MHD_GET_ARGUMENT_KIND, on_argument, x);
	if (!x->status) {
		set_waiting(server, request->client, false);
		server->setup.answer(server->setup.owner, x);
	}
	return send_response(server, request);
}

static void on_completed(void *owner, struct MHD_Connection *c, void **state,
			 enum MHD_RequestTerminationCode why)
{
	struct http_server *server = owner;
	struct request *request = *state;

	if (!request)
		return;
	server->form_bytes -= request->form.n;
	buf_release(&request->form);
	multipart_free(request->multipart);
	if (request->exchange.stream.close)
		request->exchange.stream.close(request->exchange.stream.owner);
	arena_free(request->exchange.a);
	free(request);
	*state = nullptr;
}

/* ---- the server ---- */

static enum status start(struct http_server *server, struct err *err)
{
	const struct http_server_setup *setup = &server->setup;
	sigset_t all, previous;
	int fd;
	const enum status status =
		setup->socket_path ? listener_on_path(setup->socket_path, &fd, &server->url, err)
				   : listener_on_port(setup->listen, setup->allows_remote, &fd,
						      &server->url, err);

	if (status != ST_OK)
		return status;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &previous); /* the threads inherit the mask */
	/* clang-format off */
	server->daemon = MHD_start_daemon(
		MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC,
		0, nullptr, nullptr, on_request, server,
		MHD_OPTION_LISTEN_SOCKET, fd,
		MHD_OPTION_STRICT_FOR_CLIENT, 1,
		MHD_OPTION_NOTIFY_CONNECTION, on_connection, server,
		MHD_OPTION_NOTIFY_COMPLETED, on_completed, server,
		MHD_OPTION_CONNECTION_LIMIT, (unsigned int)(CLIENTS_MAX + CLIENTS_SPARE),
		MHD_OPTION_CONNECTION_TIMEOUT, (unsigned int)IDLE_S,
		MHD_OPTION_END);
	/* clang-format on */
	pthread_sigmask(SIG_SETMASK, &previous, nullptr);
	return server->daemon ? ST_OK
			      : err_set(err, ST_DOWN, "libmicrohttpd cannot start a thread");
}

enum status http_server_open(const struct http_server_setup *setup, struct http_server **out,
			     struct err *err)
{
	struct http_server *server = mem_new(struct http_server);

	server->setup = *setup;
	buf_init(&server->url, URL_BYTES_MAX);
	pthread_mutex_init(&server->lock, nullptr);
	TAILQ_INIT(&server->waiting);

	const enum status status = start(server, err);
	if (status == ST_OK)
		*out = server;
	else
		http_server_free(server);
	return status;
}

void http_server_free(struct http_server *server)
{
	if (!server)
		return;
	if (server->daemon)
		MHD_stop_daemon(server->daemon);
	buf_release(&server->url);
	free(server);
}

const char *http_server_address(const struct http_server *server)
{
	return server->url.p;
}

int http_server_port(const struct http_server *server)
{
	return MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_BIND_PORT)->port;
}

bool http_server_is_address(const char *listen)
{
	struct addrinfo *address;

	if (listener_parse(listen, &address, nullptr) != ST_OK)
		return false;
	freeaddrinfo(address);
	return true;
}

void http_server_library(struct buf *out)
{
	buf_printf(out, "libmicrohttpd %s", MHD_get_version());
}
