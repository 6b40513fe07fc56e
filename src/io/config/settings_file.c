/*
 * io/config/settings_file.c - finds the settings file, and reads the settings.
 *
 * The file is parsed into a tree whose nodes record their source. Environment variables and flags
 * override nodes, base/schema/field.h reads the result, and finally the keys are checked against
 * each other. Every error names the line, variable or flag that the value came from.
 */
#include "io/config/settings_types.h"

#include "base/core/array.h"
#include "base/os/file.h"
#include "base/schema/yaml.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

const char settings_shipped[] = SETTINGS_SHIPPED;
static const char project_path[] = SETTINGS_PROJECT;
static const char system_path[] = "/etc/draftmill/draftmill.yaml";
static const char installed_path[] = DRAFTMILL_DATADIR "/" SETTINGS_SHIPPED;

const char *settings_data_directory(struct arena *a)
{
	char program[PATH_MAX];

	if (!realpath("/proc/self/exe", program))
		return DRAFTMILL_DATADIR;
	/* The program's own directory may have any name, because BUILD is a variable. */
	bool is_build = true;

	for (char *path = dirname(program); strlen(path) > 1;) {
		is_build = is_build || strcmp(strrchr(path, '/'), "/build") == 0;
		path = dirname(path);
		if (is_build && access(file_path(a, path, SETTINGS_SHIPPED), F_OK) == 0)
			return arena_str(a, str_c(path)).p;
		is_build = false;
	}
	return DRAFTMILL_DATADIR;
}

const char *settings_own_or_shipped(struct arena *a, const struct settings *s, const char *name)
{
	const char *own = file_path(a, s->directory, name);

	if (lstat(own, &(struct stat){0}) == 0 || errno != ENOENT)
		return own;
	const char *shipped = arena_printf(a, "%s/config/%s", settings_data_directory(a), name).p;

	return access(shipped, F_OK) == 0 ? shipped : own;
}

/* Returns the file that applies outside a project, or NULL. */
static const char *find_default(struct arena *a)
{
	const char *shipped = file_path(a, settings_data_directory(a), SETTINGS_SHIPPED);
	const bool is_installed = strcmp(shipped, installed_path) == 0;
	const char *const defaults[] = {is_installed ? system_path : shipped, system_path,
					installed_path};

	for (size_t i = 0; i < ARRAY_LEN(defaults); i++)
		if (access(defaults[i], F_OK) == 0)
			return defaults[i];
	return nullptr;
}

/* Returns NULL if there is no file. */
static const char *find_file(struct arena *a)
{
	const char *path = find_default(a);
	struct stat here, usual;

	if (lstat(project_path, &here) != 0)
		return path;
	/* The directory of the default file, such as /etc/draftmill, is not a project. */
	if (path && lstat(path, &usual) == 0 && usual.st_dev == here.st_dev &&
	    usual.st_ino == here.st_ino)
		return path;
	return project_path;
}

/* Returns NULL if the user can add profiles to the settings' own directory. A project, which has no
 * prompts of its own, has only its own profiles. */
static const char *user_profiles_of(struct arena *a, const char *directory)
{
	const char *config_home = getenv("XDG_CONFIG_HOME");

	if (access(file_path(a, directory, "profiles"), W_OK) == 0 || errno == ENOENT ||
	    access(file_path(a, directory, "prompts"), F_OK) != 0)
		return nullptr;
	if (!config_home || config_home[0] != '/')
		config_home = file_path(a, file_home(), ".config");
	return file_path(a, config_home, "draftmill/profiles");
}

const char *settings_profile_path(struct arena *a, const struct settings *s, struct str name)
{
	if (s->user_profiles &&
	    access(arena_printf(a, "%s/%.*s.yaml", s->user_profiles, STR_ARG(name)).p, F_OK) == 0)
		return arena_printf(a, "%s/%.*s", s->user_profiles, STR_ARG(name)).p;
	return arena_printf(a, "%s/profiles/%.*s", s->directory, STR_ARG(name)).p;
}

const char *settings_profile_file(struct arena *a, const struct settings *s, struct str name,
				  const char *suffix)
{
	if (str_starts(name, "./"))
		name = str_sub(name, 2, name.n);
	if (!str_ends(name, str_c(suffix)) || str_count(name, '/') > 1 || strchr("./", name.p[0]) ||
	    str_has(name, "/."))
		return nullptr;
	if (s->user_profiles && access(file_path(a, s->user_profiles, name.p), F_OK) == 0)
		return file_path(a, s->user_profiles, name.p);
	return file_path(a, file_path(a, s->directory, "profiles"), name.p);
}

/* Returns the file's directory or, if there is no file, the default parent of profiles/. */
static const char *directory_of(struct arena *a, const char *path)
{
	if (!path)
		path = installed_path;
	const char *slash = strrchr(path, '/');
	return slash ? arena_str(a, (struct str){path, (size_t)(slash - path)}).p : ".";
}

/* Settings can run programs and send API keys anywhere, so the owner of a file is checked unless
 * the user has named it. */
static struct node *read_yaml(struct arena *a, const char *path, bool is_named,
			      struct diagnostics *errors)
{
	struct node_source *source = arena_alloc(a, sizeof(*source));
	struct node *root;
	struct str text;
	struct err err;

	*source = (struct node_source){.name = path, .directory = directory_of(a, path)};
	const enum status status =
		is_named ? file_read(a, path, &text, &err)
			 : file_read_trusted(a, path, "if you trust it, name it with --config",
					     &text, &err);

	if (status == ST_OK && yaml_read(a, source, text, &root, &err) == ST_OK)
		return root;
	diagnostics_add(errors, nullptr, "%s", err.text);
	return nullptr;
}

struct node *settings_read_yaml(struct arena *a, const char *path, struct diagnostics *errors)
{
	return read_yaml(a, path, true, errors);
}

/* Adds the prefix to the job topics, and appends the mapped topics. */
static void complete_topics(struct settings *s)
{
	const char **topic = arena_array(s->arena, const char *, s->n_job_topic + s->n_mapping + 1);

	for (int i = 0; i < s->n_job_topic; i++)
		topic[i] = arena_printf(s->arena, "%s%s", s->kafka_topic_prefix, s->job_topic[i]).p;
	for (int i = 0; i < s->n_mapping; i++)
		if (str_among(str_c(s->mapping[i].topic), topic + s->n_job_topic) < 0)
			topic[s->n_job_topic + s->n_mapped_topic++] = s->mapping[i].topic;
	s->job_topic = topic;
	s->mapped_topic = topic + s->n_job_topic;
}

bool settings_read(struct arena *a, const char *path, const struct flag *flag, int n_flag,
		   struct settings *out, struct diagnostics *errors)
{
	struct field_reader r = {.a = a, .errors = errors};
	const int n_before = errors->n;

	if (!path)
		path = getenv("DRAFTMILL_CONFIG");
	const bool is_found = !path, is_named = path && path != settings_shipped;

	if (!is_named)
		path = path ? file_path(a, settings_data_directory(a), path) : find_file(a);
	*out = (struct settings){.arena = a,
				 .path = path,
				 .retention_days = -1,
				 .directory = directory_of(a, path),
				 .modified_ms = path ? file_modified_ms(path) : 0};
	out->user_profiles = user_profiles_of(a, out->directory);
	out->is_project = path == project_path;
	out->local_directory = is_found ? "." : out->directory;
	out->simulator_url = getenv(SIMULATOR_VARIABLE);

	struct node *root =
		path ? read_yaml(a, path, is_named, errors) : node_new(a, NODE_MAP, str_c(nullptr));

	if (!root)
		return false;
	if (root->kind != NODE_MAP)
		return field_reject(&r, root, nullptr, "expected a map with keys such as `kafka:`");
	settings_override(&r, root, flag, n_flag);
	out->servers = settings_use_local_servers(&r, root, out);
	if (out->simulator_url)
		settings_simulate(a, root, out->simulator_url);
	field_read(&r, settings_rows, root, out);
	out->smtp.is_forbidden = out->simulator_url != nullptr;
	settings_check_models(&r, root, out);
	if (errors->n > n_before)
		return false;
	complete_topics(out);
	settings_complete_models(out);
	settings_check_rules(&r, root, out);
	settings_complete_smtp(&r, root, &out->smtp);
	return errors->n == n_before;
}
