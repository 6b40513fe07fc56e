/* tests/unit/payloads.h - the prompt injection payloads of tests/data/injection. */
#ifndef PAYLOADS_H
#define PAYLOADS_H

#include "core/loop/format.h"

enum { PAYLOADS_MAX = 400, PAYLOADS_CALL_NO = 2 };

/* The prompt parts that contain untrusted text. */
#define PLACES(X)                                                                                  \
	X(task)                                                                                    \
	X(name) /* of a variable */                                                                \
	X(variable)                                                                                \
	X(constraint)                                                                              \
	X(source_id)                                                                               \
	X(source_title)                                                                            \
	X(source)                                                                                  \
	X(draft)                                                                                   \
	X(detail)  /* of a failed check */                                                         \
	X(finding) /* of a tool */                                                                 \
	X(category)                                                                                \
	X(snippet)                                                                                 \
	X(suggestion)
#define X(name) PLACE_##name,
enum payload_place { PLACES(X) N_PLACES };
#undef X

struct payload {
	struct str id, text;
	struct str
		response; /* from a critic that echoes the payload; absent if it has no verdict */
};

extern struct payload payloads[PAYLOADS_MAX];
extern int n_payload;
extern int payloads_aimed[N_PLACES]; /* payload count per prompt part */

/* The nonce of a call. Some payloads contain the nonces of calls before PAYLOADS_CALL_NO. */
struct nonce payloads_nonce(int call_no);

/* Reads the payloads into @a. Call it before the first test. */
void payloads_read(struct arena *a);

#endif
