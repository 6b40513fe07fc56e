/*
 * io/llm/forecast.h - predicts a call's tokens from recent answers to calls of its kind, for
 * limit.c.
 */
#ifndef LLM_FORECAST_H
#define LLM_FORECAST_H

#include "io/llm/limit.h"

#include <sys/queue.h>

LIST_HEAD(forecasts, token_forecast); /* of one model; empty if it is zeroed */

/* Sets the claim's `tokens` and `is_worst_case`. */
void forecasts_apply(const struct forecasts *, struct token_claim *);
void forecasts_learn(struct forecasts *, const struct token_claim *, const struct usage *);
void forecasts_release(struct forecasts *);

#endif
