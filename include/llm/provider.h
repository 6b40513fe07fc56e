/*
 * llm/provider.h - a provider is a server of models: its address, its key and the way to it.
 * The settings fill one for each `providers.NAME`.
 */
#ifndef LLM_PROVIDER_H
#define LLM_PROVIDER_H

#include "llm/client.h"

/* Where a secret comes from. llm/credential.h fetches it. */
struct key_source {
	const char *const *word; /* variable, path, or program and arguments; NULL at the end */
	int n_word;
	enum key_kind { KEY_NONE, KEY_ENV, KEY_FILE, KEY_COMMAND } kind;
};

struct provider {
	struct str name;
	struct key_source key;

	/* For each of these three, NULL means the default of the model's API format. */
	const char *base_url;	 /* "https://api.openai.com/v1" */
	const char *path;	 /* follows base_url; it may hold {model} and a query */
	const char *auth_header; /* "Authorization: Bearer {key}" */

	const char *const *header; /* further headers, each "Name: value" */
	int n_header;
	const char *ca_file;	     /* NULL: the system's certificates */
	const char *client_cert;     /* a PEM file that holds the private key too; NULL: none */
	const char *proxy;	     /* NULL: as https_proxy and no_proxy in the environment say */
	struct key_source proxy_key; /* USER:PASSWORD for the proxy; never a command */
	const char *no_proxy;	     /* hosts to reach directly, separated by commas; NULL: none */

	/* Where the two files were named, as "FILE:LINE". Each is set if its file is. */
	const char *ca_file_location, *client_cert_location;
};

/* Refuses the values that would otherwise fail late or silently. It opens no file.
 * ST_INVALID: *err is "KEY: what is wrong; the fix". */
enum status provider_check(const struct provider *, struct err *err) MUST_CHECK;

/*
 * Makes the endpoint of a model at its provider, in @a. credential_apply() adds the secrets.
 * ST_INVALID: the provider is NULL, or one of its files cannot be read; *err names the setting.
 */
enum status provider_endpoint(const struct provider *, struct arena *a, const struct model *,
			      struct endpoint *out, struct err *err) MUST_CHECK;

#endif
