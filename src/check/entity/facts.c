/*
 * check/entity/facts.c - reads what a job states into a set of hashes.
 *
 * A text seldom repeats a fact word for word: "14 days" becomes "two weeks", and 48,312 becomes
 * "over 48,000". So each fact is stored under every form that a text may give it, and support.c
 * needs only a few lookups for a claim. fact_set.h lists the forms.
 *
 * A form too many lets an invention pass. A form too few flags an honest text.
 * tests/data/grounding holds examples of both.
 */
#include "column.h"
#include "fact_set.h"

#include "base/text.h"

enum { FIRST_SLOTS = 64, LOAD_PERCENT_MAX = 75 };
enum { LAST_DIGITS = 4, LONG_NUMBER_DIGITS = 7 }; /* a long number is quoted by its last digits */
enum { ROUNDED_PERCENT_MIN = 40 }; /* a lower one may be an interest rate, which must be exact */
enum { ROUNDED_MEASURE_MIN = 40 }; /* 812.6 kWh are 813 kWh, but 1.7 litres are not 2 */

static void add(struct facts *f, enum tag tag, double value, struct str text)
{
	const uint64_t key = key_of(tag, value, text);
	uint64_t *slot = slot_of(f, key);

	f->n += !*slot;
	*slot = key;
	if (HUNDRED * f->n < LOAD_PERCENT_MAX * f->n_slots)
		return;
	const uint64_t *old = f->slot, *end = old + f->n_slots;
	f->n_slots *= 2;
	f->slot = arena_array(f->scratch, uint64_t, f->n_slots);
	for (; old < end; old++)
		if (*old)
			*slot_of(f, *old) = *old;
}

static void add_value(struct facts *f, enum tag tag, double value)
{
	add(f, tag, value, STR_OF(""));
}

/* A text may quote a part: "invoice 0871" of INV-0871, or "the card ending in 4242". */
static void add_digit_runs(struct facts *f, struct str rest)
{
	struct str digits;
	double value;

	while (next_digits(&rest, &digits, &value)) {
		add_value(f, TAG_figure, value);
		add(f, TAG_code, 0, digits);
		if (digits.n >= LONG_NUMBER_DIGITS)
			add_digit_runs(f, str_sub(digits, digits.n - LAST_DIGITS, LAST_DIGITS));
	}
}

/* A short code such as 10x15 or 2br may be numbers with units that the lexicon lacks. */
static void add_unsure_runs(struct facts *f, struct str code)
{
	struct str digits;
	double value;

	if (code.n > strlen("100x100x100"))
		return;
	const bool has_units =
		is_digit(*code.p) && !str_only(code, "0123456789-.f") && !str_has(code, "丁目");
	while (next_digits(&code, &digits, &value)) {
		struct number decimal;

		if (take_number(&digits.p, &decimal)) /* the 3.25 of */
			add_value(f, TAG_figure, decimal.value);
		if (has_units) {
			add_value(f, TAG_unsure, value);
			add_value(f, TAG_counted, value);
		}
	}
}

static void add_day(struct facts *f, int date, int year)
{
	add_value(f, TAG_date, date);
	add_value(f, TAG_dated, date_with(date, year));
}

static void add_date(struct facts *f, int date, int year, unsigned named_weekday)
{
	const int day = date_day(date), month = date_month(date);

	add_day(f, date, year);
	add_value(f, TAG_part, day);
	if (job_spec_has_other_language(f->spec))
		add_value(f, TAG_part, month);
	if (day == 0) { /* "from May", "until the end of May" */
		add_day(f, date + 1, year);
		add_day(f, date + gregorian_month_days(year ? year : YEAR_MIN, month), year);
		return;
	}
	add_day(f, date - day, year);
	const unsigned weekday = year ? gregorian_weekday(year, date) : named_weekday;
	add_value(f, TAG_weekday, date_with(date, (int)weekday));
	f->weekdays |= weekday;
}

/* A bare hour may be in the morning or in the afternoon. 14.30 is half past two. */
static void add_hour(struct facts *f, double hour)
{
	const double minutes = floor(hour) * HOUR_MINUTES + (hour - floor(hour)) * HUNDRED;

	add_value(f, TAG_time, minutes);
	add_value(f, TAG_time, minutes + HALF_DAY_HOURS * HOUR_MINUTES);
}

static void add_number(struct facts *f, const struct claim *c)
{
	const struct entity *e = &c->entity;
	const char *behind = e->written.p + e->written.n;
	const char before = e->written.p[-1];

	if (c->is_end && e->value <= YEAR_MAX)
		add_date(f, ENTITY_MONTH * YEAR_MONTHS, (int)e->value, 0);
	if (c->before.n > 0)
		add(f, TAG_figure, e->value, c->before);
	if (c->use != USE_label) {
		add(f, TAG_count, e->value, counter_of(e));
		add_value(f, TAG_counted, e->value);
	}
	if (c->use == USE_count && (e->claim != CLAIM_none || is_digit(*e->written.p)))
		add(f, TAG_noun, 0, str_cut(c->noun, STEM_BYTES));
	if (c->use == USE_open && e->claim != CLAIM_none)
		add_value(f, f->is_price ? TAG_price : TAG_open, e->value);
	if ((c->use == USE_ordinal && e->claim == CLAIM_firm) ||
	    (c->use == USE_open && (*behind == ',' || str_is(c->before, "and"))))
		add_value(f, TAG_day, e->value); /* "the 3rd", "3, 10 and 17 March" */
	if (before == '-' || before == '~' || str_is(c->before, "to") || str_is(c->before, "at") ||
	    e->value != floor(e->value) || take_word(&behind, WORD_range))
		add_hour(f, e->value); /* "9-17", "at 9", "14.30" */
	if ((size_t)count_digits(e->written.p) != e->written.n)
		return;
	add_digit_runs(f, e->written);
	if (c->before.n > 0) /* "LH 454" is also LH454 */
		add(f, TAG_code, 0,
		    arena_printf(f->scratch, "%.*s%.*s", STR_ARG(c->before), STR_ARG(e->written)));
}

/* Adds the other units in which a writer may give a duration. */
static void add_duration(struct facts *f, const struct entity *e)
{
	if (has_unit(e, "s")) {
		add(f, TAG_amount, e->value / DAY_S, STR_OF("workday"));
		add(f, TAG_amount, e->value / DAY_S / MONTH_DAYS, STR_OF("month"));
		add(f, TAG_amount, e->value / DAY_S / YEAR_DAYS * YEAR_MONTHS, STR_OF("month"));
	} else if (has_unit(e, "month")) {
		add(f, TAG_amount, e->value * MONTH_DAYS * DAY_S, STR_OF("s"));
	} else {
		add(f, TAG_amount, (e->value + has_unit(e, "night")) * DAY_S, STR_OF("s"));
	}
}

/* 48,312 is "over 48,000" and "about 48,300". */
static void add_rough(struct facts *f, const struct entity *e)
{
	enum { STEPS_MIN = 4 }; /* "over 100" says too little about 190 */
	const double step_limit = 1e12;

	for (double step = TEN; STEPS_MIN * step < e->value && step < step_limit; step *= TEN) {
		add(f, TAG_rough, step * floor(e->value / step), unit_of(e));
		add(f, TAG_rough, step * round(e->value / step), unit_of(e));
	}
}

static void add_amount(struct facts *f, const struct claim *c)
{
	const struct entity *e = &c->entity;

	add(f, TAG_amount, e->value, unit_of(e));
	if (e->kind == ENTITY_text_size) /* "under 90 words" is no fact about 90 */
		return;
	add_value(f, TAG_figure, e->figure);
	if (e->kind != ENTITY_duration && c->use != USE_label)
		add_rough(f, e);
	if (e->kind == ENTITY_number)
		add_number(f, c);
	else if (e->kind == ENTITY_duration)
		add_duration(f, e);
	else if (has_unit(e, "cent"))
		add_value(f, TAG_open, e->value / HUNDRED);
	else if (e->kind == ENTITY_money)
		add(f, TAG_amount, e->value * HUNDRED, STR_OF("cent"));
	if (e->kind == ENTITY_measure || e->begins_range)
		add_value(f, TAG_counted, e->figure);
	if (e->kind == ENTITY_measure && e->figure > ROUNDED_MEASURE_MIN)
		add(f, TAG_amount, round(e->figure) * e->value / e->figure, unit_of(e));
	if (e->kind == ENTITY_percent && e->value > ROUNDED_PERCENT_MIN && e->value < HUNDRED - 1) {
		add(f, TAG_amount, round(e->value), unit_of(e));
		add(f, TAG_amount, round(e->value * TEN) / TEN, unit_of(e));
	}
	if (c->has_unclear_unit)
		add_value(f, c->is_side ? TAG_side : TAG_unsure, e->figure);
	if (c->has_unclear_unit && has_unit(e, "m"))
		add_value(f, TAG_figure, e->figure * MILLION);
	if (c->may_be_day)
		add_value(f, TAG_day, e->figure);
}

static void add_time(struct facts *f, const struct entity *e)
{
	const int hour = (int)e->value / HOUR_MINUTES, minute = (int)e->value % HOUR_MINUTES;

	add_value(f, TAG_time, e->value);
	if (e->other && e->written.n != strlen("10:00")) /* an export counts 24 hours */
		add_value(f, TAG_time, e->other);
	add_value(f, TAG_part, hour);
	add_value(f, TAG_part, hour % HALF_DAY_HOURS);
	add_value(f, TAG_part, minute);
	add_value(f, TAG_part, hour + (double)minute / HUNDRED); /* "at 14.30" */
	add_value(f, TAG_part, hour % HALF_DAY_HOURS + (double)minute / HUNDRED);
}

static void add_address(struct facts *f, struct str address)
{
	const char *at_sign = memchr(address.p, '@', address.n);

	add(f, TAG_address, 0, address);
	if (at_sign && !str_has(address, "/"))
		address = str_sub(address, (size_t)(at_sign + 1 - address.p), address.n);
	for (size_t n = 1; n <= address.n && n < ADDRESS_BYTES_MAX; n++)
		if (ends_segment(address, n))
			add(f, TAG_above, 0, str_sub(address, 0, n));
}

/* "Per month" is no fact for "one month free". */
static bool is_rate(const struct entity *e)
{
	static const char *const once[] = {"a month", "einen monat", "einem monat", "ein monat",
					   "初月",    "翌月",	     NULL};

	return has_unit(e, "month") && e->value == 1 && e->claim == CLAIM_loose &&
	       str_among(e->written, once) < 0;
}

static int count_weekdays(unsigned days)
{
	int n = 0;

	for (; days; days >>= 1)
		n += (int)(days & 1);
	return n;
}

/* The first end of "8-10 March" also states the days up to the second. */
static void add_date_claim(struct facts *f, const struct claim *c)
{
	const struct entity *e = &c->entity;
	/* "nd " is the end of "and" and of "und". */
	const bool is_list = str_has(e->written, "nd ") || str_has(e->written, " or ");

	add_date(f, (int)e->value, e->year, c->weekdays);
	for (int day = f->range_begin; day && day < (int)e->value; day++)
		add_date(f, day, e->year, 0);
	f->range_begin = e->begins_range && !is_list ? (int)e->value : 0;
	if (!e->other)
		return;
	add_date(f, e->other, e->year, c->weekdays);
	if (f->is_own && e->year) { /* a deadline may count from either reading of 04/01/2027 */
		struct claim swapped = *c;

		swapped.entity.value = e->other;
		operands_add(f->own, &swapped);
	}
}

static void add_code_or_phone(struct facts *f, const struct entity *e)
{
	add(f, TAG_code, 0, e->text);
	add_digit_runs(f, e->written);
	if (e->kind == ENTITY_code) {
		add_unsure_runs(f, e->written);
		return;
	}
	for (size_t i = 0; i + PHONE_TAIL_MIN <= e->text.n; i++)
		add(f, TAG_tail, 0, str_sub(e->text, i, e->text.n));
}

static void add_claim(void *facts, const struct claim *read)
{
	struct facts *f = facts;
	struct claim c = *read;
	const struct entity *e = &c.entity;

	if (is_rate(e))
		return;
	if (e->kind == ENTITY_number && c.use == USE_open)
		c.use = f->use;

	const bool is_value =
		e->claim != CLAIM_none || e->year || c.use == USE_count || e->kind == ENTITY_date;

	if (f->is_own && is_value)
		operands_add(f->own, &c);
	else if (e->kind == ENTITY_duration && e->claim == CLAIM_firm)
		operands_add_term(f->own, &c);

	f->weekdays |= c.weekdays;
	add_value(f, TAG_listed, count_weekdays(c.weekdays));
	if (e->text.n > 0 && is_ascii(*e->text.p))
		add(f, TAG_word, 0, e->text);

	if (is_amount(e))
		add_amount(f, &c);
	else if (e->kind == ENTITY_date)
		add_date_claim(f, &c);
	else if (e->kind == ENTITY_time)
		add_time(f, e);
	else if (e->kind == ENTITY_address)
		add_address(f, e->text);
	else if (e->kind != ENTITY_word)
		add_code_or_phone(f, e);
	else if (!is_ascii(*e->text.p)) /* with the next character it may name a district */
		add(f, TAG_word, 0, (struct str){e->text.p, strnlen(e->text.p, 2 * KANJI_BYTES)});
	else if (str_is(c.before, "code"))
		add(f, TAG_code, 0, e->text);
}

static void read_text(struct facts *f, struct str text)
{
	if (text.n > 0)
		claim_read(f->scratch, text, add_claim, f);
}

/* The name of a variable tells the unit of its bare number: trial_days, amount_cents, seats. */
static void read_bare_number(struct facts *f, struct str name, struct str number)
{
	bool names[N_NAME_PARTS] = {false};
	const char *p = arena_str(f->scratch, number).p;
	struct str unit = STR("");
	struct number read;

	if (!take_number(&p, &read))
		return;
	for (const char *word = name.p + 1; *word; word++) {
		if (is_alpha(word[-1]))
			continue;
		p = word;
		const struct word *part = take_word(&p, WORD_name_part);
		if (part)
			names[(int)part->value] = true;
		if (part && part->value == NAME_money) {
			names[NAME_price] = true;
			f->is_price = !*p; /* a "price rise" may be a percentage */
		}
		const bool counts = part && part->value == NAME_count;
		if (counts)
			add(f, TAG_noun, 0, str_cut(str_c(word), STEM_BYTES));
		p = word;
		const struct word *found = take_word(&p, WORD_unit);
		if (!found)
			continue;
		/* trial_days, wait_min and 日数 are durations; start_day is not. */
		const bool counts_time = counts || p[-1] == 's' ||
					 (found->value == MINUTE_S && !*p) || stands_at(p, "数");
		if (found->kind != ENTITY_duration || (counts_time && !names[NAME_price]))
			unit = (struct str){word, (size_t)(p - word)};
	}
	if (unit.n > 0)
		read_text(f, arena_printf(f->scratch, "%.*s %.*s", STR_ARG(number), STR_ARG(unit)));
	if (read.value < 1) /* 0.15 may be 15% */
		read_text(f, arena_printf(f->scratch, "%g%%", read.value * HUNDRED));
	if (names[NAME_price])
		return;
	if (names[NAME_day])
		add_value(f, TAG_day, read.value);
	if (names[NAME_hour])
		add_hour(f, read.value);
	if (names[NAME_month] && read.value >= 1 && read.value <= YEAR_MONTHS)
		add_date(f, ENTITY_MONTH * (int)read.value, 0, 0);
	if (names[NAME_count])
		f->use = USE_count;
	else
		f->use = names[NAME_label] ? USE_label : USE_open;
}

static void read_variable(struct facts *f, const struct variable *v)
{
	static const char *const separators[] = {", ", ";", "、", "\n", NULL};
	const struct str name = column_words(f->scratch, v->name), value = str_trim(v->value);

	read_text(f, name);
	if (value.n > 0 && is_digit(*value.p) && str_only(value, "0123456789.,"))
		read_bare_number(f, name, value);
	read_text(f, value);
	f->is_price = false;
	f->use = USE_label; /* the parts of a compact form count nothing */
	read_text(f, column_spellings(f->scratch, value));
	f->use = USE_open;
	if (str_is(name, " currency") || str_is(name, " 通貨"))
		operands_set_currency(f->own,
				      arena_str(f->scratch, text_fold(f->scratch, value)).p);
	/* A text may say how many items a list has. */
	for (const char *const *separator = separators; *separator; separator++) {
		int n = str_has(value, " and ");

		for (struct str rest = value, item; str_part(&rest, *separator, &item);)
			n++;
		add_value(f, TAG_listed, n);
	}
}

static void read_rules(struct facts *f, const struct str *constraint, int n_constraint,
		       const struct check *check, int n_check)
{
	for (int i = 0; i < n_constraint; i++)
		read_text(f, constraint[i]);
	for (int i = 0; i < n_check; i++) {
		struct str term;

		for (int k = 0;
		     check[i].type->wanted && (term = check[i].type->wanted(check[i].args, k)).p;
		     k++)
			read_text(f, term);
	}
}

/* A date without a year may be in the year of another date, so a text may name that weekday. */
static void add_likely_weekdays(struct facts *f)
{
	const struct operand *const first = f->own->item, *const end = first + f->own->n;

	for (const struct operand *x = first; x < end; x++) {
		if (x->kind != ENTITY_date || x->year || date_day(x->value) == 0)
			continue;
		for (const struct operand *y = first; y < end; y++)
			f->weekdays |= y->year ? gregorian_weekday(y->year, (int)x->value) : 0;
	}
}

void facts_read(struct facts *f)
{
	const struct job_spec *spec = f->spec;
	const struct more_facts *more = &f->more;

	if (f->slot)
		return;
	f->scratch = arena_new();
	f->n_slots = FIRST_SLOTS;
	f->slot = arena_array(f->scratch, uint64_t, f->n_slots);
	f->own = arena_array(f->arena, struct operands, 1);
	f->is_own = true;
	read_text(f, spec->task);
	for (int i = 0; i < spec->n_variable; i++)
		read_variable(f, &spec->variable[i]);
	read_rules(f, spec->constraint, spec->n_constraint, spec->check, spec->n_check);
	for (int i = 0; i < more->n_note; i++)
		read_text(f, more->note[i]);
	add_likely_weekdays(f);
	f->is_own = false;
	read_rules(f, more->constraint, more->n_constraint, more->check, more->n_check);
	for (int i = 0; i < spec->n_source; i++) {
		read_text(f, spec->sources[i].id);
		read_text(f, spec->sources[i].text);
	}
	/* The smaller tables that the set has outgrown go with the scratch arena. */
	f->slot = memcpy(arena_array(f->arena, uint64_t, f->n_slots), f->slot,
			 f->n_slots * sizeof(*f->slot));
	arena_free(f->scratch);
	f->scratch = NULL;
}

struct facts *facts_new(struct arena *a, const struct job_spec *spec, const struct more_facts *more)
{
	struct facts *f = arena_array(a, struct facts, 1);

	*f = (struct facts){.arena = a, .spec = spec};
	if (more)
		f->more = *more;
	return f;
}
