/*
 * core/check/evidence_members.h - the members of a typed output that hold a quotation and where
 * it is.
 *
 * A `citations` check with the key `quote` declares them, for each item that its `field` selects.
 */
#ifndef CHECK_EVIDENCE_MEMBERS_H
#define CHECK_EVIDENCE_MEMBERS_H

#include "base/json/tree.h"
#include "core/check/check.h"

/* The names of the members. `page` and `source` may be absent. */
struct evidence_members {
	struct str quote, page, source;
	struct json_path items; /* the check's `field`; it has no steps if the item is the root */
};

/* Returns NULL unless the check declares evidence members. */
static inline const struct evidence_members *evidence_members_of(const struct check *check)
{
	return check->type->evidence_members ? check->type->evidence_members(check->args) : nullptr;
}

/* One object of a typed draft. A member is NULL if it is not declared or the object lacks it. */
struct evidence_item {
	const struct json_node *object, *quote, *page, *source;
};

/* Moves *item, which starts zeroed, to the next item under @root. Returns false after the last. */
bool evidence_item_next(const struct evidence_members *, const struct json_node *root,
			struct evidence_item *item);

/* Returns the page that an item names, 0 if it names none, or -1 if its value is no page number. */
int64_t evidence_item_page(const struct evidence_item *);

#endif
