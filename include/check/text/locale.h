/*
 * check/text/locale.h - parses language names, codes and locale tags.
 */
#ifndef CHECK_TEXT_LOCALE_H
#define CHECK_TEXT_LOCALE_H

#include "base/arena.h"

struct locale {
	struct str code; /* ISO 639-1 in lower case; ISO 639-3 for the few without such a code */
	struct str name; /* for a prompt: "German", "Portuguese (pt-br)"; never free text */
};

/* Parses "ja", "jpn", "ja_JP.UTF-8", "Japanese", "Japanese (Japan)" or "日本語", ignoring case.
 * Returns false if @text is unknown or ambiguous. The strings are static or allocated in @a. */
bool locale_read(struct arena *a, struct str text, struct locale *out);

#endif
