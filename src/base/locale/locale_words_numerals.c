/*
 * base/locale/locale_words_numerals.c - learns a locale's number words from ICU's spell-out rules.
 *
 * ICU has a rule set for each case and gender, for ordinals and for years. Its parser is too slow
 * to run over whole sources, so we spell samples with each set and take them apart.
 */
#include "locale_words_load.h"

#include "base/core/array.h"
#include "base/text/text.h"

#include <unicode/unum.h>

enum { NUMERAL_MAX = 100, YEAR_FIRST = 1900, YEAR_LAST = 2099 };

static struct str spell(struct loader *l, const UNumberFormat *f, double number)
{
	return loader_result(
		l, unum_formatDouble(f, number, l->text, UTF16_MAX, nullptr, IGNORE_ERROR));
}

/* Returns what @text has between @head and @tail, or "" unless it begins and ends with them. */
static struct str between(struct str head, struct str text, struct str tail)
{
	if (text.n < head.n + tail.n || !str_starts(text, head.p) || !str_ends(text, tail))
		return STR_OF("");
	return str_sub(text, head.n, text.n - head.n - tail.n);
}

static void add_part(struct loader *l, enum word_kind kind, struct str spelling, int value)
{
	const struct str plain = locale_plain(l->scratch, spelling, nullptr);

	for (char *hyphen = (char *)plain.p; (hyphen = strchr(hyphen, '-'));)
		*hyphen = ' ';
	if (!str_has_any(plain, "0123456789"))
		vocabulary_add(l->arena, l->vocabulary, kind, plain, (struct word){.value = value});
}

static void add_large_parts(struct loader *l, const UNumberFormat *f)
{
	const struct str none = STR(""), two = spell(l, f, 2), thousand = spell(l, f, 1000);

	for (int number = 100; number < 1000; number += 100) {
		const struct str round = spell(l, f, number), more = spell(l, f, number + 2);

		add_part(l, WORD_CARDINAL, round, number);
		if (str_starts(more, round.p))
			add_part(l, WORD_NUMBER_JOINT, between(round, more, two), 0);
		else /* "deux cents", but "deux cent deux" */
			add_part(l, WORD_CARDINAL, between(none, more, two), number);
	}
	add_part(l, WORD_CARDINAL, between(two, spell(l, f, 200), none), 100);
	if (!str_starts(thousand, spell(l, f, 1).p))
		add_part(l, WORD_CARDINAL, thousand, 1000);
	add_part(l, WORD_DECIMAL_POINT, between(two, spell(l, f, 2.2), two), 0);
}

/* Only those that are not spelled like other numbers, or else "two thousand five hundred" would
 * begin with a year. */
static void add_years(struct loader *l, const UNumberFormat *f)
{
	for (int year = YEAR_FIRST; year <= YEAR_LAST; year++) {
		const struct str spelling = spell(l, f, year);
		const int century = year / 100;

		if (str_starts(spelling, spell(l, f, century).p))
			add_part(l, WORD_CARDINAL, spelling, year);
	}
}

static void add_rule_set(struct loader *l, UNumberFormat *f, const UChar *name)
{
	const enum word_kind kind = u_strstr(name, u"ordinal") ? WORD_ORDINAL : WORD_CARDINAL;

	unum_setTextAttribute(f, UNUM_DEFAULT_RULESET, name, -1, IGNORE_ERROR);
	for (int number = 0; number <= NUMERAL_MAX; number++) {
		const struct str spelling = spell(l, f, number);

		loader_add(l, WORD_NUMERAL, spelling, (struct word){.value = number});
		add_part(l, kind, spelling, number);
	}
	if (u_strstr(name, u"year"))
		add_years(l, f);
	else if (kind == WORD_CARDINAL)
		add_large_parts(l, f);
}

void loader_add_numerals(struct loader *l)
{
	UNumberFormat *f = unum_open(UNUM_SPELLOUT, nullptr, 0, l->id, nullptr, IGNORE_ERROR);
	UChar rule_sets[16 * UTF16_MAX] = {0}, *rest;

	if (!f)
		return;
	/* Compact numbers do not use 百 and 千, which follow the digit in "three hundred". */
	for (int exponent = 2, number = 300; exponent <= 3; exponent++, number *= 10) {
		const struct str digit = spell(l, f, 3), all = spell(l, f, number);

		if (str_starts(all, digit.p) && !locale_is_spaced_letter(text_at(all, 0)))
			loader_add(l, WORD_MULTIPLIER, str_sub(all, digit.n, all.n),
				   (struct word){.value = exponent});
	}
	unum_getTextAttribute(f, UNUM_PUBLIC_RULESETS, rule_sets, ARRAY_LEN(rule_sets) - 1,
			      IGNORE_ERROR);
	for (UChar *set = u_strtok_r(rule_sets, u";", &rest); set;
	     set = u_strtok_r(nullptr, u";", &rest))
		add_rule_set(l, f, set);
	unum_close(f);
}
