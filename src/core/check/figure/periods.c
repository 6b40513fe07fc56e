/*
 * core/check/figure/periods.c - reads the periods of a text, one word at a time.
 *
 * A number waits for a unit, which may follow after one other word ("10 more days"). A unit without
 * a number is a period of one ("next month", "weekly"), unless only its end is meant.
 */
#include "periods.h"

#include "base/text/text.h"
#include "core/check/text/language.h"

#include <sys/param.h>

enum { VOCABULARIES_MAX = 3, SERIES_MAX = 120, LIST_MAX = 6 };
enum { GAP_MAX = 1, QUALIFIER_WORDS_MAX = 3, NAME_WORDS_MAX = 8 };
enum { SHORT_LETTERS_MAX = 3, ENDING_LETTERS_MAX = 3 };

struct reader {
	struct scanner s;
	const struct vocabulary *vocabulary[VOCABULARIES_MAX]; /* some may be NULL */
	struct periods *out;

	int count;			  /* that waits for a unit, or 0 */
	int earlier[LIST_MAX], n_earlier; /* 30 and 60 in "30, 60 or 90 days" */
	int gap;			  /* the words since the count */
	int qualifiers, n_word; /* as in WORD_QUALIFIER, and the words since the last one */
};

struct period period_normal(struct period p)
{
	if (p.unit == UNIT_HOUR && p.n % 24 == 0)
		return (struct period){p.n / 24, UNIT_DAY};
	if (p.unit == UNIT_WEEK)
		return (struct period){7 * p.n, UNIT_DAY};
	return p.unit == UNIT_YEAR ? (struct period){12 * p.n, UNIT_MONTH} : p;
}

static void add(struct reader *r, struct period written, bool recurs)
{
	const struct period p = period_normal(written);

	if (p.n > 0 && p.n < PERIOD_LIMIT && r->out->has[p.unit][p.n] != PERIOD_RECURS)
		r->out->has[p.unit][p.n] = recurs ? PERIOD_RECURS : PERIOD_GIVEN;
	if (!r->out->first.unit && written.n > 0 && (written.unit || !r->out->first.n))
		r->out->first = written;
}

/* ---- words ---- */

static int64_t letters_between(const struct reader *r, size_t at, size_t end)
{
	return text_code_points(plain_between(&r->s, at, end));
}

/* The letters of the text's word that follow a match. */
static int64_t ending_of(const struct reader *r, struct word_match m)
{
	return is_inside_word(&r->s, m.end) ? letters_between(r, m.end, letters_end(&r->s, m.end))
					    : 0;
}

static struct word_match unit_at(const struct reader *, size_t at);

/* A numeral is a whole word, has a case ending of one letter ("třiceti"), or begins a compound such
 * as "zweiwöchig". Any other word may have an ending. The vocabulary ignores spaces, so a short
 * match across one is an accident. */
static bool is_acceptable(const struct reader *r, enum word_kind kind, struct word_match m)
{
	const bool has_space = str_has_any(plain_between(&r->s, m.at, m.end), " .");

	if (kind == WORD_NUMERAL)
		return m.word->form != FORM_STEM &&
		       (ending_of(r, m) <= (r->vocabulary[0]->inflects &&
					    m.word->n_letter >= SHORT_LETTERS_MAX) ||
			(!has_space && unit_at(r, m.end).word));
	return !has_space ||
	       (!is_inside_word(&r->s, m.at) && ending_of(r, m) <= ENDING_LETTERS_MAX &&
		(ending_of(r, m) == 0 || m.word->n_letter > 2 * SHORT_LETTERS_MAX));
}

static struct word_match longest(const struct reader *r, enum word_kind kind, size_t at)
{
	struct word_match best = {nullptr, at, at}, match[WORD_MATCHES_MAX];

	for (int i = 0; i < VOCABULARIES_MAX; i++) {
		const struct vocabulary *v = r->vocabulary[i];

		for (int n = v ? locale_words_at(v, kind, r->s.plain, at, match) : 0; n-- > 0;)
			if (match[n].end > best.end && is_acceptable(r, kind, match[n]))
				best = match[n];
	}
	return best;
}

static struct word_match unit_at(const struct reader *r, size_t at)
{
	const struct word_match unit = longest(r, WORD_DURATION, at);
	const struct word_match period = longest(r, WORD_PERIOD, at);

	return period.end > unit.end ? period : unit;
}

static bool is_long(const struct word *word)
{
	return word && word->n_letter >= SHORT_LETTERS_MAX;
}

/* A qualifier may be inflected, or begin a compound such as "Werktag" or "Arbeitstag". */
static struct word_match qualifier_at(const struct reader *r, size_t at)
{
	const struct word_match m = longest(r, WORD_QUALIFIER, at);
	const bool may_inflect = m.word && m.word->n_letter > SHORT_LETTERS_MAX;

	if (!m.word || ending_of(r, m) <= (may_inflect ? ENDING_LETTERS_MAX : 0) ||
	    (is_long(m.word) &&
	     (is_long(unit_at(r, m.end).word) || is_long(unit_at(r, m.end + 1).word))))
		return m;
	return (struct word_match){nullptr, at, at};
}

/* Returns the qualifiers after a unit: "Monatsende", "jours ouvrés", "月末". */
static int qualifiers_after(const struct reader *r, struct word_match unit)
{
	const size_t end =
		is_inside_word(&r->s, unit.end) ? letters_end(&r->s, unit.end) : unit.end;
	const struct word *next = qualifier_at(r, skip_over(&r->s, end, BLANKS "-")).word;
	int all = next && next->value & QUALIFIER_FOLLOWS ? next->value : 0;

	for (size_t at = unit.end; at < end; at++)
		if ((next = longest(r, WORD_QUALIFIER, at).word))
			all |= next->value & QUALIFIER_END;
	return all;
}

/* Finds a unit in the word at [at, end). Without a count, a short one could be part of any word. */
static struct word_match unit_in(const struct reader *r, size_t at, size_t end, bool is_counted)
{
	for (size_t from = at; from < end; text_next(r->s.plain, &from)) {
		const struct word_match m = unit_at(r, from);

		if (!m.word)
			continue;
		const bool is_short = m.word->n_letter <= SHORT_LETTERS_MAX;
		const bool is_day = m.word->value & DURATION_DAY;

		if ((from == at && ending_of(r, m) == 0) || (!is_short && !is_day) ||
		    (is_counted && is_long(m.word)))
			return m;
	}
	return (struct word_match){nullptr, at, at};
}

/* Notes a weekday or a month that is named at @at. Returns the end of a weekday's full name. */
static size_t read_name(struct reader *r, size_t at)
{
	const struct word_match day = longest(r, WORD_WEEKDAY, at),
				month = longest(r, WORD_MONTH, at);

	if (month.word && ending_of(r, month) == 0 &&
	    (!month.word->n_capital || count_capitals(&r->s, at, month.end)))
		r->out->months |= 1 << month.word->value;
	if (!day.word || ending_of(r, day) > ENDING_LETTERS_MAX)
		return at;
	const bool is_full = day.word->form != FORM_ABBREVIATED;
	const bool is_cut = text_at(r->s.plain, day.end) == U'曜';

	if (is_full || is_cut || (is_long(day.word) && ending_of(r, day) < 3))
		r->out->weekdays |= day.word->value;
	return is_full || is_cut ? day.end : at;
}

/* ---- reading ---- */

/* No unit follows the count. After "net" it needs none. */
static void drop_count(struct reader *r)
{
	add(r, (struct period){r->count, UNIT_NONE}, false);
	if (r->qualifiers & QUALIFIER_TERM && r->count < PERIOD_LIMIT)
		r->out->has[UNIT_DAY][r->count] = r->out->has[UNIT_MONTH][r->count] = PERIOD_GIVEN;
	r->count = r->n_earlier = 0;
}

static void read_count(struct reader *r, int count)
{
	const int last = r->count, n_earlier = r->n_earlier % LIST_MAX;

	drop_count(r);
	r->earlier[n_earlier] = last;
	r->n_earlier = n_earlier + (last > 0);
	r->count = MIN(count, PERIOD_LIMIT);
	r->gap = 0;
	r->qualifiers &= ~QUALIFIER_BUSINESS;
}

static void read_unit(struct reader *r, struct word_match m)
{
	const int q = r->qualifiers | qualifiers_after(r, m);
	const int factor = MAX(m.word->value / PERIOD_FACTOR, 1);
	const enum unit plain = (enum unit)__builtin_ctz((unsigned)m.word->value);
	const enum unit unit =
		plain == UNIT_DAY && q & QUALIFIER_BUSINESS ? UNIT_BUSINESS_DAY : plain;
	const bool is_adjective = ending_of(r, m) >= 2 && !(q & QUALIFIER_END);
	const bool recurs = is_adjective || q & QUALIFIER_EVERY;
	const bool is_word = m.word->n_letter > 1 || q; /* unlike the 日 of 期日 */
	/* "Days" and "per day" are not one day. */
	const bool are_days = unit == UNIT_DAY && (recurs || peek(&r->s, m.end - 1) == 's');
	const bool is_one = m.word->value >= PERIOD_FACTOR ||
			    (!are_days && (recurs || q & QUALIFIER_NEXT || !(q & QUALIFIER_END)));

	if (unit == UNIT_NONE) /* minutes */
		r->count = r->n_earlier = 0;
	add(r, (struct period){r->count * factor, unit}, recurs);
	for (int i = 0; i < r->n_earlier; i++)
		add(r, (struct period){r->earlier[i] * factor, unit}, recurs);
	if (unit == UNIT_MONTH && r->gap > 0) /* "the first of next month" */
		r->out->units |= 1 << unit;
	/* The count may be of something else: "12 monthly payments", "15 del mes siguiente". */
	if (unit != UNIT_NONE && is_word &&
	    (!r->count || recurs || (r->gap > 0 && q & ~QUALIFIER_BUSINESS))) {
		r->out->units |= 1 << unit;
		add(r, (struct period){is_one ? factor : 0, unit}, recurs);
		add(r, (struct period){r->count, UNIT_NONE}, false);
	}
	r->count = r->n_earlier = r->qualifiers = 0;
}

/* Returns the end of what it has read, which in a script without spaces may be one letter. */
static size_t read_word(struct reader *r, size_t at)
{
	size_t end = letters_end(&r->s, at);
	const size_t named = read_name(r, at);
	const struct word_match numeral = longest(r, WORD_NUMERAL, at);
	const struct word_match qualifier = qualifier_at(r, at);

	if (end == at)
		text_next(r->s.plain, &end);
	if (named > at)
		return MAX(named, end);
	r->out->has_holidays |= qualifier.word && qualifier.word->value & QUALIFIER_HOLIDAY;

	const bool is_compound = numeral.word && ending_of(r, numeral) > 0;
	const struct word_match unit =
		unit_in(r, at, end, r->count || is_compound || qualifier.word);

	/* Korean 일 is both "one" and "day". */
	if (numeral.word &&
	    (is_compound || numeral.end > unit.end || (numeral.end == unit.end && !r->count))) {
		read_count(r, numeral.word->value);
		if (!is_compound)
			return numeral.end;
	}
	if (qualifier.word && !(unit.word && unit.at == at && unit.end >= qualifier.end)) {
		r->qualifiers &= qualifier.word->value & QUALIFIER_END ? QUALIFIER_TERM
								       : ~QUALIFIER_BUSINESS;
		r->qualifiers |= qualifier.word->value & ~QUALIFIER_FOLLOWS;
		r->n_word = 0;
		if (unit.end <= qualifier.end)
			return MAX(qualifier.end, end);
	}
	if (unit.word) {
		read_unit(r, unit);
		return MAX(unit.end, end);
	}
	r->qualifiers &= ~QUALIFIER_BUSINESS; /* "the work takes ten days" */
	if (++r->gap > GAP_MAX)
		drop_count(r);
	if (++r->n_word > QUALIFIER_WORDS_MAX)
		r->qualifiers = 0;
	return end;
}

/* Neither "$30 monthly" nor "5月3日" is a period. "5月" names its month. */
static void hide_other_figures(struct reader *r)
{
	struct scanner s = r->s;

	s.plain = arena_str(s.arena, s.plain);
	s.is_foreign = true;
	for (struct scanned f; scan_next(&s, &f);) {
		const struct interpretation *first = &f.interpretation[0];
		const bool is_date = first->kind == INTERPRETATION_DATE && f.n_interpretation == 1;

		if (is_date && !first->date.day)
			r->out->months |= 1 << first->date.month;
		if (is_date || first->kind == INTERPRETATION_MONEY ||
		    first->kind == INTERPRETATION_PERCENT)
			scanner_hide(&r->s, f.with_weekday);
	}
}

static void read_text(struct reader *r, struct str text)
{
	r->s = scanner_of(arena_new(), r->vocabulary[0], text);
	hide_other_figures(r);
	for (size_t at = 0; at < r->s.plain.n;) {
		const struct digits d = digits_at(&r->s, at);

		if (d.n > 0) {
			read_count(r, d.value);
			at = d.end + (peek(&r->s, d.end) == ',' &&
				      digit_at(&r->s, skip_over(&r->s, d.end + 1, " ")));
			at += peek(&r->s, at) == ',' && r->n_earlier > 0; /* "60, or 90" */
		} else if (locale_is_letter(text_at(r->s.plain, at))) {
			at = read_word(r, at);
		} else if (!text_is_among(text_next(r->s.plain, &at), " *-~_:/'()+")) {
			drop_count(r);
			r->qualifiers = 0;
		}
	}
	drop_count(r);
	r->qualifiers = 0;
	arena_free(r->s.arena);
}

/* The unit of a number is in its name, as in "notice_weeks". */
static void read_variable(struct reader *r, const struct variable *v)
{
	const char *dot = memrchr(v->name.p, '.', v->name.n);
	int64_t n;

	if (v->type <= VARIABLE_NUMBER &&
	    str_to_int(v->exact.p ? v->exact : v->value, 1, PERIOD_LIMIT - 1, &n)) {
		r->count = (int)n;
		r->gap = -NAME_WORDS_MAX;
		read_text(r, str_sub(v->name, dot ? (size_t)(dot - v->name.p) + 1 : 0, v->name.n));
	} else if (v->type == VARIABLE_STRING) {
		read_text(r, v->value);
	}
}

static struct reader reader_of(struct evidence *e, struct periods *out)
{
	const struct vocabulary *own = evidence_vocabulary(e);

	return (struct reader){.vocabulary = {own, own->english}, .out = out};
}

/* One task serves rows in many languages. */
const struct periods *periods_of_job(struct arena *a, struct evidence *e)
{
	struct reader r = reader_of(e, arena_array(a, struct periods, 1));
	struct arena *scratch = arena_new();
	const char *language = e->spec->task.n ? language_of(scratch, e->spec->task) : nullptr;

	if (language)
		r.vocabulary[VOCABULARIES_MAX - 1] = locale_vocabulary(str_c(language));
	arena_free(scratch);
	for (const struct evidence_text *t = e->first; t; t = t->next)
		if (t->variable)
			read_variable(&r, t->variable);
		else
			read_text(&r, t->seen);
	return r.out;
}

struct period period_of_variable(struct evidence *e, const struct variable *v)
{
	struct reader r = reader_of(e, &(struct periods){0});

	read_variable(&r, v);
	return r.out->first;
}

struct period period_of_text(struct evidence *e, struct str text)
{
	struct reader r = reader_of(e, &(struct periods){0});

	read_text(&r, text);
	return r.out->first;
}

bool periods_have(const struct periods *all, struct period p)
{
	if (p.n <= 0 || p.n >= PERIOD_LIMIT)
		return false;
	for (int part = 1; part <= p.n; part++) {
		const int times = p.n % part == 0 ? p.n / part : 0;

		if (!all->has[p.unit][part])
			continue;
		if (part == p.n || (part > 1 && part < p.n - part && all->has[p.unit][p.n - part]))
			return true;
		if (all->has[p.unit][part] == PERIOD_RECURS && times && times < SERIES_MAX &&
		    (all->has[UNIT_NONE][times] || all->has[UNIT_NONE][times + 1]))
			return true;
	}
	return false;
}
