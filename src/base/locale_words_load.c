/*
 * base/locale_words_load.c - collects a locale's vocabulary from ICU.
 *
 * Where ICU has no list of the words, they are cut out of sample values that it formats. Data that
 * a locale lacks only means fewer words, so errors are not reported.
 */
#include "locale_words_load.h"
#include "locale_icu.h"

#include "base/text.h"

#include <ctype.h>
#include <stdlib.h>
#include <unicode/ucurr.h>
#include <unicode/udat.h>
#include <unicode/udatpg.h>
#include <unicode/unumberformatter.h>
#include <unicode/ures.h>

enum { CURRENCIES_MAX = 400, STEM_LETTERS_MIN = 4, NUMERAL_MAX = 20 };
enum { SAMPLE_YEAR = 2020, HOUR_MS = 60 * 60 * 1000 };
#define SAMPLE_MS 1593561600000.0 /* midnight on July 1 of that year */
#define COUNT(array) (sizeof(array) / sizeof(*(array)))
#define IGNORE_ERROR (&(UErrorCode){U_ZERO_ERROR})

struct loader {
	struct arena *arena, *scratch;
	struct vocabulary *vocabulary;
	const char *id;
	UChar text[UTF16_MAX]; /* the latest result from ICU */
};

/* Converts what ICU has written to l->text. @n is the length that it returned. */
static struct str result(struct loader *l, int32_t n)
{
	return uchars_to_str(l->scratch, l->text, n);
}

static void add(struct loader *l, enum word_kind kind, struct str spelling, struct word word)
{
	const int64_t n_letter = text_code_points(spelling);

	vocabulary_add(l->arena, l->vocabulary, kind, spelling, word);
	if (word.form != FORM_FULL || !l->vocabulary->inflects || n_letter < STEM_LETTERS_MIN ||
	    kind == WORD_ZONE || kind == WORD_DAY_PERIOD)
		return;
	if (n_letter > STEM_LETTERS_MIN)
		text_before(spelling, &spelling.n);
	if (n_letter > 2 * STEM_LETTERS_MIN && kind != WORD_WEEKDAY) /* prosentti, prosentin */
		text_before(spelling, &spelling.n);
	word.form = FORM_STEM;
	vocabulary_add(l->arena, l->vocabulary, kind, spelling, word);
}

/* Splits a sample such as "US$ 12 Mio." at its digits, and returns their value. */
static int split(struct str sample, struct str *before, struct str *after)
{
	size_t at = 0, end = sample.n;

	while (at < end && !isdigit((unsigned char)sample.p[at]))
		at++;
	while (end > at && !isdigit((unsigned char)sample.p[end - 1]))
		end--;
	*before = text_trim(str_sub(sample, 0, at));
	*after = text_trim(str_sub(sample, end, sample.n));
	return (int)strtol(sample.p + at, NULL, 10);
}

/* Follows a path such as "units/duration" in a bundle, which is replaced, or closed on failure. */
static UResourceBundle *descend(UResourceBundle *bundle, struct str path, struct arena *a)
{
	UErrorCode error = U_ZERO_ERROR;

	for (struct str key; bundle && str_part(&path, "/", &key);) {
		UResourceBundle *child = ures_getByKey(bundle, arena_str(a, key).p, NULL, &error);

		ures_close(bundle);
		bundle = child;
	}
	return bundle;
}

/* ---- dates and times ---- */

static UDateFormat *open_dates(struct loader *l, const char *id, const char *calendar,
			       UDateFormatStyle style)
{
	const char *with = arena_printf(l->scratch, "%s@calendar=%s;numbers=latn", id, calendar).p;

	return udat_open(style, style, with, u"UTC", -1, NULL, 0, IGNORE_ERROR);
}

static struct str format_date(struct loader *l, UDateFormat *f, const UChar *pattern, UDate when)
{
	udat_applyPattern(f, false, pattern, -1);
	return result(l, udat_format(f, when, l->text, UTF16_MAX, NULL, IGNORE_ERROR));
}

static void add_months(struct loader *l, const UDateFormat *f)
{
	static const UDateFormatSymbolType types[] = {UDAT_MONTHS, UDAT_STANDALONE_MONTHS,
						      UDAT_SHORT_MONTHS,
						      UDAT_STANDALONE_SHORT_MONTHS};

	for (size_t t = 0; f && t < COUNT(types); t++) {
		for (int i = 0; i < udat_countSymbols(f, types[t]); i++) {
			const struct word word = {t < 2 ? FORM_FULL : FORM_ABBREVIATED,
						  .value = i + 1};
			struct str before, after;

			if (!split(result(l, udat_getSymbols(f, types[t], i, l->text, UTF16_MAX,
							     IGNORE_ERROR)),
				   &before, &after)) {
				add(l, WORD_MONTH, before, word);
				continue;
			}
			add(l, WORD_MONTH_PREFIX, before, (struct word){0});
			add(l, WORD_MONTH_SUFFIX, after, (struct word){0});
		}
	}
}

/* Readers know the months of their language's other regions too: "Jänner", "تشرين الثاني". */
static void add_regional_months(struct loader *l)
{
	const size_t n = strcspn(l->id, "_");

	for (int i = 0; i < uloc_countAvailable(); i++) {
		const char *id = uloc_getAvailable(i);

		if (strncmp(id, l->id, n) != 0 || id[n] != '_')
			continue;
		UDateFormat *f = open_dates(l, id, "gregorian", UDAT_SHORT);

		add_months(l, f);
		udat_close(f);
	}
}

static void add_weekdays(struct loader *l, const UDateFormat *f)
{
	static const UDateFormatSymbolType types[] = {
		UDAT_WEEKDAYS,	       UDAT_STANDALONE_WEEKDAYS,       UDAT_SHORT_WEEKDAYS,
		UDAT_SHORTER_WEEKDAYS, UDAT_STANDALONE_SHORT_WEEKDAYS, UDAT_NARROW_WEEKDAYS};

	for (size_t t = 0; t < COUNT(types); t++) {
		for (int day = UCAL_SUNDAY; day <= UCAL_SATURDAY; day++) {
			struct str name = result(l, udat_getSymbols(f, types[t], day, l->text,
								    UTF16_MAX, IGNORE_ERROR));
			const struct word word = {t < 2 ? FORM_FULL : FORM_ABBREVIATED,
						  .value = 1 << (day - UCAL_MONDAY + 7) % 7};

			if (types[t] != UDAT_NARROW_WEEKDAYS ||
			    !locale_is_spaced_letter(text_at(name, 0)))
				add(l, WORD_WEEKDAY, name, word);
		}
	}
}

static void add_day_periods(struct loader *l, UDateFormat *f)
{
	static const UChar *const patterns[] = {u"a", u"aaaa", u"B", u"BBBB"};

	for (size_t i = 0; i < COUNT(patterns); i++)
		for (int hour = 0; hour < 24; hour++)
			add(l, WORD_DAY_PERIOD,
			    format_date(l, f, patterns[i], SAMPLE_MS + hour * HOUR_MS),
			    (struct word){.value = 1 << hour});
}

static void add_literal(struct loader *l, struct str literal, char field)
{
	const enum word_kind kind = strchr("hHkK", field) ? WORD_HOUR
				    : field == 'm'	  ? WORD_MINUTE
							  : WORD_DATE_LITERAL;

	if (kind != WORD_DATE_LITERAL || strchr("dMLyE", field))
		add(l, kind, literal,
		    (struct word){FORM_ABBREVIATED, .value = kind == WORD_HOUR ? 1 : field});
}

/* Adds the words in a pattern such as "d 'de' MMMM", and returns its field letters. */
static const char *add_literals(struct loader *l, struct str pattern)
{
	char *fields = arena_alloc(l->scratch, pattern.n + 1), field = 'E';
	bool quoted = false;

	for (size_t at = 0, word = 0, n = 0; at < pattern.n;) {
		const size_t from = at;
		const int32_t c = text_next(pattern, &at);
		const bool is_field = !quoted && c < 0x80 && isalpha(c);

		if (locale_is_letter(c) && !is_field && at < pattern.n)
			continue;
		add_literal(l, str_sub(pattern, word, (c >= 0x80 ? at : from) - word), field);
		word = at;
		quoted ^= c == '\'';
		if (is_field)
			field = fields[n++] = (char)c;
	}
	return fields;
}

static bool precedes(const char *fields, const char *first, const char *second)
{
	return strcspn(fields, first) < strcspn(fields, second);
}

static void add_patterns(struct loader *l)
{
	enum { NUMERIC, SHORT, FULL };
	static const UChar *const skeletons[] = {[NUMERIC] = u"yMd",
						 [SHORT] = u"Md",
						 [FULL] = u"yMMMMEEEEd",
						 u"yMMMM",
						 u"H",
						 u"Hm",
						 u"Bh",
						 u"Hmsz"};
	UDateTimePatternGenerator *g = udatpg_open(l->id, IGNORE_ERROR);
	struct vocabulary *v = l->vocabulary;

	for (size_t i = 0; g && i < COUNT(skeletons); i++) {
		const char *fields = add_literals(
			l, result(l, udatpg_getBestPattern(g, skeletons[i], -1, l->text, UTF16_MAX,
							   IGNORE_ERROR)));

		if (i == NUMERIC)
			v->order = precedes(fields, "d", "M")	? ORDER_DMY
				   : precedes(fields, "y", "M") ? ORDER_YMD
								: ORDER_MDY;
		if (i == SHORT)
			v->day_is_first = precedes(fields, "d", "M");
		if (i == FULL)
			v->weekday_follows = precedes(fields, "d", "Ec");
	}
	udatpg_close(g);
}

/* Adds the current era of each calendar that the region uses and that has Gregorian months. */
static void add_eras(struct loader *l)
{
	static const char *const calendars[] = {"buddhist", "japanese", "roc", NULL};
	UEnumeration *used = ucal_getKeywordValuesForLocale("calendar", l->id, true, IGNORE_ERROR);
	const char *calendar;

	for (int i = 0; (calendar = uenum_next(used, NULL, IGNORE_ERROR)); i++) {
		UDateFormat *f = str_among(str_c(calendar), calendars) < 0
					 ? NULL
					 : open_dates(l, l->id, calendar, UDAT_SHORT);
		if (!f)
			continue;
		const int offset = SAMPLE_YEAR - atoi(format_date(l, f, u"y", SAMPLE_MS).p);

		add(l, WORD_ERA, format_date(l, f, u"G", SAMPLE_MS),
		    (struct word){.value = offset});
		if (i == 0)
			l->vocabulary->era_offset = offset;
		udat_close(f);
	}
	uenum_close(used);
}

static void add_calendar(struct loader *l)
{
	UDateFormat *f = open_dates(l, l->id, "gregorian", UDAT_FULL);

	if (!f)
		return;
	add_literals(l, result(l, udat_toPattern(f, false, l->text, UTF16_MAX, IGNORE_ERROR)));
	add_months(l, f);
	add_weekdays(l, f);
	add_day_periods(l, f);
	udat_close(f);
}

/* ---- time zones ---- */

struct str locale_metazone(struct arena *a, struct str zone)
{
	UChar id[UTF16_MAX] = {0}, canonical[UTF16_MAX];
	int32_t n = 0;

	u_strFromUTF8(id, UTF16_MAX - 1, NULL, zone.p, (int32_t)zone.n, IGNORE_ERROR);
	n = ucal_getCanonicalTimeZoneID(id, -1, canonical, UTF16_MAX, NULL, IGNORE_ERROR);
	for (int i = 0; i < n && i < UTF16_MAX; i++)
		canonical[i] = canonical[i] == '/' ? ':' : canonical[i];

	UResourceBundle *periods =
		descend(ures_openDirect(NULL, "metaZones", IGNORE_ERROR),
			arena_printf(a, "metazoneInfo/%s", uchars_to_str(a, canonical, n).p), a);
	UResourceBundle *latest =
		ures_getByIndex(periods, ures_getSize(periods) - 1, NULL, IGNORE_ERROR);
	const UChar *name = ures_getStringByIndex(latest, 0, &n, IGNORE_ERROR);
	const struct str metazone = name ? uchars_to_str(a, name, n) : zone;

	ures_close(latest);
	ures_close(periods);
	return metazone;
}

/* An entry has a key such as "meta:Japan" or "Europe:London". Of its names, those whose key starts
 * with 's' are short, and "lg" is the long one that does not depend on the season. */
static void add_zone(struct loader *l, UResourceBundle *entry)
{
	struct str zone = arena_str(l->scratch, str_c(ures_getKey(entry))), metazone = {0};
	const char *key;

	for (int32_t n; ures_getType(entry) == URES_TABLE && ures_hasNext(entry);) {
		const UChar *name = ures_getNextString(entry, &n, &key, IGNORE_ERROR);

		if (!name || (key[0] != 's' && strcmp(key, "lg") != 0))
			continue;
		if (str_starts(zone, "meta:"))
			metazone = str_sub(zone, strlen("meta:"), zone.n);
		for (char *colon; !metazone.p && (colon = strchr(zone.p, ':'));)
			*colon = '/';
		if (!metazone.p)
			metazone = locale_metazone(l->scratch, zone);
		add(l, WORD_ZONE, uchars_to_str(l->scratch, name, n),
		    (struct word){key[0] == 's' ? FORM_ABBREVIATED : FORM_FULL, .names = metazone});
	}
}

static void add_zones(struct loader *l, const char *id)
{
	UResourceBundle *zones = descend(ures_open("ICUDATA-zone", id, IGNORE_ERROR),
					 STR_OF("zoneStrings"), l->scratch);

	for (UResourceBundle *entry; (entry = ures_getNextResource(zones, NULL, IGNORE_ERROR));) {
		add_zone(l, entry);
		ures_close(entry);
	}
	ures_close(zones);
}

/* "New York" names the time of America/New_York. */
static void add_zone_cities(struct loader *l)
{
	UEnumeration *zones = ucal_openTimeZoneIDEnumeration(UCAL_ZONE_TYPE_CANONICAL_LOCATION,
							     NULL, NULL, IGNORE_ERROR);

	for (const char *zone; (zone = uenum_next(zones, NULL, IGNORE_ERROR));) {
		const char *slash = strrchr(zone, '/');
		const struct str city = arena_str(l->scratch, str_c(slash ? slash + 1 : zone));

		for (char *gap; (gap = strchr(city.p, '_'));)
			*gap = ' ';
		add(l, WORD_ZONE, city,
		    (struct word){.names = locale_metazone(l->scratch, str_c(zone))});
	}
	uenum_close(zones);
}

/* ---- numbers ---- */

/* Adds the words around numbers that are formatted with @skeleton, in each plural form. A
 * multiplier's value is the number of digits that it replaces. */
static void add_affixes(struct loader *l, enum word_kind kind, const char *skeleton,
			enum word_form form, int exponent_max)
{
	static const int counts[] = {1, 2, 3, 5};
	const char *full = arena_printf(l->scratch, "%s latin group-off", skeleton).p;
	UNumberFormatter *f =
		unumf_openForSkeletonAndLocale(u_uastrcpy(l->text, full), -1, l->id, IGNORE_ERROR);
	UFormattedNumber *number = unumf_openResult(IGNORE_ERROR);
	int64_t scale = 1;

	for (int exponent = 0; exponent <= exponent_max; exponent++, scale *= 10) {
		for (size_t i = 0; i < COUNT(counts); i++) {
			struct word word = {form, .value = exponent};
			struct str before, after;

			unumf_formatInt(f, counts[i] * scale, number, IGNORE_ERROR);
			const int n =
				unumf_resultToString(number, l->text, UTF16_MAX, IGNORE_ERROR);

			for (int shown = split(result(l, n), &before, &after); shown >= 10;
			     shown /= 10)
				word.value--;
			if (!str_is(after, "") || kind == WORD_PERCENT)
				add(l, kind, after.n ? after : before, word);
		}
	}
	unumf_closeResult(number);
	unumf_close(f);
}

static struct str spell(struct loader *l, const UNumberFormat *f, int number)
{
	return result(l, unum_format(f, number, l->text, UTF16_MAX, NULL, IGNORE_ERROR));
}

static void add_numerals(struct loader *l)
{
	UNumberFormat *f = unum_open(UNUM_SPELLOUT, NULL, 0, l->id, NULL, IGNORE_ERROR);
	UChar rule_sets[16 * UTF16_MAX] = {0}, *rest;

	if (!f)
		return;
	/* Compact numbers do not use 百 and 千, which follow the digit in "three hundred". */
	for (int exponent = 2, number = 300; exponent <= 3; exponent++, number *= 10) {
		const struct str digit = spell(l, f, 3), all = spell(l, f, number);

		if (str_starts(all, digit.p) && !locale_is_spaced_letter(text_at(all, 0)))
			add(l, WORD_MULTIPLIER, str_sub(all, digit.n, all.n),
			    (struct word){.value = exponent});
	}
	unum_getTextAttribute(f, UNUM_PUBLIC_RULESETS, rule_sets, COUNT(rule_sets) - 1,
			      IGNORE_ERROR);
	for (UChar *set = u_strtok_r(rule_sets, u";", &rest); set;
	     set = u_strtok_r(NULL, u";", &rest)) {
		unum_setTextAttribute(f, UNUM_DEFAULT_RULESET, set, -1, IGNORE_ERROR);
		for (int number = 0; number <= 100; number += number < NUMERAL_MAX ? 1 : 10)
			add(l, WORD_NUMERAL, spell(l, f, number), (struct word){.value = number});
	}
	unum_close(f);
}

static void add_numbers(struct loader *l)
{
	enum { TRILLION = 12 };

	add_affixes(l, WORD_MULTIPLIER, "compact-long", FORM_FULL, TRILLION);
	add_affixes(l, WORD_MULTIPLIER, "compact-short", FORM_ABBREVIATED, TRILLION);
	add_affixes(l, WORD_PERCENT, "percent", FORM_ABBREVIATED, 0);
	add_affixes(l, WORD_PERCENT, "percent unit-width-full-name", FORM_FULL, 0);
	add_affixes(l, WORD_HOUR, "unit/hour unit-width-full-name", FORM_FULL, 0);
	add_affixes(l, WORD_HOUR, "unit/hour", FORM_ABBREVIATED, 0);
	add_affixes(l, WORD_HOUR, "unit/hour unit-width-narrow", FORM_ABBREVIATED, 0);
	add_affixes(l, WORD_MINUTE, "unit/minute", FORM_ABBREVIATED, 0);
}

/* ---- currencies ---- */

static struct str currency_name(struct loader *l, const char *code, const char *id,
				const char *plural)
{
	UChar iso[4];
	int32_t n = 0;
	const UChar *name = ucurr_getPluralName(u_uastrcpy(iso, code), id, &(UBool){0}, plural, &n,
						IGNORE_ERROR);

	return uchars_to_str(l->scratch, name, n);
}

static struct str currency_symbol(struct loader *l, const char *code, UCurrNameStyle style)
{
	UChar iso[4];
	int32_t n = 0;
	const UChar *name =
		ucurr_getName(u_uastrcpy(iso, code), l->id, style, &(UBool){0}, &n, IGNORE_ERROR);

	return uchars_to_str(l->scratch, name, n);
}

/* Returns the first or the last word of a name. */
static struct str noun_of(struct str name, bool is_first)
{
	size_t at = name.n;

	if (is_first)
		return str_sub(name, 0, strcspn(name.p, " "));
	while (at > 0 && !strchr(" -", name.p[at - 1]))
		at--;
	return str_sub(name, at, name.n);
}

struct currency {
	const char *code;
	struct str noun;   /* in English */
	struct str family; /* the codes of all currencies with that noun, separated by spaces */
};

/* The noun alone, as in "49 dollars", can be any currency of the family. */
static void add_currency_names(struct loader *l, const struct currency *c, bool noun_is_first)
{
	static const char *const plurals[] = {"one", "two", "few", "many", "other"};
	struct str previous = {0};

	for (size_t i = 0; i < COUNT(plurals); i++) {
		const struct str name = currency_name(l, c->code, l->id, plurals[i]);

		if (str_eq(name, previous) || str_is(name, c->code)) /* ICU has no name */
			continue;
		add(l, WORD_CURRENCY, name, (struct word){FORM_FULL, .names = str_c(c->code)});
		add(l, WORD_CURRENCY, noun_of(name, noun_is_first),
		    (struct word){FORM_FULL, .names = c->family});
		previous = name;
	}
}

/* A narrow symbol in letters abbreviates the noun, so "Rs" can be any rupee. One letter alone is
 * too ambiguous. */
static void add_currency_symbols(struct loader *l, const struct currency *c)
{
	const struct str narrow = currency_symbol(l, c->code, UCURR_NARROW_SYMBOL_NAME);
	const bool is_letters = isalpha((unsigned char)narrow.p[0]) && !str_has(narrow, "$");
	struct word word = {FORM_ABBREVIATED, .names = str_c(c->code)};

	add(l, WORD_CURRENCY, word.names, word);
	add(l, WORD_CURRENCY, currency_symbol(l, c->code, UCURR_SYMBOL_NAME), word);
	add(l, WORD_CURRENCY, currency_symbol(l, c->code, UCURR_VARIANT_SYMBOL_NAME), word);
	if (is_letters)
		word.names = c->family;
	if (!str_is(narrow, c->code) && !(is_letters && narrow.n == 1))
		add(l, WORD_CURRENCY, narrow, word);
}

static struct str family_of(struct arena *a, const struct currency *all, int n, struct str noun)
{
	struct buf codes = BUF(CURRENCIES_MAX * sizeof("EUR"));

	for (int i = 0; i < n; i++)
		if (str_eq(all[i].noun, noun))
			buf_printf(&codes, "%s%s", codes.n ? " " : "", all[i].code);
	return arena_take(a, &codes);
}

static void add_currencies(struct loader *l)
{
	UEnumeration *codes =
		ucurr_openISOCurrencies(UCURR_COMMON | UCURR_NON_DEPRECATED, IGNORE_ERROR);
	const bool noun_is_first = str_eq(noun_of(currency_name(l, "CAD", l->id, "other"), true),
					  noun_of(currency_name(l, "AUD", l->id, "other"), true));
	struct currency all[CURRENCIES_MAX];
	int n = 0;

	for (const char *code;
	     n < CURRENCIES_MAX && (code = uenum_next(codes, NULL, IGNORE_ERROR));)
		all[n++] = (struct currency){
			arena_str(l->scratch, str_c(code)).p,
			.noun = noun_of(currency_name(l, code, "en", "one"), false)};
	uenum_close(codes);
	for (int i = 0; i < n; i++) {
		all[i].family = family_of(l->scratch, all, n, all[i].noun);
		add_currency_symbols(l, &all[i]);
		add_currency_names(l, &all[i], noun_is_first);
	}
}

/* ---- the vocabulary ---- */

static void load_conventions(struct loader *l)
{
	struct vocabulary *v = l->vocabulary;
	const struct str language = arena_str(l->scratch, (struct str){l->id, strcspn(l->id, "_")});
	UResourceBundle *cases = descend(ures_open("ICUDATA-unit", language.p, IGNORE_ERROR),
					 STR_OF("units/duration/day/case"), l->scratch);
	UNumberFormat *f = unum_open(UNUM_DECIMAL, NULL, 0, l->id, NULL, IGNORE_ERROR);
	char likely[ULOC_FULLNAME_CAPACITY] = "";

	v->inflects = cases != NULL;
	unum_getSymbol(f, UNUM_DECIMAL_SEPARATOR_SYMBOL, l->text, UTF16_MAX, IGNORE_ERROR);
	v->decimal_mark = l->text[0] == ',' ? ',' : '.';
	uloc_addLikelySubtags(l->id, likely, sizeof(likely) - 1, IGNORE_ERROR);
	if (ucurr_forLocale(likely, l->text, UTF16_MAX, IGNORE_ERROR) == sizeof(v->currency) - 1)
		u_austrcpy(v->currency, l->text);
	unum_close(f);
	ures_close(cases);
}

static void load_words(struct loader *l)
{
	add_calendar(l);
	add_numbers(l);
	add_currencies(l);
	for (struct str id = str_c(l->id); id.n; id.n--)
		if (!id.p[id.n] || id.p[id.n] == '_')
			add_zones(l, arena_str(l->scratch, id).p);
}

/* The English vocabulary is consulted for every locale, so it also has what all of them share. */
static void load_shared_words(struct loader *l)
{
	/* ICU lacks these, and without them a figure is misread rather than just derived: "5 lakh"
	 * as 5, "3点半" as 3:00, and "4号（周四）" without its weekday. */
	static const struct {
		const char *spelling;
		enum word_kind kind;
		int value;
	} missing[] = {
		{"k", WORD_MULTIPLIER, 3},	{"lakh", WORD_MULTIPLIER, 5},
		{"crore", WORD_MULTIPLIER, 7},	{"点", WORD_HOUR, 0},
		{"點", WORD_HOUR, 0},		{"号", WORD_DATE_LITERAL, 'd'},
		{"號", WORD_DATE_LITERAL, 'd'},
	};

	for (size_t i = 0; i < COUNT(missing); i++)
		add(l, missing[i].kind, str_c(missing[i].spelling),
		    (struct word){.value = missing[i].value});
	add_zone_cities(l);
	l->id = "en_GB"; /* "Sept", "per cent", "US$", "CET" */
	load_words(l);
	l->id = "ja"; /* 年月日 and 万, for the jobs that name no language */
	add_calendar(l);
	add_eras(l);
	add_numbers(l);
}

void vocabulary_load(struct arena *a, struct vocabulary *v, const char *id)
{
	struct loader l = {.arena = a, .scratch = arena_new(), .vocabulary = v, .id = id};

	load_conventions(&l);
	add_patterns(&l);
	add_eras(&l);
	add_numerals(&l);
	load_words(&l);
	if (!v->english)
		load_shared_words(&l);
	else if (!str_starts(str_c(id), "en_"))
		add_regional_months(&l);
	arena_free(l.scratch);
}
