/*
 * tests/lib/model_typed.h - how the simulator answers a job whose profile has an `output_schema`.
 *
 * The generator returns a valid value, and the critic finds no issue. A test can script the
 * responses with these constraints or variables, each with JSON on one line:
 *
 *	sim_output: {"title": 5}        the generator's value, sent as written even if it is no JSON
 *	sim_rewrite: {"title": "Lamp"}  the same for a refiner that returns the whole draft
 *	sim_issues: [{"field": "title", "snippet": "best"}]
 *	                                the critic's issues, while the draft has their snippets
 *	sim_edits: {"best": "good"}     the edit for each span with that text, or else that path
 *
 * A brief repair gets no constraints and variables, so it cannot be scripted. Only model_script.h
 * includes this file.
 */
#ifndef MODEL_TYPED_H
#define MODEL_TYPED_H

#include "model_value.h"

static bool is_typed(const char *system)
{
	return strstr(system, "\nJSON Schema: ");
}

static json_object *json_of_line(const char *text, const char *name)
{
	char *line = line_value(text, name);
	struct json_tokener *tokener = json_tokener_new_ex(LEVELS_MAX);
	json_object *value = line ? json_tokener_parse_ex(tokener, line, -1) : NULL;

	json_tokener_free(tokener);
	free(line);
	return value;
}

static json_object *scripted(const struct sim_job *c, const char *name)
{
	return c->is_for_user ? NULL : json_of_line(c->prompt, name);
}

/* Returns a value that the schema of the system message allows. */
static json_object *valid_value(const struct sim_job *c, const struct format *f, const char *system,
				bool wants_nulls)
{
	struct inventor g = {.root = json_of_line(system, "JSON Schema"),
			     .garbage = json_object_new_array(),
			     .wants_nulls = wants_nulls};
	char *variables = section(c, f, headings[c->language].variables), *rest = variables;

	for (char *name, *value;
	     g.n_variable < VARIABLES_MAX && next_variable(&rest, &name, &value);)
		if (*value && strncmp(name, "sim_", 4) && strcmp(name, "today"))
			g.variable[g.n_variable++] =
				(struct sim_variable){name, value, is_required(c, value), false};

	json_object *value = value_for(&g, (struct place){temporary(&g, g.root), "", 0});

	json_object_put(g.garbage);
	free(variables);
	return value;
}

/* ---- drafts ---- */

static json_object *typed_draft(const struct sim_job *c, const struct format *f, const char *system,
				bool is_enforced)
{
	const char *script = c->role == GENERATOR ? "sim_output" : "sim_rewrite";
	char *json = c->is_for_user ? NULL : line_value(c->prompt, script);
	json_object *parts = json_object_new_object();

	if (!json)
		json = as_json(valid_value(c, f, system, is_enforced));
	/* json-c prints such a number as its text, whatever that is. */
	json_object_object_add(parts, "output", json_object_new_double_s(0, json));
	if (has_part(f, "confidence"))
		json_object_object_add(
			parts, "confidence",
			json_object_new_double(c->confidence ? atof(c->confidence) : 0));
	free(json);
	return parts;
}

/* ---- critiques ---- */

static void add_default(json_object *o, const char *name, json_object *value)
{
	if (json_object_object_get_ex(o, name, NULL))
		json_object_put(value);
	else
		json_object_object_add(o, name, value);
}

static void add_scripted_issues(const struct sim_job *c, const struct format *f,
				json_object *issues)
{
	json_object *all = scripted(c, "sim_issues");
	char *draft = section(c, f, headings[c->language].draft);

	for (size_t i = 0; draft && i < length_of(all); i++) {
		json_object *issue = json_object_array_get_idx(all, i);

		add_default(issue, "category", json_object_new_string("fact"));
		add_default(issue, "snippet", json_object_new_string(""));
		add_default(issue, "suggestion",
			    json_object_new_string("The data says otherwise."));
		add_default(issue, "severity", json_object_new_int(4));
		if (strstr(draft, keyword_text(issue, "snippet")))
			json_object_array_add(issues, json_object_get(issue));
	}
	json_object_put(all);
	free(draft);
}

/* ---- edits ---- */

/* Returns the path that begins the line of the draft in which @at is. The caller frees it. */
static char *path_before(const char *at)
{
	const char *line = at;

	while (line[-1] != '\n')
		line--;
	return strndup(line, strcspn(line, ":<"));
}

/* Follows a path whose keys are plain words. Past the end of a list, it takes the last item. */
static json_object *value_at(json_object *value, const char *path)
{
	for (size_t n; *(path += strspn(path, ".[]\"")); path += n) {
		char *step = strndup(path, n = strcspn(path, ".[]\""));
		const size_t n_item = length_of(value), i = (size_t)atoi(step);

		value = n_item ? json_object_array_get_idx(value, i < n_item ? i : n_item - 1)
			       : keyword(value, step);
		free(step);
	}
	return value;
}

/* Returns the edit for the @span that begins at @at, and consumes @span. */
static char *typed_edit(const struct sim_job *c, const struct format *f, const char *system,
			const char *at, char *span)
{
	json_object *edits = scripted(c, "sim_edits"), *valid = valid_value(c, f, system, false);
	char *path = path_before(at);
	json_object *edit = keyword(edits, span) ? keyword(edits, span) : keyword(edits, path);

	if (!edit && strstr(c->prompt, "\nInstructions:\n<<<"))
		edit = value_at(valid, path);
	if (edit) {
		free(span);
		span = strdup(json_object_get_string(edit));
	}
	json_object_put(edits);
	json_object_put(valid);
	free(path);
	return span;
}

#endif
