/*
 * io/llm/api/openai_batch.c - the Batch API of OpenAI and Azure OpenAI.
 * The format is described at https://platform.openai.com/docs/api-reference/batch.
 */
#include "batch_format.h"

#include "base/time/duration.h"

#include <sys/param.h>

/* Files that we fail to delete expire after 14 days, the shortest time that Azure accepts. */
enum { FILE_LIFETIME_S = 14 * DAY_S };

/* The file cannot contain the boundary, because each of its lines starts with a brace. */
#define BOUNDARY "draftmill-batch-boundary"
#define FORM_PART "--" BOUNDARY "\r\nContent-Disposition: form-data; name="

static struct str endpoint_or_default(const char *endpoint)
{
	return str_c(endpoint ? endpoint : "/v1/chat/completions");
}

static void put_request(struct json_out *o, const char *endpoint, struct str id, struct str body)
{
	json_open(o, nullptr, '{');
	json_put_str(o, "custom_id", id);
	json_put_str(o, "method", STR_OF("POST"));
	json_put_str(o, "url", endpoint_or_default(endpoint));
	json_put_raw(o, "body", body);
	json_close(o, '}');
}

static struct batch_body upload_body(struct arena *a, struct str name)
{
	struct buf head = BUF(INT32_MAX);

	buf_puts(&head, FORM_PART "\"purpose\"\r\n\r\nbatch\r\n");
	buf_puts(&head, FORM_PART "\"expires_after[anchor]\"\r\n\r\ncreated_at\r\n");
	buf_printf(&head, FORM_PART "\"expires_after[seconds]\"\r\n\r\n%d\r\n", FILE_LIFETIME_S);
	buf_printf(&head, FORM_PART "\"file\"; filename=\"%.*s.jsonl\"\r\n", STR_ARG(name));
	buf_puts(&head, "Content-Type: application/octet-stream\r\n\r\n");
	return (struct batch_body){.content_type = "multipart/form-data; boundary=" BOUNDARY,
				   .head = arena_take(a, &head),
				   .has_requests = true,
				   .tail = STR("\r\n--" BOUNDARY "--\r\n")};
}

static struct batch_body create_body(struct arena *a, const char *endpoint, struct str name,
				     struct str input_file)
{
	struct buf body = BUF(INT32_MAX);
	struct json_out o = {.buf = &body};

	json_open(&o, nullptr, '{');
	json_put_str(&o, "input_file_id", input_file);
	json_put_str(&o, "endpoint", endpoint_or_default(endpoint));
	json_put_str(&o, "completion_window", STR_OF("24h"));
	json_open(&o, "metadata", '{');
	json_put_str(&o, "draftmill", name);
	json_close(&o, '}');
	json_open(&o, "output_expires_after", '{');
	json_put_str(&o, "anchor", STR_OF("created_at"));
	json_put_int(&o, "seconds", FILE_LIFETIME_S);
	json_close(&o, '}');
	json_close(&o, '}');
	return (struct batch_body){.content_type = "application/json",
				   .head = arena_take(a, &body)};
}

/* Returns the lowest row that @errors name, or -1 if one of them is about the whole batch. */
static int64_t first_invalid_row(struct str errors)
{
	int64_t line = INT64_MAX; /* lines count from 1 */
	struct str error;

	while (raw_next(&errors, &error))
		line = MIN(line, MAX(raw_count(error, "line"), 0));
	return line == INT64_MAX ? -1 : line - 1;
}

/* A batch can also fail after some rows have run, and those are billed. */
static void read_failure(struct arena *a, struct str object, struct batch_object *out)
{
	const struct str errors = raw_open(raw_get(raw_get(object, "errors"), "data"), "[");
	struct str rest = errors, first;
	struct batch_info *info = &out->info;

	(void)raw_next(&rest, &first);
	const struct str code = batch_read_code(a, first, "code");

	out->detail = code.p ? arena_printf(a, "failed: %s", code.p) : STR_OF("failed");
	if (info->n_succeeded > 0 || info->result_file[0].p || info->result_file[1].p) {
		info->phase = BATCH_ENDED;
		return;
	}
	info->phase = BATCH_REJECTED;
	info->is_queue_full = batch_is_queue_full(code);
	if (!info->is_queue_full)
		info->rejected_row = first_invalid_row(errors);
}

static bool read_batch(struct arena *a, struct str object, struct batch_object *out)
{
	const struct str status = batch_read_code(a, object, "status");
	const struct str counts = raw_get(object, "request_counts");

	*out = (struct batch_object){
		.info = {.id = batch_read_id(a, object, "id"),
			 .input_file = batch_read_id(a, object, "input_file_id"),
			 .rejected_row = -1,
			 .n_succeeded = MAX(raw_count(counts, "completed"), 0),
			 .result_file = {batch_read_id(a, object, "output_file_id"),
					 batch_read_id(a, object, "error_file_id")}},
		.name = batch_read_id(a, raw_get(object, "metadata"), "draftmill"),
		.n_rows = raw_count(counts, "total"),
		.created_ms = raw_count(object, "created_at") * 1000};
	if (str_is(status, "failed")) {
		read_failure(a, object, out);
	} else if (str_is(status, "validating")) {
		out->info.phase = BATCH_VALIDATING;
	} else if (str_is(status, "cancelling")) {
		out->info.phase = BATCH_CANCELING;
	} else if (str_is(status, "completed")) {
		out->info.phase = BATCH_ENDED;
	} else if (str_is(status, "expired") || str_is(status, "cancelled")) {
		out->info.phase = BATCH_ENDED;
		out->detail = str_is(status, "expired") ? status : STR_OF("canceled");
	}
	return out->info.id.p;
}

static void read_result(struct arena *a, struct str line, struct http_response *out)
{
	const struct str response = raw_get(line, "response"), error = raw_get(line, "error");
	const struct str body = raw_get(response, "body");
	const struct str unquoted = raw_string(a, body); /* ogx sends the body as a string */
	const int64_t status = raw_count(response, "status_code");

	out->headers = batch_request_id(a, response);
	if (body.p)
		out->body = unquoted.p ? unquoted : body;
	else if (error.p)
		out->body = arena_printf(a, "{\"error\":%.*s}", STR_ARG(error));
	if (status == HTTP_OK)
		return;
	const struct str code = batch_error_code(a, error.p ? line : out->body);

	if (str_is(code, "batch_expired") || str_is(code, "batch_cancelled"))
		out->status = 0;
	else if (status > HTTP_OK && status < 600)
		out->status = (int)status;
	else if (error.p)
		out->status = batch_status_of_code(code);
}

const struct batch_format batch_format_openai = {
	.batches = "/batches",
	.files = "/files",
	.cursor = "after",
	.separator = "",
	.terminator = "\n",
	.put_request = put_request,
	.upload = upload_body,
	.create = create_body,
	.read_batch = read_batch,
	.read_result = read_result,
};
