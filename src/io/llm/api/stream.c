/*
 * io/llm/api/stream.c - parses server-sent events (WHATWG HTML, 9.2.6), and passes each event to
 * its API format, which collects the text and the few members that its response parser reads.
 *
 * stream_read() splits bytes into lines, on_line() joins lines into events, and on_event() folds
 * them. A stream is complete only if it has a finish reason and, where the format has one, a final
 * event: a proxy that gives up may well end the HTTP response in an orderly way.
 */
#include "io/llm/api/stream.h"

#include "parts.h"

enum { KEPT_MAX = 12, KEPT_BYTES_MAX = 16 << 10 };
/* An event wraps each token in a few lines and a few hundred bytes. The rest is for keep-alives. */
enum { STREAM_BYTES_FACTOR = 16, STREAM_LINES_DIVISOR = 2 };

struct stream {
	struct arena *arena; /* holds only this struct; pure code cannot call malloc() */
	const struct llm_api *api;
	size_t max_bytes;
	size_t n_bytes, n_lines; /* that were read */

	struct buf line, data; /* the incomplete line and event */
	bool is_after_cr;      /* the last line ended in CR, so an LF may follow */
	bool is_error_event;   /* the event's name is "error" */
	struct buf other;      /* lines that belong to no event */
	bool has_events;

	struct buf text[N_STREAM_TEXTS], finish_reason;
	struct {
		const char *key;
		struct buf json;
	} kept[KEPT_MAX];
	bool has_last_event;
	int64_t n_calls, call_index; /* of tool calls */

	struct buf body; /* before stream_end(), not empty only if the stream has failed */
};

/* ---- for the formats ---- */

static struct buf *kept_json(struct stream *s, const char *key)
{
	for (int i = 0; i < KEPT_MAX; i++) {
		if (!s->kept[i].key)
			s->kept[i].key = key;
		if (strcmp(s->kept[i].key, key) == 0)
			return &s->kept[i].json;
	}
	BUG("a stream cannot keep the member %s", key);
}

void stream_keep(struct stream *s, const struct json *object, const char *const *keys)
{
	for (; *keys; keys++) {
		const struct json *value = json_get(object, *keys);

		if (json_kind(value) == JSON_NULL ||
		    (json_kind(value) == JSON_STRING && json_str(value).n == 0))
			continue;
		buf_clear(kept_json(s, *keys));
		json_print(value, kept_json(s, *keys));
	}
}

void stream_put_kept(struct stream *s, struct json_out *o, const char *const *keys)
{
	for (; *keys; keys++) {
		const struct buf *json = kept_json(s, *keys);

		o->buf->full |= json->full;
		if (json->n > 0)
			json_put_raw(o, *keys, buf_view(json));
	}
}

/* Some gateways announce a normal finish too early, or add one after the real reason. */
static bool may_continue(const struct stream *s)
{
	return s->finish_reason.n == 0 ||
	       str_is(buf_view(&s->finish_reason), s->api->stream.normal_finish);
}

void stream_append(struct stream *s, enum stream_text which, const struct json *object,
		   const char *key)
{
	struct str text;

	if (!json_get_str(object, key, &text) || text.n == 0)
		return;
	buf_str(&s->text[which], text);
	if (may_continue(s))
		buf_clear(&s->finish_reason);
}

void stream_append_parts(struct stream *s, const struct json *parts,
			 bool (*is_text)(const struct json *part))
{
	for (size_t i = 0; json_kind(parts) == JSON_ARRAY && i < json_size(parts); i++)
		if (is_text(json_item(parts, i)))
			stream_append(s, STREAM_ANSWER, json_item(parts, i), "text");
}

void stream_append_call(struct stream *s, int64_t index, const struct json *call, const char *key)
{
	if (json_kind(call) != JSON_OBJECT)
		return;

	struct arena *scratch = arena_new();

	if (s->n_calls == 0 || index != s->call_index || index == STREAM_NEW_CALL)
		s->n_calls++;
	s->call_index = index;
	buf_str(&s->text[STREAM_CALL], tool_call_text(scratch, json_get(call, key)));
	if (s->n_calls > 1)
		buf_clear(&s->text[STREAM_CALL]);
	arena_free(scratch);
}

void stream_put_call(const struct stream *s, struct json_out *o, const char *name, const char *key)
{
	if (!s->text[STREAM_CALL].n)
		return;
	json_open(o, name, '{');
	json_put_str(o, key, stream_text(s, STREAM_CALL));
	json_close(o, '}');
}

struct str stream_text(const struct stream *s, enum stream_text which)
{
	return buf_view(&s->text[which]);
}

void stream_finish(struct stream *s, const struct json *object, const char *key)
{
	struct str reason;

	if (!json_get_str(object, key, &reason) || reason.n == 0 || !may_continue(s))
		return;
	buf_clear(&s->finish_reason);
	buf_str(&s->finish_reason, reason);
	if (finish_is_safety_stop(reason)) /* a filter may close the stream at once */
		stream_may_end(s);
}

void stream_may_end(struct stream *s)
{
	s->has_last_event |= s->finish_reason.n > 0;
}

/* ---- events ---- */

#define ERROR_BODY(code, message) "{\"error\":{\"code\":\"" code "\",\"message\":\"" message "\"}}"
#define NOT_JSON ERROR_BODY("stream_invalid", "an event is not a JSON object")
#define ERROR_EVENT ERROR_BODY("stream_interrupted", "the server sent an error event")
#define ENDED_EARLY ERROR_BODY("stream_interrupted", "the stream ended before the response did")

static void fail(struct stream *s, const char *body)
{
	buf_clear(&s->body);
	buf_puts(&s->body, body);
}

/* Only a model that has written too much would do so again; see `stream_too_long` in error.c. */
static void fail_at_limit(struct stream *s, const char *what, size_t limit, const char *unit)
{
	/* A gateway may send the whole response as one event, or without any. */
	const struct str line = buf_view(&s->line);
	bool is_from_model =
		(s->line.full && (str_starts(line, "data:") || str_starts(line, "{"))) ||
		str_starts(str_trim(buf_view(&s->other)), "{");

	for (int i = 0; i < N_STREAM_TEXTS; i++)
		is_from_model |= s->text[i].n > 0;
	buf_clear(&s->body);
	buf_printf(&s->body, ERROR_BODY("%s", OVER_LIMIT),
		   is_from_model ? "stream_too_long" : "stream_invalid", what, limit, unit);
}

static void check_limits(struct stream *s)
{
	if (s->line.full || s->data.full || s->other.full || s->text[STREAM_ANSWER].full ||
	    s->text[STREAM_REFUSAL].full || s->text[STREAM_CALL].full)
		fail_at_limit(s, "response", s->max_bytes, "bytes");
	else if (s->n_bytes > s->max_bytes * STREAM_BYTES_FACTOR)
		fail_at_limit(s, "stream", s->max_bytes * STREAM_BYTES_FACTOR, "bytes");
	else if (s->n_lines > s->max_bytes / STREAM_LINES_DIVISOR)
		fail_at_limit(s, "stream", s->max_bytes / STREAM_LINES_DIVISOR, "lines");
}

static void on_event(struct stream *s, struct str data)
{
	const char *last = s->api->stream.last_event;
	struct json *event = nullptr;
	struct str type = data;
	struct err err;
	const bool is_object =
		json_read_exact(data, &event, &err) == JSON_OK && json_kind(event) == JSON_OBJECT;

	(void)json_get_str(event, "type", &type);
	if (response_is_error(event)) {
		buf_str(&s->body, data);
	} else if (s->is_error_event) {
		fail(s, ERROR_EVENT);
	} else if (last && str_is(type, last)) {
		s->has_last_event = true;
	} else if (is_object) {
		s->api->stream.fold(s, event);
		s->has_events = true;
	} else {
		fail(s, NOT_JSON);
	}
	json_free(event);
}

static void on_line(struct stream *s, struct str line)
{
	static const char *const unused_fields[] = {"" /* a comment */, "id", "retry", nullptr};
	struct str value = line, name;

	str_part(&value, ":", &name);
	if (line.n == 0) {
		const struct str data = str_trim(buf_view(&s->data));

		if (data.n > 0)
			on_event(s, data);
		else if (s->is_error_event)
			fail(s, ERROR_EVENT);
		buf_clear(&s->data);
	} else if (str_is(name, "data")) {
		buf_str(&s->data, value);
		buf_putc(&s->data, '\n');
	} else if (str_is(name, "error") && str_starts(str_trim(value), "{")) { /* llama.cpp */
		buf_printf(&s->data, "{\"error\":%.*s}", STR_ARG(value));
	} else if (str_is(name, "event")) {
		s->is_error_event = str_is(str_trim(value), "error");
	} else if (str_among(name, unused_fields) < 0) {
		buf_str(&s->other, line);
		buf_putc(&s->other, '\n');
	}
}

bool stream_read(struct stream *s, struct str bytes)
{
	for (size_t i = 0; i < bytes.n && s->body.n == 0; i++) {
		const char c = bytes.p[i];

		if (c != '\r' && c != '\n') {
			buf_putc(&s->line, c);
		} else if (c == '\r' || !s->is_after_cr) {
			on_line(s, buf_view(&s->line));
			buf_clear(&s->line);
			s->n_lines++;
		}
		s->is_after_cr = c == '\r';
		s->n_bytes++;
		check_limits(s);
	}
	return s->body.n == 0;
}

/* Writes the body of a stream that has not failed so far. Returns false if it fails now. */
static bool write_body(struct stream *s, const struct http_response *http)
{
	const struct str other = str_trim(buf_view(&s->other));
	const bool is_complete = http->whole && s->finish_reason.n > 0 &&
				 (s->has_last_event || !s->api->stream.last_event);

	if (!s->has_events && (other.n > 0 || http->status != HTTP_OK)) {
		buf_str(&s->body, other);
		return true;
	}
	if (str_starts(other, "{") || str_starts(other, "[")) { /* Gemini: an error without data: */
		buf_str(&s->body, other);
		return false;
	}
	if (!is_complete) {
		fail(s, ENDED_EARLY);
		return false;
	}
	s->api->stream.write(s, buf_view(&s->finish_reason), &(struct json_out){.buf = &s->body});
	if (s->body.full)
		fail_at_limit(s, "response", s->max_bytes, "bytes");
	return true;
}

void stream_end(struct stream *s, struct http_response *http)
{
	/* The last line may lack its end. A truncated event is not JSON, so it fails. */
	if (http->whole)
		(void)stream_read(s, STR_OF("\n\n"));
	if (s->body.n > 0)
		http->whole = !s->has_events;
	else if (!write_body(s, http))
		http->whole = false;
	http->body = buf_view(&s->body);
}

/* ---- lifetime ---- */

struct stream *stream_new(const struct llm_api *api, size_t max_bytes)
{
	struct arena *arena = arena_new();
	struct stream *s = arena_alloc(arena, sizeof(*s));
	const struct buf empty = BUF(max_bytes);

	s->arena = arena;
	s->api = api;
	s->max_bytes = max_bytes;
	s->line = s->data = s->other = s->finish_reason = s->body = empty;
	s->text[STREAM_ANSWER] = s->text[STREAM_REFUSAL] = s->text[STREAM_CALL] = empty;
	for (int i = 0; i < KEPT_MAX; i++)
		s->kept[i].json = (struct buf)BUF(KEPT_BYTES_MAX);
	return s;
}

void stream_free(struct stream *s)
{
	if (!s)
		return;
	buf_release(&s->line);
	buf_release(&s->data);
	buf_release(&s->other);
	buf_release(&s->finish_reason);
	buf_release(&s->body);
	for (int i = 0; i < N_STREAM_TEXTS; i++)
		buf_release(&s->text[i]);
	for (int i = 0; i < KEPT_MAX; i++)
		buf_release(&s->kept[i].json);
	arena_free(s->arena);
}
