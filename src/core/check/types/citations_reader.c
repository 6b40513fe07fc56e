/*
 * core/check/types/citations_reader.c - finds the citations and the quotation marks of a text. When
 * it reads for the check, it also fails the ids, the pages and the code that the job lacks.
 *
 * Brackets have many other uses, so only an id that is numbered like those of the job counts.
 */
#include "citations_parts.h"
#include "core/check/text/quotation.h"

#include "base/text/text.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

enum { BRACKET_BYTES_MAX = 600, LISTED_MAX = 5000 };
enum { ATTRIBUTION_BYTES_MAX = 80, PARENTHESIS_BYTES_MAX = 80 };

struct search {
	struct arena *scratch;
	bool checks_code; /* code spans and code blocks are quotations */
	const struct job_spec *spec;
	struct checked *checked;
	struct str text;
	struct str *id, *series; /* of each source, both sorted; see series_of() */

	size_t paragraph_end; /* cached by paragraph_end() */
	size_t citation_end;  /* where the latest citation ends */
	const char
		*closers;  /* the marks that can close the open quotation; NULL if there is none */
	size_t single_end; /* where the open quotation closes, if it has single marks; or 0 */
	size_t quotation_from; /* where the content of the open quotation begins */
	struct str
		quotation; /* the latest one, while only spaces and punctuation have followed it */

	source_set cited;
	bool is_silent, is_next_only; /* for citations_find() */
	/* struct citation; or NULL. Unless `is_silent`, an id has one for each range of pages. */
	struct buf *listed;
	struct buf quoted;   /* struct quoted, unless `is_silent` */
	struct span bracket; /* the one that is being read */
	struct check_result *out;
	struct quotes ids;   /* those that the job lacks */
	struct prose *prose; /* NULL if `is_silent` */
};

static struct str between(const struct search *s, size_t from, size_t to)
{
	return str_sub(s->text, from, to - from);
}

/* Returns the offset of the first @sign from @from to @to, or else @to. */
static size_t find(const struct search *s, struct str sign, size_t from, size_t to)
{
	const int64_t found = str_find(between(s, 0, to), sign, from);

	return found < 0 ? to : (size_t)found;
}

/* @at must not be in an earlier paragraph than in the previous call. */
static size_t paragraph_end(struct search *s, size_t at)
{
	if (at > s->paragraph_end)
		s->paragraph_end = find(s, STR_OF("\n\n"), at, s->text.n);
	return s->paragraph_end;
}

static void report(struct search *s, struct quotes *findings, struct str part)
{
	if (s->is_silent)
		return;
	result_add_span(s->scratch, s->out, span_of(s->text, part));
	quotes_add_passage(findings, part);
}

/* ---- quotations ---- */

/* Returns where the quotation that a ‘ opens closes, or 0. Its content would begin at @from. A ’ in
 * a word is an apostrophe, and so is the one in "riders’ wish" if a surer mark follows. */
static size_t find_single_end(const struct search *s, size_t from)
{
	const struct str head = between(s, from, from + strlen("90s"));
	size_t possible = 0;

	if (text_is_space(text_at(head, 0)) ||
	    (str_ends(head, STR_OF("0s")) && text_is_digit(text_at(head, 0))))
		return 0;
	for (size_t at = from, next = from; at < s->text.n; at = next) {
		const int32_t c = text_next(s->text, &next), after = text_at(s->text, next);

		if (c == U'‘' || (c == '\n' && after == '\n'))
			break;
		if (c != U'’' || text_is_spaced(after))
			continue;
		if (text_ending_at(s->text, at) != 's' || after != ' ' ||
		    !text_is_word(text_at(s->text, next + 1)))
			return at;
		possible = possible ? possible : at;
	}
	return possible;
}

/* Follows the quotation marks. @c is at bytes [at, end). */
static void read_character(struct search *s, int32_t c, size_t at, size_t end)
{
	if (s->closers && at >= s->single_end && text_is_among(c, s->closers)) {
		s->quotation = between(s, s->quotation_from, at);
		s->closers = nullptr;
		if (!s->is_silent)
			buf_put(&s->quoted,
				&(struct quoted){.span = span_of(s->text, s->quotation)},
				sizeof(struct quoted));
		return;
	}
	if (s->quotation.p && !text_is_among(c, " .,。、*_(（—–|"))
		s->quotation = str_c(nullptr);
	if (c == '\n' && text_at(s->text, end) == '\n') {
		s->closers = nullptr;
	} else if (!s->closers) {
		s->single_end = c == U'‘' && !text_is_spaced(text_ending_at(s->text, at))
					? find_single_end(s, end)
					: 0;
		s->closers = s->single_end ? "’" : quotation_closers(s->text, at);
		s->quotation_from = end;
	}
}

/* A name such as `shlex.quote()` refers to code rather than quoting it. */
static void check_code(struct search *s, struct str code)
{
	struct str name = text_trim(code);

	if (str_ends(name, STR_OF("()")))
		name.n -= strlen("()");

	struct evidence *evidence = s->checks_code && str_has_any(name, " \n([=+")
					    ? prose_begin_search(s->prose)
					    : nullptr;

	if (evidence && !quotation_is_in(s->scratch, evidence, code, QUOTATION_CODE))
		report(s, &s->prose->unknown, text_trim(code));
}

/* Whether only the markers of lists and block quotes precede @at in its line. */
static bool begins_line(const struct search *s, size_t at)
{
	while (at > 0 && strchr(" \t>-+*0123456789.)", s->text.p[at - 1]))
		at--;
	return at == 0 || s->text.p[at - 1] == '\n';
}

/* Reads the code span or fenced block that begins at @at, and returns where to go on. */
static size_t read_code(struct search *s, size_t at)
{
	size_t from = at;

	while (byte_at(s->text, from) == '`')
		from++;

	const bool is_block = from - at >= strlen("```") && begins_line(s, at);
	const struct str fence = between(s, at, from);
	const size_t limit = is_block ? s->text.n : paragraph_end(s, from);
	const size_t to = find(s, fence, from, limit);

	if (to == limit) /* as in Markdown, a block that is not closed runs to the end */
		return is_block ? limit : from;

	const size_t line_end = find(s, STR_OF("\n"), from, to);

	if (!is_block || line_end == to)
		check_code(s, between(s, from, to));
	else if (!str_is(text_trim(between(s, from, line_end)), "suggestion"))
		check_code(s, between(s, line_end, to));
	return to + fence.n;
}

/* ---- source ids ---- */

/* Returns @id in lower case and with a 0 for each number, so that S1 and s99 are alike. */
static struct str series_of(struct str id, char *series)
{
	size_t n = 0;

	for (size_t i = 0; i < id.n; i++) {
		if (!isdigit(byte_at(id, i)))
			series[n++] = (char)tolower(byte_at(id, i));
		else if (!isdigit(byte_at(id, i + 1)))
			series[n++] = '0';
	}
	return (struct str){series, n};
}

static void index_ids(struct search *s)
{
	const size_t n = (size_t)s->spec->n_source;

	s->id = arena_array(s->scratch, struct str, n);
	s->series = arena_array(s->scratch, struct str, n);
	for (size_t i = 0; i < n; i++) {
		s->id[i] = s->spec->sources[i].id;
		s->series[i] = series_of(s->id[i], arena_alloc(s->scratch, s->id[i].n));
	}
	qsort(s->id, n, sizeof(*s->id), str_order);
	qsort(s->series, n, sizeof(*s->series), str_order);
}

static bool exists(const struct search *s, struct str id)
{
	return bsearch(&id, s->id, (size_t)s->spec->n_source, sizeof(id), str_order) != nullptr;
}

/* Marks the sources from the id @first to the id @last, in the job's order. */
static void mark_cited(struct search *s, struct str first, struct str last)
{
	const struct source *all = s->spec->sources;
	const struct source *from = str_row(first, all, s->spec->n_source);
	const struct source *to = str_row(last, all, s->spec->n_source);

	if (!to)
		return;
	struct citation citation = {.span = span_of(s->text, last),
				    .bracket = s->bracket,
				    .sources = (source_set)1 << (to - all),
				    .source = (int)(to - all)};

	for (; from && from < to; from++)
		citation.sources |= (source_set)1 << (from - all);
	if (last.n + strlen("[]") == (size_t)s->bracket.n)
		citation.span = s->bracket;
	s->cited |= citation.sources;
	if (s->listed && last.n)
		buf_put(s->listed, &citation, sizeof(citation));
}

/* @id is part of a bracket, so it has at most BRACKET_BYTES_MAX. */
static bool is_in_series(const struct search *s, struct str id)
{
	char bytes[BRACKET_BYTES_MAX];
	const struct str series = series_of(id, bytes);

	return bsearch(&series, s->series, (size_t)s->spec->n_source, sizeof(series), str_order) !=
	       nullptr;
}

/* Moves the text up to the first of the @separators from *rest to *part. */
static bool next_part(struct str *rest, const char *separators, struct str *part)
{
	size_t end = 0, next = 0;

	if (rest->n == 0)
		return false;
	while (end < rest->n && !text_is_among(text_next(*rest, &next), separators))
		end = next;
	*part = text_trim(str_sub(*rest, 0, end));
	*rest = str_sub(*rest, next, rest->n);
	return true;
}

/* A narrow check has asked for no citations. So it takes an unknown @id for none if its bracket is
 * copied from the job, or has other numbers than a short one: "[0, 1]", "[2024]". */
static bool has_other_use(struct search *s, struct str id, bool is_number)
{
	if (s->is_silent || !s->out->check->is_narrow)
		return false;
	return (is_number &&
		(id.n > strlen("99") || str_has_any(span_text(s->text, s->bracket), ",;"))) ||
	       check_is_in_data(s->checked, s->spec, span_text(s->text, s->bracket));
}

/* Checks the ids in a list such as "S1, S2" or "see S1-S3; p. 4", and returns whether it has any.
 * A number is an id only if it is a whole item of a bracket that @stands_alone, unlike a[1]. */
static bool check_ids(struct search *s, struct str list, bool stands_alone)
{
	bool has_id = false;

	for (struct str item; next_part(&list, ",;、，", &item);) {
		const bool is_whole = is_in_series(s, item);
		const bool is_range = str_has(item, "-") || str_has(item, "–");
		struct str previous = {0};

		for (struct str id; next_part(&item, is_whole ? "" : " :^-–", &id);) {
			const bool is_number = str_only(id, "0123456789");

			if (!is_in_series(s, id) || (is_number && !(is_whole && stands_alone)))
				continue;
			if (!exists(s, id) && has_other_use(s, id, is_number))
				continue;
			has_id = true;
			if (!exists(s, id))
				report(s, &s->ids, id);
			mark_cited(s, is_range && previous.p ? previous : id, id);
			previous = id;
		}
	}
	return has_id;
}

/* ---- pages ---- */

static bool read_pages(const struct search *s, struct str text, struct page_list *out)
{
	return page_list_read(text, str_is(job_spec_language_code(s->spec), "en"), out);
}

/* In German law, the "S. 1" of "§ 4 Abs. 2 S. 1" is a sentence. A page follows a comma. */
static bool is_sentence_of_law(struct str before, struct str rest)
{
	return str_starts(rest, "S.") && (str_has(before, "§") || str_has(before, "Art")) &&
	       text_is_spaced(text_ending_at(before, before.n - 1));
}

/* Finds the first pages in the content of a bracket. An id such as "P2" is none. */
static bool find_pages(const struct search *s, struct str content, struct page_list *out)
{
	int32_t before = ' ';

	for (size_t at = 0; at < content.n; before = text_next(content, &at)) {
		struct str rest = str_sub(content, at, content.n), item;

		if (text_is_spaced(before) || text_is_among(before, "-_.") ||
		    !text_is_word(text_at(rest, 0)) || !read_pages(s, rest, out))
			continue;
		if (is_sentence_of_law(str_sub(content, 0, at), rest))
			continue;
		next_part(&rest, ",;、， ", &item);
		if (!is_in_series(s, item))
			return true;
	}
	return false;
}

/* Gives the pages to the latest citation, if that is in the bracket that is being read. */
static void add_pages(struct search *s, const struct page_list *pages)
{
	const struct span written = span_of(s->text, pages->text);

	for (int i = 0; s->listed && s->listed->n > 0 && i < pages->n; i++) {
		struct citation *latest = (struct citation *)(s->listed->p + s->listed->n) - 1;
		const struct page_range range = pages->range[i];
		struct citation c = *latest;

		if (c.bracket.at != s->bracket.at)
			return;
		c.bracket = s->bracket;
		c.pages = written;
		c.first_page = range.first;
		c.last_page = range.is_open && !s->is_silent ? ANY_PAGE : range.last;
		if (latest->pages.n && s->is_silent) {
			c.pages = span_between(latest->pages.at, span_end(written));
			c.first_page = MIN(c.first_page, latest->first_page);
			c.last_page = MAX(c.last_page, latest->last_page);
		}
		if (latest->pages.n && !s->is_silent)
			buf_put(s->listed, &c, sizeof(c));
		else
			*latest = c;
		if (!s->is_silent)
			prose_check_pages(s->prose, &c, range);
	}
}

/* Checks the ids of a bracket, each with its pages, and returns whether it has any. */
static bool check_content(struct search *s, struct str content, bool stands_alone)
{
	struct page_list pages, leading = {0}; /* as in [page 4 of S1] */
	bool has_id = false;

	while (find_pages(s, content, &pages)) {
		struct str ids = str_sub(content, 0, (size_t)(pages.text.p - content.p));

		content = str_sub(content, ids.n + pages.text.n, content.n);
		for (size_t end = ids.n; text_is_among(text_before(ids, &end), " 　(（#:：・/|の");)
			ids.n = end;
		has_id |= check_ids(s, ids, stands_alone);
		if (has_id)
			add_pages(s, &pages);
		else
			leading = pages;
	}
	has_id |= check_ids(s, content, stands_alone);
	add_pages(s, &leading);
	return has_id;
}

/* Reads the pages that follow a citation, as in "[S1] (p. 4)". Returns where to go on. */
static size_t read_pages_after(struct search *s, size_t end)
{
	struct str rest = between(s, end + (text_at(s->text, end) == ' '), s->text.n);
	struct page_list pages;
	size_t at = 0;

	rest = str_cut(rest, BRACKET_BYTES_MAX);
	if (!text_is_among(text_next(rest, &at), "([（") ||
	    !find_pages(s, str_sub(rest, at, rest.n), &pages) || pages.text.p != rest.p + at)
		return end;
	at += pages.text.n;
	if (!text_is_among(text_next(rest, &at), ")]）"))
		return end;
	end = (size_t)(rest.p - s->text.p) + at;
	s->bracket = span_between(s->bracket.at, (int64_t)end);
	add_pages(s, &pages);
	return end;
}

/* Whether only a comma and an attribution stand between @q and the bracket that opens at @at. */
static bool is_attributed(const struct search *s, const struct quoted *q, size_t at)
{
	const struct str quotation = span_text(s->text, q->span);
	size_t from = (size_t)span_end(q->span);

	text_next(s->text, &from); /* the closing mark */
	if (byte_at(s->text, from) == ',')
		from++;
	else if (!str_ends(quotation, STR_OF(",")))
		return false;
	at -= text_ending_at(s->text, at) == '(';
	return from < at && at - from <= ATTRIBUTION_BYTES_MAX &&
	       quotation_has_enough_words(quotation) &&
	       quotation_is_attribution(text_trim(between(s, from, at)));
}

/* Reads the bracket that opens at @at and whose content begins at @from. Returns where to go on. */
static size_t read_bracket(struct search *s, size_t at, size_t from, struct str closer)
{
	const size_t limit = between(s, 0, from + BRACKET_BYTES_MAX).n;
	const size_t to = find(s, closer, from, limit), end = to + closer.n;
	const struct str content = text_trim(between(s, from, to));

	if (to == limit || str_has(content, "[") || str_has_any(content, "\n\"`"))
		return from;
	if (byte_at(s->text, end) == '(') /* a link */
		return find(s, STR_OF(")"), end, paragraph_end(s, end));

	const int32_t before = text_ending_at(s->text, at);
	const bool is_subscript =
		text_is_spaced(before) || before == ')' || (before == ']' && at != s->citation_end);

	s->bracket = span_between((int64_t)at, (int64_t)end);
	mark_cited(s, content, content);
	if (!exists(s, content) && !check_content(s, content, !is_subscript && !s->closers))
		return end;

	struct quoted *last =
		s->quoted.n ? (struct quoted *)(s->quoted.p + s->quoted.n) - 1 : nullptr;

	if (last && (quotation_has_enough_words(s->quotation) || is_attributed(s, last, at)))
		last->bracket_at = (int64_t)at;
	return s->citation_end = read_pages_after(s, end);
}

/* Whether the parenthesis whose content begins at @from is like "(S1, p. 4)". A model that was told
 * no form often cites that way. Without a page, an id in parentheses may be anything. */
static bool cites_in_parentheses(const struct search *s, size_t from)
{
	struct str rest = str_cut(between(s, from, s->text.n), PARENTHESIS_BYTES_MAX), content, id;
	struct page_list pages;

	return str_part(&rest, ")", &content) && rest.p && next_part(&content, ", ", &id) &&
	       !str_only(id, "0123456789") && is_in_series(s, id) && find_pages(s, content, &pages);
}

/* ---- the check ---- */

/* Whether a paragraph that is indented like code, and is not part of a list, begins at @at. */
static bool is_indented_code(const struct search *s, size_t at)
{
	const struct str rest = between(s, at, s->text.n);

	return str_starts(rest, "\n\n    ") &&
	       !text_is_among(text_at(rest, strlen("\n\n    ")), "-*>`123456789");
}

static void read_text(struct search *s)
{
	for (size_t at = 0, next = 0; at < s->text.n && s->out->n_span < CHECK_SPANS_MAX;
	     at = next) {
		const int32_t c = text_next(s->text, &next);
		const size_t end = next;

		if (s->is_next_only && (c == '\n' || (s->cited && !text_is_among(c, " ,;[［【"))))
			return;
		if (c == '`')
			next = read_code(s, at);
		else if (c == '[' || c == U'［')
			next = read_bracket(s, at, next, c == '[' ? STR_OF("]") : STR_OF("］"));
		else if (c == U'【')
			next = read_bracket(s, at, next, STR_OF("】"));
		else if (c == '(' && cites_in_parentheses(s, next))
			next = read_bracket(s, at, next, STR_OF(")"));
		else if (c == '\n' && is_indented_code(s, at))
			next = paragraph_end(s, next);
		read_character(s, c, at, end);
	}
}

static struct citations placed(struct arena *a, struct str text, struct buf *listed)
{
	const int n = (int)(listed->n / sizeof(struct citation));
	struct citation *item = (void *)arena_take(a, listed).p;

	if (n)
		citations_place(a, text, item, n);
	return (struct citations){text, item, n};
}

/* Returns a copy of @text in which a sentence that was wrapped is on one line again. */
static struct str unwrapped(struct arena *a, struct str text)
{
	const struct str copy = arena_str(a, text);

	for (size_t at = 1; at < text.n; at++) {
		size_t next = at + 1;

		if (text.p[at] != '\n' || text.p[at - 1] == '\n')
			continue;
		while (text_at(text, next) == ' ')
			next++;
		if (text_is_lower(text_at(text, next)))
			((char *)copy.p)[at] = ' ';
	}
	return copy;
}

void prose_read(struct prose *p, bool checks_code)
{
	struct buf listed = BUF(INT32_MAX); /* the size of the text is the real limit */
	struct search s = {
		p->scratch,	  checks_code,	     p->evidence->spec,	       p->checked,
		p->checked->text, .listed = &listed, .quoted = BUF(INT32_MAX), .out = p->out,
		.prose = p};

	index_ids(&s);
	read_text(&s);
	p->citations = placed(p->scratch, unwrapped(p->scratch, s.text), &listed);
	p->is_settled = (bool *)check_find_code(p->scratch, p->checked);
	p->n_quoted = s.quoted.n / sizeof(struct quoted);
	p->quoted = (void *)arena_take(p->scratch, &s.quoted).p;
	p->has_wrong_source |= s.ids.list.n > 0;
	result_fail_quoting(p->scratch, p->out, MSG_unknown_source, &s.ids);
}

/* Reads a text without checking it, and returns the sources that it cites. */
static source_set read_silently(struct search s)
{
	s.scratch = arena_new();
	s.out = &(struct check_result){0};
	s.is_silent = true;
	index_ids(&s);
	read_text(&s);
	arena_free(s.scratch);
	return s.cited;
}

source_set citations_find(struct str text, const struct source *source, int n, bool is_next_only)
{
	const struct job_spec spec = {.sources = source, .n_source = n};

	return read_silently(
		(struct search){.spec = &spec, .text = text, .is_next_only = is_next_only});
}

struct citations citations_list(struct arena *a, struct str text, const struct job_spec *spec)
{
	struct buf all = BUF(LISTED_MAX * sizeof(struct citation));

	if (spec->n_source)
		read_silently((struct search){.spec = spec, .text = text, .listed = &all});
	return placed(a, text, &all);
}

struct citation_reader {
	struct search search;
};

struct citation_reader *citation_reader_new(struct arena *a, const struct job_spec *spec)
{
	struct citation_reader *reader = arena_alloc(a, sizeof(*reader));

	reader->search = (struct search){.scratch = a, .spec = spec, .is_silent = true};
	index_ids(&reader->search);
	return reader;
}

bool citation_reader_accepts(struct citation_reader *reader, struct str content)
{
	struct search *s = &reader->search;

	s->text = text_trim(content);
	return content.n < BRACKET_BYTES_MAX &&
	       (exists(s, s->text) || check_content(s, s->text, true));
}
