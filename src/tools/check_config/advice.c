/*
 * tools/check_config/advice.c - warns about settings that are valid but probably mistakes.
 */
#include "checks.h"

#include "base/os/file.h"
#include "base/text/suggest.h"
#include "core/job/output.h"
#include "core/job/stakes.h"
#include "core/job/variables.h"
#include "core/loop/format.h"
#include "io/config/job_line.h"

/* Whether any sample job has the wanted variable. @near collects the most similar name. */
static bool samples_have_variable(struct arena *a, const struct profiles *profiles,
				  const struct profile *profile, struct str lines,
				  struct suggest *near)
{
	const struct job_defaults defaults = {.profile = profile->name};
	struct job_line line;
	struct err err;

	for (struct str text; str_part(&lines, "\n", &text);) {
		if (job_line_read(a, profiles, &defaults, text, &line, &err) != DEAD_NONE)
			continue;
		for (int k = 0; k < line.job.n_variable; k++) {
			if (variable_is_named(line.job.variable[k].typed.name, near->wanted))
				return true;
			suggest_offer(near, line.job.variable[k].typed.name);
		}
	}
	return false;
}

/* Warns about stakes rules whose variable is in no sample job. If the profile
 * declares its variables, a misspelled name is already an error. */
static void note_variables(const struct profiles *profiles, const struct profile *profile,
			   struct diagnostics *notes)
{
	struct arena *a = arena_new();
	const char *directory =
		settings_profile_path(a, profiles_settings(profiles), profile->name);
	struct str lines;
	struct err err;

	if (profile->n_stakes_rule && !profile->n_variable &&
	    file_read(a, file_path(a, directory, SAMPLE_JOBS), &lines, &err) == ST_OK) {
		for (int i = 0; i < profile->n_stakes_rule; i++) {
			struct suggest near = {.wanted = profile->stakes_rule[i].variable};
			if (near.wanted.p &&
			    !samples_have_variable(a, profiles, profile, lines, &near))
				diagnostics_add(
					notes, nullptr,
					"profile %.*s: stakes_rules[%d].variable: no sample job "
					"has \"%.*s\"; %s%.*s",
					STR_ARG(profile->name), i, STR_ARG(near.wanted),
					near.best.p ? "did you mean " : "add one that does",
					STR_ARG(near.best));
		}
	}
	arena_free(a);
}

static bool prints_variable(const struct field_template *t, struct str name)
{
	for (int i = 0; i < t->text.n; i++) {
		struct str rest = t->text.translation[i].text;

		for (struct placeholder found; placeholder_next(&rest, &found);)
			if (variable_is_named(found.name, name))
				return true;
	}
	return false;
}

/* Returns a template of @field, or of any field if it is absent, that prints @name; or NULL. */
static const struct field_template *template_with(const struct profile *p, struct str field,
						  struct str name)
{
	for (int i = 0; i < p->n_template; i++) {
		const struct field_template *t = &p->template[i];

		if ((!field.p || str_eq(field, t->field)) && prints_variable(t, name))
			return t;
	}
	return nullptr;
}

/* Checks see only the draft, so the model would have to repeat what the template prints. */
static void note_repeated_variables(const struct profile *profile, const struct check *check,
				    struct diagnostics *notes)
{
	struct str name;

	if (strcmp(check->type->name, "must_include") != 0)
		return;
	for (int i = 0; (name = check_variable(check, i)).p; i++) {
		const struct field_template *template = template_with(profile, check->field, name);

		if (template)
			diagnostics_add(
				notes, nullptr,
				"profile %s: template.%s prints {{%s}}, and the check \"%s\" "
				"makes the model write it again; remove it from one of them",
				profile->name.p, template->field.p, name.p, check->name.p);
	}
}

/* Asks the check `plain_text`, which knows a tag from an address in angle brackets. */
static bool has_html(struct str text)
{
	struct arena *a = arena_new();
	struct checked checked = {.scratch = a, .text = text};
	struct check_result result;
	struct check check;
	struct json *spec;
	struct err err;
	bool is_found = false;

	if (json_read(STR_OF("{\"type\": \"plain_text\"}"), &spec, &err) != JSON_OK ||
	    check_read(a, spec, &check, &err) != ST_OK)
		BUG("%s", err.text);
	check_run(a, &check, &(struct job_spec){0}, &checked, &result);
	for (int i = 0; i < result.n_message; i++)
		is_found |= result.message[i].id == MSG_visible_html;
	json_free(spec);
	arena_free(a);
	return is_found;
}

static void note_html(const struct profile *profile, const struct field_template *t,
		      struct diagnostics *notes)
{
	for (int i = 0; i < t->text.n; i++) {
		if (!has_html(t->text.translation[i].text))
			continue;
		diagnostics_add(notes, nullptr,
				"profile %s: template.%s contains HTML, but %s; "
				"put the HTML in a layout (send.layout)",
				profile->name.p, t->field.p,
				profile_is_markdown(profile, t->field)
					? "HTML in Markdown is displayed as text"
					: "outputs are plain text, "
					  "and neither values nor drafts are escaped");
		return;
	}
}

static void note_unchecked_copies(const struct profile *profile, struct diagnostics *notes)
{
	for (int i = 0; i < profile->n_check; i++)
		if (profile->check[i].type->takes_formulas)
			return;
	if (profile->has_formulas)
		diagnostics_add(notes, nullptr,
				"profile %s: checks: nothing verifies that the model copies the "
				"computed values; add {type: grounding}",
				profile->name.p);
}

static void note_unread_files(const struct settings *settings, struct diagnostics *notes)
{
	struct arena *a = arena_new();
	const char *directory = file_path(a, settings->directory, "profiles");
	const char *const *name;
	struct err err;
	int n;

	if (file_list(a, directory, ".yml", &name, &n, &err) == ST_OK)
		for (int i = 0; i < n; i++)
			diagnostics_add(notes, file_path(a, directory, name[i]),
					"this file is ignored; rename it to end in .yaml");
	arena_free(a);
}

static void note_mapping(const struct mapping *mapping, const struct profiles *profiles,
			 struct diagnostics *notes)
{
	const struct profile *profile =
		profiles_named(profiles, mapping->profile, &(struct err){0});

	if (mapping->data_subject.p && str_row(mapping->data_subject, mapping->id, mapping->n_id))
		diagnostics_add(notes, nullptr,
				"kafka.mappings.%s.id: %s is also the data subject, but ids are "
				"logged and remain after an erasure; prefer another member",
				mapping->name.p, mapping->data_subject.p);
	if (!mapping->data_subject.p && profile && declarations_have_person(profile) &&
	    !profile->data_subject.p &&
	    !(profile->input && input_member(profile->input, "data_subject")))
		diagnostics_add(
			notes, nullptr,
			"kafka.mappings.%s: without a data_subject, `draftmill erase` cannot "
			"find its jobs, except by an email address",
			mapping->name.p);
	if (mapping->follow && mapping->n_filter && profile && !profile->send &&
	    !(profile->input && profile->input->n_filter))
		diagnostics_add(
			notes, nullptr,
			"kafka.mappings.%s.follow: later events skip the mapping's filter, so a "
			"row that no longer matches it keeps its job; give the profile %s an "
			"`input.filter`",
			mapping->name.p, profile->name.p);
}

static void note_cleartext(const struct provider *provider, struct diagnostics *notes)
{
	if (provider->base_url && endpoint_is_cleartext(provider->base_url))
		diagnostics_add(notes, nullptr,
				"providers.%.*s.base_url: http:// sends %s unencrypted; "
				"use https:// unless you trust the network",
				STR_ARG(provider->name),
				provider->key.kind == KEY_NONE ? "prompts"
							       : "prompts and the API key");
}

static void note_unenforced_schema(const struct profile *profile, struct diagnostics *notes)
{
	struct arena *a = arena_new();

	for (enum role role = 0; role < N_ROLES; role++) {
		const struct str note = format_schema_note(a, profile, role);

		if (note.p)
			diagnostics_add(notes, nullptr, "%s", note.p);
	}
	arena_free(a);
}

void check_config_advise(const struct settings *settings, const struct profiles *profiles,
			 struct diagnostics *notes)
{
	const struct profile *profile;
	struct err err;

	note_unread_files(settings, notes);
	check_config_advise_relay(&settings->smtp, profiles, notes);
	for (int i = 0; i < settings->n_provider; i++)
		note_cleartext(&settings->provider[i], notes);
	for (int i = 0; i < settings->n_model; i++) /* no response says whether it was applied */
		if (settings->model[i].temperature_milli != TEMPERATURE_UNSET)
			diagnostics_add(notes, nullptr,
					"models.%.*s.temperature: may have no effect, because some "
					"models silently ignore it; see the documentation of %.*s",
					STR_ARG(settings->model[i].name),
					STR_ARG(settings->model[i].id));
	for (int i = 0; i < settings->n_mapping; i++)
		note_mapping(&settings->mapping[i], profiles, notes);
	for (int i = 0; (profile = profiles_at(profiles, i)); i++) {
		const struct str name = profiles_name_at(profiles, i);
		if (profile->mode == MODE_REFLECT)
			diagnostics_add(
				notes, nullptr,
				"profile %.*s: in mode reflect the generator reviews its own "
				"drafts and tends to miss its own mistakes; use another model as "
				"the critic",
				STR_ARG(name));
		if (profile->batch_api && !profile_offers_batch_api(profile, &err))
			diagnostics_add(notes, nullptr, "batch_api: %s", err.text);
		note_variables(profiles, profile, notes);
		note_unchecked_copies(profile, notes);
		note_unenforced_schema(profile, notes);
		if (profile->send && (profile->n_field > 2 || profile->n_output_field > 2))
			diagnostics_add(notes, nullptr,
					"profile %.*s: fields: only subject and body are emailed; "
					"merge the others into the body if readers need them",
					STR_ARG(name));
		for (int k = 0; k < profile->n_check; k++)
			note_repeated_variables(profile, &profile->check[k], notes);
		for (int k = 0; k < profile->n_template; k++)
			note_html(profile, &profile->template[k], notes);
		if (profile->mode == MODE_CRITIC_REFINER &&
		    model_same(&profile->model[ROLE_CRITIC], &profile->model[ROLE_REFINER]))
			diagnostics_add(
				notes, nullptr,
				"profile %.*s: models.refiner: the critic would review its own "
				"edits; omit the refiner to use the generator's model",
				STR_ARG(profile->name));
	}
}
