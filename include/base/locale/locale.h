/*
 * base/locale/locale.h - language names, and numbers and dates as a locale writes them, with ICU.
 *
 * A @tag is a BCP 47 tag from locale_read(); the absent string means "en". Formatted text is
 * NUL-terminated and allocated in @a. It has no direction marks, which models copy unreliably, and
 * its only unusual space is U+00A0 in numbers. Its details change between ICU releases.
 *
 * All functions are thread-safe. ICU's formatters are kept in a bounded cache.
 */
#ifndef BASE_LOCALE_H
#define BASE_LOCALE_H

#include "base/core/arena.h"

struct locale {
	struct str code; /* ISO 639-1 in lower case; ISO 639-3 for the few without such a code */
	struct str name; /* for a prompt: "German", "Portuguese (pt-BR)"; never free text */
	struct str tag;	 /* the code with the script and region that were given: "zh-Hant-TW" */
};

/* Parses "ja", "jpn", "ja_JP.UTF-8", "Japanese", "Japanese (Japan)" or "日本語", ignoring case.
 * Returns false if @text is unknown or ambiguous. The strings are static or allocated in @a. */
bool locale_read(struct arena *a, struct str text, struct locale *out);
/* Whether locale_read() ignores at most an encoding or a modifier of @text. It would read
 * "Mr. Baker" like "mr.UTF-8". */
bool locale_is_whole(struct str text);
/* Returns the shortest tag for the language @code in the region of the tag @other, if ICU has such
 * a locale, and otherwise @code: "es" and "en-US" give "es-US". Both must be NUL-terminated. */
struct str locale_in_region_of(struct arena *a, struct str code, struct str other);
/* Returns the name of the language @code in the language @in, such as "German", or else @code. */
struct str locale_language_name(struct arena *a, struct str code, const char *in);
/* Whether ICU has formats and calendar names for @tag, which must be NUL-terminated. */
bool locale_has_data(struct str tag);
/* Returns the tag, or only the code if that implies the rest: "en" for en-US, but "en-GB". */
struct str locale_shortest_tag(const struct locale *);
/* Returns how specifically @range covers @tag, or 0 if it does not. Both "pt" and "pt-BR" cover
 * "pt-BR", and a region counts for more than a script. */
int locale_match(struct str range, struct str tag);

/* ---- numbers: @exact is a decimal such as "-1249.5", which is never rounded ---- */

/* Groups digits only from 10,000 up, so that a year stays "2027". */
struct str locale_number(struct arena *a, struct str tag, struct str exact);
/* "20" becomes "20%". */
struct str locale_percent(struct arena *a, struct str tag, struct str exact);
/* @currency is an ISO 4217 code in upper case. Shows the decimals that are customary for the
 * currency. If @exact has more than those, shows them all, and at least @min_decimals. */
struct str locale_money(struct arena *a, struct str tag, struct str exact, struct str currency,
			int min_decimals);
/* Whether @sign, such as "$", "zł" or "円", is a symbol or the name of @currency in English, in the
 * locale, or in the language of the currency's country. */
bool locale_is_currency_sign(struct arena *a, struct str tag, struct str currency, struct str sign);
/* Whether the country of @currency writes a decimal comma, as most of the euro area does. */
bool locale_currency_has_comma(struct arena *a, struct str currency);

/* ---- dates: @wall_s is a time on the reader's clock, as defined in base/time/zone.h ---- */

/* "July 5, 2027" */
struct str locale_date(struct arena *a, struct str tag, int64_t wall_s);
/* "Monday" for "2027-07-05". It is absent if @date has another form. */
struct str locale_weekday(struct arena *a, struct str tag, struct str date);
/* "Monday, July 5, 2027 at 9:30 AM EDT". @offset_s is the offset of the IANA zone @zone at that
 * time. If ICU's own zone data disagree, the zone is written as an offset, such as "GMT-6". */
struct str locale_datetime(struct arena *a, struct str tag, int64_t wall_s, int offset_s,
			   struct str zone);

/* Parses all of @text strictly with an ICU pattern, such as "dd/MM/yyyy". Names are English, and
 * two-digit years begin with the year @century, or with 1969 if that is 0. *offset_s is 0 if the
 * pattern has no offset. */
bool locale_parse_time(struct arena *a, struct str pattern, int century, struct str text,
		       int64_t *wall_s, int *offset_s);

#endif
