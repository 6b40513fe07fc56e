/*
 * tests/lib/model_strict.h - rejects the schemas that OpenAI's strict mode and Anthropic's
 * structured outputs reject, according to their documentation. Gemini ignores what it does not
 * know. Only model_sim.c includes it.
 */
#ifndef MODEL_STRICT_H
#define MODEL_STRICT_H

#include "model_dialect.h"
#include "model_scalar.h"

struct schema_check {
	enum dialect dialect;
	size_t n_property, n_choice, n_union;
	const char *fault;
};

static void demand(struct schema_check *c, bool is_true, const char *fault)
{
	if (!is_true && !c->fault)
		c->fault = fault;
}

static void check_keywords(struct schema_check *c, json_object *schema)
{
	json_object *unknown = json_object_new_object();
	char *known = format(" type title description enum const anyOf items properties required"
			     " additionalProperties pattern format %s",
			     c->dialect == CHAT ? "minimum maximum minItems maxItems " : "");

	reject_unknown_fields(unknown, schema, known);
	demand(c, !json_object_object_length(unknown), "a keyword is not permitted");
	json_object_put(unknown);
	free(known);
}

static void check_schema(struct schema_check *c, json_object *s, int level)
{
	json_object *branches = member(s, "anyOf"), *choices = member(s, "enum");
	const char *type = member(s, "type") ? keyword_text(s, "type") : "";

	check_keywords(c, s);
	demand(c, !*type != !branches, "a schema needs either a type or anyOf");
	c->n_union += branches || length_of(member(s, "type"));
	c->n_choice += length_of(choices);
	for (size_t i = 0; i < length_of(choices); i++)
		demand(c,
		       c->dialect != CHAT || !item(choices, i) ||
			       !strpbrk(json_object_get_string(item(choices, i)), "\"\n"),
		       "a character is not allowed in string literals");
	for (size_t i = 0; i < length_of(branches); i++)
		check_schema(c, item(branches, i), level);
	if (!strcmp(type, "array"))
		check_schema(c, member(s, "items"), level + 1);
	if (strcmp(type, "object"))
		return;
	demand(c, level <= 10 || c->dialect != CHAT, "the schema has more than 10 levels");
	demand(c, member(s, "properties") && !choices, "an object needs properties");
	demand(c,
	       member(s, "additionalProperties") &&
		       !strcmp(keyword_text(s, "additionalProperties"), "false"),
	       "additionalProperties must be false");
	if (c->fault)
		return;
	json_object_object_foreach(member(s, "properties"), name, property) {
		json_object *key = json_object_new_string(name);

		demand(c, has_item(member(s, "required"), key) || c->dialect != CHAT,
		       "required must include every key in properties");
		c->n_property++;
		check_schema(c, property, level + 1);
		json_object_put(key);
	}
}

/* Returns the error message for a request's schema, or NULL. */
static const char *schema_fault(enum dialect dialect, json_object *schema)
{
	struct schema_check c = {.dialect = dialect};

	if (!schema || dialect == GEMINI)
		return NULL;
	demand(&c, member(schema, "properties"), "the root must be an object");
	check_schema(&c, schema, 1);
	if (dialect == CHAT)
		demand(&c, c.n_property <= 5000 && c.n_choice <= 1000, "the schema is too large");
	else
		demand(&c, c.n_union <= 16, "the schema has too many parameters with union types");
	return c.fault;
}

#endif
