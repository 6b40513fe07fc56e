/*
 * cmd/report/worth.c - answers "Is the loop worth it?" by comparing it with one-shot mode.
 * The SQL function loop_worth() computes the numbers.
 */
#include "report.h"

#include "base/core/array.h"
#include "base/number/decimal.h"

#include <math.h>

enum { NUMBER_BYTES_MAX = 64 };
enum { WHOLE_USD_MIN = 10 }; /* in a sentence, larger amounts have no cents */

enum unit { UNIT_COUNT, UNIT_USD };

/* Formats a rounded value with its unit, or a dash for NAN. */
static const char *format_value(struct arena *a, enum unit unit, double value)
{
	struct buf digits = BUF(NUMBER_BYTES_MAX);

	if (isnan(value))
		return "-";
	if (unit == UNIT_USD)
		return arena_printf(a, "%s", usd_format(llround(value * 1e6)).text).p;
	buf_number(&digits, llround(fmax(value, 0)));
	return arena_take(a, &digits).p;
}

static const char *rounded_usd(struct arena *a, double usd)
{
	return usd < WHOLE_USD_MIN ? format_value(a, UNIT_USD, usd)
				   : arena_printf(a, "$%s", format_value(a, UNIT_COUNT, usd)).p;
}

static const char *member_usd(struct arena *a, const struct json *worth, const char *name)
{
	return format_value(a, UNIT_USD, member_double(worth, name));
}

/* What is known: the defects that were fixed, and the calls that this took. */
static const char *fixes(struct arena *a, const struct json *worth)
{
	const char *added = member_usd(a, worth, "added_usd");

	if (member_int(worth, "n_defects") == 0)
		return arena_printf(a, "The loop fixed no defects, and added %s in model cost.",
				    added)
			.p;
	return arena_printf(a, "The loop fixed %s for %s in added model cost, or %s each.",
			    terminal_filled(a, worth, "{n_defects,#defect}"), added,
			    member_usd(a, worth, "per_defect_usd"))
		.p;
}

/* What depends on the price of a review. */
static const char *balance(struct arena *a, const struct json *worth)
{
	const char *amount = rounded_usd(a, member_double(worth, "amount_usd"));

	if (member_int(worth, "extra") < 0)
		return arena_printf(a, "Counting reviews, it saved about %s.", amount).p;
	if (member_int(worth, "extra") == 0)
		return "Counting reviews, it cost the same as one-shot mode.";
	if (member_int(worth, "n_defects") == 0)
		return arena_printf(a, "Counting reviews, it cost %s more, so it did not pay off.",
				    amount)
			.p;
	return arena_printf(a,
			    "Counting reviews, it cost %s more, "
			    "so it pays off if a defect costs you over %s.",
			    amount, member_usd(a, worth, "break_even_usd"))
		.p;
}

static struct grid_row row_of(struct arena *a, const char *name, enum unit unit, double before,
			      double after)
{
	const char *sign = after > before ? "+" : after < before ? "-" : "";
	const char *difference = format_value(a, unit, fabs(after - before));

	return (struct grid_row){{name, format_value(a, unit, before), format_value(a, unit, after),
				  arena_printf(a, "%s%s", sign, difference).p}};
}

static void put_table(struct terminal *term, struct arena *a, const struct json *worth)
{
	/* In the order of loop_worth(). */
	static const char *const names[] = {
		"Failed checks fixed",
		"Critic's issues fixed",
		"Released without review",
		"Reviews for high stakes",
		"Reviews for a failed check",
		"Other reviews",
		"Model cost",
		"Review cost at {price_usd$} each",
	};
	const char *scope = terminal_filled(a, worth, "{n_jobs,#job}[ since {since}]");
	struct grid_row grid[ARRAY_LEN(names) + 2] = {
		{{scope, "One-shot", "With the loop", "Difference"}}};
	size_t n = 1;

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		const struct json *row = json_item(json_get(worth, "rows"), i);
		const double before = member_double(row, "oneshot"),
			     after = member_double(row, "loop");
		const enum unit unit = member_bool(row, "is_usd") ? UNIT_USD : UNIT_COUNT;

		if (before > 0 || after > 0)
			grid[n++] =
				row_of(a, terminal_filled(a, worth, names[i]), unit, before, after);
	}
	grid[n++] = row_of(a, "Total cost", UNIT_USD, member_double(worth, "oneshot_usd"),
			   member_double(worth, "loop_usd"));
	report_grid(term, grid, n);
}

void report_worth(struct terminal *term, struct arena *a, const struct json *worth)
{
	if (json_kind(worth) != JSON_OBJECT)
		return;
	report_heading(term, "Is the loop worth it?");
	if (member_int(worth, "n_jobs") > 0) {
		report_note(term, arena_printf(a, "%s %s", fixes(a, worth), balance(a, worth)).p);
		put_table(term, a, worth);
	}
	if (member_int(worth, "n_trusted") > 0)
		report_note(term,
			    terminal_filled(
				    a, worth,
				    "One-shot is credited with releasing {n_trusted,#first draft} "
				    "that only a critic could clear, such as those with "
				    "calculated figures."));
	if (member_int(worth, "n_old") > 0)
		report_note(term, terminal_filled(a, worth,
						  "This leaves out {n_old,#job} from days that "
						  "version 0.1.0 counted. " RECOUNT_ADVICE));
}
