/*
 * core/check/types/terms.h - what `must_include` and `forbidden` share: their arguments, and the
 * search.
 *
 * A term is either listed in the check or is the value of a job variable. Terms and text are
 * compared after text_fold(), so case, width and invisible characters are ignored.
 */
#ifndef CHECK_TYPES_TERMS_H
#define CHECK_TYPES_TERMS_H

#include "core/check/types.h"

struct terms {
	struct texts term;
	struct texts folded;   /* the same terms after text_fold() */
	struct texts variable; /* names; their values are terms too */
	bool any;	       /* for must_include: one of the variables is enough */
};

/* Applies text_fold() to each string parsed from @list, and rejects any that becomes empty. */
struct texts texts_fold(struct field_reader *, const struct node *list, struct texts given);

/* Validates the arguments and folds the terms, which are listed under @key. */
void terms_prepare(struct field_reader *, const struct node *spec, struct terms *, const char *key);

/* For check_type.variable, if the arguments begin with a struct terms. */
struct str terms_variable(const void *args, int i);

/* Returns the variables that the check names, each once, in @a. NULL ends the array. Blank values
 * and booleans are left out, because a text has no words of theirs. The names that have no such
 * variable are added to @without_value, unless they are optional. */
const struct variable **terms_values(struct arena *a, const struct terms *, const struct job_spec *,
				     struct quotes *without_value);

/* Whether an occurrence of a term at bytes [at, end) of @text counts. */
typedef bool occurrence_test(struct str text, size_t at, size_t end);

occurrence_test term_is_whole_word;   /* "free" is not in "freedom" or "free2go" */
occurrence_test term_is_whole_number; /* 42 is not in 00042, nor 30 in 300 */
occurrence_test term_is_whole_value;  /* "Pro" is not in "product", but 10 is in "10am" */

/* Returns the offset of the first occurrence of @term that counts, at or after byte @from of @text,
 * or -1. It compares bytes, so fold both to ignore case and width. */
int64_t term_find(struct str text, struct str term, size_t from, occurrence_test *counts);

#endif
