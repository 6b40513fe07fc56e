/*
 * check/types/grounding.c - the checks that compare a text with its job and with the calendar.
 *
 * `grounding` finds the claims that no fact supports. A claim passes if the facts state it, if it
 * stands within a quoted value of the job, or if it can be calculated from values that are known.
 * `dates` finds a day that does not exist, and a weekday that does not fit its date.
 *
 * check/entity reads the claims and the facts.
 */
#include "check/entity/facts.h"
#include "check/types.h"

#include "base/text.h"

#include <ctype.h>

enum { READ_WORK = 60 /* a byte */, DERIVE_WORK = 20000 /* a claim */ };
enum { DAY_SECONDS = 24 * 60 * 60 };
enum { ALLOW_MAX = 200, QUOTE_BYTES_MIN = 4, QUOTE_BYTES_MAX = 200, LONG_CODE_BYTES = 12 };

struct grounding {
	struct texts allow;
};

struct search {
	struct arena *scratch;
	const struct grounding *args;
	const struct job_spec *spec;
	struct checked *checked;
	struct check_result *out;
	struct operands *operands; /* made at the first claim */
	bool *is_quoted;	   /* for each byte; made at the first claim without a fact */
	unsigned weekdays;	   /* that the text has given with a date */
	struct buf says[N_LANGUAGES];
};

/* ---- grounding ---- */

/* Copies @text without spaces and with ASCII in lower case. Unless @offset is NULL, it gets the
 * offset in @text of each byte of the copy. */
static struct str without_spaces(struct arena *a, struct str text, uint32_t *offset)
{
	char *copy = arena_alloc(a, text.n);
	size_t n = 0;

	for (size_t i = 0; i < text.n; i++) {
		const char c = text.p[i];

		if (c == ' ' || c == '\n')
			continue;
		if (offset)
			offset[n] = (uint32_t)i;
		copy[n++] = (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
	}
	return (struct str){copy, n};
}

static struct str without_hyphens(struct arena *a, struct str code)
{
	struct buf out = BUF(QUOTE_BYTES_MAX + 1);

	for (struct str part; str_part(&code, "-", &part);)
		buf_str(&out, part);
	return arena_take(a, &out);
}

/* Notes each span of @term as quoted. @text and @offset come from without_spaces(). */
static void note_term(struct search *s, struct str text, const uint32_t *offset, struct str term)
{
	if (!check_charge(s->checked, (int64_t)text.n, s->out))
		return;
	term = without_spaces(s->scratch, term, NULL);
	for (int64_t at = 0; (at = str_find(text, term, (size_t)at)) >= 0; at += (int64_t)term.n)
		memset(s->is_quoted + offset[at], true,
		       offset[(size_t)at + term.n - 1] + 1 - offset[at]);
}

/* A text may quote an allowed term, the value of a variable, or a long code within such a value.
 * It may group them differently, as writers do with an IBAN. */
static void note_quotes(struct search *s)
{
	uint32_t *offset = arena_array(s->scratch, uint32_t, s->checked->text.n);
	const struct str text = without_spaces(s->scratch, s->checked->text, offset);

	s->is_quoted = arena_array(s->scratch, bool, s->checked->text.n);
	for (int i = 0; i < s->args->allow.n && s->out->status != CHECK_FAILED; i++)
		note_term(s, text, offset, s->args->allow.text[i]);
	for (int i = 0; i < s->spec->n_variable && s->out->status != CHECK_FAILED; i++) {
		struct str value = s->spec->variable[i].value, word;

		if (value.n < QUOTE_BYTES_MIN || value.n > QUOTE_BYTES_MAX)
			continue;
		note_term(s, text, offset, value);
		if (isupper(byte_at(value, 1)) && str_has(value, "-"))
			note_term(s, text, offset, without_hyphens(s->scratch, value));
		while (str_part(&value, " ", &word)) {
			if (word.n < LONG_CODE_BYTES || !isdigit(byte_at(word, word.n - 2)))
				continue;
			if (ispunct(byte_at(word, word.n - 1)))
				word.n--;
			note_term(s, text, offset, word);
		}
	}
}

static bool is_quoted(struct search *s, struct span span)
{
	if (!s->is_quoted)
		note_quotes(s);
	return !memchr(s->is_quoted + span.at, false, (size_t)span.n);
}

static void ground_claim(void *search, const struct claim *c)
{
	struct search *s = search;
	const struct entity *e = &c->entity;

	if (e->claim == CLAIM_none || s->out->status == CHECK_FAILED ||
	    s->out->n_span == CHECK_SPANS_MAX)
		return;
	struct facts *facts = check_facts(s->checked, s->spec);
	if (!s->operands)
		s->operands = facts_operands(s->scratch, facts);
	if (c->use == USE_weekday && (s->weekdays & (unsigned)e->value))
		return;
	if (!facts_state(facts, c) && !is_quoted(s, e->place) &&
	    check_charge(s->checked, DERIVE_WORK, s->out) && !operands_give(s->operands, c)) {
		result_add_span(s->scratch, s->out, e->place);
		return;
	}
	/* "The day before" lets the text name that day. */
	if (e->claim == CLAIM_firm || (e->kind == ENTITY_duration && e->value == DAY_SECONDS))
		operands_add(s->operands, c);
	if (e->kind != ENTITY_date || !c->weekdays)
		return;
	s->weekdays |= c->weekdays;
	if (!(c->weekdays & facts_weekdays_of(facts, e)))
		result_add_span(s->scratch, s->out, c->with_weekday);
}

static void run_grounding(struct arena *scratch, const void *args, const struct job_spec *spec,
			  struct checked *checked, struct check_result *out)
{
	struct search s = {
		.scratch = scratch, .args = args, .spec = spec, .checked = checked, .out = out};
	struct buf detail = BUF(4 * CHECK_DETAIL_BYTES_MAX);

	claim_read(scratch, checked->text, ground_claim, &s);
	if (out->n_span > 0) {
		buf_puts(&detail, "no fact says ");
		quote_spans(&detail, checked->text, out->span, out->n_span, false);
	}
	result_take_detail(scratch, &detail, out);
}

/* ---- dates ---- */

static void check_date(void *search, const struct claim *c)
{
	static const char *const names[WEEK_DAYS][N_LANGUAGES] = {
		{"Monday", "月"}, {"Tuesday", "火"},  {"Wednesday", "水"}, {"Thursday", "木"},
		{"Friday", "金"}, {"Saturday", "土"}, {"Sunday", "日"}};
	struct search *s = search;
	const struct entity *e = &c->entity;
	const int day_of_month = e->kind == ENTITY_date ? (int)e->value % ENTITY_MONTH : 0;

	if (!day_of_month || s->out->n_span == CHECK_SPANS_MAX)
		return;
	const unsigned possible = facts_weekdays_of(check_facts(s->checked, s->spec), e);
	if (possible & (c->weekdays ? c->weekdays : ANY_WEEKDAY))
		return;
	if (!c->weekdays && !e->year && str_has(e->written, "/")) /* a card expires 02/30 */
		return;
	result_add_span(s->scratch, s->out, c->with_weekday);

	const struct str written = span_text(s->checked->text, c->with_weekday);
	struct buf *english = &s->says[LANG_EN], *japanese = &s->says[LANG_JA];
	quote_term(english, written, english->n ? " " : "");
	quote_item(japanese, written, true, true);
	if (!possible) {
		buf_puts(english, ": there is no such day.");
		buf_puts(japanese, "は存在しない日付です。");
		return;
	}
	int day = 0;
	while (!(possible >> day & 1))
		day++;
	buf_printf(english, ": %s is a %s.", e->begins_range ? "the first day" : "that day",
		   names[day][LANG_EN]);
	buf_printf(japanese, "の曜日が違います。%d日は%s曜日です。", day_of_month,
		   names[day][LANG_JA]);
}

static void run_dates(struct arena *scratch, const void *args, const struct job_spec *spec,
		      struct checked *checked, struct check_result *out)
{
	enum { BYTES_MAX = CHECK_SPANS_MAX * QUOTE_BYTES_MAX };
	struct search s = {.scratch = scratch,
			   .spec = spec,
			   .checked = checked,
			   .out = out,
			   .says = {BUF(BYTES_MAX), BUF(BYTES_MAX)}};

	claim_read(scratch, checked->text, check_date, &s);
	if (out->n_span == 0)
		return;
	result_take_detail(scratch, &s.says[LANG_EN], out);
	result_for_reader(out, out->detail.p, arena_take(scratch, &s.says[LANG_JA]).p);
}

const struct check_type check_grounding_types[] = {
	{.name = "grounding",
	 .byte_work = READ_WORK,
	 .run = run_grounding,
	 .says = {"Every number, price, date, time, duration, address and code must come from "
		  "the information provided, even in a phrase like \"takes ten minutes\".",
		  "数値、金額、日時、期間、連絡先、コードは、与えられたものだけを書くこと(「10分で完了」なども)。"},
	 ARGS({"allow", &as_text, "Terms that need no support.", TEXTS(struct grounding, allow),
	       .max_items = ALLOW_MAX}),
	 DEFAULTS(struct grounding, .allow = {0}),
	 .failure_message = {"The facts do not say this", "依頼や資料にない内容です"},
	 .about = "Requires every number, price, date, time, phone number, address and code "
		  "to be supported by the job's data."},
	{.name = "dates",
	 .byte_work = READ_WORK,
	 .run = run_dates,
	 .says = {"Every weekday must match its date.", "曜日は日付と一致させること。"},
	 .about = "Requires every date to be valid and to match any weekday given with it."},
	{0},
};
