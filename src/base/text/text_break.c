/*
 * base/text/text_break.c - finds the boundaries of graphemes, words and sentences with ICU.
 *
 * A break iterator is slow to open and cannot be shared, so each thread keeps one of each type.
 */
#include "base/text/text.h"

#include "utf8.h"

#include "base/core/memory.h"

#include <pthread.h>
#include <search.h>
#include <unicode/ubrk.h>
#include <unicode/uchar.h>
#include <unicode/ures.h>

enum { N_TYPES = UBRK_SENTENCE + 1 };
enum { ABBREVIATION_BYTES_MAX = 32 };

/* ---- iterators ---- */

struct iterators {
	UBreakIterator *of_type[N_TYPES];
	UText *text;
};

static pthread_key_t iterators_key;

static void free_iterators(void *p)
{
	struct iterators *own = p;

	for (int type = 0; type < N_TYPES; type++)
		ubrk_close(own->of_type[type]);
	utext_close(own->text);
	free(own);
}

static void create_key(void)
{
	if (pthread_key_create(&iterators_key, free_iterators) != 0)
		BUG("cannot create a thread key");
}

/* Returns this thread's iterator of @type, at the start of @s. It is valid until the next call. */
static UBreakIterator *iterate(UBreakIteratorType type, struct str s)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	UErrorCode error = U_ZERO_ERROR;

	(void)pthread_once(&once, create_key);
	struct iterators *own = pthread_getspecific(iterators_key);

	if (!own) {
		own = mem_new(struct iterators);
		(void)pthread_setspecific(iterators_key, own);
	}
	if (!own->of_type[type])
		own->of_type[type] = ubrk_open(type, "", nullptr, 0, &error);
	own->text = utext_openUTF8(own->text, s.p, (int64_t)s.n, &error);
	if (U_SUCCESS(error))
		ubrk_setUText(own->of_type[type], own->text, &error);
	if (U_FAILURE(error))
		BUG("ICU: %s", u_errorName(error));
	return own->of_type[type];
}

/* ---- graphemes ---- */

/* Two such characters never form one grapheme. */
static bool is_complete(int32_t c)
{
	if (c < 0x80)
		return c != '\r';
	const int kind = u_getIntPropertyValue(c, UCHAR_GRAPHEME_CLUSTER_BREAK);

	return kind == U_GCB_OTHER || kind == U_GCB_LV || kind == U_GCB_LVT;
}

bool text_is_sure_break(int32_t before, int32_t c)
{
	return is_complete(before) && (c == '\r' || is_complete(c));
}

size_t text_grapheme_end(struct str s, size_t at)
{
	size_t end = at;
	const int32_t first = text_next(s, &end);

	if (end == s.n || text_is_sure_break(first, text_at(s, end)))
		return end;
	return at + (size_t)ubrk_next(iterate(UBRK_CHARACTER, str_sub(s, at, s.n)));
}

int64_t text_graphemes(struct str s)
{
	const size_t n_ascii = utf8_ascii_prefix(s);
	const char *cr = n_ascii ? memchr(s.p, '\r', n_ascii) : nullptr;
	size_t at = cr ? (size_t)(cr - s.p) : n_ascii, last = at - (at > 0);
	int64_t n = (int64_t)at;

	/* Most texts never need the iterator. It takes over at the last complete character. */
	for (size_t end = at; at < s.n && is_complete(text_next(s, &end)); at = end, n++)
		last = at;
	if (at == s.n)
		return n;
	UBreakIterator *graphemes = iterate(UBRK_CHARACTER, str_sub(s, last, s.n));

	for (n -= n > 0; ubrk_next(graphemes) != UBRK_DONE;)
		n++;
	return n;
}

/* ---- words ---- */

/* Whether a hyphen joins the word that begins at @at to the one before. */
static bool follows_hyphen(struct str s, size_t at)
{
	return text_is_spaced(text_at(s, at)) && text_is_among(text_before(s, &at), "-‐‑") &&
	       text_is_spaced(text_ending_at(s, at));
}

int64_t text_words(struct str s)
{
	UBreakIterator *words = iterate(UBRK_WORD, s);
	int64_t n = 0;

	for (int32_t at = 0, end; (end = ubrk_next(words)) != UBRK_DONE; at = end)
		n += ubrk_getRuleStatus(words) >= UBRK_WORD_NONE_LIMIT &&
		     !follows_hyphen(s, (size_t)at);
	return n;
}

bool text_in_word(struct str s, size_t at)
{
	return text_is_spaced(text_at(s, at)) && text_is_spaced(text_ending_at(s, at));
}

/* ---- sentences ---- */

/* ICU's abbreviations in all languages, in a tsearch() tree. We match them ourselves,
 * because ICU's filter also matches the end of a word: it takes "Januar." for "r.". */
static void *abbreviations;

/* One language's "out." (October) is another's ordinary word, unlike "Dr.", "z." and "u.a.". */
static bool is_distinctive(struct str word)
{
	return text_is_upper(text_at(word, 0)) || text_code_points(word) == 2 ||
	       memchr(word.p, '.', word.n - 1);
}

static void add_abbreviations(struct arena *a, const char *locale)
{
	UErrorCode error = U_ZERO_ERROR;
	UResourceBundle *rules = ures_open("ICUDATA-brkitr", locale, &error);
	UResourceBundle *exceptions = ures_getByKey(rules, "exceptions", nullptr, &error);
	UResourceBundle *list = ures_getByKey(exceptions, "SentenceBreak", nullptr, &error);

	for (int i = 0; i < ures_getSize(list); i++) {
		char word[ABBREVIATION_BYTES_MAX];
		int32_t n = sizeof(word);

		error = U_ZERO_ERROR;
		ures_getUTF8StringByIndex(list, i, word, &n, true, &error);
		if (U_FAILURE(error) || n == 0 || !is_distinctive((struct str){word, (size_t)n}))
			continue;
		struct str *kept = arena_alloc(a, sizeof(*kept));

		*kept = arena_str(a, (struct str){word, (size_t)n});
		mem_must(tsearch(kept, &abbreviations, str_order));
	}
	ures_close(list);
	ures_close(exceptions);
	ures_close(rules);
}

static void load_abbreviations(void)
{
	static const char *const languages_with_a_list[] = {"de", "en", "es", "fr",
							    "it", "pt", "ru", nullptr};
	static struct arena *words; /* never freed */

	words = arena_new();
	for (const char *const *language = languages_with_a_list; *language; language++)
		add_abbreviations(words, *language);
}

static bool ends_in_abbreviation(struct str s)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	size_t from = s.n;

	while (from > 0 && (s.p[from - 1] == '.' || text_is_spaced(text_ending_at(s, from))))
		text_before(s, &from);
	const struct str word = str_sub(s, from, s.n);

	(void)pthread_once(&once, load_abbreviations);
	return tfind(&word, &abbreviations, str_order);
}

/* Whether the text goes on after @piece, which ICU takes for a sentence. @next follows it. */
static bool continues(struct str piece, int32_t next)
{
	size_t last_at = piece.n;
	const int32_t last = text_before(piece, &last_at);

	if (!text_is_space(last)) /* a.example/?b is one sentence, but はい!OK is two */
		return last < 0x80 && next < 0x80 && !text_is_wide(text_ending_at(piece, last_at));
	return last != '\n' && ends_in_abbreviation(str_sub(piece, 0, last_at));
}

/* Returns the end of the sentence that begins at @end. @sentences iterates over @s. */
static size_t next_sentence(UBreakIterator *sentences, struct str s, size_t end)
{
	size_t from;

	do {
		from = end;
		const int32_t next = ubrk_next(sentences);

		end = next == UBRK_DONE ? s.n : (size_t)next;
	} while (end < s.n && continues(str_sub(s, from, end - from), text_at(s, end)));
	/* UAX #29 leaves an opening bracket with the sentence before it, as in です。「 */
	while (end < s.n && u_charType(text_ending_at(s, end)) == U_START_PUNCTUATION)
		text_before(s, &end);
	return end;
}

size_t text_sentence_end(struct str s, size_t at)
{
	const struct str rest = str_sub(s, at, s.n);

	return at + next_sentence(iterate(UBRK_SENTENCE, rest), rest, 0);
}

/* Whether a sentence begins at @at in any context, as "Then" does in " done. Then". A lowercase
 * word of two or more letters is never one of our abbreviations. */
static bool is_sure_start(struct str s, size_t at)
{
	if (!str_ends(str_sub(s, 0, at), STR_OF(". ")) || s.p[at] < 'A' || s.p[at] > 'Z')
		return false;
	const size_t period = at - strlen(". ");
	size_t word = period;

	while (word > 0 && s.p[word - 1] >= 'a' && s.p[word - 1] <= 'z')
		word--;
	return period - word >= 2 && word > 0 && s.p[word - 1] == ' ';
}

/* Widens the @n bytes at @at to the nearest sure starts of sentences, or to the ends of @s. */
static struct str between_sure_starts(struct str s, size_t at, size_t n)
{
	size_t from = at < s.n ? at : 0, to = at + (n ? n : 1);

	while (from > 0 && !is_sure_start(s, from))
		from--;
	while (to < s.n && !is_sure_start(s, to))
		to++;
	return str_sub(s, from, to - from);
}

/* ICU is slow and looks several sentences ahead, so it gets only the part that is in doubt. */
struct str text_sentences_around(struct str text, size_t at, size_t n)
{
	const struct str s = between_sure_starts(text, at, n);
	UBreakIterator *sentences = iterate(UBRK_SENTENCE, s);
	size_t from = 0, to = 0;

	at -= (size_t)(s.p - text.p);
	while (to < s.n && (to <= at || to < at + n)) {
		if (to <= at)
			from = to;
		to = next_sentence(sentences, s, to);
	}
	return str_sub(s, from, to - from);
}
