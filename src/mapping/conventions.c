/*
 * mapping/conventions.c - reads cells in both formats of a pair, and weighs what they show.
 */
#include "mapping/conventions.h"

#include "base/core/array.h"
#include "base/locale/locale.h"

#include <sys/param.h>

enum { TYPO_SHARE = 10 }; /* up to one in this many cells may be a typo */

/* ---- pairs of formats ---- */

const struct str convention_number_formats[2] = {STR("1,234.56"), STR("1.234,56")};

static const char *const date_patterns[] = {
	"d/M/yyyy",    "d/M/yy",       "d-M-yyyy",     "d-M-yy",   "d.M.yyyy",
	"d.M.yy",      "d MMM yyyy",   "d-MMM-yyyy",   "d-MMM-yy", "d MMMM yyyy",
	"MMM d, yyyy", "MMMM d, yyyy", "yyyy年M月d日", "yyyy-M-d"};
static const char *const clock_patterns[] = {"",	 " H:mm",      " H:mm:ss",   " h:mm a",
					     ", h:mm a", " h:mm:ss a", ", h:mm:ss a"};

enum convention convention_of(struct str format)
{
	if (!format.p)
		return N_CONVENTIONS;
	if (str_ends(format, STR_OF("56")))
		return str_ends(format, STR_OF(".56")) ? DECIMAL_POINT : DECIMAL_COMMA;
	const int64_t day = str_find(format, STR_OF("d"), 0);
	const int64_t month = str_find(format, STR_OF("M"), 0);

	if (day < 0 || str_has(format, "MMM") || str_find(format, STR_OF("y"), 0) < MAX(day, month))
		return N_CONVENTIONS;
	return day < month ? DAY_FIRST : MONTH_FIRST;
}

struct str convention_other_format(struct arena *a, struct str format)
{
	if (convention_of(format) >= DECIMAL_POINT)
		return convention_number_formats[convention_of(format) == DECIMAL_POINT];
	char *pattern = (char *)arena_str(a, format).p;

	for (char *c = pattern; *c != 'y'; c++)
		if (*c == 'd' || *c == 'M')
			*c = *c == 'd' ? 'M' : 'd';
	return str_c(pattern);
}

bool convention_date_formats(struct arena *a, int i, struct str format[2])
{
	const int n_clock = ARRAY_LEN(clock_patterns);

	if (i / n_clock >= (int)ARRAY_LEN(date_patterns))
		return false;
	format[0] =
		arena_printf(a, "%s%s", date_patterns[i / n_clock], clock_patterns[i % n_clock]);
	format[1] = str_c(nullptr);
	if (convention_of(format[0]) == DAY_FIRST && !str_has(format[0], "."))
		format[1] = convention_other_format(a, format[0]);
	return true;
}

/* ---- one cell ---- */

static bool is_numeric(enum variable_type type)
{
	return type >= VARIABLE_NUMBER && type <= VARIABLE_MONEY;
}

static struct str reading_of(struct arena *a, struct value_spec spec, struct str format,
			     struct str cell, const struct value_context *context)
{
	struct variable date = {0};

	spec.format = format;
	if (is_numeric(spec.type))
		return value_read_number(a, &spec, cell, context, nullptr);
	return value_read(a, &spec, cell, context, &date, nullptr) ? date.value : str_c(nullptr);
}

struct readings convention_read(struct arena *a, const struct value_spec *spec,
				const struct str format[2], struct str cell,
				const struct value_context *context)
{
	const struct str first = reading_of(a, *spec, format[0], cell, context);
	const struct str second = reading_of(a, *spec, format[1], cell, context);

	return (struct readings){
		.value = {first, second},
		.only = !first.p == !second.p ? -1 : second.p != nullptr,
		.is_ambiguous = first.p && second.p && !str_eq(first, second),
	};
}

/* ---- the columns of a file ---- */

static void count_support(struct format_column *c)
{
	const struct value_spec spec = {c->type, .currency = c->currency[0]};
	const struct value_context context = {.currency = STR("USD"), /* if that one is a typo */
					      .is_json_number = c->has_json_numbers};
	struct arena *a = arena_new();

	for (int i = c->n_cell - 1; i >= 0; i--) {
		const struct readings read =
			convention_read(a, &spec, c->format, c->cell[i], &context);
		const bool needs_format =
			!reading_of(a, spec, str_c(nullptr), c->cell[i], &context).p;

		if (is_numeric(c->type) ? read.only < 0 && !read.is_ambiguous : !needs_format)
			continue;
		c->n_telling++;
		if (read.only >= 0) {
			c->support[read.only].n_only++;
			c->support[read.only].only = c->cell[i];
		} else if (c->type == VARIABLE_MONEY) {
			const int smaller = value_is_less(read.value[0], read.value[1]) ==
					    str_starts(read.value[0], "-");

			c->support[smaller].n_shrunk++;
			c->support[smaller].shrunk = c->cell[i];
		}
		if (read.value[0].p && needs_format)
			c->unclear = c->cell[i];
	}
	arena_free(a);
}

/* Returns the one of its two formats that fits more of the column's cells, or -1. */
static int own_format(const struct format_column *c)
{
	const int lead = c->support[1].n_only - c->support[0].n_only;

	return lead && c->format[1].p ? lead > 0 : -1;
}

/* Returns the format that the columns agree on, or -1. */
static int common_format(const struct format_column *column, int n, bool only_amounts)
{
	bool is_seen[2] = {false, false};

	for (const struct format_column *c = column; c < column + n; c++)
		if (own_format(c) >= 0 && (!only_amounts || c->type == VARIABLE_MONEY))
			is_seen[own_format(c)] = true;
	return is_seen[0] == is_seen[1] ? -1 : is_seen[1];
}

/* Whether format @k could turn a later 1,200 into 1.20: a currency of the column uses the other
 * decimal mark, and neither this amount nor another one shows that the file differs. */
static bool could_shrink_later(const struct format_column *c, int k, int of_amounts)
{
	if (c->type != VARIABLE_MONEY || c->n_telling || of_amounts == k)
		return false;
	struct arena *a = arena_new();
	bool differs = false;

	for (int i = 0; i < c->n_currency && !differs; i++) {
		const struct str code =
			value_spec_currency(&(struct value_spec){.currency = c->currency[i]});

		differs = code.p && locale_currency_has_comma(a, code) != k;
	}
	arena_free(a);
	return differs;
}

static void choose(struct format_column *c, int of_all, int of_amounts)
{
	const int k = own_format(c) >= 0 ? own_format(c) : of_all;

	if (k < 0) {
		c->doubtful = c->unclear;
		return;
	}
	/* Without a format, a later 1,200 is read as thousands, or else rejected as ambiguous. */
	if ((c->has_json_numbers && !c->n_telling) || could_shrink_later(c, k, of_amounts))
		return;
	c->chosen = k;
	if (2 * c->support[k].n_shrunk >= c->n_telling)
		c->doubtful = c->support[k].shrunk;
}

void conventions_infer(struct format_column *column, int n)
{
	for (int i = 0; i < n; i++)
		count_support(&column[i]);
	const int of_all = common_format(column, n, false);
	const int of_amounts = common_format(column, n, true);

	for (struct format_column *c = column; c < column + n; c++) {
		c->chosen = c->format[1].p ? -1 : 0;
		if (c->format[1].p)
			choose(c, of_all, of_amounts);
	}
}

/* Whether column @c has the other format than @answer, and not just a few typos. */
static bool defies(const struct format_column *column, int n, const struct format_column *c,
		   int answer)
{
	const struct format_support *s = &c->support[!answer];
	bool is_for_another = false;

	for (const struct format_column *other = column; other < column + n; other++)
		is_for_another |= other != c && other->support[answer].n_only;
	return 2 * s->n_only > c->n_telling ||
	       (is_for_another && own_format(c) == !answer &&
		TYPO_SHARE * s->n_only > c->n_telling && !s->n_shrunk);
}

void conventions_follow(struct format_column *column, int n, int answer)
{
	for (struct format_column *c = column; c < column + n; c++)
		c->chosen = defies(column, n, c, answer) ? !answer : answer;
}
