/*
 * check/text/locale.h - reads the name of a language as people and their systems write it.
 */
#ifndef CHECK_TEXT_LOCALE_H
#define CHECK_TEXT_LOCALE_H

#include "base/arena.h"

struct locale {
	struct str code; /* ISO 639-1 in lower case; ISO 639-3 for the few without such a code */
	struct str name; /* for a prompt: "German", "Portuguese (pt-br)"; never free text */
};

/* Reads "ja", "jpn", "ja_JP.UTF-8", "Japanese", "Japanese (Japan)" or "日本語", in any case.
 * Returns false if @text names no language for sure. The strings are static or live in @a. */
bool locale_read(struct arena *a, struct str text, struct locale *out);

#endif
