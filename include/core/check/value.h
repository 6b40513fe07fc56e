/*
 * core/check/value.h - parses one value of a typed variable, and formats it for the reader.
 *
 * Nothing ambiguous is guessed. Errors say what is wrong and how to fix it, but name neither the
 * variable nor its value, because they reach dead letters and logs. They read as the continuation
 * of "NAME: ", such as "is not a number; ...".
 */
#ifndef CHECK_VALUE_H
#define CHECK_VALUE_H

#include "base/core/arena.h"
#include "base/core/err.h"
#include "core/check/job_spec.h"

/* Indexed by enum variable_type, and terminated by NULL. */
extern const char *const variable_type_names[];

/* What a profile declares about one value. A string is absent if its key is not set. */
struct value_spec {
	enum variable_type type;
	bool is_optional, is_private;
	bool is_minor_units;		    /* money: 4900 is 49.00 */
	struct str currency, currency_from; /* money: an ISO 4217 code, or the variable with one */
	struct str zone, zone_from; /* date, datetime: an IANA name, or the variable with one */
	/* date, datetime: the zone of values without an offset; "local" is the reader's zone */
	struct str input_zone;
	/* number, money, percent: the separators, such as "1.234,56"; percent: also "fraction" or
	 * "percent"; date, datetime: an ICU pattern */
	struct str format;
	/* date, datetime: the first of the hundred years that two digits can mean; 0: not stated */
	int64_t century;
	/* number, money, percent: the lowest valid value, written like variable.exact */
	struct str min;
	/* Parsed in place of a missing value; may be empty. It implies is_optional. */
	struct str default_value;
	/* number, money, percent, date: the value is computed; see check/variable_formula.h */
	struct str formula;
	bool is_history; /* a computed date: it is meant to be in the past */
};

/* Returns the fixed currency of a valid declaration in upper case, or absent. It is static. */
struct str value_spec_currency(const struct value_spec *);

/* Returns the decimals of that currency, or 2 if it is not fixed. */
int value_spec_decimals(const struct value_spec *);

/* Validates a declaration when its profile is loaded: each key must suit the type and have a valid
 * value, money needs a currency or a formula, and a datetime needs a zone. On failure, *key is the
 * offending key ("type" if another key is missing), and @err continues "KEY: ". */
[[nodiscard]] bool value_spec_validate(const struct value_spec *, const char **key,
				       struct err *err);

enum day_order { ORDER_UNKNOWN, ORDER_DAY_FIRST, ORDER_MONTH_FIRST };

/* The parts of a job that a value depends on. */
struct value_context {
	struct str locale; /* job_spec.locale */
	/* The raw values of the variables that currency_from and zone_from name; absent if they
	 * have none. They are ignored if the declaration has a fixed currency or zone. */
	struct str currency, zone;
	/* The value was a JSON number, so a point in it is a decimal point under every format. */
	bool is_json_number;
	struct str today;	   /* as in struct job; without it, no year is far ahead */
	enum day_order date_order; /* of its column; without it, 16.11.2026 needs a format */
};

/* What a date such as 16.11.2026 shows about its column. All are false for any other text. */
struct date_readings {
	bool is_day_first, is_month_first, is_ambiguous;
};
struct date_readings value_date_readings(struct str text);

/* A quick test of whether @text, which may be a whole row, contains such a date. */
bool value_may_need_date_order(struct str text);

/* Whether a date's format has the day between the year and the month, as yyyy-dd-MM has. */
bool value_format_swaps_iso(struct str format);

/* Parses @raw, which is valid UTF-8, for a valid declaration. Sets every member of @out except its
 * name. The strings are allocated in @a, or point into @raw or the declaration. */
[[nodiscard]] bool value_read(struct arena *a, const struct value_spec *, struct str raw,
			      const struct value_context *, struct variable *out, struct err *err);

/* Returns the number in @raw like variable.exact, or absent after setting *err. If @spec has a
 * numeric type, it says how the number is written, and its `min` is ignored. Otherwise it may be
 * NULL, and the number may have a percent sign or the sign of a common currency. */
struct str value_read_number(struct arena *a, const struct value_spec *spec, struct str raw,
			     const struct value_context *, struct err *err);

#define AMBIGUOUS_NUMBER                                                                           \
	"is ambiguous, because its separator may mark either thousands or decimals; set the "      \
	"variable's format to \"1,234.56\" or \"1.234,56\""

/* Returns the decimal mark that an amount shows, '.' or ',', or 0 if it could have either. */
char value_decimal_mark(struct str amount);
/* Quick tests of any text: false means that no amount in it has that doubt. */
bool value_may_have_lone_point(struct str text);
bool value_may_have_lone_comma(struct str text);

/* Returns the code of the currency that an amount shows, or the absent string. */
struct str value_currency_of(struct arena *, struct str amount);

/* Whether @word is an ISO 4217 code, or a sign such as "€", "C$" or "kr". */
bool value_is_currency(struct arena *, struct str word);

/* Writes a float such as "1.5E-3", times 10^@shift, like variable.exact. It is rounded as in a
 * spreadsheet, or only loses its noise if @decimals is negative. Returns false for no number. */
bool value_put_float(struct buf *out, struct str text, int shift, int decimals);

/* Whether @text is a number without a unit or grouping, such as variable.exact or "-0.50". */
bool value_is_exact(struct str text);
/* Compares two such numbers. */
bool value_is_less(struct str exact, struct str other);

/* Cuts the next item off a cell of email addresses, which commas, semicolons or line breaks
 * separate. Returns false at the end. The item is trimmed and not empty, but is not validated. */
bool value_next_address(struct str *rest, struct str *address);

#endif
