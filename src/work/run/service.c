/*
 * work/run/service.c - the models of the settings, ready to be called.
 * Each has an endpoint, its provider's key and a limit.
 */
#include "private.h"

#include "loop/tool.h"
#include "work/sandbox/sandbox.h"

static bool is_one_model(const struct model *a, const struct model *b)
{
	return str_eq(a->id, b->id) && str_eq(a->provider, b->provider);
}

static bool is_same(const struct model *a, const struct model *b)
{
	return str_eq(a->name, b->name) && is_one_model(a, b) && a->wire == b->wire;
}

static struct service *service_same(const struct runs *rs, const struct model *m)
{
	struct service *v;

	TAILQ_FOREACH(v, &rs->services, link)
		if (is_same(v->model, m))
			return v;
	return NULL;
}

void runs_measure_models(const struct runs *rs)
{
	const struct service *v;

	TAILQ_FOREACH(v, &rs->services, link) {
		const int name = metrics_model(rs->c.metrics, v->model);

		metrics_set(rs->c.metrics, calls_open, limit_n_out(v->limit), name);
		metrics_set(rs->c.metrics, model_at_fault, v->is_at_fault, name);
	}
}

void runs_set_fleet(struct runs *rs, int n_workers)
{
	struct service *v;

	rs->n_workers = n_workers;
	TAILQ_FOREACH(v, &rs->services, link)
		limit_set_fleet(v->limit, n_workers);
}

/* Rows of one model, as with another `thinking`, share its limit. */
static struct limit *shared_limit(const struct runs *rs, const struct model *m)
{
	struct service *v;

	TAILQ_FOREACH(v, &rs->services, link)
		if (is_one_model(v->model, m))
			return v->limit;
	return NULL;
}

static void tighten(int64_t *most, int64_t other)
{
	if (other && (!*most || other < *most))
		*most = other;
}

/* The strictest numbers of all rows of the model. */
static struct rates rates_of(const struct settings *s, const struct model *m)
{
	struct rates most = {0};

	for (int i = 0; i < s->n_model; i++) {
		if (!is_one_model(&s->model[i], m))
			continue;
		tighten(&most.requests_per_minute, s->model[i].requests_per_minute);
		tighten(&most.tokens_per_minute, s->model[i].tokens_per_minute);
		tighten(&most.concurrency, s->model[i].concurrency);
	}
	return most;
}

static struct service *service_add(struct runs *rs, const struct model *m)
{
	struct service *v = arena_alloc(rs->arena, sizeof(*v));
	const struct rates most = rates_of(rs->c.settings, m);

	v->model = m;
	v->limit = shared_limit(rs, m);
	v->owns_limit = !v->limit;
	if (v->owns_limit)
		v->limit = limit_new(rs->c.reactor, &most);
	TAILQ_INSERT_TAIL(&rs->services, v, link);
	return v;
}

/* All models of a provider share one credential. @waits: as for credential_open(). */
static enum status connect_service(struct runs *rs, struct service *v, bool waits, struct err *err)
{
	const struct settings *s = rs->c.settings;
	const struct service *other;

	if (provider_endpoint(settings_provider(s, v->model->provider), rs->arena, v->model,
			      &v->endpoint, err) != ST_OK)
		return ST_INVALID;
	TAILQ_FOREACH(other, &rs->services, link) {
		if (other->credential && str_eq(other->model->provider, v->model->provider)) {
			v->credential = credential_hold(other->credential);
			return ST_OK;
		}
	}
	const struct provider *p = settings_provider(s, v->model->provider);
	const enum status status = credential_open(rs->c.reactor, p, waits, &v->credential, err);
	if (status != ST_OK)
		err_at(err, "providers.%.*s: ", STR_ARG(p->name));
	return status;
}

/* A running worker must not wait for a key's command: its lease would run out. */
enum status service_open(struct runs *rs, struct service *v, struct err *err)
{
	return v->credential ? ST_OK : connect_service(rs, v, false, err);
}

struct service *service_of(struct runs *rs, const struct model *m)
{
	return model_is_tool(m) ? &rs->tools : service_same(rs, m);
}

const struct model *runs_model_today(const struct runs *rs, const struct model *m)
{
	const struct settings *s = rs->c.settings;
	const struct model *today = settings_model(s, m->name);

	for (int i = 0; !today && i < s->n_model; i++)
		if (is_one_model(&s->model[i], m))
			today = &s->model[i];
	return today;
}

static bool needs_key(const struct runs *rs, const struct model *m)
{
	return rs->c.only ? profile_uses(rs->c.only, m->name) : profiles_use(rs->c.profiles, m);
}

enum status services_open(struct runs *rs, struct err *err)
{
	static const struct model any;
	const struct rates most = {.concurrency = sandbox_at_once()};
	enum status status = ST_OK;

	TAILQ_INIT(&rs->services);
	rs->tools = (struct service){.model = &any};
	rs->tools.limit = limit_new(rs->c.reactor, &most);
	for (int i = 0; status == ST_OK && i < rs->c.settings->n_model; i++) {
		struct service *v = service_add(rs, &rs->c.settings->model[i]);

		if (needs_key(rs, v->model))
			status = connect_service(rs, v, true, err);
	}
	return status;
}

void services_free(struct runs *rs)
{
	struct service *v;

	health_free(rs);
	limit_free(rs->tools.limit);
	TAILQ_FOREACH(v, &rs->services, link) {
		if (v->owns_limit)
			limit_free(v->limit);
		credential_close(v->credential);
	}
}
