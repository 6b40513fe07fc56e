/*
 * core/job/value_doubts.c - decides what becomes of a value that its parser or its formula has
 * doubted.
 */
#include "core/job/value_doubts.h"

#include "bind.h"
#include "core/job/email.h"
#include "core/job/output.h"
#include "core/job/stakes.h"
#include "core/job/standard.h"

struct past_dates {
	int file;
	struct str profile, variable;
	int64_t n_ahead, n_past;
	int64_t n_doubted; /* of the past ones, those that count back from a future date */
	struct past_dates *next;
};

/* ---- one job ---- */

/* Until standard_choose() has decided, a job counts as one that gets the standard text. */
static bool is_written_by_model(const struct job *job, const struct profile *profile)
{
	return !profile->standard || job->n_draft_part ||
	       (job->standard.p && !standard_is_used(job));
}

/* A model may print any value that it sees. */
static bool can_be_printed(const struct job *job, const struct profile *profile,
			   const struct job_variable *v)
{
	if (!variable_is_private(v) && is_written_by_model(job, profile))
		return true;
	for (int i = 0; profile->standard && i < profile->standard->n_draft; i++)
		if (template_prints(
			    standard_template(profile, job, profile->standard->draft[i].field), job,
			    v))
			return true;
	for (int i = 0; i < profile->n_template; i++)
		if (template_prints(output_template(profile, job, profile->template[i].field), job,
				    v))
			return true;
	return email_prints(profile, job, v);
}

/* The days since a placeholder are as wrong as the date itself. */
static bool reaches_reader(const struct job *job, const struct profile *profile,
			   const struct job_variable *v)
{
	if (can_be_printed(job, profile, v))
		return true;
	for (int i = 0; profile->has_formulas && v->item < 0 && i < job->n_variable; i++) {
		const bool *operand = job->variable[i].declaration->operand;

		if (operand && operand[v->declaration - profile->variable] &&
		    reaches_reader(job, profile, &job->variable[i]))
			return true;
	}
	return false;
}

static bool is_history(const struct job *job, const struct job_variable *v)
{
	return str_row(v->typed.name, job->history_dates.text, job->history_dates.n);
}

static enum stakes_code cause_of(const struct job *job, const struct job_variable *v)
{
	switch (v->typed.doubt) {
	case VALUE_PLACEHOLDER:
		return STAKES_BY_placeholder_date;
	case VALUE_TWO_DIGIT_YEAR:
		return STAKES_BY_two_digit_year;
	case VALUE_PASSED_DEADLINE:
		return is_history(job, v) ? STAKES_BY_NOTHING : STAKES_BY_passed_deadline;
	case VALUE_CERTAIN:
	case VALUE_LONE_POINT:
	case VALUE_LONE_COMMA:
		break;
	}
	return STAKES_BY_NOTHING;
}

void value_doubts_raise_stakes(struct arena *a, struct job *job, const struct profile *profile)
{
	for (int i = 0; i < job->n_variable && !job->is_test_case; i++) {
		const struct job_variable *v = &job->variable[i];
		const struct doubt doubt = {cause_of(job, v), .variable = v->typed.name};

		if (doubt.why && reaches_reader(job, profile, v))
			stakes_raise_for(a, job, doubt);
	}
}

/* ---- what a message says about its file ---- */

struct str value_doubts_with_member(struct arena *a, struct str message, const char *member,
				    struct texts items)
{
	struct buf list = BUF(MESSAGE_BYTES_MAX);

	if (!items.n)
		return message;
	json_put_strs(&(struct json_out){.buf = &list}, nullptr, items.text, items.n);

	const struct str value = arena_take(a, &list);

	return message_with_members(a, message, (const char *const[]){member, nullptr}, &value);
}

static bool is_order_of(struct str order, struct str variable)
{
	struct str name;

	return str_part(&order, "=", &name) && variable_is_under(name, variable);
}

struct str value_doubts_take_orders(struct arena *a, const struct job *job, const struct job *row,
				    struct str variable)
{
	const struct texts old = job->date_orders, new = row->date_orders;
	struct str *order = arena_array(a, struct str, old.n + new.n);
	int n = 0, n_added = 0;

	for (int i = 0; i < old.n; i++)
		if (!is_order_of(old.text[i], variable))
			order[n++] = old.text[i];
	for (int i = 0; i < new.n; i++) {
		if (!is_order_of(new.text[i], variable))
			continue;
		order[n++] = new.text[i];
		n_added += !str_row(new.text[i], old.text, old.n);
	}
	if (!n_added && n == old.n)
		return job->payload;
	return value_doubts_with_member(
		a,
		message_with_members(a, job->payload, (const char *const[]){ORDERS_MEMBER, nullptr},
				     &(struct str){0}),
		ORDERS_MEMBER, (struct texts){order, n});
}

static bool is_deadline(const struct job_variable *v)
{
	return v->declaration && v->declaration->is_deadline;
}

static bool is_past(const struct job *job, const struct job_variable *v)
{
	return job->today.p && str_cmp(v->typed.exact, job->today) < 0;
}

static bool is_of(const struct past_dates *dates, int file, const struct profile *profile)
{
	return dates->file == file && str_eq(dates->profile, profile->name);
}

void value_doubts_count_past(struct arena *a, struct past_dates **all, int file,
			     const struct job *job, const struct profile *profile)
{
	for (int i = 0; profile->has_formulas && i < job->n_variable; i++) {
		const struct job_variable *v = &job->variable[i];
		struct past_dates *own = *all;

		if (!is_deadline(v))
			continue;
		while (own && !(is_of(own, file, profile) && str_eq(own->variable, v->typed.name)))
			own = own->next;
		if (!own) {
			own = arena_alloc(a, sizeof(*own));
			*own = (struct past_dates){file, profile->name, v->declaration->name,
						   .next = *all};
			*all = own;
		}
		own->n_ahead += !is_past(job, v);
		own->n_past += is_past(job, v);
		own->n_doubted += v->typed.doubt == VALUE_PASSED_DEADLINE;
	}
}

/* Only rows whose own date is still to come can tell history from a deadline. Overdue invoices
 * beside them show that `due - 30 days` is history. A few rows are no evidence, because they may
 * all be late, and their reviews cost little. */
static bool is_mostly_past(const struct past_dates *dates)
{
	enum { PAST_ROWS_MIN = 10, DOUBTED_PER_AHEAD_MIN = 9 };

	return dates->n_doubted && dates->n_past >= PAST_ROWS_MIN &&
	       dates->n_doubted >= DOUBTED_PER_AHEAD_MIN * dates->n_ahead;
}

struct str value_doubts_mark_history(struct arena *a, const struct past_dates *all, int file,
				     const struct profile *profile, struct str message)
{
	struct str name[JOB_VARIABLES_MAX];
	int n = 0;

	for (const struct past_dates *d = all; d && n < JOB_VARIABLES_MAX; d = d->next)
		if (is_of(d, file, profile) && is_mostly_past(d))
			name[n++] = d->variable;
	return value_doubts_with_member(a, message, HISTORY_MEMBER, (struct texts){name, n});
}

struct str value_doubts_keep_settled(struct arena *a, const struct job *stored,
				     const struct profile *profile, struct str message)
{
	struct str *date = arena_array(a, struct str, stored->n_variable);
	struct str *mark = arena_array(a, struct str, stored->n_variable);
	int n_date = 0, n_mark = 0;

	for (int i = 0; i < stored->n_variable; i++) {
		const struct job_variable *v = &stored->variable[i];

		if (is_history(stored, v) ||
		    (is_deadline(v) && is_past(stored, v) && stored->stakes != STAKES_HIGH &&
		     reaches_reader(stored, profile, v)))
			date[n_date++] = v->typed.name;
		if (v->typed.type == VARIABLE_MONEY && !v->declaration->value.format.p &&
		    !value_is_exact(v->original) && value_may_have_lone_point(v->original))
			mark[n_mark++] = arena_printf(a, "%s=,", v->typed.name.p);
	}
	message =
		value_doubts_with_member(a, message, HISTORY_MEMBER, (struct texts){date, n_date});
	return value_doubts_with_member(a, message, MARKS_MEMBER, (struct texts){mark, n_mark});
}
