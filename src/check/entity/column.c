/*
 * check/entity/column.c - spells out the column names and the compact values that business systems
 * export.
 */
#include "column.h"
#include "scan.h"

enum { NAME_BYTES_MAX = 80, VALUE_BYTES_MAX = 400, GROWTH_MAX = 8 };

/*
 * In a shape, # is any digit and @ is any capital.
 * In a spelling, A is the first byte of the word, B the second, and so on.
 */
static const struct form {
	const char *shape, *spelling;
} forms[] = {
	{"20######", "ABCD-EF-GH"},
	{"202###", "ABCD-EF"},
	{"2#.##.##", "20AB-DE-GH"},
	{"2#/##/##", "20AB-DE-GH"},
	{"##@@@20##", "AB CDE FGHI"},
	{"##@@@##", "AB CDE 20FG"},
	{"R#.#.#", "令和B年D月F日"},
	{"R#.#.##", "令和B年D月FG日"},
	{"R#.##.#", "令和B年DE月G日"},
	{"R#.##.##", "令和B年DE月GH日"},
	{"202#/2#", "20FG"}, /* a season */
	{"###0-###0", "AB:CD-FG:HI"},
	{"2#-0#", "AB:00-DE:00"},
	{"20##-##-##〜##-##", "ABCD-NO-QR"},
	{"0##0", "AB:CD"},
	{"0##5", "AB:CD"},
	{"#h##m", "A h CD min"},
	{"1#h", "AB:00"},
	{"#d", "A days"},
	{"##d", "AB days"},
	{"@@0###", "ABDEF"},		 /* a flight */
	{"#######", "ABC-DEFG"},	 /* a Japanese postcode */
	{"1##########", "+ABCDEFGHIJK"}, /* phone numbers that have lost their plus sign */
	{"############", "+ABCDEFGHIJKL"},
	{"#############", "+ABCDEFGHIJKLM"},
};

static bool is_capital_letter(char c)
{
	return c >= 'A' && c <= 'Z';
}

struct str column_words(struct arena *a, struct str name)
{
	struct buf words = BUF(2 * NAME_BYTES_MAX + 1);

	name = str_cut(name, NAME_BYTES_MAX);
	buf_putc(&words, ' ');
	for (size_t i = 0; i < name.n; i++) {
		const char c = name.p[i];

		if (!is_capital_letter(c)) {
			buf_putc(&words, strchr("_.-", c) ? ' ' : c);
			continue;
		}
		if (i > 0 && is_alpha(name.p[i - 1]))
			buf_putc(&words, ' ');
		buf_putc(&words, (char)(c - 'A' + 'a'));
	}
	return arena_take(a, &words);
}

static bool fits_shape(char c, char shape)
{
	if (shape == '#')
		return is_digit(c);
	return shape == '@' ? is_capital_letter(c) : c == shape;
}

static bool has_shape(struct str word, const char *shape)
{
	if (word.n != strlen(shape))
		return false;
	for (size_t i = 0; i < word.n; i++)
		if (!fits_shape(word.p[i], shape[i]))
			return false;
	return true;
}

struct str column_spellings(struct arena *a, struct str value)
{
	struct buf out = BUF(GROWTH_MAX * VALUE_BYTES_MAX);

	for (struct str rest = str_cut(value, VALUE_BYTES_MAX), word;
	     str_part(&rest, " ", &word);) {
		for (size_t i = 0; i < sizeof(forms) / sizeof(*forms); i++) {
			if (!has_shape(word, forms[i].shape))
				continue;
			for (const char *p = forms[i].spelling; *p; p++)
				buf_putc(&out, *(is_capital_letter(*p) ? &word.p[*p - 'A'] : p));
			buf_putc(&out, '\n');
		}
	}
	return arena_take(a, &out);
}
