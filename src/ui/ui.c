/*
 * ui/ui.c - starts the web UI and routes each request to its page.
 *
 * A request passes through base/server/http_server.c, access.c, the routes in this file,
 * request.c, its page handler and its template. The web UI starts only if the schema is current and
 * the database login has no more privileges than a reviewer or an operator needs.
 */
#include "ui/ui.h"

#include "access.h"
#include "base/core/array.h"
#include "base/text/text.h"
#include "files.h"
#include "io/config/profiles.h"
#include "io/db/migrate.h"
#include "io/db/startup.h"
#include "pages.h"
#include "pool.h"
#include "queue.h"
#include "uploads.h"

#define X(name) &name##_page,
const struct page *const ui_pages[] = {PAGES(X) nullptr};
#undef X

static const struct {
	const char *path, *type;
} assets[] = {
	{.path = "/style.css", .type = "text/css; charset=utf-8"},
	{.path = "/ui.js", .type = "text/javascript; charset=utf-8"},
};
enum { N_ASSETS = ARRAY_LEN(assets) };

static const struct http_pair headers[] = {
	{"Content-Security-Policy", PAGE_POLICY},
	{"Cross-Origin-Opener-Policy", "same-origin"},
	{"Cross-Origin-Resource-Policy", "same-origin"},
	{"Referrer-Policy", "same-origin"},
	{"X-Content-Type-Options", "nosniff"},
	{.name = nullptr},
};

static const char not_logged_in[] =
	"Open the address that draftmill printed in the terminal, including its ?token= part.";

static void not_found(struct ui_request *req)
{
	request_error_page(req, HTTP_NOT_FOUND, tr(req, "There is no such page.", nullptr));
}

static bool matches(const char *pattern, struct str path)
{
	const struct str prefix = {pattern, strcspn(pattern, "*")};

	return str_eq(prefix, pattern[prefix.n] ? str_sub(path, 0, prefix.n) : path);
}

static const struct route *find_route(struct str method, struct str path, const struct page **out)
{
	static const struct route unknown = {.handle = not_found, .access = FOR_EVERYONE};

	for (const struct page *const *page = ui_pages; *page; page++) {
		for (int i = 0; i < PAGE_ROUTES_MAX && (*page)->route[i].path; i++) {
			const struct route *route = &(*page)->route[i];

			*out = *page;
			if (matches(route->path, path) && str_is(method, route->method))
				return route;
		}
	}
	*out = nullptr;
	return &unknown;
}

/* Runs before the body is read, so that only an operator can make the server store a file. */
static void admit(void *owner, struct http_exchange *x)
{
	const struct ui *ui = owner;
	const char *denial =
		access_remove_root(ui, x) ? access_denial(&ui->setup, x) : not_logged_in;
	const struct page *page;
	const struct route *route = find_route(str_c(x->method), str_c(x->path), &page);

	x->expects_file = route->access == FOR_OPERATOR_UPLOADS;
	/* A GET may have the login token in its query, which only dispatch() can read. */
	if (!denial && strcmp(x->method, "GET") != 0 && !access_is_logged_in(ui, x))
		denial = not_logged_in;
	if (!denial && x->expects_file &&
	    !access_is_operator(&ui->setup, access_reviewer(&ui->setup, x)))
		denial = "Only operators can upload files.";
	if (denial)
		http_exchange_reject(x, HTTP_FORBIDDEN, denial);
}

static void dispatch(void *owner, struct http_exchange *x)
{
	const struct ui *ui = owner;
	const struct str path = str_c(x->path);
	const struct str method = str_c(strcmp(x->method, "HEAD") == 0 ? "GET" : x->method);

	if (access_log_in(ui, x))
		return;
	if (!access_is_logged_in(ui, x)) {
		http_exchange_reject(x, HTTP_FORBIDDEN, not_logged_in);
		return;
	}
	for (int i = 0; i < N_ASSETS; i++) {
		if (str_is(method, "GET") && str_is(path, assets[i].path)) {
			x->status = HTTP_OK;
			x->type = assets[i].type;
			x->body = ui_file(assets[i].path + 1);
			x->immutable = true;
			return;
		}
	}
	const struct page *page;
	const struct route *route = find_route(method, path, &page);

	request_run(ui, x, page, route);
}

static void read_files(struct ui *ui)
{
	struct digest *digest = digest_begin("draftmill/ui_files/1");
	struct buf list = BUF(PAGE_BYTES_MAX);
	uint8_t sha[SHA_BYTES];
	struct err err;

	for (int i = 0; i < N_ASSETS; i++)
		digest_bytes(digest, ui_file(assets[i].path + 1));
	digest_end(digest, sha);
	ui->version = arena_hex(ui->a, sha, VERSION_BYTES);
	for (const struct embedded_file *file = ui_files; file->name.p; file++)
		if (str_ends(file->name, STR_OF(".json")))
			buf_printf(&list, "%c%s", list.n ? ',' : '[', file->text.p);
	buf_putc(&list, ']');
	if (json_read(buf_view(&list), &ui->translations, &err) != JSON_OK)
		BUG("translations: %s", err.text);
	buf_release(&list);
}

/* A server that is exposed to users must not have a login that can write the audit trail, and
 * reviewers must not get the operator's. */
static enum status check_login(const struct json *rights, bool is_for_operators, struct err *err)
{
	const bool is_operator = member_bool(rights, "operator");

	if (!member_bool(rights, "too_strong") && is_operator == is_for_operators &&
	    (is_operator || member_bool(rights, "reviewer")))
		return ST_OK;
	return err_set(err, ST_INVALID,
		       "%s: the web UI cannot use the login %s here; pass --database.conninfo with "
		       "user=draftmill_reviewer and, for the names in --ui.operators, "
		       "--ui.operator_conninfo with user=draftmill_operator",
		       is_for_operators ? "ui.operator_conninfo" : "database.conninfo",
		       member_str(rights, "login").p);
}

/* Each login has its own key, so a reviewer who can read theirs cannot forge an operator's form. */
static enum status open_pool(struct ui *ui, struct pool *pool, struct err *err)
{
	const bool is_for_operators = pool == ui->operator_pool;
	struct json *rights = nullptr, *key = nullptr;
	struct pg *pg = pool_acquire(pool, err);

	if (!pg)
		return ST_DOWN;
	enum status status = migrate_check(pg, &program_schema, err);

	if (status == ST_OK)
		status = query_json(pg, SQL(ui_privileges), nullptr, 0, &rights, err);
	if (status == ST_OK)
		status = check_login(rights, is_for_operators, err);
	if (status == ST_OK)
		status = startup_check_simulation(pg, ui->setup.settings->simulator_url, err);
	if (status == ST_OK)
		status = query_json(pg, SQL(ui_csrf_key), nullptr, 0, &key, err);
	if (status == ST_OK)
		ui->key[is_for_operators] = arena_str(ui->a, json_str(key));
	json_free(rights);
	json_free(key);
	pool_release(pool, pg, status != ST_OK);
	return status;
}

static enum status start(struct ui *ui, struct err *err)
{
	const struct http_server_setup server = {
		.listen = ui->setup.listen,
		.allows_remote = ui->setup.is_published,
		.socket_path = ui->setup.socket_path,
		.headers = headers,
		.admit = admit,
		.answer = dispatch,
		.owner = ui,
	};

	if (access_check_setup(&ui->setup, err) != ST_OK)
		return ST_INVALID;
	enum status status = ui->operator_pool ? open_pool(ui, ui->operator_pool, err) : ST_OK;

	if (status == ST_OK)
		status = open_pool(ui, ui->reviewer_pool, err);
	return status == ST_OK ? http_server_open(&server, &ui->server, err) : status;
}

enum status ui_open(const struct ui_setup *setup, struct ui **out, struct err *err)
{
	struct arena *a = arena_new();
	struct ui *ui = arena_array(a, struct ui, 1);

	*ui = (struct ui){.setup = *setup,
			  .a = a,
			  .root = access_new_root(setup, a),
			  .reviewer_pool = pool_new(setup->settings->database_conninfo)};
	if (setup->settings->ui_operator_conninfo)
		ui->operator_pool = pool_new(setup->settings->ui_operator_conninfo);
	ui->count_cache = count_cache_new();
	ui->uploads = uploads_new();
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
	http_server_free(ui->server);
	pool_free(ui->reviewer_pool);
	if (ui->operator_pool)
		pool_free(ui->operator_pool);
	count_cache_free(ui->count_cache);
	uploads_free(ui->uploads);
	json_free(ui->translations);
	arena_free(ui->a);
}

void ui_tick(struct ui *ui)
{
	uploads_expire(ui->uploads);
}

const char *ui_address(const struct ui *ui)
{
	const char *address = http_server_address(ui->server);
	const struct str token = ui->setup.login_token;

	if (!token.p)
		return address;
	if (ui->setup.is_published)
		address = arena_printf(ui->a, "http://127.0.0.1:%d%s/",
				       http_server_port(ui->server), ui->root.p)
				  .p;
	return arena_printf(ui->a, "%s?token=%s", address, text_percent_encode(ui->a, token, "").p)
		.p;
}
