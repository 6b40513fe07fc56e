/*
 * core/check/figure/known.c - indexes the figures of a job, and looks up those of a draft.
 *
 * Building: a typed variable gives its exact value, and every other text is read by the scanner.
 * Each interpretation is entered under the keys from keys_of(), and the entries are sorted by key.
 *
 * Looking up: a draft's interpretation has keys in the same way. A key only narrows the search, as
 * March 4 does for any year, so is_copy() decides on the rest: the year, the currency or the time
 * zone.
 *
 * The size of the index is limited. A figure that is left out counts as derived, never as copied.
 */
#include "known.h"

#include "base/core/array.h"
#include "base/text/text.h"
#include "core/check/types.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { DISTINCT_MAX = 300000 /* more than any model's window has */, SAME_KEY_MAX = 32 };
enum { ENTRIES_MAX = DISTINCT_MAX + 100000 };
enum { SERIES_DIGITS_MIN = 3, LEAP_YEAR = 2000 };
enum { EVERYDAY_NUMBER_MAX = 12 }; /* any prose has these in words, so they need their unit */
enum { ROUNDING_SHARE = 10 };	   /* rounding changes an amount by at most a tenth */
enum { DURATION_YEAR = DURATION_DAY << 3 };

enum key_kind {
	KEY_AMOUNT,   /* by value */
	KEY_UNIT,     /* a small integer, by value and the word after it */
	KEY_LABEL,    /* the same, by the name before it */
	KEY_MANTISSA, /* an amount with a multiplier, by the number before that */
	KEY_DATE,     /* by month and day */
	KEY_TIME,
	KEY_CODE,
	KEY_PHONE,  /* by its last digits */
	KEY_SERIES, /* the length and the first letters of a variable's code */
};

struct key {
	enum key_kind kind;
	int number;
	struct str text, word;
};

struct entry {
	struct key key;
	size_t order; /* of insertion, so that the first text with a value is its source */
	struct interpretation interpretation;
	int weekdays; /* written beside a date */
	bool is_cell;
	bool has_leading_year; /* which may be another number, so it dates nothing else */
	bool is_elsewhere;     /* a text that is no source has it, so it holds whatever is cited */
	const struct evidence_text *text;
	source_set sources; /* that have it */
};

struct known_figures {
	const struct entry *entry;
	size_t n;
	const struct periods *periods; /* made on demand */
	struct evidence *in_words;     /* likewise */
};

static bool is_typed(const struct entry *e)
{
	return e->text->variable && e->text->variable->exact.p;
}

/* ---- keys ---- */

enum { KEYS_MAX = 3 };

static struct key phone_key(struct str digits)
{
	return (struct key){KEY_PHONE, .text = str_sub(digits, digits.n - PHONE_TAIL, PHONE_TAIL)};
}

static struct key date_key(int month, int day)
{
	return (struct key){KEY_DATE, .number = 100 * month + day};
}

static struct key series_key(struct str code)
{
	size_t n = 0;

	while (n < code.n && !isdigit((unsigned char)code.p[n]))
		n++;
	return (struct key){KEY_SERIES, (int)code.n, .text = str_sub(code, 0, n)};
}

/* Writes the keys to look for, and returns their count. The first is the most general. */
static int keys_of(const struct interpretation *r, struct key key[KEYS_MAX])
{
	int n = 1;

	if (r->kind == INTERPRETATION_DATE)
		key[0] = date_key(r->date.month, r->date.day);
	else if (r->kind == INTERPRETATION_TIME)
		key[0] = (struct key){KEY_TIME, .number = r->minute};
	else
		key[0] = (struct key){r->kind >= INTERPRETATION_CODE ? KEY_CODE : KEY_AMOUNT,
				      .text = r->value};
	if (r->kind == INTERPRETATION_DIGITS && r->value.n >= PHONE_TAIL)
		key[n++] = phone_key(r->value);
	if (interpretation_is_small(r) && r->unit.n)
		key[n++] = (struct key){KEY_UNIT, 0, r->value, r->unit};
	if (interpretation_is_small(r) && r->label.n)
		key[n++] = (struct key){KEY_LABEL, 0, r->value, r->label};
	return n;
}

static int key_order(const struct key *a, const struct key *b)
{
	if (a->kind != b->kind)
		return (int)a->kind - (int)b->kind;
	if (a->number != b->number)
		return a->number - b->number;
	return str_eq(a->text, b->text) ? str_cmp(a->word, b->word) : str_cmp(a->text, b->text);
}

static int entry_order(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;
	const int order = key_order(&x->key, &y->key);

	return order ? order : (x->order > y->order) - (x->order < y->order);
}

/* ---- building the index ---- */

/* Whether @e adds nothing to an earlier entry with the same key. */
static bool repeats(const struct entry *e, const struct entry *earlier)
{
	const struct interpretation *a = &e->interpretation, *b = &earlier->interpretation;

	return a->kind == b->kind && str_eq(a->value, b->value) && a->date.year == b->date.year &&
	       a->currencies.p == b->currencies.p && str_eq(a->zone, b->zone) &&
	       a->has_offset == b->has_offset && a->offset_minutes == b->offset_minutes &&
	       a->order_is_assumed == b->order_is_assumed && e->weekdays == earlier->weekdays &&
	       e->is_cell == earlier->is_cell && e->has_leading_year == earlier->has_leading_year &&
	       (a->durations == DURATION_YEAR) == (b->durations == DURATION_YEAR) &&
	       (!interpretation_is_small(a) ||
		(a->durations == b->durations && is_typed(e) == is_typed(earlier) &&
		 e->text->needs_words == earlier->text->needs_words));
}

/* Sorts the entries, and removes repetitions. */
static void keep_distinct(struct buf *all)
{
	struct entry *entry = (void *)all->p;
	const size_t n_all = all->n / sizeof(*entry);
	size_t n = 0;

	if (n_all == 0)
		return;
	qsort(entry, n_all, sizeof(*entry), entry_order);
	for (size_t i = 0, first = 0; i < n_all; i++) {
		if (n > 0 && key_order(&entry[i].key, &entry[first].key) != 0)
			first = n;
		size_t k = first;

		while (k < n && !repeats(&entry[i], &entry[k]))
			k++;
		if (k < n) {
			entry[k].sources |= entry[i].sources;
			entry[k].is_elsewhere |= entry[i].is_elsewhere;
		} else if (n - first < SAME_KEY_MAX) {
			entry[n] = entry[i];
			entry[n].order = n; /* before those that are added later */
			n++;
		}
	}
	buf_truncate(all, n * sizeof(*entry));
}

static void put(struct buf *all, struct entry *e, struct key key)
{
	/* A long source repeats most of its figures. If it does not, the index is full. */
	if (!all->full && all->n == ENTRIES_MAX * sizeof(*e)) {
		keep_distinct(all);
		all->full = all->n > DISTINCT_MAX * sizeof(*e);
	}
	e->key = key;
	e->order = all->n;
	e->sources = e->text->source_no ? (source_set)1 << (e->text->source_no - 1) : 0;
	e->is_elsewhere = !e->sources;
	buf_put(all, e, sizeof(*e));
}

static void put_interpretation(struct buf *all, struct entry e)
{
	const struct interpretation *r = &e.interpretation;
	struct key key[KEYS_MAX];
	const int n = keys_of(r, key);

	if (r->is_guess)
		return;
	if (r->kind == INTERPRETATION_DATE && r->date.year && r->date.day)
		e.weekdays = day_weekday(r->date);
	for (int i = 0; i < n; i++)
		put(all, &e, key[i]);
	if (r->kind == INTERPRETATION_DATE && r->date.day)
		put(all, &e, date_key(r->date.month, 0));
	if (r->kind == INTERPRETATION_CODE && e.text->variable)
		put(all, &e, series_key(r->value));
}

/* A year can be cited alone: "in spring 2026" for a source that says "June 2026". */
static void put_year(struct arena *a, struct buf *all, const struct interpretation *r,
		     const struct evidence_text *text)
{
	if (r->kind != INTERPRETATION_DATE || !r->date.year || r->is_guess)
		return;

	const struct interpretation year = {INTERPRETATION_NUMBER,
					    .value = arena_printf(a, "%d", r->date.year),
					    .durations = DURATION_YEAR /* so it is no amount */};

	put_interpretation(all, (struct entry){.interpretation = year, .text = text});
}

static bool has_digit(struct str text)
{
	for (size_t at = 0; at < text.n;)
		if (text_is_digit(text_next(text, &at)))
			return true;
	return false;
}

static bool has_key(struct scanner s, const struct scanned *f)
{
	s.floor = 0;
	return str_has_any(plain_between(&s, skip_back(&s, f->at, " \"=:"), f->at), "=:");
}

/* In "seats=12" and "seats: 12", the word that a draft writes after the number comes before it. */
static void put_named(struct scanner s, struct buf *all, const struct scanned *f,
		      const struct evidence_text *text)
{
	struct entry e = {.interpretation = f->interpretation[0], .text = text};

	s.floor = 0;
	const size_t end = skip_back(&s, f->at, " \"=:"), start = letters_start(&s, end);

	if (interpretation_is_small(&e.interpretation) && start < end && has_key(s, f))
		put(all, &e,
		    (struct key){KEY_UNIT, 0, e.interpretation.value, scan_unit(&s, start)});
}

/* "2015, April" is a date in addition to its parts, because "room 2015, April 3" looks the same. */
static void put_leading_year(const struct scanner *s, struct buf *all, const struct scanned *f,
			     const struct evidence_text *text)
{
	if (f->interpretation[0].kind != INTERPRETATION_NUMBER)
		return;
	const struct interpretation r = {INTERPRETATION_DATE, .date = scan_leading_year(s, f->at)};

	if (r.date.month)
		put_interpretation(all, (struct entry){.interpretation = r,
						       .has_leading_year = true,
						       .text = text});
}

static bool counts_business_days(const struct scanner *s, const struct scanned *f)
{
	const struct word_match qualifier = word_after(s, WORD_QUALIFIER, f->end);
	const struct word_match unit = word_after(s, WORD_DURATION, qualifier.end);

	return qualifier.word && qualifier.word->value & QUALIFIER_BUSINESS && unit.word &&
	       unit.word->value == DURATION_DAY;
}

static void put_text(struct arena *a, const struct vocabulary *vocabulary, struct buf *all,
		     const struct evidence_text *text)
{
	struct interpretation typed[2];
	const int n_typed = text->variable ? variable_interpretations(text->variable, typed) : 0;

	for (int i = 0; i < n_typed; i++) {
		put_interpretation(all, (struct entry){.interpretation = typed[i], .text = text});
		put_year(a, all, &typed[i], text);
	}
	if (n_typed > 0 || all->full || !has_digit(text->seen))
		return;

	struct scanner s = scanner_of(
		a, vocabulary, text->needs_words ? cells_separated(a, text->seen) : text->seen);

	s.is_foreign = !text->is_from_draft;
	for (struct scanned f; !all->full && scan_next(&s, &f);) {
		put_named(s, all, &f, text);
		put_leading_year(&s, all, &f, text);
		/* In prose, a number that no word follows is a name, as in "Room 4." */
		if (!f.interpretation[0].unit.n && f.span.n < (int64_t)text->seen.n &&
		    !has_key(s, &f))
			f.interpretation[0].durations = NO_DURATION;
		else if (counts_business_days(&s, &f))
			f.interpretation[0].durations = DURATION_DAY;
		for (int i = 0; i < f.n_interpretation; i++) {
			put_interpretation(all,
					   (struct entry){.interpretation = f.interpretation[i],
							  .weekdays = f.weekdays,
							  .is_cell = is_whole_cell(s.text, f.span),
							  .text = text});
			put_year(a, all, &f.interpretation[i], text);
			if (f.interpretation[i].scale > 0 && !f.interpretation[i].is_guess)
				put(all,
				    &(struct entry){.interpretation = f.interpretation[i],
						    .text = text},
				    (struct key){KEY_MANTISSA, .text = interpretation_mantissa(
								       a, &f.interpretation[i])});
		}
	}
}

/* The index outlives the scanner's copies of the texts, which are five times their size. */
static struct entry copy_of(struct arena *a, struct entry e)
{
	e.key.text = arena_str(a, e.key.text);
	e.key.word = arena_str(a, e.key.word);
	e.interpretation.value =
		e.key.kind == KEY_PHONE ? arena_str(a, e.interpretation.value) : str_c(nullptr);
	e.interpretation.zone = arena_str(a, e.interpretation.zone);
	e.interpretation.unit = e.interpretation.label = str_c(nullptr);
	return e;
}

static const struct known_figures *index_of(struct evidence *e)
{
	if (e->figures)
		return e->figures;

	struct arena *scratch = arena_new();
	struct buf all = BUF(ENTRIES_MAX * sizeof(struct entry));

	for (const struct evidence_text *text = e->first; text; text = text->next)
		put_text(scratch, evidence_vocabulary(e), &all, text);

	keep_distinct(&all);

	const struct entry *sorted = (void *)all.p;
	const size_t n = all.n / sizeof(*sorted);
	struct entry *kept = arena_array(e->arena, struct entry, n);

	for (size_t i = 0; i < n; i++)
		kept[i] = copy_of(e->arena, sorted[i]);
	e->figures = arena_array(e->arena, struct known_figures, 1);
	*e->figures = (struct known_figures){kept, .n = n};
	buf_release(&all);
	arena_free(scratch);
	return e->figures;
}

/* ---- looking up ---- */

/* Returns the first entry with @key, and sets *n to their count. */
static const struct entry *find(struct evidence *e, struct key key, size_t *n)
{
	const struct known_figures *index = index_of(e);
	size_t low = 0, high = index->n;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (key_order(&index->entry[middle].key, &key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	for (*n = 0; low + *n < index->n && key_order(&index->entry[low + *n].key, &key) == 0;)
		++*n;
	return index->entry + low;
}

static bool has_same_zone(struct arena *a, const struct interpretation *r, const struct entry *e)
{
	const struct interpretation *known = &e->interpretation;

	if (r->has_offset)
		return known->has_offset && known->offset_minutes == r->offset_minutes;
	if (!is_typed(e)) /* a timestamp in a text is not the reader's time */
		return r->zone.n ? str_eq(r->zone, known->zone) : !known->has_offset;
	/* An abbreviation is known only from the way in which the variable is shown. */
	return !r->zone.n || str_has(locale_plain(a, e->text->variable->value, nullptr),
				     arena_printf(a, " %.*s", STR_ARG(r->zone)).p);
}

/* Whether an interpretation is certainly a copy of an entry with the same key. */
static bool is_copy(struct arena *a, const struct interpretation *r, int weekdays,
		    const struct entry *e, bool is_loose)
{
	const struct interpretation *known = &e->interpretation;
	const int durations = is_loose ? known->durations & ~NO_DURATION : known->durations;

	switch (r->kind) {
	case INTERPRETATION_NUMBER:
		if (r->is_json) /* its other interpretations are the amounts */
			return known->kind == INTERPRETATION_NUMBER;
		/* Without the same word, "14 days" supports "14 Tage", but not "14 Monate". */
		if (interpretation_is_small(r) && e->key.kind == KEY_AMOUNT &&
		    ((e->text->needs_words && !is_loose) ||
		     (r->durations && durations && !(r->durations & durations))))
			return false;
		return known->kind == INTERPRETATION_NUMBER ||
		       (known->kind == INTERPRETATION_MONEY && !interpretation_is_small(r));
	case INTERPRETATION_PERCENT:
		return known->kind == INTERPRETATION_PERCENT;
	case INTERPRETATION_MONEY:
		/* A typed variable was shown as "A$45", so its writer has changed it to "$45". */
		return known->kind == INTERPRETATION_MONEY &&
		       (is_typed(e) ? interpretation_has_currency(r, known->currencies)
				    : !r->currencies.n ||
					      currencies_overlap(r->currencies, known->currencies));
	case INTERPRETATION_DATE:
		return (!r->date.year || r->date.year == known->date.year) &&
		       (!known->order_is_assumed || r->order_is_assumed) &&
		       (!weekdays || weekdays & e->weekdays);
	case INTERPRETATION_TIME:
		return has_same_zone(a, r, e);
	case INTERPRETATION_DIGITS:
		return e->key.kind != KEY_PHONE || digits_are_same(r->value, known->value);
	case INTERPRETATION_CODE:
		break;
	}
	return true;
}

/* Returns the first entry of the evidence that @r is a copy of, or NULL. For a small integer, a
 * typed variable or a text with the same word beside it is the better original. */
static const struct entry *original_of(struct arena *a, struct evidence *e, const struct scanned *f,
				       const struct interpretation *r, source_set cited)
{
	struct key key[KEYS_MAX];
	const int n_key = keys_of(r, key);
	const struct entry *by_value = nullptr;

	for (int k = 0; k < n_key; k++) {
		size_t n;

		for (const struct entry *entry = find(e, key[k], &n); n-- > 0; entry++) {
			if ((cited && !entry->is_elsewhere && !(cited & entry->sources)) ||
			    !is_copy(a, r, f->weekdays, entry, cited && entry->text->source_no))
				continue;
			if (!interpretation_is_small(r) || k > 0 || is_typed(entry))
				return entry;
			if (!by_value || (by_value->text->needs_words && !entry->text->needs_words))
				by_value = entry;
		}
	}
	/* The 2 of "2 p.m." is hardly the job's 2. */
	return f->interpretation[0].kind == INTERPRETATION_NUMBER ? by_value : nullptr;
}

struct str known_source(struct arena *a, struct evidence *e, const struct scanned *f,
			source_set cited)
{
	for (const struct interpretation *r = f->interpretation;
	     r < f->interpretation + f->n_interpretation; r++) {
		const struct entry *original =
			r->is_guess ? nullptr : original_of(a, e, f, r, cited);

		if (original)
			return original->text->source;
	}
	return str_c(nullptr);
}

source_set known_sources(struct arena *a, struct evidence *e, const struct scanned *f)
{
	source_set sources = 0;

	for (int i = 0; i < f->n_interpretation; i++) {
		const struct interpretation *r = &f->interpretation[i];
		struct key key[KEYS_MAX];
		size_t n;

		for (int k = r->is_guess ? 0 : keys_of(r, key); k-- > 0;)
			for (const struct entry *entry = find(e, key[k], &n); n-- > 0; entry++)
				if (is_copy(a, r, f->weekdays, entry, true) ||
				    (entry->is_cell &&
				     entry->interpretation.kind == INTERPRETATION_NUMBER))
					sources |= entry->sources;
	}
	return sources;
}

struct str known_cell_source(struct evidence *e, struct str value)
{
	size_t n;

	for (const struct entry *entry = find(e, (struct key){KEY_AMOUNT, .text = value}, &n);
	     n-- > 0; entry++)
		if (entry->is_cell && entry->interpretation.kind == INTERPRETATION_NUMBER)
			return entry->text->source;
	return str_c(nullptr);
}

const struct interpretation *known_with_mantissa(struct evidence *e, struct str mantissa, size_t i)
{
	size_t n;
	const struct entry *entry = find(e, (struct key){KEY_MANTISSA, .text = mantissa}, &n);

	return i < n ? &entry[i].interpretation : nullptr;
}

struct str known_opposite(struct arena *a, struct evidence *e, const struct scanned *f)
{
	struct interpretation r = f->interpretation[0];

	if ((r.kind != INTERPRETATION_MONEY && r.kind != INTERPRETATION_PERCENT) ||
	    known_has_bare(e, &r))
		return str_c(nullptr);
	r.value = str_starts(r.value, "-") ? interpretation_magnitude(&r)
					   : arena_printf(a, "-%.*s", STR_ARG(r.value));
	return original_of(a, e, f, &r, 0) || known_has_bare(e, &r) ? r.value : str_c(nullptr);
}

bool known_figure(struct evidence *e, const struct interpretation *wanted, size_t i,
		  struct known_figure *out)
{
	struct key key[KEYS_MAX];
	size_t n;

	keys_of(wanted, key);

	const struct entry *entry = find(e, key[0], &n);

	if (i < n)
		*out = (struct known_figure){&entry[i].interpretation, entry[i].text->variable};
	return i < n;
}

bool known_has_bare(struct evidence *e, const struct interpretation *amount)
{
	struct known_figure known;

	for (size_t i = 0; known_figure(e, amount, i, &known); i++)
		if (known.interpretation->kind == INTERPRETATION_NUMBER &&
		    !(known.interpretation->durations & ~NO_DURATION))
			return true;
	return false;
}

bool known_may_be_rounded(struct checked *checked, const struct interpretation *amount)
{
	const struct known_figures *index = index_of(checked->evidence);
	const double rounded = strtod(amount->value.p, nullptr), step = pow(10, amount->exponent);

	if (!amount->scale || !limit_allows_search(checked, index->n * sizeof(struct entry)))
		return false;
	for (const struct entry *e = index->entry; e < index->entry + index->n; e++) {
		if (e->key.kind != KEY_AMOUNT || e->interpretation.kind != INTERPRETATION_MONEY ||
		    !currencies_overlap(amount->currencies, e->interpretation.currencies))
			continue;

		const double error = fabs(strtod(e->key.text.p, nullptr) - rounded);

		if (error < step && error <= rounded / ROUNDING_SHARE)
			return true;
	}
	return false;
}

const struct periods *known_periods(struct evidence *e)
{
	if (!index_of(e)->periods)
		e->figures->periods = periods_of_job(e->arena, e);
	return e->figures->periods;
}

static void add_with_digits(struct evidence *e, const struct vocabulary *vocabulary,
			    const struct evidence_text *t)
{
	evidence_add(e, words_to_digits(e->arena, vocabulary, t->seen), t->source, UNTRUSTED);
	e->last->variable = t->variable;
	e->last->needs_words = t->needs_words;
}

/* A job's texts are often in English, whatever the language of its output. */
static struct evidence *with_digits(struct evidence *e)
{
	if (index_of(e)->in_words)
		return e->figures->in_words;

	struct evidence *digits = arena_array(e->arena, struct evidence, 1);
	const struct vocabulary *own = evidence_vocabulary(e);

	*digits = (struct evidence){.arena = e->arena, .spec = e->spec};
	for (const struct evidence_text *t = e->first; t; t = t->next) {
		add_with_digits(digits, own, t);
		if (!str_is(job_spec_language_code(e->spec), "en") && own->english)
			add_with_digits(digits, own->english, t);
	}
	return e->figures->in_words = digits;
}

bool known_has_in_words(struct arena *a, struct evidence *e, const struct interpretation *wanted)
{
	struct scanned f = {.interpretation = {*wanted}, .n_interpretation = 1};
	struct interpretation *r = f.interpretation;
	struct evidence *digits = with_digits(e);
	int64_t unused;

	if (r->kind == INTERPRETATION_DATE)
		return known_may_have(digits, r->date);
	r->value = interpretation_magnitude(wanted);
	if (r->kind == INTERPRETATION_NUMBER)
		return known_figure(digits, r, 0, &(struct known_figure){0});
	return known_source(a, digits, &f, 0).p ||
	       (!str_to_int(r->value, 0, EVERYDAY_NUMBER_MAX, &unused) &&
		known_has_bare(digits, r));
}

/* Texts look ahead more often than back, so a month before a job's date counts as two. */
int known_year(struct evidence *e, struct day date)
{
	int best = 0, best_months = 12 + 1;
	size_t n;

	for (int month = 1; month <= 12; month++) {
		for (const struct entry *entry = find(e, date_key(month, 0), &n); n-- > 0;
		     entry++) {
			const int known =
				entry->has_leading_year ? 0 : entry->interpretation.date.year;

			for (int year = known - 1; known && year <= known + 1; year++) {
				const int ahead = 12 * (year - known) + date.month - month;
				const int months = ahead < 0 ? -2 * ahead : ahead;

				if (months < best_months && (!date.year || date.year == year)) {
					best = year;
					best_months = months;
				}
			}
		}
	}
	return best;
}

/* Whether the job has a token such as 20270304 or 04MAR27, which the scanner takes for no date. */
static bool has_compact_date(struct evidence *e, struct day d)
{
	static const char months[] = "janfebmaraprmayjunjulaugsepoctnovdec";
	struct arena *a = arena_new();
	const int year = d.year ? d.year : known_year(e, d);
	const struct str day =
		arena_printf(a, "%02d%.3s", d.day, &months[3 * (size_t)(d.month - 1)]);
	const struct key key[] = {
		{KEY_AMOUNT, .text = arena_printf(a, "%04d%02d%02d", year, d.month, d.day)},
		{KEY_CODE, .text = arena_printf(a, "%s%02d", day.p, year % 100)},
		{KEY_CODE, .text = arena_printf(a, "%s%04d", day.p, year)},
	};
	size_t n = 0;

	for (size_t i = 0; i < ARRAY_LEN(key) && n == 0; i++)
		find(e, key[i], &n);
	arena_free(a);
	return n > 0;
}

/* Whether it is the first or last day of a month, a quarter or a year that the job names. */
static bool is_edge(struct evidence *e, struct day d)
{
	const bool is_last = !day_weekday((struct day){d.year ? d.year : 1, d.month, d.day + 1});
	const char quarter[] = {'q', (char)('1' + (d.month - 1) / 3)};
	char year[sizeof("-2147483648")];
	size_t n = 0;

	if (d.day > 1 && !is_last)
		return false;
	if (d.month % 3 == (is_last ? 0 : 1))
		find(e, (struct key){KEY_CODE, .text = {quarter, sizeof(quarter)}}, &n);
	snprintf(year, sizeof(year), "%d", d.year);
	return n > 0 || known_periods(e)->months & 1 << d.month ||
	       (d.year && d.month == (is_last ? 12 : 1) &&
		known_has_bare(e, &(struct interpretation){.value = str_c(year)}));
}

bool known_may_have(struct evidence *e, struct day d)
{
	const bool has_likely_year =
		!d.year || known_year(e, d) || !known_year(e, (struct day){0, d.month, d.day});
	size_t n;

	for (const struct entry *entry = find(e, date_key(d.month, d.day), &n); n-- > 0; entry++)
		if (entry->interpretation.date.year
			    ? !d.year || entry->interpretation.date.year == d.year
			    : has_likely_year)
			return true;
	for (const struct entry *entry = find(e, date_key(d.day, d.month), &n); n-- > 0; entry++)
		if (entry->interpretation.order_is_assumed &&
		    (!d.year || entry->interpretation.date.year == d.year))
			return true;
	return has_compact_date(e, d) || (has_likely_year && is_edge(e, d));
}

int known_weekdays(struct evidence *e, struct day date)
{
	int weekdays = 0;
	size_t n;

	if (date.year)
		return day_weekday(date);
	if (!day_weekday((struct day){LEAP_YEAR, date.month, date.day}))
		return 0;
	for (const struct entry *entry = find(e, date_key(date.month, date.day), &n); n-- > 0;
	     entry++)
		weekdays |= entry->weekdays && !entry->interpretation.order_is_assumed
				    ? entry->weekdays
				    : ANY_WEEKDAY;
	return weekdays ? weekdays : ANY_WEEKDAY;
}

bool known_has_series(struct evidence *e, const struct interpretation *code)
{
	const struct key series = series_key(code->value);
	size_t n = 0;

	if (series.text.n >= 2 && code->value.n >= series.text.n + SERIES_DIGITS_MIN)
		find(e, series, &n);
	return n > 0;
}

bool known_resembles(struct evidence *e, const struct interpretation *r)
{
	if (r->kind == INTERPRETATION_CODE)
		return known_has_spelling(e, r->value, true);

	/* The row may have run on into the next number, and may have another prefix. */
	for (struct str row = r->value; row.n > PHONE_TAIL; row.n--) {
		size_t n;

		find(e, phone_key(row), &n);
		if (n > 0)
			return true;
	}
	return known_has_spelling(e, phone_key(r->value).text, false);
}
