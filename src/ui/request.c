/*
 * ui/request.c - handles one request: reads fields, queries the database and renders the response.
 */
#include "request.h"

#include "access.h"
#include "base/os/log.h"
#include "base/time/timestamp.h"
#include "core/job/content.h"
#include "files.h"
#include "form.h"
#include "format.h"
#include "io/context.h"
#include "pages.h"
#include "pool.h"

#include <ctype.h>
#include <stdlib.h>

/* A value takes about 100 bytes besides its text, and running out of memory would abort. */
enum { PAGE_VALUES_MAX = 2500000 };

struct document {
	struct json *root;
	struct document *next;
};

/* ---- fields ---- */

const char *request_field(const struct ui_request *req, const char *name)
{
	const char *value = http_exchange_field(req->exchange, name);

	return value && *value ? value : nullptr;
}

const char *request_batch(const struct ui_request *req, const char *name)
{
	const struct str value = content_clean_batch(req->a, str_c(request_field(req, name)));

	return value.n ? value.p : nullptr;
}

const char *request_number(const struct ui_request *req, const char *name, int64_t max)
{
	const char *value = request_field(req, name);

	return str_to_int(str_c(value), 0, max, &(int64_t){0}) ? value : nullptr;
}

const char *request_date(const struct ui_request *req, const char *name)
{
	const char *value = request_field(req, name);

	if (!value || !timestamp_is_day(str_c(value)))
		return nullptr;
	return value;
}

const char *request_uuid(const struct ui_request *req, const char *name)
{
	static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
	const char *value = request_field(req, name);

	for (size_t i = 0; value && i < sizeof(form); i++) {
		if (form[i] == 'x' ? !isxdigit((unsigned char)value[i]) : value[i] != form[i])
			return nullptr;
	}
	return value;
}

/* ---- the database ---- */

void request_fail(struct ui_request *req, const struct err *err)
{
	if (!req->failed)
		log_error("ui_failed", L_STR("path", req->exchange->path),
			  L_STR("reason", err->text));
	req->failed = true;
}

void request_fail_too_large(struct ui_request *req, const char *reason)
{
	struct err err;

	(void)err_set(&err, ST_INVALID, "%s", reason);
	req->is_too_large |= !req->failed;
	request_fail(req, &err);
}

const struct json *request_parse(struct ui_request *req, struct str text)
{
	struct document *document = arena_array(req->a, struct document, 1);
	struct err err;

	if (!text.p)
		return nullptr;
	if (json_read_stored(text, &document->root, &err) != JSON_OK) {
		request_fail(req, &err);
		return nullptr;
	}
	document->next = req->documents;
	req->documents = document;
	return document->root;
}

struct str request_json_text(struct ui_request *req, const struct json *value)
{
	struct buf text = BUF(PAGE_BYTES_MAX);

	json_print(value, &text);
	return arena_take(req->a, &text);
}

/* Without @refusal, a refusal is an error. */
const struct json *request_try_params(struct ui_request *req, const char **refusal, const char *sql,
				      const char *const *param, int n)
{
	struct pg_rows *rows;
	struct err err;

	if (refusal)
		*refusal = nullptr;
	if (req->failed)
		return nullptr;
	if (pg_query(req->pg, sql, param, n, &rows, &err) != ST_OK) {
		if (refusal && (pg_was_refused(req->pg) || str_is(str_c(err.code), "locked")))
			*refusal = translate_error(req, err.code, err.text);
		else
			request_fail(req, &err);
		return nullptr;
	}
	const struct json *answer = pg_n(rows) ? request_parse(req, pg_text(rows, 0, 0)) : nullptr;
	pg_rows_free(rows);
	return answer;
}

const struct json *request_query_params(struct ui_request *req, const char *sql,
					const char *const *param, int n)
{
	return request_try_params(req, nullptr, sql, param, n);
}

/* ---- operations ---- */

struct operation {
	struct context context; /* first, for keep_note() */
	const char *last_note;	/* explains a failure that has no message */
};

static void keep_note(struct context *ctx, const char *line)
{
	((struct operation *)ctx)->last_note = arena_str(ctx->a, str_c(line)).p;
}

struct context *request_context(struct ui_request *req, const char *name)
{
	if (req->operation)
		context_release(&req->operation->context);
	req->operation = arena_array(req->a, struct operation, 1);
	req->operation->last_note = "";
	req->operation->context = (struct context){.name = name,
						   .a = arena_new(),
						   .settings = *req->ui->setup.settings,
						   .actor = req->reviewer,
						   .is_served = true,
						   .report = keep_note,
						   .pg = req->pg};
	return &req->operation->context;
}

const char *request_refusal(struct ui_request *req)
{
	const struct failure *failure = &req->operation->context.failure;
	const char *message = failure->message ? failure->message : req->operation->last_note;
	struct err err;

	if (!failure->status)
		return nullptr;
	/* A refusal has a code, or is no fault of the database. It may come in a transaction. */
	if (!failure->code &&
	    (failure->status == EXIT_UNAVAILABLE || failure->status == EXIT_TEMPORARY))
		(void)err_set(&err, ST_DOWN, "%s", message);
	else if (pg_is_idle(req->pg) || pg_script(req->pg, SQL(rollback), &err) == ST_OK)
		return translate_error(req, failure->code, arena_str(req->a, str_c(message)).p);
	request_fail(req, &err);
	return nullptr;
}

/* ---- template data ---- */

static void begin_data(struct ui_request *req)
{
	req->room = (struct template_room){.n_bytes = PAGE_BYTES_MAX, .n_values = PAGE_VALUES_MAX};
	req->data = template_data_new_bounded(req->a, &req->room);
}

void request_put(struct ui_request *req, const char *name, const char *text)
{
	template_add_chars(req->data, name, text);
}

void request_put_json(struct ui_request *req, const char *name, const struct json *value)
{
	template_add_json(req->data, name, value);
}

void request_put_form_id(struct ui_request *req)
{
	uint8_t id[UUID_BYTES];
	char text[UUID_TEXT + 1];

	arc4random_buf(id, sizeof(id));
	id[6] = 0x40 | (id[6] & 0x0f); /* version and variant of a random UUID (RFC 9562) */
	id[8] = 0x80 | (id[8] & 0x3f);
	uuid_text(id, text);
	request_put(req, "decision_id", text);
}

static bool is_post(const struct ui_request *req)
{
	return strcmp(req->exchange->method, "POST") == 0;
}

void request_put_typed(struct ui_request *req)
{
	const bool has_values = is_post(req) && request_field(req, "json");
	struct buf written = BUF(PAGE_BYTES_MAX);

	if (has_values)
		form_list_values(req, &written);
	for (int i = 0; is_post(req) && i < req->exchange->n_field; i++) {
		const struct http_pair *field = &req->exchange->field[i];

		if ((!has_values && str_starts(str_c(field->name), "field.")) ||
		    strcmp(field->name, "note") == 0)
			buf_printf(&written, "%s%s", written.n ? "\n\n" : "", field->value);
	}
	template_add_text(req->data, "kept_text", buf_view(&written));
	buf_release(&written);
}

const char *request_link(struct ui_request *req, const char *link, const char *name,
			 const char *value)
{
	if (!value)
		return link;
	return arena_printf(req->a, "%s%c%s=%s", link, strchr(link, '?') ? '&' : '?',
			    format_url(req, str_c(name)).p, format_url(req, str_c(value)).p)
		.p;
}

/* The link is relative, so that a path such as //example.com cannot lead to another site. */
static const char *request_own_link(struct ui_request *req)
{
	const char *link = "";

	for (int i = 0; i < req->exchange->n_field; i++)
		link = request_link(req, link, req->exchange->field[i].name,
				    req->exchange->field[i].value);
	return *link ? link : "?";
}

static struct str format_for_page(void *req, const char *format, struct str text, bool is_number)
{
	return format_value(req, format, text, is_number);
}

static struct str translate_for_page(void *req, const char *english)
{
	return str_c(translate(req, english));
}

/* Returns NAME.html without its last line break. */
static struct str partial_for_page(void *context, const char *name)
{
	struct ui_request *req = context;

	return str_trim(ui_file(arena_printf(req->a, "%s.html", name).p));
}

/* ---- responses ---- */

void request_fragment(struct ui_request *req, int status, const char *template)
{
	const struct renderer renderer = {.is_html = true,
					  .context = req,
					  .format = format_for_page,
					  .translate = translate_for_page,
					  .partial = partial_for_page};
	struct buf html = BUF(PAGE_BYTES_MAX);

	request_put(req, "lang", language_names[req->language]);
	if (req->room.is_exceeded) {
		request_fail_too_large(req, "the page has too much data");
		return;
	}
	template_render(&renderer, arena_printf(req->a, "{{>%s}}\n", template), req->data, &html);
	if (html.full)
		request_fail_too_large(req, "the page is too large");
	req->exchange->status = status;
	req->exchange->type = "text/html; charset=utf-8";
	req->exchange->body = access_add_root(req, arena_take(req->a, &html));
}

static void put_navigation(struct ui_request *req)
{
	const struct page *current =
		req->page && req->page->section ? req->page->section : req->page;

	for (int i = 0; ui_pages[i]; i++) {
		const struct page *page = ui_pages[i];

		if (!page->title || (page->route[0].access != FOR_EVERYONE && !req->is_operator))
			continue;

		struct template_data *item = template_add_item(req->data, "pages");

		template_add_chars(item, "href", page->route[0].path);
		template_add_chars(item, "name", tr(req, page->title, nullptr));
		template_add_int(item, "waiting",
				 page->count_waiting ? page->count_waiting(req) : 0);
		template_add_bool(item, "current", page == current);
	}
}

void request_page(struct ui_request *req, int status, const char *template, const char *title)
{
	request_put(req, "title", title);
	request_put(req, "version", req->ui->version.p);
	request_put(req, "user", req->reviewer);
	template_add_bool(req->data, "is_operator", req->is_operator);
	template_add_bool(req->data, "is_simulated",
			  req->ui->setup.settings->simulator_url != nullptr);
	template_add_bool(req->data, "is_form_refused", status == HTTP_UNPROCESSABLE);
	request_put(req, "token", access_token(req));
	put_navigation(req);
	request_fragment(req, status, template);
}

void request_error_page(struct ui_request *req, int status, const char *sentence)
{
	begin_data(req);
	request_put_typed(req);
	if (status == HTTP_UNAVAILABLE && !is_post(req))
		request_put(req, "retry", request_own_link(req));
	req->exchange->location = nullptr;
	request_page(req, status, "error", sentence);
}

void request_bad_form(struct ui_request *req)
{
	request_error_page(req, HTTP_BAD_REQUEST,
			   tr(req, "The form is not valid. Nothing was changed.", nullptr));
}

void request_redirect(struct ui_request *req, const char *location)
{
	req->exchange->status = HTTP_SEE_OTHER;
	req->exchange->location = arena_printf(req->a, "%s%s", req->ui->root.p, location).p;
}

void request_run(const struct ui *ui, struct http_exchange *x, const struct page *page,
		 const struct route *route)
{
	struct ui_request *req =
		&(struct ui_request){.ui = ui, .exchange = x, .a = x->a, .page = page};
	struct err err;

	req->reviewer = access_reviewer(&ui->setup, x);
	req->is_operator = ui->operator_pool && access_is_operator(&ui->setup, req->reviewer);
	struct pool *pool = req->is_operator ? ui->operator_pool : ui->reviewer_pool;

	choose_language(req);
	begin_data(req);
	req->pg = pool_acquire(pool, &err);
	if (!req->pg)
		request_fail(req, &err);
	else if (route->access != FOR_EVERYONE && !req->is_operator)
		request_error_page(req, HTTP_FORBIDDEN,
				   tr(req, "Only operators can use this page.", nullptr));
	else if (is_post(req) && !access_has_token(req))
		request_error_page(req, HTTP_FORBIDDEN,
				   tr(req, "This page is too old. Nothing was changed.", nullptr));
	else
		route->handle(req);
	if (req->is_too_large)
		request_error_page(req, HTTP_INTERNAL_ERROR,
				   tr(req, "This page is too large to show.", nullptr));
	else if (req->failed)
		request_error_page(req, HTTP_UNAVAILABLE,
				   tr(req, "The database is not responding.", nullptr));
	if (req->operation)
		context_release(&req->operation->context);
	if (req->pg)
		pool_release(pool, req->pg, req->failed);
	for (struct document *document = req->documents; document; document = document->next)
		json_free(document->root);
}
