/*
 * core/check/types/citations.c - the `citations` check: cited sources must exist, and cited
 * quotations must be in the job.
 *
 * Brackets and quotation marks have many other uses, so only the certain cases count: an id that is
 * numbered like those of the job, and a quotation that such an id follows. The rest is left to the
 * critic, as is whether a source supports the sentence that cites it.
 */
#include "core/check/citations.h"

#include "core/check/text/quotation.h"
#include "core/check/types.h"

#include "base/text/text.h"

#include <ctype.h>
#include <stdlib.h>

enum { BRACKET_BYTES_MAX = 600, LISTED_MAX = 5000 };

struct citations_args {
	bool code; /* code spans and code blocks are quotations */
};

struct search {
	struct arena *scratch;
	const struct citations_args *args;
	const struct job_spec *spec;
	struct checked *checked;
	struct str text;
	struct str *id, *series; /* of each source, both sorted; see series_of() */

	size_t paragraph_end; /* cached by paragraph_end() */
	size_t citation_end;  /* where the latest citation ends */
	const char
		*closers; /* the marks that can close the open quotation; NULL if there is none */
	size_t quotation_from; /* where the content of the open quotation begins */
	struct str
		quotation; /* the latest one, while only spaces and punctuation have followed it */

	source_set cited;
	bool is_silent, is_next_only; /* for citations_find() */
	struct buf *listed;	      /* struct citation, for citations_list(); or NULL */
	struct span bracket;	      /* the one that is being read */
	struct check_result *out;
	struct quotes ids, quotations; /* those that the job lacks */
	bool has_unchecked_quotation;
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

static void check_quotation(struct search *s, struct str quotation, enum quotation_kind kind)
{
	if (s->is_silent)
		return;
	struct evidence *evidence = check_evidence(s->checked, s->spec);

	if (!limit_allows_search(s->checked, evidence->search_bytes))
		s->has_unchecked_quotation = true;
	else if (!quotation_is_in(s->scratch, evidence, quotation, kind))
		report(s, &s->quotations, text_trim(quotation));
}

/* Follows the quotation marks. @c is at bytes [at, end). */
static void read_character(struct search *s, int32_t c, size_t at, size_t end)
{
	if (s->closers && text_is_among(c, s->closers)) {
		s->quotation = between(s, s->quotation_from, at);
		s->closers = NULL;
		return;
	}
	if (s->quotation.p && !text_is_among(c, " .,。、*_(（"))
		s->quotation = str_c(NULL);
	if (c == '\n' && text_at(s->text, end) == '\n') {
		s->closers = NULL;
	} else if (!s->closers) {
		s->closers = quotation_closers(s->text, at);
		s->quotation_from = end;
	}
}

/* A name such as `shlex.quote()` refers to code rather than quoting it. */
static void check_code(struct search *s, struct str code)
{
	struct str name = text_trim(code);

	if (str_ends(name, STR_OF("()")))
		name.n -= strlen("()");
	if (s->args->code && str_has_any(name, " \n([=+"))
		check_quotation(s, code, QUOTATION_CODE);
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
	return bsearch(&id, s->id, (size_t)s->spec->n_source, sizeof(id), str_order) != NULL;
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
	       NULL;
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
			has_id = true;
			if (!exists(s, id))
				report(s, &s->ids, id);
			mark_cited(s, is_range && previous.p ? previous : id, id);
			previous = id;
		}
	}
	return has_id;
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
	if (exists(s, content) || check_ids(s, content, !is_subscript && !s->closers)) {
		s->citation_end = end;
		if (quotation_has_enough_words(s->quotation))
			check_quotation(s, s->quotation, QUOTATION_PROSE);
	}
	return end;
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
		else if (c == '\n' && is_indented_code(s, at))
			next = paragraph_end(s, next);
		read_character(s, c, at, end);
	}
}

static void run_citations(struct arena *scratch, const void *args, const struct job_spec *spec,
			  struct checked *checked, struct check_result *out)
{
	struct search s = {scratch, args, spec, checked, checked->text, .out = out};

	index_ids(&s);
	read_text(&s);
	result_fail_quoting(scratch, out, MSG_unknown_source, &s.ids);
	result_fail_quoting(scratch, out, MSG_unknown_quotation, &s.quotations);
	if (out->status != CHECK_FAILED && s.has_unchecked_quotation)
		result_skip(out, MSG_too_many_quotations);
}

/* Reads a text without checking it, and returns the sources that it cites. */
static source_set read_silently(struct search s)
{
	s.scratch = arena_new();
	s.args = &(struct citations_args){0};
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

	const int n = (int)(all.n / sizeof(struct citation));
	struct citation *item = (void *)arena_take(a, &all).p;

	if (n)
		citations_place(a, text, item, n);
	return (struct citations){text, item, n};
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
	return content.n < BRACKET_BYTES_MAX && (exists(s, s->text) || check_ids(s, s->text, true));
}

static struct check_message rule_citations(struct arena *a, const void *args,
					   const struct rule_context *context)
{
	const struct citations_args *citations = args;

	/* A critic that did not know these forms would object to them. */
	return CHECK_MESSAGE(a, MSG_rule_citations, {"code", .number = citations->code},
			     {"for_critic", .number = context->for_critic});
}

static const struct field_row citations_rows[] = {
	{"code", &as_bool,
	 "Also treat code spans and code blocks as quotations, except for plain names and "
	 "`suggestion` blocks.",
	 MEMBER(struct citations_args, code), .fallback = "false"},
	{0},
};

const struct check_type check_type_citations = {
	.name = "citations",
	.about = "Requires every source id cited in brackets to exist, and every quotation of "
		 "three or more words that such an id follows to be in the job.",
	.arg = citations_rows,
	DEFAULTS(struct citations_args, .code = false),
	.run = run_citations,
	.view = VIEW_CODE,
	.rule = rule_citations,
	.needs_data = true,
};
