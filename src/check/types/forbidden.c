/*
 * check/types/forbidden.c - the `forbidden` check: rejects terms, and values that must stay hidden.
 *
 * A term counts as a whole word, also if look-alike letters disguise it. A variable's value counts
 * in the same way, unless it is an everyday word such as "new", which counts only as a label.
 */
#include "terms.h"

#include "base/array.h"
#include "base/locale.h"
#include "base/text.h"
#include "check/text/look_alike.h"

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
enum { N_LABELS = ARRAY_LEN(labels) };

struct forbidden {
	struct terms terms; /* first, so that the arguments can be read as a struct terms */
	/* Compiled only if there are variables. */
	const struct regex *everyday, *label_start[N_LABELS], *label_end[N_LABELS];
};

static void prepare_forbidden(struct field_reader *r, const struct node *spec, void *args)
{
	struct forbidden *forbidden = args;

	terms_prepare(r, spec, &forbidden->terms, "terms");
	if (forbidden->terms.variable.n == 0)
		return;
	forbidden->everyday = regex_builtin(r->a, everyday);
	for (int i = 0; i < N_LABELS; i++) {
		forbidden->label_start[i] = regex_builtin(r->a, labels[i].start);
		forbidden->label_end[i] = regex_builtin(r->a, labels[i].end);
	}
}

/* ---- the search ---- */

static bool matches(const struct term_search *s, const struct regex *regex, size_t at)
{
	return check_match(s->checked, regex, s->text, at, s->out) >= 0;
}

static bool is_label(const struct term_search *s, size_t at, size_t end)
{
	const struct forbidden *forbidden = s->args;

	if (!term_is_whole_word(s, at, end))
		return false;
	for (int i = 0; i < N_LABELS; i++)
		if (matches(s, forbidden->label_start[i], at) &&
		    matches(s, forbidden->label_end[i], end))
			return true;
	return false;
}

/* Returns the span that begins first. An empty span stands for none. */
static struct span earlier(struct span x, struct span y)
{
	return x.n == 0 || (y.n > 0 && y.at < x.at) ? y : x;
}

/* Returns the first occurrence of @term that counts, plain or disguised, or an empty span. */
static struct span find_forbidden(const struct term_search *s, struct str term,
				  occurrence_test *counts)
{
	const int64_t at = term_find(s, term, counts);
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
static struct span find_secret(const struct term_search *s, struct str value)
{
	const struct forbidden *forbidden = s->args;
	struct span first = {0, 0};
	struct str term;

	if (!check_fold(s->scratch, s->checked, text_trim(value), &term, s->out) || term.n == 0)
		return first;
	const bool is_everyday = check_match(s->checked, forbidden->everyday, term, 0, s->out) >= 0;
	/* "churn risk" and "churn-risk" also reveal "churn_risk". */
	const struct str spellings[] = {term, with_joiner(s->scratch, term, ' '),
					with_joiner(s->scratch, term, '-')};

	for (size_t i = 0; i < ARRAY_LEN(spellings); i++)
		first = earlier(first, find_forbidden(s, spellings[i],
						      is_everyday ? is_label : term_is_whole_word));
	return first;
}

static void run_forbidden(struct arena *scratch, const void *args, const struct job_spec *spec,
			  struct checked *checked, struct check_result *out)
{
	if (!check_folded(checked, out) || !look_alikes_index(checked, spec, out))
		return;

	const struct terms *terms = args;
	const struct term_search s = {scratch, args, checked, checked->folded, out};
	struct buf found = BUF(TERM_LIST_BYTES_MAX);
	/* Report the earliest span, because check_find_spans() resumes the search after it. */
	struct span first = {0, 0};

	for (int i = 0; i < terms->term.n; i++) {
		const struct span span =
			find_forbidden(&s, terms->folded.text[i], term_is_whole_word);

		if (span.n == 0)
			continue;
		first = earlier(first, span);
		quote_term(&found, terms->term.text[i], found.n ? ", " : "found: ");
	}
	for (int i = 0; i < terms->variable.n; i++) {
		const struct str name = terms->variable.text[i];

		for (const struct variable *v = NULL; (v = term_next_value(&s, spec, name, v));) {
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

static const struct field_row forbidden_rows[] = {
	{"terms", &as_text, "Terms that must not appear.", TEXTS(struct terms, term)},
	{"variables", &as_text, "Variables whose values must not appear.",
	 TEXTS(struct terms, variable)},
	{0},
};

const struct check_type check_type_forbidden = {
	.name = "forbidden",
	.about = "Rejects the listed terms, ignoring case, character width, invisible "
		 "characters and look-alike letters. Latin, Greek and Cyrillic terms match "
		 "only as whole words.",
	.arg = forbidden_rows,
	DEFAULTS(struct forbidden, .everyday = NULL),
	.prepare = prepare_forbidden,
	.run = run_forbidden,
	.phrase = phrase_forbidden,
	.rule = rule_forbidden,
	.variable = terms_variable,
	.prohibits = "a forbidden term",
	.failure_message = {"These words are not allowed", "使えない語句があります"},
};
