/*
 * core/check/figure/name.c - finds a person's name in a text, as a greeting writes it.
 *
 * One word of the name is enough, unless it is an initial, a title or a particle. Where nouns
 * inflect, the word may have another ending. Where words are not set apart, a part of the name
 * counts. The rules depend on the script and on whether the language inflects, and on nothing else.
 */
#include "mention.h"

#include "base/text/text.h"

enum {
	WORDS_MAX = 8,
	PARTICLE_LETTERS_MAX = 3,
	ENDING_LETTERS_MAX = 5,
	REST_BYTES_MAX = 12, /* the three letters that an ending can replace */
};

static int letters_in(struct str word)
{
	return (int)text_code_points(word);
}

/* Whether one of the first two letters of @ending occurs in @rest. */
static bool reappears(struct str rest, struct str ending)
{
	for (size_t at = 0; at < rest.n;) {
		const int32_t c = text_next(rest, &at);
		size_t i = 0;
		const int32_t first = text_next(ending, &i);

		if (c == first || c == text_next(ending, &i))
			return true;
	}
	return false;
}

/* The less of the name remains, the more alike the endings must be. */
static bool is_inflected(struct str name, struct str word)
{
	const size_t common = str_common_head(name, word);
	const struct str rest = str_sub(name, common, name.n),
			 ending = str_sub(word, common, word.n);
	const int n_stem = letters_in(str_sub(name, 0, common));
	const int n_rest = letters_in(rest), n_ending = letters_in(ending);

	if (n_ending > ENDING_LETTERS_MAX || n_rest > 3 || n_stem < 2)
		return false;
	if (n_stem == 2) /* Ola, Olu */
		return n_rest <= 1 && n_ending == 1;
	if (n_rest <= 1) /* Novák, Nováku; Anna, Anno */
		return true;
	if (n_rest == 2 && n_ending <= 2 && (n_ending == 2 || n_stem > 3)) /* Lenka, Lence */
		return true;
	return n_stem > n_rest && reappears(rest, ending); /* Mikko, Mikolle; Halonen, Halosen */
}

static bool is_form_of(const struct scanner *s, struct str name, struct str word)
{
	if (name.n > word.n + REST_BYTES_MAX) /* so that a huge name costs no more */
		return false;
	if (str_eq(name, word))
		return true;
	if (s->vocabulary->inflects)
		return is_inflected(name, word);

	size_t second = 0;

	/* Scripts that are written from the right join a preposition of one letter to the name. */
	if (text_is_right_to_left(text_next(word, &second)))
		return str_eq(str_sub(word, second, word.n), name);
	return str_ends(word, STR_OF("s")) &&
	       str_eq(str_sub(word, 0, word.n - 1), name); /* "Annas" */
}

/* A short first word may be a particle, so "Van Houten" is not "Van Dyke". */
static bool has_spaced_word(const struct scanner *s, struct str name, bool is_capitalized,
			    bool may_be_particle)
{
	for (size_t at = 0, end; at < s->plain.n; at = end) {
		end = letters_end(s, at);
		if (end == at) {
			text_next(s->plain, &end);
			continue;
		}
		if (is_form_of(s, name, plain_between(s, at, end)) &&
		    (!is_capitalized || count_capitals(s, at, at + 1)) &&
		    !(may_be_particle && peek(s, end) == ' ' &&
		      count_capitals(s, end + 1, end + 2)))
			return true;
	}
	return false;
}

static bool is_hangul(int32_t c)
{
	return text_script(c) == SCRIPT_HANGUL;
}

/* A surname of one character is also the start of other names. It does not count before @second,
 * which follows it in the name, or inside a run of Hangul, which has spaces between words. */
static bool has_short_surname(const struct scanner *s, struct str surname, int32_t second)
{
	for (int64_t at = 0; (at = str_find(s->plain, surname, (size_t)at)) >= 0; at++) {
		const int32_t next = text_at(s->plain, (size_t)at + surname.n);

		if (next != second && !is_hangul(next) &&
		    !is_hangul(text_ending_at(s->plain, (size_t)at)))
			return true;
	}
	return false;
}

/* In a name without spaces, the surname is the first one or two characters, and the given name the
 * last two. */
static bool has_unspaced_word(const struct scanner *s, struct str name, bool is_whole_name)
{
	size_t first = 0, tail = name.n;
	const int32_t c = text_next(name, &first);
	const bool is_han = text_script(c) == SCRIPT_HAN;
	size_t second = first;
	const int32_t next = text_next(name, &second);

	if (first == name.n)
		return has_short_surname(s, name, -1);
	if (str_find(s->plain, name, 0) >= 0)
		return true;
	if (!is_whole_name || !(is_han || is_hangul(c)))
		return false;
	text_before(name, &tail);
	text_before(name, &tail);
	return str_find(s->plain, str_sub(name, tail, name.n), 0) >= 0 ||
	       (is_han && str_find(s->plain, str_sub(name, 0, second), 0) >= 0) ||
	       (letters_in(name) <= 3 && has_short_surname(s, str_sub(name, 0, first), next));
}

/* Returns the count of the words, which are runs of letters. */
static int split_words(const struct scanner *name, struct span word[WORDS_MAX])
{
	int n = 0;

	for (size_t at = 0, end = 0; at < name->plain.n && n < WORDS_MAX; at = end) {
		const bool is_spaced = locale_is_spaced_letter(text_at(name->plain, at));

		while (locale_is_letter(text_at(name->plain, end)) &&
		       locale_is_spaced_letter(text_at(name->plain, end)) == is_spaced)
			text_next(name->plain, &end);
		if (end > at)
			word[n++] = span_between((int64_t)at, (int64_t)end);
		else
			text_next(name->plain, &end);
	}
	return n;
}

bool name_is_mentioned(const struct scanner *s, struct str value)
{
	const struct scanner name = scanner_of(s->arena, s->vocabulary, value);
	const bool has_capitals = count_capitals(&name, 0, name.plain.n) > 0;
	struct span words[WORDS_MAX];
	const int n = split_words(&name, words);

	for (int i = 0; i < n; i++) {
		const struct str word = span_text(name.plain, words[i]);
		const size_t at = (size_t)words[i].at;
		const bool is_capitalized = count_capitals(&name, at, at + 1) > 0;
		const bool is_short = letters_in(word) <= PARTICLE_LETTERS_MAX && i < n - 1;
		const bool is_particle = is_capitalized != has_capitals || (is_short && i > 0);
		const bool is_initial_or_title =
			letters_in(word) == 1 || (i < n - 1 && peek(&name, at + word.n) == '.');

		if (!locale_is_spaced_letter(text_at(word, 0))) {
			/* One character after the surname is more likely a title, such as 様. */
			if ((i == 0 || letters_in(word) > 1) && has_unspaced_word(s, word, n == 1))
				return true;
		} else if (!is_initial_or_title && !is_particle &&
			   has_spaced_word(s, word, is_capitalized, is_short)) {
			return true;
		}
	}
	return false;
}
