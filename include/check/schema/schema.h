/*
 * check/schema/schema.h - validates JSON against a subset of JSON Schema, draft 2020-12.
 *
 * A schema with a keyword outside the subset is refused, so nothing is ever half checked.
 *
 *	any value    type enum const allOf anyOf oneOf not if then else, true and false,
 *	             $ref within the schema ("#", "#/$defs/NAME")
 *	numbers      minimum maximum exclusiveMinimum exclusiveMaximum multipleOf (18 digits)
 *	strings      minLength maxLength (in code points) pattern (see pattern.h)
 *	arrays       items prefixItems contains minContains maxContains minItems maxItems
 *	             uniqueItems
 *	objects      properties patternProperties additionalProperties propertyNames required
 *	             dependentRequired dependentSchemas minProperties maxProperties
 *	annotations  $schema and $id (outermost only) $defs $comment title description default
 *	             examples deprecated readOnly writeOnly
 *
 * Numbers are compared exactly, whatever their size: 1.0 is an integer, and 2^53 + 1 is not 2^53.
 * A chain of $ref, allOf and the like, which apply to the same value, may be 32 schemas long.
 */
#ifndef CHECK_SCHEMA_SCHEMA_H
#define CHECK_SCHEMA_SCHEMA_H

#include "base/json.h"

struct schema;

enum { SCHEMA_BYTES_MAX = 64 << 10 };

enum schema_fault {
	SCHEMA_FITS,
	SCHEMA_TYPE,	 /* a value has the wrong type */
	SCHEMA_MISSING,	 /* a required member is missing */
	SCHEMA_UNKNOWN,	 /* a member is not allowed */
	SCHEMA_RANGE,	 /* any other keyword is violated */
	SCHEMA_UNDECIDED /* the check met a limit, so the value may or may not fit */
};

/* Compiles the text of a schema. The result lives in @a and borrows nothing.
 * ST_INVALID: @err names the location as a JSON pointer. */
enum status schema_read(struct arena *a, struct str json, const struct schema **out,
			struct err *err) MUST_CHECK;
/* The same for a parsed schema. Use json_read_exact() if it may hold very large numbers. */
enum status schema_compile(struct arena *a, const struct json *, const struct schema **out,
			   struct err *err) MUST_CHECK;

/*
 * Returns the first fault in the order of the text. Missing members come after the members of their
 * object. @err names the location ("#/tags/3") and what would fit, and never quotes a value.
 * Unless @given is NULL, it names a member of the outermost object that may be missing.
 */
enum schema_fault schema_check(const struct schema *, const struct json *value, const char *given,
			       struct err *err) MUST_CHECK;

/*
 * Writes up to five faults into @told: "/tags/3: must be at least 1; /name: is missing". It adds
 * its cost to *work, in the units of check/check.h. Beyond @work_max it gives SCHEMA_UNDECIDED.
 */
enum schema_fault schema_check_all(const struct schema *, const struct json *value, int64_t *work,
				   int64_t work_max, struct buf *told) MUST_CHECK;

#endif
