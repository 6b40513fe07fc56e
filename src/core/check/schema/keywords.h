/*
 * core/check/schema/keywords.h - the keywords of a schema, as the user wrote them.
 *
 * Several schemas can apply to one value: one with a `$ref` and its target, or one with `anyOf` and
 * a branch. Each is a layer, and compile.c merges the layers of a value into one struct schema.
 */
#ifndef SCHEMA_KEYWORDS_H
#define SCHEMA_KEYWORDS_H

#include "validate.h"

/* clang-format off */
#define KEYWORDS(X)                                                                                \
	X(type, ANY) X(enum, LIST) X(const, ANY) X(anyOf, BRANCHES) X(oneOf, BRANCHES)             \
	X(allOf, BRANCHES) X(not, EMPTY) X(discriminator, ANY)                                     \
	X(minimum, NUMBER) X(maximum, NUMBER) X(exclusiveMinimum, NUMBER)                          \
	X(exclusiveMaximum, NUMBER) X(multipleOf, DIVISOR)                                         \
	/* Pydantic exports these for a field that has a validator or a union. */                  \
	X(ge, NUMBER) X(le, NUMBER) X(gt, NUMBER) X(lt, NUMBER) X(multiple_of, DIVISOR)            \
	X(minLength, COUNT) X(maxLength, COUNT) X(pattern, TEXT) X(format, TEXT)                   \
	X(prefixItems, LIST) X(items, ANY) X(additionalItems, ANY) X(minItems, COUNT)              \
	X(maxItems, COUNT) X(uniqueItems, FLAG)                                                    \
	X(properties, MAP) X(required, NAMES) X(additionalProperties, ANY)                         \
	X(patternProperties, MAP) X(propertyNames, ANY) X(minProperties, COUNT)                    \
	X(maxProperties, COUNT)                                                                    \
	X(title, TEXT) X(description, TEXT) X(default, ANY)

#define AS_KEYWORD(name, shape) KEY_##name,
enum keyword { KEYWORDS(AS_KEYWORD) N_KEYWORDS };
/* clang-format on */

struct layer {
	const struct json_node *node;
	const struct layer *outer; /* the one whose keyword has led here */
	const struct json_node *keyword[N_KEYWORDS];
	unsigned types;
};

enum { LAYERS_MAX = 64 };

struct layers {
	const struct layer *layer[LAYERS_MAX];
	int n;
};

struct compiler {
	struct arena *a, *scratch;
	const struct json_node *root;
	int n_schema; /* these two count each use of a reference */
	size_t bytes;
	const struct json_node *refused; /* the place of the first error, after which all stops */
	struct err *err;
};

void compiler_refuse(struct compiler *, const struct json_node *place, const char *format, ...)
	PRINTF_LIKE(3, 4);

/* Adds the schema @node, if it is not NULL, and those that it refers to. */
void layers_add(struct compiler *, struct layers *, const struct layer *outer,
		const struct json_node *node);

#endif
