/*
 * core/check/figure/mention.c - looks for a value in a text, for `must_include` and figures_lost().
 */
#include "mention.h"

#include "base/text/text.h"

enum { NOON = 12 * 60, LAST_MINUTE = 24 * 60 - 1 };

struct mentions mentions_of(struct arena *a, const struct vocabulary *vocabulary, struct str text)
{
	return (struct mentions){.scanner = scanner_of(a, vocabulary, text)};
}

static void scan_all(struct mentions *m)
{
	struct buf all = BUF(INT32_MAX); /* the size of the text is the real limit */

	for (struct scanned f; scan_next(&m->scanner, &f);)
		buf_put(&all, f.interpretation,
			(size_t)f.n_interpretation * sizeof(*f.interpretation));
	m->n_interpretation = all.n / sizeof(*m->interpretation);
	m->interpretation = (const void *)arena_take(m->scanner.arena, &all).p;
	m->scanner.floor = 0;
}

static bool may_be_date(const struct interpretation *r, struct day wanted)
{
	return r->kind == INTERPRETATION_DATE && r->date.month == wanted.month &&
	       (r->date.day == wanted.day || !wanted.day) &&
	       (r->date.year == wanted.year || !r->date.year || !wanted.year);
}

/* "at 3" may be 3:00 or 15:00. */
static bool may_be_time(const struct interpretation *r, int minute)
{
	int64_t hour;

	if (r->kind == INTERPRETATION_NUMBER && str_to_int(r->value, 1, 24, &hour))
		return hour * 60 == minute || hour * 60 + NOON == minute;
	return r->kind == INTERPRETATION_TIME && r->minute == minute;
}

static bool may_be(const struct interpretation *r, const struct interpretation *wanted)
{
	switch (wanted->kind) {
	case INTERPRETATION_DATE:
		return may_be_date(r, wanted->date);
	case INTERPRETATION_TIME:
		return may_be_time(r, wanted->minute);
	case INTERPRETATION_CODE:
	case INTERPRETATION_DIGITS:
		return r->kind >= INTERPRETATION_CODE && digits_are_same(r->value, wanted->value);
	case INTERPRETATION_PERCENT:
		if (r->kind != INTERPRETATION_PERCENT)
			return false;
		break;
	case INTERPRETATION_MONEY:
		if (r->kind == INTERPRETATION_PERCENT ||
		    (r->currencies.n && wanted->currencies.n &&
		     !currencies_overlap(r->currencies, wanted->currencies)))
			return false;
		break;
	case INTERPRETATION_NUMBER:
		break;
	}
	return r->kind <= INTERPRETATION_MONEY &&
	       str_eq(interpretation_magnitude(r), interpretation_magnitude(wanted));
}

/* may_be() ignores the sign, and lets "$" be any dollar. */
static bool is_changed(const struct interpretation *r, const struct interpretation *wanted)
{
	return wanted->kind <= INTERPRETATION_MONEY &&
	       (!str_eq(r->value, wanted->value) ||
		(wanted->currencies.n && !interpretation_has_currency(r, wanted->currencies)));
}

enum likeness { SAME, CHANGED };

static bool has_figure(struct mentions *m, const struct interpretation *wanted,
		       enum likeness likeness)
{
	if (!m->interpretation)
		scan_all(m);
	for (size_t i = 0; i < m->n_interpretation; i++)
		if (may_be(&m->interpretation[i], wanted) &&
		    is_changed(&m->interpretation[i], wanted) == (likeness == CHANGED))
			return true;
	return false;
}

static bool has_value(const int *values, size_t n, int value)
{
	for (size_t i = 0; i < n; i++)
		if (values[i] == value)
			return true;
	return false;
}

static void list_words(struct mentions *m, enum word_kind kind)
{
	const struct scanner *s = &m->scanner;
	struct buf values = BUF(INT32_MAX); /* the vocabulary is the real limit */

	for (size_t at = 0; at < s->plain.n;) {
		const struct word *word = word_after(s, kind, at).word;
		const size_t end = letters_end(s, at);

		if (word && (kind != WORD_WEEKDAY || word->form != FORM_ABBREVIATED) &&
		    !has_value((const void *)values.p, values.n / sizeof(int), word->value))
			buf_put(&values, &(int){word->value}, sizeof(int));
		if (end > at)
			at = end;
		else
			text_next(s->plain, &at);
	}
	m->n_word[kind] = values.n / sizeof(int);
	m->word[kind] = (const void *)arena_take(s->arena, &values).p;
}

/* Whether the text has a word of the vocabulary with this value. */
static bool has_word(struct mentions *m, enum word_kind kind, int value)
{
	if (!m->word[kind])
		list_words(m, kind);
	return has_value(m->word[kind], m->n_word[kind], value);
}

bool mentions_have_numeral(struct mentions *m, int number)
{
	return has_word(m, WORD_NUMERAL, number);
}

bool mentions_have(struct mentions *m, const struct interpretation *r)
{
	int64_t number;

	if (has_figure(m, r, SAME))
		return true;
	if (r->kind == INTERPRETATION_TIME && r->minute % 60 == 0)
		return has_word(m, WORD_NUMERAL, (r->minute / 60 + 11) % 12 + 1) ||
		       (r->minute == NOON && has_word(m, WORD_DAY_PERIOD, 1 << 12));
	return r->kind <= INTERPRETATION_MONEY && str_to_int(r->value, 0, 100, &number) &&
	       has_word(m, WORD_NUMERAL, (int)number);
}

/* Its weekday can stand for the date, and a day's first or last minute needs no time. */
static bool has_datetime(struct mentions *m, const struct interpretation *date,
			 const struct interpretation *time)
{
	if (has_figure(m, date, SAME))
		return time->minute == 0 || time->minute == LAST_MINUTE || mentions_have(m, time);
	return mentions_have(m, time) && has_word(m, WORD_WEEKDAY, day_weekday(date->date));
}

static bool has_typed(struct mentions *m, const struct variable *v)
{
	struct interpretation wanted[2];

	return variable_interpretations(v, wanted) == 2 ? has_datetime(m, &wanted[0], &wanted[1])
							: mentions_have(m, &wanted[0]);
}

/* Whether a number without a unit has @whole before its decimal mark. */
static bool has_whole_part(struct mentions *m, struct str whole)
{
	for (size_t i = 0; i < m->n_interpretation; i++) {
		struct str rest = interpretation_magnitude(&m->interpretation[i]), own;

		if (m->interpretation[i].kind == INTERPRETATION_NUMBER &&
		    str_part(&rest, ".", &own) && str_eq(own, whole))
			return true;
	}
	return false;
}

static bool has_bare_integer(struct mentions *m, int n)
{
	return has_whole_part(m, arena_printf(m->scanner.arena, "%d", n));
}

/* People write values in more ways than ICU knows: "29€90", "15 proc.", "18 XI", "18,30". What
 * remains readable is the main number of the value, or the month of a date. */
static bool has_trace(struct mentions *m, const struct interpretation *r)
{
	struct str fraction = interpretation_magnitude(r), whole = {0};
	struct interpretation month = *r;

	if (mentions_have(m, r))
		return true;
	if (r->kind == INTERPRETATION_TIME)
		return has_bare_integer(m, r->minute / 60) ||
		       has_bare_integer(m, r->minute / 60 % 12);
	if (r->kind == INTERPRETATION_DATE) {
		month.date.day = 0;
		for (size_t i = 0; i < m->n_interpretation; i++)
			if (!m->interpretation[i].date.day && may_be(&m->interpretation[i], &month))
				return true;
		return has_bare_integer(m, r->date.day);
	}
	str_part(&fraction, ".", &whole);
	struct interpretation rounded = *r;

	rounded.value = whole;
	return has_figure(m, &rounded, SAME) || has_figure(m, &rounded, CHANGED) ||
	       has_whole_part(m, str_is(whole, "0") ? fraction : whole);
}

static bool has_traces(struct mentions *m, const struct variable *v)
{
	struct interpretation wanted[2];
	const int n = variable_interpretations(v, wanted);

	return has_trace(m, &wanted[0]) && (n == 1 || has_trace(m, &wanted[1]));
}

/* A string that is nothing but a figure, such as "1249.00" or "2026-12-09", has that value. */
static struct scanned figure_of_string(const struct mentions *m, struct str value)
{
	if (value.n > MENTION_BYTES_MAX)
		return (struct scanned){0};

	struct scanner s = scanner_of(m->scanner.arena, m->scanner.vocabulary, text_trim(value));
	struct scanned f;

	s.is_foreign = true;
	return scan_next(&s, &f) && f.at == 0 && f.end >= s.plain.n ? f : (struct scanned){0};
}

static bool has_string(struct mentions *m, struct str value)
{
	const struct scanned f = figure_of_string(m, value);

	for (int i = 0; i < f.n_interpretation; i++)
		if (!f.interpretation[i].is_guess && mentions_have(m, &f.interpretation[i]))
			return true;
	return false;
}

bool mention_is_changed(struct mentions *m, const struct variable *v)
{
	struct interpretation typed[2];

	if (variable_interpretations(v, typed) > 0)
		return has_figure(m, &typed[0], CHANGED);

	const struct scanned f = figure_of_string(m, v->value);

	return f.n_interpretation > 0 && has_figure(m, &f.interpretation[0], CHANGED);
}

enum mention mention_of(struct mentions *m, const struct variable *v)
{
	if (v->type == VARIABLE_NAME)
		return name_is_mentioned(&m->scanner, v->value) ? MENTIONED : ONLY_VERBATIM;
	if (!v->exact.p)
		return has_string(m, v->value) ? MENTIONED : ONLY_VERBATIM;
	if (has_typed(m, v))
		return MENTIONED;

	/* "49,00 €" must not be found in "1.049,00 €". But the scanner cannot read all that ICU
	 * writes, such as a Persian date. */
	struct mentions own = mentions_of(m->scanner.arena, m->scanner.vocabulary, v->value);

	own.scanner.is_foreign = true; /* so that a leading hyphen is a sign */
	if (!has_typed(&own, v))
		return ONLY_VERBATIM;
	return has_traces(m, v) ? PERHAPS_MENTIONED : NOT_MENTIONED;
}
