/*
 * tests/unit/error_rate.h - judges a heuristic by its error rates on a corpus in
 * tests/data/heuristics/, whose README describes the format.
 */
#ifndef TESTS_ERROR_RATE_H
#define TESTS_ERROR_RATE_H

#include "base/json/json.h"

/* Returns the heuristic's answer for one example of the corpus, or NULL if it finds nothing. */
typedef const char *heuristic_fn(const struct json *example);

struct error_rates {	  /* in percent */
	int missed_max;	  /* no answer, of the examples that expect one */
	int mistaken_max; /* an answer other than the expected one, of all examples */
};

/* Prints both rates. If one is over its limit, it lists the errors and fails the test. */
void assert_error_rates(const char *corpus, heuristic_fn *, struct error_rates);

#endif
