/*
 * batch/files/jobfile.c - reads one file after the other, and turns their rows into jobs.
 */
#include "batch/files/jobfile.h"

#include "base/core/array.h"
#include "base/core/memory.h"
#include "base/os/clock.h"
#include "columns.h"
#include "core/check/value.h"
#include "groups.h"
#include "mapping/filter.h"
#include "repeats.h"
#include "shown_dates.h"

struct jobfile {
	const char *const *path;
	int n_path;
	const struct profile *profile;
	const struct profiles *profiles; /* NULL if messages are not validated */
	struct job_defaults defaults;
	struct arena *arena;
	struct arena *line_arena; /* for the line that was returned last */
	struct rowfile_options options;
	bool is_endless;
	const struct withholding *withholding;
	struct input grouped;  /* what the groups read */
	struct groups *groups; /* NULL unless the profile groups its rows */
	struct filter_drops drops;
	int64_t n_filtered;
	struct digest *digest;	       /* see jobfile_sha(); NULL unless the profile sends emails */
	struct format_survey *formats; /* one for each file */
	struct shown_dates shown_dates; /* of the last row, or of all if they are grouped */
	struct profile dated; /* what `profile` points to if it has an input; see filter_on_day() */

	int file;	       /* an index of `path`; n_path after the last */
	struct rowfile *rows;  /* of that file, or NULL if it is not open yet */
	struct input csv;      /* what its rows are read with, if it is CSV */
	bool is_refused;       /* because of its header */
	bool has_id, lacks_id; /* some of its rows, if it is JSON */
	bool may_need_marks;   /* find_marks() can still run for it */
	int64_t done_bytes;    /* of the files before it */
	bool is_partial;       /* see jobfile_is_whole() */

	struct str sources_note; /* the first of input_sources_note() */
	bool has_noted_sources;
};

static struct str day_of(struct arena *a, const struct jobfile_options *options)
{
	if (options->day.p)
		return options->day;
	if (options->defaults.today.p)
		return options->defaults.today;
	return job_day(a, clock_unix_ms(), profiles_settings(options->profiles)->time_zone);
}

struct jobfile *jobfile_open(const struct jobfile_options *options)
{
	const struct profile *profile = options->profile;
	struct jobfile *j = mem_new(struct jobfile);

	*j = (struct jobfile){.path = options->path,
			      .n_path = options->n_path,
			      .profile = profile,
			      .profiles = options->is_unbound ? nullptr : options->profiles,
			      .defaults = options->defaults,
			      .is_endless = options->is_endless,
			      .withholding = options->withholding,
			      .digest = profile && profile->send ? digest_begin("draftmill/input/1")
								 : nullptr,
			      .arena = arena_new(),
			      .line_arena = arena_new()};
	if (profile && profile->input) {
		j->dated = *profile;
		j->dated.input = filter_on_day(j->arena, profile->input, day_of(j->arena, options));
		j->profile = profile = &j->dated;
	}
	j->options = columns_options(j->arena, profile, options->format);
	j->options.first_pass = options->first_pass;
	if (options->answers.sheet)
		j->options.sheet = str_c(options->answers.sheet);
	if (j->options.hidden_rows == HIDDEN_ROWS_UNSTATED)
		j->options.hidden_rows = options->answers.hidden_rows;
	j->formats = arena_array(j->arena, struct format_survey, j->n_path);
	for (int i = 0; i < j->n_path; i++)
		j->formats[i] = (struct format_survey){.arena = j->arena, .profile = profile};
	if (profile && profile->input && profile->input->group_rows) {
		j->grouped = input_with_variables(j->arena, profile->input, profile);
		j->groups = groups_new(&j->grouped, j->path, &j->drops, j->formats);
	}
	return j;
}

void jobfile_close(struct jobfile *j)
{
	jobfile_sha(j, (uint8_t[SHA_BYTES]){0}); /* That frees the digest. */
	rowfile_close(j->rows);
	groups_free(j->groups);
	shown_dates_clear(&j->shown_dates);
	arena_free(j->line_arena);
	arena_free(j->arena);
	free(j);
}

/* In the functions below, JOBFILE_END means that there is nothing to report. */

static enum jobfile_result refuse(struct jobfile *j, struct jobfile_line *line)
{
	if (j->groups)
		groups_give_up(j->groups);
	line->layout = rowfile_layout(j->rows);
	line->error = "refused";
	err_at(&line->why, "the whole file is rejected: ");
	return JOBFILE_REFUSED;
}

static bool has_header(const struct jobfile *j)
{
	return rowfile_layout(j->rows)->n_column > 0;
}

static bool may_be_row(const struct jobfile *j)
{
	return has_header(j) || (j->profile && profile_describes_input(j->profile));
}

/* Returns how an object is read, or NULL if it is a job message. */
static const struct input *input_of_object(struct jobfile *j, struct arena *a,
					   const struct json *object)
{
	if (json_kind(object) != JSON_OBJECT)
		return nullptr;
	if (has_header(j))
		return &j->csv;
	struct input *input = arena_alloc(a, sizeof(*input));

	*input = columns_of_object(a, j->profile, object);
	return input_is_message(input, object) ? nullptr : input;
}

/* JSON has no header, and omits empty values. So a column is missing if no row has it, which must
 * be known before the first row passes a condition such as `none_of`. */
static enum status find_filter_columns(struct jobfile *j, struct err *err)
{
	const struct input *input = j->profile ? j->profile->input : nullptr;
	bool is_found[FILTER_CONDITIONS_MAX] = {false}, has_row = false;
	int missing = 0;
	struct file_row row;
	enum row_result got;

	if (!input || !input->n_filter)
		return ST_OK;
	while (missing < input->n_filter && (got = rowfile_next(j->rows, &row)) != ROW_END) {
		struct arena *a = arena_new();
		struct json *object = nullptr;

		if (got == ROW_READ && json_read_exact(row.text, &object, nullptr) == JSON_OK &&
		    input_of_object(j, a, object)) {
			has_row = true;
			for (int i = missing; i < input->n_filter; i++)
				is_found[i] |= filter_finds_column(&input->filter[i], object);
		}
		while (missing < input->n_filter && is_found[missing])
			missing++;
		json_free(object);
		arena_free(a);
	}
	rowfile_rewind(j->rows);
	if (missing == input->n_filter || !has_row)
		return ST_OK;
	(void)err_set(err, ST_INVALID,
		      "no row has this column; correct input.filter in the profile, or export the "
		      "column even where it is null");
	err_in(err, "%s", input->filter[missing].column.p);
	err_set_code(err, "missing_column");
	return ST_INVALID;
}

/* Whether "€1.789" or "03/04/2027" is ambiguous also depends on the rows below it. So the first row
 * with such a cell has the whole file surveyed, and is then read again. */
static enum row_result find_marks(struct jobfile *j, struct file_row *row)
{
	const int64_t row_no = row->no;
	enum row_result got;

	j->may_need_marks = false;
	rowfile_rewind(j->rows);
	while ((got = rowfile_next(j->rows, row)) != ROW_END) {
		struct arena *a = arena_new();
		struct json *object = nullptr;

		if (got == ROW_READ && json_read_exact(row->text, &object, nullptr) == JSON_OK)
			format_survey_add_marks(
				&j->formats[j->file], a,
				may_be_row(j) ? input_of_object(j, a, object) : nullptr, object);
		json_free(object);
		arena_free(a);
	}
	format_survey_end_marks(&j->formats[j->file]);
	rowfile_rewind(j->rows);
	do
		got = rowfile_next(j->rows, row);
	while ((got == ROW_READ || got == ROW_INVALID) && row->no < row_no);
	return got;
}

/* Returns the header that the profile may see. */
static const struct layout *visible_layout(struct jobfile *j)
{
	const struct layout *whole = rowfile_layout(j->rows);

	if (!j->withholding)
		return whole;
	struct layout *visible = arena_alloc(j->arena, sizeof(*visible));

	*visible = *whole;
	visible->column = arena_array(j->arena, struct csv_column, whole->n_column);
	visible->n_column = 0;
	for (int i = 0; i < whole->n_column; i++)
		if (!j->withholding->hides(j->withholding->owner, whole->column[i].name))
			visible->column[visible->n_column++] = whole->column[i];
	return visible;
}

/* The rows keep all their columns, but a workbook's cells are written as the profile reads them. */
static void copy_cell_uses(const struct layout *visible, const struct layout *whole)
{
	for (int i = 0, k = 0; i < whole->n_column && k < visible->n_column; i++)
		if (str_eq(whole->column[i].name, visible->column[k].name))
			whole->column[i].use = visible->column[k++].use;
}

static enum jobfile_result open_file(struct jobfile *j, struct jobfile_line *line)
{
	const bool needs_marks = format_survey_needs_marks(j->profile);

	j->options.is_reread |= needs_marks && !j->is_endless;
	j->rows = rowfile_open(j->path[j->file], &j->options);
	const struct layout *layout = visible_layout(j);

	if ((layout->n_column &&
	     columns_of_header(j->arena, j->profile, layout, &j->csv, &line->why) != ST_OK) ||
	    find_filter_columns(j, &line->why) != ST_OK) {
		j->is_refused = true;
		line->row_no = layout->header_no;
		return refuse(j, line);
	}
	j->may_need_marks = needs_marks && rowfile_can_rewind(j->rows);
	if (!layout->n_column)
		return JOBFILE_END;
	copy_cell_uses(layout, rowfile_layout(j->rows));
	if (j->groups)
		repeats_add_sources(j->arena, layout, &j->grouped);
	line->layout = layout;
	line->n_hidden = j->options.hidden_rows == HIDDEN_ROWS_SKIP ? layout->n_hidden : 0;
	const struct str note =
		columns_describe(j->line_arena, j->profile, layout, &j->csv, line->n_hidden);

	line->title_rows = layout->has_title ? layout->header_no - 1 : 0;
	return note.n ? ERR_SET(&line->why, JOBFILE_NOTE, "%s", note.p) : JOBFILE_END;
}

static void close_file(struct jobfile *j)
{
	j->done_bytes += rowfile_bytes(j->rows);
	j->is_partial |= !rowfile_is_whole(j->rows) || (j->lacks_id && !j->has_id);
	rowfile_close(j->rows);
	j->rows = nullptr;
	j->is_refused = j->has_id = j->lacks_id = false;
	j->file++;
}

static enum jobfile_result job_of_object(struct jobfile *j, const struct json *object,
					 bool is_hidden, struct jobfile_line *line)
{
	struct input_row row = {object, .no = line->row_no, .is_hidden = is_hidden,
				.date_orders = j->formats[j->file].date_orders};
	const enum filter_verdict verdict = filter_rows(j->line_arena, line->input, nullptr, &row,
							1, &j->drops, &line->findings, &line->why);
	enum dead_reason reason = DEAD_out_of_range;

	format_survey_add(&j->formats[j->file], j->line_arena, line->input, &row, 1);
	if (verdict == FILTER_KEEP &&
	    columns_check_row(j->profile, line->input, object, &line->why) == ST_OK &&
	    columns_check_digits(j->profile, line->input, object, &line->why) == ST_OK)
		reason = input_job(j->line_arena, line->input, &row, 1, &line->text, &line->why);
	if (reason == DEAD_NONE)
		return JOBFILE_JOB;
	if (verdict != FILTER_KEEP)
		line->text = str_c(nullptr);
	groups_identify(j->line_arena, &row, 1, line);
	if (verdict == FILTER_HIDDEN)
		return JOBFILE_HIDDEN;
	if (row.is_marked &&
	    columns_check_digits(j->profile, line->input, object, &(struct err){0}) == ST_OK)
		line->unmarked = line->content;
	line->error = verdict == FILTER_DROP ? "filtered" : dead_names[reason];
	return verdict == FILTER_DROP ? JOBFILE_FILTERED : JOBFILE_INVALID;
}

/* A line that is not JSON is returned as a message too, because its reader explains the error. */
static enum jobfile_result job_of_row(struct jobfile *j, const struct file_row *row,
				      struct jobfile_line *line)
{
	enum jobfile_result result = JOBFILE_JOB;
	struct json *object = nullptr;

	line->text = row->text;
	if (!may_be_row(j) && !format_survey_is_open(&j->formats[j->file]))
		return result;
	if (json_read_exact(row->text, &object, nullptr) != JSON_OK && j->groups)
		groups_give_up(j->groups);
	line->input = may_be_row(j) ? input_of_object(j, j->line_arena, object) : nullptr;
	if (!has_header(j) && object && !j->has_id) {
		j->has_id = !line->input || !input_member(line->input, "id") ||
			    input_identity(j->line_arena, line->input,
					   &(struct input_row){.object = object}, 1)
				    .p;
		j->lacks_id = !j->has_id;
	}
	if (line->input && !j->sources_note.p)
		j->sources_note =
			arena_str(j->arena, input_sources_note(j->line_arena, line->input, object));
	if (!j->groups)
		shown_dates_clear(&j->shown_dates);
	if (line->input)
		shown_dates_add(&j->shown_dates, line->input, row);
	if (line->input && j->groups) {
		groups_add(j->groups, j->file, row, object);
		result = JOBFILE_END;
	} else if (line->input) {
		line->unformatted_id = groups_unformatted_id(j->line_arena, line->input, row);
		result = job_of_object(j, object, row->is_hidden, line);
	} else {
		format_survey_add(&j->formats[j->file], j->line_arena, nullptr,
				  &(struct input_row){object, .no = row->no}, 1);
	}
	json_free(object);
	return result;
}

static void identify_unreadable(struct jobfile *j, const struct file_row *row,
				struct jobfile_line *line)
{
	const struct str reading[] = {row->text, row->shifted};
	int n = 0;

	for (size_t i = 0; i < ARRAY_LEN(reading) && reading[i].p; i++) {
		struct json *object = nullptr;

		if (json_read_exact(reading[i], &object, nullptr) == JSON_OK)
			line->identity[n] = input_identity(
				j->line_arena, &j->csv, &(struct input_row){.object = object}, 1);
		n += line->identity[n].p != nullptr;
		json_free(object);
	}
	if (n > 1 && str_eq(line->identity[0], line->identity[1]))
		line->identity[1] = str_c(nullptr);
	line->is_id_doubtful =
		line->identity[1].p &&
		!str_eq(input_member(&j->csv, "id")->from, rowfile_layout(j->rows)->column[0].name);
}

static enum jobfile_result note_totals(struct jobfile *j, struct jobfile_line *line)
{
	const struct layout *layout = rowfile_layout(j->rows);
	struct buf note = BUF(sizeof(line->why.text));

	line->footer_no = layout->footer_no;
	if (layout->n_summary) {
		line->summary_rows = arena_str(j->line_arena, layout->summary_rows);
		buf_printf(&note, "skipped the totals or averages in row%s %s",
			   layout->n_summary > 1 ? "s" : "", line->summary_rows.p);
	}
	if (layout->footer_no)
		buf_printf(&note, "%sskipped the total at the end, from row %lld on",
			   note.n ? "; " : "", (long long)layout->footer_no);
	const struct str text = arena_take(j->line_arena, &note);

	return text.n ? ERR_SET(&line->why, JOBFILE_NOTE, "%s", text.p) : JOBFILE_END;
}

static enum jobfile_result read_row(struct jobfile *j, struct jobfile_line *line)
{
	if (j->sources_note.p && !j->has_noted_sources) {
		j->has_noted_sources = true;
		return ERR_SET(&line->why, JOBFILE_NOTE, "%s", j->sources_note.p);
	}
	struct file_row row;
	enum row_result got = j->is_refused ? ROW_END : rowfile_next(j->rows, &row);

	if (got == ROW_READ && j->may_need_marks &&
	    (value_may_have_lone_point(row.text) || value_may_have_lone_comma(row.text) ||
	     value_may_need_date_order(row.text)))
		got = find_marks(j, &row);
	if (got == ROW_END) {
		const enum jobfile_result note = j->is_refused ? JOBFILE_END : note_totals(j, line);

		close_file(j);
		return note;
	}
	if (j->digest && (got == ROW_READ || got == ROW_INVALID))
		digest_bytes(j->digest, row.cells.p ? row.cells : row.text);
	if (row.follows_summary && j->groups)
		groups_interrupt(j->groups);
	line->row_no = row.no;
	line->n_rows = (got == ROW_READ || got == ROW_INVALID) && !row.is_hidden;
	if (got == ROW_READ && j->withholding)
		row.text = j->withholding->edit(j->withholding->owner, j->line_arena, &row);
	if (got == ROW_READ)
		return job_of_row(j, &row, line);
	if (got == ROW_INVALID && row.is_hidden)
		return JOBFILE_HIDDEN;
	line->error = row.error;
	line->why = row.why;
	if (got == ROW_REFUSED)
		return refuse(j, line);
	if (got == ROW_INVALID && row.text.p)
		identify_unreadable(j, &row, line);
	if (j->groups && got == ROW_INVALID && row.text.p)
		groups_add_unreadable(j->groups, j->file, &row);
	else if (j->groups)
		groups_give_up(j->groups);
	return got == ROW_INVALID ? JOBFILE_INVALID : JOBFILE_IO_ERROR;
}

/* Adds what only the file shows about the values of a message. */
static struct str with_file_facts(struct jobfile *j, int file, struct str message)
{
	message = format_survey_mark(&j->formats[file], j->line_arena, message);
	return shown_dates_mark(&j->shown_dates, j->line_arena, message);
}

static enum jobfile_result next_message(struct jobfile *j, struct jobfile_line *out)
{
	for (;;) {
		arena_free(j->line_arena);
		j->line_arena = arena_new();
		*out = (struct jobfile_line){0};
		const bool has_files = j->file < j->n_path;
		enum jobfile_result result = JOBFILE_END;

		if (has_files) {
			out->file = j->file;
			result = j->rows ? read_row(j, out) : open_file(j, out);
		} else if (j->groups) {
			result = groups_next(j->groups, j->line_arena, out);
		}
		if (result == JOBFILE_JOB)
			out->text = with_file_facts(j, out->file, out->text);
		if (out->content.p)
			out->content = with_file_facts(j, out->file, out->content);
		if (out->unmarked.p)
			out->unmarked = with_file_facts(j, out->file, out->unmarked);
		j->is_partial |= result == JOBFILE_REFUSED || result == JOBFILE_IO_ERROR;
		if (result != JOBFILE_END || !has_files)
			return result;
	}
}

/* A job must not bypass the filter of its own profile by coming as a message, or in a row that is
 * read with another profile. */
static enum dead_reason check_filter(const struct jobfile *j, struct jobfile_line *line)
{
	const struct profile *own = line->job->profile;

	if (!own->input || !own->input->n_filter ||
	    (line->input && line->input->n_filter && str_eq(j->profile->name, own->name)))
		return DEAD_NONE;
	line->bypasses_filter = true;
	return ERR_CODE(&line->why, DEAD_conflict, "not_filtered",
			"the input.filter of the profile %s cannot test %s; use the export itself, "
			"with --profile %s",
			own->name.p,
			line->input ? "a row that is read without it" : "a job message",
			own->name.p);
}

enum jobfile_result jobfile_next(struct jobfile *j, struct arena *a, struct jobfile_line *out)
{
	const enum jobfile_result result = next_message(j, out);

	j->n_filtered += result == JOBFILE_FILTERED ? out->n_rows : out->n_filtered;
	if (result == JOBFILE_HIDDEN) {
		out->error = "hidden";
		return ERR_SET(&out->why, result, "hidden rows are skipped");
	}
	if (result != JOBFILE_JOB || !j->profiles)
		return result;
	if (!a)
		a = j->line_arena;
	out->job = arena_array(a, struct job_line, 1);
	out->reason = job_line_read(a, j->profiles, &j->defaults, out->text, out->job, &out->why);
	if (out->reason == DEAD_NONE)
		out->reason = check_filter(j, out);
	if (out->reason == DEAD_NONE)
		return JOBFILE_JOB;
	out->error = dead_names[out->reason];
	return JOBFILE_BAD_JOB;
}

int64_t jobfile_n_filtered(const struct jobfile *j)
{
	return j->n_filtered;
}

bool jobfile_is_whole(const struct jobfile *j)
{
	return j->file == j->n_path && !j->is_partial;
}

enum status jobfile_check_formats(const struct jobfile *j, struct err *err)
{
	for (int i = 0; i < j->n_path; i++) {
		/* The web UI passes an upload in a temporary directory. */
		const char *name = strcmp(j->path[i], "-") == 0 ? "on stdin" : basename(j->path[i]);

		if (format_survey_check(&j->formats[i], str_c(name), err) != ST_OK)
			return ST_INVALID;
	}
	return ST_OK;
}

struct str jobfile_filtered_by(struct jobfile *j, struct arena *a)
{
	return j->profile && j->profile->input ? filter_drops_json(a, j->profile->input, &j->drops)
					       : str_c(nullptr);
}

void jobfile_sha(struct jobfile *j, uint8_t out[SHA_BYTES])
{
	if (j->digest)
		digest_end(j->digest, out);
	j->digest = nullptr;
}

int64_t jobfile_bytes(const struct jobfile *j)
{
	return j->done_bytes + (j->rows ? rowfile_bytes(j->rows) : 0);
}
