/*
 * batch/init/project.c - decides where the profile goes, and starts a project if there is none.
 *
 * A new project gets a time zone, and one provider and its two models from the shipped settings.
 * Signals wait while the files are written, and a failed write removes them again.
 */
#include "project.h"

#include "base/os/file.h"
#include "base/time/zone.h"
#include "io/llm/credential.h"
#include "starter.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* In the shipped settings, the names of each provider's two models begin with these. */
static const char drafting[] = "drafting", critiquing[] = "critiquing";

/* ---- the time zone ---- */

/* Returns the name of the machine's time zone, or "UTC" if it has none that the settings accept. As
 * in tzset(3), TZ overrides /etc/localtime, and is a name or a path after an optional colon. */
static const char *machine_zone(struct arena *a)
{
	const char *tz = getenv("TZ");
	struct str name = str_c(tz ? tz + (*tz == ':') : "/etc/localtime"), directory;
	char real[PATH_MAX];

	if (!zone_find(name) && realpath(file_path(a, ZONE_DIRECTORY, name.p), real)) {
		name = str_c(real);
		str_part(&name, "/zoneinfo/", &directory);
	}
	return zone_find(name) && !str_is(name, "Etc/UTC") ? arena_str(a, name).p : "UTC";
}

/* ---- the place ---- */

/* A dangling symbolic link exists, too. */
static bool exists(const char *path)
{
	return lstat(path, &(struct stat){0}) == 0;
}

/* Whether @path, which is absolute, is in /etc or among draftmill's own files. A directory that the
 * user has made in the source tree is not. */
static bool is_reserved(struct arena *a, const char *path)
{
	static const char *const parts[] = {"build", "config", "include", "scripts",
					    "sql",   "src",    "tests",	  nullptr};
	const char *data = settings_data_directory(a), *top = "";
	struct str rest = str_c(path + 1), name;

	while (str_part(&rest, "/", &name)) {
		struct str below = rest, next;

		top = arena_printf(a, "%s/%.*s", top, STR_ARG(name)).p;
		if (strcmp(top, "/etc") == 0)
			return true;
		if (strcmp(top, data) != 0 &&
		    !exists(file_path(a, top, "src/batch/init/project.c")))
			continue;
		if (!str_part(&below, "/", &next) || str_among(next, parts) >= 0)
			return true;
	}
	return false;
}

static void check_place(const struct project *project, const char *directory)
{
	struct context *ctx = project->ctx;
	const char *name = project->plan->name;
	const char *place = exists(project->profiles_path) ? project->profiles_path : directory;
	char real[PATH_MAX];

	if (!realpath(place, real))
		context_fail(ctx, EXIT_IO, "%s: %s", place, strerror(errno));
	if (is_reserved(ctx->a, real))
		context_fail(ctx, EXIT_USAGE,
			     "%s is not a place for your own files; make a directory for your "
			     "project, and run init there%s: mkdir ~/%s && cd ~/%s",
			     real,
			     ctx->settings_path		  ? " without --config"
			     : getenv("DRAFTMILL_CONFIG") ? " without DRAFTMILL_CONFIG"
							  : "",
			     name, name);
	if (access(place, W_OK) != 0)
		context_fail(ctx, EXIT_IO, "%s: %s; run init in a directory of your own", real,
			     strerror(errno));
}

void project_open(struct project *project)
{
	struct context *ctx = project->ctx;
	const char *name = project->plan->name;

	project->is_new =
		!ctx->settings_path && !getenv("DRAFTMILL_CONFIG") && !exists(SETTINGS_PROJECT);
	context_read_settings(ctx, project->is_new ? settings_shipped : ctx->settings_path,
			      project->flag, project->n_flag);
	const char *directory = project->is_new ? "." : ctx->settings.directory;

	project->profiles_path =
		strcmp(directory, ".") == 0 ? "profiles" : file_path(ctx->a, directory, "profiles");
	project->profile_path = arena_printf(ctx->a, "%s/%s.yaml", project->profiles_path, name).p;
	check_place(project, directory);
	if (exists(project->profile_path))
		context_fail(ctx, EXIT_USAGE, "%s exists; choose another name, or remove the file",
			     project->profile_path);
	const char *zone = ctx->settings.time_zone; /* UTC, unless the user overrides it */

	if (project->is_new)
		project->plan->zone = strcmp(zone, "UTC") == 0 ? machine_zone(ctx->a) : zone;
}

/* ---- the models ---- */

static bool has_key(const struct settings *settings, const struct model *model)
{
	return credential_check(settings_provider(settings, model->provider), &(struct err){0}) ==
	       ST_OK;
}

/* Returns the first model with @prefix whose API key is set, or else the first with @prefix, or
 * else the first. */
static const struct model *choose_model(struct context *ctx, const char *prefix)
{
	const struct settings *settings = &ctx->settings;
	const struct model *first = nullptr;

	if (!settings->n_model)
		context_fail(ctx, EXIT_CONFIG,
			     "%s: there are no `models`; see config/manual/models.md",
			     settings->path);
	for (int i = 0; i < settings->n_model; i++) {
		const struct model *model = &settings->model[i];

		if (!str_starts(model->name, prefix))
			continue;
		if (has_key(settings, model))
			return model;
		first = first ? first : model;
	}
	return first ? first : settings->model;
}

/* Returns a line about the choice of the provider, which is empty if there was only one. */
static const char *explain_choice(const struct project *project, const struct model *chosen)
{
	const struct settings *settings = &project->ctx->settings;
	const struct key_source *key = &settings_provider(settings, chosen->provider)->key;

	if (key->kind != KEY_ENV)
		return "";
	if (!has_key(settings, chosen))
		return arena_printf(project->ctx->a,
				    "No API key is set. The models need: export %s=...\n"
				    "Without one, use `draftmill try --dry-run` or "
				    "`draftmill local --simulate`.\n",
				    key->word[0])
			.p;
	for (int i = 0; i < settings->n_model; i++)
		if (!str_eq(settings->model[i].provider, chosen->provider) &&
		    has_key(settings, &settings->model[i]))
			return arena_printf(project->ctx->a,
					    "Several API keys are set. The models use %s.\n",
					    key->word[0])
				.p;
	return "";
}

/* ---- writing ---- */

/* Creates the profile and, unless @settings is absent, the settings file, or else nothing. */
static void write_files(const struct project *project, struct str profile, struct str settings)
{
	const char *const path[] = {project->profile_path, SETTINGS_PROJECT};
	const struct str text[] = {profile, settings};
	const bool had_directory = exists(project->profiles_path);
	sigset_t all, before;
	struct err err;
	int n_created = 0;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &before);
	enum status status = file_make_directory(project->profiles_path, &err);

	for (int i = 0; status == ST_OK && i < (settings.p ? 2 : 1); i++) {
		n_created += !exists(path[i]);
		status = file_write(path[i], "wxe", text[i], &err);
	}
	if (status != ST_OK) {
		while (n_created > 0)
			(void)unlink(path[--n_created]);
		if (!had_directory)
			(void)rmdir(project->profiles_path);
		context_fail(project->ctx, EXIT_IO, "%s", err.text);
	}
	sigprocmask(SIG_SETMASK, &before, nullptr);
}

static const char *write_project(struct project *project)
{
	struct context *ctx = project->ctx;
	const struct model *generator = choose_model(ctx, drafting);
	const struct model *critic = choose_model(ctx, critiquing);

	if (!project->is_new) {
		write_files(project, starter_profile(project->plan, generator->name, critic->name),
			    str_c(nullptr));
		return "";
	}
	/* The file is read again, because overrides from the environment must not be copied. */
	struct diagnostics errors = {.report = nullptr};
	const struct node *shipped = settings_read_yaml(ctx->a, ctx->settings.path, &errors);
	const char *note = explain_choice(project, generator);

	if (str_is(generator->provider, "gemini"))
		note = arena_printf(project->ctx->a,
				    "%sEnable billing for your Gemini key: "
				    "the free tier may not include %.*s.\n",
				    note, STR_ARG(generator->id))
			       .p;
	if (!shipped)
		context_fail(ctx, EXIT_CONFIG, "%s", errors.first.text);
	write_files(project, starter_profile(project->plan, str_c(drafting), str_c(critiquing)),
		    starter_settings(project->plan, shipped, generator, critic));
	if (!settings_read(ctx->a, nullptr, project->flag, project->n_flag, &ctx->settings,
			   &errors))
		context_fail(ctx, EXIT_CONFIG,
			     "wrote " SETTINGS_PROJECT " and %s; now fix this: %s",
			     project->profile_path, errors.first.text);
	return note;
}

const char *project_write(struct project *project)
{
	struct context *ctx = project->ctx;
	const char *note = write_project(project);

	if (!context_try_profiles(ctx, project->plan->name))
		context_fail(ctx, EXIT_CONFIG, "wrote %s; fix the errors above",
			     project->profile_path);
	return note;
}

struct profiles *project_load(struct project *project)
{
	struct context *ctx = project->ctx;

	if (project->is_new) /* only then does `today` follow the answer */
		ctx->settings.time_zone = project->plan->zone;
	const struct str text = starter_profile(project->plan, choose_model(ctx, drafting)->name,
						choose_model(ctx, critiquing)->name);
	struct profiles *profiles =
		profiles_of_text(&ctx->settings, str_c(project->plan->name), text);

	if (profiles)
		return profiles;
	project_write(project);
	context_fail(ctx, EXIT_CONFIG, "wrote %s, but cannot load it", project->profile_path);
}
