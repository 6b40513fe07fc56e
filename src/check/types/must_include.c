/*
 * check/types/must_include.c - the `must_include` check: requires terms and variables' values.
 *
 * A listed term must be there as it is. A variable's value may also be written in another way; see
 * figure/mention.h. If that can be neither confirmed nor ruled out, the failure is only a doubt.
 */
#include "terms.h"

#include "base/text.h"
#include "check/figure/known.h"
#include "check/figure/mention.h"

enum { CLOSE_WORK = 16 }; /* for each byte of the text */

struct findings {
	struct buf missing; /* the quoted terms and values that the text lacks */
	struct buf unknown; /* the quoted names of the variables that the job lacks */
	bool is_certain;    /* at least one term or value is certainly missing */
};

static void prepare_must_include(struct field_reader *r, const struct node *spec, void *args)
{
	terms_prepare(r, spec, args, "values");
}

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

static bool lacks(const struct term_search *s, struct str folded, occurrence_test *counts)
{
	return term_find(s, text_remove_cjk_spaces(s->scratch, folded), counts) == TERM_NOWHERE;
}

static bool lacks_verbatim(const struct term_search *s, struct str value)
{
	struct str folded;

	return check_fold(s->scratch, s->checked, value, &folded, s->out) &&
	       lacks(s, text_trim(folded), term_is_whole_value);
}

/* Most strings are there verbatim, so *text is only made when it is needed. */
static enum mention find_value(const struct term_search *s, const struct job_spec *spec,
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

static void add_missing(struct findings *f, struct str term, bool is_certain,
			struct check_result *out)
{
	quote_item(&f->missing, term, false, f->missing.n == 0);
	f->is_certain |= is_certain;
	out->distance += PASSAGE_CHARACTERS;
}

/* Words the failure for the repair and for reviewers. */
static void explain(struct arena *a, const struct job_spec *spec, const char *missing,
		    struct check_result *out)
{
	const char *field = out->check->field.p;

	if (spec->language == LANG_JA)
		out->instruction = arena_printf(a, "%sに %s を入れてください。",
						field ? field : "文章", missing);
	else
		out->instruction =
			arena_printf(a, "Mention %s in the %s.", missing, field ? field : "text");
	out->for_reader[LANG_EN] =
		arena_printf(a, "%s: %s", out->unsure ? "Possibly missing" : "Missing", missing);
	out->for_reader[LANG_JA] =
		arena_printf(a, "必要な語句が%s: %s",
			     out->unsure ? "ない可能性があります" : "ありません", missing);
}

static void report(const struct term_search *s, const struct job_spec *spec, struct findings *f)
{
	const struct str missing = arena_take(s->scratch, &f->missing);
	const struct str unknown = arena_take(s->scratch, &f->unknown);
	struct check_result *out = s->out;
	struct buf detail = BUF(TERM_LIST_BYTES_MAX);

	/* A doubt is left to the critic or the reviewer, if there is one. */
	out->unsure = missing.n && !f->is_certain && !unknown.n && out->status != CHECK_FAILED &&
		      s->checked->derived != DERIVED_FAILS;
	if (missing.n) {
		explain(s->scratch, spec, missing.p, out);
		buf_puts(&detail, "missing: ");
		buf_str(&detail, missing);
	}
	if (out->unsure)
		buf_puts(&detail, ", unless the draft writes it in another way");
	if (unknown.n) {
		buf_printf(&detail, "%sthe job gives no value for: ", missing.n ? "; " : "");
		buf_str(&detail, unknown);
	}
	result_take_detail(s->scratch, &detail, out);
}

static void run_must_include(struct arena *scratch, const void *args, const struct job_spec *spec,
			     struct checked *checked, struct check_result *out)
{
	if (!close_text(checked, out))
		return;

	const struct terms *terms = args;
	const struct term_search s = {scratch, args, checked, checked->closed, out};
	struct findings f = {.missing = BUF(TERM_LIST_BYTES_MAX),
			     .unknown = BUF(TERM_LIST_BYTES_MAX)};
	struct mentions mentions = {0};

	for (int i = 0; i < terms->term.n; i++)
		if (lacks(&s, terms->folded.text[i], term_is_whole_number))
			add_missing(&f, terms->term.text[i], true, out);
	for (int i = 0; i < terms->variable.n; i++) {
		const struct str name = terms->variable.text[i];
		const struct variable *v = term_next_value(&s, spec, name, NULL);

		if (!v && out->status != CHECK_FAILED)
			quote_item(&f.unknown, name, false, f.unknown.n == 0);
		for (; v; v = term_next_value(&s, spec, name, v)) {
			const enum mention found = find_value(&s, spec, &mentions, v);

			if (found != MENTIONED)
				add_missing(&f, v->value, found == NOT_MENTIONED, out);
		}
	}
	report(&s, spec, &f);
}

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

static struct str wanted_value(const void *args, int i)
{
	const struct terms *terms = args;

	return i < terms->term.n ? terms->term.text[i] : str_c(NULL);
}

static const struct field_row must_include_rows[] = {
	{"values", &as_text, "Strings that must all appear.", TEXTS(struct terms, term)},
	{"variables", &as_text, "Variables whose values must all appear.",
	 TEXTS(struct terms, variable)},
	{0},
};

const struct check_type check_type_must_include = {
	.name = "must_include",
	.about = "Requires every value to appear, ignoring case and character width, and "
		 "not inside a word (Pro, product). A number, amount, date or time may be "
		 "written in any usual way. For a `name`, one of its words is enough, also "
		 "inflected. A list requires each of its values. The check fails if a "
		 "variable has no value.",
	.arg = must_include_rows,
	DEFAULTS(struct terms, .term = {0}),
	.prepare = prepare_must_include,
	.run = run_must_include,
	.phrase = phrase_must_include,
	.quotes_job = true,
	.wanted = wanted_value,
	.variable = terms_variable,
	.requires_variables = true,
	.needs_data = true,
	.needs_critic_if_unsure = true,
};
