/*
 * core/loop/compare.c - parses the critic's comparison of two candidates, and chooses one of them.
 * loop/compare.h lists the rules.
 */
#include "core/loop/compare.h"

#include "base/core/array.h"
#include "base/text/text.h"
#include "core/loop/refine/repair.h"
#include "core/loop/unwrap.h"

/* The values of choice.reason. */
static const struct {
	const char *reason, *sentence;
} choices[] = {
	{"only_candidate", "no other candidate was generated"},
	{"equal", "both candidates are identical"},
	{"checks", "the other candidate is no closer to passing its hard checks"},
	{"both_orders", "the critic preferred it in both orders"},
	{"one_order", "the critic preferred it in one order, and the other was a tie"},
	{"tie_rule", "the critic preferred neither, so failed checks and order broke the tie"},
};

static bool read_comparison(struct arena *a, const struct json *object, const struct nonce *nonce,
			    struct comparison *out, struct err *err)
{
	static const char *const keys[] = {"nonce", "reasons", "better", nullptr};
	struct str better, reasons = {nullptr, 0};

	if (!json_get_str(object, "better", &better))
		return format_wrong_type(object, "better", "a string", err);
	better = text_lower(a, better);
	if (str_among(better, better_names) <= 0)
		return ERR_CODE(err, false, BREAKS_SCHEMA,
				"better is neither \"first\" nor \"second\" nor \"tie\"");
	if (json_get(object, "reasons") && !json_get_str(object, "reasons", &reasons))
		return format_wrong_type(object, "reasons", "a string", err);
	if (!format_has_nonce(object, nonce, err) || !format_has_only(object, keys, err))
		return false;
	out->better = (enum better)str_among(better, better_names);
	out->reasons = arena_str(a, reasons);
	return true;
}

bool compare_read(struct arena *a, struct str response, const struct nonce *nonce,
		  struct comparison *out)
{
	struct json *object;
	struct surroundings around;
	enum shape shape;
	struct err err;
	bool is_valid = unwrap_verdict(response, &object, &around, &shape, &err);

	if (is_valid) {
		is_valid = around.after.n
				   ? ERR_CODE(&err, false, BREAKS_SCHEMA, UNWRAP_TEXT_FOLLOWS)
				   : read_comparison(a, object, nonce, out, &err);
		json_free(object);
	}
	if (!is_valid) {
		const struct rejection why = rejection_of_error(a, &err);

		out->better = BETTER_invalid;
		out->invalid_reason = why.reason;
		out->breaks_schema = why.breaks_schema;
	}
	return is_valid;
}

/* Returns the number of the preferred draft, or -1 if there is none. */
static int preferred(const struct comparison *comparison)
{
	if (comparison->better == BETTER_first)
		return comparison->first_no;
	return comparison->better == BETTER_second ? 1 - comparison->first_no : -1;
}

static int with_fewer_failed_checks(const struct draft *draft)
{
	return draft[1].n_failed < draft[0].n_failed ? 1 : 0;
}

static struct choice by_preference(const struct history *history)
{
	const struct comparison *comparison = history->comparison;

	if (history->n_comparison == LOOP_COMPARISONS) {
		const int first = preferred(&comparison[0]), second = preferred(&comparison[1]);

		if (first >= 0 && first == second)
			return (struct choice){first, STR("both_orders")};
		if (first >= 0 && comparison[1].better == BETTER_tie)
			return (struct choice){first, STR("one_order")};
		if (second >= 0 && comparison[0].better == BETTER_tie)
			return (struct choice){second, STR("one_order")};
	}
	return (struct choice){with_fewer_failed_checks(history->draft), STR("tie_rule")};
}

bool compare_choose(const struct history *history, bool may_compare, struct choice *out)
{
	const struct draft *draft = history->draft;
	const int n = history->n_comparison;

	if (history->n_draft == 1)
		*out = (struct choice){0, STR("only_candidate")};
	else if (draft_repeats(&draft[1], &draft[0]))
		*out = (struct choice){0, STR("equal")};
	else if (draft[0].n_hard_failed > 0 || draft[1].n_hard_failed > 0)
		*out = (struct choice){repair_distance(&draft[1]) < repair_distance(&draft[0]),
				       STR("checks")};
	else if (may_compare && n < LOOP_COMPARISONS &&
		 (n == 0 || history->comparison[n - 1].better != BETTER_invalid))
		return false;
	else
		*out = by_preference(history);
	return true;
}

const char *compare_explain(struct str reason)
{
	for (size_t i = 0; i < ARRAY_LEN(choices); i++)
		if (str_is(reason, choices[i].reason))
			return choices[i].sentence;
	return nullptr;
}
