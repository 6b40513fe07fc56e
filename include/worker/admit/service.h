/*
 * worker/admit/service.h - the configured models, ready to be called. Each has a transport, an
 * endpoint, its provider's API key and a rate limit.
 */
#ifndef WORKER_ADMIT_SERVICE_H
#define WORKER_ADMIT_SERVICE_H

#include "io/config/settings.h"
#include "io/llm/credential.h"
#include "io/llm/limit.h"
#include "worker/admit/transport.h"

struct service {
	struct services *all;
	const struct model *model; /* in the settings; NULL for the tools */
	const struct transport *transport;
	struct endpoint endpoint;
	struct credential *credential; /* its provider's; NULL until service_connect() */
	const char *missing_key;       /* see services_find_missing_keys(); NULL: none */
	struct limit *limit;	       /* shared by the models of one provider and id */
	bool owns_limit;
	bool has_logged_mismatch;	/* model_mismatch has been logged */
	struct str tier_warning;	/* see service_check_tier(); absent if there is none */
	struct refused_schema *refused; /* a list; see service_refuses_schema() */
};

struct services {
	struct arena *arena;
	struct reactor *reactor;
	const struct settings *settings;
	struct client *client;
	struct service *model; /* one for each model in the settings, in their order */
	struct service tools;  /* represents all tools */
};

/* Borrows the reactor and the settings. @n_connections is the expected peak of open requests. No
 * model is connected yet. */
struct services *services_new(struct reactor *, const struct settings *, int n_connections);
/* Close all permits first. NULL is fine. */
void services_free(struct services *);

/* Returns the service of a tool or a configured model, or NULL if the model is not configured. */
struct service *service_of(struct services *, const struct model *);

/*
 * Loads the model's endpoint and API key, unless that is done. For @waits, see credential_open().
 * ST_INVALID: the endpoint or the credential is invalid. ST_DOWN: a credential command produced no
 * key.
 */
enum status service_connect(struct service *, bool waits, struct err *err);

/* Sets `missing_key` for each model whose API key is in a variable that is unset or empty. The
 * gates then park the jobs that need such a model. */
void services_find_missing_keys(struct services *);
/* Returns the names of those variables, one per line. It lives as long as the services. */
const char *services_missing_keys(const struct services *);

/* If the response came from a service tier that has no price, sets `tier_warning` and logs it.
 * That happens once for each model. */
void service_check_tier(struct service *, const struct response *);
/* Returns a copy in @a of the `tier_warning` of each model in the settings. */
struct str *services_tier_warnings(const struct services *, struct arena *a);

/* Whether the server refuses the output_schema of this profile version. Only a probe can show that,
 * and the service remembers it until it is freed. */
bool service_refuses_schema(const struct service *, const uint8_t profile_sha[SHA_BYTES]);
void service_add_refused_schema(struct service *, const uint8_t profile_sha[SHA_BYTES]);

/* Whether it is the tools, or a model with an API key that is not being renewed. */
bool service_is_ready(const struct service *);

#endif
