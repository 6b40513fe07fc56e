/*
 * mailing/submit/notices.c - points out what is valid but may surprise the sender, once for the
 * whole input instead of once for each row.
 */
#include "submit.h"

#include "core/job/variables.h"

#include <search.h>

enum { NULL_ROWS_NAMED_MAX = 10, IDS_NAMED_MAX = 5, NOTICE_BYTES_MAX = 1000, COMPARED_MAX = 2000 };

struct changed_column {
	struct str name;
	int64_t n_rows;
	struct changed_column *next;
};

struct skip_notice {
	struct str profile, language;
	struct skip_notice *next;
};

void notices_add_ignored(struct submit *s, const struct job *job)
{
	for (int i = 0; i < job->n_ignored; i++) {
		if (str_row(job->ignored[i], s->notices.ignored, s->notices.n_ignored))
			continue;
		if (s->notices.n_ignored == IGNORED_NAMED_MAX)
			s->notices.has_more_ignored = true;
		else
			s->notices.ignored[s->notices.n_ignored++] =
				arena_str(s->arena, job->ignored[i]);
	}
}

/* Reports the first few rows that contain a null marker such as NULL. */
static void log_nulls(struct submit *s, const struct item *item, const struct job *job)
{
	struct err why;

	if (job->n_null == 0 || s->notices.n_with_null++ >= NULL_ROWS_NAMED_MAX)
		return;
	(void)err_set(&why, ST_INVALID, "%.*s is \"%.*s\" and is treated as empty%s",
		      STR_ARG(job->null->name), STR_ARG(job->null->value),
		      job->n_null > 1 ? ", like others in this row" : "");
	submit_log(s, item, "no value", why.text);
}

void notices_add_valid(struct submit *s, const struct item *item, const struct job_line *line)
{
	log_nulls(s, item, &line->job);
	s->notices.n_without_id += line->is_id_made;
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
static void report_skipped_checks(struct submit *s, const struct job_line *line)
{
	const struct job_spec *spec = &line->job.spec;
	struct skip_notice *notice = s->notices.skips;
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
	notice = arena_alloc(s->arena, sizeof(*notice));
	*notice = (struct skip_notice){line->profile->name,
				       arena_str(s->arena, spec->language_code), s->notices.skips};
	s->notices.skips = notice;
	submit_log(
		s, NULL,
		arena_printf(s->arena, "checks skipped for %.*s", STR_ARG(spec->language_name)).p,
		skipped.p);
	buf_release(&skipped);
}

void notices_add_new(struct submit *s, const struct job_line *line)
{
	const struct input *input = line->profile->input;

	report_skipped_checks(s, line);
	s->notices.n_without_source +=
		input && input_member(input, "sources") && !line->job.spec.n_source;
	s->notices.n_without_subject +=
		!line->job.data_subject.p && declarations_have_person(line->profile);
}

/* ---- what has changed ---- */

static bool change_is_paid_for(const struct item *item)
{
	return item->action == ACTION_replace || item_is_update(item);
}

static struct str normal_json(struct arena *a, const struct json *value)
{
	struct buf text = BUF(2 * MESSAGE_BYTES_MAX);

	if (value)
		json_normal(value, &text);
	return arena_take(a, &text);
}

static void count_change(struct submit *s, struct str name)
{
	struct changed_column *column = s->notices.changes;

	while (column && !str_eq(column->name, name))
		column = column->next;
	if (!column) {
		column = arena_alloc(s->arena, sizeof(*column));
		*column = (struct changed_column){arena_str(s->arena, name), 0, s->notices.changes};
		s->notices.changes = column;
	}
	column->n_rows++;
}

static struct str shown(struct str json)
{
	return json.n ? str_cut(json, NOTICE_BYTES_MAX) : STR_OF("\"\"");
}

/* Compares the member @name of two objects. Computed variables are in neither. */
static void compare(const struct chunk *chunk, struct item *item, struct str name, bool is_variable,
		    const struct json *old, const struct json *new)
{
	struct arena *a = chunk->arena;
	const struct binding *b = submit_binding(chunk->input, name, is_variable);
	const struct str column = b && b->kind != BINDING_ITEM ? b->from : name;
	const struct str was = normal_json(a, json_get(old, arena_str(a, name).p)),
			 is = normal_json(a, json_get(new, arena_str(a, name).p));

	if (str_eq(was, is))
		return;
	/* The passing of days replaces no email. */
	if (change_is_paid_for(item) &&
	    !(item_has_unsent_email(item) && b && unsent_counts_days(a, b->declaration)))
		count_change(chunk->submit, column);
	item->detail = arena_printf(chunk->submit->arena, "%s%.*s: %.*s → %.*s\n",
				    item->detail ? item->detail : "", STR_ARG(column),
				    STR_ARG(shown(was)), STR_ARG(shown(is)))
			       .p;
}

static void compare_messages(struct submit *s, const struct chunk *chunk, struct item *item,
			     struct str old_text, struct str new_text)
{
	static const char *const members[] = {"task", "language", "sources", "draft", NULL};
	struct arena *a = chunk->arena;
	struct message old = {0}, new = {0};
	const struct json *value;
	struct str name;

	if (message_read(a, &(struct record){.value = old_text}, &old, NULL) == DEAD_NONE &&
	    message_read(a, &(struct record){.value = new_text}, &new, NULL) == DEAD_NONE) {
		const struct json *before = json_get(old.body, "variables"),
				  *after = json_get(new.body, "variables");

		s->notices.n_compared += change_is_paid_for(item);
		for (const char *const *key = members; *key; key++)
			compare(chunk, item, str_c(*key), false, old.body, new.body);
		for (size_t i = 0; after && json_member(after, i, &name, &value); i++)
			compare(chunk, item, name, true, before, after);
		for (size_t i = 0; before && json_member(before, i, &name, &value); i++)
			if (!json_get(after, arena_str(a, name).p))
				compare(chunk, item, name, true, before, after);
	}
	json_free(old.doc);
	json_free(new.doc);
}

void notices_add_changes(struct submit *s, const struct chunk *chunk)
{
	struct buf numbers = BUF(MESSAGE_BYTES_MAX);
	bool has_any = false;

	if (s->notices.n_compared >= COMPARED_MAX && !s->config->preview)
		return;
	for (int i = 0; i < chunk->n; i++) {
		const struct item *item = chunk->item[i];
		const bool is_wanted =
			s->config->preview ? item->is_changed : change_is_paid_for(item);
		const bool is_compared = is_wanted && item->job_no != ROW_NULL;

		buf_printf(&numbers, "%c%lld", i ? ',' : '{',
			   (long long)(is_compared ? item->job_no : 0));
		has_any |= is_compared;
	}
	buf_putc(&numbers, '}');
	const char *list = arena_take(chunk->arena, &numbers).p;
	const struct pg_rows *rows =
		has_any ? context_loop_rows(s->ctx, SQL(submit_messages), list) : NULL;

	for (int i = 0; i < pg_n(rows); i++)
		compare_messages(s, chunk, chunk->item[pg_int(rows, i, 0)], pg_text(rows, i, 1),
				 chunk->line[pg_int(rows, i, 0)].value);
}

static void find_changed_column(struct submit *s)
{
	int64_t most = s->notices.n_compared / 2;

	for (const struct changed_column *c = s->notices.changes; c; c = c->next) {
		if (c->n_rows <= most)
			continue;
		most = c->n_rows;
		s->counts->changed_column = c->name;
	}
}

/* ---- printing ---- */

static void log_ignored(struct submit *s)
{
	struct buf names = BUF(MESSAGE_BYTES_MAX);

	for (int i = 0; i < s->notices.n_ignored; i++)
		buf_printf(&names, "%s%.*s", i ? ", " : "", STR_ARG(s->notices.ignored[i]));
	buf_printf(&names, "%s (not declared in the profile, so neither sent nor stored)",
		   s->notices.has_more_ignored ? " and others" : "");
	submit_log(s, NULL, "ignored columns", names.p);
	buf_release(&names);
}

static void log_count(struct submit *s, const char *what, int64_t n, const char *advice)
{
	if (n)
		submit_log(s, NULL, what,
			   arena_printf(s->arena, "%lld; %s", (long long)n, advice).p);
}

/* An unchanged row stays with its pending job. If that is in an earlier night's paused batch, this
 * run succeeds although the row gets no output. */
static void warn_of_paused_batches(struct submit *s)
{
	const struct pg_rows *paused =
		context_rows(s->ctx, SQL(submit_paused_batches), s->config->defaults.batch.p);

	for (int i = 0; i < pg_n(paused); i++) {
		const struct str batch = pg_text(paused, i, 0);
		int64_t n = 0;

		if (!tfind(&batch, &s->names, str_order))
			continue; /* no row has a job there */
		for (const struct item *item = s->first; item; item = item->next)
			n += item->action == ACTION_keep && str_eq(str_c(item->job_batch), batch);
		log_count(s,
			  arena_printf(s->arena, "rows pending in the paused batch %s", batch.p).p,
			  n, "`draftmill batch` says how to continue it");
	}
}

static void warn_of_kept_jobs(struct submit *s)
{
	int64_t n = 0;

	for (const struct item *item = s->first; item; item = item->next)
		n += item->action == ACTION_keep && !item->is_foreign;
	log_count(s, "pending jobs that --again leaves alone", n,
		  "to apply a changed profile to them, use `draftmill rerun --batch NAME`");
}

/* The filter tests single rows, and only an opt-out reaches the others. */
static void warn_of_filtered_ids(struct submit *s)
{
	struct str ids = STR("the filtered row is ignored for");
	int64_t n = 0;

	for (const struct item *item = s->first; item; item = item->next)
		if (item->kind == KIND_valid && item->has_filtered_row &&
		    !doubts_has_refusal(s, item) && n++ < IDS_NAMED_MAX)
			ids = arena_printf(s->arena, "%s%s %s", ids.p, n > 1 ? "," : "", item->id);
	log_count(s, "ids with both a filtered row and a kept one", n,
		  arena_printf(s->arena, "%s%s", ids.p, n > IDS_NAMED_MAX ? " and others" : "").p);
}

void notices_print(struct submit *s)
{
	const int64_t n = s->notices.n_without_subject;

	find_changed_column(s);
	progress_clear(&s->ctx->progress);
	kinds_warn(&s->counts->kinds);
	if (s->notices.n_ignored)
		log_ignored(s);
	log_count(s, "rows with null markers", s->notices.n_with_null,
		  "if one is a real value in an export, list it in the profile's input.literal");
	log_count(s, "rows without id", s->notices.n_without_id,
		  "such a row becomes a new job if its cells or columns change");
	log_count(s, "jobs without a source", s->notices.n_without_source,
		  "their columns in input.sources are empty; to leave such rows out, add an "
		  "input.filter with `empty: false`");
	warn_of_filtered_ids(s);
	warn_of_paused_batches(s);
	if (s->config->again)
		warn_of_kept_jobs(s);
	if (!n)
		return;
	fprintf(stderr,
		"warning: %lld %s no data subject, which `draftmill erase` needs to find a "
		"person's jobs; add a data_subject column, or fill the profile's data_subject "
		"variable\n",
		(long long)n, n == 1 ? "job has" : "jobs have");
}
