/*
 * io/llm/batch.c - runs the operations of a batch API, each as a series of HTTP requests.
 *
 *  1. A public function calls start_operation() with the function that reads its responses, and
 *     sends the first request.
 *  2. on_transfer() describes a failure in the reply, and calls that function. The function
 *     completes the reply, or sends the next request.
 *  3. When no request is in flight, on_timer() delivers the reply. So the owner's callback never
 *     runs inside one of our functions, even if the operation needs no request.
 *
 * An operation fails on an HTTP error, a lost connection, a missing key or a full disk. Only after
 * a creation does it matter whether the provider may have acted anyway; see on_created().
 */
#include "base/core/memory.h"
#include "base/text/text.h"
#include "bulk.h"
#include "io/llm/api/batch_format.h"
#include "io/llm/api/parts.h"
#include "io/llm/credential.h"
#include "spool.h"

#include <sys/param.h>

enum { PAGE_ITEMS = 100, PAGES_MAX = 500, TARGETS_MAX = 3 };

static const struct batch_reply EMPTY_REPLY = {.status = BATCH_OK, .info.rejected_row = -1};

/* Reads the response to a request; its status is 0 if there is none. The reply already describes
 * a failure, and is BATCH_OK otherwise. */
typedef void response_fn(struct batch_session *, const struct http_response *http);

struct batch_session {
	struct batch_session_config config;
	const struct batch_format *format;
	struct arena *arena;
	struct endpoint endpoint; /* its URL changes with each request */
	const char *base_url;
	const char *query; /* from the provider's path, without the "?"; NULL: none */
	struct timer *timer;
	struct spool spool; /* holds the requests or the results */

	struct operation {
		struct arena *arena;
		response_fn *on_response;
		struct transfer *transfer;
		int key_no;
		enum sent sent; /* how far the last request got */
		struct batch_reply reply;
		struct batch_lookup lookup;
		int n_pages;
		const char *target[TARGETS_MAX + 1]; /* the paths to download or delete */
		int n_targets, n_done;
	} op;
};

/* ---- operations and their requests ---- */

static void fail(struct batch_session *s, struct str detail)
{
	s->op.reply.status = BATCH_FAILED;
	s->op.reply.detail = detail;
}

/* Fails the operation unless everything was written. */
static bool flush_file(struct batch_session *s)
{
	if (spool_flush(&s->spool))
		return true;
	fail(s, arena_printf(s->op.arena, "cannot write a temporary file in %s: %s",
			     s->config.directory, strerror(s->spool.error)));
	return false;
}

static response_fn on_downloaded;

static void on_timer(void *owner)
{
	struct batch_session *s = owner;
	const struct operation op = s->op;

	if (op.transfer)
		return;
	if (op.on_response == on_downloaded)
		spool_rewind(&s->spool);
	s->op = (struct operation){0};
	s->config.done(s->config.owner, &op.reply);
	arena_free(op.arena);
}

static void start_operation(struct batch_session *s, response_fn *on_response)
{
	if (s->op.arena)
		BUG("the batch session is busy");
	s->op = (struct operation){
		.arena = arena_new(), .on_response = on_response, .reply = EMPTY_REPLY};
	timer_start(s->timer, 0, 0);
}

/* These two statuses, and often their codes, usually have other causes. */
static bool is_out_of_credit(struct arena *a, const struct http_response *http)
{
	struct response response = {0};

	if (http->status != HTTP_TOO_MANY_REQUESTS && http->status != HTTP_BAD_REQUEST)
		return false;
	struct json *root = json_or_null(http->body);

	response_read_error(a, root, http, str_c(nullptr), &response);
	json_free(root);
	return response.class == RESPONSE_credentials;
}

struct str batch_describe_error(struct arena *a, const struct http_response *http)
{
	const struct str code = batch_error_code(a, http->body);
	const char *advice = is_out_of_credit(a, http) ? "; check the account and its credit" : "";

	return code.p ? arena_printf(a, "HTTP %d: %s%s", http->status, code.p, advice)
		      : arena_printf(a, "HTTP %d", http->status);
}

static void describe_error(struct batch_session *s, const struct http_response *http)
{
	fail(s, batch_describe_error(s->op.arena, http));
	if (http->status == HTTP_UNAUTHORIZED)
		(void)credential_rejected(s->config.credential, s->op.key_no);
}

static void on_transfer(void *owner, enum sent sent, const struct http_response *http,
			int64_t latency_ms, const char *why)
{
	struct batch_session *s = owner;
	struct batch_reply *reply = &s->op.reply;

	s->op.transfer = nullptr;
	s->op.sent = sent;
	if (sent == SENT_WHOLE && http->status >= HTTP_FIRST_REDIRECT)
		describe_error(s, http);
	else if (sent != SENT_WHOLE || !http->whole)
		fail(s, arena_str(s->op.arena, str_c(why)));
	s->op.on_response(s, http);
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

static void get(struct batch_session *s, const char *path)
{
	send_request(s, path, (struct bulk_request){.method = "GET"});
}

static void post(struct batch_session *s, const char *path, struct batch_body body)
{
	if (body.has_requests && !flush_file(s))
		return;
	send_request(s, path,
		     (struct bulk_request){.method = "POST",
					   .content_type = body.content_type,
					   .head = body.head,
					   .source = s->spool.file,
					   .source_bytes = body.has_requests ? s->spool.n_bytes : 0,
					   .tail = body.tail});
}

static const char *path_of(struct batch_session *s, const char *collection, struct str id,
			   const char *suffix)
{
	return arena_printf(s->op.arena, "%s/%s%s", collection,
			    text_percent_encode(s->op.arena, id, "").p, suffix)
		.p;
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

/* Not every server can list or delete files; ogx in Anthropic's form answers 405. */
static void ignore_if_absent(struct batch_session *s, const struct http_response *http)
{
	if (http->status == HTTP_NOT_FOUND || http->status == HTTP_METHOD_NOT_ALLOWED)
		s->op.reply = EMPTY_REPLY;
}

/* Returns the id of what was just created, or fails the operation. */
static struct str created_id(struct batch_session *s, const struct http_response *http)
{
	const struct str id = batch_read_id(s->op.arena, http->body, "id");

	if (!id.p)
		fail(s, arena_printf(s->op.arena, "HTTP %d without an id", http->status));
	return id;
}

/* ---- creating ---- */

void batch_begin(struct batch_session *s)
{
	spool_open(&s->spool, s->config.directory);
}

void batch_add(struct batch_session *s, struct str id, struct str body)
{
	struct buf line = BUF(INT32_MAX);

	if (s->spool.n_bytes > 0)
		buf_puts(&line, s->format->separator);
	s->format->put_request(&(struct json_out){.buf = &line}, s->config.provider->batch_endpoint,
			       id, body);
	for (char *p = line.p; (p = strpbrk(p, "\r\n"));)
		*p = ' '; /* in JSON, a line break can only be whitespace */
	buf_puts(&line, s->format->terminator);
	spool_write(&s->spool, buf_view(&line));
	buf_release(&line);
}

int64_t batch_max_output_tokens(struct str body)
{
	return MAX(raw_count(body, "max_completion_tokens"), raw_count(body, "max_tokens"));
}

static void on_uploaded(struct batch_session *s, const struct http_response *http)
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

/* Whether a smaller batch cannot help against this 429: the account is out of credit, or the
 * provider has files, and then a full queue has a code of its own. */
static bool is_account_limit(struct batch_session *s, const struct http_response *http)
{
	if (http->status != HTTP_TOO_MANY_REQUESTS)
		return false;
	if (s->format->files)
		return !batch_is_queue_full(batch_error_code(s->op.arena, http->body));
	return is_out_of_credit(s->op.arena, http);
}

static void on_created(struct batch_session *s, const struct http_response *http)
{
	const bool may_have_arrived = s->op.sent == SENT_WHOLE || s->op.sent == SENT_MAYBE;
	struct batch_reply *reply = &s->op.reply;

	if (reply->status == BATCH_OK)
		reply->info.id = created_id(s, http);
	if (http->status >= HTTP_FIRST_REDIRECT)
		reply->status = is_account_limit(s, http) ? BATCH_FAILED
							  : batch_creation_error(s->op.arena, http);
	else if (!reply->info.id.p && may_have_arrived)
		reply->status = BATCH_UNKNOWN;
}

void batch_create(struct batch_session *s, struct str name, struct str input_file)
{
	start_operation(s, on_created);
	s->op.reply.info.input_file = arena_str(s->op.arena, input_file);
	post(s, s->format->batches,
	     s->format->create(s->op.arena, s->config.provider->batch_endpoint, name, input_file));
}

/* ---- finding what was created, after a lost response ---- */

static void on_files(struct batch_session *s, const struct http_response *http)
{
	struct arena *a = s->op.arena;
	const struct str wanted = arena_printf(a, "%.*s.jsonl", STR_ARG(s->op.lookup.search.name));
	struct str files = raw_open(raw_get(http->body, "data"), "["), file;

	while (raw_next(&files, &file))
		if (str_eq(raw_string(a, raw_get(file, "filename")), wanted))
			s->op.reply.info.input_file = batch_read_id(a, file, "id");
	ignore_if_absent(s, http);
}

void batch_find_upload(struct batch_session *s, struct str name)
{
	const char *files = s->format->files;

	start_operation(s, on_files);
	s->op.lookup.search.name = name;
	if (files)
		get(s, arena_printf(s->op.arena, "%s?purpose=batch&limit=%d", files, PAGE_ITEMS).p);
}

static void request_page(struct batch_session *s)
{
	const struct str cursor = s->op.lookup.cursor;
	struct str path = arena_printf(s->op.arena, "%s?limit=%d", s->format->batches, PAGE_ITEMS);

	if (cursor.p)
		path = arena_printf(s->op.arena, "%s&%s=%s", path.p, s->format->cursor,
				    text_percent_encode(s->op.arena, cursor, "").p);
	get(s, path.p);
}

static void on_page(struct batch_session *s, const struct http_response *http)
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

/* ---- collecting ---- */

static void on_batch(struct batch_session *s, const struct http_response *http)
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
	get(s, path_of(s, s->format->batches, id, ""));
}

void batch_cancel(struct batch_session *s, struct str id)
{
	start_operation(s, on_batch);
	post(s, path_of(s, s->format->batches, id, "/cancel"), (struct batch_body){0});
}

static void download_next(struct batch_session *s)
{
	const char *path = s->op.target[s->op.n_done++];

	if (flush_file(s) && path)
		send_request(s, path,
			     (struct bulk_request){.method = "GET", .sink = s->spool.file});
}

static void on_downloaded(struct batch_session *s, const struct http_response *http)
{
	if (!flush_file(s) || !is_found(s, http))
		return;
	if (http->status != HTTP_OK) {
		describe_error(s, http);
	} else if (spool_end_line(&s->spool)) {
		download_next(s);
	} else {
		s->op.reply.status = BATCH_NOT_FOUND;
		s->op.reply.detail = STR_OF("the results end in the middle of a line");
	}
}

void batch_download(struct batch_session *s, const struct batch_info *info)
{
	start_operation(s, on_downloaded);
	spool_open(&s->spool, s->config.directory);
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
	struct str line;
	bool is_cut;

	while (spool_read_line(&s->spool, &line, &is_cut))
		if (batch_read_row(s->format, a, line, is_cut, row))
			return true;
	return false;
}

/* ---- deleting ---- */

static void delete_next(struct batch_session *s)
{
	const char *path = s->op.target[s->op.n_done++];

	if (path)
		send_request(s, path, (struct bulk_request){.method = "DELETE"});
}

static void on_deleted(struct batch_session *s, const struct http_response *http)
{
	ignore_if_absent(s, http);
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

/* ---- the session ---- */

enum status batch_session_new(const struct batch_session_config *config, struct batch_session **out,
			      struct err *err)
{
	const char *query = config->provider->path ? strchr(config->provider->path, '?') : nullptr;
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
				    .query = query ? query + 1 : nullptr,
				    .timer =
					    timer_new(client_reactor(config->client), on_timer, s)};
	*out = s;
	return ST_OK;
}

void batch_session_free(struct batch_session *s)
{
	if (!s)
		return;
	client_drop(s->op.transfer);
	timer_close(s->timer);
	spool_close(&s->spool);
	arena_free(s->op.arena);
	arena_free(s->arena);
	free(s);
}
