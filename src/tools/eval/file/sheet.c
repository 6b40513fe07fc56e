/*
 * tools/eval/file/sheet.c - writes each row's values, its labels beside each profile's values, and
 * the verdicts. Rows are scored again as they are written, so that memory holds none of them.
 */
#include "sheet.h"

#include "base/format/csv.h"
#include "base/text/text.h"

#include <errno.h>
#include <sys/param.h>

enum { INPUT_COLUMNS_MAX = 1000 };

/* In the order of the sheet. A row takes the place of its worst verdict. */
enum row_verdict {
	ROW_WRONG,
	ROW_REVIEW,
	ROW_UNFINISHED,
	ROW_NOT_VALID,
	ROW_RIGHT,
	ROW_RELEASED,
	ROW_FILTERED
};
static const char *const verdict_names[] = {"wrong", "review",	 "unfinished", "invalid",
					    "right", "released", "filtered"};

struct sheet {
	struct eval *e;
	struct str input[INPUT_COLUMNS_MAX]; /* the keys that the rows have, without the labels */
	int n_input;
	uint8_t *worst; /* the enum row_verdict of each row */
	int64_t n_noted;
	struct buf line;
};

struct sheet *sheet_new(struct eval *e)
{
	struct sheet *s = arena_alloc(e->ctx->a, sizeof(*s));
	FILE *file = fopen(e->options->out_path, "ae");

	if (!file)
		context_fail(e->ctx, EXIT_IO, "%s: %s", e->options->out_path, strerror(errno));
	fclose(file);
	s->e = e;
	s->worst = arena_array(e->ctx->a, uint8_t, e->n_row);
	buf_init(&s->line, SIZE_MAX / 2);
	return s;
}

static enum row_verdict verdict_of(const struct scored_job *job)
{
	static const enum row_verdict unscored[] = {[SCORE_FILTERED] = ROW_FILTERED,
						    [SCORE_INVALID] = ROW_NOT_VALID,
						    [SCORE_UNFINISHED] = ROW_UNFINISHED};

	if (job->state != SCORE_FINISHED)
		return unscored[job->state];
	if (!job->judged.is_released)
		return ROW_REVIEW;
	if (!job->judged.is_scored)
		return ROW_RELEASED;
	return job->judged.is_right ? ROW_RIGHT : ROW_WRONG;
}

/* ---- the input's values ---- */

/* A job message has a column for each of its variables. */
static void add_values(struct sheet *s, struct arena *a, const struct json *object,
		       struct str *cell)
{
	const struct json *value;
	struct str key;

	for (size_t i = 0; json_member(object, i, &key, &value); i++) {
		const struct str *column = str_row(key, s->input, s->n_input);

		if (str_is(key, "variables") && json_kind(value) == JSON_OBJECT)
			add_values(s, a, value, cell);
		else if (!column && !cell && s->n_input < INPUT_COLUMNS_MAX)
			s->input[s->n_input++] = arena_str(s->e->ctx->a, key);
		else if (column && cell && json_kind(value) != JSON_NULL)
			cell[column - s->input] = json_kind(value) == JSON_STRING
							  ? arena_str(a, json_str(value))
							  : json_text(a, value);
	}
}

/* Fills in @cell or, if that is NULL, adds the row's keys to the columns. */
static void read_values(struct sheet *s, struct arena *a, const struct eval_row *row,
			struct str *cell)
{
	struct json *whole = row_object(s->e, row), *rest = nullptr;

	if (whole && json_read_exact(labels_remove(s->e, a, whole), &rest, nullptr) == JSON_OK)
		add_values(s, a, rest, cell);
	json_free(rest);
	json_free(whole);
}

void sheet_note(struct sheet *s, const struct eval_row *row, const struct scored_row *scored)
{
	struct arena *a = arena_new();
	enum row_verdict worst = ROW_FILTERED;

	read_values(s, a, row, nullptr);
	for (int i = 0; i < s->e->options->n_profile; i++)
		worst = MIN(worst, verdict_of(&scored->job[i]));
	s->worst[s->n_noted++] = (uint8_t)worst;
	arena_free(a);
}

/* ---- a line ---- */

static void put(struct sheet *s, struct str cell)
{
	csv_put_cell(&s->line, cell, false);
}

static void put_heading(struct sheet *s, struct arena *a, int profile, const char *what)
{
	put(s, arena_printf(a, "%s: %s", s->e->profile[profile]->name.p, what));
}

static void put_header(struct sheet *s, struct arena *a)
{
	const struct file_eval_options *o = s->e->options;

	buf_puts(&s->line, UTF8_BOM "row");
	for (int i = 0; i < s->n_input; i++)
		put(s, s->input[i]);
	for (const struct expect *x = o->expect; x < o->expect + o->n_expect; x++) {
		put(s, arena_printf(a, "expected %s", x->path.p));
		for (int i = 0; i < o->n_profile; i++)
			put_heading(s, a, i, x->path.p);
	}
	for (int i = 0; i < o->n_profile; i++) {
		put_heading(s, a, i, "verdict");
		put_heading(s, a, i, "broken by");
		put_heading(s, a, i, "what is wrong");
		put_heading(s, a, i, "stop reason");
		for (int k = 0; k < o->criteria.n; k++) {
			const char *name = o->criteria.item[k].name.p;

			put_heading(s, a, i, arena_printf(a, "meets %s", name).p);
			put_heading(s, a, i, arena_printf(a, "judge on %s", name).p);
		}
		put_heading(s, a, i, "final draft");
	}
}

/* The judge sees only the first and the final draft, so for a criterion the step is not known. */
static struct str breaking_step(struct sheet *s, struct arena *a, const struct scored_job *job)
{
	const struct criterion_verdict *const *verdict = job->verdict;

	for (int i = FINAL_STAGE; i > 0 && !job->stage[i].is_right; i--)
		if (job->stage[stage_before(i)].is_right && i != STAGE_CRITIQUE)
			return stage_name(a, i);
	for (int i = 0;
	     verdict[FIRST_DRAFT] && verdict[FINAL_DRAFT] && i < s->e->options->criteria.n; i++)
		if (verdict[FIRST_DRAFT][i].is_met && !verdict[FINAL_DRAFT][i].is_met)
			return STR_OF("repairs or refinements");
	return str_c(nullptr);
}

static struct str what_is_wrong(struct sheet *s, struct arena *a, const struct scored_job *job)
{
	const struct criteria *criteria = &s->e->options->criteria;
	struct str list = STR("");

	for (int i = criteria->n - 1; i >= 0 && job->verdict[FINAL_DRAFT]; i--)
		if (!job->verdict[FINAL_DRAFT][i].is_met)
			list = arena_printf(a, "%s%s%s", criteria->item[i].name.p,
					    list.n ? ", " : "", list.p);
	for (const struct mismatch *m = job->mismatches; m; m = m->next) /* the last comes first */
		list = arena_printf(a, "%.*s%s%s", STR_ARG(m->path), list.n ? ", " : "", list.p);
	return list;
}

static struct str readable(struct arena *a, const struct profile *profile,
			   const struct json_node *output)
{
	struct buf text = BUF(SIZE_MAX / 2);

	if (!output || profile->schema)
		return output ? output->json : str_c(nullptr);
	JSON_FOR_CHILDREN(field, output) {
		buf_puts(&text, text.n ? "\n\n" : "");
		buf_str(&text, field->text);
	}
	return arena_take(a, &text);
}

static void put_job(struct sheet *s, struct arena *a, const struct row_job *own,
		    const struct scored_job *job)
{
	const struct criterion_verdict *verdict = job->verdict[FINAL_DRAFT];

	put(s, str_c(verdict_names[verdict_of(job)]));
	put(s, breaking_step(s, a, job));
	put(s, own->state == JOB_INVALID ? line_file_get(&s->e->spool, a, own->message)
					 : what_is_wrong(s, a, job));
	put(s, str_c(job->state == SCORE_FINISHED ? stop_reason_names[job->stop_reason] : nullptr));
	for (int i = 0; i < s->e->options->criteria.n; i++) {
		put(s, str_c(!verdict ? "" : verdict[i].is_met ? "yes" : "no"));
		put(s, verdict ? verdict[i].reason : str_c(nullptr));
	}
	put(s, readable(a, own->profile, job->output));
}

static void put_row(struct sheet *s, struct arena *a, const struct eval_row *row)
{
	const struct file_eval_options *o = s->e->options;
	const struct scored_row *scored = score_row(s->e, a, row);
	struct str *cell = arena_array(a, struct str, s->n_input);

	read_values(s, a, row, cell);
	buf_int(&s->line, row->no);
	for (int i = 0; i < s->n_input; i++)
		put(s, cell[i]);
	for (int k = 0; k < o->n_expect; k++) {
		put(s, scored->label[k] ? scored->label[k]->text : str_c(nullptr));
		for (int i = 0; i < o->n_profile; i++)
			put(s, scored->job[i].value ? scored->job[i].value[k] : str_c(nullptr));
	}
	for (int i = 0; i < o->n_profile; i++)
		put_job(s, a, &row->job[i], &scored->job[i]);
}

/* Without a row, it writes the header. */
static void write_line(struct sheet *s, const struct eval_row *row, FILE *file)
{
	struct arena *a = arena_new();

	if (row)
		put_row(s, a, row);
	else
		put_header(s, a);
	buf_puts(&s->line, "\r\n");
	fwrite(s->line.p, 1, s->line.n, file);
	buf_clear(&s->line);
	arena_free(a);
}

bool sheet_write(struct sheet *s)
{
	struct eval *e = s->e;
	FILE *file = fopen(e->options->out_path, "we");

	if (file)
		write_line(s, nullptr, file);
	for (enum row_verdict worst = ROW_WRONG; file && worst <= ROW_FILTERED; worst++)
		for (int64_t i = 0; i < e->n_row; i++)
			if (s->worst[i] == worst)
				write_line(s, e->row[i], file);
	buf_release(&s->line);

	const bool has_failed = !file || ferror(file);

	if (file && fclose(file) == 0 && !has_failed)
		return true;
	context_error(e->ctx, arena_printf(e->ctx->a, "%s: the sheet is incomplete: %s",
					   e->options->out_path, strerror(errno))
				      .p);
	return false;
}
