/*
 * core/check/value/parsers.h - the parser of each variable type, for the table in value.c.
 */
#ifndef CHECK_VALUE_PARSERS_H
#define CHECK_VALUE_PARSERS_H

#include "core/check/value.h"

/* One call of value_read(). */
struct parse {
	struct arena *a;
	const struct value_spec *spec;
	const struct value_context *context;
	struct str text; /* trimmed */
	struct variable *out;
	struct err *err;
};

#define REJECT(parse, ...) ERR_SET((parse)->err, false, __VA_ARGS__)
#define REJECT_AS(parse, code, ...) ERR_CODE((parse)->err, false, (code), __VA_ARGS__)

/* Each sets parse->out, whose value is initially the trimmed text, or else parse->err. */
bool parse_name(const struct parse *);
bool parse_email(const struct parse *);
bool parse_url(const struct parse *);
bool parse_boolean(const struct parse *);
bool parse_number(const struct parse *);
bool parse_percent(const struct parse *);
bool parse_money(const struct parse *);
bool parse_date(const struct parse *);
bool parse_datetime(const struct parse *);

/* Whether a text is a date in ISO 8601 that has VALUE_PLACEHOLDER. */
bool is_placeholder_text(struct str text);

/* Returns the code of a currency whose sign is in the text, or absent. */
struct str currency_of_sign(const struct parse *);

/* These validate the declaration's `format`, which is set. */
bool validate_number_format(const struct value_spec *, struct err *);
bool validate_time_format(const struct value_spec *, struct err *);

/* Validates the declaration's `min`, which is set. */
bool validate_min(const struct value_spec *, struct err *);

struct currency {
	struct str code; /* static, in upper case, and not NUL-terminated */
	int exponent;	 /* the major unit has 10^exponent minor units */
};

/* Looks up an ISO 4217 code, ignoring case. */
bool currency_find(struct str code, struct currency *out);
/* The same for a code as exports write it. */
bool currency_of_cell(struct str cell, struct currency *out);

/* Drops soft hyphens, direction marks and the like, but not joiners or variation selectors. */
struct str without_invisible(struct arena *, struct str text);

#endif
