/*
 * core/check/text/pages.c - finds the pages of a source, and reads the pages that a citation names.
 *
 * A number is a page only beside a word for it, because "[S1, 2024]" and "[S1:12]" may be a year
 * and a line.
 */
#include "pages.h"

#include "core/check/citations.h"

#include "base/text/text.h"

#include <ctype.h>
#include <strings.h>
#include <sys/param.h>

enum { DIGITS_MAX = 9 };

/* clang-format off */
static const char *const words_before[] = {
	"p", "pp", "pg", "pgs", "page", "pages", "seite", "seiten", "pag", "pagg", "pág", "págs",
	"pagina", "pagine", "pagina's", "página", "páginas", "blz", "str", "strona", "strana",
	"sid", "sida", "side", "sivu", "sayfa", "hal", "hlm", "halaman", "tr", "trang",
	"с", "С", "стр", "страница", "σελ", "ص", "صفحة", "עמ'", "עמ׳", "עמוד", "पृ", "पृष्ठ",
	"หน้า", "ページ", "頁", "页", "페이지", "ｐ", "ｐｐ", nullptr};
static const char *const words_after[] = {
	"ページ目", "ページ", "頁", "页", "쪽", "페이지", ". oldal", ". o.", nullptr};
static const char *const range_signs[] = {
	"--", "-", "‐", "‑", "–", "—", "−", "－", "~", "〜", "～",
	"to ", "through ", "bis ", "à ", "a ", "から", "至", nullptr};
static const char *const list_signs[] = {
	",", "、", "，", "・", "&",
	", and ", "and ", "und ", "et ", "y ", "e ", "en ", "и ", "と", "和", nullptr};
/* clang-format on */

bool job_spec_has_pages(const struct job_spec *spec)
{
	for (int i = 0; i < spec->n_source; i++)
		if (source_has_pages(&spec->sources[i]))
			return true;
	return false;
}

struct span source_pages(const struct source *source, int64_t first, int64_t last)
{
	struct str rest = source_has_pages(source) ? source->text : STR_OF(""), text;
	struct span found = {-1, 0};

	for (int64_t page = source_first_page(source);
	     page <= last && rest.n > 0 && str_part(&rest, "\f", &text); page++) {
		const struct span span = span_of(source->text, text);

		if (page >= first)
			found = span_between(found.at < 0 ? span.at : found.at, span_end(span));
	}
	return found;
}

/* Blank text after the last form feed is no page. */
static int64_t source_last_page(const struct source *source)
{
	struct str rest = source->text, text;
	int64_t page = source_first_page(source) - 1;

	while (str_part(&rest, "\f", &text))
		page += rest.p || text_trim(text).n > 0;
	return page;
}

/* ---- what the models have seen ---- */

struct known_pages {
	int64_t first; /* 0 until the source is read */
	int64_t last;  /* 0 if it has no pages */
	bool *is_seen; /* from the first page on; NULL if the job has no excerpts */
};

static struct known_pages *pages_of(struct evidence *e, int i)
{
	if (!e->pages)
		e->pages = arena_array(e->arena, struct known_pages, e->spec->n_source);

	const struct source *source = &e->spec->sources[i];
	struct known_pages *pages = &e->pages[i];

	if (pages->first)
		return pages;
	pages->first = source_first_page(source);
	pages->last = source_has_pages(source) ? MAX(pages->first, source_last_page(source)) : 0;
	if (!e->spec->excerpts || pages->last == 0)
		return pages;
	pages->is_seen = arena_array(e->arena, bool, pages->last - pages->first + 1);
	for (int64_t k = 0, page = pages->first, at = 0; k < source->n_excerpt; k++) {
		const struct span excerpt = source->excerpt[k];
		struct str rest = span_text(source->text, excerpt), text;

		page += (int64_t)str_count(span_text(source->text, span_between(at, excerpt.at)),
					   '\f');
		at = excerpt.at;
		for (int64_t shown = page; str_part(&rest, "\f", &text); shown++)
			if (text_trim(text).n > 0)
				pages->is_seen[shown - pages->first] = true;
	}
	return pages;
}

int64_t evidence_last_page(struct evidence *e, int source)
{
	return pages_of(e, source)->last;
}

bool page_is_seen(struct evidence *e, int source, int64_t page)
{
	const struct known_pages *pages = pages_of(e, source);

	return !pages->is_seen || (page <= pages->last && pages->is_seen[page - pages->first]);
}

void pages_keep_cited(struct evidence *e, struct citations all)
{
	for (const struct citation *c = all.item; e->spec->excerpts && c < all.item + all.n; c++) {
		struct known_pages *pages = pages_of(e, c->source);
		const int64_t first = MAX(c->first_page, pages->first);
		const int64_t n = MIN(c->last_page, pages->last) - first + 1;

		if (n > 0)
			memset(pages->is_seen + (first - pages->first), true, (size_t)n);
	}
}

/* ---- in a citation ---- */

static void skip(struct str *rest, const char *characters)
{
	for (size_t n = 0; rest->n > 0 && text_is_among(text_next(*rest, &n), characters); n = 0)
		*rest = str_sub(*rest, n, rest->n);
}

/* Moves past the longest of the @words that *rest begins with, after any spaces. */
static bool take(struct str *rest, const char *const *words)
{
	const struct str text = text_trim(*rest);
	size_t longest = 0;
	const int first = text.n ? tolower((unsigned char)text.p[0]) : 0; /* as in the words */

	for (; *words; words++)
		if ((unsigned char)**words == first && strlen(*words) <= text.n &&
		    strncasecmp(text.p, *words, strlen(*words)) == 0)
			longest = MAX(longest, strlen(*words));
	if (longest > 0)
		*rest = str_sub(*rest, (size_t)(text.p - rest->p) + longest, rest->n);
	return longest > 0;
}

/* In English, "s. 4" is a section. */
static bool take_word_before(struct str *rest, bool is_english)
{
	*rest = text_trim(*rest);
	if (str_starts(*rest, "S.") || (!is_english && str_starts(*rest, "s.")))
		*rest = str_sub(*rest, 1, rest->n);
	else if (!take(rest, words_before))
		return false;
	skip(rest, ".．:=");
	return true;
}

/* Returns the number of digits, or 0 if no whole number follows, as in "3.2" or "2nd". */
static int take_number(struct str *rest, int64_t *value)
{
	struct str text = text_trim(*rest);
	int n = 0;

	skip(&text, "第");
	*value = 0;
	for (size_t end = 0; n < DIGITS_MAX; n++, end = 0) {
		const int32_t c = text_next(text, &end), zero = c < 0x80 ? '0' : U'０';

		if (c < zero || c > zero + 9)
			break;
		*value = 10 * *value + c - zero;
		text = str_sub(text, end, text.n);
	}
	if (n == 0 || (text_at(text, 0) == '.' && text_is_digit(text_at(text, 1))) ||
	    text_is_digit(text_at(text, 0)) || text_is_among(text_at(text, 0), "nrst"))
		return 0;
	*rest = text;
	return n;
}

/* Reads "4", "4-6" or "412-15". Sets *has_word if a word for pages follows a number. */
static bool take_range(struct str *rest, bool is_english, struct page_range *out, bool *has_word)
{
	int64_t last, unit = 1;

	if (!take_number(rest, &out->first))
		return false;
	*out = (struct page_range){out->first, .last = out->first};
	*has_word |= take(rest, words_after);

	struct str more = *rest;

	if (!take(&more, range_signs))
		return true;
	take_word_before(&more, is_english);
	for (int n_digit = take_number(&more, &last); n_digit > 0; n_digit--)
		unit *= 10;
	if (unit == 1)
		return true;
	*has_word |= take(&more, words_after);
	*rest = more;

	/* The end may lack its leading digits. Of the two readings of "10-9", the nearer counts. */
	const int64_t full = last < out->first ? out->first / unit * unit + last : last;

	out->is_backward =
		full < out->first || (last < out->first && out->first - last < full - out->first);
	out->last = out->is_backward ? out->first : full;
	return true;
}

/* Whether the number before @rest is something else, as in "p. 4, 2 March" or "p. 4, 2, p. 7". */
static bool ends_list(struct str rest, bool is_english)
{
	struct str next = rest;
	int64_t unused;

	skip(&next, ", ");
	if (take_word_before(&next, is_english) && take_number(&next, &unused))
		return true;
	return !take(&rest, list_signs) && text_is_spaced(text_at(text_trim(rest), 0));
}

bool page_list_read(struct str text, bool is_english, struct page_list *out)
{
	struct str rest = text;
	bool has_word = take_word_before(&rest, is_english);

	out->n = 0;
	while (out->n < PAGE_RANGES_MAX &&
	       take_range(&rest, is_english, &out->range[out->n], &has_word) &&
	       (out->n == 0 || !ends_list(rest, is_english))) {
		out->n++;
		out->text = str_sub(text, 0, (size_t)(rest.p - text.p));
		if (!take(&rest, list_signs))
			break;
	}
	if (out->n == 0 || !has_word)
		return false;
	rest = str_sub(text, out->text.n, text.n);
	if (take(&rest, (const char *const[]){"f", "ff", "et seq", nullptr}) &&
	    !text_is_word(text_at(rest, 0))) {
		out->range[out->n - 1].is_open = true;
		out->text.n = (size_t)(rest.p - text.p);
	}
	return true;
}
