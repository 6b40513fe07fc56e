/*
 * core/check/types/grounding.c - the `grounding` check: compares a text's figures with its job.
 *
 * The check fails a figure only when that is certain: a link, code or phone number that the job
 * lacks, a day that does not exist, or the wrong weekday. It calls a figure copied only when that
 * is certain too. Every other figure is derived.
 *
 * A critic checks every claim, so it needs no list of the numbers that a source has. With one, any
 * number of a source is copied, unless the text cites only other sources for it.
 *
 * If the writer was asked for formulas, a figure also fails when it contradicts its formula, and a
 * derived amount, percentage, date or JSON number fails unless it is computed, or proposed where
 * the check allows that. One that the job has in words needs no formula, but is still derived.
 *
 * A lenient check trusts every variable, but compares a typed draft's number with the amount of its
 * name, if there is one. Where a derived figure would fail, it fails only those that
 * figure/lenient.c picks. A narrow check is lenient too, and ignores all but the figures that
 * figure/narrow.c picks. If it allows only copies, it ignores only links.
 */
#include "core/check/grounding.h"

#include "core/check/citations.h"
#include "core/check/figure/computed.h"
#include "core/check/figure/narrow.h"
#include "core/check/types.h"

#include "base/locale/locale.h"

#include <stdlib.h>

enum { ABBREVIATION_BYTES_MAX = 3, ALLOW_MAX = 200, COPY_BYTES_MIN = 3, COPY_BYTES_MAX = 500 };
enum { DATE_MESSAGES_MAX = CHECK_MESSAGES_MAX - 6 }; /* leaves room for the other six */
/* The audit trail gets this many occurrences of copied figures, and as many of derived ones. */
enum { RECORDED_MAX = 8000 };
enum { COLUMNS_MAX = 32, ROW_BYTES_MAX = 1000, CITED_BYTES = 500 /* after a figure */ };

enum derived_rule { RULE_CRITIC, RULE_NEVER };
static const char *const derived_rules[] = {"critic", "never", nullptr};

struct grounding {
	bool proposals, is_lenient, reviews_quoted_links;
	struct texts allow, except_fields;
	enum derived_rule derived;
	bool sets_derived; /* or allows proposals, which need formulas */
};

/* The text of a variable's value or of an allowed term covers some bytes of the plain text. */
struct copy {
	size_t end; /* 0 if nothing covers the byte */
	const struct str *source;
};

/* A recorded figure that a formula could be for. */
struct candidate {
	size_t index; /* in `figures` */
	int weekdays; /* written beside a date, as in struct scanned */
	bool weekday_is_certain;
	bool is_date; /* and certainly not something else */
	bool is_tolerated;
	struct str opposite;		 /* from known_opposite() */
	const struct variable *namesake; /* that it differs from; see struct narrowed */
};

struct search {
	struct arena *scratch;
	const struct grounding *args;
	struct checked *checked;
	struct evidence *evidence;
	struct check_result *out;
	struct scanner scanner;
	struct citations citations;
	bool is_lenient;
	bool is_selective;   /* it judges only the figures that narrow_figure() picks */
	bool is_sole_judge;  /* it also judges dates and percentages, for lack of a critic */
	const bool *is_code; /* for each byte of the text; NULL unless the check is narrow */
	struct copy *copy;   /* for each byte of the plain text; made on demand */
	/* Of the last cell that the critic is asked about. */
	struct interpretation column_unit[COLUMNS_MAX];

	struct buf figures;	 /* struct figure */
	int n_copied, n_derived; /* occurrences, including those that are not recorded */
	struct quotes unsupported, differing;
	struct check_finding unseen[CHECK_SPANS_MAX]; /* figures that only the excerpts lack */
	int n_unseen;
	struct str unsupported_host; /* of the first such link that a variable has */

	/* Only if there are formulas to verify. */
	bool has_formulas;
	struct buf claims, candidates; /* a struct claim and a struct candidate for each */
	const struct str *supplied;    /* the sorted values of the supplied draft; made on demand */
	size_t n_supplied;
	struct quotes wrong, unproven, mixed;
	bool has_unproven_date, has_unproven_number;
	int n_failed_date; /* occurrences that are unproven or contradicted */
	int64_t distance;
};

/* ---- the calendar ---- */

/* @possible has a bit for each weekday on which the date can fall. */
static void fail_date(struct search *s, struct span span, int day, int possible)
{
	const struct str date = span_text(s->checked->text, span);

	result_add_span(s->scratch, s->out, span);
	if (s->out->n_message < DATE_MESSAGES_MAX)
		result_fail(s->out, CHECK_MESSAGE(s->scratch,
						  possible ? MSG_wrong_weekday : MSG_no_such_day,
						  {"found", .list = &(struct texts){&date, 1}},
						  {"day", .number = day},
						  {"weekday", .number = __builtin_ffs(possible)}));
}

/* Reports a date that does not exist or has the wrong weekday, and returns whether it did. */
static bool reject_date(struct search *s, const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];

	if (r->kind != INTERPRETATION_DATE || !r->date.day ||
	    !(f->is_certain || f->weekday_is_certain))
		return false;

	const int possible = known_weekdays(s->evidence, r->date);

	if (possible & (f->weekday_is_certain ? f->weekdays : ANY_WEEKDAY))
		return false;
	fail_date(s, f->with_weekday, r->date.day, possible);
	return true;
}

/* ---- verbatim copies ---- */

static void mark_copies(struct search *s, struct str value, const struct str *source)
{
	const struct str text = s->scanner.plain;

	if (value.n < COPY_BYTES_MIN || value.n > COPY_BYTES_MAX)
		return;
	value = locale_plain(s->scratch, value, nullptr);
	if (strpbrk(value.p, "0123456789") == nullptr || !limit_allows_search(s->checked, text.n))
		return;
	for (int64_t at = 0; (at = str_find(text, value, (size_t)at)) >= 0;) {
		const struct copy copy = {(size_t)at + value.n, source};

		for (; (size_t)at < copy.end; at++)
			if (s->copy[at].end < copy.end)
				s->copy[at] = copy;
	}
}

/* Returns the source of a figure that lies within a variable's value or an allowed term. */
static struct str copy_source(struct search *s, const struct scanned *f)
{
	static const struct str profile = STR("profile");
	const struct texts allow = s->args->allow;

	/* In German, a variable's "1.299" is not the JSON number 1.299. */
	if (f->interpretation[0].is_json)
		return str_row(span_text(s->checked->text, f->span), allow.text, allow.n)
			       ? profile
			       : str_c(nullptr);
	if (!s->copy) {
		s->copy = arena_array(s->scratch, struct copy, s->scanner.plain.n);
		for (const struct evidence_text *t = s->evidence->first; t; t = t->next)
			if (t->variable)
				mark_copies(s, t->text, &t->source);
		for (int i = 0; i < allow.n; i++)
			mark_copies(s, allow.text[i], &profile);
	}
	const struct copy *copy = &s->copy[f->at];

	return copy->end >= f->end ? *copy->source : str_c(nullptr);
}

/* A source's table has its units in the header, and a draft's may have them in each cell. The
 * critic accounts for the first such cell of a column, and those below it with that unit are
 * copied. */
static struct str cell_source(struct search *s, const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];
	const struct str text = s->checked->text;
	int column = 0;

	if (r->kind > INTERPRETATION_MONEY || r->is_guess || !is_whole_cell(text, f->span))
		return str_c(nullptr);
	const struct str source = known_cell_source(s->evidence, r->value);

	if (!source.p || r->kind == INTERPRETATION_NUMBER)
		return source;
	for (int64_t at = f->span.at;
	     at-- > 0 && f->span.at - at < ROW_BYTES_MAX && text.p[at] != '\n';)
		column += strchr(CELL_DELIMITERS, text.p[at]) != nullptr;
	struct interpretation *unit = &s->column_unit[column % COLUMNS_MAX];

	if (unit->kind == r->kind && str_eq(unit->currencies, r->currencies))
		return source;
	*unit = *r;
	return str_c(nullptr);
}

/* ---- grounding ---- */

static void reject(struct search *s, struct span span)
{
	quotes_add_passage(&s->unsupported, span_text(s->checked->text, span));
	result_add_span(s->scratch, s->out, span);
}

/* Returns whether a figure that fails is missing only from the excerpts, and notes it if so. */
static bool note_unseen(struct search *s, struct span span)
{
	const struct str figure = str_cut(span_text(s->checked->text, span), PASSAGE_BYTES_MAX);

	if (s->n_unseen == CHECK_SPANS_MAX)
		return false;
	const struct str source = figure_unseen_source(s->scratch, s->evidence, figure);

	if (source.p)
		s->unseen[s->n_unseen++] =
			(struct check_finding){span, CHECK_MESSAGE(s->scratch, MSG_unseen_figure,
								   {"figure", .text = figure},
								   {"source", .text = source})};
	return source.p;
}

static void reject_figure(struct search *s, struct span span)
{
	if (note_unseen(s, span))
		result_add_span(s->scratch, s->out, span);
	else
		reject(s, span);
}

static void quote_differing(struct search *s, struct span span, const struct variable *v)
{
	struct quotes *quotes = &s->differing;

	if (quotes_add_passage(quotes, span_text(s->checked->text, span)))
		quotes->kind[quotes->list.n - 1] =
			arena_printf(s->scratch, "%.*s = %.*s", STR_ARG(variable_label(v)),
				     STR_ARG(str_cut(v->value, PASSAGE_BYTES_MAX)))
				.p;
}

static bool allows_only_copies(const struct search *s)
{
	const enum derived_policy policy = s->checked->derived;

	return policy == DERIVED_FAILS ||
	       (policy == DERIVED_TO_CRITIC && s->args->derived == RULE_NEVER);
}

/* A derived figure that @is_tolerated does not fail. It goes to the critic, unless there is none or
 * a person has approved the text. @namesake is the variable that it differs from, or NULL. */
static void record(struct search *s, struct figure figure, bool is_tolerated,
		   const struct variable *namesake)
{
	if (!figure.source.p && is_tolerated &&
	    (s->checked->derived == DERIVED_FAILS || s->checked->is_approved))
		return;
	if ((figure.source.p ? ++s->n_copied : ++s->n_derived) <= RECORDED_MAX)
		buf_put(&s->figures, &figure, sizeof(figure));
	if (figure.source.p || is_tolerated || !allows_only_copies(s))
		return;
	if (namesake) {
		quote_differing(s, figure.span, namesake);
		result_add_span(s->scratch, s->out, figure.span);
	} else {
		reject_figure(s, figure.span);
	}
}

/* Returns the cited one of the @sources that have a copied figure, or else the text that it was
 * @found in first. Only a citation in the figure's own sentence outranks a variable or the task. */
static struct str attribute(struct search *s, struct span figure, struct str found,
			    source_set sources)
{
	const enum citation_reach reach =
		str_starts(found, "sources.") ? REACH_TEXT : REACH_SENTENCE;
	const int i = s->n_copied < RECORDED_MAX
			      ? citations_choose(&s->citations, figure, sources, reach)
			      : -1;

	if (i < 0)
		return found;
	return arena_printf(s->scratch, "sources.%.*s", STR_ARG(s->evidence->spec->sources[i].id));
}

/* A narrow check may be reading HTML, which writes a link's "&" as "&amp;". */
static struct str html_link_source(struct search *s, struct link link)
{
	struct buf key = BUF(INT32_MAX);

	for (struct str part; str_part(&link.key, "&amp;", &part);)
		buf_printf(&key, "%.*s%s", STR_ARG(part), link.key.p ? "&" : "");
	link.key = arena_take(s->scratch, &key);
	return evidence_any_link_source(s->evidence, &link);
}

static struct str link_source(struct search *s, const struct link *link)
{
	const struct str written = span_text(s->checked->text, link->span);

	if (str_row(written, s->args->allow.text, s->args->allow.n))
		return STR_OF("profile");
	if (link->kind == LINK_PHONE)
		return check_phone_source(s->checked, s->evidence->spec, link,
					  s->is_lenient ? UNTRUSTED : TRUSTED);
	struct str source = evidence_link_source(s->evidence, link);

	if (!source.p && s->out->check->is_narrow)
		source = evidence_base_source(s->evidence, link);
	if (!source.p && s->out->check->is_narrow && str_has(link->key, "&amp;"))
		source = html_link_source(s, *link);
	if (!source.p && s->is_lenient)
		return evidence_any_link_source(s->evidence, link);
	if (!source.p)
		return evidence_name_source(s->evidence, link);
	return attribute(s, link->span, source, evidence_link_sources(s->evidence, link));
}

/* Two short words such as "reg.nr" look like a host, but are more often an abbreviation. */
static bool may_be_abbreviation(const struct link *link)
{
	const int64_t dot = str_find(link->host, STR_OF("."), 0);

	return link->kind == LINK_URL && link->span.n == link->host_span.n &&
	       dot <= ABBREVIATION_BYTES_MAX && link->host.n == (size_t)dot + strlen(".nr");
}

static bool ignores_link(const struct search *s, const struct link *link)
{
	return s->out->check->is_narrow &&
	       (s->is_code[link->span.at] || !narrow_is_link(s->checked->text, link));
}

/* Hides the links from the scanner, and grounds them if they @are_judged. */
static void ground_links(struct search *s, bool are_judged)
{
	struct link_finder finder = {s->scratch, s->checked->text, .with_phones = true};

	for (struct link link; link_next(&finder, &link);) {
		scanner_hide(&s->scanner, link.span);
		if (!are_judged || ignores_link(s, &link))
			continue;

		const struct str source = link_source(s, &link);

		if (source.p || may_be_abbreviation(&link) ||
		    evidence_may_be_prose(s->evidence, s->checked->text, &link)) {
			record(s, (struct figure){link.span, link.key, .source = source},
			       s->is_lenient, nullptr);
			continue;
		}
		reject(s, link.span);
		if (!s->unsupported_host.p && link.kind == LINK_URL &&
		    evidence_untrusted_variable(s->evidence, link.host).p)
			s->unsupported_host = link.host;
	}
}

/* Whether the figure is certainly a code or phone number, and certainly not in the job. */
static bool is_invented(struct search *s, const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];

	if (r->kind < INTERPRETATION_CODE || !(f->is_certain || (r->kind == INTERPRETATION_CODE &&
								 known_has_series(s->evidence, r))))
		return false;
	return limit_allows_search(s->checked, s->evidence->search_bytes) &&
	       !known_resembles(s->evidence, r);
}

static bool is_confirmed(const struct search *s, struct span span)
{
	const struct texts confirmed = s->checked->confirmed;

	return str_row(span_text(s->checked->text, span), confirmed.text, confirmed.n) != nullptr;
}

static bool is_tolerated(struct search *s, const struct scanned *f)
{
	if (json_may_be_given(s->scratch, s->checked, &s->scanner, f))
		return true;
	if (s->is_selective && f->number)
		return false;
	if (s->is_selective && narrow_may_be_given(s->scratch, s->checked, f))
		return true;
	if (!s->args->is_lenient && !s->is_selective)
		return false;
	return !lenient_matters(s->evidence->spec, &s->scanner, f) ||
	       (allows_only_copies(s) && !f->interpretation[0].is_json &&
		lenient_may_be_given(s->scratch, s->evidence, f));
}

/* Returns the sources of the next citation after a figure, and of one that leads it. Returns all if
 * none follows in its line. */
static source_set cited_for(const struct search *s, struct span figure)
{
	const struct job_spec *spec = s->evidence->spec;
	const struct str rest = str_sub(s->checked->text, (size_t)span_end(figure), CITED_BYTES);
	source_set cited = 0;

	if (spec->n_source > 1 && s->n_copied + s->n_derived < RECORDED_MAX)
		cited = citations_find(rest, spec->sources, spec->n_source, true);
	return cited ? cited | citations_of_claim(&s->citations, figure) : ALL_SOURCES;
}

/* Keeps a figure that was just recorded for verify_formulas(), unless it was left out. */
static void note_claim(struct search *s, const struct scanned *f, struct candidate candidate,
		       bool is_given)
{
	if (!s->has_formulas || s->figures.n / sizeof(struct figure) <= candidate.index)
		return;

	const struct claim claim = claim_of(&s->scanner, f, is_given);

	buf_put(&s->claims, &claim, sizeof(claim));
	buf_put(&s->candidates, &candidate, sizeof(candidate));
}

static void ground_figure(struct search *s, const struct scanned *f)
{
	struct str source = known_source(s->scratch, s->evidence, f, 0);
	const bool is_known = source.p != nullptr;
	const bool is_dated = f->weekdays && f->interpretation[0].kind == INTERPRETATION_DATE;

	if (reject_date(s, f))
		return;
	if (!source.p && !is_dated)
		source = copy_source(s, f);
	if (!source.p)
		source = cell_source(s, f);
	if (!source.p && s->is_lenient)
		source = lenient_source(s->scratch, s->evidence, f);
	if (!source.p && is_invented(s, f)) {
		reject_figure(s, f->span);
		return;
	}
	if (!source.p &&
	    (is_confirmed(s, f->span) || (is_dated && is_confirmed(s, f->with_weekday))))
		source = STR_OF(CONFIRMED_SOURCE);

	const bool is_given = source.p != nullptr; /* so it needs no formula, whatever is cited */

	if (s->checked->derived != DERIVED_FAILS && s->args->derived == RULE_CRITIC &&
	    (is_known || !is_given))
		source = known_source(s->scratch, s->evidence, f, cited_for(s, f->span));
	if (source.p && s->citations.n && !str_is(source, CONFIRMED_SOURCE))
		source = attribute(s, f->span, source, known_sources(s->scratch, s->evidence, f));

	struct figure figure = {f->span, scanned_value(&s->scanner, f), .source = source,
				.is_loose = source.p && !is_given};
	const struct candidate candidate = {
		s->figures.n / sizeof(struct figure),
		f->weekdays,
		f->weekday_is_certain,
		scanned_is_date(f),
		!source.p && is_tolerated(s, f),
		.opposite = is_given ? str_c(nullptr) : known_opposite(s->scratch, s->evidence, f)};

	/* The critic must see a weekday that the calendar does not confirm. */
	if (!source.p && is_dated &&
	    !(f->interpretation[0].date.year &&
	      f->weekdays & day_weekday(f->interpretation[0].date))) {
		figure.span = f->with_weekday;
		figure.value = arena_printf(s->scratch, "%s/%d", figure.value.p,
					    __builtin_ctz((unsigned)f->weekdays) + 1);
	}
	record(s, figure, candidate.is_tolerated, nullptr);
	note_claim(s, f, candidate, is_given);
}

/* No other figure of the job supports a number that is named like a variable. */
static void ground_member(struct search *s, const struct scanned *f, struct narrowed member)
{
	const struct candidate candidate = {s->figures.n / sizeof(struct figure),
					    .namesake = member.namesake};
	struct figure figure = {f->span, .value = scanned_value(&s->scanner, f)};

	if (member.is_equal)
		figure.source =
			arena_printf(s->scratch, "variables.%.*s", STR_ARG(member.namesake->name));
	else if (is_confirmed(s, f->span))
		figure.source = STR_OF(CONFIRMED_SOURCE);
	record(s, figure, false, member.namesake);
	note_claim(s, f, candidate, figure.source.p != nullptr);
}

static void ground_figures(struct search *s)
{
	for (struct scanned f; scan_next(&s->scanner, &f);) {
		const struct narrowed narrowed =
			s->is_selective || (s->is_lenient && f.number)
				? narrow_figure(s->evidence, &s->scanner, &f)
				: (struct narrowed){};
		const bool matters =
			narrowed.matters || (s->is_sole_judge && narrow_is_date_or_percent(&f));

		if (narrowed.namesake)
			ground_member(s, &f, narrowed);
		else if (!s->is_selective || (matters && !s->is_code[f.span.at]))
			ground_figure(s, &f);
	}
}

/* An amount in words that the job lacks is derived, but fails only where there is no critic. A
 * person's edit has its own rules for it. */
static void ground_spelled(struct search *s)
{
	if (s->checked->derived == DERIVED_RECORDED)
		return;
	const struct figures lacking =
		spelled_amounts_lacking(s->scratch, s->evidence, &s->scanner);

	for (const struct figure *f = lacking.figure; f < lacking.figure + lacking.n; f++) {
		bool is_allowed = is_confirmed(s, f->span) ||
				  (s->is_selective &&
				   !narrow_judges_spelled(&s->scanner, f, s->is_sole_judge));

		for (int i = 0; i < s->args->allow.n; i++)
			is_allowed |= str_find(s->args->allow.text[i],
					       span_text(s->checked->text, f->span), 0) >= 0;
		if (!is_allowed)
			record(s, *f, s->checked->derived != DERIVED_FAILS, nullptr);
	}
}

/* ---- formulas ---- */

static bool takes_formulas(const void *args)
{
	return ((const struct grounding *)args)->derived == RULE_CRITIC;
}

static bool takes_proposals(const void *args)
{
	return ((const struct grounding *)args)->proposals;
}

static bool is_supplied(struct search *s, struct str value)
{
	if (!s->supplied) {
		struct scanner scanner =
			scanner_of(s->scratch, s->scanner.vocabulary, s->checked->supplied);
		struct buf all = BUF(INT32_MAX); /* the size of a job is the real limit */

		for (struct scanned f; scan_next(&scanner, &f);)
			buf_put(&all, (struct str[]){scanned_value(&scanner, &f)},
				sizeof(struct str));
		s->n_supplied = all.n / sizeof(struct str);
		s->supplied = (const void *)arena_take(s->scratch, &all).p;
		qsort((void *)s->supplied, s->n_supplied, sizeof(struct str), str_order);
	}
	return bsearch(&value, s->supplied, s->n_supplied, sizeof(struct str), str_order) !=
	       nullptr;
}

static bool has_bare(struct search *s, struct str magnitude)
{
	const struct str negative = arena_printf(s->scratch, "-%.*s", STR_ARG(magnitude));

	return known_has_bare(s->evidence, &(struct interpretation){.value = magnitude}) ||
	       known_has_bare(s->evidence, &(struct interpretation){.value = negative});
}

/* "$0" and "100%" are rarely calculated, and a table may have an amount without its currency and
 * its "million". */
static bool amount_needs_formula(struct search *s, const struct claim *claim,
				 const struct candidate *c)
{
	const struct interpretation *r = &claim->amount;

	if (r->is_json) /* any number of a record is a value that somebody will act on */
		return c->namesake || (!c->is_tolerated && !str_is(r->value, "0"));
	if (s->is_selective && (c->is_tolerated || r->kind == INTERPRETATION_NUMBER))
		return !c->is_tolerated;
	return (r->kind == INTERPRETATION_MONEY ||
		(r->kind == INTERPRETATION_PERCENT && !str_is(r->value, "100"))) &&
	       !str_is(r->value, "0") && !has_bare(s, r->value) && !has_bare(s, claim->mantissa);
}

static bool needs_formula(struct search *s, const struct claim *claim, const struct candidate *c,
			  const struct figure *figure)
{
	return s->checked->derived == DERIVED_TO_CRITIC && !claim->is_copied &&
	       (c->is_date ? !known_may_have(s->evidence, claim->date)
			   : amount_needs_formula(s, claim, c)) &&
	       !(s->checked->supplied.n && is_supplied(s, figure->value));
}

static void quote_figure(struct search *s, struct quotes *quotes, const struct figure *figure,
			 struct str note)
{
	if (quotes_add_passage(quotes, span_text(s->checked->text, figure->span)))
		quotes->kind[quotes->list.n - 1] = arena_str(s->scratch, note).p;
}

/* @e is the figure's invalid formula, or NULL if it has none. */
static void quote_unproven(struct search *s, const struct claim *claim, const struct figure *figure,
			   const struct evaluation *e)
{
	const enum fault fault = e ? e->fault : FAULT_NONE;

	if (fault != FAULT_CURRENCY)
		*(claim->amount.value.p ? &s->has_unproven_number : &s->has_unproven_date) = true;
	quote_figure(s, fault == FAULT_CURRENCY ? &s->mixed : &s->unproven, figure,
		     fault == FAULT_OPERAND ? e->unknown : str_c(nullptr));
}

static void fail_figure(struct search *s, const struct claim *claim, const struct candidate *c,
			const struct figure *figure)
{
	const bool is_wrong = claim->proof == PROOF_CONTRADICTED;

	result_add_span(s->scratch, s->out, figure->span);
	s->n_failed_date += !claim->amount.value.p;
	if (is_wrong)
		quote_figure(s, &s->wrong, figure,
			     arena_printf(s->scratch, "%.*s = %.*s",
					  STR_ARG(claim->evaluation->shown),
					  STR_ARG(claim_result(s->scratch, claim))));
	if (!is_wrong && c->namesake)
		quote_differing(s, figure->span, c->namesake);
	else if (is_wrong ? claim->refused != nullptr : !note_unseen(s, figure->span))
		quote_unproven(s, claim, figure, is_wrong ? claim->refused : claim->evaluation);
	/* A repair that gives a valid formula has made progress, even if it contradicts the
	 * figure. */
	s->distance += is_wrong ? WORD_CHARACTERS : PASSAGE_CHARACTERS;
}

/* The result of a formula has a year, so it settles a weekday that the text alone leaves open. */
static void accept_computed(struct search *s, const struct claim *claim, const struct candidate *c,
			    struct figure *figure)
{
	const struct evaluation *e = claim->evaluation;
	const struct day date = quantity_day(e->result);

	figure->is_proposed = claim->is_proposed;
	if (e->shown.p && !claim_is_exact(claim))
		figure->exact = claim_result(s->scratch, claim);
	if (!e->result.is_date || !c->weekdays || c->weekdays & day_weekday(date))
		figure->formula = e->shown;
	else if (c->weekday_is_certain)
		fail_date(s, figure->span, date.day, day_weekday(date));
}

static bool is_in_words(struct search *s, const struct claim *claim, const struct candidate *c)
{
	const struct interpretation date = {INTERPRETATION_DATE, .date = claim->date};

	return known_has_in_words(s->scratch, s->evidence, c->is_date ? &date : &claim->amount);
}

static void judge(struct search *s, const struct claim *claim, const struct candidate *c,
		  struct figure *figure)
{
	const bool is_wrong = claim->proof == PROOF_CONTRADICTED;

	/* The writer has calculated or proposed it, so the job has the same number by chance. */
	if (claim->is_proposed || (figure->is_loose && claim->proof != PROOF_NONE))
		*figure = (struct figure){figure->span, .value = figure->value};
	if (claim->proof == PROOF_COMPUTED && !figure->source.p)
		accept_computed(s, claim, c, figure);
	else if (!is_wrong && c->opposite.p)
		figure->exact = c->opposite;
	else if (is_wrong || (claim->needs_formula && (c->namesake || !is_in_words(s, claim, c))))
		fail_figure(s, claim, c, figure);
}

static void verify_formulas(struct search *s, struct figure *figure)
{
	const int n = (int)(s->claims.n / sizeof(struct claim));
	struct claim *claim = (void *)arena_take(s->scratch, &s->claims).p;
	const struct candidate *candidate = (const void *)arena_take(s->scratch, &s->candidates).p;
	const int n_other = s->out->n_span;
	const bool may_propose = s->args->proposals && s->checked->derived != DERIVED_FAILS;

	for (int i = 0; i < n; i++)
		claim[i].needs_formula =
			needs_formula(s, &claim[i], &candidate[i], &figure[candidate[i].index]);
	/* A selective check skips most figures, so it cannot tell that a result is unstated. */
	claims_prove(s->scratch, s->checked, claim, n, may_propose,
		     s->is_selective ? nullptr : s->checked->calculations.use);
	for (int i = 0; i < n; i++)
		judge(s, &claim[i], &candidate[i], &figure[candidate[i].index]);
	if (s->distance > 0)
		s->out->distance = s->distance + (int64_t)PASSAGE_CHARACTERS * n_other;
	s->out->only_unproven_dates = s->n_failed_date > 0 && s->n_failed_date == s->out->n_span;
	result_fail_quoting(s->scratch, s->out, MSG_wrong_result, &s->wrong);
	if (s->unproven.list.n > 0)
		result_fail(s->out, CHECK_MESSAGE(s->scratch, MSG_no_formula,
						  {"found", .list = &s->unproven.list,
						   .kinds = s->unproven.kind},
						  {"may_propose", .number = may_propose},
						  {"dates", .number = s->has_unproven_date},
						  {"numbers", .number = s->has_unproven_number}));
	result_fail_quoting(s->scratch, s->out, MSG_mixed_currencies, &s->mixed);
}

/* ---- the check ---- */

static int figure_order(const void *a, const void *b)
{
	const struct figure *x = a, *y = b;

	return (x->span.at > y->span.at) - (x->span.at < y->span.at);
}

static int count_derived(struct arena *a, struct figures figures)
{
	struct str *value = arena_array(a, struct str, figures.n);
	int n = 0, n_distinct = 0;

	for (int i = 0; i < figures.n; i++)
		if (!figures.figure[i].source.p)
			value[n++] = figures.figure[i].value;
	qsort(value, (size_t)n, sizeof(*value), str_order);
	for (int i = 0; i < n; i++)
		n_distinct += i == 0 || !str_eq(value[i], value[i - 1]);
	return n_distinct;
}

/* The critic has to account for each derived figure, so there is a limit to their number. */
static void reject_too_many(struct search *s)
{
	const int n_distinct = count_derived(s->scratch, s->out->figures);
	const bool are_all_recorded = s->n_derived <= RECORDED_MAX;

	if (n_distinct > DERIVED_FIGURES_MAX || !are_all_recorded)
		result_fail(s->out, CHECK_MESSAGE(s->scratch, MSG_too_many_figures,
						  {"n", .number = are_all_recorded ? n_distinct
										   : s->n_derived},
						  {"limit", .number = DERIVED_FIGURES_MAX}));
}

static void run_grounding(struct arena *scratch, const void *args, const struct job_spec *spec,
			  struct checked *checked, struct check_result *out)
{
	struct evidence *evidence = check_evidence(checked, spec);
	const bool is_narrow = out->check->is_narrow;
	const bool is_selective = is_narrow && takes_formulas(args);
	/* A person may know more than the job says. */
	const bool is_sole_judge = is_selective && !checked->is_from_person &&
				   narrow_is_sole_judge(evidence, checked->derived);
	const bool judges_links =
		!is_narrow || is_sole_judge || narrow_judges_links(scratch, evidence);

	if (is_selective && !judges_links) {
		result_skip(out, MSG_nothing_to_compare);
		return;
	}
	struct search s = {
		.scratch = scratch,
		.args = args,
		.checked = checked,
		.evidence = evidence,
		.out = out,
		.scanner = scanner_of(scratch, evidence_vocabulary(evidence), checked->text),
		.citations = citations_list(scratch, checked->text, spec),
		.is_lenient = grounding_is_lenient(out->check),
		.is_selective = is_selective,
		.is_sole_judge = is_sole_judge,
		.is_code = is_narrow ? check_find_code(scratch, checked) : nullptr,
		.figures = BUF(INT32_MAX), /* RECORDED_MAX is the real limit */
		.has_formulas = checked->calculations.are_required && takes_formulas(args),
		.claims = BUF(INT32_MAX),
		.candidates = BUF(INT32_MAX),
	};

	s.scanner.numbers = checked->numbers;
	ground_links(&s, judges_links);
	scanner_hide_citations(&s.scanner, spec);
	if (!is_selective || is_sole_judge ||
	    narrow_judges_amounts(scratch, evidence, checked->text)) {
		ground_figures(&s);
		ground_spelled(&s);
	}

	const size_t n = s.figures.n / sizeof(struct figure);
	struct figure *figure = (void *)arena_take(scratch, &s.figures).p;

	if (s.has_formulas)
		verify_formulas(&s, figure);
	qsort(figure, n, sizeof(*figure), figure_order);
	out->figures = (struct figures){figure, (int)n};

	if (s.unsupported.list.n > 0)
		result_fail(out, CHECK_MESSAGE(scratch, MSG_unsupported_figure,
					       {"found", .list = &s.unsupported.list},
					       {"n", .number = s.unsupported.list.n}));
	if (s.differing.list.n > 0)
		result_fail(out, CHECK_MESSAGE(scratch, MSG_differs_from_variable,
					       {"found", .list = &s.differing.list,
						.kinds = s.differing.kind},
					       {"may_derive", .number = s.has_formulas}));
	if (s.unsupported_host.p)
		result_explain_link(scratch, out, evidence, s.unsupported_host);
	for (int i = 0; i < s.n_unseen; i++)
		result_fail_at(scratch, out, s.unseen[i].span, s.unseen[i].message);
	if (out->status != CHECK_FAILED && checked->derived != DERIVED_RECORDED)
		reject_too_many(&s);
}

/* A writer is allowed to calculate only if a critic will account for the result. */
static struct check_message rule_grounding(struct arena *a, const void *args,
					   const struct rule_context *context)
{
	const struct grounding *grounding = args;
	const bool may_derive = grounding->derived == RULE_CRITIC &&
				(context->in_full || context->derived != DERIVED_FAILS);
	const bool is_selective = context->is_narrow && takes_formulas(args);
	const bool has_amount = is_selective && context->evidence &&
				grounding_find_amount(context->evidence) == AMOUNT_IN_DATA;
	const bool is_sole_judge = is_selective && context->evidence &&
				   narrow_is_sole_judge(context->evidence, context->derived);

	if (context->for_critic ||
	    (is_selective && !has_amount && !is_sole_judge && !context->in_full))
		return NO_RULE;
	return CHECK_MESSAGE(a, MSG_rule_grounding, {"may_derive", .number = may_derive},
			     {"only_amounts", .number = is_selective},
			     {"and_dates", .number = is_sole_judge},
			     {"may_propose", .number = may_derive && grounding->proposals},
			     {"exempt", .list = &grounding->except_fields});
}

static void prepare_grounding(struct field_reader *r, const struct node *spec, void *args)
{
	const struct node *derived = node_get(spec, STR_OF("derived"));
	struct grounding *g = args;

	g->sets_derived = g->proposals || (derived && str_among(derived->text, derived_rules) >= 0);
	if (g->proposals && r->is_message)
		field_reject(r, spec, "proposals",
			     "only a profile can allow proposals; set it there");
	else if (g->proposals && g->derived == RULE_NEVER)
		field_reject(r, spec, "proposals",
			     "conflicts with `derived: never`; remove one of them");
}

static const struct field_row grounding_rows[] = {
	{"derived", &as_choice,
	 "What happens to a number, date or time that is not in the job: its formula is verified "
	 "and the critic must account for it, or it fails the check. Defaults to `never` in a "
	 "profile that computes variables, and otherwise to `critic`.",
	 MEMBER(struct grounding, derived), .choices = derived_rules},
	{"allow", &as_text,
	 "Terms whose figures need no support. A term that looks like a domain, "
	 "such as Socket.IO, also needs no review.",
	 TEXTS(struct grounding, allow), .max_items = ALLOW_MAX},
	{"except_fields", &as_text,
	 "Paths in a typed output whose values need no support, such as a `rating` that is the "
	 "model's own judgment.",
	 TEXTS(struct grounding, except_fields), .max_items = ALLOW_MAX},
	{"proposals", &as_flag, "Whether the model may propose figures of its own.",
	 MEMBER(struct grounding, proposals), .fallback = "false"},
	{"lenient", &as_flag,
	 "Whether links and figures may be copied from a variable of any type. Without a critic, "
	 "only amounts, percentages, dates, links and codes then need support. The default check "
	 "of an email is lenient.",
	 MEMBER(struct grounding, is_lenient), .fallback = "false"},
	{"reviews_quoted_links", &as_flag, MEMBER(struct grounding, reviews_quoted_links),
	 .form = FIELD_STORED},
	{0},
};

const struct check_type check_type_grounding = {
	.name = "grounding",
	.about = "Requires every link, email address, code and phone number to be in the job, and "
		 "every date to exist and to match its weekday. A number, amount, date or time "
		 "must be copied from the job's data, or be derived from it. The writer gives a "
		 "formula for what it calculates, and the check evaluates it. A derived amount, "
		 "percentage or date fails without one.",
	.arg = grounding_rows,
	DEFAULTS(struct grounding, .derived = RULE_CRITIC),
	.run = run_grounding,
	.judges_links = true,
	.rule = rule_grounding,
	.prepare = prepare_grounding,
	.takes_formulas = takes_formulas,
	.takes_proposals = takes_proposals,
	.needs_data = true,
	.reads_data = true,
	.can_be_narrow = true,
};

void checks_prefer_copying(const struct check *check, int n)
{
	for (int i = 0; i < n; i++) {
		struct grounding *args = (void *)check[i].args;

		if (check[i].type == &check_type_grounding && !args->sets_derived)
			args->derived = RULE_NEVER;
	}
}

void checks_review_quoted_links(const struct check *check, int n)
{
	for (int i = 0; i < n; i++) {
		struct grounding *args = (void *)check[i].args;

		if (grounding_is_lenient(&check[i]))
			args->reviews_quoted_links = true;
	}
}

bool grounding_reviews_quoted_links(const struct check *check)
{
	const struct grounding *args = check->args;

	return check->type == &check_type_grounding && args->reviews_quoted_links;
}

bool grounding_is_lenient(const struct check *check)
{
	const struct grounding *args = check->args;

	return check->type == &check_type_grounding && (args->is_lenient || check->is_narrow);
}

bool grounding_is_narrow(const struct check *check)
{
	return check->type == &check_type_grounding && check->is_narrow;
}

struct texts grounding_allowed_terms(const struct check *check)
{
	const struct grounding *args = check->args;

	return check->type == &check_type_grounding ? args->allow : (struct texts){0};
}

struct texts grounding_exempt_fields(const struct check *check)
{
	const struct grounding *args = check->args;

	return check->type == &check_type_grounding ? args->except_fields : (struct texts){0};
}
