/*
 * io/llm/provider.c - validates a provider's settings, and combines them with a model's API format
 * into an endpoint.
 */
#include "io/llm/provider.h"

#include "base/text/text.h"

#include <errno.h>
#include <unistd.h>

enum { CONNECT_TIMEOUT_MS = 10000 };

/* libcurl would not open the file until the first request, and its error would not name the
 * setting. */
static enum status check_file(const struct provider *p, const char *key, const char *path,
			      const char *location, struct err *err)
{
	if (!path || access(path, R_OK) == 0)
		return ST_OK;
	return err_set(err, ST_INVALID,
		       "%s: providers.%.*s.%s: %s cannot be read (%s); fix its path", location,
		       STR_ARG(p->name), key, path, strerror(errno));
}

/* Whether @text is "Name: value" and has @part in the value. */
static bool is_header(const char *text, const char *part)
{
	const char *colon = strchr(text, ':');

	return colon && colon != text && strstr(colon, part);
}

static bool is_proxy(struct str url)
{
	return str_starts(url, "http://") || str_starts(url, "https://") ||
	       str_starts(url, "socks5h://");
}

enum status provider_check(const struct provider *p, struct err *err)
{
	if (p->auth_header && !is_header(p->auth_header, KEY_SLOT))
		return ERR_IN(err, ST_INVALID, "auth_header", "write it as \"api-key: {key}\"");
	if (p->path && (*p->path != '/' || strpbrk(p->path, "# ")))
		return ERR_IN(err, ST_INVALID, "path",
			      "\"%s\" does not begin with a /, or contains a # or a space",
			      p->path);
	if (p->batch_endpoint && *p->batch_endpoint != '/')
		return ERR_IN(err, ST_INVALID, "batch_endpoint",
			      "expected a path, such as /v1/chat/completions");
	for (int i = 0; i < p->n_header; i++) {
		if (!is_header(p->header[i], ""))
			return ERR_IN(err, ST_INVALID, "headers",
				      "item %d is not a header; write it as \"Name: value\"",
				      i + 1);
	}
	if (p->proxy && strchr(p->proxy, '@'))
		return ERR_IN(err, ST_INVALID, "proxy",
			      "the URL must not contain a user name; "
			      "set proxy_key to the source of USER:PASSWORD");
	if (p->proxy_key.kind == KEY_COMMAND)
		return ERR_IN(err, ST_INVALID, "proxy_key",
			      "a command is not allowed here; use env:VARIABLE or file:PATH");
	if (p->proxy && !is_proxy(str_c(p->proxy)))
		return ERR_IN(err, ST_INVALID, "proxy",
			      "write it as http://HOST:PORT, https://HOST:PORT or "
			      "socks5h://HOST:PORT");
	return ST_OK;
}

/* Gemini and Vertex AI stream from another path, so a provider's own path is changed too. */
static const char *path_of(struct arena *a, const struct provider *provider,
			   const struct model *model)
{
	const struct llm_api *api = model->api;
	const char *path = provider->path ? provider->path : api->path;
	const char *at =
		model->stream && api->stream.method ? strstr(path, api->stream.method) : nullptr;

	if (!at)
		return path;
	path = arena_printf(a, "%.*s%s%s", (int)(at - path), path, api->stream.stream_method,
			    at + strlen(api->stream.method))
		       .p;
	if (!api->stream.query)
		return path;
	return arena_printf(a, "%s%c%s", path, strchr(path, '?') ? '&' : '?', api->stream.query).p;
}

/* Joins base URL and path. The model's id is escaped as one path segment (RFC 3986, 3.3). */
static const char *url_of(struct arena *a, const struct provider *provider,
			  const struct model *model)
{
	static const char slot[] = "{model}";
	const char *base = provider->base_url ? provider->base_url : model->api->base_url;
	const char *path = path_of(a, provider, model);
	const char *at = strstr(path, slot);

	if (!at)
		return arena_printf(a, "%s%s", base, path).p;
	const struct str id = text_percent_encode(a, model->id, ":@");

	return arena_printf(a, "%s%.*s%s%s", base, (int)(at - path), path, id.p, at + strlen(slot))
		.p;
}

bool provider_is_vendor(const struct provider *provider, const struct llm_api *api)
{
	const char *scheme = "https://";

	if (!provider->base_url || str_starts(str_c(provider->base_url), api->base_url))
		return true;
	if (!str_starts(str_c(provider->base_url), scheme))
		return false;

	const char *host = provider->base_url + strlen(scheme);
	const char *after_region = host + strspn(host, "abcdefghijklmnopqrstuvwxyz");

	return *after_region == '.' &&
	       str_starts(str_c(after_region + 1), api->base_url + strlen(scheme));
}

enum status provider_endpoint(const struct provider *provider, struct arena *a,
			      const struct model *model, struct endpoint *out, struct err *err)
{
	int n_header = 0;

	if (!provider)
		return err_set(err, ST_INVALID,
			       "models.%.*s: the settings have no provider \"%.*s\"; add it",
			       STR_ARG(model->name), STR_ARG(model->provider));
	if (check_file(provider, "ca_file", provider->ca_file, provider->ca_file_location, err) !=
		    ST_OK ||
	    check_file(provider, "client_cert", provider->client_cert,
		       provider->client_cert_location, err) != ST_OK)
		return ST_INVALID;
	const char **header = arena_array(a, const char *, provider->n_header + 2);
	if (model->api->header)
		header[n_header++] = model->api->header;
	for (int i = 0; i < provider->n_header; i++)
		header[n_header++] = provider->header[i];
	*out = (struct endpoint){
		.url = url_of(a, provider, model),
		.stream_api = model->stream ? model->api : nullptr,
		.header = header,
		.key_header =
			provider->auth_header ? provider->auth_header : model->api->auth_header,
		.ca_file = provider->ca_file,
		.client_cert = provider->client_cert,
		.proxy = provider->proxy,
		.connect_timeout_ms = CONNECT_TIMEOUT_MS,
		.is_vendors = provider_is_vendor(provider, model->api),
	};
	return ST_OK;
}
