/*
 * io/llm/api/anthropic_batch.c - Anthropic's Message Batches API.
 * The format is described at https://docs.claude.com/en/api/creating-message-batches.
 */
#include "batch_format.h"

#include "base/time/timestamp.h"

#include <sys/param.h>

static void put_request(struct json_out *o, const char *endpoint, struct str id, struct str body)
{
	json_open(o, nullptr, '{');
	json_put_str(o, "custom_id", id);
	json_put_raw(o, "params", body);
	json_close(o, '}');
}

static struct batch_body create_body(struct arena *a, const char *endpoint, struct str name,
				     struct str input_file)
{
	return (struct batch_body){.content_type = "application/json",
				   .head = STR("{\"requests\":["),
				   .has_requests = true,
				   .tail = STR("]}")};
}

static int64_t count_of(struct str object, const char *state)
{
	return MAX(raw_count(raw_get(object, "request_counts"), state), 0);
}

static bool read_batch(struct arena *a, struct str object, struct batch_object *out)
{
	static const char *const states[] = {"processing", "succeeded", "errored",
					     "canceled",   "expired",	nullptr};
	const struct str status = batch_read_code(a, object, "processing_status");

	*out = (struct batch_object){.info = {.id = batch_read_id(a, object, "id"),
					      .rejected_row = -1,
					      .n_succeeded = count_of(object, "succeeded")}};
	for (const char *const *state = states; *state; state++)
		out->n_rows += count_of(object, *state);
	if (!timestamp_read(batch_read_code(a, object, "created_at"), &out->created_ms))
		out->created_ms = -1;
	if (str_is(status, "canceling")) {
		out->info.phase = BATCH_CANCELING;
	} else if (str_is(status, "ended")) {
		out->info.phase = BATCH_ENDED;
		if (count_of(object, "expired") > 0)
			out->detail = STR_OF("expired");
		else if (count_of(object, "canceled") > 0)
			out->detail = STR_OF("canceled");
	}
	return out->info.id.p;
}

static void read_result(struct arena *a, struct str line, struct http_response *out)
{
	const struct str result = raw_get(line, "result"), error = raw_get(result, "error");
	const struct str type = batch_read_code(a, result, "type");

	if (str_is(type, "expired") || str_is(type, "canceled")) {
		out->status = 0;
	} else if (str_is(type, "errored")) {
		/* Anthropic nests a whole error response here, and ogx only its inner object. */
		out->body = raw_get(error, "error").p ? error : result;
		out->headers = batch_request_id(a, error);
		out->status = batch_status_of_code(batch_error_code(a, out->body));
	} else {
		out->body = raw_get(result, "message");
	}
}

const struct batch_format batch_format_anthropic = {
	.batches = "/messages/batches",
	.cursor = "after_id",
	.separator = ",",
	.terminator = "",
	.put_request = put_request,
	.create = create_body,
	.read_batch = read_batch,
	.read_result = read_result,
};
