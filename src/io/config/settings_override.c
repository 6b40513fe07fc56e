/*
 * io/config/settings_override.c - applies environment variables and flags to the settings' tree.
 *
 * A flag names its key. A variable does not, because dots, hyphens and underscores all become
 * underscores in it, so it is compared with the variable of every key. An unknown variable with our
 * prefix is an error, so that a misspelling cannot go unnoticed.
 */
#include "io/config/settings_types.h"

#include "base/os/file.h"
#include "base/text/suggest.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define VARIABLE_PREFIX "DRAFTMILL_"

struct str settings_variable(struct arena *a, struct str key)
{
	char *name = arena_alloc(a, key.n + 1);

	for (size_t i = 0; i < key.n; i++)
		name[i] = strchr(".-", key.p[i]) ? '_' : (char)toupper((unsigned char)key.p[i]);
	return arena_printf(a, VARIABLE_PREFIX "%s", name);
}

/* Returns the key below kafka.options that @variable sets, or the absent string. librdkafka's
 * property names contain no underscores, so each underscore maps to a dot. */
static struct str option_key(struct arena *a, struct str variable)
{
	if (!str_starts(variable, settings_variable(a, STR_OF(KAFKA_OPTIONS)).p))
		return str_c(nullptr);

	const struct str name = str_sub(variable, strlen(VARIABLE_PREFIX), variable.n);
	char *key = arena_alloc(a, name.n + 1);
	for (size_t i = 0; i < name.n; i++)
		key[i] = name.p[i] == '_' ? '.' : (char)tolower((unsigned char)name.p[i]);
	return str_c(key);
}

/* The search for the key that a variable sets. */
struct search {
	struct arena *a;
	const struct node *root;
	struct str variable;
	struct suggest *meant; /* if not NULL, is offered the variable of every key */
	struct str key;	       /* absent if no key matches */
	const struct field_row *row;
};

static void try_key(struct search *s, struct str key, const struct field_row *row)
{
	const struct str variable = settings_variable(s->a, key);

	if (s->meant)
		suggest_offer(s->meant, variable);
	if (str_eq(variable, s->variable)) {
		s->key = key;
		s->row = row;
	}
}

/* A row below `providers` or `models` expands to one key per name in the tree. */
static void try_row(void *owner, const char *key, const struct field_row *row)
{
	struct search *s = owner;
	struct str rest = str_c(key), section;

	if (row->rows || row->is_named || str_has(rest, "[]"))
		return;
	(void)str_part(&rest, ".NAME.", &section);
	if (!rest.p) {
		try_key(s, arena_str(s->a, section), row);
		return;
	}
	const struct node *names = node_get(s->root, section);
	for (const struct node *name = names ? names->child : nullptr; name; name = name->next)
		try_key(s,
			arena_printf(s->a, "%.*s.%.*s.%s", STR_ARG(section), STR_ARG(name->key),
				     rest.p),
			row);
}

static struct search search_key(struct arena *a, const struct node *root, struct str variable)
{
	struct search s = {.a = a, .root = root, .variable = variable};

	field_walk(settings_rows, "", try_row, &s);
	return s;
}

static void reject_variable(struct field_reader *r, const struct node *root, struct str variable,
			    const char *location)
{
	struct suggest meant = {.wanted = variable};
	struct search s = {.a = r->a, .root = root, .variable = variable, .meant = &meant};

	field_walk(settings_rows, "", try_row, &s);
	if (meant.best.p)
		diagnostics_add(r->errors, location, "unknown; did you mean %s", meant.best.p);
	else
		diagnostics_add(r->errors, location, "unknown; unset it");
}

/* A value that is overridden must still be valid. Otherwise a password could stay in the file. */
static void check_overridden(struct field_reader *r, const struct field_row *row,
			     const struct node *node)
{
	static const struct field_row option = {"options", &as_kafka_option, .offset = 0};
	union {
		struct settings settings;
		struct provider provider;
		struct model model;
	} unused;

	if (!row && str_is(node->parent->key, option.key))
		row = &option;
	if (row)
		field_read_value(r, row, node, &unused);
}

/* Sets a key such as "worker.max_in_flight". It splits the key at two dots at most, because the
 * names below kafka.options have dots of their own. */
static void set_key(struct field_reader *r, struct node *root, struct str key, const char *value,
		    struct node_source from)
{
	enum { DOTS_MAX = 2 };
	struct arena *a = r->a;
	const struct field_row *row = search_key(a, root, settings_variable(a, key)).row;
	struct node_source *source = arena_alloc(a, sizeof(*source));
	struct node *map = root;
	struct str section;

	/* An accidentally empty variable must not remove a value set in the file. */
	if (!*value && row && !row->fallback && !row->required)
		return;
	*source = from;
	key = arena_str(a, key);
	for (int i = 0; i < DOTS_MAX && str_has(key, ".") && str_part(&key, ".", &section); i++) {
		const struct node *given = node_get(map, section);

		if (given && given->kind != NODE_MAP && given->kind != NODE_NULL)
			field_reject(r, given, nullptr,
				     "it is not a map, so %s cannot set a key in it; "
				     "change one of them",
				     source->name);
		node_merge(a, map, arena_str(a, section),
			   &(struct node){.kind = NODE_MAP, .source = source});
		map = node_get(map, section);
	}
	const struct node *old = node_get(map, key);
	if (old && (old->text.n > 0 || old->child))
		check_overridden(r, row, old);
	node_merge(a, map, key,
		   &(struct node){.kind = NODE_WORD, .text = str_c(value), .source = source});
}

static void set_variable(struct field_reader *r, struct node *root, struct str variable,
			 const char *value, const char *location)
{
	const struct search found = search_key(r->a, root, variable);
	const struct str key = found.key.p ? found.key : option_key(r->a, variable);

	if (key.p)
		set_key(r, root, key, value,
			(struct node_source){.name = location, .is_private = true});
	else
		reject_variable(r, root, variable, location);
}

static void read_environment(struct field_reader *r, struct node *root)
{
	struct arena *a = r->a;
	const struct node *openai = node_get(node_get(root, STR_OF("providers")), STR_OF("openai"));
	const char *openai_url = getenv("OPENAI_BASE_URL");

	if (openai && openai_url && !node_get(openai, STR_OF("base_url")))
		set_key(r, root, STR_OF("providers.openai.base_url"), openai_url,
			(struct node_source){.name = "environment variable OPENAI_BASE_URL"});

	for (char **entry = environ; *entry; entry++) {
		struct str value = str_c(*entry), variable;

		if (!str_part(&value, "=", &variable) || !value.p ||
		    !str_starts(variable, VARIABLE_PREFIX) ||
		    str_is(variable, "DRAFTMILL_CONFIG") || str_is(variable, SIMULATOR_VARIABLE) ||
		    str_starts(variable, "DRAFTMILL_FAILPOINT"))
			continue;
		set_variable(r, root, variable, value.p,
			     arena_printf(a, "environment variable %.*s", STR_ARG(variable)).p);
	}
}

void settings_override(struct field_reader *r, struct node *root, const struct flag *flag,
		       int n_flag)
{
	read_environment(r, root);
	for (int i = 0; i < n_flag; i++) {
		const char *location = arena_printf(r->a, "flag --%s", flag[i].key).p;

		set_key(r, root, str_c(flag[i].key), flag[i].value,
			(struct node_source){.name = location});
	}
}

/* Whether the project was copied or moved since scripts/local/run wrote its inode and path. */
static bool is_displaced(struct arena *a, const char *directory)
{
	char state[PATH_MAX];
	struct stat now;
	struct str origin;

	return !realpath(file_path(a, directory, ".draftmill"), state) || stat(state, &now) != 0 ||
	       file_read(a, file_path(a, state, "origin"), &origin, nullptr) != ST_OK ||
	       !str_eq(origin, arena_printf(a, "%llu %s\n", (unsigned long long)now.st_ino, state));
}

static bool is_own(const char *path)
{
	struct stat status;

	return lstat(path, &status) == 0 && status.st_uid == geteuid();
}

/* Whether scripts/local/run holds its lock. */
static bool is_running(struct arena *a, const char *state)
{
	const int fd = open(file_path(a, state, "lock"), O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return false;
	const bool is_locked = flock(fd, LOCK_SH | LOCK_NB) != 0;

	close(fd);
	return is_locked;
}

enum servers settings_use_local_servers(struct field_reader *r, struct node *root,
					struct settings *s)
{
	const char *state = file_path(r->a, s->local_directory, ".draftmill");
	const char *path = file_path(r->a, state, "environment");
	struct str text, line, variable, value;
	struct err err;

	if (node_get(node_get(root, STR_OF("kafka")), STR_OF("brokers")) ||
	    node_get(node_get(root, STR_OF("database")), STR_OF("conninfo")))
		return SERVERS_NAMED;
	/* Outside a project, the working directory may be shared by all users, like /tmp. */
	if (!s->is_project && !strcmp(s->local_directory, ".") && !is_own(state))
		return SERVERS_DEFAULT;
	if (access(path, F_OK) != 0 && errno != EACCES)
		return SERVERS_DEFAULT;
	if (file_read_trusted(r->a, path, "run the command as that user", &text, &err) != ST_OK) {
		diagnostics_add(r->errors, nullptr, "%s", err.text);
		return SERVERS_LOCAL;
	}
	/* The file names the servers of the original. As in a stopped project, none may answer. */
	if (is_displaced(r->a, s->local_directory))
		text = STR_OF("DRAFTMILL_DATABASE_CONNINFO='host=/dev/null'\n"
			      "DRAFTMILL_KAFKA_BROKERS='127.0.0.1:1'");
	while (str_part(&text, "\n", &line)) { /* NAME='value' */
		if (!str_part(&line, "='", &variable) || !str_part(&line, "'", &value))
			continue;
		if (!str_is(variable, SIMULATOR_VARIABLE))
			set_variable(r, root, variable, arena_str(r->a, value).p, path);
		else if (is_running(r->a, state)) /* otherwise anyone may have taken its port */
			s->simulator_url = arena_str(r->a, value).p;
	}
	return SERVERS_LOCAL;
}

static const struct node_source simulator = {.name = "the simulated model"};

static void simulate_member(struct arena *a, struct node *map, const char *key, const char *value)
{
	node_merge(a, map, str_c(key),
		   &(struct node){.kind = NODE_WORD, .text = str_c(value), .source = &simulator});
}

void settings_simulate(struct arena *a, struct node *root, const char *url)
{
	struct node *providers = node_get(root, STR_OF("providers"));
	const struct node *models = node_get(root, STR_OF("models"));

	for (struct node *p = providers ? providers->child : nullptr; p; p = p->next) {
		/* A map would be merged, so a null first removes the provider's keys. */
		node_merge(a, providers, p->key, &(struct node){.kind = NODE_NULL});
		node_merge(a, providers, p->key,
			   &(struct node){.kind = NODE_MAP, .source = &simulator});
		simulate_member(a, p, "base_url", url);
	}
	for (struct node *m = models ? models->child : nullptr; m; m = m->next) {
		if (m->kind != NODE_MAP)
			continue;
		simulate_member(a, m, "id", arena_printf(a, "simulated-%.*s", STR_ARG(m->key)).p);
		simulate_member(a, m, "batch_api", "false");
		simulate_member(a, m, "extra_body", "{}");
	}
}
