/*
 * core/check/schema/compile.c - reads a JSON Schema.
 */
#include "core/check/schema.h"

const struct schema *schema_compile(struct arena *a, struct str json, struct str *place,
				    struct err *err)
{
	*place = STR_OF("");
	return ERR_SET(err, NULL, "no keyword is supported");
}

struct str schema_arrange(struct arena *a, const struct schema *schema,
			  const struct json_node *value)
{
	return arena_str(a, value->json);
}
