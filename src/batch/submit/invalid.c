/*
 * batch/submit/invalid.c - has the batch remember its invalid and filtered rows, each with its id
 * and the hash of its data subject, for searches and `export --missing`.
 *
 * The text of an error may quote a value, so only its codes and its column are kept. A later input
 * for the same batch takes a row off the list if it has the row's id. For a row without an id, that
 * input must have the same file name or be complete.
 */
#include "invalid.h"

#include "core/job/variables.h"
#include "list.h"
#include "lookup.h"

enum { STORED_AT_ONCE = 5000 };

struct invalid_row {
	int file;
	int64_t row_no;
	const char *reason;
	struct str code, column, subject;
	const struct item *id; /* may be NULL */
	struct invalid_row *next;
};

struct invalid_rows {
	struct items *items;
	struct counts *counts;
	struct invalid_row *last; /* the list begins with it */
};

struct invalid_rows *invalid_new(struct items *items, struct counts *counts)
{
	struct invalid_rows *all = arena_alloc(items->run->arena, sizeof(*all));

	*all = (struct invalid_rows){.items = items, .counts = counts};
	return all;
}

/* Finds whom a row is about, although it is no job. An address can stand in for a data subject. */
static void find_person(struct run *run, struct arena *a, struct str message,
			struct invalid_row *row, struct item *listed)
{
	const struct profile *profile = row->id ? row->id->row.profile : run->profile;
	struct job job;
	const enum dead_reason unused =
		job_read(a, &(struct record){.value = message}, &job, nullptr);

	(void)unused;
	variables_select(a, &job, profile);
	row->subject = job.data_subject.p
			       ? arena_str(run->arena, job.data_subject)
			       : lookup_variable(run->arena, profile, &job, VARIABLE_EMAIL);
	if (run->options->has_preview)
		listed->row.name = lookup_variable(run->arena, profile, &job, VARIABLE_NAME).p;
}

void invalid_add(struct invalid_rows *all, struct arena *a, const struct jobfile_line *line,
		 struct item *id, const char *reason, const struct err *why)
{
	struct run *run = all->items->run;
	struct invalid_row *row = arena_alloc(run->arena, sizeof(*row));
	struct item own = {.row.row_no = line->row_no, .row.id = id ? id->row.id : nullptr};
	struct item *listed =
		id && id->row.row_no == line->row_no && id->row.kind != KIND_valid ? id : &own;
	const bool is_filtered = strcmp(reason, "filtered") == 0;
	bool is_variable;
	const struct str place = lookup_place(why, &is_variable);
	const struct binding *b = lookup_binding(line->input, place, is_variable);
	/* A member that the job should not have is named by the input, and may be a value. */
	const bool is_named = place.n && strcmp(reason, dead_names[DEAD_unknown_field]) != 0;

	*row = (struct invalid_row){line->file, line->row_no, reason, .id = id, .next = all->last};
	if (*why->code)
		row->code = arena_str(run->arena, str_c(why->code));
	if (is_named)
		row->column = arena_str(run->arena, b ? b->from : place);
	all->last = row;
	if (line->content.p || line->text.p)
		find_person(run, a, line->content.p ? line->content : line->text, row, listed);
	if (id && id->row.kind != KIND_valid)
		id->row.person = row->subject.p;
	listed->row.detail =
		is_filtered ? row->column.p : arena_str(run->arena, str_c(why->text)).p;
	counts_add(all->counts, is_filtered ? TALLY_filtered : TALLY_invalid, listed);
}

void invalid_note_hidden(struct run *run, struct arena *a, const struct jobfile_line *line,
			 struct item *id)
{
	struct invalid_row row = {.id = id};

	if (!id || id->row.kind != KIND_hidden || !line->content.p)
		return;
	find_person(run, a, line->content, &row, id);
	id->row.person = row.subject.p;
}

static struct str base_name(const struct run *run, int file)
{
	const char *path = run_file_name(run, file), *slash = strrchr(path, '/');

	return str_c(slash ? slash + 1 : path);
}

static void put_row(struct json_out *o, const struct items *items, const struct invalid_row *row)
{
	const struct item *id = row->id ? items_find(items, row->id->row.first_key) : nullptr;

	if (id && id->row.kind == KIND_valid && strcmp(row->reason, "filtered") == 0)
		return; /* another row speaks for the id */
	json_open(o, nullptr, '{');
	json_put_str(o, "file", base_name(items->run, row->file));
	json_put_int(o, "row_no", row->row_no);
	json_put_str(o, "reason", str_c(row->reason));
	json_put_optional(o, "code", row->code);
	json_put_optional(o, "column_name", row->column);
	json_put_optional(o, "id", str_c(id ? row->id->row.id : nullptr));
	if (id)
		list_put_key(o, "first_key", item_key(id));
	if (!id || id->plan.job_state != JOB_erased)
		json_put_optional(o, "subject_sha", row->subject);
	json_close(o, '}');
}

/* Returns NULL if the input is complete, and so corrects the rows of all files. */
static const char *list_files(struct run *run)
{
	struct json_out *files = list_new(run, '[');

	for (int i = 0; i < run->options->n_file; i++)
		json_put_str(files, nullptr, base_name(run, i));
	return run->options->absence == ABSENCE_KEEPS ? list_end(files) : nullptr;
}

void invalid_store(const struct invalid_rows *all)
{
	struct run *run = all->items->run;
	const char *batch = run->options->batch, *files = list_files(run);
	const bool has_old = pg_n(context_rows(run->ctx, SQL(submit_has_invalid), batch));
	const struct invalid_row *row = all->last;
	const struct item *item = has_old ? all->items->first : nullptr;

	do {
		struct json_out *rows = list_new(run, '['), *corrected = list_new(run, '[');

		for (int n = 0; row && n < STORED_AT_ONCE; n++, row = row->next)
			put_row(rows, all->items, row);
		for (int n = 0; item && n < STORED_AT_ONCE; n++, item = item->next)
			if (item->row.kind != KIND_absent)
				list_put_key(corrected, nullptr, item_key(item));
		context_execute(run->ctx, SQL(submit_store_invalid), batch, list_end(rows),
				list_end(corrected), files);
		buf_release(rows->buf);
		buf_release(corrected->buf);
		files = "[]";
	} while (row || item);
}
