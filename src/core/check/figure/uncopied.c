/*
 * core/check/figure/uncopied.c - tells which figures of a text the job lacks, and which of them a
 * person who has typed them may have got wrong.
 *
 * Amounts, percentages and dates are always doubtful. So is a number that is written like an
 * amount or stands near a word for money, a phone number, and one that takes the place of a figure
 * which the text had before. Everyday numbers, as in "within 14 days", are not.
 */
#include "known.h"

#include "base/text/text.h"
#include "core/check/figure.h"
#include "core/check/link.h"
#include "core/check/text/pages.h"

#include <stdlib.h>

enum { NEIGHBOR_LETTERS = 3, NEIGHBOR_BYTES_MAX = 16, SMALL_DIGITS_MAX = 2 };
enum { NUMERAL_BYTES_MAX = 64 };
enum { LOST_MAX = 200 }; /* with more, any new figure may have replaced one */

#define SEPARATORS ".,'"

/* A figure in its place. */
struct placed {
	struct str key; /* its value without a unit; first, for str_order() */
	struct figure figure;
	enum interpretation_kind kind;
	int n_digit; /* before the decimal mark */
	bool is_duration;
	bool is_copied, is_given; /* the latter also if only a source has it, beside other words */
	struct str unit, before, after; /* the last two reach into the adjacent words */
};

struct placed_list {
	struct placed *item;
	size_t n;
};

/* ---- how a figure is written ---- */

static size_t first_digit(const struct scanner *s, const struct scanned *f)
{
	size_t at = f->at;

	while (at < f->end && !digit_at(s, at))
		at++;
	return at;
}

static int count_whole_digits(const struct interpretation *r)
{
	const struct str value = interpretation_magnitude(r);
	const int64_t point = r->kind > INTERPRETATION_MONEY ? -1 : str_find(value, STR_OF("."), 0);

	return point < 0 ? (int)value.n : (int)point;
}

/* The "9.30" of "9.30 to 5 pm" and of "9.30-17.00 Uhr". */
static bool opens_hours(const struct scanner *s, const struct scanned *f)
{
	static const char *const joints[] = {"-", "~", "to", "until", "and", "bis", "und", nullptr};
	bool may_be_time = false;

	for (int i = 0; i < f->n_interpretation; i++)
		may_be_time |= f->interpretation[i].kind == INTERPRETATION_TIME;
	return may_be_time && s->has_ahead &&
	       s->ahead.interpretation[0].kind == INTERPRETATION_TIME &&
	       str_among(str_trim(plain_between(s, f->end, s->ahead.at)), joints) >= 0;
}

/* Whether a number has cents or groups: "450.00", "365,000", "36万5千", but not "4K". */
static bool looks_like_amount(const struct scanner *s, const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];
	const struct digits first = digits_at(s, first_digit(s, f));

	if (r->kind != INTERPRETATION_NUMBER || opens_hours(s, f) ||
	    (r->scale > 0 && f->end - first.end <= strlen(" K")))
		return false;
	return r->exponent <= -2 || first.n < count_whole_digits(r);
}

static bool may_be_phone_number(const struct scanned *f)
{
	for (int i = 0; i < f->n_interpretation; i++)
		if (f->interpretation[i].kind == INTERPRETATION_DIGITS &&
		    f->interpretation[i].value.n >= PHONE_TAIL)
			return true;
	return false;
}

/* Returns the end of the digits and separators that follow @at without a space, within reason. */
static size_t numeral_end(const struct scanner *s, size_t start)
{
	size_t end = start;

	for (size_t at = start; digit_at(s, at) && at - start < NUMERAL_BYTES_MAX;
	     at = skip_over(s, end, SEPARATORS))
		end = digits_at(s, at).end;
	return end;
}

/* The scanner reads "$540,00" and "540,000 €" in German as 540, but a customer may not. */
static bool has_odd_decimals(const struct scanner *s, const struct interpretation *r, size_t end)
{
	if (r->kind != INTERPRETATION_MONEY || r->scale > 0 || r->exponent >= 0)
		return false;
	return (r->exponent != -2 && peek(s, end - 1) == '0') ||
	       (s->vocabulary->decimal_mark == '.' &&
		peek(s, end - 1 + (size_t)r->exponent) == ',');
}

/* Groups of two, as in 1,54,725, are right only in South Asia. */
static bool has_odd_groups(const struct scanner *s, const struct interpretation *r, size_t at)
{
	static const char rupees[] = "INR BDT NPR BTN PKR LKR";
	const struct digits first = digits_at(s, at), second = digits_at(s, first.end + 1);

	return r->kind == INTERPRETATION_MONEY && peek(s, first.end) == ',' && second.n == 2 &&
	       count_whole_digits(r) > first.n + second.n && r->scale == 0 &&
	       !currencies_overlap(r->currencies, str_c(rupees));
}

/* If the figure is, or begins, a malformed amount such as "$540,00,0", extends it over that. The
 * scanner would find the job's amount there, and a harmless number after it. */
static bool read_malformed(struct scanner s, struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];
	const size_t at = first_digit(&s, f), end = numeral_end(&s, at);

	if (r->kind == INTERPRETATION_DATE && f->is_certain)
		return false;
	s.floor = 0;

	const size_t start = skip_back(&s, at, SEPARATORS);
	const struct word_match before = word_before(&s, WORD_CURRENCY, start);
	const struct word_match after = word_after(&s, WORD_CURRENCY, end);
	const bool has_prefix = before.word && before.word->form == FORM_ABBREVIATED;
	const bool has_stray_mark = has_prefix && start < at && r->kind != INTERPRETATION_MONEY &&
				    !digit_at(&s, skip_back(&s, before.at, " ") - 1);
	const bool has_comma = str_has(plain_between(&s, at, end), ",");
	const bool runs_on = end > f->end &&
			     (has_prefix || after.word || (has_comma && looks_like_amount(&s, f)));

	if (!runs_on && !has_stray_mark && !has_odd_decimals(&s, r, end) &&
	    !has_odd_groups(&s, r, at))
		return false;
	f->at = has_prefix ? before.at : f->at;
	f->end = after.word ? after.end : end;
	f->span = original_span(&s, f->at, f->end);
	return true;
}

/* ---- reading a text ---- */

/* Returns the text beside @from up to the first letters of the next word. */
static struct str neighbor(const struct scanner *s, size_t from, bool is_after)
{
	size_t at = from;

	for (int n = 0; n < NEIGHBOR_LETTERS && labs((long)(at - from)) < NEIGHBOR_BYTES_MAX;) {
		size_t next = at;
		const int32_t c =
			is_after ? text_next(s->plain, &next) : text_before(s->plain, &next);

		if (c < 0 || (n > 0 && !locale_is_letter(c)))
			break;
		n += locale_is_letter(c);
		at = next;
	}
	return str_trim(is_after ? plain_between(s, from, at) : plain_between(s, at, from));
}

static bool has_as_money(struct evidence *evidence, const struct interpretation *r)
{
	struct known_figure known;

	for (size_t i = 0; known_figure(evidence, r, i, &known); i++)
		if (known.interpretation->kind == INTERPRETATION_MONEY)
			return true;
	return false;
}

static struct placed place(const struct scanner *s, struct evidence *evidence, struct scanned f)
{
	const struct interpretation *r = &f.interpretation[0];
	const bool is_malformed = read_malformed(*s, &f);
	const struct str value = is_malformed ? arena_str(s->arena, plain_between(s, f.at, f.end))
					      : scanned_value(s, &f);
	const bool is_price = is_bare_amount(s, &f, job_spec_language_code(evidence->spec));
	bool is_copied = known_source(s->arena, evidence, &f, 0).p;
	/* The job's "30 days" do not support a "fee of 30", whereas its "$30" does. */
	const bool is_loose =
		is_price && is_copied && interpretation_is_small(r) && !known_has_bare(evidence, r);

	if (is_price)
		is_copied = (is_copied && !is_loose) || has_as_money(evidence, r);

	const bool is_doubtful = is_malformed || is_price || may_be_phone_number(&f) ||
				 r->kind == INTERPRETATION_MONEY ||
				 r->kind == INTERPRETATION_PERCENT ||
				 r->kind == INTERPRETATION_DATE ||
				 (r->is_json ? r->has_unit || !interpretation_is_small(r)
					     : looks_like_amount(s, &f));

	return (struct placed){.key = r->kind <= INTERPRETATION_MONEY ? r->value : value,
			       .figure = {f.span, value, .is_loose = is_loose,
					  .is_doubtful = is_doubtful, .is_malformed = is_malformed},
			       .kind = r->kind,
			       .n_digit = count_whole_digits(r),
			       .is_duration = r->durations != 0,
			       .is_copied = !is_malformed && is_copied,
			       .is_given = known_source(s->arena, evidence, &f, ALL_SOURCES).p !=
					   nullptr,
			       .unit = r->unit,
			       .before = neighbor(s, f.at, false),
			       .after = neighbor(s, f.end, true)};
}

/* Reads @words such as "four hundred fifty dollars" in digits. */
static bool scan_spelled(struct arena *a, const struct vocabulary *vocabulary, struct str words,
			 struct scanner *scanner, struct scanned *f)
{
	*scanner = scanner_of(a, vocabulary, words_to_digits(a, vocabulary, words));
	return scan_next(scanner, f);
}

static void add_spelled(struct arena *a, struct evidence *evidence, struct str text,
			struct buf *all)
{
	const struct vocabulary *vocabulary = evidence_vocabulary(evidence);
	size_t n;
	const struct spelled *amount = words_find_amounts(a, vocabulary, text, &n);

	for (size_t i = 0; i < n; i++) {
		struct scanner scanner;
		struct scanned f;

		if (!scan_spelled(a, vocabulary, span_text(text, amount[i].span), &scanner, &f))
			continue;
		struct placed one = place(&scanner, evidence, f);

		one.figure.span = amount[i].span;
		buf_put(all, &one, sizeof(one));
	}
}

static int reading_order(const void *a, const void *b)
{
	const struct placed *x = a, *y = b;

	return (x->figure.span.at > y->figure.span.at) - (x->figure.span.at < y->figure.span.at);
}

static struct placed_list read_figures(struct arena *a, struct evidence *evidence,
				       struct figure_text text)
{
	struct scanner scanner = scanner_of(a, evidence_vocabulary(evidence), text.text);
	struct link_finder finder = {.arena = a, .text = text.text};
	struct buf all = BUF(INT32_MAX); /* the size of the text is the real limit */
	int64_t malformed_end = 0;

	scanner.numbers = text.numbers;
	for (struct link link; link_next(&finder, &link);)
		scanner_hide(&scanner, link.span);
	scanner_hide_citations(&scanner, evidence->spec);
	for (struct scanned f; scan_next(&scanner, &f);) {
		if (f.span.at < malformed_end)
			continue;
		const struct placed one = place(&scanner, evidence, f);

		if (one.figure.is_malformed)
			malformed_end = span_end(one.figure.span);
		buf_put(&all, &one, sizeof(one));
	}
	add_spelled(a, evidence, text.text, &all);

	const size_t n = all.n / sizeof(struct placed);
	const struct placed_list list = {(void *)arena_take(a, &all).p, n};

	qsort(list.item, n, sizeof(*list.item), reading_order);
	return list;
}

/* ---- figures that take the place of others ---- */

static bool is_small(const struct placed *p)
{
	return p->kind == INTERPRETATION_NUMBER && p->n_digit <= SMALL_DIGITS_MAX;
}

/* The "48 hours" that a model has made up are a person's to change. */
static bool is_worth_guarding(const struct placed *p)
{
	return p->kind != INTERPRETATION_DATE &&
	       (p->is_given || (p->kind <= INTERPRETATION_MONEY && !is_small(p)));
}

/* Returns the figures of @before whose value occurs less often in @after. It reorders @before. */
static struct placed_list find_lost(struct arena *a, struct placed_list before,
				    struct placed_list after)
{
	struct placed_list lost = {.item = before.item};
	struct str *key = arena_array(a, struct str, after.n);

	for (size_t i = 0; i < after.n; i++)
		key[i] = after.item[i].key;
	qsort(key, after.n, sizeof(*key), str_order);
	qsort(before.item, before.n, sizeof(*before.item), str_order);
	for (size_t i = 0, k = 0, end = 0; i < before.n; i = end) {
		const struct str value = before.item[i].key;
		size_t n_kept = 0;

		while (end < before.n && str_eq(before.item[end].key, value))
			end++;
		for (; k < after.n && str_order(&key[k], &value) <= 0; k++)
			n_kept += str_eq(key[k], value);
		for (size_t j = i; j < end && n_kept < end - i; j++)
			if (is_worth_guarding(&before.item[j]))
				lost.item[lost.n++] = before.item[j];
	}
	return lost;
}

/* A sentence may have been rewritten around it, so a figure of the same sort needs no neighbor. */
static bool replaces(const struct placed *new, const struct placed *old)
{
	const int n_neighbor = str_eq(new->before, old->before) + str_eq(new->after, old->after);
	const int size_gap = abs(new->n_digit - old->n_digit);

	if (new->kind == INTERPRETATION_TIME || old->kind == INTERPRETATION_TIME)
		return new->kind == old->kind;
	if (new->is_duration)
		return old->is_duration || (old->kind == INTERPRETATION_NUMBER && n_neighbor == 2);
	if (is_small(new))
		return n_neighbor + (size_gap == 0) >= 2 ||
		       (new->unit.n && str_eq(new->unit, old->unit));
	if (new->kind == INTERPRETATION_CODE && old->kind < INTERPRETATION_CODE)
		return n_neighbor > 0;
	return n_neighbor > 0 || size_gap <= 1;
}

static bool replaces_any(const struct placed *new, struct placed_list lost)
{
	for (size_t i = 0; i < lost.n; i++)
		if (i == LOST_MAX || replaces(new, &lost.item[i]))
			return true;
	return false;
}

/* Without an earlier text, a large number may stand for any figure of the job. */
static bool is_large(const struct placed *p)
{
	return p->kind == INTERPRETATION_NUMBER && !is_small(p) && !p->is_duration;
}

struct figures figures_uncopied(struct arena *a, struct evidence *evidence, struct figure_text text,
				struct figure_text before)
{
	struct arena *scratch = arena_new();
	const struct placed_list all = read_figures(scratch, evidence, text);
	struct figure *figure = arena_array(a, struct figure, all.n);
	struct placed_list lost = {.n = 0};
	int n = 0;

	if (before.text.n)
		lost = find_lost(scratch, read_figures(scratch, evidence, before), all);
	for (const struct placed *p = all.item; p < all.item + all.n; p++) {
		if (p->is_copied)
			continue;
		figure[n] = p->figure;
		figure[n].value = arena_str(a, p->figure.value);
		figure[n++].is_doubtful |= before.text.n ? replaces_any(p, lost) : is_large(p);
	}
	arena_free(scratch);
	return (struct figures){figure, n};
}

static bool may_be_given(struct arena *a, struct evidence *evidence, struct scanned f, int cents)
{
	struct interpretation *r = &f.interpretation[0];

	if (known_source(a, evidence, &f, 0).p || known_opposite(a, evidence, &f).p ||
	    lenient_source(a, evidence, &f).p || known_has_in_words(a, evidence, r))
		return true;
	r->value = arena_printf(a, "%.*s.%02d", STR_ARG(r->value), cents);
	r->value.n -= cents % 10 == 0; /* a value has no trailing zero */
	return cents && known_figure(evidence, r, 0, &(struct known_figure){0});
}

struct figures spelled_amounts_lacking(struct arena *a, struct evidence *evidence,
				       const struct scanner *s)
{
	size_t n_amount;
	const struct spelled *amount = words_find_amounts(a, s->vocabulary, s->plain, &n_amount);
	struct figure *figure = arena_array(a, struct figure, n_amount);
	int n = 0;

	for (const struct spelled *one = amount; one < amount + n_amount; one++) {
		struct scanner digits;
		struct scanned f;

		if (!one->is_certain ||
		    !scan_spelled(a, s->vocabulary, span_text(s->plain, one->span), &digits, &f) ||
		    may_be_given(a, evidence, f, one->cents))
			continue;
		figure[n++] = (struct figure){
			original_span(s, (size_t)one->span.at, (size_t)span_end(one->span)),
			.value = scanned_value(&digits, &f)};
	}
	return (struct figures){figure, n};
}

/* Returns the evidence that the job would have without excerpts, in @a. */
static struct evidence *with_whole_sources(struct arena *a, const struct job_spec *spec)
{
	struct job_spec *whole = memcpy(arena_alloc(a, sizeof(*spec)), spec, sizeof(*spec));

	whole->excerpts = nullptr;
	return evidence_new(a, whole);
}

struct str figure_unseen_source(struct arena *a, struct evidence *e, struct str figure)
{
	struct scanner scanner = scanner_of(a, evidence_vocabulary(e), figure);
	struct scanned f;

	if (!e->spec->excerpts || !scan_next(&scanner, &f) || known_source(a, e, &f, 0).p)
		return str_c(nullptr);
	if (!e->whole)
		e->whole = with_whole_sources(e->arena, e->spec);

	const struct str source = known_source(a, e->whole, &f, 0);

	return str_starts(source, "sources.") ? str_sub(source, strlen("sources."), source.n)
					      : str_c(nullptr);
}

void figures_keep_copied(struct evidence *e, struct str draft)
{
	struct arena *a = arena_new();
	struct scanner scanner = scanner_of(a, evidence_vocabulary(e), draft);
	struct evidence *all = with_whole_sources(a, e->spec);

	pages_keep_cited(e, citations_list(a, draft, e->spec));
	scanner_hide_citations(&scanner, e->spec);
	for (struct scanned f; scan_next(&scanner, &f);) {
		evidence_add_copied(e, span_text(draft, f.span),
				    arena_str(e->arena, known_source(a, all, &f, 0)));
		if (peek(&scanner, f.at - 1) != '-')
			continue;
		/* A hyphen that begins a typed value is a sign, and not a bullet. */
		const struct str negative =
			span_text(draft, original_span(&scanner, f.at - 1, f.end));

		f.interpretation[0].value =
			arena_printf(a, "-%.*s", STR_ARG(f.interpretation[0].value));
		f.n_interpretation = 1;
		evidence_add_copied(e, negative, arena_str(e->arena, known_source(a, all, &f, 0)));
	}
	arena_free(a);
}

bool figure_is_copied(struct arena *a, struct evidence *evidence, struct str figure)
{
	struct scanner scanner = scanner_of(a, evidence_vocabulary(evidence), figure);
	struct scanned f;

	return scan_next(&scanner, &f) && known_source(a, evidence, &f, 0).p;
}
