/*
 * base/locale/locale_format.c - formats numbers, money and dates for a locale, and parses dates.
 *
 * Opening an ICU formatter takes up to a hundred times as long as using it, so formatters are
 * cached. One mutex protects the cache and the formatters in it.
 */
#include "base/locale/locale.h"

#include "base/core/array.h"
#include "base/core/memory.h"
#include "base/locale/locale_icu.h"
#include "base/time/duration.h"
#include "base/time/timestamp.h"
#include "base/time/zone.h"

#include <math.h>
#include <pthread.h>
#include <stdio.h>
#include <unicode/ucurr.h>
#include <unicode/udat.h>
#include <unicode/udatpg.h>
#include <unicode/uloc.h>
#include <unicode/unumberformatter.h>

enum { CACHE_SETS = 64, CACHE_WAYS = 4, KEY_BYTES_MAX = 3 * UTF16_MAX + 32 };
enum { RECENT_DATES = 16 };
enum { NO_BREAK_SPACE = 0xA0 };

enum { DEFAULT_CENTURY = 1969 };

enum kind { NUMBER_SKELETON, DATE_SKELETON, DATE_PATTERN };

struct formatter {
	char *key; /* kind, tag and specification; NULL if the slot is free */
	UNumberFormatter *number;
	UFormattedNumber *result;
	UDateFormat *date;
	UCalendar *calendar; /* of the locale, such as the Buddhist one for Thai */
	/* The jobs of a batch have few dates, and each job has today's. */
	struct recent_date {
		int64_t wall_s;
		char *text; /* NULL if the slot is free */
	} recent[RECENT_DATES];
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct formatter cache[CACHE_SETS][CACHE_WAYS];

/* Returns ICU's name for @tag. For a language without data, ICU would use the locale of the
 * process, so that two workers could write the same value differently. */
static const char *locale_id(struct arena *a, struct str tag)
{
	const char *id = tag.n ? arena_str(a, tag).p : "en";

	return locale_has_data(str_c(id)) ? id : "en";
}

static void close_formatter(struct formatter *f)
{
	free(f->key);
	unumf_close(f->number);
	unumf_closeResult(f->result);
	udat_close(f->date);
	ucal_close(f->calendar);
	for (int i = 0; i < RECENT_DATES; i++)
		free(f->recent[i].text);
}

static void open_formatter(struct formatter *f, enum kind kind, const char *id, struct str spec)
{
	UErrorCode status = U_ZERO_ERROR;
	struct utf16 given, pattern;

	if (!utf16_of(spec, &given))
		BUG("the format is too long");
	pattern = given;
	if (kind == NUMBER_SKELETON) {
		f->number = unumf_openForSkeletonAndLocale(given.unit, given.n, id, &status);
		f->result = unumf_openResult(&status);
		icu_must(status);
		return;
	}
	/* Before release 76, ICU gives Saudi Arabia the Hijri calendar, unlike its businesses. */
	if (str_is(str_c(id), "ar-SA"))
		id = "ar-SA-u-ca-gregory";
	if (kind == DATE_SKELETON) {
		UDateTimePatternGenerator *generator = udatpg_open(id, &status);

		icu_must(status);
		pattern.n = udatpg_getBestPattern(generator, given.unit, given.n, pattern.unit,
						  UTF16_MAX, &status);
		udatpg_close(generator);
	}
	f->date = udat_open(UDAT_PATTERN, UDAT_PATTERN, id, u"UTC", -1, pattern.unit, pattern.n,
			    &status);
	icu_must(status);
	udat_setLenient(f->date, false);
	f->calendar = ucal_clone(udat_getCalendar(f->date), &status);
	icu_must(status);
}

/* Locks the mutex and returns a formatter, which is valid until the caller unlocks it. A set is
 * ordered from newest to oldest, and the oldest formatter is evicted. */
static struct formatter *lock_formatter(struct arena *a, enum kind kind, struct str tag,
					struct str spec)
{
	char key[KEY_BYTES_MAX];

	snprintf(key, sizeof(key), "%d %.*s %.*s", kind, STR_ARG(tag), STR_ARG(spec));
	struct formatter *set = cache[str_hash(str_c(key)) % CACHE_SETS];

	pthread_mutex_lock(&mutex);
	for (int i = 0; i < CACHE_WAYS && set[i].key; i++)
		if (strcmp(set[i].key, key) == 0)
			return &set[i];
	close_formatter(&set[CACHE_WAYS - 1]);
	memmove(set + 1, set, (CACHE_WAYS - 1) * sizeof(*set));
	*set = (struct formatter){.key = mem_must(strdup(key))};
	open_formatter(set, kind, locale_id(a, tag), spec);
	return set;
}

/* Removes direction marks, and replaces the thin and no-break spaces with @space. */
static struct str plain_text(struct arena *a, struct utf16 *text, UChar space)
{
	int32_t n = 0;

	for (int32_t i = 0; i < text->n; i++) {
		const UChar c = text->unit[i];

		if (c != 0x200E && c != 0x200F && c != 0x61C)
			text->unit[n++] =
				c == 0x202F || c == 0x2009 || c == NO_BREAK_SPACE ? space : c;
	}
	text->n = n;
	return utf16_to_str(a, text);
}

/* ---- numbers ---- */

static struct str format_number(struct arena *a, struct str tag, const char *skeleton,
				struct str exact)
{
	const struct formatter *f = lock_formatter(a, NUMBER_SKELETON, tag, str_c(skeleton));
	UErrorCode status = U_ZERO_ERROR;
	struct utf16 text;

	unumf_formatDecimal(f->number, exact.p, (int32_t)exact.n, f->result, &status);
	text.n = unumf_resultToString(f->result, text.unit, UTF16_MAX, &status);
	pthread_mutex_unlock(&mutex);
	icu_must(status);
	return plain_text(a, &text, NO_BREAK_SPACE);
}

struct str locale_number(struct arena *a, struct str tag, struct str exact)
{
	return format_number(a, tag, "precision-unlimited group-min2", exact);
}

struct str locale_percent(struct arena *a, struct str tag, struct str exact)
{
	return format_number(a, tag, "percent precision-unlimited", exact);
}

static struct utf16 currency_code(struct str currency)
{
	struct utf16 code;

	if (currency.n != 3 || !utf16_of(currency, &code))
		BUG("not a currency code");
	return code;
}

struct str locale_money(struct arena *a, struct str tag, struct str exact, struct str currency,
			int min_decimals)
{
	UErrorCode status = U_ZERO_ERROR;
	const int customary = ucurr_getDefaultFractionDigits(currency_code(currency).unit, &status);
	const int64_t point = str_find(exact, STR_OF("."), 0);
	const bool has_more = point >= 0 && (int64_t)exact.n - point - 1 > customary;
	char skeleton[sizeof("currency/EUR .0000*")];

	snprintf(skeleton, sizeof(skeleton), "currency/%.3s .%.*s*", currency.p,
		 has_more ? min_decimals : customary, "0000");
	return format_number(a, tag, skeleton, exact);
}

static bool is_name_in(const char *id, const UChar *code, const struct utf16 *given)
{
	UErrorCode status = U_ZERO_ERROR;
	int32_t n[3] = {0};
	const UChar *const names[] = {
		ucurr_getName(code, id, UCURR_SYMBOL_NAME, nullptr, &n[0], &status),
		ucurr_getName(code, id, UCURR_NARROW_SYMBOL_NAME, nullptr, &n[1], &status),
		ucurr_getPluralName(code, id, &(UBool){0}, "other", &n[2], &status),
	};

	for (size_t i = 0; U_SUCCESS(status) && i < ARRAY_LEN(names); i++)
		if (n[i] == given->n && u_memcmp(names[i], given->unit, n[i]) == 0)
			return true;
	return false;
}

/* Returns the main language of the country whose code begins @currency, as in "JP" for JPY. */
static struct str home_language(struct arena *a, struct str currency)
{
	char likely[ULOC_FULLNAME_CAPACITY] = "";
	UErrorCode status = U_ZERO_ERROR;

	uloc_addLikelySubtags(arena_printf(a, "und_%.2s", currency.p).p, likely, sizeof(likely) - 1,
			      &status);
	return arena_str(a, (struct str){likely, strcspn(likely, "_")});
}

bool locale_is_currency_sign(struct arena *a, struct str tag, struct str currency, struct str sign)
{
	const struct utf16 code = currency_code(currency);
	struct utf16 given;

	/* Japanese and Korean Windows write their currency signs with the code of the backslash. */
	if (str_is(sign, "\\"))
		return str_is(currency, "JPY") || str_is(currency, "KRW");
	return utf16_of(sign, &given) &&
	       (is_name_in("en", code.unit, &given) ||
		is_name_in("en_001" /* has "US$" */, code.unit, &given) ||
		is_name_in(locale_id(a, tag), code.unit, &given) ||
		is_name_in(locale_id(a, home_language(a, currency)), code.unit, &given));
}

bool locale_currency_has_comma(struct arena *a, struct str currency)
{
	const struct str home =
		arena_printf(a, "%s-%.2s", home_language(a, currency).p, currency.p);

	return str_is(currency, "EUR") || str_has(locale_number(a, home, STR_OF("0.5")), ",");
}

/* ---- dates ---- */

static int offset_of(const UCalendar *calendar, UErrorCode *status)
{
	return (ucal_get(calendar, UCAL_ZONE_OFFSET, status) +
		ucal_get(calendar, UCAL_DST_OFFSET, status)) /
	       SECOND_MS;
}

/* Returns the offset that ICU has for the zone at the calendar's time. */
static int set_zone(UCalendar *calendar, struct str zone, UErrorCode *status)
{
	struct utf16 name;

	if (!utf16_of(zone, &name))
		BUG("not a zone name");
	ucal_setTimeZone(calendar, name.unit, name.n, status);
	return offset_of(calendar, status);
}

/* @zone is absent for a date. */
static struct str format_time(struct arena *a, const struct formatter *f, int64_t wall_s,
			      int offset_s, struct str zone)
{
	const int east_s = abs(offset_s);
	UErrorCode status = U_ZERO_ERROR;
	struct utf16 text;

	ucal_setMillis(f->calendar, (double)(wall_s - offset_s) * SECOND_MS, &status);
	if (zone.p && set_zone(f->calendar, zone, &status) != offset_s)
		set_zone(f->calendar,
			 arena_printf(a, "GMT%c%02d:%02d:%02d", offset_s < 0 ? '-' : '+',
				      east_s / HOUR_S, east_s % HOUR_S / MINUTE_S,
				      east_s % MINUTE_S),
			 &status);
	text.n = udat_formatCalendar(f->date, f->calendar, text.unit, UTF16_MAX, nullptr, &status);
	icu_must(status);
	return plain_text(a, &text, ' ');
}

/* Formats a day, unless it is among the formatter's recent ones. */
static struct str format_day(struct arena *a, struct str tag, struct str skeleton, int64_t wall_s)
{
	struct formatter *f = lock_formatter(a, DATE_SKELETON, tag, skeleton);
	struct recent_date *recent = &f->recent[(uint64_t)(wall_s / DAY_S) % RECENT_DATES];

	if (!recent->text || recent->wall_s != wall_s) {
		const struct str text = format_time(a, f, wall_s, 0, str_c(nullptr));

		free(recent->text);
		*recent = (struct recent_date){wall_s, mem_must(strndup(text.p, text.n))};
	}
	const struct str text = arena_str(a, str_c(recent->text));

	pthread_mutex_unlock(&mutex);
	return text;
}

struct str locale_date(struct arena *a, struct str tag, int64_t wall_s)
{
	return format_day(a, tag, STR_OF("yMMMMd"), wall_s);
}

struct str locale_weekday(struct arena *a, struct str tag, struct str date)
{
	int64_t wall_s;

	if (!timestamp_read_day(date, &wall_s))
		return str_c(nullptr);
	/* Any day of the same weekday will do, so that a few recent ones serve all dates. */
	return format_day(a, tag, STR_OF("EEEE"), wall_s % (WEEK_DAYS * DAY_S));
}

struct str locale_datetime(struct arena *a, struct str tag, int64_t wall_s, int offset_s,
			   struct str zone)
{
	const struct formatter *f = lock_formatter(a, DATE_SKELETON, tag, STR_OF("yMMMMEEEEdjmz"));
	const struct str text = format_time(a, f, wall_s, offset_s, zone);

	pthread_mutex_unlock(&mutex);
	return text;
}

bool locale_parse_time(struct arena *a, struct str pattern, int century, struct str text,
		       int64_t *wall_s, int *offset_s)
{
	const struct civil_time start = {century ? century : DEFAULT_CENTURY, 1, .day = 1};
	UErrorCode status = U_ZERO_ERROR;
	struct utf16 given;
	int32_t end = 0;

	if (pattern.n > UTF16_MAX || !utf16_of(text, &given) || !civil_to_wall(start, wall_s))
		return false;
	const struct formatter *f = lock_formatter(a, DATE_PATTERN, STR_OF("en"), pattern);
	const double start_ms = (double)*wall_s * SECOND_MS;

	if (udat_get2DigitYearStart(f->date, &status) != start_ms)
		udat_set2DigitYearStart(f->date, start_ms, &status);
	ucal_clear(f->calendar);
	udat_parseCalendar(f->date, f->calendar, given.unit, given.n, &end, &status);
	const double unix_ms = ucal_getMillis(f->calendar, &status);

	*offset_s = offset_of(f->calendar, &status);
	pthread_mutex_unlock(&mutex);
	*wall_s = (int64_t)floor(unix_ms / SECOND_MS) + *offset_s;
	return U_SUCCESS(status) && end == given.n;
}
