/*
 * cmd/submit/invalid.c - has the batch remember its invalid rows, for `export --missing`.
 *
 * The text of an error may quote a value, so only its codes and its column are kept. A later input
 * for the same batch takes a row off the list if it has the row's id. For a row without an id, that
 * input must have the same file name or be complete.
 */
#include "submit.h"

enum { LIST_BYTES_MAX = 512 << 20 };

struct invalid_row {
	int file;
	int64_t row_no;
	const char *reason;
	struct str code, column;
	const struct item *id; /* may be NULL */
	struct invalid_row *next;
};

void invalid_add(struct submit *s, const struct jobfile_line *line, const struct item *id,
		 const char *reason, const struct err *why)
{
	struct invalid_row *row = arena_alloc(s->arena, sizeof(*row));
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
}

static struct str base_name(const struct submit *s, int file)
{
	const char *path = submit_file_name(s, file), *slash = strrchr(path, '/');

	return str_c(slash ? slash + 1 : path);
}

static void put_rows(const struct submit *s, struct json_out *o)
{
	for (const struct invalid_row *row = s->invalid_rows; row; row = row->next) {
		json_open(o, NULL, '{');
		json_put_str(o, "file", base_name(s, row->file));
		json_put_int(o, "row_no", row->row_no);
		json_put_str(o, "reason", str_c(row->reason));
		json_put_optional(o, "code", row->code);
		json_put_optional(o, "column_name", row->column);
		if (row->id)
			rows_put_key(o, "first_key", row->id->first_key);
		json_close(o, '}');
	}
}

static void put_corrected(const struct submit *s, struct json_out *o)
{
	const struct pg_rows *keys =
		command_rows(s->cmd, SQL(submit_invalid_keys), s->config->defaults.batch.p);
	uint8_t key[UUID_BYTES];

	for (int i = 0; i < pg_n(keys); i++) {
		const struct item *item =
			hex_read(pg_text(keys, i, 0), key, UUID_BYTES) ? rows_find(s, key) : NULL;

		if (item && item->kind != KIND_absent)
			rows_put_key(o, NULL, key);
	}
}

static void put_files(const struct submit *s, struct json_out *o)
{
	for (int i = 0; i < s->config->n_file; i++)
		json_put_str(o, NULL, base_name(s, i));
}

static const char *list_of(const struct submit *s,
			   void (*put)(const struct submit *, struct json_out *))
{
	struct buf list = BUF(LIST_BYTES_MAX);
	struct json_out o = {.buf = &list};

	json_open(&o, NULL, '[');
	put(s, &o);
	json_close(&o, ']');
	return arena_take(s->arena, &list).p;
}

void invalid_store(struct submit *s)
{
	command_execute(s->cmd, SQL(submit_store_invalid), s->config->defaults.batch.p,
			list_of(s, put_rows), list_of(s, put_corrected),
			s->config->is_complete ? NULL : list_of(s, put_files));
}
