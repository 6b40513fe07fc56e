/*
 * core/check/figure/computed.h - compares the figures of a text with the formulas of its writer.
 *
 * A figure is computed if it is the magnitude of its formula's result, rounded to the precision in
 * which it is written. A formula that contradicts its figure keeps applying to later drafts, until
 * the writer corrects the figure or gives another valid formula for it.
 *
 * The idea of verifying numbers outside the model, and failing closed, is from "Proof-Carrying
 * Numbers" (Solatorio, 2025, arXiv 2509.06902).
 */
#ifndef CHECK_FIGURE_COMPUTED_H
#define CHECK_FIGURE_COMPUTED_H

#include "formula.h"

enum proof {
	PROOF_NONE,    /* no calculation names the figure */
	PROOF_INVALID, /* evaluation->fault says why */
	PROOF_COMPUTED,
	PROOF_CONTRADICTED,
};

/* A figure of the text that a formula could be for. */
struct claim {
	/* Without its sign; its value is absent if the figure is not one. */
	struct interpretation amount;
	int sign;	     /* -1 or 1 if one is written, and otherwise 0 */
	struct str mantissa; /* the value without its multiplier: 1.2 for 1.2 million */
	struct day date;     /* its month is 0 if the figure cannot be one */
	bool is_in_range;    /* it is a day whose month stands at the other end */
	bool is_copied;
	bool needs_formula; /* it fails without one */

	/* Set by claims_prove(). */
	enum proof proof; /* a proposal itself counts as computed, from nothing */
	bool is_proposed;
	const struct evaluation *evaluation;
	const struct evaluation *refused; /* an invalid formula that was to replace that one */
};

/* Borrows the strings of the figure's interpretations. */
struct claim claim_of(const struct scanner *, const struct scanned *, bool is_copied);

/* Evaluates checked->calculations for its @n claims, which are in reading order, and reports the
 * @use of each, unless that is NULL. Unless @takes_proposals, "proposed" is an invalid formula.
 * Allocates in @a. */
void claims_prove(struct arena *a, struct checked *checked, struct claim *, int n,
		  bool takes_proposals, enum result_use *use);

/* Returns the result of a claim's valid formula as a plain decimal, or as YYYY-MM-DD. */
struct str claim_result(struct arena *a, const struct claim *);

/* Whether a computed claim is its result, neither rounded nor with another sign. */
bool claim_is_exact(const struct claim *);

#endif
