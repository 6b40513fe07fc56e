/*
 * core/record/request.c - writes a model request together with the rows that record it.
 */
#include "core/record/request.h"

#include "core/loop/prompt.h"

enum { SOURCE_TEMPLATE, SOURCE_PROFILE, SOURCE_MESSAGE, SOURCE_FIRST_REQUEST };

/* A producer may escape characters that we do not, so its message may match in many short pieces.
 * Each request would then store the gaps between them again, whereas a text that is added whole
 * serves all later requests. */
enum { MESSAGE_MATCH_BYTES_MIN = 512 };
/* The requests of a reading grow in number with the message, so none may cost as much as that. */
enum { INDEXED_BYTES_MIN = 128 << 10, FIRST_REQUESTS = 2 };

/* ---- the log ---- */

static void add_source(struct request_log *log, struct delta_source source)
{
	if (log->n_sources == log->max_sources) {
		const struct delta_source *old = log->source;

		log->max_sources = 2 * (log->n_sources + SOURCE_FIRST_REQUEST);
		log->source = arena_array(log->arena, struct delta_source, log->max_sources);
		for (int i = 0; i < log->n_sources; i++)
			log->source[i] = old[i];
	}
	log->source[log->n_sources++] = source;
}

void request_log_init(struct request_log *log, struct arena *a, const struct job_row *job,
		      const struct profile *profile)
{
	struct delta_source message = {.bytes = arena_str(a, job->payload),
				       .min_match = MESSAGE_MATCH_BYTES_MIN};

	if (profile->long_sources == LONG_SOURCES_EXCERPT && message.bytes.n >= INDEXED_BYTES_MIN)
		message.index = delta_index_new(a, message.bytes);
	*log = (struct request_log){.arena = a, .job_no = job->job_no, .last.call_no = ROW_NULL};
	memcpy(log->salt, job->salt, SALT_BYTES);
	add_source(log, (struct delta_source){0}); /* each request has its own template */
	add_source(log, (struct delta_source){.bytes = profile->json});
	add_source(log, message);
}

void request_log_add(struct request_log *log, const struct request_row *row)
{
	log->last.call_no = row->call_no;
	log->last.additions = arena_str(log->arena, row->additions);
	log->last.ranges = arena_str(log->arena, row->ranges);
	memcpy(log->last.template_sha, row->template_sha, SHA_BYTES);
	add_source(log, (struct delta_source){.bytes = log->last.additions});
}

/* ---- a request ---- */

/* A template is never erased. So it is written without the user message and the output limit, which
 * are the only parts of a request that depend on a job's data. */
static struct shared_row make_template(struct arena *a, const struct outgoing_request *request)
{
	struct prompt shared = *request->prompt;
	struct buf body = BUF(REQUEST_BYTES_MAX);

	shared.user = (struct buf)BUF(1);
	request->model->api->request(request->model, &shared, 0, &body);

	struct shared_row row = {.body = arena_take(a, &body)};

	sha256(row.body, row.sha);
	return row;
}

/* Writes all that an API makes a template of. */
static void write_key(struct buf *key, const struct model *model, const struct prompt *prompt)
{
	const int64_t options[] = {prompt->want,
				   model->schema_mode,
				   model->temperature_milli,
				   model->max_output_tokens,
				   model->tier,
				   model->stream,
				   model->may_be_logged,
				   model->names_standard_tier};

	buf_put(key, options, sizeof(options));
	memo_put_field(key, str_c(model->api->name));
	memo_put_field(key, model->id);
	memo_put_field(key, model->max_tokens_field);
	memo_put_field(key, model->thinking);
	memo_put_field(key, model->extra_body);
	memo_put_field(key, buf_view(&prompt->schema));
	memo_put_field(key, buf_view(&prompt->system));
}

static struct shared_row template_of(struct arena *a, const struct outgoing_request *request)
{
	struct memo_value known;
	struct shared_row row;

	write_key(memo_key(request->templates), request->model, request->prompt);
	if (!memo_recall(request->templates, &known)) {
		row = make_template(a, request);
		memo_store(request->templates,
			   (struct memo_value){row.body, {(const char *)row.sha, SHA_BYTES}});
		return row;
	}
	row.body = arena_str(a, known.first);
	memcpy(row.sha, known.second.p, SHA_BYTES);
#ifdef DRAFTMILL_FAILPOINTS /* so every test of a worker proves that the memo's key is complete */
	if (!str_eq(make_template(a, request).body, row.body))
		BUG("a request's template depends on more than its key in the memo");
#endif
	return row;
}

/* Encodes @body as the job's request number @request_no. A reader's shares its instructions with
 * the first requests, and its part only with the last one, if that was for the same part. */
static struct delta encode(const struct request_log *log, int request_no, enum role role,
			   struct str body, const struct request_rows *rows)
{
	const int n = SOURCE_FIRST_REQUEST + request_no;
	struct delta_source *source = arena_array(rows->arena, struct delta_source, n);

	memcpy(source, log->source, (size_t)n * sizeof(*source));
	source[SOURCE_TEMPLATE].bytes = rows->template.body;
	for (int i = SOURCE_FIRST_REQUEST + FIRST_REQUESTS; role == ROLE_READER && i < n - 1; i++)
		source[i].is_skipped = true;
	return delta_encode(rows->arena, source, n, body);
}

static int n_requests(const struct request_log *log)
{
	return log->n_sources - SOURCE_FIRST_REQUEST;
}

/* Two bodies are equal if they have the same delta against the same sources. */
static bool repeats_last(const struct request_log *log, const struct call *call, struct str body,
			 const struct request_rows *rows)
{
	if (log->last.call_no != call->no ||
	    memcmp(log->last.template_sha, rows->template.sha, SHA_BYTES) != 0)
		return false;

	const struct delta delta = encode(log, n_requests(log) - 1, call->role, body, rows);

	return str_eq(delta.additions, log->last.additions) &&
	       str_eq(delta.ranges, log->last.ranges);
}

struct request_rows *request_write(const struct request_log *log,
				   const struct outgoing_request *request, struct buf *body)
{
	const struct call *call = request->call;
	struct arena *a = arena_new();
	struct request_rows *out = arena_alloc(a, sizeof(*out));

	request->model->api->request(request->model, request->prompt, call->max_output_tokens,
				     body);
	out->arena = a;
	out->template = template_of(a, request);
	if (repeats_last(log, call, buf_view(body), out)) {
		request_rows_free(out);
		return nullptr;
	}

	const struct delta delta = encode(log, n_requests(log), call->role, buf_view(body), out);

	out->row = (struct request_row){.job_no = log->job_no,
					.request_no = n_requests(log),
					.call_no = call->no,
					.step_no = request->step_no,
					.at_ms = request->at_ms,
					.role = str_c(role_names[call->role]),
					.model = request->model->id,
					.additions = delta.additions,
					.ranges = delta.ranges};
	memcpy(out->row.template_sha, out->template.sha, SHA_BYTES);
	row_seal(&request_table, &out->row, log->salt, out->row.seal);
	return out;
}

void request_rows_free(struct request_rows *rows)
{
	if (rows)
		arena_free(rows->arena);
}
