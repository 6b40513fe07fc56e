/*
 * io/llm/provider.h - a provider is a server that hosts models: its URL, API key, TLS and proxy
 * options. There is one for each `providers.NAME` in the settings.
 */
#ifndef LLM_PROVIDER_H
#define LLM_PROVIDER_H

#include "io/llm/client.h"

/* Where a secret comes from. llm/credential.h fetches it. */
struct key_source {
	const char *const *word; /* variable, path, or program and arguments; NULL-terminated */
	int n_word;
	enum key_kind { KEY_NONE, KEY_ENV, KEY_FILE, KEY_COMMAND } kind;
};

struct provider {
	struct str name;
	struct key_source key;

	/* For each of these three, NULL means the default of the model's API format. */
	const char *base_url;	 /* "https://api.openai.com/v1" */
	const char *path;	 /* appended to base_url; may contain {model} and a query */
	const char *auth_header; /* "Authorization: Bearer {key}" */

	const char *batch_endpoint; /* `endpoint` of an OpenAI batch; NULL: the default */

	const char *const *header; /* extra headers, each "Name: value" */
	int n_header;
	const char *ca_file;	     /* NULL: the system's certificates */
	const char *client_cert;     /* PEM file that includes the private key; NULL: none */
	const char *proxy;	     /* NULL: use https_proxy and no_proxy from the environment */
	struct key_source proxy_key; /* USER:PASSWORD for the proxy; never a command */

	/* Where each file was configured, as "FILE:LINE". Set whenever the file is set. */
	const char *ca_file_location, *client_cert_location;
};

/* Rejects values that would otherwise fail late or silently. Does not open any files.
 * On ST_INVALID, *err has the form "key: problem; hint". */
enum status provider_check(const struct provider *, struct err *err);

/*
 * Builds a model's endpoint at its provider, in @a. credential_apply() adds the secrets.
 * ST_INVALID: the provider is NULL, or one of its files cannot be read; *err names the setting.
 */
enum status provider_endpoint(const struct provider *, struct arena *a, const struct model *,
			      struct endpoint *out, struct err *err);

/* Whether the provider is the API's own endpoint, perhaps of a region, as in eu.api.openai.com. */
bool provider_is_vendor(const struct provider *, const struct llm_api *);

#endif
