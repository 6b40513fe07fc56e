/*
 * mapping/mapper.h - what input.c, which writes the job of some rows, shares with filter.c,
 * formats.c and mapping.c.
 */
#ifndef MAPPING_MAPPER_H
#define MAPPING_MAPPER_H

#include "core/job/kafka_connect.h"
#include "mapping/input.h"

struct mapper {
	struct arena *a;
	const struct input *input;
	const struct input_row *row;
	int n_row;
	/* For an event of a mapped topic, this takes the place of the rows. */
	const struct json *(*find_in_event)(struct mapper *, const struct binding *);
	struct str fixed; /* members that do not come from a row, as JSON without the braces */

	struct json_out job;
	struct parsed *parsed;	 /* the documents that mapper_release() frees */
	enum dead_reason reason; /* of the first error; initialize it to DEAD_NONE */
	struct err *err;
	struct filter_findings findings;
};

/* ---- path.c ---- */

/* Returns what the column @path has in @row, with Kafka Connect's types decoded. Its value is NULL
 * if there is none, and also after an error, which *why then describes. */
struct typed_json path_follow(struct mapper *, struct typed_json row, struct str path,
			      struct err *why);

/* Returns the value in @text, which lives until mapper_release(), or NULL if it is not JSON. */
const struct json *mapper_parse(struct mapper *, struct str text);
void mapper_release(struct mapper *);

/* ---- input.c ---- */

/* Returns a value in a form for comparison, or absent if it is empty or a null marker. */
struct str mapper_content(struct mapper *, const struct binding *, const struct json *value);

/* Returns what @object has in the column @from, or NULL. */
const struct json *mapper_value(struct mapper *, const struct json *object, struct str from);

/* The same for a row, or for the event if @row is NULL. */
const struct json *mapper_value_at(struct mapper *, const struct input_row *row, struct str column);

/* Returns the currency or time zone that the variable @name has in @row, or absent. It may stand
 * only in a row above. */
struct str mapper_reference(struct mapper *, struct str name, const struct input_row *row);

/* A CSV cell holds a list as JSON text. Returns NULL if @value is no list. */
const struct json *mapper_list(struct mapper *, const struct json *value);

/* Records an error in the column of a binding, unless there is an earlier one. */
void mapper_reject(struct mapper *, enum dead_reason, const struct binding *,
		   const struct err *why);

/* Returns the id as the row has it, or absent after an error. */
struct str mapper_id(struct mapper *);

/* Returns the message, which after an error has the members that could be read. It is absent if it
 * is too large. */
struct str mapper_write(struct mapper *);

/* ---- filter.c ---- */

/* Applies the profile's filter to an event. Returns false if it drops the event, and then *err says
 * why. If a value is missing or cannot be compared, it records that error and returns true. */
bool mapper_filter(struct mapper *);

/* Whether a cell is CELL_WITHOUT_RESULT or CELL_MERGED_AMOUNT. If so, it sets *why. */
bool mapper_is_unreadable(const struct json *value, struct err *why);

#endif
