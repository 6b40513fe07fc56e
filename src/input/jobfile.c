/*
 * input/jobfile.c - reads one file after the other, and turns their rows into jobs.
 */
#include "input/jobfile.h"

#include "base/core/memory.h"
#include "columns.h"
#include "groups.h"

struct jobfile {
	const char *const *path;
	int n_path;
	const struct profile *profile;
	struct arena *arena;
	struct arena *line_arena; /* for the line that was returned last */
	struct rowfile_options options;
	struct input grouped;  /* what the groups read */
	struct groups *groups; /* NULL unless the profile groups its rows */

	int file;	      /* an index of `path`; n_path after the last */
	struct rowfile *rows; /* of that file, or NULL if it is not open yet */
	struct input csv;     /* what its rows are read with, if it is CSV */
	bool is_refused;      /* because of its header */
	int64_t done_bytes;   /* of the files before it */
};

struct jobfile *jobfile_open(const char *const *path, int n_path, enum row_format format,
			     const struct profile *profile)
{
	struct jobfile *j = mem_new(struct jobfile);

	*j = (struct jobfile){path, n_path, profile, .arena = arena_new(),
			      .line_arena = arena_new()};
	j->options = columns_options(j->arena, profile, format);
	if (profile && profile->input && profile->input->group_rows) {
		j->grouped = input_with_variables(j->arena, profile->input, profile);
		j->groups = groups_new(&j->grouped, path);
	}
	return j;
}

void jobfile_close(struct jobfile *j)
{
	rowfile_close(j->rows);
	groups_free(j->groups);
	arena_free(j->line_arena);
	arena_free(j->arena);
	free(j);
}

/* In the functions below, JOBFILE_END means that there is nothing to report. */

static enum jobfile_result refuse(struct jobfile *j, struct jobfile_line *line)
{
	if (j->groups)
		groups_give_up(j->groups);
	line->error = "refused";
	err_at(&line->why, "the whole file is rejected: ");
	return JOBFILE_REFUSED;
}

static enum jobfile_result open_file(struct jobfile *j, struct jobfile_line *line)
{
	j->rows = rowfile_open(j->path[j->file], &j->options);
	const struct layout *layout = rowfile_layout(j->rows);

	if (!layout->n_column)
		return JOBFILE_END;
	if (columns_of_header(j->arena, j->profile, layout, &j->csv, &line->why) != ST_OK) {
		j->is_refused = true;
		line->row_no = layout->header_no;
		return refuse(j, line);
	}
	const struct str note = columns_describe(j->line_arena, j->profile, layout, &j->csv);

	line->title_rows = layout->has_title ? layout->header_no - 1 : 0;
	return note.n ? ERR_SET(&line->why, JOBFILE_NOTE, "%s", note.p) : JOBFILE_END;
}

static void close_file(struct jobfile *j)
{
	j->done_bytes += rowfile_bytes(j->rows);
	rowfile_close(j->rows);
	j->rows = NULL;
	j->is_refused = false;
	j->file++;
}

/* Returns how an object is read, or NULL if it is a job message. */
static const struct input *input_of_object(struct jobfile *j, const struct json *object)
{
	if (json_kind(object) != JSON_OBJECT)
		return NULL;
	struct input *input = arena_alloc(j->line_arena, sizeof(*input));

	*input = columns_of_object(j->line_arena, j->profile, object);
	return input_is_message(input, object) ? NULL : input;
}

static enum jobfile_result job_of_object(struct jobfile *j, const struct json *object,
					 struct jobfile_line *line)
{
	enum dead_reason reason = DEAD_out_of_range;

	if (columns_check_row(j->profile, line->input, object, &line->why) == ST_OK)
		reason = input_job(j->line_arena, line->input,
				   &(struct input_row){object, line->row_no}, 1, &line->text,
				   &line->why);
	if (reason == DEAD_NONE)
		return JOBFILE_JOB;
	line->error = dead_names[reason];
	return JOBFILE_INVALID;
}

/* A line that is not JSON is returned as a message too, because its reader explains the error. */
static enum jobfile_result job_of_row(struct jobfile *j, const struct file_row *row,
				      struct jobfile_line *line)
{
	const bool is_csv = rowfile_layout(j->rows)->format == FORMAT_CSV;
	enum jobfile_result result = JOBFILE_JOB;
	struct json *object = NULL;

	line->text = row->text;
	if (!is_csv && !(j->profile && profile_describes_input(j->profile)))
		return result;
	if (json_read_exact(row->text, &object, NULL) != JSON_OK && j->groups)
		groups_give_up(j->groups);
	line->input = is_csv && object ? &j->csv : input_of_object(j, object);
	if (line->input && j->groups) {
		groups_add(j->groups, j->file, row, object);
		result = JOBFILE_END;
	} else if (line->input) {
		result = job_of_object(j, object, line);
	}
	json_free(object);
	return result;
}

static enum jobfile_result read_row(struct jobfile *j, struct jobfile_line *line)
{
	struct file_row row;
	const enum row_result got = j->is_refused ? ROW_END : rowfile_next(j->rows, &row);

	if (got == ROW_END) {
		close_file(j);
		return JOBFILE_END;
	}
	line->row_no = row.no;
	line->n_rows = got == ROW_READ || got == ROW_INVALID;
	if (got == ROW_READ)
		return job_of_row(j, &row, line);
	line->error = row.error;
	line->why = row.why;
	if (got == ROW_REFUSED)
		return refuse(j, line);
	if (j->groups && got == ROW_INVALID && row.text.p)
		groups_add_unreadable(j->groups, j->file, &row);
	else if (j->groups)
		groups_give_up(j->groups);
	return got == ROW_INVALID ? JOBFILE_INVALID : JOBFILE_IO_ERROR;
}

enum jobfile_result jobfile_next(struct jobfile *j, struct jobfile_line *out)
{
	for (;;) {
		arena_free(j->line_arena);
		j->line_arena = arena_new();
		*out = (struct jobfile_line){0};
		if (j->file == j->n_path)
			return j->groups ? groups_next(j->groups, j->line_arena, out) : JOBFILE_END;
		out->file = j->file;

		const enum jobfile_result result = j->rows ? read_row(j, out) : open_file(j, out);

		if (result != JOBFILE_END)
			return result;
	}
}

int64_t jobfile_bytes(const struct jobfile *j)
{
	return j->done_bytes + (j->rows ? rowfile_bytes(j->rows) : 0);
}
