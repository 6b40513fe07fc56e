/*
 * batch/submit/notices.c - points out what is valid but may surprise the sender, once for the
 * whole input instead of once for each row.
 */
#include "notices.h"

#include "core/job/meaning.h"
#include "core/job/variables.h"
#include "list.h"
#include "lookup.h"

#include <search.h>

enum { NULL_ROWS_NAMED_MAX = 10, IDS_NAMED_MAX = 5, NOTICE_BYTES_MAX = 1000, COMPARED_MAX = 2000 };
enum { IGNORED_NAMED_MAX = 50 };

struct changed_column {
	struct str name;
	int64_t n_rows;
	struct changed_column *next;
};

struct skip_notice {
	struct str profile, language;
	struct skip_notice *next;
};

struct notices {
	struct run *run;
	const struct items *items;
	int64_t n_with_null;			     /* valid rows */
	int64_t n_without_subject, n_without_source; /* new jobs */
	struct str ignored[IGNORED_NAMED_MAX];	     /* undeclared variables */
	int n_ignored;
	bool has_more_ignored;
	struct skip_notice *skips; /* those printed so far */
	struct changed_column *changes;
	int64_t n_compared; /* rows whose changes are counted there */
};

struct notices *notices_new(struct items *items)
{
	struct notices *notices = arena_alloc(items->run->arena, sizeof(*notices));

	*notices = (struct notices){.run = items->run, .items = items};
	return notices;
}

void notices_add_ignored(struct notices *notices, const struct job *job)
{
	for (int i = 0; i < job->n_ignored; i++) {
		if (str_row(job->ignored[i], notices->ignored, notices->n_ignored))
			continue;
		if (notices->n_ignored == IGNORED_NAMED_MAX)
			notices->has_more_ignored = true;
		else
			notices->ignored[notices->n_ignored++] =
				arena_str(notices->run->arena, job->ignored[i]);
	}
}

/* Reports the first few rows that contain a null marker such as NULL. */
void notices_add_valid(struct notices *notices, const struct item *item, const struct job *job)
{
	struct err why;

	if (job->n_null == 0 || notices->n_with_null++ >= NULL_ROWS_NAMED_MAX)
		return;
	(void)err_set(&why, ST_INVALID, "%.*s is \"%.*s\" and is treated as empty%s",
		      STR_ARG(job->null->name), STR_ARG(job->null->value),
		      job->n_null > 1 ? ", like others in this row" : "");
	run_log_row(notices->run, item->row.file, item->row.row_no, "no value", why.text);
}

static void put_skipped(struct buf *out, const struct check *check, int n,
			const struct job_spec *spec)
{
	for (int i = 0; i < n; i++) {
		const struct str reason = check_skip_reason(&check[i], spec);

		if (reason.p && check_applies(&check[i], spec))
			buf_printf(out, "%s%.*s (%.*s)", out->n ? ", " : "", STR_ARG(check[i].name),
				   STR_ARG(reason));
	}
}

/* Names the checks that cannot judge the job's language, once for each profile and language. */
static void report_skipped_checks(struct notices *notices, const struct job_line *line)
{
	const struct job_spec *spec = &line->job.spec;
	struct skip_notice *notice = notices->skips;
	struct buf skipped = BUF(NOTICE_BYTES_MAX);

	for (; notice; notice = notice->next) {
		if (str_eq(notice->profile, line->profile->name) &&
		    str_eq(notice->language, spec->language_code))
			return;
	}
	put_skipped(&skipped, line->profile->check, line->profile->n_check, spec);
	put_skipped(&skipped, spec->check, spec->n_check, spec);
	if (skipped.n == 0)
		return;
	notice = arena_alloc(notices->run->arena, sizeof(*notice));
	*notice = (struct skip_notice){line->profile->name,
				       arena_str(notices->run->arena, spec->language_code),
				       notices->skips};
	notices->skips = notice;
	run_log(notices->run,
		arena_printf(notices->run->arena, "checks skipped for %.*s",
			     STR_ARG(spec->language_name))
			.p,
		skipped.p);
	buf_release(&skipped);
}

void notices_add_new(struct notices *notices, const struct job_line *line)
{
	const struct input *input = line->profile->input;

	report_skipped_checks(notices, line);
	notices->n_without_source +=
		input && input_member(input, "sources") && !line->job.spec.n_source;
	notices->n_without_subject +=
		!line->job.data_subject.p && declarations_have_person(line->profile);
}

/* ---- what has changed ---- */

static bool change_is_paid_for(const struct item *item)
{
	return item->plan.action == ACTION_replace || item_is_update(item);
}

static struct str normal_json(struct arena *a, const struct json *value)
{
	struct buf text = BUF(2 * PAYLOAD_BYTES_MAX);

	if (value)
		json_normal(value, &text);
	return arena_take(a, &text);
}

static void count_change(struct notices *notices, struct str name)
{
	struct changed_column *column = notices->changes;

	while (column && !str_eq(column->name, name))
		column = column->next;
	if (!column) {
		column = arena_alloc(notices->run->arena, sizeof(*column));
		*column = (struct changed_column){arena_str(notices->run->arena, name), 0,
						  notices->changes};
		notices->changes = column;
	}
	column->n_rows++;
}

static struct str shown(struct str json)
{
	return json.n ? str_cut(json, NOTICE_BYTES_MAX) : STR_OF("\"\"");
}

/* Compares the member @name of two objects. Computed variables are in neither. */
static void compare(struct notices *notices, const struct chunk *chunk, struct item *item,
		    struct str name, bool is_variable, const struct json *old,
		    const struct json *new)
{
	struct arena *a = chunk->arena;
	const struct binding *b = lookup_binding(chunk->input, name, is_variable);
	const struct str column = b && b->kind != BINDING_ITEM ? b->from : name;
	const struct str was = normal_json(a, json_get(old, arena_str(a, name).p)),
			 is = normal_json(a, json_get(new, arena_str(a, name).p));

	if (str_eq(was, is))
		return;
	/* The passing of days replaces no email. */
	if (change_is_paid_for(item) &&
	    !(item_has_unsent_email(item) && b && unsent_counts_days(a, b->declaration)))
		count_change(notices, column);
	item->row.detail = arena_printf(notices->run->arena, "%s%.*s: %.*s → %.*s\n",
					item->row.detail ? item->row.detail : "", STR_ARG(column),
					STR_ARG(shown(was)), STR_ARG(shown(is)))
				   .p;
}

/* Reads a message with one spelling for each typed value, and one order for grouped rows. */
static struct message read_meaning(const struct chunk *chunk, struct str text, struct str formatted)
{
	struct arena *a = chunk->arena;
	const struct record record = {
		.value = input_sort_items(a, chunk->input, meaning_message(a, text, formatted))};
	struct message meaning = {0};

	(void)!message_read(a, &record, &meaning, nullptr);
	return meaning;
}

static bool have_same_variable(struct arena *a, const struct message *one,
			       const struct message *other, struct str name)
{
	const char *key = arena_str(a, name).p;
	const struct str value = normal_json(a, json_get(json_get(one->body, "variables"), key));

	return value.n &&
	       str_eq(value, normal_json(a, json_get(json_get(other->body, "variables"), key)));
}

/* A variable that is only spelled differently, as `879.73` is from `879.73 $`, has not changed. */
static void compare_messages(struct notices *notices, const struct chunk *chunk, int64_t at,
			     struct str old_text, struct str old_formatted)
{
	static const char *const members[] = {"task", "language", "sources", "draft", nullptr};
	struct arena *a = chunk->arena;
	struct item *item = chunk->item[at];
	const struct job_line *line = &chunk->line[at];
	const struct str new_formatted = variables_formatted_json(a, &line->job);
	const struct message was = read_meaning(chunk, old_text, old_formatted);
	const struct message is = read_meaning(chunk, line->value, new_formatted);
	struct message old = {0}, new = {0};
	const struct json *value;
	struct str name;

	if (message_read(a, &(struct record){.value = old_text}, &old, nullptr) == DEAD_NONE &&
	    message_read(a, &(struct record){.value = line->value}, &new, nullptr) == DEAD_NONE) {
		const struct json *before = json_get(old.body, "variables"),
				  *after = json_get(new.body, "variables");

		notices->n_compared += change_is_paid_for(item);
		for (const char *const *key = members; *key; key++)
			compare(notices, chunk, item, str_c(*key), false, old.body, new.body);
		for (size_t i = 0; after && json_member(after, i, &name, &value); i++)
			if (!have_same_variable(a, &was, &is, name))
				compare(notices, chunk, item, name, true, before, after);
		for (size_t i = 0; before && json_member(before, i, &name, &value); i++)
			if (!json_get(after, arena_str(a, name).p))
				compare(notices, chunk, item, name, true, before, after);
	}
	json_free(old.doc);
	json_free(new.doc);
	json_free(was.doc);
	json_free(is.doc);
}

void notices_add_changes(struct notices *notices, const struct chunk *chunk)
{
	struct json_out *numbers = list_new(notices->run, '{');
	bool has_any = false;

	if (notices->n_compared >= COMPARED_MAX && !notices->run->options->has_preview)
		return;
	for (int i = 0; i < chunk->n; i++) {
		const struct item *item = chunk->item[i];
		const bool is_wanted = notices->run->options->has_preview
					       ? item->plan.is_changed
					       : change_is_paid_for(item);
		const bool is_compared = is_wanted && item->plan.job_no != ROW_NULL;

		json_put_int(numbers, nullptr, is_compared ? item->plan.job_no : 0);
		has_any |= is_compared;
	}
	const struct pg_rows *rows =
		has_any ? list_query(notices->run, numbers, SQL(submit_messages)) : nullptr;

	buf_release(numbers->buf);
	for (int i = 0; i < pg_n(rows); i++)
		compare_messages(notices, chunk, pg_int(rows, i, 0), pg_text(rows, i, 1),
				 pg_text(rows, i, 2));
}

struct str notices_changed_column(const struct notices *notices)
{
	struct str name = {0};
	int64_t most = notices->n_compared / 2;

	for (const struct changed_column *c = notices->changes; c; c = c->next) {
		if (c->n_rows <= most)
			continue;
		most = c->n_rows;
		name = c->name;
	}
	return name;
}

/* ---- reporting ---- */

static void log_ignored(struct notices *notices)
{
	struct buf names = BUF(MESSAGE_BYTES_MAX);

	for (int i = 0; i < notices->n_ignored; i++)
		buf_printf(&names, "%s%.*s", i ? ", " : "", STR_ARG(notices->ignored[i]));
	buf_printf(&names, "%s (not declared in the profile, so neither sent nor stored)",
		   notices->has_more_ignored ? " and others" : "");
	run_log(notices->run, "ignored columns", names.p);
	buf_release(&names);
}

static void log_count(struct run *run, const char *what, int64_t n, const char *advice)
{
	if (n)
		run_log(run, what, arena_printf(run->arena, "%lld; %s", (long long)n, advice).p);
}

/* An unchanged row stays with its pending job. If that is in an earlier night's paused batch, this
 * run succeeds although the row gets no output. */
static void warn_of_paused_batches(struct run *run, const struct items *items)
{
	const struct pg_rows *paused =
		context_rows(run->ctx, SQL(submit_paused_batches), run->defaults.batch.p);

	for (int i = 0; i < pg_n(paused); i++) {
		const struct str batch = pg_text(paused, i, 0);
		int64_t n = 0;

		if (!tfind(&batch, items->names, str_order))
			continue; /* no row has a job there */
		for (const struct item *item = items->first; item; item = item->next)
			n += item->plan.action == ACTION_keep &&
			     str_eq(str_c(item->plan.job_batch), batch);
		log_count(
			run,
			arena_printf(run->arena, "rows pending in the paused batch %s", batch.p).p,
			n, "`draftmill batch` says how to continue it");
	}
}

static void warn_of_kept_jobs(struct run *run, const struct items *items)
{
	int64_t n = 0;

	for (const struct item *item = items->first; item; item = item->next)
		n += item->plan.action == ACTION_keep && !item->plan.is_foreign;
	log_count(run, "pending jobs that --again leaves alone", n,
		  "to apply a changed profile to them, use `draftmill rerun --batch NAME`");
}

/* Names the IDs whose filtered row does not put the job of their kept row in doubt. */
static void warn_of_filtered_ids(struct run *run, const struct items *items)
{
	struct str ids = STR("the filtered row is ignored for");
	int64_t n = 0;

	for (const struct item *item = items->first; item; item = item->next)
		if (item->row.kind == KIND_valid && item->row.has_filtered_row &&
		    !item->plan.has_refusal && item->plan.new_doubt == RAISES_NONE &&
		    n++ < IDS_NAMED_MAX)
			ids = arena_printf(run->arena, "%s%s %s", ids.p, n > 1 ? "," : "",
					   item->row.id);
	log_count(
		run, "ids with both a filtered row and a kept one", n,
		arena_printf(run->arena, "%s%s", ids.p, n > IDS_NAMED_MAX ? " and others" : "").p);
}

void notices_report(struct notices *notices)
{
	struct run *run = notices->run;
	const int64_t n = notices->n_without_subject;

	if (notices->n_ignored)
		log_ignored(notices);
	log_count(run, "rows with null markers", notices->n_with_null,
		  "if one is a real value in an export, list it in the profile's input.literal");
	log_count(run, "rows without id", notices->items->n_without_id,
		  "such a row becomes a new job if its cells or columns change");
	log_count(run, "jobs without a source", notices->n_without_source,
		  "their columns in input.sources are empty; to leave such rows out, add an "
		  "input.filter with `empty: false`");
	warn_of_filtered_ids(run, notices->items);
	warn_of_paused_batches(run, notices->items);
	if (run->options->again)
		warn_of_kept_jobs(run, notices->items);
	if (n)
		context_note(
			run->ctx,
			"warning: %lld %s no data subject, which `draftmill erase` needs to find a "
			"person's jobs; add a data_subject column, or fill the profile's "
			"data_subject variable",
			(long long)n, n == 1 ? "job has" : "jobs have");
}
