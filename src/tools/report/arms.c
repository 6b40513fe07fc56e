/*
 * tools/report/arms.c - compares the A/B arms of the profiles that have some.
 */
#include "arms.h"

#include "base/core/array.h"
#include "layout.h"

#define VERSION "{profile}[ {arm}] {version.6}"

/* Each table has one row for each arm. The cells are templates. */
static const struct table {
	const char *heading;
	struct {
		const char *head, *template;
	} column[GRID_COLUMNS];
} tables[] = {
	/* clang-format off */
	{"Outcomes by A/B arm",
	 {{"Arm", VERSION}, {"Jobs", "{n_jobs,}"}, {"Passed", "{passed_permille%}"},
	  {"95% CI", "{passed_low/1|}[-{passed_high%}]"}, {"High stakes", "[{n_high_stakes,}]"}}},
	{"Failed checks by A/B arm",
	 {{"Arm", VERSION}, {"Drafts before", "{n_failed_before,}"},
	  {"After", "{n_failed_after,}"},
	  {"95% CI after", "{failed_after_low/1|}[-{failed_after_high%}]"}}},
	{"Cost by A/B arm",
	 {{"Arm", VERSION}, {"Tokens in", "{input_tokens,}"}, {"Out", "{output_tokens,}"},
	  {"Cost/job", "{cost_usd_per_job$}"}, {"p95", "{p95_ms~}"}}},
	/* clang-format on */
};

static void put_table(struct terminal *term, struct arena *a, const struct json *arms,
		      const struct table *table)
{
	const size_t n = json_size(arms);
	struct grid_row *row = arena_array(a, struct grid_row, 1 + n);

	for (int c = 0; c < GRID_COLUMNS && table->column[c].head; c++) {
		row[0].cell[c] = table->column[c].head;
		for (size_t i = 0; i < n; i++)
			row[1 + i].cell[c] =
				terminal_filled(a, json_item(arms, i), table->column[c].template);
	}
	report_heading(term, table->heading);
	report_grid(term, row, 1 + n);
}

void report_arms(struct terminal *term, struct arena *a, const struct json *arms)
{
	if (json_size(arms) == 0)
		return;
	for (size_t i = 0; i < ARRAY_LEN(tables); i++)
		put_table(term, a, arms, &tables[i]);
}
