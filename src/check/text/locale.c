/*
 * check/text/locale.c - resolves a language code, tag or name. Script and region are preserved,
 * because Taiwan and mainland China, for example, use different characters.
 */
#include "check/text/locale.h"

#include "base/text.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyz"

enum { REGION_LETTERS = 2, REGION_DIGITS = 3, NAME_BYTES_MAX = 256 };

static const struct entry {
	const char *code, *english;
	const char *names; /* folded, delimited by '|' */
} entries[] = {
#include "locale.data"
};

/* Names that include a script or a region. */
static const struct variant {
	const char *tag, *names;
} variants[] = {
	{"zh-hans", "|simplified chinese|chinese simplified|chinese (simplified)|简体中文|"},
	{"zh-hant", "|traditional chinese|chinese traditional|chinese (traditional)|繁體中文|"
		    "繁体中文|中文(繁體)|中文 (繁體)|chinese (taiwan)|chinese (hong kong)|"},
	{"pt-br", "|brazilian portuguese|portuguese (brazil)|português (brasil)|"},
	{"pt-pt", "|european portuguese|portuguese (portugal)|português (portugal)|"},
	{"en-gb", "|british english|uk english|english (uk)|english (united kingdom)|"},
	{"en-us", "|american english|us english|english (us)|english (united states)|"},
	{"fr-ca", "|canadian french|french (canada)|français (canada)|"},
	{"es-419", "|latin american spanish|spanish (latin america)|"},
};

/* In customer data, "kr" usually means Korea, not Kanuri. Such ambiguous codes are rejected. */
static const char *const countries[] = {"br", "ch", "kr", "na", "se", "sg", "tw", NULL};
static const char *const scripts[] = {"arab", "cyrl", "deva", "guru", "hans",
				      "hant", "jpan", "kore", "latn", NULL};

static const struct entry *entry_named(struct arena *a, struct str name)
{
	const size_t n = sizeof(entries) / sizeof(*entries);
	const char *barred = arena_printf(a, "|%.*s|", STR_ARG(name)).p;

	for (size_t i = 0; i < n; i++)
		if (strstr(entries[i].names, barred))
			return &entries[i];
	return NULL;
}

static struct str before(struct str text, const char *separator)
{
	struct str head = text;

	(void)str_part(&text, separator, &head);
	return str_trim(head);
}

static bool is_script_or_region(struct str part)
{
	return str_among(part, scripts) >= 0 ||
	       (part.n == REGION_LETTERS && str_only(part, LETTERS)) ||
	       (part.n == REGION_DIGITS && str_only(part, "0123456789"));
}

/* Parses a BCP 47 tag, or a POSIX locale such as "de_de.utf-8@euro". */
static bool read_tag(struct arena *a, struct str text, struct locale *out)
{
	struct str rest = before(before(text, "."), "@"), part;
	const char *separator = str_has(rest, "_") ? "_" : "-";

	if (!str_part(&rest, separator, &part) || !rest.p)
		return false;
	const struct entry *entry = entry_named(a, part);
	if (!entry)
		return false;
	const char *tag = entry->code;
	while (str_part(&rest, separator, &part) && is_script_or_region(part))
		tag = arena_printf(a, "%s-%.*s", tag, STR_ARG(part)).p;
	if (tag == entry->code)
		return false;
	*out = (struct locale){str_c(entry->code), arena_printf(a, "%s (%s)", entry->english, tag)};
	return true;
}

bool locale_read(struct arena *a, struct str text, struct locale *out)
{
	if (text.n == 0 || text.n > NAME_BYTES_MAX)
		return false;
	const struct str name = text_trim(text_fold(a, text));
	const char *barred = arena_printf(a, "|%.*s|", STR_ARG(name)).p;

	/* "uk" is Ukrainian, but "UK" may be the United Kingdom. */
	if (str_among(name, countries) >= 0 || str_is(text_trim(text), "UK"))
		return false;
	for (size_t i = 0; i < sizeof(variants) / sizeof(*variants); i++)
		if (strstr(variants[i].names, barred))
			return read_tag(a, str_c(variants[i].tag), out);
	const struct entry *entry = entry_named(a, before(name, "("));
	if (!entry)
		return read_tag(a, name, out);
	*out = (struct locale){str_c(entry->code), str_c(entry->english)};
	return true;
}
