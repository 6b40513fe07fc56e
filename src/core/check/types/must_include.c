/*
 * core/check/types/must_include.c - the `must_include` check: requires terms and variables' values.
 *
 * A listed term must be there as it is. A variable's value may also be written in another way; see
 * figure/mention.h. If that can be neither confirmed nor ruled out, the failure is only a doubt. So
 * is a changed sign, because "a credit of $5" is a correct way to write -$5.
 */
#include "terms.h"

#include "base/text/text.h"
#include "core/check/figure/known.h"
#include "core/check/figure/mention.h"

enum { NAME_SEARCH_PASSES = 16 }; /* what looking for the forms of a name costs */

static void prepare_must_include(struct field_reader *r, const struct node *spec, void *args)
{
	terms_prepare(r, spec, args, "values");
}

struct search {
	struct arena *scratch;
	const struct job_spec *spec;
	struct checked *checked;
	struct mentions mentions; /* made on demand, because most strings are there verbatim */
};

/* A run of spaces counts as one. Next to Japanese characters they do not count at all, so
 * 山田 太郎 is 山田太郎. */
static struct str close_up(struct arena *a, struct str folded)
{
	char *text = arena_alloc(a, folded.n + 1);
	size_t n = 0;

	for (size_t i = 0; i < folded.n; i++)
		if (i == 0 || folded.p[i] != ' ' || folded.p[i - 1] != ' ')
			text[n++] = folded.p[i];
	return text_remove_cjk_spaces(a, (struct str){text, n});
}

static bool has_term(struct search *s, struct str folded, occurrence_test *counts)
{
	struct checked *checked = s->checked;

	if (!checked->closed.p)
		checked->closed = close_up(checked->scratch, check_folded(checked));
	return term_find(checked->closed, close_up(s->scratch, folded), 0, counts) >= 0;
}

static bool has_verbatim(struct search *s, struct str value)
{
	return has_term(s, text_trim(text_fold(s->scratch, value)), term_is_whole_value);
}

static enum mention find_value(struct search *s, const struct variable *v)
{
	struct checked *checked = s->checked;

	if (!v->exact.p && has_verbatim(s, v->value))
		return MENTIONED;
	if (v->type == VARIABLE_NAME &&
	    !limit_allows_search(checked, NAME_SEARCH_PASSES * checked->text.n))
		return PERHAPS_MENTIONED;
	if (!s->mentions.scanner.arena) {
		s->mentions = mentions_of(s->scratch,
					  evidence_vocabulary(check_evidence(checked, s->spec)),
					  checked->text);
		s->mentions.scanner.numbers = checked->numbers;
	}

	const enum mention mention = mention_of(&s->mentions, v);

	if (mention == MENTIONED ||
	    (mention == ONLY_VERBATIM && v->exact.p && has_verbatim(s, v->value)))
		return MENTIONED;
	if (!mention_is_changed(&s->mentions, v))
		return mention == ONLY_VERBATIM ? NOT_MENTIONED : mention;
	/* At the start of a line, the scanner takes a minus sign for a bullet. */
	return v->type == VARIABLE_MONEY && str_starts(v->exact, "-") && has_verbatim(s, v->value)
		       ? MENTIONED
		       : MENTIONED_CHANGED;
}

/* With `any`, the first value is the one that a model is asked for, and another may replace it. */
static void keep_one(struct search *s, const struct variable **values)
{
	for (int i = 0; values[0] && values[i]; i++)
		if (find_value(s, values[i]) == MENTIONED)
			values[0] = nullptr;
	if (values[0])
		values[1] = nullptr;
}

static void run_must_include(struct arena *scratch, const void *args, const struct job_spec *spec,
			     struct checked *checked, struct check_result *out)
{
	const struct terms *terms = args;
	struct search s = {scratch, spec, .checked = checked};
	struct quotes missing = {0}, changed = {0}, without_value = {0};
	const struct variable **values = terms_values(scratch, terms, spec, &without_value);
	int n_certain = 0, n_doubtful = 0;

	for (int i = 0; i < terms->term.n; i++) {
		if (has_term(&s, terms->folded.text[i], term_is_whole_number))
			continue;
		quotes_add(&missing, terms->term.text[i]);
		n_certain++;
	}
	if (terms->any)
		keep_one(&s, values);
	for (; *values; values++) {
		const enum mention found = find_value(&s, *values);

		if (found == MENTIONED_CHANGED)
			quotes_add(&changed, (*values)->value);
		else if (found != MENTIONED && quotes_add(&missing, (*values)->value))
			missing.kind[missing.list.n - 1] =
				arena_str(scratch, variable_label(*values)).p;
		n_certain += found == NOT_MENTIONED;
		n_doubtful += found == PERHAPS_MENTIONED || found == MENTIONED_CHANGED;
	}

	/* A doubt is left to the critic or the reviewer, if there is one. */
	out->unsure = n_doubtful > 0 && n_certain + without_value.list.n == 0 &&
		      checked->derived != DERIVED_FAILS;
	out->distance = PASSAGE_CHARACTERS * (int64_t)(n_certain + n_doubtful);
	if (missing.list.n > 0)
		result_fail(out,
			    CHECK_MESSAGE(scratch, out->unsure ? MSG_perhaps_missing : MSG_missing,
					  {"values", .list = &missing.list, .kinds = missing.kind},
					  {"field", .text = out->check->field}));
	result_fail_quoting(scratch, out, MSG_changed_amount, &changed);
	result_fail_quoting(scratch, out, MSG_no_value, &without_value);
}

bool check_loses_value(const struct job_spec *spec, struct checked *before, struct checked *after)
{
	struct search in_before = {before->scratch, spec, .checked = before};
	struct search in_after = {after->scratch, spec, .checked = after};

	for (const struct variable *v = spec->variable; v < spec->variable + spec->n_variable; v++)
		if (find_value(&in_before, v) == MENTIONED && find_value(&in_after, v) != MENTIONED)
			return true;
	return false;
}

bool check_has_only_old(const struct job_spec *spec, struct checked *checked,
			const struct variable *old, const struct variable *new)
{
	struct search s = {checked->scratch, spec, .checked = checked};

	return find_value(&s, old) != NOT_MENTIONED &&
	       (!new->value.n || find_value(&s, new) != MENTIONED);
}

/* Marks the values that need not be written verbatim. */
static const char *kind_of(const struct variable *v)
{
	if (v->type == VARIABLE_DATE || v->type == VARIABLE_DATETIME)
		return "date";
	return v->type == VARIABLE_NAME ? "name" : nullptr;
}

/* Without the rule, a critic would take the listed terms for inventions. It knows the variables. */
static struct check_message rule_must_include(struct arena *a, const void *args,
					      const struct rule_context *context)
{
	const struct terms *terms = args;

	if (context->for_critic && terms->term.n == 0)
		return NO_RULE;

	struct quotes without_value = {0};
	const struct variable **values = terms_values(a, terms, context->spec, &without_value);
	const int n_max = terms->term.n + context->spec->n_variable + without_value.list.n;
	struct str *text = arena_array(a, struct str, n_max);
	const char **kind = arena_array(a, const char *, n_max);
	int n = 0;

	for (; n < terms->term.n; n++)
		text[n] = terms->term.text[n];
	if (terms->any && values[0])
		values[1] = nullptr;
	for (; *values; values++, n++) {
		text[n] = (*values)->value;
		kind[n] = kind_of(*values);
	}
	for (int i = 0; i < without_value.list.n; i++)
		text[n++] = without_value.text[i];
	if (n == 0)
		return NO_RULE;
	return CHECK_MESSAGE(a, MSG_rule_must_include,
			     {"values", .list = &(struct texts){text, n}, .kinds = kind});
}

static struct str wanted_value(const void *args, int i)
{
	const struct terms *terms = args;

	return i < terms->term.n ? terms->term.text[i] : str_c(nullptr);
}

static const struct field_row must_include_rows[] = {
	{"values", &as_text, "Strings that must all appear.", TEXTS(struct terms, term)},
	{"variables", &as_text, "Variables whose values must all appear.",
	 TEXTS(struct terms, variable)},
	{"any", &as_flag,
	 "Whether one of the variables is enough, as for a first and a last name. Models are asked "
	 "for the first one.",
	 MEMBER(struct terms, any)},
	{0},
};

const struct check_type check_type_must_include = {
	.name = "must_include",
	.about = "Requires every value to appear, ignoring case, character width and repeated "
		 "spaces, and not inside a word (Pro, product). "
		 "A number, amount, date or time may be "
		 "written in any usual way. For a `name`, one of its words is enough, also "
		 "inflected. A list requires each of its values. An optional variable is "
		 "required only if the job has it, and a boolean never.",
	.arg = must_include_rows,
	DEFAULTS(struct terms, .term = {0}),
	.prepare = prepare_must_include,
	.run = run_must_include,
	.view = VIEW_VISIBLE,
	.rule = rule_must_include,
	.quotes_job = true,
	.wanted = wanted_value,
	.variable = terms_variable,
	.requires_variables = true,
	.needs_data = true,
	.reads_data = true,
	.needs_critic_if_unsure = true,
};
