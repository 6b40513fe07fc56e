/*
 * base/locale/locale_words.c - plain text, the tries that hold a vocabulary, and the cache of them.
 */
#include "base/text/utf8.h"
#include "locale_words_load.h"

#include "base/core/array.h"
#include "base/text/text.h"

#include <pthread.h>
#include <stdio.h>
#include <unicode/uchar.h>
#include <unicode/uloc.h>
#include <unicode/unorm2.h>
#include <unicode/utf8.h>

/* ---- plain text ---- */

enum { DROPPED = 0 };
enum { TABLE_SIZE = 0x2300 }; /* the alphabets and general punctuation */
enum { WIDE_FIRST = 0xFF01, WIDE_LAST = 0xFF5E };

/* The first character of each row replaces the others. The full-width comma is an apostrophe
 * because it can group digits, but is never a decimal mark. */
static const char *const replacements[] = {
	"'’‘ʼ`´٬，", "-‐‑‒−", "~–—〜", ".٫", ",،", "%٪", "¥￥", "₩￦", "iı", "\n\t\r\v\f",
};

static uint16_t plain_table[TABLE_SIZE];

static int32_t without_accents(int32_t c)
{
	UErrorCode error = U_ZERO_ERROR;
	const UNormalizer2 *nfd = unorm2_getNFDInstance(&error);
	UChar parts[8];

	if (c >= TABLE_SIZE || U_FAILURE(error) ||
	    unorm2_getDecomposition(nfd, c, parts, ARRAY_LEN(parts), &error) <= 0)
		return c;
	return parts[0];
}

static int32_t plain_of(int32_t c)
{
	const int8_t category = u_charType(c);

	if (category == U_OTHER_LETTER && c >= TABLE_SIZE)
		return c;
	for (size_t i = 0; i < ARRAY_LEN(replacements); i++)
		if (c && text_is_among(c, replacements[i]))
			return text_at(str_c(replacements[i]), 0);
	if (category == U_DECIMAL_DIGIT_NUMBER)
		return '0' + u_charDigitValue(c);
	if (category == U_SPACE_SEPARATOR)
		return ' ';
	if (u_hasBinaryProperty(c, UCHAR_DEFAULT_IGNORABLE_CODE_POINT) ||
	    (category == U_NON_SPACING_MARK && u_hasBinaryProperty(c, UCHAR_DIACRITIC)))
		return DROPPED;
	if (c >= WIDE_FIRST && c <= WIDE_LAST)
		c += '!' - WIDE_FIRST;

	const int32_t folded = u_foldCase(without_accents(c), U_FOLD_CASE_DEFAULT);

	return U8_LENGTH(folded) <= U8_LENGTH(c) ? folded : c; /* plain text is never longer */
}

static void fill_plain_table(void)
{
	for (int32_t c = 0; c < TABLE_SIZE; c++)
		plain_table[c] = (uint16_t)plain_of(c);
}

struct str locale_plain(struct arena *a, struct str text, uint32_t **origin)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	uint8_t *plain = arena_alloc(a, text.n + 1);
	uint32_t *offset = origin ? arena_array(a, uint32_t, text.n + 1) : nullptr;
	size_t n = 0;

	pthread_once(&once, fill_plain_table);
	for (size_t at = 0, bytes; at < text.n; at += bytes ? bytes : 1) {
		int32_t c;
		size_t from = n;

		bytes = utf8_decode((struct str){text.p + at, text.n - at}, &c);
		c = !bytes ? DROPPED : c < TABLE_SIZE ? plain_table[c] : plain_of(c);
		if (c != DROPPED)
			U8_APPEND_UNSAFE(plain, n, c);
		while (origin && from < n)
			offset[from++] = (uint32_t)at;
	}
	if (origin) {
		offset[n] = (uint32_t)text.n;
		*origin = offset;
	}
	return (struct str){(const char *)plain, n};
}

bool locale_is_letter(int32_t c)
{
	if (c < 0x80)
		return c >= 0 && (c | ' ') >= 'a' && (c | ' ') <= 'z';
	return U_GET_GC_MASK(c) & (U_GC_L_MASK | U_GC_M_MASK);
}

bool locale_is_spaced_letter(int32_t c)
{
	if (!locale_is_letter(c))
		return false;
	switch (c < 0x80 ? U_LB_ALPHABETIC : u_getIntPropertyValue(c, UCHAR_LINE_BREAK)) {
	case U_LB_IDEOGRAPHIC:
	case U_LB_CONDITIONAL_JAPANESE_STARTER:
	case U_LB_NONSTARTER:
	case U_LB_H2:
	case U_LB_H3:
	case U_LB_COMPLEX_CONTEXT:
		return false;
	default:
		return true;
	}
}

/* ---- tries ---- */

struct word_node {
	char byte;
	struct word_node *child, *sibling;
	struct word *word; /* those that end here, one of each form */
};

static bool is_ignored(char byte)
{
	return byte == ' ' || byte == '.';
}

static struct word *word_of_form(struct arena *a, struct word_node *node, enum word_form form)
{
	struct word **link = &node->word;

	while (*link && (*link)->form != form)
		link = &(*link)->next;
	if (!*link)
		*link = arena_array(a, struct word, 1);
	return *link;
}

static struct word_node *insert(struct arena *a, struct word_node **link, struct str plain)
{
	struct word_node *node = nullptr;

	for (size_t i = 0; i < plain.n; i++) {
		if (is_ignored(plain.p[i]))
			continue;
		while (*link && (*link)->byte != plain.p[i])
			link = &(*link)->sibling;
		if (!*link)
			*link = arena_array(a, struct word_node, 1);
		node = *link;
		node->byte = plain.p[i];
		link = &node->child;
	}
	return node;
}

void vocabulary_add(struct arena *a, struct vocabulary *v, enum word_kind kind, struct str spelling,
		    struct word word)
{
	struct word_node *node = insert(a, &v->root[kind], locale_plain(a, spelling, nullptr));

	if (!node)
		return;
	struct word *known = word_of_form(a, node, word.form);
	const struct str names = known->names.p ? known->names : STR_OF("");

	if (!known->names.p) {
		*known = (struct word){word.form, .value = word.value, .names = names};
		for (size_t at = 0; at < spelling.n;) {
			const int32_t c = text_next(spelling, &at);

			known->n_letter += locale_is_letter(c);
			known->n_capital += text_is_upper(c);
		}
	}
	if (kind == WORD_WEEKDAY || kind == WORD_DAY_PERIOD)
		known->value |= word.value;
	if (word.names.n && str_find(names, word.names, 0) < 0)
		known->names = arena_printf(a, "%.*s%.*s ", STR_ARG(names), STR_ARG(word.names));
}

int locale_words_at(const struct vocabulary *v, enum word_kind kind, struct str plain, size_t at,
		    struct word_match out[WORD_MATCHES_MAX])
{
	const struct word_node *node = v->root[kind];
	int n = 0;

	for (size_t i = at; node && i < plain.n; i++) {
		if (i > at && plain.p[i] == '.' && !is_ignored(plain.p[i - 1]))
			continue;
		if (i > at && plain.p[i] == ' ' && plain.p[i - 1] != ' ')
			continue;
		while (node && node->byte != plain.p[i])
			node = node->sibling;
		if (!node)
			break;
		for (const struct word *w = node->word; w && n < WORD_MATCHES_MAX; w = w->next)
			out[n++] = (struct word_match){w, at, i + 1};
		node = node->child;
	}
	return n;
}

/* ---- the cache ---- */

enum { ID_BYTES = ULOC_FULLNAME_CAPACITY };

struct cached {
	struct vocabulary vocabulary;
	struct arena *arena;
	const char *id; /* one of ICU's locales */
	struct str tag; /* the first that led here, which is found again without ICU */
	struct cached *next;
};

static pthread_mutex_t cache_lock = PTHREAD_MUTEX_INITIALIZER;
static struct cached *cache;

static const char *available(const char *id)
{
	for (int i = uloc_countAvailable(); i-- > 0;)
		if (strcmp(uloc_getAvailable(i), id) == 0)
			return uloc_getAvailable(i);
	return nullptr;
}

/* Returns the closest locale that ICU has data for: "zh_Hant_TW" for "zh-TW", "de" for "de-US". */
static const char *closest_id(struct str tag)
{
	char terminated[ID_BYTES], id[ID_BYTES] = "", full[ID_BYTES] = "";
	UErrorCode error = U_ZERO_ERROR;

	snprintf(terminated, sizeof(terminated), "%.*s", STR_ARG(tag));
	uloc_forLanguageTag(terminated, id, ID_BYTES - 1, nullptr, &error);
	const char *found = id[0] ? available(id) : "en";

	uloc_addLikelySubtags(id, full, ID_BYTES - 1, &error);
	for (char *end = full + strlen(full); !found && end; end = strrchr(full, '_')) {
		*end = '\0';
		found = available(full);
	}
	return found ? found : "en";
}

static const struct vocabulary *cached_vocabulary(struct str tag)
{
	for (const struct cached *c = cache; c; c = c->next)
		if (str_eq(c->tag, tag))
			return &c->vocabulary;

	const char *id = closest_id(tag);

	for (const struct cached *c = cache; c; c = c->next)
		if (strcmp(c->id, id) == 0)
			return &c->vocabulary;

	struct arena *a = arena_new();
	struct cached *c = arena_array(a, struct cached, 1);

	if (strcmp(id, "en") != 0)
		c->vocabulary.english = cached_vocabulary(STR_OF("en"));
	vocabulary_load(a, &c->vocabulary, id);
	*c = (struct cached){c->vocabulary, a, id, arena_str(a, tag), cache};
	cache = c;
	return &c->vocabulary;
}

const struct vocabulary *locale_vocabulary(struct str tag)
{
	pthread_mutex_lock(&cache_lock);
	const struct vocabulary *v = cached_vocabulary(tag.n ? tag : STR_OF("en"));

	pthread_mutex_unlock(&cache_lock);
	return v;
}
