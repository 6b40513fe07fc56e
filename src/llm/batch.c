/*
 * llm/batch.c - runs the operations of a batch API, each as a series of HTTP requests.
 *
 * An operation names the function that reads its responses. That function either sends the next
 * request or returns, and the timer then delivers the reply. So the owner's callback never runs
 * inside one of our functions, even if the operation needs no request.
 */
#include "api/batch_format.h"
#include "base/memory.h"
#include "llm/credential.h"
#include "transfer.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

enum {
	/* A line of results may hold its response as a string, with escapes. Of a longer line, the
	 * start and the end are kept, because the id is in one of them. */
	LINE_BYTES_MAX = 4 * RESPONSE_BYTES_MAX,
	LINE_END_BYTES = 4096,
	PAGE_BATCHES = 100,
	PAGES_MAX = 500,
	TARGETS_MAX = 3,
};

/* Reads the response to a request; its status is 0 if there is none. The reply already describes
 * a failure, and is BATCH_OK otherwise. */
typedef void response_fn(struct batch_session *, enum sent, const struct http_response *http);

struct batch_session {
	struct batch_session_config config;
	const struct batch_format *format;
	struct arena *arena;
	struct endpoint endpoint; /* its URL changes with each request */
	const char *base_url;
	const char *query; /* from the provider's path, without the "?"; NULL: none */
	struct timer *timer;

	FILE *file;	/* holds the requests or the results */
	int file_error; /* the first errno since it was opened */
	size_t request_bytes;
	char *line; /* LINE_BYTES_MAX */

	struct operation {
		struct arena *arena;
		response_fn *on_response;
		struct transfer *transfer;
		int key_no;
		struct batch_reply reply;
		struct batch_lookup lookup;
		int n_pages;
		const char *target[TARGETS_MAX + 1]; /* the paths to download or delete */
		int n_targets, n_done;
	} op;
};

/* --- the temporary file --- */

static void check_file(struct batch_session *s, bool has_succeeded)
{
	if (!has_succeeded && !s->file_error)
		s->file_error = errno ? errno : EIO;
}

static void open_file(struct batch_session *s)
{
	char path[PATH_MAX];

	if (s->file)
		fclose(s->file);
	s->file = NULL;
	s->file_error = 0;
	s->request_bytes = 0;
	snprintf(path, sizeof(path), "%s/batch-XXXXXX", s->config.directory);
	const int fd = mkostemp(path, O_CLOEXEC);

	check_file(s, fd >= 0 && unlink(path) == 0);
	if (fd >= 0)
		s->file = mem_must(fdopen(fd, "w+"));
}

static void fail(struct batch_session *s, struct str detail)
{
	s->op.reply.status = BATCH_FAILED;
	s->op.reply.detail = detail;
}

/* Fails the operation unless everything was written. */
static bool flush_file(struct batch_session *s)
{
	check_file(s, s->file && fflush(s->file) == 0 && !ferror(s->file));
	if (s->file_error)
		fail(s, arena_printf(s->op.arena, "cannot write a temporary file in %s: %s",
				     s->config.directory, strerror(s->file_error)));
	return !s->file_error;
}

/* --- operations and their requests --- */

static response_fn on_downloaded;

static void on_timer(void *owner)
{
	struct batch_session *s = owner;
	const struct operation op = s->op;

	if (op.transfer)
		return;
	if (op.on_response == on_downloaded && s->file)
		rewind(s->file);
	s->op = (struct operation){0};
	s->config.done(s->config.owner, &op.reply);
	arena_free(op.arena);
}

static void start_operation(struct batch_session *s, response_fn *on_response)
{
	if (s->op.arena)
		BUG("the batch session is busy");
	s->op = (struct operation){
		.arena = arena_new(), .on_response = on_response, .reply.info.rejected_row = -1};
	timer_start(s->timer, 0, 0);
}

static void describe_error(struct batch_session *s, const struct http_response *http)
{
	const struct str code = batch_error_code(s->op.arena, http->body);

	fail(s, code.p ? arena_printf(s->op.arena, "HTTP %d: %s", http->status, code.p)
		       : arena_printf(s->op.arena, "HTTP %d", http->status));
	if (http->status == HTTP_UNAUTHORIZED)
		(void)credential_rejected(s->config.credential, s->op.key_no);
}

static void on_transfer(void *owner, enum sent sent, const struct http_response *http,
			int64_t latency_ms, const char *why)
{
	struct batch_session *s = owner;
	struct batch_reply *reply = &s->op.reply;

	s->op.transfer = NULL;
	if (sent == SENT_WHOLE && http->status >= HTTP_FIRST_REDIRECT)
		describe_error(s, http);
	else if (sent != SENT_WHOLE || !http->whole)
		fail(s, arena_str(s->op.arena, str_c(why)));
	s->op.on_response(s, sent, http);
	if (reply->detail.p && credential_is_quoted(s->config.credential, reply->detail))
		reply->detail = STR_OF("(it quotes the key)");
	timer_start(s->timer, 0, 0);
}

static void send_request(struct batch_session *s, const char *path, struct bulk_request request)
{
	if (!credential_ready(s->config.credential)) {
		fail(s, STR_OF("the key command has not returned a key yet"));
		return;
	}
	struct str url = arena_printf(s->op.arena, "%s%s", s->base_url, path);

	if (s->query)
		url = arena_printf(s->op.arena, "%s%c%s", url.p, strchr(path, '?') ? '&' : '?',
				   s->query);
	s->endpoint.url = url.p;
	s->op.key_no = credential_apply(s->config.credential, &s->endpoint);
	s->op.transfer = client_send(s->config.client, &s->endpoint, &request, on_transfer, s);
}

static void post(struct batch_session *s, const char *path, struct batch_body body)
{
	if (body.has_requests && !flush_file(s))
		return;
	send_request(s, path,
		     (struct bulk_request){.method = "POST",
					   .content_type = body.content_type,
					   .head = body.head,
					   .source = s->file,
					   .source_bytes = body.has_requests ? s->request_bytes : 0,
					   .tail = body.tail});
}

/* Escapes an id for a path segment or a query (RFC 3986, 2.3). */
static const char *escaped(struct batch_session *s, struct str id)
{
	struct buf out = BUF(INT32_MAX);

	for (size_t i = 0; i < id.n; i++) {
		const unsigned char c = (unsigned char)id.p[i];
		buf_printf(&out, isalnum(c) || (c && strchr("-._~", c)) ? "%c" : "%%%02X", c);
	}
	return arena_take(s->op.arena, &out).p;
}

static const char *path_of(struct batch_session *s, const char *collection, struct str id,
			   const char *suffix)
{
	return arena_printf(s->op.arena, "%s/%s%s", collection, escaped(s, id), suffix).p;
}

static void add_target(struct batch_session *s, const char *collection, struct str id,
		       const char *suffix)
{
	if (id.n > 0)
		s->op.target[s->op.n_targets++] = path_of(s, collection, id, suffix);
}

/* Returns whether the request has succeeded. For requests about one batch or file. */
static bool is_found(struct batch_session *s, const struct http_response *http)
{
	if (http->status == HTTP_NOT_FOUND)
		s->op.reply.status = BATCH_NOT_FOUND;
	return s->op.reply.status == BATCH_OK;
}

/* Returns the id of what was just created, or fails the operation. */
static struct str created_id(struct batch_session *s, const struct http_response *http)
{
	const struct str id = batch_read_id(s->op.arena, http->body, "id");

	if (!id.p)
		fail(s, arena_printf(s->op.arena, "HTTP %d without an id", http->status));
	return id;
}

/* --- creating --- */

void batch_begin(struct batch_session *s)
{
	open_file(s);
}

void batch_add(struct batch_session *s, struct str id, struct str body)
{
	struct buf line = BUF(INT32_MAX);

	if (s->file_error)
		return;
	if (s->request_bytes > 0)
		buf_puts(&line, s->format->separator);
	s->format->put_request(&(struct json_out){.buf = &line}, s->config.provider->batch_endpoint,
			       id, body);
	for (char *p = line.p; (p = strpbrk(p, "\r\n"));)
		*p = ' '; /* in JSON, a line break can only be whitespace */
	buf_puts(&line, s->format->terminator);
	check_file(s, fwrite(line.p, 1, line.n, s->file) == line.n);
	s->request_bytes += line.n;
	buf_release(&line);
}

static void on_uploaded(struct batch_session *s, enum sent sent, const struct http_response *http)
{
	if (s->op.reply.status == BATCH_OK)
		s->op.reply.info.input_file = created_id(s, http);
	else if (http->status == HTTP_CONTENT_TOO_LARGE)
		s->op.reply.status = BATCH_QUEUE_FULL;
}

void batch_upload(struct batch_session *s, struct str name)
{
	start_operation(s, on_uploaded);
	if (flush_file(s) && s->format->files)
		post(s, s->format->files, s->format->upload(s->op.arena, name));
}

static void on_files(struct batch_session *s, enum sent sent, const struct http_response *http)
{
	struct arena *a = s->op.arena;
	const struct str wanted = arena_printf(a, "%.*s.jsonl", STR_ARG(s->op.lookup.search.name));
	struct str files = raw_open(raw_get(http->body, "data"), "["), file;

	while (raw_next(&files, &file))
		if (str_eq(raw_string(a, raw_get(file, "filename")), wanted))
			s->op.reply.info.input_file = batch_read_id(a, file, "id");
	if (http->status == HTTP_NOT_FOUND || http->status == HTTP_METHOD_NOT_ALLOWED)
		s->op.reply = (struct batch_reply){.info.rejected_row = -1};
}

void batch_find_upload(struct batch_session *s, struct str name)
{
	start_operation(s, on_files);
	s->op.lookup.search.name = name;
	if (s->format->files)
		send_request(s,
			     arena_printf(s->op.arena, "%s?purpose=batch&limit=%d",
					  s->format->files, PAGE_BATCHES)
				     .p,
			     (struct bulk_request){.method = "GET"});
}

static void on_created(struct batch_session *s, enum sent sent, const struct http_response *http)
{
	struct batch_reply *reply = &s->op.reply;

	if (reply->status == BATCH_OK)
		reply->info.id = created_id(s, http);
	if (http->status >= HTTP_FIRST_REDIRECT)
		reply->status = batch_creation_error(s->op.arena, http);
	else if (!reply->info.id.p && (sent == SENT_WHOLE || sent == SENT_MAYBE))
		reply->status = BATCH_UNKNOWN;
}

void batch_create(struct batch_session *s, struct str name, struct str input_file)
{
	start_operation(s, on_created);
	s->op.reply.info.input_file = arena_str(s->op.arena, input_file);
	post(s, s->format->batches,
	     s->format->create(s->op.arena, s->config.provider->batch_endpoint, name, input_file));
}

static void request_page(struct batch_session *s)
{
	const struct str cursor = s->op.lookup.cursor;
	struct str path =
		arena_printf(s->op.arena, "%s?limit=%d", s->format->batches, PAGE_BATCHES);

	if (cursor.p)
		path = arena_printf(s->op.arena, "%s&%s=%s", path.p, s->format->cursor,
				    escaped(s, cursor));
	send_request(s, path.p, (struct bulk_request){.method = "GET"});
}

static void on_page(struct batch_session *s, enum sent sent, const struct http_response *http)
{
	struct operation *op = &s->op;

	if (op->reply.status != BATCH_OK)
		return;
	if (!batch_read_page(s->format, op->arena, http->body, &op->lookup))
		fail(s, STR_OF("the response is not a list of batches"));
	else if (op->lookup.cursor.p && ++op->n_pages == PAGES_MAX)
		fail(s, STR_OF("the list of batches does not end"));
	else if (op->lookup.cursor.p)
		request_page(s);
	else if (op->lookup.best.info.id.p)
		op->reply.info = op->lookup.best.info;
	else
		op->reply.status = BATCH_NOT_FOUND;
}

void batch_find(struct batch_session *s, const struct batch_search *search)
{
	start_operation(s, on_page);
	struct arena *a = s->op.arena;
	struct batch_search *copy = &s->op.lookup.search;
	struct str *other_id = arena_array(a, struct str, search->n_other);

	for (int i = 0; i < search->n_other; i++)
		other_id[i] = arena_str(a, search->other_id[i]);
	*copy = *search;
	copy->name = arena_str(a, search->name);
	copy->input_file = arena_str(a, search->input_file);
	copy->other_id = other_id;
	request_page(s);
}

/* --- collecting --- */

static void on_batch(struct batch_session *s, enum sent sent, const struct http_response *http)
{
	struct batch_object batch;

	if (!is_found(s, http))
		return;
	if (!raw_is_object(http->body) || !s->format->read_batch(s->op.arena, http->body, &batch)) {
		fail(s, STR_OF("the response does not describe a batch"));
		return;
	}
	s->op.reply.info = batch.info;
	s->op.reply.detail = batch.detail;
}

void batch_poll(struct batch_session *s, struct str id)
{
	start_operation(s, on_batch);
	send_request(s, path_of(s, s->format->batches, id, ""),
		     (struct bulk_request){.method = "GET"});
}

void batch_cancel(struct batch_session *s, struct str id)
{
	start_operation(s, on_batch);
	post(s, path_of(s, s->format->batches, id, "/cancel"), (struct batch_body){0});
}

/* Some servers leave out the last line break, so this adds it. Returns false if the last line is
 * cut, which HTTP does not reveal if the body ends with the connection. */
static bool end_last_line(struct batch_session *s)
{
	const off_t size = ftello(s->file);
	const size_t n = (size_t)MIN(size, LINE_BYTES_MAX);

	if (size < 0 || pread(fileno(s->file), s->line, n, size - (off_t)n) != (ssize_t)n)
		return false;
	const char *newline = memrchr(s->line, '\n', n);
	const struct str last = str_trim(
		str_sub((struct str){s->line, n}, newline ? (size_t)(newline - s->line) : 0, n));
	const bool is_whole = !newline && n == LINE_BYTES_MAX ? str_ends(last, STR_OF("}"))
							      : last.n == 0 || raw_is_object(last);

	if (is_whole)
		check_file(s, putc('\n', s->file) != EOF);
	return is_whole;
}

static void download_next(struct batch_session *s)
{
	const char *path = s->op.target[s->op.n_done++];

	if (flush_file(s) && path)
		send_request(s, path, (struct bulk_request){.method = "GET", .sink = s->file});
}

static void on_downloaded(struct batch_session *s, enum sent sent, const struct http_response *http)
{
	if (!flush_file(s) || !is_found(s, http))
		return;
	if (http->status != HTTP_OK) {
		describe_error(s, http);
	} else if (end_last_line(s)) {
		download_next(s);
	} else {
		s->op.reply.status = BATCH_NOT_FOUND;
		s->op.reply.detail = STR_OF("the results end in the middle of a line");
	}
}

void batch_download(struct batch_session *s, const struct batch_info *info)
{
	start_operation(s, on_downloaded);
	open_file(s);
	if (s->format->files) {
		add_target(s, s->format->files, info->result_file[0], "/content");
		add_target(s, s->format->files, info->result_file[1], "/content");
	} else { /* not results_url, which could send the key to another host */
		add_target(s, s->format->batches, info->id, "/results");
	}
	download_next(s);
}

bool batch_next_row(struct batch_session *s, struct arena *a, struct batch_row *row)
{
	size_t n = 0;
	bool is_cut = false;

	for (int c; s->file && (c = getc_unlocked(s->file)) != EOF;) {
		if (c == '\n') {
			if (batch_read_row(s->format, a, (struct str){s->line, n}, is_cut, row))
				return true;
			n = 0;
			is_cut = false;
			continue;
		}
		if (n == LINE_BYTES_MAX) {
			n -= LINE_END_BYTES;
			memcpy(s->line + n - LINE_END_BYTES, s->line + n, LINE_END_BYTES);
			is_cut = true;
		}
		s->line[n++] = (char)c;
	}
	return false;
}

static void delete_next(struct batch_session *s)
{
	const char *path = s->op.target[s->op.n_done++];

	if (path)
		send_request(s, path, (struct bulk_request){.method = "DELETE"});
}

/* A server that cannot delete at all, such as ogx in Anthropic's form, answers 405. */
static void on_deleted(struct batch_session *s, enum sent sent, const struct http_response *http)
{
	if (http->status == HTTP_NOT_FOUND || http->status == HTTP_METHOD_NOT_ALLOWED)
		s->op.reply = (struct batch_reply){.info.rejected_row = -1};
	if (s->op.reply.status == BATCH_OK)
		delete_next(s);
}

void batch_delete(struct batch_session *s, const struct batch_info *info)
{
	start_operation(s, on_deleted);
	if (s->format->files) {
		add_target(s, s->format->files, info->result_file[0], "");
		add_target(s, s->format->files, info->result_file[1], "");
		add_target(s, s->format->files, info->input_file, "");
	} else {
		add_target(s, s->format->batches, info->id, "");
	}
	delete_next(s);
}

/* --- the session --- */

enum status batch_session_new(const struct batch_session_config *config, struct batch_session **out,
			      struct err *err)
{
	const char *query = config->provider->path ? strchr(config->provider->path, '?') : NULL;
	const struct model model = {.api = config->api};
	struct provider base = *config->provider;
	struct arena *a = arena_new();
	struct endpoint endpoint;

	base.path = "";
	if (provider_endpoint(&base, a, &model, &endpoint, err) != ST_OK ||
	    endpoint_check(&endpoint, err) != ST_OK) {
		arena_free(a);
		return ST_INVALID;
	}
	struct batch_session *s = mem_new(struct batch_session);

	*s = (struct batch_session){.config = *config,
				    .format = config->api->batch,
				    .arena = a,
				    .endpoint = endpoint,
				    .base_url = endpoint.url,
				    .query = query ? query + 1 : NULL,
				    .timer = timer_new(client_reactor(config->client), on_timer, s),
				    .line = mem_must(malloc(LINE_BYTES_MAX))};
	*out = s;
	return ST_OK;
}

void batch_session_free(struct batch_session *s)
{
	if (!s)
		return;
	client_drop(s->op.transfer);
	timer_close(s->timer);
	if (s->file)
		fclose(s->file);
	arena_free(s->op.arena);
	arena_free(s->arena);
	free(s->line);
	free(s);
}
