/*
 * batch/init/cells.h - tests the sampled cells of a column.
 *
 * A column may have a few malformed cells, so most tests ask whether nearly all pass.
 */
#ifndef BATCH_INIT_CELLS_H
#define BATCH_INIT_CELLS_H

#include "column.h"

/* These accept a date or a time whether or not it has an offset. */
extern const struct value_spec any_date, any_time;

bool has_digit(struct str text);
/* Returns the value of a cell, as variable.exact if it has that. It is absent if invalid. */
struct str cell_value(struct arena *, struct value_spec, struct str text, bool is_json_number);
bool cell_is_valid(struct value_spec, struct str text, bool is_json_number);

/* Whether the column has values, of which nearly all satisfy @is_match. */
bool column_holds(const struct column *, bool (*is_match)(struct str));
bool column_has_any(const struct column *, bool (*is_match)(struct str));
/* Returns the absent string if no cell matches. */
struct str column_first_match(const struct column *, bool (*is_match)(struct str));
/* Marks the columns that hold such values as CANDIDATE, and returns how many they are. */
int find_candidates(struct table *, bool (*is_match)(struct str));

/* Returns how many cells are valid in @format, or 0 unless nearly all are. */
int count_valid(const struct column *, struct value_spec, struct str format);
/* Like count_valid(), in the better of the column's two formats. */
int count_either(const struct column *, struct value_spec);

#endif
