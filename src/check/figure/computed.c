/*
 * check/figure/computed.c - finds the figure that each calculation names, evaluates the formulas,
 * and gives each figure its proof.
 */
#include "computed.h"

#include "base/text.h"
#include "known.h"

#include <sys/param.h>

enum { PASSES_MAX = 5 }; /* a formula may use a result that is listed after it */
enum { RESULT_PLACES = 4 };

/* A calculation that is being checked. */
struct work {
	const struct calculation *calculation;
	struct claim stated;	    /* its figure, as the calculation gives it */
	const struct claim *target; /* that figure in the text, or else `stated` */
	struct evaluation evaluation;
	bool is_replaced;
	const struct claim *correction; /* the result in the text, if the target contradicts it */
	const struct proven *proven;
};

struct claim claim_of(const struct scanner *s, const struct scanned *f, bool is_copied)
{
	struct claim claim = {.is_copied = is_copied,
			      .may_be_negative =
				      text_is_among(text_ending_at(s->plain, f->at), "-~▲△")};

	if (f->reading[0].kind <= READING_MONEY)
		claim.amount = f->reading[0];
	for (int i = f->n_reading; i-- > 0;)
		if (f->reading[i].kind == READING_DATE && (i == 0 || !f->reading[i].is_guess))
			claim.date = f->reading[i].date;
	return claim;
}

/* ---- comparing ---- */

static bool are_same_day(struct day a, struct day b)
{
	return a.month && a.month == b.month && a.day == b.day &&
	       (!a.year || !b.year || a.year == b.year);
}

/* A calculation may leave out the currency or the percent sign, and so may a table cell. */
static bool names(const struct claim *stated, const struct claim *claim)
{
	const struct reading *a = &stated->amount, *b = &claim->amount;

	if (are_same_day(stated->date, claim->date))
		return true;
	if (!a->value.p || !(str_eq(a->value, b->value) ||
			     (claim->may_be_negative && str_eq(reading_magnitude(a), b->value))))
		return false;
	if (a->kind != b->kind)
		return a->kind == READING_NUMBER || b->kind == READING_NUMBER;
	return !a->currencies.n || !b->currencies.n ||
	       currencies_overlap(a->currencies, b->currencies);
}

/* Whether the formula's result is the kind of thing that the claim is. */
static bool is_comparable(const struct work *w, const struct claim *claim)
{
	const struct reading *r = &claim->amount, *target = &w->target->amount;
	const struct evaluation *e = &w->evaluation;
	const bool is_any_kind = w->target == &w->stated && target->kind == READING_NUMBER;

	if (e->result.is_date)
		return claim->date.month != 0;
	return r->value.p && (r->kind == target->kind || is_any_kind) &&
	       (!e->currencies.p || reading_has_currency(r, e->currencies));
}

/* Trailing zeros are rounding only in "about $5,900" for one figure. In a sum, they are a
 * mistake. */
static int exponent_of(const struct evaluation *e, const struct reading *r)
{
	int n_zero = 0;

	if (!e->is_one_operand || r->exponent < 0 || str_has(r->value, "."))
		return r->exponent;
	while ((size_t)n_zero + 1 < r->value.n &&
	       r->value.p[r->value.n - 1 - (size_t)n_zero] == '0')
		n_zero++;
	return MAX(n_zero, r->exponent);
}

static bool agrees(const struct work *w, const struct claim *claim)
{
	const struct quantity result = w->evaluation.result;

	if (!result.is_date) {
		const int exponent = exponent_of(&w->evaluation, &claim->amount);

		return rational_rounds_to(result.value, claim->amount.value, exponent) ||
		       (claim->may_be_negative &&
			rational_rounds_to(rational_magnitude(result.value), claim->amount.value,
					   exponent));
	}

	struct day day = quantity_day(result);

	if (!claim->date.day)
		day.day = 0;
	return are_same_day(day, claim->date);
}

/* ---- evaluating ---- */

/* Higher for a better match. "5" is more likely the derived "5%" than the copied "5 days". */
static int likeness(const struct claim *stated, const struct claim *claim)
{
	const struct reading *a = &stated->amount, *b = &claim->amount;
	const bool has_same_sign = a->kind != READING_NUMBER && a->kind == b->kind;
	const bool has_same_unit = a->unit.n && str_eq(a->unit, b->unit);

	if (!names(stated, claim))
		return 0;
	return 1 + (a->kind == b->kind) + 2 * !claim->is_copied +
	       4 * (has_same_sign || has_same_unit);
}

static void find_target(struct calculator *c, struct work *w, const struct claim *claim, int n)
{
	/* At the start of a text, a minus sign would be read as a bullet. */
	const struct str text = arena_printf(c->a, ": %.*s", STR_ARG(w->calculation->figure));
	struct scanner scanner = scanner_of(c->a, known_vocabulary(c->checked->evidence), text);
	struct scanned figure;
	int best = 0;

	if (scan_next(&scanner, &figure))
		w->stated = claim_of(&scanner, &figure, false);
	w->target = &w->stated;
	for (int i = 0; i < n; i++) {
		if (likeness(&w->stated, &claim[i]) > best) {
			best = likeness(&w->stated, &claim[i]);
			w->target = &claim[i];
		}
	}
}

/* Returns false if the formula is invalid, and otherwise offers its result to the others. */
static bool evaluate(struct calculator *c, struct work *w, const struct claim *claim, int n)
{
	const struct reading *amount = w->target->amount.value.p ? &w->target->amount : NULL;
	const struct claim *written = w->target;

	w->evaluation = formula_evaluate(c, w->calculation->formula, amount);
	if (!w->evaluation.fault && !is_comparable(w, w->target))
		w->evaluation.fault = FAULT_MALFORMED;
	if (w->evaluation.fault)
		return false;
	if (!agrees(w, w->target)) {
		for (int i = 0; !w->correction && i < n; i++)
			if (is_comparable(w, &claim[i]) && agrees(w, &claim[i]))
				w->correction = &claim[i];
		written = w->correction;
	}
	if (written) {
		w->proven = &c->proven[c->n_proven];
		c->proven[c->n_proven++] = (struct proven){written->amount, &w->evaluation,
							   .is_in_text = written != &w->stated};
	}
	return true;
}

static void evaluate_all(struct calculator *c, struct work *work, int n_work,
			 const struct claim *claim, int n)
{
	bool has_progress = true;

	c->proven = arena_array(c->a, struct proven, n_work);
	for (int pass = 0; has_progress && pass < PASSES_MAX; pass++) {
		has_progress = false;
		for (struct work *w = work; w < work + n_work; w++)
			if (pass == 0 || w->evaluation.fault == FAULT_OPERAND)
				has_progress |= evaluate(c, w, claim, n);
	}
	for (struct work *old = work; old < work + n_work; old++)
		for (const struct work *w = work; w < work + n_work; w++)
			old->is_replaced |= !w->evaluation.fault && w->target == old->target &&
					    w->calculation->age < old->calculation->age;
}

/* ---- proofs ---- */

/* "3 days" is not about "3 seats". */
static bool is_about(const struct work *w, const struct claim *claim)
{
	const struct reading *a = &w->target->amount, *b = &claim->amount;
	const bool has_other_unit = w->stated.amount.unit.n && reading_is_small(b) && a->value.p &&
				    !str_eq(a->unit, b->unit);

	return names(w->target, claim) && a->kind == b->kind && !has_other_unit;
}

/* Whether the writer has just calculated a date, but has not used it. If the text has a date that
 * nothing accounts for, it was meant to be that one. */
static bool is_stray_date(const struct work *w)
{
	return w->calculation->age == 0 && !w->evaluation.fault && w->evaluation.result.is_date &&
	       w->target == &w->stated && !w->correction && !(w->proven && w->proven->is_used);
}

static void prove(struct claim *claim, const struct work *work, int n_work)
{
	const struct work *right = NULL, *invalid = NULL, *stray = NULL;
	const struct work *wrong = NULL; /* preferably one that is not corrected yet */

	for (const struct work *w = work; w < work + n_work; w++) {
		const bool is_named = w->target != &w->stated && is_about(w, claim);

		if (is_stray_date(w) && claim->date.day && !claim->amount.value.p)
			stray = w;
		if (w->is_replaced || (!is_named && !w->correction))
			continue;
		if (w->evaluation.fault)
			invalid = invalid ? invalid : w;
		else if (is_comparable(w, claim) && agrees(w, claim))
			right = right ? right : w;
		else if (is_named && is_comparable(w, claim) &&
			 (!wrong || !w->correction || w->calculation->age == 0))
			wrong = w;
	}
	if (!wrong && !right && !invalid && !claim->is_copied)
		wrong = stray;
	/* Once a wrong result is corrected, the same value may remain where it is right. */
	if (wrong &&
	    !(wrong->correction && wrong->calculation->age > 0 && (right || claim->is_copied))) {
		claim->proof = PROOF_CONTRADICTED;
		claim->evaluation = &wrong->evaluation;
	} else if (right || invalid) {
		claim->proof = right ? PROOF_COMPUTED : PROOF_INVALID;
		claim->evaluation = right ? &right->evaluation : &invalid->evaluation;
	}
}

void claims_prove(struct arena *a, struct checked *checked, struct claim *claim, int n)
{
	const int n_work = checked->calculations.n;
	struct work *work = arena_array(a, struct work, n_work);
	struct calculator calculator = {.a = a, .checked = checked};

	for (int i = 0; i < n_work; i++) {
		work[i].calculation = &checked->calculations.item[i];
		find_target(&calculator, &work[i], claim, n);
	}
	evaluate_all(&calculator, work, n_work, claim, n);
	for (int i = 0; i < n; i++)
		prove(&claim[i], work, n_work);
}

struct str claim_result(struct arena *a, const struct claim *claim)
{
	const struct quantity result = claim->evaluation->result;
	const struct day day = quantity_day(result);
	const int n_places = MIN(MAX(RESULT_PLACES, -claim->amount.exponent), PLACES_MAX);

	if (result.is_date)
		return arena_printf(a, "%04d-%02d-%02d", day.year, day.month, day.day);
	return rational_to_decimal(a, result.value, n_places);
}
