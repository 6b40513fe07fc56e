/*
 * io/config/settings_types.c - parses special setting types: paths, addresses, secret sources and
 * named items. Error messages never include a value that may be a secret.
 */
#include "io/config/settings_types.h"

#include "base/os/file.h"
#include "base/server/http_server.h"
#include "base/text/suggest.h"
#include "base/time/zone.h"
#include "io/config/model.h"
#include "io/config/settings.h"
#include "io/db/pg/pg.h"
#include "io/llm/api/api.h"

enum { NAME_BYTES_MAX = 40, LOCATION_BYTES_MAX = 4096 };

#define LOWER_CASE_AND_DIGITS "abcdefghijklmnopqrstuvwxyz0123456789"

const char *settings_location(struct arena *a, const struct node *map, const char *key)
{
	const struct node *node = node_get(map, str_c(key));
	struct buf location = BUF(LOCATION_BYTES_MAX);

	if (!node || !node->source)
		return nullptr;
	node_put_location(node, &location);
	return arena_take(a, &location).p;
}

/* ---- paths and addresses ---- */

static const char *path_from(struct arena *a, const struct node_source *source, const char *path)
{
	return source && source->directory ? file_path(a, source->directory, path) : path;
}

static bool read_path(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	const char **path = member;

	if (!as_string.read(r, row, node, path))
		return false;
	if (str_starts(node->text, "~/"))
		*path = arena_printf(r->a, "%s%s", file_home(), *path + 1).p;
	*path = path_from(r->a, node->source, *path);
	return true;
}

/* A password in a URL would end up in logs and in process listings. */
static bool read_url(struct field_reader *r, const struct field_row *row, const struct node *node,
		     void *member)
{
	const char **url = member;
	struct str text = node->text;
	struct err err;

	if (!as_string.read(r, row, node, url))
		return false;
	if (strchr(*url, '@'))
		return field_reject(r, node, nullptr,
				    "a URL with a user in it is refused; "
				    "let `key` say where the credential comes from");
	if (strpbrk(*url, "?#"))
		return field_reject(r, node, nullptr,
				    "the API's path follows this URL; "
				    "leave out ? and #, or put them in `path`");
	while (str_ends(text, STR_OF("/")))
		text.n--;
	*url = arena_str(r->a, text).p;
	if (endpoint_check(&(struct endpoint){.url = *url}, &err) != ST_OK)
		return field_reject(r, node, nullptr, "%s", err.text);
	return true;
}

static bool read_address(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *member)
{
	if (node->text.n == 0)
		return true;
	return as_string.read(r, row, node, member) && http_server_is_address(node->text.p);
}

const struct field_type as_path = {"path", NODE_WORD, read_path, nullptr, nullptr};
const struct field_type as_url = {"URL", NODE_WORD, read_url, nullptr, nullptr};
const struct field_type as_address = {"address", NODE_WORD, read_address, nullptr,
				      .syntax = "IP:PORT, such as 127.0.0.1:9464 or [::1]:9464"};

static bool read_time_zone(struct field_reader *r, const struct field_row *row,
			   const struct node *node, void *member)
{
	if (!zone_find(node->text))
		return field_reject(
			r, node, nullptr,
			"unknown time zone; use an IANA name, such as Asia/Tokyo or UTC");
	return as_string.read(r, row, node, member);
}

const struct field_type as_time_zone = {"time zone", NODE_WORD, read_time_zone, nullptr,
					.syntax = "an IANA name, such as Asia/Tokyo"};

/* ---- values that may contain secrets ---- */

static bool read_conninfo(struct field_reader *r, const struct field_row *row,
			  const struct node *node, void *member)
{
	const bool may_hold_secret = node->source && node->source->is_private;
	struct err err;

	if (pg_conninfo_check(node->text.p, may_hold_secret, &err) != ST_OK)
		return field_reject(r, node, nullptr, "%s", err.text);
	return as_string.read(r, row, node, member);
}

static bool read_key_source(struct field_reader *r, const struct field_row *row,
			    const struct node *node, void *member)
{
	static const struct field_row command = {
		"key", &as_string, LIST(struct key_source, word, n_word), .min_items = 1};
	static const char of_variable[] = LOWER_CASE_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ_";
	const char **word = arena_array(r->a, const char *, 2);
	struct key_source *source = member;
	struct str rest, scheme;

	*source = (struct key_source){word, 1, KEY_COMMAND};
	if (node->kind == NODE_LIST)
		return field_read_value(r, &command, node, source);
	if (!as_line.read(r, row, node, &rest))
		return false;
	(void)str_part(&rest, ":", &scheme);
	if (str_is(scheme, "env") && rest.n > 0 && str_only(rest, of_variable)) {
		source->kind = KEY_ENV;
		word[0] = rest.p;
	} else if (str_is(scheme, "file") && rest.n > 0) {
		source->kind = KEY_FILE;
		word[0] = path_from(r->a, node->source, rest.p);
	} else {
		return field_reject(r, node, nullptr,
				    "say where the credential comes from, not what it is; use %s",
				    as_key_source.syntax);
	}
	return true;
}

static bool read_kafka_option(struct field_reader *r, const struct field_row *row,
			      const struct node *node, void *member)
{
	const struct str key = arena_printf(r->a, KAFKA_OPTIONS "%s", node->key.p);
	struct kafka_option *option = member;
	struct suggest meant = {.wanted = node->key};
	struct err err;
	int n_name;

	*option =
		(struct kafka_option){arena_str(r->a, node->key).p, arena_str(r->a, node->text).p};
	if (kafka_option_is_secret(option->key) && !node->source->is_private)
		return field_reject(
			r, node, nullptr,
			"a secret does not belong here; put it into the environment, as %s",
			settings_variable(r->a, key).p);
	if (kafka_option_check(option, &err) == ST_OK)
		return true;

	const char *why = err_problem(&err); /* field_reject() names the key */
	const char *const *name = kafka_option_names(r->a, &n_name);
	for (int i = 0; i < n_name; i++)
		suggest_offer(&meant, str_c(name[i]));
	if (meant.best.p && !str_eq(meant.best, meant.wanted))
		return field_reject(r, node, nullptr, "%s; did you mean %s", why, meant.best.p);
	return field_reject(r, node, nullptr, "%s", why);
}

const struct field_type as_conninfo = {"string", NODE_WORD, read_conninfo, nullptr, nullptr};
const struct field_type as_key_source = {
	"secret source", NODE_WORD | NODE_LIST, read_key_source, nullptr,
	.syntax = "env:VARIABLE, file:PATH or [PROGRAM, ARGUMENT, ...]"};
const struct field_type as_kafka_option = {"string", NODE_WORD, read_kafka_option, nullptr,
					   nullptr};

/* ---- providers and models ---- */

/* Dots and underscores are not allowed, because they are separators in flags and variables. */
bool settings_read_name(struct field_reader *r, const struct node *node, struct str *name)
{
	*name = arena_str(r->a, node->key);
	if (name->n == 0 || name->n > NAME_BYTES_MAX || !str_only(*name, LOWER_CASE_AND_DIGITS "-"))
		return field_reject(
			r, node, nullptr,
			"this name is not valid; expected 1 to %d characters of a-z 0-9 -",
			NAME_BYTES_MAX);
	return true;
}

/* Reports @err at the line of the key that is its place. */
static bool reject_key(struct field_reader *r, const struct node *node, const struct err *err)
{
	return field_reject(r, node, arena_str(r->a, err_place(err)).p, "%s", err_problem(err));
}

/* Zero is rejected, because it could mean either "no cap" or "spend nothing". */
static bool read_cap(struct field_reader *r, const struct field_row *row, const struct node *node,
		     void *member)
{
	*(int64_t *)member = 0;
	return str_is(node->text, "off") || as_decimal.read(r, row, node, member);
}

const struct field_type as_cap = {"decimal or \"off\"", NODE_WORD, read_cap, nullptr, nullptr};

static bool read_provider(struct field_reader *r, const struct field_row *row,
			  const struct node *node, void *member)
{
	struct provider *provider = member;
	struct err err;

	if (!settings_read_name(r, node, &provider->name) ||
	    !field_read(r, row->rows, node, provider))
		return false;
	provider->ca_file_location = settings_location(r->a, node, "ca_file");
	provider->client_cert_location = settings_location(r->a, node, "client_cert");
	return provider_check(provider, &err) == ST_OK || reject_key(r, node, &err);
}

static bool read_named_model(struct field_reader *r, const struct field_row *row,
			     const struct node *node, void *member)
{
	struct model *model = member;
	struct err err;

	if (!settings_read_name(r, node, &model->name) || !as_model.read(r, row, node, model))
		return false;
	if (!str_is(model->max_tokens_field, "max_completion_tokens") &&
	    strcmp(model->api->name, "openai") != 0)
		return field_reject(r, node, "max_tokens_field",
				    "the %s API has no alternative parameter name; remove this key",
				    model->api->name);
	return llm_api_check(model, &err) == ST_OK || reject_key(r, node, &err);
}

const struct field_type as_provider = {"map", NODE_MAP, read_provider, nullptr, nullptr};
const struct field_type as_named_model = {"map", NODE_MAP, read_named_model, nullptr, nullptr};
