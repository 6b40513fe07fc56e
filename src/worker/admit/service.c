/*
 * worker/admit/service.c - gives each configured model its endpoint, API key and rate limit.
 */
#include "worker/admit/service.h"

#include "base/os/log.h"
#include "io/config/model.h"
#include "worker/sandbox/sandbox.h"

#include <stdlib.h>

struct refused_schema {
	struct refused_schema *next;
	uint8_t profile_sha[SHA_BYTES];
};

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
		if (!model_has_same_id(&s->model[i], m))
			continue;
		tighten(&strictest.requests_per_minute, s->model[i].requests_per_minute);
		tighten(&strictest.tokens_per_minute, s->model[i].tokens_per_minute);
		tighten(&strictest.concurrency, s->model[i].concurrency);
	}
	return strictest;
}

/* Models with the same provider and id share a rate limit, even if their other settings differ. */
static void add_model(struct services *all, int no)
{
	const struct model *m = &all->settings->model[no];
	const struct rates strictest = rates_of(all->settings, m);
	struct service *service = &all->model[no];

	*service = (struct service){.all = all, .model = m, .transport = &http_transport};
	for (int i = 0; i < no; i++)
		if (model_has_same_id(all->model[i].model, m))
			service->limit = all->model[i].limit;
	service->owns_limit = !service->limit;
	if (service->owns_limit)
		service->limit = limit_new(all->reactor, &strictest);
}

struct services *services_new(struct reactor *reactor, const struct settings *s, int n_connections)
{
	const struct rates sandboxes = {.concurrency = sandbox_concurrency()};
	struct arena *a = arena_new();
	struct services *all = arena_alloc(a, sizeof(*all));

	*all = (struct services){.arena = a,
				 .reactor = reactor,
				 .settings = s,
				 .client = client_open(reactor, n_connections),
				 .model = arena_array(a, struct service, s->n_model),
				 .tools = {.all = all,
					   .transport = &tool_transport,
					   .limit = limit_new(reactor, &sandboxes)}};
	for (int i = 0; i < s->n_model; i++)
		add_model(all, i);
	return all;
}

void services_free(struct services *all)
{
	if (!all)
		return;
	client_free(all->client);
	limit_free(all->tools.limit);
	for (int i = 0; i < all->settings->n_model; i++) {
		if (all->model[i].owns_limit)
			limit_free(all->model[i].limit);
		credential_close(all->model[i].credential);
	}
	arena_free(all->arena);
}

struct service *service_of(struct services *all, const struct model *m)
{
	if (model_is_tool(m))
		return &all->tools;
	for (int i = 0; i < all->settings->n_model; i++) {
		const struct model *own = all->model[i].model;

		if (str_eq(own->name, m->name) && model_has_same_id(own, m) && own->api == m->api)
			return &all->model[i];
	}
	return nullptr;
}

/* All models of a provider share one credential. */
enum status service_connect(struct service *service, bool waits, struct err *err)
{
	const struct services *all = service->all;
	const struct provider *p = settings_provider(all->settings, service->model->provider);

	if (service->credential)
		return ST_OK;
	if (provider_endpoint(p, all->arena, service->model, &service->endpoint, err) != ST_OK)
		return ST_INVALID;
	for (int i = 0; i < all->settings->n_model; i++) {
		if (all->model[i].credential && str_eq(all->model[i].model->provider, p->name)) {
			service->credential = credential_ref(all->model[i].credential);
			return ST_OK;
		}
	}
	const enum status status =
		credential_open(all->reactor, p, waits, &service->credential, err);
	if (status != ST_OK)
		err_at(err, "providers.%.*s: ", STR_ARG(p->name));
	return status;
}

void services_find_missing_keys(struct services *all)
{
	for (int i = 0; i < all->settings->n_model; i++) {
		struct service *service = &all->model[i];
		const struct key_source *key =
			&settings_provider(all->settings, service->model->provider)->key;

		if (key->kind == KEY_ENV && str_c(getenv(key->word[0])).n == 0)
			service->missing_key = key->word[0];
	}
}

const char *services_missing_keys(const struct services *all)
{
	struct buf lines = BUF(SIZE_MAX / 2);

	for (int i = 0; i < all->settings->n_model; i++)
		if (all->model[i].missing_key)
			buf_printf(&lines, "%s%s", lines.n ? "\n" : "", all->model[i].missing_key);
	return arena_take(all->arena, &lines).p;
}

bool service_refuses_schema(const struct service *service, const uint8_t profile_sha[SHA_BYTES])
{
	for (const struct refused_schema *r = service->refused; r; r = r->next)
		if (memcmp(r->profile_sha, profile_sha, SHA_BYTES) == 0)
			return true;
	return false;
}

void service_add_refused_schema(struct service *service, const uint8_t profile_sha[SHA_BYTES])
{
	struct refused_schema *refused = arena_alloc(service->all->arena, sizeof(*refused));

	refused->next = service->refused;
	memcpy(refused->profile_sha, profile_sha, SHA_BYTES);
	service->refused = refused;
}

bool service_is_ready(const struct service *service)
{
	return !service->model || (service->credential && credential_ready(service->credential));
}

void service_check_tier(struct service *s, const struct response *response)
{
	if (!response->unpriced_tier.p || s->tier_warning.p)
		return;
	s->tier_warning = arena_printf(
		s->all->arena,
		"models.%.*s: costs are undercounted, because the service tier \"%.*s\" has no "
		"price and counts as standard; change the tier at your provider, or enter "
		"its prices",
		STR_ARG(s->model->name), STR_ARG(response->unpriced_tier));
	log_warn("unpriced_tier", L_STRN("model", s->model->name),
		 L_STRN("tier", response->unpriced_tier),
		 L_STR("hint", "costs are undercounted; change the tier, or enter its prices"));
}

struct str *services_tier_warnings(const struct services *all, struct arena *a)
{
	struct str *warning = arena_array(a, struct str, all->settings->n_model);

	for (int i = 0; i < all->settings->n_model; i++)
		warning[i] = arena_str(a, all->model[i].tier_warning);
	return warning;
}
