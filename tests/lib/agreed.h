/*
 * tests/lib/agreed.h - builds model responses that follow the formats in loop/format.h. It shares
 * no code with the parsers. Results are allocated in the given arena.
 */
#ifndef TESTS_LIB_AGREED_H
#define TESTS_LIB_AGREED_H

#include "core/loop/step.h"

#include "loop_case.h"

/* A profile patch that disables schema mode for all models, so responses use delimiters. */
#define AGREED_DELIMITERS                                                                          \
	"{\"models\":{\"generator\":{\"schema_mode\":\"none\"},"                                   \
	"\"critic\":{\"schema_mode\":\"none\"},\"refiner\":{\"schema_mode\":\"none\"}}}"

/* Replaces each @placeholder in @text with @nonce. */
static inline struct str agreed_nonce(struct arena *a, struct str text, const char *placeholder,
				      struct nonce nonce)
{
	struct buf out = BUF(CASE_BYTES_MAX);
	struct str piece;

	while (str_part(&text, placeholder, &piece)) {
		buf_str(&out, piece);
		buf_puts(&out, text.p ? nonce.text : "");
	}
	return arena_take(a, &out);
}

static inline void agreed_put_delimited(struct buf *out, const struct call *c, struct str name,
					struct str text)
{
	buf_printf(out, "<%.*s-%s>%.*s</%.*s-%s>\n", STR_ARG(name), c->nonce.text, STR_ARG(text),
		   STR_ARG(name), c->nonce.text);
}

/* A draft whose parts are the members of the JSON object @parts. */
static inline struct str agreed_parts(struct arena *a, const struct call *c, struct str parts)
{
	struct buf out = BUF(CASE_BYTES_MAX);
	const struct json *value;
	struct str name;

	if (c->model->schema_mode != SCHEMA_MODE_NONE)
		return arena_printf(a, "{\"nonce\":\"%s\",%.*s", c->nonce.text,
				    STR_ARG(str_sub(parts, 1, parts.n)));
	struct json *object = case_json(parts);
	for (size_t i = 0; json_member(object, i, &name, &value); i++) {
		struct buf text = BUF(CASE_BYTES_MAX);

		if (json_kind(value) == JSON_STRING)
			buf_str(&text, json_str(value));
		else
			json_print(value, &text);
		agreed_put_delimited(&out, c, name, arena_take(a, &text));
	}
	json_free(object);
	return arena_take(a, &out);
}

/* A draft without fields. */
static inline struct str agreed_text(struct arena *a, const struct call *c, struct str text)
{
	struct buf out = BUF(CASE_BYTES_MAX);
	struct json_out o = {.buf = &out};

	json_open(&o, NULL, '{');
	json_put_str(&o, "text", text);
	json_close(&o, '}');
	return agreed_parts(a, c, arena_take(a, &out));
}

/* Adds @n calculations to a draft or a refinement. */
static inline struct str agreed_calculations(struct arena *a, const struct call *c,
					     struct str response, const struct calculation *item,
					     int n)
{
	struct buf out = BUF(CASE_BYTES_MAX);

	if (n == 0)
		return response;
	if (c->model->schema_mode == SCHEMA_MODE_NONE) {
		buf_printf(&out, "<calculations-%s>\n", c->nonce.text);
		for (int i = 0; i < n; i++)
			buf_printf(&out, "%s = %s\n", item[i].figure.p, item[i].formula.p);
		buf_printf(&out, "</calculations-%s>\n%s", c->nonce.text, response.p);
		return arena_take(a, &out);
	}
	buf_puts(&out, "{\"calculations\":[");
	for (int i = 0; i < n; i++)
		buf_printf(&out, "%s%s", i ? "," : "",
			   json_quote(a, arena_printf(a, "%s = %s", item[i].figure.p,
						      item[i].formula.p))
				   .p);
	buf_printf(&out, "],%s", response.p + 1);
	return arena_take(a, &out);
}

/* A refinement with edit[i] for span i + 1. Absent edits are omitted. */
static inline struct str agreed_edits(struct arena *a, const struct call *c, const struct str *edit,
				      int n)
{
	struct buf out = BUF(CASE_BYTES_MAX);
	struct json_out o = {.buf = &out};

	if (c->model->schema_mode == SCHEMA_MODE_NONE) {
		for (int i = 0; i < n; i++)
			if (edit[i].p)
				agreed_put_delimited(&out, c, arena_printf(a, "%d", i + 1),
						     edit[i]);
		return arena_take(a, &out);
	}
	json_open(&o, NULL, '{');
	json_put_str(&o, "nonce", str_c(c->nonce.text));
	json_open(&o, "edits", '[');
	for (int i = 0; i < n; i++) {
		if (!edit[i].p)
			continue;
		json_open(&o, NULL, '{');
		json_put_int(&o, "span", i + 1);
		json_put_str(&o, "text", edit[i]);
		json_close(&o, '}');
	}
	json_close(&o, ']');
	json_close(&o, '}');
	return arena_take(a, &out);
}

/* Adds the members of the JSON object @objections, which may be absent, to a refinement. */
static inline struct str agreed_objections(struct arena *a, const struct call *c,
					   struct str response, struct str objections)
{
	struct buf out = BUF(CASE_BYTES_MAX);

	if (!objections.p)
		return response;
	if (c->model->schema_mode != SCHEMA_MODE_NONE)
		return case_patch(a, response, objections);
	agreed_put_delimited(&out, c, STR_OF("objections"), objections);
	buf_str(&out, response);
	return arena_take(a, &out);
}

static inline struct str agreed_rating(const struct json *issues, struct str category)
{
	struct str named;

	for (size_t i = 0; i < json_size(issues); i++)
		if (json_get_str(json_item(issues, i), "category", &named) &&
		    str_eq(named, category))
			return STR_OF("issue");
	return STR_OF("ok");
}

/* Adds the call's nonce to the JSON object @verdict. A critique also gets ratings that match its
 * issues. A nonce or rating that is already in @verdict is preserved. */
static inline struct str agreed_verdict(struct arena *a, const struct profile *p,
					const struct call *c, struct str verdict)
{
	struct json *object = case_json(verdict);
	struct buf out = BUF(CASE_BYTES_MAX);
	struct json_out o = {.buf = &out};

	json_open(&o, NULL, '{');
	json_put_str(&o, "nonce", str_c(c->nonce.text));
	if (c->want == WANT_CRITIQUE &&
	    (json_get(object, "issues") || !json_get(object, "rulings"))) {
		json_open(&o, "ratings", '{');
		for (int i = 0; i < p->n_category; i++)
			json_put_str(&o, p->category[i].p,
				     agreed_rating(json_get(object, "issues"), p->category[i]));
		json_close(&o, '}');
	}
	json_close(&o, '}');
	json_free(object);
	return case_patch(a, arena_take(a, &out), verdict);
}

#endif
