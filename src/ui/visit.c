/*
 * ui/visit.c - runs one request: it reads fields, asks the database, and renders the answer.
 */
#include "visit.h"

#include "access.h"
#include "base/os/log.h"
#include "pages.h"
#include "pool.h"
#include "template.h"

#include <ctype.h>
#include <stdlib.h>

struct document {
	struct json *root;
	struct document *next;
};

/* ---- fields ---- */

const char *visit_field(const struct visit *v, const char *name)
{
	const char *value = site_field(v->exchange, name);

	return value && *value ? value : NULL;
}

const char *visit_number(const struct visit *v, const char *name, int64_t max)
{
	const char *value = visit_field(v, name);

	return str_to_int(str_c(value), 0, max, &(int64_t){0}) ? value : NULL;
}

const char *visit_uuid(const struct visit *v, const char *name)
{
	static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
	const char *value = visit_field(v, name);

	for (size_t i = 0; value && i < sizeof(form); i++) {
		if (form[i] == 'x' ? !isxdigit((unsigned char)value[i]) : value[i] != form[i])
			return NULL;
	}
	return value;
}

/* ---- the database ---- */

void visit_fail(struct visit *v, const struct err *err)
{
	struct str text = str_c(err->text), summary;

	str_part(&text, " DETAIL:", &summary); /* PostgreSQL's detail can quote a person's text */
	if (!v->failed)
		log_error("ui_failed", L_STR("path", v->exchange->path), L_STRN("why", summary));
	v->failed = true;
}

const struct json *visit_parse(struct visit *v, struct str text)
{
	struct document *document = arena_array(v->a, struct document, 1);
	struct err err;

	if (!text.p)
		return NULL;
	if (json_read(text, &document->root, &err) != JSON_FINE) {
		visit_fail(v, &err);
		return NULL;
	}
	document->next = v->documents;
	v->documents = document;
	return document->root;
}

const struct json *visit_query(struct visit *v, const char *sql, const char *const *param, int n)
{
	struct pg_rows *rows;
	struct err err;

	if (v->failed)
		return NULL;
	if (pg_query(v->pg, sql, param, n, &rows, &err) != ST_OK) {
		visit_fail(v, &err);
		return NULL;
	}
	const struct json *answer = pg_n(rows) ? visit_parse(v, pg_text(rows, 0, 0)) : NULL;
	pg_rows_free(rows);
	return answer;
}

/* ---- the data of a page ---- */

static void begin_data(struct visit *v)
{
	buf_clear(v->data.buf);
	v->data.comma = false;
	json_open(&v->data, NULL, '{');
}

void visit_put(struct visit *v, const char *name, const char *text)
{
	json_put_str(&v->data, name, str_c(text));
}

void visit_put_form_id(struct visit *v)
{
	uint8_t id[UUID_BYTES];
	char text[UUID_TEXT + 1];

	arc4random_buf(id, sizeof(id));
	id[6] = 0x40 | (id[6] & 0x0f); /* version and variant of a random UUID (RFC 9562) */
	id[8] = 0x80 | (id[8] & 0x3f);
	uuid_text(id, text);
	visit_put(v, "decision_id", text);
}

void visit_put_keys(struct visit *v, const char *const *pairs)
{
	json_open(&v->data, "keys", '[');
	for (; *pairs; pairs += 2) {
		json_open(&v->data, NULL, '{');
		visit_put(v, "key", pairs[0]);
		visit_put(v, "does", say(v, pairs[1], NULL));
		json_close(&v->data, '}');
	}
	json_close(&v->data, ']');
}

static bool is_post(const struct visit *v)
{
	return strcmp(v->exchange->method, "POST") == 0;
}

void visit_put_written(struct visit *v)
{
	struct buf written = BUF(PAGE_BYTES_MAX);

	for (int i = 0; is_post(v) && i < v->exchange->n_field; i++) {
		const struct site_pair *field = &v->exchange->field[i];

		if (str_starts(str_c(field->name), "field.") || strcmp(field->name, "note") == 0)
			buf_printf(&written, "%s%s", written.n ? "\n\n" : "", field->value);
	}
	json_put_str(&v->data, "kept_text", buf_view(&written));
	buf_release(&written);
}

const char *visit_link(struct visit *v, const char *link, const char *name, const char *value)
{
	struct buf out = BUF(PAGE_BYTES_MAX);

	if (!value)
		return link;
	buf_printf(&out, "%s%c%s=", link, strchr(link, '?') ? '&' : '?', name);
	for (const unsigned char *c = (const unsigned char *)value; *c; c++)
		buf_printf(&out, isalnum(*c) || strchr("-._", *c) ? "%c" : "%%%02X", *c);
	return arena_take(v->a, &out).p;
}

/* ---- answers ---- */

void visit_piece(struct visit *v, int status, const char *template)
{
	const char *language = language_names[v->language];
	struct buf html = BUF(PAGE_BYTES_MAX);

	visit_put(v, "lang", language);
	json_close(&v->data, '}');
	template_render(arena_printf(v->a, "{{>%s}}\n", template),
			visit_parse(v, buf_view(v->data.buf)), json_get(v->desk->words, language),
			&html);
	if (html.full || v->data.buf->full)
		visit_fail(v, &(struct err){.text = "the page is too large"});
	v->exchange->status = status;
	v->exchange->type = "text/html; charset=utf-8";
	v->exchange->body = arena_take(v->a, &html);
}

static void put_navigation(struct visit *v, const char *current)
{
	json_open(&v->data, "pages", '[');
	for (int i = 0; ui_pages[i]; i++) {
		const struct page *page = ui_pages[i];
		const int64_t n = page->count_waiting ? page->count_waiting(v) : 0;

		json_open(&v->data, NULL, '{');
		visit_put(v, "href", page->route[0].path);
		visit_put(v, "name", say(v, page->title, NULL));
		visit_put(v, "waiting", n > 0 ? say_number(v, n) : NULL);
		json_put_bool(&v->data, "current", strcmp(page->name, current) == 0);
		json_close(&v->data, '}');
	}
	json_close(&v->data, ']');
}

void visit_page(struct visit *v, int status, const char *template, const char *title)
{
	visit_put(v, "title", title);
	visit_put(v, "version", v->desk->version.p);
	visit_put(v, "reviewer", v->reviewer);
	visit_put(v, "token", access_token(v));
	put_navigation(v, template);
	visit_piece(v, status, template);
}

void visit_trouble(struct visit *v, int status, const char *sentence)
{
	begin_data(v);
	visit_put_written(v);
	v->exchange->location = NULL;
	visit_page(v, status, "trouble", sentence);
}

void visit_bad_form(struct visit *v)
{
	visit_trouble(v, HTTP_BAD_REQUEST,
		      say(v, "The form is not valid. Nothing was changed.", NULL));
}

void visit_go(struct visit *v, const char *location)
{
	v->exchange->status = HTTP_SEE_OTHER;
	v->exchange->location = location;
}

void visit_run(const struct desk *desk, struct exchange *x, void (*handle)(struct visit *))
{
	struct buf data = BUF(PAGE_BYTES_MAX);
	struct visit *v =
		&(struct visit){.desk = desk, .exchange = x, .a = x->a, .data.buf = &data};
	struct err err;

	v->reviewer = access_reviewer(&desk->setup, x);
	words_choose(v);
	begin_data(v);
	v->pg = pool_take(desk->pool, &err);
	if (!v->pg)
		visit_fail(v, &err);
	else if (is_post(v) && !access_has_token(v))
		visit_trouble(v, HTTP_FORBIDDEN,
			      say(v, "This page is too old. Nothing was changed.", NULL));
	else
		handle(v);
	if (v->failed)
		visit_trouble(v, HTTP_UNAVAILABLE,
			      say(v, "The database does not answer. Reload in a moment.", NULL));
	if (v->pg)
		pool_give(desk->pool, v->pg, v->failed);
	for (struct document *document = v->documents; document; document = document->next)
		json_free(document->root);
	buf_release(&data);
}
