/*
 * base/schema/field_errors.h - what field.c, field_errors.c and field_help.c share.
 */
#ifndef BASE_FIELD_ERRORS_H
#define BASE_FIELD_ERRORS_H

#include "base/schema/field.h"

enum { PHRASE_BYTES_MAX = 4096 };

/* Returns the row's key in the given or stored form, or NULL if that form lacks the row. */
static inline const char *field_key(const struct field_row *row, bool is_stored)
{
	if (row->form == (is_stored ? FIELD_GIVEN : FIELD_STORED))
		return nullptr;
	return is_stored && row->stored_key ? row->stored_key : row->key;
}

/* Like field_describe(), but for a single item of a list unless @is_list. */
void field_describe_as(const struct field_row *, bool is_list, struct buf *out);

/* These add an error that says what the row expects, and return false. */
bool field_reject_value(struct field_reader *, const struct field_row *, const struct node *,
			bool is_list);
bool field_reject_missing(struct field_reader *, const struct field_row *, const struct node *map);

#endif
