/*
 * worker/run/runs.c - the set of jobs in memory, as its owner sees it. It also connects the parts
 * that the gates consult.
 */
#include "private.h"

#include "base/core/memo.h"
#include "base/os/log.h"
#include "worker/admit/prober.h"

/* Well below the number of waiting messages at which capacity.c stops all intake. */
enum { OPENING_BATCH_MAX = 128 };

/* ---- arrivals ---- */

void runs_message(struct runs *runs, const struct record *m, int n_crash)
{
	struct run *r = run_new(runs);

	run_move(r, intake_begin(r, m, n_crash));
}

void runs_orphan(struct runs *runs, struct orphan_job *o)
{
	struct run *r = run_new(runs);

	run_move(r, resume_begin(r, o));
}

/* ---- changes that waiting jobs react to ---- */

static void recheck_all(void *owner)
{
	struct runs *runs = owner;

	for (struct run *r = LIST_FIRST(&runs->all), *next; r; r = next) {
		next = LIST_NEXT(r, link); /* a message that becomes a dead letter is freed */
		run_recheck(r);
	}
}

void runs_set_batches(struct runs *runs, const struct watched_batch *watched, int n)
{
	lanes_set_batches(runs->lanes, watched, n);
	for (int i = 0; i < n; i++)
		if (watched[i].state != BATCH_RUNNING)
			health_forget_batch(runs->gates.health, watched[i].name);
	recheck_all(runs);
}

void runs_sweep(struct runs *runs)
{
	recheck_all(runs);
	lanes_sweep(runs->lanes, 2 * runs_busy(runs) < runs->n_runs);
	health_sweep(runs->gates.health);
}

void runs_stop(struct runs *runs)
{
	runs->stopping = true;
}

void runs_report_demand(struct runs *runs, struct buf *lines)
{
	const struct service *service = runs->gates.services->model;

	for (int i = 0; i < runs->config.settings->n_model; i++)
		if (service[i].owns_limit)
			limit_report_demand(service[i].limit, service[i].model, lines);
}

void runs_share_limits(struct runs *runs, struct str others, int n_workers)
{
	const struct service *service = runs->gates.services->model;

	for (int i = 0; i < runs->config.settings->n_model; i++)
		if (service[i].owns_limit)
			limit_share(service[i].limit, service[i].model, others, n_workers);
}

/* ---- questions ---- */

struct services *runs_services(const struct runs *runs)
{
	return runs->gates.services;
}

int runs_count(const struct runs *runs)
{
	return runs->n_runs;
}

int runs_admitted(const struct runs *runs)
{
	return lanes_n_admitted(runs->lanes);
}

int runs_busy(const struct runs *runs)
{
	int n = 0;

	for (enum run_state state = 0; state < N_RUN_STATES; state++)
		n += run_state_is_busy(state) ? runs->n_in_state[state] : 0;
	return n;
}

size_t runs_bytes(const struct runs *runs)
{
	return runs->gates.bytes;
}

bool runs_may_keep_reading(const struct runs *runs)
{
	return lanes_may_keep_reading(runs->lanes);
}

bool runs_wait_for_profile(const struct runs *runs)
{
	return runs->n_in_state[RUN_FINDING_PROFILE] + runs->n_in_state[RUN_LOADING_PROFILE] > 0;
}

bool runs_wait_for_batch(const struct runs *runs)
{
	return runs->n_in_state[RUN_OPENING_BATCH] + runs->n_in_state[RUN_FOLLOWING] >=
	       OPENING_BATCH_MAX;
}

int runs_n_unnumbered(const struct runs *runs)
{
	return runs->n_in_state[RUN_FINDING_PROFILE] + runs->n_in_state[RUN_LOADING_PROFILE] +
	       runs->n_in_state[RUN_OPENING_BATCH] + runs->n_in_state[RUN_FOLLOWING];
}

void runs_alerts(const struct runs *runs, struct buf *lines)
{
	health_alerts(runs->gates.health, lines);
}

void runs_rejected_keys(const struct runs *runs, struct buf *lines)
{
	health_rejected_keys(runs->gates.health, lines);
}

void runs_set_batch_api_outages(struct runs *runs, struct str lines)
{
	health_set_batch_api_outages(runs->gates.health, lines);
}

void runs_measure_models(const struct runs *runs)
{
	struct metrics *m = runs->config.metrics;

	for (int i = 0; i < runs->config.settings->n_model; i++) {
		const struct service *service = &runs->gates.services->model[i];
		const int name = metrics_model(m, service->model);

		metrics_set(m, calls_in_flight, limit_n_acquired(service->limit), name);
		metrics_set(m, model_unavailable,
			    health_is_unavailable(runs->gates.health, service), name);
	}
}

/* ---- lifecycle ---- */

static bool may_send(void *owner)
{
	const struct runs *runs = owner;

	return !runs->stopping && trail_is_up(runs->config.trail) &&
	       runs->config.hooks->may_act(runs->config.owner);
}

static void on_probe_due(void *owner, struct route *route)
{
	prober_start(((struct runs *)owner)->prober, route);
}

static bool on_unavailable(void *owner, const struct model *model, enum response_class class,
			   struct str setting)
{
	const struct runs_config *c = &((struct runs *)owner)->config;

	if (c->hooks->model_unavailable)
		c->hooks->model_unavailable(c->owner, model, class, setting);
	return c->hooks->model_unavailable != nullptr;
}

static bool on_schema_refused(void *owner, struct str note)
{
	const struct runs_config *c = &((struct runs *)owner)->config;

	if (c->hooks->schema_refused)
		c->hooks->schema_refused(c->owner, note);
	return c->hooks->schema_refused != nullptr;
}

static void on_batch_fails(void *owner, struct str batch, enum response_class class)
{
	const struct runs_config *c = &((struct runs *)owner)->config;

	if (c->hooks->batch_fails)
		c->hooks->batch_fails(c->owner, batch, class);
}

static void on_probe_ended(void *owner, struct str batch, struct str model_id, int64_t micro_usd)
{
	const struct runs_config *c = &((struct runs *)owner)->config;

	if (micro_usd > 0 && c->hooks->probe_billed)
		c->hooks->probe_billed(c->owner, batch, model_id, micro_usd);
	recheck_all(owner);
}

/* Logs each variable once, although several models may need it. */
static void warn_of_missing_key(const struct runs *runs, const struct service *service)
{
	for (const struct service *s = runs->gates.services->model; s < service; s++)
		if (str_is(str_c(s->missing_key), service->missing_key) &&
		    profiles_use(runs->config.profiles, s->model))
			return;
	log_warn("api_key_missing", L_STR("variable", service->missing_key),
		 L_STR("hint", "set it and restart the worker; its jobs wait until then"));
}

/* Loads the API keys of the models that a profile uses. The others are loaded when needed. */
static enum status connect_models(struct runs *runs, struct err *err)
{
	const struct runs_config *c = &runs->config;
	enum status status = ST_OK;

	if (c->waits_for_keys)
		services_find_missing_keys(runs->gates.services);
	for (int i = 0; status == ST_OK && i < c->settings->n_model; i++) {
		struct service *service = &runs->gates.services->model[i];

		if (!profiles_use(c->profiles, service->model))
			continue;
		if (service->missing_key)
			warn_of_missing_key(runs, service);
		else
			status = service_connect(service, true, err);
		if (status == ST_INVALID)
			profiles_annotate_error(c->profiles, service->model, err);
	}
	return status;
}

enum status runs_new(const struct runs_config *c, struct runs **out, struct err *err)
{
	static const struct health_events health_events = {.probe_due = on_probe_due,
							   .unavailable = on_unavailable,
							   .schema_refused = on_schema_refused,
							   .batch_fails = on_batch_fails};
	const int64_t n_jobs_max =
		c->is_trial ? TRIAL_JOBS_MAX
			    : c->settings->max_in_flight + spare_capacity(c->settings);
	struct services *services = services_new(c->reactor, c->settings, (int)n_jobs_max);
	struct arena *a = arena_new();
	struct runs *runs = arena_alloc(a, sizeof(*runs));

	*runs = (struct runs){.config = *c,
			      .arena = a,
			      .gates = {.services = services,
					.health = health_new(services, &health_events, runs),
					.spend = c->spend,
					.local_budget = c->local_budget,
					.metrics = c->metrics,
					.may_send = may_send,
					.owner = runs},
			      .n_skipped = arena_array(a, int64_t, c->settings->n_mapping),
			      .memo = memo_new(a),
			      .templates = memo_new(a),
			      .lanes = lanes_new(c->settings),
			      .prober = prober_new(&runs->gates, on_probe_ended, runs)};
	if (c->is_trial) /* it cannot park its jobs, and one brief outage may fail them all */
		health_ignore_streaks(runs->gates.health);
	TAILQ_INIT(&runs->due);
	reactor_turn(c->reactor, runs_take_turns, runs);

	const enum status status = c->is_trial ? ST_OK : connect_models(runs, err);
	if (status != ST_OK)
		runs_free(runs);
	*out = status == ST_OK ? runs : nullptr;
	return status;
}

void runs_free(struct runs *runs)
{
	if (!runs)
		return;
	while (!LIST_EMPTY(&runs->all))
		run_move(LIST_FIRST(&runs->all), RUN_GONE);
	reactor_turn_end(runs->config.reactor, runs);
	prober_free(runs->prober);
	lanes_free(runs->lanes);
	memo_release(runs->memo);
	memo_release(runs->templates);
	health_free(runs->gates.health);
	services_free(runs->gates.services);
	arena_free(runs->arena);
}
