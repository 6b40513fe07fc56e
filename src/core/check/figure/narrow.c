/*
 * core/check/figure/narrow.c - which figures a narrow `grounding` check is concerned with.
 *
 * Such a check is the default outside emails, so its text may be a story, a program or advice, in
 * which the writer is free to name prices and to link to other sites. It judges a figure only if
 * the job has something to compare it with: an amount if the job has an amount, a link if the job
 * has an amount or a link, and a number of a typed draft if a variable of its name has an amount.
 *
 * Only the job's variables, task, sources and constraints count for that. The rest of the profile
 * is the same for every job, and a submitted draft is what is being checked.
 *
 * An amount in the task or a constraint is often a budget, or the start of a calculation. If the
 * job has no others, a draft that repeats one may add its own.
 *
 * That leaves the other figures to the critic. If there is none, and the job has a source or
 * figures as data, the check judges every amount, link, percentage and date.
 */
#include "narrow.h"

#include "base/text/text.h"
#include "core/check/grounding.h"
#include "core/check/money_words.h"

#include <math.h>
#include <stdlib.h>

enum { PLAIN_AMOUNT_MIN = 10 };

/* A variable that is an amount of money. */
struct amount_variable {
	struct str key; /* the last part of its name; first, for str_order() */
	const struct variable *variable;
};

struct known_amounts {
	const struct amount_variable *variable; /* sorted by key */
	size_t n_variable;
	enum amount_place place;
};

static bool is_of_job(const struct evidence_text *t)
{
	return t->variable || t->source_no || str_is(t->source, "task") ||
	       str_is(t->source, "constraints");
}

/* ---- amounts ---- */

/* Returns "unit_price" for "items[1].unitPrice" and for "unit_price_cents". */
static struct str key_of(struct arena *a, struct str name)
{
	const struct str cents = STR("_cents");
	const char *dot = memrchr(name.p, '.', name.n);
	struct str key = str_sub(name, dot ? (size_t)(dot + 1 - name.p) : 0, name.n);

	if (str_ends(key, STR_OF("]")) && str_has(key, "["))
		key.n = (size_t)str_find(key, STR_OF("["), 0);
	key = text_snake_case(a, key);
	key.n -= str_ends(key, cents) ? cents.n : 0;
	return key;
}

/* Whether a name says that a number is money, as `open_balance` does, unlike `cost_center`. */
static bool names_money(struct arena *a, struct str key)
{
	if (name_has_word(key, PERCENT_WORDS " " COUNT_WORDS " center code tier level rank score"))
		return false;
	return name_is_for_money(a, key) || str_has(key, "price") ||
	       name_has_word(key, MONEY_WORDS " amt fee outstanding salary revenue budget msrp "
					      "prix montant precio importe prezzo 単価");
}

/* The names and codes of some currencies are also ordinary words, as in "5 pounds" or "PHP 8". */
static bool may_be_no_money(const struct scanner *s, struct str written)
{
	return (str_has(written, "pound") && strcmp(s->vocabulary->currency, "GBP") != 0) ||
	       str_starts(written, "php ") || str_starts(written, "top ");
}

/* Whether a figure is the $1 of a query or a script, as in "id = $1" or "{print $2}". */
static bool is_parameter(const struct scanner *s, const struct scanned *f)
{
	const size_t before = f->at - 1 - (peek(s, f->at - 1) == ' ');

	return peek(s, f->at) == '$' && f->end == f->at + strlen("$1") &&
	       (among_at(s, before, "=<>(") || among_at(s, f->end, ")}"));
}

static bool is_money(const struct scanner *s, const struct scanned *f)
{
	return f->interpretation[0].kind == INTERPRETATION_MONEY && !is_parameter(s, f) &&
	       !may_be_no_money(s, plain_between(s, f->at, f->end));
}

/* If the job's amounts have no currency, a model writes none either, as in "a fee of 4.50" or "it
 * is 546.00". A rating, a version or a length can have two decimals too, but is small or has a
 * unit. */
static bool is_plain_amount(struct evidence *e, const struct scanner *s, const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];
	const size_t next = skip_over(s, f->end, BLANKS);
	const struct str word = plain_between(s, next, letters_end(s, next));

	if (r->kind != INTERPRETATION_NUMBER || r->exponent != -2 || r->scale)
		return false;
	return is_bare_amount(s, f, job_spec_language_code(e->spec)) ||
	       (fabs(strtod(r->value.p, nullptr)) >= PLAIN_AMOUNT_MIN &&
		(among_at(s, f->end, ".,;\n") || f->end == s->plain.n ||
		 name_has_word(word, "is was by on for")));
}

bool narrow_judges_spelled(const struct scanner *s, const struct figure *f, bool is_sole_judge)
{
	if (str_ends(f->value, STR_OF("%")))
		return is_sole_judge && !str_is(f->value, "100%");
	return !may_be_no_money(s, span_text(s->text, f->span));
}

static struct scanner scanner_of_data(struct arena *a, struct evidence *e, struct str text)
{
	struct scanner s = scanner_of(a, evidence_vocabulary(e), text);

	s.is_foreign = true;
	return s;
}

static bool has_amount(struct arena *a, struct evidence *e, struct str text)
{
	struct scanner s = scanner_of_data(a, e, text);

	for (struct scanned f; scan_next(&s, &f);)
		if (is_money(&s, &f))
			return true;
	return false;
}

/* A `review` that mentions a price is no amount, whereas a `price` of "from $49" is one. */
static bool is_amount_variable(struct arena *a, struct evidence *e, const struct variable *v)
{
	if (v->type != VARIABLE_STRING && v->type != VARIABLE_NUMBER)
		return v->type == VARIABLE_MONEY;

	struct scanner s = scanner_of_data(a, e, v->value);
	struct scanned f;

	if (!scan_next(&s, &f))
		return false;

	const bool is_whole = f.span.n == (int64_t)str_trim(v->value).n;

	if (!names_money(a, key_of(a, v->name)))
		return is_whole && is_money(&s, &f);
	return is_money(&s, &f) || (is_whole && f.interpretation[0].kind == INTERPRETATION_NUMBER);
}

static const struct known_amounts *amounts_of(struct evidence *e)
{
	if (e->amounts)
		return e->amounts;

	const struct job_spec *spec = e->spec;
	struct arena *scratch = arena_new();
	struct amount_variable *all =
		arena_array(e->arena, struct amount_variable, spec->n_variable);
	size_t n = 0;

	for (const struct variable *v = spec->variable; v < spec->variable + spec->n_variable; v++)
		if (is_amount_variable(scratch, e, v))
			all[n++] = (struct amount_variable){key_of(e->arena, v->name), v};
	qsort(all, n, sizeof(*all), str_order);

	enum amount_place place = n > 0 || e->has_private_amount ? AMOUNT_IN_DATA : AMOUNT_NOWHERE;

	for (const struct evidence_text *t = e->first; t && place != AMOUNT_IN_DATA; t = t->next)
		if (is_of_job(t) && has_amount(scratch, e, t->seen))
			place = t->variable || t->source_no ? AMOUNT_IN_DATA
							    : AMOUNT_IN_INSTRUCTIONS;
	arena_free(scratch);
	e->amounts = arena_alloc(e->arena, sizeof(*e->amounts));
	*e->amounts = (struct known_amounts){all, n, place};
	return e->amounts;
}

enum amount_place grounding_find_amount(struct evidence *e)
{
	return amounts_of(e)->place;
}

bool grounding_repeats_amount(struct arena *a, struct evidence *e, struct str text)
{
	struct scanner s = scanner_of(a, evidence_vocabulary(e), text);

	for (struct scanned f; scan_next(&s, &f);)
		if ((is_money(&s, &f) || is_plain_amount(e, &s, &f)) &&
		    (known_source(a, e, &f, 0).p || lenient_source(a, e, &f).p))
			return true;
	return false;
}

void grounding_add_amounts(struct evidence *e, struct str text, struct str source)
{
	struct scanner s = scanner_of(e->arena, evidence_vocabulary(e), text);

	for (struct scanned f; scan_next(&s, &f);)
		if (is_money(&s, &f) || is_plain_amount(e, &s, &f))
			evidence_add(e, span_text(text, f.span), source, UNTRUSTED);
}

bool narrow_judges_amounts(struct arena *a, struct evidence *e, struct str text)
{
	const enum amount_place place = grounding_find_amount(e);

	return place == AMOUNT_IN_DATA ||
	       (place == AMOUNT_IN_INSTRUCTIONS && !grounding_repeats_amount(a, e, text));
}

/* ---- without a critic ---- */

/* A value such as "9 W" is data, whereas a question or a topic only mentions a figure. */
static bool begins_with_figure(struct evidence *e, const struct variable *v)
{
	struct arena *scratch = arena_new();
	struct scanner s = scanner_of_data(scratch, e, v->value);
	struct scanned f;
	const bool begins = scan_next(&s, &f) && f.span.at == 0 &&
			    f.interpretation[0].kind < INTERPRETATION_CODE;

	arena_free(scratch);
	return begins;
}

bool narrow_is_sole_judge(struct evidence *e, enum derived_policy policy)
{
	const struct job_spec *spec = e->spec;

	if (policy != DERIVED_FAILS)
		return false;
	for (const struct variable *v = spec->variable; v < spec->variable + spec->n_variable; v++)
		if (!str_is(v->name, "today") && begins_with_figure(e, v))
			return true;
	return spec->n_source > 0 || grounding_find_amount(e) == AMOUNT_IN_DATA;
}

bool narrow_is_date_or_percent(const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];

	return !f->number && (scanned_is_date(f) ||
			      (r->kind == INTERPRETATION_PERCENT && !str_is(r->value, "100")));
}

/* ---- the numbers of a typed draft ---- */

static bool may_equal(const struct scanned *f, struct str value)
{
	for (int i = 0; i < f->n_interpretation; i++)
		if (str_eq(f->interpretation[i].value, value))
			return true;
	return false;
}

static bool has_value(struct arena *a, struct evidence *e, const struct variable *v,
		      const struct scanned *number)
{
	if (v->exact.p)
		return may_equal(number, v->exact);

	/* The second interpretation of a JSON number is its amount, unless it is out of range. */
	if (name_has_word(text_snake_case(a, v->name), "cents") && number->n_interpretation > 1 &&
	    str_eq(cents_of(a, number->interpretation[1].value), v->value))
		return true;

	struct scanner s = scanner_of_data(a, e, v->value);

	for (struct scanned f; scan_next(&s, &f);)
		for (int i = 0; i < f.n_interpretation; i++)
			if (may_equal(number, f.interpretation[i].value))
				return true;
	return false;
}

/* A member at the top of a record is compared with the variables of its name that are in no list,
 * because it may be the sum of those that are. A member further down may describe something else,
 * such as a competitor's price, so any amount of the job supports it. */
static struct narrowed compare_member(struct arena *a, struct evidence *e, const struct scanned *f)
{
	const struct known_amounts *all = amounts_of(e);
	const struct str key = f->number->key.n ? key_of(a, f->number->key) : STR_OF("");
	struct narrowed result = {.matters = false};

	if (!bsearch(&key, all->variable, all->n_variable, sizeof(*all->variable), str_order))
		return result;
	if (!f->number->is_at_top)
		return (struct narrowed){.matters = true};
	for (size_t i = 0; i < all->n_variable; i++) {
		const struct variable *v = all->variable[i].variable;

		if (!str_eq(all->variable[i].key, key) || str_has(v->name, "["))
			continue;
		result = (struct narrowed){true, v, .is_equal = has_value(a, e, v, f)};
		if (result.is_equal)
			break;
	}
	return result;
}

struct narrowed narrow_figure(struct evidence *e, const struct scanner *s, const struct scanned *f)
{
	if (f->number)
		return compare_member(s->arena, e, f);
	return (struct narrowed){.matters = is_money(s, f) || is_plain_amount(e, s, f)};
}

bool narrow_may_be_given(struct arena *a, struct checked *checked, const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];

	if (r->kind == INTERPRETATION_DATE)
		return false;

	const struct interpretation in_table = {.value = interpretation_mantissa(a, r)};
	struct known_figure known;
	struct scanned other = *f;
	const bool may_lack_unit = r->kind == INTERPRETATION_PERCENT ||
				   (r->scale && in_table.value.n >= strlen("100"));

	if (may_lack_unit && known_figure(checked->evidence, &in_table, 0, &known) &&
	    !known.variable)
		return true;
	for (int i = 0; i < other.n_interpretation; i++)
		other.interpretation[i].is_guess = other.interpretation[i].is_partial;
	return known_source(a, checked->evidence, &other, 0).p ||
	       known_may_be_rounded(checked, f->interpretation);
}

/* ---- links ---- */

bool narrow_is_link(struct str text, const struct link *link)
{
	static const char *const endings[] = {".com", ".org", ".net", ".gov",	  ".edu", ".eu",
					      ".uk",  ".de",  ".fr",  ".example", ".jp",  nullptr};

	if (link->kind != LINK_URL)
		return link->kind != LINK_SCRIPT;
	if (!link_is_bare_domain(link))
		return str_has(link->host, ".");
	for (const char *const *ending = endings; *ending; ending++)
		if (str_ends(span_text(text, link->span), str_c(*ending)))
			return true;
	return false;
}

bool narrow_judges_links(struct arena *a, struct evidence *e)
{
	if (grounding_find_amount(e) != AMOUNT_NOWHERE)
		return true;
	for (const struct evidence_text *t = e->first; t; t = t->next) {
		struct link_finder finder = {.arena = a, .text = t->seen};

		for (struct link link; is_of_job(t) && link_next(&finder, &link);)
			if (link.kind == LINK_URL && narrow_is_link(t->seen, &link))
				return true;
	}
	return false;
}
