/*
 * revision/unsent.c - compares an unsent email with a newer version of its row.
 *
 * The row is read with the email's own profile version and day, so that only its data can differ.
 * A template says which values it prints. A model may have reworded a value, so its text counts as
 * printing one if it has any of the figures or words that the change takes away.
 */
#include "revision/unsent.h"

#include "private.h"

#include "base/text/text.h"
#include "base/time/duration.h"
#include "base/time/timestamp.h"
#include "core/check/check.h"
#include "core/check/occurrences.h"
#include "core/job/email.h"
#include "core/job/stakes.h"
#include "core/job/standard.h"
#include "core/job/values.h"
#include "core/job/variables.h"
#include "core/loop/standard.h"
#include "io/db/query.h"
#include "mapping/filter.h"

#include <ctype.h>
#include <stdlib.h>

enum { WORD_BYTES_MIN = 4 }; /* shorter words are in any text, unless they are names */

struct comparison {
	struct arena *a;
	struct revision old;
	const struct profile *profile; /* of the next two */
	const struct job *then, *now;  /* the row on the email's day, and on its own */
	int64_t days;		       /* between those */
	bool has_other_items;	       /* than the email was written for, perhaps */
	struct err why;		       /* the row cannot be bound */
	struct checked *draft;
	struct str text;	    /* the draft, folded */
	struct occurrences figures; /* of the draft */
};

/* ---- the filter ---- */

bool unsent_counts_days(struct arena *a, const struct declaration *declared)
{
	static const char *const words[] = {"day",  "overdue", "dpd",  "tage", "verzug",
					    "jour", "dias",    "días", "日",   nullptr};

	if (!declared || declared->value.type != VARIABLE_NUMBER)
		return false;
	const struct str names = text_fold(
		a, arena_printf(a, "%.*s %.*s", STR_ARG(declared->name), STR_ARG(declared->from)));

	for (const char *const *word = words; *word; word++)
		for (int64_t at = 0; (at = str_find(names, str_c(*word), (size_t)at)) >= 0; at++)
			if (!at || !isalpha((unsigned char)names.p[at - 1])) /* not "percentage" */
				return true;
	return false;
}

/* Whether an unchanged row can come to fail the condition, just because time passes. If only
 * the filter reads the column, its earlier value is not stored, so @has_aged decides. */
static bool depends_on_day(struct arena *a, const struct filter_condition *c, bool has_aged)
{
	if (!c->reader && has_aged)
		return true;
	return filter_counts_days(&c->test) || (predicate_has_bounds(&c->test) && c->reader &&
						unsent_counts_days(a, c->reader->declaration));
}

bool unsent_is_forbidden(struct arena *scratch, const struct input *input,
			 const struct filter_findings *findings)
{
	for (int i = 0; input && i < input->n_filter; i++) {
		const struct filter_condition *c = &input->filter[i];

		if ((findings->failed & 1U << i) && c->role != FILTER_MARKS_SENT &&
		    !depends_on_day(scratch, c, findings->aged & 1U << i))
			return true;
	}
	return findings->opt_out || findings->is_opt_out_unreadable;
}

/* ---- what has changed ---- */

/* A variable that the job lacks is like an empty one. */
static const struct job_variable no_variable = {.typed.value = STR(""), .item = -1};

static const struct job_variable *variable_of(const struct job *job, struct str name)
{
	const struct job_variable *found = str_row(name, job->variable, job->n_variable);

	return found ? found : &no_variable;
}

/* A column such as "Age" does not say what it counts, but the draft may. */
static bool is_printed_as_days(const struct comparison *c, const struct job_variable *v)
{
	static const char *const units[] = {" day", "-day", " tag", " jour", " día", "日", nullptr};

	for (const char *const *unit = units; *unit; unit++)
		if (str_has(c->text,
			    arena_printf(c->a, "%.*s%s", STR_ARG(v->typed.exact), *unit).p))
			return v->typed.type == VARIABLE_NUMBER;
	return false;
}

static bool has_moved_with_days(const struct comparison *c, const struct job_variable *old,
				const struct job_variable *new)
{
	int64_t before, after;

	return str_to_int(old->typed.exact, INT32_MIN, INT32_MAX, &before) &&
	       str_to_int(new->typed.exact, INT32_MIN, INT32_MAX, &after) &&
	       llabs(after - before) == c->days &&
	       (unsent_counts_days(c->a, new->declaration) || is_printed_as_days(c, old));
}

/* Whether any item of the newer list has the value that the item @old had. */
static bool is_still_listed(const struct comparison *c, const struct job_variable *old)
{
	for (int i = 0; i < c->then->n_variable; i++) {
		const struct job_variable *new = &c->then->variable[i];

		if (new->item >= 0 && str_eq(new->declaration->name, old->declaration->name) &&
		    (str_eq(old->typed.value, new->typed.value) ||
		     has_moved_with_days(c, old, new)))
			return true;
	}
	return false;
}

/* A value that is computed from such a count and from `today` is only the same on the later day. */
static bool has_changed(const struct comparison *c, struct str name)
{
	const struct job_variable *old = variable_of(c->old.job, name);
	const struct job_variable *new = variable_of(c->then, name);

	if (c->has_other_items && (old->item >= 0 || new->item >= 0))
		return old->item >= 0 && !is_still_listed(c, old);
	if (c->has_other_items && old->declaration && old->declaration->operand)
		return false; /* it may be their total */
	return !str_eq(old->typed.value, new->typed.value) &&
	       !str_eq(old->typed.value, variable_of(c->now, name)->typed.value) &&
	       !has_moved_with_days(c, old, new);
}

/* ---- what the email prints ---- */

static bool has_key(struct occurrences all, struct str key)
{
	return str_row(key, all.item, all.n) != nullptr;
}

static struct occurrences figures_of(const struct comparison *c, struct str text)
{
	return occurrences_find(c->a, c->old.job->spec.locale, text, false);
}

static bool has_lost_figure(const struct comparison *c, struct str old, struct str new)
{
	const struct occurrences before = figures_of(c, old), after = figures_of(c, new);

	for (int i = 0; i < before.n; i++)
		if (has_key(c->figures, before.item[i].key) && !has_key(after, before.item[i].key))
			return true;
	return false;
}

static bool has_lost_word(const struct comparison *c, struct str old, struct str new, bool is_name)
{
	const struct str before = text_fold(c->a, old), after = text_fold(c->a, new);

	if (!str_eq(before, after) && count_phrase(c->text, before))
		return true;
	for (size_t start = 0, end = 0; end < before.n; start = end) {
		(void)text_next(before, &end);
		while (end < before.n && text_in_word(before, end))
			(void)text_next(before, &end);
		const struct str word = str_sub(before, start, end - start);

		if (text_is_word(text_at(word, 0)) && (is_name || word.n >= WORD_BYTES_MIN) &&
		    count_phrase(c->text, word) && !count_phrase(after, word))
			return true;
	}
	return false;
}

/* Whether the draft has a figure that the job has nowhere, so that any number may be behind it. */
static bool has_derived_figure(const struct comparison *c)
{
	const struct job_spec *spec = &c->old.job->spec;
	struct buf given = BUF(SIZE_MAX / 2);

	buf_printf(&given, "%.*s\n", STR_ARG(spec->task));
	for (int i = 0; i < spec->n_variable; i++)
		buf_printf(&given, "%.*s ;\n", STR_ARG(spec->variable[i].value));
	for (int i = 0; i < spec->n_source; i++)
		buf_printf(&given, "%.*s\n", STR_ARG(spec->sources[i].text));
	const struct occurrences known =
		occurrences_find(c->a, spec->locale, arena_take(c->a, &given), true);
	bool is_known = false;

	/* A figure may have several readings, which follow each other. */
	for (int i = 0; i < c->figures.n; i++) {
		const struct occurrence *figure = &c->figures.item[i];

		is_known |= has_key(known, figure->key);
		if (i + 1 < c->figures.n && figure[1].span.at == figure->span.at)
			continue;
		if (!is_known)
			return true;
		is_known = false;
	}
	return false;
}

/* Whether the draft has the value @old, and would not have it so if that were @new. */
static bool is_in_draft(const struct comparison *c, const struct job_variable *old,
			const struct job_variable *new)
{
	const struct str before = old->typed.value, after = new->typed.value;

	if (has_bare_value(c->a, &c->old.text, &old->typed, c->then))
		return true;
	if (!before.n || old->typed.type == VARIABLE_BOOLEAN)
		return false;
	if (check_has_only_old(&c->old.job->spec, c->draft, &old->typed, &new->typed) ||
	    has_lost_figure(c, before, after))
		return true;
	if (!old->typed.exact.p)
		return has_lost_word(c, before, after, old->typed.type == VARIABLE_NAME);
	return !variable_is_private(old) && !standard_is_used(c->old.job) && has_derived_figure(c);
}

/* Whether @new is in an item that the email lacks, although it has the list's first one. */
static bool extends_printed_list(const struct comparison *c, const struct job_variable *new)
{
	const struct str name = new->typed.name;
	const int64_t open = str_find(name, STR_OF("["), 0), close = str_find(name, STR_OF("]"), 0);

	if (open < 0 || close < open || variable_of(c->old.job, name)->typed.value.n)
		return false;
	const struct str first =
		arena_printf(c->a, "%.*s[0%.*s", STR_ARG(str_sub(name, 0, (size_t)open)),
			     STR_ARG(str_sub(name, (size_t)close, name.n)));

	return is_in_draft(c, variable_of(c->old.job, first), &no_variable);
}

static bool prints_changed_variable(const struct comparison *c)
{
	const struct job *before = c->old.job;

	for (int i = 0; i < before->n_variable; i++) {
		const struct job_variable *old = &before->variable[i];

		if (has_changed(c, old->typed.name) &&
		    (is_in_fixed_text(c->old.profile, before, old) ||
		     is_in_draft(c, old, variable_of(c->then, old->typed.name))))
			return true;
	}
	for (int i = 0; i < c->then->n_variable; i++) {
		const struct job_variable *new = &c->then->variable[i];

		if (has_changed(c, new->typed.name) &&
		    (is_in_fixed_text(c->profile, c->then, new) || extends_printed_list(c, new)))
			return true;
	}
	return false;
}

static bool prints_changed_prose(const struct comparison *c)
{
	const struct str old = revision_prose(c->a, c->old.job, false),
			 new = revision_prose(c->a, c->then, false);

	return !str_eq(revision_prose(c->a, c->old.job, true),
		       revision_prose(c->a, c->then, true)) ||
	       has_lost_figure(c, old, new) || has_lost_word(c, old, new, false);
}

/* ---- the rule ---- */

static bool has_other_reader(const struct comparison *c)
{
	const struct job *before = c->old.job;

	return !str_eq(before->spec.locale, c->then->spec.locale) ||
	       !str_eq(text_fold(c->a, email_recipients(c->a, c->old.profile, before)),
		       text_fold(c->a, email_recipients(c->a, c->profile, c->then)));
}

/* Whether the row fails a bound on a date or on a count of days because that value has changed. */
static bool has_left_bounds(const struct comparison *c, const struct newer_row *row)
{
	for (int i = 0; row->input && i < row->input->n_filter; i++) {
		const struct filter_condition *condition = &row->input->filter[i];

		if ((row->failed & 1U << i) && condition->role != FILTER_MARKS_SENT &&
		    condition->reader && has_changed(c, condition->reader->name))
			return true;
	}
	return false;
}

static int64_t days_between(struct str first, struct str last)
{
	int64_t first_s, last_s;

	return timestamp_read_day(first, &first_s) && timestamp_read_day(last, &last_s)
		       ? (last_s - first_s) / DAY_S
		       : 0;
}

/* The email expires with the date that it announces, so another date needs another email. */
static bool has_other_expiry(const struct comparison *c)
{
	const struct input *input = c->profile->input;

	if (!input || !c->old.job->not_after_ms)
		return false;
	const struct input bound = input_with_variables(c->a, input, c->profile);

	return str_cmp(filter_last_day(&bound, c->old.job), filter_last_day(&bound, c->then)) != 0;
}

/* Returns the newer row, but with the email's values wherever only the passing days have changed
 * them, so that no rule takes effect just because a count of days has gone up. */
static struct job without_aging(const struct comparison *c)
{
	struct job job = *c->then;

	job.variable = arena_array(c->a, struct job_variable, job.n_variable);
	for (int i = 0; i < job.n_variable; i++) {
		const struct job_variable *new = &c->then->variable[i];
		const struct job_variable *old = variable_of(c->old.job, new->typed.name);

		job.variable[i] = *new;
		if (old != &no_variable && !has_changed(c, new->typed.name))
			job.variable[i].typed = old->typed;
	}
	return job;
}

static bool has_stakes_by_rule(const struct comparison *c, struct job job)
{
	stakes_settle(c->a, &job, c->profile);
	return job.stakes == STAKES_HIGH;
}

/* Besides a rule, a doubtful value can raise the stakes, but the passing days cannot cause that. */
static bool has_new_high_stakes(const struct comparison *c, const struct job *unaged)
{
	return c->old.job->stakes < STAKES_HIGH && c->then->stakes == STAKES_HIGH &&
	       (has_stakes_by_rule(c, *unaged) || !has_stakes_by_rule(c, *c->then));
}

/* Returns the message of the @job that could not be bound, but with the email's value for the
 * invalid variable. It is absent unless that is a count of days which has merely run down. */
static struct str without_countdown(const struct comparison *c, const struct job *job,
				    struct str message)
{
	if (strcmp(c->why.code, "below_min") != 0)
		return str_c(nullptr);
	const struct str name = arena_str(
		c->a, str_sub(err_place(&c->why), strlen("variables."), sizeof(c->why.text)));
	const struct job_variable *old = variable_of(c->old.job, name);
	struct job_variable new = *variable_of(job, name);

	new.declaration = old->declaration;
	new.typed.exact = str_trim(new.original);
	if (!c->days || !has_moved_with_days(c, old, &new))
		return str_c(nullptr);
	struct json *all = json_or_null(job->originals);
	struct buf text = BUF(4 * MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, nullptr, '{');
	json_put_members(&o, all, (const char *const[]){name.p, nullptr});
	json_put_str(&o, name.p, old->original);
	json_close(&o, '}');
	json_free(all);
	const struct str variables = arena_take(c->a, &text);

	return message_with_members(c->a, message, (const char *const[]){"variables", nullptr},
				    &variables);
}

/* Binds the row on the email's day, and returns NULL if it is invalid for any other reason than
 * the days that have passed since. */
static const struct job *bind_on_old_day(struct comparison *c, struct str message)
{
	for (int n_left = c->old.job->n_variable; message.p && n_left >= 0; n_left--) {
		struct job *job = arena_alloc(c->a, sizeof(*job));

		c->why = (struct err){0};
		if (job_read(c->a, &(struct record){.value = message}, job, &c->why) != DEAD_NONE)
			break;
		job->today = c->old.job->today;
		if (job_bind(c->a, job, c->profile, &c->why) == DEAD_NONE) {
			standard_choose(c->a, job, c->profile);
			return job;
		}
		message = without_countdown(c, job, message);
	}
	return nullptr;
}

/* Binds the row on the email's day and on its own. Returns false if it cannot be compared. */
static bool bind_row(struct comparison *c, const struct newer_row *row, struct str message)
{
	/* A row that the newest profile rejects must not pass under the email's version. */
	c->profile = row->profile;
	if (row->is_invalid && !bind_on_old_day(c, message))
		return false;
	c->profile = c->old.profile;
	c->then = bind_on_old_day(c, message);
	if (!c->then) {
		c->profile = row->profile;
		c->then = bind_on_old_day(c, message);
	}
	c->now = revision_bind(c->a, c->profile, message, row->today);
	c->now = c->now ? c->now : c->then;
	return c->then;
}

/* A row that cannot be compared may have any amount and recipient. But a dropped row need not be a
 * whole job, and a marked group may have unreadable rows of earlier emails, which stay so. */
static enum unsent_verdict verdict_if_unknown(const struct comparison *c,
					      const struct newer_row *row)
{
	const struct input *input = row->profile->input;
	bool is_wrong = true;

	if (row->is_unmarked && input && input->group_rows)
		is_wrong = strcmp(c->why.code, "below_min") == 0;
	else if (row->is_unmarked || row->failed)
		is_wrong = str_starts(err_place(&c->why), "variables");
	return is_wrong ? UNSENT_OUTDATED : UNSENT_STILL_RIGHT;
}

static enum unsent_verdict compare(struct comparison *c, const struct newer_row *row)
{
	const struct str name = json_quote(c->a, row->profile->name);
	/* The message of a dropped row has not got its defaults. */
	const struct str message = message_with_members(
		c->a, row->message, (const char *const[]){"profile", nullptr}, &name);

	c->days = days_between(c->old.job->today, row->today);
	c->text = text_fold(c->a, answer_words(c->a, c->old.profile, &c->old.text));
	if (!bind_row(c, row, message))
		return verdict_if_unknown(c, row);
	c->has_other_items = row->is_unmarked && c->profile->input && c->profile->input->group_rows;
	c->draft = arena_alloc(c->a, sizeof(*c->draft));
	*c->draft = (struct checked){.scratch = c->a, .text = c->old.text.text};
	c->figures = figures_of(c, c->old.text.text);
	const struct job unaged = without_aging(c);

	if (has_other_reader(c) || prints_changed_variable(c) || prints_changed_prose(c) ||
	    has_left_bounds(c, row) || has_other_expiry(c) ||
	    (!c->has_other_items && has_new_high_stakes(c, &unaged)))
		return UNSENT_OUTDATED;
	return standard_is_used(c->old.job) && !c->has_other_items &&
			       standard_unmet_condition(&unaged, c->profile)
		       ? UNSENT_NOT_STANDARD
		       : UNSENT_STILL_RIGHT;
}

enum unsent_verdict unsent_compare(struct profiles *profiles, struct str stored,
				   const struct newer_row *row)
{
	struct json *json = json_or_null(stored);
	struct comparison c = {.a = arena_new()};

	c.old = revision_read(c.a, profiles, json);
	const enum unsent_verdict verdict =
		c.old.job ? compare(&c, row) : verdict_if_unknown(&c, row);

	arena_free(c.a);
	json_free(json);
	return verdict;
}
