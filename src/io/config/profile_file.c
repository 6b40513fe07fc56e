/*
 * io/config/profile_file.c - turns a profile file into profile versions.
 *
 * Loading reads the keys, resolves the models and prompts that they name, validates the result and
 * hashes it. The same steps are repeated for each arm, with the arm's keys merged in.
 * Any error leaves the file without a profile.
 */
#include "io/config/profile_file.h"

#include "base/os/clock.h"
#include "base/os/file.h"
#include "base/text/suggest.h"
#include "base/text/text.h"
#include "core/job/model.h"
#include "core/loop/prompt.h"
#include "io/config/profile_keys.h"

#include <unistd.h>

struct loader {
	struct field_reader reader;
	const struct settings *settings;
	const struct prompt_texts *shared;
};

/* ---- prompts ---- */

enum prompt_kind { TEMPLATE, RUBRIC, APPROACH };

static const char *prompt_path(struct arena *a, const struct settings *settings,
			       enum language language, const char *name)
{
	const char *file = arena_printf(a, "prompts/%s/%s.txt", language_names[language], name).p;

	return settings_own_or_shipped(a, settings, file);
}

static struct str read_prompt(struct arena *a, const struct settings *settings,
			      enum language language, const char *name, enum prompt_kind kind,
			      struct diagnostics *errors)
{
	const char *path = prompt_path(a, settings, language, name);
	struct str text = STR("");
	struct err err;

	if (file_read(a, path, &text, &err) != ST_OK)
		diagnostics_add(errors, nullptr, "%s", err.text);
	else if (!text_is_utf8(text) || memchr(text.p, '\0', text.n))
		diagnostics_add(errors, path, "the file is not UTF-8; convert it to UTF-8");
	else if (kind == TEMPLATE && prompt_check(text, &err) != ST_OK)
		diagnostics_add(errors, path, "%s", err.text);
	else if (kind == RUBRIC && prompt_check_rubric(text, language, &err) != ST_OK)
		diagnostics_add(errors, path, "%s", err.text);
	return text;
}

struct str template_read(struct arena *a, const struct settings *settings, enum language language,
			 const char *name, struct diagnostics *errors)
{
	return read_prompt(a, settings, language, name, TEMPLATE, errors);
}

void prompt_texts_read(struct arena *a, const struct settings *settings, struct diagnostics *errors,
		       struct prompt_texts *out)
{
	const int n_before = errors->n;

	for (enum language language = 0; language < N_LANGUAGES; language++) {
		for (int role = 0; role < N_ROLES; role++)
			out->text[language][role] =
				template_read(a, settings, language, role_names[role], errors);
		out->rubric[language] =
			read_prompt(a, settings, language, "rubric", RUBRIC, errors);
	}
	out->has_errors = errors->n > n_before;
}

/* Reads the template named by prompts.@key. A missing file is reported at that key. */
static struct str read_named_prompt(struct loader *l, const struct node *root, const char *key,
				    enum language language, struct str name, enum prompt_kind kind)
{
	struct arena *a = l->reader.a;
	const char *path = prompt_path(a, l->settings, language, name.p);

	if (access(path, F_OK) == 0)
		return read_prompt(a, l->settings, language, name.p, kind, l->reader.errors);
	field_reject(&l->reader, root, arena_printf(a, "prompts.%s", key).p,
		     "there is no file %s; write it, or name another prompt", path);
	return STR_OF("");
}

static void resolve_prompts(struct loader *l, const struct node *root, struct profile_keys *keys,
			    enum language language)
{
	static const char *const approach_keys[CANDIDATES_MAX] = {"approach_1", "approach_2"};
	struct profile *profile = &keys->profile;
	struct candidate_texts *two = &profile->candidate[language];

	profile->rubric[language] = l->shared->rubric[language];
	for (int role = 0; role < N_ROLES; role++) {
		const struct str file = keys->prompt_file[role];

		profile->prompt[language][role] =
			str_is(file, role_names[role])
				? l->shared->text[language][role]
				: read_named_prompt(l, root, role_names[role], language, file,
						    TEMPLATE);
	}
	profile->repair_prompt[language] =
		read_named_prompt(l, root, "repair", language, keys->repair_file, TEMPLATE);
	if (profile->candidates == 1)
		return;
	for (int i = 0; i < CANDIDATES_MAX; i++)
		two->approach[i] = read_named_prompt(l, root, approach_keys[i], language,
						     keys->approach_file[i], APPROACH);
	two->compare =
		read_named_prompt(l, root, "compare", language, keys->compare_file, TEMPLATE);
}

/* ---- models ---- */

/* Replaces a model that has only its name with the settings' model of that name. */
static void resolve_model(struct loader *l, const struct node *root, enum role role,
			  struct model *model)
{
	const char *key = arena_printf(l->reader.a, "models.%s", role_names[role]).p;
	const struct model *known = settings_model(l->settings, model->name);
	struct suggest meant = {.wanted = model->name};

	if (known && known->retirement_ms && known->retirement_ms <= clock_unix_ms()) {
		field_reject(&l->reader, root, key,
			     "\"%s\" is past its retirement date; name its successor",
			     model->name.p);
	} else if (known) {
		*model = *known;
	} else {
		for (int i = 0; i < l->settings->n_model; i++)
			suggest_offer(&meant, l->settings->model[i].name);
		/* A common mistake is to use the provider's model ID instead of the name. */
		for (int i = 0; i < l->settings->n_model && !meant.best.p; i++)
			if (str_eq(l->settings->model[i].id, model->name))
				meant.best = l->settings->model[i].name;
		field_reject(&l->reader, root, key, "the settings have no model \"%s\"; %s%.*s",
			     model->name.p, meant.best.p ? "did you mean " : "add it to `models`",
			     STR_ARG(meant.best));
	}
}

/* Falling back must not make a model the critic of its own drafts. */
static void check_fallbacks(struct loader *l, const struct node *root, const struct profile *p)
{
	const struct model *writer = &p->model[ROLE_GENERATOR], *critic = &p->model[ROLE_CRITIC];
	const struct model *writers[] = {writer, settings_fallback(l->settings, writer), nullptr};
	const struct model *critics[] = {critic, settings_fallback(l->settings, critic), nullptr};

	for (int i = 0; writers[i]; i++)
		for (int k = 0; critics[k]; k++)
			if (model_same(writers[i], critics[k]))
				field_reject(&l->reader, root, "models",
					     "after a fallback %.*s would judge its own text; "
					     "name another fallback",
					     STR_ARG(critics[k]->id));
}

/* ---- the file ---- */

/* Returns NULL if the profile or a shared prompt has an error. */
static struct profile_keys *load(struct loader *l, const struct node *root)
{
	struct field_reader *r = &l->reader;
	const int n_before = r->errors->n;

	if (!profile_insert_schema(r, root, l->settings))
		return nullptr;

	struct profile_keys *keys = profile_read_keys(r, root);
	struct profile *profile = &keys->profile;
	struct model *model = profile->model;

	for (enum role role = 0; role < N_ROLES; role++)
		if (model[role].name.n)
			resolve_model(l, root, role, &model[role]);
	if (!model[ROLE_REFINER].name.n)
		model[ROLE_REFINER] = model[ROLE_GENERATOR];
	if (!model[ROLE_CRITIC].name.n && profile->mode == MODE_REFLECT)
		model[ROLE_CRITIC] = model[ROLE_GENERATOR];
	if (r->errors->n > n_before || l->shared->has_errors)
		return nullptr;

	for (enum language language = 0; language < N_LANGUAGES; language++)
		resolve_prompts(l, root, keys, language);
	if (profile->send)
		profile_read_layout(r, root, l->settings, profile);
	profile_add_default_checks(r, root, keys);
	if (r->errors->n > n_before || !profile_check_rules(r, root, profile))
		return nullptr;
	if (profile->mode == MODE_CRITIC_REFINER)
		check_fallbacks(l, root, profile);
	return r->errors->n == n_before && profile_write_version(r, root, keys) ? keys : nullptr;
}

/* An arm's `fields` or `output_schema` takes the place of both, because schemas do not merge. */
static bool is_replaced(struct str key, const struct node *arm)
{
	return (str_is(key, "fields") || str_is(key, "output_schema")) &&
	       (node_get(arm, STR_OF("fields")) || node_get(arm, STR_OF("output_schema")));
}

/* Returns the tree of an arm's profile: the file's keys, overridden by the arm's. */
static const struct node *merge_arm(struct arena *a, const struct node *root,
				    const struct node *arm)
{
	struct node *merged = node_new(a, NODE_MAP, str_c(nullptr));

	merged->source = root->source;
	merged->line = root->line;
	for (const struct node *member = root->child; member; member = member->next)
		if (!str_is(member->key, "arms") && !is_replaced(member->key, arm))
			node_merge(a, merged, member->key, member);
	for (const struct node *member = arm->child; member; member = member->next)
		if (!str_is(member->key, "name") && !str_is(member->key, "share"))
			node_merge(a, merged, member->key, member);
	return merged;
}

/* Returns false on error. */
static bool load_arms(struct loader *file, const struct node *root, struct profile_keys *keys)
{
	struct arena *a = file->reader.a;

	for (int i = 0; i < keys->n_arm; i++) {
		const struct node *node = node_item(node_get(root, STR_OF("arms")), i);
		struct profile_arm *arm = &keys->arm[i];
		struct loader of_arm = *file;

		of_arm.reader.context = arena_printf(a, "arm %s", arm->name.p).p;
		const struct profile_keys *own = load(&of_arm, merge_arm(a, root, node));
		if (!own)
			return false;
		arm->profile = &own->profile;
		for (int k = 0; k < i; k++)
			if (str_eq(keys->arm[k].profile->json, arm->profile->json))
				return field_reject(&file->reader, node, nullptr,
						    "it is identical to arm \"%s\"; "
						    "change it or remove it",
						    keys->arm[k].name.p);
	}
	return true;
}

void profile_file_read(struct arena *a, const struct settings *settings,
		       const struct prompt_texts *shared, const char *name,
		       struct profile_file *out, struct diagnostics *errors)
{
	const struct str stem = arena_str(a, (struct str){name, strlen(name) - strlen(".yaml")});
	const char *path = arena_printf(a, "%s.yaml", settings_profile_path(a, settings, stem)).p;

	profile_file_load(a, settings, shared, stem, settings_read_yaml(a, path, errors), out,
			  errors);
}

void profile_file_load(struct arena *a, const struct settings *settings,
		       const struct prompt_texts *shared, struct str stem, struct node *root,
		       struct profile_file *out, struct diagnostics *errors)
{
	struct loader l = {{.a = a, .errors = errors}, settings, shared};
	const int n_before = errors->n;

	*out = (struct profile_file){.name = stem};
	if (!root)
		return;
	const struct node *given = node_get(root, STR_OF("name"));
	if (given && !str_eq(given->text, stem))
		field_reject(&l.reader, given, nullptr, "the file is named %s; leave this key out",
			     stem.p);
	if (root->kind == NODE_MAP)
		node_merge(a, root, STR_OF("name"),
			   &(struct node){.kind = NODE_WORD,
					  .text = stem,
					  .source = root->source,
					  .line = root->line});

	struct profile_keys *keys = load(&l, root);
	if (keys && load_arms(&l, root, keys) && errors->n == n_before)
		*out = (struct profile_file){.name = stem,
					     .profile = &keys->profile,
					     .arm = keys->arm,
					     .n_arm = keys->n_arm};
}
