/*
 * base/locale/locale_words_time.c - collects a locale's words for dates and times from ICU.
 */
#include "locale_words_load.h"

#include "base/core/array.h"
#include "base/text/text.h"
#include "base/time/duration.h"

#include <ctype.h>
#include <stdlib.h>
#include <unicode/udat.h>
#include <unicode/udatpg.h>

enum { SAMPLE_YEAR = 2020 };
#define SAMPLE_MS 1593561600000.0 /* midnight on July 1 of that year */

static UDateFormat *open_dates(struct loader *l, const char *id, const char *calendar,
			       UDateFormatStyle style)
{
	const char *with = arena_printf(l->scratch, "%s@calendar=%s;numbers=latn", id, calendar).p;

	return udat_open(style, style, with, u"UTC", -1, nullptr, 0, IGNORE_ERROR);
}

static struct str format_date(struct loader *l, UDateFormat *f, const UChar *pattern, UDate when)
{
	udat_applyPattern(f, false, pattern, -1);
	return loader_result(l, udat_format(f, when, l->text, UTF16_MAX, nullptr, IGNORE_ERROR));
}

static void add_months(struct loader *l, const UDateFormat *f)
{
	static const UDateFormatSymbolType types[] = {UDAT_MONTHS, UDAT_STANDALONE_MONTHS,
						      UDAT_SHORT_MONTHS,
						      UDAT_STANDALONE_SHORT_MONTHS};

	for (size_t t = 0; f && t < ARRAY_LEN(types); t++) {
		for (int i = 0; i < udat_countSymbols(f, types[t]); i++) {
			const struct word word = {t < 2 ? FORM_FULL : FORM_ABBREVIATED,
						  .value = i + 1};
			struct str before, after;

			if (!sample_split(
				    loader_result(l, udat_getSymbols(f, types[t], i, l->text,
								     UTF16_MAX, IGNORE_ERROR)),
				    &before, &after)) {
				loader_add(l, WORD_MONTH, before, word);
				continue;
			}
			loader_add(l, WORD_MONTH_PREFIX, before, (struct word){0});
			loader_add(l, WORD_MONTH_SUFFIX, after, (struct word){0});
		}
	}
}

void loader_add_regional_months(struct loader *l)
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

	for (size_t t = 0; t < ARRAY_LEN(types); t++) {
		for (int day = UCAL_SUNDAY; day <= UCAL_SATURDAY; day++) {
			struct str name =
				loader_result(l, udat_getSymbols(f, types[t], day, l->text,
								 UTF16_MAX, IGNORE_ERROR));
			const struct word word = {t < 2 ? FORM_FULL : FORM_ABBREVIATED,
						  .value = 1 << (day - UCAL_MONDAY + 7) % 7};

			if (types[t] != UDAT_NARROW_WEEKDAYS ||
			    !locale_is_spaced_letter(text_at(name, 0)))
				loader_add(l, WORD_WEEKDAY, name, word);
		}
	}
}

static void add_day_periods(struct loader *l, UDateFormat *f)
{
	static const UChar *const patterns[] = {u"a", u"aaaa", u"B", u"BBBB"};

	for (size_t i = 0; i < ARRAY_LEN(patterns); i++)
		for (int hour = 0; hour < 24; hour++)
			loader_add(l, WORD_DAY_PERIOD,
				   format_date(l, f, patterns[i], SAMPLE_MS + hour * HOUR_MS),
				   (struct word){.value = 1 << hour});
}

static void add_literal(struct loader *l, struct str literal, char field)
{
	const enum word_kind kind = strchr("hHkK", field) ? WORD_HOUR
				    : field == 'm'	  ? WORD_MINUTE
							  : WORD_DATE_LITERAL;

	if (kind != WORD_DATE_LITERAL || strchr("dMLyE", field))
		loader_add(l, kind, literal,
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

void loader_add_patterns(struct loader *l)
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

	for (size_t i = 0; g && i < ARRAY_LEN(skeletons); i++) {
		const char *fields = add_literals(
			l, loader_result(l, udatpg_getBestPattern(g, skeletons[i], -1, l->text,
								  UTF16_MAX, IGNORE_ERROR)));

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

void loader_add_eras(struct loader *l)
{
	static const char *const calendars[] = {"buddhist", "japanese", "roc", nullptr};
	UEnumeration *used = ucal_getKeywordValuesForLocale("calendar", l->id, true, IGNORE_ERROR);
	const char *calendar;

	for (int i = 0; (calendar = uenum_next(used, nullptr, IGNORE_ERROR)); i++) {
		UDateFormat *f = str_among(str_c(calendar), calendars) < 0
					 ? nullptr
					 : open_dates(l, l->id, calendar, UDAT_SHORT);
		if (!f)
			continue;
		const struct str year = format_date(l, f, u"y", SAMPLE_MS);
		const int offset = SAMPLE_YEAR - (int)strtol(year.p, nullptr, 10);

		loader_add(l, WORD_ERA, format_date(l, f, u"G", SAMPLE_MS),
			   (struct word){.value = offset});
		if (i == 0)
			l->vocabulary->era_offset = offset;
		udat_close(f);
	}
	uenum_close(used);
}

void loader_add_calendar(struct loader *l)
{
	UDateFormat *f = open_dates(l, l->id, "gregorian", UDAT_FULL);

	if (!f)
		return;
	add_literals(l,
		     loader_result(l, udat_toPattern(f, false, l->text, UTF16_MAX, IGNORE_ERROR)));
	add_months(l, f);
	add_weekdays(l, f);
	add_day_periods(l, f);
	udat_close(f);
}
