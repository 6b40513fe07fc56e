/*
 * base/locale/locale.c - resolves a language code, tag or name. Script and region are preserved,
 * because they decide how numbers and dates are written, and in Chinese also which characters are
 * used.
 *
 * Two tables are built from ICU's data on first use: the languages, and the much larger index of
 * their names, which a process that sees only codes never needs.
 */
#include "base/locale/locale.h"

#include "base/core/array.h"
#include "base/core/memory.h"
#include "base/locale/locale_icu.h"
#include "base/text/text.h"

#include <ctype.h>
#include <pthread.h>
#include <unicode/uldnames.h>
#include <unicode/uloc.h>
#include <unicode/unorm2.h>
#include <unicode/ures.h>

enum { NAME_BYTES_MAX = 256 };

/* Widely used languages that are not among ICU's two-letter codes. */
static const char *const more_codes[] = {"bho", "ceb", "ckb", "gsw", "haw", "hmn",
					 "ilo", "kok", "mai", "tl",  "yue", nullptr};
/* In customer data, "kr" usually means Korea, not Kanuri. Such ambiguous codes are rejected. */
static const char *const countries[] = {"br", "ch", "in", "kr", "na", "se", "sg", "tw", nullptr};
static const char *const scripts[] = {"arab", "cyrl", "deva", "guru", "hans",
				      "hant", "jpan", "kore", "latn", nullptr};
static const char *const continents[] = {"001", "150", "419", nullptr};
/* A name is recognized in English, in the language itself, and in these languages. */
static const char *const naming_languages[] = {"de", "es", "fr", "it", "ja",   "ko",
					       "nl", "pt", "ru", "zh", nullptr};

/* A folded code or name, and the tag that it stands for. */
struct alias {
	struct str key;
	const char *tag;
	int order; /* of two equal keys, the earlier one wins */
};

#define ALIAS(key, tag) {STR(key), (tag), 0}

/* Bibliographic and obsolete codes, and country codes that can mean only one language. */
static const struct alias other_codes[] = {
	ALIAS("alb", "sq"), ALIAS("arm", "hy"), ALIAS("baq", "eu"), ALIAS("bur", "my"),
	ALIAS("chi", "zh"), ALIAS("cze", "cs"), ALIAS("dut", "nl"), ALIAS("fre", "fr"),
	ALIAS("geo", "ka"), ALIAS("ger", "de"), ALIAS("gre", "el"), ALIAS("ice", "is"),
	ALIAS("mac", "mk"), ALIAS("mao", "mi"), ALIAS("may", "ms"), ALIAS("per", "fa"),
	ALIAS("rum", "ro"), ALIAS("slo", "sk"), ALIAS("tib", "bo"), ALIAS("wel", "cy"),
	ALIAS("cmn", "zh"), ALIAS("fil", "tl"), ALIAS("iw", "he"),  ALIAS("cn", "zh"),
	ALIAS("cz", "cs"),  ALIAS("dk", "da"),	ALIAS("gr", "el"),  ALIAS("jp", "ja"),
	ALIAS("ua", "uk"),  ALIAS("vn", "vi"),	ALIAS("in", "id"),  ALIAS("tgl", "tl"),
};

/* Common names that ICU lacks. */
static const char *const other_names[][2] = {
	{"Bahasa Indonesia", "id"},
	{"Bahasa Melayu", "ms"},
	{"Bengali", "bn"},
	{"Bokmål", "nb"},
	{"Castellano", "es"},
	{"Farsi", "fa"},
	{"Filipino", "tl"},
	{"Mandarin", "zh"},
	{"Tagalog", "tl"},
	{"हिंदी", "hi"},
	{"廣東話", "yue"},
	{"Chinese (Hong Kong)", "zh-Hant-HK"},
	{"Chinese (Taiwan)", "zh-Hant-TW"},
	{"繁体中文", "zh-Hant"},
	{"English (UK)", "en-GB"},
	{"UK English", "en-GB"},
	{"English (US)", "en-US"},
	{"US English", "en-US"},
};

struct language {
	struct str code, three_letters, english;
};

/* Written under the two pthread_once() calls, and read-only afterward. */
static struct arena *tables;
static struct language *languages;
static int n_language, languages_cap;
static struct alias *names;
static int n_name, names_cap;

/* ---- codes and tags ---- */

static void add_language(const char *code)
{
	UErrorCode status = U_ZERO_ERROR;
	struct utf16 name;

	name.n = uloc_getDisplayLanguage(code, "en", name.unit, UTF16_MAX, &status);
	icu_must(status);
	mem_grow(languages, n_language, languages_cap);
	languages[n_language++] = (struct language){str_c(code), str_c(uloc_getISO3Language(code)),
						    utf16_to_str(tables, &name)};
}

static void list_languages(void)
{
	tables = arena_new();
	for (const char *const *code = uloc_getISOLanguages(); *code; code++)
		if (strlen(*code) == 2)
			add_language(*code);
	for (const char *const *code = more_codes; *code; code++)
		add_language(*code);
}

static const struct language *language_of(struct str code)
{
	const struct alias *other = str_row(code, other_codes, ARRAY_LEN(other_codes));

	if (other)
		code = str_c(other->tag);
	for (int i = 0; i < n_language; i++)
		if (str_eq(code, languages[i].code) ||
		    (code.n && str_eq(code, languages[i].three_letters)))
			return &languages[i];
	return nullptr;
}

static struct str before(struct str text, const char *separator)
{
	struct str head = text;

	(void)str_part(&text, separator, &head);
	return str_trim(head);
}

/* Returns the region in upper case, or the absent string if there is no such region. */
static struct str region_of(struct arena *a, struct str part)
{
	if (part.n != 2)
		return part;
	const struct str region = str_is(part, "uk") ? STR_OF("GB")
						     : arena_printf(a, "%c%c", toupper(part.p[0]),
								    toupper(part.p[1]));

	return str_among(region, uloc_getISOCountries()) >= 0 ? region : str_c(nullptr);
}

static bool is_region(struct str part)
{
	return (part.n == 2 && str_only(part, "abcdefghijklmnopqrstuvwxyz")) ||
	       str_among(part, continents) >= 0;
}

/* Parses a folded code, BCP 47 tag, or POSIX locale such as "de_de.utf-8@euro". Anything after the
 * region is dropped, and so is a region that does not exist, as in "en_EN". */
static bool read_tag(struct arena *a, struct str text, struct locale *out)
{
	struct str rest = before(before(text, "."), "@"), part, region = {0};
	const char *separator = str_has(rest, "_") ? "_" : "-";
	const struct language *language =
		str_part(&rest, separator, &part) ? language_of(part) : nullptr;

	if (!language)
		return false;
	*out = (struct locale){language->code, language->english, language->code};
	if (!str_part(&rest, separator, &part))
		return true;
	if (str_among(part, scripts) >= 0) {
		out->tag = arena_printf(a, "%s-%c%.3s", out->tag.p, toupper(part.p[0]), part.p + 1);
		(void)str_part(&rest, separator, &part);
	} else if (!is_region(part)) {
		return false;
	}
	if (is_region(part) && (region = region_of(a, part)).p)
		out->tag = arena_printf(a, "%s-%.*s", out->tag.p, STR_ARG(region));
	if (out->tag.n > out->code.n)
		out->name = arena_printf(a, "%s (%s)", out->name.p, out->tag.p);
	return true;
}

/* ---- names ---- */

/* Folds a name, and removes its accents, spaces, commas and parentheses. */
static struct str key_of(struct arena *a, struct str name)
{
	UErrorCode status = U_ZERO_ERROR;
	struct utf16 folded, decomposed, key = {.n = 0};

	if (!utf16_of(text_fold(a, name), &folded))
		return STR_OF("");
	decomposed.n = unorm2_normalize(unorm2_getNFDInstance(&status), folded.unit, folded.n,
					decomposed.unit, UTF16_MAX, &status);
	for (int i = 0; U_SUCCESS(status) && i < decomposed.n; i++) {
		const UChar c = decomposed.unit[i];

		if ((c < 0x300 || c > 0x36F) && c != ' ' && c != ',' && c != '(' && c != ')')
			key.unit[key.n++] = c;
	}
	return utf16_to_str(a, &key);
}

static void add_name(struct arena *scratch, struct str name, const char *tag)
{
	mem_grow(names, n_name, names_cap);
	names[n_name] = (struct alias){arena_str(tables, key_of(scratch, name)), tag, n_name};
	n_name++;
}

/* Adds what the locale @in calls @tag: "English (United Kingdom)", and "British English". */
static void add_names_in(struct arena *scratch, const char *in, const char *tag)
{
	for (int dialect = ULDN_STANDARD_NAMES; dialect <= ULDN_DIALECT_NAMES; dialect++) {
		UErrorCode status = U_ZERO_ERROR;
		ULocaleDisplayNames *display = uldn_open(in, (UDialectHandling)dialect, &status);
		struct utf16 name;

		name.n = uldn_localeDisplayName(display, tag, name.unit, UTF16_MAX, &status);
		if (U_SUCCESS(status))
			add_name(scratch, utf16_to_str(scratch, &name), tag);
		uldn_close(display);
		if (!strchr(tag, '_'))
			break;
	}
}

static int by_key_and_order(const void *x, const void *y)
{
	const struct alias *a = x, *b = y;
	const int order = str_cmp(a->key, b->key);

	return order ? order : a->order - b->order;
}

static void index_names(void)
{
	struct arena *scratch = arena_new();
	int n_unique = 0;

	for (size_t i = 0; i < ARRAY_LEN(other_names); i++)
		add_name(scratch, str_c(other_names[i][0]), other_names[i][1]);
	for (int i = 0; i < n_language; i++)
		add_name(scratch, languages[i].english, languages[i].code.p);
	for (int i = 0; i < uloc_countAvailable(); i++) {
		const char *id = uloc_getAvailable(i);

		if (!language_of(before(str_c(id), "_")))
			continue;
		add_names_in(scratch, "en", id);
		add_names_in(scratch, id, id);
	}
	for (const char *const *in = naming_languages; *in; in++)
		for (int i = 0; i < n_language; i++)
			add_names_in(scratch, *in, languages[i].code.p);
	arena_free(scratch);

	qsort(names, (size_t)n_name, sizeof(*names), by_key_and_order);
	for (int i = 0; i < n_name; i++)
		if (n_unique == 0 || !str_eq(names[i].key, names[n_unique - 1].key))
			names[n_unique++] = names[i];
	n_name = n_unique;
}

static bool read_name(struct arena *a, struct str name, struct locale *out)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	const struct str key = key_of(a, name);

	pthread_once(&once, index_names);
	const struct alias *found = bsearch(&key, names, (size_t)n_name, sizeof(*names), str_order);

	return found && read_tag(a, text_fold(a, str_c(found->tag)), out);
}

bool locale_read(struct arena *a, struct str text, struct locale *out)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (text.n == 0 || text.n > NAME_BYTES_MAX)
		return false;
	const struct str name = text_trim(text_fold(a, text));

	/* "uk" is Ukrainian, but "UK" may be the United Kingdom. */
	if (str_among(name, countries) >= 0 || str_is(text_trim(text), "UK"))
		return false;
	pthread_once(&once, list_languages);
	return read_tag(a, name, out) || read_name(a, name, out) ||
	       read_name(a, before(name, "("), out);
}

bool locale_is_whole(struct str text)
{
	struct str rest = text_trim(text);
	size_t n = 0;

	while (n < rest.n && (isalnum((unsigned char)rest.p[n]) || strchr("_- ", rest.p[n])))
		n++;
	const bool has_region = str_has_any(str_sub(rest, 0, n), "_-");

	rest = str_sub(rest, n, rest.n);
	if (str_starts(rest, "@"))
		return !str_has_any(rest, ". ");
	if (!str_starts(rest, "."))
		return true;
	return !str_has(rest, " ") &&
	       (has_region || str_starts(rest, ".UTF") || str_starts(rest, ".utf"));
}

struct str locale_in_region_of(struct arena *a, struct str code, struct str other)
{
	char region[ULOC_COUNTRY_CAPACITY];
	UErrorCode status = U_ZERO_ERROR;

	if (!other.p || !uloc_getCountry(other.p, region, sizeof(region), &status))
		return code;
	const struct str id = arena_printf(a, "%s_%s", code.p, region);

	for (int i = 0; i < uloc_countAvailable(); i++)
		if (str_is(id, uloc_getAvailable(i)))
			return locale_shortest_tag(&(struct locale){
				code, .tag = arena_printf(a, "%s-%s", code.p, region)});
	return code;
}

/* Whether @tag has or implies the ISO 15924 code @script: zh-TW implies "Hant". */
static bool has_script(struct str tag, struct str script)
{
	char likely[ULOC_FULLNAME_CAPACITY], found[ULOC_SCRIPT_CAPACITY];
	UErrorCode status = U_ZERO_ERROR;

	uloc_addLikelySubtags(tag.p ? tag.p : "en", likely, sizeof(likely), &status);
	uloc_getScript(likely, found, sizeof(found), &status);
	return U_SUCCESS(status) && str_is(script, found);
}

int locale_match(struct str range, struct str tag)
{
	enum { LANGUAGE = 1, PLUS_SCRIPT = 1, PLUS_REGION = 2, SCRIPT_LETTERS = 4 };
	struct str rest = tag.p ? tag : STR_OF("en"), language, region = {0}, subtag;
	int rank = LANGUAGE;

	if (!str_part(&rest, "-", &language) || !str_part(&range, "-", &subtag) ||
	    !str_eq(subtag, language))
		return 0;
	while (str_part(&rest, "-", &subtag))
		region = subtag;
	while (str_part(&range, "-", &subtag)) {
		const bool is_script = subtag.n == SCRIPT_LETTERS;

		if (is_script ? !has_script(tag, subtag) : !str_eq(subtag, region))
			return 0;
		rank += is_script ? PLUS_SCRIPT : PLUS_REGION;
	}
	return rank;
}

struct str locale_language_name(struct arena *a, struct str code, const char *in)
{
	UErrorCode status = U_ZERO_ERROR;
	struct utf16 name;

	name.n = uloc_getDisplayLanguage(arena_str(a, code).p, in, name.unit, UTF16_MAX, &status);
	return U_SUCCESS(status) && name.n > 0 ? utf16_to_str(a, &name) : code;
}

bool locale_has_data(struct str tag)
{
	UErrorCode status = U_ZERO_ERROR;
	UResourceBundle *bundle = ures_open(nullptr, tag.p ? tag.p : "en", &status);

	ures_close(bundle);
	return U_SUCCESS(status) && status != U_USING_DEFAULT_WARNING;
}

struct str locale_shortest_tag(const struct locale *locale)
{
	char of_tag[ULOC_FULLNAME_CAPACITY], of_code[ULOC_FULLNAME_CAPACITY];
	UErrorCode status = U_ZERO_ERROR;

	if (locale->tag.n == locale->code.n)
		return locale->code;
	uloc_addLikelySubtags(locale->tag.p, of_tag, sizeof(of_tag), &status);
	uloc_addLikelySubtags(locale->code.p, of_code, sizeof(of_code), &status);
	return U_SUCCESS(status) && strcmp(of_tag, of_code) == 0 ? locale->code : locale->tag;
}
