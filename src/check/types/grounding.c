/*
 * check/types/grounding.c - the `grounding` check: compares a text's figures with its job.
 *
 * The check fails a figure only when that is certain: a link, code or phone number that the job
 * lacks, a day that does not exist, or the wrong weekday. It calls a figure copied only when that
 * is certain too. Every other figure is derived.
 */
#include "check/figure/known.h"
#include "check/types.h"

#include "base/locale.h"

#include <stdlib.h>

enum { ZONE_WORK = 10000, ABBREVIATION_BYTES_MAX = 3 };
enum { ALLOW_MAX = 200, COPY_BYTES_MIN = 3, COPY_BYTES_MAX = 500, SEARCHED_BYTES_PER_WORK = 4 };
enum { MESSAGE_BYTES_MAX = 4 * CHECK_DETAIL_BYTES_MAX * CHECK_SPANS_MAX };

enum derived_rule { RULE_CRITIC, RULE_NEVER };
static const char *const derived_rules[] = {"critic", "never", NULL};

struct grounding {
	struct texts allow;
	enum derived_rule derived;
};

/* The text of a variable's value or of an allowed term covers some bytes of the plain text. */
struct copy {
	size_t end;
	struct str source;
};

struct search {
	struct arena *scratch;
	const struct grounding *args;
	struct checked *checked;
	struct evidence *evidence;
	struct check_result *out;
	struct scanner scanner;
	const struct copy **copy; /* for each byte of the plain text; made on demand */

	struct buf figures; /* struct figure */
	struct span unsupported[CHECK_SPANS_MAX];
	int n_unsupported;
	struct buf said[N_LANGUAGES]; /* the failure, in each language */
	struct str untrusted;	      /* a string variable that has an unsupported link */
};

/* Returns false at the end of the text or of the budget. */
static bool next_figure(struct search *s, struct scanned *f)
{
	return s->out->status != CHECK_FAILED && scan_next(&s->scanner, f) &&
	       check_charge(s->checked, FIGURE_WORK + (f->reading[0].zone.n ? ZONE_WORK : 0),
			    s->out);
}

/* ---- the calendar ---- */

/* Reports a date that does not exist or has the wrong weekday, and returns whether it did. */
static bool reject_date(struct search *s, const struct scanned *f)
{
	static const char *const names[][N_LANGUAGES] = {
		{"Monday", "月"}, {"Tuesday", "火"},  {"Wednesday", "水"}, {"Thursday", "木"},
		{"Friday", "金"}, {"Saturday", "土"}, {"Sunday", "日"}};
	const struct reading *r = &f->reading[0];

	if (r->kind != READING_DATE || !r->date.day || !(f->is_certain || f->weekday_is_certain))
		return false;

	const int possible = known_weekdays(s->evidence, r->date);

	if (possible & (f->weekday_is_certain ? f->weekdays : ANY_WEEKDAY))
		return false;
	if (s->out->n_span == CHECK_SPANS_MAX)
		return true;

	const struct str written = span_text(s->checked->text, f->with_weekday);
	struct buf *english = &s->said[LANG_EN], *japanese = &s->said[LANG_JA];

	result_add_span(s->scratch, s->out, f->with_weekday);
	quote_term(english, written, english->n ? " " : "");
	quote_item(japanese, written, true, true);
	if (possible) {
		const int day = __builtin_ctz((unsigned)possible);

		buf_printf(english, ": that day is a %s.", names[day][LANG_EN]);
		buf_printf(japanese, "の曜日が違います。%d日は%s曜日です。", r->date.day,
			   names[day][LANG_JA]);
	} else {
		buf_puts(english, ": there is no such day.");
		buf_puts(japanese, "は存在しない日付です。");
	}
	return true;
}

/* ---- verbatim copies ---- */

static void mark_copies(struct search *s, struct str value, struct str source)
{
	const struct str text = s->scanner.plain;

	if (value.n < COPY_BYTES_MIN || value.n > COPY_BYTES_MAX ||
	    s->out->status == CHECK_FAILED ||
	    !check_charge(s->checked, SCAN_BYTE_WORK * (int64_t)value.n, s->out))
		return;
	value = locale_plain(s->scratch, value, NULL);
	if (strpbrk(value.p, "0123456789") == NULL ||
	    !check_charge(s->checked, (int64_t)text.n / SEARCHED_BYTES_PER_WORK, s->out))
		return;
	for (int64_t at = 0; (at = str_find(text, value, (size_t)at)) >= 0 &&
			     check_charge(s->checked, SCAN_BYTE_WORK + (int64_t)value.n, s->out);) {
		struct copy *copy = arena_array(s->scratch, struct copy, 1);

		*copy = (struct copy){(size_t)at + value.n, source};
		for (; (size_t)at < copy->end; at++)
			if (!s->copy[at] || s->copy[at]->end < copy->end)
				s->copy[at] = copy;
	}
}

/* Returns the source of a figure that lies within a variable's value or an allowed term. */
static struct str copy_source(struct search *s, const struct scanned *f)
{
	if (!s->copy) {
		s->copy = arena_array(s->scratch, const struct copy *, s->scanner.plain.n);
		for (const struct evidence_text *t = s->evidence->first; t; t = t->next)
			if (t->variable)
				mark_copies(s, t->text, t->source);
		for (int i = 0; i < s->args->allow.n; i++)
			mark_copies(s, s->args->allow.text[i], STR_OF("profile"));
	}
	const struct copy *copy = s->copy[f->at];

	return copy && copy->end >= f->end ? copy->source : str_c(NULL);
}

/* ---- grounding ---- */

static void reject(struct search *s, struct span span)
{
	if (s->n_unsupported < CHECK_SPANS_MAX)
		s->unsupported[s->n_unsupported++] = span;
	result_add_span(s->scratch, s->out, span);
}

static void record(struct search *s, struct span span, struct str value, struct str source)
{
	const struct figure figure = {span, value, source};
	const enum derived_policy policy = s->checked->derived;

	buf_put(&s->figures, &figure, sizeof(figure));
	if (!source.p && (policy == DERIVED_FAILS ||
			  (policy == DERIVED_TO_CRITIC && s->args->derived == RULE_NEVER)))
		reject(s, span);
}

static struct str link_source(struct search *s, const struct link *link)
{
	const struct str written = span_text(s->checked->text, link->span);

	if (str_row(written, s->args->allow.text, s->args->allow.n))
		return STR_OF("profile");
	return evidence_link_source(s->evidence, link);
}

/* Two short words such as "reg.nr" look like a host, but are more often an abbreviation. */
static bool may_be_abbreviation(const struct link *link)
{
	const int64_t dot = str_find(link->host, STR_OF("."), 0);

	return link->kind == LINK_URL && link->span.n == link->host_span.n &&
	       dot <= ABBREVIATION_BYTES_MAX && link->host.n == (size_t)dot + strlen(".nr");
}

/* Also hides the links from the scanner. */
static void ground_links(struct search *s)
{
	struct link_finder finder = check_link_finder(s->scratch, s->checked);

	for (struct link link; link_next(&finder, &link);) {
		const struct str source = link_source(s, &link);

		finder.work += FIGURE_WORK;
		scanner_hide(&s->scanner, link.span);
		if (source.p || may_be_abbreviation(&link)) {
			record(s, link.span, link.key, source);
			continue;
		}
		reject(s, link.span);
		if (!s->untrusted.p && link.kind == LINK_URL)
			s->untrusted = evidence_untrusted_variable(s->evidence, link.host);
	}
	check_charge_spent(s->checked, finder.work, s->out);
}

/* Whether the figure is certainly a code or phone number, and certainly not in the job. */
static bool is_invented(struct search *s, const struct scanned *f)
{
	const struct reading *r = &f->reading[0];
	int64_t work = 0;

	if (r->kind < READING_CODE ||
	    !(f->is_certain || (r->kind == READING_CODE && known_has_series(s->evidence, r))))
		return false;

	const bool is_known = known_resembles(s->evidence, r, &work);

	return check_charge(s->checked, work, s->out) && !is_known;
}

static void ground_figure(struct search *s, const struct scanned *f)
{
	struct str source = known_source(s->scratch, s->evidence, f);
	const bool is_dated = f->weekdays && f->reading[0].kind == READING_DATE;

	if (reject_date(s, f))
		return;
	if (!source.p && !is_dated)
		source = copy_source(s, f);
	if (!source.p && is_invented(s, f)) {
		reject(s, f->span);
		return;
	}

	struct str value = scanned_value(&s->scanner, f);

	/* The critic must see a weekday that the calendar does not confirm. */
	if (source.p || !is_dated ||
	    (f->reading[0].date.year && f->weekdays & day_weekday(f->reading[0].date)))
		record(s, f->span, value, source);
	else
		record(s, f->with_weekday,
		       arena_printf(s->scratch, "%s/%d", value.p,
				    __builtin_ctz((unsigned)f->weekdays) + 1),
		       source);
}

static int figure_order(const void *a, const void *b)
{
	const struct figure *x = a, *y = b;

	return (x->span.at > y->span.at) - (x->span.at < y->span.at);
}

static int count_derived(struct arena *a, struct figures figures)
{
	struct str *value = arena_array(a, struct str, figures.n);
	int n = 0, n_distinct = 0;

	for (int i = 0; i < figures.n; i++)
		if (!figures.figure[i].source.p)
			value[n++] = figures.figure[i].value;
	qsort(value, (size_t)n, sizeof(*value), str_order);
	for (int i = 0; i < n; i++)
		n_distinct += i == 0 || !str_eq(value[i], value[i - 1]);
	return n_distinct;
}

static void say_unsupported(struct search *s)
{
	struct buf *english = &s->said[LANG_EN], *japanese = &s->said[LANG_JA];
	const struct str text = s->checked->text, first = span_text(text, s->unsupported[0]);
	bool is_one = true;

	for (int i = 1; i < s->n_unsupported; i++)
		is_one &= str_eq(span_text(text, s->unsupported[i]), first);
	buf_puts(english, english->n ? " " : "");
	quote_spans(english, text, s->unsupported, s->n_unsupported, false);
	buf_printf(english, " %s not supported by the job's data.", is_one ? "is" : "are");
	quote_spans(japanese, text, s->unsupported, s->n_unsupported, true);
	buf_puts(japanese, "は依頼や資料にありません。");
}

static void say_too_many(struct search *s, int n_derived)
{
	buf_printf(&s->said[LANG_EN],
		   "%d figures are not in the job's data, and at most %d can be verified. Leave "
		   "out those that the task does not need.",
		   n_derived, DERIVED_FIGURES_MAX);
	buf_printf(&s->said[LANG_JA],
		   "依頼や資料にない数値が%d件あります。確認できるのは%d件までです。", n_derived,
		   DERIVED_FIGURES_MAX);
}

/* Fails the result with what has been said, unless the budget ran out first. */
static void report(struct search *s)
{
	struct arena *a = s->scratch;
	const char *english = arena_take(a, &s->said[LANG_EN]).p;
	const char *japanese = arena_take(a, &s->said[LANG_JA]).p;

	if (s->out->status == CHECK_FAILED || !*english)
		return;
	result_fail(s->out, english);
	result_for_reader(s->out, english, japanese);
	if (!s->untrusted.p)
		return;
	s->out->for_reader[LANG_EN] = arena_printf(
		a, "%s To allow the link in the variable \"%.*s\", declare it with `type: url`.",
		english, STR_ARG(s->untrusted));
	s->out->for_reader[LANG_JA] = arena_printf(
		a, "%s変数「%.*s」のリンクを使うには、`type: url` と宣言してください。", japanese,
		STR_ARG(s->untrusted));
}

static void run_grounding(struct arena *scratch, const void *args, const struct job_spec *spec,
			  struct checked *checked, struct check_result *out)
{
	struct evidence *evidence = check_evidence(checked, spec);
	struct search s = {
		.scratch = scratch,
		.args = args,
		.checked = checked,
		.evidence = evidence,
		.out = out,
		.scanner = scanner_of(scratch, known_vocabulary(evidence), checked->text),
		.figures = BUF(INT32_MAX), /* the work budget is the real limit */
		.said = {BUF(MESSAGE_BYTES_MAX), BUF(MESSAGE_BYTES_MAX)},
	};

	ground_links(&s);
	for (struct scanned f; next_figure(&s, &f);)
		ground_figure(&s, &f);

	const size_t n = s.figures.n / sizeof(struct figure);
	struct figure *figure = (void *)arena_take(scratch, &s.figures).p;

	qsort(figure, n, sizeof(*figure), figure_order);
	out->figures = (struct figures){figure, (int)n};

	const int n_derived = count_derived(scratch, out->figures);

	if (s.n_unsupported > 0)
		say_unsupported(&s);
	if (out->n_span == 0 && n_derived > DERIVED_FIGURES_MAX &&
	    checked->derived != DERIVED_RECORDED)
		say_too_many(&s, n_derived);
	report(&s);
}

static const char *const sentences[][N_LANGUAGES] = {
	[RULE_CRITIC] =
		{"Copy numbers, dates and codes from the data. Calculate a new figure only "
		 "if the task needs it.",
		 "数値、日時、コードは与えられたものを写すこと。依頼に必要な値は、計算して求めてよい。"},
	[RULE_NEVER] = {
		"Copy numbers, dates and codes from the data, and calculate no new ones.",
		"数値、日時、コードは与えられたものを写し、計算して新しい値を書かないこと。"}};

static void phrase_grounding(const void *args, const struct job_spec *spec, bool japanese,
			     struct buf *out)
{
	const struct grounding *grounding = args;

	buf_puts(out, sentences[grounding->derived][japanese]);
}

/* A writer is allowed to calculate only if a critic will account for the result. */
static void rule_grounding(const void *args, const struct rule_context *context, struct buf *out)
{
	const struct grounding *grounding = args;
	const bool may_derive =
		grounding->derived == RULE_CRITIC && context->derived != DERIVED_FAILS;

	if (!context->for_critic)
		buf_puts(out,
			 sentences[may_derive ? RULE_CRITIC : RULE_NEVER][context->spec->language]);
}

static const struct field_row grounding_rows[] = {
	{"derived", &as_choice,
	 "What happens to a number, date or time that is not in the job: the critic must "
	 "account for it, or it fails the check.",
	 MEMBER(struct grounding, derived), .choices = derived_rules, .fallback = "critic"},
	{"allow", &as_text, "Terms whose figures need no support.", TEXTS(struct grounding, allow),
	 .max_items = ALLOW_MAX},
	{0},
};

const struct check_type check_type_grounding = {
	.name = "grounding",
	.about = "Requires every link, email address, code and phone number to be in the job, and "
		 "every date to exist and to match its weekday. A number, amount, date or time "
		 "must be copied from the job's data, or be derived from it.",
	.arg = grounding_rows,
	DEFAULTS(struct grounding, .derived = RULE_CRITIC),
	.byte_work = SCAN_BYTE_WORK,
	.run = run_grounding,
	.phrase = phrase_grounding,
	.rule = rule_grounding,
	.needs_data = true,
	.remedy = {"Use the value that is provided, or else remove the claim.",
		   "与えられた値に直し、値がなければその記述を削除してください。"},
};
