/*
 * core/check/types/forbidden.c - the `forbidden` check: rejects terms, and values that must stay
 * hidden.
 *
 * A term counts as a whole word, also if look-alike letters disguise it. A variable's value counts
 * in the same way, unless it is an everyday word such as "new", which is left to the critic.
 */
#include "terms.h"

#include "base/locale/locale.h"
#include "base/text/text.h"
#include "core/check/text/look_alike.h"

enum { SECRET_BYTES_MAX = 1000 }; /* the beginning of a longer value is enough to reveal it */

/* These words are common in ordinary emails, so finding one proves nothing. */
static const char *const everyday[] = {"new",	 "continuing", "existing", "returning", "current",
				       "active", "regular",    "loyal",	   "standard",	"trial",
				       "free",	 "paid",       "business", "other",	"high",
				       "medium", "low",	       "yes",	   "no",	"true",
				       "false",	 "新規",       "継続",	   "既存",	"通常",
				       "一般",	 "法人",       "個人",	   nullptr};

static void prepare_forbidden(struct field_reader *r, const struct node *spec, void *args)
{
	terms_prepare(r, spec, args, "terms");
}

/* ---- the search ---- */

struct search {
	struct arena *scratch;
	struct checked *checked;
	struct check_result found; /* only its spans, which are bytes of the folded text */
};

static bool is_full(const struct search *s)
{
	return s->found.n_span == CHECK_SPANS_MAX;
}

/* Adds the spans of @term, plain or disguised, and returns whether it has any. */
static bool find_term(struct search *s, struct str term)
{
	const struct str text = s->checked->folded;
	struct disguise_search disguises = {.checked = s->checked, .term = term};
	bool is_found = false;

	for (int64_t at = 0; !(is_found && is_full(s)) &&
			     (at = term_find(text, term, (size_t)at, term_is_whole_word)) >= 0;
	     at += (int64_t)term.n) {
		result_add_span(s->scratch, &s->found, (struct span){at, (int64_t)term.n});
		is_found = true;
	}
	for (struct span span; !(is_found && is_full(s)) && look_alikes_next(&disguises, &span);) {
		if (!term_is_whole_word(text, (size_t)span.at, (size_t)span_end(span)))
			continue;
		result_add_span(s->scratch, &s->found, span);
		is_found = true;
	}
	return is_found;
}

static struct str with_joiner(struct arena *a, struct str term, char joiner)
{
	char *spelling = memcpy(arena_alloc(a, term.n), term.p, term.n);

	for (size_t i = 1; i < term.n; i++)
		if (strchr(" -_", spelling[i]))
			spelling[i] = joiner;
	return (struct str){spelling, term.n};
}

/* Returns as many whole words of @value as fit into SECRET_BYTES_MAX. */
static struct str beginning_of(struct str value)
{
	const struct str head = str_cut(value, SECRET_BYTES_MAX);
	const char *space = head.n < value.n ? memrchr(head.p, ' ', head.n) : nullptr;

	return space ? str_sub(head, 0, (size_t)(space - head.p)) : head;
}

/* Like find_term(), for a variable's value. "churn risk" and "churn-risk" reveal "churn_risk". */
static bool find_secret(struct search *s, struct str value)
{
	const struct str term = text_fold(s->scratch, beginning_of(text_trim(value)));

	if (text_code_points(term) <= 1 || str_among(term, everyday) >= 0)
		return false;

	bool is_found = find_term(s, term);

	for (const char *joiner = " -"; *joiner; joiner++) {
		const struct str spelling = with_joiner(s->scratch, term, *joiner);

		if (!str_eq(spelling, term))
			is_found |= find_term(s, spelling);
	}
	return is_found;
}

static void run_forbidden(struct arena *scratch, const void *args, const struct job_spec *spec,
			  struct checked *checked, struct check_result *out)
{
	const struct terms *terms = args;
	struct search s = {scratch, .checked = checked};
	struct quotes found = {0}, without_value = {0};

	look_alikes_prepare(checked, spec);
	for (int i = 0; i < terms->term.n; i++)
		if (find_term(&s, terms->folded.text[i]))
			quotes_add(&found, terms->term.text[i]);
	for (const struct variable **v = terms_values(scratch, terms, spec, &without_value); *v;
	     v++)
		if (find_secret(&s, (*v)->value))
			quotes_add_passage(&found, (*v)->value);
	result_fail_quoting(scratch, out, MSG_forbidden_term, &found);
	if (found.list.n == 0 && look_alikes_gave_up(checked))
		result_fail(out, (struct check_message){.id = MSG_too_many_checks});

	if (s.found.n_span > 0 && text_unfold(checked->text, checked->folded, text_fold, SIZE_MAX,
					      s.found.span, s.found.n_span))
		for (int i = 0; i < s.found.n_span; i++)
			result_add_span(scratch, out, s.found.span[i]);
}

/* ---- for prompts ---- */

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

/* Returns the name of a variable, or of a list's member, as the model sees it in the job. */
static struct str label_of(const struct job_spec *spec, struct str wanted)
{
	const struct variable *leaf = job_spec_next_leaf(spec, wanted, nullptr);

	if (!leaf || !leaf->label.p)
		return wanted;
	const size_t n_tail =
		str_ends(leaf->name, STR_OF("]")) ? strlen(strrchr(leaf->name.p, '[')) : 0;
	const struct str suffix =
		str_sub(leaf->name, leaf->label.n - n_tail, leaf->name.n - leaf->label.n);

	return str_ends(wanted, suffix) ? str_sub(wanted, 0, wanted.n - suffix.n) : wanted;
}

/* Foreign terms are checked but not listed, because they make small models switch languages. The
 * critic is told only of the variables, whose values a paraphrase can reveal too. The rule has
 * their names rather than their values, so it is the same for every job. */
static struct check_message rule_forbidden(struct arena *a, const void *args,
					   const struct rule_context *context)
{
	const struct terms *terms = args;
	struct str *listed = arena_array(a, struct str, terms->term.n);
	struct str *label = arena_array(a, struct str, terms->variable.n);
	int n = 0;

	for (int i = 0; i < terms->variable.n; i++)
		label[i] = label_of(context->spec, terms->variable.text[i]);
	for (int i = 0; !context->for_critic && i < terms->term.n; i++)
		if (context->in_full || !is_foreign(terms->term.text[i], context->spec))
			listed[n++] = terms->term.text[i];
	if (n + terms->variable.n == 0)
		return NO_RULE;
	return CHECK_MESSAGE(a, MSG_rule_forbidden, {"has_terms", .number = n},
			     {"terms", .list = &(struct texts){listed, n}},
			     {"has_variables", .number = terms->variable.n},
			     {"variables", .list = &(struct texts){label, terms->variable.n}});
}

static const struct field_row forbidden_rows[] = {
	{"terms", &as_text, "Terms that must not appear.", TEXTS(struct terms, term)},
	{"variables", &as_text,
	 "Variables whose values must not appear. A few everyday words, such as `new`, are left to "
	 "the critic.",
	 TEXTS(struct terms, variable)},
	{0},
};

const struct check_type check_type_forbidden = {
	.name = "forbidden",
	.about = "Rejects the listed terms, ignoring case, character width, invisible "
		 "characters and look-alike letters. Latin, Greek and Cyrillic terms match "
		 "only as whole words.",
	.arg = forbidden_rows,
	DEFAULTS(struct terms, .term = {0}),
	.prepare = prepare_forbidden,
	.run = run_forbidden,
	.only_forbids = check_always,
	.reads_data = true,
	.rule = rule_forbidden,
	.variable = terms_variable,
	.prohibits = "a forbidden term",
};
