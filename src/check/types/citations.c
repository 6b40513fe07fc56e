/*
 * check/types/citations.c - the `citations` check: cited sources must exist, and quotations must be
 * in the job.
 *
 * One pass over the text finds code, brackets, quotation marks and block quotes. All of them have
 * other uses too, so each function below first rules those out. Whether a source supports the
 * sentence that cites it is left to the critic.
 */
#include "check/text/quotation.h"
#include "check/types.h"

#include "base/array.h"
#include "base/text.h"

#include <ctype.h>

enum { BYTE_WORK = 60, SEARCH_WORK = 4, ID_WORK = 30 };
enum { BRACKET_BYTES_MAX = 600, ATTRIBUTION_BYTES_MAX = 80 };
enum { QUOTATION_WORDS_MIN = 3, UNSPACED_LETTERS_PER_WORD = 4 };

struct citations {
	bool code; /* code spans and code blocks are quotations */
};

struct findings {
	struct span span[CHECK_SPANS_MAX];
	int n;
};

struct search {
	struct arena *scratch;
	const struct citations *args;
	const struct job_spec *spec;
	struct evidence *evidence;
	struct str text;
	int64_t work, work_max;

	size_t paragraph_end; /* cached by paragraph_end() */
	size_t quotation_end; /* where the latest quotation marks close */
	size_t citation_end;  /* where the latest citation ends */
	size_t alert_end;     /* where the latest "> [!NOTE]" block ends */
	struct findings ids, quotations;
};

static struct str between(const struct search *s, size_t from, size_t to)
{
	return str_sub(s->text, from, to - from);
}

/* Returns the offset of the first @sign from @from to @to, or else @to. */
static size_t find(struct search *s, struct str sign, size_t from, size_t to)
{
	const int64_t found = str_find(between(s, 0, to), sign, from);
	const size_t at = found < 0 ? to : (size_t)found;

	s->work += at > from ? SEARCH_WORK * (int64_t)(at - from) : 0;
	return at;
}

/* @at must not be in an earlier paragraph than in the previous call. */
static size_t paragraph_end(struct search *s, size_t at)
{
	if (at > s->paragraph_end)
		s->paragraph_end = find(s, STR_OF("\n\n"), at, s->text.n);
	return s->paragraph_end;
}

static void report(struct search *s, struct findings *findings, struct str part)
{
	if (findings->n < CHECK_SPANS_MAX)
		findings->span[findings->n++] = span_of(s->text, part);
}

/* ---- source ids ---- */

static bool is_number(struct str text)
{
	return str_only(text, "0123456789");
}

/* Whether the two differ only in case and in their numbers, like S1 and s99. */
static bool is_same_series(struct str a, struct str b)
{
	size_t i = 0, k = 0;

	while (i < a.n && k < b.n) {
		if (isdigit(byte_at(a, i)) && isdigit(byte_at(b, k))) {
			while (isdigit(byte_at(a, i)))
				i++;
			while (isdigit(byte_at(b, k)))
				k++;
		} else if (tolower(byte_at(a, i++)) != tolower(byte_at(b, k++))) {
			return false;
		}
	}
	return i == a.n && k == b.n;
}

enum id_match { ID_UNRELATED, ID_IN_SERIES, ID_EXISTS };

static enum id_match match_id(struct search *s, struct str id)
{
	enum id_match match = ID_UNRELATED;

	s->work += (ID_WORK + (int64_t)id.n) * s->spec->n_source;
	if (str_row(id, s->spec->sources, s->spec->n_source))
		return ID_EXISTS;
	for (int i = 0; i < s->spec->n_source; i++)
		if (is_same_series(id, s->spec->sources[i].id))
			match = ID_IN_SERIES;
	return match;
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
		const bool is_whole = match_id(s, item) != ID_UNRELATED;

		for (struct str id; next_part(&item, is_whole ? "" : " :^-–", &id);) {
			const enum id_match match = match_id(s, id);

			if (match == ID_UNRELATED || (is_number(id) && !(is_whole && stands_alone)))
				continue;
			has_id = true;
			if (match != ID_EXISTS)
				report(s, &s->ids, id);
		}
	}
	return has_id;
}

/* If the ids are names rather than a numbered series, an invented one can be any word. Such a word
 * counts as a citation where citations go: before the end of a clause or of a table cell. */
static bool is_cited_name(const struct search *s, struct str name, size_t end)
{
	const int32_t next = text_at(s->text, end + (byte_at(s->text, end) == ' '));
	bool has_names = s->spec->n_source == 0;

	for (int i = 0; i < s->spec->n_source; i++)
		has_names |= !str_has_any(s->spec->sources[i].id, "0123456789");
	return has_names && name.n > 1 && isalpha(byte_at(name, 0)) && !str_has_any(name, " ,;(") &&
	       !str_is(name, "sic") &&
	       (next < 0 || text_is_stop(next) || text_is_among(next, ",;|\n"));
}

/* Reads the bracket that opens at @at and whose content begins at @from. Returns where to go on. */
static size_t read_bracket(struct search *s, size_t at, size_t from, struct str closer)
{
	const size_t limit = between(s, 0, from + BRACKET_BYTES_MAX).n;
	const size_t to = find(s, closer, from, limit), end = to + closer.n;
	const struct str content = text_trim(between(s, from, to));

	if (to == limit || str_has_any(content, "[\n\"`"))
		return from;
	if (byte_at(s->text, end) == '(') /* a link */
		return find(s, STR_OF(")"), end, paragraph_end(s, end));

	const int32_t before = text_ending_at(s->text, at);
	const bool is_subscript =
		text_is_spaced(before) || before == ')' || (before == ']' && at != s->citation_end);
	const bool stands_alone = !is_subscript && at >= s->quotation_end;

	if (match_id(s, content) == ID_EXISTS || check_ids(s, content, stands_alone))
		s->citation_end = end;
	else if (stands_alone && is_cited_name(s, content, end))
		report(s, &s->ids, content);
	return end;
}

/* ---- quotations ---- */

static void check_quotation(struct search *s, struct str quotation, enum quotation_kind kind)
{
	if (!quotation_is_in(s->scratch, s->evidence, quotation, kind, &s->work, s->work_max))
		report(s, &s->quotations, text_trim(quotation));
}

/* Fewer words in quotation marks are usually a term or a scare quote. */
static bool has_enough_words(struct str text)
{
	int n_words = 0, n_unspaced = 0;
	bool in_word = false;
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;) {
		n_words += text_is_spaced(c) && !in_word;
		n_unspaced += text_is_word(c) && !text_is_spaced(c) && c != '_';
		in_word = text_is_spaced(c) || (in_word && !text_is_space(c));
	}
	return n_words + n_unspaced / UNSPACED_LETTERS_PER_WORD >= QUOTATION_WORDS_MIN;
}

static bool is_heading(struct search *s, struct str title)
{
	const struct str line = arena_printf(s->scratch, "# %.*s\n", STR_ARG(title));

	return str_find(s->text, line, 0) >= 0;
}

static void check_prose(struct search *s, struct str quotation)
{
	s->work += (int64_t)s->text.n / SEARCH_WORK;
	if (has_enough_words(quotation) && !is_heading(s, quotation))
		check_quotation(s, quotation, QUOTATION_PROSE);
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

/* Returns the marks that can close a quotation that @c opens, or NULL. */
static const char *closers_of(int32_t c)
{
	static const char *const marks[][2] = {{"\"“”", "\"”"}, {"„", "“”\""}, {"'‘", "'’"},
					       {"«", "»"},	{"»", "«"},    {"「", "」"},
					       {"『", "』"}};

	if (c < 0x80 && c != '"' && c != '\'')
		return NULL;
	for (size_t i = 0; i < ARRAY_LEN(marks); i++)
		if (text_is_among(c, marks[i][0]))
			return marks[i][1];
	return NULL;
}

/* Reads the quotation that the mark from @at to @from may open. Marks that touch a word on the
 * wrong side are apostrophes or inch signs. */
static void read_quotation(struct search *s, size_t at, size_t from)
{
	const int32_t mark = text_at(s->text, at), before = text_ending_at(s->text, at);
	const int32_t first = text_at(s->text, from);
	const bool is_single = text_is_among(mark, "'‘");

	if (at < s->quotation_end || (text_is_spaced(before) && !text_is_wide(mark)) ||
	    (text_is_space(first) && mark != U'«') ||
	    (is_single && (!text_is_word(first) || text_is_digit(first))))
		return;

	const struct str paragraph = between(s, 0, paragraph_end(s, from));
	const char *closers = closers_of(mark);
	size_t to, end = from;
	int32_t c;

	do {
		to = end;
		c = text_next(paragraph, &end);
		s->work += BYTE_WORK;
	} while (c >= 0 && (!text_is_among(c, closers) ||
			    (is_single && text_is_spaced(text_at(paragraph, end)))));
	if (c < 0)
		return;
	s->quotation_end = end;

	const struct str quotation = between(s, from, to);
	const bool is_string_literal =
		before == '=' || (before == '(' && text_is_spaced(text_ending_at(s->text, at - 1)));

	if (is_string_literal)
		return;
	if (has_enough_words(quotation))
		check_prose(s, quotation);
	else if (str_has_any(quotation, "(["))
		check_code(s, quotation);
}

/* Returns the line without a short attribution at its end, as in "... — the board". */
static struct str without_attribution(struct str line)
{
	static const char *const signs[] = {"—", " – ", " -- ", " ("};
	const size_t from = line.n > ATTRIBUTION_BYTES_MAX ? line.n - ATTRIBUTION_BYTES_MAX : 0;

	for (size_t i = 0; i < ARRAY_LEN(signs); i++) {
		const int64_t at = str_find(line, str_c(signs[i]), from);

		if (at >= 0)
			line.n = (size_t)at;
	}
	return line;
}

/* Reads the line after a ">". Block quotes are also used for callouts, which begin with "[!NOTE]"
 * or a bold label. A line that begins with a quotation mark is left to read_quotation(). */
static void read_block_quote(struct search *s, size_t from)
{
	const struct str line = text_trim(between(s, from, find(s, STR_OF("\n"), from, s->text.n)));

	if (str_starts(line, "[!") || str_starts(line, "**"))
		s->alert_end = paragraph_end(s, from);
	if (from >= s->alert_end && from >= s->quotation_end && !closers_of(text_at(line, 0)))
		check_prose(s, without_attribution(line));
}

/* Reads the code span or fenced block that begins at @at, and returns where to go on. */
static size_t read_code(struct search *s, size_t at)
{
	size_t from = at;

	while (byte_at(s->text, from) == '`')
		from++;

	const struct str fence = between(s, at, from);
	const bool is_block = fence.n >= strlen("```");
	const size_t limit = is_block ? s->text.n : paragraph_end(s, from);
	const size_t to = find(s, fence, from, limit), line_end = find(s, STR_OF("\n"), from, to);

	if (to == limit)
		return from;
	if (!is_block || line_end == to)
		check_code(s, between(s, from, to));
	else if (!str_is(text_trim(between(s, from, line_end)), "suggestion"))
		check_code(s, between(s, line_end, to));
	return to + fence.n;
}

/* Whether a paragraph that is indented like code, and is not part of a list, begins at @at. */
static bool is_indented_code(const struct search *s, size_t at)
{
	const struct str rest = between(s, at, s->text.n);

	return str_starts(rest, "\n\n    ") &&
	       !text_is_among(text_at(rest, strlen("\n\n    ")), "-*>`123456789");
}

/* ---- the check ---- */

static void read_text(struct search *s)
{
	bool at_line_start = true;

	for (size_t at = 0, next = 0; at < s->text.n && s->work <= s->work_max; at = next) {
		const int32_t c = text_next(s->text, &next);

		if (c == '`')
			next = read_code(s, at);
		else if (c == '[' || c == U'［')
			next = read_bracket(s, at, next, c == '[' ? STR_OF("]") : STR_OF("］"));
		else if (c == U'【')
			next = read_bracket(s, at, next, STR_OF("】"));
		else if (c == '\n' && is_indented_code(s, at))
			next = paragraph_end(s, next);
		else if (c == '>' && at_line_start)
			read_block_quote(s, next);
		else if (closers_of(c))
			read_quotation(s, at, next);
		at_line_start = c == '\n' || (at_line_start && c == ' ');
	}
}

static void say(struct buf *out, const struct search *s, bool japanese)
{
	static const char *const labels[][N_LANGUAGES] = {
		{"No source has the id ", "存在しない資料IDです: "},
		{"No source contains the quotation ", "資料にない引用です: "}};
	const struct findings *findings[] = {&s->ids, &s->quotations};

	for (size_t i = 0; i < ARRAY_LEN(labels); i++) {
		if (findings[i]->n == 0)
			continue;
		buf_puts(out, out->n && !japanese ? " " : "");
		buf_puts(out, labels[i][japanese]);
		quote_spans(out, s->text, findings[i]->span, findings[i]->n, japanese);
		buf_puts(out, japanese ? "。" : ".");
	}
}

static void run_citations(struct arena *scratch, const void *args, const struct job_spec *spec,
			  struct checked *checked, struct check_result *out)
{
	struct search s = {scratch,	  args,
			   spec,	  check_evidence(checked, spec),
			   checked->text, .work_max = check_work_max(checked) - checked->work};
	struct str said[N_LANGUAGES];

	read_text(&s);
	if (!check_charge_spent(checked, s.work, out))
		return;
	if (s.ids.n + s.quotations.n == 0)
		return;
	for (int i = 0; i < s.ids.n; i++)
		result_add_span(scratch, out, s.ids.span[i]);
	for (int i = 0; i < s.quotations.n; i++)
		result_add_span(scratch, out, s.quotations.span[i]);
	for (int language = 0; language < N_LANGUAGES; language++) {
		struct buf message = BUF(CHECK_DETAIL_BYTES_MAX * CHECK_SPANS_MAX);

		say(&message, &s, language == LANG_JA);
		said[language] = arena_take(scratch, &message);
	}
	result_fail(out, said[LANG_EN].p);
	result_for_reader(out, said[LANG_EN].p, said[LANG_JA].p);
}

static void phrase_citations(const void *args, const struct job_spec *spec, bool japanese,
			     struct buf *out)
{
	const struct citations *citations = args;

	buf_puts(out,
		 japanese ? "資料IDは実在するものだけを書くこと。かぎ括弧、引用符、引用ブロックは、"
			    "資料から翻訳せずそのまま写した語句だけに使うこと。"
			  : "Cite only source ids that exist. Use quotation marks and block "
			    "quotes only for words copied exactly from a source, untranslated.");
	if (citations->code)
		buf_puts(out,
			 japanese
				 ? "バッククォートも同様。提案するコードや入力例は、"
				   "```suggestion で始まるコードブロックに書くこと。"
				 : " The same goes for backticks. Put code that you propose, and "
				   "example input, in a code block that opens with ```suggestion.");
}

static const struct field_row citations_rows[] = {
	{"code", &as_bool,
	 "Also treat code spans and code blocks as quotations, except for plain names and "
	 "`suggestion` blocks.",
	 MEMBER(struct citations, code), .fallback = "false"},
	{0},
};

const struct check_type check_type_citations = {
	.name = "citations",
	.about = "Requires every source id cited in brackets to exist, and every quotation of "
		 "three or more words to be in a source or elsewhere in the job.",
	.arg = citations_rows,
	DEFAULTS(struct citations, .code = false),
	.byte_work = BYTE_WORK,
	.run = run_citations,
	.phrase = phrase_citations,
	.needs_data = true,
	.remedy = {"Copy the id or the quotation from a source. Remove it if no source has it, "
		   "and do not mark your own words or code as a quotation.",
		   "資料IDや引用は資料から写してください。資料になければ削除し、"
		   "自分の言葉やコードを引用の形にしないでください。"},
};
