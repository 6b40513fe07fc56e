/*
 * check/entity/fold.c - folds case, width, dashes and spaces for the entity reader.
 *
 * Each folded byte keeps its offset in the original, so that an entity can be quoted verbatim.
 */
#include "scan.h"

#include "base/range.h"
#include "base/text.h"

enum { CACHE_ROWS = 127 };

struct cached {
	struct str from, to;
};

/* Folds one grapheme. The result is never longer than the grapheme. */
static struct str fold_grapheme(struct arena *a, struct str grapheme, struct cached **cache)
{
	/* Folding leaves most of these alone. It would turn the list number ① into a digit. */
	static const struct range kept[] = {{U'à', U'ÿ'},   {U'€', U'€'},   {U'①', U'⓿'},
					    {U'、', U'】'}, {U'ぁ', U'ゖ'}, {U'ァ', U'ー'},
					    {U'一', U'鿋'}};
	size_t end = 0;
	const int32_t c = text_next(grapheme, &end);

	if (end == grapheme.n && IS_IN(c, kept))
		return grapheme;
	if (c == U'‒' || c == U'–' || c == U'−')
		return STR_OF("-");
	if (!*cache)
		*cache = arena_array(a, struct cached, CACHE_ROWS);
	struct cached *row = &(*cache)[c % CACHE_ROWS];
	if (!str_eq(row->from, grapheme))
		*row = (struct cached){grapheme, text_fold(a, grapheme)};
	return row->to.n <= grapheme.n ? row->to : grapheme;
}

static char fold_ascii(char c)
{
	if (c >= 'A' && c <= 'Z')
		return (char)(c - 'A' + 'a');
	/* Markdown's stars must not split "**14** days". */
	return c == '\t' || c == '\r' || c == '*' ? ' ' : c;
}

void scan_fold(struct scan *s)
{
	const struct str text = s->original;
	char *folded = arena_alloc(s->arena, text.n + sizeof("\n"));
	uint32_t *offset = arena_array(s->arena, uint32_t, text.n + 1);
	struct cached *cache = NULL;
	char last = '\n';
	size_t n = 0;

	*folded++ = last;
	for (size_t at = 0, end; at < text.n; at = end) {
		struct str part = {text.p + at, 1};
		end = at + 1;
		if (end < text.n && !is_ascii(text.p[end])) {
			end = text_grapheme_end(text, at);
			part.n = end - at;
			if (part.n > 1)
				part = fold_grapheme(s->arena, part, &cache);
		}
		for (size_t i = 0; i < part.n; i++) {
			const char c = fold_ascii(part.p[i]);
			if ((last == ' ' || last == '\n') && c == ' ')
				continue;
			offset[n] = (uint32_t)at;
			folded[n++] = last = c;
		}
	}
	offset[n] = (uint32_t)text.n;
	s->begin = folded;
	s->end = folded + n;
	s->offset = offset;
}

bool scan_is_capital(const struct scan *s, const char *p)
{
	return text_is_upper(text_at(s->original, s->offset[p - s->begin]));
}

void scan_emit(const struct scan *s, struct entity *e, const char *from, const char *to)
{
	const uint32_t at = s->offset[from - s->begin];
	const uint32_t *end = &s->offset[to - s->begin];

	while (end[0] == end[-1]) /* inside what one grapheme became */
		end++;
	e->place = (struct span){at, *end - at};
	e->written = (struct str){from, (size_t)(to - from)};
	s->visit(s->context, e);
}

int scan_wide_letter(const char *p)
{
	enum { LETTER_BYTES_MAX = 3 };
	/* Latin to Sinhala without × and ÷, then extended Latin and Greek. */
	static const struct range letters[] = {
		{0xC0, 0xD6}, {0xD8, 0xF6}, {0xF8, 0xDFF}, {0x1E00, 0x1FFF}};
	size_t n = 0;
	const int32_t c = text_next((struct str){p, strnlen(p, LETTER_BYTES_MAX)}, &n);

	return IS_IN(c, letters) ? (int)n : 0;
}
