/*
 * base/format/template_data.h - one value in the data of a template. template_data.c builds the
 * tree, and template.c reads it.
 */
#ifndef BASE_TEMPLATE_DATA_H
#define BASE_TEMPLATE_DATA_H

#include "base/format/template.h"

struct template_data {
	struct str name; /* absent unless it is a member of an object */
	struct str text; /* absent unless it is a string or a number */
	bool is_true, is_list, is_number;
	struct template_data *child, *last_child, *next;
	struct arena *arena;
	struct template_room *room; /* NULL unless the tree is bounded */
};

#endif
