/*
 * tests/lib/model_parts.h - infers the response format from the prompt, as a real model has to, and
 * writes the simulated response in that format.
 */
#ifndef MODEL_PARTS_H
#define MODEL_PARTS_H

#include <json-c/json.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NONCE_DIGITS = 12, PARTS_MAX = 128, LEVELS_MAX = 200 };
#define REFERRAL "do_not_send"

struct format {
	char nonce[NONCE_DIGITS + 1];
	json_object *example; /* from the system message or else the schema; or NULL */
	char part[PARTS_MAX]
		 [48]; /* its members but the nonce, or else the user message's delimiters */
	int n_part;
	bool wants_calculations, may_refer; /* which are not among the parts */
};

struct sim_calculation {
	const char *figure, *formula; /* NULL: the response has none */
};

/* json-c's default allows too few levels for a user's schema. */
static json_object *parse_deep(const char *json)
{
	struct json_tokener *tokener = json_tokener_new_ex(LEVELS_MAX);
	json_object *value = json_tokener_parse_ex(tokener, json, -1);

	json_tokener_free(tokener);
	return value;
}

static void add_part(struct format *f, const char *name)
{
	if (!strcmp(name, "calculations"))
		f->wants_calculations = true;
	else if (!strcmp(name, REFERRAL))
		f->may_refer = true;
	else if (strcmp(name, "nonce"))
		snprintf(f->part[f->n_part++], sizeof *f->part, "%s", name);
}

/* Returns an example with the objects and arrays of a schema. */
static json_object *example_of_schema(json_object *schema)
{
	json_object *members = json_object_object_get(schema, "properties");
	json_object *items = json_object_object_get(schema, "items"), *example;

	if (items) {
		example = json_object_new_array();
		json_object_array_add(example, example_of_schema(items));
	} else if (members) {
		example = json_object_new_object();
		json_object_object_foreach(members, name, member)
			json_object_object_add(example, name, example_of_schema(member));
	} else {
		example = json_object_new_string("...");
	}
	return example;
}

static json_object *example_in_prompt(const char *system)
{
	const char *start = NULL;

	for (const char *p = system; (p = strstr(p, "\n{\"")); p++)
		start = p + 1;
	if (!start || strstr(system, "`objections`")) /* that example goes between delimiters */
		return NULL;
	char *line = strndup(start, strcspn(start, "\n"));
	for (char *number; (number = strstr(line, ": N"));)
		number[2] = '0';
	for (char *number = line; (number = strchr(number + 1, 'N'));) /* in a list */
		*number = strchr("[ ", number[-1]) && strchr("],", number[1]) ? '0' : 'N';
	for (char *choice; (choice = strstr(line, "|false"));)
		memset(choice, ' ', strlen("|false"));
	json_object *example = parse_deep(line);

	free(line);
	return example;
}

static void read_example(const char *system, json_object *schema, struct format *f)
{
	f->example = example_in_prompt(system);
	if (!f->example && schema)
		f->example = example_of_schema(schema);
	if (!f->example)
		return;
	json_object_object_foreach(f->example, name, value) {
		(void)value;
		add_part(f, name);
	}
}

/* The caller releases f->example. */
static void read_format(const char *system, const char *user, json_object *schema, struct format *f)
{
	const char *end = user; /* what follows the last fence */
	char name[sizeof *f->part];

	*f = (struct format){.n_part = 0};
	for (const char *p = user; (p = strstr(p, ">>>\n")); p++)
		end = p;
	if (end - user >= NONCE_DIGITS)
		memcpy(f->nonce, end - NONCE_DIGITS, NONCE_DIGITS);
	for (const char *p = end; (p = strstr(p, "\nnonce: ")); p++)
		sscanf(p, "\nnonce: %12[0-9a-f]", f->nonce);
	f->may_refer = strstr(system, "<" REFERRAL "-NONCE>");
	read_example(system, schema, f);
	for (const char *p = end; !f->example && f->n_part < PARTS_MAX && (p = strstr(p, "\n<"));
	     p++)
		if (sscanf(p, "\n<%40[a-z0-9_]-%12[0-9a-f]>", name, f->nonce) == 2)
			add_part(f, name);
}

static bool has_part(const struct format *f, const char *name)
{
	for (int i = 0; i < f->n_part; i++)
		if (!strcmp(f->part[i], name))
			return true;
	return false;
}

/* Assigns one paragraph of @text to each part. The second-to-last part gets any extra
 * paragraphs. */
static void add_parts(json_object *o, const struct format *f, const char *text)
{
	const int n = f->n_part - has_part(f, "confidence");

	for (int i = 0; i < n; i++) {
		const char *end = text + strlen(text), *gap = strstr(text, "\n\n");

		if (i + 2 == n) {
			for (const char *next; gap && (next = strstr(gap + 2, "\n\n"));)
				gap = next;
		}
		end = gap && i + 1 < n ? gap : end;
		json_object_object_add(o, f->part[i],
				       json_object_new_string_len(text, (int)(end - text)));
		text = *end ? end + 2 : end;
	}
}

/* Consumes @o. The caller frees the result. */
static char *as_json(json_object *o)
{
	char *text = strdup(json_object_to_json_string_ext(
		o, JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE));

	json_object_put(o);
	return text;
}

static json_object *as_edits(json_object *parts)
{
	json_object *o = json_object_new_object(), *edits = json_object_new_array();

	json_object_object_add(o, "edits", edits);
	json_object_object_foreach(parts, span, text) {
		json_object *edit = json_object_new_object();

		json_object_object_add(edit, "span", json_object_new_int(atoi(span)));
		json_object_object_add(edit, "text", json_object_get(text));
		json_object_array_add(edits, edit);
	}
	json_object_put(parts);
	return o;
}

static json_object *as_calculations(struct sim_calculation calculation)
{
	json_object *all = json_object_new_array();
	char line[200];

	if (!calculation.figure)
		return all;
	snprintf(line, sizeof line, "%s = %s", calculation.figure, calculation.formula);
	json_object_array_add(all, json_object_new_string(line));
	return all;
}

/* Returns the members of @rest, which it consumes, after the nonce and the calculations. */
static json_object *as_response(const struct format *f, struct sim_calculation calculation,
				json_object *rest)
{
	json_object *o = json_object_new_object();

	json_object_object_add(o, "nonce", json_object_new_string(f->nonce));
	if (f->wants_calculations)
		json_object_object_add(o, "calculations", as_calculations(calculation));
	json_object_object_foreach(rest, name, value) {
		json_object_object_add(o, name, json_object_get(value));
	}
	json_object_put(rest);
	return o;
}

/* Consumes @parts, which has the members of the response, or the text for each delimiter. */
static char *in_format(const struct format *f, struct sim_calculation calculation,
		       json_object *parts)
{
	char *text;
	size_t n;

	if (f->example)
		return as_json(as_response(f, calculation, parts));
	FILE *out = open_memstream(&text, &n);
	if (f->wants_calculations) {
		fprintf(out, "<calculations-%s>\n", f->nonce);
		if (calculation.figure)
			fprintf(out, "%s = %s\n", calculation.figure, calculation.formula);
		fprintf(out, "</calculations-%s>\n", f->nonce);
	}
	json_object_object_foreach(parts, name, value) {
		fprintf(out, "<%s-%s>\n%s\n</%s-%s>\n", name, f->nonce,
			json_object_get_string(value), name, f->nonce);
	}
	fclose(out);
	json_object_put(parts);
	return text;
}

#endif
