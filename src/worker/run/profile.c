/*
 * worker/run/profile.c - fits profile versions to this worker, and follows its profile files.
 * A version brings prompts, checks and limits. Model models and tools are always the worker's own.
 *
 * A job whose version needs a model or a tool that this worker lacks is parked for another worker.
 */
#include "private.h"

#include "base/os/log.h"
#include "config/model.h"
#include "loop/tool.h"

/* Takes the worker's models by name. If one was retired, takes all those of today's profile. */
static enum status find_models(const struct runs *runs, struct fit *fit, struct model *models)
{
	const struct profile *profile = fit->profile;
	/* Settings that are older than the version cannot have retired its model. They do not have it
	 * yet. */
	const bool may_be_behind =
		fit->is_pinned && runs->config.settings->modified_ms < fit->stored_ms;

	for (int role = 0; role < profile_n_roles(profile); role++) {
		const struct model *named = &profile->model[role];
		const struct model *own =
			may_be_behind ? settings_model(runs->config.settings, named->name)
				      : runs_model_today(runs, named);
		if (own) {
			models[role] = *own;
			continue;
		}
		const struct profile *today =
			profiles_named(runs->config.profiles, profile->name, NULL);
		if (may_be_behind || !today || today->mode != profile->mode)
			return err_set(&fit->why, may_be_behind ? ST_AGAIN : ST_DIVERGED,
				       "its %s \"%.*s\" is no model of this worker; add it to the "
				       "settings and restart the worker",
				       role_names[role], STR_ARG(named->name));
		memcpy(models, today->model, sizeof(today->model));
		break;
	}
	return ST_OK;
}

/* The right to store a version must not be the right to run any command on the workers. */
static enum status allow_tools(const struct runs *runs, struct fit *fit)
{
	for (int i = 0; fit->is_pinned && i < fit->profile->n_tool; i++) {
		const struct tool *tool = &fit->profile->tool[i];

		if (!profiles_allow_tool(runs->config.profiles, tool))
			return err_set(&fit->why, ST_AGAIN,
				       "no profile file of this worker has the command of its tool "
				       "\"%.*s\"; put the tool into one",
				       STR_ARG(tool->name));
	}
	return ST_OK;
}

static void assess(struct runs *runs, struct fit *fit)
{
	const struct profile *profile = fit->profile;
	struct model *models = arena_array(runs->arena, struct model, N_ROLES);
	struct arena *a = arena_new();

	memcpy(models, profile->model, sizeof(profile->model));
	fit->models = models;
	fit->status = allow_tools(runs, fit);
	if (fit->status == ST_OK)
		fit->status = find_models(runs, fit, models);
	fit->has_other_models =
		fit->status == ST_OK &&
		!str_eq(role_models_json(a, models), role_models_json(a, profile->model));
	fit->is_current = true;
	if (fit->status == ST_AGAIN)
		log_error("profile_cannot_run", L_STRN("profile", profile->name),
			  L_STRN("key", fit->key), L_STR("reason", fit->why.text));
	if (fit->has_other_models)
		log_warn("profile_models_differ", L_STRN("profile", profile->name),
			 L_STR("reason",
			       "its jobs were submitted with other models; this worker uses "
			       "the rows that it read at its start"));
	arena_free(a);
}

static struct fit *find_fit(const struct run *r, const struct profile *profile)
{
	const bool is_pinned = r->job->profile_version != NULL;
	struct fit *fit = r->runs->fits;

	while (fit && (fit->profile != profile || fit->is_pinned != is_pinned))
		fit = fit->next;
	return fit;
}

bool run_has_fit(const struct run *r, const struct profile *profile)
{
	return find_fit(r, profile) != NULL;
}

const struct fit *run_fit(const struct run *r, int64_t stored_ms)
{
	struct runs *runs = r->runs;
	struct fit *fit = find_fit(r, r->profile);

	if (!fit) {
		const struct str hex = arena_hex(r->arena, r->profile->sha, SHA_BYTES);

		fit = arena_alloc(runs->arena, sizeof(*fit));
		*fit = (struct fit){.next = runs->fits,
				    .profile = r->profile,
				    .is_pinned = r->job->profile_version != NULL,
				    .stored_ms = stored_ms,
				    .key = arena_printf(runs->arena, "profile:%s", hex.p)};
		runs->fits = fit;
	}
	if (!fit->is_current)
		assess(runs, fit);
	return fit;
}

void fits_held(const struct runs *runs, struct buf *keys)
{
	for (const struct fit *fit = runs->fits; fit; fit = fit->next)
		if (fit->is_current && fit->status == ST_AGAIN)
			buf_printf(keys, "%s\n", fit->key.p);
}

static void log_profile_error(void *owner, const struct err *err)
{
	log_error("profiles_rejected", L_STR("reason", err->text));
}

void runs_follow_files(struct runs *runs)
{
	struct diagnostics errors = {.report = log_profile_error};

	if (!profiles_refresh(runs->config.profiles, &errors))
		return;
	metrics_set(runs->config.metrics, profile_errors, errors.n, 0);
	if (errors.n)
		return;
	log_info("profiles_reloaded", L_STR("folder", runs->config.settings->directory));
	for (struct fit *fit = runs->fits; fit; fit = fit->next)
		fit->is_current = false;
}

void run_set_models(struct run *r, struct loop_input *input, const struct model *models)
{
	input->models = models;
	input->models_json = role_models_json(r->arena, models);
}
