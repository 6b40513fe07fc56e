/*
 * ui/access.c - authenticates requests and prevents cross-site request forgery (CSRF).
 *
 * In single-user mode, the web UI serves only the local user who started it, and only under a
 * loopback host name. With a login token, the browser also needs the cookie that it gets for that
 * token. Behind a proxy, the web UI trusts the proxy's header. Every POST needs the web UI's own
 * Origin and a CSRF token.
 *
 * A container's published port hides the client's user, so there the cookie alone is the login.
 * Browsers would send it to every port of the host, so it is limited to a secret path, the root.
 * Both are new at each start. Pages know nothing of the root, because it is removed from requests
 * and added to responses. A secret NAME.localhost would be simpler, but a browser tries ::1 first,
 * where another user can listen on the same port.
 */
#include "access.h"

#include "base/text/text.h"
#include "io/config/settings.h"

#include <stdlib.h>
#include <unistd.h>

enum { NAME_BYTES_MAX = 200, SECRET_BYTES_MIN = 16 };

/* Compares hashes in constant time, so that timing reveals nothing about the secret. */
static bool is_same_secret(struct str given, struct str secret)
{
	uint8_t given_sha[SHA_BYTES], secret_sha[SHA_BYTES], difference = 0;

	sha256(given, given_sha);
	sha256(secret, secret_sha);
	for (int i = 0; i < SHA_BYTES; i++)
		difference |= given_sha[i] ^ secret_sha[i];
	return difference == 0;
}

static bool is_name(struct str name)
{
	if (name.n > NAME_BYTES_MAX || !text_is_utf8(name) || text_trim(name).n == 0)
		return false;
	for (size_t at = 0; at < name.n;) {
		const int32_t c = text_next(name, &at);
		const bool is_control = c < 0x20 || (c >= 0x7f && c < 0xa0);
		const bool is_bidi = (c >= 0x202a && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);

		if (is_control || is_bidi)
			return false;
	}
	return true;
}

/* Returns the host and port of an HTTP or HTTPS origin, or an absent string if it is neither. */
static struct str host_of(struct str origin)
{
	struct str scheme;

	if (str_part(&origin, "://", &scheme) && !str_has(origin, "/") &&
	    (str_is(scheme, "http") || str_is(scheme, "https")))
		return origin;
	return str_c(nullptr);
}

static enum status check_secret(const char *option, struct str secret, struct err *err)
{
	if (secret.p && secret.n < SECRET_BYTES_MIN)
		return err_set(err, ST_INVALID,
			       "%s: the secret is shorter than %d bytes; "
			       "generate one with `openssl rand -hex 32`",
			       option, SECRET_BYTES_MIN);
	return ST_OK;
}

enum status access_check_setup(const struct ui_setup *setup, struct err *err)
{
	if (!setup->name && !setup->socket_path && !setup->secret.p)
		return err_set(err, ST_INVALID,
			       "set --as NAME, or --socket or --secret-file behind a proxy");
	if (setup->is_published && !setup->login_token.p)
		return err_set(err, ST_INVALID, "--published needs --token-file");
	if (setup->name && !is_name(str_c(setup->name)))
		return err_set(err, ST_INVALID,
			       "--as: expected a name of 1 to %d bytes on one line",
			       NAME_BYTES_MAX);
	if (check_secret("--secret-file", setup->secret, err) != ST_OK ||
	    check_secret("--token-file", setup->login_token, err) != ST_OK)
		return ST_INVALID;
	if (setup->login_token.p && !is_name(setup->login_token))
		return err_set(err, ST_INVALID,
			       "--token-file: expected one line of text, of at most %d bytes; "
			       "generate one with `openssl rand -hex 32`",
			       NAME_BYTES_MAX);
	if (!setup->settings->ui_operator_conninfo != (setup->settings->n_ui_operator == 0))
		return err_set(err, ST_INVALID,
			       "set both ui.operators and ui.operator_conninfo, or neither");
	if (setup->origin && host_of(str_c(setup->origin)).n == 0)
		return err_set(err, ST_INVALID,
			       "--origin: expected a URL such as https://ui.example.com, "
			       "without a slash");
	return ST_OK;
}

/* Another site can point its name at 127.0.0.1 (DNS rebinding), but it cannot use these names. Any
 * port is accepted, because an SSH tunnel may change it. */
static bool is_loopback_host(struct str host)
{
	struct str name;

	if (str_is(host, "[::1]") || str_starts(host, "[::1]:"))
		return true;
	if (!str_part(&host, ":", &name) || !str_only(host, "0123456789"))
		return false;
	return str_is(name, "localhost") ||
	       (str_starts(name, "127.") && str_only(name, "0123456789."));
}

static bool is_own_user(int64_t user)
{
	int64_t sudo_user;

	if (user == 0 || user == geteuid())
		return true;
	return str_to_int(str_c(getenv("SUDO_UID")), 0, UINT32_MAX, &sudo_user) &&
	       user == sudo_user;
}

static bool has_own_origin(const struct ui_setup *setup, struct http_exchange *x)
{
	const struct str origin = http_exchange_header(x, "Origin"),
			 host = http_exchange_header(x, "Host");

	if (setup->origin)
		return str_is(origin, setup->origin);
	/* The Host header has no scheme, but Sec-Fetch-Site reveals a scheme mismatch. */
	const struct str relation = http_exchange_header(x, "Sec-Fetch-Site");
	if (str_is(relation, "cross-site") || str_is(relation, "same-site"))
		return false;
	if (setup->name && !str_starts(origin, "http://"))
		return false;
	return host.n > 0 && str_eq(host_of(origin), host);
}

const char *access_denial(const struct ui_setup *setup, struct http_exchange *x)
{
	if (setup->secret.p &&
	    !is_same_secret(http_exchange_header(x, "X-Draftmill-Secret"), setup->secret))
		return "The proxy must send the shared secret in X-Draftmill-Secret.";
	if (!setup->name && !is_name(http_exchange_header(x, setup->name_header)))
		return arena_printf(x->a, "The proxy must send one name in %s.", setup->name_header)
			.p;
	if (setup->name) {
		if (!is_loopback_host(http_exchange_header(x, "Host")))
			return "Open this web UI at the address that it printed on startup.";
		if (http_exchange_header(x, "X-Forwarded-For").p ||
		    http_exchange_header(x, "Forwarded").p)
			return "Behind a proxy, start the web UI with --socket or --secret-file.";
		if (!setup->is_published && !is_own_user(http_exchange_peer_user(x)))
			return "This web UI serves only the user who started it.";
	}
	if (strcmp(x->method, "POST") == 0 && !has_own_origin(setup, x))
		return "The form comes from another address. Behind a proxy, set --origin.";
	return nullptr;
}

struct str access_new_root(const struct ui_setup *setup, struct arena *a)
{
	uint8_t secret[SECRET_BYTES_MIN];

	if (!setup->is_published)
		return STR_OF("");
	arc4random_buf(secret, sizeof(secret));
	return arena_printf(a, "/%s", arena_hex(a, secret, sizeof(secret)).p);
}

bool access_remove_root(const struct ui *ui, struct http_exchange *x)
{
	if (ui->root.n && (!is_same_secret(str_sub(str_c(x->path), 0, ui->root.n), ui->root) ||
			   x->path[ui->root.n] != '/'))
		return false;
	x->path += ui->root.n;
	return true;
}

/* Templates escape the quotes in every value, so only our own attributes can match. */
struct str access_add_root(const struct ui_request *req, struct str html)
{
	struct buf out = BUF(SIZE_MAX / 2);

	for (struct str part; str_part(&html, "=\"/", &part);) {
		const bool is_link =
			str_ends(part, STR_OF("href")) || str_ends(part, STR_OF("action")) ||
			str_ends(part, STR_OF("src")) || str_ends(part, STR_OF("data-check"));

		buf_str(&out, part);
		if (html.p)
			buf_printf(&out, "=\"%s/", is_link ? req->ui->root.p : "");
	}
	return arena_take(req->a, &out);
}

/* Browsers share cookies among the ports of a host, so each web UI needs its own name. */
static const char *login_cookie_name(struct http_exchange *x)
{
	return arena_printf(x->a, "draftmill_login_%d", http_exchange_port(x)).p;
}

/* A hash, because those other ports may receive the cookie too. */
static struct str login_cookie_value(const struct ui *ui, struct arena *a)
{
	uint8_t sha[SHA_BYTES];

	sha256(arena_printf(a, "%s%.*s", ui->root.p, STR_ARG(ui->setup.login_token)), sha);
	return arena_hex(a, sha, sizeof(sha));
}

bool access_is_logged_in(const struct ui *ui, struct http_exchange *x)
{
	return !ui->setup.login_token.p ||
	       is_same_secret(str_c(http_exchange_cookie(x, login_cookie_name(x))),
			      login_cookie_value(ui, x->a));
}

/* The link begins with exactly one slash, because //example.com would lead to another site. */
static const char *link_without_token(struct http_exchange *x)
{
	const struct str path = str_c(x->path + strspn(x->path, "/"));
	const char *link = arena_printf(x->a, "/%s", text_percent_encode(x->a, path, "/").p).p;

	for (const struct http_pair *field = x->field; field < x->field + x->n_field; field++) {
		if (strcmp(field->name, "token") == 0)
			continue;
		const struct str name = text_percent_encode(x->a, str_c(field->name), "");
		const struct str value = text_percent_encode(x->a, str_c(field->value), "");
		const char separator = strchr(link, '?') ? '&' : '?';

		link = arena_printf(x->a, "%s%c%s=%s", link, separator, name.p, value.p).p;
	}
	return link;
}

bool access_log_in(const struct ui *ui, struct http_exchange *x)
{
	if (!ui->setup.login_token.p || strcmp(x->method, "GET") != 0 ||
	    !is_same_secret(str_c(http_exchange_field(x, "token")), ui->setup.login_token))
		return false;
	x->status = HTTP_SEE_OTHER;
	x->location = arena_printf(x->a, "%s%s", ui->root.p, link_without_token(x)).p;
	x->cookie = arena_printf(x->a, "%s=%s; Path=%s/; HttpOnly; SameSite=Lax",
				 login_cookie_name(x), login_cookie_value(ui, x->a).p, ui->root.p)
			    .p;
	return true;
}

const char *access_reviewer(const struct ui_setup *setup, struct http_exchange *x)
{
	if (setup->name)
		return setup->name;
	return arena_str(x->a, http_exchange_header(x, setup->name_header)).p;
}

bool access_is_operator(const struct ui_setup *setup, const char *name)
{
	for (int i = 0; i < setup->settings->n_ui_operator; i++)
		if (strcmp(setup->settings->ui_operator[i], name) == 0)
			return true;
	return false;
}

/* Each field is hashed with its length, so a token cannot be extended to another name. */
const char *access_token(const struct ui_request *req)
{
	struct digest *digest = digest_begin("draftmill/ui_token/1");
	uint8_t token[SHA_BYTES];

	digest_bytes(digest, req->ui->key[req->is_operator]);
	digest_bytes(digest, str_c(req->reviewer));
	digest_end(digest, token);
	return arena_hex(req->a, token, sizeof(token)).p;
}

bool access_has_token(const struct ui_request *req)
{
	return is_same_secret(str_c(request_field(req, "token")), str_c(access_token(req)));
}
