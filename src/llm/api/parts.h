/*
 * llm/api/parts.h - the parts that all API formats are built from.
 */
#ifndef LLM_API_PARTS_H
#define LLM_API_PARTS_H

#include "llm/api/api.h"

/* Writes the member "temperature", if the model's settings say that it is sent. */
void llm_api_put_temperature(struct json_out *, const struct model *);

/* A format's two readers. The first also gets the bodies of errors, and NULL if there is no JSON.
 * The second gets only a whole 200 without an error; it sets class, text, finish_reason, detail. */
typedef struct usage read_usage(const struct json *root);
typedef void read_answer(struct arena *, const struct json *root, struct response *out);

/* Implements api.response() with these readers. It handles the errors of all formats itself. */
void response_read(read_usage *, read_answer *, const struct http_response *, int64_t received_ms,
		   struct arena *, struct response *out);

/* A finish reason or an error code, and what it means. A table of them ends with a NULL word. */
struct class_mapping {
	const char *word;
	enum response_class class;
};

/* Sets the class by out->finish_reason, and keeps @text if it is usable. An unknown finish reason
 * counts as a refusal. */
void response_end(struct arena *, const struct class_mapping *endings, struct str text,
		  struct response *out);

/* Sets the class, and a shortened copy of @detail. */
void response_fail(struct arena *, enum response_class, struct str detail, struct response *out);

/* A shortened copy of a string member; absent if there is none. */
struct str response_word(struct arena *, const struct json *object, const char *key);

/* A count of tokens. Some gateways send it as a string. Returns @absent if the member is missing,
 * and -1 if it is nonsense. */
int64_t response_count(const struct json *object, const char *key, int64_t absent);

/* Some servers count reasoning only in the total. This adds the excess of @total to the output. */
void response_count_rest(struct usage *, int64_t total);

/* Joins the members "text" of those @parts that @is_text accepts. */
struct str response_join(struct arena *, const struct json *parts,
			 bool (*is_text)(const struct json *part));

/* Whether a part has the "type" "text". Other parts hold reasoning. */
bool response_part_is_text(const struct json *part);

/* Reads "34" or "34.07" units as milliseconds, with at most three digits of the fraction.
 * Returns -1 if it is absent, 0, longer than a week, or not such a number. */
int64_t wait_read_ms(struct str, int64_t unit_ms);

#endif
