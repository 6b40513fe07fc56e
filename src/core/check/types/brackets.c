/*
 * core/check/types/brackets.c - the correct uses of square brackets, for the `no_placeholders`
 * check.
 *
 * In emails that real models wrote, over 99% of the square brackets were placeholders. So this file
 * lists what else they can be, in the table `uses`. Keep each use narrow: a false alarm costs a
 * repair, whereas a placeholder that passes is sent.
 */
#include "brackets.h"

#include "core/check/citations.h"
#include "core/check/text/quotation.h"

#include "base/core/array.h"
#include "base/text/text.h"

/* Deeper brackets are read as pairs of their own, which keeps the search for the end linear. */
enum { DEPTH_MAX = 3 };

/* The beginning of a URL, and a path such as ../guide or guide.md. */
#define URL "<?(?i:https?://|mailto:|tel:)"
#define PATH "(?:[./#][\\w./#-]{0,200}+|[\\w/-]{1,200}+\\.[a-z]{2,4}+(?:#[\\w-]{0,200}+)?)"

enum pattern {
	IS_SYNTAX,
	IS_INDEX,
	IS_JSON_VALUE,
	IS_EDITORIAL,
	IS_TITLE_CASE,
	HAS_LETTER,
	THEN_LINK,
	THEN_DEFINITION,
	THEN_TEXT,
	THEN_SENTENCE,
	THEN_HONORIFIC,
	THEN_VERB,
	BEGINS_JSON,
	BEGINS_QUOTATION,
	N_PATTERNS
};

static const char *const pattern_texts[N_PATTERNS] = {
	/* These are tried on the text between the brackets. */
	[IS_SYNTAX] = "(?:\\^\\S++|![A-Za-z]++|(?i:sic!?))$", /* [^note], [!WARNING], [sic] */
	[IS_INDEX] = "[\"'][ -~]*+$|(?:(?![A-Za-z] [A-Za-z])[ -~])++$", /* [i + 1]; no phrase */
	[IS_JSON_VALUE] = "\\s*+(?:[\"{\\[\\d-]|true|false|null)",
	[IS_EDITORIAL] = "\\p{Ll}|\\p{Lu}$|The \\p{Ll}", /* [the board], [W]e */
	[IS_TITLE_CASE] = "\\p{Lu}\\S*+ \\p{Lu}",	 /* [Discount Code] */
	[HAS_LETTER] = "\\P{L}*+\\p{L}",

	/* These are tried just past the closing bracket. */
	[THEN_LINK] = "\\((?:" URL "|" PATH "(?:\\)| \"))",
	[THEN_DEFINITION] = ": *+(?:" URL "\\S++|" PATH "|<>)(?: ++[\"'(]|\\h*+(?![^\\n]))",
	[THEN_TEXT] = "[^\\p{L}\\p{N}]*+.",
	/* The bracket is a word of the sentence: "[Vorname], Ihr Angebot", "[商品]のご案内". */
	[THEN_SENTENCE] = "[,，、!！'’のをが]|\\p{Hangul} |에서",
	[THEN_HONORIFIC] = " ?[님様]",
	[THEN_VERB] = " \\p{Ll}",

	[BEGINS_JSON] = "\\s*+(?:\\{\\s*+\"|\\[\\s*+[\"{])",
	/* A single quotation mark, but not an apostrophe as in it's, 'til or the '90s. */
	[BEGINS_QUOTATION] = "(?<![\\p{L}\\p{N}\\]］])['‘](?![\\s\\d]|(?:till?|em|n)\\b)",
};

struct bracket_patterns {
	const struct regex *regex[N_PATTERNS];
};

struct bracket_reader {
	struct arena *scratch;
	const struct bracket_patterns *patterns;
	const struct job_spec *spec;
	struct checked *checked;
	struct str subject; /* trimmed; empty if the text has none */
	bool may_define_links;

	struct citation_reader *citations; /* made on demand */
	size_t attached_end;		   /* of the latest pair that is attached to a word */

	struct span paragraph; /* that of the latest bracket */
	bool is_json, is_block_quote;

	struct span quotation; /* the first in that paragraph that ends after that bracket */
	bool has_quoted_word;  /* outside its brackets */
	bool is_speech;	       /* it has enough such words for a sentence, on one line */
};

/* A pair of brackets at bytes [at, end) of a text. */
struct bracket {
	struct str text, inside;
	size_t at, end;
};

const struct bracket_patterns *bracket_patterns_new(struct arena *a)
{
	struct bracket_patterns *patterns = arena_alloc(a, sizeof(*patterns));

	for (int i = 0; i < N_PATTERNS; i++)
		patterns->regex[i] = regex_builtin(a, pattern_texts[i]);
	return patterns;
}

struct bracket_reader *bracket_reader_new(struct arena *a, const struct bracket_patterns *patterns,
					  const struct job_spec *spec, struct checked *checked,
					  struct span subject)
{
	struct bracket_reader *r = arena_alloc(a, sizeof(*r));

	*r = (struct bracket_reader){a,
				     patterns,
				     spec,
				     checked,
				     .subject = text_trim(span_text(checked->text, subject)),
				     .may_define_links = str_has(checked->text, "]:")};
	return r;
}

static bool matches(const struct bracket_reader *r, enum pattern pattern, struct str text,
		    size_t at)
{
	return regex_match(r->patterns->regex[pattern], text, at) >= 0;
}

/* ---- pairs ---- */

/* Returns by how much @c changes the depth of brackets. */
static int depth_change(int32_t c)
{
	return (c == '[' || c == U'［') - (c == ']' || c == U'］');
}

/* Returns false unless a bracket opens at @at, and closes within @text. */
static bool read_pair(struct str text, size_t at, struct bracket *out)
{
	size_t from = at;

	if (depth_change(text_next(text, &from)) != 1)
		return false;
	for (size_t to = from, end = from, depth = 1; to < text.n && depth <= DEPTH_MAX; to = end) {
		depth += (size_t)depth_change(text_next(text, &end));
		if (depth == 0) {
			*out = (struct bracket){text, str_sub(text, from, to - from), at, end};
			return true;
		}
	}
	return false;
}

static struct str with_brackets(const struct bracket *b)
{
	return str_sub(b->text, b->at, b->end - b->at);
}

/* No pair and no quotation goes past a blank line, which also separates the fields of a draft. */
static void enter_paragraph(struct bracket_reader *r, size_t at)
{
	const struct str text = r->checked->text;

	while ((int64_t)at >= span_end(r->paragraph)) {
		const int64_t from = span_end(r->paragraph);
		const int64_t blank = str_find(text, STR_OF("\n\n"), (size_t)from + 1);

		r->paragraph = span_between(from, blank < 0 ? (int64_t)text.n : blank);
		r->is_json = matches(r, BEGINS_JSON, span_text(text, r->paragraph), 0);
		r->is_block_quote = str_starts(str_trim(span_text(text, r->paragraph)), "> ");
		r->quotation = (struct span){from, 0};
	}
}

/* ---- Markdown ---- */

bool bracket_begins_line(struct str text, size_t at)
{
	while (at > 0 && strchr(" \t>-+*0123456789.)", text.p[at - 1]))
		at--;
	return at == 0 || text.p[at - 1] == '\n';
}

static bool is_syntax(struct bracket_reader *r, const struct bracket *b)
{
	return matches(r, IS_SYNTAX, b->inside, 0);
}

/* A capital X more often stands for a number, as in "[X] days left", so it needs a list marker. */
static bool is_task_box(struct bracket_reader *r, const struct bracket *b)
{
	const struct str before = str_sub(b->text, 0, b->at);
	const bool is_cell =
		str_ends(before, STR_OF("| ")) && str_starts(str_sub(b->text, b->end, 2), " |");

	if (str_is(b->inside, "x"))
		return is_cell || bracket_begins_line(b->text, b->at);
	return str_is(b->inside, "X") && bracket_begins_line(b->text, b->at) &&
	       str_ends(before, STR_OF(" ")) &&
	       text_is_among(text_ending_at(before, before.n - 1), "-+*.)");
}

/* Whether the text has a line such as "[label]: https://example.com". */
static bool is_defined(struct bracket_reader *r, const struct bracket *label)
{
	const struct str text = r->checked->text;

	if (!r->may_define_links || !limit_allows_search(r->checked, text.n))
		return false;

	const struct str head = arena_printf(r->scratch, "%.*s:", STR_ARG(with_brackets(label)));
	const int64_t at = str_find(text, head, 0);

	return at >= 0 && bracket_begins_line(text, (size_t)at) &&
	       matches(r, THEN_DEFINITION, text, (size_t)at + head.n - strlen(":"));
}

/* The view of a Markdown text has no links left, so this is for plain text and for sources. */
static bool is_link(struct bracket_reader *r, const struct bracket *b)
{
	struct bracket label;

	return matches(r, THEN_LINK, b->text, b->end) || is_defined(r, b) ||
	       (read_pair(b->text, b->end, &label) && is_defined(r, &label));
}

/* ---- quotations ---- */

/* Returns the first quotation of @text from byte @from on, with its marks, or else the empty span
 * at the end. */
static struct span next_quotation(const struct bracket_reader *r, struct str text, size_t from)
{
	const char *closers = nullptr;
	int32_t c;

	for (size_t at = from, end = from; (c = text_next(text, &end)) >= 0; at = end) {
		/* ASCII has only two quotation marks. */
		if (c < 0x80 && c != '"' && c != '\'')
			continue;
		if (!closers) {
			const bool is_single =
				(c == '\'' || c == U'‘') && matches(r, BEGINS_QUOTATION, text, at);

			closers = is_single ? "'’" : quotation_closers(text, at);
			from = at;
		} else if (text_is_among(c, closers) &&
			   !(text_is_among(c, "'’") && text_is_word(text_at(text, end)))) {
			return span_between((int64_t)from, (int64_t)end);
		}
	}
	return (struct span){(int64_t)text.n, 0};
}

/* Moves on to the next quotation of the paragraph, and judges the words outside its brackets. */
static void enter_quotation(struct bracket_reader *r, struct str text)
{
	r->quotation = next_quotation(r, text, (size_t)span_end(r->quotation));

	const struct str quotation = span_text(text, r->quotation);
	struct buf outside = BUF(quotation.n + 1);
	int depth = 0;
	int32_t c;

	r->has_quoted_word = false;
	for (size_t at = 0; (c = text_next(quotation, &at)) >= 0; depth += depth_change(c)) {
		if (depth > 0)
			continue;
		text_put(&outside, c);
		r->has_quoted_word |= text_is_word(c);
	}
	r->is_speech = quotation_has_enough_words(buf_view(&outside)) && !str_has(quotation, "\n");
	buf_release(&outside);
}

/* Whether it reads like an insertion: [the board], or one word that begins a quoted sentence. */
static bool is_editorial(const struct bracket_reader *r, const struct bracket *b, bool is_first)
{
	return matches(r, IS_EDITORIAL, b->inside, 0) ||
	       (is_first && !str_has(b->inside, " ") && matches(r, THEN_VERB, b->text, b->end));
}

/* Models also put titles and sample emails in quotation marks. So a bracket must read like an
 * insertion unless a sentence surrounds it, and a name of several words must come from the job. */
static bool is_insertion(struct bracket_reader *r, const struct bracket *b)
{
	if (r->is_json || matches(r, THEN_HONORIFIC, b->text, b->end))
		return false;
	while (span_end(r->quotation) <= (int64_t)b->at)
		enter_quotation(r, b->text);
	if (r->quotation.at > (int64_t)b->at || (int64_t)b->end >= span_end(r->quotation))
		return false;
	if (r->is_speech)
		return !matches(r, IS_TITLE_CASE, b->inside, 0) ||
		       check_is_in_data(r->checked, r->spec, b->inside);

	size_t first = (size_t)r->quotation.at;

	text_next(b->text, &first);
	return r->has_quoted_word && is_editorial(r, b, b->at == first);
}

/* A block quote may just as well be a template or a note. */
static bool is_insertion_in_block(struct bracket_reader *r, const struct bracket *b)
{
	return r->is_block_quote && is_editorial(r, b, bracket_begins_line(b->text, b->at));
}

/* ---- the other uses ---- */

static bool is_citation(struct bracket_reader *r, const struct bracket *b)
{
	if (!r->citations)
		r->citations = citation_reader_new(r->scratch, r->spec);
	return citation_reader_accepts(r->citations, b->inside);
}

/* Whether the pair follows an ASCII word, or another pair that does, as in rows[0][key]. Other
 * scripts do not count, because Japanese and Korean attach their placeholders to words. */
static bool is_attached(const struct bracket_reader *r, const struct bracket *b)
{
	const int32_t last = text_ending_at(b->text, b->at);

	return last == ']' ? b->at == r->attached_end
			   : last < 0x80 && last != '_' && text_is_word(last);
}

static bool is_index(struct bracket_reader *r, const struct bracket *b)
{
	return b->end == r->attached_end && matches(r, IS_INDEX, b->inside, 0);
}

/* A profile with the check `json` has such drafts. */
static bool is_json_array(struct bracket_reader *r, const struct bracket *b)
{
	return r->is_json && matches(r, IS_JSON_VALUE, b->inside, 0) &&
	       (text_is_among(text_ending_at(b->text, b->at), ":,[ \t\n") || b->at == 0);
}

static bool is_subject_tag(struct bracket_reader *r, const struct bracket *b)
{
	const size_t n = b->end - b->at;

	return r->subject.p == b->text.p + b->at && n < r->subject.n &&
	       matches(r, THEN_TEXT, r->subject, n) && !matches(r, THEN_SENTENCE, r->subject, n) &&
	       !matches(r, THEN_HONORIFIC, r->subject, n);
}

/* The one that searches the text comes last. */
static bool (*const uses[])(struct bracket_reader *, const struct bracket *) = {
	is_syntax,    is_task_box,	     is_index, is_json_array, is_subject_tag, is_citation,
	is_insertion, is_insertion_in_block, is_link,
};

struct str bracket_without_use(struct bracket_reader *r, size_t at)
{
	const struct str text = r->checked->text, none = {0};
	struct bracket b;

	if (depth_change(text_at(text, at)) != 1 || check_is_code(r->checked, str_sub(text, at, 1)))
		return none;
	enter_paragraph(r, at);
	if (!read_pair(str_sub(text, 0, (size_t)span_end(r->paragraph)), at, &b))
		return none;
	if (is_attached(r, &b))
		r->attached_end = b.end;
	if (!matches(r, HAS_LETTER, b.inside, 0))
		return none;
	for (size_t i = 0; i < ARRAY_LEN(uses); i++)
		if (uses[i](r, &b))
			return none;
	return with_brackets(&b);
}
