/*
 * check/entity/gregorian.h - arithmetic of the Gregorian calendar.
 *
 * A @date is the value of an ENTITY_date: ENTITY_MONTH * month + day. Its day may be 0.
 */
#ifndef CHECK_ENTITY_GREGORIAN_H
#define CHECK_ENTITY_GREGORIAN_H

#include "check/entity/read.h"

enum { HOUR_MINUTES = 60, HALF_DAY_HOURS = 12, DAY_HOURS = 24 };
enum { DAY_MINUTES = DAY_HOURS * HOUR_MINUTES };
enum { MINUTE_S = 60, HOUR_S = HOUR_MINUTES * MINUTE_S, DAY_S = DAY_HOURS * HOUR_S };
/* A month has 30 days where a writer converts one into the other. */
enum { MONTH_DAYS = 30, MONTH_DAYS_MAX = 31, YEAR_DAYS = 365, YEAR_MONTHS = 12 };
/* A number outside of these is no year. */
enum { YEAR_MIN = 1900, YEAR_MAX = 2199 };

static inline int date_day(double date)
{
	return (int)date % ENTITY_MONTH;
}

static inline int date_month(double date)
{
	return (int)date / ENTITY_MONTH;
}

/* @month is from 1 to 12. A @year of 0 is a leap year. */
int gregorian_month_days(int year, int month);

/* Days since 1 January of the year 1, which was a Monday. A month counts as its first day. */
int gregorian_day_number(int year, int date);

/* Returns the bit of the weekday, or 0 if there is no such day. A @year of 0 gives ANY_WEEKDAY. */
unsigned gregorian_weekday(int year, int date);

#endif
