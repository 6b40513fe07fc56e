/*
 * core/job/given_typed.h - the draft that is supplied for a typed profile.
 */
#ifndef JOB_GIVEN_TYPED_H
#define JOB_GIVEN_TYPED_H

#include "base/schema/node.h"
#include "core/job/profile.h"

/* Sets *json, in @a, to the value that a message's @member `draft` stands for. That value may break
 * the schema. Returns false if the member is a string that must hold JSON, and does not. */
[[nodiscard]] bool given_typed_json(struct arena *a, const struct schema *, struct str member,
				    struct str *json, struct err *err);

#endif
