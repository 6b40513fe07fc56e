/*
 * worker/watch/span.c - the JSON encoding of OTLP's message `Span`. IDs are in hex, enums are
 * numbers, and 64-bit integers are strings. A new field also needs a row in io/otlp/protobuf.c.
 */
#include "span.h"

#include "base/core/array.h"

#include <fnmatch.h>
#include <stdio.h>
#include <sys/param.h>

enum { KIND_INTERNAL = 1, KIND_CLIENT = 3, STATUS_ERROR = 2 };
enum { NAME_BYTES = 200, HOST_BYTES = 256 };

#define X(name, key, meaning) STR("{\"key\":\"" key "\",\"value\":{"),
static const struct str attribute_heads[] = {SPAN_ATTRIBUTES(X)};
#undef X

struct span_id span_id_of(const struct job_row *job, int64_t job_no, const char *kind, int64_t n)
{
	struct digest *digest = digest_begin(kind);
	uint8_t sha[SHA_BYTES];
	struct span_id id;

	digest_bytes(digest, job->span_seed);
	digest_int(digest, job_no);
	digest_int(digest, n);
	digest_end(digest, sha);
	hex_text(sha, SPAN_ID_BYTES, id.hex);
	return id;
}

/* ---- attributes ---- */

/* The names are those of OpenTelemetry's semantic conventions for generative AI. */
const char *span_provider_name(const char *base_url, const char *api)
{
	static const struct {
		const char *host, *name;
	} platforms[] = {
		{"*.openai.azure.*", "azure.ai.openai"},
		{"*.cognitiveservices.azure.*", "azure.ai.openai"},
		{"*.api.cognitive.microsoft.*", "azure.ai.openai"},
		{"*.ai.azure.*", "azure.ai.inference"},
		{"*bedrock-runtime*.amazonaws.com", "aws.bedrock"},
		{"*bedrock-*.api.aws", "aws.bedrock"},
		{"*aiplatform*.googleapis.com", "gcp.vertex_ai"},
		{"generativelanguage.googleapis.com", "gcp.gemini"},
	};
	const char *scheme_end = strstr(base_url, "://");
	const char *start = scheme_end ? scheme_end + strlen("://") : base_url;
	const char *login_end = memrchr(start, '@', strcspn(start, "/?#"));
	char host[HOST_BYTES];

	if (login_end)
		start = login_end + 1;
	snprintf(host, sizeof(host), "%.*s", (int)strcspn(start, ":/?#"), start);
	for (size_t i = 0; i < ARRAY_LEN(platforms); i++)
		if (fnmatch(platforms[i].host, host, FNM_CASEFOLD) == 0)
			return platforms[i].name;
	return strcmp(api, "gemini") == 0 ? "gcp.gen_ai" : api;
}

static void open_attribute(struct json_out *o, enum span_attribute attribute)
{
	json_put_raw(o, nullptr, attribute_heads[attribute]);
	o->comma = false;
}

static void close_attribute(struct json_out *o)
{
	json_close(o, '}');
	json_close(o, '}');
}

/* Writes the digits of @n and then @zeros, as a string. */
static void put_digits(struct json_out *o, const char *key, int64_t n, const char *zeros)
{
	json_put_raw(o, key, STR_OF("\""));
	buf_int(o->buf, n);
	buf_puts(o->buf, zeros);
	buf_putc(o->buf, '"');
}

void span_put_int(struct json_out *o, enum span_attribute attribute, int64_t n)
{
	if (n < 0)
		return;
	open_attribute(o, attribute);
	put_digits(o, "intValue", n, "");
	close_attribute(o);
}

void span_put_usd(struct json_out *o, enum span_attribute attribute, int64_t micro_usd)
{
	if (micro_usd < 0)
		return;
	open_attribute(o, attribute);
	json_put_usd(o, "doubleValue", micro_usd);
	close_attribute(o);
}

void span_put_str(struct json_out *o, enum span_attribute attribute, struct str text)
{
	if (!text.p)
		return;
	open_attribute(o, attribute);
	json_put_str(o, "stringValue", text);
	close_attribute(o);
}

void span_put_strs(struct json_out *o, enum span_attribute attribute, const struct str *text, int n)
{
	if (n == 0)
		return;
	open_attribute(o, attribute);
	json_open(o, "arrayValue", '{');
	json_open(o, "values", '[');
	for (int i = 0; i < n; i++) {
		json_open(o, nullptr, '{');
		json_put_str(o, "stringValue", text[i]);
		json_close(o, '}');
	}
	json_close(o, ']');
	json_close(o, '}');
	close_attribute(o);
}

/* ---- the span ---- */

void span_begin_json(struct json_out *o, const struct job_row *job, const struct span_head *head)
{
	char name[2 * NAME_BYTES];
	struct buf words = {.p = name, .cap = sizeof(name), .max = sizeof(name) - 1};

	buf_puts(&words, head->name);
	if (head->subject.n) {
		buf_putc(&words, ' ');
		buf_str(&words, str_cut(head->subject, NAME_BYTES));
	}
	buf_clear(o->buf);
	o->comma = false;
	json_open(o, nullptr, '{');
	json_put_str(o, "traceId", job->trace_id);
	json_put_str(o, "spanId", str_c(head->id.hex));
	if (head->parent.hex[0])
		json_put_str(o, "parentSpanId", str_c(head->parent.hex));
	json_put_str(o, "name", buf_view(&words));
	json_put_int(o, "kind", head->is_client ? KIND_CLIENT : KIND_INTERNAL);
	/* The two times may come from the clocks of different machines. */
	put_digits(o, "startTimeUnixNano", MIN(head->begin_ms, head->end_ms), "000000");
	put_digits(o, "endTimeUnixNano", head->end_ms, "000000");
	json_open(o, "attributes", '[');
	/* As a number, it would be rounded by viewers that are written in JavaScript. */
	open_attribute(o, ATTRIBUTE_job_no);
	put_digits(o, "stringValue", job->job_no, "");
	close_attribute(o);
}

void span_end_json(struct json_out *o, struct str error)
{
	span_put_str(o, ATTRIBUTE_error, error);
	json_close(o, ']');
	if (error.p) {
		json_open(o, "status", '{');
		json_put_int(o, "code", STATUS_ERROR);
		json_close(o, '}');
	}
	json_close(o, '}');
}
