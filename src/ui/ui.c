/*
 * ui/ui.c - starts the web UI and routes each request to its page.
 *
 * A request passes through base/server/site.c, access.c, the routes in this file, request.c, its
 * page handler and template.c. The web UI starts only if the schema is current and the database
 * login has no more privileges than a reviewer or an operator needs.
 */
#include "ui/ui.h"

#include "access.h"
#include "config/profiles.h"
#include "db/migrate.h"
#include "files.h"
#include "pages.h"
#include "pool.h"
#include "queue.h"

#define X(name) &name##_page,
const struct page *const ui_pages[] = {PAGES(X) NULL};
#undef X

static const struct {
	const char *path, *type;
} assets[] = {
	{.path = "/style.css", .type = "text/css; charset=utf-8"},
	{.path = "/ui.js", .type = "text/javascript; charset=utf-8"},
};
enum { N_ASSETS = sizeof(assets) / sizeof(*assets) };

static const struct site_pair headers[] = {
	{"Content-Security-Policy",
	 "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; "
	 "img-src data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"},
	{"Cross-Origin-Opener-Policy", "same-origin"},
	{"Cross-Origin-Resource-Policy", "same-origin"},
	{"Referrer-Policy", "same-origin"},
	{"X-Content-Type-Options", "nosniff"},
	{.name = NULL},
};

static void admit(void *owner, struct exchange *x)
{
	const struct ui *ui = owner;
	const char *denial = access_denial(&ui->setup, x);

	if (denial)
		site_reject(x, HTTP_FORBIDDEN, denial);
}

static void not_found(struct ui_request *req)
{
	request_error_page(req, HTTP_NOT_FOUND, tr(req, "There is no such page.", NULL));
}

static const struct route *find_route(struct str method, struct str path)
{
	for (const struct page *const *page = ui_pages; *page; page++) {
		for (int i = 0; i < PAGE_ROUTES_MAX && (*page)->route[i].path; i++) {
			const struct route *route = &(*page)->route[i];
			const bool matches = route->is_prefix ? str_starts(path, route->path)
							      : str_is(path, route->path);

			if (matches && str_is(method, route->method))
				return route;
		}
	}
	return NULL;
}

static void dispatch(void *owner, struct exchange *x)
{
	const struct ui *ui = owner;
	const struct str path = str_c(x->path);
	const struct str method = str_c(strcmp(x->method, "HEAD") == 0 ? "GET" : x->method);

	for (int i = 0; i < N_ASSETS; i++) {
		if (str_is(method, "GET") && str_is(path, assets[i].path)) {
			x->status = HTTP_OK;
			x->type = assets[i].type;
			x->body = ui_file(assets[i].path + 1);
			x->immutable = true;
			return;
		}
	}
	const struct route *route = find_route(method, path);
	request_run(ui, x, route ? route->handle : not_found);
}

static void read_files(struct ui *ui)
{
	struct digest *digest = digest_begin("draftmill/ui_files/1");
	uint8_t sha[SHA_BYTES];
	struct err err;

	for (int i = 0; i < N_ASSETS; i++)
		digest_bytes(digest, ui_file(assets[i].path + 1));
	digest_end(digest, sha);
	ui->version = arena_hex(ui->a, sha, VERSION_BYTES);
	if (json_read(ui_file("translations.json"), &ui->translations, &err) != JSON_OK)
		BUG("translations.json: %s", err.text);
}

/* A server that is exposed to users must not have a login that can write the audit trail. */
static enum status read_login(struct ui *ui, struct pg *pg, struct err *err)
{
	struct json *rights = NULL, *key = NULL;
	enum status status = migrate_check(pg, &program_schema, err);

	if (status == ST_OK)
		status = query_json(pg, SQL(ui_privileges), NULL, 0, &rights, err);
	ui->may_change_batches = member_bool(rights, "operator");
	const bool may_decide = ui->may_change_batches || member_bool(rights, "reviewer");
	if (status == ST_OK && (!may_decide || member_bool(rights, "too_strong")))
		status = err_set(
			err, ST_INVALID,
			"the web UI cannot use the login %s; set --database.conninfo with "
			"user=draftmill_reviewer, or user=draftmill_operator to manage batches",
			member_str(rights, "login").p);
	if (status == ST_OK)
		status = query_json(pg, SQL(ui_csrf_key), NULL, 0, &key, err);
	if (status == ST_OK)
		ui->key = arena_str(ui->a, json_str(key));
	json_free(rights);
	json_free(key);
	return status;
}

static enum status start(struct ui *ui, struct err *err)
{
	const struct site_setup site = {
		.listen = ui->setup.listen,
		.socket_path = ui->setup.socket_path,
		.headers = headers,
		.admit = admit,
		.answer = dispatch,
		.owner = ui,
	};

	if (access_check_setup(&ui->setup, err) != ST_OK)
		return ST_INVALID;
	struct pg *pg = pool_acquire(ui->pool, err);
	if (!pg)
		return ST_DOWN;
	const enum status status = read_login(ui, pg, err);
	pool_release(ui->pool, pg, status != ST_OK);
	return status == ST_OK ? site_open(&site, &ui->site, err) : status;
}

enum status ui_open(const struct ui_setup *setup, struct ui **out, struct err *err)
{
	struct arena *a = arena_new();
	struct ui *ui = arena_array(a, struct ui, 1);

	*ui = (struct ui){.setup = *setup, .a = a, .pool = pool_new(setup->conninfo)};
	ui->count_cache = count_cache_new();
	read_files(ui);

	const enum status status = start(ui, err);
	if (status == ST_OK)
		*out = ui;
	else
		ui_free(ui);
	return status;
}

void ui_free(struct ui *ui)
{
	site_free(ui->site);
	pool_free(ui->pool);
	count_cache_free(ui->count_cache);
	json_free(ui->translations);
	arena_free(ui->a);
}

const char *ui_address(const struct ui *ui)
{
	return site_address(ui->site);
}
