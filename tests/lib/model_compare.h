/*
 * tests/lib/model_compare.h - the simulated critic's comparison of two drafts: the longer one wins,
 * and equal lengths tie. Only model_script.h includes it.
 */
#ifndef MODEL_COMPARE_H
#define MODEL_COMPARE_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct {
	const char *line, *first, *second, *end; /* markers in the prompts */
} comparisons[] = {
	{"You compare two drafts.", "\nFirst draft:\n", "\nSecond draft:\n",
	 "\nCompare the two drafts."},
	{"あなたは、二つの草稿を比べます。", "\n一つ目の草稿:\n", "\n二つ目の草稿:\n",
	 "\n二つの草稿を比べてください。"},
};

/* Returns the comparison, or NULL if the prompt does not request one. The caller frees it. */
static char *compare(const char *system, const char *user, const char *nonce)
{
	for (int i = 0; i < 2; i++) {
		if (strncmp(system, comparisons[i].line, strlen(comparisons[i].line)))
			continue;
		const char *first = strstr(user, comparisons[i].first);
		const char *second = first ? strstr(first, comparisons[i].second) : NULL;
		const char *end = second ? strstr(second, comparisons[i].end) : NULL;
		if (!end)
			return strdup("There are no two drafts.");
		first += strlen(comparisons[i].first);
		const long n = second - first,
			   m = end - second - (long)strlen(comparisons[i].second);
		const char *reasons = n == m  ? "Both say it all."
				      : n > m ? "The first says more."
					      : "The second says more.";
		char *response;
		if (asprintf(&response, "{\"nonce\":\"%s\",\"reasons\":\"%s\",\"better\":\"%s\"}",
			     nonce, reasons,
			     n == m  ? "tie"
			     : n > m ? "first"
				     : "second") < 0)
			abort();
		return response;
	}
	return NULL;
}

#endif
