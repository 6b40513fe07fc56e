/*
 * core/check/value/value.c - the table of variable types, and the validation of a declaration.
 */
#include "core/check/value.h"

#include "base/core/array.h"
#include "base/text/text.h"
#include "base/time/zone.h"
#include "core/check/value/parsers.h"

const char *const variable_type_names[] = {
	[VARIABLE_STRING] = "string",	  [VARIABLE_NAME] = "name",
	[VARIABLE_NUMBER] = "number",	  [VARIABLE_PERCENT] = "percent",
	[VARIABLE_MONEY] = "money",	  [VARIABLE_DATE] = "date",
	[VARIABLE_DATETIME] = "datetime", [VARIABLE_EMAIL] = "email",
	[VARIABLE_URL] = "url",		  [VARIABLE_BOOLEAN] = "boolean",
	[N_VARIABLE_TYPES] = nullptr,
};

static const struct type {
	bool (*parse)(const struct parse *); /* NULL if every text is valid */
	bool (*validate_format)(const struct value_spec *, struct err *); /* NULL if it has none */
} types[N_VARIABLE_TYPES] = {
	[VARIABLE_NAME] = {parse_name, nullptr},
	[VARIABLE_NUMBER] = {parse_number, validate_number_format},
	[VARIABLE_PERCENT] = {parse_percent, validate_number_format},
	[VARIABLE_MONEY] = {parse_money, validate_number_format},
	[VARIABLE_DATE] = {parse_date, validate_time_format},
	[VARIABLE_DATETIME] = {parse_datetime, validate_time_format},
	[VARIABLE_EMAIL] = {parse_email, nullptr},
	[VARIABLE_URL] = {parse_url, nullptr},
	[VARIABLE_BOOLEAN] = {parse_boolean, nullptr},
};

static bool is_numeric(const struct value_spec *spec)
{
	return spec->type == VARIABLE_NUMBER || spec->type == VARIABLE_PERCENT ||
	       spec->type == VARIABLE_MONEY;
}

static bool is_time(const struct value_spec *spec)
{
	return spec->type == VARIABLE_DATE || spec->type == VARIABLE_DATETIME;
}

/* Returns the first key that is set although the type or a formula has no use for it, or NULL. */
static const char *unsuitable_key(const struct value_spec *spec)
{
	const bool is_money = spec->type == VARIABLE_MONEY, is_read = !spec->formula.p;
	const struct {
		const char *name;
		bool is_set, is_suitable;
	} keys[] = {
		{"formula", spec->formula.p, is_numeric(spec) || spec->type == VARIABLE_DATE},
		{"default", spec->default_value.p, is_read},
		{"currency", spec->currency.p, is_money},
		{"currency_from", spec->currency_from.p, is_money},
		{"minor_units", spec->is_minor_units, is_money && is_read},
		{"zone", spec->zone.p, is_time(spec) && is_read},
		{"zone_from", spec->zone_from.p, is_time(spec) && is_read},
		{"input_zone", spec->input_zone.p, is_time(spec) && is_read},
		{"format", spec->format.p, types[spec->type].validate_format && is_read},
		{"min", spec->min.p, is_numeric(spec)},
		{"century", spec->century, is_time(spec) && is_read},
		{"history", spec->is_history, spec->type == VARIABLE_DATE},
	};

	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		if (keys[i].is_set && !keys[i].is_suitable)
			return keys[i].name;
	return nullptr;
}

/* Returns the key of the first error in how the declaration's keys combine, or NULL. */
static const char *invalid_key(const struct value_spec *spec, struct err *err)
{
	const bool has_zone = spec->zone.p || spec->zone_from.p;
	struct currency currency;

	if (spec->currency.p && spec->currency_from.p)
		return ERR_SET(err, "currency_from", "conflicts with currency; remove one of them");
	if (spec->type == VARIABLE_MONEY && !spec->currency.p && !spec->currency_from.p &&
	    !spec->formula.p)
		return ERR_SET(
			err, "type",
			"money needs a currency; add a code (currency: EUR), or the variable "
			"that has one (currency_from: NAME)");
	if (spec->currency.p && !currency_find(spec->currency, &currency))
		return ERR_SET(err, "currency",
			       "is not a known currency; use an ISO 4217 code, such as EUR");
	if (spec->is_history && !spec->formula.p)
		return ERR_SET(err, "history", "applies only to a date with a formula; remove it");
	if (spec->zone.p && spec->zone_from.p)
		return ERR_SET(err, "zone_from", "conflicts with zone; remove one of them");
	if ((spec->type == VARIABLE_DATETIME || spec->input_zone.p) && !has_zone)
		return ERR_SET(err, spec->input_zone.p ? "input_zone" : "type",
			       "needs the reader's time zone; add a name (zone: Europe/Berlin), or "
			       "the variable that has one (zone_from: NAME)");
	if (spec->zone.p && !zone_find(spec->zone))
		return ERR_SET(err, "zone",
			       "is not a known time zone; use an IANA name, such as Europe/Berlin "
			       "or UTC");
	if (spec->input_zone.p && !str_is(spec->input_zone, "local") &&
	    !zone_find(spec->input_zone))
		return ERR_SET(err, "input_zone",
			       "is not a known time zone; use an IANA name, such as Europe/Berlin "
			       "or UTC, or local for the reader's zone");
	return nullptr;
}

struct str value_spec_currency(const struct value_spec *spec)
{
	struct currency found = {0};

	(void)currency_find(spec->currency, &found);
	return found.code;
}

/* A currency or zone that comes from the job is not known yet, so any will do. */
static bool validate_default(const struct value_spec *spec, struct err *err)
{
	const struct value_context context = {.currency = STR("USD"), .zone = STR("UTC")};
	struct arena *scratch = arena_new();
	struct variable unused = {0};
	const bool is_valid =
		value_read(scratch, spec, spec->default_value, &context, &unused, err);

	arena_free(scratch);
	return is_valid;
}

bool value_spec_validate(const struct value_spec *spec, const char **key, struct err *err)
{
	*key = unsuitable_key(spec);
	if (*key && spec->formula.p && strcmp(*key, "formula") != 0)
		return ERR_SET(err, false, "does not apply to this computed variable; remove it");
	if (*key)
		return ERR_SET(err, false, "does not apply to the type %s; remove it",
			       variable_type_names[spec->type]);
	if ((*key = invalid_key(spec, err)))
		return false;
	*key = "format";
	if (spec->format.p && !types[spec->type].validate_format(spec, err))
		return false;
	*key = "min";
	if (spec->min.p && !validate_min(spec, err))
		return false;
	*key = "default";
	return !spec->default_value.p || validate_default(spec, err);
}

/* Turns full-width digits and signs into ASCII, and drops the marks that set a text's direction.
 * Full normalization would also turn "10²" into 102. */
static struct str narrowed(struct arena *a, struct str text)
{
	enum { WIDE_FIRST = 0xFF01, WIDE_LAST = 0xFF5E };
	char *out = arena_alloc(a, text.n + 1);
	size_t n = 0;
	int32_t c;

	for (size_t from = 0, at = 0; (c = text_next(text, &at)) >= 0; from = at) {
		if (c >= WIDE_FIRST && c <= WIDE_LAST) {
			out[n++] = (char)(c - WIDE_FIRST + '!');
		} else if (!text_is_among(c, "\u200E\u200F\u061C")) {
			memcpy(out + n, text.p + from, at - from);
			n += at - from;
		}
	}
	return (struct str){out, n};
}

bool value_read(struct arena *a, const struct value_spec *spec, struct str raw,
		const struct value_context *context, struct variable *out, struct err *err)
{
	if (spec->type == VARIABLE_STRING || spec->type == VARIABLE_NAME) {
		const struct str visible = without_invisible(a, raw);

		raw = text_trim(visible).n ? visible : raw; /* a value must not become empty */
	}
	*out = (struct variable){.name = out->name, .value = raw, .type = spec->type};
	if (spec->type == VARIABLE_STRING && is_placeholder_text(raw))
		out->doubt = VALUE_PLACEHOLDER;
	if (!types[spec->type].parse)
		return true;
	/* A date's pattern may have full-width signs of its own. */
	if (is_numeric(spec) || (is_time(spec) && !spec->format.p))
		raw = narrowed(a, raw);
	out->value = text_trim(raw);
	return types[spec->type].parse(&(struct parse){a, spec, context, out->value, out, err});
}

struct str value_read_number(struct arena *a, const struct value_spec *declared, struct str raw,
			     const struct value_context *context, struct err *err)
{
	const bool is_declared = declared && is_numeric(declared);
	struct value_spec spec = is_declared ? *declared : (struct value_spec){0};
	struct variable number = {0};
	const struct parse p = {a, &spec, context, text_trim(narrowed(a, raw)), &number, err};

	spec.min = str_c(nullptr);
	if (!is_declared) {
		spec.currency = currency_of_sign(&p);
		spec.type = spec.currency.p ? VARIABLE_MONEY : VARIABLE_NUMBER;
		spec.type = str_has(p.text, "%") ? VARIABLE_PERCENT : spec.type;
	} else if (spec.currency_from.p && !context->currency.p && !spec.is_minor_units) {
		/* A row that nobody owes anything for may well lack its currency. */
		spec.currency = currency_of_sign(&p);
		spec.type = spec.currency.p ? VARIABLE_MONEY : VARIABLE_NUMBER;
	}
	return types[spec.type].parse(&p) ? number.exact : str_c(nullptr);
}
