/*
 * check/types/terms.c - the `must_include` and `forbidden` checks: required and banned terms.
 *
 * A term is either listed in the check or is the value of a job variable. Terms and text are
 * compared after text_fold(), so case, width and invisible characters are ignored. A required
 * variable may also be written in another way; see figure/mention.h.
 */
#include "check/types.h"

#include "base/locale.h"
#include "base/text.h"
#include "check/figure/known.h"
#include "check/figure/mention.h"
#include "check/text/look_alike.h"

/* Large enough for the terms of any job. check_run() truncates the detail. */
enum { DETAIL_BYTES_MAX = 4 << 20 };
enum { WALK_WORK = 7, CLOSE_WORK = 16 }; /* for each byte of the text */

/* These words are common in ordinary emails, so they reveal a value only when used as a label. */
static const char everyday[] =
	"(?:new|continuing|existing|returning|current|active|regular|loyal|standard|trial|free|paid"
	"|business|other|high|medium|low|yes|no|true|false"
	"|新規|継続|既存|通常|一般|法人|個人|.)$";

/* A word is a label if both patterns of a row match: one at its start, the other at its end. */
static const struct label {
	const char *start, *end;
} labels[] = {
	{"(?<=[\"'“‘「『(\\[【])", "[\"'”’」』)\\]】]"},
	{"(?<=segment |segment: |segment is |status: |category |category: )", ""},
	{"(?<=classified as |marked as |flagged as |tagged as |you as )", ""},
	{"(?<=セグメント[:は]|区分[:は])", ""},
	{"", " segment| customer segment|セグメント|区分|に分類"},
	{"[[:ascii:]]", "[ぁ-鿿]"}, /* a Latin word in Japanese text */
};
enum { N_LABELS = sizeof(labels) / sizeof(*labels) };

struct terms {
	struct texts term;
	struct texts folded;   /* the same terms after text_fold() */
	struct texts variable; /* names; their values are terms too */

	/* Only for `forbidden`, and only if it has variables. */
	const struct regex *everyday, *label_start[N_LABELS], *label_end[N_LABELS];
};

struct search {
	struct arena *scratch;
	const struct terms *terms;
	struct checked *checked;
	struct str text; /* a folded form of the checked text */
	struct check_result *out;
};

/* @key names the list of terms. */
static void settle_terms(struct field_reader *r, const struct node *spec, struct terms *terms,
			 const char *key)
{
	if (terms->term.n + terms->variable.n == 0)
		field_reject(r, spec, NULL, "set %s, variables or both", key);
	terms->folded = texts_fold(r, node_get(spec, str_c(key)), terms->term);
}

static void settle_must_include(struct field_reader *r, const struct node *spec, void *args)
{
	settle_terms(r, spec, args, "values");
}

static void settle_forbidden(struct field_reader *r, const struct node *spec, void *args)
{
	struct terms *terms = args;

	settle_terms(r, spec, terms, "terms");
	if (terms->variable.n == 0)
		return;
	terms->everyday = regex_builtin(r->a, everyday);
	for (int i = 0; i < N_LABELS; i++) {
		terms->label_start[i] = regex_builtin(r->a, labels[i].start);
		terms->label_end[i] = regex_builtin(r->a, labels[i].end);
	}
}

/* ---- match conditions ---- */

/* The letters and accents of Latin, Greek and Cyrillic, as they are after folding. */
static bool is_letter(int32_t c)
{
	return text_is_spaced(c) && !text_is_digit(c) &&
	       text_script(c) & (SCRIPT_LATIN | SCRIPT_GREEK | SCRIPT_CYRILLIC | SCRIPT_COMMON);
}

static bool is_letter_or_digit(int32_t c)
{
	return text_is_digit(c) || is_letter(c);
}

/* Whether bytes [at, end) are not part of a longer run of characters that @joins accepts. */
static bool stands_alone(struct str text, size_t at, size_t end, bool (*joins)(int32_t))
{
	return !(joins(text_ending_at(text, at)) && joins(text_at(text, at))) &&
	       !(joins(text_ending_at(text, end)) && joins(text_at(text, end)));
}

static bool matches(const struct search *s, const struct regex *regex, size_t at)
{
	return check_match(s->checked, regex, s->text, at, s->out) >= 0;
}

/* Whether an occurrence of a term at bytes [at, end) counts. */
typedef bool occurrence_test(const struct search *, size_t at, size_t end);

static bool is_whole_word(const struct search *s, size_t at, size_t end)
{
	return stands_alone(s->text, at, end, is_letter_or_digit);
}

/* An adjacent digit changes the number: 42 does not match in 00042, nor 30 in 300. */
static bool is_whole_number(const struct search *s, size_t at, size_t end)
{
	return stands_alone(s->text, at, end, text_is_digit);
}

/* "Pro" does not match in "product", but 10 matches in "10am". */
static bool is_whole_value(const struct search *s, size_t at, size_t end)
{
	return is_whole_number(s, at, end) && stands_alone(s->text, at, end, is_letter);
}

static bool is_label(const struct search *s, size_t at, size_t end)
{
	if (!is_whole_word(s, at, end))
		return false;
	for (int i = 0; i < N_LABELS; i++)
		if (matches(s, s->terms->label_start[i], at) &&
		    matches(s, s->terms->label_end[i], end))
			return true;
	return false;
}

/* ---- the search ---- */

/* The Knuth-Morris-Pratt failure table. Entry i is the length of the longest proper prefix of @term
 * that is also a suffix of its first i + 1 bytes. */
static const size_t *borders(struct arena *scratch, struct str term)
{
	size_t *border = arena_array(scratch, size_t, term.n);

	for (size_t i = 1, n = 0; i < term.n; i++) {
		while (n > 0 && term.p[i] != term.p[n])
			n = border[n - 1];
		n += term.p[i] == term.p[n];
		border[i] = n;
	}
	return border;
}

enum { NOWHERE = -1, UNDECIDED = -2 /* the work budget is exhausted, so the check fails */ };

/* Returns the offset of the first occurrence of @term that counts, or NOWHERE or UNDECIDED. */
static int64_t find(const struct search *s, struct str term, occurrence_test *counts)
{
	const struct str text = s->text;

	if (!check_charge(s->checked, (int64_t)text.n, s->out))
		return UNDECIDED;
	const int64_t first = str_find(text, term, 0);

	if (first < 0)
		return NOWHERE;
	if (counts(s, (size_t)first, (size_t)first + term.n))
		return first;

	/* Occurrences can overlap, so restarting the search at each would take quadratic time. */
	if (!check_charge(s->checked, WALK_WORK * (int64_t)text.n, s->out))
		return UNDECIDED;
	const size_t *border = borders(s->scratch, term);

	for (size_t i = (size_t)first, n = 0; i < text.n; i++) {
		while (n > 0 && text.p[i] != term.p[n])
			n = border[n - 1];
		n += text.p[i] == term.p[n];
		if (n < term.n)
			continue;
		if (counts(s, i + 1 - n, i + 1))
			return (int64_t)(i + 1 - n);
		n = border[n - 1];
	}
	return s->out->status != CHECK_FAILED ? NOWHERE : UNDECIDED;
}

/* Returns the next value under @name that is not blank, or NULL at the end of them or of the
 * budget. Each is charged for, since a job can list a huge variable many times. */
static const struct variable *next_value(const struct search *s, const struct job_spec *spec,
					 struct str name, const struct variable *v)
{
	if (!v && !check_charge(s->checked, spec->n_variable * (int64_t)name.n, s->out))
		return NULL;
	while ((v = job_spec_next_leaf(spec, name, v)) &&
	       check_charge(s->checked, WALK_WORK * (int64_t)v->value.n, s->out))
		if (str_trim(v->value).n > 0)
			return v;
	return NULL;
}

/* ---- must_include ---- */

/* Builds checked->closed, where 山田 太郎 becomes 山田太郎. Returns false if over budget. */
static bool close_text(struct checked *checked, struct check_result *out)
{
	if (checked->closed.p)
		return true;
	if (!check_folded(checked, out) ||
	    !check_charge(checked, CLOSE_WORK * (int64_t)checked->folded.n, out))
		return false;
	checked->closed = text_remove_cjk_spaces(checked->scratch, checked->folded);
	return true;
}

static bool lacks(const struct search *s, struct str folded, occurrence_test *counts)
{
	return find(s, text_remove_cjk_spaces(s->scratch, folded), counts) == NOWHERE;
}

static bool lacks_verbatim(const struct search *s, struct str value)
{
	struct str folded;

	return check_fold(s->scratch, s->checked, value, &folded, s->out) &&
	       lacks(s, text_trim(folded), is_whole_value);
}

/* Most strings are there verbatim, so *text is only made when it is needed. */
static enum mention find_value(const struct search *s, const struct job_spec *spec,
			       struct mentions *text, const struct variable *v)
{
	struct checked *checked = s->checked;

	if (!v->exact.p && !lacks_verbatim(s, v->value))
		return MENTIONED;
	if (!text->scanner.arena)
		*text = mentions_of(s->scratch, known_vocabulary(check_evidence(checked, spec)),
				    checked->text, 0);
	text->work_max = check_work_max(checked) - checked->work;

	const enum mention mention = mention_of(text, v);
	const bool is_decided = check_charge_spent(checked, text->work, s->out);

	text->work = 0;
	if (!is_decided)
		return MENTIONED; /* the check has failed already */
	if (mention != ONLY_VERBATIM)
		return mention;
	return !v->exact.p || lacks_verbatim(s, v->value) ? NOT_MENTIONED : MENTIONED;
}

static void run_must_include(struct arena *scratch, const void *args, const struct job_spec *spec,
			     struct checked *checked, struct check_result *out)
{
	const struct terms *terms = args;
	const bool can_search = close_text(checked, out);
	const struct search s = {scratch, terms, checked, checked->closed, out};
	struct buf missing = BUF(DETAIL_BYTES_MAX), unknown = BUF(DETAIL_BYTES_MAX);
	struct mentions mentions = {0};
	bool is_certain = false;

	for (int i = 0; can_search && i < terms->term.n; i++) {
		if (!lacks(&s, terms->folded.text[i], is_whole_number))
			continue;
		is_certain = true;
		out->distance += PASSAGE_CHARACTERS;
		quote_term(&missing, terms->term.text[i], missing.n ? ", " : "missing: ");
	}
	for (int i = 0; i < terms->variable.n; i++) {
		const struct str name = terms->variable.text[i];
		bool is_given = false;

		for (const struct variable *v = NULL; (v = next_value(&s, spec, name, v));) {
			const enum mention found =
				can_search ? find_value(&s, spec, &mentions, v) : MENTIONED;

			is_given = true;
			is_certain |= found == NOT_MENTIONED;
			if (found == MENTIONED)
				continue;
			out->distance += PASSAGE_CHARACTERS;
			quote_term(&missing, v->value, missing.n ? ", " : "missing: ");
		}
		if (!is_given && out->status != CHECK_FAILED)
			quote_term(&unknown, name,
				   unknown.n ? ", " : "the job gives no value for: ");
	}
	/* A doubt is left to the critic or the reviewer, if there is one. */
	out->unsure = missing.n && !is_certain && !unknown.n && out->status != CHECK_FAILED &&
		      checked->derived != DERIVED_FAILS;
	if (missing.n) {
		const char *items = missing.p + strlen("missing: ");
		const char *field = out->check->field.p;

		out->instruction = spec->language == LANG_JA
					   ? arena_printf(scratch, "%sに %s を入れてください。",
							  field ? field : "文章", items)
					   : arena_printf(scratch, "Mention %s in the %s.", items,
							  field ? field : "text");
		result_for_reader(out,
				  arena_printf(scratch, "%s: %s",
					       out->unsure ? "Possibly missing" : "Missing", items)
					  .p,
				  arena_printf(scratch, "必要な語句が%s: %s",
					       out->unsure ? "ない可能性があります" : "ありません",
					       items)
					  .p);
	}
	if (out->unsure)
		buf_puts(&missing, ", unless the draft writes it in another way");
	if (missing.n && unknown.n)
		buf_puts(&missing, "; ");
	buf_str(&missing, buf_view(&unknown));
	buf_release(&unknown);
	result_take_detail(scratch, &missing, out);
}

/* ---- forbidden ---- */

/* Returns the span that begins first. An empty span stands for none. */
static struct span earlier(struct span x, struct span y)
{
	return x.n == 0 || (y.n > 0 && y.at < x.at) ? y : x;
}

/* Returns the first occurrence of @term that counts, plain or disguised, or an empty span. */
static struct span find_forbidden(const struct search *s, struct str term, occurrence_test *counts)
{
	const int64_t at = find(s, term, counts);
	struct span disguised;
	int64_t cursor = 0;

	do
		disguised = look_alikes_next(s->checked, term, &cursor, s->out);
	while (disguised.n > 0 && !counts(s, (size_t)disguised.at, (size_t)span_end(disguised)));
	return earlier((struct span){at, at < 0 ? 0 : (int64_t)term.n}, disguised);
}

static struct str with_joiner(struct arena *a, struct str term, char joiner)
{
	char *spelling = memcpy(arena_alloc(a, term.n), term.p, term.n);

	for (size_t i = 1; i < term.n; i++)
		if (strchr(" -_", spelling[i]))
			spelling[i] = joiner;
	return (struct str){spelling, term.n};
}

/* Returns the first span that reveals a variable's value, or an empty span. */
static struct span find_secret(const struct search *s, struct str value)
{
	struct span first = {0, 0};
	struct str term;

	if (!check_fold(s->scratch, s->checked, text_trim(value), &term, s->out) || term.n == 0)
		return first;
	const bool is_everyday = check_match(s->checked, s->terms->everyday, term, 0, s->out) >= 0;
	/* "churn risk" and "churn-risk" also reveal "churn_risk". */
	const struct str spellings[] = {term, with_joiner(s->scratch, term, ' '),
					with_joiner(s->scratch, term, '-')};

	for (size_t i = 0; i < sizeof(spellings) / sizeof(*spellings); i++)
		first = earlier(first, find_forbidden(s, spellings[i],
						      is_everyday ? is_label : is_whole_word));
	return first;
}

static void run_forbidden(struct arena *scratch, const void *args, const struct job_spec *spec,
			  struct checked *checked, struct check_result *out)
{
	if (!check_folded(checked, out) || !look_alikes_index(checked, spec, out))
		return;

	const struct terms *terms = args;
	const struct search s = {scratch, terms, checked, checked->folded, out};
	struct buf found = BUF(DETAIL_BYTES_MAX);
	/* Report the earliest span, because check_spans() resumes the search after it. */
	struct span first = {0, 0};

	for (int i = 0; i < terms->term.n; i++) {
		const struct span span = find_forbidden(&s, terms->folded.text[i], is_whole_word);

		if (span.n == 0)
			continue;
		first = earlier(first, span);
		quote_term(&found, terms->term.text[i], found.n ? ", " : "found: ");
	}
	for (int i = 0; i < terms->variable.n; i++) {
		const struct str name = terms->variable.text[i];

		for (const struct variable *v = NULL; (v = next_value(&s, spec, name, v));) {
			const struct span span = find_secret(&s, v->value);

			first = earlier(first, span);
			if (span.n > 0)
				quote_term(&found, v->value, found.n ? ", " : "found: ");
		}
	}
	if (first.n > 0 && result_unfold(checked, &first))
		result_set_span(out, first);
	if (found.n)
		result_instruct(scratch, out, spec, "Reword without %s.",
				"%s を使わずに言い換えてください。", found.p + strlen("found: "));
	result_take_detail(scratch, &found, out);
}

/* ---- for prompts ---- */

static void phrase_must_include(const void *args, const struct job_spec *spec, bool japanese,
				struct buf *out)
{
	const struct terms *terms = args;

	buf_puts(out, japanese ? "次の語句をすべて含めること: " : "Must contain: ");
	quote_list(out, &terms->term, japanese);
	for (int i = 0, n = terms->term.n; i < terms->variable.n; i++) {
		const struct str name = terms->variable.text[i];
		const struct variable *v = job_spec_next_leaf(spec, name, NULL);

		if (!v)
			quote_item(out, name, japanese, n++ == 0);
		for (; v; v = job_spec_next_leaf(spec, name, v)) {
			quote_item(out, v->value, japanese, n++ == 0);
			if (v->type == VARIABLE_NAME)
				buf_puts(out,
					 japanese ? "(姓か名だけでもよい)"
						  : " (or the part of it that a greeting uses)");
			else if (v->type == VARIABLE_DATE || v->type == VARIABLE_DATETIME)
				buf_puts(out, japanese ? "(表記は自由)" : " (in any natural form)");
		}
	}
	buf_puts(out, japanese ? "。" : ".");
}

/* Lists the variables' names rather than their values, so the phrase is the same for every job. */
static void put_forbidden(const struct texts *term, const struct texts *variable, bool japanese,
			  struct buf *out)
{
	if (term->n > 0) {
		buf_puts(out, japanese ? "次の語句を使わないこと: " : "Must not contain: ");
		quote_list(out, term, japanese);
		buf_puts(out, japanese ? "。" : variable->n ? ". " : ".");
	}
	if (variable->n > 0) {
		buf_puts(out, japanese ? "次の事項の値は読み手に見せないこと: "
				       : "Never reveal the value of: ");
		quote_list(out, variable, japanese);
		buf_puts(out, japanese ? "。" : ".");
	}
}

static void phrase_forbidden(const void *args, const struct job_spec *spec, bool japanese,
			     struct buf *out)
{
	const struct terms *terms = args;

	put_forbidden(&terms->term, &terms->variable, japanese, out);
}

/* Whether @term has East Asian letters that the job's language does not use. */
static bool is_foreign(struct str term, const struct job_spec *spec)
{
	unsigned foreign = SCRIPT_HAN | SCRIPT_KANA | SCRIPT_HANGUL;
	int32_t c;

	if (spec->language == LANG_JA)
		foreign = SCRIPT_HANGUL;
	else if (locale_match(STR_OF("zh"), spec->locale) > 0)
		foreign = SCRIPT_KANA | SCRIPT_HANGUL;
	else if (locale_match(STR_OF("ko"), spec->locale) > 0)
		foreign = SCRIPT_HAN | SCRIPT_KANA;
	for (size_t at = 0; (c = text_next(term, &at)) >= 0;)
		if (text_script(c) & foreign)
			return true;
	return false;
}

/* Foreign terms are checked but not listed, because they make small models switch languages. The
 * critic is told only of the variables, whose values a paraphrase can reveal too. */
static void rule_forbidden(const void *args, const struct rule_context *context, struct buf *out)
{
	const struct terms *terms = args;
	struct arena *scratch = arena_new();
	struct str *listed = arena_array(scratch, struct str, terms->term.n + 1);
	int n = 0;

	for (int i = 0; !context->for_critic && i < terms->term.n; i++)
		if (!is_foreign(terms->term.text[i], context->spec))
			listed[n++] = terms->term.text[i];
	put_forbidden(&(struct texts){listed, n}, &terms->variable,
		      context->spec->language == LANG_JA, out);
	arena_free(scratch);
}

static struct str wanted_value(const void *args, int i)
{
	const struct terms *terms = args;

	return i < terms->term.n ? terms->term.text[i] : str_c(NULL);
}

static struct str variable_name(const void *args, int i)
{
	const struct terms *terms = args;

	return i < terms->variable.n ? terms->variable.text[i] : str_c(NULL);
}

static const struct field_row must_include_rows[] = {
	{"values", &as_text, "Strings that must all appear.", TEXTS(struct terms, term)},
	{"variables", &as_text, "Variables whose values must all appear.",
	 TEXTS(struct terms, variable)},
	{0},
};

static const struct field_row forbidden_rows[] = {
	{"terms", &as_text, "Terms that must not appear.", TEXTS(struct terms, term)},
	{"variables", &as_text, "Variables whose values must not appear.",
	 TEXTS(struct terms, variable)},
	{0},
};

const struct check_type check_terms_types[] = {
	{"must_include", 0, run_must_include, phrase_must_include, .arg = must_include_rows,
	 DEFAULTS(struct terms, .term = {0}), .settle = settle_must_include, .quotes_job = true,
	 .wanted = wanted_value, .variable = variable_name, .requires_variables = true,
	 .needs_data = true, .needs_critic_if_unsure = true,
	 .about = "Requires every value to appear, ignoring case and character width, and "
		  "not inside a word (Pro, product). A number, amount, date or time may be "
		  "written in any usual way. For a `name`, one of its words is enough, also "
		  "inflected. A list requires each of its values. The check fails if a "
		  "variable has no value."},
	{"forbidden", 0, run_forbidden, phrase_forbidden, .rule = rule_forbidden,
	 .arg = forbidden_rows, DEFAULTS(struct terms, .term = {0}), .settle = settle_forbidden,
	 .variable = variable_name, .prohibits = "a forbidden term",
	 .failure_message = {"These words are not allowed", "使えない語句があります"},
	 .about = "Rejects the listed terms, ignoring case, character width, invisible "
		  "characters and look-alike letters. Latin, Greek and Cyrillic terms match "
		  "only as whole words."},
	{0},
};
