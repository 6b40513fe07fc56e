/*
 * batch/files/summaries.c - recognizes the rows of a table that sum or average the rows above them.
 *
 * Such a row is skipped, and a customer can be called "Total Wine", so it must show every sign:
 *
 *  - It has a label such as "Total", "North Total" or "Average", and no email address.
 *  - It has no value of its own beside the label and its figures, such as an ID or a status.
 *  - Its amount is the sum or the average of its column, from the top or from an earlier summary.
 */
#include "summaries.h"

#include "base/core/memory.h"
#include "base/format/csv.h"
#include "base/text/text.h"
#include "batch/files/totals.h"
#include "core/job/content.h"
#include "mapping/input.h"

#include <math.h>
#include <sys/param.h>

enum { STARTS_MAX = 32 };

/* Each column is added up with a decimal point, with a decimal comma, and without hidden rows. */
enum reading { WITH_POINT, WITH_COMMA, VISIBLE_ONLY, N_READINGS };

struct sums {
	struct sum {
		double value;
		int64_t n;
	} of[TOTALS_COLUMNS_MAX][N_READINGS];
};

struct summaries {
	struct sums now;
	struct sums start[STARTS_MAX];	    /* at the top, and at each of the latest summaries */
	int64_t n_start;		    /* without the one at the top */
	uint32_t above[TOTALS_COLUMNS_MAX]; /* a hash of each column's latest value */
	bool has_found;
};

struct summaries *summaries_new(void)
{
	return mem_new(struct summaries);
}

static double value_in(struct cell_figure figure, enum reading reading)
{
	return figure.digits *
	       (figure.mark == (reading == WITH_COMMA ? ',' : '.') ? figure.unit : 1);
}

/* A sheet may show fewer decimals than it adds, and the rounding errors grow with the rows. If the
 * label may be a name, the figure must be right to a cent or two. */
static bool summarizes(struct cell_figure figure, enum reading reading, struct sum sum,
		       struct cell_label label)
{
	const bool is_average = label.kind == LABEL_AVERAGE;
	const double value = value_in(figure, reading), n = (double)sum.n;
	const double unit = label.may_be_name ? 0.01 : MAX(value / figure.digits, 0.01);
	const double tolerance = MAX(unit * (is_average ? 0.6 : 0.7 * sqrt(n)), 0.025);

	return fabs(value - (is_average ? sum.value / n : sum.value)) < tolerance;
}

/* Returns the largest number of rows above that a @cell sums or averages, or 0. A formula that was
 * never calculated is assumed to do what its label says. */
static int64_t rows_behind(const struct summaries *s, int column, struct str cell,
			   struct cell_label label)
{
	const struct cell_figure figure = cell_figure(cell);
	const bool lacks_result = str_is(cell, CELL_WITHOUT_RESULT);
	int64_t n = 0;

	for (int i = 0; i <= MIN(s->n_start, STARTS_MAX - 1); i++)
		for (enum reading r = 0; r < N_READINGS; r++) {
			const struct sum now = s->now.of[column][r];
			const struct sum start = s->start[i].of[column][r];
			const struct sum sum = {now.value - start.value, now.n - start.n};

			if (sum.n > n && (lacks_result || (figure.digits != 0 &&
							   summarizes(figure, r, sum, label))))
				n = sum.n;
		}
	return n;
}

static bool has_address(struct str cells)
{
	for (const char *at = cells.p; (at = memchr(at, '@', cells.n - (size_t)(at - cells.p)));
	     at++)
		if (memchr(at, '.', strcspn(at, " ")))
			return true;
	return false;
}

/* Returns the column of the first label, or -1. */
static int find_label(struct str cells, struct cell_label *label)
{
	for (int i = 0; i < TOTALS_COLUMNS_MAX && cells.n; i++)
		if ((*label = cell_label(text_trim(csv_field(&cells)))).kind)
			return i;
	return -1;
}

/* Returns how many rows above the row summarizes, or 0. Beside a plain label, any figure may be the
 * sum. Beside a longer one, it must be the largest. */
static int64_t rows_summarized(const struct summaries *s, struct str cells, int label_at,
			       struct cell_label label)
{
	double largest = 0;
	int64_t n = 0;

	for (int i = 0; i < TOTALS_COLUMNS_MAX && cells.n; i++) {
		const struct str cell = text_trim(csv_field(&cells));
		const struct cell_figure figure = cell_figure(cell);
		const double size = fabs(value_in(figure, WITH_POINT));
		const bool is_repeated = str_hash(cell) == s->above[i];
		const bool is_id = i == 0 && !figure.mark;

		if (i == label_at || str_only(cell, " -$€£¥") || content_is_null(cell))
			continue;
		if (is_id || !(figure.is_found || str_is(cell, CELL_WITHOUT_RESULT))) {
			/* A summary may repeat a region, and "Total" may have a remark after it. */
			const bool is_remark =
				label.is_plain && label.kind == LABEL_SUM && i > label_at;

			if (!is_repeated && !is_remark)
				return 0;
		} else if (label.is_plain) {
			const int64_t own = rows_behind(s, i, cell, label);

			n = MAX(n, own);
		} else if (size >= largest) {
			/* The flat fee of Average Joe's Gym is the average of everyone's fee. */
			const bool is_flat =
				label.may_be_name && label.kind == LABEL_AVERAGE && is_repeated;

			largest = size;
			n = is_flat ? 0 : rows_behind(s, i, cell, label);
		}
	}
	return n;
}

static void add_to_sums(struct summaries *s, struct str cells, bool is_hidden)
{
	for (int i = 0; i < TOTALS_COLUMNS_MAX && cells.n; i++) {
		const struct str cell = text_trim(csv_field(&cells));
		const struct cell_figure figure = cell_figure(cell);

		s->above[i] = cell.n ? str_hash(cell) : s->above[i];
		for (enum reading r = 0; figure.is_found && r < N_READINGS; r++)
			if (r != VISIBLE_ONLY || !is_hidden) {
				s->now.of[i][r].value += value_in(figure, r);
				s->now.of[i][r].n++;
			}
	}
}

/* The total of a single row may be a coincidence, so it is skipped only below another summary, and
 * if its label is no name. It is never added up, because that would hide the totals below it. */
bool summaries_add(struct summaries *s, struct str cells, bool is_hidden)
{
	struct cell_label label = {0};
	const int label_at = has_address(cells) ? -1 : find_label(cells, &label);
	const int64_t n = label_at < 0 ? 0 : rows_summarized(s, cells, label_at, label);

	if (!n) {
		add_to_sums(s, cells, is_hidden);
		return false;
	}
	s->start[1 + s->n_start++ % (STARTS_MAX - 1)] = s->now;
	s->has_found |= n > 1;
	return n > 1 || (s->has_found && !label.may_be_name);
}
