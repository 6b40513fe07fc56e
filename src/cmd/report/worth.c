/*
 * cmd/report/worth.c - answers "Is the loop worth it?" by comparing it with one-shot mode.
 * The SQL function loop_comparison() computes the numbers.
 */
#include "report.h"

#include "base/decimal.h"

#include <math.h>

enum { NUMBER_BYTES_MAX = 64 };
enum { WHOLE_USD_MIN = 10 }; /* in a sentence, larger amounts have no cents */

enum unit { UNIT_COUNT, UNIT_USD };

struct measure {
	const char *name;
	enum unit unit;
	const char *member; /* a column of loop_comparison() */
};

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

static struct str verdict(struct arena *a, const struct json *one_shot, const struct json *loop)
{
	const double extra =
		member_double(loop, "total_usd") - member_double(one_shot, "total_usd");
	const double n_defects = member_double(loop, "n_defects");
	const char *amount = rounded_usd(a, fabs(extra));
	const struct str defects =
		arena_printf(a, "%s defect%s", format_value(a, UNIT_COUNT, n_defects),
			     plural((int64_t)n_defects));

	if (n_defects == 0 && extra == 0)
		return STR_OF("No. It saved nothing and caught no defects.");
	if (n_defects == 0 && extra < 0)
		return arena_printf(a, "Yes. It saved about %s.", amount);
	if (n_defects == 0)
		return arena_printf(a, "No. It cost %s more and caught no defects.", amount);
	if (extra <= 0)
		return arena_printf(
			a, "Yes. It saved about %s and caught %s that checks alone would miss.",
			amount, defects.p);
	return arena_printf(a, "Not on cost alone. It cost %s more and caught %s, or %s each.",
			    amount, defects.p, format_value(a, UNIT_USD, extra / n_defects));
}

void report_worth(struct terminal *term, struct arena *a, const struct json *dashboard)
{
	enum { N_MEASURES = 6 };
	const struct json *one_shot = json_get(json_get(dashboard, "comparison"), "oneshot");
	const struct json *loop = json_get(json_get(dashboard, "comparison"), "loop");
	const char *reviews =
		terminal_filled(a, dashboard, "Review cost at {review_price_usd$} each");
	const struct measure measures[N_MEASURES] = {
		{"Outputs released without review", UNIT_COUNT, "n_released"},
		{"Sent to review", UNIT_COUNT, "n_reviews"},
		{"Defects the critic caught", UNIT_COUNT, "n_defects"},
		{"Model cost", UNIT_USD, "model_usd"},
		{reviews, UNIT_USD, "review_usd"},
		{"Total cost", UNIT_USD, "total_usd"},
	};
	struct grid_row grid[1 + N_MEASURES] = {{{"", "One-shot", "With the loop", "Difference"}}};

	if (!loop)
		return;
	for (int i = 0; i < N_MEASURES; i++) {
		const struct measure *m = &measures[i];
		const double before = member_double(one_shot, m->member);
		const double after = member_double(loop, m->member);
		const char *sign = after > before ? "+" : after < before ? "-" : "";
		const char *difference = format_value(a, m->unit, fabs(after - before));

		grid[1 + i] = (struct grid_row){{m->name, format_value(a, m->unit, before),
						 format_value(a, m->unit, after),
						 arena_printf(a, "%s%s", sign, difference).p}};
	}
	report_heading(term, "Is the loop worth it?");
	report_note(term, verdict(a, one_shot, loop).p);
	report_grid(term, grid, 1 + N_MEASURES);
}
