/*
 * check/entity/gregorian.c - lengths of months, day numbers and weekdays.
 */
#include "gregorian.h"

enum { FEBRUARY = 2 };

static int leap_years_until(int year)
{
	return year / 4 - year / 100 + year / 400;
}

int gregorian_month_days(int year, int month)
{
	static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
	const bool is_leap = !year || leap_years_until(year) > leap_years_until(year - 1);

	return days[month - 1] + (month == FEBRUARY && is_leap);
}

int gregorian_day_number(int year, int date)
{
	int days = (year - 1) * YEAR_DAYS + leap_years_until(year - 1);

	for (int month = 1; month < date_month(date); month++)
		days += gregorian_month_days(year, month);
	return days + (date_day(date) ? date_day(date) - 1 : 0);
}

unsigned gregorian_weekday(int year, int date)
{
	if (date_day(date) > gregorian_month_days(year, date_month(date)))
		return 0;
	return year ? 1u << gregorian_day_number(year, date) % WEEK_DAYS : ANY_WEEKDAY;
}
