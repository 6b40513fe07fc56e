/*
 * core/loop/response/typed_answer.h - turns the `output` of a response into a typed draft.
 */
#ifndef LOOP_RESPONSE_TYPED_ANSWER_H
#define LOOP_RESPONSE_TYPED_ANSWER_H

#include "core/loop/history.h"

/* Reads @value or, if that is NULL, the text @json that stood between delimiters. Returns false if
 * it is no JSON, exceeds a limit of base/json/tree.h, or has a trace of the call's nonce. */
[[nodiscard]] bool typed_answer_read(const struct history *, const struct call *,
				     const struct json *value, struct str json, struct answer *out,
				     struct err *err);

#endif
