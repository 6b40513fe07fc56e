/*
 * core/check/figure/computed.c - finds the figure that each calculation names, evaluates the
 * formulas, and gives each figure its proof.
 *
 * A document writes one result in several ways: "-2.3" in a table, and "fell by $2.3 million" in a
 * sentence. So figures are compared by magnitude, and the critic judges the sign.
 */
#include "computed.h"

#include "base/text/text.h"
#include "known.h"

#include <sys/param.h>

enum { PASSES_MAX = 5 }; /* a formula may use a result that is listed after it */
enum { RESULT_PLACES = 4, STEPS_MIN = 4, DAYS_MAX = 31 };
static const char *const proposal_marks[] = {"proposed", "Proposed", "提案", nullptr};

/* A calculation that is being checked. */
struct work {
	const struct calculation *calculation;
	struct claim stated;	    /* its figure, as the calculation gives it */
	struct claim range_end;	    /* if that is a range of dates */
	const struct claim *target; /* that figure in the text, or else `stated` */
	bool is_proposal;
	struct evaluation evaluation;
	const struct proven *proven;
	bool is_contradicted;
	const struct claim *correction; /* if so, its result in the text; or NULL */
	bool is_replaced;
};

struct claim claim_of(const struct scanner *s, const struct scanned *f, bool is_copied)
{
	const struct interpretation *r = &f->interpretation[0];
	const int32_t before = text_ending_at(s->text, (size_t)f->span.at);
	struct claim claim = {.is_copied = is_copied,
			      .sign = before == '+',
			      .is_in_range =
				      r->kind == INTERPRETATION_DATE && f->n_interpretation > 1};

	if (r->kind <= INTERPRETATION_MONEY) {
		claim.amount = *r;
		claim.amount.value = interpretation_magnitude(r);
		claim.mantissa = interpretation_mantissa(s->arena, r);
		if (claim.amount.value.n < r->value.n || text_is_among(before, "-−–－▲△"))
			claim.sign = -1;
	}
	for (int i = f->n_interpretation; i-- > 0;)
		if (f->interpretation[i].kind == INTERPRETATION_DATE &&
		    (i == 0 || !f->interpretation[i].is_guess))
			claim.date = f->interpretation[i].date;
	return claim;
}

/* ---- comparing ---- */

static bool are_same_day(struct day a, struct day b)
{
	return a.month && a.month == b.month && a.day == b.day &&
	       (!a.year || !b.year || a.year == b.year);
}

/* Whether two figures can be the same one. Either may lack its sign, its unit or its "million". */
static bool names(const struct claim *x, const struct claim *y)
{
	const struct interpretation *a = &x->amount, *b = &y->amount;

	if (are_same_day(x->date, y->date))
		return true;
	if (!a->value.p || x->sign * y->sign < 0 ||
	    !(str_eq(a->value, b->value) ||
	      (!a->scale != !b->scale && str_eq(x->mantissa, y->mantissa))))
		return false;
	if (a->kind != b->kind)
		return a->kind == INTERPRETATION_NUMBER || b->kind == INTERPRETATION_NUMBER;
	return !a->currencies.n || !b->currencies.n ||
	       currencies_overlap(a->currencies, b->currencies);
}

/* Whether the formula's result is the kind of thing that the claim is. */
static bool is_comparable(const struct work *w, const struct claim *claim)
{
	const struct interpretation *r = &claim->amount, *target = &w->target->amount;
	const struct evaluation *e = &w->evaluation;

	if (e->result.is_date)
		return claim->date.month && !(claim->date.day && e->result.lacks_day);
	return r->value.p && (!e->currencies.p || interpretation_has_currency(r, e->currencies)) &&
	       (r->kind == target->kind || target->kind == INTERPRETATION_NUMBER ||
		(r->kind == INTERPRETATION_NUMBER && !interpretation_is_small(r)));
}

/* Trailing zeros are rounding only for one figure, as in "about $5,900". In a sum, they are a
 * mistake. The first two digits always count. */
static int exponent_of(const struct evaluation *e, const struct interpretation *r)
{
	size_t n_zero = 0;

	if (!e->is_one_operand || r->exponent < 0 || str_has(r->value, "."))
		return r->exponent;
	while (n_zero + 2 < r->value.n && r->value.p[r->value.n - 1 - n_zero] == '0')
		n_zero++;
	return MAX((int)n_zero, r->exponent);
}

/* Only the job's wording says which way to round, so either is left to the critic, as long as that
 * changes the figure by less than 1. "$104.00" may be a whole amount. */
static bool is_rounded_either_way(struct rational size, const struct interpretation *r)
{
	const bool is_whole_amount = r->kind == INTERPRETATION_MONEY && !str_has(r->value, ".");

	return rational_is_next_to(size, r->value, is_whole_amount ? 0 : MIN(r->exponent, 0));
}

/* A step that is nearly as large as the result could turn that into any amount. */
static bool is_rounded_to_step(struct rational size, struct rational step,
			       const struct interpretation *r)
{
	struct arena *a = arena_new();
	const struct rational steps =
		rational_apply(a, rational_of_decimal(a, r->value), '/', step);
	const bool is_rounded =
		rational_to_int(steps, STEPS_MIN, INT64_MAX, &(int64_t){0}) &&
		rational_is_next_to(rational_apply(a, size, '/', step), str_c(steps.text), 0);

	arena_free(a);
	return is_rounded;
}

static bool has_size(const struct evaluation *e, const struct claim *claim)
{
	const struct rational size = rational_magnitude(e->result.value);
	const struct interpretation *r = &claim->amount;

	/* The bare numbers of a table may be in millions already. */
	return rational_rounds_to(size, r->value, exponent_of(e, r)) ||
	       is_rounded_either_way(size, r) ||
	       (e->step.text && is_rounded_to_step(size, e->step, r)) ||
	       (!e->has_money && rational_rounds_to(size, claim->mantissa, r->exponent - r->scale));
}

static bool agrees(const struct work *w, const struct claim *claim)
{
	const struct evaluation *e = &w->evaluation;
	struct day day = quantity_day(e->result);

	if (!is_comparable(w, claim))
		return false;
	if (e->result.is_date) {
		day.day = claim->date.day ? day.day : 0;
		return are_same_day(day, claim->date);
	}
	/* A minus sign may mark a deduction, but a plus sign always means a rise. */
	return has_size(e, claim) && !(claim->sign > 0 && rational_is_negative(e->result.value));
}

/* ---- evaluating ---- */

/* Higher for a better match. "5" is more likely the derived "5%" than the copied "5 days". */
static int likeness(const struct claim *stated, const struct claim *claim)
{
	const struct interpretation *a = &stated->amount, *b = &claim->amount;
	const bool has_same_unit = a->kind == b->kind && (a->kind != INTERPRETATION_NUMBER ||
							  (a->unit.n && str_eq(a->unit, b->unit)));

	if (!names(stated, claim))
		return 0;
	return 1 + (a->kind == b->kind) + (a->exponent == b->exponent) +
	       (stated->sign == claim->sign) + 2 * !claim->is_copied + 8 * has_same_unit;
}

static void find_target(struct work *w, const struct claim *claim, int n)
{
	int64_t day;
	int best = 0;

	w->target = &w->stated;
	for (int i = 0; i < n; i++) {
		if (likeness(&w->stated, &claim[i]) > best) {
			best = likeness(&w->stated, &claim[i]);
			w->target = &claim[i];
		}
	}
	if (best || w->stated.amount.kind != INTERPRETATION_NUMBER ||
	    !str_to_int(w->stated.amount.value, 1, DAYS_MAX, &day))
		return;
	for (int i = 0; i < n; i++) {
		if (claim[i].date.day == day && claim[i].is_in_range) { /* the 13 of "May 3-13" */
			w->stated = claim[i];
			w->target = &claim[i];
		}
	}
}

static bool is_json_number(const struct checked *checked, struct str figure)
{
	for (int i = 0; i < checked->numbers.n; i++)
		if (str_eq(figure, span_text(checked->text, checked->numbers.item[i].span)))
			return true;
	return false;
}

static void read_stated(struct calculator *c, struct work *w)
{
	struct scanner scanner =
		scanner_of(c->a, evidence_vocabulary(c->checked->evidence), w->calculation->figure);
	const struct json_number whole = {.span = span_of(scanner.text, scanner.text)};
	struct scanned figure;

	if (is_json_number(c->checked, scanner.text))
		scanner.numbers = (struct json_numbers){&whole, 1};
	if (scan_next(&scanner, &figure))
		w->stated = claim_of(&scanner, &figure, false);
	if (w->stated.date.month && scan_next(&scanner, &figure))
		w->range_end = claim_of(&scanner, &figure, false);
}

static bool proves_target(const struct work *w)
{
	return !w->evaluation.fault && agrees(w, w->target);
}

/* A 2 may be a constant or stand for the job's "2 million", so the plain interpretation comes
 * first. */
static void read_formula(struct calculator *c, struct work *w)
{
	const struct interpretation *amount =
		w->target->amount.value.p ? &w->target->amount : nullptr;
	struct work other = *w;

	c->reads_mantissas = false;
	w->evaluation = formula_evaluate(c, w->calculation->formula, amount);
	if (!amount || proves_target(w))
		return;
	c->reads_mantissas = true;
	other.evaluation = formula_evaluate(c, w->calculation->formula, amount);
	if (proves_target(&other) || (w->evaluation.fault && !other.evaluation.fault))
		w->evaluation = other.evaluation;
}

/* Returns false if the formula is invalid, and otherwise offers its result to the others. */
static bool evaluate(struct calculator *c, struct work *w, const struct claim *claim, int n)
{
	read_formula(c, w);
	if (w->range_end.date.day && agrees(w, &w->range_end)) {
		w->stated = w->range_end;
		find_target(w, claim, n);
	}
	if (!w->evaluation.fault && !is_comparable(w, w->target))
		w->evaluation.fault = FAULT_MALFORMED;
	/* With an unknown operand, a formula cannot prove its figure, but can still contradict
	 * it. Not so for a date, whose repair would be led to a wrong one. */
	w->is_contradicted =
		w->evaluation.result.value.text && is_comparable(w, w->target) &&
		!agrees(w, w->target) &&
		(!w->evaluation.fault || (w->evaluation.fault == FAULT_OPERAND &&
					  !w->target->is_copied && !w->evaluation.result.is_date));
	if (w->evaluation.fault)
		return false;
	for (int i = 0; w->is_contradicted && !w->correction && i < n; i++)
		if (claim[i].amount.kind == w->target->amount.kind && agrees(w, &claim[i]))
			w->correction = &claim[i];

	const struct claim *written = w->is_contradicted ? w->correction : w->target;

	if (written) {
		w->proven = &c->proven[c->n_proven];
		c->proven[c->n_proven++] =
			(struct proven){written->amount, written->mantissa, &w->evaluation,
					.is_in_text = written != &w->stated};
	}
	return true;
}

/* Offers a proposal to the formulas. The text must state it, or else a total would still be proved
 * after its quantity was changed. */
static void propose(struct calculator *c, struct work *w)
{
	const struct claim *t = w->target;
	const struct interpretation date = {INTERPRETATION_DATE, .date = t->date};

	w->evaluation = operand_of_proposal(c, t->amount.value.p ? &t->amount : &date);
	if (!w->evaluation.fault)
		c->proven[c->n_proven++] =
			(struct proven){t->amount, t->mantissa, &w->evaluation, .is_in_text = true};
}

/* An invalid formula can replace only another invalid one, and a wrong result cannot be turned into
 * a proposal. */
static bool replaces(const struct work *w, const struct work *old)
{
	const bool is_as_good =
		!w->evaluation.fault || (old->evaluation.fault && w->evaluation.result.value.text);

	return is_as_good && !(w->is_proposal && old->is_contradicted) &&
	       w->calculation->age < old->calculation->age &&
	       (w->target == old->target ||
		(old->is_contradicted && names(w->target, old->target)));
}

static void evaluate_all(struct calculator *c, struct work *work, int n_work,
			 const struct claim *claim, int n)
{
	bool has_progress = true;

	c->proven = arena_array(c->a, struct proven, n_work + c->checked->calculations.proofs.n);
	for (struct work *w = work; w < work + n_work; w++)
		if (w->is_proposal && w->target != &w->stated)
			propose(c, w);
	for (int pass = 0; has_progress && pass < PASSES_MAX; pass++) {
		has_progress = false;
		for (struct work *w = work; w < work + n_work; w++)
			if (!w->is_proposal && (pass == 0 || w->evaluation.fault == FAULT_OPERAND))
				has_progress |= evaluate(c, w, claim, n);
	}
	for (struct work *old = work; old < work + n_work; old++)
		for (const struct work *w = work; w < work + n_work; w++)
			old->is_replaced |= replaces(w, old);
}

/* ---- proofs ---- */

/* "3 days" is not about "3 seats". */
static bool is_about(const struct work *w, const struct claim *claim)
{
	const struct interpretation *a = &w->target->amount, *b = &claim->amount;
	const bool has_other_unit = w->stated.amount.unit.n && interpretation_is_small(b) &&
				    a->value.p && !str_eq(a->unit, b->unit);

	return w->target != &w->stated && names(w->target, claim) && names(&w->stated, claim) &&
	       !has_other_unit;
}

/* A proposed "250" is not about "$250", nor about the job's "250 stores" if the text has a better
 * match. */
static bool proposes(const struct work *w, const struct claim *claim)
{
	return w->evaluation.is_proposed && !w->evaluation.fault && is_about(w, claim) &&
	       (!w->is_proposal || claim->amount.kind == w->target->amount.kind) &&
	       (!claim->is_copied ||
		likeness(&w->stated, claim) == likeness(&w->stated, w->target));
}

/* Whether the writer has calculated a result that neither the text nor another formula has. "5
 * stores" does not state "5%". */
static bool is_unstated(const struct work *w)
{
	const bool is_lacking =
		w->target == &w->stated || w->is_contradicted ||
		(w->stated.amount.kind != INTERPRETATION_NUMBER &&
		 w->target->amount.kind == INTERPRETATION_NUMBER && w->target->amount.unit.n);

	return is_lacking && !w->is_proposal && !w->evaluation.fault &&
	       !w->evaluation.is_one_operand && !w->is_replaced && !w->correction &&
	       !(w->proven && w->proven->is_used);
}

/* "June 2027" needs no formula of its own beside a computed "June 7". */
static bool is_in_month(const struct work *w, const struct claim *claim)
{
	return claim->date.month && !claim->date.day && !claim->amount.value.p && proves_target(w);
}

/* Whether the writer has calculated a date, but has not used it. If the text has a date that
 * would pass without a formula, it was meant to be that one. */
static bool is_stray_date(const struct work *w)
{
	return !w->evaluation.fault && w->evaluation.result.is_date && w->target == &w->stated &&
	       !w->correction && !(w->proven && w->proven->is_used);
}

/* Whether the formula leaves a figure with the same value alone, if that has another origin. It
 * does if its own figure is right, or has been corrected since the writer gave it. */
static bool is_settled(const struct work *w)
{
	return !w->is_contradicted || (w->correction && w->calculation->age > 0);
}

static void prove(struct claim *claim, const struct work *work, int n_work)
{
	const struct work *right = nullptr, *invalid = nullptr, *stray = nullptr, *wrong = nullptr;

	for (const struct work *w = work; w < work + n_work; w++) {
		const bool is_named = is_about(w, claim);

		/* An earlier draft's date was corrected, and says nothing about the job's. */
		if (is_stray_date(w) && claim->date.day && !claim->amount.value.p &&
		    !claim->needs_formula && w->calculation->age == 0)
			stray = w;
		if (w->is_replaced || (!is_named && !w->correction && !is_in_month(w, claim)))
			continue;
		claim->is_proposed |= proposes(w, claim);
		if (w->is_proposal)
			right = !right && proposes(w, claim) ? w : right;
		else if (w->evaluation.fault && (!w->is_contradicted || claim->is_copied))
			invalid = invalid ? invalid : w;
		else if (!w->evaluation.fault && agrees(w, claim))
			right = right && !right->is_proposal && w->target != claim ? right : w;
		else if (is_named && is_comparable(w, claim) && (!wrong || !is_settled(w)))
			wrong = w;
	}
	if (!wrong && !right && !invalid && !claim->is_copied)
		wrong = stray;
	if (wrong && !(is_settled(wrong) && (right || claim->is_copied))) {
		claim->proof = PROOF_CONTRADICTED;
		claim->evaluation = &wrong->evaluation;
		if (invalid && invalid->calculation->age < wrong->calculation->age)
			claim->refused = &invalid->evaluation;
	} else if (right || invalid) {
		claim->proof = right ? PROOF_COMPUTED : PROOF_INVALID;
		claim->evaluation = right ? &right->evaluation : &invalid->evaluation;
	}
}

static bool is_unproven_date(const struct claim *claim)
{
	return claim->date.day && !claim->is_copied && claim->proof <= PROOF_INVALID;
}

/* Tries the earlier proofs on the dates that the writer's formulas neither prove nor contradict. */
static void reuse_proofs(struct calculator *c, struct claim *claim, int n)
{
	const struct texts proofs = c->checked->calculations.proofs;

	for (int i = 0; i < proofs.n; i++) {
		struct evaluation *e = arena_alloc(c->a, sizeof(*e));

		*e = formula_evaluate(c, proofs.text[i], nullptr);
		if (e->fault || !e->result.is_date || e->result.lacks_day)
			continue;
		c->proven[c->n_proven++] = (struct proven){.evaluation = e, .is_in_text = true};
		for (int k = 0; k < n; k++) {
			if (is_unproven_date(&claim[k]) &&
			    are_same_day(quantity_day(e->result), claim[k].date)) {
				claim[k].proof = PROOF_COMPUTED;
				claim[k].evaluation = e;
			}
		}
	}
}

void claims_prove(struct arena *a, struct checked *checked, struct claim *claim, int n,
		  bool takes_proposals, enum result_use *use)
{
	const int n_work = checked->calculations.n;
	struct work *work = arena_array(a, struct work, n_work);
	struct calculator calculator = {.a = a, .checked = checked};
	bool has_unproven_date = false;

	for (int i = 0; i < n_work; i++) {
		work[i].calculation = &checked->calculations.item[i];
		work[i].is_proposal = takes_proposals &&
				      str_among(work[i].calculation->formula, proposal_marks) >= 0;
		read_stated(&calculator, &work[i]);
		find_target(&work[i], claim, n);
	}
	evaluate_all(&calculator, work, n_work, claim, n);
	for (int i = 0; use && i < n_work; i++)
		use[i] = MAX(use[i], is_unstated(&work[i]) ? RESULT_UNSTATED : RESULT_EXPLAINED);
	for (int i = 0; i < n; i++) {
		prove(&claim[i], work, n_work);
		has_unproven_date |= is_unproven_date(&claim[i]);
	}
	if (has_unproven_date)
		reuse_proofs(&calculator, claim, n);
}

struct str claim_result(struct arena *a, const struct claim *claim)
{
	const struct quantity result = claim->evaluation->result;
	const int n_places = MIN(MAX(RESULT_PLACES, -claim->amount.exponent), PLACES_MAX);

	if (result.is_date)
		return day_text(a, quantity_day(result));
	return rational_to_decimal(a, result.value, n_places);
}

bool claim_is_exact(const struct claim *claim)
{
	const struct rational result = claim->evaluation->result.value;

	return claim->evaluation->result.is_date ||
	       ((claim->sign < 0) == rational_is_negative(result) &&
		rational_rounds_to(rational_magnitude(result), claim->amount.value, -PLACES_MAX));
}
