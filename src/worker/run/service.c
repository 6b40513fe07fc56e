/*
 * worker/run/service.c - the configured models, ready to be called. Each has an endpoint, its
 * provider's API key and a rate limit.
 */
#include "private.h"

#include "loop/tool.h"
#include "worker/sandbox/sandbox.h"

static bool is_same_provider_model(const struct model *a, const struct model *b)
{
	return str_eq(a->id, b->id) && str_eq(a->provider, b->provider);
}

static bool is_same(const struct model *a, const struct model *b)
{
	return str_eq(a->name, b->name) && is_same_provider_model(a, b) && a->api == b->api;
}

static struct service *service_same(const struct runs *runs, const struct model *m)
{
	struct service *service;

	TAILQ_FOREACH(service, &runs->services, link)
		if (is_same(service->model, m))
			return service;
	return NULL;
}

void runs_measure_models(const struct runs *runs)
{
	const struct service *service;

	TAILQ_FOREACH(service, &runs->services, link) {
		const int name = metrics_model(runs->config.metrics, service->model);

		metrics_set(runs->config.metrics, calls_in_flight, limit_n_acquired(service->limit),
			    name);
		metrics_set(runs->config.metrics, model_unavailable, service->is_unavailable, name);
	}
}

void runs_set_fleet(struct runs *runs, int n_workers)
{
	struct service *service;

	TAILQ_FOREACH(service, &runs->services, link)
		limit_set_fleet(service->limit, n_workers);
}

/* Models with the same provider and id share a rate limit, even if their other settings differ. */
static struct limit *shared_limit(const struct runs *runs, const struct model *m)
{
	struct service *service;

	TAILQ_FOREACH(service, &runs->services, link)
		if (is_same_provider_model(service->model, m))
			return service->limit;
	return NULL;
}

static void tighten(int64_t *strictest, int64_t other)
{
	if (other && (!*strictest || other < *strictest))
		*strictest = other;
}

/* Returns the strictest rates among the models with the same provider and id. */
static struct rates rates_of(const struct settings *s, const struct model *m)
{
	struct rates strictest = {0};

	for (int i = 0; i < s->n_model; i++) {
		if (!is_same_provider_model(&s->model[i], m))
			continue;
		tighten(&strictest.requests_per_minute, s->model[i].requests_per_minute);
		tighten(&strictest.tokens_per_minute, s->model[i].tokens_per_minute);
		tighten(&strictest.concurrency, s->model[i].concurrency);
	}
	return strictest;
}

static struct service *service_add(struct runs *runs, const struct model *m)
{
	struct service *service = arena_alloc(runs->arena, sizeof(*service));
	const struct rates strictest = rates_of(runs->config.settings, m);

	service->model = m;
	service->limit = shared_limit(runs, m);
	service->owns_limit = !service->limit;
	if (service->owns_limit)
		service->limit = limit_new(runs->config.reactor, &strictest);
	TAILQ_INSERT_TAIL(&runs->services, service, link);
	return service;
}

/* All models of a provider share one credential. For @waits, see credential_open(). */
static enum status connect_service(struct runs *runs, struct service *service, bool waits,
				   struct err *err)
{
	const struct settings *s = runs->config.settings;
	const struct service *other;

	if (provider_endpoint(settings_provider(s, service->model->provider), runs->arena,
			      service->model, &service->endpoint, err) != ST_OK)
		return ST_INVALID;
	TAILQ_FOREACH(other, &runs->services, link) {
		if (other->credential && str_eq(other->model->provider, service->model->provider)) {
			service->credential = credential_ref(other->credential);
			return ST_OK;
		}
	}
	const struct provider *p = settings_provider(s, service->model->provider);
	const enum status status =
		credential_open(runs->config.reactor, p, waits, &service->credential, err);
	if (status != ST_OK)
		err_at(err, "providers.%.*s: ", STR_ARG(p->name));
	return status;
}

/* A running worker must not block on a credential command, because its lease could expire. */
enum status service_open(struct runs *runs, struct service *service, struct err *err)
{
	return service->credential ? ST_OK : connect_service(runs, service, false, err);
}

struct service *service_of(struct runs *runs, const struct model *m)
{
	return model_is_tool(m) ? &runs->tools : service_same(runs, m);
}

const struct model *runs_current_model(const struct runs *runs, const struct model *m)
{
	const struct settings *s = runs->config.settings;
	const struct model *current = settings_model(s, m->name);

	for (int i = 0; !current && i < s->n_model; i++)
		if (is_same_provider_model(&s->model[i], m))
			current = &s->model[i];
	return current;
}

static bool needs_key(const struct runs *runs, const struct model *m)
{
	return runs->config.only ? profile_uses(runs->config.only, m->name)
				 : profiles_use(runs->config.profiles, m);
}

enum status services_open(struct runs *runs, struct err *err)
{
	static const struct model any;
	const struct rates strictest = {.concurrency = sandbox_concurrency()};
	enum status status = ST_OK;

	TAILQ_INIT(&runs->services);
	runs->tools = (struct service){.model = &any};
	runs->tools.limit = limit_new(runs->config.reactor, &strictest);
	for (int i = 0; status == ST_OK && i < runs->config.settings->n_model; i++) {
		struct service *service = service_add(runs, &runs->config.settings->model[i]);

		if (needs_key(runs, service->model))
			status = connect_service(runs, service, true, err);
		if (status == ST_INVALID && !runs->config.only)
			profiles_annotate_error(runs->config.profiles, service->model, err);
	}
	return status;
}

void services_free(struct runs *runs)
{
	struct service *service;

	health_free(runs);
	limit_free(runs->tools.limit);
	TAILQ_FOREACH(service, &runs->services, link) {
		if (service->owns_limit)
			limit_free(service->limit);
		credential_close(service->credential);
	}
}
