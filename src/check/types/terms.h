/*
 * check/types/terms.h - what `must_include` and `forbidden` share: their arguments, and the search.
 *
 * A term is either listed in the check or is the value of a job variable. Terms and text are
 * compared after text_fold(), so case, width and invisible characters are ignored.
 */
#ifndef CHECK_TYPES_TERMS_H
#define CHECK_TYPES_TERMS_H

#include "check/types.h"

/* Large enough for the terms of any job. check_run() truncates the detail. */
enum { TERM_LIST_BYTES_MAX = 4 << 20 };

struct terms {
	struct texts term;
	struct texts folded;   /* the same terms after text_fold() */
	struct texts variable; /* names; their values are terms too */
};

/* Validates the arguments and folds the terms, which are listed under @key. */
void terms_prepare(struct field_reader *, const struct node *spec, struct terms *, const char *key);

/* For check_type.variable, if the arguments begin with a struct terms. */
struct str terms_variable(const void *args, int i);

struct term_search {
	struct arena *scratch;
	const void *args; /* of the check */
	struct checked *checked;
	struct str text; /* a folded form of the checked text */
	struct check_result *out;
};

/* Whether an occurrence of a term at bytes [at, end) counts. */
typedef bool occurrence_test(const struct term_search *, size_t at, size_t end);

occurrence_test term_is_whole_word;   /* "free" is not in "freedom" or "free2go" */
occurrence_test term_is_whole_number; /* 42 is not in 00042, nor 30 in 300 */
occurrence_test term_is_whole_value;  /* "Pro" is not in "product", but 10 is in "10am" */

enum { TERM_NOWHERE = -1, TERM_UNDECIDED = -2 /* the budget is exhausted, so the check fails */ };

/* Returns the offset of the first occurrence of the folded @term that counts, or one of these. */
int64_t term_find(const struct term_search *, struct str term, occurrence_test *counts);

/* Returns the next value under @name that is not blank, or NULL at the end of them or of the
 * budget. Start with NULL. Each is charged for, since a job can list a huge variable many times. */
const struct variable *term_next_value(const struct term_search *, const struct job_spec *,
				       struct str name, const struct variable *previous);

#endif
