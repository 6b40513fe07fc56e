/*
 * loop/cost.h - the tokens and the money of calls.
 *
 * Money is in micro-USD, rounded up for each call. A result never exceeds COST_MAX, which is above
 * every cap and still small enough that a thousand of them can be added up.
 */
#ifndef LOOP_COST_H
#define LOOP_COST_H

#include "loop/profile.h"
#include "loop/response.h"

#define COST_MAX (INT64_C(1) << 53)

/* Whether @row may stand after @before, which is NULL for the first row. Rows go by day. A day
 * opens with its base price, and its steps follow by rising prompt length. */
bool price_follows(const struct price *before, const struct price *row);

/* Prices a call by the row for its input's length at @at_ms. The first day's rows also hold before
 * that day. Unknown counts are a bug: the caller charges such a call at its reserve. */
int64_t cost_micro_usd(const struct model *, struct usage, int64_t at_ms);

/* Prices a response to @requested by the tier that answered, and by the model that answered if that is
 * one of the profile's. The profile may be NULL. -1: the response reports no usage. */
int64_t cost_response_micro_usd(const struct profile *, const struct model *requested,
				const struct response *, int64_t at_ms);

/* An upper estimate of the tokens in so many bytes. */
int64_t cost_estimate_tokens(const struct model *, int64_t bytes);

/* The worst case of a call: no input from the cache, the whole output cap, and the highest price
 * that can apply within a day. */
int64_t cost_reserve_tokens(const struct model *, int64_t prompt_bytes, int64_t max_output_tokens);
int64_t cost_reserve_micro_usd(const struct model *, int64_t prompt_bytes,
			       int64_t max_output_tokens, int64_t at_ms);

/* The same without an estimate, for the fleet's caps: each byte may be a token. It holds for any
 * text, if the provider heeds the output cap and charges the row's prices. */
int64_t cost_bound_micro_usd(const struct model *, int64_t prompt_bytes, int64_t max_output_tokens,
			     int64_t at_ms);

/* The highest output cap whose reserve is within @micro_usd; 0 if there is none. */
int64_t cost_affordable_output_tokens(const struct model *, int64_t prompt_bytes, int64_t micro_usd,
				      int64_t at_ms);

#endif
