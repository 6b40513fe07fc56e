/*
 * io/config/profiles.c - loads all profile files and reloads them when they change. Every version
 * stays in memory, because running jobs may be pinned to it.
 */
#include "io/config/profiles.h"

#include "base/os/clock.h"
#include "base/os/file.h"
#include "base/os/log.h"
#include "base/schema/yaml.h"
#include "base/text/suggest.h"
#include "base/time/duration.h"
#include "core/loop/tool.h"
#include "io/config/model.h"
#include "io/config/profile.h"
#include "io/config/profile_file.h"

enum { RETIREMENT_WARN_DAYS = 30 };

struct version {
	struct version *next;
	const struct profile *profile;
	bool is_from_file; /* false if only ever loaded from the database */
};

/* An arena that holds versions. */
struct kept_arena {
	struct kept_arena *next;
	struct arena *arena;
};

struct profiles {
	struct arena *a;
	const struct settings *settings;
	struct profile_file *file;
	int n_file;
	uint8_t read_sha[SHA_BYTES]; /* of all files when they were last read */
	uint8_t seen_sha[SHA_BYTES]; /* of all files at the last poll */
	struct version *versions;
	struct kept_arena *arenas;
};

/* ---- versions ---- */

static struct version *find_version(const struct profiles *p, const uint8_t sha[SHA_BYTES])
{
	struct version *version = p->versions;

	while (version && memcmp(version->profile->sha, sha, SHA_BYTES) != 0)
		version = version->next;
	return version;
}

/* Returns the version with this profile's hash, adding it if necessary. */
static struct version *keep_version(struct profiles *p, const struct profile *profile)
{
	struct version *version = find_version(p, profile->sha);

	if (!version) {
		version = arena_alloc(p->a, sizeof(*version));
		*version = (struct version){.next = p->versions, .profile = profile};
		p->versions = version;
	}
	return version;
}

static void keep_arena(struct profiles *p, struct arena *arena)
{
	struct kept_arena *kept = arena_alloc(p->a, sizeof(*kept));

	*kept = (struct kept_arena){.next = p->arenas, .arena = arena};
	p->arenas = kept;
}

/* Workers compare versions by their address, so a file points to the first copy of its version. */
static const struct profile *keep_from_file(struct profiles *p, const struct profile *profile)
{
	struct version *version = keep_version(p, profile);

	version->is_from_file = true;
	return version->profile;
}

static void keep_files(struct profiles *p)
{
	for (struct profile_file *f = p->file; f < p->file + p->n_file; f++) {
		if (f->profile)
			f->profile = keep_from_file(p, f->profile);
		for (int i = 0; i < f->n_arm; i++)
			f->arm[i].profile = keep_from_file(p, f->arm[i].profile);
	}
}

const struct profile *profiles_version(const struct profiles *p, const uint8_t sha[SHA_BYTES])
{
	const struct version *version = find_version(p, sha);

	return version ? version->profile : nullptr;
}

enum status profiles_pinned(struct profiles *p, const uint8_t sha[SHA_BYTES], struct str json,
			    const struct profile **out, struct err *err)
{
	struct diagnostics errors = {.report = nullptr};

	*out = profiles_version(p, sha);
	if (*out)
		return ST_OK;
	if (!json.p)
		return err_set(err, ST_INVALID, "this database has no such profile version");

	struct arena *a = arena_new();
	const struct profile *profile = profile_read(a, json, &errors);
	if (profile && memcmp(profile->sha, sha, SHA_BYTES) != 0)
		diagnostics_add(&errors, nullptr, "the stored profile does not match its hash");
	if (errors.n > 0) {
		arena_free(a);
		return err_set(err, ST_INVALID, "%s", errors.first.text);
	}
	keep_arena(p, a);
	*out = keep_version(p, profile)->profile;
	return ST_OK;
}

/* ---- reading the files ---- */

/* Adds the user's own profiles to the *n file names in *name. */
static void add_user_profiles(struct arena *a, const struct settings *settings,
			      const char *const **name, int *n)
{
	const char *directory = settings->user_profiles, *const * own;
	int n_own;

	if (!directory || file_list(a, directory, ".yaml", &own, &n_own, nullptr) != ST_OK)
		return;
	const char **all = arena_array(a, const char *, *n + n_own + 1);

	memcpy(all, *name, (size_t)*n * sizeof(*all));
	for (int i = 0; i < n_own; i++)
		if (str_among(str_c(own[i]), all) < 0)
			all[(*n)++] = own[i];
	*name = all;
}

const char *profiles_sole_name(struct arena *a, const struct settings *settings)
{
	const char *directory = file_path(a, settings->directory, "profiles");
	const char *const *name;
	int n;

	if (file_list(a, directory, ".yaml", &name, &n, nullptr) != ST_OK)
		return nullptr;
	add_user_profiles(a, settings, &name, &n);
	return n == 1 ? arena_str(a, (struct str){*name, strlen(*name) - strlen(".yaml")}).p
		      : nullptr;
}

/* Collects the errors of one file, in their order. */
struct deferral {
	struct arena *a;
	struct deferred_error *first, **end;
};

static void defer_error(void *owner, const struct err *err)
{
	struct deferral *deferral = owner;
	struct deferred_error *error = arena_alloc(deferral->a, sizeof(*error));

	*error = (struct deferred_error){.text = arena_str(deferral->a, str_c(err->text)).p};
	*deferral->end = error;
	deferral->end = &error->next;
}

/* If @only is NULL, the errors of all profiles are added. */
static void read_profiles(struct profiles *p, const char *only, struct diagnostics *errors)
{
	const char *directory = file_path(p->a, p->settings->directory, "profiles");
	const char *wanted = arena_printf(p->a, "%s.yaml", only ? only : "").p;
	const char *const *name;
	struct prompt_texts texts;
	struct err err;

	prompt_texts_read(p->a, p->settings, errors, &texts);
	if (file_list(p->a, directory, ".yaml", &name, &p->n_file, &err) != ST_OK) {
		diagnostics_add(errors, nullptr, "%s", err.text);
		return;
	}
	add_user_profiles(p->a, p->settings, &name, &p->n_file);
	if (p->n_file == 0)
		diagnostics_add(errors, directory, "there is no profile here; add one, NAME.yaml");
	p->file = arena_array(p->a, struct profile_file, p->n_file);
	for (int i = 0; i < p->n_file; i++) {
		struct deferral deferral = {.a = p->a, .end = &deferral.first};
		struct diagnostics other = {.report = defer_error, .owner = &deferral};
		const bool is_wanted = !only || strcmp(name[i], wanted) == 0;
		profile_file_read(p->a, p->settings, &texts, name[i], &p->file[i],
				  is_wanted ? errors : &other);
		p->file[i].errors = deferral.first;
	}
}

void profiles_free(struct profiles *p)
{
	if (!p)
		return;
	for (const struct kept_arena *kept = p->arenas; kept; kept = kept->next)
		arena_free(kept->arena);
	arena_free(p->a);
}

/* Returns the first entry of profiles_at() that may call @model, or NULL. */
static const struct profile *first_user(const struct profiles *p, const struct model *model)
{
	const struct profile *profile;

	for (int i = 0; (profile = profiles_at(p, i)); i++)
		for (int role = 0; role < N_ROLES; role++)
			if (profile_has_role(profile, role) &&
			    settings_may_call(p->settings, &profile->model[role], model))
				return profile;
	return nullptr;
}

bool profiles_use(const struct profiles *p, const struct model *model)
{
	return first_user(p, model) != nullptr;
}

void profiles_annotate_error(const struct profiles *p, const struct model *model, struct err *err)
{
	const struct profile *user = first_user(p, model);
	const struct err error = *err;

	if (user)
		(void)err_set(err, ST_INVALID, "%s (the profile %.*s needs it for the model %.*s)",
			      error.text, STR_ARG(user->name), STR_ARG(model->name));
}

/* Warns about models in use that retire soon, after which their profiles are rejected. */
static void warn_of_retirements(const struct profiles *p)
{
	const struct settings *settings = p->settings;
	const int64_t now = clock_unix_ms();

	for (int i = 0; i < settings->n_model; i++) {
		const struct model *m = &settings->model[i];
		if (m->retirement_ms && m->retirement_ms - now < RETIREMENT_WARN_DAYS * DAY_MS &&
		    profiles_use(p, m))
			log_warn("model_retiring", L_STRN("model", m->name),
				 L_INT("days_left", (m->retirement_ms - now) / DAY_MS));
	}
}

static void digest_directory(struct digest *d, struct arena *a, const char *directory,
			     const char *suffix)
{
	const char *const *name;
	struct str text;
	int n;

	if (file_list(a, directory, suffix, &name, &n, nullptr) != ST_OK)
		return;
	for (int i = 0; i < n; i++) {
		const char *path = file_path(a, directory, name[i]);

		digest_bytes(d, str_c(path));
		digest_bytes(d,
			     file_read(a, path, &text, nullptr) == ST_OK ? text : str_c(nullptr));
	}
}

/* Also covers the files of settings_profile_file(). */
static void digest_profiles(struct digest *d, struct arena *a, const char *directory)
{
	const char *const *name;
	int n;

	digest_directory(d, a, directory, ".yaml");
	digest_directory(d, a, directory, ".html");
	digest_directory(d, a, directory, ".json");
	if (file_list(a, directory, "", &name, &n, nullptr) != ST_OK)
		return;
	for (int i = 0; i < n; i++) {
		digest_directory(d, a, file_path(a, directory, name[i]), ".html");
		digest_directory(d, a, file_path(a, directory, name[i]), ".json");
	}
}

/* Hashes the contents, because a deployment may preserve a file's size and mtime. */
static void digest_files(const struct settings *settings, uint8_t out[SHA_BYTES])
{
	struct digest *d = digest_begin("draftmill/files/1");
	struct arena *a = arena_new();
	const char *prompts = file_path(a, settings->directory, "prompts");
	const char *shipped = file_path(a, settings_data_directory(a), "config/prompts");

	digest_profiles(d, a, file_path(a, settings->directory, "profiles"));
	if (settings->user_profiles)
		digest_profiles(d, a, settings->user_profiles);
	for (int i = 0; i < N_LANGUAGES; i++) {
		digest_directory(d, a, file_path(a, prompts, language_names[i]), ".txt");
		digest_directory(d, a, file_path(a, shipped, language_names[i]), ".txt");
	}
	digest_end(d, out);
	arena_free(a);
}

struct profiles *profiles_new(const struct settings *settings)
{
	struct arena *a = arena_new();
	struct profiles *p = arena_array(a, struct profiles, 1);

	*p = (struct profiles){.a = a, .settings = settings};
	return p;
}

enum status profiles_add(struct profiles *p, struct str json, struct str arm, int64_t share,
			 struct err *err)
{
	struct diagnostics errors = {.report = nullptr};
	const struct profile *profile = json.p ? profile_read(p->a, json, &errors) : nullptr;

	if (!profile)
		return err_set(err, ST_INVALID, "a profile version cannot be read: %s",
			       errors.first.text);
	keep_version(p, profile);
	if (!p->n_file || !str_eq(p->file[p->n_file - 1].name, profile->name)) {
		struct profile_file *file = arena_array(p->a, struct profile_file, p->n_file + 1);

		for (int i = 0; i < p->n_file; i++)
			file[i] = p->file[i];
		p->file = file;
		p->file[p->n_file++] = (struct profile_file){
			profile->name, profile,
			.arm = arena_array(p->a, struct profile_arm, ARMS_MAX)};
	}
	struct profile_file *f = &p->file[p->n_file - 1];

	if (arm.p && f->n_arm < ARMS_MAX)
		f->arm[f->n_arm++] = (struct profile_arm){arena_str(p->a, arm), share, profile};
	return ST_OK;
}

struct profiles *profiles_open(const struct settings *settings, const char *only,
			       struct diagnostics *errors)
{
	struct profiles *p = profiles_new(settings);
	const int n_before = errors->n;

	digest_files(settings, p->read_sha);
	read_profiles(p, only, errors);
	if (errors->n > n_before) {
		profiles_free(p);
		return nullptr;
	}
	keep_files(p);
	warn_of_retirements(p);
	return p;
}

struct profiles *profiles_of_text(const struct settings *settings, struct str name, struct str yaml)
{
	static const struct node_source source = {.name = "profile"};
	struct diagnostics errors = {.report = nullptr};
	struct arena *a = arena_new();
	struct profiles *p = arena_array(a, struct profiles, 1);
	struct prompt_texts texts;
	struct node *root;

	*p = (struct profiles){a, settings, arena_array(a, struct profile_file, 1), .n_file = 1};
	prompt_texts_read(a, settings, &errors, &texts);
	if (yaml_read(a, &source, yaml, &root, &(struct err){0}) == ST_OK)
		profile_file_load(a, settings, &texts, name, root, p->file, &errors);
	if (p->file->profile)
		return p;
	profiles_free(p);
	return nullptr;
}

static bool files_are_stable(struct profiles *p)
{
	uint8_t before[SHA_BYTES];

	memcpy(before, p->seen_sha, SHA_BYTES);
	digest_files(p->settings, p->seen_sha);
	return memcmp(before, p->seen_sha, SHA_BYTES) == 0;
}

bool profiles_refresh(struct profiles *p, struct diagnostics *errors)
{
	const int n_before = errors->n;

	if (!files_are_stable(p) || memcmp(p->seen_sha, p->read_sha, SHA_BYTES) == 0)
		return false;
	struct profiles fresh = {.a = arena_new(), .settings = p->settings};
	read_profiles(&fresh, nullptr, errors);
	/* If a file changed while loading, a later call reloads all of them. */
	const bool is_consistent = files_are_stable(p);
	if (is_consistent)
		memcpy(p->read_sha, p->seen_sha, SHA_BYTES);
	if (!is_consistent || errors->n > n_before) {
		arena_free(fresh.a);
		return is_consistent;
	}
	keep_arena(p, fresh.a);
	p->file = fresh.file;
	p->n_file = fresh.n_file;
	keep_files(p);
	warn_of_retirements(p);
	return true;
}

/* ---- finding a profile ---- */

static struct profile_file *file_named(const struct profiles *p, struct str name, struct err *err)
{
	struct suggest near = {.wanted = name};

	for (struct profile_file *f = p->file; f < p->file + p->n_file; f++) {
		if (str_eq(f->name, name))
			return f->profile ? f : ERR_SET(err, nullptr, "%s", f->errors->text);
		suggest_offer(&near, f->name);
	}
	return ERR_SET(err, nullptr, "no profile is named \"%.*s\"%s%.*s%s", STR_ARG(name),
		       near.best.p ? "; did you mean \"" : "", STR_ARG(near.best),
		       near.best.p ? "\"?" : "");
}

const struct profile *profiles_named(const struct profiles *p, struct str name, struct err *err)
{
	const struct profile_file *f = file_named(p, name, err);

	return f ? f->profile : nullptr;
}

void profiles_report_deferred(const struct profiles *p, struct str name, struct diagnostics *errors)
{
	const struct profile_file *f = str_row(name, p->file, p->n_file);

	for (const struct deferred_error *e = f ? f->errors : nullptr; e; e = e->next)
		diagnostics_add(errors, nullptr, "%s", e->text);
}

const struct profile *profiles_of_job(const struct profiles *p, struct str name, struct str job_id,
				      struct str *arm, struct err *err)
{
	const struct profile_file *f = file_named(p, name, err);
	int64_t share[ARMS_MAX];

	*arm = str_c(nullptr);
	if (!f || f->n_arm == 0)
		return f ? f->profile : nullptr;
	for (int i = 0; i < f->n_arm; i++)
		share[i] = f->arm[i].share;
	const struct profile_arm *own = &f->arm[arm_of(name, job_id, share, f->n_arm)];
	*arm = own->name;
	return own->profile;
}

/* Returns the file of entry @i of profiles_at(). *arm is NULL for the file's own profile. */
static const struct profile_file *file_at(const struct profiles *p, int i,
					  const struct profile_arm **arm)
{
	*arm = nullptr;
	for (const struct profile_file *f = p->file; f < p->file + p->n_file; f++) {
		const int n = f->n_arm ? f->n_arm : f->profile != nullptr;
		if (i < n) {
			*arm = f->n_arm ? &f->arm[i] : nullptr;
			return f;
		}
		i -= n;
	}
	return nullptr;
}

const struct profile *profiles_at(const struct profiles *p, int i)
{
	const struct profile_arm *arm;
	const struct profile_file *f = file_at(p, i, &arm);

	if (!f)
		return nullptr;
	return arm ? arm->profile : f->profile;
}

struct str profiles_name_at(const struct profiles *p, int i)
{
	const struct profile_arm *arm;
	const struct profile_file *f = file_at(p, i, &arm);

	return arm ? arena_printf(p->a, "%.*s/%.*s", STR_ARG(f->profile->name), STR_ARG(arm->name))
		   : f->profile->name;
}

int64_t profiles_share_at(const struct profiles *p, int i, struct str *name)
{
	const struct profile_arm *arm;

	file_at(p, i, &arm);
	*name = arm ? arm->name : str_c(nullptr);
	return arm ? arm->share : 1;
}

enum status profiles_select_arm(struct profiles *p, struct str arm, struct err *err)
{
	struct suggest near = {.wanted = arm};
	bool found = false;

	for (struct profile_file *f = p->file; f < p->file + p->n_file; f++) {
		const struct profile_arm *taken = str_row(arm, f->arm, f->n_arm);

		found = found || taken;
		for (int i = 0; i < f->n_arm; i++) {
			suggest_offer(&near, f->arm[i].name);
			if (taken)
				f->arm[i].share = &f->arm[i] == taken ? 1 : 0;
		}
	}
	if (found)
		return ST_OK;
	return err_set(err, ST_INVALID, "no profile has an arm \"%.*s\"%s%.*s%s", STR_ARG(arm),
		       near.best.p ? "; did you mean \"" : "", STR_ARG(near.best),
		       near.best.p ? "\"?" : "");
}

static bool has_same_command(const struct tool *a, const struct tool *b)
{
	bool is_same = a->n_command == b->n_command;

	for (int i = 0; is_same && i < a->n_command; i++)
		is_same = str_eq(a->command[i], b->command[i]);
	return is_same;
}

bool profiles_allow_tool(const struct profiles *p, const struct tool *tool)
{
	for (const struct version *version = p->versions; version; version = version->next)
		for (int i = 0; version->is_from_file && i < version->profile->n_tool; i++)
			if (has_same_command(&version->profile->tool[i], tool))
				return true;
	return false;
}

const struct settings *profiles_settings(const struct profiles *p)
{
	return p->settings;
}
