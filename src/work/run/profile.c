/*
 * work/run/profile.c - fits profile versions to this worker, and follows its profile files.
 * A version brings prompts, checks and limits. Model rows and tools are always the worker's own.
 *
 * A job whose version needs a model or a tool that this worker lacks is parked for another worker.
 */
#include "private.h"

#include "base/os/log.h"
#include "loop/tool.h"

/* Takes the worker's rows by name. If one was retired, takes all those of today's profile. */
static enum status find_models(const struct runs *rs, struct fit *fit, struct model *models)
{
	const struct profile *profile = fit->profile;
	/* Settings that are older than the version have not retired a row. They lack it still. */
	const bool may_be_behind = fit->is_pinned && rs->c.settings->modified_ms < fit->stored_ms;

	for (int role = 0; role < profile_n_roles(profile); role++) {
		const struct model *named = &profile->model[role];
		const struct model *own = may_be_behind
						  ? settings_model(rs->c.settings, named->name)
						  : runs_model_today(rs, named);
		if (own) {
			models[role] = *own;
			continue;
		}
		const struct profile *today = profiles_named(rs->c.profiles, profile->name, NULL);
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
static enum status allow_tools(const struct runs *rs, struct fit *fit)
{
	for (int i = 0; fit->is_pinned && i < fit->profile->n_tool; i++) {
		const struct tool *tool = &fit->profile->tool[i];

		if (!profiles_allow_tool(rs->c.profiles, tool))
			return err_set(&fit->why, ST_AGAIN,
				       "no profile file of this worker has the command of its tool "
				       "\"%.*s\"; put the tool into one",
				       STR_ARG(tool->name));
	}
	return ST_OK;
}

static void assess(struct runs *rs, struct fit *fit)
{
	const struct profile *profile = fit->profile;
	struct model *models = arena_array(rs->arena, struct model, N_ROLES);
	struct arena *a = arena_new();

	memcpy(models, profile->model, sizeof(profile->model));
	fit->models = models;
	fit->status = allow_tools(rs, fit);
	if (fit->status == ST_OK)
		fit->status = find_models(rs, fit, models);
	fit->has_other_models =
		fit->status == ST_OK &&
		!str_eq(role_models_json(a, models), role_models_json(a, profile->model));
	fit->is_current = true;
	if (fit->status == ST_AGAIN)
		log_error("profile_cannot_run", L_STRN("profile", profile->name),
			  L_STRN("key", fit->key), L_STR("why", fit->why.text));
	if (fit->has_other_models)
		log_warn("profile_has_other_models", L_STRN("profile", profile->name),
			 L_STR("why",
			       "its jobs were submitted with other model rows; the rows that "
			       "this worker read at its start hold"));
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
	struct runs *rs = r->runs;
	struct fit *fit = find_fit(r, r->profile);

	if (!fit) {
		const struct str hex = arena_hex(r->arena, r->profile->sha, SHA_BYTES);

		fit = arena_alloc(rs->arena, sizeof(*fit));
		*fit = (struct fit){.next = rs->fits,
				    .profile = r->profile,
				    .is_pinned = r->job->profile_version != NULL,
				    .stored_ms = stored_ms,
				    .key = arena_printf(rs->arena, "profile:%s", hex.p)};
		rs->fits = fit;
	}
	if (!fit->is_current)
		assess(rs, fit);
	return fit;
}

void fits_held(const struct runs *rs, struct buf *keys)
{
	for (const struct fit *fit = rs->fits; fit; fit = fit->next)
		if (fit->is_current && fit->status == ST_AGAIN)
			buf_printf(keys, "%s\n", fit->key.p);
}

static void log_fault(void *owner, const struct err *err)
{
	log_error("profiles_refused", L_STR("why", err->text));
}

void runs_follow_files(struct runs *rs)
{
	struct faults faults = {.tell = log_fault};

	if (!profiles_refresh(rs->c.profiles, &faults))
		return;
	metrics_set(rs->c.metrics, profile_faults, faults.n, 0);
	if (faults.n)
		return;
	log_info("profiles_read", L_STR("folder", rs->c.settings->directory));
	for (struct fit *fit = rs->fits; fit; fit = fit->next)
		fit->is_current = false;
}
