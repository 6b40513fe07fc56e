/*
 * core/job/model.h - an LLM's capabilities, request parameters and prices.
 *
 * There is one struct model per `models.NAME` in the settings. A profile copies those it uses.
 */
#ifndef JOB_MODEL_H
#define JOB_MODEL_H

#include "base/core/str.h"

enum { TEMPERATURE_UNSET = -1 };
enum tier { TIER_STANDARD, TIER_FLEX, TIER_ACCOUNT };

/* How a request asks for structured output. */
enum schema_mode {
	SCHEMA_MODE_JSON_SCHEMA,
	SCHEMA_MODE_JSON_OBJECT, /* any JSON object; only the prompt specifies the format */
	SCHEMA_MODE_OPENAPI,
	SCHEMA_MODE_NONE
};

/* NULL-terminated lists of the names of the enum values. */
extern const char *const tier_names[], *const schema_mode_names[];
extern const char *const max_tokens_names[]; /* valid values of max_tokens_field */

/* Prices are in micro-USD per million tokens. */
struct price {
	int64_t valid_from_ms; /* Unix time */
	int64_t in, cached, out, cache_write;
	int64_t over_prompt_tokens; /* applies to the whole call if its input exceeds this */
};

struct llm_api; /* job/llm_api.h */

struct model {
	struct str name;     /* the NAME of models.NAME */
	struct str id;	     /* the provider's model id: "gpt-5.4" */
	struct str provider; /* the NAME of providers.NAME */
	const struct llm_api *api;
	int64_t tokens_per_kb;	   /* conservative estimate of tokens per 1,000 bytes of prompt */
	int64_t max_output_tokens; /* the model's maximum */
	int64_t context_tokens;	   /* of a prompt and its response together; 0: unknown */
	int64_t timeout_ms;	   /* of one request; the job's remaining time may lower it */
	int64_t temperature_milli; /* in thousandths; TEMPERATURE_UNSET: not sent */
	enum schema_mode schema_mode;
	struct str max_tokens_field; /* "max_completion_tokens" or "max_tokens" */
	struct str thinking;	     /* a level, or a number of tokens; absent: not sent */
	struct str extra_body;	     /* a canonical JSON object that is not empty, or absent */
	const struct price *price;   /* at least one, in the order of price_follows() */
	int n_price;
	enum tier tier;		    /* the requested service tier */
	int64_t flex_price_percent; /* of `price`, for a response from the flex tier */
	int64_t us_price_percent;   /* of `price`, for US-only inference; 0: that of the API */

	/* The rest is not stored in a profile's version. 0 or absent means none. */
	bool stream;		  /* responses are requested as server-sent events */
	bool may_be_logged;	  /* by its vendor, so `store` defaults to false */
	bool names_standard_tier; /* in its requests, because the account may default to another */
	bool batch_api;		  /* offered at half price, by a batch API or else a flex tier */
	struct str batch_id;	  /* replaces `id` in a provider batch */
	struct str family;	  /* models of one family do not judge each other */
	struct str fallback;	  /* the name of a model that is not of the flex tier */
	int64_t retirement_ms;	  /* Unix time at which the provider retires the model */
	int64_t requests_per_minute, tokens_per_minute; /* of all workers together */
	int64_t concurrency;				/* of one worker */
};

/* Returns the request timeout. For the flex tier it is at least what the providers recommend. */
int64_t model_timeout_ms(const struct model *);

/* How the model serves a job that has `batch_api`: by a provider batch or by the flex tier. */
enum discount { DISCOUNT_NONE, DISCOUNT_BATCH, DISCOUNT_FLEX };

/* Needs the model of the settings, because a profile's version does not store `batch_api`. */
enum discount model_discount(const struct model *);

/* Returns @model as a provider batch calls it. @batch_id is that of the settings, or absent. */
struct model model_for_batch(const struct model *model, struct str batch_id);

/* `thinking` as a number of tokens; -1 if it is absent or a level. */
int64_t model_thinking_tokens(const struct model *);

/*
 * Whether @id, as reported in a response, names this model or a dated version of it.
 * "gpt-5.4-2026-03-05" is "gpt-5.4", but "gpt-5.4-mini" is not. Prefixes such as "models/" and
 * "openai/" are ignored. False if either id is absent.
 */
bool model_is(const struct model *, struct str id);

/* Whether two entries have exactly the same provider and id, and so share a rate limit. */
bool model_has_same_id(const struct model *, const struct model *);

/* Whether two entries name the same model, whatever their names, providers and letter case. */
bool model_same(const struct model *, const struct model *);

#endif
