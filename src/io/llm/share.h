/*
 * io/llm/share.h - divides a model's rate limits among the workers, by demand.
 *
 * Demands and shares are millionths of the limit. Every worker computes its own share from the
 * same demands, and the shares add up to at most the whole limit.
 */
#ifndef LLM_SHARE_H
#define LLM_SHARE_H

#include <stdint.h>

enum { SHARE_WHOLE = 1000000 };

/* Returns the share of the worker whose demand is @demand[0]. It is at least 1. */
int64_t share_of_first(const int64_t *demand, int n_workers);

#endif
