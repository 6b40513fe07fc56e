/*
 * core/check/text/look_alike.h - finds a term that is disguised with look-alike characters, such as
 * "ɡuarantee" with U+0261, or "free" with a Cyrillic е.
 *
 * Two characters are alike if Unicode's confusables say so. Within ASCII, that holds only for I, l,
 * 1, | and 0 in place of a letter, as in "RivaIware", so "modern" is not "modem". A word of another
 * script is not a disguise among its own kind: Russian "сор" is "cop" only between Latin words.
 *
 * Texts and terms must be results of text_fold().
 */
#ifndef CHECK_TEXT_LOOK_ALIKE_H
#define CHECK_TEXT_LOOK_ALIKE_H

#include "core/check/types.h"

/* Sets checked->folded and checked->look_alikes, unless an earlier check has done so. */
void look_alikes_prepare(struct checked *, const struct job_spec *);

/* The caller sets the first two members and zeroes the rest. */
struct disguise_search {
	struct checked *checked; /* after look_alikes_prepare() */
	struct str term;
	int64_t next_start;
};

/* Finds the next disguise of the term that begins a word of checked->folded, or returns false. */
bool look_alikes_next(struct disguise_search *, struct span *out);

/* Whether the searches in this text have stopped, because they would take quadratic time. That
 * needs terms that repeat themselves and a long text that repeats most of them. The caller must
 * fail. */
bool look_alikes_gave_up(const struct checked *);

#endif
