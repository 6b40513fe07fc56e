/*
 * core/check/figure/json_given.c - looks for a typed draft's number or date in the job, where it
 * may have a form that JSON cannot have.
 */
#include "known.h"

#include "base/core/array.h"
#include "core/check/types.h"

enum { PADDED_DIGITS = 4 };

/* Whether @value is a part of 1920x1080 or 4/5, or is 00731 without its zeros. A token with two
 * slashes is a date. */
static bool token_has(struct str token, struct str value)
{
	const char *slash = memchr(token.p, '/', token.n);

	if (slash != memrchr(token.p, '/', token.n))
		return false;
	if (token.p[0] == '0' && token.n >= PADDED_DIGITS && str_ends(token, value))
		return str_only(str_sub(token, 0, token.n - value.n), "0");
	for (struct str rest = token, part; str_part(&rest, slash ? "/" : "x", &part);)
		if (part.n + 1 < token.n && str_eq(part, value))
			return true;
	return false;
}

static bool text_has_part(struct str text, struct str value)
{
	for (size_t at = 0, end = 0; at < text.n; at = ++end) {
		while (end < text.n && str_only(str_sub(text, end, 1), "0123456789.x/"))
			end++;

		struct str token = str_sub(text, at, end - at);

		token.n -= str_ends(token, STR_OF("."));
		if (token.n > value.n && token_has(token, value))
			return true;
	}
	return false;
}

/* Whether @text has the decimal @value as a fraction, as in "1 1/2" or "1½". */
static bool text_has_fraction(struct arena *a, struct str text, struct str value)
{
	static const char *const forms[][3] = {{".5", "1/2", "½"},  {".25", "1/4", "¼"},
					       {".75", "3/4", "¾"}, {".33", "1/3", "⅓"},
					       {".67", "2/3", "⅔"}, {".125", "1/8", "⅛"}};
	const struct str whole = str_sub(value, 0, strcspn(arena_str(a, value).p, "."));

	for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
		if (!str_is(str_sub(value, whole.n, value.n), forms[i][0]))
			continue;
		const char *before = str_is(whole, "0") ? "" : arena_str(a, whole).p;
		const char *space = *before ? " " : "";

		return str_has(text, arena_printf(a, "%s%s%s", before, space, forms[i][1]).p) ||
		       str_has(text, arena_printf(a, "%s%s%s", before, space, forms[i][2]).p) ||
		       str_has(text, arena_printf(a, "%s%s", before, forms[i][2]).p);
	}
	return false;
}

static bool may_have_number(struct arena *a, struct checked *checked, struct evidence *e,
			    const struct interpretation *r)
{
	const struct interpretation opposite = {
		.value = arena_printf(a, "-%.*s", STR_ARG(r->value))};
	struct known_figure known;

	if (str_starts(r->value, "-") || known_figure(e, r, 0, &known))
		return false;
	if (known_figure(e, &opposite, 0, &known)) /* "-20%" is a discount of 20 */
		return known.interpretation->kind == INTERPRETATION_PERCENT;
	if (known_with_mantissa(e, r->value, 0) || known_has_in_words(a, e, r))
		return true;
	if (!limit_allows_search(checked, e->search_bytes))
		return false;
	for (const struct evidence_text *t = e->first; t; t = t->next)
		if (text_has_part(t->seen, r->value) || text_has_fraction(a, t->seen, r->value))
			return true;
	return false;
}

bool json_may_be_given(struct arena *a, struct checked *checked, const struct scanner *s,
		       const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];
	struct evidence *e = checked->evidence;
	struct known_figure known;

	if (r->is_json)
		return may_have_number(a, checked, e, r);
	if (!checked->schema || r->kind > INTERPRETATION_TIME || !known_figure(e, r, 0, &known))
		return false;
	/* A format demands a year, an order of day and month, and an offset. */
	if (r->kind == INTERPRETATION_DATE)
		return peek(s, f->at + strlen("2027")) == '-' && known_may_have(e, r->date);
	return r->has_offset && !known.interpretation->has_offset;
}
