/*
 * mailing/submit/invalid.c - has the batch remember its invalid and filtered rows, each with its id
 * and the hash of its data subject, for searches and `export --missing`.
 *
 * The text of an error may quote a value, so only its codes and its column are kept. A later input
 * for the same batch takes a row off the list if it has the row's id. For a row without an id, that
 * input must have the same file name or be complete.
 */
#include "submit.h"

#include "core/job/variables.h"

enum { ROWS_AT_ONCE = 5000, LIST_BYTES_MAX = 512 << 20 };

struct invalid_row {
	int file;
	int64_t row_no;
	const char *reason;
	struct str code, column, subject;
	const struct item *id; /* may be NULL */
	struct invalid_row *next;
};

/* Finds whom a row is about, although it is no job. An address can stand in for a data subject. */
static void find_person(struct submit *s, struct arena *a, struct str message,
			struct invalid_row *row, struct item *listed)
{
	const struct profile *profile = row->id ? row->id->profile : s->config->profile;
	struct job job;
	const enum dead_reason unused = job_read(a, &(struct record){.value = message}, &job, NULL);

	(void)unused;
	variables_select(a, &job, profile);
	row->subject = job.data_subject.p ? arena_str(s->arena, job.data_subject)
					  : submit_variable(s, profile, &job, VARIABLE_EMAIL);
	if (s->config->preview)
		listed->name = submit_variable(s, profile, &job, VARIABLE_NAME).p;
}

void invalid_add(struct submit *s, struct arena *a, const struct jobfile_line *line,
		 struct item *id, const char *reason, const struct err *why)
{
	struct invalid_row *row = arena_alloc(s->arena, sizeof(*row));
	struct item own = {.row_no = line->row_no, .id = id ? id->id : NULL};
	struct item *listed =
		id && id->row_no == line->row_no && id->kind != KIND_valid ? id : &own;
	const bool is_filtered = strcmp(reason, "filtered") == 0;
	bool is_variable;
	const struct str place = submit_place(why, &is_variable);
	const struct binding *b = submit_binding(line->input, place, is_variable);
	/* A member that the job should not have is named by the input, and may be a value. */
	const bool is_named = place.n && strcmp(reason, dead_names[DEAD_unknown_field]) != 0;

	*row = (struct invalid_row){line->file, line->row_no, reason, .id = id,
				    .next = s->invalid_rows};
	if (*why->code)
		row->code = arena_str(s->arena, str_c(why->code));
	if (is_named)
		row->column = arena_str(s->arena, b ? b->from : place);
	s->invalid_rows = row;
	if (line->content.p || line->text.p)
		find_person(s, a, line->content.p ? line->content : line->text, row, listed);
	if (id && id->kind != KIND_valid)
		id->person = row->subject.p;
	listed->detail = is_filtered ? row->column.p : arena_str(s->arena, str_c(why->text)).p;
	tally_add(s, is_filtered ? TALLY_filtered : TALLY_invalid, listed);
}

static struct str base_name(const struct submit *s, int file)
{
	const char *path = submit_file_name(s, file), *slash = strrchr(path, '/');

	return str_c(slash ? slash + 1 : path);
}

/* What is left to store. put_rows() and put_corrected() each take the next ROWS_AT_ONCE. */
struct rest {
	const struct submit *submit;
	const struct invalid_row *row;
	const struct item *item;
};

static void put_rows(struct rest *r, struct json_out *o)
{
	for (int n = 0; r->row && n < ROWS_AT_ONCE; n++, r->row = r->row->next) {
		const struct invalid_row *row = r->row;
		const struct item *id = row->id ? rows_find(r->submit, row->id->first_key) : NULL;

		if (id && id->kind == KIND_valid && strcmp(row->reason, "filtered") == 0)
			continue; /* another row speaks for the id */
		json_open(o, NULL, '{');
		json_put_str(o, "file", base_name(r->submit, row->file));
		json_put_int(o, "row_no", row->row_no);
		json_put_str(o, "reason", str_c(row->reason));
		json_put_optional(o, "code", row->code);
		json_put_optional(o, "column_name", row->column);
		json_put_optional(o, "id", str_c(id ? row->id->id : NULL));
		if (id)
			rows_put_key(o, "first_key", item_key(id));
		if (!id || id->job_state != JOB_erased)
			json_put_optional(o, "subject_sha", row->subject);
		json_close(o, '}');
	}
}

static void put_corrected(struct rest *r, struct json_out *o)
{
	for (int n = 0; r->item && n < ROWS_AT_ONCE; n++, r->item = r->item->next)
		if (r->item->kind != KIND_absent)
			rows_put_key(o, NULL, item_key(r->item));
}

static void put_files(struct rest *r, struct json_out *o)
{
	for (int i = 0; i < r->submit->config->n_file; i++)
		json_put_str(o, NULL, base_name(r->submit, i));
}

static const char *list_of(struct arena *a, struct rest *r,
			   void (*put)(struct rest *, struct json_out *))
{
	struct buf list = BUF(LIST_BYTES_MAX);
	struct json_out o = {.buf = &list};

	json_open(&o, NULL, '[');
	put(r, &o);
	json_close(&o, ']');
	return arena_take(a, &list).p;
}

void invalid_store(struct submit *s)
{
	const char *batch = s->config->defaults.batch.p;
	const bool has_old = pg_n(context_rows(s->ctx, SQL(submit_has_invalid), batch));
	struct rest r = {s, s->invalid_rows, has_old ? s->first : NULL};
	const char *files = s->config->is_complete ? NULL : list_of(s->arena, &r, put_files);

	do {
		struct arena *a = arena_new();

		context_execute(s->ctx, SQL(submit_store_invalid), batch, list_of(a, &r, put_rows),
				list_of(a, &r, put_corrected), files);
		files = "[]";
		arena_free(a);
	} while (r.row || r.item);
}
