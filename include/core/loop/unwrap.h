/*
 * core/loop/unwrap.h - extracts the single JSON object from a model's response.
 *
 * The response must contain exactly one complete, valid object. It may be surrounded by any text
 * without braces, such as prose, a Markdown fence, tags or a byte order mark. Reasoning blocks are
 * skipped, but an unterminated one is an error, as is an object inside an array or quotes.
 *
 * Malformed JSON is never repaired: a response with a truncated object, single quotes, a trailing
 * comma, NaN or a duplicate key is rejected.
 */
#ifndef LOOP_UNWRAP_H
#define LOOP_UNWRAP_H

#include "base/json/json.h"

/* What surrounded the object. The first shape that applies is stored in the audit trail. */
#define SHAPES(X)                                                                                  \
	X(thinking) /* a block of reasoning */                                                     \
	X(fence)    /* a Markdown fence before it */                                               \
	X(prose)    /* anything else */                                                            \
	X(whole)    /* only whitespace */
#define X(name) SHAPE_##name,
enum shape { SHAPES(X) N_SHAPES };
#undef X
extern const char *const shape_names[]; /* NULL at the end */

/* Whether @response is valid UTF-8 without null bytes. Sets *err if it is not. */
bool unwrap_is_text(struct str response, struct err *err);

/* Whether @response has anything besides whitespace and reasoning. Sets *err if it has not. */
bool unwrap_has_answer(struct str response, struct err *err);

/* On success, *object is the parsed object, which the caller frees, and *text is its source within
 * @response. On failure, returns false and sets *err. */
bool unwrap_object(struct str response, struct json **object, struct str *text, enum shape *shape,
		   struct err *err);
/* The same, with numbers of any size; see json_read_exact(). */
bool unwrap_exact_object(struct str response, struct json **object, struct str *text,
			 enum shape *shape, struct err *err);

/* Returns the part of @response that is left without its leading reasoning and a code fence. */
struct str unwrap_bare(struct str response);

/* The text around a verdict's object. */
struct surroundings {
	bool is_bare; /* the object is all that unwrap_bare() leaves */
	struct str
		after; /* of the response; empty if it is only a closing code fence or </answer> */
};

/* Like unwrap_object(), for a critique or a comparison. It also fails if the sentence before the
 * object calls it an example. */
bool unwrap_verdict(struct str response, struct json **object, struct surroundings *,
		    enum shape *shape, struct err *err);

#define UNWRAP_TEXT_FOLLOWS "text follows the JSON object; nothing may come after it"

#endif
