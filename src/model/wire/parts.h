/*
 * model/wire/parts.h - what the formats have in common, request and reply. A format's own file, wire_NAME.c, has the rest.
 */
#ifndef MODEL_WIRE_PARTS_H
#define MODEL_WIRE_PARTS_H

#include "model/wire/wire.h"

/* ---- requests ---- */

/* "temperature":0.7, where the row says that it is sent. */
void put_temperature(struct json_out *, const struct model *);

/* ---- replies ---- */

typedef struct usage read_usage(const struct json *root);
/* A 200 that came whole, is JSON and tells no error: class, text, finish reason and detail. */
typedef void read_answer(struct arena *, const struct json *root, struct reply *out);

void reply_read(read_usage *, read_answer *, const struct http_reply *, int64_t received_ms,
		struct arena *, struct reply *out);

struct ending { /* a finish reason and what it means; the last has no word, and all others are refusals */
	const char *word;
	enum reply_class class;
};

/* An answer of the expected shape: what its end, out->finish_reason, means for @text. */
void reply_end(struct arena *, const struct ending *, struct str text, struct reply *out);

/* Another class, in the provider's words or ours: cut and copied. */
void reply_fail(struct arena *, enum reply_class, struct str detail, struct reply *out);

/* A member as a word, cut and copied; absent if there is none. */
struct str reply_word(struct arena *, const struct json *object, const char *key);

/* A count of tokens, also as digits in a text, as some gateways send it; @absent if there is no such member; -1: nonsense. */
int64_t reply_count(const struct json *object, const char *key, int64_t absent);

/* What @total, a count of all tokens, has over the parts is output, the dearer kind: some leave thoughts out of it. */
void usage_reach(struct usage *, int64_t total);

/* The members "text" of those items of @parts that @is_text takes, joined. */
struct str reply_join(struct arena *, const struct json *parts,
		      bool (*is_text)(const struct json *part));
/* Whether its "type" is "text"; others hold thinking. */
bool part_is_text(const struct json *part);

/* "34" or "34.07" units as milliseconds; digits after the third of the fraction are cut. -1: absent, 0, over a week, or no such number. */
int64_t wait_read_ms(struct str, int64_t unit_ms);

#endif
