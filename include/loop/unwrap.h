/*
 * loop/unwrap.h - finds the one JSON object in a model's response.
 *
 * The response must hold exactly one whole and valid object. Anything without a brace may stand
 * around it: words, a Markdown fence, tags or a byte order mark. Blocks of reasoning are skipped,
 * but one that does not end spoils the response. An object within an array or within quotes does
 * not count.
 *
 * The object itself is never repaired. If it is cut, or has single quotes, a stray comma, NaN or a
 * duplicate key, the response is refused.
 */
#ifndef LOOP_UNWRAP_H
#define LOOP_UNWRAP_H

#include "base/json.h"

/* What stood around the object. The first that fits is stored in the trail. */
#define SHAPES(X)                                                                                  \
	X(thinking) /* a block of reasoning */                                                     \
	X(fence)    /* a Markdown fence before it */                                               \
	X(prose)    /* anything else */                                                            \
	X(whole)    /* nothing but white space */
#define X(name) SHAPE_##name,
enum shape { SHAPES(X) N_SHAPES };
#undef X
extern const char *const shape_names[]; /* NULL at the end */

/* True: *object is the parsed object, which the caller frees, and *text is its bytes in @response.
 * False: *err says why there is none. */
bool unwrap_object(struct str response, struct json **object, struct str *text, enum shape *shape,
		   struct err *err);

#endif
