/*
 * ui/passages.c - quotes the parts of a text that were changed or flagged, so that the history of a
 * long document is as short as that of an email.
 */
#include "passages.h"

#include "check/text/excerpt.h"

enum { CONTEXT_BYTES = 60, BEGINNING_BYTES = 240, LONG_BYTES = 2000 };

struct quote {
	struct ui_request *req;
	size_t n_bytes;
	bool is_abridged;
};

static struct quote open_quote(struct ui_request *req, const char *key)
{
	json_open(&req->data, key, '{');
	json_open(&req->data, "runs", '[');
	return (struct quote){.req = req};
}

static void close_quote(const struct quote *q)
{
	json_close(&q->req->data, ']');
	json_put_bool(&q->req->data, "is_long", q->n_bytes > LONG_BYTES);
	json_put_bool(&q->req->data, "is_abridged", q->is_abridged);
	json_close(&q->req->data, '}');
}

static void put_run(struct quote *q, const char *kind, struct str text, const struct json *mark)
{
	json_open(&q->req->data, NULL, '{');
	request_put(q->req, "kind", kind);
	json_put_str(&q->req->data, "run", text);
	request_put_json(q->req, "mark", mark);
	json_close(&q->req->data, '}');
	q->n_bytes += text.n;
}

/* Quotes only the ends of @text that touch a passage. */
static void put_context(struct quote *q, struct str text, bool follows, bool precedes)
{
	const struct str head = excerpt_start(text, follows ? CONTEXT_BYTES : 0);
	const struct str tail = excerpt_end(text, precedes ? CONTEXT_BYTES : 0);
	const char *gap = !follows ? "… " : !precedes ? " …" : " …\n… ";

	if (head.n + tail.n + CONTEXT_BYTES / 2 >= text.n) {
		put_run(q, "kept", text, NULL);
		return;
	}
	put_run(q, "kept", arena_printf(q->req->a, "%.*s%s%.*s", STR_ARG(head), gap, STR_ARG(tail)),
		NULL);
	q->is_abridged = true;
}

void passages_put_changes(struct ui_request *req, const char *key, struct str before,
			  struct str after)
{
	int n;

	if (!before.p || !after.p || str_eq(before, after)) {
		json_put_null(&req->data, key);
		return;
	}
	const struct diff *run = diff_phrases(req->a, before, after, &n);
	struct quote q = open_quote(req, key);

	for (int i = 0; i < n; i++) {
		if (run[i].kind == DIFF_KEPT)
			put_context(&q, run[i].text, i > 0, i < n - 1);
		else
			put_run(&q, run[i].kind == DIFF_DELETED ? "deleted" : "inserted",
				run[i].text, NULL);
	}
	close_quote(&q);
}

/* Takes up to @n bytes from *rest, without splitting a character. */
static struct str take(struct str *rest, int64_t n)
{
	const struct str taken = str_cut(*rest, n > 0 ? (size_t)n : 0);

	*rest = str_sub(*rest, taken.n, rest->n);
	return taken;
}

/* Where marks overlap, the later one begins at the end of the earlier one. */
void passages_put_marks(struct ui_request *req, const char *key, struct str text,
			const struct json *marks, bool may_abridge)
{
	struct quote q = open_quote(req, key);
	struct str rest = text;

	for (size_t i = 0; i < json_size(marks); i++) {
		const struct json *mark = json_item(marks, i);
		const int64_t at = member_int(mark, "at"), end = at + member_int(mark, "length");
		const struct str between = take(&rest, at - (int64_t)(text.n - rest.n));

		if (may_abridge)
			put_context(&q, between, i > 0, true);
		else
			put_run(&q, "kept", between, NULL);
		put_run(&q, "flagged", take(&rest, end - (int64_t)(text.n - rest.n)), mark);
	}
	if (may_abridge && json_size(marks)) {
		put_context(&q, rest, true, false);
	} else if (may_abridge && rest.n > BEGINNING_BYTES) {
		put_run(&q, "kept", take(&rest, BEGINNING_BYTES), NULL);
		put_run(&q, "kept", STR_OF("…"), NULL);
		q.is_abridged = true;
	} else {
		put_run(&q, "kept", rest, NULL);
	}
	close_quote(&q);
}
