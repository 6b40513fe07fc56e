/*
 * check/entity/claim.c - turns the entities and words of a text into claims.
 *
 * The words around an entity tell what it is used for, and whether it needs a fact. lexicon.txt
 * lists them: a cue stands near the entity, and a follower stands right behind it. The reader goes
 * through the text once and remembers where each kind of cue last ended.
 *
 * A weekday is held back for one step, because it belongs to the date that may follow it.
 */
#include "check/entity/claim.h"
#include "scan.h"

#include "base/text.h"

#include <math.h>

enum {
	CODE_LETTERS_MIN = 3,
	ACRONYM_MAX = 5,    /* letters; "with HTTPS" names no code */
	SHORT_UNIT_MAX = 3, /* letters; a noun so short may be an unknown unit */
	FEW_MAX = 3,	    /* things that a writer counts without a fact */
	OUTLINE_MAX = 10,   /* steps or tips that a text numbers by itself */
};
enum { MONDAY = 1 << 0, SATURDAY = 1 << 5, SUNDAY = 1 << 6 };

/* How far a cue reaches, in bytes. */
enum {
	GAP_MAX = 8,
	CUE_NEARBY = 16,
	STREET_REACH = 16,
	CUE_AHEAD = 28,
	CODE_REACH = 48,
	TOTAL_REACH = 80,
};

/* All pointers point into the folded text. NULL: there was no such word yet. */
struct reader {
	struct str text;
	claim_visitor *visit;
	void *context;
	const char *cue_end[N_CUES];
	const char *idiom_end, *weekday_end, *number_end, *town_end;
	struct entity previous;
	struct claim weekday; /* held back while a date may follow; `weekdays` is 0 if none is */
};

static const char *end_of(const struct entity *e)
{
	return e->written.p + e->written.n;
}

static bool is_near(const char *end, const struct entity *e, int reach)
{
	return end && end <= e->written.p && e->written.p - end <= reach;
}

/* Whether only punctuation stands between @end and the entity. */
static bool is_next(const char *end, const struct entity *e, const char *punctuation)
{
	return is_near(end, e, GAP_MAX) && end + strspn(end, punctuation) >= e->written.p;
}

static bool has_cue(const struct reader *r, enum cue cue, const struct entity *e)
{
	return is_next(r->cue_end[cue], e, " :.#-");
}

/* Whether such a cue begins within @reach bytes from @from. */
static bool cue_follows(const char *from, enum cue wanted, int reach)
{
	for (const char *p = from; *p && p - from < reach; p++) {
		const struct word *cue = word_at(p, WORD_cue);

		if (cue && cue->value == wanted)
			return true;
	}
	return false;
}

static bool has_cue_nearby(const struct reader *r, enum cue cue, const struct entity *e)
{
	return is_near(r->cue_end[cue], e, CUE_NEARBY) || cue_follows(end_of(e), cue, CUE_NEARBY);
}

static enum follower follower_at(const char *p)
{
	const struct word *word = take_word(&p, WORD_follower);

	return word ? (enum follower)word->value : NEXT_other;
}

static bool is_capitalised(const struct reader *r, const struct entity *e)
{
	return text_is_upper(text_at(r->text, (size_t)e->place.at));
}

/* ---- weekdays ---- */

/* Whether the kanji at @p is in a list of days, such as 月・水, 月〜金 or (月). */
static bool is_listed_day(const struct reader *r, const char *p)
{
	const char *next = p + KANJI_BYTES;

	if (r->weekday.weekdays)
		return true;
	if ((p[-1] == '(' && *next == ')') || (is_ascii(p[-1]) && (*next == ' ' || !*next)))
		return true;
	if (is_ascii(p[-1]) && (stands_at(next, "休") || stands_at(next, "定休"))) /* closed */
		return true;
	if (!take(&next, "・") && !take(&next, "、"))
		take_word(&next, WORD_range);
	return take_word(&next, WORD_weekday_hint);
}

static void release_weekday(struct reader *r)
{
	if (r->weekday.weekdays)
		r->visit(r->context, &r->weekday);
	r->weekday.weekdays = 0;
}

/* If the word is a weekday, holds it back and returns true. "Monday to Friday" names five days. */
static bool hold_weekday(struct reader *r, const struct entity *e)
{
	const char *end = e->written.p, *gap = r->weekday_end;
	const struct word *full = take_word(&end, WORD_weekday);
	const struct word *day = full ? full : take_word(&end, WORD_weekday_hint);

	if (!day || (!full && !is_ascii(*e->written.p) && end == end_of(e) &&
		     !is_listed_day(r, e->written.p)))
		return false;
	const unsigned last = (unsigned)day->value;
	unsigned days = last;
	if (r->weekday.weekdays && take_word(&gap, WORD_range) && skip_space(gap) == e->written.p) {
		const bool is_pair =
			str_is(r->previous.written, "and") || str_is(r->previous.written, "or");

		days |= r->weekday.weekdays;
		for (unsigned bit = (unsigned)r->weekday.entity.value; !is_pair && !(bit & last);
		     bit = bit >= SUNDAY ? MONDAY : bit << 1)
			days |= bit;
	}
	release_weekday(r);
	r->weekday = (struct claim){.entity = *e, .use = USE_weekday, .weekdays = days};
	r->weekday.entity.value = last;
	r->weekday.entity.claim = full ? CLAIM_firm : CLAIM_none;
	/* "Closed on Sundays" follows from opening hours that do not name the day. */
	if (days == last && last >= SATURDAY &&
	    (is_near(r->cue_end[CUE_closed], e, CUE_AHEAD) ||
	     cue_follows(end, CUE_closed, CUE_AHEAD)))
		r->weekday.entity.claim = CLAIM_none;
	const struct str rest = {end_of(e), (size_t)(end - end_of(e))}; /* 曜日 */
	if (str_eq(str_sub(r->text, (size_t)span_end(e->place), rest.n), rest))
		r->weekday.entity.place.n += (int64_t)rest.n;
	r->weekday_end = end;
	return true;
}

/* Takes the "(Tue)", "(火・祝)", "火曜日" or ", a Tuesday" behind a date. Returns the day, or 0. */
static unsigned take_weekday_behind(const char **cursor)
{
	const char *p = skip_space(*cursor);
	const bool in_brackets = take(&p, "(");
	const bool is_joined = take(&p, ", a ") || take(&p, "is a ") || take(&p, "a ") ||
			       take(&p, "の") || !is_ascii(*p);
	const struct word *day = in_brackets || is_joined ? take_word(&p, WORD_weekday) : NULL;

	if (!day && in_brackets)
		day = take_word(&p, WORD_weekday_hint);
	if (!day || (in_brackets && !take(&p, ")") && !take(&p, "・祝)") && !take(&p, "祝)")))
		return 0;
	*cursor = p;
	return (unsigned)day->value;
}

static bool is_one_day(unsigned days)
{
	return days && !(days & (days - 1));
}

/* Gives a date the weekday that stands before it or behind it. */
static void join_weekday(struct reader *r, struct claim *date)
{
	const struct entity *e = &date->entity;
	const char *gap = r->weekday_end;

	date->with_weekday = e->place;
	if (is_one_day(r->weekday.weekdays)) {
		gap += strspn(gap, " ,(");
		if (r->weekday.entity.claim == CLAIM_none) /* the dot of "Tue." */
			gap += strspn(gap, ". ,");
		if (!take(&gap, "the ") && !take(&gap, "den "))
			take(&gap, "dem ");
		if (gap == e->written.p) {
			date->weekdays = r->weekday.weekdays;
			date->with_weekday =
				span_between(r->weekday.entity.place.at, span_end(e->place));
			r->weekday.weekdays = 0;
			return;
		}
	}
	const char *end = e->begins_range ? memchr(e->written.p, '(', e->written.n) : end_of(e);
	date->weekdays = end ? take_weekday_behind(&end) : 0;
	if (!date->weekdays || e->begins_range)
		return;
	r->weekday_end = end;
	/* Folding changes the bytes of a bracket, but not the number of characters. */
	size_t at = (size_t)span_end(e->place);
	for (int64_t n = text_code_points((struct str){end_of(e), (size_t)(end - end_of(e))});
	     n > 0; n--)
		text_next(r->text, &at);
	date->with_weekday = span_between(e->place.at, (int64_t)at);
}

/* ---- words ---- */

static bool is_in_capitals(const struct reader *r, const struct entity *e)
{
	const struct str word = span_text(r->text, e->place);

	for (size_t at = 0; at < word.n;)
		if (!text_is_upper(text_next(word, &at)))
			return false;
	return true;
}

/* Whether the word at @e and the word before it are both in capitals, as in a headline. */
static bool is_shouted(const struct reader *r, const struct entity *e)
{
	return r->previous.kind == ENTITY_word && is_in_capitals(r, &r->previous) &&
	       is_next(end_of(&r->previous), e, " ");
}

/* Finds codes without digits. Any word in capitals may be one; the words around it tell. */
static void read_letter_code(const struct reader *r, struct entity *e)
{
	const char *behind = end_of(e);
	const bool is_quoted = take(&behind, "\"") || take(&behind, "」") || take(&behind, "”");
	const bool is_named = is_next(r->cue_end[CUE_code_is], e, " :\"'“「『【");
	const bool in_capitals = is_in_capitals(r, e);

	if (!in_capitals && !(is_named && (is_quoted || is_capitalised(r, e))))
		return;
	e->kind = ENTITY_code;
	if (is_shouted(r, e) || (!is_named && follower_at(end_of(e)) == NEXT_button) ||
	    e->text.n < CODE_LETTERS_MIN)
		return;
	const bool is_hinted = is_near(r->cue_end[CUE_code], e, CODE_REACH) ||
			       is_near(r->cue_end[CUE_code_is], e, CODE_REACH) ||
			       follower_at(behind) == NEXT_checkout ||
			       (str_is(r->previous.written, "with") && e->text.n > ACRONYM_MAX);
	/* "Your Code Expires Soon" is a headline too. */
	if (in_capitals ? is_named || (is_hinted && e->text.n > CODE_LETTERS_MIN)
			: is_quoted || !is_capitalised(r, &r->previous))
		e->claim = CLAIM_firm;
}

static void read_word(struct reader *r, struct claim *c)
{
	struct entity *e = &c->entity;
	const char *p = e->written.p;

	if (!is_alpha(*p)) {
		if (take(&p, "区") || take(&p, "市"))
			r->town_end = p;
		return;
	}
	const struct word *month = take_word(&p, WORD_month);
	if (month && (is_capitalised(r, e) || !str_is(e->text, "may"))) {
		e->kind = ENTITY_date;
		e->value = ENTITY_MONTH * month->value;
		if (has_cue(r, CUE_month, e) && is_capitalised(r, e))
			e->claim = CLAIM_firm;
	} else if (is_near(r->number_end, e, STREET_REACH) && is_capitalised(r, e) &&
		   follower_at(end_of(e)) == NEXT_street &&
		   text_is_upper(text_at(r->text, (size_t)span_end(e->place) + 1))) {
		c->use = USE_place;
		e->claim = CLAIM_firm;
	} else {
		read_letter_code(r, e);
	}
}

/* In 渋谷区神南1-2-3, the last two characters before the number stand for the district. */
static void read_district(struct reader *r, const struct entity *block)
{
	struct claim district = {.entity = r->previous, .use = USE_place};

	if (r->previous.kind != ENTITY_word || !is_near(r->town_end, block, STREET_REACH) ||
	    end_of(&r->previous) != block->written.p || !is_digit(*block->text.p) ||
	    text_at(r->previous.text, 0) < (int32_t)U'一')
		return;
	const struct str name = {r->town_end, (size_t)(block->written.p - r->town_end)};
	if (str_ends(str_sub(r->text, 0, (size_t)block->place.at), name))
		district.entity.place =
			span_between(block->place.at - (int64_t)name.n, block->place.at);
	if (name.n < 2 * KANJI_BYTES)
		return;
	district.entity.text = str_sub(name, name.n - 2 * KANJI_BYTES, name.n);
	district.entity.claim = CLAIM_firm;
	r->visit(r->context, &district);
}

/* ---- amounts ---- */

/* The word behind a number. In Japanese it is one kanji or katakana. */
static struct str noun_at(const char *p)
{
	size_t n = 0;

	take_word(&p, WORD_qualifier);
	p += *p == ' ' || *p == '-';
	for (int letter; (letter = letter_bytes(p + n));)
		n += (size_t)letter;
	const int32_t c = text_at((struct str){p, strnlen(p, KANJI_BYTES)}, 0);
	return (struct str){p, c >= (int32_t)U'ァ' && text_is_word(c) ? KANJI_BYTES : n};
}

static bool is_ordinal(const struct entity *e)
{
	const char *p = e->written.p + count_digits(e->written.p);
	int value;

	return *p != ' ' && (take_word(&p, WORD_ordinal_ending) || take_ordinal(&p, &value));
}

/* The 2 of "5 kg × 2". */
static bool is_multiplier(const struct reader *r, const struct entity *e)
{
	size_t at = (size_t)e->place.at;

	at -= text_ending_at(r->text, at) == ' ';
	return text_ending_at(r->text, at) == U'×' || str_is(r->previous.written, "x");
}

/* Whether one or two words and then "Street" or the like follow the number. */
static bool is_house_number(const struct reader *r, const struct entity *e)
{
	const char *p = end_of(e);

	if (!text_is_upper(text_at(r->text, (size_t)span_end(e->place) + 1)))
		return false;
	for (int words = 0; words < 2 && take(&p, " "); words++) {
		while (is_alpha(*p) || *p == '\'')
			p++;
		if (follower_at(p) == NEXT_street)
			return true;
	}
	return false;
}

/* How surely a number states a fact. A counter is 個, 名 and the like, or a sign for "times". */
static enum entity_claim number_claim(const struct reader *r, const struct claim *c,
				      enum follower next, bool has_counter, bool has_times_sign)
{
	const struct entity *e = &c->entity;
	const bool is_outline = next == NEXT_outline ||
				(has_cue(r, CUE_step, e) && next != NEXT_label) ||
				str_ends(e->written, STR_OF("つ"));
	const bool is_zone_offset =
		str_is(r->previous.written, "utc") || str_is(r->previous.written, "gmt");

	if (next == NEXT_digits || is_zone_offset || (is_outline && e->value <= OUTLINE_MAX))
		return CLAIM_none;
	if (c->use != USE_count)
		return e->claim;
	if (e->value == 1)
		return CLAIM_none;

	/* A count in words is firm if it is large or specific. "Thousand" alone is vague. */
	const bool is_specific = e->value > OUTLINE_MAX || (has_counter && !c->counts_items);
	const bool is_firm = e->claim == CLAIM_firm || (e->claim == CLAIM_loose && is_specific &&
							!str_starts(e->written, "thousand"));

	if (!is_firm)
		return e->claim;

	/* A writer counts two or three things without a fact. "2 free bags" is an offer. */
	const bool counts_things = !has_counter || has_times_sign ||
				   (c->counts_items && !str_ends(e->written, STR_OF("枚")));

	if (e->value <= FEW_MAX && counts_things && !word_at(end_of(e), WORD_qualifier))
		return CLAIM_loose;
	return CLAIM_firm;
}

static void read_number(const struct reader *r, struct claim *c, enum follower next)
{
	struct entity *e = &c->entity;
	const char last = end_of(e)[-1];
	const bool ends_in_counter = !is_ascii(last) || last == 'x';
	const bool has_times_sign = !ends_in_counter && stands_at(end_of(e), " ×");
	const bool has_counter = ends_in_counter || has_times_sign;

	if (is_ordinal(e) || str_is(c->noun, "目"))
		c->use = USE_ordinal;
	else if (has_unit(e, "floor") || next == NEXT_label || is_house_number(r, e) ||
		 e->written.p[-1] == '#' || (!has_counter && has_cue(r, CUE_label, e)))
		c->use = USE_label;
	else if (has_counter || is_multiplier(r, e) || (c->noun.n > 0 && next != NEXT_no_noun))
		c->use = USE_count;
	c->is_side = last == 'x' || has_times_sign;
	c->has_unclear_unit = c->is_side || (c->use == USE_count && !has_counter && c->noun.n > 0 &&
					     c->noun.n <= SHORT_UNIT_MAX && is_ascii(*c->noun.p));
	c->counts_items = next == NEXT_items || has_unit(e, "piece") || has_unit(e, "case");
	c->may_be_day = is_ordinal(e) && str_is(c->before, "the") && e->value <= MONTH_DAYS_MAX;

	if (c->use == USE_ordinal && (next == NEXT_years || next == NEXT_months)) {
		/* "In the third year" states a duration. */
		e->kind = ENTITY_duration;
		e->unit = "month";
		e->value *= next == NEXT_years ? YEAR_MONTHS : 1;
		return;
	}
	e->claim = number_claim(r, c, next, has_counter, has_times_sign);
	if (has_counter && e->unit)
		c->noun = str_c(e->unit);
	c->counts_items |= has_unit(e, "time");
}

static void read_amount(struct reader *r, struct claim *c)
{
	struct entity *e = &c->entity;
	const enum follower next = follower_at(end_of(e));

	e->value = fabs(e->value);
	e->figure = e->year ? e->value : fabs(e->figure);
	c->noun = noun_at(end_of(e));
	c->is_about = has_cue(r, CUE_about, e) || cue_follows(end_of(e), CUE_about, 1);
	c->is_over = has_cue(r, CUE_over, e) ||
		     (*end_of(e) != ' ' && cue_follows(end_of(e), CUE_over, 1));
	c->is_total = e->kind == ENTITY_money && (is_near(r->cue_end[CUE_total], e, TOTAL_REACH) ||
						  cue_follows(end_of(e), CUE_total, CUE_AHEAD));
	c->has_unclear_unit = (has_unit(e, "m") && is_digit(end_of(e)[-2])) ||
			      str_ends(e->written, STR_OF("ギガ")) ||
			      str_ends(e->written, STR_OF("ミリ")) ||
			      str_ends(e->written, STR_OF("度"));
	c->is_rate = (e->kind == ENTITY_money || e->kind == ENTITY_duration) &&
		     has_cue_nearby(r, CUE_rate, e);
	c->is_tax = e->kind == ENTITY_money && has_cue_nearby(r, CUE_tax, e);
	c->is_rest = e->kind == ENTITY_percent && has_cue_nearby(r, CUE_rest, e);
	c->may_be_day = e->kind == ENTITY_duration && str_ends(e->written, STR_OF("日")) &&
			has_unit(e, "s") && e->figure <= MONTH_DAYS_MAX && next != NEXT_length;
	if (e->year) {
		c->use = USE_label;
		if (r->previous.written.p == e->written.p) /* its date has claimed it */
			e->claim = CLAIM_none;
	} else if (e->kind == ENTITY_number) {
		read_number(r, c, next);
		r->number_end = end_of(e);
	}
	if (e->kind == ENTITY_text_size && !is_digit(*e->written.p)) /* "a one-line response" */
		e->claim = CLAIM_none;
	if (str_starts(e->written, "one ") && has_unit(e, "s") && e->value == DAY_S &&
	    !str_is(c->before, "within") && !str_is(c->before, "in"))
		e->claim = CLAIM_loose; /* "one day you will" */
	if (e->kind == ENTITY_number && c->use != USE_count && e->value >= YEAR_MIN &&
	    e->value <= YEAR_MAX &&
	    (has_cue(r, CUE_greeting, e) || cue_follows(end_of(e), CUE_greeting, 1)))
		e->claim = CLAIM_none; /* "a happy 2027" */
	/* The 1 of 1回あたり or of 1kg500円 is only the base of a rate. */
	if (e->figure == 1 &&
	    (next == NEXT_rate || (e->kind == ENTITY_measure && is_digit(*end_of(e)))))
		e->claim = CLAIM_none;
	if (e->value == 0 && e->kind != ENTITY_percent)
		e->claim = CLAIM_none;
}

/* ---- the reader ---- */

static void read_entity(void *reader, const struct entity *e)
{
	struct reader *r = reader;
	struct claim c = {.entity = *e};
	const char *idiom = e->written.p, *cue_end = e->written.p;
	const struct word *cue = take_word(&cue_end, WORD_cue);

	if (r->previous.kind == ENTITY_word && is_next(end_of(&r->previous), e, " -"))
		c.before = r->previous.text;
	if (take_word(&idiom, WORD_idiom))
		r->idiom_end = idiom;
	const bool is_idiom = r->idiom_end && end_of(e) <= r->idiom_end;
	if (e->kind == ENTITY_word) {
		if ((r->weekday_end && e->written.p < r->weekday_end) ||
		    (!is_idiom && hold_weekday(r, e)))
			return;
		read_word(r, &c);
	} else if (e->kind == ENTITY_date && date_day(e->value)) {
		join_weekday(r, &c);
	} else if (e->kind == ENTITY_code) {
		read_district(r, e);
	} else if (is_amount(e)) {
		read_amount(r, &c);
	}
	if (c.entity.kind == ENTITY_date || e->value >= YEAR_MIN) {
		c.is_start = str_is(c.before, "from") || cue_follows(end_of(e), CUE_start, 1);
		c.is_end = str_is(c.before, "until") || has_cue(r, CUE_end, e) ||
			   cue_follows(end_of(e), CUE_end, 1);
	}
	const char *zone = e->written.p;
	if (is_idiom || str_is(e->written, "midnight") ||
	    (take_word(&zone, WORD_zone) && zone == end_of(e)))
		c.entity.claim = CLAIM_none;
	if (c.entity.claim != CLAIM_none || !is_near(r->weekday_end, e, KANJI_BYTES))
		release_weekday(r);
	r->visit(r->context, &c);
	if (cue)
		r->cue_end[(int)cue->value] = cue_end;
	r->previous = *e;
}

void claim_read(struct arena *scratch, struct str text, claim_visitor *visit, void *context)
{
	struct reader r = {.text = text, .visit = visit, .context = context};

	entity_read(scratch, text, read_entity, &r);
	release_weekday(&r);
}
