/*
 * io/otlp/answer.c - finds the receiver's explanation, and makes it safe to log.
 *
 * A success is an `ExportTraceServiceResponse`, and a failure should be a `google.rpc.Status`.
 * Proxies and some receivers answer in a form of their own, which is then quoted as it is.
 */
#include "answer.h"

#include "base/json/json.h"
#include "base/text/text.h"
#include "protobuf.h"

#include <sys/param.h>

enum { PARTIAL_SUCCESS = 1, REJECTED_SPANS = 1, ERROR_MESSAGE = 2, STATUS_MESSAGE = 2 };
enum { READ_BYTES = 1000, SHOWN_BYTES = 200 };
enum { SECRET_BYTES_MIN = 4, SECRET_PART_BYTES = 8 };

static struct otlp_answer read_protobuf(struct str body, bool is_success)
{
	const struct str partial = protobuf_find(body, PARTIAL_SUCCESS).content;
	const struct str message = protobuf_find(body, STATUS_MESSAGE).content;

	if (!is_success)
		return (struct otlp_answer){.explanation = message.p ? message : body};
	return (struct otlp_answer){MAX((int64_t)protobuf_find(partial, REJECTED_SPANS).integer, 0),
				    protobuf_find(partial, ERROR_MESSAGE).content};
}

static struct otlp_answer read_json(struct arena *a, const struct json *body, bool is_success)
{
	const struct json *partial = json_get(body, "partialSuccess");
	struct otlp_answer answer = {};
	struct str digits;

	if (!is_success) {
		if (!json_get_str(body, "message", &answer.explanation))
			answer.explanation = json_text(a, body);
		return answer;
	}
	if (!json_get_str(partial, "rejectedSpans", &digits) ||
	    !str_to_int(digits, 0, INT64_MAX, &answer.n_rejected))
		json_get_int(partial, "rejectedSpans", 0, INT64_MAX, &answer.n_rejected);
	json_get_str(partial, "errorMessage", &answer.explanation);
	return answer;
}

/* Replaces @secret with asterisks, also where only a part of it is quoted. */
static void mask(struct str text, struct str secret, char *masked)
{
	const size_t n = MIN(secret.n, SECRET_PART_BYTES);

	for (size_t at = 0; n >= SECRET_BYTES_MIN && at + n <= text.n; at++)
		if (str_find(secret, str_sub(text, at, n), 0) >= 0)
			memset(masked + at, '*', n);
}

/* Returns what lies between the first @before and the next of the characters in @after. */
static struct str between(const char *text, const char *before, const char *after)
{
	const char *found = strstr(text, before);
	const char *start = found ? found + strlen(before) : "";

	return (struct str){start, strcspn(start, after)};
}

/* A receiver that refuses a credential may quote it. @text is NUL-terminated. */
static struct str without_secrets(struct arena *a, const struct endpoint *e, struct str text)
{
	char *masked = memcpy(arena_alloc(a, text.n + 1), text.p, text.n);

	for (const char *const *header = e->header; *header; header++)
		mask(text, str_c(strrchr(*header, ' ') + 1), masked); /* after "Name: Bearer " */
	mask(text, between(e->url, "?", "#"), masked);
	if (strchr(e->url, '@')) {
		mask(text, between(strstr(e->url, "//"), ":", "@"), masked);
		mask(text, between(e->url, "//", "@"), masked);
		mask(text, between(text.p, "Basic ", " \""), masked); /* as libcurl sends a login */
	}
	return (struct str){masked, text.n};
}

static struct str shown(struct arena *a, const struct endpoint *endpoint, struct str raw)
{
	const struct str text = str_cut(raw, READ_BYTES);
	struct buf line = BUF(READ_BYTES);

	if (!text_is_utf8(text))
		return STR_OF("");
	for (size_t at = 0; at < text.n;) {
		const int32_t c = text_next(text, &at);

		if (!text_is_space(c) && !text_is_unprintable(c))
			text_put(&line, c);
		else if (line.n && line.p[line.n - 1] != ' ')
			buf_putc(&line, ' ');
	}
	/* A mask may cover half of a character. */
	const struct str all =
		text_to_utf8(a, str_trim(without_secrets(a, endpoint, buf_view(&line))));

	buf_release(&line);
	return arena_printf(a, "%.*s%s", STR_ARG(str_cut(all, SHOWN_BYTES)),
			    all.n > SHOWN_BYTES ? "..." : "");
}

struct otlp_answer otlp_answer_read(struct arena *a, const struct endpoint *endpoint,
				    bool is_success, struct str body)
{
	struct json *json = nullptr;
	struct otlp_answer answer = json_read_untrusted(body, &json, nullptr) == JSON_OK
					    ? read_json(a, json, is_success)
					    : read_protobuf(body, is_success);

	answer.explanation = shown(a, endpoint, answer.explanation);
	json_free(json);
	return answer;
}
