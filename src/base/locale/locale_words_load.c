/*
 * base/locale/locale_words_load.c - collects a locale's vocabulary from ICU.
 *
 * Where ICU has no list of the words, they are cut out of sample values that it formats. Data that
 * a locale lacks only means fewer words, so errors are not reported. The words for dates and times
 * are in locale_words_time.c.
 */
#include "locale_words_load.h"

#include "base/core/array.h"
#include "base/text/text.h"

#include <ctype.h>
#include <stdlib.h>
#include <unicode/ucurr.h>
#include <unicode/unum.h>
#include <unicode/unumberformatter.h>
#include <unicode/ures.h>

enum { CURRENCIES_MAX = 400, STEM_LETTERS_MIN = 4 };

struct str loader_result(struct loader *l, int32_t n)
{
	return uchars_to_str(l->scratch, l->text, n);
}

void loader_add(struct loader *l, enum word_kind kind, struct str spelling, struct word word)
{
	const int64_t n_letter = text_code_points(spelling);

	vocabulary_add(l->arena, l->vocabulary, kind, spelling, word);
	if (word.form != FORM_FULL || !l->vocabulary->inflects || n_letter < STEM_LETTERS_MIN ||
	    kind == WORD_DAY_PERIOD)
		return;
	if (n_letter > STEM_LETTERS_MIN)
		text_before(spelling, &spelling.n);
	if (n_letter > 2 * STEM_LETTERS_MIN && kind != WORD_WEEKDAY) /* prosentti, prosentin */
		text_before(spelling, &spelling.n);
	word.form = FORM_STEM;
	vocabulary_add(l->arena, l->vocabulary, kind, spelling, word);
}

int sample_split(struct str sample, struct str *before, struct str *after)
{
	size_t at = 0, end = sample.n;

	while (at < end && !isdigit((unsigned char)sample.p[at]))
		at++;
	while (end > at && !isdigit((unsigned char)sample.p[end - 1]))
		end--;
	*before = text_trim(str_sub(sample, 0, at));
	*after = text_trim(str_sub(sample, end, sample.n));
	return (int)strtol(sample.p + at, nullptr, 10);
}

/* Follows a path such as "units/duration" in a bundle, which is replaced, or closed on failure. */
static UResourceBundle *bundle_descend(UResourceBundle *bundle, struct str path, struct arena *a)
{
	UErrorCode error = U_ZERO_ERROR;

	for (struct str key; bundle && str_part(&path, "/", &key);) {
		UResourceBundle *child =
			ures_getByKey(bundle, arena_str(a, key).p, nullptr, &error);

		ures_close(bundle);
		bundle = child;
	}
	return bundle;
}

/* ---- numbers ---- */

/* Adds the words around numbers that are formatted with @skeleton, in each plural form. A
 * multiplier's value is the number of digits that it replaces. */
static void add_affixes(struct loader *l, enum word_kind kind, const char *skeleton,
			struct word base, int exponent_max)
{
	static const int counts[] = {1, 2, 3, 5};
	const char *full = arena_printf(l->scratch, "%s latin group-off", skeleton).p;
	UNumberFormatter *f =
		unumf_openForSkeletonAndLocale(u_uastrcpy(l->text, full), -1, l->id, IGNORE_ERROR);
	UFormattedNumber *number = unumf_openResult(IGNORE_ERROR);
	int64_t scale = 1;

	for (int exponent = 0; exponent <= exponent_max; exponent++, scale *= 10) {
		for (size_t i = 0; i < ARRAY_LEN(counts); i++) {
			struct word word = {base.form, .value = base.value + exponent};
			struct str before, after;

			unumf_formatInt(f, counts[i] * scale, number, IGNORE_ERROR);
			const int n =
				unumf_resultToString(number, l->text, UTF16_MAX, IGNORE_ERROR);

			for (int shown = sample_split(loader_result(l, n), &before, &after);
			     shown >= 10; shown /= 10)
				word.value--;
			if (!str_is(after, "") || kind == WORD_PERCENT)
				loader_add(l, kind, after.n ? after : before, word);
		}
	}
	unumf_closeResult(number);
	unumf_close(f);
}

static void add_numbers(struct loader *l)
{
	enum { TRILLION = 12 };
	static const char *const durations[] = {"minute", "hour", "day", "week", "month", "year"};

	for (size_t i = 0; i < ARRAY_LEN(durations); i++)
		add_affixes(
			l, WORD_DURATION,
			arena_printf(l->scratch, "unit/%s unit-width-full-name", durations[i]).p,
			(struct word){FORM_FULL, .value = 1 << i}, 0);
	add_affixes(l, WORD_MULTIPLIER, "compact-long", (struct word){.form = FORM_FULL}, TRILLION);
	add_affixes(l, WORD_MULTIPLIER, "compact-short", (struct word){.form = FORM_ABBREVIATED},
		    TRILLION);
	add_affixes(l, WORD_PERCENT, "percent", (struct word){.form = FORM_ABBREVIATED}, 0);
	add_affixes(l, WORD_PERCENT, "percent unit-width-full-name",
		    (struct word){.form = FORM_FULL}, 0);
	add_affixes(l, WORD_HOUR, "unit/hour unit-width-full-name",
		    (struct word){.form = FORM_FULL}, 0);
	add_affixes(l, WORD_HOUR, "unit/hour", (struct word){.form = FORM_ABBREVIATED}, 0);
	add_affixes(l, WORD_HOUR, "unit/hour unit-width-narrow",
		    (struct word){.form = FORM_ABBREVIATED}, 0);
	add_affixes(l, WORD_MINUTE, "unit/minute", (struct word){.form = FORM_ABBREVIATED}, 0);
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

	for (size_t i = 0; i < ARRAY_LEN(plurals); i++) {
		const struct str name = currency_name(l, c->code, l->id, plurals[i]);

		if (str_eq(name, previous) || str_is(name, c->code)) /* ICU has no name */
			continue;
		loader_add(l, WORD_CURRENCY, name,
			   (struct word){FORM_FULL, .names = str_c(c->code)});
		loader_add(l, WORD_CURRENCY, noun_of(name, noun_is_first),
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

	loader_add(l, WORD_CURRENCY, word.names, word);
	loader_add(l, WORD_CURRENCY, currency_symbol(l, c->code, UCURR_SYMBOL_NAME), word);
	loader_add(l, WORD_CURRENCY, currency_symbol(l, c->code, UCURR_VARIANT_SYMBOL_NAME), word);
	if (is_letters)
		word.names = c->family;
	if (!str_is(narrow, c->code) && !(is_letters && narrow.n == 1))
		loader_add(l, WORD_CURRENCY, narrow, word);
}

static struct str family_of(struct arena *a, const struct currency *all, int n, struct str noun)
{
	struct buf codes = BUF(CURRENCIES_MAX * sizeof("EUR"));

	for (int i = 0; i < n; i++)
		if (str_eq(all[i].noun, noun))
			buf_printf(&codes, "%s%s", codes.n ? " " : "", all[i].code);
	return arena_take(a, &codes);
}

/* Folded, because ICU may capitalize only some of a language's currency names. */
static struct str first_word(struct loader *l, const char *code)
{
	return text_fold(l->scratch, noun_of(currency_name(l, code, l->id, "other"), true));
}

static void add_currencies(struct loader *l)
{
	UEnumeration *codes =
		ucurr_openISOCurrencies(UCURR_COMMON | UCURR_NON_DEPRECATED, IGNORE_ERROR);
	const bool noun_is_first = str_eq(first_word(l, "CAD"), first_word(l, "AUD"));
	struct currency all[CURRENCIES_MAX];
	int n = 0;

	for (const char *code;
	     n < CURRENCIES_MAX && (code = uenum_next(codes, nullptr, IGNORE_ERROR));)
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
	UResourceBundle *cases = bundle_descend(ures_open("ICUDATA-unit", language.p, IGNORE_ERROR),
						STR_OF("units/duration/day/case"), l->scratch);
	UNumberFormat *f = unum_open(UNUM_DECIMAL, nullptr, 0, l->id, nullptr, IGNORE_ERROR);
	char likely[ULOC_FULLNAME_CAPACITY] = "";

	v->inflects = cases != nullptr;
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
	loader_add_calendar(l);
	add_numbers(l);
	add_currencies(l);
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
		{"號", WORD_DATE_LITERAL, 'd'}, {"bn", WORD_MULTIPLIER, 9},
	};

	for (size_t i = 0; i < ARRAY_LEN(missing); i++)
		loader_add(l, missing[i].kind, str_c(missing[i].spelling),
			   (struct word){.value = missing[i].value});
	loader_add_shared_periods(l);
	l->id = "en_GB"; /* "Sept", "per cent", "US$" */
	load_words(l);
	l->id = "ja"; /* 年月日 and 万, for the jobs that name no language */
	loader_add_calendar(l);
	loader_add_eras(l);
	add_numbers(l);
}

void vocabulary_load(struct arena *a, struct vocabulary *v, const char *id)
{
	struct loader l = {.arena = a, .scratch = arena_new(), .vocabulary = v, .id = id};

	load_conventions(&l);
	loader_add_patterns(&l);
	loader_add_eras(&l);
	loader_add_numerals(&l);
	loader_add_relative_dates(&l);
	load_words(&l);
	if (!v->english)
		load_shared_words(&l);
	else if (!str_starts(str_c(id), "en_"))
		loader_add_regional_months(&l);
	arena_free(l.scratch);
}
