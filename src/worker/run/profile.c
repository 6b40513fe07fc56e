/*
 * worker/run/profile.c - binds profile versions to this worker, and reloads its profile files. A
 * version supplies prompts, checks and limits, but models and tools are always the worker's own.
 *
 * A job whose version needs a model or a tool that this worker lacks is parked for another worker.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/file.h"
#include "base/os/log.h"
#include "core/loop/tool.h"
#include "io/config/model.h"

enum { RELOAD_POLLS_MAX = 4 }; /* a reload takes two, and more while files keep changing */

/* Returns this worker's model with the model's name, or else with its id and provider, or NULL. */
static const struct model *current_model(const struct settings *s, const struct model *m)
{
	const struct model *current = settings_model(s, m->name);

	for (int i = 0; !current && i < s->n_model; i++)
		if (model_has_same_id(&s->model[i], m))
			current = &s->model[i];
	return current;
}

/* Looks up the worker's models by name. If one was retired, uses all models of the current
 * profile. */
static enum status find_models(const struct runs *runs, struct profile_binding *binding,
			       struct model *models)
{
	const struct profile *profile = binding->profile;
	/* If the settings are older than the version, a missing model is not retired but not yet
	 * configured. */
	const bool may_be_behind =
		binding->is_pinned && runs->config.settings->modified_ms < binding->stored_ms;

	for (int role = 0; role < N_ROLES; role++) {
		if (!profile_has_role(profile, role))
			continue;
		const struct model *named = &profile->model[role];
		const struct model *own =
			may_be_behind ? settings_model(runs->config.settings, named->name)
				      : current_model(runs->config.settings, named);
		if (own) {
			models[role] = *own;
			continue;
		}
		const struct profile *current =
			profiles_named(runs->config.profiles, profile->name, nullptr);
		if (may_be_behind || !current || current->mode != profile->mode)
			return err_set(&binding->why, may_be_behind ? ST_AGAIN : ST_DIVERGED,
				       "its %s \"%.*s\" is not configured on this worker; add it "
				       "to the settings and restart the worker",
				       role_names[role], STR_ARG(named->name));
		memcpy(models, current->model, sizeof(current->model));
		break;
	}
	return ST_OK;
}

/* Permission to store a profile version must not allow running arbitrary commands on the
 * workers. */
static enum status allow_tools(const struct runs *runs, struct profile_binding *binding)
{
	for (int i = 0; binding->is_pinned && i < binding->profile->n_tool; i++) {
		const struct tool *tool = &binding->profile->tool[i];

		if (!profiles_allow_tool(runs->config.profiles, tool))
			return err_set(&binding->why, ST_AGAIN,
				       "the command of its tool \"%.*s\" is not allowed; add the "
				       "tool to one of this worker's profile files",
				       STR_ARG(tool->name));
	}
	return ST_OK;
}

static void assess(struct runs *runs, struct profile_binding *binding)
{
	const struct profile *profile = binding->profile;
	struct model *models = arena_array(runs->arena, struct model, N_ROLES);
	struct arena *a = arena_new();

	memcpy(models, profile->model, sizeof(profile->model));
	binding->models = models;
	binding->status = allow_tools(runs, binding);
	if (binding->status == ST_OK)
		binding->status = find_models(runs, binding, models);
	binding->has_other_models =
		binding->status == ST_OK &&
		!str_eq(role_models_json(a, models), role_models_json(a, profile->model));
	binding->is_current = true;
	if (binding->status == ST_AGAIN)
		log_error("profile_cannot_run", L_STRN("profile", profile->name),
			  L_STRN("version", binding->version), L_STR("reason", binding->why.text));
	if (binding->has_other_models)
		log_warn("profile_models_differ", L_STRN("profile", profile->name),
			 L_STR("reason",
			       "its jobs were submitted with different models; this worker "
			       "uses the models that it loaded at startup"));
	arena_free(a);
}

static struct profile_binding *find_binding(const struct run *r, const struct profile *profile)
{
	const bool is_pinned = r->job->profile_version != nullptr;
	struct profile_binding *binding = r->runs->bindings;

	while (binding && (binding->profile != profile || binding->is_pinned != is_pinned))
		binding = binding->next;
	return binding;
}

bool run_has_binding(const struct run *r, const struct profile *profile)
{
	return find_binding(r, profile) != nullptr;
}

const struct profile_binding *run_binding(const struct run *r, int64_t stored_ms)
{
	struct runs *runs = r->runs;
	struct profile_binding *binding = find_binding(r, r->profile);

	if (!binding) {
		binding = arena_alloc(runs->arena, sizeof(*binding));
		*binding = (struct profile_binding){
			.next = runs->bindings,
			.profile = r->profile,
			.is_pinned = r->job->profile_version != nullptr,
			.stored_ms = stored_ms,
			.version = arena_hex(runs->arena, r->profile->sha, SHA_BYTES)};
		runs->bindings = binding;
	}
	if (!binding->is_current)
		assess(runs, binding);
	return binding;
}

void bindings_blocked_keys(const struct runs *runs, struct park_keys *keys)
{
	for (const struct profile_binding *binding = runs->bindings; binding;
	     binding = binding->next)
		if (binding->is_current && binding->status == ST_AGAIN)
			park_keys_add(keys, (struct park_key){.reason = PARK_settings,
							      .name = binding->version});
}

static void log_profile_error(void *owner, const struct err *err)
{
	log_error("profiles_rejected", L_STR("reason", err->text));
}

void runs_reload_profiles(struct runs *runs)
{
	struct diagnostics errors = {.report = log_profile_error};

	if (runs->n_polls_left > 0)
		runs->n_polls_left--;
	if (!profiles_refresh(runs->config.profiles, &errors))
		return;
	metrics_set(runs->config.metrics, profile_errors, errors.n, 0);
	if (errors.n)
		return;
	log_info("profiles_reloaded", L_STR("directory", runs->config.settings->directory));
	for (struct profile_binding *binding = runs->bindings; binding; binding = binding->next)
		binding->is_current = false;
	runs->awaited_file_ms = 0;
	runs->n_polls_left = 0;
}

/* Returns when the file of the job's profile was modified, or 0 if there is none. */
static int64_t profile_file_ms(const struct run *r)
{
	const struct str name = r->job->profile_name;

	if (memchr(name.p, '/', name.n))
		return 0;
	const char *path = settings_profile_path(r->arena, r->runs->config.settings, name);

	return file_modified_ms(arena_printf(r->arena, "%s.yaml", path).p);
}

/* Loading the file now could load half of it. Intake stops during the wait, so only one message
 * waits each time that the file is saved, however many name an invalid profile. */
bool run_await_profile_file(struct run *r, struct err *err)
{
	struct runs *runs = r->runs;

	if (r->job->profile_version || r->mapping || runs->config.is_trial)
		return false;
	const int64_t file_ms = profile_file_ms(r);

	if (!file_ms)
		return false;
	if (r->state != RUN_NEW || file_ms <= runs->awaited_file_ms)
		return ERR_IN(err, false, "profile",
			      "the worker could not load %.*s.yaml; run `draftmill check config`",
			      STR_ARG(r->job->profile_name));
	runs->awaited_file_ms = file_ms;
	runs->n_polls_left = RELOAD_POLLS_MAX;
	return true;
}

void run_set_models(struct run *r, struct loop_input *input, const struct model *models)
{
	input->models = models;
	input->models_json = role_models_json(r->arena, models);
}

const struct model *run_models(struct run *r, const struct profile_binding *binding)
{
	struct model *models = nullptr;

	if (!r->job->batch_api || !job_can_wait(r->job, DISCOUNT_FLEX, clock_unix_ms()))
		return binding->models;
	for (int role = 0; role < N_ROLES; role++) {
		const struct model *model = &binding->models[role];

		if (role == ROLE_CRITIC || model->tier == TIER_FLEX ||
		    model_discount(model) != DISCOUNT_FLEX)
			continue;
		if (!models)
			models = memcpy(arena_array(r->arena, struct model, N_ROLES),
					binding->models, N_ROLES * sizeof(*models));
		models[role].tier = TIER_FLEX;
	}
	return models ? models : binding->models;
}

void run_set_started(struct run *r, const struct profile_binding *binding)
{
	r->input =
		(struct loop_input){.type = INPUT_started, .at_ms = clock_unix_ms(), .call_no = -1};
	r->request.blocked_version = binding->status == ST_OK ? str_c(nullptr) : binding->version;
	if (binding->status != ST_OK)
		return;
	const struct model *models = run_models(r, binding);

	if (binding->has_other_models || models != binding->models)
		run_set_models(r, &r->input, models);
}
