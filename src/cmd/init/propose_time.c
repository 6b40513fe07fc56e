/*
 * cmd/init/propose_time.c - proposes the types date and datetime, with their format and zones.
 */
#include "cmd/init/init.h"

#include "base/zone.h"

/* A column of digits is a Unix time, and not an identifier, only if its name has one of these. */
static const char time_words[] = "at on date* time* due created updated start* end ends expir*";

static const char *const date_patterns[] = {
	"d/M/yyyy",   "M/d/yyyy",    "d-M-yyyy",    "M-d-yyyy",	    "d.M.yyyy",	    "d MMM yyyy",
	"d-MMM-yyyy", "d MMMM yyyy", "MMM d, yyyy", "MMMM d, yyyy", "yyyy年M月d日", NULL};
static const char *const clock_patterns[] = {"",	" H:mm",      " H:mm:ss",
					     " h:mm a", " h:mm:ss a", NULL};

static bool is_zone(struct str text)
{
	return zone_find(text);
}

/* A date with a zone and an input_zone accepts every form that has the format. */
static int count_times(const struct column *column, struct str format)
{
	return column_count_valid(column, (struct value_spec){.type = VARIABLE_DATE,
							      .zone = STR("UTC"),
							      .input_zone = STR("UTC"),
							      .format = format});
}

/* Returns false if no pattern fits. *rival is set if another fits equally well with the day and the
 * month swapped. */
static bool find_pattern(struct arena *a, const struct column *column, struct str *best,
			 struct str *rival)
{
	int n_best = 0;

	for (const char *const *date = date_patterns; *date; date++) {
		for (const char *const *clock = clock_patterns; *clock; clock++) {
			const struct str pattern = arena_printf(a, "%s%s", *date, *clock);
			const int n = count_times(column, pattern);

			if (n > n_best) {
				n_best = n;
				*best = pattern;
				*rival = str_c(NULL);
			} else if (n && n == n_best && pattern.p[0] != best->p[0]) {
				*rival = pattern;
			}
		}
	}
	return n_best > 0;
}

/* Whether a cell has a time of day other than midnight, in its own zone. */
static bool has_clock(const struct column *column, struct str format)
{
	const struct value_spec date = {.type = VARIABLE_DATE, .format = format};
	const struct value_spec wall = {.type = VARIABLE_DATETIME,
					.zone = STR("UTC"),
					.input_zone = STR("UTC"),
					.format = format};
	const struct value_spec instant = {
		.type = VARIABLE_DATETIME, .zone = STR("UTC"), .format = format};
	struct arena *scratch = arena_new();
	bool found = false;

	if (column_count_valid(column, instant))
		found = column_count_valid(column, date) < column_count_valid(column, instant);
	else
		for (int i = 0; i < column->n_cell && !found; i++) {
			struct variable time = {0};

			found = value_read(scratch, &wall, column->cell[i].text,
					   &(struct value_context){0}, &time, NULL) &&
				!str_has(time.exact, "T00:00:00");
		}
	arena_free(scratch);
	return found;
}

static void propose_datetime(struct table *table, struct column *column, struct str format)
{
	struct column *zone = table_find(table, column, is_zone);
	struct value_spec spec = {.type = VARIABLE_DATETIME, .format = format};

	if (zone)
		spec.zone_from = zone->name;
	else
		spec.zone = STR_OF("UTC");
	if (column_is_called(column, "utc"))
		spec.input_zone = STR_OF("UTC");
	else if (zone && column_is_called(column, "local"))
		spec.input_zone = STR_OF("local");
	if (!column_count_valid(column, spec)) {
		column->todo =
			todo_with(table->a, "Are these times in UTC or in the reader's zone?",
				  &spec, "input_zone: UTC or local");
		return;
	}
	column->spec = spec;
	if (zone)
		zone->use = IMPLIED;
	else
		column->todo = "Shown in UTC. Set zone to your readers' time zone, such as "
			       "America/New_York.";
}

bool propose_time(struct table *table, struct column *column)
{
	struct str format = {0}, rival = {0};

	if (str_only(column->cell[0].text, "0123456789.") &&
	    !column_is_called(column, time_words) &&
	    column_count_valid(
		    column, (struct value_spec){.type = VARIABLE_NUMBER, .format = STR("1234.56")}))
		return false;
	if (!count_times(column, format) && !find_pattern(table->a, column, &format, &rival))
		return false;
	if (rival.p)
		column->todo = todo_with(
			table->a, "Is the day or the month first?",
			&(struct value_spec){.type = VARIABLE_DATE},
			arena_printf(table->a, "format: \"%s\" or \"%s\"", format.p, rival.p).p);
	else if (has_clock(column, format))
		propose_datetime(table, column, format);
	else
		column->spec = (struct value_spec){.type = VARIABLE_DATE, .format = format};
	return true;
}
