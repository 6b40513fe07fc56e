/*
 * cmd/shared/jobfile.c - reads jobs from JSON lines or CSV. columns.c turns a CSV row into a job.
 */
#include "columns.h"

#include "base/array.h"
#include "base/memory.h"
#include "base/os/gzip.h"
#include "base/text.h"
#include "job/message.h"

#include <errno.h>
#include <strings.h>

#define INFLATED_BYTES_MAX (INT64_C(4) << 30) /* protects the temporary directory */

enum { COPY_BYTES = 64 << 10, MAGIC_BYTES_MAX = 8 };

struct jobfile {
	FILE *file;
	struct buf text;	   /* the line, or the job built from a CSV row */
	FILE *copy;		   /* of a pipe or a gzip file, or NULL */
	double compression;	   /* bytes of the given file for each byte that is read */
	enum status status;	   /* anything but ST_OK stops reading */
	struct jobfile_line error; /* location and reason of that status */
	bool is_finished;	   /* jobfile_next() has reported that error */

	/* JSON lines */
	int64_t line_no;
	bool is_one_job;

	/* CSV */
	const char *encoding; /* NULL: the file is JSON lines */
	char delimiter;
	struct csv *csv;
	struct arena *arena;
	struct columns columns;
	struct buf columns_text;
};

/* ---- the options ---- */

struct jobfile_options jobfile_options_of(const struct invocation *cmd)
{
	const char **map = arena_array(cmd->a, const char *, cmd->n_option);
	struct str *literal = arena_array(cmd->a, struct str, cmd->n_option);
	struct jobfile_options options = {
		.format = command_value(cmd, "format"),
		.delimiter = command_value(cmd, "delimiter"),
		.encoding = command_value(cmd, "encoding"),
		.map = map,
		.columns = command_value(cmd, "columns"),
		.literal = literal,
	};

	for (int i = 0; i < cmd->n_option; i++) {
		if (strcmp(cmd->option[i].key, "map") == 0)
			map[options.n_map++] = cmd->option[i].value;
		if (strcmp(cmd->option[i].key, "literal") == 0)
			literal[options.n_literal++] = str_c(cmd->option[i].value);
	}
	return options;
}

/* Ignores a final ".gz". */
static bool ends_with(const char *name, const char *ending)
{
	size_t n = strlen(name), n_ending = strlen(ending);

	if (n >= strlen(".gz") && strcasecmp(name + n - strlen(".gz"), ".gz") == 0)
		n -= strlen(".gz");
	return n >= n_ending && strncasecmp(name + n - n_ending, ending, n_ending) == 0;
}

static bool is_csv(const struct jobfile_options *options, const char *name)
{
	if (options->format)
		return strcmp(options->format, "csv") == 0;
	return ends_with(name, ".csv") || ends_with(name, ".tsv") ||
	       ends_with(name, ".xlsx"); /* open_binary() explains that it cannot be read */
}

bool jobfile_has_format(const struct jobfile_options *options, const char *name)
{
	return options->format || is_csv(options, name) || ends_with(name, ".jsonl");
}

static char delimiter_of(const struct jobfile_options *options, const char *name)
{
	if (!options->delimiter)
		return ends_with(name, ".tsv") ? '\t' : ',';
	return strcmp(options->delimiter, "tab") == 0 ? '\t' : options->delimiter[0];
}

static bool is_delimiter(const char *text)
{
	return strcmp(text, "tab") == 0 ||
	       (text[0] && !text[1] && (unsigned char)text[0] < 0x80 && !strchr("\"\r\n", text[0]));
}

static const char *option_error(const struct jobfile_options *options)
{
	if (options->format && strcmp(options->format, "csv") != 0 &&
	    strcmp(options->format, "jsonl") != 0)
		return "--format: expected csv or jsonl";
	if (options->delimiter && !is_delimiter(options->delimiter))
		return "--delimiter: expected one ASCII character other than a quote, or \"tab\"";
	if (options->encoding && !decode_supports(options->encoding))
		return "--encoding: unknown encoding; use a name such as windows-1252 or CP932";
	for (int i = 0; i < options->n_map; i++) {
		const char *equals = strchr(options->map[i], '=');
		if (!equals || equals == options->map[i] || !equals[1])
			return "--map: expected NAME=COLUMN";
	}
	for (int i = 0; i < options->n_literal; i++)
		if (!str_has(options->literal[i], "="))
			return "--literal: expected NAME=VALUE, as in country=NA";
	return NULL;
}

enum status jobfile_check(const struct jobfile_options *options, const char *const *name,
			  int n_name, struct err *err)
{
	const char *error = option_error(options);
	int n_csv = 0;

	for (int i = 0; i < n_name; i++)
		n_csv += is_csv(options, name[i]);
	if (!error && n_csv == 0 &&
	    (options->delimiter || options->encoding || options->n_map || options->columns ||
	     options->n_literal))
		error = "--delimiter, --encoding, --columns, --map and --literal apply only to "
			"CSV files; add --format csv";
	return error ? err_set(err, ST_INVALID, "%s", error) : ST_OK;
}

/* ---- results ---- */

static enum jobfile_result invalid(struct jobfile_line *line, const char *error, const char *why)
{
	line->error = error;
	(void)err_set(&line->why, ST_INVALID, "%s", why);
	return JOBFILE_INVALID;
}

static enum jobfile_result too_large(struct jobfile_line *line)
{
	return invalid(line, dead_names[DEAD_too_large], "over 1 MiB");
}

static enum jobfile_result job_in(const struct jobfile *jobs, struct str text,
				  struct jobfile_line *line)
{
	if (jobs->text.full)
		return too_large(line);
	line->text = text;
	return JOBFILE_JOB;
}

/* ---- pipes and compressed files ---- */

/* Copies the rest of @file to a temporary file. On failure it returns NULL and sets errno. */
static FILE *copy_of(FILE *file)
{
	FILE *copy = tmpfile();
	char piece[COPY_BYTES];
	size_t n;

	while (copy && (n = fread(piece, 1, sizeof(piece), file)) > 0)
		if (fwrite(piece, 1, n, copy) != n)
			break;
	if (copy && (ferror(file) || ferror(copy) || fflush(copy) != 0)) {
		(void)fclose(copy);
		return NULL;
	}
	if (copy)
		rewind(copy);
	return copy;
}

static enum status make_seekable(struct jobfile *jobs)
{
	if (ftello(jobs->file) >= 0)
		return ST_OK;
	jobs->copy = copy_of(jobs->file);
	if (!jobs->copy)
		return err_set(&jobs->error.why, ST_DOWN, "cannot create a temporary copy: %s",
			       strerror(errno));
	jobs->file = jobs->copy;
	return ST_OK;
}

/* Decompresses the whole file first, so that no job of a truncated one is sent. */
static enum status open_gzip(struct jobfile *jobs)
{
	FILE *plain;
	const enum status status =
		gzip_inflate(jobs->file, INFLATED_BYTES_MAX, &plain, &jobs->error.why);

	if (status != ST_OK)
		return status;
	jobs->compression = (double)ftello(jobs->file) / ((double)ftello(plain) + 1);
	rewind(plain);
	if (jobs->copy)
		(void)fclose(jobs->copy);
	jobs->file = jobs->copy = plain;
	return ST_OK;
}

/* Recognizes binary formats by their first bytes, because a pipe has no name. */
static enum status open_binary(struct jobfile *jobs)
{
	static const struct {
		const char *magic, *code, *error;
	} formats[] = {
		{GZIP_MAGIC, NULL, NULL},
		{"PK\3\4", "workbook",
		 "it is a zip archive or a workbook; extract it, or save it as CSV"},
		{"\xD0\xCF\x11\xE0", "workbook", "it is an Excel workbook; save it as CSV"},
		{"\x28\xB5\x2F\xFD", "", "it is compressed with zstd; decompress it, or use gzip"},
		{"\3757zXZ", "", "it is compressed with xz; decompress it, or use gzip"},
		{"BZh91AY", "", "it is compressed with bzip2; decompress it, or use gzip"},
		{"PAR1\x15", "", "it is a Parquet file; convert it to CSV or JSON lines"},
	};
	const int first = ungetc(getc(jobs->file), jobs->file);
	char head[MAGIC_BYTES_MAX];

	for (size_t i = 0; i < ARRAY_LEN(formats); i++) {
		/* JSON lines stop here, so they are read from a pipe as they arrive. */
		if (first != (unsigned char)formats[i].magic[0])
			continue;
		if (make_seekable(jobs) != ST_OK)
			return ST_DOWN;
		const size_t n = fread(head, 1, sizeof(head), jobs->file);

		if (fseeko(jobs->file, -(off_t)n, SEEK_CUR) != 0)
			return err_set(&jobs->error.why, ST_DOWN, "%s", strerror(errno));
		if (str_starts((struct str){head, n}, formats[i].magic))
			return formats[i].error ? ERR_CODE(&jobs->error.why, ST_INVALID,
							   formats[i].code, "%s", formats[i].error)
						: open_gzip(jobs);
	}
	return ST_OK;
}

/* ---- JSON lines ---- */

static enum jobfile_result next_line(struct jobfile *jobs, struct jobfile_line *line)
{
	struct str text;
	int c;

	do {
		buf_clear(&jobs->text);
		while ((c = getc_unlocked(jobs->file)) != EOF && (c != '\n' || jobs->is_one_job))
			buf_putc(&jobs->text, (char)c);
		text = buf_view(&jobs->text);
		if (++jobs->line_no == 1 && str_starts(text, UTF8_BOM))
			text = str_sub(text, strlen(UTF8_BOM), text.n);
		text = str_trim(text);
	} while (c != EOF && text.n == 0 && !jobs->text.full);
	line->line_no = line->row_no = jobs->line_no;
	if (ferror(jobs->file)) {
		(void)err_set(&line->why, ST_DOWN, "%s", strerror(errno));
		return JOBFILE_IO_ERROR;
	}
	if (text.n == 0 && !jobs->text.full && !(jobs->is_one_job && jobs->line_no == 1))
		return JOBFILE_END;
	return job_in(jobs, text, line);
}

/* ---- CSV ---- */

static enum status read_header(struct jobfile *jobs, struct csv_row *header)
{
	csv_free(jobs->csv);
	jobs->csv = csv_new(jobs->file, jobs->encoding, jobs->delimiter, MESSAGE_BYTES_MAX);
	enum status status = csv_next(jobs->csv, header, &jobs->error.why);

	/* Some exports begin with a line "sep=;" for Excel. A NUL ends each of its two fields. */
	if (status == ST_OK && str_eq(header->text, STR_OF("sep=\0\0")))
		status = csv_next(jobs->csv, header, &jobs->error.why);
	return status;
}

/* The first pass reads the header and looks for errors that affect the whole file. */
static enum status check_file(struct jobfile *jobs, const struct jobfile_options *options)
{
	struct csv_row row;
	enum status status = read_header(jobs, &row);

	if (status == ST_OK)
		status = columns_read(jobs->arena, &row, options, &jobs->columns, &jobs->error.why);
	while (status == ST_OK && row.n_field) {
		status = csv_next(jobs->csv, &row, &jobs->error.why);
		if (status == ST_OK)
			status = columns_check(&jobs->columns, &row, &jobs->error.why);
	}
	if (status == ST_OK)
		columns_describe(&jobs->columns, !options->has_declarations, &jobs->columns_text);
	jobs->error.line_no = row.line_no;
	return status;
}

static enum status open_csv(struct jobfile *jobs, const struct jobfile_options *options)
{
	struct csv_row header;

	if (make_seekable(jobs) != ST_OK)
		return ST_DOWN;
	const off_t start = ftello(jobs->file);
	enum status status = check_file(jobs, options);
	if (status != ST_OK)
		return status;
	if (fseeko(jobs->file, start, SEEK_SET) != 0)
		return err_set(&jobs->error.why, ST_DOWN, "%s", strerror(errno));
	return read_header(jobs, &header);
}

static enum jobfile_result next_row(struct jobfile *jobs, struct jobfile_line *line)
{
	struct csv_row row = {.line_no = jobs->error.line_no};

	/* Skip the rows of bare delimiters that spreadsheets write. They hold only NULs. */
	do {
		if (jobs->status == ST_OK)
			jobs->status = csv_next(jobs->csv, &row, &jobs->error.why);
	} while (jobs->status == ST_OK && row.n_field && row.text.n == (size_t)row.n_field);
	line->line_no = row.line_no;
	line->row_no = jobs->status == ST_OK ? row.row_no : row.line_no;
	if (jobs->status != ST_OK) {
		jobs->is_finished = true;
		line->why = jobs->error.why;
		line->error = "refused";
		return jobs->status == ST_DOWN ? JOBFILE_IO_ERROR : JOBFILE_INVALID;
	}
	if (row.n_field == 0)
		return JOBFILE_END;
	if (row.has_stray_quote)
		return invalid(line, "stray_quote",
			       "a quote in a field that does not begin with one; "
			       "quote the field and double the quotes in it");
	if (row.is_too_long)
		return too_large(line);
	buf_clear(&jobs->text);
	if (columns_job(&jobs->columns, &row, &jobs->text, &line->why) != ST_OK) {
		line->error = "ragged";
		return JOBFILE_INVALID;
	}
	return job_in(jobs, buf_view(&jobs->text), line);
}

/* ---- both formats ---- */

struct jobfile *jobfile_open(FILE *file, const char *name, const struct jobfile_options *options)
{
	struct jobfile *jobs = mem_new(struct jobfile);

	jobs->file = file;
	jobs->is_one_job = options->is_one_job;
	jobs->arena = arena_new();
	buf_init(&jobs->text, 2 * MESSAGE_BYTES_MAX);
	buf_init(&jobs->columns_text, MESSAGE_BYTES_MAX);
	jobs->compression = 1;
	jobs->error.line_no = 1;
	jobs->status = open_binary(jobs);
	if (jobs->status == ST_OK && is_csv(options, name)) {
		jobs->encoding = options->encoding ? options->encoding : "UTF-8";
		jobs->delimiter = delimiter_of(options, name);
		jobs->status = open_csv(jobs, options);
	}
	if (jobs->status == ST_INVALID)
		err_at(&jobs->error.why, "the whole file is rejected: ");
	return jobs;
}

void jobfile_close(struct jobfile *jobs)
{
	csv_free(jobs->csv);
	if (jobs->copy)
		(void)fclose(jobs->copy);
	arena_free(jobs->arena);
	buf_release(&jobs->text);
	buf_release(&jobs->columns_text);
	free(jobs);
}

enum jobfile_result jobfile_next(struct jobfile *jobs, struct jobfile_line *out)
{
	*out = (struct jobfile_line){0};
	if (jobs->is_finished)
		return JOBFILE_END;
	return jobs->encoding || jobs->status != ST_OK ? next_row(jobs, out) : next_line(jobs, out);
}

struct str jobfile_columns(const struct jobfile *jobs)
{
	return buf_view(&jobs->columns_text);
}

const struct columns *jobfile_header(const struct jobfile *jobs)
{
	return jobs->encoding && jobs->status == ST_OK ? &jobs->columns : NULL;
}

int64_t jobfile_bytes(const struct jobfile *jobs)
{
	const int64_t n = jobs->csv ? csv_bytes(jobs->csv) : ftello(jobs->file);

	return (int64_t)((double)n * jobs->compression);
}
